/* The recording behind a scene: windows, limits, and what lasts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include <distlab/distlab.h>

#include "engine/containers/text.h"
#include "engine/scene/recording.h"

#define S(seconds) dlab_ns(seconds)

/* The rows of a table as lines of words. */
static const char *rows_of(const double *bytes, const char *table, char *text, size_t size)
{
    const size_t tables = (size_t)bytes[3];
    const double *counts = bytes + 4, *widths = counts + tables, *cells = widths + tables, *end = cells;
    const char *texts[256];
    dlab_appender to = dlab_appender_of(text, size);
    for (size_t t = 0; t < tables; t++) end += (size_t)(counts[t] * widths[t]);
    texts[0] = (const char *)end;
    size_t t = 0, known = 1;
    for (; strncmp(texts[t], table, strlen(table)) != 0; t++) {
        cells += (size_t)(counts[t] * widths[t]);
        texts[known] = texts[known - 1] + strlen(texts[known - 1]) + 1;
        known++;
    }
    for (size_t row = 0; row < (size_t)counts[t]; row++) {
        const char *name = texts[t];
        for (size_t c = 0; c < (size_t)widths[t]; c++) {
            const double cell = cells[c * (size_t)counts[t] + row];
            name = strchr(name, ' ') + 1;
            const bool is_text = name[strcspn(name, " ") - 1] == '*' && cell >= 0;
            for (; is_text && known <= (size_t)cell; known++)
                texts[known] = texts[known - 1] + strlen(texts[known - 1]) + 1;
            if (strcmp(name, "weight") == 0 && cell == 1) continue;
            if (is_text) dlab_append(&to, "'%s' ", texts[(size_t)cell]);
            else dlab_append(&to, "%g ", cell);
        }
        dlab_append(&to, "| ");
    }
    return text;
}

static dlab_scene *opened(double begin, double end, size_t rows_max, const char *names)
{
    dlab_scene *s = dlab_scene_open(&(dlab_scene_request){ begin, end, rows_max, 0, names, false }, NULL);
    assert_non_null(s);
    dlab_scene_actor(s, 0, 0, "server");
    dlab_scene_actor(s, 7, DLAB_NOBODY, "client name=%s", "a b=c");
    return s;
}

static void expect(dlab_scene *s, const char *table, const char *wanted)
{
    char text[1000];
    size_t size;
    const double *bytes = dlab_scene_finish(s, &size, NULL);
    assert_non_null(bytes);
    assert_string_equal(rows_of(bytes, table, text, sizeof text), wanted);
    dlab_scene_close(s);
}

static void a_window_has_the_last_state_before_it_and_each_change_within(void **state)
{
    (void)state;
    dlab_scene *s = opened(2, 4, 100, "role\nterm");
    dlab_scene_state(s, S(0), 0, "role=%s term=%d unwanted=1", "pre candidate", 1);
    dlab_scene_state(s, S(1), 0, "term=2");
    dlab_scene_state(s, S(2.5), 0, "term=2");
    dlab_scene_state(s, S(3), 0, "term=-3");
    dlab_scene_state(s, S(3), 99, "term=9");
    dlab_scene_state(s, S(5), 0, "term=4");
    expect(s, "states", "0 0 'role' 0 'pre candidate' | 1 0 'term' 2 -1 | 3 0 'term' -3 -1 | ");
}

static void copies_of_a_message_end_in_order_and_one_that_waits_has_arrived(void **state)
{
    (void)state;
    dlab_scene *s = opened(1, 9, 100, NULL);
    dlab_scene_message(s, (dlab_hop){ 0, 7, S(0), S(0.5), DLAB_ARRIVED }, "early");
    dlab_scene_send(s, S(0.5), 1, 0, 7, "first");
    dlab_scene_send(s, S(2), 1, 0, 7, "copy");
    dlab_scene_send(s, S(2), 2, 7, 0, "never ends");
    dlab_scene_await(s, S(3), 1);
    dlab_scene_receive(s, S(4), 1, DLAB_ARRIVED);
    dlab_scene_receive(s, S(5), 1, DLAB_LOST);
    dlab_scene_receive(s, S(6), 1, DLAB_LOST);
    expect(s, "messages", "0.5 3 0 7 'first' 0 | 2 5 0 7 'copy' 1 | ");
}

