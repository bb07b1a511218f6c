/* The faults of a row that have a fixed time: the rows of its plan, the parameters in its model's
 * `fault_times`, and a pulse or a ramp of its load. The lengths of a run must allow for them. */
#ifndef DISTLAB_FRAME_TIMED_FAULTS_H
#define DISTLAB_FRAME_TIMED_FAULTS_H
#include <distlab/model.h>

#include "engine/frame/condition_cache.h"

typedef struct dlab_timed_fault {
    const char *parameter; /* that gives its time */
    int row;               /* in that parameter's plan; -1: it is no plan */
    double time;           /* s */
    double length;         /* s; 0: a single event; INFINITY: it never ends */
    double rate;           /* 1/s, at which it comes again; 0: it comes once */
    bool is_profile;       /* a pulse or a ramp of the load */
    bool is_ramp;          /* a gradual change of load, whose start may lie in the warm-up */
} dlab_timed_fault;

/* Call `visit` for each such fault of a prepared row. Faults that were added by hand are there to be watched
 * in a scene, and are left out. So are those whose condition depends on something that is not known yet. */
void dlab_timed_faults_each(const dlab_model *model, const dlab_situation *situation,
                            void (*visit)(void *arg, const dlab_timed_fault *fault), void *arg);

/* Fail unless `fault_times` names parameters of the right types, and all conditions can be parsed. */
int dlab_timed_faults_check(const dlab_model *model, dlab_error *err);

#endif
