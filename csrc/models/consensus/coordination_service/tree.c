/* The replicated state of the coordination service: every server executes the same commands in the same
 * order. A changed node is reported to the watches of the clients that are connected here. */
#include "models/consensus/coordination_service/internal.h"

/* Where the node is, or would be. */
static uint32_t place_of(const dlab_coordination_service *k, const dlab_coordination_service_tree *tree,
                         uint32_t directory, uint32_t name)
{
    const dlab_coordination_service_node *nodes = coordination_nodes(k, tree);
    uint32_t low = 0, high = tree->count;
    while (low < high) {
        const uint32_t middle = (low + high) / 2;
        const dlab_coordination_service_node *n = &nodes[middle];
        if (n->directory < directory || (n->directory == directory && n->name < name)) low = middle + 1;
        else high = middle;
    }
    return low;
}

const dlab_coordination_service_node *
dlab_coordination_service_find(const dlab_coordination_service *k, const dlab_coordination_service_tree *tree,
                               uint32_t directory, uint32_t name)
{
    const uint32_t place = place_of(k, tree, directory, name);
    const dlab_coordination_service_node *n = &coordination_nodes(k, tree)[place];
    return place < tree->count && n->directory == directory && n->name == name ? n : NULL;
}

uint32_t dlab_coordination_service_session_place(const dlab_coordination_service_tree *tree, uint32_t client,
                                                 uint32_t session)
{
    const uint32_t *open = coordination_sessions(tree) + client * DLAB_COORDINATION_SERVICE_SESSIONS;
    uint32_t place = 0;
    while (place < DLAB_COORDINATION_SERVICE_SESSIONS && open[place] != session) place++;
    return place;
}

uint64_t dlab_coordination_service_look(const dlab_coordination_service *k,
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
        return value << 32 | dlab_coordination_service_look(k, tree, DLAB_COORDINATION_SERVICE_GET,
                                                            directory + 1, name, &other);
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
    const bool etcd = k->p.system == DLAB_COORDINATION_SERVICE_ETCD;
    const uint64_t bytes = (etcd ? tree->versions : tree->count) * (uint64_t)k->p.value_bytes;
    if (!etcd || bytes > tree->allocated) tree->allocated = bytes;
}

/* etcd's servers refuse a write for which the quota has no room, and raise the alarm: from then on nothing is
 * written until somebody has repaired it (etcd, api/v3rpc/quota.go). */
static bool has_capacity(keeper *x, uint32_t values)
{
    const dlab_coordination_service_params *p = &x->k->p;
    if (p->system == DLAB_COORDINATION_SERVICE_ETCD &&
        (double)x->tree->allocated + values * p->value_bytes > p->space_quota)
        x->tree->alarm = 1;
    return !x->tree->alarm;
}

static void report(keeper *x, const dlab_coordination_service_node *node)
{
    dlab_coordination_service_changed(x, node, x->tree->revision);
}

static void remove_node(keeper *x, uint32_t place)
{
    dlab_coordination_service_node *nodes = coordination_nodes(x->k, x->tree);
    const dlab_coordination_service_node gone = nodes[place];
    x->tree->revision++;
    x->tree->count--;
    memmove(&nodes[place], &nodes[place + 1], (x->tree->count - place) * sizeof *nodes);
    memset(&nodes[x->tree->count], 0, sizeof *nodes);
    measure(x->k, x->tree);
    report(x, &gone);
}

/* "All of its ephemeral nodes will be deleted" when a session ends (ZooKeeper programmer's guide). */
static uint32_t end_session(keeper *x, uint32_t client, uint32_t session)
{
    dlab_coordination_service_tree *tree = x->tree;
    const uint32_t place = dlab_coordination_service_session_place(tree, client, session);
    if (place == DLAB_COORDINATION_SERVICE_SESSIONS || session == 0) return DLAB_RAFT_RESULT_FAILED;
    coordination_sessions(tree)[client * DLAB_COORDINATION_SERVICE_SESSIONS + place] = 0;
    x->heard[client * DLAB_COORDINATION_SERVICE_SESSIONS + place] = 0;
    tree->ended++;
    dlab_coordination_service_drop(x, client, session);
    dlab_remark(x->out, DLAB_COORDINATION_SERVICE_NOTE_ENDS, client + x->k->raft.servers, session);
    if (x->k->bug == DLAB_COORDINATION_SERVICE_BUG_EPHEMERAL) return DLAB_RAFT_RESULT_OK;
    for (uint32_t i = 0; i < tree->count;) {
        if (coordination_nodes(x->k, tree)[i].owner == session) remove_node(x, i);
        else i++;
    }
    return DLAB_RAFT_RESULT_OK;
}

