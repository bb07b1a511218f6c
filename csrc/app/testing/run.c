/* See runner.h. One run of the nodes in the world, as a trial: faults, then a time without them. */
#include "app/testing/runner.h"

#include "app/testing/history_words.h"
#include "engine/sim/reach.h"
#include "engine/swarm/hooks.h"
#include "engine/containers/text.h"

enum { SETTLE_TRIES = 10 };
static const double SYNC_SECONDS = 0.01;       /* a crash in this time interrupts a sync */
static const double SWARM_SYNC_CRASHES = 0.05; /* of the syncs, in a run of a swarm that aims crashes */

/* What the crash of a node does to its disk: a CRASH_*. */
static uint32_t draw_crash_kind(runner *r, uint32_t node)
{
    const dlab_world *w = &r->trial->world;
    int32_t keep = w->nodes[node].keep;
    if (w->ctx->swarm != NULL && keep == DLAB_KEEP_SYNCED) keep = r->trial->params->rates.crash_disk;
    if (keep != DLAB_KEEP_TORN) return keep == DLAB_KEEP_NOTHING ? CRASH_LOSES_DISK : CRASH_KEEPS_SYNCED;
    const uint32_t kept = (uint32_t)dlab_rng_below(&r->crash_rng, r->t->nodes[node].pieces + 1);
    return kept > 0 ? CRASH_TEARS + kept - 1 : CRASH_KEEPS_SYNCED;
}

/* The world crashes a node without telling its core. */
static void notice_crash(runner *r, uint32_t node)
{
    const dlab_world *w = &r->trial->world;
    if (!r->t->nodes[node].up || has_ended(r->t)) return;
    const test_step step = { .kind = STEP_CRASH,
                             .node = node,
                             .number = draw_crash_kind(r, node),
                             .now = dlab_clock_mono(&w->nodes[node].clock, dlab_world_now(w)) };
    dlab_tester_step(r->t, &step, NULL, NULL);
}

/* Take a node's step at the present time of its clock. */
static void serve_in_run(const test_core *c, void *state, const test_step *given, const dlab_input *in,
                         dlab_outputs *out)
{
    runner *r = c->driver;
    dlab_tester *t = c->tester;
    const dlab_world *w = &r->trial->world;
    test_step timed = *given, *step = &timed;
    timed.now = dlab_clock_mono(&w->nodes[step->node].clock, dlab_world_now(w));
    (void)state;
    if (step->kind == STEP_START) notice_crash(r, step->node);
    if (has_ended(t) || dlab_tester_is_copy(t, step)) return;
    t->wall_offset = in->wall - in->now;
    t->read_wall_clock = false;
    dlab_tester_step(t, step, in->message, out);
    t->wall_offset = 0;
    if (t->read_wall_clock && w->ctx->swarm != NULL) dlab_swarm_read_wall_clock(w->ctx->swarm);
    const bool has_restarted = w->nodes[step->node].down > 0;
    r->has_restart |= has_restarted;
    for (uint32_t k = 0; k < out->count; k++) {
        if (out->at[k].kind != DLAB_SEND) continue;
        r->has_reply_after_restart |= has_restarted && out->at[k].message.to >= t->test.nodes;
        if (out->at[k].message.to >= c->core.nodes)
            dlab_tester_violate(t, "client", "node %u answers a client that does not exist", step->node);
    }
    /* The world does not hold the disk, so an empty write shows a swarm this moment. */
    if (w->ctx->swarm != NULL && t->has_written && t->nodes[step->node].up) dlab_persist(out, 0, 0, false, 0);
    if (has_ended(t)) out->count = 0;
    if (t->nodes[step->node].up || has_ended(t)) return;
    const int64_t left = dlab_ns(r->trial->params->duration) - dlab_world_now(&r->trial->world);
    const int64_t down = dlab_sample_ns(&r->restart, &r->crash_rng), until = down < left ? down : left;
    dlab_die(out, until > 0 ? until : 0, until > 0 ? until : 0);
}

static int check_in_run(const dlab_core *core, const dlab_view *view)
{
    const test_core *c = core->config;
    for (uint32_t i = 0; i < c->clients.servers; i++)
        if (!view->running[i]) notice_crash(c->driver, i);
    return has_ended(c->tester) ? VIOLATED : -1;
}

static uint32_t shown_leader(const dlab_core *core, const dlab_view *view)
{
    const dlab_tester *t = ((const test_core *)core->config)->tester;
    for (uint32_t i = 0; i < t->test.nodes; i++) {
        const uint32_t role = t->nodes[i].memory->role;
        if (view->running[i] && role != 0 && strcmp(t->words[role - 1], "leader") == 0) return i;
    }
    return DLAB_NO_NODE;
}

static uint32_t shown_role(const dlab_core *core, uint32_t node, const void *state, uint32_t *a, uint64_t *b)
{
    const dlab_tester *t = ((const test_core *)core->config)->tester;
    (void)state;
    *a = 0;
    *b = 0;
    return node < t->test.nodes ? t->nodes[node].memory->role : 0;
}

