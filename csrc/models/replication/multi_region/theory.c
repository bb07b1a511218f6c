/* Latencies without failures, as sums of entries of the matrix of round trips. */
#include "models/replication/multi_region/internal.h"

/* The round trip between two regions. `delay` is the one-way delay within a region. */
static double trip(const dlab_multi_region *store, uint32_t from, uint32_t to, double delay)
{
    return from == to ? 0 : store->rtt[from][to] + 2 * delay;
}

/* The time until the k nearest other regions have answered. */
static double others(const dlab_multi_region *store, uint32_t from, uint32_t k, double delay)
{
    if (k >= store->regions) k = store->regions - 1;
    return trip(store, from, store->nearest[from][k], delay);
}

/* The share of the operations of a user in region `user` that go to keys of this home. */
static double share_of(const dlab_multi_region *store, uint32_t user, uint32_t home)
{
    const uint32_t keys = store->clients.keys, n = store->regions;
    if (store->p.pattern != DLAB_MULTI_REGION_HOME_PER_KEY) return home == (uint32_t)store->p.home;
    const double anywhere = (double)(keys / n + (home < keys % n)) / keys;
    return store->p.locality * (user == home) + (1 - store->p.locality) * anywhere;
}

/* The latency of the slowest write of a user in region `user`, if keys have homes. No read is slower. */
static double longest_to_a_home(const dlab_multi_region *store, uint32_t user, double delay)
{
    double longest = 0;
    for (uint32_t home = 0; home < store->regions; home++) {
        const double copying = others(store, home, (uint32_t)store->p.sync_copies, delay);
        if (share_of(store, user, home) > 0)
            longest = fmax(longest, trip(store, user, home, delay) + copying);
    }
    return 2 * delay + longest;
}

static void latency_of(const dlab_multi_region *store, uint32_t user, double delay, double *read,
                       double *write)
{
    *read = *write = 2 * delay;
    if (store->p.pattern == DLAB_MULTI_REGION_QUORUM) {
        *read = *write += others(store, user, store->regions / 2, delay);
    } else if (dlab_multi_region_has_homes(store)) {
        for (uint32_t home = 0; home < store->regions; home++) {
            const double share = share_of(store, user, home), way = trip(store, user, home, delay);
            if (store->p.pattern != DLAB_MULTI_REGION_READ_LOCAL) *read += share * way;
            *write += share * (way + others(store, home, (uint32_t)store->p.sync_copies, delay));
        }
    }
}

dlab_multi_region_theory dlab_multi_region_latency(const dlab_multi_region *store, double delay,
                                                   uint32_t lost)
{
    const double reads = store->clients.read_fraction, think = 0.5 * dlab_seconds(store->clients.think_ns);
    dlab_multi_region_theory theory = { 0 };
    double rates = 0;
    for (uint32_t i = 0; i < store->regions; i++) {
        latency_of(store, i, delay, &theory.reads[i], &theory.writes[i]);
        const double wait = reads * theory.reads[i] + (1 - reads) * theory.writes[i];
        const double rate = store->users[i] / (think + wait); /* users wait for replies */
        rates += rate;
        const double longest =
            dlab_multi_region_has_homes(store) ? longest_to_a_home(store, i, delay) : theory.writes[i];
        if (store->users[i] > 0) theory.longest = fmax(theory.longest, longest);
        theory.read += rate * theory.reads[i];
        theory.write += rate * theory.writes[i];
        const double at_lost = dlab_multi_region_has_homes(store) ? share_of(store, i, lost) : i == lost;
        theory.home_writes += store->p.pattern == DLAB_MULTI_REGION_QUORUM ? 0 : rate * (1 - reads) * at_lost;
        theory.wait += wait * store->users[i] / store->clients.clients;
    }
    theory.read /= rates;
    theory.write /= rates;
    return theory;
}
