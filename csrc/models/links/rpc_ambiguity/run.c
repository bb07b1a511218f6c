/* See model.c. Starts the client's calls in a world, and records the outcome and executions of each. */
#include <math.h>

#include <distlab/intervals.h>
#include <distlab/world.h>

#include "models/links/rpc_ambiguity/internal.h"

/* The state of a run: it starts each call, and records what happens to it. */
typedef struct run_state {
    dlab_ctx *ctx;
    call_record *calls;
    uint32_t count, current; /* calls to make; the current call, or the next one */
    bool open;               /* the current call is in progress */
    uint32_t incarnation;    /* of the client when the call began */
    uint64_t set_aside;
    dlab_sampler think;
    dlab_rng rng;
} run_state;

enum { EVENT_CALL = DLAB_EVENT_MODEL };
/* Random faults never run out, so a run waits for only so many events for a crash or repair of a client whose
 * pause has no end. */
enum { PAUSED_EVENTS_MAX = 1000000 };

static void show_call(const run_state *state, const dlab_world *w, uint32_t call)
{
    if (dlab_recording(state->ctx))
        dlab_rpc_show_call(state->ctx->scene, dlab_world_now(w), state->calls, call, state->current);
}

static void close_call(run_state *state, dlab_world *w, int32_t outcome, uint32_t attempts)
{
    call_record *call = &state->calls[state->current++];
    call->end = dlab_world_now(w);
    call->outcome = outcome;
    call->attempts = attempts;
    state->open = false;
    show_call(state, w, state->current - 1);
    if (dlab_recording(state->ctx) && outcome == DLAB_RPC_OUTCOME_OK)
        dlab_scene_sample(state->ctx->scene, call->end, 0, "succeeded", 1);
    if (state->current == state->count) return;
    const int64_t at = call->end + dlab_rpc_draw(&state->think, &state->rng, 1);
    (void)dlab_world_at(w, at < DLAB_TIME_MAX ? at : DLAB_TIME_MAX, EVENT_CALL, 0, state->current, 0);
}

static int begin_call(void *arg, dlab_world *w, const dlab_event *event)
{
    run_state *state = arg;
    state->calls[state->current].start = event->time;
    if (w->nodes[0].status == DLAB_NODE_DOWN) {
        close_call(state, w, DLAB_RPC_OUTCOME_ABANDONED, 0);
        return state->ctx->err.code;
    }
    state->open = true;
    show_call(state, w, state->current);
    state->incarnation = (uint32_t)w->nodes[0].lives;
    return dlab_world_request(w, 0, event->time, state->current + 1, DLAB_RPC_ASK_CALL, state->current, 0);
}

static int record_output(void *arg, dlab_world *w, uint32_t node, const dlab_output *o)
{
    run_state *state = arg;
    const uint32_t call = message_call(&o->message);
    if (o->kind == DLAB_APPLY && o->message.kind == DLAB_RPC_APPLY_EXECUTE) {
        state->calls[call].executions++;
        show_call(state, w, call);
        if (dlab_recording(state->ctx))
            dlab_rpc_show_execution(state->ctx->scene, dlab_world_now(w), node, call,
                                    state->calls[call].executions);
    } else if (o->kind == DLAB_APPLY) {
        state->calls[call].aside = true;
        state->set_aside++;
    } else if (o->kind == DLAB_NOTE && o->message.kind == DLAB_RPC_NOTE_FULL) {
        dlab_happened(state->ctx, "service", 1,
                      "a server or broker already held %d requests, and refused another: lower service, "
                      "retries or calls, or raise timeout, visibility or think_time",
                      DLAB_RPC_CAPACITY_MAX);
    } else if (o->kind == DLAB_REPLY && state->open && call == state->current) {
        close_call(state, w, o->message.kind, message_attempt(&o->message));
    }
    return DLAB_OK;
}

