/* Which parameters apply at no point of a request, so that a page can hide their controls; how long its runs
 * are; and which defaults a call in Python must state to repeat them. Nothing is run. */
#include "page.h"

#include <stdlib.h>
#include <string.h>

#include <distlab/component.h>

#include "app/app.h"
#include "engine/frame/condition.h"
#include "engine/frame/dependent_defaults.h"
#include "engine/frame/lengths.h"

typedef struct survey {
    const dlab_model *model;
    void *row, *kept, *fitted; /* the point; copies with the form's lengths, and with those of a call */
    dlab_layout params;
    dlab_tables tables;
    dlab_condition condition;
    bool applies[DLAB_FIELDS_MAX];
    bool chosen[DLAB_FIELDS_MAX], must_name[DLAB_FIELDS_MAX];
    double lengths[DLAB_FIELDS_MAX];  /* of the parameters that an exact request must name */
    bool must_state[DLAB_FIELDS_MAX]; /* the defaults that a call would not keep */
    bool derives_lengths;
    size_t valid; /* points so far */
    dlab_error err;
} survey;

/* The call of a copy of the point in `row`. `derived` gets the parameters that are written there. */
static dlab_call copy_call(survey *s, void *row, bool *derived)
{
    return (dlab_call){ .model = s->model,
                        .params = &s->params,
                        .rows = memcpy(row, s->row, s->model->params_size),
                        .row_count = 1,
                        .pool = dlab_tables_pool(&s->tables),
                        .chosen = s->chosen,
                        .catalogue = dlab_catalogue_with(NULL),
                        .derived = derived };
}

/* Copy the point to `row` and settle its lengths there. */
static int settle_copy(survey *s, void *row, bool keeps_lengths, bool *derived)
{
    dlab_error why = { .code = DLAB_OK };
    dlab_call call = copy_call(s, row, derived);
    call.keeps_lengths = keeps_lengths;
    return dlab_lengths_settle(&call, &why);
}

/* Note the defaults that would follow other settings in a call; false if there are no more. */
static bool note_dependent_defaults(survey *s)
{
    bool derived[DLAB_FIELDS_MAX] = { false }, has_noted = false;
    dlab_error why = { .code = DLAB_OK };
    const dlab_call call = copy_call(s, s->fitted, derived);
    if (dlab_dependent_defaults_settle(&call, DLAB_READ_PATH_UNSTATED, &why) ||
        dlab_product_values_settle(&call, &why))
        return false;
    for (int k = 0; k < s->params.count; k++)
        if (derived[k] && !s->chosen[k]) s->chosen[k] = s->must_state[k] = has_noted = true;
    return has_noted;
}

/* Note the lengths that a call would derive otherwise than the form has them; false if there are no more. */
static bool note_lengths(survey *s)
{
    bool derived[DLAB_FIELDS_MAX] = { false }, has_noted = false;
    if (settle_copy(s, s->kept, true, derived) || settle_copy(s, s->fitted, false, derived)) return false;
    for (int k = 0; k < s->params.count; k++) {
        if (!derived[k] || s->must_name[k]) continue;
        s->lengths[k] = dlab_field_number(&s->params.fields[k], s->kept);
        if (s->lengths[k] == dlab_field_number(&s->params.fields[k], s->fitted)) continue;
        s->chosen[k] = s->must_name[k] = has_noted = true;
    }
    return has_noted;
}

/* Note the lengths that a call of this point alone derives. */
static void note_derived_lengths(survey *s)
{
    memset(s->must_name, 0, sizeof s->must_name);
    (void)settle_copy(s, s->fitted, false, s->must_name);
    for (int k = 0; k < s->params.count; k++)
        if (s->must_name[k]) s->lengths[k] = dlab_field_number(&s->params.fields[k], s->fitted);
}

