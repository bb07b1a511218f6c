/* See run.h. */
#include <math.h>

#include <distlab/client_watch.h>

#include "components/raft/connections.h"
#include "components/raft/run.h"
#include "components/raft/series.h"
#include "engine/frame/account.h"
#include "engine/sim/overlap.h"
#include "engine/sim/reading_event.h"

static const dlab_field change_columns[] = {
    DLAB_FIELD(dlab_raft_change, time, .unit = "s", .min = 0, .max = 1e6, .label = "Time of the change",
               .doc = "When."),
    DLAB_FIELD(dlab_raft_change, ask, .choices = DLAB_NAMES(DLAB_RAFT_REQUESTS), .label = "Requested change",
               .doc =
                   "What the leader is asked to do. force new cluster goes to `node`, which becomes the only "
                   "voter without asking a quorum; committed entries that it lacks are lost."),
    DLAB_FIELD(dlab_raft_change, node, .dflt = -1, DLAB_OFF(-1), .min = 0, .max = DLAB_RAFT_SERVERS_MAX - 1,
               .doc = "Which server it is about."),
    DLAB_FIELD(dlab_raft_change, voters, .dflt = -1, DLAB_OFF(-1), .min = 1, .max = 65535,
               .label = "Bit mask of the new voters",
               .doc = "change to, force new cluster: the new voters, server i as 2^i."),
    DLAB_END,
};
static const dlab_table changes_table = { .name = "changes",
                                          .doc = "Changes of membership and other requests of an operator.",
                                          .columns = change_columns,
                                          .row_size = sizeof(dlab_raft_change) };

const dlab_field dlab_raft_driver_fields[] = {
    DLAB_FIELD(dlab_raft_driver_params, change_rate, .unit = "1/s", .min = 0, .max = 1000, .low = 0,
               .high = 1, .group = "Operation", .label = "Rate of membership changes",
               .doc = "Rate of membership changes: a random server is added, promoted or removed."),
    DLAB_FIELD(dlab_raft_driver_params, changes, .table = &changes_table,
               .doc = "Membership changes and leadership transfers that an operator requests, and when."),
    DLAB_FIELD(dlab_raft_driver_params, leader_crash, .unit = "s", .dflt = INFINITY, DLAB_OFF(INFINITY),
               .min = 0, .max = 1e6, .low = 0.5, .high = 5, .label = "Time of the leader's crash",
               .doc = "Time at which the leader crashes, plus up to one heartbeat interval. It restarts when "
                      "the faults end."),
    DLAB_FIELD(dlab_raft_driver_params, stale_followers, .dflt = 0, .min = 0, .max = DLAB_RAFT_SERVERS_MAX,
               .low = 0, .high = 2, .when = "leader_crash",
               .doc =
                   "Number of followers that miss entries before leader_crash, each one more than the next, "
                   "so that logs differ."),
    DLAB_FIELD(dlab_raft_driver_params, stop_at_leader, .when = "leader_crash",
               .label = "Stop at the next leader",
               .doc = "End the run when there is a leader again after leader_crash."),
    DLAB_FIELD(dlab_raft_driver_params, sample_interval, .unit = "s", .display = "ms", .log_scale = true,
               .dflt = 0.05, .min = 1e-4, .max = 1e3, .low = 0.01, .high = 1,
               .when = "keep = cluster|servers|series",
               .doc = "Time between rows of the output tables cluster, servers and series."),
    DLAB_END,
};

