/* For protocols whose nodes read only their monotonic clocks, although the model has the fields of wall
 * clocks too. */
#ifndef DISTLAB_PROTOCOL_WALL_CLOCKS_H
#define DISTLAB_PROTOCOL_WALL_CLOCKS_H
#include <stdio.h>

#include <distlab/clock.h>

/* The condition of skew and clock_error. */
#define DLAB_READS_NO_WALL_CLOCK "never: a node reads its wall clock"

/* The warning about sync_interval, where a run is measured up to its last event. That event can be a
 * synchronisation, so a condition cannot promise equal results. */
static inline bool dlab_unread_clocks_warn(const dlab_clocks *p, char *text, size_t size)
{
    if (isinf(p->sync_interval)) return false;
    (void)snprintf(text, size, "sync_interval sets wall clocks, which no node of this model reads");
    return true;
}

#endif
