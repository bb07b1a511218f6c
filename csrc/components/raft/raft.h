/* Raft as a step function (Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm",
 * extended version 2014: "the paper"; Ongaro's dissertation 2014: "the thesis"). Sentences in quotes above
 * the code are theirs.
 *
 * Servers are nodes 0 .. servers - 1, and the clients follow them. A node's state is one block: durable
 * bytes first (term and vote; two snapshot slots; the log as a ring of entries with checksums), volatile
 * ones after them. A torn write is detected by its checksum, and a leftover of a truncated log by its
 * version.
 *
 * Messages carry checksums of their own: one whose bits flipped on the way is ignored.
 *
 * Limits: servers <= 16 (sets of servers are bit masks), terms and indexes below 2^32, a
 * ring of log_capacity entries: a leader whose ring is full of entries it may not yet compact refuses
 * proposals. */
#ifndef DISTLAB_RAFT_RAFT_H
#define DISTLAB_RAFT_RAFT_H
#include <distlab/clients.h>
#include <distlab/cluster.h>

#include "components/raft/bugs.h"
#include "components/raft/fields.h"

enum { DLAB_RAFT_SERVERS_MAX = 16 };

/* X(CODE, name, meaning of payload a, meaning of payload b) */
#define DLAB_RAFT_MESSAGES(X)                                         \
    X(DLAB_RAFT_PRE_VOTE_REQUEST, "pre-vote request", "term", "last") \
    X(DLAB_RAFT_PRE_VOTE, "pre-vote", "term", "granted")              \
    X(DLAB_RAFT_VOTE_REQUEST, "vote request", "term", "last")         \
    X(DLAB_RAFT_VOTE, "vote", "term", "granted")                      \
    X(DLAB_RAFT_APPEND, "append", "term", "prev")                     \
    X(DLAB_RAFT_APPENDED, "appended", "term", "match")                \
    X(DLAB_RAFT_REFUSED, "append refused", "term", "hint")            \
    X(DLAB_RAFT_HEARTBEAT, "heartbeat", "term", "commit")             \
    X(DLAB_RAFT_ALIVE, "alive", "term", "round")                      \
    X(DLAB_RAFT_SNAPSHOT, "snapshot", "term", "index")                \
    X(DLAB_RAFT_STORED, "snapshot stored", "term", "bytes")           \
    X(DLAB_RAFT_TIMEOUT_NOW, "timeout now", "term")                   \
    X(DLAB_RAFT_READ_FORWARD, "read index request", "term", "read")   \
    X(DLAB_RAFT_READ_INDEX, "read index", "term", "index")            \
    X(DLAB_RAFT_COMMAND, "command", "sequence", "value")              \
    X(DLAB_RAFT_RESULT, "result", "sequence", "value")

/* The payloads of messages between servers. Each carries a term. */
static inline uint32_t dlab_raft_message_term(const dlab_message *m) { return m->a; }
static inline uint32_t dlab_raft_candidate_last(const dlab_message *m) { return (uint32_t)m->b; }
static inline bool dlab_raft_vote_granted(const dlab_message *m) { return m->b != 0; }
static inline uint32_t dlab_raft_append_prev(const dlab_message *m) { return (uint32_t)m->b; }
static inline uint32_t dlab_raft_appended_match(const dlab_message *m) { return (uint32_t)m->b; }
static inline uint32_t dlab_raft_refused_hint(const dlab_message *m) { return (uint32_t)m->b; }
static inline uint32_t dlab_raft_heartbeat_commit(const dlab_message *m) { return (uint32_t)m->b; }
static inline uint32_t dlab_raft_alive_round(const dlab_message *m) { return (uint32_t)m->b; }
static inline uint64_t dlab_raft_stored_bytes(const dlab_message *m) { return m->b; }
static inline uint32_t dlab_raft_forwarded_sequence(const dlab_message *m) { return (uint32_t)m->b; }
static inline uint32_t dlab_raft_granted_read_index(const dlab_message *m) { return (uint32_t)m->b; }
static inline uint8_t dlab_raft_granted_key_high(const dlab_message *m) { return (uint8_t)(m->b >> 32); }
static inline uint64_t dlab_raft_read_grant(uint32_t index, uint8_t key_high)
{
    return (uint64_t)key_high << 32 | index;
}

/* The payloads of a command and of its result. */
static inline uint32_t dlab_raft_command_sequence(const dlab_message *m) { return m->a; }
static inline uint64_t dlab_raft_command_value(const dlab_message *m) { return m->b; }

