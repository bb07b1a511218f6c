/* The requests of the test bed, and the loop that runs them and the store in one simulated time.
 *
 * Arrivals, kinds, users and keys come from the bed's own streams, so one seed gives every design the same
 * requests. All have the same timeout, so the oldest open request is always the next to expire. */
#include "engine/containers/pool.h"
#include "engine/frame/load_changes.h"
#include "models/lab/testbed/internal.h"

enum {
    FAILURE_PAUSE_NS =
        10000000, /* without it, a store that refuses at once would stop a closed loop's clock */
    FIRST_IDLE_CLIENTS = 16
};

static int64_t earlier_time(int64_t time, int64_t other) { return time < other ? time : other; }

/* --- Arrivals */

static void draw_arrival(testbed *bed)
{
    const int64_t gap = dlab_ns(dlab_rng_exponential(&bed->arrival_rng) / bed->params->arrival_rate);
    bed->next_arrival += dlab_load_gap(bed->ctx, bed->next_arrival, gap);
    if (bed->next_arrival >= bed->port.until) bed->next_arrival = DLAB_NEVER;
}

static int queue_client(testbed *bed, idle_clients *queue, idle_client client)
{
    dlab_ctx *ctx = bed->ctx;
    if (client.sends_at >= bed->port.until) return DLAB_OK;
    if (dlab_ring_reserve(queue, FIRST_IDLE_CLIENTS, &ctx->arena, &ctx->err)) return ctx->err.code;
    *dlab_ring_push(queue) = client;
    return DLAB_OK;
}

static int64_t first_sending_time(const idle_clients *queue)
{
    return queue->count > 0 ? dlab_ring_at(queue, 0)->sends_at : DLAB_NEVER;
}

static int64_t next_arrival_time(const testbed *bed)
{
    if (bed->params->clients == 0) return bed->next_arrival;
    return earlier_time(first_sending_time(&bed->answered), first_sending_time(&bed->failed));
}

/* Take the arrival that is due now, and return its user. */
static uint32_t take_arrival(testbed *bed, int64_t now)
{
    if (bed->params->clients > 0) {
        idle_clients *queue = first_sending_time(&bed->answered) == now ? &bed->answered : &bed->failed;
        return dlab_ring_pop(queue)->number;
    }
    draw_arrival(bed);
    return (uint32_t)(dlab_rng_unit(&bed->request_rng) * (double)bed->port.demand.users);
}

static int open_load(testbed *bed)
{
    dlab_ctx *ctx = bed->ctx;
    const dlab_testbed_params *params = bed->params;
    dlab_stream(ctx, &bed->arrival_rng, dlab_purpose_of("lab.testbed.arrivals"), 0);
    dlab_stream(ctx, &bed->request_rng, dlab_purpose_of("lab.testbed.requests"), 0);
    dlab_stream(ctx, &bed->key_rng, dlab_purpose_of("lab.testbed.keys"), 0);
    if (dlab_zipf_init(&bed->keys, params->keys, params->zipf, &ctx->err)) return ctx->err.code;
    if (params->zipf > 0 && dlab_zipf_tabulate(&bed->keys, &ctx->arena, &ctx->err)) return ctx->err.code;
    dlab_testbed_read_totals(bed, 0, &bed->undisturbed); /* a store may count waits only once it is asked */
    bed->request_limit = most_requests(params);
    draw_arrival(bed);
    for (uint32_t client = 0; client < params->clients; client++)
        if (queue_client(bed, &bed->answered, (idle_client){ 0, client })) break;
    return ctx->err.code;
}

/* --- Requests */

/* Append a request to those that are not counted yet; NULL with the error set. */
static bed_request *append_request(testbed *bed, int64_t now)
{
    bed_request *request = dlab_free_chain_pop(&bed->free_requests, next);
    const int64_t process = request != NULL ? request->process : bed->processes++;
    if (request == NULL) request = dlab_alloc(bed->ctx, 1, sizeof *request);
    if (request == NULL) return NULL;
    *request =
        (bed_request){ .arrived = now, .ended = DLAB_NEVER, .process = process, .number = bed->arrived++ };
    if (bed->oldest == NULL) bed->oldest = request;
    else bed->newest->next = request;
    bed->newest = request;
    return request;
}

static int send_request(testbed *bed, int64_t now)
{
    dlab_error *err = &bed->ctx->err;
    const dlab_testbed_params *params = bed->params;
    if (params->clients > 0 && bed->arrived == bed->request_limit)
        return dlab_fail(err, DLAB_ELIMIT,
                         "the clients have sent %u requests after %.3g s, which is the limit of a run: lower "
                         "clients or duration",
                         bed->arrived, dlab_seconds(now));
    if (params->bug == BUG_COORDINATED_OMISSION && params->clients == 0 && bed->arrived > bed->ended) {
        draw_arrival(bed);
        return DLAB_OK;
    }
    dlab_testbed_note_disturbance(bed, now);
    bed_request *request = append_request(bed, now);
    if (request == NULL) return err->code;
    dlab_access *access = &request->routed.access;
    access->user = take_arrival(bed, now);
    access->writes = dlab_rng_unit(&bed->request_rng) >= params->read_fraction;
    if (params->zipf > 0) request->key = (uint32_t)dlab_zipf_draw(&bed->keys, &bed->key_rng);
    else request->key = (uint32_t)dlab_rng_below(&bed->key_rng, (uint64_t)params->keys);
    request->routed.shard = request->key % bed->shards.loaded;
    access->key = request->key / bed->shards.loaded;
    access->deadline = now + bed->timeout;
    if (dlab_testbed_note_arrival(bed, request) ||
        dlab_testbed_history_add(bed, request, DLAB_HISTORY_INVOKE))
        return err->code;
    return bed->server.access(bed->server.self, now, access);
}