static void visit_point(survey *s)
{
    static const uint32_t nothing_kept = 0;
    const dlab_pool pool = dlab_tables_pool(&s->tables);
    dlab_memory memory = { .budget = DLAB_PAGE_MEMORY / 2 };
    dlab_error why = { .code = DLAB_OK };
    dlab_ready ready;
    while (note_dependent_defaults(s)) continue;
    if (s->derives_lengths) note_derived_lengths(s);
    if (dlab_ready_open(&ready, s->model, &s->params, &pool, dlab_catalogue_with(NULL), &memory, &why) ==
            DLAB_OK &&
        dlab_ready_row(&ready, s->derives_lengths ? s->fitted : s->row, NULL, &why) == DLAB_OK) {
        const dlab_situation situation = { .params = ready.row,
                                           .pool = &ready.pool,
                                           .wanted = &nothing_kept };
        s->valid++;
        for (int k = 0; k < s->params.count; k++)
            s->applies[k] = s->applies[k] ||
                            dlab_condition_open(&s->condition, s->model, s->params.names[k], NULL) ||
                            dlab_condition_holds(&s->condition, 0, &situation);
    }
    dlab_ready_close(&ready);
    /* Naming one length can move the other. */
    while (why.code == DLAB_OK && !s->derives_lengths && note_lengths(s)) continue;
}

static int open_model(survey *s, const char *name)
{
    s->model = dlab_model_find(name, &s->err);
    if (s->model == NULL) return s->err.code;
    s->row = calloc(3, s->model->params_size);
    if (s->row == NULL) return dlab_fail(&s->err, DLAB_ENOMEM, "no memory");
    s->kept = (char *)s->row + s->model->params_size;
    s->fitted = (char *)s->kept + s->model->params_size;
    return dlab_layout_init(&s->params, s->model->params, &s->err) ||
           dlab_params_default(s->model, s->row, &s->err);
}

static void read_request(survey *s, char *at)
{
    bool has_axis = false;
    char *line = page_line(&at);
    (void)page_word(&line);
    if (open_model(s, line)) return;
    while (*at != '\0' && s->err.code == DLAB_OK) {
        line = page_line(&at);
        const char *what = page_word(&line), *name = page_word(&line);
        s->derives_lengths |= strcmp(what, "derive") == 0;
        const bool adds = strcmp(what, "add") == 0;
        if (!adds && strcmp(what, "set") != 0) continue;
        dlab_mark_chosen(s->chosen, s->model, &s->params, name);
        if (dlab_set(s->model, s->row, name, line, &s->tables, &s->err) == DLAB_OK && adds) visit_point(s);
        has_axis |= adds;
    }
    if (!has_axis && s->err.code == DLAB_OK) visit_point(s);
}

static void append_default(survey *s, int k, dlab_appender *to)
{
    char text[DLAB_ERROR_TEXT];
    const dlab_field *field = &s->params.fields[k];
    const dlab_pool pool = dlab_tables_pool(&s->tables);
    if (dlab_field_format(field, s->row, &pool, text, sizeof text) > 0)
        dlab_append(to, "\n%s=%s", s->params.names[k], text);
}

/* The reply's first line has the unused parameters. The others are described in page.h. */
int page_unused(void)
{
    size_t size;
    char *request = page_request(&size), names[DLAB_FIELDS_MAX * DLAB_NAME_MAX];
    dlab_appender to = dlab_appender_of(names, sizeof names);
    survey *s = calloc(1, sizeof *s);
    if (s == NULL) return -1;
    read_request(s, request);
    const bool known = s->err.code == DLAB_OK && s->valid > 0;
    for (int k = 0; known && k < s->params.count; k++)
        if (!s->applies[k]) dlab_append(&to, "%s ", s->params.names[k]);
    for (int k = 0; known && k < s->params.count; k++)
        if (s->must_name[k]) dlab_append(&to, "\n%s %.17g", s->params.names[k], s->lengths[k]);
    for (int k = 0; known && k < s->params.count; k++)
        if (s->must_state[k] && s->applies[k]) append_default(s, k, &to);
    dlab_tables_free(&s->tables);
    free(s->row);
    free(s);
    return known ? page_answer(names, to.length) : -1;
}
