/* A study of a rare event by multilevel splitting with fixed effort. It has three parts, each with runs of
 * its own: a survey chooses what a cycle is, a pilot chooses the levels, and independent batches estimate.
 *
 * A batch starts the same number of trials in every stage. Those of the first stage begin a cycle; later ones
 * continue the hits of the stage before. The product of the shares of hits is an unbiased estimate of the
 * probability that a cycle has the event. The mean time until the event is the mean length of a cycle, which
 * the event cuts short, divided by that probability.
 *
 * With rare causes, the pilot and the batches are repeated for each stratum; see rare_causes.c. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include <distlab/real.h>

#include "app/rare_study.h"

enum {
    SURVEY_TRIALS = 64,
    SURVEY_EVENTS = 20000, /* of each */
    CYCLE_EVENTS = 2000,   /* a system whose busy periods have more on average is seldom empty */
    WARMUP_CYCLES = 32,    /* of such a system */
    PILOT_TRIALS = 256,
    PILOT_TRIALS_MAX = 65536,
    PILOT_HITS_MIN = 8,
    PILOT_SHARE = 8, /* at least one trial in so many is to reach the next level */
    EFFORT_MIN = 64,
    BATCHES_MIN = 16,
    BATCHES_FOR_INTERVAL = 2, /* these run even beyond runs_max */
    TRIALS_AT_ONCE = 32768
};

/* The trials of a stage for each unit of sum(1 / share). A batch then has a relative variance near 1/3. */
static const double EFFORT_FACTOR = 3;
static const double PROBABILITY_MIN = 1e-100;
/* A stratum gets no further level once its probability is below this share of the others. */
static const double STRATUM_SHARE_MIN = 1e-3;

/* --- Stages --------------------------------------------------------------------------------------------- */

static uint64_t runs_left(const study *s)
{
    return s->rare->runs < s->runs_max ? s->runs_max - s->rare->runs : 0;
}

/* The weight that makes up for forcing the cause of the current stratum. */
static double weight_of_stratum(const study *s)
{
    return s->runner.forced == DLAB_NO_CHANCE ? 1 : s->runner.chances.rows[s->runner.forced].horizon;
}

static bool ends_with_event(const study *s) { return s->levels[s->stage_count - 1] == s->rare->reaches; }

static uint64_t next_key(study *s) { return dlab_child_key(s->rare->key, s->keys_used++); }

/* Add trials that continue the latest hits of a batch in turn, or that begin at time 0 if it has none. The
 * turn begins at a random hit, so that each can expect the same number of trials. */
static int add_trials(study *s, const batch *from, size_t count, dlab_error *err)
{
    dlab_rare_runner *runner = &s->runner;
    const uint64_t turn = next_key(s) >> 1;
    if (dlab_rows_reserve(&runner->trials, count, &s->rare->memory, err)) return err->code;
    for (size_t k = 0; k < count; k++) {
        const int32_t parent =
            from->hits > 0 ? (int32_t)(from->first_hit + (turn + k) % from->hits) : DLAB_NO_PARENT;
        runner->trials.rows[runner->trials.count++] =
            (dlab_rare_trial){ .key = next_key(s), .parent = parent };
    }
    return DLAB_OK;
}

/* Make the hits among these trials the latest ones of a batch. */
static int keep_hits(study *s, batch *to, const dlab_rare_trial *trials, size_t count, dlab_error *err)
{
    dlab_rare_runner *runner = &s->runner;
    to->first_hit = runner->hits.count;
    for (size_t k = 0; k < count; k++) {
        dlab_rare_trial hit = trials[k];
        if (!hit.hit) continue;
        hit.root =
            hit.parent == DLAB_NO_PARENT ? (int32_t)runner->hits.count : runner->hits.rows[hit.parent].root;
        if (dlab_rows_push(&runner->hits, &s->rare->memory, err, hit)) return err->code;
    }
    to->hits = runner->hits.count - to->first_hit;
    return DLAB_OK;
}

