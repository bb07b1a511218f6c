/* The history of the test bed's requests. Each write has a value of its own, so the checker needs no search,
 * however many writes stay unanswered. As in Jepsen's histories, a process has one operation at a time, and
 * ends with one of unknown outcome. */
#include <distlab/check.h>
#include <distlab/client_watch.h>

#include "engine/history/events.h"
#include "models/lab/testbed/internal.h"

enum { OPERATIONS_PER_STEP = 8 };

int dlab_testbed_history_open(testbed *bed)
{
    dlab_ctx *ctx = bed->ctx;
    if (!bed->params->check_history) return DLAB_OK;
    return dlab_history_open(&bed->history, ctx->arena.memory, &ctx->err);
}

int dlab_testbed_history_add(testbed *bed, bed_request *request, int32_t type)
{
    dlab_ctx *ctx = bed->ctx;
    const dlab_access *access = &request->routed.access;
    const bool has_value = access->writes || type == DLAB_HISTORY_OK;
    const int64_t value = access->writes ? request->write_id : access->value;
    const dlab_history_event event = { .time =
                                           type == DLAB_HISTORY_INVOKE ? request->arrived : request->ended,
                                       .process = request->process,
                                       .key = dlab_int(request->key),
                                       .value = has_value ? dlab_int(value) : dlab_nil(),
                                       .f = access->writes ? DLAB_F_WRITE : DLAB_F_READ,
                                       .type = type };
    if (type == DLAB_HISTORY_INFO) request->process = bed->processes++;
    if (dlab_wants(ctx, DLAB_TESTBED_HISTORY)) {
        const dlab_client_event row = { .time = dlab_seconds(event.time),
                                        .process = event.process,
                                        .type = type,
                                        .f = access->writes,
                                        .key = request->key,
                                        .value = has_value ? value : -1,
                                        .expected = -1 };
        if (dlab_emit(ctx, DLAB_TESTBED_HISTORY, &row)) return ctx->err.code;
    }
    if (!bed->params->check_history) return DLAB_OK;

    bed->has_read |= !access->writes && type == DLAB_HISTORY_OK;
    dlab_history *history = &bed->history;
    if (type != DLAB_HISTORY_INVOKE) {
        dlab_history_return(history, DLAB_ROWS_OF(dlab_operation, history->operations) + request->number,
                            &event);
        return DLAB_OK;
    }
    dlab_operation *operation = dlab_buffer_append(&history->operations, history->memory, &ctx->err);
    if (operation != NULL) dlab_history_call(history, operation, &event);
    return ctx->err.code;
}

static bool must_stop(void *ctx, uint64_t states)
{
    return dlab_step(ctx, states / OPERATIONS_PER_STEP + 1) != DLAB_OK;
}

int dlab_testbed_history_check(testbed *bed)
{
    dlab_ctx *ctx = bed->ctx;
    bed->metrics->verdict_code = DLAB_VERDICT_UNKNOWN;
    /* Writes alone are always linearizable, even if all are lost, so they get no verdict. */
    if (!bed->params->check_history || !bed->has_read) return DLAB_OK;
    const dlab_check_options options = { .specification = DLAB_SPECIFICATION_REGISTER,
                                         .initial = dlab_int(0),
                                         .poll = must_stop,
                                         .poll_arg = ctx,
                                         .verdict_only = true };
    dlab_check_result result;
    if (dlab_step(ctx, bed->arrived / OPERATIONS_PER_STEP) ||
        dlab_history_complete(&bed->history, &ctx->err) ||
        dlab_check_history(&bed->history, &options, ctx->arena.memory, &result, &ctx->err))
        return ctx->err.code;
    const bool is_decided = result.verdict != DLAB_VERDICT_UNKNOWN;
    bed->metrics->verdict_code = result.verdict;
    bed->metrics->is_linearizable = (dlab_ratio){ result.holds, is_decided };
    dlab_check_result_free(&result);
    dlab_happened(ctx, "check_history", !is_decided,
                  "the history was too long to check within the memory budget");
    return ctx->err.code;
}
