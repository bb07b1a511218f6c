/* Shared by the files of Multi-Paxos. Acceptors and proposers keep the same kind of log: a snapshot of the
 * registers and a ring of the entries after it. An acceptor's log is on disk. A proposer loses its log in a
 * crash and recovers it from the promises of a quorum.
 *
 * A "machine" is a node that is both a proposer and an acceptor. A separate acceptor gets a snapshot from the
 * leader after half a ring of entries. An acceptor on a machine learns from the leader's messages which of
 * its votes are chosen, and executes them itself. */
#ifndef DISTLAB_CONSENSUS_PAXOS_LOG_H
#define DISTLAB_CONSENSUS_PAXOS_LOG_H
#include <math.h>

#include "engine/base/assertion.h"
#include "models/consensus/paxos/internal.h"

/* An entry and a command hold the lower 16 bits of their key in `key`, and the rest in `key_high`. */
#define PAXOS_KEY(holder) ((uint32_t)(holder)->key_high << 16 | (holder)->key)

typedef struct paxos_entry {
    uint64_t value;
    uint32_t index, ballot; /* the ballot in which it was voted for, or is proposed */
    uint32_t sequence;
    union {
        uint32_t votes; /* at the leader: the set of acceptors that have voted for it */
        /* Only with machines: the index up to which the sender (in a message) or the voter (on disk) had
         * executed the log. */
        uint32_t chosen;
    };
    uint16_t client, key, kind, key_high; /* kind 0: a no-op */
} paxos_entry;

/* In a register and a session, `index` is the entry that changed it last. */
typedef struct paxos_register {
    uint32_t value, index;
} paxos_register;

/* The last command of a client that was executed, and its result. */
typedef struct paxos_session {
    uint32_t value, index;
    uint32_t sequence, failed;
} paxos_session;

typedef struct paxos_log {
    uint32_t ballot;  /* an acceptor's promised ballot, or the last ballot that a proposer has used */
    uint32_t applied; /* index up to which the registers have seen every entry */
} paxos_log;

/* The volatile state of a proposer: what it loses in a crash. */
typedef struct paxos_live {
    uint32_t phase;
    uint32_t highest_seen;      /* the highest ballot that it has heard of */
    uint32_t responders;        /* the set of acceptors that have promised its ballot */
    uint32_t leader;            /* the proposer that it follows + 1; 0: none */
    uint32_t next_index;        /* the next free index of the log */
    uint32_t first_own_index;   /* the first index for commands that this leader has received */
    uint32_t sent_at_heartbeat; /* `first_unsent` at the last heartbeat */
    uint32_t snapshot_index;    /* the index of the last snapshot sent */
    uint32_t behind;            /* the set of acceptors that need a snapshot */
    uint32_t round;             /* the last round of heartbeats */
    int64_t lease_until;        /* on the node's clock */
    uint32_t first_unsent;      /* the first entry that has not been sent */
    uint32_t last_repeated;     /* the last entry that was repeated without a poll */
    uint32_t has_slow_links;    /* phase 1 outlasted a heartbeat, or a repeated entry was not lost */
    uint32_t stalled_rounds;    /* heartbeats with a pending entry since the last one was executed */
    uint32_t round_trip;        /* in rounds of heartbeats, as the last poll measured it */
    uint32_t left_out;          /* the set of acceptors to which a thrifty leader sends no entries */
    uint32_t late;              /* the set of acceptors whose votes were missing at the last poll */
    uint32_t chooses_from;      /* votes from this entry on may choose the thrifty quorum */
    uint32_t slow_ballot;       /* the last ballot that got a promise too late */
    uint32_t timeout_doublings; /* see fit_timeout_to_promise */
    uint32_t unanswered;        /* the set of acceptors that were sent an entry after their last message */
    uint32_t silent;            /* the set of acceptors that get no entries until they answer a probe */
    int64_t timeout_extra_ns;   /* the random part of its timeout */
} paxos_live;

/* What a leader knows of an acceptor. */
typedef struct paxos_peer {
    uint32_t applied; /* the applied index that it last reported */
    uint32_t voted;   /* the leader needs no more votes from it up to this index */
    /* The rounds in which it was last sent missing entries, and a snapshot. */
    uint32_t repair_round, snapshot_round;
    uint32_t after_repair;  /* the first new entry that was sent after those missing ones */
    uint32_t silent_rounds; /* heartbeats for which it has been in the set `unanswered` */
} paxos_peer;

/* A poll: the leader asks an acceptor which votes it has cast. The answer is sent after all earlier votes
 * (log_delivery.c). A probe is a poll that covers no entry, and is answered at once. */
