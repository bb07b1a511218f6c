/* Atomic commit: the participants of a transaction all commit it, or all abort it.
 *
 * A coordinator asks each participant to prepare. One that votes yes has forced that to its log and is in
 * doubt: it keeps its locks, also across a restart, until it learns the outcome. The protocols differ in who
 * can tell it:
 *
 *   two-phase commit: the coordinator, or a participant that has heard from it. The variants differ in what a
 *     coordinator presumes of a transaction that it does not remember (Mohan, Lindsay and Obermarck, 1986).
 *   three-phase commit: any participant, which takes silence for a crash (Skeen, 1981; termination as in
 *     Bernstein, Hadzilacos and Goodman, 1987, chapter 7).
 *   Paxos Commit: a majority of the coordinators, which are its acceptors (Gray and Lamport, 2006).
 *
 * Node 0 is a coordinator, nodes 1 .. participants are the participants, and further coordinators
 * follow them. Every transaction involves all participants, and its work travels with the prepare message.
 * Participant 1 has a hot row, for which transactions wait in order of arrival; other rows never conflict.
 * A node waits for each forced write. Other records reach the disk with the next forced one. */
#ifndef DISTLAB_TRANSACTIONS_ATOMIC_COMMIT_ATOMIC_COMMIT_H
#define DISTLAB_TRANSACTIONS_ATOMIC_COMMIT_ATOMIC_COMMIT_H
#include <distlab/core.h>
#include <distlab/cluster.h>
#include <distlab/vocabulary.h>

#define COMMIT_PROTOCOLS(X)                      \
    X(COMMIT_TWO_PHASE, "two_phase")             \
    X(COMMIT_PRESUMED_ABORT, "presumed_abort")   \
    X(COMMIT_PRESUMED_COMMIT, "presumed_commit") \
    X(COMMIT_THREE_PHASE, "three_phase")         \
    X(COMMIT_PAXOS, "paxos_commit")

#define COMMIT_TERMINATIONS(X) \
    X(ASKS_COORDINATOR, "coordinator") X(ASKS_EVERYBODY, "cooperative") X(ASKS_NOBODY, "none")

#define COMMIT_MESSAGES(X)                                   \
    X(MESSAGE_PREPARE, "prepare", "transaction")             \
    X(MESSAGE_YES, "yes", "transaction")                     \
    X(MESSAGE_NO, "no", "transaction")                       \
    X(MESSAGE_PRECOMMIT, "precommit", "transaction")         \
    X(MESSAGE_READY, "ready", "transaction")                 \
    X(MESSAGE_COMMIT, "commit", "transaction")               \
    X(MESSAGE_ABORT, "abort", "transaction")                 \
    X(MESSAGE_ACK, "ack", "transaction")                     \
    X(MESSAGE_INQUIRY, "inquiry", "transaction")             \
    X(MESSAGE_TAKEOVER, "takeover", "transaction")           \
    X(MESSAGE_STATE, "state", "transaction")                 \
    X(MESSAGE_BALLOT, "ballot", "transaction", "ballot")     \
    X(MESSAGE_PROMISE, "promise", "transaction", "ballot")   \
    X(MESSAGE_REFUSAL, "refusal", "transaction", "ballot")   \
    X(MESSAGE_PROPOSAL, "proposal", "transaction", "ballot") \
    X(MESSAGE_ACCEPTED, "accepted", "transaction", "ballot")

/* The state of a transaction in a node's log. The same codes label applied outputs and the lanes of a
 * trace. */
#define COMMIT_STATES(X)                                \
    X(IS_UNKNOWN, "idle")                               \
    X(IS_COLLECTING, "collecting votes", "transaction") \
    X(IS_PREPARED, "in doubt", "transaction")           \
    X(IS_PRECOMMITTED, "precommitted", "transaction")   \
    X(IS_COMMITTED, "committed", "transaction")         \
    X(IS_ABORTED, "aborted", "transaction")

#define COMMIT_NOTES(X)                                  \
    X(NOTE_BLOCKED, "that it is blocked", "transaction") \
    X(NOTE_ENDED, "the end", "transaction")              \
    X(NOTE_WAITS, "a wait for the lock", "transaction")  \
    X(NOTE_LOST, "a lost message", "transaction", "to")  \
    X(NOTE_SPLIT, "a partition", "transaction", "members")

#define COMMIT_TIMERS(X) X(TIMER_TIMEOUT, "timeout") X(TIMER_RECOVERY, "recovery")

