/* See run.h. Failure detectors are abstract: each node notices a failure, and its end, after a random
 * detection time. False suspicions arrive at a constant rate while a node has none. Each is withdrawn after a
 * random time, unless the suspected leader has really failed meanwhile.
 *
 * A fault of one node is treated like the model's own failure: detectors notice it, and it reaches the link
 * to the store. A repair also ends the model's own failure. */
#include <math.h>

#include "engine/sim/cut_short.h"
#include "models/consensus/leader_election/run.h"
#include "engine/scene/scene.h"
#include "engine/sim/faults_account.h"
#include "engine/sim/faults_plan.h"
#include "engine/sim/reach.h"

enum {
    EVENT_FAIL = DLAB_EVENT_MODEL,
    EVENT_BACK,
    EVENT_REPORT,
    EVENT_FALSE_SUSPICION,
    EVENT_TRUST_AGAIN,
    EVENT_CHECK
};

/* EVENT_REPORT is a detector's report: a kind of request, the node that it is about, and whether the
  * receiver starts an election. */
static inline uint64_t report_payload(uint32_t about, bool starts) { return (uint64_t)about << 1 | starts; }
static inline uint32_t report_about(const dlab_event *e) { return (uint32_t)(e->a >> 1); }
static inline bool report_starts_election(const dlab_event *e) { return (e->a & 1u) != 0; }
static inline unsigned report_kind(const dlab_event *e) { return (unsigned)e->b; }

/* EVENT_TRUST_AGAIN withdraws the false suspicion of this node, and EVENT_CHECK looks at it anew. */
static inline uint32_t event_suspect(const dlab_event *e) { return (uint32_t)e->a; }

/* Entity numbers of the two random streams that belong to no node. */
#define STREAM_IDS (UINT64_C(1) << 32)
#define STREAM_FAILURE (UINT64_C(2) << 32)

static void assign_ids(dlab_leader_election_driver *d, int32_t order)
{
    const uint32_t n = d->election->nodes;
    dlab_rng rng;
    dlab_stream(d->ctx, &rng, DLAB_PURPOSE_DETECTOR, STREAM_IDS);
    for (uint32_t i = 0; i < n; i++)
        d->ids[i] = (uint16_t)(order == DLAB_LEADER_ELECTION_ORDER_DESCENDING ? n - i : i + 1);
    for (uint32_t i = n - 1; order == DLAB_LEADER_ELECTION_ORDER_RANDOM && i > 0;
         i--) { /* Fisher and Yates */
        const uint32_t k = (uint32_t)dlab_rng_below(&rng, i + 1);
        const uint16_t id = d->ids[i];
        d->ids[i] = d->ids[k];
        d->ids[k] = id;
    }
    for (uint32_t i = 0; i < n; i++) d->owners[d->ids[i]] = (uint16_t)i;
}

/* Open a sampler for each distribution among the parameters. */
static int open_samplers(dlab_leader_election_driver *d, dlab_ctx *ctx)
{
    const dlab_leader_election_driver_params *p = d->p;
    return dlab_sampler_init_optional(&d->failure_time, &p->failure_time, ctx->pool, &ctx->arena,
                                      &ctx->err) ||
           dlab_sampler_init_optional(&d->outage, &p->outage, ctx->pool, &ctx->arena, &ctx->err) ||
           dlab_sampler_init_optional(&d->detection, &p->detection, ctx->pool, &ctx->arena, &ctx->err) ||
           dlab_sampler_init_optional(&d->mistake, &p->mistake, ctx->pool, &ctx->arena, &ctx->err);
}

int dlab_leader_election_driver_open(dlab_leader_election_driver *d, int32_t order, dlab_ctx *ctx)
{
    const uint32_t n = d->election->nodes;
    d->ctx = ctx;
    d->failed = DLAB_NO_NODE;
    d->ids = dlab_alloc(ctx, n, sizeof *d->ids);
    d->owners = dlab_alloc(ctx, n + 1, sizeof *d->owners);
    d->rngs = dlab_alloc(ctx, n, sizeof *d->rngs);
    d->leading = dlab_alloc(ctx, n, sizeof *d->leading);
    if (ctx->err.code || open_samplers(d, ctx)) return ctx->err.code;
    dlab_stream(ctx, &d->rng, DLAB_PURPOSE_DETECTOR, STREAM_FAILURE);
    for (uint32_t i = 0; i < n; i++) dlab_stream(ctx, &d->rngs[i], DLAB_PURPOSE_DETECTOR, i);
    assign_ids(d, order);
    d->election->ids = d->ids;
    d->election->owners = d->owners;
    return DLAB_OK;
}

