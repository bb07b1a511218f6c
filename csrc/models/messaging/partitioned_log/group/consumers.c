/* Starts, crashes, heartbeats and sessions of consumers. Only heartbeats that change something are simulated,
 * so a stable group costs nothing while it is idle. */
#include <distlab/real.h>

#include "engine/frame/account.h"
#include "engine/sim/patience.h"
#include "models/messaging/partitioned_log/group/internal.h"

/* In a group that is no larger, all consumers react to every change. */
enum { FEW_CONSUMERS = 255, FEW_PARTITIONS = 1024 };

static int64_t since_heartbeat(const group_run *w, uint32_t c)
{
    return (dlab_log_now(w->log) + w->consumers[c].phase_ns) % w->heartbeat_ns;
}

/* Start the timeout of a session that has lost its heartbeats, or cancel it if they are back. */
static void update_session_timeout(group_run *w, uint32_t session)
{
    const uint32_t c = session / DLAB_GROUP_SESSIONS;
    if (!dlab_group_abandoned(&w->group, session)) {
        w->expiry_ns[session] = 0;
    } else if (w->expiry_ns[session] == 0) {
        const int64_t left = dlab_ns(w->p->session_timeout) - since_heartbeat(w, c);
        w->expiry_ns[session] = dlab_log_now(w->log) + left;
        after(w, left, EXPIRY, c, session);
    }
}

static void react(group_run *w, uint32_t c)
{
    if (w->log->ctx->err.code || dlab_step(w->log->ctx, 1 + w->group.members[c].owned / 32u)) return;
    for (uint32_t i = 0; i < DLAB_GROUP_SESSIONS; i++) update_session_timeout(w, DLAB_GROUP_SESSIONS * c + i);
    dlab_consumers_loop(w, c);
    if (w->consumers[c].heartbeat_scheduled || !dlab_group_has_update(&w->group, c)) return;
    w->consumers[c].heartbeat_scheduled = true;
    after(w, w->heartbeat_ns - since_heartbeat(w, c), HEARTBEAT, c, 0);
}

/* After the group has changed, let the consumers react, and schedule the heartbeats that now matter. */
static void spread_updates(group_run *w)
{
    const uint32_t count = w->group.rules.consumers;
    while (w->changed || w->some_concerned) {
        const bool all = w->changed;
        w->changed = w->some_concerned = false;
        for (uint32_t c = 0; (c = all ? c : dlab_marks_next(w->concerned, c, count)) < count; c++) {
            dlab_marks_remove(w->concerned, c);
            react(w, c);
        }
    }
}

static void schedule_crash(group_run *w, uint32_t c)
{
    if (w->p->consumer_crash_rate == 0) return;
    const double wait = dlab_rng_exponential(&w->consumers[c].crashes) / w->p->consumer_crash_rate;
    if (wait < dlab_seconds(w->log->stop_ns - dlab_log_now(w->log))) after(w, dlab_ns(wait), CRASH, c, 0);
}

static void start(group_run *w, uint32_t c)
{
    consumer *me = &w->consumers[c];
    if (me->retired || w->group.members[c].running) return;
    if (me->incarnation > 0)
        dlab_log_trace(w->log, DLAB_TRACE_RESTART, DLAB_LOG_CONSUMER, w->first_node + c, 0, 0);
    w->group.members[c].running = true;
    if (++w->running > w->m->peak_consumers) w->m->peak_consumers = w->running;
    me->commit_ns = dlab_log_now(w->log) + dlab_ns(w->p->commit_interval);
    schedule_crash(w, c);
}

void dlab_consumers_ended(group_run *w, uint32_t c)
{
    consumer *me = &w->consumers[c];
    w->running--;
    me->incarnation++;
    me->busy = me->heartbeat_scheduled = me->deadline_scheduled = false;
    me->polled_ns = -1;
    me->retry.failures = 0;
    for (int64_t n = 0; w->fetches != NULL && n < w->log->p->brokers; n++)
        w->fetches[c * w->log->p->brokers + n].end_ns = 0;
    me->traced_state = DLAB_LOG_NONE;
    dlab_log_trace(w->log, DLAB_TRACE_CRASH, 0, w->first_node + c, 0, 0);
    if (me->retired && autoscaled(w)) return;
    if (w->p->consumer_restart >= 0) after(w, dlab_ns(w->p->consumer_restart), START, c, 0);
}

