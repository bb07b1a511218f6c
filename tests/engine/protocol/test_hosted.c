/* Simulations of hosted nodes, with a host in C. Second witnesses: counts and times that follow from the
 * settings, what the host has counted itself, and the workloads' checkers on planted mistakes. */
#include "hosted_host.h"

#include "engine/protocol/hosted/hosted_internal.h"

enum { ALL = 15 };
#define ADD "{\"requests\":[[\"n0\",{\"delta\":5,\"type\":\"add\"}],"
#define READ_FIVE "{\"body\":{\"type\":\"read\"},\"dest\":\"n0\",\"expect\":{\"value\":5},\"final\":true}]}"

static outcome simulate(host *x, const char *settings, const char *faults, uint32_t wanted, size_t reps)
{
    dlab_tables tables = { .parts = { .count = 0 } };
    void *row = params_of(settings, faults, &tables);
    const dlab_sweep like = { .threads = 1, .wanted = wanted, .pool = dlab_tables_pool(&tables) };
    const outcome o = run_rows(&like, dlab_hosted_model(x->h), row, 1, reps);
    dlab_tables_free(&tables);
    free(row);
    return o;
}

static const hosted_metrics *metrics_of(const outcome *o, size_t row)
{
    if (o->err.code != DLAB_OK) fail_msg("%s", o->err.text);
    return metrics_row(o, row);
}

/* The number of runs that are not valid. */
static int invalid(host x, const char *workload, const char *options, const char *settings, size_t reps)
{
    int count = 0;
    open_host(&x, workload, options);
    outcome o = simulate(&x, settings, NULL, 0, reps);
    for (size_t k = 0; k < reps; k++) count += metrics_of(&o, k)->verdict_code != DLAB_VERDICT_YES;
    drop(&o);
    close_host(&x);
    return count;
}

static void echo_takes_two_messages_and_one_round_trip(void **unused)
{
    host x = { .kind = ECHO };
    (void)unused;
    open_host(&x, "echo", NULL);
    outcome o = simulate(&x, "delay=10ms, duration=4, heal_time=1", NULL, ALL, 1);
    const hosted_metrics *m = metrics_of(&o, 0);
    assert_int_equal(m->verdict_code, DLAB_VERDICT_YES);
    assert_true(m->availability.num == m->availability.den && m->stuck == 0);
    assert_float_equal(dlab_histogram_mean(&m->latency), 20e6, 1);
    assert_float_equal(m->throughput, 3 / (0.03 + 0.02), 6); /* three clients think 30 ms and wait 20 ms */
    assert_int_equal(m->messages, 2 * m->operations);
    assert_true(m->server_messages_per_op.num == 0);
    assert_int_equal(m->handler_calls, 3 + m->operations);
    assert_int_equal(m->handler_calls, x.calls);
    assert_int_equal(dlab_history_count(dlab_hosted_outcome_of(x.h)->history), m->operations);
    assert_int_equal(o.sweep.outputs[TABLE_HISTORY].rows.count, 2 * m->operations);
    const history_row *first = (const void *)o.sweep.outputs[TABLE_HISTORY].rows.rows;
    assert_non_null(strstr(dlab_hosted_bytes(x.h, (uint64_t)first->body).at, "\"msg_id\":1,"));
    const dlab_buffer *series = &o.sweep.outputs[TABLE_SERIES].rows;
    const series_row *rows = (const void *)series->rows;
    double served = 0;
    for (size_t k = 0; k < 40; k++) served += rows[k].throughput * 0.1;
    assert_float_equal(served, m->availability.num, 3.01); /* some end just after the 4 s */
    assert_non_null(strstr(dlab_hosted_outcome_of(x.h)->results.at, "\"msgs_per_op\":2,"));
    drop(&o);
    close_host(&x);
}

