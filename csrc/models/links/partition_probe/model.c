/* Which links are cut, and who can still work? A partition splits a full mesh of nodes at time 0. Agents
 * probe the links at an interval, report a link as cut after some consecutive losses, and together report a
 * matrix. The model measures how often the matrix is right, how long a verdict takes, and what the cut leaves
 * to a protocol: components, majorities, a leader and its clients. One run tries many cuts: all sets of
 * links, or a random sample.
 *
 * Assumptions: a probe goes one way and is counted where it arrives, so both directions are told apart (an
 * echo could not do that); reports travel on another network; probes are lost independently; an agent reports
 * even while its node is down. Verdicts are read when the last probe sent within `duration` has timed out,
 * and compared with the truth at `duration`. A protocol can use a link only if both directions work, and a
 * flapping link counts as down.
 *
 * The kinds of cuts follow Alquraan et al., An Analysis of Network-Partitioning Failures in Cloud Systems
 * (OSDI 2018) and Alfatafta et al., Toward a Generic Fault Tolerance Technique for Partial Network
 * Partitioning (OSDI 2020); links that lose large packets are those of RFC 2923, section 2.1. */
#include <math.h>
#include <stdio.h>

#include "models/links/partition_probe/internal.h"

#define BUGS(X)                                                                                 \
    X(NONE, "none", "Verdicts as they should be.", NULL, NULL)                                  \
    X(CUT_ASSUMED_SYMMETRIC, "cut_assumed_symmetric",                                           \
      "A link that is cut in one direction is reported as cut in both.", "theory.false_cut",    \
      "kind=one_way cut_links=3 probe_loss=0.2 probes_per_verdict=2")                           \
    X(ONE_LOSS_IS_A_CUT, "one_loss_is_a_cut", "A single lost probe makes the verdict \"cut\".", \
      "theory.false_cut", "probe_loss=0.1 probes_per_verdict=2")

DLAB_DEFINE_BUGS(BUGS);

enum { TRIALS_MAX = 1000000, PROBES_MAX = 1000000 };

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, cut, dlab_cut_fields),
    DLAB_GROUP(params, probe, dlab_probe_fields, .group = "Probes"),
    DLAB_FIELD(params, vantage_points, DLAB_OFF(0), .min = 1, .max = DLAB_CUT_NODES_MAX, .low = 1, .high = 6,
               .label = "Monitoring agents",
               .doc =
                   "Number of agents, at the first nodes; each monitors both directions of its node's links. "
                   "None: an agent at every node."),
    DLAB_FIELD(params, duration, .unit = "s", .dflt = 30, .min = 1e-3, .max = 1e6, .low = 1, .high = 120,
               .label = "Observation time",
               .doc = "Time from the start of the cut to the last probe that counts."),
    DLAB_FIELD(params, method, .choices = DLAB_NAMES(METHODS), .group = "Cuts tried",
               .label = "Choice of cuts",
               .doc = "sample: random cuts; exhaustive: every set of links once, at most 2^20 sets."),
    DLAB_FIELD(params, trials, .dflt = 200, .min = 1, .max = TRIALS_MAX, .low = 10, .high = 10000,
               .log_scale = true, .when = "method = sample", .label = "Random cuts tried",
               .doc = "Number of random cuts."),
    DLAB_FIELD(
        params, faults,
        DLAB_PLAN_FIELD("Crashes, pauses and faults of links, in addition to each cut that is tried. The "
                        "links of a node that is down count as cut.")),
    DLAB_FIELD(params, interval, DLAB_INTERVAL, .dflt = 0.5, .low = 0.1, .high = 10, .group = "Series"),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, verdict_accuracy, DLAB_MEASURED_SHARE, .label = "Correct link verdicts",
               .doc = "Share of monitored directions with a correct verdict."),
    DLAB_FIELD(metrics, false_cut, DLAB_MEASURED_SHARE, .label = "Working links reported as cut",
               .doc = "Share of working, monitored directions reported as cut."),
    DLAB_FIELD(metrics, missed_cut, DLAB_MEASURED_SHARE, .label = "Cut links reported as up",
               .doc = "Share of cut, monitored directions reported as up."),
    DLAB_FIELD(metrics, cuts_found, DLAB_MEASURED_SHARE, .label = "Cut links detected",
               .doc = "Share of cut directions, monitored or not, reported as cut."),
    DLAB_FIELD(metrics, coverage, DLAB_MEASURED_SHARE, .label = "Monitored links",
               .doc = "Share of directions that an agent monitors."),
    DLAB_FIELD(
        metrics, recovered, DLAB_MEASURED_SHARE, .label = "Cuts mapped exactly",
        .doc = "Share of cuts whose reported matrix is entirely right; unwatched directions count as up."),
    DLAB_FIELD(metrics, diagnosed, DLAB_MEASURED_SHARE, .label = "Cuts classified correctly",
               .doc = "Share of cuts whose reported matrix has the right shape: whole, complete, partial or "
                      "one_way."),
    DLAB_FIELD(metrics, time_to_verdict, .unit = "s", .max = INFINITY, .label = "Time to detect a cut",
               .doc = "Time from the cut to the first verdict \"cut\", of the directions that got one."),
    DLAB_GROUP(metrics, left, dlab_cut_metric_fields),
    DLAB_FIELD(metrics, link_sets, DLAB_COUNTED, .label = "Cuts tried", .doc = "Number of cuts tried."),
    DLAB_END,
};

