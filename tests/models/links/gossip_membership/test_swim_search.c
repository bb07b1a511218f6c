/* The search of the membership service against its simulation: whatever a simulated event does to the nodes
 * and to the messages on their way, some action of the machine does too. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "walk.h"

#include "models/links/gossip_membership/swim_bench.h"

enum { CANDIDATES = 512, ACTIONS = 1024, CLAIM_MAX = (1 << SWIM_CLAIM_BITS) - 1 };

/* The states of the machine that fit everything that the simulation has shown so far. */
typedef struct candidates {
    swim_state at[CANDIDATES];
    uint32_t count;
} candidates;

/* The order of updates depends on the order in which the simulation has met disputes, so sums are
 * compared. */
static uint64_t weight(uint32_t member, dlab_claim claim, uint32_t sent)
{
    const uint32_t words[] = { member, claim, sent };
    return dlab_fingerprint56(0, words, sizeof words);
}

static bool same_order(const dlab_swim *s, const dlab_swim_node *n, const swim_member *m)
{
    if (m->stride == 0) return true; /* it is not chosen yet */
    return m->place == n->place &&
           (n->place == s->count - 1 || (m->start == n->start && m->stride == n->stride));
}

static bool same_node(const dlab_swim *s, uint32_t i, const swim_member *m)
{
    const dlab_swim_node *n = &s->nodes[i];
    uint64_t difference = 0;
    if (m->down || !s->running[i]) return m->down == !s->running[i];
    for (uint32_t k = 0; k < s->count; k++)
        if (k != i && m->view[k] != dlab_opinions_get(&s->views, i, k)) return false;
    for (uint32_t k = 0; k < n->updates_count; k++)
        difference += weight(n->update[k].member, n->update[k].claim, n->update[k].sent);
    for (uint32_t k = 0; k < m->updates_count; k++)
        difference -= weight(m->update[k].member, m->update[k].claim, m->update[k].sent);
    return difference == 0 && same_order(s, n, m) && m->incarnation == n->incarnation &&
           m->awareness == n->awareness && m->ticket == n->ticket && m->waiting == n->waiting &&
           (!n->waiting || m->target == n->target);
}

static bool same_message(const dlab_swim_message *message, uint32_t to, const swim_message *m)
{
    uint64_t difference = 0;
    for (uint32_t k = 0; k < message->count; k++)
        difference += weight(message->update[k].member, message->update[k].claim, 0);
    for (uint32_t k = 0; k < m->count; k++)
        difference -= weight(m->update[k].member_and_claim >> SWIM_CLAIM_BITS,
                             m->update[k].member_and_claim & CLAIM_MAX, 0);
    return difference == 0 && m->kind == message->kind && m->from == message->from && m->to == to &&
           (m->kind > DLAB_SWIM_MESSAGE_NACK ||
            (m->origin == message->origin && m->ticket == message->ticket));
}

static bool is_event(const dlab_event *e, const swim_message *m)
{
    if (e->kind == DLAB_SWIM_MESSAGE) return same_message(event_message(e), e->node, m);
    return e->kind == DLAB_SWIM_NACK && m->kind == SWIM_NACK_TIMER && m->to == e->node && m->origin == e->a &&
           m->ticket == e->b;
}

/* The pending events, from the queues of the agenda and from the scheduler; returns their number. */
static size_t pending(const dlab_swim *s, dlab_event *events, size_t most)
{
    size_t count = 0;
    for (uint32_t kind = 0; kind < AGENDA_QUEUES; kind++)
        for (uint32_t k = 0; k < dlab_delay_count(&s->agenda.queues[kind]) && count < most; k++)
            events[count++] = dlab_agenda_event(dlab_agenda_ahead(&s->agenda, kind, k));
    for (uint32_t k = 0; k < s->scheduler.slot_count && count < most; k++) {
        const dlab_slot *slot = &s->scheduler.slots[k];
        if (slot->word != 0) events[count++] = (dlab_event){ 0, slot->kind, slot->node, slot->a, slot->b };
    }
    assert_true(count < most);
    return count;
}

/* Keep the messages that are on their way in the simulation; it has lost the others. False: the state lacks
 * one that has updates or asks for something. */
static bool lose_alike(const dlab_swim *s, swim_state *state)
{
    uint64_t kept = 0;
    uint8_t count = 0;
    dlab_event events[256];
    const dlab_event *end = events + pending(s, events, sizeof events / sizeof *events);
    for (const dlab_event *e = events; e < end; e++) {
        uint32_t i = 0;
        while (i < state->flying && ((kept >> i & 1) != 0 || !is_event(e, &state->flight[i]))) i++;
        if (i < state->flying) kept |= UINT64_C(1) << i;
        if (i < state->flying || e->kind != DLAB_SWIM_MESSAGE) continue;
        const dlab_swim_message *message = event_message(e);
        if (message->count > 0 || message->kind == DLAB_SWIM_MESSAGE_PING ||
            message->kind == DLAB_SWIM_MESSAGE_ASK || message->kind == DLAB_SWIM_MESSAGE_QUESTION)
            return false;
    }
    for (uint32_t i = 0; i < state->flying; i++)
        if (kept >> i & 1) state->flight[count++] = state->flight[i];
    state->flying = count;
    return true;
}

