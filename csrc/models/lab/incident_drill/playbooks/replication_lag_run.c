/* The incident of the playbook replication_lag, on the core of replication.leader_follower_store.
 *
 * A write passes three stages on its way into a follower: the link, the disk and replay. Each is a queue, and
 * a fault lowers the capacity of one below the rate of writes. Sessions arrive evenly, because each stands
 * for many: they write, think, and read the same key at a follower. */
#include <math.h>

#include "models/lab/incident_drill/playbooks/replication_lag.h"
#include "models/replication/leader_follower_store/run.h"
#include "models/replication/leader_follower_store/state.h"

enum {
    EVENT_SESSION = DLAB_EVENT_MODEL,
    EVENT_POLL,
    EVENT_SAMPLE,
    EVENT_FAULT,
    EVENT_BULK_WRITE,
    EVENT_MOVE
};

/* The number of the interval that an EVENT_SAMPLE ends, and the index of the move of an EVENT_MOVE. */
static inline uint32_t event_interval(const dlab_event *e) { return (uint32_t)e->a; }
static inline size_t event_move(const dlab_event *e) { return (size_t)e->a; }

enum { KEYS = 64, WORKERS = 4, COMPRESSION = 4, ADMITS_ONE_IN = 4 };
enum { THINK = 5, BULK_EVERY = 30, ALARMING = 20 }; /* s */
static const double fsync_time = 0.02, spare_bandwidth = 10;

typedef struct run {
    dlab_drill *drill;
    lag_state *state;
    dlab_leader_follower_store store;
    dlab_leader_follower_store_levers levers[LAG_SERVERS];
    dlab_sampler apply_time, think_time;
    dlab_leader_follower_store_driver driver;
    bool *confirmed; /* by value: whether the write was acknowledged to its session */
    bool throttled, bulk_job;
    uint32_t sessions;
    /* Of this interval. */
    uint32_t polls, busy[LAG_SERVERS], applied[LAG_SERVERS], writes, users, harmed, reads, stale;
} run;

static const leader_follower_live *live_of(const run *r, const dlab_world *w, uint32_t node)
{
    return leader_follower_live_of(&r->store, dlab_world_state(w, node));
}

/* The weight of the largest entry that a worker is replaying; 0: all are idle. */
static uint32_t replaying(const run *r, const dlab_world *w, uint32_t node)
{
    const unsigned char *state = dlab_world_state(w, node);
    const leader_follower_worker *workers =
        (const leader_follower_worker *)(const void *)(state + r->store.workers_offset);
    uint32_t most = 0;
    for (int k = 0; k < WORKERS; k++) {
        const uint32_t weight =
            workers[k].done ? 0 : leader_follower_log_of(state)[workers[k].position].weight;
        if (weight > most) most = weight;
    }
    return most;
}

/* --- Users */

static int begin_session(run *r, dlab_world *w)
{
    const uint32_t number = r->sessions++;
    /* Poll at irregular times: polls in step with the writes would always find a healthy follower idle. */
    const double phase = fmod(number * (sqrt(5) - 1) / 2, 1);
    if (dlab_world_at(w, dlab_world_later(w, dlab_ns(phase / LAG_RATE)), EVENT_POLL, 0, 0, 0))
        return w->ctx->err.code;
    if (r->throttled && number % ADMITS_ONE_IN != 0) {
        r->users++;
        r->harmed++;
    } else if (dlab_world_request(w, r->store.servers, dlab_world_now(w), 0,
                                  DLAB_LEADER_FOLLOWER_STORE_BEGIN_WRITE, number % KEYS,
                                  ++r->driver.values)) {
        return w->ctx->err.code;
    }
    return dlab_world_at(w, dlab_world_later(w, dlab_ns(1.0 / LAG_RATE)), EVENT_SESSION, 0, 0, 0);
}

/* A session ends with its read, or when it gives up. */
static void take_note(run *r, const leader_follower_session *s, uint32_t note)
{
    if (note == DLAB_LEADER_FOLLOWER_STORE_INVOKES) return;
    if (note == DLAB_LEADER_FOLLOWER_STORE_ANSWERED && s->kind == DLAB_CLIENT_WRITE) {
        r->confirmed[s->value] = true;
        r->writes++;
        return;
    }
    const bool stale = note == DLAB_LEADER_FOLLOWER_STORE_ANSWERED && s->version < s->own;
    r->users++;
    r->harmed += stale || note == DLAB_LEADER_FOLLOWER_STORE_GAVE_UP;
    r->reads += note == DLAB_LEADER_FOLLOWER_STORE_ANSWERED;
    r->stale += stale;
}

