/* What a graph of services must satisfy: no cycles, and parameters that fit together. */
#include <stdlib.h>
#include <string.h>

#include <distlab/setup.h>

#include "components/call_graph/call_graph.h"

enum { UNSEEN, UNDER_WAY, DONE };

/* Search depth first for a cycle: a call to a service whose visit is still under way. */
static int visit(const dlab_service_row *services, uint32_t at, unsigned char *seen, const dlab_pool *pool,
                 dlab_error *err)
{
    const uint32_t *calls = dlab_list_rows(pool, services[at].calls);
    if (seen[at] == UNDER_WAY)
        return dlab_fail(err, DLAB_EINVAL, "topology: calls of service %u (%s) lead back to it", at,
                         services[at].name.text[0] != '\0' ? services[at].name.text : "without a name");
    if (seen[at] == DONE) return DLAB_OK;
    seen[at] = UNDER_WAY;
    for (uint32_t k = 0; k < services[at].calls.count; k++)
        if (visit(services, calls[k], seen, pool, err)) return err->code;
    seen[at] = DONE;
    return DLAB_OK;
}

static int check_calls(const dlab_service_row *services, size_t count, const dlab_pool *pool, dlab_error *err)
{
    unsigned char seen[DLAB_SERVICES_MAX] = { UNSEEN };
    if (count > DLAB_SERVICES_MAX)
        return dlab_fail(err, DLAB_ERANGE, "topology has %zu rows; at most %d", count, DLAB_SERVICES_MAX);
    uint64_t calls = 0;
    for (size_t i = 0; i < count; i++) calls += services[i].calls.count;
    if (calls > DLAB_CALL_GRAPH_MAX)
        return dlab_fail(err, DLAB_ERANGE, "topology has %llu calls; at most %d", (unsigned long long)calls,
                         DLAB_CALL_GRAPH_MAX);
    for (uint32_t i = 0; i < count; i++)
        if (visit(services, i, seen, pool, err)) return err->code;
    return DLAB_OK;
}

static int check_service(const dlab_service_row *s, dlab_error *err)
{
    const dlab_service_options *o = &s->has;
    if (dlab_replicas_max(o) > DLAB_REPLICAS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "max_replicas = %lld is above %d, the limit for one service",
                         (long long)o->scaler.max_replicas, DLAB_REPLICAS_MAX);
    if (o->scaler.autoscaler != DLAB_SCALER_NONE && o->scaler.min_replicas > DLAB_REPLICAS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "min_replicas = %lld is above %d, the limit for one service",
                         (long long)o->scaler.min_replicas, DLAB_REPLICAS_MAX);
    if (dlab_balancing_check(&o->balancing, dlab_replicas_max(o), err) ||
        dlab_health_check(&o->health, err) || dlab_bulkhead_check(&o->bulkhead, err) ||
        dlab_rate_limit_check(&o->limit, err))
        return err->code;
    return dlab_scaler_check(&o->scaler, err);
}

int dlab_call_graph_check_clients(const dlab_service_row *first, const dlab_workload *workload,
                                  dlab_error *err)
{
    if (first->has.state_per != DLAB_STATE_PER_CALLER || workload->clients <= DLAB_REPLICAS_MAX)
        return DLAB_OK;
    return dlab_fail(err, DLAB_ERANGE, "clients = %lld is above %d, the limit with state_per = caller",
                     (long long)workload->clients, DLAB_REPLICAS_MAX);
}

static const dlab_fault_row *fault_rows(dlab_ref plan, const dlab_pool *pool)
{
    return (const dlab_fault_row *)pool->tables[plan.table].rows + plan.first;
}

static bool is_node_number(const char *text)
{
    return *text != '\0' && text[strspn(text, "0123456789")] == '\0';
}

