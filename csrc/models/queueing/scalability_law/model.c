/* How throughput, cost and the loss from a failure change with the number of machines, by three laws:
 *
 *     usl        n / (1 + contention (n - 1) + coherency n (n - 1))   Gunther 2007, chapter 4
 *     amdahl     n / (1 + serial (n - 1))                             Amdahl 1967: the work stays the same
 *     gustafson  serial + (1 - serial) n                              Gustafson 1988: the work grows with n
 *
 * Machines are equal. One that is `node_speed` times as fast costs node_speed^price_exponent times as much:
 * above 1, large machines cost more for the same speed. Spare machines take over at once and are paid for.
 *
 * Demand over a day has the duration curve u^(r - 1), with r = peak_to_mean and u uniform between 0 and
 * 1: its peak is what the machines can just serve, and its mean is 1/r of that. An elastic fleet has,
 * at each moment, the fewest whole machines that serve the demand; starting and stopping them takes no
 * time.
 *
 * The fit of the first law to measurements is distlab/scalability.h. */
#include <math.h>

#include <distlab/scalability.h>
#include <distlab/vocabulary.h>

#include "engine/containers/bisect.h"

enum { NODES_MAX = 10000, SEARCH_MAX = 1000000000 };

#define BUGS(X)                                                                                         \
    X(NONE, "none", "The laws as they should be.", NULL, NULL)                                          \
    X(COHERENCY_LINEAR, "coherency_linear",                                                             \
      "Each node pays for agreement once instead of once for every other node: coherency n instead of " \
      "coherency n (n - 1), so throughput never falls (usl).",                                          \
      "theory.speedup", "nodes=64")                                                                     \
    X(SERIAL_PART_SHARED, "serial_part_shared",                                                         \
      "Machines share the serial part of the work, too, so throughput grows with their number "         \
      "(amdahl).",                                                                                      \
      "theory.speedup", "law=amdahl")

DLAB_DEFINE_BUGS(BUGS);

#define LAWS(X) X(USL, "usl") X(AMDAHL, "amdahl") X(GUSTAFSON, "gustafson")
enum { LAWS(DLAB_CODE) };

