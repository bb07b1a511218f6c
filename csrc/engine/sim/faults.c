/* The processes that begin and end faults (see faults.h). They decide a fault's time, victim and duration.
 * The host carries out its effect; world_faults.c does so for a world of nodes. */
#include <stdio.h>
#include <string.h>

#include <distlab/component.h>

#include "engine/containers/text.h"
#include "engine/frame/load_changes.h"
#include "engine/scene/hosting.h"
#include "engine/sim/assumptions.h"
#include "engine/sim/faults_account.h"
#include "engine/sim/faults_plan.h"

/* Purposes of the random streams that are seeded from a fault's `words`. */
enum { WHEN = 1, WHOM, HOW_LONG };
enum { STREAMS_BY_HAND = 1 << 20 }; /* rows by hand are numbered from here on, beyond all others */
enum { STREAMS_SPARE = 1 << 21 };   /* likewise, rows of the plan whose streams are taken */

static dlab_rng stream_of(const dlab_fault *p, uint64_t purpose)
{
    dlab_rng rng;
    dlab_rng_seed(&rng, p->words[0], p->words[1], purpose);
    return rng;
}

/* Schedule the beginning or end of process k `seconds` from now, unless that is beyond DLAB_TIME_MAX. */
static int schedule_after(const dlab_faults *f, double seconds, bool ends, size_t k)
{
    const dlab_fault_host *host = &f->host;
    const int64_t now = host->now(host->self);
    if (!((double)now + seconds * 1e9 < (double)DLAB_TIME_MAX)) return DLAB_OK;
    const uint32_t node = f->processes[k % f->count].node;
    return host->at(host->self, now + dlab_ns(seconds), ends, node == DLAB_NO_NODE ? 0 : node, k);
}

/* Schedule the next fault of process k, if it has one. */
static int plan_next(dlab_faults *f, size_t k)
{
    dlab_fault *p = &f->processes[k];
    const dlab_fault_row *row = &f->rows[p->row];
    const bool first = p->order == 0 && row->time >= 0;
    if (f->healed || (!first && row->rate < 0)) return DLAB_OK;
    p->words[0] = dlab_rng_u64(&p->rng);
    p->words[1] = dlab_rng_u64(&p->rng);
    dlab_rng rng = stream_of(p, WHEN);
    return schedule_after(f, first ? row->time : dlab_rng_exponential(&rng) / row->rate, false, k);
}

/* Fail if the host does not support the row's kind of fault. */
static int check_kind(const dlab_fault_row *row, size_t number, const dlab_fault_host *host, dlab_error *err)
{
    const uint32_t kind = 1u << row->kind;
    const char *name = dlab_fault_names[row->kind];
    if (dlab_changes_load(row) && host->ctx->load == NULL)
        return dlab_fail(err, DLAB_EINVAL, "row %zu of table 'faults': %s has no load that could change",
                         number, host->name);
    if (row->kind == DLAB_FAULT_REPAIR || row->kind == DLAB_FAULT_LOAD) return DLAB_OK;
    if ((host->kinds & kind) == 0 && (DLAB_FAULTS_OF_DISKS & kind) != 0)
        return dlab_fail(err, DLAB_EINVAL, "row %zu of table 'faults': %s needs disks, which %s has not",
                         number, name, host->name);
    if ((host->kinds & kind) == 0) {
        char known[200];
        dlab_appender list = dlab_appender_of(known, sizeof known);
        for (int k = 0; k < DLAB_FAULT_REPAIR; k++)
            if ((host->kinds >> k & 1u) != 0)
                dlab_append(&list, "%s%s", list.length > 0 ? ", " : "", dlab_fault_names[k]);
        return dlab_fail(err, DLAB_EINVAL, "row %zu of table 'faults': %s knows no %s, only %s", number,
                         host->name, name, known);
    }
    return DLAB_OK;
}

static int check_role(const dlab_fault_row *row, size_t number, const dlab_fault_host *host, dlab_error *err)
{
    if (row->target >= DLAB_TARGET_LEADER && host->leader == NULL)
        return dlab_fail(err, DLAB_EINVAL,
                         "row %zu of table 'faults': target = %s, but %s has none; name a node, as in node=0",
                         number, dlab_fault_targets[row->target], host->name);
    return DLAB_OK;
}