enum { LOG_PROBE = 0 }; /* the value of `sent` in a probe */
typedef struct log_poll {
    uint32_t proposer, ballot, round, sent; /* ballot 0: there is no poll */
} log_poll;

/* The data of one write to an acceptor's disk, and the poll that waits for that write. */
typedef struct log_batch {
    uint32_t first, last; /* indexes of its votes; last 0: it has none */
    double vote_bytes, snapshot_bytes;
    log_poll poll;
} log_batch;

/* The volatile state of an acceptor: what it loses in a crash. */
typedef struct paxos_voter {
    int64_t lease_until;                     /* on the node's clock */
    uint32_t lease_holder;                   /* proposer + 1 */
    uint32_t last;                           /* the highest index of a vote */
    uint32_t stored;                         /* the index that the registers on disk have reached */
    uint32_t announced;                      /* the leader's applied index at its last heartbeat */
    double part_bytes;                       /* of the parts that have come since the last snapshot */
    log_batch gathering, writing;            /* the next write, and the write in progress */
    uint32_t told[DLAB_PAXOS_PROPOSERS_MAX]; /* on a machine: its applied index in its last promise to each */
    uint8_t marks[];                         /* for each slot of the ring; see log_disk.c */
} paxos_voter;

/* Nothing can be chosen before the lowest ballot, so a leader that starts with it needs no phase 1. */
enum { LOG_FIRST_BALLOT = 1 };

/* The maximum number of new entries that a machine sends in one step. A new leader sends the rest in later
 * steps. */
enum { LOG_BURST = 256 };

/* The most parts that precede a snapshot; see log_snapshot.c. */
enum { LOG_SNAPSHOT_PARTS_MAX = 256 };

/* The most entries in one message. A long message would hold up the heartbeats behind it. */
static inline uint32_t log_batch_max(const dlab_paxos_group *group)
{
    enum { BATCH_BYTES_MAX = 1 << 16 };
    if (!group->batches) return 1;
    const uint32_t fitting = BATCH_BYTES_MAX / ((uint32_t)sizeof(paxos_entry) + group->value_size);
    return fitting < 1 ? 1 : fitting < LOG_BURST ? fitting : LOG_BURST;
}

/* The payload of a prepare request is the index that the candidate has executed. With this flag, the promise
 * must hold all changes after that index, including those that were in an earlier promise. */
#define LOG_PREPARE_IN_FULL (UINT64_C(1) << 32)
static inline bool log_wants_full_promise(const dlab_message *prepare)
{
    return (prepare->b & LOG_PREPARE_IN_FULL) != 0;
}

/* The bytes of a snapshot that this part carries. */
static inline uint64_t log_part_bytes(const dlab_message *part) { return part->b; }

static inline double paxos_rounds_in_timeout(const dlab_paxos_group *group)
{
    return group->params.timeout / group->params.heartbeat_interval;
}

/* A round of heartbeats. A round trip can outlast several, so a leader keeps a ring of them. */
typedef struct paxos_renewal {
    int64_t began_at;         /* on the node's clock */
    uint32_t granted, unused; /* the set of acceptors that have renewed the lease */
} paxos_renewal;

static inline paxos_renewal *log_renewal(const dlab_paxos_group *group, void *state, uint32_t round)
{
    return (paxos_renewal *)(void *)((unsigned char *)state + group->rounds_offset) + round % group->rounds;
}

/* The context of one step of a proposer or an acceptor: pointers into its state, the input and the
 * outputs. */
typedef struct log_step_context {
    const dlab_paxos_group *group;
    uint32_t node;
    paxos_log *log;
    unsigned char *machine; /* registers, then sessions */
    paxos_entry *ring;
    paxos_live *live;   /* of a proposer */
    paxos_peer *peers;  /* of a proposer */
    paxos_voter *voter; /* of an acceptor */
    const dlab_input *input;
    dlab_outputs *out;
} log_step_context;

static inline log_step_context log_as_acceptor(const dlab_paxos_group *group, uint32_t node,
                                               unsigned char *state, const dlab_input *input,
                                               dlab_outputs *out)
{
    return (log_step_context){ .group = group,
                               .node = node,
                               .log = (void *)state,
                               .machine = state + sizeof(paxos_log),
                               .ring = (void *)(state + group->ring_offset),
                               .voter = (void *)(state + group->voter_offset),
                               .input = input,
                               .out = out };
}

