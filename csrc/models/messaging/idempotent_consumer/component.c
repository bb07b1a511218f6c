/* The consumer as a component of a graph (component.h). A write is one delivery of the command with its
 * request id, so all repeats come from the callers. Its key is the account, and its request id also the
 * version. The acknowledgement is the reply, and a crash before it leaves the outcome unknown. The metrics
 * count all deliveries, including those of the warm-up. Crashes of the fault plan always interrupt,
 * whatever crashes_max says.
 *
 * With callees, a step that would change the balance makes a call first, and is taken when that call
 * succeeds. The two are atomic: a crash in between is noticed only before the next step. A failed call is
 * like a crash before the step, although it may have taken effect at the callees. An operation that reads
 * the account locks it for the time of the call. */
#include "components/call_graph/port_scene.h"
#include "engine/containers/ahead.h"
#include "engine/containers/pool.h"
#include "engine/sim/scheduler_inline.h"
#include "models/messaging/idempotent_consumer/internal.h"

enum { PREFETCH_COMMANDS = 8 };

/* A delivery with its access. Its events have its address as their first payload. */
typedef struct served_delivery {
    delivery d;
    dlab_access content;             /* its deadline is brought forward if the access is cancelled */
    dlab_access *access;             /* NULL: it has its reply */
    struct served_delivery *next;    /* among the free ones, or those that wait for a call */
    struct served_delivery *sibling; /* another open delivery of its command */
    int64_t arrived_at, call_since;  /* call_since: when it began to wait for a call */
    uint32_t node;
} served_delivery;

typedef struct open_command {
    served_delivery *first; /* of its open deliveries */
    uint32_t deliveries;    /* so far */
} open_command;

typedef struct account_lock {
    served_delivery *first, *last; /* deliveries that wait for the end of a call */
    uint32_t open_calls;
} account_lock;

typedef struct inbox_component {
    simulation *s;
    dlab_port *port;
    dlab_fault_cursor faults; /* keeps the timeline ahead, so that the graph hears of faults in time */
    bool started;
    open_command *open; /* by command */
    size_t capacity;    /* of the arrays by command */
    size_t doubled;     /* what the capacity would be without an estimate of the load */
    account_lock *locks;
    served_delivery *spare;
} inbox_component;

static int64_t time_now(const inbox_component *x) { return x->s->scheduler.now; }

static bool sets_balance(const dlab_idempotent_consumer_params *p)
{
    return p->operation == CONSUMER_SET || p->operation == CONSUMER_UPSERT;
}

static void pass_time(inbox_component *x, int64_t time)
{
    if (!x->started) (void)dlab_cursor_open(&x->faults, x->s->timeline);
    x->started = true;
    dlab_cursor_seek(&x->faults, time);
    if (x->s->intervals.end <= time) dlab_inbox_advance_series(x->s, time);
    x->s->scheduler.now = time;
}

static dlab_inbox_shown shown_now(const inbox_component *x, const served_delivery *w)
{
    dlab_inbox_shown seen = shown(x->s, w->d, time_now(x));
    seen.node = w->node;
    return seen;
}

/* --- Steps ---------------------------------------------------------------------------------------------- */

static void answer_write(inbox_component *x, served_delivery *w, int outcome)
{
    if (w->access != NULL) (void)dlab_port_reply(x->port, time_now(x), w->access, outcome);
    w->access = NULL;
}

static void end_delivery(inbox_component *x, served_delivery *w, int outcome)
{
    served_delivery **link = &x->open[w->d.command].first;
    answer_write(x, w, outcome);
    while (*link != w) link = &(*link)->sibling;
    *link = w->sibling;
    dlab_free_chain_push(&x->spare, next, w);
}

/* Schedule the end of a worker's next step, or the first crash of its instance since the delivery arrived.
 * Returns that time. */
