/* See internal.h. Shortens a failure while its cause stays, by deleting the clients' operations first, then
 * faults, and then other steps and waits (cost.h). Each attempt is a whole run, and the steps that it really
 * took are the next script. So the deletion of one step also removes all that depended on it. Attempts are
 * made from the outline of the best script (outline.c). */
#include "engine/base/deletion.h"
#include "engine/swarm/majority.h"
#include "engine/swarm/shorten.h"

enum { LASTING_DRAWS = 48 }; /* of the faults that last, for each beginning of a script */

static int64_t pace_of(const shortener *s) { return later_of(1, (int64_t)s->best.recipe.scale / PACE); }

static int copy_steps(shortener *s, swarm_script *to, const swarm_script *from, size_t count)
{
    to->count = 0;
    if (dlab_rows_extend(to, count, &s->swarm->memory, s->err)) return s->err->code;
    if (count > 0) memcpy(to->rows, from->rows, count * sizeof *to->rows);
    return DLAB_OK;
}

static void copy_script(shortener *s, costed_script *to, const costed_script *from)
{
    if (copy_steps(s, &to->script, &from->script, from->script.count)) return;
    to->recipe = from->recipe;
    to->cost = from->cost;
    to->ticks = from->ticks;
    to->end = from->end;
}

static void make_outline(shortener *s)
{
    if (copy_steps(s, &s->outline, &s->best.script, s->best.script.count)) return;
    if (s->drops_ticks) dlab_swarm_drop_ticks(&s->outline);
}

/* Begin an attempt as a copy of the outline. */
static int begin_attempt(shortener *s) { return copy_steps(s, &s->attempt, &s->outline, s->outline.count); }

bool dlab_swarm_fails_alike(shortener *s, const swarm_recipe *recipe)
{
    const dlab_swarm_outcome *wanted = &s->swarm->outcome, *outcome = &s->run->outcome;
    if (dlab_swarm_play(s->swarm, s->run, recipe, &s->attempt, DLAB_SWARM_SHORTENING, s->err)) return false;
    s->work += s->run->work + RUN_WORK;
    return outcome->verdict == wanted->verdict && strcmp(outcome->cause, wanted->cause) == 0;
}

/* A run that is stuck has a long heal_time. Most runs that are not stuck show it in the usual one. */
bool dlab_swarm_seems_to_fail_alike(shortener *s, const swarm_recipe *recipe, bool confirms)
{
    swarm_recipe brief = *recipe;
    brief.heal_time = HEAL_TIME * recipe->scale;
    if (!is_stuck(s) || brief.heal_time >= recipe->heal_time) return dlab_swarm_fails_alike(s, recipe);
    return dlab_swarm_fails_alike(s, &brief) && (!confirms || dlab_swarm_fails_alike(s, recipe));
}

/* Play a script as a replay will, in which no step and no message stands in for another. */
bool dlab_swarm_replay_fails_alike(shortener *s, const swarm_recipe *recipe, const swarm_script *script)
{
    const bool takes_similar = s->run->takes_similar;
    if (s->err->code != DLAB_OK || copy_steps(s, &s->attempt, script, script->count)) return false;
    for (size_t k = 0; k < s->attempt.count; k++) {
        s->attempt.rows[k].ends_count = false;
        s->attempt.rows[k].is_flexible = false;
    }
    s->run->takes_similar = false;
    s->run->scripted_max = 0;
    const bool fails = dlab_swarm_fails_alike(s, recipe);
    s->run->takes_similar = takes_similar;
    return fails;
}

/* Play the best script as a replay will, and go back to the last one that did fail so if it does not. A stuck
 * run needs its long heal_time, which takes too many steps to give it to each attempt. After one
 * such setback, each better script is confirmed at once. */
static bool confirm(shortener *s)
{
    const bool fails = dlab_swarm_replay_fails_alike(s, &s->best.recipe, &s->best.script);
    if (fails) {
        copy_script(s, &s->confirmed, &s->best);
    } else if (s->confirmed.recipe.mode >= MODE_ENDS) {
        s->confirms_each = true;
        copy_script(s, &s->best, &s->confirmed);
        make_outline(s);
    }
    return fails;
}

