/* Hedged and tied requests to servers with queues and faults, event by event. A copy is load like any other
 * call: it waits in the queue of another replica, and delays those behind it.
 *
 * A request lives in a slot until nothing refers to it any more: calls and copies that wait or are served,
 * its timer, and cancellations under way. */
#include <math.h>
#include <string.h>

#include <distlab/statistics.h>

#include "engine/base/counts.h"
#include "models/queueing/fanout_latency/queues.h"
#include "engine/containers/pool.h"
#include "engine/sim/scheduler_inline.h"

enum { DEPARTURE, CANCELLATION, HEDGE }; /* at one instant in this order, and before arrivals */
enum { ABSENT, WAITING, IN_SERVICE, GONE };
/* For hedge_quantile: the latencies that are remembered, and the replies between two updates of the
 * quantile. */
enum { RECENT = 8192, REFRESH = 1024 };
#define NO_VISIT UINT64_MAX

/* A visit is a call or its copy. Its id holds the slot of its request and its place there, 2 * call + copy.
 * Every event carries the id of a visit; the hedging timer carries that of its request's first call. */
static inline uint64_t call_id(uint32_t slot, uint32_t call) { return (uint64_t)slot << 32 | 2 * call; }
static inline uint32_t slot_of(uint64_t id) { return (uint32_t)(id >> 32); }
static inline uint32_t place_of(uint64_t id) { return (uint32_t)id; }
static inline bool is_copy(uint64_t id) { return (id & 1) != 0; }
static inline uint64_t copy_of(uint64_t id) { return id | 1; }
static inline uint64_t twin_of(uint64_t id) { return id ^ 1; }
static inline uint64_t event_visit(const dlab_event *e) { return e->a; }

typedef struct visit {
    int64_t service, start;
    uint64_t next; /* behind it in the queue */
    uint32_t server;
    uint16_t state;
    bool fails; /* its service ends in a crash */
} visit;

typedef struct request_state {
    int64_t number, arrival, common, hedge_after;
    int64_t unanswered; /* calls without a reply */
    int64_t references;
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
    /* server time of the visits that have ended; server time at the start of the measurement */
    double finished, before;
    int64_t *recent; /* hedge_quantile: latencies of the latest calls; NULL: a fixed time */
    int64_t replies;
} events;

static request_state *request_of(const events *v, uint64_t id) { return &v->requests.rows[slot_of(id)]; }

static visit *visit_of(const events *v, uint64_t id) { return &request_of(v, id)->visits[place_of(id)]; }

/* Count a request with calls that crashes have left without a reply. */
static void count_unanswered(events *v, const request_state *r)
{
    int64_t replies = 0;
    for (int64_t i = 0; i < v->fanout->calls; i++)
        if (r->latencies[i] >= 0) r->latencies[replies++] = r->latencies[i];
    if (r->number >= v->source.skip) dlab_fanout_count_partial(v->fanout, r->latencies, replies);
    dlab_fanout_note(v->fanout, r->number, r->arrival, r->latencies, replies);
}

/* Drop one reference to a request; the last one frees its slot. */
static void release(events *v, uint32_t slot)
{
    request_state *const r = &v->requests.rows[slot];
    if (--r->references > 0) return;
    if (dlab_recording(v->ctx))
        dlab_fanout_show_request(v->fanout, r->number, r->arrival, r->latencies, v->scheduler.now);
    if (r->unanswered > 0) count_unanswered(v, r);
    dlab_pool_give(&v->requests, next_free, slot);
}

static int schedule(events *v, int64_t delay, uint32_t kind, uint64_t id, dlab_handle *handle)
{
    const int64_t now = v->scheduler.now;
    if (delay > DLAB_TIME_MAX - now)
        return dlab_fail(&v->ctx->err, DLAB_ELIMIT, "a call ends after 146 years of simulated time");
    const dlab_handle h = dlab_schedule_inline(&v->scheduler, now + delay, kind, 0, id, 0, kind);
    if (handle != NULL) *handle = h;
    return v->ctx->err.code;
}

static int emit_visit(events *v, uint64_t id, int outcome)
{
    const request_state *const r = request_of(v, id);
    const visit *const c = visit_of(v, id);
    const uint32_t place = place_of(id);
    const dlab_fanout_call row = { .request = r->number,
                                   .call = place / 2,
                                   .copy = place % 2,
                                   .server = (int64_t)c->server % v->fanout->params->replicas,
                                   .arrival = (double)r->arrival * 1e-9,
                                   .sent = place % 2 ? (double)r->hedge_after * 1e-9 : 0,
                                   .start = c->start < 0 ? NAN : (double)(c->start - r->arrival) * 1e-9,
                                   .end = (double)(v->scheduler.now - r->arrival) * 1e-9,
                                   .outcome = outcome };
    return dlab_fanout_report_call(v->fanout, &row);
}