static int add_process(dlab_faults *f, size_t row, uint64_t stream, uint32_t node)
{
    dlab_fault *p = &f->processes[f->made++];
    p->row = (uint32_t)row;
    p->node = node;
    p->toggle_at = -1;
    dlab_stream(f->host.ctx, &p->rng, DLAB_PURPOSE_FAULT, stream << 16 | node);
    return plan_next(f, f->made - 1);
}

/* Set f->rows to the rows of the plan followed by the rows that the model adds. */
static int all_rows(dlab_faults *f, dlab_ref plan, const dlab_fault_row *more, size_t more_count)
{
    dlab_ctx *ctx = f->host.ctx;
    f->rows = dlab_table_rows(ctx, &dlab_faults_table, plan, &f->row_count);
    if (ctx->err.code || more_count == 0) return ctx->err.code;
    dlab_fault_row *all = dlab_alloc(ctx, f->row_count + more_count, sizeof *all);
    if (all == NULL) return ctx->err.code;
    if (f->row_count > 0) memcpy(all, f->rows, f->row_count * sizeof *all);
    memcpy(all + f->row_count, more, more_count * sizeof *all);
    f->rows = all;
    f->row_count += more_count;
    return DLAB_OK;
}

/* Validate the rows, prepare the samplers of their durations, and count the processes that they need. */
static int read_rows(dlab_faults *f, size_t planned)
{
    const dlab_fault_host *host = &f->host;
    dlab_ctx *ctx = host->ctx;
    if (dlab_faults_check(f->rows, f->row_count, host->nodes, &ctx->err)) return ctx->err.code;
    for (size_t i = 0; i < f->row_count; i++)
        if (check_kind(&f->rows[i], i, host, &ctx->err)) return ctx->err.code;
    if (dlab_faults_find_origins(f, planned) || dlab_faults_resolve_names(f) || dlab_faults_enter(f))
        return ctx->err.code;
    f->durations = dlab_alloc(ctx, f->row_count, sizeof *f->durations);
    if (f->durations == NULL) return ctx->err.code;
    for (size_t i = 0; i < f->row_count; i++) {
        const dlab_fault_row *row = &f->rows[i];
        if (row->kind == DLAB_FAULT_LOAD) continue; /* the arrivals follow it, so it needs no process */
        if (check_role(row, i, host, &ctx->err) ||
            (row->duration.kind >= 0 &&
             dlab_sampler_init(&f->durations[i], &row->duration, ctx->pool, 0, &ctx->arena, &ctx->err)))
            return ctx->err.code;
        for (uint32_t node = 0; row->target == DLAB_TARGET_EACH && node < host->nodes; node++)
            f->count += (int64_t)node != row->peer;
        f->count += row->target != DLAB_TARGET_EACH;
    }
    return DLAB_OK;
}

static bool draws(const dlab_fault_row *row)
{
    const bool draws_nodes = row->target == DLAB_TARGET_RANDOM || row->target == DLAB_TARGET_FOLLOWER ||
                             (row->kind == DLAB_FAULT_PARTITION && row->members < 0) ||
                             (row->kind == DLAB_FAULT_PARTIAL && row->peer < 0);
    return draws_nodes || row->rate >= 0 ||
           (row->duration.kind >= 0 && row->duration.kind != DLAB_DIST_CONSTANT);
}

static bool has_stream_per_node(const dlab_fault_row *row)
{
    return row->target == DLAB_TARGET_EACH || row->node >= 0;
}

/* The model's own rows are numbered from 0, so that a plan does not redraw them. So are those of the plan,
 * and one moves aside only if it would share a stream with the model's row of the same number. */
static uint64_t stream_in_plan(const dlab_fault_row *row, size_t number, const dlab_fault_row *more,
                               size_t more_count)
{
    const bool taken = number < more_count && draws(&more[number]) &&
                       has_stream_per_node(&more[number]) == has_stream_per_node(row);
    return taken ? STREAMS_SPARE + number : number;
}