typedef struct params {
    int32_t law;
    int64_t nodes;
    double contention, coherency, serial, node_throughput, target_throughput;
    double node_speed, unit_price, price_exponent;
    int64_t spare_nodes;
    double peak_to_mean, elastic_price;
    int64_t failing_nodes, measured_nodes;
    double measurement_error;
    int32_t bug;
} params;

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, law, .choices = DLAB_NAMES(LAWS), .group = "Scalability",
               .doc = "Scalability law: universal (usl), Amdahl's or Gustafson's."),
    DLAB_FIELD(params, nodes, .dflt = 10, .min = 1, .max = NODES_MAX, .low = 1, .high = 128,
               .doc = "Number of machines that serve the load."),
    DLAB_FIELD(params, contention, DLAB_SHARE, .dflt = 0.05, .low = 0, .high = 0.2,
               .doc = "Share of the work that waits for a resource which all machines share (usl)."),
    DLAB_FIELD(params, coherency, DLAB_SHARE, .dflt = 0.001, .low = 0, .high = 0.01,
               .doc =
                   "Cost of agreement between each pair of machines, as a share of the work of one (usl)."),
    DLAB_FIELD(params, serial, DLAB_SHARE, .dflt = 0.05, .low = 0, .high = 0.5,
               .doc = "Share of the work that cannot run in parallel (amdahl, gustafson)."),
    DLAB_FIELD(params, node_throughput, .unit = "1/s", .dflt = 1000, .min = 1e-6, .max = 1e9, .low = 10,
               .high = 1e5, .log_scale = true,
               .doc = "Requests per second that one machine of speed 1 serves alone."),
    DLAB_FIELD(params, target_throughput, .unit = "1/s", .dflt = 5000, .min = 1e-6, .max = 1e13, .low = 100,
               .high = 1e5, .log_scale = true, .doc = "Requests per second for nodes_at_target."),
    DLAB_FIELD(params, node_speed, .dflt = 1, .min = 1e-3, .max = 1e4, .low = 1, .high = 64,
               .log_scale = true, .group = "Cost",
               .doc = "Speed of each machine, as a multiple of the smallest one on offer."),
    DLAB_FIELD(params, unit_price, .dflt = 1, .min = 0, .max = 1e9, .low = 0.1, .high = 10, .log_scale = true,
               .doc = "Price per hour of a machine of speed 1, in any currency."),
    DLAB_FIELD(params, price_exponent, .dflt = 1.5, .min = 0, .max = 10, .low = 0.5, .high = 2.5,
               .doc = "The price of a machine grows with its speed to this power. 1: in proportion."),
    DLAB_FIELD(params, spare_nodes, .dflt = 0, .min = 0, .max = NODES_MAX, .low = 0, .high = 10,
               .doc = "Idle machines that are paid for and replace failed ones at once."),
    DLAB_FIELD(params, peak_to_mean, .dflt = 1, .min = 1, .max = 1000, .low = 1, .high = 5,
               .doc = "Peak of the demand divided by its mean. The machines just serve the peak."),
    DLAB_FIELD(params, elastic_price, .dflt = 1.4, .min = 0, .max = 1000, .low = 1, .high = 3,
               .doc = "Price of a machine that is rented only when needed, relative to a permanent one."),
    DLAB_FIELD(params, failing_nodes, .dflt = 1, .min = 1, .max = NODES_MAX, .low = 1, .high = 10,
               .group = "Failure", .doc = "Number of machines that fail together, such as those of a rack."),
    DLAB_FIELD(params, measured_nodes, .dflt = 16, .min = 1, .max = NODES_MAX, .low = 3, .high = 64,
               .group = "Planned load test",
               .doc = "A load test measures 1, 2, ... up to this number of machines, once each (usl)."),
    DLAB_FIELD(params, measurement_error, .dflt = 0.02, .min = 0, .max = 1, .low = 0.001, .high = 0.2,
               .log_scale = true, .doc = "Relative standard deviation of one measured throughput."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

typedef struct metrics {
    double speedup, efficiency, throughput, peak_nodes, speedup_max, nodes_at_target;
    double cost, cost_per_million, idle, elastic_nodes, elastic_cost_per_million, capacity_lost;
    double peak_error, forecast_error, peak;
} metrics;

#define NUMBER .max = INFINITY, .may_be_nan = true
static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, speedup, .max = INFINITY,
               .doc = "Throughput as a multiple of the throughput of one such machine."),
    DLAB_FIELD(metrics, efficiency, .max = 1 + 1e-9, .doc = "Speed-up divided by the number of machines."),
    DLAB_FIELD(metrics, throughput, DLAB_MEASURED_RATE, .doc = "Requests served per second at full load."),
    DLAB_FIELD(metrics, peak_nodes, .min = 1, .max = INFINITY,
               .doc = "Number of machines with the highest throughput. Infinite: more machines always help."),
    DLAB_FIELD(metrics, speedup_max, .max = INFINITY,
               .doc = "Limit of the speed-up for any number of machines."),
    DLAB_FIELD(metrics, nodes_at_target, NUMBER, .min = 1,
               .doc = "Fewest machines that serve `target_throughput`; NaN if no number does."),
    DLAB_FIELD(metrics, cost, .max = INFINITY, .doc = "Price of all machines per hour, including spares."),
    DLAB_FIELD(metrics, cost_per_million, .max = INFINITY,
               .doc = "Cost of a million requests at the mean demand, with permanent machines."),
    DLAB_FIELD(metrics, idle, .max = 1, .doc = "Share of the throughput that is paid for and not used."),
    DLAB_FIELD(metrics, elastic_nodes, .max = INFINITY,
               .doc = "Mean number of machines, without spares, if their number follows the demand."),
    DLAB_FIELD(metrics, elastic_cost_per_million, .max = INFINITY,
               .doc = "Cost of a million requests if the number of machines follows the demand."),
    DLAB_FIELD(
        metrics, capacity_lost, .min = -INFINITY, .max = 1,
        .doc = "Share of the throughput that is lost when `failing_nodes` machines fail. Negative beyond the "
               "peak, where fewer machines serve more."),
    DLAB_FIELD(metrics, peak_error, NUMBER,
               .doc = "Relative standard error of the peak that the planned load test finds (usl)."),
    DLAB_FIELD(metrics, forecast_error, NUMBER,
               .doc = "Relative standard error of the throughput that the planned load test forecasts for "
                      "`nodes` (usl)."),
    DLAB_FIELD(metrics, peak, .max = INFINITY,
               .doc = "Maximum of the formula, as a number of machines that is usually not whole. Infinite: "
                      "no maximum."),
    DLAB_END,
};

