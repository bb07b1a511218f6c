/* See reordering.h. Refused appends are common on links that reorder. They are mostly harmless, because one
 * large append lets the follower catch up. They cost throughput if bandwidth is scarce or appends are
 * small. */
#include "components/raft/reordering.h"

#include <math.h>

/* Thresholds of the warning. If WASTED_SHARE_MAX or COSTLY_SHARE_MAX is exceeded, ordered links would give at
 * least about a tenth more throughput. */
#define THROUGHPUT_SHORTFALL 0.8 /* A run that achieves this share of the offered rate gets no warning */
/* Reordering is blamed if there are more refused appends than this for each event that could also cause one,
 * such as a lost message. */
#define REFUSALS_PER_OTHER_CAUSE 5

/* Share of the leader's bandwidth that goes to appends that it sends again. */
#define WASTED_SHARE_MAX (1.0 / 6)
/* Costly refusals per committed entry and follower. A refusal is costly if the follower then lacks more
 * entries than two appends hold. */
#define COSTLY_SHARE_MAX (1.0 / 8)

/* Are there far more refused appends than lost messages, new leaders and diverged initial logs can
 * explain? */
static bool refusals_stem_from_reordering(const dlab_raft_monitor *monitor, const dlab_trial *trial)
{
    const dlab_raft *cluster = monitor->raft;
    const dlab_raft_metrics *metrics = monitor->m;
    const double other_causes = (double)monitor->lost_messages + (double)metrics->leaders * cluster->servers +
                                (double)metrics->divergent_entries;
    return trial->params->network.ordering == DLAB_ORDERING_NONE &&
           cluster->p.initial_logs.rival_entries <= 0 &&
           (double)metrics->back_offs > REFUSALS_PER_OTHER_CAUSE * other_causes;
}

void dlab_raft_warn_of_reordering(const dlab_raft_monitor *monitor, const dlab_trial *trial,
                                  double asked_rate)
{
    const dlab_raft *cluster = monitor->raft;
    const dlab_raft_metrics *metrics = monitor->m;
    const bool falls_short =
        cluster->clients.clients > 0 && trial->metrics->throughput < THROUGHPUT_SHORTFALL * asked_rate;
    if (!falls_short || !refusals_stem_from_reordering(monitor, trial)) return;

    const double followers = cluster->servers - 1;
    const double bandwidth = fmin(followers * trial->params->network.bandwidth, trial->costs->node_bandwidth);
    const double wasted_share = monitor->resent_bytes / (bandwidth * dlab_seconds(monitor->outage.until));
    const double appended = followers * (double)metrics->commits;
    if (wasted_share <= WASTED_SHARE_MAX && (double)monitor->costly_back_offs <= COSTLY_SHARE_MAX * appended)
        return;
    dlab_happened(
        monitor->ctx, "ordering", (uint64_t)metrics->back_offs,
        "reordering limits the throughput; set ordering=fifo for links such as TCP's. With ordering=none, "
        "a follower refused an append that had overtaken another, and the leader sent both again");
}
