/* What the files that simulate brokers and producers share. Heartbeats and empty fetches are not events, so
 * a cluster that is idle costs nothing. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_LOG_INTERNAL_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_LOG_INTERNAL_H
#include <distlab/faults.h>
#include <distlab/intervals.h>
#include <distlab/keys.h>

#include "engine/containers/rows.h"
#include "engine/scene/scene.h"
#include "engine/sim/node_faults.h"
#include "models/messaging/partitioned_log/log/log.h"
#include "models/messaging/partitioned_log/log/marks.h"
#include "models/messaging/partitioned_log/log/queues.h"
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
    X(ON_FAULT, fault)                     \
    X(ON_POWER, power)                     \
    X(ON_STOP, stop)                       \
    X(ON_ARRIVAL, arrival)                 \
    X(ON_METADATA, metadata) X(ON_READERS, readers) X(ON_FETCHER, fetcher) X(ON_ADVANCED, advanced)
enum { EVENTS(DLAB_CODE) ON_ARROW };

/* Events of a connection carry its generation, so that those of a closed connection can be ignored. */
static inline uint32_t connection_generation(const dlab_event *e) { return (uint32_t)e->a; }

/* ON_EXPIRY carries the partition whose oldest batch may have timed out. */
static inline uint32_t expiry_partition(const dlab_event *e) { return (uint32_t)e->a; }

/* ON_FETCH and ON_COPY carry the follower, the generation of its fetch, and the message's id in the trace. */
static inline uint64_t fetch_payload(uint32_t follower, uint32_t generation)
{
    return (uint64_t)generation << 32 | follower;
}
static inline uint32_t fetch_follower(const dlab_event *e) { return (uint32_t)e->a; }
static inline uint32_t fetch_generation(const dlab_event *e) { return (uint32_t)(e->a >> 32); }
static inline uint32_t fetch_message_id(const dlab_event *e) { return (uint32_t)e->b; }

/* ON_FETCH_WAIT carries the follower and the generation of its parked fetch. */
static inline uint32_t wait_follower(const dlab_event *e) { return (uint32_t)e->a; }
static inline uint32_t wait_generation(const dlab_event *e) { return (uint32_t)e->b; }

/* ON_ADVANCED carries the leader whose watermark has moved. */
static inline uint32_t advanced_leader(const dlab_event *e) { return (uint32_t)e->a; }

/* ON_POWER says whether the power returns or fails. */
static inline bool power_returns(const dlab_event *e) { return e->a != 0; }

/* ON_FAULT carries a process of the fault plan, and whether its fault ends or begins. */
static inline size_t fault_process(const dlab_event *e) { return (size_t)e->a; }
static inline bool fault_ends(const dlab_event *e) { return e->b != 0; }

/* The kind ON_ARROW + label delivers a message that exists only in the trace. The event's node holds both
 * ends, and its payloads hold the message's id and two arguments. */
static inline uint32_t arrow_nodes(uint32_t from, uint32_t to) { return from << 16 | to; }
static inline uint64_t arrow_payload(uint32_t id, uint32_t first) { return (uint64_t)id << 32 | first; }
static inline uint32_t arrow_from(const dlab_event *e) { return e->node >> 16; }
static inline uint32_t arrow_to(const dlab_event *e) { return e->node & 0xffff; }
static inline uint32_t arrow_id(const dlab_event *e) { return (uint32_t)(e->a >> 32); }
static inline uint32_t arrow_first(const dlab_event *e) { return (uint32_t)e->a; }
static inline uint64_t arrow_second(const dlab_event *e) { return e->b; }

/* A state of the controller: how often it has fenced or unfenced a broker, and the set of fenced brokers. */
typedef struct version {
    uint64_t number;
    uint64_t fenced[DLAB_LOG_BROKERS_MAX / 64];
} version;

/* The leader that a partition has from a version on. The first rows are those of version 0. */
typedef struct election {
    uint64_t version;
    leadership leader;
    uint32_t partition, previous; /* previous: the row of this partition's election before, or NONE */
} election;

typedef struct producer_state {
    list_place *queues; /* the active ones */
    uint32_t restarts;
    uint32_t turns, stuck_to; /* of the partitioner */
} producer_state;

/* How a producer renews its metadata. It knows the leaders of a version; its queues may know later ones. */
typedef struct metadata {
    version known;
    uint32_t asked, ahead; /* the broker whose reply it awaits, or NONE; the replies that come first */
    uint32_t futile;       /* requests in a row that brought nothing new */
    int64_t renewed_at, allowed_at, reply_at, timeout_at, timer_at;
    bool wanted;
} metadata;

