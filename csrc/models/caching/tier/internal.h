/* The state of a simulated run, shared by the files of this folder. See tier.h. */
#ifndef DISTLAB_CACHING_TIER_INTERNAL_H
#define DISTLAB_CACHING_TIER_INTERNAL_H
#include <distlab/keys.h>
#include <distlab/scheduler.h>

#include "components/cache_policy/cache_policy.h"
#include "models/caching/tier/tier.h"
#include "components/placement/placement.h"

#define TIER_MESSAGES(X)                          \
    X(MESSAGE_GET, "get", "key")                  \
    X(MESSAGE_MISS, "miss", "key")                \
    X(MESSAGE_FETCH, "fetch", "key")              \
    X(MESSAGE_VALUE, "value", "key", "version")   \
    X(MESSAGE_SET, "set", "key", "version")       \
    X(MESSAGE_WRITE, "write", "key")              \
    X(MESSAGE_DELETE, "delete", "key", "version") \
    X(MESSAGE_UPDATE, "update", "key", "version") \
    X(MESSAGE_DONE, "done", "key", "version") X(MESSAGE_ERROR, "error", "key")
#define TIER_NOTES(X)                                \
    X(NOTE_REFUSED, "refused set", "key", "version") \
    X(NOTE_STALE, "stale set", "key", "version") X(NOTE_LOST, "lost writes", "count")
#define TIER_ROLES(X) X(ROLE_ORIGIN, "origin") X(ROLE_CACHE, "cache") X(ROLE_CLIENT, "client")

enum { TIER_MESSAGES(DLAB_CODE) };
enum { TIER_NOTES(DLAB_CODE) };
enum { TIER_ROLES(DLAB_CODE) };
enum { ORIGIN = 0 };
enum { JOB_READ, JOB_REFRESH, JOB_WRITE, JOB_FLUSH, JOB_NOTICE };
enum { EVENT_READ, EVENT_WRITE, EVENT_FLUSH, EVENT_CHANGE, EVENT_PURGE, EVENT_FAULT, EVENT_HEAL, EVENT_JOB };

typedef struct tier tier;
typedef struct job job;
typedef void stage(tier *t, job *j);

/* An entry of one cache, with what the simulation knows about it. */
typedef struct slot {
    dlab_tier_entry entry;
    struct slot *next, *sibling; /* in its bucket; in its cache */
    job *fetcher;                /* who began the latest fetch */
    int64_t fetch_ns;            /* how long the last one took */
    uint32_t node, item;
    uint32_t told, fetches; /* the ledger: newest write that it was told of, fetches under way */
} slot;

/* What a read has left at a level that it passed. */
typedef struct ticket {
    slot *slot; /* NULL: it will not fill this level */
    job *waiters;
    int64_t since_ns;
    uint32_t generation;
} ticket;

/* A request on its way. `item` is what caches store: a variant of a key. */
struct job {
    stage *stage, *then;
    job *next, *previous; /* in a queue, or among waiters */
    job *parent;          /* of a notice: the write; of a waiter: the fetcher */
    dlab_handle patience;
    int64_t begun_ns, source_ns, expiry_ns, process;
    uint32_t key, item, client, edge, node, from, to, message_id;
    uint32_t version, due, value, held; /* due: acknowledged when it began; held: 1 + version to revalidate */
    uint32_t origin_lifetime, home, home_lifetime, count; /* count: notices under way, or writes in a flush */
    int level, kind, message, next_message;
    bool failed, counted, travels, committed;
    ticket tickets[TIER_LEVELS_MAX];
};

typedef struct line {
    job *first, *last;
    int64_t length;
} line;

typedef struct server {
    int crashed, isolated, paused;
    uint32_t lifetime; /* grows with each crash */
    double slow, errors;
    int64_t free_ns, unsaved;
    line parked;
    dlab_tier_cache_row row;
    slot *slots;
    dlab_cache bound; /* used if there is a capacity */
    tier *owner;
} server;

typedef struct record {
    int64_t replaced_ns; /* when the first value was */
    uint32_t stored, latest, acknowledged;
    uint32_t buffered, lifetime, batch; /* write_behind: newest version, in which life, writes to flush */
    bool listed, stale;
} record;

typedef struct revision {
    int64_t replaced_ns;
    uint32_t value;
} revision;

