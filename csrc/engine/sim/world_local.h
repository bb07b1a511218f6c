/* A request that a node serves by asking a neighbour takes three events: the request, a message and its
 * reply. If the messages take no time and nothing else is due, no other event comes between these. A model
 * may then do the work of the three steps by plain calls, and have the world count the events, so that the
 * run has the same fingerprint and counters.
 *
 * The model must know that both links have no delay or loss, that there are no faults, processing times or
 * invariants to check, and that there is no trace and no chooser. The current event must have had all its
 * effects. */
#ifndef DISTLAB_SIM_WORLD_LOCAL_H
#define DISTLAB_SIM_WORLD_LOCAL_H
#include "engine/sim/world_deliveries.h"

/* Is nothing due now, apart from the first `known` deliveries? */
static inline bool dlab_world_is_idle(dlab_world *w, uint32_t known)
{
    const int64_t now = w->scheduler.now;
    if ((int64_t)w->deliveries.head[known].time == now || w->unparked_until < now) return false;
    if (w->last_id >= UINT32_MAX - 2) return false; /* a real message reports this limit */
    return dlab_not_before(&w->scheduler) > now || dlab_peek_inline(&w->scheduler) > now;
}

/* If exactly one event is due now and it is a request, return its message; otherwise NULL. */
static inline const dlab_message *dlab_world_lone_request(dlab_world *w)
{
    const dlab_event first = dlab_event_of_delivery(*w->deliveries.head);
    if (first.time != w->scheduler.now || first.kind != DLAB_EVENT_REQUEST || !dlab_world_is_idle(w, 1))
        return NULL;
    return &dlab_world_flight(w, dlab_event_flight(&first))->message;
}

/* Remove the lone request. */
static inline void dlab_world_withdraw_request(dlab_world *w)
{
    dlab_delivery *first = w->deliveries.head++;
    const dlab_event request = dlab_event_of_delivery(*first);
    first->time = 0;
    dlab_world_free_flight(w, dlab_world_flight(w, dlab_event_flight(&request)), dlab_event_flight(&request));
}

/* In an idle world, count a request to `node`, its message to `neighbour` and the reply. `asked` and
 * `replied` are the lengths of their bodies. */
static inline int dlab_world_count_round_trip(dlab_world *w, uint32_t node, uint32_t neighbour,
                                              uint32_t asked, uint32_t replied)
{
    const int64_t now = w->scheduler.now;
    dlab_advance(&w->scheduler, now, DLAB_EVENT_REQUEST, node);
    dlab_advance(&w->scheduler, now, DLAB_EVENT_DELIVER, neighbour);
    dlab_advance(&w->scheduler, now, DLAB_EVENT_DELIVER, node);
    dlab_link *out = dlab_net_link(&w->net, node, neighbour), *back = dlab_net_link(&w->net, neighbour, node);
    dlab_net_count(&w->net, out, &(dlab_message){ .wire = asked + 64 }); /* as in dlab_put_message */
    dlab_net_count(&w->net, back, &(dlab_message){ .wire = replied + 64 });
    dlab_net_delivered(&w->net);
    dlab_net_delivered(&w->net);
    w->last_id += 2;
    w->events += 3;
    return dlab_step(w->ctx, 3);
}

#endif
