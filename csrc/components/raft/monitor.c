/* See monitor.h. */
#include "components/raft/monitor.h"

#include <distlab/vocabulary.h>

#include "components/raft/lost.h"
#include "components/raft/terms.h"
#include "engine/scene/scene.h"
#include "engine/sim/cut_short.h"

const dlab_field dlab_raft_metric_fields[] = {
    DLAB_FIELD(dlab_raft_metrics, commit_latency, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "Time from the moment a leader appends an entry to its log until it is committed."),
    DLAB_FIELD(
        dlab_raft_metrics, unavailability, .unit = "s", .max = INFINITY, .may_be_nan = true,
        .label = "Time unavailable",
        .doc = "Time in which a write would fail: no leader reaches a quorum, or its entries wait "
               "longer than any election timeout. The first election does not count. With local reads "
               "only: time in which no server runs. NaN without clients, or if the run ends within warmup."),
    DLAB_FIELD(dlab_raft_metrics, downtime, .unit = "s", .display = "ms", .max = INFINITY,
               .label = "Length of a leaderless period",
               .doc = "Length of each period without a leader that runs and reaches a quorum, if it ends "
                      "before the run does."),
    DLAB_FIELD(dlab_raft_metrics, repair_time, .unit = "s", .display = "ms", .max = INFINITY,
               .may_be_nan = true, .label = "Log repair time",
               .doc =
                   "Time from the election of a leader until it knew that the logs of all voters agreed with "
                   "its own up to its first entry, for the first leader that got there."),
    DLAB_FIELD(dlab_raft_metrics, two_leaders, .unit = "s", .max = INFINITY,
               .label = "Time with several leaders",
               .doc = "Total time during which more than one server was leader."),
    DLAB_FIELD(dlab_raft_metrics, back_offs, DLAB_COUNTED, .label = "Log backtracking steps",
               .doc = "Number of times a leader went back in its log because a follower refused an append."),
    DLAB_FIELD(dlab_raft_metrics, divergent_entries, DLAB_COUNTED, .label = "Discarded log entries",
               .doc = "Entries that servers removed from their logs because the leader's log differed."),
    DLAB_FIELD(dlab_raft_metrics, leaders, DLAB_COUNTED, .label = "Leaders elected",
               .doc = "Number of times a server became leader."),
    DLAB_FIELD(dlab_raft_metrics, terms, DLAB_COUNTED, .label = "Highest term", .doc = "Highest term."),
    DLAB_FIELD(dlab_raft_metrics, commits, DLAB_COUNTED, .label = "Highest commit index",
               .doc = "Highest commit index."),
    DLAB_FIELD(
        dlab_raft_metrics, lost, DLAB_COUNTED, .label = "Clients whose last write is lost",
        .doc =
            "Number of clients whose last acknowledged write is missing at the end from the most up-to-date "
            "log, in memory or on the disk of a stopped server."),
    DLAB_FIELD(dlab_raft_metrics, stale_reads, DLAB_COUNTED,
               .doc =
                   "Reads that missed a write that had been acknowledged, to any client, before they began."),
    DLAB_FIELD(dlab_raft_metrics, leader_losses, .unit = "1/s", .display = "1/d", .max = INFINITY,
               .may_be_nan = true, .label = "Rate of leader losses",
               .doc =
                   "Rate at which leaders are lost, because they crash, are cut off or are taken for dead."),
    DLAB_FIELD(dlab_raft_metrics, leaderless, DLAB_MEASURED_SHARE, .label = "Time without a leader",
               .doc = "Fraction of the time without a leader that runs and reaches a quorum. The first "
                      "election counts only with warmup=0."),
    DLAB_FIELD(dlab_raft_metrics, snapshots, DLAB_COUNTED,
               .doc =
                   "Number of snapshots that servers took in the whole run, including warmup and heal_time."),
    DLAB_FIELD(dlab_raft_metrics, heal_commits, DLAB_COUNTED, .label = "Commits after the faults end",
               .doc =
                   "Number of entries committed after the measurement, which shows progress in heal_time."),
    DLAB_FIELD(dlab_raft_metrics, campaigns, DLAB_COUNTED, .label = "Election campaigns",
               .doc = "Number of times a follower began to ask for votes or pre-votes, in the whole run."),
    DLAB_FIELD(dlab_raft_metrics, max_backlog, .extreme = DLAB_LARGEST, DLAB_COUNTED,
               .label = "Largest backlog of unsent entries",
               .doc = "Largest number of entries that a leader had not sent to a follower when it had just "
                      "appended one, in the whole run."),
    DLAB_FIELD(dlab_raft_metrics, cas_failures, DLAB_MEASURED_SHARE, .label = "Failed compare-and-sets",
               .doc = "Fraction of the compare-and-sets that found another value than they expected."),
    DLAB_END,
};

