/* The consumer in simulated time. Every delivery has its own worker, and a step takes effect when its time
 * has passed. A run ends when all deliveries are acknowledged, or wait for an instance that is down for
 * good. See idempotent_consumer.h. */
#include <stdlib.h>
#include <string.h>

#include "engine/frame/load_changes.h"
#include "models/messaging/idempotent_consumer/internal.h"

enum { EVICTION_STEPS = 20, WORDS_PER_STEP = 512 };

/* Schedule the end of a worker's work, or the crash of its instance that comes first, and return that time. A
 * new delivery waits until its instance runs. */
static int64_t schedule_work(simulation *s, uint32_t kind, delivery d, int64_t from, int64_t work_ns)
{
    const uint32_t node = node_of(d);
    int64_t end = dlab_timeline_done(s->timeline, node, from, work_ns);
    if (s->timeline != NULL && s->commands[d.command].crashes < s->p->crashes_max) {
        const int64_t start = d.worker.position == 0 ? dlab_timeline_done(s->timeline, node, from, 0) : from;
        const int64_t crash = dlab_timeline_next_crash(s->timeline, node, start, end);
        if (crash <= end) {
            s->commands[d.command].crashes++;
            kind = INTERRUPT;
            end = crash;
        }
    }
    schedule(s, kind, end, d);
    return end;
}

/* Begin the next step, and return when it ends. */
static int64_t proceed(simulation *s, delivery d, int64_t from)
{
    const unsigned parts = dlab_idempotent_consumer_next(s->p, &d.worker);
    const int64_t length = draw_step(s, &d, parts);
    const int64_t end = schedule_work(s, parts & CONSUMER_CHECK ? LOOKUP : STEP, d, from, length);
    if (dlab_recording(s->ctx)) {
        /* A paused instance can crash before it resumes, which ends the step before it would begin. */
        const int64_t resumes = dlab_timeline_done(s->timeline, node_of(d), from, 0);
        const int64_t begins = resumes < end ? resumes : end;
        if (begins < DLAB_TIME_MAX) dlab_inbox_show_work(shown(s, d, begins), parts);
    }
    return end;
}

static void deliver(simulation *s, uint32_t i, int64_t time)
{
    const delivery d = { .command = i, .number = s->commands[i].core.deliveries++ };
    s->sample.queue_length++;
    if (dlab_recording(s->ctx)) dlab_inbox_show_delivery(shown(s, d, s->scheduler.now), time);
    proceed(s, d, time);
}

static void send(simulation *s, uint32_t i, int64_t now)
{
    const dlab_idempotent_consumer_params *p = s->p;
    sent_command *c = &s->commands[i];
    s->sample.offered.num++;
    c->account = (uint32_t)dlab_rng_below(&s->account_rng, (uint64_t)p->accounts);
    c->core = (dlab_idempotent_consumer_command){ .payload = i, .version = ++s->accounts[c->account].source };
    c->key = i > 0 && c[-1].key == i - 1 && coin(s, COIN_REUSE, i, p->key_reuse) ? i - 1 : i;
    int64_t time = dlab_later(now, draw(&s->delay));
    if (coin(s, DLAB_COIN_REORDER, i, p->reorder)) time = dlab_later(time, draw(&s->reorder));
    deliver(s, i, time);
    if (coin(s, DLAB_COIN_AGAIN, i, p->duplicate))
        deliver(s, i,
                coin(s, COIN_CONCURRENT, i, p->concurrent_share) ? time
                                                                 : dlab_later(time, draw(&s->redelivery)));
    if (i + 1 >= p->commands) return;
    const int64_t gap = dlab_load_gap(s->ctx, now, dlab_ns(1 / p->arrival_rate));
    schedule(s, SEND, dlab_later(now, gap), (delivery){ .command = i + 1 });
}

/* In each new window, an empty filter replaces the oldest. */
static void rotate(simulation *s, int64_t now)
{
    const int64_t generation = now / dlab_ns(s->p->dedup_window), kept = s->p->generations;
    for (int64_t g = generation; g > s->generation && g > generation - kept; g--) {
        const dlab_key_filter *f = &s->filters[g % kept];
        memset(f->cells, 0, (size_t)f->words * sizeof *f->cells);
        if (dlab_step(s->ctx, f->words / WORDS_PER_STEP)) return;
    }
    s->generation = generation;
}

