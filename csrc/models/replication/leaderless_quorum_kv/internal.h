/* What the files of the leaderless store share. The state of a server: a cell and a hint for each key, which
 * its disk holds, then since when it has not heard from each other server, and an operation for each client.
 * A client that coordinates its own operations has one of these behind its own state. */
#ifndef DISTLAB_REPLICATION_LEADERLESS_QUORUM_KV_INTERNAL_H
#define DISTLAB_REPLICATION_LEADERLESS_QUORUM_KV_INTERNAL_H
#include "models/replication/leaderless_quorum_kv/leaderless_quorum_kv.h"

#define DLAB_LEADERLESS_QUORUM_KV_TIMERS(X)                   \
    DLAB_CLIENT_TIMERS(X, DLAB_LEADERLESS_QUORUM_KV_TIMER)    \
    X(DLAB_LEADERLESS_QUORUM_KV_TIMER_SILENCE, "silence")     \
    X(DLAB_LEADERLESS_QUORUM_KV_TIMER_HAND_OVER, "hand over") \
    X(DLAB_LEADERLESS_QUORUM_KV_TIMER_COMPARE, "compare")     \
    X(DLAB_LEADERLESS_QUORUM_KV_TIMER_FLUSH, "flush")
enum { DLAB_LEADERLESS_QUORUM_KV_TIMERS(DLAB_CODE) DLAB_LEADERLESS_QUORUM_KV_TIMER_COUNT };

enum { DLAB_LEADERLESS_QUORUM_KV_COIN_ASKED = DLAB_COIN_OWN };

#define LEADERLESS_TOMBSTONE (UINT32_C(1) << 31) /* the value of a deleted key: above all others */

/* For clients a deleted key holds 0, as one that was never written. */
static inline uint32_t leaderless_written(uint32_t value)
{
    return value == 0 ? LEADERLESS_TOMBSTONE : value;
}
static inline uint32_t leaderless_visible(uint32_t value)
{
    return value == LEADERLESS_TOMBSTONE ? 0 : value;
}

/* What a replica holds of a key; all zero: nothing. Where siblings are kept, `width` entries of the writes it
 * has seen follow, then `count` siblings. */
typedef struct leaderless_cell {
    int64_t time;   /* timestamp; of siblings: how many writes it has seen */
    int64_t since;  /* of a tombstone: when its coordinator wrote it, by its wall clock */
    uint32_t value; /* of siblings: the highest */
    uint32_t count;
} leaderless_cell;

/* A sibling: a value, the write that made it (number `number` of `writer`), and behind it the version vector
 * of what its client had read. */
typedef struct leaderless_sibling {
    uint32_t value, writer, number, unused;
    uint32_t read[];
} leaderless_sibling;

/* Replicas that have not confirmed what the server knows of a key, as bits. */
typedef struct leaderless_hint {
    uint32_t owed, unused;
} leaderless_hint;

enum { LEADERLESS_HANDED_OVER_MAX = 64 }; /* keys that a server hands over at a time */

enum { OVER, QUERY, SAVE, HAND }; /* phases of an operation: what replicas are asked for; HAND: a hint */

/* What a server remembers of the last operation it coordinated for a client; its cell lies behind it: the
 * newest value seen, then what is being stored. */
typedef struct leaderless_operation {
    uint32_t sequence, phase;  /* OVER: the client has its reply */
    uint32_t key, value;       /* value 0: a read */
    uint32_t answered, needed; /* replicas that have replied in this phase, as bits; how many end it */
    uint32_t asked, behind;    /* replicas asked in this phase; those with an older value */
    uint32_t stood_in;         /* replicas of which another server has taken the place */
    uint32_t tries;            /* servers that have done so */
    uint64_t version;          /* of its write: the timestamp, or the number of its sibling */
} leaderless_operation;

/* Which operation a message is about: it begins the body of each. */
typedef struct leaderless_about {
    uint32_t client, sequence, key;
    uint8_t phase, slot; /* replica number `slot` of the key */
    uint8_t stands_in;   /* the receiver takes its place */
    uint8_t mends;       /* a repair: the value was read, not written */
} leaderless_about;

/* A reply to a client: behind it, where siblings are kept, the version vector of what was returned. */
typedef struct leaderless_result {
    leaderless_about about;
    uint32_t refused, siblings, stale, unused; /* stale: siblings that another one had replaced */
} leaderless_result;

/* What a client has seen: the siblings of its last reply, and behind it for each key a version vector of the
 * last reply about it. */
typedef struct leaderless_reader {
    uint32_t siblings, stale;
} leaderless_reader;

/* Where two servers compare their copies: keys from `first` on that both store, up to `next`. */
enum { LEADERLESS_COMPARED_MAX = 32 };
typedef struct leaderless_digests {
    uint32_t first, next;
    uint64_t digests[LEADERLESS_COMPARED_MAX];
} leaderless_digests;

/* One step of one node. */
typedef struct step_context {
    const dlab_leaderless_quorum_kv *c;
    const dlab_leaderless_quorum_kv_params *p;
    uint32_t node;
    unsigned char *state; /* of a server; NULL for a client */
    unsigned char *ops;
    dlab_client *client; /* that coordinates; NULL: a server does */
    const dlab_input *in;
    dlab_outputs *out;
} step_context;

static inline leaderless_cell *leaderless_cell_of(const step_context *t, uint32_t key)
{
    return (leaderless_cell *)(void *)(t->state + key * t->c->cell);
}
static inline leaderless_hint *leaderless_hint_of(const step_context *t, uint32_t key)
{
    return (leaderless_hint *)(void *)(t->state + t->c->hints) + key;
}
static inline int64_t *leaderless_silent(const step_context *t)
{
    return (int64_t *)(void *)(t->state + t->c->silent);
}
static inline leaderless_operation *leaderless_op(const step_context *t, uint32_t client)
{
    return (leaderless_operation *)(void *)(t->ops + (t->state == NULL ? 0 : client * t->c->op));
}
static inline leaderless_cell *leaderless_best(leaderless_operation *op)
{
    return (leaderless_cell *)(void *)(op + 1);
}

