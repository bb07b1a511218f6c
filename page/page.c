/* The requests and replies of a page, and sweeps, which run as a study with limits on steps and memory. */
#include "page.h"

#include <stdlib.h>
#include <string.h>

#include <distlab/models/services.h>

#include "app/study.h"
#include "engine/containers/rows.h"
#include "engine/scene/recording.h"
#include "engine/frame/ratio.h"

enum { VALUES = 4 }; /* mean, low, high and closed form of a column */

static struct {
    char *request, *answer, *names;
    size_t size;
    double *table;
    dlab_study study;
    dlab_scene_request scene;
    bool shows_params;
    uint64_t key;
    const char *kept;
    const void *rows;
    dlab_warning_summary warnings;
    char code_names[DLAB_ERROR_TEXT];
} page;

char *page_open(size_t size)
{
    free(page.request);
    free(page.answer);
    free(page.names);
    free(page.table);
    dlab_scene_close(page.study.sweep.scene);
    if (page.study.plan != NULL) dlab_warning_summary_free(&page.study, &page.warnings);
    dlab_study_close(&page.study);
    memset(&page, 0, sizeof page);
    page.size = size;
    return page.request = calloc(size + 1, 1);
}

char *page_request(size_t *size)
{
    *size = page.size;
    return page.request;
}

int page_answer(const char *text, size_t length)
{
    free(page.answer);
    page.answer = malloc(length + 1);
    if (page.answer == NULL) return -1;
    memcpy(page.answer, text, length);
    page.answer[length] = '\0';
    return (int)length;
}

const char *page_text(void) { return page.answer != NULL ? page.answer : ""; }
const double *page_table(void) { return page.table; }
const void *page_rows_at(void) { return page.rows; }

char *page_word(char **line)
{
    char *word = *line, *end = word + strcspn(word, " ");
    *line = end + strspn(end, " ");
    *end = '\0';
    return word;
}

char *page_line(char **text)
{
    char *line = *text;
    *text += strcspn(line, "\n");
    if (**text != '\0') *(*text)++ = '\0';
    return line;
}

/* "get COLUMN TABLE KEY [MODEL]" reads the row of an output table that begins with this key. With a model,
 * the table is `components`, and the column is one of that model. */
typedef struct source {
    const char *column, *table, *model;
    int64_t key;
} source;

typedef struct request {
    source columns[DLAB_COLUMNS_MAX];
    int count;
    size_t names_length;
} request;

static int add_name(dlab_study *s, request *r, const char *name)
{
    if (page.names == NULL && (page.scene.names = page.names = calloc(page.size + 1, 1)) == NULL)
        return dlab_fail(&s->err, DLAB_ENOMEM, "no memory");
    r->names_length += (size_t)sprintf(page.names + r->names_length, "%s\n", name);
    return DLAB_OK;
}

static int read_scene(char *line)
{
    dlab_scene_request *r = &page.scene;
    const char *first = page_word(&line);
    r->chooses = strcmp(first, "auto") == 0;
    r->begin = strtod(first, NULL);
    r->end = r->chooses ? INFINITY : strtod(line, &line);
    r->rows_max = strtoul(line, NULL, 10);
    r->memory_max = DLAB_PAGE_MEMORY;
    return DLAB_OK;
}

static int read_source(dlab_study *s, source *from, char *line)
{
    from->column = page_word(&line);
    from->table = page_word(&line);
    from->key = strtol(page_word(&line), NULL, 10);
    from->model = line;
    return *from->table != '\0' ? dlab_study_keep(s, from->table) : DLAB_OK;
}

static int read_key(dlab_study *s, const char *line)
{
    dlab_study_plan *plan = dlab_study_open(s);
    page.key = strtoull(line, NULL, 10);
    if (plan != NULL) plan->key = &page.key;
    return s->err.code;
}

static int read_line(dlab_study *s, char *line, request *r)
{
    const char *what = page_word(&line);
    if (*what == '\0') return DLAB_OK;
    if (strcmp(what, "model") == 0) s->model = dlab_model_find(line, &s->err);
    else if (strcmp(what, "reps") == 0) s->reps = strtoul(line, NULL, 10);
    else if (strcmp(what, "first") == 0) s->first_rep = strtoul(line, NULL, 10);
    else if (strcmp(what, "seed") == 0) s->seed = strtoull(line, NULL, 10);
    else if (strcmp(what, "steps") == 0) s->sweep.steps_max = strtoull(line, NULL, 10);
    else if (strcmp(what, "key") == 0) return read_key(s, line);
    else if (strcmp(what, "params") == 0) page.shows_params = true;
    else if (strcmp(what, "scene") == 0) return read_scene(line);
    else if (strcmp(what, "name") == 0) return add_name(s, r, line);
    else if (strcmp(what, "keep") == 0) return dlab_study_keep(s, page.kept = line);
    else if (strcmp(what, "get") == 0 && r->count < DLAB_COLUMNS_MAX)
        return read_source(s, &r->columns[r->count++], line);
    else {
        const char *name = page_word(&line);
        if (strcmp(what, "set") == 0) return dlab_study_set(s, name, line);
        if (strcmp(what, "add") == 0) return dlab_study_add(s, name, line);
        return dlab_fail(&s->err, DLAB_EINVAL, "a page cannot ask for '%s'", what);
    }
    return s->err.code;
}

