/* Reading a study that has run: single runs, points merged over their repetitions, closed forms, output
 * rows. */
#include <stdio.h>
#include <string.h>

#include "app/failed_requests.h"
#include "app/study.h"
#include "engine/frame/condition.h"
#include "engine/frame/load_model.h"
#include "engine/frame/chance.h"
#include "engine/frame/metric_rules.h"
#include "engine/containers/bisect.h"
#include "engine/containers/rows.h"
#include "engine/containers/text.h"

dlab_study_plan *dlab_study_ran(dlab_study *s, size_t point, size_t rep)
{
    if (s->err.code != DLAB_OK) return NULL;
    if (s->plan == NULL || !s->plan->ran) {
        (void)dlab_fail(&s->err, DLAB_EINVAL, "a study has no results before dlab_study_run");
        return NULL;
    }
    if (point < s->plan->points.count && rep < s->reps) return s->plan;
    (void)dlab_fail(&s->err, DLAB_ERANGE, "%s: there is no point %zu, rep %zu among %zu points of %zu reps",
                    s->model->name, point, rep, s->plan->points.count, s->reps);
    return NULL;
}

size_t dlab_study_size(const dlab_study *s)
{
    return s->plan != NULL && s->plan->ran ? s->plan->points.count : 0;
}

static const void *metrics_row(const dlab_study *s, size_t row)
{
    return s->plan->metrics_rows.rows + row * s->plan->metrics_rows.row_size;
}

/* Did this row fail? The failures are sorted by row. */
static bool has_failed(const dlab_study *s, size_t row)
{
    const dlab_failure *all = DLAB_ROWS_OF(const dlab_failure, s->sweep.failures);
    const size_t low = DLAB_FIRST_WHERE(size_t, k, 0, s->sweep.failures.count, all[k].row >= row);
    return low < s->sweep.failures.count && all[low].row == row;
}

static const uint64_t *buckets(const dlab_study *s, const dlab_column *column)
{
    const int table = dlab_study_table_of(column);
    return DLAB_ROWS_OF(const uint64_t, table >= 0 ? s->sweep.outputs[table].cells : s->sweep.buckets);
}

/* The metrics or the output row that hold a column in one run; NULL if there are none. */
static const void *row_with_column(dlab_study *s, const dlab_column *column, size_t point, size_t rep)
{
    if (dlab_study_table_of(column) >= 0) return dlab_study_part_row(s, column, point, rep);
    return metrics_row(s, point * s->reps + rep);
}

const void *dlab_study_params(dlab_study *s, size_t point)
{
    const dlab_study_plan *p = dlab_study_ran(s, point, 0);
    return p != NULL ? p->points.rows + point * p->points.row_size : NULL;
}

const void *dlab_study_metrics(dlab_study *s, size_t point, size_t rep)
{
    const size_t row = point * s->reps + rep;
    return dlab_study_ran(s, point, rep) != NULL && !has_failed(s, row) ? metrics_row(s, row) : NULL;
}

int dlab_study_column(dlab_study *s, const char *name, dlab_column *column)
{
    if (name == NULL) return dlab_fail(&s->err, DLAB_EINVAL, "expected the name of a column, got NULL");
    dlab_error why = { .code = DLAB_OK };
    if (dlab_column_find(&s->plan->metrics, name, s->model->name, column, &why) == DLAB_OK) return DLAB_OK;
    if (!dlab_study_has_counter(s, name)) {
        const dlab_shared_word *alias = dlab_word_find(s->model, DLAB_WORD_RESULT, name);
        return alias != NULL ? dlab_study_column(s, alias->own, column)
                             : dlab_study_part_column(s, name, &why, column);
    }
    *column = (dlab_column){ .field = DLAB_STUDY_COUNTER };
    if (snprintf(column->name, sizeof column->name, "%s", name) < (int)sizeof column->name) return DLAB_OK;
    return dlab_fail(&s->err, DLAB_ELIMIT, "%s has more than %zu bytes: read the table policy_counters", name,
                     sizeof column->name - 1);
}

