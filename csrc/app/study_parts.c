/* Results of one part of a model, such as "db.utilisation": a column of the kept output table that has a row
 * for each service, station or site. A metric of a test bed's design, such as "model.campaigns", is a row of
 * the table `components`. */
#include <stdio.h>
#include <string.h>

#include "app/study.h"
#include "engine/frame/component_results.h"

/* The table parameter for each of whose rows an output table has one row, or NULL. */
static const dlab_field *find_named_parameter(const dlab_study_plan *plan, const dlab_table *output)
{
    if (output->series || output->events || output->keys > 1 || output->columns[0].table == NULL) return NULL;
    for (int k = 0; k < plan->params.count; k++) {
        const dlab_field *field = &plan->params.fields[k];
        if (field->type == DLAB_TABLE && strcmp(field->table->name, output->columns[0].table->name) == 0)
            return field;
    }
    return NULL;
}

/* The column in which an output table names its own rows, or NULL. */
static const dlab_field *find_name_column(const dlab_table *output)
{
    if (output->series || output->events || output->keys != 1 || output->columns[0].table != NULL)
        return NULL;
    for (const dlab_field *column = output->columns; column->name != NULL; column++)
        if (column->type == DLAB_NAME) return column;
    return NULL;
}

/* The row that a result such as "db.utilisation" or "services.db.utilisation" names. */
static dlab_listed_word read_row_name(const dlab_table *output, const char *name)
{
    const char *without_table = dlab_after_word(name, output->name);
    if (without_table != NULL && strchr(without_table, '.') != NULL) name = without_table;
    return (dlab_listed_word){ name, (size_t)(strrchr(name, '.') - name) };
}

/* The row of a table with such a column that "tokyo.latency_p99" is about; NULL with the error set. */
static const void *find_self_named_row(const dlab_table *output, const char *rows, size_t count,
                                       const char *name, dlab_error *err)
{
    const dlab_listed_word wanted = read_row_name(output, name);
    const size_t offset = find_name_column(output)->offset;
    for (const char *row = rows; row < rows + count * output->row_size; row += output->row_size)
        if (dlab_word_is(wanted, row + offset)) return row;
    (void)dlab_fail(err, DLAB_ENAME, "the table %s has no row '%.*s'", output->name, (int)wanted.length,
                    wanted.text);
    return NULL;
}

/* Find the number that the part in a name has at a point. */
static int find_part(dlab_study *study, const dlab_table *output, size_t point, const char *name,
                     uint32_t *number, dlab_error *err)
{
    const dlab_buffer *points = &study->plan->points;
    const dlab_draft draft = dlab_study_draft(study, points->rows + point * points->row_size);
    const dlab_field *table = find_named_parameter(study->plan, output);
    const dlab_listed_word row = read_row_name(output, name);
    dlab_error why = { .code = DLAB_OK };
    if (dlab_field_check(table, draft.row, &study->sweep.pool, &why) ||
        dlab_draft_find_row(&draft, table, row.text, row.length, number, &why))
        return dlab_fail(err, why.code, "%s", why.text);
    return DLAB_OK;
}

/* The layout of an output table, which is made on first use; NULL with the study's error set. */
static const dlab_layout *open_output_layout(dlab_study *study, int table)
{
    dlab_study_plan *plan = study->plan;
    if (plan->outputs[table] != NULL) return plan->outputs[table];
    dlab_layout *layout = dlab_arena_alloc(&plan->arena, 1, sizeof *layout, &study->err);
    if (layout == NULL || dlab_layout_init(layout, study->model->outputs[table].columns, &study->err))
        return NULL;
    plan->outputs[table] = layout;
    return layout;
}

/* "campaigns" for a name such as "model.campaigns" on a host of designs; otherwise NULL. */
static const char *find_design_metric(const dlab_study *study, const char *name)
{
    const bool has_design =
        study->model->fit_design != NULL && dlab_model_output(study->model, "components", NULL) >= 0;
    return has_design ? dlab_after_word(name, "model") : NULL;
}

/* The first of these rows of the table `components` that holds this metric, or NULL. */
static const dlab_component_metric *find_metric_row(const dlab_component_metric *rows, size_t count,
                                                    const char *metric)
{
    for (size_t k = 0; k < count; k++)
        if (strcmp(rows[k].name.text, metric) == 0) return &rows[k];
    return NULL;
}

