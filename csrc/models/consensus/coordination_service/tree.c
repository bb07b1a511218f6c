/* The replicated state of the coordination service: every server executes the same commands in the same
 * order. A changed node is reported to the watches of the clients that are connected here. */
#include "models/consensus/coordination_service/internal.h"

#include "engine/containers/bisect.h"

/* The position of a node in the sorted array, or where it would be inserted. */
static uint32_t place_of(const dlab_coordination_service *k, const dlab_coordination_service_tree *tree,
                         uint32_t directory, uint32_t name)
{
    const dlab_coordination_service_node *nodes = coordination_nodes(k, tree);
    return DLAB_FIRST_WHERE(uint32_t, i, 0, tree->count,
                            nodes[i].directory > directory ||
                                (nodes[i].directory == directory && nodes[i].name >= name));
}

const dlab_coordination_service_node *
dlab_coordination_service_find(const dlab_coordination_service *k, const dlab_coordination_service_tree *tree,
                               uint32_t directory, uint32_t name)
{
    const uint32_t place = place_of(k, tree, directory, name);
    const dlab_coordination_service_node *n = &coordination_nodes(k, tree)[place];
    return place < tree->count && n->directory == directory && n->name == name ? n : NULL;
}

uint32_t dlab_coordination_service_session_slot(const dlab_coordination_service_tree *tree, uint32_t client,
                                                uint32_t session)
{
    const uint32_t *open = coordination_sessions(tree) + client * DLAB_COORDINATION_SERVICE_SESSIONS;
    uint32_t place = 0;
    while (place < DLAB_COORDINATION_SERVICE_SESSIONS && open[place] != session) place++;
    return place;
}

uint64_t dlab_coordination_service_read(const dlab_coordination_service *k,
                                        const dlab_coordination_service_tree *tree, uint32_t kind,
                                        uint32_t directory, uint32_t name, uint32_t *modified)
{
    const dlab_coordination_service_node *nodes = coordination_nodes(k, tree),
                                         *n = dlab_coordination_service_find(k, tree, directory, name);
    *modified = n != NULL ? n->modified : 0;
    const uint64_t value = n != NULL ? n->value : 0;
    if (kind == DLAB_COORDINATION_SERVICE_GET) return value;
    if (kind == DLAB_COORDINATION_SERVICE_GET_BOTH) {
        uint32_t other;
        return both_keys(value, dlab_coordination_service_read(k, tree, DLAB_COORDINATION_SERVICE_GET,
                                                               directory + 1, name, &other));
    }
    if (kind == DLAB_COORDINATION_SERVICE_EXISTS) return n != NULL;
    const uint32_t first = place_of(k, tree, directory, 0);
    if (kind == DLAB_COORDINATION_SERVICE_COUNT) return place_of(k, tree, directory + 1, 0) - first;
    const uint32_t place = place_of(k, tree, directory, name);
    return place > first ? nodes[place - 1].name : 0;
}

/* --- Changes */

/* ZooKeeper has the latest data only. etcd also has every older version that has not been compacted. */
static void measure(const dlab_coordination_service *k, dlab_coordination_service_tree *tree)
{
    const bool etcd = k->params.system == DLAB_COORDINATION_SERVICE_ETCD;
    const uint64_t bytes = (etcd ? tree->versions : tree->count) * (uint64_t)k->params.value_bytes;
    if (!etcd || bytes > tree->allocated) tree->allocated = bytes;
}

/* etcd refuses a write that would exceed the quota and raises an alarm. It then refuses all writes until an
 * operator clears the alarm (etcd, api/v3rpc/quota.go). */
static bool has_capacity(server_context *x, uint32_t values)
{
    const dlab_coordination_service_params *p = &x->config->params;
    if (p->system == DLAB_COORDINATION_SERVICE_ETCD &&
        (double)x->tree->allocated + values * p->value_bytes > p->space_quota)
        x->tree->alarm = 1;
    return !x->tree->alarm;
}

static void report(server_context *x, const dlab_coordination_service_node *node)
{
    dlab_coordination_service_changed(x, node, x->tree->revision);
}

static void remove_node(server_context *x, uint32_t place)
{
    dlab_coordination_service_node *nodes = coordination_nodes(x->config, x->tree);
    const dlab_coordination_service_node gone = nodes[place];
    x->tree->revision++;
    x->tree->count--;
    memmove(&nodes[place], &nodes[place + 1], (x->tree->count - place) * sizeof *nodes);
    memset(&nodes[x->tree->count], 0, sizeof *nodes);
    measure(x->config, x->tree);
    report(x, &gone);
}