/* The field of a column if it is a verdict; otherwise NULL. */
static const dlab_field *find_verdict(dlab_study *s, const dlab_column *column)
{
    if (column->field == DLAB_STUDY_COUNTER) return NULL;
    dlab_column local;
    const dlab_layout *layout = dlab_study_layout_of(s, column, &local);
    return layout->fields[local.field].is_verdict ? &layout->fields[local.field] : NULL;
}

double dlab_study_value(dlab_study *s, size_t point, size_t rep, const char *column)
{
    const dlab_study_plan *p = dlab_study_ran(s, point, rep);
    dlab_column c;
    if (p == NULL || dlab_study_column(s, column, &c)) return NAN;
    if (has_failed(s, point * s->reps + rep)) return find_verdict(s, &c) != NULL ? 0 : NAN;
    if (c.field == DLAB_STUDY_COUNTER) return dlab_study_counter(s, column, point * s->reps + rep);
    dlab_column local;
    const dlab_layout *layout = dlab_study_layout_of(s, &c, &local);
    const void *row = row_with_column(s, &c, point, rep);
    return row != NULL ? dlab_column_value(layout, &local, row, buckets(s, &c)) : NAN;
}

/* Prepare the parameters of a point; false if they are invalid. Close `ready` in either case. */
static bool make_ready(dlab_study *s, size_t point, dlab_ready *ready, dlab_memory *memory)
{
    return dlab_ready_open(ready, s->model, &s->plan->params, &s->sweep.pool,
                           dlab_catalogue_with(s->sweep.models), memory, NULL) == DLAB_OK &&
           dlab_ready_row(ready, dlab_study_params(s, point), NULL, NULL) == DLAB_OK;
}

static bool may_have_drawn(const dlab_study *s, size_t point)
{
    for (size_t row = point * s->reps; row < (point + 1) * s->reps; row++)
        if (dlab_study_counter(s, DLAB_POLICY_DRAWS, row) != 0) return true;
    return false;
}

/* The first histogram that has not settled at a point; NULL if there is none. */
static const dlab_unsettled *find_unsettled(const dlab_study *s, size_t point)
{
    const dlab_buffer *unsettled = &s->plan->unsettled;
    const dlab_unsettled *all = DLAB_ROWS_OF(const dlab_unsettled, *unsettled);
    const size_t first = DLAB_FIRST_WHERE(size_t, k, 0, unsettled->count, all[k].point >= point);
    return first < unsettled->count && all[first].point == point ? &all[first] : NULL;
}

/* What the parameters of a point say about the runs' values of a metric. */
typedef struct sampling {
    dlab_variation variation;
    double pieces; /* the independent pieces in which each run measures it; 0 if a run counts as a whole */
    dlab_tail tail;
} sampling;

static sampling find_sampling(dlab_study *s, size_t point, const char *metric)
{
    sampling result = { .variation = DLAB_MAY_VARY };
    dlab_memory memory = { .budget = (size_t)1 << 30 };
    dlab_ready ready;
    if (make_ready(s, point, &ready, &memory)) {
        const dlab_model *model = s->model;
        const dlab_layout *metrics = &s->plan->metrics;
        const void *runs = metrics_row(s, point * s->reps);
        const dlab_run_facts facts = {
            .miss_an_upset = dlab_runs_miss_an_upset(model, metrics, runs, s->reps, ready.row, &ready.pool),
            .meet_chance = dlab_runs_meet_chance(model, metrics, runs, s->reps, ready.row, &ready.pool),
            .policy_drew = may_have_drawn(s, point),
        };
        result.variation = dlab_metric_variation(model, metric, ready.row, &ready.pool, facts);
        if (metric != NULL && dlab_metric_is_piecewise(model, metric) && find_unsettled(s, point) == NULL)
            result.pieces = dlab_pieces_of_run(model, ready.row, &ready.pool);
        dlab_run_counts counts = { 0 };
        for (size_t rep = 0; rep < s->reps; rep++)
            dlab_run_counts_add(&counts, metrics, metrics_row(s, point * s->reps + rep));
        result.tail = dlab_tail_of_point(model, ready.row, &ready.pool, counts, s->confidence);
    }
    dlab_ready_close(&ready);
    return result;
}

