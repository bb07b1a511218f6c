/* Bisection against every place of the border, and against a square root. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "engine/containers/bisect.h"

static void the_border_is_found_wherever_it_is(void **state)
{
    (void)state;
    for (int64_t low = -5; low <= 5; low++)
        for (int64_t high = low; high <= 20; high++)
            for (int64_t border = low; border <= high; border++)
                assert_int_equal(DLAB_FIRST_WHERE(int64_t, k, low, high, k >= border), border);
    assert_int_equal(DLAB_FIRST_WHERE(uint32_t, k, 1, UINT32_MAX, k >= UINT32_MAX - 1), UINT32_MAX - 1);
}

static void each_round_halves_the_interval(void **state)
{
    (void)state;
    double low = 1, high = 2;
    DLAB_BISECT(x, low, high, 40, x * x >= 2);
    assert_true(low * low < 2 && high * high >= 2 && high - low == 0x1p-40);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_border_is_found_wherever_it_is),
        cmocka_unit_test(each_round_halves_the_interval),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
