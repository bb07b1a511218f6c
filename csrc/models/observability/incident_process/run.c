/* The simulation of incidents and their action items. See incident_process.h.
 * Candidates arrive at the original rate and are thinned, so the run knows which ones were prevented. */
#include <distlab/real.h>

#include "models/observability/incident_process/scene.h"
#include "engine/containers/bisect.h"
#include "engine/containers/pool.h"

enum { DETECT, ACKNOWLEDGE, DIAGNOSE, MITIGATE, PARTS };

/* An incident is first in the list of open incidents, then in that of its cause until its action items are
 * closed. */
typedef struct incident {
    struct incident *next;
    double start, end;
    int64_t number, cause, actions;
} incident;

typedef struct cause {
    double below, remaining; /* total weight up to this cause; the share of its rate that is left */
    int64_t seen;
    bool runbook;
    incident *first, *last;
} cause;

typedef struct simulation {
    const dlab_incident_process_params *p;
    dlab_incident_process_metrics *m;
    dlab_ctx *ctx;
    cause *causes;
    incident *open, *spare; /* open: sorted by end */
    dlab_sampler parts[PARTS];
    dlab_rng failures, team;
    double now, next_close, incident_area, action_area;
} simulation;

static int64_t draw_cause(simulation *h)
{
    const int64_t last = h->p->root_causes - 1;
    const double u = dlab_rng_unit(&h->failures) * h->causes[last].below;
    return DLAB_FIRST_WHERE(int64_t, k, 0, last, u < h->causes[k].below);
}

static int log_incident(simulation *h, int64_t number, int64_t k, const double *part)
{
    dlab_incident_process_row row = {
        .start = h->now, .cause = k, .repeat = h->causes[k].seen > 1, .runbook = h->causes[k].runbook
    };
    double *const moments[] = { &row.detected, &row.acknowledged, &row.diagnosed, &row.mitigated };
    double time = h->now;
    for (int i = 0; i < PARTS; i++) {
        time += part[i];
        *moments[i] = time <= h->p->duration ? time : NAN;
    }
    if (dlab_recording(h->ctx))
        dlab_incident_process_show_incident(h->ctx->scene, number, &row, part, h->p->duration);
    return dlab_emit(h->ctx, INCIDENT_PROCESS_LOG, &row);
}

/* A candidate incident arrives. It begins unless a fix or the improvement prevents it. */
static int begin_incident(simulation *h)
{
    dlab_incident_process_metrics *m = h->m;
    const int64_t k = draw_cause(h);
    cause *c = &h->causes[k];
    double part[PARTS];
    for (int i = 0; i < PARTS; i++) part[i] = fmax(0, dlab_sample(&h->parts[i], &h->failures));
    const bool after = h->now >= h->p->duration / 2;
    const bool prevented = dlab_rng_unit(&h->failures) >= c->remaining * (after ? 1 - h->p->improvement : 1);
    dlab_ratio_add(&m->prevented_share, prevented, 1);
    if (prevented && dlab_recording(h->ctx))
        dlab_incident_process_show_prevented(h->ctx->scene, h->now, k, !after || h->p->improvement == 0);
    if (prevented) return DLAB_OK;

    incident *fresh = dlab_free_chain_pop(&h->spare, next);
    if (fresh == NULL) fresh = dlab_alloc(h->ctx, 1, sizeof *fresh);
    if (fresh == NULL) return h->ctx->err.code;
    *fresh = (incident){ .start = h->now, .end = h->now, .cause = k };
    if (c->runbook) part[DIAGNOSE] *= h->p->runbook_factor;
    dlab_ratio *const means[] = { &m->detect_part, &m->acknowledge_part, &m->diagnose_part,
                                  &m->mitigate_part };
    for (int i = 0; i < PARTS; i++) {
        dlab_ratio_add(means[i], part[i], 1);
        fresh->end += part[i];
    }
    dlab_ratio_add(&m->recurrence_share, c->seen++ > 0, 1);
    dlab_ratio_add(&m->top_cause_share, k < INCIDENT_PROCESS_TOP, 1);
    ++*(after ? &m->incidents_after : &m->incidents_before);
    m->open_incidents++;
    fresh->number = m->incidents_before + m->incidents_after;

    incident **place = &h->open;
    while (*place != NULL && (*place)->end <= fresh->end) place = &(*place)->next;
    fresh->next = *place;
    *place = fresh;
    const bool logged = dlab_wants(h->ctx, INCIDENT_PROCESS_LOG) || dlab_recording(h->ctx);
    return logged ? log_incident(h, fresh->number, k, part) : DLAB_OK;
}

