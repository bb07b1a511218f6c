/* The lists of a timeline, which plan.c writes and the other files read. */
#ifndef DISTLAB_FAULT_TIMELINE_INTERNAL_H
#define DISTLAB_FAULT_TIMELINE_INTERNAL_H
#include "components/fault_timeline/fault_timeline.h"
#include "engine/containers/rows.h"
#include "engine/sim/node_faults.h"
#include "engine/sim/faults_queue.h"

/* The kinds that a cursor lists, because the state of a node does not tell their effects. */
enum { LISTED_KINDS = DLAB_KINDS_LINK | 1 << DLAB_FAULT_CLOCK_DRIFT };

typedef struct timeline_entry {
    dlab_fault_change change;
    const dlab_blow *links; /* what a fault of links strikes, at its beginning; otherwise NULL */
    uint32_t process;
    uint16_t stopped, stopped_for_good; /* nodes, after the change */
} timeline_entry;

typedef struct node_period {
    dlab_node_state state;
    uint32_t entry; /* of the change that began it */
} node_period;

typedef struct node_history {
    dlab_node_faults faults;
    uint32_t endless_stops; /* crashes and pauses without a duration, if no row can repair the node */
    DLAB_TYPED_ROWS(node_period) periods; /* the first is the healthy one at time 0 */
} node_history;

struct dlab_fault_timeline {
    dlab_fault_queue queue; /* must come first */
    dlab_ctx *ctx;
    int64_t until;
    int64_t next; /* ns: everything before it is worked out; INT64_MAX: there is no more */
    DLAB_TYPED_ROWS(timeline_entry) entries;
    size_t reached; /* entries that a reader has got to */
    node_history *nodes;
    uint32_t stopped, stopped_for_good; /* nodes, now */
    const dlab_node_group *names;       /* only while the plan is opened */
    uint32_t listed_max;                /* processes of LISTED_KINDS */
    dlab_faults faults;
};

/* Work out what happens at the time `next`, which may be no change or, at `until`, several. */
void dlab_timeline_extend(dlab_fault_timeline *t);

/* A reader has got to this time, which is worked out. */
void dlab_timeline_reach(dlab_fault_timeline *t, int64_t time);

static inline void note_reading(dlab_fault_timeline *t, int64_t time)
{
    if (t->reached < t->entries.count && t->entries.rows[t->reached].change.time <= time)
        dlab_timeline_reach(t, time);
}

static inline const timeline_entry *listed_entry(const dlab_fault_cursor *c, uint32_t k)
{
    return &c->timeline->entries.rows[c->listed[k]];
}

#endif