static double speedup_of(const params *p, double nodes)
{
    if (nodes <= 0) return 0;
    switch (p->law) {
    case AMDAHL: return dlab_scalability_speedup(nodes, p->bug == BUG_SERIAL_PART_SHARED ? 0 : p->serial, 0);
    case GUSTAFSON: return p->serial + (1 - p->serial) * nodes;
    default: break;
    }
    if (p->bug == BUG_COHERENCY_LINEAR)
        return nodes / (1 + p->contention * (nodes - 1) + p->coherency * nodes);
    return dlab_scalability_speedup(nodes, p->contention, p->coherency);
}

/* Does one more machine than n help? For the universal law, speedup(n + 1) > speedup(n) is the same as
 * coherency n (n + 1) < 1 - contention, which rounding cannot spoil where throughput is almost flat. */
static bool more_helps(const params *p, double n)
{
    if (p->law != USL) return p->serial < 1;
    const double exchange = p->bug == BUG_COHERENCY_LINEAR ? 0 : p->coherency;
    return exchange * n * (n + 1) < 1 - p->contention;
}

/* The number of machines after which one more does not help; INFINITY beyond SEARCH_MAX. */
static double peak_of(const params *p)
{
    if (more_helps(p, SEARCH_MAX)) return INFINITY;
    return (double)DLAB_FIRST_WHERE(int64_t, n, 1, SEARCH_MAX, !more_helps(p, (double)n));
}

/* The same for real numbers: the speed-up has the derivative 0 at n^2 = (1 - contention) / coherency. */
static double real_peak_of(const params *p)
{
    const bool falls = p->law == USL && p->coherency > 0 && p->bug != BUG_COHERENCY_LINEAR;
    return falls ? sqrt((1 - p->contention) / p->coherency) : INFINITY;
}

static double limit_of(const params *p, double peak)
{
    if (isfinite(peak)) return speedup_of(p, peak);
    const double share = p->law == USL ? p->contention : p->serial;
    if (p->law == GUSTAFSON) return share < 1 ? INFINITY : 1;
    return share > 0 ? 1 / share : INFINITY;
}

/* The fewest machines with at least this speed-up, up to the peak; NaN if there are none. Where the speed-up
 * is nearly flat, rounding makes the result depend on the midpoints, which differ from those of
 * DLAB_FIRST_WHERE. */
static double nodes_for(const params *p, double speedup, double peak)
{
    int64_t few = 0, enough = isfinite(peak) ? (int64_t)peak : SEARCH_MAX;
    if (speedup_of(p, (double)enough) < speedup) return NAN;
    while (enough - few > 1) {
        const int64_t n = few + (enough - few) / 2;
        if (speedup_of(p, (double)n) < speedup) few = n;
        else enough = n;
    }
    return (double)enough;
}

