/* What the files that simulate brokers and producers share. Heartbeats and empty fetches are not events, so
 * a cluster that is idle costs nothing. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_LOG_INTERNAL_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_LOG_INTERNAL_H
#include <distlab/faults.h>
#include <distlab/intervals.h>
#include <distlab/keys.h>

#include "models/messaging/partitioned_log/log/log.h"
#include "models/messaging/partitioned_log/log/rules.h"

#define NONE DLAB_LOG_NONE
#define NEVER INT64_MAX
enum { NOBODY = DLAB_LOG_NOBODY, RECORDS_MAX = 1 << 30, GAPS = 64 };

/* X(CODE, handler) */
#define EVENTS(X)                          \
    X(ON_READY, ready)                     \
    X(ON_REPLY, reply)                     \
    X(ON_RESET, reset)                     \
    X(ON_REQUEST_TIMEOUT, request_timeout) \
    X(ON_EXPIRY, expiry)                   \
    X(ON_PRODUCER_CRASH, producer_crash)   \
    X(ON_REQUEST, request)                 \
    X(ON_WORKED, worked)                   \
    X(ON_FETCH, fetch)                     \
    X(ON_COPY, copy)                       \
    X(ON_FETCH_WAIT, fetch_wait)           \
    X(ON_LAG_CHECK, lag_check)             \
    X(ON_SESSION_END, session_end)         \
    X(ON_FAULT, fault) X(ON_POWER, power) X(ON_STOP, stop) X(ON_ARRIVAL, arrival)
enum { EVENTS(DLAB_CODE) ON_ARROW };

enum { BATCH_FRESH, BATCH_FLYING, BATCH_RETRYING, BATCH_SETTLED };
typedef struct batch {
    int64_t created, due;        /* due: end of the linger or the backoff; later, when it was settled */
    uint32_t first, last, count; /* records */
    uint32_t later, below;       /* the next batch of its lane, and of the lane's stack of retries */
    uint32_t sequence, attempts, acknowledged_epoch;
    uint32_t copies, offset; /* in the log at the end of the run */
    uint16_t producer, partition;
    uint8_t state;
    bool in_doubt, resent, survives;
} batch;

/* The batches of one producer for one partition, oldest first. */
typedef struct lane {
    uint32_t oldest, fresh, newest, retry; /* first unsettled, first unsent, last, top of the stack */
    uint32_t flying, retrying, identity, sequence;
    bool timed;
} lane;

/* One attempt of one batch. A request is a run of parcels, and its first one speaks for it. */
typedef struct parcel {
    int64_t sent;
    dlab_log_entry entry;
    uint32_t request_end, attempt, epoch, position, message;
    dlab_log_answer answer;
    bool was_oldest;
} parcel;

/* From a producer to a broker. It keeps order, and the broker works on one of its requests at a time. */
enum { SERVING_NOTHING, SERVING_WORK, SERVING_WAIT };
typedef struct connection {
    dlab_buffer parcels;
    uint32_t answered, served, decided, arrived; /* positions among the parcels, in rising order */
    uint32_t producer, broker, in_flight, generation, serving;
    int64_t ready_at, wire_free_at, request_at, reply_at;
    bool broken, timed; /* broken: and the producer does not know yet */
} connection;

enum { FETCH_IDLE, FETCH_MOVING, FETCH_PARKED };
typedef struct replica {
    dlab_log_replica is;
    dlab_buffer entries;
    uint32_t broker, checked; /* checked: entries that were compared with what consumers see */
    int64_t flush_at;
    bool damaged; /* it may lack committed entries through no fault of the protocol */
    /* Its fetch, and what its leader remembers of the last one. */
    uint32_t fetch, generation, leader_length;
    int64_t fetched_at, caught_up_at;
    dlab_log_copy copy;
    bool timed;
} replica;

typedef struct partition {
    dlab_log_control control;
    replica *replicas;
    dlab_buffer shown, slots;       /* what consumers see: entries, and their records */
    uint32_t number, promised_from; /* the epoch of the last damaged leader */
    int64_t measured_at;
    uint32_t isr_size;
    bool writable, timed;
} partition;

typedef struct broker {
    int32_t down, paused, isolated, clogged; /* faults under way */
    bool fenced, restarting, crashed;        /* restarting: from its stop until it has registered again */
    int32_t keep;                            /* what its last crash left */
    double slow, disk_slow;
    int64_t free_at;
    dlab_handle session;
} broker;

typedef struct cluster {
    dlab_topic log; /* first: the parts hold its address */
    dlab_log_params p;
    dlab_log_rules rules;
    dlab_log_metrics *m;
    dlab_log_part parts[DLAB_LOG_PARTS_MAX];
    uint32_t part_count, broker_count, producer_count; /* producers with the coordinator */
    uint32_t batch_size, last_message;
    broker brokers[DLAB_LOG_BROKERS_MAX];
    partition *partitions;
    lane *lanes;
    connection *connections;
    dlab_buffer records, batches, roles;
    dlab_arrivals arrivals;
    int64_t gaps[GAPS];
    uint32_t gaps_used, turns[DLAB_LOG_PRODUCERS_MAX], stuck_to[DLAB_LOG_PRODUCERS_MAX];
    dlab_zipf keys;
    dlab_sampler delay, replica_delay, restart, fsync;
    dlab_rng key_rng, client_rng, replica_rng, trouble_rng, crash_rng, disk_rng;
    dlab_faults faults;
    dlab_intervals series;
    dlab_log_series_row row;
    int64_t sample_at;
} cluster;

#define X(code, name) void dlab_log_on_##name(cluster *c, const dlab_event *e);
EVENTS(X)
#undef X

/* run.c: an event of the log's own; room for so many rows; the delay of a message of a broker; a message
 * in the trace, which gets a new id if it has none. */
