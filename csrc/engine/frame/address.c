/* Reads the name of a setting; address.h has the grammar. A name with dots can be split into row and cell at
 * any dot, so each split is tried from the left. If none fits, the error is that of the longest row. */
#include "engine/frame/address.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/distribution_arguments.h"
#include "engine/containers/text.h"

static const char MEAN[] = "mean", ROW_PREFIX[] = "row.";

typedef struct name_search {
    const dlab_name_facts *facts;
    const char *name, *value;
    dlab_address *found; /* what fits, or else the reading that `misfit` is about */
    bool fits;
    dlab_address argument; /* of a policy that is not known to have it; counts if nothing else fits */
    bool has_argument;
    bool has_row;      /* `misfit` is about the text after a row, and not about a parameter */
    bool keeps_no_row; /* `no_row` is about the table in the name, or about one with rows */
    dlab_error misfit, no_row;
    dlab_error *err; /* ends the search */
} name_search;

/* Split a name into the `word` and the `part` of an address. */
static void split_first_word(const char *name, dlab_address *address)
{
    const size_t length = strcspn(name, ".");
    (void)snprintf(address->word.text, sizeof address->word.text, "%.*s", (int)length, name);
    address->part = name[length] == '.' ? name + length + 1 : NULL;
}

static void set_field(dlab_address *address, const dlab_field *field)
{
    (void)snprintf(address->word.text, sizeof address->word.text, "%s", field->name);
    address->field = *field;
    address->field.name = address->word.text;
}

/* Find the kind of an address from its field and its part. */
static int read_part(const char *name, dlab_address *address, dlab_error *why)
{
    const dlab_field *field = &address->field;
    const char *part = address->part;
    const bool is_distribution = field->type == DLAB_DISTRIBUTION;
    if (part == NULL) address->kind = DLAB_ADDRESS_WHOLE;
    else if (field->type == DLAB_MODEL) address->kind = DLAB_ADDRESS_INNER;
    else if (field->decision != NULL && *part != '\0' && strchr(part, '.') == NULL)
        address->kind = DLAB_ADDRESS_POLICY_ARGUMENT;
    else if (is_distribution && strcmp(part, MEAN) == 0) address->kind = DLAB_ADDRESS_MEAN;
    else if (is_distribution && dlab_argument_classify(part) != DLAB_NO_ARGUMENT)
        address->kind = DLAB_ADDRESS_DISTRIBUTION_ARGUMENT;
    else if (is_distribution)
        return dlab_fail(why, DLAB_ENAME, "%s: no distribution has the argument '%.40s'", field->name, part);
    else if (strcmp(part, MEAN) == 0)
        return dlab_fail(why, DLAB_EINVAL, "%s is not a distribution; set %.*s",
                         address->alias != NULL ? address->alias->name : field->name, (int)(part - name - 1),
                         name);
    else if (field->type == DLAB_TABLE)
        return dlab_fail(why, DLAB_ENAME, "expected table.row.column, got '%.80s'", name);
    else return dlab_fail(why, DLAB_ENAME, "%s has no part '%.40s'", field->name, part);
    return DLAB_OK;
}

/* Take a reading that fits the descriptor. That of a further table adds the table to the first reading. */
static void accept_reading(name_search *search, const dlab_address *reading)
{
    const dlab_name_facts *facts = search->facts;
    dlab_address *found = search->found;
    if (reading->kind == DLAB_ADDRESS_POLICY_ARGUMENT && !facts->has_argument(facts->values, reading)) {
        if (!search->has_argument) search->argument = *reading;
        search->has_argument = true;
    } else if (!search->fits) {
        *found = *reading;
        search->fits = true;
    } else if (facts->find_row != NULL) {
        (void)dlab_fail(search->err, DLAB_EINVAL, "%s and %s both have this row; write %s.%s",
                        found->tables[0]->name, reading->tables[0]->name, found->tables[0]->name,
                        search->name);
    } else if (DLAB_CHECK(search->err, found->table_count < DLAB_TABLES_MAX) == DLAB_OK) {
        found->tables[found->table_count++] = reading->tables[0];
    }
}

/* Keep a reading that does not fit, unless an earlier one has got further into the name. */
static void note_misfit(name_search *search, const dlab_address *reading, const dlab_error *why)
{
    if (search->fits) return;
    dlab_address *found = search->found;
    const char *end = reading->row + reading->row_length, *earlier_end = found->row + found->row_length;
    if (!search->has_row || end > earlier_end) {
        *found = *reading;
        search->misfit = *why;
        search->has_row = true;
    } else if (end == earlier_end && found->table_count < DLAB_TABLES_MAX) {
        found->tables[found->table_count++] = reading->tables[0];
        if (why->code != DLAB_ENAME) search->misfit = *why; /* this table has the column */
    }
}

