/* The strategy `lineage` injects faults where they matter, the smallest sets first (after Alvaro, Rosen and
 * Hellerstein, "Lineage-driven Fault Injection", SIGMOD 2015).
 *
 * It starts with a run that has no faults and violates no invariant, and looks for what could have changed
 * its outcome. A fault just before a step is a candidate if the two do not commute; otherwise it is
 * equivalent to the same fault after the step. Likewise, delaying a step is a candidate if it does not
 * commute with the next one. For each candidate the run is repeated with it, and actions that the original
 * run did not have go first. If the invariants still hold, the new run has candidates of its own, which gives
 * the sets of two, three and more faults.
 *
 * The best candidates are faults after which the next step does something new. The other faults and the
 * delays each get at most as many runs. The order of the steps in a first run is random, so there are many
 * first runs. Every 2^SHARE-th is tried with one more fault, every 4^SHARE-th with two more, and so on, so
 * that all sizes get about the same work. */
#include "engine/containers/rows.h"
#include "engine/explorer/runs.h"

enum { FAULTS_MAX = 4, SHARE = 5, TRIALS = 4 };
enum { POLL_EVERY = 64 }; /* steps between two polls */

/* Kinds of candidates, the best first: a fault after which the next step does something new, any other fault,
 * and a delay. */
enum { NEW, OTHER, LATE, GUESSES };

/* A candidate: a fault before a step, or a delay of the step. */
typedef struct fault {
    dlab_choice what; /* DLAB_CHOICE_NONE: the step itself comes late */
    uint32_t entry;   /* the step's entry in the schedule, or the schedule's length for after the last step */
    int32_t guess;
} fault;

/* A run that violated no invariant, with its candidates. */
typedef struct level {
    dlab_choices schedule;
    DLAB_TYPED_ROWS(fault) faults;
} level;

/* A scratch state with its enabled actions. */
typedef struct trial {
    unsigned char *state;
    dlab_choice *actions;
    uint32_t n;
} trial;

typedef struct lineage {
    dlab_runs runs;
    level levels[FAULTS_MAX];
    uint64_t tried[GUESSES]; /* runs */
    trial trials[TRIALS];
    unsigned char *storage;    /* the memory of the trials */
    dlab_replay old;           /* the run that is repeated */
    fault fault;               /* the candidate that is injected into it */
    dlab_choice late, restart; /* DLAB_CHOICE_NONE: none */
    bool injected;
} lineage;

static bool is_fault(const dlab_machine *m, dlab_choice action)
{
    if (m->fault != NULL) return m->fault(m, action);
    const unsigned kind = dlab_choice_kind(action);
    return kind == DLAB_CHOICE_CRASH || kind == DLAB_CHOICE_DROP || kind == DLAB_CHOICE_FAULT;
}

static uint32_t index_of(const dlab_choice *actions, uint32_t n, dlab_choice wanted)
{
    uint32_t i = 0;
    while (i < n && actions[i] != wanted) i++;
    return i;
}

/* The restart of a process that crashes. */
static dlab_choice restart_after(dlab_choice crash)
{
    if (dlab_choice_kind(crash) != DLAB_CHOICE_CRASH) return DLAB_CHOICE_NONE;
    return dlab_choice_at(DLAB_CHOICE_RESTART, (uint32_t)(dlab_choice_what(crash) & 0xffffu), 0);
}

/* --- Runs */

/* Choose for a first run: no faults, and mostly actions that the previous step enabled. */
static uint32_t choose_first(void *arg, uint32_t n)
{
    lineage *l = arg;
    dlab_choice *actions = l->runs.runner.actions;
    uint32_t ordinary = 0;
    for (uint32_t i = 0; i < n; i++)
        if (!is_fault(l->runs.m, actions[i])) actions[ordinary++] = actions[i];
    return ordinary > 0 ? dlab_causal_choose(&l->runs.causal, &l->runs.rng, actions, ordinary) : n;
}

/* Choose after the end of the old run: no faults, and the delayed step last. */
static uint32_t choose_rest(const lineage *l, uint32_t n)
{
    const dlab_choice *actions = l->runs.runner.actions;
    for (uint32_t i = 0; i < n; i++)
        if (actions[i] != l->late && !is_fault(l->runs.m, actions[i])) return i;
    return index_of(actions, n, l->late);
}

/* An action that the last step enabled and that the rest of the old run does not take, or n if there is
 * none. */