#define AT .unit = "s", .max = INFINITY, .doc = "When."
#define NUMBER .min = -1, .max = INFINITY
static const dlab_field cluster_columns[] = {
    DLAB_FIELD(dlab_raft_sample, time, AT),
    DLAB_FIELD(dlab_raft_sample, term, NUMBER, .label = "Highest term",
               .doc = "The highest term of a running server."),
    DLAB_FIELD(dlab_raft_sample, leader, NUMBER, .label = "Current leader",
               .doc = "Who leads it; -1: nobody."),
    DLAB_FIELD(dlab_raft_sample, commit, NUMBER, .label = "Highest commit index",
               .doc = "The highest commit index."),
    DLAB_FIELD(dlab_raft_sample, lag, NUMBER, .label = "Largest lag of a follower",
               .doc = "Entries by which the last running follower is behind the leader."),
    DLAB_FIELD(dlab_raft_sample, running, NUMBER, .label = "Running servers", .doc = "Servers that run."),
    DLAB_END,
};
static const dlab_field server_columns[] = {
    DLAB_FIELD(dlab_raft_server_sample, time, AT),
    DLAB_FIELD(dlab_raft_server_sample, server, NUMBER, .doc = "Which server."),
    DLAB_FIELD(dlab_raft_server_sample, term, NUMBER, .doc = "Its term."),
    DLAB_FIELD(dlab_raft_server_sample, role, .choices = DLAB_NAMES(DLAB_RAFT_ROLES), .doc = "What it is."),
    DLAB_FIELD(dlab_raft_server_sample, commit, NUMBER, .label = "Commit index", .doc = "Its commit index."),
    DLAB_FIELD(dlab_raft_server_sample, applied, NUMBER, .label = "Applied entries",
               .doc = "Entries it has applied."),
    DLAB_FIELD(dlab_raft_server_sample, last, NUMBER, .label = "Last log index",
               .doc = "The last entry of its log."),
    DLAB_FIELD(dlab_raft_server_sample, match, NUMBER, .label = "Match index",
               .doc = "How far the leader knows its log to agree; -1: nobody leads."),
    DLAB_FIELD(dlab_raft_server_sample, next, NUMBER, .label = "Next index",
               .doc = "The entry the leader would send it next; -1: nobody leads, or it does itself."),
    DLAB_END,
};
const dlab_table dlab_raft_tables[] = {
    DLAB_TRACE_TABLE,
    DLAB_HISTORY_TABLE,
    { .name = "cluster",
      .doc = "The cluster over time.",
      .columns = cluster_columns,
      .row_size = sizeof(dlab_raft_sample),
      .series = true },
    { .name = "servers",
      .doc = "Each server over time.",
      .columns = server_columns,
      .row_size = sizeof(dlab_raft_server_sample) },
    { .name = "series",
      .doc = "What clients get over time, until duration.",
      .columns = dlab_raft_series_columns,
      .row_size = sizeof(dlab_raft_series_row),
      .series = true },
    { .name = NULL },
};
enum { EVENT_SAMPLE = DLAB_EVENT_MODEL, EVENT_CHANGE, EVENT_CHURN, EVENT_LEADER_CRASH, EVENT_PROPOSE };
enum { AWAIT_BEAT, BEAT, CRASH }; /* what a leader that is to crash does next */

static inline size_t event_change_row(const dlab_event *e) { return (size_t)e->a; }
static inline uint64_t event_crash_phase(const dlab_event *e) { return e->a; }

uint32_t dlab_raft_leader(const dlab_raft_driver *x)
{
    dlab_view view;
    dlab_world_view(x->world, &view);
    return x->core->leader(x->core, &view);
}

static int sample(dlab_raft_driver *x, const dlab_event *e)
{
    dlab_world_note_reading(x->world, e);
    const uint32_t leader = dlab_raft_leader(x), servers = x->raft->servers;
    const double time = (double)e->time * 1e-9;
    dlab_raft_sample c = { .time = time, .leader = leader == DLAB_NO_NODE ? -1 : (int64_t)leader };
    const dlab_raft_live *lead =
        leader == DLAB_NO_NODE ? NULL : dlab_raft_live_of(x->raft, dlab_world_state(x->world, leader));
    for (uint32_t i = 0; i < servers; i++) {
        const void *state = dlab_world_state(x->world, i);
        const dlab_raft_live *v = dlab_raft_live_of(x->raft, state);
        const dlab_raft_server_sample row = { .time = time,
                                              .server = i,
                                              .term = dlab_raft_hard_of(state)->term,
                                              .role = (int32_t)v->role,
                                              .commit = v->commit,
                                              .applied = v->applied,
                                              .last = v->last,
                                              .match = lead == NULL  ? -1
                                                       : i == leader ? (int64_t)lead->stable
                                                                     : (int64_t)lead->peers[i].match,
                                              .next = lead == NULL || i == leader
                                                          ? -1
                                                          : (int64_t)lead->peers[i].next };
        if (dlab_emit(x->ctx, DLAB_RAFT_SERVERS_TABLE, &row)) return x->ctx->err.code;
        if (row.commit > c.commit) c.commit = row.commit;
        if (x->world->nodes[i].status == DLAB_NODE_DOWN) continue;
        c.running++;
        if (row.term > c.term) c.term = row.term;
        if (lead != NULL && (int64_t)lead->last - row.last > c.lag) c.lag = (int64_t)lead->last - row.last;
    }
    if (dlab_emit(x->ctx, DLAB_RAFT_CLUSTER_TABLE, &c)) return x->ctx->err.code;
    return dlab_world_at(x->world, e->time + dlab_ns(x->p->sample_interval), EVENT_SAMPLE, 0, 0, 0);
}

