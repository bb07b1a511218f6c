/* Queueing systems by formula: the reference for the simulated station, and the quickest answer to a
 * question of design.
 *
 * The Markov systems (mm1, mmc, mmck, mm1_lifo) are exact in everything: means, states, distributions of
 * waits and latencies. Loss systems (mgcc, mginf), processor sharing and M/G/1 know the service by its
 * mean and scv. Where more is needed (latency of a loss system, SRPT, GI/M/1), the distribution is the
 * usual one for these two numbers: constant for 0, gamma below 1, exponential for 1, hyperexponential
 * with balanced means above. ggc is an approximation, and so is batch_service between constant and
 * exponential service of a batch; all others are exact. A value that no theory gives is NaN, and without
 * a steady state waits are infinite.
 *
 * Assumptions: one station, Poisson arrivals except for gim1 and ggc, independent service times, no
 * retries. The closed forms and their sources are in distlab/closed_forms.h. */
#include <math.h>
#include <stdio.h>

#include <distlab/vocabulary.h>

#include "models/queueing/analytic/analytic.h"

enum { STATES_MAX = 1000, POLL = 1000 };

#define BUGS(X)                                                                                          \
    X(NONE, "none", "The formulas as they should be.", NULL, NULL)                                       \
    X(ERLANG_B_FOR_C, "erlang_b_for_c",                                                                  \
      "Erlang's loss formula where the delay formula belongs: as if those who wait went away, so waits " \
      "come out too short (mm1, mmc).",                                                                  \
      "theory.wait", "system=mmc servers=5 arrival_rate=400")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_analytic setup;
    dlab_analytic_questions ask;
    int32_t bug;
} params;
typedef struct metrics {
    dlab_analytic_answers answers;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, setup, dlab_analytic_fields),
    DLAB_GROUP(params, ask, dlab_question_fields),
    DLAB_BUG_FIELD,
    DLAB_END,
};
static const dlab_field metric_fields[] = { DLAB_GROUP(metrics, answers, dlab_answer_fields), DLAB_END };

static bool by_class(const params *p)
{
    return p->setup.system == DLAB_ANALYTIC_PRIORITY || p->setup.system == DLAB_ANALYTIC_PRIORITY_PREEMPTIVE;
}

/* The rows of the table as classes; without a table one class has all jobs. */
static size_t read_classes(const params *p, dlab_ctx *ctx, dlab_priority_class *classes)
{
    size_t n;
    double shares = 0;
    const dlab_class_row alone = { 1, p->setup.service_rate, p->setup.scv_service };
    const dlab_class_row *rows = dlab_table_rows(ctx, &dlab_analytic_classes, p->setup.classes, &n);
    if (ctx->err.code) return 0;
    if (rows == NULL) {
        rows = &alone;
        n = 1;
    }
    for (size_t i = 0; i < n; i++) shares += rows[i].share;
    for (size_t i = 0; i < n; i++)
        classes[i] = (dlab_priority_class){ .arrival_rate = p->setup.arrival_rate * (rows[i].share / shares),
                                            .service = { 1 / rows[i].service_rate, rows[i].scv_service } };
    return n;
}

static int emit_classes(const dlab_priority_class *c, size_t n, dlab_ctx *ctx)
{
    for (size_t i = 0; i < n && dlab_wants(ctx, DLAB_CLASSES_OUTPUT); i++) {
        const dlab_class_answer row = { (int64_t)i, c[i].arrival_rate, c[i].arrival_rate * c[i].service.mean,
                                        c[i].wait, c[i].latency };
        if (dlab_emit(ctx, DLAB_CLASSES_OUTPUT, &row)) return ctx->err.code;
    }
    return DLAB_OK;
}

static int emit_states(const dlab_analytic *s, dlab_ctx *ctx)
{
    double left = 1;
    for (int64_t n = 0; n < STATES_MAX && left > 1e-15 && dlab_wants(ctx, DLAB_STATES_OUTPUT); n++) {
        const dlab_state_row row = { n, dlab_analytic_state(s, n) };
        if (isnan(row.probability)) return DLAB_OK;
        left -= row.probability;
        if (dlab_step(ctx, 10 + (uint64_t)s->servers / 300) || dlab_emit(ctx, DLAB_STATES_OUTPUT, &row))
            return ctx->err.code;
    }
    return DLAB_OK;
}

/* Steps for one quantile. With a capacity, about ten sums over a few standard deviations of a Poisson
 * distribution are needed. */
static double quantile_cost(const params *p)
{
    const bool capacity = p->setup.system == DLAB_ANALYTIC_MMCK && p->setup.capacity > 0;
    return (double)p->setup.servers / 200 + (capacity ? 6 * sqrt((double)p->setup.capacity) : 0) +
           (p->setup.system == DLAB_ANALYTIC_MM1_LIFO ? 100 : 5);
}

