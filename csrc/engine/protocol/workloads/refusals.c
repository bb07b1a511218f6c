/* See workload.h. What an error reply says about the effect of its request. */
#include "engine/protocol/workloads/workload.h"

/* Maelstrom's doc/protocol.md: 0 (timeout), 13 (crash) and codes of the user's own are indefinite. */
bool dlab_error_is_definite(int64_t code)
{
    return code == 1 || (code >= 10 && code <= 12) || code == 14 || (code >= 20 && code <= 22) || code == 30;
}

/* Errors 20 to 22 are answers about the data, which a node must remember like a success. */
bool dlab_workload_run_has_failed(const dlab_workload_run_call *call)
{
    return dlab_error_is_definite(call->error) &&
           (!call->is_copied || (call->error >= 20 && call->error <= 22));
}

void dlab_workload_run_note_copy(dlab_workload_run *run, int32_t client, int64_t later)
{
    for (size_t k = run->calls.count; k-- > 0;) {
        dlab_workload_run_call *const call = &dlab_workload_run_calls(run)[k];
        if (call->client != client || later-- > 0) continue;
        call->is_copied = true;
        return;
    }
}

void dlab_workload_run_allow_for_late_copies(dlab_workload_run *run)
{
    dlab_operation *const operations = DLAB_ROWS_OF(dlab_operation, run->history.operations);
    const size_t count = run->history.operations.count;
    for (size_t k = 0, place = 0; k < run->calls.count; k++) {
        dlab_workload_run_call *const call = &dlab_workload_run_calls(run)[k];
        if (call->hidden) continue;
        dlab_operation *const operation = &operations[place++];
        if (call->outcome != DLAB_HISTORY_FAIL || !call->is_copied || dlab_workload_run_has_failed(call))
            continue;
        call->outcome = operation->outcome = DLAB_HISTORY_INFO;
        /* As after any unknown outcome, the client goes on as a new process. */
        for (size_t later = place; later < count; later++)
            if (operations[later].process % run->setup.clients == call->client)
                operations[later].process += run->setup.clients;
    }
}
