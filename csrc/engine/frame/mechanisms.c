/* See mechanisms.h. Parameters come first, because blank cells of tables inherit their switches. */
#include "engine/frame/mechanisms.h"

#include <stdio.h>
#include <string.h>

#include "engine/frame/switches.h"
#include "engine/frame/warning.h"

/* What the points of a call say about one setting: a parameter, or a cell of a table. */
typedef struct setting {
    bool is_on;      /* its value asks for something at some point */
    bool is_changed; /* that value is not the default */
    bool is_met;     /* it can apply at some point */
    bool fails_here; /* of a cell: it cannot apply at the current point */
    dlab_warning *idle;
    const char *rival; /* another setting, which its switches would leave without effect */
} setting;

typedef struct survey {
    const dlab_call *call;
    dlab_model unchecked; /* a row can be invalid until its switches are on */
    dlab_memory memory;
    dlab_arena arena;
    dlab_error *err;
    dlab_ready ready;
    dlab_condition *conditions[DLAB_FIELDS_MAX]; /* parsed when they are first needed */
    setting settings[DLAB_FIELDS_MAX];
    dlab_switches trial;
    bool needs_pass; /* another one over the points, since this one has changed something */
} survey;

bool dlab_value_is_on(const dlab_field *field, const void *row, const dlab_pool *pool)
{
    if (dlab_field_is_off(field, row)) return false;
    if (field->type == DLAB_TABLE || dlab_field_is_phrase(field)) return !dlab_field_is_default(field, row);
    if (field->type == DLAB_DISTRIBUTION)
        return dlab_distribution_mean((const void *)((const char *)row + field->offset), pool) != 0;
    const double number = dlab_field_number(field, row);
    if (field->type != DLAB_CHOICE) return number != 0;
    if (!(number >= 0 && number < dlab_choices_count(field))) return true; /* a policy of the user */
    const char *choice = field->choices[(int)number];
    return strcmp(choice, "none") != 0 && strcmp(choice, "off") != 0;
}

void dlab_describe_idle(dlab_warning *warning, const char *name, const dlab_condition *condition,
                        const dlab_situation *situation)
{
    dlab_appender text = dlab_warning_begin(warning, DLAB_WARNING_UNUSED, name);
    dlab_append(&text, "%s has no effect: it applies only if ", name);
    warning->condition = strlen(warning->text);
    dlab_condition_describe(condition, situation, &text);
}

static char *row_at(const dlab_call *call, size_t point)
{
    return (char *)call->rows + point * call->model->params_size;
}

/* A call that names a rate or a probability has asked for its mechanism. At 0, that merely never fires. */
static void mark_chosen_amounts(dlab_condition *condition, const dlab_call *call)
{
    for (dlab_clause *test = condition->tests; test < condition->tests + condition->count; test++) {
        if (test->kind != DLAB_CLAUSE_ON || test->of != DLAB_OF_PARAM || test->negated) continue;
        const int k = dlab_layout_number(call->params, test->member.name);
        test->is_trigger |= k >= 0 && call->chosen[k] && call->params->fields[k].type == DLAB_DOUBLE &&
                            !call->params->fields[k].optional;
    }
}

/* The condition of parameter k; NULL if it always applies, or after an error. */
static dlab_condition *condition_of(survey *s, int k)
{
    if (s->conditions[k] == NULL) {
        dlab_condition *parsed = dlab_arena_take(&s->arena, 1, sizeof *parsed, s->err);
        if (parsed == NULL || dlab_condition_open(parsed, s->call->model, s->call->params->names[k], s->err))
            return NULL;
        mark_chosen_amounts(parsed, s->call);
        s->conditions[k] = parsed;
    }
    return s->conditions[k]->tests[0].child != 0 ? s->conditions[k] : NULL;
}

/* Begin a pass over the points. Rows and tables may have changed since the last one. */
static int begin_pass(survey *s)
{
    const dlab_call *call = s->call;
    s->needs_pass = false;
    dlab_ready_close(&s->ready);
    return dlab_ready_open(&s->ready, &s->unchecked, call->params, &call->pool, call->catalogue, &s->memory,
                           s->err);
}