/* Run new trials of one batch until they reach the event or their cycles end. */
static int run_to_event(study *s, const batch *from, size_t count, dlab_error *err)
{
    s->runner.trials.count = 0;
    return add_trials(s, from, count, err) ? err->code
                                           : dlab_rare_run_trials(&s->runner, s->rare->reaches, err);
}

int dlab_rare_run_cycles(study *s, size_t count, dlab_error *err)
{
    return run_to_event(s, &(batch){ 0 }, count, err);
}

/* --- The survey and the pilot --------------------------------------------------------------------------- */

/* A system that is seldom empty counts as calm with its mean number of jobs, unless its long busy periods
 * mostly end with the event. */
static int choose_base(study *s, dlab_error *err)
{
    dlab_rare_runner *runner = &s->runner;
    runner->events_max = SURVEY_EVENTS;
    if (dlab_rare_run_cycles(s, SURVEY_TRIALS, err)) return err->code;
    runner->events_max = 0;
    double events = 0;
    double present = 0;
    int hits = 0;
    for (size_t k = 0; k < SURVEY_TRIALS; k++) {
        const dlab_rare_trial *trial = &runner->trials.rows[k];
        events += trial->events;
        present += trial->present;
        hits += trial->hit;
    }
    if (events <= SURVEY_TRIALS * CYCLE_EVENTS || hits >= SURVEY_TRIALS / 4) return DLAB_OK;
    s->rare->base = (int64_t)(present / events);
    runner->warmup_cycles = s->rare->base > 0 ? WARMUP_CYCLES : 0;
    return DLAB_OK;
}

static size_t count_reaching(const dlab_rare_runner *runner, int64_t level)
{
    size_t count = 0;
    for (size_t k = 0; k < runner->trials.count; k++) count += runner->trials.rows[k].highest >= level;
    return count;
}

/* The highest level above `last` that enough trials have reached. It is never one that all have reached,
 * unless that is the event. */
static int64_t choose_level(const study *s, int64_t last)
{
    const size_t trials = s->runner.trials.count;
    int64_t level = last + 1;
    for (int64_t above = s->rare->reaches; level < above;) {
        const int64_t middle = above - (above - level) / 2;
        if (count_reaching(&s->runner, middle) * PILOT_SHARE >= trials) level = middle;
        else above = middle - 1;
    }
    return level < s->rare->reaches && count_reaching(&s->runner, level) == trials ? level + 1 : level;
}

/* Choose the next level, and leave the pilot at it. Afterwards it has no hits if no trial gets further. */
static int add_stage(study *s, batch *pilot, dlab_error *err)
{
    dlab_rare_runner *runner = &s->runner;
    const int64_t last = s->stage_count > 0 ? s->levels[s->stage_count - 1] : 0;
    size_t trials = PILOT_TRIALS;
    int64_t level;
    for (;; trials *= 4) {
        if (run_to_event(s, pilot, trials, err)) return err->code;
        level = choose_level(s, last);
        if (count_reaching(runner, level) >= PILOT_HITS_MIN || trials >= PILOT_TRIALS_MAX) break;
        if (runs_left(s) >= 4 * trials) continue;
        if (count_reaching(runner, level) == 0) s->rare->end = DLAB_RARE_OUT_OF_RUNS;
        break;
    }
    s->rare->highest = count_reaching(runner, level) > 0 ? level : level - 1;

    /* Those that have passed the level run again, and stop there. */
    runner->trials.count = 0;
    for (size_t k = 0; k < trials; k++)
        if (runner->trials.rows[k].highest >= level)
            runner->trials.rows[runner->trials.count++] = runner->trials.rows[k];
    if (dlab_rare_run_trials(runner, level, err) ||
        keep_hits(s, pilot, runner->trials.rows, runner->trials.count, err))
        return err->code;
    s->levels[s->stage_count] = level;
    s->pilot_shares[s->stage_count++] = (double)pilot->hits / (double)trials;
    s->pilot_probability *= (double)pilot->hits / (double)trials;
    return DLAB_OK;
}

