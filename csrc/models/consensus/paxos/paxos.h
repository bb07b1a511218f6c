/* Paxos as one step function: proposers get acceptors to choose one value, whoever fails.
 *
 * Single decree (Lamport, "Paxos Made Simple", ACM SIGACT News 32(4), 2001). Phase 1: a proposer asks the
 * acceptors to promise its ballot; a promise names the value that the acceptor has voted for, if any.
 * Phase 2: with the promises of a quorum it proposes the value of the highest ballot it was told of, or its
 * own if there is none. The value is chosen when a quorum has voted for it. An acceptor refuses ballots below
 * its promise.
 *
 * Quorums are of any size: every phase 1 quorum must share an acceptor with every phase 2 quorum, and nothing
 * else is needed (Howard, Malkhi and Spiegelman, "Flexible Paxos", OPODIS 2016).
 *
 * A refused proposer tries again with a higher ballot. An eager one does not wait for the refusal: proposers
 * hear each other's requests, and it tries again when it hears of a higher ballot.
 *
 * Multi-Paxos (section 3 of the same paper): a leader runs phase 1 once for all entries of a log, and then
 * needs phase 2 alone for each command. A new leader proposes again the values in the promises, and fills the
 * holes with no-ops. Acceptors keep a snapshot of the registers and the entries after it. With a lease they
 * promise nothing to others for a while, so the leader may answer reads by itself (Gray and Cheriton, SOSP
 * 1989; Chandra, Griesemer and Redstone, "Paxos Made Live", PODC 2007). Unlike in Raft, any proposer can
 * lead, however little it knows, because the promises bring it up to date.
 *
 * CASPaxos is in register.c.
 *
 * Nodes 0 .. proposers - 1 propose and learn, and the acceptors have the next node numbers. Alternatively,
 * each node is a machine with both roles (machine.c). What an acceptor has promised and voted for is on its
 * disk before it answers; so is a proposer's ballot before it is used. */
#ifndef DISTLAB_CONSENSUS_PAXOS_PAXOS_H
#define DISTLAB_CONSENSUS_PAXOS_PAXOS_H
#include <distlab/clients.h>
#include <distlab/cluster.h>
#include <distlab/core.h>
#include <distlab/model.h>

#include "components/quorum_sets/quorum_rule.h"

#define DLAB_PAXOS_PROTOCOLS(X)    \
    X(DLAB_PAXOS_SINGLE, "single") \
    X(DLAB_PAXOS_MULTI, "multi")   \
    X(DLAB_PAXOS_CAS, "cas")
#define DLAB_PAXOS_RETRIES(X)        \
    X(DLAB_PAXOS_RETRY_NACK, "nack") \
    X(DLAB_PAXOS_RETRY_EAGER, "eager")
#define DLAB_PAXOS_STORAGES(X)           \
    X(DLAB_PAXOS_STORAGE_ASYNC, "async") \
    X(DLAB_PAXOS_STORAGE_BATCHED, "batched")
#define DLAB_PAXOS_NODES(X)            \
    X(DLAB_PAXOS_PROPOSER, "proposer") \
    X(DLAB_PAXOS_ACCEPTOR, "acceptor") \
    X(DLAB_PAXOS_CLIENT, "client")     \
    X(DLAB_PAXOS_MACHINE, "machine")
#define DLAB_PAXOS_MESSAGES(X)                                              \
    X(DLAB_PAXOS_PREPARE, "prepare", "ballot")                              \
    X(DLAB_PAXOS_PROMISE, "promise", "ballot")                              \
    X(DLAB_PAXOS_REPORT, "promise with value", "ballot", "value")           \
    X(DLAB_PAXOS_ACCEPT, "accept", "ballot", "value")                       \
    X(DLAB_PAXOS_ACCEPTED, "accepted", "ballot", "value")                   \
    X(DLAB_PAXOS_REFUSED, "refused", "ballot", "promised")                  \
    X(DLAB_PAXOS_LOG_PROMISE, "promise with the log", "ballot", "snapshot") \
    X(DLAB_PAXOS_LOG_ACCEPT, "accept entry", "ballot", "index")             \
    X(DLAB_PAXOS_LOG_ACCEPTED, "accepted entry", "ballot", "index")         \
    X(DLAB_PAXOS_BEHIND, "behind", "ballot", "snapshot")                    \
    X(DLAB_PAXOS_SNAPSHOT, "snapshot", "ballot", "index")                   \
    X(DLAB_PAXOS_HEARTBEAT, "heartbeat", "ballot", "round")                 \
    X(DLAB_PAXOS_LEASE, "lease", "ballot", "round")                         \
    X(DLAB_PAXOS_CONTENT, "promise with the register", "ballot", "value")   \
    X(DLAB_PAXOS_CHANGE, "accept change", "ballot", "value")                \
    X(DLAB_PAXOS_COMMAND, "command", "sequence", "value")                   \
    X(DLAB_PAXOS_RESULT, "result", "sequence", "value")                     \
    X(DLAB_PAXOS_POLL, "poll", "ballot", "round")                           \
    X(DLAB_PAXOS_POLLED, "polled", "ballot", "round")                       \
    X(DLAB_PAXOS_SNAPSHOT_PART, "part of a snapshot", "ballot")