int dlab_raft_monitor_open(dlab_raft_monitor *x, const dlab_raft *config, dlab_raft_metrics *m, dlab_ctx *ctx)
{
    x->m = m;
    x->raft = config;
    x->ctx = ctx;
    x->acknowledged = dlab_alloc(ctx, config->clients.clients + 1, sizeof *x->acknowledged);
    x->put_at = dlab_alloc(ctx, config->stored_slots, sizeof *x->put_at);
    x->repaired = x->rivals_since = -1;
    x->outage =
        (dlab_raft_outage){ .raft = config, .downtime = &m->downtime, .from = x->from, .until = INT64_MAX };
    return ctx->err.code ? ctx->err.code : dlab_raft_versions_open(&x->versions, config, ctx);
}

static void note_back_off(dlab_raft_monitor *x, uint32_t leader, const dlab_message *note)
{
    const int64_t lacking = (int64_t)x->last[leader] + 1 - dlab_raft_backed_off_to(note);
    x->m->back_offs++;
    x->resent_bytes += dlab_raft_abandoned_bytes(note);
    x->costly_back_offs += lacking > 2 * x->raft->p.batch;
}

static void note_of_server(dlab_raft_monitor *x, uint32_t node, const dlab_message *note)
{
    x->m->snapshots += note->kind == DLAB_RAFT_NOTE_COMPACTS && !x->ended;
    if (x->over) return;
    if (note->kind == DLAB_RAFT_NOTE_BACKS_OFF) note_back_off(x, node, note);
    if (note->kind == DLAB_RAFT_NOTE_TRUNCATES)
        x->m->divergent_entries += x->last[node] + 1 - dlab_raft_truncated_from(note);
}

static void show_stale_read(dlab_scene *scene, int64_t now, uint32_t client)
{
    dlab_scene_event(scene, now, client, DLAB_NOBODY, "stale read");
    dlab_scene_sample(scene, now, DLAB_NOBODY, "stale", 1);
}

int dlab_raft_monitor_output(void *arg, dlab_world *w, uint32_t node, const dlab_output *o)
{
    dlab_raft_monitor *x = arg;
    const dlab_client *s = dlab_world_state(w, node);
    const uint32_t client = node - x->raft->servers;
    if (o->kind == DLAB_APPLY) dlab_raft_versions_apply(&x->versions, dlab_world_state(w, node), &o->message);
    if (o->kind != DLAB_NOTE) return x->ctx->err.code;
    if (node < x->raft->servers) {
        note_of_server(x, node, &o->message);
    } else if (o->message.kind == DLAB_RAFT_NOTE_INVOKE) {
        dlab_raft_versions_invoke(&x->versions, client, s);
    } else if (o->message.kind == DLAB_RAFT_NOTE_ANSWERED) {
        const bool stale = dlab_raft_versions_answer(&x->versions, client, s);
        const bool measured = dlab_client_watch_measures(x->watch, x->watch->invoked[client]);
        x->m->stale_reads += stale && measured;
        if (stale && dlab_recording(x->ctx)) show_stale_read(x->ctx->scene, dlab_world_now(w), node);
        if (s->kind == DLAB_CLIENT_CAS && measured) dlab_ratio_add(&x->m->cas_failures, s->failed != 0, 1);
        if (s->kind != DLAB_CLIENT_READ) x->acknowledged[client] = s->sequence;
    }
    return DLAB_OK;
}

/* Does the leader know that every other voter has its first entry? Then their logs agree up to there. */
static bool all_agree(const dlab_raft *c, const dlab_world *w, uint32_t leader)
{
    const dlab_raft_live *v = dlab_raft_live_of(c, dlab_world_state(w, leader));
    for (uint32_t i = 0; i < c->servers; i++)
        if (i != leader && (v->members.voters >> i & 1u) != 0 && v->peers[i].match < v->term_start)
            return false;
    return true;
}

static void note_backlog(dlab_raft_monitor *x, const dlab_raft_live *v)
{
    const uint32_t members = v->members.voters | v->members.outgoing | v->members.learners;
    for (uint32_t rest = members & ~(UINT32_C(1) << (x->leader - 1)); rest != 0; rest &= rest - 1) {
        const int64_t unsent = (int64_t)v->last + 1 - v->peers[__builtin_ctz(rest)].next;
        if (unsent > x->m->max_backlog) x->m->max_backlog = unsent;
    }
}

/* A leader that is cut off fills its log too, but then the limit decides nothing. */
static void note_limit(dlab_raft_monitor *x, const dlab_raft_live *v, int64_t now)
{
    const bool full = dlab_raft_refuses(x->raft, v, (uint32_t)x->raft->p.command_bytes);
    x->throttled += x->full && !full && now >= x->from && !x->over;
    x->full = full;
}

