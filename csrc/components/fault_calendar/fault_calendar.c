/* See fault_calendar.h. The plan runs on a scheduler of its own, one change ahead of the foremost cursor. */
#include "components/fault_calendar/fault_calendar.h"

#include <string.h>

#include "engine/sim/faults_plan.h"

enum { BEGINS, ENDS };
enum { CHANGES_MAX = 1000000 };
static const double OFFSET_MAX = 1e8; /* s; keeps sums of readings far from overflow */

int dlab_calendar_check(dlab_ref plan, int64_t nodes, const char *counted, const dlab_pool *pool,
                        dlab_error *err)
{
    if (plan.count > 0 && nodes > DLAB_NODES_MAX)
        return dlab_fail(err, DLAB_EINVAL, "with faults, %s must be at most %d, not %lld", counted,
                         DLAB_NODES_MAX, (long long)nodes);
    for (uint32_t k = 0; k < plan.count; k++)
        if (((const dlab_fault_row *)pool->tables[plan.table].rows)[plan.first + k].disk > 0)
            return dlab_fail(err, DLAB_EINVAL,
                             "row %u of table 'faults': this model has no disks: leave out disk", k);
    return dlab_faults_check_plan(plan, (uint32_t)nodes, pool, err);
}

static int64_t now(void *self) { return ((dlab_fault_calendar *)self)->scheduler.now; }

static inline size_t event_process(const dlab_event *e) { return (size_t)e->a; }

static int at(void *self, int64_t time, bool ends, uint32_t node, size_t process)
{
    dlab_fault_calendar *t = self;
    const dlab_event event = { .time = time, .kind = ends ? ENDS : BEGINS, .node = node, .a = process };
    return dlab_schedule(&t->scheduler, &event, 0).word != 0 ? DLAB_OK : t->ctx->err.code;
}

static int record(void *self, dlab_faults *faults, const dlab_fault *fault, bool begins)
{
    dlab_fault_calendar *t = self;
    const dlab_fault_row *row = &faults->rows[fault->row];
    const dlab_fault_change change = { .time = t->scheduler.now,
                                       .process = (uint32_t)(fault - faults->processes),
                                       .begins = begins,
                                       .endless = row->duration.kind < 0,
                                       .amount = row->amount,
                                       .blow = fault->blow };
    if (t->changes.count == CHANGES_MAX)
        return dlab_fail(
            &t->ctx->err, DLAB_ERANGE,
            "faults: more than %d faults begin or end in the first %.4g s, and the run is not over: "
            "lower their rate, or shorten the run",
            CHANGES_MAX, dlab_seconds(change.time));
    return dlab_rows_push(&t->changes, t->ctx->arena.memory, &t->ctx->err, change);
}

int dlab_calendar_open(dlab_fault_calendar *t, dlab_ref plan, int64_t nodes, uint32_t kinds, dlab_ctx *ctx)
{
    return dlab_calendar_open_named(t, plan, nodes, kinds, NULL, ctx);
}

int dlab_calendar_open_named(dlab_fault_calendar *t, dlab_ref plan, int64_t nodes, uint32_t kinds,
                             const char *(*node_name)(void *self, uint32_t node), dlab_ctx *ctx)
{
    t->ctx = NULL;
    if (plan.count == 0) return DLAB_OK;
    *t = (dlab_fault_calendar){ .ctx = ctx };
    const dlab_fault_host host = { .self = t,
                                   .ctx = ctx,
                                   .name = ctx->model->name,
                                   .nodes = (uint32_t)nodes,
                                   .kinds = kinds,
                                   .now = now,
                                   .at = at,
                                   .strike = record,
                                   .node_name = node_name };
    if (dlab_scheduler_open(&t->scheduler, ctx->arena.memory, &ctx->err)) return ctx->err.code;
    return dlab_faults_open(&t->faults, plan, NULL, 0, &host);
}

void dlab_calendar_close(dlab_fault_calendar *t)
{
    if (t->ctx == NULL) return;
    dlab_scheduler_close(&t->scheduler);
    dlab_rows_free(&t->changes, t->ctx->arena.memory);
}

/* The time of change k; INT64_MAX if the plan has fewer changes, or after an error. */
static int64_t time_of(dlab_fault_calendar *t, size_t k)
{
    dlab_event event;
    while (t->changes.count <= k && !t->ctx->err.code && dlab_next(&t->scheduler, INT64_MAX, &event)) {
        if (event.kind == ENDS) (void)dlab_faults_end(&t->faults, event_process(&event));
        else (void)dlab_faults_begin(&t->faults, event_process(&event));
    }
    return k < t->changes.count && !t->ctx->err.code ? t->changes.rows[k].time : INT64_MAX;
}

int dlab_cursor_open(dlab_fault_cursor *c, dlab_fault_calendar *t)
{
    *c = (dlab_fault_cursor){ .due = INT64_MAX };
    if (t->ctx == NULL) return DLAB_OK;
    c->calendar = t;
    c->active = dlab_alloc(t->ctx, t->faults.count + 1, sizeof *c->active);
    dlab_cursor_rewind(c);
    return t->ctx->err.code;
}

