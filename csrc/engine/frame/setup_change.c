/* The changes of a setup: "timeout=50ms, arrival_rate*=2, faults+=(...), topology.db.workers=2". A table is
 * copied before it is changed, because other setups can share it. */
#include <stdio.h>
#include <string.h>

#include "engine/frame/policy.h"
#include "engine/frame/setup_internal.h"

static dlab_rows rows_of(const dlab_setup *s, const dlab_field *f)
{
    dlab_ref ref;
    memcpy(&ref, s->row + f->offset, sizeof ref);
    const dlab_rows none = { NULL, 0, f->table->row_size };
    return ref.count > 0 ? dlab_tables_pool(&s->tables).tables[ref.table] : none;
}

/* Set a table parameter to a copy of `rows`, with space for `more` rows at its end; NULL with the error
 * set. */
static char *copy_rows(dlab_setup *s, const dlab_field *f, dlab_rows rows, size_t more, dlab_error *err)
{
    dlab_ref ref;
    char *copy = dlab_tables_add(&s->tables, rows.count + more, rows.row_size, f->name, &ref, err);
    if (copy == NULL) return NULL;
    if (rows.count > 0) memcpy(copy, rows.rows, rows.count * rows.row_size);
    memcpy(s->row + f->offset, &ref, sizeof ref);
    return copy;
}

/* The rows of a non-empty table, for writing. They are copied first if they belong to another setup. */
static char *own_rows(dlab_setup *s, const dlab_field *f, dlab_error *err)
{
    dlab_ref ref;
    memcpy(&ref, s->row + f->offset, sizeof ref);
    const dlab_rows rows = rows_of(s, f);
    return ref.table < s->borrowed ? copy_rows(s, f, rows, 0, err) : (char *)(uintptr_t)rows.rows;
}

static int append(dlab_setup *s, const dlab_field *f, const char *value, dlab_error *err)
{
    if (f->type != DLAB_TABLE)
        return dlab_fail(err, DLAB_ETYPE, "+= appends rows to a table, and %s is not a table", f->name);
    const dlab_rows before = rows_of(s, f);
    if (dlab_set_field(f, s->row, value, &s->tables, err) || before.count == 0) return err->code;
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
    const double product = factor * dlab_field_number(f, row);
    dlab_field always_on = *f; /* a queue that shrinks to 0 must not become "no limit" */
    always_on.optional = false;
    return dlab_field_set_number(&always_on, row, f->type == DLAB_INT ? round(product) : product, err);
}

/* Apply "=", "+=" or "*=". `how` is the character before the equals sign, or 0. */
static int assign(dlab_setup *s, const dlab_field *f, void *row, char how, const char *value, dlab_error *err)
{
    if (how == '+') return append(s, f, value, err);
    return how == '*' ? multiply(f, row, value, err) : dlab_set_field(f, row, value, &s->tables, err);
}

static const dlab_field *model_column(const dlab_layout *columns)
{
    for (int i = 0; i < columns->count; i++)
        if (columns->fields[i].type == DLAB_MODEL) return &columns->fields[i];
    return NULL;
}

/* Add a change to the text of the model in a cell. It is checked when the row is prepared. */
static int change_model(dlab_setup *s, const dlab_field *column, char *row, const char *name, char how,
                        const char *value, dlab_error *err)
{
    const dlab_pool pool = dlab_tables_pool(&s->tables);
    const char *before = dlab_field_phrase(column, row, &pool), sign[] = { how, '\0' };
    const size_t length = strlen(before), size = length + strlen(name) + strlen(value) + 16;
    const bool has_list = before[length - 1] == ')';
    char *text = dlab_memory_realloc(&s->tables.memory, NULL, 0, size, err);
    if (text == NULL) return err->code;
    (void)snprintf(text, size, "%.*s%s%s%s=(%s))", (int)(length - has_list), before, has_list ? ", " : "(",
                   name, sign, value);
    (void)dlab_set_field(column, row, text, &s->tables, err);
    dlab_memory_free(&s->tables.memory, text, size);
    return err->code;
}

/* Find the row with which "row.rest" begins, and return the rest; NULL with the error set. Both parts may
 * contain dots, and the longest name counts. */
