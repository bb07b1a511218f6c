/* What rare.c (the splitting of one stratum) and rare_causes.c (the choice and sum of the strata) share. */
#ifndef DISTLAB_RARE_STUDY_H
#define DISTLAB_RARE_STUDY_H
#include "app/rare_trials.h"

/* What cannot add this share to an estimate need not be known. */
#define DLAB_RARE_NEGLIGIBLE 0.1

typedef struct batch {
    double weight;          /* the product of its shares of hits, over that of the pilot */
    double reached;         /* the product alone */
    double cycle_time;      /* s */
    double idle_time;       /* s, before the first cycle */
    size_t first_hit, hits; /* of the latest stage */
} batch;

typedef struct study {
    dlab_rare *rare;
    uint64_t keys_used;
    uint64_t runs_max; /* of the whole study, until the current stratum ends */
    double elsewhere;  /* roughly the probability of the event in the other strata */
    int unseen;        /* the most frequent chance that the batches have met too seldom, or DLAB_NO_CHANCE */
    double unseen_frequency;
    /* Of the current stratum: */
    int stage_count;
    int64_t levels[DLAB_STAGES_MAX];
    double pilot_shares[DLAB_STAGES_MAX];
    double pilot_probability;
    double reached_sums[DLAB_STAGES_MAX]; /* over all batches */
    size_t effort;                        /* the trials of a batch in each stage */
    DLAB_TYPED_ROWS(batch) batches;
    double ancestor_squares; /* the sum over the ancestors of the square of the weight that each carries */
    /* Of all strata: */
    double example_probability; /* the estimate of the batch from which the example comes */
    dlab_rare_runner runner;
} study;

/* Splitting (rare.c). */

/* Run new trials from time 0 until they reach the event or their cycles end. */
int dlab_rare_run_cycles(study *s, size_t count, dlab_error *err);

/* Begin the stratum of runner.forced, and choose its levels. The effort stays 0 if the pilot gets stuck. */
int dlab_rare_run_pilot(study *s, dlab_error *err);

/* After the pilot: run the batches, and set the estimates of the study to those of the stratum.
 * If its last level is not the event, they are those of that level. */
int dlab_rare_run_batches(study *s, dlab_error *err);

/* Replace the stages of the study with those of the current stratum. */
int dlab_rare_list_stages(const study *s, dlab_error *err);

/* The interval of an estimate that comes from so many batches. */
dlab_interval dlab_rare_interval(const study *s, double mean, double relative_variance, int64_t batches);

/* Rare causes (rare_causes.c). */

/* Set the horizons of the rare causes, and *count to their number. The survey must have run last. */
int dlab_rare_find_causes(study *s, int *count, dlab_error *err);

/* Estimate every stratum, and add them up. */
int dlab_rare_run_strata(study *s, int cause_count, dlab_error *err);

/* Add the chances that the latest trials have drawn, each trial with this weight, to those of the stratum. */
void dlab_rare_weigh_chances(study *s, double weight);

/* Return the factor by which the batches fall short of meeting every chance that could matter. */
double dlab_rare_check_chances(const study *s);

/* After the last batch of a stratum: update `unseen`. */
void dlab_rare_note_unseen(study *s);

/* Withdraw the estimates if `unseen` could change them. */
void dlab_rare_check_unseen(study *s);

/* Events that descend from a few runs do not show how much more likely the event can be. */
static inline void dlab_rare_open_limits(dlab_rare *rare)
{
    if (rare->end != DLAB_RARE_FEW_ANCESTORS) return;
    rare->probability.high = 1;
    rare->mean_time.low = 0;
}

#endif
