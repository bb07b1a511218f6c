/* Depth-first search of all reachable states. The stack holds the whole states on the path from the initial
 * state, so it gives the schedule directly.
 *
 * Sleep sets skip transitions whose other order has been tried (Godefroid, "Partial-Order Methods for the
 * Verification of Concurrent Systems", LNCS 1032, 1996). Once an action has been tried in a state, it sleeps
 * in the subtrees of its later siblings until a dependent action is taken. All states are still visited. Each
 * is stored with the sleep set of its expansion; when it is reached again, the actions that slept then but
 * are awake this time are tried. Only the first 64 actions of a state can sleep, which is safe.
 *
 * With steps_max, each state is also stored with its depth, and is expanded again with all actions awake when
 * it is reached by a shorter path. The verdict is unknown if some state remains unexpanded.
 *
 * When schedules are counted, no state is stored. Sleep sets then leave one schedule of each class that
 * differs only in the order of independent actions (Mazurkiewicz traces). A schedule that steps_max cuts off
 * counts too. */
#include "engine/explorer/explorer.h"
#include "engine/explorer/known.h"

enum { POLL_EVERY = 256, TABLE_FIRST = 1 << 14, STACK_FIRST = 1 << 12, SLEEPERS = 64, COINS_MAX = 64 };

/* Enumerates all outcomes of the coins of one step. The last coin changes first. */
typedef struct coins {
    dlab_chooser base;
    uint64_t outcomes; /* one bit each */
    uint32_t depth, position;
    bool too_deep;
} coins;

/* A state on the stack. Its actions and then its bytes follow in memory. */
typedef struct frame {
    size_t below, size;    /* offset of the frame it was reached from; bytes of this one */
    size_t length;         /* of the state */
    uint64_t todo, asleep; /* one bit for each of the first actions */
    uint64_t outcomes, taken_outcomes;
    uint32_t depth;              /* coins that `outcomes` decides */
    uint32_t count, next, taken; /* actions; the one to try, and the one that led to the frame above */
    bool rest;                   /* whether to try the actions beyond the first 64 */
} frame;

typedef struct search {
    coins coins; /* first member, so that its callback can find the struct */
    dlab_exploration *x;
    const dlab_machine *m;
    dlab_memory memory;
    dlab_runner runner; /* its state is the one that was reached last */
    dlab_known known;
    /* frames of varying size; its capacity is reported as frontier_bytes */
    unsigned char *stack;
    size_t used, capacity, top;
    uint32_t height, steps_max; /* frames; 0: no limit */
    uint64_t cut;               /* states at steps_max that were not expanded */
    uint32_t until_poll;
} search;

static int pick_coin(dlab_chooser *c, const dlab_choice *options, const double *odds, uint32_t n)
{
    coins *k = (coins *)(void *)c;
    (void)odds;
    if (n < 2 || dlab_choice_kind(options[0]) != DLAB_CHOICE_COIN) return 0;
    if (k->position == COINS_MAX) {
        k->too_deep = true;
        return 0;
    }
    if (k->position == k->depth) k->depth++;
    return (int)(k->outcomes >> k->position++ & 1u);
}

static bool next_outcome(coins *k)
{
    for (; k->depth > 0; k->depth--) {
        const uint64_t last = UINT64_C(1) << (k->depth - 1);
        k->outcomes ^= last;
        if ((k->outcomes & last) != 0) return true;
    }
    return false;
}

static frame *frame_at(const search *s, size_t offset) { return (frame *)(void *)(s->stack + offset); }
static dlab_choice *names_of(frame *f) { return (dlab_choice *)(void *)(f + 1); }
static unsigned char *state_of(frame *f) { return (unsigned char *)(names_of(f) + f->count); }

static int push(search *s, const frame *from)
{
    const size_t names = from->count * sizeof(dlab_choice);
    const size_t size = (sizeof *from + names + from->length + 7) / 8 * 8;
    if (s->used + size > s->capacity) {
        const size_t capacity = s->capacity + s->capacity / 2 + size + STACK_FIRST;
        unsigned char *stack = dlab_memory_realloc(&s->memory, s->stack, s->capacity, capacity, NULL);
        if (stack == NULL) return DLAB_EXPLORER_LIMIT_MEMORY;
        s->stack = stack;
        s->capacity = capacity;
    }
    frame *f = frame_at(s, s->used);
    *f = *from;
    f->below = s->top;
    f->size = size;
    memcpy(names_of(f), s->runner.actions, names);
    memcpy(state_of(f), s->runner.state, f->length);
    s->top = s->used;
    s->used += size;
    s->height++;
    return DLAB_EXPLORER_LIMIT_NONE;
}

