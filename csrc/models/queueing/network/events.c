/* The same network, simulated event by event.
 *
 * A station has a clock of its own that counts the service each job in service has received: it runs at
 * full speed while every job has a server, at the speed c/n while n jobs share c servers (ps), and stands
 * still during a pause. A job leaves when this clock reaches the value that it was given on arrival, so
 * only the job with the smallest value needs an event. */
#include <math.h>

#include <distlab/sampler_inline.h>
#include <distlab/scheduler.h>

#include "models/queueing/network/network.h"
#include "engine/containers/heap.h"
#include "engine/containers/pool.h"
#include "engine/sim/think.h"

enum { SEND, LEAVE, PAUSE, RESUME };
#define NONE DLAB_NO_ROW

typedef struct job {
    double end;             /* on the clock of its station */
    int64_t due, sent;      /* ns */
    uint32_t client, next;  /* next: the job behind it in the queue, or the link of the free list */
    int32_t class, station; /* where it is */
    int64_t round;          /* how often it went through the rows already */
} job;

typedef struct station {
    double clock;
    int64_t since;                  /* when clock and areas were last brought up to date */
    DLAB_TYPED_ROWS(uint32_t) heap; /* jobs in service, the next to leave first */
    uint32_t waiting, head, tail;
    dlab_handle leave;
    double busy, present; /* areas over the measured time, ns */
    int64_t visits;
} station;

typedef struct customer {
    int64_t due; /* its next request (skipping), or its last reply (closed) */
    int32_t class;
} customer;

typedef struct simulation {
    const dlab_queueing_network_layout *net;
    const dlab_queueing_network_run *how;
    dlab_queueing_network_measured *seen;
    dlab_ctx *ctx;
    dlab_scheduler events;
    int64_t from, until;
    station *stations;
    DLAB_POOL(job) jobs;
    customer *clients;
    dlab_sampler *service, think[DLAB_QUEUEING_NETWORK_CLASSES_MAX], pause;
    dlab_rng service_rng, think_rng, route_rng, pause_rng;
    int64_t awaited; /* jobs in the network that fell due in time to be measured */
    bool paused, overloaded;
} simulation;

static double speed(const simulation *v, const station *s, int k)
{
    const int64_t servers = v->net->station[k].is.servers;
    if (v->paused) return 0;
    return servers == 0 || (int64_t)s->heap.count <= servers ? 1 : (double)servers / (double)s->heap.count;
}

/* Bring the clock and what is measured up to the present. */
static void update(simulation *v, int k)
{
    station *s = &v->stations[k];
    const int64_t now = v->events.now, servers = v->net->station[k].is.servers;
    const int64_t a = s->since > v->from ? s->since : v->from, b = now < v->until ? now : v->until;
    if (b > a) {
        const double span = (double)(b - a);
        s->busy += span * (servers > 0 && (int64_t)s->heap.count > servers ? (double)servers
                                                                           : (double)s->heap.count);
        s->present += span * ((double)s->heap.count + (double)s->waiting);
    }
    s->clock += speed(v, s, k) * (double)(now - s->since);
    s->since = now;
}

/* Reschedule the next departure of station k. Call this after every change. */
static int plan_departure(simulation *v, int k)
{
    station *s = &v->stations[k];
    const double pace = speed(v, s, k);
    (void)dlab_cancel(&v->events, s->leave);
    s->leave = (dlab_handle){ 0 };
    if (s->heap.count == 0 || pace == 0) return DLAB_OK;
    const double left = fmax(0, v->jobs.rows[s->heap.rows[0]].end - s->clock) / pace;
    const int64_t end = v->events.now + (left < 4e18 ? dlab_to_ns(left) : DLAB_TIME_MAX);
    const int64_t time = end < DLAB_TIME_MAX ? end : DLAB_TIME_MAX;
    s->leave =
        dlab_schedule(&v->events, &(dlab_event){ .time = time, .kind = LEAVE, .node = (uint32_t)k }, 1);
    return v->ctx->err.code;
}

static bool before(const simulation *v, uint32_t a, uint32_t b)
{
    return v->jobs.rows[a].end < v->jobs.rows[b].end || (v->jobs.rows[a].end == v->jobs.rows[b].end && a < b);
}

#define LEAVES_BEFORE(v, x, y) before(v, *(x), *(y))
DLAB_DEFINE_OWNED_HEAP(service_heap, uint32_t, const simulation *, LEAVES_BEFORE, DLAB_UNTRACKED);

