/* The registry walk: what every model promises, asked of every model, so that none escapes and a new one
 * is tested before its author writes a test. Runs are small: the step budget is part of what is tested.
 *
 * test_registry [MODEL [whole | sample | statistics]]. The tiers run `sample` under the sanitizers,
 * which cuts the statistical tests to a tenth of their runs, and `statistics`, which is these tests in
 * full, with the optimised library. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "registry_statistics.h"
#include "starve.h"
#include "walk.h"

#include <distlab/trace.h>

enum { SMALL_STEPS = 20000, SMALL_BYTES = 64 << 20 };

static const dlab_sweep small = { .threads = 1, .steps_max = SMALL_STEPS, .memory_max = SMALL_BYTES };

static const char *const reserved[] = { "seed",       "reps",      "crn",    "trace",    "keep",
                                        "threads",    "executor",  "errors", "progress", "checkpoint",
                                        "confidence", "precision", "budget", "design",   "token" };

static void check_in_range(const dlab_model *m, const outcome *o)
{
    dlab_layout *layout = layout_of(m->metrics);
    int n;
    double *values = all_columns(o, &n);
    static dlab_column columns[DLAB_COLUMNS_MAX];
    (void)dlab_columns(layout, columns, NULL);
    for (size_t row = 0; row < o->sweep.row_count; row++)
        for (int c = 0; c < n; c++) {
            const dlab_field *f = &layout->fields[columns[c].field];
            const double v = values[row * (size_t)n + (size_t)c];
            const bool excused = isnan(v) && (f->may_be_nan || f->type == DLAB_HISTOGRAM);
            const double max = metric_max(f);
            if (!excused && !(v >= f->min && v <= max))
                fail_msg("%s: metric %s = %g is outside %g .. %g", m->name, columns[c].name, v, f->min, max);
        }
    free(values);
    free(layout);
}

static void each_descriptor_is_complete(void **state)
{
    (void)state;
    for (int i = 0; walked[i] != NULL; i++) {
        const dlab_model *m = walked[i];
        const dlab_field *tables[] = { m->params, m->metrics };
        assert_int_equal(m->abi, DLAB_ABI);
        assert_non_null(strchr(m->name, '.'));
        assert_true(m->title && m->doc && m->source && m->run);
        assert_true(dlab_model_find(m->name, NULL) == m);
        for (int t = 0; t < 2; t++) {
            dlab_layout *layout = layout_of(tables[t]);
            for (int k = 0; k < layout->count; k++) {
                const dlab_field *f = &layout->fields[k];
                if (f->doc == NULL || f->doc[0] == '\0' || f->doc[strlen(f->doc) - 1] != '.')
                    fail_msg("%s: %s needs a sentence", m->name, f->name);
                for (size_t r = 0; t == 0 && r < sizeof reserved / sizeof reserved[0]; r++)
                    if (strcmp(f->name, reserved[r]) == 0) fail_msg("%s: %s is reserved", m->name, f->name);
                if (t == 0 && strcmp(f->name, "model") == 0 && f->type != DLAB_MODEL)
                    fail_msg("%s: model is reserved for a design", m->name);
                if (t == 0 && f->type <= DLAB_INT &&
                    (f->low < f->min || f->high > f->max || fabs(f->max) > 0x1p53))
                    fail_msg("%s: typical range of %s leaves its range", m->name, f->name);
                for (int other = 0; other < k; other++)
                    assert_string_not_equal(f->name, layout->names[other]);
            }
            free(layout);
        }
    }
}

/* One name, one unit, one type, whatever the model. */
static void names_mean_the_same_everywhere(void **state)
{
    (void)state;
    for (int a = 0; walked[a] != NULL; a++)
        for (int b = 0; dlab_models[b] != NULL; b++) {
            dlab_layout *x = layout_of(walked[a]->params), *y = layout_of(dlab_models[b]->params);
            for (int i = 0; i < x->count; i++)
                for (int k = 0; k < y->count; k++) {
                    const dlab_field *f = &x->fields[i], *g = &y->fields[k];
                    if (strcmp(f->name, g->name) != 0) continue;
                    /* The test bed's store is a whole model; elsewhere it is one of several choices. */
                    const bool has_model = f->type == DLAB_MODEL || g->type == DLAB_MODEL;
                    if (has_model && strcmp(f->name, "store") == 0) continue;
                    if (f->type != g->type || strcmp(f->unit ? f->unit : "", g->unit ? g->unit : "") != 0)
                        fail_msg("%s differs in %s and %s", f->name, walked[a]->name, dlab_models[b]->name);
                }
            free(x);
            free(y);
        }
}

