/* Tables of parameters as a model sees them: components as columns, blank cells told apart from cells that
 * are off, rows called by name, and the same filled rows in check() as in run(). The toy is a call graph
 * whose only work is to add up what it finds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "walk.h"

static const char *const policies[] = { "polite", "greedy", NULL };
static const char *const habits[] = { "early", "late", "often", NULL };

/* A component with every type that can be blank. */
typedef struct patience {
    double timeout;
    int64_t attempts;
    bool jitter;
    int32_t policy;
    uint32_t habits;
    dlab_distribution backoff;
} patience;

static const dlab_field patience_fields[] = {
    DLAB_FIELD(patience, timeout, .unit = "s", .dflt = 2, DLAB_OFF(INFINITY), .min = 0, .max = 100,
               .doc = "."),
    DLAB_FIELD(patience, attempts, .dflt = 3, .min = 1, .max = 9, .doc = "."),
    DLAB_FIELD(patience, jitter, .dflt = 1, .doc = "."),
    DLAB_FIELD(patience, policy, .choices = policies, .dflt = 1, .doc = "."),
    DLAB_FIELD(patience, habits, .choices = habits, .dflt = 5, .doc = "."),
    DLAB_FIELD(patience, backoff, .unit = "s", .text = "constant(0.5)", .min = 0, .max = 10, .optional = true,
               .doc = "."),
    DLAB_END,
};

typedef struct service {
    dlab_name name;
    dlab_list calls;
    double weight;
    patience patience;
} service;

static const dlab_table services_table;
static const dlab_field service_columns[] = {
    DLAB_FIELD(service, name, .doc = "."),
    DLAB_FIELD(service, calls, .table = &services_table, .doc = "."),
    DLAB_FIELD(service, weight, .dflt = 1, .min = 0, .max = 10, .doc = "."),
    DLAB_GROUP(service, patience, patience_fields, .blank = true),
    DLAB_END,
};
static const dlab_table services_table = {
    .name = "services", .doc = ".", .columns = service_columns, .row_size = sizeof(service)
};

typedef struct watcher {
    dlab_list looks_at;
} watcher;
static const dlab_field watcher_columns[] = {
    DLAB_FIELD(watcher, looks_at, .table = &services_table, .doc = "."),
    DLAB_END,
};
static const dlab_table watchers_table = {
    .name = "watchers", .doc = ".", .columns = watcher_columns, .row_size = sizeof(watcher)
};

typedef struct params {
    dlab_ref services, watchers;
    patience patience;
    double timeout_max;
} params;

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, services, .table = &services_table, .doc = "."),
    DLAB_FIELD(params, watchers, .table = &watchers_table, .doc = "."),
    DLAB_GROUP(params, patience, patience_fields),
    DLAB_FIELD(params, timeout_max, .dflt = INFINITY, .min = 0, .max = INFINITY, .doc = "."),
    DLAB_END,
};

/* Everything the run saw, so that a test can compare it with what it wrote. */
typedef struct metrics {
    double timeouts, attempts, jitters, policies, habits, backoffs, without_backoff, calls, watched;
} metrics;

static const dlab_field metric_fields[] = {
#define SUM(m) DLAB_FIELD(metrics, m, .max = INFINITY, .doc = ".")
    SUM(timeouts), SUM(attempts),        SUM(jitters), SUM(policies), SUM(habits),
    SUM(backoffs), SUM(without_backoff), SUM(calls),   SUM(watched),  DLAB_END,
#undef SUM
};

/* Row i counts 10^i times, so that each digit of a sum is one row's. */
static double digit(size_t i) { return pow(10, (double)i); }

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    size_t count, watchers;
    const service *rows = dlab_table_rows(ctx, &services_table, p->services, &count);
    for (size_t i = 0; i < count; i++) {
        const patience *s = &rows[i].patience;
        const uint32_t *calls = dlab_list_rows(ctx->pool, rows[i].calls);
        m->timeouts += isinf(s->timeout) ? 9 * digit(i) : s->timeout * digit(i);
        m->attempts += (double)s->attempts * digit(i);
        m->jitters += s->jitter * digit(i);
        m->policies += s->policy * digit(i);
        m->habits += s->habits * digit(i);
        if (s->backoff.kind < 0) m->without_backoff += digit(i);
        else m->backoffs += dlab_distribution_mean(&s->backoff, ctx->pool) * digit(i);
        for (uint32_t k = 0; k < rows[i].calls.count; k++) m->calls = 10 * m->calls + calls[k];
    }
    const watcher *w = dlab_table_rows(ctx, &watchers_table, p->watchers, &watchers);
    for (size_t i = 0; i < watchers; i++)
        for (uint32_t k = 0; k < w[i].looks_at.count; k++)
            m->watched = 10 * m->watched + dlab_list_rows(ctx->pool, w[i].looks_at)[k];
    return ctx->err.code;
}

