/* The fit of the universal scalability law: a published one, each of its bounds, and memory that runs out.
 * How often the intervals cover: tests/python/samples/test_fit_scalability.py. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>

#include <distlab/scalability.h>

enum { POINTS = 7 };

static void assert_near(double value, double expected, double error)
{
    if (!(fabs(value - expected) <= error)) fail_msg("%.9g is not within %g of %.9g", value, error, expected);
}

static dlab_scalability_fit fit_of(const double *nodes, const double *throughput, size_t count)
{
    const dlab_load_test test = { nodes, throughput, count, false };
    dlab_scalability_fit fit;
    dlab_memory memory = { 0 };
    dlab_error err = { 0 };
    assert_int_equal(dlab_scalability_fit_to(&test, 0.95, NULL, NULL, 0, &fit, &memory, &err), DLAB_OK);
    assert_int_equal(memory.used, 0);
    return fit;
}

/* SPEC SDM91 on a SPARCcenter 2000, as the R package usl 3.0.3 fits it. */
static void a_published_fit(void **state)
{
    (void)state;
    static const double users[POINTS] = { 1, 18, 36, 72, 108, 144, 216 };
    static const double scripts[POINTS] = { 64.9, 995.9, 1652.4, 1853.2, 1828.9, 1775.0, 1702.2 };
    const dlab_scalability_fit fit = fit_of(users, scripts, POINTS);
    assert_near(fit.contention.mean, 0.0277285, 5e-8);
    assert_near(fit.contention.se, 0.0091217, 5e-8);
    assert_near(fit.coherency.mean, 0.0001044, 5e-8);
    assert_near(fit.node_throughput.mean, 89.995233, 2e-6);
    assert_near(fit.peak.mean, 96.52, 0.005);
}

/* Measurements beyond each bound lead to the bound. */
static void answers_stay_within_their_bounds(void **state)
{
    (void)state;
    static const double nodes[] = { 1, 2, 4, 8, 16 };
    static const double better[] = { 10, 22, 50, 120, 300 }, worse[] = { 100, 40, 18, 9, 4 };
    const dlab_scalability_fit up = fit_of(nodes, better, 5), down = fit_of(nodes, worse, 5);
    assert_true(up.contention.mean == 0 && up.coherency.mean == 0 && isinf(up.peak.mean));
    assert_true(down.contention.mean <= 1 && down.peak.mean == 1);
    assert_true(down.contention.low >= 0 && down.contention.high <= 1);
}

static void mistakes_and_lack_of_memory_are_errors(void **state)
{
    (void)state;
    const double nodes[] = { 1, 2, 2 }, throughput[] = { 1, 2, 3 };
    const dlab_load_test test = { nodes, throughput, 3, true };
    dlab_scalability_fit fit;
    dlab_memory memory = { 0 }, full = { .fail_at = 1 };
    dlab_error err = { 0 }, other = { 0 }, third = { 0 };
    assert_int_equal(dlab_scalability_fit_to(&test, 0.95, NULL, NULL, 0, &fit, &memory, &err), DLAB_EINVAL);
    assert_int_equal(dlab_scalability_fit_to(&test, 0.95, NULL, NULL, 0, &fit, &full, &other), DLAB_ENOMEM);
    assert_int_equal(dlab_scalability_fit_to(&test, 1, NULL, NULL, 0, &fit, &memory, &third), DLAB_ERANGE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_published_fit),
        cmocka_unit_test(answers_stay_within_their_bounds),
        cmocka_unit_test(mistakes_and_lack_of_memory_are_errors),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
