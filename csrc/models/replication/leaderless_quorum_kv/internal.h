/* Declarations shared by the files of the leaderless store.
 *
 * A server's state begins with the durable part: a cell and a hint for each key. Then follow the time since
 * which each other server has been silent, its comparisons, and an operation for each
 * client. A client that coordinates its own operations keeps one operation after its own state. */
#ifndef DISTLAB_REPLICATION_LEADERLESS_QUORUM_KV_INTERNAL_H
#define DISTLAB_REPLICATION_LEADERLESS_QUORUM_KV_INTERNAL_H
#include <math.h>

#include <distlab/world.h>

#include "engine/base/assertion.h"
#include "engine/protocol/client_memory.h"
#include "engine/scene/scene.h"
#include "models/replication/leaderless_quorum_kv/replicas.h"

#define DLAB_LEADERLESS_QUORUM_KV_TIMERS(X)                           \
    DLAB_CLIENT_TIMERS(X, DLAB_LEADERLESS_QUORUM_KV_TIMER)            \
    X(DLAB_LEADERLESS_QUORUM_KV_TIMER_SILENCE, "silence")             \
    X(DLAB_LEADERLESS_QUORUM_KV_TIMER_HAND_OVER, "hand over")         \
    X(DLAB_LEADERLESS_QUORUM_KV_TIMER_COMPARE, "compare")             \
    X(DLAB_LEADERLESS_QUORUM_KV_TIMER_FLUSH, "flush")                 \
    X(DLAB_LEADERLESS_QUORUM_KV_TIMER_COMPARE_AGAIN, "compare again") \
    X(DLAB_LEADERLESS_QUORUM_KV_TIMER_HEARTBEAT, "heartbeat")         \
    X(DLAB_LEADERLESS_QUORUM_KV_TIMER_HEDGE, "hedge")
enum { DLAB_LEADERLESS_QUORUM_KV_TIMERS(DLAB_CODE) DLAB_LEADERLESS_QUORUM_KV_TIMER_COUNT };

enum { DLAB_LEADERLESS_QUORUM_KV_COIN_ASKED = DLAB_COIN_OWN };

#define LEADERLESS_TOMBSTONE (UINT32_C(1) << 31) /* the value of a deleted key: above all others */

/* Convert a client's value to the stored form. Clients see a deleted key as 0, like a key that was never
 * written, but replicas store a tombstone. */
static inline uint32_t leaderless_written(uint32_t value)
{
    return value == 0 ? LEADERLESS_TOMBSTONE : value;
}
/* Convert a stored value to the form that clients see. */
static inline uint32_t leaderless_visible(uint32_t value)
{
    return value == LEADERLESS_TOMBSTONE ? 0 : value;
}

/* A replica's copy of a key; all zero if it has none. With siblings, it is followed by a version vector of
 * `width` entries, and then by `count` siblings. */
typedef struct leaderless_cell {
    int64_t time;   /* timestamp; with siblings, the number of writes seen */
    int64_t since;  /* for a tombstone: the coordinator's wall time at the delete */
    uint32_t value; /* with siblings, the highest value */
    uint32_t count;
} leaderless_cell;

/* Is timestamp `a` later than `b`? 0 means "never written", and precedes all others, including the negative
 * timestamps that a clock gives at the start if it is behind. */
static inline bool leaderless_is_later(int64_t a, int64_t b) { return a != 0 && (b == 0 || a > b); }

/* A sibling: a value, the dot of its write (`writer`, `number`), and the version vector that its client had
 * read. */
typedef struct leaderless_sibling {
    uint32_t value, writer, number, unused;
    uint32_t read[];
} leaderless_sibling;

/* The set of replicas to which this server must still hand off its copy of a key. */
typedef struct leaderless_hint {
    uint32_t owed, unused;
} leaderless_hint;

enum { LEADERLESS_HANDED_OVER_MAX = 64 }; /* hints in one step; the next step follows at once */

