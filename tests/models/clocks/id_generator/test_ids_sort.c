/* The sort of ids can be stopped before it charges its first step. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "models/clocks/id_generator/id_generator.h"
#include "engine/frame/frame.h"

enum { IDS = 100000 };

static void the_counting_sort_can_be_stopped(void **state)
{
    static dlab_issued ids[IDS];
    dlab_memory memory = { 0 };
    atomic_int stop = 1;
    struct dlab_watch watch = { .stop = &stop };
    const dlab_model model = { .name = "ids" };
    dlab_ctx ctx = { .arena = { .memory = &memory },
                     .model = &model,
                     .steps_max = UINT64_MAX,
                     .poll_at = UINT64_MAX,
                     .watch = &watch };
    (void)state;
    for (uint64_t i = 0; i < IDS; i++) ids[i].id.low = i * 7919 % IDS;
    assert_null(dlab_id_generator_sorted(ids, IDS, &ctx));
    assert_int_equal(ctx.err.code, DLAB_ESTOP);
    assert_int_equal(ctx.steps, 0);
    dlab_arena_free(&ctx.arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(the_counting_sort_can_be_stopped) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