/* The first stage of the stratum of a rare cause ends where the cause is forced. Its level is 0. */
static int add_forcing_stage(study *s, batch *pilot, dlab_error *err)
{
    size_t trials = PILOT_TRIALS;
    for (;; trials *= 4) {
        if (dlab_rare_run_cycles(s, trials, err) || keep_hits(s, pilot, s->runner.trials.rows, trials, err))
            return err->code;
        if (pilot->hits >= PILOT_HITS_MIN || trials >= PILOT_TRIALS_MAX || runs_left(s) < 4 * trials) break;
    }
    s->levels[0] = 0;
    s->pilot_shares[s->stage_count++] = (double)pilot->hits / (double)trials;
    s->pilot_probability *= (double)pilot->hits / (double)trials;
    return DLAB_OK;
}

static void begin_stratum(study *s)
{
    dlab_rare *rare = s->rare;
    rare->end = DLAB_RARE_UNREACHED;
    rare->probability = rare->mean_time = (dlab_interval){ NAN, NAN, NAN, NAN, 0 };
    rare->ancestors = 0;
    s->stage_count = 0;
    s->pilot_probability = weight_of_stratum(s);
    memset(s->reached_sums, 0, sizeof s->reached_sums);
    s->effort = 0;
    s->batches.count = 0;
    s->ancestor_squares = 0;
    s->runner.hits.count = 0;
    for (size_t k = 0; k < s->runner.chances.count; k++) {
        s->runner.chances.rows[k].weights = 0;
        s->runner.chances.rows[k].squares = 0;
    }
}

int dlab_rare_run_pilot(study *s, dlab_error *err)
{
    batch pilot = { 0 };
    double effort = 0;
    begin_stratum(s);
    do {
        if (s->stage_count == DLAB_STAGES_MAX || s->pilot_probability < PROBABILITY_MIN)
            return dlab_fail(
                err, DLAB_ELIMIT,
                "%s: the level %lld has a probability of about %.0e already; lower reaches = %lld",
                s->rare->model->name, (long long)s->levels[s->stage_count - 1], s->pilot_probability,
                (long long)s->rare->reaches);
        if (s->stage_count > 0 && runs_left(s) == 0) {
            s->rare->end = DLAB_RARE_OUT_OF_RUNS;
            return DLAB_OK;
        }
        const bool forces = s->stage_count == 0 && s->runner.forced != DLAB_NO_CHANCE;
        if (forces ? add_forcing_stage(s, &pilot, err) : add_stage(s, &pilot, err)) return err->code;
        if (pilot.hits == 0) return DLAB_OK;
        effort += EFFORT_FACTOR / s->pilot_shares[s->stage_count - 1];
    } while (!ends_with_event(s) && s->pilot_probability >= STRATUM_SHARE_MIN * s->elsewhere);
    const double affordable_effort = (double)runs_left(s) / (BATCHES_FOR_INTERVAL * s->stage_count);
    s->effort = (size_t)fmin(fmax(fmin(effort, affordable_effort), EFFORT_MIN), PILOT_TRIALS_MAX);
    return DLAB_OK;
}

/* --- Batches -------------------------------------------------------------------------------------------- */

static int finish_stage(study *s, int stage, batch *own, const dlab_rare_trial *trials, dlab_error *err)
{
    const double effort = (double)s->effort;
    for (size_t k = 0; k < s->effort; k++) {
        own->cycle_time += own->reached * dlab_seconds(trials[k].time - trials[k].began) / effort;
        if (stage == 0 && s->runner.warmup_cycles == 0)
            own->idle_time += dlab_seconds(trials[k].began) / effort;
    }
    if (keep_hits(s, own, trials, s->effort, err)) return err->code;
    own->reached *= (double)own->hits / effort;
    own->weight *= (double)own->hits / effort / s->pilot_shares[stage];
    s->reached_sums[stage] += own->reached;
    return DLAB_OK;
}

static int compare_roots(const void *a, const void *b)
{
    const dlab_rare_trial *first = a, *second = b;
    return (first->root > second->root) - (first->root < second->root);
}

