/* See trial.h. */
#include <distlab/trial.h>

#include "sim/world_inner.h"

enum { TRACE_TABLE, HISTORY_TABLE };

const dlab_field dlab_trial_fields[] = {
    DLAB_GROUP(dlab_trial_params, network, dlab_network_fields, .group = "Network"),
    DLAB_GROUP(dlab_trial_params, clocks, dlab_clock_fields, .group = "Clocks"),
    DLAB_GROUP(dlab_trial_params, rates, dlab_fault_rate_fields),
    DLAB_FIELD(dlab_trial_params, faults, DLAB_FAULTS_FIELD),
    DLAB_FIELD(dlab_trial_params, duration, .unit = "s", .dflt = 10, .min = 1e-3, .max = 1e6, .low = 1,
               .high = 60, .group = "Run", .doc = "Simulated time with faults."),
    DLAB_FIELD(dlab_trial_params, warmup, DLAB_SIMULATED, .dflt = 1, .low = 0, .high = 5,
               .doc = "Simulated time before measurements start."),
    DLAB_FIELD(dlab_trial_params, heal_time, DLAB_SIMULATED, .dflt = 5, .low = 0, .high = 10,
               .doc =
                   "Simulated time without faults after duration, in which the protocol must make progress. "
                   "0: no such phase."),
    DLAB_FIELD(dlab_trial_params, stop_on_violation, .dflt = 1,
               .doc = "End the run at the first violation of an invariant."),
    DLAB_FIELD(dlab_trial_params, check_history, .dflt = 1,
               .doc = "Check whether the history that clients saw is linearizable."),
    DLAB_END,
};

const dlab_field dlab_trial_metric_fields[] = {
    DLAB_FIELD(dlab_trial_metrics, throughput, .unit = "1/s", .max = INFINITY,
               .doc = "Operations completed per second."),
    DLAB_FIELD(dlab_trial_metrics, latency, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "Time from the start of an operation to its reply, including retries."),
    DLAB_FIELD(dlab_trial_metrics, read_latency, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "Latency of reads."),
    DLAB_FIELD(dlab_trial_metrics, success_ratio, DLAB_MEASURED_SHARE,
               .doc = "Fraction of operations that were completed."),
    DLAB_FIELD(dlab_trial_metrics, messages, DLAB_COUNTED, .doc = "Messages sent, including lost ones."),
    DLAB_FIELD(dlab_trial_metrics, bytes, .unit = "byte", .max = INFINITY, .doc = "Bytes sent."),
    DLAB_FIELD(dlab_trial_metrics, is_linearizable, DLAB_MEASURED_SHARE,
               .doc = "1 if the history that clients saw is linearizable, 0 if not; NaN if it was not "
                      "checked, or was too hard to check."),
    DLAB_FIELD(dlab_trial_metrics, linearizable, .choices = DLAB_NAMES(DLAB_VERDICTS),
               .doc = "The verdict of `is_linearizable` as a code: 0 yes, 1 no, 2 unknown."),
    DLAB_FIELD(dlab_trial_metrics, stuck, .max = 1,
               .doc = "1 if there was no progress within heal_time after all faults had ended."),
    DLAB_FIELD(dlab_trial_metrics, broken_at, .unit = "s", .max = INFINITY, .may_be_nan = true,
               .doc = "Time of the first violation."),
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
    return dlab_faults_check_plan(p->faults, (uint32_t)servers, pool, err);
}

/* --- What the settings allow */

bool dlab_trial_has_crashes(const dlab_trial_params *p, const dlab_pool *pool)
{
    return p->rates.crash_rate > 0 || dlab_faults_has(p->faults, pool, 1u << DLAB_FAULT_CRASH);
}