/* Every message between proposers and acceptors carries a ballot; the list above names the second
 * payload. */
static inline uint32_t paxos_ballot(const dlab_message *message) { return message->a; }
static inline uint32_t paxos_promised(const dlab_message *refusal) { return (uint32_t)refusal->b; }
static inline uint32_t paxos_index(const dlab_message *message) { return (uint32_t)message->b; }
static inline uint64_t paxos_round(const dlab_message *message) { return message->b; }

/* `paxos_value` reads the value of a message, of a request to propose, or of a decision. `paxos_sequence`
 * reads the sequence number of a command or a result. */
static inline uint64_t paxos_value(const dlab_message *message) { return message->b; }
static inline uint32_t paxos_sequence(const dlab_message *message) { return message->a; }

/* The value of a compare-and-set holds the expected value in its upper half. */
static inline uint64_t paxos_expected(uint64_t value) { return value >> 32; }
static inline uint64_t paxos_written(uint64_t value) { return value & UINT32_MAX; }

#define DLAB_PAXOS_TIMERS(X)                   \
    X(DLAB_PAXOS_TIMER_BALLOT, "ballot")       \
    X(DLAB_PAXOS_TIMER_HEARTBEAT, "heartbeat") \
    DLAB_CLIENT_TIMERS(X, DLAB_PAXOS_TIMER)    \
    X(DLAB_PAXOS_TIMER_TURN, "end of turn")
#define DLAB_PAXOS_REQUESTS(X)                         \
    X(DLAB_PAXOS_PROPOSE, "to propose", NULL, "value") \
    DLAB_CLIENT_REQUESTS(X, DLAB_PAXOS_ASK)

#define DLAB_PAXOS_APPLIES(X)                         \
    X(DLAB_PAXOS_CHOSEN, "chosen", "ballot", "value") \
    X(DLAB_PAXOS_APPLIED, "applies", "index")
#define DLAB_PAXOS_NOTES(X)                               \
    X(DLAB_PAXOS_NOTE_BALLOT, "starts", "ballot")         \
    X(DLAB_PAXOS_NOTE_VOTE, "accepts", "value", "ballot") \
    X(DLAB_PAXOS_NOTE_LEADS, "leads", "ballot", "from")   \
    X(DLAB_PAXOS_NOTE_HOLE, "fills a hole", "index")      \
    DLAB_CLIENT_NOTES(X, DLAB_PAXOS_NOTE)

static inline uint32_t paxos_applied_index(const dlab_message *applied) { return applied->a; }
static inline uint32_t paxos_applied_write(const dlab_output *applied) { return (uint32_t)applied->ticket; }
static inline uint32_t paxos_started_ballot(const dlab_message *note) { return note->a; }
static inline uint32_t paxos_vote_value(const dlab_message *note) { return note->a; }
static inline uint32_t paxos_vote_ballot(const dlab_message *note) { return (uint32_t)note->b; }

#define DLAB_PAXOS_STATES(X)                                      \
    X(DLAB_PAXOS_STATE_IDLE, "idle")                              \
    X(DLAB_PAXOS_STATE_PREPARING, "preparing", "ballot")          \
    X(DLAB_PAXOS_STATE_PROPOSING, "proposing", "ballot", "value") \
    X(DLAB_PAXOS_STATE_WAITING, "backing off", "ballot")          \
    X(DLAB_PAXOS_STATE_DONE, "knows", "ballot", "value")          \
    X(DLAB_PAXOS_STATE_PROMISED, "promised", "ballot")            \
    X(DLAB_PAXOS_STATE_VOTED, "accepted", "ballot", "value")      \
    X(DLAB_PAXOS_STATE_LEADS, "leads", "ballot")                  \
    DLAB_CLIENT_STATES(X, DLAB_PAXOS_STATE)
#define DLAB_PAXOS_INVARIANTS(X)                      \
    X(DLAB_PAXOS_BROKEN_AGREEMENT, "agreement")       \
    X(DLAB_PAXOS_BROKEN_LINEARIZABLE, "linearizable") \
    X(DLAB_PAXOS_BROKEN_PROGRESS, "progress")

enum { DLAB_PAXOS_PROTOCOLS(DLAB_CODE) };
enum { DLAB_PAXOS_RETRIES(DLAB_CODE) };
enum { DLAB_PAXOS_STORAGES(DLAB_CODE) };
enum { DLAB_PAXOS_NODES(DLAB_CODE) };
enum { DLAB_PAXOS_MESSAGES(DLAB_CODE) };
enum { DLAB_PAXOS_TIMERS(DLAB_CODE) DLAB_PAXOS_TIMER_COUNT };
enum { DLAB_PAXOS_REQUESTS(DLAB_CODE) };
enum { DLAB_PAXOS_APPLIES(DLAB_CODE) };
enum { DLAB_PAXOS_NOTES(DLAB_CODE) };
enum { DLAB_PAXOS_STATES(DLAB_CODE) };
enum { DLAB_PAXOS_INVARIANTS(DLAB_CODE) };

