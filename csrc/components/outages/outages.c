/* See outages.h. The plan runs on a scheduler of its own, and each change adds a state to its node. */
#include "components/outages/outages.h"

#include <stdio.h>

#include <distlab/scheduler.h>

#include "engine/containers/bisect.h"
#include "engine/sim/node_faults.h"

enum { BEGINS, ENDS };
static const double HORIZON_MAX = 2e9; /* s; below half of DLAB_TIME_MAX */
static const dlab_node_state HEALTHY = { .slow = 1 };

typedef struct recorder {
    dlab_outages *o;
    dlab_scheduler scheduler;
    const dlab_node_group *groups;
    dlab_node_faults *nodes;
} recorder;

int dlab_outages_check(dlab_ref plan, int64_t nodes, const dlab_pool *pool, dlab_error *err)
{
    if (dlab_faults_lose_disks(plan, pool))
        return dlab_fail(err, DLAB_ERANGE,
                         "a crash in `faults` must keep its disk: this model loses no stored data");
    return dlab_faults_check_plan(plan, (uint32_t)nodes, pool, err);
}

bool dlab_outages_warn(dlab_ref plan, const dlab_pool *pool, double horizon, char *text, size_t size)
{
    for (uint32_t k = 0; k < plan.count; k++) {
        const dlab_fault_row *row = (const dlab_fault_row *)pool->tables[plan.table].rows + plan.first + k;
        if (row->time >= fmin(horizon, HORIZON_MAX))
            return snprintf(text, size,
                            "row %u of faults begins at %g s, but faults end with the input, at %g s", k,
                            row->time, fmin(horizon, HORIZON_MAX)) > 0;
    }
    return false;
}

static inline size_t event_process(const dlab_event *e) { return (size_t)e->a; }

static int64_t time_now(void *self) { return ((recorder *)self)->scheduler.now; }

static int at_time(void *self, int64_t time, bool ends, uint32_t node, size_t process)
{
    recorder *r = self;
    (void)dlab_schedule(&r->scheduler, &(dlab_event){ time, ends ? ENDS : BEGINS, node, process, 0 }, 0);
    return r->o->ctx->err.code;
}

static const char *node_name(void *self, uint32_t node)
{
    const dlab_node_group *group = ((recorder *)self)->groups;
    for (int64_t end = group->count; node >= end; end += group->count) group++;
    return group->name;
}

static int add_state(void *self, dlab_faults *faults, const dlab_fault *fault, bool begins)
{
    recorder *r = self;
    dlab_ctx *ctx = r->o->ctx;
    dlab_node_faults *node = &r->nodes[fault->blow.victim];
    (void)dlab_node_faults_apply(node, faults, fault, begins);
    const dlab_node_state state = { r->scheduler.now, node->slow, node->crashes > 0, node->pauses > 0 };
    if (dlab_rows_push(&r->o->states[fault->blow.victim], ctx->arena.memory, &ctx->err, state))
        return ctx->err.code;
    return dlab_step(ctx, 1 + faults->count / 32);
}

static void record_plan(recorder *r, dlab_ref plan, uint32_t kinds, int64_t horizon_ns)
{
    dlab_ctx *ctx = r->o->ctx;
    const dlab_fault_host host = { .self = r,
                                   .ctx = ctx,
                                   .name = ctx->model->name,
                                   .nodes = r->o->nodes,
                                   .kinds = kinds,
                                   .now = time_now,
                                   .at = at_time,
                                   .strike = add_state,
                                   .node_name = node_name };
    dlab_faults faults;
    if (dlab_faults_open(&faults, plan, NULL, 0, &host)) return;
    for (dlab_event e; !ctx->err.code && dlab_next(&r->scheduler, horizon_ns - 1, &e);)
        (void)(e.kind == ENDS ? dlab_faults_end : dlab_faults_begin)(&faults, event_process(&e));
    r->scheduler.now = horizon_ns;
    if (!ctx->err.code) (void)dlab_faults_heal(&faults);
}

int dlab_outages_open(dlab_outages *o, dlab_ref plan, const dlab_node_group *groups, uint32_t kinds,
                      double horizon, dlab_ctx *ctx)
{
    *o = (dlab_outages){ .ctx = ctx };
    for (const dlab_node_group *group = groups; group->name != NULL; group++)
        o->nodes += (uint32_t)group->count;
    if (plan.count == 0) return DLAB_OK;
    recorder r = { .o = o, .groups = groups, .nodes = dlab_alloc(ctx, o->nodes, sizeof *r.nodes) };
    if (r.nodes == NULL || (o->states = dlab_alloc(ctx, o->nodes, sizeof *o->states)) == NULL)
        return ctx->err.code;
    for (uint32_t k = 0; k < o->nodes; k++) {
        r.nodes[k] = DLAB_NO_FAULTS;
        if (dlab_rows_push(&o->states[k], ctx->arena.memory, &ctx->err, HEALTHY)) return ctx->err.code;
    }
    if (dlab_scheduler_open(&r.scheduler, ctx->arena.memory, &ctx->err) == DLAB_OK)
        record_plan(&r, plan, kinds, dlab_ns(fmin(horizon, HORIZON_MAX)));
    dlab_scheduler_close(&r.scheduler);
    return ctx->err.code;
}

void dlab_outages_close(dlab_outages *o)
{
    for (uint32_t k = 0; o->states != NULL && k < o->nodes; k++)
        dlab_rows_free(&o->states[k], o->ctx->arena.memory);
}

/* The number of the state that holds at a time. */
static size_t state_at(const dlab_node_states *states, int64_t time)
{
    return DLAB_FIRST_WHERE(size_t, k, 1, states->count, states->rows[k].from > time) - 1;
}

dlab_node_state dlab_outages_at(const dlab_outages *o, uint32_t node, int64_t time)
{
    return dlab_outages_any(o) ? o->states[node].rows[state_at(&o->states[node], time)] : HEALTHY;
}

int64_t dlab_outages_up(const dlab_outages *o, int64_t time)
{
    int64_t up = o->nodes;
    for (uint32_t node = 0; dlab_outages_any(o) && node < o->nodes; node++) {
        const dlab_node_state state = dlab_outages_at(o, node, time);
        up -= state.crashed || state.paused;
    }
    return up;
}

int64_t dlab_outages_crash(const dlab_outages *o, uint32_t node, int64_t from, int64_t until)
{
    if (!dlab_outages_any(o)) return INT64_MAX;
    const dlab_node_states *states = &o->states[node];
    for (size_t k = state_at(states, from); k < states->count && states->rows[k].from <= until; k++) {
        if (states->rows[k].crashed) return states->rows[k].from > from ? states->rows[k].from : from;
        o->ctx->steps += k % 64 == 63;
    }
    return INT64_MAX;
}

int64_t dlab_outages_work(const dlab_outages *o, uint32_t node, int64_t start, int64_t work_ns)
{
    const dlab_node_states *states = &o->states[node];
    int64_t time = start, left = work_ns;
    for (size_t k = state_at(states, start); k + 1 < states->count; time = states->rows[++k].from) {
        const dlab_node_state *state = &states->rows[k];
        const int64_t length = states->rows[k + 1].from - time;
        o->ctx->steps += k % 64 == 63;
        if (state->crashed) left = work_ns;
        if (state->crashed || state->paused) continue;
        const double needed = left > 0 ? (double)left * state->slow : 0;
        if (needed < (double)length) return time + (state->slow == 1 ? left : (int64_t)needed);
        const int64_t made = length > 0 ? (int64_t)((double)length / state->slow) : 0;
        left = made < left ? left - made : 0;
    }
    return dlab_later(time, left);
}
