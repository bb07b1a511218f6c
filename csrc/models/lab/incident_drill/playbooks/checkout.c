/* Playbook: a shop fails at its front, and the first domino fell somewhere behind it. web calls api; api
 * reads and writes through a cache in front of a Raft store, and then asks a recommender.
 *
 * The store can take the cache's usual misses, but not all requests. Once its queue is longer than the cache
 * waits, replies come too late to be cached, entries expire, and the misses keep the queue long. So three
 * causes end in the same state, which outlasts them: an empty cache and a busy store. The other two fill the
 * recommender, and api's workers wait for it although its answer is optional. */
#include "components/raft/run.h"
#include "models/lab/incident_drill/playbooks/whole_system.h"
#include "engine/frame/ratio.h"

enum { PAGED = 50, DURATION = 140, INTERVAL = 2, SERVERS = 3 };
enum { RESTART_SECONDS = 3, CACHE_DOWN = 7 }; /* s */
enum { CONNECTIONS = 3, RECOMMENDER_WORKERS = 4, SHORT_QUEUE = 8 };
static const double CACHE_WAITS = 0.6, RECOMMENDER_WORK = 0.06; /* s */
static const double CLIENT_DELAY = 0.04, SERVER_DELAY = 0.005;  /* s, one way */

enum { WEB, API, CACHE, STORE, RECOMMENDER, S1 };
#define ANY_SERVER DLAB_PLACES(S1, S1 + SERVERS - 1)
#define SCALABLE (DLAB_PLACE_BIT(API) | DLAB_PLACE_BIT(RECOMMENDER))
#define QUEUEING (SCALABLE | DLAB_PLACE_BIT(STORE))
static const dlab_drill_place places[] = {
    { "web", "The front end, which takes the requests of users." },
    { "api", "The service for carts and orders. A worker is busy while it waits for other services." },
    { "cache", "The cache in front of the store. Writes pass through it." },
    { "store", "The Raft cluster as its clients see it. Its workers are the connections to it." },
    { "recommender", "Suggests further products. A page is good without them." },
    { "s1", "A server of the store." },
    { "s2", "A server of the store." },
    { "s3", "A server of the store." },
    { NULL, NULL },
};
static const char *const nodes[] = { "web",         "api",     "cache",   "store",
                                     "recommender", "store.0", "store.1", "store.2" };

enum { COLD_CACHE, PAST_ELECTION, SLOW_LEADER, SLOW_RECOMMENDER, MORE_USERS };
static const dlab_drill_cause causes[] = {
    { "cold_cache", "The cache restarted empty, and the store cannot take its misses.", DLAB_PLACE_BIT(CACHE),
      0 },
    { "past_election", "The store's leader died. Another leads now, but the overload of those seconds stays.",
      ANY_SERVER, 0 },
    { "slow_leader", "The disk of the store's leader has become slow.", ANY_SERVER, 0 },
    { "slow_recommender", "The recommender has become slow, and the workers of api wait for it.",
      DLAB_PLACE_BIT(RECOMMENDER), 0 },
    { "more_users", "Traffic has risen above the capacity and stays there.", 0, 0 },
    { .name = NULL },
};

enum { SHED_LOAD, RESTORE_LOAD, STOP_RETRIES, SHORTEN_QUEUE, SWITCH_OFF, TRANSFER, RESTART, ADD_REPLICAS };
static const dlab_drill_action actions[] = {
    { "shed_load", "Turn away 80 % of new requests; they are not retried.", DLAB_PLACE_BIT(WEB), .takes = 2 },
    { "restore_load", "Let all requests in again.", DLAB_PLACE_BIT(WEB), .takes = 2 },
    { "stop_retries", "Let web make only one attempt at each call.", DLAB_PLACE_BIT(API), .takes = 4 },
    { "shorten_queue", "Let only 8 calls wait at a service, and reject the others at once.", QUEUEING,
      .takes = 4 },
    { "switch_off", "Serve pages without recommendations.", DLAB_PLACE_BIT(RECOMMENDER), .takes = 4 },
    { "transfer_leader", "Ask the store's leader to hand over to this server.", ANY_SERVER, .takes = 4 },
    { "restart", "Down for 3 s; queues and the cache's entries are lost. A dead server starts again.",
      SCALABLE | DLAB_PLACE_BIT(CACHE) | ANY_SERVER, .takes = 2 },
    { "add_replicas", "Add as many replicas to a service as it had at first.", SCALABLE, .takes = 16 },
    { .name = NULL },
};

