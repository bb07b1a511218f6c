/* Policies in C in every model that takes one, and in systems: on threads, with an error in the middle of a
 * run, and without memory. test_fuzz.c tries them at random parameters. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "random_policies.h"
#include "starve.h"

/* Each $ is a policy. */
#define CRASH "faults=(kind=crash, node=0, at=0.2s, lasts=0.2s)"
#define GUARDED \
    "retry=$, breaker=$, balancer=$, shed=$, bulkhead=$, limiter=$, replicas=3, error_probability=0.2, "
#define SYSTEM                                                                                           \
    "services.graph(jobs=80, arrival_rate=100, timeout=50ms, drain_time=1, faults=(kind=crash, node=a, " \
    "at=0.3s, lasts=0.2s), max_attempts=3, "
static const char *const cases[] = {
    "services.graph(jobs=100, arrival_rate=20, timeout=1s, " GUARDED
    "autoscaler=$, scale_period=1, metric_window=1, metric_delay=0, startup_time=0.5, " CRASH ")",
    SYSTEM GUARDED "state_per=caller, clients=3, breaker_scope=replica, hedge_after=10ms, topology=(name=a, "
                   "calls=b; name=b))",
    SYSTEM "keys=30, topology=(name=api, calls=a; name=a, model=caching.tier(policy=$, capacity=4), calls=b; "
           "name=b, retry=$))",
    SYSTEM "topology=(name=api, calls=a; name=a, model=messaging.partitioned_log(retry=$, "
           "produce_errors=0.3, consumers=2), calls=b; name=b, shed=$))",
    "observability.trace_pipeline(jobs=60, topology=(name=a, calls=b; name=b, " GUARDED "timeout=50ms))",
    "services.load_balancer(duration=0.6, warmup=0, balancer=$, retry=$, balancers=2, " CRASH ")",
    "services.rate_limiter(duration=1, warmup=0, limiter=$, coordination=gossip, nodes=3, " CRASH ")",
    "services.autoscaler(duration=300, autoscaler=$, min_replicas=2, max_replicas=100, " CRASH ")",
    "services.container_pod(jobs=100, retry=$, app_error_probability=0.4, hops=2, " CRASH ")",
    "queueing.station(jobs=100, shed=$, " CRASH ")",
    "queueing.station(jobs=100, arrival_rate=95, discipline=$, " CRASH ")",
    "queueing.network(method=simulation, duration=1, warmup=0, clients=8, think_time=10ms, discipline=$)",
    "caching.eviction(request_count=300, keys=50, capacity=5, policy=$)",
    "caching.tier(duration=1, warmup=0, read_rate=200, keys=50, capacity=5, policy=$, " CRASH ")",
    "messaging.queue(duration=2, retry=$, confirm_loss=0.4, producers=3, timeout=0.2)",
    "messaging.partitioned_log(duration=3, arrival_rate=30, retry=$, produce_errors=0.4, "
    "producer_crash_rate=2, consumers=2, autoscaler=$, scale_period=1)",
    "messaging.event_store(commands=100, retry=$, aggregates=1, command_rate=200, " CRASH ")",
    "messaging.outbox_relay(events=60, retry=$, pattern=database_first, broker_error=0.4, step_crash=0.1)",
    "transactions.engine(transaction_count=60, retry=$, keys=10, concurrency=6, isolation=snapshot)",
    "transactions.saga(sagas=40, retry=$, loss=0.25, timeout=1, crash_rate=0.2, step_failure=0.02)",
    "links.rpc_ambiguity(calls=60, retry=$, reply_loss=0.4, " CRASH ")",
    "batch.dag(jobs=2, tasks=20, retry=$, error_probability=0.2, crash_rate=0.05)",
};
enum { CASES = sizeof cases / sizeof *cases, REPS = 3 };

typedef struct made {
    dlab_setup *setup;
    const dlab_model *model;
    const void *params;
    dlab_sweep like;
    int policies;
} made;

/* Case k, in which one of the policies goes wrong at this call. */
static made case_of(int k, int failing, int call)
{
    char text[1000] = "", *to = text;
    dlab_error err = { 0 };
    made m = { .like = { .threads = 1, .policies = random_policies() } };
    for (const char *c = cases[k]; *c != '\0'; c++)
        if (*c == '$') to += snprintf(to, 32, "Random(fail_at=%d)", m.policies++ == failing ? call : 0);
        else *to++ = *c;
    m.setup = dlab_setup_open(text, &(dlab_catalogue){ .built_in = dlab_models }, &err);
    if (m.setup == NULL) fail_msg("%s: %s", text, err.text);
    m.model = dlab_setup_model(m.setup);
    m.params = dlab_setup_params(m.setup, &m.like.pool);
    m.like.wanted = 1u << dlab_model_output(m.model, "policy_counters", &err);
    return m;
}