/* --- The failure and its detection */

/* The working node that starts an election, or DLAB_NO_NODE if all do. */
static uint32_t starter(dlab_leader_election_driver *d)
{
    const uint32_t n = d->election->nodes;
    const uint32_t out = d->failed == DLAB_NO_NODE ? 0 : d->ids[d->failed]; /* the failed node's id */
    const uint32_t all = n - (out > 0);
    if (d->p->starters == DLAB_LEADER_ELECTION_STARTERS_ALL || all == 0) return DLAB_NO_NODE;
    uint32_t rank = d->p->starters == DLAB_LEADER_ELECTION_STARTERS_HIGHEST ? all
                    : d->p->starters == DLAB_LEADER_ELECTION_STARTERS_LOWEST
                        ? 1
                        : 1 + (uint32_t)dlab_rng_below(&d->rng, all);
    if (out > 0 && rank >= out) rank++;
    return d->owners[rank];
}

/* Schedule, for every other node, its detector's report that the failed node is gone or back. */
static int schedule_reports(dlab_leader_election_driver *d, dlab_world *w, unsigned kind)
{
    const uint32_t first = starter(d), n = d->election->nodes;
    for (uint32_t i = 0; i < n; i++) {
        const bool starts = first == DLAB_NO_NODE || i == first;
        const int64_t at = dlab_world_later(w, dlab_sample_wait(&d->detection, &d->rngs[i]));
        if (i != d->failed && dlab_world_at(w, at, EVENT_REPORT, i, report_payload(d->failed, starts), kind))
            return d->ctx->err.code;
    }
    return DLAB_OK;
}

static int tell(dlab_world *w, uint32_t node, unsigned kind, uint32_t about, bool starts)
{
    return dlab_world_request(w, node, dlab_world_now(w), 0, kind, about, starts);
}

static DLAB_SCENE_CALL void show_store_link(const dlab_world *w, uint32_t node)
{
    const dlab_leader_election *e = w->core->config;
    if (dlab_leader_election_has_store(e))
        dlab_scene_link(w->ctx->scene, dlab_world_now(w), node, e->nodes, "%s",
                        dlab_net_link(&w->net, node, e->nodes)->cut != 0 ? "severed" : "calls");
}

static DLAB_SCENE_CALL void show_cut(const dlab_world *w, uint32_t node, int by)
{
    const dlab_leader_election *e = w->core->config;
    dlab_scene *s = w->ctx->scene;
    const uint64_t id = UINT64_C(1) << 40; /* that of no fault of a plan */
    show_store_link(w, node);
    if (by < 0) {
        dlab_scene_heal(s, dlab_world_now(w), id);
        return;
    }
    dlab_scene_fault(s, dlab_world_now(w), id, node, DLAB_NOBODY, "isolate amount=0 by_hand=0");
    for (uint32_t i = 0; i < e->nodes; i++) {
        if (i == node) continue;
        dlab_scene_fault_link(s, id, node, i);
        dlab_scene_fault_link(s, id, i, node);
    }
}

/* Isolate a node (by = 1) or reconnect it (by = -1). The trace numbers this fault after those of the plan. */
static void cut(dlab_world *w, uint32_t node, int by)
{
    dlab_world_tell(w, by > 0 ? DLAB_TRACE_FAULT : DLAB_TRACE_HEAL, DLAB_FAULT_ISOLATE, node, DLAB_NO_NODE, 0,
                    (uint32_t)w->faults.row_count, 0);
    for (uint32_t i = 0; i < w->core->nodes; i++) {
        if (i == node) continue;
        dlab_net_cut(&w->net, node, i, by);
        dlab_net_cut(&w->net, i, node, by);
    }
    if (dlab_recording(w->ctx)) show_cut(w, node, by);
}

/* The current leader with the highest id. */
static uint32_t who_leads(const dlab_leader_election_driver *d)
{
    uint32_t best = DLAB_NO_NODE;
    for (uint32_t k = 0; k < d->leading_count; k++)
        if (best == DLAB_NO_NODE || d->ids[d->leading[k]] > d->ids[best]) best = d->leading[k];
    return best;
}

