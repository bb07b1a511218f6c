/* What the files of the multi-leader store share. The state of a site: what its disk holds (ml_site, the
 * last operation of each client, a cell for each key), then the order of its changes and what it knows of
 * the other sites. */
#ifndef DISTLAB_REPLICATION_MULTI_LEADER_STORE_INTERNAL_H
#define DISTLAB_REPLICATION_MULTI_LEADER_STORE_INTERNAL_H
#include "models/replication/multi_leader_store/multi_leader_store.h"

#define ML_NOBODY UINT32_MAX
enum { ML_BATCH_MAX = 64, ML_MESSAGES_AT_ONCE = 8 }; /* keys in a message; messages to one site */

/* What a site holds of a key; all zero: nothing. Behind it, for each site, how many of its writes are taken
 * into account, and then the value of the last one. */
typedef struct ml_cell {
    int64_t time;         /* timestamp of the winner by lww */
    uint32_t value, site; /* of the winner; the site that took it */
    uint32_t number;      /* the how many-th write of that site it is */
    uint32_t updates;     /* so many writes the winner builds on, itself included */
    uint32_t live;        /* bit s: nobody who knew the last write of site s has replaced it */
    uint32_t writer;      /* the site whose write left the cell like this, ML_NOBODY: several together */
    uint32_t known[];
} ml_cell;

typedef struct ml_site {
    uint32_t changes; /* the number of the last one */
    uint32_t news;    /* changes that told it something new, and those numbered again after a restart */
    uint32_t touched; /* the key that changed last, + 1 */
    uint32_t unused;
    uint32_t last[]; /* by client: the last write that it has made or passed on */
} ml_site;

/* Keys in the order of their last change, + 1; 0: none. Place 0 holds the ends of the list. */
typedef struct ml_link {
    uint32_t before, after, change;
} ml_link;

/* Another site. */
typedef struct ml_peer {
    uint32_t sent, confirmed;   /* changes up to here are on their way, have arrived */
    uint32_t received, resent;  /* changes of it that this site has; `sent` when a gap was last filled */
    int64_t waits, asks, tried; /* since when it owes a confirmation, a result; the last attempt since then */
    uint32_t resends, unused;   /* of place 0: the timer runs */
} ml_peer;

/* An operation of a client: it begins the body of each message about it. */
typedef struct ml_about {
    uint32_t client, sequence, key, refused;
} ml_about;

/* Changes (after .. up to): cells follow, each behind its key. */
typedef struct ml_changes {
    uint32_t after, count;
} ml_changes;

typedef struct ml_turn {
    const dlab_ml *c;
    uint32_t node;
    unsigned char *state;
    const dlab_input *in;
    dlab_outputs *out;
} ml_turn;

static inline ml_site *ml_head(const ml_turn *t) { return (ml_site *)(void *)t->state; }
static inline ml_cell *ml_cell_at(const dlab_ml *c, const void *state, uint32_t key)
{
    return (ml_cell *)(void *)((unsigned char *)(uintptr_t)state + c->cells + key * c->cell);
}
static inline ml_link *ml_links(const ml_turn *t) { return (ml_link *)(void *)(t->state + t->c->links); }
static inline ml_peer *ml_peer_of(const ml_turn *t, uint32_t site)
{
    return (ml_peer *)(void *)(t->state + t->c->peers) + site;
}
static inline uint32_t *ml_values(const dlab_ml *c, const ml_cell *cell)
{
    return (uint32_t *)(uintptr_t)cell->known + c->sites;
}

/* --- Cells (cell.c) */

/* A write of this site: it replaces everything that the cell holds. */
void dlab_ml_put(const dlab_ml *c, ml_cell *cell, uint32_t site, uint32_t value, int64_t wall);

/* What both know together. Returns how many writes were new to `cell`; *conflict: one of them and another
 * value were written without knowing of each other. */
uint32_t dlab_ml_join(const dlab_ml *c, ml_cell *cell, const ml_cell *other, bool *conflict);

/* Where the last writer does not simply win: the value that a read returns, and how many there are. */
uint32_t dlab_ml_combined(const dlab_ml *c, const ml_cell *cell);
uint32_t dlab_ml_different(const dlab_ml *c, const ml_cell *cell);

/* The same for every resolution. */
static inline uint32_t dlab_ml_visible(const dlab_ml *c, const ml_cell *cell)
{
    return c->p.resolution == DLAB_ML_LAST_WRITER ? cell->value : dlab_ml_combined(c, cell);
}
static inline uint32_t dlab_ml_several(const dlab_ml *c, const ml_cell *cell)
{
    const bool one = c->p.resolution == DLAB_ML_LAST_WRITER || c->p.resolution == DLAB_ML_COUNTER;
    return one ? cell->number != 0 : dlab_ml_different(c, cell);
}

/* Do both take the same writes into account? */
bool dlab_ml_same_writes(const dlab_ml *c, const ml_cell *a, const ml_cell *b);

/* --- Sites (site.c) */

void dlab_ml_site_step(const dlab_ml *c, uint32_t node, void *state, const dlab_input *in, dlab_outputs *out);

#endif