static void an_operation_needs_both_of_its_messages(void **unused)
{
    host x = { .kind = ECHO };
    (void)unused;
    open_host(&x, "echo", NULL);
    outcome o = simulate(
        &x, "loss=0.2, corrupt=0.1, op_timeout=5ms, delay=1ms, client_pace=2000, duration=6, heal_time=0",
        NULL, 0, 1);
    const dlab_ratio a = metrics_of(&o, 0)->availability;
    const double p = pow(0.8 * 0.9, 2);
    assert_float_equal(a.num / a.den, p, 4 * sqrt(p * (1 - p) / a.den));
    drop(&o);
    x.bug = SILENT;
    o = simulate(&x, "duration=1", NULL, 0, 1);
    assert_true(metrics_of(&o, 0)->stuck == 1 && metrics_of(&o, 0)->verdict_code == DLAB_VERDICT_UNKNOWN);
    drop(&o);
    x.bug = FORGETS;
    o = simulate(&x, "duration=1", NULL, 0, 1);
    const dlab_hosted_outcome *result = dlab_hosted_outcome_of(x.h);
    assert_int_equal(metrics_of(&o, 0)->invariants.broken, BROKEN_WORKLOAD);
    assert_int_equal(metrics_of(&o, 0)->invariants.violations, metrics_of(&o, 0)->operations);
    assert_string_equal(dlab_hosted_schema(x.h)->invariants[result->broken], "same_echo");
    assert_non_null(strstr(result->why, "was asked to echo"));
    drop(&o);
    close_host(&x);
}

static void a_reply_waits_for_the_disk(void **unused)
{
    host x = { .kind = COUNTER };
    (void)unused;
    open_host(&x, "requests", ADD READ_FIVE);
    outcome o = simulate(
        &x, "nodes=1, clients=1, client_pace=1e7, delay=1ms, fsync=10ms, duration=20ms, heal_time=20ms",
        "kind=crash, node=0, time=15ms, duration=1ms", ALL, 1);
    assert_int_equal(metrics_of(&o, 0)->verdict_code, DLAB_VERDICT_YES);
    const dlab_buffer *trace = &o.sweep.outputs[TABLE_TRACE].rows;
    assert_string_equal(
        story(x.h, (const void *)trace->rows, trace->count, true),
        "[    0.000 ms] node 0 starts\n"
        "[    0.000 ms] node 0 sets gossip timer, due at 100.000 ms\n"
        "[    0.000 ms] node 1 starts\n"
        "[    0.000 ms] node 1 > add to 0 {\"delta\":5,\"msg_id\":1,\"type\":\"add\"}\n"
        "[    1.000 ms] node 0 < add from 1\n"
        "[    1.000 ms] node 0 writes 40 bytes\n"
        "[   11.000 ms] node 0 disk ok\n"
        "[   11.000 ms] node 0 > add_ok to 1 {\"in_reply_to\":1,\"type\":\"add_ok\"}\n"
        "[   12.000 ms] node 1 < add_ok from 0\n"
        "[   15.000 ms] node 0 crashes (disk kept)\n"
        "[   16.000 ms] node 0 restarts (disk kept)\n"
        "[   16.000 ms] node 0 sets gossip timer, due at 116.000 ms\n"
        "[   30.000 ms] node 1 > read to 0 {\"msg_id\":2,\"type\":\"read\"}\n"
        "[   31.000 ms] node 0 < read from 1\n"
        "[   31.000 ms] node 0 > read_ok to 1 {\"in_reply_to\":2,\"type\":\"read_ok\",\"value\":5}\n"
        "[   32.000 ms] node 1 < read_ok from 0\n");
    assert_int_equal(x.crashes, 1);
    drop(&o);
    close_host(&x);
}

