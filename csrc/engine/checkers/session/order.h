/* A topological order of all accesses that is maintained as links between writes are added. A link that would
 * close a cycle is refused. Only the part of the order between the two ends of a link is visited (Pearce and
 * Kelly, J. Exp. Algorithmics 11, 2006). */
#ifndef DISTLAB_CHECKERS_SESSION_ORDER_H
#define DISTLAB_CHECKERS_SESSION_ORDER_H
#include "engine/checkers/session/past.h"
#include "engine/containers/rows.h"

/* Write u comes before write w. */
typedef struct dlab_link {
    uint32_t u, w;
    uint32_t next_from, next_to; /* the next link from u and the next link to w, plus one */
} dlab_link;

typedef struct dlab_order {
    const dlab_session_index *index;
    const uint32_t *start;            /* the ranks without any link */
    bool causal;                      /* all reads count, not only those of one session */
    uint32_t session;                 /* the session whose reads count if not `causal` */
    uint32_t *rank;                   /* for each access */
    const bool *skip;                 /* reads that do not count */
    uint32_t *first_reader, *readers; /* for each write */
    uint32_t *child;                  /* for each access: a session that starts after it, plus one */
    uint32_t *sibling;   /* for each session: another that starts after the same access, plus one */
    uint32_t *from, *to; /* for each write: its last link, + 1 */
    DLAB_TYPED_ROWS(dlab_link) links;
    uint32_t *linked, looks; /* for each write: the last dlab_order_look that found a link from it */
    uint32_t *mark, marks;   /* for each access: the last search that found it */
    uint32_t *found;         /* scratch space for accesses */
    uint32_t *moved, moves;  /* accesses whose rank changed */
    bool *has_moved;
    uint64_t work;
} dlab_order;

int dlab_order_open(dlab_order *order, const dlab_session_index *index, const uint32_t *start,
                    const bool *skip, bool causal, dlab_arena *arena, dlab_error *err);
void dlab_order_close(dlab_order *order);

/* Remove all links, and start the view of a session. */
void dlab_order_begin(dlab_order *order, uint32_t session);

/* Mark the writes that have a link to w, for dlab_order_has. */
void dlab_order_look(dlab_order *order, uint32_t w);

/* Is there a link from u to the write that was last passed to dlab_order_look? */
static inline bool dlab_order_has(const dlab_order *order, uint32_t u)
{
    return order->linked[u] == order->looks;
}

/* Add a new link. Returns false if w already precedes u. */
bool dlab_order_add(dlab_order *order, uint32_t u, uint32_t w, dlab_error *err);

static inline const dlab_link *dlab_order_link(const dlab_order *order, uint32_t k)
{
    return order->links.rows + k;
}

#endif
