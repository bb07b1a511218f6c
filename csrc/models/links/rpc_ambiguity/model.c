/* What really happened behind each outcome that a caller saw? One client makes calls one after another, over
 * links that lose messages, to a server that crashes now and then. A call ends ok, in an error or in a
 * timeout, and the model counts how often its operation was carried out, however late: the run ends only when
 * no message is under way any more. The medium may also be a queue or a log: then ok means that the broker
 * has the message, and the same question arises at the hand-over and at the worker's acknowledgement.
 *
 * Assumptions: an operation has an effect each time it is carried out; a server or worker carries out one at
 * a time; a crashed process runs again after `restart`; request_loss applies to requests and deliveries,
 * reply_loss to replies, confirmations and acknowledgements. The protocol is described in rpc_ambiguity.h,
 * the closed forms are derived in theory.c. */
#include <math.h>
#include <stdio.h>

#include <distlab/world.h>

#include "models/links/rpc_ambiguity/rpc_ambiguity.h"

#define BUGS(X)                                                                                     \
    X(NONE, "none", "The protocol as it should be.", NULL, NULL)                                    \
    X(REPLY_BEFORE_EXECUTE, "reply_before_execute",                                                 \
      "The server replies, or the worker acknowledges, before it carries the operation out.",       \
      "ok_means_executed", "crash_before=0.2 calls=200 reps=5")                                     \
    X(RETRY_WITHOUT_KEY, "retry_without_key", "Retries do not carry the key of the first attempt.", \
      "key_means_once", "dedup=key retries=2 reply_loss=0.3 calls=200 reps=5")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    int64_t calls;
    dlab_distribution think_time;
    dlab_rpc_params rpc;
    dlab_ref faults;
    int32_t bug;
} params;

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, calls, .dflt = 1000, .min = 1, .max = DLAB_RPC_CALLS_MAX, .low = 100, .high = 10000,
               .log_scale = true, .group = "Client",
               .doc = "Number of calls that the client makes, one after another."),
    DLAB_FIELD(params, think_time, DLAB_TIME, .text = "1s", .low = 0.01, .high = 10,
               .doc = "Time from the end of a call to the next one."),
    DLAB_GROUP(params, rpc, dlab_rpc_fields),
    DLAB_FIELD(params, faults, DLAB_FAULTS_FIELD),
    DLAB_BUG_FIELD,
    DLAB_END,
};

typedef struct metrics {
    dlab_ratio executed_given_timeout, executed_given_error;
    dlab_histogram executions;
    dlab_ratio lost, duplicated, success_ratio, error_ratio, timeout_ratio;
    dlab_histogram attempts, latency;
    int64_t messages, set_aside, violations;
} metrics;

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, executed_given_timeout, DLAB_MEASURED_SHARE,
               .doc = "Share of timed-out calls whose operation was carried out."),
    DLAB_FIELD(metrics, executed_given_error, DLAB_MEASURED_SHARE,
               .doc = "Share of calls that ended in an error whose operation was carried out."),
    DLAB_FIELD(metrics, executions, .max = INFINITY,
               .doc = "How often the operation of a call was carried out."),
    DLAB_FIELD(metrics, lost, DLAB_MEASURED_SHARE,
               .doc = "Share of calls whose operation was never carried out."),
    DLAB_FIELD(metrics, duplicated, DLAB_MEASURED_SHARE,
               .doc = "Share of calls whose operation was carried out more than once."),
    DLAB_FIELD(metrics, success_ratio, DLAB_MEASURED_SHARE, .doc = "Share of calls that ended ok."),
    DLAB_FIELD(metrics, error_ratio, DLAB_MEASURED_SHARE, .doc = "Share of calls that ended in an error."),
    DLAB_FIELD(metrics, timeout_ratio, DLAB_MEASURED_SHARE, .doc = "Share of calls that timed out."),
    DLAB_FIELD(metrics, attempts, .max = INFINITY, .doc = "Number of attempts of a call."),
    DLAB_FIELD(metrics, latency, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "Duration of a call that ended ok, retries included."),
    DLAB_FIELD(metrics, messages, DLAB_COUNTED, .doc = "Messages sent, including lost ones."),
    DLAB_FIELD(metrics, set_aside, DLAB_COUNTED, .doc = "Messages that became dead letters."),
    DLAB_FIELD(
        metrics, violations, DLAB_COUNTED,
        .doc = "Calls that violated an invariant. ok_means_executed: an operation reported ok is carried "
               "out or becomes a dead letter; key_means_once: one with a durable key is carried out once."),
    DLAB_END,
};

enum { TRACE_TABLE, CALLS_TABLE };
static const dlab_table output_tables[] = { DLAB_TRACE_TABLE, DLAB_RPC_CALLS_TABLE, { .name = NULL } };

