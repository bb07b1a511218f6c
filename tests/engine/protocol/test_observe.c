/* A node applies a value that breaks the invariant, and only `observe` tells the check of it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>
#include <distlab/distlab.h>

typedef struct own_params {
    dlab_trial_params trial;
} own_params;

static dlab_core core;
static dlab_subject subject = { .core = &core, .servers = 1 };

static void step(const dlab_core *of, uint32_t me, void *state, const dlab_input *in, dlab_outputs *out)
{
    (void)of;
    (void)me;
    if (in->kind == DLAB_ON_START) dlab_set_timer(out, 0, 1000000, 2000000);
    if (in->kind == DLAB_ON_TIMER) dlab_apply(out, 0, ++*(uint32_t *)state, 0);
}

static void observe(const dlab_core *of, void *ghost, uint32_t node, const dlab_output *o)
{
    (void)of;
    (void)node;
    *(uint32_t *)ghost = o->message.a;
}

static int check_applied(const dlab_core *of, const dlab_view *v)
{
    return of->ghost_bytes > 0 && *(const uint32_t *)v->ghost > 0 ? 0 : -1;
}

/* It keeps the ghost up to date by itself, so it needs no `observe`. */
static int check_growing(const dlab_core *of, const dlab_view *v)
{
    uint32_t *highest = v->ghost;
    const uint32_t count = *(const uint32_t *)dlab_view_node(v, 0);
    (void)of;
    if (count < *highest) return 0;
    *highest = count;
    return -1;
}

static int target(const void *params, dlab_target *out, dlab_arena *arena, dlab_error *err)
{
    (void)params;
    (void)arena;
    (void)err;
    out->subject = &subject;
    return DLAB_OK;
}

static int verdict(dlab_error *err)
{
    static const dlab_field fields[] = { DLAB_GROUP(own_params, trial, dlab_trial_fields), DLAB_END };
    static const dlab_model model = { .abi = DLAB_ABI,
                                      .name = "mine.counter",
                                      .params = fields,
                                      .params_size = sizeof(own_params),
                                      .target = target };
    dlab_schedule_search s = { .model = &model, .threads = 1 };
    *err = (dlab_error){ .code = DLAB_OK };
    assert_int_equal(dlab_schedule_search_default(&s, err), DLAB_OK);
    dlab_schedule_search_set(&s, "operations", "0", err);
    s.options.strategy = DLAB_STRATEGY_BREADTH_FIRST;
    (void)dlab_search_schedules(&s, err);
    const int found = (int)s.found.verdict;
    dlab_schedule_search_free(&s);
    return found;
}

static void a_missing_observe_gives_no_proof(void **state)
{
    static const char *const names[] = { "safe", NULL };
    static const dlab_trace_schema schema = { .invariants = names };
    dlab_error err;
    (void)state;
    core = (dlab_core){ .name = "mine.counter",
                        .nodes = 1,
                        .timers = 1,
                        .state_bytes = sizeof(uint32_t),
                        .ghost_bytes = sizeof(uint32_t),
                        .outputs_max = 1,
                        .schema = &schema,
                        .step = step,
                        .observe = observe,
                        .check = check_applied };
    assert_int_equal(verdict(&err), DLAB_VERDICT_NO);

    core.observe = NULL;
    assert_int_equal(verdict(&err), DLAB_VERDICT_UNKNOWN);
    assert_int_equal(err.code, DLAB_EINVAL);
    assert_non_null(strstr(err.text, ".observe is missing"));

    core.check = check_growing;
    assert_int_equal(verdict(&err), DLAB_VERDICT_YES);

    core.check = check_applied;
    core.ghost_bytes = 0;
    assert_int_equal(verdict(&err), DLAB_VERDICT_YES);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(a_missing_observe_gives_no_proof) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
