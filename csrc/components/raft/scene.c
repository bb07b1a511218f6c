/* What a scene shows of a Raft server beyond its trace: the end of its log, its value of key 0, and what
 * appends, commands and results carry. */
#include <stdio.h>

#include "components/raft/internal.h"
#include "engine/protocol/client_scene.h"

enum { ENTRIES_SHOWN = 24 };

/* A number that gives a value its tone. */
static uint32_t shade_of(uint32_t value) { return 3 * dlab_value_writer(value) + dlab_value_number(value); }

void dlab_raft_show(const dlab_core *core, const dlab_shown *node)
{
    const dlab_raft *c = core->config;
    dlab_scene *s = node->scene;
    if (node->node >= c->servers) return;
    const dlab_raft_live *v = dlab_raft_live_of(c, node->state);
    const dlab_place log = DLAB_PLACE("log", node->node);
    const raft r = raft_open(c, node->node, (void *)(uintptr_t)node->state, NULL, NULL);
    uint32_t first = v->first, last = v->last;
    if (node->down) dlab_raft_stored_log(c, node->state, &first, &last);
    else dlab_scene_state(s, node->time, node->node, "committed=%u", v->commit);
    dlab_scene_state(s, node->time, node->node, "last=%u", last);
    if (c->p.storage == DLAB_RAFT_STORAGE_ASYNC) /* the disk and the state machine can lag behind the log */
        dlab_scene_state(s, node->time, node->node, "stable=%u snapshot=%u applied=%u",
                         node->down ? last : v->stable, node->down ? first - 1 : v->snapshot,
                         node->down ? 0 : v->applied);
    if (!node->down && c->service == NULL && c->clients.keys > 0) {
        const uint32_t value = (uint32_t)dlab_raft_read_register(&r, 0);
        dlab_scene_state(s, node->time, node->node, "key_0=%s shade=%u", dlab_value_name_of(value).text,
                         shade_of(value));
    }
    if (v->role == DLAB_RAFT_ROLE_LEADER && !node->down) {
        dlab_scene_state(s, node->time, node->node, "voters=%d term_start=%u",
                         __builtin_popcount(v->members.voters | v->members.outgoing), v->term_start);
        for (uint32_t peer = 0; peer < c->servers; peer++) /* as the leader that took the last step sees it */
            dlab_scene_state(s, node->time, peer, "match_index=%u next_index=%u",
                             peer == node->node ? last : v->peers[peer].match,
                             peer == node->node ? last + 1 : v->peers[peer].next);
    }
    dlab_scene_remove_range(s, node->time, log, (int64_t)last + 1, INT64_MAX, DLAB_ITEM_LOST);
    for (uint32_t i = last >= first + ENTRIES_SHOWN ? last - ENTRIES_SHOWN + 1 : first; i <= last; i++)
        dlab_scene_put(s, node->time, log, i, "entry term=%u", raft_at(&r, i)->term);
    dlab_scene_prune(s, node->time, log, DLAB_ITEM_LEFT);
}

void dlab_raft_describe(const dlab_core *core, const dlab_message *m, char *text, size_t size)
{
    const dlab_raft *c = core->config;
    if (m->kind == DLAB_RAFT_APPEND)
        (void)snprintf(text, size, " entries=%u", ((const raft_append_body *)m->body)->count);
    if (c->service != NULL || (m->kind != DLAB_RAFT_COMMAND && m->kind != DLAB_RAFT_RESULT)) return;
    const raft_command_body *body = m->body;
    const uint32_t value = (uint32_t)dlab_raft_command_value(m);
    const bool asks = m->kind == DLAB_RAFT_COMMAND;
    (void)snprintf(text, size, " %s=%d label=%s shade=%u", asks ? "reads" : "ok",
                   asks ? body->kind == DLAB_RAFT_OP_READ : body->status == DLAB_RAFT_RESULT_OK,
                   dlab_value_name_of(value).text, shade_of(value));
}