enum { BATCH_FRESH, BATCH_IN_FLIGHT, BATCH_RETRYING, BATCH_SETTLED };
typedef struct batch {
    int64_t created, due; /* due: end of the linger or the backoff; later, when it was settled */
    batch_queue *queue;
    uint32_t first, last, count; /* records */
    uint32_t later, below;       /* the next batch in its queue, and in the queue's stack of retries */
    uint32_t sequence, attempts, acknowledged_epoch;
    uint32_t leader_epoch;   /* the one that its producer knew at the last attempt */
    uint32_t copies, offset; /* in the log at the end of the run */
    uint16_t producer, partition;
    uint8_t state;
    bool in_doubt, resent, survives;
    bool abandoned; /* nobody waits for any of its records, so it is not sent again */
} batch;

/* One attempt to send one batch. A request is a series of consecutive parts; `request_end` is set in the
 * first. */
typedef struct request_part {
    int64_t sent;
    dlab_log_entry entry;
    uint32_t request_end, attempt, epoch, position, message;
    dlab_log_answer answer;
    bool was_oldest;
} request_part;

/* A connection from a producer to a broker. It keeps order, and the broker works on one request at a time. */
enum { SERVING_NOTHING, SERVING_WORK, SERVING_WAIT };
typedef struct connection {
    DLAB_TYPED_ROWS(request_part) request_parts;
    uint32_t answered, served, decided, arrived; /* indexes into `request_parts`, in ascending order */
    uint32_t producer, broker, in_flight, generation, serving;
    list_place *queues; /* the active ones that send here */
    list_place waiting; /* at the replica whose watermark its current request waits for */
    list_place sending; /* with acks = none: among the connections that may have requests under way */
    int64_t ready_at, wire_free_at, request_at, reply_at, closed_at;
    bool open, broken, timed; /* broken: it has failed, but the producer does not know yet */
} connection;

/* One fetch of a follower at a leader, for several partitions. */
typedef struct fetcher {
    list_place *outdated;       /* the replicas for which the leader has entries or a new watermark */
    int64_t copied_at, back_ns; /* when the follower has the last reply, and the delay of the next fetch */
    int64_t reply_at;           /* of the next reply; 0: none is scheduled */
    dlab_handle reply;
} fetcher;

/* FETCH_BEHIND: the leader has entries for the next reply to the replica's fetcher. */
enum { FETCH_IDLE, FETCH_IN_FLIGHT, FETCH_PARKED, FETCH_BEHIND };
typedef struct replica {
    dlab_log_replica state;
    DLAB_TYPED_ROWS(dlab_log_entry) entries; /* `count` stays 0: the length is state.length */
    uint32_t broker, checked;                /* checked: entries that were compared with what consumers see */
    uint32_t recorded;                       /* entries that a scene knows of */
    int64_t flush_at;
    list_place *waiting; /* connections */
    bool damaged;        /* it may lack committed entries through no fault of the protocol */
    /* The state of its current fetch, and what its leader remembers of the previous one. */
    uint32_t fetch, generation, leader_length;
    int64_t fetched_at, caught_up_at;
    dlab_log_copy copy;
    list_place outdated;
    fetcher *carrier; /* from a fetcher's reply for this replica until its next fetch arrives */
    bool timed;
} replica;

typedef struct partition {
    dlab_log_control control;
    replica *replicas;
    DLAB_TYPED_ROWS(dlab_log_entry) shown; /* the entries that consumers see */
    DLAB_TYPED_ROWS(dlab_log_slot) slots;  /* their records */
    uint32_t number;
    uint32_t elected;         /* the row of its latest election */
    uint32_t guaranteed_from; /* the invariants hold from this epoch on: that of the last damaged leader */
    int64_t measured_at;
    uint32_t isr_size;
    uint32_t read_from;             /* the broker that consumers take for the leader */
    int64_t readers_at;             /* when they look for another */
    const replica *recorded_leader; /* the one that a scene knows of */
    uint32_t first_fate, last_fate; /* the batches that a scene knows of; NONE: it knows of none */
    bool writable, timed;
} partition;

typedef struct broker {
    dlab_node_faults faults;
    bool fenced, restarting, crashed; /* restarting: from its stop until it has registered again */
    int32_t keep;                     /* DLAB_KEEP_*: what its last crash left of its data */
    int64_t free_at;
    int64_t silent_at; /* since when its connections neither answer nor close; NEVER if they do */
    version known;
    dlab_handle session;
    uint32_t recorded_leads; /* partitions that it leads in a scene */
} broker;

