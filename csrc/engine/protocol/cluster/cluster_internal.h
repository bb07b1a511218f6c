/* Shared by the source files of the cluster. */
#ifndef DISTLAB_PROTOCOL_CLUSTER_CLUSTER_INTERNAL_H
#define DISTLAB_PROTOCOL_CLUSTER_CLUSTER_INTERNAL_H
#include <distlab/cluster.h>

#include "engine/explorer/machine_guard.h"
#include "engine/explorer/visited.h"
#include "engine/protocol/cluster/store.h"
#include "engine/protocol/protocol_check.h"

enum {
    ALARMS_MAX = 8,
    WORKSPACES_MAX = 64,
    CLIENTS_MAX = 4, /* most clients in a history */
    EACH_MAX = 8     /* most operations of one client */
};

/* The time on every clock, in ns. Clocks stand still, so every time that a node stores is recent or 0. */
static const int64_t now_ns = INT64_C(1000000000000);

/* An action that only clusters have: deliver a message and leave a copy of it in flight. */
enum { CHOICE_DELIVER_COPY = DLAB_CHOICE_PRIVATE };

/* The start of a state of the machine. It is followed by the store numbers of the nodes, their ticks if
 * clocks tick, and the sorted messages in flight. Each message is one word: its name in the low bits, and
 * above that its receiver and sender in 4 bits each. */
typedef struct head {
    uint8_t broken; /* the violated invariant + 1 */
    uint8_t messages;
    uint8_t timeouts, operations, crashes, duplicates, partitions; /* remaining budgets */
    /* the isolated node + 1; plus DEAF if it can still send */
    uint8_t cut;
    uint32_t ghost;
    uint32_t crashed; /* with ordered links: a bit for each node that is down after a crash */
} head;
enum { DEAF = 32 };

/* A node as the store keeps it. It is followed by its alarms (timers with a ticket), and then by its state,
 * disk and pending writes in packed form. */
typedef struct incarnation {
    uint32_t size; /* bytes of state, disk and pending writes */
    /* Masks of timers. `armed`: running. `due`: set to fire at once, which does not count against the budget
     * of timeouts. */
    uint16_t armed, due;
    /* Masks of timers. `enabled`: may fire. `overdue`: must fire before the clock ticks. */
    uint16_t enabled, overdue;
    uint8_t down, writes, alarms, unused;
    uint8_t least[DLAB_TIMERS_MAX], most[DLAB_TIMERS_MAX]; /* ticks until a timer may and must fire */
    uint64_t outline;                                      /* coarse hash; see dlab_subject */
} incarnation;
typedef struct alarm {
    uint64_t ticket;
    uint32_t timer, unused;
} alarm;

/* A pending asynchronous write. Its bytes follow. */
typedef struct pending_write {
    uint64_t ticket;
    uint32_t offset, length;
} pending_write;

/* The effect of one input on a node. It is followed by the messages that the node sends, and then by its
 * other outputs. */
typedef struct effect {
    uint32_t after; /* store number of the node after the step */
    uint16_t sends, outputs;
} effect;
/* An output of the kind DLAB_APPLY, DLAB_REPLY or DLAB_NOTE. Its body follows. */
typedef struct saved_output {
    uint64_t ticket, b;
    uint32_t a, length; /* length: bytes of the body */
    uint16_t output, kind;
    uint32_t unused;
} saved_output;

/* An operation of a client, with what the linearizability check needs. */
typedef struct operation {
    uint8_t status, kind, failed, unused; /* status: ASKED_* */
    uint32_t key;
    uint32_t after; /* bit k: operation k was answered before this one began */
    uint32_t unused_too;
    uint64_t value, answer;
} operation;
enum { ASKED_NOTHING, ASKED_OPEN, ASKED_ANSWERED };
typedef struct past {
    operation operations[CLIENTS_MAX * EACH_MAX];
} past;

/* Scratch space for running a step. One thread at a time uses it. */
typedef struct workspace {
    atomic_flag busy;
    incarnation incarnation;
    alarm alarms[ALARMS_MAX];
    unsigned char *bytes;  /* of one node: state, disk, writes */
    unsigned char *packed; /* bytes that are being assembled for the store */
    size_t piece;          /* number of bytes in `packed` so far */
    unsigned char *states; /* of all nodes, as invariants see them */
    unsigned char *ghost;
    /* The core works on a copy of its state or ghost here. Zeros follow the copy, to detect writes past its
     * end. */
    unsigned char *guarded;
    uint32_t loaded[DLAB_CLUSTER_NODES_MAX]; /* the store number of each node in `states` */
    bool running[DLAB_CLUSTER_NODES_MAX];
    dlab_outputs outputs;
} workspace;

struct dlab_cluster {
    dlab_machine machine;
    const dlab_subject *target;
    const dlab_core *core;
    dlab_scope scope;
    uint32_t nodes;
    size_t nodes_offset, ticks_offset, messages_offset;
    size_t capacity, ghost_bytes, piece_max; /* capacity: the most bytes of a node in a workspace */
    /* `stride`: bytes per node in a workspace's `states`. `guarded_bytes`: size of its `guarded`. */
    size_t stride, guarded_bytes;
    dlab_named_invariant linearizable;
    dlab_mistake mistake; /* a bug that was detected in the core; every later step fails */
    int64_t tick_ns;
    uint32_t think_timers; /* the clients' think timer, which never fires: requests start their operations */
    int64_t now[DLAB_CLUSTER_NODES_MAX];
    uint16_t roles[DLAB_CLUSTER_NODES_MAX];
    dlab_memory memory; /* for this struct and the workspaces */
    dlab_store store;
    workspace *workspaces[WORKSPACES_MAX];
    atomic_flag opening;
    atomic_bool full;     /* messages were lost at the scope's limit `in_flight` */
    unsigned char *first; /* the first state */
    /* Used only if the core has no `observe` hook. `unobserved`: a step has output an APPLY or a REPLY.
     * `ghost_written`: a check has changed the ghost state. */
    atomic_bool unobserved, ghost_written;
    bool crashes_within_steps; /* see cluster_crashes.h */
    bool ordered;              /* see cluster_order.h; messages are then sorted by their links alone */
};

