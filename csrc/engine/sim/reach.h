/* Which nodes can reach each other now. Models use this to measure actual outages, whatever the nodes
 * believe. */
#ifndef DISTLAB_SIM_REACH_H
#define DISTLAB_SIM_REACH_H
#include <distlab/network.h>

/* Has any fault that loses a share of the messages occurred? net->blocks does not count such faults. */
static inline bool dlab_net_has_losses(const dlab_net *net)
{
    return net->troubles != NULL || net->grays != NULL;
}

/* Is it certain that no link is blocked? */
static inline bool dlab_net_is_whole(const dlab_net *net)
{
    return net->blocks == 0 && !dlab_net_has_losses(net);
}

/* Does a fault drop or hold back every message on this link? */
static inline bool dlab_net_blocks(const dlab_net *net, uint32_t from, uint32_t to)
{
    const dlab_link *link = dlab_net_link(net, from, to);
    if (link->cut != 0 || link->clogged != 0) return true;
    if (net->troubles != NULL && net->troubles[link - net->links].loss >= 1) return true;
    for (uint32_t k = 0; net->grays != NULL && k < DLAB_GRAYS_MAX; k++) {
        const dlab_gray *gray = &net->grays[from * DLAB_GRAYS_MAX + k];
        if (gray->share >= 1 && gray->kind < 0 && (gray->peer == DLAB_NO_NODE || gray->peer == to))
            return true;
    }
    return false;
}

/* Can a request get from one node to the other, and its reply back? */
static inline bool dlab_net_connects(const dlab_net *net, uint32_t a, uint32_t b)
{
    return !dlab_net_blocks(net, a, b) && !dlab_net_blocks(net, b, a);
}

/* Do all links have the usual delay, and no loss, corruption or limit of bandwidth? Faults do not count. */
bool dlab_net_is_ideal(const dlab_net *net);

/* Make the network ideal in that sense. Messages in flight keep their arrival times, so later ones may
 * overtake them. */
int dlab_net_make_ideal(dlab_net *net);

#endif
