/* See page_columns.h. engine/frame/omissions.h has the rule for failed requests. */
#include "page_columns.h"

#include <stdlib.h>
#include <string.h>

#include <distlab/models/services.h>

#include "app/failed_requests.h"
#include "engine/containers/text.h"
#include "engine/frame/ratio.h"

static const dlab_interval no_value = { .mean = NAN, .low = NAN, .high = NAN };

/* The runs of a point, as rows of metrics or of an output table. */
typedef struct reading {
    dlab_study *study;
    size_t point;
    const page_sources *sources;
    const page_source *from;
    const dlab_model *owner; /* the study's model, or that of a component */
    dlab_layout *layout;
    dlab_column column;
    dlab_repetitions runs; /* in the order of the repetitions; the row of a failed run of the whole is NULL */
    const void **rows;
    char *copies; /* the metrics of a component */
} reading;

static bool is_whole(const page_source *from) { return *from->table == '\0'; }

static void copy_metric(const dlab_services_graph_components_row *row, const dlab_field *f, void *to)
{
    const double value = dlab_ratio_value(row->value);
    if (f->type == DLAB_HISTOGRAM) *(dlab_histogram *)to = row->values;
    else if (f->type == DLAB_RATIO) *(dlab_ratio *)to = row->value;
    else if (f->type == DLAB_ESTIMATE) *(dlab_estimate *)to = (dlab_estimate){ value, NAN, !isnan(value) };
    else if (f->type == DLAB_DOUBLE) *(double *)to = value;
    else if (f->type == DLAB_INT) *(int64_t *)to = (int64_t)value;
    else if (f->type == DLAB_BOOL) *(bool *)to = value != 0;
    else *(int32_t *)to = (int32_t)value;
}

/* The row of a service in one run, or the metrics of a component; NULL if the run lacks the column. As in
 * Python, a component's metric is merged alone. Only a time needs others, for its failures. */
static const void *find_part_row(const reading *r, const dlab_table *table, size_t rep)
{
    char *metrics = r->copies + rep * r->owner->metrics_size;
    const char *unit = r->layout->fields[r->column.field].unit;
    const bool is_time = unit != NULL && strcmp(unit, "s") == 0;
    bool has_column = false;
    size_t count = 0;
    const char *row = dlab_study_rows(r->study, r->from->table, r->point, rep, &count);
    for (size_t k = 0; k < count; k++, row += table->row_size) {
        if (dlab_field_number(table->columns, row) != (double)r->from->key) continue;
        if (*r->from->model == '\0') return row;
        const dlab_services_graph_components_row *metric = (const void *)row;
        for (int field = 0; field < r->layout->count; field++) {
            const dlab_field *f = &r->layout->fields[field];
            if (!(is_time || field == r->column.field) || strcmp(metric->name.text, f->name) != 0) continue;
            copy_metric(metric, f, metrics + f->offset);
            has_column |= field == r->column.field;
        }
    }
    return has_column ? metrics : NULL;
}

static int collect_part(reading *r)
{
    dlab_study *s = r->study;
    const page_source *from = r->from;
    const int t = dlab_model_output(s->model, from->table, &s->err);
    if (*from->model != '\0') r->owner = dlab_model_find(from->model, &s->err);
    if (s->err.code != DLAB_OK) return s->err.code;
    const dlab_table *table = &s->model->outputs[t];
    r->runs.metrics = r->layout = calloc(1, sizeof *r->layout);
    r->copies = calloc(s->reps, r->owner->metrics_size);
    if (r->layout == NULL || r->copies == NULL) return dlab_fail(&s->err, DLAB_ENOMEM, "no memory");
    if (dlab_layout_init(r->layout, *from->model != '\0' ? r->owner->metrics : table->columns, &s->err) ||
        dlab_column_find(r->layout, from->column, from->table, &r->column, &s->err))
        return s->err.code;
    for (size_t rep = 0; rep < s->reps; rep++) {
        r->rows[r->runs.n] = find_part_row(r, table, rep);
        r->runs.n += r->rows[r->runs.n] != NULL;
    }
    r->runs.buckets = (const void *)s->sweep.outputs[t].cells.rows;
    r->runs.tail = dlab_study_tail(s, r->point);
    return DLAB_OK;
}

/* Returns false if the column is none of the model's own metrics, as the counter of a policy is not. */
static bool collect_whole(reading *r)
{
    dlab_study *s = r->study;
    r->runs.metrics = &s->plan->metrics;
    r->runs.buckets = (const void *)s->sweep.buckets.rows;
    for (size_t rep = 0; rep < s->reps; rep++) r->rows[r->runs.n++] = dlab_study_metrics(s, r->point, rep);
    const char *name = dlab_own_column(s->model, r->from->column);
    return dlab_column_find(r->runs.metrics, name, "", &r->column, NULL) == DLAB_OK;
}

/* Whether the column is the share of a verdict that no run has decided. A page then shows no value, because
 * 0 % would read as refuted. */
static bool is_undecided(const reading *r)
{
    const dlab_field *f = &r->runs.metrics->fields[r->column.field];
    if (!f->is_verdict || f->type != DLAB_RATIO) return false;
    for (size_t run = 0; run < r->runs.n; run++) {
        dlab_ratio share = { 0, 0 };
        if (r->rows[run] != NULL) memcpy(&share, (const char *)r->rows[run] + f->offset, sizeof share);
        if (share.den != 0) return false;
    }
    return true;
}