/* The scope starts anew in every step. */
static void consider(const dlab_swim *s, swim_state state, candidates *next)
{
    for (uint32_t i = 0; i < s->count; i++)
        if (!same_node(s, i, &state.members[i])) return;
    if (!lose_alike(s, &state)) return;
    state.operations = state.timeouts = state.crashes = 0;
    for (uint32_t k = 0; k < next->count; k++)
        if (memcmp(&next->at[k], &state, swim_state_length(&state)) == 0) return;
    assert_true(next->count < CANDIDATES);
    next->at[next->count++] = state;
}

static void follow(const dlab_swim *s, const dlab_machine *m, const candidates *now, candidates *next)
{
    dlab_choice actions[ACTIONS];
    next->count = 0;
    for (uint32_t k = 0; k < now->count; k++) {
        const uint32_t n = m->actions(m, &now->at[k], actions);
        consider(s, now->at[k], next);
        for (uint32_t i = 0; i < n; i++) {
            swim_state after = now->at[k];
            if (m->step(m, &after, actions[i], NULL) == DLAB_OK) consider(s, after, next);
        }
    }
}

/* The number of events that the machine has followed; *deaths counts nodes that were declared dead. */
static uint32_t follow_a_run(const dlab_gossip_params *p, uint64_t key, int64_t *deaths)
{
    static candidates sets[2];
    const dlab_pool pool = { 0 };
    dlab_memory memory = { 0 };
    dlab_ctx ctx = { .key = key, .arena.memory = &memory, .pool = &pool, .poll_at = UINT64_MAX };
    dlab_swim_metrics metrics = { 0 };
    dlab_target target;
    dlab_swim s;
    uint32_t events = 0;
    assert_int_equal(dlab_histogram_open(&metrics.detection_time, &ctx.arena, &ctx.err), 0);
    assert_int_equal(dlab_histogram_open(&metrics.agreement_time, &ctx.arena, &ctx.err), 0);
    assert_int_equal(dlab_swim_open(&s, p, &metrics, 0, &ctx), 0);
    assert_int_equal(dlab_swim_target(p, &target, &ctx.arena, &ctx.err), 0);
    assert_true(target.machine.actions_max <= ACTIONS);
    *target.scope = (dlab_scope){ .operations = 2, .timeouts = 2, .crashes = 1, .in_flight = SWIM_FLIGHT };
    memset(&sets[0].at[0], 0, sizeof(swim_state));
    sets[0].count = 1;
    target.machine.init(&target.machine, &sets[0].at[0]);
    for (; dlab_swim_next(&s); events++) {
        follow(&s, &target.machine, &sets[events % 2], &sets[1 - events % 2]);
        if (sets[1 - events % 2].count == 0) fail_msg("key %d: no action fits event %u", (int)key, events);
    }
    assert_int_equal(ctx.err.code, 0);
    *deaths += metrics.false_positives;
    dlab_swim_close(&s);
    dlab_arena_free(&ctx.arena);
    return events;
}

static void the_machine_follows_every_simulated_run(void **state)
{
    uint32_t events = 0;
    int64_t deaths = 0;
    (void)state;
    for (uint32_t key = 0; key < 32; key++) {
        dlab_gossip_params p;
        dlab_error err = { 0 };
        assert_int_equal(dlab_params_default(dlab_model_find("links.gossip_membership", &err), &p, &err), 0);
        p.mode = (int32_t)(key % 4);
        p.lifeguard = key / 4 % 2;
        p.nodes = 3 + key / 8 % 2;
        p.probe_order = (int32_t)(key / 16);
        p.suspicion_mult = p.lifeguard ? 3 : 1;
        p.indirect_probes = 1;
        p.loss = 0.3;
        p.crashes = 0;
        p.churn = 0.1;
        p.restart = (dlab_distribution){ .kind = DLAB_DIST_CONSTANT, .p = { 3 } };
        p.sync_interval = p.rejoin_interval = 4;
        p.period = 1;
        p.rtt = 0.2;
        p.warmup = 0;
        p.duration = 12;
        events += follow_a_run(&p, key, &deaths);
    }
    print_message("%u events, %d live nodes declared dead\n", events, (int)deaths);
    assert_true(events > 5000 && deaths > 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(the_machine_follows_every_simulated_run) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
