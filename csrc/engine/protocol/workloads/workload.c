/* What all workloads share: the clients' open calls, the history, the classes of replies and the counts. */
#include "engine/protocol/workloads/workload.h"

#include <inttypes.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define X(name) extern const dlab_node_workload dlab_##name##_workload;
#include "engine/containers/text.h"
#include "engine/protocol/workloads/list.h"
#undef X

const dlab_node_workload *const dlab_node_workloads[] = {
#define X(name) &dlab_##name##_workload,
#include "engine/protocol/workloads/list.h"
#undef X
    NULL
};

const char *const dlab_workload_run_results[] = {
    "count", "ok_count", "fail_count", "info_count", "ok_fraction", "msgs_per_op", "server_msgs_per_op", NULL
};

enum { QUOTED_MAX = 160 }; /* most bytes of a body that a report quotes */

struct dlab_workload_run_client {
    int64_t process, calls_made[DLAB_WORKLOAD_FINAL + 1];
    size_t open; /* 1 + the index of its open call; 0: none */
    size_t last; /* 1 + the index of its last call that has ended; 0: none */
};

/* Write the names with commas between them, or "none". */
static void join_names(const char *const *names, char *text, size_t size)
{
    dlab_appender out = dlab_appender_of(text, size);
    for (int k = 0; names != NULL && names[k] != NULL; k++)
        dlab_append(&out, "%s%s", k > 0 ? ", " : "", names[k]);
    if (out.length == 0) dlab_append(&out, "none");
}

const dlab_node_workload *dlab_node_workload_find(const char *name, dlab_error *err)
{
    const char *names[sizeof dlab_node_workloads / sizeof dlab_node_workloads[0]] = { 0 };
    for (int k = 0; dlab_node_workloads[k] != NULL; k++) {
        names[k] = dlab_node_workloads[k]->name;
        if (strcmp(names[k], name) == 0) return dlab_node_workloads[k];
    }
    char known[DLAB_ERROR_TEXT];
    join_names(names, known, sizeof known);
    dlab_fail(err, DLAB_ENAME, "there is no workload '%.60s'; the workloads are %s", name, known);
    return NULL;
}

static int check_options(dlab_workload_run *run)
{
    const char *const *const names = run->workload->options;
    dlab_json key = dlab_json_first(run->options);
    for (; key.node != NULL; key = dlab_json_next(dlab_json_next(key))) {
        bool known = false;
        for (int k = 0; names != NULL && names[k] != NULL; k++) known |= dlab_json_says(key, names[k]);
        if (known) continue;
        char known_names[DLAB_ERROR_TEXT];
        join_names(names, known_names, sizeof known_names);
        return dlab_fail(run->err, DLAB_ENAME, "the workload %s has no option '%.*s'; its options: %s",
                         run->workload->name, (int)key.node->length, dlab_node_text(key.reader, key.node),
                         known_names);
    }
    return DLAB_OK;
}

int dlab_workload_run_open(dlab_workload_run *run, const dlab_node_workload *workload,
                           const dlab_workload_run_setup *setup, dlab_memory *memory, dlab_error *err)
{
    *run = (dlab_workload_run){ .workload = workload,
                                .setup = *setup,
                                .memory = memory,
                                .err = err,
                                .out = dlab_json_writer(memory, err),
                                .scratch = dlab_json_writer(memory, err) };
    if (setup->nodes < 1 || setup->clients < 1)
        return dlab_fail(err, DLAB_ERANGE, "a workload needs at least one node and one client");
    const char *const options = setup->options != NULL ? setup->options : "{}";
    int code = dlab_history_open(&run->history, memory, err);
    if (code == DLAB_OK)
        code = dlab_json_parse(&run->option_reader, options, strlen(options), memory, &run->options, err);
    if (code == DLAB_OK) code = check_options(run);
    if (code == DLAB_OK) code = dlab_workload_run_open_mix(run);
    if (code != DLAB_OK) return code;
    run->clients = dlab_memory_zeroed(memory, (size_t)setup->clients * sizeof *run->clients, err);
    if (run->clients == NULL) return err->code;
    for (int32_t client = 0; client < setup->clients; client++) run->clients[client].process = client;
    run->state = dlab_memory_zeroed(memory, workload->state_size + 1, err);
    if (run->state == NULL) return err->code;
    return workload->open != NULL ? workload->open(run) : DLAB_OK;
}

