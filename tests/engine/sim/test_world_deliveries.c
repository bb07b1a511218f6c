/* The world's fast paths for messages, each against the general path: the queue of deliveries against the
 * scheduler, a constant delay against a link that draws, and bodies of every length. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "stage.h"

enum { NODES = 6, MS = 1000000, BODY_MAX = 300, BURST = 100 };

typedef struct crowd {
    uint64_t hash; /* of all inputs of all nodes */
    uint32_t tokens, longest;
} crowd;

/* A body is a run of bytes that begins with the low byte of `a`. Every third is sent from the node's
 * state. */
static void send_token(uint32_t to, unsigned char *state, dlab_rng *rng, dlab_outputs *out)
{
    const uint32_t a = (uint32_t)dlab_rng_u64(rng), length = (uint32_t)dlab_rng_below(rng, BODY_MAX + 1);
    unsigned char body[BODY_MAX];
    for (uint32_t k = 0; k < length; k++) body[k] = (unsigned char)(a + k);
    dlab_message *m = dlab_send(out, to, 0, a, 0, body, length);
    if (a % 3 == 0 && out->count == 1) m->body = memcpy(state + BODY_MAX - length, body, length);
}

/* Nodes pass tokens on. A timer and a request fall on the same whole milliseconds as the messages. */
static void pass_on(const dlab_core *core, uint32_t i, void *state, const dlab_input *in, dlab_outputs *out)
{
    crowd *c = *(crowd *const *)core->config;
    const dlab_message *m = in->message;
    const uint64_t said[] = { i, in->kind, in->ticket, (uint64_t)in->now, m != NULL ? m->id : 0 };
    c->hash = dlab_fingerprint56(c->hash, said, sizeof said);
    if (in->kind == DLAB_ON_MESSAGE) {
        const unsigned char *body = m->body;
        uint32_t wrong = 0;
        for (uint32_t k = 0; k < m->length; k++) wrong += body[k] != (unsigned char)(m->a + k);
        assert_int_equal(wrong, m->corrupt && m->length > 0);
        c->longest = m->length > c->longest ? m->length : c->longest;
    } else if (in->kind != DLAB_ON_REQUEST) {
        dlab_set_timer(out, 0, MS, MS);
    }
    const uint32_t count = in->kind == DLAB_ON_START ? c->tokens : in->kind == DLAB_ON_MESSAGE;
    for (uint32_t k = 0; k < count; k++)
        send_token((uint32_t)dlab_rng_below(in->rng, NODES), state, in->rng, out);
}

static void set_crowd(stage *s, crowd *const *c, const char *delay, uint64_t key)
{
    const dlab_core core = { .name = "pass on",
                             .config = c,
                             .nodes = NODES,
                             .timers = 1,
                             .state_bytes = BODY_MAX,
                             .outputs_max = BURST + 1,
                             .bytes_max = BURST * BODY_MAX,
                             .body_max = BODY_MAX,
                             .step = pass_on };
    set_stage(s, core, delay, key);
    s->setup.trace_table = -1;
}

/* Run for 30 ms, with a request that is due at once after each; returns a hash of all that happened. */
static uint64_t finish(stage *s, crowd *c)
{
    for (uint32_t ms = 1; ms <= 30; ms++) {
        assert_int_equal(dlab_world_run(&s->world, (int64_t)ms * MS - ms % 2, false), DLAB_OK);
        assert_int_equal(dlab_world_request(&s->world, ms % NODES, dlab_world_now(&s->world), ms, 0, 0, 0),
                         DLAB_OK);
    }
    const uint64_t end[] = { s->world.scheduler.fingerprint, s->world.scheduler.sequence,
                             s->world.net.bytes };
    conserves(s);
    close_stage(s);
    return dlab_fingerprint56(c->hash, end, sizeof end);
}