enum { HIT_RATIO = OWN_SIGNAL, TERM, LEADS, RUNNING };
static const dlab_drill_signal signals[] = {
    { "failed", NULL, "Share of requests that failed, including those turned away.", .share = true },
    SERVICE_SIGNALS,
    { "hit_ratio", NULL, "Share of the reads, including retries, that the cache answers.", .share = true },
    { "term", NULL, "The highest Raft term. It rises with each election.", .exact = true },
    { "leads", NULL, "1 at the server that is the leader.", .exact = true },
    { "running", NULL, "Servers of the store that run.", .exact = true, .optional = true },
    { .name = NULL },
};

enum { SIZE = OWN_SENTENCE, WAITS, NO_LEADER, ELECTED };
static const dlab_drill_sentence sentences[] = {
    WHOLE_SENTENCES,
    { "size", "can complete about {a:.0f} calls a second", DLAB_DRILL_FACT, 0 },
    { "waits", "waits {a:.1f} s for the store, and does not keep a later reply", DLAB_DRILL_FACT, 0 },
    { "no_leader", "no leader in term {a:.0f}", DLAB_DRILL_ERROR, 0 },
    { "elected", "became leader in term {a:.0f}", DLAB_DRILL_INFO, 0 },
    { .name = NULL },
};

static const dlab_drill_tier tiers[] = {
    { "failed requests latency", DLAB_PLACE_BIT(WEB), 0 },
    { "errors calls queue_length", DLAB_PLACE_BIT(API), 0 },
    { "hit_ratio errors latency", DLAB_PLACE_BIT(CACHE), 0 },
    { "latency calls completed", DLAB_PLACE_BIT(STORE), ANY_SERVER },
    { "latency calls completed", DLAB_PLACE_BIT(RECOMMENDER), 0 },
    { "leads", ANY_SERVER, 0 },
    { NULL, 0, 0 },
};

typedef struct evidence {
    dlab_whole_injection fault;
    int64_t running; /* servers at the end */
} evidence;

typedef struct state {
    double rate, size; /* size: a factor of the traffic, of the work or of the time of an fsync */
    int32_t leader;    /* the place that leads before the incident */
    evidence seen;
} state;

static int draw(dlab_drill *d, dlab_rng *rng)
{
    state *s = d->state;
    const double subtle = (d->difficulty - 1) / 2.0;
    s->rate = dlab_system_between(rng, 38, 42);
    s->leader = d->place >= S1 ? d->place : dlab_drill_pick(rng, ANY_SERVER);
    s->size = dlab_system_between(rng, 0.95, 1.05) * (d->cause == SLOW_LEADER  ? 70 - 20 * subtle
                                                      : d->cause == MORE_USERS ? 2.3 - 0.1 * subtle
                                                                               : 8 - 4 * subtle);
    d->start = (d->start + 0.4 * PAGED) / 2; /* The failure needs time to spread. */
    return DLAB_OK;
}

/* --- The inner run --- */

/* The store's first server leads at the beginning, and hands over at once to the one that was drawn. */
static void write_topology(dlab_drill *d)
{
    const state *s = d->state;
    dlab_drill_write(
        d,
        ", keys=170, zipf=0.5, read_fraction=0.9, topology=("
        "name=web, calls=api, workers=1000, service=5ms, timeout=8, max_attempts=1; "
        "name=api, calls=cache|recommender, workers=40, queue=60, service=erlang(k=4, mean=30ms), "
        "timeout=2.5, max_attempts=3; "
        "name=cache, calls=store, workers=400, timeout=none, max_attempts=1, "
        "model=caching.tier(ttl=30, ttl_jitter=0.3, timeout=%g, interval=%d); "
        "name=store, workers=%d, queue=40, timeout=none, max_attempts=1, "
        "model=consensus.raft(nodes=%d, election_timeout=4, election_spread=1, heartbeat_interval=0.25, "
        "client_delay=%g, delay=%g, fsync=10ms, retry_timeout=1, sample_interval=%d, check_history=false, "
        "storage=sync, batch_while_busy=false, commit_notice=at_once, append_resend=eager, "
        "resend=on_timeout, "
        "batch=64, pipeline=8, log_capacity=4096, snapshot_every=1000, chunk_bytes=1024, "
        "stream_snapshots=false, processing=none, ordering=none, op_timeout=2, "
        "changes=(time=0.5, ask=transfer to, node=%d",
        CACHE_WAITS, INTERVAL, CONNECTIONS, SERVERS, CLIENT_DELAY, SERVER_DELAY, INTERVAL, s->leader - S1);
    for (const dlab_drill_move *m = d->moves; m < d->moves + d->move_count; m++)
        if (m->action == TRANSFER)
            dlab_drill_write(d, "; time=%.6f, ask=transfer to, node=%d", m->done, m->target - S1);
    dlab_drill_write(d,
                     ")); name=recommender, optional=true, workers=%d, queue=none, "
                     "service=erlang(k=4, mean=%g), timeout=3, max_attempts=1)",
                     RECOMMENDER_WORKERS, RECOMMENDER_WORK);
}

