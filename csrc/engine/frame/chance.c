/* See chance.h. Parameters and metrics are recognised by the words that the vocabulary gives them. */
#include "engine/frame/chance.h"

#include <string.h>

#include <distlab/checksum.h>

#include "engine/base/estimator.h"
#include "engine/frame/condition.h"
#include "engine/frame/setup_internal.h"

/* Probabilities of a mishap, after which a request waits for a timer. */
static const char *const mishaps[] = { "loss", "corrupt", "error_probability", "crash_probability", NULL };
static const char *const timers[] = { "timeout", "retry_delay", "retry_wait", NULL };
/* Times for which no request waits. A long one lets the system rest. */
static const char *const gaps[] = { "interarrival", "think_time",      "_gap", "patience",
                                    "failure_time", "duplicate_delay", NULL };
/* By Little's law, these numbers are in proportion to a time. */
static const char *const backlogs[] = { "queue_length", "queue_length_mean", "in_system_mean",
                                        "backlog_mean", "consumer_lag",      NULL };

static bool ends_in(const char *name, const char *const *endings)
{
    const size_t length = strlen(name);
    for (; *endings != NULL; endings++)
        if (strlen(*endings) <= length && strcmp(name + length - strlen(*endings), *endings) == 0)
            return true;
    return false;
}

typedef void visitor(const dlab_field *f, const char *row, const dlab_pool *pool, void *data);

/* Visit each number and distribution of a row, its tables and its inner models. The plan of faults is left
 * out, because random faults have their own rule. */
static void visit_settings(const dlab_field *fields, const char *row, const dlab_pool *pool, visitor *visit,
                           void *data)
{
    for (const dlab_field *f = fields; f->name != NULL; f++) {
        const void *cell = row + f->offset;
        if (f->type == DLAB_DOUBLE || f->type == DLAB_DISTRIBUTION) {
            visit(f, row, pool, data);
        } else if (f->type == DLAB_COMPONENT) {
            visit_settings(f->fields, cell, pool, visit, data);
        } else if (f->type == DLAB_MODEL) {
            const dlab_setup *s = dlab_setup_of(pool, *(const dlab_model_ref *)cell);
            if (s != NULL) visit_settings(s->model->params, s->ready.row, &s->ready.pool, visit, data);
        } else if (f->type == DLAB_TABLE && strcmp(f->name, "faults") != 0) {
            const dlab_ref ref = *(const dlab_ref *)cell;
            for (size_t i = ref.first; i < (size_t)ref.first + ref.count; i++) {
                const char *line = (const char *)pool->tables[ref.table].rows + i * f->table->row_size;
                visit_settings(f->table->columns, line, pool, visit, data);
            }
        }
    }
}

/* The value of a share that is neither 0 nor 1; otherwise 0. */
static double read_share(const dlab_field *f, const char *row)
{
    if (f->type != DLAB_DOUBLE || f->unit != NULL || f->max > 1) return 0;
    const double share = dlab_field_number(f, row);
    return share > 0 && share < 1 ? share : 0;
}

static dlab_histogram read_histogram(const dlab_field *f, const char *run)
{
    dlab_histogram histogram;
    memcpy(&histogram, run + f->offset, sizeof histogram);
    return histogram;
}

uint32_t dlab_run_checksum(const dlab_layout *metrics, const void *run)
{
    uint32_t checksum = 0;
    for (const dlab_field *f = metrics->fields; f < metrics->fields + metrics->count; f++) {
        double numbers[3] = { checksum, 0, 0 };
        if (f->type == DLAB_HISTOGRAM) {
            const dlab_histogram histogram = read_histogram(f, run);
            numbers[1] = (double)histogram.count;
            numbers[2] = dlab_histogram_sum(&histogram);
        } else if (f->type == DLAB_RATIO || f->type == DLAB_ESTIMATE) { /* both begin with two numbers */
            memcpy(numbers + 1, (const char *)run + f->offset, 2 * sizeof(double));
        } else {
            numbers[1] = dlab_field_number(f, run);
        }
        checksum = dlab_crc32c(numbers, sizeof numbers);
    }
    return checksum;
}

/* A share need not be a probability. If it is one and not near 0 or 1, runs soon differ. The chance in a
 * model's defaults is not rare either. */
static void find_chance(const dlab_field *f, const char *row, const dlab_pool *pool, void *data)
{
    bool *found = data;
    if (*found) return;
    if (f->type == DLAB_DISTRIBUTION) {
        const dlab_distribution *d = (const void *)(row + f->offset);
        *found = d->kind > DLAB_DIST_CONSTANT && dlab_distribution_variance(d, pool) > 0;
    } else {
        const double share = read_share(f, row);
        *found = share > 0 && (fmin(share, 1 - share) < 0.05 || ends_in(f->name, mishaps));
    }
    *found = *found && !dlab_field_is_default(f, row);
}

