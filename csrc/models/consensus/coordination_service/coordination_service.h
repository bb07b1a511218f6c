/* A coordination service as ZooKeeper and etcd offer it, over the replicated log of Raft (consensus/raft).
 *
 * Servers keep a tree of small nodes and the sessions of clients. Every change has a revision. A client talks
 * to one server: its reads are answered there, its writes go through the log and are answered once that
 * server has executed them, so its own view never goes back. A session ends when the leader has not heard of
 * it for its timeout; nodes that belong to it end with it. A client that loses its server moves on to the
 * next one with its session and its watch, and says what it has seen.
 *
 * Clients follow recipes (recipes.c). A client has one request in progress and one watch.
 *
 * Simplified: a session remembers its client's latest request, so a repeated create finds the node that it
 * made (real recipes put an id into the name for that); names are numbers. Followers pass on each ping at
 * once. Sources: ZooKeeper 3.9 (programmer's guide, recipes, ExpiryQueue.java), etcd 3.6 (lessor.go, API
 * guarantees). */
#ifndef DISTLAB_CONSENSUS_COORDINATION_SERVICE_COORDINATION_SERVICE_H
#define DISTLAB_CONSENSUS_COORDINATION_SERVICE_COORDINATION_SERVICE_H
#include <distlab/clients.h>

#include "models/consensus/coordination_service/fields.h"
#include "components/raft/raft.h"

/* Sessions of one client that may be open at once: it has crashed, and they have not ended yet. */
enum { DLAB_COORDINATION_SERVICE_SESSIONS = 2 };

#define DLAB_COORDINATION_SERVICE_OWN_MESSAGES(X)                            \
    X(DLAB_COORDINATION_SERVICE_CONNECT, "connect", "session", "watch")      \
    X(DLAB_COORDINATION_SERVICE_CONNECTED, "connected", "session")           \
    X(DLAB_COORDINATION_SERVICE_PING, "ping", "session")                     \
    X(DLAB_COORDINATION_SERVICE_PONG, "pong", "session")                     \
    X(DLAB_COORDINATION_SERVICE_ASK, "request", "sequence", "value")         \
    X(DLAB_COORDINATION_SERVICE_REPLY, "reply", "sequence", "value")         \
    X(DLAB_COORDINATION_SERVICE_CHANGED, "watch event", "watch", "revision") \
    X(DLAB_COORDINATION_SERVICE_TOUCH, "session is alive", "session")        \
    X(DLAB_COORDINATION_SERVICE_SYNC, "sync", "client", "sequence")          \
    X(DLAB_COORDINATION_SERVICE_SYNCED, "synced", "client", "index")
#define DLAB_COORDINATION_SERVICE_OWN_TIMERS(X)               \
    X(DLAB_COORDINATION_SERVICE_TIMER_EXPIRY, "expiry check") \
    X(DLAB_COORDINATION_SERVICE_TIMER_ACT, "next step")       \
    X(DLAB_COORDINATION_SERVICE_TIMER_AGAIN, "ask again")     \
    X(DLAB_COORDINATION_SERVICE_TIMER_PING_DUE, "ping")       \
    X(DLAB_COORDINATION_SERVICE_TIMER_NOTIFY, "next watcher")
/* What a client asks for: the first ones go through the log, the others read. Then what it is told. */
#define DLAB_COORDINATION_SERVICE_OWN_OPERATIONS(X)                                     \
    X(DLAB_COORDINATION_SERVICE_OPEN, "open session", "index", "command")               \
    X(DLAB_COORDINATION_SERVICE_CLOSE, "end session", "index", "command")               \
    X(DLAB_COORDINATION_SERVICE_CREATE, "create", "index", "command")                   \
    X(DLAB_COORDINATION_SERVICE_DELETE, "delete", "index", "command")                   \
    X(DLAB_COORDINATION_SERVICE_SET, "set", "index", "command")                         \
    X(DLAB_COORDINATION_SERVICE_CAS, "compare and set", "index", "command")             \
    X(DLAB_COORDINATION_SERVICE_TRANSACT, "transaction", "index", "command")            \
    X(DLAB_COORDINATION_SERVICE_COMPACT, "compact", "index", "command")                 \
    X(DLAB_COORDINATION_SERVICE_MAINTAIN, "compact and defragment", "index", "command") \
    X(DLAB_COORDINATION_SERVICE_GET, "get", "index", "command")                         \
    X(DLAB_COORDINATION_SERVICE_EXISTS, "exists", "index", "command")                   \
    X(DLAB_COORDINATION_SERVICE_BEFORE, "node before", "index", "command")              \
    X(DLAB_COORDINATION_SERVICE_COUNT, "count", "index", "command")                     \
    X(DLAB_COORDINATION_SERVICE_GET_BOTH, "get both", "index", "command")               \
    X(DLAB_COORDINATION_SERVICE_ACKNOWLEDGED, "write acknowledged", "term", "revision") \
    X(DLAB_COORDINATION_SERVICE_SYNCS, "syncs", "sequence")                             \
    X(DLAB_COORDINATION_SERVICE_SEES, "sees", "term", "revision")                       \
    X(DLAB_COORDINATION_SERVICE_LEARNS, "learns a value", "changes", "revision")        \
    X(DLAB_COORDINATION_SERVICE_SEES_BOTH, "sees both keys", "left", "arrived")
