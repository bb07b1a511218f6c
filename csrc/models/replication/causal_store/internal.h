/* What the files of the causal store share. The state of a site: what its disk holds (dlab_cs_site, a cell
 * for each key, which writes it knows, and the writes it took, which it sends until all have confirmed
 * them), then what it holds back. */
#ifndef DISTLAB_REPLICATION_CAUSAL_STORE_INTERNAL_H
#define DISTLAB_REPLICATION_CAUSAL_STORE_INTERNAL_H
#include "models/replication/causal_store/causal_store.h"

enum { CS_AT_ONCE = 32, CS_AGAIN_AT_ONCE = 16 };

/* A write is known by the site that took it and its number there, from 1 on. */
static inline uint64_t cs_id(uint32_t site, uint32_t number) { return (uint64_t)site << 32 | number; }
static inline uint32_t cs_site_of(uint64_t id) { return (uint32_t)(id >> 32); }
static inline uint32_t cs_number_of(uint64_t id) { return (uint32_t)id; }

typedef struct cs_cell {
    uint64_t version, id;
    uint32_t value, unused;
} cs_cell;

/* A write that the site took. */
typedef struct cs_sent {
    uint64_t version;
    int64_t at;
    uint32_t key, value, first, count; /* where its dependencies begin, and how many there are */
    uint32_t owed, unused;             /* sites that have not confirmed it, as bits */
} cs_sent;

/* Whose operation a message is about. */
typedef struct cs_about {
    uint32_t user, sequence;
    uint32_t count,
        answers; /* keys to be read; of a write the key that it answers + 1, of a fetch its place */
} cs_about;

/* In front of the dependencies of a write between sites. stable: so many writes of the sender are
 * everywhere. */
typedef struct cs_copy {
    uint64_t id;
    uint32_t key, stable;
} cs_copy;

/* What was read of a key, or written. */
typedef struct cs_found {
    uint64_t version, id;
    uint32_t value, stable;
} cs_found;
typedef struct cs_result {
    cs_about about;
    cs_found found[DLAB_CS_PAGE_MAX];
} cs_result;

/* The keys from `key` on that a user reads at one moment; missing: those that other sites still owe, as
 * bits. */
typedef struct cs_page {
    uint32_t sequence, key, missing, unused;
    cs_found found[DLAB_CS_PAGE_MAX];
} cs_page;

/* A message that waits for writes. */
typedef struct cs_wait {
    uint64_t id, version;
    int64_t at;
    cs_about about;
    uint32_t kind, from, key, value, stable;
    uint32_t words, count; /* of a write of a user: where its dependencies stand, and how many there are */
    uint32_t first, next;  /* what it still waits for; the next one in its chain */
    uint32_t unused;
} cs_wait;
typedef struct cs_link {
    uint64_t id;
    uint32_t next, unused;
} cs_link;

/* Places count from 1; 0: none. */
typedef struct cs_live {
    uint32_t free_wait, used_waits, free_link, used_links;
    uint32_t ready, last_ready;                                   /* what waits for nothing any more */
    uint32_t holding;                                             /* writes held back */
    uint32_t timer;                                               /* set: writes may have to be sent again */
    uint32_t stable[DLAB_CS_SITES_MAX], again[DLAB_CS_SITES_MAX]; /* by site; again: sent again up to here */
} cs_live;

typedef struct cs_turn { /* one step of one site */
    const dlab_cs *c;
    uint32_t node;
    dlab_cs_site *site;
    cs_cell *cells;
    cs_live *v;
    const dlab_input *in;
    dlab_outputs *out;
} cs_turn;

static inline void *cs_part(const cs_turn *t, size_t offset) { return (unsigned char *)t->site + offset; }
static inline cs_sent *cs_sent_of(const cs_turn *t, uint32_t number)
{
    return (cs_sent *)cs_part(t, t->c->sent) + number;
}
static inline uint64_t *cs_words(const cs_turn *t) { return cs_part(t, t->c->words); }
static inline cs_wait *cs_wait_at(const cs_turn *t, uint32_t place)
{
    return (cs_wait *)cs_part(t, t->c->wait) + place - 1;
}
static inline cs_link *cs_link_at(const cs_turn *t, uint32_t place)
{
    return (cs_link *)cs_part(t, t->c->link) + place - 1;
}

/* One bit for each write of each site: at `part` of the state. */
static inline uint64_t *cs_word_of(const cs_turn *t, size_t part, uint64_t id)
{
    return (uint64_t *)cs_part(t, part) + cs_site_of(id) * t->c->bits + cs_number_of(id) / 64;
}
static inline bool cs_has(const cs_turn *t, size_t part, uint64_t id)
{
    return id == 0 || cs_number_of(id) == 0 || (*cs_word_of(t, part, id) >> (id & 63) & 1) != 0;
}

/* --- What waits (wait.c) */

/* The message is taken as soon as the site has all these writes: now, or later; with no room left it is
 * dropped. */
void dlab_cs_admit(const cs_turn *t, const cs_wait *message, const uint64_t *needs, uint32_t count);

/* The site has this write now: whoever waits for it goes on. */
void dlab_cs_know(const cs_turn *t, uint64_t id);

/* Take what is ready, a limited number at a time. */
void dlab_cs_go_on(const cs_turn *t);

/* --- Sites (site.c) */

/* All that this message needs is here. */
void dlab_cs_take(const cs_turn *t, const cs_wait *message);
void dlab_cs_site_step(const dlab_cs *c, uint32_t node, void *state, const dlab_input *in, dlab_outputs *out);

/* --- Reads (read.c) */

void dlab_cs_read(const cs_turn *t, const cs_wait *message);
void dlab_cs_answer_fetch(const cs_turn *t, const cs_wait *message);
void dlab_cs_take_fetched(const cs_turn *t, const cs_wait *message);

/* The answer to a user: about->count values. */
void dlab_cs_reply(const cs_turn *t, const cs_about *about, const cs_found *found);

/* --- Sending until it has arrived (send.c) */

/* Write `number` goes to all others. */
void dlab_cs_send(const cs_turn *t, uint32_t number);
void dlab_cs_hear_confirm(const cs_turn *t);
void dlab_cs_send_again(const cs_turn *t);

/* --- Users (users.c) */

void dlab_cs_users_step(const dlab_cs *c, uint32_t node, void *state, const dlab_input *in,
                        dlab_outputs *out);

#endif