#define DLAB_RAFT_TIMERS(X)                         \
    X(DLAB_RAFT_TIMER_ELECTION, "election")         \
    X(DLAB_RAFT_TIMER_HEARTBEAT_DUE, "heartbeat")   \
    X(DLAB_RAFT_TIMER_QUORUM_CHECK, "quorum check") \
    X(DLAB_RAFT_TIMER_TRANSFER_DUE, "transfer")     \
    X(DLAB_RAFT_TIMER_APPLY_DUE, "apply")           \
    DLAB_CLIENT_TIMERS(X, DLAB_RAFT_TIMER)
#define DLAB_RAFT_ROLES(X)                                             \
    X(DLAB_RAFT_ROLE_FOLLOWER, "follower", "term", "commit")           \
    X(DLAB_RAFT_ROLE_PRE_CANDIDATE, "pre-candidate", "term", "commit") \
    X(DLAB_RAFT_ROLE_CANDIDATE, "candidate", "term", "commit")         \
    X(DLAB_RAFT_ROLE_LEADER, "leader", "term", "commit")               \
    X(DLAB_RAFT_ROLE_LEARNER, "learner", "term", "commit")             \
    X(DLAB_RAFT_ROLE_OUTSIDER, "outsider", "term", "commit")           \
    X(DLAB_RAFT_ROLE_THINKING, "thinking", "term", "commit")           \
    X(DLAB_RAFT_ROLE_WAITING, "waiting", "term", "commit")
/* The kinds of requests: those of an operator to a server, and read, write and cas for a client. */
#define DLAB_RAFT_REQUESTS(X)                           \
    X(DLAB_RAFT_ASK_ADD_VOTER, "add voter", "node")     \
    X(DLAB_RAFT_ASK_ADD_LEARNER, "add learner", "node") \
    X(DLAB_RAFT_ASK_PROMOTE, "promote", "node")         \
    X(DLAB_RAFT_ASK_REMOVE, "remove", "node")           \
    X(DLAB_RAFT_ASK_JOINT, "change to", "voters")       \
    X(DLAB_RAFT_ASK_LEAVE_JOINT, "leave joint")         \
    X(DLAB_RAFT_ASK_TRANSFER, "transfer to", "node")    \
    X(DLAB_RAFT_ASK_FORGET_LEADER, "forget leader")     \
    X(DLAB_RAFT_ASK_CAMPAIGN, "campaign")               \
    X(DLAB_RAFT_ASK_APPEND_NOOP, "append no-op")        \
    DLAB_CLIENT_REQUESTS(X, DLAB_RAFT_ASK)              \
    X(DLAB_RAFT_ASK_FORCE, "force new cluster", "voters")

/* The server that a request names, or the set of voters. */
static inline uint32_t dlab_raft_request_operand(const dlab_message *m) { return m->a; }
static inline dlab_request dlab_raft_request(uint32_t node, uint32_t kind, uint32_t operand)
{
    return (dlab_request){ .node = node, .kind = kind, .a = operand };
}

/* Operations of clients, and kinds of entries. */
#define DLAB_RAFT_OPERATIONS(X)                        \
    X(DLAB_RAFT_OP_NOOP, "no-op", "index", "command")  \
    X(DLAB_RAFT_OP_READ, "read", "index", "command")   \
    X(DLAB_RAFT_OP_WRITE, "write", "index", "command") \
    X(DLAB_RAFT_OP_CAS, "cas", "index", "command")     \
    X(DLAB_RAFT_OP_CONFIG, "config", "index", "command")

/* A DLAB_APPLY output carries the entry's index, and the client's node and sequence number as one word. */
static inline uint64_t dlab_raft_command_id(uint32_t client, uint32_t sequence)
{
    return (uint64_t)client << 32 | sequence;
}
static inline uint32_t dlab_raft_applied_index(const dlab_message *m) { return m->a; }
static inline uint32_t dlab_raft_applied_client(const dlab_message *m) { return (uint32_t)(m->b >> 32); }
static inline uint32_t dlab_raft_applied_sequence(const dlab_message *m) { return (uint32_t)m->b; }

/* The status in a result message. */
#define DLAB_RAFT_RESULTS(X)                     \
    X(DLAB_RAFT_RESULT_OK, "ok")                 \
    X(DLAB_RAFT_RESULT_FAILED, "failed")         \
    X(DLAB_RAFT_RESULT_NOT_LEADER, "not leader") \
    X(DLAB_RAFT_RESULT_BUSY, "busy")