dlab_tail dlab_study_tail(dlab_study *s, size_t point) { return find_sampling(s, point, NULL).tail; }

dlab_variation dlab_study_variation(dlab_study *s, size_t point, const char *metric)
{
    return find_sampling(s, point, metric).variation;
}

static bool has_value(dlab_study *s, const dlab_column *column, size_t point, size_t rep)
{
    return row_with_column(s, column, point, rep) != NULL && !has_failed(s, point * s->reps + rep);
}

/* One run, and the start of the names of a part's columns, such as "db.". */
typedef struct share_reader {
    dlab_study *study;
    size_t point, rep;
    const char *prefix;
    int prefix_length;
} share_reader;

static double read_share(void *arg, const char *column)
{
    const share_reader *run = arg;
    char name[2 * sizeof(dlab_column){ 0 }.name];
    (void)snprintf(name, sizeof name, "%.*s%s", run->prefix_length, run->prefix, column);
    return dlab_study_value(run->study, run->point, run->rep, name);
}

bool dlab_study_failed_shares(dlab_study *s, size_t point, const dlab_column *column, double *shares)
{
    if (column->field == DLAB_STUDY_COUNTER) return false;
    dlab_column local, first_of_share;
    const dlab_layout *layout = dlab_study_layout_of(s, column, &local);
    const int table = dlab_study_table_of(column);
    dlab_omission omission;
    if (column->part == DLAB_SE ||
        !dlab_find_omission(s->model, table >= 0 ? s->model->outputs[table].name : NULL,
                            layout->fields[local.field].name, &omission))
        return false;
    if (s->model->omissions == NULL && dlab_column_find(layout, omission.share, "", &first_of_share, NULL))
        return false;

    const int prefix_length = table >= 0 ? (int)(strrchr(column->name, '.') + 1 - column->name) : 0;
    bool has_failures = false;
    for (size_t rep = 0; rep < s->reps; rep++) {
        share_reader run = { s, point, rep, column->name, prefix_length };
        shares[rep] =
            has_value(s, column, point, rep) ? dlab_omitted_share(&omission, read_share, &run) : NAN;
        has_failures |= shares[rep] > DLAB_NO_FAILURES;
    }
    return has_failures;
}

/* Without `influence` and `failed`, this merges a column as it is reported. */
dlab_interval dlab_study_merge_side(dlab_study *s, size_t point, const dlab_column *column, double *influence,
                                    const double *failed)
{
    dlab_study_plan *p = s->plan;
    dlab_interval out = { .mean = NAN, .low = NAN, .high = NAN, .se = NAN };
    const size_t bytes = s->reps * sizeof(const void *);
    const void **rows = dlab_memory_realloc(&p->memory, NULL, 0, bytes, &s->err);
    size_t n = 0;
    if (rows == NULL) return out;
    for (size_t rep = 0; rep < s->reps; rep++) {
        if (!has_value(s, column, point, rep)) continue;
        if (failed != NULL) influence[n] = failed[rep]; /* until the merge, it holds the good runs' shares */
        rows[n++] = row_with_column(s, column, point, rep);
    }
    dlab_column local;
    const dlab_layout *layout = dlab_study_layout_of(s, column, &local);
    const char *metric = layout == &p->metrics ? layout->fields[local.field].name : NULL;
    const sampling sampled = find_sampling(s, point, metric);
    const dlab_column_kind kind = dlab_kind_of_column(layout, &local);
    const bool is_extreme = kind == DLAB_COLUMN_MAXIMUM || kind == DLAB_COLUMN_MINIMUM;
    const dlab_repetitions all = { .metrics = layout,
                                   .rows = rows,
                                   .n = n,
                                   .buckets = buckets(s, column),
                                   .per_run = influence != NULL && is_extreme,
                                   .pieces = sampled.pieces,
                                   .tail = sampled.tail };
    dlab_merged merged = { .level.confidence = s->confidence };
    if (failed != NULL)
        (void)dlab_column_merge_failed(&local, &all, influence, sampled.variation, &merged, &out, &s->err);
    else (void)dlab_column_merge_next(&local, &all, sampled.variation, &merged, &out, &s->err);
    if (s->err.code == DLAB_OK)
        for (size_t rep = 0, run = 0; influence != NULL && rep < s->reps; rep++)
            influence[rep] = has_value(s, column, point, rep) ? merged.values.rows[run++] : NAN;
    dlab_merged_free(&merged);
    dlab_memory_free(&p->memory, rows, bytes);
    return out;
}

