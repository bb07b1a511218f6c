/* A fast path of the event simulation, for FIFO under open load without limits, classes or output tables.
 * Scheduler, draws, order of events and results are those of events.c, which can run every such station too
 * (tests compare the two).
 *
 * There are no job records: a waiting job is its arrival time, and a job in service is its departure event.
 * Jobs start in the order of their numbers, so the k-th start takes the k-th service time, and waits are
 * summed one batch after another. */
#include <math.h>

#include "models/queueing/station/station.h"
#include "components/station/servers.h"
#include "engine/containers/ring.h"
#include "engine/sim/scheduler_inline.h"

enum { PLAIN_BLOCK = 256, LINE_FIRST = 64 };

typedef struct plain {
    dlab_scheduler scheduler;
    const dlab_station_setup *setup;
    dlab_measure *m;
    dlab_histogram *latency;
    dlab_ctx *ctx;
    int64_t next_arrival;    /* INT64_MAX: none */
    int64_t arrived, begun;  /* jobs that have arrived; jobs whose service has begun */
    int64_t left;            /* measured jobs that have been served */
    int64_t next_mark;       /* the job whose arrival opens or closes the window of measurement */
    DLAB_RING(int64_t) line; /* arrival times of the waiting jobs */
    int64_t busy;            /* servers at work */
    dlab_i128 used;          /* server time used, minus busy * now; changes only when `busy` does */
    int batch;               /* of the jobs that begin now; -1 in the warm-up */
    int64_t batch_first, batch_end;
    dlab_i128 waits, works; /* sums over the jobs of the batch that have begun */
    int64_t waited;
    int64_t leaves; /* departure time of the job that began last */
    int gap_next, work_next, latency_count;
    dlab_arrivals arrivals;
    dlab_sampler services;
    dlab_rng service_rng;
    int64_t gaps[PLAIN_BLOCK], service_times[PLAIN_BLOCK], latencies[PLAIN_BLOCK];
} plain;

bool dlab_station_is_plain(const dlab_station_setup *setup, const dlab_ctx *ctx)
{
    return dlab_station_is_recursive(setup) && setup->station.capacity == 0 && !setup->cuts_stays &&
           ctx->wanted == 0 && ctx->scene == NULL;
}

static int plain_next_arrival(plain *p)
{
    if (p->arrived == p->setup->jobs) {
        p->next_arrival = INT64_MAX;
        return DLAB_OK;
    }
    if (p->gap_next == PLAIN_BLOCK) {
        if (dlab_arrivals_fill(&p->arrivals, p->ctx, p->gaps, PLAIN_BLOCK)) return p->ctx->err.code;
        p->gap_next = 0;
    }
    p->next_arrival = p->scheduler.now + p->gaps[p->gap_next++];
    if (p->next_arrival <= DLAB_TIME_MAX) return DLAB_OK;
    return dlab_fail(&p->ctx->err, DLAB_ELIMIT, "simulated time passes 146 years after %lld jobs",
                     (long long)p->arrived);
}

/* All jobs of the batch have begun: hand its sums over. */
static void close_batch(plain *p)
{
    dlab_measure *m = p->m;
    if (p->batch >= 0) {
        m->served += p->batch_end - p->batch_first;
        m->waited += p->waited;
        m->wait_sum += p->waits;
        m->work_sum += p->works;
        m->batch_wait[p->batch] = p->waits;
        m->batch_served[p->batch] = p->batch_end - p->batch_first;
    }
    p->waits = p->works = p->waited = 0;
    p->batch++;
    p->batch_first = p->batch_end;
    p->batch_end = m->skip + (int64_t)((dlab_i128)m->measured * (p->batch + 1) / m->batches);
}

static int64_t draw_service(plain *p)
{
    if (__builtin_expect(p->work_next == PLAIN_BLOCK, 0)) {
        dlab_sample_fill_ns(&p->services, &p->service_rng, p->service_times, PLAIN_BLOCK);
        p->work_next = 0;
    }
    return p->service_times[p->work_next++];
}

/* The next job in line, which came at this time, goes into service. */
static inline int begin(plain *p, int64_t arrival)
{
    const int64_t now = p->scheduler.now, work = draw_service(p), number = p->begun++;
    if (__builtin_expect(work > DLAB_TIME_MAX - now, 0))
        return dlab_fail(&p->ctx->err, DLAB_ELIMIT, "simulated time passes 146 years at job %lld",
                         (long long)number);
    p->leaves = now + work;
    if (__builtin_expect(number == p->batch_end, 0)) {
        close_batch(p);
        if (p->batch == 0) p->m->first_departure = p->leaves;
    }
    p->waits += now - arrival;
    p->works += work;
    p->waited += now > arrival;
    const dlab_handle departure = schedule_plain_departure(&p->scheduler, p->leaves, arrival, number);
    return __builtin_expect(departure.word == 0, 0) ? p->ctx->err.code : DLAB_OK;
}

