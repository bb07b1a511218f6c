/* See opinions.h. */
#include "models/links/gossip_membership/opinions.h"

#include <string.h>

#include "engine/base/spaced.h"

enum { FIRST_SETTLE = 256, ROWS = 64 };

int dlab_opinions_open(dlab_opinions *o, uint32_t nodes, dlab_ctx *ctx)
{
    *o = (dlab_opinions){ .nodes = nodes,
                          .blocks = (nodes + DLAB_OPINION_BLOCK - 1) / DLAB_OPINION_BLOCK,
                          .settle_at = FIRST_SETTLE,
                          .ctx = ctx };
    o->common = dlab_alloc(ctx, nodes, sizeof *o->common);
    o->differ = dlab_alloc(ctx, nodes, sizeof *o->differ);
    o->disputed = dlab_alloc(ctx, nodes, sizeof *o->disputed);
    o->free_rows = dlab_alloc(ctx, (size_t)nodes + ROWS, sizeof *o->free_rows);
    return ctx->err.code;
}

/* Double the number of blocks, so that allocations are few. */
static int make_blocks(dlab_opinions *o)
{
    const size_t more = o->made < 32 ? 32 : o->made;
    dlab_opinion_block *blocks = dlab_arena_alloc_spaced(&o->ctx->arena, more, sizeof *blocks, &o->ctx->err);
    dlab_opinion_block **list = dlab_alloc(o->ctx, o->made + more, sizeof(dlab_opinion_block *));
    if (blocks == NULL || list == NULL) return o->ctx->err.code;
    for (size_t i = 0; i < more; i++) list[i] = dlab_spaced_at(blocks, i);
    o->free_blocks = list;
    o->free_block_count = more;
    o->made += more;
    return DLAB_OK;
}

static int make_rows(dlab_opinions *o)
{
    const uint32_t more = o->nodes < ROWS ? o->nodes : ROWS;
    dlab_opinion_block **rows =
        dlab_arena_alloc_spaced(&o->ctx->arena, more, o->blocks * sizeof(dlab_opinion_block *), &o->ctx->err);
    if (rows == NULL) return o->ctx->err.code;
    for (uint32_t i = 0; i < more; i++) o->free_rows[i] = dlab_spaced_at(rows, (size_t)i * o->blocks);
    o->free_row_count = more;
    return DLAB_OK;
}

int dlab_opinions_set(dlab_opinions *o, uint32_t observer, uint32_t member, dlab_claim claim)
{
    if (o->differ[member] == NULL) {
        if (o->common[member] == claim) return DLAB_OK;
        if (o->free_row_count == 0 && make_rows(o)) return o->ctx->err.code;
        o->differ[member] = o->free_rows[--o->free_row_count];
        dlab_unpoison(o->differ[member], o->blocks * sizeof(dlab_opinion_block *));
        memset(o->differ[member], 0, o->blocks * sizeof(dlab_opinion_block *));
        o->disputed[o->disputed_count++] = member;
    }
    dlab_opinion_block **block = &o->differ[member][observer / DLAB_OPINION_BLOCK];
    if (*block == NULL) {
        if (o->free_block_count == 0 && make_blocks(o)) return o->ctx->err.code;
        *block = o->free_blocks[--o->free_block_count];
        dlab_unpoison_object(*block);
        memset(*block, 0, sizeof **block);
        o->used++;
    }
    (*block)->cells[observer % DLAB_OPINION_BLOCK] = claim + 1;
    return DLAB_OK;
}

/* Do all running observers hold the same claim about this member? Its own claim does not count. */
static bool agreed(const dlab_opinions *o, uint32_t member, const bool *running, dlab_claim *claim)
{
    bool any = false;
    for (uint32_t i = 0; i < o->nodes; i++) {
        if (!running[i] || i == member) continue;
        const dlab_claim held = dlab_opinions_get(o, i, member);
        if (any && held != *claim) return false;
        *claim = held;
        any = true;
    }
    return any;
}

static void release(dlab_opinions *o, uint32_t member)
{
    dlab_opinion_block **row = o->differ[member];
    for (uint32_t b = 0; b < o->blocks; b++) {
        if (row[b] == NULL) continue;
        o->free_blocks[o->free_block_count++] = row[b];
        dlab_poison_object(row[b]);
        o->used--;
    }
    o->free_rows[o->free_row_count++] = row;
    dlab_poison(row, o->blocks * sizeof(dlab_opinion_block *));
    o->differ[member] = NULL;
}

int dlab_opinions_settle(dlab_opinions *o, const bool *running)
{
    uint32_t left = 0;
    if (o->used < o->settle_at) return DLAB_OK;
    for (uint32_t k = 0; k < o->disputed_count; k++) {
        const uint32_t member = o->disputed[k];
        dlab_claim claim = 0;
        if (dlab_step(o->ctx, 1 + o->nodes / 1000)) return o->ctx->err.code;
        if (agreed(o, member, running, &claim)) {
            o->common[member] = claim;
            release(o, member);
        } else {
            o->disputed[left++] = member;
        }
    }
    o->disputed_count = left;
    o->settle_at = 2 * o->used + FIRST_SETTLE;
    return DLAB_OK;
}
