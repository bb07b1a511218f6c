/* What follows from the rates alone: the phases of a run, the bill, and the closed forms. See
 * log_pipeline.h. */
#include <distlab/closed_forms.h>
#include <distlab/numerics.h>
#include <distlab/real.h>

#include "models/observability/log_pipeline/log_pipeline.h"

static const double DAY = 86400, GIGABYTE = 1e9, DAYS_PER_MONTH = 30;

size_t dlab_log_pipeline_phases(const dlab_log_pipeline_params *p)
{
    return p->feed.count > 0 ? p->feed.count : 3;
}

dlab_log_pipeline_phase dlab_log_pipeline_phase_at(const dlab_log_pipeline_params *p, const dlab_pool *pool,
                                                   size_t i)
{
    const double hosts = (double)p->hosts;
    if (p->feed.count == 0) {
        const double edges[] = { 0, fmin(p->incident_start, p->duration),
                                 fmin(p->incident_start + p->incident_length, p->duration), p->duration };
        return (dlab_log_pipeline_phase){ edges[i], edges[i + 1], p->traffic / hosts,
                                          i == 1 ? p->incident_error_ratio : p->error_ratio, i == 1 };
    }
    const dlab_log_pipeline_rates *first =
        (const dlab_log_pipeline_rates *)pool->tables[p->feed.table].rows + p->feed.first;
    const dlab_log_pipeline_rates *row = first + i;
    const double begin = row->time - first->time;
    const double end =
        i + 1 < p->feed.count ? row[1].time - first->time : begin + (i > 0 ? row->time - row[-1].time : 1);
    /* Requests fail later than they arrive, so a row can have more failures than arrivals. */
    const double rate = fmax(row->offered, row->failures), ratio = rate > 0 ? row->failures / rate : 0;
    return (dlab_log_pipeline_phase){ begin, end, rate / hosts, ratio, ratio > p->error_ratio };
}

double dlab_log_pipeline_length(const dlab_log_pipeline_params *p, const dlab_pool *pool)
{
    return dlab_log_pipeline_phase_at(p, pool, dlab_log_pipeline_phases(p) - 1).end;
}

double dlab_log_pipeline_requests(const dlab_log_pipeline_params *p, const dlab_pool *pool)
{
    double requests = 0;
    for (size_t i = 0; i < dlab_log_pipeline_phases(p); i++) {
        const dlab_log_pipeline_phase phase = dlab_log_pipeline_phase_at(p, pool, i);
        requests += phase.rate * (phase.end - phase.begin);
    }
    return requests;
}

/* The share of requests within their key's quota: E min(N, q) = mean P(N < q) + q P(N > q) for Poisson N. */
static double within_quota(const dlab_log_pipeline_params *p, double rate)
{
    double total = 0, within = 0;
    for (int64_t k = 1; k <= p->log_keys; k++) total += dlab_pow((double)k, -p->zipf);
    for (int64_t k = 1; k <= p->log_keys; k++) {
        const double mean = rate * dlab_pow((double)k, -p->zipf) / total;
        within += mean * dlab_poisson_cdf(p->key_quota - 1, mean) +
                  (double)p->key_quota * dlab_poisson_tail(p->key_quota, mean);
    }
    return within / rate;
}

/* Expected numbers for one host. */
typedef struct expected {
    double written, kept, failed, whole, partial, requests, drifted;
} expected;

