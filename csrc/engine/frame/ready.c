/* Preparing rows of parameters for the functions of their model (see dlab_ready in frame.h).
 *
 * check(), warn(), steps(), theory() and run() all see the same prepared row, so none of them has to handle
 * blank cells. */
#include <string.h>

#include "engine/containers/text.h"
#include "engine/frame/lengths.h"
#include "engine/frame/load_model.h"
#include "engine/frame/setup_internal.h"

enum { POLL_ROWS = 4096 };
enum { PER_TABLE = 3 }; /* each table parameter may add its rows, and the lists and setups in them */

/* The state for filling one table parameter. A parameter of type model counts as a table of one setup. */
typedef struct dlab_filler {
    const dlab_field *param;
    dlab_layout *columns;                    /* NULL until a row has this table */
    const dlab_field *same[DLAB_FIELDS_MAX]; /* for each column, the parameter that fills its blank cells */
    bool lists;
    dlab_names names; /* of the current rows */
    char *rows;
    uint32_t count;
    dlab_setup *setup;
    dlab_setup *cell_setups[DLAB_TABLE_SETUPS_MAX];
    uint32_t cell_setup_count;
} filler;

static void close_cell_setups(filler *f)
{
    while (f->cell_setup_count > 0) dlab_setup_close(f->cell_setups[--f->cell_setup_count]);
}

static bool is_filled(const dlab_field *f) { return f->type == DLAB_TABLE || f->type == DLAB_MODEL; }

int dlab_ready_open(dlab_ready *r, const dlab_model *model, const dlab_layout *layout, const dlab_pool *pool,
                    dlab_catalogue catalogue, dlab_memory *memory, dlab_error *err)
{
    *r = (dlab_ready){ .model = model,
                       .layout = layout,
                       .given = *pool,
                       .catalogue = catalogue,
                       .pool = *pool,
                       .memory = memory,
                       .arena = { .memory = memory } };
    r->seen = dlab_memory_realloc(memory, NULL, 0, 2 * model->params_size, err);
    if (r->seen == NULL) return err->code;
    r->row = r->filled = r->seen + model->params_size;
    for (int i = 0; i < layout->count; i++) r->filler_count += is_filled(&layout->fields[i]);
    return dlab_stored_words_open(&r->words, model, layout, err);
}

void dlab_ready_close(dlab_ready *r)
{
    const size_t tables = r->given.count + PER_TABLE * r->filler_count;
    if (r->memory == NULL) return; /* never opened */
    dlab_arena_free(&r->arena);
    for (size_t k = 0; r->fillers != NULL && k < r->filler_count; k++) {
        dlab_memory_free(r->memory, r->fillers[k].columns, sizeof(dlab_layout));
        dlab_setup_close(r->fillers[k].setup);
        close_cell_setups(&r->fillers[k]);
    }
    dlab_memory_free(r->memory, r->fillers, r->filler_count * sizeof(filler));
    dlab_memory_free(r->memory, r->tables, tables * sizeof(dlab_rows));
    dlab_memory_free(r->memory, r->seen, 2 * r->model->params_size);
    *r = (dlab_ready){ .memory = NULL };
}

/* On the first row that has a table, extend the pool by slots for the filled tables. */
static int open_fillers(dlab_ready *r, dlab_error *err)
{
    const size_t given = r->given.count, own = PER_TABLE * r->filler_count;
    if (r->tables != NULL) return DLAB_OK;
    if (r->fillers == NULL) {
        r->fillers = dlab_memory_realloc(r->memory, NULL, 0, r->filler_count * sizeof(filler), err);
        if (r->fillers == NULL) return err->code;
        memset(r->fillers, 0, r->filler_count * sizeof(filler));
        for (int i = 0, k = 0; i < r->layout->count; i++)
            if (is_filled(&r->layout->fields[i])) r->fillers[k++].param = &r->layout->fields[i];
    }
    r->tables = dlab_memory_realloc(r->memory, NULL, 0, (given + own) * sizeof(dlab_rows), err);
    if (r->tables == NULL) return err->code;
    if (given > 0) memcpy(r->tables, r->given.tables, given * sizeof(dlab_rows));
    memset(r->tables + given, 0, own * sizeof(dlab_rows));
    r->pool = (dlab_pool){ r->tables, given + own };
    r->own = own;
    return DLAB_OK;
}

