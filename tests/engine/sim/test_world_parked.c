/* A world that parks timers and that has no trace, against a traced one whose timers all lie in the
 * scheduler: the same inputs in the same order. Times are whole milliseconds, so that most events tie. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "stage.h"

enum { NODES = 5, TIMERS = 3, MS = 1000000, RING = 64 };

/* The configuration points to a hash of all inputs of all nodes. */
static void fidget(const dlab_core *core, uint32_t i, void *state, const dlab_input *in, dlab_outputs *out)
{
    uint64_t *hash = *(uint64_t *const *)core->config;
    const uint64_t said[] = { i,
                              in->kind,
                              in->timer,
                              in->ticket,
                              (uint64_t)in->now,
                              (uint64_t)in->wall,
                              in->message != NULL ? in->message->id : 0 };
    (void)state;
    *hash = dlab_fingerprint56(*hash, said, sizeof said);
    if (in->kind == DLAB_ON_START || (in->kind == DLAB_ON_TIMER && in->timer == 0)) {
        dlab_set_timer(out, 0, 2 * MS, 2 * MS);
        dlab_send(out, (uint32_t)dlab_rng_below(in->rng, NODES), 0, 0, 0, NULL, 0);
        return;
    }
    const uint32_t timer = 1 + (uint32_t)dlab_rng_below(in->rng, TIMERS - 1);
    const uint64_t ticket = dlab_rng_below(in->rng, 2) * dlab_rng_below(in->rng, 20);
    const int64_t after = MS * (int64_t)dlab_rng_below(in->rng, UINT64_C(2) << dlab_rng_below(in->rng, 9));
    if (dlab_rng_below(in->rng, 5) == 0) dlab_cancel_timer_for(out, timer, ticket);
    else dlab_set_timer_for(out, timer, ticket, after, after);
}

static dlab_core fidgets(uint64_t *const *hash)
{
    return (dlab_core){ .name = "fidget",
                        .config = hash,
                        .nodes = NODES,
                        .timers = TIMERS,
                        .state_bytes = 8,
                        .outputs_max = 2,
                        .step = fidget };
}

static int inject(void *arg, dlab_world *w, const dlab_event *e)
{
    (void)arg;
    switch (e->a) {
    case 0: return dlab_world_pause(w, e->node);
    case 1: return dlab_world_wake(w, e->node);
    case 2: return dlab_world_crash(w, e->node, DLAB_KEEP_SYNCED);
    case 3: return dlab_world_restart(w, e->node);
    default: return dlab_world_drift(w, e->node, e->a == 4 ? 50000 : 0);
    }
}

typedef struct outcome {
    uint64_t inputs, fingerprint, steps, sequence;
    uint32_t parked, busy;
    size_t peak;
} outcome;

static outcome live(uint64_t key, bool parks, size_t budget)
{
    uint64_t hash = 0, *const config = &hash;
    stage s;
    dlab_rng rng;
    set_stage(&s, fidgets(&config), key % 4 == 0 ? "exponential(3ms)" : "3ms", key);
    s.setup.trace_table = parks ? -1 : 0;
    s.setup.on_event = inject;
    s.setup.parks_timers = parks;
    s.memory.budget = budget;
    open_stage(&s);
    dlab_rng_open(&rng, key, DLAB_PURPOSE_FAULT, 0);
    for (int k = 0; k < 6; k++) {
        const uint64_t kind = 2 * dlab_rng_below(&rng, 2 + key % 2);
        const uint32_t i = (uint32_t)dlab_rng_below(&rng, NODES);
        const int64_t at = MS * (int64_t)dlab_rng_below(&rng, 700);
        assert_int_equal(dlab_world_at(&s.world, at, DLAB_EVENT_MODEL, i, kind, 0), DLAB_OK);
        assert_int_equal(dlab_world_at(&s.world, at + 40 * MS, DLAB_EVENT_MODEL, i, kind + 1, 0), DLAB_OK);
    }
    for (int64_t until = 0; until < 800 * MS; until += MS * (int64_t)dlab_rng_below(&rng, 50)) {
        int taken;
        do {
            if (parks && key % 3 == 0) s.world.soon = 1; /* nearly all are parked */
        } while ((taken = dlab_world_step(&s.world, until)) == 1);
        assert_int_equal(taken, 0);
        hash = dlab_fingerprint56(hash, &s.world.events, sizeof s.world.events);
    }
    const outcome o = { hash,
                        s.world.scheduler.fingerprint,
                        s.ctx.steps,
                        s.world.scheduler.sequence,
                        s.world.parked_count,
                        s.world.net.ahead_count,
                        s.memory.peak };
    close_stage(&s);
    return o;
}

