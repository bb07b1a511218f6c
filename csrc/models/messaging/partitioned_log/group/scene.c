/* What a scene shows of a consumer group: who reads each partition, how far, and what is committed. */
#include "engine/containers/text.h"
#include "models/messaging/partitioned_log/group/internal.h"

enum { PARTITIONS_NAMED = 3 };

void dlab_consumers_show(const group_run *w, uint32_t c)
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
        if (w->progress[k->partition].owner == c)
            dlab_scene_value(s, now, dlab_log_partition_actor(k->partition), "position", (double)k->position);
    }
    dlab_scene_state(s, now, w->first_node + c, "duty=%s", text);
    if (w->consumers[c].incarnation == 0)
        dlab_scene_state(s, now, w->first_node + c, "status=%s", m->running ? "up" : "absent");
}

void dlab_consumers_show_partition(const group_run *w, uint32_t p)
{
    dlab_scene *s = w->log->ctx->scene;
    const partition_progress *r = &w->progress[p];
    const uint32_t actor = dlab_log_partition_actor(p);
    const int64_t now = dlab_log_now(w->log), committed = w->group.committed[p];
    dlab_scene_value(s, now, actor, "committed", (double)committed);
    dlab_scene_value(s, now, actor, "reader", r->owned ? (double)(w->first_node + r->owner) : -1);
    dlab_scene_value(s, now, DLAB_NOBODY, "lag", (double)w->lag);
}

void dlab_consumers_show_commit(const group_run *w, uint32_t p)
{
    dlab_scene_remove_range(w->log->ctx->scene, dlab_log_now(w->log),
                            DLAB_PLACE("partition", dlab_log_partition_actor(p)), INT64_MIN,
                            w->group.committed[p] - DLAB_LOG_SHOWN, DLAB_ITEM_LEFT);
}