/* Sees the rows that run() will see. */
static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    const service *rows = p->services.count > 0 ? pool->tables[p->services.table].rows : NULL;
    for (uint32_t i = 0; i < p->services.count; i++)
        if (rows[i].patience.timeout > p->timeout_max)
            return dlab_fail(err, DLAB_EINVAL, "service %u waits %g s", i, rows[i].patience.timeout);
    return DLAB_OK;
}

static const dlab_model toy = { .abi = DLAB_ABI,
                                .name = "lab.toy",
                                .title = "toy",
                                .doc = "Adds up.",
                                .source = "none",
                                .params = param_fields,
                                .metrics = metric_fields,
                                .params_size = sizeof(params),
                                .metrics_size = sizeof(metrics),
                                .check = check,
                                .run = run };

/* Set parameters from text, run once. */
static outcome run_text(const char *services, const char *watchers, const char *more, metrics *m)
{
    static dlab_tables tables;
    params p;
    outcome o = { .err = { 0 } };
    memset(m, 0, sizeof *m);
    if (dlab_params_default(&toy, &p, &o.err) || dlab_set(&toy, &p, "services", services, &tables, &o.err) ||
        dlab_set(&toy, &p, "watchers", watchers, &tables, &o.err) ||
        dlab_set_all(&toy, &p, more, &tables, &o.err)) {
        dlab_tables_free(&tables);
        return o;
    }
    const dlab_sweep like = { .pool = dlab_tables_pool(&tables) };
    o = run_rows(&like, &toy, &p, 1, 3); /* three repetitions: the row is made ready once */
    memcpy(m, metrics_row(&o, 2), sizeof *m);
    dlab_tables_free(&tables);
    return o;
}

static metrics sums(const char *services, const char *watchers, const char *more)
{
    metrics m;
    outcome o = run_text(services, watchers, more, &m);
    if (o.err.code) fail_msg("%s", o.err.text);
    drop(&o);
    return m;
}

static void refused(const char *services, const char *watchers, const char *more, const char *why)
{
    metrics m;
    outcome o = run_text(services, watchers, more, &m);
    assert_int_not_equal(o.err.code, DLAB_OK);
    if (strstr(o.err.text, why) == NULL) fail_msg("'%s' lacks '%s'", o.err.text, why);
    if (o.keys != NULL) drop(&o);
}

static void blank_cells_of_a_component_take_the_parameters(void **state)
{
    (void)state;
    /* Row 0 says nothing, row 1 everything, row 2 leaves cells empty explicitly. */
    const metrics m = sums("weight=1; timeout=1, attempts=5, jitter=false, policy=polite, habits=late, "
                           "backoff=2; timeout=, attempts=, jitter=, policy=, habits=, backoff=",
                           "none", "timeout=4, attempts=2, backoff=3s");
    assert_true(m.timeouts == 414);
    assert_true(m.attempts == 252);
    assert_true(m.jitters == 101);
    assert_true(m.policies == 101);
    assert_true(m.habits == 525);
    assert_true(m.backoffs == 323);
}

static void off_is_a_value_and_not_blank(void **state)
{
    (void)state;
    const metrics m = sums("timeout=none, backoff=none; timeout=, backoff=", "none", "timeout=4");
    assert_true(m.timeouts == 49);
    assert_true(m.without_backoff == 1);
    assert_true(m.backoffs == 5); /* the parameter's 0.5 s, in row 1 */
    const metrics none = sums("timeout=; timeout=3", "none", "backoff=none, timeout=none");
    assert_true(none.timeouts == 39);
    assert_true(none.without_backoff == 11);
}

static void rows_are_called_by_name_or_number(void **state)
{
    (void)state;
    const char *graph = "name=web, calls=cart|auth|cart; name=auth, calls=3; name=cart, calls=db|1; name=db";
    const metrics m = sums(graph, "looks_at=db; looks_at=web|auth", "");
    assert_true(m.calls == 212331); /* order and repetition are kept; db stands below those that call it */
    assert_true(m.watched == 301);
}

