/* Gossip: does it slow down when the cluster grows?
 *
 * Two simulations share their parameters. A rumour spreads in rounds, as in the theory of epidemics
 * (rumour.c); its exact distribution is known for small clusters (theory.c). And a
 * membership service after SWIM notices crashes and spreads its updates by gossip (swim.h). A search of
 * schedules runs the same service with a few nodes (search.c). */
#include <math.h>
#include <stdio.h>

#include "models/links/gossip_membership/claims.h"
#include "models/links/gossip_membership/swim.h"

#define BUGS(X)                                                                                             \
    X(NONE, "none", "The rules as they should be.", NULL, NULL)                                             \
    X(REFUTATION_KEEPS_INCARNATION, "refutation_keeps_incarnation",                                         \
      "A suspected member says that it is alive, but does not start a new incarnation.", "refutations_win", \
      "simulate=membership nodes=32 crashes=1 loss=0.3 reps=5")                                             \
    X(DEAD_OVERRIDES_NEWER_ALIVE, "dead_overrides_newer_alive",                                             \
      "An update that declares a member dead is applied without a check of its incarnation.",               \
      "incarnations_grow",                                                                                  \
      "simulate=membership nodes=32 crashes=1 slow_nodes=4 slow_rate=0.2 slow=exponential(20s) "            \
      "duration=120 reps=5")
DLAB_DEFINE_BUGS(BUGS);

#define INVARIANTS(X) X(INCARNATIONS_GROW, "incarnations_grow") X(REFUTATIONS_WIN, "refutations_win")
DLAB_DEFINE_INVARIANTS(INVARIANTS);

enum { PAIRS_MANY = 5000000 };

typedef dlab_gossip_params params;
static const dlab_field param_fields[] = {
    { .name = "gossip", .offset = 0, .type = DLAB_COMPONENT, .fields = dlab_gossip_fields },
    DLAB_BUG_FIELD,
    DLAB_END,
};

typedef struct metrics {
    dlab_rumour_metrics rumour;
    dlab_swim_metrics swim;
} metrics;

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, rumour, dlab_rumour_metric_fields),
    DLAB_GROUP(metrics, swim, dlab_swim_metric_fields),
    DLAB_GROUP(metrics, swim.invariants, violation_fields),
    DLAB_END,
};

static const dlab_field event_columns[] = {
    DLAB_FIELD(dlab_gossip_event, time, .unit = "s", .max = INFINITY, .doc = "When it happened."),
    DLAB_FIELD(dlab_gossip_event, node, DLAB_COUNTED,
               .doc = "The node that acts, or that all nodes agree about."),
    DLAB_FIELD(
        dlab_gossip_event, kind, .choices = DLAB_NAMES(DLAB_GOSSIP_HAPPENINGS),
        .doc = "What happened. suspects: after a probe of its own; declares_dead: when its own timer runs "
               "out; dead_to_all, known_to_all: the news of a crash or join has reached every running node."),
    DLAB_FIELD(dlab_gossip_event, member, DLAB_COUNTED,
               .doc = "The member that is suspected or declared dead; otherwise the node itself."),
    DLAB_END,
};