void dlab_workload_run_close(dlab_workload_run *run)
{
    if (run->workload == NULL) return;
    if (run->state != NULL) {
        if (run->workload->close != NULL) run->workload->close(run);
        dlab_memory_free(run->memory, run->state, run->workload->state_size + 1);
    }
    if (run->clients != NULL)
        dlab_memory_free(run->memory, run->clients, (size_t)run->setup.clients * sizeof *run->clients);
    dlab_reader *const readers[] = { &run->option_reader, &run->request_reader, &run->reply_reader };
    for (int k = 0; k < 3; k++)
        if (readers[k]->memory != NULL) dlab_reader_close(readers[k]);
    dlab_json_release(&run->out);
    dlab_json_release(&run->scratch);
    dlab_rows_free(&run->calls, run->memory);
    if (run->history.memory != NULL) dlab_history_close(&run->history);
    *run = (dlab_workload_run){ 0 };
}

/* Return the text in run->out through `body` and `length`. The result is `code`, or else the writer's
 * error. */
static int return_output(dlab_workload_run *run, int code, const char **body, size_t *length)
{
    *length = run->out.text.count;
    *body = *length > 0 ? run->out.text.rows : "";
    return code != DLAB_OK ? code : run->out.code;
}

int dlab_workload_run_request(dlab_workload_run *run, int32_t phase, int32_t client, dlab_rng *rng,
                              const char **body, size_t *length)
{
    dlab_json_clear(&run->out);
    const int64_t sequence = run->clients[client].calls_made[phase];
    return return_output(run, run->workload->request(run, phase, client, sequence, rng, &run->out), body,
                         length);
}

int dlab_workload_run_example(dlab_workload_run *run, int32_t phase, int32_t client, int64_t sequence,
                              const char **body, size_t *length)
{
    const dlab_node_workload *const workload = run->workload;
    dlab_rng rng;
    dlab_rng_seed(&rng, (uint64_t)phase, (uint64_t)client, (uint64_t)sequence);
    dlab_json_clear(&run->out);
    int code = DLAB_OK;
    if (phase != DLAB_WORKLOAD_MAIN) code = workload->request(run, phase, client, sequence, &rng, &run->out);
    else if (workload->example != NULL) code = workload->example(run, client, sequence, &run->out);
    return return_output(run, code, body, length);
}

int dlab_workload_run_offer(dlab_workload_run *run, int32_t client, const char **bodies, size_t *length)
{
    /* No other request of any client gets this number. */
    const int64_t fresh = run->clients[client].calls_made[DLAB_WORKLOAD_MAIN] * run->setup.clients + client;
    dlab_json_clear(&run->out);
    run->workload->alphabet->offer(run, client, fresh, &run->out);
    return return_output(run, DLAB_OK, bodies, length);
}

int dlab_workload_run_describe(dlab_workload_run *run, const char **words, size_t *length)
{
    dlab_json_clear(&run->out);
    run->workload->alphabet->describe(run, &run->out);
    dlab_workload_run_describe_mix(run, &run->out);
    return return_output(run, DLAB_OK, words, length);
}