/* What a scene knows of a batch: its copies in each replica, and what has become of its acknowledgement. */
typedef struct batch_fate {
    uint32_t later; /* the next batch of its partition, or NONE */
    uint8_t copies[DLAB_LOG_REPLICAS_MAX];
    bool acknowledged, in_transit; /* in_transit: acknowledged with acks = none, and not served yet */
    uint8_t verdict;
} batch_fate;

typedef struct journal_entry {
    int64_t time;
    int32_t quantity, change;
} journal_entry;

typedef struct cluster {
    dlab_topic log; /* must be first: cluster_of casts its address */
    dlab_log_params p;
    dlab_log_rules rules;
    dlab_log_metrics *m;
    dlab_log_part parts[DLAB_LOG_PARTS_MAX];
    uint32_t part_count, broker_count, producer_count; /* producer_count includes the coordinator */
    uint32_t batch_size, last_message;
    broker brokers[DLAB_LOG_BROKERS_MAX];
    partition *partitions;
    batch_queue **queues; /* a hash index by producer and partition */
    size_t queue_slots;
    uint32_t queue_count;
    producer_state *producers;
    uint64_t *selected, *spare; /* space to sort a number for each partition or producer; no hook uses it */
    connection *connections;
    list_place *sending;
    version version;
    DLAB_TYPED_ROWS(election) elections;
    metadata *metadata;                       /* by producer */
    DLAB_TYPED_ROWS(dlab_log_record) records; /* `count` stays 0: the number is log.record_count */
    DLAB_TYPED_ROWS(batch) batches;
    DLAB_TYPED_ROWS(uint8_t) roles; /* of the nodes in the trace */
    dlab_arrivals arrivals;
    int64_t gaps[GAPS];
    uint32_t gaps_used;
    dlab_zipf keys;
    dlab_sampler delay, replica_delay, restart, fsync;
    dlab_rng key_rng, client_rng, replica_rng, error_rng, crash_rng, disk_rng, metadata_rng;
    dlab_faults faults;
    dlab_intervals series;
    dlab_log_series_row row;
    int64_t sample_at;
    bool keeps_trace;
    DLAB_TYPED_ROWS(dlab_record) windowed; /* the trace, if it has a window */
    DLAB_TYPED_ROWS(batch_fate) fates;     /* by batch, for a scene */
    int64_t endangered;                    /* acknowledged records that a scene shows as missing or lost */
    DLAB_TYPED_ROWS(journal_entry) journal;
    uint64_t *unsettled;             /* in a graph: the set of partitions that may have a backlog */
    struct log_component *component; /* in a graph, once it serves */
    dlab_retry_calls *retries;
    fetcher *fetchers; /* by number, follower and leader; NULL: each replica fetches by itself */
} cluster;

#define X(code, name) void dlab_log_on_##name(cluster *c, const dlab_event *e);
EVENTS(X)
#undef X

/* run.c */

/* Schedule one of EVENTS. */
dlab_handle dlab_log_schedule(cluster *c, int64_t time, uint32_t kind, uint32_t node, uint64_t a, uint64_t b);
/* May an array have this many rows? If not, the error is set. */
bool dlab_log_within_limit(cluster *c, size_t rows);
/* Draw the delay in ns of a message to or from a broker that is `slow` times slower than usual. */
int64_t dlab_log_draw_delay(cluster *c, const dlab_sampler *delay, dlab_rng *rng, double slow);
/* Trace a message and return its id. A message that is being sent gets a new id. */
uint32_t dlab_log_message(cluster *c, unsigned type, unsigned label, uint32_t node, uint32_t peer,
                          uint32_t id, uint32_t a, uint64_t b);

/* Handle the events up to this time, but none once *interrupted is true. */
void dlab_log_advance(cluster *c, int64_t until, const bool *interrupted);

/* following.c */

/* Run alone and without heal_time, and set end_ns. */
void dlab_log_follow(cluster *c);
/* Records that the high watermark may still pass, or that the next election may take back. */
int64_t dlab_log_unsettled_offsets(const cluster *c, const partition *p);
/* With acks = none: records in requests that a broker has yet to serve. */
int64_t dlab_log_count_unserved(cluster *c);

/* component.c: serve a graph until its simulation is over. */
void dlab_log_serve_graph(cluster *c);

/* source.c */

/* Schedule the first record and the first crashes of producers. */
int dlab_log_source_open(cluster *c);
/* The application creates a record with this key and hands it to its producer. */
void dlab_log_produce(cluster *c, uint32_t key);

/* producer.c */

