/* See fault_timeline.h. The timeline is the host of the plan, with a clock of its own. */
#include "components/fault_timeline/fault_timeline.h"

#include "engine/containers/bisect.h"

int dlab_fault_timeline_check(const dlab_timeline_plan *plan, const dlab_pool *pool, dlab_error *err)
{
    if (plan->faults.count == 0 || plan->faults.table >= pool->count) return DLAB_OK;
    if (plan->nodes > DLAB_NODES_MAX)
        return dlab_fail(err, DLAB_ERANGE, "faults can strike at most %d nodes, but there are %lld",
                         DLAB_NODES_MAX, (long long)plan->nodes);
    const dlab_fault_row *rows = pool->tables[plan->faults.table].rows;
    for (uint32_t i = 0; i < plan->faults.count && plan->until == 0 && !plan->only_crashes; i++) {
        const dlab_fault_row *row = &rows[plan->faults.first + i];
        if (row->kind == DLAB_FAULT_PAUSE && row->duration.kind < 0)
            return dlab_fail(err, DLAB_EINVAL,
                             "faults: a pause needs a duration, or its work would never end");
    }
    return dlab_faults_check_plan(plan->faults, (uint32_t)plan->nodes, pool, err);
}

static int add_state(dlab_node_history *h, dlab_node_state state, dlab_ctx *ctx)
{
    if (h->states.count == h->states.capacity) {
        const size_t capacity = 2 * h->states.capacity + 2;
        dlab_node_state *rows = dlab_rows_enlarge(h->states.rows, h->states.count, capacity, sizeof *rows,
                                                  &ctx->arena, &ctx->err);
        if (rows == NULL) return ctx->err.code;
        h->states.rows = rows;
        h->states.capacity = capacity;
    }
    h->states.rows[h->states.count++] = state;
    return DLAB_OK;
}

static int record_change(void *self, dlab_faults *faults, const dlab_fault *fault, bool begins)
{
    dlab_fault_timeline *t = self;
    t->struck = fault->blow.victim;
    dlab_node_history *h = &t->histories[t->struck];
    const bool first = dlab_node_faults_apply(&h->faults, faults, fault, begins) && begins;
    const uint32_t crashes = dlab_fault_timeline_latest(t, t->struck).crashes;
    const dlab_node_state state = { .since = t->now,
                                    .slow = h->faults.slow,
                                    .crashes = crashes + (first && fault->blow.kind == DLAB_FAULT_CRASH),
                                    .crashed = h->faults.crashes > 0,
                                    .paused = h->faults.pauses > 0 };
    return add_state(h, state, faults->host.ctx);
}

static int64_t timeline_now(void *self) { return ((const dlab_fault_timeline *)self)->now; }

static const char *timeline_name(void *self, uint32_t node)
{
    return ((const dlab_fault_timeline *)self)->names[node];
}

/* A process has at most one pending change. The id of its entry is twice its number, plus 1 for an end. */
static int plan_change(void *self, int64_t time, bool ends, uint32_t node, size_t process)
{
    dlab_fault_timeline *t = self;
    dlab_ctx *ctx = t->faults.host.ctx;
    (void)node;
    if (t->pending == NULL) t->pending = dlab_alloc(ctx, t->faults.count, sizeof *t->pending);
    if (t->pending == NULL || DLAB_CHECK(&ctx->err, t->pending_count < t->faults.count)) return ctx->err.code;
    dlab_heap_push(
        t->pending, t->pending_count++,
        (dlab_heap_entry){ .key = time, .tie = t->sequence++, .id = (uint32_t)(2 * process + ends) });
    return DLAB_OK;
}

static int find_next(dlab_fault_timeline *t)
{
    const int code = t->faults.host.ctx->err.code;
    t->next = t->pending_count > 0 && t->pending[0].key < t->until ? t->pending[0].key : t->until;
    if (code != DLAB_OK || t->faults.healed) t->next = INT64_MAX;
    return code;
}

