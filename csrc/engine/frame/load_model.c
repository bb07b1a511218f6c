/* See load_model.h. */
#include "engine/frame/load_model.h"

#include <string.h>

#include "engine/frame/account.h"
#include "engine/frame/condition.h"
#include "engine/frame/frame.h"
#include "engine/frame/load_changes.h"
#include "engine/frame/overload.h"
#include "engine/frame/warning.h"

enum { SCALED_ROW_BYTES = 8192 };
static const double PEAK_MAX = 1e6; /* of the product of overlapping rows */

/* The share of its duration by which a run that counts its arrivals may miss it without a warning. */
static const double END_TOLERANCE = 0.2;

/* A copy of a row of parameters with other arrival rates. */
typedef struct scaled_row {
    _Alignas(max_align_t) char bytes[SCALED_ROW_BYTES];
} scaled_row;

/* --- The plan of a row */

/* This saves looking up names at each point of a sweep without faults. */
static bool may_hold_plan(const dlab_pool *pool)
{
    for (size_t k = 0; pool != NULL && k < pool->count; k++)
        if (pool->tables[k].count > 0 && pool->tables[k].row_size == sizeof(dlab_fault_row)) return true;
    return false;
}

dlab_ref dlab_plan_of(const dlab_model *model, const void *params, const dlab_pool *pool)
{
    dlab_ref plan = { 0 };
    if (!may_hold_plan(pool)) return plan;
    const dlab_member m = dlab_member_find(model->params, "faults");
    if (m.field != NULL && m.field->table != NULL && m.field->table->row_size == sizeof(dlab_fault_row) &&
        strcmp(m.field->table->name, "faults") == 0)
        memcpy(&plan, (const char *)params + m.base + m.field->offset, sizeof plan);
    return plan.table < pool->count ? plan : (dlab_ref){ 0 };
}

static const dlab_fault_row *row_of_plan(dlab_ref plan, const dlab_pool *pool, uint32_t number)
{
    return (const dlab_fault_row *)pool->tables[plan.table].rows + plan.first + number;
}

int dlab_first_load_row(const dlab_model *model, const void *params, const dlab_pool *pool)
{
    const dlab_ref plan = dlab_plan_of(model, params, pool);
    for (uint32_t k = 0; k < plan.count; k++)
        if (dlab_changes_load(row_of_plan(plan, pool, k))) return (int)k;
    return -1;
}

/* Read the changes of a checked row; false if it has none. */
static bool read_changes(dlab_load_changes *changes, const dlab_model *model, const void *params,
                         const dlab_pool *pool)
{
    const dlab_ref plan = dlab_plan_of(model, params, pool);
    return plan.count > 0 && dlab_load_changes_read(changes, plan, pool);
}

/* The parameter `duration`; infinity if the run has none. */
static double duration_of(const dlab_model *model, const void *params)
{
    const double duration = dlab_param_seconds(model, params, "duration");
    return duration > 0 ? duration : INFINITY;
}

/* Whether the run ends after a number of arrivals, even if a `duration` has set that number. */
static bool counts_arrivals(const dlab_model *model, const void *params)
{
    return isinf(duration_of(model, params)) || dlab_word_find(model, DLAB_WORD_STORED, "duration") != NULL;
}

/* --- Rows with other rates */

static dlab_member find_rate(const dlab_model *model, dlab_listed_word word)
{
    char name[DLAB_NAME_MAX];
    (void)snprintf(name, sizeof name, "%.*s", (int)word.length, word.text);
    return dlab_member_find(model->params, name);
}

int dlab_load_rule_check(const dlab_model *model, dlab_error *err)
{
    dlab_condition condition;
    if (model->load.rates == NULL) return DLAB_OK;
    if (model->params_size > SCALED_ROW_BYTES)
        return dlab_fail(err, DLAB_EINVAL, "model %s: with .load, params_size must be at most %d",
                         model->name, SCALED_ROW_BYTES);
    for (dlab_listed_word word = dlab_first_word(model->load.rates); word.length > 0;
         word = dlab_next_word(word)) {
        const dlab_field *rate = find_rate(model, word).field;
        if (rate == NULL || rate->type != DLAB_DOUBLE)
            return dlab_fail(err, DLAB_EINVAL,
                             "model %s: load.rates expects parameters that are doubles, got '%.*s'",
                             model->name, (int)word.length, word.text);
    }
    if (model->load.when == NULL) return DLAB_OK;
    return dlab_condition_open_text(&condition, model, "load", model->load.when, err);
}

