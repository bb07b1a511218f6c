/* See metric_rules.h. */
#include "engine/frame/metric_rules.h"

#include <string.h>

#include "engine/frame/condition.h"
#include "engine/frame/policy.h"
#include "engine/frame/setup_internal.h"

/* A test of a parameter also holds if it holds for a cell of a table, as in the conditions of parameters. */
static bool holds(const dlab_model *model, const dlab_when *row, const void *params, const dlab_pool *pool)
{
    const dlab_situation situation = { .params = params, .pool = pool };
    dlab_condition condition;
    if (dlab_condition_open_text(&condition, model, row->names, row->when, NULL)) return true;
    condition.exact = false;
    return dlab_condition_holds(&condition, 0, &situation);
}

/* The parameter `method` if it has the choice `exact`, and the number of that choice. */
static dlab_member exact_method(const dlab_model *model, int *choice)
{
    const dlab_member method = dlab_member_find(model->params, "method");
    const char *const *names = method.field != NULL ? method.field->choices : NULL;
    for (*choice = 0; names != NULL && names[*choice] != NULL; ++*choice)
        if (strcmp(names[*choice], "exact") == 0) return method;
    return (dlab_member){ .field = NULL };
}

static bool is_exact(const dlab_model *model, const void *params)
{
    int choice;
    const dlab_member method = exact_method(model, &choice);
    return model->exact || (method.field != NULL &&
                            dlab_field_number(method.field, (const char *)params + method.base) == choice);
}

/* By the vocabulary, these names say how often random faults happen, also with a prefix such as `broker_`. */
static bool is_fault_rate(const dlab_field *f)
{
    static const char *const rates[] = { "crash_rate", "pause_rate",     "partition_rate",
                                         "cut_rate",   "gray_rate",      "jump_rate",
                                         "step_crash", "step_partition", NULL };
    /* This is asked for every parameter of every point, and two searches rule out most names. */
    if (strstr(f->name, "_rate") == NULL && strstr(f->name, "step_") == NULL) return false;
    for (const char *const *rate = rates; *rate != NULL && f->type == DLAB_DOUBLE; rate++)
        if (strstr(f->name, *rate) != NULL) return true;
    return false;
}

static const dlab_when random_plan =
    DLAB_WHEN("faults", "faults.rate or faults.duration varies or faults.target = random|follower or "
                        "(faults.kind = partition|partial and not faults.members)");

static bool has_random_faults(const dlab_model *model, const dlab_field *fields, size_t base,
                              const char *params, const dlab_pool *pool);

/* Has a model in a cell of this table random faults, as a component of a system can? */
static bool cells_have_random_faults(const dlab_field *table, const char *params, const dlab_pool *pool)
{
    dlab_ref ref;
    memcpy(&ref, params + table->offset, sizeof ref);
    for (const dlab_field *column = table->table->columns; column->name != NULL; column++)
        for (size_t i = 0; i < ref.count && column->type == DLAB_MODEL; i++) {
            const dlab_rows *all = &pool->tables[ref.table];
            dlab_model_ref cell;
            memcpy(&cell, (const char *)all->rows + (ref.first + i) * all->row_size + column->offset,
                   sizeof cell);
            const dlab_setup *s = dlab_setup_of(pool, cell);
            if (s != NULL && has_random_faults(s->model, s->model->params, 0, s->ready.row, &s->ready.pool))
                return true;
        }
    return false;
}

/* Does chance decide when faults happen, or which node they strike? `fields` lie at `base` in the row. */
static bool has_random_faults(const dlab_model *model, const dlab_field *fields, size_t base,
                              const char *params, const dlab_pool *pool)
{
    for (const dlab_field *f = fields; f->name != NULL; f++) {
        const bool is_plan = f->type == DLAB_TABLE && strcmp(f->name, random_plan.names) == 0;
        bool found = false;
        if (f->type == DLAB_COMPONENT)
            found = has_random_faults(model, f->fields, base + f->offset, params, pool);
        else if (is_plan)
            found = !dlab_field_is_default(f, params + base) && holds(model, &random_plan, params, pool);
        else if (f->type == DLAB_TABLE) found = cells_have_random_faults(f, params + base, pool);
        else if (f->type == DLAB_DOUBLE) found = dlab_field_number(f, params + base) > 0 && is_fault_rate(f);
        if (found) return true;
    }
    return false;
}

static bool is_ever_counted(const dlab_field *count, const char *runs, size_t n, size_t size)
{
    for (size_t i = 0; i < n; i++)
        if (dlab_field_number(count, runs + i * size) != 0) return true;
    return false;
}

bool dlab_runs_miss_an_upset(const dlab_model *model, const dlab_layout *metrics, const void *runs, size_t n,
                             const void *params, const dlab_pool *pool)
{
    for (const dlab_when *row = model->upsets; row != NULL && row->names != NULL; row++)
        for (const dlab_field *f = metrics->fields; f < metrics->fields + metrics->count; f++)
            if (f->type == DLAB_INT && dlab_when_is_about(row, f->name) &&
                !is_ever_counted(f, runs, n, model->metrics_size) && holds(model, row, params, pool))
                return true;
    return false;
}

