/* The metrics of a station. The recursion and the event simulation both sum the same integers here, so they
 * report the same doubles. */
#include <math.h>
#include <string.h>

#include "engine/base/lanes.h"
#include "models/queueing/station/station.h"

void dlab_measure_open(dlab_measure *m, const dlab_station_setup *setup)
{
    *m = (dlab_measure){ .skip = setup->skip, .measured = setup->jobs - setup->skip, .first_job = -1 };
    m->cuts_stays = setup->cuts_stays;
    m->by_window = setup->cuts_stays || !dlab_station_is_recursive(setup);
    m->deadline = isinf(setup->station.deadline) ? INT64_MAX : (int64_t)(setup->station.deadline * 1e9 + 0.5);
    m->batches = m->measured >= 2 * DLAB_BATCH_COUNT ? DLAB_BATCH_COUNT : 1;
}

int dlab_measure_batch(dlab_measure *m, int64_t job)
{
    const int64_t i = job - m->skip;
    if (i >= m->batch_first && i < m->batch_end) return m->batch;
    int b = (int)((dlab_i128)i * m->batches / m->measured);
    while (i >= (int64_t)((dlab_i128)m->measured * (b + 1) / m->batches)) b++;
    m->batch = b;
    m->batch_first = (int64_t)((dlab_i128)m->measured * b / m->batches);
    m->batch_end = (int64_t)((dlab_i128)m->measured * (b + 1) / m->batches);
    return b;
}

static void note_departure(dlab_measure *m, int64_t job, int64_t departure)
{
    if (m->first_job < 0 || job < m->first_job) {
        m->first_job = job;
        m->first_departure = departure;
    }
    if (job >= m->last_job) {
        m->last_job = job;
        m->last_departure = departure;
    }
}

void dlab_measure_served(dlab_measure *m, int64_t job, int64_t latency, int64_t wait, int64_t work,
                         int64_t departure)
{
    const int b = dlab_measure_batch(m, job);
    note_departure(m, job, departure);
    m->served++;
    m->waited += wait > 0;
    m->in_time += latency <= m->deadline;
    m->wait_sum += wait;
    m->work_sum += work;
    m->batch_wait[b] += wait;
    m->batch_served[b]++;
}

/* The end of the jobs from index `from` on that belong to the current batch. Usually that is all of them. */
static size_t end_of_batch(const dlab_measure *m, const dlab_served *s, size_t from)
{
    const int64_t first = m->skip + m->batch_first, last = m->skip + m->batch_end - 1;
    if (from == 0) {
        int64_t outside = 0;
        DLAB_UNROLL_VECTORS
        for (size_t i = 0; i < s->count; i++) outside |= (s->job[i] - first) | (last - s->job[i]);
        if (outside >= 0) return s->count;
    }
    while (from < s->count && s->job[from] >= first && s->job[from] <= last) from++;
    return from;
}

/* Add n jobs to the current batch. A wait is latency minus service time, but at least 0, because processor
 * sharing rounds its departures. The first loop is vectorised; it is exact unless a sum overflows or a
 * departure was rounded down. */
static void sum_batch(dlab_measure *m, const int64_t *latency, const int64_t *work, size_t n)
{
    uint64_t any = 0, short_waits = 0, short_works = 0, waited = 0;
    DLAB_UNROLL_VECTORS
    for (size_t i = 0; i < n; i++) {
        const uint64_t wait = (uint64_t)(latency[i] - work[i]);
        any |= wait | (uint64_t)work[i];
        short_waits += wait;
        short_works += (uint64_t)work[i];
        waited += (0 - wait) >> 63;
    }
    dlab_i128 waits = short_waits, works = short_works;
    if (any > UINT64_MAX / DLAB_SERVED_MAX) {
        waits = works = 0;
        for (size_t i = 0; i < n; i++) {
            waits += latency[i] > work[i] ? latency[i] - work[i] : 0;
            works += work[i];
        }
    }
    m->served += (int64_t)n;
    m->waited += (int64_t)waited;
    m->wait_sum += waits;
    m->work_sum += works;
    m->batch_wait[m->batch] += waits;
    m->batch_served[m->batch] += (int64_t)n;
}

/* note_departure for the jobs from .. end - 1 of the current batch. After the first batch only the job with
 * the highest number matters, which is usually the last one. */
static void note_departures(dlab_measure *m, const dlab_served *s, size_t from, size_t end)
{
    if (m->first_job < 0 || m->first_job >= m->skip + m->batch_first) {
        for (size_t i = from; i < end; i++) note_departure(m, s->job[i], s->departure[i]);
        return;
    }
    size_t last = end - 1;
    int64_t higher = 0;
    DLAB_UNROLL_VECTORS
    for (size_t i = from; i < end; i++) higher |= s->job[last] - s->job[i];
    for (size_t i = from; i < end && higher < 0; i++) last = s->job[i] > s->job[last] ? i : last;
    note_departure(m, s->job[last], s->departure[last]);
}

static int64_t count_in_time(const dlab_measure *m, const int64_t *latency, size_t n)
{
    uint64_t late = 0;
    if (m->deadline == INT64_MAX) return (int64_t)n;
    DLAB_UNROLL_VECTORS
    for (size_t i = 0; i < n; i++) late += (uint64_t)(m->deadline - latency[i]) >> 63;
    return (int64_t)(n - late);
}