typedef struct session {
    int64_t process;
    bool busy, announced;
} session;

struct tier {
    const dlab_tier_params *p;
    dlab_tier_metrics *m;
    dlab_ctx *ctx;
    dlab_tier_rules rules;
    bool guarantees_order, guarantees_one_flight, resets_flush, ended;
    dlab_scheduler scheduler;
    dlab_faults faults;
    dlab_fault_row *crash_rows;
    dlab_rng reads, writes, routes, delays, work, lifetimes, coins;
    dlab_sampler recompute, revalidation, write_time, delay, cache_service;
    dlab_zipf zipf;
    dlab_placement_params placement_params;
    dlab_placement placements[2], *placement;
    uint64_t salt, tosses;
    int inner; /* the innermost level */
    uint32_t nodes, first[TIER_LEVELS_MAX], messages, values;
    server *servers;
    record *records;
    session *sessions;
    slot **buckets, *spare_slots;
    size_t bucket_count, slot_count;
    job *spare_jobs;
    dlab_buffer revisions, dirty;
    line waiting;
    int64_t busy, recomputes, unsaved, processes, transit_ns, warmup_ns, end_ns, row_end_ns, rows;
    int64_t flush_ns; /* no flush before this time */
    double busy_time;
    dlab_tier_load_row row;
};

static inline int64_t now(const tier *t) { return t->scheduler.now; }
static inline bool measuring(const tier *t) { return now(t) >= t->warmup_ns && !t->ended; }
static inline bool measured(const tier *t, const job *j) { return j->begun_ns >= t->warmup_ns; }
static inline uint32_t client_node(const tier *t, const job *j) { return t->nodes + j->client; }
static inline revision *revision_of(const tier *t, uint32_t version)
{
    return (revision *)(void *)t->revisions.rows + version;
}
static inline bool late(const tier *t, const job *j)
{
    return t->p->timeout > 0 && now(t) - j->begun_ns > dlab_ns(t->p->timeout);
}
static inline int64_t stretched(int64_t ns, double factor)
{
    return factor == 1 ? ns : (int64_t)fmin((double)ns * factor, (double)DLAB_TIME_MAX);
}

/* jobs.c: jobs, their messages, and the origin that serves them. */
dlab_handle dlab_tier_plan(tier *t, int64_t wait_ns, uint32_t kind, uint64_t a);
dlab_handle dlab_tier_after(tier *t, job *j, int64_t wait_ns, stage *next);
job *dlab_tier_new_job(tier *t, job from);
void dlab_tier_free_job(tier *t, job *j);
void dlab_tier_send(tier *t, job *j, uint32_t to, int message, stage *next);
void dlab_tier_resume(tier *t, job *j);
void dlab_tier_wake(tier *t, uint32_t node);
void dlab_tier_note(tier *t, int32_t type, int label, uint32_t node, int64_t a, int64_t b);
bool dlab_tier_refuses(tier *t, uint32_t node);
stage dlab_tier_at_origin;

/* caches.c: where keys are, and for how long. */
int dlab_tier_open_caches(tier *t);
uint32_t dlab_tier_copies(const tier *t, int level, uint32_t key);
uint32_t dlab_tier_cache_of(tier *t, int level, uint32_t site, uint32_t key, uint32_t copy);
uint32_t dlab_tier_site_of(const tier *t, int level, uint32_t edge);
slot *dlab_tier_slot(tier *t, uint32_t node, uint32_t item);
int64_t dlab_tier_lifetime(tier *t, uint32_t key, uint32_t version);
void dlab_tier_stored(tier *t, slot *s, const job *j);
void dlab_tier_used(tier *t, slot *s);
void dlab_tier_deleted(tier *t, slot *s);
void dlab_tier_empty(tier *t, uint32_t node);

/* reads.c and writes.c: from the client, and back from the origin. */
stage dlab_tier_read, dlab_tier_go_out, dlab_tier_write, dlab_tier_written;
void dlab_tier_flush(tier *t);
uint32_t dlab_tier_buffered(const tier *t, uint32_t key, uint32_t node);

/* run.c: the client has its reply. */
stage dlab_tier_finish;

/* faults.c */
int dlab_tier_open_faults(tier *t);

#endif
