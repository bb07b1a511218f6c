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
    int64_t *filled; /* by server: the number of values in its bars */
    dlab_fault_cursor faults;
} histograms;

static void put_bar(const histograms *bars, int64_t time, uint32_t actor, int k, int64_t count)
{
    dlab_scene_put(bars->scene, time, DLAB_PLACE("histogram", actor), k, "bucket count=%lld bound=%g last=%d",
                   (long long)count, bars->bounds[k], k == BUCKETS - 1);
}

static void empty_server(histograms *bars, int64_t time, uint32_t server)
{
    for (int k = 0; k < BUCKETS; k++)
        put_bar(bars, time, FIRST_SERVER + server, k, bars->counts[server][k] = 0);
    bars->filled[server] = 0;
}

static void pass_crashes(histograms *bars, int64_t before)
{
    for (dlab_fault_change change; dlab_cursor_next(&bars->faults, before - 1, &change);) {
        if (change.kind != DLAB_FAULT_CRASH || !change.begins || bars->filled[change.node] == 0) continue;
        dlab_scene_event(bars->scene, change.time, FIRST_SERVER + change.node, DLAB_NOBODY,
                         "forgets values=%lld", (long long)bars->filled[change.node]);
        empty_server(bars, change.time, change.node);
    }
}

static void add_reports(histograms *bars, int64_t time)
{
    int64_t sums[BUCKETS] = { 0 };
    pass_crashes(bars, time);
    for (uint32_t server = 0; server < bars->servers; server++) {
        if (bars->filled[server] == 0) continue;
        for (int k = 0; k < BUCKETS; k++) sums[k] += bars->counts[server][k];
        empty_server(bars, time, server);
    }
    for (int k = 0; k < BUCKETS; k++) put_bar(bars, time, DASHBOARD, k, sums[k]);
}

/* Count a latency in the bars. If `interval` is positive, also count the values that `corrected` adds for
 * it. */
static void count_reply(histograms *bars, const dlab_traffic_reply *reply, int64_t interval)
{
    int64_t rest = reply->latency;
    do {
        int k = 0;
        while (k < BUCKETS - 1 && dlab_seconds(rest) > bars->bounds[k]) k++;
        put_bar(bars, reply->time, FIRST_SERVER + reply->server, k, ++bars->counts[reply->server][k]);
        bars->filled[reply->server]++;
    } while (interval > 0 && (rest -= interval) >= interval);
}

/* Record the freezes. If there is no fault plan (`planned` is false), no fault timeline records them as
 * pauses of the servers, so do that here too. */
static void show_freezes(const dlab_traffic *traffic, bool planned, dlab_scene *scene)
{
    const dlab_freezes freezes = dlab_freezes_of(traffic);
    for (int64_t k = 0; freezes.length > 0 && k < freezes.count; k++) {
        const int64_t begins = freezes.first + k * freezes.every;
        dlab_scene_value(scene, begins, DLAB_NOBODY, "frozen", 1);
        dlab_scene_value(scene, begins + freezes.length, DLAB_NOBODY, "frozen", 0);
        for (uint32_t server = 0; !planned && server < traffic->servers && server < DLAB_SCENE_ROLE_MAX;
             server++) {
            dlab_scene_fault(scene, begins, server, server, DLAB_NOBODY, "pause amount=0 by_hand=0");
            dlab_scene_heal(scene, begins + freezes.length, server);
        }
    }
}

/* Bounds are 1, 2 and 5 times powers of ten, from about the mean service time on. */
static void open_histograms(histograms *bars, const dlab_traffic *traffic, double mean)
{
    static const double steps[] = { 1, 2, 5 };
    const int first = 30 + (int)floor(3 * log10(fmin(mean, 1e6)) + 0.5);
    for (int k = 0; k < BUCKETS; k++)
        bars->bounds[k] = steps[(first + k) % 3] * pow(10, (first + k) / 3 - 10);
    for (uint32_t server = 0; server < bars->servers; server++)
        dlab_scene_actor(bars->scene, FIRST_SERVER + server, server, "server sluggish=%d",
                         server < traffic->slow_servers && traffic->slow_factor > 1);
    dlab_scene_actor(bars->scene, DASHBOARD, DLAB_NOBODY, "dashboard");
    for (uint32_t server = 0; server < bars->servers; server++) {
        dlab_scene_link(bars->scene, 0, FIRST_SERVER + server, DASHBOARD, "reports");
        empty_server(bars, 0, server);
    }
    add_reports(bars, 0);
}

