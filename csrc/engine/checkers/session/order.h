/* An order of all accesses that grows: what comes before what is kept while links are added, and a link
 * that closes a circle is refused. Only the part of the order between the two ends of a link is looked at
 * (Pearce and Kelly, J. Exp. Algorithmics 11, 2006). */
#ifndef DISTLAB_CHECKERS_SESSION_ORDER_H
#define DISTLAB_CHECKERS_SESSION_ORDER_H
#include "engine/checkers/session/past.h"

/* Write u comes before write w. */
typedef struct dlab_link {
    uint32_t u, w;
    uint32_t next_from, next_to; /* other links from u, and to w; + 1 */
} dlab_link;

typedef struct dlab_order {
    const dlab_pasts *pasts;
    bool causal;                      /* all reads count, not only those of one session */
    uint32_t session;                 /* that one */
    uint32_t *rank;                   /* of each access */
    const bool *skip;                 /* reads that do not count */
    uint32_t *first_reader, *readers; /* of each write */
    uint32_t *child,
        *sibling;        /* of each access: a session that begins behind it, + 1; of a session: another one */
    uint32_t *from, *to; /* of each write: its last link, + 1 */
    dlab_buffer links;
    uint32_t *linked, looks; /* of each write: the last look at a write that it is linked to */
    uint32_t *mark, marks;   /* of each access: the last search that found it */
    uint32_t *found;         /* room for accesses */
    uint32_t *moved, moves;  /* accesses whose rank changed */
    bool *has_moved;
    uint64_t work;
} dlab_order;

int dlab_order_open(dlab_order *order, const dlab_pasts *pasts, const bool *skip, bool causal,
                    dlab_arena *arena, dlab_error *err);
void dlab_order_close(dlab_order *order);

/* Forget all links, and begin with the view of a session. */
void dlab_order_begin(dlab_order *order, uint32_t session);

/* Look which links to w there are, before some are added. */
void dlab_order_look(dlab_order *order, uint32_t w);

/* Is there a link from u to the write that was looked at last? */
static inline bool dlab_order_has(const dlab_order *order, uint32_t u)
{
    return order->linked[u] == order->looks;
}

/* Add a link that is not there. false: w already comes before u. */
bool dlab_order_add(dlab_order *order, uint32_t u, uint32_t w, dlab_error *err);

static inline const dlab_link *dlab_order_link(const dlab_order *order, uint32_t k)
{
    return (const dlab_link *)(const void *)order->links.rows + k;
}

#endif
