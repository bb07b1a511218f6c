/* The strategies that run one schedule after another, for systems with too many states to visit them all.
 *
 * random: every enabled action is equally likely.
 *
 * pct: random priorities with few changes; see pct.h.
 *
 * delay_bounded: one actor runs for as long as it can, then the next one by number. A delay skips the action
 * whose turn it is (Emmi, Qadeer, Rakamaric: "Delay-Bounded Scheduling", POPL 2011), or the first outcome of
 * a coin. All placements of 0, 1, 2, ... delays are tried. With enough delays, every schedule is run exactly
 * once.
 *
 * causal: prefers the actions that the previous step enabled, such as the reply to a message that has just
 * arrived, with a probability that differs from run to run. So a protocol makes progress before something
 * else interferes, and older actions come late or never.
 *
 * Each run draws from its own random stream, so it does not depend on the other runs, except for pct without
 * steps_max. */
#include "engine/explorer/pct.h"
#include "engine/explorer/runs.h"

enum { DELAYS_MAX = 64 };

/* The placement of the delays. A decision is the choice of a step or of a coin. The delays before decision
 * `open_from` are fixed, and the others are placed as early as possible from there on. */
typedef struct delays {
    struct {
        uint32_t decision, count;
    } placed[DELAYS_MAX];
    uint32_t placements, next; /* entries of `placed`; the one that the run looks at */
    uint32_t decisions;        /* of this run so far */
    uint32_t open_from, left;
    uint32_t total;    /* delays of each run now */
    uint32_t actor;    /* whose turn it is */
    uint64_t complete; /* runs that could place all `total` delays */
    bool began;
} delays;

typedef struct walk {
    dlab_runs runs; /* first member, so that toss_delayed can find the struct */
    dlab_pct pct;
    delays delays;
} walk;

static void open_stream(walk *w, uint64_t run)
{
    dlab_rng_open(&w->runs.rng, w->runs.x->key, dlab_purpose_of("check.explorer.run"), run);
}

static bool begin_random(walk *w)
{
    open_stream(w, w->runs.x->runs + 1);
    return true;
}

static uint32_t choose_random(walk *w, uint32_t n) { return (uint32_t)dlab_rng_below(&w->runs.rng, n); }

static bool begin_causal(walk *w)
{
    open_stream(w, w->runs.x->runs + 1);
    dlab_causal_begin(&w->runs.causal, &w->runs.rng);
    return true;
}

static uint32_t choose_causal(walk *w, uint32_t n)
{
    return dlab_causal_choose(&w->runs.causal, &w->runs.rng, w->runs.runner.actions, n);
}

static bool begin_pct(walk *w)
{
    open_stream(w, w->runs.x->runs + 1);
    dlab_pct_begin(&w->pct, w->runs.x, &w->runs.rng);
    return true;
}

static uint32_t choose_pct(walk *w, uint32_t n)
{
    return dlab_pct_choose(&w->pct, &w->runs.rng, w->runs.runner.actions, n);
}

/* Advance to the next placement: the last delay moves to a later decision, together with those that could not
 * be placed. Returns false after the last placement. */
static bool begin_delayed(walk *w)
{
    delays *d = &w->delays;
    d->actor = d->next = d->decisions = 0;
    if (!d->began) {
        d->began = true;
        return true;
    }
    if (d->placements > 0) {
        const uint32_t last = d->placements - 1;
        d->open_from = d->placed[last].decision + 1;
        d->left++;
        if (--d->placed[last].count == 0) d->placements--;
        return true;
    }
    /* If no run could place this many delays, none can place more. */
    if (d->complete == 0 || d->total == w->runs.x->delays) return false;
    d->complete = 0;
    d->open_from = 0;
    d->left = ++d->total;
    return true;
}

static uint32_t delays_here(walk *w, uint32_t most)
{
    delays *d = &w->delays;
    const uint32_t decision = d->decisions++;
    if (decision < d->open_from) {
        if (d->next == d->placements || d->placed[d->next].decision != decision) return 0;
        return d->placed[d->next++].count;
    }
    const uint32_t count = d->left < most ? d->left : most;
    if (count == 0) return 0;
    d->placed[d->placements].decision = decision;
    d->placed[d->placements++].count = count;
    d->left -= count;
    return count;
}

static int toss_delayed(dlab_chooser *c, const dlab_choice *options, const double *odds, uint32_t n)
{
    (void)options;
    (void)odds;
    return (int)delays_here((walk *)(void *)c, n - 1);
}

