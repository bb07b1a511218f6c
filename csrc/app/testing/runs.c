/* See test.h. Many runs of the nodes in the world, as trials of a model that is made here.
 *
 * A bug often needs one kind of fault to be frequent, and another kind can mask it (Groce et al., "Swarm
 * Testing", ISSTA 2012). So the runs take turns among several mixes of faults. */
#include "app/testing/runner.h"

#include <inttypes.h>
#include <stdlib.h>

#include "app/study.h"
#include "app/testing/conclusion.h"
#include "engine/containers/text.h"

#define BASE_SETTINGS "clients=3, keys=2, op_timeout=500ms"
#define CLOSED_LOAD "client_pace=30"
static const char *const fault_mixes[] = {
    "delay=exponential(5ms), loss=0.02, duplicate=0.02, crash_rate=0.3, partition_rate=0.5, pause_rate=0.2",
    "delay=exponential(30ms), crash_rate=5, restart=exponential(10ms)",
    "delay=exponential(5ms), partition_rate=2, crash_rate=0.1",
    ("delay=lognormal(median=10ms, p99=300ms), loss=0.15, duplicate=0.1, crash_rate=1, "
     "restart=exponential(100ms)"),
};
enum { MIXES = sizeof fault_mixes / sizeof fault_mixes[0] };
enum { BATCH = 10000, REPEATED_EVERY = 16, CAUSES_TOLD = 4 };

static const dlab_field run_fields[] = {
    DLAB_FIELD(run_settings, runs, .dflt = 1000, .min = 1, .max = 1e9, .doc = "Number of runs."),
    DLAB_FIELD(run_settings, seed, .dflt = 1, .min = 0, .max = 9e15, .doc = "Root of all randomness."),
    DLAB_FIELD(run_settings, duration, .unit = "s", .dflt = 5, .min = 1e-3, .max = 1e6,
               .doc = "Time with faults."),
    DLAB_FIELD(run_settings, heal_time, .unit = "s", .dflt = 3, .min = 1e-3, .max = 1e6,
               .doc = "Time without faults at the end."),
    DLAB_FIELD(run_settings, drift, .unit = "ppm", .min = 0, .max = DLAB_DRIFT_MAX,
               .doc = "Largest error of the rate of a clock."),
    DLAB_GROUP(run_settings, network, dlab_network_fields),
    DLAB_GROUP(run_settings, rates, dlab_fault_rate_fields),
    DLAB_FIELD(run_settings, sector, SECTOR_FIELD, .when = "crash_disk = torn or faults"),
    DLAB_FIELD(run_settings, faults, DLAB_FAULTS_FIELD),
    DLAB_GROUP(run_settings, clients, dlab_client_fields),
    DLAB_END,
};

typedef struct run_metrics {
    int64_t steps;
} run_metrics;
static const dlab_field run_metric_fields[] = {
    DLAB_FIELD(run_metrics, steps, .max = INFINITY, .doc = "Steps of the nodes."),
    DLAB_END,
};

static int check_run_settings(const void *params, const dlab_pool *pool, dlab_error *err)
{
    const run_settings *p = params;
    const dlab_fault_row *rows = p->faults.count > 0 ? pool->tables[p->faults.table].rows : NULL;
    bool keeps_more = p->rates.crash_disk > DLAB_KEEP_TORN;
    for (uint32_t k = 0; k < p->faults.count; k++)
        keeps_more = keeps_more || rows[p->faults.first + k].disk > DLAB_KEEP_TORN;
    if (keeps_more)
        return dlab_fail(err, DLAB_EINVAL, "after a crash the disk of a node is `kept`, `lost` or `torn`");
    if (dlab_faults_has(p->faults, pool,
                        1u << DLAB_FAULT_CLOCK_JUMP | 1u << DLAB_FAULT_SLOW | DLAB_FAULTS_OF_DISKS))
        return dlab_fail(err, DLAB_EINVAL, "faults: these nodes have no slow, clock_jump or disk_* faults");
    if (p->network.reorder > 0 && p->network.ordering == DLAB_ORDERING_FIFO)
        return dlab_fail(err, DLAB_EINVAL, "reorder contradicts ordering=fifo");
    if (!p->network.checksum)
        return dlab_fail(err, DLAB_EINVAL,
                         "checksum must be true: damaged messages are lost, and never arrive");
    if (p->clients.clients < 1 || p->clients.clients > DLAB_TEST_CLIENTS_MAX ||
        p->clients.keys > DLAB_TEST_KEYS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "a test has 1 to %d clients and at most %d keys",
                         DLAB_TEST_CLIENTS_MAX, DLAB_TEST_KEYS_MAX);
    return DLAB_OK;
}

/* --- Runs */

