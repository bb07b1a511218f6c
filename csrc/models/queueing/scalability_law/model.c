/* How throughput, cost and the loss from a failure change with the number of machines, by three laws:
 *
 *     usl        n / (1 + contention (n - 1) + coherency n (n - 1))   Gunther 2007, chapter 4
 *     amdahl     n / (1 + serial (n - 1))                             Amdahl 1967: the work stays the same
 *     gustafson  serial + (1 - serial) n                              Gustafson 1988: the work grows with n
 *
 * Machines are equal. One that is `node_speed` times as fast costs node_speed^price_exponent times as much:
 * above 1, large machines cost more for the same speed.
 *
 * Demand over a day has the duration curve u^(r - 1), with r = peak_to_mean and u uniform between 0 and
 * 1: its peak is what the machines can just serve, and its mean is 1/r of that. An elastic fleet has,
 * at each moment, the fewest whole machines that serve the demand; starting and stopping them takes no
 * time.
 *
 * The fit of the first law to measurements is distlab/scalability.h. */
#include <math.h>

#include "models/queueing/scalability_law/internal.h"

static const char *const bug_names[] = { SCALABILITY_LAW_BUGS(DLAB_BUG_NAME) NULL };
static const dlab_bug bugs[] = { SCALABILITY_LAW_BUGS(DLAB_BUG_ROW){ NULL, NULL, NULL, NULL } };

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, law, .is_assumption = true, .choices = DLAB_NAMES(LAWS), .group = "Scalability",
               .label = "Scalability law", .on = "amdahl",
               .doc = "Scalability law: universal (usl), Amdahl's or Gustafson's."),
    DLAB_FIELD(params, nodes, .dflt = 10, .min = 1, .max = NODES_MAX, .low = 1, .high = 128,
               .label = "Machines", .doc = "Number of machines that serve the load."),
    DLAB_FIELD(params, contention, .is_assumption = true, DLAB_SHARE, .dflt = 0.05, .low = 0, .high = 0.2,
               .when = "law = usl",
               .doc = "Share of the work that waits for a resource which all machines share."),
    DLAB_FIELD(params, coherency, .is_assumption = true, DLAB_SHARE, .dflt = 0.001, .low = 0, .high = 0.01,
               .when = "law = usl", .label = "Coherency cost",
               .doc = "Cost of agreement between each pair of machines, as a share of the work of one."),
    DLAB_FIELD(params, serial, DLAB_SHARE, .dflt = 0.05, .low = 0, .high = 0.5, .when = "law != usl",
               .label = "Serial share of the work", .doc = "Share of the work that cannot run in parallel."),
    DLAB_FIELD(params, node_throughput, .unit = "1/s", .dflt = 1000, .min = 1e-6, .max = 1e9, .low = 10,
               .high = 1e5, .log_scale = true, .label = "Throughput of one base machine",
               .doc = "Requests per second that one machine of speed 1 serves alone."),
    DLAB_FIELD(params, target_throughput, .unit = "1/s", .dflt = 5000, .min = 1e-6, .max = 1e13, .low = 100,
               .high = 1e5, .log_scale = true, .doc = "Requests per second for nodes_at_target."),
    DLAB_FIELD(params, node_speed, .dflt = 1, .min = 1e-3, .max = 1e4, .low = 1, .high = 64,
               .log_scale = true, .group = "Cost", .label = "Machine speed (× base machine)",
               .doc = "Speed of each machine, as a multiple of the smallest one on offer."),
    DLAB_FIELD(params, unit_price, .dflt = 1, .min = 0, .max = 1e9, .low = 0.1, .high = 10, .log_scale = true,
               .label = "Hourly price of a base machine",
               .doc = "Price per hour of a machine of speed 1, in any currency."),
    DLAB_FIELD(params, price_exponent, .dflt = 1.5, .min = 0, .max = 10, .low = 0.5, .high = 2.5,
               .when = "node_speed != 1",
               .doc = "The price of a machine grows with its speed to this power. 1: in proportion."),
    DLAB_FIELD(params, spare_nodes, .dflt = 0, .min = 0, .max = NODES_MAX, .low = 0, .high = 10,
               .label = "Spare machines",
               .doc = "Idle machines that are paid for and replace failed ones at once."),
    DLAB_FIELD(params, peak_to_mean, .dflt = 1, .min = 1, .max = 1000, .low = 1, .high = 5,
               .label = "Peak demand (× mean)",
               .doc = "Peak of the demand divided by its mean. The machines just serve the peak."),
    DLAB_FIELD(params, elastic_price, .dflt = 1.4, .min = 0, .max = 1000, .low = 1, .high = 3,
               .label = "On-demand price (× permanent)",
               .doc = "Price of a machine that is rented only when needed, relative to a permanent one."),
    DLAB_FIELD(params, failing_nodes, .dflt = 1, .min = 1, .max = NODES_MAX, .low = 1, .high = 10,
               .group = "Failure", .label = "Machines that fail together",
               .doc = "Number of machines that fail together, such as those of a rack."),
    DLAB_FIELD(params, measured_nodes, .dflt = 16, .min = 1, .max = NODES_MAX, .low = 3, .high = 64,
               .group = "Planned load test", .when = "law = usl", .label = "Machines in the load test",
               .doc = "A load test measures 1, 2, ... up to this number of machines, once each."),
    DLAB_FIELD(params, measurement_error, .dflt = 0.02, .min = 0, .max = 1, .low = 0.001, .high = 0.2,
               .log_scale = true, .when = "law = usl",
               .doc = "Relative standard deviation of one measured throughput."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

#define NUMBER .max = INFINITY, .may_be_nan = true
static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, speedup, .max = INFINITY, .label = "Speed-up (× one machine)",
               .doc = "Throughput as a multiple of the throughput of one such machine."),
    DLAB_FIELD(metrics, efficiency, .max = 1 + 1e-9, .label = "Scaling efficiency (%)",
               .doc = "Speed-up divided by the number of machines."),
    DLAB_FIELD(metrics, throughput, DLAB_MEASURED_RATE, .doc = "Requests served per second at full load."),
    DLAB_FIELD(metrics, peak_nodes, .min = 1, .max = INFINITY, .label = "Machines at peak throughput",
               .doc = "Number of machines with the highest throughput. Infinite: more machines always help."),
    DLAB_FIELD(metrics, speedup_max, .max = INFINITY, .label = "Speed-up limit (× one machine)",
               .doc = "Limit of the speed-up for any number of machines."),
    DLAB_FIELD(metrics, nodes_at_target, NUMBER, .min = 1, .label = "Machines needed for the target",
               .doc = "Fewest machines that serve `target_throughput`; NaN if no number does."),
    DLAB_FIELD(metrics, cost, .max = INFINITY, .label = "Hourly cost",
               .doc = "Price of all machines per hour, including spares."),
    DLAB_FIELD(metrics, cost_per_million, .max = INFINITY, .label = "Cost per million requests",
               .doc = "Cost of a million requests at the mean demand, with permanent machines."),
    DLAB_FIELD(metrics, idle, .max = 1, .label = "Unused capacity",
               .doc = "Share of the throughput that is paid for and not used."),
    DLAB_FIELD(metrics, elastic_nodes, .max = INFINITY, .label = "Mean machines with autoscaling",
               .doc = "Mean number of machines, without spares, if their number follows the demand."),
    DLAB_FIELD(metrics, elastic_cost_per_million, .max = INFINITY,
               .label = "Autoscaled cost per million requests",
               .doc = "Cost of a million requests if the number of machines follows the demand."),
    DLAB_FIELD(
        metrics, capacity_lost, .min = -INFINITY, .max = 1, .label = "Capacity lost to failures (%)",
        .doc = "Share of the throughput that is lost when `failing_nodes` machines fail. Negative beyond the "
               "peak, where fewer machines serve more."),
    DLAB_FIELD(metrics, peak_error, NUMBER, .label = "Standard error of the peak (%)",
               .doc = "Relative standard error of the peak that the planned load test finds (usl)."),
    DLAB_FIELD(metrics, forecast_error, NUMBER, .label = "Standard error of the forecast (%)",
               .doc = "Relative standard error of the throughput that the planned load test forecasts for "
                      "`nodes` (usl)."),
    DLAB_FIELD(metrics, peak, .max = INFINITY, .label = "Machines at the peak, unrounded",
               .doc = "Maximum of the formula, as a number of machines that is usually not whole. Infinite: "
                      "no maximum."),
    DLAB_END,
};

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    return dlab_queueing_scalability_law_run(params_, metrics_, ctx);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *settings = params_;
    (void)pool;
    return 2 + (double)settings->measured_nodes / 64 + (double)settings->nodes / 16;
}