/* The steps of the script that `run` has just followed. */
static size_t count_scripted(const dlab_swarm_run *run)
{
    return run->script != NULL ? run->taken.count : run->scripted_steps;
}

/* Play the attempt. It becomes the best script if it fails in the same way and costs at most `most`. */
static bool try_attempt(shortener *s, const swarm_recipe *recipe, size_t most)
{
    dlab_swarm_run *run = s->run;
    run->scripted_max = most == SIZE_MAX ? 0 : s->best.script.count + s->best.ticks / 4;
    if (!may_go_on(s) || !dlab_swarm_seems_to_fail_alike(s, recipe, false)) return false;
    const size_t count = count_scripted(run);
    const size_t ticks = dlab_swarm_mark_ticks(run, &s->ticks, count);
    const bool goes_on = s->counts_unscripted && run->steps_in_faults > count;
    const size_t cost = cost_of_run(run, goes_on ? run->steps_in_faults : count, ticks);
    if (cost > most || copy_steps(s, &s->best.script, &run->taken, count)) return false;
    s->best.recipe = *recipe;
    s->best.cost = cost;
    s->best.ticks = ticks;
    s->best.end = run->script_time;
    make_outline(s);
    return !s->confirms_each || confirm(s);
}

static bool try_shorter(shortener *s) { return try_attempt(s, &s->best.recipe, s->best.cost - 1); }

/* --- Deleting */

static bool is_at_node(const swarm_step *step, const swarm_step *example)
{
    return step->node == example->node;
}

static bool is_of_type(const swarm_step *step, const swarm_step *example)
{
    return step->kind == example->kind && step->label == example->label && step->is_copy == example->is_copy;
}

static bool is_any(const swarm_step *step, const swarm_step *example)
{
    (void)step;
    (void)example;
    return true;
}

/* Make an attempt without the steps from `first` to before `end` that are like the first one. Returns the
 * time that they waited. The later steps keep their times, or else happen that much earlier. */
static int64_t leave_out(shortener *s, size_t first, size_t end, bool keeps_times)
{
    const swarm_step *steps = s->outline.rows;
    int64_t deleted_wait = 0, passed_on = 0;
    if (begin_attempt(s)) return 0;
    s->attempt.count = first;
    for (size_t k = first; k < s->outline.count; k++) {
        if (k < end && s->is_alike(&steps[k], &steps[first])) {
            const bool is_paced = s->ticks.count == 0 && steps[k].wait <= pace_of(s);
            deleted_wait += is_paced ? 0 : steps[k].wait;
            continue;
        }
        s->attempt.rows[s->attempt.count] = steps[k];
        s->attempt.rows[s->attempt.count++].wait += keeps_times ? deleted_wait - passed_on : 0;
        passed_on = deleted_wait;
    }
    return passed_on;
}

/* Time that passes costs steps if timers fire in it, so a whole stretch is first tried without its time. */
static bool try_deleting(shortener *s, size_t first, size_t end)
{
    const bool time_costs = s->ticks.count > 0 || !swarm_allows(s->run, DLAB_SWARM_PAUSE);
    const bool is_whole = s->is_alike == is_any;
    if (time_costs && is_whole && leave_out(s, first, end, false) > 10 * pace_of(s) && try_shorter(s))
        return true;
    (void)leave_out(s, first, end, true);
    return try_shorter(s);
}

/* Try to delete each group of like steps, such as all steps of a node. */
static void delete_groups(shortener *s, step_filter *is_alike)
{
    s->is_alike = is_alike;
    for (size_t first = 0; first < s->outline.count && may_go_on(s);) {
        size_t earlier = 0;
        while (!is_alike(&s->outline.rows[earlier], &s->outline.rows[first])) earlier++;
        if (earlier < first || !try_deleting(s, first, SIZE_MAX)) first++;
    }
}

static size_t count_steps_to_try(void *owner)
{
    const shortener *s = owner;
    return may_go_on(s) ? s->outline.count : 0;
}

/* Places count from the end of the script, where less depends on a step. */
static bool try_deleting_from_end(void *owner, size_t first, size_t end)
{
    shortener *s = owner;
    return try_deleting(s, s->outline.count - end, s->outline.count - first);
}

