/* See faults.h and world.h. What each kind of fault does in a world of nodes.
 *
 * Cuts, clogs, crashes and pauses are counted. Factors, shares and disk errors are recomputed from the active
 * faults, in the order of the plan, whenever one begins or ends. So a fault that has ended leaves nothing
 * behind, not even a rounding error. */
#include <math.h>
#include <stdlib.h>

#include "engine/containers/rows.h"
#include "engine/scene/scene.h"
#include "engine/sim/assumptions.h"
#include "engine/sim/faults_account.h"
#include "engine/sim/faults_plan.h"
#include "engine/sim/network_sites.h"
#include "engine/sim/tenants.h"
#include "engine/sim/world_internal.h"

typedef int link_action(dlab_faults *f, dlab_world *w, const dlab_fault *p, uint32_t from, uint32_t to,
                        int by);

/* Call `act` for each directed link that a fault affects. */
static int each_link(dlab_faults *f, dlab_world *w, const dlab_fault *p, int by, link_action *act)
{
    const uint32_t n = w->fault_nodes, v = p->blow.victim;
    const bool local = dlab_fault_is_local(&p->blow);
    for (uint32_t from = 0; from < n; from++) {
        const bool one = local && from != v;
        if (dlab_step(w->ctx, 1 + (one ? 0 : n / 64))) return w->ctx->err.code;
        for (uint32_t to = one ? v : 0; to < (one ? v + 1 : n); to++)
            if (dlab_fault_affects(&p->blow, from, to) && act(f, w, p, from, to, by)) return w->ctx->err.code;
    }
    return DLAB_OK;
}

static int by_number(const void *left, const void *right)
{
    const uint32_t a = *(const uint32_t *)left, b = *(const uint32_t *)right;
    return (a > b) - (a < b);
}

/* Call `act` for the links from a fault's victim that it affects, in ascending order. A large network lists
 * the fault instead of creating links for it. */
static int each_link_from_victim(dlab_faults *f, dlab_world *w, const dlab_fault *p, int by, link_action *act)
{
    if (w->net.pairs == NULL) return each_link(f, w, p, by, act);
    dlab_ctx *ctx = w->ctx;
    const uint32_t victim = p->blow.victim;
    const double amount = f->rows[p->row].amount;
    if (dlab_net_list_fault(&w->net, &p->blow, p->blow.kind == DLAB_FAULT_DEGRADE ? 1 - amount : amount, by))
        return ctx->err.code;
    DLAB_TYPED_ROWS(uint32_t) peers = { 0 };
    for (uint32_t cursor = 0, peer; dlab_net_next_peer(&w->net, victim, &cursor, &peer);)
        if (peer < w->fault_nodes && dlab_fault_affects(&p->blow, victim, peer) &&
            dlab_rows_push(&peers, ctx->arena.memory, &ctx->err, peer))
            break;
    if (peers.count > 1) qsort(peers.rows, peers.count, sizeof *peers.rows, by_number);
    for (size_t k = 0; k < peers.count && ctx->err.code == DLAB_OK && !dlab_step(ctx, 1); k++)
        (void)act(f, w, p, victim, peers.rows[k], by);
    dlab_rows_free(&peers, ctx->arena.memory);
    return ctx->err.code;
}

static int cut_link(dlab_faults *f, dlab_world *w, const dlab_fault *p, uint32_t from, uint32_t to, int by)
{
    (void)f;
    (void)p;
    dlab_net_cut(&w->net, from, to, by);
    return w->ctx->err.code;
}

/* Cut or restore the links between servers that a fault affects. */
static int cut_links(dlab_faults *f, dlab_world *w, const dlab_fault *p, int by)
{
    if (w->net.pairs == NULL) return each_link(f, w, p, by, cut_link);
    if (dlab_net_list_fault(&w->net, &p->blow, 1, by)) return w->ctx->err.code;
    return dlab_net_cut_existing(&w->net, &p->blow, by);
}

/* Cut or restore one link of a co-located node. The plan tells a scene only of the links between servers. */
static void cut_guest_link(const dlab_faults *f, dlab_world *w, const dlab_fault *p, uint32_t from,
                           uint32_t to, int by)
{
    dlab_net_cut(&w->net, from, to, by);
    if (by > 0 && dlab_recording(w->ctx))
        dlab_scene_fault_link(w->ctx->scene, (uint64_t)(p - f->processes), from, to);
}

