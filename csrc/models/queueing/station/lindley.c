/* Lindley's recursion (Proc. Camb. Phil. Soc. 48, 1952): a job waits for what is left of the latency of the
 * job before it, wait = max(0, latency before - gap).
 *
 * Each job needs the one before, yet eight are worked on side by side. Let S be the running sum of (work
 * before - gap). The wait is the height of S above its lowest point so far, and both a running sum and a
 * running minimum of eight lanes take three steps. Integers make that exact in any order. So one run fills
 * the lanes by itself, and a row of a sweep needs no neighbours. Of the 4 ns that an M/M/1 job takes on
 * Zen 4, the two draws take 2.5, this file 0.6 and the histogram 0.5. All three keep the units of the core
 * busy, so on a loaded host a job takes up to 6 ns, while the plain Lindley loop slows by a tenth.
 * With AVX2 a job takes 1.3 times as long and with portable code 1.5 times, of which the draws are 60 %.
 *
 * Sums are unsigned: they wrap where draws are too large, and the caller then discards them. */
#include "models/queueing/station/lindley.h"

#include "engine/base/lanes.h"

#if DLAB_LANES
typedef struct walk {
    dlab_words work;   /* of the eight jobs before */
    dlab_words lowest; /* in every lane: the lowest point so far, if S is 0 after them */
    dlab_words gaps, works, waits, draws;
    uint64_t waited;
} walk;

/* The latencies of eight jobs. Lanes outside `real` are padding, and their draws are 0. */
DLAB_LANE_STEP dlab_words walk_on(walk *w, dlab_words gap, dlab_words work, dlab_lane_set real)
{
    const dlab_words zero = { 0 };
    dlab_words sum = DLAB_LANES_UP(work, w->work, 1) - gap;
    sum += DLAB_LANES_UP(sum, zero, 1);
    sum += DLAB_LANES_UP(sum, zero, 2);
    sum += DLAB_LANES_UP(sum, zero, 4);
    dlab_words lowest = dlab_lanes_min(sum, DLAB_LANES_UP(sum, zero, 1));
    lowest = dlab_lanes_min(lowest, DLAB_LANES_UP(lowest, zero, 2));
    lowest = dlab_lanes_min(lowest, DLAB_LANES_UP(lowest, zero, 4));
    const dlab_words wait = dlab_lanes_choose(real, sum - dlab_lanes_min(lowest, w->lowest), zero);
    w->lowest = zero - dlab_lanes_spread(wait, DLAB_LANES - 1);
    w->work = work;
    w->gaps += gap;
    w->works += work;
    w->waits += wait;
    w->draws |= gap | work;
    w->waited += (uint64_t)__builtin_popcount(dlab_lanes_less(zero, wait));
    return wait + work;
}

DLAB_LANE_CODE static dlab_block_sums lindley_in_lanes(const int64_t *gap, const int64_t *work,
                                                       int64_t backlog, int64_t *latency, int n)
{
    walk w = { .work = dlab_lanes_of((uint64_t)backlog) };
    int i = 0;
    for (; i + DLAB_LANES <= n; i += DLAB_LANES)
        dlab_lanes_store(latency + i, walk_on(&w, dlab_lanes_load(gap + i), dlab_lanes_load(work + i), 0xff));
    const dlab_lane_set rest = (dlab_lane_set)((1u << (n - i)) - 1);
    dlab_lanes_store_some(
        latency + i,
        walk_on(&w, dlab_lanes_load_some(gap + i, rest), dlab_lanes_load_some(work + i, rest), rest), rest);
    return (dlab_block_sums){ .gaps = dlab_lanes_sum(w.gaps),
                              .works = dlab_lanes_sum(w.works),
                              .waits = dlab_lanes_sum(w.waits),
                              .waited = w.waited,
                              .draws = dlab_lanes_any(w.draws) };
}
#endif

/* The same recursion without lanes. The sums have a loop of their own, which the compiler vectorises. */
DLAB_LOOP void walk_plainly_loop(const int64_t *gap, const int64_t *work, int64_t backlog, int64_t *latency,
                                 int n, dlab_block_sums *out)
{
    uint64_t sum = (uint64_t)backlog;
    int64_t lowest = 0;
#pragma GCC unroll 4
    for (int i = 0; i < n; i++) {
        sum -= (uint64_t)gap[i];
        lowest = (int64_t)sum < lowest ? (int64_t)sum : lowest;
        sum += (uint64_t)work[i];
        latency[i] = (int64_t)(sum - (uint64_t)lowest);
    }
    dlab_block_sums s = { 0 };
    for (int i = 0; i < n; i++) {
        const uint64_t minus_wait = (uint64_t)work[i] - (uint64_t)latency[i];
        s.works += (uint64_t)work[i];
        s.waits -= minus_wait;
        s.waited += minus_wait >> 63;
        s.draws |= (uint64_t)(gap[i] | work[i]);
    }
    s.gaps = (uint64_t)backlog + s.works - sum;
    *out = s;
}

DLAB_LOOP_FOR_AVX2(walk_plainly,
                   (const int64_t *gap, const int64_t *work, int64_t backlog, int64_t *latency, int n,
                    dlab_block_sums *out),
                   (gap, work, backlog, latency, n, out))

dlab_block_sums dlab_lindley(const int64_t *gap, const int64_t *work, int64_t backlog, int64_t *latency,
                             int n)
{
#if DLAB_LANES
    if (n >= 2 * DLAB_LANES && dlab_has_lanes()) return lindley_in_lanes(gap, work, backlog, latency, n);
#endif
    dlab_block_sums s;
    walk_plainly(gap, work, backlog, latency, n, &s);
    return s;
}