/* The write lasts from 1 ms to 11 ms. */
static void a_crash_keeps_only_what_was_durable(void **unused)
{
    static const struct {
        const char *more, *fault;
        bool kept;
    } cases[] = {
        { "", "kind=crash, node=0, time=10ms, duration=1ms", false },
        { "", "kind=crash, node=0, time=12ms, duration=1ms", true },
        { "", "kind=crash, node=0, time=10ms, duration=1ms, disk=cached", true },
        { "", "kind=crash, node=0, time=12ms, duration=1ms, disk=lost", false },
        { ", fsync_lie=1", "kind=crash, node=0, time=12ms, duration=1ms", false },
        { ", crash_corrupt=1, recoverable=false", "kind=crash, node=0, time=12ms, duration=1ms", false },
        { ", write_error=1, restart=1ms", NULL, false },
        { ", disk_capacity=39, restart=1ms", NULL, false },
        { ", disk_capacity=40", "kind=crash, node=0, time=12ms, duration=1ms", true },
    };
    host x = { .kind = COUNTER, .bug = REPLIES_EARLY };
    (void)unused;
    open_host(&x, "requests", ADD READ_FIVE);
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        char settings[200];
        snprintf(settings, sizeof settings,
                 "nodes=1, client_pace=1e5, delay=1ms, fsync=10ms, duration=20ms%s", cases[k].more);
        outcome o = simulate(&x, settings, cases[k].fault, 0, 1);
        if (metrics_of(&o, 0)->verdict_code != (cases[k].kept ? DLAB_VERDICT_YES : DLAB_VERDICT_NO))
            fail_msg("case %zu", k);
        assert_true(x.restarts == 1 && x.empty_disks == !cases[k].kept);
        drop(&o);
    }
    close_host(&x);
}

static int writes_twice(void *arg, dlab_hosted *h, const dlab_hosted_input *in)
{
    if (in->event == DLAB_HOSTED_RESTART) snprintf(arg, 8, "%s", dlab_hosted_persisted(h).at);
    if (in->event != DLAB_HOSTED_START) return DLAB_OK;
    return dlab_hosted_persist(h, "first", 5) || dlab_hosted_persist(h, "second", 6);
}

static void a_crash_between_two_writes_of_a_step_keeps_the_first(void **unused)
{
    char found[8] = "";
    host x = { .kind = ECHO };
    (void)unused;
    x.h = dlab_hosted_open(&(dlab_hosted_host){ .arg = found, .step = writes_twice }, &x.err);
    outcome o = simulate(&x, "nodes=1, fsync=10ms", "kind=crash, node=0, time=15ms, duration=1ms", 0, 1);
    assert_int_equal(metrics_of(&o, 0)->verdict_code, DLAB_VERDICT_UNKNOWN); /* nothing is checked */
    assert_string_equal(found, "first");
    drop(&o);
    close_host(&x);
}

static void a_counter_survives_faults_and_its_mistakes_do_not(void **unused)
{
    const char *storm = "crash_rate=2, restart=50ms, partition_rate=1, pause_rate=0.5, loss=0.1, fsync=20ms, "
                        "drift=1000, op_timeout=0.1, duration=2, heal_time=2";
    (void)unused;
    assert_int_equal(invalid((host){ .kind = COUNTER }, "g-counter", NULL, storm, 20), 0);
    assert_in_range(invalid((host){ .kind = COUNTER, .bug = FORGETS }, "g-counter", NULL, storm, 10), 8, 10);
}

