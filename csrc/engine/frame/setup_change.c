/* The changes of a row: "timeout=50ms, arrival_rate*=2, faults+=(...), topology.db.workers=2". A table is
 * copied before it is changed, because other rows can share it. */
#include <stdio.h>
#include <string.h>

#include "engine/containers/text.h"
#include "engine/frame/call.h"
#include "engine/frame/change.h"
#include "engine/frame/policy.h"
#include "engine/frame/setup_internal.h"

static dlab_rows rows_of(const dlab_draft *s, const dlab_field *f)
{
    dlab_ref ref;
    memcpy(&ref, s->row + f->offset, sizeof ref);
    const size_t size = f->table->row_size;
    if (ref.count == 0) return (dlab_rows){ NULL, 0, size };
    const char *table = dlab_tables_pool(s->tables).tables[ref.table].rows;
    return (dlab_rows){ table + ref.first * size, ref.count, size };
}

/* Set a table parameter to a copy of `rows`, with space for `more` rows at its end; NULL with the error
 * set. */
static char *copy_rows(const dlab_draft *s, const dlab_field *f, dlab_rows rows, size_t more, dlab_error *err)
{
    dlab_ref ref;
    char *copy = dlab_tables_add(s->tables, rows.count + more, rows.row_size, f->name, &ref, err);
    if (copy == NULL) return NULL;
    if (rows.count > 0) memcpy(copy, rows.rows, rows.count * rows.row_size);
    memcpy(s->row + f->offset, &ref, sizeof ref);
    return copy;
}

/* The rows of a non-empty table, for writing. They are copied first if they belong to another row. */
static char *own_rows(const dlab_draft *s, const dlab_field *f, dlab_error *err)
{
    dlab_ref ref;
    memcpy(&ref, s->row + f->offset, sizeof ref);
    const dlab_rows rows = rows_of(s, f);
    return ref.table < s->shared ? copy_rows(s, f, rows, 0, err) : (char *)(uintptr_t)rows.rows;
}

static int append(const dlab_draft *s, const dlab_field *f, const char *value, dlab_error *err)
{
    if (f->type != DLAB_TABLE)
        return dlab_fail(err, DLAB_ETYPE, "+= appends rows to a table, and %s is not a table", f->name);
    const dlab_rows before = rows_of(s, f);
    if (dlab_set_field(f, s->row, value, s->tables, err) || before.count == 0) return err->code;
    const dlab_rows more = rows_of(s, f);
    char *all = copy_rows(s, f, before, more.count, err);
    if (all != NULL && more.count > 0)
        memcpy(all + before.count * before.row_size, more.rows, more.count * more.row_size);
    return err->code;
}

static int multiply(const dlab_field *f, void *row, const char *value, dlab_error *err)
{
    double factor;
    if (f->type != DLAB_DOUBLE && f->type != DLAB_INT)
        return dlab_fail(err, DLAB_ETYPE, "*= multiplies a number, and %s is not a number", f->name);
    if (dlab_field_is_blank(f, row) || dlab_field_is_off(f, row))
        return dlab_fail(err, DLAB_EINVAL, "%s has no value to multiply: set it with =", f->name);
    if (dlab_quantity_parse(value, NULL, &factor, err)) return err->code;
    const double product = factor * dlab_field_amount(f, row);
    dlab_field always_on = *f; /* a limit that shrinks to 0 must not become "no limit" */
    always_on.optional = false;
    return dlab_field_set_amount(&always_on, row, f->type == DLAB_INT ? round(product) : product, err);
}

/* Apply "=", "+=" or "*=". `how` is the character before the equals sign, or 0. */
static int assign(const dlab_draft *s, const dlab_field *f, void *row, char how, const char *value,
                  dlab_error *err)
{
    if (how == '+') return append(s, f, value, err);
    return how == '*' ? multiply(f, row, value, err) : dlab_set_field(f, row, value, s->tables, err);
}

static const dlab_field *model_column(const dlab_layout *columns)
{
    for (int i = 0; i < columns->count; i++)
        if (columns->fields[i].type == DLAB_MODEL) return &columns->fields[i];
    return NULL;
}