static int add_phase(const dlab_log_pipeline_params *p, dlab_log_pipeline_phase phase, expected *e,
                     dlab_ctx *ctx)
{
    const double drift = p->schema_drift, own = p->drifted_error_ratio;
    const double ratio = own >= 0 ? (1 - drift) * phase.error_ratio + drift * own : phase.error_ratio;
    const double requests = phase.rate * (phase.end - phase.begin), failed = requests * ratio;
    if (requests <= 0) return DLAB_OK;
    const bool by_key = p->sample_by == LOG_PIPELINE_BY_KEY, by_line = p->sample_by == LOG_PIPELINE_BY_LINE;
    const double keep = p->keep_share + (by_key ? (1 - p->keep_share) * within_quota(p, phase.rate) : 0);
    const double keep_failed = p->sample_by == LOG_PIPELINE_BY_RESULT ? 1 : keep;
    const double good_lines = (requests - failed) * (double)p->request_lines;
    const double lines = (double)(p->request_lines + p->error_lines);
    const double whole = by_line ? dlab_pow(keep, lines) : keep_failed;
    e->written += good_lines + failed * lines;
    e->kept += good_lines * keep + failed * lines * keep_failed;
    e->requests += requests;
    if (own >= 0)
        e->drifted +=
            requests * drift * ((1 - own) * (double)p->request_lines * keep + own * lines * keep_failed);
    e->failed += failed;
    e->whole += failed * whole;
    e->partial += by_line ? failed * fmax(0, 1 - whole - dlab_pow(1 - keep, lines)) : 0;
    return dlab_step(ctx, by_key ? (uint64_t)p->log_keys : 1);
}

static int add_run(const dlab_log_pipeline_params *p, expected *e, dlab_ctx *ctx)
{
    for (size_t i = 0; i < dlab_log_pipeline_phases(p); i++)
        if (add_phase(p, dlab_log_pipeline_phase_at(p, ctx->pool, i), e, ctx)) return ctx->err.code;
    return DLAB_OK;
}

/* The share of the kept lines that have the changed schema. */
static double drifted_share(const dlab_log_pipeline_params *p, const expected *e)
{
    return p->drifted_error_ratio >= 0 && e->kept > 0 ? fmin(1, e->drifted / e->kept) : p->schema_drift;
}

/* What a layout needs for each byte of logs: bytes stored, bytes read by a query, and the price to build. */
typedef struct layout {
    double stored, read, price;
} layout;

static layout layout_of(const dlab_log_pipeline_params *p, int32_t kind)
{
    if (kind == LOG_PIPELINE_INDEX) /* where the index does not help, the planner scans */
        return (layout){ 1 + p->index_overhead, fmin(1, p->match_share * p->index_penalty), p->index_price };
    if (kind == LOG_PIPELINE_COLUMNS)
        return (layout){ 1 / p->column_compression, p->column_share / p->column_compression,
                         p->column_price };
    return (layout){ 1, 1, 0 };
}

int dlab_log_pipeline_price(const dlab_log_pipeline_params *p, dlab_log_pipeline_bill *bill, dlab_ctx *ctx)
{
    expected e = { 0 };
    const dlab_log_pipeline_phase healthy = { 0, 1, p->traffic / (double)p->hosts, p->error_ratio, false };
    if (p->feed.count > 0 ? add_run(p, &e, ctx) : add_phase(p, healthy, &e, ctx)) return ctx->err.code;
    const double length = p->feed.count > 0 ? dlab_log_pipeline_length(p, ctx->pool) : 1;
    const double accepted = p->schema_enforced ? 1 - drifted_share(p, &e) : 1;
    const double lines = e.kept / length * (double)p->hosts * accepted, flow = lines * p->line_size;
    const double searched = flow * fmin(p->query_span, p->retention);
    const layout chosen = layout_of(p, p->store_layout), scan = layout_of(p, LOG_PIPELINE_SCAN);
    const double keeping = flow * p->retention / GIGABYTE * p->storage_price / DAYS_PER_MONTH;
    const double building = flow * DAY / GIGABYTE * chosen.price;
    const double query = searched / GIGABYTE * p->scan_price;
    const double extra = keeping * (chosen.stored - scan.stored) + building;
    const double saved = query * (scan.read - chosen.read);
    *bill = (dlab_log_pipeline_bill){
        .bytes_per_day = flow * DAY,
        .stored_bytes = flow * p->retention * chosen.stored,
        .query_time = searched * chosen.read / p->scan_rate,
        .daily_cost = keeping * chosen.stored + building + p->queries_per_day * query * chosen.read,
        .break_even_queries = saved > 0 ? fmax(0, extra / saved) : NAN,
        .leaks_per_day = lines * DAY * p->pii_share * (1 - p->detector_recall),
    };
    return DLAB_OK;
}

/* Single lines on a socket form an M/D/1/K queue. It starts empty, so the run must be much longer than the
 * K^2 arrivals that it may need to settle. */