/* Make sure that the producer looks for batches to send on this connection by this time. */
void dlab_log_ready_at(cluster *c, connection *k, int64_t time);
/* Give a producer a new identity and new connections; it sends all unsettled batches again. */
void dlab_log_restart_producer(cluster *c, uint32_t producer);

/* Take a record out of a batch that was never sent, and count it as refused. */
void dlab_log_withdraw(cluster *c, uint32_t id, uint32_t record);
/* Give a batch up now or, if it is in flight, when that attempt fails. */
void dlab_log_abandon(cluster *c, uint32_t id);

/* Let a producer send the next batch of a partition when it is due, or look for the leader. */
void dlab_log_wake_queue(cluster *c, batch_queue *l);
/* The producer closes a connection, and treats all requests on it as failed. */
void dlab_log_reconnect(cluster *c, connection *k);

/* metadata.c */

/* Let brokers and clients know the first leaders. */
int dlab_log_metadata_open(cluster *c);
/* Call when the controller has changed the leader of a partition. */
void dlab_log_elected(cluster *c, partition *p);
/* The leader of a partition in this version of the controller's state. */
leadership dlab_log_leader_in(const cluster *c, uint32_t number, uint64_t known);
/* Call after any change of a broker: those that reach the controller learn its state. */
void dlab_log_spread_metadata(cluster *c);
/* Let a producer ask for metadata as soon as its backoff allows. */
void dlab_log_want_metadata(cluster *c, uint32_t producer);
/* A broker has refused a batch. If it does not lead the partition, its reply names the leader (KIP-951). */
void dlab_log_take_hint(cluster *c, const connection *k, batch_queue *l);
/* Call when a reply arrives on a connection, and before a connection is closed. */
void dlab_log_count_reply(cluster *c, const connection *k);
void dlab_log_count_disconnect(cluster *c, const connection *k);
/* Do the consumers of a partition still wait at another broker than `leader`? */
bool dlab_log_misleads_readers(cluster *c, partition *p, uint32_t leader);

/* requests.c */

/* Let a broker continue with the requests of all its connections. */
void dlab_log_serve(cluster *c, uint32_t number);
/* Let it continue with the requests that wait for the watermark of one of its replicas. */
void dlab_log_serve_waiting(cluster *c, const replica *r);
/* The broker closes a connection. The producer notices after a delay. */
void dlab_log_hang_up(cluster *c, connection *k);

/* replicas.c */

/* Append a batch at the leader, and answer the fetches that wait for it. */
void dlab_log_write(cluster *c, partition *p, replica *leader, const dlab_log_entry *entry);
/* Start or stop the followers' fetches after a fault or an election. */
void dlab_log_refetch(cluster *c, partition *p);
/* Draw the time in ns that a replica waits for a flush when its log grows to the offset `end`. */
int64_t dlab_log_disk_time(cluster *c, const replica *r, uint32_t end);
/* Flush a replica's log if a flush is due by this time. NEVER flushes it in any case. */
void dlab_log_write_back(replica *r, int64_t time);

/* brokers.c: start brokers and faults. */
int dlab_log_brokers_open(cluster *c);

/* monitor.c */

/* Call when a replica begins to lead. */
void dlab_log_monitor_leader(cluster *c, partition *p, replica *r);
/* Call when a replica's high watermark may have moved. */
void dlab_log_monitor_replica(cluster *c, partition *p, replica *r);
/* Call when the leader or the ISR may have changed. */
void dlab_log_monitor_control(cluster *c, partition *p);
/* Write the rows of the series up to this time. A time after their end closes them. */
void dlab_log_sample(cluster *c, int64_t time);

/* accounting.c: compare what producers were told with what the logs hold. */
void dlab_log_account(cluster *c);

/* scene.c. Call these only while a scene is recorded. */

/* Show the links of brokers and producers, once they are declared. */
void dlab_log_show_cluster(cluster *c);
/* Show a record of the trace. */
void dlab_log_show_record(cluster *c, const dlab_record *record);
/* Call when a replica's log or watermark may have changed, with the cause of any entries that it lost. */
void dlab_log_show_replica(cluster *c, partition *p, replica *r, const char *cause);
/* Call when the leader or the ISR may have changed, or when the end of the view has moved. */
void dlab_log_show_control(cluster *c, partition *p);
void dlab_log_show_view(cluster *c, const partition *p, int64_t before);
/* A producer knows the outcome of a batch. */
void dlab_log_show_outcome(cluster *c, uint32_t id, uint8_t outcome);
/* The requests of a connection from `served` to `end` have been stored, refused or dropped. */
void dlab_log_show_served(cluster *c, const connection *k, size_t end);
/* A connection is closed with all that is under way on it. */
void dlab_log_show_reset(cluster *c, const connection *k);
/* A fetch or its reply is due, but the fetch was given up. */
void dlab_log_show_abandoned(cluster *c, const partition *p, const dlab_event *e);

