/* Settings and axes of a study whose names have dots: "db.workers", "service.mean", "retry.credit".
 * Aliases among the shared words take the same way.
 *
 * What such a name means depends on other settings, which may be given later. So it is only noted until the
 * study runs. Then a trial at the first point finds its type and unit, and it is written into the rows after
 * everything that it is a part of. */
#include <stdio.h>
#include <string.h>

#include "app/study.h"
#include "engine/base/distribution_arguments.h"

dlab_dotted *dlab_study_dotted(dlab_study *study, const char *name)
{
    dlab_study_plan *plan = study->plan;
    dlab_dotted **link = &plan->dotted;
    while (*link != NULL && strcmp((*link)->name, name) != 0) link = &(*link)->next;
    if (*link != NULL) return *link;
    if (strlen(name) >= DLAB_DOTTED_BYTES) {
        (void)dlab_fail(&study->err, DLAB_ELIMIT, "the name '%.40s...' has more than %d bytes", name,
                        DLAB_DOTTED_BYTES - 1);
        return NULL;
    }
    dlab_dotted *dotted = dlab_arena_alloc(&plan->arena, 1, sizeof *dotted, &study->err);
    if (dotted == NULL) return NULL;
    strcpy(dotted->name, name);
    dotted->setting.field.name = dotted->name;
    *link = dotted;
    return dotted;
}

const char *dlab_study_copy_text(dlab_study *study, const char *text)
{
    char *copy = dlab_arena_alloc(&study->plan->arena, strlen(text) + 1, 1, &study->err);
    return copy != NULL ? strcpy(copy, text) : NULL;
}

int dlab_study_note_text(dlab_study *study, dlab_value_texts *texts, const char *text)
{
    const char *copy = dlab_study_copy_text(study, text);
    if (copy == NULL) return study->err.code;
    return dlab_rows_push(texts, &study->plan->memory, &study->err, copy);
}

dlab_draft dlab_study_draft(dlab_study *study, char *row)
{
    dlab_draft draft = { .model = study->model,
                         .params = &study->plan->params,
                         .row = row,
                         .tables = &study->tables,
                         .shared = study->tables.list.count,
                         .catalogue = dlab_catalogue_with(study->sweep.models) };
    draft.catalogue.policies = study->sweep.policies;
    return draft;
}

const char *dlab_after_word(const char *name, const char *word)
{
    const size_t length = strlen(word);
    return strncmp(name, word, length) == 0 && name[length] == '.' ? name + length + 1 : NULL;
}

/* Give the study an error that begins with the name which has caused it. */
static int blame_name(dlab_study *study, const dlab_dotted *dotted, const dlab_error *why)
{
    if (strncmp(why->text, dotted->name, strlen(dotted->name)) == 0)
        return dlab_fail(&study->err, why->code, "%s", why->text);
    return dlab_fail(&study->err, why->code, "%s: %s", dotted->name, why->text);
}

/* A number that is lower for a whole than for its parts. Among equal parts, a mean comes after the arguments
 * of its distribution, and an axis after a setting. */
static int rank_dotted(const dlab_study_plan *plan, const dlab_dotted *dotted)
{
    const char *name = dotted->name;
    for (const dlab_field *field = plan->params.fields; field < plan->params.fields + plan->params.count;
         field++) {
        const char *cell = field->type == DLAB_TABLE ? dlab_after_word(dotted->name, field->name) : NULL;
        if (cell != NULL && strchr(cell, '.') != NULL) name = cell;
    }
    int depth = 0;
    bool is_mean = false;
    for (const char *dot = strchr(name, '.'); dot != NULL; dot = strchr(dot + 1, '.')) {
        depth += dlab_after_word(dot, ".model") == NULL && dlab_after_word(dot, ".row") == NULL;
        if (strcmp(dot, ".model") == 0) depth = 0;
        is_mean = strcmp(dot, ".mean") == 0;
    }
    return 4 * depth + 2 * is_mean + (dotted->axis != NULL);
}

