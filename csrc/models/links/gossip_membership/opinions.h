/* Who holds which claim about whom, without a table of all pairs. Most of the time everybody agrees about a
 * member: then one common claim says it. Only where some observers differ are there cells, for a block of
 * neighbouring observers at a time. When all who run agree again, that claim becomes the common one. */
#ifndef DISTLAB_LINKS_GOSSIP_MEMBERSHIP_OPINIONS_H
#define DISTLAB_LINKS_GOSSIP_MEMBERSHIP_OPINIONS_H
#include <distlab/model.h>

#include "models/links/gossip_membership/claims.h"

enum { DLAB_OPINION_BLOCK = 128 }; /* observers */

typedef struct dlab_opinion_block {
    uint32_t cells[DLAB_OPINION_BLOCK]; /* claim + 1; 0: the common claim */
} dlab_opinion_block;

typedef struct dlab_opinions {
    uint32_t nodes, blocks; /* blocks of a member */
    dlab_claim *common;
    dlab_opinion_block ***differ; /* of each member: NULL, or its blocks, each of which may be NULL */
    uint32_t *disputed;           /* members about whom there are blocks */
    uint32_t disputed_count;
    dlab_opinion_block **free_blocks;
    dlab_opinion_block ***free_rows;
    size_t free_block_count, free_row_count, used, made, settle_at;
    dlab_ctx *ctx;
} dlab_opinions;

/* Everybody holds everybody alive, in incarnation 0. */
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

/* Change it. */
int dlab_opinions_set(dlab_opinions *o, uint32_t observer, uint32_t member, dlab_claim claim);

/* Give back what is no longer needed, if enough has come together; running[i]: observer i counts. Members
 * may leave `disputed`. */
int dlab_opinions_settle(dlab_opinions *o, const bool *running);

#endif