void dlab_consumers_crash(group_run *w, uint32_t c)
{
    if (!w->group.members[c].running) return;
    dlab_consumers_note_if_stable(w);
    w->m->consumer_crashes++;
    w->disturbed = true;
    dlab_group_crash(&w->group, c);
    dlab_consumers_ended(w, c);
}

/* Check the poll interval. One timer serves all batches of a consumer: if a later batch has begun, the timer
 * is set again for that one. */
static void deadline(group_run *w, uint32_t c)
{
    consumer *me = &w->consumers[c];
    me->deadline_scheduled = false;
    if (me->polled_ns < 0 || !dlab_group_in_batch(&w->group.members[c])) return;
    const int64_t left = me->polled_ns + dlab_ns(w->p->poll_interval) + 1 - dlab_log_now(w->log);
    if (left > 0) {
        me->deadline_scheduled = true;
        after(w, left, DEADLINE, c, 0);
        return;
    }
    me->polled_ns = -1;
    w->disturbed = true;
    dlab_ratio_add(&w->m->late_polls, 1, 1);
    note(w, DLAB_LOG_POLL_LATE, c, 0, 0);
    dlab_consumers_note_if_stable(w);
    dlab_group_overdue(&w->group, c);
}

/* The coordinator waits again if further members have joined, but no longer than the rebalance timeout, which
 * is the poll interval (GroupMetadataManager.tryCompleteInitialRebalanceElseSchedule). */
static void end_initial_delay(group_run *w)
{
    const int64_t left = w->gathering_ns + dlab_ns(w->p->poll_interval) - dlab_log_now(w->log);
    const int64_t delay = dlab_ns(w->p->initial_rebalance_delay), again = left < delay ? left : delay;
    const bool repeats = w->p->initial_delay_repeats && w->member_added && again > 0;
    if (repeats && recording(w) && w->group.rules.consumers > 1)
        dlab_scene_event(w->log->ctx->scene, dlab_log_now(w->log), dlab_log_coordinator_node(w->log),
                         DLAB_NOBODY, "waits again");
    if (repeats) after(w, again, GATHERED, 0, 0);
    else dlab_group_gathered(&w->group);
    w->member_added = false;
}

static void change(group_run *w)
{
    const dlab_consumers_params *p = w->p;
    const uint32_t count = w->size_at_change = autoscaled(w) ? (uint32_t)w->scaling.ready : w->planned_size;
    const uint32_t one = p->changed_consumer < 0 && count > 0 ? (uint32_t)dlab_rng_below(&w->rng, count)
                                                              : (uint32_t)p->changed_consumer;
    const bool joins = p->group_change == DLAB_CHANGE_JOIN;
    const bool all = p->group_change == DLAB_CHANGE_ROLL || p->group_change == DLAB_CHANGE_OUTAGE;
    const bool hits = joins || (all ? count > 0 : one < count);
    dlab_asked(w->log->ctx, "group_change", dlab_item_at(0, p->change_at), hits,
               "group_change hits no consumer: at %g s, the group has been scaled to %u", p->change_at,
               count);
    if (!hits) return;
    if (joins) reinstate(w, count);
    if (p->group_change == DLAB_CHANGE_LEAVE) w->consumers[one].retired = true;
    w->outage = p->group_change == DLAB_CHANGE_OUTAGE;
    switch (p->group_change) {
    case DLAB_CHANGE_CRASH: dlab_consumers_crash(w, one); break;
    case DLAB_CHANGE_JOIN: after(w, 0, START, count, 0); break;
    case DLAB_CHANGE_LEAVE:
    case DLAB_CHANGE_RESTART: after(w, 0, STOP, one, 0); break;
    default:
        for (uint32_t c = 0; c < count; c++)
            after(w, w->outage ? 0 : dlab_ns(c * p->roll_interval), STOP, c, 0);
    }
}