int dlab_faults_open(dlab_faults *f, dlab_ref plan, const dlab_fault_row *more, size_t more_count,
                     const dlab_fault_host *host)
{
    *f = (dlab_faults){ .host = *host };
    if (host->ctx->port != NULL) host->ctx->port->faults = f;
    if (all_rows(f, plan, more, more_count) || read_rows(f, f->row_count - more_count))
        return host->ctx->err.code;
    f->processes = dlab_alloc(host->ctx, f->count, sizeof *f->processes);
    if (f->processes == NULL) return host->ctx->err.code;
    const size_t planned = plan.count > 0 ? f->row_count - more_count : 0;
    for (size_t i = 0, by_hand = 0, placeless = 0, own = 0; i < f->row_count; i++) {
        const dlab_fault_row *row = &f->rows[i];
        if (row->kind == DLAB_FAULT_LOAD) {
            placeless++;
            continue;
        }
        const uint64_t stream = row->by_hand  ? STREAMS_BY_HAND + by_hand++
                                : i < planned ? stream_in_plan(row, i - by_hand - placeless, more, more_count)
                                              : own++;
        if (row->target != DLAB_TARGET_EACH) {
            if (add_process(f, i, stream, row->node < 0 ? DLAB_NO_NODE : (uint32_t)row->node))
                return host->ctx->err.code;
            continue;
        }
        for (uint32_t node = 0; node < host->nodes; node++)
            if ((int64_t)node != row->peer && add_process(f, i, stream, node)) return host->ctx->err.code;
    }
    return DLAB_OK;
}

/* Draw a node that is up, does not lead, is not `spared` and is no member of `side`, which may be NULL;
 * DLAB_NO_NODE if there is none. */
static uint32_t draw_follower(const dlab_faults *f, int64_t spared, const dlab_blow *side, dlab_rng *rng)
{
    const dlab_fault_host *host = &f->host;
    const uint32_t leader = host->leader(host->self), nodes = host->nodes;
    uint64_t bits[DLAB_NODES_MAX / 64] = { 0 };
    dlab_blow excluded = { .wide_side = bits };
    uint32_t count = 0;
    if (DLAB_CHECK(&host->ctx->err, nodes <= DLAB_NODES_MAX)) return DLAB_NO_NODE;
    for (const dlab_fault *q = f->processes; host->follows == NULL && q < f->processes + f->count; q++)
        if (q->active && (q->blow.kind == DLAB_FAULT_CRASH || q->blow.kind == DLAB_FAULT_PAUSE))
            dlab_side_add(&excluded, q->blow.victim);
    for (uint32_t node = 0; node < nodes; node++) {
        if (node == leader || node == spared || (side != NULL && dlab_side_has(side, node)) ||
            (host->follows != NULL && !host->follows(host->self, node)))
            dlab_side_add(&excluded, node);
        count += !dlab_side_has(&excluded, node);
    }
    (void)dlab_step(host->ctx, (f->count + nodes) / 64);
    if (count == 0) return DLAB_NO_NODE;
    uint64_t skipped = dlab_rng_below(rng, count);
    for (uint32_t node = 0;; node++)
        if (!dlab_side_has(&excluded, node) && skipped-- == 0) return node;
}

/* Choose the victim of a fault that begins now; false if no node is eligible. */
static bool find_victim(const dlab_faults *f, const dlab_fault *p, const dlab_fault_row *row, dlab_rng *rng,
                        uint32_t *victim)
{
    const bool spared = row->peer >= 0; /* the row's peer cannot be the victim */
    *victim = p->node;
    if (row->target == DLAB_TARGET_RANDOM) {
        *victim = (uint32_t)dlab_rng_below(rng, f->host.nodes - (spared ? 1 : 0));
        if (spared && *victim >= (uint64_t)row->peer) ++*victim;
    } else if (row->target == DLAB_TARGET_LEADER) {
        *victim = f->host.leader(f->host.self);
    } else if (row->target == DLAB_TARGET_FOLLOWER) {
        *victim = draw_follower(f, row->peer, NULL, rng);
    }
    if (row->target >= DLAB_TARGET_LEADER && *victim == DLAB_NO_NODE) return false;
    return *victim != (uint64_t)row->peer;
}

/* Add the leader and the followers that a row names to its side; false if a role has no node now. */
static bool add_roles(const dlab_faults *f, const dlab_fault_roles *roles, dlab_blow *b, dlab_rng *rng)
{
    for (uint32_t k = roles->leader_is_member ? 0 : 1; k <= roles->followers; k++) {
        const uint32_t node = k == 0 ? f->host.leader(f->host.self) : draw_follower(f, -1, b, rng);
        if (node == DLAB_NO_NODE) return false;
        dlab_side_add(b, node);
    }
    return true;
}

