/* Simulates a network event by event.
 *
 * This file has the clients, the routing of their requests and the event loop; stations.c has what happens
 * at a station. After `duration` the run goes on until the measured requests have ended. */
#include <math.h>
#include <string.h>

#include <distlab/levels.h>
#include <distlab/sampler_inline.h>

#include "engine/base/assertion.h"
#include "engine/frame/final_load.h"
#include "models/queueing/network/events.h"
#include "engine/sim/think.h"

/* Draw whether a request makes a visit to station k that has this probability. */
static bool draws_visit(simulation *sim, const request *req, int k, double probability)
{
    const bool drawn = dlab_rng_unit(&sim->route_rng) < probability;
    if (sim->ctx->splitting == NULL) return drawn;
    return dlab_queueing_network_report_visit(sim, req->class, k, probability, drawn);
}

/* Return the next station of a request in a network without routes, or -1 if the request is finished. */
static int next_in_rounds(simulation *sim, request *req)
{
    const int stations = sim->net->stations;
    const double *visits = sim->net->visits + req->class * stations;
    int first = req->station + 1;
    for (bool has_more_rounds = true; has_more_rounds; req->round++) {
        has_more_rounds = false;
        for (int k = first; k < stations; k++) {
            /* If only a fraction of a visit is left, make the visit with that probability. This gives the
             * right mean number of visits. */
            const double visits_left = visits[k] - (double)req->round;
            if (visits_left >= 1 || (visits_left > 0 && draws_visit(sim, req, k, visits_left))) return k;
        }
        for (int k = 0; k < stations; k++) has_more_rounds |= visits[k] > (double)req->round + 1;
        first = 0;
    }
    return -1;
}

void dlab_queueing_network_choose_way(simulation *sim, request *req)
{
    if (sim->net->ways == NULL) {
        req->target = next_in_rounds(sim, req);
        return;
    }
    const dlab_queueing_network_ways *ways =
        dlab_queueing_network_ways_of(sim->net, req->class, req->station);
    const dlab_queueing_network_way *way = ways->list, *end = way + ways->count;
    double draw = dlab_rng_unit(&sim->route_rng);
    /* Subtract the probabilities from the draw until it turns negative. If it never does, the request
     * ends. */
    while (way < end && (draw -= way->probability) >= 0) way++;
    if (way == end && req->station < 0) way--; /* rounding must not finish a new request */
    if (sim->ctx->splitting != NULL) way = dlab_queueing_network_report_way(sim, ways, way);
    req->target = way < end ? way->station : -1;
    req->next_class = way < end ? way->class : req->class;
}

static int schedule_send(simulation *sim, int64_t time, uint32_t client)
{
    if (time > DLAB_TIME_MAX) time = DLAB_TIME_MAX;
    sim->clients[client].send = dlab_schedule_inline(&sim->events, time, SEND, client, 0, 0, ORDER_SEND);
    return sim->ctx->err.code;
}

/* Record the latency of a request that ends now, if it fell due in the measured time. An omitted request
 * was never sent, because its client was waiting. */
static void record_latency(simulation *sim, int32_t class, int64_t due, int64_t sent, bool omitted)
{
    const int64_t now = sim->events.now;
    const bool intended = sim->options->measure == DLAB_QUEUEING_NETWORK_INTENDED;
    if (!is_measured(sim, due)) return;
    sim->measured->due++;
    sim->measured->omitted += omitted;
    dlab_histogram_record(sim->measured->true_latency, now - due);
    /* Measuring from the send misses the requests that were never sent: this is coordinated omission. */
    if (omitted && !intended) return;
    dlab_histogram_record(sim->measured->latency, now - (intended ? due : sent));
    sim->measured->classes[class].timed++;
    sim->measured->classes[class].latency_sum += (double)(now - (intended ? due : sent)) * 1e-9;
}

/* Return the time between two scheduled requests of a skipping client. Such a client never sends the requests
 * that fall due while it waits for a reply. */
static int64_t send_period(const simulation *sim, int32_t class)
{
    const dlab_queueing_network_clients *population = &sim->net->class[class].is;
    const int64_t period = dlab_to_ns((double)population->clients / population->arrival_rate * 1e9);
    return period > 0 ? period : 1;
}

