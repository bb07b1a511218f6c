/* A formula returns NaN exactly if an argument is outside its domain, and has known values at the edges.
 * Each argument below is a function that names a domain. A call is repeated until every argument has taken
 * each of its unusual values once, while the others had their usual values. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>
#include <math.h>
#include <stdbool.h>

#include <distlab/closed_forms.h>
#include <distlab/numerics.h>

static struct {
    int chosen, offered; /* the unusual value of this call; how many the arguments have offered so far */
    bool is_outside;
    double value;
} trial;

/* Return the unusual value if it is its turn. */
static double offer(double unusual, bool is_outside, double usual)
{
    if (trial.offered++ != trial.chosen) return usual;
    trial.is_outside = is_outside;
    trial.value = unusual;
    return unusual;
}

static double refused(double value, double usual) { return offer(value, true, usual); }
static double allowed(double value, double usual) { return offer(value, false, usual); }
static double any_time(void) { return refused(NAN, allowed(-1, allowed(0, 0.5))); }
static double positive(double usual) { return refused(NAN, refused(-0.25, refused(0, usual))); }
static double nonnegative(double usual) { return refused(NAN, refused(-0.25, allowed(0, usual))); }
static double rate(double usual) { return refused(INFINITY, positive(usual)); }
static double finite_amount(double usual) { return refused(INFINITY, nonnegative(usual)); }
static double probability(void) { return refused(1.25, allowed(1, nonnegative(0.75))); }
static double open_probability(void) { return refused(1.25, refused(1, positive(0.75))); }
static int64_t at_least(double least) { return (int64_t)refused(least - 1, allowed(least, least + 1)); }
static dlab_law law(double mean) { return (dlab_law){ rate(mean), finite_amount(0.5) }; }