/* Find the column for a metric of the design, which at least one run must have. */
static int find_design_column(dlab_study *study, const char *name, dlab_column *column)
{
    const int table = dlab_model_output(study->model, "components", NULL);
    if ((study->sweep.wanted >> table & 1u) == 0)
        return dlab_fail(&study->err, DLAB_EINVAL,
                         "%s needs dlab_study_keep(&study, \"components\") before the run", name);
    const dlab_buffer *rows = &study->sweep.outputs[table].rows;
    const dlab_component_metric *row = find_metric_row(DLAB_ROWS_OF(const dlab_component_metric, *rows),
                                                       rows->count, find_design_metric(study, name));
    if (row == NULL || row->values.count > 0 || strlen(name) >= sizeof column->name)
        return dlab_fail(
            &study->err, DLAB_ENAME,
            "%s: no design has such a number; the table components lists their metrics, and holds "
            "their histograms",
            name);
    const dlab_layout *layout = open_output_layout(study, table);
    if (layout == NULL || dlab_column_find(layout, "value", "components", column, &study->err))
        return study->err.code;
    column->field += (table + 1) * DLAB_FIELDS_MAX;
    strcpy(column->name, name);
    return DLAB_OK;
}

int dlab_study_part_column(dlab_study *study, const char *name, const dlab_error *otherwise,
                           dlab_column *column)
{
    if (find_design_metric(study, name) != NULL) return find_design_column(study, name, column);
    const dlab_table *outputs = study->model->outputs;
    dlab_error no_part = { .code = DLAB_OK };
    dlab_error no_column = { .code = DLAB_OK };
    for (int t = 0; strchr(name, '.') != NULL && outputs != NULL && outputs[t].name != NULL; t++) {
        const bool names_itself = find_name_column(&outputs[t]) != NULL;
        if (!names_itself && find_named_parameter(study->plan, &outputs[t]) == NULL) continue;
        uint32_t number;
        if (!names_itself && find_part(study, &outputs[t], 0, name, &number, &no_part)) continue;
        const char *wanted = strrchr(name, '.') + 1;
        const dlab_layout *layout = open_output_layout(study, t);
        if (layout == NULL || dlab_column_find(layout, wanted, outputs[t].name, column, &no_column)) continue;
        if ((study->sweep.wanted >> t & 1u) == 0)
            return dlab_fail(&study->err, DLAB_EINVAL,
                             "%s needs dlab_study_keep(&study, \"%s\") before the run", name,
                             outputs[t].name);
        column->field += (t + 1) * DLAB_FIELDS_MAX;
        if (snprintf(column->name, sizeof column->name, "%s", name) < (int)sizeof column->name)
            return DLAB_OK;
        return dlab_fail(&study->err, DLAB_ELIMIT, "%s has more than %zu bytes: use the number of the row",
                         name, sizeof column->name - 1);
    }
    if (no_column.code != DLAB_OK) {
        const bool has_components = dlab_model_output(study->model, "components", NULL) >= 0;
        return dlab_fail(&study->err, no_column.code, "%s: %s%s", name, no_column.text,
                         has_components ? " (for the metrics of a component, read the table components)"
                                        : "");
    }
    if (no_part.code != DLAB_OK) return dlab_fail(&study->err, no_part.code, "%s: %s", name, no_part.text);
    return dlab_fail(&study->err, otherwise->code, "%s", otherwise->text);
}

const dlab_layout *dlab_study_layout_of(const dlab_study *study, const dlab_column *column,
                                        dlab_column *local)
{
    *local = *column;
    local->field %= DLAB_FIELDS_MAX;
    const int table = dlab_study_table_of(column);
    return table >= 0 ? study->plan->outputs[table] : &study->plan->metrics;
}

const void *dlab_study_part_row(dlab_study *study, const dlab_column *column, size_t point, size_t rep)
{
    const dlab_table *output = &study->model->outputs[dlab_study_table_of(column)];
    uint32_t number;
    size_t count;
    const char *row = dlab_study_rows(study, output->name, point, rep, &count);
    const char *design_metric = find_design_metric(study, column->name);
    if (row != NULL && design_metric != NULL) return find_metric_row((const void *)row, count, design_metric);
    if (row != NULL && find_name_column(output) != NULL)
        return find_self_named_row(output, row, count, column->name, &study->err);
    if (row == NULL || find_part(study, output, point, column->name, &number, &study->err)) return NULL;
    const char *match = NULL;
    for (size_t k = 0; k < count; k++, row += output->row_size) {
        if (dlab_field_number(output->columns, row) != number) continue;
        if (match != NULL) {
            (void)dlab_fail(&study->err, DLAB_ETYPE,
                            "%s has several rows in the table %s: use dlab_study_rows", column->name,
                            output->name);
            return NULL;
        }
        match = row;
    }
    return match;
}
