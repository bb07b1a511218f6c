/* A component stores only the first slots of its log's ring, and more of them before an index reaches their
 * end. So a store with little load takes little memory, and behaves as it would with the whole ring. */
#ifndef DISTLAB_PROTOCOL_LOG_GROWTH_H
#define DISTLAB_PROTOCOL_LOG_GROWTH_H
#include <math.h>

#include <distlab/world.h>

/* An event adds a few entries at most, beyond one for each message that has been waiting. So the space needs
 * a check only after this many events. */
enum { DLAB_LOG_CHECK_EVENTS = 16, DLAB_LOG_SPARE_SLOTS = 4 * DLAB_LOG_CHECK_EVENTS };

/* The slots to store for this many entries: all of the ring, unless that is more than twice the need. */
static inline uint32_t dlab_log_slots_for(double entries, uint32_t ring_slots)
{
    const double wanted = entries + 4 * sqrt(entries) + 2 * DLAB_LOG_SPARE_SLOTS;
    return 2 * wanted < ring_slots ? (uint32_t)wanted / 8 * 8 : ring_slots;
}

/* The slots to store until the next check, if `last` is the highest index at any server. */
static inline uint32_t dlab_log_slots_needed(const dlab_world *world, uint32_t last, uint32_t stored_slots,
                                             uint32_t ring_slots)
{
    const uint32_t needed = last + world->flight_count + DLAB_LOG_SPARE_SLOTS;
    return needed < stored_slots ? stored_slots : dlab_log_slots_for(2.0 * needed, ring_slots);
}

#endif