static void defaults_run_in_range_and_threads_do_not_matter(void **state)
{
    (void)state;
    for (int i = 0; walked[i] != NULL; i++) {
        const dlab_model *m = walked[i];
        void *params = defaults(m);
        outcome once = run_rows(&(dlab_sweep){ .threads = 1 }, m, params, 1, 1);
        if (once.err.code) fail_msg("%s: %s", m->name, once.err.text);
        check_in_range(m, &once);
        drop(&once);
        int n, n3;
        outcome one =
            run_rows(&(dlab_sweep){ .threads = 1, .mask_errors = true, .steps_max = SMALL_STEPS * 10 }, m,
                     params, 1, 12);
        outcome three =
            run_rows(&(dlab_sweep){ .threads = 3, .mask_errors = true, .steps_max = SMALL_STEPS * 10 }, m,
                     params, 1, 12);
        double *a = all_columns(&one, &n), *b = all_columns(&three, &n3);
        assert_memory_equal(a, b, 12 * (size_t)n * sizeof *a);
        free(a);
        free(b);
        drop(&one);
        drop(&three);
        free(params);
    }
}

/* A result in range or an error that says what it is; nothing else. */
static void try_row(const dlab_model *m, const void *params, const char *name)
{
    outcome o = run_rows(&small, m, params, 1, 1);
    const int code = o.err.code;
    if (code == DLAB_OK) check_in_range(m, &o);
    else if ((code != DLAB_ELIMIT && code != DLAB_ERANGE && code != DLAB_EINVAL) ||
             strncmp(o.err.text, m->name, strlen(m->name)) != 0)
        fail_msg("%s with %s at a bound: %d %s", m->name, name, code, o.err.text);
    drop(&o);
}

static void refuse_row(const dlab_model *m, const void *params, const dlab_field *f)
{
    outcome o = run_rows(&small, m, params, 1, 1);
    if ((o.err.code != DLAB_ERANGE && o.err.code != DLAB_ETYPE) || strstr(o.err.text, f->name) == NULL)
        fail_msg("%s: %s outside its range: %d %s", m->name, f->name, o.err.code, o.err.text);
    drop(&o);
}

static void put_double(void *row, const dlab_field *f, double v)
{
    memcpy((char *)row + f->offset, &v, sizeof v);
}

static void put_int(void *row, const dlab_field *f, int64_t v)
{
    memcpy((char *)row + f->offset, &v, sizeof v);
}

static void try_numbers(const dlab_model *m, const dlab_field *f, char *params)
{
    const double inside[] = { f->min, f->max, f->low, f->high };
    for (size_t k = 0; k < sizeof inside / sizeof inside[0]; k++) {
        if (f->type == DLAB_DOUBLE) put_double(params, f, inside[k]);
        else put_int(params, f, (int64_t)inside[k]);
        try_row(m, params, f->name);
    }
    if (f->type == DLAB_DOUBLE) {
        const double bad[] = { nextafter(f->min, -INFINITY), nextafter(f->max, INFINITY), NAN, -INFINITY };
        for (size_t k = 0; k < sizeof bad / sizeof bad[0]; k++) {
            if (f->optional && bad[k] == f->off) continue;
            put_double(params, f, bad[k]);
            refuse_row(m, params, f);
        }
    } else {
        const int64_t bad[] = { (int64_t)f->min - 1, (int64_t)f->max + 1, INT64_MIN };
        for (size_t k = 0; k < sizeof bad / sizeof bad[0]; k++) {
            if (f->optional && bad[k] == (int64_t)f->off) continue;
            put_int(params, f, bad[k]);
            refuse_row(m, params, f);
        }
    }
}

static void try_distributions(const dlab_model *m, const dlab_field *f, char *params)
{
    const dlab_distribution good[] = {
        { .kind = DLAB_DIST_CONSTANT, .p = { f->min } },
        { .kind = DLAB_DIST_EXPONENTIAL, .p = { f->low } },
        { .kind = DLAB_DIST_LOGNORMAL, .p = { f->low, 2 } },
        { .kind = DLAB_DIST_CONSTANT, .p = { f->max } },
        { .kind = DLAB_DIST_GAMMA, .p = { 0.5, f->low } },
        { .kind = DLAB_DIST_UNIFORM, .p = { f->low, f->high } },
    };
    const dlab_distribution bad[] = {
        { .kind = DLAB_DIST_CONSTANT, .p = { NAN } },
        { .kind = DLAB_DIST_EXPONENTIAL, .p = { -1 } },
        { .kind = DLAB_DIST_PARETO, .p = { 0.5, f->low, INFINITY } },
        { .kind = DLAB_DIST_KINDS },
        { .kind = DLAB_DIST_EMPIRICAL, .count = 3 },
        { .kind = DLAB_DIST_MIXTURE, .table = 7, .count = 1 },
    };
    for (size_t k = 0; k < sizeof good / sizeof good[0]; k++) {
        memcpy(params + f->offset, &good[k], sizeof good[k]);
        try_row(m, params, f->name);
    }
    for (size_t k = 0; k < sizeof bad / sizeof bad[0]; k++) {
        memcpy(params + f->offset, &bad[k], sizeof bad[k]);
        refuse_row(m, params, f);
    }
}

