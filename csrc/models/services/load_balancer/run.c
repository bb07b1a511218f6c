/* The main loop and the measurements. See load_balancer.h. After the measured time no request arrives and no
 * server comes or goes; the run ends when all requests have been answered. */
#include <string.h>

#include "models/services/load_balancer/internal.h"
#include "engine/sim/open_workload.h"
#include "engine/frame/ratio.h"

static void count_ejection(simulation *sim, const server *s)
{
    if (sim->scheduler.now != measured_now(sim)) return;
    sim->out->ejections++;
    sim->out->false_ejections += works(s) && s->broke_at < 0;
    if (s->broke_at >= 0 && s->ejected_at <= s->broke_at)
        dlab_ratio_add(&sim->out->time_to_eject, dlab_seconds(sim->scheduler.now - s->broke_at), 1);
}

/* Account for the time since the last census, and count the servers again. */
static void census(simulation *sim)
{
    dlab_load_balancer_metrics *out = sim->out;
    const double seconds = dlab_seconds(measured_now(sim) - sim->census_at);
    dlab_ratio_add(&out->panic_share, sim->panic, seconds);
    out->utilisation.den += seconds * (double)(sim->load.running * sim->p->workers);
    if (seconds > 0 && sim->load.serving < out->serving_min) out->serving_min = sim->load.serving;
    if (seconds > 0 && sim->load.running > out->running_max) out->running_max = sim->load.running;

    sim->load.serving = sim->load.running = 0;
    for (int32_t i = 0; i < sim->slots; i++) {
        server *s = &sim->servers[i];
        const dlab_host_health *h = &sim->health.hosts[i];
        if (s->listed && h->member && !h->available && !h->on_trial) {
            count_ejection(sim, s);
            s->ejected_at = sim->scheduler.now;
        }
        s->listed = h->available || h->on_trial;
        sim->server_loads[i].healthy = h->available;
        sim->load.serving += works(s) && sim->balancers->hosts[i].place >= 0;
        sim->load.running += s->phase != ABSENT;
    }
    sim->load.healthy = sim->health.available;
    sim->ejections = sim->health.ejections;
    sim->panic = sim->health.panic;
    sim->census_at = measured_now(sim);
    sim->changed = false;
    (void)dlab_step(sim->ctx, (uint64_t)sim->slots / 64);
}

/* Emit the intervals that end by this time; at the end of the measured time, the last one too. */
static void emit_intervals(simulation *sim, int64_t time)
{
    dlab_intervals *both[] = { &sim->intervals, &sim->server_intervals };
    if (sim->server_intervals.end < INT64_MAX)
        for (int32_t i = 0; i < sim->slots; i++) sim->server_loads[i].in_system = sim->lengths[i];
    for (int k = 0; k < 2; k++) {
        if (time >= sim->until) {
            (void)dlab_intervals_close(both[k], sim->until);
            both[k]->end = INT64_MAX;
        }
        while (time >= both[k]->end)
            if (dlab_intervals_next(both[k])) return;
    }
}

static void draw_arrival(simulation *sim)
{
    if (++sim->drawn == BLOCK) {
        if (dlab_arrivals_fill(&sim->arrivals, sim->ctx, sim->gaps, BLOCK)) return;
        dlab_sample_fill_ns(&sim->service, &sim->work_rng, sim->works, BLOCK);
        sim->drawn = 0;
    }
    sim->next_arrival = dlab_later(sim->scheduler.now, sim->gaps[sim->drawn]);
    if (sim->next_arrival >= sim->until) sim->next_arrival = INT64_MAX;
}

static void report_all(simulation *sim)
{
    memcpy(sim->reported, sim->lengths, (size_t)sim->slots * sizeof *sim->lengths);
    if (keeps_latencies(sim))
        memcpy(sim->reported_latencies, sim->latencies, (size_t)sim->slots * sizeof *sim->latencies);
    for (int32_t i = 0; dlab_recording(sim->ctx) && i < sim->slots; i++)
        dlab_load_balancer_show_report(sim, i);
    (void)dlab_step(sim->ctx, (uint64_t)sim->slots / 512);
    if (sim->scheduler.now < sim->until)
        (void)after(sim, dlab_ns(sim->p->info_delay), EVENT_REPORT_ALL, 0, 0);
}

