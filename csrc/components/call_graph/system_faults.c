/* The fault plan of a system. A row that names a node of a component, such as "db.leader" or "db.2", goes
 * into the plan of that model. So does a fault of processes, disks or clocks that names the component itself:
 * it strikes all its nodes. Other faults of "db" are those of the link from its callers. */
#include <stdlib.h>
#include <string.h>

#include "components/call_graph/system.h"
#include "engine/containers/text.h"

enum {
    FAULTS_OF_PROCESSES = 1u << DLAB_FAULT_CRASH | 1u << DLAB_FAULT_PAUSE | 1u << DLAB_FAULT_SLOW,
    FAULTS_INSIDE = FAULTS_OF_PROCESSES | 1u << DLAB_FAULT_CLOCK_JUMP | 1u << DLAB_FAULT_CLOCK_DRIFT |
                    1u << DLAB_FAULT_REPAIR | DLAB_FAULTS_OF_DISKS
};

typedef struct fault_owner {
    int row;    /* of the component; -1: the graph */
    bool whole; /* it names no single node of the component */
} fault_owner;

static const dlab_fault_row *fault_at(const dlab_call_graph *w, const dlab_pool *pool, uint32_t k)
{
    return (const dlab_fault_row *)pool->tables[w->faults.table].rows + w->faults.first + k;
}

/* The component that is this node of the graph, or -1. */
static int component_of_node(const dlab_call_graph *w, int64_t node)
{
    for (size_t i = 0; i < w->count && node >= 0; i++)
        if ((node -= dlab_fault_nodes(&w->services[i].has)) < 0)
            return w->services[i].model.count > 0 ? (int)i : -1;
    return -1;
}

static fault_owner owner_of(const dlab_call_graph *w, const dlab_fault_row *f, const dlab_pool *pool)
{
    const char *name = dlab_phrase_text(pool, f->node_name.count > 0 ? f->node_name : f->member_names);
    size_t rest = 0;
    int row =
        f->node >= 0 ? component_of_node(w, f->node) : dlab_graph_find(w, name, strcspn(name, "|"), &rest);
    if (*name != '\0' && name[strspn(name, "0123456789")] == '\0')
        row = component_of_node(w, strtoll(name, NULL, 10));
    if (row >= 0 && rest > 0) return (fault_owner){ row, false };
    return (fault_owner){ f->kind >= 0 && (FAULTS_INSIDE >> f->kind & 1) != 0 ? row : -1, true };
}

/* A repair of a whole component also ends the faults of its link. */
static bool is_of_graph(const dlab_fault_row *f, fault_owner owner)
{
    return owner.row < 0 || (owner.whole && f->kind == DLAB_FAULT_REPAIR);
}

/* Whether all words of a cell, such as "db.0|db.1", name nodes of this component. */
static bool stays_inside(const dlab_call_graph *w, int row, const char *at)
{
    for (size_t length, rest; *(at += strspn(at, "| ")) != '\0'; at += length) {
        length = strcspn(at, "|");
        if (dlab_graph_find(w, at, length, &rest) != row || rest == 0) return false;
    }
    return true;
}

static int check_passed_on(const dlab_call_graph *w, const dlab_fault_row *f, int row, const dlab_pool *pool,
                           dlab_error *err)
{
    const char *name = w->services[row].name.text;
    if (f->duration.kind == DLAB_DIST_EMPIRICAL)
        return dlab_fail(err, DLAB_EINVAL, "a duration from samples belongs in the faults of the model of %s",
                         name);
    if (stays_inside(w, row, dlab_phrase_text(pool, f->peer_name)) &&
        stays_inside(w, row, dlab_phrase_text(pool, f->member_names)))
        return DLAB_OK;
    return dlab_fail(err, DLAB_EINVAL, "peer and members must be nodes of the same component, such as %s.0",
                     name);
}

static int check_kept(const dlab_fault_row *f, uint32_t nodes, dlab_error *err)
{
    if (dlab_fault_check(f, nodes, err)) return err->code;
    if ((f->target != DLAB_TARGET_RANDOM && f->target != DLAB_TARGET_EACH) ||
        (FAULTS_OF_PROCESSES >> f->kind & 1) == 0)
        return DLAB_OK;
    return dlab_fail(
        err, DLAB_EINVAL,
        "target = random or each does not reach into components: name a service, or nodes such as db.random");
}

