/* What the steps of all roles share. */
#ifndef DISTLAB_TRANSACTIONS_ATOMIC_COMMIT_INTERNAL_H
#define DISTLAB_TRANSACTIONS_ATOMIC_COMMIT_INTERNAL_H
#include "models/transactions/atomic_commit/atomic_commit.h"

/* What a node waits for. */
enum {
    FOR_NOTHING,
    FOR_LOCK,
    FOR_VOTES,
    FOR_READY,
    FOR_ACKS,
    FOR_ANSWER,
    FOR_STATES,
    FOR_PROMISES,
    FOR_QUORUM
};

/* The volatile state of one transaction at a node. */
typedef struct commit_work {
    uint64_t heard; /* a bit for each node that has answered */
    /* Paxos: the ballot of `value`; at the coordinator, the set of acceptors that accepted. */
    uint32_t highest;
    uint32_t next;    /* in the queue for the hot row, from 1 */
    uint32_t refused; /* Paxos: the highest ballot that others were promised */
    uint8_t waits, value, tries;
    uint8_t recovered; /* the node has restarted since it voted */
} commit_work;

/* The volatile state of a node. Transactions count from 1 here; 0: none. */
typedef struct commit_head {
    uint32_t holder, first, last;  /* of the hot row, and its queue */
    uint32_t dirty_from, dirty_to; /* records that are not on the disk yet */
    uint32_t scanned, begun;       /* the next record to recover after a restart; requests numbered so far */
    uint32_t unused;
} commit_head;

/* The context of one step, which concerns one transaction. */
typedef struct step_context {
    const dlab_atomic_commit_rules *rules;
    dlab_outputs *out;
    commit_head *head;
    dlab_atomic_commit_record *records, *record;
    commit_work *works, *work;
    uint32_t node, id;
} step_context;

/* The body of a promise or a proposal. */
typedef struct commit_vote {
    uint32_t ballot, value;
} commit_vote;

static inline step_context context_for(const step_context *t, uint32_t id)
{
    step_context other = *t;
    other.id = id;
    other.record = &t->records[id];
    other.work = &t->works[id];
    return other;
}

static inline uint64_t bit(uint32_t node) { return UINT64_C(1) << node; }
static inline uint64_t participants(const step_context *t) { return bit(t->rules->participants + 1) - 2; }
static inline bool runs(const step_context *t, int32_t protocol) { return t->rules->protocol == protocol; }
static inline unsigned message_for(unsigned outcome)
{
    return outcome == IS_COMMITTED ? MESSAGE_COMMIT : MESSAGE_ABORT;
}
static inline unsigned outcome_of(unsigned kind)
{
    return kind == MESSAGE_COMMIT ? IS_COMMITTED : IS_ABORTED;
}

/* Must this outcome be acknowledged? Not if it is presumed, nor in Paxos Commit, whose acceptors never
 * forget. */
static inline bool needs_ack(const step_context *t, unsigned outcome)
{
    return !runs(t, COMMIT_PAXOS) &&
           !runs(t, outcome == IS_COMMITTED ? COMMIT_PRESUMED_COMMIT : COMMIT_PRESUMED_ABORT);
}

static inline void send_to(const step_context *t, uint32_t to, unsigned kind, uint64_t b)
{
    dlab_send(t->out, to, kind, t->id, b, NULL, 0);
}

static inline void send_to_all(const step_context *t, uint64_t nodes, unsigned kind, uint64_t b)
{
    for (uint64_t left = nodes & ~bit(t->node); left != 0; left &= left - 1)
        send_to(t, (uint32_t)__builtin_ctzll(left), kind, b);
}

/* Wait for `what`, with a timer of this many timeouts. */
static inline void await(const step_context *t, unsigned what, int64_t timeouts)
{
    const int64_t ns = timeouts * t->rules->timeout_ns;
    t->work->waits = (uint8_t)what;
    dlab_set_timer_for(t->out, TIMER_TIMEOUT, t->id + 1, ns, ns);
}

/* Clear the transaction's volatile state and timer. Its queue link stays, because others may wait behind
 * it. */
static inline void stop_waiting(const step_context *t)
{
    *t->work = (commit_work){ .next = t->work->next };
    dlab_cancel_timer_for(t->out, TIMER_TIMEOUT, t->id + 1);
}

/* Log the changed record. After a forced write, the step's later outputs wait for the disk. */
void dlab_atomic_commit_log(const step_context *t, unsigned what, bool forced);

void dlab_atomic_commit_begin(const step_context *t, uint64_t request);
void dlab_atomic_commit_coordinator_receives(const step_context *t, const dlab_message *m);
void dlab_atomic_commit_coordinator_times_out(const step_context *t);
bool dlab_atomic_commit_coordinator_recovers(const step_context *t); /* false: nothing was left to do */
void dlab_atomic_commit_coordinator_decides(const step_context *t, unsigned outcome, uint64_t knowing);

void dlab_atomic_commit_participant_receives(const step_context *t, const dlab_message *m);
void dlab_atomic_commit_participant_times_out(const step_context *t);
bool dlab_atomic_commit_participant_recovers(const step_context *t);

/* A participant has found the outcome itself, and tells the others. */
void dlab_atomic_commit_participant_decides(const step_context *t, unsigned outcome);

/* Three-phase commit at a participant that is in doubt. */
void dlab_atomic_commit_backup_waits(const step_context *t);
void dlab_atomic_commit_backup_receives(const step_context *t, const dlab_message *m);
void dlab_atomic_commit_backup_times_out(const step_context *t);

/* Paxos Commit. */
uint64_t dlab_atomic_commit_first_acceptors(const step_context *t);
void dlab_atomic_commit_acceptor_receives(const step_context *t, const dlab_message *m);
void dlab_atomic_commit_proposer_begins(const step_context *t);
void dlab_atomic_commit_proposer_receives(const step_context *t, const dlab_message *m);

#endif
