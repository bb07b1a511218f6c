/* The explorer: searches the schedules of a machine for one that breaks a promise, or shows that within the
 * machine's scope there is none.
 *
 * Breadth first and depth first visit every state that can be reached. They remember a fingerprint of 64 bits
 * for each state, so two states may be taken for one; `collision` is the probability that this happened at
 * all. The other strategies run one schedule after another: at random, by random priorities with few changes
 * (PCT: Burckhardt et al., ASPLOS 2010), in the default order with few delays (Emmi et al., POPL 2011), along
 * what the last step has made possible, onwards from a point at which an earlier schedule reached something
 * new, or with faults where they can change a run that went well (after Alvaro et al., SIGMOD 2015).
 *
 * A search for liveness looks for a fair schedule in which, from some point on, the goal is never reached. A
 * schedule is fair if each process that stays able to act keeps acting.
 *
 * A broken promise comes with a schedule that shows it, shrunk if asked for, which dlab_replay_schedule runs
 * again. That schedule ends in the same way with any number of threads. */
#ifndef DISTLAB_EXPLORER_H
#define DISTLAB_EXPLORER_H
#include <distlab/check.h>
#include <distlab/field.h>
#include <distlab/host.h>
#include <distlab/machine.h>

#define DLAB_STRATEGIES(X)            \
    X(BREADTH_FIRST, "breadth_first") \
    X(DEPTH_FIRST, "depth_first")     \
    X(RANDOM, "random")               \
    X(PCT, "pct")                     \
    X(DELAY_BOUNDED, "delay_bounded") \
    X(CAUSAL, "causal")               \
    X(GUIDED, "guided")               \
    X(LINEAGE, "lineage")
enum {
#define X(code, name) DLAB_STRATEGY_##code,
    DLAB_STRATEGIES(X)
#undef X
};

/* Why a search ended without having seen everything: X(CODE, words). */
#define DLAB_EXPLORER_LIMITS(X)                          \
    X(NONE, "none")                                      \
    X(STATES, "the largest number of states is reached") \
    X(DEPTH, "longer schedules were not tried")          \
    X(RUNS, "only some schedules were tried")            \
    X(MEMORY, "the memory limit is reached")             \
    X(MACHINE, "the system passed a limit of its scope") \
    X(STOPPED, "stopped by the caller")                  \
    X(UNCHECKED, "the system has nothing to check")
enum {
#define X(code, words) DLAB_EXPLORER_LIMIT_##code,
    DLAB_EXPLORER_LIMITS(X)
#undef X
};

/* Planted defects of the explorer itself, for lessons and tests. */
#define DLAB_EXPLORER_BUGS(X)                                                                         \
    X(NONE, "none", "The explorer as it should be.")                                                  \
    X(REVISIT_COUNTED_AS_NEW, "revisit_counted_as_new", "A state that was seen before counts again.") \
    X(CHANGE_POINTS_FIXED, "change_points_fixed", "PCT changes priorities at fixed steps.")
enum {
#define X(code, name, doc) DLAB_EXPLORER_BUG_##code,
    DLAB_EXPLORER_BUGS(X)
#undef X
};

/* Threads that the caller provides: run(n, work, idle, arg) calls work(arg, 0 .. n - 1) at the same time, the
 * first on the calling thread, which then calls idle(arg) until all are done. */
typedef struct dlab_parallel {
    unsigned n;
    void (*run)(unsigned n, void (*work)(void *arg, unsigned worker), void (*idle)(void *arg), void *arg);
} dlab_parallel;

enum { DLAB_BROKEN_GOAL = -2, DLAB_BROKEN_END = -3 };