static void note_failure(runner *r)
{
    const dlab_tester *t = r->t;
    failure_cause *cause = r->causes;
    while (cause < r->causes + r->cause_count && cause->violation.kind != t->violation.kind) cause++;
    r->t->result.failures++;
    if (cause == r->causes + CAUSES_MAX) return;
    if (cause == r->causes + r->cause_count) r->cause_count++;
    size_t at = cause->count < CANDIDATES ? (size_t)cause->count : CANDIDATES;
    for (; at > 0 && cause->shortest[at - 1].steps > t->steps; at--)
        if (at < CANDIDATES) cause->shortest[at] = cause->shortest[at - 1];
    if (at < CANDIDATES) cause->shortest[at] = (failed_run){ r->number, t->steps };
    if (at == 0) cause->violation = t->violation;
    cause->at_end = r->at_end;
    cause->count++;
}

static int refuse_difference(dlab_tester *t, uint64_t number)
{
    return dlab_fail(
        &t->err, DLAB_EINVAL,
        "run %" PRIu64 " went differently when it was repeated with the same seed. " OUTSIDE_STATE, number);
}

static int run_row(const void *params, void *metrics, dlab_ctx *ctx)
{
    runner *r = (runner *)(uintptr_t)ctx->model;
    dlab_tester *t = r->t;
    if (dlab_tester_simulate(r, params, ctx)) return ctx->err.code;
    ((run_metrics *)metrics)->steps = (int64_t)t->steps;
    if (!r->counts) return DLAB_OK;
    const uint64_t behaviour = t->behaviour, content = t->content, crashes = t->crashes,
                   facts = t->facts_seen;
    t->result.runs++;
    r->steps += t->steps;
    if (t->violation.kind != 0) note_failure(r);
    if (r->number / MIXES % REPEATED_EVERY == 0) {
        r->counts = false;
        ctx->steps = 0;
        if (dlab_tester_simulate(r, params, ctx)) return ctx->err.code;
        if (t->behaviour != behaviour)
            return dlab_fail(&ctx->err, refuse_difference(t, r->number), "differs");
        r->counts = true;
        r->content_differs += t->content != content;
        t->crashes = crashes;
        t->facts_seen = facts;
    }
    r->number += MIXES;
    return DLAB_OK;
}

/* Make `count` runs with the same mix, from the run `number` on. */
static int make_runs(runner *r, uint64_t number, uint64_t count)
{
    dlab_tester *t = r->t;
    char warning[DLAB_ERROR_TEXT];
    dlab_study study = { .model = &r->model,
                         .reps = count,
                         .first_rep = number / MIXES,
                         .seed = (uint64_t)r->given.seed * MIXES + number % MIXES,
                         .sweep = { .threads = 1, .steps_max = EVENTS_MAX } };
    /* The mixes decide which faults exist, and a setting of the test need not apply in each of them. */
    if (dlab_study_open(&study) != NULL) study.plan->is_exact = study.plan->keeps_lengths = true;
    dlab_study_set_all(&study, fault_mixes[number % MIXES]);
    dlab_study_set_all(&study, BASE_SETTINGS);
    if (r->given.clients.client_rate <= 0) dlab_study_set_all(&study, CLOSED_LOAD);
    if (t->test.nodes == 1) dlab_study_set_all(&study, "partition_rate=0");
    if (r->given.network.ordering == DLAB_ORDERING_FIFO) dlab_study_set_all(&study, "loss=0, duplicate=0");
    dlab_study_set_all(&study, r->text);
    r->number = number;
    if (dlab_study_run(&study)) (void)dlab_fail(&t->err, study.err.code, "%s", study.err.text);
    /* The first mix has every fault and sets nothing that depends on another setting. */
    const bool warns = r->counts && number == 0 && t->err.code == DLAB_OK;
    for (size_t k = 0; warns && dlab_study_nth_warning(&study, 0, k, warning, sizeof warning); k++)
        dlab_tester_print(t, "%s: warning: %s\n", t->test.name, warning);
    dlab_study_close(&study);
    return t->err.code;
}

int dlab_tester_open_runner(runner *r, dlab_tester *t, const char *text)
{
    dlab_tables tables = { .memory.budget = 0 };
    *r = (runner){ .model = { .abi = DLAB_ABI,
                              .name = "test.runs",
                              .params = run_fields,
                              .metrics = run_metric_fields,
                              .params_size = sizeof(run_settings),
                              .metrics_size = sizeof(run_metrics),
                              .check = check_run_settings,
                              .run = run_row },
                   .t = t,
                   .text = text };
    if (dlab_params_default(&r->model, &r->given, &t->err)) return t->err.code;
    const dlab_clients none = {
        .clients = -1, .keys = -1, .client_pace = -1, .read_fraction = -1, .op_timeout = -1, .client_rate = -1
    };
    r->given.clients = none;
    (void)dlab_set_all(&r->model, &r->given, text, &tables, &t->err);
    dlab_tables_free(&tables);
    if (t->test.request == NULL && memcmp(&r->given.clients, &none, sizeof none) != 0)
        return dlab_fail(&t->err, DLAB_EINVAL,
                         "the settings are about clients, but the test has no .request");
    return t->err.code;
}

