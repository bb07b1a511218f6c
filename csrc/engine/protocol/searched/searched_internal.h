/* Shared by the files of the machine for hosted nodes. Everything of variable size is in the store, and is
 * referred to by its number there. */
#ifndef DISTLAB_PROTOCOL_SEARCHED_SEARCHED_INTERNAL_H
#define DISTLAB_PROTOCOL_SEARCHED_SEARCHED_INTERNAL_H
#include "engine/containers/rows.h"
#include "engine/explorer/visited.h"
#include "engine/protocol/cluster/store.h"
#include "engine/protocol/searched/searched.h"
#include "engine/protocol/stores/stores.h"
#include "engine/protocol/workloads/workload.h"

enum {
    SETUPS_MAX = 8,               /* most setup requests of one client */
    SCRIPT_MAX = SETUPS_MAX + 30, /* the setup, plus the most operations of a scope */
    OFFERS_MAX = 128,             /* most requests among which one client chooses */
    FLIGHT_MAX = 200,             /* the largest in_flight */
    INVARIANTS_MAX = DLAB_SEARCHED_INVARIANTS_MAX + 50,
    FIRST_STORE_COIN = DLAB_COIN_OWN + 1, /* DLAB_COIN_OWN itself chooses a step's outcome */
    STEP_NS = 1000000,
    DEAF = 32,
    ASKING = 64,   /* added to `cut` between the halves of a request */
    OVERFULL = 128 /* added to `cut` if a message neither fits in flight nor may be lost; the schedule ends */
};

/* Besides DLAB_CHOICE_REQUEST, a request may arrive twice (COPY), follow a timeout of the previous one
 * (GIVE_UP), or both. CHOICE_ASK is the first half of a request; see `halves`. */
enum {
    CHOICE_COPY = DLAB_CHOICE_PRIVATE,
    CHOICE_REQUEST_COPY,
    CHOICE_GIVE_UP,
    CHOICE_GIVE_UP_COPY,
    CHOICE_ASK
};

/* A message, or the name of a timer. */
typedef struct message {
    dlab_choice choice;  /* the action that delivers the message or fires the timer */
    int64_t in_reply_to; /* of a message to a client; 0: none */
    uint16_t from, to;
    uint32_t length;
    char text[];
} message;

/* A server as a search stores it: the host's numbers for its state and its view, and its `count` running
 * timers. */
typedef struct server {
    uint32_t incarnation, view;
    uint16_t down, is_recovering;
    uint32_t count;
    uint32_t timers[];
} server;

/* The effect of one outcome of a step. */
typedef struct effect {
    uint32_t after, tag, raised, count;
    uint32_t sends[];
} effect;
/* All possible outcomes of a step. The first `calm` of them involve no crash. */
typedef struct effects {
    uint32_t count, calm;
    uint32_t at[DLAB_SEARCHED_OUTCOMES_MAX];
} effects;

/* One event of the clients' history, which is a list linked from the last event. */
typedef struct past {
    uint32_t before, message; /* the previous event; the message, or 0 if the client gave up */
    uint32_t client;
    uint16_t phase, is_copied;
} past;

/* A run of the workload, with the history that has been replayed into it. */
typedef struct replayed_run {
    dlab_workload_run workload_run;
    uint32_t past;
    size_t count; /* number of events replayed so far */
} replayed_run;

/* A state. Its length covers only the existing servers and the messages in flight, which are sorted by
 * name, or on an ordered link by age. */
typedef struct world {
    uint8_t timeouts, operations, crashes, duplicates, partitions; /* remaining budgets */
    /* the isolated server + 1; plus DEAF if it can still send */
    uint8_t cut;
    uint8_t started, messages;
    /* Settling depends only on the members from here up to the messages. */
    uint32_t raised, past;
    uint32_t services[DLAB_STORE_COUNT];
    uint32_t waiting; /* bit i: client i has an open call */
    /* The store numbers of the servers, then a byte for each client that counts its requests, then the
     * messages in flight. */
    uint32_t numbers[];
} world;