#define DLAB_RAFT_INVARIANTS(X)                                        \
    X(DLAB_RAFT_BROKEN_ELECTION_SAFETY, "election safety")             \
    X(DLAB_RAFT_BROKEN_LEADER_APPEND_ONLY, "leader append-only")       \
    X(DLAB_RAFT_BROKEN_LOG_MATCHING, "log matching")                   \
    X(DLAB_RAFT_BROKEN_LEADER_COMPLETENESS, "leader completeness")     \
    X(DLAB_RAFT_BROKEN_STATE_MACHINE_SAFETY, "state machine safety")   \
    X(DLAB_RAFT_BROKEN_INDEX_ORDER, "applied <= commit <= last")       \
    X(DLAB_RAFT_BROKEN_MONOTONIC_TERM, "term never falls")             \
    X(DLAB_RAFT_BROKEN_COMMITTED_POP, "no committed entry is removed") \
    X(DLAB_RAFT_BROKEN_LOG_TERMS, "terms never fall along the log")    \
    X(DLAB_RAFT_BROKEN_EXACTLY_ONCE, "a command is executed once")     \
    X(DLAB_RAFT_BROKEN_LINEARIZABLE, "linearizable")                   \
    X(DLAB_RAFT_BROKEN_PROGRESS, "progress")
/* Notes in the trace. */
#define DLAB_RAFT_NOTES(X)                                           \
    DLAB_CLIENT_NOTES(X, DLAB_RAFT_NOTE)                             \
    X(DLAB_RAFT_NOTE_COMMITS, "commits", "term", "index")            \
    X(DLAB_RAFT_NOTE_TRUNCATES, "truncates", "term", "from")         \
    X(DLAB_RAFT_NOTE_STEPS_DOWN, "steps down", "term")               \
    X(DLAB_RAFT_NOTE_COMPACTS, "compacts", "term", "through")        \
    X(DLAB_RAFT_NOTE_INSTALLS, "installs snapshot", "term", "index") \
    X(DLAB_RAFT_NOTE_CHANGES, "changes members", "voters", "index")  \
    X(DLAB_RAFT_NOTE_BACKS_OFF, "backs off", "peer", "next")

static inline uint32_t dlab_raft_truncated_from(const dlab_message *note) { return (uint32_t)note->b; }
/* The size of the appends in flight that a leader gives up when it backs off. Traces do not show it. */
static inline uint32_t dlab_raft_abandoned_bytes(const dlab_message *note) { return note->wire; }
static inline uint32_t dlab_raft_backed_off_to(const dlab_message *note) { return (uint32_t)note->b; }

/* Notes that only consensus.raft uses. They are numbered after the others. */
#define DLAB_RAFT_PROBE_NOTES(X) X(DLAB_RAFT_NOTE_PROBED, "progress test: the others must go on without it")
enum { DLAB_RAFT_MESSAGES(DLAB_CODE) DLAB_RAFT_MESSAGE_KINDS };
enum { DLAB_RAFT_TIMERS(DLAB_CODE) DLAB_RAFT_TIMER_COUNT };
/* Only a cluster with a backend_interval has this timer. A service may use its number for another. */
#define DLAB_RAFT_BACKEND_TIMERS(X) X(DLAB_RAFT_TIMER_BACKEND, "backend")
enum { DLAB_RAFT_TIMER_BACKEND = DLAB_RAFT_TIMER_COUNT };
enum { DLAB_RAFT_ROLES(DLAB_CODE) };
enum { DLAB_RAFT_REQUESTS(DLAB_CODE) };
enum { DLAB_RAFT_OPERATIONS(DLAB_CODE) };
enum { DLAB_RAFT_RESULTS(DLAB_CODE) };
enum { DLAB_RAFT_INVARIANTS(DLAB_CODE) };
enum { DLAB_RAFT_NOTES(DLAB_CODE) DLAB_RAFT_PROBE_NOTES(DLAB_CODE) };
enum {
#define X(code, ...) DLAB_RAFT_BUG_##code,
    DLAB_RAFT_BUGS(X)
#undef X
};

/* A configuration. While `outgoing` is not empty the configuration is joint: "agreement ... requires separate
 * majorities from both the old and new configurations" (the paper, section 6). */