/* One call, as it was. */
typedef struct made {
    int64_t start, end; /* ns */
    uint32_t executions, attempts;
    int32_t outcome;
    bool aside;
} made;

/* The run: the client's user, and the books. */
typedef struct accounts {
    dlab_ctx *ctx;
    made *calls;
    uint32_t count, current; /* calls wanted; the one being made, or next to be made */
    bool open;               /* it is being made ... */
    uint32_t lives;          /* ... in this life of the client */
    uint64_t set_aside;
    dlab_sampler think;
    dlab_rng rng;
} accounts;

enum { EVENT_CALL = DLAB_EVENT_MODEL };

static void close_call(accounts *b, dlab_world *w, int32_t outcome, uint32_t attempts)
{
    made *call = &b->calls[b->current++];
    call->end = dlab_world_now(w);
    call->outcome = outcome;
    call->attempts = attempts;
    b->open = false;
    if (b->current == b->count) return;
    const int64_t at = call->end + dlab_rpc_draw(&b->think, &b->rng, 1);
    (void)dlab_world_at(w, at < DLAB_TIME_MAX ? at : DLAB_TIME_MAX, EVENT_CALL, 0, b->current, 0);
}

static int begin_call(void *arg, dlab_world *w, const dlab_event *event)
{
    accounts *b = arg;
    b->calls[b->current].start = event->time;
    if (w->nodes[0].status == DLAB_NODE_DOWN) {
        close_call(b, w, DLAB_RPC_OUTCOME_ABANDONED, 0);
        return b->ctx->err.code;
    }
    b->open = true;
    b->lives = (uint32_t)w->nodes[0].lives;
    return dlab_world_request(w, 0, event->time, b->current + 1, DLAB_RPC_ASK_CALL, b->current, 0);
}

static int note(void *arg, dlab_world *w, uint32_t node, const dlab_output *o)
{
    accounts *b = arg;
    const uint32_t call = o->message.a;
    (void)node;
    if (o->kind == DLAB_APPLY && o->message.kind == DLAB_RPC_APPLY_EXECUTE) {
        b->calls[call].executions++;
    } else if (o->kind == DLAB_APPLY) {
        b->calls[call].aside = true;
        b->set_aside++;
    } else if (o->kind == DLAB_REPLY && b->open && call == b->current) {
        close_call(b, w, o->message.kind, (uint32_t)o->message.b);
    }
    return DLAB_OK;
}