/* Steps for everything except the quantiles. */
static double base_cost(const params *p)
{
    return 20 + (double)p->setup.servers / 5 + (p->setup.system == DLAB_ANALYTIC_MG1_SRPT ? 2000 : 0) +
           (p->setup.system == DLAB_ANALYTIC_MD1 ? (double)p->setup.capacity / 200 : 0);
}

static void fill_means(const params *p, const dlab_queue *q, dlab_analytic_answers *out)
{
    const bool patient = p->setup.system == DLAB_ANALYTIC_MMC_PATIENCE;
    out->latency_mean = q->latency;
    out->wait = q->wait;
    out->wait_probability = q->wait_probability;
    out->utilisation = q->utilisation;
    out->offered = p->setup.arrival_rate;
    out->throughput = q->throughput;
    out->loss = patient ? 0 : q->loss;
    out->abandonment = patient ? q->loss : 0;
    out->queue_length_mean = q->queue_length;
    out->in_system_mean = q->in_system;
}

static int fill_distributions(const params *p, const dlab_analytic *s, const dlab_queue *q,
                              dlab_analytic_answers *out, dlab_ctx *ctx)
{
    enum { LEVELS = 5 };
    const double levels[LEVELS] = { 0.5, 0.9, 0.95, 0.99, 0.999 };
    double waits[LEVELS], latencies[LEVELS];
    double *const latency[] = { &out->latency_p50, &out->latency_p90, &out->latency_p95, &out->latency_p99,
                                &out->latency_p999 };
    double *const wait[] = { &out->wait_p50, &out->wait_p90, &out->wait_p95, &out->wait_p99,
                             &out->wait_p999 };
    const uint64_t cost = 2 * (uint64_t)quantile_cost(p);
    const size_t at_once = cost < POLL ? LEVELS : 1;
    for (size_t i = 0; i < LEVELS; i += at_once) {
        if (dlab_step(ctx, at_once * cost)) return ctx->err.code;
        dlab_analytic_quantiles(s, at_once, levels + i, waits + i, latencies + i);
    }
    for (int i = 0; i < LEVELS; i++) {
        *latency[i] = latencies[i];
        *wait[i] = waits[i];
    }
    const bool always = isinf(p->ask.deadline);
    out->wait_within = always ? 1 : 1 - dlab_analytic_wait_tail(s, p->ask.deadline);
    out->latency_within = always ? 1 : dlab_analytic_latency_cdf(s, p->ask.deadline);
    /* Without losses, latency_within is a share of all arrivals, also in overloaded LIFO, where some never
     * leave. */
    out->goodput =
        always ? q->throughput : (q->loss == 0 ? p->setup.arrival_rate : q->throughput) * out->latency_within;
    /* Rounding can put the goodput one ulp above the arrival rate. */
    out->success_ratio = out->goodput > p->setup.arrival_rate ? 1 : out->goodput / p->setup.arrival_rate;
    return DLAB_OK;
}

static void fill_questions(const params *p, const dlab_analytic *s, dlab_analytic_answers *out)
{
    const double lambda = p->setup.arrival_rate, mu = p->setup.service_rate;
    const bool markov = p->setup.system == DLAB_ANALYTIC_MM1 || p->setup.system == DLAB_ANALYTIC_MMC;
    const bool single = p->setup.system == DLAB_ANALYTIC_MM1, full = p->setup.system == DLAB_ANALYTIC_MGCC;
    out->state_probability = dlab_analytic_state(s, p->ask.state);
    out->latency_of_size = isinf(p->ask.job_size) ? NAN : dlab_analytic_latency_of_size(s, p->ask.job_size);
    out->wait_bound = dlab_analytic_wait_bound(s);
    const double c = (double)p->setup.servers, beta = (1 - lambda / (c * mu)) * sqrt(c);
    out->wait_probability_limit = markov ? dlab_halfin_whitt(fmax(beta, 0)) : NAN;
    out->load_at_target = full     ? dlab_erlang_b_load(p->setup.servers, p->ask.target)
                          : markov ? dlab_erlang_c_load(p->setup.servers, p->ask.target)
                                   : NAN;
    int64_t fewest = -1;
    if (full) fewest = dlab_erlang_b_servers(lambda / mu, p->ask.target);
    else if (markov && lambda / mu < 1e6) fewest = dlab_erlang_c_servers(lambda / mu, p->ask.target);
    out->servers_at_target = fewest >= 0 ? (double)fewest : NAN;
    out->in_system_after = single ? dlab_mm1_in_system_after(lambda, mu, p->ask.elapsed) : NAN;
    out->empty_after = single ? dlab_mm1_empty_after(lambda, mu, p->ask.elapsed) : NAN;
    out->busy_period_mean = single ? dlab_mm1_busy_mean(lambda, mu) : NAN;
    out->in_system_variance_rate = single ? dlab_mm1_asymptotic_variance(lambda, mu) : NAN;
    out->run_time = single ? dlab_mm1_run_time(lambda, mu, p->ask.relative_error, 0.95) : NAN;
}

