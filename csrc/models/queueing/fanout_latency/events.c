/* Hedged and tied requests to servers with queues and faults, event by event. A copy is load like any other
 * call: it waits in the queue of another replica, and delays those behind it.
 *
 * A request lives in a slot until nothing refers to it any more: calls and copies that wait or are served,
 * its timer, and cancellations under way. */
#include <math.h>
#include <string.h>

#include <distlab/statistics.h>

#include "engine/base/assertion.h"
#include "engine/base/counts.h"
#include "models/queueing/fanout_latency/queues.h"
#include "engine/containers/pool.h"
#include "engine/sim/scheduler_inline.h"

/* Events of the same instant are handled in this order, and before arrivals. */
enum { DEPARTURE, CANCELLATION, HEDGE };
enum { ABSENT, WAITING, IN_SERVICE, GONE };
/* For `hedge_quantile`: how many latencies are remembered, and how many replies pass between two updates of
 * the quantile. */
enum { RECENT_LATENCIES = 8192, REPLIES_PER_UPDATE = 1024 };
#define NO_VISIT UINT64_MAX

/* A visit is a call or its copy. Its id holds the slot of its request, and its place within that request:
 * 2 * call for the call itself, and one more for the copy.
 * Every event carries the id of a visit; the hedging timer carries that of its request's first call. */
static inline uint64_t call_id(uint32_t slot, uint32_t call) { return (uint64_t)slot << 32 | 2 * call; }
static inline uint32_t slot_of(uint64_t id) { return (uint32_t)(id >> 32); }
static inline uint32_t place_of(uint64_t id) { return (uint32_t)id; }
static inline bool is_copy(uint64_t id) { return (id & 1) != 0; }
static inline uint64_t copy_of(uint64_t id) { return id | 1; }
static inline uint64_t twin_of(uint64_t id) { return id ^ 1; }
static inline uint64_t event_visit(const dlab_event *event) { return event->a; }

typedef struct visit {
    int64_t service, start;
    uint64_t next; /* the next visit in the server's queue */
    uint32_t server;
    uint16_t state;
    bool fails; /* its service ends in a crash */
} visit;

typedef struct request_state {
    int64_t number, arrival, common, hedge_after;
    int64_t unanswered; /* calls without a reply */
    int64_t references;
    bool is_stuck;      /* one of its visits was still at a server when the run ended */
    int64_t *latencies; /* of each call; -1: no reply yet */
    visit *visits;      /* 2 * fanout */
    uint32_t next_free;
} request_state;

typedef struct server_state {
    uint64_t head, tail, serving;
    dlab_handle departure;
} server_state;

typedef struct events {
    dlab_fanout_source source;
    dlab_fanout *fanout;
    dlab_ctx *ctx;
    dlab_scheduler scheduler;
    DLAB_POOL(request_state) requests;
    server_state *servers;
    int64_t server_count, from;
    /* Server time in ns: the total of the visits that have ended, and the time spent before the measurement
     * began. */
    double finished, spent_at_start;
    int64_t *recent; /* hedge_quantile: latencies of the latest calls; NULL: a fixed time */
    int64_t replies;
} events;

static request_state *request_of(const events *sim, uint64_t id) { return &sim->requests.rows[slot_of(id)]; }

static visit *visit_of(const events *sim, uint64_t id) { return &request_of(sim, id)->visits[place_of(id)]; }

/* Count a request with calls that crashes have left without a reply. */
static void count_unanswered(events *sim, const request_state *request)
{
    int64_t replies = 0;
    for (int64_t i = 0; i < sim->fanout->calls; i++)
        if (request->latencies[i] >= 0) request->latencies[replies++] = request->latencies[i];
    if (request->number >= sim->source.skip) {
        dlab_fanout_count_partial(sim->fanout, request->latencies, replies);
        sim->fanout->metrics->unanswered.num += request->is_stuck && replies < sim->fanout->needed;
    }
    dlab_fanout_note(sim->fanout, request->number, request->arrival, request->latencies, replies);
}

/* Drop one reference to a request; the last one frees its slot. */
static void release(events *sim, uint32_t slot)
{
    request_state *const request = &sim->requests.rows[slot];
    DLAB_ASSERT(request->references > 0);
    if (--request->references > 0) return;
    if (dlab_recording(sim->ctx))
        dlab_fanout_show_request(sim->fanout, request->number, request->arrival, request->latencies,
                                 sim->scheduler.now);
    if (request->unanswered > 0) count_unanswered(sim, request);
    dlab_pool_give(&sim->requests, next_free, slot);
}

