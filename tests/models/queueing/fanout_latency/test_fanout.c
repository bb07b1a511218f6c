/* Copies on servers with queues, under the sanitizers: each way to cancel runs, each allocation fails once,
 * and a run can be stopped half-way. tests/models/queueing/fanout_latency/test_queueing_fanout_latency.py
 * checks the numbers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "walk.h"

#include <distlab/models/queueing.h>

static const dlab_model *model(void) { return dlab_model_find("queueing.fanout_latency", NULL); }

static dlab_queueing_fanout_latency_params busy(int32_t cancel, double delay)
{
    dlab_queueing_fanout_latency_params p;
    assert_int_equal(dlab_params_default(model(), &p, NULL), DLAB_OK);
    p.fanout = 7;
    p.jobs = 300;
    p.utilisation = 0.7;
    p.hedge_quantile = 0.5;
    p.hedge_budget = INFINITY;
    p.cancel = cancel;
    p.cancel_delay = delay;
    p.slow_replicas = 1;
    return p;
}

static void each_way_to_cancel_survives_missing_memory(void **state)
{
    (void)state;
    for (int32_t cancel = 0; cancel < 3; cancel++)
        for (int late = 0; late < 2; late++) {
            const dlab_queueing_fanout_latency_params p = busy(cancel, late ? 0.004 : 0);
            bool passed = false;
            for (uint64_t n = 1; n < 5000 && !passed; n += n < 60 ? 1 : 37) {
                outcome o =
                    run_rows(&(dlab_sweep){ .threads = 1, .fail_at = n, .wanted = 1 }, model(), &p, 1, 1);
                passed = o.err.code == DLAB_OK;
                if (!passed) assert_int_equal(o.err.code, DLAB_ENOMEM);
                drop(&o);
            }
            assert_true(passed);
        }
}

static void a_run_stops_where_its_budget_ends(void **state)
{
    (void)state;
    const dlab_queueing_fanout_latency_params p = busy(0, 0);
    outcome o = run_rows(&(dlab_sweep){ .threads = 1, .steps_max = 100 }, model(), &p, 1, 1);
    assert_int_equal(o.err.code, DLAB_ELIMIT);
    drop(&o);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_way_to_cancel_survives_missing_memory),
        cmocka_unit_test(a_run_stops_where_its_budget_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
