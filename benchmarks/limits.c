/* The plain-C baselines that distlab is measured against, in the same run on the same machine: M/M/1 by
 * Lindley's recursion in double with nothing else (no statistics, no budget, no units), one stream, ziggurat
 * exponentials; four repetitions of it side by side; event by event through a generic heap; and rows of these
 * on threads that share an atomic counter. And mean value analysis of closed networks, nothing but the
 * recursion. Usage: limits lindley|heap CUSTOMERS SEED | limits mva POINTS SEED | limits side ROWS SEED |
 * limits sweep|heap_sweep ROWS THREADS SEED; prints seconds, processor seconds and a mean. */
#include <math.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench.h"
#include "plain_random.h"

enum { ROW_CUSTOMERS = 10000, SIDE = 4 };

static double lindley(uint64_t customers, double load, uint64_t seed)
{
    const double gap = 1 / load;
    double wait = 0, sum = 0;
    rng r;
    seed_rng(&r, seed);
    for (uint64_t i = 0; i < customers; i++) {
        const double service = exponential(&r), arrival = exponential(&r) * gap;
        sum += wait + service;
        wait = wait + service - arrival;
        wait = wait > 0 ? wait : 0;
    }
    return sum / (double)customers;
}

/* The rows of a sweep go through 64 loads. */
static double load_of(int row) { return 0.5 + 0.45 * (row % 64) / 63.0; }

/* The same for the rows of a sweep, SIDE of them interleaved, so that none waits for its own last result. */
static double side_by_side(int rows, uint64_t seed)
{
    double total = 0;
    for (int row = 0; row + SIDE <= rows; row += SIDE) {
        double gap[SIDE], wait[SIDE] = { 0 }, sum[SIDE] = { 0 };
        rng r[SIDE];
        for (int k = 0; k < SIDE; k++) {
            gap[k] = 1 / load_of(row + k);
            seed_rng(&r[k], (seed << 32) + (uint64_t)(row + k));
        }
        for (int i = 0; i < ROW_CUSTOMERS; i++) {
#pragma GCC unroll 4
            for (int k = 0; k < SIDE; k++) {
                const double service = exponential(&r[k]), arrival = exponential(&r[k]) * gap[k];
                sum[k] += wait[k] + service;
                wait[k] = wait[k] + service - arrival;
                wait[k] = wait[k] > 0 ? wait[k] : 0;
            }
        }
        for (int k = 0; k < SIDE; k++) total += sum[k] / ROW_CUSTOMERS;
    }
    return total / (rows - rows % SIDE);
}

/* The same queue event by event: a generic 4-ary heap of plain events with handlers, a ring of arrival
 * times. */
typedef struct world world;
typedef struct event {
    double time;
    uint64_t sequence;
    void (*handler)(world *, uint64_t);
    uint64_t argument;
} event;

enum { RING = 1 << 20 };

struct world {
    event heap[64];
    uint64_t count, sequence, head, tail, left, done;
    double now, sum, gap, *ring;
    rng r;
};

static inline bool earlier(const event *a, const event *b)
{
    return a->time < b->time || (a->time == b->time && a->sequence < b->sequence);
}

static inline void push(world *w, double time, void (*handler)(world *, uint64_t))
{
    const event e = { time, w->sequence++, handler, 0 };
    uint64_t i = w->count++;
    for (; i > 0 && earlier(&e, &w->heap[(i - 1) / 4]); i = (i - 1) / 4) w->heap[i] = w->heap[(i - 1) / 4];
    w->heap[i] = e;
}

static inline event pop(world *w)
{
    const event top = w->heap[0], e = w->heap[--w->count];
    uint64_t i = 0;
    for (;;) {
        const uint64_t c = 4 * i + 1, end = c + 4 < w->count ? c + 4 : w->count;
        if (c >= w->count) break;
        uint64_t least = c;
        for (uint64_t j = c + 1; j < end; j++)
            if (earlier(&w->heap[j], &w->heap[least])) least = j;
        if (!earlier(&w->heap[least], &e)) break;
        w->heap[i] = w->heap[least];
        i = least;
    }
    w->heap[i] = e;
    return top;
}

static void depart(world *w, uint64_t unused)
{
    (void)unused;
    w->sum += w->now - w->ring[w->head++ & (RING - 1)];
    w->done++;
    if (w->head < w->tail) push(w, w->now + exponential(&w->r), depart);
}

