/* The terms on which a model follows its requests, from its distributions and its faults. */
#ifndef DISTLAB_ENGINE_SIM_PATIENCE_H
#define DISTLAB_ENGINE_SIM_PATIENCE_H
#include <distlab/faults.h>

#include "engine/frame/following.h"

/* A time in seconds, at least 1, that at most one draw in a million exceeds. 0 if the distribution is off. */
double dlab_long_draw(const dlab_distribution *d, const dlab_pool *pool);

/* The terms for a limit in seconds that the user may have set; INFINITY: there is none. */
dlab_following_terms dlab_terms_of(int64_t arrivals_end_ns, double longest_wait, double limit);

/* Lengthen the terms by the faults that are under way or may still begin. */
void dlab_terms_allow_for_faults(dlab_following_terms *terms, const dlab_faults *faults);

/* Whether dlab_faults_begin with this number only continues or repairs a fault. A model that lets no fault
 * begin after its arrivals still has to make these calls. */
bool dlab_faults_continues(const dlab_faults *faults, size_t k);

/* For a model without timers of its own: the time in ns after which work that has made no progress since
 * `since_ns` is unanswered. It is INT64_MAX if every crash and pause of the plan has an end. */
int64_t dlab_faults_give_up_at(const dlab_faults *faults, int64_t since_ns);

#endif