struct dlab_searched {
    dlab_machine machine;
    dlab_model model; /* through which the search finds the machine */
    dlab_searched_setup setup;
    dlab_scope scope;
    const dlab_node_workload *workload;
    const dlab_workload_run_alphabet *alphabet; /* NULL: clients follow scripts */
    const dlab_choice *replay;                  /* the schedule that was given; NULL: none */
    size_t replay_count;
    bool prunes; /* steps without effect are not offered */
    /* If true, a request takes two steps: deciding to send one, and choosing which. Without this, a strategy
     * that draws from all enabled actions would use up its budget of operations early in the schedule. */
    bool halves;
    const char *invariant_names[INVARIANTS_MAX + 1]; /* the host's, no_exception, the workload's */
    int invariants;                                  /* number of the host's invariants */
    /* Node number of the first service; number of all nodes. */
    uint32_t services, nodes;
    uint32_t messages_at; /* index of the first message in a state's `numbers` */
    uint32_t scripts[DLAB_SEARCHED_CLIENTS_MAX][SCRIPT_MAX + 1], setups[DLAB_SEARCHED_CLIENTS_MAX];
    dlab_store store;
    dlab_stores stores;
    dlab_error err; /* the first error; no new step is run after it */
    bool host_failed;
    dlab_host monitor; /* stops the explorer at an error, or when the caller does */
    const dlab_host *caller;
    dlab_reader reader;
    dlab_json_out out;
    dlab_buffer piece;                       /* bytes that are being assembled for the store */
    DLAB_TYPED_ROWS(uint32_t) sends, timers; /* what the host has reported for the current outcome */
    effects given;
    uint32_t acting;
    /* `settling`: sent messages go to `queue`. `varied`: some step had several outcomes. */
    bool settling, varied;
    uint32_t round;
    DLAB_TYPED_ROWS(uint32_t) queue;
    dlab_buffer *told; /* receives the events during dlab_searched_tell; otherwise NULL */
    dlab_memory *told_memory;
    int64_t now;                    /* the time of the next event in `told` */
    DLAB_TYPED_ROWS(int64_t) times; /* the time in `told` of each event of the clients' history */
    dlab_searched_report report;
    char why[DLAB_WORKLOAD_WHY], words[DLAB_WORKLOAD_WHY];
    /* The alphabet's request types that the mix includes; ends with NULL. */
    const char *types[DLAB_SEARCHED_TYPES_MAX + 1];
};

static inline dlab_searched *searched_of(const dlab_machine *machine)
{
    return (dlab_searched *)(uintptr_t)machine->config;
}
static inline const message *message_at(const dlab_searched *searched, uint32_t number)
{
    return dlab_store_at(&searched->store, number);
}
static inline const server *server_of(const dlab_searched *searched, const world *current, uint32_t node)
{
    return dlab_store_at(&searched->store, current->numbers[node]);
}
static inline uint8_t *requests_made(const dlab_searched *searched, const world *current)
{
    return (uint8_t *)(uintptr_t)(current->numbers + searched->setup.servers);
}
static inline uint32_t *flight_of(const dlab_searched *searched, const world *current)
{
    return (uint32_t *)(uintptr_t)(current->numbers + searched->messages_at);
}

static inline bool is_down(const dlab_searched *searched, const world *current, uint32_t node)
{
    return node < searched->setup.servers && server_of(searched, current, node)->down != 0;
}
static inline bool link_is(const dlab_searched *searched, const message *stored, unsigned flag)
{
    const unsigned of_own = stored->from == stored->to ? DLAB_SEARCHED_RELIABLE | DLAB_SEARCHED_LOSSLESS : 0;
    return ((searched->setup.links[stored->from * searched->nodes + stored->to] | of_own) & flag) != 0;
}
/* Does it matter whether this message is lost or only never arrives? It does if the message blocks its link,
 * or would arrive when the cluster settles. */
static inline bool is_awaited(const dlab_searched *searched, const message *stored)
{
    return link_is(searched, stored, DLAB_SEARCHED_ORDERED) ||
           (searched->report.settles && link_is(searched, stored, DLAB_SEARCHED_RELIABLE));
}
/* The key by which messages in flight are sorted. All those of an ordered link have the same. */
static inline uint64_t flight_key(const dlab_searched *searched, uint32_t number)
{
    const message *stored = message_at(searched, number);
    return link_is(searched, stored, DLAB_SEARCHED_ORDERED) ? (uint64_t)stored->from << 16 | stored->to
                                                            : stored->choice;
}
static inline bool is_call(const dlab_searched *searched, const past *history)
{
    return history->message != 0 && message_at(searched, history->message)->to < searched->setup.servers;
}
static inline bool is_waiting(const world *current, uint32_t client)
{
    return (current->waiting >> client & 1) != 0;
}
static inline bool sets_up(const dlab_searched *searched, const world *current, uint32_t client)
{
    return requests_made(searched, current)[client] < searched->setups[client];
}

/* The kinds of results that the store memoizes; key_of makes their keys. */
enum { ASK_MESSAGE = 1, ASK_EFFECTS, ASK_INVARIANTS, ASK_PAST, ASK_SETTLED, ASK_OFFERS, ASK_SEQUENTIAL };
static inline uint64_t key_of(unsigned question, uint64_t a, uint64_t b)
{
    const uint64_t words[] = { question, a, b };
    return dlab_fingerprint64(words, sizeof words);
}

/* After an error, the functions below set searched->err and return 0, NULL or the code.
 *
 * Intern bytes in the store (searched_steps.c). */
uint32_t dlab_searched_keep(dlab_searched *searched, const void *bytes, size_t size);
/* Memoize a value under a key. */
int dlab_searched_remember(dlab_searched *searched, uint64_t key, uint64_t value);
/* Intern a message or the name of a timer, and return its number. */
uint32_t dlab_searched_message(dlab_searched *searched, unsigned kind, uint32_t from, uint32_t to,
                               const char *text, size_t length);
