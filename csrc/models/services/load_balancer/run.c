/* The main loop and the measurements. See load_balancer.h. After the measured time no request arrives and no
 * server comes or goes; the run ends when all requests have been answered. */
#include <string.h>

#include "models/services/load_balancer/internal.h"
#include "engine/sim/open_workload.h"

static void count_ejection(farm *f, const server *s)
{
    if (f->scheduler.now != measured_now(f)) return;
    f->out->ejections++;
    f->out->false_ejections += works(s) && s->broke_at < 0;
    if (s->broke_at >= 0 && s->ejected_at <= s->broke_at)
        dlab_ratio_add(&f->out->time_to_eject, dlab_seconds(f->scheduler.now - s->broke_at), 1);
}

/* Account for the time since the last census, and count the servers again. */
static void census(farm *f)
{
    dlab_load_balancer_metrics *out = f->out;
    const double seconds = dlab_seconds(measured_now(f) - f->census_at);
    dlab_ratio_add(&out->panic_share, f->panic, seconds);
    out->utilisation.den += seconds * (double)(f->load.running * f->p->workers);
    if (seconds > 0 && f->load.serving < out->serving_min) out->serving_min = f->load.serving;
    if (seconds > 0 && f->load.running > out->running_max) out->running_max = f->load.running;

    f->load.serving = f->load.running = 0;
    for (int32_t i = 0; i < f->slots; i++) {
        server *s = &f->servers[i];
        const dlab_host_health *h = &f->health.hosts[i];
        if (s->listed && h->member && !h->available) {
            count_ejection(f, s);
            s->ejected_at = f->scheduler.now;
        }
        f->server_loads[i].healthy = s->listed = h->available;
        f->load.serving += works(s) && f->balancers->hosts[i].place >= 0;
        f->load.running += s->phase != ABSENT;
    }
    f->load.healthy = f->health.available;
    f->ejections = f->health.ejections;
    f->panic = f->health.panic;
    f->census_at = measured_now(f);
    f->changed = false;
    (void)dlab_step(f->ctx, (uint64_t)f->slots / 64);
}

/* Emit the intervals that end by this time; at the end of the measured time, the last one too. */
static void emit_intervals(farm *f, int64_t time)
{
    dlab_intervals *both[] = { &f->intervals, &f->server_intervals };
    if (f->server_intervals.end < INT64_MAX)
        for (int32_t i = 0; i < f->slots; i++) f->server_loads[i].in_system = f->lengths[i];
    for (int k = 0; k < 2; k++) {
        if (time >= f->until) {
            (void)dlab_intervals_close(both[k], f->until);
            both[k]->end = INT64_MAX;
        }
        while (time >= both[k]->end)
            if (dlab_intervals_next(both[k])) return;
    }
}

static void draw_arrival(farm *f)
{
    if (++f->drawn == BLOCK) {
        if (dlab_arrivals_fill(&f->arrivals, f->ctx, f->gaps, BLOCK)) return;
        dlab_sample_fill_ns(&f->service, &f->work_rng, f->works, BLOCK);
        f->drawn = 0;
    }
    f->next_arrival = dlab_later(f->scheduler.now, f->gaps[f->drawn]);
    if (f->next_arrival >= f->until) f->next_arrival = INT64_MAX;
}

static void report_all(farm *f)
{
    memcpy(f->reported, f->lengths, (size_t)f->slots * sizeof *f->lengths);
    (void)dlab_step(f->ctx, (uint64_t)f->slots / 512);
    if (f->scheduler.now < f->until) (void)after(f, dlab_ns(f->p->info_delay), EVENT_REPORT_ALL, 0, 0);
}

static void handle(farm *f, const dlab_event *e)
{
    switch (e->kind) {
    case EVENT_WORKED: dlab_load_balancer_worked(f, (job *)(uintptr_t)e->a); break;
    case EVENT_TIMEOUT: dlab_load_balancer_time_out(f, (job *)(uintptr_t)e->a); break;
    case EVENT_PROXIED:
        dlab_load_balancer_attempt(f, dlab_load_balancer_free_job(f, (job *)(uintptr_t)e->a));
        break;
    case EVENT_REPORT: f->reported[e->node] = (int64_t)e->a; break;
    case EVENT_REPORT_ALL: report_all(f); break;
    case EVENT_FAULT: (void)dlab_faults_begin(&f->faults, e->a); break;
    case EVENT_HEAL: (void)dlab_faults_end(&f->faults, e->a); break;
    default:
        if (e->time <= f->until) dlab_load_balancer_control(f, e);
    }
}

