/* What the files of the membership service share. */
#ifndef DISTLAB_LINKS_GOSSIP_MEMBERSHIP_SWIM_INTERNAL_H
#define DISTLAB_LINKS_GOSSIP_MEMBERSHIP_SWIM_INTERNAL_H
#include <distlab/scheduler.h>

#include "components/detector/trouble.h"
#include "models/links/gossip_membership/opinions.h"
#include "models/links/gossip_membership/swim.h"

enum {
    DLAB_SWIM_UPDATES_IN_MESSAGE = 16, /* about what fits into a packet of 1400 bytes */
    DLAB_SWIM_UPDATE_QUEUE_MAX = 512,  /* a node forgets what it has sent most often if it has more */
    DLAB_WITNESSES_MAX = 3,            /* that make a suspicion end soonest: K of the Lifeguard paper */
    DLAB_AWARENESS_MAX = 7             /* a node that doubts itself probes up to eight times less often */
};

/* A piece of news: a claim about a member, and who claims it. */
typedef struct dlab_swim_update {
    uint32_t member;
    dlab_claim claim;
    uint32_t from, sent;
} dlab_swim_update;

/* X(CODE, what it says) */
#define SWIM_MESSAGE_SWIM_MESSAGES(X)                      \
    X(PING, "are you there?")                              \
    X(ACK, "I am")                                         \
    X(ASK, "please ping somebody for me")                  \
    X(NACK, "I have heard nothing from it, but I am here") \
    X(GOSSIP, "my updates")                                \
    X(QUESTION, "my updates, if this is push_pull, and a request for yours")
enum {
#define X(code, text) DLAB_SWIM_MESSAGE_##code,
    SWIM_MESSAGE_SWIM_MESSAGES(X)
#undef X
};

typedef struct dlab_swim_message_kind {
    struct dlab_swim_message_kind *next;
    uint32_t kind, from, about; /* about: whom to ping */
    uint32_t origin, ticket;    /* the probe that it belongs to, and whose it is */
    uint32_t count;
    dlab_swim_update update[DLAB_SWIM_UPDATES_IN_MESSAGE];
} dlab_swim_message_kind;

typedef struct dlab_swim_node {
    uint32_t incarnation, restarts; /* life: events of an earlier one are void */
    uint32_t awareness;             /* Lifeguard: how much it doubts itself */
    uint32_t dead;                  /* members that it holds dead */
    uint32_t target, ticket, asked, nacks;
    bool waiting;                  /* for an answer of the target */
    bool gossips;                  /* its next round of gossip is planned */
    bool detected;                 /* after a crash: somebody has declared it dead */
    bool agreed;                   /* ... and all have heard it */
    bool probed;                   /* ... and somebody has probed it */
    uint32_t start, stride, place; /* its order of probes */
    uint32_t updates_count, updates_capacity;
    int32_t slow; /* index of its trouble; -1: it is never slow */
    dlab_swim_update *update;
    int64_t since;      /* it runs, or does not, since then */
    int64_t phase;      /* of its gossip */
    int64_t last_tick;  /* of its gossip */
    dlab_claim accused; /* the last claim by which a live member was declared dead */
    dlab_rng choices, chances;
} dlab_swim_node;

/* A suspicion that others may confirm (Lifeguard). */
typedef struct dlab_suspicion_record {
    uint64_t key; /* observer and member; 0: free */
    dlab_claim claim;
    uint32_t confirmations;
    uint32_t witnesses[DLAB_WITNESSES_MAX + 1];
    int64_t begun;
    dlab_handle timer;
} dlab_suspicion_record;

/* Sums over members of how many nodes hold them dead: [0] crashed members, [1] running ones. */
typedef struct dlab_view_sums {
    double once[2], squared[2];
} dlab_view_sums;

