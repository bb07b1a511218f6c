/* See hosted.h. What a run has reached. One in which the nodes did too little has tested nothing.
 *
 * A run of a swarm may miss what other runs reach. So it only reports its tallies, and the search applies the
 * same rule to their sums (_nodes/reach.py). */
#include "engine/protocol/hosted/hosted_internal.h"

static bool has_handled_input(const dlab_hosted *hosted)
{
    int64_t starts = 0;
    for (uint32_t server = 0; server < hosted->servers; server++)
        starts += (int64_t)hosted->run->trial.world.nodes[server].lives;
    return hosted->run->metrics->handler_calls > starts;
}

/* Tally the requests that were sent while faults could strike. A list of requests may expect errors. */
static dlab_request_tally tally_under_faults(const dlab_hosted *hosted)
{
    dlab_request_tally tally = { .name = DLAB_HOSTED_UNDER_FAULTS };
    if (hosted->workload == NULL || hosted->workload->any_reply) return tally;
    const int64_t end = dlab_ns(hosted->run->duration);
    for (size_t k = 0; k < hosted->workload_run.calls.count; k++) {
        const dlab_workload_run_call *call = &dlab_workload_run_calls(&hosted->workload_run)[k];
        if (call->phase != DLAB_WORKLOAD_MAIN || call->call >= end) continue;
        tally.tried++;
        tally.succeeded += call->outcome == DLAB_HISTORY_OK && call->ret <= end;
    }
    return tally;
}

/* Tally the requests with the function of call number `first`, under the type in the body of that call. */
static int tally_type(dlab_hosted *hosted, size_t first)
{
    const dlab_workload_run *clients = &hosted->workload_run;
    const dlab_workload_run_call *calls = dlab_workload_run_calls(clients);
    size_t tried = 0, succeeded = 0, length;
    for (size_t k = first; k < clients->calls.count; k++) {
        tried += calls[k].f == calls[first].f;
        succeeded += calls[k].f == calls[first].f && calls[k].outcome == DLAB_HISTORY_OK;
    }
    dlab_json request;
    const char *body = dlab_history_text(&clients->history, calls[first].request, &length);
    if (dlab_json_parse(&hosted->reader, body, length, &hosted->memory, &request, &hosted->err))
        return hosted->err.code;
    const char *type = dlab_json_text(dlab_json_get(request, "type"), &length);
    dlab_workload_run_tally(&hosted->verdict, type, length, tried, succeeded, 0);
    return DLAB_OK;
}

static int tally_for_swarm(dlab_hosted *hosted, dlab_request_tally under_faults)
{
    uint32_t functions[DLAB_WORKLOAD_TALLIES];
    size_t count = 0;
    dlab_workload_run_tally(&hosted->verdict, under_faults.name, strlen(under_faults.name),
                            under_faults.tried, under_faults.succeeded, 0);
    for (size_t k = 0; k < hosted->workload_run.calls.count && count < DLAB_WORKLOAD_TALLIES; k++) {
        const dlab_workload_run_call *call = &dlab_workload_run_calls(&hosted->workload_run)[k];
        bool is_known = call->phase == DLAB_WORKLOAD_SETUP;
        for (size_t i = 0; i < count; i++) is_known |= functions[i] == call->f;
        if (is_known) continue;
        functions[count++] = call->f;
        if (tally_type(hosted, k)) return hosted->err.code;
    }
    return DLAB_OK;
}

int dlab_hosted_conclude_reach(dlab_hosted *hosted)
{
    dlab_workload_run_verdict *verdict = &hosted->verdict;
    const dlab_world *world = &hosted->run->trial.world;
    const dlab_request_tally under_faults = tally_under_faults(hosted);
    hosted->outcome.verdict = verdict;
    if (world->ctx->swarm != NULL) return tally_for_swarm(hosted, under_faults);

    const dlab_hosted_host *host = &hosted->host;
    char gap[DLAB_WORKLOAD_WHY] = "";
    if (host->describe_gap != NULL &&
        dlab_hosted_propagate(
            hosted, host->describe_gap(host->arg, hosted, has_handled_input(hosted), gap, sizeof gap)))
        return hosted->err.code;
    if (gap[0] != '\0') dlab_workload_run_unknown(verdict, "%s.", gap);
    if (world->faults.count > 0 && under_faults.tried > 0 && under_faults.succeeded == 0)
        dlab_workload_run_unknown(verdict, "No request succeeded before the faults ended (%zu tried).",
                                  under_faults.tried);
    return DLAB_OK;
}
