/* Scaling a distribution to a mean: all of its values, and its shift, change by the same factor. */
#include <string.h>

#include "engine/frame/change.h"

/* Which of the parameters p[0..3] have the unit of the values. */
static const bool parameter_has_unit[DLAB_DIST_KINDS][4] = {
    [DLAB_DIST_CONSTANT] = { true },
    [DLAB_DIST_UNIFORM] = { true, true },
    [DLAB_DIST_EXPONENTIAL] = { true },
    [DLAB_DIST_HYPEREXPONENTIAL] = { false, true, true },
    [DLAB_DIST_GAMMA] = { false, true },
    [DLAB_DIST_ERLANG] = { false, true },
    [DLAB_DIST_NORMAL] = { true, true, true, true },
    [DLAB_DIST_LOGNORMAL] = { true },
    [DLAB_DIST_WEIBULL] = { false, true },
    [DLAB_DIST_PARETO] = { false, true, true },
    [DLAB_DIST_BIMODAL] = { true, true },
};

/* Multiply a checked distribution. Its samples or parts are copied, because other rows can share them. */
static int scale_distribution(dlab_distribution *distribution, double factor, const char *name,
                              dlab_tables *tables, dlab_error *err)
{
    for (int k = 0; k < 4; k++)
        if (parameter_has_unit[distribution->kind][k]) distribution->p[k] *= factor;
    distribution->shift *= factor;
    if (distribution->kind != DLAB_DIST_EMPIRICAL && distribution->kind != DLAB_DIST_MIXTURE) return DLAB_OK;

    const dlab_rows original = dlab_tables_pool(tables).tables[distribution->table];
    dlab_ref ref;
    void *copy = dlab_tables_add(tables, distribution->count, original.row_size, name, &ref, err);
    if (copy == NULL) return err->code;
    memcpy(copy, (const char *)original.rows + distribution->first * original.row_size,
           distribution->count * original.row_size);
    distribution->table = ref.table;
    distribution->first = 0;
    for (uint32_t k = 0; k < distribution->count; k++) {
        if (distribution->kind == DLAB_DIST_EMPIRICAL) ((double *)copy)[k] *= factor;
        else if (scale_distribution(&((dlab_part *)copy)[k].distribution, factor, name, tables, err))
            return err->code;
    }
    return DLAB_OK;
}

int dlab_field_set_mean(const dlab_field *field, void *row, const char *mean, dlab_tables *tables,
                        dlab_error *err)
{
    dlab_distribution *distribution = (void *)((char *)row + field->offset);
    dlab_pool pool = dlab_tables_pool(tables);
    double wanted;
    if (distribution->kind < 0)
        return dlab_fail(err, DLAB_EINVAL, "give %s a distribution to scale", field->name);
    if (dlab_field_check(field, row, &pool, err) || dlab_quantity_parse(mean, field->unit, &wanted, err))
        return err->code;
    if (!(wanted > 0 && isfinite(wanted)))
        return dlab_fail(err, DLAB_ERANGE, "the mean of %s must be positive and finite, not %g", field->name,
                         wanted);
    const double current = dlab_distribution_mean(distribution, &pool);
    if (!(current > 0 && isfinite(current)))
        return dlab_fail(err, DLAB_ERANGE, "%s cannot be scaled to a mean: its own is %g", field->name,
                         current);
    if (scale_distribution(distribution, wanted / current, field->name, tables, err)) return err->code;
    pool = dlab_tables_pool(tables);
    return dlab_field_check(field, row, &pool, err);
}
