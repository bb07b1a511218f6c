/* Hedged and tied requests to servers with queues, event by event. A copy is load like any other call: it
 * waits in the queue of another replica, and delays those behind it.
 *
 * A request lives in a slot until nothing refers to it any more: calls and copies that wait or are served,
 * its timer, and cancellations under way. */
#include <math.h>
#include <string.h>

#include <distlab/statistics.h>

#include "models/queueing/fanout_latency/queues.h"
#include "engine/sim/scheduler_inline.h"

enum { DEPARTURE, CANCELLATION, HEDGE }; /* at one instant in this order, and before arrivals */
enum { ABSENT, WAITING, IN_SERVICE, GONE };
enum {
    RECENT = 8192,
    REFRESH = 1024
}; /* hedge_quantile: latencies remembered, and how often they are read */
#define NOBODY UINT64_MAX

/* A call or its copy is named by the slot of its request and its place there: 2 * call + copy. */
static uint64_t name_of(uint32_t slot, uint32_t place) { return (uint64_t)slot << 32 | place; }

typedef struct visit {
    int64_t service, start;
    uint64_t next; /* behind it in the queue */
    uint32_t server;
    int state;
} visit;

typedef struct events_request {
    int64_t number, arrival, common, hedge_after;
    int64_t unanswered; /* calls without a reply */
    int64_t references;
    int64_t *latencies; /* of each call; -1: no reply yet */
    visit *visits;      /* 2 * fanout */
    uint32_t next_free;
} events_request;

typedef struct events_server {
    uint64_t head, tail, serving;
    dlab_handle departure;
} events_server;

typedef struct events {
    dlab_fanout_door door;
    dlab_fanout *f;
    dlab_ctx *ctx;
    dlab_scheduler scheduler;
    events_request **requests;
    uint32_t count, capacity, free_slot;
    events_server *servers;
    int64_t server_count, from;
    double finished, before; /* server time of all that left a server; when the measurement began */
    int64_t *recent;         /* hedge_quantile: latencies of the latest calls; NULL: a fixed time */
    int64_t replies;
} events;

static visit *visit_of(const events *v, uint64_t name)
{
    return &v->requests[name >> 32]->visits[(uint32_t)name];
}

static void release(events *v, uint32_t slot)
{
    events_request *const r = v->requests[slot];
    if (--r->references > 0) return;
    r->next_free = v->free_slot;
    v->free_slot = slot;
}

static int plan(events *v, int64_t delay, uint32_t kind, uint64_t name, dlab_handle *handle)
{
    const int64_t now = v->scheduler.now;
    if (delay > DLAB_TIME_MAX - now)
        return dlab_fail(&v->ctx->err, DLAB_ELIMIT, "a call ends after 146 years of simulated time");
    const dlab_handle h = dlab_schedule_inline(&v->scheduler, now + delay, kind, 0, name, 0, kind);
    if (handle != NULL) *handle = h;
    return v->ctx->err.code;
}

/* --- Servers and their queues --------------------------------------------------------------- */

static int tell(events *v, uint64_t name, int outcome)
{
    const events_request *const r = v->requests[name >> 32];
    const visit *const c = visit_of(v, name);
    const uint32_t place = (uint32_t)name;
    const dlab_fanout_call row = { .request = r->number,
                                   .call = place / 2,
                                   .copy = place % 2,
                                   .server = (int64_t)c->server % v->f->p->replicas,
                                   .arrival = (double)r->arrival * 1e-9,
                                   .sent = place % 2 ? (double)r->hedge_after * 1e-9 : 0,
                                   .start = c->start < 0 ? NAN : (double)(c->start - r->arrival) * 1e-9,
                                   .end = (double)(v->scheduler.now - r->arrival) * 1e-9,
                                   .outcome = outcome };
    return dlab_emit(v->ctx, DLAB_FANOUT_CALLS_TABLE, &row);
}

