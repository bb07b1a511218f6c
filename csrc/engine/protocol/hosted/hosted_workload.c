/* See hosted.h. Connects the workload: its setup, the msg_id of requests, and the outcome. */
#include <stdio.h>

#include "engine/protocol/hosted/hosted_internal.h"

enum { SETUP_MAX = 1000 }; /* requests of one client */

int dlab_hosted_choose_workload(dlab_hosted *hosted, dlab_error *err)
{
    const dlab_hosted_host *host = &hosted->host;
    if (host->workload == NULL && host->options != NULL && strcmp(host->options, "{}") != 0)
        return dlab_fail(err, DLAB_EINVAL, "options of a workload have no effect without a workload");
    if (host->workload == NULL) return DLAB_OK;
    hosted->workload = dlab_node_workload_find(host->workload, err);
    return hosted->workload != NULL ? DLAB_OK : DLAB_ENAME;
}

/* --- Requests and replies. Request k of a client has msg_id k, from 1. A server gets one setup request. */

dlab_piece *dlab_hosted_with_msg_id(dlab_hosted *hosted, dlab_bytes body, uint32_t sequence)
{
    dlab_json object;
    dlab_json_clear(&hosted->text);
    if (dlab_json_parse(&hosted->reader, body.at, body.length, &hosted->memory, &object, &hosted->err) ||
        dlab_json_copy_with(&hosted->text, object, "msg_id", sequence))
        return NULL;
    return dlab_hosted_piece(hosted, 0, hosted->text.text.rows, hosted->text.text.count);
}

bool dlab_hosted_answers(dlab_hosted *hosted, uint64_t key, uint32_t sequence)
{
    const dlab_bytes body = dlab_hosted_bytes(hosted, key);
    dlab_json object;
    int64_t number;
    return DLAB_CHECK(&hosted->err, body.at != NULL) == DLAB_OK &&
           dlab_json_parse(&hosted->reader, body.at, body.length, &hosted->memory, &object, &hosted->err) ==
               DLAB_OK &&
           dlab_json_int(dlab_json_get(object, "in_reply_to"), &number) && number == sequence;
}

static int charge(void *user, uint64_t work)
{
    dlab_hosted *hosted = user;
    return dlab_step(hosted->run->ctx, work) ? dlab_hosted_take_error(hosted) : DLAB_OK;
}

/* List the setup requests of a client. They get no replies, so the list ends when the workload repeats
 * one. */
static int list_setup_requests(dlab_hosted *hosted, int32_t client)
{
    dlab_workload_run *const run = &hosted->workload_run;
    hosted_request last = { .client = (uint32_t)client };
    for (int64_t sequence = 0; sequence < SETUP_MAX; sequence++) {
        dlab_bytes body;
        if (dlab_workload_run_example(run, DLAB_WORKLOAD_SETUP, client, sequence, &body.at, &body.length))
            break;
        dlab_piece *piece = body.length > 0 ? dlab_hosted_with_msg_id(hosted, body, 1) : NULL;
        if (piece == NULL || piece == last.body) return hosted->err.code;
        piece->pinned = true;
        last.body = piece;
        if (dlab_rows_push(&hosted->setup, &hosted->memory, &hosted->err, last) ||
            dlab_workload_run_invoke(run, DLAB_WORKLOAD_SETUP, client, 0, body.at, body.length) ||
            dlab_workload_run_reply(run, client, 0, NULL, 0, NULL))
            break;
    }
    return dlab_hosted_fail(hosted, DLAB_EBROKEN, "the setup of the workload does not end");
}

int dlab_hosted_open_workload(dlab_hosted *hosted)
{
    const dlab_workload_run_setup setup = { .nodes = (int32_t)hosted->servers,
                                            .clients = (int32_t)hosted->clients,
                                            .options = hosted->host.options,
                                            .step = charge,
                                            .user = hosted,
                                            .writes_unique_values =
                                                hosted->run != NULL && hosted->run->ctx->swarm != NULL };
    if (dlab_workload_run_open(&hosted->workload_run, hosted->workload, &setup, &hosted->memory,
                               &hosted->err))
        return hosted->err.code;
    for (int32_t client = 0; client < setup.clients; client++)
        if (list_setup_requests(hosted, client)) return hosted->err.code;
    return DLAB_OK;
}

