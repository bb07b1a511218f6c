/* What a scene shows of atomic commit beyond its trace: the latest records of each log, the locks of the
 * transactions in doubt, and the partitions that happen at a step. */
#include "models/transactions/atomic_commit/run.h"

enum { RECORDS_SHOWN = 20 };

/* Partitions at a step are numbered after any fault of a plan. */
#define FIRST_SPLIT (UINT64_C(1) << 40)

void dlab_atomic_commit_show(const dlab_core *core, const dlab_shown *node)
{
    const commit_run *run = ((const commit_config *)core->config)->run;
    const dlab_atomic_commit_record *records = node->state;
    const dlab_label *states = dlab_atomic_commit_schema.states;
    const dlab_place log = DLAB_PLACE("log", node->node);
    const uint32_t first = run->arrived > RECORDS_SHOWN ? run->arrived - RECORDS_SHOWN : 0;
    uint32_t latest = UINT32_MAX;
    dlab_scene_remove_range(node->scene, node->time, log, -1, (int64_t)first - 1, DLAB_ITEM_LEFT);
    for (uint32_t id = first; id < run->arrived; id++) {
        if (records[id].state != IS_UNKNOWN)
            dlab_scene_put(node->scene, node->time, log, latest = id, "record phase=%s",
                           states[records[id].state].name);
        else if (records[id].accepted != 0)
            dlab_scene_put(node->scene, node->time, log, id, "acceptance phase=%s",
                           states[records[id].accepted].name);
    }
    dlab_scene_prune(node->scene, node->time, log, DLAB_ITEM_LOST);
    dlab_scene_state(node->scene, node->time, node->node, "phase=%s latest=%u locks=%u",
                     states[latest == UINT32_MAX ? IS_UNKNOWN : records[latest].state].name, latest + 1,
                     dlab_atomic_commit_is_participant(&run->rules, node->node) ? run->locks[node->node] : 0);
}

void dlab_atomic_commit_show_doubt(commit_run *s, uint32_t node, uint32_t id, int by)
{
    const int64_t now = dlab_world_now(&s->world);
    const dlab_place locks = DLAB_PLACE("locks", node);
    s->locks[node] += (uint32_t)by;
    dlab_scene_value(s->ctx->scene, now, node, "locks", s->locks[node]);
    if (by < 0) dlab_scene_remove(s->ctx->scene, now, locks, id, DLAB_ITEM_LEFT);
    else
        dlab_scene_put(s->ctx->scene, now, locks, id, "lock hot=%d",
                       s->monitors[id].hot && node == COMMIT_HOT_NODE);
}

void dlab_atomic_commit_show_split(const commit_run *s, uint64_t members)
{
    const uint64_t id = FIRST_SPLIT + s->splits;
    dlab_scene_fault(s->ctx->scene, dlab_world_now(&s->world), id, DLAB_NOBODY, DLAB_NOBODY,
                     "partition amount=0 by_hand=0");
    for (uint32_t from = 0; from < s->protocol.nodes; from++)
        for (uint32_t to = 0; to < s->protocol.nodes; to++)
            if (((members >> from ^ members >> to) & 1) != 0)
                dlab_scene_fault_link(s->ctx->scene, id, from, to);
}

void dlab_atomic_commit_show_mend(const commit_run *s, uint64_t split)
{
    dlab_scene_heal(s->ctx->scene, dlab_world_now(&s->world), FIRST_SPLIT + split);
}