static void services_are_nodes(void **unused)
{
    const char *settings =
        "loss=0.02, delay=exponential(3ms), op_timeout=0.1, client_pace=300, duration=1, heal_time=0";
    (void)unused;
    assert_int_equal(invalid((host){ .kind = PROXY, .service = "lin-kv" }, "lin-kv", NULL, settings, 5), 0);
    assert_in_range(invalid((host){ .kind = PROXY, .service = "seq-kv" }, "lin-kv", NULL, settings, 5), 4, 5);
    host x = { .kind = PROXY, .service = "lin-tso" };
    open_host(&x, "requests", "{\"requests\":[{\"type\":\"ts\"}]}");
    outcome o = simulate(&x, "nodes=1, clients=1", NULL, ALL, 1);
    assert_true(metrics_of(&o, 0)->server_messages_per_op.num == 2 && metrics_of(&o, 0)->messages == 4);
    const dlab_buffer *trace = &o.sweep.outputs[TABLE_TRACE].rows;
    assert_string_equal(story(x.h, (const void *)trace->rows, trace->count, false),
                        "node 0 starts\n"
                        "node 1 starts\n"
                        "node 5 starts\n" /* the other services are not used */
                        "node 1 > ts to 0 {\"msg_id\":1,\"type\":\"ts\"}\n"
                        "node 0 < ts from 1\n"
                        "node 0 > ts to 5 {\"msg_id\":101,\"type\":\"ts\"}\n"
                        "node 5 < ts from 0\n"
                        "node 5 > ts_ok to 0 {\"in_reply_to\":101,\"ts\":0,\"type\":\"ts_ok\"}\n"
                        "node 0 < ts_ok from 5\n"
                        "node 0 > ts_ok to 1 {\"in_reply_to\":1,\"ts\":0,\"type\":\"ts_ok\"}\n"
                        "node 1 < ts_ok from 0\n");
    for (uint32_t i = 0; i < dlab_hosted_nodes(x.h); i++)
        assert_int_equal(dlab_hosted_find(x.h, dlab_hosted_name(x.h, i), strlen(dlab_hosted_name(x.h, i))),
                         i);
    static const char *const nobody[] = { "", "n", "n1", "n00", "c1", "n-1", "c4294967295", "lin", "x0" };
    for (size_t k = 0; k < sizeof nobody / sizeof *nobody; k++)
        assert_int_equal(dlab_hosted_find(x.h, nobody[k], strlen(nobody[k])), DLAB_NO_NODE);
    drop(&o);
    close_host(&x);
}

static void each_incarnation_gets_its_topology_and_faults_find_the_leader(void **unused)
{
    host x = { .kind = ECHO };
    (void)unused;
    open_host(&x, "broadcast", NULL);
    outcome o = simulate(&x, "loss=1, crash_rate=3, duration=2", NULL, 0, 1);
    assert_true(metrics_of(&o, 0)->server_messages_per_op.num == 0 && x.restarts > 0);
    assert_int_equal(x.topologies, 3 + x.restarts);
    drop(&o);
    close_host(&x);
    x = (host){ .kind = COUNTER };
    open_host(&x, NULL, NULL);
    o = simulate(&x, "duration=0.1, heal_time=0", "kind=crash, target=leader, time=50ms", ALL, 1);
    const dlab_buffer *trace = &o.sweep.outputs[TABLE_TRACE].rows;
    const char *text = story(x.h, (const void *)trace->rows, trace->count, false);
    assert_true(strstr(text, "node 1 is leader") && strstr(text, "node 1 crashes") && x.crashes == 1);
    drop(&o);
    close_host(&x);
}

static void an_invariant_ends_the_run(void **unused)
{
    host x = { .kind = COUNTER, .limit = 20 };
    (void)unused;
    open_host(&x, "g-counter", NULL);
    outcome o = simulate(&x, "duration=100", NULL, ALL, 1);
    const hosted_metrics *m = metrics_of(&o, 0);
    assert_true(m->verdict_code == DLAB_VERDICT_NO && m->invariants.violations == 1 && m->broken_at < 5);
    assert_int_equal(m->invariants.broken, BROKEN_INVARIANT);
    assert_string_equal(dlab_hosted_outcome_of(x.h)->why, "The invariant small_counts was violated.");
    drop(&o);
    close_host(&x);
}

static void what_is_kept_does_not_change_a_run(void **unused)
{
    const char *settings = "crash_rate=1, loss=0.1, duration=2";
    host x = { .kind = COUNTER };
    int columns;
    (void)unused;
    open_host(&x, "g-counter", NULL);
    outcome bare = simulate(&x, settings, NULL, 0, 2), full = simulate(&x, settings, NULL, ALL, 2);
    double *a = all_columns(&bare, &columns), *b = all_columns(&full, &columns);
    assert_memory_equal(a, b, 2 * (size_t)columns * sizeof *a);
    assert_true(metrics_of(&bare, 0)->messages != metrics_of(&bare, 1)->messages);
    free(a);
    free(b);
    drop(&bare);
    drop(&full);
    close_host(&x);
}

