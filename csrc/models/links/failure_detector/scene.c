/* What a scene shows beside the heartbeats: what is really wrong, and when each observer suspects the
 * process. */
#include "models/links/failure_detector/internal.h"

static const char *const trouble_items[] = { "paused", "cut", "gray" }; /* by TROUBLE_* */

void dlab_failure_detector_show_nodes(const run_state *w)
{
    dlab_scene *s = w->ctx->scene;
    dlab_scene_actor(s, PROCESS_NODE, PROCESS_NODE, "process");
    for (uint32_t k = 0; k < w->p->observers; k++) {
        dlab_scene_actor(s, node_of(k), node_of(k), "observer client=%d",
                         k >= w->p->observers - w->p->client_observers);
        dlab_scene_link(s, 0, PROCESS_NODE, node_of(k), "watched");
    }
}

void dlab_failure_detector_show_arrival(dlab_scene *s, uint32_t observer, int64_t at, int64_t deadline)
{
    dlab_scene_value(s, at, node_of(observer), "deadline", dlab_seconds(deadline));
    dlab_scene_event(s, at, node_of(observer), PROCESS_NODE, "hears");
}

static void set_trouble(dlab_scene *s, int64_t time, int32_t kind, uint32_t node, bool troubled)
{
    if (kind == TROUBLE_PAUSE) dlab_scene_state(s, time, node, "status=%s", troubled ? "paused" : "up");
    else dlab_scene_own_fault(s, time, node, kind == TROUBLE_GRAY ? "gray" : "link_cut", troubled);
    if (kind == TROUBLE_GRAY) dlab_scene_value(s, time, node, "gray", troubled);
    if (kind == TROUBLE_LINK_CUT)
        dlab_scene_link(s, time, PROCESS_NODE, node, "%s", troubled ? "severed" : "watched");
}

/* Trouble that comes from the model's own rates, and not from the fault plan. */
static void show_trouble(run_state *w, int32_t kind, uint32_t node, const dlab_trouble_params *how,
                         uint32_t entity)
{
    dlab_scene *s = w->ctx->scene;
    dlab_trouble t;
    if (dlab_trouble_open(&t, how, kind == TROUBLE_PAUSE ? DLAB_PURPOSE_PAUSE : DLAB_PURPOSE_FAULT, entity,
                          w->ctx))
        return;
    for (; t.from < w->crash; (void)dlab_trouble_at(&t, t.to)) {
        const span one = { t.from, t.to < w->crash ? t.to : w->crash };
        if (kind != TROUBLE_PAUSE)
            dlab_scene_stay(s, one.from, one.to, DLAB_PLACE("history", node), kind, "%s",
                            trouble_items[kind]);
        dlab_scene_event(s, one.from, node, PROCESS_NODE, "trouble what=%s", trouble_items[kind]);
        set_trouble(s, one.from, kind, node, true);
        set_trouble(s, one.to, kind, node, false);
    }
}

/* The first suspicion is from time 0 until something is heard. The scene goes on a little after the last. */
static void show_suspicions(const run_state *w, uint32_t observer)
{
    dlab_scene *s = w->ctx->scene;
    const spans *seen = &w->seen[observer];
    const uint32_t node = node_of(observer);
    for (const span *one = seen->rows; one < seen->rows + seen->count; one++) {
        const bool first = one->from == 0;
        dlab_scene_state(s, one->from, node, "verdict=%s suspects=%d", first ? "waits" : "suspects", !first);
        if (!first) {
            dlab_scene_stay(s, one->from, one->to, DLAB_PLACE("history", node), -1, "suspicion");
            dlab_scene_event(s, one->from, node, PROCESS_NODE, "suspects");
        }
        if (one->to != INT64_MAX) dlab_scene_state(s, one->to, node, "verdict=trusts suspects=0");
        else
            (void)dlab_scene_covers(s,
                                    dlab_later(one->from > w->crash ? one->from : w->crash, 2 * w->interval));
    }
}

int dlab_failure_detector_show_spans(run_state *w)
{
    show_trouble(w, TROUBLE_PAUSE, PROCESS_NODE, &w->p->pause, 0);
    show_trouble(w, TROUBLE_GRAY, PROCESS_NODE, &w->p->gray, PURPOSE_GRAY);
    if (w->crash == w->end) dlab_scene_state(w->ctx->scene, w->end, PROCESS_NODE, "status=down");
    for (uint32_t k = 0; k < w->p->observers; k++) {
        show_trouble(w, TROUBLE_LINK_CUT, node_of(k), &w->p->link_cut, k);
        show_suspicions(w, k);
    }
    return w->ctx->err.code;
}
