/* See run.h. */
#include <math.h>

#include "engine/frame/load_changes.h"
#include "engine/protocol/trial_series.h"
#include "engine/sim/patience.h"
#include "engine/swarm/hooks.h"
#include "engine/swarm/trials.h"
#include "models/transactions/atomic_commit/run.h"

enum { SECTOR = 256 * sizeof(dlab_atomic_commit_record) }; /* whole records, so that none is torn */

dlab_atomic_commit_rules dlab_atomic_commit_rules_of(const dlab_atomic_commit_params *p,
                                                     dlab_atomic_commit_bugs bugs)
{
    const bool idle = p->protocol != COMMIT_PAXOS && p->transaction_count < p->coordinators;
    return (dlab_atomic_commit_rules){ .protocol = p->protocol,
                                       .termination = p->termination,
                                       .participants = (uint32_t)p->participants,
                                       .coordinators =
                                           (uint32_t)(idle ? p->transaction_count : p->coordinators),
                                       .transactions = (uint32_t)p->transaction_count,
                                       .timeout_ns = dlab_ns(p->timeout),
                                       .thrifty = p->thrifty,
                                       .bugs = bugs };
}

static int64_t now(const commit_run *s) { return dlab_world_now(&s->world); }

static commit_part *part_of(const commit_run *s, uint32_t id, uint32_t node)
{
    return &s->parts[(size_t)id * s->rules.participants + node - 1];
}

/* --- Measurements */

static void spread_doubt(commit_run *s, double from, double to)
{
    s->doubt_area += fmax(fmin(to, dlab_seconds(s->measured_until)) - from, 0);
    if (s->timeline == NULL) return;
    for (size_t k = (size_t)fmin(from / s->interval, COMMIT_INTERVALS); k < COMMIT_INTERVALS; k++) {
        const double inside = fmin(to, (double)(k + 1) * s->interval) - fmax(from, (double)k * s->interval);
        if (inside < 0) break;
        s->timeline[k].in_doubt += inside / s->interval / s->rules.participants;
    }
}

static void release(commit_run *s, commit_part *part)
{
    if (part->doubted != 0) {
        dlab_histogram_record(&s->m->doubt_time, now(s) + 1 - part->doubted);
        dlab_histogram_record(&s->m->lock_time,
                              now(s) + 1 - (part->locked != 0 ? part->locked : part->doubted));
        spread_doubt(s, (double)(part->doubted - 1) * 1e-9, (double)now(s) * 1e-9);
        s->doubts--;
    }
    *part = (commit_part){ 0, 0 };
}

static void note_gap(commit_run *s, int64_t ns)
{
    if (ns > s->longest_gap) s->longest_gap = ns;
}

/* A transaction on the hot row commits, which ends a gap. If all earlier waiters were aborted before it
 * arrived, the row was idle in between, and that time does not count. */
static void end_gap(commit_run *s, int64_t arrived)
{
    const bool idle = s->first_hot_wait < s->last_hot_abort && s->last_hot_abort < arrived;
    if (s->first_hot_wait > 0) note_gap(s, (idle ? s->last_hot_abort : now(s)) - s->first_hot_wait);
    note_gap(s, now(s) - (arrived > s->last_hot_commit ? arrived : s->last_hot_commit));
    s->last_hot_commit = now(s);
    s->first_hot_wait = 0;
}

static void count_commit(commit_run *s, commit_monitor *x)
{
    const double k = (double)now(s) * 1e-9 / s->interval;
    x->committed = true;
    s->measured_commits += now(s) <= s->measured_until;
    dlab_histogram_record(&s->m->latency, now(s) - x->arrived);
    if (x->hot) end_gap(s, x->arrived);
    if (s->timeline == NULL || k >= COMMIT_INTERVALS) return;
    s->timeline[(size_t)k].throughput += 1 / s->interval;
    if (x->hot) s->timeline[(size_t)k].hot_throughput += 1 / s->interval;
}

