/* Closed forms of a pipeline, where there are any:
 *   constant times: the slowest part sets the throughput (min-rate law); a limit of c credits passes c items
 *   in each round trip, and a server that pulls waits one round trip for each item.
 *   exponential times, no limits: each stage is an M/M/c queue by itself (Burke 1956, Jackson 1957).
 *   exponential times, one stage: M/M/c/K. Two stages of one server: the Markov chain, solved exactly.
 * The chain is solved by the state reduction of Grassmann, Taksar and Heyman (Oper. Res. 33, 1985), which
 * only adds, multiplies and divides positive numbers, so nothing cancels. */
#include <math.h>

#include <distlab/closed_forms.h>

#include "models/queueing/flow_control_pipeline/flow_control_pipeline.h"

enum { CHAIN_WORK_MAX = 200000000 };

/* The states (a, b): a items that station 1 has not finished, including one that the source holds; b items
 * that it has finished and station 2 has not, including one that keeps station 1 blocked. State n = b * width
 * + a; all transitions lead at most `width` states up or down, and so does what the reduction adds. */
typedef struct band {
    double *rates;
    int64_t states, width;
} band;

static double *rate(const band *q, int64_t from, int64_t to)
{
    return &q->rates[from * (2 * q->width + 1) + to - from + q->width];
}

static int64_t fullest(const dlab_flow_control_chain *c, int64_t b)
{
    const bool blocked = c->blocks && b == c->buffer[1] + 2;
    return c->buffer[0] + 1 + c->holds - blocked;
}

static void fill(const dlab_flow_control_chain *c, const band *q, int64_t b_max)
{
    for (int64_t n = 0; n < q->states; n++) {
        const int64_t a = n % q->width, b = n / q->width;
        const bool blocked = c->blocks && b == b_max;
        if (a > fullest(c, b)) { /* unreachable state; it only needs some transition */
            *rate(q, n, n - 1) = 1;
            continue;
        }
        if (a < fullest(c, b)) *rate(q, n, n + 1) += c->arrival;
        if (a > 0 && !blocked) *rate(q, n, b < b_max ? n + q->width - 1 : n - 1) += c->service[0];
        if (b > 0) *rate(q, n, n - q->width) += c->service[1];
    }
}

static int reduce(const band *q, double *share, dlab_ctx *ctx)
{
    const int64_t w = q->width;
    for (int64_t n = q->states - 1; n > 0; n--) {
        const int64_t low = n > w ? n - w : 0;
        double out = 0;
        if (dlab_step(ctx, 1 + (uint64_t)(w * w) / 512)) return ctx->err.code;
        for (int64_t j = low; j < n; j++) out += *rate(q, n, j);
        for (int64_t i = low; i < n; i++) {
            const double via = *rate(q, i, n) /= out;
            if (via == 0) continue;
            for (int64_t j = low; j < n; j++) *rate(q, i, j) += via * *rate(q, n, j);
        }
    }
    double sum = share[0] = 1;
    for (int64_t n = 1; n < q->states; n++) {
        for (int64_t i = n > w ? n - w : 0; i < n; i++) share[n] += share[i] * *rate(q, i, n);
        sum += share[n];
    }
    for (int64_t n = 0; n < q->states; n++) share[n] /= sum;
    return DLAB_OK;
}