static const dlab_field *find_column_of_type(const dlab_layout *columns, dlab_type type)
{
    for (int k = 0; k < columns->count; k++)
        if (columns->fields[k].type == type) return &columns->fields[k];
    return NULL;
}

/* The first model of a row in which the word of `cell` is a parameter; NULL with the reason in *why. If the
 * row has such a column too, aliases do not count, and neither do parameters that the host replaces. */
static const dlab_model *find_owner(const name_search *search, const dlab_address *cell,
                                    const dlab_field *model_column, bool is_column, dlab_error *why)
{
    const dlab_name_facts *facts = search->facts;
    const char *word = cell->word.text;
    for (int k = 0;; k++) {
        const dlab_model *model = facts->find_model(facts->values, cell, model_column, k, search->err);
        dlab_layout params;
        if (model == NULL || dlab_layout_init(&params, model->params, search->err)) return NULL;
        const dlab_adapter *adapter = dlab_model_adapter(model);
        if (is_column && (adapter == NULL || dlab_has_word(adapter->replaced, word))) continue;
        const char *parameter = is_column ? word : dlab_own_parameter(model, word);
        if (dlab_layout_find(&params, parameter, model->name, why) != NULL) return model;
    }
}

/* Read the text after a row: "workers", "row.delay", "retry.credit", "model.nodes" or "nodes". */
static int read_cell(name_search *search, const dlab_layout *columns, const char *text, dlab_address *cell,
                     dlab_error *why)
{
    const dlab_name_facts *facts = search->facts;
    const dlab_field *model_column = find_column_of_type(columns, DLAB_MODEL);
    /* If any row may exist, "web.row" is the name of one, unless web is known to have a model. */
    const bool only_columns =
        model_column != NULL && strncmp(text, ROW_PREFIX, strlen(ROW_PREFIX)) == 0 &&
        (facts->find_row != NULL || facts->find_model(facts->values, cell, model_column, 0, search->err));
    split_first_word(only_columns ? text + strlen(ROW_PREFIX) : text, cell);
    const char *word = cell->word.text, *table = cell->tables[0]->name;
    const dlab_field *column = dlab_column_for(columns, word, search->value, table, NULL);
    const bool is_settled = only_columns ||
                            (column != NULL && facts->prefers_columns && column != model_column) ||
                            (column == model_column && cell->part == NULL);
    const bool has_model = model_column != NULL && !is_settled &&
                           facts->find_model(facts->values, cell, model_column, 0, search->err) != NULL;
    /* A row that surely exists is not the name of a policy parameter. */
    if (has_model || facts->find_row != NULL) search->has_argument = false;

    dlab_error not_in_model = { .code = DLAB_OK };
    const dlab_model *owner = NULL;
    if (has_model && column != model_column)
        owner = find_owner(search, cell, model_column, column != NULL, column != NULL ? NULL : &not_in_model);
    if (owner != NULL && column != NULL)
        return dlab_fail(search->err, DLAB_EINVAL,
                         "both the service and its model %s have %s; write %.*s.row.%s or %.*s.model.%s",
                         owner->name, word, cell->row_length, cell->row, text, cell->row_length, cell->row,
                         text);
    if (owner != NULL) {
        column = model_column;
        cell->part = text;
    } else if (column == NULL) {
        dlab_error not_in_row = { .code = DLAB_OK };
        (void)dlab_layout_find(columns, word, table, &not_in_row);
        if (!has_model) return dlab_fail(why, DLAB_ENAME, "%s", not_in_row.text);
        return dlab_fail(why, DLAB_ENAME, "%s (%s)", not_in_model.text, not_in_row.text);
    } else if (column == model_column && cell->part != NULL && !has_model) {
        return dlab_fail(why, DLAB_ENAME, "%.*s has no %s", cell->row_length, cell->row, column->name);
    }
    set_field(cell, column);
    return read_part(search->name, cell, why);
}

/* Try the reading of `place` in which the row of this table ends at `dot`. */
static void try_split(name_search *search, const dlab_field *table, const char *place, const char *dot)
{
    const dlab_name_facts *facts = search->facts;
    dlab_address cell = {
        .tables = { table }, .table_count = 1, .row = place, .row_length = (int)(dot - place)
    };
    dlab_layout columns;
    if (dlab_layout_init(&columns, table->table->columns, search->err)) return;
    const bool is_table_named = place != search->name;
    if (!is_table_named && find_column_of_type(&columns, DLAB_NAME) == NULL) return;
    dlab_error why = { .code = DLAB_OK };
    if (facts->find_row != NULL && facts->find_row(facts->values, &cell, &why)) {
        if (why.code == DLAB_ENOMEM) (void)dlab_fail(search->err, why.code, "%s", why.text);
        /* The error of a table with rows can suggest one. */
        if (search->no_row.code == DLAB_OK || (cell.row_count > 0 && !search->keeps_no_row))
            search->no_row = why;
        search->keeps_no_row |= cell.row_count > 0 || is_table_named;
        return;
    }

    if (read_cell(search, &columns, dot + 1, &cell, &why) == DLAB_OK) accept_reading(search, &cell);
    else if (strcmp(dot + 1, MEAN) != 0) note_misfit(search, &cell, &why); /* else the word before is wrong */
}

