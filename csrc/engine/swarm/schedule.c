/* See internal.h. A schedule is a list of choices (chooser.h): the numbers of the recipe that are not 0, and
 * then the steps. A `tick` gives the wait of the steps after it, and an `amount` that of the next step. */
#include "engine/swarm/internal.h"

enum { CHOICE_AMOUNT = 253, CHOICE_LATER_RECIPE = 254, CHOICE_RECIPE = 255 };

/* A choice has a number of the recipe and its index. Those after the first have a wider index. */
enum { RECIPE_NUMBERS = sizeof(swarm_recipe) / sizeof(uint64_t), FIRST_NUMBERS = 15 };
enum { FIRST_INDEX_BITS = 4, LATER_INDEX_BITS = 6 };
_Static_assert(RECIPE_NUMBERS <= 1 << LATER_INDEX_BITS, "a schedule cannot name all numbers of a recipe");

enum { SECONDS_MAX = 1000000 }; /* of the times in a recipe, as in a trial */

/* A kind of step that chooser.h has no name for takes a number from DLAB_CHOICE_PRIVATE on. */
static const unsigned choice_kinds[STEP_KINDS] = {
    [STEP_DELIVER] = DLAB_CHOICE_DELIVER,
    [STEP_TIMER] = DLAB_CHOICE_TIMER,
    [STEP_CRASH] = DLAB_CHOICE_CRASH,
    [STEP_RESTART] = DLAB_CHOICE_RESTART,
    [STEP_PAUSE] = DLAB_CHOICE_FAULT,
    [STEP_WAKE] = DLAB_CHOICE_READY,
    [STEP_CUT] = DLAB_CHOICE_FAULT,
    [STEP_HEAL] = DLAB_CHOICE_HEAL,
    [STEP_CLOCK] = DLAB_CHOICE_PRIVATE,
    [STEP_GIVEN] = DLAB_CHOICE_PRIVATE + 1,
    [STEP_GIVEN_END] = DLAB_CHOICE_PRIVATE + 2,
};

static uint64_t push_bits(uint64_t word, uint64_t value, unsigned bits)
{
    return word << bits | low_bits(value, bits);
}

static uint32_t pop_bits(uint64_t *word, unsigned bits)
{
    const uint32_t value = (uint32_t)low_bits(*word, bits);
    *word >>= bits;
    return value;
}

static dlab_choice choice_of(const swarm_step *step)
{
    uint64_t what = 0;
    if (step->kind == STEP_DELIVER) {
        what = push_bits(step->ordinal, step->is_copy, 1);
        what = push_bits(push_bits(what, step->sent_by, STEP_BITS), step->label, TYPE_BITS);
        what = push_bits(what, step->from, NODE_BITS);
    } else if (step->kind == STEP_TIMER) {
        what = push_bits(step->draws, step->label, TIMER_BITS);
    } else if (step->kind == STEP_CUT || step->kind == STEP_PAUSE) {
        what = push_bits(step->side, step->kind == STEP_CUT ? step->label : DLAB_FAULT_PAUSE, SHAPE_BITS);
    } else if (is_given(step)) {
        what = step->label;
    }
    return dlab_choice_of(choice_kinds[step->kind], push_bits(what, step->node, NODE_BITS));
}

/* False if the choice is no step. */
static bool read_step(dlab_choice choice, swarm_step *step)
{
    uint64_t what = dlab_choice_what(choice);
    while (step->kind < STEP_KINDS && choice_kinds[step->kind] != dlab_choice_kind(choice)) step->kind++;
    step->node = pop_bits(&what, NODE_BITS);
    if (step->kind == STEP_DELIVER) {
        step->from = pop_bits(&what, NODE_BITS);
        step->label = pop_bits(&what, TYPE_BITS);
        step->sent_by = pop_bits(&what, STEP_BITS);
        step->is_copy = pop_bits(&what, 1);
        step->ordinal = pop_bits(&what, ORDINAL_BITS);
    } else if (step->kind == STEP_TIMER) {
        step->label = pop_bits(&what, TIMER_BITS);
        step->draws = pop_bits(&what, STEP_BITS);
    } else if (is_given(step)) {
        step->label = (uint32_t)what;
    } else if (step->kind == STEP_PAUSE) {
        step->label = pop_bits(&what, SHAPE_BITS);
        step->side = what;
        if (step->label == DLAB_FAULT_PAUSE) return true;
        step->kind = STEP_CUT;
        return step->label == DLAB_FAULT_PARTITION || step->label == DLAB_FAULT_ONE_WAY ||
               step->label == DLAB_FAULT_BRIDGE || step->label == DLAB_FAULT_CLOG;
    }
    return step->kind < STEP_KINDS;
}

