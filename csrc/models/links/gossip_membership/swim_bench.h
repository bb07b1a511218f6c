/* The membership service in a search. A swim_state is a compact state without pointers or times. A bench
 * expands it into a dlab_swim, so that the simulation's own handlers can take one step from it. */
#ifndef DISTLAB_LINKS_GOSSIP_MEMBERSHIP_SWIM_BENCH_H
#define DISTLAB_LINKS_GOSSIP_MEMBERSHIP_SWIM_BENCH_H
#include "models/links/gossip_membership/swim_internal.h"

enum {
    SWIM_NODES = DLAB_SWIM_SEARCHED_MAX,
    SWIM_UPDATES = SWIM_NODES + 1, /* in a message: one for each member, and a ping repeats a suspicion */
    SWIM_FLIGHT = 32,              /* messages that a state has space for */
    SWIM_CLAIM_BITS = 6,
    SWIM_DRAWS = 12, /* random draws in one step that have more than one possible result */
    SWIM_NACK_TIMER = DLAB_SWIM_MESSAGE_QUESTION + 1
};

typedef struct swim_update {
    uint8_t member, claim, from, sent;
} swim_update;

/* A message in flight. A helper's nack timer is stored as a message of kind SWIM_NACK_TIMER to the helper. */
typedef struct swim_message {
    uint8_t kind, to, from, about, origin, ticket, count, unused;
    struct {
        uint8_t member_and_claim, from;
    } update[SWIM_UPDATES];
} swim_message;

typedef struct swim_member {
    uint8_t down, incarnation, awareness;
    uint8_t timers; /* bit k: an event of kind k is scheduled */
    uint8_t waiting, target, ticket, asked, nacks;
    uint8_t start, stride, place; /* stride 0: its order of probes is chosen at its first probe */
    uint8_t view[SWIM_NODES];
    uint8_t suspected[SWIM_NODES]; /* by member: the claim whose suspicion timer runs; 0: none */
    uint8_t witnesses[SWIM_NODES]; /* Lifeguard: a bit for each node that shares this suspicion */
    uint8_t updates_count;
    swim_update update[SWIM_NODES];
} swim_member;

/* What no longer matters is zero, and messages are sorted, so that equal states have equal bytes. */
typedef struct swim_state {
    uint8_t operations, timeouts, crashes, duplicates; /* counts so far */
    uint8_t broken;                                    /* 1 + an invariant of claims.h */
    uint8_t flying;
    swim_member members[SWIM_NODES];
    swim_message flight[SWIM_FLIGHT];
} swim_state;

static inline size_t swim_state_length(const swim_state *s)
{
    return offsetof(swim_state, flight) + s->flying * sizeof *s->flight;
}

/* The choices for the random draws of one step. They are enumerated like the digits of a counter. */
typedef struct swim_draws {
    uint32_t count;
    uint8_t digit[SWIM_DRAWS], limit[SWIM_DRAWS];
} swim_draws;

/* It holds pointers to itself, so it must not be moved. */
typedef struct dlab_swim_bench {
    dlab_swim swim;
    swim_state state; /* during a step, this still holds the messages and timers */
    swim_draws draws;
    bool fixed_draws; /* every draw has its first result */
    bool crowded;     /* a message was dropped because in_flight others were in flight */
    uint32_t in_flight;
    uint32_t contacted; /* the nodes that this step has chosen at random, a bit for each */
    dlab_ctx ctx;
    dlab_swim_metrics metrics;
    dlab_swim_node nodes[SWIM_NODES];
    bool running[SWIM_NODES];
    uint32_t dead_to[SWIM_NODES], disputed[SWIM_NODES];
    dlab_swim_update update[SWIM_NODES][SWIM_NODES];
    dlab_opinion_block blocks[SWIM_NODES], *rows[SWIM_NODES], **differ[SWIM_NODES];
    dlab_swim_message messages[2]; /* one that has arrived, and one that is sent */
    dlab_suspicion_record records[2 * SWIM_NODES * SWIM_NODES];
} dlab_swim_bench;

/* Prepare the bench for a service that dlab_swim_of has described. */
void dlab_swim_bench_open(dlab_swim_bench *b, const dlab_swim *service, uint32_t in_flight);

/* Expand a state into the bench's dlab_swim. */
void dlab_swim_bench_load(dlab_swim_bench *b, const swim_state *state);

/* The event at which message i of the state arrives. The message leaves the state unless `copy_stays`. */
dlab_event dlab_swim_bench_deliver(dlab_swim_bench *b, uint32_t i, bool copy_stays);

/* Update b->state after a step. Returns false if an incarnation is too large for a state. */
bool dlab_swim_bench_save(dlab_swim_bench *b);

#endif