static void pop(search *s)
{
    s->used = s->top;
    s->top = frame_at(s, s->top)->below;
    s->height--;
}

/* The sleep set after an action: the actions that slept or were tried before it, and are independent of
 * it. */
static uint64_t asleep_after(const search *s, frame *from, dlab_choice action, uint32_t n)
{
    uint64_t asleep = 0;
    for (uint64_t left = from->asleep; left != 0; left &= left - 1) {
        const dlab_choice other = names_of(from)[__builtin_ctzll(left)];
        if (other == action || !s->m->independent(s->m, other, action)) continue;
        for (uint32_t i = 0; i < n && i < SLEEPERS; i++)
            if (s->runner.actions[i] == other) asleep |= UINT64_C(1) << i;
    }
    return asleep;
}

/* Decide which actions of a state to try, given what is stored about it. Returns false if there are none. */
static bool plan(search *s, uint64_t place, bool found, frame *f)
{
    const dlab_known *k = &s->known;
    const bool nearer = found && k->depths != NULL && s->height < k->depths[place];
    if (nearer) {
        f->asleep = 0;
        f->todo = UINT64_MAX;
    } else if (found) {
        if (k->asleep == NULL) return false;
        f->todo = k->asleep[place] & ~f->asleep;
        f->asleep &= k->asleep[place];
        f->rest = false;
        if (f->todo == 0) return false;
    }
    if (found && k->depths != NULL && k->depths[place] == s->steps_max) s->cut--;
    if (k->asleep != NULL) k->asleep[place] = f->asleep;
    if (k->depths != NULL) k->depths[place] = s->height;
    return true;
}

/* Count a new state and check its invariants. */
static int visit_new_state(search *s)
{
    dlab_exploration *x = s->x;
    if (!x->schedules) x->distinct++;
    x->broken = dlab_explorer_check(s->m, s->runner.state);
    const bool too_many = x->states_max != 0 && x->distinct > x->states_max;
    return x->broken == -1 && too_many ? DLAB_EXPLORER_LIMIT_STATES : DLAB_EXPLORER_LIMIT_NONE;
}

/* Visit the runner's state, which `action` has reached from the frame `from`. */
static int enter(search *s, frame *from, dlab_choice action)
{
    dlab_exploration *x = s->x;
    const dlab_runner *r = &s->runner;
    frame f = { .todo = UINT64_MAX, .rest = true };
    bool found = false;
    uint64_t place = 0;
    x->generated++;
    if (s->height >= x->depth_reached) x->depth_reached = s->height + 1;
    if (!x->schedules) {
        const uint64_t fingerprint = dlab_explorer_fingerprint(x, r->state, r->scratch);
        place = dlab_known_place(&s->known, fingerprint, &found, &s->memory, NULL);
        if (place == UINT64_MAX) return DLAB_EXPLORER_LIMIT_MEMORY;
    }
    const int limit = found ? DLAB_EXPLORER_LIMIT_NONE : visit_new_state(s);
    if (found && x->bug == DLAB_EXPLORER_BUG_REVISIT_COUNTED_AS_NEW) x->distinct++;
    if (limit != DLAB_EXPLORER_LIMIT_NONE || x->broken != -1) return limit;
    if (found && s->known.asleep == NULL && s->known.depths == NULL) return limit;
    f.count = s->m->actions(s->m, r->state, r->actions);
    if (f.count == 0) {
        if (dlab_explorer_stuck(s->m, r->state)) x->broken = DLAB_BROKEN_END;
        x->runs += x->schedules;
        return limit;
    }
    if (x->sleep_sets && from != NULL) f.asleep = asleep_after(s, from, action, f.count);
    f.todo = ~f.asleep;
    if (!x->schedules && !plan(s, place, found, &f)) return limit;
    f.length = dlab_machine_length(s->m, r->state);
    if (s->steps_max == 0 || s->height < s->steps_max) return push(s, &f);
    s->cut++;
    x->runs += x->schedules;
    return limit;
}

/* Try the top frame's next action with the next outcome of its coins. */
static int advance(search *s, frame *f)
{
    coins *k = &s->coins;
    const dlab_choice action = names_of(f)[f->next];
    memcpy(s->runner.state, state_of(f), f->length);
    k->outcomes = f->outcomes;
    k->depth = f->depth;
    k->position = 0;
    if (s->m->step(s->m, s->runner.state, action, &k->base) != DLAB_OK || k->too_deep)
        return DLAB_EXPLORER_LIMIT_MACHINE;
    f->taken = f->next;
    f->taken_outcomes = k->outcomes;
    if (!next_outcome(k)) {
        if (f->next < SLEEPERS) f->asleep |= UINT64_C(1) << f->next;
        f->next++;
    }
    f->outcomes = k->outcomes;
    f->depth = k->depth;
    return enter(s, f, action);
}

