/* Declarations shared by the files of the multi-leader store.
 *
 * A site's state begins with the durable part: multi_leader_site, the last write of each client, and a cell
 * for each key. The volatile part has the list of keys in the order of their changes, and a record for each
 * other site.
 *
 * Cells and the nodes of that list are numbered by slot. Usually a key's slot is the key itself. A sparse
 * store has a durable index from keys to slots instead, in which slot 0 stands for all unwritten keys. */
#ifndef DISTLAB_REPLICATION_MULTI_LEADER_STORE_INTERNAL_H
#define DISTLAB_REPLICATION_MULTI_LEADER_STORE_INTERNAL_H
#include "engine/scene/scene.h"
#include "models/replication/multi_leader_store/multi_leader_store.h"

#define MULTI_LEADER_NOBODY UINT32_MAX

/* Limits: keys in a message, and messages to one site in a step. */
enum { MULTI_LEADER_BATCH_MAX = 64, MULTI_LEADER_MESSAGES_AT_ONCE = 8 };

/* A site writes up to this many bytes of its multi_leader_site to disk in one piece. Entries of `last` beyond
 * that are written one by one. */
enum { MULTI_LEADER_HEAD_MAX = 4096 };

/* A site's copy of a key; all zero if it has none. `known` is its version vector, which is followed by the
 * value of the last write of each site. */
typedef struct multi_leader_cell {
    int64_t time;         /* timestamp of the winner by lww */
    uint32_t value, site; /* the winner's value, and the site that accepted it */
    uint32_t number;      /* the winner's number among that site's writes of the key */
    uint32_t updates;     /* number of writes that the winner builds on, itself included */
    uint32_t live;        /* bit s: no write has replaced the last write of site s */
    uint32_t writer;      /* the site whose write produced this state; MULTI_LEADER_NOBODY after a merge */
    uint32_t known[];
} multi_leader_cell;

typedef struct multi_leader_site {
    uint32_t changes; /* the number of the last change */
    /* Changes that brought new writes, plus those renumbered after a restart. The invariant passed_on_once
     * says that `changes` is never higher. */
    uint32_t allowed_changes;
    uint32_t touched; /* the key that changed last, + 1 */
    uint32_t held;    /* slots in use, in a sparse store */
    uint32_t last[];  /* by client: the last write that this site executed or forwarded */
} multi_leader_site;

/* A node of the list of keys in the order of their last change. Slot k has index k + 1, and index 0 holds the
 * ends of the list. */
typedef struct multi_leader_link {
    uint32_t before, after, change;
} multi_leader_link;

/* What a site knows of another site. Each site also has a record for itself, which uses a few members
 * differently. */
typedef struct multi_leader_peer {
    uint32_t sent, confirmed;  /* the last own change sent to it, and confirmed by it */
    uint32_t received, resent; /* its last change received here; `sent` at the last retransmission */
    /* The times since which a confirmation (unconfirmed_since) and the result of a forwarded operation
     * (unanswered_since) have been outstanding. last_tried_at is when an operation was last forwarded
     * although the site was silent. */
    int64_t unconfirmed_since, unanswered_since, last_tried_at;
    uint32_t timer_armed; /* in the site's own record: 1 while the resend timer is set */
    union {
        uint32_t behind; /* in the site's own record: the sites whose `sent` is below its last change */
        uint32_t resume; /* the link at which the last message stopped because it was full; else 0 */
    };
} multi_leader_peer;

/* The body of every message about a client's operation. */
typedef struct multi_leader_header {
    uint32_t client, sequence, key, refused;
} multi_leader_header;

/* The start of a CHANGES message with the changes after number `after`. `count` pairs of a key and its cell
 * follow. */
typedef struct multi_leader_changes {
    uint32_t after, count;
} multi_leader_changes;

typedef struct step_context {
    const dlab_multi_leader_store *store;
    uint32_t node;
    unsigned char *state;
    const dlab_input *in;
    dlab_outputs *out;
} step_context;