static int64_t plan_step(inbox_component *x, served_delivery *w, int64_t from, int64_t work_ns)
{
    simulation *s = x->s;
    const bool looks_up = dlab_idempotent_consumer_next(s->p, &w->d.worker) & CONSUMER_CHECK;
    dlab_event e = { dlab_later(from, work_ns), looks_up ? LOOKUP : STEP, w->d.command, (uintptr_t)w, 0 };
    if (s->timeline != NULL) {
        e.time = dlab_timeline_attempt(s->timeline, w->node, from, work_ns).end;
        const int64_t until =
            e.time < DLAB_TIME_MAX ? e.time : dlab_timeline_give_up_at(s->timeline, time_now(x));
        const int64_t crash = dlab_timeline_next_crash(s->timeline, w->node, w->arrived_at, until);
        if (crash <= e.time) {
            e.kind = INTERRUPT;
            e.time = crash > time_now(x) ? crash : time_now(x);
        }
        if (e.time == DLAB_TIME_MAX) return e.time; /* it waits for an instance that is paused for good */
    }
    (void)dlab_schedule_inline(&s->scheduler, e.time, e.kind, e.node, e.a, e.b,
                               e.kind == INTERRUPT ? STEP : e.kind);
    return e.time;
}

static int64_t begin_step(inbox_component *x, served_delivery *w, int64_t from)
{
    const unsigned parts = dlab_idempotent_consumer_next(x->s->p, &w->d.worker);
    if (dlab_recording(x->s->ctx)) dlab_inbox_show_work(shown_now(x, w), parts);
    return plan_step(x, w, from, draw_step(x->s, &w->d, parts));
}

static void wait_for_call(inbox_component *x, served_delivery *w)
{
    account_lock *lock = &x->locks[w->content.key];
    w->next = NULL;
    w->call_since = time_now(x);
    *(lock->first == NULL ? &lock->first : &lock->last->next) = w;
    lock->last = w;
}

/* A transaction holds its key until its next step, which may be a call. */
static void wait_for_key(inbox_component *x, served_delivery *w, int64_t held_until)
{
    const int64_t time = time_now(x);
    if (held_until <= time && x->port->demand.has_callees && x->locks[w->content.key].open_calls > 0) {
        wait_for_call(x, w);
        return;
    }
    const int64_t limit = held_until < w->content.deadline ? held_until : w->content.deadline;
    const int64_t until = limit > time ? limit : time;
    w->d.added_ns = dlab_later(w->d.added_ns, until - time);
    (void)plan_step(x, w, until, 0);
}

/* The counters of a command have one byte each. What does not fit goes into the metrics at once. */
static void carry_counters(simulation *s, dlab_idempotent_consumer_command *c)
{
    const bool deliveries = c->deliveries == UINT8_MAX, passes = c->passes == UINT8_MAX;
    const bool effects = c->effects == UINT8_MAX;
    if (!deliveries && !passes && !effects) return;
    c->deliveries -= deliveries;
    c->passes -= passes;
    c->effects -= effects;
    s->m->deliveries += deliveries;
    s->m->missed_duplicates.num += passes;
    s->m->double_effects += effects;
}

/* Take a step, or stop the worker instead with this outcome. The step after it begins at `from`. */
static void finish_step(inbox_component *x, served_delivery *w, int stops_with, int64_t from)
{
    simulation *s = x->s;
    dlab_idempotent_consumer_command *c = &s->commands[w->d.command].core;
    entry *e = &s->entries[w->d.command];
    const uint32_t balance = s->accounts[w->content.key].balance, effects = c->effects;
    const int result = dlab_inbox_take_step(s, &w->d, dlab_idempotent_consumer_next(s->p, &w->d.worker),
                                            stops_with != DLAB_ACCESS_DONE, time_now(x));
    if (c->effects > effects) dlab_port_effect(x->port, w->content.value);
    if (dlab_recording(s->ctx)) dlab_inbox_show_step(shown_now(x, w), result, balance);
    carry_counters(s, c);
    if (result == CONSUMER_CRASHED || result == CONSUMER_ACKNOWLEDGED) {
        end_delivery(x, w, stops_with);
    } else if (result == CONSUMER_BLOCKED) {
        wait_for_key(x, w, e->held_until);
    } else {
        const int64_t end = begin_step(x, w, from);
        if (s->p->guard == CONSUMER_TRANSACTION) e->held_until = end;
        else if (result == CONSUMER_CLAIMED) e->held_until = dlab_later(time_now(x), dlab_ns(s->p->lease));
    }
}

