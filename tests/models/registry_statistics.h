/* The part of the registry walk that needs many runs: closed forms and planted bugs. */
#ifndef DISTLAB_TEST_REGISTRY_STATISTICS_H
#define DISTLAB_TEST_REGISTRY_STATISTICS_H
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <stdio.h>

#include "walk.h"

enum { SAMPLE_DIVISOR = 10 };

static const dlab_model *const *walked = dlab_models;

/* Only a tenth of the runs. They give the sanitizers something to watch, but prove no statistics. */
static bool sampled;

/* The runs of one setting: all `reps`, or the first tenth. */
static outcome run_sample(const dlab_model *m, const void *params, size_t reps)
{
    const size_t count = sampled ? (reps + SAMPLE_DIVISOR - 1) / SAMPLE_DIVISOR : reps;
    return run_rows(&(dlab_sweep){ 0 }, m, params, 1, count);
}

static void *defaults(const dlab_model *m)
{
    dlab_error err = { 0 };
    void *params = calloc(1, m->params_size);
    if (dlab_params_default(m, params, &err)) fail_msg("%s: %s", m->name, err.text);
    return params;
}

static dlab_layout *layout_of(const dlab_field *fields)
{
    dlab_error err = { 0 };
    dlab_layout *layout = malloc(sizeof *layout);
    if (dlab_layout_init(layout, fields, &err)) fail_msg("%s", err.text);
    return layout;
}

/* Parameters from "name=value name=value"; reps comes back. */
static size_t apply_scope(const dlab_model *m, const char *scope, void *params)
{
    dlab_layout *layout = layout_of(m->params);
    dlab_memory memory = { 0 };
    dlab_buffer parts = { .row_size = sizeof(dlab_part) };
    size_t reps = 30;
    char text[512];
    (void)snprintf(text, sizeof text, "%s", scope);
    for (char *word = strtok(text, " "); word != NULL; word = strtok(NULL, " ")) {
        dlab_error err = { 0 };
        char *value = strchr(word, '=');
        assert_non_null(value);
        *value++ = '\0';
        if (strcmp(word, "reps") == 0) {
            reps = (size_t)atol(value);
            continue;
        }
        const dlab_field *f = dlab_layout_find(layout, word, m->name, &err);
        if (f == NULL || dlab_field_set_text(f, params, value, &parts, &memory, &err))
            fail_msg("%s", err.text);
    }
    free(layout);
    return reps;
}

/* How far a column is from theory: standard errors for a simulation, 1e-9ths for an exact model. */
static double distance(const dlab_model *m, const void *params, size_t reps, const char *wanted)
{
    outcome o = run_sample(m, params, m->exact ? 1 : reps);
    dlab_layout *layout = layout_of(m->metrics);
    static dlab_column columns[DLAB_COLUMNS_MAX];
    double values[64], worst = NAN;
    dlab_memory memory = { 0 };
    dlab_ctx ctx = { .model = m,
                     .params = params,
                     .arena = { .memory = &memory },
                     .steps_max = UINT64_MAX,
                     .poll_at = UINT64_MAX,
                     .pool = &(dlab_pool){ 0 } };
    const int n = dlab_columns(layout, columns, NULL);
    const void *rows[8192];
    if (o.err.code) fail_msg("%s: %s", m->name, o.err.text);
    assert_true(o.sweep.row_count <= 8192);
    for (size_t r = 0; r < o.sweep.row_count; r++) rows[r] = metrics_row(&o, r);
    assert_int_equal(m->theory(params, values, &ctx), DLAB_OK);
    for (int t = 0; m->theory_columns[t] != NULL; t++) {
        if (wanted != NULL && strcmp(wanted, m->theory_columns[t]) != 0) continue;
        int found = 0;
        for (int c = 0; c < n; c++) {
            if (strcmp(columns[c].name, m->theory_columns[t]) != 0) continue;
            dlab_interval v;
            found = 1;
            assert_int_equal(
                dlab_column_merge(layout, &columns[c], rows, o.sweep.row_count, cells(&o), 0.95, &v, NULL),
                0);
            if (isnan(values[t]) || isnan(v.mean) || values[t] == v.mean) continue;
            const dlab_field *f = &layout->fields[columns[c].field];
            const dlab_ratio *part = (const void *)((const char *)rows[0] + f->offset);
            if (!m->exact && f->type == DLAB_RATIO && v.mean == 0 &&
                values[t] * part->den * (double)o.sweep.row_count < 3)
                continue; /* the rule of three: too rare to be seen */
            const double scale =
                m->exact ? 1e-9 * fmax(fabs(values[t]), 1e-3) : v.se + 1e-12 * fabs(values[t]);
            const double d = fabs(v.mean - values[t]) / scale;
            if (!(d <= worst)) worst = d;
            if (wanted == NULL && !sampled && d > 4.5)
                print_message("%s: %s is %.10g, theory says %.10g\n", m->name, columns[c].name, v.mean,
                              values[t]);
        }
        assert_int_equal(found, 1);
    }
    dlab_arena_free(&ctx.arena);
    free(layout);
    drop(&o);
    return isnan(worst) ? 0 : worst;
}

