/* The state of a simulated run, shared by the files of this folder. See tier.h. */
#ifndef DISTLAB_CACHING_TIER_INTERNAL_H
#define DISTLAB_CACHING_TIER_INTERNAL_H
#include <distlab/keys.h>
#include <distlab/scheduler.h>

#include "components/cache_policy/cache_policy.h"
#include "components/placement/placement.h"
#include "engine/frame/backlog_trend.h"
#include "engine/containers/pool.h"
#include "engine/scene/scene.h"
#include "engine/sim/node_faults.h"
#include "models/caching/tier/tier.h"

#define DLAB_TIER_POLICIES(X) DLAB_EVICTIONS(X) X(TIER_SAMPLED_LFU, "sampled_lfu")
enum { TIER_SAMPLED_LFU = DLAB_EVICT_SAMPLED_LRU + 1 };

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
enum { EVENT_TIMEOUT = EVENT_JOB + 1 }; /* only in a component */

/* EVENT_JOB and EVENT_TIMEOUT carry a pointer to their job. EVENT_FAULT and EVENT_HEAL carry a process of the
 * fault plan. */
static inline struct job *event_job(const dlab_event *e) { return (struct job *)(uintptr_t)e->a; }
static inline size_t event_fault_process(const dlab_event *e) { return (size_t)e->a; }

typedef struct tier tier;
typedef struct job job;
typedef void stage(tier *t, job *j);

/* An entry of one cache, with what the simulation knows about it. */
typedef struct slot {
    dlab_tier_entry entry;
    struct slot *sibling; /* the next entry of the same cache */
    job *fetcher;         /* the job that began the latest fetch */
    int64_t fetch_ns;     /* duration of the last successful fetch */
    uint32_t node, item;
    uint32_t notified, fetches; /* for measurements: the newest write notified; fetches under way */
} slot;

/* What a read remembers about a level at which it missed, to fill that level on its way back. */
typedef struct ticket {
    slot *slot; /* NULL: it will not fill this level */
    job *waiters;
    int64_t since_ns;
    uint32_t generation;
} ticket;

/* What a job of a component knows of the graph's access. */
typedef struct request {
    dlab_access *access;  /* NULL once it has its reply */
    struct request *next; /* among the free ones */
    dlab_handle timeout;
    int64_t deadline; /* of the access, after its reply */
    bool called;      /* it has been passed on to the callees */
} request;

/* A request in progress. `item` is what caches store: one variant of a key. */
struct job {
    stage *stage;         /* what the job does next */
    stage *then;          /* with `to` and `next_message`: how a client of cache_aside passes the job on */
    job *next, *previous; /* in a queue, or among waiters */
    job *parent;          /* of a notice: the write; of a waiter: the fetcher */
    request *request;     /* NULL unless it serves a graph */
    dlab_handle lock_timer;
    int64_t begun_ns, source_ns, expiry_ns, process;
    uint32_t key, item, client, edge, node, from, to, message_id;
    uint32_t version, value;
    uint32_t due;  /* the newest version that was acknowledged when the request began */
    uint32_t held; /* 1 + the cached version that a fetch revalidates; 0: none */
    uint32_t home; /* the cache that a write goes through, or ORIGIN if there is none */
    uint32_t origin_incarnation, home_incarnation;
    uint32_t count; /* of a write: notices under way; of a flush: writes that it combines */
    int level, kind, message, next_message;
    bool failed, counted, travels, committed;
    bool duplicate; /* for the scene: its cache was already fetching this item */
    ticket tickets[TIER_LEVELS_MAX];
};

typedef struct job_queue {
    job *first, *last;
    int64_t length;
} job_queue;

typedef struct server {
    dlab_node_faults faults;
    uint32_t incarnation; /* grows with each crash */
    double errors;        /* probability that a gray failure refuses a request */
    int64_t free_ns, unsaved;
    job_queue parked; /* jobs that wait for a pause to end */
    dlab_tier_cache_row row;
    slot *slots;
    dlab_cache bound; /* used if there is a capacity */
    tier *owner;
    dlab_backlog_trend backlog; /* of the lookups that wait for it */
} server;

/* The true state of a key. */
typedef struct record {
    int64_t replaced_ns;     /* when its first value was replaced */
    uint32_t stored, latest; /* the newest version at the origin, and anywhere */
    uint32_t acknowledged;   /* the newest version whose write has succeeded */
    /* With write_behind: the newest buffered version, the incarnation of the cache that buffered it, and the
     * number of writes since the last flush. */
    uint32_t buffered, incarnation, batch;
    bool listed, stale; /* it is in `dirty`; it has been counted in stale_keys */
} record;

