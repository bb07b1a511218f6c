/* Threads that take a number of steps each. Any order is possible: n threads with k steps have (k + 1)^n
 * states and (n k)! / (k!)^n schedules. This shows what a strategy finds, and how often.
 *
 * The planted bug has a depth d (Burckhardt et al., ASPLOS 2010): the invariant fails only if d + 1 given
 * steps happen in their order, which makes d ordering constraints. PCT is guaranteed to find it in a run with
 * a probability of at least 1 / (n s^(d-1)), where s = n k is the number of all steps together.
 *
 * For that, the state holds how many of these steps have happened in order, or that one came too early. If j
 * of the d + 1 steps have happened, that makes at most two cases: all in order, or not. So the bug no more
 * than doubles the number of states. */
#include "models/lab/schedule_explorer/specs/machines.h"

#include <stdio.h>
#include <string.h>

enum { STEP = DLAB_CHOICE_PRIVATE, TOO_EARLY = 255 };

typedef struct state {
    uint8_t in_order; /* events that have happened, each after the one before it; TOO_EARLY: another order */
    uint8_t done[DLAB_THREADS_MAX];
} state;

static const dlab_threads *config_of(const dlab_machine *m) { return m->config; }
static uint32_t events_of(const dlab_threads *c)
{
    return c->bug == DLAB_THREADS_BUG_NONE ? 0 : c->depth + 1;
}

/* The index of this step among the bug's events; their number if it is not one of them. */
static uint32_t event(const dlab_threads *c, uint32_t thread, uint32_t step)
{
    uint32_t e = 0;
    while (e < events_of(c) && (c->events[e].thread != thread || c->events[e].step != step)) e++;
    return e;
}

static void init(const dlab_machine *m, void *s)
{
    (void)m;
    (void)s;
}

static dlab_choice name(uint32_t thread, uint32_t step) { return dlab_choice_of(STEP, thread | step << 8); }
static uint32_t thread_of(dlab_choice action) { return (uint32_t)(action & 255u); }
static uint32_t step_of(dlab_choice action) { return (uint32_t)(action >> 8 & 255u); }

static uint32_t actions(const dlab_machine *m, const void *state_, dlab_choice *out)
{
    const dlab_threads *c = config_of(m);
    const state *s = state_;
    uint32_t n = 0;
    for (uint32_t i = 0; i < c->threads; i++)
        if (s->done[i] < c->steps) out[n++] = name(i, s->done[i] + 1u);
    return n;
}

static int step(const dlab_machine *m, void *state_, dlab_choice action, dlab_chooser *chooser)
{
    const dlab_threads *c = config_of(m);
    state *s = state_;
    const uint32_t e = event(c, thread_of(action), step_of(action));
    (void)chooser;
    s->done[thread_of(action)]++;
    if (e < events_of(c)) s->in_order = e == s->in_order ? (uint8_t)(e + 1) : TOO_EARLY;
    return DLAB_OK;
}

static const char *const invariants[] = { "the steps of the bug do not happen in its order", NULL };
static int check(const dlab_machine *m, const void *state_)
{
    const uint32_t events = events_of(config_of(m));
    return events > 0 && ((const state *)state_)->in_order == events ? 0 : -1;
}

/* Threads without a part in the bug are interchangeable. */
static size_t canonical(const dlab_machine *m, const void *state_, void *out)
{
    const dlab_threads *c = config_of(m);
    unsigned fixed = 0;
    state s = { .in_order = 0 };
    memcpy(&s, state_, m->size);
    for (uint32_t e = 0; e < events_of(c); e++) fixed |= 1u << c->events[e].thread;
    for (uint32_t i = 0; i < c->threads; i++)
        for (uint32_t j = i + 1; j < c->threads; j++) {
            const uint8_t first = s.done[i], second = s.done[j];
            if (((fixed >> i | fixed >> j) & 1) != 0 || first <= second) continue;
            s.done[i] = second;
            s.done[j] = first;
        }
    memcpy(out, &s, m->size);
    return m->size;
}

static void describe(const dlab_machine *m, dlab_choice action, char *text, size_t size)
{
    (void)m;
    (void)snprintf(text, size, "thread %u takes step %u", thread_of(action), step_of(action));
}

static uint32_t actor(const dlab_machine *m, dlab_choice action)
{
    (void)m;
    return thread_of(action);
}

/* Only the steps of the bug have an order that matters. */
static bool independent(const dlab_machine *m, dlab_choice a, dlab_choice b)
{
    const dlab_threads *c = config_of(m);
    if (thread_of(a) == thread_of(b)) return false;
    return event(c, thread_of(a), step_of(a)) == events_of(c) ||
           event(c, thread_of(b), step_of(b)) == events_of(c);
}

static int valid(const dlab_machine *m, dlab_error *err)
{
    const dlab_threads *c = config_of(m);
    if (dlab_machine_within(m, "threads", c->threads, 1, DLAB_THREADS_MAX, err) ||
        dlab_machine_within(m, "steps", c->steps, 1, DLAB_THREAD_STEPS_MAX, err))
        return DLAB_ERANGE;
    if (c->bug == DLAB_THREADS_BUG_NONE) return DLAB_OK;
    if (dlab_machine_within(m, "depth", c->depth, 1, DLAB_THREADS_DEPTH_MAX, err)) return DLAB_ERANGE;
    for (uint32_t e = 0; e <= c->depth; e++) {
        if (dlab_machine_within(m, "events.thread", c->events[e].thread, 0, c->threads - 1, err) ||
            dlab_machine_within(m, "events.step", c->events[e].step, 1, c->steps, err))
            return DLAB_ERANGE;
        for (uint32_t f = 0; f < e; f++) {
            if (c->events[f].thread != c->events[e].thread) continue;
            if (f + 1 == e)
                return dlab_fail(err, DLAB_EINVAL, "%s: events %u and %u must be steps of different threads",
                                 m->name, f, e);
            if (c->events[f].step >= c->events[e].step)
                return dlab_fail(err, DLAB_EINVAL, "%s: event %u can never come after event %u", m->name, e,
                                 f);
        }
    }
    return DLAB_OK;
}

dlab_machine dlab_threads_machine(const dlab_threads *config)
{
    return (dlab_machine){ .name = "threads",
                           .config = config,
                           .size = offsetof(state, done) + config->threads,
                           .actions_max = DLAB_THREADS_MAX,
                           .processes = config->threads,
                           .valid = valid,
                           .init = init,
                           .actions = actions,
                           .step = step,
                           .check = check,
                           .promises = invariants,
                           .describe = describe,
                           .canonical = canonical,
                           .actor = actor,
                           .independent = independent };
}