#define DLAB_COORDINATION_SERVICE_OWN_NOTES(X)                                             \
    X(DLAB_COORDINATION_SERVICE_NOTE_WANTS, "begins", "round")                             \
    X(DLAB_COORDINATION_SERVICE_NOTE_HOLDS, "holds it", "round", "node")                   \
    X(DLAB_COORDINATION_SERVICE_NOTE_RELEASES, "gives it up", "round", "node")             \
    X(DLAB_COORDINATION_SERVICE_NOTE_WOKEN, "is woken", "watch", "revision")               \
    X(DLAB_COORDINATION_SERVICE_NOTE_TRIES, "tries", "round")                              \
    X(DLAB_COORDINATION_SERVICE_NOTE_LOST, "learns that its session has ended", "session") \
    X(DLAB_COORDINATION_SERVICE_NOTE_LISTS, "lists again", "revision")                     \
    X(DLAB_COORDINATION_SERVICE_NOTE_REFUSED, "write refused", "revision")                 \
    X(DLAB_COORDINATION_SERVICE_NOTE_ENDS, "ends a session", "client", "session")          \
    X(DLAB_COORDINATION_SERVICE_NOTE_CHANGES, "changes", "value", "revision")
#define DLAB_COORDINATION_SERVICE_OWN_LANES(X)                  \
    X(DLAB_COORDINATION_SERVICE_LANE_AWAY, "not connected")     \
    X(DLAB_COORDINATION_SERVICE_LANE_IDLE, "idle")              \
    X(DLAB_COORDINATION_SERVICE_LANE_WAITS, "waiting", "round") \
    X(DLAB_COORDINATION_SERVICE_LANE_HOLDS, "holder", "round")
#define DLAB_COORDINATION_SERVICE_OWN_INVARIANTS(X)                                               \
    X(DLAB_COORDINATION_SERVICE_BROKEN_EPHEMERAL, "an ephemeral node ends with its session")      \
    X(DLAB_COORDINATION_SERVICE_BROKEN_WATCH, "a watch is kept until it fires")                   \
    X(DLAB_COORDINATION_SERVICE_BROKEN_ORDER, "watches report changes in the order of revisions") \
    X(DLAB_COORDINATION_SERVICE_BROKEN_SYNC, "a read after sync sees every acknowledged write")   \
    X(DLAB_COORDINATION_SERVICE_BROKEN_TRANSACTION, "nobody sees half of a transaction")
/* Codes go on where Raft's end. */
#define DLAB_COORDINATION_SERVICE_MESSAGES(X) DLAB_RAFT_MESSAGES(X) DLAB_COORDINATION_SERVICE_OWN_MESSAGES(X)
#define DLAB_COORDINATION_SERVICE_TIMERS(X) DLAB_RAFT_TIMERS(X) DLAB_COORDINATION_SERVICE_OWN_TIMERS(X)
#define DLAB_COORDINATION_SERVICE_OPERATIONS(X) \
    DLAB_RAFT_OPERATIONS(X) DLAB_COORDINATION_SERVICE_OWN_OPERATIONS(X)
#define DLAB_COORDINATION_SERVICE_NOTES(X) DLAB_RAFT_NOTES(X) DLAB_COORDINATION_SERVICE_OWN_NOTES(X)
#define DLAB_COORDINATION_SERVICE_LANES(X) DLAB_RAFT_ROLES(X) DLAB_COORDINATION_SERVICE_OWN_LANES(X)
#define DLAB_COORDINATION_SERVICE_INVARIANTS(X) \
    DLAB_RAFT_INVARIANTS(X) DLAB_COORDINATION_SERVICE_OWN_INVARIANTS(X)
