/* The states of regions, of the controller and of users. Monitors and drills read them. */
#ifndef DISTLAB_REPLICATION_MULTI_REGION_STATE_H
#define DISTLAB_REPLICATION_MULTI_REGION_STATE_H
#include "models/replication/multi_region/multi_region.h"

enum { MR_ROUNDS = 32, MR_CHUNK_MAX = 256 }; /* renewals remembered; keys in a message of copies */

/* What a region holds of a key. The version is epoch << 32 | updates where keys have homes, else a time. */
typedef struct mr_cell {
    uint64_t version, own_version; /* own_version: of this region's last own write */
    uint32_t value, updates;       /* updates: so many writes the value builds on, itself included */
    uint32_t own, unused;          /* own: own writes that the other regions' writes have not met yet */
} mr_cell;

/* Who is up and who acts for which home, as the controller says; a higher version is newer. */
typedef struct mr_map {
    uint32_t version, up;
    uint32_t since[DLAB_MR_REGIONS_MAX]; /* version in which the home moved: the epoch of its writes */
    uint8_t acting[DLAB_MR_REGIONS_MAX];
    uint8_t before[DLAB_MR_REGIONS_MAX]; /* who acted before and was up when the home moved; MR_NOBODY */
} mr_map;
enum { MR_NOBODY = 0xff };

/* A write on its way to other regions; base: the version that it replaced. */
typedef struct mr_change {
    uint64_t version, base;
    uint32_t key, value, updates, number;
} mr_change;
typedef struct mr_waiting {
    mr_change change;
    int64_t due;
} mr_waiting;

/* An operation of a client: it begins the body of each message about it. */
typedef struct mr_about {
    uint32_t client, sequence, key, refused, via, hops; /* via: the region where the user entered */
} mr_about;

/* An operation that waits for other regions; phase 0: none. */
enum { MR_IDLE, MR_PUTS, MR_GETS, MR_PUTS_BACK };
typedef struct mr_pending {
    mr_about about;
    uint32_t phase, need, got, differ; /* got: bit r: region r has answered */
    mr_change best;
} mr_pending;

typedef struct mr_region {
    mr_map map;
    uint32_t served[DLAB_MR_REGIONS_MAX];   /* epoch in which this region has taken over the home */
    uint32_t received[DLAB_MR_REGIONS_MAX]; /* number of the last change of each region */
    uint32_t next[DLAB_MR_REGIONS_MAX];     /* the next key to be copied from it */
    uint32_t sent, first, count;            /* changes sent; those that wait in the ring */
    uint32_t ready, collecting, again;      /* ready: it has what it missed; again: more is missing */
    uint32_t round, wanted, answered;       /* of copies: whom it asks, who has sent everything */
    uint32_t beat;
    int64_t beats[MR_ROUNDS]; /* when it asked for a lease */
    int64_t lease_until, filled_at;
    double room; /* requests that it can take at once */
} mr_region;

typedef struct mr_control {
    mr_map map;
    uint32_t downed[DLAB_MR_REGIONS_MAX]; /* version in which a region was last taken for lost */
    int64_t heard[DLAB_MR_REGIONS_MAX];
    uint32_t stuck;    /* regions (bits) that are down and whose keys only operators can move */
    uint32_t given_up; /* by operators: their leases are not renewed */
} mr_control;

/* Behind the client: where its requests go, and what a new DNS answer would say. */
typedef struct mr_user {
    uint32_t entry, up, asks, unused;
} mr_user;

static inline mr_cell *mr_cell_at(const void *state, uint32_t key)
{
    return (mr_cell *)(uintptr_t)state + key;
}
static inline mr_region *mr_region_of(const dlab_mr *c, const void *state)
{
    return (mr_region *)((uintptr_t)state + c->region);
}

#endif