static int begin_service(simulation *v, int k, uint32_t i)
{
    station *s = &v->stations[k];
    job *j = &v->jobs.rows[i];
    if (dlab_rows_reserve(&s->heap, 1, v->ctx->arena.memory, &v->ctx->err)) return v->ctx->err.code;
    if (s->heap.count == 0) s->clock = 0; /* keeps small differences exact */
    j->end = s->clock + (double)dlab_sample_ns(&v->service[j->class * v->net->stations + k], &v->service_rng);
    service_heap_push(v, s->heap.rows, s->heap.count++, i);
    return DLAB_OK;
}

static int arrive(simulation *v, int k, uint32_t i)
{
    station *s = &v->stations[k];
    const dlab_queueing_network_station *is = &v->net->station[k].is;
    update(v, k);
    v->jobs.rows[i].station = k;
    if (is->discipline == DLAB_QUEUEING_NETWORK_FIFO && is->servers > 0 &&
        (int64_t)s->heap.count >= is->servers) {
        v->jobs.rows[i].next = NONE;
        if (s->waiting++ == 0) s->head = i;
        else v->jobs.rows[s->tail].next = i;
        s->tail = i;
        return DLAB_OK;
    }
    return begin_service(v, k, i) ? v->ctx->err.code : plan_departure(v, k);
}

/* The station after this one; -1: the request is finished. */
static int next_station(simulation *v, job *j)
{
    const dlab_queueing_network_layout *net = v->net;
    const int outside = net->stations;
    if (net->route != NULL) {
        const double *p = net->route + (j->station < 0 ? outside : j->station) * (outside + 1);
        double u = dlab_rng_unit(&v->route_rng);
        for (int to = 0; to < outside; to++)
            if ((u -= p[to]) < 0) return to;
        return j->station < 0 ? 0 : -1;
    }
    const double *visits = net->visits + j->class * outside;
    for (bool more = true; more; j->round++, j->station = -1) {
        more = false;
        for (int k = j->station + 1; k < outside; k++) {
            const double left = visits[k] - (double)j->round;
            if (left >= 1 || (left > 0 && dlab_rng_unit(&v->route_rng) < left)) return k;
        }
        for (int k = 0; k < outside; k++) more |= visits[k] > (double)j->round + 1;
    }
    return -1;
}

static int schedule_send(simulation *v, int64_t time, uint32_t client)
{
    if (time > DLAB_TIME_MAX) time = DLAB_TIME_MAX;
    (void)dlab_schedule(&v->events, &(dlab_event){ .time = time, .kind = SEND, .node = client }, 2);
    return v->ctx->err.code;
}

static bool is_measured(const simulation *v, int64_t due) { return due >= v->from && due < v->until; }

static void measure(simulation *v, int32_t class, int64_t due, int64_t sent, bool omitted)
{
    const int64_t now = v->events.now;
    const bool intended = v->how->measure == DLAB_QUEUEING_NETWORK_INTENDED;
    if (!is_measured(v, due)) return;
    v->seen->due++;
    v->seen->omitted += omitted;
    dlab_histogram_record(v->seen->true_latency, now - due);
    if (omitted && !intended) return;
    dlab_histogram_record(v->seen->latency, now - (intended ? due : sent));
    v->seen->sent[class]++;
    v->seen->sum[class] += (double)(now - (intended ? due : sent)) * 1e-9;
}

/* The time between the requests of a skipping client. Those that are due while it waits are never sent. */
static int64_t pace_of(const simulation *v, int32_t class)
{
    const dlab_queueing_network_clients *c = &v->net->class[class].is;
    const int64_t pace = dlab_to_ns((double)c->clients / c->arrival_rate * 1e9);
    return pace > 0 ? pace : 1;
}