/* For each column, find the parameter of the same name and type, which fills its blank cells. */
static int open_columns(filler *f, const dlab_table *table, const dlab_layout *params, dlab_error *err)
{
    if (dlab_layout_init(f->columns, table->columns, err)) return err->code;
    for (int i = 0; i < f->columns->count; i++) {
        const dlab_field *column = &f->columns->fields[i];
        f->lists |= column->type == DLAB_LIST;
        const int k = dlab_layout_number(params, column->name);
        if (k >= 0 && params->fields[k].type == column->type) f->same[i] = &params->fields[k];
    }
    return DLAB_OK;
}

/* Fill and check the cells of one row; the error names row and table. */
static int fill_row(const filler *f, const dlab_table *table, uint32_t number, void *row, const void *params,
                    const dlab_pool *pool, dlab_error *err)
{
    dlab_error cell = { .code = DLAB_OK };
    for (int i = 0; i < f->columns->count && cell.code == DLAB_OK; i++) {
        const dlab_field *c = &f->columns->fields[i];
        const bool blank = dlab_field_is_blank(c, row);
        if (blank && f->same[i] != NULL) dlab_field_copy(c, row, f->same[i], params);
        else if (blank && c->optional) dlab_field_set_off(c, row);
        else if (blank)
            (void)dlab_fail(&cell, DLAB_ERANGE, "%s is blank and no parameter of that name stands in for it",
                            c->name);
        (void)dlab_field_check(c, row, pool, &cell);
    }
    if (cell.code == DLAB_OK) return DLAB_OK;
    return dlab_fail(err, cell.code, "row %u of table '%s': %s", number, table->name, cell.text);
}

static int stopped(dlab_error *err) { return dlab_fail(err, DLAB_ESTOP, "stopped"); }

/* The indexes in the pool of a table's filled rows, of the row numbers in its lists, and of its setups. */
static uint32_t row_slot(const dlab_ready *r, const filler *f)
{
    return (uint32_t)(r->given.count + PER_TABLE * (size_t)(f - r->fillers));
}
static uint32_t list_slot(const dlab_ready *r, const filler *f) { return row_slot(r, f) + 1; }
static uint32_t setup_slot(const dlab_ready *r, const filler *f) { return row_slot(r, f) + 2; }

static int read_setup(dlab_ready *r, filler *f, struct dlab_watch *watch, dlab_error *err)
{
    dlab_error why = { .code = DLAB_OK };
    const char *text = dlab_field_phrase(f->param, r->filled, &r->given);
    dlab_setup_close(f->setup);
    f->setup = NULL;
    f->count = 0;
    if (f->param->optional && text[0] == '\0') return DLAB_OK;
    if (dlab_has_word("model store", f->param->name))
        f->setup = dlab_setup_read_design(text, &r->catalogue, r->memory, watch, &why);
    else f->setup = dlab_setup_read(text, &r->catalogue, r->memory, watch, &why);
    f->count = 1;
    return f->setup != NULL ? DLAB_OK : dlab_fail(err, why.code, "%s: %s", f->param->name, why.text);
}

/* Read the models in one column of the filled rows, and point the cells to their setups. */
static int read_cell_setups(dlab_ready *r, filler *f, const dlab_field *column, struct dlab_watch *watch,
                            dlab_error *err)
{
    const dlab_table *table = f->param->table;
    for (uint32_t i = 0; i < f->count; i++) {
        char *row = f->rows + i * table->row_size;
        dlab_error why = { .code = DLAB_OK };
        if (dlab_field_is_off(column, row)) continue;
        if (f->cell_setup_count == DLAB_TABLE_SETUPS_MAX)
            return dlab_fail(err, DLAB_ERANGE, "at most %d rows of table '%s' can have a %s",
                             DLAB_TABLE_SETUPS_MAX, table->name, column->name);
        const char *text = dlab_field_phrase(column, row, &r->given);
        dlab_setup *setup = dlab_setup_read(text, &r->catalogue, r->memory, watch, &why);
        if (setup == NULL)
            return dlab_fail(err, why.code, "row %u of table '%s': %s", i, table->name, why.text);
        const dlab_model_ref ref = { setup_slot(r, f), f->cell_setup_count, 1 };
        memcpy(row + column->offset, &ref, sizeof ref);
        f->cell_setups[f->cell_setup_count++] = setup;
    }
    r->tables[setup_slot(r, f)] = (dlab_rows){ f->cell_setups, f->cell_setup_count, sizeof *f->cell_setups };
    return DLAB_OK;
}

