/* The states of both ends of a transfer, for their steps (core.c) and their scene (scene.c). */
#ifndef DISTLAB_LINKS_RELIABLE_CHANNEL_ENDS_H
#define DISTLAB_LINKS_RELIABLE_CHANNEL_ENDS_H
#include "engine/containers/ring.h"
#include "engine/scene/scene.h"
#include "models/links/reliable_channel/reliable_channel.h"

enum { IN_FLIGHT, ACKED, LOST }; /* the status of a cell of the sender */

typedef dlab_reliable_channel_sender sender;

typedef struct receiver {
    uint64_t expected; /* everything before has been delivered */
    struct early {
        uint32_t content;
        bool here;
    } cells[];
} receiver;

/* The cell of a packet or of a transmission. Both sides keep their cells in a ring. */
static inline size_t slot_of(const dlab_reliable_channel *c, uint64_t number)
{
    return dlab_ring_slot(0, (size_t)number, c->capacity);
}

/* The hook `show` of the core. */
void dlab_reliable_channel_show(const dlab_core *core, const dlab_shown *node);

#endif
