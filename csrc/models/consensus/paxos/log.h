/* What the files of Multi-Paxos share. Acceptors and proposers keep the same kind of log: a snapshot of the
 * registers and a ring of the entries after it. An acceptor's log is on disk. A proposer loses its log in a
 * crash and recovers it from the promises of a quorum. */
#ifndef DISTLAB_CONSENSUS_PAXOS_LOG_H
#define DISTLAB_CONSENSUS_PAXOS_LOG_H
#include "models/consensus/paxos/internal.h"

/* An entry and a command hold the lower 16 bits of their key in `key`, and the rest in `key_high`. */
#define PAXOS_KEY(holder) ((uint32_t)(holder)->key_high << 16 | (holder)->key)

typedef struct paxos_entry {
    uint64_t value;
    uint32_t index, ballot; /* the ballot in which it was voted for, or is proposed */
    uint32_t sequence, votes;
    uint16_t client, key, kind, key_high; /* kind 0: a no-op */
} paxos_entry;

/* The last command of a client that was executed, and its result. */
typedef struct paxos_session {
    uint64_t value;
    uint32_t sequence, failed;
} paxos_session;

typedef struct paxos_log {
    uint32_t ballot;  /* promised; of a proposer: the last one it has used */
    uint32_t applied; /* index up to which the registers have seen every entry */
} paxos_log;

typedef struct paxos_live {
    uint32_t phase, seen, heard, leader; /* leader: proposer + 1; at an acceptor, the lease holder */
    uint32_t next, start;   /* the next free index; the first index of this leader's own commands */
    uint32_t sent, saved;   /* `next` at the last heartbeat; the index of the last snapshot sent */
    uint32_t behind, round; /* the set of acceptors that need a snapshot; the last round of heartbeats */
    int64_t until;          /* node's clock: the end of the lease */
} paxos_live;

/* A round of heartbeats. A round trip can outlast several, so a leader keeps a ring of them. */
typedef struct paxos_renewal {
    int64_t asked;            /* node's clock: when the round began */
    uint32_t granted, unused; /* the set of acceptors that have renewed the lease */
} paxos_renewal;

static inline paxos_renewal *log_renewal(const dlab_paxos_group *group, void *state, uint32_t round)
{
    return (paxos_renewal *)(void *)((unsigned char *)state + group->rounds_offset) + round % group->rounds;
}

/* One step of one node. */
typedef struct log_step_context {
    const dlab_paxos_group *group;
    uint32_t node;
    paxos_log *log;
    unsigned char *machine; /* registers, then sessions */
    paxos_entry *ring;
    paxos_live *live;
    const dlab_input *in;
    dlab_outputs *out;
} log_step_context;

/* The body of a promise. A snapshot and `count` entries follow it. */
typedef struct log_promise {
    uint32_t count, unused;
} log_promise;
typedef struct log_command {
    uint16_t client, key, kind;
    uint8_t status, key_high; /* of a result: LOG_*, and in `key` the leader + 1 */
} log_command;
enum { LOG_OK, LOG_FAILED, LOG_NOT_LEADER };

static inline paxos_entry *log_at(const log_step_context *step, uint32_t index)
{
    return &step->ring[index % step->group->window];
}
/* The sequence number of a client's last command that this leader has proposed. They follow paxos_live. */
static inline uint32_t *log_proposed(const log_step_context *step, uint32_t client)
{
    return (uint32_t *)(void *)(step->live + 1) + (client - step->group->clients.servers);
}
static inline uint32_t log_bit(const log_step_context *step)
{
    return paxos_bit(step->group, step->in->message->from);
}

void dlab_paxos_log_step(const dlab_paxos_group *group, uint32_t node, void *state, const dlab_input *in,
                         dlab_outputs *out);
void dlab_paxos_log_acceptor_step(const log_step_context *step);
void dlab_paxos_log_proposer_step(const log_step_context *step);
void dlab_paxos_log_client_step(const dlab_paxos_group *group, uint32_t node, void *state,
                                const dlab_input *in, dlab_outputs *out);
void dlab_paxos_client_send(const void *protocol, uint32_t node, const dlab_client *s, dlab_outputs *out);

/* CASPaxos: an acceptor's state of one register. `done` holds each client's last operation as sequence * 2 +
 * failed. */
typedef struct paxos_cell {
    uint32_t promised, voted;
    uint64_t value;
    uint32_t done[];
} paxos_cell;

void dlab_paxos_register_step(const dlab_paxos_group *group, uint32_t node, void *state, const dlab_input *in,
                              dlab_outputs *out);
void dlab_paxos_register_lay_out(dlab_paxos_group *group);

/* Execute the next entry on the registers and answer its client. */
void dlab_paxos_log_execute(const log_step_context *step, const paxos_entry *e);
bool dlab_paxos_log_is_executed(const log_step_context *step, uint32_t client, uint32_t sequence);
void dlab_paxos_log_answer(const log_step_context *step, uint32_t client, uint32_t sequence, unsigned status,
                           uint64_t value);
uint64_t dlab_paxos_log_read(const log_step_context *step, uint32_t key);

#endif
