/* A fault plan as a list of changes in the order of time, for models that do not run in a world.
 *
 * The list is worked out as far as somebody reads it. Each reader has a cursor, which knows the faults in
 * progress at its time. So a model can simulate its nodes, links or trials one after the other, and all of
 * them meet the same faults. Without a plan nothing is allocated, and a cursor never finds a change.
 *
 * It has faults of links and clocks too. To ask for the state of a node at any time, use fault_timeline.h. */
#ifndef DISTLAB_FAULT_CALENDAR_FAULT_CALENDAR_H
#define DISTLAB_FAULT_CALENDAR_FAULT_CALENDAR_H
#include <distlab/clock.h>
#include <distlab/faults.h>
#include <distlab/scheduler.h>

#include "engine/containers/rows.h"

/* Sets of kinds of faults. */
enum {
    DLAB_KINDS_CRASH = 1 << DLAB_FAULT_CRASH,
    DLAB_KINDS_PAUSE = 1 << DLAB_FAULT_PAUSE,
    DLAB_KINDS_STOP = DLAB_KINDS_CRASH | DLAB_KINDS_PAUSE,
    DLAB_KINDS_CUT = 1 << DLAB_FAULT_PARTITION | 1 << DLAB_FAULT_ISOLATE | 1 << DLAB_FAULT_ONE_WAY |
                     1 << DLAB_FAULT_PARTIAL | 1 << DLAB_FAULT_BRIDGE | 1 << DLAB_FAULT_MAJORITY_RING |
                     1 << DLAB_FAULT_FLAPPING,
    DLAB_KINDS_LINK = DLAB_KINDS_CUT | 1 << DLAB_FAULT_DEGRADE | 1 << DLAB_FAULT_SLOW_LINK,
    DLAB_KINDS_CLOCK = 1 << DLAB_FAULT_CLOCK_JUMP | 1 << DLAB_FAULT_CLOCK_DRIFT
};

/* The parameter `faults`, with a description that says what the nodes are and what can happen to them. */
#define DLAB_PLAN_FIELD(doc_) .table = &dlab_faults_table, .group = "Faults", .doc = (doc_)

/* A fault begins or ends. */
typedef struct dlab_fault_change {
    int64_t time; /* ns */
    uint32_t process;
    bool begins, endless;
    double amount;
    dlab_blow blow;
} dlab_fault_change;

/* It must not be moved once it is open. */
typedef struct dlab_fault_calendar {
    dlab_ctx *ctx; /* NULL: there is no plan */
    dlab_scheduler scheduler;
    dlab_faults faults;
    DLAB_TYPED_ROWS(dlab_fault_change) changes;
} dlab_fault_calendar;

typedef struct dlab_fault_cursor {
    dlab_fault_calendar *calendar; /* NULL: there is no plan */
    int64_t due;                   /* ns: the time of the next change; INT64_MAX: there is none */
    size_t next, count;
    size_t *active; /* the changes with which the faults in progress began, oldest first */
} dlab_fault_cursor;

/* Check a plan in a model's check(). `counted` names the parameters that give the number of nodes. */
int dlab_calendar_check(dlab_ref plan, int64_t nodes, const char *counted, const dlab_pool *pool,
                        dlab_error *err);

/* Open the calendar of a plan, which may have these kinds of faults. Close it also after an error. */
int dlab_calendar_open(dlab_fault_calendar *t, dlab_ref plan, int64_t nodes, uint32_t kinds, dlab_ctx *ctx);
void dlab_calendar_close(dlab_fault_calendar *t);

/* Open it for nodes that have names; see `node_name` in dlab_fault_host. */
int dlab_calendar_open_named(dlab_fault_calendar *t, dlab_ref plan, int64_t nodes, uint32_t kinds,
                             const char *(*node_name)(void *self, uint32_t node), dlab_ctx *ctx);

/* Open a cursor before the first change, or take it back there. */
int dlab_cursor_open(dlab_fault_cursor *c, dlab_fault_calendar *t);
void dlab_cursor_rewind(dlab_fault_cursor *c);

/* Pass the next change, if it is due by `until`. An error is left in the context and ends the changes. */
bool dlab_cursor_next(dlab_fault_cursor *c, int64_t until, dlab_fault_change *change);

/* Pass all changes that are due by `now`. */
static inline void dlab_cursor_seek(dlab_fault_cursor *c, int64_t now)
{
    dlab_fault_change change;
    while (c->due <= now && dlab_cursor_next(c, now, &change)) continue;
}

/* Is the node the victim of a fault of one of these kinds? */
bool dlab_cursor_has_fault(const dlab_fault_cursor *c, uint32_t kinds, uint32_t node);

/* Is the node crashed or paused? */
static inline bool dlab_cursor_stops(const dlab_fault_cursor *c, uint32_t node)
{
    return c->count > 0 && dlab_cursor_has_fault(c, DLAB_KINDS_STOP, node);
}

/* Is it crashed or paused until the end of the run? */
bool dlab_cursor_stops_for_good(const dlab_fault_cursor *c, uint32_t node);

/* The number of nodes that are crashed or paused; with `for_good`, until the end of the run. */
uint32_t dlab_cursor_stopped(const dlab_fault_cursor *c, bool for_good);

/* Is this direction of a link cut? */
bool dlab_cursor_cuts(const dlab_fault_cursor *c, uint32_t from, uint32_t to);

/* Does a fault lose this message? It draws from rng only on a degraded link. */
bool dlab_cursor_loses(const dlab_fault_cursor *c, uint32_t from, uint32_t to, dlab_rng *rng);

/* The delay of a message that takes `ns` without faults. */
int64_t dlab_cursor_delay(const dlab_fault_cursor *c, uint32_t from, uint32_t to, int64_t ns);

/* How many times as long the node's work takes. */
double dlab_cursor_slowdown(const dlab_fault_cursor *c, uint32_t node);

/* The drift of the node's clock in ppm: that of its latest fault, or else `own`. */
double dlab_cursor_drift(const dlab_fault_cursor *c, uint32_t node, double own);

/* Let a clock jump as a change says. It sets the error if the clock would be years off. */
void dlab_cursor_jump(const dlab_fault_cursor *c, const dlab_fault_change *change, dlab_clock *clock);

#endif
