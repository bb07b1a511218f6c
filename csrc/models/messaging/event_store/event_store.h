/* Event sourcing. An aggregate is an account, and its stream of deposits and withdrawals is all that is
 * stored about it. A command loads the latest snapshot, replays the events after it, decides, and appends
 * one event if the stream still has the version that it loaded. Projections apply the events later, in order.
 * After each command, its user reads the account, or the total of the group of accounts to which it belongs.
 * A projection keeps that total ready; without one, the read loads one account after the other.
 *
 * Assumptions: commands arrive as a Poisson process and each has a worker of its own. A call to the store
 * takes effect when it ends. Snapshots are written in the background. The events that exist before the run
 * leave a balance of 0; they cost time and space, but are not held in memory.
 *
 * A fault plan stops or slows the store and the projections, which keep their data.
 *
 * The crashes of a process with checkpoints are hours apart and commands milliseconds, so its recovery is
 * simulated on a clock of its own: see recovery.c. */
#ifndef DISTLAB_MESSAGING_EVENT_STORE_EVENT_STORE_H
#define DISTLAB_MESSAGING_EVENT_STORE_EVENT_STORE_H
#include <distlab/vocabulary.h>

#include "components/fault_timeline/fault_timeline.h"
#include "components/retry/calls.h"
#include "engine/frame/load_changes.h"

#define EVENT_STORE_ORDERS(X)                \
    X(EVENT_STORE_BY_AGGREGATE, "aggregate") \
    X(EVENT_STORE_GLOBAL, "global")

#define EVENT_STORE_READS(X)                            \
    X(EVENT_STORE_PROJECTION, "projection")             \
    X(EVENT_STORE_WAIT_FOR_VERSION, "wait_for_version") \
    X(EVENT_STORE_STREAM, "stream")

#define EVENT_STORE_INVARIANTS(X)                         \
    X(EVENT_STORE_FOLD_EQUALS_STATE, "fold_equals_state") \
    X(EVENT_STORE_STORED_ONCE, "stored_once")             \
    X(EVENT_STORE_READ_YOUR_WRITES, "read_your_writes")

enum { EVENT_STORE_ORDERS(DLAB_CODE) };
enum { EVENT_STORE_READS(DLAB_CODE) };
enum { EVENT_STORE_NONE_BROKEN, EVENT_STORE_INVARIANTS(DLAB_CODE) };
enum { EVENT_STORE_EVENTS_TABLE, EVENT_STORE_HISTORY_TABLE, EVENT_STORE_SERIES_TABLE };
enum { EVENT_STORE_PROJECTIONS_MAX = 32 };

typedef struct dlab_event_store_params {
    int64_t commands;
    double command_rate;
    int64_t aggregates;
    double zipf;
    dlab_distribution service, store_delay;
    int64_t retries;
    double reply_loss, timeout;
    bool deduplicate;

    dlab_distribution initial_events;
    int64_t snapshot_every; /* 0: never */
    bool discard_snapshots;
    double replay_rate;
    int64_t upcasters;
    double upcast_time, event_bytes, snapshot_bytes;

    int64_t projections;
    dlab_distribution projection_lag;
    int32_t projection_order;
    double skip_probability;
    bool rebuild_in_place;
    dlab_distribution think_time;
    int32_t read_source;
    double wait_limit;

    double crash_mttf, checkpoint_interval, checkpoint_cost, restart_time;
    int64_t crashes;
    dlab_ref faults;
    double interval;
    int32_t retry;
} dlab_event_store_params;

typedef struct dlab_event_store_metrics {
    dlab_histogram latency, load_latency, replayed;
    dlab_ratio conflict_fraction, success_ratio, unanswered;
    int64_t conflicts, committed, duplicates, overdrafts, snapshots;
    double storage_bytes;
    dlab_ratio written_bytes;
    dlab_histogram lag, read_latency;
    dlab_ratio read_your_writes, stale_fraction, divergent_fraction;
    double rebuild_time;
    dlab_ratio wasted_fraction;
    dlab_histogram lost_work;
    double recovery_time, young_interval, best_interval;
    dlab_violations invariants;
} dlab_event_store_metrics;

/* A row of the output table `events`. */
typedef struct dlab_event_store_row {
    double time;
    int64_t aggregate, version, command, amount, balance;
    bool snapshot;
} dlab_event_store_row;

typedef struct dlab_event_store_sample {
    double time;
    dlab_ratio offered, throughput, latency, conflict_fraction, stale_fraction;
    int64_t queue_length, nodes_up;
} dlab_event_store_sample;

typedef struct dlab_event_store_bugs {
    bool appends_unchecked, waits_for_loaded_version;
} dlab_event_store_bugs;

extern const dlab_field dlab_event_store_fields[], dlab_event_store_metric_fields[];
extern const dlab_table dlab_event_store_tables[];

/* Simulate commands, projections and reads, and check every version against the fold of its events. */
int dlab_event_store_run(const dlab_event_store_params *p, int64_t aggregates_per_read,
                         dlab_event_store_bugs bugs, dlab_event_store_metrics *m, dlab_ctx *ctx);

/* Simulate a process that takes checkpoints and crashes. */
int dlab_event_store_recover(const dlab_event_store_params *p, dlab_event_store_metrics *m, dlab_ctx *ctx);

/* The closed forms of these columns, in this order; NaN where none holds. */
#define EVENT_STORE_THEORY_COLUMNS \
    "replayed_mean", "conflict_fraction", "read_your_writes", "wasted_fraction", "lost_work_mean"
int dlab_event_store_theory(const dlab_event_store_params *p, double *values, dlab_ctx *ctx);

/* The seconds needed to replay one of the events that exist before the run. */
static inline double dlab_event_store_old_cost(const dlab_event_store_params *p)
{
    return 1 / p->replay_rate + (double)p->upcasters * p->upcast_time;
}

/* The expected time in seconds during which commands arrive. */
static inline double dlab_event_store_span(const dlab_event_store_params *p, const dlab_pool *pool)
{
    return dlab_load_time_of(p->faults, pool, (double)p->commands / p->command_rate);
}

/* Convert seconds to nanoseconds, capped at DLAB_TIME_MAX. */
static inline int64_t dlab_event_store_ns(double seconds)
{
    return seconds < dlab_seconds(DLAB_TIME_MAX) - 1 ? dlab_ns(seconds) : DLAB_TIME_MAX;
}

#endif