/* Requests of a search: a proposer proposes a value, or a client sends an operation to a proposer. */
static inline dlab_request paxos_propose_request(uint32_t proposer, uint64_t value)
{
    return (dlab_request){ .node = proposer, .kind = DLAB_PAXOS_PROPOSE, .b = value };
}
static inline dlab_request paxos_client_request(uint32_t client, uint32_t kind, uint32_t proposer)
{
    return (dlab_request){ .node = client, .kind = kind, .a = proposer };
}

enum { DLAB_PAXOS_PROPOSERS_MAX = 16, DLAB_PAXOS_ACCEPTORS_MAX = 32 };

/* Parameters, as a model holds them: DLAB_GROUP(params, paxos, dlab_paxos_fields). */
typedef struct dlab_paxos_params {
    int32_t protocol, retry;
    int64_t proposers, acceptors, phase1_quorum, phase2_quorum;
    dlab_distribution backoff;                 /* s */
    double timeout, heartbeat_interval, lease; /* s; lease 0: none */
    double lease_margin;
    bool one_round_trip;
} dlab_paxos_params;
extern const dlab_field dlab_paxos_fields[];
extern const dlab_model_rule dlab_paxos_model_rules[];

/* Return a copy of the parameters in which each quorum size that is not given is set to a majority. */
dlab_paxos_params dlab_paxos_with_quorums(const dlab_paxos_params *settings);

/* Check the rules that involve several parameters. Quorums that are too small to be safe are allowed. */
int dlab_paxos_params_check(const dlab_paxos_params *config, const char *acceptors_name, dlab_error *err);

/* The planted bugs. Each leaves out one rule of the protocol. */
typedef enum dlab_paxos_bug {
    DLAB_PAXOS_FAULTLESS,
    DLAB_PAXOS_FORGETS_PROMISE,
    DLAB_PAXOS_ADOPTS_OWN,
    DLAB_PAXOS_ADOPTS_FIRST,
    DLAB_PAXOS_REUSES_BALLOT,
    DLAB_PAXOS_QUORUM_TOO_SMALL,
    DLAB_PAXOS_FORGETS_NEXT
} dlab_paxos_bug;

/* The configuration of one run: its nodes and their rules. It is read-only during the run. */
typedef struct dlab_paxos_group {
    dlab_paxos_params params;
    dlab_paxos_bug bug;
    const dlab_sampler *backoff; /* NULL in a search, where the length of a wait does not matter */
    dlab_client_rules clients;
    uint64_t *ignored; /* by proposer: counts new commands that find its log full; NULL in a search */
    uint32_t window;   /* maximum number of entries after a log's snapshot */
    uint32_t rounds;   /* number of rounds of heartbeats whose answers can still renew the lease */
    /* The rule's read quorums serve phase 1, and its write quorums phase 2. NULL: quorums are defined by
     * their sizes. */
    const dlab_quorum_rule *rule;
    uint32_t value_size;    /* byte */
    bool has_machines;      /* node i is proposer i and acceptor i */
    bool starts_led;        /* node 0 leads from the start */
    bool commits_in_groups; /* writes take time, so votes wait to share one */
    bool takes_turns;       /* an acceptor handles nothing while its votes are written */
    bool batches;           /* the leader sends the entries of a turn together; see log_turn.c */
    double timeout_spread;  /* the largest fraction by which a timeout is randomly longer */
    double fsync_bytes;     /* the most bytes that one fsync writes */
    bool keeps_order;       /* the links between machines are FIFO */
    bool thrifty;           /* the leader sends entries to one quorum only; see log_delivery.c */
    bool polls;             /* the leader polls before it repeats entries */
    /* Set by dlab_paxos_lay_out: the size of the state machine, and sizes and offsets within a node's
     * state. */
    uint32_t machine_bytes, ring_offset, durable, rounds_offset, state_bytes;
    uint32_t first_acceptor, proposer_offset, peers_offset, voter_offset, turn_offset;
    /* These, like rounds_offset and peers_offset, count from proposer_offset. */
    uint32_t proposer_machine_offset, proposer_ring_offset, live_offset;
    uint32_t stored_slots; /* the first slots of a ring, for which a state has space; see log_growth.h */
    uint32_t remembered;   /* how many recent decrees the check of agreement remembers */
} dlab_paxos_group;
void dlab_paxos_lay_out(dlab_paxos_group *group);
/* Lay out the states of Multi-Paxos again, with space for this many slots. Only machines can have fewer
 * than `window`. */
void dlab_paxos_store_slots(dlab_paxos_group *group, uint32_t slots);

extern const dlab_trace_schema dlab_paxos_schema;

/* Return the core of this group. The group must be laid out (dlab_paxos_lay_out) and must outlive the run. */
dlab_core dlab_paxos_core(const dlab_paxos_group *group);

#endif