/* Copy a row, and multiply its arrival rates. */
static void scale_rates(scaled_row *scaled, const dlab_model *model, const void *params, double factor)
{
    memcpy(scaled->bytes, params, model->params_size);
    for (dlab_listed_word word = dlab_first_word(model->load.rates); word.length > 0;
         word = dlab_next_word(word)) {
        const dlab_member rate = find_rate(model, word);
        char *owner = scaled->bytes + rate.base;
        dlab_field_store(rate.field, owner, factor * dlab_field_number(rate.field, owner));
    }
}

/* Make a row without faults whose steady load brings as many arrivals as the changing one. Returns the factor
 * of its rates. That is 1, and there is no row, unless the changes add arrivals to the run. */
static double spread_evenly(scaled_row *even, const dlab_model *model, const void *params,
                            const dlab_load_changes *changes)
{
    if (counts_arrivals(model, params)) return 1;
    const double mean = dlab_load_mean(changes, duration_of(model, params));
    if (mean <= 1) return 1;
    scale_rates(even, model, params, mean);
    const dlab_member faults = dlab_member_find(model->params, "faults");
    dlab_field_set_off(faults.field, even->bytes + faults.base);
    return mean;
}

/* --- Checks */

int dlab_load_rows_check(dlab_ref plan, const dlab_pool *pool, dlab_error *err)
{
    size_t count = 0;
    for (uint32_t k = 0; k < plan.count; k++) {
        const dlab_fault_row *row = row_of_plan(plan, pool, k);
        if (row->kind != DLAB_FAULT_LOAD) continue;
        dlab_error why = { .code = DLAB_OK };
        if (dlab_load_row_check(row, &why))
            return dlab_fail(err, why.code, "row %u of table 'faults': %s", k, why.text);
        count++;
    }
    if (count <= DLAB_LOAD_ROWS_MAX) return DLAB_OK;
    return dlab_fail(err, DLAB_ERANGE, "table 'faults' has %zu rows of the kind load; at most %d", count,
                     DLAB_LOAD_ROWS_MAX);
}

/* Fail unless the model follows changes of load with these parameters. */
static int check_follows(const dlab_model *model, const void *params, const dlab_pool *pool, dlab_error *err)
{
    const int row = dlab_first_load_row(model, params, pool);
    const char *hosts = "; put the row into the faults of a lab.testbed or services.graph that runs it";
    if (model->load.rates == NULL)
        return dlab_fail(err, DLAB_EINVAL,
                         "row %d of table 'faults': this model cannot change its load by itself%s", row,
                         model->adapter != NULL ? hosts : "");
    if (dlab_load_rule_check(model, err)) return err->code;
    if (model->load.when == NULL) return DLAB_OK;

    const dlab_situation situation = { .params = params, .pool = pool, .strict = true };
    dlab_condition condition;
    if (dlab_condition_open_text(&condition, model, "load", model->load.when, err)) return err->code;
    if (dlab_condition_holds(&condition, 0, &situation)) return DLAB_OK;
    char needed[DLAB_ERROR_TEXT];
    dlab_appender text = dlab_appender_of(needed, sizeof needed);
    dlab_condition_describe(&condition, &situation, &text);
    return dlab_fail(err, DLAB_EINVAL, "row %d of table 'faults': the load can change only if %s", row,
                     needed);
}

/* Fail if the changes take a rate beyond its range, or leave a run waiting forever for its next job. */
static int check_factors(const dlab_model *model, const void *params, const dlab_load_changes *changes,
                         dlab_error *err)
{
    const double peak = dlab_load_peak(changes, INFINITY);
    if (counts_arrivals(model, params) && dlab_load_last(changes, INFINITY) == 0)
        return dlab_fail(
            err, DLAB_EINVAL,
            "faults: a load of 0 must end in a model that counts its arrivals: give its row `lasts`");
    if (peak > PEAK_MAX)
        return dlab_fail(err, DLAB_ERANGE, "faults: overlapping rows multiply the load by %g; at most %g",
                         peak, PEAK_MAX);
    for (dlab_listed_word word = dlab_first_word(model->load.rates); word.length > 0;
         word = dlab_next_word(word)) {
        const dlab_member rate = find_rate(model, word);
        const bool is_per_second = rate.field->unit != NULL && strcmp(rate.field->unit, "1/s") == 0;
        const double highest = peak * dlab_field_number(rate.field, (const char *)params + rate.base);
        if (is_per_second && highest > rate.field->max)
            return dlab_fail(err, DLAB_ERANGE, "faults: %g times the load takes %.*s to %g/s; at most %g/s",
                             peak, (int)word.length, word.text, highest, rate.field->max);
    }
    return DLAB_OK;
}

