/* What the files of the store in regions share: the steps of its nodes. */
#ifndef DISTLAB_REPLICATION_MULTI_REGION_INTERNAL_H
#define DISTLAB_REPLICATION_MULTI_REGION_INTERNAL_H
#include "models/replication/multi_region/state.h"

typedef struct mr_turn {
    const dlab_mr *c;
    uint32_t node;
    unsigned char *state;
    const dlab_input *in;
    dlab_outputs *out;
} mr_turn;

static inline mr_region *mr_own(const mr_turn *t) { return mr_region_of(t->c, t->state); }
static inline mr_pending *mr_pending_of(const mr_turn *t, uint32_t client)
{
    return (mr_pending *)(void *)(t->state + t->c->pending) + client;
}
static inline mr_user *mr_user_of(const dlab_mr *c, const void *state)
{
    return (mr_user *)((uintptr_t)state + c->user);
}

/* The nearest region that is up, seen from another; MR_NOBODY: none is. */
static inline uint32_t mr_nearest_up(const dlab_mr *c, uint32_t from, uint32_t up)
{
    for (uint32_t i = 0; i < c->regions; i++)
        if (up >> c->nearest[from][i] & 1) return c->nearest[from][i];
    return MR_NOBODY;
}

static inline void mr_persist_cell(const mr_turn *t, uint32_t key)
{
    dlab_persist(t->out, key * sizeof(mr_cell), sizeof(mr_cell), false, 0);
}

/* The map as it is at the start. */
void dlab_mr_first_map(const dlab_mr *c, mr_map *map);

/* --- Copies and changes between regions (copy.c) */

/* A write reaches the others after the lag. */
void dlab_mr_tell_others(const mr_turn *t, const mr_change *change);
void dlab_mr_ship(const mr_turn *t); /* those that are due */
void dlab_mr_take_change(const mr_turn *t, const mr_change *change);
void dlab_mr_take_numbered(const mr_turn *t, const dlab_message *m);

/* Copy everything from all regions that are up; what follows happens when all have answered. */
void dlab_mr_catch_up(const mr_turn *t);
void dlab_mr_ask_again(const mr_turn *t);
void dlab_mr_give_copies(const mr_turn *t, const dlab_message *m);
void dlab_mr_take_copies(const mr_turn *t, const dlab_message *m);
void dlab_mr_adopt(const mr_turn *t, const mr_map *map);
void dlab_mr_renew(const mr_turn *t);

/* --- Nodes */

void dlab_mr_region_step(const mr_turn *t);  /* region.c */
void dlab_mr_control_step(const mr_turn *t); /* control.c */

#endif