static int fail(dlab_leader_election_driver *d, dlab_world *w)
{
    d->failed = who_leads(d);
    if (d->failed == DLAB_NO_NODE) return DLAB_OK;
    if (d->p->failure == DLAB_LEADER_ELECTION_FAILURE_CUT_OFF) cut(w, d->failed, 1);
    else if (dlab_world_crash(w, d->failed, DLAB_KEEP_NOTHING)) return d->ctx->err.code;
    if (d->p->outage.kind >= 0 && dlab_world_at(w, dlab_world_later(w, dlab_sample_wait(&d->outage, &d->rng)),
                                                EVENT_BACK, d->failed, 0, 0))
        return d->ctx->err.code;
    return schedule_reports(d, w, DLAB_LEADER_ELECTION_REQUEST_SUSPECT);
}

/* Should the detector of a node suspect this other one? */
static bool is_missed(const dlab_leader_election_driver *d, const dlab_world *w, uint32_t node,
                      uint32_t about)
{
    for (size_t k = 0; d->harmed && k < w->faults.count; k++) {
        const dlab_fault *f = &w->faults.processes[k];
        const int32_t kind = f->blow.kind;
        if (!f->active) continue;
        const bool silences =
            kind == DLAB_FAULT_CRASH || kind == DLAB_FAULT_PAUSE || kind == DLAB_FAULT_ISOLATE;
        if (silences && f->blow.victim == about) return true;
        if (kind == DLAB_FAULT_PARTIAL && dlab_fault_affects(&f->blow, about, node)) return true;
    }
    return about == d->failed;
}

static int64_t detection_time(dlab_leader_election_driver *d, const dlab_world *w, uint32_t node)
{
    return dlab_world_later(w, dlab_sample_wait(&d->detection, &d->rngs[node]));
}

/* Let the detectors of the others look at a node anew, and its own at them. */
static int plan_checks(dlab_leader_election_driver *d, dlab_world *w, uint32_t node)
{
    for (uint32_t i = 0; i < d->election->nodes; i++)
        if (i != node && (dlab_world_at(w, detection_time(d, w, i), EVENT_CHECK, i, node, 0) ||
                          dlab_world_at(w, detection_time(d, w, node), EVENT_CHECK, node, i, 0)))
            return d->ctx->err.code;
    return DLAB_OK;
}

/* A node starts an election if its leader is gone, or if a higher id is back. */
static int check_on(dlab_leader_election_driver *d, dlab_world *w, uint32_t node, uint32_t about)
{
    const dlab_leader_election_node *v = dlab_world_state(w, node);
    const bool gone = is_missed(d, w, node, about);
    if (dlab_step(d->ctx, w->faults.count / 64) || gone == (v->suspects[about] != 0)) return d->ctx->err.code;
    return gone ? tell(w, node, DLAB_LEADER_ELECTION_REQUEST_SUSPECT, about, d->ids[about] == v->leader)
                : tell(w, node, DLAB_LEADER_ELECTION_REQUEST_TRUST, about, d->ids[about] > v->leader);
}

/* A node that returns starts an election when it sees the others again. */
static int plan_return(dlab_leader_election_driver *d, dlab_world *w, uint32_t node)
{
    return dlab_world_at(w, detection_time(d, w, node), EVENT_REPORT, node, report_payload(node, true),
                         DLAB_LEADER_ELECTION_REQUEST_BEGIN);
}

static int come_back(dlab_leader_election_driver *d, dlab_world *w)
{
    if (d->failed == DLAB_NO_NODE) return DLAB_OK; /* it was repaired */
    if (schedule_reports(d, w, DLAB_LEADER_ELECTION_REQUEST_TRUST)) return d->ctx->err.code;
    const uint32_t node = d->failed;
    d->failed = DLAB_NO_NODE;
    if (plan_return(d, w, node) || (d->harmed && plan_checks(d, w, node))) return d->ctx->err.code;
    if (d->p->failure != DLAB_LEADER_ELECTION_FAILURE_CUT_OFF) return dlab_world_restart(w, node);
    cut(w, node, -1);
    return DLAB_OK;
}

/* --- The faults of the plan */

