/* The rare causes of a rare event.
 *
 * Splitting multiplies the runs that get part of the way. It cannot find a way that begins with a draw so
 * unlikely that no run makes it, such as the arrival of a slow class of job. So each such chance gets a
 * stratum: the cycles in which it is the first rare cause to happen. Its runs force the cause at a random
 * draw, carry the exact weight of that, and are then split as usual. The ordinary stratum has the other
 * cycles, and the probabilities of the strata add up.
 *
 * A chance that cannot be forced, or that the survey has missed, is still counted. If the batches have met it
 * too seldom, and it is frequent enough to change the answer, the study gives no estimate. */
#include <math.h>

#include "app/rare_study.h"

enum {
    CYCLES = 4096, /* that measure the chances, or the length of a cycle */
    CYCLES_MIN = 64,
    OCCURRENCES_MIN = 10 /* the effective number of times that the batches are to meet a chance */
};

/* A chance that happens less often in a cycle is a rare cause. The smallest studies meet the others. */
static const double FREQUENCY_RARE = 1.0 / 200;

/* The keys of the cycles that measure the chances. They leave those of the batches as they are. */
static const uint64_t FIRST_KEY_OF_CYCLES = UINT64_C(1) << 62;

/* --- Finding the causes --------------------------------------------------------------------------------- */

static size_t count_affordable_cycles(const study *s)
{
    const uint64_t affordable = s->runs_max / 16;
    return affordable > CYCLES ? CYCLES : affordable < CYCLES_MIN ? CYCLES_MIN : (size_t)affordable;
}

/* Whether so many cycles of the survey have the event that no rare cause can add much. */
static bool is_event_common(const dlab_rare_runner *survey)
{
    size_t hits = 0;
    for (size_t k = 0; k < survey->trials.count; k++) hits += survey->trials.rows[k].hit;
    return hits >= survey->trials.count / 4;
}

int dlab_rare_find_causes(study *s, int *count, dlab_error *err)
{
    dlab_rare_chance *chances = s->runner.chances.rows;
    bool has_small_chance = false;
    for (size_t k = 0; k < s->runner.chances.count; k++) has_small_chance |= chances[k].tally.can_be_forced;
    if (!has_small_chance || is_event_common(&s->runner)) return DLAB_OK;

    /* In a system that is seldom empty, a cause outlasts its cycle, so cycles do not make strata. */
    if (s->rare->base > 0) return DLAB_OK;
    const size_t cycles = count_affordable_cycles(s);
    const uint64_t keys_used = s->keys_used;
    s->keys_used = FIRST_KEY_OF_CYCLES;
    if (dlab_rare_run_cycles(s, cycles, err)) return err->code;
    s->keys_used = keys_used;
    for (size_t k = 0; k < s->runner.chances.count; k++) {
        const dlab_rare_tally *tally = &chances[k].tally;
        chances[k].frequency = (double)tally->draws * tally->probability_max / (double)cycles;
        if (!tally->can_be_forced || chances[k].frequency >= FREQUENCY_RARE) continue;
        chances[k].horizon = tally->exposure_max;
        (*count)++;
    }
    return DLAB_OK;
}

/* --- Chances that the batches meet too seldom ----------------------------------------------------------- */

void dlab_rare_weigh_chances(study *s, double weight)
{
    for (size_t k = 0; k < s->runner.chances.count; k++) {
        dlab_rare_chance *chance = &s->runner.chances.rows[k];
        const double expected = (double)chance->tally.draws * chance->tally.probability_max;
        chance->weights += expected * weight;
        chance->squares += expected * weight * weight;
    }
}

/* The expected number of times that a cycle is in the current stratum and has this chance. */
static double frequency_in_stratum(const study *s, size_t k)
{
    return s->runner.chances.rows[k].weights / (double)s->batches.count;
}

/* The factor by which the batches have met a chance too seldom. A rare cause is left to its own stratum,
 * where it counts if it happens a second time. */
static double shortfall_of_chance(const study *s, size_t k)
{
    const dlab_rare_chance *chance = &s->runner.chances.rows[k];
    if (chance->squares == 0 || (chance->horizon > 0 && (int)k != s->runner.forced)) return 0;
    return OCCURRENCES_MIN * chance->squares / (chance->weights * chance->weights);
}

