/* The expected number of rounds with coins. An adversary that sees every coin stalls Ben-Or's protocol as
 * long as it can show a minority to every process: while min(ones, zeros) exceeds
 * s = n - f - floor(n / 2) - 1. At the largest f, s = 0, so it fails only when all coins are equal. That has
 * probability 2^(1 - n), and takes 2^(n - 1) rounds of coins on average.
 *
 * This holds for an adversary that keeps all processes in the same round, as that of run.c does. It is not
 * the strongest: with three processes, one that lets some fall two rounds behind lasts almost three times as
 * long (test_consensus_binary.py). With a common coin, the adversary must commit to a value before it sees
 * the coin, and fails with probability 1/2; valence.c describes a stronger one. */
#include <math.h>

#include "models/consensus/binary/internal.h"

/* Mean number of trials up to the first success of probability p, if there are at most `most` trials. */
static double trials(double p, double most) { return p == 0 ? most : -expm1(most * log1p(-p)) / p; }

/* Probability that of n coins at most s are on the rarer side. */
static double lopsided(int64_t n, int64_t s)
{
    double sum = 0, ways = 1;
    for (int64_t i = 0; i <= s; i++) {
        sum += ways;
        ways = ways * (double)(n - i) / (double)(i + 1);
    }
    return ldexp(sum, 1 - (int)n);
}

int dlab_binary_theory(const dlab_binary_params *p, double *values, dlab_ctx *ctx)
{
    const int64_t n = p->processes, majority = n / 2 + 1, s = n - tolerated(p) - majority;
    const int64_t ones = p->ones >= 0 ? p->ones : majority, rarer = ones < n - ones ? ones : n - ones;
    const double most = (double)p->rounds_max;
    double before = 0, fails = 1; /* rounds that begin undecided; how likely the adversary fails in each */
    values[0] = values[1] = NAN;
    if (!dlab_assume(ctx, p->method != EXACT && p->adversary == DLAB_SCHEDULE_BIVALENT, NULL,
                     "a simulation with adversary = bivalent") ||
        !dlab_assume(ctx, p->timeout == 0 && p->crashed == 0, NULL, "no timeout and no crashed process") ||
        !dlab_assume(ctx, p->faults.count == 0, NULL, "no faults"))
        return DLAB_OK;
    if (p->protocol != DLAB_BINARY_LEADER && rarer > s) {
        const bool has_majority = n - rarer >= majority;
        if (p->protocol == DLAB_BINARY_BEN_OR) fails = lopsided(n, s);
        if (p->protocol == DLAB_BINARY_COMMON && has_majority) fails = 0.5;
        if (p->protocol == DLAB_BINARY_VOTING && ones >= majority) fails = 0;
        before = trials(fails, most - 1);
    }
    values[0] = 1 + before;
    values[1] = before == 0 && rarer <= s ? 0 : trials(fails, most);
    if (p->protocol == DLAB_BINARY_VOTING || p->protocol == DLAB_BINARY_LEADER) values[1] = 0;
    return DLAB_OK;
}
