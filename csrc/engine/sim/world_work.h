/* Work that a step asks of its node's machine, in addition to the world's processing time and its writes. */
#ifndef DISTLAB_SIM_WORLD_WORK_H
#define DISTLAB_SIM_WORLD_WORK_H
#include <distlab/core.h>

/* Kinds of output that only a simulated world carries out. The time of work is in `least`. */
#define DLAB_WORK ((dlab_output_kind)(DLAB_EXECUTE + 1))
#define DLAB_SYNC_FILE ((dlab_output_kind)(DLAB_EXECUTE + 2))

/* The node is busy for this time, which a fault `slow` multiplies. What follows in the same list, and the
 * node's next input, wait as they do for a write: `waits_for_disk` is set meanwhile. */
static inline void dlab_work(dlab_outputs *out, int64_t work_ns)
{
    dlab_put(out, DLAB_WORK)->least = work_ns;
}

/* Sync a file whose content is not simulated: the timer fires after the time of one fsync on the node's disk.
 * Nothing waits, and the fsync runs beside those of the node's writes. */
static inline void dlab_sync_file(dlab_outputs *out, uint32_t timer)
{
    dlab_put(out, DLAB_SYNC_FILE)->timer = timer;
}

#endif