dlab_handle dlab_log_plan(cluster *c, int64_t time, uint32_t kind, uint32_t node, uint64_t a, uint64_t b);
bool dlab_log_grow(cluster *c, dlab_buffer *buffer, size_t rows);
int64_t dlab_log_travel(cluster *c, const dlab_sampler *delay, dlab_rng *rng, double slow);
uint32_t dlab_log_message(cluster *c, unsigned type, unsigned label, uint32_t node, uint32_t peer,
                          uint32_t id, uint32_t a, uint64_t b);

/* source.c: plan the first record and the first crashes of producers. */
int dlab_log_source_open(cluster *c);

/* producer.c: look at this time for batches to send; start again without any state. */
void dlab_log_ready_at(cluster *c, connection *k, int64_t time);
void dlab_log_restart_producer(cluster *c, uint32_t producer);

/* requests.c: the broker goes on with its requests; it closes a connection. */
void dlab_log_serve(cluster *c, uint32_t number);
void dlab_log_hang_up(cluster *c, connection *k);

/* replicas.c: the leader appends; fetches stop or start as faults allow; how long a replica waits for its
 * disk before its log can end at this offset; flushes that are due take place. */
void dlab_log_write(cluster *c, partition *p, replica *leader, const dlab_log_entry *entry);
void dlab_log_refetch(cluster *c, partition *p);
int64_t dlab_log_disk_time(cluster *c, const replica *r, uint32_t end);
void dlab_log_write_back(replica *r, int64_t time);

/* brokers.c: start brokers and faults. */
int dlab_log_brokers_open(cluster *c);

/* monitor.c: a replica begins to lead; its watermark may have moved; leader or ISR may have changed; tables
 * are written up to this time. */
void dlab_log_monitor_leader(cluster *c, partition *p, replica *r);
void dlab_log_monitor_replica(cluster *c, partition *p, replica *r);
void dlab_log_monitor_control(cluster *c, partition *p);
void dlab_log_sample(cluster *c, int64_t time);

/* accounting.c: compare what producers were told with what the logs hold. */
void dlab_log_balance(cluster *c);

static inline cluster *cluster_of(dlab_topic *log) { return (cluster *)log; }
static inline int64_t now(const cluster *c) { return c->log.scheduler.now; }
static inline int64_t latest(int64_t a, int64_t b) { return a > b ? a : b; }
static inline int64_t span(double seconds) { return dlab_ns(seconds < 1e9 ? seconds : 1e9); }
static inline int64_t after(const cluster *c, double seconds) { return now(c) + span(seconds); }
static inline bool failed(const cluster *c) { return c->log.ctx->err.code != DLAB_OK; }
static inline bool tracing(const cluster *c) { return dlab_tracing(&c->log.trace); }
static inline void charge(cluster *c, uint64_t steps) { c->log.ctx->steps += steps; }
static inline bool capacity(cluster *c, dlab_buffer *b, size_t rows)
{
    return rows <= b->capacity || dlab_log_grow(c, b, rows);
}
static inline void *rows_of(const dlab_buffer *b) { return b->rows; }
static inline dlab_log_entry *entries(const replica *r) { return rows_of(&r->entries); }
static inline uint32_t end_of(const replica *r) { return dlab_log_offset(entries(r), r->is.length); }
static inline batch *batch_at(const cluster *c, uint32_t i) { return (batch *)rows_of(&c->batches) + i; }
static inline parcel *parcel_at(const connection *k, uint32_t i)
{
    return (parcel *)rows_of(&k->parcels) + i;
}
static inline lane *lane_at(const cluster *c, uint32_t producer, uint32_t number)
{
    return &c->lanes[producer * c->log.partitions + number];
}
static inline connection *connection_at(const cluster *c, uint32_t producer, uint32_t number)
{
    return &c->connections[producer * c->broker_count + number];
}
static inline void plan_for(cluster *c, const connection *k, int64_t time, uint32_t kind)
{
    dlab_log_plan(c, time, kind, (uint32_t)(k - c->connections), k->generation, 0);
}
static inline bool is_coordinator(const cluster *c, uint32_t producer) { return producer == c->p.producers; }
static inline int32_t acks_of(const cluster *c, uint32_t producer)
{
    return is_coordinator(c, producer) ? DLAB_LOG_ACKS_ALL : c->p.acks;
}
static inline bool works(const broker *b) { return !b->restarting && !b->paused; }
static inline bool in_touch(const broker *b) { return works(b) && !b->isolated; }
static inline void note(cluster *c, unsigned label, uint32_t node, uint32_t a, uint64_t b)
{
    if (tracing(c)) dlab_log_tell(&c->log, DLAB_TRACE_NOTE, label, node, a, b);
}

/* Partition n lives on brokers n, n + 1, ...; NULL if this one is not among them. */
static inline replica *replica_on(const cluster *c, const partition *p, uint32_t number)
{
    const uint32_t first = p->replicas[0].broker,
                   i = number >= first ? number - first : number + c->broker_count - first;
    return i < c->rules.replicas ? &p->replicas[i] : NULL;
}

/* The replica that the controller has named and that knows it; NULL if there is none. */
static inline replica *leader_of(const partition *p)
{
    if (p->control.leader == NOBODY) return NULL;
    replica *r = &p->replicas[p->control.leader];
    return r->is.epoch == p->control.epoch ? r : NULL;
}

/* Call a hook of every part that has it. */
#define TELL_PARTS(c, hook, ...)                                                              \
    for (const dlab_log_part *part = (c)->parts; part < (c)->parts + (c)->part_count; part++) \
        if (part->hook != NULL && !failed(c)) part->hook(part->self, __VA_ARGS__)

#endif