static void items_change_and_go_and_pruning_keeps_those_that_were_put(void **state)
{
    (void)state;
    dlab_scene *s = opened(0, 9, 100, NULL);
    const dlab_place log = DLAB_PLACE("log", 0);
    for (int k = 1; k <= 3; k++) dlab_scene_put(s, S(k), log, k, "a");
    dlab_scene_prune(s, S(3), log, DLAB_ITEM_LEFT);
    dlab_scene_remove_range(s, S(4), log, 3, 100, DLAB_ITEM_LOST);
    dlab_scene_put(s, S(5), log, 2, "b");
    dlab_scene_prune(s, S(6), log, DLAB_ITEM_LEFT);
    expect(
        s, "items",
        "1 6 1 'log' 0 1 'a' 1 | 2 5 2 'log' 0 2 'a' 0 | 3 4 3 'log' 0 3 'a' 2 | 5 inf 2 'log' 0 2 'b' 1 | ");
}

static void a_full_window_ends_early_in_whichever_order_rows_come(void **state)
{
    (void)state;
    dlab_scene *s = opened(0, INFINITY, 3, NULL);
    for (int k = 0; k < 100; k++) dlab_scene_event(s, S(1 + k * 37 % 100), 0, DLAB_NOBODY, "e");
    expect(s, "events", "1 0 -1 'e' | 2 0 -1 'e' | 3 0 -1 'e' | ");
}

/* A job comes each ms and stays for 2 s, and a fault lasts from 20 s to 21 s. */
static void a_busy_run_gets_a_window_around_its_fault_or_runs_out_of_memory(void **state)
{
    (void)state;
    const char *names = "@all\n@thin\n@list:queue\n@chart:place:sum::queue\n@warns:place:sum::queue";
    for (size_t memory_max = 0; memory_max < 1500000; memory_max += 200000) {
        dlab_scene_request request = { 0, INFINITY, 500, memory_max, names, true };
        dlab_error err = { 0 };
        size_t size = 0;
        for (bool again = true; again;) {
            dlab_scene *s = dlab_scene_open(&request, NULL);
            for (int k = 0; k < 40000; k++) {
                const int64_t now = k * INT64_C(1000000);
                if (k == 20000) dlab_scene_fault(s, now, 1, 0, DLAB_NOBODY, "pause");
                if (k == 21000) dlab_scene_heal(s, now, 1);
                dlab_scene_stay(s, now, now + S(2), DLAB_PLACE("queue", DLAB_NOBODY), k, "job");
                dlab_scene_value(s, now, DLAB_NOBODY, "arrived", k);
            }
            again = dlab_scene_finish(s, &size, &err) != NULL && dlab_scene_again(s, &request);
            dlab_scene_close(s);
        }
        if (memory_max > 0 && err.code == DLAB_ELIMIT) continue;
        assert_int_equal(err.code, DLAB_OK);
        assert_true(request.begin > 19 && request.begin < 20 && request.end == 24);
    }
}

static void large_systems_are_counted(void **state)
{
    (void)state;
    dlab_scene *s = opened(1, 2, 10000, NULL);
    for (uint32_t k = 100; k < 1099; k++) dlab_scene_actor(s, k, k, "server");
    for (int k = 0; k < 5000; k++) dlab_scene_put(s, 0, DLAB_PLACE("queue", 0), k, "job");
    expect(s, "omitted", "-1 'server' 744 | 0 'queue' 4400 | ");
}