/* Count a request that ends now in the tables. */
static int record_end(simulation *sim, const request *req, bool failed)
{
    const int64_t now = sim->events.now;
    if (dlab_wants(sim->ctx, NETWORK_SERIES)) {
        sim->row.throughput.num += !failed;
        dlab_ratio_add(&sim->row.success_ratio, !failed, 1);
        if (!failed) dlab_histogram_record(&sim->row.latency, now - req->sent);
    }
    const dlab_queueing_network_request row = { req->source, dlab_seconds(req->sent), dlab_seconds(now),
                                                failed };
    return dlab_emit(sim->ctx, NETWORK_EVENTS, &row);
}

/* Return the shortest time that a closed client waits after a failure. Without this wait, a client with no
 * think time would fail again and again within one instant. */
static int64_t failure_wait(const simulation *sim, int32_t class)
{
    double demand = 0;
    for (int k = 0; k < sim->net->stations; k++) demand += sim->net->demand[class * sim->net->stations + k];
    return dlab_later(1, dlab_to_ns(demand * 1e9));
}

static double seconds_or_nan(int64_t ns) { return ns < 0 ? NAN : dlab_seconds(ns); }

int dlab_queueing_network_emit_job(simulation *sim, const request *req, int outcome)
{
    const bool entered = req->job != NULL;
    const int64_t now = sim->events.now;
    dlab_queueing_network_job row;
    memset(&row, 0, sizeof row); /* the padding bytes are stored and exported too */
    row.request = req->number;
    row.job_class = req->class;
    row.station = entered ? req->station : req->target;
    row.arrival = dlab_seconds(entered ? req->job->arrival : now);
    row.start = seconds_or_nan(entered ? req->start : -1);
    row.departure = seconds_or_nan(entered ? now : -1);
    row.size = seconds_or_nan(entered ? req->job->size : -1);
    row.blocked = entered && req->served >= 0 ? dlab_seconds(now - req->served) : 0;
    row.outcome = outcome;
    return dlab_emit(sim->ctx, NETWORK_JOBS, &row);
}

/* The request of a client has ended: schedule its next one. */
static int continue_client(simulation *sim, uint32_t client_id, bool failed)
{
    customer *sender = &sim->clients[client_id];
    const int64_t now = sim->events.now;
    if (sim->net->class[sender->class].load == DLAB_QUEUEING_NETWORK_CLOSED) {
        sender->due = now;
        const int64_t think = dlab_sample_ns_inline(&sim->think[sender->class], &sim->think_rng);
        /* After a failure, wait at least failure_wait. */
        const int64_t min_wait = failed ? failure_wait(sim, sender->class) : think;
        return schedule_send(sim, now + (think > min_wait ? think : min_wait), client_id);
    }
    const int64_t period = send_period(sim, sender->class);
    if (dlab_recording(sim->ctx)) dlab_queueing_network_show_skipped(sim, sender->class, sender->due, period);
    /* A skipping client omits every request that fell due while it was waiting. */
    for (; sender->due < now; sender->due += period) {
        record_latency(sim, sender->class, sender->due, now, true);
        if (dlab_step(sim->ctx, 1)) return sim->ctx->err.code;
    }
    return schedule_send(sim, sender->due, client_id);
}

int dlab_queueing_network_end_request(simulation *sim, uint32_t request_id, int outcome)
{
    DLAB_ASSERT(outcome >= DLAB_OUTCOME_SERVED && outcome <= DLAB_OUTCOME_FAILED);
    const request *req = &sim->requests.rows[request_id];
    const bool failed = outcome != DLAB_OUTCOME_SERVED;
    const bool has_client = sim->net->class[req->source].load != DLAB_QUEUEING_NETWORK_OPEN;
    const uint32_t client = req->client;
    if (dlab_recording(sim->ctx)) dlab_queueing_network_show_end(sim, request_id, outcome);
    if (sim->ctx->wanted != 0 && record_end(sim, req, failed)) return sim->ctx->err.code;
    if (!failed) record_latency(sim, req->source, req->due, req->sent, false);
    if (is_measured(sim, req->due)) {
        sim->measured->classes[req->source].outcomes[outcome]++;
        sim->measured->due += failed;
    }
    sim->row.in_system--;
    sim->awaited -= req->due < sim->until;
    sim->measured->classes[req->source].replies += !failed && is_measured(sim, sim->events.now);
    dlab_pool_give(&sim->requests, next, request_id);
    return has_client ? continue_client(sim, client, failed) : DLAB_OK;
}

