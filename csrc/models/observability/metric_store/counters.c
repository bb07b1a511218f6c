/* Counters and what a query makes of them. Each server counts Poisson requests, starts again at 0 when it
 * restarts, and is scraped at an offset of its own. rate() follows Prometheus 3 (promql/functions.go). */
#include "models/observability/metric_store/metric_store.h"
#include "engine/frame/ratio.h"

enum { DAY = 86400, NORMAL_FROM = 64 };

typedef struct series {
    dlab_metric_store_sample *samples;
    double *total; /* the values with resets taken out */
    size_t n;
    double from, to; /* the time in which it was scraped */
    double true_rate;
} series;

/* A Poisson number; for a large mean, a rounded normal one. */
static double requests(dlab_rng *rng, double mean)
{
    if (mean > NORMAL_FROM) return fmax(0, floor(mean + sqrt(mean) * dlab_rng_normal(rng) + 0.5));
    double n = 0;
    while ((mean -= dlab_rng_exponential(rng)) > 0) n++;
    return n;
}

/* The expected requests between two times. The burst begins halfway through the scrapes. */
static double expected(const dlab_metric_store *p, double from, double to)
{
    const double begin = (double)p->scrapes * p->scrape_interval / 2;
    const double burst = fmax(0, fmin(to, begin + p->burst_duration) - fmax(from, begin));
    return p->counter_rate * (to - from + (p->burst_factor - 1) * burst);
}

static int scrape(dlab_metric_store_run *r, series *s, uint64_t server)
{
    const dlab_metric_store *p = r->p;
    dlab_rng rng, lifetime;
    dlab_stream(r->ctx, &rng, dlab_purpose_of("observability.tsdb.scrapes"), server);
    dlab_stream(r->ctx, &lifetime, dlab_purpose_of("observability.tsdb.resets"), server);
    const double offset = floor(dlab_rng_unit(&rng) * p->scrape_interval * 1e3);
    const double age = p->reset_rate > 0 ? fmin(DAY, dlab_rng_exponential(&lifetime) / p->reset_rate) : DAY;
    double reset = p->reset_rate > 0 ? dlab_rng_exponential(&lifetime) / p->reset_rate : INFINITY;
    double now = 0, value = requests(&rng, p->counter_rate * age), served = 0;
    s->n = 0;
    for (int64_t i = 0; i < p->scrapes; i++) {
        const double late = p->scrape_jitter * dlab_rng_unit(&rng);
        const double time = floor(offset + 1e3 * ((double)i * p->scrape_interval + late) + 0.5) / 1e3;
        while (reset < time) {
            served += requests(&rng, expected(p, now, reset));
            value = 0;
            now = reset;
            reset += dlab_rng_exponential(&lifetime) / p->reset_rate;
            if (dlab_step(r->ctx, 1)) return r->ctx->err.code;
        }
        const double more = requests(&rng, expected(p, now, time));
        value += more;
        served += more;
        now = time;
        if (dlab_rng_unit(&rng) >= p->scrape_loss)
            s->samples[s->n++] = (dlab_metric_store_sample){ time, value };
        if (dlab_step(r->ctx, 1)) return r->ctx->err.code;
    }
    s->from = 0;
    s->to = (double)p->scrapes * p->scrape_interval;
    s->true_rate = served / now;
    return DLAB_OK;
}

/* rate() over the samples first .. end - 1, which lie in (time - window, time]; NaN if they are fewer than 2.
 * The increase is extended to an edge that is less than 1.1 steps away, otherwise by half a step, and never
 * back beyond the time at which the counter would have been 0. */
static double rate_of(const series *s, size_t first, size_t end, double time, double window)
{
    if (end < first + 2) return NAN;
    const dlab_metric_store_sample *a = &s->samples[first], *b = &s->samples[end - 1];
    const double increase = s->total[end - 1] - s->total[first], sampled = b->time - a->time;
    const double step = sampled / (double)(end - first - 1);
    double before = a->time - (time - window), after = time - b->time;
    if (before >= 1.1 * step) before = step / 2;
    if (after >= 1.1 * step) after = step / 2;
    if (increase > 0) before = fmin(before, sampled * a->value / increase);
    return increase * (sampled + fmax(0, before) + after) / sampled / window;
}

