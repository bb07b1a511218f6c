/* Conversations on a causal store: somebody posts a message, somebody at another site answers it, and others
 * read both. Each message has a key of its own. */
#ifndef DISTLAB_REPLICATION_CAUSAL_STORE_RUN_H
#define DISTLAB_REPLICATION_CAUSAL_STORE_RUN_H
#include <distlab/trial.h>

#include "engine/base/histogram_block.h"
#include "models/replication/causal_store/series.h"

#define DLAB_CAUSAL_STORE_WRITERS(X)         \
    X(DLAB_CAUSAL_STORE_BY_READER, "reader") \
    X(DLAB_CAUSAL_STORE_BY_AUTHOR, "author") \
    X(DLAB_CAUSAL_STORE_BY_TRAVELLER, "traveller")
#define DLAB_CAUSAL_STORE_PAGES(X)            \
    X(DLAB_CAUSAL_STORE_NOTIFIED, "notified") \
    X(DLAB_CAUSAL_STORE_PASSING, "passing")
enum { DLAB_CAUSAL_STORE_WRITERS(DLAB_CODE) };
enum { DLAB_CAUSAL_STORE_PAGES(DLAB_CODE) };

/* Parameters, as a model holds them: DLAB_GROUP(params, conversation,
 * dlab_causal_store_conversation_fields). */
typedef struct dlab_causal_store_conversation_params {
    double arrival_rate;
    int64_t replies, clients, reads;
    dlab_distribution think_time, read_gap;
    int32_t next_writer, page;
} dlab_causal_store_conversation_params;
extern const dlab_field dlab_causal_store_conversation_fields[];

/* Metrics of the conversations, which the model includes with DLAB_GROUP. */
typedef struct dlab_causal_store_metrics {
    dlab_ratio overtaken, held_back, orphans;
    dlab_histogram visibility, buffering;
    dlab_ratio dependency_bytes;
    int64_t turned_away;
} dlab_causal_store_metrics;
extern const dlab_field dlab_causal_store_metric_fields[];

typedef struct dlab_causal_store_message { /* A posted message, indexed by its value, from 1. */
    int64_t at;                            /* when the site that accepted it showed it */
    uint64_t version;                      /* 0 until then */
    uint32_t conversation, place;
    /* Bit sets of sites. `held`: those that held the message back. `wrote`: those where it or an earlier
     * message was written. */
    uint16_t held, wrote;
    uint32_t first; /* position of the earliest message of its conversation that it depends on */
} dlab_causal_store_message;

typedef struct dlab_causal_store_conversation {
    dlab_rng rng;
    uint32_t key, count, values[DLAB_CAUSAL_STORE_PAGE_MAX];
    uint32_t site, user; /* who writes next, and where */
    uint32_t next;       /* the next conversation that waits for the same user, plus one */
    bool lost;           /* the user who should reply did not find the message, or the write timed out */
} dlab_causal_store_conversation;

/* What the driver knows of a user. A conversation is stored as its number plus one; 0 means none. */
typedef struct dlab_causal_store_user_state {
    uint32_t due;   /* conversation in which they write as soon as their current operation ends */
    uint32_t page;  /* conversation that they are reading */
    uint32_t place; /* how many of its messages they have read */
    /* Bit sets of the page's messages. `seen`: the read found the message. `there`: it found the message or a
     * newer one at the same key. */
    uint32_t seen, there;
    uint32_t answers; /* conversation whose last message they are reading in order to reply */
    bool busy, reads_page;
} dlab_causal_store_user_state;

typedef struct dlab_causal_store_driver {
    const dlab_causal_store_conversation_params *params;
    const dlab_causal_store *store;
    const dlab_client_rules *rules;
    dlab_causal_store_metrics *metrics;
    dlab_client_watch *monitor;
    double delay; /* s, mean */
    int64_t from, until;
    int64_t healed_at; /* ns: when the faults ended; DLAB_NEVER before */
    int64_t lacking;   /* copies of measured messages that are not visible yet */
    dlab_ctx *ctx;
    dlab_sampler think_time, read_gap;
    dlab_purpose purpose; /* of the random streams */
    dlab_rng rng;
    dlab_causal_store_message *messages;
    dlab_causal_store_conversation *conversations;
    dlab_causal_store_user_state *people;
    uint32_t values, conversation_count, messages_max, conversations_max;
    int64_t released;   /* ns: the hold-back time of the write that a site is about to apply */
    bool guarantees;    /* with these settings, no site may show a reply before the message that it answers */
    bool fails_late;    /* an operation that began after `healed_at` timed out */
    bool reads_at_once; /* users never wait, and nothing observes single events */
    uint32_t has_asked; /* 1 if the last request of this event is a read */
    dlab_causal_store_series *series; /* NULL if the series is not wanted */
    dlab_histogram_block visibility, buffering;
} dlab_causal_store_driver;