/* Return true if some requests may never end: stations are deadlocked, or a fault has no end. */
static bool may_hang(const simulation *sim)
{
    return sim->deadlock >= 0 || (sim->faults.in_progress > 0 && sim->faults.due == INT64_MAX);
}

/* Return true if the run has stopped sending requests and only drains. Stopping the load lets the run end
 * even if some requests starve, are deadlocked or wait for a fault. */
static bool is_draining(const simulation *sim)
{
    return sim->events.now >= sim->until &&
           (sim->deadlock >= 0 || sim->faults.in_progress > 0 || sim->events.now >= sim->last_send);
}

/* Draw the ns until the next request of an open class, before changes of the load. */
static inline int64_t draw_gap(simulation *sim, int32_t class)
{
    const dlab_queueing_network_clients *source = &sim->net->class[class].is;
    if (!dlab_queueing_network_is_exponential(&source->interarrival))
        return dlab_sample_ns(&sim->think[class], &sim->think_rng);
    return dlab_to_ns(dlab_rng_exponential(&sim->think_rng) / source->arrival_rate * 1e9);
}

/* A client or an open source sends a request into the network. */
static int send(simulation *sim, uint32_t client_id)
{
    customer *sender = &sim->clients[client_id];
    const dlab_queueing_network_class_row *class = &sim->net->class[sender->class];
    const int64_t now = sim->events.now;
    if (now >= sim->backlog.next_ns) dlab_queueing_network_sample_backlog(sim);
    if (is_draining(sim)) return DLAB_OK;
    if (class->load == DLAB_QUEUEING_NETWORK_OPEN) {
        /* An open source does not wait for replies, so its next arrival is scheduled at once. */
        sim->backlog.arrived++;
        const int64_t gap = draw_gap(sim, sender->class);
        if (schedule_send(sim, now + dlab_load_gap(sim->ctx, now, gap), client_id)) return sim->ctx->err.code;
    }
    const uint32_t request_id = dlab_pool_take(&sim->requests, next, sim->ctx->arena.memory, &sim->ctx->err);
    if (request_id == NONE) return sim->ctx->err.code;
    const int64_t due =
        sim->options->thinks_too && class->load == DLAB_QUEUEING_NETWORK_CLOSED ? sender->due : now;
    const int32_t source =
        sim->ctx->splitting != NULL ? dlab_queueing_network_report_class(sim, sender->class) : sender->class;
    sim->requests.rows[request_id] = (request){ .number = sim->sent++,
                                                .due = due,
                                                .sent = due,
                                                .client = client_id,
                                                .source = source,
                                                .class = source,
                                                .next_class = source,
                                                .station = -1 };
    sim->awaited += due < sim->until;
    sim->measured->classes[source].requests += is_measured(sim, due);
    sim->row.offered.num++;
    sim->row.in_system++;
    if (class->load == DLAB_QUEUEING_NETWORK_SKIPPING) sender->due += send_period(sim, sender->class);
    return dlab_queueing_network_enter(sim, request_id);
}