typedef struct dlab_raft_members {
    uint32_t voters, outgoing, learners; /* bit i: server i */
    uint32_t leaves;                     /* 1: the leader ends the joint configuration by itself */
} dlab_raft_members;

/* A command, an entry and a read hold the lower 16 bits of their key in `key`, and the rest in `key_high`. */
#define DLAB_RAFT_KEY(holder) ((uint32_t)(holder)->key_high << 16 | (holder)->key)

/* The body of a command or of its result. The sequence number and the value are the message's payloads. */
typedef struct dlab_raft_command {
    uint16_t client, key, kind;
    uint8_t status, key_high; /* status: of a result */
    union {
        uint32_t leader; /* of a result: node + 1, whom to ask instead */
        uint32_t via;    /* of a command: node + 1 of the server that is to answer; 0: the leader */
    };
} dlab_raft_command;

/* The server to which a client sends its operations. */
#define DLAB_RAFT_ENDPOINTS(X)                 \
    X(DLAB_RAFT_ENDPOINT_LEADER, "leader")     \
    X(DLAB_RAFT_ENDPOINT_FOLLOWER, "follower") \
    X(DLAB_RAFT_ENDPOINT_ANY, "any")
enum { DLAB_RAFT_ENDPOINTS(DLAB_CODE) };

/* A replicated service with more state than registers. Its state follows the client sessions
 * (dlab_raft_service_of) and is part of every snapshot. `node` is the state of the server. */
struct dlab_raft;
struct dlab_raft_entry;
typedef struct dlab_raft_service {
    uint32_t bytes; /* of its state */
    /* Execute a command whose kind is above DLAB_RAFT_OP_CONFIG. Every server does so in log order. Returns
     * DLAB_RAFT_RESULT_OK or _FAILED, and sets the value that the client's session remembers. */
    uint32_t (*execute)(const struct dlab_raft *raft, uint32_t server, void *node,
                        const struct dlab_raft_entry *entry, uint64_t *value, dlab_outputs *out);
    /* Called instead of sending a result to the client: when this server has executed a command, may serve a
     * read, or refuses the command. The status tells which. */
    void (*answer)(const struct dlab_raft *raft, uint32_t server, void *node, const dlab_raft_command *result,
                   uint32_t sequence, uint64_t value, dlab_outputs *out);
} dlab_raft_service;

/* One cluster: read-only during a run. */
typedef struct dlab_raft {
    dlab_raft_params p;
    uint32_t servers;
    dlab_client_rules clients;
    dlab_raft_members members;        /* at the start */
    int32_t bug;                      /* DLAB_RAFT_BUG_* */
    const dlab_raft_service *service; /* NULL: registers */
    int32_t endpoint;                 /* DLAB_RAFT_ENDPOINT_* */
    bool uses_connections;            /* clients have no retry_timeout, and follow connections.h */
    bool ignores_stale_votes;         /* a request for a vote in an earlier term gets no reply */
    /* Disks may damage what they have stored. Otherwise a gap in a stored log stems from a write that was
     * torn or failed, and so was never acknowledged. A real log is only appended to, and has no gaps of that
     * kind. */
    bool disks_may_rot;
    /* Server 0 leads term 1 from the start, and its first entry is committed. The driver fills the disks. */
    bool established;
    double fsync_bytes; /* the most that one fsync writes; 0: no limit */
    /* The reply to a read carries command_bytes. Otherwise its request does, like that of any command. */
    bool replies_carry_values;
    /* How many recent terms and indexes the invariants remember; 0: enough for any simulation. */
    uint32_t remembered;
    /* From dlab_raft_lay_out: timers, the size of the log's ring, and where things lie in a node's block. */
    int64_t election_timeout_ns, election_timeout_max_ns, heartbeat_interval_ns;
    bool batches_while_busy; /* that parameter is set, and the storage is not turns */
    bool commits_in_groups;  /* it does so with storage=async */
    uint32_t apply_max;      /* the most entries that one call of dlab_raft_apply executes */
    uint32_t log_slots;      /* log_capacity, rounded up to a power of two */
    uint32_t stored_slots;   /* the first of these, for which a state has space; see log_growth.h */
    uint32_t slot_offset[2], slot_bytes, log_offset, durable, volatile_offset, chain_offset, machine_offset;
    uint32_t machine_bytes, state_bytes;
    uint32_t reads_offset, reads_max;      /* the pending reads, followed by a word for each client */
    uint32_t windows_offset, window_slots; /* for each peer a ring of the appends in flight */
    uint32_t window_stride;                /* the slots of such a ring for which a state has space */
    uint32_t rounds_offset, round_slots;   /* a ring of the times at which rounds of heartbeats were sent */
} dlab_raft;

