/* Electing a leader without agreeing on a log: five textbook protocols and one rule of thumb, as one step
 * function. Each node has an id, 1 .. nodes; the higher the better.
 *
 * bully (Garcia-Molina, "Elections in a Distributed Computing System", IEEE ToC C-31(1), 1982): a node that
 *   starts asks all higher ids. An answer: somebody better takes over, and it waits for the announcement;
 *   no answer within `timeout`: it leads and tells all lower ids. A better node that is asked starts too,
 *   unless it knows a leader whom it does not suspect; a leader that is asked says that it leads.
 *   Announcements are believed in the order in which they arrive.
 * ring (Chang and Roberts, CACM 22(5), 1979): nodes stand on a ring and send one way. A node that starts
 *   sends its id; a node lets higher ids pass, swallows lower ones, and leads when its own comes back.
 * hirschberg_sinclair (CACM 23(11), 1980): both ways, in phases: a candidate asks 2^k nodes on each side
 *   whether anybody there is better, and goes on to k + 1 when both ends reply.
 * lease: a store grants leadership for `ttl`, counted on its own clock from when it grants or renews. The
 *   holder counts a shorter time, on its clock, from when it asked (Gray and Cheriton, SOSP 1989), and stops
 *   by itself. When the lease runs out the store tells everybody who waits, and they all ask.
 * lock: the same store keeps a queue and hands the lock to the first in it when a session of `ttl` runs out.
 *   One that never renewed may not have heard of it, and goes to the end of the queue.
 *   The holder holds until it is told otherwise: it has no clock of its own in this.
 * static_priority: no messages at all; the highest id a node does not suspect leads, in that node's view.
 *
 * A failure detector says whom a node suspects and trusts; nodes on a ring skip whom they suspect. On a ring
 * who announces is told last; a message that has gone round once is dropped. */
#ifndef DISTLAB_CONSENSUS_LEADER_ELECTION_LEADER_ELECTION_H
#define DISTLAB_CONSENSUS_LEADER_ELECTION_LEADER_ELECTION_H
#include <distlab/core.h>
#include <distlab/model.h>

#define DLAB_LEADER_ELECTION_ALGORITHMS(X)                             \
    X(DLAB_LEADER_ELECTION_BULLY, "bully")                             \
    X(DLAB_LEADER_ELECTION_RING, "ring")                               \
    X(DLAB_LEADER_ELECTION_HIRSCHBERG_SINCLAIR, "hirschberg_sinclair") \
    X(DLAB_LEADER_ELECTION_LEASE, "lease")                             \
    X(DLAB_LEADER_ELECTION_LOCK, "lock")                               \
    X(DLAB_LEADER_ELECTION_STATIC_PRIORITY, "static_priority")
#define DLAB_LEADER_ELECTION_ROLES(X)         \
    X(DLAB_LEADER_ELECTION_ROLE_NODE, "node") \
    X(DLAB_LEADER_ELECTION_ROLE_STORE, "store")

/* X(CODE, name, what a says, what b says, what it is counted as). */
#define DLAB_LEADER_ELECTION_MESSAGES(X)                                                  \
    X(DLAB_LEADER_ELECTION_MESSAGE_ELECTION, "election", "id", NULL, ELECTS)              \
    X(DLAB_LEADER_ELECTION_MESSAGE_ANSWER, "answer", "id", NULL, ELECTS)                  \
    X(DLAB_LEADER_ELECTION_MESSAGE_COORDINATOR, "coordinator", "id", NULL, ANNOUNCES)     \
    X(DLAB_LEADER_ELECTION_MESSAGE_CANDIDATE, "candidate", "id", "hops", ELECTS)          \
    X(DLAB_LEADER_ELECTION_MESSAGE_PROBE, "probe", "id", NULL, ELECTS)                    \
    X(DLAB_LEADER_ELECTION_MESSAGE_PROBE_REPLY, "probe reply", "id", NULL, ELECTS)        \
    X(DLAB_LEADER_ELECTION_MESSAGE_ANNOUNCEMENT, "announcement", "id", "hops", ANNOUNCES) \
    X(DLAB_LEADER_ELECTION_MESSAGE_ASK, "ask", "id", NULL, ELECTS)                        \
    X(DLAB_LEADER_ELECTION_MESSAGE_GRANTED, "granted", "id", NULL, ELECTS)                \
    X(DLAB_LEADER_ELECTION_MESSAGE_HELD, "held", "by", NULL, ELECTS)                      \
    X(DLAB_LEADER_ELECTION_MESSAGE_FREE, "free", NULL, NULL, ELECTS)                      \
    X(DLAB_LEADER_ELECTION_MESSAGE_RENEW, "renew", "id", NULL, RENEWS)                    \
    X(DLAB_LEADER_ELECTION_MESSAGE_RENEWED, "renewed", "id", NULL, RENEWS)                \
    X(DLAB_LEADER_ELECTION_MESSAGE_REFUSED, "refused", "id", NULL, RENEWS)
