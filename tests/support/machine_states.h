/* The second witness of a search: all states of a small machine, whole and in an array, found by trying every
 * action in every one of them. No fingerprints, no threads, no packing. */
#ifndef DISTLAB_TESTS_MACHINE_STATES_H
#define DISTLAB_TESTS_MACHINE_STATES_H
#include <stdlib.h>
#include <string.h>

#include <distlab/machine.h>

enum { WHOLE_WORDS = 2, LISTED_ACTIONS = 1024 };
typedef struct whole {
    uint64_t word[WHOLE_WORDS];
} whole;

typedef struct listing {
    whole *states;
    size_t count, capacity;
    uint64_t generated; /* the first state included */
    int broken;         /* a promise that some state breaks, or -1 */
    bool stuck;         /* some state is an end where none may be */
} listing;

static inline bool same(const whole *a, const whole *b)
{
    return a->word[0] == b->word[0] && a->word[1] == b->word[1];
}

/* True if it was not there. */
static inline bool listing_add(listing *l, const whole *s)
{
    for (size_t i = 0; i < l->count; i++)
        if (same(&l->states[i], s)) return false;
    if (l->count == l->capacity) {
        l->capacity = 2 * l->capacity + 64;
        l->states = realloc(l->states, l->capacity * sizeof *l->states);
        if (l->states == NULL) abort();
    }
    l->states[l->count++] = *s;
    return true;
}

static inline whole first_state(const dlab_machine *m)
{
    whole s = { .word = { 0 } };
    m->init(m, &s);
    return s;
}

static inline listing list_states(const dlab_machine *m)
{
    static dlab_choice actions[LISTED_ACTIONS];
    listing l = { .generated = 1, .broken = -1 };
    whole s = first_state(m);
    (void)listing_add(&l, &s);
    for (size_t i = 0; i < l.count; i++) {
        const whole from = l.states[i];
        const int broken = m->check == NULL ? -1 : m->check(m, &from);
        const uint32_t n = m->actions(m, &from, actions);
        if (broken != -1) l.broken = broken;
        if (n == 0 && m->may_end != NULL && !m->may_end(m, &from)) l.stuck = true;
        for (uint32_t a = 0; a < n; a++) {
            dlab_enumerator coins;
            dlab_enumerator_open(&coins);
            while (dlab_enumerator_next(&coins)) {
                s = from;
                (void)m->step(m, &s, actions[a], &coins.base);
                l.generated++;
                (void)listing_add(&l, &s);
            }
        }
    }
    return l;
}

/* Run a schedule; every entry must be possible when its turn comes. Returns the state at its end. */
static inline whole replayed(const dlab_machine *m, whole s, const dlab_choice *schedule, size_t count)
{
    static dlab_choice actions[LISTED_ACTIONS];
    dlab_replay r;
    dlab_replay_open(&r, schedule, count);
    while (r.next < count) {
        const uint32_t n = m->actions(m, &s, actions);
        if (n == 0) break;
        (void)m->step(m, &s, actions[dlab_choose(&r.base, actions, NULL, n)], &r.base);
    }
    if (r.next != count || r.skipped != 0) abort();
    return s;
}

#endif
