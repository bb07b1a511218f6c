/* Shrinking replaces steps, and does not only delete them. Three clocks tick one by one or all at once, and a
 * stage ends when all have ticked since the last one. So the shortest schedule has two steps for each stage.
 * A random one mostly has four, with steps that do nothing in between. These keep the number of states far
 * above what a search from the first state can visit. Now and then a new epoch begins, for no reason. Steps
 * are named after their epoch, so none can be taken out without renaming what comes behind it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>
#include <distlab/distlab.h>

enum { CLOCKS = 3, STAGES = 8, IDLERS = 12, IDLE_MAX = 100, EPOCHS = 5 };
enum { TICK = DLAB_CHOICE_PRIVATE, TICK_ALL, END_STAGE, IDLE, NEW_EPOCH };

typedef struct clocks {
    uint8_t stage, ticked, epoch, idle[IDLERS];
} clocks;
enum { ALL = (1 << CLOCKS) - 1 };

static void init(const dlab_machine *m, void *state)
{
    (void)m;
    ((clocks *)state)->stage = 0;
}

static uint32_t possible(const dlab_machine *m, const void *state, dlab_choice *out)
{
    const clocks *c = state;
    uint32_t n = 0;
    (void)m;
    for (uint32_t i = 0; i < CLOCKS; i++)
        if ((c->ticked >> i & 1) == 0) out[n++] = dlab_choice_at(TICK, i, c->epoch);
    if (c->ticked == 0) out[n++] = dlab_choice_at(TICK_ALL, 0, c->epoch);
    if (c->ticked == ALL) out[n++] = dlab_choice_at(END_STAGE, 0, c->epoch);
    for (uint32_t i = 0; i < IDLERS; i++)
        if (c->idle[i] < IDLE_MAX) out[n++] = dlab_choice_at(IDLE, i, 0);
    if (c->epoch < EPOCHS) out[n++] = dlab_choice_at(NEW_EPOCH, 0, c->epoch);
    return n;
}

static uint32_t actor(const dlab_machine *m, dlab_choice action)
{
    (void)m;
    return (uint32_t)(dlab_choice_what(action) & 0xffffu);
}

static int step(const dlab_machine *m, void *state, dlab_choice action, dlab_chooser *chooser)
{
    clocks *c = state;
    const uint32_t i = actor(m, action);
    (void)chooser;
    switch (dlab_choice_kind(action)) {
    case TICK: c->ticked = (uint8_t)(c->ticked | 1u << i); break;
    case TICK_ALL: c->ticked = ALL; break;
    case END_STAGE:
        c->ticked = 0;
        c->stage++;
        break;
    case NEW_EPOCH: c->epoch++; break;
    default: c->idle[i]++; break;
    }
    return DLAB_OK;
}

static int check(const dlab_machine *m, const void *state)
{
    (void)m;
    return ((const clocks *)state)->stage == STAGES ? 0 : -1;
}

static void one_step_takes_the_place_of_several(void **state)
{
    const dlab_machine machine = { .name = "clocks",
                                   .size = sizeof(clocks),
                                   .actions_max = CLOCKS + IDLERS + 3,
                                   .processes = IDLERS,
                                   .actor = actor,
                                   .init = init,
                                   .actions = possible,
                                   .step = step,
                                   .check = check };
    (void)state;
    for (uint64_t key = 0; key < 10; key++) {
        dlab_error err = { .code = DLAB_OK };
        dlab_replayed again;
        dlab_exploration x = {
            .machine = &machine, .strategy = DLAB_STRATEGY_RANDOM, .key = key, .shrink = true
        };
        assert_int_equal(dlab_explore(&x, &err), DLAB_OK);
        assert_int_equal(x.verdict, DLAB_VERDICT_NO);
        print_message("%u entries, shrunk to %u\n", (unsigned)x.found_length,
                      (unsigned)x.schedule.list.count);
        assert_int_equal(x.schedule.list.count, 2 * STAGES);
        assert_int_equal(dlab_replay_schedule(&machine, dlab_choices_list(&x.schedule), 2 * STAGES, NULL,
                                              NULL, &again, &err),
                         DLAB_OK);
        assert_int_equal(again.broken, 0);
        assert_int_equal(again.skipped, 0);
        dlab_exploration_free(&x);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(one_step_takes_the_place_of_several) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
