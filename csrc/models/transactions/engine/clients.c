/* The workload: each client runs one transaction after another, and repeats those that are aborted.
 *
 * A statement travels to its shard unless that is the client's own, takes effect, is served and travels back.
 * A commit with writes takes one fsync on one shard. On several it takes two-phase commit: a round trip with
 * an fsync for the votes, an fsync for the decision, and one more message. Locks are held to the end.
 *
 * A statement needs its coordinator and the shards of its rows; a commit needs all shards that the attempt
 * has used. A crash loses locks and uncommitted writes, so it aborts every attempt that has used the
 * shard. */
#include <distlab/intervals.h>
#include <distlab/keys.h>
#include <distlab/retry.h>
#include <distlab/scheduler.h>

#include "models/transactions/engine/engine.h"
#include "engine/sim/node_faults.h"
#include "engine/sim/patience.h"
#include "engine/sim/think.h"

enum { START, ARRIVE, CHECK_DEADLOCK, TIME_OUT, FAULT, HEAL };

enum { IDLE_INTERVALS = 100 }; /* a longer stretch without events gets one row of the series */

/* What keeps a statement from a shard, as bits. */
enum { CRASHED = 1, CUT_OFF = 2, PAUSED = 4 };

typedef struct client {
    dlab_rng program, timing; /* `program` is opened again for each attempt, which repeats its statements */
    dlab_handle pending;
    dlab_db_statement statement;
    int64_t number, tries, left; /* its transaction, the attempts at it, the operations still to be drawn */
    int64_t began, blocked_at, waited;
    uint32_t shard; /* of the first statement */
    bool is_long, running, blocked, has_waited, write_follows, spread;
    bool parked; /* its statement waits for a paused shard */
} client;

typedef struct simulation {
    dlab_db *db;
    const dlab_engine_workload *p;
    dlab_engine_metrics *m;
    dlab_scheduler scheduler;
    client *clients;
    int64_t *free_at; /* of each worker of each shard */
    dlab_zipf zipf;
    dlab_rng races;
    dlab_sampler service, delay, fsync, think;
    dlab_retrier retrier;
    dlab_retry_calls *retries;
    int64_t started, last_start, committed_by_then, last_end;
    dlab_faults faults;
    size_t fault_events;      /* scheduled events of the fault plan */
    int64_t gives_up_at;      /* while only these are scheduled; otherwise 0 */
    dlab_node_faults *shards; /* NULL without a fault plan */
    dlab_intervals intervals;
    dlab_engine_sample sample;
} simulation;

static void schedule(simulation *s, uint32_t k, uint32_t kind, int64_t after)
{
    const dlab_event event = { .time = dlab_later(s->db->now, after), .kind = kind, .node = k };
    s->clients[k].pending = dlab_schedule(&s->scheduler, &event, 0);
}

static int64_t slowed(const simulation *s, uint32_t shard, bool disk, int64_t time)
{
    if (s->shards == NULL || time == 0) return time;
    const double factor = s->shards[shard].slow * (disk ? s->shards[shard].disk_slow : 1);
    return factor == 1 ? time : (int64_t)fmin((double)time * factor, (double)DLAB_TIME_MAX);
}

static unsigned trouble_at(const simulation *s, uint32_t home, uint32_t shard)
{
    const dlab_node_faults *at = &s->shards[shard];
    const bool cut = shard != home && (at->isolations > 0 || s->shards[home].isolations > 0);
    return (at->crashes > 0 ? CRASHED : 0u) | (cut ? CUT_OFF : 0u) | (at->pauses > 0 ? PAUSED : 0u);
}

/* The trouble at the shards that a client's statement needs, and with `used` at those of its earlier ones. */
static unsigned trouble_of(const simulation *s, uint32_t k, bool used)
{
    const dlab_db *db = s->db;
    const dlab_db_statement st = s->clients[k].statement;
    const uint32_t home = dlab_db_home_of(db, k), rows = st.verb == DB_COMMIT ? 0 : st.span > 0 ? st.span : 1;
    unsigned found = trouble_at(s, home, home);
    for (uint32_t row = 0; row < rows; row++)
        found |= trouble_at(s, home, dlab_db_shard_of(db, st.key + row));
    for (uint32_t x = used ? dlab_db_attempt_of(db, k)->accesses : 0; x != 0;
         x = dlab_db_access_at(db, x)->next) {
        found |= trouble_at(s, home, dlab_db_shard_of(db, dlab_db_access_at(db, x)->key));
        db->ctx->steps += x % 16 == 0;
    }
    return found;
}