static void every_model_with_a_policy_has_a_case(void **state)
{
    for (const dlab_model *const *model = dlab_models; *model != NULL; model++) {
        static dlab_layout params;
        bool decides = false, listed = false;
        assert_int_equal(dlab_layout_init(&params, (*model)->params, &(dlab_error){ 0 }), DLAB_OK);
        for (int i = 0; i < params.count; i++) decides |= params.fields[i].decision != NULL;
        for (int k = 0; k < CASES; k++) listed |= strstr(cases[k], (*model)->name) == cases[k];
        if (decides && !listed) fail_msg("%s has no case", (*model)->name);
    }
}

static void threads_change_no_result_and_no_counter(void **state)
{
    for (int k = 0; k < CASES; k++) {
        made m = case_of(k, 0, 0);
        int columns = 0;
        outcome one = run_rows(&m.like, m.model, m.params, 1, REPS);
        m.like.threads = REPS;
        outcome many = run_rows(&m.like, m.model, m.params, 1, REPS);
        if (one.err.code || many.err.code) fail_msg("%s: %s%s", cases[k], one.err.text, many.err.text);
        double *a = all_columns(&one, &columns), *b = all_columns(&many, &columns);
        assert_memory_equal(a, b, REPS * (size_t)columns * sizeof *a);
        const int table = __builtin_ctz(m.like.wanted);
        const dlab_buffer *x = &one.sweep.outputs[table].rows, *y = &many.sweep.outputs[table].rows;
        assert_true(x->count >= REPS && x->count == y->count);
        assert_memory_equal(x->rows, y->rows, x->count * x->row_size);
        free(a);
        free(b);
        drop(&one);
        drop(&many);
        dlab_setup_close(m.setup);
    }
}

/* Every policy gets two calls. A later one may never come. */
static void a_policy_that_goes_wrong_ends_the_run(void **state)
{
    for (int k = 0; k < CASES; k++)
        for (int failing = 0, policies = 1; failing < policies; failing++)
            for (int call = 1; call < 60; call += 1 + call / 4) {
                made m = case_of(k, failing, call);
                outcome o = run_rows(&m.like, m.model, m.params, 1, 1);
                const bool named = o.err.code == DLAB_EPOLICY && strstr(o.err.text, ": expected") != NULL;
                if (!named && (call <= 2 || o.err.code != DLAB_OK))
                    fail_msg("%s, policy %d, call %d: '%s'", cases[k], failing, call, o.err.text);
                policies = m.policies;
                drop(&o);
                dlab_setup_close(m.setup);
            }
}

static void each_allocation_fails_once(void **state)
{
    for (int k = 0; k < CASES; k++) {
        made m = case_of(k, 0, 0);
        if (starve(m.like, m.model, m.params) != DLAB_OK || starving.wrong)
            fail_msg("%s: request %d", cases[k], (int)(starving.wrong ? starving.wrong : starving.next));
        dlab_setup_close(m.setup);
    }
}

static double thirty(dlab_policy *policy, const void *inputs)
{
    (void)policy;
    (void)inputs;
    return 30;
}

static double rarely_more(dlab_policy *policy, const void *inputs)
{
    return thirty(policy, inputs) + (dlab_rng_unit(policy->rng) < 1e-9);
}

static void equal_runs_are_exact_unless_a_policy_drew(void **state)
{
    for (int draws = 0; draws < 2; draws++) {
        const dlab_policy_class fixed = { .abi = DLAB_ABI,
                                          .name = "Fixed",
                                          .decision = "autoscaler",
                                          .methods = { { "scale", draws ? rarely_more : thirty } } };
        const dlab_policy_class *const policies[] = { &fixed, NULL };
        dlab_study s = { .seed = 1, .reps = 3, .sweep = { .threads = 1, .policies = policies } };
        s.model = dlab_model_find("services.autoscaler", &s.err);
        if (dlab_study_set_all(&s, "duration=600, autoscaler=Fixed()") || dlab_study_run(&s))
            fail_msg("%s", s.err.text);
        const dlab_interval cost = dlab_study_interval(&s, 0, "cost");
        assert_int_equal(cost.low < cost.high, draws);
        dlab_study_close(&s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_allocation_fails_once),
        cmocka_unit_test(every_model_with_a_policy_has_a_case),
        cmocka_unit_test(threads_change_no_result_and_no_counter),
        cmocka_unit_test(a_policy_that_goes_wrong_ends_the_run),
        cmocka_unit_test(equal_runs_are_exact_unless_a_policy_drew),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
