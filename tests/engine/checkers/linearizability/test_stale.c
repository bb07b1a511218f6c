/* The quick refutation by one stale read against the check of the whole history. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "engine/checkers/linearizability/check.h"

enum { HISTORIES = 1000 };

static void one_register_gives_the_verdict_of_all(void **state)
{
    int valid = 0, refuted = 0;
    (void)state;
    for (uint64_t seed = 0; seed < HISTORIES; seed++) {
        dlab_memory memory = { 0 };
        dlab_error err = { 0 };
        dlab_history history;
        dlab_check_result whole, quick;
        dlab_check_options options = { .specification = DLAB_SPECIFICATION_CAS_REGISTER };
        dlab_rng rng;
        dlab_rng_seed(&rng, seed, 1, 1);
        const dlab_generator g = { .kind =
                                       seed % 4 == 0 ? DLAB_GENERATOR_CAS_REGISTER : DLAB_GENERATOR_REGISTER,
                                   .ops = 200,
                                   .clients = 1 + (int64_t)(seed % 5),
                                   .keys = 1 + (int64_t)(seed % 11),
                                   .values = seed % 3 == 0 ? 3 : 0,
                                   .read_fraction = 0.5,
                                   .crash_rate = seed % 7 == 0 ? 0.05 : 0,
                                   .bug_rate = seed % 13 < 6 ? 0.03 : 0 };
        assert_int_equal(dlab_history_open(&history, &memory, &err), DLAB_OK);
        assert_int_equal(dlab_generate_history(&g, &rng, &history, NULL, &err), DLAB_OK);
        assert_int_equal(dlab_check_history(&history, &options, &memory, &whole, &err), DLAB_OK);
        options.verdict_only = true;
        assert_int_equal(dlab_check_history(&history, &options, &memory, &quick, &err), DLAB_OK);
        assert_int_equal(quick.verdict, whole.verdict);
        valid += whole.verdict == DLAB_VERDICT_YES;
        refuted += dlab_linearizability_refute(&history, &options, &memory, &err);
        dlab_check_result_free(&whole);
        dlab_check_result_free(&quick);
        dlab_history_close(&history);
        assert_int_equal(memory.used, 0);
    }
    print_message("%d histories are linearizable, %d were refuted by one register\n", valid, refuted);
    assert_true(valid > HISTORIES / 10 && refuted > HISTORIES / 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(one_register_gives_the_verdict_of_all) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