double dlab_rare_check_chances(const study *s)
{
    const double probability = s->elsewhere + fmax(s->rare->probability.mean, 0);
    double shortfall = 0;
    for (size_t k = 0; k < s->runner.chances.count; k++)
        if (frequency_in_stratum(s, k) > DLAB_RARE_NEGLIGIBLE * probability)
            shortfall = fmax(shortfall, shortfall_of_chance(s, k));
    return shortfall;
}

static void note_unseen(study *s, int chance, double frequency)
{
    if (frequency <= s->unseen_frequency) return;
    s->unseen = chance;
    s->unseen_frequency = frequency;
}

void dlab_rare_note_unseen(study *s)
{
    for (size_t k = 0; k < s->runner.chances.count; k++)
        if (shortfall_of_chance(s, k) > 1) note_unseen(s, (int)k, frequency_in_stratum(s, k));
}

static void withdraw_estimates(dlab_rare *rare, dlab_rare_end end)
{
    rare->end = end;
    rare->probability = rare->mean_time = (dlab_interval){ NAN, NAN, NAN, NAN, 0 };
    rare->cycle_time = rare->example_time = NAN;
    rare->ancestors = 0;
    rare->example.count = 0;
    rare->stages.count = 0;
}

void dlab_rare_check_unseen(study *s)
{
    dlab_rare *rare = s->rare;
    if (!(s->unseen_frequency > DLAB_RARE_NEGLIGIBLE * rare->probability.mean)) return;
    withdraw_estimates(rare, DLAB_RARE_UNSEEN_CAUSE);
    dlab_rare_name_chance(&s->runner, s->unseen, rare->cause, sizeof rare->cause);
}

/* --- The sum of the strata ------------------------------------------------------------------------------ */

typedef struct strata_sum {
    double probability, variance;
    double ancestor_squares;           /* as in a study, for ancestors whose weights are probabilities */
    double cycle_time, cycle_variance; /* s and s^2, of the mean length of a cycle */
    double idle_time;                  /* s */
    double largest;                    /* the probability of the stratum that adds most */
    int largest_cause;
    dlab_rare_end largest_end;
    int64_t largest_batches;
    double unknown; /* the most that the ordinary stratum can add, if it has no estimate */
    dlab_rare_end ordinary_end;
    int64_t ordinary_highest;
} strata_sum;

/* Measure the time that a cycle spends in the ordinary stratum, which is nearly all of it. */
static int measure_cycles(study *s, strata_sum *sum, dlab_error *err)
{
    const size_t cycles = count_affordable_cycles(s);
    const double count = (double)cycles;
    double squares = 0;
    if (dlab_rare_run_cycles(s, cycles, err)) return err->code;
    for (size_t k = 0; k < cycles; k++) {
        const dlab_rare_trial *trial = &s->runner.trials.rows[k];
        const double length = dlab_seconds(trial->time - trial->began);
        sum->idle_time += dlab_seconds(trial->began) / count;
        sum->cycle_time += length / count;
        squares += length * length / count;
    }
    sum->cycle_variance = fmax(squares - sum->cycle_time * sum->cycle_time, 0) / (count - 1);
    return DLAB_OK;
}

/* The most that the current stratum can add if it has no estimate: the probability of the last level that the
 * pilot has reached, and less if no trial got further from there (the rule of three). */
static double bound_stratum(const study *s)
{
    const int forced = s->runner.forced;
    double probability = forced == DLAB_NO_CHANCE ? 1 : s->runner.chances.rows[forced].horizon;
    for (int k = 0; k < s->stage_count; k++) probability *= s->pilot_shares[k] > 0 ? s->pilot_shares[k] : 1;
    const bool is_stuck = s->rare->end == DLAB_RARE_UNREACHED && s->pilot_probability == 0;
    return is_stuck && s->stage_count > 1 ? probability * 3 / 65536 : probability;
}