/* Make space for `total` rows in all in a typed array. The result is false after an error. */
#define RESERVE(c, array, total)             \
    ((size_t)(total) <= (array)->capacity || \
     (dlab_log_within_limit(c, total) &&     \
      !dlab_rows_reserve(array, (total) - (array)->count, (c)->log.ctx->arena.memory, &(c)->log.ctx->err)))

static inline cluster *cluster_of(dlab_topic *log) { return (cluster *)log; }
static inline int64_t now(const cluster *c) { return c->log.scheduler.now; }
static inline int64_t latest(int64_t a, int64_t b) { return a > b ? a : b; }
static inline int64_t span(double seconds) { return dlab_ns(seconds < 1e9 ? seconds : 1e9); }
static inline int64_t after(const cluster *c, double seconds) { return now(c) + span(seconds); }
static inline bool failed(const cluster *c) { return c->log.ctx->err.code != DLAB_OK; }
static inline bool follows_records(const cluster *c) { return isinf(c->p.heal_time); }
static inline bool heals(const cluster *c) { return c->p.heal_time > 0 && !follows_records(c); }
static inline bool tracing(const cluster *c) { return dlab_tracing(&c->log.trace); }
static inline bool recording(const cluster *c) { return dlab_recording(c->log.ctx); }
static inline void charge(cluster *c, uint64_t steps) { c->log.ctx->steps += steps; }
static inline dlab_log_entry *entries(const replica *r) { return r->entries.rows; }
static inline uint32_t end_of(const replica *r) { return dlab_log_offset(entries(r), r->state.length); }
static inline batch *batch_at(const cluster *c, uint32_t i) { return &c->batches.rows[i]; }
static inline request_part *request_part_at(const connection *k, uint32_t i)
{
    return &k->request_parts.rows[i];
}
static inline connection *connection_at(const cluster *c, uint32_t producer, uint32_t number)
{
    return &c->connections[producer * c->broker_count + number];
}
static inline void schedule_for(cluster *c, const connection *k, int64_t time, uint32_t kind)
{
    dlab_log_schedule(c, time, kind, (uint32_t)(k - c->connections), k->generation, 0);
}
static inline bool is_coordinator(const cluster *c, uint32_t producer) { return producer == c->p.producers; }
static inline int32_t acks_of(const cluster *c, uint32_t producer)
{
    return is_coordinator(c, producer) ? DLAB_LOG_ACKS_ALL : c->p.acks;
}
static inline bool is_running(const broker *b) { return !b->restarting && !b->faults.pauses; }
static inline bool is_reachable(const broker *b) { return is_running(b) && !b->faults.isolations; }
static inline void note(cluster *c, unsigned label, uint32_t node, uint32_t a, uint64_t b)
{
    if (tracing(c)) dlab_log_trace(&c->log, DLAB_TRACE_NOTE, label, node, a, b);
}

/* The replica of a partition on a broker, or NULL if it has none. Partition n is on brokers n, n + 1, and so
 * on. */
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
    return r->state.epoch == p->control.epoch ? r : NULL;
}

/* The leader according to the controller. */
static inline leadership leadership_of(const partition *p)
{
    return (leadership){ p->control.leader == NOBODY ? NONE : p->replicas[p->control.leader].broker,
                         p->control.epoch };
}

/* Where a queue sends. The coordinator is part of the cluster, so it knows what the controller knows. */
static inline uint32_t destination(const cluster *c, const batch_queue *l)
{
    return is_coordinator(c, l->producer) ? leadership_of(&c->partitions[l->partition]).broker
                                          : l->leader.broker;
}

/* Call a hook of every part that has it. */
#define CALL_HOOKS(c, hook, ...)                                                              \
    for (const dlab_log_part *part = (c)->parts; part < (c)->parts + (c)->part_count; part++) \
        if (part->hook != NULL && !failed(c)) part->hook(part->self, __VA_ARGS__)

/* backoff.c */
/* Draw the wait in seconds after this many failures in a row, at least one. */
double dlab_log_backoff(const cluster *c, uint32_t failures, dlab_rng *rng);
/* When a batch is sent again after this answer; NEVER: it is settled. */
int64_t dlab_log_retry_at(cluster *c, uint32_t id, dlab_log_answer answer);

#endif
