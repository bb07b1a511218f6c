/* The interface of a simulated log for the parts that build on it: consumer groups, transactions and
 * retention. The log itself runs producers, brokers, the controller and faults. A part reads what is below
 * the high watermarks, has its own events, and learns what happens through its hooks.
 *
 * Functions that return nothing leave an error in the context, which ends the run after the current event. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_LOG_LOG_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_LOG_LOG_H
#include <math.h>

#include <distlab/component.h>
#include <distlab/scheduler.h>
#include <distlab/trace.h>

#include "models/messaging/partitioned_log/log/fields.h"
#include "models/messaging/partitioned_log/log/names.h"

#define DLAB_LOG_NONE UINT32_MAX
enum { DLAB_LOG_PARTS_MAX = 4 };

/* What a producer knows of a record: nothing yet, written, certainly not written, or perhaps written. */
enum { DLAB_LOG_PENDING, DLAB_LOG_ACKNOWLEDGED, DLAB_LOG_REFUSED, DLAB_LOG_UNKNOWN };

/* Records are numbered in the order of their creation. */
typedef struct dlab_log_record {
    int64_t created; /* ns */
    uint32_t key;
    uint32_t tag;  /* set by a part, such as the number of a transaction; equal within a batch */
    uint32_t next; /* in its batch */
    uint16_t partition, producer;
    uint8_t outcome;
    uint8_t flags; /* of the parts */
    bool control;  /* a transaction marker: it has an offset, but is not counted or consumed */
    bool shown;    /* it has been below a high watermark */
} dlab_log_record;

/* One offset of a partition. A record that was written twice has two. */
typedef struct dlab_log_slot {
    uint32_t record;
    uint32_t hidden; /* not 0: consumers skip it; 1 for a marker, and parts may add bits */
} dlab_log_slot;

/* A partition as consumers see it. */
typedef struct dlab_log_view {
    dlab_log_slot *slots; /* by offset; the array moves when it grows */
    int64_t start;        /* first offset that is retained */
    int64_t end;          /* the high watermark */
    int64_t stable;       /* consumers also stop here; INT64_MAX: nothing holds them back */
    uint32_t leader;      /* the broker that serves it; DLAB_LOG_NONE: it is offline */
    bool misled;          /* consumers still wait at a former leader */
} dlab_log_view;

/* Each hook may be NULL, and gets `self` first. */
typedef struct dlab_log_part {
    void *self;
    void (*event)(void *self, const dlab_event *event);
    /* The application has created a record. Return true to hold it back; the part then sends it later. */
    bool (*offer)(void *self, uint32_t record);
    /* A leader is about to append the batch that begins with this record. Return false to refuse it without a
     * retry. */
    bool (*admit)(void *self, uint32_t record);
    /* The outcome of a record is known to its producer. */
    void (*settled)(void *self, uint32_t record);
    /* A producer has crashed, and a new instance has taken its place. */
    void (*restarted)(void *self, uint32_t producer);
    /* The end of a view has moved from `before`: forwards, or backwards where records are lost. */
    void (*moved)(void *self, uint32_t partition, int64_t before);
    /* There may be more to read. This is called after `moved` has been called for all parts. */
    void (*readable)(void *self, uint32_t partition);
    /* In a graph: the warm-up is over; the number of records that the part has yet to process. */
    void (*measure)(void *self);
    int64_t (*backlog)(void *self);
    /* Alone, after `duration`: is some of its work still open? A part that can run alone must have this. */
    bool (*is_busy)(void *self);
    void (*finish)(void *self); /* the run has reached its end without an error */
    void (*close)(void *self);  /* called after errors too: release what is not in the arena */
} dlab_log_part;

