/* The protocol of a consumer group in Kafka 4.1: a coordinator, and members that poll, process and commit.
 *
 * In the classic protocol a rebalance is a barrier: it ends when every member has joined again. Eager members
 * give up all partitions before they join. Cooperative members (KIP-429) keep working, give up only what has
 * to move, and then start a second round. The server-side protocol (KIP-848) has no barrier: the coordinator
 * computes a target and moves each member to it through heartbeats. A static member (KIP-345) does not leave
 * when it stops, and gets its partitions back if it returns within its session.
 *
 * These are steps without a clock, on one block of bytes. The simulation (consumers.h) decides when they
 * happen, and the explorer (search.c) tries every order. A request and its reply are one step, and the
 * coordinator does not fail. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_GROUP_GROUP_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_GROUP_GROUP_H
#include "models/messaging/partitioned_log/group/assignor.h"

#define DLAB_GROUP_PROTOCOLS(X) X(DLAB_GROUP_CLASSIC, "classic") X(DLAB_GROUP_SERVER_SIDE, "server_side")
#define DLAB_GROUP_COMMITS(X)   \
    X(DLAB_COMMIT_AUTO, "auto") \
    X(DLAB_COMMIT_BEFORE, "before") X(DLAB_COMMIT_AFTER, "after") X(DLAB_COMMIT_TXN, "txn")
enum { DLAB_GROUP_PROTOCOLS(DLAB_CODE) };
enum { DLAB_GROUP_COMMITS(DLAB_CODE) };

/* A dynamic member that restarts gets a new session while its old one may still exist. Consumer c has the
 * sessions 2c and 2c + 1, and waits if both are in use. */
enum {
    DLAB_GROUP_SESSIONS = 2,
    DLAB_GROUP_CONSUMERS_MAX = DLAB_ASSIGN_MEMBERS_MAX / DLAB_GROUP_SESSIONS - 1,
    DLAB_GROUP_EVERYBODY = DLAB_GROUP_CONSUMERS_MAX + 1 /* in place of a consumer */
};

/* The steps of the poll loop. */
typedef enum dlab_group_step {
    DLAB_GROUP_FETCH,
    DLAB_GROUP_PROCESS,
    DLAB_GROUP_COMMIT,
    DLAB_GROUP_PREPARE,
    DLAB_GROUP_JOIN,
    DLAB_GROUP_SYNC,
    DLAB_GROUP_CLOSE,
    DLAB_GROUP_WAIT
} dlab_group_step;

/* What a step reports. */
typedef enum dlab_group_update {
    DLAB_GROUP_TAKEN,     /* the consumer reads the partition, from offset `value` on */
    DLAB_GROUP_REVOKED,   /* it gives the partition up */
    DLAB_GROUP_LOST,      /* it drops the partition without a commit */
    DLAB_GROUP_SHARED,    /* it takes a partition that another member with a session still reads */
    DLAB_GROUP_EFFECT,    /* the processing of offset `value` takes effect */
    DLAB_GROUP_ADVANCED,  /* the committed offset of the partition has changed by `value` */
    DLAB_GROUP_COMMITTED, /* a commit is accepted (`value` 1) or refused (0) */
    DLAB_GROUP_ASSIGNED,  /* there is a new target for `value` members */
    DLAB_GROUP_GATHERING, /* an empty group has its first member: call dlab_group_gathered later */
    DLAB_GROUP_ADMITTED,  /* the session `value` is new, and needs an id */
    DLAB_GROUP_CHANGED    /* the consumer may have a step to take, or its next heartbeat may matter */
} dlab_group_update;

typedef struct dlab_group_rules {
    uint32_t consumers, partitions;
    int32_t protocol, assignor, commit;
    bool static_members, no_revoke; /* no_revoke is a planted bug */
} dlab_group_rules;

/* A consumer's place in one partition. Its batch is begin .. fetched - 1, and is processed up to
 * `position`. */
typedef struct dlab_group_cursor {
    int64_t begin, position, fetched, saved; /* saved: what the consumer knows to be committed */
    uint32_t partition, unused;
} dlab_group_cursor;

typedef struct dlab_group_member {
    uint16_t session, owned, at; /* owned: number of cursors; at: the one that is being processed */
    uint8_t step;                /* inside a batch or a join; otherwise DLAB_GROUP_FETCH */
    bool running, closing;
    bool enrolled, rejoin; /* it believes that it has a session; it knows that it must join again */
    bool silent;           /* a static member that is late with its poll sends no heartbeats */
} dlab_group_member;

typedef struct dlab_group_session {
    bool open, joined, answered; /* answered: an assignment waits for the member's next poll */
} dlab_group_session;

typedef struct dlab_group_barrier {
    bool rebalancing, gathering;
} dlab_group_barrier;

/* Pointers to the parts of a state, and the listener to which steps report. */
typedef struct dlab_group {
    dlab_group_rules rules;
    void (*report)(void *listener, dlab_group_update update, uint32_t consumer, uint32_t partition,
                   int64_t value);
    void *listener;
    const double *ids; /* by session: assignors sort members by these; NULL: by their numbers */
    int64_t *committed;
    dlab_group_cursor *cursors; /* unless they are in the index */
    uint16_t *target, *holder;  /* of each partition: the session that should have it, and that may have it */
    dlab_group_member *members;
    dlab_group_session *sessions;
    dlab_group_barrier *barrier;
    struct dlab_group_index *index; /* see index.h; NULL in the explorer */
} dlab_group;

/* The size of a state, for which `g` needs only its rules and its index. */
size_t dlab_group_bytes(const dlab_group *g);

/* Point the members of `g` at the parts of a state. */
void dlab_group_bind(dlab_group *g, void *state);

/* Turn a zeroed state into a stable group of this many consumers. */
void dlab_group_begin(dlab_group *g, uint32_t consumers);

/* The step that a consumer takes next. */
dlab_group_step dlab_group_next(const dlab_group *g, uint32_t c);

/* Take that step. Before FETCH, the caller must raise `fetched` of the cursors that the poll reads. */
void dlab_group_take(dlab_group *g, uint32_t c, dlab_group_step step);

/* Instead of PROCESS, leave the current record and the rest of its partition to a later poll. */
void dlab_group_put_back(dlab_group *g, uint32_t c);

/* Has the consumer fetched records whose offsets it has not committed? */
bool dlab_group_uncommitted(const dlab_group *g, uint32_t c);

/* Commit the fetched offsets, as auto-commit does before a FETCH. Returns false if the commit is refused. */
bool dlab_group_commit(dlab_group *g, uint32_t c);

/* Would a heartbeat of this consumer change anything? */
bool dlab_group_has_update(const dlab_group *g, uint32_t c);

/* The consumer sends a heartbeat and gets the reply. */
void dlab_group_heartbeat(dlab_group *g, uint32_t c);

/* The consumer's process dies. Its session stays open. */
void dlab_group_crash(dlab_group *g, uint32_t c);

/* The consumer exceeds its poll interval. */
void dlab_group_overdue(dlab_group *g, uint32_t c);

/* The coordinator ends a session and rebalances. */
void dlab_group_expire(dlab_group *g, uint32_t session);

/* The coordinator stops waiting for further members of a group that was empty. */
void dlab_group_gathered(dlab_group *g);

/* Is this an open session for which nobody sends heartbeats? */
bool dlab_group_abandoned(const dlab_group *g, uint32_t session);

/* Is a member between two polls? */
static inline bool dlab_group_in_batch(const dlab_group_member *m)
{
    return m->step == DLAB_GROUP_PROCESS || m->step == DLAB_GROUP_COMMIT;
}

#endif
