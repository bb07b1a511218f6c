/* A swarm: many runs of a protocol, each with its own load and its own few kinds of fault, until one fails.
 *
 * A bug often needs one kind of fault to be frequent, and another kind can mask it (Groce et al., "Swarm
 * Testing", ISSTA 2012). Most bugs also need a fault at a certain moment. So a run aims its faults at the
 * steps in which a server changes its role (the core's `lane`), persists, or replies to a client.
 *
 * The swarm knows no protocol. Two calm runs teach it the time scale. It then draws a plan for each run, and
 * the caller plays it as one trial (trial.h) whose context has `swarm` set:
 *
 *     static int play(void *arg, dlab_swarm_run *run, const dlab_swarm_plan *plan,
 *                     dlab_swarm_outcome *outcome, dlab_error *err)
 *     {
 *         copy the plan's size, load, duration and heal_time into the parameters
 *         dlab_sweep sweep = { ..., .keys = &plan->key, .row_count = 1, .reps = 1, .swarm = run };
 *         return dlab_sweep_run(&sweep, err);
 *     }
 *     dlab_swarm swarm = { .play = play, .sizes = { 3, 5 }, .steps_max = 1000000, .shrink = true };
 *     if (dlab_swarm_search(&swarm, &err) == DLAB_OK && swarm.failed)
 *         dlab_swarm_replay(&swarm, dlab_choices_list(&swarm.schedule), swarm.schedule.list.count, &err);
 *     dlab_swarm_free(&swarm);
 *
 * The swarm's faults and delays come on top of those in the trial's own parameters. They are faults of the
 * world, and so appear in traces and scenes. A swarm that finds nothing proves nothing. */
#ifndef DISTLAB_SWARM_H
#define DISTLAB_SWARM_H
#include <distlab/chooser.h>
#include <distlab/error.h>

/* The kinds of fault. A crash keeps what is durable. Without loss, a partition holds messages back instead of
 * losing them. Without delay, messages take only the time that the trial's network gives them. */
#define DLAB_SWARM_KINDS(X)   \
    X(CRASH, "crash")         \
    X(PARTITION, "partition") \
    X(PAUSE, "pause")         \
    X(LOSS, "loss")           \
    X(DUPLICATE, "duplicate") \
    X(DELAY, "delay")
enum {
#define X(code, name) DLAB_SWARM_##code,
    DLAB_SWARM_KINDS(X)
#undef X
        DLAB_SWARM_KIND_COUNT
};
extern const char *const dlab_swarm_kind_names[]; /* ended by NULL */

/* One more kind for `excluded`, which only nodes of tests and clusters meet, once they read their wall clock:
 * it jumps forwards or backwards. */
enum { DLAB_SWARM_CLOCK = DLAB_SWARM_KIND_COUNT };

enum { DLAB_SWARM_SIZES_MAX = 8, DLAB_SWARM_CAUSE_BYTES = 128 };
enum { DLAB_SWARM_NODES_MAX = 1024 }; /* servers, clients and services together */

/* The swarm's side of one run. It goes into dlab_ctx.swarm or dlab_sweep.swarm. */
typedef struct dlab_swarm_run dlab_swarm_run;

typedef enum dlab_swarm_purpose {
    DLAB_SWARM_LEARNING,   /* a calm run */
    DLAB_SWARM_SEARCHING,  /* a new run with faults */
    DLAB_SWARM_CONFIRMING, /* the last run again, with a long heal_time */
    DLAB_SWARM_SHORTENING, /* an attempt at a shorter failure */
    DLAB_SWARM_REPLAYING   /* dlab_swarm_replay */
} dlab_swarm_purpose;

/* What the caller sets up for one run. It must take `key`, `nodes`, `duration` and `heal_time`. Of the load
 * it may leave out what it does not have, or what its user has fixed. */
typedef struct dlab_swarm_plan {
    dlab_swarm_purpose purpose;
    uint64_t key;               /* of the run's context */
    uint32_t nodes;             /* one of `sizes`; 0 if there are none */
    double duration, heal_time; /* s */
    uint32_t clients_per_node, keys;
    double client_pace, op_timeout; /* 1/s of all clients together; s */
} dlab_swarm_plan;

