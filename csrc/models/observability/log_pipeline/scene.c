/* What a scene shows of one host: the lines of each request in the file, in the agent's buffer and in the
 * store, and a histogram of all lines by the time of their writing. Lines move at the times at which the
 * agent is advanced: at each request, second and fault. */
#include "models/observability/log_pipeline/agent.h"

enum { SERVICE = LOG_PIPELINE_NODES }; /* the other actors have the numbers of their nodes */
enum { BAR_UPDATES = 10 };

#define UNREAD DLAB_PLACE("file", SERVICE)
#define BUFFER DLAB_PLACE("buffer", LOG_PIPELINE_AGENT)

/* The bar of a batch, which the caller is about to change. */
static dlab_log_bar *bar_of(dlab_log_agent *a, const dlab_log_batch *b)
{
    dlab_log_bar *bar = &a->bars[(int)fmin(b->request.time / a->bar_length, LOG_PIPELINE_BARS - 1)];
    bar->changed = true;
    return bar;
}

/* With many requests in a bar, it is recorded only BAR_UPDATES times in its interval. */
static void show_bars(dlab_log_agent *a)
{
    if (a->now < fmin(a->bars_due, a->shown_length)) return;
    if ((double)a->shown_requests > BAR_UPDATES * (1 + a->now / a->bar_length))
        a->bars_due = a->now + a->bar_length / BAR_UPDATES;
    for (int k = 0; k < LOG_PIPELINE_BARS; k++) {
        dlab_log_bar *bar = &a->bars[k];
        if (!bar->changed) continue;
        bar->changed = false;
        dlab_scene_put(a->scene, dlab_ns(a->now), DLAB_PLACE("volume", DLAB_NOBODY), k,
                       "bar at=%g value=%lld good=%lld failed=%lld waiting=%lld gone=%lld", k * a->bar_length,
                       (long long)bar->kept, (long long)bar->stored[0], (long long)bar->stored[1],
                       (long long)(bar->kept - bar->stored[0] - bar->stored[1] - bar->lost),
                       (long long)bar->lost);
    }
}

void dlab_log_pipeline_show_open(dlab_log_agent *a, double length)
{
    const dlab_log_pipeline_params *p = a->p;
    dlab_scene *s = a->scene;
    dlab_scene_actor(s, SERVICE, DLAB_NOBODY, "service");
    dlab_scene_actor(s, LOG_PIPELINE_AGENT, LOG_PIPELINE_AGENT, "agent");
    dlab_scene_actor(s, LOG_PIPELINE_STORE, LOG_PIPELINE_STORE, "store");
    dlab_scene_link(s, 0, SERVICE, LOG_PIPELINE_AGENT, "lines");
    dlab_scene_link(s, 0, LOG_PIPELINE_AGENT, LOG_PIPELINE_STORE, "lines");
    dlab_scene_state(s, 0, DLAB_NOBODY, "capacity=%.0f half=%.1f buffered=0 unread=0 received=0 missing=0",
                     floor(p->agent_buffer / p->line_size), p->agent_buffer / p->line_size / 2);
    dlab_scene_state(s, 0, DLAB_NOBODY, "failures=0 found=0");
    a->shown_length = length;
    a->bar_length = fmax(1, ceil(length / LOG_PIPELINE_BARS));
    for (int k = 0; k < LOG_PIPELINE_BARS; k++) a->bars[k].changed = k * a->bar_length < length;
    show_bars(a);
    (void)dlab_scene_covers(s, dlab_ns(length));
    if (p->backend_down_at >= length || p->backend_down_for <= 0) return;
    dlab_scene_state(s, dlab_ns(p->backend_down_at), LOG_PIPELINE_STORE, "status=down");
    if (p->backend_down_at + p->backend_down_for <= length)
        dlab_scene_state(s, dlab_ns(p->backend_down_at + p->backend_down_for), LOG_PIPELINE_STORE,
                         "status=up");
}

void dlab_log_pipeline_show_phase(const dlab_log_agent *a, const dlab_log_pipeline_phase *phase)
{
    if (phase->end > phase->begin)
        dlab_scene_state(a->scene, dlab_ns(phase->begin), SERVICE, "incident=%d failing=%.3g",
                         phase->incident, phase->error_ratio);
}

