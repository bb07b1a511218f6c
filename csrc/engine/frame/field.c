/* Reading, writing and checking one field of one row. Numbers go through double: every int parameter
 * stays below 2^53 (a larger bound does not pass the registry walk). */
#include <string.h>

#include <distlab/field.h>

#include "engine/frame/policy.h"

int dlab_choices_count(const dlab_field *field)
{
    int n = 0;
    while (field->choices != NULL && field->choices[n] != NULL) n++;
    return n;
}

size_t dlab_type_size(dlab_type type)
{
    switch (type) {
    case DLAB_DOUBLE: return sizeof(double);
    case DLAB_INT: return sizeof(int64_t);
    case DLAB_BOOL: return sizeof(bool);
    case DLAB_CHOICE: return sizeof(int32_t);
    case DLAB_FLAGS: return sizeof(uint32_t);
    case DLAB_DISTRIBUTION: return sizeof(dlab_distribution);
    case DLAB_TABLE: return sizeof(dlab_ref);
    case DLAB_RATIO: return sizeof(dlab_ratio);
    case DLAB_ESTIMATE: return sizeof(dlab_estimate);
    case DLAB_HISTOGRAM: return sizeof(dlab_histogram);
    case DLAB_NAME: return sizeof(dlab_name);
    case DLAB_LIST: return sizeof(dlab_list);
    case DLAB_TEXT: return sizeof(dlab_string);
    case DLAB_PHRASE: return sizeof(dlab_phrase);
    case DLAB_MODEL: return sizeof(dlab_model_ref);
    case DLAB_COMPONENT: break;
    }
    return 0;
}

double dlab_field_number(const dlab_field *field, const void *row)
{
    const char *at = (const char *)row + field->offset;
    switch (field->type) {
    case DLAB_DOUBLE: {
        double v;
        memcpy(&v, at, sizeof v);
        return v;
    }
    case DLAB_INT: {
        int64_t v;
        memcpy(&v, at, sizeof v);
        return (double)v;
    }
    case DLAB_BOOL: {
        bool v;
        memcpy(&v, at, sizeof v);
        return v ? 1 : 0;
    }
    case DLAB_CHOICE: {
        int32_t v;
        memcpy(&v, at, sizeof v);
        return v;
    }
    case DLAB_FLAGS: {
        uint32_t v;
        memcpy(&v, at, sizeof v);
        return v;
    }
    default: return NAN;
    }
}

void dlab_field_store(const dlab_field *field, void *row, double value)
{
    char *at = (char *)row + field->offset;
    switch (field->type) {
    case DLAB_DOUBLE: memcpy(at, &value, sizeof value); break;
    case DLAB_INT: {
        const int64_t v = (int64_t)value;
        memcpy(at, &v, sizeof v);
        break;
    }
    case DLAB_BOOL: {
        const bool v = value != 0;
        memcpy(at, &v, sizeof v);
        break;
    }
    case DLAB_CHOICE: {
        const int32_t v = (int32_t)value;
        memcpy(at, &v, sizeof v);
        break;
    }
    case DLAB_FLAGS: {
        const uint32_t v = (uint32_t)value;
        memcpy(at, &v, sizeof v);
        break;
    }
    default: break;
    }
}

static int outside(const dlab_field *f, double value, dlab_error *err)
{
    return dlab_fail(err, DLAB_ERANGE, "%s = %.12g is outside [%.12g, %.12g]%s%s%s", f->name, value,
                     f->is_queue ? 0 : f->min, f->max, f->unit ? " " : "", f->unit ? f->unit : "",
                     f->optional ? " (or None for off)" : "");
}

/* Fail unless the number is a valid value of the field. */
static int check_number(const dlab_field *f, double value, dlab_error *err)
{
    switch (f->type) {
    case DLAB_DOUBLE:
    case DLAB_INT:
        if (f->optional && value == f->off) return DLAB_OK;
        if (f->is_queue && value == DLAB_NO_QUEUE) return DLAB_OK;
        if (f->type == DLAB_INT && value != floor(value) && value == value)
            return dlab_fail(err, DLAB_ETYPE, "%s = %.12g is not a whole number", f->name, value);
        return value >= f->min && value <= f->max ? DLAB_OK : outside(f, value, err); /* NaN fails too */
    case DLAB_BOOL:
        if (value == 0 || value == 1) return DLAB_OK;
        return dlab_fail(err, DLAB_ETYPE, "%s = %.12g is neither true (1) nor false (0)", f->name, value);
    case DLAB_CHOICE:
        if (value == floor(value) && value >= 0 && value < dlab_choices_count(f)) return DLAB_OK;
        return dlab_fail(err, DLAB_ERANGE, "%s = %.12g is not the number of a choice (0 .. %d)", f->name,
                         value, dlab_choices_count(f) - 1);
    case DLAB_FLAGS:
        if (value == floor(value) && value >= 0 && value < ldexp(1, dlab_choices_count(f))) return DLAB_OK;
        return dlab_fail(err, DLAB_ERANGE, "%s = %.12g is not a set of its %d flags", f->name, value,
                         dlab_choices_count(f));
    default: return dlab_fail(err, DLAB_ETYPE, "%s does not take a bare number", f->name);
    }
}

