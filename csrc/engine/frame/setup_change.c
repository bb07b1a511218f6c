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

int dlab_draft_find_row(const dlab_draft *s, const dlab_field *table, const char *name, size_t length,
                        uint32_t *number, dlab_error *err)
{
    if (length >= DLAB_NAME_BYTES)
        return dlab_fail(err, DLAB_ENAME, "the name of a row has at most %d bytes", DLAB_NAME_BYTES - 1);
    dlab_name wanted = { "" };
    memcpy(wanted.text, name, length);
    const dlab_rows rows = rows_of(s, table);
    dlab_arena arena = { .memory = &s->tables->memory };
    dlab_layout columns;
    dlab_names names;
    if (dlab_layout_init(&columns, table->table->columns, err) == DLAB_OK &&
        dlab_names_open(&names, table->table, &columns, rows.rows, (uint32_t)rows.count, &arena, err) ==
            DLAB_OK)
        (void)dlab_names_find(&names, &wanted, number, err);
    dlab_arena_free(&arena);
    return err->code;
}

/* The row that holds the field of an address: that of the parameters, or one of a table. */
static const char *read_row(const dlab_draft *s, const dlab_address *address)
{
    if (address->table_count == 0) return s->row;
    const dlab_rows rows = rows_of(s, address->tables[0]);
    return (const char *)rows.rows + address->row_number * rows.row_size;
}

/* The parameter from which the cell of an address inherits; NULL unless that cell is blank. */
static const dlab_field *find_inherited(const dlab_draft *s, const dlab_address *address)
{
    const dlab_field *column = &address->field;
    if (address->table_count == 0 || !dlab_field_is_blank(column, read_row(s, address))) return NULL;
    const dlab_field *parameter = dlab_layout_find(s->params, column->name, "", NULL);
    return parameter != NULL && parameter->type == column->type ? parameter : NULL;
}

/* The text of the user's policy whose argument is addressed; NULL with the error set. */
static const char *read_policy(const dlab_draft *s, const dlab_address *address, dlab_error *err)
{
    const dlab_pool pool = dlab_tables_pool(s->tables);
    const dlab_field *inherited = find_inherited(s, address);
    const dlab_field *policy = inherited != NULL ? inherited : &address->field;
    const char *row = inherited != NULL ? s->row : read_row(s, address);
    if (!dlab_field_has_own_policy(policy, row))
        (void)dlab_fail(err, DLAB_EINVAL, "%s.%s is an argument of your own policy, but %s is a built-in one",
                        policy->name, address->part, policy->name);
    else if (dlab_policy_field_check(policy, row, &pool, err) == DLAB_OK)
        return dlab_policy_field_text(policy, row, &pool);
    return NULL;
}

static int find_addressed_row(const void *draft, dlab_address *address, dlab_error *why)
{
    address->row_count = (uint32_t)rows_of(draft, address->tables[0]).count;
    return dlab_draft_find_row(draft, address->tables[0], address->row, (size_t)address->row_length,
                               &address->row_number, why);
}

static const dlab_model *find_model_of_row(const void *draft, const dlab_address *address,
                                           const dlab_field *column, int k, dlab_error *err)
{
    const dlab_draft *s = draft;
    const char *row = read_row(s, address);
    if (k > 0 || dlab_field_is_off(column, row)) return NULL;
    const dlab_pool pool = dlab_tables_pool(s->tables);
    return dlab_catalogue_find(&s->catalogue, dlab_field_phrase(column, row, &pool), err);
}

/* A policy whose class is not known yet may have any argument. */
static bool policy_has_argument(const void *draft, const dlab_address *address)
{
    const dlab_draft *s = draft;
    dlab_error ignored = { .code = DLAB_OK };
    const char *text = read_policy(s, address, &ignored);
    if (text == NULL) return false;
    const dlab_policy_class *of =
        dlab_policy_class_find(s->catalogue.policies, text, address->field.decision, &ignored);
    dlab_field argument;
    return of == NULL || dlab_policy_argument_find(of, address->part, &argument, &ignored) == DLAB_OK;
}

static dlab_name_facts gather_facts(const dlab_draft *s)
{
    return (dlab_name_facts){ .model = s->model,
                              .params = s->params,
                              .values = s,
                              .find_row = find_addressed_row,
                              .find_model = find_model_of_row,
                              .has_argument = policy_has_argument };
}

/* The row that holds the field of an address, for writing; NULL with the error set. A blank cell takes the
 * value of its parameter if the change builds on that. */