static void start_action(simulation *h)
{
    const bool works = h->m->actions_open > 0 && h->p->close_rate > 0;
    h->next_close = works ? h->now + dlab_rng_exponential(&h->team) / h->p->close_rate : INFINITY;
}

static void release(simulation *h, incident *done) { dlab_free_chain_push(&h->spare, next, done); }

static void mitigate(simulation *h)
{
    incident *done = h->open;
    cause *c = &h->causes[done->cause];
    h->open = done->next;
    h->m->open_incidents--;
    dlab_ratio_add(&h->m->restore_time_closed, done->end - done->start, 1);
    c->runbook |= h->p->writes_runbooks;
    if ((done->actions = h->p->action_items) == 0) {
        release(h, done);
        return;
    }
    done->next = NULL;
    *(c->first != NULL ? &c->last->next : &c->first) = done;
    c->last = done;
    h->m->actions_filed += done->actions;
    h->m->actions_open += done->actions;
    if (dlab_recording(h->ctx))
        dlab_incident_process_show_filed(h->ctx->scene, h->now, done->number, done->cause, done->actions);
    if (isinf(h->next_close)) start_action(h);
}

static bool goes_first(const simulation *h, const cause *a, const cause *b)
{
    if (h->p->action_order == INCIDENT_PROCESS_FREQUENT && a->seen != b->seen) return a->seen > b->seen;
    return a->first->end < b->first->end;
}

/* Close an action item. The work is exponential, so the item can be chosen when the work ends. */
static void close_action(simulation *h)
{
    cause *best = h->causes;
    for (cause *c = h->causes; c < h->causes + h->p->root_causes; c++)
        if (c->first != NULL && (best->first == NULL || goes_first(h, c, best))) best = c;
    incident *source = best->first;
    dlab_ratio_add(&h->m->action_time_closed, h->now - source->end, 1);
    best->remaining *= dlab_pow(1 - h->p->fix_efficacy, 1 / (double)h->p->action_items);
    h->m->actions_open--;
    h->m->actions_closed++;
    if (dlab_recording(h->ctx))
        dlab_incident_process_show_closed(h->ctx->scene, h->now, source->number, source->cause,
                                          source->actions - 1, best->remaining);
    if (--source->actions == 0) {
        best->first = source->next;
        release(h, source);
    }
    start_action(h);
}

static void pass_time(simulation *h, double until)
{
    const double span = until - h->now;
    h->incident_area += span * (double)h->m->open_incidents;
    h->action_area += span * (double)h->m->actions_open;
    if (h->open != NULL) h->m->time_lost += span;
    h->now = until;
}

/* Whether two sums of the same times agree, except for rounding. */
static bool agree(const simulation *h, double a, double b) { return fabs(a - b) <= 1e-7 * (b + h->now); }