/* Try the step on copies of the state. */
static bool would_change_balance(const simulation *s, const served_delivery *w)
{
    dlab_idempotent_consumer_worker worker = w->d.worker;
    dlab_idempotent_consumer_command command = s->commands[w->d.command].core;
    dlab_idempotent_consumer_key key = s->entries[w->d.command].key;
    dlab_idempotent_consumer_account account = s->accounts[w->content.key];
    (void)dlab_idempotent_consumer_step(
        s->p, (dlab_idempotent_consumer_step_context){ &worker, &command, &key, &account }, false);
    return account.balance != s->accounts[w->content.key].balance;
}

/* After its deadline a worker neither looks up nor applies, but it still records what it has applied. */
static void serve_step(inbox_component *x, served_delivery *w, bool interrupted)
{
    simulation *s = x->s;
    const int64_t time = time_now(x);
    const unsigned parts = dlab_idempotent_consumer_next(s->p, &w->d.worker);
    const bool calls = (parts & CONSUMER_APPLY) && x->port->demand.has_callees;
    if (parts & CONSUMER_CHECK) dlab_inbox_refresh(s, w->d.command, time);
    const bool waits = (parts & CONSUMER_CHECK) && s->entries[w->d.command].key.state == CONSUMER_HELD;
    if (interrupted) {
        finish_step(x, w, DLAB_ACCESS_UNKNOWN, time);
    } else if (time >= w->content.deadline && (parts & (CONSUMER_CHECK | CONSUMER_APPLY))) {
        finish_step(x, w, DLAB_ACCESS_REFUSED, time);
    } else if (calls && s->p->operation != CONSUMER_ADD && x->locks[w->content.key].open_calls > 0) {
        wait_for_call(x, w);
    } else if (!waits && crashes_before(s, &w->d, parts)) {
        s->commands[w->d.command].crashes++;
        dlab_port_show_crash(x->port, time, "consumer");
        finish_step(x, w, DLAB_ACCESS_UNKNOWN, time);
    } else if (calls && would_change_balance(s, w)) {
        x->locks[w->content.key].open_calls++;
        w->call_since = time;
        (void)dlab_port_call(x->port, time, &w->content, w->access, w);
    } else {
        finish_step(x, w, DLAB_ACCESS_DONE, time);
    }
}

/* A slow instance needs longer than its call. Those that wait try again in their order. */
static int serve_result(void *self, int64_t time, void *cookie, const dlab_access *result)
{
    inbox_component *x = self;
    served_delivery *w = cookie;
    account_lock *lock = &x->locks[w->content.key];
    served_delivery *waiting = lock->first;
    pass_time(x, time);
    const double slow = dlab_cursor_state(&x->faults, w->node).slow;
    const int64_t rest = slow > 1 ? dlab_stretched_ns(time - w->call_since, slow - 1) : 0;
    lock->open_calls--;
    lock->first = NULL;
    finish_step(x, w, result->outcome == DLAB_ACCESS_DONE ? DLAB_ACCESS_DONE : DLAB_ACCESS_UNKNOWN,
                dlab_later(time, rest));
    for (; waiting != NULL; waiting = waiting->next) {
        waiting->d.added_ns = dlab_later(waiting->d.added_ns, time - waiting->call_since);
        const int64_t end = plan_step(x, waiting, time, 0);
        const bool holds_key = x->s->p->guard == CONSUMER_TRANSACTION && waiting->d.worker.position > 0;
        if (holds_key) x->s->entries[waiting->d.command].held_until = end;
    }
    return x->s->ctx->err.code;
}

/* --- Writes --------------------------------------------------------------------------------------------- */