static int simulate(farm *f)
{
    while (f->ctx->err.code == DLAB_OK && !dlab_step(f->ctx, 1)) {
        if (f->changed || f->health.available != f->load.healthy || f->health.ejections != f->ejections)
            census(f);
        const int64_t pending = dlab_peek_inline(&f->scheduler);
        const int64_t time = f->next_arrival < pending ? f->next_arrival : pending;
        dlab_event e;
        if (time > f->until && f->unanswered == 0) break;
        if (time >= DLAB_TIME_MAX)
            return dlab_fail(&f->ctx->err, DLAB_ELIMIT,
                             "a request takes longer than 146 years: set a timeout");
        if (time >= f->intervals.end || time >= f->server_intervals.end || time >= f->until)
            emit_intervals(f, time);
        if (f->next_arrival < pending) {
            dlab_advance(&f->scheduler, time, EVENT_ARRIVAL, 0);
            dlab_load_balancer_arrive(f, f->works[f->drawn] > 0 ? f->works[f->drawn] : 0);
            draw_arrival(f);
        } else if (dlab_next_inline(&f->scheduler, INT64_MAX, &e)) {
            handle(f, &e);
        }
    }
    return f->ctx->err.code;
}

static int open_clients(farm *f)
{
    const dlab_load_balancer *p = f->p;
    dlab_ctx *ctx = f->ctx;
    const int64_t keys = p->layer == DLAB_LOAD_BALANCER_L4 ? p->connections : p->keys;
    f->workload = dlab_open_workload(&p->workload, dlab_load_balancer_rate(p, ctx->pool));
    if (keys > 0) f->homes = dlab_alloc(ctx, (size_t)keys, sizeof *f->homes);
    if (p->layer == DLAB_LOAD_BALANCER_L4)
        f->connections = dlab_alloc(ctx, (size_t)keys, sizeof *f->connections);
    if (ctx->err.code || (keys > 0 && dlab_zipf_init(&f->zipf, keys, p->zipf, &ctx->err)) ||
        dlab_sampler_init(&f->service, &p->service, ctx->pool, 0, &ctx->arena, &ctx->err) ||
        dlab_arrivals_open(&f->arrivals, &f->workload, ctx))
        return ctx->err.code;
    for (int32_t k = 0; f->connections != NULL && k < keys && !dlab_step(ctx, 1); k++) {
        f->connections[k].server = DLAB_NO_HOST;
        dlab_load_balancer_connect(f, k, DLAB_NO_HOST);
    }
    draw_arrival(f);
    return ctx->err.code;
}

/* Weights are the servers' speeds. Several balancers begin their rounds at different servers. */
static int open_balancers(farm *f)
{
    const dlab_load_balancer *p = f->p;
    for (int32_t k = 0; k < p->balancers; k++) {
        dlab_balancer *b = &f->balancers[k];
        if (dlab_balancer_open(b, &p->balancing, (int32_t)p->servers, f->slots, f->ctx))
            return f->ctx->err.code;
        b->reported = f->reported;
        if (k > 0 && p->balancing.balancer == DLAB_BALANCE_ROUND_ROBIN)
            b->last = (int32_t)dlab_rng_below(&f->pick_rng, (uint64_t)p->servers);
        for (int32_t i = 0; i < p->slow_servers; i++) b->hosts[i].weight = 1 / p->slow_factor;
    }
    if (p->info_delay > 0 && p->info_update == DLAB_LOAD_BALANCER_PERIODIC) report_all(f);
    return dlab_health_open(&f->health, &p->health, f->balancers, (int32_t)p->balancers, f->ctx);
}