static const char *const theory_columns[] = { "speedup", "throughput", "peak_nodes", NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    return dlab_queueing_scalability_law_theory(params_, values, ctx);
}

const dlab_model dlab_queueing_scalability_law = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "queueing.scalability_law",
    .headline = "x=nodes:1:100 y=speedup by=coherency:0|0.0002|0.001",
    .essentials = "law nodes contention coherency serial node_throughput",
    .title = "Scalability laws and the cost of scaling",
    .doc = "Throughput of many machines by the laws of Amdahl, Gustafson and Gunther (universal scalability "
           "law), with the cost of few large or many small machines, the capacity that a failure takes away, "
           "and the precision of a load test. dl.fit_scalability fits the law to your own measurements.",
    .leaves_out = "waiting times, and the time that machines take to start",
    .rules = DLAB_RULES(
        { .text = "Machines are equal, and throughput follows the law at every size." },
        { .text = "Spare machines take over at once, and are paid for.", .when = "spare_nodes" },
        { .text = "The machines that survive a failure follow the same law, with no cost of recovery." },
        { .text = "An elastic fleet always has the fewest whole machines that serve the demand.",
          .when = "peak_to_mean > 1" }),
    .source = "Gunther, Guerrilla Capacity Planning (2007), chapters 4 to 6; Amdahl, AFIPS 30 (1967); "
              "Gustafson, CACM 31(5) (1988)",
    .bugs = bugs,
    .exact = true,
    .steps = steps,
};
