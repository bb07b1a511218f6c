/* The search behind a model: what is found is short, can be run again, and every byte is given back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <distlab/distlab.h>

/* It holds pointers to itself, so it must not be moved. */
static void search(dlab_schedule_search *s, const char *const *settings)
{
    dlab_error err = { .code = DLAB_OK };
    *s = (dlab_schedule_search){ .model = &dlab_consensus_raft, .threads = 1 };
    assert_int_equal(dlab_schedule_search_default(s, &err), DLAB_OK);
    for (; settings[0] != NULL; settings += 2)
        if (dlab_schedule_search_set(s, settings[0], settings[1], &err)) fail_msg("%s", err.text);
    if (dlab_search_schedules(s, &err)) fail_msg("%s", err.text);
}

static void long_schedules_become_short(void **state)
{
    static const char *const strategies[] = { "guided", "causal", "random" };
    (void)state;
    for (int i = 0; i < 3; i++) {
        const char *const settings[] = {
            "bug", "accept_stale_term_append", "strategy", strategies[i], "timeouts", "4", "crashes", "1",
            NULL
        };
        dlab_schedule_search s;
        search(&s, settings);
        assert_int_equal(s.found.verdict, DLAB_VERDICT_NO);
        assert_in_range(s.found.schedule.list.count, 8, 11); /* the shortest has 9, or 8 with a crash */
        dlab_replayed again;
        dlab_error err = { .code = DLAB_OK };
        assert_int_equal(dlab_replay_schedule(s.machine, dlab_choices_list(&s.found.schedule),
                                              s.found.schedule.list.count, NULL, NULL, &again, &err),
                         DLAB_OK);
        assert_int_equal(again.broken, s.found.broken);
        assert_int_equal(again.skipped, 0);
        dlab_schedule_search_free(&s);
    }
}

static void unknown_settings_are_named(void **state)
{
    dlab_schedule_search s = { .model = &dlab_consensus_raft };
    dlab_error err = { .code = DLAB_OK };
    (void)state;
    assert_int_equal(dlab_schedule_search_default(&s, &err), DLAB_OK);
    assert_int_equal(dlab_schedule_search_set(&s, "crashs", "1", &err), DLAB_ENAME);
    assert_non_null(strstr(err.text, "crashs"));
    dlab_schedule_search_free(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(long_schedules_become_short),
                                        cmocka_unit_test(unknown_settings_are_named) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