/* Check a row whose plan has rows. A model's limits on the size of a run hold for the changed load too. */
static __attribute__((noinline)) int check_planned(const dlab_model *model, const void *params, dlab_ref plan,
                                                   const dlab_pool *pool, dlab_error *err)
{
    dlab_load_changes changes;
    if (dlab_load_rows_check(plan, pool, err)) return err->code;
    const bool changes_load = dlab_load_changes_read(&changes, plan, pool);
    if (changes_load &&
        (check_follows(model, params, pool, err) || check_factors(model, params, &changes, err)))
        return err->code;
    if (model->check == NULL) return DLAB_OK;
    const int code = model->check(params, pool, err);
    if (code != DLAB_OK || !changes_load) return code;

    scaled_row even;
    dlab_error why = { .code = DLAB_OK };
    const double mean = spread_evenly(&even, model, params, &changes);
    if (mean == 1 || model->check(even.bytes, pool, &why) == DLAB_OK) return DLAB_OK;
    return dlab_fail(err, why.code, "faults raise the mean load %.3g times, and then %s", mean, why.text);
}

int dlab_check_with_load(const dlab_model *model, const void *params, const dlab_pool *pool, dlab_error *err)
{
    const dlab_ref plan = dlab_plan_of(model, params, pool);
    if (plan.count > 0) return check_planned(model, params, plan, pool, err);
    return model->check != NULL ? model->check(params, pool, err) : DLAB_OK;
}

/* --- Warnings, steps and closed forms */

/* Pass on the warnings that do not rest on a steady load. */
static void take_unless_about_load(void *arg, const dlab_warning *warning)
{
    dlab_warnings *to = arg;
    if (warning->code != DLAB_WARNING_OVERLOAD && !dlab_is_about_empty_start(warning))
        to->take(to->arg, warning);
}

/* The argument of take_overload and take_backlog. */
typedef struct scaled_load {
    double factor;
    dlab_warnings *to;
    bool has_warned;
} scaled_load;

/* Pass on the warnings of overload, and say at which load it occurs. */
static void take_overload(void *arg, const dlab_warning *warning)
{
    scaled_load *last = arg;
    if (warning->code != DLAB_WARNING_OVERLOAD) return;
    last->has_warned = true;
    if (last->factor == 1) last->to->take(last->to->arg, warning);
    else
        dlab_warn_about(last->to, warning->code, warning->subject, "the run ends at %g times the load: %s",
                        last->factor, warning->text);
}

/* Turn the first warning of overload at the mean load into one about the backlog. */
static void take_backlog(void *arg, const dlab_warning *warning)
{
    scaled_load *mean = arg;
    if (warning->code != DLAB_WARNING_OVERLOAD || mean->has_warned) return;
    mean->has_warned = true;
    dlab_warn_about(mean->to, warning->code, warning->subject,
                    "the changes of load raise the mean load %.3g times, beyond the capacity: a backlog "
                    "remains when the load ends, and results depend on duration",
                    mean->factor);
}

/* Warn if a rise of the load that has ended brings more work than the whole run can do. */
static void warn_of_backlog(const dlab_model *model, const void *params, const dlab_pool *pool,
                            const dlab_load_changes *changes, dlab_warnings *to)
{
    const double duration = duration_of(model, params);
    if (isinf(duration)) return;
    scaled_load mean = { .factor = dlab_load_mean(changes, duration), .to = to };
    if (mean.factor <= 1) return;
    scaled_row even;
    scale_rates(&even, model, params, mean.factor);
    const dlab_member faults = dlab_member_find(model->params, "faults");
    dlab_field_set_off(faults.field, even.bytes + faults.base);
    model->warn_all(even.bytes, pool, &(dlab_warnings){ take_backlog, &mean });
}