/* Cut or restore the links of nodes that are co-located with a server (setup->beside), in the same way as the
 * links of that server. */
static int cut_colocated(const dlab_faults *f, dlab_world *w, const dlab_fault *p, int by)
{
    const uint16_t *beside = w->setup->beside;
    const uint32_t n = w->fault_nodes;
    for (uint32_t guest = n; beside != NULL && guest < w->core->nodes; guest++) {
        const uint32_t host = beside[guest - n];
        if (dlab_step(w->ctx, 1 + n / 32)) return w->ctx->err.code;
        for (uint32_t i = 0; i < n; i++) {
            if (dlab_fault_affects(&p->blow, host, i)) cut_guest_link(f, w, p, guest, i, by);
            if (dlab_fault_affects(&p->blow, i, host)) cut_guest_link(f, w, p, i, guest, by);
        }
    }
    return DLAB_OK;
}

static int clog_link(dlab_faults *f, dlab_world *w, const dlab_fault *p, uint32_t from, uint32_t to, int by)
{
    (void)f;
    (void)p;
    dlab_net_clog(&w->net, from, to, by);
    return by < 0 ? dlab_world_unclog(w, from, to) : w->ctx->err.code;
}

/* The product of the slowdowns on a link, or of the shares of its messages that are spared. */
static double link_factor(const dlab_faults *f, dlab_world *w, int32_t kind, uint32_t from, uint32_t to)
{
    double product = 1;
    if (w->net.pairs != NULL) return dlab_net_fault_factor(&w->net, kind, from, to);
    (void)dlab_step(w->ctx, f->count / 64);
    for (size_t k = 0; k < f->count; k++) {
        const dlab_fault *q = &f->processes[k];
        if (!q->active || q->blow.kind != kind || !dlab_fault_affects(&q->blow, from, to)) continue;
        product *= kind == DLAB_FAULT_SLOW_LINK ? f->rows[q->row].amount : 1 - f->rows[q->row].amount;
    }
    return product;
}

/* Recompute a link's slowdown or loss from all active faults of p's kind. */
static int update_link(dlab_faults *f, dlab_world *w, const dlab_fault *p, uint32_t from, uint32_t to, int by)
{
    const bool slow = p->blow.kind == DLAB_FAULT_SLOW_LINK;
    const double product = link_factor(f, w, p->blow.kind, from, to);
    (void)by;
    if (w->ctx->err.code) return w->ctx->err.code;
    return slow ? dlab_net_slow(&w->net, from, to, product)
                : dlab_net_degrade(&w->net, from, to, 1 - product);
}

/* Recompute a node's slowdown and the state of its disk from its active faults. */
static int update_node(dlab_faults *f, dlab_world *w, uint32_t node)
{
    double slow = 1, disk = 1;
    bool full = false, failing = false;
    if (dlab_step(w->ctx, f->count / 64)) return w->ctx->err.code;
    for (size_t k = 0; k < f->count; k++) {
        const dlab_fault *q = &f->processes[k];
        const double amount = f->rows[q->row].amount;
        if (!q->active || q->blow.victim != node) continue;
        if (q->blow.kind == DLAB_FAULT_SLOW) slow *= amount;
        if (q->blow.kind == DLAB_FAULT_DISK_SLOW) disk *= amount;
        full = full || q->blow.kind == DLAB_FAULT_DISK_FULL;
        failing = failing || q->blow.kind == DLAB_FAULT_DISK_ERROR;
    }
    w->nodes[node].slow = slow;
    if (w->disks == NULL) return DLAB_OK;
    w->disks[node].slow = slow * disk;
    w->disks[node].full = full;
    w->disks[node].failing = failing;
    return DLAB_OK;
}

/* Set a clock's drift to that of its most recent active fault, or to its original drift if none is left. */
static int update_drift(dlab_faults *f, dlab_world *w, uint32_t node, int by)
{
    const dlab_fault *latest = NULL;
    size_t under_way = 0;
    if (f->rates == NULL) f->rates = dlab_alloc(w->ctx, w->fault_nodes, sizeof *f->rates);
    if (f->rates == NULL || dlab_step(w->ctx, f->count / 64)) return w->ctx->err.code;
    for (size_t k = 0; k < f->count; k++) {
        const dlab_fault *q = &f->processes[k];
        if (!q->active || q->blow.victim != node || q->blow.kind != DLAB_FAULT_CLOCK_DRIFT) continue;
        if (latest == NULL || q->order > latest->order) latest = q;
        under_way++;
    }
    if (by > 0 && under_way == 1) f->rates[node] = w->nodes[node].clock.ppb;
    return dlab_world_drift(w, node,
                            latest != NULL ? f->rows[latest->row].amount : (double)f->rates[node] / 1000);
}