static void delete_stretches(shortener *s, size_t length, size_t stride, step_filter *is_alike)
{
    s->is_alike = is_alike;
    (void)dlab_delete_stretches(&(dlab_deleter){ s, count_steps_to_try, try_deleting_from_end }, length,
                                stride);
}

static size_t count_wanted(void *owner)
{
    const shortener *s = owner;
    return may_go_on(s) ? count_steps_that(s->is_wanted, s->run, s->outline.rows, s->outline.count) : 0;
}

/* Try without the wanted steps at the places from `first` to `last`, or else only without these two. Places
 * count from the end of the script. The other steps keep their times. */
static bool try_without_wanted(shortener *s, size_t first, size_t last, bool spares_between)
{
    if (begin_attempt(s)) return false;
    swarm_step *steps = s->attempt.rows;
    size_t first_kept = s->attempt.count, place = 0;
    for (size_t k = s->attempt.count; k-- > 0;) {
        const bool is_wanted = s->is_wanted(s->run, &steps[k]);
        const bool is_between = !spares_between && place > first && place < last;
        const bool is_deleted = is_wanted && (place == first || place == last || is_between);
        place += is_wanted;
        if (!is_deleted) steps[--first_kept] = steps[k];
        else if (first_kept < s->attempt.count) steps[first_kept].wait += steps[k].wait;
    }
    s->attempt.count -= first_kept;
    memmove(steps, steps + first_kept, s->attempt.count * sizeof *steps);
    return try_shorter(s);
}

static bool try_deleting_wanted(void *owner, size_t first, size_t end)
{
    return try_without_wanted(owner, first, end - 1, false);
}

/* Delete operations or faults. No similar message may stand in for a missing one, so all that they caused
 * goes with them. Some can go only in pairs, such as taking a lock and releasing it. */
static void delete_with_effects(shortener *s, step_test *is_wanted)
{
    const bool takes_similar = s->run->takes_similar;
    const dlab_deleter deleter = { s, count_wanted, try_deleting_wanted };
    s->run->takes_similar = false;
    s->is_wanted = is_wanted;
    for (size_t length = (count_wanted(s) + 1) / 2; length > 0; length /= 2)
        (void)dlab_delete_stretches(&deleter, length, length);
    for (size_t last = 1; last < count_wanted(s) && count_wanted(s) <= PAIRED_MAX; last++)
        for (size_t first = 0; first < last && last < count_wanted(s); first++)
            (void)try_without_wanted(s, first, last, true);
    s->run->takes_similar = takes_similar;
}

/* Try the causal past of the last step alone: the earlier steps of its node, those that have sent messages to
 * these, and so on. Crashes stay, and cuts go, because a script can lose any message by itself. */
static void keep_causes(shortener *s)
{
    if (s->outline.count == 0 || s->best.recipe.mode != MODE_ENDS || begin_attempt(s)) return;
    uint32_t needed_until[DLAB_SWARM_NODES_MAX] = { 0 }; /* for each node: the number of a step */
    swarm_step *steps = s->attempt.rows;
    size_t first_kept = s->attempt.count;
    needed_until[steps[first_kept - 1].node] = steps[first_kept - 1].number;
    for (size_t k = s->attempt.count; k-- > 0;) {
        const swarm_step step = steps[k];
        const bool is_of_network = step.kind == STEP_CUT || step.kind == STEP_HEAL;
        if (first_kept < s->attempt.count && (is_of_network || step.number > needed_until[step.node])) {
            steps[first_kept].wait += step.wait;
            continue;
        }
        if (step.kind == STEP_DELIVER && step.sent_by > needed_until[step.from])
            needed_until[step.from] = step.sent_by;
        steps[--first_kept] = step;
    }
    s->attempt.count -= first_kept;
    memmove(steps, steps + first_kept, s->attempt.count * sizeof *steps);
    if (first_kept > 0) (void)try_shorter(s);
}

