/* Pools and free lists against a stack of what was given back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>
#include <distlab/random.h>

#include "engine/containers/pool.h"

enum { JOBS = 100 };

typedef struct job {
    uint32_t next, stamp;
    struct job *later;
} job;

static void the_last_row_given_is_taken_first(void **state)
{
    (void)state;
    dlab_memory memory = { 0 };
    dlab_error err = { 0 };
    DLAB_POOL(job) jobs = { 0 };
    uint32_t used[JOBS], given[JOBS];
    size_t uses = 0, gifts = 0;
    for (uint32_t step = 0; step < 5000; step++) {
        const uint64_t word = dlab_child_key(1, step);
        if (uses == 0 || (uses < JOBS && word >> 63)) {
            const size_t expected = gifts > 0 ? given[--gifts] : jobs.count;
            used[uses] = dlab_pool_take(&jobs, next, &memory, &err);
            assert_int_equal(used[uses], expected);
            assert_int_equal(jobs.rows[used[uses++]].stamp++ % 2, 0);
        } else {
            const size_t k = word % uses;
            given[gifts++] = used[k];
            jobs.rows[used[k]].stamp++;
            dlab_pool_give(&jobs, next, used[k]);
            used[k] = used[--uses];
        }
    }
    dlab_rows_free(&jobs, &memory);
    assert_int_equal(memory.used, 0);
}

static void no_row_is_taken_without_memory(void **state)
{
    (void)state;
    dlab_memory memory = { .fail_at = 1 };
    dlab_error err = { 0 };
    DLAB_POOL(job) jobs = { 0 };
    assert_int_equal(dlab_pool_take(&jobs, next, &memory, &err), DLAB_NO_ROW);
    assert_int_not_equal(err.code, DLAB_OK);
}

static void a_chain_is_a_stack(void **state)
{
    (void)state;
    job jobs[3], *first = NULL;
    for (int k = 0; k < 3; k++) dlab_free_chain_push(&first, later, &jobs[k]);
    for (int k = 2; k >= 0; k--) assert_ptr_equal(dlab_free_chain_pop(&first, later), &jobs[k]);
    assert_null(dlab_free_chain_pop(&first, later));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_last_row_given_is_taken_first),
        cmocka_unit_test(no_row_is_taken_without_memory),
        cmocka_unit_test(a_chain_is_a_stack),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