/* Mean number of machines that demand needs: the n-th one runs while demand exceeds what n - 1 can serve. */
static int follow_demand(const params *p, double speedup, double *nodes, dlab_ctx *ctx)
{
    *nodes = 0;
    for (int64_t n = 1; n <= p->nodes; n++) {
        const double served = speedup_of(p, (double)n - 1) / speedup;
        if (served >= 1) break;
        *nodes += p->peak_to_mean > 1 ? 1 - pow(served, 1 / (p->peak_to_mean - 1)) : 1;
        if (n % 16 == 0 && dlab_step(ctx, 1)) return ctx->err.code;
    }
    return DLAB_OK;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    const double nodes = (double)p->nodes, rate = p->node_throughput * p->node_speed;
    const double price = p->unit_price * pow(p->node_speed, p->price_exponent);
    if (dlab_step(ctx, 2 + (uint64_t)p->measured_nodes / 64)) return ctx->err.code;
    m->speedup = speedup_of(p, nodes);
    m->efficiency = m->speedup / nodes;
    m->throughput = rate * m->speedup;
    m->peak_nodes = peak_of(p);
    m->peak = real_peak_of(p);
    m->speedup_max = limit_of(p, m->peak_nodes);
    m->nodes_at_target = nodes_for(p, p->target_throughput / rate, m->peak_nodes);
    if (follow_demand(p, m->speedup, &m->elastic_nodes, ctx)) return ctx->err.code;
    const double spares = (double)p->spare_nodes, millions = 3600e-6 * m->throughput / p->peak_to_mean;
    m->cost = (nodes + spares) * price;
    m->cost_per_million = m->cost / millions;
    m->elastic_cost_per_million = p->elastic_price * (m->elastic_nodes + spares) * price / millions;
    m->idle = 1 - 1 / p->peak_to_mean;
    const double left = fmin(nodes, nodes + spares - (double)p->failing_nodes);
    m->capacity_lost = 1 - speedup_of(p, left) / m->speedup;
    m->peak_error = m->forecast_error = NAN;
    if (p->law == USL)
        dlab_scalability_precision(p->contention, p->coherency, p->measured_nodes, p->measurement_error,
                                   nodes, &m->peak_error, &m->forecast_error);
    return DLAB_OK;
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    (void)pool;
    return 2 + (double)p->measured_nodes / 64 + (double)p->nodes / 16;
}

static const char *const theory_columns[] = { "speedup", "throughput", "peak_nodes", NULL };

/* The second witness adds up times: a unit of work takes its serial part, a share of its parallel part, and
 * one exchange with each other machine. The peak is where the derivative of that time is 0. */
static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    const double n = (double)p->nodes, wait = p->law == USL ? p->contention : p->serial;
    const double exchange = p->law == USL ? p->coherency : 0;
    (void)ctx;
    const double time = wait + (1 - wait) / n + exchange * (n - 1);
    values[0] = p->law == GUSTAFSON ? n - wait * (n - 1) : 1 / time;
    values[1] = values[0] * p->node_throughput * p->node_speed;
    values[2] = INFINITY;
    if (wait >= 1) {
        values[2] = 1;
    } else if (exchange > 0) {
        /* Of the two whole numbers around the peak, the one that takes less time. */
        const double low = fmax(1, floor(sqrt((1 - wait) / exchange))), high = low + 1;
        values[2] = (1 - wait) / low + exchange * low <= (1 - wait) / high + exchange * high ? low : high;
    }
    return DLAB_OK;
}

const dlab_model dlab_queueing_scalability_law = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "queueing.scalability_law",
    .headline = "x=nodes:1:128 y=speedup",
    .title = "Scalability laws and the cost of scaling",
    .doc = "Throughput of many machines by the laws of Amdahl, Gustafson and Gunther (universal scalability "
           "law), with the cost of few large or many small machines, the capacity that a failure takes away, "
           "and the precision of a load test. dl.fit_scalability fits the law to your own measurements.",
    .leaves_out = "waiting times, and the time that machines take to start",
    .source = "Gunther, Guerrilla Capacity Planning (2007), chapters 4 to 6; Amdahl, AFIPS 30 (1967); "
              "Gustafson, CACM 31(5) (1988)",
    .bugs = bugs,
    .exact = true,
    .steps = steps,
};