/* The index after the last step of a server that another node hears of; 0 if there is none. */
static size_t find_last_heard(const swarm_script *script, uint32_t server)
{
    uint32_t last_heard = 0;
    for (const swarm_step *step = script->rows; step < script->rows + script->count; step++)
        if (step->kind == STEP_DELIVER && step->from == server && step->sent_by > last_heard)
            last_heard = step->sent_by;
    size_t index = 0;
    while (index < script->count && script->rows[index].number <= last_heard) index++;
    return index;
}

/* The timers of a server that cannot be paused go on firing after it has played its part. So try to crash it
 * for good, which the other nodes cannot tell from the loss of its messages. */
static void crash_unneeded_servers(shortener *s)
{
    const dlab_swarm_run *run = s->run;
    if (swarm_allows(run, DLAB_SWARM_PAUSE) || !swarm_allows(run, DLAB_SWARM_CRASH)) return;
    for (uint32_t server = 0; server < run->servers && s->best.recipe.mode == MODE_ENDS; server++) {
        const size_t first = find_last_heard(&s->outline, server);
        if (first == s->outline.count || s->outline.rows[s->outline.count - 1].node == server) continue;
        if (begin_attempt(s) || dlab_rows_extend(&s->attempt, 1, &s->swarm->memory, s->err)) return;
        swarm_step *steps = s->attempt.rows;
        memmove(&steps[first + 1], &steps[first], (s->outline.count - first) * sizeof *steps);
        steps[first] = (swarm_step){ .kind = STEP_CRASH, .node = server, .is_flexible = true };
        for (size_t k = first + 1; k < s->attempt.count; k++)
            if (steps[k].node == server && steps[k].kind == STEP_RESTART) steps[k].kind = STEP_CRASH;
        (void)try_attempt(s, &s->best.recipe,
                          s->best.cost > 2 * STEP_COST ? s->best.cost - 2 * STEP_COST : 0);
    }
}

/* --- Waits */

/* Try to let the steps from `first` to before `end` happen as early as they can. If that fails, try
 * halves. */
static void hurry(shortener *s, size_t first, size_t end, size_t shortest)
{
    bool waits = false;
    if (!may_go_on(s) || begin_attempt(s)) return;
    for (size_t k = first; k < end && k < s->attempt.count; k++) {
        waits |= s->attempt.rows[k].wait > pace_of(s) && !s->attempt.rows[k].ends_count;
        s->attempt.rows[k].wait = earlier_of(s->attempt.rows[k].wait, pace_of(s));
    }
    if (!waits || try_attempt(s, &s->best.recipe, s->best.cost) || end - first <= shortest) return;
    hurry(s, first + (end - first) / 2, end, shortest);
    hurry(s, first, first + (end - first) / 2, shortest);
}

/* Try to give each step a time of its own, so that a scene shows one after the other. */
static void spread(shortener *s)
{
    if (begin_attempt(s)) return;
    for (size_t k = 0; k < s->attempt.count; k++)
        s->attempt.rows[k].wait = later_of(s->attempt.rows[k].wait, pace_of(s));
    (void)try_attempt(s, &s->best.recipe, s->best.cost);
}

/* Try to end the faults with the last step, which makes the calm time after it shorter. */
static void shorten_duration(shortener *s)
{
    swarm_recipe shorter = s->best.recipe;
    shorter.duration = (uint64_t)later_of(s->best.end + pace_of(s), dlab_ns(1e-3));
    if (shorter.mode != MODE_SETTLES || shorter.duration >= s->best.recipe.duration) return;
    if (begin_attempt(s) == DLAB_OK) (void)try_attempt(s, &shorter, s->best.cost);
}

/* Try to give a script more time. Deletions often make other steps wait, and the run must not end first. */
static void extend_duration(shortener *s)
{
    swarm_recipe longer = s->best.recipe;
    longer.duration *= 4;
    const bool is_tight = s->best.end > (int64_t)s->best.recipe.duration / 4;
    if (!is_tight || s->swarm->duration > 0 || longer.duration > (uint64_t)dlab_ns(DURATION_MAX)) return;
    if (begin_attempt(s) == DLAB_OK) (void)try_attempt(s, &longer, s->best.cost + s->best.cost / 8);
}

