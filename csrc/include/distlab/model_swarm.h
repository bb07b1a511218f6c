/* A swarm (swarm.h) of a model that runs a protocol as a trial (trial.h) and has invariants.
 *
 *     dlab_model_swarm m = { .model = &dlab_consensus_raft, .params = &row, .swarm = { .shrink = true } };
 *     if (dlab_model_swarm_search(&m, &err) == DLAB_OK && m.swarm.failed) puts(m.swarm.outcome.cause);
 *     dlab_model_swarm_free(&m);
 *
 * Each run is a run of the model, which judges it as it judges any other. The swarm adds only the kinds of
 * fault that the model has a parameter for, and that void none of its guarantees (guarantee.h) with these
 * parameters. It sets the length and the load of each run, and varies clocks, disks and tuning within those
 * guarantees, as far as the user has not chosen them.
 *
 * dlab_search_schedules (search.h) does the same after dlab_schedule_search_set(&s, "strategy", "swarm"). */
#ifndef DISTLAB_MODEL_SWARM_H
#define DISTLAB_MODEL_SWARM_H
#include <distlab/swarm.h>
#include <distlab/sweep.h>

enum { DLAB_MODEL_SWARM_STEPS = 40000000 }; /* the effort if `swarm` has no limit */

/* It holds pointers to itself, so it must not be moved. */
typedef struct dlab_model_swarm {
    /* in */
    const dlab_model *model;
    const void *params; /* one row */
    dlab_pool pool;
    /* The parameters that the user has chosen, with spaces between them; may be NULL. Those that differ from
     * their defaults count too. A rate of faults that is chosen as 0 excludes that kind of fault, and a
     * chosen delay excludes the swarm's own delays. */
    const char *given;
    const char *size;         /* the parameter that takes swarm.sizes; NULL: "nodes" */
    size_t memory_max;        /* bytes of one run; 0: 1 GiB */
    const dlab_host *host;    /* may be NULL */
    dlab_token *token;        /* may be NULL */
    struct dlab_scene *scene; /* records the replay; NULL: none */
    /* in: seed, sizes, excluded, the limits and shrink. out: its results, and all kinds that were excluded */
    dlab_swarm swarm;

    /* out. Kinds are 1u << DLAB_SWARM_*. */
    uint32_t unmodelled; /* kinds that the model does not have, or refuses with these parameters */
    uint32_t unpromised; /* kinds that would void a guarantee */
    uint64_t promised;   /* bit k: these parameters guarantee invariant k of the model's trace */
    /* Runs that violated another invariant. That is no failure unless the user has chosen a parameter
     * on which its guarantee depends. */
    uint64_t tolerated;
    char varied[256];    /* the tuning, clocks and disks that the last run has changed, as name=value */
    dlab_sweep replayed; /* outputs[0] is the trace of the last replay */

    unsigned threads; /* in; 0: one for each core. The result is the same for any number */
    /* in, for a replay: parameters that hold the default with which the schedule was made, with spaces
     * between them. They do not count as chosen, although their default is now another. May be NULL. */
    const char *inherited;
} dlab_model_swarm;

/* Search, and replay a failure for its trace. Any other model is an error. */
int dlab_model_swarm_search(dlab_model_swarm *m, dlab_error *err);

/* Play a schedule once. Give the same inputs as to the search that found it, apart from any repair that you
 * want to test. */
int dlab_model_swarm_replay(dlab_model_swarm *m, const dlab_choice *schedule, size_t count, dlab_error *err);

/* Release the schedule and the trace. */
void dlab_model_swarm_free(dlab_model_swarm *m);

#endif