int dlab_flow_control_chain_solve(const dlab_flow_control_chain *c, dlab_flow_control_theory *theory,
                                  dlab_ctx *ctx)
{
    const int64_t b_max = c->buffer[1] + 1 + c->blocks, width = c->buffer[0] + 2 + c->holds;
    const band q = { .states = (b_max + 1) * width, .width = width };
    *theory = (dlab_flow_control_theory){ NAN, NAN, NAN, NAN };
    if ((double)q.states * (double)width * (double)width > CHAIN_WORK_MAX) return DLAB_OK;
    band filled = q;
    filled.rates = dlab_alloc(ctx, (size_t)(q.states * (2 * width + 1)), sizeof(double));
    double *share = dlab_alloc(ctx, (size_t)q.states, sizeof *share);
    if (filled.rates == NULL || share == NULL) return ctx->err.code;
    fill(c, &filled, b_max);
    if (reduce(&filled, share, ctx)) return ctx->err.code;
    double idle = 0, inside = 0, working = 0; /* P(station 2 is idle), mean items, P(station 1 works) */
    for (int64_t n = 0; n < q.states; n++) {
        if (n < width) idle += share[n];
        if (n % width > 0 && !(c->blocks && n / width == b_max)) working += share[n];
        inside += share[n] * (double)(n % width + n / width);
    }
    theory->throughput = c->service[1] * (1 - idle);
    theory->loss = 1 - theory->throughput / (c->holds ? c->service[0] * working : c->arrival);
    if (c->holds && c->blocks) theory->loss = 0;
    theory->in_system_mean = inside;
    if (c->blocks) theory->latency_mean = inside / theory->throughput;
    return DLAB_OK;
}

static bool drops(const dlab_flow_control_stage *s)
{
    return s->mode == DLAB_FLOW_CONTROL_DROP_NEWEST || s->mode == DLAB_FLOW_CONTROL_DROP_OLDEST;
}

/* Whether the stage accepts every item, without a limit. */
static bool is_open(const dlab_flow_control_stage *s)
{
    return s->mode == DLAB_FLOW_CONTROL_PUSH || (s->buffer < 0 && s->mode <= DLAB_FLOW_CONTROL_DROP_OLDEST);
}

/* Items per second that the servers can do. */
static double capacity_of(const dlab_flow_control_stage *s, const dlab_pool *pool)
{
    const double trip = s->mode == DLAB_FLOW_CONTROL_PULL ? s->rtt : 0;
    return (double)s->servers / (dlab_distribution_mean(&s->service, pool) + trip);
}

/* Items per second that flow control lets through to a stage; NaN where no closed form is known. */
static double ceiling_of(const dlab_flow_control *pipeline, const dlab_flow_control_stage *s, double size,
                         double bottleneck)
{
    const double unit = s->credit_unit == DLAB_FLOW_CONTROL_IN_BYTES ? size : 1;
    double credits = (double)pipeline->streams * ceil((double)s->credits / unit);
    if (s->shared_credits > 0) credits = fmin(credits, ceil((double)s->shared_credits / unit));
    if (s->mode == DLAB_FLOW_CONTROL_CREDITS) return credits / s->rtt;
    if (s->mode != DLAB_FLOW_CONTROL_REQUEST_N) return INFINITY;
    /* Portions are no limit as long as the rest of the credit lasts for a round trip. */
    const double rest = (1 - s->replenish) * credits - (double)pipeline->streams;
    return rest / s->rtt > bottleneck ? INFINITY : NAN;
}

static void constant_theory(const dlab_flow_control *pipeline, const dlab_flow_control_stage *stages,
                            size_t count, dlab_ctx *ctx, dlab_flow_control_theory *theory)
{
    const double size = dlab_distribution_mean(&pipeline->item_size, ctx->pool);
    double lowest = pipeline->workload.arrival_rate;
    bool loses = pipeline->when_blocked == DLAB_FLOW_CONTROL_SOURCE_REFUSE;
    for (size_t i = 0; i < count; i++) {
        const dlab_flow_control_stage *s = &stages[i];
        lowest = fmin(lowest, capacity_of(s, ctx->pool));
        loses |= drops(s);
    }
    for (size_t i = 0; i < count; i++) {
        const dlab_flow_control_stage *s = &stages[i];
        const double ceiling = ceiling_of(pipeline, s, size, lowest);
        /* Where items are lost, a server stays busy only if enough of them wait. */
        const bool waits = s->buffer < 0 || s->buffer >= s->servers;
        const bool buffered = s->mode <= DLAB_FLOW_CONTROL_DROP_OLDEST;
        if (isnan(ceiling) || (loses && !(buffered && waits))) return;
        lowest = fmin(lowest, ceiling);
    }
    theory->throughput = lowest;
    theory->loss = loses ? 1 - lowest / pipeline->workload.arrival_rate : 0;
}

