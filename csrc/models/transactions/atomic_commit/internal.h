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
    FOR_INVARIANTS,
    FOR_QUORUM
};

/* What a crash takes of a transaction. */
typedef struct commit_work {
    uint64_t heard;   /* a bit for each node that has answered */
    uint32_t highest; /* Paxos: the ballot in which `value` was accepted; at the leader: who has accepted */
    uint32_t next;    /* in the queue for the hot row, from 1 */
    uint32_t refused; /* Paxos: the highest ballot that others were promised */
    uint8_t waits, value, tries;
    uint8_t recovered; /* the node has restarted since it voted */
} commit_work;

/* What a crash takes of the node. Transactions count from 1 here; 0: none. */
typedef struct commit_head {
    uint32_t holder, first, last;  /* of the hot row, and its queue */
    uint32_t dirty_from, dirty_to; /* records that are not on the disk yet */
    uint32_t scanned, begun;
    uint32_t unused;
} commit_head;

/* One step, which is about one transaction. */
typedef struct turn {
    const dlab_atomic_commit_rules *rules;
    dlab_outputs *out;
    commit_head *head;
    dlab_atomic_commit_record *records, *record;
    commit_work *works, *work;
    uint32_t node, id;
} turn;

/* The body of a promise or a proposal. */
typedef struct commit_vote {
    uint32_t ballot, value;
} commit_vote;

static inline turn turn_for(const turn *t, uint32_t id)
{
    turn other = *t;
    other.id = id;
    other.record = &t->records[id];
    other.work = &t->works[id];
    return other;
}

static inline uint64_t bit(uint32_t node) { return UINT64_C(1) << node; }
static inline uint64_t participants(const turn *t) { return bit(t->rules->participants + 1) - 2; }
static inline bool runs(const turn *t, int32_t protocol) { return t->rules->protocol == protocol; }
static inline unsigned word_for(unsigned outcome) { return outcome == IS_COMMITTED ? SAY_COMMIT : SAY_ABORT; }
static inline unsigned outcome_of(unsigned word) { return word == SAY_COMMIT ? IS_COMMITTED : IS_ABORTED; }

/* An outcome that is presumed needs neither an ack nor a forced write before it. Acceptors never forget. */
static inline bool needs_ack(const turn *t, unsigned outcome)
{
    return !runs(t, COMMIT_PAXOS) &&
           !runs(t, outcome == IS_COMMITTED ? COMMIT_PRESUMED_COMMIT : COMMIT_PRESUMED_ABORT);
}

static inline void say(const turn *t, uint32_t to, unsigned kind, uint64_t b)
{
    dlab_send(t->out, to, kind, t->id, b, NULL, 0);
}

static inline void say_to_all(const turn *t, uint64_t nodes, unsigned kind, uint64_t b)
{
    for (uint64_t left = nodes & ~bit(t->node); left != 0; left &= left - 1)
        say(t, (uint32_t)__builtin_ctzll(left), kind, b);
}

/* Wait for something, for so many timeouts. */
static inline void await(const turn *t, unsigned what, int64_t timeouts)
{
    const int64_t ns = timeouts * t->rules->timeout_ns;
    t->work->waits = (uint8_t)what;
    dlab_set_timer_for(t->out, TIMER_PATIENCE, t->id + 1, ns, ns);
}

/* Nothing is left to do. The place in the queue stays, because others stand behind it. */
static inline void rest(const turn *t)
{
    *t->work = (commit_work){ .next = t->work->next };
    dlab_cancel_timer_for(t->out, TIMER_PATIENCE, t->id + 1);
}

/* The record has changed. If it is forced, what follows waits for the disk. */
void dlab_atomic_commit_log(const turn *t, unsigned what, bool forced);

void dlab_atomic_commit_begin(const turn *t, uint64_t request);
void dlab_atomic_commit_coordinator_hears(const turn *t, const dlab_message *m);
void dlab_atomic_commit_coordinator_times_out(const turn *t);
bool dlab_atomic_commit_coordinator_recovers(const turn *t); /* false: nothing was left to do */
void dlab_atomic_commit_coordinator_decides(const turn *t, unsigned outcome, uint64_t knowing);

void dlab_atomic_commit_participant_hears(const turn *t, const dlab_message *m);
void dlab_atomic_commit_participant_times_out(const turn *t);
bool dlab_atomic_commit_participant_recovers(const turn *t);

/* A participant has found the outcome itself, and tells the others. */
void dlab_atomic_commit_participant_decides(const turn *t, unsigned outcome);

/* Three-phase commit at a participant that is in doubt. */
void dlab_atomic_commit_backup_waits(const turn *t);
void dlab_atomic_commit_backup_hears(const turn *t, const dlab_message *m);
void dlab_atomic_commit_backup_times_out(const turn *t);

/* Paxos Commit. */
uint64_t dlab_atomic_commit_first_acceptors(const turn *t);
void dlab_atomic_commit_acceptor_hears(const turn *t, const dlab_message *m);
void dlab_atomic_commit_proposer_begins(const turn *t);
void dlab_atomic_commit_proposer_hears(const turn *t, const dlab_message *m);

#endif