static void on_apply(commit_run *s, uint32_t node, unsigned what, uint32_t id)
{
    commit_monitor *x = &s->monitors[id];
    if (what == IS_COMMITTED && !x->committed) count_commit(s, x);
    if (what == IS_ABORTED && x->hot && !x->vetoed && !x->aborted) s->last_hot_abort = now(s);
    if (what == IS_ABORTED) x->aborted = true;
    if (!dlab_atomic_commit_is_participant(&s->rules, node)) return;
    commit_part *part = part_of(s, id, node);
    if (what != IS_PREPARED) {
        if (x->hot && node == COMMIT_HOT_NODE && part->doubted != 0) note_gap(s, now(s) + 1 - part->doubted);
        if (dlab_recording(s->ctx) && part->doubted != 0) dlab_atomic_commit_show_doubt(s, node, id, -1);
        release(s, part);
    } else if (part->doubted == 0) {
        part->doubted = now(s) + 1;
        s->doubts++;
        if (dlab_recording(s->ctx)) dlab_atomic_commit_show_doubt(s, node, id, 1);
    }
}

static int on_output(void *arg, dlab_world *w, uint32_t node, const dlab_output *o)
{
    commit_run *s = arg;
    commit_monitor *x = &s->monitors[message_transaction(&o->message)];
    const unsigned kind = o->message.kind;
    (void)w;
    if (o->kind == DLAB_APPLY) on_apply(s, node, kind, message_transaction(&o->message));
    else if (kind == NOTE_SPLIT) return dlab_atomic_commit_cut(s, split_members(&o->message), 1);
    else if (kind == NOTE_BLOCKED) x->stalled = s->repaired + 1;
    else if (kind == NOTE_ENDED && !x->ended && x->committed) {
        x->ended = true;
        dlab_histogram_record(&s->m->completion_time, now(s) - x->arrived);
    }
    return DLAB_OK;
}

/* Count the outcomes in a restarted participant's log, since it may have crashed before reporting them. The
 * steps of reading the log are charged here. */
static void on_restart(commit_run *s, uint32_t node, const dlab_atomic_commit_record *records)
{
    s->repaired++;
    (void)dlab_step(s->ctx, s->rules.transactions / 64);
    for (uint32_t id = 0; id < s->arrived && dlab_atomic_commit_is_participant(&s->rules, node); id++)
        if (dlab_atomic_commit_is_decided(records[id].state)) on_apply(s, node, records[id].state, id);
}

/* Run the protocol's step, inject faults into its outputs, and count its forced writes. */
static void step_with_faults(const dlab_core *core, uint32_t node, void *state, const dlab_input *in,
                             dlab_outputs *out)
{
    commit_run *s = ((const commit_config *)core->config)->run;
    const dlab_atomic_commit_params *p = s->p;
    if (in->kind == DLAB_ON_START && in->restarted) on_restart(s, node, state);
    s->m->timeouts += in->kind == DLAB_ON_TIMER;
    s->protocol.step(&s->protocol, node, state, in, out);
    if (p->step_crash + p->step_loss + p->step_partition > 0 || p->crash_step != AT_NONE)
        dlab_atomic_commit_inject(s, node, out);
    for (uint32_t k = 0; k + 1 < out->count; k++) {
        const dlab_output *o = &out->at[k];
        if (o->kind == DLAB_PERSIST && !o->async && o->ticket == IS_PREPARED && o[1].kind == DLAB_APPLY)
            part_of(s, message_transaction(&o[1].message), node)->locked = now(s) + 1;
    }
    for (uint32_t k = 0; k < out->count; k++)
        s->m->forced_writes += out->at[k].kind == DLAB_PERSIST && !out->at[k].async;
}

/* --- Transactions */

/* A transaction arrives. Coordinators are chosen round-robin, skipping those that are down. */
static int arrive(commit_run *s)
{
    const dlab_atomic_commit_rules *r = &s->rules;
    const uint32_t id = s->arrived++;
    const bool hot = dlab_rng_unit(&s->rows) < s->p->hot_fraction;
    uint64_t request = hot ? COMMIT_HOT : 0;
    for (uint32_t i = 1; i <= r->participants; i++)
        if (dlab_coin(s->ctx->chooser, &s->votes, dlab_coin_name(COIN_VOTE, s->tosses++), s->p->vote_no))
            request |= UINT64_C(1) << i;
    s->monitors[id] =
        (commit_monitor){ .arrived = s->last_arrival = now(s), .hot = hot, .vetoed = request > COMMIT_HOT };
    if (hot && !s->monitors[id].vetoed) {
        s->last_hot_arrival = now(s);
        if (s->first_hot_wait == 0) s->first_hot_wait = now(s);
    }
    uint32_t node = dlab_atomic_commit_coordinator(r, id % r->coordinators);
    for (uint32_t k = 1; k < r->coordinators && !s->world.running[node]; k++)
        node = dlab_atomic_commit_coordinator(r, (id + k) % r->coordinators);
    if (dlab_world_request(&s->world, node, now(s), id + 1, 0, id, request)) return s->ctx->err.code;
    if (s->arrived == r->transactions) return DLAB_OK;
    const int64_t drawn = dlab_ns(dlab_rng_exponential(&s->arrivals) / s->p->arrival_rate);
    const int64_t gap = dlab_load_gap(s->ctx, now(s), drawn);
    return dlab_world_at(&s->world, dlab_world_later(&s->world, gap), EVENT_ARRIVAL, 0, 0, 0);
}