/* --- The outcome */

int dlab_hosted_invariant(const dlab_hosted *hosted, const char *name)
{
    for (int k = hosted->host_invariants; name != NULL && hosted->invariants[k] != NULL; k++)
        if (strcmp(hosted->invariants[k], name) == 0) return k;
    return hosted->host_invariants;
}

/* Write the workload's figures as a JSON object into the outcome. */
static int write_results(dlab_hosted *hosted)
{
    dlab_json_out *out = &hosted->results;
    dlab_json_clear(out);
    (void)dlab_json_raw(out, "{", 1);
    for (int32_t k = 0; k < hosted->verdict.count; k++) {
        const double value = hosted->verdict.results[k].value;
        (void)dlab_json_printf(out, "%s\"%s\":", k > 0 ? "," : "", hosted->verdict.results[k].name);
        /* JSON has no NaN or infinity. Whole numbers below 9e15, about 2^53, are exact and get no
         * decimals. */
        if (!isfinite(value)) (void)dlab_json_raw(out, "null", 4);
        else if (value == floor(value) && fabs(value) < 9e15) (void)dlab_json_printf(out, "%.0f", value);
        else (void)dlab_json_real(out, value);
    }
    if (dlab_json_raw(out, "}", 1)) return hosted->err.code;
    hosted->outcome.results = (dlab_bytes){ out->text.rows, out->text.count };
    return DLAB_OK;
}

/* Has a server waited out a long timeout of a call, or is it still doing so? */
static bool has_waited_long(const dlab_hosted *hosted)
{
    const dlab_world *world = &hosted->run->trial.world;
    for (size_t k = 0; k < hosted->pieces.capacity; k++) {
        const dlab_piece *name = hosted->pieces.slots[k];
        if (name != NULL && name->flagged && name->remark == world->nodes[name->owner - 1].lives) return true;
    }
    return hosted->run->has_long_timeout_fired;
}

/* Make the verdict unknown if a final read is incomplete but some timer, for gossip say, is longer than the
 * time to settle. The read may have come before that timer fired, so it proves nothing. */
static void allow_for_timers(const dlab_hosted *hosted, dlab_workload_run_verdict *verdict)
{
    if (verdict->valid || verdict->invariant == NULL) return;
    const double timeout = has_waited_long(hosted) ? dlab_seconds(hosted->run->longest_timeout) : 0;
    const double timer = fmax(dlab_seconds(hosted->run->longest_timer), timeout);
    const double settling = hosted->p.trial.heal_time / 2;
    if (timer <= settling) return;
    if (!verdict->needs_time && strcmp(verdict->invariant, "nothing_lost") != 0 &&
        strcmp(verdict->invariant, "final_sum") != 0)
        return;
    char finding[DLAB_WORKLOAD_WHY];
    memcpy(finding, verdict->why, sizeof finding);
    verdict->valid = verdict->unknown = true;
    verdict->violations = 0;
    verdict->invariant = NULL;
    (void)snprintf(verdict->why, sizeof verdict->why,
                   "%.400s But the nodes had %g s to settle, and set a timer of %g s: raise heal_time to "
                   "several times that.",
                   finding, settling, timer);
}

bool dlab_hosted_is_about_progress(const char *invariant)
{
    static const char *const names[] = { "nothing_lost", "final_sum", "termination", "availability",
                                         "unseen" };
    for (size_t k = 0; k < sizeof names / sizeof names[0]; k++)
        if (strcmp(invariant, names[k]) == 0) return true;
    return false;
}

/* A server has stopped the run. What the nodes had yet to do is not held against them, and an unknown verdict
 * names the stop as its cause. */
static void allow_for_stop(const dlab_hosted *hosted, dlab_workload_run_verdict *verdict)
{
    const dlab_trial_params *params = &hosted->p.trial;
    const double stopped_at = dlab_seconds(hosted->run->stopped_at_ns);
    const bool has_settled = stopped_at > params->duration + params->heal_time / 2;
    if (!verdict->valid && !has_settled && verdict->invariant != NULL &&
        (verdict->needs_time || dlab_hosted_is_about_progress(verdict->invariant))) {
        verdict->valid = verdict->unknown = true;
        verdict->violations = 0;
        verdict->invariant = NULL;
    }
    if (!verdict->valid || !verdict->unknown) return;
    char finding[DLAB_WORKLOAD_WHY];
    memcpy(finding, verdict->why, sizeof finding);
    (void)snprintf(verdict->why, sizeof verdict->why, "A node stopped the run at %.6g s. %.400s", stopped_at,
                   finding);
}