bool dlab_fails_by_replica(const dlab_service_row *s, dlab_ref plan, const dlab_pool *pool)
{
    if (s->has.fault_scope == DLAB_PER_REPLICA) return true;
    const size_t length = strlen(s->name.text);
    for (uint32_t k = 0; k < plan.count && s->model.count == 0; k++) {
        const char *wanted = dlab_phrase_text(pool, fault_rows(plan, pool)[k].node_name);
        if (strncmp(wanted, s->name.text, length) == 0 && wanted[length] == '.' &&
            is_node_number(wanted + length + 1))
            return true;
    }
    return false;
}

/* Naming a replica makes a node of each replica of its service, which begins at the node `first`. Refuse a
 * row that would strike other nodes because of that. */
static int check_numbers_keep_meaning(const dlab_service_row *s, uint32_t first, dlab_ref plan,
                                      const dlab_pool *pool, dlab_error *err)
{
    for (uint32_t k = 0; k < plan.count; k++) {
        const dlab_fault_row *row = &fault_rows(plan, pool)[k];
        const char *name = dlab_phrase_text(pool, row->node_name);
        const int64_t number = is_node_number(name) ? strtoll(name, NULL, 10) : row->node;
        if (number < first && row->target != DLAB_TARGET_RANDOM && row->target != DLAB_TARGET_EACH) continue;
        return dlab_fail(err, DLAB_EINVAL,
                         "row %u of table 'faults' is ambiguous, because another row names a replica of %s: "
                         "name its service too, or set fault_scope = replica for %s",
                         k, s->name.text, s->name.text);
    }
    return DLAB_OK;
}

int dlab_call_graph_check_replicas(const dlab_service_row *services, size_t count, dlab_ref plan,
                                   const dlab_pool *pool, dlab_error *err)
{
    uint32_t first = 0, nodes = 0;
    for (const dlab_service_row *s = services; s < services + count; s++) {
        const uint32_t declared = dlab_fault_nodes(&s->has);
        const uint32_t own = dlab_fails_by_replica(s, plan, pool) ? (uint32_t)s->has.replicas : 1;
        if (own > declared && check_numbers_keep_meaning(s, first, plan, pool, err)) return err->code;
        first += declared;
        nodes += own;
    }
    if (plan.count == 0 || nodes <= DLAB_NODES_MAX) return DLAB_OK;
    return dlab_fail(err, DLAB_ERANGE, "fault_scope = replica makes %u nodes; at most %d", nodes,
                     DLAB_NODES_MAX);
}

int dlab_call_graph_check_fault(const dlab_fault_row *row, uint32_t number, dlab_error *err)
{
    if (row->peer < 0 && row->peer_name.count == 0 && row->message < 0) return DLAB_OK;
    return dlab_fail(err, DLAB_EINVAL,
                     "row %u of table 'faults': leave peer and message blank; a fault affects all calls to "
                     "its node",
                     number);
}

static int check_faults(const dlab_service_row *services, size_t count, dlab_ref plan, const dlab_pool *pool,
                        dlab_error *err)
{
    uint32_t nodes = 0;
    if (plan.count == 0) return DLAB_OK;
    for (size_t i = 0; i < count; i++) nodes += dlab_fault_nodes(&services[i].has);
    if (dlab_call_graph_check_replicas(services, count, plan, pool, err) ||
        dlab_faults_check_plan(plan, nodes, pool, err))
        return err->code;
    const dlab_fault_row *rows = fault_rows(plan, pool);
    for (uint32_t k = 0; k < plan.count; k++)
        if (dlab_call_graph_check_fault(&rows[k], k, err)) return err->code;
    return DLAB_OK;
}

int dlab_call_graph_check(const dlab_service_row *services, size_t count, dlab_ref faults,
                          const dlab_pool *pool, dlab_error *err)
{
    if (check_calls(services, count, pool, err)) return err->code;
    for (size_t i = 0; i < count; i++) {
        dlab_error row = { .code = DLAB_OK };
        if (check_service(&services[i], &row) == DLAB_OK) continue;
        if (count == 1) return dlab_fail(err, row.code, "%s", row.text);
        return dlab_fail(err, row.code, "row %zu of table 'topology': %s", i, row.text);
    }
    return check_faults(services, count, faults, pool, err);
}