static char *open_row(const dlab_draft *s, const dlab_address *address, char how, dlab_error *err)
{
    if (address->table_count == 0) return s->row;
    char *rows = own_rows(s, address->tables[0], err);
    if (rows == NULL) return NULL;
    char *row = rows + address->row_number * address->tables[0]->table->row_size;
    const bool builds_on_value = how == '*' || address->part != NULL;
    const dlab_field *inherited = builds_on_value ? find_inherited(s, address) : NULL;
    if (inherited != NULL) dlab_field_copy(&address->field, row, inherited, s->row);
    return row;
}

static int apply_change(const dlab_draft *s, const dlab_address *address, char how, const char *value,
                        dlab_error *err)
{
    const dlab_field *field = &address->field;
    const dlab_shared_word *alias = address->alias;
    char *row = open_row(s, address, how, err);
    if (row == NULL) return err->code;
    if (address->kind == DLAB_ADDRESS_INNER)
        return change_model(s, field, row, address->part, how, value, err);
    if (address->kind == DLAB_ADDRESS_POLICY_ARGUMENT)
        return dlab_policy_argument_set(field, row, address->part, how, value, s->tables, err);
    if (address->kind == DLAB_ADDRESS_MEAN && how == '\0')
        return dlab_field_set_mean(field, row, value, s->tables, err);
    if (address->kind != DLAB_ADDRESS_WHOLE) /* a row does not keep the text that names the arguments */
        return dlab_fail(err, DLAB_ETYPE,
                         "expected %s.mean=VALUE; for any other change, give the whole distribution",
                         field->name);
    if (alias != NULL && how == '\0') return dlab_alias_set(alias, field, row, value, s->tables, err);
    if (alias != NULL && alias->offset != 0)
        return dlab_fail(err, DLAB_ETYPE, "%s can only be set with =, because it stands for %s", alias->name,
                         field->name);
    return assign(s, field, row, how, value, err);
}

int dlab_draft_set(const dlab_draft *s, const char *name, const char *value, dlab_error *err)
{
    size_t size = 0;
    char *copy = dlab_copy_text(value, &s->tables->memory, &size, err);
    if (copy == NULL) return err->code;
    const char *bare = dlab_unwrap(copy);
    const dlab_name_facts facts = gather_facts(s);
    dlab_address address;
    if (dlab_address_find(&facts, name, bare, &address, err) == DLAB_OK)
        (void)apply_change(s, &address, '\0', bare, err);
    dlab_memory_free(&s->tables->memory, copy, size);
    return err->code;
}

/* Append an address to the path of a setting. An inner model appends the rest itself. */
static void extend_path(dlab_setting *setting, const dlab_address *address)
{
    dlab_appender path = { setting->path, sizeof setting->path, strlen(setting->path) };
    if (address->table_count > 0) dlab_append(&path, "%s.%u.", address->tables[0]->name, address->row_number);
    dlab_append(&path, "%s", address->field.name);
    if (address->part != NULL)
        dlab_append(&path, ".%s", address->kind == DLAB_ADDRESS_INNER ? "" : address->part);
}

int dlab_draft_describe(const dlab_draft *s, const char *name, const char *value, dlab_setting *setting,
                        dlab_error *err)
{
    const dlab_name_facts facts = gather_facts(s);
    dlab_address address;
    if (dlab_address_find(&facts, name, value, &address, err)) return err->code;
    setting->kind = address.kind;
    setting->field = dlab_address_describe(&address);
    extend_path(setting, &address);
    if (address.kind == DLAB_ADDRESS_INNER) {
        const dlab_pool pool = dlab_tables_pool(s->tables);
        const char *text = dlab_field_phrase(&address.field, read_row(s, &address), &pool);
        dlab_draft inner;
        dlab_setup *setup = dlab_setup_draft(text, &s->catalogue, &inner, err);
        if (setup != NULL) (void)dlab_draft_describe(&inner, address.part, value, setting, err);
        dlab_setup_close(setup);
    } else if (address.kind == DLAB_ADDRESS_POLICY_ARGUMENT) {
        const char *text = read_policy(s, &address, err);
        if (text == NULL) return err->code;
        const dlab_policy_class *of =
            dlab_policy_class_find(s->catalogue.policies, text, address.field.decision, err);
        if (of != NULL) (void)dlab_policy_argument_find(of, address.part, &setting->field, err);
    }
    setting->field.name = name;
    setting->field.offset = 0;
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
    const dlab_draft draft = dlab_draft_of_setup(s);
    dlab_name_facts facts = gather_facts(&draft);
    facts.prefers_columns = true;
    dlab_address address;
    value = dlab_unwrap(value);
    if (dlab_address_find(&facts, name, value, &address, err)) return err->code;
    const dlab_field *parameter = address.table_count > 0 ? address.tables[0] : &address.field;
    dlab_mark_chosen(s->chosen, s->model, &s->params, parameter->name);
    return apply_change(&draft, &address, how, value, err);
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
