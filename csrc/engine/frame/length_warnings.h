/* What can be wrong with the lengths of a run. A call mends or refuses that where it can; see lengths.h. The
 * rest gets a warning, as at some points of a sweep. Times are in seconds. */
#ifndef DISTLAB_FRAME_LENGTH_WARNINGS_H
#define DISTLAB_FRAME_LENGTH_WARNINGS_H
#include "engine/containers/text.h"
#include "engine/frame/condition.h"
#include "engine/frame/timed_faults.h"
#include "engine/frame/warning.h"

/* Does the condition of this parameter hold? */
bool dlab_parameter_applies(const dlab_model *model, const dlab_situation *situation, const char *name);

/* Is all of this fault surely over when the warm-up ends? One that fills the warm-up prepares a state, such
 * as a backlog, and a crowd of requests can outnumber those of the warm-up. */
bool dlab_is_fault_hidden(const dlab_timed_fault *fault, dlab_measured_time measured, bool is_counted);

/* Does a start-up fill a noticeable part of the measured time? */
bool dlab_is_start_up_measured(double start_up, double from, double until);

/* Append that a fault comes too "early" or too "late", and when it begins. */
void dlab_describe_timed_fault(dlab_appender *text, const dlab_timed_fault *fault, const char *timing);

/* Write the warning that a warm-up which ends at `from` hides this fault. */
void dlab_describe_hidden_fault(dlab_warning *warning, const char *subject, const dlab_timed_fault *fault,
                                double from);

/* Warn if the warm-up of a prepared row hides a whole fault. */
void dlab_warn_of_hidden_fault(const dlab_model *model, const void *params, const dlab_pool *pool,
                               dlab_warnings *to);

/* Warn if its lengths are short against its model's start-up or slowest timer. */
void dlab_warn_of_short_run(const dlab_model *model, const void *params, const dlab_pool *pool,
                            dlab_warnings *to);

#endif