/* Cut or restore the links of the clients that share a site or a machine with a server. */
static int cut_clients(dlab_faults *f, dlab_world *w, const dlab_fault *p, int by)
{
    const uint64_t blocks = w->net.blocks;
    const int code = w->net.sites != NULL ? dlab_net_cut_clients(&w->net, (uint64_t)(p - f->processes))
                                          : cut_colocated(f, w, p, by);
    /* Clients are there to send. A large network may make their links, already cut, only later. */
    if (w->net.blocks != blocks || (w->net.sites != NULL && w->net.pairs != NULL))
        dlab_faults_note_traffic(f, p->row, true);
    return code;
}

/* Has any link that the fault affects carried a message so far? */
static bool has_traffic(const dlab_world *w, const dlab_blow *fault)
{
    const bool is_local = dlab_fault_is_local(fault);
    const uint32_t end = is_local ? fault->victim + 1 : w->fault_nodes;
    for (uint32_t node = is_local ? fault->victim : 0; node < end; node++)
        for (uint32_t cursor = 0, peer; dlab_net_next_peer(&w->net, node, &cursor, &peer);) {
            const bool has_sent = dlab_net_link(&w->net, node, peer)->sent > 0;
            const bool has_received = dlab_net_link(&w->net, peer, node)->sent > 0;
            /* Only a gray fault also affects the messages to clients. */
            if (has_sent && fault->kind == DLAB_FAULT_GRAY &&
                (fault->peer == DLAB_NO_NODE || fault->peer == peer))
                return true;
            if (peer >= w->fault_nodes) continue;
            if (has_sent && dlab_fault_affects(fault, node, peer)) return true;
            if (has_received && dlab_fault_affects(fault, peer, node)) return true;
        }
    return false;
}

/* The messages that the links between the first `nodes` nodes have counted. The count may stop once it
 * is above `limit`. */
static uint64_t count_messages(const dlab_net *net, uint32_t nodes, uint64_t limit)
{
    uint64_t count = 0;
    for (uint32_t node = 0; node < nodes && count <= limit; node++)
        for (uint32_t cursor = 0, peer; dlab_net_next_peer(net, node, &cursor, &peer);)
            if (peer < nodes) count += dlab_net_link(net, node, peer)->sent;
    return count;
}

/* Is all traffic with clients, but for a few stray messages such as those of one background comparison? */
static bool servers_hardly_talk(const dlab_world *w)
{
    enum { STRAY_MESSAGES_PER_SERVER = 5, TRAFFIC_PER_STRAY_MESSAGE = 100 };
    const uint64_t limit = (uint64_t)STRAY_MESSAGES_PER_SERVER * w->fault_nodes;
    const uint64_t between_servers = count_messages(&w->net, w->fault_nodes, limit);
    return between_servers <= limit && between_servers * TRAFFIC_PER_STRAY_MESSAGE < w->net.sent;
}

/* Record whether a fault that ends now has met messages. Those before it count too: they may have been in
 * flight, or have left a connection for it to break. `f` owns the fault: a swarm has faults of its own. */
static void account_for_traffic(const dlab_faults *f, const dlab_world *w, const dlab_fault *fault)
{
    if (!dlab_faults_awaits_message(f, fault->row)) return;
    dlab_fault_origin *origin = &f->origins[fault->row];
    const bool has_met_message = has_traffic(w, &fault->blow);
    /* Only a message can lift the warning, so spare a row with many faults the count of all links. */
    if (origin->found_silence && !has_met_message) return;
    if (fault->blow.kind == DLAB_FAULT_GRAY || !servers_hardly_talk(w)) {
        dlab_faults_note_traffic(f, fault->row, has_met_message);
        return;
    }
    origin->found_silence = true;
    (void)dlab_step(w->ctx, w->net.nodes / 16); /* for the count */
    dlab_faults_had_effect(
        f, fault->row, false,
        "meets almost no message: it affects only links between servers, which hardly talk "
        "to each other here; to keep clients from a server, use crash or pause");
}