/* The first sample after this time, from number i on. The allowance is for rounding: times are whole ms. */
static size_t first_after(const series *s, size_t i, double time)
{
    while (i < s->n && s->samples[i].time <= time + 1e-4) i++;
    return i;
}

/* A dashboard evaluates rate() once in each scrape interval, from the first full window on. */
static int query(dlab_metric_store_run *r, const series *s)
{
    const dlab_metric_store *p = r->p;
    size_t first = 0, end = 0;
    for (double k = 0, time; (time = s->from + p->rate_window + k * p->scrape_interval) <= s->to + 1e-4;
         k++) {
        first = first_after(s, first, time - p->rate_window);
        end = first_after(s, end, time);
        const double rate = rate_of(s, first, end, time, p->rate_window);
        dlab_ratio_add(&r->m->rate_missing, isnan(rate), 1);
        if (dlab_step(r->ctx, 1)) return r->ctx->err.code;
        if (isnan(rate)) continue;
        const dlab_metric_store_sample *a = &s->samples[first], *b = &s->samples[end - 1];
        dlab_ratio_add(&r->m->shown_rate, rate, 1);
        dlab_ratio_add(&r->m->naive_rate, (b->value - a->value) / (b->time - a->time), 1);
        r->negative_rate |= rate < 0;
    }
    return DLAB_OK;
}

/* The highest rate between neighbours, if only the last sample of each interval is kept; interval 0: all. */
static double peak_rate(const series *s, double interval)
{
    double peak = NAN;
    size_t kept = s->n;
    for (size_t i = 0; i < s->n; i++) {
        const double time = s->samples[i].time;
        if (interval > 0 &&
            (i + 1 == s->n || floor(time / interval) == floor(s->samples[i + 1].time / interval)))
            continue;
        if (kept < s->n) peak = fmax(peak, (s->total[i] - s->total[kept]) / (time - s->samples[kept].time));
        kept = i;
    }
    return peak;
}

static int store(dlab_metric_store_run *r, series *s, int64_t server)
{
    double lost = 0;
    for (size_t i = 0, first = 0; i < s->n; i++) {
        const dlab_metric_store_sample *at = &s->samples[i];
        if (i > 0 && at->value < at[-1].value && !r->ignores_resets) lost += at[-1].value;
        s->total[i] = i > 0 && !r->ignores_resets ? fmax(s->total[i - 1], at->value + lost) : at->value;
        if (i % DLAB_METRIC_STORE_CHUNK == 0) {
            const size_t n = s->n - i < DLAB_METRIC_STORE_CHUNK ? s->n - i : DLAB_METRIC_STORE_CHUNK;
            const size_t bytes = dlab_metric_store_compress(at, n);
            r->chunk_differs |= bytes == 0;
            dlab_ratio_add(&r->m->encoded_bytes, (double)bytes / (double)n, (double)n);
            if (dlab_step(r->ctx, n / 4)) return r->ctx->err.code;
        }
        const bool shown = dlab_recording(r->ctx) && server == 0 && i > 0;
        if (!dlab_wants(r->ctx, DLAB_METRIC_STORE_SCRAPES_TABLE) && !shown) continue;
        first = first_after(s, first, at->time - r->p->rate_window);
        const dlab_metric_store_scrape_row row = { server, at->time, at->value,
                                                   rate_of(s, first, i + 1, at->time, r->p->rate_window) };
        if (shown) dlab_metric_store_show_counter(r, at, s->from, row.rate);
        if (dlab_emit(r->ctx, DLAB_METRIC_STORE_SCRAPES_TABLE, &row)) return r->ctx->err.code;
    }
    r->m->peak_rate = fmax(r->m->peak_rate, peak_rate(s, 0));
    if (r->p->rollup > 0) r->m->rollup_peak_rate = fmax(r->m->rollup_peak_rate, peak_rate(s, r->p->rollup));
    return DLAB_OK;
}

/* A recording rule adds up the latest samples of all servers at the end of each scrape interval. The total of
 * `sum` gets the servers' own totals, which is what a query sees if it takes rate() first. */