/* Replica number i of a key, and which number a server is; n: none. */
static inline uint32_t leaderless_replica(const dlab_leaderless_quorum_kv *c, uint32_t key, uint32_t i)
{
    return (key + i) % c->servers;
}
static inline uint32_t leaderless_slot(const dlab_leaderless_quorum_kv *c, uint32_t key, uint32_t server)
{
    const uint32_t i = (server + c->servers - key % c->servers) % c->servers, n = (uint32_t)c->p.n;
    return server < c->servers && i < n ? i : n;
}
static inline uint32_t leaderless_bit(uint32_t slot) { return UINT32_C(1) << slot; }
static inline uint32_t leaderless_all(const dlab_leaderless_quorum_kv *c)
{
    return (UINT32_C(1) << c->p.n) - 1;
}
static inline uint32_t leaderless_size(uint32_t set) { return (uint32_t)__builtin_popcount(set); }

/* --- Cells (cell.c) */

/* Bytes in use. */
size_t dlab_leaderless_quorum_kv_cell_length(const dlab_leaderless_quorum_kv *c, const leaderless_cell *cell);

/* What both know together; false: `cell` knew it all. */
bool dlab_leaderless_quorum_kv_cell_merge(const dlab_leaderless_quorum_kv *c, leaderless_cell *cell,
                                          const leaderless_cell *other);

/* Does `cell` lack something that `other` knows? */
bool dlab_leaderless_quorum_kv_cell_lacks(const dlab_leaderless_quorum_kv *c, const leaderless_cell *cell,
                                          const leaderless_cell *other);

/* Is it a tombstone whose time is over, by this clock? Then it is as good as nothing. */
bool dlab_leaderless_quorum_kv_cell_expired(const dlab_leaderless_quorum_kv *c, const leaderless_cell *cell,
                                            int64_t wall);

/* A number that replicas with the same value have in common. */
uint64_t dlab_leaderless_quorum_kv_cell_digest(const dlab_leaderless_quorum_kv *c,
                                               const leaderless_cell *cell);

/* --- Siblings (siblings.c); both cells have room for them */

static inline uint32_t *leaderless_seen(const leaderless_cell *cell)
{
    return (uint32_t *)(uintptr_t)(cell + 1);
}
static inline leaderless_sibling *leaderless_sibling_at(const dlab_leaderless_quorum_kv *c,
                                                        const leaderless_cell *cell, uint32_t i)
{
    return (leaderless_sibling *)(void *)(leaderless_seen(cell) + c->width + (size_t)i * c->row);
}
bool dlab_leaderless_quorum_kv_siblings_merge(const dlab_leaderless_quorum_kv *c, leaderless_cell *cell,
                                              const leaderless_cell *other);
bool dlab_leaderless_quorum_kv_siblings_lack(const dlab_leaderless_quorum_kv *c, const leaderless_cell *cell,
                                             const leaderless_cell *other);

/* A client writes a value, after it had read what this vector counts. False: there are too many already.
 * *lost: values that are replaced although the client had not read them are noted. */
bool dlab_leaderless_quorum_kv_siblings_put(const step_context *t, leaderless_cell *cell,
                                            const leaderless_sibling *fresh);

/* The vector that a read returns, and how many siblings another one had replaced. */
uint32_t dlab_leaderless_quorum_kv_siblings_read(const dlab_leaderless_quorum_kv *c,
                                                 const leaderless_cell *cell, uint32_t *context);

/* --- Coordinators (coordinator.c) */

/* A client asks; `context`: what it had read, NULL without siblings. */
void dlab_leaderless_quorum_kv_begin(const step_context *t, const leaderless_about *about, uint32_t value,
                                     const uint32_t *context);

/* A replica has replied; `cell`: what it holds. */
void dlab_leaderless_quorum_kv_hear(const step_context *t, const leaderless_about *about,
                                    const leaderless_cell *cell);

/* Replicas have been silent for too long. */
void dlab_leaderless_quorum_kv_silence(const step_context *t, uint32_t client);

/* --- Servers (server.c) */

/* Take a value, if it brings anything new, and make it durable: what is sent behind it waits. blindly: even
 * if it is older. */
void dlab_leaderless_quorum_kv_keep(const step_context *t, uint32_t key, const leaderless_cell *cell,
                                    bool blindly);
void dlab_leaderless_quorum_kv_persist(const step_context *t, uint32_t key);

/* The server owes this key to these replicas. */
void dlab_leaderless_quorum_kv_owe(const step_context *t, uint32_t key, const leaderless_cell *cell,
                                   uint32_t slots);

/* It will ask silent servers whether they are there again, and hand over what it owes them. */
void dlab_leaderless_quorum_kv_hand_over_later(const step_context *t);

/* What it holds of a key; an expired tombstone is dropped first. */
const leaderless_cell *dlab_leaderless_quorum_kv_look(const step_context *t, uint32_t key);

/* A message with a cell. */
void dlab_leaderless_quorum_kv_send_cell(const step_context *t, uint32_t to, unsigned kind,
                                         const leaderless_about *about, const leaderless_cell *cell);

void dlab_leaderless_quorum_kv_server_step(const dlab_leaderless_quorum_kv *c, uint32_t node, void *state,
                                           const dlab_input *in, dlab_outputs *out);

#endif