static double steady_loss(const dlab_log_pipeline_params *p, const expected *e)
{
    const double places = floor(p->agent_buffer / p->line_size);
    const bool single = p->request_lines == 1 && (p->error_lines == 0 || e->failed == 0);
    const bool poisson = p->feed.count == 0 &&
                         (p->sample_by == LOG_PIPELINE_BY_REQUEST || p->sample_by == LOG_PIPELINE_BY_LINE);
    if (p->log_source != LOG_PIPELINE_SOCKET || !single || !poisson || isfinite(p->backend_down_at) ||
        p->faults.count > 0 || e->kept < 200 * places * places)
        return NAN;
    return dlab_md1k(e->kept / p->duration, p->line_size / p->agent_bandwidth, (int64_t)places).loss;
}

/* Whether the agents send all lines that are kept, in every phase. */
static bool keeps_up(const dlab_log_pipeline_params *p, dlab_ctx *ctx)
{
    for (size_t i = 0; i < dlab_log_pipeline_phases(p); i++) {
        const dlab_log_pipeline_phase phase = dlab_log_pipeline_phase_at(p, ctx->pool, i);
        expected e = { 0 };
        if (add_phase(p, phase, &e, ctx) ||
            e.kept * p->line_size > p->agent_bandwidth * (phase.end - phase.begin))
            return false;
    }
    return !isfinite(p->backend_down_at) && p->faults.count == 0;
}

const char *const dlab_log_pipeline_theory_columns[] = { "kept_line_share",
                                                         "errors_whole",
                                                         "errors_partial",
                                                         "error_captured",
                                                         "lost_line_share",
                                                         "parse_failures",
                                                         "silent_misses",
                                                         "leak_share",
                                                         "detector_precision",
                                                         "failed_share",
                                                         NULL };

int dlab_log_pipeline_theory(const dlab_log_pipeline_params *p, double *values, dlab_ctx *ctx)
{
    expected e = { 0 };
    if (add_run(p, &e, ctx)) return ctx->err.code;
    /* Quotas hold for whole seconds at one rate, and make the requests that are kept depend on each other. */
    const bool by_key = p->sample_by == LOG_PIPELINE_BY_KEY;
    bool known = true;
    for (size_t i = 0; by_key && i < dlab_log_pipeline_phases(p); i++) {
        const double end = dlab_log_pipeline_phase_at(p, ctx->pool, i).end;
        known &= end == floor(end);
    }
    dlab_assume(ctx, known, "kept_line_share errors_whole",
                "that with quotas by key the rate changes only at whole seconds");
    dlab_explain_nan(ctx, "kept_line_share errors_whole errors_partial",
                     "that lines are written, and for errors that requests fail");
    dlab_explain_nan(ctx, "failed_share", "that there are requests");
    dlab_explain_nan(ctx, "error_captured", "no quotas by key");
    dlab_explain_nan(ctx, "lost_line_share",
                     "an M/D/1/K queue: single lines on a socket, sampled at random, a backend that stays "
                     "up, no faults, and a run that is long against the buffer");
    dlab_explain_nan(ctx, "detector_precision", "that the detector reports something");
    const bool even = p->drifted_error_ratio < 0 || p->schema_drift == 0 || keeps_up(p, ctx);
    dlab_explain_nan(
        ctx, "parse_failures silent_misses",
        "that with drifted_error_ratio all lines are delivered: enough bandwidth, a backend that "
        "stays up, and no faults");
    const double drifted = even ? drifted_share(p, &e) : NAN;
    const double hits = p->pii_share * p->detector_recall;
    const double theory[] = { known ? e.kept / e.written : NAN,
                              known ? e.whole / e.failed : NAN,
                              e.partial / e.failed,
                              by_key ? NAN : -expm1(-e.whole),
                              steady_loss(p, &e),
                              p->schema_enforced ? drifted : 0,
                              p->schema_enforced ? 0 : drifted,
                              p->pii_share * (1 - p->detector_recall),
                              hits / (hits + (1 - p->pii_share) * (1 - p->detector_specificity)),
                              e.failed / e.requests };
    for (size_t k = 0; k < sizeof theory / sizeof theory[0]; k++) values[k] = theory[k];
    return ctx->err.code;
}