int dlab_field_set_number(const dlab_field *f, void *row, double value, dlab_error *err)
{
    if (f->type == DLAB_DISTRIBUTION) { /* a bare number is a constant */
        const dlab_distribution d = { .kind = DLAB_DIST_CONSTANT, .p = { value } };
        memcpy((char *)row + f->offset, &d, sizeof d);
        return dlab_field_check(f, row, NULL, err);
    }
    if (check_number(f, value, err)) return err != NULL ? err->code : DLAB_ERANGE;
    dlab_field_store(f, row, value);
    return DLAB_OK;
}

double dlab_field_amount(const dlab_field *field, const void *row)
{
    const double number = dlab_field_number(field, row);
    return field->is_queue && number == DLAB_NO_QUEUE ? 0 : number;
}

bool dlab_field_refuses_zero(const dlab_field *field)
{
    const bool holds_zero_for_off = field->optional && field->off == 0 && field->min > 0 && !field->is_queue;
    return holds_zero_for_off && (field->type == DLAB_INT || field->is_limit);
}

int dlab_field_set_amount(const dlab_field *field, void *row, double amount, dlab_error *err)
{
    if (amount == 0 && dlab_field_refuses_zero(field)) return outside(field, amount, err);
    if (!field->is_queue || amount > 0) return dlab_field_set_number(field, row, amount, err);
    return amount == 0 ? dlab_field_set_number(field, row, DLAB_NO_QUEUE, err) : outside(field, amount, err);
}

/* Fail unless the rows of a table, or the names of a list, lie inside the pool and have the right size. */
static int check_ref(const dlab_field *f, const void *row, const dlab_pool *pool, dlab_error *err)
{
    dlab_ref ref; /* a dlab_list has the same members */
    const bool list = f->type == DLAB_LIST;
    const size_t row_size = list ? sizeof(dlab_name) : f->table->row_size;
    memcpy(&ref, (const char *)row + f->offset, sizeof ref);
    if (ref.count == 0) return DLAB_OK;
    if (pool == NULL || ref.table >= pool->count)
        return dlab_fail(err, DLAB_ERANGE, "%s refers to table %u of %zu", f->name, ref.table,
                         pool == NULL ? (size_t)0 : pool->count);
    const dlab_rows *t = &pool->tables[ref.table];
    if (t->row_size != row_size)
        return dlab_fail(err, DLAB_ETYPE, "%s refers to rows of %zu bytes, not to '%s' rows of %zu", f->name,
                         t->row_size, list ? "names" : f->table->name, row_size);
    if ((uint64_t)ref.first + ref.count > t->count)
        return dlab_fail(err, DLAB_ERANGE, "%s refers to rows %u .. %llu of a table of %zu", f->name,
                         ref.first, (unsigned long long)ref.first + ref.count - 1, t->count);
    return DLAB_OK;
}

static int check_phrase(const dlab_field *f, const void *row, const dlab_pool *pool, dlab_error *err)
{
    static const dlab_table bytes = { .name = "text", .row_size = 1 };
    const dlab_field as_table = { .name = f->name, .offset = f->offset, .type = DLAB_TABLE, .table = &bytes };
    const int code = check_ref(&as_table, row, pool, err);
    dlab_phrase phrase;
    memcpy(&phrase, (const char *)row + f->offset, sizeof phrase);
    if (code != DLAB_OK || phrase.count == 0) return code;
    if (phrase.count <= DLAB_PHRASE_BYTES && dlab_phrase_text(pool, phrase)[phrase.count - 1] == '\0')
        return DLAB_OK;
    return dlab_fail(err, DLAB_ERANGE, "%s must be text of at most %d bytes that ends with a zero", f->name,
                     DLAB_PHRASE_BYTES);
}

const char *dlab_field_phrase(const dlab_field *f, const void *row, const dlab_pool *pool)
{
    dlab_phrase phrase;
    memcpy(&phrase, (const char *)row + f->offset, sizeof phrase);
    return phrase.count == 0 && f->text != NULL ? f->text : dlab_phrase_text(pool, phrase);
}

int dlab_field_check(const dlab_field *f, const void *row, const dlab_pool *pool, dlab_error *err)
{
    const void *at = (const char *)row + f->offset;
    if (f->type == DLAB_TABLE || f->type == DLAB_LIST) return check_ref(f, row, pool, err);
    if (dlab_field_is_phrase(f)) return check_phrase(f, row, pool, err);
    if (dlab_field_has_own_policy(f, row)) return dlab_policy_field_check(f, row, pool, err);
    if (f->type == DLAB_NAME) return dlab_name_check(f, (const dlab_name *)at, err);
    if (f->type == DLAB_BOOL) { /* reading another byte as a bool is undefined behaviour */
        const unsigned char byte = *(const unsigned char *)at;
        return byte <= 1 ? DLAB_OK : dlab_fail(err, DLAB_ETYPE, "%s holds %u, not a bool", f->name, byte);
    }
    if (f->type != DLAB_DISTRIBUTION) return check_number(f, dlab_field_number(f, row), err);
    dlab_distribution d;
    memcpy(&d, at, sizeof d);
    if (d.kind < 0) {
        if (f->optional) return DLAB_OK;
        return dlab_fail(err, DLAB_ERANGE, "%s cannot be off (None)", f->name);
    }
    return dlab_distribution_check(&d, pool, f->name, f->min < 0 ? -INFINITY : 0, f->min, f->max, err);
}