void dlab_log_pipeline_show_request(dlab_log_agent *a, dlab_log_batch *b)
{
    const dlab_log_pipeline_request *r = &b->request;
    const int64_t now = dlab_ns(a->now);
    b->number = ++a->shown_requests;
    if (r->failed) dlab_scene_value(a->scene, now, DLAB_NOBODY, "failures", (double)++a->shown_failed);
    if (r->kept < r->written)
        dlab_scene_event(a->scene, now, SERVICE, DLAB_NOBODY, "sampled failed=%d kept=%lld written=%lld",
                         r->failed, (long long)r->kept, (long long)r->written);
    if (r->kept == 0) return;
    bar_of(a, b)->kept += r->kept;
    dlab_scene_sample(a->scene, now, DLAB_NOBODY, "written", (double)r->kept);
    dlab_scene_message(a->scene, (dlab_hop){ SERVICE, LOG_PIPELINE_AGENT, now, now, DLAB_ARRIVED },
                       "%s count=%lld", r->failed ? "error" : "info", (long long)r->kept);
}

static void show_lines(const dlab_log_agent *a, const dlab_log_batch *b, dlab_place place, int64_t lines)
{
    if (lines == 0) dlab_scene_remove(a->scene, dlab_ns(a->now), place, b->number, DLAB_ITEM_LEFT);
    else
        dlab_scene_put(a->scene, dlab_ns(a->now), place, b->number, "%s count=%lld",
                       b->request.failed ? "error" : "info", (long long)lines);
}

void dlab_log_pipeline_show_batch(const dlab_log_agent *a, const dlab_log_batch *b)
{
    show_lines(a, b, UNREAD, b->unread);
    show_lines(a, b, BUFFER, b->buffered);
}

void dlab_log_pipeline_show_sent(dlab_log_agent *a, const dlab_log_batch *b, int64_t lines)
{
    const dlab_log_pipeline_request *r = &b->request;
    const int64_t now = dlab_ns(a->now);
    dlab_log_pipeline_show_batch(a, b);
    a->shown_received += lines;
    bar_of(a, b)->stored[r->failed != 0] += lines;
    dlab_scene_message(a->scene, (dlab_hop){ LOG_PIPELINE_AGENT, LOG_PIPELINE_STORE, now, now, DLAB_ARRIVED },
                       "%s count=%lld", r->failed ? "error" : "info", (long long)lines);
    dlab_scene_put(a->scene, now, DLAB_PLACE("stored", LOG_PIPELINE_STORE), b->number,
                   "%s at=%.4g failed=%d count=%lld written=%lld",
                   !r->drifted             ? "entry"
                   : a->p->schema_enforced ? "rejected"
                                           : "drifted",
                   r->time, r->failed, (long long)r->delivered, (long long)r->written);
}

void dlab_log_pipeline_show_loss(dlab_log_agent *a, const dlab_log_batch *b, int64_t lines,
                                 const int64_t *counter)
{
    const bool rotated = counter == &a->m->lines_rotated;
    const char *reason = rotated                                ? "rotated"
                         : counter == &a->m->lines_abandoned    ? "abandoned"
                         : a->nodes[LOG_PIPELINE_AGENT].crashed ? "crashed"
                                                                : "full";
    if (lines == 0) return;
    if (a->shown_lost == 0) a->bars_due = 0; /* a caption tells of the first loss */
    a->shown_lost += lines;
    bar_of(a, b)->lost += lines;
    dlab_scene_remove(a->scene, dlab_ns(a->now), rotated ? UNREAD : BUFFER, b->number, DLAB_ITEM_LOST);
    dlab_scene_event(a->scene, dlab_ns(a->now), rotated ? SERVICE : LOG_PIPELINE_AGENT, DLAB_NOBODY,
                     "loses reason=%s failed=%d", reason, b->request.failed);
    dlab_scene_value(a->scene, dlab_ns(a->now), DLAB_NOBODY, "missing", (double)a->shown_lost);
}

void dlab_log_pipeline_show_counts(dlab_log_agent *a)
{
    show_bars(a);
    dlab_scene_state(a->scene, dlab_ns(a->now), DLAB_NOBODY, "buffered=%lld unread=%lld received=%lld",
                     (long long)a->buffered, (long long)a->unread, (long long)a->shown_received);
}