static dlab_db_statement draw_statement(const simulation *s, client *c)
{
    const dlab_engine_workload *p = s->p;
    if (c->write_follows) {
        c->write_follows = false;
        return (dlab_db_statement){ .verb = DB_WRITE, .key = c->statement.key };
    }
    if (c->left-- == 0) return (dlab_db_statement){ .verb = DB_COMMIT };
    const bool hot = dlab_rng_unit(&c->program) < p->hot_fraction;
    const int64_t key = hot ? (int64_t)dlab_rng_below(&c->program, (uint64_t)p->hot_keys)
                            : dlab_zipf_draw(&s->zipf, &c->program);
    const bool reads = dlab_rng_unit(&c->program) < (c->is_long ? p->long_read_fraction : p->read_fraction);
    const double kind = dlab_rng_unit(&c->program);
    dlab_db_statement st = { .verb = reads ? DB_READ : DB_WRITE, .key = (uint32_t)key };
    if (reads && kind < p->scan_fraction) {
        st.key -= st.key % (uint32_t)p->scan_keys;
        st.span = (uint32_t)(p->keys - st.key < p->scan_keys ? p->keys - st.key : p->scan_keys);
    } else if (!reads && kind < p->modify_fraction) {
        st.verb = p->for_update ? DB_READ_FOR_UPDATE : DB_READ;
        c->write_follows = true;
    }
    return st;
}

/* The time of one message between the client's shard and those of its statement. */
static int64_t travel(simulation *s, uint32_t k)
{
    client *c = &s->clients[k];
    const uint32_t shard = dlab_db_shard_of(s->db, c->statement.key);
    bool remote = shard != dlab_db_home_of(s->db, k);
    for (uint32_t row = 1; row < c->statement.span && !remote; row++)
        remote = dlab_db_shard_of(s->db, c->statement.key + row) != shard;
    c->spread |= shard != c->shard || (remote && shard == dlab_db_home_of(s->db, k));
    return remote ? dlab_sample_ns(&s->delay, &c->timing) : 0;
}

static int64_t commit_time(simulation *s, uint32_t k)
{
    client *c = &s->clients[k];
    if (!dlab_db_attempt_of(s->db, k)->writes) return 0;
    const int messages = c->spread ? 3 : c->shard != dlab_db_home_of(s->db, k);
    int64_t time = 0;
    for (int n = 0; n < messages; n++) time = dlab_later(time, dlab_sample_ns(&s->delay, &c->timing));
    for (int n = 0; n <= c->spread; n++)
        time = dlab_later(time, slowed(s, c->shard, true, dlab_sample_ns(&s->fsync, &c->timing)));
    return time;
}

/* The time until the statement has been served, by the first worker of its shard that is free. */
static int64_t serve(simulation *s, client *c)
{
    const uint32_t shard = dlab_db_shard_of(s->db, c->statement.key);
    const int64_t time = slowed(s, shard, false, dlab_sample_wait(&s->service, &c->timing)), now = s->db->now;
    if (s->p->workers == 0) return time;
    int64_t *const all = s->free_at + shard * s->p->workers, *first = all;
    for (int64_t w = 1; w<s->p->workers && * first> now; w++)
        if (all[w] < *first) first = &all[w];
    *first = dlab_later(*first > now ? *first : now, time);
    return *first - now;
}

static void stop_waiting(simulation *s, client *c)
{
    if (c->blocked) c->waited += s->db->now - c->blocked_at;
    c->blocked = false;
    dlab_cancel(&s->scheduler, c->pending);
}

static __attribute__((noinline)) int64_t ask_policy(simulation *s, uint32_t k)
{
    const int end = dlab_db_attempt_of(s->db, k)->end;
    const int32_t error = end == DB_COMMITTED      ? DLAB_RETRY_NO_ERROR
                          : end == DB_DEADLOCK     ? DLAB_RETRY_DEADLOCK
                          : end == DB_LOCK_TIMEOUT ? DLAB_RETRY_TIMEOUT
                          : end == DB_UNAVAILABLE  ? DLAB_RETRY_UNAVAILABLE
                                                   : DLAB_RETRY_CONFLICT;
    dlab_retry_inputs inputs = dlab_retry_call_inputs(s->retries, k, error, s->db->now);
    return dlab_retry_call_ask(s->retries, k, &inputs, &s->clients[k].timing);
}