/* Nothing that is still needed is forgotten: every message and timer arrives whole, and no disk is empty. */
static void memory_does_not_grow_with_time(void **unused)
{
    const char *faults = "kind=crash, target=each, time=1, rate=5, duration=5ms; kind=pause, target=each, "
                         "rate=2, duration=20ms";
    host x = { .kind = CHATTER };
    (void)unused;
    open_host(&x, NULL, NULL);
    outcome o = simulate(
        &x, "delay=exponential(20ms), duplicate=0.1, fsync_lie=0.97, duration=20, heal_time=0", faults, 0, 1);
    assert_true(metrics_of(&o, 0)->bytes > 20e6);
    assert_true(x.restarts > 100 && x.empty_disks == 0);
    /* 32 KiB to 1 MiB, and twice what is in use: fewer than 500 messages and writes on their way. */
    assert_in_range(dlab_hosted_outcome_of(x.h)->peak_bytes, 1 << 15, 2 << 20);
    drop(&o);
    o = simulate(&x, "fsync=0, duration=6, heal_time=0", NULL, ALL, 1); /* more than the trace holds */
    const dlab_buffer *trace = &o.sweep.outputs[TABLE_TRACE].rows;
    assert_true(metrics_of(&o, 0)->messages * 6 > DLAB_TRACE_DEFAULT);
    for (size_t k = 0; k < trace->count; k++) {
        const dlab_trace_row *row = (const dlab_trace_row *)(const void *)trace->rows + k;
        if (row->type == DLAB_TRACE_DELIVER)
            assert_int_equal(dlab_hosted_bytes(x.h, (uint64_t)row->b).length, 1000);
        assert_true((k < 3) == (row->type == DLAB_TRACE_START));
    }
    drop(&o);
    close_host(&x);
}

static void an_error_of_the_host_ends_the_run(void **unused)
{
    host x = { .kind = COUNTER };
    (void)unused;
    open_host(&x, "g-counter", NULL);
    for (x.fails_at = 1; x.fails_at < 200; x.fails_at += 1 + x.fails_at / 8) {
        char text[40];
        outcome o =
            simulate(&x, "crash_rate=5, restart=10ms, pause_rate=5, pause=20ms, duration=1", NULL, ALL, 1);
        snprintf(text, sizeof text, "call %d went wrong", (int)x.fails_at);
        assert_true(o.err.code == DLAB_EINVAL && strstr(o.err.text, text));
        assert_int_equal(x.calls, x.fails_at);
        drop(&o);
    }
    assert_int_equal(dlab_hosted_send(x.h, 0, "{}", 2), DLAB_EINVAL);
    x.fails_at = 0;
    outcome o = simulate(&x, "duration=1", NULL, 0, 1);
    assert_int_equal(metrics_of(&o, 0)->verdict_code, DLAB_VERDICT_YES);
    drop(&o);
    close_host(&x);
}

static void each_allocation_fails_once(void **unused)
{
    host x = { .kind = PROXY, .service = "lww-kv" };
    uint64_t refused = 0;
    (void)unused;
    open_host(&x, "lin-kv", NULL);
    for (int code = DLAB_ENOMEM; code != DLAB_OK; refused++) {
        x.h->memory.fail_at = x.h->memory.allocations + refused + 1;
        outcome o = simulate(&x, "nodes=1, duration=30ms, heal_time=0", NULL, ALL, 1);
        code = o.err.code;
        assert_int_equal(code, x.h->memory.allocations >= x.h->memory.fail_at ? DLAB_ENOMEM : DLAB_OK);
        drop(&o);
    }
    assert_true(refused > 30);
    close_host(&x);
}

static int misbehaves(void *arg, dlab_hosted *h, const dlab_hosted_input *in)
{
    (void)in;
    switch (*(int *)arg) {
    case 0: return dlab_hosted_send(h, 99, "{}", 2);
    case 1: return dlab_hosted_set_timer(h, "t", 1, 2, 1);
    case 2: return dlab_hosted_set_timer(h, "t", 1, 0, 0);
    case 3:
        while (dlab_hosted_send(h, 0, "{}", 2) == DLAB_OK) continue;
        return DLAB_OK;
    case 4: return -1;
    default: return DLAB_OK;
    }
}

