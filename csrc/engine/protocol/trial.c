/* See trial.h. */
#include <distlab/trial.h>

#include <stdio.h>

#include "engine/frame/warning.h"
#include "engine/protocol/protocol_check.h"
#include "engine/protocol/trial_component.h"
#include "engine/protocol/trial_following.h"
#include "engine/protocol/trial_overload.h"
#include "engine/protocol/warmup.h"
#include "engine/scene/scene.h"
#include "engine/sim/machines.h"
#include "engine/sim/reach.h"
#include "engine/sim/sites.h"
#include "engine/sim/store_fields.h"
#include "engine/sim/world_internal.h"
#include "engine/swarm/hooks.h"
#include "engine/swarm/trials.h"

enum { TRACE_TABLE, HISTORY_TABLE };
enum { PATIENCE_MAX = 1000000 }; /* s, as for heal_time */

#define TRIAL_FIELDS(network_fields)                                                                        \
    DLAB_GROUP(dlab_trial_params, network, network_fields, .group = "Network"),                             \
        DLAB_GROUP(dlab_trial_params, clocks, dlab_clock_fields, .group = "Clocks"),                        \
        DLAB_GROUP(dlab_trial_params, rates, dlab_fault_rate_fields),                                       \
        DLAB_FIELD(dlab_trial_params, faults, DLAB_FAULTS_FIELD),                                           \
        DLAB_FIELD(dlab_trial_params, duration, .unit = "s", .dflt = 10, .min = 1e-3, .max = 1e6, .low = 1, \
                   .high = 60, .group = "Run", .label = "Run length",                                       \
                   .doc = "Simulated time with faults. Measurements end with it."),                         \
        DLAB_FIELD(dlab_trial_params, warmup, DLAB_SIMULATED, .dflt = 1, .low = 0, .high = 5,               \
                   .label = "Warm-up time", .doc = "Simulated time before measurements start."),            \
        DLAB_FIELD(                                                                                         \
            dlab_trial_params, heal_time, DLAB_SIMULATED, .dflt = 5, .low = 0, .high = 10,                  \
            .label = "Fault-free time at the end",                                                          \
            .doc =                                                                                          \
                "Simulated time without faults after duration, in which the protocol must make progress. "  \
                "It is checked, but not measured unless warmup takes all of duration. 0: no such phase."),  \
        DLAB_FIELD(dlab_trial_params, stop_on_violation, .dflt = 1,                                         \
                   .doc = "End the run at the first violation of an invariant."),                           \
        DLAB_FIELD(dlab_trial_params, check_history, .dflt = 1, .label = "History check",                   \
                   .doc = "Check whether the history that clients saw is linearizable."),                   \
        DLAB_END
const dlab_field dlab_trial_fields[] = { TRIAL_FIELDS(dlab_network_fields) };
const dlab_field dlab_store_trial_fields[] = { TRIAL_FIELDS(dlab_store_network_fields) };

const dlab_field dlab_trial_metric_fields[] = {
    DLAB_FIELD(dlab_trial_metrics, throughput, .unit = "1/s", .max = INFINITY,
               .doc = "Operations completed per second."),
    DLAB_FIELD(dlab_trial_metrics, latency, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "Time from when an operation is due to its reply, including retries."),
    DLAB_FIELD(dlab_trial_metrics, read_latency, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "Latency of reads."),
    DLAB_FIELD(dlab_trial_metrics, success_ratio, DLAB_MEASURED_SHARE, .label = "Successful operations",
               .doc =
                   "Fraction of the operations due in the measured time that were completed, however late."),
    DLAB_FIELD(dlab_trial_metrics, messages, DLAB_COUNTED, .label = "Messages sent",
               .doc = "Messages sent, including lost ones."),
    DLAB_FIELD(dlab_trial_metrics, bytes, .unit = "byte", .max = INFINITY, .label = "Data sent",
               .doc = "Bytes sent."),
    DLAB_FIELD(dlab_trial_metrics, is_linearizable, DLAB_VERDICT, .label = "Linearizable runs (%)",
               .doc = "1 if the history that clients saw was checked and is linearizable, otherwise 0."),
    DLAB_FIELD(dlab_trial_metrics, linearizable, DLAB_VERDICT, .label = "Linearizability verdict",
               .doc = "Whether the history of every run was checked and is linearizable."),
    DLAB_FIELD(dlab_trial_metrics, verdict_code, .choices = DLAB_NAMES(DLAB_VERDICTS),
               .label = "Verdict as a code",
               .doc = "The answer behind `linearizable`; unknown if the history was not checked, or was too "
                      "hard to check."),
    DLAB_FIELD(dlab_trial_metrics, stuck, .max = 1, .label = "Runs that stay stuck (%)",
               .doc = "1 if there was no progress within heal_time after all faults had ended. Clients that "
                      "wait for a long timeout get more time, and so do Raft and Paxos. It is no "
                      "violation if loss, slow links or overload are the cause."),
    DLAB_FIELD(dlab_trial_metrics, broken_at, .unit = "s", .max = INFINITY, .may_be_nan = true,
               .label = "Time of the first violation", .doc = "Time of the first violation."),
    DLAB_END,
};

