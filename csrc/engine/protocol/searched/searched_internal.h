/* What the files of the machine for hosted nodes share. All that varies in size lies in the store, and is
 * known by its number there. */
#ifndef DISTLAB_PROTOCOL_SEARCHED_SEARCHED_INTERNAL_H
#define DISTLAB_PROTOCOL_SEARCHED_SEARCHED_INTERNAL_H
#include "engine/explorer/visited.h"
#include "engine/protocol/cluster/store.h"
#include "engine/protocol/searched/searched.h"
#include "engine/protocol/stores/stores.h"
#include "engine/protocol/workloads/workload.h"

enum {
    SETUPS_MAX = 8,               /* requests of one client before the operations */
    SCRIPT_MAX = SETUPS_MAX + 30, /* with the most operations of a scope */
    OFFERS_MAX = 128,             /* requests among which one client chooses */
    FLIGHT_MAX = 200,             /* the largest in_flight */
    INVARIANTS_MAX = DLAB_SEARCHED_INVARIANTS_MAX + 50,
    FIRST_STORE_COIN = DLAB_COIN_OWN + 1, /* after the one that chooses an outcome */
    STEP_NS = 1000000,
    DEAF = 32,
    ASKING = 64 /* added to `cut` between the halves of a request */
};

/* Besides DLAB_CHOICE_REQUEST, a request can be one that arrives twice, one for which its client gives up
 * waiting for the last, or both. CHOICE_ASK is the first half of a request, see `halves`. */
enum {
    CHOICE_COPY = DLAB_CHOICE_PRIVATE,
    CHOICE_REQUEST_COPY,
    CHOICE_GIVE_UP,
    CHOICE_GIVE_UP_COPY,
    CHOICE_ASK
};

/* A message, or the name of a timer. */
typedef struct message {
    dlab_choice choice;  /* that delivers or fires it */
    int64_t in_reply_to; /* of a message to a client; 0: none */
    uint16_t from, to;
    uint32_t length;
    char text[];
} message;

/* A server. */
typedef struct server {
    uint32_t incarnation, view, down, count;
    uint32_t timers[];
} server;

/* One outcome of a step; and all of them, those that take no crash first. */
typedef struct deed {
    uint32_t after, tag, raised, count;
    uint32_t sends[];
} deed;
typedef struct deeds {
    uint32_t count, calm;
    uint32_t at[DLAB_SEARCHED_OUTCOMES_MAX];
} deeds;

/* What clients have seen: the last event, and all before it. */
typedef struct past {
    uint32_t before, message; /* letter 0: the client gave up */
    uint32_t client, phase;
} past;

/* An exam, and the past that it has been told. */
typedef struct sitting {
    dlab_workload_run workload_run;
    uint32_t past;
    size_t count; /* of its events */
} sitting;

/* A state. Only the servers that exist and the messages on their way belong to it; these are sorted by
 * name. */
typedef struct world {
    uint8_t timeouts, operations, crashes, duplicates, partitions; /* that may still happen */
    uint8_t cut;                                                   /* server + 1; +DEAF: it only sends */
    uint8_t started, messages;
    /* From here to the messages: all that settling depends on. */
    uint32_t raised, past;
    uint32_t services[DLAB_STORE_COUNT];
    uint32_t waiting;   /* bit c: client c has an open call */
    uint32_t numbers[]; /* the servers; a byte for each client, the requests it has made; the messages */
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
    /* A request takes two steps: that there is one, and which. Otherwise a strategy that draws one of all
     * possible actions would spend its operations on the first steps. */
    bool halves;
    const char *invariant_names[INVARIANTS_MAX + 1]; /* the host's, no_exception, the workload's */
    int invariants;                                  /* of the host */
    uint32_t services, nodes;                        /* the first service; all nodes */
    uint32_t messages_at;                            /* in `numbers` */
    uint32_t scripts[DLAB_SEARCHED_CLIENTS_MAX][SCRIPT_MAX + 1], setups[DLAB_SEARCHED_CLIENTS_MAX];
    dlab_store store;
    dlab_stores stores;
    dlab_error err; /* the first; nothing new is carried out after it */
    bool host_failed;
    dlab_host monitor; /* stops the explorer at an error, or when the caller does */
    const dlab_host *caller;
    dlab_reader reader;
    dlab_json_out out;
    dlab_buffer piece, sends, timers; /* of the outcome that the host is giving */
    deeds given;
    uint32_t acting;
    bool settling, varied; /* messages go to the queue; a step had several outcomes */
    uint32_t round;
    dlab_buffer queue;
    dlab_buffer *told; /* NULL: nobody listens */
    dlab_memory *told_memory;
    int64_t now;       /* of what is told */
    dlab_buffer times; /* int64_t: when each event of the past was told */
    dlab_searched_report report;
    char why[DLAB_WORKLOAD_WHY], words[DLAB_WORKLOAD_WHY];
};

