/* What a cache does with one entry on a lookup, on a fill, and when it is notified of a write. The simulation
 * and the search of all schedules make every decision about an entry through these functions.
 *
 * Versions grow with each write of a key; 0 is its first value. Times are in the caller's unit. */
#ifndef DISTLAB_CACHING_TIER_RULES_H
#define DISTLAB_CACHING_TIER_RULES_H
#include <stdbool.h>
#include <stdint.h>

typedef struct dlab_tier_rules {
    int64_t lease;     /* how long a lease lasts; 0: there are none */
    int64_t grace;     /* how long an expired value is served while it is refreshed */
    int64_t ahead;     /* a hit this long before the expiry starts a refresh */
    int64_t sliding;   /* a hit moves the expiry this far into the future; 0: it stays */
    bool one_flight;   /* misses wait for a fetch that is under way */
    bool guards_fills; /* a write cancels the fetches that are under way */
    bool versions;     /* no value replaces a newer one, or the tombstone of a newer one */
    bool updates;      /* a write stores its value instead of deleting the entry */
} dlab_tier_rules;

typedef struct dlab_tier_entry {
    int64_t expiry, lease_end;
    uint32_t version, newest; /* newest: the highest version of any value or tombstone so far */
    uint32_t generation;      /* a fetch remembers this number as its lease token */
    uint16_t present, fetching;
} dlab_tier_entry;

enum {
    TIER_HIT,
    TIER_REFRESH, /* a hit, and the caller fetches the value in the background */
    TIER_MISS,    /* the caller fetches the value */
    TIER_WAIT     /* the caller takes the result of the latest fetch */
};

/* Look the entry up, and return one of the results above. The reader treats the entry as expired `early`
 * before its expiry. A caller that has to fetch must remember entry->generation. */
int dlab_tier_look_up(const dlab_tier_rules *r, dlab_tier_entry *entry, int64_t now, int64_t early);

/* A fetch has ended without a value to store. */
void dlab_tier_release(dlab_tier_entry *entry, uint32_t generation);

/* A fetch has ended with this value. Returns whether the value was stored. */
bool dlab_tier_fill(const dlab_tier_rules *r, dlab_tier_entry *entry, uint32_t generation, uint32_t version,
                    int64_t expiry);

/* Notify the cache of a write, and return whether the value was stored. `own` means that the write went
 * through this cache, which keeps its own writes in order. */
bool dlab_tier_notify(const dlab_tier_rules *r, dlab_tier_entry *entry, uint32_t version, bool own,
                      int64_t expiry);

/* Reset the entry after the cache has lost its memory, including tombstones and leases. */
void dlab_tier_forget(dlab_tier_entry *entry);

/* Would a reader get this value now? */
static inline bool dlab_tier_usable(const dlab_tier_rules *r, const dlab_tier_entry *entry, int64_t now)
{
    return entry->present && now - r->grace < entry->expiry;
}

#endif