static int reserve_command(inbox_component *x, uint32_t command)
{
    simulation *s = x->s;
    dlab_ctx *ctx = s->ctx;
    if (command >= x->doubled) x->doubled = 2 * (size_t)command + 64;
    if (command >= x->capacity) {
        const size_t count = (size_t)s->command_count;
        const size_t size = sizeof *s->commands + sizeof *s->entries + sizeof *x->open;
        const size_t capacity =
            dlab_capacity_ahead(ctx->arena.memory, x->doubled, 1.05 * (double)s->p->commands, size);
        s->commands =
            dlab_rows_enlarge(s->commands, count, capacity, sizeof *s->commands, &ctx->arena, &ctx->err);
        s->entries =
            dlab_rows_enlarge(s->entries, count, capacity, sizeof *s->entries, &ctx->arena, &ctx->err);
        x->open = dlab_rows_enlarge(x->open, count, capacity, sizeof *x->open, &ctx->arena, &ctx->err);
        x->capacity = capacity;
    } else if (command + PREFETCH_COMMANDS < x->capacity) {
        __builtin_prefetch(&s->commands[command + PREFETCH_COMMANDS]);
        __builtin_prefetch(&s->entries[command + PREFETCH_COMMANDS]);
        __builtin_prefetch(&x->open[command + PREFETCH_COMMANDS]);
    }
    if (command >= s->command_count) s->command_count = (int64_t)command + 1;
    return ctx->err.code;
}

static void add_command(simulation *s, uint32_t command, const dlab_access *access)
{
    dlab_idempotent_consumer_account *a = &s->accounts[access->key];
    s->commands[command] = (sent_command){ .core = { .payload = command, .version = access->value },
                                           .key = command,
                                           .account = access->key };
    s->sample.offered.num++;
    if (!sets_balance(s->p)) a->source++;
    else if (access->value > a->source) a->source = access->value;
}

/* The instances take turns. One that has crashed is passed over; CONSUMER_NODES if both have. */
static uint32_t choose_instance(const inbox_component *x, uint32_t turn)
{
    if (x->s->timeline == NULL) return turn % CONSUMER_NODES;
    for (uint32_t k = 0; k < CONSUMER_NODES; k++)
        if (!dlab_cursor_state(&x->faults, (turn + k) % CONSUMER_NODES).crashed)
            return (turn + k) % CONSUMER_NODES;
    return CONSUMER_NODES;
}

static __attribute__((flatten)) int serve_write(void *self, int64_t time, dlab_access *access)
{
    inbox_component *x = self;
    simulation *s = x->s;
    const uint32_t command = access->value - 1;
    pass_time(x, time);
    if (DLAB_CHECK(&s->ctx->err, access->value > 0) || reserve_command(x, command)) return s->ctx->err.code;
    open_command *o = &x->open[command];
    const uint32_t node = choose_instance(x, command + o->deliveries);
    if (node == CONSUMER_NODES || time >= access->deadline)
        return dlab_port_reply(x->port, time, access, DLAB_ACCESS_REFUSED);
    served_delivery *w = dlab_free_chain_pop(&x->spare, next);
    if (w == NULL && (w = dlab_alloc(s->ctx, 1, sizeof *w)) == NULL) return s->ctx->err.code;
    if (o->deliveries == 0) add_command(s, command, access);
    w->d = (delivery){ .command = command, .number = o->deliveries++ };
    w->content = *access;
    w->access = access;
    w->sibling = o->first;
    w->arrived_at = time;
    w->node = node;
    o->first = w;
    s->commands[command].core.deliveries++;
    carry_counters(s, &s->commands[command].core);
    s->sample.queue_length++;
    if (dlab_recording(s->ctx)) dlab_inbox_show_delivery(shown_now(x, w), time);
    (void)begin_step(x, w, time);
    return s->ctx->err.code;
}

static int serve_cancel(void *self, int64_t time, dlab_access *access)
{
    inbox_component *x = self;
    served_delivery *w = x->open[access->value - 1].first;
    pass_time(x, time);
    while (w->access != access) w = w->sibling;
    w->content.deadline = time;
    answer_write(x, w, DLAB_ACCESS_UNKNOWN);
    return x->s->ctx->err.code;
}