/* The planted bug: Erlang B in place of Erlang C. */
static void mistake_loss_for_delay(const params *p, dlab_analytic_answers *out)
{
    const double c = (double)p->setup.servers, spare = c * p->setup.service_rate - p->setup.arrival_rate;
    if ((p->setup.system != DLAB_ANALYTIC_MM1 && p->setup.system != DLAB_ANALYTIC_MMC) || !(spare > 0))
        return;
    out->wait_probability = dlab_erlang_b(p->setup.servers, p->setup.arrival_rate / p->setup.service_rate);
    out->wait = out->wait_probability / spare;
    out->latency_mean = out->wait + 1 / p->setup.service_rate;
    out->queue_length_mean = p->setup.arrival_rate * out->wait;
    out->in_system_mean = p->setup.arrival_rate * out->latency_mean;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    dlab_analytic_answers *out = &((metrics *)metrics_)->answers;
    const dlab_analytic s = p->setup;
    dlab_priority_class classes[DLAB_ANALYTIC_CLASSES_MAX];
    dlab_queue q;
    if (dlab_step(ctx, (uint64_t)base_cost(p))) return ctx->err.code;
    out->offered_load = p->setup.arrival_rate / p->setup.service_rate;
    if (by_class(p)) {
        const size_t n = read_classes(p, ctx, classes);
        if (n == 0) return ctx->err.code;
        q = dlab_analytic_priorities(&s, classes, n);
        if (emit_classes(classes, n, ctx)) return ctx->err.code;
        out->offered_load = 0;
        for (size_t i = 0; i < n; i++) out->offered_load += classes[i].arrival_rate * classes[i].service.mean;
    } else {
        q = dlab_analytic_queue(&s);
    }
    fill_means(p, &q, out);
    if (fill_distributions(p, &s, &q, out, ctx)) return ctx->err.code;
    fill_questions(p, &s, out);
    if (p->bug == BUG_ERLANG_B_FOR_C) mistake_loss_for_delay(p, out);
    return emit_states(&s, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    (void)pool;
    if (dlab_analytic_check(&p->setup, p->setup.classes.count, err)) return err->code;
    if (p->setup.classes.count > DLAB_ANALYTIC_CLASSES_MAX)
        return dlab_fail(err, DLAB_ERANGE, "classes has %u rows; at most %d", p->setup.classes.count,
                         DLAB_ANALYTIC_CLASSES_MAX);
    return DLAB_OK;
}

static bool warn(const void *params_, const dlab_pool *pool, char *text, size_t size)
{
    const params *p = params_;
    const dlab_analytic s = p->setup;
    (void)pool;
    if (by_class(p)) return false; /* an overloaded class shows as an infinite wait */
    const dlab_queue q = dlab_analytic_queue(&s);
    if (!isinf(q.latency)) return false;
    (void)snprintf(text, size, "load %.4g on %lld server%s: no steady state exists, waits are infinite",
                   p->setup.arrival_rate / p->setup.service_rate, (long long)p->setup.servers,
                   p->setup.servers == 1 ? "" : "s");
    return true;
}

static double steps(const void *params_, const dlab_pool *pool)
{
    (void)pool;
    return floor(base_cost(params_)) + 10 * floor(quantile_cost(params_));
}

static const char *const theory_columns[] = {
    "wait",           "latency_mean", "wait_probability", "queue_length_mean",
    "in_system_mean", "throughput",   "utilisation",      NULL
};

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const dlab_analytic s = ((const params *)params_)->setup;
    dlab_queue q;
    if (dlab_analytic_witness(&s, &q, ctx)) return ctx->err.code;
    dlab_explain_nan(ctx, NULL,
                     "a stable system, not close to saturation, for which a second method of computing this "
                     "column is known");
    const double all[] = { q.wait,      q.latency,    q.wait_probability, q.queue_length,
                           q.in_system, q.throughput, q.utilisation };
    for (int i = 0; i < 7; i++) values[i] = all[i];
    return DLAB_OK;
}

const dlab_model dlab_queueing_analytic = {
    .name = "queueing.analytic",
    .headline = "x=arrival_rate:20:95 y=latency_mean",
    .title = "Queueing systems by formula",
    .doc = "Means, distributions and probabilities of eighteen queueing systems in their steady state, from "
           "M/M/1 to priorities, processor sharing and batches. All are exact except ggc (Allen-Cunneen) and "
           "batch_service between constant and exponential service. Values that no theory gives are NaN; "
           "without a steady state, waits are infinite.",
    .leaves_out = "retries, and load that changes over time",
    .source = "Kleinrock, Queueing Systems 1-2 (1975-76); Tijms, A First Course in Stochastic Models (2003); "
              "Harchol-Balter, Performance Modeling and Design of Computer Systems (2013)",
    .outputs = dlab_analytic_outputs,
    .bugs = bugs,
    .exact = true,
    .check = check,
    .warn = warn,
    .steps = steps,
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
};