dlab_quantity_range dlab_column_range(const dlab_field *f, const dlab_column *c, dlab_variation variation)
{
    dlab_quantity_range range = { .min = 0, .max = INFINITY, .variation = variation };
    if (c->part == DLAB_SE || f->type == DLAB_CHOICE) range.variation = DLAB_CANNOT_VARY;
    else if (f->type == DLAB_BOOL) range.max = 1;
    else if (!(f->min < f->max)) range.min = -INFINITY;
    else {
        range.min = f->min > -DLAB_UNBOUNDED ? f->min : -INFINITY;
        range.max = f->max < DLAB_UNBOUNDED ? f->max : INFINITY;
    }
    range.outcome =
        c->part == DLAB_WHOLE && (f->type == DLAB_BOOL || f->type == DLAB_INT || f->type == DLAB_RATIO);
    range.is_mean = c->part != DLAB_QUANTILE;
    return range;
}

/* A rule about all metrics says when a run is random at all, which it also is with a random policy. */
static bool varies(const dlab_model *model, const dlab_when *row, const void *params, const dlab_pool *pool,
                   bool drew)
{
    return holds(model, row, params, pool) ||
           (drew && strcmp(row->names, "*") == 0 && dlab_row_has_own_policy(model->params, params, pool));
}

/* binding/variations.c shares answers between points, so its point_traits must have all that is read here. */
dlab_variation dlab_metric_variation(const dlab_model *model, const char *metric, const void *params,
                                     const dlab_pool *pool, dlab_run_facts runs)
{
    const bool faults = has_random_faults(model, model->params, 0, params, pool);
    const dlab_variation unknown = runs.meet_chance ? DLAB_MEETS_CHANCE : DLAB_MAY_VARY;
    if (metric == NULL) return faults ? DLAB_RANDOM_FAULTS : unknown;
    dlab_variation found = is_exact(model, params) ? DLAB_CANNOT_VARY : unknown;
    for (const dlab_when *row = model->varying; row != NULL && row->names != NULL; row++)
        if (found != DLAB_CANNOT_VARY && dlab_when_is_about(row, metric))
            found = varies(model, row, params, pool, runs.policy_drew) ? DLAB_VARIES : DLAB_CANNOT_VARY;
    if (found == DLAB_CANNOT_VARY) return found;
    if (runs.miss_an_upset) return DLAB_CAN_BE_UPSET;
    return faults ? DLAB_RANDOM_FAULTS : found;
}

bool dlab_metric_is_transient(const dlab_model *model, const char *metric, const void *params,
                              const dlab_pool *pool)
{
    for (const dlab_when *row = model->transients; row != NULL && row->names != NULL; row++)
        if (dlab_when_is_about(row, metric) && holds(model, row, params, pool)) return true;
    return false;
}

bool dlab_metric_is_piecewise(const dlab_model *model, const char *metric)
{
    return model->piecewise != NULL && dlab_when_is_about(&(dlab_when){ .names = model->piecewise }, metric);
}

static bool any_holds(const dlab_model *model, const dlab_when *row, const void *params,
                      const dlab_pool *pool)
{
    for (; row != NULL && row->names != NULL; row++)
        if (holds(model, row, params, pool)) return true;
    return false;
}

double dlab_pieces_of_run(const dlab_model *model, const void *params, const dlab_pool *pool)
{
    const double pieces = model->pieces != NULL ? floor(model->pieces(params, pool)) : 0;
    if (!(pieces > 1 && isfinite(pieces))) return 0;
    const dlab_member plan = dlab_member_find(model->params, random_plan.names);
    const bool has_plan =
        plan.field != NULL && !dlab_field_is_default(plan.field, (const char *)params + plan.base);
    if (has_plan || has_random_faults(model, model->params, 0, params, pool)) return 0;
    if (any_holds(model, model->transients, params, pool) || any_holds(model, model->upsets, params, pool))
        return 0;
    /* A policy can remember anything for any length of time. */
    return dlab_row_has_own_policy(model->params, params, pool) ? 0 : pieces;
}

static int check_piecewise(const dlab_model *model, const dlab_layout *metrics, dlab_error *err)
{
    if ((model->pieces == NULL) != (model->piecewise == NULL))
        return dlab_fail(err, DLAB_EINVAL, "model %s must have both pieces and piecewise, or neither",
                         model->name);
    if (model->piecewise == NULL) return DLAB_OK;
    if (dlab_names_check(model, metrics, "metric", model->piecewise, err)) return DLAB_EINVAL;
    for (const dlab_field *f = metrics->fields; f < metrics->fields + metrics->count; f++)
        if (dlab_metric_is_piecewise(model, f->name) &&
            !(f->type == DLAB_RATIO && f->min == 0 && f->max == 1))
            return dlab_fail(err, DLAB_EINVAL, "model %s: %s is piecewise, so it must be a ratio from 0 to 1",
                             model->name, f->name);
    return DLAB_OK;
}

static int check_rules(const dlab_model *model, const dlab_layout *metrics, const dlab_when *row,
                       dlab_error *err)
{
    dlab_condition condition;
    for (; row != NULL && row->names != NULL; row++) {
        if (dlab_names_check(model, metrics, "metric", row->names, err) ||
            dlab_condition_open_text(&condition, model, row->names, row->when, err))
            return DLAB_EINVAL;
        for (int k = 0; k < condition.count; k++)
            if (condition.tests[k].of == DLAB_OF_METRIC)
                return dlab_fail(err, DLAB_EINVAL, "model %s: the condition of %.160s cannot test a result",
                                 model->name, row->names);
    }
    return DLAB_OK;
}

int dlab_metric_rules_check(const dlab_model *model, const dlab_layout *metrics, dlab_error *err)
{
    if (check_rules(model, metrics, model->varying, err) || check_rules(model, metrics, model->upsets, err))
        return DLAB_EINVAL;
    if (check_piecewise(model, metrics, err)) return DLAB_EINVAL;
    return check_rules(model, metrics, model->transients, err);
}