/* Make all calls, end the faults, and wait for what is still on its way. */
static int run_world(dlab_world *w, accounts *b)
{
    if (dlab_world_at(w, 0, EVENT_CALL, 0, 0, 0)) return b->ctx->err.code;
    while (b->current < b->count) {
        const int taken = dlab_world_step(w, INT64_MAX);
        if (taken <= 0) return taken == 0 ? DLAB_OK : b->ctx->err.code;
        if (b->open && (w->nodes[0].status == DLAB_NODE_DOWN || w->nodes[0].lives != b->lives))
            close_call(b, w, DLAB_RPC_OUTCOME_ABANDONED, 0);
    }
    if (b->ctx->err.code || dlab_faults_heal(&w->faults)) return b->ctx->err.code;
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

static int measure(const dlab_rpc *rpc, const dlab_world *w, const accounts *b, metrics *m)
{
    const bool ok_means_executed = dlab_rpc_invariants(rpc, DLAB_RPC_INVARIANT_OK_MEANS_EXECUTED);
    const bool key_means_once = dlab_rpc_invariants(rpc, DLAB_RPC_INVARIANT_KEY_MEANS_ONCE);
    for (uint32_t k = 0; k < b->current; k++) {
        const made *c = &b->calls[k];
        const bool executed = c->executions > 0, ok = c->outcome == DLAB_RPC_OUTCOME_OK;
        const dlab_rpc_call row = { k,           (double)c->start / 1e9, (double)c->end / 1e9, c->outcome,
                                    c->attempts, c->executions };
        if (dlab_step(b->ctx, 1) || dlab_emit(b->ctx, CALLS_TABLE, &row)) return b->ctx->err.code;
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
    m->messages = (int64_t)w->net.sent;
    m->set_aside = (int64_t)b->set_aside;
    return DLAB_OK;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    dlab_rpc rpc;
    accounts b = { .ctx = ctx, .count = (uint32_t)p->calls };
    dlab_core core;
    dlab_world w;
    const dlab_network network = { .delay = p->rpc.delay, .bandwidth = INFINITY, .link_queue = INFINITY };
    const dlab_world_setup setup = { .core = &core,
                                     .network = &network,
                                     .faults = p->faults,
                                     .check = dlab_wants(ctx, TRACE_TABLE) || ctx->chooser != NULL,
                                     .trace_table = TRACE_TABLE,
                                     .arg = &b,
                                     .on_output = note,
                                     .on_event = begin_call,
                                     .parks_timers = true };
    b.calls = dlab_alloc(ctx, b.count, sizeof *b.calls);
    if (b.calls == NULL || dlab_rpc_open(&rpc, &p->rpc, p->calls, &core, ctx) ||
        dlab_sampler_init_optional(&b.think, &p->think_time, ctx->pool, &ctx->arena, &ctx->err))
        return ctx->err.code;
    rpc.replies_first = p->bug == BUG_REPLY_BEFORE_EXECUTE;
    rpc.retries_unkeyed = p->bug == BUG_RETRY_WITHOUT_KEY;
    dlab_stream(ctx, &b.rng, DLAB_PURPOSE_CLIENT, 0);
    int code = dlab_world_open(&w, &setup, ctx);
    if (code == DLAB_OK) code = set_losses(&w, p, &core);
    if (code == DLAB_OK) code = run_world(&w, &b);
    if (code == DLAB_OK) code = measure(&rpc, &w, &b, metrics_);
    if (code == DLAB_OK) code = dlab_world_finish(&w);
    dlab_world_close(&w);
    return code;
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    return dlab_faults_check_plan(p->faults, p->rpc.medium == DLAB_RPC_MEDIUM_CALL ? 2 : 3, pool, err);
}

static bool warn(const void *params_, const dlab_pool *pool, char *text, size_t size)
{
    const dlab_rpc_params *p = &((const params *)params_)->rpc;
    const double service = p->medium == DLAB_RPC_MEDIUM_CALL ? dlab_distribution_mean(&p->service, pool) : 0;
    const double mean = 2 * dlab_distribution_mean(&p->delay, pool) + service;
    if (mean < p->timeout) return false;
    (void)snprintf(
        text, size,
        "a reply takes %.4g s on average but timeout = %.4g s: calls time out although nothing is lost", mean,
        p->timeout);
    return true;
}

/* The beginning of a call, its messages in both directions, and the execution, when nothing goes wrong. */
static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    (void)pool;
    return (p->rpc.medium == DLAB_RPC_MEDIUM_CALL ? 6 : 8) * (double)p->calls;
}

static const char *const theory_columns[] = {
    "executed_given_timeout", "executed_given_error", "executions_mean", "lost",          "duplicated",
    "success_ratio",          "error_ratio",          "timeout_ratio",   "attempts_mean", NULL
};

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    dlab_rpc_theory call_theory;
    const bool exact =
        p->faults.count == 0 && dlab_rpc_exact(&p->rpc, p->calls, &p->think_time, ctx->pool, &call_theory);
    dlab_assume(ctx, p->faults.count == 0, NULL, "no faults");
    dlab_assume(ctx, exact, NULL,
                "attempts that do not overlap: each is answered, and a crashed server is back, before the "
                "next; and keys that last for a whole call or never until a retry");
    dlab_explain_nan(ctx, "executed_given_timeout", "that calls can time out");
    dlab_explain_nan(ctx, "executed_given_error", "that calls can end in an error");
    const double known[] = { call_theory.executed_given_timeout,
                             call_theory.executed_given_error,
                             call_theory.executions,
                             call_theory.lost,
                             call_theory.duplicated,
                             call_theory.ok,
                             call_theory.error,
                             call_theory.timeout,
                             call_theory.attempts };
    for (size_t k = 0; k < sizeof known / sizeof known[0]; k++) values[k] = exact ? known[k] : NAN;
    return DLAB_OK;
}

const dlab_model dlab_links_rpc_ambiguity = {
    DLAB_DESCRIPTOR,
    .name = "links.rpc_ambiguity",
    .headline = "x=request_loss y=executed_given_timeout",
    .title = "What really happened behind ok, error and timeout",
    .doc =
        "One client calls one server over links that lose messages; the server crashes now and then. A call "
        "ends ok, in an error or in a timeout. The model counts how often its operation was really carried "
        "out, with and without retries and keys, directly or through a queue or a log.",
    .leaves_out = "the load of many clients: one client calls one server",
    .source =
        "Birrell and Nelson (TOCS 2(1), 1984); Spector (CACM 25(4), 1982); Saltzer, Reed and Clark (TOCS "
        "2(4), 1984); Lee et al., RIFL (SOSP 2015)",
    .outputs = output_tables,
    .bugs = bugs,
    .trace = &dlab_rpc_schema,
    .check = check,
    .warn = warn,
    .steps = steps,
    DLAB_THEORY,
};