/* Prepare a point. An invalid one says nothing about the settings, and is refused elsewhere. */
static bool prepare_point(survey *s, size_t point)
{
    struct dlab_watch *watch = s->call->watch;
    if (watch != NULL && dlab_must_stop(watch)) (void)dlab_fail(s->err, DLAB_ESTOP, "stopped");
    dlab_error invalid;
    invalid.code = DLAB_OK;
    return s->err->code == DLAB_OK &&
           dlab_ready_row(&s->ready, row_at(s->call, point), watch, &invalid) == DLAB_OK;
}

static dlab_situation situation_of(const survey *s, const void *row)
{
    return (dlab_situation){ .params = row, .pool = &s->ready.pool, .expects_triggers = true };
}

/* Note a value of a setting that asks for something, and whether it can apply in this situation. */
static void note_value(survey *s, setting *noted, const char *name, const dlab_condition *condition,
                       const dlab_situation *situation, bool is_default)
{
    noted->is_on = true;
    noted->is_changed |= !is_default;
    if (noted->idle != NULL) return;
    noted->idle = dlab_arena_take(&s->arena, 1, sizeof *noted->idle, s->err);
    if (noted->idle != NULL) dlab_describe_idle(noted->idle, name, condition, situation);
}

static void report_idle(survey *s, const setting *noted)
{
    if (noted->is_met || !noted->is_changed || s->err->code != DLAB_OK) return;
    dlab_appender text = { noted->idle->text, sizeof noted->idle->text, strlen(noted->idle->text) };
    if (noted->rival != NULL) dlab_append(&text, ", but then %s has none", noted->rival);
    dlab_warnings *to = s->call->idle;
    if (to != NULL) to->take(to->arg, noted->idle);
    else
        (void)dlab_fail(s->err, DLAB_EINVAL, "%s: %s; change that, or leave the setting out",
                        s->call->model->name, noted->idle->text);
}

/* Begin a trial with the prepared point. A switch that has a value of the caller's stays as it is. */
static void begin_trial(survey *s, size_t point)
{
    const dlab_call *call = s->call;
    dlab_switches_begin(&s->trial, s->ready.row, &s->ready.pool);
    for (int k = 0; k < call->params->count; k++) {
        const bool is_default = dlab_field_is_default(&call->params->fields[k], row_at(call, point));
        s->trial.is_fixed[k] = call->chosen[k] || !(is_default || call->switched[k]);
    }
}

/* --- Parameters */

/* A setting whose effect the trial would end, as a closed load does for an arrival rate; or NULL. */
static const char *find_disabled_setting(survey *s, size_t point)
{
    const dlab_call *call = s->call;
    const dlab_situation before = situation_of(s, s->ready.row);
    const dlab_situation after = situation_of(s, s->trial.row);
    for (int k = 0; k < call->params->count; k++) {
        const dlab_condition *condition = call->chosen[k] ? condition_of(s, k) : NULL;
        if (condition != NULL &&
            dlab_value_is_on(&call->params->fields[k], row_at(call, point), &call->pool) &&
            dlab_condition_holds(condition, 0, &before) && !dlab_condition_holds(condition, 0, &after))
            return call->params->names[k];
    }
    return NULL;
}

/* Note which chosen parameters can apply at the prepared point. Returns whether all of them can by now. */
static bool visit_parameters(survey *s, size_t point)
{
    const dlab_call *call = s->call;
    const dlab_situation situation = situation_of(s, s->ready.row);
    bool all_are_met = true;
    for (int k = 0; k < call->params->count; k++) {
        setting *noted = &s->settings[k];
        const dlab_condition *condition = call->chosen[k] && !noted->is_met ? condition_of(s, k) : NULL;
        if (condition == NULL) continue;
        noted->is_met = dlab_condition_holds(condition, 0, &situation);
        if (noted->is_met) continue;
        all_are_met = false;
        const dlab_field *field = &call->params->fields[k];
        if (!noted->is_changed && dlab_value_is_on(field, row_at(call, point), &call->pool))
            note_value(s, noted, field->name, condition, &situation,
                       dlab_field_is_default(field, row_at(call, point)));
    }
    return all_are_met;
}