static void handle(simulation *sim, const dlab_event *e)
{
    switch (e->kind) {
    case EVENT_WORKED: dlab_load_balancer_worked(sim, event_job(e)); break;
    case EVENT_TIMEOUT: dlab_load_balancer_time_out(sim, event_job(e)); break;
    case EVENT_PROXIED:
    case EVENT_RETRY: dlab_load_balancer_attempt(sim, dlab_load_balancer_free_job(sim, event_job(e))); break;
    case EVENT_REPORT:
        sim->reported[e->node] = event_queue_length(e);
        if (keeps_latencies(sim))
            sim->reported_latencies[e->node] = (latency_payload){ .word = e->b }.seconds;
        if (dlab_recording(sim->ctx)) dlab_load_balancer_show_report(sim, (int32_t)e->node);
        break;
    case EVENT_REPORT_ALL: report_all(sim); break;
    case EVENT_FAULT: (void)dlab_faults_begin(&sim->faults, event_fault_process(e)); break;
    case EVENT_HEAL: (void)dlab_faults_end(&sim->faults, event_fault_process(e)); break;
    default:
        if (e->time <= sim->until) dlab_load_balancer_control(sim, e);
    }
}

static int simulate(simulation *sim)
{
    while (sim->ctx->err.code == DLAB_OK && !dlab_step(sim->ctx, 1)) {
        if (sim->changed || sim->health.available != sim->load.healthy ||
            sim->health.ejections != sim->ejections) {
            census(sim);
            if (dlab_recording(sim->ctx)) dlab_load_balancer_show_servers(sim);
        }
        const int64_t pending = dlab_peek_inline(&sim->scheduler);
        const int64_t time = sim->next_arrival < pending ? sim->next_arrival : pending;
        dlab_event e;
        if (time > sim->until && isinf(sim->p->timeout)) dlab_load_balancer_write_off(sim);
        if (time > sim->until && sim->unanswered == 0) break;
        if (time >= DLAB_TIME_MAX)
            return dlab_fail(&sim->ctx->err, DLAB_ELIMIT,
                             "a request takes longer than 146 years: set a timeout");
        if (time >= sim->intervals.end || time >= sim->server_intervals.end || time >= sim->until)
            emit_intervals(sim, time);
        while (time >= sim->backlogs.next_ns) dlab_load_balancer_sample_backlogs(sim);
        if (sim->next_arrival < pending) {
            dlab_advance(&sim->scheduler, time, EVENT_ARRIVAL, 0);
            dlab_load_balancer_arrive(sim, sim->works[sim->drawn] > 0 ? sim->works[sim->drawn] : 0);
            draw_arrival(sim);
        } else if (dlab_next_inline(&sim->scheduler, INT64_MAX, &e)) {
            handle(sim, &e);
        }
    }
    return sim->ctx->err.code;
}

static int open_clients(simulation *sim)
{
    const dlab_load_balancer *p = sim->p;
    dlab_ctx *ctx = sim->ctx;
    const int64_t keys = p->layer == DLAB_LOAD_BALANCER_L4 ? p->connections : p->keys;
    sim->workload = dlab_open_workload(&p->workload, dlab_load_balancer_rate(p, ctx->pool));
    if (keys > 0) sim->homes = dlab_alloc(ctx, (size_t)keys, sizeof *sim->homes);
    if (p->layer == DLAB_LOAD_BALANCER_L4)
        sim->connections = dlab_alloc(ctx, (size_t)keys, sizeof *sim->connections);
    if (ctx->err.code || (keys > 0 && dlab_zipf_init(&sim->zipf, keys, p->zipf, &ctx->err)) ||
        dlab_sampler_init(&sim->service, &p->service, ctx->pool, 0, &ctx->arena, &ctx->err) ||
        dlab_arrivals_open(&sim->arrivals, &sim->workload, ctx))
        return ctx->err.code;
    for (int32_t k = 0; sim->connections != NULL && k < keys && !dlab_step(ctx, 1); k++) {
        sim->connections[k].server = DLAB_NO_HOST;
        dlab_load_balancer_connect(sim, k, DLAB_NO_HOST, 1);
    }
    draw_arrival(sim);
    return ctx->err.code;
}