static void parking_changes_no_event(void **state)
{
    (void)state;
    for (uint64_t key = 0; key < 60; key++) {
        const outcome parked = live(key, true, 0), scheduled = live(key, false, 0);
        assert_true(parked.parked > 3 && scheduled.parked == 0);
        assert_int_equal(parked.inputs, scheduled.inputs);
        assert_int_equal(parked.fingerprint, scheduled.fingerprint);
        assert_int_equal(parked.steps, scheduled.steps);
        assert_int_equal(parked.sequence, scheduled.sequence);
    }
}

/* With little memory nothing is parked or drawn ahead, so the run fits into just what it needs. */
static void a_tight_budget_changes_no_event(void **state)
{
    (void)state;
    for (uint64_t key = 0; key < 8; key++) {
        const outcome roomy = live(key, true, 0), modest = live(key, true, 2 * roomy.peak);
        const outcome tight = live(key, true, modest.peak);
        assert_true(roomy.parked > 0 && modest.parked == 0 && modest.busy == 0);
        assert_int_equal(roomy.busy > 0, key % 4 == 0); /* a constant delay is never drawn */
        assert_int_equal(tight.inputs, roomy.inputs);
        assert_int_equal(tight.fingerprint, roomy.fingerprint);
    }
}

/* A model that has not asked for parking finds all that is pending in the scheduler. */
static void the_scheduler_knows_what_comes_next(void **state)
{
    uint64_t hash = 0, *const config = &hash;
    stage s;
    (void)state;
    set_stage(&s, fidgets(&config), "3ms", 1);
    open_stage(&s);
    for (int k = 0; k < 20000; k++) {
        const int64_t next = dlab_peek(&s.world.scheduler);
        assert_int_equal(dlab_world_step(&s.world, INT64_MAX), 1);
        assert_int_equal(dlab_world_now(&s.world), next);
    }
    assert_int_equal(s.world.parked_count, 0);
    close_stage(&s);
}

static int begin_trace(void *ring, dlab_world *w, const dlab_event *e)
{
    (void)e;
    w->trace.ring = ring;
    w->trace.capacity = RING;
    return DLAB_OK;
}

/* A run has a loop of its own, which a hook that begins to trace makes it leave. */
static void a_run_takes_the_same_steps(void **state)
{
    (void)state;
    for (uint64_t key = 0; key < 20; key++) {
        uint64_t hashes[2] = { 0, 0 }, written[2];
        for (int runs = 0; runs < 2; runs++) {
            uint64_t *const config = &hashes[runs];
            dlab_record ring[RING];
            stage s;
            set_stage(&s, fidgets(&config), "exponential(3ms)", key);
            s.setup.trace_table = -1;
            s.setup.parks_timers = true;
            s.setup.on_event = begin_trace;
            s.setup.arg = ring;
            open_stage(&s);
            assert_int_equal(dlab_world_at(&s.world, 100 * MS, DLAB_EVENT_MODEL, 0, 0, 0), DLAB_OK);
            if (runs) assert_int_equal(dlab_world_run(&s.world, 200 * MS, true), DLAB_OK);
            else
                while (dlab_world_step(&s.world, 200 * MS) == 1) continue;
            written[runs] = s.world.trace.written;
            close_stage(&s);
        }
        assert_int_equal(hashes[1], hashes[0]);
        assert_int_equal(written[1], written[0]);
        assert_true(written[0] > 500);
    }
}

static void sleep_long(const dlab_core *core, uint32_t i, void *state, const dlab_input *in,
                       dlab_outputs *out)
{
    (void)core;
    (void)i;
    (void)state;
    if (in->kind == DLAB_ON_START) dlab_set_timer(out, 0, INT64_MAX, INT64_MAX);
}

static void a_timer_at_the_end_of_time_fires(void **state)
{
    const dlab_core core = {
        .name = "sleeper", .nodes = 1, .timers = 1, .state_bytes = 8, .outputs_max = 1, .step = sleep_long
    };
    stage s;
    (void)state;
    set_stage(&s, core, "1ms", 1);
    s.setup.parks_timers = true;
    open_stage(&s);
    assert_int_equal(dlab_world_step(&s.world, DLAB_TIME_MAX - 1), 0);
    assert_int_equal(dlab_world_step(&s.world, INT64_MAX), 1);
    assert_int_equal(dlab_world_now(&s.world), DLAB_TIME_MAX);
    assert_int_equal(dlab_world_step(&s.world, INT64_MAX), 0);
    close_stage(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(parking_changes_no_event),
        cmocka_unit_test(a_tight_budget_changes_no_event),
        cmocka_unit_test(the_scheduler_knows_what_comes_next),
        cmocka_unit_test(a_run_takes_the_same_steps),
        cmocka_unit_test(a_timer_at_the_end_of_time_fires),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