typedef struct dlab_raft_hard {
    uint32_t term, vote; /* vote: node + 1, 0: none */
    uint32_t crc, unused;
} dlab_raft_hard;

/* A log entry. `version` grows whenever the log is truncated, so that recovery never takes a removed entry
 * for the continuation of the log. */
typedef struct dlab_raft_entry {
    uint64_t value; /* the value written; for a cas, expected << 32 | new; or a packed configuration */
    uint32_t term, index, version, sequence;
    uint16_t client, key; /* client: node, or DLAB_NO_NODE */
    uint16_t kind;
    uint8_t via, key_high; /* via: as in the command */
    uint32_t wire;         /* bytes in a message */
    uint32_t sum;          /* checksum of the members above */
} dlab_raft_entry;

/* A snapshot slot: this head, then the machine's bytes. */
typedef struct dlab_raft_snapshot {
    uint32_t index, term, version, crc;
    dlab_raft_members members;
    uint64_t chain; /* for the invariants */
} dlab_raft_snapshot;

/* What the leader knows of a peer (etcd's progress: probe, replicate, snapshot). */
enum { DLAB_RAFT_PROBE, DLAB_RAFT_REPLICATE, DLAB_RAFT_SNAPSHOTTING };
typedef struct dlab_raft_peer {
    uint32_t match, next, state, sent_offset; /* sent_offset: of a snapshot */
    uint32_t window_first, window_count, window_bytes;
    uint32_t snapshot_index;
    bool waits, active; /* waits: a probe is unanswered; active: it replied since the last quorum check */
    uint32_t round;     /* the latest heartbeat round it has answered */
    int64_t acked_at;   /* leader's clock when that round was sent */
    /* For patient resends and streams: the round of its last entries or chunks; the bytes it has stored. */
    uint32_t sent_round, stored_offset;
} dlab_raft_peer;

/* An append in flight: its last index, and its size. */
typedef struct dlab_raft_flight {
    uint32_t last, bytes;
} dlab_raft_flight;

/* A request that waits at a server: a read, or a command that waits for a leader. Its state (read.c) tells
 * which member of each union is in use. */
typedef struct dlab_raft_read {
    uint32_t sequence;
    union {
        struct {
            uint32_t index, round;
        };
        struct {
            uint32_t asked_ms, tag; /* of the request for an index that several reads share */
        };
        struct {
            uint32_t value_high, value_low; /* of a command */
        };
    };
    uint16_t client, key;
    union {
        uint16_t from;   /* the server that asked, or this one */
        uint16_t leader; /* that was asked for a shared index */
        uint16_t kind;   /* of a command */
    };
    uint8_t state, key_high;
} dlab_raft_read;

/* What the pending reads wait for, so that most steps need not look at them. It follows from the reads. */
typedef struct dlab_raft_awaited {
    uint16_t states;      /* the set of their states */
    uint16_t leaders;     /* the set of servers that were asked for a shared index */
    uint32_t first_asked; /* the position of the first read that waits for an index */
    uint32_t round;       /* the earliest round of heartbeats */
    uint32_t index;       /* the least that has to be applied */
    uint32_t last_index;  /* the greatest that has to be applied */
    uint32_t own;         /* reads of the leader's own clients that wait for a round */
} dlab_raft_awaited;

/* The database behind the log (backend.c). */
typedef struct dlab_raft_backend {
    int64_t committed_at; /* own clock */
    uint32_t fsyncs_left; /* of the commit under way; 0: there is none */
    uint32_t is_dirty;    /* 1: entries were applied since the last commit began */
} dlab_raft_backend;