dlab_interval dlab_study_merge(dlab_study *s, size_t point, const dlab_column *column)
{
    if (column->field == DLAB_STUDY_COUNTER) return dlab_study_merge_counter(s, point, column->name);
    dlab_interval merged = dlab_study_merge_side(s, point, column, NULL, NULL);
    /* A share leaves failed runs out, but a verdict on all runs cannot be yes without them. */
    const dlab_field *verdict = find_verdict(s, column);
    if (verdict != NULL && (size_t)merged.n < (verdict->type == DLAB_BOOL ? s->reps : 1)) {
        merged.mean = 0;
        merged.low = merged.high = merged.se = NAN;
    }
    return merged;
}

static const dlab_interval nothing = { .mean = NAN, .low = NAN, .high = NAN, .se = NAN };

dlab_interval dlab_study_interval(dlab_study *s, size_t point, const char *column)
{
    const dlab_study_plan *p = dlab_study_ran(s, point, 0);
    dlab_column c;
    if (p == NULL || dlab_study_column(s, column, &c)) return nothing;
    return dlab_study_merge(s, point, &c);
}

dlab_interval dlab_study_quantile(dlab_study *s, size_t point, const char *metric, double q)
{
    const dlab_study_plan *p = dlab_study_ran(s, point, 0);
    const dlab_field *f = p != NULL ? dlab_layout_find(&p->metrics, metric, s->model->name, &s->err) : NULL;
    if (f == NULL) return nothing;
    if (f->type != DLAB_HISTOGRAM || !(q >= 0 && q <= 1)) {
        (void)dlab_fail(&s->err, DLAB_ERANGE, "%s: a quantile in [0, 1] of a histogram, not %g of %s",
                        s->model->name, q, metric);
        return nothing;
    }
    const dlab_column c = { .field = (int)(f - p->metrics.fields), .part = DLAB_QUANTILE, .q = q };
    return dlab_study_merge(s, point, &c);
}

/* Call the model's theory() in a context with memory but no randomness, and return one column. */
static double theory(dlab_study *s, const dlab_ready *ready, int column, int count, const char **why)
{
    double values[DLAB_COLUMNS_MAX];
    const char *reasons[DLAB_COLUMNS_MAX] = { NULL };
    dlab_ctx ctx = { .arena = { .memory = ready->memory },
                     .pool = &ready->pool,
                     .own_tables = ready->own,
                     .model = s->model,
                     .params = ready->row,
                     .catalogue = &ready->catalogue,
                     .reasons = reasons,
                     .steps_max = UINT64_MAX,
                     .poll_at = UINT64_MAX };
    for (int i = 0; i < count; i++) values[i] = NAN;
    const int code = dlab_theory_with_load(s->model, ready->row, values, &ctx);
    dlab_arena_free(&ctx.arena);
    if (code == DLAB_OK && ctx.err.code == DLAB_OK) {
        if (isnan(values[column])) *why = reasons[column];
        return values[column];
    }
    (void)dlab_fail(&s->err, code != DLAB_OK ? code : ctx.err.code, "%s: theory: %s", s->model->name,
                    ctx.err.text);
    return NAN;
}

static double theory_at(dlab_study *s, size_t point, const char *column, const char **why)
{
    const dlab_study_plan *p = dlab_study_ran(s, point, 0);
    dlab_column c;
    int at = -1, n = 0;
    if (p != NULL) column = dlab_own_column(s->model, column);
    if (p == NULL || dlab_column_find(&p->metrics, column, s->model->name, &c, &s->err)) return NAN;
    for (; s->model->theory_columns != NULL && s->model->theory_columns[n] != NULL; n++)
        if (strcmp(s->model->theory_columns[n], column) == 0) at = n;
    if (at < 0 || n > DLAB_COLUMNS_MAX) return NAN; /* no closed form */
    dlab_memory memory = { .budget = (size_t)1 << 30 };
    dlab_ready ready;
    double value = NAN; /* stays NaN if the point is invalid */
    if (make_ready(s, point, &ready, &memory)) value = theory(s, &ready, at, n, why);
    dlab_ready_close(&ready);
    return value;
}