/* A fault of this kind begins (by = 1) or ends (-1). */
static int inject(dlab_faults *f, dlab_world *w, const dlab_fault *p, int by)
{
    const dlab_fault_row *row = &f->rows[p->row];
    const uint32_t node = p->blow.victim;
    switch (p->blow.kind) {
    case DLAB_FAULT_CRASH: return by > 0 ? dlab_world_crash(w, node, row->disk) : dlab_world_restart(w, node);
    case DLAB_FAULT_PAUSE: return by > 0 ? dlab_world_pause(w, node) : dlab_world_wake(w, node);
    case DLAB_FAULT_PARTITION:
    case DLAB_FAULT_ISOLATE:
    case DLAB_FAULT_ONE_WAY:
    case DLAB_FAULT_PARTIAL:
    case DLAB_FAULT_BRIDGE:
    case DLAB_FAULT_MAJORITY_RING:
    case DLAB_FAULT_FLAPPING:
        if (cut_links(f, w, p, by)) return w->ctx->err.code;
        return cut_clients(f, w, p, by);
    case DLAB_FAULT_CLOG: return each_link_from_victim(f, w, p, by, clog_link);
    case DLAB_FAULT_SLOW_LINK:
    case DLAB_FAULT_DEGRADE: return each_link_from_victim(f, w, p, by, update_link);
    case DLAB_FAULT_GRAY:
        return dlab_net_gray(
            &w->net, node,
            (dlab_gray){ .kind = (int32_t)row->message, .peer = p->blow.peer, .share = row->amount }, by);
    case DLAB_FAULT_CLOCK_JUMP:
        dlab_clock_jump(&w->nodes[node].clock, dlab_world_now(w), (int64_t)nearbyint(row->amount * 1e9));
        if (dlab_recording(w->ctx))
            dlab_scene_value(w->ctx->scene, dlab_world_now(w), node, "clock_jump", row->amount);
        return DLAB_OK;
    case DLAB_FAULT_CLOCK_DRIFT: return update_drift(f, w, node, by);
    case DLAB_FAULT_DISK_ROT: (void)dlab_disk_rot(&w->disks[node], (uint32_t)row->amount); return DLAB_OK;
    default: return update_node(f, w, node);
    }
}

static int inject_and_trace(void *self, dlab_faults *f, const dlab_fault *p, bool begins)
{
    dlab_world *w = self;
    const int32_t kind = p->blow.kind;
    const bool traced = kind == DLAB_FAULT_CRASH || kind == DLAB_FAULT_PAUSE; /* these record themselves */
    if (!traced)
        dlab_world_tell(w, begins ? DLAB_TRACE_FAULT : DLAB_TRACE_HEAL, (unsigned)kind, p->blow.victim,
                        p->blow.peer, 0, p->row, 0);
    if (!begins) account_for_traffic(f, w, p);
    return inject(f, w, p, begins ? 1 : -1);
}

int dlab_world_take_fault(dlab_world *w, const dlab_fault *fault, bool begins)
{
    if (fault->blow.nodes > 0) return inject_and_trace(w, &w->faults, fault, begins);
    return w->net.sites != NULL ? cut_clients(&w->faults, w, fault, 0) : DLAB_OK;
}

static int64_t now(void *self) { return dlab_world_now(self); }

static int at(void *self, int64_t time, bool ends, uint32_t node, size_t process)
{
    return dlab_world_at(self, time, ends ? DLAB_EVENT_HEAL : DLAB_EVENT_FAULT, node, process, 0);
}

static uint32_t leader(void *self)
{
    dlab_world *w = self;
    dlab_view view;
    dlab_world_view(w, &view);
    return w->core->leader(w->core, &view);
}

static bool is_up(void *self, uint32_t node)
{
    const dlab_world *w = self;
    return w->nodes[node].status == DLAB_NODE_UP;
}

static const char *objection(void *self, int32_t kind, uint32_t node)
{
    return dlab_world_objection(self, kind, node);
}

/* On a map, a server without a name of its own has that of its site. */
static const char *node_name(void *self, uint32_t node)
{
    const dlab_world *w = self;
    const dlab_sites *sites = w->net.sites;
    const char *name = w->core->node_name != NULL ? w->core->node_name(w->core, node) : NULL;
    return name == NULL && sites != NULL ? dlab_site_name(sites, dlab_site_of_server(sites, node)) : name;
}