/* A shard that is down refuses at once. The client then spends the time that its statements would have taken;
 * otherwise one instant of a crash would use up all transactions of the run. */
static int64_t time_to_give_up(simulation *s, uint32_t k)
{
    if (dlab_db_attempt_of(s->db, k)->end != DB_UNAVAILABLE) return 0;
    const int64_t statements = s->clients[k].is_long ? s->p->long_ops : s->p->ops;
    return dlab_ns((double)statements * dlab_distribution_mean(&s->p->service, s->db->ctx->pool));
}

static void finish(simulation *s, uint32_t k)
{
    client *c = &s->clients[k];
    dlab_engine_metrics *m = s->m;
    const bool committed = dlab_db_attempt_of(s->db, k)->end == DB_COMMITTED;
    stop_waiting(s, c);
    c->running = c->parked = false;
    dlab_ratio_add(&s->sample.abort_fraction, !committed, 1);
    dlab_ratio_add(&m->wait_fraction, c->has_waited, 1);
    const int64_t backoff = dlab_retry_is_own(s->retries)
                                ? ask_policy(s, k)
                                : dlab_retrier_end(&s->retrier, c->tries, committed, s->db->now, &c->timing);
    if (backoff >= 0) {
        schedule(s, k, START, backoff);
        return;
    }
    dlab_ratio_add(&m->success_ratio, committed, 1);
    if (c->is_long) dlab_ratio_add(&m->long_success_ratio, committed, 1);
    if (committed) dlab_histogram_record(c->is_long ? &m->long_latency : &m->latency, s->db->now - c->began);
    dlab_histogram_record(&m->lock_wait, c->waited);
    s->sample.throughput.num += committed;
    dlab_ratio_add(&s->sample.latency, dlab_seconds(s->db->now - c->began), committed);
    s->last_end = s->db->now;
    c->tries = 0;
    schedule(s, k, START, dlab_later(time_to_give_up(s, k), dlab_sample_ns(&s->think, &c->timing)));
}

/* When the client's wait times out. MySQL looks for such waits once a second (lock_wait_timeout_thread). It
 * has no shorter timeouts, so the model looks for those once in each timeout. */
static int64_t expiry(const simulation *s, const client *c)
{
    const double timeout = s->db->p->lock_timeout;
    if (isinf(timeout)) return INT64_MAX;
    const int64_t due = dlab_later(c->blocked_at, dlab_ns(timeout)), period = dlab_ns(fmin(timeout, 1));
    return s->db->system == DB_MYSQL ? dlab_later(due, period - due % period) : due;
}

static void set_timer(simulation *s, uint32_t k, bool checked)
{
    const dlab_db_params *p = s->db->p;
    if (!checked && p->deadlock == DB_DETECT && p->deadlock_timeout > 0 &&
        p->deadlock_timeout < p->lock_timeout)
        schedule(s, k, CHECK_DEADLOCK, dlab_ns(p->deadlock_timeout));
    else if (isfinite(p->lock_timeout)) schedule(s, k, TIME_OUT, expiry(s, &s->clients[k]) - s->db->now);
}

static void start_waiting(simulation *s, uint32_t k)
{
    client *c = &s->clients[k];
    c->blocked = c->has_waited = true;
    c->blocked_at = s->db->now;
    set_timer(s, k, false);
}

static void execute(simulation *s, uint32_t k)
{
    client *c = &s->clients[k];
    const unsigned trouble = s->shards != NULL ? trouble_of(s, k, c->statement.verb == DB_COMMIT) : 0;
    c->parked = trouble == PAUSED;
    if (c->parked) return;
    if (trouble != 0) dlab_db_end(s->db, k, DB_UNAVAILABLE);
    const dlab_db_result result = trouble != 0 ? DB_ENDED : dlab_db_execute(s->db, k, c->statement);
    if (result == DB_ENDED) {
        finish(s, k);
    } else if (result == DB_WAITS) {
        start_waiting(s, k);
    } else {
        const int64_t served = serve(s, c), back = dlab_later(served, travel(s, k));
        c->statement = draw_statement(s, c);
        const bool commits = s->db->sessions[k].committing = c->statement.verb == DB_COMMIT;
        schedule(s, k, ARRIVE, dlab_later(back, commits ? commit_time(s, k) : travel(s, k)));
    }
}

