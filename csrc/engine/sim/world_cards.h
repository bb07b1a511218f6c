/* The network cards of a world's servers. Each direction of a card is a wire with flows in front of it: one
 * for each other server, and one for all clients, so that the number of connections has no effect.
 *
 * The wire accepts one turn of work in advance, which needs no event. What does not fit waits in its flow,
 * and the flows take turns. So a snapshot or an overloaded link delays the others by a turn, and the messages
 * of a flow keep their order.
 *
 * A message enters its link when its last byte has left. Meanwhile the receiver's card has used its idle time
 * to take in the bytes, so a lone message pays the transfer time only once. A client sends at the speed of
 * the server's card, and never waits. A message from a node to itself uses no card.
 *
 * Replicas that share a machine have flows of their own, and take turns on the same wire. */
#ifndef DISTLAB_SIM_WORLD_CARDS_H
#define DISTLAB_SIM_WORLD_CARDS_H
#include "engine/sim/machines.h"
#include "engine/sim/world_internal.h"

/* Send a message of any node in a world with cards. */
int dlab_card_send(dlab_world *world, const dlab_message *message, uint64_t name);

/* The message in this slot arrives at a server. True: the node can have it now. False: the card hands it over
 * later or has dropped it, or the error is set. */
bool dlab_card_receive(dlab_world *world, uint32_t slot);

/* Handle the events DLAB_EVENT_TURN and DLAB_EVENT_RECEIVED. */
int dlab_card_take_turn(dlab_world *world, const dlab_event *event);
int dlab_card_hand_over(dlab_world *world, const dlab_event *event);

/* Drop the messages that wait in a machine's flows, for a reason of DLAB_DROPS. */
void dlab_world_empty_card(dlab_world *world, uint32_t machine, int reason);

#endif
