/* The series in memory, as expected values. A pod exports a label set from the first request that has it
 * until the pod is replaced. Its series then stay in memory until a block that holds their last sample is
 * cut: Prometheus 3 (tsdb/head.go) cuts the oldest block when the head spans one and a half. At the limit,
 * new series are refused, and offered again with each scrape. */
#include <distlab/real.h>

#include "models/observability/metric_store/metric_store.h"
#include "engine/containers/bisect.h"
#include "engine/frame/ratio.h"

enum { CLASSES_MAX = 1024, ROWS = 240, HALVINGS = 50, BUCKET_BYTES = 8 };

/* Classes of about equally likely label sets. `sets` is their number, and `miss` the logarithm of the
 * probability that a request does not have a given one. */
typedef struct popularity {
    double sets[CLASSES_MAX], miss[CLASSES_MAX], total;
    int n;
} popularity;

/* Users are grouped by rank, in classes 4 % wide. Those behind rank `kept` share one label value. */
static popularity *popularity_of(const dlab_metric_store *p, int64_t kept, dlab_ctx *ctx)
{
    popularity *c = dlab_alloc(ctx, 1, sizeof *c);
    if (c == NULL) return NULL;
    double targets, sum = 0, rest = 0;
    const double sets = dlab_metric_store_label_sets(p, ctx->pool, &targets);
    const int64_t users = p->users > 0 ? p->users : 1;
    for (int64_t first = 1, last; first <= users; first = last + 1) {
        const int64_t end = first <= kept && kept < users ? kept : users;
        last = p->zipf > 0 && first + first / 25 < end ? first + first / 25 : end;
        const double n = (double)(last - first + 1),
                     weight = dlab_pow(0.5 * (double)(first + last), -p->zipf);
        sum += n * weight;
        if (first > kept) {
            rest += n * weight;
            continue;
        }
        c->sets[c->n] = n * sets;
        c->miss[c->n++] = weight;
    }
    if (rest > 0) {
        c->sets[c->n] = sets;
        c->miss[c->n++] = rest;
    }
    for (int i = 0; i < c->n; i++) {
        c->miss[i] = dlab_log1p(-fmin(1, c->miss[i] / sum / sets));
        c->total += c->sets[i];
    }
    return c;
}

/* Occupancy: n (1 - (1 - 1/n)^m) for each class. */
static double occupied(const popularity *c, double requests)
{
    double sum = 0;
    for (int i = 0; requests > 0 && i < c->n; i++) {
        const double x = requests * c->miss[i];
        sum += c->sets[i] * (x > -1e-5 ? -x * (1 + x / 2) : 1 - dlab_exp(x));
    }
    return fmin(sum, requests);
}

double dlab_metric_store_occupancy(const dlab_metric_store *p, dlab_ctx *ctx)
{
    const popularity *c = popularity_of(p, INT64_MAX, ctx);
    return c != NULL ? occupied(c, (double)p->jobs) : NAN;
}

typedef struct head {
    const dlab_metric_store *p;
    const popularity *classes;
    double width, bytes; /* series of a label set; memory of a series */
    double born;         /* when the present pods started */
    double old, recent;  /* dead series that the next cut removes, and those that it leaves */
} head;

static dlab_metric_store_head_row head_at(const head *h, double time)
{
    const double offered = h->width * occupied(h->classes, h->p->arrival_rate * (time - h->born));
    const double dead = h->old + h->recent, active = fmin(offered, fmax(0, h->p->series_limit - dead));
    return (dlab_metric_store_head_row){ time, active, dead, offered - active, (active + dead) * h->bytes };
}

/* When memory passes its limit, between two times without a roll-out or a cut. */
static double time_to_full(const head *h, double low, double high)
{
    DLAB_BISECT(time, low, high, HALVINGS, head_at(h, time).memory > h->p->memory_limit);
    return high;
}

/* The mean number of active series between two times without a roll-out or a cut, by the midpoint rule. */
static double mean_active(const head *h, double from, double to)
{
    enum { PIECES = 4 };
    double sum = 0;
    for (int i = 0; i < PIECES; i++) sum += head_at(h, from + (to - from) * (i + 0.5) / PIECES).active_series;
    return sum / PIECES;
}