int dlab_trial_check(const dlab_trial_params *p, int64_t servers, int64_t nodes, const dlab_pool *pool,
                     dlab_error *err)
{
    if (nodes > DLAB_NODES_MAX && nodes > servers)
        return dlab_fail(err, DLAB_ERANGE, "%lld servers and %lld clients are more than %d together",
                         (long long)servers, (long long)(nodes - servers), DLAB_NODES_MAX);
    if (p->rates.partition_rate > 0 && servers < 2)
        return dlab_fail(err, DLAB_EINVAL, "partition_rate = %g needs at least 2 servers, not %lld",
                         p->rates.partition_rate, (long long)servers);
    if (dlab_network_check(&p->network, (uint32_t)nodes, pool, err)) return err->code;
    dlab_sites sites;
    if (p->network.links.count > 0 && dlab_sites_read(&sites, &p->network, (uint32_t)servers, pool, err))
        return err->code;
    return dlab_faults_check_plan(p->faults, (uint32_t)servers, pool, err);
}

static bool measures_healing(const dlab_trial_params *p)
{
    return p->heal_time > 0 && p->warmup >= p->duration;
}

double dlab_trial_measured_until(const dlab_trial_params *p)
{
    return p->duration + (measures_healing(p) ? p->heal_time : 0);
}

static bool has_faults(const dlab_trial_params *p)
{
    const dlab_fault_rates *r = &p->rates;
    return p->faults.count > 0 || r->crash_rate + r->partition_rate + r->pause_rate > 0;
}

void dlab_warn_of_trial(const dlab_trial_params *p, const dlab_clients *clients, dlab_warnings *to)
{
    if (has_faults(p) && measures_healing(p))
        dlab_warn_about(
            to, DLAB_WARNING_WARMUP, "warmup",
            "warmup = %g s is not below duration = %g s: only heal_time is measured, in which there "
            "are no faults",
            p->warmup, p->duration);
    else if (clients != NULL) dlab_warn_of_clients(clients, p->warmup, p->duration, to);
}

bool dlab_trial_warn(const dlab_trial_params *p, char *text, size_t size)
{
    dlab_warning_pick first = { .text = { text, size, 0 } };
    dlab_warn_of_trial(p, NULL, &(dlab_warnings){ dlab_pick_warning, &first });
    return first.seen > 0;
}

/* --- Hooks: the model's own, and the clients' */

static int on_output(void *arg, dlab_world *w, uint32_t node, const dlab_output *o)
{
    dlab_trial *t = arg;
    if (t->on_output != NULL && t->on_output(t->arg, w, node, o)) return w->ctx->err.code;
    const bool says = t->clients != NULL && o->kind == DLAB_NOTE && node >= t->clients->servers;
    if (!says) return DLAB_OK;
    dlab_server_choice *choice = t->pool != NULL ? t->pool->choice : t->clients->choice;
    if (dlab_server_choice_has_begun(choice)) dlab_trial_clients_report(t, choice, node, o);
    return dlab_client_watch_note(&t->watch, w, node, o);
}

/* An open load has a hook of its own, so that a closed load does not pay for it. */
static int on_output_of_open_load(void *arg, dlab_world *w, uint32_t node, const dlab_output *o)
{
    dlab_trial *t = arg;
    if (on_output(t, w, node, o)) return w->ctx->err.code;
    const bool is_of_client = o->kind == DLAB_NOTE && node >= t->clients->servers;
    return is_of_client ? dlab_trial_clients_follow_load(t, node, o) : DLAB_OK;
}

static int pass_event(void *arg, dlab_world *w, const dlab_event *event)
{
    dlab_trial *t = arg;
    return t->on_event(t->arg, w, event);
}

