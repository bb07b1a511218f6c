/* Playbook: users miss their own writes. api reads and writes through a cache. Writes go to the leader of a
 * database and then delete the cached entry; a miss reads from one of two asynchronous followers. Each key is
 * one user's profile, so a read that returns a replaced value has missed that user's own write.
 *
 * The cache keeps what a lagging follower has returned until the next write of that key. So the harm outlasts
 * the lag, and a flush helps only after the followers have caught up. Two more causes leave the followers
 * alone: the deletes do not reach the cache. */
#include "models/caching/tier/tier.h"
#include "models/lab/incident_drill/playbooks/whole_system.h"
#include "models/replication/leader_follower_store/sample.h"
#include "engine/frame/ratio.h"

enum { PAGED = 64, DURATION = 160, INTERVAL = 4, SERVERS = 3, TTL = 300 };
enum { OUTAGE = 24, FAILOVER = 3, OLD_LEADER_DOWN = 6 }; /* s */
static const double FLUSH = 0.01, REBOOT = 0.5;          /* s for which a server is down */

enum { API, CACHE, DB, LEADER, FOLLOWER };
#define ANY_SERVER DLAB_PLACES(LEADER, LEADER + SERVERS - 1)
#define ANY_FOLLOWER DLAB_PLACES(FOLLOWER, LEADER + SERVERS - 1)
static const dlab_drill_place places[] = {
    { "api", "The service for profiles, which takes the requests of users." },
    { "cache", "The cache in front of the database. A write deletes the entry of its key." },
    { "db", "The database as its clients see it. Its workers are the connections to it." },
    { "leader", "The server that takes the writes at the beginning." },
    { "follower_1", "A follower that answers reads." },
    { "follower_2", "A follower that answers reads." },
    { NULL, NULL },
};
static const char *const nodes[] = { "api", "cache", "db", "db.0", "db.1", "db.2" };

enum { CUT_OFF_FOLLOWER, CUT_OFF_LEADER, SLOW_DISK, LOST_DELETES, PAST_OUTAGE };
static const dlab_drill_cause causes[] = {
    { "cut_off_follower", "A follower gets no log from the leader, and still answers reads.", ANY_FOLLOWER,
      0 },
    { "cut_off_leader", "The leader's log reaches no follower, and it still takes writes.",
      DLAB_PLACE_BIT(LEADER), 0 },
    { "slow_disk", "A follower needs seconds to flush the log, which it replays only afterwards.",
      ANY_FOLLOWER, 0 },
    { "lost_deletes", "The cache refuses many requests. Reads go on to the database, but deletes are lost.",
      DLAB_PLACE_BIT(CACHE), 0 },
    { "past_cache_outage", "The cache was unreachable for a while, and came back with its old entries.",
      DLAB_PLACE_BIT(CACHE), 0 },
    { .name = NULL },
};

enum { RECONNECT, REPLACE_DISK, FLUSH_CACHE, REPLACE_CACHE, BYPASS_CACHE, FAIL_OVER };
static const dlab_drill_action actions[] = {
    { "reconnect", "Repair the links between a server and the other servers.", ANY_SERVER, .takes = 8 },
    { "replace_disk", "Restart a follower on a new, fast volume with a copy of its data.", ANY_FOLLOWER,
      .takes = 16 },
    { "flush_cache", "Delete all entries of the cache.", .takes = 4 },
    { "replace_cache", "Move the cache to another machine, where it starts empty.", .takes = 16 },
    { "bypass_cache", "Send all requests to the database, until the cache is replaced.", .takes = 4 },
    { "fail_over", "Stop the leader and promote the follower that has most of the log. It lacks the rest.",
      .takes = 8, .unsafe = true },
    { .name = NULL },
};

enum { HIT_RATIO = OWN_SIGNAL, BEHIND, NETWORK_GAP, REPLAY_GAP };
static const dlab_drill_signal signals[] = {
    { "stale_fraction", NULL, "Share of the reads that miss the user's own write.", .share = true },
    SERVICE_SIGNALS,
    { "hit_ratio", NULL, "Share of the reads that the cache answers.", .share = true },
    { "seconds_behind", "s", .doc = "Age of the oldest write that a follower does not show yet." },
    { "network_gap", .doc = "Log entries that the leader has written and a follower has not received." },
    { "replay_gap", .doc = "Log entries that a follower has received and does not show yet.",
      .optional = true },
    { .name = NULL },
};