/* Record the commit latency of the entries of the leader's own term. */
static void note_commits(dlab_raft_monitor *x, const dlab_world *w, bool new_leader)
{
    const uint32_t mask = x->raft->log_slots - 1;
    const int64_t now = dlab_world_now(w);
    const dlab_raft_live *v = dlab_raft_live_of(x->raft, dlab_world_state(w, x->leader - 1));
    if (new_leader) x->put = x->committed = v->term_start - 1;
    if (new_leader) x->full = false;
    if (x->put < v->last || x->full) note_limit(x, v, now);
    if (x->put < v->last && !x->ended) note_backlog(x, v);
    while (x->put < v->last) x->put_at[++x->put & mask] = now;
    while (x->committed < v->commit && x->committed < x->put) {
        const int64_t since = x->put_at[++x->committed & mask];
        if (since >= x->from && !x->over) dlab_histogram_record(&x->m->commit_latency, now - since);
    }
}

/* Add up the time with several leaders, from the election of the second one. */
static void note_rivals(dlab_raft_monitor *x, int64_t now, uint32_t leading)
{
    if (x->rivals_since >= 0 && !x->over) {
        const int64_t since = x->rivals_since > x->from ? x->rivals_since : x->from;
        if (now > since) x->m->two_leaders += (double)(now - since) * 1e-9;
    }
    x->rivals_since = leading > 1 ? now : -1;
}

/* Update the measurements when neither the leader nor its term has changed. */
static inline void note_same_leader(dlab_raft_monitor *x, const dlab_world *w)
{
    const dlab_raft_live *leader = dlab_raft_live_of(x->raft, dlab_world_state(w, x->leader - 1));
    if (x->repaired < 0 && all_agree(x->raft, w, x->leader - 1))
        x->repaired = dlab_world_now(w) - x->led_since;
    if (leader->last > x->put || leader->commit > x->committed || x->full) note_commits(x, w, false);
}

static inline void note_role(dlab_raft_monitor *x, uint32_t i, uint32_t role)
{
    const bool asks = role == DLAB_RAFT_ROLE_PRE_CANDIDATE || role == DLAB_RAFT_ROLE_CANDIDATE;
    if (asks == ((x->campaigning >> i & 1) != 0)) return;
    x->campaigning ^= UINT32_C(1) << i;
    x->m->campaigns += asks && !x->ended;
}

/* Scan all servers for the leader with the highest term, and record any change. */
static __attribute__((noinline)) void scan_servers(dlab_raft_monitor *x, dlab_world *w)
{
    const dlab_raft *c = x->raft;
    uint32_t leader = 0, term = 0, leading = 0;
    for (uint32_t i = 0; i < c->servers; i++) {
        const void *state = dlab_world_state(w, i);
        x->last[i] = dlab_raft_live_of(c, state)->last;
        note_role(x, i, dlab_raft_live_of(c, state)->role);
        x->damaged |= (uint32_t)dlab_raft_live_of(c, state)->damaged << i;
        if (w->nodes[i].status == DLAB_NODE_DOWN ||
            dlab_raft_live_of(c, state)->role != DLAB_RAFT_ROLE_LEADER)
            continue;
        leading++;
        if (dlab_raft_hard_of(state)->term <= term) continue;
        term = dlab_raft_hard_of(state)->term;
        leader = i + 1;
    }
    const int64_t now = dlab_world_now(w);
    note_rivals(x, now, leading);
    dlab_raft_outage_scan(&x->outage, w);
    x->settled = false;
    if (leader == x->leader && term == x->leader_term) {
        if (leader != 0) note_same_leader(x, w);
        x->settled = leading == (leader != 0);
        return;
    }
    x->m->leader_losses.num += x->leader != 0 && now >= x->from && !x->over;
    x->m->leaders += leader != 0 && !x->over;
    x->led_since = now;
    x->leader = leader;
    x->leader_term = term;
    if (leader == 0) return;
    dlab_faults_failed_over(&w->faults);
    note_commits(x, w, true);
}

/* Most events change one node and no leadership, so the full scan is usually skipped. */
void dlab_raft_monitor_leader(dlab_raft_monitor *x, dlab_world *w)
{
    const uint32_t i = w->actor;
    if (!x->settled || i == DLAB_NO_NODE) {
        scan_servers(x, w);
        return;
    }
    dlab_raft_outage_update(&x->outage, w, i);
    if (i >= x->raft->servers) return;
    const void *state = dlab_world_state(w, i);
    const dlab_raft_live *v = dlab_raft_live_of(x->raft, state);
    const bool leads = v->role == DLAB_RAFT_ROLE_LEADER, led = i + 1 == x->leader;
    x->last[i] = v->last;
    note_role(x, i, v->role);
    if (!leads && !led) return;
    if (leads && led && w->nodes[i].status == DLAB_NODE_UP &&
        dlab_raft_hard_of(state)->term == x->leader_term)
        note_same_leader(x, w);
    else scan_servers(x, w);
}

