/* Checks a fault plan and computes its timeline. The timeline takes the place of a simulated world as the
 * host of the fault processes, and runs them on its own event queue. */
#include "components/fault_timeline/internal.h"
#include "engine/sim/faults_account.h"

enum { TIMELINE_NODES_MAX = DLAB_NO_NODE, CHANGES_MAX = 1000000 };
static const double UNTIL_MAX = 2e9; /* s; below half of DLAB_TIME_MAX */

/* Return a copy of a full array in a block of twice the size, and update *capacity. If the allocation fails,
 * return `rows` unchanged. */
static void *double_rows(void *rows, size_t *capacity, size_t row_size, dlab_ctx *ctx)
{
    void *larger = dlab_rows_enlarge(rows, *capacity, 2 * *capacity + 1, row_size, &ctx->arena, &ctx->err);
    if (larger == NULL) return rows;
    *capacity = 2 * *capacity + 1;
    return larger;
}

/* Make space for one more row of an array in the arena; false with the error set. */
#define MAKE_SPACE(array, ctx)                                                                          \
    __extension__({                                                                                     \
        if ((array)->count == (array)->capacity)                                                        \
            (array)->rows = double_rows((array)->rows, &(array)->capacity, sizeof *(array)->rows, ctx); \
        (array)->count < (array)->capacity;                                                             \
    })

static const dlab_fault_row *plan_row(dlab_ref faults, const dlab_pool *pool, uint32_t k)
{
    return (const dlab_fault_row *)pool->tables[faults.table].rows + faults.first + k;
}

int dlab_timeline_check(dlab_ref faults, int64_t nodes, const dlab_pool *pool, dlab_error *err)
{
    if (faults.count == 0 || faults.table >= pool->count) return DLAB_OK;
    if (nodes > TIMELINE_NODES_MAX)
        return dlab_fail(err, DLAB_ERANGE, "faults can strike at most %d nodes, but there are %lld",
                         TIMELINE_NODES_MAX, (long long)nodes);
    if (dlab_faults_check_plan(faults, (uint32_t)nodes, pool, err)) return err->code;
    if (nodes > DLAB_NODES_MAX &&
        dlab_faults_has(faults, pool, 1u << DLAB_FAULT_PARTITION | 1u << DLAB_FAULT_BRIDGE))
        return dlab_fail(err, DLAB_ERANGE,
                         "faults: a partition or bridge can split at most %d nodes, but there are %lld",
                         DLAB_NODES_MAX, (long long)nodes);
    for (uint32_t k = 0; k < faults.count; k++)
        if (plan_row(faults, pool, k)->disk > 0)
            return dlab_fail(err, DLAB_EINVAL,
                             "row %u of table 'faults': this model has no disks that a crash could damage: "
                             "leave out disk",
                             k);
    return DLAB_OK;
}

int64_t dlab_timeline_until(double seconds) { return dlab_ns(fmax(1e-9, fmin(seconds, UNTIL_MAX))); }

/* Begin a new period of a node. The change that causes it is the entry that will be appended next. */
static int add_period(dlab_fault_timeline *timeline, node_history *node, dlab_node_state state)
{
    if (!MAKE_SPACE(&node->periods, timeline->ctx)) return timeline->ctx->err.code;
    node->periods.rows[node->periods.count++] = (node_period){ state, (uint32_t)timeline->entries.count };
    return DLAB_OK;
}

/* Whether the plan has a repair that can apply to this node. */
static bool may_be_repaired(const dlab_faults *faults, uint32_t node)
{
    for (const dlab_fault_row *row = faults->rows; row < faults->rows + faults->row_count; row++)
        if (row->kind == DLAB_FAULT_REPAIR && (row->node < 0 || row->node == node)) return true;
    return false;
}

