/* The states of the servers and applications of the store with one leader. Monitors and drills read them. */
#ifndef DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_STATE_H
#define DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_STATE_H
#include "models/replication/leader_follower_store/leader_follower_store.h"

enum { LEADER_FOLLOWER_NO_KEY = 0xffff };
enum { LEADER_FOLLOWER_CONFLICTS = 1 };     /* flag of an entry: it is replayed only after all earlier ones */
enum { LEADER_FOLLOWER_HEADER_BYTES = 64 }; /* what a message takes on the wire without its values */

/* Limits: entries in a message, acknowledgements in a step, messages to one follower in a step, and
 * the fewest remembered heartbeats. */
enum {
    LEADER_FOLLOWER_BATCH = 32,
    LEADER_FOLLOWER_ACKS_AT_ONCE = 512,
    LEADER_FOLLOWER_MESSAGES_AT_ONCE = 16,
    LEADER_FOLLOWER_ROUNDS = 16
};

enum { LEADER_FOLLOWER_LEAST_WINDOW = 8192 }; /* entries */
/* Batches per confirmation if no write waits for confirmations. */
enum { LEADER_FOLLOWER_UNCONFIRMED_BATCHES = 8 };

/* The size of a message that carries this many bytes of values. */
static inline uint32_t leader_follower_wire_bytes(double value_bytes)
{
    return (uint32_t)(LEADER_FOLLOWER_HEADER_BYTES + (value_bytes < 4e9 ? value_bytes : 4e9));
}

/* An entry of the log. epoch 0: there is none. */
typedef struct leader_follower_entry {
    uint32_t epoch, value;
    uint16_t key_low; /* LEADER_FOLLOWER_NO_KEY: the first entry of an epoch, or a bulk write */
    uint8_t flags, key_high;
    uint32_t weight; /* number of writes in the entry; 0: nothing to replay */
} leader_follower_entry;

/* Bits of a key in key_low: one less than its width, so that no key equals LEADER_FOLLOWER_NO_KEY. */
enum { LEADER_FOLLOWER_LOW_BITS = 15 };
_Static_assert(DLAB_LEADER_FOLLOWER_STORE_KEYS_MAX <= 256 << LEADER_FOLLOWER_LOW_BITS, "a key fits an entry");

static inline leader_follower_entry leader_follower_write(uint32_t epoch, uint32_t key, uint32_t value)
{
    return (leader_follower_entry){ .epoch = epoch,
                                    .value = value,
                                    .key_low = key & ((1u << LEADER_FOLLOWER_LOW_BITS) - 1),
                                    .key_high = (uint8_t)(key >> LEADER_FOLLOWER_LOW_BITS),
                                    .weight = 1 };
}
static inline bool leader_follower_has_key(const leader_follower_entry *entry)
{
    return entry->key_low != LEADER_FOLLOWER_NO_KEY;
}
static inline uint32_t leader_follower_key(const leader_follower_entry *entry)
{
    return (uint32_t)entry->key_high << LEADER_FOLLOWER_LOW_BITS | entry->key_low;
}

/* The start of a server's durable state; the log follows. */
typedef struct leader_follower_hard {
    uint32_t epoch, unused;
} leader_follower_hard;

typedef struct leader_follower_live {
    /* role: DLAB_LEADER_FOLLOWER_STORE_FOLLOWING to _LEADING. leader: a node plus one; 0: unknown. */
    uint32_t role, leader;
    uint32_t end, written, flushed; /* log positions: in memory, handed to the disk, durable */
    uint32_t matched;               /* the log is known to match the leader's up to here */
    uint32_t started, applied;      /* replay: handed to a worker; visible to reads */
    uint32_t acked, epoch_start;    /* leader: last acknowledged position; first entry of its epoch */
    uint32_t generation; /* number of truncations; a disk write from before the last one is ignored */
    uint32_t waiting_reads, lowest_needed; /* reads that wait for a position, and the lowest of those */
    uint32_t queued_reads, first_queued;   /* reads that wait for a worker */
    /* fell_back: has fallen back to asynchronous replication. is_stalled: a lock stops replay. */
    uint32_t fell_back, ack_timer_armed, is_stalled;
    uint32_t read_is_next; /* 1: the next free worker takes a read, because the last one took an entry */
    uint32_t next_end, later_end; /* see fresh_time */
    uint32_t last_confirmed;      /* the position that it last confirmed */
    uint32_t candidate_epoch;     /* the epoch in which it is a candidate */
    uint32_t delayed_position;    /* the position for whose apply_delay the timer is set */
    uint64_t pages;               /* complete pages of the log at the last periodic flush */
    uint64_t votes;               /* as bits: the servers that have voted for it in candidate_epoch */
    /* Bit set of the servers that have voted for it since its last request, or would do so. 0 if it has asked
     * nobody. */
    uint64_t supporters;
    uint32_t epoch_to_exceed; /* the highest epoch that its supporters have named */
    uint32_t closed_to;       /* the leader, plus one, to which its connection is closed; see connections.c */
    /* Time of its first vote since it last heard from a leader. At most `heard` if it has not voted since. */
    int64_t first_vote_at;
    int64_t heard; /* local time of the last message of its leader */
    union {
        int64_t leader_since; /* of a leader: since when it leads */
        int64_t voted_at;     /* of a voter: when it first voted in its epoch */
    };
    uint32_t round;   /* the number of the last heartbeat that it sent as leader or received as follower */
    uint32_t attempt; /* of a follower: `attempt` of the last SHIP message from its leader */
    /* For bounded staleness: the leader's wall time that the visible data reflects, and the times that it
     * will reflect once replay reaches next_end and later_end (positions plus one). */
    int64_t fresh_time, next_time, later_time;
    int64_t busy; /* ns of work that its workers have begun */
    /* With disk_group > 0, `syncing` is the last position that has been passed to the disk. */
    uint32_t syncing;
    uint32_t batch_start; /* of a leader: the first position that waits for the end of a batch; 0: none */
} leader_follower_live;

