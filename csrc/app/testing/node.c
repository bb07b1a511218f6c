/* See internal.h. One step of a node, and what its callbacks can do in it. */
#include "app/testing/internal.h"

#include <inttypes.h>
#include <math.h>
#include <stdarg.h>
#include <stdlib.h>

void dlab_tester_check_space(dlab_tester *t, size_t bytes)
{
    const dlab_outputs *out = t->out;
    if (out->count + 2 >= out->count_max || bytes > out->bytes_max - out->bytes_used)
        dlab_tester_refuse(t, "sends or sets more than %u things, or %u bytes, in one step",
                           out->count_max - 2, out->bytes_max);
}

/* --- Messages and timers */

uint32_t dlab_node_id(void) { return dlab_tester_of_node(__func__)->step.node; }

static bool holds_pointer(const node_memory *m, const unsigned char *body, size_t size)
{
    for (size_t at = 0; at + sizeof(uintptr_t) <= size; at += sizeof(uintptr_t)) {
        uintptr_t word;
        memcpy(&word, body + at, sizeof word);
        if (word - (uintptr_t)m < m->used) return true;
    }
    return false;
}

void dlab_node_send(uint32_t to, uint32_t kind, const void *body, size_t size)
{
    dlab_tester *t = dlab_tester_of_node(__func__);
    const uint32_t kinds = t->kinds != NULL ? t->kind_count : DLAB_TEST_KINDS_MAX;
    if (to >= t->test.nodes)
        dlab_tester_refuse(t, "sends to node %d, but nodes are 0 to %u", (int)to, t->test.nodes - 1);
    if (kind >= kinds)
        dlab_tester_refuse(t, "sends the kind %u, but .messages allows 0 to %u", kind, kinds - 1);
    if (size > t->test.message_max)
        dlab_tester_refuse(t, "sends %zu bytes, but .message_max = %zu", size, t->test.message_max);
    if (t->test.receive == NULL) dlab_tester_refuse(t, "sends a message, but the test has no .receive");
    dlab_tester_check_space(t, size);
    const dlab_message *m =
        dlab_send(t->out, to, kind, 0, t->searching ? 0 : t->sent++, body, (uint32_t)size);
    t->has_acted = true;
    t->sent_message = true;
    t->sent_pointer = t->sent_pointer || holds_pointer(t->node->memory, m->body, size);
    add_to_behaviour(t, (uint64_t)to << 32 | kind, size);
    if (size > 0) t->content = dlab_fingerprint_mix(t->content + dlab_fingerprint64(m->body, size));
    dlab_tester_tell_send(t, m);
}

void dlab_node_broadcast(uint32_t kind, const void *body, size_t size)
{
    const dlab_tester *t = dlab_tester_of_node(__func__);
    for (uint32_t to = 0; to < t->test.nodes; to++)
        if (to != t->step.node) dlab_node_send(to, kind, body, size);
}

void dlab_node_send_all(uint32_t kind, const void *body, size_t size)
{
    const dlab_tester *t = dlab_tester_of_node(__func__);
    for (uint32_t to = 0; to < t->test.nodes; to++) dlab_node_send(to, kind, body, size);
}

static void check_timer(dlab_tester *t, uint32_t timer)
{
    const uint32_t timers = t->timers != NULL ? t->timer_count : DLAB_TEST_TIMERS_MAX;
    if (timer >= timers)
        dlab_tester_refuse(t, "uses timer %u, but .timers allows 0 to %u", timer, timers - 1);
    dlab_tester_check_space(t, 0);
}

static void disarm_timer(node_memory *m, uint32_t timer)
{
    m->armed &= ~(1u << timer);
    m->due[timer] = 0;
}

void dlab_node_set_timer(uint32_t timer, int64_t least, int64_t most)
{
    dlab_tester *t = dlab_tester_of_node(__func__);
    check_timer(t, timer);
    if (least < 0 || most < least || most > INT64_MAX / 1024)
        dlab_tester_refuse(
            t, "sets a timer to %" PRId64 " .. %" PRId64 " ns; expected 0 <= least <= most <= 100 days",
            least, most);
    if (t->test.timer == NULL) dlab_tester_refuse(t, "sets a timer, but the test has no .timer");
    t->node->memory->armed |= 1u << timer;
    t->node->memory->due[timer] = t->clockless ? 0 : t->node->past->clock + least;
    add_to_behaviour(t, timer, (uint64_t)(least + most));
    dlab_set_timer(t->out, FIRST_TIMER + timer, least, most);
}

