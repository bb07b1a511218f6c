/* Latencies without failures, as sums of entries of the matrix of round trips. */
#include "models/replication/multi_region/internal.h"

/* The round trip between two regions. `delay` is the one-way delay within a region. */
static double trip(const dlab_multi_region *c, uint32_t from, uint32_t to, double delay)
{
    return from == to ? 0 : c->rtt[from][to] + 2 * delay;
}

/* The time until the k nearest other regions have answered. */
static double others(const dlab_multi_region *c, uint32_t from, uint32_t k, double delay)
{
    if (k >= c->regions) k = c->regions - 1;
    return trip(c, from, c->nearest[from][k], delay);
}

/* The share of the operations of a user in region `user` that go to keys of this home. */
static double share_of(const dlab_multi_region *c, uint32_t user, uint32_t home)
{
    const uint32_t keys = c->clients.keys, n = c->regions;
    if (c->p.pattern != DLAB_MULTI_REGION_HOME_PER_KEY) return home == (uint32_t)c->p.home;
    const double anywhere = (double)(keys / n + (home < keys % n)) / keys;
    return c->p.locality * (user == home) + (1 - c->p.locality) * anywhere;
}

static void latency_of(const dlab_multi_region *c, uint32_t user, double delay, double *read, double *write)
{
    *read = *write = 2 * delay;
    if (c->p.pattern == DLAB_MULTI_REGION_QUORUM) {
        *read = *write += others(c, user, c->regions / 2, delay);
    } else if (dlab_multi_region_has_homes(c)) {
        for (uint32_t home = 0; home < c->regions; home++) {
            const double share = share_of(c, user, home), way = trip(c, user, home, delay);
            if (c->p.pattern != DLAB_MULTI_REGION_READ_LOCAL) *read += share * way;
            *write += share * (way + others(c, home, (uint32_t)c->p.sync_copies, delay));
        }
    }
}

dlab_multi_region_theory dlab_multi_region_latency(const dlab_multi_region *c, double delay, uint32_t lost)
{
    const double reads = c->clients.read_fraction, think = 0.5 * dlab_seconds(c->clients.think_ns);
    dlab_multi_region_theory theory = { 0 };
    double rates = 0;
    for (uint32_t i = 0; i < c->regions; i++) {
        latency_of(c, i, delay, &theory.reads[i], &theory.writes[i]);
        const double wait = reads * theory.reads[i] + (1 - reads) * theory.writes[i];
        const double rate = c->users[i] / (think + wait); /* users wait for replies */
        rates += rate;
        theory.read += rate * theory.reads[i];
        theory.write += rate * theory.writes[i];
        const double at_lost = dlab_multi_region_has_homes(c) ? share_of(c, i, lost) : i == lost;
        theory.home_writes += c->p.pattern == DLAB_MULTI_REGION_QUORUM ? 0 : rate * (1 - reads) * at_lost;
        theory.wait += wait * c->users[i] / c->clients.clients;
    }
    theory.read /= rates;
    theory.write /= rates;
    return theory;
}