/* Decide what the fault that begins now strikes; false if a role has no node, so that it does not happen. */
static bool aim(const dlab_faults *f, dlab_fault *p, dlab_rng *rng)
{
    static const dlab_fault_roles none = { .peer = DLAB_TARGET_NODE };
    const dlab_fault_roles *roles = f->roles != NULL ? &f->roles[p->row] : &none;
    dlab_fault_row row = f->rows[p->row];
    uint32_t victim;
    if (roles->peer == DLAB_TARGET_LEADER) row.peer = f->host.leader(f->host.self);
    if (row.peer == DLAB_NO_NODE || !find_victim(f, p, &row, rng, &victim)) return false;
    if (roles->peer == DLAB_TARGET_FOLLOWER) row.peer = draw_follower(f, victim, NULL, rng);
    if (row.peer == DLAB_NO_NODE) return false;
    if (row.member_names.count > 0) row.members = (int64_t)roles->members;
    const bool wide = f->host.nodes > DLAB_SIDE_NODES &&
                      (row.kind == DLAB_FAULT_PARTITION || row.kind == DLAB_FAULT_BRIDGE);
    uint64_t *side = wide ? dlab_alloc(f->host.ctx, f->host.nodes / 64 + 1, sizeof *side) : NULL;
    if (wide && (side == NULL || dlab_step(f->host.ctx, f->host.nodes / 64))) return false;
    dlab_fault_aim(&p->blow, &row, f->host.nodes, victim, side, rng);
    return add_roles(f, roles, &p->blow, rng);
}

static DLAB_SCENE_CALL void show_fault(const dlab_faults *f, const dlab_fault *p, bool begins)
{
    dlab_scene *s = f->host.ctx->scene;
    const dlab_fault_row *row = &f->rows[p->row];
    const dlab_blow *b = &p->blow;
    const int64_t now = f->host.now(f->host.self);
    const uint64_t id = (uint64_t)(p - f->processes);
    const uint32_t nodes = b->nodes < DLAB_SCENE_ROLE_MAX ? b->nodes : DLAB_SCENE_ROLE_MAX;
    if (begins) {
        dlab_scene_fault(s, now, id, b->victim == DLAB_NO_NODE ? DLAB_NOBODY : b->victim,
                         b->peer == DLAB_NO_NODE ? DLAB_NOBODY : b->peer, "%s amount=%g by_hand=%d",
                         dlab_fault_names[b->kind], isfinite(row->amount) ? row->amount : 0, row->by_hand);
        for (uint32_t from = 0; from < nodes; from++)
            for (uint32_t to = 0; to < nodes; to++)
                if (dlab_fault_affects(b, from, to))
                    dlab_scene_fault_link(s, id, dlab_scene_machine(s, from), dlab_scene_machine(s, to));
    }
    if (!begins || dlab_fault_is_instant(b->kind)) dlab_scene_heal(s, now, id);
}

int dlab_faults_inject(dlab_faults *f, dlab_fault *p, bool begins)
{
    if (p->striking == begins) return DLAB_OK;
    p->striking = begins;
    if (dlab_recording(f->host.ctx)) show_fault(f, p, begins);
    dlab_port *port = f->host.ctx->port;
    if (port != NULL && port->host->fault(port, f->host.now(f->host.self), p->row, p->blow.victim, begins))
        return f->host.ctx->err.code;
    return f->host.strike(f->host.self, f, p, begins);
}

static int plan_toggle(dlab_faults *f, size_t k)
{
    dlab_fault *p = &f->processes[k];
    const double half = f->rows[p->row].amount;
    p->toggle_at = f->host.now(f->host.self) + dlab_ns(half);
    return schedule_after(f, half, false, f->count + k);
}

/* Disconnect or reconnect a flapping node. Events left over from an earlier fault of the process are
 * ignored. */
static int toggle(dlab_faults *f, size_t k)
{
    dlab_fault *p = &f->processes[k];
    if (!p->active || p->toggle_at != f->host.now(f->host.self)) return DLAB_OK;
    const int code = dlab_faults_inject(f, p, !p->striking);
    return code ? code : plan_toggle(f, k);
}

static int end_fault(dlab_faults *f, size_t k)
{
    dlab_fault *p = &f->processes[k];
    if (!p->active) return DLAB_OK;
    p->active = false;
    return dlab_faults_inject(f, p, false) ? f->host.ctx->err.code : plan_next(f, k);
}

/* Does a repair of a node, or of its link to a peer, end this fault? */
static bool is_repaired_by(const dlab_blow *b, uint32_t node, uint32_t peer)
{
    if (peer != DLAB_NO_NODE) return dlab_fault_affects(b, node, peer) || dlab_fault_affects(b, peer, node);
    return b->victim == node || b->peer == node || !dlab_fault_is_local(b);
}