/* Copy a metric of a component to `to`; false if the row holds another metric. */
static bool copy_metric(const dlab_services_graph_components_row *row, const dlab_field *f, void *to)
{
    if (strcmp(row->name.text, f->name) != 0) return false;
    const double value = dlab_ratio_value(row->value);
    if (f->type == DLAB_HISTOGRAM) *(dlab_histogram *)to = row->values;
    else if (f->type == DLAB_RATIO) *(dlab_ratio *)to = row->value;
    else if (f->type == DLAB_ESTIMATE) *(dlab_estimate *)to = (dlab_estimate){ value, NAN, !isnan(value) };
    else if (f->type == DLAB_DOUBLE) *(double *)to = value;
    else if (f->type == DLAB_INT) *(int64_t *)to = (int64_t)value;
    else if (f->type == DLAB_BOOL) *(bool *)to = value != 0;
    else *(int32_t *)to = (int32_t)value;
    return true;
}

static const dlab_interval no_value = { .mean = NAN, .low = NAN, .high = NAN };

/* Whether this is the share of a verdict that this run has not decided. If no run has, a page shows no value,
 * because 0 % would read as refuted. */
static bool is_undecided(const dlab_field *f, const void *row)
{
    if (!f->is_verdict || f->type != DLAB_RATIO) return false;
    dlab_ratio share;
    memcpy(&share, (const char *)row + f->offset, sizeof share);
    return share.den == 0;
}

/* A column of the model, merged over the repetitions of a point. */
static dlab_interval whole_interval(dlab_study *s, size_t point, const char *name)
{
    const dlab_interval merged = dlab_study_interval(s, point, name);
    dlab_column c;
    if (merged.mean != 0 || dlab_column_find(&s->plan->metrics, name, "", &c, NULL)) return merged;
    for (size_t rep = 0; rep < s->reps; rep++) {
        const char *row = (const char *)s->sweep.metrics + (point * s->reps + rep) * s->model->metrics_size;
        if (!is_undecided(&s->plan->metrics.fields[c.field], row)) return merged;
    }
    return no_value;
}

/* A column of a service or a component, merged over the repetitions of a point. */
static dlab_interval part_interval(dlab_study *s, size_t point, const source *from)
{
    dlab_interval out = no_value;
    const int t = dlab_model_output(s->model, from->table, &s->err);
    const dlab_model *inner =
        strcmp(from->table, "components") == 0 ? dlab_model_find(from->model, &s->err) : NULL;
    if (s->err.code != DLAB_OK) return out;
    const dlab_table *table = &s->model->outputs[t];
    const size_t size = inner != NULL ? inner->metrics_size : 1;
    dlab_layout *layout = calloc(1, sizeof *layout);
    const void **rows = calloc(s->reps, sizeof *rows);
    char *metrics = calloc(s->reps, size);
    dlab_column c;
    size_t n = 0, undecided = 0;
    if (layout == NULL || rows == NULL || metrics == NULL) {
        (void)dlab_fail(&s->err, DLAB_ENOMEM, "no memory");
        goto done;
    }
    if (dlab_layout_init(layout, inner != NULL ? inner->metrics : table->columns, &s->err) ||
        dlab_column_find(layout, from->column, from->table, &c, &s->err))
        goto done;
    const dlab_field *f = &layout->fields[c.field];
    for (size_t rep = 0; rep < s->reps; rep++) {
        size_t count = 0;
        const char *row = dlab_study_rows(s, from->table, point, rep, &count);
        for (size_t k = 0; k < count; k++, row += table->row_size) {
            if (dlab_field_number(table->columns, row) != (double)from->key) continue;
            char *own = metrics + rep * size;
            if (inner != NULL && !copy_metric((const void *)row, f, own + f->offset)) continue;
            rows[n++] = inner != NULL ? own : row;
            undecided += is_undecided(f, rows[n - 1]);
            break;
        }
    }
    const void *cells = s->sweep.outputs[t].cells.rows;
    const dlab_repetitions all = {
        .metrics = layout, .rows = rows, .n = n, .buckets = cells, .tail = dlab_study_tail(s, point)
    };
    if (n > undecided)
        (void)dlab_column_merge_once(&c, &all, dlab_study_variation(s, point, NULL), s->confidence, &out,
                                     &s->err);
done:
    free(layout);
    free(rows);
    free(metrics);
    return out;
}

static int write_table(dlab_study *s, const request *r)
{
    const size_t points = dlab_study_size(s);
    double *to = page.table = calloc(points * (size_t)r->count + 1, (VALUES + 1) * sizeof *to);
    if (to == NULL) return dlab_fail(&s->err, DLAB_ENOMEM, "no memory for %zu points", points);
    double *errors = to + points * (size_t)r->count * VALUES;
    for (size_t i = 0; i < points && s->err.code == DLAB_OK; i++)
        for (int c = 0; c < r->count; c++, to += VALUES) {
            const source *from = &r->columns[c];
            const bool whole = *from->table == '\0';
            const dlab_interval v = whole ? whole_interval(s, i, from->column) : part_interval(s, i, from);
            *errors++ = v.se;
            to[0] = v.mean;
            to[1] = v.low;
            to[2] = v.high;
            to[3] = whole ? dlab_study_theory(s, i, from->column) : NAN;
        }
    return s->err.code;
}

