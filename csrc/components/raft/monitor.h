/* The measurements of a Raft run beyond those of its clients (distlab/client_watch.h): elections, downtime,
 * commits, log repair, stale reads and lost writes. */
#ifndef DISTLAB_RAFT_MONITOR_H
#define DISTLAB_RAFT_MONITOR_H
#include <distlab/client_watch.h>
#include <distlab/world.h>

#include "components/raft/outage.h"
#include "components/raft/stale.h"

/* Metrics, as a model holds them: DLAB_GROUP(metrics, raft, dlab_raft_metric_fields). */
typedef struct dlab_raft_metrics {
    dlab_histogram commit_latency, downtime;
    double unavailability, repair_time, two_leaders;
    int64_t back_offs, divergent_entries, leaders, terms, commits, lost, stale_reads;
    dlab_ratio leader_losses, leaderless; /* over the measured time */
    int64_t snapshots, heal_commits, campaigns, max_backlog;
    dlab_ratio cas_failures;
} dlab_raft_metrics;
extern const dlab_field dlab_raft_metric_fields[];

typedef struct dlab_raft_monitor {
    const dlab_raft *raft;
    dlab_ctx *ctx;
    const dlab_client_watch *watch; /* knows when each open request was due */

    int64_t from;           /* measure from this time on: ns */
    uint32_t *acknowledged; /* by client: sequence number of its last answered write or cas */
    dlab_raft_versions versions;
    int64_t *put_at;                      /* by slot of the log: when the leader appended the entry */
    uint32_t put, committed;              /* the leader's last index and commit index, as last seen */
    uint32_t last[DLAB_RAFT_SERVERS_MAX]; /* each server's last index after the previous event */
    uint32_t campaigning;                 /* the set of servers that were last seen asking for votes */
    dlab_raft_metrics *m;
    uint32_t leader, leader_term; /* node + 1 */
    int64_t led_since, repaired;  /* ns; `repaired` is the duration of log repair, or -1 until it ends */
    int64_t rivals_since;         /* since when several servers lead, in ns; -1: at most one does */
    dlab_raft_outage outage;
    double resent_bytes;       /* of appends that were in flight when a leader backed off */
    uint64_t costly_back_offs; /* those after which the follower lacks more entries than two appends hold */
    uint64_t lost_messages;    /* until the measurement ended */
    bool full;                 /* the leader has no space for a command */
    uint64_t throttled;        /* how often that held up a leader that then went on */
    uint32_t damaged;          /* the set of servers that found damage on their disks */
    bool over;                 /* measurement has ended */
    bool ended;                /* `lost` is counted */
    /* The last full scan found one unchanged leader or none; clear it after a fault between events. */
    bool settled;
} dlab_raft_monitor;

int dlab_raft_monitor_open(dlab_raft_monitor *monitor, const dlab_raft *raft, dlab_raft_metrics *m,
                           dlab_ctx *ctx);

/* Hooks of the world. */
int dlab_raft_monitor_output(void *arg, dlab_world *w, uint32_t node, const dlab_output *o);
void dlab_raft_monitor_leader(dlab_raft_monitor *monitor, dlab_world *w);

/* The highest commit index of all servers. */
uint32_t dlab_raft_commit(const dlab_raft *raft, const dlab_world *w);

/* End the measurement. Afterwards all metrics but `lost`, `downtime` and `repair_time` are complete. */
void dlab_raft_monitor_stop(dlab_raft_monitor *monitor, const dlab_world *w, int64_t now);

/* Count the lost writes at the end of the requested run. Later calls do nothing. */
int dlab_raft_monitor_end(dlab_raft_monitor *monitor, const dlab_world *w);

#endif