#define DLAB_LEADER_ELECTION_TIMERS(X)               \
    X(DLAB_LEADER_ELECTION_TIMER_OUTCOME, "outcome") \
    X(DLAB_LEADER_ELECTION_TIMER_RENEWAL, "renewal") \
    X(DLAB_LEADER_ELECTION_TIMER_LEASE, "lease end") \
    X(DLAB_LEADER_ELECTION_TIMER_RETRY, "retry")     \
    X(DLAB_LEADER_ELECTION_TIMER_EXPIRY, "expiry")
/* What the failure detector tells a node; b: it starts an election. */
#define DLAB_LEADER_ELECTION_REQUESTS(X)                          \
    X(DLAB_LEADER_ELECTION_REQUEST_SUSPECT, "to suspect", "node") \
    X(DLAB_LEADER_ELECTION_REQUEST_TRUST, "to trust", "node")     \
    X(DLAB_LEADER_ELECTION_REQUEST_BEGIN, "to begin")
#define DLAB_LEADER_ELECTION_APPLIES(X)                \
    X(DLAB_LEADER_ELECTION_APPLY_LEADS, "leads", "id") \
    X(DLAB_LEADER_ELECTION_APPLY_STOPS, "stops leading", "id")
#define DLAB_LEADER_ELECTION_STATES(X)                     \
    X(DLAB_LEADER_ELECTION_STATE_IDLE, "knows no leader")  \
    X(DLAB_LEADER_ELECTION_STATE_FOLLOWS, "follows", "id") \
    X(DLAB_LEADER_ELECTION_STATE_ELECTING, "electing")     \
    X(DLAB_LEADER_ELECTION_STATE_LEADS, "leads", "id")     \
    X(DLAB_LEADER_ELECTION_STATE_FREE, "free")             \
    X(DLAB_LEADER_ELECTION_STATE_HELD, "held", "by")
#define DLAB_LEADER_ELECTION_INVARIANTS(X) X(DLAB_LEADER_ELECTION_INVARIANT_ONE_LEADER, "one_leader")

enum { DLAB_LEADER_ELECTION_ALGORITHMS(DLAB_CODE) };
enum { DLAB_LEADER_ELECTION_ROLES(DLAB_CODE) };
enum { DLAB_LEADER_ELECTION_MESSAGES(DLAB_CODE) DLAB_LEADER_ELECTION_MESSAGE_COUNT };
enum { DLAB_LEADER_ELECTION_TIMERS(DLAB_CODE) DLAB_LEADER_ELECTION_TIMER_COUNT };
enum { DLAB_LEADER_ELECTION_REQUESTS(DLAB_CODE) };
enum { DLAB_LEADER_ELECTION_APPLIES(DLAB_CODE) };
enum { DLAB_LEADER_ELECTION_STATES(DLAB_CODE) };
enum { DLAB_LEADER_ELECTION_INVARIANTS(DLAB_CODE) };

/* What a message is counted as. */
enum {
    DLAB_LEADER_ELECTION_ELECTS,
    DLAB_LEADER_ELECTION_ANNOUNCES,
    DLAB_LEADER_ELECTION_RENEWS,
    DLAB_LEADER_ELECTION_PURPOSES
};

enum { DLAB_LEADER_ELECTION_NODES_MAX = 512 };

/* Parameters of the algorithms, as a model holds them: DLAB_GROUP(params, election,
 * dlab_leader_election_fields). The core reads them from this very struct. */