static int add_to_sum(dlab_metric_store_run *r, series *sum, const series *s, int64_t server)
{
    const double interval = r->p->scrape_interval;
    for (size_t k = 0, end = 0; k < sum->n; k++) {
        sum->samples[k].time = (double)(k + 1) * interval;
        end = first_after(s, end, sum->samples[k].time);
        if (dlab_step(r->ctx, k % 8 == 0 && r->p->query_order == DLAB_METRIC_STORE_SUM_FIRST))
            return r->ctx->err.code;
        if (end == 0) continue;
        sum->samples[k].value += s->samples[end - 1].value;
        sum->total[k] += s->total[end - 1] - s->total[0];
    }
    for (size_t i = 0; i < s->n && dlab_metric_store_shows_samples(r); i++)
        dlab_metric_store_show_sample(r, server, (int64_t)((s->samples[i].time - 1e-4) / interval),
                                      s->samples[i], i > 0 ? s->total[i] - s->total[i - 1] : NAN,
                                      i > 0 && s->samples[i].value < s->samples[i - 1].value);
    return DLAB_OK;
}

/* rate() treats the sum like any counter: if it falls, all that is left of it counts as new. */
static int read_sum(dlab_metric_store_run *r, series *sum)
{
    const bool sum_first = r->p->query_order == DLAB_METRIC_STORE_SUM_FIRST;
    for (size_t k = 0; k < sum->n; k++) {
        const dlab_metric_store_sample *at = &sum->samples[k];
        const bool fell = k > 0 && at->value < at[-1].value;
        if (sum_first && k > 0)
            sum->total[k] = sum->total[k - 1] + at->value - (fell && !r->ignores_resets ? 0 : at[-1].value);
        if (dlab_metric_store_shows_samples(r))
            dlab_metric_store_show_sample(r, -1, (int64_t)k, *at,
                                          k > 0 ? sum->total[k] - sum->total[k - 1] : NAN, fell);
    }
    if (!sum_first || query(r, sum)) return r->ctx->err.code;
    r->m->shown_rate.num /= (double)r->p->servers;
    r->m->naive_rate.num /= (double)r->p->servers;
    return DLAB_OK;
}

int dlab_metric_store_counters(dlab_metric_store_run *r)
{
    const dlab_metric_store *p = r->p;
    dlab_metric_store_metrics *m = r->m;
    const bool given = p->counter_samples.count > 0;
    const size_t most = given ? p->counter_samples.count : (size_t)p->scrapes;
    const int64_t servers = given ? 1 : p->servers;
    series s = { .samples = dlab_alloc(r->ctx, most, sizeof *s.samples) };
    if (s.samples == NULL || (s.total = dlab_alloc(r->ctx, most, sizeof *s.total)) == NULL)
        return r->ctx->err.code;
    if (given) {
        for (; s.n < most; s.n++)
            s.samples[s.n] =
                DLAB_METRIC_STORE_ROWS(dlab_metric_store_sample, r->ctx->pool, p->counter_samples)[s.n];
        s.from = s.samples[0].time;
        s.to = s.samples[most - 1].time;
    }
    const bool sum_first = !given && p->query_order == DLAB_METRIC_STORE_SUM_FIRST;
    series sum = { .n = sum_first || dlab_metric_store_shows_samples(r) ? most : 0,
                   .to = (double)most * p->scrape_interval };
    if (sum.n > 0 && ((sum.samples = dlab_alloc(r->ctx, most, sizeof *sum.samples)) == NULL ||
                      (sum.total = dlab_alloc(r->ctx, most, sizeof *sum.total)) == NULL))
        return r->ctx->err.code;
    double truth = 0;
    m->peak_rate = m->rollup_peak_rate = NAN;
    for (int64_t i = 0; i < servers; i++) {
        if ((!given && scrape(r, &s, (uint64_t)i)) || store(r, &s, i) || (!sum_first && query(r, &s)) ||
            add_to_sum(r, &sum, &s, i))
            return r->ctx->err.code;
        truth += s.true_rate / (double)servers;
    }
    if (sum.n > 0 && read_sum(r, &sum)) return r->ctx->err.code;
    m->rate_error = truth > 0 ? dlab_ratio_value(m->shown_rate) / truth - 1 : NAN;
    return DLAB_OK;
}