int64_t dlab_quantile_pipeline_show_replies(const params *settings, const dlab_measured *measured,
                                            int64_t width, dlab_ctx *ctx)
{
    const dlab_traffic *traffic = &settings->traffic;
    const size_t count = (size_t)traffic->jobs, servers = (size_t)traffic->servers;
    histograms bars = { .scene = ctx->scene,
                        .servers = (uint32_t)servers,
                        .counts = dlab_alloc(ctx, servers, sizeof *bars.counts),
                        .filled = dlab_alloc(ctx, servers, sizeof *bars.filled) };
    if (ctx->err.code || dlab_cursor_open(&bars.faults, measured->faults)) return 0;
    open_histograms(&bars, traffic, dlab_distribution_mean(&traffic->service, ctx->pool));
    dlab_scene_state(bars.scene, 0, DLAB_NOBODY, "percentile=p%.9g percent=%.9g %%", 100 * settings->quantile,
                     100 * settings->quantile);
    show_freezes(traffic, measured->faults != NULL, bars.scene);
    sort_replies(measured->replies, count, measured->replies + count);
    const int64_t due = dlab_traffic_due(traffic, traffic->clients), interval = !is_corrected(settings) ? 0
                                                                                : due > 0               ? due
                                                                                                        : 1;
    const int64_t faults_end = dlab_traffic_faults_end(traffic), last = measured->replies[count - 1].time;
    const int64_t run_end = dlab_later(last > faults_end ? last : faults_end, 1);
    int64_t report = width == DLAB_TIME_MAX ? run_end : width;
    for (const dlab_traffic_reply *reply = measured->replies; reply < measured->replies + count; reply++) {
        if (reply->time < 0 || reply->time == DLAB_TIME_MAX) continue;
        if (reply->time >= report) {
            const int64_t start = reply->time - reply->time % width;
            add_reports(&bars, report);
            if (start > report) add_reports(&bars, report + width); /* the next window was empty */
            report = dlab_later(start, width);
        }
        pass_crashes(&bars, reply->time);
        count_reply(&bars, reply, interval);
    }
    add_reports(&bars, report);
    return run_end;
}

void dlab_quantile_pipeline_show_report(dlab_scene *scene, int64_t time, int64_t until, uint32_t server,
                                        double quantile)
{
    dlab_scene_message(scene, (dlab_hop){ FIRST_SERVER + server, DASHBOARD, time, time, DLAB_ARRIVED },
                       "report");
    if (isnan(quantile)) return;
    dlab_scene_value(scene, time, FIRST_SERVER + server, "own", quantile);
    dlab_scene_stay(scene, time, until, DLAB_PLACE("reports", DASHBOARD), server, "reported value=%.6g",
                    quantile);
}

void dlab_quantile_pipeline_show_window(dlab_scene *scene, const shown_window *window)
{
    if (window->end == DLAB_TIME_MAX) return;
    dlab_scene_value(scene, window->end, DASHBOARD, "shown", window->shown);
    dlab_scene_value(scene, window->end, DASHBOARD, "actual", NAN);
    dlab_scene_event(scene, window->end, DASHBOARD, DLAB_NOBODY, "scrapes reports=%lld values=%lld",
                     (long long)window->reports, (long long)window->values);
    if (isnan(window->truth) || window->answered == DLAB_TIME_MAX) return;
    dlab_scene_sample(scene, window->answered, DLAB_NOBODY, "truth", window->truth);
    if (window->answered < window->next_end)
        dlab_scene_value(scene, window->answered, DASHBOARD, "actual", window->truth);
    if (!isnan(window->shown))
        dlab_scene_event(scene, window->answered, DASHBOARD, DLAB_NOBODY,
                         "compares said=%.6g truth=%.6g share=%.3g ended=%.9g", window->shown, window->truth,
                         window->shown / window->truth, dlab_seconds(window->end));
}
