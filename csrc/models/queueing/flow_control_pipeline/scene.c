/* What a scene shows of a pipeline: the items in each buffer and at each server, and items and credits on
 * their way. Actor i is station i. A recorded run always goes through stages.c. */
#include "models/queueing/flow_control_pipeline/internal.h"

static int64_t time_of(const flow *f) { return f->scheduler.now; }

/* The credit for stage i is a state of its sender. */
void dlab_flow_control_show_credit(flow *f, int i, int64_t change)
{
    station *s = &f->stations[i];
    s->credit_shown += change;
    const bool shared = s->shared_portion > 0 && s->shared.left < s->credit_shown;
    const int64_t left = shared ? s->shared.left : s->credit_shown;
    dlab_scene_value(f->ctx->scene, time_of(f), (uint32_t)i - 1, "credit", left > 0 ? (double)left : 0);
}

void dlab_flow_control_show_open(flow *f)
{
    dlab_scene *scene = f->ctx->scene;
    for (int i = 0; i <= f->count; i++) {
        const station *s = &f->stations[i];
        const char *unit = !s[1].asks          ? "none"
                           : !s[1].has_credits ? "asked"
                           : s[1].in_bytes     ? "bytes"
                                               : "items";
        dlab_scene_actor(scene, (uint32_t)i, (uint32_t)i, "%s unit=%s unbounded=%d",
                         i > 0 ? "stage" : "source", unit, i == 0 || (!s->asks && s->buffer == INT64_MAX));
        if (i == 0) continue;
        const bool limited = !s->asks && s->buffer != INT64_MAX;
        dlab_scene_link(scene, 0, (uint32_t)i - 1, (uint32_t)i, "path");
        dlab_scene_value(scene, 0, (uint32_t)i, "servers", (double)s->servers);
        if (limited) dlab_scene_value(scene, 0, (uint32_t)i, "buffer", (double)s->buffer);
        if (s->has_credits && !s->in_bytes && f->settings->streams == 1)
            dlab_scene_value(scene, 0, (uint32_t)i, "buffer", (double)s->settings->credits);
        if (s->asks)
            dlab_flow_control_show_credit(f, i,
                                          s->streams[0].left * (s->has_credits ? f->settings->streams : 1));
    }
}

/* Whether station i has an item that it cannot hand on. */
static void show_holding(flow *f, int i)
{
    dlab_scene_value(f->ctx->scene, time_of(f), (uint32_t)i, "holding", f->stations[i + 1].held.count > 0);
}

void dlab_flow_control_show_item(flow *f, int i, uint32_t at, int stay)
{
    dlab_scene *s = f->ctx->scene;
    const dlab_place buffer = DLAB_PLACE("buffer", i), servers = DLAB_PLACE("servers", i);
    const int64_t now = time_of(f);
    const station *next = &f->stations[i + 1];
    if (stay == STAY_SERVED) dlab_scene_remove(s, now, buffer, at, DLAB_ITEM_LEFT);
    dlab_scene_put(s, now, stay == STAY_WAITING || i == 0 ? buffer : servers, at, "%s",
                   stay == STAY_SERVED              ? "serving"
                   : stay == STAY_WAITING || i == 0 ? "waiting"
                                                    : "held");
    if (stay != STAY_HELD) return;
    show_holding(f, i);
    dlab_scene_event(s, now, (uint32_t)i, (uint32_t)i + 1, "blocked source=%d reason=%s", i == 0,
                     i == 0 && f->stations[0].faults.pauses > 0 ? "paused"
                     : next->has_credits                        ? "credit"
                     : next->asks                               ? "unasked"
                                                                : "full");
}

void dlab_flow_control_show_left(flow *f, int i, uint32_t at)
{
    dlab_scene *s = f->ctx->scene;
    const int64_t now = time_of(f);
    dlab_scene_remove(s, now, DLAB_PLACE(i > 0 ? "servers" : "buffer", i), at, DLAB_ITEM_LEFT);
    if (i == f->count) {
        dlab_scene_sample(s, now, DLAB_NOBODY, "latency", dlab_seconds(now - f->items.rows[at].arrival));
        dlab_scene_event(s, now, (uint32_t)i, DLAB_NOBODY, "done latency=%lld",
                         (long long)(now - f->items.rows[at].arrival));
        return;
    }
    const station *next = &f->stations[i + 1];
    const dlab_hop hop = { (uint32_t)i, (uint32_t)i + 1, now, dlab_later(now, next->one_way), DLAB_ARRIVED };
    dlab_scene_message(s, hop, "item");
    show_holding(f, i);
}

void dlab_flow_control_show_lost(flow *f, int i, uint32_t at)
{
    dlab_scene *s = f->ctx->scene;
    const station *here = &f->stations[i];
    const int64_t now = time_of(f);
    const bool crash = here->faults.crashes > 0 || (i > 0 && f->items.rows[at].since <= here->crashed_at);
    if (!crash) dlab_scene_put(s, now, DLAB_PLACE("buffer", i), at, "waiting");
    dlab_scene_remove(s, now, DLAB_PLACE("buffer", i), at, DLAB_ITEM_LOST);
    dlab_scene_remove(s, now, DLAB_PLACE("servers", i), at, DLAB_ITEM_LOST);
    dlab_scene_value(s, now, (uint32_t)i, "losses", (double)++f->stations[i].losses_shown);
    show_holding(f, i);
    dlab_scene_event(s, now, (uint32_t)i, DLAB_NOBODY, "loses reason=%s",
                     crash                                                                       ? "crash"
                     : i == 0                                                                    ? "refused"
                     : here->settings->mode == DLAB_FLOW_CONTROL_DROP_OLDEST && here->buffer > 0 ? "oldest"
                                                                                                 : "newest");
}

void dlab_flow_control_show_returned(flow *f, int i, int64_t amount)
{
    const station *s = &f->stations[i];
    const dlab_hop hop = { (uint32_t)i, (uint32_t)i - 1, time_of(f), dlab_later(time_of(f), s->one_way),
                           DLAB_ARRIVED };
    dlab_scene_message(f->ctx->scene, hop, "credit amount=%lld pull=%d bytes=%d", (long long)amount,
                       !s->has_credits, s->in_bytes);
}
