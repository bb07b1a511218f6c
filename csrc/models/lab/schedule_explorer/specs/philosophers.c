/* Dining philosophers (Dijkstra, EWD 310). Philosopher i has fork i on the left and fork i + 1 on the
 * right, and takes one after the other. If all begin on the same side, each may hold one fork and wait; if
 * one of them begins on the other side, that cannot happen (tlaplus/Examples, DiningPhilosophers).
 *
 * What a philosopher holds says which forks are taken, so the state is 2 bits for each of them. */
#include "models/lab/schedule_explorer/specs/machines.h"

#include <stdio.h>
#include <string.h>

enum { NOTHING, ONE, BOTH };
enum { LEFT, RIGHT };
enum { TAKE_LEFT = DLAB_CHOICE_PRIVATE, TAKE_RIGHT, RELEASE, PUT_BACK };

static const dlab_philosophers *config_of(const dlab_machine *m) { return m->config; }
static unsigned holds(uint32_t s, uint32_t i) { return s >> 2 * i & 3u; }
static uint32_t right_of(const dlab_philosophers *c, uint32_t i)
{
    return i + 1 == c->philosophers ? 0 : i + 1;
}
static uint32_t left_of(const dlab_philosophers *c, uint32_t i) { return (i == 0 ? c->philosophers : i) - 1; }

/* The side on which a philosopher begins. */
static unsigned first_side(const dlab_philosophers *c, uint32_t i)
{
    if (c->bug != DLAB_PHILOSOPHERS_BUG_NONE) return LEFT;
    return (c->one_apart ? i == 0 : i % 2 == 1) ? RIGHT : LEFT;
}

static bool has(const dlab_philosophers *c, uint32_t s, uint32_t i, unsigned side)
{
    return holds(s, i) == BOTH || (holds(s, i) == ONE && first_side(c, i) == side);
}

/* Whether the fork on this side of a philosopher is free. */
static bool is_free(const dlab_philosophers *c, uint32_t s, uint32_t i, unsigned side)
{
    if (has(c, s, i, side)) return false;
    return side == LEFT ? !has(c, s, left_of(c, i), RIGHT) : !has(c, s, right_of(c, i), LEFT);
}

static void init(const dlab_machine *m, void *s)
{
    (void)m;
    (void)s;
}

static uint32_t actions(const dlab_machine *m, const void *state, dlab_choice *out)
{
    const dlab_philosophers *c = config_of(m);
    const uint32_t s = *(const uint32_t *)state;
    uint32_t n = 0;
    for (uint32_t i = 0; i < c->philosophers; i++) {
        const unsigned side = holds(s, i) == NOTHING ? first_side(c, i) : !first_side(c, i);
        if (holds(s, i) == BOTH) out[n++] = dlab_choice_of(RELEASE, i);
        else if (is_free(c, s, i, side)) out[n++] = dlab_choice_of(side == LEFT ? TAKE_LEFT : TAKE_RIGHT, i);
        else if (holds(s, i) == ONE && c->bug == DLAB_PHILOSOPHERS_BUG_POLITE)
            out[n++] = dlab_choice_of(PUT_BACK, i);
    }
    return n;
}

static int step(const dlab_machine *m, void *state, dlab_choice action, dlab_chooser *chooser)
{
    const unsigned kind = dlab_choice_kind(action);
    const uint32_t i = (uint32_t)dlab_choice_what(action);
    uint32_t *s = state;
    (void)m;
    (void)chooser;
    const uint32_t after = kind == RELEASE || kind == PUT_BACK ? NOTHING : holds(*s, i) + 1;
    *s = (*s & ~(3u << 2 * i)) | after << 2 * i;
    return DLAB_OK;
}

static const char *const invariants[] = { "neighbours never eat at the same time", NULL };
static int check(const dlab_machine *m, const void *state)
{
    const dlab_philosophers *c = config_of(m);
    const uint32_t s = *(const uint32_t *)state;
    for (uint32_t i = 0; i < c->philosophers; i++)
        if (holds(s, i) == BOTH && holds(s, right_of(c, i)) == BOTH) return 0;
    return -1;
}

static bool goal(const dlab_machine *m, const void *state)
{
    const dlab_philosophers *c = config_of(m);
    const uint32_t s = *(const uint32_t *)state;
    if (c->who != 0) return holds(s, c->who - 1) == BOTH;
    return (s & 0xaaaaaaaau) != 0;
}

/* Philosophers never finish, so a state without an action is a deadlock. */
static bool may_end(const dlab_machine *m, const void *state)
{
    (void)m;
    (void)state;
    return false;
}

/* The smallest rotation of the table. Rotations are equivalent if all philosophers begin on the same side. */
static size_t canonical(const dlab_machine *m, const void *state, void *out)
{
    const uint32_t bits = 2 * config_of(m)->philosophers, s = *(const uint32_t *)state;
    uint32_t least = s;
    for (uint32_t by = 2; by < bits; by += 2) {
        const uint32_t turned = (s >> by | s << (bits - by)) & (UINT32_MAX >> (32 - bits));
        if (turned < least) least = turned;
    }
    memcpy(out, &least, sizeof least);
    return sizeof least;
}

static void describe(const dlab_machine *m, dlab_choice action, char *text, size_t size)
{
    static const char *const words[] = { "takes the left fork", "takes the right fork",
                                         "puts both forks down", "puts the left fork back" };
    (void)m;
    (void)snprintf(text, size, "philosopher %u %s", (unsigned)dlab_choice_what(action),
                   words[dlab_choice_kind(action) - DLAB_CHOICE_PRIVATE]);
}

static uint32_t actor(const dlab_machine *m, dlab_choice action)
{
    (void)m;
    return (uint32_t)dlab_choice_what(action);
}

/* Philosophers who are not neighbours share no fork, so their actions commute. */
static bool independent(const dlab_machine *m, dlab_choice a, dlab_choice b)
{
    const dlab_philosophers *c = config_of(m);
    const uint32_t i = actor(m, a), j = actor(m, b);
    return i != j && right_of(c, i) != j && right_of(c, j) != i;
}

static int valid(const dlab_machine *m, dlab_error *err)
{
    const dlab_philosophers *c = config_of(m);
    if (dlab_machine_within(m, "philosophers", c->philosophers, 2, DLAB_PHILOSOPHERS_MAX, err))
        return DLAB_ERANGE;
    return dlab_machine_within(m, "who", c->who, 0, c->philosophers, err);
}

dlab_machine dlab_philosophers_machine(const dlab_philosophers *config)
{
    return (dlab_machine){ .name = "philosophers",
                           .config = config,
                           .size = sizeof(uint32_t),
                           .actions_max = DLAB_PHILOSOPHERS_MAX,
                           .processes = config->philosophers,
                           .valid = valid,
                           .init = init,
                           .actions = actions,
                           .step = step,
                           .check = check,
                           .promises = invariants,
                           .describe = describe,
                           .canonical = config->bug != DLAB_PHILOSOPHERS_BUG_NONE ? canonical : NULL,
                           .actor = actor,
                           .unordered = true,
                           .independent = independent,
                           .goal = goal,
                           .may_end = may_end };
}