/* --- Phases */

/* Returns 1 if the trial is over, 0 if `until` is reached, and a negative number after an error. */
static int run_until(dlab_trial *t, int64_t until)
{
    const bool stops = t->params->stop_on_violation || t->world.ctx->swarm != NULL;
    const dlab_world_stop stop = { stops, t->after, t->arg, t->world.after_when };
    const int end = dlab_world_steps(&t->world, until, stop);
    return end >= 0 && t->world.ctx->swarm != NULL && dlab_swarm_end_phase(&t->world) ? 1 : end;
}

/* End the measurement at `end` and write its metrics. The clients had a load until `busy_until`. */
static void measure_until(dlab_trial *t, int64_t end, int64_t busy_until)
{
    dlab_client_watch *x = &t->watch;
    dlab_world *w = &t->world;
    dlab_trial_metrics *m = t->metrics;
    x->until = end;
    const double measured = (double)(busy_until - x->from) * 1e-9;
    if (t->measured != NULL) t->measured(t->arg, w, end);
    if (m == NULL) return;
    m->throughput = measured > 0 ? (double)x->answered / measured : 0;
    m->messages = (int64_t)w->net.sent;
    m->bytes = (double)w->net.bytes;
}

/* `stopped` means that the run ended early. */
static void measure(dlab_trial *t, bool stopped)
{
    const int64_t end = stopped ? dlab_world_now(&t->world) : dlab_ns(dlab_trial_measured_until(t->params));
    measure_until(t, end, end);
}

/* The counters of a trial at the moment from which it must make progress. */
typedef struct demand {
    dlab_trial *trial;
    dlab_client_progress clients;
    uint64_t done, violations;
    bool has_begun; /* the counters have been taken */
    bool excused;   /* it was stuck only because of its links or its load */
} demand;

static bool breaks_progress(const demand *d, bool stuck)
{
    return stuck && !d->excused && dlab_promised_progress(d->trial).invariant >= 0;
}

static demand demand_now(dlab_trial *t)
{
    const dlab_world *w = &t->world;
    return (demand){ .trial = t,
                     .clients = dlab_client_watch_progress(&t->watch, w),
                     .done = t->done != NULL ? t->done(t->arg, w) : 0,
                     .violations = w->broken_count,
                     .has_begun = true };
}

static bool has_done_more(const demand *d, const dlab_world *w)
{
    return d->trial->done != NULL && d->trial->done(d->trial->arg, w) > d->done;
}

/* Is the trial stuck? It is if nothing was completed or violated since the counters in `d` were taken, and
 * its clients, if it has any, have waited in vain. */
static bool is_stuck(const demand *d, const dlab_world *w)
{
    const dlab_trial *t = d->trial;
    return w->broken_count == d->violations && !has_done_more(d, w) &&
           (t->clients == NULL || dlab_client_watch_in_vain(&t->watch, w, &d->clients));
}

static bool is_decided(void *arg, dlab_world *w)
{
    const demand *d = arg;
    return w->broken_count > d->violations || d->trial->watch.so_far.served > d->clients.served ||
           has_done_more(d, w);
}

/* How long to wait for progress: time for a client to end its think time and then try each server or give up.
 * That is doubled, because its first operation may have begun before the faults ended. */
static int64_t patience_ns(const dlab_trial *t)
{
    const dlab_client_rules *r = t->clients;
    double seconds = t->patience;
    if (r != NULL) {
        const double round = r->retry_ns > 0 ? (r->servers + 1) * dlab_seconds(r->retry_ns) : INFINITY;
        seconds += 2 * (dlab_seconds(r->think_ns) + fmin(round, dlab_seconds(r->give_up_ns)));
    }
    return dlab_ns(fmin(fmax(seconds, t->params->heal_time), PATIENCE_MAX));
}

/* Run until there is progress or a violation, or patience_ns has passed. */
static int await_progress(demand *d, bool *stuck)
{
    dlab_world *w = &d->trial->world;
    const int64_t until = d->clients.time + patience_ns(d->trial);
    d->violations = w->broken_count;
    if (until > dlab_world_now(w) &&
        dlab_world_steps(w, until, (dlab_world_stop){ .after = is_decided, .arg = d }) < 0)
        return -1;
    *stuck = is_stuck(d, w);
    return 0;
}