void dlab_cursor_rewind(dlab_fault_cursor *c)
{
    c->next = c->count = 0;
    if (c->calendar != NULL) c->due = time_of(c->calendar, 0);
}

static const dlab_fault_change *active(const dlab_fault_cursor *c, size_t k)
{
    return &c->calendar->changes.rows[c->active[k]];
}

bool dlab_cursor_next(dlab_fault_cursor *c, int64_t until, dlab_fault_change *change)
{
    if (c->due > until || c->due == INT64_MAX) return false;
    *change = c->calendar->changes.rows[c->next];
    if (!change->begins) {
        size_t k = 0;
        while (active(c, k)->process != change->process) k++;
        memmove(&c->active[k], &c->active[k + 1], (--c->count - k) * sizeof *c->active);
    } else if (change->blow.kind != DLAB_FAULT_CLOCK_JUMP) {
        c->active[c->count++] = c->next;
    }
    (void)dlab_step(c->calendar->ctx, 1 + c->count / 64);
    c->due = time_of(c->calendar, ++c->next);
    return true;
}

static bool is_one_of(const dlab_fault_change *fault, uint32_t kinds)
{
    return (kinds >> fault->blow.kind & 1u) != 0;
}

bool dlab_cursor_has_fault(const dlab_fault_cursor *c, uint32_t kinds, uint32_t node)
{
    for (size_t k = 0; k < c->count; k++)
        if (active(c, k)->blow.victim == node && is_one_of(active(c, k), kinds)) return true;
    return false;
}

bool dlab_cursor_stops_for_good(const dlab_fault_cursor *c, uint32_t node)
{
    for (size_t k = 0; k < c->count; k++) {
        const dlab_fault_change *fault = active(c, k);
        if (fault->blow.victim == node && fault->endless && is_one_of(fault, DLAB_KINDS_STOP)) return true;
    }
    return false;
}

uint32_t dlab_cursor_stopped(const dlab_fault_cursor *c, bool for_good)
{
    uint64_t seen[DLAB_NODES_MAX / 64] = { 0 };
    uint32_t stopped = 0;
    for (size_t k = 0; k < c->count; k++) {
        const dlab_fault_change *fault = active(c, k);
        if (!is_one_of(fault, DLAB_KINDS_STOP) || (for_good && !fault->endless)) continue;
        const uint32_t node = fault->blow.victim;
        stopped += (seen[node / 64] >> node % 64 & 1) == 0;
        seen[node / 64] |= UINT64_C(1) << node % 64;
    }
    return stopped;
}

bool dlab_cursor_cuts(const dlab_fault_cursor *c, uint32_t from, uint32_t to)
{
    for (size_t k = 0; k < c->count; k++)
        if (is_one_of(active(c, k), DLAB_KINDS_CUT) && dlab_fault_affects(&active(c, k)->blow, from, to))
            return true;
    return false;
}

bool dlab_cursor_loses(const dlab_fault_cursor *c, uint32_t from, uint32_t to, dlab_rng *rng)
{
    for (size_t k = 0; k < c->count; k++) {
        const dlab_fault_change *fault = active(c, k);
        if (!dlab_fault_affects(&fault->blow, from, to)) continue;
        if (is_one_of(fault, DLAB_KINDS_CUT)) return true;
        if (fault->blow.kind == DLAB_FAULT_DEGRADE && dlab_rng_unit(rng) < fault->amount) return true;
    }
    return false;
}

int64_t dlab_cursor_delay(const dlab_fault_cursor *c, uint32_t from, uint32_t to, int64_t ns)
{
    for (size_t k = 0; k < c->count; k++) {
        const dlab_fault_change *fault = active(c, k);
        if (fault->blow.kind == DLAB_FAULT_SLOW_LINK && dlab_fault_affects(&fault->blow, from, to))
            ns = (int64_t)fmin((double)ns * fault->amount, (double)(DLAB_TIME_MAX / 2));
    }
    return ns;
}

double dlab_cursor_slowdown(const dlab_fault_cursor *c, uint32_t node)
{
    double factor = 1;
    for (size_t k = 0; k < c->count; k++)
        if (active(c, k)->blow.kind == DLAB_FAULT_SLOW && active(c, k)->blow.victim == node)
            factor *= active(c, k)->amount;
    return factor;
}

double dlab_cursor_drift(const dlab_fault_cursor *c, uint32_t node, double own)
{
    for (size_t k = c->count; k-- > 0;)
        if (active(c, k)->blow.kind == DLAB_FAULT_CLOCK_DRIFT && active(c, k)->blow.victim == node)
            return active(c, k)->amount;
    return own;
}

void dlab_cursor_jump(const dlab_fault_cursor *c, const dlab_fault_change *change, dlab_clock *clock)
{
    const double offset = dlab_seconds(dlab_clock_wall(clock, change->time) - change->time) + change->amount;
    if (fabs(offset) <= OFFSET_MAX) dlab_clock_jump(clock, change->time, (int64_t)rint(change->amount * 1e9));
    else
        (void)dlab_fail(&c->calendar->ctx->err, DLAB_ERANGE,
                        "faults: clock_jump takes the clock of node %u %.3g s from true time; at most %g s",
                        change->blow.victim, fabs(offset), OFFSET_MAX);
}