static int reply(simulation *v, uint32_t i)
{
    const job j = v->jobs.rows[i];
    const int64_t now = v->events.now;
    measure(v, j.class, j.due, j.sent, false);
    v->awaited -= j.due < v->until;
    v->seen->replies[j.class] += is_measured(v, now);
    dlab_pool_give(&v->jobs, next, i);
    if (v->net->load == DLAB_QUEUEING_NETWORK_OPEN) return DLAB_OK;
    customer *c = &v->clients[j.client];
    if (v->net->load == DLAB_QUEUEING_NETWORK_CLOSED) {
        c->due = now;
        return schedule_send(v, now + dlab_sample_ns(&v->think[j.class], &v->think_rng), j.client);
    }
    const int64_t pace = pace_of(v, j.class);
    for (; c->due < now; c->due += pace) {
        measure(v, j.class, c->due, now, true);
        if (dlab_step(v->ctx, 1)) return v->ctx->err.code;
    }
    return schedule_send(v, c->due, j.client);
}

static int route_job(simulation *v, uint32_t i)
{
    const int to = next_station(v, &v->jobs.rows[i]);
    return to < 0 ? reply(v, i) : arrive(v, to, i);
}

static int send(simulation *v, uint32_t index)
{
    customer *c = &v->clients[index];
    const int64_t now = v->events.now;
    if (v->net->load == DLAB_QUEUEING_NETWORK_OPEN) {
        const double gap = dlab_rng_exponential(&v->think_rng) / v->net->class[c->class].is.arrival_rate;
        /* overloaded: stop arrivals so that the run ends */
        if (v->overloaded && now >= v->until) return DLAB_OK;
        if (schedule_send(v, now + dlab_to_ns(gap * 1e9), index)) return v->ctx->err.code;
    }
    const uint32_t i = dlab_pool_take(&v->jobs, next, v->ctx->arena.memory, &v->ctx->err);
    if (i == NONE) return v->ctx->err.code;
    const int64_t due = v->how->thinks_too && v->net->load == DLAB_QUEUEING_NETWORK_CLOSED ? c->due : now;
    v->jobs.rows[i] = (job){ .due = due, .sent = due, .client = index, .class = c->class, .station = -1 };
    v->awaited += due < v->until;
    if (v->net->load == DLAB_QUEUEING_NETWORK_SKIPPING) c->due += pace_of(v, c->class);
    return route_job(v, i);
}

static int leave(simulation *v, int k)
{
    station *s = &v->stations[k];
    update(v, k);
    s->leave = (dlab_handle){ 0 };
    s->clock = v->jobs.rows[s->heap.rows[0]].end; /* without the rounding of the event's time */
    const uint32_t i = service_heap_pop(v, s->heap.rows, s->heap.count--);
    s->visits += is_measured(v, v->events.now);
    if (s->waiting > 0) {
        const uint32_t next = s->head;
        s->head = v->jobs.rows[next].next;
        s->waiting--;
        if (begin_service(v, k, next)) return v->ctx->err.code;
    }
    return plan_departure(v, k) ? v->ctx->err.code : route_job(v, i);
}

static int pause(simulation *v, bool begins)
{
    for (int k = 0; k < v->net->stations; k++) update(v, k);
    v->paused = begins;
    for (int k = 0; k < v->net->stations; k++)
        if (plan_departure(v, k)) return v->ctx->err.code;
    if (!begins && isinf(v->how->pause_interval)) return DLAB_OK;
    const double wait = begins ? (double)dlab_sample_ns(&v->pause, &v->pause_rng)
                               : v->how->pause_interval * 1e9 * dlab_rng_exponential(&v->pause_rng);
    const dlab_event next = { .time = v->events.now + dlab_to_ns(wait), .kind = begins ? RESUME : PAUSE };
    (void)dlab_schedule(&v->events, &next, 0);
    return v->ctx->err.code;
}

static int open_samplers(simulation *v)
{
    dlab_ctx *ctx = v->ctx;
    const int cells = v->net->stations * v->net->classes;
    v->service = dlab_alloc(ctx, (size_t)cells, sizeof *v->service);
    v->stations = dlab_alloc(ctx, (size_t)v->net->stations, sizeof *v->stations);
    if (v->service == NULL || v->stations == NULL) return ctx->err.code;
    for (int i = 0; i < cells; i++)
        if (dlab_sampler_init(&v->service[i], v->net->service[i], ctx->pool, 0, &ctx->arena, &ctx->err))
            return ctx->err.code;
    for (int r = 0; r < v->net->classes; r++)
        if (dlab_sampler_init(&v->think[r], &v->net->class[r].is.think_time, ctx->pool, 0, &ctx->arena,
                              &ctx->err))
            return ctx->err.code;
    dlab_stream(ctx, &v->service_rng, DLAB_PURPOSE_SERVICE, 0);
    dlab_stream(ctx, &v->think_rng, DLAB_PURPOSE_CLIENT, 0);
    dlab_stream(ctx, &v->route_rng, dlab_purpose_of("queueing.visits.ways"), 0);
    dlab_stream(ctx, &v->pause_rng, DLAB_PURPOSE_PAUSE, 0);
    if (v->how->pause.kind < 0) return DLAB_OK;
    const dlab_event first = { .time = dlab_to_ns(v->how->pause_start * 1e9), .kind = PAUSE };
    (void)dlab_schedule(&v->events, &first, 0);
    return dlab_sampler_init(&v->pause, &v->how->pause, ctx->pool, 0, &ctx->arena, &ctx->err);
}