static void on_event(void *self, const dlab_event *e)
{
    group_run *w = self;
    const uint32_t c = e->node;
    consumer *me = &w->consumers[c];
    if (e->kind < EXPIRY && event_incarnation(e) != me->incarnation) return;
    if (e->kind == REDRIVE && w->dead_letters.count == 0) {
        w->redrive_left = 0;
        return;
    }
    dlab_consumers_count(w, e->time);
    if (e->kind <= REQUEST) me->busy = false;
    w->changes_due -= e->kind == START || e->kind == STOP;
    switch (e->kind) {
    case ATTEMPT: dlab_consumers_attempted(w, c, attempt_record(e)); break;
    case REQUEST: dlab_consumers_requested(w, c, request_step(e)); break;
    case HEARTBEAT:
        me->heartbeat_scheduled = false;
        if (since_heartbeat(w, c) == 0) dlab_group_heartbeat(&w->group, c);
        else concern(w, c); /* its timer has restarted meanwhile */
        break;
    case DEADLINE: deadline(w, c); break;
    case CRASH: dlab_consumers_crash(w, c); break;
    case EXPIRY:
        if (w->expiry_ns[expiry_session(e)] != e->time) break;
        dlab_log_trace(w->log, DLAB_TRACE_NOTE, DLAB_LOG_MEMBER_EXPIRED, dlab_log_coordinator_node(w->log),
                       w->first_node + c, 0);
        dlab_group_expire(&w->group, expiry_session(e));
        break;
    case START: start(w, c); break;
    case STOP:
        w->group.members[c].closing = w->group.members[c].running;
        w->log->progress++;
        break;
    case CHANGE: change(w); break;
    case GATHERED: end_initial_delay(w); break;
    case REDRIVE: dlab_consumers_redrive(w, redrive_tried(e), redrive_total(e)); break;
    case PLANNED: dlab_consumers_take(w, &w->steps[planned_row(e)]); break;
    case SCALE: dlab_consumers_autoscale(w); break;
    case CALLED: dlab_consumers_called(w, e); break;
    case REDRIVEN: dlab_consumers_redriven(w, e); break;
    default: break;
    }
    dlab_consumers_loop(w, c);
    spread_updates(w);
}

void dlab_consumers_each_cursor(group_run *w, uint32_t p,
                                void (*visit)(group_run *w, uint32_t c, uint32_t at))
{
    const dlab_group *g = &w->group;
    const partition_progress *r = &w->progress[p];
    uint32_t others = g->index->readers[p] - (uint32_t)r->owned;
    if (r->owned) visit(w, r->owner, dlab_group_find(g, r->owner, p));
    for (uint32_t c = 0; others > 0 && c < g->rules.consumers; c++) {
        const uint32_t at = dlab_group_find(g, c, p);
        if (at == g->members[c].owned || (r->owned && c == r->owner)) continue;
        visit(w, c, at);
        others--;
    }
}

static void mark_unread(group_run *w, uint32_t c, uint32_t at)
{
    dlab_group_mark(&w->group, c, DLAB_CURSOR_UNREAD, at);
}

void dlab_consumers_mark_unread(group_run *w, uint32_t p)
{
    if (w->log->partitions > DLAB_GROUP_FEW_CURSORS) dlab_consumers_each_cursor(w, p, mark_unread);
}

static void on_readable(void *self, uint32_t partition)
{
    group_run *w = self;
    const partition_progress *r = &w->progress[partition];
    dlab_consumers_mark_unread(w, partition);
    if (!r->owned || w->consumers[r->owner].busy) return;
    w->consumers[r->owner].busy = true;
    after(w, 0, RESUME, r->owner, 0);
}

static void on_close(void *self)
{
    group_run *w = self;
    dlab_rows_free(&w->marks, w->log->ctx->arena.memory);
    dlab_rows_free(&w->poisons, w->log->ctx->arena.memory);
    dlab_rows_free(&w->dead_letters, w->log->ctx->arena.memory);
}

/* The first consumers are numbered in the order of their random ids. Sums of exponential gaps, divided by
 * their total, are sorted uniform numbers. */