/* Turn on the switches of parameter k at all points, if it can then apply at the prepared one. */
static void switch_for_parameter(survey *s, size_t point, int k)
{
    const dlab_call *call = s->call;
    begin_trial(s, point);
    if (!dlab_switches_satisfy(&s->trial, s->conditions[k])) return;
    s->settings[k].rival = find_disabled_setting(s, point);
    if (s->settings[k].rival != NULL) {
        begin_trial(s, point);
        s->trial.takes_second_choice = true;
        if (!dlab_switches_satisfy(&s->trial, s->conditions[k]) || find_disabled_setting(s, point)) return;
    }
    for (int i = 0; i < call->params->count; i++) {
        if (!s->trial.is_switched[i]) continue;
        const dlab_field *field = &call->params->fields[i];
        for (size_t row = 0; row < call->row_count; row++)
            dlab_field_copy(field, row_at(call, row), field, s->trial.row);
        call->switched[i] = true;
        s->needs_pass = true;
    }
}

static bool needs_switch(const setting *noted) { return noted->is_on && !noted->is_met; }

/* Turn on the switches of one parameter that cannot apply. Its switches can serve others too. */
static void switch_for_one_parameter(survey *s)
{
    /* Which switches can be turned on hardly differs between points, so a large sweep tries only some. */
    enum { POINTS_TRIED = 256 };
    const dlab_call *call = s->call;
    const size_t stride = (call->row_count / POINTS_TRIED) | 1;
    for (int k = 0; k < call->params->count; k++) {
        if (!needs_switch(&s->settings[k])) continue;
        for (size_t point = 0; point < call->row_count && !s->needs_pass; point += stride)
            if (prepare_point(s, point)) switch_for_parameter(s, point, k);
    }
}

static void settle_parameters(survey *s)
{
    const dlab_call *call = s->call;
    /* Each round lets one more parameter apply. */
    for (int round = 0; round <= call->params->count && begin_pass(s) == DLAB_OK; round++) {
        memset(s->settings, 0, sizeof s->settings);
        for (size_t point = 0; point < call->row_count && s->err->code == DLAB_OK; point++)
            if (prepare_point(s, point) && visit_parameters(s, point)) return;
        switch_for_one_parameter(s);
        if (!s->needs_pass) break;
    }
    for (int k = 0; k < call->params->count; k++) report_idle(s, &s->settings[k]);
}

/* --- Cells. A column that inherits from a parameter has that parameter's condition, for its own row. */

typedef struct table_survey {
    const dlab_field *parameter;
    dlab_layout columns;
    int namesakes[DLAB_FIELDS_MAX]; /* for each column, the parameter that fills its blank cells, or -1 */
    setting *cells;                 /* by the number of the row, and then of the column */
    size_t row_count;               /* of the longest table of the call */
    bool has_idle_cell;             /* so far, in the table of the last point; its next point may help */
} table_survey;

static dlab_ref table_at(const table_survey *t, const void *params)
{
    dlab_ref ref;
    memcpy(&ref, (const char *)params + t->parameter->offset, sizeof ref);
    return ref;
}

static char *table_row(const dlab_pool *pool, dlab_ref ref, uint32_t number)
{
    const dlab_rows *table = &pool->tables[ref.table];
    return (char *)(uintptr_t)table->rows + (size_t)(ref.first + number) * table->row_size;
}

/* Let the trial's row describe one row of a table. The cells that are not blank keep their values. */
static void overlay_cells(survey *s, const table_survey *t, const char *cells)
{
    const dlab_layout *params = s->call->params;
    for (int c = 0; c < t->columns.count; c++) {
        const int k = t->namesakes[c];
        if (k < 0 || dlab_field_is_blank(&t->columns.fields[c], cells)) continue;
        dlab_field_copy(&params->fields[k], s->trial.row, &t->columns.fields[c], cells);
        s->trial.is_fixed[k] = true;
    }
}

