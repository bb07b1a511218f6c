/* Faults of the origin and the caches. A cache that crashes restarts empty; the origin keeps its data. */
#include "models/caching/tier/internal.h"

static void crash(tier *t, uint32_t node)
{
    server *s = &t->servers[node];
    s->incarnation++;
    if (node == ORIGIN) return;
    if (dlab_policy_is_own(s->bound.policy)) dlab_cache_restart_own(&s->bound, dlab_policy_seconds(now(t)));
    dlab_tier_empty(t, node);
    if (s->unsaved > 0) dlab_tier_note(t, DLAB_TRACE_NOTE, NOTE_LOST, node, s->unsaved, 0);
    if (measuring(t)) {
        t->m->crashes++;
        t->m->lost += s->unsaved;
        dlab_ratio_add(&t->m->lost_per_crash, (double)s->unsaved, 1);
    }
    t->unsaved -= s->unsaved;
    s->unsaved = s->free_ns = 0;
    if (dlab_recording(t->ctx)) dlab_tier_show_unsaved(t, node);
}

static int inject(void *self, dlab_faults *faults, const dlab_fault *fault, bool begins)
{
    tier *t = self;
    const uint32_t node = fault->blow.victim;
    const int kind = fault->blow.kind, sign = begins ? 1 : -1;
    if (node >= t->nodes) return DLAB_OK;
    server *s = &t->servers[node];
    const bool changes = dlab_node_faults_apply(&s->faults, faults, fault, begins);
    if (kind == DLAB_FAULT_CRASH) {
        if (changes)
            dlab_tier_note(t, begins ? DLAB_TRACE_CRASH : DLAB_TRACE_RESTART,
                           node == ORIGIN ? ROLE_ORIGIN : ROLE_CACHE, node, 0, 0);
        if (changes && begins) crash(t, node);
        return t->ctx->err.code;
    }
    dlab_tier_note(t, begins ? DLAB_TRACE_FAULT : DLAB_TRACE_HEAL, kind, node, fault->row, 0);
    if (kind == DLAB_FAULT_GRAY) s->errors += sign * faults->rows[fault->row].amount;
    if (kind == DLAB_FAULT_PAUSE && changes && !begins) dlab_tier_wake(t, node);
    return t->ctx->err.code ? t->ctx->err.code : dlab_step(t->ctx, faults->count / 32);
}

static int64_t time_now(void *self) { return now(self); }

static int at_time(void *self, int64_t time, bool ends, uint32_t node, size_t process)
{
    tier *t = self;
    (void)node;
    (void)dlab_tier_schedule(t, time - now(t), ends ? EVENT_HEAL : EVENT_FAULT, process);
    return t->ctx->err.code;
}

static const char *node_name(void *self, uint32_t node)
{
    (void)self;
    return node == ORIGIN ? "origin" : TIER_ALL_CACHES;
}

/* If a component has callees, they are its origin, and have faults of their own. The targets random and each
 * then spare node 0, as they do the peer of a row. */
static int adapt_faults(tier *t)
{
    dlab_faults *f = &t->faults;
    dlab_error *err = &t->ctx->err;
    dlab_fault_row *rows = dlab_alloc(t->ctx, f->row_count + 1, sizeof *rows);
    if (rows == NULL) return err->code;
    for (size_t k = 0; k < f->row_count; k++) {
        dlab_fault_row *row = &rows[k];
        *row = f->rows[k];
        if (!t->has_callees || row->kind == DLAB_FAULT_REPAIR) continue;
        if (row->target != DLAB_TARGET_NODE) row->peer = ORIGIN;
        else if (row->node == ORIGIN)
            return dlab_fail(err, DLAB_EINVAL,
                             "node 0 in `faults` is the origin, which the services in `calls` replace: name "
                             "one of those, or a cache; the first cache is node 1");
    }
    f->rows = rows;
    return DLAB_OK;
}

int dlab_tier_open_faults(tier *t)
{
    const dlab_tier_params *p = t->p;
    const dlab_fault_host host = { .self = t,
                                   .ctx = t->ctx,
                                   .name = t->ctx->model->name,
                                   .nodes = t->nodes,
                                   .kinds = TIER_FAULTS,
                                   .now = time_now,
                                   .at = at_time,
                                   .strike = inject,
                                   .node_name = node_name };
    const dlab_fault_rates rates = { .crash_rate = p->crash_rate, .restart = p->restart };
    dlab_fault_row each[DLAB_FAULT_RATES];
    const size_t count = dlab_fault_rate_rows(&rates, each) * (t->nodes - 1);
    t->crash_rows = dlab_alloc(t->ctx, count + 1, sizeof(dlab_fault_row));
    if (t->crash_rows == NULL) return t->ctx->err.code;
    for (size_t k = 0; k < count; k++) {
        t->crash_rows[k] = each[0];
        t->crash_rows[k].target = DLAB_TARGET_NODE;
        t->crash_rows[k].node = (int64_t)k + 1;
    }
    if (dlab_faults_open(&t->faults, p->faults, t->crash_rows, count, &host)) return t->ctx->err.code;
    return t->port != NULL ? adapt_faults(t) : DLAB_OK;
}