/* No protocol can guarantee progress if its messages are lost or late forever. So a stuck one gets another
 * try without the loss, the limits and the overload of its settings. */
static int try_in_good_conditions(demand *d)
{
    dlab_world *w = &d->trial->world;
    bool stuck = true;
    if (dlab_promised_progress(d->trial).invariant < 0) return 0;
    d->excused = dlab_world_backlog(w, dlab_world_now(w)).disk > dlab_trial_burst_time(d->trial->params);
    if (d->excused) return 0; /* the writes that wait for a disk cannot be hurried */
    const bool had_limits = dlab_world_lift_limits(w);
    if (!had_limits && dlab_net_is_ideal(&w->net) && !w->processes) return 0;
    if (dlab_net_make_ideal(&w->net)) return -1;
    for (uint32_t i = 0; i < w->net.nodes; i++) w->nodes[i].slow = 0;
    *d = demand_now(d->trial);
    if (await_progress(d, &stuck)) return -1;
    d->excused = !stuck;
    return 0;
}

/* Check liveness after heal_time: wait longer for slow timers, then apply the model's `shake` and require
 * progress again. */
static int probe(demand *d, bool *stuck)
{
    dlab_trial *t = d->trial;
    dlab_world *w = &t->world;
    if (*stuck && await_progress(d, stuck)) return -1;
    if (*stuck) return try_in_good_conditions(d);
    const bool nobody_asks = t->clients != NULL && t->clients->clients == 0;
    if (w->broken >= 0 || t->shake == NULL || nobody_asks) return 0;
    if (t->shake(t->arg, w)) return -1;
    *d = demand_now(t);
    if (await_progress(d, stuck) || (*stuck && try_in_good_conditions(d))) return -1;
    *stuck = *stuck && !d->excused; /* the user has not asked for this fault */
    return 0;
}

/* Run the probe without writing table rows, because the user has not asked for this time. It is traced in a
 * copy of the ring, which is kept only if it shows a violation. */
static int probe_without_output(demand *d, bool *stuck)
{
    dlab_trial *t = d->trial;
    dlab_world *w = &t->world;
    const uint64_t violations = w->broken_count;
    dlab_trial_muting muting;
    if (t->shake == NULL && !*stuck) return 0;
    if (dlab_trial_mute(t, &muting, 0)) return -1;
    t->watch.keeps_history = false;
    const int end = probe(d, stuck);
    t->watch.keeps_history = t->params->check_history;
    dlab_trial_unmute(t, &muting, w->broken_count > violations || breaks_progress(d, *stuck));
    return end;
}

/* End all faults and run for heal_time, in which there must be progress. Returns as run_until does. */
static int heal(dlab_trial *t, demand *d, bool *stuck)
{
    const dlab_trial_params *p = t->params;
    dlab_world *w = &t->world;
    if (w->scheduler.now < dlab_ns(p->duration))
        w->scheduler.now = dlab_ns(p->duration); /* not the last event */
    if ((t->heal != NULL && t->heal(t->arg, w)) || dlab_faults_heal(&w->faults)) return -1;
    /* Following, or the model's hook, may have prolonged the faults. */
    const int64_t start = dlab_world_now(w) > dlab_ns(p->duration) ? dlab_world_now(w) : dlab_ns(p->duration);
    if (dlab_recording(w->ctx) && p->heal_time > 0)
        dlab_scene_state(w->ctx->scene, start, DLAB_NOBODY, "healing=1");
    *d = demand_now(t);
    const int end = run_until(t, start + dlab_ns(p->heal_time));
    *stuck = end == 0 && p->heal_time > 0 && w->broken < 0 && is_stuck(d, w);
    return end;
}

/* Run the phases after `duration`. Faults are not lifted for the sake of open requests, so under faults these
 * are followed first. Otherwise they mostly end within heal_time. Returns as run_until does. */
static int follow_and_heal(demand *d, dlab_trial_muting *muting, bool *stuck)
{
    dlab_trial *t = d->trial;
    const dlab_trial_params *p = t->params;
    const bool follows_first =
        !measures_healing(p) && (p->heal_time == 0 || t->heals_last || dlab_trial_is_disturbed(t));
    int end = follows_first ? dlab_trial_follow_requests(t, muting) : 0;
    const bool heals = end == 0 && t->world.broken < 0 && (p->heal_time > 0 || t->lacking != NULL);
    if (heals && p->heal_time == 0 && !muting->is_on && dlab_trial_mute_following(t, muting)) return -1;
    if (heals) end = heal(t, d, stuck);
    if (end >= 0 && measures_healing(p)) measure(t, end != 0 || !heals);
    if (end == 0 && !follows_first) end = dlab_trial_follow_requests(t, muting);
    return end == 0 && heals ? dlab_trial_follow_copies(t, muting) : end;
}