/* Check the result of one call. Returns whether another unusual value is left. */
static bool check_and_advance(double result, const char *call)
{
    if ((isnan(result) != 0) != trial.is_outside)
        fail_msg("%s is %g with the argument %g", call, result, trial.value);
    trial.chosen = trial.chosen < trial.offered ? trial.chosen + 1 : 0;
    trial.offered = 0;
    trial.is_outside = false;
    return trial.chosen != 0;
}
#define CHECK_DOMAIN(call) \
    while (check_and_advance(call, #call)) continue

static void check_value(double result, double expected, const char *call)
{
    if (result != expected && !(fabs(result - expected) < 1e-12))
        fail_msg("%s is %g, not %g", call, result, expected);
}
#define CHECK_VALUE(call, expected) check_value((double)(call), expected, #call)

static void domains_with_exponential_service(void **unused)
{
    (void)unused;
    CHECK_DOMAIN(dlab_erlang_b(at_least(0), nonnegative(0.5)));
    CHECK_DOMAIN(dlab_erlang_c(at_least(1), nonnegative(0.5)));
    CHECK_DOMAIN(dlab_erlang_b_load(at_least(1), open_probability()));
    CHECK_DOMAIN(dlab_erlang_c_load(at_least(1), open_probability()));
    CHECK_DOMAIN(dlab_halfin_whitt(nonnegative(0.5)));
    CHECK_DOMAIN(dlab_erlang_a(rate(1), rate(2), at_least(1), positive(1)).latency);
    CHECK_DOMAIN(dlab_mmc(rate(1), rate(2), at_least(1)).latency);
    CHECK_DOMAIN(dlab_mmc_state(rate(1), rate(2), at_least(1), at_least(0)));
    CHECK_DOMAIN(dlab_mmc_wait_tail(rate(1), rate(2), at_least(1), any_time()));
    CHECK_DOMAIN(dlab_mmc_latency_tail(rate(1), rate(2), at_least(1), any_time()));
    CHECK_DOMAIN(dlab_mmc_wait_quantile(rate(1), rate(2), at_least(1), probability()));
    CHECK_DOMAIN(dlab_mmc_latency_quantile(rate(1), rate(2), at_least(1), probability()));
    CHECK_DOMAIN(dlab_mmck(rate(1), rate(2), at_least(1), 3).latency);
    CHECK_DOMAIN(dlab_mmck(1, 2, 2, at_least(2)).latency);
    CHECK_DOMAIN(dlab_mmck_state(rate(1), rate(2), at_least(1), 3, at_least(0)));
    CHECK_DOMAIN(dlab_mmck_wait_tail(rate(1), rate(2), at_least(1), 3, any_time()));
    CHECK_DOMAIN(dlab_mmck_latency_tail(rate(1), rate(2), at_least(1), 3, any_time()));
    CHECK_DOMAIN(dlab_mmck_latency_cdf(rate(1), rate(2), at_least(1), 3, any_time()));
    CHECK_DOMAIN(dlab_mmck_wait_quantile(rate(1), rate(2), at_least(1), 3, probability()));
    CHECK_DOMAIN(dlab_mmck_latency_quantile(rate(1), rate(2), at_least(1), 3, probability()));
    CHECK_DOMAIN(dlab_mm1_busy_cdf(rate(1), rate(2), nonnegative(0.5)));
    CHECK_DOMAIN(dlab_mm1_lifo_goodput(rate(1), rate(2), nonnegative(0.5)));
    CHECK_DOMAIN(dlab_mm1_empty_after(rate(1), rate(2), nonnegative(0.5)));
    CHECK_DOMAIN(dlab_mm1_in_system_after(rate(1), rate(2), nonnegative(0.5)));
    CHECK_DOMAIN(dlab_mm1_busy_quantile(rate(1), rate(2), probability()));
    CHECK_DOMAIN(dlab_mm1_busy_mean(positive(1), positive(2)));
    CHECK_DOMAIN(dlab_mm1_busy_variance(positive(1), positive(2)));
    CHECK_DOMAIN(dlab_mm1_asymptotic_variance(positive(1), positive(2)));
    CHECK_DOMAIN(dlab_mm1_run_time(positive(1), positive(2), positive(0.5), open_probability()));
}

static void domains_with_other_service(void **unused)
{
    (void)unused;
    CHECK_DOMAIN(dlab_law_tail(law(0.5), any_time()));
    CHECK_DOMAIN(dlab_law_pdf((dlab_law){ rate(1), rate(0.5) }, any_time()));
    CHECK_DOMAIN(dlab_law_quantile(law(0.5), probability()));
    CHECK_DOMAIN(dlab_law_partial(law(0.5), (int)at_least(0), any_time()));
    CHECK_DOMAIN(dlab_law_log_laplace(law(0.5), nonnegative(0.5)));
    CHECK_DOMAIN(dlab_mg1(rate(1), (dlab_law){ rate(0.5), nonnegative(1) }).latency);
    CHECK_DOMAIN(dlab_mg1_wait_square(rate(1), positive(0.5), positive(1), positive(2)));
    CHECK_DOMAIN(dlab_mg1_batch_arrivals(rate(1), law(0.5), at_least(1)).latency);
    CHECK_DOMAIN(dlab_mgcc(rate(1), rate(0.5), at_least(1)).latency);
    CHECK_DOMAIN(dlab_md1k(rate(1), rate(0.5), at_least(1)).latency);
    CHECK_DOMAIN(dlab_mdc(rate(1), rate(0.5), at_least(1)).latency);
    CHECK_DOMAIN(dlab_mginf(rate(1), rate(0.5)).latency);
    CHECK_DOMAIN(dlab_mg1_ps(rate(1), rate(0.5)).latency);
    CHECK_DOMAIN(dlab_gim1_sigma(law(1), rate(2)));
    CHECK_DOMAIN(dlab_gim1(law(1), rate(2)).latency);
    CHECK_DOMAIN(dlab_kingman_bound(rate(1), rate(2), nonnegative(0.5), nonnegative(0.5)));
    CHECK_DOMAIN(dlab_vut_wait(rate(1), rate(2), nonnegative(0.5), nonnegative(0.5)));
    CHECK_DOMAIN(dlab_ggc(rate(1), rate(2), at_least(1), nonnegative(0.5), nonnegative(0.5)).latency);
    CHECK_DOMAIN(dlab_little(nonnegative(0.5), nonnegative(0.5)));
    CHECK_DOMAIN(dlab_fluid_spike(nonnegative(0.5), nonnegative(0.5), rate(1), nonnegative(0.5)).backlog);
    CHECK_DOMAIN(dlab_md1_wait_cdf(rate(1), rate(0.5), any_time()));
    CHECK_DOMAIN(dlab_md1_wait_tail(rate(1), rate(0.5), any_time()));
    CHECK_DOMAIN(dlab_md1_wait_quantile(rate(1), rate(0.5), probability()));
    CHECK_DOMAIN(dlab_md1_state(rate(1), rate(0.5), at_least(0)));
    CHECK_DOMAIN(dlab_md1k_state(rate(1), rate(0.5), at_least(1), at_least(0)));
    CHECK_DOMAIN(dlab_token_bucket_loss(rate(1), rate(2), at_least(1)));
    CHECK_DOMAIN(dlab_batch_capacity((dlab_law){ positive(1), 1 }, at_least(1), nonnegative(0.5)));
    CHECK_DOMAIN(dlab_batch_gather_time(positive(1), at_least(1)));
    CHECK_DOMAIN(
        dlab_batch_queue(&(dlab_batching){ rate(1), law(0.1), at_least(1), finite_amount(0.1) }).latency);
    CHECK_DOMAIN(
        dlab_batch_wait_bound(&(dlab_batching){ rate(1), law(0.1), at_least(1), finite_amount(0.1) }));
    CHECK_DOMAIN(dlab_mg1_ps_latency(positive(1), positive(0.5), nonnegative(0.5)));
    CHECK_DOMAIN(dlab_mg1_srpt(rate(1), law(0.5)));
    CHECK_DOMAIN(dlab_mg1_srpt_latency(rate(1), law(0.5), nonnegative(0.5)));
}

static void domains_of_special_functions(void **unused)
{
    (void)unused;
    CHECK_DOMAIN(dlab_gamma_p(rate(2), nonnegative(0.5)));
    CHECK_DOMAIN(dlab_gamma_q(rate(2), nonnegative(0.5)));
    CHECK_DOMAIN(dlab_gamma_p_inverse(rate(2), probability()));
    CHECK_DOMAIN(dlab_gamma_q_inverse(rate(2), probability()));
    CHECK_DOMAIN(dlab_beta_i(rate(1), rate(2), probability()));
    CHECK_DOMAIN(dlab_beta_i_inverse(rate(1), rate(2), probability()));
    CHECK_DOMAIN(dlab_binomial_pmf(0, at_least(0), probability()));
    CHECK_DOMAIN(dlab_binomial_cdf(0, at_least(0), probability()));
    CHECK_DOMAIN(dlab_binomial_tail(0, at_least(0), probability()));
    CHECK_DOMAIN(dlab_poisson_pmf(1, finite_amount(1)));
    CHECK_DOMAIN(dlab_poisson_log_pmf(1, finite_amount(1)));
    CHECK_DOMAIN(dlab_poisson_cdf(-1, nonnegative(0.5)));
    CHECK_DOMAIN(dlab_poisson_tail(-1, nonnegative(0.5)));
    CHECK_DOMAIN(dlab_gamma_term(nonnegative(0.5), nonnegative(0.5)));
    CHECK_DOMAIN(dlab_birthday(nonnegative(1), rate(2)));
}

static void queues_at_the_edges(void **unused)
{
    (void)unused;
    CHECK_VALUE(dlab_erlang_b(0, 0), 1);
    CHECK_VALUE(dlab_erlang_b(1, 0), 0);
    CHECK_VALUE(dlab_erlang_b_servers(0, 1), 0);
    CHECK_VALUE(dlab_erlang_b_servers(0, 0.5), 1);
    CHECK_VALUE(dlab_erlang_b_servers(-1, 0.5), -1);
    CHECK_VALUE(dlab_erlang_b_servers(1, 0), -1);
    CHECK_VALUE(dlab_erlang_b_servers(1, 0.5), 1);
    CHECK_VALUE(dlab_erlang_c_servers(0, 0.5), 1);
    CHECK_VALUE(dlab_erlang_c_servers(-1, 0.5), -1);
    CHECK_VALUE(dlab_erlang_c_servers(1, 0), -1);
    CHECK_VALUE(dlab_erlang_c_servers(1e7, 0.5), -1);
    CHECK_VALUE(dlab_mmc_wait_tail(1, 2, 1, -1), 1);
    CHECK_VALUE(dlab_mmc_wait_tail(1, 2, 1, 0), 0.5);
    CHECK_VALUE(dlab_mmc_latency_tail(1, 2, 1, -1), 1);
    CHECK_VALUE(dlab_mmc_latency_tail(2, 2, 1, 5), 1);
    CHECK_VALUE(dlab_mmck_state(1, 1, 1, 3, 3), 0.25);
    CHECK_VALUE(dlab_mmck_state(1, 1, 1, 3, 4), 0);
    CHECK_VALUE(dlab_mmck_wait_tail(1, 1, 1, 2, -1), 1);
    CHECK_VALUE(dlab_mmck_wait_tail(1, 1, 1, 2, 0), 0.5);
    CHECK_VALUE(dlab_mmck_wait_tail(1, 1, 1, 2, INFINITY), 0);
    CHECK_VALUE(dlab_mmck_wait_tail(1, 1, 1, 1, 0), 0);
    CHECK_VALUE(dlab_mmck_latency_tail(1, 1, 1, 2, -1), 1);
    CHECK_VALUE(dlab_mmck_latency_tail(1, 1, 1, 2, 0), 1);
    CHECK_VALUE(dlab_mmck_latency_cdf(1, 1, 1, 2, -1), 0);
    CHECK_VALUE(dlab_mmck_latency_cdf(1, 1, 1, 2, 0), 0);
    CHECK_VALUE(dlab_mmck_latency_cdf(1, 1, 1, 2, INFINITY), 1);
    CHECK_VALUE(dlab_mmck_wait_quantile(1, 1, 1, 2, 1), INFINITY);
    CHECK_VALUE(dlab_mmck_wait_quantile(1, 1, 1, 1, 1), 0);
    CHECK_VALUE(dlab_mmck_latency_quantile(1, 1, 1, 2, 0), 0);
    CHECK_VALUE(dlab_mmck_latency_quantile(1, 1, 1, 2, 1), INFINITY);
    CHECK_VALUE(dlab_mmck_latency_quantile(1, 2, 1, 1, 0.5), log(2) / 2);
    CHECK_VALUE(dlab_mmck_latency_tail(1, 2, 1000, 1001, 1), exp(-2));
    CHECK_VALUE(dlab_mmck_wait_tail(1, 2, 1000, 1001, 0), 0);
    CHECK_VALUE(dlab_mm1_busy_cdf(1, 2, 0), 0);
    CHECK_VALUE(dlab_mm1_busy_quantile(1, 2, 0), 0);
    CHECK_VALUE(dlab_mm1_busy_variance(3, 2), INFINITY);
    CHECK_VALUE(dlab_mm1_empty_after(1, 2, 0), 1);
    CHECK_VALUE(dlab_mm1_in_system_after(1, 2, 0), 0);
    CHECK_VALUE(dlab_md1_wait_tail(1, 0.25, -1), 1);
    CHECK_VALUE(dlab_md1_wait_tail(1, 0.25, 0), 0.25);
    CHECK_VALUE(dlab_md1_wait_tail(1, 1, 5), 1);
    CHECK_VALUE(dlab_md1_wait_cdf(1, 0.25, -1), 0);
    CHECK_VALUE(dlab_md1_wait_cdf(1, 0.25, 0), 0.75);
    CHECK_VALUE(dlab_md1_wait_cdf(1, 1, 5), 0);
    CHECK_VALUE(dlab_md1_wait_cdf(1, 0.25, INFINITY), 1);
    CHECK_VALUE(dlab_md1_wait_quantile(1, 0.25, 1), INFINITY);
    CHECK_VALUE(dlab_md1_state(2, 1, 0), 0);
    CHECK_VALUE(dlab_md1k_state(3, 1, 1, 0), 0.25);
    CHECK_VALUE(dlab_md1k_state(3, 1, 1, 1), 0.75);
    CHECK_VALUE(dlab_md1k_state(3, 1, 1, 2), 0);
    CHECK_VALUE(dlab_mg1_wait_square(2, 1, 1, 1), INFINITY);
    CHECK_VALUE(dlab_fluid_spike(3, 1, 2, 2).drain_time, INFINITY);
    CHECK_VALUE(dlab_fluid_spike(1, 1, 2, 2).drain_time, 0);
}

static void distributions_at_the_edges(void **unused)
{
    (void)unused;
    const dlab_law constant = { 2, 0 };
    const dlab_law erlang = { 2, 0.5 };
    const dlab_law exponential = { 2, 1 };
    CHECK_VALUE(dlab_law_pdf(exponential, -1), 0);
    CHECK_VALUE(dlab_law_pdf(exponential, 0), 0.5);
    CHECK_VALUE(dlab_law_pdf(erlang, 0), 0);
    CHECK_VALUE(dlab_law_pdf(erlang, INFINITY), 0);
    CHECK_VALUE(dlab_law_tail(exponential, -1), 1);
    CHECK_VALUE(dlab_law_quantile(erlang, 0), 0);
    CHECK_VALUE(dlab_law_quantile(erlang, 1), INFINITY);
    CHECK_VALUE(dlab_law_partial(erlang, 1, -1), 0);
    CHECK_VALUE(dlab_law_partial(constant, 2, 1.9), 0);
    CHECK_VALUE(dlab_law_partial(constant, 2, 2), 4);
    CHECK_VALUE(dlab_log_add_exp(1, 1), 1 + log(2));
    CHECK_VALUE(dlab_log_add_exp(0, 1000), 1000);
    CHECK_VALUE(dlab_log_add_exp(1000, 0), 1000);
    CHECK_VALUE(dlab_gamma_p(2, INFINITY), 1);
    CHECK_VALUE(dlab_gamma_q(2, INFINITY), 0);
    CHECK_VALUE(dlab_binomial_pmf(-1, 2, 0.5), 0);
    CHECK_VALUE(dlab_binomial_pmf(2, 2, 0.5), 0.25);
    CHECK_VALUE(dlab_binomial_pmf(3, 2, 0.5), 0);
    CHECK_VALUE(dlab_poisson_pmf(-1, 2), 0);
    CHECK_VALUE(dlab_poisson_log_pmf(-1, 2), -INFINITY);
    CHECK_VALUE(dlab_poisson_log_pmf(0, 2), -2);
    CHECK_VALUE(dlab_poisson_log_pmf(1, 0), -INFINITY);
    CHECK_VALUE(dlab_poisson_cdf(-1, 2), 0);
    CHECK_VALUE(dlab_poisson_tail(-1, 2), 1);
    CHECK_VALUE(dlab_poisson_tail(0, 2), 1 - exp(-2));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(domains_with_exponential_service), cmocka_unit_test(domains_with_other_service),
        cmocka_unit_test(domains_of_special_functions),     cmocka_unit_test(queues_at_the_edges),
        cmocka_unit_test(distributions_at_the_edges),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