/* Volatile state of a server. */
typedef struct dlab_raft_live {
    uint32_t role, leader; /* leader: node + 1 */
    bool damaged;          /* its disk has lost its term, its vote or a part of its log: it takes no part */
    uint32_t first, last, commit, applied, stable, version;
    uint32_t agreed, agreed_term; /* follower: its log matches that term's leader up to this index */
    uint32_t snapshot, slot;      /* index of the latest snapshot, and the slot it lies in */
    uint32_t saving;              /* index of a snapshot on its way to disk, 0: none */
    dlab_raft_members members;
    uint32_t members_index;
    uint32_t votes, refusals;
    int64_t heard_at; /* own clock */
    /* It grants no vote before this time, since a lease from before its restart may last. */
    int64_t silent_until;
    uint32_t term_start; /* first index of the leader's term */
    uint32_t uncommitted_bytes;
    uint32_t transfer; /* node + 1 */
    bool offered;      /* it has sent TimeoutNow in this term */
    uint32_t round;    /* of heartbeats */
    uint32_t read_count;
    dlab_raft_awaited awaited;
    uint32_t pending_groups;       /* with commits_in_groups: writes of entries that have not ended */
    uint32_t dirty_from, dirty_to; /* entries to be written, dirty_from > dirty_to: none */
    bool dirty_hard;
    bool due, owes_ack; /* with batches: the timer `apply` is set; an append waits for the next write */
    /* storage=turns: what a follower sends after the write of this turn. */
    bool owes_read_request;
    uint32_t owed_round, owed_term; /* of the heartbeat that it answers; round 0: none */
    uint32_t withheld;              /* batch_while_busy: the leader's last entries, not yet to be sent */
    dlab_raft_backend backend;
    /* timeout_restart=ticks, on its own clock: the time of one tick, the drawn timeout, and its end. */
    int64_t tick_at, timeout_ns, deadline;
    int64_t unchecked_ns;                    /* a leader's ticks since its last quorum check */
    uint32_t incoming_index, incoming_bytes; /* of the snapshot that is being received */
    uint16_t incoming_from;
    dlab_raft_peer peers[DLAB_RAFT_SERVERS_MAX];
} dlab_raft_live;

typedef struct dlab_raft_session {
    uint32_t sequence, result;
    uint64_t value;
} dlab_raft_session;

/* Derive the timers, sizes and offsets of a cluster from its parameters. */
void dlab_raft_lay_out(dlab_raft *raft);
/* Lay the states out again, with space for only this many slots of the log. No index may reach them. */
void dlab_raft_store_slots(dlab_raft *raft, uint32_t slots);
/* The protocol as a core, with the limits on the outputs of one step. */
dlab_core dlab_raft_core(const dlab_raft *raft);

/* With storage=turns, does a server handle this message or timer while it waits for its disk? This is a
 * dlab_runs_beside (engine/sim/overlap.h). */
bool dlab_raft_runs_beside(const dlab_core *core, const dlab_message *message, uint32_t timer);

/* Views for models, tests and invariants. */
static inline const dlab_raft_live *dlab_raft_live_of(const dlab_raft *raft, const void *state)
{
    return (const dlab_raft_live *)(const void *)((const unsigned char *)state + raft->volatile_offset);
}
static inline const dlab_raft_hard *dlab_raft_hard_of(const void *state) { return state; }
static inline const dlab_raft_session *dlab_raft_session_of(const dlab_raft *raft, const void *state,
                                                            uint32_t client)
{
    const unsigned char *machine = (const unsigned char *)state + raft->machine_offset;
    return (const dlab_raft_session *)(const void *)(machine + raft->clients.keys * sizeof(uint64_t)) +
           client;
}
static inline void *dlab_raft_service_of(const dlab_raft *raft, const void *state)
{
    return (void *)(uintptr_t)(dlab_raft_session_of(raft, state, 0) + raft->clients.clients);
}
/* The log is full when every slot holds an entry that no snapshot covers. */
static inline bool dlab_raft_is_log_full(const dlab_raft *config, const dlab_raft_live *server)
{
    return server->last + 1 - server->snapshot >= config->log_slots;
}
/* Has a leader no space for a command of this size? It reserves some for the no-ops of later leaders: without
 * them nothing could be committed or compacted. */
static inline bool dlab_raft_refuses(const dlab_raft *raft, const dlab_raft_live *v, uint32_t bytes)
{
    const uint32_t left = raft->log_slots - (v->last + 1 - v->snapshot);
    return left <= (raft->log_slots - raft->p.snapshot_every) / 2 ||
           (v->uncommitted_bytes > 0 && v->uncommitted_bytes + bytes > raft->p.uncommitted_bytes);
}
const dlab_raft_entry *dlab_raft_entry_at(const dlab_raft *raft, const void *state, uint32_t index);
/* Are term and vote as they were written, or has nothing been written yet? */
bool dlab_raft_hard_is_whole(const dlab_raft_hard *hard);
bool dlab_raft_is_quorum(const dlab_raft_members *members, uint32_t set);

extern const dlab_trace_schema dlab_raft_schema;

#endif
