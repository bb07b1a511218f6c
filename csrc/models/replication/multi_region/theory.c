/* What operations take where nothing fails: sums of entries of the matrix of round trips. */
#include "models/replication/multi_region/internal.h"

/* There and back; delay: one way within a region. */
static double trip(const dlab_mr *c, uint32_t from, uint32_t to, double delay)
{
    return from == to ? 0 : c->rtt[from][to] + 2 * delay;
}

/* Until the k nearest others have answered: the k-th smallest entry of the region's row. */
static double others(const dlab_mr *c, uint32_t from, uint32_t k, double delay)
{
    if (k >= c->regions) k = c->regions - 1;
    return trip(c, from, c->nearest[from][k], delay);
}

/* How often a user of this region asks for a key of that home. */
static double share_of(const dlab_mr *c, uint32_t user, uint32_t home)
{
    const uint32_t keys = c->clients.keys, n = c->regions;
    if (c->p.pattern != DLAB_MR_HOME_PER_KEY) return home == (uint32_t)c->p.home;
    const double anywhere = (double)(keys / n + (home < keys % n)) / keys;
    return c->p.locality * (user == home) + (1 - c->p.locality) * anywhere;
}

static void latency_of(const dlab_mr *c, uint32_t user, double delay, double *read, double *write)
{
    *read = *write = 2 * delay;
    if (c->p.pattern == DLAB_MR_QUORUM) {
        *read = *write += others(c, user, c->regions / 2, delay);
    } else if (dlab_mr_has_homes(c)) {
        for (uint32_t home = 0; home < c->regions; home++) {
            const double share = share_of(c, user, home), way = trip(c, user, home, delay);
            if (c->p.pattern != DLAB_MR_READ_LOCAL) *read += share * way;
            *write += share * (way + others(c, home, (uint32_t)c->p.sync_copies, delay));
        }
    }
}

dlab_mr_law dlab_mr_latency(const dlab_mr *c, double delay, uint32_t lost)
{
    const double reads = c->clients.read_fraction, think = 0.5 * dlab_seconds(c->clients.think_ns);
    dlab_mr_law law = { 0 };
    double rates = 0;
    for (uint32_t i = 0; i < c->regions; i++) {
        latency_of(c, i, delay, &law.reads[i], &law.writes[i]);
        const double wait = reads * law.reads[i] + (1 - reads) * law.writes[i];
        const double rate = c->users[i] / (think + wait); /* users wait for replies */
        rates += rate;
        law.read += rate * law.reads[i];
        law.write += rate * law.writes[i];
        const double at_lost = dlab_mr_has_homes(c) ? share_of(c, i, lost) : i == lost;
        law.home_writes += c->p.pattern == DLAB_MR_QUORUM ? 0 : rate * (1 - reads) * at_lost;
        law.wait += wait * c->users[i] / c->clients.clients;
    }
    law.read /= rates;
    law.write /= rates;
    return law;
}