/* Begin or end a pause of all stations, and schedule the opposite event. */
static int pause(simulation *sim, bool begins)
{
    /* A run with requests that hang ends only when no event is left, so the pauses must stop too. */
    if (begins && may_hang(sim) && is_draining(sim)) return DLAB_OK;
    sim->paused = begins;
    if (dlab_recording(sim->ctx)) dlab_queueing_network_show_pause(sim);
    for (station *node = sim->stations; node < sim->stations + sim->net->stations; node++)
        if (dlab_queueing_network_set_pace(sim, node, node->up ? node->speed : 0)) return sim->ctx->err.code;
    if (!begins && isinf(sim->options->pause_interval)) return DLAB_OK;
    const double wait = begins ? (double)dlab_sample_ns(&sim->pause, &sim->pause_rng)
                               : sim->options->pause_interval * 1e9 * dlab_rng_exponential(&sim->pause_rng);
    const dlab_event next = { .time = sim->events.now + dlab_to_ns(wait), .kind = begins ? RESUME : PAUSE };
    (void)dlab_schedule(&sim->events, &next, 0);
    return sim->ctx->err.code;
}

/* Schedule the next change of the fault plan, if there is one. */
static int schedule_next_fault(simulation *sim)
{
    if (sim->faults.due != INT64_MAX)
        (void)dlab_schedule(&sim->events, &(dlab_event){ .time = sim->faults.due, .kind = FAULT }, 0);
    return sim->ctx->err.code;
}

/* A fault begins or ends: bring its station into the new state. */
static int apply_fault(simulation *sim)
{
    dlab_fault_change change;
    if (!dlab_cursor_next(&sim->faults, sim->events.now, &change)) return sim->ctx->err.code;
    const dlab_node_state state = dlab_cursor_state(&sim->faults, change.node);
    station *node = &sim->stations[change.node];
    node->crashed = state.crashed;
    if (dlab_queueing_network_set_pace(sim, node, dlab_node_is_up(state) ? 1 / state.slow : 0) ||
        (node->crashed && dlab_queueing_network_fail_all(sim, node)))
        return sim->ctx->err.code;
    return schedule_next_fault(sim);
}

static int open_faults(simulation *sim)
{
    dlab_node_group names[DLAB_QUEUEING_NETWORK_STATIONS_MAX + 1];
    names[sim->net->stations] = (dlab_node_group){ NULL, 0 };
    const dlab_timeline_plan plan = { .faults = sim->options->faults,
                                      .nodes = sim->net->stations,
                                      .kinds = DLAB_KINDS_NODE,
                                      .names = names,
                                      .calm_from = sim->until };
    for (int k = 0; k < sim->net->stations; k++)
        names[k] = (dlab_node_group){ sim->net->station[k].name.text, 1 };
    return dlab_cursor_open_plan(&sim->faults, &plan, sim->ctx) ? sim->ctx->err.code
                                                                : schedule_next_fault(sim);
}

/* Emit the intervals that end by this time; at the end of the measured time, the last one too. */
static int emit_intervals(simulation *sim, int64_t time)
{
    sim->row.nodes_up = 0;
    for (int k = 0; k < sim->net->stations; k++) sim->row.nodes_up += !sim->paused && sim->stations[k].up;
    if (time >= sim->until) {
        (void)dlab_intervals_close(&sim->intervals, sim->until);
        sim->intervals.end = INT64_MAX;
    }
    while (time >= sim->intervals.end)
        if (dlab_intervals_next(&sim->intervals)) break;
    const bool is_last = sim->intervals.end > sim->until && time < sim->until;
    sim->next_row = is_last ? sim->until : sim->intervals.end;
    return sim->ctx->err.code;
}

