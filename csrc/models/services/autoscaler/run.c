/* The control loop and its measurements. See autoscaler.h. */
#include <distlab/intervals.h>

#include "engine/frame/following.h"
#include "engine/frame/load_changes.h"
#include "models/services/autoscaler/autoscaler.h"

typedef struct loop {
    const dlab_autoscaler *settings;
    dlab_autoscaler_metrics *m;
    dlab_autoscaler_station station;
    dlab_autoscaler_demand demand;
    dlab_scaling scaling;
    dlab_intervals intervals;
    dlab_autoscaler_interval row;
    double peak_rate, fewest, most;         /* fewest, most: replicas in the second half */
    double crests, first_crest, last_crest; /* changes from growing to shrinking: their number and times */
    bool growing;
    double checked_at, checked_ended, checked_good; /* time and totals at the end of the last interval */
    dlab_fault_cursor faults;
    uint32_t nodes; /* that faults can strike; 0: there is no plan */
} loop;

static int64_t earlier(int64_t a, int64_t b) { return a < b ? a : b; }
/* The replicas that are paid for: the ready and the starting ones. */
static double paid(const loop *l) { return (double)(l->scaling.ready + l->scaling.starting); }

/* The number of the ready replicas that are crashed or paused. *slow: how many times as long the others take
 * for a request, by their mean speed. */
static int64_t count_down(const loop *l, double *slow)
{
    int64_t down = 0;
    double speeds = 0;
    for (uint32_t node = 0; node < l->nodes && node < l->scaling.ready; node++) {
        const dlab_node_state state = dlab_cursor_state(&l->faults, node);
        /* If a fleet without a limit outgrows the plan, the last node stands for all younger replicas. */
        const int64_t replicas = node + 1 == l->nodes ? l->scaling.ready - node : 1;
        if (dlab_node_is_up(state)) speeds += (double)replicas / state.slow;
        else down += replicas;
    }
    *slow = speeds > 0 ? (double)(l->scaling.ready - down) / speeds : 1;
    return down;
}

static int advance(loop *l, double rate, int64_t replicas, int64_t from_ns, int64_t end_ns)
{
    dlab_autoscaler_station *s = &l->station;
    dlab_autoscaler_interval *row = &l->row;
    const dlab_scaler_totals before = s->totals;
    const double end = (double)end_ns / 1e9, good = s->good, rejected = s->rejected, time = end - s->now;
    double slow;
    s->totals.silent = count_down(l, &slow);
    if (dlab_recording(s->ctx))
        dlab_autoscaler_show_ready(s->ctx->scene, from_ns, &l->scaling, s->totals.silent);
    if (dlab_autoscaler_serve(s, rate, replicas - s->totals.silent, slow, end)) return s->ctx->err.code;
    if (dlab_recording(s->ctx))
        dlab_autoscaler_show_step(s, from_ns, end_ns, rate, (s->totals.served - before.served) / time,
                                  (s->totals.busy - before.busy) / time, s->rejected > rejected);

    row->offered.num += s->totals.arrived - before.arrived;
    row->throughput.num += s->totals.served - before.served;
    row->goodput.num += s->good - good;
    row->capacity.num += s->slots * time / s->work;
    row->utilisation.num += fmin(s->totals.busy - before.busy, s->slots * time);
    row->utilisation.den += s->slots * time;
    row->backlog = s->totals.waiting;
    row->replicas = l->scaling.ready;
    row->starting = l->scaling.starting;
    row->recommended = l->scaling.recommended;

    l->m->replica_time += paid(l) * time;
    l->peak_rate = fmax(l->peak_rate, rate);
    if (end > l->settings->duration / 2) {
        l->fewest = fmin(l->fewest, paid(l));
        l->most = fmax(l->most, paid(l));
    }
    return DLAB_OK;
}

/* Add the interval that has ended to slo_miss_time if too many requests were late or rejected, or if none
 * ended while some were overdue. */
static void check_objective(loop *l)
{
    const dlab_autoscaler_station *s = &l->station;
    const double total = s->totals.served + s->rejected, ended = total - l->checked_ended;
    const double bad = ended - (s->good - l->checked_good);
    if (ended > 0 ? bad > (l->settings->late_limit + 1e-6) * ended : dlab_autoscaler_overdue(s, 1e-300) > 0)
        l->m->slo_miss_time += s->now - l->checked_at;
    l->checked_at = s->now;
    l->checked_ended = total;
    l->checked_good = s->good;
}

static void emit_change(const loop *l, int32_t kind, int64_t count)
{
    const dlab_autoscaler_event row = {
        l->station.now, kind, count, l->scaling.ready, l->scaling.starting, l->station.totals.waiting
    };
    if (count > 0) (void)dlab_emit(l->station.ctx, DLAB_AUTOSCALER_EVENTS_TABLE, &row);
}