/* Add the invocation or the end of a call to the history, unless the call is hidden. */
static int add_to_history(dlab_workload_run *run, const dlab_workload_run_call *call, int64_t now)
{
    if (call->hidden) return DLAB_OK;
    struct dlab_workload_run_client *const client = &run->clients[call->client];
    const dlab_history_event event = { .time = now,
                                       .process = client->process,
                                       .key = call->key,
                                       .value =
                                           call->outcome == DLAB_HISTORY_OK ? call->result : call->argument,
                                       .f = call->f,
                                       .type = call->outcome };
    /* A call with an unknown outcome may still take effect, so the client goes on as a new process. */
    if (call->outcome == DLAB_HISTORY_INFO) client->process += run->setup.clients;
    return dlab_history_event_add(&run->history, &event, run->err);
}

int dlab_workload_run_invoke(dlab_workload_run *run, int32_t phase, int32_t client, int64_t now,
                             const char *body, size_t length)
{
    dlab_workload_run_call call = { .client = client,
                                    .node = client % run->setup.nodes,
                                    .phase = phase,
                                    .outcome = DLAB_HISTORY_INVOKE,
                                    .call = now,
                                    .ret = DLAB_NEVER,
                                    .called = run->places++,
                                    .returned = DLAB_NO_EVENT,
                                    .error = -1,
                                    .hidden = phase == DLAB_WORKLOAD_SETUP };
    dlab_json request;
    int code = DLAB_CHECK(run->err, run->clients[client].open == 0);
    if (code == DLAB_OK)
        code = dlab_json_parse(&run->request_reader, body, length, run->memory, &request, run->err);
    if (code != DLAB_OK) return code;
    size_t type_length;
    const char *const type = dlab_json_text(dlab_json_get(request, "type"), &type_length);
    if (type == NULL) return dlab_fail(run->err, DLAB_EINVAL, "a request needs a \"type\" that is a string");
    code = dlab_history_intern(&run->history, body, length, &call.request, run->err);
    if (code == DLAB_OK) code = dlab_history_intern(&run->history, type, type_length, &call.f, run->err);
    if (code == DLAB_OK && run->workload->invoke != NULL) code = run->workload->invoke(run, &call, request);
    if (code == DLAB_OK) code = dlab_rows_push(&run->calls, run->memory, run->err, call);
    if (code != DLAB_OK) return code;
    run->clients[client].open = run->calls.count;
    run->clients[client].calls_made[phase]++;
    return add_to_history(run, &call, now);
}

/* The client's last call that has ended, if that belongs to this phase; otherwise NULL. */
static const dlab_workload_run_call *last_call(const dlab_workload_run *run, int32_t phase, int32_t client)
{
    const size_t last = run->clients[client].last;
    return last > 0 && dlab_workload_run_calls(run)[last - 1].phase == phase
               ? &dlab_workload_run_calls(run)[last - 1]
               : NULL;
}

bool dlab_workload_run_was_mismatch(const dlab_workload_run *run, int32_t client)
{
    enum { KEY_DOES_NOT_EXIST = 20, PRECONDITION_FAILED = 22 };
    const size_t last = run->clients[client].last;
    if (last == 0) return false;
    const dlab_workload_run_call *const call = &dlab_workload_run_calls(run)[last - 1];
    return call->f == DLAB_F_CAS && (call->error == KEY_DOES_NOT_EXIST || call->error == PRECONDITION_FAILED);
}

bool dlab_workload_run_until_ok(const dlab_workload_run *run, int32_t phase, int32_t client, int64_t sequence)
{
    const dlab_workload_run_call *const last = last_call(run, phase, client);
    return sequence == 0 ||
           (sequence < DLAB_WORKLOAD_TRIES && last != NULL && last->outcome != DLAB_HISTORY_OK);
}

void dlab_workload_run_need_final_reads(const dlab_workload_run *run, dlab_workload_run_verdict *verdict)
{
    for (int32_t node = 0; node < run->setup.nodes; node++) {
        bool read = false;
        for (int32_t client = node; client < run->setup.clients; client += run->setup.nodes) {
            const dlab_workload_run_call *const last = last_call(run, DLAB_WORKLOAD_FINAL, client);
            read |= last != NULL && last->outcome == DLAB_HISTORY_OK;
        }
        if (!read)
            dlab_workload_run_unknown(verdict, "No final read succeeded on n%d, so its state is unchecked.",
                                      node);
    }
}