/* Weights are the servers' speeds. Several balancers begin their rounds at different servers. */
static int open_balancers(simulation *sim)
{
    const dlab_load_balancer *p = sim->p;
    sim->has_policy = dlab_policy_is_own(p->balancing.balancer) || dlab_policy_is_own(p->retry);
    if (has_policy(sim) && dlab_load_balancer_open_policies(sim)) return sim->ctx->err.code;
    for (int32_t k = 0; k < p->balancers; k++) {
        dlab_balancer *b = &sim->balancers[k];
        if (!dlab_policy_is_set(b->policy) &&
            dlab_balancer_open(b, &p->balancing, (int32_t)p->servers, sim->slots, sim->ctx))
            return sim->ctx->err.code;
        b->reported = sim->reported;
        if (k > 0 && p->balancing.balancer == DLAB_BALANCE_ROUND_ROBIN)
            b->last = (int32_t)dlab_rng_below(&sim->pick_rng, (uint64_t)p->servers);
        for (int32_t i = 0; i < p->slow_servers; i++) b->hosts[i].weight = 1 / p->slow_factor;
    }
    if (p->info_delay > 0 && p->info_update == DLAB_LOAD_BALANCER_PERIODIC) report_all(sim);
    const int code =
        dlab_health_open(&sim->health, &p->health, sim->balancers, (int32_t)p->balancers, sim->ctx);
    sim->health.trials = p->ejection_trial && p->health.outlier_detection == DLAB_OUTLIER_CONSECUTIVE;
    return code;
}

static int open_simulation(simulation *sim)
{
    const dlab_load_balancer *p = sim->p;
    dlab_ctx *ctx = sim->ctx;
    const uint32_t slots = (uint32_t)sim->slots;
    dlab_stream(ctx, &sim->work_rng, DLAB_PURPOSE_SERVICE, 0);
    dlab_stream(ctx, &sim->client_rng, DLAB_PURPOSE_CLIENT, 0);
    dlab_stream(ctx, &sim->pick_rng, dlab_purpose_of("services.farm.picks"), 0);
    dlab_stream(ctx, &sim->error_rng, dlab_purpose_of("services.farm.errors"), 0);
    dlab_stream(ctx, &sim->probe_rng, dlab_purpose_of("services.farm.probes"), 0);
    sim->servers = dlab_alloc(ctx, slots, sizeof *sim->servers);
    sim->lengths = dlab_alloc(ctx, slots, sizeof *sim->lengths);
    sim->reported = p->info_delay > 0 ? dlab_alloc(ctx, slots, sizeof *sim->reported) : sim->lengths;
    sim->totals = dlab_alloc(ctx, slots, sizeof *sim->totals);
    sim->server_loads = dlab_alloc(ctx, slots, sizeof *sim->server_loads);
    sim->balancers = dlab_alloc(ctx, (size_t)p->balancers, sizeof *sim->balancers);
    sim->proxy_free = dlab_alloc(ctx, (size_t)p->balancers, sizeof *sim->proxy_free);
    if (ctx->err.code) return ctx->err.code;
    for (int32_t i = 0; i < p->servers; i++) sim->servers[i].phase = RUNNING;
    if (dlab_recording(ctx)) dlab_load_balancer_show_open(sim);
    if (dlab_open_rows(ctx, DLAB_LOAD_BALANCER_SERVERS, sim->totals, slots) ||
        dlab_intervals_open(&sim->intervals, ctx, DLAB_LOAD_BALANCER_LOAD, p->interval, &sim->load, 1) ||
        dlab_intervals_open(&sim->server_intervals, ctx, DLAB_LOAD_BALANCER_SERVER_LOAD, p->interval,
                            sim->server_loads, slots) ||
        open_balancers(sim) || dlab_load_balancer_open_faults(sim) || dlab_load_balancer_open_backlogs(sim))
        return ctx->err.code;
    dlab_load_balancer_open_control(sim);
    return open_clients(sim);
}