static void theory_agrees_at_the_defaults(void **state)
{
    (void)state;
    for (int i = 0; walked[i] != NULL; i++) {
        const dlab_model *m = walked[i];
        void *params = defaults(m);
        const double seen = m->theory != NULL ? distance(m, params, 24, NULL) : 0;
        if (!sampled) assert_true(seen < 4.5);
        free(params);
    }
}

/* What the metric `violations` counts over some runs. *named: the metric `broken` of some run has the name of
 * this invariant; true as well where no such metric exists. */
static double violations(const dlab_model *m, const void *params, size_t reps, const char *invariant,
                         bool *named)
{
    static dlab_column columns[DLAB_COLUMNS_MAX];
    outcome o = run_sample(m, params, reps);
    dlab_layout *layout = layout_of(m->metrics);
    double sum = NAN;
    int n;
    if (o.err.code) fail_msg("%s: %s", m->name, o.err.text);
    double *values = all_columns(&o, &n);
    (void)dlab_columns(layout, columns, NULL);
    *named = true;
    for (int c = 0; c < n; c++) {
        const char *const *choices = layout->fields[columns[c].field].choices;
        const bool counts = strcmp(columns[c].name, "violations") == 0;
        const bool names = strcmp(columns[c].name, "broken") == 0 && choices != NULL;
        if (counts) sum = 0;
        if (names) *named = false;
        for (size_t row = 0; row < o.sweep.row_count; row++) {
            const double value = values[row * (size_t)n + (size_t)c];
            if (counts) sum += value;
            if (names && strcmp(choices[(int)value], invariant) == 0) *named = true;
        }
    }
    free(values);
    free(layout);
    drop(&o);
    return sum;
}

static bool among(const char *const *names, const char *name)
{
    for (; names != NULL && *names != NULL; names++)
        if (strcmp(*names, name) == 0) return true;
    return false;
}

/* Invariants are named by the trace schema or by the metric `broken`. */
static bool is_invariant(const dlab_model *m, const char *name)
{
    dlab_layout *layout = layout_of(m->metrics);
    bool found = m->trace != NULL && among(m->trace->invariants, name);
    for (int i = 0; i < layout->count; i++)
        if (strcmp(layout->names[i], "broken") == 0) found = found || among(layout->fields[i].choices, name);
    free(layout);
    return found;
}

/* The model with the bug or without it, in the bug's scope. */
static void try_bug(const dlab_model *m, const dlab_bug *bug, void *params, size_t reps, bool planted)
{
    const bool by_theory = strncmp(bug->violation, "theory.", 7) == 0;
    bool named = true;
    if (!by_theory && !is_invariant(m, bug->violation))
        fail_msg("%s: no invariant is called %s", m->name, bug->violation);
    const double seen = by_theory ? distance(m, params, reps, bug->violation + 7)
                                  : violations(m, params, reps, bug->violation, &named);
    if (sampled && (planted || by_theory)) return;
    print_message("%s %s: %s %.1f %s the bug\n", m->name, bug->name, bug->violation, seen,
                  planted ? "with" : "without");
    if (planted && !named) fail_msg("%s %s: broken never says %s", m->name, bug->name, bug->violation);
    if (planted) assert_true(seen > (by_theory ? 5 : 0));
    else assert_true(by_theory ? seen < 4 : seen == 0);
}

/* Every planted bug is seen by what its row names, and the model without it is not. */
static void planted_bugs_are_caught(void **state)
{
    (void)state;
    for (int i = 0; walked[i] != NULL; i++) {
        const dlab_model *m = walked[i];
        dlab_layout *layout = layout_of(m->params);
        assert_non_null(m->bugs);
        assert_string_equal(m->bugs[0].name, "none");
        assert_non_null(m->bugs[1].name);
        for (int b = 1; m->bugs[b].name != NULL; b++) {
            dlab_error err = { 0 };
            void *params = defaults(m);
            const size_t reps = apply_scope(m, m->bugs[b].scope, params);
            const dlab_field *f = dlab_layout_find(layout, "bug", m->name, &err);
            assert_non_null(f);
            assert_string_equal(f->choices[b], m->bugs[b].name);
            try_bug(m, &m->bugs[b], params, reps, false);
            assert_int_equal(dlab_field_set_number(f, params, b, &err), DLAB_OK);
            try_bug(m, &m->bugs[b], params, reps, true);
            free(params);
        }
        free(layout);
    }
}

#endif