/* Merge a column of the runs' rows, as it is reported. */
static dlab_interval merge(const reading *r, const dlab_column *column)
{
    dlab_study *s = r->study;
    if (is_whole(r->from)) return dlab_study_merge(s, r->point, column);
    dlab_interval out = no_value;
    (void)dlab_column_merge_once(column, &r->runs, dlab_study_variation(s, r->point, NULL), s->confidence,
                                 &out, &s->err);
    return out;
}

static double read_merged(void *arg, const char *name)
{
    const reading *r = arg;
    dlab_column column;
    return dlab_column_find(r->runs.metrics, name, "", &column, NULL) ? NAN : merge(r, &column).mean;
}

/* Whether a goal of the request limits this column of the same part as `place`, with this sign. */
static bool has_goal(const page_sources *sources, const page_source *place, dlab_listed_word column,
                     char sign)
{
    for (const page_source *goal = sources->columns; goal < sources->columns + sources->count; goal++)
        if (goal->sign == sign && is_whole(goal) == is_whole(place) && goal->key == place->key &&
            dlab_word_is(column, goal->column))
            return true;
    return false;
}

/* One run's failures of the kinds that a goal bounds, or of all other kinds. */
typedef struct failures {
    const reading *reading;
    const dlab_omission *omission;
    size_t run;
    bool are_bounded;
} failures;

static bool is_bounded(const reading *r, const dlab_omission *omission, dlab_listed_word column)
{
    static const page_source whole = { .table = "" };
    return has_goal(r->sources, &whole, dlab_first_word("success_ratio"), '>') ||
           has_goal(r->sources, &whole, dlab_first_word("goodput"), '>') ||
           has_goal(r->sources, r->from, column, omission->complement ? '>' : '<');
}

static double read_failures(void *arg, const char *name)
{
    const failures *f = arg;
    const dlab_repetitions *runs = &f->reading->runs;
    dlab_column column;
    if (is_bounded(f->reading, f->omission, dlab_first_word(name)) != f->are_bounded)
        return f->omission->complement ? NAN : 0;
    if (runs->rows[f->run] == NULL || dlab_column_find(runs->metrics, name, "", &column, NULL)) return NAN;
    return dlab_column_value(runs->metrics, &column, runs->rows[f->run], runs->buckets);
}

/* Write the share of each run that is infinitely slow, among the requests whose loss no goal accepts.
 * Returns whether there are any. */
static bool find_unbounded_shares(const reading *r, const dlab_omission *omission, double *shares)
{
    bool has_failures = false;
    for (size_t run = 0; run < r->runs.n; run++) {
        const double unbounded =
            dlab_omitted_share(omission, read_failures, &(failures){ r, omission, run, false });
        const double accepted =
            dlab_omitted_share(omission, read_failures, &(failures){ r, omission, run, true });
        shares[run] = unbounded / fmax(isnan(accepted) ? 1 : 1 - accepted, fmax(unbounded, DLAB_NO_FAILURES));
        has_failures |= shares[run] > DLAB_NO_FAILURES;
    }
    return has_failures;
}

/* The time over all requests, given that of the answers. */
static dlab_interval count_failures(const reading *r, const dlab_omission *omission, dlab_interval of_answers)
{
    dlab_study *s = r->study;
    dlab_interval time = of_answers;
    double *shares = calloc(2 * s->reps, sizeof *shares); /* and the influence of each run */
    if (shares == NULL) {
        (void)dlab_fail(&s->err, DLAB_ENOMEM, "no memory");
        return time;
    }
    if (find_unbounded_shares(r, omission, shares)) {
        dlab_merged merged = { .level.confidence = s->confidence };
        if (is_whole(r->from))
            time = dlab_study_merge_side(s, r->point, &r->column, shares + s->reps, shares);
        else
            (void)dlab_column_merge_failed(&r->column, &r->runs, shares,
                                           dlab_study_variation(s, r->point, NULL), &merged, &time, &s->err);
        dlab_merged_free(&merged);
    }
    free(shares);
    return isinf(time.mean) || r->column.part == DLAB_QUANTILE ? time : of_answers;
}

static page_estimate estimate(reading *r)
{
    page_estimate result = { .value = no_value, .left_out = NAN };
    if (is_undecided(r)) return result;
    result.value = merge(r, &r->column);

    const char *table = is_whole(r->from) || *r->from->model != '\0' ? NULL : r->from->table;
    const char *metric = r->runs.metrics->fields[r->column.field].name;
    dlab_omission omission;
    if (r->column.part == DLAB_SE || !dlab_find_omission(r->owner, table, metric, &omission)) return result;
    result.left_out = dlab_omitted_share(&omission, read_merged, r);
    result.what = omission.what != NULL ? omission.what : "requests fail";
    if (r->from->sign != 0) result.value = count_failures(r, &omission, result.value);
    return result;
}

page_estimate page_estimate_column(dlab_study *s, size_t point, const page_sources *sources, int index)
{
    page_estimate result = { .value = no_value, .left_out = NAN };
    reading r = {
        .study = s, .point = point, .sources = sources, .from = &sources->columns[index], .owner = s->model
    };
    r.runs.rows = r.rows = calloc(s->reps, sizeof *r.rows);
    if (r.rows == NULL) (void)dlab_fail(&s->err, DLAB_ENOMEM, "no memory");
    else if (is_whole(r.from) ? collect_whole(&r) : collect_part(&r) == DLAB_OK) result = estimate(&r);
    else if (is_whole(r.from)) result.value = dlab_study_interval(s, point, r.from->column);
    free(r.rows);
    free(r.layout);
    free(r.copies);
    return result;
}