static bool is_paused_without_end(const dlab_world *w)
{
    for (const dlab_fault *p = w->faults.processes; p < w->faults.processes + w->faults.count; p++)
        if (p->active && p->blow.kind == DLAB_FAULT_PAUSE && p->blow.victim == 0 && p->ends_at == INT64_MAX)
            return true;
    return false;
}

/* Make all calls, end the faults, and run until no message is in flight. */
static int run_world(dlab_world *w, run_state *state)
{
    if (dlab_world_at(w, 0, EVENT_CALL, 0, 0, 0)) return state->ctx->err.code;
    for (uint64_t waited = 0; state->current < state->count;) {
        const int taken = dlab_world_step(w, INT64_MAX);
        if (taken < 0) return state->ctx->err.code;
        waited = w->nodes[0].status == DLAB_NODE_PAUSED ? waited + 1 : 0;
        if (taken == 0 || (waited >= PAUSED_EVENTS_MAX && is_paused_without_end(w)))
            return state->ctx->err.code;
        if (state->open && (w->nodes[0].status == DLAB_NODE_DOWN || w->nodes[0].lives != state->incarnation))
            close_call(state, w, DLAB_RPC_OUTCOME_ABANDONED, 0);
    }
    if (state->ctx->err.code || dlab_faults_heal(&w->faults)) return state->ctx->err.code;
    return dlab_world_run(w, INT64_MAX, false);
}

static int set_losses(dlab_world *w, const params *p, const dlab_core *core)
{
    for (uint32_t node = 0; node + 1 < core->nodes; node++)
        if (dlab_net_set_loss(&w->net, node, node + 1, p->rpc.request_loss) ||
            dlab_net_set_loss(&w->net, node + 1, node, p->rpc.reply_loss))
            return w->ctx->err.code;
    return DLAB_OK;
}

/* A call counts in the interval in which it ends for the client. */
static int emit_series(const run_state *state, double interval)
{
    series_row row;
    dlab_intervals series;
    if (!dlab_wants(state->ctx, SERIES_TABLE) || state->current == 0 ||
        dlab_intervals_open(&series, state->ctx, SERIES_TABLE, interval, &row, 1))
        return state->ctx->err.code;
    for (const call_record *c = state->calls; c < state->calls + state->current; c++) {
        const bool ok = c->outcome == DLAB_RPC_OUTCOME_OK;
        while (c->end >= series.end)
            if (dlab_intervals_next(&series)) return state->ctx->err.code;
        row.throughput.num += ok;
        dlab_ratio_add(&row.success_ratio, ok, 1);
        dlab_ratio_add(&row.lost, c->executions == 0, 1);
        dlab_ratio_add(&row.duplicated, c->executions > 1, 1);
        if (ok) dlab_histogram_record(&row.latency, c->end - c->start);
    }
    return dlab_intervals_close(&series, state->calls[state->current - 1].end + 1);
}

/* Count the calls that a client which stays paused has left open, or has not begun. */
static void count_unanswered(const run_state *state, metrics *m)
{
    m->unanswered = (dlab_ratio){ state->count - state->current, state->count };
    for (const call_record *c = state->calls + state->current; c < state->calls + state->count; c++) {
        dlab_ratio_add(&m->lost, c->executions == 0, 1);
        dlab_ratio_add(&m->duplicated, c->executions > 1, 1);
        dlab_histogram_record(&m->executions, c->executions);
    }
    m->success_ratio.den = m->error_ratio.den = m->timeout_ratio.den = state->count;
}