typedef struct revision {
    int64_t replaced_ns;
    uint32_t value, client;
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
    bool gave_up; /* the requests that are still open have had their outcome, and all faults are healed */
    dlab_scheduler scheduler;
    dlab_scheduler *expiries; /* of the entries, while a scene is recorded */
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
    slot **index, *spare_slots;
    size_t index_capacity, slot_count;
    job *spare_jobs;
    DLAB_TYPED_ROWS(revision) revisions; /* by version */
    DLAB_TYPED_ROWS(uint32_t) dirty;     /* keys with buffered writes */
    job_queue waiting;
    int64_t busy, recomputes, unsaved, processes, transit_ns, warmup_ns, end_ns, row_end_ns, rows;
    int64_t flush_ns; /* no flush before this time */
    double busy_time;
    dlab_tier_load_row row;
    DLAB_TYPED_ROWS(dlab_tier_load_row) closed_rows; /* if they are kept; late replies still count in them */
    double policy_epoch; /* s; what the clocks of the eviction policies show at time 0 */
    int64_t warm_up_ns;  /* during the warm-up of a component: the time that will become 0 */
    slot *last_evicted;

    /* Of a component. */
    dlab_port *port;
    bool has_callees, callees_keep_data;
    request *spare_requests;
    DLAB_TYPED_ROWS(uint32_t) versions; /* with callees: the latest version of each value */
    int64_t last_access_ns;
    double origin_writes; /* until then */
};

static inline int64_t now(const tier *t) { return t->scheduler.now; }
static inline bool measuring(const tier *t) { return now(t) >= t->warmup_ns && !t->ended; }
static inline bool measured(const tier *t, const job *j) { return j->begun_ns >= t->warmup_ns; }
static inline uint32_t client_node(const tier *t, const job *j) { return t->nodes + j->client; }
static inline revision *revision_of(const tier *t, uint32_t version) { return &t->revisions.rows[version]; }
static inline bool late(const tier *t, const job *j)
{
    return t->p->timeout > 0 && (now(t) - j->begun_ns > dlab_ns(t->p->timeout) || t->gave_up);
}
static inline bool is_fetch(const job *j) { return j->kind == JOB_READ || j->kind == JOB_REFRESH; }
/* Has the deadline of a job passed by this time? */
static inline bool overdue(const job *j, int64_t time_ns)
{
    const request *r = j->request;
    return __builtin_expect(r != NULL, 0) &&
           time_ns >= (r->access != NULL ? r->access->deadline : r->deadline);
}
static inline int64_t stretched(int64_t ns, double factor)
{
    return factor == 1 ? ns : (int64_t)fmin((double)ns * factor, (double)DLAB_TIME_MAX);
}

/* jobs.c */

/* Schedule an event after a wait. */
dlab_handle dlab_tier_schedule(tier *t, int64_t wait_ns, uint32_t kind, uint64_t a);
/* Let a job continue with the stage `next` after a wait. */
dlab_handle dlab_tier_after(tier *t, job *j, int64_t wait_ns, stage *next);
/* Allocate a copy of a job; NULL with the error set. */
job *dlab_tier_new_job(tier *t, job from);
void dlab_tier_free_job(tier *t, job *j);
/* Send a job to a node as a message. It continues there with the stage `next`. */
void dlab_tier_send(tier *t, job *j, uint32_t to, int message, stage *next);
/* Run the next stage of a job, or park the job if its node is paused. */
void dlab_tier_resume(tier *t, job *j);
/* Continue the jobs that were parked during a node's pause. */
void dlab_tier_wake(tier *t, uint32_t node);
/* Add a record to the trace. */
void dlab_tier_note(tier *t, int32_t type, int label, uint32_t node, int64_t a, int64_t b);
/* Count a violation of this invariant. */
void dlab_tier_break(tier *t, int32_t invariant);
/* Does a fault make this node refuse a request? With a gray failure the result is random. */
bool dlab_tier_refuses(tier *t, uint32_t node);
stage dlab_tier_at_origin;
/* The origin has done a job that it accepted, or has failed it. */
stage dlab_tier_origin_done;

/* caches.c */