static inline dlab_cluster *cluster_of(const dlab_machine *machine)
{
    return (dlab_cluster *)(uintptr_t)machine->config; /* its mutable parts are behind a lock */
}
static inline uint32_t *nodes_of(const dlab_cluster *cluster, const void *state)
{
    return (uint32_t *)(uintptr_t)((const unsigned char *)state + cluster->nodes_offset);
}
static inline uint8_t *ticks_of(const dlab_cluster *cluster, const void *state)
{
    return (uint8_t *)(uintptr_t)((const unsigned char *)state + cluster->ticks_offset);
}
static inline uint64_t *messages_of(const dlab_cluster *cluster, const void *state)
{
    return (uint64_t *)(uintptr_t)((const unsigned char *)state + cluster->messages_offset);
}
static inline uint32_t receiver(uint64_t message) { return (uint32_t)(message >> 60); }
static inline uint32_t sender(uint64_t message) { return (uint32_t)(message >> 56 & 15u); }
static inline uint32_t link_number(uint64_t message) { return (uint32_t)(message >> 56); }

/* The key under which the store memoizes a result for these two arguments. */
static inline uint64_t memo_key(uint64_t a, uint64_t b)
{
    const uint64_t hash =
        dlab_fingerprint_mix(a ^ UINT64_C(0x94d049bb133111eb)) + UINT64_C(0x632be59bd9b4e019);
    const uint64_t key = dlab_fingerprint_mix(dlab_fingerprint_mix(hash ^ b) * UINT64_C(0xff51afd7ed558ccd));
    return key == 0 ? 1 : key;
}

static inline const incarnation *incarnation_at(const dlab_cluster *cluster, uint32_t number)
{
    return dlab_store_at(&cluster->store, number);
}

/* If `found` holds an error from a check of the core, record it as the core's mistake and return true. */
static inline bool is_mistake(dlab_cluster *cluster, const dlab_error *found)
{
    if (found->code != DLAB_OK) dlab_mistake_note(&cluster->mistake, found);
    return found->code != DLAB_OK;
}

/* The machine's `canonical`: one representative of all states that differ only in the names of servers. */
size_t dlab_cluster_canonical(const dlab_machine *machine, const void *state, void *out);

/* The machine's `describe`, `actor` and `fault` (cluster_words.c). */
void dlab_cluster_describe(const dlab_machine *machine, dlab_choice action, char *text, size_t size);
uint32_t dlab_cluster_actor(const dlab_machine *machine, dlab_choice action);
bool dlab_cluster_fault(const dlab_machine *machine, dlab_choice action);

/* Reserve a workspace for this thread, or return NULL if memory runs out. Clear `busy` to release it. */
workspace *dlab_cluster_take_workspace(dlab_cluster *cluster);
/* Unpack a node from the store into a workspace. */
void dlab_cluster_load(const dlab_cluster *cluster, workspace *scratch, uint32_t number);
/* Pack the node of a workspace at `start` and store it. Returns its number, or 0 if memory runs out. */
uint32_t dlab_cluster_save(dlab_cluster *cluster, const workspace *scratch, unsigned char *start);
/* Store a message. Returns its name with its receiver and sender, or 0 if memory runs out. */
uint64_t dlab_cluster_keep_message(dlab_cluster *cluster, workspace *scratch, const dlab_message *message);
/* Give an input to the node with store number `before`. Returns the store number of the effect, or 0 at a
 * limit. Sets *asked if coins were tossed, so that the effect must not be memoized. */
uint32_t dlab_cluster_effect(dlab_cluster *cluster, workspace *scratch, uint32_t node, uint32_t before,
                             dlab_choice action, dlab_chooser *chooser, bool *asked);

/* The store number of the effect of an input that the chooser may interrupt by a crash, or 0 at a limit
 * (cluster_crashes.c). */
uint32_t dlab_cluster_interrupted(dlab_cluster *cluster, head *header, uint32_t node, dlab_choice action,
                                  dlab_chooser *chooser);

/* The message with this name, or NULL if it is unknown. Its body follows it in memory. */
const dlab_message *dlab_cluster_message(const dlab_cluster *cluster, uint64_t name);

/* Check the invariants after a step of node `actor`. Updates header->ghost, and records a violated invariant
 * in header->broken (cluster_check.c). */
int dlab_cluster_check(dlab_cluster *cluster, workspace *scratch, head *header, const uint32_t *numbers,
                       uint32_t actor, uint32_t effect);

/* Add a client's note, of an invocation or a reply, to the operations (cluster_past.c). */
int dlab_past_note(past *history, const dlab_client_rules *rules, uint32_t client, const dlab_client *state,
                   unsigned kind);
/* Are the operations so far linearizable? */
bool dlab_past_is_linearizable(const past *history);

/* cluster_crashes.c: do the budget and the core's assumptions let this server crash now? */
bool dlab_cluster_may_crash(const dlab_cluster *cluster, const head *header, uint32_t node);

/* Does the current partition block this message? With the flag DEAF, the isolated node can still send. */
static inline bool is_cut(const head *header, uint64_t message)
{
    const uint32_t node = (header->cut & (DEAF - 1u)) - 1;
    return header->cut != 0 && sender(message) != receiver(message) &&
           (receiver(message) == node || ((header->cut & DEAF) == 0 && sender(message) == node));
}

#endif