enum { LIFETIME = OWN_SENTENCE, ROUTING, LAGS, PROMOTED };
static const dlab_drill_sentence sentences[] = {
    WHOLE_SENTENCES,
    { "ttl", "keeps an entry for {a:.0f} s, or until a write deletes it", DLAB_DRILL_FACT, 0 },
    { "routing", "sends each read to one of {a:.0f} asynchronous followers", DLAB_DRILL_FACT, 0 },
    { "behind", "replica is {a:.0f} s behind", DLAB_DRILL_WARNING, 0 },
    { "promoted", "promoted to leader", DLAB_DRILL_INFO, 0 },
    { .name = NULL },
};

static const dlab_drill_tier tiers[] = {
    { "stale_fraction errors latency", DLAB_PLACE_BIT(API), 0 },
    { "hit_ratio calls", DLAB_PLACE_BIT(CACHE), 0 },
    { "calls errors latency", DLAB_PLACE_BIT(DB), ANY_SERVER },
    { "seconds_behind network_gap replay_gap", ANY_SERVER, 0 },
    { NULL, 0, 0 },
};

typedef struct evidence {
    dlab_whole_injection fault;
    int64_t unreceived[SERVERS]; /* log entries at the end */
} evidence;

typedef struct state {
    double rate, size; /* size: a factor of the time of an fsync, or the share of refused requests */
    evidence seen;
} state;

static int draw(dlab_drill *d, dlab_rng *rng)
{
    state *s = d->state;
    const double subtle = (d->difficulty - 1) / 2.0;
    s->rate = dlab_system_between(rng, 38, 42);
    s->size = dlab_system_between(rng, 0.9, 1.1) * (d->cause == SLOW_DISK ? 2400 - 800 * subtle : 0.5);
    d->start = (d->start + 0.4 * PAGED) / 2; /* Old values need time to pile up. */
    return DLAB_OK;
}

/* --- The inner run --- */

/* Cut or repair the links between two servers. */
static void write_link(dlab_drill *d, const char *kind, int32_t from, int32_t to, double time)
{
    if (from != to)
        dlab_drill_write(d, ", faults+=(kind=%s, node=%s, peer=%s, time=%.6f)", kind, nodes[from], nodes[to],
                         time);
}

static void write_fault(dlab_drill *d)
{
    const state *s = d->state;
    switch (d->cause) {
    case SLOW_DISK: dlab_whole_fault(d, "disk_slow", nodes[d->place], d->start, INFINITY, s->size); break;
    case LOST_DELETES: dlab_whole_fault(d, "gray", "cache.1", d->start, INFINITY, s->size); break;
    case PAST_OUTAGE: dlab_whole_fault(d, "isolate", "cache.1", d->start, OUTAGE, 0); break;
    default:
        for (int32_t k = FOLLOWER; k < LEADER + SERVERS; k++)
            if (d->place == k || d->place == LEADER) write_link(d, "partial", LEADER, k, d->start);
    }
}

static void write_move(dlab_drill *d, const dlab_drill_move *m)
{
    switch (m->action) {
    case RECONNECT:
        for (int32_t k = LEADER; k < LEADER + SERVERS; k++) write_link(d, "repair", m->target, k, m->done);
        break;
    case REPLACE_DISK:
        /* A repair of a server would also mend its links. */
        if (d->cause == SLOW_DISK) dlab_whole_fault(d, "repair", nodes[m->target], m->done, INFINITY, 0);
        dlab_whole_fault(d, "crash", nodes[m->target], m->done + FLUSH, REBOOT, 0);
        break;
    case REPLACE_CACHE:
        dlab_whole_fault(d, "repair", "cache.1", m->done, INFINITY, 0);
        dlab_whole_fault(d, "crash", "cache.1", m->done + FLUSH, REBOOT, 0);
        break;
    case FLUSH_CACHE: dlab_whole_fault(d, "crash", "cache.1", m->done, FLUSH, 0); break;
    case BYPASS_CACHE: dlab_whole_fault(d, "isolate", "cache.1", m->done, INFINITY, 0); break;
    default: dlab_whole_fault(d, "crash", "db.leader", m->done, OLD_LEADER_DOWN, 0);
    }
}

