/* The warning that all models of a trial share. */
#ifndef DISTLAB_PROTOCOL_WARMUP_H
#define DISTLAB_PROTOCOL_WARMUP_H
#include <stdbool.h>
#include <stdio.h>

/* Write a warning if the run ends before its warm-up. This is not an error, because the trace is still
 * useful. */
static inline bool dlab_warmup_warn(double warmup, double duration, char *text, size_t size)
{
    if (warmup <= duration) return false;
    (void)snprintf(text, size, "warmup = %g s is above duration = %g s, so none of that time is measured",
                   warmup, duration);
    return true;
}

#endif