int dlab_fault_timeline_open(dlab_fault_timeline *t, const dlab_timeline_plan *plan, dlab_ctx *ctx)
{
    *t = (dlab_fault_timeline){ .next = INT64_MAX, .until = plan->until > 0 ? plan->until : INT64_MAX };
    if (plan->faults.count == 0) return DLAB_OK;
    if (dlab_fault_timeline_check(plan, ctx->pool, &ctx->err)) return ctx->err.code;
    t->histories = dlab_alloc(ctx, (size_t)plan->nodes, sizeof *t->histories);
    if (t->histories == NULL) return ctx->err.code;
    for (int64_t node = 0; node < plan->nodes; node++) {
        t->histories[node].faults = DLAB_NO_FAULTS;
        if (add_state(&t->histories[node], (dlab_node_state){ .slow = 1 }, ctx)) return ctx->err.code;
    }
    t->nodes = (uint32_t)plan->nodes;
    t->names = plan->names;
    const dlab_fault_host host = { .self = t,
                                   .ctx = ctx,
                                   .name = ctx->model->name,
                                   .nodes = t->nodes,
                                   .kinds = plan->only_crashes ? 1u << DLAB_FAULT_CRASH : DLAB_TIMELINE_KINDS,
                                   .now = timeline_now,
                                   .at = plan_change,
                                   .strike = record_change,
                                   .node_name = plan->names != NULL ? timeline_name : NULL };
    (void)dlab_faults_open(&t->faults, plan->faults, plan->more, plan->more_count, &host);
    return find_next(t);
}

int dlab_fault_timeline_advance(dlab_fault_timeline *t)
{
    if (dlab_step(t->faults.host.ctx, 1 + t->faults.count / 256)) return find_next(t);
    t->now = t->next;
    if (t->now == t->until) {
        (void)dlab_faults_heal(&t->faults);
    } else {
        const uint32_t id = dlab_heap_pop(t->pending, t->pending_count--).id;
        (void)(id % 2 != 0 ? dlab_faults_end : dlab_faults_begin)(&t->faults, id / 2);
    }
    return find_next(t);
}

/* The number of the state that a node has at a time. */
static size_t state_at(dlab_fault_timeline *t, uint32_t node, int64_t time)
{
    const dlab_node_history *h = &t->histories[node];
    while (t->next <= time) (void)dlab_fault_timeline_advance(t);
    return DLAB_FIRST_WHERE(size_t, k, 1, h->states.count, h->states.rows[k].since > time) - 1;
}

/* When state k of a node ends, or `limit` if that is earlier. */
static int64_t state_end(dlab_fault_timeline *t, uint32_t node, size_t k, int64_t limit)
{
    const dlab_node_history *h = &t->histories[node];
    while (k + 1 == h->states.count && t->next < limit) (void)dlab_fault_timeline_advance(t);
    if (k + 1 == h->states.count || h->states.rows[k + 1].since >= limit) return limit;
    return dlab_step(t->faults.host.ctx, k % 64 == 63) ? limit : h->states.rows[k + 1].since;
}

dlab_node_state dlab_fault_timeline_at(dlab_fault_timeline *t, uint32_t node, int64_t time)
{
    const size_t k = state_at(t, node, time);
    return t->histories[node].states.rows[k];
}

int64_t dlab_fault_timeline_restart(dlab_fault_timeline *t, uint32_t node, int64_t time)
{
    for (size_t k = state_at(t, node, time);
         time < DLAB_TIME_MAX && t->histories[node].states.rows[k].crashed; k++)
        time = state_end(t, node, k, DLAB_TIME_MAX);
    return time;
}

dlab_node_work dlab_fault_timeline_work(dlab_fault_timeline *t, uint32_t node, int64_t from, int64_t work)
{
    int64_t start = -1;
    for (size_t k = state_at(t, node, from);; k++) {
        const dlab_node_state state = t->histories[node].states.rows[k];
        if (state.crashed) return (dlab_node_work){ start, from, true };
        if (start < 0 && !state.paused) start = from;
        const int64_t end =
            state.paused ? DLAB_TIME_MAX : dlab_later(from, dlab_stretched_ns(work, state.slow));
        const int64_t change = state_end(t, node, k, end);
        if (change == end) return (dlab_node_work){ start, end, false };
        const int64_t done = state.paused ? 0 : dlab_stretched_ns(change - from, 1 / state.slow);
        work = done < work ? work - done : 0;
        from = change;
    }
}
