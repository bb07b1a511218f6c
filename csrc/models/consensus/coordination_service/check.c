/* The promises of the coordination service, besides those of Raft. The ghost remembers what clients were
 * told: the newest revision that was acknowledged to anybody, and what each has learned. */
#include "models/consensus/coordination_service/internal.h"

typedef struct told {
    uint32_t least, term; /* acknowledged when its read began, and in which term */
    uint32_t learned;     /* revision of the value it knows */
} told;

typedef struct ghost {
    uint32_t acknowledged, term;
    uint32_t broken;                       /* invariant + 1 */
    uint32_t ended[DLAB_RAFT_SERVERS_MAX]; /* sessions, when the nodes of this server were last looked at */
    told clients[];
} ghost;

static size_t check_aligned(size_t bytes) { return (bytes + 15u) & ~(size_t)15u; }
static ghost *ghost_of(const dlab_coordination_service *k, void *memory)
{
    return (ghost *)(void *)((unsigned char *)memory + check_aligned(k->core.ghost_bytes));
}

size_t dlab_coordination_service_ghost_bytes(const dlab_coordination_service *k)
{
    return check_aligned(k->core.ghost_bytes) + sizeof(ghost) + k->clients * sizeof(told);
}

/* A leader that has committed an entry of its term knows everything that was acknowledged in this term and
 * before. So a read after a sync with it is stale only if a later leader had taken over. */
static bool is_stale(const told *c, uint32_t term, uint32_t revision)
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
    told *c = &g->clients[node - k->raft.servers];
    const uint32_t a = o->message.a, revision = (uint32_t)o->message.b;
    switch (o->message.kind) {
    case DLAB_COORDINATION_SERVICE_ACKNOWLEDGED:
        if (revision > g->acknowledged) g->acknowledged = revision;
        if (a > g->term) g->term = a;
        return;
    case DLAB_COORDINATION_SERVICE_SYNCS:
        c->least = g->acknowledged;
        c->term = g->term;
        return;
    case DLAB_COORDINATION_SERVICE_SEES:
        if (k->p.read == DLAB_COORDINATION_SERVICE_READ_SYNC && is_stale(c, a, revision))
            g->broken = DLAB_COORDINATION_SERVICE_BROKEN_SYNC + 1;
        return;
    case DLAB_COORDINATION_SERVICE_SEES_BOTH:
        if (k->p.transactions == DLAB_COORDINATION_SERVICE_TRANSACTIONS_ALL && o->message.b != a)
            g->broken = DLAB_COORDINATION_SERVICE_BROKEN_TRANSACTION + 1;
        return;
    case DLAB_COORDINATION_SERVICE_LEARNS:
        if (revision < c->learned) g->broken = DLAB_COORDINATION_SERVICE_BROKEN_ORDER + 1;
        c->learned = revision;
        return;
    default: return;
    }
}

/* Every node with an owner belongs to a session that is open. Only the end of a session can change that. */
static bool has_orphans(const dlab_coordination_service *k, const dlab_view *view, ghost *g, uint32_t server)
{
    const dlab_coordination_service_tree *tree =
        dlab_coordination_service_tree_of(k, dlab_view_node(view, server));
    const dlab_coordination_service_node *nodes = coordination_nodes(k, tree);
    if (!view->running[server] || g->ended[server] == tree->ended) return false;
    g->ended[server] = tree->ended;
    for (uint32_t i = 0; i < tree->count; i++)
        if (nodes[i].owner != 0 &&
            dlab_coordination_service_session_place(tree, nodes[i].client, nodes[i].owner) ==
                DLAB_COORDINATION_SERVICE_SESSIONS)
            return true;
    return false;
}

/* A client that is connected and waits for its watch: its server has the watch, or has sent the event. */
static bool waits_in_vain(const dlab_coordination_service *k, const dlab_view *view, uint32_t client)
{
    const dlab_coordination_service_client *s =
        dlab_coordination_service_client_of(k, dlab_view_node(view, k->raft.servers + client));
    if (!s->connected || s->pending || s->watch == 0 || s->phase != DLAB_COORDINATION_SERVICE_WAIT ||
        !view->running[s->server] || !view->running[k->raft.servers + client])
        return false;
    void *state = (void *)(uintptr_t)dlab_view_node(view, s->server);
    const dlab_coordination_service_link *l = &coordination_at(k, s->server, state).links[client];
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
        if (i >= servers && waits_in_vain(k, view, i - servers))
            return DLAB_COORDINATION_SERVICE_BROKEN_WATCH;
    }
    return -1;
}
