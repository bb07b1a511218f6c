/* What the files of the cluster share. */
#ifndef DISTLAB_PROTOCOL_CLUSTER_CLUSTER_INTERNAL_H
#define DISTLAB_PROTOCOL_CLUSTER_CLUSTER_INTERNAL_H
#include <distlab/cluster.h>

#include "engine/explorer/visited.h"
#include "engine/protocol/cluster/store.h"

enum {
    ALARMS_MAX = 8,
    BENCHES_MAX = 64,
    CLIENTS_MAX = 4, /* that a history can tell apart */
    EACH_MAX = 8     /* operations of one client */
};

/* Where clocks stand, ns: everything a node remembers is not long ago or 0. */
static const int64_t now_ns = INT64_C(1000000000000);

/* Actions of its own. */
enum { CHOICE_DELIVER_COPY = DLAB_CHOICE_PRIVATE };

/* A state of the machine: this, the numbers of the nodes, their ticks if clocks tick, the messages on their
 * way. A message is its name with its receiver and its sender above it, 4 bits each; they are sorted. */
typedef struct head {
    uint8_t broken; /* promise + 1 */
    uint8_t messages;
    uint8_t timeouts, operations, crashes, duplicates, partitions; /* that may still happen */
    uint8_t cut;                                                   /* node + 1; +DEAF: it only sends */
    uint32_t ghost, unused;
} head;
enum { DEAF = 32 };

/* A node as the store keeps it: this, its alarms, and packed its state, its disk and what is being
 * written. */
typedef struct incarnation {
    uint32_t size;          /* of these three */
    uint16_t armed, due;    /* timers that run; those of them that fire at once and cost no timeout */
    uint16_t ripe, overdue; /* that may fire now; without which the clock may not tick */
    uint8_t down, writes, alarms, unused;
    uint8_t least[DLAB_TIMERS_MAX], most[DLAB_TIMERS_MAX]; /* ticks left */
    uint64_t outline;                                      /* see dlab_subject */
} incarnation;
typedef struct alarm {
    uint64_t ticket;
    uint32_t timer, unused;
} alarm;

/* An asynchronous write on its way; its bytes follow. */
typedef struct writing {
    uint64_t ticket;
    uint32_t offset, length;
} writing;

/* What an input makes a node do: this, the names of the messages it sends, then what it tells. */
typedef struct deed {
    uint32_t after; /* the node from then on */
    uint16_t sends, tells;
} deed;
typedef struct tell {
    uint64_t ticket, b;
    uint32_t a, length; /* of the body behind it */
    uint16_t output, kind;
    uint32_t unused;
} tell;

/* The operations that clients have asked so far, as far as linearizability needs them. */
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

/* Room to carry out a step; one thread at a time uses it. */
typedef struct bench {
    atomic_flag busy;
    incarnation incarnation;
    alarm alarms[ALARMS_MAX];
    unsigned char *bytes;  /* of one node: state, disk, writes */
    unsigned char *packed; /* a piece for the store */
    size_t piece;          /* its bytes so far */
    unsigned char *states; /* of all nodes, as invariants see them */
    unsigned char *ghost;
    uint32_t loaded[DLAB_CLUSTER_NODES_MAX]; /* whose state lies there: the number of the node */
    bool running[DLAB_CLUSTER_NODES_MAX];
    dlab_outputs outputs;
} bench;

struct dlab_cluster {
    dlab_machine machine;
    const dlab_subject *target;
    const dlab_core *core;
    dlab_scope scope;
    uint32_t nodes;
    size_t nodes_offset, ticks_offset, messages_offset;
    size_t capacity, ghost_bytes, piece_max; /* room: bytes of a node on a bench */
    int64_t tick_ns;
    uint32_t still; /* timers of clients that never fire: operations are asked of them instead */
    int64_t now[DLAB_CLUSTER_NODES_MAX];
    uint16_t roles[DLAB_CLUSTER_NODES_MAX];
    dlab_memory memory; /* of this, and of the benches */
    dlab_store store;
    bench *benches[BENCHES_MAX];
    atomic_flag opening;
    atomic_bool full;     /* messages were lost because in_flight others were on their way */
    unsigned char *first; /* the first state */
};