static int on_output(void *arg, dlab_world *w, uint32_t node, const dlab_output *o)
{
    run *r = arg;
    if (o->kind == DLAB_NOTE) {
        const leader_follower_application *a = dlab_world_state(w, node);
        take_note(r, &a->sessions[note_session(&o->message)], o->message.kind);
    } else if (o->message.kind == DLAB_LEADER_FOLLOWER_STORE_LEADS) {
        dlab_drill_log(r->drill, dlab_seconds(dlab_world_now(w)), LAG_SAYS_LEADS, (int32_t)node,
                       DLAB_DRILL_NONE, output_position(&o->message), 0);
    }
    return dlab_leader_follower_store_driver_output(&r->driver, w, node, o);
}

/* --- Telemetry */

static void poll_workers(run *r, const dlab_world *w)
{
    r->polls++;
    for (uint32_t i = 0; i < r->store.copies; i++) r->busy[i] += replaying(r, w, i) > 0;
}

static void sample_node(run *r, const dlab_world *w, uint32_t k, uint32_t node)
{
    const leader_follower_live *v = live_of(r, w, node);
    const double time = k * LAG_INTERVAL, written = r->driver.end;
    const int32_t place = (int32_t)node;
    const lag_sample sample = { .network_gap = fmax(0, written - v->end),
                                .disk_gap = v->end - v->flushed,
                                .replay_gap = fmax(0, (double)v->flushed - v->applied),
                                .busy = (double)r->busy[node] / r->polls,
                                .large = replaying(r, w, node) > 1,
                                .locked = r->levers[node].locked };
    const double replayed = fmax(0, (double)v->applied - r->applied[node]) / LAG_INTERVAL;
    const double behind = v->applied < written ? time - dlab_seconds(r->driver.accepted[v->applied + 1]) : 0;
    r->state->seen.samples[k][node] = sample;
    r->state->link[k][node] = 1e9 / w->net.laws[dlab_net_link(&w->net, 0, node)->law].ns_per_byte;
    r->state->fsync[k][node] = fsync_time * w->disks[node].slow;
    r->applied[node] = v->applied;
    r->busy[node] = 0;
    if (node == r->driver.leader) return;
    dlab_drill_measure(r->drill, time, LAG_BEHIND, place, behind);
    dlab_drill_measure(r->drill, time, LAG_NETWORK_GAP, place, sample.network_gap);
    dlab_drill_measure(r->drill, time, LAG_DISK_GAP, place, sample.disk_gap);
    dlab_drill_measure(r->drill, time, LAG_REPLAY_GAP, place, sample.replay_gap);
    dlab_drill_measure(r->drill, time, LAG_REPLAYED, place, replayed);
    dlab_drill_measure(r->drill, time, LAG_BUSY, place, sample.busy);
    if (behind > ALARMING && k % 6 == 0)
        dlab_drill_log(r->drill, time, LAG_SAYS_BEHIND, place, DLAB_DRILL_NONE, behind, 0);
}

static int sample(run *r, dlab_world *w, uint32_t k)
{
    const double time = k * LAG_INTERVAL;
    for (uint32_t i = 0; i < r->store.copies; i++) sample_node(r, w, k, i);
    dlab_drill_measure(r->drill, time, LAG_WRITES, (int32_t)r->driver.leader,
                       (double)r->writes / LAG_INTERVAL);
    if (r->reads > 0)
        dlab_drill_measure(r->drill, time, LAG_STALE, DLAB_DRILL_NONE, (double)r->stale / r->reads);
    dlab_drill_count(r->drill, time, r->users, r->harmed);
    r->polls = r->writes = r->users = r->harmed = r->reads = r->stale = 0;
    return k < LAG_SAMPLES ? dlab_world_at(w, dlab_ns(time + LAG_INTERVAL), EVENT_SAMPLE, 0, k + 1, 0)
                           : DLAB_OK;
}

/* --- The fault, and what the player does */

static int write_in_bulk(run *r, dlab_world *w)
{
    if (!r->bulk_job) return DLAB_OK;
    if (dlab_world_request(w, r->driver.leader, dlab_world_now(w), 0, DLAB_LEADER_FOLLOWER_STORE_BULK_WRITE,
                           0, ++r->driver.values))
        return w->ctx->err.code;
    return dlab_world_at(w, dlab_world_later(w, dlab_ns(BULK_EVERY)), EVENT_BULK_WRITE, 0, 0, 0);
}

