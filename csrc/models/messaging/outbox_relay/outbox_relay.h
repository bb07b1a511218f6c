/* A change has to reach a database and a broker, and from the broker a sink such as a search index.
 *
 *     writer -> database -> relay -> broker -> sink        an outbox, or change data capture
 *     writer -> database,  writer -> broker -> sink        a dual write
 *
 * Writers, relays and sink tasks work in steps. A step changes one store, atomically, and its reply takes no
 * time. A process can crash before each step; the step then has no effect. Crashes at steps, stalls and
 * errors of the broker are coins, so a simulation draws them and an enumeration tries them all, on the same
 * code. Database and broker never lose what they have stored.
 *
 * The connector follows Debezium 3 on Kafka Connect 4: it hands events over when a batch is full or its poll
 * interval is over, stores its offset at intervals, and starts an interrupted initial snapshot from zero. */
#ifndef DISTLAB_MESSAGING_OUTBOX_RELAY_OUTBOX_RELAY_H
#define DISTLAB_MESSAGING_OUTBOX_RELAY_OUTBOX_RELAY_H
#include <distlab/component.h>
#include <distlab/trace.h>
#include <distlab/vocabulary.h>

#include "components/fault_timeline/fault_timeline.h"
#include "components/retry/calls.h"
#include "engine/frame/load_changes.h"

#define OUTBOX_PATTERNS(X)                     \
    X(OUTBOX_DATABASE_FIRST, "database_first") \
    X(OUTBOX_BROKER_FIRST, "broker_first")     \
    X(OUTBOX_IN_TRANSACTION, "in_transaction") \
    X(OUTBOX_POLLING, "polling")               \
    X(OUTBOX_LOG_TAILING, "log_tailing")
#define OUTBOX_SINKS(X)        \
    X(OUTBOX_APPEND, "append") \
    X(OUTBOX_UPSERT, "upsert") X(OUTBOX_INBOX, "inbox") X(OUTBOX_VERSIONED, "versioned")
#define OUTBOX_SNAPSHOTS(X) \
    X(OUTBOX_NEVER, "never") X(OUTBOX_INITIAL, "initial") X(OUTBOX_INCREMENTAL, "incremental")
#define OUTBOX_PURGES(X) X(OUTBOX_STOP, "stop") X(OUTBOX_COPY_AGAIN, "snapshot") X(OUTBOX_SKIP, "skip")
#define OUTBOX_PROCESSES(X) X(OUTBOX_WRITER, "writer") X(OUTBOX_RELAY, "relay") X(OUTBOX_SINK, "sink")
#define OUTBOX_INVARIANTS(X)               \
    X(OUTBOX_NOTHING_LOST, "nothing_lost") \
    X(OUTBOX_NO_GHOST, "no_ghost")         \
    X(OUTBOX_KEY_ORDER, "key_order")       \
    X(OUTBOX_SOURCE_EQUALS_SINK, "source_equals_sink")

/* The steps of a writer, then of a relay, then of a sink task. */
#define OUTBOX_STEPS(X)                            \
    X(STEP_NONE, "none")                           \
    X(STEP_UPDATE, "update", "key", "change")      \
    X(STEP_COMMIT, "commit", "key", "change")      \
    X(STEP_PUBLISH, "publish", "key", "change")    \
    X(STEP_REPLY, "reply", "key", "change")        \
    X(STEP_FETCH, "fetch", "events", "change")     \
    X(STEP_FORWARD, "forward", "events", "change") \
    X(STEP_MARK, "mark", "events", "change")       \
    X(STEP_COPY, "copy", "chunk")                  \
    X(STEP_END_SNAPSHOT, "end_snapshot")           \
    X(STEP_RELAY_OFFSET, "relay_offset", "offset") \
    X(STEP_APPLY, "apply", "key", "change")        \
    X(STEP_SINK_OFFSET, "sink_offset", "offset")

enum { OUTBOX_PATTERNS(DLAB_CODE) };
enum { OUTBOX_SINKS(DLAB_CODE) };
enum { OUTBOX_SNAPSHOTS(DLAB_CODE) };
enum { OUTBOX_PURGES(DLAB_CODE) };
enum { OUTBOX_PROCESSES(DLAB_CODE) OUTBOX_DATABASE, OUTBOX_BROKER };
enum { OUTBOX_HOLDS, OUTBOX_INVARIANTS(DLAB_CODE) };
enum { OUTBOX_STEPS(DLAB_CODE) STEP_COUNT };
enum { OUTBOX_TRACE_TABLE, OUTBOX_PROGRESS_TABLE, OUTBOX_CHANGES_TABLE };
enum { OUTBOX_OFFSET_INTERVAL = 60 }; /* s; the default */

