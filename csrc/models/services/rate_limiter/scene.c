/* What a scene shows of the limiters: each request with its fate, and how many more requests each node and
 * the store would admit. That number is read at each request. Of limits per tenant, it is the first one's. */
#include "models/services/rate_limiter/internal.h"

enum { USERS, SERVICE, FIRST_NODE };

static uint32_t actor_of(int64_t node) { return FIRST_NODE + (uint32_t)node; }

static void show_buckets(const simulation *s, int64_t now)
{
    const dlab_quota_params *p = &s->p->quota;
    for (int64_t node = 0; node < fault_nodes(s->p) && p->limit.limiter != DLAB_LIMITER_NONE; node++)
        dlab_scene_value(s->ctx->scene, now, actor_of(node), "left",
                         (double)dlab_quota_left(&s->limits->quota, node, now));
}

void dlab_rate_limiter_show_open(const simulation *s)
{
    dlab_scene *scene = s->ctx->scene;
    const dlab_quota *q = &s->limits->quota;
    const int64_t nodes = q->p->nodes;
    dlab_scene_actor(scene, USERS, DLAB_NOBODY, "users");
    dlab_scene_actor(scene, SERVICE, DLAB_NOBODY, "service");
    if (dlab_quota_has_store(q->p))
        dlab_scene_actor(scene, actor_of(nodes), (uint32_t)nodes, "store size=%lld",
                         (long long)dlab_quota_left(q, nodes, 0));
    for (int64_t node = 0; node < nodes; node++) {
        dlab_scene_actor(scene, actor_of(node), (uint32_t)node, "node size=%lld",
                         (long long)(q->leases != NULL ? q->p->lease_tokens : dlab_quota_left(q, node, 0)));
        dlab_scene_link(scene, 0, USERS, actor_of(node), "calls");
        dlab_scene_link(scene, 0, actor_of(node), SERVICE, "calls");
        dlab_scene_link(scene, 0, actor_of(node), actor_of(nodes), "calls");
    }
    show_buckets(s, 0);
}

/* Why a request was rejected, and what the other nodes would still have admitted. */
static void show_rejection(const simulation *s, int64_t now, const dlab_quota *q, int64_t node,
                           bool by_single)
{
    const bool alone = dlab_quota_has_store(q->p) && q->cut_off != NULL && q->cut_off[node];
    int64_t spare = 0;
    /* With gossip, all nodes count the same tokens. */
    for (int64_t other = 0; other < q->p->nodes && q->p->coordination != DLAB_QUOTA_GOSSIP; other++)
        if (q->cut_off == NULL || !q->cut_off[other]) spare += dlab_quota_left(q, other, now);
    dlab_scene_message(s->ctx->scene, (dlab_hop){ actor_of(node), USERS, now, now, DLAB_ARRIVED },
                       "rejected alone=%d spare=%lld by_single=%d", alone, (long long)spare, by_single);
}

void dlab_rate_limiter_show_request(const simulation *s, int64_t now, const limit *l, int64_t node,
                                    dlab_quota_decision d, bool by_single)
{
    dlab_scene *scene = s->ctx->scene;
    const dlab_quota_params *p = &s->p->quota;
    const uint32_t actor = actor_of(node);
    if (!dlab_scene_covers(scene, now)) return;
    show_buckets(s, now);
    dlab_scene_sample(scene, now, DLAB_NOBODY, "offered", 1);
    dlab_scene_sample(scene, now, DLAB_NOBODY, d.wait >= 0 ? "admitted" : "rejected", 1);
    if (node < 0) return;
    dlab_scene_message(scene, (dlab_hop){ USERS, actor, now, now, DLAB_ARRIVED }, "request");
    if (d.asked)
        dlab_scene_message(
            scene, (dlab_hop){ actor, actor_of(p->nodes), now, now + dlab_ns(p->central_rtt), DLAB_ARRIVED },
            "ask");
    if (d.wait < 0) show_rejection(s, now, &l->quota, node, by_single);
    else
        dlab_scene_message(scene, (dlab_hop){ actor, SERVICE, now, dlab_later(now, d.wait), DLAB_ARRIVED },
                           "admitted unchecked=%d by_single=%d", d.unchecked, by_single);
}