/* The pipeline is divided into sections, each beginning at the source or at a stage that is open or drops. A
 * section passes what its slowest stage does, and it can be overloaded only if the queue at its start has no
 * limit. */
double dlab_flow_control_load(const dlab_flow_control *pipeline, const dlab_pool *pool)
{
    const dlab_ref given = pipeline->per_stage;
    const dlab_flow_control_stage *rows = given.count > 0 ? pool->tables[given.table].rows : &pipeline->stage;
    const uint32_t count = given.count > 0 ? given.count : (uint32_t)pipeline->stages;
    const double size = dlab_distribution_mean(&pipeline->item_size, pool);
    double worst = 0, rate = dlab_workload_mean_rate(&pipeline->workload), capacity = INFINITY;
    bool endless = pipeline->when_blocked == DLAB_FLOW_CONTROL_SOURCE_WAIT;
    for (uint32_t i = 0; i <= count; i++) {
        const dlab_flow_control_stage *s = i == count        ? NULL
                                           : given.count > 0 ? &rows[given.first + i]
                                                             : rows;
        if (s == NULL || is_open(s) || drops(s)) {
            if (endless) worst = fmax(worst, rate / capacity);
            rate = fmin(rate, capacity);
            capacity = INFINITY;
            endless = s != NULL && is_open(s);
        }
        if (s == NULL) break;
        capacity = fmin(capacity, capacity_of(s, pool));
        capacity = fmin(capacity, ceiling_of(pipeline, s, size, capacity));
    }
    return worst;
}

/* Stages without limits, one after the other. */
static void tandem_theory(const dlab_flow_control *pipeline, const dlab_flow_control_stage *stages,
                          size_t count, dlab_ctx *ctx, dlab_flow_control_theory *theory)
{
    const double arrival = pipeline->workload.arrival_rate;
    double latency = 0;
    for (size_t i = 0; i < count; i++) {
        const dlab_flow_control_stage *s = &stages[i];
        const double mu = 1 / dlab_distribution_mean(&s->service, ctx->pool);
        latency +=
            dlab_mmc(arrival, mu, s->servers).latency + (s->mode == DLAB_FLOW_CONTROL_BLOCK ? 0 : s->rtt / 2);
    }
    if (isinf(latency)) return;
    *theory = (dlab_flow_control_theory){ arrival, 0, latency, arrival * latency };
}

/* One stage with a limit; a source that pauses holds one item more. */
static void single_theory(const dlab_flow_control *pipeline, const dlab_flow_control_stage *s, dlab_ctx *ctx,
                          dlab_flow_control_theory *theory)
{
    const double arrival = pipeline->workload.arrival_rate,
                 mu = 1 / dlab_distribution_mean(&s->service, ctx->pool);
    const bool holds = !drops(s) && pipeline->when_blocked == DLAB_FLOW_CONTROL_SOURCE_PAUSE;
    const double trip = drops(s) ? s->rtt / 2 : 0;
    const dlab_queue q = dlab_mmck(arrival, mu, s->servers, s->servers + s->buffer + holds);
    *theory =
        (dlab_flow_control_theory){ q.throughput, holds ? 0 : q.loss, NAN, q.in_system + arrival * trip };
    if (s->mode != DLAB_FLOW_CONTROL_DROP_OLDEST) theory->latency_mean = q.in_system / q.throughput + trip;
}

