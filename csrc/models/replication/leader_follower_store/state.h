/* The states of the servers and applications of the store with one leader. Monitors and drills read them. */
#ifndef DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_STATE_H
#define DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_STATE_H
#include "models/replication/leader_follower_store/leader_follower_store.h"

enum { LEADER_FOLLOWER_NO_KEY = 0xffff, LEADER_FOLLOWER_CONFLICTS = 1 };
enum {
    LEADER_FOLLOWER_BATCH = 32,
    LEADER_FOLLOWER_ACKS_AT_ONCE = 512,
    LEADER_FOLLOWER_MESSAGES_AT_ONCE = 16,
    LEADER_FOLLOWER_ROUNDS = 16
}; /* most of them in one message or step */

/* An entry of the log. epoch 0: there is none. */
typedef struct leader_follower_entry {
    uint32_t epoch, value;
    uint16_t key, flags; /* LEADER_FOLLOWER_NO_KEY: the first entry of an epoch, or a bulk write */
    uint32_t weight;     /* so many writes in one; 0: nothing to replay */
} leader_follower_entry;

/* What a server's disk holds first; the log follows. */
typedef struct leader_follower_hard {
    uint32_t epoch, unused;
} leader_follower_hard;

typedef struct leader_follower_live {
    uint32_t role,
        leader; /* DLAB_LEADER_FOLLOWER_STORE_FOLLOWING .. DLAB_LEADER_FOLLOWER_STORE_LEADING; node + 1, 0: nobody it knows */
    uint32_t end, written, flushed;      /* of its log; written: on the way to its disk */
    uint32_t matched;                    /* so far its log is known to agree with that of its leader */
    uint32_t started, applied;           /* replay: handed to a worker; visible to reads */
    uint32_t acked, began;               /* of a leader: enough confirmations; the first entry of its epoch */
    uint32_t generation;                 /* how often the log was cut off: old writes to disk say nothing */
    uint32_t waits, least_need;          /* reads that wait for a position, and the lowest of those */
    uint32_t jobs, first_job;            /* reads that wait for a worker */
    uint32_t lapsed, lapse_armed, stall; /* acknowledges without followers; stall 1: a lock stops replay */
    uint32_t in_turn, fresh_end, later_end; /* in_turn: the next free worker takes a read */
    uint32_t told;                          /* the position it confirmed last */
    uint32_t stands_for, unused;            /* the epoch it wants to lead */
    uint64_t votes;
    int64_t heard, led; /* local time of the last message of its leader; since when it leads */
    int64_t beats[LEADER_FOLLOWER_ROUNDS]; /* of a leader: when it sent its last heartbeats */
    uint32_t round, attempt; /* the number of its last heartbeat; of a follower: those it heard last */
    int64_t fresh, fresh_next, later; /* wall time of the leader at which its data was as it is here */
    int64_t busy;                     /* ns of work that its workers have begun */
} leader_follower_live;

/* What a leader knows of another server. */
typedef struct leader_follower_peer {
    uint32_t sent, received, flushed, applied, beaten; /* beaten: received at the last heartbeat */
    uint32_t attempt;                                  /* how often the log was sent again from somewhere */
    int64_t heard; /* when the last heartbeat was sent that it has answered, or has followed an answer */
} leader_follower_peer;

/* Who waits for the acknowledgement of a write. */
typedef struct leader_follower_pending {
    uint32_t position, node, session, sequence;
    int64_t at;
} leader_follower_pending;

/* A read that waits. */
typedef struct leader_follower_wait {
    uint32_t node, session, sequence, key;
    uint32_t need, epoch; /* a position, and whose entry must be there; epoch 0: any */
} leader_follower_wait;

typedef struct leader_follower_worker {
    uint32_t position, done; /* position 0: free; LEADER_FOLLOWER_READING: it works on a read */
    leader_follower_wait read;
} leader_follower_worker;
#define LEADER_FOLLOWER_READING UINT32_MAX

/* The live part of a server's state, for those who look on. */
static inline const leader_follower_live *leader_follower_live_of(const dlab_leader_follower_store *c,
                                                                  const void *state)
{
    return (const leader_follower_live *)(const void *)((const unsigned char *)state + c->live_offset);
}
static inline const leader_follower_entry *leader_follower_log_of(const void *state)
{
    return (const leader_follower_entry *)(const void *)((const leader_follower_hard *)state + 1);
}
static inline const leader_follower_peer *leader_follower_peers_of(const dlab_leader_follower_store *c,
                                                                   const void *state)
{
    return (const leader_follower_peer *)(const void *)((const unsigned char *)state + c->peers_offset);
}

typedef struct leader_follower_session {
    uint32_t next;                  /* of the free ones: slot + 1 */
    uint32_t sequence, count, kind; /* of operations: since ever, of this session; DLAB_CLIENT_* under way */
    uint32_t key, value, left;      /* left: reads to come */
    uint32_t server, home;          /* whom it asks; its server, if it keeps to one */
    uint32_t tries, asks_leader;    /* for this operation; asks_leader: a follower's data was too old */
    uint32_t failed, read;          /* read: so many reads have been answered */
    uint32_t as_of, waiting;        /* how far the server had replayed the log that answered last */
    uint64_t own, seen;             /* versions of what it wrote and of what it read last */
    uint64_t answer, version;       /* of the last reply */
    uint64_t before;                /* `seen` before the last reply */
    int64_t wrote;                  /* local time */
} leader_follower_session;

typedef struct leader_follower_application {
    uint32_t leader, epoch, free, used; /* free: slot + 1; used: slots that ever were in use */
    uint32_t values, full;              /* full: sessions turned away */
    leader_follower_session sessions[];
} leader_follower_application;

#endif