static int ask_leader(dlab_raft_driver *x, unsigned ask, uint32_t what)
{
    const uint32_t leader = dlab_raft_leader(x);
    if (leader == DLAB_NO_NODE) return DLAB_OK;
    return dlab_world_request(x->world, leader, dlab_world_now(x->world), 0, ask, what, 0);
}

/* After heal_time, propose no-ops periodically. They show progress even if all clients give up before they
 * find the leader. */
static int propose(dlab_raft_driver *x, const dlab_event *e)
{
    if (ask_leader(x, DLAB_RAFT_ASK_APPEND_NOOP, 0)) return x->ctx->err.code;
    return dlab_world_at(x->world, e->time + x->raft->election_timeout_max_ns, EVENT_PROPOSE, 0, 0, 0);
}

/* Make a random membership change: add an outsider, promote a learner or remove a voter. */
static int churn(dlab_raft_driver *x, const dlab_event *e)
{
    const uint32_t leader = dlab_raft_leader(x), node = (uint32_t)dlab_rng_below(&x->rng, x->raft->servers);
    const uint64_t kind = dlab_rng_below(&x->rng, 3);
    if (x->calm) return DLAB_OK;
    const int64_t next = e->time + (int64_t)(dlab_rng_exponential(&x->rng) / x->p->change_rate * 1e9);
    if (dlab_world_at(x->world, next, EVENT_CHURN, 0, 0, 0)) return x->ctx->err.code;
    if (leader == DLAB_NO_NODE) return DLAB_OK;
    const dlab_raft_members *m = &dlab_raft_live_of(x->raft, dlab_world_state(x->world, leader))->members;
    const uint32_t bit = UINT32_C(1) << node;
    if ((m->voters & bit) != 0)
        return kind > 0 || __builtin_popcount(m->voters) > 2 ? ask_leader(x, DLAB_RAFT_ASK_REMOVE, node)
                                                             : DLAB_OK;
    if ((m->learners & bit) != 0) return ask_leader(x, DLAB_RAFT_ASK_PROMOTE, node);
    return ask_leader(x, kind == 0 ? DLAB_RAFT_ASK_ADD_LEARNER : DLAB_RAFT_ASK_ADD_VOTER, node);
}

/* The number of initial voters. Outsiders are numbered after them. */
static uint32_t voters(const dlab_raft_driver *x)
{
    return (uint32_t)__builtin_popcount(x->raft->members.voters);
}

/* Start (by = 1) or stop (by = -1) dropping the leader's appends to follower k, counted from the last
 * voter. */
static int set_behind(dlab_raft_driver *x, uint32_t k, int by)
{
    const uint32_t last = voters(x) - 1 - k, follower = last - (last <= x->doomed);
    return dlab_net_gray(&x->world->net, x->doomed,
                         (dlab_gray){ .kind = DLAB_RAFT_APPEND, .peer = follower, .share = 1 }, by);
}

static int let_catch_up(dlab_raft_driver *x)
{
    for (; x->behind > 0; x->behind--)
        if (set_behind(x, x->behind - 1, -1)) return x->ctx->err.code;
    return DLAB_OK;
}

/* Start the crash experiment at `when`, or start it again after a change of leader. */
static int begin_crash(dlab_raft_driver *x, int64_t when)
{
    if (let_catch_up(x)) return x->ctx->err.code;
    return dlab_world_at(x->world, when, EVENT_LEADER_CRASH, 0, AWAIT_BEAT, 0);
}

/* The paper's experiment (section 9.3): "the servers in each trial had different log lengths", so in each
 * interval before one more follower misses an entry; after a "synchronized broadcast of heartbeat RPCs" "the
 * leader was crashed uniformly randomly within its heartbeat interval". */
static int crash_leader(dlab_raft_driver *x, const dlab_event *e)
{
    dlab_world *w = x->world;
    const uint32_t leader = dlab_raft_leader(x);
    const int64_t stale = x->p->stale_followers;
    const uint32_t behind = stale < voters(x) ? (uint32_t)stale : voters(x) - 1;
    if (x->calm) return DLAB_OK;
    if (leader == DLAB_NO_NODE || (leader != x->doomed && (x->behind > 0 || event_crash_phase(e) == CRASH)))
        return begin_crash(x, e->time + x->raft->heartbeat_interval_ns);
    const dlab_node *node = &w->nodes[leader];
    const int64_t beat =
        node->timer_local[DLAB_RAFT_TIMER_HEARTBEAT_DUE] - dlab_clock_mono(&node->clock, e->time);
    x->doomed = leader;
    if (event_crash_phase(e) == AWAIT_BEAT && beat > 0)
        return dlab_world_at(w, e->time + beat + 1, EVENT_LEADER_CRASH, 0, BEAT, 0);
    if (event_crash_phase(e) == CRASH) {
        x->leader_died = true;
        dlab_account_disturb(x->ctx);
        return dlab_world_crash(w, leader, DLAB_KEEP_SYNCED);
    }
    if (x->behind < behind) {
        if (set_behind(x, x->behind++, 1) || ask_leader(x, DLAB_RAFT_ASK_APPEND_NOOP, 0))
            return x->ctx->err.code;
        return dlab_world_at(w, e->time + 1, EVENT_LEADER_CRASH, 0, AWAIT_BEAT, 0);
    }
    const int64_t dies = e->time + (int64_t)(dlab_rng_unit(&x->rng) * (double)x->raft->heartbeat_interval_ns);
    return dlab_world_at(w, dies, EVENT_LEADER_CRASH, 0, CRASH, 0);
}