/* Add a change to the text of the model in a cell or parameter. It is checked when the row is prepared. */
static int change_model(const dlab_draft *s, const dlab_field *column, char *row, const char *name, char how,
                        const char *value, dlab_error *err)
{
    const dlab_pool pool = dlab_tables_pool(s->tables);
    const char *before = dlab_field_phrase(column, row, &pool), sign[] = { how, '\0' };
    const size_t length = strlen(before), size = length + strlen(name) + strlen(value) + 16;
    const bool has_list = length > 0 && before[length - 1] == ')';
    char *text = dlab_memory_realloc(&s->tables->memory, NULL, 0, size, err);
    if (text == NULL) return err->code;
    (void)snprintf(text, size, "%.*s%s%s%s=(%s))", (int)(length - has_list), before, has_list ? ", " : "(",
                   name, sign, value);
    (void)dlab_set_field(column, row, text, s->tables, err);
    dlab_memory_free(&s->tables->memory, text, size);
    return err->code;
}

const char *dlab_draft_find_row(const dlab_draft *s, const dlab_field *table, const char *name,
                                uint32_t *number, dlab_error *err)
{
    const dlab_rows rows = rows_of(s, table);
    dlab_arena arena = { .memory = &s->tables->memory };
    dlab_layout columns;
    dlab_names names;
    dlab_error why = { .code = DLAB_OK };
    const char *rest = NULL;
    if (dlab_layout_init(&columns, table->table->columns, &why) == DLAB_OK &&
        dlab_names_open(&names, table->table, &columns, rows.rows, (uint32_t)rows.count, &arena, &why) ==
            DLAB_OK) {
        for (size_t length = strlen(name); rest == NULL && length-- > 0;) {
            dlab_name wanted = { "" };
            if (name[length] != '.' || length >= DLAB_NAME_BYTES) continue;
            memcpy(wanted.text, name, length);
            if (dlab_names_find(&names, &wanted, number, &why) == DLAB_OK) rest = name + length + 1;
        }
    }
    dlab_arena_free(&arena);
    if (rest != NULL) return rest;
    if (why.code != DLAB_OK) (void)dlab_fail(err, why.code, "%s", why.text);
    else (void)dlab_fail(err, DLAB_ENAME, "the name of a row has at most %d bytes", DLAB_NAME_BYTES - 1);
    return NULL;
}

/* What a name addresses. */
typedef struct change_target {
    const dlab_field *field; /* a parameter, or one of `columns` */
    char *row;               /* of parameters, or of the table */
    const char *part;        /* of that field's distribution, policy or model; NULL: the whole field */
    const dlab_field *rival; /* the column of the row's model, if the name does not rule that model out */
    const dlab_shared_word *alias; /* by which the name addresses the parameter; NULL: none */
    dlab_layout columns;
} change_target;

/* Copy the first word of a name, and return what follows its dot; NULL if there is no dot. */
static const char *split_first_word(const char *name, dlab_name *word)
{
    const size_t length = strcspn(name, ".");
    (void)snprintf(word->text, sizeof word->text, "%.*s", (int)length, name);
    return name[length] == '.' ? name + length + 1 : NULL;
}

/* Move a target from a table to the cell that its part names: "db.workers", "db.retry.credit" or
 * "db.model.nodes". A blank cell takes the value of its parameter if the change builds on that. */