/* Copy the rows of a table parameter and fill them. */
static int fill_table(dlab_ready *r, filler *f, struct dlab_watch *watch, dlab_error *err)
{
    if (f->param->type == DLAB_MODEL) return read_setup(r, f, watch, err);
    const dlab_table *table = f->param->table;
    dlab_ref ref;
    memcpy(&ref, r->filled + f->param->offset, sizeof ref);
    f->count = ref.count;
    close_cell_setups(f);
    if (ref.count == 0) return DLAB_OK;
    if (f->columns == NULL) {
        f->columns = dlab_memory_realloc(r->memory, NULL, 0, sizeof *f->columns, err);
        if (f->columns == NULL || open_columns(f, table, r->layout, err)) return err->code;
    }
    for (int i = 0; i < f->columns->count; i++)
        if (f->same[i] != NULL) r->depends[f->same[i] - r->layout->fields] = true;
    f->rows = dlab_arena_alloc(&r->arena, ref.count, table->row_size, err);
    if (f->rows == NULL) return err->code;
    memcpy(f->rows, (const char *)r->given.tables[ref.table].rows + ref.first * table->row_size,
           ref.count * table->row_size);
    for (uint32_t i = 0; i < ref.count; i++) {
        if (fill_row(f, table, i, f->rows + i * table->row_size, r->filled, &r->given, err)) return err->code;
        if (i % POLL_ROWS == POLL_ROWS - 1 && watch != NULL && dlab_must_stop(watch)) return stopped(err);
    }
    for (const dlab_field *c = f->columns->fields; c < f->columns->fields + f->columns->count; c++)
        if (c->type == DLAB_MODEL && read_cell_setups(r, f, c, watch, err)) return err->code;
    return dlab_names_open(&f->names, table, f->columns, f->rows, f->count, &r->arena, err);
}

/* The names of the table that a list refers to. */
static const dlab_names *names_of(const dlab_ready *r, const filler *f, const dlab_field *column)
{
    static const dlab_names none;
    if (column->table == NULL || column->table == f->param->table) return &f->names;
    for (size_t k = 0; k < r->filler_count; k++)
        if (r->fillers[k].param->table == column->table && r->fillers[k].count > 0)
            return &r->fillers[k].names;
    return &none;
}

/* Resolve one list of names to row numbers, and append them at numbers[*used]. */
static int read_list(const dlab_ready *r, const filler *f, const dlab_field *column, char *row,
                     uint32_t *numbers, uint32_t *used, dlab_error *err)
{
    const dlab_names *names = names_of(r, f, column);
    dlab_list list;
    memcpy(&list, row + column->offset, sizeof list);
    if (list.count == 0) return DLAB_OK;
    if (names->table == NULL)
        return dlab_fail(err, DLAB_EINVAL, "%s needs the table '%s', which is empty", column->name,
                         column->table->name);
    const dlab_name *wanted = (const dlab_name *)r->given.tables[list.table].rows + list.first;
    const dlab_list made = { .table = list_slot(r, f), .first = *used, .count = list.count };
    for (uint32_t i = 0; i < list.count; i++) {
        dlab_name name = wanted[i];
        dlab_error why = { .code = DLAB_OK };
        name.text[sizeof name.text - 1] = '\0';
        if (dlab_names_find(names, &name, &numbers[(*used)++], &why))
            return dlab_fail(err, why.code, "%s: %s", column->name, why.text);
    }
    memcpy(row + column->offset, &made, sizeof made);
    return DLAB_OK;
}

