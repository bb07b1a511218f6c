/* Testing whether a parameter applies. In doubt it does, so no setting is refused without cause. */
#include "engine/frame/condition.h"

#include <string.h>

#include "engine/frame/frame.h"
#include "engine/frame/ratio.h"

/* The number that a field is compared by: the mean of a distribution or of a metric. NaN if it is off. */
static double number_of(const dlab_member *m, const void *row, const dlab_pool *pool)
{
    const dlab_field *f = m->field;
    const char *base = (const char *)row + m->base;
    const void *at = base + f->offset;
    if (dlab_field_is_off(f, base)) return NAN;
    switch (f->type) {
    case DLAB_DISTRIBUTION: return dlab_distribution_mean(at, pool);
    case DLAB_RATIO: return dlab_ratio_value(*(const dlab_ratio *)at);
    case DLAB_ESTIMATE: return ((const dlab_estimate *)at)->mean;
    case DLAB_HISTOGRAM:
        return ((const dlab_histogram *)at)->count > 0 ? dlab_histogram_scale_of(f) * dlab_histogram_mean(at)
                                                       : NAN;
    case DLAB_LIST: return ((const dlab_list *)at)->count;
    case DLAB_NAME: return ((const dlab_name *)at)->text[0] != '\0';
    default: return dlab_field_amount(f, base);
    }
}

static bool is_on(const dlab_member *m, const void *row, const dlab_pool *pool)
{
    const dlab_field *f = m->field;
    if (f->optional || f->type == DLAB_TABLE || dlab_field_is_phrase(f))
        return !dlab_field_is_off(f, (const char *)row + m->base);
    const double number = number_of(m, row, pool);
    return number != 0 && !isnan(number);
}

static bool is_one_of(const dlab_member *m, uint64_t mask, double number)
{
    if (!(number >= 0)) return false;
    if (m->field->type == DLAB_FLAGS) return (mask & (uint64_t)number) != 0;
    if (m->field->decision != NULL)
        number = fmin(number, dlab_choices_count(m->field)); /* "own" comes last */
    return number < DLAB_CHOICES_MAX && (mask >> (int)number & 1) != 0;
}

/* The test without its negation, on a member of one row. */
static bool passes(const dlab_clause *t, const dlab_member *m, const void *row, const dlab_situation *s)
{
    if (t->kind == DLAB_CLAUSE_ON) return is_on(m, row, s->pool);
    if (t->kind == DLAB_CLAUSE_VARIES)
        return ((const dlab_distribution *)(const void *)((const char *)row + m->base + m->field->offset))
                   ->kind > DLAB_DIST_CONSTANT;
    const bool with_param = t->of == DLAB_OF_PARAM && t->other.field != NULL;
    const double a = number_of(m, row, s->pool);
    const double b = t->number * (with_param ? number_of(&t->other, s->params, s->pool) : 1);
    switch (t->kind) {
    case DLAB_CLAUSE_ONE_OF: return is_one_of(m, t->mask, a);
    case DLAB_CLAUSE_NONE_OF: return !is_one_of(m, t->mask, a);
    case DLAB_CLAUSE_EQUAL: return a == b;
    case DLAB_CLAUSE_UNEQUAL: return a != b;
    case DLAB_CLAUSE_BELOW: return a < b;
    case DLAB_CLAUSE_AT_MOST: return a <= b;
    case DLAB_CLAUSE_ABOVE: return a > b;
    default: return a >= b;
    }
}

/* Does the test give `outcome` for some row of a table parameter? */
static bool some_row(const dlab_clause *t, const dlab_member *column, dlab_ref ref, bool outcome,
                     const dlab_situation *s)
{
    for (uint32_t i = 0; s->pool != NULL && i < ref.count; i++) {
        const dlab_rows *table = &s->pool->tables[ref.table];
        const char *row = (const char *)table->rows + (size_t)(ref.first + i) * table->row_size;
        if (passes(t, column, row, s) == outcome) return true;
    }
    return false;
}

static dlab_ref ref_of(const dlab_field *table, const void *params, size_t base)
{
    dlab_ref ref;
    memcpy(&ref, (const char *)params + base + table->offset, sizeof ref);
    return ref;
}

/* A parameter fills the blank cells of columns with its name, so any row of these tables can meet its
 * test. */
static bool holds_in_tables(const dlab_clause *t, const dlab_field *fields, size_t base,
                            const dlab_situation *s)
{
    for (const dlab_field *f = fields; f->name != NULL; f++) {
        if (f->type == DLAB_COMPONENT && holds_in_tables(t, f->fields, base + f->offset, s)) return true;
        if (f->type != DLAB_TABLE || ref_of(f, s->params, base).count == 0) continue;
        if (t->other.field != NULL && dlab_member_find(f->table->columns, t->other.name).field != NULL)
            return true;
        const dlab_member column = dlab_member_find(f->table->columns, t->member.name);
        if (column.field == NULL || column.field->type != t->member.field->type) continue;
        if (some_row(t, &column, ref_of(f, s->params, base), !t->negated, s)) return true;
    }
    return false;
}

static bool holds_in_run(const dlab_condition *c, int k, const dlab_situation *s, const void *metrics)
{
    const dlab_clause *t = &c->tests[k];
    if (t->kind == DLAB_CLAUSE_ALL || t->kind == DLAB_CLAUSE_ANY) {
        const bool decides = t->kind == DLAB_CLAUSE_ANY;
        for (int child = t->child; child != 0; child = c->tests[child].next)
            if (holds_in_run(c, child, s, metrics) == decides) return decides;
        return !decides;
    }
    if (t->is_trigger && s->expects_triggers) return true;
    switch (t->of) {
    case DLAB_OF_KEEP:
        if (s->wanted == NULL) return !s->strict;
        return (((*s->wanted & t->mask) != 0) == (t->kind == DLAB_CLAUSE_ONE_OF)) != t->negated;
    case DLAB_OF_METRIC:
        return metrics == NULL ? !s->strict : passes(t, &t->member, metrics, s) != t->negated;
    case DLAB_OF_COLUMN:
        return some_row(t, &t->member, ref_of(t->other.field, s->params, t->other.base), true, s) !=
               t->negated;
    default:
        return passes(t, &t->member, s->params, s) != t->negated ||
               (!c->exact && holds_in_tables(t, c->model->params, 0, s));
    }
}

bool dlab_condition_holds(const dlab_condition *c, int test, const dlab_situation *s)
{
    if (s->runs == 0 || !c->needs_results) return holds_in_run(c, test, s, NULL);
    for (size_t run = 0; run < s->runs; run++)
        if (holds_in_run(c, test, s, (const char *)s->metrics + run * c->model->metrics_size)) return true;
    return false;
}

bool dlab_field_is_default(const dlab_field *field, const void *row)
{
    if (field->type == DLAB_TABLE || dlab_field_is_phrase(field)) return ref_of(field, row, 0).count == 0;
    dlab_field alone = *field;
    dlab_any_value value = { .distribution = { .kind = 0 } };
    dlab_error err;
    err.code = DLAB_OK;
    alone.offset = 0;
    if (dlab_field_set_default(&alone, &value, &err)) return false;
    if (field->type != DLAB_DISTRIBUTION)
        return dlab_field_number(&alone, &value) == dlab_field_number(field, row);
    if (value.distribution.kind < 0) return dlab_field_is_off(field, row);
    return memcmp(&value, (const char *)row + field->offset, sizeof value.distribution) == 0;
}
