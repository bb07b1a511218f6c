/* What the files of the leaderless store share. The state of a server: a cell and a hint for each key, which
 * its disk holds, then since when it has not heard from each other server, and an operation for each client.
 * A client that coordinates its own operations has one of these behind its own state. */
#ifndef DISTLAB_REPLICATION_LEADERLESS_QUORUM_KV_INTERNAL_H
#define DISTLAB_REPLICATION_LEADERLESS_QUORUM_KV_INTERNAL_H
#include "models/replication/leaderless_quorum_kv/leaderless_quorum_kv.h"

#define DLAB_KV_TIMERS(X)                   \
    DLAB_CLIENT_TIMERS(X, DLAB_KV_TIMER)    \
    X(DLAB_KV_TIMER_SILENCE, "silence")     \
    X(DLAB_KV_TIMER_HAND_OVER, "hand over") \
    X(DLAB_KV_TIMER_COMPARE, "compare")     \
    X(DLAB_KV_TIMER_FLUSH, "flush")
enum { DLAB_KV_TIMERS(DLAB_CODE) DLAB_KV_TIMER_COUNT };

enum { DLAB_KV_COIN_ASKED = DLAB_COIN_OWN };

#define KV_TOMBSTONE (UINT32_C(1) << 31) /* the value of a deleted key: above all others */

/* For clients a deleted key holds 0, as one that was never written. */
static inline uint32_t kv_written(uint32_t value) { return value == 0 ? KV_TOMBSTONE : value; }
static inline uint32_t kv_visible(uint32_t value) { return value == KV_TOMBSTONE ? 0 : value; }

/* What a replica holds of a key; all zero: nothing. Where siblings are kept, `width` entries of the writes it
 * has seen follow, then `count` siblings. */
typedef struct kv_cell {
    int64_t time;   /* timestamp; of siblings: how many writes it has seen */
    int64_t since;  /* of a tombstone: when its coordinator wrote it, by its wall clock */
    uint32_t value; /* of siblings: the highest */
    uint32_t count;
} kv_cell;

/* A sibling: a value, the write that made it (number `number` of `writer`), and behind it the version vector
 * of what its client had read. */
typedef struct kv_sibling {
    uint32_t value, writer, number, unused;
    uint32_t read[];
} kv_sibling;

/* Replicas that have not confirmed what the server knows of a key, as bits. */
typedef struct kv_hint {
    uint32_t owed, unused;
} kv_hint;

enum { KV_HANDED_OVER_MAX = 64 }; /* keys that a server hands over at a time */

enum { OVER, QUERY, SAVE, HAND }; /* phases of an operation: what replicas are asked for; HAND: a hint */

/* What a server remembers of the last operation it coordinated for a client; its cell lies behind it: the
 * newest value seen, then what is being stored. */
typedef struct kv_operation {
    uint32_t sequence, phase;  /* OVER: the client has its reply */
    uint32_t key, value;       /* value 0: a read */
    uint32_t answered, needed; /* replicas that have replied in this phase, as bits; how many end it */
    uint32_t asked, behind;    /* replicas asked in this phase; those with an older value */
    uint32_t stood_in;         /* replicas of which another server has taken the place */
    uint32_t tries;            /* servers that have done so */
    uint64_t version;          /* of its write: the timestamp, or the number of its sibling */
} kv_operation;

/* Which operation a message is about: it begins the body of each. */
typedef struct kv_about {
    uint32_t client, sequence, key;
    uint8_t phase, slot; /* replica number `slot` of the key */
    uint8_t stands_in;   /* the receiver takes its place */
    uint8_t mends;       /* a repair: the value was read, not written */
} kv_about;

/* A reply to a client: behind it, where siblings are kept, the version vector of what was returned. */
typedef struct kv_result {
    kv_about about;
    uint32_t refused, siblings, stale, unused; /* stale: siblings that another one had replaced */
} kv_result;

/* What a client has seen: the siblings of its last reply, and behind it for each key a version vector of the
 * last reply about it. */
typedef struct kv_reader {
    uint32_t siblings, stale;
} kv_reader;

/* Where two servers compare their copies: keys from `first` on that both store, up to `next`. */
enum { KV_COMPARED_MAX = 32 };
typedef struct kv_digests {
    uint32_t first, next;
    uint64_t digests[KV_COMPARED_MAX];
} kv_digests;

/* One step of one node. */
typedef struct kv_turn {
    const dlab_kv *c;
    const dlab_kv_params *p;
    uint32_t node;
    unsigned char *state; /* of a server; NULL for a client */
    unsigned char *ops;
    dlab_client *client; /* that coordinates; NULL: a server does */
    const dlab_input *in;
    dlab_outputs *out;
} kv_turn;