static inline void refresh(simulation *s, uint32_t key, int64_t now)
{
    entry *e = &s->entries[key];
    if (e->key.state == CONSUMER_HELD && s->p->guard == CONSUMER_LEASE && now >= e->held_until)
        e->key.state = CONSUMER_FREE;
    if (e->key.state == CONSUMER_HELD || !dlab_idempotent_consumer_has_filters(s->p)) return;
    rotate(s, now);
    e->key.state = CONSUMER_FREE;
    for (int64_t g = 0; g < s->p->generations; g++)
        if (dlab_key_filter_has(&s->filters[g], s->ctx->key + key)) e->key.state = CONSUMER_DONE;
}

void dlab_inbox_refresh(simulation *s, uint32_t key, int64_t now) { refresh(s, key, now); }

static inline void remember(simulation *s, uint32_t key, int64_t now)
{
    if (dlab_idempotent_consumer_has_filters(s->p)) {
        rotate(s, now);
        if (dlab_key_filter_add(&s->filters[s->generation % s->p->generations], s->ctx->key + key)) return;
        s->m->evicted_keys++;
        (void)dlab_step(s->ctx, EVICTION_STEPS);
        return;
    }
    if (++s->stored > s->stored_max) s->stored_max = s->stored;
    if (s->p->store == CONSUMER_WINDOW)
        schedule(s, FORGET, dlab_later(now, dlab_ns(s->p->dedup_window)), (delivery){ .command = key });
}

/* Does the design rule out a second effect this long after the first lookup? */
static bool guarantees_once(const dlab_idempotent_consumer_params *p, int64_t age)
{
    const bool atomic =
        p->guard == CONSUMER_RECORD_FIRST || (p->guard == CONSUMER_TRANSACTION && !p->external_effect);
    return atomic &&
           (p->store == CONSUMER_TABLE || (p->store == CONSUMER_WINDOW && age < dlab_ns(p->dedup_window)));
}

static bool guarantees_no_loss(const dlab_idempotent_consumer_params *p)
{
    if (p->operation == CONSUMER_CAS || p->operation == CONSUMER_ADD_IF_NEWER ||
        dlab_idempotent_consumer_has_filters(p))
        return false;
    return p->store == CONSUMER_NO_STORE ||
           (p->guard != CONSUMER_RECORD_FIRST && (p->key_reuse == 0 || p->compare_payload));
}

/* Record a step in the output table and the metrics, and check at_most_once. */
static inline __attribute__((always_inline)) void observe(simulation *s, const delivery *d, unsigned parts,
                                                          int result, int64_t now)
{
    sent_command *c = &s->commands[d->command];
    const dlab_idempotent_consumer_row row = {
        dlab_seconds(now), d->command, d->number, c->account, result, s->accounts[c->account].balance
    };
    if (dlab_wants(s->ctx, CONSUMER_STEPS_TABLE) && dlab_emit(s->ctx, CONSUMER_STEPS_TABLE, &row)) return;
    s->sample.throughput.num += result == CONSUMER_ACKNOWLEDGED;
    s->sample.skip_rate.num += result == CONSUMER_SKIPPED;
    s->sample.queue_length -= result == CONSUMER_ACKNOWLEDGED || result == CONSUMER_CRASHED;
    if (result == CONSUMER_CRASHED || result == CONSUMER_BLOCKED) return;
    if (!c->looked_up) {
        dlab_ratio_add(&s->m->false_drops, result == CONSUMER_SKIPPED, 1);
        c->looked_up = true;
        c->looked_up_at = now;
    }
    if ((parts & CONSUMER_APPLY) && c->core.passes > 1 && guarantees_once(s->intended, now - c->looked_up_at))
        dlab_break(&s->m->invariants, CONSUMER_AT_MOST_ONCE);
    if (result == CONSUMER_FETCHED)
        dlab_ratio_add(&s->m->newer_reads, d->worker.fetched > c->core.version, 1);
    if (result != CONSUMER_ACKNOWLEDGED) return;
    c->acknowledged = true;
    dlab_histogram_record(&s->m->added_latency, d->added_ns);
}

static inline __attribute__((always_inline)) int take_step(simulation *s, delivery *d, unsigned parts,
                                                           bool crashes, int64_t now)
{
    sent_command *c = &s->commands[d->command];
    entry *e = &s->entries[c->key];
    const bool known = e->key.state == CONSUMER_DONE;
    const int effects = c->core.effects;
    const int result = dlab_idempotent_consumer_step(
        s->p,
        (dlab_idempotent_consumer_step_context){ &d->worker, &c->core, &e->key, &s->accounts[c->account] },
        crashes);
    s->sample.double_effects += effects > 0 && c->core.effects > effects;
    if (!known && e->key.state == CONSUMER_DONE) remember(s, c->key, now);
    observe(s, d, parts, result, now);
    return result;
}

