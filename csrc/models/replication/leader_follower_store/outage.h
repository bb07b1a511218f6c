/* When a write to a store with one leader would fail.
 *
 * That is while no server can acknowledge one, whether or not anybody writes then. To it comes the time in
 * which writes wait in vain although one can: applications have to find the new leader first. */
#ifndef DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_OUTAGE_H
#define DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_OUTAGE_H
#include <distlab/world.h>

#include "models/replication/leader_follower_store/leader_follower_store.h"

/* What would become of a write, the worst first. HELD: it waits for ack_timeout, and is acknowledged then. */
typedef enum dlab_leader_follower_store_service {
    DLAB_LEADER_FOLLOWER_STORE_DOWN,
    DLAB_LEADER_FOLLOWER_STORE_HELD,
    DLAB_LEADER_FOLLOWER_STORE_SERVED
} dlab_leader_follower_store_service;

/* All times are ns. A silence is the time since the last acknowledgement. */
typedef struct dlab_leader_follower_store_outage {
    const dlab_leader_follower_store *store;
    int64_t from, total;
    int64_t at, looked_at; /* up to when the time is counted; the last look at the servers */
    uint64_t faults;       /* that had begun then */
    dlab_leader_follower_store_service service;
    int64_t down_until; /* when a server last began to take writes again */
    int64_t silent_since;
    uint32_t waiting;    /* writes of this silence that are not given up yet */
    int64_t waited;      /* time of this silence in which some waited, and that is not in `total` yet */
    bool struck, failed; /* in this silence the service was not whole; a write was given up */
} dlab_leader_follower_store_outage;

void dlab_leader_follower_store_outage_open(dlab_leader_follower_store_outage *x,
                                            const dlab_leader_follower_store *store, int64_t from);

/* After an event, once there has been a fault or a failover. */
void dlab_leader_follower_store_outage_look(dlab_leader_follower_store_outage *x, const dlab_world *w);

/* A write begins; one that began at `begun` is given up; a leader acknowledges one, or measurement ends. */
void dlab_leader_follower_store_outage_write(dlab_leader_follower_store_outage *x, int64_t now);
void dlab_leader_follower_store_outage_give_up(dlab_leader_follower_store_outage *x, int64_t now,
                                               int64_t begun);
void dlab_leader_follower_store_outage_end_silence(dlab_leader_follower_store_outage *x, int64_t now);

/* Does this server take writes: does it lead, and hold the lease if it needs one? */
bool dlab_leader_follower_store_takes_writes(const dlab_leader_follower_store *c, const dlab_world *w,
                                             uint32_t node);

#endif