static int on_event(void *arg, dlab_world *w, const dlab_event *event)
{
    if (event->kind == EVENT_ARRIVAL) return arrive(arg);
    if (dlab_recording(w->ctx)) dlab_atomic_commit_show_mend(arg, event_split(event));
    return dlab_atomic_commit_cut(arg, event_members(event), -1);
}

/* Has every coordinator ended this transaction, or never heard of it? Paxos Commit needs no end. */
static bool is_closed(const commit_run *s, uint32_t id)
{
    for (uint32_t k = 0; k < s->rules.coordinators && s->rules.protocol != COMMIT_PAXOS; k++) {
        const dlab_atomic_commit_record *records =
            dlab_world_state(&s->world, dlab_atomic_commit_coordinator(&s->rules, k));
        if (records[id].state != IS_UNKNOWN && !records[id].flag) return false;
    }
    return true;
}

static bool is_settled(commit_run *s)
{
    const dlab_world *w = &s->world;
    if (s->doubts > 0 || w->net.in_flight > 0 || now(s) == s->last_arrival) return false;
    for (uint32_t i = 0; i < s->protocol.nodes; i++)
        if (w->nodes[i].status != DLAB_NODE_UP || w->nodes[i].busy ||
            w->nodes[i].timers[TIMER_RECOVERY].word != 0)
            return false;
    while (s->closed < s->arrived && is_closed(s, s->closed)) s->closed++;
    return s->closed == s->arrived;
}

static int read_series(commit_run *s)
{
    const dlab_atomic_commit_series_row row = { .arrival_rate.num = s->arrived,
                                                .throughput.num = (double)s->m->latency.count,
                                                .in_doubt.num = (double)s->doubts / s->rules.participants,
                                                .nodes_up.num = dlab_nodes_up(&s->world, s->protocol.nodes) };
    return now(s) <= s->measured_until ? dlab_readings_take(&s->series, now(s), &row) : DLAB_OK;
}

/* Like dlab_world_step. A run of a swarm ends at its first violation. */
static int take_step(commit_run *s, int64_t until)
{
    if (s->ctx->swarm != NULL && s->world.broken >= 0) return 0;
    const int taken = dlab_world_step(&s->world, until);
    return taken > 0 && dlab_wants(s->ctx, COMMIT_SERIES) && read_series(s) ? -1 : taken;
}

/* Transactions can stand still for a restart or a partition, and then need several rounds of messages. */
static dlab_following_terms terms_of(const commit_run *s)
{
    enum { ROUNDS = 10 };
    const dlab_atomic_commit_params *p = s->p;
    const dlab_pool *pool = s->ctx->pool;
    double wait = ROUNDS * (p->timeout + dlab_long_draw(&p->delay, pool) + dlab_long_draw(&p->fsync, pool));
    if (p->crash_step != AT_NONE || p->step_crash > 0) wait += dlab_long_draw(&p->restart, pool);
    if (p->step_partition > 0) wait += dlab_long_draw(&p->partition, pool);
    dlab_following_terms terms = dlab_terms_of(s->last_arrival, wait, p->drain_limit);
    dlab_terms_allow_for_faults(&terms, &s->world.faults);
    return terms;
}

static uint64_t count_progress(const commit_run *s)
{
    const dlab_atomic_commit_metrics *m = s->m;
    return (uint64_t)(m->latency.count + m->doubt_time.count + m->completion_time.count) + s->closed;
}

