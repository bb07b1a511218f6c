/* Trials with a single server that keeps registers. It may or may not write to its disk before it answers,
 * and may or may not answer again after a crash. The correct result of each trial is known in advance. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <distlab/trial.h>

#include "stage.h"

#define MESSAGES(X) X(ASK, "ask", "sequence", "value") X(TELL, "tell", "sequence", "value")
#define TIMERS(X) DLAB_CLIENT_TIMERS(X, TIMER)
#define NOTES(X) DLAB_CLIENT_NOTES(X, NOTE)
#define REQUESTS(X) DLAB_CLIENT_REQUESTS(X, PLEASE)
#define ROLES(X) X(SERVER, "server") X(CLIENT, "client")
#define INVARIANTS(X) X(LINEARIZABLE, "linearizable") X(PROGRESS, "progress")
enum { MESSAGES(DLAB_CODE) };
enum { TIMERS(DLAB_CODE) TIMER_COUNT };
enum { NOTES(DLAB_CODE) };
enum { REQUESTS(DLAB_CODE) };
enum { INVARIANTS(DLAB_CODE) };
static const dlab_trace_schema schema = { .messages = DLAB_LABELS(MESSAGES),
                                          .timers = DLAB_LABELS(TIMERS),
                                          .notes = DLAB_LABELS(NOTES),
                                          .requests = DLAB_LABELS(REQUESTS),
                                          .roles = DLAB_NAMES(ROLES),
                                          .invariants = DLAB_NAMES(INVARIANTS) };

typedef struct desk {
    dlab_client_rules clients;
    bool forgets;      /* nothing is written to disk */
    bool stays_silent; /* after a crash it answers nobody */
} desk;

typedef struct question {
    uint32_t key, kind;
} question;

static void ask(const void *protocol, uint32_t node, const dlab_client *s, dlab_outputs *out)
{
    const question q = { s->key, s->kind };
    (void)protocol;
    (void)node;
    dlab_send(out, s->server, ASK, s->sequence, s->value, &q, sizeof q);
}

/* The state is the registers, which the disk holds, and then whether the server has stopped answering. */
static void serve(const desk *d, uint64_t *registers, const dlab_input *in, dlab_outputs *out)
{
    const dlab_message *m = in->message;
    uint64_t *stays_silent = &registers[d->clients.keys];
    if (in->kind == DLAB_ON_START) *stays_silent = d->stays_silent && in->restarted;
    if (in->kind != DLAB_ON_MESSAGE || *stays_silent) return;
    const question *q = m->body;
    uint64_t *at = &registers[q->key];
    if (q->kind == DLAB_CLIENT_WRITE) {
        *at = m->b;
        if (!d->forgets) dlab_persist(out, q->key * sizeof *at, sizeof *at, false, 0);
    }
    dlab_send(out, m->from, TELL, m->a, *at, NULL, 0);
}

static void step(const dlab_core *core, uint32_t node, void *state, const dlab_input *in, dlab_outputs *out)
{
    const desk *d = core->config;
    if (node == 0) {
        serve(d, state, in, out);
    } else if (in->kind == DLAB_ON_MESSAGE) {
        const dlab_message *m = in->message;
        dlab_client_reply(&d->clients, state, &(dlab_client_result){ .sequence = m->a, .value = m->b }, out);
    } else {
        dlab_client_step(&d->clients, d, node, state, in, out);
    }
}

static uint32_t role(const dlab_core *core, uint32_t node)
{
    (void)core;
    return node > 0;
}

typedef struct scene {
    stage stage; /* its memory and context */
    dlab_clients asks;
    dlab_trial_params params;
    desk desk;
    dlab_core core;
    dlab_trial trial;
    dlab_trial_metrics metrics;
    dlab_violations violations;
} scene;

static scene *set_scene(uint64_t key)
{
    scene *s = calloc(1, sizeof *s);
    set_stage(&s->stage, (dlab_core){ 0 }, "1ms", key);
    s->stage.ctx.wanted = 0;
    s->asks = (dlab_clients){
        .clients = 3, .keys = 2, .client_pace = 100, .read_fraction = 0.5, .op_timeout = 0.1
    };
    s->params = (dlab_trial_params){
        .network = quiet_network("1ms"), .duration = 5, .heal_time = 2, .check_history = true
    };
    s->trial.linearizable = LINEARIZABLE;
    s->trial.progress = PROGRESS;
    return s;
}