int dlab_graph_check_faults(const dlab_call_graph *w, const dlab_pool *pool, dlab_error *err)
{
    uint32_t nodes = 0;
    for (size_t i = 0; i < w->count; i++) nodes += dlab_fault_nodes(&w->services[i].has);
    if (w->faults.count > DLAB_FAULT_ROWS_MAX || (w->faults.count > 0 && nodes > DLAB_NODES_MAX))
        return dlab_fail(err, DLAB_ERANGE, "table 'faults' has %u rows for %u nodes; at most %d and %d",
                         w->faults.count, nodes, DLAB_FAULT_ROWS_MAX, DLAB_NODES_MAX);
    if (dlab_call_graph_check_replicas(w->services, w->count, w->faults, pool, err)) return err->code;
    for (uint32_t k = 0; k < w->faults.count; k++) {
        const dlab_fault_row *f = fault_at(w, pool, k);
        const int row = owner_of(w, f, pool).row;
        dlab_error why = { .code = DLAB_OK };
        if (row >= 0 ? check_passed_on(w, f, row, pool, &why) : check_kept(f, nodes, &why))
            return dlab_fail(err, why.code, "row %u of table 'faults': %s", k, why.text);
        if (row < 0 && dlab_call_graph_check_fault(f, k, err)) return err->code;
    }
    return DLAB_OK;
}

/* Append a cell of names, each without the name of its component. */
static void append_nodes(dlab_appender *to, const dlab_call_graph *w, const char *column, const char *at)
{
    const char *before = column;
    for (size_t length, rest; *(at += strspn(at, "| ")) != '\0'; at += length, before = "|") {
        length = strcspn(at, "|");
        (void)dlab_graph_find(w, at, length, &rest);
        dlab_append(to, "%s%.*s", before, (int)rest, at + length - rest);
    }
}

static void append_fault(dlab_appender *to, const dlab_call_graph *w, const dlab_fault_row *f,
                         fault_owner owner, const dlab_pool *pool)
{
    const char *comma = "";
    for (const dlab_field *c = dlab_faults_table.columns; c->name != NULL; c++) {
        const bool is_node = c->offset == offsetof(dlab_fault_row, node);
        const bool is_usual_target =
            c->offset == offsetof(dlab_fault_row, target) && f->target == DLAB_TARGET_NODE;
        if (is_node || is_usual_target || c->type == DLAB_PHRASE || dlab_field_is_off(c, f)) continue;
        dlab_append(to, "%s%s=", comma, c->name);
        char nowhere;
        const size_t capacity = to->length < to->size ? to->size - to->length : 0;
        to->length +=
            (size_t)dlab_field_format(c, f, pool, capacity > 0 ? to->text + to->length : &nowhere, capacity);
        comma = ", ";
    }
    const dlab_adapter *adapter =
        dlab_model_adapter(dlab_setup_model(dlab_setup_of(pool, w->services[owner.row].model)));
    if (owner.whole)
        dlab_append(to, ", node=%s",
                    adapter != NULL && adapter->all_nodes != NULL ? adapter->all_nodes : "each");
    else append_nodes(to, w, ", node=", dlab_phrase_text(pool, f->node_name));
    append_nodes(to, w, ", peer=", dlab_phrase_text(pool, f->peer_name));
    append_nodes(to, w, ", members=", dlab_phrase_text(pool, f->member_names));
}

size_t dlab_graph_faults_of(const dlab_call_graph *w, size_t row, const dlab_pool *pool, char *text,
                            size_t size)
{
    dlab_appender to = dlab_appender_of(text, size);
    for (uint32_t k = 0; k < w->faults.count; k++) {
        const fault_owner owner = owner_of(w, fault_at(w, pool, k), pool);
        if (owner.row != (int)row) continue;
        dlab_append(&to, "%s", to.length == 0 ? "faults+=(" : "; ");
        append_fault(&to, w, fault_at(w, pool, k), owner, pool);
    }
    if (to.length > 0) dlab_append(&to, ")");
    return to.length;
}

const uint32_t *dlab_graph_fault_numbers(const dlab_call_graph *w, int row, size_t *count, dlab_ctx *ctx)
{
    uint32_t *numbers = w->faults.count > 0 ? dlab_alloc(ctx, w->faults.count, sizeof *numbers) : NULL;
    *count = 0;
    for (uint32_t k = 0; numbers != NULL && k < w->faults.count; k++) {
        const dlab_fault_row *f = fault_at(w, ctx->pool, k);
        const fault_owner owner = owner_of(w, f, ctx->pool);
        if (row < 0 ? is_of_graph(f, owner) : owner.row == row) numbers[(*count)++] = k;
    }
    return numbers;
}