/* Make the verdict unknown if servers have restarted, but no request has tested what they remember. That
 * takes a reply to a request that was sent to such a server after its restart. If none of them is ever asked,
 * a request to any server counts. */
static void need_request_after_restart(const dlab_hosted *hosted, dlab_workload_run_verdict *verdict)
{
    const int64_t *restarted_at_ns = hosted->run->restarted_at_ns;
    uint32_t first = 0;
    for (uint32_t server = 0; server < hosted->servers; server++)
        if (restarted_at_ns[server] < restarted_at_ns[first]) first = server;
    if (restarted_at_ns[first] == INT64_MAX) return;
    bool has_client = false;
    for (size_t k = 0; k < hosted->workload_run.calls.count; k++)
        has_client |= restarted_at_ns[dlab_workload_run_calls(&hosted->workload_run)[k].node] != INT64_MAX;
    hosted->run->has_asked_restarted = has_client;
    for (size_t k = 0; k < hosted->workload_run.calls.count; k++) {
        const dlab_workload_run_call *call = &dlab_workload_run_calls(&hosted->workload_run)[k];
        const bool has_reply = call->outcome == DLAB_HISTORY_OK || call->outcome == DLAB_HISTORY_FAIL ||
                               dlab_error_is_definite(call->error);
        if (has_reply && call->call >= restarted_at_ns[has_client ? (uint32_t)call->node : first]) {
            hosted->run->has_tested_restart = has_client;
            return;
        }
    }
    dlab_workload_run_unknown(verdict,
                              "n%u restarted at %.6g s, but no request tested a node after its restart. Give "
                              "the run more time, or the clients a shorter timeout.",
                              first, dlab_seconds(restarted_at_ns[first]));
}

int dlab_hosted_conclude(dlab_hosted *hosted, int broken, bool checks)
{
    dlab_workload_run_verdict *verdict = &hosted->verdict;
    dlab_hosted_outcome *outcome = &hosted->outcome;
    const bool is_stopped = hosted->run != NULL && hosted->run->is_stopped;
    *verdict = (dlab_workload_run_verdict){ .valid = true };
    if (hosted->workload != NULL) {
        if (checks ? dlab_workload_run_check(&hosted->workload_run, verdict)
                   : dlab_history_complete(&hosted->workload_run.history, &hosted->err))
            return hosted->err.code;
        if (!checks) dlab_workload_run_unknown(verdict, "The history was not checked.");
        if (hosted->run != NULL) need_request_after_restart(hosted, verdict);
        if (is_stopped) allow_for_stop(hosted, verdict);
        if (hosted->run != NULL) allow_for_timers(hosted, verdict);
        outcome->history = &hosted->workload_run.history;
    } else if (hosted->host_invariants == 0 && hosted->agreement.first.count == 0) {
        dlab_workload_run_unknown(verdict, "Nothing was checked: there is no workload and no invariant.");
    }
    if (hosted->run != NULL && dlab_hosted_conclude_reach(hosted)) return hosted->err.code;
    if (broken >= 0 && verdict->valid)
        (void)snprintf(verdict->why, sizeof verdict->why, "The invariant %.200s was violated.",
                       hosted->invariants[broken]);
    outcome->broken =
        broken >= 0 || verdict->valid ? broken : dlab_hosted_invariant(hosted, verdict->invariant);
    outcome->valid = outcome->broken >= 0 ? DLAB_VERDICT_NO
                     : verdict->unknown   ? DLAB_VERDICT_UNKNOWN
                                          : DLAB_VERDICT_YES;
    outcome->why = broken == hosted->agreement_invariant ? hosted->agreement.why : verdict->why;
    outcome->cited = verdict->cited;
    outcome->subjects = hosted->agreement.first.count;
    outcome->stopped_at_ns = is_stopped ? hosted->run->stopped_at_ns : DLAB_NEVER;
    outcome->peak_bytes = hosted->pieces.peak;
    return write_results(hosted);
}
