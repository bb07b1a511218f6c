/* The claim that each observer holds about each member, stored without a table of all pairs.
 *
 * Most of the time all observers agree about a member, and one common claim is stored. Where some differ,
 * cells are allocated for blocks of neighbouring observers. When all running observers agree again, their
 * claim becomes the common one. */
#ifndef DISTLAB_LINKS_GOSSIP_MEMBERSHIP_OPINIONS_H
#define DISTLAB_LINKS_GOSSIP_MEMBERSHIP_OPINIONS_H
#include <distlab/model.h>

#include "models/links/gossip_membership/claims.h"

enum { DLAB_OPINION_BLOCK = 128 }; /* observers */

typedef struct dlab_opinion_block {
    uint32_t cells[DLAB_OPINION_BLOCK]; /* claim + 1; 0: the common claim */
} dlab_opinion_block;

typedef struct dlab_opinions {
    uint32_t nodes, blocks; /* blocks: number of blocks for one member */
    dlab_claim *common;
    dlab_opinion_block ***differ; /* by member: NULL, or a row of blocks, each of which may be NULL */
    uint32_t *disputed;           /* the members that have a row */
    uint32_t disputed_count;
    /* Stacks instead of the free lists of pool.h: neither a block nor a row has a member for a link. */
    dlab_opinion_block **free_blocks;
    dlab_opinion_block ***free_rows;
    size_t free_block_count, free_row_count, used, made, settle_at;
    dlab_ctx *ctx;
} dlab_opinions;

/* At the start, every observer holds every member alive, in incarnation 0. */
int dlab_opinions_open(dlab_opinions *o, uint32_t nodes, dlab_ctx *ctx);

/* What an observer holds about a member. */
static inline dlab_claim dlab_opinions_get(const dlab_opinions *o, uint32_t observer, uint32_t member)
{
    dlab_opinion_block *const *row = o->differ[member];
    if (__builtin_expect(row == NULL, 1)) return o->common[member];
    const dlab_opinion_block *block = row[observer / DLAB_OPINION_BLOCK];
    const uint32_t cell = block != NULL ? block->cells[observer % DLAB_OPINION_BLOCK] : 0;
    return cell != 0 ? cell - 1 : o->common[member];
}

/* Set the claim that an observer holds about a member. */
int dlab_opinions_set(dlab_opinions *o, uint32_t observer, uint32_t member, dlab_claim claim);

/* If enough blocks are in use, release those of members about whom all running observers agree. Such members
 * leave `disputed`. */
int dlab_opinions_settle(dlab_opinions *o, const bool *running);

#endif
