/* Checking a plan and working it out. The timeline is the host of the plan, with a clock of its own. */
#include "components/fault_timeline/internal.h"

enum { TIMELINE_NODES_MAX = DLAB_NO_NODE, CHANGES_MAX = 1000000 };
static const double UNTIL_MAX = 2e9; /* s; below half of DLAB_TIME_MAX */

/* The rows of a full array in a block of twice the size; the same rows if memory is refused. */
static void *doubled(void *rows, size_t *capacity, size_t row_size, dlab_ctx *ctx)
{
    void *larger = dlab_rows_enlarge(rows, *capacity, 2 * *capacity + 1, row_size, &ctx->arena, &ctx->err);
    if (larger == NULL) return rows;
    *capacity = 2 * *capacity + 1;
    return larger;
}

/* Make space for one more row of an array in the arena; false with the error set. */
#define MAKE_SPACE(array, ctx)                                                                      \
    __extension__({                                                                                 \
        if ((array)->count == (array)->capacity)                                                    \
            (array)->rows = doubled((array)->rows, &(array)->capacity, sizeof *(array)->rows, ctx); \
        (array)->count < (array)->capacity;                                                         \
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

static int add_period(dlab_fault_timeline *t, node_history *node, dlab_node_state state)
{
    if (!MAKE_SPACE(&node->periods, t->ctx)) return t->ctx->err.code;
    node->periods.rows[node->periods.count++] = (node_period){ state, (uint32_t)t->entries.count };
    return DLAB_OK;
}

static bool may_be_repaired(const dlab_faults *faults, uint32_t node)
{
    for (const dlab_fault_row *row = faults->rows; row < faults->rows + faults->row_count; row++)
        if (row->kind == DLAB_FAULT_REPAIR && (row->node < 0 || row->node == node)) return true;
    return false;
}

static int change_node(dlab_fault_timeline *t, const dlab_fault *fault, bool begins)
{
    const int32_t kind = fault->blow.kind;
    node_history *node = &t->nodes[fault->blow.victim];
    const dlab_node_state was = node->periods.rows[node->periods.count - 1].state;
    (void)dlab_node_faults_apply(&node->faults, &t->faults, fault, begins);
    if (dlab_kinds_have(DLAB_KINDS_STOP, kind) && t->faults.rows[fault->row].duration.kind < 0 &&
        !may_be_repaired(&t->faults, fault->blow.victim))
        node->endless_stops = begins ? node->endless_stops + 1 : node->endless_stops - 1;
    const dlab_node_state is = { .since = t->queue.now,
                                 .slow = node->faults.slow,
                                 .crashes = was.crashes + (node->faults.crashes > 0 && !was.crashed),
                                 .crashed = node->faults.crashes > 0,
                                 .paused = node->faults.pauses > 0,
                                 .isolated = node->faults.isolations > 0,
                                 .stopped_for_good = node->endless_stops > 0 };
    t->stopped = t->stopped + dlab_node_is_up(was) - dlab_node_is_up(is);
    t->stopped_for_good = t->stopped_for_good + is.stopped_for_good - was.stopped_for_good;
    return add_period(t, node, is);
}

static int record_change(void *self, dlab_faults *faults, const dlab_fault *fault, bool begins)
{
    dlab_fault_timeline *t = self;
    dlab_ctx *ctx = t->ctx;
    const int32_t kind = fault->blow.kind;
    if (t->entries.count == CHANGES_MAX + 2 * faults->count)
        return dlab_fail(
            &ctx->err, DLAB_ERANGE,
            "faults: more than %d faults begin or end in the first %.4g s, and the run is not over: "
            "lower their rate, or shorten the run",
            CHANGES_MAX, dlab_seconds(t->queue.now));
    if (!MAKE_SPACE(&t->entries, ctx)) return ctx->err.code;
    dlab_blow *links = NULL;
    if (begins && dlab_kinds_have(DLAB_KINDS_LINK, kind)) {
        if ((links = dlab_alloc(ctx, 1, sizeof *links)) == NULL) return ctx->err.code;
        *links = fault->blow;
    }
    if (dlab_kinds_have(DLAB_KINDS_NODE | 1u << DLAB_FAULT_ISOLATE, kind) && change_node(t, fault, begins))
        return ctx->err.code;
    t->entries.rows[t->entries.count++] = (timeline_entry){
        .change = { t->queue.now, faults->rows[fault->row].amount, kind, fault->blow.victim, begins },
        .links = links,
        .process = (uint32_t)(fault - faults->processes),
        .stopped = (uint16_t)t->stopped,
        .stopped_for_good = (uint16_t)t->stopped_for_good,
    };
    /* A node's slowness is computed from all processes. */
    return dlab_step(ctx, kind == DLAB_FAULT_SLOW ? faults->count / 64 : 0);
}

static const char *timeline_name(void *self, uint32_t node)
{
    const dlab_node_group *group = ((const dlab_fault_timeline *)self)->names;
    for (int64_t rest = node; group != NULL && group->name != NULL; rest -= group++->count)
        if (rest < group->count) return group->name;
    return NULL;
}

static void find_next(dlab_fault_timeline *t)
{
    t->next = dlab_fault_queue_is_due(&t->queue, t->until) ? t->queue.pending.rows[0].key : t->until;
    if (t->ctx->err.code || t->faults.healed) t->next = INT64_MAX;
}

void dlab_timeline_extend(dlab_fault_timeline *t)
{
    t->queue.now = t->next;
    if (t->next == t->until) (void)dlab_faults_heal(&t->faults);
    else (void)dlab_fault_entry_apply(dlab_fault_queue_pop(&t->queue), &t->faults);
    (void)dlab_step(t->ctx, 1);
    find_next(t);
}

void dlab_timeline_reach(dlab_fault_timeline *t, int64_t time)
{
    for (; t->reached < t->entries.count && t->entries.rows[t->reached].change.time <= time; t->reached++)
        dlab_faults_reached(&t->faults, t->entries.rows[t->reached].process);
}

void dlab_timeline_warn_of_early_end(const dlab_fault_timeline *t, uint32_t kinds, const char *length)
{
    for (size_t k = 0; t != NULL && k < t->faults.count; k++) {
        const dlab_fault *fault = &t->faults.processes[k];
        const dlab_fault_row *row = &t->faults.rows[fault->row];
        if (!dlab_kinds_have(kinds, row->kind) || row->rate > 0 || row->duration.kind < 0) continue;
        if (fault->repaired || fault->ends_at - 1 <= t->until) continue; /* 1 ns may be rounding */
        dlab_happened(t->ctx, "faults.duration", 1,
                      "the run ends at %g s and cuts row %u of faults short, so latency may be too low: "
                      "raise %s",
                      dlab_seconds(t->until), (unsigned)fault->row, length);
        return;
    }
}

static int check_pauses(dlab_ref faults, dlab_ctx *ctx)
{
    for (uint32_t k = 0; k < faults.count; k++) {
        const dlab_fault_row *row = plan_row(faults, ctx->pool, k);
        if (row->kind == DLAB_FAULT_PAUSE && row->duration.kind < 0)
            return dlab_fail(
                &ctx->err, DLAB_EINVAL,
                "row %u of table 'faults': a pause needs a duration, or its work would never end", k);
    }
    return DLAB_OK;
}

static int open_processes(dlab_fault_timeline *t, const dlab_timeline_plan *plan)
{
    const dlab_fault_host host = { .self = t,
                                   .ctx = t->ctx,
                                   .name = t->ctx->model->name,
                                   .nodes = (uint32_t)plan->nodes,
                                   .kinds = plan->kinds,
                                   .now = dlab_fault_queue_now,
                                   .at = dlab_fault_queue_add,
                                   .strike = record_change,
                                   .node_name = timeline_name,
                                   .works_ahead = true };
    t->names = plan->names;
    const int code = dlab_faults_open(&t->faults, plan->faults, plan->more, plan->more_count, &host);
    t->names = NULL;
    for (size_t k = 0; code == DLAB_OK && k < t->faults.count; k++)
        t->listed_max += dlab_kinds_have(LISTED_KINDS, t->faults.rows[t->faults.processes[k].row].kind);
    return code;
}

int dlab_timeline_open(dlab_fault_timeline **timeline, const dlab_timeline_plan *plan, dlab_ctx *ctx)
{
    *timeline = NULL;
    if (plan->faults.count == 0) return DLAB_OK;
    if (dlab_timeline_check(plan->faults, plan->nodes, ctx->pool, &ctx->err) ||
        (plan->pauses_must_end && check_pauses(plan->faults, ctx)))
        return ctx->err.code;
    dlab_fault_timeline *t = dlab_alloc(ctx, 1, sizeof *t);
    if (t == NULL) return ctx->err.code;
    *t = (dlab_fault_timeline){ .queue.ctx = ctx,
                                .ctx = ctx,
                                .until = plan->until > 0 ? plan->until : INT64_MAX };
    if ((t->nodes = dlab_alloc(ctx, (size_t)plan->nodes, sizeof *t->nodes)) == NULL) return ctx->err.code;
    for (node_history *node = t->nodes; node < t->nodes + plan->nodes; node++) {
        node->faults = DLAB_NO_FAULTS;
        if (add_period(t, node, DLAB_HEALTHY_NODE)) return ctx->err.code;
    }
    if (open_processes(t, plan)) return ctx->err.code;
    find_next(t);
    while (plan->until > 0 && t->next != INT64_MAX) dlab_timeline_extend(t);
    if (ctx->err.code == DLAB_OK) *timeline = t;
    return ctx->err.code;
}
