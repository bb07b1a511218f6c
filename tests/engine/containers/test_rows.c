/* Typed rows keep their values, grow as a dlab_buffer does, and survive a failed allocation. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "engine/containers/rows.h"

typedef struct point {
    int x, y;
} point;

static void rows_grow_like_a_buffer(void **state)
{
    (void)state;
    dlab_memory memory = { 0 };
    dlab_error err = { 0 };
    DLAB_TYPED_ROWS(point) points = { 0 };
    dlab_buffer buffer = { .row_size = sizeof(point) };
    for (int k = 0; k < 1000; k++) {
        assert_int_equal(dlab_rows_push(&points, &memory, &err, (point){ k, -k }), DLAB_OK);
        *(point *)dlab_buffer_append(&buffer, &memory, &err) = points.rows[k];
        assert_int_equal(points.capacity, buffer.capacity);
    }
    assert_memory_equal(points.rows, DLAB_ROWS_OF(point, buffer), 1000 * sizeof(point));
    assert_int_equal(dlab_rows_extend(&points, points.capacity - points.count, &memory, &err), DLAB_OK);
    assert_int_equal(points.rows[points.count - 1].y, 0);
    assert_int_equal(dlab_rows_push(&points, &memory, &err, points.rows[7]), DLAB_OK); /* while they move */
    assert_int_equal(points.rows[points.count - 1].y, -7);
    dlab_rows_free(&points, &memory);
    dlab_buffer_free(&buffer, &memory);
    assert_int_equal(memory.used, 0);
}

static void a_failure_changes_nothing(void **state)
{
    (void)state;
    dlab_memory memory = { .fail_at = 1 };
    dlab_error err = { 0 };
    DLAB_TYPED_ROWS(point) points = { 0 };
    assert_null(dlab_rows_append(&points, &memory, &err));
    assert_int_not_equal(err.code, DLAB_OK);
    assert_int_not_equal(dlab_rows_reserve(&points, SIZE_MAX / 2, &memory, &err), DLAB_OK);
    assert_int_equal(points.count + points.capacity + memory.used, 0);
}

static void rows_are_enlarged_in_an_arena(void **state)
{
    (void)state;
    dlab_memory memory = { 0 };
    dlab_arena arena = { .memory = &memory };
    dlab_error err = { 0 };
    int *few = dlab_rows_enlarge(NULL, 0, 2, sizeof *few, &arena, &err);
    few[0] = 5;
    few[1] = 6;
    const int *more = dlab_rows_enlarge(few, 2, 4, sizeof *few, &arena, &err), expected[] = { 5, 6, 0, 0 };
    assert_memory_equal(more, expected, sizeof expected);
    assert_null(dlab_rows_enlarge(more, 4, SIZE_MAX / 2, sizeof *more, &arena, &err));
    assert_int_not_equal(err.code, DLAB_OK);
    dlab_arena_free(&arena);
    assert_int_equal(memory.used, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_grow_like_a_buffer),
        cmocka_unit_test(a_failure_changes_nothing),
        cmocka_unit_test(rows_are_enlarged_in_an_arena),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
