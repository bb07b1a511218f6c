/* What a scene shows of an election beyond its trace: whom each node follows and suspects, and who waits at
 * the store. */
#include "engine/scene/scene.h"
#include "models/consensus/leader_election/leader_election.h"

void dlab_leader_election_show(const dlab_core *core, const dlab_shown *node)
{
    const dlab_leader_election *e = core->config;
    dlab_scene *s = node->scene;
    if (node->node == e->nodes) {
        const dlab_leader_election_store *store = node->state;
        const dlab_place queue = DLAB_PLACE("queue", node->node);
        for (uint32_t k = 0; k < store->waiting; k++)
            dlab_scene_put(s, node->time, queue, k, "waiter id=%u", e->ids[store->queue[k]]);
        dlab_scene_prune(s, node->time, queue, DLAB_ITEM_LEFT);
        return;
    }
    const dlab_leader_election_node *v = node->state;
    const dlab_place view = DLAB_PLACE("view", node->node);
    const uint32_t own = e->ids[node->node];
    dlab_scene_value(s, node->time, node->node, "rank", own);
    for (uint32_t id = 1; id <= e->nodes; id++) {
        if (id == own && v->leads) dlab_scene_put(s, node->time, view, id, "itself");
        else if (!dlab_leader_election_has_store(e) && v->suspects[e->owners[id]])
            dlab_scene_put(s, node->time, view, id, "suspect");
        else if (id == v->leader && id != own && !v->electing)
            dlab_scene_put(s, node->time, view, id, "leader");
    }
    dlab_scene_prune(s, node->time, view, DLAB_ITEM_LEFT);
}
