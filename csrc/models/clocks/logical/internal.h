/* What the files of the model of logical clocks share. See model.c. */
#ifndef DISTLAB_CLOCKS_LOGICAL_INTERNAL_H
#define DISTLAB_CLOCKS_LOGICAL_INTERNAL_H
#include <math.h>

#include <distlab/numerics.h>
#include <distlab/trace.h>
#include <distlab/vocabulary.h>

#include "models/clocks/logical/order.h"
#include "models/clocks/logical/versions.h"

#define CLOCKS_LOGICAL_BUGS(X)                                                                       \
    X(NONE, "none", "The clocks as they should be.", NULL, NULL)                                     \
    X(NO_INCREMENT_ON_RECEIVE, "no_increment_on_receive",                                            \
      "A received message raises the Lamport clock and the hybrid clock only to its own timestamp.", \
      "lamport_order", "reps=5")                                                                     \
    X(VECTOR_OVERWRITTEN_NOT_MERGED, "vector_overwritten_not_merged",                                \
      "A process replaces its vector by that of a received message.", "vector_order",                \
      "scheme=vector reps=5")
enum { CLOCKS_LOGICAL_BUGS(DLAB_BUG_CODE) };

/* lamport_order, hlc_order: a cause has a smaller timestamp than its effect. vector_order: vectors tell
 * exactly what happened before what. hlc_bound: a hybrid clock is ahead of its wall clock by at most the
 * largest difference between two wall clocks, and a tick (Kulkarni et al. 2014). versions_exact: dotted
 * version vectors, and vectors with an entry for each client, keep the versions that nobody replaced, and
 * only those. */
#define CLOCKS_LOGICAL_INVARIANTS(X)  \
    X(LAMPORT_ORDER, "lamport_order") \
    X(HLC_ORDER, "hlc_order")         \
    X(HLC_BOUND, "hlc_bound")         \
    X(VECTOR_ORDER, "vector_order")   \
    X(VERSIONS_EXACT, "versions_exact")
enum { INVARIANT_NONE, CLOCKS_LOGICAL_INVARIANTS(DLAB_INVARIANT_CODE) };

/* The output tables. */
enum { TRACE_TABLE, EVENTS_TABLE, PROCESSES_TABLE, GETS_TABLE, SERIES_TABLE, VECTORS_TABLE };

typedef struct params {
    dlab_computation_params computation;
    int32_t scheme, vector;
    int64_t vector_entries;
    dlab_versions_params versions;
    dlab_ref faults;
    double interval;
    int32_t bug;
    int64_t stamp_gap; /* 0: off */
} params;

typedef struct metrics {
    dlab_ratio false_order, missed_concurrency, false_concurrency, reversed, concurrent, broken_snapshots;
    dlab_ratio bytes_per_message;
    int64_t messages;
    dlab_histogram hlc_lead, hlc_counter;
    double clock_difference_max;
    dlab_ratio refused;
    dlab_versions_metrics versions;
    dlab_violations invariants;
    dlab_ratio causal_at_gap;
} metrics;

typedef struct events_row {
    double time;
    int64_t process;
    int32_t kind;
    int64_t lamport;
    double wall, hlc;
    int64_t hlc_counter, causes;
} events_row;

typedef struct vectors_row {
    int64_t event, process, count;
} vectors_row;

typedef struct processes_row {
    int64_t process;
    double clock_offset, hlc_lead, refused;
} processes_row;

typedef struct series_row {
    double time;
    dlab_ratio throughput;
    dlab_histogram hlc_lead;
    int64_t queue_length, nodes_up;
} series_row;

#define NOTES(X)                                   \
    X(NOTE_LOCAL, "event", "Lamport time")         \
    X(NOTE_GET, "get", "Lamport time", "versions") \
    X(NOTE_PUT, "put", "Lamport time", "versions")
enum { NOTES(DLAB_CODE) };

/* Whether messages to the same process always arrive, and in order. */
static inline bool keeps_order(const params *p)
{
    const dlab_computation_params *c = &p->computation;
    return p->faults.count == 0 && c->delay.kind == DLAB_DIST_CONSTANT &&
           c->receive != DLAB_RECEIVE_ANY_TIME && isinf(c->max_offset);
}

/* Do vectors tell exactly what happened before what? */
static inline bool is_exact(const params *p)
{
    return p->vector == DLAB_VECTOR_CHANGES ? keeps_order(p) : p->vector != DLAB_VECTOR_PRUNED;
}

/* Record the scene (scene.c): the processes before the run, and its events and messages after it. */
DLAB_SCENE_CALL int dlab_logical_show_processes(dlab_computation *c, dlab_ctx *ctx);
DLAB_SCENE_CALL int dlab_logical_show_events(int32_t scheme, const dlab_computation *c,
                                             const dlab_vectors *vectors, dlab_ctx *ctx);

/* Compute the metrics and tables of one run. */
int dlab_clocks_logical_run(const params *p, metrics *m, dlab_ctx *ctx);

/* Set `values` to the closed forms, in the order of theory_columns in model.c. */
int dlab_clocks_logical_theory(const params *p, double *values, dlab_ctx *ctx);

#endif