/* The kinds that strike one node or link, and that the detectors or the store notice. */
static bool is_noticed(const dlab_fault_row *row)
{
    const uint32_t kinds = 1u << DLAB_FAULT_CRASH | 1u << DLAB_FAULT_PAUSE | 1u << DLAB_FAULT_ISOLATE |
                           1u << DLAB_FAULT_PARTIAL | 1u << DLAB_FAULT_SLOW_LINK;
    return (kinds >> row->kind & 1) != 0;
}

/* The plan knows only the links between nodes. Give the link to the store the same fault. */
static int reach_store(const dlab_leader_election_driver *d, dlab_world *w, const dlab_fault *f)
{
    const uint32_t node = f->blow.victim, store = d->election->nodes;
    double slow = 1;
    if (f->blow.kind == DLAB_FAULT_ISOLATE) {
        dlab_net_cut(&w->net, node, store, f->active ? 1 : -1);
        dlab_net_cut(&w->net, store, node, f->active ? 1 : -1);
        if (dlab_recording(d->ctx)) show_store_link(w, node);
    }
    if (f->blow.kind != DLAB_FAULT_SLOW_LINK) return d->ctx->err.code;
    for (const dlab_fault *g = w->faults.processes; g < w->faults.processes + w->faults.count; g++)
        if (g->active && g->blow.kind == DLAB_FAULT_SLOW_LINK && g->blow.victim == node &&
            g->blow.peer == DLAB_NO_NODE)
            slow *= w->faults.rows[g->row].amount;
    return dlab_net_slow(&w->net, node, store, slow);
}

/* Such a fault has begun or ended. */
static int follow_fault(dlab_leader_election_driver *d, dlab_world *w, const dlab_fault *f)
{
    const bool was_away = f->blow.kind == DLAB_FAULT_PAUSE || f->blow.kind == DLAB_FAULT_ISOLATE;
    if (f->blow.victim == DLAB_NO_NODE) return DLAB_OK;
    dlab_faults_note_traffic(&w->faults, f->row, true); /* the store or the failure detector notices it */
    if (dlab_leader_election_has_store(d->election)) return reach_store(d, w, f);
    d->harmed = true;
    if (plan_checks(d, w, f->blow.victim)) return d->ctx->err.code;
    return was_away && !f->active ? plan_return(d, w, f->blow.victim) : DLAB_OK;
}

static void follow_plan(dlab_leader_election_driver *d, dlab_world *w)
{
    int code = dlab_step(d->ctx, w->faults.count / 64);
    for (size_t k = 0; k < w->faults.count && code == DLAB_OK; k++) {
        const dlab_fault *f = &w->faults.processes[k];
        const dlab_fault_row *row = &w->faults.rows[f->row];
        const dlab_leader_election_seen was = d->seen[k];
        d->seen[k] = (dlab_leader_election_seen){ f->order, f->active };
        if (is_noticed(row) && f->active != was.active) code = follow_fault(d, w, f);
        else if (row->kind == DLAB_FAULT_REPAIR && f->order != was.order && f->blow.victim == d->failed &&
                 f->blow.peer == DLAB_NO_NODE)
            code = come_back(d, w);
    }
}

/* --- False suspicions */

static int plan_false_suspicion(dlab_leader_election_driver *d, dlab_world *w, uint32_t node)
{
    const double ns = dlab_rng_exponential(&d->rngs[node]) / d->p->false_suspicion * 1e9;
    return dlab_world_at(w, dlab_world_later(w, ns < 9e18 ? (int64_t)ns : INT64_MAX), EVENT_FALSE_SUSPICION,
                         node, 0, 0);
}

static int suspect_wrongly(dlab_leader_election_driver *d, dlab_world *w, uint32_t node)
{
    const uint32_t leader = who_leads(d);
    if (leader == DLAB_NO_NODE || leader == node || leader == d->failed)
        return plan_false_suspicion(d, w, node);
    if (tell(w, node, DLAB_LEADER_ELECTION_REQUEST_SUSPECT, leader, true)) return d->ctx->err.code;
    return dlab_world_at(w, dlab_world_later(w, dlab_sample_wait(&d->mistake, &d->rngs[node])),
                         EVENT_TRUST_AGAIN, node, leader, 0);
}