static int pair_theory(const dlab_flow_control *pipeline, const dlab_flow_control_stage *s, dlab_ctx *ctx,
                       dlab_flow_control_theory *theory)
{
    const double arrival = pipeline->workload.arrival_rate;
    const double trip = (drops(&s[0]) ? s[0].rtt / 2 : 0) + (drops(&s[1]) ? s[1].rtt / 2 : 0);
    dlab_flow_control_chain chain = { .arrival = arrival,
                                      .buffer = { s[0].buffer, s[1].buffer },
                                      .blocks = !drops(&s[1]),
                                      .holds = !drops(&s[0]) &&
                                               pipeline->when_blocked == DLAB_FLOW_CONTROL_SOURCE_PAUSE };
    for (int i = 0; i < 2; i++) chain.service[i] = 1 / dlab_distribution_mean(&s[i].service, ctx->pool);
    if (dlab_flow_control_chain_solve(&chain, theory, ctx)) return ctx->err.code;
    if (trip > 0) theory->in_system_mean = NAN; /* lost items were on the way too */
    theory->latency_mean += trip;
    if (s[0].mode == DLAB_FLOW_CONTROL_DROP_OLDEST) theory->latency_mean = NAN;
    return DLAB_OK;
}

static bool all_are(const dlab_flow_control *pipeline, const dlab_flow_control_stage *stages, size_t count,
                    int kind)
{
    const dlab_distribution *gap = &pipeline->workload.interarrival;
    bool all = gap->kind == kind && (gap->shift == 0 || kind == DLAB_DIST_CONSTANT);
    for (size_t i = 0; i < count; i++) {
        const dlab_distribution *d = &stages[i].service;
        all &= d->kind == kind && (d->shift == 0 || kind == DLAB_DIST_CONSTANT);
    }
    return all;
}

int dlab_flow_control_exact(const dlab_flow_control *pipeline, dlab_flow_control_theory *theory,
                            dlab_ctx *ctx)
{
    size_t count;
    const dlab_flow_control_stage *stages = dlab_flow_control_stages(pipeline, &count, ctx);
    *theory = (dlab_flow_control_theory){ NAN, NAN, NAN, NAN };
    if (stages == NULL) return ctx->err.code;
    if (!dlab_assume(ctx,
                     pipeline->faults.count == 0 && pipeline->workload.profile == DLAB_PROFILE_STEADY &&
                         isinf(pipeline->memory_limit),
                     NULL, "steady arrivals, no faults and no memory_limit"))
        return DLAB_OK;
    if (!dlab_assume(ctx, pipeline->workload.arrival_times.count == 0, NULL, "no recorded arrival_times"))
        return DLAB_OK;
    if (all_are(pipeline, stages, count, DLAB_DIST_CONSTANT)) {
        dlab_explain_nan(ctx, "latency in_system", "exponential times");
        dlab_explain_nan(ctx, NULL,
                         "with constant times that items are lost only at buffers that keep the servers "
                         "busy, and that requested portions last for a round trip");
    }
    if (all_are(pipeline, stages, count, DLAB_DIST_CONSTANT))
        constant_theory(pipeline, stages, count, ctx, theory);
    if (!dlab_assume(ctx, all_are(pipeline, stages, count, DLAB_DIST_EXPONENTIAL), NULL,
                     "that arrivals and service times are all exponential or all constant"))
        return DLAB_OK;
    dlab_explain_nan(
        ctx, NULL,
        "stable stages without limits, or a source that does not wait and one limited stage or two of one "
        "server (for latency and in_system_mean: no drop_oldest, no losses at the second)");
    bool open = true, limited = true;
    for (size_t i = 0; i < count; i++) {
        open &= is_open(&stages[i]);
        limited &= !is_open(&stages[i]) && stages[i].mode <= DLAB_FLOW_CONTROL_DROP_OLDEST;
    }
    if (open) tandem_theory(pipeline, stages, count, ctx, theory);
    /* A source whose items wait has an endless queue: no finite chain. */
    if (!limited || (!drops(&stages[0]) && pipeline->when_blocked == DLAB_FLOW_CONTROL_SOURCE_WAIT))
        return DLAB_OK;
    if (count == 1) single_theory(pipeline, stages, ctx, theory);
    if (count == 2 && stages[0].servers == 1 && stages[1].servers == 1)
        return pair_theory(pipeline, stages, ctx, theory);
    return DLAB_OK;
}