static void write_fault(dlab_drill *d)
{
    const state *s = d->state;
    if (d->cause == MORE_USERS) return;
    const char *node = nodes[d->place];
    if (d->cause == COLD_CACHE) dlab_whole_fault(d, "crash", node, d->start, CACHE_DOWN, 0);
    else if (d->cause == PAST_ELECTION) dlab_whole_fault(d, "crash", node, d->start, INFINITY, 0);
    else
        dlab_whole_fault(d, d->cause == SLOW_LEADER ? "disk_slow" : "slow", node, d->start, INFINITY,
                         s->size);
}

static void write_moves(dlab_drill *d)
{
    int32_t added[S1] = { 0 };
    bool dead = d->cause == PAST_ELECTION;
    for (const dlab_drill_move *m = d->moves; m < d->moves + d->move_count; m++) {
        switch (m->action) {
        case SHED_LOAD: dlab_whole_set(d, m->done, "admit", WEB, 0.2); break;
        case RESTORE_LOAD: dlab_whole_set(d, m->done, "admit", WEB, 1); break;
        case STOP_RETRIES: dlab_whole_set(d, m->done, "max_attempts", API, 1); break;
        case SHORTEN_QUEUE: dlab_whole_set(d, m->done, "queue", m->target, SHORT_QUEUE); break;
        case SWITCH_OFF: dlab_whole_set(d, m->done, "feature_flag", RECOMMENDER, 0); break;
        case ADD_REPLICAS: dlab_whole_set(d, m->done, "replicas", m->target, 1 + ++added[m->target]); break;
        case RESTART:
            if (dead && m->target == d->place) {
                dlab_whole_fault(d, "repair", nodes[m->target], m->done, INFINITY, 0);
                dead = false;
            } else {
                dlab_whole_fault(d, "crash", nodes[m->target], m->done, RESTART_SECONDS, 0);
            }
            break;
        default: break; /* A transfer is a part of the topology. */
        }
    }
}

/* A read takes a round trip to the leader, and one from there to the followers. */
static void report_facts(dlab_drill *d)
{
    dlab_whole_chain(d, WEB, STORE);
    dlab_drill_log(d, 0, WHOLE_CALLS, API, RECOMMENDER, 0, 0);
    dlab_drill_log(d, 0, WAITS, CACHE, DLAB_DRILL_NONE, CACHE_WAITS, 0);
    dlab_drill_log(d, 0, SIZE, STORE, DLAB_DRILL_NONE, CONNECTIONS / (2 * (CLIENT_DELAY + SERVER_DELAY)), 0);
    dlab_drill_log(d, 0, SIZE, RECOMMENDER, DLAB_DRILL_NONE, RECOMMENDER_WORKERS / RECOMMENDER_WORK, 0);
}

static void report_users(dlab_drill *d)
{
    const dlab_drill_table table = dlab_drill_table_of(d, "load");
    const dlab_load_interval *rows = table.rows;
    for (size_t i = 0; i < table.count; i++) {
        const dlab_ratio failed = { rows[i].failures.num, rows[i].failures.num + rows[i].goodput.num };
        dlab_drill_count(d, rows[i].time + INTERVAL, failed.den, failed.num);
        dlab_drill_measure(d, rows[i].time + INTERVAL, SIGNAL_SYMPTOM, WEB, dlab_ratio_value(failed));
    }
}

/* The first sample is from before the drawn leader took over. */
static void report_store(dlab_drill *d)
{
    state *s = d->state;
    const dlab_drill_table cluster = dlab_whole_table(d, STORE, "cluster", sizeof(dlab_raft_sample));
    const dlab_raft_sample *rows = cluster.rows;
    for (size_t i = 1; i < cluster.count && rows[i].time <= DURATION; i++) {
        const dlab_raft_sample *now = &rows[i];
        dlab_drill_measure(d, now->time, TERM, STORE, (double)now->term);
        dlab_drill_measure(d, now->time, RUNNING, STORE, (double)now->running);
        for (int32_t k = 0; k < SERVERS; k++)
            dlab_drill_measure(d, now->time, LEADS, S1 + k, now->leader == k);
        if (now->leader < 0)
            dlab_drill_log(d, now->time, NO_LEADER, STORE, DLAB_DRILL_NONE, (double)now->term, 0);
        else if (i > 1 && now->leader != rows[i - 1].leader)
            dlab_drill_log(d, now->time, ELECTED, S1 + (int32_t)now->leader, DLAB_DRILL_NONE,
                           (double)now->term, 0);
        s->seen.running = now->running;
    }
}