bool dlab_trial_keeps_disks(const dlab_trial_params *p, const dlab_disks *disks, const dlab_pool *pool)
{
    const bool lost = (p->rates.crash_rate > 0 && p->rates.crash_disk == DLAB_KEEP_NOTHING) ||
                      dlab_faults_lose_disks(p->faults, pool);
    const bool honest =
        disks == NULL || (disks->fsync_lie == 0 && disks->misdirect == 0 && disks->crash_corrupt == 0 &&
                          !dlab_faults_has(p->faults, pool, 1u << DLAB_FAULT_DISK_ROT));
    return honest && !lost;
}

bool dlab_trial_is_quiet(const dlab_trial_params *p)
{
    const dlab_network *n = &p->network;
    const dlab_fault_rates *r = &p->rates;
    return p->faults.count == 0 && r->crash_rate + r->partition_rate + r->pause_rate == 0 && n->loss == 0 &&
           n->duplicate == 0 && n->reorder == 0 && n->corrupt == 0 && n->links.count == 0 &&
           isinf(n->bandwidth);
}

bool dlab_trial_knows_time(const dlab_trial_params *p, const dlab_pool *pool)
{
    const uint32_t odd = 1u << DLAB_FAULT_PAUSE | 1u << DLAB_FAULT_CLOCK_JUMP | 1u << DLAB_FAULT_CLOCK_DRIFT;
    return dlab_clocks_agree(&p->clocks) && p->rates.pause_rate == 0 &&
           !dlab_faults_has(p->faults, pool, odd);
}

/* --- Hooks: the model's own, and the clients' */

static int hear(void *arg, dlab_world *w, uint32_t node, const dlab_output *o)
{
    dlab_trial *t = arg;
    if (t->on_output != NULL && t->on_output(t->arg, w, node, o)) return w->ctx->err.code;
    const bool says = t->clients != NULL && o->kind == DLAB_NOTE && node >= t->clients->servers;
    return says ? dlab_client_watch_note(&t->watch, w, node, o) : DLAB_OK;
}

static int pass_event(void *arg, dlab_world *w, const dlab_event *event)
{
    dlab_trial *t = arg;
    return t->on_event(t->arg, w, event);
}

/* --- Phases */

/* 1: the trial is over, 0: `until` is reached, < 0: an error. */
static int run_until(dlab_trial *t, int64_t until)
{
    const dlab_world_stop stop = { t->params->stop_on_violation, t->after, t->arg };
    return dlab_world_steps(&t->world, until, stop);
}

/* Time goes on to `until`: does anybody wait in vain? */
static int demand(dlab_trial *t, int64_t until, bool *stuck)
{
    dlab_world *w = &t->world;
    const dlab_client_progress before = dlab_client_watch_progress(&t->watch, w);
    const uint64_t done = t->done != NULL ? t->done(t->arg, w) : 0;
    const int end = run_until(t, until);
    if (end < 0) return end;
    *stuck = w->broken < 0 && (t->clients == NULL || dlab_client_watch_in_vain(&t->watch, w, &before)) &&
             (t->done == NULL || t->done(t->arg, w) <= done);
    return end;
}

/* Liveness: all faults end, and there must be progress; after a shock in the middle, again. */
static int heal(dlab_trial *t, bool *stuck)
{
    const dlab_trial_params *p = t->params;
    dlab_world *w = &t->world;
    const int64_t end = dlab_ns(p->duration) + dlab_ns(p->heal_time);
    if (p->heal_time <= 0 || w->broken >= 0) return 0;
    if ((t->heal != NULL && t->heal(t->arg, w)) || dlab_faults_heal(&w->faults)) return -1;
    if (t->shake != NULL) {
        const int half = demand(t, dlab_ns(p->duration + p->heal_time / 2), stuck);
        if (half < 0 || *stuck || w->broken >= 0) return half;
        if (t->shake(t->arg, w)) return -1;
    }
    return demand(t, end, stuck);
}