static int simulate(commit_run *s)
{
    dlab_world *w = &s->world;
    int taken = arrive(s) || (dlab_wants(s->ctx, COMMIT_SERIES) && read_series(s)) ? -1 : 1;
    while (taken > 0 && s->arrived < s->rules.transactions) taken = take_step(s, INT64_MAX);
    if (s->arrived > 1) s->measured_until = s->last_arrival;
    dlab_following following = dlab_following_begin(terms_of(s));
    while (taken >= 0 && !is_settled(s)) {
        taken = take_step(s, following.until_ns);
        if (taken == 0 && !dlab_following_extend(&following, 1, count_progress(s))) break;
    }
    if (taken < 0) return s->ctx->err.code;
    if (s->ctx->swarm != NULL) {
        (void)dlab_swarm_end_phase(w);
        dlab_swarm_check_world(w, -1);
        return DLAB_OK;
    }
    return s->doubts > 0 ? dlab_world_run(w, following.until_ns, false) : DLAB_OK;
}

static void warn_of_locked_hot_row(const commit_run *s)
{
    bool locked = false;
    for (uint32_t id = 0; id < s->arrived && s->doubts > 0 && !locked; id++)
        locked = s->monitors[id].hot && part_of(s, id, COMMIT_HOT_NODE)->doubted != 0;
    dlab_happened(s->ctx, "hot_outage", locked,
                  "the run ends while an unresolved transaction still locks the hot row, so hot_outage is "
                  "only a lower bound");
}

static int measure(commit_run *s)
{
    dlab_atomic_commit_metrics *m = s->m;
    const double length = dlab_seconds(s->arrived > 1 ? s->last_arrival : now(s));
    warn_of_locked_hot_row(s);
    for (uint32_t id = 0; id < s->arrived; id++) {
        const commit_monitor *x = &s->monitors[id];
        const int64_t doubts = s->doubts;
        for (uint32_t node = 1; node <= s->rules.participants; node++) release(s, part_of(s, id, node));
        m->unresolved += s->doubts < doubts;
        m->committed += x->committed && !x->aborted;
        m->aborts += !x->committed && (x->aborted || s->doubts == doubts);
        m->inconsistent += x->committed && x->aborted;
        m->blocked_transactions += x->stalled != 0;
    }
    for (uint32_t i = 0; i < s->protocol.nodes; i++)
        m->crashes += s->world.nodes[i].lives - 1 + !s->world.running[i];
    if (s->first_hot_wait > 0) {
        note_gap(s, s->last_hot_arrival - s->first_hot_wait);
        note_gap(s, s->last_hot_abort - s->first_hot_wait);
    }
    m->success_ratio = (dlab_ratio){ (double)m->committed, s->arrived };
    const int64_t decided = m->committed + m->aborts + m->inconsistent;
    m->unanswered = (dlab_ratio){ (double)(s->arrived - decided), s->arrived };
    m->throughput = length > 0 ? (double)s->measured_commits / length : NAN;
    m->in_doubt = length > 0 ? s->doubt_area / length / s->rules.participants : NAN;
    m->hot_outage = s->p->hot_fraction > 0 ? (double)s->longest_gap * 1e-9 : NAN;
    m->messages = (int64_t)s->world.net.sent;
    for (size_t k = 0; s->timeline != NULL && k < COMMIT_INTERVALS; k++) {
        s->timeline[k].time = (double)k * s->interval;
        if (dlab_emit(s->ctx, COMMIT_TIMELINE, &s->timeline[k])) return s->ctx->err.code;
    }
    const int64_t end = s->arrived > 1 ? s->last_arrival : now(s);
    if (dlab_wants(s->ctx, COMMIT_SERIES) && dlab_readings_close(&s->series, end)) return s->ctx->err.code;
    return dlab_world_finish(&s->world);
}

