/* Names of table rows. In a cell of type list, "db" means the row named db and "2" the third row. Names are
 * resolved when a run's parameters are prepared, so a row may refer to a later one. */
#include <stdlib.h>
#include <string.h>

#include "engine/containers/bisect.h"
#include "engine/frame/frame.h"

typedef struct dlab_named {
    const char *name;
    uint32_t row;
} named;

enum { NEAR_MAX = 1000 }; /* names considered for "did you mean" */

/* Parse a row number; false if the text is not a number. */
static bool number_of(const char *text, uint64_t *out)
{
    *out = 0;
    for (const char *c = text; *c != '\0'; c++) {
        if (*c < '0' || *c > '9') return false;
        *out = *out * 10 + (uint64_t)(*c - '0');
        if (*out > UINT32_MAX) *out = UINT32_MAX;
    }
    return *text != '\0';
}

int dlab_name_check(const dlab_field *f, const dlab_name *name, dlab_error *err)
{
    uint64_t number;
    if (memchr(name->text, '\0', sizeof name->text) == NULL)
        return dlab_fail(err, DLAB_ERANGE, "%s: '%.*s...' is longer than %d bytes", f->name,
                         DLAB_NAME_BYTES - 1, name->text, DLAB_NAME_BYTES - 1);
    const size_t length = strlen(name->text), good = strcspn(name->text, ",;|=()\n\r\t");
    if (good < length)
        return dlab_fail(err, DLAB_ERANGE, "%s: '%s' has '%c' in it", f->name, name->text, name->text[good]);
    if (length > 0 && (name->text[0] == ' ' || name->text[length - 1] == ' '))
        return dlab_fail(err, DLAB_ERANGE, "%s: '%s' begins or ends with a blank", f->name, name->text);
    if (number_of(name->text, &number) || strcmp(name->text, "none") == 0)
        return dlab_fail(err, DLAB_ERANGE, "%s: '%s' is not a name", f->name, name->text);
    return DLAB_OK;
}

static int by_name(const void *a, const void *b)
{
    const named *x = a, *y = b;
    const int order = strcmp(x->name, y->name);
    return order != 0 ? order : (x->row > y->row) - (x->row < y->row);
}

int dlab_names_open(dlab_names *names, const dlab_table *table, const dlab_layout *columns, const void *rows,
                    uint32_t count, dlab_arena *arena, dlab_error *err)
{
    const dlab_field *column = NULL;
    *names = (dlab_names){ .table = table, .rows = count };
    for (int i = 0; i < columns->count && column == NULL; i++)
        if (columns->fields[i].type == DLAB_NAME) column = &columns->fields[i];
    if (column == NULL || count == 0) return DLAB_OK;
    named *all = dlab_arena_alloc(arena, count, sizeof *all, err);
    if (all == NULL) return err->code;
    for (uint32_t i = 0; i < count; i++) {
        const char *name = (const char *)rows + i * table->row_size + column->offset;
        if (*name != '\0') all[names->count++] = (named){ name, i };
    }
    qsort(all, names->count, sizeof *all, by_name);
    for (uint32_t i = 1; i < names->count; i++)
        if (strcmp(all[i - 1].name, all[i].name) == 0)
            return dlab_fail(err, DLAB_EINVAL, "rows %u and %u of table '%s' are both called '%s'",
                             all[i - 1].row, all[i].row, table->name, all[i].name);
    names->sorted = all;
    return DLAB_OK;
}

static int unknown(const dlab_names *names, const char *wanted, dlab_error *err)
{
    const char *known[NEAR_MAX], *near = NULL;
    const int count = names->count < NEAR_MAX ? (int)names->count : NEAR_MAX;
    for (int i = 0; i < count; i++) known[i] = names->sorted[i].name;
    if (count > 0) near = dlab_nearest_name(wanted, known, count);
    return dlab_fail(err, DLAB_ENAME, "no row of table '%s' is called '%s'%s%s%s", names->table->name, wanted,
                     near ? "; did you mean '" : "", near ? near : "", near ? "'?" : "");
}

int dlab_names_find(const dlab_names *names, const dlab_name *wanted, uint32_t *row, dlab_error *err)
{
    uint64_t number;
    if (number_of(wanted->text, &number)) {
        if (number >= names->rows)
            return dlab_fail(err, DLAB_ERANGE, "there is no row %s: table '%s' has %u rows, from 0 on",
                             wanted->text, names->table->name, names->rows);
        *row = (uint32_t)number;
        return DLAB_OK;
    }
    const named key = { wanted->text, 0 };
    const uint32_t low =
        DLAB_FIRST_WHERE(uint32_t, k, 0, names->count, by_name(&names->sorted[k], &key) >= 0);
    if (low == names->count || strcmp(names->sorted[low].name, wanted->text) != 0)
        return unknown(names, wanted->text, err);
    *row = names->sorted[low].row;
    return DLAB_OK;
}