/* A fault that splits the nodes cuts a number of links that grows with their square. Only a model that asks
 * for sparse links, and has no co-located nodes, is sure not to visit them all. */
static int check_splits(const dlab_world *w)
{
    const dlab_faults *f = &w->faults;
    if (w->setup->sparse_links && w->setup->beside == NULL) return DLAB_OK;
    for (size_t k = 0; w->fault_nodes > DLAB_SIDE_NODES && k < f->row_count; k++)
        if (!dlab_fault_is_local(&(dlab_blow){ .kind = f->rows[k].kind }))
            return dlab_fail(&w->ctx->err, DLAB_ERANGE,
                             "faults: a %s can split at most %d nodes, but there are %u",
                             dlab_fault_names[f->rows[k].kind], DLAB_SIDE_NODES, w->fault_nodes);
    return DLAB_OK;
}

int dlab_world_open_faults(dlab_world *w)
{
    const dlab_world_setup *setup = w->setup;
    const dlab_fault_host host = { .self = w,
                                   .ctx = w->ctx,
                                   .name = dlab_core_name(w->core),
                                   .nodes = w->fault_nodes,
                                   .kinds = w->disks != NULL ? UINT32_MAX : ~DLAB_FAULTS_OF_DISKS,
                                   .now = now,
                                   .at = at,
                                   .strike = inject_and_trace,
                                   .leader = w->core->leader != NULL ? leader : NULL,
                                   .follows = is_up,
                                   .objection = w->core->assumptions != NULL ? objection : NULL,
                                   .node_name = w->core->node_name != NULL || w->net.sites != NULL ? node_name
                                                                                                   : NULL };
    if (dlab_world_shared_tenancy(w) != NULL) return dlab_world_share_faults(w, &host);
    if (dlab_faults_open(&w->faults, setup->faults, setup->more_faults, setup->more_fault_count, &host))
        return w->ctx->err.code;
    return check_splits(w);
}

void dlab_world_account_for_idle_links(const dlab_world *w)
{
    const dlab_faults *f = &w->faults;
    bool has_idle_links = false;
    if (f->origins == NULL) return;
    for (const dlab_fault *fault = f->processes; fault < f->processes + f->count; fault++) {
        const bool has_struck = fault->blow.nodes > 0;
        if (!has_struck || !dlab_faults_awaits_message(f, fault->row)) continue;
        if (fault->striking) account_for_traffic(f, w, fault);
        has_idle_links |= dlab_faults_awaits_message(f, fault->row);
    }
    /* The links do not tell the whole story if a violation has ended the run early, or if a model's fast path
     * has counted messages only in the total. */
    if (!has_idle_links ||
        (w->broken_count == 0 && count_messages(&w->net, w->net.nodes, w->net.sent) >= w->net.sent))
        return;
    for (uint32_t row = 0; row < f->row_count; row++) dlab_faults_note_traffic(f, row, true);
}

static bool has_waited_for_disk(const dlab_world *w, uint32_t node)
{
    return w->disks != NULL && w->disks[node].latency_ns > 0;
}

void dlab_world_account_for_slowness(const dlab_world *w)
{
    const dlab_faults *f = &w->faults;
    bool uses_any_disk = false;
    if (f->origins == NULL) return;
    for (uint32_t node = 0; node < w->fault_nodes; node++) uses_any_disk |= has_waited_for_disk(w, node);
    for (const dlab_fault *fault = f->processes; fault < f->processes + f->count; fault++) {
        const int32_t kind = fault->blow.kind; /* set only if it has struck */
        if (kind != DLAB_FAULT_SLOW && kind != DLAB_FAULT_DISK_SLOW) continue;
        const bool changes_victims = fault->node == DLAB_NO_NODE && f->rows[fault->row].rate > 0;
        const bool slows_disk = changes_victims ? uses_any_disk : has_waited_for_disk(w, fault->blow.victim);
        if (kind == DLAB_FAULT_SLOW)
            dlab_faults_had_effect(f, fault->row, slows_disk || w->processes,
                                   "has nothing to slow: its node spends no time on processing or on fsync; "
                                   "slow_link delays its messages instead");
        else
            dlab_faults_had_effect(f, fault->row, slows_disk,
                                   "has nothing to slow: its node spends no time on fsync");
    }
}