static void arrive(world *w, uint64_t unused)
{
    (void)unused;
    w->ring[w->tail++ & (RING - 1)] = w->now;
    if (w->tail - w->head == 1) push(w, w->now + exponential(&w->r), depart);
    if (--w->left > 0) push(w, w->now + exponential(&w->r) * w->gap, arrive);
}

static world *make_world(void)
{
    world *w = calloc(1, sizeof *w);
    w->ring = malloc(RING * sizeof *w->ring);
    return w;
}

static void free_world(world *w)
{
    free(w->ring);
    free(w);
}

static double heap(world *w, uint64_t customers, double load, uint64_t seed)
{
    w->count = w->sequence = w->head = w->tail = w->done = 0;
    w->sum = 0;
    w->gap = 1 / load;
    w->left = customers;
    seed_rng(&w->r, seed);
    push(w, exponential(&w->r) * w->gap, arrive);
    while (w->done < customers) {
        const event e = pop(w);
        w->now = e.time;
        e.handler(w, e.argument);
    }
    return w->sum / (double)customers;
}

static double heap_once(uint64_t customers, double load, uint64_t seed)
{
    world *w = make_world();
    const double mean = heap(w, customers, load, seed);
    free_world(w);
    return mean;
}

typedef struct sweep {
    atomic_int next;
    int rows;
    bool by_events;
    uint64_t seed;
    double *out;
} sweep;

static void *work(void *arg)
{
    sweep *s = arg;
    world *w = make_world(); /* shared by a thread's rows, so that a row allocates nothing */
    int i;
    while ((i = atomic_fetch_add(&s->next, 1)) < s->rows) {
        const double load = load_of(i);
        const uint64_t seed = (s->seed << 32) + (uint64_t)i;
        s->out[i] = s->by_events ? heap(w, ROW_CUSTOMERS, load, seed) : lindley(ROW_CUSTOMERS, load, seed);
    }
    free_world(w);
    return NULL;
}

static double run_sweep(int rows, int threads, uint64_t seed, bool by_events)
{
    sweep s = {
        .rows = rows, .by_events = by_events, .seed = seed, .out = calloc((size_t)rows, sizeof(double))
    };
    pthread_t thread[64];
    double sum = 0;
    for (int t = 0; t < threads && t < 64; t++) (void)pthread_create(&thread[t], NULL, work, &s);
    for (int t = 0; t < threads && t < 64; t++) (void)pthread_join(thread[t], NULL);
    for (int i = 0; i < rows; i++) sum += s.out[i];
    free(s.out);
    return sum / rows;
}

/* Mean throughput of networks with three stations, for 1 to 50 clients and 200 think times. */
static double mva(uint64_t points)
{
    const double demand[] = { 0.005, 0.012, 0.009 };
    double sum = 0;
    for (uint64_t i = 0; i < points; i++) {
        const double think = 0.5 + 1.5 * (double)(i / 50 % 200) / 199;
        double queue[3] = { 0 }, rate = 0;
        for (uint64_t n = 1; n <= i % 50 + 1; n++) {
            double time[3], all = think;
            for (int k = 0; k < 3; k++) all += time[k] = demand[k] * (1 + queue[k]);
            rate = (double)n / all;
            for (int k = 0; k < 3; k++) queue[k] = rate * time[k];
        }
        sum += rate;
    }
    return sum / (double)points;
}

static double one_pass(int count, char **words)
{
    const uint64_t size = strtoull(words[1], NULL, 10), seed = strtoull(words[count - 1], NULL, 10);
    if (strcmp(words[0], "mva") == 0) return mva(size);
    if (strcmp(words[0], "side") == 0) return side_by_side((int)size, seed);
    if (count == 4) return run_sweep((int)size, atoi(words[2]), seed, strcmp(words[0], "heap_sweep") == 0);
    return strcmp(words[0], "heap") == 0 ? heap_once(size, 0.9, seed) : lindley(size, 0.9, seed);
}

int main(int argc, char **argv)
{
    if (argc != 4 && argc != 5) return 2;
    build_ziggurat();
    double start = 0, processor_start = 0, mean = 0;
    for (int pass = 0; pass < 2; pass++) { /* the first one warms up */
        start = now_s();
        processor_start = processor_s();
        mean = one_pass(argc - 1, argv + 1);
    }
    printf("%.9f %.9f %.6f\n", now_s() - start, processor_s() - processor_start, mean);
    return 0;
}