/* It leaves its server, or its place in the queue. */
static int leave(events *v, uint64_t name, int outcome)
{
    const events_request *const r = v->requests[name >> 32];
    visit *const c = visit_of(v, name);
    const double time = c->start < 0 ? 0 : (double)(v->scheduler.now - c->start);
    const bool free = v->f->copies_are_free && (name & 1) != 0;
    c->state = GONE;
    if (!free) v->finished += time;
    if (!free && r->number >= v->door.skip) v->f->m->server_time.num += time * 1e-9;
    return dlab_wants(v->ctx, DLAB_FANOUT_CALLS_TABLE) ? tell(v, name, outcome) : DLAB_OK;
}

static int cancel(events *v, uint64_t name);

/* Cancel the other one of two, when the message gets there. */
static int cancel_other(events *v, uint64_t name)
{
    const uint64_t other = name ^ 1;
    const visit *const c = visit_of(v, other);
    const bool tied = v->f->p->cancel == DLAB_CANCEL_START;
    if (c->state != WAITING && (tied || c->state != IN_SERVICE)) return DLAB_OK;
    if (v->f->copies_are_free && (other & 1) != 0) return DLAB_OK;
    if (v->f->cancel_delay == 0) return cancel(v, other);
    v->requests[name >> 32]->references++;
    return plan(v, v->f->cancel_delay, CANCELLATION, other, NULL);
}

static int start(events *v, uint32_t index, uint64_t name)
{
    events_server *const s = &v->servers[index];
    visit *const c = visit_of(v, name);
    s->serving = name;
    c->state = IN_SERVICE;
    c->start = v->scheduler.now;
    if (plan(v, c->service, DEPARTURE, name, &s->departure)) return v->ctx->err.code;
    return v->f->p->cancel == DLAB_CANCEL_START ? cancel_other(v, name) : DLAB_OK;
}

/* The server is free: take the next one that was not cancelled meanwhile. */
static int start_next(events *v, uint32_t index)
{
    events_server *const s = &v->servers[index];
    s->serving = NOBODY;
    while (s->head != NOBODY) {
        const uint64_t name = s->head;
        const visit *const c = visit_of(v, name);
        s->head = c->next;
        if (c->state == WAITING) return start(v, index, name);
        release(v, (uint32_t)(name >> 32));
    }
    return DLAB_OK;
}

static int enqueue(events *v, uint64_t name, uint32_t index, int64_t service)
{
    events_server *const s = &v->servers[index];
    visit *const c = visit_of(v, name);
    *c = (visit){ .service = service, .start = -1, .next = NOBODY, .server = index, .state = WAITING };
    v->requests[name >> 32]->references++;
    if (s->serving == NOBODY) return start(v, index, name);
    if (s->head == NOBODY) s->head = name;
    else visit_of(v, s->tail)->next = name;
    s->tail = name;
    return DLAB_OK;
}

/* The cancellation has arrived. Who waits keeps the place in the queue until its turn, as a dead entry. */
static int cancel(events *v, uint64_t name)
{
    visit *const c = visit_of(v, name);
    const int state = c->state;
    if (state != WAITING && (state != IN_SERVICE || v->f->p->cancel != DLAB_CANCEL_REPLY)) return DLAB_OK;
    if (leave(v, name, DLAB_CALL_CANCELLED) || state == WAITING) return v->ctx->err.code;
    (void)dlab_cancel_inline(&v->scheduler, v->servers[c->server].departure);
    const int code = start_next(v, c->server);
    release(v, (uint32_t)(name >> 32));
    return code;
}

/* --- Requests ------------------------------------------------------------------------------- */

/* Clients send copies after a quantile of the latencies that they have measured lately. */
static void learn(events *v, int64_t latency)
{
    v->recent[v->replies++ % RECENT] = latency;
    if (v->replies % REFRESH != 0) return;
    const int64_t n = v->replies < RECENT ? v->replies : RECENT;
    const int64_t rank = (int64_t)(v->f->p->hedge_quantile * (double)n);
    v->f->hedge_after = dlab_value_of_rank(v->recent, (size_t)n, (size_t)(rank < n ? rank + 1 : n));
}

