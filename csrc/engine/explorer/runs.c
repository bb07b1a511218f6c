/* See runs.h. */
#include "engine/explorer/runs.h"

enum { TABLE_FIRST = 1 << 10 };
enum { POLL_EVERY = 256 }; /* steps between two polls */

static int toss(dlab_chooser *c, const dlab_choice *options, const double *odds, uint32_t n)
{
    (void)options;
    (void)odds;
    return (int)dlab_rng_below(&((dlab_runs *)(void *)c)->rng, n);
}

static size_t causal_size(const dlab_runs *r) { return r->m->actions_max * sizeof *r->causal.before; }

int dlab_runs_open(dlab_runs *r, dlab_exploration *x)
{
    *r = (dlab_runs){ .x = x, .m = x->machine, .coins.pick = toss, .memory.fail_at = x->fail_at };
    (void)dlab_explorer_share(x, &r->memory);
    r->steps_max = x->steps_max != 0 ? x->steps_max : DLAB_STEPS_DEFAULT;
    r->record = (dlab_choices){ .memory = &r->memory, .most = SIZE_MAX };
    r->coins.record = &r->record;
    x->limit = DLAB_EXPLORER_LIMIT_MEMORY;
    r->causal.before = dlab_memory_zeroed(&r->memory, causal_size(r), NULL);
    if (r->causal.before == NULL || dlab_runner_open(&r->runner, r->m, &r->memory, NULL) != DLAB_OK ||
        dlab_visited_open(&r->seen, TABLE_FIRST, &r->memory, NULL) != DLAB_OK)
        return DLAB_ENOMEM;
    x->generated = 1;
    return DLAB_OK;
}

void dlab_runs_close(dlab_runs *r)
{
    dlab_exploration *x = r->x;
    if (x->generated > 0) x->depth_reached = r->longest + 1;
    dlab_explorer_note_bytes(x, &r->memory);
    x->table_bytes = r->seen.slots != NULL ? r->seen.capacity * sizeof(uint64_t) : 0;
    dlab_choices_free(&r->record);
    dlab_memory_free(&r->memory, r->causal.before, causal_size(r));
    if (r->seen.slots != NULL) dlab_visited_close(&r->seen, &r->memory);
    dlab_runner_close(&r->runner, &r->memory);
}

void dlab_runs_count_state(dlab_runs *r)
{
    dlab_exploration *x = r->x;
    r->fresh = false;
    if (x->uncounted) return;
    x->uncounted = dlab_visited_reserve(&r->seen, x->distinct, &r->memory, NULL) != DLAB_OK;
    if (x->uncounted) return;
    r->fresh =
        dlab_visited_insert(&r->seen, dlab_explorer_fingerprint(x, r->runner.state, r->runner.scratch));
    x->distinct += r->fresh;
}

bool dlab_runs_step(dlab_runs *r, dlab_choice action, dlab_chooser *coins)
{
    dlab_note(coins, action);
    if (r->m->step(r->m, r->runner.state, action, coins) != DLAB_OK) return false;
    r->x->generated++;
    if (++r->steps > r->longest) r->longest = r->steps;
    return true;
}

/* Every PATIENCE steps, check whether the caller wants to stop or memory has run out. */
static int limit_of(dlab_runs *r)
{
    if (r->until_poll-- > 0) return DLAB_EXPLORER_LIMIT_NONE;
    r->until_poll = POLL_EVERY;
    if (dlab_explorer_stopped(r->x)) return DLAB_EXPLORER_LIMIT_STOPPED;
    return dlab_explorer_share(r->x, &r->memory) ? DLAB_EXPLORER_LIMIT_NONE : DLAB_EXPLORER_LIMIT_MEMORY;
}

int dlab_runs_run(dlab_runs *r, dlab_runs_choose *choose, void *arg, dlab_chooser *coins)
{
    const dlab_machine *m = r->m;
    dlab_runner_start(&r->runner);
    r->record.list.count = 0;
    r->steps = 0;
    for (;;) {
        dlab_runs_count_state(r);
        r->broken = dlab_explorer_check(m, r->runner.state);
        const int limit = limit_of(r);
        if (limit != DLAB_EXPLORER_LIMIT_NONE) return limit;
        if (r->broken != -1) break;
        const uint32_t n = m->actions(m, r->runner.state, r->runner.actions);
        if (n == 0 && dlab_explorer_stuck(m, r->runner.state)) r->broken = DLAB_BROKEN_END;
        if (n == 0 || r->steps == r->steps_max) break;
        const uint32_t i = choose(arg, n);
        if (i == n || !dlab_runs_step(r, r->runner.actions[i], coins)) break;
    }
    return r->record.incomplete ? DLAB_EXPLORER_LIMIT_MEMORY : DLAB_EXPLORER_LIMIT_NONE;
}

bool dlab_runs_failed(dlab_runs *r)
{
    dlab_exploration *x = r->x;
    x->failing_states += r->fresh;
    if (x->failures++ > 0) return true;
    for (size_t i = 0; i < r->record.list.count; i++)
        dlab_choices_note(&x->schedule, dlab_choices_list(&r->record)[i]);
    if (x->schedule.incomplete) return false;
    x->first_failure = x->runs;
    x->broken = r->broken;
    return true;
}