/* "All of its ephemeral nodes will be deleted" when a session ends (ZooKeeper programmer's guide). */
static uint32_t end_session(server_context *x, uint32_t client, uint32_t session)
{
    dlab_coordination_service_tree *tree = x->tree;
    const uint32_t place = dlab_coordination_service_session_slot(tree, client, session);
    if (place == DLAB_COORDINATION_SERVICE_SESSIONS || session == 0) return DLAB_RAFT_RESULT_FAILED;
    coordination_sessions(tree)[client * DLAB_COORDINATION_SERVICE_SESSIONS + place] = 0;
    x->heard[client * DLAB_COORDINATION_SERVICE_SESSIONS + place] = 0;
    tree->ended++;
    dlab_coordination_service_drop(x, client, session);
    dlab_remark(x->out, DLAB_COORDINATION_SERVICE_NOTE_ENDS, client + x->config->raft.servers, session);
    if (x->config->bug == DLAB_COORDINATION_SERVICE_BUG_EPHEMERAL) return DLAB_RAFT_RESULT_OK;
    for (uint32_t i = 0; i < tree->count;) {
        if (coordination_nodes(x->config, tree)[i].owner == session) remove_node(x, i);
        else i++;
    }
    return DLAB_RAFT_RESULT_OK;
}

static uint32_t open_session(server_context *x, const dlab_raft_entry *e, uint32_t *value)
{
    const uint32_t client = e->client - x->config->raft.servers;
    const uint32_t place = dlab_coordination_service_session_slot(x->tree, client, 0);
    if (place == DLAB_COORDINATION_SERVICE_SESSIONS || x->tree->alarm)
        return DLAB_RAFT_RESULT_FAILED; /* no free session slot, or no space */
    coordination_sessions(x->tree)[client * DLAB_COORDINATION_SERVICE_SESSIONS + place] = *value = e->index;
    x->heard[client * DLAB_COORDINATION_SERVICE_SESSIONS + place] = 0;
    return DLAB_RAFT_RESULT_OK;
}

/* Insert or replace a node at the current revision. */
static void write_node(server_context *x, const dlab_coordination_service_node *node)
{
    dlab_coordination_service_node *nodes = coordination_nodes(x->config, x->tree);
    const uint32_t place = place_of(x->config, x->tree, node->directory, node->name);
    const bool there =
        dlab_coordination_service_find(x->config, x->tree, node->directory, node->name) != NULL;
    if (!there) {
        memmove(&nodes[place + 1], &nodes[place], (x->tree->count - place) * sizeof *nodes);
        x->tree->count++;
    }
    nodes[place] = *node;
    nodes[place].modified = x->tree->revision;
    x->tree->versions++;
    x->tree->recent++;
    measure(x->config, x->tree);
    report(x, &nodes[place]);
}

static void put_node(server_context *x, const dlab_coordination_service_node *node)
{
    x->tree->revision++;
    write_node(x, node);
}

/* Creating the barrier's ready node also deletes that of two rounds earlier, which every client has left. */
static void forget_round(server_context *x, uint32_t round)
{
    const dlab_coordination_service_node *old =
        round > 2
            ? dlab_coordination_service_find(x->config, x->tree, DLAB_COORDINATION_SERVICE_READY, round - 2)
            : NULL;
    if (old != NULL) remove_node(x, (uint32_t)(old - coordination_nodes(x->config, x->tree)));
}

/* Create a node (see owned_name). Session 0 makes it persistent; name 0 takes the next sequential name. */
static uint32_t create_node(server_context *x, const dlab_raft_entry *e, uint32_t *value)
{
    dlab_coordination_service_tree *tree = x->tree;
    const uint32_t client = e->client - x->config->raft.servers, owner = owner_of(e->value);
    uint32_t name = (uint32_t)e->value;
    *value = DLAB_COORDINATION_SERVICE_NO_SESSION;
    if (owner != 0 &&
        dlab_coordination_service_session_slot(tree, client, owner) == DLAB_COORDINATION_SERVICE_SESSIONS)
        return DLAB_RAFT_RESULT_FAILED;
    *value = DLAB_COORDINATION_SERVICE_NO_SPACE;
    if (tree->count == x->config->nodes_max || !has_capacity(x, 1)) return DLAB_RAFT_RESULT_FAILED;
    *value = 0;
    if (name == 0) name = ++tree->names;
    else if (dlab_coordination_service_find(x->config, tree, e->key, name) != NULL)
        return DLAB_RAFT_RESULT_FAILED;
    if (e->key == DLAB_COORDINATION_SERVICE_READY) forget_round(x, name);
    put_node(x, &(dlab_coordination_service_node){
                    .directory = e->key, .name = name, .owner = owner, .client = client });
    *value = name;
    return DLAB_RAFT_RESULT_OK;
}

/* Delete a node if it still belongs to the given session; another client may have created it anew. */
static uint32_t delete_own(server_context *x, const dlab_raft_entry *e)
{
    const dlab_coordination_service_node *n =
        dlab_coordination_service_find(x->config, x->tree, e->key, (uint32_t)e->value);
    if (n == NULL || n->owner != owner_of(e->value)) return DLAB_RAFT_RESULT_FAILED;
    remove_node(x, (uint32_t)(n - coordination_nodes(x->config, x->tree)));
    return DLAB_RAFT_RESULT_OK;
}