typedef struct dlab_topic {
    dlab_ctx *ctx;
    dlab_port *port; /* NULL unless the log is a component of a graph */
    const dlab_log_params *p;
    int32_t bug;             /* DLAB_LOG_BUG_* */
    int64_t stop_ns, end_ns; /* when the application stops producing, and when the run ends at the latest */
    int64_t series_end_ns;
    /* For following the records after stop_ns. Each part raises these three. */
    uint64_t progress;   /* rises while work advances */
    double longest_wait; /* s that can pass without progress */
    int64_t resumes_ns;  /* work can be held up until then */
    uint32_t partitions;
    dlab_log_view *views;
    dlab_log_record *records; /* the array moves when it grows */
    uint32_t record_count;
    /* A part may change these three. */
    double pace;      /* factor on the arrival rate */
    double hot_share; /* share of new records that go to hot_partition, whatever the partitioner says */
    uint32_t hot_partition;
    double tombstone_share; /* set by the part for retention */
    uint64_t tombstone_key;
    bool has_readers;      /* a part processes the records */
    bool compacts;         /* a part removes records whose key has a later one */
    bool shows_partitions; /* a scene has the partitions as consumers see them */
    bool shows_readers;    /* and keeps their records until the offsets are committed */
    dlab_scheduler scheduler;
    dlab_trace trace;
    dlab_violations *violations;
} dlab_topic;

extern const dlab_trace_schema dlab_log_schema;

/* The model opens the log, attaches the parts and runs it. It must close the log even if an earlier call
 * failed. */
int dlab_log_open(dlab_topic **log, const dlab_log_params *p, int32_t bug, dlab_log_metrics *m,
                  dlab_violations *violations, dlab_ctx *ctx);
int dlab_log_run(dlab_topic *log);
void dlab_log_close(dlab_topic *log);

/* Attach a copy of a part, and return its number. */
uint32_t dlab_log_attach(dlab_topic *log, const dlab_log_part *part);

/* Schedule an event for a part. The time is in ns and not in the past, and `kind` is below 65536. */
dlab_handle dlab_log_at(dlab_topic *log, uint32_t part, int64_t time, uint32_t kind, uint32_t node,
                        uint64_t a, uint64_t b);

/* Create a record and return its number, or DLAB_LOG_NONE after an error. Producer number `producers` is the
 * coordinator. Its records are markers: they do not linger, and are retried until all in-sync replicas have
 * them. */
uint32_t dlab_log_create(dlab_topic *log, uint32_t producer, uint32_t partition, uint32_t key);

/* Hand a record to its producer. Call this once for each record; it calls no hook. */
void dlab_log_send(dlab_topic *log, uint32_t record);

/* Let a producer send its open batches without waiting for the linger time. This calls no hook. */
void dlab_log_end_linger(dlab_topic *log, uint32_t producer);

/* A number for a producer and a partition. Pairs are numbered from 0 as they come into use. DLAB_LOG_NONE
 * after an error. */
uint32_t dlab_log_pair(dlab_topic *log, uint32_t producer, uint32_t partition);

/* Sort at most as many numbers as there are partitions or producers. */
void dlab_log_sort(dlab_topic *log, uint64_t *numbers, size_t count);

/* Call the hooks `readable`, after a change of `stable` or `start`. */
void dlab_log_wake(dlab_topic *log, uint32_t partition);

/* One draw of the one-way delay between a client and a broker, ns. */
int64_t dlab_log_delay(const dlab_topic *log, dlab_rng *rng);

/* The number of the model's output table with this name. */
int dlab_log_table(const dlab_topic *log, const char *name);

/* Count a violation of one of DLAB_LOG_INVARIANTS. */
void dlab_log_break(dlab_topic *log, unsigned invariant);

/* Add nodes of a role to the trace, and return the number of the first. */
uint32_t dlab_log_add_nodes(dlab_topic *log, unsigned role, uint32_t count);

/* Add a record to the trace, as trace.h describes it. */
void dlab_log_trace(dlab_topic *log, unsigned type, unsigned label, uint32_t node, uint32_t a, uint64_t b);

/* Trace a message that is sent now and arrives after `delay` ns. It has no effect on the run. */
void dlab_log_trace_message(dlab_topic *log, unsigned message, uint32_t from, uint32_t to, int64_t delay,
                            uint32_t a, uint64_t b);

/* For a log in a graph (component.c). */