/* Actions take turns by the distance of their actor from the one that acted last, and each delay skips one.
 * Without actors they keep the machine's order. */
static uint32_t choose_delayed(walk *w, uint32_t n)
{
    const dlab_machine *m = w->runs.m;
    uint32_t at = 0;
    uint64_t passed = 0; /* turns are counted from 1 */
    for (uint32_t again = delays_here(w, n - 1) + 1; again-- > 0;) {
        uint64_t nearest = UINT64_MAX;
        for (uint32_t i = 0; i < n; i++) {
            const uint32_t actor = m->actor != NULL ? m->actor(m, w->runs.runner.actions[i]) : 0;
            const uint32_t after = actor >= w->delays.actor ? 0 : m->processes;
            const uint64_t turn = (uint64_t)(actor + after - w->delays.actor) * n + i + 1;
            if (turn <= passed || turn >= nearest) continue;
            nearest = turn;
            at = i;
        }
        passed = nearest;
    }
    if (m->actor != NULL) w->delays.actor = m->actor(m, w->runs.runner.actions[at]);
    return at;
}

static const struct {
    bool (*begin)(walk *w); /* the next run; false: there is none */
    uint32_t (*choose)(walk *w, uint32_t n);
} strategies[] = {
    [DLAB_STRATEGY_RANDOM] = { begin_random, choose_random },
    [DLAB_STRATEGY_PCT] = { begin_pct, choose_pct },
    [DLAB_STRATEGY_DELAY_BOUNDED] = { begin_delayed, choose_delayed },
    [DLAB_STRATEGY_CAUSAL] = { begin_causal, choose_causal },
};

static uint32_t choose(void *arg, uint32_t n)
{
    walk *w = arg;
    return strategies[w->runs.x->strategy].choose(w, n);
}

static int all_runs(walk *w)
{
    dlab_exploration *x = w->runs.x;
    const uint64_t runs_max = x->runs_max != 0 ? x->runs_max : DLAB_RUNS_DEFAULT;
    while (x->runs < runs_max && (x->failures == 0 || x->all_failures) && strategies[x->strategy].begin(w)) {
        const int limit = dlab_runs_run(&w->runs, choose, w, &w->runs.coins);
        if (limit != DLAB_EXPLORER_LIMIT_NONE) return limit;
        if (w->delays.left > 0) continue; /* this run used fewer delays, so it has been counted before */
        w->delays.complete++;
        x->runs++;
        if (w->runs.broken != -1 && !dlab_runs_failed(&w->runs)) return DLAB_EXPLORER_LIMIT_MEMORY;
    }
    return DLAB_EXPLORER_LIMIT_RUNS;
}

static int check_options(const dlab_exploration *x, dlab_error *err)
{
    if (x->strategy == DLAB_STRATEGY_PCT && x->depth > DLAB_PCT_DEPTH_MAX)
        return dlab_fail(err, DLAB_ERANGE, "depth = %u is outside [0, %d]", x->depth, DLAB_PCT_DEPTH_MAX);
    if (x->strategy == DLAB_STRATEGY_DELAY_BOUNDED && x->delays > DELAYS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "delays = %u is outside [0, %d]", x->delays, DELAYS_MAX);
    return DLAB_OK;
}

int dlab_explore_runs(dlab_exploration *x, dlab_error *err)
{
    walk w = { .pct.depth = 0 };
    const uint32_t most = x->machine->actions_max;
    const size_t bytes = 2 * (size_t)most * sizeof(dlab_pct_offer);
    dlab_pct_offer *offers = NULL;
    if (check_options(x, err)) return err->code;
    bool ready = dlab_runs_open(&w.runs, x) == DLAB_OK;
    if (x->strategy == DLAB_STRATEGY_DELAY_BOUNDED) w.runs.coins.pick = toss_delayed;
    if (ready && x->strategy == DLAB_STRATEGY_PCT) {
        offers = dlab_memory_zeroed(&w.runs.memory, bytes, NULL);
        ready = offers != NULL;
        w.pct.offers = offers;
        w.pct.before = ready ? offers + most : NULL;
    }
    if (ready) x->limit = all_runs(&w);
    dlab_memory_free(&w.runs.memory, offers, bytes);
    dlab_runs_close(&w.runs);
    return DLAB_OK;
}