static int judge(dlab_trial *t, bool stuck)
{
    int32_t verdict = DLAB_VERDICT_UNKNOWN;
    if (t->clients != NULL && dlab_client_watch_judge(&t->watch, &t->world, &verdict)) return -1;
    if (verdict == DLAB_VERDICT_NO && t->linearizable >= 0)
        dlab_world_break(&t->world, (unsigned)t->linearizable);
    if (stuck && t->progress >= 0) dlab_world_break(&t->world, (unsigned)t->progress);
    if (t->metrics != NULL) {
        t->metrics->linearizable = verdict;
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

static void measure(dlab_trial *t, bool stuck)
{
    const dlab_client_watch *x = &t->watch;
    const dlab_world *w = &t->world;
    dlab_trial_metrics *m = t->metrics;
    const double measured = (double)(dlab_world_now(w) - x->from) * 1e-9;
    count_violations(t);
    if (m == NULL) return;
    m->throughput = measured > 0 ? (double)x->answered / measured : 0;
    m->success_ratio = (dlab_ratio){ (double)x->answered, (double)(x->answered + x->given_up) };
    m->messages = (int64_t)w->net.sent;
    m->bytes = (double)w->net.bytes;
    m->stuck = stuck;
    m->broken_at = w->broken >= 0 ? (double)w->broken_time * 1e-9 : NAN;
}

/* --- */

static int open_watch(dlab_trial *t, dlab_ctx *ctx)
{
    dlab_client_watch *x = &t->watch;
    x->rules = t->clients;
    x->table = HISTORY_TABLE;
    x->keeps_history = t->params->check_history;
    x->from = dlab_ns(t->params->warmup);
    if (t->metrics != NULL) {
        x->latency = &t->metrics->latency;
        x->read_latency = &t->metrics->read_latency;
    }
    return dlab_client_watch_open(x, ctx);
}

static int open_trial(dlab_trial *t, dlab_ctx *ctx)
{
    const dlab_trial_params *p = t->params;
    dlab_fault_row rows[DLAB_FAULT_RATES + DLAB_TRIAL_PLANNED_MAX];
    size_t count = dlab_fault_rate_rows(&p->rates, rows);
    for (size_t i = 0; i < t->planned_count; i++) rows[count++] = t->planned[i];
    if (t->clients != NULL && open_watch(t, ctx)) return ctx->err.code;
    t->setup = (dlab_world_setup){ .core = t->core,
                                   .network = &p->network,
                                   .clocks = &p->clocks,
                                   .disks = t->disks,
                                   .faults = p->faults,
                                   .more_faults = rows,
                                   .more_fault_count = count,
                                   .fault_nodes = t->servers,
                                   .beside = t->beside,
                                   .processing = t->processing,
                                   .check = true,
                                   .trace_table = TRACE_TABLE,
                                   .arg = t,
                                   .on_output = hear,
                                   .on_event = t->on_event != NULL ? pass_event : NULL,
                                   .parks_timers = t->parks_timers };
    const int code = dlab_world_open(&t->world, &t->setup, ctx);
    t->setup.more_faults = NULL; /* the world has copied them */
    t->setup.more_fault_count = 0;
    return code;
}

int dlab_trial_run(dlab_trial *t, dlab_ctx *ctx)
{
    bool stuck = false;
    if (open_trial(t, ctx) || (t->begin != NULL && t->begin(t->arg, &t->world))) return ctx->err.code;
    int end = run_until(t, dlab_ns(t->params->duration));
    if (end == 0) end = heal(t, &stuck);
    if (end < 0 || judge(t, stuck) < 0) return ctx->err.code;
    measure(t, stuck);
    return DLAB_OK;
}

int dlab_trial_close(dlab_trial *t, int code)
{
    if (code == DLAB_OK) count_violations(t); /* a model may have judged more since the run */
    if (t->world.ctx != NULL) {
        if (code == DLAB_OK) code = dlab_world_finish(&t->world);
        dlab_world_close(&t->world);
    }
    dlab_client_watch_close(&t->watch);
    return code;
}