static int break_invariant(dlab_trial *t, dlab_named_invariant promise)
{
    dlab_error *err = &t->world.ctx->err;
    if (promise.invariant >= 0 && dlab_named_invariant_confirm(t->core, promise, err) == DLAB_OK)
        dlab_world_break(&t->world, (unsigned)promise.invariant);
    return err->code;
}

static int check_history(dlab_trial *t)
{
    int32_t verdict = DLAB_VERDICT_UNKNOWN;
    if (t->clients != NULL && dlab_client_watch_judge(&t->watch, &t->world, &verdict)) return -1;
    if (verdict == DLAB_VERDICT_NO && break_invariant(t, dlab_promised_linearizable(t))) return -1;
    if (t->metrics != NULL) {
        t->metrics->verdict_code = verdict;
        t->metrics->linearizable = verdict == DLAB_VERDICT_YES;
        t->metrics->is_linearizable =
            (dlab_ratio){ verdict == DLAB_VERDICT_YES, verdict != DLAB_VERDICT_UNKNOWN };
    }
    return 0;
}

static void count_violations(dlab_trial *t)
{
    const dlab_world *w = &t->world;
    if (t->violations != NULL)
        *t->violations = (dlab_violations){ .violations = (int64_t)w->broken_count, .broken = w->broken + 1 };
}

static void conclude(const demand *d, bool stuck)
{
    dlab_trial *t = d->trial;
    dlab_world *w = &t->world;
    if (breaks_progress(d, stuck)) (void)break_invariant(t, dlab_promised_progress(t));
    count_violations(t);
    if (t->metrics == NULL) return;
    const dlab_client_watch *x = &t->watch;
    t->metrics->success_ratio = (dlab_ratio){ (double)x->succeeded, (double)(x->succeeded + x->given_up) };
    t->metrics->stuck = stuck && dlab_trial_sees_progress(t);
    t->metrics->broken_at = w->broken >= 0 ? (double)w->broken_time * 1e-9 : NAN;
}

/* --- Opening, running and closing */

static int open_monitor(dlab_trial *t, dlab_ctx *ctx)
{
    dlab_client_watch *x = &t->watch;
    x->rules = t->clients;
    x->table = HISTORY_TABLE;
    x->keeps_history = t->params->check_history;
    x->from = ctx->port != NULL ? DLAB_NEVER : dlab_ns(t->params->warmup);
    if (t->metrics != NULL) {
        x->latency = &t->metrics->latency;
        x->read_latency = &t->metrics->read_latency;
    }
    return dlab_client_watch_open(x, ctx);
}

static __attribute__((noinline)) int open_trial(dlab_trial *t, dlab_ctx *ctx)
{
    const dlab_trial_params *p = t->params;
    dlab_fault_row rows[DLAB_FAULT_RATES + DLAB_TRIAL_PLANNED_MAX];
    size_t count = dlab_fault_rate_rows(&p->rates, rows);
    const bool is_open = t->clients != NULL && t->clients->open_rate > 0 && ctx->port == NULL;
    for (size_t i = 0; i < t->planned_count; i++) rows[count++] = t->planned[i];
    if (t->clients != NULL && open_monitor(t, ctx)) return ctx->err.code;
    t->setup = (dlab_world_setup){ .core = t->core,
                                   .network = &p->network,
                                   .clocks = &p->clocks,
                                   .disks = t->disks,
                                   .faults = p->faults,
                                   .more_faults = rows,
                                   .more_fault_count = count,
                                   .fault_nodes = t->servers,
                                   .leases = t->leases,
                                   .beside = t->beside,
                                   .processing = t->processing,
                                   .services = t->services,
                                   .costs = t->costs,
                                   .check = true,
                                   .trace_table = TRACE_TABLE,
                                   .arg = t,
                                   .on_output = is_open ? on_output_of_open_load : on_output,
                                   .on_event = t->on_event != NULL ? pass_event : NULL,
                                   .parks_timers = t->parks_timers,
                                   .sparse_links = t->sparse_links };
    if (t->feeds_watch) {
        t->setup.arg = t->arg;
        t->setup.on_output = t->on_output;
        t->setup.on_event = t->on_event;
    }
    if (ctx->swarm != NULL) dlab_swarm_begin_trial(ctx->swarm);
    const int code = dlab_world_open(&t->world, &t->setup, ctx);
    t->setup.more_faults = NULL; /* the world has copied them */
    t->setup.more_fault_count = 0;
    if (code != DLAB_OK) return code;
    if (dlab_trial_clients_begin_choice(t)) return ctx->err.code;
    return is_open ? dlab_trial_clients_begin_load(t) : DLAB_OK;
}