/* Try each split of `place` up to the dot `last`. If `table` is NULL, try all tables with named rows. */
static void try_splits(name_search *search, const dlab_field *table, const char *place, const char *last)
{
    const dlab_layout *params = search->facts->params;
    for (const char *dot = strchr(place, '.'); dot != NULL && dot <= last; dot = strchr(dot + 1, '.')) {
        if (search->fits || search->err->code != DLAB_OK) return;
        for (const dlab_field *field = params->fields; field < params->fields + params->count; field++)
            if (field->type == DLAB_TABLE && (table == NULL || field == table))
                try_split(search, field, place, dot);
    }
}

/* Try the first word of the name as a parameter, and return that parameter or NULL. */
static const dlab_field *try_parameter(name_search *search)
{
    const dlab_model *model = search->facts->model;
    dlab_address *address = search->found;
    *address = (dlab_address){ .row = "" };
    split_first_word(search->name, address);
    address->alias = dlab_word_find(model, DLAB_WORD_ALIAS, address->word.text);
    const char *own_name = dlab_own_parameter(model, address->word.text);
    const dlab_field *parameter = dlab_layout_find(search->facts->params, own_name, model->name, NULL);
    if (parameter == NULL) return NULL;
    set_field(address, parameter);
    if (read_part(search->name, address, &search->misfit) == DLAB_OK) accept_reading(search, address);
    return parameter;
}

/* Fail with the reason why no reading fits. */
static int explain_misfit(name_search *search, const dlab_field *parameter)
{
    const dlab_name_facts *facts = search->facts;
    const dlab_error *misfit = &search->misfit, *no_row = &search->no_row;
    if (parameter == NULL && !search->has_row)
        (void)dlab_layout_find(facts->params, search->found->word.text, facts->model->name, &search->misfit);
    if (search->has_row || no_row->code == DLAB_OK)
        return dlab_fail(search->err, misfit->code, "%s", misfit->text);
    if (parameter == NULL) return dlab_fail(search->err, no_row->code, "%s (%s)", no_row->text, misfit->text);
    const dlab_error *reason = parameter->type == DLAB_TABLE ? no_row : misfit;
    return dlab_fail(search->err, reason->code, "%s", reason->text);
}

int dlab_address_find(const dlab_name_facts *facts, const char *name, const char *value,
                      dlab_address *address, dlab_error *err)
{
    name_search search = { .facts = facts, .name = name, .value = value, .found = address, .err = err };
    const dlab_field *parameter = try_parameter(&search);
    if (parameter != NULL && parameter->type == DLAB_TABLE && !search.fits)
        try_splits(&search, parameter, address->part, strrchr(name, '.'));
    /* Even after a table and its row, the first word may be a row that is called like the table. */
    try_splits(&search, NULL, name, search.has_row ? strchr(name, '.') : strrchr(name, '.'));
    if (err->code != DLAB_OK) return err->code;
    if (!search.fits && !search.has_argument) return explain_misfit(&search, parameter);
    if (!search.fits) *address = search.argument;
    address->field.name = address->word.text;
    return DLAB_OK;
}

dlab_field dlab_address_describe(const dlab_address *address)
{
    dlab_field field = address->field;
    if (address->kind == DLAB_ADDRESS_WHOLE && address->alias != NULL)
        return dlab_alias_field(address->alias, &field);
    if (address->kind == DLAB_ADDRESS_MEAN) {
        field.type = DLAB_DOUBLE;
        field.optional = false;
    } else if (address->kind == DLAB_ADDRESS_DISTRIBUTION_ARGUMENT) {
        const bool has_unit = dlab_argument_classify(address->part) == DLAB_ARGUMENT_WITH_UNIT;
        const bool is_count = strcmp(address->part, "k") == 0; /* the phases of an Erlang distribution */
        return (dlab_field){ .name = address->part,
                             .type = is_count ? DLAB_INT : DLAB_DOUBLE,
                             .unit = has_unit ? field.unit : NULL,
                             .display = has_unit ? field.display : NULL,
                             .max = is_count ? 0x1p53 : INFINITY };
    }
    return field;
}