static void a_state_out_of_order_is_an_error(void **state)
{
    (void)state;
    dlab_error err = { 0 };
    size_t size;
    dlab_scene *s = opened(0, 9, 100, NULL);
    dlab_scene_value(s, S(2), 0, "lag", 1);
    dlab_scene_value(s, S(1), 0, "lag", 2);
    assert_null(dlab_scene_finish(s, &size, &err));
    assert_non_null(strstr(err.text, "'lag' at 1.000000000 s after 2.000000000 s"));
    dlab_scene_close(s);
}

/* Under the sanitizers, this also runs each model's recording code. Every other one runs out of memory. */
static void each_model_records_within_the_same_budget_of_steps(void **state)
{
    (void)state;
    for (const dlab_model *const *m = dlab_models; *m != NULL; m++) {
        if ((*m)->exact || strncmp((*m)->name, "lab.", 4) == 0 || strncmp((*m)->name, "check.", 6) == 0)
            continue;
        dlab_error err = { 0 };
        size_t size;
        const char *names = "@all\n@thin\n@pack:queue\n@log:log\n@chart:dots:sum::latency";
        const size_t memory_max = (m - dlab_models) % 2 == 0 ? 0 : 120000;
        dlab_scene *s = dlab_scene_open(&(dlab_scene_request){ 0, 50, 2000, memory_max, names, false }, &err);
        dlab_study plain = { .model = *m, .seed = 1, .sweep = { .steps_max = 60000 } }, shown = plain;
        shown.sweep.scene = s;
        assert_int_equal(dlab_study_run(&shown), dlab_study_run(&plain));
        assert_string_equal(shown.err.text, plain.err.text);
        if (dlab_scene_finish(s, &size, &err) == NULL && (memory_max == 0 || err.code != DLAB_ELIMIT))
            fail_msg("%s: %s", (*m)->name, err.text);
        dlab_scene_close(s);
        dlab_study_close(&plain);
        dlab_study_close(&shown);
    }
}

/* When a late reply is sent, the job that made the call is free, or already serves another request. */
static void wasted_work_names_the_caller_that_gave_up(void **state)
{
    (void)state;
    dlab_scene *s = dlab_scene_open(&(dlab_scene_request){ 0, INFINITY, 10000, 0, "wasted", false }, NULL);
    dlab_study study = { .model = dlab_model_find("services.graph", NULL),
                         .seed = 1,
                         .sweep = { .scene = s } };
    dlab_study_set(&study, "topology",
                   "name=front, calls=back, service=1ms; name=back, service=50ms, timeout=10ms");
    dlab_study_set(&study, "max_attempts", "3");
    dlab_study_set(&study, "arrival_rate", "20");
    dlab_study_set(&study, "jobs", "40");
    assert_int_equal(dlab_study_run(&study), DLAB_OK);

    char text[10000];
    size_t size;
    const char *row = rows_of(dlab_scene_finish(s, &size, NULL), "events", text, sizeof text);
    int events = 0;
    int first_peer = 0;
    for (int peer, length; sscanf(row, "%*g %*d %d 'wasted' |%n", &peer, &length) == 1; row += length) {
        if (events == 0) first_peer = peer;
        assert_int_equal(peer, first_peer); /* only `front` calls `back` */
        events++;
    }
    assert_true(events >= 10);
    dlab_study_close(&study);
    dlab_scene_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_window_has_the_last_state_before_it_and_each_change_within),
        cmocka_unit_test(copies_of_a_message_end_in_order_and_one_that_waits_has_arrived),
        cmocka_unit_test(items_change_and_go_and_pruning_keeps_those_that_were_put),
        cmocka_unit_test(a_full_window_ends_early_in_whichever_order_rows_come),
        cmocka_unit_test(a_busy_run_gets_a_window_around_its_fault_or_runs_out_of_memory),
        cmocka_unit_test(large_systems_are_counted),
        cmocka_unit_test(a_state_out_of_order_is_an_error),
        cmocka_unit_test(each_model_records_within_the_same_budget_of_steps),
        cmocka_unit_test(wasted_work_names_the_caller_that_gave_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
