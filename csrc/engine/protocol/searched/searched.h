/* Hosted nodes as a machine for the explorer. The scope means what it means in cluster.h: any message may
 * arrive next, late or never, any timer may fire, and faults have budgets. The setup's `links` restrict that.
 *
 * The host identifies a server's state by a number, its incarnation, which stands for memory, disk and
 * timers. The host is asked once for each different incarnation and input, and answers with every outcome
 * that the step can have; coins choose among them. Choices are named by content, so a schedule means the same
 * in every search.
 *
 * Any client may send any request of the workload's alphabet to its node. A client that still waits for a
 * reply may give up and send the next request, which uses one of the scope's timeouts. A workload without an
 * alphabet has a script for each client. Requests and replies travel in no time. This hides no violation,
 * because an acceptable history stays acceptable if its operations take longer.
 *
 * Every history is checked. If the workload has final reads, every state is also checked by letting the
 * cluster settle and then making those reads. To settle means that messages in flight are lost, or arrive if
 * their link is reliable, faults end, and all timers fire a few times while every new message arrives.
 *
 * Nodes are numbered as in hosted.h: servers, clients, services. One thread at a time uses a
 * dlab_searched. */
#ifndef DISTLAB_PROTOCOL_SEARCHED_SEARCHED_H
#define DISTLAB_PROTOCOL_SEARCHED_SEARCHED_H
#include <distlab/search.h>

#include "engine/sim/assumptions.h"

#include "engine/protocol/workloads/cited_calls.h"

enum {
    DLAB_SEARCHED_SERVERS_MAX = 16,
    DLAB_SEARCHED_CLIENTS_MAX = 32,
    DLAB_SEARCHED_TYPES_MAX = 8,   /* most request types in an alphabet */
    DLAB_SEARCHED_TIMERS_MAX = 64, /* most timers that run at one server */
    /* Most outcomes of one step; choosing among them takes a coin for each. */
    DLAB_SEARCHED_OUTCOMES_MAX = 60,
    DLAB_SEARCHED_BODY_MAX = 1 << 19,  /* bytes */
    DLAB_SEARCHED_INVARIANTS_MAX = 200 /* most invariants of the host */
};

/* The kinds of events. The first five are the inputs of a server. */
#define DLAB_SEARCHED_EVENTS(X) \
    X(START, "start")           \
    X(RESTART, "restart")       \
    X(MESSAGE, "deliver")       \
    X(TIMER, "fire")            \
    X(CRASH, "crash")           \
    X(SEND, "send")             \
    X(COPY, "duplicate")        \
    X(LOST, "drop")             \
    X(CUT, "isolate")           \
    X(DEAF, "one_way")          \
    X(HEAL, "heal")             \
    X(CHOICE, "choice")         \
    X(SETTLE, "settle")         \
    X(GIVE_UP, "give_up")
enum {
#define X(code, name) DLAB_SEARCHED_##code,
    DLAB_SEARCHED_EVENTS(X)
#undef X
};

/* What is assumed of a link. That of a node to itself is always reliable and lossless, and has no copies. */
enum {
    DLAB_SEARCHED_ORDERED = 1,  /* only its oldest message can arrive */
    DLAB_SEARCHED_RELIABLE = 2, /* it loses messages only in a partition, or while their receiver is down */
    DLAB_SEARCHED_LOSSLESS = 4  /* a partition only holds them back */
};

typedef struct dlab_searched dlab_searched;

typedef struct dlab_searched_event {
    uint32_t kind;
    uint32_t from, to; /* sender and receiver of a message; for other events, both are the node */
    /* In an input of the host's `step`, this is the server's incarnation, or 0 at the start. In an event from
     * dlab_searched_tell, it is the outcome's tag, or 0. */
    uint32_t number;
    const char *text; /* the body, or the timer's name; valid until dlab_searched_close */
    size_t length;
    int64_t time; /* ns, set by dlab_searched_tell; a step takes a millisecond */
} dlab_searched_event;

typedef struct dlab_searched_outcome {
    /* Numbers that identify the server's state after the step, and the part of that state that invariants
     * see. */
    uint32_t incarnation, view;
    uint32_t tag;       /* returned in the events of dlab_searched_tell */
    bool down;          /* the server is down, which uses up a crash; such outcomes come last */
    bool raised;        /* the handler has failed, which violates the invariant "no_exception" */
    size_t bytes;       /* host memory that this outcome takes, charged to the budget */
    bool is_recovering; /* the server shows DLAB_RECOVERING */
} dlab_searched_outcome;

