/* How long a run waits for work that faults have stopped, by the rule of engine/frame/following.h. */
#ifndef DISTLAB_SIM_FAULTS_PATIENCE_H
#define DISTLAB_SIM_FAULTS_PATIENCE_H
#include <distlab/faults.h>

/* The time in ns after which work that has made no progress since `since_ns` is unanswered. `longest_wait`
 * is that of the model's own timers, in seconds. The result is INT64_MAX if every crash and pause of the plan
 * has an end. */
int64_t dlab_faults_give_up_at(const dlab_faults *faults, int64_t since_ns, double longest_wait);

#endif