static void start(simulation *s, uint32_t k)
{
    client *c = &s->clients[k];
    dlab_db *db = s->db;
    if (c->tries == 0) {
        if (s->started == s->p->transaction_count) return;
        if (s->started == s->p->transaction_count / 4)
            dlab_clock_jump(&db->shards[0].clock, db->now, (int64_t)(db->p->jump * 1e9));
        c->number = s->started++;
        c->began = s->last_start = db->now;
        c->waited = 0;
        s->committed_by_then = (int64_t)s->m->success_ratio.num;
    }
    if (dlab_retry_is_own(s->retries)) dlab_retry_call_begin(s->retries, k, 0, ++c->tries, db->now);
    else dlab_retrier_begin(&s->retrier, ++c->tries, db->now);
    if (dlab_db_begin(db, k, c->number, c->tries > 1)) return;
    dlab_stream(db->ctx, &c->program, dlab_purpose_of("transactions.engine.program"), (uint64_t)c->number);
    c->is_long = dlab_rng_unit(&c->program) < s->p->long_fraction;
    c->left = c->is_long ? s->p->long_ops : s->p->ops;
    c->running = true;
    c->has_waited = c->write_follows = c->spread = false;
    c->statement = draw_statement(s, c);
    c->shard = dlab_db_shard_of(db, c->statement.key);
    const int64_t there = travel(s, k);
    if (there > 0) schedule(s, k, ARRIVE, there);
    else execute(s, k);
}

static int strike(void *self, dlab_faults *faults, const dlab_fault *fault, bool begins)
{
    simulation *s = self;
    const int32_t kind = fault->blow.kind;
    const bool changed = dlab_node_faults_apply(&s->shards[fault->blow.victim], faults, fault, begins);
    for (uint32_t k = 0; changed && k < s->p->concurrency && !s->db->ctx->err.code; k++) {
        client *c = &s->clients[k];
        if (kind == DLAB_FAULT_CRASH && begins && c->running && (trouble_of(s, k, true) & CRASHED)) {
            dlab_db_end(s->db, k, DB_UNAVAILABLE);
            finish(s, k);
        } else if (kind == DLAB_FAULT_PAUSE && !begins && c->parked) {
            c->parked = false;
            schedule(s, k, ARRIVE, 0);
        }
    }
    if (s->db->ctx->err.code) return s->db->ctx->err.code;
    return dlab_step(s->db->ctx, (faults->count + (uint64_t)s->p->concurrency) / 32);
}

static int64_t time_now(void *self) { return ((simulation *)self)->db->now; }

/* The node of a FAULT or HEAL is the process of the fault plan. */
static int at_time(void *self, int64_t time, bool ends, uint32_t node, size_t process)
{
    simulation *s = self;
    (void)node;
    s->fault_events++;
    (void)dlab_schedule(&s->scheduler,
                        &(dlab_event){ .time = time, .kind = ends ? HEAL : FAULT, .node = (uint32_t)process },
                        0);
    return s->db->ctx->err.code;
}

/* A fault_timeline does not serve here: it keeps no factor for slow disks, and its changes would not take
 * their turn among the clients' events of the same instant. */
static int open_faults(simulation *s, dlab_ref plan, dlab_ctx *ctx)
{
    if (plan.count == 0) return DLAB_OK;
    const dlab_fault_host host = { .self = s,
                                   .ctx = ctx,
                                   .name = ctx->model->name,
                                   .nodes = (uint32_t)s->db->p->shards,
                                   .kinds = 1u << DLAB_FAULT_CRASH | 1u << DLAB_FAULT_PAUSE |
                                            1u << DLAB_FAULT_SLOW | 1u << DLAB_FAULT_ISOLATE |
                                            1u << DLAB_FAULT_DISK_SLOW,
                                   .now = time_now,
                                   .at = at_time,
                                   .strike = strike };
    s->shards = dlab_alloc(ctx, host.nodes, sizeof *s->shards);
    if (s->shards == NULL) return ctx->err.code;
    for (uint32_t k = 0; k < host.nodes; k++) s->shards[k] = DLAB_NO_FAULTS;
    return dlab_faults_open(&s->faults, plan, NULL, 0, &host);
}

