/* What a scene shows of the chain of pods: each container with its queue, its threads and the runtime that
 * is left of its quota. The days of lifecycle.c and the test of split.c have other clocks, and are left
 * out. */
#include "models/services/container_pod/internal.h"

enum { USERS };

static uint32_t actor_of(int64_t hop, int which) { return 1 + (uint32_t)(POD_WHOLE * hop + which); }

static uint32_t actor_at(int32_t stage)
{
    return actor_of(stage / STAGES, stage % STAGES == INSIDE ? POD_APP : POD_PROXY);
}

/* The actor that a request has left before this stage. */
static uint32_t actor_before(const chain *c, int32_t stage)
{
    const int passes = dlab_container_pod_passes(c->p);
    for (stage--; stage >= 0; stage--)
        if (stage % STAGES == INSIDE || passes >= (stage % STAGES == INBOUND ? 2 : 1)) return actor_at(stage);
    return USERS;
}

void dlab_container_pod_show_open(const chain *c)
{
    dlab_scene *scene = c->ctx->scene;
    const int count = dlab_container_pod_containers(c->p);
    dlab_scene_actor(scene, USERS, DLAB_NOBODY, "users");
    for (int hop = 0; hop < c->p->hops; hop++)
        for (int k = 0; k < count; k++) {
            const int which = c->p->pattern == POD_SIDECAR ? POD_PROXY - k : k;
            const cgroup *own = &c->pods[hop].groups[which], *whole = &c->pods[hop].groups[POD_WHOLE];
            dlab_scene_actor(scene, actor_of(hop, which), (uint32_t)hop,
                             "%s pod=%d layer=%d threads=%lld quota=%lld most=%lld pod_quota=%lld",
                             which == POD_APP ? "app" : "proxy", hop, 1 + count * hop + k,
                             (long long)own->threads, (long long)own->cfs.quota,
                             (long long)(own->cfs.quota + own->cfs.burst),
                             (long long)(whole->cfs.quota + whole->cfs.burst));
        }
    dlab_container_pod_show_pods(c);
}

void dlab_container_pod_show_pods(const chain *c)
{
    dlab_scene *scene = c->ctx->scene;
    const int64_t now = c->events.now;
    for (int hop = 0; hop < c->p->hops; hop++)
        for (int which = 0; which < dlab_container_pod_containers(c->p); which++) {
            pod_state *at = &c->pods[hop];
            container *k = &at->containers[which];
            const uint32_t actor = actor_of(hop, which);
            const bool down = k->ready_at > now;
            if (down != k->shown_down)
                dlab_scene_state(scene, down ? now : k->ready_at, actor, "status=%s", down ? "down" : "up");
            k->shown_down = down;
            if (at->groups[which].cfs.quota > 0)
                dlab_scene_value(scene, now, actor, "runtime", (double)at->groups[which].cfs.pool);
            if (at->groups[POD_WHOLE].cfs.quota > 0)
                dlab_scene_value(scene, now, actor, "pod_runtime", (double)at->groups[POD_WHOLE].cfs.pool);
            dlab_scene_value(scene, now, actor, "throttled",
                             at->groups[which].first != NULL || at->groups[POD_WHOLE].first != NULL);
        }
}

void dlab_container_pod_show_entry(const chain *c, int32_t id, bool taken)
{
    const int32_t stage = c->requests[id].stage;
    const dlab_hop hop = { actor_before(c, stage), actor_at(stage), c->events.now, c->events.now,
                           taken ? DLAB_ARRIVED : DLAB_DISCARDED };
    dlab_scene_message(c->ctx->scene, hop, "request");
    if (taken) dlab_scene_put(c->ctx->scene, c->events.now, DLAB_PLACE("queue", hop.to), id, "waiting");
}

void dlab_container_pod_show_thread(const chain *c, const thread *t, const char *state)
{
    dlab_scene *scene = c->ctx->scene;
    const uint32_t actor = actor_of(t->hop, t->container);
    const int64_t number = t - c->pods[t->hop].containers[t->container].threads;
    if (state == NULL) {
        dlab_scene_remove(scene, c->events.now, DLAB_PLACE("threads", actor), number, DLAB_ITEM_LEFT);
        return;
    }
    dlab_scene_remove(scene, c->events.now, DLAB_PLACE("queue", actor), t->request, DLAB_ITEM_LEFT);
    dlab_scene_put(scene, c->events.now, DLAB_PLACE("threads", actor), number, "%s scrape=%d request=%d",
                   state, t->request == A_SCRAPE, t->request);
}

void dlab_container_pod_show_refill(const chain *c, int32_t hop, int which)
{
    const thread *t = c->pods[hop].groups[which].first;
    dlab_container_pod_show_event(c, &c->pods[hop], which == POD_WHOLE ? POD_APP : which, "period");
    if (t == NULL) return;
    dlab_scene_event(c->ctx->scene, c->events.now, actor_of(t->hop, t->container), DLAB_NOBODY,
                     "refill waited=%lld", (long long)(c->events.now - t->since));
}

void dlab_container_pod_show_end(const chain *c, int32_t id, bool served)
{
    const int64_t now = c->events.now;
    dlab_scene_sample(c->ctx->scene, now, USERS, served ? "latency" : "failed",
                      served ? dlab_seconds(now - c->requests[id].arrival) : 1);
    if (served)
        dlab_scene_value(c->ctx->scene, now, USERS, "latest", dlab_seconds(now - c->requests[id].arrival));
}

void dlab_container_pod_show_drop(const chain *c, const pod_state *at, int which)
{
    const uint32_t actor = actor_of(at - c->pods, which);
    dlab_scene_clear(c->ctx->scene, c->events.now, DLAB_PLACE("queue", actor), DLAB_ITEM_LOST);
    dlab_scene_clear(c->ctx->scene, c->events.now, DLAB_PLACE("threads", actor), DLAB_ITEM_LOST);
}

void dlab_container_pod_show_event(const chain *c, const pod_state *at, int which, const char *text)
{
    dlab_scene_event(c->ctx->scene, c->events.now, actor_of(at - c->pods, which), DLAB_NOBODY, "%s", text);
}