/* --- The run -------------------------------------------------------------------------------------------- */

static int64_t next_time(const inbox_component *x, int64_t own)
{
    return !x->started ? 0 : own < x->faults.due ? own : x->faults.due;
}

static int64_t serve_next(void *self)
{
    const inbox_component *x = self;
    return next_time(x, dlab_peek_inline(&x->s->scheduler));
}

static __attribute__((flatten)) int serve_until(void *self, int64_t until)
{
    inbox_component *x = self;
    simulation *s = x->s;
    while (!x->port->has_output && s->ctx->err.code == DLAB_OK && !dlab_step(s->ctx, 1)) {
        const int64_t own = dlab_peek_inline(&s->scheduler), time = next_time(x, own);
        dlab_event e;
        if (time > until || time == INT64_MAX) break;
        pass_time(x, time);
        if (own > time || !dlab_take_head(&s->scheduler, time, &e)) continue; /* no event is ever cancelled */
        if (e.kind == FORGET) dlab_inbox_forget(s, e.node, time);
        else serve_step(x, (served_delivery *)(uintptr_t)e.a, e.kind == INTERRUPT);
    }
    return s->ctx->err.code;
}

/* For the audit, replace request ids by their positions among the commands of their account. */
static void renumber_versions(simulation *s)
{
    for (int64_t k = 0; k < s->account_count; k++) s->accounts[k].source = 0;
    for (sent_command *c = s->commands; c < s->commands + s->command_count; c++) {
        if (c->core.deliveries == 0) continue;
        dlab_idempotent_consumer_account *a = &s->accounts[c->account];
        const uint32_t position = ++a->source;
        if (a->version == c->core.version) a->version = position;
        if (sets_balance(s->p) && a->balance == c->core.version) a->balance = position;
        c->core.version = position;
    }
}

int dlab_inbox_serve(simulation *s)
{
    dlab_ctx *ctx = s->ctx;
    inbox_component x = { .s = s, .port = ctx->port };
    const dlab_server server = { .self = &x,
                                 .next = serve_next,
                                 .advance = serve_until,
                                 .access = serve_write,
                                 .cancel = serve_cancel,
                                 .resume = serve_result,
                                 .reports_effects = true,
                                 .coalesces = s->p->operation == CONSUMER_UPSERT };
    x.locks = dlab_alloc(ctx, x.port->demand.has_callees ? (size_t)s->account_count : 0, sizeof *x.locks);
    if (ctx->err.code || dlab_step(ctx, (uint64_t)s->account_count / 64) || dlab_port_serve(ctx, &server))
        return ctx->err.code;
    s->series_end = x.port->end;
    renumber_versions(s);
    return DLAB_OK;
}

/* `commands` only estimates steps and memory. */
static int fit_consumer(void *settings, const dlab_demand *demand, dlab_error *err)
{
    dlab_idempotent_consumer_params *p = settings;
    if (p->operation == CONSUMER_CAS)
        return dlab_fail(
            err, DLAB_EINVAL,
            "operation = cas needs versions without gaps, and request ids have gaps: use upsert");
    if (p->operation == CONSUMER_FETCH)
        return dlab_fail(err, DLAB_EINVAL,
                         "operation = fetch reads at the source, which a component cannot call: use upsert");
    p->commands = (int64_t)fmin(fmax(demand->write_rate * demand->duration, 1000), 5e6);
    if (demand->has_callees) p->service = (dlab_distribution){ .kind = DLAB_DIST_CONSTANT };
    return DLAB_OK;
}

const dlab_adapter dlab_idempotent_consumer_adapter = {
    .replaced = "commands arrival_rate accounts key_reuse delay duplicate concurrent_share duplicate_delay "
                "reorder reorder_delay duration",
    .replaced_by_calls = "service",
    .unmeasured = "unanswered",
    .makes_calls = true,
    .fit = fit_consumer,
};