enum {
    DLAB_COORDINATION_SERVICE_MESSAGES_LAST_OF_RAFT = DLAB_RAFT_MESSAGE_KINDS - 1,
    DLAB_COORDINATION_SERVICE_OWN_MESSAGES(DLAB_CODE)
};
enum {
    DLAB_COORDINATION_SERVICE_TIMERS_LAST_OF_RAFT = DLAB_RAFT_TIMER_COUNT - 1,
    DLAB_COORDINATION_SERVICE_OWN_TIMERS(DLAB_CODE) DLAB_COORDINATION_SERVICE_TIMER_COUNT
};
enum {
    DLAB_COORDINATION_SERVICE_OPERATIONS_LAST_OF_RAFT = DLAB_RAFT_OP_CONFIG,
    DLAB_COORDINATION_SERVICE_OWN_OPERATIONS(DLAB_CODE)
};
enum {
    DLAB_COORDINATION_SERVICE_NOTES_LAST_OF_RAFT = DLAB_RAFT_NOTE_BACKS_OFF,
    DLAB_COORDINATION_SERVICE_OWN_NOTES(DLAB_CODE)
};
enum {
    DLAB_COORDINATION_SERVICE_LANES_LAST_OF_RAFT = DLAB_RAFT_ROLE_WAITING,
    DLAB_COORDINATION_SERVICE_OWN_LANES(DLAB_CODE)
};
enum {
    DLAB_COORDINATION_SERVICE_INVARIANTS_LAST_OF_RAFT = DLAB_RAFT_BROKEN_PROGRESS,
    DLAB_COORDINATION_SERVICE_OWN_INVARIANTS(DLAB_CODE)
};
enum {
    DLAB_COORDINATION_SERVICE_BUG_NONE,
    DLAB_COORDINATION_SERVICE_BUG_EPHEMERAL,
    DLAB_COORDINATION_SERVICE_BUG_WATCH,
    DLAB_COORDINATION_SERVICE_BUG_SYNC,
    DLAB_COORDINATION_SERVICE_BUG_HALF
};

/* Directories of the tree. */
enum {
    DLAB_COORDINATION_SERVICE_LOCK = 1, /* contenders for a lock or for leadership */
    DLAB_COORDINATION_SERVICE_DATA,     /* the value that clients read and write */
    DLAB_COORDINATION_SERVICE_BARRIER,  /* who has arrived, in odd and even rounds */
    DLAB_COORDINATION_SERVICE_BARRIER_EVEN,
    DLAB_COORDINATION_SERVICE_READY, /* rounds that everybody has reached */
    DLAB_COORDINATION_SERVICE_LEFT,  /* two keys that change together */
    DLAB_COORDINATION_SERVICE_ARRIVED,
    DLAB_COORDINATION_SERVICE_DIRECTORIES
};

/* A node of the tree: `owner` is the session that it ends with, 0: none. */
typedef struct dlab_coordination_service_node {
    uint32_t directory, name, owner, client, value, modified;
} dlab_coordination_service_node;

/* The replicated state; sessions (DLAB_COORDINATION_SERVICE_SESSIONS of each client; ids are log indexes) and
 * nodes, sorted by directory and name, lie behind it. */
typedef struct dlab_coordination_service_tree {
    uint32_t revision, compacted,
        noted;      /* noted: revision at the last compaction, which the next one reaches */
    uint32_t index; /* of the last command */
    uint32_t count, names, ended, alarm; /* ended: sessions so far; alarm: no space */
    uint32_t versions, recent, kept; /* in etcd's file: all, those since the last compaction; nodes then */
    uint32_t late, unused; /* planted bug: the second half of a transaction, executed with the next command */
    uint64_t allocated; /* bytes of the data; compaction frees pages in etcd's file but does not shrink it */
} dlab_coordination_service_tree;

/* A client's connection, as its server knows it. */
typedef struct dlab_coordination_service_link {
    uint32_t connection, session;  /* 0: none */
    uint32_t request, index, term; /* what it waits for; of a read the index up to which a sync reaches */
    uint16_t kind, directory;
    uint64_t value;
    uint32_t watch, fired;                      /* ids; 0: none */
    uint32_t watch_directory, watch_name, told; /* told: revision up to which a stream has been sent */
    uint32_t due;                               /* revision + 1 of an event that waits to be sent; 0: none */
} dlab_coordination_service_link;