static int repair(dlab_faults *f, const dlab_blow *what)
{
    for (size_t k = 0; k < f->count; k++) {
        dlab_fault *p = &f->processes[k];
        if (!p->active || !is_repaired_by(&p->blow, what->victim, what->peer)) continue;
        p->repaired = true;
        if (end_fault(f, k)) return f->host.ctx->err.code;
    }
    return dlab_step(f->host.ctx, f->count / 64);
}

/* Do the protocol's assumptions let an aimed fault begin? A random victim that is spared is drawn anew. */
static bool is_admitted(dlab_faults *f, dlab_fault *p, bool is_timed, dlab_rng *whom)
{
    enum { DRAWS_PER_NODE = 30 };
    const dlab_fault_host *host = &f->host;
    if (host->objection == NULL) return true;
    const uint32_t draws = f->rows[p->row].target == DLAB_TARGET_RANDOM ? DRAWS_PER_NODE * host->nodes : 0;
    for (uint32_t k = 0; k < draws && host->objection(host->self, p->blow.kind, p->blow.victim) != NULL; k++)
        if (dlab_step(host->ctx, 1 + host->nodes / 64) || !aim(f, p, whom)) return false;
    return dlab_faults_admit(f, p, is_timed);
}

int dlab_faults_begin(dlab_faults *f, size_t k)
{
    dlab_error *err = &f->host.ctx->err;
    if (DLAB_CHECK(err, k < 2 * f->count)) return err->code;
    if (k >= f->count) return toggle(f, k - f->count);
    dlab_fault *p = &f->processes[k];
    const dlab_fault_row *row = &f->rows[p->row];
    dlab_rng whom = stream_of(p, WHOM), how_long = stream_of(p, HOW_LONG);
    if (f->healed || p->active) return DLAB_OK;
    const bool is_timed = p->order == 0 && row->time >= 0;
    p->order = ++f->begun;
    if (!aim(f, p, &whom)) {
        dlab_faults_missed(f, p->row);
        return err->code ? err->code : plan_next(f, k);
    }
    if (!is_admitted(f, p, is_timed, &whom)) return err->code ? err->code : plan_next(f, k);
    if (!f->host.works_ahead || row->kind == DLAB_FAULT_REPAIR) dlab_faults_reached(f, k);
    if (row->kind == DLAB_FAULT_REPAIR) return repair(f, &p->blow) ? err->code : plan_next(f, k);
    p->active = true;
    p->ends_at = INT64_MAX;
    if (dlab_faults_inject(f, p, true)) return err->code;
    if (dlab_fault_is_instant(row->kind)) {
        p->active = p->striking = false;
        return plan_next(f, k);
    }
    if (row->kind == DLAB_FAULT_FLAPPING && plan_toggle(f, k)) return err->code;
    if (row->duration.kind < 0) return DLAB_OK;
    const double seconds = dlab_sample(&f->durations[p->row], &how_long);
    if (seconds < dlab_seconds(DLAB_TIME_MAX))
        p->ends_at = dlab_later(f->host.now(f->host.self), dlab_ns(seconds));
    return schedule_after(f, seconds, true, k);
}

int dlab_faults_end(dlab_faults *f, size_t k)
{
    dlab_error *err = &f->host.ctx->err;
    if (DLAB_CHECK(err, k < f->count)) return err->code;
    const dlab_fault *p = &f->processes[k];
    return p->repaired && f->host.now(f->host.self) < p->ends_at ? DLAB_OK : end_fault(f, k);
}

void dlab_faults_stop(dlab_faults *f)
{
    if (f->origins != NULL) dlab_faults_close(f, f->host.now(f->host.self));
    f->healed = true;
}

int dlab_faults_heal(dlab_faults *f)
{
    dlab_faults_stop(f);
    for (size_t k = 0; k < f->count; k++)
        if (end_fault(f, k)) return f->host.ctx->err.code;
    return DLAB_OK;
}

double dlab_faults_factor(const dlab_faults *f, int32_t kind, uint32_t node)
{
    double factor = 1;
    for (size_t k = 0; k < f->count; k++) {
        const dlab_fault *q = &f->processes[k];
        if (q->active && q->blow.kind == kind && q->blow.victim == node) factor *= f->rows[q->row].amount;
    }
    return factor;
}