static void read_levels(simulation *s)
{
    s->sample.queue_length = 0;
    s->sample.nodes_up = s->db->p->shards;
    for (const client *c = s->clients; c < s->clients + s->p->concurrency; c++)
        s->sample.queue_length += c->blocked || c->parked;
    for (uint32_t k = 0; s->shards != NULL && k < s->db->p->shards; k++)
        s->sample.nodes_up -= s->shards[k].crashes > 0 || s->shards[k].pauses > 0;
    s->db->ctx->steps += (uint64_t)s->p->concurrency / 64;
}

static void handle(simulation *s, uint32_t kind, uint32_t k)
{
    s->fault_events -= kind == FAULT || kind == HEAL;
    if (kind == START) start(s, k);
    else if (kind == FAULT) (void)dlab_faults_begin(&s->faults, k);
    else if (kind == HEAL) (void)dlab_faults_end(&s->faults, k);
    else if (kind == ARRIVE) execute(s, k);
    else if (kind == CHECK_DEADLOCK && !dlab_db_is_deadlocked(s->db, k)) set_timer(s, k, true);
    else {
        dlab_db_end(s->db, k, kind == TIME_OUT ? DB_LOCK_TIMEOUT : DB_DEADLOCK);
        finish(s, k);
    }
    while (!s->db->ctx->err.code && dlab_db_update(s->db, &k)) {
        client *c = &s->clients[k];
        if (c->running && dlab_db_attempt_of(s->db, k)->end != DB_RUNNING) {
            finish(s, k);
        } else if (c->blocked && s->db->sessions[k].waits_for == 0) {
            /* MySQL ends all expired waits before any of their transactions gives up a lock. */
            if (s->db->system == DB_MYSQL && expiry(s, c) == s->db->now) continue;
            stop_waiting(s, c);
            execute(s, k);
        } else if (c->blocked && s->db->system == DB_POSTGRESQL) {
            stop_waiting(s, c);
            start_waiting(s, k);
        }
    }
}

static int prepare(simulation *s, const dlab_retry *retry, dlab_ctx *ctx)
{
    const dlab_engine_workload *p = s->p;
    s->clients = dlab_alloc(ctx, (size_t)p->concurrency, sizeof(client));
    s->free_at = dlab_alloc(ctx, (size_t)(s->db->p->shards * p->workers + 1), sizeof(int64_t));
    s->retries = dlab_retry_calls_open(ctx, p->retry, 1);
    s->db->preloaded = p->scan_fraction > 0 ? 0 : UINT32_MAX;
    if (ctx->err.code || dlab_db_open(s->db, (uint32_t)p->keys, (uint32_t)p->concurrency) ||
        dlab_zipf_init(&s->zipf, p->keys, p->zipf, &ctx->err) || dlab_retrier_open(&s->retrier, retry, ctx) ||
        dlab_sampler_init(&s->service, &p->service, ctx->pool, 0, &ctx->arena, &ctx->err) ||
        dlab_sampler_init(&s->delay, &p->delay, ctx->pool, 0, &ctx->arena, &ctx->err) ||
        dlab_sampler_init(&s->fsync, &p->fsync, ctx->pool, 0, &ctx->arena, &ctx->err) ||
        dlab_sampler_init(&s->think, &p->think_time, ctx->pool, 0, &ctx->arena, &ctx->err))
        return ctx->err.code;
    dlab_stream(ctx, &s->races, dlab_purpose_of("transactions.engine.races"), 0);
    s->db->races = &s->races;
    if (dlab_recording(ctx)) dlab_db_show_open(s->db, 0, 0);
    for (uint32_t k = 0; k < p->concurrency; k++) {
        dlab_stream(ctx, &s->clients[k].timing, dlab_purpose_of("transactions.engine.timing"), k);
        schedule(s, k, START, dlab_think_first(&p->think_time, &s->think, &s->clients[k].timing));
    }
    return ctx->err.code;
}

