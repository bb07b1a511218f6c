/* Parameters of gossip_membership.h, and whether they fit together. */
#include "components/fault_timeline/fault_timeline.h"
#include "models/links/gossip_membership/gossip_membership.h"

#define RUMOUR "simulate != membership"
#define MEMBERSHIP "simulate != rumour"
#define PARAM(m, ...) DLAB_FIELD(dlab_gossip_params, m, __VA_ARGS__)
const dlab_field dlab_gossip_fields[] = {
    PARAM(simulate, .choices = DLAB_NAMES(DLAB_GOSSIP_PARTS), .group = "Cluster", .label = "Simulated part",
          .doc = "What to simulate: a rumour that one node knows at the start, the membership service, or "
                 "both, one after the other."),
    PARAM(nodes, .dflt = 128, .min = 2, .max = DLAB_GOSSIP_NODES_MAX, .low = 10, .high = 10000,
          .log_scale = true, .doc = "Number of nodes. The membership service has at most 100,000."),
    PARAM(loss, DLAB_SHARE, .high = 0.5, .label = "Message loss",
          .doc = "Probability that a message is lost."),
    PARAM(partition, .unit = "s", .min = 0, .max = 1e6, .low = 1, .high = 120, .optional = true,
          .when = "partition_share", .label = "Partition length",
          .doc = "Length of a network partition. It begins with the rumour, or with the end of the warm-up. "
                 "None: there is none."),
    PARAM(partition_share, .dflt = 0.5, .min = 0, .max = 0.5, .low = 0, .high = 0.5, .when = "partition",
          .label = "Nodes on the smaller side",
          .doc = "Share of the nodes on the smaller side of the partition."),
    PARAM(mode, .choices = DLAB_NAMES(DLAB_GOSSIP_MODES), .dflt = DLAB_GOSSIP_PUSH_PULL, .group = "Gossip",
          .label = "Gossip mode",
          .doc =
              "push: a node sends its updates; pull: it asks for them; push_pull: both. lpbcast: it "
              "sends an update in one round only, later just its id, and nodes that missed it ask for it."),
    PARAM(fanout, .dflt = 1, .min = 1, .max = DLAB_GOSSIP_FANOUT_MAX, .low = 1, .high = 10,
          .label = "Peers per gossip round",
          .doc = "Number of nodes that each node talks to in a period, chosen at random."),
    PARAM(period, DLAB_TIMER, .dflt = 0.2, .low = 0.05, .high = 5,
          .when = MEMBERSHIP " or partition or keep = informed|events", .label = "Gossip interval",
          .doc = "Time between two rounds of gossip."),
    PARAM(timing, .choices = DLAB_NAMES(DLAB_GOSSIP_TIMINGS), .when = RUMOUR, .label = "Gossip timing",
          .doc = "When nodes spread a rumour. rounds: all at the same time; random: each at random moments, "
                 "once in a period on average."),
    PARAM(stop, .choices = DLAB_NAMES(DLAB_GOSSIP_STOPS), .when = RUMOUR, .label = "Stopping rule",
          .on = "counter",
          .doc = "When a node stops spreading a rumour. counter: after `stop_after` useless contacts in a "
                 "row, with nodes that knew it; coin: after each useless contact with probability 1 / "
                 "`stop_after`. Not with mode=lpbcast. Membership updates have their own limit, "
                 "`retransmit_mult`."),
    PARAM(stop_after, .dflt = 2, .min = 1, .max = 200, .low = 1, .high = 5,
          .when = RUMOUR " and mode != lpbcast and stop != never",
          .label = "Useless contacts before stopping",
          .doc = "Useless contacts that make a node stop; see `stop`."),
    PARAM(probe_interval, .is_assumption = true, DLAB_TIMER, .dflt = 1, .low = 0.1, .high = 10,
          .group = "Membership", .when = MEMBERSHIP, .doc = "Time between two probes by the same node."),
    PARAM(probe_timeout, DLAB_TIMER, .dflt = 0.5, .low = 0.05, .high = 5, .when = MEMBERSHIP,
          .doc = "Time a node waits for the answer before it asks others to probe as well."),
    PARAM(rtt, .unit = "s", .display = "ms", .dflt = 0.001, .min = 0, .max = 10, .low = 1e-4, .high = 0.1,
          .log_scale = true, .when = MEMBERSHIP, .label = "Round-trip time",
          .doc = "Round-trip time between two nodes."),
    PARAM(probe_order, .choices = DLAB_NAMES(DLAB_PROBE_ORDERS), .when = MEMBERSHIP,
          .doc = "round_robin: each node probes all others in a random order, then begins again in another "
                 "one; random: each probe goes to any other node."),
    PARAM(indirect_probes, .dflt = 3, .min = 0, .max = 20, .low = 0, .high = 5, .when = MEMBERSHIP,
          .doc = "Number of nodes that are asked to probe a node that did not answer."),
    PARAM(suspicion_mult, .is_assumption = true, .dflt = 4, .min = 0, .max = 1000, .low = 1, .high = 10,
          .when = MEMBERSHIP, .label = "Suspicion timeout multiplier",
          .doc = "A suspected node is declared dead after this many probe intervals, times log10(nodes)."),
    PARAM(lifeguard, .when = MEMBERSHIP, .label = "Local health awareness",
          .doc = "Whether a node that hears little suspects itself first (Lifeguard): it probes "
                 "less often, and waits up to six times as long unless others confirm. With "
                 "variant=memberlist, only a probe that gets no answer takes longer."),
    PARAM(retransmit_mult, .dflt = 4, .min = 1, .max = 50, .low = 1, .high = 8,
          .when = MEMBERSHIP " and mode != lpbcast", .label = "Retransmission multiplier",
          .doc = "A node sends each update this many times, times log10(nodes + 1), rounded up."),
    PARAM(sync_interval, .unit = "s", .dflt = 30, .min = 1e-3, .max = 1e6, .low = 5, .high = 120,
          DLAB_OFF(INFINITY), .when = MEMBERSHIP, .label = "Full sync interval",
          .doc = "Time between two exchanges of its whole list that a node makes with another one. With "
                 "variant=memberlist it grows above 32 nodes. None: "
                 "there are none."),
    PARAM(rejoin_interval, .unit = "s", .dflt = 30, .min = 1e-3, .max = 1e6, .low = 5, .high = 120,
          DLAB_OFF(INFINITY), .when = MEMBERSHIP,
          .doc = "Time in which the cluster tries about once to reach each dead node again. None: never."),
    PARAM(crashes, .is_assumption = true, .min = 0, .max = 1000, .low = 0, .high = 10, .group = "Faults",
          .when = MEMBERSHIP, .label = "Permanent crashes",
          .doc = "Number of nodes that crash for good, in the first half of the measured time."),
    PARAM(churn, .unit = "1/s", .display = "/min", .dflt = 0, .min = 0, .max = 1000, .low = 0, .high = 1,
          .when = MEMBERSHIP, .label = "Churn rate",
          .doc = "Rate at which nodes of the cluster crash and come back after the time `restart`."),
    PARAM(restart, .unit = "s", .text = "exponential(30s)", .min = 0, .max = 1e6, .low = 0.1, .high = 600,
          .log_scale = true, .when = MEMBERSHIP " and churn", .label = "Restart time",
          .doc = "Time until a node that crashed through churn starts again."),
    PARAM(slow_nodes, .dflt = 0, .min = 0, .max = DLAB_SWIM_NODES_MAX, .low = 0, .high = 10,
          .when = MEMBERSHIP, .on = "1",
          .doc = "Number of nodes that are slow at times: the messages they receive wait, their timers run."),
    PARAM(slow_rate, .unit = "1/s", .dflt = 0.1, .min = 0, .max = 1000, .low = 0, .high = 1,
          .when = MEMBERSHIP " and slow_nodes", .label = "Slowdown rate per slow node",
          .doc = "How often a slow node becomes slow, per second without trouble."),
    PARAM(slow, .unit = "s", .text = "exponential(5s)", .min = 0, .max = 1e6, .low = 0.01, .high = 60,
          .log_scale = true, .when = MEMBERSHIP " and slow_nodes and slow_rate",
          .label = "Length of a slowdown", .doc = "How long it stays slow."),
    PARAM(duration, DLAB_SIMULATED, .dflt = 60, .low = 10, .high = 600, .group = "Run", .when = MEMBERSHIP,
          .label = "Run length", .doc = "Simulated time of the membership service, with the warm-up."),
    PARAM(warmup, DLAB_SIMULATED, .dflt = 5, .high = 60, .when = MEMBERSHIP, .label = "Warm-up time",
          .doc = "Time before the first crash or partition, in which nothing is measured."),
    PARAM(joins, .max = 10000, .high = 100, .group = "New members", .when = MEMBERSHIP,
          .label = "New members",
          .doc = "Number of new members that arrive in the first half of the measured time. Each gets the "
                 "list of a random member, and both spread the news."),
    PARAM(faults, .when = MEMBERSHIP,
          DLAB_PLAN_FIELD("Crashes, pauses and faults of links in the membership service; the rumour "
                          "does not meet them. New members are numbered after the `nodes`.")),
    PARAM(variant, .choices = DLAB_NAMES(DLAB_SWIM_VARIANTS), .group = "Rules of memberlist",
          .when = MEMBERSHIP, .label = "Variant of SWIM",
          .doc = "basic: Lifeguard stretches every probe interval, and no member is forgotten. memberlist: a "
                 "node probes again in the next interval once it has an answer; its helpers are distinct, "
                 "unsuspected, and give up after `probe_timeout`; no suspicion revives a dead member; and "
                 "the dead are forgotten after `gossip_to_dead`."),
    PARAM(tcp_probe,
          .when = MEMBERSHIP " and (loss or partition or faults or slow_nodes or churn or crashes or "
                             "probe_timeout < 2*rtt)",
          .label = "Second probe over TCP",
          .doc = "Whether a node that gets no answer within `probe_timeout` also probes over TCP, which "
                 "sends lost packets again."),
    PARAM(gossip_to_dead, .unit = "s", .min = 0, .max = 1e6, .low = 0, .high = 120, .when = MEMBERSHIP,
          .label = "Time of gossip to the dead",
          .doc = "Time for which a node still gossips to a member that it holds dead, so that the member "
                 "can refute its death."),
    PARAM(sync_timeout, .unit = "s", .dflt = 0, .min = 1e-3, .max = 1e6, .low = 1, .high = 30, DLAB_OFF(0),
          .when = MEMBERSHIP, .label = "Timeout of a full sync",
          .doc = "Time for which a node tries to connect over TCP to exchange lists, with a live or a dead "
                 "member. None: an exchange succeeds or fails at once, and meets no loss."),
    DLAB_END,
};