static __attribute__((noinline)) int grow_line(plain *p)
{
    return dlab_ring_reserve(&p->line, LINE_FIRST, &p->ctx->arena, &p->ctx->err);
}

/* Open or close the window of measurement. It runs from the last arrival of the warm-up to the last arrival
 * of the run. */
static __attribute__((noinline)) void plain_mark_window(plain *p, int64_t number)
{
    const int64_t now = p->scheduler.now;
    const dlab_i128 used = p->used + (dlab_i128)p->busy * now;
    if (number == p->m->skip - 1) {
        p->m->from = now;
        p->m->busy = -used;
    }
    if (number == p->setup->jobs - 1) {
        p->m->until = now;
        p->m->busy += used;
    }
    p->next_mark = p->setup->jobs - 1;
}

static inline int plain_arrive(plain *p)
{
    const int64_t now = p->next_arrival, number = p->arrived;
    dlab_advance(&p->scheduler, now, DLAB_EVENT_ARRIVAL, 0);
    if (p->busy < p->setup->station.servers) {
        p->busy++;
        p->used -= now;
        p->arrived++;
        if (begin(p, now)) return p->ctx->err.code;
    } else {
        if (p->line.count == p->line.capacity && grow_line(p)) return p->ctx->err.code;
        *dlab_ring_push(&p->line) = now;
        p->arrived++;
    }
    if (__builtin_expect(number == p->next_mark, 0)) plain_mark_window(p, number);
    return plain_next_arrival(p);
}

/* Record the buffered latencies. Blocks are faster, and the order does not matter. */
static __attribute__((noinline)) void record_latencies(plain *p)
{
    dlab_measure *m = p->m;
    const int n = p->latency_count;
    dlab_histogram_record_all(p->latency, p->latencies, (size_t)n);
    if (m->deadline == INT64_MAX) m->in_time += n;
    else
        for (int i = 0; i < n; i++) m->in_time += p->latencies[i] <= m->deadline;
    p->left += n;
    p->latency_count = 0;
}

static inline int plain_depart(plain *p, const dlab_event *e)
{
    p->latencies[p->latency_count] = e->time - departure_arrival(e);
    p->latency_count += departure_number(e) >= p->m->skip;
    if (p->latency_count == PLAIN_BLOCK) record_latencies(p);
    if (p->line.count > 0) return begin(p, *dlab_ring_pop(&p->line));
    p->busy--;
    p->used += e->time;
    return DLAB_OK;
}

static int plain_run(plain *p)
{
    dlab_scheduler *s = &p->scheduler;
    dlab_measure *m = p->m;
    dlab_event e;
    while (p->arrived < p->setup->jobs || p->left + p->latency_count < m->measured) {
        if (dlab_step(p->ctx, 1)) return p->ctx->err.code;
        if (p->next_arrival < dlab_peek_inline(s)) {
            if (plain_arrive(p)) return p->ctx->err.code;
        } else {
            if (!dlab_next_inline(s, INT64_MAX, &e))
                return DLAB_CHECK(&p->ctx->err, p->ctx->err.code != DLAB_OK);
            if (plain_depart(p, &e)) return p->ctx->err.code;
        }
    }
    record_latencies(p);
    close_batch(p);
    m->arrivals = m->measured;
    m->first_job = m->skip;
    m->last_job = p->setup->jobs - 1;
    m->last_departure = p->leaves;
    return DLAB_OK;
}

static int open_plain(plain *p)
{
    dlab_ctx *ctx = p->ctx;
    if (dlab_scheduler_open(&p->scheduler, ctx->arena.memory, &ctx->err) ||
        dlab_sampler_init(&p->services, &p->setup->station.service, ctx->pool, 0, &ctx->arena, &ctx->err) ||
        dlab_arrivals_open(&p->arrivals, &p->setup->station.workload, ctx))
        return ctx->err.code;
    dlab_stream(ctx, &p->service_rng, DLAB_PURPOSE_SERVICE, 0);
    return plain_next_arrival(p);
}

int dlab_station_plainly(const dlab_station_setup *setup, dlab_measure *m, dlab_histogram *latency,
                         dlab_ctx *ctx)
{
    plain *p = dlab_alloc(ctx, 1, sizeof *p);
    if (p == NULL) return ctx->err.code;
    *p = (plain){ .setup = setup, .m = m, .latency = latency, .ctx = ctx };
    p->next_mark = m->skip > 0 ? m->skip - 1 : setup->jobs - 1;
    p->batch = -1;
    p->batch_end = m->skip; /* a warm-up of no jobs is closed by the first one */
    p->gap_next = p->work_next = PLAIN_BLOCK;
    if (open_plain(p) == DLAB_OK) (void)plain_run(p);
    ctx->fingerprint = p->scheduler.fingerprint;
    dlab_scheduler_close(&p->scheduler);
    return ctx->err.code;
}
