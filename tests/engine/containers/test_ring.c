/* A ring gives numbers back in their order, however it wraps around and grows. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>
#include <distlab/random.h>

#include "engine/containers/ring.h"

static void first_in_first_out(void **state)
{
    (void)state;
    dlab_memory memory = { 0 };
    dlab_arena arena = { .memory = &memory };
    dlab_error err = { 0 };
    DLAB_RING(uint64_t) ring = { 0 };
    uint64_t pushed = 0, popped = 0;
    for (uint32_t step = 0; step < 20000; step++) {
        if (ring.count == 0 || dlab_child_key(1, step) % 100 < 52) {
            assert_int_equal(dlab_ring_reserve(&ring, 1, &arena, &err), DLAB_OK);
            *dlab_ring_push(&ring) = pushed++;
        } else assert_int_equal(*dlab_ring_pop(&ring), popped++);
        assert_int_equal(ring.count, pushed - popped);
        if (ring.count > 0) assert_int_equal(*dlab_ring_at(&ring, ring.count - 1), pushed - 1);
    }
    assert_in_range(ring.capacity, 512, 2048);
    dlab_arena_free(&arena);
}

static void a_failure_changes_nothing(void **state)
{
    (void)state;
    dlab_memory memory = { .fail_at = 1 };
    dlab_arena arena = { .memory = &memory };
    dlab_error err = { 0 };
    DLAB_RING(uint64_t) ring = { 0 };
    assert_int_not_equal(dlab_ring_reserve(&ring, 4, &arena, &err), DLAB_OK);
    assert_int_equal(ring.capacity, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(first_in_first_out),
        cmocka_unit_test(a_failure_changes_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