static void play(scene *s)
{
    s->desk.clients = dlab_client_rules_of(&s->asks, 1);
    s->desk.clients.send = ask;
    s->core = (dlab_core){ .name = "desk",
                           .config = &s->desk,
                           .nodes = 1 + s->desk.clients.clients,
                           .timers = TIMER_COUNT,
                           .state_bytes = 256,
                           .durable = s->desk.clients.keys * sizeof(uint64_t),
                           .outputs_max = 8,
                           .bytes_max = 64,
                           .body_max = sizeof(question),
                           .schema = &schema,
                           .step = step,
                           .role = role };
    s->trial.params = &s->params;
    s->trial.core = &s->core;
    s->trial.servers = 1;
    s->trial.clients = &s->desk.clients;
    s->trial.metrics = &s->metrics;
    s->trial.violations = &s->violations;
    if (dlab_histogram_open(&s->metrics.latency, &s->stage.ctx.arena, &s->stage.ctx.err) ||
        dlab_histogram_open(&s->metrics.read_latency, &s->stage.ctx.arena, &s->stage.ctx.err) ||
        dlab_trial_run(&s->trial, &s->stage.ctx))
        fail_msg("%s", s->stage.ctx.err.text);
}

static void end(scene *s)
{
    assert_int_equal(dlab_trial_close(&s->trial, DLAB_OK), DLAB_OK);
    dlab_arena_free(&s->stage.ctx.arena);
    assert_int_equal(s->stage.memory.used, 0);
    free(s);
}

/* With a delay of 1 ms each way, every latency is 2 ms. A client thinks for 30 ms on average, so three of
 * them finish 3 operations in 32 ms. */
static void a_quiet_trial_measures_what_is_known(void **state)
{
    scene *s = set_scene(1);
    (void)state;
    s->params.warmup = 1;
    s->params.duration = 100;
    play(s);
    assert_int_equal(s->metrics.verdict_code, DLAB_VERDICT_YES);
    assert_int_equal(s->violations.violations, 0);
    assert_int_equal(s->violations.broken, 0);
    assert_true(isnan(s->metrics.broken_at));
    assert_int_equal(s->metrics.stuck, 0);
    assert_true(s->metrics.success_ratio.num == s->metrics.success_ratio.den);
    assert_true(fabs(s->metrics.throughput - 3 / 0.032) < 3);
    assert_int_equal(s->metrics.latency.min, 2000000);
    assert_int_equal(s->metrics.latency.max, 2000000);
    assert_true(s->metrics.read_latency.count * 3 > s->metrics.latency.count);
    end(s);
}

/* An acknowledged write is lost in a crash, which the reads and the checker show. */
static void a_server_that_forgets_breaks_its_invariant(void **state)
{
    (void)state;
    for (int forgets = 0; forgets < 2; forgets++) {
        scene *s = set_scene(2);
        s->desk.forgets = forgets != 0;
        s->params.rates = (dlab_fault_rates){ .crash_rate = 2, .restart = distribution_from("20ms") };
        play(s);
        assert_int_equal(s->metrics.verdict_code, forgets ? DLAB_VERDICT_NO : DLAB_VERDICT_YES);
        assert_int_equal(s->violations.violations, forgets);
        assert_int_equal(s->violations.broken, forgets ? LINEARIZABLE + 1 : 0);
        assert_true(s->metrics.success_ratio.num < s->metrics.success_ratio.den);
        end(s);
    }
}

/* Only a guarantee that the model gives can be violated. */
static void nonlinearizable_history_is_no_violation_unless_guaranteed(void **state)
{
    scene *s = set_scene(2);
    (void)state;
    s->desk.forgets = true;
    s->params.rates = (dlab_fault_rates){ .crash_rate = 2, .restart = distribution_from("20ms") };
    s->trial.linearizable = -1;
    play(s);
    assert_int_equal(s->metrics.verdict_code, DLAB_VERDICT_NO);
    assert_int_equal(s->violations.violations, 0);
    end(s);
}

/* Safe but not live: nobody gets an answer after the first crash, even when the faults have ended. */
static void a_server_that_stays_silent_is_stuck(void **state)
{
    scene *s = set_scene(3);
    (void)state;
    s->desk.stays_silent = true;
    s->params.rates = (dlab_fault_rates){ .crash_rate = 2, .restart = distribution_from("20ms") };
    play(s);
    assert_int_equal(s->metrics.verdict_code, DLAB_VERDICT_YES);
    assert_int_equal(s->metrics.stuck, 1);
    assert_int_equal(s->violations.broken, PROGRESS + 1);
    assert_true(s->metrics.broken_at > 6.9);
    end(s);
}

/* Each operation has a row for its start and one for its end. A process never appears again after an unknown
 * outcome; its client continues as a process whose number is higher by 3, the number of clients. */