/* A query opens every series that lived in its range, and reads the samples that are still kept. */
static double query_time(const dlab_metric_store *p, double active, double numbers_per_second,
                         double retention)
{
    const double range = fmin(p->query_range, retention);
    return active * (1 + range * p->rollout_rate) * p->series_read_time +
           numbers_per_second * range * p->sample_read_time;
}

/* Fill in disk space, cost and query times. A native histogram counts as one counter for each bucket in use,
 * plus its sum and count. */
static void fill_costs(const dlab_metric_store_run *r, double active)
{
    const dlab_metric_store *p = r->p;
    dlab_metric_store_metrics *m = r->m;
    const double numbers = p->metric_type == DLAB_METRIC_STORE_NATIVE ? m->native_buckets + 2 : 1;
    const double encoded = dlab_ratio_value(m->encoded_bytes);
    const double bytes = numbers * (p->bytes_per_sample > 0 ? p->bytes_per_sample : encoded);
    const double rolled = p->rollup > 0 ? active / p->rollup : 0;
    m->ingest_rate = active / p->scrape_interval;
    m->disk_bytes = bytes * (m->ingest_rate * p->retention + rolled * p->rollup_retention);
    m->monthly_cost = active * p->series_price + 1e-9 * m->disk_bytes * p->storage_price;
    m->query_time = query_time(p, active, numbers * m->ingest_rate, p->retention);
    m->rollup_query_time = p->rollup > 0 ? query_time(p, active, numbers * rolled, p->rollup_retention) : NAN;
}

int dlab_metric_store_head(dlab_metric_store_run *r)
{
    const dlab_metric_store *p = r->p;
    dlab_metric_store_metrics *m = r->m;
    head h = { .p = p, .classes = popularity_of(p, p->top_k > 0 ? p->top_k : INT64_MAX, r->ctx) };
    if (h.classes == NULL) return r->ctx->err.code;
    /* A classic histogram has three more series: +Inf, sum and count. */
    h.width = p->metric_type == DLAB_METRIC_STORE_CLASSIC ? r->classic_bounds + 3 : 1;
    h.bytes = p->bytes_per_series +
              (p->metric_type == DLAB_METRIC_STORE_NATIVE ? BUCKET_BYTES * m->native_buckets : 0);
    m->series_bound = h.width * h.classes->total;
    m->time_to_full = NAN;
    double now = 0, area = 0, cut = 1.5 * p->block_duration, rollouts = 1;
    for (int row = 0; row <= ROWS;) {
        const double rollout = p->rollout_rate > 0 ? rollouts / p->rollout_rate : INFINITY;
        const double shown = p->duration * row / ROWS, next = fmin(shown, fmin(cut, rollout));
        const dlab_metric_store_head_row at = head_at(&h, next);
        if (isnan(m->time_to_full) && at.memory > p->memory_limit)
            m->time_to_full = time_to_full(&h, now, next);
        area += (next - now) * mean_active(&h, now, next);
        now = next;
        m->active_series = fmax(m->active_series, at.active_series);
        m->head_series = fmax(m->head_series, at.active_series + at.dead_series);
        m->dropped_series = fmax(m->dropped_series, at.dropped_series);
        m->memory = fmax(m->memory, at.memory);
        const char *event = NULL;
        if (now == shown) {
            if (dlab_emit(r->ctx, DLAB_METRIC_STORE_HEAD_TABLE, &at)) return r->ctx->err.code;
            row++;
        } else if (now == rollout) {
            *(now <= cut - p->block_duration / 2 ? &h.old : &h.recent) += at.active_series;
            h.born = now;
            rollouts++;
            event = "rollout";
        } else {
            event = h.old > 0 ? "cut" : NULL;
            h.old = h.recent;
            h.recent = 0;
            cut += p->block_duration;
        }
        if (dlab_recording(r->ctx)) {
            const dlab_metric_store_head_row after = head_at(&h, now);
            dlab_metric_store_show_head(r, &after, event);
        }
        if (dlab_step(r->ctx, 1 + (uint64_t)h.classes->n / 8)) return r->ctx->err.code;
    }
    if (dlab_recording(r->ctx)) dlab_metric_store_show_scales(r);
    fill_costs(r, area / p->duration);
    return DLAB_OK;
}
