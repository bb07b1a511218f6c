/* AddressSanitizer sees the free slots of the scheduler and the world, and the gaps between messages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "engine/sim/world_internal.h"
#include "poisoned.h"
#include "stage.h"

enum { MESSAGES = 100, MS = 1000000 }; /* so many messages make the world's arrays grow */

static void a_copy_of_a_scheduler_has_the_same_free_slots_and_chunks(void **state)
{
    (void)state;
    dlab_memory memory = { 0 };
    dlab_error err = { 0 };
    dlab_scheduler schedulers[2];
    dlab_event event;
    for (int i = 0; i < 2; i++) assert_int_equal(dlab_scheduler_open(&schedulers[i], &memory, &err), DLAB_OK);
    for (int k = 0; k < 1000; k++) (void)dlab_schedule(&schedulers[0], &(dlab_event){ .time = k }, 0);
    for (int k = 0; k < 500; k++) assert_true(dlab_next(&schedulers[0], INT64_MAX, &event));
    assert_int_equal(dlab_scheduler_copy(&schedulers[1], &schedulers[0]), DLAB_OK);
    for (dlab_scheduler *s = schedulers; s < schedulers + 2; s++) {
        assert_int_equal(s->slots[s->free_slot].word, 0);
        assert_poisoned(&s->slots[s->free_slot].b, sizeof(uint64_t));
        assert_int_not_equal(s->far.free_chunk, UINT32_MAX);
        assert_poisoned(s->far.chunks[s->far.free_chunk].entries, sizeof s->far.chunks->entries);
        assert_true(dlab_next(s, INT64_MAX, &event));
        assert_int_equal(event.time, 500);
        dlab_scheduler_close(s);
    }
}

/* Node 0 sends messages of the greatest length.
 * Node 1 sets a timer, and cancels it when a message arrives. */
static void send_or_cancel(const dlab_core *core, uint32_t node, void *state, const dlab_input *in,
                           dlab_outputs *out)
{
    static const char body[1024];
    (void)state;
    if (node == 0) {
        for (int k = 0; k < MESSAGES; k++) dlab_send(out, 1, 0, 0, 0, body, core->body_max);
    } else if (in->kind == DLAB_ON_START) {
        dlab_set_timer_for(out, 0, 1, 1000 * MS, 1000 * MS);
    } else {
        dlab_cancel_timer_for(out, 0, 1);
    }
}

static void check_world_with_bodies_of(uint32_t length)
{
    const dlab_core core = { .name = "sender",
                             .nodes = 2,
                             .timers = 1,
                             .state_bytes = 8,
                             .outputs_max = MESSAGES,
                             .bytes_max = MESSAGES * length,
                             .body_max = length,
                             .step = send_or_cancel };
    stage s;
    dlab_world *w = &s.world;
    set_stage(&s, core, "2ms", 1);
    s.setup.trace_table = -1;
    s.setup.parks_timers = true;
    open_stage(&s);

    /* The messages wait in the inbox of a paused node. */
    run_to(&s, 0.001);
    assert_int_equal(dlab_world_pause(w, 1), DLAB_OK);
    run_to(&s, 0.003);
    assert_int_equal(w->inbox_count, MESSAGES);
    const unsigned char *bodies[MESSAGES];
    for (uint32_t k = 0; k < MESSAGES; k++) {
        bodies[k] = dlab_world_body(w, dlab_world_flight(w, k));
        assert_accessible(bodies[k], length);
        assert_poisoned(bodies[k] + length, length);
    }
    const dlab_handle *alarm = dlab_world_alarm_handle(w, &w->parked[0].event);
    assert_int_not_equal(alarm->word, 0);

    assert_int_equal(dlab_world_wake(w, 1), DLAB_OK);
    run_to(&s, 0.004);
    for (uint32_t k = 0; k < MESSAGES; k++) {
        assert_false(dlab_world_flight(w, k)->used);
        assert_poisoned(&dlab_world_flight(w, k)->message, sizeof(dlab_message));
        assert_poisoned(bodies[k], length);
    }
    assert_poisoned(w->inbox, MESSAGES * sizeof *w->inbox);
    assert_poisoned(&w->parked[0].sequence, sizeof(uint64_t));
    assert_poisoned(alarm, sizeof *alarm);
    close_stage(&s);
}

static void messages_have_gaps_and_the_free_slots_of_a_world_are_poisoned(void **state)
{
    (void)state;
    check_world_with_bodies_of(DLAB_BODY_BLOCK);
    check_world_with_bodies_of(2 * DLAB_SHORT_BODY_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_copy_of_a_scheduler_has_the_same_free_slots_and_chunks),
        cmocka_unit_test(messages_have_gaps_and_the_free_slots_of_a_world_are_poisoned),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
