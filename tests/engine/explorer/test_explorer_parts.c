/* The explorer's tables against plain arrays, and its ways of shortening a schedule, each by itself. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "engine/explorer/explorer.h"
#include "engine/explorer/known.h"
#include "engine/explorer/tree.h"

static void the_tree_returns_ordinals_of_every_size(void **unused)
{
    enum { STATES = 300, SIZES = 11, DEPTH_MAX = 8 };
    static const uint32_t ordinals[SIZES] = { 0,     1,     126,     127,      128,           255,
                                              16382, 16383, 2097151, 1u << 28, UINT32_MAX - 1 };
    dlab_memory memory = { 0 };
    dlab_tree tree = { 0 };
    uint32_t path[DEPTH_MAX];
    (void)unused;
    /* Only even states have successors. */
    for (uint64_t state = 1; state < STATES; state++)
        assert_int_equal(dlab_tree_add(&tree, state / 6 * 2, ordinals[state % SIZES], &memory, NULL),
                         DLAB_OK);
    for (uint64_t state = 0; state < STATES; state++) {
        const size_t length = dlab_tree_path(&tree, state, path, DEPTH_MAX);
        size_t depth = 0;
        for (uint64_t at = state; at != 0; at = at / 6 * 2)
            assert_int_equal(path[depth++], ordinals[at % SIZES]);
        assert_int_equal(length, depth);
    }
    assert_int_equal(dlab_tree_path(&tree, STATES - 1, path, 2), 2);
    dlab_tree_free(&tree, &memory);
    assert_int_equal(memory.used, 0);
}

static void known_states_keep_their_data_when_the_table_grows(void **unused)
{
    enum { STATES = 200 };
    const uint64_t spread = 0x9e3779b97f4a7c15u;
    (void)unused;
    for (int columns = 0; columns < 4; columns++) {
        const bool has_sleep_sets = columns & 1;
        const bool has_depths = columns & 2;
        dlab_memory memory = { 0 };
        dlab_known known;
        bool found;
        assert_int_equal(dlab_known_open(&known, 64, has_sleep_sets, has_depths, &memory, NULL), DLAB_OK);
        for (uint32_t state = 1; state <= STATES; state++) {
            const uint64_t slot = dlab_known_place(&known, state * spread, &found, &memory, NULL);
            assert_false(found);
            assert_int_equal(known.count, state);
            if (has_sleep_sets) known.asleep[slot] = 3 * state;
            if (has_depths) known.depths[slot] = state;
        }
        for (uint32_t state = 1; state <= STATES; state++) {
            const uint64_t slot = dlab_known_place(&known, state * spread, &found, &memory, NULL);
            assert_true(found);
            assert_true(has_sleep_sets ? known.asleep[slot] == 3 * state : known.asleep == NULL);
            assert_true(has_depths ? known.depths[slot] == state : known.depths == NULL);
        }
        dlab_known_close(&known, &memory);
        assert_int_equal(memory.used, 0);
    }
}

/* --- A walker must not reach the goal. It can turn, and advances only after whole circles. Advances
 * are named after the turns so far, so a circle can only be deleted as a whole, and with substitutes for
 * later steps. */

enum { GOAL = 9, CIRCLE = 5 };
enum { ADVANCE = DLAB_CHOICE_PRIVATE, TURN };

typedef struct walker {
    uint32_t position, turns;
} walker;

static void init(const dlab_machine *machine, void *state) { memset(state, 0, machine->size); }

static uint32_t list_actions(const dlab_machine *machine, const void *state, dlab_choice *out)
{
    const walker *now = state;
    uint32_t count = 0;
    (void)machine;
    if (now->turns % CIRCLE == 0) out[count++] = dlab_choice_at(ADVANCE, 0, now->turns);
    if (now->turns < CIRCLE) out[count++] = dlab_choice_at(TURN, 0, 0);
    return count;
}

static uint32_t actor(const dlab_machine *machine, dlab_choice action)
{
    (void)machine;
    (void)action;
    return 0;
}

static int step(const dlab_machine *machine, void *state, dlab_choice action, dlab_chooser *chooser)
{
    walker *now = state;
    (void)machine;
    (void)chooser;
    if (dlab_choice_kind(action) == TURN) now->turns++;
    else now->position++;
    return DLAB_OK;
}

static int check(const dlab_machine *machine, const void *state)
{
    (void)machine;
    return ((const walker *)state)->position == GOAL ? 0 : -1;
}

static const dlab_machine walk = { .name = "walk",
                                   .size = sizeof(walker),
                                   .actions_max = 2,
                                   .processes = 1,
                                   .actor = actor,
                                   .init = init,
                                   .actions = list_actions,
                                   .step = step,
                                   .check = check };

/* Give the exploration a schedule that reaches the goal, with a circle at this position. */
static void plant_circle(dlab_exploration *found, uint32_t circle_at)
{
    found->schedule = (dlab_choices){ .memory = &found->memory, .most = SIZE_MAX };
    for (uint32_t position = 0; position < GOAL; position++) {
        for (int turn = 0; position == circle_at && turn < CIRCLE; turn++)
            dlab_choices_note(&found->schedule, dlab_choice_at(TURN, 0, 0));
        dlab_choices_note(&found->schedule, dlab_choice_at(ADVANCE, 0, position < circle_at ? 0 : CIRCLE));
    }
}

static void expect_straight_walk_and_free(dlab_exploration *found)
{
    assert_int_equal(found->schedule.list.count, GOAL);
    for (size_t k = 0; k < GOAL; k++)
        assert_int_equal(dlab_choices_list(&found->schedule)[k], dlab_choice_at(ADVANCE, 0, 0));
    dlab_exploration_free(found);
    assert_int_equal(found->memory.used, 0);
}

static void a_detour_is_deleted_wherever_it_begins(void **unused)
{
    enum { TOO_LITTLE_FOR_A_SEARCH = 4096 };
    (void)unused;
    for (uint32_t circle_at = 0; circle_at < GOAL; circle_at++) {
        dlab_exploration found = { .machine = &walk, .memory_max = TOO_LITTLE_FOR_A_SEARCH };
        plant_circle(&found, circle_at);
        dlab_explorer_shrink(&found);
        expect_straight_walk_and_free(&found);
    }
}

static void without_actors_a_search_finds_the_shortest_end(void **unused)
{
    dlab_machine anonymous = walk;
    anonymous.actor = NULL;
    (void)unused;
    for (uint32_t circle_at = 0; circle_at < GOAL; circle_at++) {
        dlab_exploration found = { .machine = &anonymous };
        plant_circle(&found, circle_at);
        dlab_explorer_shrink(&found);
        expect_straight_walk_and_free(&found);
    }
}

static void random_runs_find_a_shorter_end(void **unused)
{
    (void)unused;
    for (uint32_t circle_at = GOAL - 3; circle_at < GOAL; circle_at++) {
        dlab_error err = { 0 };
        dlab_exploration found = { .machine = &walk };
        plant_circle(&found, circle_at);
        assert_int_equal(dlab_explorer_tails(&found, 200, &err), DLAB_OK);
        expect_straight_walk_and_free(&found);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_tree_returns_ordinals_of_every_size),
        cmocka_unit_test(known_states_keep_their_data_when_the_table_grows),
        cmocka_unit_test(a_detour_is_deleted_wherever_it_begins),
        cmocka_unit_test(without_actors_a_search_finds_the_shortest_end),
        cmocka_unit_test(random_runs_find_a_shorter_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