/* The world and a swarm crash a node only between steps. Crashes during a sync are added to theirs. */
static int open_crash_points(runner *r, const dlab_fault_rates *rates, dlab_ctx *ctx)
{
    const double swarm_down_time = ctx->swarm != NULL ? dlab_swarm_down_time(ctx->swarm) : 0;
    const dlab_distribution swarm_restart = { .kind = DLAB_DIST_EXPONENTIAL, .p = { swarm_down_time } };
    const bool by_rate = rates->crash_rate > 0;
    dlab_stream(ctx, &r->crash_rng, dlab_purpose_of("app.testing.crash_points"), 0);
    if (!by_rate && swarm_down_time == 0) return DLAB_OK;
    r->t->syncs_tear = rates->crash_disk == DLAB_KEEP_TORN;
    r->t->chooser = NULL;
    r->t->crash_rng = &r->crash_rng;
    r->t->crash_chance = by_rate ? fmin(0.5, rates->crash_rate * SYNC_SECONDS) : SWARM_SYNC_CRASHES;
    return dlab_sampler_init(&r->restart, by_rate ? &rates->restart : &swarm_restart, ctx->pool, 0,
                             &ctx->arena, &ctx->err);
}

/* The first starts stay in a schedule only if one of them was interrupted. */
static int after_opening(void *arg, dlab_world *w)
{
    const runner *r = arg;
    dlab_tester *t = r->t;
    bool interrupted = false;
    r->trial->watch.latency = r->trial->watch.read_latency = NULL;
    if (t->record == NULL) return w->ctx->err.code;
    const size_t starts = t->record->steps.count;
    for (size_t k = 0; k < starts; k++) interrupted = interrupted || t->record->steps.rows[k].crash_point > 0;
    if (!interrupted) t->record->steps.count = 0;
    for (size_t k = 0; k < starts && interrupted; k++) {
        if (dlab_rows_push(&t->record->steps, &t->memory, &t->err, t->record->steps.rows[k])) break;
        t->record->steps.rows[k] = (test_step){ .kind = STEP_ABSENT, .node = (uint32_t)k };
    }
    return w->ctx->err.code;
}

/* Ideal links forget what is on its way, so links that keep the order are reminded of it. */
static int end_faults(void *arg, dlab_world *w)
{
    runner *r = arg;
    const size_t links = r->t->network.fifo ? w->net.link_capacity : 0;
    int64_t *last_arrivals = dlab_alloc(w->ctx, links + 1, sizeof *last_arrivals);
    r->t->crash_chance = 0;
    r->steps_with_faults = r->t->steps;
    const int64_t long_timeout = dlab_ns(r->trial->params->heal_time / 8);
    if (r->extends_op_timeout && r->clients->give_up_ns < long_timeout) r->clients->give_up_ns = long_timeout;
    if (r->t->telling && r->t->steps >= r->t->told_from) dlab_tester_print(r->t, "      All faults end.\n");
    if (last_arrivals == NULL) return w->ctx->err.code;
    for (size_t k = 0; k < links; k++) last_arrivals[k] = w->net.links[k].last_at;
    if (dlab_net_make_ideal(&w->net)) return w->ctx->err.code;
    for (size_t k = 0; k < links; k++) w->net.links[k].last_at = last_arrivals[k];
    return dlab_tester_test_majority(r, w);
}

/* Without clients nothing shows progress, and the trial must not wait for any. */
static uint64_t always_more(void *arg, const dlab_world *w)
{
    (void)w;
    return ++((runner *)arg)->looks;
}

/* `settled` has to hold at some time, so a node that is briefly out of line gets more. */
static int await_settling(runner *r)
{
    dlab_tester *t = r->t;
    dlab_world *w = &r->trial->world;
    const int64_t more = dlab_ns(r->trial->params->heal_time / SETTLE_TRIES);
    r->trial->watch.keeps_history = false;
    for (int tries = 0; !has_ended(t); tries++) {
        dlab_tester_check(t, true);
        r->at_end = t->violation.kind != 0 && tries == SETTLE_TRIES;
        if (t->violation.kind == 0 || r->at_end) break;
        t->violation.kind = 0;
        if (dlab_world_run(w, dlab_world_now(w) + more, true)) return w->ctx->err.code;
    }
    return DLAB_OK;
}

/* After each unknown outcome, a client's process grows by the number of clients. */
static int client_of(const void *user, const dlab_operation *operation)
{
    const dlab_client_watch *watch = user;
    return (int)(operation->process % watch->rules->clients);
}

