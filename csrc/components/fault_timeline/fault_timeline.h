/* A fault plan worked out as the state of each node over time, for models that do not run in a world and
 * whose faults depend on nothing in the run, such as who leads.
 *
 * The timeline is a list of changes: a fault begins, or it ends. There are two ways to read it.
 *   By time: a model that computes ahead, as Lindley's recursion does, asks for a node's state at any time,
 *   or when a piece of work is done.
 *   With a cursor: a model with events passes the changes in order, and asks for the state of nodes, links
 *   and clocks there. Each reader has its own cursor, so nodes, links or trials that are simulated one after
 *   the other all meet the same faults.
 *
 * A plan with an end is worked out when it is opened, and one without an end as far as somebody reads it. An
 * error is left in the context, and no changes follow it. All memory is in the arena, so nothing needs to be
 * closed. Without a plan the timeline is NULL: nothing is allocated, all nodes are healthy, and a cursor
 * finds no change.
 *
 * The run reports a fault as having occurred only once a reader has reached its beginning. */
#ifndef DISTLAB_FAULT_TIMELINE_FAULT_TIMELINE_H
#define DISTLAB_FAULT_TIMELINE_FAULT_TIMELINE_H
#include <distlab/clock.h>
#include <distlab/faults.h>

/* Sets of fault kinds, as bit masks. */
enum {
    DLAB_KINDS_CRASH = 1 << DLAB_FAULT_CRASH,
    DLAB_KINDS_STOP = DLAB_KINDS_CRASH | 1 << DLAB_FAULT_PAUSE,
    DLAB_KINDS_NODE = DLAB_KINDS_STOP | 1 << DLAB_FAULT_SLOW,
    DLAB_KINDS_CUT = 1 << DLAB_FAULT_PARTITION | 1 << DLAB_FAULT_ISOLATE | 1 << DLAB_FAULT_ONE_WAY |
                     1 << DLAB_FAULT_PARTIAL | 1 << DLAB_FAULT_BRIDGE | 1 << DLAB_FAULT_MAJORITY_RING |
                     1 << DLAB_FAULT_FLAPPING,
    DLAB_KINDS_LINK = DLAB_KINDS_CUT | 1 << DLAB_FAULT_DEGRADE | 1 << DLAB_FAULT_SLOW_LINK,
    DLAB_KINDS_CLOCK = 1 << DLAB_FAULT_CLOCK_JUMP | 1 << DLAB_FAULT_CLOCK_DRIFT
};

/* Whether a set of fault kinds contains this kind. */
static inline bool dlab_kinds_have(uint32_t kinds, int32_t kind) { return (kinds >> kind & 1u) != 0; }

/* The parameter `faults`, with a description that says what the nodes are and what can happen to them. */
#define DLAB_PLAN_FIELD(doc_) .table = &dlab_faults_table, .group = "Faults", .doc = (doc_)

/* Consecutive nodes that a fault can target by name; "" is no name. A list ends with a NULL name. */
typedef struct dlab_node_group {
    const char *name;
    int64_t count;
} dlab_node_group;

/* The settings with which a model opens a timeline. */
typedef struct dlab_timeline_plan {
    dlab_ref faults;
    int64_t nodes;
    uint32_t kinds;               /* the set of allowed fault kinds; others are refused */
    const dlab_node_group *names; /* NULL: nodes have only numbers */
    int64_t until;                /* ns: all faults end then; 0: they go on */
    int64_t calm_from;            /* ns: no fault begins from then on, but each runs its course; 0: never */
    const dlab_fault_row *more;   /* extra rows that the model adds; ignored if `faults` is empty */
    size_t more_count;
} dlab_timeline_plan;

/* The state of a node, which holds from one change of the timeline to the next. */
typedef struct dlab_node_state {
    int64_t since;    /* ns */
    double slow;      /* how many times as long work takes */
    uint32_t crashes; /* number of crashes so far; overlapping ones count once */
    bool crashed, paused, isolated;
    bool stopped_for_good; /* by a crash or pause without a duration */
} dlab_node_state;

#define DLAB_HEALTHY_NODE ((dlab_node_state){ .slow = 1 })

static inline bool dlab_node_is_up(dlab_node_state state) { return !state.crashed && !state.paused; }

typedef struct dlab_fault_timeline dlab_fault_timeline;

/* Check a plan for this many nodes, in a model's check(). */
int dlab_timeline_check(dlab_ref faults, int64_t nodes, const dlab_pool *pool, dlab_error *err);

/* Convert a time in seconds, however large, to a valid `until` of a dlab_timeline_plan. */
int64_t dlab_timeline_until(double seconds);

/* Open a timeline at time 0, with all nodes healthy. *result is NULL without a plan, and after an error. */
int dlab_timeline_open(dlab_fault_timeline **result, const dlab_timeline_plan *plan, dlab_ctx *ctx);

/* Reading by time (nodes.c). Times are in ns, and a time includes the changes of that instant. */

/* The state of a node at a time. */
dlab_node_state dlab_timeline_state(dlab_fault_timeline *timeline, uint32_t node, int64_t time);

/* The number of nodes that are crashed or paused at a time. */
uint32_t dlab_timeline_stopped(dlab_fault_timeline *timeline, int64_t time);

