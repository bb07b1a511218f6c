/* The warnings about the measured time that the models of a trial share. */
#ifndef DISTLAB_PROTOCOL_WARMUP_H
#define DISTLAB_PROTOCOL_WARMUP_H
#include <distlab/clients.h>
#include <distlab/trial.h>

/* Warn if the run ends before its warm-up. This is not an error, because the trace is still useful. */
static inline void dlab_warn_of_warmup(double warmup, double duration, dlab_warnings *to)
{
    if (warmup <= duration) return;
    dlab_warn_about(to, DLAB_WARNING_WARMUP, "warmup",
                    "warmup = %g s is above duration = %g s, so none of that time is measured", warmup,
                    duration);
}

/* Warn if the clients are not measured, or ask less often than their rate says. */
void dlab_warn_of_clients(const dlab_clients *clients, double warmup, double duration, dlab_warnings *to);

/* Warn if the faults of a trial are not measured, and of its clients, which may be NULL. */
void dlab_warn_of_trial(const dlab_trial_params *trial, const dlab_clients *clients, dlab_warnings *to);

#endif