void dlab_node_cancel_timer(uint32_t timer)
{
    dlab_tester *t = dlab_tester_of_node(__func__);
    check_timer(t, timer);
    disarm_timer(t->node->memory, timer);
    dlab_cancel_timer(t->out, FIRST_TIMER + timer);
}

/* --- The clock and random numbers */

int64_t dlab_node_now(void)
{
    dlab_tester *t = dlab_tester_of_node(NULL);
    if (t == NULL) return 0;
    t->read_clock = true;
    return t->node->past->clock;
}

int64_t dlab_node_wall(void)
{
    dlab_tester *t = dlab_tester_of_node(NULL);
    if (t == NULL) return 0;
    if (t->wall_offset != 0 && !t->read_wall_clock)
        dlab_tester_tell(t, NULL, "reads its wall clock, which has jumped and is %.3f ms %s",
                         fabs((double)t->wall_offset) / DLAB_MS, t->wall_offset > 0 ? "ahead" : "behind");
    t->read_wall_clock = true;
    return dlab_node_now() + t->wall_offset;
}

/* A number depends on the node's clock and not on its earlier steps, so it stays when those are deleted. */
uint64_t dlab_node_random(void)
{
    dlab_tester *t = dlab_tester_of_node(__func__);
    node_past *past = t->node->past;
    const uint64_t place[] = { t->step.node, t->timeless ? 0 : (uint64_t)past->clock, past->draws++ };
    dlab_rng rng;
    dlab_rng_open(&rng, t->key, DLAB_PURPOSE_NODE, dlab_fingerprint56(0, place, sizeof place));
    t->drew_numbers = true;
    return dlab_rng_u64(&rng);
}

int dlab_node_rand(void)
{
    if (dlab_tester_of_node(NULL) == NULL) return rand();
    return (int)(dlab_node_random() % ((uint64_t)RAND_MAX + 1));
}

/* --- Clients */

static bool is_well_formed(const dlab_test_request *r)
{
    return has_valid_client_and_kind(r) && r->sequence > 0;
}

uint32_t dlab_node_apply(const dlab_test_request *r, uint32_t *registers)
{
    if (!is_well_formed(r) || r->key >= DLAB_TEST_KEYS_MAX)
        dlab_node_fail("it applies a request that no client has made");
    const uint32_t found = registers[r->key];
    if (r->kind == DLAB_TEST_WRITE || (r->kind == DLAB_TEST_CAS && found == r->expected))
        registers[r->key] = r->value;
    return found;
}

static uint32_t client_node(dlab_tester *t, const dlab_test_request *r)
{
    if (t->test.request == NULL || !is_well_formed(r))
        dlab_node_fail("it answers a request that no client has made");
    dlab_tester_check_space(t, sizeof *r);
    t->has_acted = true;
    return t->test.nodes + r->client;
}

void dlab_node_reply(const dlab_test_request *r, uint32_t value)
{
    dlab_tester *t = dlab_tester_of_node(__func__);
    const uint32_t client = client_node(t, r);
    char asked[TEXT_BYTES];
    if (r->kind == DLAB_TEST_WRITE) value = r->value;
    (void)dlab_send(t->out, client, KIND_REPLY, r->sequence, value, NULL, 0);
    add_to_behaviour(t, client, value);
    t->answered |= 1u << r->kind;
    if (!t->telling) return;
    dlab_tester_describe_request(r, asked, sizeof asked);
    if (r->kind == DLAB_TEST_WRITE)
        dlab_tester_tell(t, NULL, "answers client %u: %s is done", r->client, asked);
    else dlab_tester_tell(t, NULL, "answers client %u: %s finds %u", r->client, asked, value);
}

/* A search tries every node for each request, so it needs no redirection. In a run, a client that has been to
 * each node twice waits for its timeout, and does not race between nodes that have no leader. */
void dlab_node_redirect(const dlab_test_request *r, int node)
{
    dlab_tester *t = dlab_tester_of_node(__func__);
    const uint32_t client = client_node(t, r), me = t->step.node, nodes = t->test.nodes;
    const uint32_t to = (uint32_t)node < nodes && (uint32_t)node != me ? (uint32_t)node : (me + 1) % nodes;
    dlab_tester_tell(t, NULL, "redirects client %u to %u", r->client, to);
    if (!t->timeless && r->redirects < 2 * nodes)
        (void)dlab_send(t->out, client, KIND_REDIRECT, to, 0, r, sizeof *r);
}

