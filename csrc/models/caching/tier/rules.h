/* What a cache does with one entry: on a lookup, on a fill, and when it is told of a write. The simulation
 * and the search of all schedules both call these functions, and decide nothing about an entry themselves.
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
    uint32_t version, newest; /* of the value; of all values and tombstones */
    uint32_t generation;      /* a fetch remembers it: this is its lease */
    uint16_t present, fetching;
} dlab_tier_entry;

enum {
    TIER_HIT,
    TIER_REFRESH, /* a hit, and the caller fetches the value in the background */
    TIER_MISS,    /* the caller fetches the value */
    TIER_WAIT     /* the caller takes the result of the latest fetch */
};

/* Look the entry up. This reader treats it as expired `early` before its time. A caller that is to fetch
 * remembers entry->generation. */
int dlab_tier_look_up(const dlab_tier_rules *r, dlab_tier_entry *entry, int64_t now, int64_t early);

/* A fetch has ended without a value to store. */
void dlab_tier_release(dlab_tier_entry *entry, uint32_t generation);

/* A fetch has ended with this value. Was it stored? */
bool dlab_tier_fill(const dlab_tier_rules *r, dlab_tier_entry *entry, uint32_t generation, uint32_t version,
                    int64_t expiry);

/* Tell the cache of a write. `own`: the write went through this cache, which keeps its own writes in order.
 * Was the value stored? */
bool dlab_tier_tell(const dlab_tier_rules *r, dlab_tier_entry *entry, uint32_t version, bool own,
                    int64_t expiry);

/* The cache has lost its memory, with tombstones and leases. */
void dlab_tier_forget(dlab_tier_entry *entry);

/* Would a reader get this value now? */
static inline bool dlab_tier_usable(const dlab_tier_rules *r, const dlab_tier_entry *entry, int64_t now)
{
    return entry->present && now - r->grace < entry->expiry;
}

#endif
