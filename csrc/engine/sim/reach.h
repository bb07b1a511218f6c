/* Who can talk to whom now, for models that measure outages by the truth and not by what nodes believe. */
#ifndef DISTLAB_SIM_REACH_H
#define DISTLAB_SIM_REACH_H
#include <distlab/network.h>

/* Have there been faults that lose a share of the messages? `blocks` does not count them. */
static inline bool dlab_net_has_losses(const dlab_net *net)
{
    return net->troubles != NULL || net->grays != NULL;
}

/* Is it certain that no link is blocked? */
static inline bool dlab_net_is_whole(const dlab_net *net)
{
    return net->blocks == 0 && !dlab_net_has_losses(net);
}

/* Does a fault take every message on this link, or hold it back? */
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

/* Make it so. Messages on their way keep their times, and later ones may overtake them. */
int dlab_net_make_ideal(dlab_net *net);

#endif