bool dlab_row_has_chance(const dlab_model *model, const void *params, const dlab_pool *pool)
{
    bool found = model->hides_chance;
    visit_settings(model->params, params, pool, find_chance, &found);
    return found;
}

bool dlab_runs_meet_chance(const dlab_model *model, const dlab_layout *metrics, const void *runs, size_t n,
                           const void *params, const dlab_pool *pool)
{
    const uint32_t first = n > 1 ? dlab_run_checksum(metrics, runs) : 0;
    for (size_t i = 1; i < n; i++)
        if (dlab_run_checksum(metrics, (const char *)runs + i * model->metrics_size) != first) return true;
    return dlab_row_has_chance(model, params, pool);
}

void dlab_run_counts_add(dlab_run_counts *counts, const dlab_layout *metrics, const void *run)
{
    double values = 1;
    double things = 1;
    for (const dlab_field *f = metrics->fields; f < metrics->fields + metrics->count; f++) {
        if (f->type == DLAB_HISTOGRAM) values = fmax(values, (double)read_histogram(f, run).count);
        if (f->type == DLAB_INT && f->unit == NULL) things = fmax(things, dlab_field_number(f, run));
    }
    counts->runs++;
    counts->values += values;
    counts->things += fmax(things, values);
}

typedef struct tail_search {
    dlab_run_counts counts;
    double confidence;
    dlab_tail tail;
    double longest_timer;
    const dlab_distribution *last; /* the rows of a table often repeat a distribution */
    const dlab_pool *last_pool;
} tail_search;

/* The coverage with a model's default distributions is measured (`make intervals`), and needs no help. */
static void add_distribution(tail_search *search, const dlab_field *f, const char *row, const dlab_pool *pool)
{
    const dlab_distribution *d = (const void *)(row + f->offset);
    if (dlab_has_light_tail(d) || ends_in(f->name, gaps)) return;
    if (pool == search->last_pool && memcmp(d, search->last, sizeof *d) == 0) return;
    if (dlab_field_is_default(f, row)) return;
    search->last = d;
    search->last_pool = pool;
    const dlab_tail own = dlab_tail_of_draws(d, pool, search->counts.values, search->confidence);
    search->tail.mean_factor = fmax(search->tail.mean_factor, own.mean_factor);
    search->tail.error_factor = fmax(search->tail.error_factor, own.error_factor);
    search->tail.share_factor = fmax(search->tail.share_factor, own.share_factor);
}

/* A mishap that happens in every run, to whichever message, is part of the scatter that the runs show. */
static void add_mishap(tail_search *search, double probability)
{
    if (probability * search->counts.things >= search->counts.runs) return;
    search->tail.mishap = search->tail.mishap > 0 ? fmin(search->tail.mishap, probability) : probability;
}

static void find_tail(const dlab_field *f, const char *row, const dlab_pool *pool, void *data)
{
    tail_search *search = data;
    const double share = read_share(f, row);
    if (f->type == DLAB_DISTRIBUTION) {
        add_distribution(search, f, row, pool);
    } else if (share > 0) {
        if (ends_in(f->name, mishaps)) add_mishap(search, share);
    } else if (f->unit != NULL && strcmp(f->unit, "s") == 0 && ends_in(f->name, timers)) {
        const double timer = dlab_field_number(f, row);
        if (isfinite(timer)) search->longest_timer = fmax(search->longest_timer, timer);
    }
}

dlab_tail dlab_tail_of_point(const dlab_model *model, const void *params, const dlab_pool *pool,
                             dlab_run_counts counts, double confidence)
{
    tail_search search = { .counts = counts, .confidence = confidence };
    if (counts.runs < 2) return search.tail;
    visit_settings(model->params, params, pool, find_tail, &search);
    if (search.tail.mishap > 0) search.tail.delay = search.longest_timer;
    return search.tail;
}

dlab_tail dlab_tail_of_column(dlab_tail of_point, const dlab_field *f, const dlab_column *column)
{
    const bool is_mean = (column->part == DLAB_WHOLE || column->part == DLAB_MEAN) && !f->extreme;
    if (of_point.mean_factor == 0 && of_point.share_factor == 0 && of_point.delay == 0) return of_point;
    if (column->part == DLAB_QUANTILE) of_point = (dlab_tail){ .share_factor = of_point.share_factor };
    else if (!is_mean) return (dlab_tail){ 0 };
    if (f->unit != NULL && strcmp(f->unit, "s") == 0) return of_point;
    of_point.delay = 0;
    return ends_in(f->name, backlogs) ? of_point : (dlab_tail){ 0 };
}