static int read_lists(dlab_ready *r, const filler *f, struct dlab_watch *watch, dlab_error *err)
{
    const size_t size = f->param->table->row_size;
    uint32_t used = 0;
    uint64_t items = 0;
    for (uint32_t i = 0; i < f->count; i++)
        for (int c = 0; c < f->columns->count; c++) {
            const dlab_field *column = &f->columns->fields[c];
            dlab_list list = { .count = 0 };
            if (column->type == DLAB_LIST) memcpy(&list, f->rows + i * size + column->offset, sizeof list);
            items += list.count;
        }
    if (items > DLAB_TABLE_ROWS_MAX)
        return dlab_fail(err, DLAB_ELIMIT, "the lists of table '%s' have more than %d entries",
                         f->param->table->name, DLAB_TABLE_ROWS_MAX);
    uint32_t *numbers = dlab_arena_alloc(&r->arena, items, sizeof *numbers, err);
    if (numbers == NULL) return err->code;
    for (uint32_t i = 0; i < f->count; i++) {
        for (int c = 0; c < f->columns->count; c++) {
            dlab_error cell = { .code = DLAB_OK };
            if (f->columns->fields[c].type == DLAB_LIST &&
                read_list(r, f, &f->columns->fields[c], f->rows + i * size, numbers, &used, &cell))
                return dlab_fail(err, cell.code, "row %u of table '%s': %s", i, f->param->table->name,
                                 cell.text);
        }
        if (i % POLL_ROWS == POLL_ROWS - 1 && watch != NULL && dlab_must_stop(watch)) return stopped(err);
    }
    r->tables[list_slot(r, f)] = (dlab_rows){ numbers, items, sizeof *numbers };
    return DLAB_OK;
}

/* Can the filled tables be reused? They can if no parameter on which they depend has changed. */
static bool can_reuse_tables(const dlab_ready *r, const char *params)
{
    for (int i = 0; r->kept && i < r->layout->count; i++) {
        const dlab_field *f = &r->layout->fields[i];
        if (r->depends[i] && memcmp(r->seen + f->offset, params + f->offset, dlab_type_size(f->type)) != 0)
            return false;
    }
    return r->kept;
}

/* Point the table parameters of the prepared row to the filled tables. */
static void refer_to_tables(dlab_ready *r)
{
    for (size_t k = 0; k < r->filler_count; k++) {
        const filler *f = &r->fillers[k];
        const dlab_ref ref = { .table = row_slot(r, f), .first = 0, .count = f->count };
        if (f->count > 0) memcpy(r->filled + f->param->offset, &ref, sizeof ref);
    }
}

/* Fill all tables of the row. Their lists are resolved afterwards, because a list may name rows of any
 * table. */
static int fill_tables(dlab_ready *r, struct dlab_watch *watch, dlab_error *err)
{
    if (open_fillers(r, err)) return err->code;
    for (int i = 0; i < r->layout->count; i++) r->depends[i] = is_filled(&r->layout->fields[i]);
    for (size_t k = 0; k < r->filler_count; k++)
        if (fill_table(r, &r->fillers[k], watch, err)) return err->code;
    for (size_t k = 0; k < r->filler_count; k++) {
        const filler *f = &r->fillers[k];
        r->tables[row_slot(r, f)] = f->param->type == DLAB_MODEL
                                        ? (dlab_rows){ f->setup, f->count, sizeof *f->setup }
                                        : (dlab_rows){ f->rows, f->count, f->param->table->row_size };
        if (f->count > 0 && f->lists && read_lists(r, f, watch, err)) return err->code;
    }
    r->kept = true;
    return DLAB_OK;
}

static bool has_tables(const dlab_ready *r)
{
    for (int i = 0; r->filler_count > 0 && i < r->layout->count; i++)
        if (is_filled(&r->layout->fields[i]) && !dlab_field_is_off(&r->layout->fields[i], r->filled))
            return true;
    return false;
}

/* Check the fields; after a valid row, only those that may differ from it. These are remembered in r->varied,
 * unless the filled tables depend on them. */
static int check_fields(dlab_ready *r, bool after_good, dlab_error *err)
{
    r->varied_count = 0;
    for (int i = 0; i < r->layout->count; i++) {
        const dlab_field *f = &r->layout->fields[i];
        if (after_good && !r->varies[i] &&
            memcmp(r->seen + f->offset, r->filled + f->offset, dlab_type_size(f->type)) == 0)
            continue;
        if (dlab_field_check(f, r->filled, &r->given, err)) return err->code;
        r->varies[i] = after_good && !is_filled(f) && !r->depends[i];
        if (r->varies[i]) r->varied[r->varied_count++] = f;
    }
    return DLAB_OK;
}