/* Add up what each ancestor carries of a finished batch. This reorders the batch's last hits. */
static void count_ancestors(study *s, const batch *own)
{
    dlab_rare_trial *hits = s->runner.hits.rows + own->first_hit;
    double carried = 0;
    qsort(hits, own->hits, sizeof *hits, compare_roots);
    for (size_t k = 0; k < own->hits; k++) {
        carried += own->weight / (double)own->hits;
        if (k + 1 < own->hits && hits[k + 1].root == hits[k].root) continue;
        s->ancestor_squares += carried * carried;
        carried = 0;
    }
}

/* The example comes from the batch that contributes most. */
static int keep_example(study *s, const batch *own, dlab_error *err)
{
    dlab_rare *rare = s->rare;
    const dlab_rare_trial *hit = &s->runner.hits.rows[own->first_hit];
    dlab_choice path[DLAB_STAGES_MAX];
    const double probability = own->weight * s->pilot_probability;
    if (!ends_with_event(s) || probability <= s->example_probability) return DLAB_OK;
    s->example_probability = probability;
    const size_t count = dlab_rare_path(&s->runner, hit, path, &rare->example_key);
    rare->example_time = dlab_seconds(hit->time);
    rare->example_jobs = hit->jobs;
    rare->example.count = 0;
    return count > 0 ? dlab_buffer_push(&rare->example, &rare->memory, path, count, err) : DLAB_OK;
}

/* Run further batches side by side, so that all threads have work. */
static int run_batches(study *s, size_t count, dlab_error *err)
{
    dlab_rare_runner *runner = &s->runner;
    if (dlab_rows_extend(&s->batches, count, &s->rare->memory, err)) return err->code;
    batch *const end = s->batches.rows + s->batches.count;
    for (batch *own = end - count; own < end; own++)
        *own = (batch){ .weight = 1, .reached = weight_of_stratum(s) };
    double trial_weight = weight_of_stratum(s) / (double)s->effort; /* by the pilot */
    runner->hits.count = 0;
    for (int stage = 0; stage < s->stage_count; stage++) {
        runner->trials.count = 0;
        for (const batch *own = end - count; own < end; own++)
            if (own->weight > 0 && add_trials(s, own, s->effort, err)) return err->code;
        if (dlab_rare_run_trials(runner, s->levels[stage], err)) return err->code;
        /* Only what follows a forced cause belongs to its stratum. */
        if (stage > 0 || runner->forced == DLAB_NO_CHANCE) dlab_rare_weigh_chances(s, trial_weight);
        trial_weight *= s->pilot_shares[stage];
        const dlab_rare_trial *trials = runner->trials.rows;
        for (batch *own = end - count; own < end; own++) {
            if (own->weight == 0) continue;
            if (finish_stage(s, stage, own, trials, err)) return err->code;
            trials += s->effort;
        }
    }
    for (const batch *own = end - count; own < end; own++) {
        if (own->hits == 0) continue;
        if (keep_example(s, own, err)) return err->code;
        count_ancestors(s, own);
    }
    return DLAB_OK;
}

/* --- Estimates ------------------------------------------------------------------------------------------ */

/* Estimates of this kind are skewed like a product, so the interval is symmetric in the logarithm. */
dlab_interval dlab_rare_interval(const study *s, double mean, double relative_variance, int64_t batches)
{
    const double confidence = s->rare->confidence > 0 ? s->rare->confidence : 0.95;
    const double t = dlab_t_quantile((1 + confidence) / 2, (double)batches - 1);
    const double factor = dlab_exp(t * sqrt(relative_variance));
    return (dlab_interval){ mean, mean / factor, mean * factor, mean * sqrt(relative_variance), batches };
}

/* The variance between batches misses a rare ancestor with many descendants until one has been seen. That
 * between the ancestors has more degrees of freedom, so the larger of the two counts. */
