/* messaging.stream_processor at its defaults: 1000 events a second for 130 s on 1000 keys reach one log after
 * an exponential delay. A job counts them in windows of 60 s, which it writes when the watermark, 5 s behind
 * the newest event, passes their end. Its output is compared with batch counts of all events, and of those
 * that were not dropped. State and results are arrays by window and key. Nothing crashes, so a checkpoint
 * only counts what changed. */
#include <stdbool.h>
#include <string.h>

#include "../bench.h"
#include "../plain_events.h"
#include "../plain_histogram.h"
#include "../plain_random.h"

enum { KEYS = 1000, WINDOWS = 3, EVENTS_MAX = 140000, BUCKET_BITS = 20, BUCKETS = 1 << 18 };
#define DURATION (130 * SECOND)
#define WINDOW (60 * SECOND)
#define LAG (5 * SECOND)
#define CHECKPOINT (30 * SECOND)
#define SERVICE 10000

typedef struct event {
    int64_t time;
    uint32_t delay_us, key;
} event;

static event made[EVENTS_MAX], logged[EVENTS_MAX];
static uint32_t first[BUCKETS + 1];

static struct {
    int32_t state[WINDOWS][KEYS], sink[WINDOWS][KEYS], kept[WINDOWS][KEYS], all[WINDOWS][KEYS];
    int32_t saved_in[WINDOWS][KEYS]; /* the last epoch in which the entry changed */
    int32_t epoch, events, live, peak, changed, results, mismatches, violations, wrong, rows;
    int32_t behind, passed, dropped, expired;
    histogram latency;
} run;

static int64_t arrival_of(const event *e) { return e->time + 1000 * (int64_t)e->delay_us; }

static uint32_t bucket_of(const event *e)
{
    const int64_t bucket = arrival_of(e) >> BUCKET_BITS;
    return bucket < BUCKETS ? (uint32_t)bucket : BUCKETS - 1;
}

/* The log in order of arrival, by buckets of a millisecond and insertion. Returns its newest event time. */
static int64_t make_log(rng *r)
{
    int32_t n = 0;
    memset(first, 0, sizeof first);
    for (int64_t time = 0; (time += 1 + (int64_t)(MS * exponential(r))) < DURATION && n < EVENTS_MAX; n++) {
        made[n] =
            (event){ time, (uint32_t)(2e6 * exponential(r)), (uint32_t)((next_u64(r) >> 32) * KEYS >> 32) };
        first[bucket_of(&made[n]) + 1]++;
    }
    for (int b = 0; b < BUCKETS; b++) first[b + 1] += first[b];
    for (int i = 0; i < n; i++) logged[first[bucket_of(&made[i])]++] = made[i];
    for (int i = 1; i < n; i++) {
        const event e = logged[i];
        int k = i;
        for (; k > 0 && arrival_of(&logged[k - 1]) > arrival_of(&e); k--) logged[k] = logged[k - 1];
        logged[k] = e;
    }
    run.events = n;
    return made[n - 1].time;
}

static void change(int64_t window, uint32_t key)
{
    run.changed += run.saved_in[window][key] != run.epoch;
    run.saved_in[window][key] = run.epoch;
}

static void close_window(int64_t window, int64_t now, bool timed)
{
    for (uint32_t key = 0; key < KEYS; key++) {
        if (run.state[window][key] == 0) continue;
        run.sink[window][key] = run.state[window][key];
        run.results++;
        run.live--;
        change(window, key);
        if (timed) record(&run.latency, now - (window + 1) * WINDOW);
    }
}

/* Count an event in the batch results and the metrics of the input, given the watermark at its arrival. */
static void describe(const event *e, int64_t window, int64_t watermark, int64_t last_watermark)
{
    const int64_t end = (window + 1) * WINDOW;
    const bool behind = e->time < watermark;
    run.all[window][e->key]++;
    run.kept[window][e->key] += watermark < end;
    run.violations += behind & (arrival_of(e) - e->time <= LAG);
    run.passed += e->time < last_watermark;
    run.behind += behind;
    run.expired += end <= last_watermark;
    run.dropped += end <= watermark;
}

static void simulate(rng *r)
{
    memset(&run, 0, sizeof run);
    const int64_t last_watermark = make_log(r) - LAG;
    int64_t now = 0, watermark = -LAG, open = 0;
    for (const event *e = logged; e < logged + run.events; e++) {
        const int64_t window = e->time / WINDOW;
        now = (arrival_of(e) > now ? arrival_of(e) : now) + SERVICE;
        while (run.epoch * CHECKPOINT < now) run.epoch++;
        describe(e, window, watermark, last_watermark);
        if (window >= open) {
            run.live += run.state[window][e->key]++ == 0;
            run.peak = run.live > run.peak ? run.live : run.peak;
            change(window, e->key);
        }
        watermark = e->time - LAG > watermark ? e->time - LAG : watermark;
        while ((open + 1) * WINDOW <= watermark) close_window(open++, now, true);
    }
    while (open < WINDOWS) close_window(open++, now, false);
    for (int window = 0; window < WINDOWS; window++)
        for (int key = 0; key < KEYS; key++) {
            run.mismatches += run.sink[window][key] != run.kept[window][key];
            run.rows += run.all[window][key] > 0;
            run.wrong += run.sink[window][key] != run.all[window][key];
        }
}

int main(int argc, char **argv)
{
    rng r;
    build_ziggurat();
    seed_rng(&r, argc > 1 ? strtoull(argv[1], NULL, 10) : 1);
    simulate(&r);
    const double start = processor_s();
    simulate(&r);
    printf("seconds %.9f\n", processor_s() - start);
    must(run.mismatches + run.violations, "the job broke an invariant");
    printf("events_read %d\nchangelog_bytes %d\n", run.events, 100 * run.changed);
    printf("dropped_fraction %.9f\n", (double)run.dropped / run.expired);
    printf("behind_fraction %.9f\n", (double)run.behind / run.passed);
    printf("wrong_fraction %.9f\n", (double)run.wrong / run.rows);
    printf("latency_mean %.9f\n", mean(&run.latency) * 1e-9);
    return 0;
}