static int trust_again(dlab_leader_election_driver *d, dlab_world *w, const dlab_event *event)
{
    const uint32_t about = event_suspect(event);
    if (!is_missed(d, w, event->node, about) &&
        tell(w, event->node, DLAB_LEADER_ELECTION_REQUEST_TRUST, about, true))
        return d->ctx->err.code;
    return plan_false_suspicion(d, w, event->node);
}

int dlab_leader_election_driver_begin(void *arg, dlab_world *w)
{
    dlab_leader_election_driver *d = arg;
    const uint32_t n = d->election->nodes;
    if (d->p->failure <= DLAB_LEADER_ELECTION_FAILURE_CUT_OFF &&
        dlab_world_at(w, dlab_world_later(w, dlab_sample_wait(&d->failure_time, &d->rng)), EVENT_FAIL, 0, 0,
                      0))
        return d->ctx->err.code;
    if (dlab_recording(d->ctx)) dlab_scene_value(d->ctx->scene, 0, DLAB_NOBODY, "leaders", d->leading_count);
    for (uint32_t i = 0; dlab_recording(d->ctx) && i < n; i++) show_store_link(w, i);
    for (size_t k = 0; k < w->faults.row_count && d->seen == NULL; k++) {
        if (!is_noticed(&w->faults.rows[k]) && w->faults.rows[k].kind != DLAB_FAULT_REPAIR) continue;
        d->seen = dlab_alloc(d->ctx, w->faults.count, sizeof *d->seen);
        if (d->seen == NULL) return d->ctx->err.code;
    }
    const uint32_t first = starter(d);
    for (uint32_t i = 0; d->p->failure == DLAB_LEADER_ELECTION_FAILURE_COLD_START && i < n; i++)
        if ((first == DLAB_NO_NODE || i == first) && tell(w, i, DLAB_LEADER_ELECTION_REQUEST_BEGIN, 0, true))
            return d->ctx->err.code;
    for (uint32_t i = 0; d->p->false_suspicion > 0 && i < n; i++)
        if (plan_false_suspicion(d, w, i)) return d->ctx->err.code;
    return DLAB_OK;
}

int dlab_leader_election_driver_event(void *arg, dlab_world *w, const dlab_event *event)
{
    dlab_leader_election_driver *d = arg;
    switch (event->kind) {
    case EVENT_FAIL: return fail(d, w);
    case EVENT_BACK: return come_back(d, w);
    case EVENT_FALSE_SUSPICION: return suspect_wrongly(d, w, event->node);
    case EVENT_TRUST_AGAIN: return trust_again(d, w, event);
    case EVENT_CHECK: return check_on(d, w, event->node, event_suspect(event));
    default: break;
    }
    const uint32_t about = report_about(event);
    const bool gone = report_kind(event) == DLAB_LEADER_ELECTION_REQUEST_SUSPECT;
    if (gone != is_missed(d, w, event->node, about)) return DLAB_OK; /* the report is outdated */
    return tell(w, event->node, report_kind(event), about, report_starts_election(event));
}

/* --- Measurements */

/* Add the time up to `now` to the totals without a leader and with several. */
static void advance(dlab_leader_election_driver *d, int64_t now)
{
    if (!d->served) d->unavailable += now - d->at;
    if (d->leading_count > 1) d->double_led += now - d->at;
    d->at = now;
}

static uint32_t count_awake(const dlab_leader_election_driver *d, const dlab_world *w)
{
    uint32_t awake = 0;
    for (uint32_t k = 0; k < d->leading_count; k++) awake += w->nodes[d->leading[k]].status == DLAB_NODE_UP;
    return awake;
}

static bool most_reach_a_leader(const dlab_leader_election_driver *d, const dlab_world *w)
{
    const uint32_t n = d->election->nodes;
    uint32_t reach = 0;
    for (uint32_t i = 0; i < n && 2 * reach <= n; i++) {
        bool reaches = false;
        for (uint32_t k = 0; k < d->leading_count && !reaches; k++) {
            const uint32_t leader = d->leading[k];
            reaches = w->nodes[leader].status == DLAB_NODE_UP &&
                      (leader == i || dlab_net_connects(&w->net, i, leader));
        }
        reach += reaches;
    }
    return 2 * reach > n;
}