static uint32_t something_new(lineage *l, uint32_t n)
{
    dlab_causal *c = &l->runs.causal;
    const dlab_choice *actions = l->runs.runner.actions, *rest = l->old.list + l->old.next;
    const uint32_t left = (uint32_t)(l->old.count - l->old.next);
    uint32_t i = 0;
    while (i < n &&
           (is_fault(l->runs.m, actions[i]) || actions[i] == l->late ||
            index_of(c->before, c->count, actions[i]) < c->count || index_of(rest, left, actions[i]) < left))
        i++;
    memcpy(c->before, actions, n * sizeof *actions);
    c->count = n;
    return i;
}

/* Choose for a repeated run: the old run up to the fault, the fault, and then new actions before those of the
 * old run that are still enabled. A crashed process restarts at once, because a slow restart is only another
 * order of the steps. */
static uint32_t choose_again(void *arg, uint32_t n)
{
    lineage *l = arg;
    dlab_replay *old = &l->old;
    const dlab_choice *actions = l->runs.runner.actions;
    const uint32_t new = something_new(l, n);
    uint32_t next = n;
    if (!l->injected && old->next == l->fault.entry) {
        l->injected = true;
        if (l->fault.what != DLAB_CHOICE_NONE) return index_of(actions, n, l->fault.what);
        l->late = old->list[old->next++];
    } else if (l->injected) {
        next = index_of(actions, n, l->restart);
        l->restart = DLAB_CHOICE_NONE;
        if (next == n) next = new;
    }
    while (next == n && old->next < old->count) next = index_of(actions, n, old->list[old->next++]);
    return next < n ? next : choose_rest(l, n);
}

static int run_first(lineage *l, uint64_t number)
{
    dlab_rng_open(&l->runs.rng, l->runs.x->key, dlab_purpose_of("check.explorer.lineage"), number);
    dlab_causal_begin(&l->runs.causal, &l->runs.rng);
    l->runs.causal.bias = dlab_rng_unit(&l->runs.rng);
    return dlab_runs_run(&l->runs, choose_first, l, &l->runs.coins);
}

static int run_again(lineage *l, const dlab_choices *schedule, fault f)
{
    dlab_replay_open(&l->old, dlab_choices_list(schedule), schedule->list.count);
    l->old.base.record = &l->runs.record;
    l->fault = f;
    l->late = DLAB_CHOICE_NONE;
    l->restart = restart_after(f.what);
    l->injected = false;
    l->runs.causal.count = 0;
    return dlab_runs_run(&l->runs, choose_again, l, &l->old.base);
}

/* --- What could have changed the outcome */

/* Every coin gives its first outcome, in which nothing goes wrong. */
static int pick_first(dlab_chooser *c, const dlab_choice *options, const double *odds, uint32_t n)
{
    (void)c;
    (void)options;
    (void)odds;
    (void)n;
    return 0;
}

/* Carry out an action if it is possible. */
static bool take(const lineage *l, trial *t, dlab_choice action)
{
    const dlab_machine *m = l->runs.m;
    dlab_chooser quiet = { .pick = pick_first };
    if (index_of(t->actions, t->n, action) == t->n) return false;
    const int code = m->step(m, t->state, action, &quiet);
    t->n = m->actions(m, t->state, t->actions);
    return code == DLAB_OK;
}

static trial copy(const lineage *l, int i, const trial *from)
{
    trial t = l->trials[i];
    memcpy(t.state, from->state, l->runs.m->size);
    memcpy(t.actions, from->actions, from->n * sizeof *t.actions);
    t.n = from->n;
    return t;
}

static bool same(const dlab_machine *m, const trial *a, const trial *b)
{
    const size_t size = dlab_machine_length(m, a->state);
    return size == dlab_machine_length(m, b->state) && memcmp(a->state, b->state, size) == 0;
}

/* Does `now` violate an invariant, or enable an action that `before` did not and that the run does not take
 * from this entry on? */
static bool is_new(const lineage *l, const level *v, uint32_t entry, const trial *now, const trial *before)
{
    const dlab_choice *rest = dlab_choices_list(&v->schedule) + entry;
    const uint32_t left = (uint32_t)v->schedule.list.count - entry;
    for (uint32_t i = 0; i < now->n; i++)
        if (index_of(before->actions, before->n, now->actions[i]) == before->n &&
            index_of(rest, left, now->actions[i]) == left && !is_fault(l->runs.m, now->actions[i]))
            return true;
    return dlab_explorer_check(l->runs.m, now->state) != -1;
}

static int add(lineage *l, level *v, fault f) { return dlab_rows_push(&v->faults, &l->runs.memory, NULL, f); }

