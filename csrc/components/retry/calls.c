/* See calls.h. */
#include "components/retry/calls.h"

#include <string.h>

#include "components/retry/policy.h"
#include "engine/containers/rows.h"

enum { CLOSED, TRYING, WAITING };

typedef struct call {
    int64_t began_ns, sent_ns;
    int64_t wait_ns, next_wait_ns; /* before the latest attempt, and after it */
    uint32_t attempt, caller, state;
} call;

struct dlab_retry_calls {
    dlab_ctx *ctx;
    call *rows;
    size_t capacity;
    dlab_rng first_rng;
    int64_t callers;
    dlab_retrier retriers[];
};

dlab_retry_calls *dlab_retry_calls_open_own(dlab_ctx *ctx, int32_t policy, int64_t callers)
{
    dlab_retry_calls *calls = dlab_alloc(ctx, 1, sizeof *calls + (size_t)callers * sizeof(dlab_retrier));
    for (int64_t k = 0; k < callers && !ctx->err.code; k++) {
        ctx->policy_place.caller = k;
        (void)dlab_retrier_open_policy(&calls->retriers[k], policy, ctx);
    }
    ctx->policy_place.caller = 0;
    if (ctx->err.code || callers == 0) return NULL;
    calls->ctx = ctx;
    calls->callers = callers;
    calls->first_rng = calls->retriers[0].policy->site->rng;
    return calls;
}

static call *open_call(const dlab_retry_calls *calls, size_t id)
{
    return id < calls->capacity && calls->rows[id].state != CLOSED ? &calls->rows[id] : NULL;
}

/* Keep the retrier's counts of attempts and retries in step with a call's state. */
static void change(dlab_retry_calls *calls, call *c, uint32_t state, int64_t attempt)
{
    dlab_retrier *r = &calls->retriers[c->caller];
    r->calls += (state == TRYING) - (c->state == TRYING);
    r->retries += (attempt > 1) - (c->state == WAITING || (c->state == TRYING && c->attempt > 1));
    c->state = state;
    c->attempt = (uint32_t)attempt;
}

void dlab_retry_call_begin_own(dlab_retry_calls *calls, size_t id, uint32_t caller, int64_t attempt,
                               int64_t now)
{
    if (caller >= calls->callers) return;
    if (id >= calls->capacity) {
        call *rows = dlab_rows_enlarge(calls->rows, calls->capacity, 2 * id + 1, sizeof *rows,
                                       &calls->ctx->arena, &calls->ctx->err);
        if (rows == NULL) return;
        calls->rows = rows;
        calls->capacity = 2 * id + 1;
    }
    call *c = &calls->rows[id];
    const bool is_new = c->state == CLOSED;
    if (is_new) *c = (call){ .began_ns = now, .caller = caller };
    if (c->state == WAITING) c->wait_ns = c->next_wait_ns;
    if (c->state == TRYING && attempt > c->attempt) c->wait_ns = 0;
    c->sent_ns = now;
    change(calls, c, TRYING, attempt);
    if (is_new) dlab_retrier_announce(&calls->retriers[caller], attempt, now);
}

void dlab_retry_call_drop_own(dlab_retry_calls *calls, size_t id)
{
    call *c = open_call(calls, id);
    if (c != NULL) change(calls, c, CLOSED, 0);
}

void dlab_retry_caller_restart_own(dlab_retry_calls *calls, uint32_t caller)
{
    if (caller < calls->callers) dlab_policy_restart(calls->retriers[caller].policy, NULL);
}

dlab_retry_inputs dlab_retry_call_inputs(const dlab_retry_calls *calls, size_t id, int32_t error, int64_t now)
{
    const call *c = open_call(calls, id);
    dlab_retry_inputs inputs = dlab_retry_inputs_of(c != NULL ? c->attempt : 0, error, now);
    if (c == NULL) return inputs;
    inputs.latency = dlab_policy_seconds(now - c->sent_ns);
    inputs.elapsed = dlab_policy_seconds(now - c->began_ns);
    inputs.previous_wait = dlab_policy_seconds(c->wait_ns);
    return inputs;
}

int64_t dlab_retry_call_ask(dlab_retry_calls *calls, size_t id, dlab_retry_inputs *inputs, dlab_rng *rng)
{
    call *c = open_call(calls, id);
    if (c == NULL) return -1;
    change(calls, c, TRYING, inputs->attempt);
    c->next_wait_ns = dlab_retrier_ask(&calls->retriers[c->caller], inputs, rng);
    c->state = c->next_wait_ns < 0 ? CLOSED : WAITING;
    return c->next_wait_ns;
}

int64_t dlab_retry_call_end(dlab_retry_calls *calls, size_t id, int32_t error, int64_t now)
{
    dlab_retry_inputs inputs = dlab_retry_call_inputs(calls, id, error, now);
    return dlab_retry_call_ask(calls, id, &inputs, NULL);
}

void dlab_retry_call_fail(dlab_retry_calls *calls, size_t id, int32_t error, int64_t now)
{
    dlab_retry_inputs inputs = dlab_retry_call_inputs(calls, id, error, now);
    inputs.retryable = false;
    (void)dlab_retry_call_ask(calls, id, &inputs, NULL);
}

void dlab_retry_calls_rewind(dlab_retry_calls *calls, bool counts)
{
    dlab_policy_site *site = calls->retriers[0].policy->site;
    for (size_t id = 0; id < calls->capacity; id++) calls->rows[id].state = CLOSED;
    for (int64_t k = 0; k < calls->callers; k++) dlab_retrier_restart(&calls->retriers[k]);
    if (counts) return;
    memset(site->counts, 0, DLAB_POLICY_COUNTERS_MAX * sizeof *site->counts);
    site->rng = calls->first_rng;
}
