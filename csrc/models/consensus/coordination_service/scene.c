/* What a scene shows of the coordination service beyond its trace: the tree, and what each client owns,
 * watches and knows, and when the leader will end its session. */
#include <math.h>
#include <stdio.h>

#include "models/consensus/coordination_service/internal.h"
#include "models/consensus/coordination_service/run.h"

enum { PATH_BYTES = 24, COUNTDOWNS_MAX = 24 };

static const char *path_of(char *text, uint32_t directory, uint32_t name)
{
    static const char *const names[DLAB_COORDINATION_SERVICE_DIRECTORIES] = {
        "", "lock-", "data", "entered-", "entered-", "ready-", "left", "arrived"
    };
    const bool numbered =
        directory != DLAB_COORDINATION_SERVICE_DATA && directory < DLAB_COORDINATION_SERVICE_LEFT;
    (void)snprintf(text, PATH_BYTES, "/%s%.0u", names[directory], numbered ? name : 0);
    return text;
}

/* A countdown begins whenever the newest leader hears of a session. While none runs, nobody counts. */
static void show_countdowns(const dlab_coordination_service_driver *d, const dlab_world *w)
{
    const dlab_coordination_service *k = d->config;
    const int64_t now = dlab_world_now(w);
    for (uint32_t i = 0; i < k->raft.servers; i++) {
        const server_context x = server_at(k, i, (void *)(uintptr_t)dlab_world_state(w, i));
        if (w->nodes[i].status != DLAB_NODE_UP || !coordination_leads(&x) ||
            dlab_raft_hard_of(x.state)->term != d->term)
            continue;
        const dlab_clock *clock = &w->nodes[i].clock;
        const int64_t own = dlab_clock_mono(clock, now);
        for (uint32_t slot = 0; slot < k->clients * DLAB_COORDINATION_SERVICE_SESSIONS; slot++)
            if (coordination_sessions(x.tree)[slot] != 0 && x.heard[slot] >= own)
                dlab_scene_value(
                    d->ctx->scene, now, k->raft.servers + slot / DLAB_COORDINATION_SERVICE_SESSIONS,
                    "session_due",
                    dlab_seconds(dlab_clock_after(clock, now, x.heard[slot] - own + k->session_ns)));
        return;
    }
    for (uint32_t i = 0; i < k->clients; i++)
        dlab_scene_value(d->ctx->scene, now, k->raft.servers + i, "session_due", NAN);
}

void dlab_coordination_service_show_tree(dlab_coordination_service_driver *d, const dlab_world *w)
{
    const dlab_coordination_service *k = d->config;
    const dlab_place place = DLAB_PLACE("tree", DLAB_NOBODY);
    const int64_t now = dlab_world_now(w);
    char path[PATH_BYTES];
    if (k->clients <= COUNTDOWNS_MAX) show_countdowns(d, w);
    for (uint32_t i = 0; i < k->raft.servers; i++) {
        const dlab_coordination_service_tree *tree =
            dlab_coordination_service_tree_of(k, dlab_world_state(w, i));
        const dlab_coordination_service_node *nodes = coordination_nodes(k, tree);
        if (tree->index <= d->shown) continue;
        d->shown = tree->index;
        for (const dlab_coordination_service_node *n = nodes; n < nodes + tree->count; n++)
            dlab_scene_put(
                d->ctx->scene, now, place, (int64_t)n->directory << 32 | n->name,
                "%s path=%s client=%u modified=%u behind=%d", n->owner != 0 ? "ephemeral" : "persistent",
                path_of(path, n->directory, n->name), k->raft.servers + n->client, n->modified,
                n > nodes && n[-1].directory == n->directory ? (int)(k->raft.servers + n[-1].client) : -1);
        dlab_scene_prune(d->ctx->scene, now, place, DLAB_ITEM_LEFT);
        dlab_scene_state(d->ctx->scene, now, DLAB_NOBODY, "newest=%u alarm=%u", tree->revision, tree->alarm);
    }
}

void dlab_coordination_service_show(const dlab_core *core, const dlab_shown *node)
{
    const dlab_coordination_service *k = core->config;
    char path[PATH_BYTES];
    if (node->node < k->raft.servers) {
        dlab_scene_value(node->scene, node->time, node->node, "revision",
                         dlab_coordination_service_tree_of(k, node->state)->revision);
        dlab_scene_value(node->scene, node->time, node->node, "joining",
                         server_at(k, node->node, (void *)(uintptr_t)node->state).live->joining);
        return;
    }
    const dlab_coordination_service_client *c = dlab_coordination_service_client_of(k, node->state);
    const bool waits = c->phase == DLAB_COORDINATION_SERVICE_WAIT;
    const bool holds = c->phase == DLAB_COORDINATION_SERVICE_HOLD;
    dlab_scene_state(node->scene, node->time, node->node, "watches=%s waits=%d holds=%d own=%u seen=%u",
                     waits ? path_of(path, c->watch_directory, c->watch_name) : "nothing", waits, holds,
                     c->node, c->seen);
    if (holds) dlab_scene_put(node->scene, node->time, DLAB_PLACE("turns", node->node), 0, "hold");
    else if (waits)
        dlab_scene_put(node->scene, node->time, DLAB_PLACE("turns", node->node), 0, "watch path=%s", path);
    else dlab_scene_remove(node->scene, node->time, DLAB_PLACE("turns", node->node), 0, DLAB_ITEM_LEFT);
}

void dlab_coordination_service_describe(const dlab_core *core, const dlab_message *m, char *text, size_t size)
{
    const dlab_coordination_service_body *body = m->body;
    if (m->kind == DLAB_COORDINATION_SERVICE_ASK)
        (void)snprintf(text, size, " operation=%s", core->schema->applies[body->kind].name);
    else if (m->kind == DLAB_COORDINATION_SERVICE_REPLY)
        (void)snprintf(text, size, " failed=%d", body->status != DLAB_COORDINATION_SERVICE_OK);
}
