/* See internal.h. Chooses the failures that shorten.c shortens, and divides the work among them.
 *
 * Deleting cannot make much of a run that is very long or that took a detour. So other runs are drawn too,
 * which are cut off before they are as long, for as long as they lead to fewer operations. */
#include "engine/swarm/shorten.h"

/* The steps that a script would need for the run that has just failed. */
static uint64_t steps_of_failure(const shortener *s)
{
    return is_stuck(s) ? s->run->steps_in_faults : s->run->work;
}

/* Draw runs of about `steps` steps until one fails in the same way, or the work has reached `until`. They
 * take turns between the size of the first failure and the smallest size. */
static bool draw_failure(shortener *s, uint64_t steps, uint64_t until)
{
    swarm_recipe recipe = s->found;
    uint64_t smallest = recipe.nodes;
    for (size_t k = 0; k < DLAB_SWARM_SIZES_MAX && s->swarm->sizes[k] != 0; k++)
        if (s->swarm->sizes[k] < smallest) smallest = s->swarm->sizes[k];

    /* A run that is cut off cannot be stuck, so its faults end earlier instead. */
    const double share = fmin(1, (double)steps / (double)(s->found_steps + 1));
    if (!is_stuck(s)) recipe.steps_max = (uint64_t)later_of(1, (int64_t)steps);
    else if (s->swarm->duration == 0)
        recipe.duration = (uint64_t)later_of(dlab_ns(1e-3), (int64_t)(share * (double)recipe.duration));
    while (s->work < until && may_go_on(s)) {
        recipe.seed = CALM_SEEDS + low_bits(dlab_row_key(s->found.seed, 0, s->drawn_runs), SEED_BITS);
        recipe.nodes = s->drawn_runs++ % 2 == 0 ? smallest : s->found.nodes;
        if (dlab_swarm_seems_to_fail_alike(s, &recipe, true)) return true;
    }
    return false;
}

/* Replace the run that has just failed by shorter ones, while the work is too little for an attempt for each
 * of its steps. */
static void draw_shorter_failure(shortener *s)
{
    swarm_recipe recipe = s->found;
    for (uint64_t steps = s->found_steps; steps * steps > s->work_max; steps = steps_of_failure(s)) {
        if (!draw_failure(s, steps * 2 / 3, s->work_max / 3)) {
            (void)dlab_swarm_fails_alike(s, &recipe);
            return;
        }
        recipe = s->run->recipe;
    }
}

static size_t fewest_operations(const shortener *s)
{
    return count_steps_that(begins_operation, s->run, s->shortest.script.rows, s->shortest.script.count);
}

/* Shorten other failures of at most `steps` steps while the number of operations falls. This takes at most a
 * quarter of the search's limit, and twice the work that the first script took. */
static void draw_fewer_operations(shortener *s, uint64_t steps)
{
    const uint64_t limit = s->swarm->steps_max > 0 ? s->swarm->steps_max : WORK_MIN;
    const uint64_t until =
        s->work + (uint64_t)fmin((double)limit / 4, 2 * (double)(s->swarm->steps + s->work));
    for (unsigned vain_runs = 0; vain_runs < VAIN_RUNS_MAX && fewest_operations(s) > OPERATIONS_FEW;) {
        const size_t before = fewest_operations(s);
        if (!draw_failure(s, steps, until)) return;
        steps = steps_of_failure(s);
        dlab_swarm_shorten_run(s);
        vain_runs = fewest_operations(s) < before ? 0 : vain_runs + 1;
    }
}

/* Deleting steps makes timers late. Find out whether the shortest script also fails if none of them is. */
static void check_lateness(shortener *s)
{
    swarm_recipe punctual = s->shortest.recipe;
    if (punctual.mode < MODE_ENDS || !swarm_allows(s->run, DLAB_SWARM_PAUSE)) return;
    punctual.excluded |= 1u << DLAB_SWARM_PAUSE;
    s->shortest.recipe.needs_no_lateness = dlab_swarm_replay_fails_alike(s, &punctual, &s->shortest.script);
}