typedef struct dlab_exploration {
    /* in */
    const dlab_machine *machine;
    int32_t strategy, bug;
    bool symmetry;       /* states that differ only in numbering count as one; needs machine->canonical */
    bool sleep_sets;     /* depth first: of independent actions one order is enough */
    bool liveness;       /* breadth first: look for a fair schedule that never reaches the goal */
    bool shrink;         /* remove the steps that the failure does not need */
    bool schedules;      /* depth first: count schedules in `runs`; states are not remembered */
    bool all_failures;   /* runs: go on after the first failure, to count them */
    uint64_t states_max; /* different states; 0: no limit */
    uint64_t runs_max;   /* schedules to run; 0: 10000, and 10^8 for depth first with `schedules` */
    uint32_t steps_max;  /* of one schedule; 0: no limit when states are remembered, else 1000 */
    uint32_t depth;      /* pct: d, the number of ordering constraints that it looks for; 0: 1 */
    uint32_t delays;     /* delay_bounded: at most so many */
    uint64_t key;        /* of everything random */
    size_t memory_max;   /* bytes; 0: 1 GiB */
    uint64_t fail_at;    /* tests: the n-th allocation fails */
    const dlab_parallel *parallel; /* NULL: this thread alone. Breadth first uses more than one */
    const dlab_host *host;         /* may be NULL */
    dlab_token *token;             /* may be NULL */
    /* out */
    int32_t verdict; /* DLAB_VERDICT_*; yes: every promise holds within the scope */
    bool holds;      /* the verdict is yes */
    int32_t limit;   /* DLAB_EXPLORER_LIMIT_*: of an unknown verdict */
    int32_t broken;  /* if the verdict is no: the promise, DLAB_BROKEN_GOAL or DLAB_BROKEN_END */
    uint64_t distinct,
        generated;           /* different states; states reached, the first one and repetitions included */
    uint32_t depth_reached;  /* states on the longest shortest path; of runs: on the longest run */
    uint64_t runs, failures; /* schedules that were run; those that broke a promise */
    uint64_t first_failure;  /* the run that failed first, from 1; 0: none */
    uint64_t failing_states; /* runs: different states in which a promise was broken */
    bool uncounted;          /* runs: memory was full, so `distinct` lacks states that were met later */
    double collision;        /* probability that two states had one fingerprint, at most */
    uint64_t bytes;          /* most memory in use */
    uint64_t table_bytes, tree_bytes, frontier_bytes; /* of it, when states are remembered */
    dlab_choices schedule;                            /* breaks the promise */
    size_t found_length;                              /* its length before it was shrunk */
    size_t cycle;       /* liveness: from this entry on the schedule repeats; its end: nothing is possible */
    dlab_memory memory; /* accounts for the schedule */
    uint64_t digest;    /* breadth first with states_max: the sum of the fingerprints of the states */
} dlab_exploration;

/* Run the search. The result is nonzero only for a mistake of the caller, or if the operating system has no
 * more memory. Reaching a limit is not an error: the verdict is then unknown. */
int dlab_explore(dlab_exploration *x, dlab_error *err);

/* Try to shorten the schedule that was found, by making `runs` runs from each of its states. The shorter
 * schedule may break another promise. */
int dlab_explorer_tails(dlab_exploration *x, uint64_t runs, dlab_error *err);

/* How to search, as models and programs ask for it: DLAB_GROUP(params, search, dlab_search_fields). */
typedef struct dlab_search_options {
    int32_t strategy;
    int64_t runs_max, steps_max, depth, delays, states_max;
    bool symmetry, sleep_sets, liveness, all_failures, shrink;
} dlab_search_options;
extern const dlab_field dlab_search_fields[];
void dlab_exploration_set(dlab_exploration *x, const dlab_search_options *options);

/* Release the schedule. */
void dlab_exploration_free(dlab_exploration *x);

/* Run a schedule again. `broken` is the broken promise as in dlab_exploration, or -1. Entries that are not
 * possible are passed over and counted in `skipped`. `visit` may be NULL; it gets each state and the action
 * that led to it (0 for the first state). The run ends if `visit` returns false, or if a step exceeds a limit
 * of the machine. */
typedef struct dlab_replayed {
    int32_t broken;
    size_t steps, skipped;
} dlab_replayed;
int dlab_replay_schedule(const dlab_machine *m, const dlab_choice *schedule, size_t count,
                         bool (*visit)(void *arg, const void *state, dlab_choice action), void *arg,
                         dlab_replayed *out, dlab_error *err);

/* The states of a schedule and those around them, up to `radius` steps away and at most states_max, for a
 * picture: rows of dlab_near_state and dlab_near_edge. */
typedef struct dlab_near_state {
    int32_t step; /* of the schedule, from 0; -1: not on it */
    uint32_t distance;
    int32_t broken; /* promise; -1: none */
} dlab_near_state;
typedef struct dlab_near_edge {
    uint32_t from, to;
    dlab_choice action;
} dlab_near_edge;
int dlab_explore_near(const dlab_machine *m, const dlab_choice *schedule, size_t count, uint32_t radius,
                      size_t states_max, dlab_buffer *states, dlab_buffer *edges, dlab_memory *memory,
                      dlab_error *err);

#endif