static void draw_ids(group_run *w)
{
    const size_t count = (size_t)w->p->consumers;
    double sum = 0;
    dlab_stream(w->log->ctx, &w->id_rng, dlab_purpose_of("messaging.group.ids"), 0);
    for (size_t c = 0; c < count; c++)
        w->ids[DLAB_GROUP_SESSIONS * c] = sum += dlab_rng_exponential(&w->id_rng);
    sum += dlab_rng_exponential(&w->id_rng);
    for (size_t c = 0; c < count; c++) w->ids[DLAB_GROUP_SESSIONS * c] /= sum;
    if (!w->p->static_members) w->group.ids = w->ids;
}

static void begin(group_run *w)
{
    const dlab_ctx *ctx = w->log->ctx;
    dlab_stream(ctx, &w->rng, dlab_purpose_of("messaging.group.changes"), 0);
    w->poison_key = dlab_rng_u64(&w->rng);
    draw_ids(w);
    /* After a cold start the consumers have yet to form their group. */
    const bool cold = ctx->port != NULL && ctx->port->demand.cold;
    for (uint32_t p = 0; cold && p < w->log->partitions; p++) w->progress[p].owner = DLAB_LOG_NONE;
    w->m->peak_consumers = w->running = cold ? 0 : (uint32_t)w->p->consumers;
    dlab_group_begin(&w->group, w->running);
    w->begun = true;
    for (uint32_t c = 0; c < w->group.rules.consumers; c++) {
        consumer *me = &w->consumers[c];
        dlab_stream(ctx, &me->work, dlab_purpose_of("messaging.group.work"), c);
        dlab_stream(ctx, &me->network, dlab_purpose_of("messaging.group.network"), c);
        dlab_stream(ctx, &me->crashes, dlab_purpose_of("messaging.group.crashes"), c);
        me->phase_ns = (int64_t)(dlab_rng_unit(&me->network) * (double)w->heartbeat_ns);
        if (w->p->group_protocol == DLAB_GROUP_CLASSIC) me->phase_ns = w->consumers[0].phase_ns;
        me->commit_ns = dlab_ns(dlab_rng_unit(&me->network) * w->p->commit_interval);
        me->polled_ns = -1;
        me->slowness = 1;
        me->traced_state = DLAB_LOG_NONE;
        if (w->group.members[c].running) schedule_crash(w, c);
        after(w, 0, cold && c < w->p->consumers ? START : WAKE, c, 0);
    }
    if (w->p->change_at >= 0) after(w, dlab_ns(w->p->change_at), CHANGE, 0, 0);
    if (w->p->redrive_at >= 0) dlab_log_at(w->log, w->part, dlab_ns(w->p->redrive_at), REDRIVE, 0, 0, 0);
    size_t count;
    w->steps = dlab_consumers_steps(w->p, ctx->pool, &count);
    for (size_t i = 0; i < count && !ctx->err.code; i++) {
        if (ctx->port != NULL && w->steps[i].change == DLAB_PLAN_ARRIVAL_RATE)
            (void)dlab_fail(&w->log->ctx->err, DLAB_EINVAL,
                            "group_plan, row %d (arrival_rate): the graph decides a component's load",
                            (int)i);
        after(w, dlab_ns(w->steps[i].time), PLANNED, 0, i);
    }
}

/* Tell the log for how long a working group can finish no record: while it replaces a member, and then
 * repeats a batch and the attempts at one record. */
static void allow_for_waits(const group_run *w)
{
    const dlab_consumers_params *p = w->p;
    const dlab_pool *pool = w->log->ctx->pool;
    const double retries = p->max_deliveries > 0 ? (double)p->max_deliveries - 1 : 1;
    const double attempt = dlab_long_draw(&p->service, pool) + p->poll_cost;
    const double backoff = fmin(p->redelivery_delay * dlab_pow(p->redelivery_growth, retries - 1), 1e9);
    const double batch = (double)p->poll_records * dlab_consumers_record_time(p, pool);
    const double rebalance = p->session_timeout + fmax(p->consumer_restart, 0) + p->initial_rebalance_delay +
                             p->assign_cost + (p->group_change == DLAB_CHANGE_ROLL ? p->roll_interval : 0);
    dlab_log_allow_wait(w->log, p->redrive_at, rebalance + batch + attempt + retries * (attempt + backoff));
    if (p->dependency_outage > 0) /* the last backoff can outlast the outage */
        dlab_log_allow_wait(w->log, p->dependency_fails_at + p->dependency_outage * p->redelivery_growth, 0);
}

