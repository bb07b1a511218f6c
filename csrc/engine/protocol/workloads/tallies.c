/* See workload.h. Counts the requests that succeeded: a type without a success is unchecked. */
#include "engine/protocol/workloads/workload.h"

#include <string.h>

void dlab_workload_run_tally(dlab_workload_run_verdict *verdict, const char *name, size_t length,
                             size_t tried, size_t succeeded, size_t enough)
{
    if (enough > 0 && tried >= enough && succeeded == 0)
        dlab_workload_run_unknown(verdict,
                                  "No %.*s succeeded (%zu tried), so that type of request is unchecked.",
                                  (int)length, name, tried);
    if (tried == 0 || verdict->tally_count == DLAB_WORKLOAD_TALLIES) return;
    dlab_request_tally tally = { .tried = tried, .succeeded = succeeded, .enough = enough };
    memcpy(tally.name, name, length < sizeof tally.name ? length : sizeof tally.name - 1);
    for (int32_t k = 0; k < verdict->tally_count; k++)
        if (strcmp(verdict->tallies[k].name, tally.name) == 0) return;
    verdict->tallies[verdict->tally_count++] = tally;
}

void dlab_workload_run_need_success(const dlab_workload_run *run, uint32_t function, size_t tries,
                                    dlab_workload_run_verdict *verdict)
{
    size_t tried = 0, succeeded = 0, length;
    for (size_t k = 0; k < run->calls.count; k++) {
        const dlab_workload_run_call *const call = &dlab_workload_run_calls(run)[k];
        tried += call->f == function;
        succeeded += call->f == function && call->outcome == DLAB_HISTORY_OK;
    }
    if (tried == 0) return;
    const char *const type = dlab_history_text(&run->history, function, &length);
    dlab_workload_run_tally(verdict, type, length, tried, succeeded, tries);
}

void dlab_workload_run_need_some(const char *what, size_t tried, size_t succeeded,
                                 dlab_workload_run_verdict *verdict)
{
    dlab_workload_run_tally(verdict, what, strlen(what), tried, succeeded, DLAB_WORKLOAD_FEW);
}