/* The cache counts the reads that return a value older than a write acknowledged before they began. */
static void report_users(dlab_drill *d)
{
    const dlab_drill_table cache = dlab_whole_report_cache(d, CACHE, HIT_RATIO),
                           load = dlab_drill_table_of(d, "load");
    const dlab_tier_load_row *reads = cache.rows;
    const dlab_load_interval *rows = load.rows;
    for (size_t i = 0; i < load.count && i < cache.count; i++) {
        const double time = rows[i].time + INTERVAL, failed = rows[i].failures.num;
        dlab_drill_count(d, time, failed + rows[i].goodput.num, failed + reads[i].stale_fraction.num);
        dlab_drill_measure(d, time, SIGNAL_SYMPTOM, API, dlab_ratio_value(reads[i].stale_fraction));
    }
}

/* Each sample has a row for every server but the leader. */
static void report_followers(dlab_drill *d)
{
    state *s = d->state;
    const dlab_drill_table table = dlab_whole_table(d, DB, "lag", sizeof(dlab_leader_follower_store_sample));
    const dlab_leader_follower_store_sample *rows = table.rows;
    int32_t led = LEADER;
    for (size_t i = SERVERS - 1; i + 1 < table.count && rows[i].time <= DURATION; i += SERVERS - 1) {
        const double time = rows[i].time;
        uint64_t others = ANY_SERVER;
        for (const dlab_leader_follower_store_sample *row = &rows[i]; row < &rows[i + SERVERS - 1]; row++) {
            const int32_t place = LEADER + (int32_t)row->follower;
            others &= ~DLAB_PLACE_BIT(place);
            s->seen.unreceived[row->follower] = row->written - row->received;
            dlab_drill_measure(d, time, BEHIND, place, row->lag);
            dlab_drill_measure(d, time, NETWORK_GAP, place, fmax(0, (double)(row->written - row->received)));
            dlab_drill_measure(d, time, REPLAY_GAP, place, (double)(row->received - row->applied));
            if (row->lag >= 2 * INTERVAL) dlab_drill_log(d, time, LAGS, place, DLAB_DRILL_NONE, row->lag, 0);
        }
        const int32_t leader = __builtin_ctzll(others);
        for (int32_t signal = BEHIND; signal <= REPLAY_GAP; signal++)
            dlab_drill_measure(d, time, signal, leader, 0);
        if (leader != led) dlab_drill_log(d, time, PROMOTED, leader, DLAB_DRILL_NONE, 0, 0);
        led = leader;
    }
}

/* The connections to the database can take the usual misses and a flush, but not all requests for long. */
static int simulate(dlab_drill *d)
{
    state *s = d->state;
    dlab_whole_begin(d, s->rate, 1);
    dlab_drill_write(
        d,
        ", keys=240, users=1, read_fraction=0.9, workers=200, max_attempts=1, topology=("
        "name=api, calls=cache, service=5ms, timeout=3; "
        "name=cache, calls=db, timeout=none, model=caching.tier(ttl=%d, interval=%d); "
        "name=db, workers=2, queue=40, timeout=2, model=replication.leader_follower_store(followers=%d, "
        "read_routing=follower, delay=5ms, client_delay=30ms, fsync=5ms, failover=manual, "
        "failover_timeout=%d, apply_time=exponential(0.9ms), processing=none, retry_timeout=none, "
        "op_timeout=0.5, sample_interval=%d))",
        TTL, INTERVAL, SERVERS - 1, FAILOVER, INTERVAL);
    write_fault(d);
    for (size_t k = 0; k < d->move_count; k++) write_move(d, &d->moves[k]);
    if (dlab_whole_run(d, "cache.load|db.lag", DLAB_PLACE_BIT(DB))) return d->ctx->err.code;
    dlab_whole_chain(d, API, DB);
    dlab_drill_log(d, 0, LIFETIME, CACHE, DLAB_DRILL_NONE, TTL, 0);
    dlab_drill_log(d, 0, ROUTING, DB, DLAB_DRILL_NONE, SERVERS - 1, 0);
    report_users(d);
    report_followers(d);
    s->seen.fault = dlab_whole_first_fault(d);
    d->evidence = &s->seen;
    d->lost = dlab_drill_result(d, "effects_lost");
    return d->ctx->err.code;
}