/* The steps that the attempts may take, unless the script is still too long to read after them. */
static uint64_t usual_work_of(const dlab_swarm *swarm)
{
    return (uint64_t)fmin(fmax((double)swarm->steps_max / USUAL_SHARE, WORK_MIN), USUAL_WORK_MAX);
}

/* Go on with a script that is too long to read, for as many steps as the search may take. If it stays far
 * too long, or no script has repeated the failure, try other failures of at most `steps` steps. */
static void work_until_readable(shortener *s, uint64_t steps)
{
    const bool has_script = s->shortest.recipe.mode >= MODE_ENDS;
    s->work_max = (uint64_t)fmin((double)s->swarm->steps_max, WORK_MAX);
    if (is_readable(&s->shortest) || s->work >= s->work_max) return;
    if (has_script && dlab_swarm_replay_fails_alike(s, &s->shortest.recipe, &s->shortest.script))
        dlab_swarm_shorten_run(s);
    if (has_script && s->shortest.script.count - s->shortest.ticks <= 2 * READABLE) return;
    const bool draws = s->found.mode == MODE_DRAWN && s->swarm->steps < s->work_max / 3;
    while (draws && !is_readable(&s->shortest) && draw_failure(s, steps, s->work_max * 3 / 4))
        dlab_swarm_shorten_run(s);
}

/* If a script ends before its duration does, the nodes and clients go on by themselves, and a reader sees
 * their steps too. Shorten these as well. To count them from the start would block deletions that let the
 * duration shrink afterwards. */
static void shorten_unscripted_steps(shortener *s)
{
    if (s->shortest.recipe.mode != MODE_SETTLES) return;
    if (!dlab_swarm_replay_fails_alike(s, &s->shortest.recipe, &s->shortest.script)) return;
    const size_t shown = s->run->steps_in_faults;
    const size_t operations = count_steps_that(begins_operation, s->run, s->run->taken.rows, shown);
    if (operations <= fewest_operations(s)) return;
    s->counts_unscripted = true;
    s->shortest.cost = cost_of_run(s->run, shown, 0);
    s->work = 0;
    s->work_max = WORK_MIN;
    dlab_swarm_shorten_run(s);
}

int dlab_swarm_shorten(dlab_swarm *swarm, dlab_swarm_run *run, swarm_recipe *recipe, swarm_script *script,
                       dlab_error *err)
{
    shortener s = { .swarm = swarm, .run = run, .found = *recipe, .err = err };
    s.work_max = usual_work_of(swarm);
    s.found_steps = steps_of_failure(&s);
    s.shortest = (costed_script){ .recipe = *recipe, .script = *script };

    /* A failure that took long to find will not come again. */
    const bool draws = recipe->mode == MODE_DRAWN && swarm->steps < s.work_max / 3;
    if (draws) draw_shorter_failure(&s);
    const uint64_t steps = steps_of_failure(&s);
    if (err->code == DLAB_OK) dlab_swarm_shorten_run(&s);
    if (s.work_max / 2 > WORK_MIN) s.work_max /= 2; /* further runs gain less */
    else s.work_max = WORK_MIN;
    while (draws && !is_readable(&s.shortest) && draw_failure(&s, steps, s.work_max * 3 / 4))
        dlab_swarm_shorten_run(&s);
    if (draws) draw_fewer_operations(&s, steps);
    work_until_readable(&s, steps);
    shorten_unscripted_steps(&s);
    dlab_swarm_delete_single_steps(&s);
    check_lateness(&s);

    *script = s.shortest.script;
    *recipe = s.shortest.recipe;
    dlab_rows_free(&s.best.script, &swarm->memory);
    dlab_rows_free(&s.confirmed.script, &swarm->memory);
    dlab_rows_free(&s.outline, &swarm->memory);
    dlab_rows_free(&s.attempt, &swarm->memory);
    return err->code;
}
