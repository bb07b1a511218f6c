/* See hosted.h. Opening and closing, errors, and the names of nodes. */
#include <stdarg.h>
#include <stdio.h>

#include "engine/protocol/hosted/hosted_internal.h"
#include "engine/protocol/hosted/hosted_pools.h"

static const char *const coins[] = {
#define X(code, words) words,
    DLAB_STORE_COINS(X)
#undef X
        NULL
};

/* Free everything that belongs to the last run, and reset the error and the outcome. */
static void discard_last_run(dlab_hosted *hosted)
{
    dlab_workload_run_close(&hosted->workload_run);
    if (hosted->stores.memory != NULL) dlab_stores_close(&hosted->stores);
    if (hosted->reader.memory != NULL) dlab_reader_close(&hosted->reader);
    hosted->stores = (dlab_stores){ .memory = NULL };
    hosted->reader = (dlab_reader){ .memory = NULL };
    dlab_json_release(&hosted->text);
    dlab_json_release(&hosted->results);
    dlab_pieces_clear(&hosted->pieces);
    dlab_hosted_forget_statements(hosted);
    dlab_hosted_forget_pools(hosted);
    dlab_buffer_free(&hosted->names, &hosted->memory);
    dlab_rows_free(&hosted->setup, &hosted->memory);
    for (int k = 0; k < DLAB_PIECE_LISTS; k++) dlab_rows_free(&hosted->lists[k], &hosted->memory);
    hosted->names = (dlab_buffer){ .row_size = DLAB_HOSTED_NAME_BYTES };
    hosted->text = hosted->results = dlab_json_writer(&hosted->memory, &hosted->err);
    hosted->schema = (dlab_trace_schema){ .roles = hosted->model.trace->roles,
                                          .invariants = hosted->invariants,
                                          .coins = coins };
    hosted->err = (dlab_error){ .code = DLAB_OK };
    hosted->outcome = (dlab_hosted_outcome){ .broken = -1, .valid = DLAB_VERDICT_UNKNOWN, .why = "" };
}

/* List the names of the invariants: the host's, then the workload's, then "nodes_agree". */
static int list_invariants(dlab_hosted *hosted, dlab_error *err)
{
    int count = 0;
    for (; hosted->host.invariants != NULL && hosted->host.invariants[count] != NULL; count++) {
        if (count == DLAB_HOSTED_INVARIANTS_MAX)
            return dlab_fail(err, DLAB_ERANGE, "there are more than %d invariants", count);
        hosted->invariants[count] = hosted->host.invariants[count];
    }
    hosted->host_invariants = count;
    if (hosted->workload != NULL) {
        hosted->invariants[count++] = "well_formed";
        for (const char *const *name = hosted->workload->invariants; *name != NULL && count < INVARIANTS_MAX;
             name++)
            hosted->invariants[count++] = *name;
    }
    hosted->agreement_invariant = count;
    hosted->invariants[count] = "nodes_agree";
    return DLAB_OK;
}

dlab_hosted *dlab_hosted_open(const dlab_hosted_host *host, dlab_error *err)
{
    dlab_memory memory = { .budget = (size_t)1 << 30 };
    if (DLAB_CHECK(err, host->step != NULL)) return NULL;
    dlab_hosted *hosted = dlab_memory_zeroed(&memory, sizeof *hosted, err);
    if (hosted == NULL) return NULL;
    hosted->model = *dlab_hosted_descriptor();
    hosted->model.run = dlab_hosted_run;
    hosted->host = *host;
    hosted->memory = memory;
    hosted->pieces.memory = &hosted->memory;
    discard_last_run(hosted);
    if (dlab_hosted_choose_workload(hosted, err) == DLAB_OK && list_invariants(hosted, err) == DLAB_OK)
        return hosted;
    dlab_hosted_close(hosted);
    return NULL;
}

void dlab_hosted_close(dlab_hosted *hosted)
{
    if (hosted == NULL) return;
    discard_last_run(hosted);
    dlab_memory memory = hosted->memory;
    dlab_memory_free(&memory, hosted, sizeof *hosted);
}

const dlab_model *dlab_hosted_model(dlab_hosted *hosted) { return &hosted->model; }

/* --- A run begins */

/* Set the numbers of servers and clients. */
static int count_clients(dlab_hosted *hosted)
{
    const int64_t nodes = hosted->p.nodes, wanted = hosted->p.clients;
    hosted->servers = (uint32_t)nodes;
    hosted->clients = (uint32_t)wanted;
    if (hosted->store != NULL) return DLAB_OK; /* the host's connections are the clients */
    if (wanted > 0 && hosted->workload == NULL)
        return dlab_hosted_fail(hosted, DLAB_EINVAL, "clients = %lld has no effect without a workload",
                                (long long)wanted);
    if (wanted > 0 && wanted < nodes)
        return dlab_hosted_fail(hosted, DLAB_EINVAL,
                                "clients = %lld is below the %lld nodes; each needs a client",
                                (long long)wanted, (long long)nodes);
    hosted->clients = (uint32_t)(hosted->workload == NULL ? 0 : dlab_hosted_client_count(&hosted->p));
    return DLAB_OK;
}