static const dlab_table output_tables[] = {
    { .name = "informed",
      .doc = "Share of the nodes that know the rumour, after each round. For membership, keep views.",
      .columns = dlab_informed_columns,
      .row_size = sizeof(dlab_informed_row),
      .series = true },
    { .name = "views",
      .doc = "How far the lists of the nodes differ, at each probe interval.",
      .columns = dlab_views_columns,
      .row_size = sizeof(dlab_views_row),
      .series = true },
    { .name = "events",
      .doc = "Crashes, joins and verdicts of the membership service. With simulate=rumour: who learns when.",
      .columns = event_columns,
      .row_size = sizeof(dlab_gossip_event),
      .events = true },
    { .name = NULL },
};

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    if (p->simulate != DLAB_GOSSIP_PART_MEMBERSHIP &&
        dlab_rumour_spread(p, &m->rumour, DLAB_GOSSIP_INFORMED_TABLE, ctx))
        return ctx->err.code;
    return p->simulate == DLAB_GOSSIP_PART_RUMOUR ? DLAB_OK
                                                  : dlab_swim_run(p, &m->swim, DLAB_GOSSIP_VIEWS_TABLE, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    return dlab_gossip_check(params_, pool, err);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    const double n = (double)p->nodes, rounds = 3 * log2(n) / (1.001 - p->loss);
    const bool busy = p->loss > 0 || p->churn > 0 || p->slow_nodes > 0 || dlab_gossip_is_cut(p) ||
                      p->joins > 0 || p->faults.count > 0;
    const double probes = (4 + 3 * p->loss * (1 + (double)p->indirect_probes * 4)) / p->probe_interval;
    const double events = n * p->duration * (probes + (busy ? 3 : 0.2) * (double)p->fanout / p->period);
    (void)pool;
    return (p->simulate != DLAB_GOSSIP_PART_MEMBERSHIP ? n * (double)p->fanout * rounds / 40 : 0) +
           (p->simulate != DLAB_GOSSIP_PART_RUMOUR ? events / 8 : 0);
}

static dlab_time_scales time_scales(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    (void)pool;
    if (p->simulate == DLAB_GOSSIP_PART_RUMOUR) return (dlab_time_scales){ 0 };
    const double suspicion_time = p->suspicion_mult * fmax(1, log10((double)p->nodes)) * p->probe_interval;
    const double detection = suspicion_time + 3 * p->probe_interval;
    /* The members of `crashes` fail in the first half of the measured time. */
    return (dlab_time_scales){ .cycle = p->crashes > 0 ? p->warmup + 2 * detection : 0,
                               .recovery = detection };
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const params *p = params_;
    (void)pool;
    const double apart = (double)p->nodes * (double)p->nodes * p->partition_share;
    if (p->simulate == DLAB_GOSSIP_PART_RUMOUR) return;
    if (dlab_gossip_is_cut(p) && apart > PAIRS_MANY)
        dlab_warn_about(
            to, DLAB_WARNING_SETTING, "nodes",
            "in a partition of %lld nodes about %.2g pairs lose each other: this takes much time and memory",
            (long long)p->nodes, apart);
}

static const char *const theory_columns[] = { "rounds_mean", "first_probe", "residue", "failed_probes",
                                              NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    const bool steady = p->joins == 0 && p->faults.count == 0;
    const bool fair =
        steady && p->churn == 0 && p->slow_nodes == 0 && !dlab_gossip_is_cut(p) && p->rtt < p->probe_timeout;
    const bool calm =
        fair && p->loss == 0 && p->crashes == 1 && (p->duration - p->warmup) / 2 > 20 * p->probe_interval;
    const bool plain_probes = p->variant == DLAB_SWIM_VARIANT_BASIC && !p->lifeguard && !p->tcp_probe;
    for (int i = 0; theory_columns[i] != NULL; i++) values[i] = NAN;
    dlab_assume(ctx, p->simulate != DLAB_GOSSIP_PART_RUMOUR, "first_probe failed_probes",
                "that membership is simulated");
    dlab_assume(ctx, p->simulate != DLAB_GOSSIP_PART_MEMBERSHIP, "rounds residue",
                "that the rumour is simulated");
    dlab_assume(ctx, !dlab_gossip_is_cut(p), NULL, "no partition");
    dlab_assume(ctx, steady, "first_probe failed_probes", "no joins and no faults");
    dlab_assume(ctx, fair, "first_probe failed_probes",
                "no churn or slow nodes, and an rtt below probe_timeout");
    dlab_explain_nan(
        ctx, "failed_probes",
        "no crashes, more than two nodes, the basic variant, and neither lifeguard nor tcp_probe");
    dlab_explain_nan(ctx, "first_probe", "one crash, no loss and more than 40 measured probe intervals");
    dlab_explain_nan(ctx, "residue",
                     "no stop rule, or Demers' setting: stop = coin, timing = random, mode = push, fanout = "
                     "1 and no loss");
    dlab_explain_nan(ctx, "rounds",
                     "timing = rounds without a stop rule, messages that can arrive (with lpbcast: no loss), "
                     "and few enough nodes for the Markov chain");
    if (p->simulate != DLAB_GOSSIP_PART_RUMOUR && fair && p->crashes == 0 && p->nodes > 2 && plain_probes)
        values[3] = dlab_probe_failure(p);
    if (p->simulate != DLAB_GOSSIP_PART_RUMOUR && calm)
        values[1] = dlab_probe_theory(p->nodes, p->probe_order);
    if (p->simulate == DLAB_GOSSIP_PART_MEMBERSHIP) return DLAB_OK;
    values[2] = dlab_rumour_residue(p);
    return dlab_rumour_theory(p, &values[0], ctx);
}