static const dlab_field matrix_columns[] = {
    DLAB_FIELD(matrix_row, cut, .max = INFINITY, .doc = "Number of the cut."),
    DLAB_FIELD(matrix_row, from, .max = INFINITY, .doc = "Sending node."),
    DLAB_FIELD(matrix_row, to, .max = INFINITY, .doc = "Receiving node."),
    DLAB_FIELD(matrix_row, reachable, .doc = "Whether messages arrive."),
    DLAB_FIELD(matrix_row, verdict, .choices = DLAB_NAMES(VERDICTS), .doc = "What the agents report."),
    DLAB_END,
};

static const dlab_field series_columns[] = {
    DLAB_FIELD(series_row, time, .unit = "s", .max = INFINITY, .timing = DLAB_SINCE_EVENT,
               .doc = "Time since the start of the cut."),
    DLAB_FIELD(series_row, verdict_accuracy, DLAB_MEASURED_SHARE, .label = "Correct link verdicts",
               .doc = "Share of monitored directions with a correct verdict."),
    DLAB_FIELD(series_row, false_cut, DLAB_MEASURED_SHARE, .label = "Working links reported as cut",
               .doc = "Share of working, monitored directions reported as cut."),
    DLAB_FIELD(series_row, missed_cut, DLAB_MEASURED_SHARE, .label = "Cut links reported as up",
               .doc = "Share of cut, monitored directions reported as up."),
    DLAB_FIELD(series_row, nodes_up, DLAB_COUNTED, .label = "Running nodes",
               .doc = "Number of nodes that the fault plan leaves running."),
    DLAB_END,
};

static const dlab_table output_tables[] = {
    DLAB_ROWS(matrix, "Every direction of every cut: the truth and the verdict."),
    DLAB_CUTS_TABLE,
    { .name = "series",
      .doc = "Verdicts from the probes sent so far, over all cuts.",
      .columns = series_columns,
      .row_size = sizeof(series_row),
      .series = true },
    { .name = NULL },
};

static double sets_of(const params *p)
{
    const dlab_cuts cuts = dlab_cuts_of(&p->cut);
    return p->method == METHOD_EXHAUSTIVE ? dlab_cuts_sets(&cuts) : (double)p->trials;
}