static bool is_to_be_tried(const frame *f)
{
    return f->next < SLEEPERS ? (f->todo >> f->next & 1u) != 0 : f->rest;
}

static int explore(search *s)
{
    dlab_exploration *x = s->x;
    const uint64_t runs_max = x->runs_max != 0 ? x->runs_max : DLAB_SCHEDULES_DEFAULT;
    dlab_runner_start(&s->runner);
    int limit = enter(s, NULL, DLAB_CHOICE_NONE);
    while (limit == DLAB_EXPLORER_LIMIT_NONE && x->broken == -1 && s->height > 0) {
        frame *f = frame_at(s, s->top);
        while (f->next < f->count && !is_to_be_tried(f)) f->next++;
        if (f->next == f->count) {
            pop(s);
            continue;
        }
        if (x->schedules && x->runs >= runs_max) return DLAB_EXPLORER_LIMIT_RUNS;
        if (s->until_poll-- == 0) {
            s->until_poll = POLL_EVERY;
            if (dlab_explorer_stopped(x)) return DLAB_EXPLORER_LIMIT_STOPPED;
            if (!dlab_explorer_share(x, &s->memory)) return DLAB_EXPLORER_LIMIT_MEMORY;
        }
        limit = advance(s, f);
    }
    if (limit == DLAB_EXPLORER_LIMIT_NONE && s->cut > 0) return DLAB_EXPLORER_LIMIT_DEPTH;
    return limit;
}

/* Write the path on the stack as the schedule. The steps are run again to record their coins. */
static void write_schedule(search *s)
{
    dlab_exploration *x = s->x;
    s->coins.base.record = &x->schedule;
    for (size_t at = 0; at < s->used; at += frame_at(s, at)->size) {
        frame *f = frame_at(s, at);
        const dlab_choice action = names_of(f)[f->taken];
        dlab_choices_note(&x->schedule, action);
        memcpy(s->runner.state, state_of(f), f->length);
        s->coins.outcomes = f->taken_outcomes;
        s->coins.depth = COINS_MAX;
        s->coins.position = 0;
        (void)s->m->step(s->m, s->runner.state, action, &s->coins.base);
    }
    if (!x->schedule.incomplete) return;
    x->broken = -1;
    x->limit = DLAB_EXPLORER_LIMIT_MEMORY;
}

static int check_options(const dlab_exploration *x, dlab_error *err)
{
    if (!x->sleep_sets) return DLAB_OK;
    if (x->machine->independent == NULL)
        return dlab_fail(err, DLAB_EINVAL,
                         "%s does not say which actions are independent, so sleep sets cannot "
                         "be used: set sleep_sets = false",
                         x->machine->name);
    if (x->symmetry)
        return dlab_fail(
            err, DLAB_EINVAL,
            "sleep sets and symmetry cannot be used together: set sleep_sets or symmetry to false");
    return DLAB_OK;
}

int dlab_explore_depth(dlab_exploration *x, dlab_error *err)
{
    search s = { .coins.base.pick = pick_coin, .x = x, .m = x->machine, .memory.fail_at = x->fail_at };
    if (check_options(x, err)) return err->code;
    (void)dlab_explorer_share(x, &s.memory);
    s.steps_max = x->steps_max != 0 || !x->schedules ? x->steps_max : DLAB_STEPS_DEFAULT;
    x->limit = DLAB_EXPLORER_LIMIT_MEMORY;
    if (dlab_runner_open(&s.runner, s.m, &s.memory, NULL) == DLAB_OK &&
        (x->schedules ||
         dlab_known_open(&s.known, TABLE_FIRST, x->sleep_sets, s.steps_max != 0, &s.memory, NULL) == DLAB_OK))
        x->limit = explore(&s);
    if (x->broken != -1) write_schedule(&s);
    dlab_explorer_note_bytes(x, &s.memory);
    x->table_bytes = s.known.bytes;
    x->frontier_bytes = s.capacity;
    dlab_memory_free(&s.memory, s.stack, s.capacity);
    dlab_known_close(&s.known, &s.memory);
    dlab_runner_close(&s.runner, &s.memory);
    return DLAB_OK;
}
