/* What a scene shows of monitoring: the latencies that each server has recorded in the current window, and
 * their last reports or the sum of those. The bars count the same values as the sketches, in buckets of their
 * own. */
#include <math.h>

#include "components/fault_timeline/fault_timeline.h"
#include "engine/containers/sort.h"
#include "models/queueing/quantile_pipeline/internal.h"

enum { DASHBOARD, FIRST_SERVER };
enum { BUCKETS = 7 };

static inline bool is_sooner(const dlab_traffic_reply *a, const dlab_traffic_reply *b)
{
    return a->time < b->time;
}
DLAB_DEFINE_SORT(sort_replies, dlab_traffic_reply, is_sooner);

typedef struct histograms {
    dlab_scene *scene;
    uint32_t servers;
    double bounds[BUCKETS]; /* s; the last bucket has no bound */
    int64_t (*counts)[BUCKETS];
    int64_t *filled; /* values of each server */
    dlab_fault_cursor faults;
} histograms;

static void put_bar(const histograms *h, int64_t time, uint32_t actor, int k, int64_t count)
{
    dlab_scene_put(h->scene, time, DLAB_PLACE("histogram", actor), k, "bucket count=%lld bound=%g last=%d",
                   (long long)count, h->bounds[k], k == BUCKETS - 1);
}

static void empty_server(histograms *h, int64_t time, uint32_t server)
{
    for (int k = 0; k < BUCKETS; k++) put_bar(h, time, FIRST_SERVER + server, k, h->counts[server][k] = 0);
    h->filled[server] = 0;
}

static void pass_crashes(histograms *h, int64_t before)
{
    for (dlab_fault_change c; dlab_cursor_next(&h->faults, before - 1, &c);) {
        if (c.kind != DLAB_FAULT_CRASH || !c.begins || h->filled[c.node] == 0) continue;
        dlab_scene_event(h->scene, c.time, FIRST_SERVER + c.node, DLAB_NOBODY, "forgets values=%lld",
                         (long long)h->filled[c.node]);
        empty_server(h, c.time, c.node);
    }
}

static void add_reports(histograms *h, int64_t time)
{
    int64_t sums[BUCKETS] = { 0 };
    pass_crashes(h, time);
    for (uint32_t server = 0; server < h->servers; server++) {
        if (h->filled[server] == 0) continue;
        for (int k = 0; k < BUCKETS; k++) sums[k] += h->counts[server][k];
        empty_server(h, time, server);
    }
    for (int k = 0; k < BUCKETS; k++) put_bar(h, time, DASHBOARD, k, sums[k]);
}

/* Count a latency and, with an interval, those that `corrected` adds for it. */
static void count_reply(histograms *h, const dlab_traffic_reply *r, int64_t interval)
{
    int64_t rest = r->latency;
    do {
        int k = 0;
        while (k < BUCKETS - 1 && dlab_seconds(rest) > h->bounds[k]) k++;
        put_bar(h, r->time, FIRST_SERVER + r->server, k, ++h->counts[r->server][k]);
        h->filled[r->server]++;
    } while (interval > 0 && (rest -= interval) >= interval);
}

/* Without a plan no timeline records the freezes, so they are recorded here as it would. */
static void show_freezes(const dlab_traffic *t, bool planned, dlab_scene *s)
{
    const dlab_freezes f = dlab_freezes_of(t);
    for (int64_t k = 0; f.length > 0 && k < f.count; k++) {
        const int64_t begins = f.first + k * f.every;
        dlab_scene_value(s, begins, DLAB_NOBODY, "frozen", 1);
        dlab_scene_value(s, begins + f.length, DLAB_NOBODY, "frozen", 0);
        for (uint32_t server = 0; !planned && server < t->servers && server < DLAB_SCENE_ROLE_MAX; server++) {
            dlab_scene_fault(s, begins, server, server, DLAB_NOBODY, "pause amount=0 by_hand=0");
            dlab_scene_heal(s, begins + f.length, server);
        }
    }
}