static uint64_t live(const char *delay, const char *far, uint32_t tokens, bool parks)
{
    crowd c = { .tokens = tokens }, *const config = &c;
    stage s;
    set_crowd(&s, &config, delay, tokens);
    s.setup.parks_timers = parks;
    s.network.corrupt = tokens % 2 == 0 ? 0.05 : 0;
    s.network.checksum = false;
    open_stage(&s);
    const dlab_distribution distance = distribution_from(far);
    uint32_t law;
    assert_int_equal(dlab_net_add_delay(&s.world.net, &distance, &law), DLAB_OK);
    for (uint32_t i = 0; i < NODES; i++) dlab_net_link(&s.world.net, 0, i)->law = law;
    assert_int_equal(s.world.deliveries.tail > s.world.deliveries.head, parks);
    const uint64_t hash = finish(&s, &c);
    assert_true(c.longest > 200);
    return hash;
}

/* From 6 messages in flight to 600, which is more than the queue holds. */
static void the_queue_changes_no_event(void **state)
{
    static const char *const delays[][2] = { { "1ms", "1ms" },
                                             { "1ms", "9ms" },
                                             { "3ms", "0ms" },
                                             { "exponential(1ms)", "5ms" },
                                             { "1ms", "exponential(4ms)" } };
    static const uint32_t tokens[] = { 1, 2, 5, 12, 35, BURST };
    (void)state;
    for (size_t d = 0; d < sizeof delays / sizeof *delays; d++)
        for (size_t t = 0; t < sizeof tokens / sizeof *tokens; t++) {
            assert_int_equal(live(delays[d][0], delays[d][1], tokens[t], true),
                             live(delays[d][0], delays[d][1], tokens[t], false));
        }
}

/* After a slowdown by the factor 1, links open their streams and draw ahead. A loss that begins later must
 * hit the same messages. */
static void a_constant_delay_needs_no_stream(void **state)
{
    (void)state;
    for (int32_t ordering = 0; ordering < 2; ordering++) {
        uint64_t hashes[2];
        for (int draws = 0; draws < 2; draws++) {
            crowd c = { .tokens = 20 }, *const config = &c;
            stage s;
            set_crowd(&s, &config, "1ms", 1);
            s.network.ordering = ordering;
            open_stage(&s);
            if (draws) assert_int_equal(dlab_net_slow(&s.world.net, 0, 1, 1), DLAB_OK);
            run_to(&s, 0.02);
            assert_int_equal(s.world.net.ahead_count > 0, draws);
            assert_int_equal(dlab_net_degrade(&s.world.net, 0, 1, 0.5), DLAB_OK);
            run_to(&s, 0.03);
            assert_true(s.world.net.lost > 0);
            hashes[draws] = finish(&s, &c);
        }
        assert_int_equal(hashes[0], hashes[1]);
    }
}

static int count_check(const dlab_core *core, const dlab_view *view)
{
    (void)core;
    ++*(uint64_t *)view->ghost;
    return -1;
}

static void a_check_runs_only_while_its_word_is_set(void **state)
{
    crowd c = { .tokens = 1 }, *const config = &c;
    uint32_t wanted = 0;
    stage s;
    (void)state;
    set_crowd(&s, &config, "1ms", 1);
    s.core.check = count_check;
    s.core.ghost_bytes = sizeof(uint64_t);
    open_stage(&s);
    const uint64_t *checks = (const void *)s.world.ghost;
    run_to(&s, 0.01);
    const uint64_t before = s.world.events;
    assert_true(before > 0 && *checks == before);
    s.world.check_when = &wanted;
    run_to(&s, 0.02);
    const uint64_t skipped = s.world.events - before;
    assert_true(skipped > 0 && *checks == before);
    wanted = 1;
    run_to(&s, 0.03);
    assert_int_equal(*checks, s.world.events - skipped);
    close_stage(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_queue_changes_no_event),
        cmocka_unit_test(a_constant_delay_needs_no_stream),
        cmocka_unit_test(a_check_runs_only_while_its_word_is_set),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