/* Copy a text for quoting in a sentence. A long one is cut at a character boundary. */
static void quote(char quoted[QUOTED_MAX + 4], const char *text, size_t length)
{
    size_t shown = length < QUOTED_MAX ? length : QUOTED_MAX;
    while (shown > 0 && shown < length && (text[shown] & 0xc0) == 0x80) shown--;
    snprintf(quoted, QUOTED_MAX + 4, "%.*s%s", (int)shown, text, shown < length ? "..." : "");
}

int dlab_workload_run_malformed(dlab_workload_run *run, dlab_workload_run_call *call, const char *format, ...)
{
    call->outcome = DLAB_HISTORY_INFO;
    if (run->malformed++ > 0) return DLAB_OK;
    char what[200], request[QUOTED_MAX + 4], reply[QUOTED_MAX + 4];
    va_list args;
    va_start(args, format);
    vsnprintf(what, sizeof what, format, args);
    va_end(args);
    size_t length;
    const char *const text = dlab_history_text(&run->history, call->request, &length);
    quote(request, text, length);
    quote(reply, run->reply_text, run->reply_length);
    snprintf(run->malformed_why, sizeof run->malformed_why, "n%d answered %s with %s, but %s.", call->node,
             request, reply, what);
    return DLAB_OK;
}

/* Set the outcome of a call from its reply. It stays unknown after an indefinite error. */
static void classify(dlab_workload_run *run, dlab_workload_run_call *call, dlab_json request, dlab_json reply)
{
    size_t request_type_length, length;
    const char *const request_type = dlab_json_text(dlab_json_get(request, "type"), &request_type_length);
    const dlab_json member = dlab_json_get(reply, "type");
    const char *const type = dlab_json_text(member, &length);
    if (dlab_json_says(member, "error")) {
        if (!dlab_json_int(dlab_json_get(reply, "code"), &call->error))
            dlab_workload_run_malformed(run, call, "an error needs an integer \"code\"");
        else if (dlab_workload_run_has_failed(call)) call->outcome = DLAB_HISTORY_FAIL;
    } else if (type != NULL &&
               (run->workload->any_reply ||
                (length == request_type_length + 3 && memcmp(type, request_type, request_type_length) == 0 &&
                 memcmp(type + request_type_length, "_ok", 3) == 0))) {
        call->outcome = DLAB_HISTORY_OK;
    } else {
        dlab_workload_run_malformed(run, call, "the type must be \"%.*s_ok\" or \"error\"",
                                    (int)request_type_length, request_type);
    }
}

int dlab_workload_run_reply(dlab_workload_run *run, int32_t client, int64_t now, const char *body,
                            size_t length, int32_t *outcome)
{
    int code = DLAB_CHECK(run->err, run->clients[client].open != 0);
    if (code != DLAB_OK) return code;
    dlab_workload_run_call *const call = &dlab_workload_run_calls(run)[run->clients[client].open - 1];
    run->clients[client].last = run->clients[client].open;
    run->clients[client].open = 0;
    call->ret = now;
    call->returned = run->places++;
    call->outcome = DLAB_HISTORY_INFO;
    call->result = call->argument;
    run->reply_text = body != NULL ? body : "";
    run->reply_length = body != NULL ? length : 0;
    size_t request_length;
    const char *const request_text = dlab_history_text(&run->history, call->request, &request_length);
    dlab_json request, reply = { 0 };
    code =
        dlab_json_parse(&run->request_reader, request_text, request_length, run->memory, &request, run->err);
    if (code == DLAB_OK && body != NULL) {
        dlab_error problem = { 0 };
        code = dlab_json_parse(&run->reply_reader, body, length, run->memory, &reply, &problem);
        run->reply_reader.err = run->err;
        if (code == DLAB_ENOMEM || code == DLAB_ELIMIT) return dlab_fail(run->err, code, "%s", problem.text);
        if (code == DLAB_OK) classify(run, call, request, reply);
        else code = dlab_workload_run_malformed(run, call, "a reply must be one JSON object");
    }
    if (code == DLAB_OK && run->workload->reply != NULL)
        code = run->workload->reply(run, call, request, reply);
    if (outcome != NULL) *outcome = call->outcome;
    return code != DLAB_OK ? code : add_to_history(run, call, now);
}