/* Add a fault as a candidate if it does not commute with the next step. `here` and `after` are the states
 * before and after that step. */
static int add_fault(lineage *l, level *v, fault f, const trial *here, const trial *after)
{
    const bool last = f.entry == v->schedule.list.count;
    trial before = copy(l, 2, here), behind = copy(l, 3, after);
    (void)take(l, &before, f.what);
    (void)take(l, &before, restart_after(f.what));
    bool new = is_new(l, v, f.entry, &before, here);
    if (!last && take(l, &before, dlab_choices_list(&v->schedule)[f.entry]))
        new = new || is_new(l, v, f.entry, &before, after);
    (void)take(l, &behind, f.what);
    (void)take(l, &behind, restart_after(f.what));
    if (last ? !new : same(l->runs.m, &before, &behind)) return DLAB_OK;
    f.guess = new ? NEW : OTHER;
    return add(l, v, f);
}

/* Add a delay of the step at `entry` as a candidate if it does not commute with the step after it. */
static int add_late(lineage *l, level *v, uint32_t entry, const trial *here, const trial *after)
{
    const dlab_choice *list = dlab_choices_list(&v->schedule);
    trial swapped = copy(l, 2, here), both = copy(l, 3, after);
    if (entry + 1 >= v->schedule.list.count || !take(l, &swapped, list[entry + 1])) return DLAB_OK;
    const bool possible = take(l, &swapped, list[entry]);
    (void)take(l, &both, list[entry + 1]);
    if (possible && same(l->runs.m, &swapped, &both)) return DLAB_OK;
    return add(l, v, (fault){ .entry = entry, .guess = LATE });
}

/* Add the candidates at this entry of the schedule. */
static int add_candidates_at(lineage *l, level *v, uint32_t entry)
{
    const dlab_machine *m = l->runs.m;
    const dlab_runner *r = &l->runs.runner;
    const trial now = { r->state, r->actions, m->actions(m, r->state, r->actions) }, here = copy(l, 0, &now);
    trial after = copy(l, 1, &now);
    const bool last = entry == v->schedule.list.count;
    const dlab_choice step = last ? DLAB_CHOICE_NONE : dlab_choices_list(&v->schedule)[entry];
    if (!last && is_fault(m, step)) return DLAB_OK;
    (void)take(l, &after, step);
    for (uint32_t i = 0; i < here.n; i++)
        if (is_fault(m, here.actions[i]) &&
            add_fault(l, v, (fault){ .what = here.actions[i], .entry = entry }, &here, &after))
            return DLAB_ENOMEM;
    return last ? DLAB_OK : add_late(l, v, entry, &here, &after);
}

/* Replay the run of a level, and collect its candidates from entry `from` on. */
static int find_candidates(lineage *l, level *v, uint32_t from)
{
    const dlab_machine *m = l->runs.m;
    dlab_replay old;
    v->faults.count = 0;
    dlab_replay_open(&old, dlab_choices_list(&v->schedule), v->schedule.list.count);
    dlab_runner_start(&l->runs.runner);
    for (bool on = true; on;) {
        const uint32_t entry = (uint32_t)old.next;
        if (entry % POLL_EVERY == 0 && dlab_explorer_stopped(l->runs.x)) return DLAB_EXPLORER_LIMIT_STOPPED;
        if (entry >= from && add_candidates_at(l, v, entry)) return DLAB_EXPLORER_LIMIT_MEMORY;
        on = old.next < old.count &&
             m->step(m, l->runs.runner.state, old.list[old.next++], &old.base) == DLAB_OK;
    }
    return DLAB_EXPLORER_LIMIT_NONE;
}

/* --- Sets of faults */

/* Keep the run that was just made. */
static int keep(lineage *l, level *v)
{
    v->schedule.list.count = 0;
    for (size_t i = 0; i < l->runs.record.list.count; i++)
        dlab_choices_note(&v->schedule, dlab_choices_list(&l->runs.record)[i]);
    return v->schedule.incomplete ? DLAB_ENOMEM : DLAB_OK;
}

static bool may_go_on(const dlab_exploration *x)
{
    const uint64_t runs_max = x->runs_max != 0 ? x->runs_max : DLAB_RUNS_DEFAULT;
    return x->runs < runs_max && (x->failures == 0 || x->all_failures);
}

static int count_run(lineage *l)
{
    l->runs.x->runs++;
    return l->runs.broken == -1 || dlab_runs_failed(&l->runs) ? DLAB_EXPLORER_LIMIT_NONE
                                                              : DLAB_EXPLORER_LIMIT_MEMORY;
}