/* Sort the names by rank. Otherwise the order of the calls stays. */
static void sort_dotted(dlab_study_plan *plan)
{
    dlab_dotted *sorted = NULL;
    while (plan->dotted != NULL) {
        dlab_dotted *dotted = plan->dotted;
        plan->dotted = dotted->next;
        dlab_dotted **link = &sorted;
        while (*link != NULL && rank_dotted(plan, *link) <= rank_dotted(plan, dotted)) link = &(*link)->next;
        dotted->next = *link;
        *link = dotted;
    }
    plan->dotted = sorted;
}

static const char *read_value(const dlab_study_plan *plan, const dlab_dotted *dotted, size_t point)
{
    const bool is_first = dotted->axis == NULL || point == 0;
    return dotted->values.rows[is_first ? 0 : dlab_study_axis_position(plan, dotted->axis, point)];
}

/* The text that the study gives for the distribution `whole`, or its default; NULL with the error set. */
static const char *find_distribution_text(const dlab_study_plan *plan, const char *whole, dlab_error *err)
{
    for (const dlab_axis *axis = plan->axes; axis < plan->axes + plan->axis_count; axis++) {
        if (strcmp(axis->field->name, whole) != 0) continue;
        (void)dlab_fail(err, DLAB_EINVAL, "an argument needs a single distribution for %s, not an axis",
                        whole);
        return NULL;
    }
    for (const dlab_dotted *dotted = plan->dotted; dotted != NULL; dotted = dotted->next)
        if (strcmp(dotted->name, whole) == 0) return dotted->given.rows[0];
    const dlab_field *parameter = dlab_layout_find(&plan->params, whole, "", NULL);
    if (parameter == NULL) return "";
    const char *text = plan->distribution_texts[parameter - plan->params.fields];
    if (text == NULL) text = parameter->text;
    return text != NULL ? text : "";
}

static bool is_argument_of(const dlab_dotted *dotted, const char *whole)
{
    const char *argument = dlab_after_word(dotted->name, whole);
    return argument != NULL && dlab_argument_classify(argument) != DLAB_NO_ARGUMENT &&
           strcmp(argument, "mean") != 0;
}

/* Set a distribution from its text, with the values that its arguments have at a point. Only the last of its
 * arguments does so, because a text with some of the new values may be invalid. */
static int write_arguments(const dlab_study_plan *plan, const dlab_draft *draft, const dlab_dotted *last,
                           size_t point, dlab_error *err)
{
    char whole[DLAB_DOTTED_BYTES];
    (void)snprintf(whole, sizeof whole, "%.*s", (int)(strrchr(last->name, '.') - last->name), last->name);
    for (const dlab_dotted *later = last->next; later != NULL; later = later->next)
        if (is_argument_of(later, whole)) return DLAB_OK;

    const char *text = find_distribution_text(plan, whole, err);
    dlab_arena arena = { .memory = &draft->tables->memory };
    for (const dlab_dotted *dotted = plan->dotted; dotted != NULL && err->code == DLAB_OK;
         dotted = dotted->next) {
        if (!is_argument_of(dotted, whole)) continue;
        const char *value = read_value(plan, dotted, point);
        const size_t size = strlen(text) + strlen(value) + 1;
        char *changed = dlab_arena_alloc(&arena, size, 1, err);
        if (changed == NULL) break;
        dlab_appender to = dlab_appender_of(changed, size);
        (void)dlab_argument_replace(&to, text, dotted->name, value, err);
        text = changed;
    }
    if (err->code == DLAB_OK) (void)dlab_draft_set(draft, whole, text, err);
    dlab_arena_free(&arena);
    return err->code;
}

/* Write the value that a name has at a point into the draft. */
static int write_value(dlab_study *study, const dlab_draft *draft, const dlab_dotted *dotted, size_t point)
{
    dlab_error why = { .code = DLAB_OK };
    if (dotted->setting.kind == DLAB_ADDRESS_DISTRIBUTION_ARGUMENT)
        (void)write_arguments(study->plan, draft, dotted, point, &why);
    else (void)dlab_draft_set(draft, dotted->name, read_value(study->plan, dotted, point), &why);
    return why.code != DLAB_OK ? blame_name(study, dotted, &why) : DLAB_OK;
}