/* --- Policies --- */

/* End the source of the old values first, and then remove those that the cache holds. */
static void remedy(dlab_drill_plan *plan)
{
    if (plan->place != CACHE)
        dlab_drill_do(plan, plan->cause == SLOW_DISK ? REPLACE_DISK : RECONNECT, plan->place);
    dlab_drill_do(plan, plan->cause == LOST_DELETES ? REPLACE_CACHE : FLUSH_CACHE, DLAB_DRILL_NONE);
}

/* Diagnose from the followers that are short of the leader's log, if there are any. */
static void find_cut(const double *unreceived, dlab_drill_plan *plan)
{
    enum { LIMIT = 10 }; /* entries; a few are always on their way */
    if (!(unreceived[0] > LIMIT || unreceived[1] > LIMIT)) return;
    plan->place =
        unreceived[0] > LIMIT && unreceived[1] > LIMIT ? LEADER : FOLLOWER + (unreceived[1] > LIMIT);
    plan->cause = plan->place == LEADER ? CUT_OFF_LEADER : CUT_OFF_FOLLOWER;
}

static void reference(const dlab_drill_view *view, dlab_drill_plan *plan)
{
    if (view->move_count > 0) return;
    const double unreceived[] = { dlab_drill_last(view, NETWORK_GAP, FOLLOWER),
                                  dlab_drill_last(view, NETWORK_GAP, FOLLOWER + 1) };
    const double hits = dlab_whole_recent(view, HIT_RATIO, CACHE, 2 * INTERVAL) /
                        dlab_whole_usual(view, HIT_RATIO, CACHE, PAGED);
    bool was_away = false;
    for (double time = INTERVAL; time <= view->now; time += INTERVAL)
        was_away |= dlab_drill_mean(view, HIT_RATIO, CACHE, time - INTERVAL, time) == 0;
    plan->cause = hits < 0.75 && !was_away ? LOST_DELETES : PAST_OUTAGE;
    plan->place = CACHE;
    for (int32_t place = FOLLOWER; place < LEADER + SERVERS; place++)
        if (dlab_drill_last(view, BEHIND, place) > 1) {
            plan->cause = SLOW_DISK;
            plan->place = place;
        }
    find_cut(unreceived, plan);
    remedy(plan);
}

static void oracle(const void *evidence_, dlab_drill_plan *plan)
{
    const evidence *e = evidence_;
    const double unreceived[] = { (double)e->unreceived[1], (double)e->unreceived[2] };
    plan->cause = e->fault.place == DB ? SLOW_DISK : e->fault.ended ? PAST_OUTAGE : LOST_DELETES;
    plan->place = e->fault.place == DB ? LEADER + e->fault.node : CACHE;
    find_cut(unreceived, plan);
    remedy(plan);
}

const dlab_playbook dlab_playbook_stale_reads = {
    .name = "stale_reads",
    .title = "Users miss their own writes",
    .page = "Users report that changes to their profiles do not show.",
    .doc =
        "An API, a cache, and a database with a leader and two asynchronous followers, simulated together by "
        "services.graph with the components caching.tier and replication.leader_follower_store. The system "
        "is small and slow, about 40 requests a second; time is not scaled.",
    .users = "requests that failed or missed the user's own write",
    .places = places,
    .causes = causes,
    .actions = actions,
    .signals = signals,
    .sentences = sentences,
    .paged = PAGED,
    .duration = DURATION,
    .interval = INTERVAL,
    .tolerance = 0.015,
    .skew = 4,
    .steps = 120000,
    .state_size = sizeof(state),
    .draw = draw,
    .simulate = simulate,
    .reference = reference,
    .oracle = oracle,
    .tiers = tiers,
};