/* Units of work for one cut. */
static uint64_t work_of(const params *p) { return 2 + (uint64_t)p->cut.nodes * work_of_node(p); }

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_partition_probe_bugs planted = { .assumes_symmetry = p->bug == BUG_CUT_ASSUMED_SYMMETRIC,
                                                .one_loss_is_a_cut = p->bug == BUG_ONE_LOSS_IS_A_CUT };
    return dlab_partition_probe_run(p, planted, metrics_, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    const dlab_cut_params *cut = &p->cut;
    const dlab_cuts cuts = dlab_cuts_of(cut);
    if (cut->zones > cut->nodes)
        return dlab_fail(err, DLAB_EINVAL, "zones = %lld must be at most nodes = %lld", (long long)cut->zones,
                         (long long)cut->nodes);
    if (p->vantage_points > cut->nodes)
        return dlab_fail(err, DLAB_EINVAL, "vantage_points = %lld must be at most nodes = %lld",
                         (long long)p->vantage_points, (long long)cut->nodes);
    if (cut->kind != DLAB_CUT_COMPLETE && cut->cut_links > (int64_t)cuts.count)
        return dlab_fail(err, DLAB_EINVAL, "cut_links = %lld, but only %u %s between zones can be cut",
                         (long long)cut->cut_links, cuts.count,
                         cuts.directed ? "directions of links" : "links");
    if (p->duration / p->probe.probe_interval > PROBES_MAX)
        return dlab_fail(err, DLAB_EINVAL, "duration / probe_interval = %g probes of a link; at most %d",
                         p->duration / p->probe.probe_interval, PROBES_MAX);
    if (p->method == METHOD_EXHAUSTIVE && dlab_cuts_sets(&cuts) > DLAB_CUT_SETS_MAX)
        return dlab_fail(err, DLAB_EINVAL,
                         "method = exhaustive would try %.4g sets of links; at most %d: use method = sample",
                         dlab_cuts_sets(&cuts), DLAB_CUT_SETS_MAX);
    return dlab_timeline_check(p->faults, cut->nodes, pool, err);
}

static dlab_time_scales time_scales(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    (void)pool;
    const double verdict = (double)p->probe.probes_per_verdict * p->probe.probe_interval;
    return (dlab_time_scales){ .cycle = verdict, .recovery = verdict };
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const params *p = params_;
    (void)pool;
    const dlab_cut_params *cut = &p->cut;
    const double run_of_probes = (double)(p->probe.probes_per_verdict - 1) * p->probe.probe_interval;
    if (cut->kind == DLAB_CUT_MTU && dlab_cut_stops(cut, cut->message_size) &&
        !dlab_cut_stops(cut, p->probe.probe_size)) {
        dlab_warn_about(to, DLAB_WARNING_SETTING, "probe_size",
                        "a cut link delivers %lld-byte probes but loses %lld-byte messages (mtu = %lld)",
                        (long long)p->probe.probe_size, (long long)cut->message_size, (long long)cut->mtu);
    }
    if (cut->kind == DLAB_CUT_FLAPPING && cut->flap_period / 2 < run_of_probes) {
        dlab_warn_about(
            to, DLAB_WARNING_SETTING, "flap_period",
            "a flapping link is down for %.4g s at a time, but %lld consecutive probes take %.4g s",
            cut->flap_period / 2, (long long)p->probe.probes_per_verdict, run_of_probes);
    }
}

static double steps(const void *params_, const dlab_pool *pool)
{
    (void)pool;
    return sets_of(params_) * (double)work_of(params_);
}

static const char *const theory_columns[] = { "false_cut",    "missed_cut",
                                              "coverage",     "time_to_verdict_mean",
                                              "connected",    "majority",
                                              "quorum_nodes", NULL };

/* The share, or NaN if a run with this many cases is not expected to show it: a simulated zero would prove
 * nothing. */
static double seen_share(double share, double cases)
{
    return cases > 0 && (share == 0 || share * cases >= 1) ? share : NAN;
}