static int run_as_component(dlab_trial *t, const dlab_trial_series *series, dlab_ctx *ctx)
{
    dlab_world *w = &t->world;
    int64_t busy_until = 0;
    if (open_trial(t, ctx)) return ctx->err.code;
    if (t->component.measure_from != NULL) t->component.measure_from(t->arg, w, DLAB_NEVER);
    if ((t->begin != NULL && t->begin(t->arg, w)) || dlab_trial_serve(t, series, &busy_until))
        return ctx->err.code;
    measure_until(t, dlab_world_now(w), busy_until);
    if (check_history(t) < 0) return ctx->err.code;
    conclude(&(demand){ .trial = t }, false);
    return DLAB_OK;
}

static __attribute__((noinline)) int run_alone(dlab_trial *t, const dlab_trial_series *series, dlab_ctx *ctx)
{
    const dlab_trial_params *p = t->params;
    demand d = { .trial = t };
    bool stuck = false;
    if (open_trial(t, ctx) || (t->begin != NULL && t->begin(t->arg, &t->world))) return ctx->err.code;
    const bool reads = series != NULL && dlab_wants(ctx, series->table);
    int end = reads ? dlab_trial_series_steps(t, series) : run_until(t, dlab_ns(p->duration));
    if (end < 0) return ctx->err.code;
    dlab_trial_account_for_overload(t);

    if (end != 0 || !measures_healing(p)) measure(t, end != 0);

    dlab_trial_muting muting = { .is_on = false };
    const uint64_t violations = t->world.broken_count;
    if (end == 0) end = follow_and_heal(&d, &muting, &stuck);
    const bool has_healed = end == 0 && d.has_begun && p->heal_time > 0;
    const bool has_failed =
        end < 0 || check_history(t) < 0 || (has_healed && probe_without_output(&d, &stuck) < 0);
    const bool shows_violation = violations == 0 && (t->world.broken_count > 0 || breaks_progress(&d, stuck));
    dlab_trial_unmute(t, &muting, shows_violation);
    if (!has_failed) conclude(&d, stuck);
    return ctx->err.code;
}

int dlab_trial_run(dlab_trial *t, dlab_ctx *ctx) { return dlab_trial_run_with(t, NULL, ctx); }

/* A host may nest many components on one stack, so nothing with a large frame is inlined here. */
int dlab_trial_run_with(dlab_trial *t, const dlab_trial_series *series, dlab_ctx *ctx)
{
    if (dlab_trial_check_members(t, ctx)) return ctx->err.code;
    return ctx->port != NULL ? run_as_component(t, series, ctx) : run_alone(t, series, ctx);
}

/* A run whose clients asked and were never served has checked nothing. */
static void report_to_swarm(dlab_trial *t)
{
    const dlab_client_watch *watch = &t->watch;
    const bool has_asked = watch->so_far.abandoned > 0 || watch->waiting > 0;
    if (has_asked && watch->so_far.served == 0 && watch->answered == 0)
        dlab_swarm_set_verdict(t->world.ctx->swarm, DLAB_SWARM_UNDECIDED, NULL);
    dlab_swarm_check_world(&t->world, dlab_promised_linearizable(t).invariant);
}

int dlab_trial_close(dlab_trial *t, int code)
{
    if (code == DLAB_OK) count_violations(t); /* a model may have checked more since the run */
    if (t->world.ctx != NULL) {
        if (code == DLAB_OK) dlab_trial_warn_unchecked(t, t->world.ctx);
        if (code == DLAB_OK && t->world.ctx->swarm != NULL) report_to_swarm(t);
        if (code == DLAB_OK) code = dlab_world_finish(&t->world);
        dlab_world_close(&t->world);
    }
    dlab_client_watch_close(&t->watch);
    return code;
}
