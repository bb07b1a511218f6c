/* See switches.h. */
#include "engine/frame/switches.h"

#include <stdio.h>
#include <string.h>

#include "engine/frame/frame.h"

void dlab_switches_begin(dlab_switches *trial, const void *row, const dlab_pool *pool)
{
    memcpy(trial->row, row, trial->row_size);
    trial->pool = pool;
    memset(trial->is_switched, 0, sizeof trial->is_switched);
    trial->takes_second_choice = false;
    trial->met_fixed = false;
    trial->took_usual_choice = false;
}

const char *dlab_switch_value(const dlab_field *field, bool second, char *buffer)
{
    const char *bar = field->type == DLAB_CHOICE ? strchr(field->on, '|') : NULL;
    if (bar == NULL) return field->on;
    if (second) return bar + 1;
    (void)snprintf(buffer, DLAB_NAME_MAX, "%.*s", (int)(bar - field->on), field->on);
    return buffer;
}

static bool holds_in_trial(const dlab_switches *trial, const dlab_condition *condition, int test)
{
    const dlab_situation situation = { .params = trial->row, .pool = trial->pool, .expects_triggers = true };
    return dlab_condition_holds(condition, test, &situation);
}

/* The only value of a bool, a choice or a set of flags that passes a test, or else NaN. */
static double find_only_value(const dlab_clause *test, const dlab_field *field, const void *row)
{
    if (field->type == DLAB_BOOL) return 1;
    if (field->type != DLAB_CHOICE && field->type != DLAB_FLAGS) return NAN;
    /* A policy of the user comes after the choices, and is no value that can be filled in. */
    const int count = dlab_choices_count(field);
    const uint64_t built_in = count < 64 ? (UINT64_C(1) << count) - 1 : UINT64_MAX;
    uint64_t passing = built_in & (test->kind == DLAB_CLAUSE_NONE_OF ? ~test->mask : test->mask);
    /* The choice "both" would also bring a mechanism that nobody asked for. */
    for (int k = 0; k < count && k < 64 && __builtin_popcountll(passing) > 1; k++)
        if (strcmp(field->choices[k], "both") == 0) passing &= ~(UINT64_C(1) << k);
    if (__builtin_popcountll(passing) != 1) return NAN;
    if (field->type == DLAB_CHOICE) return __builtin_ctzll(passing);
    return test->kind == DLAB_CLAUSE_ONE_OF ? (double)((uint64_t)dlab_field_number(field, row) | passing)
                                            : NAN;
}

/* Give the parameter of a failing test a value that passes. Among alternatives, only its `on` counts. */
static bool switch_parameter(dlab_switches *trial, const dlab_condition *condition, int number,
                             bool is_alternative)
{
    const dlab_clause *test = &condition->tests[number];
    const int k = test->of == DLAB_OF_PARAM ? dlab_layout_number(trial->params, test->member.name) : -1;
    if (k < 0) return false;
    trial->met_fixed |= trial->is_fixed[k];
    const dlab_field *field = &trial->params->fields[k];
    const bool plants_bug = strcmp(field->name, "bug") == 0 || strcmp(field->name, "system_bug") == 0;
    if (trial->is_fixed[k] || test->negated || plants_bug) return false;

    dlab_error refusal = { .code = DLAB_OK };
    char name[DLAB_NAME_MAX];
    const char *on = field->on != NULL ? dlab_switch_value(field, trial->takes_second_choice, name) : NULL;
    const double only = is_alternative ? NAN : find_only_value(test, field, trial->row);
    if (!isnan(only)) (void)dlab_field_set_number(field, trial->row, only, &refusal);
    else if (on != NULL) (void)dlab_field_set_text(field, trial->row, on, NULL, NULL, &refusal);
    trial->is_switched[k] = true;
    trial->took_usual_choice |= isnan(only) && field->type == DLAB_CHOICE;
    return refusal.code == DLAB_OK && holds_in_trial(trial, condition, number);
}

static bool satisfy_test(dlab_switches *trial, const dlab_condition *condition, int number,
                         bool is_alternative)
{
    if (holds_in_trial(trial, condition, number)) return true;
    const dlab_clause *test = &condition->tests[number];
    /* The first alternative is the parameter's own mechanism. The others merely make use of it too. */
    if (test->kind == DLAB_CLAUSE_ANY)
        return test->child != 0 && satisfy_test(trial, condition, test->child, true);
    if (test->kind != DLAB_CLAUSE_ALL) return switch_parameter(trial, condition, number, is_alternative);
    bool all_hold = true;
    for (int child = test->child; child != 0; child = condition->tests[child].next)
        all_hold &= satisfy_test(trial, condition, child, is_alternative);
    return all_hold;
}

bool dlab_switches_satisfy(dlab_switches *trial, const dlab_condition *condition)
{
    /* Two tests can ask different values of one switch. */
    return satisfy_test(trial, condition, 0, false) && holds_in_trial(trial, condition, 0);
}