/* Measure how evenly requests and connections are spread. A replacement is counted together with an initial
 * server. */
static void report_spread(simulation *sim)
{
    const int32_t places = (int32_t)(sim->p->servers + sim->p->added_servers);
    double calls = 0, calls_max = 0, open = 0, open_max = 0, without = 0;
    for (int32_t i = 0; i < places; i++) {
        const servers_row *old = &sim->totals[i],
                          *next = i + places < sim->slots ? old + places : &(servers_row){ 0 };
        const double own_calls = old->calls.num + next->calls.num,
                     own_open = (double)(old->connections + next->connections);
        calls += own_calls;
        calls_max = fmax(calls_max, own_calls);
        open += own_open;
        open_max = fmax(open_max, own_open);
        without += own_open == 0;
    }
    sim->out->imbalance = calls > 0 ? calls_max * places / calls : NAN;
    sim->out->connection_imbalance = open > 0 ? open_max * places / open : NAN;
    sim->out->unconnected = sim->connections != NULL ? without / places : NAN;
}

static void report(simulation *sim)
{
    dlab_load_balancer_metrics *out = sim->out;
    const double seconds = dlab_seconds(sim->until - sim->from);
    sim->scheduler.now = sim->until;
    census(sim);
    emit_intervals(sim, sim->until);
    report_spread(sim);
    for (int32_t i = 0; i < sim->slots; i++) {
        servers_row *row = &sim->totals[i];
        int64_t active = 0;
        for (int32_t k = 0; k < sim->p->balancers; k++) active += sim->balancers[k].hosts[i].active;
        if (sim->connections == NULL) active -= sim->servers[i].written_off; /* their callers still wait */
        if (active != row->connections || row->errors.den != row->calls.num)
            dlab_break(&out->invariants, REQUESTS_CONSERVED);
        dlab_load_balancer_add_busy(sim, i, 0);
        row->calls.den = seconds;
        row->utilisation.den = fmax(seconds * (double)sim->p->workers, row->utilisation.num); /* rounding */
        out->utilisation.num += row->utilisation.num;
        if (dlab_emit(sim->ctx, DLAB_LOAD_BALANCER_SERVERS, row)) return;
    }
    out->utilisation.num = fmin(out->utilisation.num, out->utilisation.den);
    out->goodput.den = seconds;
    out->unanswered.den = out->success_ratio.den;
    out->proxy_load.den = seconds * (double)sim->p->balancers;
    out->unavailability = seconds * (1 - dlab_ratio_value(out->success_ratio));
}

int dlab_load_balancer_run(const dlab_load_balancer *p, dlab_load_balancer_bugs bugs,
                           dlab_load_balancer_metrics *out, dlab_ctx *ctx)
{
    simulation *sim = dlab_alloc(ctx, 1, sizeof *sim);
    if (sim == NULL) return ctx->err.code;
    *sim = (simulation){ .p = p, .bugs = bugs, .out = out, .ctx = ctx, .drawn = BLOCK - 1, .changed = true };
    sim->from = sim->census_at = dlab_ns(p->warmup);
    sim->until = dlab_ns(p->duration);
    out->serving_min = sim->slots = dlab_load_balancer_slots(p);
    out->rollout_duration = out->picks_to_cover = NAN;
    if (!dlab_scheduler_open(&sim->scheduler, ctx->arena.memory, &ctx->err) && !open_simulation(sim) &&
        !simulate(sim))
        report(sim);
    ctx->fingerprint = sim->scheduler.fingerprint;
    dlab_faults_close(&sim->faults, sim->scheduler.now);
    dlab_scheduler_close(&sim->scheduler);
    return ctx->err.code;
}
