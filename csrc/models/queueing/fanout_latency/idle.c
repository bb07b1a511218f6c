/* Requests to idle servers: every call starts at once, so that a request is a handful of draws. */
#include "models/queueing/fanout_latency/fanout_latency.h"

#include <math.h>

/* A call of a request, and the replica that serves it. */
typedef struct idle_visit {
    int64_t request, call, server;
} idle_visit;

static int idle_emit(dlab_fanout *f, idle_visit v, int copy, int64_t start, int64_t end, int outcome)
{
    const double sent = copy ? (double)f->hedge_after * 1e-9 : 0;
    const dlab_fanout_call row = { .request = v.request,
                                   .call = v.call,
                                   .copy = copy,
                                   .server = v.server,
                                   .sent = sent,
                                   .start = start < 0 ? NAN : (double)start * 1e-9,
                                   .end = (double)end * 1e-9,
                                   .outcome = outcome };
    return dlab_fanout_report_call(f, &row);
}

static int64_t least(int64_t a, int64_t b) { return a < b ? a : b; }

/* A call has no reply after hedge_after, and gets a copy if the budget allows. Returns its latency. */
static int64_t idle_hedge(dlab_fanout *f, idle_visit own, int64_t service, int64_t common)
{
    const int64_t sent = f->hedge_after;
    if (!dlab_fanout_spend(f)) {
        f->metrics->server_time.num += (double)service;
        if (f->reports_calls) (void)idle_emit(f, own, 0, 0, service, DLAB_CALL_FIRST);
        return service;
    }
    f->metrics->extra_load.num++;
    /* With tied requests the call has started at once, so its cancellation may arrive before the copy. */
    const bool starts = f->params->cancel != DLAB_CANCEL_START || sent < f->cancel_delay;
    const idle_visit copy = { own.request, own.call, dlab_fanout_choose_other(f, own.server) };
    const int64_t longer = starts ? dlab_fanout_slowed(f, dlab_fanout_draw_copy(f, common), copy.server) : 0;
    const int64_t end = sent + longer;
    const int64_t latency = starts ? least(service, end) : service;
    const int64_t stop = f->params->cancel == DLAB_CANCEL_REPLY ? latency + f->cancel_delay : INT64_MAX;
    f->metrics->server_time.num += (double)least(service, stop);
    if (!f->copies_are_free) f->metrics->server_time.num += (double)(least(end, stop) - sent);
    if (f->reports_calls) {
        const int first = service == latency ? DLAB_CALL_FIRST
                          : service > stop   ? DLAB_CALL_CANCELLED
                                             : DLAB_CALL_LATE;
        const int other = !starts                    ? DLAB_CALL_CANCELLED
                          : first != DLAB_CALL_FIRST ? DLAB_CALL_FIRST
                          : end > stop               ? DLAB_CALL_CANCELLED
                                                     : DLAB_CALL_LATE;
        (void)idle_emit(f, own, 0, 0, least(service, stop), first);
        (void)idle_emit(f, copy, 1, starts ? sent : -1, least(end, stop), other);
    }
    return latency;
}

/* All copies are sent at the same moment, unless the request has the replies that it waits for by then. */
static bool is_done_before_copies(const dlab_fanout *f, const int64_t *latencies)
{
    int64_t replies = 0;
    if (f->needed == f->calls || f->hedge_after == INT64_MAX) return false;
    for (int64_t i = 0; i < f->calls; i++) replies += latencies[i] <= f->hedge_after;
    return replies >= f->needed;
}

/* Run one request. `servers` are the replicas of its calls; NULL if they do not matter. */
static void serve(dlab_fanout *f, int64_t request, int64_t *latencies, const int64_t *servers, int64_t common)
{
    const bool emits = f->reports_calls;
    const int64_t hedge_after = is_done_before_copies(f, latencies) ? INT64_MAX : f->hedge_after;
    dlab_u128 served = 0;
    for (int64_t i = 0; i < f->calls; i++) {
        const idle_visit v = { request, i, servers ? servers[i] : 0 };
        if (latencies[i] > hedge_after) {
            latencies[i] = idle_hedge(f, v, latencies[i], common);
            continue;
        }
        served += (uint64_t)latencies[i];
        if (emits) (void)idle_emit(f, v, 0, 0, latencies[i], DLAB_CALL_FIRST);
    }
    f->metrics->server_time.num += (double)served;
    dlab_fanout_count(f, latencies);
    if (dlab_recording(f->ctx)) dlab_fanout_show_request(f, request, f->shown_from, latencies, 0);
}

int dlab_fanout_by_draws(dlab_fanout *f)
{
    const size_t n = (size_t)f->calls;
    const bool placed = f->params->slow_replicas > 0 || f->reports_calls;
    int64_t *const latencies = dlab_alloc(f->ctx, n, sizeof *latencies), common = 0;
    int64_t *const servers = placed ? dlab_alloc(f->ctx, n, sizeof *servers) : NULL;
    if (f->ctx->err.code) return f->ctx->err.code;
    for (int64_t request = 0; request < f->params->jobs; request++) {
        dlab_fanout_draw(f, latencies, &common);
        dlab_fanout_earn(f);
        for (size_t i = 0; placed && i < n; i++) {
            servers[i] = dlab_fanout_choose(f);
            latencies[i] = dlab_fanout_slowed(f, latencies[i], servers[i]);
        }
        serve(f, request, latencies, servers, common);
        if (f->ctx->err.code || dlab_step(f->ctx, 1 + n / 50)) return f->ctx->err.code;
    }
    f->metrics->server_time.num *= 1e-9;
    f->metrics->busy.den =
        (double)f->params->jobs; /* always idle; a denominator of 1 would count as a single trial */
    return DLAB_OK;
}
