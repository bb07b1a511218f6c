/* How long proposers keep each other from succeeding, when a message takes d and a round trip 2 d.
 *
 * A ballot that starts at 0 is accepted everywhere at 3 d, unless a higher one is prepared before; that one
 * then starts before 2 d. With retry=nack the loser hears of it at 4 d at the earliest, so its next ballot
 * comes too late for the last of the others: that one succeeds.
 *
 * With retry=eager the loser hears of the higher ballot d after its start, waits for its back-off B, and its
 * next ballot is prepared everywhere at 2 d + B. The higher ballot succeeds if that is later than 3 d: B > d.
 * For B uniform on 0 .. J this has the probability 1 - d / J, again and again: the number of ballots is
 * geometric. */
#include "models/consensus/paxos/run.h"

/* The probability that a back-off is longer than d; NaN: no closed form here. */
static double chance_to_wait_longer(const dlab_distribution *backoff, double d)
{
    const double low = backoff->p[0], high = backoff->p[1];
    if (backoff->kind < 0) return 0;
    d -= backoff->shift;
    if (backoff->kind == DLAB_DIST_EXPONENTIAL) return exp(-d / low);
    if (backoff->kind == DLAB_DIST_CONSTANT) return low > d ? 1 : low < d ? 0 : NAN;
    if (backoff->kind != DLAB_DIST_UNIFORM) return NAN;
    return high <= d ? 0 : low >= d ? 1 : (high - d) / (high - low);
}

dlab_paxos_theory dlab_paxos_theory_of(const dlab_paxos_params *p, double stagger, double delay,
                                       double duration)
{
    const dlab_paxos_theory unknown = { NAN, NAN, NAN };
    const double last = stagger * (double)(p->proposers - 1); /* start of the last proposer */
    if (p->timeout <= 4 * delay || duration <= last + 4 * delay || !(delay > 0)) return unknown;
    /* A client asks the leader, and the leader the acceptors. */
    if (p->protocol == DLAB_PAXOS_MULTI)
        return (dlab_paxos_theory){ NAN, NAN, p->lease > 0 ? NAN : 4 * delay };
    if (p->protocol == DLAB_PAXOS_CAS) return unknown; /* depends on the contention for each register */
    if (p->proposers == 1 || stagger > 2 * delay) return (dlab_paxos_theory){ 1, 0, 4 * delay };
    if (last >= 2 * delay) return unknown;
    if (p->retry == DLAB_PAXOS_RETRY_NACK) return (dlab_paxos_theory){ (double)p->proposers, 0, NAN };
    const double chance = chance_to_wait_longer(&p->backoff, delay);
    if (p->proposers > 2 || isnan(chance)) return unknown;
    if (chance == 0) return (dlab_paxos_theory){ NAN, 1, NAN };
    /* The mean holds only if the run is so long that almost every duel ends within it. */
    const double round = 2 * delay + dlab_distribution_mean(&p->backoff, NULL);
    return duration * chance > 50 * round ? (dlab_paxos_theory){ 1 + 1 / chance, 0, NAN } : unknown;
}