int dlab_inbox_take_step(simulation *s, delivery *d, unsigned parts, bool crashes, int64_t now)
{
    return take_step(s, d, parts, crashes, now);
}

void dlab_inbox_forget(simulation *s, uint32_t key, int64_t now)
{
    s->entries[key].key.state = CONSUMER_FREE;
    s->stored--;
    if (dlab_recording(s->ctx)) dlab_inbox_show_expiry(s->ctx->scene, now, key);
}

static void step(simulation *s, delivery d, int64_t now, bool interrupted)
{
    const dlab_idempotent_consumer_params *p = s->p;
    sent_command *c = &s->commands[d.command];
    entry *e = &s->entries[c->key];
    const unsigned parts = dlab_idempotent_consumer_next(p, &d.worker);
    if (parts & CONSUMER_CHECK) refresh(s, c->key, now);
    const bool waits = (parts & CONSUMER_CHECK) && e->key.state == CONSUMER_HELD;
    const bool crashes = !interrupted && !waits && crashes_before(s, &d, parts);
    const uint32_t balance = s->accounts[c->account].balance;
    const int result = take_step(s, &d, parts, crashes || interrupted, now);
    if (dlab_recording(s->ctx)) dlab_inbox_show_step(shown(s, d, now), result, balance);
    if (result == CONSUMER_CRASHED) {
        c->crashes += crashes;
        deliver(s, d.command, dlab_later(now, draw(&s->redelivery)));
    } else if (result == CONSUMER_BLOCKED) {
        d.added_ns = dlab_later(d.added_ns, e->held_until - now);
        schedule_work(s, LOOKUP, d, e->held_until, 0);
    } else if (result != CONSUMER_ACKNOWLEDGED) {
        const int64_t end = proceed(s, d, now);
        if (p->guard == CONSUMER_TRANSACTION) e->held_until = end;
        else if (result == CONSUMER_CLAIMED) e->held_until = dlab_later(now, dlab_ns(p->lease));
    }
}

static int begin(simulation *s)
{
    const dlab_idempotent_consumer_params *p = s->p;
    dlab_ctx *ctx = s->ctx;
    random_time *times[] = { &s->delay, &s->redelivery, &s->reorder, &s->service, &s->store };
    const dlab_distribution *distributions[] = { &p->delay, &p->duplicate_delay, &p->reorder_delay,
                                                 &p->service, &p->store_delay };
    for (size_t i = 0; i < sizeof times / sizeof *times; i++) {
        dlab_stream(ctx, &times[i]->rng, dlab_purpose_of("messaging.inbox.times"), i);
        if (dlab_sampler_init(&times[i]->sampler, distributions[i], ctx->pool, 0, &ctx->arena, &ctx->err))
            return ctx->err.code;
    }
    for (unsigned i = 0; i <= COIN_CRASH; i++) dlab_stream(ctx, &s->coins[i], DLAB_PURPOSE_CHANCE, i);
    dlab_stream(ctx, &s->account_rng, dlab_purpose_of("messaging.inbox.accounts"), 0);
    s->command_count = ctx->port == NULL ? p->commands : 0; /* a component grows its arrays */
    s->account_count = ctx->port == NULL ? p->accounts : ctx->port->demand.keys;
    s->series_end = ctx->port == NULL ? p->commands * dlab_ns(1 / p->arrival_rate) : DLAB_TIME_MAX;
    if (ctx->load != NULL)
        s->series_end = dlab_ns(dlab_load_stretch(ctx->load, 0, dlab_seconds(s->series_end)));
    s->commands = dlab_alloc(ctx, (size_t)s->command_count, sizeof *s->commands);
    s->entries = dlab_alloc(ctx, (size_t)s->command_count, sizeof *s->entries);
    s->accounts = dlab_alloc(ctx, (size_t)s->account_count, sizeof *s->accounts);
    for (int64_t g = 0; dlab_idempotent_consumer_has_filters(p) && g < p->generations && !ctx->err.code;
         g++) {
        dlab_key_filter *f = &s->filters[g];
        *f = dlab_key_filter_shape(p->store == CONSUMER_CUCKOO, (double)p->filter_keys, p->filter_error);
        if (dlab_step(ctx, f->words / WORDS_PER_STEP)) break;
        f->cells = dlab_alloc(ctx, (size_t)f->words, sizeof *f->cells);
        s->m->memory += (double)((f->bits + 7) / 8);
    }
    return ctx->err.code;
}

