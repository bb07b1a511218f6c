/* See effects.h. */
#include "components/raft/effects.h"

#include "components/raft/internal.h"
#include "engine/base/assertion.h"

enum { INITIAL_RING_CAPACITY = 64 };

static dlab_raft_applied_entry *applied_entry(const dlab_raft_effects *effects, uint32_t number)
{
    DLAB_ASSERT(number >= 1 && number <= effects->entries.count);
    return dlab_ring_at(&effects->entries, number - 1);
}

/* The number of the entry that a server has at an index; 0 if no server has applied it. */
static inline uint32_t find_applied(const dlab_raft_effects *effects, const raft *server, uint32_t index)
{
    const uint64_t chain = raft_chain_at(server, index);
    uint32_t number = index < effects->newest.count ? *dlab_ring_at(&effects->newest, index) : 0;
    while (number != 0 && applied_entry(effects, number)->chain != chain)
        number = applied_entry(effects, number)->rival;
    return number;
}

/* Search a server's log backwards from *index for an entry that some server has applied. Lowers *index to
 * that entry and returns its number, or 0 if there is none. */
static inline uint32_t find_last_applied(const dlab_raft_effects *effects, const raft *server,
                                         uint32_t *index)
{
    for (;; --*index) {
        const uint32_t number = find_applied(effects, server, *index);
        if (number != 0 || *index < server->live->first) return number;
    }
}

/* Add a server's entries up to index `last` to the tree. Returns the number of the last one; 0 after an
 * error. */
static uint32_t record_applied(dlab_raft_effects *effects, const raft *server, uint32_t last)
{
    dlab_ctx *ctx = effects->trial->world.ctx;
    uint32_t index = last;
    uint32_t parent = find_last_applied(effects, server, &index);
    while (effects->newest.count <= last) {
        if (dlab_ring_reserve(&effects->newest, INITIAL_RING_CAPACITY, &ctx->arena, &ctx->err)) return 0;
        *dlab_ring_push(&effects->newest) = 0;
    }
    while (index++ < last) {
        uint32_t *newest = dlab_ring_at(&effects->newest, index);
        if (dlab_ring_reserve(&effects->entries, INITIAL_RING_CAPACITY, &ctx->arena, &ctx->err)) return 0;
        *dlab_ring_push(&effects->entries) = (dlab_raft_applied_entry){ .chain = raft_chain_at(server, index),
                                                                        .parent = parent,
                                                                        .rival = *newest };
        parent = *newest = (uint32_t)effects->entries.count;
    }
    return parent;
}

void dlab_raft_effects_follow(dlab_raft_effects *effects, uint32_t node)
{
    const raft server =
        raft_open(effects->raft, node, dlab_world_state(&effects->trial->world, node), NULL, NULL);
    const uint32_t applied = server.live->applied;
    if (applied == effects->applied[node]) return;
    effects->applied[node] = applied;
    if (applied > 0 && applied <= server.live->last) (void)record_applied(effects, &server, applied);
}

int dlab_raft_effects_execute(dlab_raft_effects *effects, void *state, uint32_t index)
{
    const raft server = raft_open(effects->raft, 0, state, NULL, NULL);
    const dlab_raft_entry *write = dlab_raft_entry_at(effects->raft, state, index);
    const uint32_t number = write != NULL ? record_applied(effects, &server, index) : 0;
    if (number == 0) return effects->trial->world.ctx->err.code;
    dlab_raft_applied_entry *entry = applied_entry(effects, number);
    /* Every server executes the write, but only the first execution counts as its effect. */
    if (entry->value != 0) return DLAB_OK;
    entry->value = (uint32_t)write->value;
    dlab_trial_effect(effects->trial, entry->value);
    return DLAB_OK;
}

void dlab_raft_effects_adopt(dlab_raft_effects *effects, void *state)
{
    const raft server = raft_open(effects->raft, 0, state, NULL, NULL);
    uint32_t index = server.live->last;
    const uint32_t tip = find_last_applied(effects, &server, &index);
    /* Usually the log holds every applied entry, and nothing has to be undone or restored. */
    if (index == effects->entries.count && !effects->has_undone) return;
    if (dlab_step(effects->trial->world.ctx, effects->entries.count)) return;
    effects->has_undone = true;

    /* A parent is older than its child, so one pass from the newest entry meets the whole path. */
    uint32_t next_on_path = tip;
    for (uint32_t number = (uint32_t)effects->entries.count; number > 0; number--) {
        dlab_raft_applied_entry *entry = applied_entry(effects, number);
        const bool is_lost = number != next_on_path;
        if (!is_lost) next_on_path = entry->parent;
        if (entry->value == 0 || entry->is_undone == is_lost) continue;
        entry->is_undone = is_lost;
        if (is_lost) dlab_trial_undo(effects->trial, entry->value);
        else dlab_trial_effect(effects->trial, entry->value);
    }
}
