/* What a server keeps outside its state: queues that grow with the load, and what it has measured. Only some
 * settings need it (dlab_leaderless_quorum_kv_need_of_machines), and a search cannot take those.
 *
 * Without a machine, a coordinator remembers one operation for each client. With one, operations have numbers
 * of their own, and outlive their replies. With storage = async, writes go to a commit log that is synced in
 * groups; a write is visible and confirmed once it is durable.
 *
 * A write that its client repeats keeps its first timestamp, as if the client had attached it, so that its
 * copies have one effect. */
#ifndef DISTLAB_REPLICATION_LEADERLESS_QUORUM_KV_MACHINE_H
#define DISTLAB_REPLICATION_LEADERLESS_QUORUM_KV_MACHINE_H
#include "engine/containers/ring.h"
#include "models/replication/leaderless_quorum_kv/internal.h"

enum { LEADERLESS_RELEASED_MAX = 256 }; /* outputs in one step after an fsync; the next follows at once */
enum { LEADERLESS_UNSYNCED_MAX = DLAB_DISK_WRITES_MAX / 2 }; /* the rest of a disk's queue is for hints */

typedef struct leaderless_numbered_operation {
    leaderless_operation operation;
    leaderless_cell best;
    int64_t begun;
    uint32_t client;
    /* For latencies.h: the replicas whose reply to a fetch is missing, and those that were asked late. */
    uint32_t unheard, asked_late;
    int64_t asked_late_at;
} leaderless_numbered_operation;

/* A copy that becomes visible, or a confirmation that is sent, when the write `ticket` is durable. */
typedef struct leaderless_unsynced {
    uint64_t ticket;
    leaderless_cell cell;
    leaderless_header header;
    uint32_t coordinator; /* gets the confirmation; DLAB_NO_NODE: this is a copy */
} leaderless_unsynced;

typedef struct leaderless_machine {
    DLAB_RING(leaderless_numbered_operation) operations;
    uint32_t first_number; /* of the oldest operation */
    DLAB_RING(leaderless_unsynced) unsynced;
    uint64_t issued, synced;  /* tickets of the last write, and of the last durable one */
    leaderless_cell *visible; /* by key: the durable copy; NULL without a commit log */
    uint64_t dropped;         /* writes */
    /* By peer: heartbeats that this server has sent since the peer's last message. */
    uint32_t quiet_beats[DLAB_LEADERLESS_QUORUM_KV_SERVERS_MAX];
    int64_t heard_at[DLAB_LEADERLESS_QUORUM_KV_SERVERS_MAX]; /* by peer: local time of its last message */
    /* With handoff = rounds: the sets of peers that get their hints in this round, and in the next. */
    uint64_t hints_due, hints_ready;
    struct leaderless_latencies *latencies; /* NULL: it measures none */
} leaderless_machine;

/* The timestamp of a write, and the sequence number of its request; 0 before the first copy arrives. */
typedef struct leaderless_timestamp {
    int64_t time;
    uint32_t sequence;
} leaderless_timestamp;

typedef struct leaderless_writer {
    DLAB_RING(leaderless_timestamp) by_number; /* of its values */
} leaderless_writer;

typedef struct leaderless_timestamps {
    DLAB_RING(leaderless_writer) by_writer;
} leaderless_timestamps;

static inline leaderless_numbered_operation *leaderless_numbered(const step_context *step, uint32_t number)
{
    return dlab_ring_at(&step->machine->operations, number - step->machine->first_number);
}

/* The operation with this number. Without a machine, that is the number of its client. */
static inline leaderless_operation *leaderless_op(const step_context *step, uint32_t number)
{
    if (step->machine != NULL) return &leaderless_numbered(step, number)->operation;
    return (leaderless_operation *)(void *)(step->ops + (step->state == NULL ? 0 : number * step->c->op));
}

/* The client that has asked for an operation. */
static inline uint32_t leaderless_client_of(const step_context *step, uint32_t number)
{
    return step->machine != NULL ? leaderless_numbered(step, number)->client : number;
}

static inline bool leaderless_remembers(const step_context *step, uint32_t number)
{
    return step->machine == NULL || number - step->machine->first_number < step->machine->operations.count;
}

static inline bool leaderless_has_commit_log(const step_context *step)
{
    return step->machine != NULL && step->machine->visible != NULL;
}

/* If the disk is too far behind for a new write, count that as dropped and return true. */
static inline bool leaderless_drop_if_behind(const step_context *step)
{
    leaderless_machine *machine = step->machine;
    if (machine == NULL || machine->issued - machine->synced < LEADERLESS_UNSYNCED_MAX) return false;
    machine->dropped++;
    return true;
}

/* Give each server of the store a machine. Call it before the core is made. */
int dlab_leaderless_quorum_kv_open_machines(dlab_leaderless_quorum_kv *store, dlab_ctx *ctx);

/* At the end of the run, warn of dropped writes. */
void dlab_leaderless_quorum_kv_report_drops(const dlab_leaderless_quorum_kv *store);

/* Forget what a crash has taken. */
void dlab_leaderless_quorum_kv_restart_machine(const step_context *step);

/* Add an empty operation for a client's request. False if the request is outdated, or memory is out. */
bool dlab_leaderless_quorum_kv_add_operation(const step_context *step, const leaderless_header *request,
                                             uint32_t *number);

/* The timestamp of a write: `proposed`, unless another copy of its request has got one. */
int64_t dlab_leaderless_quorum_kv_keep_timestamp(const step_context *step, const leaderless_operation *write,
                                                 int64_t proposed);

/* Send a heartbeat to each peer, and give up those that have been silent for failure_timeout. */
void dlab_leaderless_quorum_kv_send_heartbeats(const step_context *step);

/* Queue something until all writes so far are durable; its ticket is set here. */
void dlab_leaderless_quorum_kv_await_sync(const step_context *step, leaderless_unsynced waiting);

/* Queue the confirmation of a stored cell if it must wait for the commit log, and say whether it must. */
bool dlab_leaderless_quorum_kv_defer_confirmation(const step_context *step, uint32_t coordinator,
                                                  const leaderless_header *header,
                                                  const leaderless_cell *cell);

/* Show the copies and send the confirmations whose writes are durable. */
void dlab_leaderless_quorum_kv_release_synced(const step_context *step);

/* Mark the work of storing a cell, before it is stored. A write costs work even if it loses to a newer one.
 * A duplicate costs none, and neither does a repair that brings nothing new. */
static inline void leaderless_mark_write(const step_context *step, uint32_t key, const leaderless_cell *cell,
                                         bool is_repair)
{
    if (!step->out->counts_work) return;
    const leaderless_cell *own = leaderless_cell_of(step, key);
    const bool is_overtaken = !is_repair && (own->time != cell->time || own->value != cell->value);
    if (is_overtaken || dlab_leaderless_quorum_kv_cell_lacks(step->c, own, cell))
        dlab_execute(step->out, 0, 1, false);
}

#endif