/* Prepare the distributions and random streams, and schedule the first pause. */
static int open_samplers(simulation *sim)
{
    dlab_ctx *ctx = sim->ctx;
    const int cells = sim->net->stations * sim->net->classes;
    sim->service = dlab_alloc(ctx, (size_t)cells, sizeof *sim->service);
    sim->patience = dlab_alloc(ctx, (size_t)cells, sizeof *sim->patience);
    if (sim->service == NULL || sim->patience == NULL) return ctx->err.code;
    for (int cell = 0; cell < cells; cell++) {
        const dlab_distribution *patience = sim->net->patience[cell];
        if (dlab_sampler_init(&sim->service[cell], sim->net->service[cell], ctx->pool, 0, &ctx->arena,
                              &ctx->err) ||
            (patience != NULL &&
             dlab_sampler_init(&sim->patience[cell], patience, ctx->pool, 0, &ctx->arena, &ctx->err)))
            return ctx->err.code;
    }
    for (int class = 0; class < sim->net->classes; class ++) {
        /* An open source has no think time; its sampler draws the time between its requests. */
        const dlab_queueing_network_clients *source = &sim->net->class[class].is;
        const bool is_open = sim->net->class[class].load == DLAB_QUEUEING_NETWORK_OPEN;
        if (dlab_sampler_init(&sim->think[class], is_open ? &source->interarrival : &source->think_time,
                              ctx->pool, is_open ? 1 / source->arrival_rate : 0, &ctx->arena, &ctx->err))
            return ctx->err.code;
    }
    dlab_stream(ctx, &sim->service_rng, DLAB_PURPOSE_SERVICE, 0);
    dlab_stream(ctx, &sim->think_rng, DLAB_PURPOSE_CLIENT, 0);
    dlab_stream(ctx, &sim->route_rng, dlab_purpose_of("queueing.visits.ways"), 0);
    dlab_stream(ctx, &sim->pause_rng, DLAB_PURPOSE_PAUSE, 0);
    dlab_stream(ctx, &sim->patience_rng, DLAB_PURPOSE_PATIENCE, 0);
    if (sim->options->pause.kind < 0) return DLAB_OK;
    const dlab_event first = { .time = dlab_to_ns(sim->options->pause_start * 1e9), .kind = PAUSE };
    (void)dlab_schedule(&sim->events, &first, 0);
    return dlab_sampler_init(&sim->pause, &sim->options->pause, ctx->pool, 0, &ctx->arena, &ctx->err);
}

/* The time of the first request of a class's client with this number. Skipping clients start evenly
 * spaced. */
static int64_t first_request(simulation *sim, int32_t class, int64_t number)
{
    const dlab_queueing_network_clients *population = &sim->net->class[class].is;
    switch (sim->net->class[class].load) {
    case DLAB_QUEUEING_NETWORK_CLOSED:
        return dlab_think_first(&population->think_time, &sim->think[class], &sim->think_rng);
    case DLAB_QUEUEING_NETWORK_OPEN: return dlab_load_gap(sim->ctx, 0, draw_gap(sim, class));
    default: return dlab_to_ns((double)number * 1e9 / population->arrival_rate);
    }
}

/* Schedule the first request of every client. An open class is one source. */
static int open_clients(simulation *sim)
{
    const dlab_queueing_network_layout *net = sim->net;
    uint32_t client = 0;
    sim->clients = dlab_alloc(sim->ctx, (size_t)(net->classes + net->clients), sizeof *sim->clients);
    if (sim->clients == NULL) return sim->ctx->err.code;
    for (int32_t class = 0; class < net->classes; class ++) {
        const int32_t load = net->class[class].load;
        const int64_t count =
            load == DLAB_QUEUEING_NETWORK_OPEN ? 1 : dlab_queueing_network_clients_of(net, class);
        for (int64_t number = 0; number < count; number++, client++) {
            const int64_t first = first_request(sim, class, number);
            sim->clients[client] =
                (customer){ .due = load == DLAB_QUEUEING_NETWORK_CLOSED ? 0 : first, .class = class };
            if (dlab_recording(sim->ctx)) dlab_queueing_network_show_client(sim, class, client, true);
            if (schedule_send(sim, first, client) || dlab_step(sim->ctx, 1)) return sim->ctx->err.code;
        }
    }
    return DLAB_OK;
}

static int open_stations(simulation *sim)
{
    sim->stations = dlab_alloc(sim->ctx, (size_t)sim->net->stations, sizeof *sim->stations);
    for (int k = 0; k < sim->net->stations && sim->ctx->err.code == DLAB_OK; k++)
        (void)dlab_queueing_network_open_station(sim, k);
    return sim->ctx->err.code;
}

/* Return the time after which no new request is sent. Under overload that is the end of the measured time,
 * because the queues would only grow. If requests can be overtaken or blocked, or if limits hide an overload,
 * new requests could delay a measured one indefinitely, so the load stops at twice that time. Otherwise it
 * never stops. */