static int schedule(events *sim, int64_t delay, uint32_t kind, uint64_t id, dlab_handle *handle)
{
    const int64_t now = sim->scheduler.now;
    if (delay > DLAB_TIME_MAX - now)
        return dlab_fail(&sim->ctx->err, DLAB_ELIMIT, "a call ends after 146 years of simulated time");
    const dlab_handle scheduled = dlab_schedule_inline(&sim->scheduler, now + delay, kind, 0, id, 0, kind);
    if (handle != NULL) *handle = scheduled;
    return sim->ctx->err.code;
}

static int emit_visit(events *sim, uint64_t id, int outcome)
{
    const request_state *const request = request_of(sim, id);
    const visit *const current = visit_of(sim, id);
    const uint32_t place = place_of(id);
    const dlab_fanout_call row = { .request = request->number,
                                   .call = place / 2,
                                   .copy = place % 2,
                                   .server = (int64_t)current->server % sim->fanout->params->replicas,
                                   .arrival = (double)request->arrival * 1e-9,
                                   .sent = place % 2 ? (double)request->hedge_after * 1e-9 : 0,
                                   .start = current->start < 0
                                                ? NAN
                                                : (double)(current->start - request->arrival) * 1e-9,
                                   .end = (double)(sim->scheduler.now - request->arrival) * 1e-9,
                                   .outcome = outcome };
    return dlab_fanout_report_call(sim->fanout, &row);
}

/* A visit ends, in service or in the queue: count its server time and emit its row. */
static int leave(events *sim, uint64_t id, int outcome)
{
    const request_state *const request = request_of(sim, id);
    visit *const current = visit_of(sim, id);
    const double time = current->start < 0 ? 0 : (double)(sim->scheduler.now - current->start);
    const bool is_free = sim->fanout->copies_are_free && is_copy(id);
    current->state = GONE;
    if (!is_free) sim->finished += time;
    if (!is_free && request->number >= sim->source.skip) sim->fanout->metrics->server_time.num += time * 1e-9;
    return sim->fanout->reports_calls ? emit_visit(sim, id, outcome) : DLAB_OK;
}

static int cancel(events *sim, uint64_t id);

/* Cancel the twin of this visit after cancel_delay. A call and its copy are each other's twins. */
static int cancel_other(events *sim, uint64_t id)
{
    const uint64_t other = twin_of(id);
    const visit *const current = visit_of(sim, other);
    const bool tied = sim->fanout->params->cancel == DLAB_CANCEL_START;
    /* Tied requests cancel only a twin that still waits; cancel = reply also stops one in service. */
    if (current->state != WAITING && (tied || current->state != IN_SERVICE)) return DLAB_OK;
    if (sim->fanout->copies_are_free && is_copy(other)) return DLAB_OK;
    if (sim->fanout->cancel_delay == 0) return cancel(sim, other);
    /* The cancellation under way keeps the request alive. */
    request_of(sim, id)->references++;
    return schedule(sim, sim->fanout->cancel_delay, CANCELLATION, other, NULL);
}

/* A server begins to serve a visit. With tied requests, this cancels the twin. */
static int start(events *sim, uint32_t server_index, uint64_t id)
{
    server_state *const server = &sim->servers[server_index];
    visit *const current = visit_of(sim, id);
    DLAB_ASSERT(server->serving == NO_VISIT);
    server->serving = id;
    current->state = IN_SERVICE;
    current->start = sim->scheduler.now;
    /* The fault timeline is known in advance, so we can compute now when the service ends, and whether it
     * ends normally or in a crash. */
    if (sim->fanout->faults != NULL) {
        const dlab_node_work work =
            dlab_timeline_attempt(sim->fanout->faults, server_index, current->start, current->service);
        current->service = work.end - current->start;
        current->fails = work.failed;
        if (work.start < 0 && current->service == 0) current->start = -1; /* the server is down already */
    }
    server->departure = (dlab_handle){ 0 };
    const bool never_ends =
        sim->fanout->faults != NULL && current->service == DLAB_TIME_MAX - sim->scheduler.now;
    if (!never_ends && schedule(sim, current->service, DEPARTURE, id, &server->departure))
        return sim->ctx->err.code;
    return sim->fanout->params->cancel == DLAB_CANCEL_START && current->start >= 0 ? cancel_other(sim, id)
                                                                                   : DLAB_OK;
}

