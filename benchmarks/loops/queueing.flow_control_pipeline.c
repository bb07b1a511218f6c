/* The default run of queueing.flow_control_pipeline, event by event: 100 000 items arrive at 80 a second and
 * pass three stages, each with one server, 10 ms of exponential service and a buffer of 64. A server keeps
 * its finished item while the next buffer is full. Items never overtake, so the place of every item follows
 * from how many have left each stage. Left out: the hash over all events, and the checks that no buffer
 * overflows and no item gets lost, which these counters cannot fail. */
#include "../bench.h"
#include "../plain_histogram.h"
#include "../plain_random.h"

enum { JOBS = 100000, WARMUP = 10000, STAGES = 3, BUFFER = 64, ITEM_BYTES = 1000 };
#define GAP_NS 12.5e6
#define SERVICE_NS 10e6
#define NEVER INT64_MAX

typedef struct pipeline {
    int64_t now, due[STAGES + 1]; /* the next arrival, and the end of each stage's service */
    int inside[STAGES + 1];       /* items at the source and in each stage */
    int blocked[STAGES + 1];      /* does the server keep a finished item? */
    rng random;
} pipeline;

static int64_t arrivals[JOBS];
static histogram latency;

static void serve_next(pipeline *p, int stage)
{
    p->due[stage] = p->inside[stage] > 0 ? p->now + (int64_t)(SERVICE_NS * exponential(&p->random)) : NEVER;
}

static void enter(pipeline *p, int stage)
{
    if (p->inside[stage]++ == 0) serve_next(p, stage);
}

/* An item has left a stage. That unblocks an item in the stage before it, and so on up to the source. */
static void left(pipeline *p, int stage)
{
    for (;; stage--) {
        p->inside[stage]--;
        if (stage == 0) return;
        p->blocked[stage] = 0;
        serve_next(p, stage);
        if (!(stage == 1 ? p->inside[0] : p->blocked[stage - 1])) return;
        enter(p, stage);
    }
}

typedef struct results {
    double throughput, in_system_mean, source_blocked, memory_peak;
} results;

static results run(uint64_t seed)
{
    pipeline p = { .due = { 0, NEVER, NEVER, NEVER } };
    int arrived = 0, served = 0, peak = 0, departures = 0;
    int64_t item_time = 0, blocked_time = 0;
    seed_rng(&p.random, seed);
    latency = (histogram){ 0 };
    p.due[0] = (int64_t)(GAP_NS * exponential(&p.random));
    while (served < JOBS) {
        int stage = 0;
        int64_t time = p.due[0];
        for (int i = 1; i <= STAGES; i++) {
            stage = p.due[i] <= time ? i : stage;
            time = p.due[i] <= time ? p.due[i] : time;
        }
        const int counting = arrived > WARMUP && arrived < JOBS;
        if (counting) {
            item_time += (time - p.now) * (arrived - served);
            blocked_time += (time - p.now) * (p.inside[0] > 0);
        }
        p.now = time;
        if (stage == 0) {
            arrivals[arrived++] = time;
            p.due[0] = arrived < JOBS ? time + (int64_t)(GAP_NS * exponential(&p.random)) : NEVER;
            if (arrived - served > peak) peak = arrived - served;
            if (p.inside[1] > BUFFER) p.inside[0]++;
            else enter(&p, 1);
        } else if (stage == STAGES) {
            if (served >= WARMUP) record(&latency, time - arrivals[served]);
            served++;
            departures += counting;
            left(&p, stage);
        } else if (p.inside[stage + 1] > BUFFER) {
            p.blocked[stage] = 1;
            p.due[stage] = NEVER;
        } else {
            enter(&p, stage + 1);
            left(&p, stage);
        }
    }
    const double span = (double)(arrivals[JOBS - 1] - arrivals[WARMUP]);
    return (results){ departures / span * 1e9, (double)item_time / span, (double)blocked_time / span,
                      (double)peak * ITEM_BYTES };
}

int main(int argc, char **argv)
{
    const uint64_t seed = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;
    build_ziggurat();
    (void)run(~seed);
    const double start = processor_s();
    const results r = run(seed);
    const double p99 = quantile(&latency, 0.99);
    printf("seconds %.9f\n", processor_s() - start);
    printf("latency_mean %.9g\nlatency_p99 %.9g\n", mean(&latency) * 1e-9, p99 * 1e-9);
    printf("throughput %.9g\nin_system_mean %.9g\n", r.throughput, r.in_system_mean);
    printf("source_blocked %.9g\nmemory_peak %.9g\n", r.source_blocked, r.memory_peak);
    return 0;
}
