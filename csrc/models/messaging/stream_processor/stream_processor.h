/* A stream job in event time: a partitioned log, a watermark, one keyed operator, checkpoints and a sink.
 *
 * Events happen in a Poisson stream, each goes to a random partition, and reaches it after its own delay. The
 * job reads them in order of arrival. Its output is a changelog: a result is inserted, and retracted before
 * it is replaced (Akidau et al., The Dataflow Model, VLDB 2015). Every run compares the sink with a batch
 * recomputation.
 *
 * Assumptions: the job has one watermark, which is computed whenever an event arrives. It depends on the log
 * alone, so a replay after a crash drops the same events and writes the same results. A checkpoint takes no
 * time. Windows and funnels take a late event while a window that contains it is open, as in Flink and Kafka
 * Streams. A closed session is not extended, so a later one can overlap it. A stream join refuses an event,
 * and a versioned table an update, that is more than `lateness` behind the watermark. A stream join can
 * follow the rule of Kafka Streams instead: see retention.c. The watermark sees only the events that pass the
 * filter. */
#ifndef DISTLAB_MESSAGING_STREAM_PROCESSOR_STREAM_PROCESSOR_H
#define DISTLAB_MESSAGING_STREAM_PROCESSOR_STREAM_PROCESSOR_H
#include <distlab/vocabulary.h>

#include "components/fault_timeline/fault_timeline.h"

#define STREAM_OPERATIONS(X)           \
    X(STREAM_COUNT, "count")           \
    X(STREAM_JOIN, "stream_join")      \
    X(STREAM_TABLE_JOIN, "table_join") \
    X(STREAM_FUNNEL, "funnel")
#define STREAM_WINDOWS(X)          \
    X(STREAM_TUMBLING, "tumbling") \
    X(STREAM_HOPPING, "hopping")   \
    X(STREAM_SLIDING, "sliding")   \
    X(STREAM_SESSION, "session")
#define STREAM_RULES(X)                    \
    X(STREAM_SLOWEST, "slowest_partition") \
    X(STREAM_NEWEST, "newest_event")       \
    X(STREAM_WALL_CLOCK, "wall_clock")
#define STREAM_TRIGGERS(X)                 \
    X(STREAM_ON_WATERMARK, "on_watermark") \
    X(STREAM_EVERY_UPDATE, "every_update") \
    X(STREAM_FINAL, "final")
#define STREAM_SINKS(X)                      \
    X(STREAM_PLAIN, "plain")                 \
    X(STREAM_TRANSACTIONAL, "transactional") \
    X(STREAM_IDEMPOTENT, "idempotent")
#define STREAM_JOIN_RULES(X)            \
    X(STREAM_BY_WATERMARK, "watermark") \
    X(STREAM_BY_RETENTION, "retention")
#define STREAM_INVARIANTS(X)                     \
    X(STREAM_PUNCTUAL_KEPT, "punctual_not_late") \
    X(STREAM_EQUALS_BATCH, "equals_batch")
enum { STREAM_OPERATIONS(DLAB_CODE) };
enum { STREAM_WINDOWS(DLAB_CODE) };
enum { STREAM_RULES(DLAB_CODE) };
enum { STREAM_TRIGGERS(DLAB_CODE) };
enum { STREAM_SINKS(DLAB_CODE) };
enum { STREAM_JOIN_RULES(DLAB_CODE) };
enum { STREAM_UNBROKEN, STREAM_INVARIANTS(DLAB_CODE) };
enum { STREAM_EVENTS_MAX = 20000000, STREAM_STEPS_MAX = 8, STREAM_COPIES_MAX = 10000 };

typedef struct dlab_stream_params {
    double event_rate, duration;
    dlab_distribution delay;
    int64_t keys, partitions;
    double zipf, partition_delay;
    bool idle_partition, final_flush;
    double idle_from, idle_for;
    int32_t watermark_rule, trigger;
    double watermark_lag, lateness, idle_timeout;
    int32_t operation, window_kind;
    double window_size, window_advance, session_gap;
    double join_window, join_before, conversion, table_rate;
    dlab_distribution step_gap;
    int64_t funnel_steps, state_limit;
    bool left_join, join_by_key, retain_both, versioned_table, repartition;
    double shuffle_delay, process_rate, entry_size;
    int32_t sink;
    double checkpoint_interval, crash_rate, crash_at, restore_rate;
    dlab_distribution restart;
    dlab_ref faults;
    double interval;
} dlab_stream_params;

typedef struct dlab_stream_options {
    double filter_fraction;
    int32_t join_rule;
} dlab_stream_options;

typedef struct dlab_stream_metrics {
    dlab_ratio dropped_fraction, behind_fraction, wrong_fraction, windows_per_event, unanswered;
    double count_error;
    dlab_histogram latency;
    int64_t events_read, results, retractions, results_withheld, mismatches;
    dlab_ratio join_completeness, conversion_seen, conversion_true;
    int64_t state_entries, state_peak, entries_evicted;
    double state_bytes, changelog_bytes, shuffled_bytes;
    int64_t crashes, events_replayed, duplicates;
    double recovery_time, restored_bytes;
} dlab_stream_metrics;

typedef struct dlab_stream_bugs {
    bool no_lag, separate_offset;
} dlab_stream_bugs;

/* The closed forms; NaN where none holds. */
typedef struct dlab_stream_theory {
    double dropped_fraction, behind_fraction, windows_per_event, join_completeness;
} dlab_stream_theory;

extern const dlab_field dlab_stream_fields[], dlab_stream_option_fields[], dlab_stream_metric_fields[];
extern const dlab_table dlab_stream_tables[];

/* Do the parameters fit together? */
int dlab_stream_check(const dlab_stream_params *p, dlab_error *err);

/* The expected number of events in the log. */
double dlab_stream_volume(const dlab_stream_params *p);

/* One run. */
int dlab_stream_run(const dlab_stream_params *p, dlab_stream_options options, dlab_stream_bugs bugs,
                    dlab_stream_metrics *m, dlab_violations *invariants, dlab_ctx *ctx);

/* The closed forms for these parameters. */
dlab_stream_theory dlab_stream_expect(const dlab_stream_params *p, const dlab_pool *pool);

/* Does the operator count in windows that lie on a fixed grid? */
static inline bool dlab_stream_on_grid(const dlab_stream_params *p)
{
    return p->operation == STREAM_COUNT && p->window_kind <= STREAM_HOPPING;
}

/* Are the events steps of journeys, such as a search and then a booking? */
static inline bool dlab_stream_has_journeys(const dlab_stream_params *p)
{
    return p->operation == STREAM_JOIN || p->operation == STREAM_FUNNEL;
}

/* Is the operator a stream join that follows the rule of Kafka Streams? */
static inline bool dlab_stream_by_retention(const dlab_stream_params *p, dlab_stream_options options)
{
    return p->operation == STREAM_JOIN && options.join_rule == STREAM_BY_RETENTION;
}

/* The share of the events that the filter removes. */
static inline double dlab_stream_filtered(const dlab_stream_params *p, dlab_stream_options options)
{
    return p->operation == STREAM_COUNT ? options.filter_fraction : 0;
}

/* The number of steps of a complete journey. */
static inline int64_t dlab_stream_depth(const dlab_stream_params *p)
{
    return p->operation == STREAM_FUNNEL ? p->funnel_steps : p->operation == STREAM_JOIN ? 2 : 1;
}

#endif