/* Apply the beginning or end of a fault to its victim, and update the numbers of stopped nodes. */
static int change_node(dlab_fault_timeline *timeline, const dlab_fault *fault, bool begins)
{
    const int32_t kind = fault->blow.kind;
    node_history *node = &timeline->nodes[fault->blow.victim];
    const dlab_node_state before = node->periods.rows[node->periods.count - 1].state;
    (void)dlab_node_faults_apply(&node->faults, &timeline->faults, fault, begins);
    /* A crash or pause without a duration is permanent, unless a repair can end it. */
    if (dlab_kinds_have(DLAB_KINDS_STOP, kind) && timeline->faults.rows[fault->row].duration.kind < 0 &&
        !may_be_repaired(&timeline->faults, fault->blow.victim))
        node->endless_stops = begins ? node->endless_stops + 1 : node->endless_stops - 1;
    const dlab_node_state after = { .since = timeline->queue.now,
                                    .slow = node->faults.slow,
                                    .crashes = before.crashes + (node->faults.crashes > 0 && !before.crashed),
                                    .crashed = node->faults.crashes > 0,
                                    .paused = node->faults.pauses > 0,
                                    .isolated = node->faults.isolations > 0,
                                    .stopped_for_good = node->endless_stops > 0 };
    timeline->stopped = timeline->stopped + dlab_node_is_up(before) - dlab_node_is_up(after);
    timeline->stopped_for_good =
        timeline->stopped_for_good + after.stopped_for_good - before.stopped_for_good;
    return add_period(timeline, node, after);
}

/* Append a change to the timeline. The fault processes call this whenever a fault begins or ends. */
static int record_change(void *self, dlab_faults *faults, const dlab_fault *fault, bool begins)
{
    dlab_fault_timeline *timeline = self;
    dlab_ctx *ctx = timeline->ctx;
    const int32_t kind = fault->blow.kind;
    if (timeline->entries.count == CHANGES_MAX + 2 * faults->count)
        return dlab_fail(
            &ctx->err, DLAB_ERANGE,
            "faults: more than %d faults begin or end in the first %.4g s, and the run is not over: "
            "lower their rate, or shorten the run",
            CHANGES_MAX, dlab_seconds(timeline->queue.now));
    if (!MAKE_SPACE(&timeline->entries, ctx)) return ctx->err.code;
    dlab_blow *links = NULL;
    if (begins && dlab_kinds_have(DLAB_KINDS_LINK, kind)) {
        /* Keep a copy, because a recurring fault overwrites its description when it begins again. */
        if ((links = dlab_alloc(ctx, 1, sizeof *links)) == NULL) return ctx->err.code;
        *links = fault->blow;
    }
    if (dlab_kinds_have(DLAB_KINDS_NODE | 1u << DLAB_FAULT_ISOLATE, kind) &&
        change_node(timeline, fault, begins))
        return ctx->err.code;
    timeline->entries.rows[timeline->entries.count++] = (timeline_entry){
        .change = { timeline->queue.now, faults->rows[fault->row].amount, kind, fault->blow.victim, begins },
        .links = links,
        .process = (uint32_t)(fault - faults->processes),
        .stopped = (uint16_t)timeline->stopped,
        .stopped_for_good = (uint16_t)timeline->stopped_for_good,
    };
    /* Computing a node's slowdown scans all fault processes, so charge the budget for that scan. */
    return dlab_step(ctx, kind == DLAB_FAULT_SLOW ? faults->count / ITEMS_PER_STEP : 0);
}

/* The name of the group that contains a node; NULL if there is none. */
static const char *node_group_name(void *self, uint32_t node)
{
    const dlab_node_group *group = ((const dlab_fault_timeline *)self)->names;
    for (int64_t offset = node; group != NULL && group->name != NULL; offset -= group++->count)
        if (offset < group->count) return group->name;
    return NULL;
}

/* Set `next` to the time of the next event of the plan, or to the end of all faults if that comes first. */
static void update_next_time(dlab_fault_timeline *timeline)
{
    timeline->next = dlab_fault_queue_is_due(&timeline->queue, timeline->until)
                         ? timeline->queue.pending.rows[0].key
                         : timeline->until;
    if (timeline->ctx->err.code || timeline->faults.healed) timeline->next = INT64_MAX;
}

void dlab_timeline_extend(dlab_fault_timeline *timeline)
{
    timeline->queue.now = timeline->next;
    if (timeline->next == timeline->until) (void)dlab_faults_heal(&timeline->faults);
    else (void)dlab_fault_entry_apply(dlab_fault_queue_pop(&timeline->queue), &timeline->faults);
    (void)dlab_step(timeline->ctx, 1);
    update_next_time(timeline);
}

