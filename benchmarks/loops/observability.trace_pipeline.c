/* The preset broken_traces of the trace pipeline: 20 000 requests at 80 a second each pass a chain of six
 * services with 10 ms of exponential work. A hop loses the context with probability 0.02, and the service
 * then begins a new trace; 1 % of the traces are sampled. Clocks are off by up to 5 ms. What is stored of a
 * request is compared with the truth, and its critical path with the true one.
 *
 * Left out: the export queues, which get two spans a second and can hold 2048; trace ids, whose 128 bits do
 * not collide; and draws for what has probability 0. */
#include <stdbool.h>

#include "../bench.h"
#include "../plain_histogram.h"
#include "../plain_random.h"

enum { JOBS = 20000, HOPS = 6, SPAN_BYTES = 500, HEADER_BYTES = 55 };
#define GAP 12.5e-3
#define SERVICE 10e-3
#define PROPAGATE 0.98
#define SAMPLE_RATE 0.01
#define ERROR_SHARE 1e-4
#define SKEW 5e-3

/* Place 0 is the client. All calls of a request end together, when the last service has done its work. */
typedef struct request {
    double arrived[HOPS + 1], end;
    unsigned restarts, sampled; /* one bit for each place */
    int failed;                 /* the last place that sees an error; -1: none */
} request;

typedef struct results {
    double intact, complete, kept, roots, spans, fragments, headers, errors_kept;
    double joined, inverted, path_error, culprit_found;
} results;

static histogram latency, completion;
static double offsets[HOPS + 1];

/* The work of place k: it makes its call as soon as that is done. */
static double work(const request *q, int k)
{
    return (k < HOPS ? q->arrived[k + 1] : q->end) - q->arrived[k];
}

/* Walk down the stored spans, each cut to its parent, and share the time of the request among them. */
static void score_path(const request *q, results *r)
{
    double seen[HOPS + 1][2] = { { 0 } }; /* by the client span and by the server span of each call */
    double low = q->arrived[0] + offsets[0], high = q->end + offsets[0];
    for (int k = 0; high > low; k++) {
        const double start = k < HOPS ? fmax(q->arrived[k + 1] + offsets[k], low) : high;
        const double end = fmin(q->end + offsets[k], high);
        seen[k][1] = high - low - fmax(end - start, 0);
        if (k == HOPS || end <= start) break;
        low = fmax(q->arrived[k + 1] + offsets[k + 1], start);
        high = q->restarts >> (k + 1) & 1 ? low : fmin(q->end + offsets[k + 1], end);
        seen[k + 1][0] = end - start - fmax(high - low, 0);
    }
    double distance = 0;
    int culprit = 0, suspect = 0;
    for (int k = 0; k <= HOPS; k++) {
        distance += seen[k][0] + fabs(seen[k][1] - work(q, k));
        if (work(q, k) > work(q, culprit)) culprit = k;
        for (int side = 0; side < 2; side++)
            if (seen[k][side] > seen[suspect / 2][suspect % 2]) suspect = 2 * k + side;
    }
    r->path_error += fmin(1, distance / 2 / (q->end - q->arrived[0]));
    r->culprit_found += suspect == 2 * culprit + 1;
}

static void score(const request *q, results *r)
{
    for (int k = 0; k <= HOPS; k++) {
        if (!(q->sampled >> k & 1)) continue;
        const bool begins = k == 0 || (q->restarts >> k & 1);
        r->spans += k < HOPS ? 2 : 1;
        r->fragments += begins;
        r->joined += !begins;
        r->inverted += !begins && offsets[k - 1] > offsets[k];
    }
    r->kept++;
    r->errors_kept += __builtin_ctz(q->sampled) <= q->failed;
    if (!(q->sampled & 1)) return;
    r->roots++;
    r->complete += q->restarts == 0;
    score_path(q, r);
}

static results run(uint64_t seed)
{
    results r = { 0 };
    rng random;
    double now = 0;
    seed_rng(&random, seed);
    latency = completion = (histogram){ 0 };
    for (int k = 0; k <= HOPS; k++) offsets[k] = SKEW * (2 * unit(&random) - 1);
    for (int job = 0; job < JOBS; job++) {
        request q;
        unsigned sampled = q.sampled = unit(&random) < SAMPLE_RATE;
        q.restarts = 0;
        q.arrived[0] = q.end = now += GAP * exponential(&random);
        for (int k = 1; k <= HOPS; k++) {
            q.arrived[k] = q.end;
            q.end += SERVICE * exponential(&random);
            if (unit(&random) >= PROPAGATE) {
                q.restarts |= 1u << k;
                sampled = unit(&random) < SAMPLE_RATE;
            }
            q.sampled |= sampled << k;
        }
        q.failed = unit(&random) < ERROR_SHARE ? 1 + (int)((next_u64(&random) >> 32) * HOPS >> 32) : -1;
        const int64_t took = (int64_t)((q.end - now) * 1e9 + 0.5);
        record(&completion, took);
        if (q.failed < 0) record(&latency, took);
        r.intact += q.restarts == 0;
        r.headers += HOPS - __builtin_popcount(q.restarts);
        if (q.sampled) score(&q, &r);
    }
    return r;
}

int main(int argc, char **argv)
{
    const uint64_t seed = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;
    build_ziggurat();
    (void)run(~seed);
    const double start = processor_s();
    const results r = run(seed);
    const double p99 = quantile(&completion, 0.99);
    printf("seconds %.9f\n", processor_s() - start);
    printf("latency_mean %.9g\ncompletion_time_p99 %.9g\n", mean(&latency) * 1e-9, p99 * 1e-9);
    printf("intact_ratio %.9g\ncomplete_ratio %.9g\n", r.intact / JOBS, r.complete / JOBS);
    printf("stored_bytes %.9g\nheader_bytes %.9g\n", r.spans * SPAN_BYTES / JOBS,
           r.headers * HEADER_BYTES / JOBS);
    printf("kept_ratio %.9g\nfragments %.9g\n", r.kept / JOBS, r.fragments / r.kept);
    printf("path_error %.9g\nculprit_found %.9g\n", r.path_error / r.roots, r.culprit_found / r.roots);
    printf("inverted_calls %.9g\nany_error_kept %d\n", r.inverted / r.joined, r.errors_kept > 0);
    return 0;
}