/* The server is free: start the next visit in its queue that has not been cancelled. */
static int start_next(events *sim, uint32_t server_index)
{
    server_state *const server = &sim->servers[server_index];
    server->serving = NO_VISIT;
    while (server->head != NO_VISIT) {
        const uint64_t id = server->head;
        const visit *const current = visit_of(sim, id);
        server->head = current->next;
        if (current->state == WAITING) return start(sim, server_index, id);
        /* The visit was cancelled while it waited; only now does the queue give up its reference. */
        release(sim, slot_of(id));
    }
    return DLAB_OK;
}

/* A visit reaches a server: it starts at once or joins the queue. */
static int enqueue(events *sim, uint64_t id, uint32_t server_index, int64_t service)
{
    server_state *const server = &sim->servers[server_index];
    visit *const current = visit_of(sim, id);
    *current = (visit){
        .service = service, .start = -1, .next = NO_VISIT, .server = server_index, .state = WAITING
    };
    request_of(sim, id)->references++;
    if (server->serving == NO_VISIT) return start(sim, server_index, id);
    if (server->head == NO_VISIT) server->head = id;
    else visit_of(sim, server->tail)->next = id;
    server->tail = id;
    return DLAB_OK;
}

/* A cancellation arrives. A waiting visit stays in the queue as a dead entry, which start_next skips. */
static int cancel(events *sim, uint64_t id)
{
    visit *const current = visit_of(sim, id);
    const int state = current->state;
    if (state != WAITING && (state != IN_SERVICE || sim->fanout->params->cancel != DLAB_CANCEL_REPLY))
        return DLAB_OK;
    if (leave(sim, id, DLAB_CALL_CANCELLED) || state == WAITING) return sim->ctx->err.code;
    const dlab_handle departure = sim->servers[current->server].departure;
    if (departure.word != 0) (void)dlab_cancel_inline(&sim->scheduler, departure);
    const int code = start_next(sim, current->server);
    release(sim, slot_of(id));
    return code;
}

/* Clients send copies after a quantile of the latencies that they have measured lately. */
static void update_hedge_time(events *sim, int64_t latency)
{
    sim->recent[sim->replies++ % RECENT_LATENCIES] = latency;
    if (sim->replies % REPLIES_PER_UPDATE != 0) return;
    const int64_t samples = sim->replies < RECENT_LATENCIES ? sim->replies : RECENT_LATENCIES;
    const int64_t rank = (int64_t)dlab_count_times((double)samples, sim->fanout->params->hedge_quantile);
    sim->fanout->hedge_after =
        dlab_value_of_rank(sim->recent, (size_t)samples, (size_t)(rank < samples ? rank + 1 : samples));
}

/* The service of a visit ends. Whichever of a call and its copy replies first sets the latency of the
 * call. */
static int depart(events *sim, uint64_t id)
{
    request_state *const request = request_of(sim, id);
    const uint32_t server_index = visit_of(sim, id)->server;
    const uint32_t call = place_of(id) / 2;
    const bool fails = visit_of(sim, id)->fails;
    const bool is_first_reply = !fails && request->latencies[call] < 0;
    /* Only the planted bug of free copies serves a visit without occupying its server. */
    const bool holds_no_server = sim->servers[server_index].serving != id;
    if (leave(sim, id, fails ? DLAB_CALL_FAILED : is_first_reply ? DLAB_CALL_FIRST : DLAB_CALL_LATE))
        return sim->ctx->err.code;
    if (is_first_reply) {
        request->latencies[call] = sim->scheduler.now - request->arrival;
        if (sim->recent != NULL) update_hedge_time(sim, request->latencies[call]);
        if (sim->fanout->params->cancel == DLAB_CANCEL_REPLY && cancel_other(sim, id))
            return sim->ctx->err.code;
        if (--request->unanswered == 0) {
            if (request->number >= sim->source.skip) dlab_fanout_count(sim->fanout, request->latencies);
            dlab_fanout_note(sim->fanout, request->number, request->arrival, request->latencies,
                             sim->fanout->calls);
        }
    }
    if (!holds_no_server && start_next(sim, server_index)) return sim->ctx->err.code;
    release(sim, slot_of(id));
    return DLAB_OK;
}