static int end_request(testbed *bed, bed_request *request, int64_t now, int outcome)
{
    request->ended = now;
    request->has_succeeded = outcome == DLAB_ACCESS_DONE;
    bed->ended++;
    bed->request_ns += (double)(now - request->arrived);
    bed->succeeded += request->has_succeeded;
    if (outcome == DLAB_ACCESS_UNKNOWN) dlab_testbed_charge_timeout(bed, request->routed.shard, now);
    if (now > bed->port.end) bed->port.end = now;
    dlab_testbed_note_end(bed, request);

    const int32_t failure = outcome == DLAB_ACCESS_REFUSED ? DLAB_HISTORY_FAIL : DLAB_HISTORY_INFO;
    if (dlab_testbed_history_add(bed, request, request->has_succeeded ? DLAB_HISTORY_OK : failure))
        return bed->ctx->err.code;
    if (bed->params->clients == 0) return DLAB_OK;
    const uint32_t client = request->routed.access.user;
    if (request->has_succeeded) return queue_client(bed, &bed->answered, (idle_client){ now, client });
    return queue_client(bed, &bed->failed, (idle_client){ now + FAILURE_PAUSE_NS, client });
}

int dlab_testbed_take_reply(testbed *bed, bed_request *request, int64_t now)
{
    if (request->has_reply) return dlab_fail(&bed->ctx->err, DLAB_EINVAL, "model: an access got two replies");
    request->has_reply = true;
    if (request->ended != DLAB_NEVER) { /* it has expired */
        if (request->is_counted) dlab_free_chain_push(&bed->free_requests, next, request);
        return DLAB_OK;
    }
    /* The store need only pause if a client is to send its next request, or if the run may be over. */
    bed->port.has_output |= bed->params->clients > 0 || now >= bed->port.until;
    return end_request(bed, request, now, request->routed.access.outcome);
}

/* Give up the oldest request. The store keeps its access until it replies. */
static int expire_oldest(testbed *bed, int64_t now)
{
    bed_request *request = bed->oldest;
    if (end_request(bed, request, request->arrived + bed->timeout, DLAB_ACCESS_UNKNOWN))
        return bed->ctx->err.code;
    return bed->server.cancel != NULL ? bed->server.cancel(bed->server.self, now, &request->routed.access)
                                      : DLAB_OK;
}

static int count_ended_requests(testbed *bed)
{
    while (bed->oldest != NULL && bed->oldest->ended != DLAB_NEVER) {
        bed_request *request = bed->oldest;
        if (request->arrived >= bed->series.end && dlab_testbed_emit_intervals(bed, request->arrived)) break;
        dlab_testbed_count_request(bed, request);
        bed->oldest = request->next;
        request->is_counted = true;
        if (request->has_reply) dlab_free_chain_push(&bed->free_requests, next, request);
    }
    return bed->ctx->err.code;
}

/* --- Time */

/* A reply at the deadline is still in time, so a request expires just after it. */
static int64_t next_expiry_time(const testbed *bed)
{
    return bed->oldest != NULL ? bed->oldest->arrived + bed->timeout + 1 : DLAB_NEVER;
}

int dlab_testbed_send_load(testbed *bed)
{
    int code = open_load(bed);
    int64_t reached = 0; /* the store has handled all events before this time */
    while (code == DLAB_OK) {
        if (count_ended_requests(bed)) return bed->ctx->err.code;
        if (bed->store_ctx->err.code != DLAB_OK || dlab_step(bed->store_ctx, 1))
            return bed->store_ctx->err.code;
        const int64_t expiry = next_expiry_time(bed);
        const int64_t now = earlier_time(earlier_time(bed->next_reading, expiry), next_arrival_time(bed));
        if (now == DLAB_NEVER) break;
        /* A client that has just got its reply sends at the time at which the store has paused. */
        if (now > reached && bed->answered.count == 0) {
            bed->port.has_output = false;
            code = bed->server.advance(bed->server.self, now - 1);
            if (code != DLAB_OK || bed->port.has_output) continue;
            reached = now;
        }
        if (now == bed->next_reading) code = dlab_testbed_take_readings(bed);
        else if (now < expiry) code = send_request(bed, now);
        else if (bed->oldest->ended == DLAB_NEVER) code = expire_oldest(bed, now);
    }
    return code;
}