static void client_continues_as_a_new_process_after_giving_up(void **state)
{
    static const dlab_table outputs[] = { DLAB_TRACE_TABLE, DLAB_HISTORY_TABLE, { .name = NULL } };
    static const dlab_model model = { .name = "lab.desk", .outputs = outputs };
    scene *s = set_scene(4);
    dlab_buffer tables[2] = { { .row_size = 1 }, { .row_size = sizeof(dlab_client_event) } };
    int last[300] = { 0 }, seen[DLAB_HISTORY_INFO + 1] = { 0 }; /* last: by process, type + 1 */
    (void)state;
    s->stage.ctx.model = &model;
    s->stage.ctx.outputs = tables;
    s->stage.ctx.output_memory = &s->stage.memory;
    s->stage.ctx.output_max = SIZE_MAX;
    s->stage.ctx.wanted = 2;
    s->params.rates = (dlab_fault_rates){ .crash_rate = 1, .restart = distribution_from("200ms") };
    s->params.heal_time = 0; /* the history would cover heal_time, but the metrics would not */
    play(s);
    const dlab_client_event *rows = (const void *)tables[1].rows;
    for (size_t k = 0; k < tables[1].count; k++) {
        const dlab_client_event *e = &rows[k];
        const bool begins = e->type == DLAB_HISTORY_INVOKE;
        assert_true(e->process >= 0 && e->process < 300);
        if (!begins) assert_int_equal(last[e->process], DLAB_HISTORY_INVOKE + 1);
        else if (last[e->process] != 0) assert_int_equal(last[e->process], DLAB_HISTORY_OK + 1);
        else if (e->process >= 3) assert_int_equal(last[e->process - 3], DLAB_HISTORY_INFO + 1);
        last[e->process] = e->type + 1;
        seen[e->type]++;
    }
    assert_true(seen[DLAB_HISTORY_INFO] > 0);
    assert_true(seen[DLAB_HISTORY_OK] == s->metrics.success_ratio.num);
    assert_true(seen[DLAB_HISTORY_OK] + seen[DLAB_HISTORY_INFO] == s->metrics.success_ratio.den);
    dlab_buffer_free(&tables[1], &s->stage.memory);
    end(s);
}

/* What the settings allow a model to guarantee, changed one at a time; the plan has one row. */
static void settings_decide_what_can_be_guaranteed(void **state)
{
    dlab_fault_row row = { .kind = DLAB_FAULT_CRASH, .disk = DLAB_KEEP_SYNCED };
    const dlab_rows table = { .rows = &row, .count = 1, .row_size = sizeof row };
    const dlab_pool pool = { .tables = &table, .count = 1 };
    const dlab_disks honest = { 0 }, liar = { .fsync_lie = 0.1 };
    dlab_trial_params p = { .network = quiet_network("1ms") };
    (void)state;
    assert_true(dlab_trial_is_quiet(&p) && !dlab_trial_has_crashes(&p, &pool));
    assert_true(dlab_trial_keeps_disks(&p, &honest, &pool) && !dlab_trial_keeps_disks(&p, &liar, &pool));
    p.network.duplicate = 0.1;
    assert_false(dlab_trial_is_quiet(&p));
    p.network.duplicate = 0;
    p.rates.crash_disk = DLAB_KEEP_NOTHING; /* without a crash this loses nothing */
    assert_true(dlab_trial_keeps_disks(&p, NULL, &pool));
    p.rates.crash_rate = 1;
    assert_true(dlab_trial_has_crashes(&p, &pool) && !dlab_trial_keeps_disks(&p, NULL, &pool));
    p.rates = (dlab_fault_rates){ 0 };
    p.faults = (dlab_ref){ .count = 1 };
    assert_true(dlab_trial_has_crashes(&p, &pool) && dlab_trial_keeps_disks(&p, &honest, &pool));
    assert_false(dlab_trial_is_quiet(&p));
    row.disk = DLAB_KEEP_NOTHING;
    assert_false(dlab_trial_keeps_disks(&p, NULL, &pool));
    row.kind = DLAB_FAULT_DISK_ROT;
    assert_true(dlab_trial_keeps_disks(&p, NULL, &pool) && !dlab_trial_keeps_disks(&p, &honest, &pool));
}

/* A fault between servers needs two of them; the error names the parameter. */
static void a_partition_needs_two_servers(void **state)
{
    const dlab_trial_params p = { .network = quiet_network("1ms"), .rates = { .partition_rate = 1 } };
    dlab_error err = { 0 };
    (void)state;
    assert_int_equal(dlab_trial_check(&p, 2, 3, &(dlab_pool){ 0 }, &err), DLAB_OK);
    assert_int_equal(dlab_trial_check(&p, 1, 3, &(dlab_pool){ 0 }, &err), DLAB_EINVAL);
    assert_non_null(strstr(err.text, "partition_rate"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_quiet_trial_measures_what_is_known),
        cmocka_unit_test(a_server_that_forgets_breaks_its_invariant),
        cmocka_unit_test(nonlinearizable_history_is_no_violation_unless_guaranteed),
        cmocka_unit_test(a_server_that_stays_silent_is_stuck),
        cmocka_unit_test(client_continues_as_a_new_process_after_giving_up),
        cmocka_unit_test(settings_decide_what_can_be_guaranteed),
        cmocka_unit_test(a_partition_needs_two_servers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