/* Write the switches of a trial into a row of a table, unless one is no column. Returns whether any was. */
static bool write_cells(survey *s, const table_survey *t, char *cells)
{
    int switch_count = 0, column_count = 0;
    for (int k = 0; k < s->call->params->count; k++) switch_count += s->trial.is_switched[k];
    for (int c = 0; c < t->columns.count; c++)
        column_count += t->namesakes[c] >= 0 && s->trial.is_switched[t->namesakes[c]];
    if (switch_count == 0 || column_count < switch_count) return false;
    for (int c = 0; c < t->columns.count; c++) {
        const int k = t->namesakes[c];
        if (k < 0 || !s->trial.is_switched[k]) continue;
        dlab_field_copy(&t->columns.fields[c], cells, &s->call->params->fields[k], s->trial.row);
        s->call->switched[k] = true;
    }
    return true;
}

static void name_cell(const table_survey *t, const char *cells, uint32_t number, int column, char *name)
{
    const dlab_field *first = &t->columns.fields[0];
    const char *row_name = first->type == DLAB_NAME ? cells + first->offset : "";
    const char *column_name = t->columns.names[column];
    if (row_name[0] != '\0') (void)snprintf(name, DLAB_SUBJECT_BYTES, "%.64s.%s", row_name, column_name);
    else (void)snprintf(name, DLAB_SUBJECT_BYTES, "%s.%u.%s", t->parameter->name, number, column_name);
}

/* Note which cells of a row can apply at the prepared point. Returns whether one needs a switch. */
static bool visit_cells(survey *s, table_survey *t, const char *cells, uint32_t number)
{
    setting *row_settings = t->cells + (size_t)number * (size_t)t->columns.count;
    const dlab_situation situation = situation_of(s, s->trial.row);
    bool needs_any_switch = false;
    dlab_switches_begin(&s->trial, s->ready.row, &s->ready.pool);
    overlay_cells(s, t, cells);
    for (int c = 0; c < t->columns.count; c++) {
        const dlab_field *column = &t->columns.fields[c];
        const int k = t->namesakes[c];
        setting *noted = &row_settings[c];
        noted->fails_here = false;
        dlab_condition *condition = k >= 0 && !dlab_field_is_blank(column, cells) ? condition_of(s, k) : NULL;
        if (condition == NULL) continue;
        if (!noted->is_on && !dlab_value_is_on(column, cells, &s->call->pool)) continue;
        /* An earlier point can have this cell off. It needs another pass to get the same mechanism. */
        s->needs_pass |= !noted->is_on && s->call->row_count > 1;
        noted->is_on = true;
        condition->exact = true; /* the cells of other rows do not help this one */
        if (dlab_condition_holds(condition, 0, &situation)) {
            noted->is_met = true;
            continue;
        }
        char name[DLAB_SUBJECT_BYTES];
        name_cell(t, cells, number, c, name);
        const bool is_default = dlab_field_is_default(&s->call->params->fields[k], s->trial.row);
        note_value(s, noted, name, condition, &situation, is_default);
        noted->fails_here = true;
        needs_any_switch = true;
    }
    return needs_any_switch;
}

/* Fill the blank switches that the failing cells of a row need. Unless `takes_usual`, a choice is filled only
 * if one value alone fits. */
static void switch_for_cells(survey *s, table_survey *t, size_t point, uint32_t number, bool takes_usual)
{
    char *cells = table_row(&s->call->pool, table_at(t, row_at(s->call, point)), number);
    setting *row_settings = t->cells + (size_t)number * (size_t)t->columns.count;
    for (int c = 0; c < t->columns.count; c++) {
        if (!row_settings[c].fails_here) continue;
        begin_trial(s, point);
        overlay_cells(s, t, cells);
        if (!dlab_switches_satisfy(&s->trial, s->conditions[t->namesakes[c]])) {
            /* A table describes a system, and may hold values for a mechanism that the call turns off. */
            row_settings[c].is_met |= s->trial.met_fixed;
        } else if (takes_usual || !s->trial.took_usual_choice) {
            s->needs_pass |= write_cells(s, t, cells);
        }
    }
}