static inline dlab_cluster *cluster_of(const dlab_machine *m)
{
    return (dlab_cluster *)(uintptr_t)m->config; /* what it remembers is behind a lock */
}
static inline uint32_t *nodes_of(const dlab_cluster *c, const void *state)
{
    return (uint32_t *)(uintptr_t)((const unsigned char *)state + c->nodes_offset);
}
static inline uint8_t *ticks_of(const dlab_cluster *c, const void *state)
{
    return (uint8_t *)(uintptr_t)((const unsigned char *)state + c->ticks_offset);
}
static inline uint64_t *messages_of(const dlab_cluster *c, const void *state)
{
    return (uint64_t *)(uintptr_t)((const unsigned char *)state + c->messages_offset);
}
static inline uint32_t receiver(uint64_t message) { return (uint32_t)(message >> 60); }
static inline uint32_t sender(uint64_t message) { return (uint32_t)(message >> 56 & 15u); }

/* The key of a question to the store. */
static inline uint64_t question(uint64_t a, uint64_t b)
{
    const uint64_t hash =
        dlab_fingerprint_mix(a ^ UINT64_C(0x94d049bb133111eb)) + UINT64_C(0x632be59bd9b4e019);
    const uint64_t key = dlab_fingerprint_mix(dlab_fingerprint_mix(hash ^ b) * UINT64_C(0xff51afd7ed558ccd));
    return key == 0 ? 1 : key;
}

static inline const incarnation *incarnation_at(const dlab_cluster *c, uint32_t number)
{
    return dlab_store_at(&c->store, number);
}

/* cluster_rename.c: of all states that differ only in which server is which, one; for the machine. */
size_t dlab_cluster_canonical(const dlab_machine *m, const void *state, void *out);

/* cluster_words.c: for the machine. */
void dlab_cluster_describe(const dlab_machine *m, dlab_choice action, char *text, size_t size);
uint32_t dlab_cluster_actor(const dlab_machine *m, dlab_choice action);
bool dlab_cluster_fault(const dlab_machine *m, dlab_choice action);

/* cluster_node.c: a bench for this thread, NULL: no memory; one node on it, and back into the store; a
 * message into it (its name with both ends, 0: no memory); and the deed of a node that gets an input (0: a
 * limit is reached). *asked: coins were thrown, so the next time may be different. */
bench *dlab_cluster_take_bench(dlab_cluster *c);
void dlab_cluster_load(const dlab_cluster *c, bench *b, uint32_t number);
uint32_t dlab_cluster_save(dlab_cluster *c, const bench *b, unsigned char *start);
uint64_t dlab_cluster_keep_message(dlab_cluster *c, bench *b, const dlab_message *message);
uint32_t dlab_cluster_deed(dlab_cluster *c, bench *b, uint32_t node, uint32_t before, dlab_choice action,
                           dlab_chooser *chooser, bool *asked);

/* The message of a name; its body lies behind it. */
const dlab_message *dlab_cluster_message(const dlab_cluster *c, uint64_t name);

/* cluster_check.c: after a deed of a node: the ghost brought up to date, and the promise that is broken
 * now. */
int dlab_cluster_check(dlab_cluster *c, bench *b, head *h, const uint32_t *numbers, uint32_t actor,
                       uint32_t deed);

/* cluster_past.c: a client has noted this; is what clients saw linearizable? */
int dlab_past_note(past *p, const dlab_client_rules *rules, uint32_t client, const dlab_client *state,
                   unsigned kind);
bool dlab_past_is_linearizable(const past *p);

#endif