static void theory_of_verdicts(const params *p, double *false_cut, double *missed, double *time)
{
    const dlab_probes probes = probes_of(p);
    const dlab_cuts cuts = dlab_cuts_of(&p->cut);
    const double n = cuts.nodes, k = (double)p->probe.probes_per_verdict, r = n - agents_of(p);
    const double chance = pow(p->probe.probe_loss, k), sets = sets_of(p);
    const double links =
        p->cut.cut_links < 0 ? p->cut.cut_probability * cuts.count : (double)p->cut.cut_links;
    const double cut = cuts.directed ? links : 2 * links, seen = n * (n - 1) - r * (r - 1);
    const bool complete = p->cut.kind == DLAB_CUT_COMPLETE;
    if (p->cut.kind == DLAB_CUT_FLAPPING || !dlab_cut_stops(&p->cut, p->cut.message_size)) return;
    const double up = !complete ? seen - cut : n > 2 ? seen / 2 : 0;
    *false_cut = seen_share(chance, sets * fmax(up, 0));
    if (!dlab_cut_stops(&p->cut, p->probe.probe_size)) {
        *missed = seen_share(1 - chance, sets * cut);
    } else if (p->duration >= k * p->probe.probe_interval && (cut > 0 || complete)) {
        *missed = 0;
        *time = dlab_probes_wait(&probes);
    }
}

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_cuts cuts = dlab_cuts_of(&p->cut);
    const double n = cuts.nodes, r = n - agents_of(p);
    dlab_cut_theory exact;
    for (int i = 0; theory_columns[i] != NULL; i++) values[i] = NAN;
    values[2] = 1 - r * (r - 1) / (n * (n - 1));
    if (!dlab_assume(ctx, p->faults.count == 0, NULL, "no faults")) return DLAB_OK;
    theory_of_verdicts(p, &values[0], &values[1], &values[3]);
    dlab_assume(ctx, dlab_cut_stops(&p->cut, p->cut.message_size), NULL, "a cut that stops the messages");
    dlab_assume(ctx, p->cut.kind != DLAB_CUT_FLAPPING, "false_cut missed_cut time_to_verdict",
                "links that do not flap");
    dlab_explain_nan(ctx, "false_cut",
                     "working links, and a run in which a false verdict is expected or impossible");
    dlab_explain_nan(ctx, "missed_cut", "cut links, and a run that is long enough for their verdicts");
    dlab_explain_nan(ctx, "time_to_verdict",
                     "cut links that stop the probes, and a run that is long enough for a verdict");
    dlab_explain_nan(ctx, NULL,
                     "that each link between two nodes is cut independently, with cut_probability");
    const bool all_alike =
        cuts.zones == cuts.nodes && p->cut.kind != DLAB_CUT_COMPLETE && p->cut.cut_links < 0;
    if (!all_alike || !dlab_cut_stops(&p->cut, p->cut.message_size)) return DLAB_OK;
    const double one = p->cut.cut_probability, down = cuts.directed ? 1 - (1 - one) * (1 - one) : one;
    if (dlab_cut_theory_of(cuts.nodes, down, &exact, ctx)) return ctx->err.code;
    values[4] = exact.connected;
    values[5] = exact.majority;
    values[6] = exact.quorum;
    return DLAB_OK;
}

static const dlab_when varying[] = {
    DLAB_WHEN_NEVER("coverage link_sets"),
    DLAB_WHEN("false_cut", "probe_loss or faults or kind = flapping or bug != none"),
    DLAB_WHEN("connected transitive majority leader", "method = sample or faults"),
    DLAB_WHEN_END,
};

const dlab_model dlab_links_partition_probe = {
    DLAB_DESCRIPTOR,
    .name = "links.partition_probe",
    .results_version = 1,
    .headline = "x=probe_loss y=false_cut by=probes_per_verdict:1|2|3 reps=3",
    .essentials = "kind nodes cut_links probe_loss probes_per_verdict probe_interval",
    .varying = varying,
    .transients = DLAB_WHENS(DLAB_WHEN_ALWAYS("time_to_verdict")),
    .title = "Which links are cut, and who can still work",
    .doc =
        "A partition splits a full mesh of nodes: complete, partial, one way, flapping, or for large "
        "messages only. Agents probe the links and report a matrix of verdicts. The model scores the matrix "
        "and counts the components, majorities, leaders and clients that the cut leaves, over all sets of "
        "links or a random sample.",
    .leaves_out = "reports that get lost",
    .rules = DLAB_RULES(
        { .text =
              "A probe goes one way and is counted where it arrives, so the two directions are told apart." },
        { .text = "Probes are lost independently of each other.", .when = "probe_loss" },
        { .text =
              "A protocol can use a link only if both directions work, and a flapping link counts as down." },
        { .text = "Reports travel on another network, and an agent reports even while its node is down." }),
    .source = "Alquraan et al. (OSDI 2018); Alfatafta et al. (OSDI 2020); Gilbert (Annals of Mathematical "
              "Statistics 30, 1959); RFC 2923",
    .outputs = output_tables,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .time_scales = time_scales,
    .steps = steps,
    DLAB_THEORY,
    .failures = "1-leader 1-clients_served missed_cut false_cut",
    .course = "series.verdict_accuracy series.false_cut|missed_cut",
    .shared_words = DLAB_SHARED_WORDS(DLAB_OTHER_MEANING("timeout")),
};