/* Bounds are 1, 2 and 5 times powers of ten, from about the mean service time on. */
static void open_histograms(histograms *h, const dlab_traffic *t, double mean)
{
    static const double steps[] = { 1, 2, 5 };
    const int first = 30 + (int)floor(3 * log10(fmin(mean, 1e6)) + 0.5);
    for (int k = 0; k < BUCKETS; k++) h->bounds[k] = steps[(first + k) % 3] * pow(10, (first + k) / 3 - 10);
    for (uint32_t server = 0; server < h->servers; server++)
        dlab_scene_actor(h->scene, FIRST_SERVER + server, server, "server sluggish=%d",
                         server < t->slow_servers && t->slow_factor > 1);
    dlab_scene_actor(h->scene, DASHBOARD, DLAB_NOBODY, "dashboard");
    for (uint32_t server = 0; server < h->servers; server++) {
        dlab_scene_link(h->scene, 0, FIRST_SERVER + server, DASHBOARD, "reports");
        empty_server(h, 0, server);
    }
    add_reports(h, 0);
}

int64_t dlab_quantile_pipeline_show_replies(const params *p, const dlab_measured *m, int64_t width,
                                            dlab_ctx *ctx)
{
    const dlab_traffic *t = &p->traffic;
    const size_t n = (size_t)t->jobs, servers = (size_t)t->servers;
    histograms h = { .scene = ctx->scene,
                     .servers = (uint32_t)servers,
                     .counts = dlab_alloc(ctx, servers, sizeof *h.counts),
                     .filled = dlab_alloc(ctx, servers, sizeof *h.filled) };
    if (ctx->err.code || dlab_cursor_open(&h.faults, m->faults)) return 0;
    open_histograms(&h, t, dlab_distribution_mean(&t->service, ctx->pool));
    dlab_scene_state(h.scene, 0, DLAB_NOBODY, "percentile=p%.9g percent=%.9g %%", 100 * p->quantile,
                     100 * p->quantile);
    show_freezes(t, m->faults != NULL, h.scene);
    sort_replies(m->replies, n, m->replies + n);
    const int64_t due = dlab_traffic_due(t, t->clients), interval = !p->corrected ? 0 : due > 0 ? due : 1;
    const int64_t faults_end = dlab_traffic_faults_end(t), last = m->replies[n - 1].time;
    const int64_t run_end = dlab_later(last > faults_end ? last : faults_end, 1);
    int64_t report = width == DLAB_TIME_MAX ? run_end : width;
    for (const dlab_traffic_reply *r = m->replies; r < m->replies + n; r++) {
        if (r->time < 0 || r->time == DLAB_TIME_MAX) continue;
        if (r->time >= report) {
            const int64_t start = r->time - r->time % width;
            add_reports(&h, report);
            if (start > report) add_reports(&h, report + width); /* of an empty window */
            report = dlab_later(start, width);
        }
        pass_crashes(&h, r->time);
        count_reply(&h, r, interval);
    }
    add_reports(&h, report);
    return run_end;
}

void dlab_quantile_pipeline_show_report(dlab_scene *s, int64_t time, int64_t until, uint32_t server,
                                        double quantile)
{
    dlab_scene_message(s, (dlab_hop){ FIRST_SERVER + server, DASHBOARD, time, time, DLAB_ARRIVED }, "report");
    if (isnan(quantile)) return;
    dlab_scene_value(s, time, FIRST_SERVER + server, "own", quantile);
    dlab_scene_stay(s, time, until, DLAB_PLACE("reports", DASHBOARD), server, "reported value=%.6g",
                    quantile);
}

void dlab_quantile_pipeline_show_window(dlab_scene *s, const shown_window *w)
{
    if (w->end == DLAB_TIME_MAX) return;
    dlab_scene_value(s, w->end, DASHBOARD, "shown", w->shown);
    dlab_scene_value(s, w->end, DASHBOARD, "actual", NAN);
    dlab_scene_event(s, w->end, DASHBOARD, DLAB_NOBODY, "scrapes reports=%lld values=%lld",
                     (long long)w->reports, (long long)w->values);
    if (isnan(w->truth) || w->answered == DLAB_TIME_MAX) return;
    dlab_scene_sample(s, w->answered, DLAB_NOBODY, "truth", w->truth);
    if (w->answered < w->next_end) dlab_scene_value(s, w->answered, DASHBOARD, "actual", w->truth);
    if (!isnan(w->shown))
        dlab_scene_event(s, w->answered, DASHBOARD, DLAB_NOBODY,
                         "compares said=%.6g truth=%.6g share=%.3g ended=%.9g", w->shown, w->truth,
                         w->shown / w->truth, dlab_seconds(w->end));
}