static void wake(loop *l)
{
    const double before = paid(l);
    const dlab_scaling was = l->scaling;
    dlab_scaling_wake(&l->scaling, &l->station.totals);
    if (dlab_recording(l->station.ctx))
        dlab_autoscaler_show_fleet(l->station.ctx->scene, was.due, &was, &l->scaling);
    emit_change(l, paid(l) > before ? DLAB_AUTOSCALER_SCALE_UP : DLAB_AUTOSCALER_SCALE_DOWN,
                (int64_t)fabs(paid(l) - before));
    emit_change(l, DLAB_AUTOSCALER_READY, l->scaling.ready - was.ready);
    if (paid(l) == before) return;
    l->m->scalings++;
    l->m->replicas_max = fmax(l->m->replicas_max, paid(l));
    if (l->growing && paid(l) < before) {
        l->last_crest = l->station.now;
        if (l->crests++ == 0) l->first_crest = l->last_crest;
    }
    l->growing = paid(l) > before;
}

static void sum_up(const loop *l, const dlab_pool *pool)
{
    const dlab_autoscaler *f = l->settings;
    const dlab_autoscaler_station *s = &l->station;
    const dlab_scaler_totals *t = &s->totals;
    dlab_autoscaler_metrics *m = l->m;
    const double worker_time = m->replica_time * (double)f->workers;
    m->offered = (dlab_ratio){ t->arrived, s->now };
    m->throughput = (dlab_ratio){ t->served, s->now };
    m->goodput = (dlab_ratio){ s->good, s->now };
    m->rejected = (dlab_ratio){ fmin(s->rejected, t->arrived), t->arrived };
    m->utilisation = (dlab_ratio){ fmin(t->busy, worker_time), worker_time };
    m->queue_length = (t->present - t->busy) / s->now;
    m->backlog_max = s->backlog_max;
    m->drain_time = s->drain_time;
    m->in_system_final = t->waiting + s->busy;
    m->replicas_mean = m->replica_time / s->now;
    m->replicas_final = paid(l);
    m->overshoot = m->replicas_max / dlab_autoscaler_needed(f, pool, l->peak_rate) - 1;
    m->swing = l->most - l->fewest;
    m->oscillation_period = l->crests > 1 ? (l->last_crest - l->first_crest) / (l->crests - 1) : NAN;
    m->cost = m->replicas_mean * f->unit_price;
    m->cost_per_million = t->served > 0 ? m->replica_time / 3600 * f->unit_price * 1e6 / t->served : NAN;
}

/* The factor of the load in the step that begins now. The step ends no later than that factor. */
static double load_factor(const dlab_load_changes *changes, int64_t now, int64_t *end)
{
    const dlab_load_step *step = changes->steps;
    while (isfinite(step[1].begin) && dlab_ns(step[1].begin) <= now) step++;
    if (isfinite(step[1].begin)) *end = earlier(*end, dlab_ns(step[1].begin));
    return step->factor;
}

/* Serve the requests that are open after the last arrival. The autoscaler goes on, but only the outcomes of
 * these requests are measured. */
static int follow_requests(loop *l, dlab_ctx *ctx)
{
    const dlab_autoscaler *f = l->settings;
    dlab_autoscaler_station *s = &l->station;
    const bool is_fluid = f->method == DLAB_AUTOSCALER_FLUID;
    const int64_t step = dlab_ns(dlab_autoscaler_step(f));
    const dlab_scaler *rule = &f->scaler;
    dlab_following following = dlab_following_begin(
        (dlab_following_terms){ .arrivals_end_ns = dlab_ns(f->duration),
                                .longest_wait = rule->startup_time + rule->scale_period + rule->metric_delay +
                                                rule->metric_window + rule->scale_up_window });
    uint64_t progress = 0;
    int64_t now = following.until_ns;
    s->recent = NULL;
    while (s->totals.waiting > 0 || (!is_fluid && s->busy > 0)) {
        if (now == following.until_ns && !dlab_following_extend(&following, 1, progress)) break;
        dlab_cursor_seek(&l->faults, now);
        const int64_t end =
            earlier(earlier(now + step, following.until_ns), earlier(l->scaling.due, l->faults.due));
        double slow;
        s->totals.silent = count_down(l, &slow);
        if (dlab_step(ctx, 1 + l->nodes / 256) ||
            dlab_autoscaler_serve(s, 0, l->scaling.ready - s->totals.silent, slow, dlab_seconds(end)))
            return ctx->err.code;
        /* The plan has an end, so waiting for its next change is no stall. */
        progress += s->busy > 0 || l->faults.due != INT64_MAX;
        now = end;
        if (now == l->scaling.due) dlab_scaling_wake(&l->scaling, &s->totals);
    }
    const double open = s->totals.waiting + (is_fluid ? 0 : s->busy);
    const double requests = s->totals.served + s->rejected + open;
    l->m->success_ratio = (dlab_ratio){ s->good, requests };
    l->m->unanswered = (dlab_ratio){ open, requests };
    return ctx->err.code;
}