static inline dlab_searched *searched_of(const dlab_machine *m)
{
    return (dlab_searched *)(uintptr_t)m->config;
}
static inline const message *message_at(const dlab_searched *s, uint32_t number)
{
    return dlab_store_at(&s->store, number);
}
static inline const server *server_of(const dlab_searched *s, const world *w, uint32_t node)
{
    return dlab_store_at(&s->store, w->numbers[node]);
}
static inline uint8_t *turns_of(const dlab_searched *s, const world *w)
{
    return (uint8_t *)(uintptr_t)(w->numbers + s->setup.servers);
}
static inline uint32_t *flight_of(const dlab_searched *s, const world *w)
{
    return (uint32_t *)(uintptr_t)(w->numbers + s->messages_at);
}

static inline bool is_down(const dlab_searched *s, const world *w, uint32_t node)
{
    return node < s->setup.servers && server_of(s, w, node)->down != 0;
}
static inline bool is_call(const dlab_searched *s, const past *p)
{
    return p->message != 0 && message_at(s, p->message)->to < s->setup.servers;
}
static inline bool is_waiting(const world *w, uint32_t client) { return (w->waiting >> client & 1) != 0; }
static inline bool sets_up(const dlab_searched *s, const world *w, uint32_t client)
{
    return turns_of(s, w)[client] < s->setups[client];
}

/* The key of a question to the store. */
enum { ASK_MESSAGE = 1, ASK_DEEDS, ASK_INVARIANTS, ASK_PAST, ASK_SETTLED, ASK_OFFERS, ASK_SEQUENTIAL };
static inline uint64_t key_of(unsigned question, uint64_t a, uint64_t b)
{
    const uint64_t words[] = { question, a, b };
    return dlab_fingerprint64(words, sizeof words);
}

/* searched_steps.c. Whatever fails notes it in s->err, and returns 0, NULL or the code. */
uint32_t dlab_searched_keep(dlab_searched *s, const void *bytes, size_t size);
int dlab_searched_remember(dlab_searched *s, uint64_t key, uint64_t value);
uint32_t dlab_searched_message(dlab_searched *s, unsigned kind, uint32_t from, uint32_t to, const char *text,
                               size_t length);
uint32_t dlab_searched_named(const dlab_searched *s, dlab_choice choice);  /* its letter; 0: none */
void dlab_searched_fly(const dlab_searched *s, world *w, uint32_t number); /* there must be room */
void dlab_searched_say(dlab_searched *s, unsigned kind, uint32_t node, uint32_t number, uint32_t tag);
const deeds *dlab_searched_deeds(dlab_searched *s, const world *w, unsigned kind, uint32_t node,
                                 uint32_t number);
/* A node gets an input: `number` is its letter, or 0. Without a chooser nothing is left to chance. */
int dlab_searched_run(dlab_searched *s, world *w, unsigned kind, uint32_t node, uint32_t number,
                      dlab_chooser *chooser);

/* searched_requests.c: the scripts; a body as the letter of a client's request number `turn`; the next letter
 * of the script of a client that is free to ask, 0: none; append the requests that are possible, and return
 * their number; add the calls of an exam to the report. */
int dlab_searched_write_scripts(dlab_searched *s);
uint32_t dlab_searched_request(dlab_searched *s, uint32_t client, uint32_t turn, const char *text,
                               size_t length);
uint32_t dlab_searched_scripted(const dlab_searched *s, const world *w, uint32_t client);
uint32_t dlab_searched_offer(dlab_searched *s, const world *w, dlab_choice *out);
void dlab_searched_tally(dlab_searched *s, const dlab_workload_run *run);

/* searched_clients.c: open an exam, which must be closed in any case; tell it a past; a client sends a
 * request; a server restarts; a client gets a letter (0: it gives up); the promise that is broken in a state,
 * -1: none. */
int dlab_searched_sit(dlab_searched *s, sitting *t);
int dlab_searched_catch_up(dlab_searched *s, sitting *t, uint32_t number);
int dlab_searched_ask(dlab_searched *s, world *w, uint32_t client, int32_t phase, uint32_t number, bool copy,
                      dlab_chooser *chooser);
int dlab_searched_restart(dlab_searched *s, world *w, uint32_t node, dlab_chooser *chooser);
int dlab_searched_hear(dlab_searched *s, world *w, uint32_t client, uint32_t number);
int dlab_searched_check(dlab_searched *s, const world *w);

#endif