/* The parameters of the links into this server. They share one set, which no other link uses. */
static dlab_link_law *link_to(dlab_world *w, uint32_t node)
{
    return &w->net.laws[dlab_net_link(&w->net, 0, node)->law];
}

static int inject(run *r, dlab_world *w)
{
    const uint32_t node = (uint32_t)r->drill->place;
    const double per_write = 1 / (LAG_RATE * r->state->capacity); /* s */
    switch (r->drill->cause) {
    case LAG_SLOW_REPLAY: r->levers[node].slow_replay = per_write * LAG_RATE / r->state->load; break;
    case LAG_SLOW_NETWORK: link_to(w, node)->ns_per_byte = 1e9 * per_write / LAG_WRITE_BYTES; break;
    case LAG_SLOW_FSYNC: w->disks[node].slow = per_write / fsync_time; break;
    case LAG_REPLAY_LOCK: r->levers[node].locked = true; break;
    default: r->bulk_job = true;
    }
    return write_in_bulk(r, w);
}

/* The operator also points the application at the new leader. */
static int promote(run *r, dlab_world *w, uint32_t node)
{
    leader_follower_application *a = dlab_world_state(w, r->store.servers);
    a->leader = node;
    return dlab_world_request(w, node, dlab_world_now(w), 0, DLAB_LEADER_FOLLOWER_STORE_PROMOTE,
                              r->driver.epoch, 0);
}

static int carry_out(run *r, dlab_world *w, const dlab_drill_move *move)
{
    const uint32_t node = (uint32_t)move->target;
    switch (move->action) {
    case LAG_ADD_WORKERS: r->levers[node].workers = WORKERS; break;
    case LAG_BATCH_LOG: r->levers[node].compression = COMPRESSION; break;
    case LAG_FASTER_DISK: w->disks[node].slow = 0.5; break;
    case LAG_THROTTLE_WRITES: r->throttled = true; break;
    case LAG_LIFT_THROTTLE: r->throttled = false; break;
    case LAG_KILL_TRANSACTION:
        r->levers[node].locked = false;
        if (node == r->driver.leader) r->bulk_job = false;
        break;
    case LAG_PROMOTE: return promote(r, w, node);
    default: break;
    }
    return DLAB_OK;
}

static int on_event(void *arg, dlab_world *w, const dlab_event *e)
{
    run *r = arg;
    switch (e->kind) {
    case EVENT_SESSION: return begin_session(r, w);
    case EVENT_POLL: poll_workers(r, w); return DLAB_OK;
    case EVENT_SAMPLE: return sample(r, w, event_interval(e));
    case EVENT_FAULT: return inject(r, w);
    case EVENT_BULK_WRITE: return write_in_bulk(r, w);
    default: return carry_out(r, w, &r->drill->moves[event_move(e)]);
    }
}

/* --- A run */

static dlab_distribution constant(double seconds)
{
    return (dlab_distribution){ .kind = DLAB_DIST_CONSTANT, .p = { seconds } };
}

static int open_store(run *r, dlab_ctx *ctx)
{
    const double duration = r->drill->playbook->duration;
    const dlab_leader_follower_store_params p = { .followers = r->state->seen.servers - 1,
                                                  .keys = KEYS,
                                                  .apply_workers = WORKERS,
                                                  .reads = 1,
                                                  .ack_level = DLAB_LEADER_FOLLOWER_STORE_LOCAL,
                                                  .read_routing = DLAB_LEADER_FOLLOWER_STORE_READ_FOLLOWER,
                                                  .fencing = DLAB_LEADER_FOLLOWER_STORE_BY_TOKEN,
                                                  .write_size = LAG_WRITE_BYTES,
                                                  .apply_time = constant(r->state->load / LAG_RATE),
                                                  .read_time = { .kind = -1 },
                                                  .think_time = constant(THINK),
                                                  .long_txn = BULK_EVERY * (1.75 - r->state->capacity),
                                                  .op_timeout = 4,
                                                  .failover_timeout = duration,
                                                  .heartbeat_interval = 2 };
    const dlab_leader_follower_store_size size = { .applications = 1,
                                                   .writes = (LAG_RATE + 0.1) * duration + 50,
                                                   .sessions = 32 };
    dlab_leader_follower_store *c = &r->store;
    *c = dlab_leader_follower_store_of(&p, &size);
    c->batch = 1;
    c->retry_ns = dlab_ns(1);
    c->levers = r->levers;
    c->apply_time = &r->apply_time;
    c->think_time = &r->think_time;
    for (uint32_t i = 0; i < LAG_SERVERS; i++)
        r->levers[i] = (dlab_leader_follower_store_levers){
            .workers = 1, .flush_batch = 1, .window = 8, .slow_replay = 1, .compression = 1
        };
    r->confirmed = dlab_alloc(ctx, c->capacity, sizeof *r->confirmed);
    if (r->confirmed == NULL || dlab_leader_follower_store_hold_reads(c, ctx) ||
        dlab_sampler_init(&r->apply_time, &c->params.apply_time, ctx->pool, 0, &ctx->arena, &ctx->err))
        return ctx->err.code;
    return dlab_sampler_init(&r->think_time, &c->params.think_time, ctx->pool, 0, &ctx->arena, &ctx->err);
}