/* Alone, the series stops where the next command after the last would be sent. */
void dlab_inbox_advance_series(simulation *s, int64_t now)
{
    const int64_t last = s->series_end;
    while (s->intervals.end <= now && s->intervals.end <= last) {
        s->sample.nodes_up = CONSUMER_NODES - dlab_timeline_stopped(s->timeline, s->intervals.end - 1);
        if (dlab_intervals_next(&s->intervals)) return;
    }
    if (now < last) return;
    s->sample.nodes_up = CONSUMER_NODES - dlab_timeline_stopped(s->timeline, last - 1);
    (void)dlab_intervals_close(&s->intervals, last);
    s->intervals.end = INT64_MAX;
}

static void audit(const simulation *s)
{
    const dlab_idempotent_consumer_params *p = s->p;
    dlab_idempotent_consumer_metrics *m = s->m;
    int64_t delivered = 0;
    for (const sent_command *c = s->commands; c < s->commands + s->command_count; c++) {
        const dlab_idempotent_consumer_command *l = &c->core;
        delivered += l->deliveries > 0;
        m->deliveries += l->deliveries;
        m->missed_duplicates.num += l->passes - (l->passes > 0);
        m->double_effects += l->effects - (l->effects > 0);
        m->mismatches += l->rejected && l->passes == 0;
        dlab_ratio_add(&m->unanswered, !c->acknowledged, 1);
        if (!c->acknowledged || !dlab_idempotent_consumer_lost(p, l, &s->accounts[c->account])) continue;
        m->lost++;
        if (guarantees_no_loss(s->intended)) dlab_break(&m->invariants, CONSUMER_NOTHING_LOST);
    }
    m->missed_duplicates.den = (double)(m->deliveries - delivered);
    for (const dlab_idempotent_consumer_account *a = s->accounts; a < s->accounts + s->account_count; a++) {
        m->balance += a->balance;
        m->ledger_error += llabs((int64_t)a->balance - a->source);
        dlab_ratio_add(&m->wrong_accounts, a->balance != a->source, 1);
    }
    m->memory += (double)s->stored_max * (p->key_bytes + (p->compare_payload ? CONSUMER_DIGEST_BYTES : 0));
}

static void simulate(simulation *s)
{
    dlab_ctx *ctx = s->ctx;
    send(s, 0, 0);
    /* A step of an instance that is down for good would end at DLAB_TIME_MAX. */
    const int64_t end = s->timeline != NULL ? DLAB_TIME_MAX - 1 : DLAB_TIME_MAX;
    for (dlab_event e; !ctx->err.code && !dlab_step(ctx, 1) && dlab_next(&s->scheduler, end, &e);) {
        if (s->intervals.end < INT64_MAX) dlab_inbox_advance_series(s, e.time);
        if (e.kind == SEND) send(s, e.node, e.time);
        else if (e.kind == FORGET) dlab_inbox_forget(s, e.node, e.time);
        else step(s, delivery_of(&e), e.time, e.kind == INTERRUPT);
    }
}

int dlab_idempotent_consumer_run(const dlab_idempotent_consumer_params *p,
                                 const dlab_idempotent_consumer_params *intended,
                                 dlab_idempotent_consumer_metrics *m, dlab_ctx *ctx)
{
    simulation s = { .p = p, .intended = intended, .m = m, .ctx = ctx };
    if (begin(&s)) return ctx->err.code;
    if (dlab_recording(ctx)) dlab_inbox_show_nodes(ctx->scene, p->operation == CONSUMER_FETCH);
    const double span = dlab_load_time_of(p->faults, ctx->pool, (double)p->commands / p->arrival_rate);
    const dlab_node_group nodes[] = { { "consumer", CONSUMER_NODES }, { NULL, 0 } };
    const dlab_timeline_plan plan = { .faults = p->faults,
                                      .nodes = CONSUMER_NODES,
                                      .kinds = DLAB_KINDS_NODE,
                                      .names = nodes,
                                      .calm_from = ctx->port == NULL ? dlab_timeline_until(span) : 0 };
    if (!dlab_scheduler_open(&s.scheduler, ctx->arena.memory, &ctx->err) &&
        !dlab_intervals_open(&s.intervals, ctx, CONSUMER_SERIES_TABLE, p->interval, &s.sample, 1) &&
        !dlab_timeline_open(&s.timeline, &plan, ctx)) {
        if (ctx->port != NULL) (void)dlab_inbox_serve(&s);
        else simulate(&s);
    }
    if (!ctx->err.code) dlab_inbox_advance_series(&s, DLAB_TIME_MAX);
    ctx->fingerprint = s.scheduler.fingerprint;
    dlab_scheduler_close(&s.scheduler);
    if (!ctx->err.code) audit(&s);
    return ctx->err.code;
}