#define COMMIT_INVARIANTS(X) \
    X(BROKEN_AGREEMENT, "agreement") X(BROKEN_VOTES, "all_voted_yes") X(BROKEN_LOCK, "lock_kept")

enum { COMMIT_PROTOCOLS(DLAB_CODE) };
enum { COMMIT_TERMINATIONS(DLAB_CODE) };
enum { COMMIT_MESSAGES(DLAB_CODE) };
/* The ticket of a forced write says what it logs: a state, or a promise or an acceptance of Paxos. */
enum { COMMIT_STATES(DLAB_CODE) LOG_PROMISE, LOG_ACCEPTANCE };
enum { COMMIT_NOTES(DLAB_CODE) };
enum { COMMIT_TIMERS(DLAB_CODE) };
enum { COMMIT_INVARIANTS(DLAB_CODE) };

enum { COMMIT_PARTICIPANTS_MAX = 32, COMMIT_COORDINATORS_MAX = 9, COMMIT_HOT_NODE = 1 };

/* The flags of a request or prepare message. Bit 0: the transaction needs the hot row. Bit i: participant i
 * votes no. */
enum { COMMIT_HOT = 1 };

/* Every message, request, applied state and note names a transaction. The second payload depends on the
  * kind. */
static inline uint32_t message_transaction(const dlab_message *m) { return m->a; }
static inline uint64_t request_flags(const dlab_message *m) { return m->b; }
static inline bool needs_hot_row(const dlab_message *m) { return (m->b & COMMIT_HOT) != 0; }
static inline bool must_vote_no(const dlab_message *prepare, uint32_t node)
{
    return (prepare->b >> node & 1u) != 0;
}
static inline uint32_t vote_coordinator(const dlab_message *yes) { return (uint32_t)yes->b; }
static inline uint64_t reported_state(const dlab_message *m) { return m->b; }
static inline uint32_t message_ballot(const dlab_message *m) { return (uint32_t)m->b; }
static inline uint64_t split_members(const dlab_message *note) { return note->b; }

static inline dlab_request commit_request(uint64_t flags) { return (dlab_request){ .b = flags }; }

/* The note of an injected fault: `nodes` is the receiver of a lost message, or one side of a partition. */
static inline dlab_output fault_note(unsigned kind, uint32_t transaction, uint64_t nodes)
{
    return (dlab_output){ .kind = DLAB_NOTE,
                          .message = { .kind = (uint16_t)kind, .a = transaction, .b = nodes } };
}

typedef struct dlab_atomic_commit_bugs {
    bool prepare_not_forced, aborts_after_yes, decision_not_logged;
} dlab_atomic_commit_bugs;

/* The configuration of a core. */
typedef struct dlab_atomic_commit_rules {
    int32_t protocol, termination;
    uint32_t participants, coordinators, transactions;
    int64_t timeout_ns;
    bool thrifty;
    bool numbers_itself; /* for a search: the coordinator numbers requests, and ignores them after a crash */
    dlab_atomic_commit_bugs bugs;
} dlab_atomic_commit_rules;

/* The durable part of a node is one record for each transaction. */
typedef struct dlab_atomic_commit_record {
    uint8_t state, coordinator;
    uint8_t flag;      /* participant: it needs the hot row; coordinator: all acks have come */
    uint8_t accepted;  /* acceptor: the outcome that it has accepted, in the ballot `voted` */
    uint32_t promised; /* participant: its own last ballot */
    uint32_t voted;
} dlab_atomic_commit_record;

static inline bool dlab_atomic_commit_is_participant(const dlab_atomic_commit_rules *r, uint32_t node)
{
    return node >= 1 && node <= r->participants;
}

/* The node of the k-th coordinator. */
static inline uint32_t dlab_atomic_commit_coordinator(const dlab_atomic_commit_rules *r, uint32_t k)
{
    return k == 0 ? 0 : r->participants + k;
}

static inline bool dlab_atomic_commit_in_doubt(unsigned state)
{
    return state == IS_PREPARED || state == IS_PRECOMMITTED;
}
static inline bool dlab_atomic_commit_is_decided(unsigned state) { return state >= IS_COMMITTED; }

extern const dlab_trace_schema dlab_atomic_commit_schema;

/* The core for these rules, which must outlive it. */
dlab_core dlab_atomic_commit_core(const dlab_atomic_commit_rules *rules);

#endif