static inline kv_cell *kv_cell_of(const kv_turn *t, uint32_t key)
{
    return (kv_cell *)(void *)(t->state + key * t->c->cell);
}
static inline kv_hint *kv_hint_of(const kv_turn *t, uint32_t key)
{
    return (kv_hint *)(void *)(t->state + t->c->hints) + key;
}
static inline int64_t *kv_silent(const kv_turn *t) { return (int64_t *)(void *)(t->state + t->c->silent); }
static inline kv_operation *kv_op(const kv_turn *t, uint32_t client)
{
    return (kv_operation *)(void *)(t->ops + (t->state == NULL ? 0 : client * t->c->op));
}
static inline kv_cell *kv_best(kv_operation *op) { return (kv_cell *)(void *)(op + 1); }

/* Replica number i of a key, and which number a server is; n: none. */
static inline uint32_t kv_replica(const dlab_kv *c, uint32_t key, uint32_t i)
{
    return (key + i) % c->servers;
}
static inline uint32_t kv_slot(const dlab_kv *c, uint32_t key, uint32_t server)
{
    const uint32_t i = (server + c->servers - key % c->servers) % c->servers, n = (uint32_t)c->p.n;
    return server < c->servers && i < n ? i : n;
}
static inline uint32_t kv_bit(uint32_t slot) { return UINT32_C(1) << slot; }
static inline uint32_t kv_all(const dlab_kv *c) { return (UINT32_C(1) << c->p.n) - 1; }
static inline uint32_t kv_size(uint32_t set) { return (uint32_t)__builtin_popcount(set); }

/* --- Cells (cell.c) */

/* Bytes in use. */
size_t dlab_kv_cell_length(const dlab_kv *c, const kv_cell *cell);

/* What both know together; false: `cell` knew it all. */
bool dlab_kv_cell_merge(const dlab_kv *c, kv_cell *cell, const kv_cell *other);

/* Does `cell` lack something that `other` knows? */
bool dlab_kv_cell_lacks(const dlab_kv *c, const kv_cell *cell, const kv_cell *other);

/* Is it a tombstone whose time is over, by this clock? Then it is as good as nothing. */
bool dlab_kv_cell_expired(const dlab_kv *c, const kv_cell *cell, int64_t wall);

/* A number that replicas with the same value have in common. */
uint64_t dlab_kv_cell_digest(const dlab_kv *c, const kv_cell *cell);

/* --- Siblings (siblings.c); both cells have room for them */

static inline uint32_t *kv_seen(const kv_cell *cell) { return (uint32_t *)(uintptr_t)(cell + 1); }
static inline kv_sibling *kv_sibling_at(const dlab_kv *c, const kv_cell *cell, uint32_t i)
{
    return (kv_sibling *)(void *)(kv_seen(cell) + c->width + (size_t)i * c->row);
}
bool dlab_kv_siblings_merge(const dlab_kv *c, kv_cell *cell, const kv_cell *other);
bool dlab_kv_siblings_lack(const dlab_kv *c, const kv_cell *cell, const kv_cell *other);

/* A client writes a value, after it had read what this vector counts. False: there are too many already.
 * *lost: values that are replaced although the client had not read them are noted. */
bool dlab_kv_siblings_put(const kv_turn *t, kv_cell *cell, const kv_sibling *fresh);

/* The vector that a read returns, and how many siblings another one had replaced. */
uint32_t dlab_kv_siblings_read(const dlab_kv *c, const kv_cell *cell, uint32_t *context);

/* --- Coordinators (coordinator.c) */

/* A client asks; `context`: what it had read, NULL without siblings. */
void dlab_kv_begin(const kv_turn *t, const kv_about *about, uint32_t value, const uint32_t *context);

/* A replica has replied; `cell`: what it holds. */
void dlab_kv_hear(const kv_turn *t, const kv_about *about, const kv_cell *cell);

/* Replicas have been silent for too long. */
void dlab_kv_silence(const kv_turn *t, uint32_t client);

/* --- Servers (server.c) */

/* Take a value, if it brings anything new, and make it durable: what is sent behind it waits. blindly: even
 * if it is older. */
void dlab_kv_keep(const kv_turn *t, uint32_t key, const kv_cell *cell, bool blindly);
void dlab_kv_persist(const kv_turn *t, uint32_t key);

/* The server owes this key to these replicas. */
void dlab_kv_owe(const kv_turn *t, uint32_t key, const kv_cell *cell, uint32_t slots);

/* It will ask silent servers whether they are there again, and hand over what it owes them. */
void dlab_kv_hand_over_later(const kv_turn *t);

/* What it holds of a key; an expired tombstone is dropped first. */
const kv_cell *dlab_kv_look(const kv_turn *t, uint32_t key);

/* A message with a cell. */
void dlab_kv_send_cell(const kv_turn *t, uint32_t to, unsigned kind, const kv_about *about,
                       const kv_cell *cell);

void dlab_kv_server_step(const dlab_kv *c, uint32_t node, void *state, const dlab_input *in,
                         dlab_outputs *out);

#endif