double dlab_study_theory(dlab_study *s, size_t point, const char *column)
{
    const char *why = NULL;
    return theory_at(s, point, column, &why);
}

const char *dlab_study_why_no_theory(dlab_study *s, size_t point, const char *column)
{
    const char *why = NULL;
    (void)theory_at(s, point, column, &why);
    return why;
}

/* The code of an entry of the account. A subject can end with one, as in "db:overload"; that is cut off. */
static dlab_warning_code take_code(const dlab_account_entry *entry, char *subject)
{
    if (entry->asked) return DLAB_WARNING_UNREACHED;
    char *suffix = strrchr(subject, ':');
    const dlab_warning_code codes[] = { DLAB_WARNING_OVERLOAD, DLAB_WARNING_UNSETTLED, DLAB_WARNING_SETTING };
    for (size_t k = 0; suffix != NULL && k < sizeof codes / sizeof *codes; k++) {
        if (strcmp(suffix + 1, dlab_warning_code_name(codes[k])) != 0) continue;
        *suffix = '\0';
        return codes[k];
    }
    return strcmp(subject, "settling") == 0 ? DLAB_WARNING_UNSETTLED : DLAB_WARNING_EVENT;
}

/* Give a warning for each entry of the account. */
static void warn_from_account(const dlab_study *s, const dlab_buffer *entries, dlab_warnings *to)
{
    int occurrence = 0;
    for (size_t k = 0; k < entries->count; k++) {
        const dlab_account_entry *e = DLAB_ROWS_OF(const dlab_account_entry, *entries) + k;
        dlab_warning warning;
        dlab_appender text = dlab_warning_begin(&warning, DLAB_WARNING_EVENT, e->subject);
        warning.code = take_code(e, warning.subject);
        /* The entries are sorted, so those about the rows of one table follow each other. */
        occurrence = k > 0 && strcmp(e[-1].subject, e->subject) == 0 ? occurrence + 1 : 1;
        if (occurrence > 1)
            (void)snprintf(warning.subject, sizeof warning.subject, "%s#%d", e->subject, occurrence);
        dlab_append(&text, "%s", e->text);
        if (e->count > 1)
            dlab_append(&text, " (%llu times%s)", (unsigned long long)e->count,
                        s->sweep.row_count > 1 ? " in one run" : "");
        to->take(to->arg, &warning);
    }
}

static void warn_of_settling(const dlab_study *s, size_t point, dlab_warnings *to)
{
    const dlab_unsettled *unsettled = find_unsettled(s, point);
    const dlab_trend_name *named = DLAB_ROWS_OF(const dlab_trend_name, s->sweep.trend_names);
    if (unsettled == NULL) return;
    while (named->name != unsettled->name) named++;
    char text[DLAB_ERROR_TEXT];
    dlab_settling_describe(unsettled, named->text, text, sizeof text);
    dlab_warn_about(to, DLAB_WARNING_UNSETTLED, named->text, "%s", text);
}

bool dlab_study_give_warnings(dlab_study *s, size_t point, dlab_warnings *to)
{
    if (dlab_study_ran(s, point, 0) == NULL) return false;
    dlab_memory memory = { .budget = (size_t)1 << 30 };
    dlab_ready ready;
    const bool is_valid = make_ready(s, point, &ready, &memory);

    dlab_buffer entries = { .row_size = sizeof(dlab_account_entry) };
    dlab_memory entry_memory = { 0 };
    (void)dlab_row_accounts_warnings(&s->plan->accounts, &s->sweep, point, &entries, &entry_memory, &s->err);

    if (is_valid) dlab_model_warnings(s->model, &s->plan->params, ready.row, &ready.pool, to);
    dlab_ready_close(&ready);
    warn_from_account(s, &entries, to);
    dlab_buffer_free(&entries, &entry_memory);
    warn_of_settling(s, point, to);
    return is_valid;
}