static void visit_tables(survey *s, table_survey *t)
{
    const dlab_call *call = s->call;
    for (size_t point = 0; point < call->row_count && s->err->code == DLAB_OK; point++) {
        const dlab_ref ref = table_at(t, row_at(call, point));
        if (point > 0 && !t->has_idle_cell) {
            const dlab_ref previous = table_at(t, row_at(call, point - 1));
            if (memcmp(&ref, &previous, sizeof ref) == 0) continue;
        }
        t->has_idle_cell = !prepare_point(s, point);
        if (t->has_idle_cell) continue;
        for (uint32_t number = 0; number < ref.count; number++) {
            if (!visit_cells(s, t, table_row(&call->pool, ref, number), number)) continue;
            switch_for_cells(s, t, point, number, false);
            switch_for_cells(s, t, point, number, true);
            const setting *row_settings = t->cells + (size_t)number * (size_t)t->columns.count;
            for (int c = 0; c < t->columns.count; c++) t->has_idle_cell |= needs_switch(&row_settings[c]);
        }
    }
}

/* Find the parameters from which the columns inherit. Returns whether there is any. */
static bool find_namesakes(const dlab_layout *params, table_survey *t)
{
    bool inherits = false;
    for (int c = 0; c < t->columns.count; c++) {
        const dlab_field *column = &t->columns.fields[c];
        t->namesakes[c] = column->blank ? dlab_layout_number(params, column->name) : -1;
        if (t->namesakes[c] >= 0 && params->fields[t->namesakes[c]].type != column->type)
            t->namesakes[c] = -1;
        inherits |= t->namesakes[c] >= 0;
    }
    return inherits;
}

static void settle_cells(survey *s, const dlab_field *parameter)
{
    const dlab_call *call = s->call;
    table_survey *t = dlab_arena_take(&s->arena, 1, sizeof *t, s->err);
    if (t == NULL || dlab_layout_init(&t->columns, parameter->table->columns, s->err)) return;
    t->parameter = parameter;
    if (!find_namesakes(call->params, t)) return;
    t->row_count = 0;
    for (size_t point = 0; point < call->row_count; point++) {
        const dlab_ref ref = table_at(t, row_at(call, point));
        const bool is_in_pool =
            ref.table < call->pool.count && ref.count <= call->pool.tables[ref.table].count;
        if (is_in_pool && ref.count > t->row_count) t->row_count = ref.count;
    }
    const size_t cell_count = t->row_count * (size_t)t->columns.count;
    t->cells = cell_count > 0 ? dlab_arena_alloc(&s->arena, cell_count, sizeof *t->cells, s->err) : NULL;
    if (t->cells == NULL) return;
    /* A further pass follows only if this one has filled a blank cell, or found a cell that is on. */
    while (begin_pass(s) == DLAB_OK) {
        visit_tables(s, t);
        if (!s->needs_pass) break;
    }
    for (size_t i = 0; i < cell_count; i++) report_idle(s, &t->cells[i]);
}

int dlab_mechanisms_settle(const dlab_call *call, dlab_error *err)
{
    survey s = { .call = call, .unchecked = *call->model, .memory.budget = UINT32_MAX, .err = err };
    s.unchecked.check = NULL;
    s.arena.memory = &s.memory;
    s.trial.params = call->params;
    s.trial.row_size = call->model->params_size;
    s.trial.row = dlab_arena_alloc(&s.arena, 1, s.trial.row_size, err);

    bool has_condition = false;
    for (int k = 0; k < call->params->count && err->code == DLAB_OK; k++)
        has_condition |= call->chosen[k] && condition_of(&s, k) != NULL;
    if (has_condition) settle_parameters(&s);
    for (int k = 0; k < call->params->count && err->code == DLAB_OK; k++)
        if (call->chosen[k] && call->params->fields[k].type == DLAB_TABLE)
            settle_cells(&s, &call->params->fields[k]);
    dlab_ready_close(&s.ready);
    dlab_arena_free(&s.arena);
    return err->code;
}