/* The first time from `from` to `until` at which a node is crashed; INT64_MAX if there is none. */
int64_t dlab_timeline_next_crash(dlab_fault_timeline *timeline, uint32_t node, int64_t from, int64_t until);

/* dlab_faults_give_up_at for the plan of a timeline, which may be NULL. */
int64_t dlab_timeline_give_up_at(const dlab_fault_timeline *timeline, int64_t since);

/* The outcome of a piece of work on a node. */
typedef struct dlab_node_work {
    int64_t start, end; /* start -1: it never began; end DLAB_TIME_MAX: it never ends */
    bool failed;        /* a crash ended the work, at the time `end` */
} dlab_node_work;

/* Give a node work at the time `from`. Pauses interrupt it, slowness stretches it, and a crash ends it. Work
 * that is complete at the instant when a fault begins is not affected. There must be a plan. */
dlab_node_work dlab_timeline_attempt(dlab_fault_timeline *timeline, uint32_t node, int64_t from,
                                     int64_t work_ns);

/* Like dlab_timeline_attempt, but begin the work again after each crash, and return the last attempt. The
 * timeline must not be NULL. */
dlab_node_work dlab_timeline_retry(dlab_fault_timeline *timeline, uint32_t node, int64_t from,
                                   int64_t work_ns);

/* The time at which work is done if it begins again after each crash. For zero work, this is the first
 * time at which the node is up. */
static inline int64_t dlab_timeline_done(dlab_fault_timeline *timeline, uint32_t node, int64_t from,
                                         int64_t work_ns)
{
    return timeline != NULL ? dlab_timeline_retry(timeline, node, from, work_ns).end
                            : dlab_later(from, work_ns);
}

/* A time multiplied by a factor, at most DLAB_TIME_MAX. */
static inline int64_t dlab_stretched_ns(int64_t ns, double factor)
{
    const double stretched = (double)ns * factor;
    return factor == 1 ? ns : stretched < (double)DLAB_TIME_MAX ? (int64_t)(stretched + 0.5) : DLAB_TIME_MAX;
}

/* Reading with a cursor (cursor.c). */

/* A change: the beginning or the end of a fault. A clock jump has only a beginning. */
typedef struct dlab_fault_change {
    int64_t time; /* ns */
    double amount;
    int32_t kind;
    uint32_t node; /* DLAB_NO_NODE if the fault hits no single node, such as a partition */
    bool begins;
} dlab_fault_change;

typedef struct dlab_fault_cursor {
    dlab_fault_timeline *timeline;
    int64_t due;          /* ns: the time of the next change; INT64_MAX: there is none */
    uint32_t passed;      /* number of changes that the cursor has passed */
    uint32_t in_progress; /* number of faults that have begun and not ended */
    /* Indexes of the changes that began the link and clock faults in progress, oldest first. */
    uint32_t *listed;
    uint32_t listed_count;
} dlab_fault_cursor;

/* Open a cursor before the first change. The timeline may be NULL. */
int dlab_cursor_open(dlab_fault_cursor *cursor, dlab_fault_timeline *timeline);
/* Move a cursor back before the first change. */
void dlab_cursor_rewind(dlab_fault_cursor *cursor);

/* Open a timeline with its only cursor. */
int dlab_cursor_open_plan(dlab_fault_cursor *cursor, const dlab_timeline_plan *plan, dlab_ctx *ctx);

/* If the next change is due by `until`, pass it, store it in *change and return true. */
bool dlab_cursor_next(dlab_fault_cursor *cursor, int64_t until, dlab_fault_change *change);

/* Pass all changes that are due by `now`. */
static inline void dlab_cursor_seek(dlab_fault_cursor *cursor, int64_t now)
{
    dlab_fault_change change;
    while (cursor->due <= now && dlab_cursor_next(cursor, now, &change)) continue;
}

/* The state of a node after the changes so far. */
dlab_node_state dlab_cursor_state(const dlab_fault_cursor *cursor, uint32_t node);

/* Is the node crashed or paused? The test is fast while no fault is in progress. */
static inline bool dlab_cursor_stops(const dlab_fault_cursor *cursor, uint32_t node)
{
    return cursor->in_progress > 0 && !dlab_node_is_up(dlab_cursor_state(cursor, node));
}

/* The number of nodes that are crashed or paused. With `for_good`, only faults without a duration count. */
uint32_t dlab_cursor_stopped(const dlab_fault_cursor *cursor, bool for_good);

/* Links and clocks at a cursor (links.c, clocks.c). */

/* Is this direction of a link cut? */
bool dlab_cursor_cuts(const dlab_fault_cursor *cursor, uint32_t from, uint32_t to);

/* Does a fault drop this message? It draws from rng only on a degraded link. */
bool dlab_cursor_loses(const dlab_fault_cursor *cursor, uint32_t from, uint32_t to, dlab_rng *rng);

/* The delay of a message that takes `ns` without faults. */
int64_t dlab_cursor_delay(const dlab_fault_cursor *cursor, uint32_t from, uint32_t to, int64_t ns);

/* The drift of the node's clock in ppm: that of its latest fault, or else `base_drift`. */
double dlab_cursor_drift(const dlab_fault_cursor *cursor, uint32_t node, double base_drift);

/* Apply a clock_jump change to a clock. Sets the error if the clock would be years off. */
void dlab_cursor_jump(const dlab_fault_cursor *cursor, const dlab_fault_change *change, dlab_clock *clock);

#endif
