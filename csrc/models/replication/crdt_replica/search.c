/* See crdt_replica.h. The data type as a search target: users at every replica add and remove one element,
 * or write a register. */
#include "models/replication/crdt_replica/crdt_replica.h"

void dlab_crdt_search_target_open(dlab_crdt_search_target *s, const dlab_crdt_system *like)
{
    s->system = (dlab_crdt_system){
        .p = like->p, .bugs = like->bugs, .operations = 8, .persists = true, .at_once = true
    };
    s->core = dlab_crdt_core(&s->system);
    s->target = (dlab_subject){
        .core = &s->core,
        .servers = s->core.nodes,
        .linearizable = -1,
        .requests = s->requests,
        .operations_max = s->system.operations,
        .requests_text = "Each operation is an update at any replica: it adds or removes the same element or "
                         "amount, or writes a register with a value of that replica's own.",
    };
    for (uint32_t node = 0; node < s->core.nodes; node++)
        for (uint32_t kind = DLAB_CRDT_ADD; kind <= DLAB_CRDT_REMOVE; kind++) {
            if (s->target.request_count == DLAB_CLUSTER_REQUESTS_MAX) return;
            const bool is_register = like->p.type == DLAB_CRDT_LWW || like->p.type == DLAB_CRDT_MV;
            if (is_register && kind == DLAB_CRDT_REMOVE) continue;
            s->requests[s->target.request_count++] =
                update_request(node, kind, is_register ? node + 1 : 1, 1);
        }
}