typedef enum dlab_swarm_verdict {
    DLAB_SWARM_PASSED,
    DLAB_SWARM_UNDECIDED, /* nothing was wrong, but too little was seen */
    DLAB_SWARM_VIOLATED,  /* nothing that happens later could make up for it */
    DLAB_SWARM_STUCK      /* something has not happened yet. It counts only after a long heal_time */
} dlab_swarm_verdict;

/* Two failures are the same if their causes are. */
typedef struct dlab_swarm_outcome {
    dlab_swarm_verdict verdict;
    char cause[DLAB_SWARM_CAUSE_BYTES]; /* the name of the invariant */
} dlab_swarm_outcome;

/* A timer of a server that a schedule does not fire in time, although no step has paused the server. */
typedef struct dlab_swarm_lateness {
    uint32_t node, last_step; /* the number of the server's last step before that */
    int64_t set_ns, due_ns;   /* when the timer was set, and the last time at which it should have fired */
} dlab_swarm_lateness;
enum { DLAB_SWARM_LATE_MAX = 64 };

typedef struct dlab_swarm {
    /* in. Play one run; the same plan must give the same run. dlab_trial_close fills in the outcome, which
     * `play` may then correct. An error ends the swarm. After DLAB_ESTOP it keeps what it knows. */
    int (*play)(void *arg, dlab_swarm_run *run, const dlab_swarm_plan *plan, dlab_swarm_outcome *outcome,
                dlab_error *err);
    void *arg;
    uint64_t seed;
    uint32_t sizes[DLAB_SWARM_SIZES_MAX]; /* numbers of servers, up to the first 0; none: the caller's own */
    uint32_t excluded;                    /* 1u << DLAB_SWARM_* of the kinds that must not happen */
    double duration, heal_time;           /* s; 0: the swarm chooses */
    /* A step is an event of the world; a long message counts as several. The search ends at the first of the
     * two limits, of which at least one must not be 0. */
    uint64_t runs_max, steps_max;
    uint64_t run_steps_max; /* a run that reaches it is undecided; 0: the swarm chooses */
    bool shrink;

    /* out. The counts leave out shortening. */
    bool failed, stopped;        /* stopped: `play` has returned DLAB_ESTOP */
    dlab_swarm_outcome outcome;  /* of the failure, or of the replay */
    dlab_swarm_plan plan;        /* likewise */
    double scale;                /* s: the timeout to which the times of faults are fitted */
    uint64_t runs, steps;        /* the last run is the one that failed */
    uint64_t undecided, cut_off; /* runs; those cut off at run_steps_max are among the undecided */
    uint64_t runs_of_size[DLAB_SWARM_SIZES_MAX];
    uint64_t runs_with[DLAB_SWARM_KIND_COUNT]; /* in which this kind has struck */
    /* The failure as a list that dlab_swarm_replay takes. It has `length` steps, of `found_length` before
     * shortening. Messages that it leaves out are lost or late, and a node that it leaves out is paused, as
     * far as these kinds may happen. No timer fires early, or after a later step of its node. */
    dlab_choices schedule;
    uint64_t length, found_length;
    bool settles; /* after its steps the faults end, and the failure shows in the calm time that follows */
    dlab_memory memory;
    uint64_t runs_with_clock_jumps; /* out */
    bool needs_clock_jump;          /* out: a wall clock jumps in the failure, or in the replay */

    /* out, of a replay: the first times that a server falls behind, if the failure needs that. */
    dlab_swarm_lateness late[DLAB_SWARM_LATE_MAX];
    uint32_t late_count;

    /* out: the runs in which a server that clients address has restarted, and those in which it then replied.
     * Only hosted nodes count them. */
    uint64_t runs_with_restart, runs_with_reply_after_restart;
} dlab_swarm;

/* Make runs until one fails or a limit is reached. A failure is a result, and not an error. */
int dlab_swarm_search(dlab_swarm *swarm, dlab_error *err);

/* Play a schedule once, and set `failed`, `outcome`, `plan`, `length` and `settles`. Of the inputs it needs
 * only `play` and `arg`. It uses `heal_time` if that is longer than the schedule's, and sets `excluded` to
 * the schedule's. Steps that are not possible are left out. */
int dlab_swarm_replay(dlab_swarm *swarm, const dlab_choice *schedule, size_t count, dlab_error *err);

/* Is this list a schedule of a swarm? */
bool dlab_swarm_is_schedule(const dlab_choice *schedule, size_t count);

/* Give the memory of the schedule back. */
void dlab_swarm_free(dlab_swarm *swarm);

#endif
