/* What the files of the causal store share. The state of a site: what its disk holds (dlab_causal_store_site,
 * a cell for each key, which writes it knows, and the writes it took, which it sends until all have confirmed
 * them), then what it holds back. */
#ifndef DISTLAB_REPLICATION_CAUSAL_STORE_INTERNAL_H
#define DISTLAB_REPLICATION_CAUSAL_STORE_INTERNAL_H
#include "models/replication/causal_store/causal_store.h"

enum { CAUSAL_AT_ONCE = 32, CAUSAL_AGAIN_AT_ONCE = 16 };

/* A write is known by the site that took it and its number there, from 1 on. */
static inline uint64_t causal_id(uint32_t site, uint32_t number) { return (uint64_t)site << 32 | number; }
static inline uint32_t causal_site_of(uint64_t id) { return (uint32_t)(id >> 32); }
static inline uint32_t causal_number_of(uint64_t id) { return (uint32_t)id; }

typedef struct causal_cell {
    uint64_t version, id;
    uint32_t value, unused;
} causal_cell;

/* A write that the site took. */
typedef struct causal_sent {
    uint64_t version;
    int64_t at;
    uint32_t key, value, first, count; /* where its dependencies begin, and how many there are */
    uint32_t owed, unused;             /* sites that have not confirmed it, as bits */
} causal_sent;

/* Whose operation a message is about. */
typedef struct causal_about {
    uint32_t user, sequence;
    uint32_t count,
        answers; /* keys to be read; of a write the key that it answers + 1, of a fetch its place */
} causal_about;

/* In front of the dependencies of a write between sites. stable: so many writes of the sender are
 * everywhere. */
typedef struct causal_copy {
    uint64_t id;
    uint32_t key, stable;
} causal_copy;

/* What was read of a key, or written. */
typedef struct causal_found {
    uint64_t version, id;
    uint32_t value, stable;
} causal_found;
typedef struct causal_result {
    causal_about about;
    causal_found found[DLAB_CAUSAL_STORE_PAGE_MAX];
} causal_result;

/* The keys from `key` on that a user reads at one moment; missing: those that other sites still owe, as
 * bits. */
typedef struct causal_page {
    uint32_t sequence, key, missing, unused;
    causal_found found[DLAB_CAUSAL_STORE_PAGE_MAX];
} causal_page;

/* A message that waits for writes. */
typedef struct causal_wait {
    uint64_t id, version;
    int64_t at;
    causal_about about;
    uint32_t kind, from, key, value, stable;
    uint32_t words, count; /* of a write of a user: where its dependencies stand, and how many there are */
    uint32_t first, next;  /* what it still waits for; the next one in its chain */
    uint32_t unused;
} causal_wait;
typedef struct causal_link {
    uint64_t id;
    uint32_t next, unused;
} causal_link;

/* Places count from 1; 0: none. */
typedef struct causal_live {
    uint32_t free_wait, used_waits, free_link, used_links;
    uint32_t ready, last_ready; /* what waits for nothing any more */
    uint32_t holding;           /* writes held back */
    uint32_t timer;             /* set: writes may have to be sent again */
    uint32_t stable[DLAB_CAUSAL_STORE_SITES_MAX],
        again[DLAB_CAUSAL_STORE_SITES_MAX]; /* by site; again: sent again up to here */
} causal_live;

typedef struct step_context { /* one step of one site */
    const dlab_causal_store *c;
    uint32_t node;
    dlab_causal_store_site *site;
    causal_cell *cells;
    causal_live *v;
    const dlab_input *in;
    dlab_outputs *out;
} step_context;

static inline void *causal_part(const step_context *t, size_t offset)
{
    return (unsigned char *)t->site + offset;
}
static inline causal_sent *causal_sent_of(const step_context *t, uint32_t number)
{
    return (causal_sent *)causal_part(t, t->c->sent) + number;
}
static inline uint64_t *causal_words(const step_context *t) { return causal_part(t, t->c->words); }
static inline causal_wait *causal_wait_at(const step_context *t, uint32_t place)
{
    return (causal_wait *)causal_part(t, t->c->wait) + place - 1;
}
static inline causal_link *causal_link_at(const step_context *t, uint32_t place)
{
    return (causal_link *)causal_part(t, t->c->link) + place - 1;
}

/* One bit for each write of each site: at `part` of the state. */
static inline uint64_t *causal_word_of(const step_context *t, size_t part, uint64_t id)
{
    return (uint64_t *)causal_part(t, part) + causal_site_of(id) * t->c->bits + causal_number_of(id) / 64;
}
static inline bool causal_has(const step_context *t, size_t part, uint64_t id)
{
    return id == 0 || causal_number_of(id) == 0 || (*causal_word_of(t, part, id) >> (id & 63) & 1) != 0;
}

/* --- What waits (wait.c) */

/* The message is taken as soon as the site has all these writes: now, or later; with no room left it is
 * dropped. */
void dlab_causal_store_admit(const step_context *t, const causal_wait *message, const uint64_t *needs,
                             uint32_t count);

/* The site has this write now: whoever waits for it goes on. */
void dlab_causal_store_know(const step_context *t, uint64_t id);

/* Take what is ready, a limited number at a time. */
void dlab_causal_store_go_on(const step_context *t);

/* --- Sites (site.c) */

/* All that this message needs is here. */
void dlab_causal_store_take(const step_context *t, const causal_wait *message);
void dlab_causal_store_site_step(const dlab_causal_store *c, uint32_t node, void *state, const dlab_input *in,
                                 dlab_outputs *out);

/* --- Reads (read.c) */

void dlab_causal_store_read(const step_context *t, const causal_wait *message);
void dlab_causal_store_answer_fetch(const step_context *t, const causal_wait *message);
void dlab_causal_store_take_fetched(const step_context *t, const causal_wait *message);

/* The answer to a user: about->count values. */
void dlab_causal_store_reply(const step_context *t, const causal_about *about, const causal_found *found);

/* --- Sending until it has arrived (send.c) */

/* Write `number` goes to all others. */
void dlab_causal_store_send(const step_context *t, uint32_t number);
void dlab_causal_store_hear_confirm(const step_context *t);
void dlab_causal_store_send_again(const step_context *t);

/* --- Users (users.c) */

void dlab_causal_store_users_step(const dlab_causal_store *c, uint32_t node, void *state,
                                  const dlab_input *in, dlab_outputs *out);

#endif