/* The time at which the faults can end after the first `count` steps of the outline. */
static uint64_t duration_of_beginning(const shortener *s, size_t count)
{
    int64_t end = pace_of(s);
    for (size_t k = 0; k < count; k++) end += s->outline.rows[k].wait;
    return (uint64_t)later_of(end, dlab_ns(1e-3));
}

/* Try only the first `count` steps of the outline. */
static bool try_beginning(shortener *s, const swarm_recipe *recipe, size_t count)
{
    if (copy_steps(s, &s->attempt, &s->outline, count)) return false;
    return try_attempt(s, recipe, s->best.cost - 1);
}

/* Try a beginning with other seeds. That is cheap, because a run that serves a client ends soon. */
static bool try_other_seeds(shortener *s, size_t count, uint64_t duration)
{
    swarm_recipe recipe = s->best.recipe;
    recipe.duration = duration;
    for (unsigned draw = 0; draw < LASTING_DRAWS && duration < s->best.recipe.duration; draw++) {
        recipe.seed = CALM_SEEDS + low_bits(dlab_row_key(s->found.seed, 0, s->drawn_runs++), SEED_BITS);
        if (try_beginning(s, &recipe, count) && confirm(s)) return true;
    }
    return false;
}

/* The faults that last are drawn from the seed and from the state after the script: who leads, who is down.
 * With the same seed, a shorter run mostly gets other faults, which do no harm. Deleting steps does not help
 * then, because the nodes fill the same duration with others. So draw these faults anew: first after one
 * scale without any fault, and then after ever longer beginnings of the script. */
static void redraw_lasting_faults(shortener *s)
{
    if (strcmp(s->swarm->outcome.cause, DLAB_MAJORITY_PROGRESS) != 0 || is_readable(&s->best)) return;
    if (try_other_seeds(s, 0, s->best.recipe.scale)) return;
    for (size_t count = READABLE / 2; count < s->outline.count / 2 && may_go_on(s); count *= 2)
        if (try_other_seeds(s, count, duration_of_beginning(s, count))) return;
}

/* Find by bisection how early the faults of a stuck run can end. The waits must still be the original
 * ones. */
static void end_faults_early(shortener *s)
{
    for (size_t too_few = 0; too_few + 1 + s->outline.count / 16 < s->outline.count && may_go_on(s);) {
        const size_t count = (too_few + s->outline.count) / 2;
        swarm_recipe shorter = s->best.recipe;
        shorter.duration = duration_of_beginning(s, count);
        if (!try_beginning(s, &shorter, count)) too_few = count;
    }
}

/* --- Single steps */

/* The steps that a reader sees of that run. */
static size_t count_shown(const dlab_swarm_run *run)
{
    return run->recipe.mode == MODE_SETTLES ? run->steps_in_faults : count_scripted(run);
}

/* Replay the shortest script without one step. Keep the result if it fails in fewer steps than `shown`. */
static bool try_without_step(shortener *s, size_t index, size_t shown)
{
    const swarm_recipe *recipe = &s->shortest.recipe;
    if (copy_steps(s, &s->attempt, &s->shortest.script, s->shortest.script.count)) return false;
    swarm_step *steps = s->attempt.rows;
    if (index + 1 < s->attempt.count) steps[index + 1].wait += steps[index].wait;
    memmove(&steps[index], &steps[index + 1], (--s->attempt.count - index) * sizeof *steps);
    if (!dlab_swarm_seems_to_fail_alike(s, recipe, false) || count_shown(s->run) >= shown) return false;
    if (copy_steps(s, &s->outline, &s->run->taken, count_scripted(s->run))) return false;
    if (!dlab_swarm_replay_fails_alike(s, recipe, &s->outline) || count_shown(s->run) >= shown) return false;
    return copy_steps(s, &s->shortest.script, &s->outline, s->outline.count) == DLAB_OK;
}

