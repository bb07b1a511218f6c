/* What a scene shows of the lock beyond its trace: the lease as each store and each client sees it, the queue
 * of sessions, and the resource. */
#include <inttypes.h>

#include "engine/scene/scene.h"
#include "models/consensus/lease_lock/lease_lock.h"

static void show_store(const dlab_shown *n)
{
    const dlab_lease_lock_store *s = n->state;
    const dlab_place holds = DLAB_PLACE("holds", n->node), queue = DLAB_PLACE("queue", n->node);
    dlab_scene_state(n->scene, n->time, n->node, "token=%" PRIu64 " blocked=%d", s->counter,
                     s->owner == n->node + 1);
    if (s->owner == n->node + 1) dlab_scene_put(n->scene, n->time, holds, 0, "wait");
    else if (s->owner != 0)
        dlab_scene_put(n->scene, n->time, holds, 0, "lease client=%u token=%" PRIu64, s->owner - 1,
                       s->counter);
    else dlab_scene_remove(n->scene, n->time, holds, 0, n->down ? DLAB_ITEM_LOST : DLAB_ITEM_LEFT);
    for (uint32_t k = 0; k < s->waiting; k++)
        dlab_scene_put(n->scene, n->time, queue, s->queue[k].node, "waiter");
    dlab_scene_prune(n->scene, n->time, queue, n->down ? DLAB_ITEM_LOST : DLAB_ITEM_LEFT);
}

static void show_client(const dlab_shown *n)
{
    const dlab_lease_lock_client *c = n->state;
    const dlab_place place = DLAB_PLACE("holds", n->node);
    const bool holds = !n->down && c->phase >= DLAB_LEASE_LOCK_PHASE_READS;
    dlab_scene_value(n->scene, n->time, n->node, "holds", holds);
    if (holds) dlab_scene_put(n->scene, n->time, place, 0, "hold token=%" PRIu64, c->token);
    else dlab_scene_remove(n->scene, n->time, place, 0, n->down ? DLAB_ITEM_LOST : DLAB_ITEM_LEFT);
}

void dlab_lease_lock_show(const dlab_core *core, const dlab_shown *node)
{
    const dlab_lease_lock *l = core->config;
    const dlab_lease_lock_value *v = node->state;
    if (node->node < l->stores) show_store(node);
    else if (node->node < dlab_lease_lock_resource(l)) show_client(node);
    else
        dlab_scene_state(node->scene, node->time, node->node, "version=%u highest=%" PRIu64, v->version,
                         v->highest);
}