static char *find_row(dlab_setup *s, const dlab_field *f, const dlab_layout *columns, char *place,
                      uint32_t *number, dlab_error *err)
{
    const dlab_rows rows = rows_of(s, f);
    dlab_names names;
    dlab_error why = { .code = DLAB_OK };
    if (dlab_names_open(&names, f->table, columns, rows.rows, (uint32_t)rows.count, &s->arena, err))
        return NULL;
    for (size_t length = strlen(place); length-- > 0;) {
        dlab_name wanted = { "" };
        if (place[length] != '.' || length >= DLAB_NAME_BYTES) continue;
        memcpy(wanted.text, place, length);
        if (dlab_names_find(&names, &wanted, number, &why) != DLAB_OK) continue;
        place[length] = '\0';
        return place + length + 1;
    }
    (void)dlab_fail(err, why.code, "%s", why.text);
    return NULL;
}

/* Change one cell of a table. `place` is "row.column", "row.policy.argument" or "row.model.parameter". */
static int change_cell(dlab_setup *s, const dlab_field *f, char *place, char how, const char *value,
                       dlab_error *err)
{
    dlab_layout columns;
    uint32_t number = 0;
    if (f->type != DLAB_TABLE || strchr(place, '.') == NULL || strcspn(place, ".") >= DLAB_NAME_BYTES)
        return dlab_fail(err, DLAB_ETYPE, "expected table.row.column, got '%s.%.60s'", f->name, place);
    if (dlab_layout_init(&columns, f->table->columns, err)) return err->code;
    char *name = find_row(s, f, &columns, place, &number, err);
    dlab_arena_reset(&s->arena);
    char *copy = name != NULL ? own_rows(s, f, err) : NULL;
    if (copy == NULL) return err->code;
    char *row = copy + number * f->table->row_size, *dot = strchr(name, '.');
    const dlab_field *model = model_column(&columns);
    const bool has_model = model != NULL && !dlab_field_is_off(model, row);
    if (dot != NULL) *dot = '\0';
    const dlab_field *column = dlab_column_for(&columns, name, value, f->name, has_model ? NULL : err);
    if (dot != NULL) *dot = '.';
    if (column == NULL) return has_model ? change_model(s, model, row, name, how, value, err) : err->code;
    if (column == model && dot != NULL)
        return has_model ? change_model(s, model, row, dot + 1, how, value, err)
                         : dlab_fail(err, DLAB_EINVAL, "%s has no %s", place, model->name);
    if ((how == '*' || dot != NULL) && dlab_field_is_blank(column, row)) {
        const dlab_field *same = dlab_layout_find(&s->params, column->name, f->name, NULL);
        if (same != NULL && same->type == column->type) dlab_field_copy(column, row, same, s->row);
    }
    if (dot == NULL) return assign(s, column, row, how, value, err);
    if (column->decision != NULL)
        return dlab_policy_argument_set(column, row, dot + 1, how, value, &s->tables, err);
    return dlab_fail(err, DLAB_ETYPE, "expected table.row.column, got '%s.%s.%.60s'", f->name, place, name);
}

static int change(dlab_setup *s, char *piece, dlab_error *err)
{
    char *name, *value, how = '\0';
    if (*piece == '(')
        return dlab_fail(err, DLAB_ETYPE, "expected a matching ')' at the end of '%.60s'", piece);
    if (dlab_split_pair(piece, &name, &value, err)) return err->code;
    char *last = name + strlen(name) - 1, *dot = strchr(name, '.');
    if (*last == '*' || *last == '+') {
        how = *last;
        *last = '\0';
        name = dlab_trim(name);
    }
    if (dot != NULL) *dot = '\0';
    const dlab_field *f = dlab_layout_find(&s->params, name, s->model->name, err);
    if (f == NULL) return err->code;
    value = dlab_unwrap(value);
    if (dot != NULL && f->decision != NULL)
        return dlab_policy_argument_set(f, s->row, dot + 1, how, value, &s->tables, err);
    return dot != NULL ? change_cell(s, f, dot + 1, how, value, err) : assign(s, f, s->row, how, value, err);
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
