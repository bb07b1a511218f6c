/* The requests and replies of a page, and sweeps, which run as a study with limits on steps and memory. */
#include "page.h"

#include <stdlib.h>
#include <string.h>

#include "engine/containers/rows.h"
#include "engine/scene/recording.h"

enum { VALUES = 4 }; /* mean, low, high and closed form of a column */

static struct {
    char *request, *answer;
    size_t size;
    double *table;
    dlab_study study;
    const char *kept;
    const void *rows;
} page;

char *page_open(size_t size)
{
    free(page.request);
    free(page.answer);
    free(page.table);
    dlab_scene_close(page.study.sweep.scene);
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
    const char *columns[DLAB_COLUMNS_MAX];
    int count;
    dlab_scene_request scene;
    size_t names_length;
} request;

/* Names are gathered at the beginning of the answer, which is not needed before the run. */
static int add_name(dlab_study *s, request *r, const char *name)
{
    if (page.answer == NULL && (r->scene.names = page.answer = calloc(page.size + 1, 1)) == NULL)
        return dlab_fail(&s->err, DLAB_ENOMEM, "no memory");
    r->names_length += (size_t)sprintf(page.answer + r->names_length, "%s\n", name);
    return DLAB_OK;
}

static int read_scene(request *r, char *line)
{
    r->scene.begin = strtod(line, &line);
    r->scene.end = strtod(line, &line);
    r->scene.rows_max = strtoul(line, NULL, 10);
    r->scene.memory_max = DLAB_PAGE_MEMORY;
    return DLAB_OK;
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
    else if (strcmp(what, "scene") == 0) return read_scene(r, line);
    else if (strcmp(what, "name") == 0) return add_name(s, r, line);
    else if (strcmp(what, "keep") == 0) return dlab_study_keep(s, page.kept = line);
    else if (strcmp(what, "get") == 0 && r->count < DLAB_COLUMNS_MAX) r->columns[r->count++] = line;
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
    const size_t points = dlab_study_size(s);
    double *to = page.table = calloc(points * (size_t)r->count + 1, VALUES * sizeof *to);
    if (to == NULL) return dlab_fail(&s->err, DLAB_ENOMEM, "no memory for %zu points", points);
    for (size_t i = 0; i < points && s->err.code == DLAB_OK; i++)
        for (int c = 0; c < r->count; c++, to += VALUES) {
            const dlab_interval v = dlab_study_interval(s, i, r->columns[c]);
            to[0] = v.mean;
            to[1] = v.low;
            to[2] = v.high;
            to[3] = dlab_study_theory(s, i, r->columns[c]);
        }
    return s->err.code;
}

/* Set the reply's text to a remark for the reader: the points that failed, or else the model's first warning.
 * It fails if all points did. */
static int remark(dlab_study *s)
{
    char text[sizeof s->err.text + 100] = "";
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
        (void)snprintf(text, sizeof text, "%zu of %zu points are missing: %s", missing, points,
                       failed[0].error.text);
    for (size_t i = 0; i < points && *text == '\0'; i++) (void)dlab_study_warning(s, i, text, sizeof text);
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
    if (s->err.code == DLAB_OK && r.scene.rows_max > 0) s->sweep.scene = dlab_scene_open(&r.scene, &s->err);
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
    if (!DLAB_CHECK(&s->err, s->sweep.scene != NULL))
        page.rows = dlab_scene_finish(s->sweep.scene, &size, &s->err);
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