static void every_parameter_is_tried_at_and_beyond_its_bounds(void **state)
{
    (void)state;
    for (int i = 0; walked[i] != NULL; i++) {
        const dlab_model *m = walked[i];
        dlab_layout *layout = layout_of(m->params);
        for (int k = 0; k < layout->count; k++) {
            const dlab_field *f = &layout->fields[k];
            char *params = defaults(m);
            if (f->type == DLAB_DOUBLE || f->type == DLAB_INT) {
                try_numbers(m, f, params);
            } else if (f->type == DLAB_DISTRIBUTION) {
                try_distributions(m, f, params);
            } else if (f->type == DLAB_CHOICE) {
                int32_t choice = 0;
                for (; f->choices[choice] != NULL; choice++) {
                    memcpy(params + f->offset, &choice, sizeof choice);
                    try_row(m, params, f->name);
                }
                memcpy(params + f->offset, &choice, sizeof choice);
                refuse_row(m, params, f);
            } else if (f->type == DLAB_BOOL) {
                params[f->offset] = 2;
                refuse_row(m, params, f);
            } else if (f->type == DLAB_TABLE || f->type == DLAB_PHRASE || f->type == DLAB_MODEL) {
                const dlab_ref ref = { .table = 9, .count = 1 };
                memcpy(params + f->offset, &ref, sizeof ref);
                refuse_row(m, params, f);
            }
            free(params);
        }
        free(layout);
    }
}

static bool always_stop(void *arg, size_t done)
{
    (void)arg;
    (void)done;
    return true;
}

static void a_run_can_be_stopped_half_way(void **state)
{
    (void)state;
    for (int i = 0; walked[i] != NULL; i++) {
        const dlab_model *m = walked[i];
        void *params = defaults(m);
        const double total = m->steps != NULL ? m->steps(params, &(dlab_pool){ 0 }) : 0;
        if (total >= 2) {
            outcome half =
                run_rows(&(dlab_sweep){ .threads = 1, .steps_max = (uint64_t)(total / 2) }, m, params, 1, 1);
            assert_int_equal(half.err.code, DLAB_ELIMIT);
            drop(&half);
        }
        const dlab_host host = { .poll = always_stop };
        outcome stopped = run_rows(&(dlab_sweep){ .threads = 1, .host = &host }, m, params, 1, 2000);
        assert_int_equal(stopped.err.code, DLAB_ESTOP);
        assert_int_equal(stopped.sweep.buckets.count, 0);
        drop(&stopped);
        free(params);
    }
}

static void each_allocation_fails_once(void **state)
{
    (void)state;
    for (int i = 0; walked[i] != NULL; i++) {
        const dlab_model *m = walked[i];
        void *params = defaults(m);
        /* It repeats the same requests for each of a thousand keys and connections. */
        if (strcmp(m->name, "lab.testbed") == 0)
            assert_int_equal(dlab_set_all(m, params, "keys=3, connections=9, duration=1.2", NULL, NULL),
                             DLAB_OK);
        dlab_sweep like = { .threads = 1, .wanted = 0xff };
        int n = 0;
        while (m->outputs != NULL && m->outputs[n].name != NULL) n++;
        like.wanted = n ? (1u << n) - 1 : 0;
        assert_int_equal(starve(like, m, params), DLAB_OK);
        if (starving.wrong) fail_msg("%s mishandles the refusal of request %d", m->name, (int)starving.wrong);
        assert_true(starving.next < REQUESTS_MAX);
        free(params);
    }
}

int main(int argc, char **argv)
{
    dlab_error err = { 0 };
    const dlab_model *const one[] = { argc > 1 ? dlab_model_find(argv[1], &err) : NULL, NULL };
    const char *const part = argc > 2 ? argv[2] : "whole";
    const bool only_statistics = strcmp(part, "statistics") == 0;
    sampled = strcmp(part, "sample") == 0;
    if (!sampled && !only_statistics && strcmp(part, "whole") != 0)
        (void)dlab_fail(&err, DLAB_EINVAL, "expected whole, sample or statistics, got '%s'", part);
    if (err.code) {
        (void)fprintf(stderr, "%s\n", err.text);
        return 2;
    }
    if (argc > 1) walked = one;
    const struct CMUnitTest statistics[] = {
        cmocka_unit_test(theory_agrees_at_the_defaults),
        cmocka_unit_test(planted_bugs_are_caught),
    };
    if (only_statistics) return cmocka_run_group_tests(statistics, NULL, NULL);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_descriptor_is_complete),
        cmocka_unit_test(each_allocation_fails_once), /* early: a small process forks quickly */
        cmocka_unit_test(names_mean_the_same_everywhere),
        cmocka_unit_test(defaults_run_in_range_and_threads_do_not_matter),
        cmocka_unit_test(every_parameter_is_tried_at_and_beyond_its_bounds),
        cmocka_unit_test(a_run_can_be_stopped_half_way),
        cmocka_unit_test(theory_agrees_at_the_defaults),
        cmocka_unit_test(planted_bugs_are_caught),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
