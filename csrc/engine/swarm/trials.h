/* What the swarm of a model (model_swarm.h) needs of the generator. It judges only runs that are trials. */
#ifndef DISTLAB_SWARM_TRIALS_H
#define DISTLAB_SWARM_TRIALS_H
#include <distlab/model.h>
#include <distlab/swarm.h>

/* What the parameters of a model say of its time scale, in s; 0: nothing. */
typedef struct dlab_swarm_hints {
    double usual_duration; /* of a run. The first calm run is as long, and longer timers do not count */
    double longest_wait; /* which no timer need show. If it is far above the scale, it is that of some runs */
    double least_scale;  /* below which slow servers could not keep up with the swarm's clients */
} dlab_swarm_hints;

/* The kind of fault, as 1u << DLAB_SWARM_*, that a user excludes by giving this setting; 0: none. */
uint32_t dlab_swarm_excluded_by(const char *setting, bool is_zero);

/* Is this one of the first runs, which have no faults, or a replay of one? */
bool dlab_swarm_is_calm(const dlab_swarm_run *run);

/* Let the crashes of this run keep a part of the writes that are under way. Call it before the trial. */
void dlab_swarm_tear_writes(dlab_swarm_run *run);

/* A trial is about to open its world in this run; and has one done so? */
void dlab_swarm_begin_trial(dlab_swarm_run *run);
bool dlab_swarm_has_trial(const dlab_swarm_run *run);

/* Fail with the error for a model that a swarm cannot search. */
int dlab_swarm_refuse_model(const dlab_model *model, dlab_error *err);

#endif