static int depart(events *v, uint64_t name)
{
    events_request *const r = v->requests[name >> 32];
    const uint32_t index = visit_of(v, name)->server, call = (uint32_t)name / 2;
    const bool first = r->latencies[call] < 0, ghost = v->servers[index].serving != name;
    if (leave(v, name, first ? DLAB_CALL_FIRST : DLAB_CALL_LATE)) return v->ctx->err.code;
    if (first) {
        r->latencies[call] = v->scheduler.now - r->arrival;
        if (v->recent != NULL) learn(v, r->latencies[call]);
        if (v->f->p->cancel == DLAB_CANCEL_REPLY && cancel_other(v, name)) return v->ctx->err.code;
        if (--r->unanswered == 0 && r->number >= v->door.skip) dlab_fanout_count(v->f, r->latencies);
    }
    if (!ghost && start_next(v, index)) return v->ctx->err.code;
    release(v, (uint32_t)(name >> 32));
    return DLAB_OK;
}

static int send_copy(events *v, uint64_t name)
{
    const events_request *const r = v->requests[name >> 32];
    const visit *const own = visit_of(v, name);
    const int64_t replicas = v->f->p->replicas, now = v->scheduler.now;
    const int64_t own_replica = own->server % replicas;
    const int64_t replica = dlab_fanout_choose_other(v->f, own_replica);
    const uint32_t index = (uint32_t)(own->server - own_replica + replica);
    const int64_t service = dlab_fanout_slowed(v->f, dlab_fanout_draw_copy(v->f, r->common), replica);
    if (r->number >= v->door.skip) v->f->m->extra_load.num++;
    if (v->f->copies_are_free) {
        *visit_of(v, name | 1) =
            (visit){ .service = service, .start = now, .server = index, .state = IN_SERVICE };
        v->requests[name >> 32]->references++;
        return plan(v, service, DEPARTURE, name | 1, NULL);
    }
    const bool started = v->f->p->cancel == DLAB_CANCEL_START && own->state == IN_SERVICE;
    const int64_t since = now - own->start;
    if (started && since >= v->f->cancel_delay) { /* the cancellation was there before the copy */
        *visit_of(v, name | 1) = (visit){ .start = -1, .server = index, .state = WAITING };
        return leave(v, name | 1, DLAB_CALL_CANCELLED);
    }
    if (enqueue(v, name | 1, index, service) || !started) return v->ctx->err.code;
    v->requests[name >> 32]->references++;
    return plan(v, v->f->cancel_delay - since, CANCELLATION, name | 1, NULL);
}

/* Whoever has no reply by now gets a copy. */
static int hedge(events *v, uint32_t slot)
{
    const events_request *const r = v->requests[slot];
    const bool done = v->f->calls - r->unanswered >= v->f->needed; /* then nobody waits for the others */
    for (int64_t i = 0, seen = 0, missing = done ? 0 : r->unanswered; seen < missing; i++) {
        if (r->latencies[i] >= 0) continue;
        seen++;
        if (dlab_fanout_spend(v->f) && send_copy(v, name_of(slot, 2 * (uint32_t)i))) return v->ctx->err.code;
    }
    release(v, slot);
    return DLAB_OK;
}

static events_request *new_request(events *v, uint32_t *slot)
{
    const size_t n = (size_t)v->f->calls;
    if (v->free_slot != UINT32_MAX) {
        *slot = v->free_slot;
        v->free_slot = v->requests[*slot]->next_free;
        return v->requests[*slot];
    }
    if (v->count == v->capacity) {
        const uint32_t more = v->capacity ? 2 * v->capacity : 64;
        events_request **const requests = dlab_alloc(v->ctx, more, sizeof *requests);
        if (requests == NULL) return NULL;
        if (v->count > 0) memcpy(requests, v->requests, v->count * sizeof *requests);
        v->requests = requests;
        v->capacity = more;
    }
    events_request *const r = dlab_alloc(v->ctx, 1, sizeof *r);
    if (r == NULL || (r->latencies = dlab_alloc(v->ctx, n, sizeof *r->latencies)) == NULL ||
        (r->visits = dlab_alloc(v->ctx, 2 * n, sizeof *r->visits)) == NULL)
        return NULL;
    *slot = v->count;
    return v->requests[v->count++] = r;
}