static inline log_step_context log_as_proposer(const dlab_paxos_group *group, uint32_t node,
                                               unsigned char *state, const dlab_input *input,
                                               dlab_outputs *out)
{
    unsigned char *part = state + group->proposer_offset;
    return (log_step_context){ .group = group,
                               .node = node,
                               .log = (void *)part,
                               .machine = part + group->proposer_machine_offset,
                               .ring = (void *)(part + group->proposer_ring_offset),
                               .live = (void *)(part + group->live_offset),
                               .peers = (void *)(part + group->peers_offset),
                               .input = input,
                               .out = out };
}

/* Read-only views of the proposer's parts of a node's state. */
static inline const paxos_log *log_of_proposer(const dlab_paxos_group *group, const unsigned char *state)
{
    return (const void *)(state + group->proposer_offset);
}
static inline const paxos_live *log_live_of(const dlab_paxos_group *group, const unsigned char *state)
{
    return (const void *)(state + group->proposer_offset + group->live_offset);
}

/* A register or a session in a snapshot. The slots of sessions follow those of the keys. */
typedef struct log_change {
    uint32_t slot, index, value;
    uint32_t outcome; /* of a session: sequence * 2 + failed */
} log_change;

/* The body of a snapshot or a promise: what has changed after the index `since`, and then the votes. */
typedef struct log_snapshot {
    uint32_t since, change_count, vote_count, unused;
    log_change changes[];
} log_snapshot;

static inline const paxos_entry *log_snapshot_votes(const log_snapshot *snapshot)
{
    return (const void *)(snapshot->changes + snapshot->change_count);
}

/* The body of short messages between a leader and an acceptor. On the wire, it is part of the header. */
typedef struct log_progress {
    uint32_t applied; /* how far the sender has executed */
    union {
        uint32_t first; /* in votes: they cover the entries from this one to the message's index */
        uint32_t sent;  /* in a poll and its answer: the poll covers the entries before this one */
        uint32_t round; /* in a BEHIND message: the heartbeat that it answers */
    };
} log_progress;

static inline log_progress log_progress_of(const dlab_message *message)
{
    return *(const log_progress *)message->body;
}

/* Send a message whose body is `progress`. The body adds nothing to the message's size on the wire. */
static inline void log_send_progress(const log_step_context *step, uint32_t to, unsigned kind,
                                     uint32_t ballot, uint32_t index_or_round, log_progress progress)
{
    dlab_send(step->out, to, kind, ballot, index_or_round, &progress, sizeof progress)->wire -=
        (uint32_t)sizeof progress;
}

/* The bytes of the values in a command of this kind. */
static inline uint32_t log_value_bytes(const dlab_paxos_group *group, unsigned kind)
{
    return kind == DLAB_CLIENT_WRITE ? group->value_size
           : kind == DLAB_CLIENT_CAS ? 2 * group->value_size
                                     : 0;
}

/* The body of a client's command, or of its result. */
typedef struct log_command {
    uint16_t client, key, kind;
    uint8_t status, key_high; /* In a result, `status` is a LOG_* code and `key` holds the leader + 1 */
} log_command;
enum { LOG_OK, LOG_FAILED, LOG_NOT_LEADER };

static inline paxos_entry *log_entry_at(const log_step_context *step, uint32_t index)
{
    DLAB_ASSERT(index % step->group->window < step->group->stored_slots);
    return &step->ring[index % step->group->window];
}
/* The sequence number of a client's last command that this leader has proposed. The array follows
 * paxos_live. */
static inline uint32_t *log_last_proposed(const log_step_context *step, uint32_t client)
{
    DLAB_ASSERT(client >= step->group->clients.servers);
    return (uint32_t *)(void *)(step->live + 1) + (client - step->group->clients.servers);
}
static inline uint32_t log_sender_bit(const log_step_context *step)
{
    return paxos_bit(step->group, step->input->message->from);
}
static inline paxos_peer *log_sender_peer(const log_step_context *step)
{
    return &step->peers[step->input->message->from - step->group->first_acceptor];
}
static inline paxos_register *log_registers(const log_step_context *step) { return (void *)step->machine; }
static inline paxos_session *log_sessions(const log_step_context *step)
{
    return (void *)(log_registers(step) + step->group->clients.keys);
}
static inline paxos_session *log_session(const log_step_context *step, uint32_t client)
{
    DLAB_ASSERT(client >= step->group->clients.servers);
    return &log_sessions(step)[client - step->group->clients.servers];
}

void dlab_paxos_machine_step(const dlab_paxos_group *group, uint32_t node, void *state,
                             const dlab_input *input, dlab_outputs *out);
void dlab_paxos_log_step(const dlab_paxos_group *group, uint32_t node, void *state, const dlab_input *input,
                         dlab_outputs *out);