/* --- Failures */

/* Make a run again, and keep its steps if there is a schedule for them. */
static int repeat_run(runner *r, uint64_t number, test_schedule *schedule)
{
    r->counts = false;
    r->t->record = schedule;
    (void)make_runs(r, number, 1);
    r->t->record = NULL;
    return r->t->err.code;
}

static void find_short_schedule(runner *r, failure_cause *cause)
{
    dlab_tester *t = r->t;
    for (size_t k = 0; k < cause->count && k < CANDIDATES; k++) {
        test_schedule found = { .steps.count = 0 };
        if (repeat_run(r, cause->shortest[k].number, &found) == DLAB_OK &&
            t->violation.kind != cause->violation.kind)
            (void)refuse_difference(t, cause->shortest[k].number);
        if (t->err.code == DLAB_OK && dlab_tester_shrink(t, &found, cause->violation.kind) &&
            (!cause->has_schedule || found.steps.count < cause->length)) {
            const test_schedule longer = cause->schedule;
            cause->schedule = found;
            cause->has_schedule = true;
            cause->length = found.steps.count;
            cause->key = t->key;
            found = longer;
        }
        dlab_tester_free_schedule(t, &found);
    }
}

/* Without its messages any protocol makes no progress, so only the time of the faults can be shortened. */
static void find_short_run(runner *r, failure_cause *cause)
{
    dlab_tester *t = r->t;
    uint64_t best = cause->shortest[0].number;
    cause->length = UINT64_MAX;
    for (size_t k = 0; k < cause->count && k < CANDIDATES && t->err.code == DLAB_OK; k++)
        for (uint64_t ms = 10; t->err.code == DLAB_OK; ms += ms / 2) {
            const bool is_whole = !cause->at_end || (double)ms / 1000 >= r->given.duration;
            r->duration = is_whole ? 0 : (double)ms / 1000;
            const bool fails = repeat_run(r, cause->shortest[k].number, NULL) == DLAB_OK &&
                               t->violation.kind == cause->violation.kind;
            const uint64_t steps = cause->at_end ? r->steps_with_faults + STEPS_AFTER_FAULTS : t->steps;
            if (fails && steps < cause->length) {
                best = cause->shortest[k].number;
                cause->length = steps;
                cause->duration = r->duration;
            }
            if (is_whole && !fails && t->err.code == DLAB_OK)
                (void)refuse_difference(t, cause->shortest[k].number);
            if (fails || is_whole) break;
        }
    cause->shortest[0].number = best;
    r->duration = 0;
}

/* A whole run is replayed from "run.NUMBER.MS.SETTINGS", where MS is its duration, or 0. */
static void write_run_replay(const runner *r, const failure_cause *cause)
{
    (void)snprintf(r->t->result.replay, sizeof r->t->result.replay, "%s:run.%" PRIu64 ".%.0f.%s",
                   r->t->test.name, cause->shortest[0].number, cause->duration * 1000, r->text);
}

static void tell_run(runner *r, uint64_t number, double duration, uint64_t until)
{
    r->duration = duration;
    dlab_tester_begin_telling(r->t, until);
    (void)repeat_run(r, number, NULL);
    dlab_tester_end_telling(r->t);
    r->duration = 0;
}

static void tell_cause(runner *r, const failure_cause *cause)
{
    dlab_tester *t = r->t;
    if (cause->has_schedule) {
        t->key = cause->key;
        dlab_tester_tell_shortened(t, &cause->schedule);
        if (t->violation.kind != cause->violation.kind) (void)refuse_difference(t, cause->shortest[0].number);
    } else {
        dlab_tester_print(t, "\nThe shortest run that was found%s.\n",
                          cause->at_end ? ", until a little after the end of its faults" : "");
        tell_run(r, cause->shortest[0].number, cause->duration, cause->length);
    }
    if (!cause->has_schedule || !dlab_tester_write_replay(t, &cause->schedule)) write_run_replay(r, cause);
    dlab_tester_print_replay(t);
}

static int by_count(const void *a, const void *b)
{
    const failure_cause *x = a, *y = b;
    if (x->at_end != y->at_end) return x->at_end ? 1 : -1;
    return x->count != y->count                            ? (x->count < y->count ? 1 : -1)
           : x->shortest[0].number < y->shortest[0].number ? -1
                                                           : 1;
}