static int64_t end_of_load(const simulation *sim)
{
    bool can_starve = sim->net->limited != 0;
    for (int k = 0; k < sim->net->stations; k++) {
        const int32_t discipline = dlab_queueing_network_discipline(sim->net, k);
        can_starve |= discipline != DLAB_DISCIPLINE_PS && discipline != DLAB_DISCIPLINE_FIFO;
    }
    return sim->overloaded ? sim->until : can_starve ? dlab_later(sim->until, sim->until) : INT64_MAX;
}

static int handle_next_event(simulation *sim)
{
    dlab_event event;
    /* Without an error, must_continue has made sure that an event is left. */
    if (!dlab_next_inline(&sim->events, INT64_MAX, &event))
        return DLAB_CHECK(&sim->ctx->err, sim->ctx->err.code != DLAB_OK);
    if (event.time >= sim->next_row && emit_intervals(sim, event.time)) return sim->ctx->err.code;
    switch (event.kind) {
    case FAULT: return apply_fault(sim);
    case SEND: return send(sim, event.node);
    case LEAVE: return dlab_queueing_network_leave(sim, &sim->stations[event.node]);
    case GIVE_UP: return dlab_queueing_network_give_up(sim, event.node);
    default: return pause(sim, event.kind == PAUSE);
    }
}

/* Return true while the measured time lasts, or while a request that fell due in it can still end. */
static inline bool must_continue(simulation *sim)
{
    if (sim->awaited > 0) return sim->events.live > 0;
    return dlab_peek_inline(&sim->events) < sim->until;
}

int dlab_queueing_network_simulate(const dlab_queueing_network_layout *net,
                                   const dlab_queueing_network_run *options,
                                   dlab_queueing_network_measured *measured, dlab_ctx *ctx)
{
    simulation *sim = dlab_alloc(ctx, 1, sizeof *sim);
    if (sim == NULL) return ctx->err.code;
    if (dlab_scheduler_open(&sim->events, ctx->arena.memory, &ctx->err)) {
        dlab_scheduler_close(&sim->events);
        return ctx->err.code;
    }
    sim->net = net;
    sim->options = options;
    sim->measured = measured;
    sim->ctx = ctx;
    sim->from = dlab_ns(options->warmup);
    sim->until = dlab_ns(options->duration);
    sim->deadlock = -1;
    const double running = dlab_queueing_network_running(&options->pause, options->pause_interval, ctx->pool);
    const double added_load = fmax(1, dlab_final_load_factor(ctx, options->duration));
    sim->overloaded = dlab_queueing_network_is_overloaded(net, running / added_load);
    if (!dlab_intervals_open(&sim->intervals, ctx, NETWORK_SERIES, options->interval, &sim->row, 1) &&
        !open_stations(sim) && !open_samplers(sim) && !open_faults(sim) && !open_clients(sim)) {
        sim->last_send = end_of_load(sim);
        dlab_queueing_network_open_backlog(sim);
        while (ctx->err.code == DLAB_OK && must_continue(sim))
            if (dlab_step(ctx, 1) || handle_next_event(sim) ||
                (ctx->splitting != NULL && dlab_splitting_step(ctx, sim)))
                break;
    }
    /* Time averages cover the whole measured time, even if the last event came earlier. */
    if (sim->events.now < sim->until) sim->events.now = sim->until;
    for (int k = 0; k < net->stations && ctx->err.code == DLAB_OK; k++)
        dlab_queueing_network_measure_station(sim, &sim->stations[k]);
    measured->deadlock = sim->deadlock < sim->until ? seconds_or_nan(sim->deadlock) : NAN;
    if (ctx->err.code == DLAB_OK) (void)emit_intervals(sim, sim->until);
    ctx->fingerprint = sim->events.fingerprint;
    dlab_scheduler_close(&sim->events);
    for (int k = 0; k < net->stations && sim->stations != NULL; k++)
        if (sim->stations[k].servers.scheduler.memory != NULL)
            dlab_scheduler_close(&sim->stations[k].servers.scheduler);
    dlab_rows_free(&sim->requests, ctx->arena.memory);
    return ctx->err.code;
}