/* The number of the message or timer that a choice names; 0: none. */
uint32_t dlab_searched_named(const dlab_searched *searched, dlab_choice choice);
/* Put a message in flight. There must be space for it. */
void dlab_searched_put_in_flight(const dlab_searched *searched, world *current, uint32_t number);
/* Append an event to searched->told, if that is set. */
void dlab_searched_record(dlab_searched *searched, unsigned kind, uint32_t node, uint32_t number,
                          uint32_t tag);
/* All outcomes of an input to a server. The host is asked unless they are memoized. */
const effects *dlab_searched_effects(dlab_searched *searched, const world *current, unsigned kind,
                                     uint32_t node, uint32_t number);
/* Give a node an input; `number` is its message, or 0. Without a chooser, no coin is tossed. */
int dlab_searched_run(dlab_searched *searched, world *current, unsigned kind, uint32_t node, uint32_t number,
                      dlab_chooser *chooser);

/* Fill in the clients' scripts (searched_requests.c). */
int dlab_searched_write_scripts(dlab_searched *searched);
/* Intern a body as the message of a client's request number `sequence`. */
uint32_t dlab_searched_request(dlab_searched *searched, uint32_t client, uint32_t sequence, const char *text,
                               size_t length);
/* The next message of a client's script, or 0 if it has none or cannot send. */
uint32_t dlab_searched_scripted(const dlab_searched *searched, const world *current, uint32_t client);
/* Write the enabled requests to `out`, and return their number. */
uint32_t dlab_searched_offer(dlab_searched *searched, const world *current, dlab_choice *out);
/* Add the calls of a run to the report. */
void dlab_searched_tally(dlab_searched *searched, const dlab_workload_run *run);

/* Open a run of the workload with an empty history. Close it even after an error (searched_clients.c). */
int dlab_searched_open_run(dlab_searched *searched, replayed_run *replayed);
/* Replay the clients' history into the run, up to the event with this number. */
int dlab_searched_catch_up(dlab_searched *searched, replayed_run *replayed, uint32_t number);
/* A client sends the request with this message number. */
int dlab_searched_ask(dlab_searched *searched, world *current, uint32_t client, int32_t phase,
                      uint32_t number, bool copy, dlab_chooser *chooser);
/* Restart a server and repeat its setup. */
int dlab_searched_restart(dlab_searched *searched, world *current, uint32_t node, dlab_chooser *chooser);
/* A client gets a message, or gives up if `number` is 0. */
int dlab_searched_receive(dlab_searched *searched, world *current, uint32_t client, uint32_t number);
/* The invariant that a state violates, or -1. */
int dlab_searched_check(dlab_searched *searched, const world *current);

/* searched_steps.c: do the budget and the assumptions let this server crash now? */
bool dlab_searched_may_crash(const dlab_searched *searched, const world *current, uint32_t node);

/* Does this action duplicate a message or a request? */
static inline bool is_duplication(dlab_choice action)
{
    const unsigned kind = dlab_choice_kind(action);
    return kind == CHOICE_COPY || kind == CHOICE_REQUEST_COPY || kind == CHOICE_GIVE_UP_COPY;
}

static inline bool gives_up(dlab_choice action)
{
    return dlab_choice_kind(action) == CHOICE_GIVE_UP || dlab_choice_kind(action) == CHOICE_GIVE_UP_COPY;
}

/* The number of the message or timer of an action, or 0 if it has none. */
static inline uint32_t message_of_action(const dlab_searched *searched, dlab_choice action)
{
    const unsigned kind = dlab_choice_kind(action);
    if (kind == CHOICE_ASK) return 0;
    if (kind == DLAB_CHOICE_TIMER) return dlab_searched_named(searched, action);
    if (kind != DLAB_CHOICE_DELIVER && kind != DLAB_CHOICE_DROP && kind != DLAB_CHOICE_REQUEST &&
        kind < CHOICE_COPY)
        return 0;
    return dlab_searched_named(searched, dlab_choice_of(DLAB_CHOICE_DELIVER, action));
}

/* Does the current partition block this message? With the flag DEAF, the isolated server can still send. */
static inline bool is_cut(const world *current, const message *stored)
{
    const uint32_t node = (current->cut & (DEAF - 1u)) - 1;
    return current->cut != 0 && stored->from != stored->to &&
           (stored->to == node || ((current->cut & DEAF) == 0 && stored->from == node));
}

/* Is the message at this place in flight the first of those that are equal, or that share an ordered link? */
static inline bool is_first(const dlab_searched *searched, const uint32_t *flight, uint32_t place)
{
    return place == 0 || flight_key(searched, flight[place]) != flight_key(searched, flight[place - 1]);
}

#endif