/* Behind Raft's block at a server: not durable. Behind it: links, and when each session was heard of. */
typedef struct dlab_coordination_service_live {
    uint32_t index;  /* last command executed here */
    uint32_t term;   /* in which it leads and sessions are timed; 0: none */
    uint32_t syncs;  /* reads that wait */
    uint32_t stream; /* persistent watches have something to tell */
    uint32_t turn;   /* client + 1 whose watchers are being notified; 0: none */
    int64_t compacted_at, alarm_at;
} dlab_coordination_service_live;

/* Phases of a client: between rounds; asking; the counter is read, compare-and-set follows; until its watch
 * fires; it has what it wanted; it is through. */
enum {
    DLAB_COORDINATION_SERVICE_REST,
    DLAB_COORDINATION_SERVICE_BUSY,
    DLAB_COORDINATION_SERVICE_HAS_READ,
    DLAB_COORDINATION_SERVICE_WAIT,
    DLAB_COORDINATION_SERVICE_HOLD,
    DLAB_COORDINATION_SERVICE_DONE
};

/* A client, behind its dlab_client, which tells operations on data to the history. */
typedef struct dlab_coordination_service_client {
    uint32_t session, connection, server, sequence;
    bool connected, pending;  /* pending: a request waits for its reply */
    bool early, wants;        /* early: its watch fired before the reply; wants: the round has begun */
    uint16_t kind, directory; /* of that request */
    uint64_t value;
    uint32_t phase, round, node; /* node: name of its own one; 0: none */
    uint32_t watch, watch_directory, watch_name,
        watch_modified;           /* id 0: none; modified 0: there was no node */
    uint32_t seen;                /* revision */
    uint32_t writes;              /* values written so far */
    uint32_t step, left, arrived; /* of a move between two keys, and what they held */
    int64_t heard_at;
} dlab_coordination_service_client;

/* Body of every message between a client and its server. */
typedef struct dlab_coordination_service_body {
    uint32_t connection, session, revision, term;
    uint16_t kind, directory, status, client;
    uint32_t watch, watch_directory, watch_name, modified; /* modified: of the node that was read; from: */
} dlab_coordination_service_body;
enum {
    DLAB_COORDINATION_SERVICE_OK,
    DLAB_COORDINATION_SERVICE_FAILED,
    DLAB_COORDINATION_SERVICE_ENDED,
    DLAB_COORDINATION_SERVICE_COMPACTED,
    DLAB_COORDINATION_SERVICE_GONE
};

/* Values of commands that failed for these reasons: the session has ended; the alarm for space is on. */
enum { DLAB_COORDINATION_SERVICE_NO_SESSION = 0x7fffffff, DLAB_COORDINATION_SERVICE_NO_SPACE = 0x7ffffffe };

/* One service: read-only during a run. `raft` stands first: Raft's core takes this struct as its own. */
typedef struct dlab_coordination_service {
    dlab_raft raft;
    dlab_raft_service service;
    dlab_core core; /* Raft's own */
    dlab_coordination_service_params p;
    dlab_client_rules rules;  /* of the history */
    const dlab_sampler *hold; /* NULL: it takes no time */
    int32_t bug;
    uint32_t clients, nodes_max;
    int64_t session_ns, expiry_ns, start_ns, think_ns, restart_ns, retry_ns, pace_ns;
    int64_t poll_ns;   /* 0: never */
    int64_t notify_ns; /* for each watcher */
    uint32_t live_offset, client_offset;
} dlab_coordination_service;

/* The service of these parameters with `servers` servers, `clients` clients that begin at `start` s, and a
 * planted bug. It keeps pointers to itself, so it must not be moved. */
void dlab_coordination_service_open(dlab_coordination_service *k, const dlab_coordination_service_params *p,
                                    uint32_t servers, uint32_t clients, double start, int32_t bug);
dlab_core dlab_coordination_service_core(const dlab_coordination_service *k);
/* For how many watchers this client stands. */
uint32_t dlab_coordination_service_watchers(const dlab_coordination_service *k, uint32_t client);
/* Again, after a change of k->raft.p. */
void dlab_coordination_service_lay_out(dlab_coordination_service *k);

static inline dlab_coordination_service_tree *
dlab_coordination_service_tree_of(const dlab_coordination_service *k, const void *state)
{
    return dlab_raft_service_of(&k->raft, state);
}
static inline const dlab_coordination_service_client *
dlab_coordination_service_client_of(const dlab_coordination_service *k, const void *state)
{
    return (const dlab_coordination_service_client *)(const void *)((const unsigned char *)state +
                                                                    k->client_offset);
}

extern const dlab_trace_schema dlab_coordination_service_schema;

#endif