int dlab_tier_open_caches(tier *t);
/* The number of replicas of a key within one cache of a level. */
uint32_t dlab_tier_copies(const tier *t, int level, uint32_t key);
/* The node that holds one replica of a key. A site is a cache with all its shards. */
uint32_t dlab_tier_cache_of(tier *t, int level, uint32_t site, uint32_t key, uint32_t copy);
/* The site of a level that requests from this edge use. */
uint32_t dlab_tier_site_of(const tier *t, int level, uint32_t edge);
/* Find or create the entry of an item at a node; NULL with the error set. */
slot *dlab_tier_slot(tier *t, uint32_t node, uint32_t item);
/* The same without creating it; NULL if there is none. */
slot *dlab_tier_find(const tier *t, uint32_t node, uint32_t item);
/* Does a key exist before it is written? */
bool dlab_tier_exists(const tier *t, uint32_t key);
/* Draw the time to live of a value in ns. 0 means that the value must not be cached. */
int64_t dlab_tier_draw_ttl(tier *t, uint32_t key, uint32_t version);
/* Account for a value that a job has stored, and check that it is not a stale set. */
void dlab_tier_stored(tier *t, slot *s, const job *j);
/* Tell the eviction policy that an entry was read, filled or deleted. An own policy can refuse a fill, which
 * leaves the entry absent. */
void dlab_tier_used(tier *t, slot *s, bool filled);
void dlab_tier_deleted(tier *t, slot *s);
/* Remove all entries of a cache. */
void dlab_tier_empty(tier *t, uint32_t node);

/* steady_state.c: fill the caches of all levels as a long run would. */
void dlab_tier_warm_up(tier *t);

/* reads.c and writes.c */

/* The first stage of a request, at its client. */
stage dlab_tier_read, dlab_tier_write;
/* Send the result of a read to the next level that it has to fill, or to its client. */
stage dlab_tier_go_out;
/* The origin has finished or refused a write. */
stage dlab_tier_written;
/* Give a job's value the next version of its key. Returns false after an error. */
bool dlab_tier_commit(tier *t, job *j);
void dlab_tier_flush(tier *t);
/* The version of a key in a node's write-behind buffer; 0 if there is none. */
uint32_t dlab_tier_buffered(const tier *t, uint32_t key, uint32_t node);

/* run.c */

/* Start a request that has its key, value and client. */
stage dlab_tier_begin;
/* The last stage of a request, when the client has its reply. */
stage dlab_tier_finish;
void dlab_tier_handle(tier *t, const dlab_event *e);
/* Close the intervals that end by this time. */
void dlab_tier_close_rows(tier *t, int64_t time_ns);

/* component.c */

/* Serve a graph until its run is over. The result is the length of the measured time in s. */
double dlab_tier_serve(tier *t);
/* Answer the access of a job that ends. */
void dlab_tier_reply(tier *t, job *j, bool good);
/* Let the callees do a job instead of the origin. */
stage dlab_tier_call;
/* Remember the version that a job's value has got. */
void dlab_tier_name_value(tier *t, const job *j);

/* faults.c: start the fault plan and the random crashes of the caches. */
int dlab_tier_open_faults(tier *t);

/* scene.c: call these only while a scene is recorded. */

/* Declare the actors. t->expiries has to be closed afterwards. */
void dlab_tier_show_open(tier *t);
/* Which shards exist. */
void dlab_tier_show_shards(tier *t);
/* Mark the entries that have expired by a time. */
void dlab_tier_show_expiries(tier *t, int64_t until_ns);
/* An entry has been stored, or has gone. */
void dlab_tier_show_stored(tier *t, slot *s);
void dlab_tier_show_gone(tier *t, const slot *s, dlab_item_end end);
/* The entry's lease, lock or newest version may have changed. */
void dlab_tier_show_guards(tier *t, slot *s);
/* The origin has a new version of a key. */
void dlab_tier_show_row(tier *t, uint32_t key);
void dlab_tier_show_unsaved(tier *t, uint32_t node);
void dlab_tier_show_message(tier *t, const job *j, int64_t delay_ns);
/* A job is in a place of its node with this state; NULL: it has left the place. */
void dlab_tier_show_job(tier *t, const job *j, const char *place, const char *state);
/* Something has happened to a job at its node. */
void dlab_tier_show_event(tier *t, const job *j, const char *kind, int64_t count);
void dlab_tier_show_note(tier *t, int label, uint32_t node, int64_t a, int64_t b);
void dlab_tier_show_broken(tier *t, int32_t invariant);
void dlab_tier_show_sample(tier *t, const char *name);

#endif