/* What a leader knows of another server. */
typedef struct leader_follower_peer {
    uint32_t sent, received, flushed, applied, received_at_beat; /* positions in its log */
    uint32_t attempt; /* how often shipping restarted at an earlier position */
    int64_t heard;    /* when the leader sent the newest heartbeat that this server has answered */
} leader_follower_peer;

/* A write that waits for its acknowledgement, and the session to reply to. */
typedef struct leader_follower_pending {
    uint32_t position, node, session, sequence;
    int64_t accepted_at;
} leader_follower_pending;

/* A read that waits for replay or for a worker. */
typedef struct leader_follower_wait {
    uint32_t node, session, sequence, key;
    uint32_t needed_position; /* replay must reach this position first */
    uint32_t epoch;           /* of the entry that it needs; 0: any */
    uint64_t arrival;         /* its number among those that have waited for replay at this server */
} leader_follower_wait;

typedef struct leader_follower_worker {
    uint32_t position, done; /* position 0: free; LEADER_FOLLOWER_READING: it works on a read */
    leader_follower_wait read;
} leader_follower_worker;
#define LEADER_FOLLOWER_READING UINT32_MAX

/* The volatile part of a server's state, for monitors. */
static inline const leader_follower_live *leader_follower_live_of(const dlab_leader_follower_store *store,
                                                                  const void *state)
{
    return (const leader_follower_live *)(const void *)((const unsigned char *)state + store->live_offset);
}
static inline const leader_follower_entry *leader_follower_log_of(const void *state)
{
    return (const leader_follower_entry *)(const void *)((const leader_follower_hard *)state + 1);
}
static inline const leader_follower_peer *leader_follower_peers_of(const dlab_leader_follower_store *store,
                                                                   const void *state)
{
    return (const leader_follower_peer *)(const void *)((const unsigned char *)state + store->peers_offset);
}

typedef struct leader_follower_session {
    uint32_t next;            /* in the free list: slot + 1 */
    uint32_t sequence, count; /* operations so far: of all sessions in this slot; of this session */
    uint32_t key, value, reads_left;
    uint32_t server, home; /* the server that it asks now; its server with sticky routing */
    uint32_t reads_answered;
    uint32_t as_of;    /* the replay position of the server that answered last */
    uint16_t kind;     /* DLAB_CLIENT_* of the current operation */
    uint16_t refusals; /* refusals since the operation began or was last resent, modulo 2^16 */
    bool waiting;
    bool backs_off;   /* it waits for retry_delay */
    bool asks_leader; /* a follower's data was too old */
    /* Its token is gone, or its operation was abandoned although the server had not failed. */
    bool failed;
    int64_t asked_at;           /* with a choice of servers: the true time of its last request */
    int64_t first_asked_at;     /* the true time of the operation's first request */
    uint64_t own, seen_version; /* versions of what it wrote and of what it read last */
    uint64_t answer;            /* of the last reply */
    union {
        uint64_t version; /* of the last reply */
        /* In a pooled slot, until the reply: the newest version that its user knows of any key. */
        uint64_t token;
    };
    uint64_t seen_before; /* `seen_version` before the last reply */
    int64_t wrote_at;     /* local time at which its write was acknowledged */
} leader_follower_session;

typedef struct leader_follower_application {
    uint32_t leader, epoch, free, used; /* free: slot + 1; used: slots that ever were in use */
    uint32_t values, turned_away;       /* values written in a search; sessions that found no free slot */
    leader_follower_session sessions[];
} leader_follower_application;

/* The slots of the ring of pending writes that the positions of the log can reach. */
static inline uint32_t leader_follower_pendings_used(const dlab_leader_follower_store *store)
{
    return store->capacity < store->pending ? store->capacity + 1 : store->pending;
}

#endif
