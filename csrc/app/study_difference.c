/* The difference of a column between two points of a study. See <distlab/study.h>. */
#include "app/study.h"
#include "engine/frame/metric_rules.h"
#include "engine/frame/omissions.h"

/* A counter of a policy as one side. `scratch` has two numbers for each repetition. */
static dlab_interval estimate_counter(dlab_study *study, size_t point, const char *name, double *influence,
                                      double *scratch)
{
    const dlab_quantity_range any = { .min = -INFINITY, .max = INFINITY };
    dlab_level level = { .confidence = study->confidence };
    double *values = scratch;
    double *weights = scratch + study->reps;
    for (size_t rep = 0; rep < study->reps; rep++) {
        const double value = dlab_study_counter(study, name, point * study->reps + rep);
        values[rep] = isnan(value) ? 0 : value;
        weights[rep] = !isnan(value);
    }
    return dlab_estimate_mean(values, weights, study->reps, &any, &level, influence);
}

/* The range of a column. A difference cannot vary only if neither of its sides can. */
static dlab_quantity_range find_range(dlab_study *study, const size_t points[2], const dlab_column *column)
{
    if (column->field == DLAB_STUDY_COUNTER)
        return (dlab_quantity_range){ .min = -INFINITY, .max = INFINITY };
    dlab_column local;
    const dlab_layout *layout = dlab_study_layout_of(study, column, &local);
    const dlab_field *field = &layout->fields[local.field];
    const char *metric = layout == &study->plan->metrics ? field->name : NULL;
    dlab_variation variation = dlab_study_variation(study, points[0], metric);
    if (variation == DLAB_CANNOT_VARY) variation = dlab_study_variation(study, points[1], metric);
    return dlab_column_range(field, &local, variation);
}

/* The difference of a time whose failed requests count as infinitely slow. `difference` is that of the
 * answers alone. `scratch` has four numbers for each repetition. */
static dlab_interval count_failures(dlab_study *study, const size_t points[2], const dlab_column *column,
                                    dlab_interval difference, double *scratch)
{
    const size_t reps = study->reps;
    double *const failed[2] = { scratch, scratch + reps };
    const bool has_failures[2] = { dlab_study_failed_shares(study, points[0], column, failed[0]),
                                   dlab_study_failed_shares(study, points[1], column, failed[1]) };
    if (!has_failures[0] && !has_failures[1]) return difference;

    dlab_side sides[2];
    for (size_t k = 0; k < 2; k++) {
        double *influence = scratch + (2 + k) * reps;
        sides[k] = (dlab_side){ dlab_study_merge_side(study, points[k], column, influence, failed[k]),
                                influence, reps };
    }
    dlab_level level = { .confidence = study->confidence };
    const bool paired = !study->own_keys;
    if (isinf(sides[0].interval.mean) || isinf(sides[1].interval.mean)) {
        const dlab_interval excess =
            dlab_excess_of_failures(failed[0], reps, failed[1], reps, paired, &level);
        return dlab_compare_infinite(false, sides[0].interval, sides[1].interval, excess, difference);
    }
    if (column->part != DLAB_QUANTILE || study->err.code != DLAB_OK) return difference;
    const dlab_quantity_range range = find_range(study, points, column);
    return dlab_estimate_difference(&sides[0], &sides[1], paired, &range, &level);
}

dlab_interval dlab_study_difference(dlab_study *study, size_t baseline, size_t point, const char *column)
{
    const dlab_interval nothing = { .mean = NAN, .low = NAN, .high = NAN, .se = NAN };
    const size_t points[2] = { baseline, point };
    dlab_column found;
    if (dlab_study_ran(study, baseline, 0) == NULL || dlab_study_ran(study, point, 0) == NULL ||
        dlab_study_column(study, column, &found))
        return nothing;
    const size_t reps = study->reps;
    const size_t bytes = 4 * reps * sizeof(double);
    double *numbers = dlab_memory_realloc(&study->plan->memory, NULL, 0, bytes, &study->err);
    if (numbers == NULL) return nothing;

    dlab_side sides[2];
    double values[2];
    for (size_t k = 0; k < 2; k++) {
        double *influence = numbers + k * reps;
        values[k] = dlab_study_merge(study, points[k], &found).mean;
        sides[k] = (dlab_side){ .influence = influence, .n = reps };
        if (found.field == DLAB_STUDY_COUNTER)
            sides[k].interval = estimate_counter(study, points[k], column, influence, numbers + 2 * reps);
        else sides[k].interval = dlab_study_merge_side(study, points[k], &found, influence, NULL);
    }
    const dlab_quantity_range range = find_range(study, points, &found);
    dlab_level level = { .confidence = study->confidence };
    dlab_interval difference = nothing;
    if (study->err.code == DLAB_OK)
        difference = dlab_estimate_difference(&sides[0], &sides[1], !study->own_keys, &range, &level);

    /* The interval of two maxima comes from the single runs, and is widened to hold their difference. */
    difference.mean = values[1] - values[0];
    if (difference.mean < difference.low || study->model->exact) difference.low = difference.mean;
    if (difference.mean > difference.high || study->model->exact) difference.high = difference.mean;
    if (study->model->exact) difference.se = 0;
    difference = count_failures(study, points, &found, difference, numbers);
    dlab_memory_free(&study->plan->memory, numbers, bytes);
    return study->err.code == DLAB_OK ? difference : nothing;
}
