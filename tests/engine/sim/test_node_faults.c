/* Overlapping faults of a node outside the world. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "engine/sim/node_faults.h"

static void only_the_first_beginning_and_the_last_end_count(void **state)
{
    (void)state;
    dlab_node_faults node = DLAB_NO_FAULTS;
    const int32_t kinds[] = { DLAB_FAULT_CRASH, DLAB_FAULT_PAUSE, DLAB_FAULT_ISOLATE, DLAB_FAULT_CLOG };
    for (int k = 0; k < 4; k++) {
        assert_true(dlab_node_faults_count(&node, kinds[k], true));
        assert_false(dlab_node_faults_count(&node, kinds[k], true));
    }
    assert_true(node.crashes == 2 && node.pauses == 2 && node.isolations == 2 && node.clogs == 2);
    assert_false(dlab_node_faults_count(&node, DLAB_FAULT_GRAY, true));
    for (int k = 0; k < 4; k++) {
        assert_false(dlab_node_faults_count(&node, kinds[k], false));
        assert_true(dlab_node_faults_count(&node, kinds[k], false));
    }
}

static void factors_multiply_and_leave_no_rounding_error(void **state)
{
    (void)state;
    const dlab_fault_row rows[] = { { .amount = 1.1 }, { .amount = 3.3 }, { .amount = 7 } };
    dlab_fault all[] = { { .row = 0, .blow = { .kind = DLAB_FAULT_SLOW, .victim = 2 } },
                         { .row = 1, .blow = { .kind = DLAB_FAULT_SLOW, .victim = 2 } },
                         { .row = 2, .blow = { .kind = DLAB_FAULT_DISK_SLOW, .victim = 2 } } };
    const dlab_faults faults = { .rows = rows, .processes = all, .count = 3 };
    dlab_node_faults node = DLAB_NO_FAULTS;
    for (int begins = 1; begins >= 0; begins--) {
        for (int k = 0; k < 3; k++) {
            all[k].active = begins;
            assert_false(dlab_node_faults_apply(&node, &faults, &all[k], begins));
        }
        assert_true(node.slow == (begins ? 1.1 * 3.3 : 1) && node.disk_slow == (begins ? 7 : 1));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_first_beginning_and_the_last_end_count),
        cmocka_unit_test(factors_multiply_and_leave_no_rounding_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