static int measure(const dlab_rpc *rpc, const dlab_world *w, const run_state *state, metrics *m)
{
    const bool ok_means_executed = dlab_rpc_guarantees(rpc, DLAB_RPC_INVARIANT_OK_MEANS_EXECUTED);
    const bool key_means_once = dlab_rpc_guarantees(rpc, DLAB_RPC_INVARIANT_KEY_MEANS_ONCE);
    for (uint32_t k = 0; k < state->current; k++) {
        const call_record *c = &state->calls[k];
        const bool executed = c->executions > 0, ok = c->outcome == DLAB_RPC_OUTCOME_OK;
        const dlab_rpc_call row = { k,           (double)c->start / 1e9, (double)c->end / 1e9, c->outcome,
                                    c->attempts, c->executions };
        if (dlab_step(state->ctx, 1) || dlab_emit(state->ctx, CALLS_TABLE, &row)) return state->ctx->err.code;
        if (c->outcome == DLAB_RPC_OUTCOME_TIMEOUT) dlab_ratio_add(&m->executed_given_timeout, executed, 1);
        if (c->outcome == DLAB_RPC_OUTCOME_ERROR) dlab_ratio_add(&m->executed_given_error, executed, 1);
        dlab_ratio_add(&m->lost, !executed, 1);
        dlab_ratio_add(&m->duplicated, c->executions > 1, 1);
        dlab_ratio_add(&m->success_ratio, ok, 1);
        dlab_ratio_add(&m->error_ratio, c->outcome == DLAB_RPC_OUTCOME_ERROR, 1);
        dlab_ratio_add(&m->timeout_ratio, c->outcome == DLAB_RPC_OUTCOME_TIMEOUT, 1);
        dlab_histogram_record(&m->executions, c->executions);
        dlab_histogram_record(&m->attempts, c->attempts);
        if (ok) dlab_histogram_record(&m->latency, c->end - c->start);
        m->violations += ok_means_executed && ok && !executed && !c->aside;
        m->violations += key_means_once && c->executions > 1;
    }
    count_unanswered(state, m);
    if (state->current > 0 && state->calls[state->current - 1].end > 0)
        m->throughput =
            (dlab_ratio){ m->success_ratio.num, dlab_seconds(state->calls[state->current - 1].end) };
    m->messages = (int64_t)w->net.sent;
    m->set_aside = (int64_t)state->set_aside;
    return DLAB_OK;
}

int dlab_rpc_ambiguity_run(const params *p, dlab_rpc_ambiguity_bugs planted, metrics *m, dlab_ctx *ctx)
{
    dlab_rpc rpc;
    run_state state = { .ctx = ctx, .count = (uint32_t)p->calls };
    dlab_core core;
    dlab_world w;
    const dlab_network network = { .delay = p->rpc.delay, .bandwidth = INFINITY, .link_queue = INFINITY };
    const dlab_world_setup setup = { .core = &core,
                                     .network = &network,
                                     .faults = p->faults,
                                     .check = dlab_wants(ctx, TRACE_TABLE) || ctx->chooser != NULL,
                                     .trace_table = TRACE_TABLE,
                                     .arg = &state,
                                     .on_output = record_output,
                                     .on_event = begin_call,
                                     .parks_timers = true };
    state.calls = dlab_alloc(ctx, state.count, sizeof *state.calls);
    if (state.calls == NULL || dlab_rpc_open(&rpc, &p->rpc, p->calls, &core, ctx) ||
        dlab_sampler_init_optional(&state.think, &p->think_time, ctx->pool, &ctx->arena, &ctx->err))
        return ctx->err.code;
    rpc.replies_first = planted.replies_first;
    rpc.retries_unkeyed = planted.retries_unkeyed;
    rpc.retries = dlab_retry_calls_open(ctx, p->rpc.retry, 1);
    rpc.now = &w.scheduler.now;
    if (ctx->err.code) return ctx->err.code;
    dlab_stream(ctx, &state.rng, DLAB_PURPOSE_CLIENT, 0);
    int code = dlab_world_open(&w, &setup, ctx);
    if (code == DLAB_OK) code = set_losses(&w, p, &core);
    if (code == DLAB_OK) code = run_world(&w, &state);
    if (code == DLAB_OK) code = measure(&rpc, &w, &state, m);
    if (code == DLAB_OK) code = emit_series(&state, p->interval);
    if (code == DLAB_OK) code = dlab_world_finish(&w);
    dlab_world_close(&w);
    return code;
}