/* The number of a kept output table, or -1 with the error set. */
static int find_table(dlab_study *s, const char *name)
{
    const int k = dlab_model_output(s->model, name, &s->err);
    if (k < 0 || (s->sweep.wanted >> k & 1u) != 0) return k;
    (void)dlab_fail(&s->err, DLAB_EINVAL,
                    "%s: the rows of '%s' were not kept: dlab_study_keep before the run", s->model->name,
                    name);
    return -1;
}

const void *dlab_study_rows(dlab_study *s, const char *table, size_t point, size_t rep, size_t *count)
{
    *count = 0;
    const int t = dlab_study_ran(s, point, rep) != NULL ? find_table(s, table) : -1;
    if (t < 0) return NULL;
    const dlab_kept *out = &s->sweep.outputs[t];
    const uint64_t *at = out->offsets + point * s->reps + rep;
    *count = (size_t)(at[1] - at[0]);
    return *count > 0 ? out->rows.rows + at[0] * out->rows.row_size : NULL;
}

/* Reads one column, named as in results (latency_p99), from the output rows of one run. */
typedef struct reader {
    dlab_memory memory;
    dlab_layout *layout;
    dlab_column column;
    const char *rows;
    const uint64_t *cells;
    size_t count, size;
} reader;

static void reader_close(reader *r) { dlab_memory_free(&r->memory, r->layout, sizeof *r->layout); }

static int reader_open(reader *r, dlab_study *s, const char *table, const char *column, size_t point,
                       size_t rep)
{
    char owner[DLAB_NAME_MAX + 2];
    *r = (reader){ .layout = NULL };
    r->rows = dlab_study_rows(s, table, point, rep, &r->count);
    const int t = s->err.code == DLAB_OK ? find_table(s, table) : -1;
    if (t < 0) return s->err.code;
    const dlab_table *about = &s->model->outputs[t];
    (void)snprintf(owner, sizeof owner, "'%s'", table);
    r->size = about->row_size;
    r->cells = DLAB_ROWS_OF(const uint64_t, s->sweep.outputs[t].cells);
    r->layout = dlab_memory_realloc(&r->memory, NULL, 0, sizeof *r->layout, &s->err);
    if (r->layout != NULL && dlab_layout_init(r->layout, about->columns, &s->err) == DLAB_OK)
        (void)dlab_column_find(r->layout, column, owner, &r->column, &s->err);
    return s->err.code;
}

size_t dlab_study_numbers(dlab_study *s, const char *table, const char *column, size_t point, size_t rep,
                          double *out, size_t most)
{
    reader r;
    const int code = reader_open(&r, s, table, column, point, rep);
    for (size_t i = 0; code == DLAB_OK && i < r.count && i < most; i++)
        out[i] = dlab_column_value(r.layout, &r.column, r.rows + i * r.size, r.cells);
    reader_close(&r);
    return code == DLAB_OK ? r.count : 0;
}

int dlab_study_series(dlab_study *s, const char *table, const char *column, size_t point, size_t rep,
                      const double *times, size_t n, double *values)
{
    reader r;
    int code = reader_open(&r, s, table, column, point, rep);
    if (code == DLAB_OK && !s->model->outputs[find_table(s, table)].series)
        code = dlab_fail(&s->err, DLAB_ETYPE, "table '%s' is not a series", table);
    if (code == DLAB_OK) {
        char none = 0; /* never read: an output without rows still has an address */
        uint64_t offsets[2] = { 0, r.count };
        const dlab_kept one = { .rows = { .rows = r.count > 0 ? (char *)(uintptr_t)r.rows : &none,
                                          .count = r.count,
                                          .row_size = r.size },
                                .offsets = offsets,
                                .cells = { .rows = (char *)(uintptr_t)r.cells } };
        code = dlab_series_column(r.layout, &r.column, &one, 1, times, n, values, &s->err);
    }
    reader_close(&r);
    return code;
}
