/* What a scene shows of a consumer group: its coordinator, who reads each partition, how far, and what is
 * committed. */
#include "engine/containers/text.h"
#include "models/messaging/partitioned_log/group/internal.h"

enum { PARTITIONS_NAMED = 3, CONSUMERS_LINKED = 5, UNPROCESSED_STEP = 10 };

/* The coordinator's members, and how many of them a rebalance still waits for. A single consumer has nobody
 * to share with, so its scene leaves the coordinator out. */
static void show_coordinator(group_run *w)
{
    const dlab_group *g = &w->group;
    const uint32_t actor = dlab_log_coordinator_node(w->log);
    uint32_t members = 0, awaited = 0;
    if (g->rules.consumers < 2 || w->members_shown) return;
    w->members_shown = true;
    for (uint32_t s = 0; s < DLAB_GROUP_SESSIONS * g->rules.consumers; s++) {
        members += g->sessions[s].open;
        awaited += g->sessions[s].open && g->barrier->rebalancing && !g->sessions[s].joined;
    }
    dlab_scene_state(w->log->ctx->scene, dlab_log_now(w->log), actor, "members=%u awaited=%u", members,
                     awaited);
}

void dlab_consumers_open_scene(const group_run *w)
{
    const uint32_t actor = dlab_log_coordinator_node(w->log), count = w->group.rules.consumers;
    if (count < 2) return;
    dlab_scene_actor(w->log->ctx->scene, actor, DLAB_NOBODY, "coordinator");
    for (uint32_t c = 0; c < count && count <= CONSUMERS_LINKED; c++)
        dlab_scene_link(w->log->ctx->scene, 0, actor, w->first_node + c, "connection");
}

void dlab_consumers_show(group_run *w, uint32_t c)
{
    dlab_scene *s = w->log->ctx->scene;
    const dlab_group_member *m = &w->group.members[c];
    const int64_t now = dlab_log_now(w->log);
    char text[32];
    dlab_appender to = dlab_appender_of(text, sizeof text);
    if (m->owned > PARTITIONS_NAMED || m->owned == 0) dlab_append(&to, "%u partitions", m->owned);
    for (uint32_t i = 0; i < m->owned; i++) {
        const dlab_group_cursor *k = &dlab_group_cursors(&w->group, c)[i];
        if (m->owned <= PARTITIONS_NAMED) dlab_append(&to, "%sP%u", i > 0 ? " " : "", k->partition);
        else if (k->partition >= DLAB_SCENE_ROLE_MAX) break;
        if (w->progress[k->partition].owner == c)
            dlab_scene_value(s, now, dlab_log_partition_actor(k->partition), "position", (double)k->position);
    }
    dlab_scene_state(s, now, w->first_node + c, "duty=%s", text);
    show_coordinator(w);
    if (w->consumers[c].incarnation == 0)
        dlab_scene_state(s, now, w->first_node + c, "status=%s", m->running ? "up" : "absent");
}

/* The trace has one record for every end of a process, but an orderly one is no crash. */
void dlab_consumers_show_shutdown(const group_run *w, uint32_t c)
{
    dlab_scene_state(w->log->ctx->scene, dlab_log_now(w->log), w->first_node + c, "status=absent");
    dlab_scene_shutdown(w->log->ctx->scene, dlab_log_now(w->log), w->first_node + c);
}

/* The records that no consumer has processed, in steps. Unlike the lag, they do not wait for a commit. */
static void show_unprocessed(const group_run *w, int64_t now)
{
    int64_t count = 0;
    if (!dlab_scene_covers(w->log->ctx->scene, now)) return;
    for (uint32_t p = 0; p < w->group.rules.partitions && p < DLAB_SCENE_ROLE_MAX; p++)
        count += w->progress[p].end - w->progress[p].reached;
    dlab_scene_value(w->log->ctx->scene, now, DLAB_NOBODY, "unprocessed",
                     (double)(count - count % UNPROCESSED_STEP));
}

void dlab_consumers_show_partition(const group_run *w, uint32_t p)
{
    dlab_scene *s = w->log->ctx->scene;
    const partition_progress *r = &w->progress[p];
    const uint32_t actor = dlab_log_partition_actor(p);
    const int64_t now = dlab_log_now(w->log), committed = w->group.committed[p];
    dlab_scene_value(s, now, actor, "committed", (double)committed);
    if (!r->owned) dlab_scene_value(s, now, actor, "position", (double)r->reached);
    dlab_scene_value(s, now, actor, "reader", r->owned ? (double)(w->first_node + r->owner) : -1);
    dlab_scene_value(s, now, DLAB_NOBODY, "lag", (double)w->lag);
    show_unprocessed(w, now);
}

void dlab_consumers_show_commit(const group_run *w, uint32_t p)
{
    dlab_scene_remove_range(w->log->ctx->scene, dlab_log_now(w->log),
                            DLAB_PLACE("partition", dlab_log_partition_actor(p)), INT64_MIN,
                            w->group.committed[p] - DLAB_LOG_SHOWN, DLAB_ITEM_LEFT);
}