void dlab_paxos_log_acceptor_step(const log_step_context *step);
void dlab_paxos_log_proposer_step(const log_step_context *step);
void dlab_paxos_log_client_step(const dlab_paxos_group *group, uint32_t node, void *state,
                                const dlab_input *input, dlab_outputs *out);
void dlab_paxos_client_send(const void *protocol, uint32_t node, const dlab_client *client,
                            dlab_outputs *out);

/* CASPaxos: an acceptor's state of one register. `done` holds each client's last operation as sequence * 2 +
 * failed. */
typedef struct paxos_cell {
    uint32_t promised, voted;
    uint64_t value;
    uint32_t done[];
} paxos_cell;

void dlab_paxos_register_step(const dlab_paxos_group *group, uint32_t node, void *state,
                              const dlab_input *input, dlab_outputs *out);
void dlab_paxos_register_lay_out(dlab_paxos_group *group);

/* Execute the next entry on the registers. Returns the value that it wrote; 0: none. */
uint32_t dlab_paxos_log_execute(const log_step_context *step);
/* Answer a client's command of this kind. */
void dlab_paxos_log_answer(const log_step_context *step, uint32_t client, uint32_t sequence, unsigned kind,
                           unsigned status, uint64_t value);

/* --- log_acceptor.c */

/* Take the chosen entries in a snapshot or a promise, and add them to the next write. */
void dlab_paxos_learn_snapshot(const log_step_context *step, const dlab_message *message);

/* --- log_proposer.c, on a machine */

/* Make a machine's proposer stop leading or campaigning, because its acceptor has accepted the ballot of this
 * message from another proposer. */
void dlab_paxos_yield(const log_step_context *step, const dlab_message *message);
/* Send heartbeats now if their timer is stuck in a long inbox. */
void dlab_paxos_heartbeat_if_overdue(const log_step_context *step);

/* --- log_delivery.c */

void dlab_paxos_send_new_entries(const log_step_context *step, uint32_t max_entries);
/* Send the new entries at the end of a leader's step, unless more can join their batch. */
void dlab_paxos_send_or_hold_entries(const log_step_context *step, uint32_t max_entries);
/* Note that the acceptor which sent the step's message is alive. */
void dlab_paxos_hear_acceptor(const log_step_context *step);
void dlab_paxos_send_snapshots(const log_step_context *step, uint32_t acceptors);
/* After a heartbeat, send snapshots to acceptors that are behind, and repeat or poll for lost entries. */
void dlab_paxos_repair(const log_step_context *step);
void dlab_paxos_take_poll_answer(const log_step_context *step, const dlab_message *answer);
void dlab_paxos_take_behind(const log_step_context *step, const dlab_message *message);
/* Count an acceptor's votes. Returns whether any of them is for a pending entry. */
bool dlab_paxos_count_votes(const log_step_context *step, const dlab_message *votes);

/* --- log_turn.c */

/* Call this first in each step of a server. */
void dlab_paxos_turn_note_input(const dlab_paxos_group *group, void *state, const dlab_input *input);
/* Does the turn go on after this step? If so, a later step is certain to end it. */
bool dlab_paxos_turn_goes_on(const log_step_context *step);

/* --- log_disk.c */

/* Vote for the first `count` entries of a message, and acknowledge the votes once they are durable. */
void dlab_paxos_disk_vote(const log_step_context *step, const dlab_message *accept, uint32_t count);
/* Answer a poll after the votes that came before it. */
void dlab_paxos_disk_poll(const log_step_context *step, const dlab_message *message);
/* Begin the next write if it is due. Every step of an acceptor's node ends with this. */
void dlab_paxos_disk_flush(const log_step_context *step);
void dlab_paxos_disk_written(const log_step_context *step);
/* After a restart, execute the votes again that were known to be chosen. */
void dlab_paxos_disk_recover(const log_step_context *step);

/* --- log_snapshot.c */

uint32_t dlab_paxos_snapshot_bytes_max(const dlab_paxos_group *group);
/* Build a snapshot of the changes after index `since` and the votes up to `last_vote` in the step's output
 * buffer. Returns NULL if the buffer is too small. */
const log_snapshot *dlab_paxos_snapshot_take(const log_step_context *step, uint32_t since,
                                             uint32_t last_vote);
/* Send a snapshot. Several messages can share one; each is charged only for the changes after its receiver's
 * index, `since`. */
void dlab_paxos_snapshot_send(const log_step_context *step, const log_snapshot *snapshot, uint32_t to,
                              unsigned kind, uint32_t since);
/* Apply a snapshot to the registers. Returns false if it is not newer than they are, or would leave a gap. */
bool dlab_paxos_snapshot_install(const log_step_context *step, const dlab_message *message);

#endif