/* The general path: check the row, and fill its tables unless those of the previous row can be reused. */
static int prepare_fully(dlab_ready *r, bool after_good, struct dlab_watch *watch, dlab_error *err)
{
    r->kept = can_reuse_tables(r, r->filled);
    if (!r->kept) dlab_arena_reset(&r->arena);
    const int wrong = check_fields(r, after_good, err);
    memcpy(r->seen, r->filled, r->model->params_size);
    if (wrong || r->kept || !has_tables(r)) return wrong;
    r->varied_count = 0; /* the new tables may depend on them */
    return fill_tables(r, watch, err);
}

/* Does the row differ from the previous one only in the fields r->varied? That is usual for the points of a
 * sweep. Those fields are copied to r->seen for the comparison. */
static bool only_varied_differ(dlab_ready *r)
{
    for (int k = 0; k < r->varied_count; k++) {
        const dlab_field *f = r->varied[k];
        memcpy(r->seen + f->offset, r->filled + f->offset, dlab_type_size(f->type));
    }
    return memcmp(r->seen, r->filled, r->model->params_size) == 0;
}

static int check_varied(const dlab_ready *r, dlab_error *err)
{
    for (int k = 0; k < r->varied_count; k++)
        if (dlab_field_check(r->varied[k], r->filled, &r->given, err)) return err->code;
    return DLAB_OK;
}

/* Apply the model's own rules. A row that they refuse gets a second try if its default warm-up can shrink. */
static int check_rules(dlab_ready *r, dlab_error *err)
{
    const int code = dlab_check_with_load(r->model, r->filled, &r->pool, err);
    if (code == DLAB_OK || !dlab_halve_default_warmup(r->layout, r->filled)) return code;
    err->code = DLAB_OK;
    return dlab_check_with_load(r->model, r->filled, &r->pool, err);
}

int dlab_ready_row(dlab_ready *r, const void *params, struct dlab_watch *watch, dlab_error *err)
{
    const dlab_model *model = r->model;
    const bool after_good = r->good;
    if (after_good && memcmp(r->seen, params, model->params_size) == 0) return DLAB_OK;
    r->good = false;
    memcpy(r->filled, params, model->params_size); /* the caller's row may change meanwhile */
    dlab_error rule; /* not zeroed: clearing its text would take longer than most checks */
    rule.code = DLAB_OK;
    if (after_good && only_varied_differ(r) ? check_varied(r, &rule)
                                            : prepare_fully(r, after_good, watch, &rule))
        return dlab_fail(err, rule.code, "%s: %s", model->name, rule.text);
    if (r->kept) refer_to_tables(r);
    if (dlab_stored_words_derive(&r->words, r->filled, &r->pool, &rule) || check_rules(r, &rule))
        return dlab_fail(err, rule.code, "%s: %s", model->name, rule.text);
    r->good = true;
    return DLAB_OK;
}

/* Return a filled copy of a table. This serves hand-made contexts, whose tables were not prepared. */
static const void *fill_copy(dlab_ctx *ctx, const dlab_table *table, dlab_ref ref)
{
    filler *f = dlab_alloc(ctx, 1, sizeof *f);
    dlab_layout *layouts = f == NULL ? NULL : dlab_alloc(ctx, 2, sizeof *layouts);
    char *rows = layouts == NULL ? NULL : dlab_alloc(ctx, ref.count, table->row_size);
    if (rows == NULL) return NULL;
    f->columns = &layouts[1];
    if (dlab_layout_init(&layouts[0], ctx->model->params, &ctx->err) ||
        open_columns(f, table, &layouts[0], &ctx->err) || DLAB_CHECK(&ctx->err, !f->lists))
        return NULL;
    memcpy(rows, (const char *)ctx->pool->tables[ref.table].rows + ref.first * table->row_size,
           ref.count * table->row_size);
    for (uint32_t i = 0; i < ref.count; i++)
        if (fill_row(f, table, i, rows + i * table->row_size, ctx->params, ctx->pool, &ctx->err)) return NULL;
    return rows;
}

const void *dlab_table_rows(dlab_ctx *ctx, const dlab_table *table, dlab_ref ref, size_t *count)
{
    *count = 0;
    if (ref.count == 0 || dlab_step(ctx, ref.count)) return NULL;
    const bool filled = ref.table >= ctx->pool->count - ctx->own_tables;
    const void *rows = filled ? (const char *)ctx->pool->tables[ref.table].rows + ref.first * table->row_size
                              : fill_copy(ctx, table, ref);
    if (rows != NULL) *count = ref.count;
    return rows;
}