/* The host's callbacks. If one returns nonzero, the search ends and the host is not called again. The host
 * must remember the reason itself. */
typedef struct dlab_searched_host {
    void *arg;
    /* Run one step and report each of its possible outcomes: call dlab_searched_send and dlab_searched_timer
     * as needed, then dlab_searched_end. */
    int (*step)(void *arg, dlab_searched *s, const dlab_searched_event *input);
    /* Check the servers' views. Set *broken to an index of `invariants`, or leave it at -1 if all hold. */
    int (*check)(void *arg, const uint32_t *views, uint32_t servers, int *broken);
    const char *const *invariants; /* ended by NULL */
} dlab_searched_host;

/* The settings of a search. The strings must live as long as the dlab_searched. */
typedef struct dlab_searched_setup {
    dlab_searched_host host;
    uint32_t servers, clients;
    const char *workload, *options; /* NULL: none */
    uint32_t settle;                /* times that all timers fire before final reads; 0: no final reads */
    /* Final reads follow exactly this many operations, all answered. With -1 they follow any operation. */
    int32_t needed;
    dlab_assumptions assumptions;
    const unsigned char *links; /* flags for each sender and receiver, [from][to] */
    size_t link_count;
} dlab_searched_setup;

/* Open a machine with the scope, options and memory of `search`. Close *searched even if this fails. */
int dlab_searched_open(dlab_searched **searched, const dlab_searched_setup *setup,
                       const dlab_schedule_search *search, dlab_error *err);
void dlab_searched_close(dlab_searched *searched);

/* Call this before dlab_search_schedules. */
void dlab_searched_prepare(dlab_searched *searched, dlab_schedule_search *search);
/* Call this after dlab_search_schedules. If the host has ended the search, `found` holds what is known. */
int dlab_searched_conclude(dlab_searched *searched, dlab_schedule_search *search, dlab_error *err);

/* Describe in words what a service's random choice (coin) has decided; NULL for any other choice. */
const char *dlab_searched_coin(dlab_choice choice);

/* For the host's step: the server sends a message, in canonical form. */
int dlab_searched_send(dlab_searched *searched, uint32_t to, const char *body, size_t length);
/* For the host's step: declare that this timer is running after the step. */
int dlab_searched_timer(dlab_searched *searched, const char *name, size_t length);
/* For the host's step: end one outcome. */
int dlab_searched_end(dlab_searched *searched, const dlab_searched_outcome *outcome);

/* Append all events of a schedule, as rows of dlab_searched_event. A CHOICE event precedes each action. */
int dlab_searched_tell(dlab_searched *searched, const dlab_choice *schedule, size_t count,
                       dlab_buffer *events, dlab_memory *memory, dlab_error *err);

/* Which servers a type of request has reached. Bit i of `sent` is set if some schedule sent such a request to
 * server i, and bit i of `succeeded` if one succeeded there. */
typedef struct dlab_searched_reach {
    uint32_t sent, succeeded;
} dlab_searched_reach;

/* What clients could ask, and what they have asked. */
typedef struct dlab_searched_requests {
    const char *words;          /* completes "A request is ..."; NULL: clients follow scripts */
    const char *const *types;   /* ends with NULL; or NULL */
    const char *const *options; /* the workload's options that the search respects; ends with NULL; or NULL */
    uint32_t keys_max;          /* the most keys that any search can use */
    uint32_t most, answered;    /* most requests in one schedule; most replies in one schedule */
    dlab_searched_reach by_type[DLAB_SEARCHED_TYPES_MAX];
    /* Sets of servers. `final`: those that got final reads. `unchecked`: those that served none of them in
     * some schedule. */
    uint32_t final, unchecked;
} dlab_searched_requests;

typedef struct dlab_searched_report {
    uint64_t steps;  /* number of steps that servers have taken */
    bool crowded;    /* messages were lost at the scope's limit `in_flight` */
    bool settles;    /* final reads are checked */
    const char *why; /* the workload's explanation for the schedule of the last dlab_searched_tell, or "" */
    dlab_cited_calls cited; /* the requests on which that explanation rests */
    dlab_searched_requests requests;
} dlab_searched_report;
dlab_searched_report dlab_searched_report_of(const dlab_searched *searched);

#endif