static int name_nodes(dlab_hosted *hosted)
{
    const uint32_t first_service = hosted->servers + hosted->clients;
    for (uint32_t i = 0; i < first_service + DLAB_STORE_COUNT; i++) {
        char name[DLAB_HOSTED_NAME_BYTES] = "";
        if (i < hosted->servers) (void)snprintf(name, sizeof name, "n%u", i);
        else if (i < first_service) (void)snprintf(name, sizeof name, "c%u", i - hosted->servers);
        else (void)snprintf(name, sizeof name, "%s", dlab_store_name((int)(i - first_service)));
        if (dlab_buffer_push(&hosted->names, &hosted->memory, name, 1, &hosted->err)) return hosted->err.code;
    }
    return DLAB_OK;
}

/* Give each list its label 0, for entries without a name of their own. */
static int begin_lists(dlab_hosted *hosted)
{
    static const char *const default_names[] = { "message", "a", "a remark", "running" };
    for (int list = 0; list < DLAB_PIECE_LISTS; list++)
        if (dlab_hosted_label_of(hosted, list, default_names[list], strlen(default_names[list])) < 0)
            return hosted->err.code;
    return DLAB_OK;
}

int dlab_hosted_begin(dlab_hosted *hosted, const hosted_params *params, hosted_run *run)
{
    discard_last_run(hosted);
    hosted->p = *params;
    hosted->run = run;
    dlab_stores_open(&hosted->stores, &hosted->memory);
    if (count_clients(hosted) || name_nodes(hosted) || begin_lists(hosted) ||
        (hosted->workload != NULL && dlab_hosted_open_workload(hosted)))
        return hosted->err.code;
    hosted->core = dlab_hosted_core(hosted);
    return hosted->host.begin != NULL
               ? dlab_hosted_propagate(hosted, hosted->host.begin(hosted->host.arg, hosted, hosted->servers))
               : DLAB_OK;
}

/* --- Errors */

int dlab_hosted_fail(dlab_hosted *hosted, int code, const char *format, ...)
{
    char text[DLAB_ERROR_TEXT];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    (void)dlab_fail(&hosted->err, code != DLAB_OK ? code : DLAB_EINVAL, "%s", text);
    return dlab_hosted_propagate(hosted, DLAB_OK);
}

int dlab_hosted_propagate(dlab_hosted *hosted, int code)
{
    if (code != DLAB_OK)
        (void)dlab_fail(&hosted->err, code > 0 && code <= DLAB_EBROKEN ? code : DLAB_EINVAL,
                        "the host of the nodes has failed");
    if (hosted->err.code == DLAB_OK) return DLAB_OK;
    if (hosted->run != NULL)
        (void)dlab_fail(&hosted->run->ctx->err, hosted->err.code, "%s", hosted->err.text);
    return hosted->err.code;
}

const dlab_error *dlab_hosted_error(const dlab_hosted *hosted) { return &hosted->err; }

/* --- Names and bytes */

uint32_t dlab_hosted_nodes(const dlab_hosted *hosted) { return (uint32_t)hosted->names.count; }

const char *dlab_hosted_name(const dlab_hosted *hosted, uint32_t node)
{
    return node < hosted->names.count ? hosted->names.rows + (size_t)node * DLAB_HOSTED_NAME_BYTES : "";
}

uint32_t dlab_hosted_find(const dlab_hosted *hosted, const char *name, size_t length)
{
    if (length < 2 || length >= DLAB_HOSTED_NAME_BYTES) return DLAB_NO_NODE;
    uint32_t node = 0;
    /* The digits are not validated here, because the comparison below rejects any malformed name. */
    if (name[0] == 'n' || name[0] == 'c') {
        for (size_t k = 1; k < length; k++) node = 10 * node + (uint32_t)(name[k] - '0');
        if (name[0] == 'c') node += hosted->servers;
    } else {
        node = hosted->servers + hosted->clients + (uint32_t)dlab_store_find(name, length);
    }
    const char *known = dlab_hosted_name(hosted, node);
    return strlen(known) == length && memcmp(known, name, length) == 0 ? node : DLAB_NO_NODE;
}

dlab_piece *dlab_hosted_piece(dlab_hosted *hosted, uint32_t owner, const void *bytes, size_t length)
{
    if (length <= DLAB_HOSTED_BYTES_MAX)
        return dlab_pieces_keep(&hosted->pieces, owner, bytes, length, &hosted->err);
    (void)dlab_hosted_fail(hosted, DLAB_ELIMIT, "a message or state takes %zu bytes; the limit is %d", length,
                           DLAB_HOSTED_BYTES_MAX);
    return NULL;
}

dlab_bytes dlab_hosted_bytes(const dlab_hosted *hosted, uint64_t key)
{
    return bytes_of(dlab_pieces_find(&hosted->pieces, key));
}

const dlab_trace_schema *dlab_hosted_schema(dlab_hosted *hosted) { return &hosted->schema; }

const dlab_hosted_outcome *dlab_hosted_outcome_of(const dlab_hosted *hosted) { return &hosted->outcome; }