void dlab_timeline_reach(dlab_fault_timeline *timeline, int64_t time)
{
    /* A model that takes no partition has no links, and reads `isolate` from the state of a node. */
    const bool has_links = dlab_kinds_have(timeline->faults.host.kinds, DLAB_FAULT_PARTITION);
    for (; timeline->reached < timeline->entries.count &&
           timeline->entries.rows[timeline->reached].change.time <= time;
         timeline->reached++) {
        const uint32_t process = timeline->entries.rows[timeline->reached].process;
        dlab_faults_reached(&timeline->faults, process);
        if (has_links)
            dlab_faults_note_traffic(&timeline->faults, timeline->faults.processes[process].row, false);
    }
}

/* Queue the beginning or end of a fault, unless it would begin in the calm. A repair still comes then. */
static int queue_change(void *self, int64_t time, bool ends, uint32_t node, size_t process)
{
    const dlab_fault_timeline *timeline = self;
    const dlab_faults *faults = &timeline->faults;
    const bool is_calm = timeline->calm_from > 0 && time >= timeline->calm_from;
    if (is_calm && !ends && process < faults->count) {
        const dlab_fault_row *row = &faults->rows[faults->processes[process].row];
        if (row->kind != DLAB_FAULT_REPAIR || row->rate > 0) return DLAB_OK;
    }
    return dlab_fault_queue_add(self, time, ends, node, process);
}

/* Start the fault processes with the timeline as their host, and count those that a cursor may list. */
static int open_processes(dlab_fault_timeline *timeline, const dlab_timeline_plan *plan)
{
    const dlab_fault_host host = { .self = timeline,
                                   .ctx = timeline->ctx,
                                   .name = timeline->ctx->model->name,
                                   .nodes = (uint32_t)plan->nodes,
                                   .kinds = plan->kinds,
                                   .now = dlab_fault_queue_now,
                                   .at = queue_change,
                                   .strike = record_change,
                                   .node_name = node_group_name,
                                   .works_ahead = true };
    timeline->names = plan->names;
    const int code = dlab_faults_open(&timeline->faults, plan->faults, plan->more, plan->more_count, &host);
    /* The names belong to the caller and need not outlive this call. */
    timeline->names = NULL;
    for (size_t k = 0; code == DLAB_OK && k < timeline->faults.count; k++)
        timeline->listed_max +=
            dlab_kinds_have(LISTED_KINDS, timeline->faults.rows[timeline->faults.processes[k].row].kind);
    return code;
}

int dlab_timeline_open(dlab_fault_timeline **result, const dlab_timeline_plan *plan, dlab_ctx *ctx)
{
    *result = NULL;
    if (plan->faults.count == 0) return DLAB_OK;
    if (dlab_timeline_check(plan->faults, plan->nodes, ctx->pool, &ctx->err)) return ctx->err.code;
    dlab_fault_timeline *timeline = dlab_alloc(ctx, 1, sizeof *timeline);
    if (timeline == NULL) return ctx->err.code;
    *timeline = (dlab_fault_timeline){ .queue.ctx = ctx,
                                       .ctx = ctx,
                                       .calm_from = plan->calm_from,
                                       .until = plan->until > 0 ? plan->until : INT64_MAX };
    if ((timeline->nodes = dlab_alloc(ctx, (size_t)plan->nodes, sizeof *timeline->nodes)) == NULL)
        return ctx->err.code;
    for (node_history *node = timeline->nodes; node < timeline->nodes + plan->nodes; node++) {
        node->faults = DLAB_NO_FAULTS;
        if (add_period(timeline, node, DLAB_HEALTHY_NODE)) return ctx->err.code;
    }
    if (open_processes(timeline, plan)) return ctx->err.code;
    if (plan->calm_from > 0) dlab_faults_close(&timeline->faults, plan->calm_from);
    update_next_time(timeline);
    /* A plan with an end is computed now; any other is computed as far as it is read. */
    while ((plan->until > 0 || plan->calm_from > 0) && timeline->next != INT64_MAX)
        dlab_timeline_extend(timeline);
    if (ctx->err.code == DLAB_OK) *result = timeline;
    return ctx->err.code;
}