typedef struct dlab_swim {
    struct dlab_swim_bench *bench; /* of a search, which takes the place of time and chance; else NULL */
    const dlab_gossip_params *p;
    dlab_swim_metrics *m;
    dlab_ctx *ctx;
    dlab_scheduler scheduler;
    dlab_opinions views;
    dlab_swim_node *nodes;
    bool *running;
    uint32_t *dead_to; /* how many running nodes hold this member dead */
    uint32_t count, up, border, send_limit, witnesses;
    uint32_t carriers; /* nodes with news */
    bool cut;
    int64_t begin, end, interval, timeout, hop, period, suspicion;
    dlab_swim_message_kind *free_messages;
    dlab_trouble *troubles;
    dlab_sampler restart;
    dlab_rng fate;
    dlab_suspicion_record *records;
    size_t record_count, record_capacity;
    dlab_view_sums sums;
    int64_t summed; /* metrics of views are complete up to then */
    double messages, node_seconds;
    int table;
} dlab_swim;

#define DLAB_SWIM_EVENTS(X)                               \
    X(PROBE, "a node probes the next one")                \
    X(TIMEOUT, "it has waited long enough for an answer") \
    X(NACK, "a helper has heard nothing")                 \
    X(MESSAGE, "a message arrives")                       \
    X(GOSSIP, "a node's round of gossip")                 \
    X(SUSPECTED, "a node has suspected another too long") \
    X(SYNC, "a node exchanges its list with another")     \
    X(REJOIN, "a node tries to reach a dead one")         \
    X(CRASH, "a node crashes for good")                   \
    X(CHURN, "a node crashes for a while")                \
    X(RESTART, "it starts again")                         \
    X(CUT, "the network is partitioned")                  \
    X(HEAL, "the partition ends")                         \
    X(SERIES, "the views are recorded")
enum {
#define X(code, text) DLAB_SWIM_##code,
    DLAB_SWIM_EVENTS(X)
#undef X
};

/* Is this result of a draw among those that the node can use? */
typedef bool dlab_swim_suits(dlab_swim *s, uint32_t node, uint32_t drawn, uint32_t arg);

/* swim_bench.c: what a search does instead of planning an event, and instead of drawing a number */
void dlab_swim_bench_plan(dlab_swim *s, const dlab_event *event);
uint32_t dlab_swim_bench_draw(dlab_swim *s, uint32_t node, uint32_t n, dlab_swim_suits *suits, uint32_t arg);

/* Plan an event; a and b are its own. */
static inline int dlab_swim_plan(dlab_swim *s, int64_t at, uint32_t kind, uint32_t node, uint64_t a,
                                 uint64_t b)
{
    const dlab_event event = { .time = at, .kind = kind, .node = node, .a = a, .b = b };
    if (__builtin_expect(s->bench == NULL, 1))
        return dlab_schedule(&s->scheduler, &event, 1).word != 0 ? DLAB_OK : s->ctx->err.code;
    dlab_swim_bench_plan(s, &event);
    return DLAB_OK;
}

/* A node draws numbers below n until one suits it; suits may be NULL. A search tries each that does. */
static inline uint32_t dlab_swim_draw(dlab_swim *s, uint32_t node, uint32_t n, dlab_swim_suits *suits,
                                      uint32_t arg)
{
    if (__builtin_expect(s->bench != NULL, 0)) return dlab_swim_bench_draw(s, node, n, suits, arg);
    for (;;) {
        const uint32_t drawn = (uint32_t)dlab_rng_below(&s->nodes[node].choices, n);
        if (suits == NULL || suits(s, node, drawn, arg)) return drawn;
    }
}

/* May a packet of one get to the other? */
static inline bool dlab_swim_connected(const dlab_swim *s, uint32_t a, uint32_t b)
{
    return !s->cut || (a < s->border) == (b < s->border);
}