enum { WARNINGS_MAX = 8 }; /* sentences in a remark */

/* Append a sentence for each code and subject, and keep the codes of each point for page_warning_codes. */
static void append_warnings(dlab_study *s, dlab_appender *to)
{
    (void)dlab_study_summarise_warnings(s, &page.warnings);
    for (size_t k = 0; k < page.warnings.groups.count && k < WARNINGS_MAX; k++)
        dlab_append(to, "%s%s", to->length > 0 ? "; " : "", page.warnings.groups.rows[k].first.text);
}

const char *page_warning_codes(size_t point)
{
    dlab_appender to = dlab_appender_of(page.code_names, sizeof page.code_names);
    if (point < page.warnings.codes.count) dlab_append_warning_codes(&to, page.warnings.codes.rows[point]);
    return page.code_names;
}

/* Set the reply's text to a remark for the reader: the points that failed, and the warnings.
 * It fails if all points did. */
static int remark(dlab_study *s)
{
    char text[WARNINGS_MAX * DLAB_ERROR_TEXT];
    dlab_appender to = dlab_appender_of(text, sizeof text);
    const dlab_failure *failed = DLAB_ROWS_OF(const dlab_failure, s->sweep.failures);
    const size_t points = dlab_study_size(s), failures = s->sweep.failures.count;
    size_t missing = 0;
    for (size_t i = 0, before = SIZE_MAX; i < failures; i++) {
        const size_t point = (size_t)failed[i].row / s->reps;
        missing += point != before;
        before = point;
    }
    if (missing == points && points > 0)
        return dlab_fail(&s->err, failed[0].error.code, "%s", failed[0].error.text);
    if (missing > 0)
        dlab_append(&to, "%zu of %zu points are missing: %s", missing, points, failed[0].error.text);
    append_warnings(s, &to);
    return page_answer(text, strlen(text)) < 0 ? dlab_fail(&s->err, DLAB_ENOMEM, "no memory") : DLAB_OK;
}

int page_sweep(void)
{
    dlab_study *s = &page.study;
    request r = { .count = 0 };
    *s = (dlab_study){ .seed = 1,
                       .sweep = { .squeeze = true,
                                  .threads = 1,
                                  .mask_errors = true,
                                  .memory_max = DLAB_PAGE_MEMORY / 2,
                                  .keep_max = DLAB_PAGE_MEMORY / 4 } };
    for (char *at = page.request; at != NULL && *at != '\0' && s->err.code == DLAB_OK;)
        (void)read_line(s, page_line(&at), &r);
    if (s->err.code == DLAB_OK && s->model == NULL)
        (void)dlab_fail(&s->err, DLAB_EINVAL, "a request begins with its model");
    if (s->err.code == DLAB_OK && s->model->exact) s->reps = 1;
    /* A page shows every switch. The hidden controls of a mechanism that is off keep their values. */
    if (dlab_study_open(s) != NULL) s->plan->is_exact = true;
    if (s->err.code == DLAB_OK && page.scene.rows_max > 0)
        s->sweep.scene = dlab_scene_open(&page.scene, &s->err);
    if (s->err.code == DLAB_OK && dlab_study_run(s) == DLAB_OK && remark(s) == DLAB_OK &&
        write_table(s, &r) == DLAB_OK)
        return (int)dlab_study_size(s);
    (void)page_answer(s->err.text, strlen(s->err.text));
    return -1;
}

int page_scene(void)
{
    dlab_study *s = &page.study;
    size_t size = 0;
    while (s->err.code == DLAB_OK && !DLAB_CHECK(&s->err, s->sweep.scene != NULL)) {
        for (int k = 0; page.shows_params && k < s->plan->params.count; k++)
            dlab_scene_parameter(s->sweep.scene, &s->plan->params.fields[k], s->sweep.params, &s->sweep.pool);
        page.rows = dlab_scene_finish(s->sweep.scene, &size, &s->err);
        if (page.rows == NULL || !dlab_scene_again(s->sweep.scene, &page.scene)) break;
        dlab_scene_close(s->sweep.scene);
        dlab_sweep_free(&s->sweep);
        s->sweep.scene = dlab_scene_open(&page.scene, &s->err);
        if (s->sweep.scene != NULL) (void)dlab_sweep_run(&s->sweep, &s->err);
    }
    if (s->err.code == DLAB_OK) return (int)size;
    (void)page_answer(s->err.text, strlen(s->err.text));
    return -1;
}

int page_rows(void)
{
    size_t count = 0;
    if (page.kept != NULL) page.rows = dlab_study_rows(&page.study, page.kept, 0, 0, &count);
    return (int)count;
}