/* --- Invariants and remarks */

void dlab_node_note(const char *format, ...)
{
    dlab_tester *t = dlab_tester_of_node(NULL);
    char text[TEXT_BYTES];
    va_list arguments;
    if (t == NULL || !t->telling) return;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    dlab_tester_tell(t, NULL, "notes: %s", text);
}

void dlab_node_show(const char *role)
{
    dlab_tester *t = dlab_tester_of_node(__func__);
    const uint32_t word = 1 + dlab_tester_word(t, role);
    if (t->node->memory->role != word) dlab_tester_tell(t, "state", "is %s", role);
    t->node->memory->role = word;
}

static void call_with_states(const dlab_tester *t, void (*check)(const void *const *states))
{
    const void *states[DLAB_TEST_NODES_MAX];
    for (uint32_t i = 0; i < t->test.nodes; i++) states[i] = t->nodes[i].up ? state_of(&t->nodes[i]) : NULL;
    check(states);
}

static void call_check(dlab_tester *t) { call_with_states(t, t->test.check); }
static void call_settled(dlab_tester *t) { call_with_states(t, t->test.settled); }

void dlab_tester_check(dlab_tester *t, bool settled)
{
    t->node = NULL;
    if (!has_ended(t) && (settled ? t->test.settled : t->test.check) != NULL)
        dlab_tester_call(t, settled ? call_settled : call_check);
}

/* --- Steps */

static void call_node(dlab_tester *t)
{
    const dlab_test *d = &t->test;
    const dlab_test_request request = t->step.request;
    void *state = state_of(t->node);
    dlab_tester_tell_step(t);
    switch (t->step.kind) {
    case STEP_START:
        if (d->start != NULL) d->start(state);
        break;
    case STEP_MESSAGE: d->receive(state, t->message.from, t->message.kind, t->body, t->message.length); break;
    case STEP_TIMER: d->timer(state, t->step.number); break;
    case STEP_REQUEST:
        t->asked |= 1u << request.kind;
        d->request(state, &request);
        break;
    case STEP_ABSENT:
    case STEP_CRASH: t->node->up = false; break;
    }
    dlab_tester_tear_after_step(t);
}

/* The clock never goes back, and shows at least the time of the timer that fires. */
static void move_clock(dlab_tester *t)
{
    node_past *past = t->node->past;
    int64_t now = t->timeless ? 0 : t->step.now;
    if (t->step.kind == STEP_TIMER) {
        if (t->node->memory->due[t->step.number] > now) now = t->node->memory->due[t->step.number];
        disarm_timer(t->node->memory, t->step.number);
    }
    if (now > past->clock) {
        past->clock = now;
        if (!t->timeless) past->draws = 0;
    }
    t->step.now = past->clock;
}

void dlab_tester_step(dlab_tester *t, const test_step *step, const dlab_message *message, dlab_outputs *out)
{
    test_node *n = &t->nodes[step->node];
    t->step = *step;
    t->node = n;
    t->out = out;
    t->has_acted = t->has_written = false;
    t->crash_points = 0;
    t->steps++;
    t->has_handled |= step->kind == STEP_MESSAGE || step->kind == STEP_TIMER || step->kind == STEP_REQUEST;
    if (step->kind == STEP_MESSAGE) {
        t->message = *message;
        if (message->length > 0) memcpy(t->body, message->body, message->length);
        memset(t->body + message->length, 0, 16);
    }
    n->up = true;
    move_clock(t);
    add_to_behaviour(t, (uint64_t)step->node << 8 | step->kind, (uint64_t)t->step.now);
    dlab_tester_call(t, call_node);
    dlab_tester_check_state(t, n);
    n->has_started = true;
    if (n->up) t->step.crash_point = 0;
    if (t->record != NULL) (void)dlab_rows_push(&t->record->steps, &t->memory, &t->err, t->step);
    if (!n->up) {
        t->crashes++;
        dlab_tester_clear_memory(t, n);
        dlab_tester_crash_disk(t, n, step->kind == STEP_CRASH ? step->number : CRASH_KEEPS_SYNCED);
    }
    if (!t->searching && t->steps >= t->opening) dlab_tester_check(t, false);
}