static void estimate(study *s)
{
    dlab_rare *rare = s->rare;
    const double count = (double)s->batches.count;
    const batch *const end = s->batches.rows + s->batches.count;
    batch mean = { 0 };
    for (const batch *own = s->batches.rows; own < end; own++) {
        mean.weight += own->weight / count;
        mean.cycle_time += own->cycle_time / count;
        mean.idle_time += own->idle_time / count;
    }
    if (mean.weight == 0) return;
    const double probability = fmin(mean.weight * s->pilot_probability, 1);
    const double time = mean.idle_time + mean.cycle_time / probability;
    double probability_variance = 0;
    double time_variance = 0;
    for (const batch *own = s->batches.rows; own < end; own++) {
        const double share = own->weight / mean.weight;
        const double residual =
            (own->idle_time - mean.idle_time + (own->cycle_time - share * mean.cycle_time) / probability) /
            time;
        probability_variance += (share - 1) * (share - 1) / (count - 1) / count;
        time_variance += residual * residual / (count - 1) / count;
    }
    const double roots = count * (double)s->effort;
    rare->ancestors = count * mean.weight * count * mean.weight / s->ancestor_squares;

    /* The second term gives an event that every cycle has had the usual bound of 3 misses. */
    const double least = fmax(1 / rare->ancestors - 1 / roots, 2 / (roots * roots));
    const double missed = fmax(least - probability_variance, 0);
    rare->probability = dlab_rare_interval(s, probability, probability_variance + missed, (int64_t)count);
    rare->probability.high = fmin(rare->probability.high, 1);
    rare->mean_time = dlab_rare_interval(s, time, time_variance + missed, (int64_t)count);
    rare->cycle_time = mean.cycle_time;
}

/* Set how the study would end now, and return the factor by which its batches fall short. */
static double check_precision(dlab_rare *rare)
{
    if (rare->ancestors == 0) return INFINITY;
    const double precision = rare->precision > 0 ? rare->precision : 0.2;
    const double widest =
        fmax(rare->probability.mean / rare->probability.low, rare->mean_time.high / rare->mean_time.mean);
    const double excess = dlab_log(widest) / dlab_log1p(precision);
    rare->end = rare->ancestors < DLAB_RARE_ANCESTORS_MIN ? DLAB_RARE_FEW_ANCESTORS
                : excess > 1                              ? DLAB_RARE_IMPRECISE
                                                          : DLAB_RARE_PRECISE;
    return fmax(excess * excess, DLAB_RARE_ANCESTORS_MIN / rare->ancestors);
}

/* Return the factor by which the batches fall short, or 0 if there are enough. A stratum that adds little to
 * the others need not be precise. Batches that only serve to meet a chance are run if they are affordable. */
static double find_shortfall(study *s)
{
    dlab_rare *rare = s->rare;
    double shortfall = check_precision(rare);
    const bool adds_little =
        rare->probability.high < DLAB_RARE_NEGLIGIBLE * DLAB_RARE_NEGLIGIBLE * s->elsewhere;
    if (rare->end == DLAB_RARE_PRECISE || adds_little || !ends_with_event(s)) shortfall = 0;
    const double to_meet_chances = dlab_rare_check_chances(s);
    const double runs_so_far = (double)s->batches.count * (double)s->effort * s->stage_count;
    if (to_meet_chances <= 1 || (to_meet_chances - 1) * runs_so_far > (double)runs_left(s)) return shortfall;
    return fmax(shortfall, to_meet_chances);
}

/* Add batches until the estimates are good enough. Looking at them seldom keeps the study from stopping at a
 * lucky moment. */
int dlab_rare_run_batches(study *s, dlab_error *err)
{
    if (s->effort == 0) return DLAB_OK;
    const size_t at_once = TRIALS_AT_ONCE / s->effort + 1;
    const uint64_t runs_per_batch = s->effort * (uint64_t)s->stage_count;
    for (size_t wanted = BATCHES_MIN;;) {
        while (s->batches.count < wanted && (s->batches.count < BATCHES_FOR_INTERVAL || runs_left(s) > 0)) {
            const uint64_t allowed = runs_left(s) / runs_per_batch + 1;
            const size_t missing = wanted - s->batches.count < at_once ? wanted - s->batches.count : at_once;
            if (run_batches(s, missing < allowed ? missing : (size_t)allowed, err)) return err->code;
        }
        estimate(s);
        const double shortfall = find_shortfall(s);
        if (shortfall == 0 || runs_left(s) == 0) break;
        wanted = (size_t)((double)wanted * fmin(fmax(1.1 * shortfall, 1.25), 4));
    }
    dlab_rare_open_limits(s->rare);
    dlab_rare_note_unseen(s);
    return DLAB_OK;
}

