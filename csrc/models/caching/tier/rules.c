/* The decisions about one entry. See rules.h. */
#include "models/caching/tier/rules.h"

/* Nishtala et al., section 3.2.1: a key has one lease at a time, so a new lease ends the previous one. */
static int start_fetch(const dlab_tier_rules *r, dlab_tier_entry *entry, int64_t now, int verdict)
{
    entry->fetching = true;
    if (r->lease > 0) {
        entry->generation++;
        entry->lease_end = now + r->lease;
    }
    return verdict;
}

int dlab_tier_look_up(const dlab_tier_rules *r, dlab_tier_entry *entry, int64_t now, int64_t early)
{
    const bool fetching = entry->fetching && (r->lease == 0 || now < entry->lease_end);
    const bool joins = fetching && r->one_flight;
    if (!dlab_tier_usable(r, entry, now)) return joins ? TIER_WAIT : start_fetch(r, entry, now, TIER_MISS);

    /* RFC 5861, section 3: a stale value is served without blocking while it is revalidated. */
    const int64_t left = entry->expiry - now;
    if (left <= r->ahead) return fetching ? TIER_HIT : start_fetch(r, entry, now, TIER_REFRESH);

    /* Vattani et al., figure 3: a reader recomputes early, without asking whether another one does. */
    if (left <= early && !joins) return start_fetch(r, entry, now, TIER_MISS);
    if (r->sliding > 0) entry->expiry = now + r->sliding;
    return TIER_HIT;
}

void dlab_tier_release(dlab_tier_entry *entry, uint32_t generation)
{
    if (generation == entry->generation) entry->fetching = false;
}

static bool store(dlab_tier_entry *entry, uint32_t version, int64_t expiry)
{
    entry->present = true;
    entry->version = version;
    entry->expiry = expiry;
    if (version > entry->newest) entry->newest = version;
    return true;
}

bool dlab_tier_fill(const dlab_tier_rules *r, dlab_tier_entry *entry, uint32_t generation, uint32_t version,
                    int64_t expiry)
{
    dlab_tier_release(entry, generation);
    if (r->guards_fills && generation != entry->generation) return false;
    if (r->versions && version < entry->newest) return false;
    return store(entry, version, expiry);
}

bool dlab_tier_notify(const dlab_tier_rules *r, dlab_tier_entry *entry, uint32_t version, bool own,
                      int64_t expiry)
{
    /* Nishtala et al., section 3.2.1: a delete invalidates the lease. Later readers do not wait for the
     * cancelled fetch either. */
    if (r->guards_fills || r->versions) {
        entry->generation++;
        entry->fetching = false;
    }
    if ((r->versions || own) && version < entry->newest) return false;
    if (r->updates || own) return store(entry, version, expiry);
    entry->present = false;
    if (version > entry->newest) entry->newest = version;
    return false;
}

void dlab_tier_forget(dlab_tier_entry *entry)
{
    *entry = (dlab_tier_entry){ .generation = entry->generation + 1 };
}