/* Compute the capacities for all conversations of a run. Returns false if there would be too many writes. */
bool dlab_causal_store_driver_size(const dlab_causal_store_conversation_params *settings,
                                   const dlab_causal_store_params *store, double seconds,
                                   dlab_causal_store_size *size, double *conversations);

int dlab_causal_store_driver_open(dlab_causal_store_driver *driver, dlab_ctx *ctx);

/* Hooks for the trial (distlab/trial.h). */
int dlab_causal_store_driver_begin(void *arg, dlab_world *world);
int dlab_causal_store_driver_output(void *arg, dlab_world *world, uint32_t node, const dlab_output *output);
int dlab_causal_store_driver_event(void *arg, dlab_world *world, const dlab_event *event);
int dlab_causal_store_driver_heal(void *arg, dlab_world *world);
uint64_t dlab_causal_store_driver_lacking(void *arg, const dlab_world *world);
bool dlab_causal_store_driver_after(void *arg, dlab_world *world); /* only with a series */

/* The trial's `after` hook when `reads_at_once` is set. If the only thing due now is a user's read of one
 * key, carry it out by direct function calls. The result is the same as that of the three events that the
 * read would take. */
bool dlab_causal_store_driver_read_at_once(void *arg, dlab_world *world);

/* Tell a user to read or write. */
static inline int causal_ask(dlab_causal_store_driver *driver, dlab_world *world, uint32_t user,
                             uint32_t kind, dlab_causal_store_request request)
{
    driver->people[user].busy = true;
    driver->has_asked = kind == DLAB_CAUSAL_STORE_ASK_READ;
    return dlab_world_request(world, driver->store->sites, dlab_world_now(world), 0, kind, user,
                              dlab_causal_store_request_payload(request));
}

/* Tell a user to read, as the last effect of an event. The read may be carried out within this call. */
int dlab_causal_store_driver_read_last(dlab_causal_store_driver *driver, dlab_world *world, uint32_t user,
                                       dlab_causal_store_request request);

/* Handle a note about a user's operation, and pass it on to the watch. */
int dlab_causal_store_driver_note(dlab_causal_store_driver *driver, dlab_world *world,
                                  const dlab_message *note);

/* A user's operation has returned or timed out. Record the result, and start their next queued write. */
int dlab_causal_store_driver_finish(dlab_causal_store_driver *driver, dlab_world *world, uint32_t user,
                                    const dlab_causal_store_user *user_state, bool answered);

/* Handle an exceeded capacity. If a site has too many writes or a user too many dependencies, end the run
 * with an error. If a message was dropped, only warn. */
int dlab_causal_store_driver_overflow(dlab_causal_store_driver *driver, uint32_t cause);

/* The trial's `done` hook. No conversation begins during heal_time, so it is possible that all operations in
 * that time were hit by an earlier fault. The store therefore counts as stuck only if a later operation
 * fails. */
uint64_t dlab_causal_store_driver_recovered(void *arg, const dlab_world *world);

/* At the end of the run, complete the histograms, measure the size of dependencies and check that the sites
 * have converged. */
void dlab_causal_store_driver_end(dlab_causal_store_driver *driver, dlab_world *world);

/* Record in the scene that a site holds back the message with this value (scene.c). */
void dlab_causal_store_show_held(const dlab_causal_store_driver *driver, const dlab_world *world,
                                 uint32_t site, uint32_t value);
/* Record in the scene that a site applies a message. */
void dlab_causal_store_show_applied(const dlab_causal_store_driver *driver, const dlab_world *world,
                                    uint32_t site, const dlab_causal_store_message *post, bool is_new);

#endif