static int simulate(dlab_drill *d)
{
    state *s = d->state;
    dlab_whole_begin(d, s->rate, d->cause == MORE_USERS ? s->size : 1);
    write_topology(d);
    write_fault(d);
    write_moves(d);
    if (dlab_whole_run(d, "cache.load|store.cluster", QUEUEING)) return d->ctx->err.code;
    report_facts(d);
    report_users(d);
    report_store(d);
    (void)dlab_whole_report_cache(d, CACHE, HIT_RATIO);
    s->seen.fault = dlab_whole_first_fault(d);
    d->evidence = &s->seen;
    d->lost = dlab_drill_result(d, "effects_lost");
    return d->ctx->err.code;
}

/* --- Policies --- */

static int32_t leader_at(const dlab_drill_view *view, double time)
{
    for (int32_t place = S1; place < S1 + SERVERS; place++)
        if (dlab_drill_mean(view, LEADS, place, time - INTERVAL, time) == 1) return place;
    return DLAB_DRILL_NONE;
}

/* A short queue at the store makes its replies come in time again, so that the cache fills. */
static void remedy(dlab_drill_plan *plan)
{
    if (plan->cause == SLOW_LEADER) dlab_drill_do(plan, TRANSFER, S1 + (plan->place - S1 + 1) % SERVERS);
    if (plan->cause == SLOW_RECOMMENDER || plan->cause == MORE_USERS)
        dlab_drill_do(plan, SWITCH_OFF, RECOMMENDER);
    else dlab_drill_do(plan, SHORTEN_QUEUE, STORE);
}

/* An empty cache is the end of three stories, so it is the diagnosis only if the store is sound. */
static void reference(const dlab_drill_view *view, dlab_drill_plan *plan)
{
    if (view->move_count > 0) {
        /* The requests that were held up can overload the store in turn. */
        if (dlab_drill_last(view, SIGNAL_LATENCY, STORE) > CACHE_WAITS)
            (void)dlab_system_once(view, plan, SHORTEN_QUEUE, STORE);
        return;
    }
    const double requests = dlab_whole_recent(view, SIGNAL_REQUESTS, WEB, 10);
    const bool store_is_slow = dlab_whole_recent(view, SIGNAL_LATENCY, STORE, 10) > CACHE_WAITS;
    const bool at_capacity =
        dlab_whole_recent(view, SIGNAL_COMPLETED, STORE, 10) > 0.6 * dlab_system_fact(view, SIZE, STORE);
    if (requests > 1.5 * dlab_whole_usual(view, SIGNAL_REQUESTS, WEB, PAGED)) plan->cause = MORE_USERS;
    else if (dlab_drill_first(view, NO_LEADER, STORE) != NULL) plan->cause = PAST_ELECTION;
    else if (store_is_slow) plan->cause = at_capacity ? COLD_CACHE : SLOW_LEADER;
    else plan->cause = SLOW_RECOMMENDER;
    const int32_t first_leader = leader_at(view, INTERVAL);
    plan->place = (int32_t[]){ CACHE, first_leader, first_leader, RECOMMENDER, DLAB_DRILL_NONE }[plan->cause];
    remedy(plan);
}

static void oracle(const void *evidence_, dlab_drill_plan *plan)
{
    const evidence *e = evidence_;
    plan->place = e->fault.place == STORE ? S1 + e->fault.node : e->fault.place;
    plan->cause = e->fault.place == CACHE         ? COLD_CACHE
                  : e->fault.place == RECOMMENDER ? SLOW_RECOMMENDER
                  : e->fault.place != STORE       ? MORE_USERS
                  : e->running < SERVERS          ? PAST_ELECTION
                                                  : SLOW_LEADER;
    remedy(plan);
    if (plan->cause == MORE_USERS) dlab_drill_do(plan, SHORTEN_QUEUE, STORE);
}

const dlab_playbook dlab_playbook_checkout = {
    .name = "checkout",
    .title = "The checkout fails",
    .page = "Many requests of users fail, and the front end blames the API.",
    .doc = "A front end, an API, a recommender, and a cache in front of a Raft store of three servers, "
           "simulated together by services.graph with the components caching.tier and consensus.raft. The "
           "system is small and slow, about 40 requests a second; time is not scaled.",
    .users = "requests that failed",
    .places = places,
    .causes = causes,
    .actions = actions,
    .signals = signals,
    .sentences = sentences,
    .paged = PAGED,
    .duration = DURATION,
    .interval = INTERVAL,
    .tolerance = 0.1,
    .skew = 4,
    .steps = 150000,
    .state_size = sizeof(state),
    .draw = draw,
    .simulate = simulate,
    .reference = reference,
    .oracle = oracle,
    .tiers = tiers,
};