static uint32_t open_session(keeper *x, const dlab_raft_entry *e, uint32_t *value)
{
    const uint32_t client = e->client - x->k->raft.servers;
    const uint32_t place = dlab_coordination_service_session_place(x->tree, client, 0);
    if (place == DLAB_COORDINATION_SERVICE_SESSIONS || x->tree->alarm)
        return DLAB_RAFT_RESULT_FAILED; /* until an old one has ended */
    coordination_sessions(x->tree)[client * DLAB_COORDINATION_SERVICE_SESSIONS + place] = *value = e->index;
    x->heard[client * DLAB_COORDINATION_SERVICE_SESSIONS + place] = 0;
    return DLAB_RAFT_RESULT_OK;
}

/* With the revision of the command. */
static void write_node(keeper *x, const dlab_coordination_service_node *node)
{
    dlab_coordination_service_node *nodes = coordination_nodes(x->k, x->tree);
    const uint32_t place = place_of(x->k, x->tree, node->directory, node->name);
    const bool there = dlab_coordination_service_find(x->k, x->tree, node->directory, node->name) != NULL;
    if (!there) {
        memmove(&nodes[place + 1], &nodes[place], (x->tree->count - place) * sizeof *nodes);
        x->tree->count++;
    }
    nodes[place] = *node;
    nodes[place].modified = x->tree->revision;
    x->tree->versions++;
    x->tree->recent++;
    measure(x->k, x->tree);
    report(x, &nodes[place]);
}

static void put_node(keeper *x, const dlab_coordination_service_node *node)
{
    x->tree->revision++;
    write_node(x, node);
}

/* Who creates the node of a round deletes that of two rounds before in the same transaction: everybody has
 * left it. */
static void forget_round(keeper *x, uint32_t round)
{
    const dlab_coordination_service_node *old =
        round > 2 ? dlab_coordination_service_find(x->k, x->tree, DLAB_COORDINATION_SERVICE_READY, round - 2)
                  : NULL;
    if (old != NULL) remove_node(x, (uint32_t)(old - coordination_nodes(x->k, x->tree)));
}

/* value: session << 32 | name; session 0: the node outlives its client; name 0: the next number. */
static uint32_t tree_create(keeper *x, const dlab_raft_entry *e, uint32_t *value)
{
    dlab_coordination_service_tree *tree = x->tree;
    const uint32_t client = e->client - x->k->raft.servers, owner = (uint32_t)(e->value >> 32);
    uint32_t name = (uint32_t)e->value;
    *value = DLAB_COORDINATION_SERVICE_NO_SESSION;
    if (owner != 0 &&
        dlab_coordination_service_session_place(tree, client, owner) == DLAB_COORDINATION_SERVICE_SESSIONS)
        return DLAB_RAFT_RESULT_FAILED;
    *value = DLAB_COORDINATION_SERVICE_NO_SPACE;
    if (tree->count == x->k->nodes_max || !has_capacity(x, 1)) return DLAB_RAFT_RESULT_FAILED;
    *value = 0;
    if (name == 0) name = ++tree->names;
    else if (dlab_coordination_service_find(x->k, tree, e->key, name) != NULL) return DLAB_RAFT_RESULT_FAILED;
    if (e->key == DLAB_COORDINATION_SERVICE_READY) forget_round(x, name);
    put_node(x, &(dlab_coordination_service_node){
                    .directory = e->key, .name = name, .owner = owner, .client = client });
    *value = name;
    return DLAB_RAFT_RESULT_OK;
}

/* value: session << 32 | name: the client's own node, not one that another has made since. */
static uint32_t delete_own(keeper *x, const dlab_raft_entry *e)
{
    const dlab_coordination_service_node *n =
        dlab_coordination_service_find(x->k, x->tree, e->key, (uint32_t)e->value);
    if (n == NULL || n->owner != e->value >> 32) return DLAB_RAFT_RESULT_FAILED;
    remove_node(x, (uint32_t)(n - coordination_nodes(x->k, x->tree)));
    return DLAB_RAFT_RESULT_OK;
}

