/* Tracing under the sanitizers: the trees of simulated services, large sorts, and damaged headers.
 * tests/models/observability/trace_pipeline/test_observability_trace_pipeline.py checks the numbers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "walk.h"

#include "models/observability/trace_pipeline/trace_pipeline.h"

static const dlab_catalogue all = { .built_in = dlab_models };
static const char SHOP[] =
    "observability.trace_pipeline(jobs=60, arrival_rate=100, sample_rate=0.7, propagate=0.8, "
    "clock_skew=5ms, topology=(name=web, calls=cart|stock, call_order=parallel, timeout=1s, max_attempts=3; "
    "name=cart, calls=db, replicas=2, delay=1ms, timeout=1s, max_attempts=3; "
    "name=stock, error_probability=0.3, timeout=1s, max_attempts=3; "
    "name=db, workers=1, timeout=30ms, max_attempts=3))";

static outcome run_with(const dlab_setup *base, const char *changes, dlab_sweep like)
{
    dlab_error err = { 0 };
    dlab_setup *setup = dlab_setup_vary(base, changes, &err);
    assert_string_equal(err.text, "");
    like.threads = like.wanted = 1;
    const void *row = dlab_setup_params(setup, &like.pool);
    const outcome o = run_rows(&like, dlab_setup_model(setup), row, 1, 1);
    dlab_setup_close(setup);
    return o;
}

static void trees_of_services_are_stored_in_every_way(void **state)
{
    (void)state;
    static const char *const changes[] = {
        "sampling=independent, skew_adjustment=true, async_share=0.5, id_bits=8",
        "sampling=consistent, old_services=2, old_library=zero_id, restart_policy=always",
        "sampling=adaptive, adapt_interval=0.1, target_traces=50, export_queue=4, export_batch=2",
        "sampling=tail, collectors=3, collector_routing=host, buffer_traces=20, decision_wait=0.1",
        "faults+=(kind=crash, node=1, time=0.1), faults+=(kind=crash, node=0, time=0.4)",
        "load=closed, topology.cart.hedge_after=5ms",
        "sampling=tail, jobs=600", /* more spans than one merge sort gets */
    };
    dlab_setup *base = dlab_setup_open(SHOP, &all, NULL);
    assert_non_null(base);
    for (size_t k = 0; k < sizeof changes / sizeof changes[0]; k++) {
        outcome o = run_with(base, changes[k], (dlab_sweep){ 0 });
        assert_string_equal(o.err.text, "");
        const dlab_trace_pipeline_metrics *m = metrics_row(&o, 0);
        assert_true(m->kept_ratio.num > 0 && m->complete_ratio.num <= m->intact_ratio.num);
        assert_true(m->stored_bytes.num <= m->exported_bytes.num);
        drop(&o);
    }
    dlab_setup_close(base);
}

static void a_run_ends_cleanly_without_memory_or_steps(void **state)
{
    (void)state;
    dlab_setup *base = dlab_setup_open(SHOP, &all, NULL);
    for (int steps = 0; steps < 2; steps++) {
        int code = DLAB_EINVAL;
        uint64_t n = 0;
        while (code != DLAB_OK && ++n < 2000) {
            const dlab_sweep like = { .fail_at = steps ? 0 : n, .steps_max = steps ? 20 * n : 0 };
            outcome o = run_with(base, "sampling=tail, jobs=10, id_bits=32", like);
            if ((code = o.err.code) != DLAB_OK) assert_int_equal(code, steps ? DLAB_ELIMIT : DLAB_ENOMEM);
            drop(&o);
        }
        assert_true(code == DLAB_OK && n > 5);
    }
    dlab_setup_close(base);
}

/* A copy without a final zero, sometimes cut short, with up to two random bytes. */
static char *damaged(dlab_rng *rng, const char *text, size_t *size)
{
    if (dlab_rng_below(rng, 4) == 0) *size = 1 + dlab_rng_below(rng, *size);
    char *copy = memcpy(malloc(*size), text, *size);
    for (uint64_t k = dlab_rng_below(rng, 3); k > 0; k--)
        copy[dlab_rng_below(rng, *size)] =
            k == 1 ? "0f-,=@ \t"[dlab_rng_below(rng, 8)] : (char)dlab_rng_below(rng, 256);
    return copy;
}

static void what_is_accepted_of_damaged_headers_is_passed_on_unchanged(void **state)
{
    (void)state;
    static const char parent[] = "01-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01-x";
    static char list[DLAB_TRACESTATE_MAX + 1], once[DLAB_TRACESTATE_MAX + 1], twice[DLAB_TRACESTATE_MAX + 1];
    dlab_rng rng = { { 1, 2, 3, 4 } };
    int parents = 0, lists = 0;
    /* 32 entries that fill the largest header. */
    memset(list, 'v', sizeof list);
    for (int k = 0; k < 32; k++) {
        memcpy(list + 256 * k, (char[]){ (char)('a' + k / 8), '@', (char)('a' + k % 8), '=' }, 4);
        if (k > 0) list[256 * k - 1] = ',';
    }
    assert_int_equal(dlab_tracestate_forward(list, DLAB_TRACESTATE_MAX, once), 32);
    assert_int_equal(dlab_tracestate_forward(list, DLAB_TRACESTATE_MAX + 1, once), 0);
    for (int i = 0; i < 20000; i++) {
        size_t size = sizeof parent - 1;
        char *text = damaged(&rng, parent, &size), header[DLAB_TRACEPARENT_BYTES];
        dlab_traceparent context;
        if (dlab_traceparent_parse(text, size, &context)) {
            dlab_traceparent_format(&context, header);
            assert_memory_equal(header + 2, text + 2, sizeof header - 2);
            parents++;
        }
        free(text);
        size = i % 50 == 0 ? DLAB_TRACESTATE_MAX : 20;
        text = damaged(&rng, i % 50 == 0 ? list : "a=1, b@c=x y,,dd=2 \t", &size);
        const int entries = dlab_tracestate_forward(text, size, once);
        assert_int_equal(dlab_tracestate_forward(once, strlen(once), twice), entries);
        assert_string_equal(once, twice);
        lists += entries > 0;
        free(text);
    }
    assert_in_range(parents, 2000, 18000);
    assert_in_range(lists, 2000, 18000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(trees_of_services_are_stored_in_every_way),
        cmocka_unit_test(a_run_ends_cleanly_without_memory_or_steps),
        cmocka_unit_test(what_is_accepted_of_damaged_headers_is_passed_on_unchanged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
