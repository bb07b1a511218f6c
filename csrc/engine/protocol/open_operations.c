/* See open_operations.h. */
#include "engine/protocol/open_operations.h"

#include <distlab/setup.h>

#include "engine/frame/account.h"
#include "engine/frame/unfinished.h"

/* A request has stalled if it has waited for both this share of the measured time and this many medians. */
static const double STALL_SHARE = 0.25, STALL_MEDIANS = 4;
/* If more than this share of the clients have stalled, the stalls alone are worth reporting. */
static const double STALLED_CLIENTS_SHARE = 0.25;

/* The upper edge of the bucket that holds a quantile, in a histogram that is recording and not empty. */
static double quantile_so_far(const dlab_histogram *latency, double share)
{
    uint32_t bucket = dlab_histogram_index(latency->min);
    for (uint64_t below = 0; (double)below < share * (double)latency->count; bucket++)
        below += latency->cells.counts[bucket];
    return (double)dlab_histogram_edge(bucket);
}

/* Should the run be judged by the service that its clients got? Not if it has violated an invariant, because
 * then safety is what matters. Nor if it runs inside another model, such as a campaign, which judges it. */
static bool is_about_service(const dlab_trial *trial)
{
    const dlab_ctx *ctx = trial->world.ctx;
    const bool is_inner = ctx->catalogue != NULL && ctx->catalogue->depth > 0;
    return !is_inner && trial->world.broken < 0;
}

/* Report the operations that are overdue at the end: those that have stalled, or have waited for longer than
 * any answer took. In a closed loop, a stalled client has only one open operation, however long the outage
 * is. So stalls are reported even if they are a small share of all operations. */
static void account_for_open_operations(const dlab_trial *trial, int64_t end)
{
    const dlab_client_watch *watch = &trial->watch;
    const bool has_answers = watch->latency->count > 0;
    const double slowest_ns = has_answers ? (double)watch->latency->max : 0;
    const double median_ns = has_answers ? quantile_so_far(watch->latency, 0.5) : 0;
    const double stall_ns = fmax(STALL_SHARE * (double)(end - watch->from), STALL_MEDIANS * median_ns);
    dlab_request_fates fates = { .succeeded = (double)watch->answered,
                                 .failed = (double)watch->given_up,
                                 .noun = "operations",
                                 .remedy = "lower op_timeout or raise duration" };
    uint32_t stalled = 0;
    for (uint32_t client = 0; client < watch->rules->clients; client++) {
        if (watch->invoked[client] >= end) continue;
        const double wait_ns = (double)(end - watch->invoked[client]);
        fates.open += wait_ns > slowest_ns || wait_ns > stall_ns;
        stalled += wait_ns > stall_ns;
    }
    fates.has_stalled = stalled > STALLED_CLIENTS_SHARE * watch->rules->clients;
    dlab_account_for_unfinished(trial->world.ctx, &fates);
}

void dlab_account_for_waiting_clients(const dlab_trial *trial, int64_t end)
{
    if (trial->world.ctx->account == NULL || trial->clients == NULL || trial->watch.latency == NULL) return;
    if (!is_about_service(trial) || end <= trial->watch.from) return;
    account_for_open_operations(trial, end);
}
