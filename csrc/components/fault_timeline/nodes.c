/* Reading a timeline by time: the states of a node, and what they do to its work. */
#include "components/fault_timeline/internal.h"
#include "engine/base/assertion.h"
#include "engine/containers/bisect.h"
#include "engine/sim/patience.h"

/* Compute the timeline up to and including this time, and note that a reader has reached it. */
static void extend_through(dlab_fault_timeline *timeline, int64_t time)
{
    while (timeline->next <= time && timeline->next != INT64_MAX) dlab_timeline_extend(timeline);
    note_reading(timeline, time);
}

static dlab_node_state state_in(const dlab_fault_timeline *timeline, uint32_t node, size_t period)
{
    DLAB_ASSERT(period < timeline->nodes[node].periods.count);
    return timeline->nodes[node].periods.rows[period].state;
}

/* The index of the node's period that contains this time. */
static size_t period_at(dlab_fault_timeline *timeline, uint32_t node, int64_t time)
{
    extend_through(timeline, time);
    return DLAB_FIRST_WHERE(size_t, k, 1, timeline->nodes[node].periods.count,
                            state_in(timeline, node, k).since > time) -
           1;
}

/* When a period of a node ends, or `limit` if that is earlier. */
static int64_t period_end(dlab_fault_timeline *timeline, uint32_t node, size_t period, int64_t limit)
{
    const node_history *history = &timeline->nodes[node];
    /* The end of the last known period is unknown until the node changes again. */
    while (period + 1 == history->periods.count && timeline->next < limit) dlab_timeline_extend(timeline);
    timeline->ctx->steps += period % ITEMS_PER_STEP == ITEMS_PER_STEP - 1;
    if (period + 1 == history->periods.count) return limit;
    const int64_t end = state_in(timeline, node, period + 1).since;
    if (end >= limit) return limit;
    note_reading(timeline, end);
    return end;
}

dlab_node_state dlab_timeline_state(dlab_fault_timeline *timeline, uint32_t node, int64_t time)
{
    return timeline != NULL ? state_in(timeline, node, period_at(timeline, node, time)) : DLAB_HEALTHY_NODE;
}

uint32_t dlab_timeline_stopped(dlab_fault_timeline *timeline, int64_t time)
{
    if (timeline == NULL) return 0;
    extend_through(timeline, time);
    const size_t passed =
        DLAB_FIRST_WHERE(size_t, k, 0, timeline->entries.count, timeline->entries.rows[k].change.time > time);
    return passed > 0 ? timeline->entries.rows[passed - 1].stopped : 0;
}

int64_t dlab_timeline_next_crash(dlab_fault_timeline *timeline, uint32_t node, int64_t from, int64_t until)
{
    if (timeline == NULL) return INT64_MAX;
    const int64_t limit = until < DLAB_TIME_MAX ? until + 1 : DLAB_TIME_MAX;
    for (size_t period = period_at(timeline, node, from); from < limit; period++) {
        if (state_in(timeline, node, period).crashed) return from;
        from = period_end(timeline, node, period, limit);
    }
    return INT64_MAX;
}

int64_t dlab_timeline_give_up_at(const dlab_fault_timeline *timeline, int64_t since)
{
    return timeline != NULL ? dlab_faults_give_up_at(&timeline->faults, since) : INT64_MAX;
}

/* How long work waits for a node that is stopped at this time. Only recurring faults need a limit, because
 * they would extend the timeline without end. */
static int64_t wait_limit(const dlab_fault_timeline *timeline, int64_t time)
{
    const int64_t limit = timeline->next == INT64_MAX ? INT64_MAX : dlab_timeline_give_up_at(timeline, time);
    return limit < DLAB_TIME_MAX ? limit : DLAB_TIME_MAX;
}

dlab_node_work dlab_timeline_attempt(dlab_fault_timeline *timeline, uint32_t node, int64_t from,
                                     int64_t work_ns)
{
    if (from >= DLAB_TIME_MAX) return (dlab_node_work){ -1, DLAB_TIME_MAX, false };
    int64_t start = -1, limit = -1; /* limit: of the wait in the current pause; -1: there is none */
    for (size_t period = period_at(timeline, node, from);; period++) {
        const dlab_node_state state = state_in(timeline, node, period);
        if (state.crashed) return (dlab_node_work){ start, from, true };
        /* A node does not run between two faults that follow each other without a gap. */
        if (period_end(timeline, node, period, from + 1) == from) continue;
        if (start < 0 && !state.paused) start = from;
        if (!state.paused) limit = -1;
        else if (limit < 0) limit = wait_limit(timeline, from);
        /* Find when the work would end if the node stayed in this state. */
        const int64_t end = state.paused ? limit : dlab_later(from, dlab_stretched_ns(work_ns, state.slow));
        const int64_t next_change = period_end(timeline, node, period, end);
        if (next_change == end) return (dlab_node_work){ start, state.paused ? DLAB_TIME_MAX : end, false };
        /* The state changes first: carry the unfinished work into the next period. */
        const int64_t work_done = state.paused ? 0 : dlab_stretched_ns(next_change - from, 1 / state.slow);
        work_ns = work_done < work_ns ? work_ns - work_done : 0;
        from = next_change;
    }
}

/* The first time from `time` on at which a node is not crashed; DLAB_TIME_MAX if there is none. */
static int64_t restart_time(dlab_fault_timeline *timeline, uint32_t node, int64_t time)
{
    const int64_t limit = wait_limit(timeline, time);
    for (size_t period = period_at(timeline, node, time);
         time < limit && state_in(timeline, node, period).crashed; period++)
        time = period_end(timeline, node, period, limit);
    return time < limit ? time : DLAB_TIME_MAX;
}

dlab_node_work dlab_timeline_retry(dlab_fault_timeline *timeline, uint32_t node, int64_t from,
                                   int64_t work_ns)
{
    while (from < DLAB_TIME_MAX) {
        const dlab_node_work work = dlab_timeline_attempt(timeline, node, from, work_ns);
        if (!work.failed) return work;
        from = restart_time(timeline, node, work.end);
        /* Each attempt costs a step, since recurring crashes can prevent the work from ever finishing. */
        timeline->ctx->steps++;
    }
    return (dlab_node_work){ -1, DLAB_TIME_MAX, false };
}