static void note_service(dlab_leader_election_driver *d, const dlab_world *w)
{
    const int64_t now = dlab_world_now(w);
    d->blocks = w->net.blocks;
    d->faults = w->faults.begun;
    d->awake = count_awake(d, w);
    if (dlab_recording(d->ctx))
        dlab_scene_value(d->ctx->scene, now, DLAB_NOBODY, "leaders", d->leading_count);
    const bool served = d->awake > 0 && (dlab_net_is_whole(&w->net) || most_reach_a_leader(d, w));
    if (served == d->served) return;
    advance(d, now);
    if (served && now > d->gap_since) dlab_histogram_record(&d->m->downtime, now - d->gap_since);
    d->gap_since = now;
    d->served = served;
}

static void end_leadership(dlab_leader_election_driver *d, const dlab_world *w, uint32_t k)
{
    advance(d, dlab_world_now(w));
    d->leading[k] = d->leading[--d->leading_count];
    note_service(d, w);
}

static void begin_leadership(dlab_leader_election_driver *d, const dlab_world *w, uint32_t node)
{
    advance(d, dlab_world_now(w));
    d->leading[d->leading_count++] = node;
    d->leaderships++;
    note_service(d, w);
}

static inline void update_leaders(dlab_leader_election_driver *d, const dlab_world *w)
{
    for (uint32_t k = d->leading_count; k-- > 0;)
        if (w->nodes[d->leading[k]].status == DLAB_NODE_DOWN) end_leadership(d, w, k);
    if (d->blocks != w->net.blocks || d->faults != w->faults.begun || d->awake != count_awake(d, w) ||
        (!d->served && dlab_net_has_losses(&w->net)))
        note_service(d, w);
}

bool dlab_leader_election_driver_after(void *arg, dlab_world *w)
{
    dlab_leader_election_driver *d = arg;
    if (d->seen != NULL) follow_plan(d, w);
    update_leaders(d, w);
    return false;
}

int dlab_leader_election_driver_output(void *arg, dlab_world *w, uint32_t node, const dlab_output *o)
{
    dlab_leader_election_driver *d = arg;
    if (o->kind != DLAB_APPLY) return DLAB_OK;
    update_leaders(d, w); /* one event may have crashed and restarted a node */
    if (o->message.kind == DLAB_LEADER_ELECTION_APPLY_LEADS) {
        begin_leadership(d, w, node);
        return DLAB_OK;
    }
    for (uint32_t k = 0; k < d->leading_count; k++)
        if (d->leading[k] == node) {
            end_leadership(d, w, k);
            break;
        }
    return DLAB_OK;
}

void dlab_leader_election_driver_tally(dlab_leader_election_driver *d, const dlab_outputs *out, uint32_t from)
{
    for (uint32_t k = from; k < out->count; k++)
        if (out->at[k].kind == DLAB_SEND) d->sent[dlab_leader_election_purpose(out->at[k].message.kind)]++;
}

/* The fraction of running nodes that follow the leader with the highest id. */
static dlab_ratio agreement(const dlab_leader_election *e, const dlab_world *w)
{
    dlab_ratio agreed = { 0, 0 };
    uint32_t best = 0;
    for (uint32_t i = 0; i < e->nodes; i++) {
        const dlab_leader_election_node *v = dlab_world_state(w, i);
        if (w->running[i] && v->leads && e->ids[i] > best) best = e->ids[i];
    }
    for (uint32_t i = 0; i < e->nodes; i++) {
        const dlab_leader_election_node *v = dlab_world_state(w, i);
        agreed.den += w->running[i];
        agreed.num += w->running[i] && best > 0 && v->leader == best;
    }
    return agreed;
}

void dlab_leader_election_driver_end(dlab_leader_election_driver *d, const dlab_world *w, int64_t now)
{
    dlab_leader_election_metrics *m = d->m;
    advance(d, now);
    dlab_cut_short(d->ctx, d->failed != DLAB_NO_NODE && !d->served && m->downtime.count == 0,
                   "before the leader is replaced", "unavailability");
    m->agreed = agreement(d->election, w);
    m->messages = (int64_t)w->net.sent;
    m->election_messages = (int64_t)d->sent[DLAB_LEADER_ELECTION_ELECTS];
    m->announcements = (int64_t)d->sent[DLAB_LEADER_ELECTION_ANNOUNCES];
    m->unavailability = (double)d->unavailable / 1e9;
    m->overlap = (double)d->double_led / 1e9;
    m->churn = d->leaderships > 0 ? (int64_t)d->leaderships - 1 : 0;
}