int dlab_workload_run_value(dlab_workload_run *run, dlab_json json, dlab_value *value)
{
    *value = dlab_nil();
    if (json.node == NULL || json.node->kind == DLAB_NODE_NIL) return DLAB_OK;
    if (json.node->kind == DLAB_NODE_INT || json.node->kind == DLAB_NODE_BOOL) {
        *value = json.node->kind == DLAB_NODE_INT ? dlab_int(json.node->number)
                                                  : dlab_bool(json.node->number != 0);
        return DLAB_OK;
    }
    int code = DLAB_OK;
    if (json.node->kind == DLAB_NODE_LIST) {
        DLAB_TYPED_ROWS(dlab_value) values = { 0 };
        for (dlab_json item = dlab_json_first(json); item.node != NULL && code == DLAB_OK;
             item = dlab_json_next(item)) {
            dlab_value element;
            code = dlab_workload_run_value(run, item, &element);
            if (code == DLAB_OK) code = dlab_rows_push(&values, run->memory, run->err, element);
        }
        if (code == DLAB_OK)
            code = dlab_history_list(&run->history, values.rows, values.count, value, run->err);
        dlab_rows_free(&values, run->memory);
        return code;
    }
    /* A string that looks like the text of an object, a number or a quoted string keeps its quotes, so that
     * it differs from those. */
    size_t length;
    const char *text = dlab_json_text(json, &length);
    if (text == NULL || (length > 0 && memchr("{\"#", text[0], 3) != NULL)) {
        dlab_json_clear(&run->scratch);
        if (text == NULL && json.node->kind != DLAB_NODE_MAP) dlab_json_raw(&run->scratch, "##", 2);
        code = dlab_json_copy(&run->scratch, json);
        text = run->scratch.text.rows;
        length = run->scratch.text.count;
    }
    uint32_t id = 0;
    if (code == DLAB_OK) code = dlab_history_intern(&run->history, text, length, &id, run->err);
    *value = dlab_text(id);
    return code;
}

int dlab_workload_run_option_int(dlab_workload_run *run, const char *name, int64_t least, int64_t most,
                                 int64_t *value)
{
    const dlab_json option = dlab_json_get(run->options, name);
    if (option.node == NULL || (dlab_json_int(option, value) && *value >= least && *value <= most))
        return DLAB_OK;
    return dlab_fail(run->err, DLAB_ERANGE, "%s must be an integer from %" PRId64 " to %" PRId64, name, least,
                     most);
}

int dlab_workload_run_option_choice(dlab_workload_run *run, const char *name, const char *const *names,
                                    int32_t *value)
{
    const dlab_json option = dlab_json_get(run->options, name);
    if (option.node == NULL) return DLAB_OK;
    for (int32_t k = 0; names[k] != NULL; k++) {
        if (!dlab_json_says(option, names[k])) continue;
        *value = k;
        return DLAB_OK;
    }
    char known_names[DLAB_ERROR_TEXT];
    join_names(names, known_names, sizeof known_names);
    return dlab_fail(run->err, DLAB_ENAME, "%s must be one of %s", name, known_names);
}

void dlab_workload_run_result(dlab_workload_run_verdict *verdict, const char *name, double value)
{
    int32_t k = 0;
    while (k < verdict->count && strcmp(verdict->results[k].name, name) != 0) k++;
    if (k == DLAB_WORKLOAD_RESULTS) return;
    if (k == verdict->count) verdict->results[verdict->count++].name = name;
    verdict->results[k].value = value;
}