int dlab_gossip_cut(const dlab_gossip_params *p, int64_t *length, dlab_ctx *ctx)
{
    dlab_sampler distribution;
    dlab_rng rng;
    *length = 0;
    if (!dlab_gossip_is_cut(p)) return DLAB_OK;
    if (dlab_sampler_init(&distribution, &p->partition, ctx->pool, 0, &ctx->arena, &ctx->err))
        return ctx->err.code;
    dlab_stream(ctx, &rng, DLAB_PURPOSE_FAULT, 1);
    *length = dlab_sample_ns(&distribution, &rng);
    return DLAB_OK;
}

int dlab_gossip_check(const dlab_gossip_params *p, const dlab_pool *pool, dlab_error *err)
{
    const bool membership = p->simulate != DLAB_GOSSIP_PART_RUMOUR;
    if (p->loss == 1 && p->simulate != DLAB_GOSSIP_PART_MEMBERSHIP)
        return dlab_fail(err, DLAB_EINVAL, "with loss = 1 no rumour spreads");
    if (p->mode == DLAB_GOSSIP_LPBCAST && p->timing != DLAB_GOSSIP_TIMING_ROUNDS)
        return dlab_fail(err, DLAB_EINVAL, "mode = lpbcast works in rounds: use timing = rounds");
    if (p->mode == DLAB_GOSSIP_LPBCAST && p->stop != DLAB_GOSSIP_STOP_NEVER &&
        p->simulate != DLAB_GOSSIP_PART_MEMBERSHIP)
        return dlab_fail(err, DLAB_EINVAL,
                         "with mode = lpbcast a node sends the rumour in one round only, so stop = %s does "
                         "not apply: use stop = never, or mode = push, pull or push_pull",
                         p->stop == DLAB_GOSSIP_STOP_COUNTER ? "counter" : "coin");
    if (!membership) return DLAB_OK;
    if (p->nodes > DLAB_SWIM_NODES_MAX)
        return dlab_fail(err, DLAB_EINVAL,
                         "the membership service has at most %d nodes, not %lld: use simulate = rumour",
                         DLAB_SWIM_NODES_MAX, (long long)p->nodes);
    if (p->probe_timeout > p->probe_interval)
        return dlab_fail(err, DLAB_EINVAL, "probe_timeout = %g s must be at most probe_interval = %g s",
                         p->probe_timeout, p->probe_interval);
    if (p->slow_nodes > p->nodes || p->crashes >= p->nodes)
        return dlab_fail(err, DLAB_EINVAL, "slow_nodes = %lld or crashes = %lld is too much for %lld nodes",
                         (long long)p->slow_nodes, (long long)p->crashes, (long long)p->nodes);
    if (p->warmup >= p->duration)
        return dlab_fail(err, DLAB_EINVAL, "warmup = %g s must be less than duration = %g s", p->warmup,
                         p->duration);
    return dlab_timeline_check(p->faults, p->nodes + p->joins, pool, err);
}