/* The stages that any run has reached; without batches, the pilot's. */
int dlab_rare_list_stages(const study *s, dlab_error *err)
{
    double probability = weight_of_stratum(s);
    s->rare->stages.count = 0;
    for (int k = 0; k < s->stage_count; k++) {
        if (s->batches.count > 0) probability = s->reached_sums[k] / (double)s->batches.count;
        else probability *= s->pilot_shares[k];
        const dlab_rare_stage stage = { s->levels[k], probability };
        if (probability > 0 && stage.level > 0 &&
            dlab_buffer_push(&s->rare->stages, &s->rare->memory, &stage, 1, err))
            return err->code;
    }
    return DLAB_OK;
}

static int run_study(study *s, dlab_error *err)
{
    if (choose_base(s, err)) return err->code;
    const int64_t out_of_reach = s->runner.trials.rows[0].out_of_reach;
    if (out_of_reach > 0 && s->rare->reaches >= out_of_reach) {
        s->rare->end = DLAB_RARE_IMPOSSIBLE;
        s->rare->highest = out_of_reach - 1;
        return DLAB_OK;
    }
    int cause_count = 0;
    if (dlab_rare_find_causes(s, &cause_count, err)) return err->code;
    if (cause_count > 0) {
        if (dlab_rare_run_strata(s, cause_count, err)) return err->code;
    } else if (dlab_rare_run_pilot(s, err) || dlab_rare_run_batches(s, err) ||
               dlab_rare_list_stages(s, err)) {
        return err->code;
    }
    dlab_rare_check_unseen(s);
    return DLAB_OK;
}

static int open_and_run(dlab_rare *rare, bool only_check, dlab_error *err)
{
    dlab_error own = { .code = DLAB_OK };
    if (err == NULL) err = &own;
    rare->end = DLAB_RARE_UNREACHED;
    rare->probability = rare->mean_time = (dlab_interval){ NAN, NAN, NAN, NAN, 0 };
    rare->cycle_time = rare->example_time = NAN;
    rare->base = rare->highest = rare->example_jobs = 0;
    rare->ancestors = 0;
    rare->cause[0] = '\0';
    rare->runs = rare->example_key = 0;
    rare->stages = (dlab_buffer){ .row_size = sizeof(dlab_rare_stage) };
    rare->example = (dlab_buffer){ .row_size = sizeof(dlab_choice) };
    rare->memory.fail_at = rare->fail_at;
    study *s = dlab_memory_realloc(&rare->memory, NULL, 0, sizeof *s, err); /* too big for a small stack */
    if (s == NULL) return err->code;
    memset(s, 0, sizeof *s);
    s->rare = rare;
    s->runs_max = rare->runs_max > 0 ? rare->runs_max : DLAB_RARE_RUNS_DEFAULT;
    s->unseen = DLAB_NO_CHANCE;
    if (dlab_rare_runner_open(&s->runner, rare, err) == DLAB_OK && !only_check) (void)run_study(s, err);
    dlab_rare_runner_close(&s->runner);
    dlab_rows_free(&s->batches, &rare->memory);
    dlab_memory_free(&rare->memory, s, sizeof *s);
    if (err->code != DLAB_OK) dlab_rare_free(rare);
    return err->code;
}

int dlab_rare_check(dlab_rare *rare, dlab_error *err) { return open_and_run(rare, true, err); }

int dlab_rare_run(dlab_rare *rare, dlab_error *err) { return open_and_run(rare, false, err); }

void dlab_rare_free(dlab_rare *rare)
{
    dlab_buffer_free(&rare->stages, &rare->memory);
    dlab_buffer_free(&rare->example, &rare->memory);
}