/* The phases of an operation. Messages of a hinted handoff, which belongs to no operation, have
 * PHASE_HANDOFF. PHASE_DATA is the second query of a read whose digests have differed. */
enum { PHASE_DONE, PHASE_QUERY, PHASE_STORE, PHASE_HANDOFF, PHASE_DATA };

/* The last operation that a server coordinated for a client. A cell follows it in memory: first the newest
 * value seen, later the value being stored. */
typedef struct leaderless_operation {
    uint32_t sequence, phase; /* in PHASE_DONE the client has its reply */
    uint32_t key, value;      /* value 0: a read */
    /* `answered` is the set of replicas that have replied in this phase. `needed` is how many must reply;
     * 0 means a quorum of the quorum system. */
    uint32_t answered, needed;
    uint32_t asked, behind;   /* replicas asked in this phase; those with an older value */
    uint32_t stood_in;        /* replicas for which another server stands in */
    uint32_t stand_ins_tried; /* how many stand-ins have been tried */
    uint64_t version;         /* of its write: the timestamp, or the number of its sibling */
} leaderless_operation;

/* The start of a message's body, which identifies the operation. Between a coordinator and a replica,
 * `client` is the operation's number (machine.h). */
typedef struct leaderless_header {
    uint32_t client, sequence, key;
    uint8_t phase, slot; /* replica number `slot` of the key */
    uint8_t stands_in;   /* the receiver stands in for that replica */
    uint8_t is_repair;   /* a repair: the value was read, not written */
} leaderless_header;

/* A reply to a client. With siblings, the version vector of the returned values follows. */
typedef struct leaderless_result {
    leaderless_header header;
    uint32_t refused, siblings, stale, unused; /* stale: siblings that another one had replaced */
} leaderless_result;

/* The number of siblings in a client's last reply, and how many of them another sibling had replaced. In a
 * search, a version vector for each key follows. */
typedef struct leaderless_reader {
    uint32_t siblings, stale;
    uint32_t owner; /* see dlab_client_memory_at */
} leaderless_reader;

/* What a client remembers of its replies, which is stored after its dlab_client. */
static inline leaderless_reader *leaderless_reader_of(const dlab_leaderless_quorum_kv *store,
                                                      const dlab_client *client)
{
    return (leaderless_reader *)(void *)((unsigned char *)(uintptr_t)client + store->context);
}

/* The version vector of a client's last reply about the key of its operation. */
static inline uint32_t *leaderless_context(const dlab_leaderless_quorum_kv *store, const dlab_client *client)
{
    leaderless_reader *reader = leaderless_reader_of(store, client);
    if (store->contexts != NULL) return dlab_client_memory_at(store->contexts, &reader->owner, client->key);
    return (uint32_t *)(void *)(reader + 1) + (size_t)client->key * store->width;
}

/* One batch of anti-entropy: digests of the keys that both servers store, from `first` up to `next`. */
enum { LEADERLESS_COMPARED_MAX = 32 };
typedef struct leaderless_digests {
    uint32_t first, next;
    uint64_t digests[LEADERLESS_COMPARED_MAX];
} leaderless_digests;

/* A comparison with a peer is a chain of batches, each sent on the reply to the one before. Only the awaited
 * reply continues the chain, so that a duplicate cannot fork it. An unanswered batch is sent again, so that a
 * lost message cannot end it. A peer that answers neither the first batch nor its repetition is unavailable
 * until the next round. */
enum { COMPARISON_CLOSED, COMPARISON_OPENED, COMPARISON_REPEATED, COMPARISON_ANSWERED };
typedef struct leaderless_comparison {
    uint32_t stage, first; /* first: the first key of the batch whose reply is awaited */
} leaderless_comparison;

/* The start of a server's volatile state. */
typedef struct leaderless_volatile {
    /* 0 if the handoff timer is not set; otherwise 1 + the key at which handoff continues. */
    uint32_t hands_over;
    uint32_t hints; /* of all keys */
    /* If the size of a flush matters: the bytes for the next flush, and those of the flush under way. */
    double unflushed_bytes, flushing_bytes;
} leaderless_volatile;