void dlab_workload_run_cite(dlab_workload_run_verdict *verdict, const dlab_workload_run_call *call)
{
    dlab_cited_calls *const cited = &verdict->cited;
    if (!verdict->valid || cited->count == DLAB_CITED_CALLS_MAX) return;
    cited->calls[cited->count].client = call->client;
    cited->calls[cited->count].called = call->called;
    cited->calls[cited->count++].sent_ns = call->call;
}

void dlab_workload_run_violation(dlab_workload_run_verdict *verdict, const char *invariant,
                                 const char *format, ...)
{
    verdict->violations++;
    if (!verdict->valid) return;
    verdict->valid = verdict->unknown = false;
    verdict->invariant = invariant;
    va_list args;
    va_start(args, format);
    vsnprintf(verdict->why, sizeof verdict->why, format, args);
    va_end(args);
}

void dlab_workload_run_unknown(dlab_workload_run_verdict *verdict, const char *format, ...)
{
    if (!verdict->valid || verdict->unknown) return;
    verdict->unknown = true;
    va_list args;
    va_start(args, format);
    vsnprintf(verdict->why, sizeof verdict->why, format, args);
    va_end(args);
}

static void number_cited_calls(const dlab_workload_run *run, dlab_cited_calls *cited)
{
    const dlab_workload_run_call *const calls = dlab_workload_run_calls(run);
    for (int32_t rank = 0; rank < cited->count; rank++)
        for (size_t k = 0; k < run->calls.count && calls[k].called <= cited->calls[rank].called; k++)
            cited->calls[rank].number += calls[k].client == cited->calls[rank].client;
}

int dlab_workload_run_check(dlab_workload_run *run, dlab_workload_run_verdict *verdict)
{
    *verdict = (dlab_workload_run_verdict){ .valid = true };
    dlab_workload_run_allow_for_late_copies(run);
    double count = 0, by_outcome[DLAB_HISTORY_INFO + 1] = { 0 };
    for (size_t k = 0; k < run->calls.count; k++) {
        dlab_workload_run_call *const call = &dlab_workload_run_calls(run)[k];
        if (call->outcome == DLAB_HISTORY_INVOKE) call->outcome = DLAB_HISTORY_INFO;
        count += !call->hidden && !call->follows_up;
        by_outcome[DLAB_HISTORY_OK] -= call->follows_up; /* its outcome replaces that of the call before */
        by_outcome[call->outcome] += !call->hidden;
    }
    const double ok = by_outcome[DLAB_HISTORY_OK], ops = count > 0 ? count : (double)NAN;
    const double server_messages = (double)run->server_messages,
                 all_messages = server_messages + (double)run->client_messages;
    const double values[] = { count,
                              ok,
                              by_outcome[DLAB_HISTORY_FAIL],
                              by_outcome[DLAB_HISTORY_INFO],
                              ok / ops,
                              all_messages / ops,
                              server_messages / ops };
    for (int k = 0; dlab_workload_run_results[k] != NULL; k++)
        dlab_workload_run_result(verdict, dlab_workload_run_results[k], values[k]);
    for (const char *const *name = run->workload->results; name != NULL && *name != NULL; name++)
        dlab_workload_run_result(verdict, *name, (double)NAN);
    if (run->malformed > 0) dlab_workload_run_violation(verdict, "well_formed", "%s", run->malformed_why);
    verdict->violations = run->malformed;
    int code = dlab_history_complete(&run->history, run->err);
    if (ok == 0) dlab_workload_run_unknown(verdict, "No request succeeded, so there is nothing to check.");
    if (code == DLAB_OK) code = run->workload->check(run, verdict);
    number_cited_calls(run, &verdict->cited);
    return code;
}
