/* Optional memory, which only makes a run faster, must not make the run exceed its budget. */
#ifndef DISTLAB_SIM_SPARE_H
#define DISTLAB_SIM_SPARE_H
#include <stdbool.h>

#include <distlab/memory.h>

/* Are these bytes at most a 256th of what the budget has left? */
static inline bool dlab_can_spare(const dlab_memory *memory, size_t bytes)
{
    if (memory->budget == 0) return true;
    return memory->used < memory->budget && bytes <= (memory->budget - memory->used) / 256;
}

#endif