/* Send a copy of a call to another replica of its shard. */
static int send_copy(events *sim, uint64_t id)
{
    const request_state *const request = request_of(sim, id);
    const visit *const original = visit_of(sim, id);
    const int64_t replicas = sim->fanout->params->replicas, now = sim->scheduler.now;
    const int64_t own_replica = original->server % replicas;
    const int64_t replica = dlab_fanout_choose_other(sim->fanout, own_replica);
    const uint32_t server_index = (uint32_t)(original->server - own_replica + replica);
    const int64_t service =
        dlab_fanout_slowed(sim->fanout, dlab_fanout_draw_copy(sim->fanout, request->common), replica);
    if (request->number >= sim->source.skip) sim->fanout->metrics->extra_load.num++;
    if (sim->fanout->copies_are_free) {
        *visit_of(sim, copy_of(id)) =
            (visit){ .service = service, .start = now, .server = server_index, .state = IN_SERVICE };
        request_of(sim, id)->references++;
        return schedule(sim, service, DEPARTURE, copy_of(id), NULL);
    }
    /* With tied requests, a call cancels its copy when it starts. If the original is in service, its
     * cancellation is therefore already under way or has arrived. */
    const bool started = sim->fanout->params->cancel == DLAB_CANCEL_START && original->state == IN_SERVICE;
    const int64_t time_in_service = now - original->start;
    if (started &&
        time_in_service >= sim->fanout->cancel_delay) { /* the cancellation was there before the copy */
        *visit_of(sim, copy_of(id)) = (visit){ .start = -1, .server = server_index, .state = WAITING };
        return leave(sim, copy_of(id), DLAB_CALL_CANCELLED);
    }
    if (enqueue(sim, copy_of(id), server_index, service) || !started) return sim->ctx->err.code;
    request_of(sim, id)->references++;
    return schedule(sim, sim->fanout->cancel_delay - time_in_service, CANCELLATION, copy_of(id), NULL);
}

/* The hedging timer of a request fires: send a copy of each call that has no reply yet. */
static int hedge(events *sim, uint32_t slot)
{
    const request_state *const request = &sim->requests.rows[slot];
    const bool done = sim->fanout->calls - request->unanswered >=
                      sim->fanout->needed; /* if so, the other calls need no copies */
    for (int64_t i = 0, missing_seen = 0, missing = done ? 0 : request->unanswered; missing_seen < missing;
         i++) {
        if (request->latencies[i] >= 0) continue;
        missing_seen++;
        if (dlab_fanout_spend(sim->fanout) && send_copy(sim, call_id(slot, (uint32_t)i)))
            return sim->ctx->err.code;
    }
    release(sim, slot);
    return DLAB_OK;
}

/* Take a free slot for a request; NULL with the context's error set. */
static request_state *new_request(events *sim, uint32_t *slot)
{
    const size_t calls = (size_t)sim->fanout->calls;
    *slot = dlab_pool_take(&sim->requests, next_free, sim->ctx->arena.memory, &sim->ctx->err);
    if (*slot == DLAB_NO_ROW) return NULL;
    request_state *const request = &sim->requests.rows[*slot];
    if (request->visits != NULL) return request; /* a used slot keeps its arrays */
    request->latencies = dlab_alloc(sim->ctx, calls, sizeof *request->latencies);
    request->visits =
        request->latencies != NULL ? dlab_alloc(sim->ctx, 2 * calls, sizeof *request->visits) : NULL;
    return request->visits != NULL ? request : NULL;
}

/* A request arrives: send its calls, and start its hedging timer. */
static int arrive(events *sim)
{
    const int64_t calls = sim->fanout->calls, replicas = sim->fanout->params->replicas;
    uint32_t slot;
    request_state *const request = new_request(sim, &slot);
    if (request == NULL) return sim->ctx->err.code;
    request->number = sim->source.arrived;
    request->arrival = sim->scheduler.now;
    request->unanswered = calls;
    request->is_stuck = false;
    request->references = 1; /* the hedging timer holds this reference */
    request->hedge_after = sim->fanout->hedge_after;
    /* `latencies` holds the service times until each call is sent. */
    dlab_fanout_draw(sim->fanout, request->latencies, &request->common);
    dlab_fanout_earn(sim->fanout);
    for (int64_t i = 0; i < calls; i++) {
        const int64_t service = request->latencies[i];
        const uint64_t id = call_id(slot, (uint32_t)i);
        const int64_t replica = dlab_fanout_choose(sim->fanout);
        const uint32_t server_index = (uint32_t)(i * replicas + replica);
        request->latencies[i] = -1;
        visit_of(sim, copy_of(id))->state = ABSENT;
        if (enqueue(sim, id, server_index, dlab_fanout_slowed(sim->fanout, service, replica)))
            return sim->ctx->err.code;
    }
    if (request->hedge_after <= DLAB_TIME_MAX - sim->scheduler.now)
        return schedule(sim, request->hedge_after, HEDGE, call_id(slot, 0), NULL);
    release(sim, slot);
    return DLAB_OK;
}