static int locate_cell(const dlab_draft *s, char how, const char *value, change_target *target,
                       dlab_error *err)
{
    const dlab_field *table = target->field;
    const char *place = target->part;
    uint32_t number = 0;
    if (strchr(place, '.') == NULL)
        return dlab_fail(err, DLAB_ETYPE, "expected table.row.column, got '%s.%.60s'", table->name, place);
    if (dlab_layout_init(&target->columns, table->table->columns, err)) return err->code;
    const char *name = dlab_draft_find_row(s, table, place, &number, err);
    char *copy = name != NULL ? own_rows(s, table, err) : NULL;
    if (copy == NULL) return err->code;
    target->row = copy + number * table->table->row_size;

    const dlab_field *model = model_column(&target->columns);
    const bool only_columns = model != NULL && strncmp(name, "row.", strlen("row.")) == 0;
    const bool has_model = model != NULL && !only_columns && !dlab_field_is_off(model, target->row);
    dlab_name word;
    target->part = split_first_word(only_columns ? name + strlen("row.") : name, &word);
    target->field = dlab_column_for(&target->columns, word.text, value, table->name, has_model ? NULL : err);
    if (target->field == NULL) {
        target->field = model;
        target->part = name;
        return err->code;
    }
    if (target->field == model) {
        if (target->part == NULL || has_model) return DLAB_OK;
        return dlab_fail(err, DLAB_EINVAL, "%.*s has no %s", (int)(name - place - 1), place, model->name);
    }
    if (has_model) target->rival = model;
    if ((how == '*' || target->part != NULL) && dlab_field_is_blank(target->field, target->row)) {
        const dlab_field *same = dlab_layout_find(s->params, target->field->name, table->name, NULL);
        if (same != NULL && same->type == target->field->type)
            dlab_field_copy(target->field, target->row, same, s->row);
    }
    return DLAB_OK;
}

static int locate_target(const dlab_draft *s, const char *name, char how, const char *value,
                         change_target *target, dlab_error *err)
{
    dlab_name word;
    target->part = split_first_word(name, &word);
    target->row = s->row;
    target->rival = NULL;
    target->alias = dlab_word_find(s->model, DLAB_WORD_ALIAS, word.text);
    target->field = dlab_layout_find(s->params, dlab_own_parameter(s->model, word.text), s->model->name, err);
    if (target->field == NULL) return err->code;
    const bool is_cell = target->part != NULL && target->field->type == DLAB_TABLE;
    if (is_cell && locate_cell(s, how, value, target, err)) return err->code;

    const dlab_field *field = target->field;
    if (target->part == NULL || field->decision != NULL || field->type == DLAB_MODEL) return DLAB_OK;
    if (field->type != DLAB_DISTRIBUTION)
        return dlab_fail(err, DLAB_ETYPE,
                         "expected table.row.column, got '%.80s': %s is not a table, distribution or policy",
                         name, field->name);
    if (strcmp(target->part, "mean") == 0 && how == '\0') return DLAB_OK;
    return dlab_fail(err, DLAB_ETYPE,
                     "expected %s.mean=VALUE; for any other change, give the whole distribution",
                     field->name);
}

static int apply_change(const dlab_draft *s, const char *name, char how, const char *value, dlab_error *err)
{
    change_target target;
    if (locate_target(s, name, how, value, &target, err)) return err->code;
    const dlab_field *field = target.field;
    if (target.alias != NULL && how == '\0')
        return dlab_alias_set(target.alias, field, target.row, value, s->tables, err);
    if (target.alias != NULL && target.alias->offset != 0)
        return dlab_fail(err, DLAB_ETYPE, "%s can only be set with =, because it stands for %s", name,
                         field->name);
    if (target.part == NULL) return assign(s, field, target.row, how, value, err);
    if (field->type == DLAB_MODEL) return change_model(s, field, target.row, target.part, how, value, err);
    if (field->type == DLAB_DISTRIBUTION)
        return dlab_field_set_mean(field, target.row, value, s->tables, err);
    return dlab_policy_argument_set(field, target.row, target.part, how, value, s->tables, err);
}

int dlab_draft_set(const dlab_draft *s, const char *name, const char *value, dlab_error *err)
{
    size_t size = 0;
    char *copy = dlab_copy_text(value, &s->tables->memory, &size, err);
    if (copy != NULL) (void)apply_change(s, name, '\0', dlab_unwrap(copy), err);
    dlab_memory_free(&s->tables->memory, copy, size);
    return err->code;
}

