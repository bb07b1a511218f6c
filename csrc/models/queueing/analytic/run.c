/* One run: evaluate the formulas and write the tables. See model.c. */
#include <math.h>

#include "models/queueing/analytic/internal.h"

enum { STATES_MAX = 1000, POLL = 1000 };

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

int dlab_queueing_analytic_run(const params *p, metrics *m, dlab_ctx *ctx)
{
    dlab_analytic_answers *out = &m->answers;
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