/* Does the processing of a record call other services? */
static inline bool dlab_log_has_callees(const dlab_topic *log)
{
    return log->port != NULL && log->port->demand.has_callees;
}

/* Pass a record on to the callees. When the call ends, the part gets this event; `b` must be below 2^32. */
void dlab_log_call(dlab_topic *log, uint32_t record, uint32_t part, const dlab_event *then);
#define DLAB_LOG_CALL_SUCCEEDED (UINT64_C(1) << 32)
static inline bool dlab_log_call_succeeded(const dlab_event *e) { return e->b & DLAB_LOG_CALL_SUCCEEDED; }

/* Tell the graph that a record has been processed once more. */
void dlab_log_report_effect(dlab_topic *log, uint32_t record);

/* A graph says only afterwards when its load ended. So the changes of these quantities go into a journal,
 * from which a part gets their rates and means over the measured time when it finishes. */
typedef enum dlab_log_quantity {
    DLAB_LOG_RECORDS_ACKNOWLEDGED,
    DLAB_LOG_RECORDS_CONSUMED,
    DLAB_LOG_OFFSETS_COMMITTED,
    DLAB_LOG_CONSUMER_LAG,
    DLAB_LOG_PARTITIONS_WRITABLE,
    DLAB_LOG_REPLICAS_IN_SYNC
} dlab_log_quantity;
void dlab_log_journal(dlab_topic *log, dlab_log_quantity quantity, int64_t change);
static inline void dlab_log_tally(dlab_topic *log, dlab_log_quantity quantity, int64_t change)
{
    if (log->port != NULL) dlab_log_journal(log, quantity, change);
}
dlab_ratio dlab_log_rate(const dlab_topic *log, dlab_log_quantity quantity);
dlab_ratio dlab_log_mean(const dlab_topic *log, dlab_log_quantity quantity);

/* For a scene (scene.c), which has the last DLAB_LOG_SHOWN records of each log. */
enum { DLAB_LOG_SHOWN = 48 };

/* Show the partitions as consumers see them. A part asks for this when it is opened. */
void dlab_log_show_partitions(dlab_topic *log);

/* Show the record at an offset of a partition as an item of this kind. */
void dlab_log_show_slot(dlab_topic *log, uint32_t partition, int64_t offset, const char *kind);

/* Retention or compaction has removed the offsets first .. end - 1. */
void dlab_log_show_removal(dlab_topic *log, uint32_t partition, int64_t first, int64_t end);

/* In a scene, a partition is an actor, which owns its records and its offsets. */
static inline uint32_t dlab_log_partition_actor(uint32_t partition) { return DLAB_NO_NODE + 1 + partition; }

/* Brokers are the first nodes; the controller, the producers and the coordinator follow. */
static inline uint32_t dlab_log_producer_node(const dlab_topic *log, uint32_t producer)
{
    return (uint32_t)log->p->brokers + 1 + producer;
}
static inline uint32_t dlab_log_coordinator_node(const dlab_topic *log)
{
    return dlab_log_producer_node(log, (uint32_t)log->p->producers);
}

/* Keep following the records although nothing progresses for `wait` seconds after the time `from`. */
static inline void dlab_log_allow_wait(dlab_topic *log, double from, double wait)
{
    if (isfinite(from) && dlab_ns(from) > log->resumes_ns) log->resumes_ns = dlab_ns(from);
    if (isfinite(wait) && wait > log->longest_wait) log->longest_wait = wait;
}

static inline bool dlab_log_is_tombstone(const dlab_topic *log, uint32_t record)
{
    return log->tombstone_share > 0 &&
           (double)(dlab_child_key(log->tombstone_key, record) >> 11) * 0x1p-53 < log->tombstone_share;
}

/* The simulated time in ns. */
static inline int64_t dlab_log_now(const dlab_topic *log) { return log->scheduler.now; }

/* The offset at which consumers have to stop. */
static inline int64_t dlab_log_limit(const dlab_log_view *v)
{
    return v->stable < v->end ? v->stable : v->end;
}

#endif