int dlab_raft_driver_event(void *arg, dlab_world *w, const dlab_event *e)
{
    dlab_raft_driver *x = arg;
    const dlab_raft_change *change;
    switch (e->kind) {
    case EVENT_SAMPLE: return sample(x, e);
    case EVENT_CHURN: return churn(x, e);
    case EVENT_PROPOSE: return propose(x, e);
    case EVENT_LEADER_CRASH: return crash_leader(x, e);
    default:
        change = &x->changes[event_change_row(e)];
        dlab_asked(x->ctx, "changes", dlab_item_at(event_change_row(e), change->time),
                   change->ask == DLAB_RAFT_ASK_FORCE || dlab_raft_leader(x) != DLAB_NO_NODE,
                   "row %zu of changes is not carried out: there is no leader at %g s", event_change_row(e),
                   change->time);
        if (change->ask == DLAB_RAFT_ASK_FORCE)
            return dlab_world_request(w, (uint32_t)change->node, e->time, 0, DLAB_RAFT_ASK_FORCE,
                                      change->voters < 0 ? 0 : (uint32_t)change->voters, 0);
        return ask_leader(x, (unsigned)change->ask,
                          (uint32_t)(change->ask == DLAB_RAFT_ASK_JOINT ? change->voters : change->node));
    }
}

int dlab_raft_driver_output(void *arg, dlab_world *w, uint32_t node, const dlab_output *output)
{
    return dlab_raft_monitor_output(&((dlab_raft_driver *)arg)->monitor, w, node, output);
}

bool dlab_raft_driver_after(void *arg, dlab_world *w)
{
    dlab_raft_driver *x = arg;
    /* This comes first, because a leader that has removed itself steps down in the step that commits that. */
    if (x->raft->uses_connections && x->monitor.leader != 0)
        dlab_raft_connections_follow_members(x->raft, w, x->monitor.leader - 1);
    dlab_raft_monitor_leader(&x->monitor, w);
    if (x->raft->uses_connections) dlab_raft_connections_break(x->raft, w, &x->down);
    return x->p->stop_at_leader && x->leader_died && x->monitor.leader != 0;
}

uint64_t dlab_raft_driver_done(void *arg, const dlab_world *w)
{
    return dlab_raft_commit(((dlab_raft_driver *)arg)->raft, w);
}

void dlab_raft_driver_measured(void *arg, dlab_world *w, int64_t end)
{
    dlab_raft_driver *x = arg;
    x->calm = true;
    dlab_raft_monitor_stop(&x->monitor, w, end);
}

int dlab_raft_driver_heal(void *arg, dlab_world *w)
{
    dlab_raft_driver *x = arg;
    /* Where all servers are down, the last event may be long before the end of the faults. */
    if (dlab_world_run(w, x->faults_until, false) ||
        dlab_world_at(w, dlab_world_later(w, x->heal_time + 1), EVENT_PROPOSE, 0, 0, 0))
        return x->ctx->err.code;
    x->calm = true;
    x->monitor.settled = false;
    if (let_catch_up(x)) return x->ctx->err.code;
    if (!x->leader_died || w->nodes[x->doomed].status != DLAB_NODE_DOWN) return DLAB_OK;
    return dlab_world_restart(w, x->doomed);
}