/* Server time spent until now, services under way included. */
static double server_time_spent(const events *sim)
{
    double sum = sim->finished;
    for (int64_t i = 0; i < sim->server_count; i++)
        if (sim->servers[i].serving != NO_VISIT)
            sum += (double)(sim->scheduler.now - visit_of(sim, sim->servers[i].serving)->start);
    return sum;
}

/* Advance to the next arrival and handle it. Utilisation is measured from the first measured arrival to
 * the last. */
static int next_request(events *sim)
{
    dlab_advance(&sim->scheduler, sim->source.next, HEDGE + 1, 0);
    if (sim->source.arrived == sim->source.skip) {
        sim->from = sim->scheduler.now;
        sim->spent_at_start = server_time_spent(sim);
    }
    if (sim->source.arrived == sim->fanout->params->jobs - 1) {
        sim->fanout->metrics->busy.den = (double)(sim->scheduler.now - sim->from) * (double)sim->server_count;
        sim->fanout->metrics->busy.num =
            fmin(server_time_spent(sim) - sim->spent_at_start, sim->fanout->metrics->busy.den);
    }
    if (arrive(sim)) return sim->ctx->err.code;
    if (++sim->source.arrived < sim->fanout->params->jobs) return dlab_fanout_next_arrival(&sim->source);
    sim->source.next = INT64_MAX;
    return DLAB_OK;
}

static int run_events(events *sim)
{
    dlab_event event;
    for (;;) {
        if (dlab_step(sim->ctx, (sim->scheduler.fired & 7) == 0)) return sim->ctx->err.code;
        if (sim->source.next < dlab_peek_inline(&sim->scheduler)) {
            if (next_request(sim)) return sim->ctx->err.code;
            continue;
        }
        if (!dlab_next_inline(&sim->scheduler, INT64_MAX, &event)) return sim->ctx->err.code;
        if (event.kind == DEPARTURE) (void)depart(sim, event_visit(&event));
        if (event.kind == HEDGE) (void)hedge(sim, slot_of(event_visit(&event)));
        if (event.kind == CANCELLATION) {
            (void)cancel(sim, event_visit(&event));
            release(sim, slot_of(event_visit(&event)));
        }
        if (sim->ctx->err.code) return sim->ctx->err.code;
    }
}

/* After the last event, end the visits at servers that are paused for good. */
static void abandon_visits(events *sim)
{
    for (server_state *server = sim->servers; server < sim->servers + sim->server_count; server++) {
        if (server->serving == NO_VISIT) continue;
        visit_of(sim, server->serving)->next = server->head;
        for (uint64_t id = server->serving, next; id != NO_VISIT && !sim->ctx->err.code; id = next) {
            next = visit_of(sim, id)->next;
            if (visit_of(sim, id)->state != GONE) {
                request_of(sim, id)->is_stuck = true;
                (void)leave(sim, id, DLAB_CALL_FAILED);
            }
            release(sim, slot_of(id));
        }
    }
}

int dlab_fanout_by_events(dlab_fanout *fanout)
{
    events sim = { .fanout = fanout,
                   .ctx = fanout->ctx,
                   .server_count = fanout->calls * fanout->params->replicas };
    sim.servers = dlab_alloc(fanout->ctx, (size_t)sim.server_count, sizeof *sim.servers);
    if (!isinf(fanout->params->hedge_quantile))
        sim.recent = dlab_alloc(fanout->ctx, RECENT_LATENCIES, sizeof *sim.recent);
    if (fanout->ctx->err.code || dlab_fanout_source_open(&sim.source, fanout) ||
        dlab_fanout_next_arrival(&sim.source))
        return fanout->ctx->err.code;
    for (int64_t i = 0; i < sim.server_count; i++) sim.servers[i].head = sim.servers[i].serving = NO_VISIT;
    if (dlab_scheduler_open(&sim.scheduler, fanout->ctx->arena.memory, &fanout->ctx->err) == DLAB_OK &&
        run_events(&sim) == DLAB_OK)
        abandon_visits(&sim);
    fanout->ctx->fingerprint = sim.scheduler.fingerprint;
    dlab_scheduler_close(&sim.scheduler);
    dlab_rows_free(&sim.requests, fanout->ctx->arena.memory);
    return fanout->ctx->err.code;
}