uint32_t dlab_raft_commit(const dlab_raft *c, const dlab_world *w)
{
    uint32_t most = 0;
    for (uint32_t i = 0; i < c->servers; i++) {
        const uint32_t commit = dlab_raft_live_of(c, dlab_world_state(w, i))->commit;
        if (commit > most) most = commit;
    }
    return most;
}

static void count_outages(dlab_raft_monitor *x, int64_t now)
{
    const dlab_raft *c = x->raft;
    const dlab_raft_outage *o = &x->outage;
    const bool needs_leader = c->p.read_mode != DLAB_RAFT_READ_LOCAL_MODE || c->clients.read_fraction < 1;
    dlab_raft_outage_stop(&x->outage, now);
    const int64_t failing = needs_leader ? o->unserved - o->start_up + o->stalled : o->all_stopped;
    x->m->unavailability = c->clients.clients > 0 && now > x->from ? (double)failing * 1e-9 : NAN;
    x->m->leaderless.num = (double)(o->unserved - (x->from > 0 ? o->start_up : 0)) * 1e-9;
}

/* A run of few commits without a warm-up is for looking at single ones. A violation may end a run early. */
static void warn_of_pending_election(const dlab_raft_monitor *x, const dlab_world *w)
{
    enum { FEW_COMMITS = 30 };
    if ((x->from == 0 && x->m->commits < FEW_COMMITS) || w->broken_count > 0 || !(x->m->unavailability > 0))
        return;
    dlab_cut_short(x->ctx,
                   dlab_raft_outage_awaits_election(&x->outage, w) && !dlab_in_recurring_fault(&w->faults),
                   "before the leader is replaced", "unavailability");
}

void dlab_raft_monitor_stop(dlab_raft_monitor *x, const dlab_world *w, int64_t now)
{
    const dlab_raft *c = x->raft;
    dlab_raft_metrics *m = x->m;
    for (uint32_t i = 0; i < c->servers; i++) {
        const dlab_raft_hard *hard = dlab_raft_hard_of(dlab_world_state(w, i));
        if (hard->term > m->terms && dlab_raft_hard_is_whole(hard)) m->terms = hard->term;
    }
    m->commits = dlab_raft_commit(c, w);
    count_outages(x, now);
    warn_of_pending_election(x, w);
    m->leaderless.den = m->leader_losses.den = now > x->from ? (double)(now - x->from) * 1e-9 : 0;
    x->lost_messages = w->net.lost;
    x->over = true;
}

/* A leader commits only through an entry of its own term, and compacts only what is committed. */
static bool is_leader_without_space(const dlab_raft *config, const dlab_world *w)
{
    for (uint32_t i = 0; i < config->servers; i++) {
        const dlab_raft_live *server = dlab_raft_live_of(config, dlab_world_state(w, i));
        const bool is_full = dlab_raft_is_log_full(config, server);
        if (server->role == DLAB_RAFT_ROLE_LEADER && is_full && server->commit <= server->snapshot)
            return true;
    }
    return false;
}

static void report(dlab_raft_monitor *x, const dlab_world *w)
{
    const dlab_raft *c = x->raft;
    for (uint32_t i = 0; i < c->servers; i++)
        x->damaged |= (uint32_t)dlab_raft_live_of(c, dlab_world_state(w, i))->damaged << i;
    dlab_happened(x->ctx, "recoverable", (uint64_t)__builtin_popcount(x->damaged),
                  "a server found its log or its vote damaged when it restarted, and took no further part; "
                  "a cluster that is stuck for this reason counts as no violation");
    dlab_happened(x->ctx, "log_capacity", is_leader_without_space(c, w),
                  "the uncommitted entries of earlier leaders fill the log, so a new leader cannot commit "
                  "anything: raise log_capacity = %lld",
                  (long long)c->p.log_capacity);
    if (dlab_raft_has_fitted_limits(x->ctx)) return;
    dlab_happened(x->ctx, "log_capacity", c->clients.clients > 0 ? x->throttled : 0,
                  "the leader took no commands until it had space again: raise log_capacity = %lld or "
                  "uncommitted_bytes = %g",
                  (long long)c->p.log_capacity, c->p.uncommitted_bytes);
}

int dlab_raft_monitor_end(dlab_raft_monitor *x, const dlab_world *w)
{
    if (x->ended) return DLAB_OK;
    x->ended = true;
    report(x, w);
    const int64_t commits = dlab_raft_commit(x->raft, w);
    x->m->heal_commits = commits > x->m->commits ? commits - x->m->commits : 0;
    x->m->repair_time = x->repaired < 0 ? NAN : (double)x->repaired * 1e-9;
    return dlab_raft_count_lost(x->raft, w, x->acknowledged, &x->m->lost);
}