/* Describe a name, read its values, and set the first of them in the draft. */
static int try_dotted(dlab_study *study, const dlab_draft *draft, dlab_dotted *dotted)
{
    /* Among columns with one alias, the first value decides. */
    char first[DLAB_NAME_BYTES];
    const char *given = dotted->given.rows[0];
    (void)snprintf(first, sizeof first, "%.*s", (int)strcspn(given, ",:"), given);
    dlab_error why = { .code = DLAB_OK };
    if (dlab_draft_describe(draft, dotted->name, dlab_trim(first), &dotted->setting, &why))
        return blame_name(study, dotted, &why);
    for (const dlab_dotted *other = study->plan->dotted; other != dotted; other = other->next)
        if (strcmp(other->setting.path, dotted->setting.path) == 0)
            return dlab_fail(&study->err, DLAB_EINVAL, "%s and %s set the same cell", other->name,
                             dotted->name);
    if (dotted->axis != NULL ? dlab_study_read_axis(study, dotted->axis)
                             : dlab_study_note_text(study, &dotted->values, given))
        return study->err.code;
    return write_value(study, draft, dotted, 0);
}

static int check_tables(const dlab_draft *draft, dlab_error *err)
{
    const dlab_pool pool = dlab_tables_pool(draft->tables);
    for (int k = 0; k < draft->params->count; k++) {
        const dlab_field *field = &draft->params->fields[k];
        const bool is_read = field->type == DLAB_TABLE || field->type == DLAB_MODEL;
        if (is_read && dlab_field_check(field, draft->row, &pool, err)) return err->code;
    }
    return DLAB_OK;
}

int dlab_study_resolve_dotted(dlab_study *study)
{
    dlab_study_plan *plan = study->plan;
    if (plan->dotted == NULL) return DLAB_OK;
    /* Rows from dlab_study_points have not been checked yet, and their tables are about to be read. */
    for (size_t k = 0; k < plan->base.count; k++) {
        const dlab_draft base = dlab_study_draft(study, plan->base.rows + k * plan->base.row_size);
        if (check_tables(&base, &study->err)) return study->err.code;
    }

    char *first_point = dlab_arena_alloc(&plan->arena, 1, plan->base.row_size, &study->err);
    if (first_point == NULL) return study->err.code;
    memcpy(first_point, plan->base.rows, plan->base.row_size);
    for (const dlab_axis *axis = plan->axes; axis < plan->axes + plan->axis_count; axis++)
        if (axis->dotted == NULL)
            memcpy(first_point + axis->field->offset, axis->values.rows, axis->values.row_size);
    const dlab_draft draft = dlab_study_draft(study, first_point);

    sort_dotted(plan);
    for (dlab_dotted *dotted = plan->dotted; dotted != NULL; dotted = dotted->next)
        if (try_dotted(study, &draft, dotted)) return study->err.code;
    return DLAB_OK;
}

/* Whether an axis varies a parameter that has parts. */
static bool varies_a_whole(const dlab_study_plan *plan)
{
    for (const dlab_axis *axis = plan->axes; axis < plan->axes + plan->axis_count; axis++) {
        const dlab_field *field = axis->field;
        const bool has_parts = field->type == DLAB_TABLE || field->type == DLAB_DISTRIBUTION ||
                               field->type == DLAB_MODEL || field->decision != NULL;
        if (axis->dotted == NULL && has_parts) return true;
    }
    return false;
}

int dlab_study_write_dotted(dlab_study *study, const dlab_buffer *rows)
{
    dlab_study_plan *plan = study->plan;
    dlab_draft draft = dlab_study_draft(study, NULL);
    for (dlab_dotted *dotted = plan->dotted; dotted != NULL; dotted = dotted->next) {
        if (rows == &plan->base && (dotted->axis != NULL || varies_a_whole(plan))) break;
        for (size_t k = 0; k < rows->count && !dotted->is_written; k++) {
            draft.row = rows->rows + k * rows->row_size;
            if (write_value(study, &draft, dotted, k)) return study->err.code;
        }
        dotted->is_written = true;
    }
    return DLAB_OK;
}