void dlab_measure_block(dlab_measure *m, dlab_histogram *latency, dlab_served *served)
{
    int64_t *const latencies = served->latency, early_in_time = 0;
    size_t n = 0; /* the latencies of the measured jobs move to the front */
    for (size_t i = 0; i < served->count;) {
        if (served->job[i] < m->skip) {
            early_in_time += latencies[i++] <= m->deadline;
            continue;
        }
        (void)dlab_measure_batch(m, served->job[i]);
        const size_t end = end_of_batch(m, served, i);
        sum_batch(m, latencies + i, served->work + i, end - i);
        if (!m->by_window) note_departures(m, served, i, end);
        if (n < i) memmove(latencies + n, latencies + i, (end - i) * sizeof *latencies);
        n += end - i;
        i = end;
    }
    const int64_t in_time = count_in_time(m, latencies, n);
    m->in_time += in_time;
    dlab_histogram_record_all(latency, latencies, n);
    if (m->on) {
        m->left += (int64_t)served->count;
        m->left_in_time += early_in_time + in_time;
    }
    served->count = 0;
}

/* Mean wait; its standard error comes from batches of consecutive jobs. */
static dlab_estimate wait_estimate(const dlab_measure *m, dlab_i128 wait_sum)
{
    double mean = 0, squares = 0, batch[DLAB_BATCH_COUNT];
    int n = 0;
    for (int b = 0; b < m->batches; b++)
        if (m->batch_served[b] > 0) batch[n++] = (double)m->batch_wait[b] * 1e-9 / (double)m->batch_served[b];
    for (int b = 0; b < n; b++) mean += batch[b] / n;
    for (int b = 0; b < n; b++) squares += (batch[b] - mean) * (batch[b] - mean);
    return (dlab_estimate){ .mean = m->served > 0 ? (double)wait_sum * 1e-9 / (double)m->served : NAN,
                            .se = n > 1 ? sqrt(squares / n / (n - 1)) : NAN,
                            .n = m->served == 0 ? 0
                                 : n > 1        ? n
                                                : 1 };
}

void dlab_measure_close(const dlab_measure *m, int64_t servers, bool service_is_wait,
                        dlab_station_metrics *out)
{
    const dlab_i128 wait_sum = service_is_wait ? m->wait_sum + m->work_sum : m->wait_sum;
    const double arrived_in = (double)(m->until - m->from) * 1e-9;
    const double left_in = (double)(m->last_departure - m->first_departure) * 1e-9;
    const double waits = (double)(wait_sum + m->unserved_wait) * 1e-9;
    const double work = (double)m->work_sum * 1e-9;
    const double served = (double)m->served, jobs = (double)(m->arrivals + m->starved + m->unsent);
    const double after_first = m->served > 1 && left_in > 0 ? served - 1 : 0; /* departures in that time */
    const double capacity = arrived_in * (double)servers;
    out->wait = wait_estimate(m, wait_sum);
    out->wait_probability = (dlab_ratio){ (double)m->waited, served };
    out->utilisation = (dlab_ratio){ fmin((double)m->busy * 1e-9, capacity), capacity };
    out->offered = (dlab_ratio){ (double)m->arrivals, arrived_in };
    out->throughput = (dlab_ratio){ after_first, after_first > 0 ? left_in : 0 };
    out->goodput = (dlab_ratio){ after_first > 0 ? after_first * (double)m->in_time / served : 0,
                                 after_first > 0 ? left_in : 0 };
    if (m->by_window) {
        out->throughput = (dlab_ratio){ (double)m->left, arrived_in };
        out->goodput = (dlab_ratio){ (double)m->left_in_time, arrived_in };
    }
    out->success_ratio = (dlab_ratio){ (double)m->in_time, jobs };
    out->loss = (dlab_ratio){ (double)m->lost, jobs };
    out->abandonment = (dlab_ratio){ (double)m->abandoned, jobs };
    out->drop_ratio = (dlab_ratio){ (double)m->dropped, jobs };
    out->unanswered = (dlab_ratio){ (double)m->unanswered, jobs };
    out->queue_length_mean = (dlab_ratio){ waits, arrived_in };
    out->in_system_mean = (dlab_ratio){ waits + work, arrived_in };
    if (!m->cuts_stays) return;
    out->queue_length_mean.num = fmax((double)(m->stay_sum - m->busy) * 1e-9, 0);
    out->in_system_mean.num = (double)m->stay_sum * 1e-9;
}

int dlab_station_emit_job(dlab_ctx *ctx, int64_t job, int64_t priority, int64_t arrival, int64_t start,
                          int64_t departure, int64_t size, int outcome)
{
    if (!dlab_wants(ctx, DLAB_JOBS_TABLE)) return DLAB_OK;
    dlab_served_job row;
    memset(&row, 0, sizeof row); /* its padding is kept and exported, too */
    row.job = job;
    row.priority = priority;
    row.arrival = (double)arrival * 1e-9;
    row.start = start < 0 ? NAN : (double)start * 1e-9;
    row.departure = outcome == DLAB_OUTCOME_LOST ? NAN : (double)departure * 1e-9;
    row.outcome = outcome;
    row.size = (double)size * 1e-9;
    return dlab_emit(ctx, DLAB_JOBS_TABLE, &row);
}