/* A visit ends, in service or in the queue: count its server time and emit its row. */
static int leave(events *v, uint64_t id, int outcome)
{
    const request_state *const r = request_of(v, id);
    visit *const c = visit_of(v, id);
    const double time = c->start < 0 ? 0 : (double)(v->scheduler.now - c->start);
    const bool free = v->fanout->copies_are_free && is_copy(id);
    c->state = GONE;
    if (!free) v->finished += time;
    if (!free && r->number >= v->source.skip) v->fanout->metrics->server_time.num += time * 1e-9;
    return v->fanout->reports_calls ? emit_visit(v, id, outcome) : DLAB_OK;
}

static int cancel(events *v, uint64_t id);

/* Cancel the twin of this visit, after cancel_delay. */
static int cancel_other(events *v, uint64_t id)
{
    const uint64_t other = twin_of(id);
    const visit *const c = visit_of(v, other);
    const bool tied = v->fanout->params->cancel == DLAB_CANCEL_START;
    if (c->state != WAITING && (tied || c->state != IN_SERVICE)) return DLAB_OK;
    if (v->fanout->copies_are_free && is_copy(other)) return DLAB_OK;
    if (v->fanout->cancel_delay == 0) return cancel(v, other);
    request_of(v, id)->references++;
    return schedule(v, v->fanout->cancel_delay, CANCELLATION, other, NULL);
}

static int start(events *v, uint32_t index, uint64_t id)
{
    server_state *const s = &v->servers[index];
    visit *const c = visit_of(v, id);
    s->serving = id;
    c->state = IN_SERVICE;
    c->start = v->scheduler.now;
    if (v->fanout->faults != NULL) {
        const dlab_node_work work = dlab_timeline_attempt(v->fanout->faults, index, c->start, c->service);
        c->service = work.end - c->start;
        c->fails = work.failed;
        if (work.start < 0 && c->service == 0) c->start = -1; /* the server is down already */
    }
    if (schedule(v, c->service, DEPARTURE, id, &s->departure)) return v->ctx->err.code;
    return v->fanout->params->cancel == DLAB_CANCEL_START && c->start >= 0 ? cancel_other(v, id) : DLAB_OK;
}

/* The server is free: start the next visit in its queue that has not been cancelled. */
static int start_next(events *v, uint32_t index)
{
    server_state *const s = &v->servers[index];
    s->serving = NO_VISIT;
    while (s->head != NO_VISIT) {
        const uint64_t id = s->head;
        const visit *const c = visit_of(v, id);
        s->head = c->next;
        if (c->state == WAITING) return start(v, index, id);
        release(v, slot_of(id));
    }
    return DLAB_OK;
}

static int enqueue(events *v, uint64_t id, uint32_t index, int64_t service)
{
    server_state *const s = &v->servers[index];
    visit *const c = visit_of(v, id);
    *c = (visit){ .service = service, .start = -1, .next = NO_VISIT, .server = index, .state = WAITING };
    request_of(v, id)->references++;
    if (s->serving == NO_VISIT) return start(v, index, id);
    if (s->head == NO_VISIT) s->head = id;
    else visit_of(v, s->tail)->next = id;
    s->tail = id;
    return DLAB_OK;
}

/* A cancellation arrives. A waiting visit stays in the queue as a dead entry, which start_next skips. */
static int cancel(events *v, uint64_t id)
{
    visit *const c = visit_of(v, id);
    const int state = c->state;
    if (state != WAITING && (state != IN_SERVICE || v->fanout->params->cancel != DLAB_CANCEL_REPLY))
        return DLAB_OK;
    if (leave(v, id, DLAB_CALL_CANCELLED) || state == WAITING) return v->ctx->err.code;
    (void)dlab_cancel_inline(&v->scheduler, v->servers[c->server].departure);
    const int code = start_next(v, c->server);
    release(v, slot_of(id));
    return code;
}