void dlab_swarm_delete_single_steps(shortener *s)
{
    swarm_script *script = &s->shortest.script;
    if (s->shortest.recipe.mode < MODE_ENDS || !dlab_swarm_replay_fails_alike(s, &s->shortest.recipe, script))
        return;
    size_t shown = count_shown(s->run);
    s->run->takes_similar = false;
    for (size_t k = 0; k < script->count; k++)
        script->rows[k].ends_count = script->rows[k].is_flexible = false;

    /* Go round the script from its end, until every step has been tried since the last deletion. */
    const uint64_t until = s->work + WORK_MIN;
    for (size_t index = 0, vain = 0; vain < script->count && s->work < until && s->err->code == DLAB_OK;) {
        index = (index == 0 || index > script->count ? script->count : index) - 1;
        vain++;
        if (!try_without_step(s, index, shown)) continue;
        shown = count_shown(s->run);
        vain = 0;
    }
}

/* --- Rounds */

/* Leave the ticks out of the outline if it still fails without them. */
static void try_dropping_ticks(shortener *s)
{
    if (s->ticks.count == 0) return;
    s->drops_ticks = true;
    make_outline(s);
    if (begin_attempt(s) || try_attempt(s, &s->best.recipe, s->best.cost)) return;
    s->drops_ticks = false;
    make_outline(s);
}

static void shorten_once(shortener *s)
{
    try_dropping_ticks(s);
    keep_causes(s);
    delete_with_effects(s, begins_operation);
    delete_with_effects(s, begins_fault);
    delete_groups(s, is_of_type);
    delete_groups(s, is_at_node);
    for (size_t length = (s->outline.count + 1) / 2; length > 0 && may_go_on(s); length /= 2) {
        hurry(s, 0, s->outline.count, 4 * length);
        delete_stretches(s, length, length, is_any);
        if (length > 2) delete_stretches(s, 2 * length, length, is_at_node);
        keep_causes(s);
        shorten_duration(s);
        (void)confirm(s);
    }
}

/* Make the first script from the run that has just failed; false if it does not fail in the same way. */
static bool repeat_as_script(shortener *s)
{
    dlab_swarm_run *run = s->run;
    swarm_recipe recipe = run->recipe;
    recipe.steps_max = s->found.steps_max;
    recipe.mode = is_stuck(s) ? MODE_SETTLES : MODE_ENDS;
    recipe.least_delay = (uint64_t)earlier_of(run->lessons.least_delay, run->lessons.most_delay);
    if (!swarm_allows(run, DLAB_SWARM_DELAY))
        recipe.most_delay = (uint64_t)later_of(1, run->lessons.most_delay);
    if (run->recipe.mode < MODE_ENDS) recipe.most_own_delay = (uint64_t)run->lessons.most_own_delay;
    const size_t count = recipe.mode == MODE_SETTLES ? run->steps_in_faults : run->taken.count;
    s->ticks = dlab_swarm_find_ticks(run);
    s->confirmed.recipe = s->found;
    s->drops_ticks = s->confirms_each = run->takes_similar = false;
    if (copy_steps(s, &s->attempt, &run->taken, count) == DLAB_OK && try_attempt(s, &recipe, SIZE_MAX))
        (void)confirm(s);
    return s->confirmed.recipe.mode >= MODE_ENDS;
}

/* Shorten the run that has just failed, and keep its script if it is the shortest so far. Rounds take turns
 * in whether a missing message is replaced by a similar one, because each way finds deletions that the other
 * does not. */
void dlab_swarm_shorten_run(shortener *s)
{
    if (!repeat_as_script(s)) return;
    if (is_stuck(s)) {
        redraw_lasting_faults(s);
        end_faults_early(s);
        (void)confirm(s);
    } else {
        extend_duration(s);
    }
    for (unsigned round = 0; may_go_on(s); round++) {
        const size_t before = s->best.cost;
        s->run->takes_similar = round % 2 == 1;
        shorten_once(s);
        if (round > 0 && s->best.cost == before) break;
    }

    /* The last touches are made even if the work is used up. */
    const uint64_t work_max = s->work_max;
    s->work_max = UINT64_MAX;
    crash_unneeded_servers(s);
    spread(s);
    shorten_duration(s);
    (void)confirm(s);
    s->work_max = work_max;
    if (s->shortest.recipe.mode < MODE_ENDS || s->confirmed.cost < s->shortest.cost)
        copy_script(s, &s->shortest, &s->confirmed);
}
