/* Which servers of a world can work together now. */
#ifndef DISTLAB_SIM_WORLD_REACH_H
#define DISTLAB_SIM_WORLD_REACH_H
#include <distlab/world.h>

#include "engine/sim/reach.h"

/* As bits, the running servers that this one can reach, itself included; none if it does not run. There are
 * at most 64 servers. */
static inline uint64_t dlab_world_reached(const dlab_world *world, uint32_t server, uint32_t servers)
{
    uint64_t reached = 0;
    if (world->nodes[server].status != DLAB_NODE_UP) return 0;
    for (uint32_t peer = 0; peer < servers; peer++)
        if (world->nodes[peer].status == DLAB_NODE_UP &&
            (peer == server || dlab_net_connects(&world->net, server, peer)))
            reached |= UINT64_C(1) << peer;
    return reached;
}

#endif