/* swim.c: open the service, take the next event (false: the run ends, maybe with an error) */
int dlab_swim_open(dlab_swim *s, const dlab_gossip_params *p, dlab_swim_metrics *m, int table, dlab_ctx *ctx);
bool dlab_swim_next(dlab_swim *s);
void dlab_swim_close(dlab_swim *s);

/* Hand an event to its handler. */
int dlab_swim_take(dlab_swim *s, const dlab_event *event);

/* The constants of the service, without nodes and events. */
dlab_swim dlab_swim_of(const dlab_gossip_params *p);

/* A node begins to probe. */
int dlab_swim_start(dlab_swim *s, uint32_t node);

/* swim_updates.c: what a node makes of what it hears */
int dlab_swim_hear(dlab_swim *s, uint32_t node, const dlab_swim_update *update);
int dlab_swim_suspected(dlab_swim *s, const dlab_event *event); /* for too long */
void dlab_swim_take_updates(dlab_swim *s, uint32_t node, dlab_swim_message_kind *message);
int dlab_swim_queue_updates(dlab_swim *s, uint32_t node, const dlab_swim_update *update);
void dlab_swim_drop_updates(dlab_swim *s, uint32_t node);
void dlab_swim_close_records(dlab_swim *s);
int dlab_swim_monitor_suspect(dlab_swim *s, uint32_t node, const dlab_swim_update *update);
/* The record of a suspicion, or the free place where it belongs; *key is its key. */
dlab_suspicion_record *dlab_swim_record(const dlab_swim *s, uint32_t node, uint32_t member, uint64_t *key);

/* swim_messages.c: probes and gossip */
dlab_swim_message_kind *dlab_swim_write(dlab_swim *s, uint32_t from,
                                        uint32_t kind); /* NULL with the error set */
int dlab_swim_send(dlab_swim *s, dlab_swim_message_kind *message, uint32_t to);
int dlab_swim_probe(dlab_swim *s, const dlab_event *event);
int dlab_swim_timeout(dlab_swim *s, const dlab_event *event);
int dlab_swim_nack(dlab_swim *s, const dlab_event *event);
int dlab_swim_message(dlab_swim *s, const dlab_event *event);
int dlab_swim_gossip(dlab_swim *s, const dlab_event *event);
int dlab_swim_wake_gossip(dlab_swim *s, uint32_t node); /* this node has news now */
int dlab_swim_plan_gossip(dlab_swim *s, uint32_t node);
void dlab_swim_count_questions(dlab_swim *s, uint32_t node); /* those not simulated up to now */
uint32_t dlab_swim_other(dlab_swim *s, uint32_t node,
                         uint32_t but);                  /* one it does not hold dead; UINT32_MAX: none */
void dlab_swim_enter_order(dlab_swim *s, uint32_t node); /* at any place of any order of probes */

/* swim_membership.c: crashes, restarts and exchanges of whole lists */
int dlab_swim_sync(dlab_swim *s, const dlab_event *event);
int dlab_swim_rejoin(dlab_swim *s, const dlab_event *event);
int dlab_swim_crash(dlab_swim *s, const dlab_event *event);
int dlab_swim_restart(dlab_swim *s, const dlab_event *event);
int dlab_swim_stop(dlab_swim *s, uint32_t node);
int dlab_swim_come_back(dlab_swim *s, uint32_t node, uint32_t seed); /* UINT32_MAX: it reaches nobody */

/* swim_monitor.c: what is measured */
void dlab_swim_sum_views(dlab_swim *s);                           /* call it before any view changes */
void dlab_swim_count_dead(dlab_swim *s, uint32_t member, int by); /* so many more nodes hold it dead */
void dlab_swim_note_agreement(dlab_swim *s, uint32_t member);     /* if all hold a crashed member dead */
void dlab_swim_move_member(dlab_swim *s, uint32_t member, bool running);
void dlab_swim_declared(dlab_swim *s, uint32_t node, uint32_t member, dlab_claim claim);
int dlab_swim_series(dlab_swim *s, const dlab_event *event);

#endif
