/* Each component in a system with faults and deadlines, under the sanitizers: threads change no bit, and a
 * run that is stopped half-way or refused memory ends cleanly. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "starve.h"

enum { REPS = 2, ALL_TABLES = 0x1ff };

static const char *const topologies[] = {
    "name=api, calls=a; name=a, model=consensus.raft",
    "name=api, calls=a; name=a, model=replication.leaderless_quorum_kv",
    "name=api, calls=a; name=a, model=caching.tier, calls=b; name=b, model=replication.leader_follower_store",
    "name=api, calls=a; name=a, model=messaging.partitioned_log(consumers=2), calls=b; name=b",
    "name=api, calls=a; name=a, model=messaging.outbox_relay, calls=b; name=b, "
    "model=messaging.queue(prefetch=10, visibility_timeout=30, max_deliveries=5, timeout=5, max_attempts=3), "
    "calls=c;"
    "name=c, model=messaging.idempotent_consumer, calls=d; name=d, error_probability=0.3",
    "name=api, calls=a, replicas=3, state_per=caller, breaker=time, breaker_scope=replica, throttle=google;"
    "name=a, model=caching.tier, calls=b, state_per=caller, bulkhead=gradient; name=b, state_per=caller",
    "name=api, calls=a, replicas=3, state_per=caller, reconnect_backoff=10ms, balancer=maglev;"
    "name=a, model=caching.tier, calls=b; name=b, replicas=2, reconnect_backoff=10ms, balancer=pick_first",
};
enum { SYSTEMS = sizeof topologies / sizeof *topologies };

typedef struct made {
    dlab_setup *setup;
    const void *params;
    dlab_sweep like;
} made;

static made system_of(int k, int jobs)
{
    char text[600];
    dlab_error err = { 0 };
    const dlab_catalogue catalogue = { .built_in = dlab_models };
    (void)snprintf(
        text, sizeof text,
        "services.graph(topology=(%s), jobs=%d, arrival_rate=100, keys=5, timeout=50ms, max_attempts=3, "
        "drain_time=1, "
        "check_history=true, deadline_propagation=cancel, component_tables=a.events, "
        "faults=(kind=crash, node=a, at=0.3s, lasts=0.2s; kind=crash, node=api, at=0.6s, lasts=0.1s))",
        topologies[k], jobs);
    made m = { .setup = dlab_setup_open(text, &catalogue, &err),
               .like = { .threads = 1, .wanted = ALL_TABLES } };
    if (m.setup == NULL) fail_msg("%s", err.text);
    m.params = dlab_setup_params(m.setup, &m.like.pool);
    return m;
}

static void threads_change_no_bit_and_a_run_can_stop_half_way(void **state)
{
    (void)state;
    for (int k = 0; k < SYSTEMS; k++) {
        made m = system_of(k, 300);
        int columns = 0;
        outcome one = run_rows(&m.like, &dlab_services_graph, m.params, 1, REPS);
        outcome two = run_rows(&(dlab_sweep){ .threads = 2, .pool = m.like.pool }, &dlab_services_graph,
                               m.params, 1, REPS);
        if (one.err.code || two.err.code) fail_msg("system %d: %s%s", k, one.err.text, two.err.text);
        double *a = all_columns(&one, &columns), *b = all_columns(&two, &columns);
        assert_memory_equal(a, b, REPS * (size_t)columns * sizeof *a);
        free(a);
        free(b);
        drop(&one);
        drop(&two);
        for (m.like.steps_max = 30; m.like.steps_max < 1500; m.like.steps_max *= 3) {
            outcome stopped = run_rows(&m.like, &dlab_services_graph, m.params, 1, 1);
            assert_int_equal(stopped.err.code, DLAB_ELIMIT);
            drop(&stopped);
        }
        dlab_setup_close(m.setup);
    }
}

static void each_allocation_fails_once(void **state)
{
    (void)state;
    for (int k = 0; k < SYSTEMS; k++) {
        const made m = system_of(k, 40);
        assert_int_equal(starve(m.like, &dlab_services_graph, m.params), DLAB_OK);
        if (starving.wrong)
            fail_msg("system %d mishandles the refusal of request %d", k, (int)starving.wrong);
        dlab_setup_close(m.setup);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(threads_change_no_bit_and_a_run_can_stop_half_way),
        cmocka_unit_test(each_allocation_fails_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