static int arrive(events *v)
{
    const int64_t n = v->f->calls, replicas = v->f->p->replicas;
    uint32_t slot;
    events_request *const r = new_request(v, &slot);
    if (r == NULL) return v->ctx->err.code;
    r->number = v->door.arrived;
    r->arrival = v->scheduler.now;
    r->unanswered = n;
    r->references = 1; /* its timer */
    r->hedge_after = v->f->hedge_after;
    dlab_fanout_draw(v->f, r->latencies, &r->common);
    dlab_fanout_earn(v->f);
    for (int64_t i = 0; i < n; i++) {
        const int64_t service = r->latencies[i];
        const uint64_t name = name_of(slot, 2 * (uint32_t)i);
        const int64_t replica = dlab_fanout_choose(v->f);
        const uint32_t index = (uint32_t)(i * replicas + replica);
        r->latencies[i] = -1;
        visit_of(v, name | 1)->state = ABSENT;
        if (enqueue(v, name, index, dlab_fanout_slowed(v->f, service, replica))) return v->ctx->err.code;
    }
    if (r->hedge_after <= DLAB_TIME_MAX - v->scheduler.now)
        return plan(v, r->hedge_after, HEDGE, name_of(slot, 0), NULL);
    release(v, slot);
    return DLAB_OK;
}

/* Server time spent until now, services under way included. */
static double spent(const events *v)
{
    double sum = v->finished;
    for (int64_t i = 0; i < v->server_count; i++)
        if (v->servers[i].serving != NOBODY)
            sum += (double)(v->scheduler.now - visit_of(v, v->servers[i].serving)->start);
    return sum;
}

static int next_request(events *v)
{
    dlab_advance(&v->scheduler, v->door.next, HEDGE + 1, 0);
    if (v->door.arrived == v->door.skip) {
        v->from = v->scheduler.now;
        v->before = spent(v);
    }
    if (v->door.arrived == v->f->p->jobs - 1) {
        v->f->m->busy.den = (double)(v->scheduler.now - v->from) * (double)v->server_count;
        v->f->m->busy.num = fmin(spent(v) - v->before, v->f->m->busy.den);
    }
    if (arrive(v)) return v->ctx->err.code;
    if (++v->door.arrived < v->f->p->jobs) return dlab_fanout_next_arrival(&v->door);
    v->door.next = INT64_MAX;
    return DLAB_OK;
}

static int go(events *v)
{
    dlab_event e;
    for (;;) {
        if (dlab_step(v->ctx, (v->scheduler.fired & 7) == 0)) return v->ctx->err.code;
        if (v->door.next < dlab_peek_inline(&v->scheduler)) {
            if (next_request(v)) return v->ctx->err.code;
            continue;
        }
        if (!dlab_next_inline(&v->scheduler, INT64_MAX, &e)) return v->ctx->err.code;
        if (e.kind == DEPARTURE) (void)depart(v, e.a);
        if (e.kind == HEDGE) (void)hedge(v, (uint32_t)(e.a >> 32));
        if (e.kind == CANCELLATION) {
            (void)cancel(v, e.a);
            release(v, (uint32_t)(e.a >> 32));
        }
        if (v->ctx->err.code) return v->ctx->err.code;
    }
}

int dlab_fanout_by_events(dlab_fanout *f)
{
    events v = { .f = f, .ctx = f->ctx, .free_slot = UINT32_MAX, .server_count = f->calls * f->p->replicas };
    v.servers = dlab_alloc(f->ctx, (size_t)v.server_count, sizeof *v.servers);
    if (!isinf(f->p->hedge_quantile)) { v.recent = dlab_alloc(f->ctx, RECENT, sizeof *v.recent); }
    if (f->ctx->err.code || dlab_fanout_door_open(&v.door, f) || dlab_fanout_next_arrival(&v.door))
        return f->ctx->err.code;
    for (int64_t i = 0; i < v.server_count; i++) v.servers[i].head = v.servers[i].serving = NOBODY;
    if (dlab_scheduler_open(&v.scheduler, f->ctx->arena.memory, &f->ctx->err) == DLAB_OK) (void)go(&v);
    f->ctx->fingerprint = v.scheduler.fingerprint;
    dlab_scheduler_close(&v.scheduler);
    return f->ctx->err.code;
}