static dlab_choice choice_of_number(uint64_t number, uint64_t index)
{
    if (index < FIRST_NUMBERS)
        return dlab_choice_of(CHOICE_RECIPE, push_bits(number, index, FIRST_INDEX_BITS));
    return dlab_choice_of(CHOICE_LATER_RECIPE, push_bits(number, index, LATER_INDEX_BITS));
}

/* False if the choice is no number of a recipe. */
static bool read_number(dlab_choice choice, uint64_t numbers[RECIPE_NUMBERS])
{
    const unsigned kind = dlab_choice_kind(choice);
    if (kind != CHOICE_RECIPE && kind != CHOICE_LATER_RECIPE) return false;
    uint64_t what = dlab_choice_what(choice);
    const uint32_t index = pop_bits(&what, kind == CHOICE_RECIPE ? FIRST_INDEX_BITS : LATER_INDEX_BITS);
    if (index >= RECIPE_NUMBERS) return false;
    numbers[index] = what;
    return true;
}

static int64_t signed_what(dlab_choice choice)
{
    const uint64_t sign = DLAB_CHOICE_WHAT_MASK / 2 + 1;
    return (int64_t)(dlab_choice_what(choice) ^ sign) - (int64_t)sign;
}

int dlab_swarm_write(const swarm_recipe *recipe, const swarm_script *script, dlab_choices *schedule,
                     dlab_error *err)
{
    uint64_t numbers[RECIPE_NUMBERS];
    int64_t wait = 0;
    memcpy(numbers, recipe, sizeof numbers);
    schedule->most = RECIPE_NUMBERS + 3 * script->count;
    for (uint64_t k = 0; k < RECIPE_NUMBERS; k++)
        if (numbers[k] != 0) dlab_choices_note(schedule, choice_of_number(numbers[k], k));
    for (const swarm_step *step = script->rows; step < script->rows + script->count; step++) {
        if (step->wait != wait)
            dlab_choices_note(schedule, dlab_choice_of(DLAB_CHOICE_TICK, (uint64_t)step->wait));
        wait = step->wait;
        if (step->amount != 0)
            dlab_choices_note(schedule, dlab_choice_of(CHOICE_AMOUNT, (uint64_t)step->amount));
        dlab_choices_note(schedule, choice_of(step));
    }
    return schedule->incomplete ? dlab_fail(err, DLAB_ENOMEM, "there is no memory for the schedule")
                                : DLAB_OK;
}

bool dlab_swarm_is_schedule(const dlab_choice *schedule, size_t count)
{
    return count > 0 && dlab_choice_kind(schedule[0]) == CHOICE_RECIPE;
}

static bool is_valid(const swarm_recipe *recipe)
{
    const uint64_t most = (uint64_t)dlab_ns(SECONDS_MAX);
    return recipe->mode <= MODE_SETTLES && recipe->nodes <= DLAB_SWARM_NODES_MAX && recipe->steps_max > 0 &&
           recipe->steps_max <= STEPS_MAX && recipe->scale > 0 && recipe->scale <= most &&
           recipe->duration > 0 && recipe->duration <= most && recipe->heal_time <= most;
}

int dlab_swarm_read(const dlab_choice *schedule, size_t count, swarm_recipe *recipe, swarm_script *script,
                    dlab_memory *memory, dlab_error *err)
{
    uint64_t numbers[RECIPE_NUMBERS] = { 0 };
    swarm_step step = { 0 };
    for (size_t k = 0; k < count; k++) {
        const unsigned kind = dlab_choice_kind(schedule[k]);
        if (kind == DLAB_CHOICE_TICK) step.wait = (int64_t)dlab_choice_what(schedule[k]);
        if (kind == CHOICE_AMOUNT) step.amount = signed_what(schedule[k]);
        if (kind == DLAB_CHOICE_TICK || kind == CHOICE_AMOUNT || read_number(schedule[k], numbers)) continue;
        step.number = (uint32_t)script->count + 1;
        if (!read_step(schedule[k], &step) || script->count == STEPS_MAX)
            return dlab_fail(err, DLAB_EINVAL, "entry %zu of the schedule is no step of a swarm", k);
        if (dlab_rows_push(script, memory, err, step)) return err->code;
        step = (swarm_step){ .wait = step.wait };
    }
    memcpy(recipe, numbers, sizeof numbers);
    if (recipe->features > FEATURES_OF_SEARCH)
        return dlab_fail(err, DLAB_EINVAL, "the schedule was made by a later version of distlab");
    if (is_valid(recipe)) return DLAB_OK;
    return dlab_fail(err, DLAB_EINVAL, "the schedule does not begin like that of a swarm; give all of it");
}