static void finish(simulation *h, bool forgets_open)
{
    dlab_incident_process_metrics *m = h->m;
    m->restore_time = m->restore_time_closed;
    m->action_time = m->action_time_closed;
    if (!forgets_open) {
        for (const incident *i = h->open; i != NULL; i = i->next) m->restore_time.num += h->now - i->start;
        for (int64_t k = 0; k < h->p->root_causes; k++)
            for (const incident *i = h->causes[k].first; i != NULL; i = i->next)
                m->action_time.num += (double)i->actions * (h->now - i->end);
    }
    /* Little's law on a sample path: the area under the number open is the sum of the times open. */
    if (!agree(h, m->restore_time.num, h->incident_area) || !agree(h, m->action_time.num, h->action_area))
        dlab_break(&m->invariants, INCIDENT_PROCESS_LITTLE);
    m->availability = fmax(0, 1 - m->time_lost / h->now);
    m->action_backlog = h->action_area / h->now;
    m->p_value = dlab_incident_process_p_value(m->incidents_before, m->incidents_after);
    m->counts_p_value = dlab_incident_process_p_value(h->p->count_before, h->p->count_after);
    m->test_power = (dlab_ratio){ m->p_value <= h->p->significance, 1 };
    m->halved = (dlab_ratio){ m->incidents_before > 0 && 2 * m->incidents_after <= m->incidents_before, 1 };
}

static int prepare(simulation *h)
{
    const dlab_incident_process_params *p = h->p;
    dlab_ctx *ctx = h->ctx;
    const dlab_distribution *const parts[] = { &p->time_to_detect, &p->time_to_acknowledge,
                                               &p->time_to_diagnose, &p->time_to_mitigate };
    for (int i = 0; i < PARTS; i++)
        if (dlab_sampler_init(&h->parts[i], parts[i], ctx->pool, 0, &ctx->arena, &ctx->err))
            return ctx->err.code;
    if ((h->causes = dlab_alloc(ctx, (size_t)p->root_causes, sizeof(cause))) == NULL) return ctx->err.code;
    double total = 0;
    for (int64_t k = 0; k < p->root_causes; k++) {
        total += dlab_pow((double)(k + 1), -p->zipf);
        h->causes[k] = (cause){ .below = total, .remaining = 1, .runbook = k < p->runbooks };
    }
    if (dlab_recording(ctx)) dlab_incident_process_show_open(ctx->scene);
    dlab_stream(ctx, &h->failures, dlab_purpose_of("observability.incidents.failures"), 0);
    dlab_stream(ctx, &h->team, dlab_purpose_of("observability.incidents.actions"), 0);
    return DLAB_OK;
}

static double next_failure(simulation *h)
{
    const double rate = h->p->incident_rate;
    return rate > 0 ? h->now + dlab_rng_exponential(&h->failures) / rate : INFINITY;
}

int dlab_incident_process_run(const dlab_incident_process_params *p, bool forgets_open,
                              dlab_incident_process_metrics *m, dlab_ctx *ctx)
{
    simulation h = { .p = p, .m = m, .ctx = ctx, .next_close = INFINITY };
    if (prepare(&h)) return ctx->err.code;
    dlab_incident_process_backlog shown = { .open_incidents = -1 };
    for (double failure = next_failure(&h);;) {
        if (dlab_wants(ctx, INCIDENT_PROCESS_BACKLOG) &&
            (shown.open_incidents != m->open_incidents || shown.actions_open != m->actions_open)) {
            shown = (dlab_incident_process_backlog){ h.now, m->open_incidents, m->actions_open };
            if (dlab_emit(ctx, INCIDENT_PROCESS_BACKLOG, &shown)) return ctx->err.code;
        }
        if (dlab_recording(ctx)) dlab_incident_process_show_counts(ctx->scene, h.now, m);
        const double end = h.open != NULL ? h.open->end : INFINITY;
        const double next = fmin(fmin(failure, end), h.next_close);
        pass_time(&h, fmin(next, p->duration));
        if (next > p->duration) break;
        if (dlab_step(ctx, 1 + (uint64_t)(p->root_causes + m->open_incidents) / 256)) return ctx->err.code;
        if (next == end) {
            mitigate(&h);
        } else if (next == failure) {
            if (begin_incident(&h)) return ctx->err.code;
            failure = next_failure(&h);
        } else {
            close_action(&h);
        }
    }
    if (dlab_recording(ctx)) dlab_incident_process_show_counts(ctx->scene, h.now, m);
    finish(&h, forgets_open);
    return DLAB_OK;
}
