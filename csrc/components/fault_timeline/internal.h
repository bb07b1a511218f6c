/* The lists of a timeline, which plan.c writes and the other files read. */
#ifndef DISTLAB_FAULT_TIMELINE_INTERNAL_H
#define DISTLAB_FAULT_TIMELINE_INTERNAL_H
#include "components/fault_timeline/fault_timeline.h"
#include "engine/base/assertion.h"
#include "engine/containers/rows.h"
#include "engine/sim/node_faults.h"
#include "engine/sim/faults_queue.h"

/* Fault kinds that do not show in the state of a node. So a cursor keeps a list of the faults of these kinds
 * that are in progress. */
enum { LISTED_KINDS = DLAB_KINDS_LINK | 1 << DLAB_FAULT_CLOCK_DRIFT };

/* Long scans charge the budget one step for this many items. */
enum { ITEMS_PER_STEP = 64 };

/* One change of the timeline, with the totals that hold after it. */
typedef struct timeline_entry {
    dlab_fault_change change;
    const dlab_blow *links;             /* the links affected, if a link fault begins; otherwise NULL */
    uint32_t process;                   /* index of the fault process; pairs an end with its beginning */
    uint16_t stopped, stopped_for_good; /* numbers of stopped nodes after the change */
} timeline_entry;

/* A span of time in which the state of a node is constant. */
typedef struct node_period {
    dlab_node_state state;
    uint32_t entry; /* index of the change that began the period */
} node_period;

typedef struct node_history {
    dlab_node_faults faults;
    uint32_t endless_stops; /* crashes and pauses without a duration, if no row can repair the node */
    DLAB_TYPED_ROWS(node_period) periods; /* the first is the healthy one at time 0 */
} node_history;

struct dlab_fault_timeline {
    dlab_fault_queue queue; /* must come first, because its callbacks get the timeline's address */
    dlab_ctx *ctx;
    int64_t until;     /* ns: all faults end then; INT64_MAX: never */
    int64_t calm_from; /* as in the plan */
    int64_t next;      /* ns: everything before it is worked out; INT64_MAX: there is no more */
    DLAB_TYPED_ROWS(timeline_entry) entries;
    size_t reached; /* number of entries that some reader has reached */
    node_history *nodes;
    uint32_t stopped, stopped_for_good; /* numbers of stopped nodes after the last entry */
    const dlab_node_group *names;       /* valid only during dlab_timeline_open */
    uint32_t listed_max;                /* number of fault processes whose kind is in LISTED_KINDS */
    dlab_faults faults;
};

/* Compute what happens at the time `next`, and advance `next`. This may append no change or, at `until`,
 * several. */
void dlab_timeline_extend(dlab_fault_timeline *timeline);

/* Report the faults that began by this time as having occurred. The timeline must be computed that far. */
void dlab_timeline_reach(dlab_fault_timeline *timeline, int64_t time);

/* Call dlab_timeline_reach only if there is a change to report, which is rare. */
static inline void note_reading(dlab_fault_timeline *timeline, int64_t time)
{
    if (timeline->reached < timeline->entries.count &&
        timeline->entries.rows[timeline->reached].change.time <= time)
        dlab_timeline_reach(timeline, time);
}

/* The entry that began one of the link and clock faults in progress, counted from the oldest. */
static inline const timeline_entry *listed_entry(const dlab_fault_cursor *cursor, uint32_t position)
{
    DLAB_ASSERT(position < cursor->listed_count);
    return &cursor->timeline->entries.rows[cursor->listed[position]];
}

#endif