/* Clients send copies after a quantile of the latencies that they have measured lately. */
static void update_hedge_time(events *v, int64_t latency)
{
    v->recent[v->replies++ % RECENT] = latency;
    if (v->replies % REFRESH != 0) return;
    const int64_t n = v->replies < RECENT ? v->replies : RECENT;
    const int64_t rank = (int64_t)dlab_count_times((double)n, v->fanout->params->hedge_quantile);
    v->fanout->hedge_after = dlab_value_of_rank(v->recent, (size_t)n, (size_t)(rank < n ? rank + 1 : n));
}

static int depart(events *v, uint64_t id)
{
    request_state *const r = request_of(v, id);
    const uint32_t index = visit_of(v, id)->server, call = place_of(id) / 2;
    const bool fails = visit_of(v, id)->fails, first = !fails && r->latencies[call] < 0;
    const bool ghost = v->servers[index].serving != id;
    if (leave(v, id, fails ? DLAB_CALL_FAILED : first ? DLAB_CALL_FIRST : DLAB_CALL_LATE))
        return v->ctx->err.code;
    if (first) {
        r->latencies[call] = v->scheduler.now - r->arrival;
        if (v->recent != NULL) update_hedge_time(v, r->latencies[call]);
        if (v->fanout->params->cancel == DLAB_CANCEL_REPLY && cancel_other(v, id)) return v->ctx->err.code;
        if (--r->unanswered == 0) {
            if (r->number >= v->source.skip) dlab_fanout_count(v->fanout, r->latencies);
            dlab_fanout_note(v->fanout, r->number, r->arrival, r->latencies, v->fanout->calls);
        }
    }
    if (!ghost && start_next(v, index)) return v->ctx->err.code;
    release(v, slot_of(id));
    return DLAB_OK;
}

static int send_copy(events *v, uint64_t id)
{
    const request_state *const r = request_of(v, id);
    const visit *const own = visit_of(v, id);
    const int64_t replicas = v->fanout->params->replicas, now = v->scheduler.now;
    const int64_t own_replica = own->server % replicas;
    const int64_t replica = dlab_fanout_choose_other(v->fanout, own_replica);
    const uint32_t index = (uint32_t)(own->server - own_replica + replica);
    const int64_t service =
        dlab_fanout_slowed(v->fanout, dlab_fanout_draw_copy(v->fanout, r->common), replica);
    if (r->number >= v->source.skip) v->fanout->metrics->extra_load.num++;
    if (v->fanout->copies_are_free) {
        *visit_of(v, copy_of(id)) =
            (visit){ .service = service, .start = now, .server = index, .state = IN_SERVICE };
        request_of(v, id)->references++;
        return schedule(v, service, DEPARTURE, copy_of(id), NULL);
    }
    const bool started = v->fanout->params->cancel == DLAB_CANCEL_START && own->state == IN_SERVICE;
    const int64_t since = now - own->start;
    if (started && since >= v->fanout->cancel_delay) { /* the cancellation was there before the copy */
        *visit_of(v, copy_of(id)) = (visit){ .start = -1, .server = index, .state = WAITING };
        return leave(v, copy_of(id), DLAB_CALL_CANCELLED);
    }
    if (enqueue(v, copy_of(id), index, service) || !started) return v->ctx->err.code;
    request_of(v, id)->references++;
    return schedule(v, v->fanout->cancel_delay - since, CANCELLATION, copy_of(id), NULL);
}

/* The hedging timer of a request fires: send a copy of each call that has no reply yet. */
static int hedge(events *v, uint32_t slot)
{
    const request_state *const r = &v->requests.rows[slot];
    const bool done =
        v->fanout->calls - r->unanswered >= v->fanout->needed; /* then nobody waits for the others */
    for (int64_t i = 0, seen = 0, missing = done ? 0 : r->unanswered; seen < missing; i++) {
        if (r->latencies[i] >= 0) continue;
        seen++;
        if (dlab_fanout_spend(v->fanout) && send_copy(v, call_id(slot, (uint32_t)i))) return v->ctx->err.code;
    }
    release(v, slot);
    return DLAB_OK;
}

static request_state *new_request(events *v, uint32_t *slot)
{
    const size_t n = (size_t)v->fanout->calls;
    *slot = dlab_pool_take(&v->requests, next_free, v->ctx->arena.memory, &v->ctx->err);
    if (*slot == DLAB_NO_ROW) return NULL;
    request_state *const r = &v->requests.rows[*slot];
    if (r->visits != NULL) return r; /* a used slot keeps its arrays */
    r->latencies = dlab_alloc(v->ctx, n, sizeof *r->latencies);
    r->visits = r->latencies != NULL ? dlab_alloc(v->ctx, 2 * n, sizeof *r->visits) : NULL;
    return r->visits != NULL ? r : NULL;
}