/* A write of the value; of a compare-and-set expected << 32 | new. */
static uint32_t set(keeper *x, const dlab_raft_entry *e, uint32_t *value)
{
    uint32_t modified;
    *value = (uint32_t)dlab_coordination_service_look(x->k, x->tree, DLAB_COORDINATION_SERVICE_GET, e->key, 1,
                                                      &modified);
    if (e->kind == DLAB_COORDINATION_SERVICE_CAS && *value != e->value >> 32) return DLAB_RAFT_RESULT_FAILED;
    *value = DLAB_COORDINATION_SERVICE_NO_SPACE;
    if (!has_capacity(x, 1)) return DLAB_RAFT_RESULT_FAILED;
    put_node(
        x, &(dlab_coordination_service_node){ .directory = e->key, .name = 1, .value = (uint32_t)e->value });
    dlab_remark(x->out, DLAB_COORDINATION_SERVICE_NOTE_CHANGES, (uint32_t)e->value, x->tree->revision);
    *value = (uint32_t)e->value;
    return DLAB_RAFT_RESULT_OK;
}

static void write_half(keeper *x, uint32_t directory, uint32_t value)
{
    write_node(x, &(dlab_coordination_service_node){ .directory = directory, .name = 1, .value = value });
}

/* Compare both keys, then change both, with one revision. value: expected << 32 | new. If a comparison fails,
 * nothing changes. etcd then executes a second list of operations, which reads here; ZooKeeper's multi only
 * fails. */
static uint32_t transact(keeper *x, const dlab_raft_entry *e, uint32_t *value)
{
    const uint32_t expected = (uint32_t)(e->value >> 32), new = (uint32_t)e->value;
    uint32_t modified;
    const uint64_t both = dlab_coordination_service_look(x->k, x->tree, DLAB_COORDINATION_SERVICE_GET_BOTH,
                                                         DLAB_COORDINATION_SERVICE_LEFT, 1, &modified);
    *value = (uint32_t)(both >> 32);
    if (both != ((uint64_t)expected << 32 | expected)) return DLAB_RAFT_RESULT_FAILED;
    *value = DLAB_COORDINATION_SERVICE_NO_SPACE;
    if (!has_capacity(x, 2)) return DLAB_RAFT_RESULT_FAILED;
    x->tree->revision++;
    write_half(x, DLAB_COORDINATION_SERVICE_LEFT, new);
    if (x->k->bug == DLAB_COORDINATION_SERVICE_BUG_HALF) x->tree->late = new;
    else write_half(x, DLAB_COORDINATION_SERVICE_ARRIVED, new);
    *value = new;
    return DLAB_RAFT_RESULT_OK;
}

/* Compaction removes history; only defragmentation returns its space (etcd maintenance guide). */
static uint32_t clean(keeper *x, bool everything)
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
    measure(x->k, tree);
    return DLAB_RAFT_RESULT_OK;
}

/* The result: revision << 32 | value. */
uint32_t dlab_coordination_service_execute(const dlab_raft *raft, uint32_t server, void *state,
                                           const dlab_raft_entry *e, uint64_t *value, dlab_outputs *out)
{
    keeper x = coordination_at((const dlab_coordination_service *)(const void *)raft, server, state);
    uint32_t got = 0, result = DLAB_RAFT_RESULT_OK;
    x.out = out;
    x.tree->index = x.live->index = e->index;
    if (x.tree->late != 0) write_half(&x, DLAB_COORDINATION_SERVICE_ARRIVED, x.tree->late);
    x.tree->late = 0;
    switch (e->kind) {
    case DLAB_COORDINATION_SERVICE_OPEN: result = open_session(&x, e, &got); break;
    case DLAB_COORDINATION_SERVICE_CLOSE:
        result = end_session(&x, (uint32_t)(e->value >> 32), (uint32_t)e->value);
        break;
    case DLAB_COORDINATION_SERVICE_CREATE: result = tree_create(&x, e, &got); break;
    case DLAB_COORDINATION_SERVICE_DELETE: result = delete_own(&x, e); break;
    case DLAB_COORDINATION_SERVICE_SET:
    case DLAB_COORDINATION_SERVICE_CAS: result = set(&x, e, &got); break;
    case DLAB_COORDINATION_SERVICE_TRANSACT: result = transact(&x, e, &got); break;
    default: result = clean(&x, e->kind == DLAB_COORDINATION_SERVICE_MAINTAIN);
    }
    *value = (uint64_t)x.tree->revision << 32 | got;
    return result;
}