static int open_run(commit_run *s)
{
    dlab_ctx *ctx = s->ctx;
    dlab_rng *const streams[] = { &s->arrivals, &s->votes, &s->rows, &s->coins, &s->repairs };
    for (size_t k = 0; k < sizeof streams / sizeof streams[0]; k++)
        dlab_stream(ctx, streams[k], dlab_purpose_of("transactions.commit.run"), k);
    s->m->fault_node = s->m->fault_peer = -1;
    const double span = (double)s->p->transaction_count / s->p->arrival_rate;
    s->interval = (ctx->load != NULL ? dlab_load_stretch(ctx->load, 0, span) : span) / COMMIT_INTERVALS;
    s->monitors = dlab_alloc(ctx, s->rules.transactions, sizeof *s->monitors);
    s->parts = dlab_alloc(ctx, (size_t)s->rules.transactions * s->rules.participants, sizeof *s->parts);
    if (dlab_wants(ctx, COMMIT_TIMELINE))
        s->timeline = dlab_alloc(ctx, COMMIT_INTERVALS, sizeof *s->timeline);
    if (dlab_wants(ctx, COMMIT_SERIES))
        (void)dlab_readings_open(&s->series, ctx, COMMIT_SERIES, s->p->interval,
                                 s->p->transaction_count > 1 ? s->interval * COMMIT_INTERVALS
                                                             : 10 * s->p->timeout);
    if (ctx->err.code != DLAB_OK ||
        dlab_sampler_init_optional(&s->restart, &s->p->restart, ctx->pool, &ctx->arena, &ctx->err))
        return ctx->err.code;
    return dlab_sampler_init_optional(&s->partition, &s->p->partition, ctx->pool, &ctx->arena, &ctx->err);
}

/* Does the protocol have the step that crash_step names? */
static bool has_step(const dlab_atomic_commit_params *p)
{
    const int32_t at = p->crash_step;
    if (at == AT_LOG_COLLECTING) return p->protocol == COMMIT_PRESUMED_COMMIT;
    if (at == AT_LOG_PROMISE || at == AT_LOG_ACCEPT || at >= AT_BALLOT) return p->protocol == COMMIT_PAXOS;
    if (at == AT_LOG_COMMIT || at == AT_ACK || at == AT_INQUIRY) return p->protocol != COMMIT_PAXOS;
    if (at == AT_LOG_PRECOMMIT || at == AT_PRECOMMIT || at == AT_READY || at >= AT_TAKEOVER)
        return p->protocol == COMMIT_THREE_PHASE;
    return true;
}

static void account_for_crash(const commit_run *s, dlab_ctx *ctx)
{
    const int32_t step = s->p->crash_step;
    if (step == AT_NONE) return;
    dlab_asked(ctx, "crash_step", (uint64_t)step << 32, s->planned_done,
               "crash_step = %s is never reached: %s", DLAB_NAMES(COMMIT_POINTS)[step],
               has_step(s->p) ? "no node of crash_role takes that step from crash_time on"
                              : "this protocol has no such step");
}

int dlab_atomic_commit_run(const dlab_atomic_commit_params *p, dlab_atomic_commit_bugs bugs,
                           dlab_atomic_commit_metrics *m, dlab_violations *violations, dlab_ctx *ctx)
{
    commit_run s = {
        .rules = dlab_atomic_commit_rules_of(p, bugs), .p = p, .m = m, .ctx = ctx, .measured_until = INT64_MAX
    };
    dlab_fault_row rows[COMMIT_PARTICIPANTS_MAX + COMMIT_COORDINATORS_MAX + 1];
    s.protocol = dlab_atomic_commit_core(&s.rules);
    if (open_run(&s)) return ctx->err.code;
    const commit_config config = { s.rules, &s };
    dlab_core core = s.protocol;
    core.config = &config;
    core.step = step_with_faults;
    core.show = dlab_atomic_commit_show;
    const dlab_disks disks = {
        .fsync = p->fsync, .group_commit = true, .disk_capacity = INFINITY, .sector = SECTOR
    };
    dlab_network network = p->network;
    network.delay = p->delay;
    network.ordering = p->ordering;
    const dlab_world_setup setup = { .core = &core,
                                     .network = &network,
                                     .disks = &disks,
                                     .faults = p->faults,
                                     .more_faults = rows,
                                     .more_fault_count = dlab_atomic_commit_fault_rows(&s, rows),
                                     .check = true,
                                     .trace_table = COMMIT_TRACE,
                                     .arg = &s,
                                     .on_output = on_output,
                                     .on_event = on_event,
                                     .parks_timers = true };
    if (ctx->swarm != NULL) dlab_swarm_begin_trial(ctx->swarm);
    const bool failed = dlab_world_open(&s.world, &setup, ctx) || simulate(&s) || measure(&s);
    *violations = (dlab_violations){ (int64_t)s.world.broken_count, s.world.broken + 1 };
    account_for_crash(&s, ctx);
    dlab_world_close(&s.world);
    return failed ? ctx->err.code : DLAB_OK;
}