static int arrive(events *v)
{
    const int64_t n = v->fanout->calls, replicas = v->fanout->params->replicas;
    uint32_t slot;
    request_state *const r = new_request(v, &slot);
    if (r == NULL) return v->ctx->err.code;
    r->number = v->source.arrived;
    r->arrival = v->scheduler.now;
    r->unanswered = n;
    r->references = 1; /* its timer */
    r->hedge_after = v->fanout->hedge_after;
    dlab_fanout_draw(v->fanout, r->latencies, &r->common);
    dlab_fanout_earn(v->fanout);
    for (int64_t i = 0; i < n; i++) {
        const int64_t service = r->latencies[i];
        const uint64_t id = call_id(slot, (uint32_t)i);
        const int64_t replica = dlab_fanout_choose(v->fanout);
        const uint32_t index = (uint32_t)(i * replicas + replica);
        r->latencies[i] = -1;
        visit_of(v, copy_of(id))->state = ABSENT;
        if (enqueue(v, id, index, dlab_fanout_slowed(v->fanout, service, replica))) return v->ctx->err.code;
    }
    if (r->hedge_after <= DLAB_TIME_MAX - v->scheduler.now)
        return schedule(v, r->hedge_after, HEDGE, call_id(slot, 0), NULL);
    release(v, slot);
    return DLAB_OK;
}

/* Server time spent until now, services under way included. */
static double spent(const events *v)
{
    double sum = v->finished;
    for (int64_t i = 0; i < v->server_count; i++)
        if (v->servers[i].serving != NO_VISIT)
            sum += (double)(v->scheduler.now - visit_of(v, v->servers[i].serving)->start);
    return sum;
}

static int next_request(events *v)
{
    dlab_advance(&v->scheduler, v->source.next, HEDGE + 1, 0);
    if (v->source.arrived == v->source.skip) {
        v->from = v->scheduler.now;
        v->before = spent(v);
    }
    if (v->source.arrived == v->fanout->params->jobs - 1) {
        v->fanout->metrics->busy.den = (double)(v->scheduler.now - v->from) * (double)v->server_count;
        v->fanout->metrics->busy.num = fmin(spent(v) - v->before, v->fanout->metrics->busy.den);
    }
    if (arrive(v)) return v->ctx->err.code;
    if (++v->source.arrived < v->fanout->params->jobs) return dlab_fanout_next_arrival(&v->source);
    v->source.next = INT64_MAX;
    return DLAB_OK;
}

static int run_events(events *v)
{
    dlab_event e;
    for (;;) {
        if (dlab_step(v->ctx, (v->scheduler.fired & 7) == 0)) return v->ctx->err.code;
        if (v->source.next < dlab_peek_inline(&v->scheduler)) {
            if (next_request(v)) return v->ctx->err.code;
            continue;
        }
        if (!dlab_next_inline(&v->scheduler, INT64_MAX, &e)) return v->ctx->err.code;
        if (e.kind == DEPARTURE) (void)depart(v, event_visit(&e));
        if (e.kind == HEDGE) (void)hedge(v, slot_of(event_visit(&e)));
        if (e.kind == CANCELLATION) {
            (void)cancel(v, event_visit(&e));
            release(v, slot_of(event_visit(&e)));
        }
        if (v->ctx->err.code) return v->ctx->err.code;
    }
}

int dlab_fanout_by_events(dlab_fanout *f)
{
    events v = { .fanout = f, .ctx = f->ctx, .server_count = f->calls * f->params->replicas };
    v.servers = dlab_alloc(f->ctx, (size_t)v.server_count, sizeof *v.servers);
    if (!isinf(f->params->hedge_quantile)) v.recent = dlab_alloc(f->ctx, RECENT, sizeof *v.recent);
    if (f->ctx->err.code || dlab_fanout_source_open(&v.source, f) || dlab_fanout_next_arrival(&v.source))
        return f->ctx->err.code;
    for (int64_t i = 0; i < v.server_count; i++) v.servers[i].head = v.servers[i].serving = NO_VISIT;
    if (dlab_scheduler_open(&v.scheduler, f->ctx->arena.memory, &f->ctx->err) == DLAB_OK)
        (void)run_events(&v);
    f->ctx->fingerprint = v.scheduler.fingerprint;
    dlab_scheduler_close(&v.scheduler);
    dlab_rows_free(&v.requests, f->ctx->arena.memory);
    return f->ctx->err.code;
}