static int try_sets(lineage *l, uint32_t depth, uint32_t from, uint32_t size);

/* Repeat the run of this level with one fault, and then with `more` further faults after it. */
static int try_fault(lineage *l, uint32_t depth, fault f, uint32_t more)
{
    const int limit = run_again(l, &l->levels[depth].schedule, f);
    if (limit != DLAB_EXPLORER_LIMIT_NONE) return limit;
    if (more == 0) return count_run(l);
    if (l->runs.broken != -1) return DLAB_EXPLORER_LIMIT_NONE;
    return try_sets(l, depth + 1, f.entry + (f.what != DLAB_CHOICE_NONE), more);
}

/* The last run violated no invariant. Try it with all sets of `size` faults from entry `from` on. Smaller
 * sets have been tried; their runs are repeated only to find further candidates. */
static int try_sets(lineage *l, uint32_t depth, uint32_t from, uint32_t size)
{
    level *v = &l->levels[depth];
    int limit = keep(l, v) ? DLAB_EXPLORER_LIMIT_MEMORY : find_candidates(l, v, from);
    for (int32_t guess = NEW; guess < GUESSES && limit == DLAB_EXPLORER_LIMIT_NONE; guess++) {
        if (l->tried[guess] > l->tried[NEW]) continue;
        for (size_t i = 0; i < v->faults.count && limit == DLAB_EXPLORER_LIMIT_NONE; i++) {
            const fault f = v->faults.rows[i];
            if (f.guess != guess) continue;
            if (!may_go_on(l->runs.x)) return limit;
            l->tried[guess]++;
            limit = try_fault(l, depth, f, size - 1);
        }
    }
    return limit;
}

/* Make a first run, and try it with sets of faults. */
static int try_run(lineage *l, uint64_t number)
{
    const uint32_t extra = (uint32_t)__builtin_ctzll(number) / SHARE;
    const uint32_t most = extra < FAULTS_MAX ? 1 + extra : FAULTS_MAX;
    int limit = run_first(l, number);
    l->tried[NEW]++;
    if (limit == DLAB_EXPLORER_LIMIT_NONE) limit = count_run(l);
    for (uint32_t faults = 1; faults <= most && limit == DLAB_EXPLORER_LIMIT_NONE; faults++) {
        if (faults > 1) limit = run_first(l, number);
        if (l->runs.broken != -1 || !may_go_on(l->runs.x)) break;
        if (limit == DLAB_EXPLORER_LIMIT_NONE) limit = try_sets(l, 0, 0, faults);
    }
    return limit;
}

static int all_runs(lineage *l)
{
    int limit = DLAB_EXPLORER_LIMIT_NONE;
    for (uint64_t number = 1; limit == DLAB_EXPLORER_LIMIT_NONE && may_go_on(l->runs.x); number++)
        limit = try_run(l, number);
    return limit != DLAB_EXPLORER_LIMIT_NONE ? limit : DLAB_EXPLORER_LIMIT_RUNS;
}

/* Allocate the trials. Returns the number of bytes, or 0 if memory runs out. */
static size_t open_trials(lineage *l)
{
    const size_t state = (l->runs.m->size + 15) / 8 * 8, names = l->runs.m->actions_max * sizeof(dlab_choice);
    l->storage = dlab_memory_zeroed(&l->runs.memory, TRIALS * (state + names), NULL);
    if (l->storage == NULL) return 0;
    for (int i = 0; i < TRIALS; i++) {
        unsigned char *at = l->storage + (size_t)i * (state + names);
        l->trials[i] = (trial){ .state = at, .actions = (dlab_choice *)(void *)(at + state) };
    }
    return TRIALS * (state + names);
}

int dlab_explore_lineage(dlab_exploration *x, dlab_error *err)
{
    lineage l = { .storage = NULL };
    (void)err;
    const int code = dlab_runs_open(&l.runs, x);
    dlab_memory *memory = &l.runs.memory;
    const size_t bytes = code == DLAB_OK ? open_trials(&l) : 0;
    for (int i = 0; i < FAULTS_MAX; i++)
        l.levels[i].schedule = (dlab_choices){ .memory = memory, .most = SIZE_MAX };
    if (bytes > 0) x->limit = all_runs(&l);
    for (int i = 0; i < FAULTS_MAX; i++) {
        dlab_choices_free(&l.levels[i].schedule);
        dlab_rows_free(&l.levels[i].faults, memory);
    }
    dlab_memory_free(memory, l.storage, bytes);
    dlab_runs_close(&l.runs);
    return DLAB_OK;
}
