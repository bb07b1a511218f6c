/* Appended pieces against one call of snprintf, for every size of the array. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "engine/containers/text.h"

static void pieces_are_cut_as_snprintf_cuts(void **state)
{
    (void)state;
    for (size_t size = 0; size < 20; size++) {
        char expected[20], *text = size > 0 ? malloc(size) : NULL;
        const int length = snprintf(expected, size, "%s%d of %.1f", "node ", 12, 0.5);
        dlab_appender to = dlab_appender_of(text, size);
        if (size > 0) assert_string_equal(text, "");
        dlab_append(&to, "%s", "node ");
        dlab_append(&to, "%d", 12);
        dlab_append(&to, " of %.1f", 0.5);
        assert_int_equal(to.length, length);
        assert_int_equal(dlab_appender_is_cut(&to), (size_t)length >= size);
        if (size > 0) assert_string_equal(text, expected);
        free(text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pieces_are_cut_as_snprintf_cuts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