/* Schedule the first request of every client. An open class is one source; skipping clients start evenly
 * spaced. */
static int open_clients(simulation *v)
{
    const dlab_queueing_network_layout *net = v->net;
    const bool open = net->load == DLAB_QUEUEING_NETWORK_OPEN;
    uint32_t i = 0;
    v->clients = dlab_alloc(v->ctx, (size_t)(open ? net->classes : net->clients), sizeof *v->clients);
    if (v->clients == NULL) return v->ctx->err.code;
    for (int32_t r = 0; r < net->classes; r++) {
        const dlab_queueing_network_clients *c = &net->class[r].is;
        for (int64_t n = 0; n < (open ? 1 : c->clients); n++, i++) {
            const int64_t first =
                net->load == DLAB_QUEUEING_NETWORK_CLOSED
                    ? dlab_think_first(&c->think_time, &v->think[r], &v->think_rng)
                : open ? dlab_to_ns(dlab_rng_exponential(&v->think_rng) / c->arrival_rate * 1e9)
                       : dlab_to_ns((double)n * 1e9 / c->arrival_rate);
            v->clients[i] =
                (customer){ .due = net->load == DLAB_QUEUEING_NETWORK_CLOSED ? 0 : first, .class = r };
            if (schedule_send(v, first, i) || dlab_step(v->ctx, 1)) return v->ctx->err.code;
        }
    }
    return DLAB_OK;
}

static int one_event(simulation *v)
{
    dlab_event e;
    if (!dlab_next(&v->events, INT64_MAX, &e)) return DLAB_CHECK(&v->ctx->err, v->ctx->err.code != DLAB_OK);
    switch (e.kind) {
    case SEND: return send(v, e.node);
    case LEAVE: return leave(v, (int)e.node);
    default: return pause(v, e.kind == PAUSE);
    }
}

int dlab_queueing_network_simulate(const dlab_queueing_network_layout *net,
                                   const dlab_queueing_network_run *how, dlab_queueing_network_measured *seen,
                                   dlab_ctx *ctx)
{
    simulation *v = dlab_alloc(ctx, 1, sizeof *v);
    if (v == NULL || dlab_scheduler_open(&v->events, ctx->arena.memory, &ctx->err)) return ctx->err.code;
    v->net = net;
    v->how = how;
    v->seen = seen;
    v->ctx = ctx;
    v->from = dlab_ns(how->warmup);
    v->until = dlab_ns(how->duration);
    v->overloaded = dlab_queueing_network_is_overloaded(
        net, dlab_queueing_network_running(&how->pause, how->pause_interval, ctx->pool));
    if (open_samplers(v) == DLAB_OK && open_clients(v) == DLAB_OK)
        while (ctx->err.code == DLAB_OK && (dlab_peek(&v->events) < v->until || v->awaited > 0))
            if (dlab_step(ctx, 1) || one_event(v)) break;
    for (int k = 0; k < net->stations && ctx->err.code == DLAB_OK; k++) {
        if (v->events.now < v->until) v->events.now = v->until;
        update(v, k);
        const double span = (double)(v->until - v->from);
        seen->busy[k] = v->stations[k].busy / span;
        seen->present[k] = v->stations[k].present / span;
        seen->visits[k] = (double)v->stations[k].visits / (span * 1e-9);
    }
    ctx->fingerprint = v->events.fingerprint;
    dlab_scheduler_close(&v->events);
    for (int k = 0; k < net->stations && v->stations != NULL; k++)
        dlab_rows_free(&v->stations[k].heap, ctx->arena.memory);
    dlab_rows_free(&v->jobs, ctx->arena.memory);
    return ctx->err.code;
}