void dlab_warn_with_load(const dlab_model *model, const void *params, const dlab_pool *pool,
                         dlab_warnings *to)
{
    dlab_load_changes changes;
    if (!read_changes(&changes, model, params, pool)) {
        model->warn_all(params, pool, to);
        return;
    }
    model->warn_all(params, pool, &(dlab_warnings){ take_unless_about_load, to });

    scaled_load last = { .factor = dlab_load_last(&changes, duration_of(model, params)), .to = to };
    if (last.factor > 0) {
        scaled_row at_end;
        scale_rates(&at_end, model, params, last.factor);
        model->warn_all(at_end.bytes, pool, &(dlab_warnings){ take_overload, &last });
    }
    if (!last.has_warned) warn_of_backlog(model, params, pool, &changes, to);
}

double dlab_steps_with_load(const dlab_model *model, const void *params, const dlab_pool *pool)
{
    dlab_load_changes changes;
    scaled_row even;
    const double steps = model->steps(params, pool);
    if (!read_changes(&changes, model, params, pool) || spread_evenly(&even, model, params, &changes) == 1)
        return steps;
    return fmax(steps, model->steps(even.bytes, pool));
}

int dlab_theory_with_load(const dlab_model *model, const void *params, double *values, dlab_ctx *ctx)
{
    const bool is_unchanged = dlab_first_load_row(model, params, ctx->pool) < 0;
    if (!dlab_assume(ctx, is_unchanged, NULL, "no change of load in faults")) return DLAB_OK;
    return model->theory(params, values, ctx);
}

/* --- Runs */

/* Enter a row in the account of a run whose arrivals have ended at `end` seconds. */
static void report_row(dlab_ctx *ctx, const dlab_fault_row *row, uint32_t number, double end)
{
    const bool has_duration = isfinite(duration_of(ctx->model, ctx->params));
    const char *length =
        has_duration || ctx->model->load.length == NULL ? "duration" : ctx->model->load.length;
    const double row_end = dlab_load_row_end(row);
    const bool has_begun = row->time < end;
    dlab_asked(ctx, "faults", (uint64_t)DLAB_FAULT_LOAD << 56 | dlab_item_at(number, row->time), has_begun,
               "row %u of faults comes too late: it begins at %g s, but arrivals end at %.4g s; raise %s",
               number, row->time, end, length);
    if (!has_begun) return;
    dlab_account_disturb(ctx);

    /* Where a number of jobs ends the run, a higher load uses them up sooner than a user expects. */
    dlab_happened(ctx, "faults.load", !has_duration && isfinite(row_end) && end < row_end,
                  "arrivals end at %.4g s and cut row %u of faults short, which lasts until %g s: raise %s",
                  end, number, row_end, length);
}

static __attribute__((noinline)) int run_changing(const dlab_model *model, const void *params, void *metrics,
                                                  dlab_ctx *ctx)
{
    const dlab_ref plan = dlab_plan_of(model, params, ctx->pool);
    dlab_load_changes *changes = dlab_alloc(ctx, 1, sizeof *changes);
    if (changes == NULL) return ctx->err.code;
    (void)dlab_load_changes_read(changes, plan, ctx->pool);
    ctx->load = changes;
    const int code = model->run(params, metrics, ctx);
    ctx->load = NULL;
    if (code != DLAB_OK) return code;

    const double duration = duration_of(model, params);
    double end = counts_arrivals(model, params) ? changes->latest_arrival : duration;
    if (changes->end >= 0) end = changes->end;
    if (counts_arrivals(model, params) && isfinite(duration))
        dlab_happened(
            ctx, "duration", fabs(end - duration) > END_TOLERANCE * duration,
            "arrivals end at %.4g s and not at duration = %g s, because this model counts them, and few "
            "arrive near the end; let the load return earlier, or raise arrival_rate",
            end, duration);
    for (uint32_t k = 0; k < plan.count; k++)
        if (dlab_changes_load(row_of_plan(plan, ctx->pool, k)))
            report_row(ctx, row_of_plan(plan, ctx->pool, k), k, end);
    return ctx->err.code;
}

int dlab_run_with_load(const dlab_model *model, const void *params, void *metrics, dlab_ctx *ctx)
{
    if (dlab_first_load_row(model, params, ctx->pool) < 0) return model->run(params, metrics, ctx);
    return run_changing(model, params, metrics, ctx);
}
