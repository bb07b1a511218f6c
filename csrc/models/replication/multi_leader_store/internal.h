/* What the files of the multi-leader store share. The state of a site: what its disk holds
 * (multi_leader_site, the last operation of each client, a cell for each key), then the order of its changes
 * and what it knows of the other sites. */
#ifndef DISTLAB_REPLICATION_MULTI_LEADER_STORE_INTERNAL_H
#define DISTLAB_REPLICATION_MULTI_LEADER_STORE_INTERNAL_H
#include "models/replication/multi_leader_store/multi_leader_store.h"

#define MULTI_LEADER_NOBODY UINT32_MAX
enum {
    MULTI_LEADER_BATCH_MAX = 64,
    MULTI_LEADER_MESSAGES_AT_ONCE = 8
}; /* keys in a message; messages to one site */

/* What a site holds of a key; all zero: nothing. Behind it, for each site, how many of its writes are taken
 * into account, and then the value of the last one. */
typedef struct multi_leader_cell {
    int64_t time;         /* timestamp of the winner by lww */
    uint32_t value, site; /* of the winner; the site that took it */
    uint32_t number;      /* the how many-th write of that site it is */
    uint32_t updates;     /* so many writes the winner builds on, itself included */
    uint32_t live;        /* bit s: nobody who knew the last write of site s has replaced it */
    uint32_t writer; /* the site whose write left the cell like this, MULTI_LEADER_NOBODY: several together */
    uint32_t known[];
} multi_leader_cell;

typedef struct multi_leader_site {
    uint32_t changes; /* the number of the last one */
    uint32_t update;  /* changes that told it something new, and those numbered again after a restart */
    uint32_t touched; /* the key that changed last, + 1 */
    uint32_t unused;
    uint32_t last[]; /* by client: the last write that it has made or passed on */
} multi_leader_site;

/* Keys in the order of their last change, + 1; 0: none. Place 0 holds the ends of the list. */
typedef struct multi_leader_link {
    uint32_t before, after, change;
} multi_leader_link;

/* Another site. */
typedef struct multi_leader_peer {
    uint32_t sent, confirmed;   /* changes up to here are on their way, have arrived */
    uint32_t received, resent;  /* changes of it that this site has; `sent` when a gap was last filled */
    int64_t waits, asks, tried; /* since when it owes a confirmation, a result; the last attempt since then */
    uint32_t resends, unused;   /* of place 0: the timer runs */
} multi_leader_peer;

/* An operation of a client: it begins the body of each message about it. */
typedef struct multi_leader_about {
    uint32_t client, sequence, key, refused;
} multi_leader_about;

/* Changes (after .. up to): cells follow, each behind its key. */
typedef struct multi_leader_changes {
    uint32_t after, count;
} multi_leader_changes;

typedef struct step_context {
    const dlab_multi_leader_store *c;
    uint32_t node;
    unsigned char *state;
    const dlab_input *in;
    dlab_outputs *out;
} step_context;

static inline multi_leader_site *multi_leader_head(const step_context *t)
{
    return (multi_leader_site *)(void *)t->state;
}
static inline multi_leader_cell *multi_leader_cell_at(const dlab_multi_leader_store *c, const void *state,
                                                      uint32_t key)
{
    return (multi_leader_cell *)(void *)((unsigned char *)(uintptr_t)state + c->cells + key * c->cell);
}
static inline multi_leader_link *multi_leader_links(const step_context *t)
{
    return (multi_leader_link *)(void *)(t->state + t->c->links);
}
static inline multi_leader_peer *multi_leader_peer_of(const step_context *t, uint32_t site)
{
    return (multi_leader_peer *)(void *)(t->state + t->c->peers) + site;
}
static inline uint32_t *multi_leader_values(const dlab_multi_leader_store *c, const multi_leader_cell *cell)
{
    return (uint32_t *)(uintptr_t)cell->known + c->sites;
}

/* --- Cells (cell.c) */

/* A write of this site: it replaces everything that the cell holds. */
void dlab_multi_leader_store_put(const dlab_multi_leader_store *c, multi_leader_cell *cell, uint32_t site,
                                 uint32_t value, int64_t wall);

/* What both know together. Returns how many writes were new to `cell`; *conflict: one of them and another
 * value were written without knowing of each other. */
uint32_t dlab_multi_leader_store_join(const dlab_multi_leader_store *c, multi_leader_cell *cell,
                                      const multi_leader_cell *other, bool *conflict);

/* Where the last writer does not simply win: the value that a read returns, and how many there are. */
uint32_t dlab_multi_leader_store_combined(const dlab_multi_leader_store *c, const multi_leader_cell *cell);
uint32_t dlab_multi_leader_store_different(const dlab_multi_leader_store *c, const multi_leader_cell *cell);

/* The same for every resolution. */
static inline uint32_t dlab_multi_leader_store_visible(const dlab_multi_leader_store *c,
                                                       const multi_leader_cell *cell)
{
    return c->p.resolution == DLAB_MULTI_LEADER_STORE_LAST_WRITER ? cell->value
                                                                  : dlab_multi_leader_store_combined(c, cell);
}
static inline uint32_t dlab_multi_leader_store_several(const dlab_multi_leader_store *c,
                                                       const multi_leader_cell *cell)
{
    const bool one = c->p.resolution == DLAB_MULTI_LEADER_STORE_LAST_WRITER ||
                     c->p.resolution == DLAB_MULTI_LEADER_STORE_COUNTER;
    return one ? cell->number != 0 : dlab_multi_leader_store_different(c, cell);
}

/* Do both take the same writes into account? */
bool dlab_multi_leader_store_same_writes(const dlab_multi_leader_store *c, const multi_leader_cell *a,
                                         const multi_leader_cell *b);

/* --- Sites (site.c) */

void dlab_multi_leader_store_site_step(const dlab_multi_leader_store *c, uint32_t node, void *state,
                                       const dlab_input *in, dlab_outputs *out);

#endif