/* The result and the scene are those of the first cause. */
static void report_failures(runner *r)
{
    dlab_tester *t = r->t;
    dlab_test_result first = t->result;
    qsort(r->causes, r->cause_count, sizeof *r->causes, by_count);
    dlab_tester_print(t, "%s: Broken: a violation in %" PRIu64 " of %" PRIu64 " runs\n", t->test.name,
                      t->result.failures, t->result.runs);
    for (const failure_cause *cause = r->causes; cause < r->causes + r->cause_count; cause++)
        dlab_tester_print(t, "%8" PRIu64 " such as: %s\n", cause->count, cause->violation.text);
    for (size_t k = 0; k < r->cause_count && k < CAUSES_TOLD && t->err.code == DLAB_OK; k++) {
        failure_cause *cause = &r->causes[k];
        if (!cause->at_end) find_short_schedule(r, cause);
        if (!cause->has_schedule) find_short_run(r, cause);
        if (t->err.code == DLAB_OK) tell_cause(r, cause);
        dlab_tester_free_schedule(t, &cause->schedule);
        if (k == 0) first = t->result;
        t->test.scene = NULL;
    }
    t->result = first;
}

const char *dlab_tester_what_was_not_asked(const runner *r)
{
    const char *gap = dlab_tester_what_was_not_reached(r->t, false);
    if (gap != NULL || r->t->test.request == NULL) return gap;
    if (r->answered == 0) return "no operation was answered";
    return r->has_restart && !r->has_reply_after_restart ? "no node answered a client after its restart"
                                                         : NULL;
}

static void report_success(const runner *r)
{
    dlab_tester *t = r->t;
    dlab_appender to = dlab_appender_of(t->result.text, sizeof t->result.text);
    const char *gap = dlab_tester_what_was_not_asked(r);
    dlab_tester_conclude(t, r->undecided == 0 && gap == NULL, &to);
    dlab_append(&to, "no violation in %" PRIu64 " runs, with %" PRIu64 " steps and %" PRIu64 " crashes",
                t->result.runs, r->steps, t->crashes);
    if (t->facts_seen > 0) dlab_append(&to, ", %" PRIu64 " agreed values", t->facts_seen);
    if (t->test.request != NULL) dlab_append(&to, ", %" PRIu64 " answered operations", r->answered);
    if (r->undecided > 0)
        dlab_append(&to, "; %" PRIu64 " histories were too hard to check, so lower duration or clients",
                    r->undecided);
    if (gap != NULL) dlab_append(&to, "; %s", gap);
    if (t->test.progress != NULL) dlab_append(&to, ". Only a swarm checks .progress.");
    dlab_tester_print(t, "%s: %s\n", t->test.name, t->result.text);
}

static void make_all_runs(dlab_tester *t, const char *text)
{
    runner r;
    if (dlab_tester_open_runner(&r, t, text)) return;
    r.counts = true;
    for (uint64_t mix = 0, runs = (uint64_t)r.given.runs; mix < MIXES && mix < runs; mix++)
        for (uint64_t number = mix; number < runs; number += MIXES * BATCH) {
            const uint64_t left = (runs - number + MIXES - 1) / MIXES;
            if (make_runs(&r, number, left < BATCH ? left : BATCH)) return;
        }
    if (r.content_differs > 0)
        dlab_tester_print(
            t,
            "%s: warning: the bytes of messages differ between two runs with the same seed. They "
            "hold something from outside of the test, or bytes without a value\n",
            t->test.name);
    if (t->result.failures > 0) report_failures(&r);
    else report_success(&r);
}

dlab_test_result dlab_test_runs(const dlab_test *test, const char *settings)
{
    const char *replay = dlab_tester_wanted_replay(test);
    return replay != NULL ? dlab_test_replay(test, replay) : dlab_tester_with(test, settings, make_all_runs);
}

void dlab_tester_replay_run(dlab_tester *t, const char *text)
{
    runner r;
    unsigned long long number, ms;
    int head = 0;
    if (sscanf(text, "%9llu.%10llu.%n", &number, &ms, &head) != 2 || head == 0 || number > 1000000000 ||
        ms > 1000000000) {
        (void)dlab_fail(&t->err, DLAB_ETYPE, "the replay cannot be read at \"%.20s\"", text);
    } else if (dlab_tester_open_runner(&r, t, text + head) == DLAB_OK) {
        dlab_tester_print(t, "%s: replay of run %llu\n", t->test.name, number);
        tell_run(&r, number, (double)ms / 1000, UINT64_MAX);
    }
}
