/* Producers and consumers that share a buffer, as in a Java monitor with wait and notify (Charpentier's
 * example; lemmy/BlockingQueue states it in TLA+). A thread that finds the buffer full, or empty, waits; one
 * that puts or takes an item wakes one thread. If all wait in one set, the wrong one may wake: a producer
 * wakes a producer, which finds the buffer full again. Then all threads can end up waiting, unless 2 *
 * capacity >= producers + consumers.
 *
 * Only the number of items in the buffer matters. */
#include "models/lab/schedule_explorer/specs/machines.h"

#include <stdio.h>
#include <string.h>

#include "engine/containers/text.h"

typedef struct state {
    uint8_t used;    /* places of the buffer */
    uint8_t waiting; /* a bit for each thread; producers come first */
} state;

enum { PUT = DLAB_CHOICE_PRIVATE, GET, WAIT };

static const dlab_bounded_buffer *config_of(const dlab_machine *m) { return m->config; }

static void init(const dlab_machine *m, void *s)
{
    (void)m;
    (void)s;
}

/* An action of a thread. `wakes` is 1 + the thread that it wakes, or 0. */
static dlab_choice name(unsigned kind, uint32_t thread, uint32_t wakes)
{
    return dlab_choice_of(kind, thread | wakes << 8);
}
static uint32_t thread_of(dlab_choice action) { return (uint32_t)(action & 255u); }
static uint32_t wakes_of(dlab_choice action) { return (uint32_t)(action >> 8 & 255u); }

static uint32_t actions(const dlab_machine *m, const void *state_, dlab_choice *out)
{
    const dlab_bounded_buffer *c = config_of(m);
    const state *s = state_;
    const unsigned producers = (1u << c->producers) - 1;
    uint32_t n = 0;
    for (uint32_t i = 0; i < c->producers + c->consumers; i++) {
        const bool produces = i < c->producers;
        unsigned others = s->waiting;
        if ((s->waiting >> i & 1) != 0) continue;
        if (s->used == (produces ? c->capacity : 0)) {
            out[n++] = name(WAIT, i, 0);
            continue;
        }
        if (c->bug != DLAB_BOUNDED_BUFFER_BUG_SINGLE_NOTIFY) others &= produces ? ~producers : producers;
        if (c->wake_all || others == 0) out[n++] = name(produces ? PUT : GET, i, 0);
        else
            for (uint32_t j = 0; others >> j != 0; j++)
                if ((others >> j & 1) != 0) out[n++] = name(produces ? PUT : GET, i, j + 1);
    }
    return n;
}

static int step(const dlab_machine *m, void *state_, dlab_choice action, dlab_chooser *chooser)
{
    const unsigned kind = dlab_choice_kind(action);
    state *s = state_;
    (void)chooser;
    if (kind == WAIT) {
        s->waiting = (uint8_t)(s->waiting | 1u << thread_of(action));
        return DLAB_OK;
    }
    s->used = (uint8_t)(kind == PUT ? s->used + 1 : s->used - 1);
    if (config_of(m)->wake_all) s->waiting = 0;
    else if (wakes_of(action) != 0) s->waiting = (uint8_t)(s->waiting & ~(1u << (wakes_of(action) - 1)));
    return DLAB_OK;
}

static bool may_end(const dlab_machine *m, const void *state_)
{
    (void)m;
    (void)state_;
    return false;
}

/* It only matters how many producers wait, and how many consumers. */
static size_t canonical(const dlab_machine *m, const void *state_, void *out)
{
    const uint32_t producers = config_of(m)->producers;
    state s = *(const state *)state_;
    const int first = __builtin_popcount(s.waiting & ((1u << producers) - 1));
    const int second = __builtin_popcount((unsigned)s.waiting >> producers);
    s.waiting = (uint8_t)(((1u << first) - 1) | ((1u << second) - 1) << producers);
    memcpy(out, &s, sizeof s);
    return sizeof s;
}

static void describe(const dlab_machine *m, dlab_choice action, char *text, size_t size)
{
    static const char *const does[] = { "puts", "takes", "waits" };
    const uint32_t producers = config_of(m)->producers, i = thread_of(action), wakes = wakes_of(action);
    const uint32_t j = wakes - 1;
    dlab_appender to = dlab_appender_of(text, size);
    dlab_append(&to, "%s %u %s", i < producers ? "producer" : "consumer", i < producers ? i : i - producers,
                does[dlab_choice_kind(action) - DLAB_CHOICE_PRIVATE]);
    if (wakes != 0)
        dlab_append(&to, " and wakes %s %u", j < producers ? "producer" : "consumer",
                    j < producers ? j : j - producers);
}

static uint32_t actor(const dlab_machine *m, dlab_choice action)
{
    (void)m;
    return thread_of(action);
}

/* Only the waits of different threads commute. Puts and gets all touch the buffer. */
static bool independent(const dlab_machine *m, dlab_choice a, dlab_choice b)
{
    (void)m;
    return dlab_choice_kind(a) == WAIT && dlab_choice_kind(b) == WAIT && thread_of(a) != thread_of(b);
}

static int valid(const dlab_machine *m, dlab_error *err)
{
    const dlab_bounded_buffer *c = config_of(m);
    if (dlab_machine_within(m, "producers", c->producers, 1, DLAB_BUFFER_THREADS_MAX - 1, err) ||
        dlab_machine_within(m, "consumers", c->consumers, 1, DLAB_BUFFER_THREADS_MAX - c->producers, err))
        return DLAB_ERANGE;
    return dlab_machine_within(m, "capacity", c->capacity, 1, DLAB_BUFFER_CAPACITY_MAX, err);
}

dlab_machine dlab_bounded_buffer_machine(const dlab_bounded_buffer *config)
{
    return (dlab_machine){ .name = "bounded_buffer",
                           .config = config,
                           .size = sizeof(state),
                           .actions_max = DLAB_BUFFER_THREADS_MAX * DLAB_BUFFER_THREADS_MAX,
                           .processes = config->producers + config->consumers,
                           .valid = valid,
                           .init = init,
                           .actions = actions,
                           .step = step,
                           .describe = describe,
                           .canonical = canonical,
                           .actor = actor,
                           .unordered = true,
                           .independent = independent,
                           .may_end = may_end };
}