/* One step of one node. */
typedef struct step_context {
    const dlab_leaderless_quorum_kv *c;        /* the store's configuration */
    const dlab_leaderless_quorum_kv_params *p; /* its parameters */
    uint32_t node;
    unsigned char *state; /* of a server; NULL for a client */
    unsigned char *ops;
    struct leaderless_machine *machine; /* of a server, if the store has machines */
    dlab_client *client;                /* the client if it coordinates; NULL if a server does */
    const dlab_input *in;
    dlab_outputs *out;
} step_context;

static inline leaderless_cell *leaderless_cell_of(const step_context *step, uint32_t key)
{
    return (leaderless_cell *)(void *)(step->state + key * step->c->cell);
}
static inline leaderless_hint *leaderless_hint_of(const step_context *step, uint32_t key)
{
    return (leaderless_hint *)(void *)(step->state + step->c->hints) + key;
}
/* By server: the local time since which this one takes it for unavailable; 0 if it does not. */
static inline int64_t *leaderless_silent(const step_context *step)
{
    return (int64_t *)(void *)(step->state + step->c->silent);
}
/* The cell that follows an operation in memory: the newest value seen, or the value being stored. */
static inline leaderless_cell *leaderless_best(leaderless_operation *op)
{
    return (leaderless_cell *)(void *)(op + 1);
}

/* Return a server's copy of a key, or its hints. For monitors, which have a world but no step_context. */
static inline const leaderless_cell *leaderless_cell_at(const dlab_leaderless_quorum_kv *store,
                                                        const dlab_world *world, uint32_t server,
                                                        uint32_t key)
{
    return leaderless_cell_of(&(step_context){ .c = store, .state = dlab_world_state(world, server) }, key);
}
static inline const leaderless_hint *leaderless_hints_at(const dlab_leaderless_quorum_kv *store,
                                                         const dlab_world *world, uint32_t server)
{
    return leaderless_hint_of(&(step_context){ .c = store, .state = dlab_world_state(world, server) }, 0);
}

/* The server that holds replica i of a key. */
static inline uint32_t leaderless_replica(const dlab_leaderless_quorum_kv *store, uint32_t key, uint32_t i)
{
    return store->pins_replicas ? i : (key + i) % store->servers;
}

/* Which replica of the key this server holds; n if it holds none. */
static inline uint32_t leaderless_slot(const dlab_leaderless_quorum_kv *store, uint32_t key, uint32_t server)
{
    const uint32_t i = (server + store->servers - leaderless_replica(store, key, 0)) % store->servers,
                   n = (uint32_t)store->p.n;
    return server < store->servers && i < n ? i : n;
}

/* The time in s for which a coordinator waits for the replies to a query. */
static inline double leaderless_query_timeout(const dlab_leaderless_quorum_kv_params *settings)
{
    return isfinite(settings->read_timeout) ? settings->read_timeout : settings->replica_timeout;
}

/* Does this node take the server for unavailable? A client that coordinates asks its driver instead. */
static inline bool leaderless_is_given_up(const step_context *step, uint32_t server)
{
    return step->state != NULL && leaderless_silent(step)[server] != 0;
}

/* Sets of a key's replicas, as bits: the set of one replica, the set of all, and the size of a set. */
static inline uint32_t leaderless_bit(uint32_t slot) { return UINT32_C(1) << slot; }
static inline uint32_t leaderless_all(const dlab_leaderless_quorum_kv *store)
{
    return (UINT32_C(1) << store->p.n) - 1;
}
static inline uint32_t leaderless_size(uint32_t set) { return (uint32_t)__builtin_popcount(set); }

/* Return the size in bytes of the values that a cell represents; the cell itself holds only numbers. A key
 * that was never written has the same size as any other, as if the store had been loaded before the run. */