static void a_wrong_name_is_told_with_row_and_table(void **state)
{
    (void)state;
    refused("name=web, calls=crat; name=cart", "none", "",
            "row 0 of table 'services': calls: no row of table 'services' is called 'crat'; did you mean "
            "'cart'?");
    refused("calls=2; weight=1", "none", "", "there is no row 2: table 'services' has 2 rows");
    refused("name=a; name=b; name=a", "none", "", "rows 0 and 2 of table 'services' are both called 'a'");
    refused("name=12", "none", "", "'12' is not a name");
    refused("name=a23456789012345678901234567890123456789012345678901234567890123x", "none", "",
            "longer than 63 bytes");
    refused("name=web", "looks_at=db", "", "row 0 of table 'watchers': looks_at: no row of table 'services'");
    refused("none", "looks_at=db", "", "looks_at needs the table 'services', which is empty");
}

static void rules_see_filled_rows(void **state)
{
    (void)state;
    refused("timeout=1; weight=2", "none", "timeout=7, timeout_max=5", "lab.toy: service 1 waits 7 s");
    (void)sums("timeout=1; weight=2", "none", "timeout=5, timeout_max=5");
}

static void tables_are_written_as_they_are_read(void **state)
{
    (void)state;
    const char *text =
        "name=web, calls=auth|db|1, timeout=none; name=auth, backoff=none; name=db, attempts=4";
    dlab_tables tables = { .memory = { 0 } };
    dlab_error err = { 0 };
    char first[1000], second[1000];
    params p;
    assert_int_equal(dlab_params_default(&toy, &p, &err), DLAB_OK);
    assert_int_equal(dlab_set(&toy, &p, "services", text, &tables, &err), DLAB_OK);
    assert_true(dlab_get(&toy, &p, "services", &tables, first, sizeof first, &err) > 0);
    assert_string_equal(first, text);
    assert_int_equal(dlab_set(&toy, &p, "services", first, &tables, &err), DLAB_OK);
    assert_true(dlab_get(&toy, &p, "services", &tables, second, sizeof second, &err) > 0);
    assert_string_equal(first, second);
    dlab_tables_free(&tables);
    assert_int_equal(tables.memory.used, 0);
}

static void each_allocation_fails_once(void **state)
{
    (void)state;
    dlab_tables tables = { .memory = { 0 } };
    dlab_error err = { 0 };
    params p;
    int failed = 0;
    assert_int_equal(dlab_params_default(&toy, &p, &err), DLAB_OK);
    assert_int_equal(dlab_set(&toy, &p, "services", "name=a, calls=b|b; name=b", &tables, &err), DLAB_OK);
    for (uint64_t at = 1; at < 1000; at++) {
        const dlab_sweep like = { .pool = dlab_tables_pool(&tables), .fail_at = at };
        outcome o = run_rows(&like, &toy, &p, 1, 1);
        const int code = o.err.code;
        drop(&o);
        if (code == DLAB_OK) break;
        assert_int_equal(code, DLAB_ENOMEM);
        failed++;
    }
    assert_in_range(failed, 5, 100);
    dlab_tables_free(&tables);
}

/* A compiled model reads and makes these structs member by member. If one moves, DLAB_ABI_OLDEST must
 * rise. */
static void released_members_stay_where_they_are(void **state)
{
    (void)state;
    assert_int_equal(DLAB_ABI_OLDEST, 21);
    assert_int_equal(sizeof(dlab_field), 224);
    assert_int_equal(offsetof(dlab_field, may_be_nan), 94);
    assert_int_equal(offsetof(dlab_field, scale), 144);
    assert_int_equal(sizeof(dlab_table), 40);
    assert_int_equal(offsetof(dlab_model, headline), 152);
    assert_int_equal(offsetof(dlab_ctx, output_full), 496);
    assert_int_equal(offsetof(dlab_ctx, watch), 544);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(blank_cells_of_a_component_take_the_parameters),
        cmocka_unit_test(off_is_a_value_and_not_blank),
        cmocka_unit_test(rows_are_called_by_name_or_number),
        cmocka_unit_test(a_wrong_name_is_told_with_row_and_table),
        cmocka_unit_test(rules_see_filled_rows),
        cmocka_unit_test(tables_are_written_as_they_are_read),
        cmocka_unit_test(each_allocation_fails_once),
        cmocka_unit_test(released_members_stay_where_they_are),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