/* No finite wait proves that nodes are stuck, so a violation of progress says how long the wait was. */
static void add_time_waited(const runner *r)
{
    test_violation *violation = &r->t->violation;
    const size_t length = strlen(violation->text);
    const double waited = dlab_seconds(dlab_world_now(&r->trial->world)) - r->trial->params->duration;
    dlab_appender rest = dlab_appender_of(violation->text + length, sizeof violation->text - length);
    dlab_append(&rest, " (waited %g s after the faults; if the nodes need longer, raise heal_time)", waited);
}

static int check_run(runner *r, const dlab_trial_metrics *metrics)
{
    dlab_tester *t = r->t;
    const dlab_trial *trial = r->trial;
    if (has_ended(t)) return DLAB_OK;
    r->at_end = trial->world.broken == NO_PROGRESS;
    if (trial->world.broken == NOT_LINEARIZABLE)
        dlab_tester_violate_history(t, &trial->watch.history, client_of, &trial->watch);
    if (r->at_end)
        dlab_tester_violate(t, "progress",
                            "no client gets an answer within op_timeout = %g s after the faults have ended",
                            dlab_seconds(trial->clients->give_up_ns));
    r->undecided += r->counts && trial->clients != NULL && metrics->verdict_code == DLAB_VERDICT_UNKNOWN;
    if (await_settling(r) == DLAB_OK && r->at_end) add_time_waited(r);
    return trial->world.ctx->err.code;
}

static test_network network_of(const run_settings *p)
{
    const dlab_network *n = &p->network;
    return (test_network){ .duplicates = n->duplicate > 0 || n->links.count > 0,
                           .fifo = n->ordering == DLAB_ORDERING_FIFO,
                           .loses =
                               n->loss + n->corrupt + p->rates.crash_rate + p->rates.partition_rate > 0 ||
                               isfinite(n->link_queue) || n->links.count + p->faults.count > 0 };
}

static bool writes_can_tear(const run_settings *p, const dlab_pool *pool)
{
    const dlab_fault_row *rows = p->faults.count > 0 ? pool->tables[p->faults.table].rows : NULL;
    for (uint32_t k = 0; k < p->faults.count; k++)
        if (rows[p->faults.first + k].disk == DLAB_KEEP_TORN) return true;
    return p->rates.crash_disk == DLAB_KEEP_TORN;
}

int dlab_tester_simulate(runner *r, const run_settings *p, dlab_ctx *ctx)
{
    dlab_tester *t = r->t;
    dlab_trial_params around = { .network = p->network,
                                 .clocks = { .drift = p->drift },
                                 .rates = p->rates,
                                 .faults = p->faults,
                                 .duration = r->duration > 0 ? r->duration : p->duration,
                                 .heal_time = p->heal_time,
                                 .stop_on_violation = true,
                                 .check_history = true };
    const bool has_clients = t->test.request != NULL;
    test_core c = { .clients = dlab_client_rules_of(&p->clients, t->test.nodes),
                    .tester = t,
                    .driver = r,
                    .serve = serve_in_run };
    c.clients.cas_fraction = t->test.cas ? (1 - p->clients.read_fraction) / 2 : 0;
    if (!has_clients) c.clients.clients = 0;
    dlab_tester_core(&c, 0);
    c.core.check = check_in_run;
    c.core.leader = shown_leader;
    if (ctx->swarm != NULL) c.core.lane = shown_role;
    dlab_trial_metrics metrics = { .verdict_code = DLAB_VERDICT_YES };
    dlab_trial trial = { .params = &around,
                         .core = &c.core,
                         .servers = t->test.nodes,
                         .clients = has_clients ? &c.clients : NULL,
                         .linearizable = has_clients ? NOT_LINEARIZABLE : -1,
                         .progress = has_clients ? NO_PROGRESS : -1,
                         .metrics = &metrics,
                         .only_checks = true,
                         .patience = 2 * t->test.nodes * p->clients.op_timeout,
                         .arg = r,
                         .done = has_clients ? NULL : always_more,
                         .begin = after_opening,
                         .heal = end_faults };
    dlab_tester_reset(t, ctx->key);
    t->network = network_of(p);
    t->sector = writes_can_tear(p, ctx->pool) ? (uint32_t)p->sector : 0;
    r->trial = &trial;
    r->around = &around;
    r->clients = &c.clients;
    r->at_end = false;
    int code = open_crash_points(r, &p->rates, ctx);
    if (code == DLAB_OK) code = dlab_trial_run(&trial, ctx);
    if (code == DLAB_OK) code = check_run(r, &metrics);
    if (r->counts) r->answered += trial.watch.so_far.served;
    r->trial = NULL;
    if (t->err.code != DLAB_OK) code = dlab_fail(&ctx->err, t->err.code, "%s", t->err.text);
    if (code == DLAB_ELIMIT && ctx->steps >= ctx->steps_max)
        (void)dlab_fail(&t->err, code,
                        "a run has more than %d events in its first %.3g s. Timers are in ns, and a reply "
                        "must not cause ever more messages",
                        EVENTS_MAX, dlab_seconds(dlab_world_now(&trial.world)));
    return dlab_trial_close(&trial, code);
}
