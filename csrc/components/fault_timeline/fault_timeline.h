/* A fault plan as the course of each node's state over time, for models whose faults depend on nothing in the
 * run: crashes, pauses and slowness of nodes without a leader.
 *
 * A model with events calls dlab_fault_timeline_advance at the time `next`, and reads the latest states. A
 * model that computes departures ahead, as Lindley's recursion does, asks for any time instead, and the
 * timeline advances as far as it has to. Errors are left in the context. */
#ifndef DISTLAB_FAULT_TIMELINE_FAULT_TIMELINE_H
#define DISTLAB_FAULT_TIMELINE_FAULT_TIMELINE_H
#include "engine/containers/heap.h"
#include "engine/containers/rows.h"
#include "engine/sim/node_faults.h"

#define DLAB_TIMELINE_KINDS (1u << DLAB_FAULT_CRASH | 1u << DLAB_FAULT_PAUSE | 1u << DLAB_FAULT_SLOW)

/* A node from one change to the next. */
typedef struct dlab_node_state {
    int64_t since;    /* ns */
    double slow;      /* how many times as long work takes */
    uint32_t crashes; /* that have begun so far */
    bool crashed, paused;
} dlab_node_state;

typedef struct dlab_node_history {
    dlab_node_faults faults;
    DLAB_TYPED_ROWS(dlab_node_state) states;
} dlab_node_history;

/* What a model asks of a timeline. */
typedef struct dlab_timeline_plan {
    dlab_ref faults;
    int64_t nodes;
    int64_t until;              /* ns: all faults end then; 0: they go on, so a pause needs a duration */
    bool only_crashes;          /* other kinds are refused */
    const dlab_fault_row *more; /* rows of the model's own, which count only if `faults` has rows too */
    size_t more_count;
    const char *const *names; /* of each node, or NULL; NULL: nodes have only numbers */
} dlab_timeline_plan;

typedef struct dlab_fault_timeline {
    int64_t next;    /* ns: time of the next change; INT64_MAX: there is none */
    uint32_t nodes;  /* 0: there is no plan, and no node may be asked for */
    uint32_t struck; /* the node of the latest change */
    int64_t now, until;
    dlab_node_history *histories;
    const char *const *names;
    dlab_heap_entry *pending; /* the next beginning or end of each process */
    size_t pending_count;
    uint32_t sequence;
    dlab_faults faults;
} dlab_fault_timeline;

/* Check a plan, for the check() of a model. */
int dlab_fault_timeline_check(const dlab_timeline_plan *plan, const dlab_pool *pool, dlab_error *err);

/* Begin at time 0 with healthy nodes. The struct must not move afterwards, and needs no closing. */
int dlab_fault_timeline_open(dlab_fault_timeline *t, const dlab_timeline_plan *plan, dlab_ctx *ctx);

/* Make the change at the time `next`. Only the change at `until` can concern several nodes. */
int dlab_fault_timeline_advance(dlab_fault_timeline *t);

/* The state of a node after the changes so far. */
static inline dlab_node_state dlab_fault_timeline_latest(const dlab_fault_timeline *t, uint32_t node)
{
    return t->histories[node].states.rows[t->histories[node].states.count - 1];
}

static inline bool dlab_node_is_up(dlab_node_state state) { return !state.crashed && !state.paused; }

/* The state of a node at a time, after the changes of that instant. */
dlab_node_state dlab_fault_timeline_at(dlab_fault_timeline *t, uint32_t node, int64_t time);

/* The first time from `time` on at which a node is not crashed; DLAB_TIME_MAX if there is none. */
int64_t dlab_fault_timeline_restart(dlab_fault_timeline *t, uint32_t node, int64_t time);

/* What becomes of a piece of work. */
typedef struct dlab_node_work {
    int64_t start, end; /* ns; start -1: it never began */
    bool failed;        /* `end` is when it met a crash */
} dlab_node_work;

/* Give a node `work` ns of work at the time `from`. Pauses interrupt it, and slowness stretches it. */
dlab_node_work dlab_fault_timeline_work(dlab_fault_timeline *t, uint32_t node, int64_t from, int64_t work);

/* A time multiplied by a factor, at most DLAB_TIME_MAX. */
static inline int64_t dlab_stretched_ns(int64_t ns, double factor)
{
    const double longer = (double)ns * factor;
    return factor == 1 ? ns : longer < (double)DLAB_TIME_MAX ? (int64_t)(longer + 0.5) : DLAB_TIME_MAX;
}

#endif