static int open_farm(farm *f)
{
    const dlab_load_balancer *p = f->p;
    dlab_ctx *ctx = f->ctx;
    const uint32_t slots = (uint32_t)f->slots;
    dlab_stream(ctx, &f->work_rng, DLAB_PURPOSE_SERVICE, 0);
    dlab_stream(ctx, &f->client_rng, DLAB_PURPOSE_CLIENT, 0);
    dlab_stream(ctx, &f->pick_rng, dlab_purpose_of("services.farm.picks"), 0);
    dlab_stream(ctx, &f->error_rng, dlab_purpose_of("services.farm.errors"), 0);
    dlab_stream(ctx, &f->probe_rng, dlab_purpose_of("services.farm.probes"), 0);
    f->servers = dlab_alloc(ctx, slots, sizeof *f->servers);
    f->lengths = dlab_alloc(ctx, slots, sizeof *f->lengths);
    f->reported = p->info_delay > 0 ? dlab_alloc(ctx, slots, sizeof *f->reported) : f->lengths;
    f->totals = dlab_alloc(ctx, slots, sizeof *f->totals);
    f->server_loads = dlab_alloc(ctx, slots, sizeof *f->server_loads);
    f->balancers = dlab_alloc(ctx, (size_t)p->balancers, sizeof *f->balancers);
    f->proxy_free = dlab_alloc(ctx, (size_t)p->balancers, sizeof *f->proxy_free);
    if (ctx->err.code) return ctx->err.code;
    for (int32_t i = 0; i < p->servers; i++) f->servers[i].phase = RUNNING;
    if (dlab_open_rows(ctx, DLAB_LOAD_BALANCER_SERVERS, f->totals, slots) ||
        dlab_intervals_open(&f->intervals, ctx, DLAB_LOAD_BALANCER_LOAD, p->interval, &f->load, 1) ||
        dlab_intervals_open(&f->server_intervals, ctx, DLAB_LOAD_BALANCER_SERVER_LOAD, p->interval,
                            f->server_loads, slots) ||
        open_balancers(f) || dlab_load_balancer_open_faults(f))
        return ctx->err.code;
    dlab_load_balancer_open_control(f);
    return open_clients(f);
}

/* How evenly requests and connections are spread. A replacement counts with an initial server. */
static void report_spread(farm *f)
{
    const int32_t places = (int32_t)(f->p->servers + f->p->added_servers);
    double calls = 0, calls_max = 0, open = 0, open_max = 0, without = 0;
    for (int32_t i = 0; i < places; i++) {
        const servers_row *old = &f->totals[i],
                          *next = i + places < f->slots ? old + places : &(servers_row){ 0 };
        const double own_calls = old->calls.num + next->calls.num,
                     own_open = (double)(old->connections + next->connections);
        calls += own_calls;
        calls_max = fmax(calls_max, own_calls);
        open += own_open;
        open_max = fmax(open_max, own_open);
        without += own_open == 0;
    }
    f->out->imbalance = calls > 0 ? calls_max * places / calls : NAN;
    f->out->connection_imbalance = open > 0 ? open_max * places / open : NAN;
    f->out->unconnected = f->connections != NULL ? without / places : NAN;
}

static void report(farm *f)
{
    dlab_load_balancer_metrics *out = f->out;
    const double seconds = dlab_seconds(f->until - f->from);
    f->scheduler.now = f->until;
    census(f);
    emit_intervals(f, f->until);
    report_spread(f);
    for (int32_t i = 0; i < f->slots; i++) {
        servers_row *row = &f->totals[i];
        int64_t active = 0;
        for (int32_t k = 0; k < f->p->balancers; k++) active += f->balancers[k].hosts[i].active;
        if (active != row->connections || row->errors.den != row->calls.num)
            dlab_break(&out->invariants, REQUESTS_CONSERVED);
        dlab_load_balancer_add_busy(f, i, 0);
        row->calls.den = seconds;
        row->utilisation.den = fmax(seconds * (double)f->p->workers, row->utilisation.num); /* rounding */
        out->utilisation.num += row->utilisation.num;
        if (dlab_emit(f->ctx, DLAB_LOAD_BALANCER_SERVERS, row)) return;
    }
    out->utilisation.num = fmin(out->utilisation.num, out->utilisation.den);
    out->goodput.den = seconds;
    out->proxy_load.den = seconds * (double)f->p->balancers;
    out->unavailability =
        out->success_ratio.den > 0 ? seconds * (1 - out->success_ratio.num / out->success_ratio.den) : NAN;
}

int dlab_load_balancer_run(const dlab_load_balancer *p, dlab_load_balancer_flaws flaws,
                           dlab_load_balancer_metrics *out, dlab_ctx *ctx)
{
    farm *f = dlab_alloc(ctx, 1, sizeof *f);
    if (f == NULL) return ctx->err.code;
    *f = (farm){ .p = p, .flaws = flaws, .out = out, .ctx = ctx, .drawn = BLOCK - 1, .changed = true };
    f->from = f->census_at = dlab_ns(p->warmup);
    f->until = dlab_ns(p->duration);
    out->serving_min = f->slots = dlab_load_balancer_slots(p);
    out->rollout_duration = out->picks_to_cover = NAN;
    if (!dlab_scheduler_open(&f->scheduler, ctx->arena.memory, &ctx->err) && !open_farm(f) && !simulate(f))
        report(f);
    ctx->fingerprint = f->scheduler.fingerprint;
    dlab_scheduler_close(&f->scheduler);
    return ctx->err.code;
}
