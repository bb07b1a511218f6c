/* A partitioned, replicated log while it is simulated, as the parts that build on it see it: consumer groups,
 * transactions, retention. The log itself runs producers, brokers, the controller and faults. A part reads
 * what is below the high watermarks, has events of its own, and is told what happens through its hooks.
 *
 * Functions that return nothing leave an error in the context, which ends the run after the present event. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_LOG_LOG_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_LOG_LOG_H
#include <distlab/scheduler.h>
#include <distlab/trace.h>

#include "models/messaging/partitioned_log/log/names.h"
#include "models/messaging/partitioned_log/log/fields.h"

#define DLAB_LOG_NONE UINT32_MAX
enum { DLAB_LOG_PARTS_MAX = 4 };

/* What a producer knows of a record: nothing yet, written, certainly not written, or perhaps written. */
enum { DLAB_LOG_PENDING, DLAB_LOG_ACKNOWLEDGED, DLAB_LOG_REFUSED, DLAB_LOG_UNKNOWN };

/* Records are numbered in the order of their creation. */
typedef struct dlab_log_record {
    int64_t created; /* ns */
    uint32_t key;
    uint32_t tag;  /* of a part, such as a transaction; all records of a batch have the same */
    uint32_t next; /* in its batch */
    uint16_t partition, producer;
    uint8_t outcome;
    uint8_t flags; /* of the parts */
    bool control;  /* a marker: it takes an offset, and neither the ledger nor a consumer counts it */
    bool shown;    /* it has been below a high watermark */
} dlab_log_record;

/* One offset of a partition. A record that was written twice has two. */
typedef struct dlab_log_slot {
    uint32_t record;
    uint32_t hidden; /* not 0: consumers pass over it; 1 for a marker, and parts may add bits */
} dlab_log_slot;

/* A partition as consumers see it. */
typedef struct dlab_log_view {
    dlab_log_slot *slots; /* by offset; the array moves when it grows */
    int64_t start;        /* first offset that is retained */
    int64_t end;          /* the high watermark */
    int64_t stable;       /* consumers also stop here; INT64_MAX: nothing holds them back */
    uint32_t leader;      /* the broker that serves it; DLAB_LOG_NONE: nobody does now */
} dlab_log_view;

/* Each hook may be NULL, and gets `self` first. */
typedef struct dlab_log_part {
    void *self;
    void (*event)(void *self, const dlab_event *event);
    /* The application has made a record. True: the part takes it, and sends it when it sees fit. */
    bool (*offer)(void *self, uint32_t record);
    /* A leader is about to append the batch that begins with this record. False: refused for good. */
    bool (*admit)(void *self, uint32_t record);
    /* The outcome of a record is known to its producer. */
    void (*settled)(void *self, uint32_t record);
    /* A producer has crashed, and a new instance has taken its place. */
    void (*restarted)(void *self, uint32_t producer);
    /* The end of a view has moved from `before`: forwards, or backwards where records are lost. */
    void (*moved)(void *self, uint32_t partition, int64_t before);
    /* There may be more to read; called after all parts know what has moved. */
    void (*readable)(void *self, uint32_t partition);
    void (*finish)(void *self); /* the run has reached its end without an error */
    void (*close)(void *self);  /* in any case: release what is not in the arena */
} dlab_log_part;

typedef struct dlab_topic {
    dlab_ctx *ctx;
    const dlab_log_params *p;
    int32_t bug;             /* DLAB_LOG_BUG_* */
    int64_t stop_ns, end_ns; /* when the application stops producing, and when the run ends */
    uint32_t partitions;
    dlab_log_view *views;
    dlab_log_record *records; /* the array moves when it grows */
    uint32_t record_count;
    double pace,
        hot_share; /* a part may change them: a factor on the arrival rate; the share of new records */
    uint32_t hot_partition; /* that go to this partition, whatever the partitioner says */
    dlab_scheduler scheduler;
    dlab_trace trace;
    dlab_violations *violations;
} dlab_topic;

extern const dlab_trace_schema dlab_log_schema;

/* For the model: open, let the parts attach themselves, run, and close whatever has happened. */
int dlab_log_open(dlab_topic **log, const dlab_log_params *p, int32_t bug, dlab_log_metrics *m,
                  dlab_violations *violations, dlab_ctx *ctx);
int dlab_log_run(dlab_topic *log);
void dlab_log_close(dlab_topic *log);

/* Add a copy of a part; the result is its number. */
uint32_t dlab_log_attach(dlab_topic *log, const dlab_log_part *part);

/* An event for a part, at a time in ns that is not in the past; kind is below 65536. */
dlab_handle dlab_log_at(dlab_topic *log, uint32_t part, int64_t time, uint32_t kind, uint32_t node,
                        uint64_t a, uint64_t b);

/* A new record, created now; DLAB_LOG_NONE after an error. Producer number `producers` is the coordinator,
 * whose records are markers: they do not linger, and are repeated until all in-sync replicas have them. */
uint32_t dlab_log_create(dlab_topic *log, uint32_t producer, uint32_t partition, uint32_t key);

/* Hand a record to its producer, once; let a producer send what lingers. No hook is called from inside. */
void dlab_log_send(dlab_topic *log, uint32_t record);
void dlab_log_hurry(dlab_topic *log, uint32_t producer);

/* Call the hooks `readable`, after a change of `stable` or `start`. */
void dlab_log_wake(dlab_topic *log, uint32_t partition);

/* One draw of the one-way delay between a client and a broker, ns. */
int64_t dlab_log_delay(const dlab_topic *log, dlab_rng *rng);

/* The number of the model's output table with this name. */
int dlab_log_table(const dlab_topic *log, const char *name);

/* Count a violation of one of DLAB_LOG_INVARIANTS. */
void dlab_log_break(dlab_topic *log, unsigned invariant);

/* For the trace: add nodes of a role and get the number of the first; a record as trace.h describes it; a
 * message that is sent now and arrives after `delay` ns. */
uint32_t dlab_log_add_nodes(dlab_topic *log, unsigned role, uint32_t count);
void dlab_log_tell(dlab_topic *log, unsigned type, unsigned label, uint32_t node, uint32_t a, uint64_t b);
void dlab_log_arrow(dlab_topic *log, unsigned message, uint32_t from, uint32_t to, int64_t delay, uint32_t a,
                    uint64_t b);

/* Brokers are the first nodes; the controller, the producers and the coordinator follow. */
static inline uint32_t dlab_log_producer_node(const dlab_topic *log, uint32_t producer)
{
    return (uint32_t)log->p->brokers + 1 + producer;
}
static inline uint32_t dlab_log_coordinator_node(const dlab_topic *log)
{
    return dlab_log_producer_node(log, (uint32_t)log->p->producers);
}

/* The time, ns; the offset before which consumers stop. */
static inline int64_t dlab_log_now(const dlab_topic *log) { return log->scheduler.now; }
static inline int64_t dlab_log_limit(const dlab_log_view *v)
{
    return v->stable < v->end ? v->stable : v->end;
}

#endif