/* Estimate the stratum of runner.forced with this share of the runs that are left, and add it to the sum. */
static int add_stratum(study *s, strata_sum *sum, uint64_t runs_divisor, dlab_error *err)
{
    dlab_rare *rare = s->rare;
    const uint64_t runs_max = s->runs_max;
    const int cause = s->runner.forced;
    if (rare->runs < runs_max) s->runs_max = rare->runs + (runs_max - rare->runs) / runs_divisor;
    if (dlab_rare_run_pilot(s, err) || dlab_rare_run_batches(s, err)) return err->code;
    s->runs_max = runs_max;
    if (cause != DLAB_NO_CHANCE && rare->ancestors > 0) sum->cycle_time += rare->cycle_time;

    const bool has_estimate = rare->ancestors > 0 && s->levels[s->stage_count - 1] == rare->reaches;
    if (cause == DLAB_NO_CHANCE) {
        sum->unknown = has_estimate ? 0 : bound_stratum(s);
        sum->ordinary_end = rare->ancestors > 0 ? DLAB_RARE_OUT_OF_RUNS : rare->end;
        sum->ordinary_highest = rare->highest;
    } else if (!has_estimate) {
        note_unseen(s, cause, bound_stratum(s));
    }
    if (!has_estimate) return DLAB_OK;

    const double probability = rare->probability.mean;
    const double error = rare->probability.se;
    sum->probability += probability;
    sum->variance += error * error;
    sum->ancestor_squares += probability * probability / rare->ancestors;
    if (probability <= sum->largest) return DLAB_OK;
    sum->largest = probability;
    sum->largest_cause = cause;
    sum->largest_end = rare->end;
    sum->largest_batches = rare->probability.n;
    return dlab_rare_list_stages(s, err);
}

/* Set the estimates of the study from the sum of its strata. */
static void conclude(study *s, const strata_sum *sum)
{
    dlab_rare *rare = s->rare;
    if (sum->probability == 0 || sum->unknown > DLAB_RARE_NEGLIGIBLE * sum->probability) {
        withdraw_estimates(rare, sum->ordinary_end);
        rare->highest = sum->ordinary_highest;
        return;
    }
    const double probability = fmin(sum->probability, 1);
    const double variance = sum->variance / (sum->probability * sum->probability);
    const double time = sum->idle_time + sum->cycle_time / probability;
    const double time_variance = variance + sum->cycle_variance / (sum->cycle_time * sum->cycle_time);
    rare->probability = dlab_rare_interval(s, probability, variance, sum->largest_batches);
    rare->probability.high = fmin(rare->probability.high, 1);
    rare->mean_time = dlab_rare_interval(s, time, time_variance, sum->largest_batches);
    rare->cycle_time = sum->cycle_time;
    rare->highest = rare->reaches;
    rare->ancestors = sum->probability * sum->probability / sum->ancestor_squares;
    rare->end = rare->ancestors < DLAB_RARE_ANCESTORS_MIN ? DLAB_RARE_FEW_ANCESTORS
                : sum->largest_end == DLAB_RARE_PRECISE   ? DLAB_RARE_PRECISE
                                                          : DLAB_RARE_IMPRECISE;
    dlab_rare_open_limits(rare);
    if (sum->largest_cause != DLAB_NO_CHANCE)
        dlab_rare_name_chance(&s->runner, sum->largest_cause, rare->cause, sizeof rare->cause);
}

/* Set `elsewhere` for the ordinary stratum, by a pilot study of each cause. Without that, most runs could go
 * into an ordinary stratum that adds nothing. */
static int preview_causes(study *s, dlab_error *err)
{
    const uint64_t runs_max = s->runs_max;
    s->runs_max = s->rare->runs + runs_max / 8;
    for (size_t k = 0; k < s->runner.chances.count && s->rare->runs < s->runs_max; k++) {
        if (s->runner.chances.rows[k].horizon == 0) continue;
        s->runner.forced = (int)k;
        if (dlab_rare_run_pilot(s, err)) return err->code;
        if (s->levels[s->stage_count - 1] == s->rare->reaches) s->elsewhere += s->pilot_probability;
    }
    s->runs_max = runs_max;
    s->runner.forced = DLAB_NO_CHANCE;
    return DLAB_OK;
}

int dlab_rare_run_strata(study *s, int cause_count, dlab_error *err)
{
    strata_sum sum = { 0 };
    if (measure_cycles(s, &sum, err) || preview_causes(s, err) || add_stratum(s, &sum, 2, err))
        return err->code;
    for (size_t k = 0; k < s->runner.chances.count; k++) {
        const dlab_rare_chance *chance = &s->runner.chances.rows[k];
        if (chance->horizon == 0) continue;
        cause_count--;
        if (s->rare->runs >= s->runs_max) {
            note_unseen(s, (int)k, chance->frequency);
            continue;
        }
        s->runner.forced = (int)k;
        s->elsewhere = sum.probability;
        if (add_stratum(s, &sum, cause_count > 0 ? 2 : 1, err)) return err->code;
    }
    conclude(s, &sum);
    return DLAB_OK;
}