int dlab_raft_driver_deafen(void *arg, dlab_world *w)
{
    dlab_raft_driver *x = arg;
    const uint32_t leader = dlab_raft_leader(x);
    if (dlab_raft_monitor_end(&x->monitor, w)) return x->ctx->err.code;
    if (leader == DLAB_NO_NODE) return DLAB_OK;
    const dlab_raft_live *v = dlab_raft_live_of(x->raft, dlab_world_state(w, leader));
    const uint32_t others = (v->members.voters | v->members.outgoing) & ~(UINT32_C(1) << leader);
    if (!dlab_raft_is_quorum(&v->members, others) || v->members_index > v->commit) return DLAB_OK;
    dlab_world_tell(w, DLAB_TRACE_NOTE, DLAB_RAFT_NOTE_PROBED, leader, DLAB_NO_NODE, 0, 0, 0);
    for (uint32_t i = 0; i < x->raft->servers; i++) {
        if (i == leader) continue;
        dlab_net_cut(&w->net, i, leader, 1);
        if (!x->raft->p.check_quorum) dlab_net_cut(&w->net, leader, i, 1);
    }
    return DLAB_OK;
}

int dlab_raft_driver_check(const dlab_raft_driver_params *p, int64_t servers, const dlab_pool *pool,
                           dlab_error *err)
{
    if (p->changes.count == 0 || p->changes.table >= pool->count) return DLAB_OK;
    for (size_t k = 0; k < p->changes.count; k++) {
        const dlab_raft_change *rows = pool->tables[p->changes.table].rows;
        const dlab_raft_change *change = &rows[p->changes.first + k];
        if (change->ask == DLAB_RAFT_ASK_FORCE && (change->node < 0 || change->node >= servers))
            return dlab_fail(err, DLAB_EINVAL,
                             "changes, row %zu: force new cluster needs a node from 0 to %lld", k,
                             (long long)servers - 1);
    }
    return DLAB_OK;
}

/* Give client_delay to the links between clients and servers that no row of `links` describes. */
static int place_clients(const dlab_raft_driver *x, dlab_net *net)
{
    uint32_t law;
    if (dlab_net_add_delay(net, x->client_delay, &law)) return x->ctx->err.code;
    for (uint32_t client = x->raft->servers; client < net->nodes; client++)
        for (uint32_t server = 0; server < x->raft->servers; server++) {
            dlab_link *there = dlab_net_link(net, client, server), *back = dlab_net_link(net, server, client);
            if (there->law == 0) there->law = law;
            if (back->law == 0) back->law = law;
        }
    return DLAB_OK;
}

/* What a server has at the start, as a member of an established cluster or by `divergence`, dates from before
 * the run. So it is on its disk already, and survives a crash at once. */
static void fill_disks(const dlab_raft *c, dlab_world *w)
{
    for (uint32_t i = 0; w->disks != NULL && i < c->servers; i++) {
        const void *state = dlab_world_state(w, i);
        const uint32_t last = dlab_raft_live_of(c, state)->last;
        if (last > 0) memcpy(w->disks[i].image, state, c->log_offset + (last + 1) * sizeof(dlab_raft_entry));
    }
}

int dlab_raft_driver_begin(void *arg, dlab_world *w)
{
    dlab_raft_driver *x = arg;
    const double churn = x->p->change_rate;
    x->world = w;
    fill_disks(x->raft, w);
    if (x->raft->p.storage == DLAB_RAFT_STORAGE_TURNS) dlab_world_overlap(w, dlab_raft_runs_beside);
    x->changes = dlab_table_rows(x->ctx, &changes_table, x->p->changes, &x->change_count);
    if (x->ctx->err.code || (x->client_delay != NULL && place_clients(x, &w->net))) return x->ctx->err.code;
    if (x->raft->uses_connections && dlab_raft_connections_prevent_loss(x->raft, &w->net))
        return x->ctx->err.code;
    dlab_stream(x->ctx, &x->rng, DLAB_PURPOSE_CLIENT, 1);
    const bool samples =
        dlab_wants(x->ctx, DLAB_RAFT_CLUSTER_TABLE) || dlab_wants(x->ctx, DLAB_RAFT_SERVERS_TABLE);
    if (samples && dlab_world_at(w, 0, EVENT_SAMPLE, 0, 0, 0)) return x->ctx->err.code;
    if (churn > 0 &&
        dlab_world_at(w, (int64_t)(dlab_rng_exponential(&x->rng) / churn * 1e9), EVENT_CHURN, 0, 0, 0))
        return x->ctx->err.code;
    if (!isinf(x->p->leader_crash) && begin_crash(x, dlab_ns(x->p->leader_crash))) return x->ctx->err.code;
    for (size_t k = 0; k < x->change_count; k++) {
        dlab_asked(x->ctx, "changes", dlab_item_at(k, x->changes[k].time), false,
                   "row %zu of changes comes too late: the run is over at %g s", k, x->changes[k].time);
        if (dlab_world_at(w, (int64_t)(x->changes[k].time * 1e9), EVENT_CHANGE, 0, k, 0))
            return x->ctx->err.code;
    }
    return DLAB_OK;
}
