/* Conversations on a causal store: somebody posts a message, somebody at another site answers it, and others
 * read both. Each message has a key of its own. */
#ifndef DISTLAB_REPLICATION_CAUSAL_STORE_TALK_H
#define DISTLAB_REPLICATION_CAUSAL_STORE_TALK_H
#include <distlab/trial.h>

#include "models/replication/causal_store/causal_store.h"

#define DLAB_CAUSAL_STORE_WRITERS(X)         \
    X(DLAB_CAUSAL_STORE_BY_READER, "reader") \
    X(DLAB_CAUSAL_STORE_BY_AUTHOR, "author") \
    X(DLAB_CAUSAL_STORE_BY_TRAVELLER, "traveller")
#define DLAB_CAUSAL_STORE_PAGES(X)            \
    X(DLAB_CAUSAL_STORE_NOTIFIED, "notified") \
    X(DLAB_CAUSAL_STORE_PASSING, "passing")
enum { DLAB_CAUSAL_STORE_WRITERS(DLAB_CODE) };
enum { DLAB_CAUSAL_STORE_PAGES(DLAB_CODE) };

/* Parameters, as a model holds them: DLAB_GROUP(params, talk, dlab_causal_store_talk_fields). */
typedef struct dlab_causal_store_talk_params {
    double arrival_rate;
    int64_t replies, clients, reads;
    dlab_distribution think_time, read_gap;
    int32_t next_writer, page;
} dlab_causal_store_talk_params;
extern const dlab_field dlab_causal_store_talk_fields[];

/* Metrics, likewise. */
typedef struct dlab_causal_store_metrics {
    dlab_ratio overtaken, held_back, orphans;
    dlab_histogram visibility, buffering;
    dlab_ratio dependency_bytes;
    int64_t turned_away;
} dlab_causal_store_metrics;
extern const dlab_field dlab_causal_store_metric_fields[];

typedef struct dlab_causal_store_message { /* by its value, from 1 on */
    int64_t at;                            /* when its site showed it */
    uint64_t version;                      /* 0: not yet */
    uint32_t talk, place;
    uint16_t held, wrote; /* sites, as bits: that held it back; where it and those before it were written */
    uint32_t first;       /* place of the earliest message of its talk that it depends on */
} dlab_causal_store_message;

typedef struct dlab_causal_store_talk {
    dlab_rng rng;
    uint32_t key, count, values[DLAB_CAUSAL_STORE_PAGE_MAX];
    uint32_t site, user; /* who writes next, and where */
    uint32_t next;       /* + 1: talk in which the same user has to write, too */
    bool lost;           /* who should answer did not find the message, or gave up writing it */
} dlab_causal_store_talk;

typedef struct dlab_causal_store_guest { /* a user, as this file knows them */
    uint32_t due;                        /* + 1: talk in which they write as soon as they have their reply */
    uint32_t page;                       /* + 1: talk that they read */
    uint32_t place;                      /* the message they read next */
    uint32_t seen, there; /* messages that they have found, and those that are not missing, as bits */
    uint32_t answers;     /* + 1: talk whose last message they look at, to answer it */
    bool busy, reads_page;
} dlab_causal_store_guest;

typedef struct dlab_causal_store_driver {
    const dlab_causal_store_talk_params *p;
    const dlab_causal_store *store;
    const dlab_client_rules *rules;
    dlab_causal_store_metrics *m;
    dlab_client_watch *monitor;
    double delay; /* s, mean */
    int64_t from, until;
    dlab_ctx *ctx;
    dlab_sampler think_time, read_gap;
    dlab_rng rng;
    dlab_causal_store_message *messages;
    dlab_causal_store_talk *talks;
    dlab_causal_store_guest *guests;
    uint32_t values, talk_count, messages_max, talks_max;
    int64_t released; /* how long the write that is shown next was held back */
    bool guarantees;  /* no answer is shown before what it answers */
    bool fails_late;  /* an operation that began after `until` was given up */
    dlab_client *speaking;
} dlab_causal_store_driver;

/* Room for all conversations of a run; false: they are too many. */
bool dlab_causal_store_driver_size(const dlab_causal_store_talk_params *p,
                                   const dlab_causal_store_params *store, double seconds,
                                   dlab_causal_store_size *size, double *talks);

int dlab_causal_store_driver_open(dlab_causal_store_driver *d, dlab_ctx *ctx);

/* Hooks of a trial (distlab/trial.h), and of its watch. */
int dlab_causal_store_driver_begin(void *arg, dlab_world *w);
int dlab_causal_store_driver_output(void *arg, dlab_world *w, uint32_t node, const dlab_output *o);
int dlab_causal_store_driver_event(void *arg, dlab_world *w, const dlab_event *event);
const dlab_client *dlab_causal_store_driver_speaker(void *arg, const dlab_world *w, uint32_t node,
                                                    const dlab_output *note, uint32_t *client);

/* For a trial's `done`. No conversation begins in heal_time, so operations that faults have struck earlier
 * may be its only ones: the store is stuck only if a later one fails. */
uint64_t dlab_causal_store_driver_recovered(void *arg, const dlab_world *w);

/* The run is over: what its writes carried, and do all sites agree? */
void dlab_causal_store_driver_end(dlab_causal_store_driver *d, dlab_world *w);

#endif