static inline uint32_t leaderless_value_bytes(const dlab_leaderless_quorum_kv *store,
                                              const leaderless_cell *cell)
{
    const uint32_t values = cell->count > 0 ? cell->count : cell->value != LEADERLESS_TOMBSTONE;
    const double bytes = values * store->value_size;
    return bytes < INT32_MAX ? (uint32_t)bytes : INT32_MAX;
}

/* --- Cells (cell.c) */

/* The number of bytes of the cell that are in use. */
size_t dlab_leaderless_quorum_kv_cell_length(const dlab_leaderless_quorum_kv *store,
                                             const leaderless_cell *cell);

/* After a restart, empty the cells in which disk_rot has left an impossible number of siblings or an unknown
 * writer. Cells have no checksums, so damage to a value or a timestamp goes unnoticed. */
void dlab_leaderless_quorum_kv_drop_malformed_cells(const step_context *step);

/* Merge `other` into `cell`. Returns whether `cell` changed. */
bool dlab_leaderless_quorum_kv_cell_merge(const dlab_leaderless_quorum_kv *store, leaderless_cell *cell,
                                          const leaderless_cell *other);

/* Does `cell` lack something that `other` knows? */
bool dlab_leaderless_quorum_kv_cell_lacks(const dlab_leaderless_quorum_kv *store, const leaderless_cell *cell,
                                          const leaderless_cell *other);

/* Is the cell a tombstone whose grace period has ended at this wall time? If so, it counts as empty. */
bool dlab_leaderless_quorum_kv_cell_expired(const dlab_leaderless_quorum_kv *store,
                                            const leaderless_cell *cell, int64_t wall);

/* A hash that is equal for cells with the same contents. */
uint64_t dlab_leaderless_quorum_kv_cell_digest(const dlab_leaderless_quorum_kv *store,
                                               const leaderless_cell *cell);

/* --- Siblings (siblings.c) */

/* The version vector of all writes that the cell has seen. */
static inline uint32_t *leaderless_seen(const leaderless_cell *cell)
{
    return (uint32_t *)(uintptr_t)(cell + 1);
}
static inline leaderless_sibling *leaderless_sibling_at(const dlab_leaderless_quorum_kv *store,
                                                        const leaderless_cell *cell, uint32_t i)
{
    return (leaderless_sibling *)(void *)(leaderless_seen(cell) + store->width + (size_t)i * store->row);
}

/* Merge the siblings of `other` into `cell`. Returns whether `cell` changed. */
bool dlab_leaderless_quorum_kv_siblings_merge(const dlab_leaderless_quorum_kv *store, leaderless_cell *cell,
                                              const leaderless_cell *other);

/* Does `other` have a write that `cell` neither holds nor has replaced? */
bool dlab_leaderless_quorum_kv_siblings_lack(const dlab_leaderless_quorum_kv *store,
                                             const leaderless_cell *cell, const leaderless_cell *other);

/* Add a client's write as a sibling, and drop the siblings that it replaces. A dropped sibling that the
 * client had not read is noted as lost. Returns false if the cell is full. */
bool dlab_leaderless_quorum_kv_siblings_put(const step_context *step, leaderless_cell *cell,
                                            const leaderless_sibling *added);

/* Write the version vector that a read returns to `context`. Returns the number of false siblings, which
 * another sibling should have replaced. */
uint32_t dlab_leaderless_quorum_kv_siblings_read(const dlab_leaderless_quorum_kv *store,
                                                 const leaderless_cell *cell, uint32_t *context);

/* --- Choosing replicas (choice.c) */

/* The set of replicas to ask in a phase of the operation `number`: all, or the `wanted` best ones. With a
 * quorum system, it is a quorum. Unavailable replicas are left out if enough others remain. */
uint32_t dlab_leaderless_quorum_kv_choose_replicas(const step_context *step, uint32_t number, uint32_t phase,
                                                   bool all, int64_t wanted);

/* A set with the best available replica that an operation has not asked; empty if there is none. */
uint32_t dlab_leaderless_quorum_kv_choose_another(const step_context *step, const leaderless_operation *op);

/* --- Coordinators (coordinator.c) */

