/* The states of regions, of the controller and of users. Monitors and drills read them. */
#ifndef DISTLAB_REPLICATION_MULTI_REGION_STATE_H
#define DISTLAB_REPLICATION_MULTI_REGION_STATE_H
#include "models/replication/multi_region/multi_region.h"

enum {
    MULTI_REGION_ROUNDS = 32,
    MULTI_REGION_CHUNK_MAX = 256
}; /* renewals remembered; keys in a message of copies */

/* What a region holds of a key. The version is epoch << 32 | updates where keys have homes, else a time. */
typedef struct multi_region_cell {
    uint64_t version, own_version; /* own_version: of this region's last own write */
    uint32_t value, updates;       /* updates: so many writes the value builds on, itself included */
    uint32_t own, unused;          /* own: own writes that the other regions' writes have not met yet */
} multi_region_cell;

/* Who is up and who acts for which home, as the controller says; a higher version is newer. */
typedef struct multi_region_map {
    uint32_t version, up;
    uint32_t
        since[DLAB_MULTI_REGION_REGIONS_MAX]; /* version in which the home moved: the epoch of its writes */
    uint8_t acting[DLAB_MULTI_REGION_REGIONS_MAX];
    uint8_t before
        [DLAB_MULTI_REGION_REGIONS_MAX]; /* who acted before and was up when the home moved; MULTI_REGION_NOBODY */
} multi_region_map;
enum { MULTI_REGION_NOBODY = 0xff };

/* A write on its way to other regions; base: the version that it replaced. */
typedef struct multi_region_change {
    uint64_t version, base;
    uint32_t key, value, updates, number;
} multi_region_change;
typedef struct multi_region_waiting {
    multi_region_change change;
    int64_t due;
} multi_region_waiting;

/* An operation of a client: it begins the body of each message about it. */
typedef struct multi_region_about {
    uint32_t client, sequence, key, refused, via, hops; /* via: the region where the user entered */
} multi_region_about;

/* An operation that waits for other regions; phase 0: none. */
enum { MULTI_REGION_IDLE, MULTI_REGION_PUTS, MULTI_REGION_GETS, MULTI_REGION_PUTS_BACK };
typedef struct multi_region_pending {
    multi_region_about about;
    uint32_t phase, need, got, differ; /* got: bit r: region r has answered */
    multi_region_change best;
} multi_region_pending;

typedef struct multi_region_region {
    multi_region_map map;
    uint32_t served[DLAB_MULTI_REGION_REGIONS_MAX];   /* epoch in which this region has taken over the home */
    uint32_t received[DLAB_MULTI_REGION_REGIONS_MAX]; /* number of the last change of each region */
    uint32_t next[DLAB_MULTI_REGION_REGIONS_MAX];     /* the next key to be copied from it */
    uint32_t sent, first, count;                      /* changes sent; those that wait in the ring */
    uint32_t ready, collecting, again; /* ready: it has what it missed; again: more is missing */
    uint32_t round, wanted, answered;  /* of copies: whom it asks, who has sent everything */
    uint32_t beat;
    int64_t beats[MULTI_REGION_ROUNDS]; /* when it asked for a lease */
    int64_t lease_until, filled_at;
    double capacity; /* requests that it can take at once */
} multi_region_region;

typedef struct multi_region_control {
    multi_region_map map;
    uint32_t downed[DLAB_MULTI_REGION_REGIONS_MAX]; /* version in which a region was last taken for lost */
    int64_t heard[DLAB_MULTI_REGION_REGIONS_MAX];
    uint32_t stuck;    /* regions (bits) that are down and whose keys only operators can move */
    uint32_t given_up; /* by operators: their leases are not renewed */
} multi_region_control;

/* Behind the client: where its requests go, and what a new DNS answer would say. */
typedef struct multi_region_user {
    uint32_t entry, up, asks, unused;
} multi_region_user;

static inline multi_region_cell *multi_region_cell_at(const void *state, uint32_t key)
{
    return (multi_region_cell *)(uintptr_t)state + key;
}
static inline multi_region_region *multi_region_region_of(const dlab_multi_region *c, const void *state)
{
    return (multi_region_region *)((uintptr_t)state + c->region);
}

#endif