/* Execute a set or a compare-and-set. */
static uint32_t set(server_context *x, const dlab_raft_entry *e, uint32_t *value)
{
    uint32_t modified;
    *value = (uint32_t)dlab_coordination_service_read(x->config, x->tree, DLAB_COORDINATION_SERVICE_GET,
                                                      e->key, 1, &modified);
    if (e->kind == DLAB_COORDINATION_SERVICE_CAS && *value != expected_of(e->value))
        return DLAB_RAFT_RESULT_FAILED;
    *value = DLAB_COORDINATION_SERVICE_NO_SPACE;
    if (!has_capacity(x, 1)) return DLAB_RAFT_RESULT_FAILED;
    put_node(
        x, &(dlab_coordination_service_node){ .directory = e->key, .name = 1, .value = (uint32_t)e->value });
    dlab_remark(x->out, DLAB_COORDINATION_SERVICE_NOTE_CHANGES, (uint32_t)e->value, x->tree->revision);
    *value = (uint32_t)e->value;
    return DLAB_RAFT_RESULT_OK;
}

static void write_half(server_context *x, uint32_t directory, uint32_t value)
{
    write_node(x, &(dlab_coordination_service_node){ .directory = directory, .name = 1, .value = value });
}

/* Compare both keys with the expected value, then change both in one revision. If a comparison fails, nothing
 * changes and the result is the first key's value. Only etcd clients use it; ZooKeeper's multi just fails. */
static uint32_t transact(server_context *x, const dlab_raft_entry *e, uint32_t *value)
{
    const uint32_t expected = expected_of(e->value), new = (uint32_t)e->value;
    uint32_t modified;
    const uint64_t both = dlab_coordination_service_read(
        x->config, x->tree, DLAB_COORDINATION_SERVICE_GET_BOTH, DLAB_COORDINATION_SERVICE_LEFT, 1, &modified);
    *value = left_of(both);
    if (both != both_keys(expected, expected)) return DLAB_RAFT_RESULT_FAILED;
    *value = DLAB_COORDINATION_SERVICE_NO_SPACE;
    if (!has_capacity(x, 2)) return DLAB_RAFT_RESULT_FAILED;
    x->tree->revision++;
    write_half(x, DLAB_COORDINATION_SERVICE_LEFT, new);
    if (x->config->bug == DLAB_COORDINATION_SERVICE_BUG_HALF) x->tree->late = new;
    else write_half(x, DLAB_COORDINATION_SERVICE_ARRIVED, new);
    *value = new;
    return DLAB_RAFT_RESULT_OK;
}

/* Compaction removes history; only defragmentation returns its space (etcd maintenance guide). */
static uint32_t compact_history(server_context *x, bool everything)
{
    dlab_coordination_service_tree *tree = x->tree;
    tree->compacted = everything ? tree->revision : tree->noted;
    tree->noted = tree->revision;
    tree->versions = everything ? tree->count : tree->kept + tree->recent;
    tree->recent = 0;
    tree->kept = tree->count;
    if (!everything) return DLAB_RAFT_RESULT_OK;
    tree->allocated = 0;
    tree->alarm = 0;
    measure(x->config, tree);
    return DLAB_RAFT_RESULT_OK;
}

/* Execute a command. `value` receives its result with the new revision (see revised_value). */
uint32_t dlab_coordination_service_execute(const dlab_raft *raft, uint32_t server, void *state,
                                           const dlab_raft_entry *e, uint64_t *value, dlab_outputs *out)
{
    server_context x = server_at((const dlab_coordination_service *)(const void *)raft, server, state);
    uint32_t got = 0, result = DLAB_RAFT_RESULT_OK;
    x.out = out;
    x.tree->index = x.live->index = e->index;
    if (x.tree->late != 0) write_half(&x, DLAB_COORDINATION_SERVICE_ARRIVED, x.tree->late);
    x.tree->late = 0;
    switch (e->kind) {
    case DLAB_COORDINATION_SERVICE_OPEN: result = open_session(&x, e, &got); break;
    case DLAB_COORDINATION_SERVICE_CLOSE:
        result = end_session(&x, closed_client(e->value), (uint32_t)e->value);
        break;
    case DLAB_COORDINATION_SERVICE_CREATE: result = create_node(&x, e, &got); break;
    case DLAB_COORDINATION_SERVICE_DELETE: result = delete_own(&x, e); break;
    case DLAB_COORDINATION_SERVICE_SET:
    case DLAB_COORDINATION_SERVICE_CAS: result = set(&x, e, &got); break;
    case DLAB_COORDINATION_SERVICE_TRANSACT: result = transact(&x, e, &got); break;
    default: result = compact_history(&x, e->kind == DLAB_COORDINATION_SERVICE_MAINTAIN);
    }
    *value = revised_value(x.tree->revision, got);
    return result;
}