/* Begin a client's operation; `value` is 0 for a read. `context` is the version vector that the client had
 * read, or NULL without siblings. */
void dlab_leaderless_quorum_kv_begin_operation(const step_context *step, const leaderless_header *header,
                                               uint32_t value, const uint32_t *context);

/* Handle a replica's reply. In the query phase, `cell` is its copy of the key. */
void dlab_leaderless_quorum_kv_handle_replica_reply(const step_context *step, const leaderless_header *header,
                                                    const leaderless_cell *cell);

/* Ask all replicas that have not replied in this phase: the retry of a client that coordinates. */
void dlab_leaderless_quorum_kv_repeat_phase(const step_context *step, uint32_t client);

/* Ask one more replica, because a query has taken unusually long. */
void dlab_leaderless_quorum_kv_hedge(const step_context *step, uint32_t client);

/* Handle the timeout for replicas that have not replied. */
void dlab_leaderless_quorum_kv_replica_timeout(const step_context *step, uint32_t client);

/* --- Servers (server.c) */

/* Merge a cell into the server's copy of the key, and persist any change. Messages sent afterwards wait for
 * the disk, unless it has a commit log. `blindly` overwrites the copy even with an older value. */
void dlab_leaderless_quorum_kv_store_cell(const step_context *step, uint32_t key, const leaderless_cell *cell,
                                          bool blindly);

/* Write the server's copy of a key to disk, unless a periodic flush does that. */
void dlab_leaderless_quorum_kv_persist(const step_context *step, uint32_t key);

/* Keep hints for this set of replicas, so that they get the cell when they answer again. */
void dlab_leaderless_quorum_kv_add_hints(const step_context *step, uint32_t key, const leaderless_cell *cell,
                                         uint32_t slots);

/* Set the timer that pings silent servers and hands off hints, unless it is running. */
void dlab_leaderless_quorum_kv_schedule_handoff(const step_context *step);

/* The server's copy of a key, as reads see it. An expired tombstone is dropped first. */
const leaderless_cell *dlab_leaderless_quorum_kv_read_cell(const step_context *step, uint32_t key);

/* Send a message whose body is a header and a cell. */
void dlab_leaderless_quorum_kv_send_cell(const step_context *step, uint32_t to, unsigned kind,
                                         const leaderless_header *header, const leaderless_cell *cell);

static inline bool leaderless_drops_late_messages(const dlab_leaderless_quorum_kv_params *settings)
{
    return settings->drop_late_writes || settings->drop_late_replies;
}

/* In such a store, give the message that was put out last its time of expiry, and test a message's. */
void dlab_leaderless_quorum_kv_add_expiry(const step_context *step, dlab_message *message);
bool dlab_leaderless_quorum_kv_is_expired(const dlab_message *message, int64_t wall);

/* Return the number of hints that a server keeps. If it is `down`, count those on its disk. */
uint32_t dlab_leaderless_quorum_kv_hint_count(const step_context *step, bool down);

void dlab_leaderless_quorum_kv_server_step(const dlab_leaderless_quorum_kv *store, uint32_t node, void *state,
                                           const dlab_input *in, dlab_outputs *out);

/* --- The scene (scene.c) */

/* The hooks `show` and `describe` of the core. */
void dlab_leaderless_quorum_kv_show(const dlab_core *core, const dlab_shown *node);
void dlab_leaderless_quorum_kv_describe(const dlab_core *core, const dlab_message *message, char *text,
                                        size_t size);

/* Record in the scene that a read has enough replies, or a write enough confirmations. */
DLAB_SCENE_CALL void dlab_leaderless_quorum_kv_show_quorum(const step_context *step,
                                                           leaderless_operation *op);

/* A read has returned `got`, although the write of `missed` was acknowledged before it began. */
DLAB_SCENE_CALL void dlab_leaderless_quorum_kv_show_stale(const dlab_world *world, uint32_t client,
                                                          uint32_t key, uint32_t got, uint32_t missed);

#endif