int dlab_consumers_open(dlab_topic *log, const dlab_consumers_params *p, bool uncaught_errors,
                        dlab_consumers_metrics *m)
{
    dlab_ctx *ctx = log->ctx;
    m->drain_time = NAN;
    if (p->consumers == 0) return DLAB_OK;
    dlab_group_rules rules = dlab_consumers_rules(p, log->partitions, log->bug);
    const dlab_scaler scaler = dlab_consumers_scaler(p, log->partitions);
    rules.consumers = dlab_consumers_most(p, ctx->pool);
    if (scaler.autoscaler != DLAB_SCALER_NONE && scaler.max_replicas > rules.consumers)
        rules.consumers = (uint32_t)scaler.max_replicas;
    group_run *w = dlab_alloc(ctx, 1, sizeof *w);
    if (w == NULL) return ctx->err.code;
    *w = (group_run){ .log = log,
                      .p = &w->settings,
                      .settings = *p,
                      .m = m,
                      .group = { .rules = rules, .report = dlab_consumers_on_update, .listener = w },
                      .selective = rules.consumers > FEW_CONSUMERS || rules.partitions > FEW_PARTITIONS,
                      .heartbeat_ns = dlab_ns(dlab_consumers_heartbeat(p)),
                      .ownership = dlab_log_table(log, "ownership"),
                      .has_callees = dlab_log_has_callees(log),
                      .uncaught_errors = uncaught_errors,
                      .redrive_left = -1,
                      .planned_size = (uint32_t)p->consumers,
                      .scaler = scaler };
    if (w->has_callees) w->settings.dependency_outage = 0;
    if (dlab_group_open_index(&w->group, ctx)) return ctx->err.code;
    void *state = dlab_alloc(ctx, 1, dlab_group_bytes(&w->group));
    if (log->port != NULL) w->moved = dlab_alloc(ctx, dlab_marks_words(rules.consumers), sizeof *w->moved);
    if (dlab_ns(p->fetch_wait) > 0)
        w->fetches = dlab_alloc(ctx, rules.consumers * (size_t)log->p->brokers, sizeof *w->fetches);
    w->concerned = dlab_alloc(ctx, dlab_marks_words(rules.consumers), sizeof *w->concerned);
    w->consumers = dlab_alloc(ctx, rules.consumers, sizeof *w->consumers);
    w->progress = dlab_alloc(ctx, rules.partitions, sizeof *w->progress);
    w->expiry_ns = dlab_alloc(ctx, DLAB_GROUP_SESSIONS * rules.consumers, sizeof *w->expiry_ns);
    w->ids = dlab_alloc(ctx, DLAB_GROUP_SESSIONS * rules.consumers, sizeof *w->ids);
    if (ctx->err.code || dlab_sampler_init(&w->service, &p->service, ctx->pool, 0, &ctx->arena, &ctx->err) ||
        dlab_intervals_open(&w->intervals, ctx, dlab_log_table(log, "group_series"), log->p->interval,
                            &w->sample, 1))
        return ctx->err.code;
    dlab_group_bind(&w->group, state);
    const dlab_log_part part = { .self = w,
                                 .event = on_event,
                                 .moved = dlab_consumers_moved,
                                 .readable = on_readable,
                                 .measure = dlab_consumers_measure,
                                 .backlog = dlab_consumers_backlog,
                                 .is_busy = dlab_consumers_is_busy,
                                 .finish = dlab_consumers_finish,
                                 .close = on_close };
    w->part = dlab_log_attach(log, &part);
    w->first_node = dlab_log_add_nodes(log, DLAB_LOG_CONSUMER, rules.consumers);
    log->has_readers = log->shows_readers = true;
    dlab_log_show_partitions(log);
    if (recording(w)) dlab_consumers_open_scene(w);
    allow_for_waits(w);
    begin(w);
    dlab_consumers_open_autoscaler(w);
    return ctx->err.code;
}
