/* What a run of Raft is measured by, besides what its clients tell (distlab/client_watch.h): elections,
 * downtime, commits, logs that are mended, reads that are stale, writes that are lost. */
#ifndef DISTLAB_RAFT_MONITOR_H
#define DISTLAB_RAFT_MONITOR_H
#include <distlab/world.h>

#include "components/raft/outage.h"
#include "components/raft/stale.h"

/* Metrics, as a model holds them: DLAB_GROUP(metrics, raft, dlab_raft_metric_fields). */
typedef struct dlab_raft_metrics {
    dlab_histogram commit_latency, downtime;
    double unavailability, repair_time, two_leaders;
    int64_t back_offs, divergent_entries, leaders, terms, commits, lost, stale_reads;
    dlab_ratio leader_losses, leaderless; /* over the measured time */
} dlab_raft_metrics;
extern const dlab_field dlab_raft_metric_fields[];

typedef struct dlab_raft_monitor {
    const dlab_raft *raft;
    dlab_ctx *ctx;
    int64_t from;           /* measure from this time on: ns */
    uint32_t *acknowledged; /* of each client: sequence of its last write or cas that was answered */
    dlab_raft_versions versions;
    int64_t *put_at;                      /* ring: when the leader put each entry into its log */
    uint32_t put, committed;              /* last entries of its that were looked at */
    uint32_t last[DLAB_RAFT_SERVERS_MAX]; /* where each log ended after the event before */
    dlab_raft_metrics *m;
    uint32_t leader, leader_term; /* node + 1 */
    int64_t led_since, repaired;  /* ns; repaired: how long it took, -1: not yet */
    int64_t rivals_since;         /* ns; -1: at most one server leads */
    dlab_raft_outage outage;
    bool over;    /* measurement has ended */
    bool ended;   /* `lost` is counted */
    bool settled; /* the last look found no news and no rivals; whoever strikes between events clears it */
} dlab_raft_monitor;

int dlab_raft_monitor_open(dlab_raft_monitor *monitor, const dlab_raft *raft, dlab_raft_metrics *m,
                           dlab_ctx *ctx);

/* Hooks of the world. */
int dlab_raft_monitor_output(void *arg, dlab_world *w, uint32_t node, const dlab_output *o);
void dlab_raft_monitor_leader(dlab_raft_monitor *monitor, dlab_world *w);

/* The highest commit index of all servers. */
uint32_t dlab_raft_commit(const dlab_raft *raft, const dlab_world *w);

/* Measurement ends; all metrics but `lost`, `downtime` and `repair_time` are complete. */
void dlab_raft_monitor_stop(dlab_raft_monitor *monitor, const dlab_world *w, int64_t now);

/* The run that the user has asked for is over: count what is lost. Later calls do nothing. */
int dlab_raft_monitor_end(dlab_raft_monitor *monitor, const dlab_world *w);

#endif