typedef struct dlab_outbox_params {
    int32_t pattern, snapshot_mode, on_purge, sink;
    int64_t events, keys, writers, retries;
    double event_rate, writer_gap, delete_fraction, retry_delay;
    dlab_distribution database_delay, transaction_time, broker_delay, restart;
    int64_t relay_workers, batch, snapshot_rows, chunk_rows, schema_every, tasks, fault_limit;
    double poll_interval, cdc_lag, cdc_poll, offset_interval, snapshot_rate, log_retention, sink_time;
    double crash_rate, step_crash, step_stall, stall_time, broker_error, reply_loss;
    double drain_limit, progress_interval;
    uint32_t crashing;
    bool client_retry, schema_history, tombstones;
    dlab_ref faults;
    int32_t retry;
} dlab_outbox_params;

typedef struct dlab_outbox_bugs {
    bool publishes_early, polls_by_id, splits_by_id, position_after_snapshot;
} dlab_outbox_bugs;

typedef struct dlab_outbox_metrics {
    dlab_histogram publish_latency, sink_latency;
    dlab_ratio divergent_fraction, settled;
    int64_t divergent_keys, committed, published, lost_events, absorbed, unpublished, ghost_events;
    int64_t duplicates, order_inversions, sink_duplicates, regressions, misread, snapshots, purges, crashes;
    double query_rate, snapshot_time, retention_needed;
    int32_t crash_point;
    dlab_violations invariants;
    int64_t failed_requests;
} dlab_outbox_metrics;

typedef struct dlab_outbox_progress {
    double time;
    int64_t divergent_keys, backlog, copied_rows, sink_duplicates;
} dlab_outbox_progress;

typedef struct dlab_outbox_fate {
    int64_t change, key;
    double committed_at, published_at;
    int64_t copies;
} dlab_outbox_fate;

/* Expected values; NaN where no closed form holds. */
typedef struct dlab_outbox_theory {
    double divergent_fraction, publish_latency, lost_events, ghost_events, snapshot_time;
} dlab_outbox_theory;

extern const dlab_field dlab_outbox_fields[], dlab_outbox_metric_fields[];
extern const dlab_table dlab_outbox_tables[];
extern const dlab_trace_schema dlab_outbox_schema;
extern const dlab_adapter dlab_outbox_adapter; /* its parameters begin with dlab_outbox_params */

/* The number of keys that writers can change. */
static inline int64_t dlab_outbox_keys(const dlab_outbox_params *p)
{
    return p->keys > 0 ? p->keys : (p->events + p->writers - 1) / p->writers;
}

/* The number of relays; a connector is one. */
static inline int64_t dlab_outbox_relays(const dlab_outbox_params *p)
{
    return p->pattern == OUTBOX_POLLING ? p->relay_workers : p->pattern == OUTBOX_LOG_TAILING;
}

/* The nodes are the database, the writers, the relays, the broker and the tasks. */
static inline int64_t dlab_outbox_nodes(const dlab_outbox_params *p)
{
    return 2 + p->writers + dlab_outbox_relays(p) + p->tasks;
}

/* The expected time in seconds during which changes arrive. */
static inline double dlab_outbox_changes_span(const dlab_outbox_params *p, const dlab_pool *pool)
{
    return dlab_load_time_of(p->faults, pool, (double)p->events / p->event_rate);
}

/* The expected length of the input in seconds: the changes, or an undisturbed snapshot if that is longer. */
static inline double dlab_outbox_span(const dlab_outbox_params *p, const dlab_pool *pool)
{
    const double snapshot =
        p->snapshot_mode == OUTBOX_NEVER ? 0 : (double)p->snapshot_rows / p->snapshot_rate;
    return fmax(dlab_outbox_changes_span(p, pool), snapshot);
}

/* Without drain_limit, a run waits at most this many seconds for a snapshot that crashes keep restarting, or
 * for requests that keep failing. */
enum { OUTBOX_PATIENCE = 86400 };

/* The time in seconds after the last change in which work can count on being finished. */
static inline double dlab_outbox_sure_time(const dlab_outbox_params *p)
{
    return isfinite(p->drain_limit) ? p->drain_limit : OUTBOX_PATIENCE;
}

/* Check that the parameters fit together. */
int dlab_outbox_check(const dlab_outbox_params *p, const dlab_pool *pool, dlab_error *err);

/* Make all changes, wait until the pipeline has drained, and compare the stores. */
int dlab_outbox_run(const dlab_outbox_params *p, dlab_outbox_bugs bugs, dlab_outbox_metrics *m,
                    dlab_ctx *ctx);

/* The closed forms for these parameters. */
dlab_outbox_theory dlab_outbox_expect(const dlab_outbox_params *p, const dlab_pool *pool);

#endif
