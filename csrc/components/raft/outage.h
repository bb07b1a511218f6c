/* When a write to a Raft cluster would fail, whether or not a client sends one then.
 *
 * A leader serves while it runs and exchanges messages with a quorum of servers that run and have not moved
 * on to a later term. So a leader that is paused or cut off does not, whatever it believes. What the state of
 * servers and links does not tell, such as a disk that stalls, shows as entries that are not committed. */
#ifndef DISTLAB_RAFT_OUTAGE_H
#define DISTLAB_RAFT_OUTAGE_H
#include <distlab/world.h>

#include "components/raft/raft.h"

/* All times are ns. */
typedef struct dlab_raft_outage {
    /* Set before the run. */
    const dlab_raft *raft;
    dlab_histogram *downtime;
    int64_t from, until; /* the measured time */

    uint32_t server;     /* the leader that serves + 1; 0: none */
    bool started;        /* one has served */
    int64_t since;       /* when the last one ceased to */
    int64_t waits_since; /* since then that leader has had entries to commit and committed none */
    bool waits;          /* it has such entries */
    uint32_t commit;     /* its commit index */
    bool dark;           /* no server runs */
    int64_t dark_since;
    int64_t unserved, stalled, all_stopped; /* totals: without a leader, waiting for one, without a server */
    int64_t start_up;                       /* the part of `unserved` that an ordinary first election took */

    /* What the last look saw. */
    uint64_t blocks;
    uint32_t terms[DLAB_RAFT_SERVERS_MAX], members_index;
    dlab_node_status status[DLAB_RAFT_SERVERS_MAX];
} dlab_raft_outage;

/* Look at all servers and links. */
void dlab_raft_outage_look(dlab_raft_outage *x, const dlab_world *w);

/* The same after an event that has changed at most this node, and not who is in the role of leader. */
void dlab_raft_outage_glance(dlab_raft_outage *x, const dlab_world *w, uint32_t node);

/* Measurement ends, and the totals are complete. `downtime` gets an open outage when that ends. */
void dlab_raft_outage_stop(dlab_raft_outage *x, int64_t now);

#endif