static int target(const void *params_, dlab_target *out, dlab_arena *arena, dlab_error *err)
{
    return dlab_swim_target(params_, out, arena, err);
}

#define PROBES_FAIL                                                                            \
    "loss or partition or faults or slow_nodes or churn or joins or probe_timeout < 4*rtt or " \
    "probe_interval < 4*rtt or bug != none"

static const dlab_when conditions[] = {
    DLAB_WHEN("probe_order indirect_probes suspicion_mult lifeguard retransmit_mult gossip_to_dead",
              "upon (crashes or " PROBES_FAIL ")"),
    DLAB_WHEN_END,
};

static const dlab_when varying[] = {
    DLAB_WHEN_ALWAYS("rounds"),
    DLAB_WHEN("residue",
              "simulate != membership and (stop != never or mode = lpbcast or partition or faults)"),
    DLAB_WHEN("failed_probes false_suspicions false_positives healthy_accused",
              "simulate != rumour and (" PROBES_FAIL ")"),
    DLAB_WHEN_END,
};

const dlab_model dlab_links_gossip_membership = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "links.gossip_membership",
    .results_version = 1,
    .headline = "x=nodes:10:10000 y=rounds_mean by=mode:push|pull|push_pull simulate=rumour reps=20",
    .essentials = "nodes mode fanout loss probe_interval suspicion_mult",
    .main_results = "detection_time_mean",
    .conditions = conditions,
    .varying = varying,
    .title = "Gossip: rumours, and who is alive",
    .doc =
        "Every node regularly talks to a few others, chosen at random. The model measures how many rounds a "
        "rumour takes to reach everybody. It also runs a membership service that works in this way "
        "(SWIM, with or without Lifeguard): nodes probe each other, suspect those "
        "that do not answer, and tell the others. Unlike in the original SWIM, a node can refute its own "
        "death. The model measures how soon a crash or a new member is noticed, how often a live node is "
        "declared dead, and how far the lists of the nodes differ, during partitions too. The "
        "preset memberlist turns on the further rules of HashiCorp's library.",
    .leaves_out = "nodes that leave on purpose; the size of messages; faults that hit UDP but not TCP",
    .rules = DLAB_RULES(
        { .text = "For the rumour, each node knows all others and picks its contacts independently.",
          .when = "simulate != membership" },
        { .text = "Membership follows SWIM: one node's suspicion can end in a verdict of death, without a "
                  "majority.",
          .when = "simulate != rumour" },
        { .text = "A message of the membership service always takes half a round trip, whatever the load.",
          .when = "simulate != rumour" },
        { .text = "Timeouts follow the size of the cluster at the start, and dead nodes are never forgotten.",
          .when = "simulate != rumour and variant = basic" },
        { .text = "Each message is lost independently of the others.", .when = "loss" }),
    .source =
        "Demers et al. (PODC 1987); Eugster et al., Lightweight Probabilistic Broadcast (ACM TOCS 21(4), "
        "2003); Das, Gupta and Motivala, SWIM (DSN 2002); Dadgar, Phillips and Currey, Lifeguard (2017)",
    .outputs = output_tables,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .time_scales = time_scales,
    .steps = steps,
    .target = target,
    .small = "nodes=3 indirect_probes=1 operations=3 timeouts=2",
    .failures = "violations false_positives residue",
    .course = "informed.informed views.wrong_views views.suspected|declared_dead partition@?partition",
    .shared_words = DLAB_SHARED_WORDS(DLAB_DELAY_ALIAS),
};