typedef struct dlab_leader_election_params {
    int32_t algorithm;
    double timeout, ttl, renew; /* s */
    double lease_margin;
} dlab_leader_election_params;
extern const dlab_field dlab_leader_election_fields[];

/* Rules across them: for the check() of a model. */
int dlab_leader_election_params_check(const dlab_leader_election_params *p, dlab_error *err);

/* One election, read-only during a run. */
typedef struct dlab_leader_election {
    dlab_leader_election_params p;
    uint32_t nodes;                    /* without the store, which is the node behind them */
    bool cold;                         /* nobody leads at the start; else the highest id does */
    bool drops_own_id, forgets_margin; /* planted bugs */
    const uint16_t *ids;               /* of each node */
    const uint16_t *owners;            /* [id]: the node */
    /* From dlab_leader_election_set_times; held: how long a holder leads after it asked, on its clock. */
    int64_t timeout_ns, ttl_ns, renew_ns, held_ns;
} dlab_leader_election;
void dlab_leader_election_set_times(dlab_leader_election *e);

/* State of a node. */
typedef struct dlab_leader_election_node {
    uint32_t leader; /* the id it follows, 0: it knows none */
    uint32_t leads, electing;
    uint32_t candidate; /* its own id is in the race */
    uint32_t answered;  /* bully: somebody better is there */
    uint32_t phase, replies;
    int64_t asked; /* local time at which it asked for the lease it holds */
    unsigned char suspects[];
} dlab_leader_election_node;

/* State of the store. */
typedef struct dlab_leader_election_store {
    uint32_t holder;  /* node + 1; 0: nobody */
    uint32_t renewed; /* the holder has renewed, so it has heard that it holds */
    uint32_t waiting;
    int64_t until; /* local time */
    uint16_t queue[];
} dlab_leader_election_store;

extern const dlab_trace_schema dlab_leader_election_schema;

/* What a kind of message is counted as. */
int dlab_leader_election_purpose(unsigned kind);

/* Has it a store behind its nodes? */
static inline bool dlab_leader_election_has_store(const dlab_leader_election *e)
{
    return e->p.algorithm == DLAB_LEADER_ELECTION_LEASE || e->p.algorithm == DLAB_LEADER_ELECTION_LOCK;
}

/* The core of these numbers; both must outlive the run. A driver that watches what is sent may put its own
 * step and config in place, and call dlab_election_step. */
dlab_core dlab_leader_election_core(const dlab_leader_election *e);
void dlab_leader_election_step(const dlab_leader_election *e, uint32_t node, void *state,
                               const dlab_input *in, dlab_outputs *out);

/* Parts of it: by algorithm, and what they share. */
typedef struct dlab_leader_election_step_context { /* one step of one node */
    const dlab_leader_election *e;
    dlab_leader_election_node *v;
    uint32_t node, id;
    dlab_outputs *out;
} dlab_leader_election_step_context;

void dlab_leader_election_lead(const dlab_leader_election_step_context *t);
void dlab_leader_election_stop(const dlab_leader_election_step_context *t);
void dlab_leader_election_follow(const dlab_leader_election_step_context *t, uint32_t id);

void dlab_leader_election_bully_begin(const dlab_leader_election_step_context *t);
void dlab_leader_election_bully_hear(const dlab_leader_election_step_context *t, const dlab_message *m);
void dlab_leader_election_bully_timeout(const dlab_leader_election_step_context *t);
void dlab_leader_election_ring_begin(const dlab_leader_election_step_context *t);
void dlab_leader_election_ring_hear(const dlab_leader_election_step_context *t, const dlab_message *m);
void dlab_leader_election_ask(const dlab_leader_election_step_context *t, int64_t now);
void dlab_leader_election_hold(const dlab_leader_election_step_context *t, int64_t asked, int64_t now);
void dlab_leader_election_hear_store(const dlab_leader_election_step_context *t, const dlab_message *m,
                                     int64_t now);
void dlab_leader_election_store_timer(const dlab_leader_election_step_context *t, uint32_t timer,
                                      int64_t now);
void dlab_leader_election_store_step(const dlab_leader_election *e, dlab_leader_election_store *s,
                                     const dlab_input *in, dlab_outputs *out);

#endif