static int control(loop *l, dlab_autoscaler_bugs bugs, dlab_ctx *ctx)
{
    const dlab_autoscaler *f = l->settings;
    const int64_t last = dlab_ns(f->duration), step = dlab_ns(dlab_autoscaler_step(f)),
                  interval = dlab_ns(f->interval);
    for (int64_t now = 0, interval_end = interval; now < last;) {
        int64_t end = earlier(earlier(now + step, last), earlier(interval_end, l->scaling.due));
        dlab_cursor_seek(&l->faults, now);
        end = earlier(end, l->faults.due);
        const double factor = ctx->load != NULL ? load_factor(ctx->load, now, &end) : 1;
        const double rate = factor * dlab_autoscaler_demand_rate(&l->demand, now, &end);
        const int64_t serving = l->scaling.ready + (bugs.starting_serve ? l->scaling.starting : 0);
        if (ctx->err.code || dlab_step(ctx, 1 + l->nodes / 256) || advance(l, rate, serving, now, end))
            return ctx->err.code;
        now = end;
        if (now == interval_end || now == last) {
            check_objective(l);
            interval_end += interval;
        }
        if (now == l->intervals.end && dlab_intervals_next(&l->intervals)) return ctx->err.code;
        if (now == l->scaling.due) wake(l);
    }
    if (dlab_recording(ctx))
        dlab_autoscaler_show_ready(ctx->scene, last, &l->scaling, count_down(l, &(double){ 0 }));
    sum_up(l, ctx->pool);
    return ctx->err.code || dlab_intervals_close(&l->intervals, last) ? ctx->err.code
                                                                      : follow_requests(l, ctx);
}

/* The number of nodes in the fault plan: one for each replica that the fleet can have. A fleet without a
 * limit gets several times as many as its highest arrival rate needs, see count_down. */
static int64_t count_fault_nodes(const dlab_autoscaler *f, const dlab_pool *pool, int64_t first)
{
    enum { NODES_MIN = 100, NODES_MAX = 50000, RESERVE = 4 };
    if (f->scaler.autoscaler == DLAB_SCALER_NONE) return first;
    int64_t most = f->scaler.max_replicas;
    if (most == 0) {
        const double needed = dlab_autoscaler_needed(f, pool, dlab_autoscaler_peak(f, pool));
        most = (int64_t)fmin(fmax(RESERVE * needed, NODES_MIN), NODES_MAX);
    }
    return most > first ? most : first;
}

int dlab_autoscaler_run(const dlab_autoscaler *f, dlab_autoscaler_bugs bugs, dlab_autoscaler_metrics *m,
                        dlab_ctx *ctx)
{
    loop l = { .settings = f, .m = m, .fewest = INFINITY };
    dlab_autoscaler_demand_open(&l.demand, f, ctx);
    const double first_rate = dlab_autoscaler_demand_rate(&l.demand, 0, &(int64_t){ 0 });
    const int64_t first = dlab_autoscaler_first(f, ctx->pool, first_rate);
    const dlab_timeline_plan plan = { .faults = f->faults,
                                      .nodes = count_fault_nodes(f, ctx->pool, first),
                                      .kinds = DLAB_KINDS_NODE,
                                      .calm_from = dlab_ns(f->duration) };
    l.nodes = f->faults.count > 0 ? (uint32_t)plan.nodes : 0;
    if (dlab_cursor_open_plan(&l.faults, &plan, ctx) ||
        dlab_scaling_open(&l.scaling, &f->scaler, first, f->workers, ctx) ||
        dlab_intervals_open(&l.intervals, ctx, DLAB_AUTOSCALER_FLEET_TABLE, f->interval, &l.row, 1))
        return ctx->err.code;
    l.scaling.counts_starting = bugs.starting_loaded;
    m->replicas_max = (double)first;
    if (dlab_recording(ctx)) {
        dlab_autoscaler_show_open(ctx->scene, first_rate);
        dlab_autoscaler_show_fleet(ctx->scene, 0, &(dlab_scaling){ 0 }, &l.scaling);
    }

    int code = dlab_autoscaler_station_open(&l.station, f, ctx);
    if (dlab_policy_is_set(l.scaling.policy)) l.station.listener = &l.scaling;
    l.station.latency = &m->latency;
    l.station.recent = dlab_wants(ctx, DLAB_AUTOSCALER_FLEET_TABLE) ? &l.row.latency : NULL;
    if (code == DLAB_OK) code = control(&l, bugs, ctx);
    if (f->method == DLAB_AUTOSCALER_EVENTS) ctx->fingerprint = l.station.departures.fingerprint;
    dlab_autoscaler_station_close(&l.station);
    return code;
}
