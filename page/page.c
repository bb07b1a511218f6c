/* The requests and replies of a page, and sweeps, which run as a study with limits on steps and memory. */
#include "page.h"

#include <stdlib.h>
#include <string.h>

#include "app/study.h"
#include "engine/containers/rows.h"
#include "engine/scene/recording.h"
#include "page_columns.h"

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
    const char *omissions[DLAB_COLUMNS_MAX];
    char about_point[DLAB_ERROR_TEXT];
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

typedef struct request {
    page_sources sources;
    bool derives_lengths;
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

static int read_source(dlab_study *s, page_sources *sources, bool is_goal, char *line)
{
    if (sources->count == DLAB_COLUMNS_MAX)
        return dlab_fail(&s->err, DLAB_ELIMIT, "a request has at most %d columns", DLAB_COLUMNS_MAX);
    page_source *from = &sources->columns[sources->count++];
    if (is_goal) from->sign = *page_word(&line);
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
    else if (strcmp(what, "derive") == 0) r->derives_lengths = true;
    else if (strcmp(what, "get") == 0) return read_source(s, &r->sources, false, line);
    else if (strcmp(what, "goal") == 0) return read_source(s, &r->sources, true, line);
    else {
        const char *name = page_word(&line);
        if (strcmp(what, "set") == 0) return dlab_study_set(s, name, line);
        if (strcmp(what, "add") == 0) return dlab_study_add(s, name, line);
        return dlab_fail(&s->err, DLAB_EINVAL, "a page cannot ask for '%s'", what);
    }
    return s->err.code;
}

static int write_table(dlab_study *s, const request *r)
{
    const size_t cells = dlab_study_size(s) * (size_t)r->sources.count;
    double *to = page.table = calloc(cells + 1, (VALUES + 2) * sizeof *to);
    if (to == NULL) return dlab_fail(&s->err, DLAB_ENOMEM, "no memory for %zu points", dlab_study_size(s));
    double *errors = to + cells * VALUES, *left_out = errors + cells;
    for (size_t i = 0; i < dlab_study_size(s) && s->err.code == DLAB_OK; i++)
        for (int c = 0; c < r->sources.count; c++, to += VALUES) {
            const page_source *from = &r->sources.columns[c];
            const page_estimate estimate = page_estimate_column(s, i, &r->sources, c);
            page.omissions[c] = estimate.what;
            *errors++ = estimate.value.se;
            *left_out++ = estimate.left_out;
            to[0] = estimate.value.mean;
            to[1] = estimate.value.low;
            to[2] = estimate.value.high;
            to[3] = *from->table == '\0' ? dlab_study_theory(s, i, from->column) : NAN;
        }
    return s->err.code;
}

const char *page_omission(size_t column)
{
    return column < DLAB_COLUMNS_MAX && page.omissions[column] != NULL ? page.omissions[column] : "";
}

const char *page_lengths(size_t point)
{
    const dlab_study_plan *plan = page.study.plan;
    dlab_appender to = dlab_appender_of(page.about_point, sizeof page.about_point);
    for (int k = 0; point < dlab_study_size(&page.study) && k < plan->params.count; k++) {
        if (!plan->derived[k]) continue;
        const double length =
            dlab_field_number(&plan->params.fields[k], dlab_study_params(&page.study, point));
        dlab_append(&to, "\n%s %.17g", plan->params.names[k], length);
    }
    return page.about_point;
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
    dlab_appender to = dlab_appender_of(page.about_point, sizeof page.about_point);
    if (point < page.warnings.codes.count) dlab_append_warning_codes(&to, page.warnings.codes.rows[point]);
    return page.about_point;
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
    request r = { .names_length = 0 };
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
    if (dlab_study_open(s) != NULL) {
        s->plan->is_exact = true;
        s->plan->keeps_lengths = !r.derives_lengths;
    }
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