static int describe_argument(const dlab_draft *s, const change_target *target, dlab_field *field,
                             dlab_error *err)
{
    const dlab_pool pool = dlab_tables_pool(s->tables);
    const dlab_field *policy = target->field;
    if (!dlab_field_has_own_policy(policy, target->row))
        return dlab_fail(err, DLAB_EINVAL,
                         "%s.%s is an argument of your own policy, but %s is a built-in one", policy->name,
                         target->part, policy->name);
    if (dlab_policy_field_check(policy, target->row, &pool, err)) return err->code;
    const char *text = dlab_policy_field_text(policy, target->row, &pool);
    const dlab_policy_class *of = dlab_policy_class_find(s->catalogue.policies, text, policy->decision, err);
    return of != NULL ? dlab_policy_argument_find(of, target->part, field, err) : err->code;
}

/* Fail if users can also set a parameter with the name of this column in the component. */
static int refuse_rival(const dlab_draft *component, const char *column, dlab_error *err)
{
    const dlab_adapter *adapter = dlab_model_adapter(component->model);
    if (adapter == NULL || dlab_layout_find(component->params, column, "", NULL) == NULL) return DLAB_OK;
    for (dlab_listed_word word = dlab_first_word(adapter->replaced); word.length > 0;
         word = dlab_next_word(word))
        if (dlab_word_is(word, column)) return DLAB_OK;
    return dlab_fail(err, DLAB_ENAME,
                     "both the row and its model %s have %s; write row.%s or model.%s for it",
                     component->model->name, column, column, column);
}

int dlab_draft_describe(const dlab_draft *s, const char *name, const char *value, dlab_field *field,
                        dlab_error *err)
{
    change_target target;
    if (locate_target(s, name, '\0', value, &target, err)) return err->code;
    *field = target.alias != NULL ? dlab_alias_field(target.alias, target.field) : *target.field;
    const bool is_in_model = target.part != NULL && field->type == DLAB_MODEL;
    if (is_in_model || target.rival != NULL) {
        const dlab_pool pool = dlab_tables_pool(s->tables);
        const char *text = dlab_field_phrase(is_in_model ? target.field : target.rival, target.row, &pool);
        dlab_draft component;
        dlab_setup *setup = dlab_setup_draft(text, &s->catalogue, &component, err);
        if (setup == NULL) return err->code;
        if (is_in_model) (void)dlab_draft_describe(&component, target.part, value, field, err);
        else (void)refuse_rival(&component, field->name, err);
        dlab_setup_close(setup);
    }
    if (target.part != NULL && target.field->type == DLAB_DISTRIBUTION) {
        field->type = DLAB_DOUBLE;
        field->optional = false;
    } else if (target.part != NULL && target.field->decision != NULL && err->code == DLAB_OK) {
        (void)describe_argument(s, &target, field, err);
    }
    field->name = name;
    field->offset = 0;
    return err->code;
}

dlab_draft dlab_draft_of_setup(dlab_setup *s)
{
    return (dlab_draft){ s->model, &s->params, s->row, &s->tables, s->borrowed, s->catalogue };
}

static int change(dlab_setup *s, char *piece, dlab_error *err)
{
    char *name, *value, how = '\0';
    if (*piece == '(')
        return dlab_fail(err, DLAB_ETYPE, "expected a matching ')' at the end of '%.60s'", piece);
    if (dlab_split_pair(piece, &name, &value, err)) return err->code;
    char *last = name + strlen(name) - 1;
    if (*last == '*' || *last == '+') {
        how = *last;
        *last = '\0';
        name = dlab_trim(name);
    }
    dlab_mark_chosen(s->chosen, s->model, &s->params, name);
    const dlab_draft draft = dlab_draft_of_setup(s);
    return apply_change(&draft, name, how, dlab_unwrap(value), err);
}

int dlab_setup_change(dlab_setup *s, const char *changes, dlab_error *err)
{
    size_t size = 0;
    char *piece, *const copy = dlab_copy_text(changes, &s->tables.memory, &size, err);
    char *at = copy != NULL ? dlab_unwrap(copy) : NULL;
    while (err->code == DLAB_OK && (piece = dlab_next_piece(&at, ',')) != NULL) {
        if (s->watch != NULL && dlab_must_stop(s->watch)) (void)dlab_fail(err, DLAB_ESTOP, "stopped");
        else if (*piece != '\0') (void)change(s, piece, err);
    }
    dlab_memory_free(&s->tables.memory, copy, size);
    return err->code;
}