static inline multi_leader_site *multi_leader_head(const step_context *step)
{
    return (multi_leader_site *)(void *)step->state;
}
static inline uint32_t *multi_leader_index(const dlab_multi_leader_store *store, const void *state)
{
    return (uint32_t *)((uintptr_t)state + store->index_offset);
}
static inline uint32_t multi_leader_slot_of(const dlab_multi_leader_store *store, const void *state,
                                            uint32_t key)
{
    return store->sparse ? multi_leader_index(store, state)[key] : key;
}
static inline multi_leader_cell *multi_leader_cell_in(const dlab_multi_leader_store *store, const void *state,
                                                      uint32_t slot)
{
    return (multi_leader_cell *)((uintptr_t)state + store->cells_offset + slot * store->cell_bytes);
}
static inline multi_leader_cell *multi_leader_cell_at(const dlab_multi_leader_store *store, const void *state,
                                                      uint32_t key)
{
    return multi_leader_cell_in(store, state, multi_leader_slot_of(store, state, key));
}
static inline multi_leader_link *multi_leader_links(const step_context *step)
{
    return (multi_leader_link *)(void *)(step->state + step->store->links_offset);
}
static inline multi_leader_peer *multi_leader_peer_of(const step_context *step, uint32_t site)
{
    return (multi_leader_peer *)(void *)(step->state + step->store->peers_offset) + site;
}
static inline uint32_t *multi_leader_values(const dlab_multi_leader_store *store,
                                            const multi_leader_cell *cell)
{
    return (uint32_t *)(uintptr_t)cell->known + store->sites;
}

/* --- Cells (cell.c) */

/* Apply a write of this site. It supersedes every write that the cell knows. */
void dlab_multi_leader_store_put(const dlab_multi_leader_store *store, multi_leader_cell *cell, uint32_t site,
                                 uint32_t value, int64_t wall);

/* Merge `other` into `cell`, and return how many writes were new to `cell`. *conflict says whether one of
 * them is concurrent with another live value. */
uint32_t dlab_multi_leader_store_join(const dlab_multi_leader_store *store, multi_leader_cell *cell,
                                      const multi_leader_cell *other, bool *conflict);

/* The value that a read returns, for resolutions other than lww. */
uint32_t dlab_multi_leader_store_combined(const dlab_multi_leader_store *store,
                                          const multi_leader_cell *cell);

/* The number of distinct live values in the cell. */
uint32_t dlab_multi_leader_store_distinct_values(const dlab_multi_leader_store *store,
                                                 const multi_leader_cell *cell);

/* The value that a read returns, for any resolution. */
static inline uint32_t dlab_multi_leader_store_visible(const dlab_multi_leader_store *store,
                                                       const multi_leader_cell *cell)
{
    return store->params.resolution == DLAB_MULTI_LEADER_STORE_LAST_WRITER
               ? cell->value
               : dlab_multi_leader_store_combined(store, cell);
}

/* The number of values that a read returns, for any resolution. */
static inline uint32_t dlab_multi_leader_store_value_count(const dlab_multi_leader_store *store,
                                                           const multi_leader_cell *cell)
{
    const bool is_single_valued = store->params.resolution == DLAB_MULTI_LEADER_STORE_LAST_WRITER ||
                                  store->params.resolution == DLAB_MULTI_LEADER_STORE_COUNTER;
    return is_single_valued ? cell->number != 0 : dlab_multi_leader_store_distinct_values(store, cell);
}

/* Do the two cells have the same version vector but show different values? That violates strong eventual
 * consistency (Shapiro et al., SSS 2011). */
static inline bool dlab_multi_leader_store_disagree(const dlab_multi_leader_store *store,
                                                    const multi_leader_cell *a, const multi_leader_cell *b)
{
    if (dlab_multi_leader_store_visible(store, a) == dlab_multi_leader_store_visible(store, b)) return false;
    for (uint32_t site = 0; site < store->sites; site++)
        if (a->known[site] != b->known[site]) return false;
    return true;
}

/* --- Sites (site.c) */

void dlab_multi_leader_store_site_step(const dlab_multi_leader_store *store, uint32_t node, void *state,
                                       const dlab_input *in, dlab_outputs *out);

/* --- The scene (scene.c) */

/* The hooks `show` and `describe` of the core. */
void dlab_multi_leader_store_show(const dlab_core *core, const dlab_shown *node);
void dlab_multi_leader_store_describe(const dlab_core *core, const dlab_message *message, char *text,
                                      size_t size);

/* A site is about to apply a client's write. */
DLAB_SCENE_CALL void dlab_multi_leader_store_show_write(const step_context *step, uint32_t key,
                                                        uint32_t value);

/* A site has just merged a change of this key that conflicts with what it had. */
DLAB_SCENE_CALL void dlab_multi_leader_store_show_conflict(const step_context *step, uint32_t key);

#endif
