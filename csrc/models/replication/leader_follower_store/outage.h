/* Measures the time in which a write to the store would fail.
 *
 * This includes the time in which no server can acknowledge a write, whether or not anybody writes. It also
 * includes the time in which a new leader is ready but writes still wait, because applications have not found
 * it. */
#ifndef DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_OUTAGE_H
#define DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_OUTAGE_H
#include <distlab/world.h>

#include "models/replication/leader_follower_store/leader_follower_store.h"

/* What would happen to a write, from worst to best. HELD: it is acknowledged only after ack_timeout. */
typedef enum dlab_leader_follower_store_service {
    DLAB_LEADER_FOLLOWER_STORE_DOWN,
    DLAB_LEADER_FOLLOWER_STORE_HELD,
    DLAB_LEADER_FOLLOWER_STORE_SERVED
} dlab_leader_follower_store_service;

/* All times are ns. A silence is the time since the last acknowledgement. */
typedef struct dlab_leader_follower_store_outage {
    const dlab_leader_follower_store *store;
    int64_t from, total;
    int64_t at, checked_at; /* the time up to which `total` is counted; the last check of the servers */
    uint64_t faults;        /* faults that had begun at that check */
    dlab_leader_follower_store_service service;
    int64_t down_until; /* when a server last began to take writes again */
    int64_t silent_since;
    uint32_t waiting;      /* writes that began in this silence and have not timed out */
    int64_t waited;        /* time in this silence during which writes waited; not yet in `total` */
    bool degraded, failed; /* in this silence: the service was not always SERVED; a write timed out */
} dlab_leader_follower_store_outage;

void dlab_leader_follower_store_outage_open(dlab_leader_follower_store_outage *outage,
                                            const dlab_leader_follower_store *store, int64_t from);

/* Check whether the servers can serve writes. Called after each event, from the first fault or failover
 * on. */
void dlab_leader_follower_store_outage_update(dlab_leader_follower_store_outage *outage,
                                              const dlab_world *world);

/* A write begins. */
void dlab_leader_follower_store_outage_write(dlab_leader_follower_store_outage *outage, int64_t now);

/* A write that began at `begun` has timed out. */
void dlab_leader_follower_store_outage_give_up(dlab_leader_follower_store_outage *outage, int64_t now,
                                               int64_t begun);

/* A leader has acknowledged a write, or measurement ends. */
void dlab_leader_follower_store_outage_end_silence(dlab_leader_follower_store_outage *outage, int64_t now);

/* Does this server take writes: does it lead, and hold the lease if it needs one? */
bool dlab_leader_follower_store_takes_writes(const dlab_leader_follower_store *store, const dlab_world *world,
                                             uint32_t node);

/* Does a leader take writes, and can enough followers confirm them? */
bool dlab_leader_follower_store_is_served(const dlab_leader_follower_store *store, const dlab_world *world);

#endif
