/* A delay queue gives events back in the order of a heap, however it wraps around, empties and grows. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <distlab/random.h>

#include "engine/containers/delay_queue.h"
#include "engine/containers/heap.h"

enum { STEPS = 10000 };

typedef struct item {
    dlab_due due;
    uint32_t id;
} item;

static void compare_with_heap(uint64_t different_delays)
{
    dlab_memory memory = { 0 };
    dlab_arena arena = { .memory = &memory };
    dlab_error err = { 0 };
    dlab_heap_entry *heap = dlab_arena_alloc(&arena, STEPS, sizeof *heap, &err);
    size_t count = 0;
    dlab_delay_queue q;
    assert_int_equal(dlab_delay_open(&q, sizeof(item), 1, &arena, &err), DLAB_OK);
    for (uint32_t step = 0; step < STEPS || count > 0; step++) {
        if (step < STEPS && (count == 0 || dlab_child_key(1, step) % 100 < 51)) {
            const dlab_due due = { .time = step / 3 + dlab_child_key(2, step) % different_delays,
                                   .word = step };
            if (dlab_delay_is_full(&q)) assert_int_equal(dlab_delay_grow(&q, sizeof(item), &arena, &err), 0);
            item *added = (different_delays > 1 ? dlab_delay_insert : dlab_delay_push)(&q, sizeof(item), due);
            added->id = step;
            dlab_heap_push(heap, count++, (dlab_heap_entry){ (int64_t)due.time, step, step });
        } else {
            const item *taken = dlab_delay_pop(&q, sizeof(item));
            assert_int_equal(taken->id, dlab_heap_pop(heap, count--).id);
        }
        assert_int_equal(dlab_delay_count(&q), count);
        assert_int_equal(q.first.time, count > 0 ? (uint64_t)heap[0].key : UINT64_MAX);
        assert_int_equal(q.first.word, count > 0 ? heap[0].tie : UINT64_MAX);
    }
    dlab_arena_free(&arena);
}

static void constant_delays(void **state)
{
    (void)state;
    compare_with_heap(1);
}

static void varying_delays(void **state)
{
    (void)state;
    compare_with_heap(7);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(constant_delays),
        cmocka_unit_test(varying_delays),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
