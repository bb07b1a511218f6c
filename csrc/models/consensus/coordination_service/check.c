/* The invariants of the coordination service, in addition to those of Raft. The ghost state remembers the
 * newest revision that was acknowledged to any client, and what each client has learned. */
#include "models/consensus/coordination_service/internal.h"

typedef struct client_knowledge {
    uint32_t least, term; /* the newest acknowledged revision and term when its read began */
    uint32_t learned;     /* revision of the value it knows */
} client_knowledge;

typedef struct ghost {
    uint32_t acknowledged, term;
    uint32_t broken;                       /* invariant + 1 */
    uint32_t ended[DLAB_RAFT_SERVERS_MAX]; /* each server's count of ended sessions at its last check */
    client_knowledge clients[];
} ghost;

static size_t ghost_aligned(size_t bytes) { return (bytes + 15u) & ~(size_t)15u; }
static ghost *ghost_of(const dlab_coordination_service *k, void *memory)
{
    return (ghost *)(void *)((unsigned char *)memory + ghost_aligned(k->core.ghost_bytes));
}

size_t dlab_coordination_service_ghost_bytes(const dlab_coordination_service *k)
{
    return ghost_aligned(k->core.ghost_bytes) + sizeof(ghost) + k->clients * sizeof(client_knowledge);
}

/* A leader that has committed an entry of its term knows everything that was acknowledged in this term and
 * before. So a read after a sync with it is stale only if a later leader had taken over. */
static bool is_stale(const client_knowledge *c, uint32_t term, uint32_t revision)
{
    return term >= c->term && revision < c->least;
}

void dlab_coordination_service_observe(const dlab_core *core, void *memory, uint32_t node,
                                       const dlab_output *o)
{
    const dlab_coordination_service *k = core->config;
    ghost *g = ghost_of(k, memory);
    k->core.observe(core, memory, node, o);
    if (o->kind != DLAB_APPLY || node < k->raft.servers) return;
    client_knowledge *c = &g->clients[node - k->raft.servers];
    const uint32_t term = observed_term(&o->message), revision = observed_revision(&o->message);
    switch (o->message.kind) {
    case DLAB_COORDINATION_SERVICE_ACKNOWLEDGED:
        if (revision > g->acknowledged) g->acknowledged = revision;
        if (term > g->term) g->term = term;
        return;
    case DLAB_COORDINATION_SERVICE_SYNCS:
        c->least = g->acknowledged;
        c->term = g->term;
        return;
    case DLAB_COORDINATION_SERVICE_SEES:
        if (k->params.read == DLAB_COORDINATION_SERVICE_READ_SYNC && is_stale(c, term, revision))
            g->broken = DLAB_COORDINATION_SERVICE_BROKEN_SYNC + 1;
        return;
    case DLAB_COORDINATION_SERVICE_SEES_BOTH:
        if (k->params.transactions == DLAB_COORDINATION_SERVICE_TRANSACTIONS_ALL && is_torn_read(&o->message))
            g->broken = DLAB_COORDINATION_SERVICE_BROKEN_TRANSACTION + 1;
        return;
    case DLAB_COORDINATION_SERVICE_LEARNS:
        if (revision < c->learned) g->broken = DLAB_COORDINATION_SERVICE_BROKEN_ORDER + 1;
        c->learned = revision;
        return;
    default: return;
    }
}

/* Does an ephemeral node belong to a session that has ended? Checked only after a session ends. */
static bool has_orphans(const dlab_coordination_service *k, const dlab_view *view, ghost *g, uint32_t server)
{
    const dlab_coordination_service_tree *tree =
        dlab_coordination_service_tree_of(k, dlab_view_node(view, server));
    const dlab_coordination_service_node *nodes = coordination_nodes(k, tree);
    if (!view->running[server] || g->ended[server] == tree->ended) return false;
    g->ended[server] = tree->ended;
    for (uint32_t i = 0; i < tree->count; i++)
        if (nodes[i].owner != 0 &&
            dlab_coordination_service_session_slot(tree, nodes[i].client, nodes[i].owner) ==
                DLAB_COORDINATION_SERVICE_SESSIONS)
            return true;
    return false;
}

/* Does a connected client wait for a watch that its server has neither registered nor fired? */
static bool has_lost_watch(const dlab_coordination_service *k, const dlab_view *view, uint32_t client)
{
    const dlab_coordination_service_client *s =
        dlab_coordination_service_client_of(k, dlab_view_node(view, k->raft.servers + client));
    if (!s->connected || s->pending || s->watch == 0 || s->phase != DLAB_COORDINATION_SERVICE_WAIT ||
        !view->running[s->server] || !view->running[k->raft.servers + client])
        return false;
    void *state = (void *)(uintptr_t)dlab_view_node(view, s->server);
    const dlab_coordination_service_link *l = &server_at(k, s->server, state).links[client];
    return l->connection == s->connection && l->watch != s->watch && l->fired != s->watch;
}

int dlab_coordination_service_check(const dlab_core *core, const dlab_view *view)
{
    const dlab_coordination_service *k = core->config;
    const uint32_t servers = k->raft.servers;
    ghost *g = ghost_of(k, view->ghost);
    const int broken = k->core.check(core, view);
    if (broken >= 0) return broken;
    if (g->broken != 0) return (int)g->broken - 1;
    const bool all = view->actor == DLAB_NO_NODE;
    for (uint32_t i = all ? 0 : view->actor; i < (all ? view->nodes : view->actor + 1); i++) {
        if (i < servers && has_orphans(k, view, g, i)) return DLAB_COORDINATION_SERVICE_BROKEN_EPHEMERAL;
        if (i >= servers && has_lost_watch(k, view, i - servers))
            return DLAB_COORDINATION_SERVICE_BROKEN_WATCH;
    }
    return -1;
}