/* The time up to which a run with faults takes its next event. Clients that all wait for a fault to end have
 * limited patience, because recurring faults would keep the run going. */
static int64_t horizon(simulation *s)
{
    if (s->scheduler.live > s->fault_events) s->gives_up_at = 0;
    else if (s->gives_up_at == 0) s->gives_up_at = dlab_faults_give_up_at(&s->faults, s->db->now);
    return s->gives_up_at > 0 ? s->gives_up_at : INT64_MAX;
}

static void close_series(simulation *s)
{
    read_levels(s);
    if (!s->db->ctx->err.code) (void)dlab_intervals_close(&s->intervals, s->db->now + 1);
    s->intervals.end = INT64_MAX;
}

/* Count the transactions that have not ended, and undo their attempts, so that the final state has only
 * committed writes. */
static void count_unanswered(simulation *s)
{
    dlab_engine_metrics *m = s->m;
    const double offered = (double)s->p->transaction_count;
    m->unanswered = (dlab_ratio){ offered - m->success_ratio.den, offered };
    m->success_ratio.den = offered;
    if (m->unanswered.num == 0 || DLAB_CHECK(&s->db->ctx->err, s->shards != NULL)) return;
    s->db->scene = NULL;
    for (uint32_t k = 0; k < s->p->concurrency; k++) {
        if (!s->clients[k].running) continue;
        m->long_success_ratio.den += s->clients[k].is_long;
        if (dlab_db_attempt_of(s->db, k)->end == DB_RUNNING) dlab_db_end(s->db, k, DB_RUNNING);
    }
}

/* Without faults, the clients' last events, which find no work, are part of the run. */
static void simulate(simulation *s, dlab_ctx *ctx)
{
    /* Clients that each run a single transaction leave no measured time, so the series covers the run. */
    const bool has_window = s->p->transaction_count > s->p->concurrency;
    for (dlab_event event; !ctx->err.code && !dlab_step(ctx, 1);) {
        const bool done = s->m->success_ratio.den == (double)s->p->transaction_count;
        const bool is_measured = !done && !(has_window && s->started == s->p->transaction_count);
        if (!is_measured && s->intervals.end != INT64_MAX) close_series(s);
        if (done && s->shards != NULL) break;
        if (!dlab_next(&s->scheduler, s->shards != NULL ? horizon(s) : INT64_MAX, &event)) break;
        while (event.time >= s->intervals.end) {
            read_levels(s);
            const int64_t idle = (event.time - s->intervals.end) / s->intervals.length;
            if (s->intervals.begin > s->db->now && idle > IDLE_INTERVALS)
                s->intervals.end += idle * s->intervals.length;
            if (dlab_intervals_next(&s->intervals)) return;
        }
        s->db->now = event.time;
        handle(s, event.kind, event.node);
    }
    close_series(s);
    if (!ctx->err.code) count_unanswered(s);
}

int dlab_engine_run_clients(dlab_db *db, const dlab_engine_workload *p, dlab_ref faults, double interval,
                            dlab_engine_metrics *m)
{
    dlab_ctx *ctx = db->ctx;
    simulation s = { .db = db, .p = p, .m = m };
    const dlab_retry retry = { .max_attempts = p->max_attempts,
                               .backoff = p->backoff,
                               .backoff_factor = 2,
                               .backoff_max = p->backoff_max,
                               .jitter = DLAB_JITTER_FULL };
    if (!dlab_scheduler_open(&s.scheduler, ctx->arena.memory, &ctx->err) && !prepare(&s, &retry, ctx) &&
        !open_faults(&s, faults, ctx) &&
        !dlab_intervals_open(&s.intervals, ctx, ENGINE_SERIES, interval, &s.sample, 1))
        simulate(&s, ctx);
    db->races = NULL;
    ctx->fingerprint = s.scheduler.fingerprint;
    dlab_faults_close(&s.faults, s.scheduler.now);
    dlab_scheduler_close(&s.scheduler);
    if (ctx->err.code) return ctx->err.code;
    /* Throughput is measured until the last start, because afterwards the clients run out of work. */
    m->throughput = s.committed_by_then > 0 ? (double)s.committed_by_then / dlab_seconds(s.last_start)
                                            : m->success_ratio.num / dlab_seconds(s.last_end);
    return DLAB_OK;
}