static void mistakes_get_one_clear_error(void **unused)
{
    static const char *const cases[][2] = {
        { "nodes=1", "n0 sends to a node that does not exist" },
        { "nodes=1", "the time of a timer" },
        { "nodes=1", "time stands still at 0 s" },
        { "nodes=1", "n0 has more than 16384 messages" },
        { "nodes=1", "the host of the nodes has failed" },
        { "clients=2", "clients = 2 is below the 3 nodes" },
        { "checksum=false", "checksum must be on" },
        { "warmup=10", "is not below duration" },
    };
    int k;
    host x = { .kind = ECHO };
    (void)unused;
    assert_int_equal(dlab_model_check(dlab_hosted_descriptor(), &x.err), DLAB_OK);
    x.h = dlab_hosted_open(&(dlab_hosted_host){ .arg = &k, .step = misbehaves, .workload = "echo" }, &x.err);
    for (k = 0; k < (int)(sizeof cases / sizeof *cases); k++) {
        outcome o = simulate(&x, cases[k][0], NULL, 0, 1);
        if (strstr(o.err.text, cases[k][1]) == NULL) fail_msg("case %d: %s", k, o.err.text);
        drop(&o);
    }
    close_host(&x);
    assert_null(dlab_hosted_open(&(dlab_hosted_host){ .step = misbehaves, .workload = "ecko" }, &x.err));
    assert_int_equal(x.err.code, DLAB_ENAME);
}

/* Two values that clients of the test bed have written, an initial one, and a counter. */
#define THREE_VALUES \
    "{\"log\":[[7,800000000000001],{\"value\":null}],\"op\":\"k=800000000000002\",\"type\":\"copy\"}"

static int sends_three_values(void *arg, dlab_hosted *h, const dlab_hosted_input *in)
{
    (void)arg;
    if (in->event != DLAB_HOSTED_START || in->node != 0) return DLAB_OK;
    (void)dlab_hosted_send(h, 1, THREE_VALUES, strlen(THREE_VALUES));
    return dlab_hosted_send_sized(h, 1, THREE_VALUES, strlen(THREE_VALUES), 7);
}

static void each_value_weighs_value_size(void **unused)
{
    host x = { .kind = ECHO };
    (void)unused;
    x.h = dlab_hosted_open(&(dlab_hosted_host){ .step = sends_three_values }, &x.err);
    x.h->value_size = 1000;
    outcome o = simulate(&x, "duration=1", NULL, 0, 1);
    const size_t text_without_values = strlen(THREE_VALUES) - 2 * strlen("800000000000001");
    assert_int_equal((size_t)metrics_of(&o, 0)->bytes, 64 + text_without_values + 3 * 1000 + 7);
    drop(&o);
    dlab_hosted_close(x.h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(echo_takes_two_messages_and_one_round_trip),
        cmocka_unit_test(an_operation_needs_both_of_its_messages),
        cmocka_unit_test(a_reply_waits_for_the_disk),
        cmocka_unit_test(a_crash_keeps_only_what_was_durable),
        cmocka_unit_test(a_crash_between_two_writes_of_a_step_keeps_the_first),
        cmocka_unit_test(a_counter_survives_faults_and_its_mistakes_do_not),
        cmocka_unit_test(services_are_nodes),
        cmocka_unit_test(each_value_weighs_value_size),
        cmocka_unit_test(each_incarnation_gets_its_topology_and_faults_find_the_leader),
        cmocka_unit_test(an_invariant_ends_the_run),
        cmocka_unit_test(what_is_kept_does_not_change_a_run),
        cmocka_unit_test(memory_does_not_grow_with_time),
        cmocka_unit_test(an_error_of_the_host_ends_the_run),
        cmocka_unit_test(each_allocation_fails_once),
        cmocka_unit_test(mistakes_get_one_clear_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