static int begin(run *r, dlab_world *w)
{
    const dlab_drill *d = r->drill;
    for (uint32_t to = 0; to < r->store.copies; to++) {
        uint32_t link_kind;
        if (dlab_net_add_delay(&w->net, &w->net.p->delay, &link_kind)) return w->ctx->err.code;
        for (uint32_t from = 0; from < r->store.copies; from++)
            dlab_net_link(&w->net, from, to)->law = link_kind;
    }
    for (size_t k = 0; k < d->move_count; k++) /* after the sample of the same time */
        if (dlab_world_at(w, dlab_ns(d->moves[k].done) + 1, EVENT_MOVE, 0, k, 0)) return w->ctx->err.code;
    if (dlab_world_at(w, dlab_ns(0.5 / LAG_RATE), EVENT_SESSION, 0, 0, 0) ||
        dlab_world_at(w, dlab_ns(LAG_INTERVAL), EVENT_SAMPLE, 0, 1, 0))
        return w->ctx->err.code;
    return dlab_world_at(w, dlab_ns(d->start), EVENT_FAULT, 0, 0, 0);
}

/* The number of writes that were acknowledged to sessions and that the log of the last leader lacks. */
static double recount(run *r, const dlab_world *w)
{
    const leader_follower_entry *log = leader_follower_log_of(dlab_world_state(w, r->driver.leader));
    double missing = 0;
    for (uint32_t k = live_of(r, w, r->driver.leader)->end; k > 0; k--) r->confirmed[log[k].value] = false;
    for (uint32_t value = 1; value <= r->driver.values; value++) missing += r->confirmed[value];
    return missing;
}

int dlab_replication_lag_simulate(dlab_drill *drill)
{
    dlab_ctx *ctx = drill->ctx;
    const dlab_leader_follower_store_driver_params no_sessions = { .applications = 1 };
    dlab_leader_follower_store_metrics totals = { .lost = 0 };
    dlab_client_watch monitor = { .given_up = 0 };
    run r = { .drill = drill, .state = drill->state };
    r.driver = (dlab_leader_follower_store_driver){ .params = &no_sessions,
                                                    .store = &r.store,
                                                    .metrics = &totals,
                                                    .watch = &monitor,
                                                    .from = DLAB_TIME_MAX };
    if (open_store(&r, ctx) || dlab_leader_follower_store_driver_open(&r.driver, ctx)) return ctx->err.code;
    const dlab_core core = dlab_leader_follower_store_core(&r.store);
    const dlab_network network = { .delay = constant(1e-3),
                                   .bandwidth = spare_bandwidth * LAG_RATE * LAG_WRITE_BYTES,
                                   .link_queue = INFINITY,
                                   .ordering = DLAB_ORDERING_FIFO };
    const dlab_disks disks = {
        .fsync = constant(fsync_time), .group_commit = true, .disk_capacity = INFINITY, .sector = 512
    };
    const dlab_world_setup setup = { .core = &core,
                                     .network = &network,
                                     .disks = &disks,
                                     .trace_table = -1,
                                     .arg = &r,
                                     .on_output = on_output,
                                     .on_event = on_event,
                                     .parks_timers = true };
    dlab_world w;
    dlab_drill_log(drill, 0, LAG_SAYS_SETUP, 0, DLAB_DRILL_NONE, r.store.copies - 1, LAG_RATE);
    if (dlab_world_open(&w, &setup, ctx) == DLAB_OK && begin(&r, &w) == DLAB_OK)
        (void)dlab_world_run(&w, dlab_ns(drill->playbook->duration), false);
    if (ctx->err.code == DLAB_OK && dlab_leader_follower_store_driver_end(&r.driver) == DLAB_OK) {
        drill->lost = (double)totals.lost;
        drill->recounted = recount(&r, &w);
        drill->evidence = &r.state->seen;
    }
    dlab_world_close(&w);
    return ctx->err.code;
}
