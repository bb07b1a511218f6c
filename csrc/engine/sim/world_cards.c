/* See world_cards.h. While messages wait for a direction of a card, exactly one TURN event is pending for
 * it. */
#include "engine/sim/world_cards.h"

#include "engine/base/assertion.h"
#include "engine/containers/ring.h"
#include "engine/sim/critical_path.h"
#include "engine/sim/world_outputs.h"

enum { FLOW_CAPACITY_FIRST = 16 };

typedef struct card_transfer {
    uint32_t slot;   /* the message's slot in `flights` */
    int64_t left_ns; /* the time that it still needs on the wire */
} card_transfer;

typedef struct dlab_flow {
    DLAB_RING(card_transfer) transfers;
} card_flow;

static inline int64_t time_on_wire(const dlab_machines *machines, const dlab_message *message)
{
    return (int64_t)(message->wire * machines->ns_per_byte + 0.5);
}

/* Can this work go on the wire without waiting for a turn? */
static inline bool fits_on_wire(const dlab_world *world, const dlab_card *card, int64_t work_ns)
{
    return card->waiting == 0 &&
           dlab_meter_backlog(card->wire, world->scheduler.now) + work_ns <= world->machines->turn_ns;
}

/* Schedule an event of a card, at the earliest for now. It carries the node's incarnation, and `payload`: the
 * direction for TURN, or the message's slot for RECEIVED. */
static int plan_card_event(dlab_world *world, int64_t time, uint32_t kind, uint32_t machine, uint32_t payload)
{
    const int64_t at = time > world->scheduler.now ? time : world->scheduler.now;
    return dlab_world_at(world, at, kind, machine, dlab_incarnation_word(&world->nodes[machine], payload), 0);
}

static inline dlab_direction direction_of_turn(const dlab_event *event)
{
    return (dlab_direction)(event->a & 1u);
}

static void drop_from_card(dlab_world *world, dlab_direction direction, uint32_t slot, int reason)
{
    if (direction == DLAB_SENDING) { /* the network has not counted this message yet */
        world->net.sent++;
        world->net.in_flight++;
    }
    dlab_world_drop(world, slot, reason);
}

/* Append a message to its flow. A full card drops it, unless that flow holds less than its fair share of the
 * queue. */
static int join_flow(dlab_world *world, dlab_direction direction, card_transfer transfer)
{
    dlab_ctx *ctx = world->ctx;
    const dlab_message *message = &dlab_world_flight(world, transfer.slot)->message;
    const uint32_t machine = direction == DLAB_SENDING ? message->from : message->to;
    const uint32_t peer = direction == DLAB_SENDING ? message->to : message->from;
    const uint32_t servers = world->fault_nodes, queue_max = world->machines->queue_max;
    dlab_card *card = &world->machines->at[machine].card[direction];
    if (card->flows == NULL) card->flows = dlab_alloc(ctx, servers + 1, sizeof *card->flows);
    if (card->flows == NULL) return ctx->err.code;
    /* All clients share the last flow. */
    card_flow *flow = &card->flows[peer < servers ? peer : servers];
    if (card->waiting >= queue_max && flow->transfers.count >= queue_max / servers) {
        drop_from_card(world, direction, transfer.slot, DLAB_DROP_QUEUE);
        dlab_world_note_overflow(world, machine, "network card");
        return ctx->err.code;
    }
    if (dlab_ring_reserve(&flow->transfers, FLOW_CAPACITY_FIRST, &ctx->arena, &ctx->err))
        return ctx->err.code;
    *dlab_ring_push(&flow->transfers) = transfer;
    card->waiting_ns += (double)transfer.left_ns;
    /* If other messages wait, a TURN event is pending already. */
    if (card->waiting++ > 0) return DLAB_OK;
    return plan_card_event(world, card->wire->free_at, DLAB_EVENT_TURN, machine, direction);
}

/* Keep a message in its flow until it has its turn. */
static __attribute__((noinline)) int send_later(dlab_world *world, const dlab_message *message, uint64_t name)
{
    card_transfer transfer = { .left_ns = time_on_wire(world->machines, message) };
    if (world->paths != NULL) dlab_paths_enter_card(world, message->id);
    dlab_world_tell(world, DLAB_TRACE_SEND, message->kind, message->from, message->to, message->id,
                    message->a, message->b);
    dlab_flight *flight = dlab_world_new_flight(world, message, name, &transfer.slot);
    if (flight == NULL || dlab_world_store_body(world, flight, message->body)) return world->ctx->err.code;
    return join_flow(world, DLAB_SENDING, transfer);
}

int dlab_card_send(dlab_world *world, const dlab_message *message, uint64_t name)
{
    const int64_t now = world->scheduler.now, transfer_ns = time_on_wire(world->machines, message);
    int64_t leaves = now;
    /* A client has no card of its own, and never waits for a turn. */
    if (message->from >= world->fault_nodes) {
        if (message->to < world->fault_nodes) leaves = dlab_later(now, transfer_ns);
    } else if (message->from != message->to) {
        dlab_card *card = &world->machines->at[message->from].card[DLAB_SENDING];
        if (!fits_on_wire(world, card, transfer_ns)) return send_later(world, message, name);
        leaves = dlab_meter_add(card->wire, now, transfer_ns);
    }
    const uint32_t machine = message->from < world->fault_nodes ? message->from : message->to;
    if (world->paths != NULL) dlab_paths_pass_card(world, message->id, machine, leaves);
    return dlab_world_send_at(world, true, message, name, leaves);
}

/* Credit the card's idle time to an arriving message, whose bytes it could receive meanwhile, and return the
 * transfer time that remains. A long message also uses the gaps between the short ones that have arrived
 * since the last long one. */
static int64_t use_idle_time(const dlab_world *world, dlab_hardware *hardware, int64_t transfer_ns)
{
    const int64_t now = world->scheduler.now;
    dlab_meter *wire = &hardware->wires[DLAB_RECEIVING];
    const int64_t gap = now > wire->free_at ? now - wire->free_at : 0;
    const bool is_long = transfer_ns > world->machines->turn_ns;
    const int64_t available = is_long ? hardware->unused_ns + gap : gap;
    const int64_t used = transfer_ns < available ? transfer_ns : available;
    hardware->unused_ns = is_long ? 0 : hardware->unused_ns + gap - used;
    wire->free_at += gap;
    wire->total_ns += used;
    return transfer_ns - used;
}

bool dlab_card_receive(dlab_world *world, uint32_t slot)
{
    const dlab_message *message = &dlab_world_flight(world, slot)->message;
    if (message->from == message->to) return true;
    const int64_t now = world->scheduler.now;
    dlab_card *card = &world->machines->at[message->to].card[DLAB_RECEIVING];
    const bool was_idle = card->waiting == 0 && card->wire->free_at < now;
    const int64_t left_ns =
        use_idle_time(world, dlab_hardware_of(world, message->to), time_on_wire(world->machines, message));
    if (was_idle && left_ns == 0) return true;
    if (world->paths != NULL) dlab_paths_enter_card(world, message->id);
    if (fits_on_wire(world, card, left_ns))
        (void)plan_card_event(world, dlab_meter_add(card->wire, now, left_ns), DLAB_EVENT_RECEIVED,
                              message->to, slot);
    else (void)join_flow(world, DLAB_RECEIVING, (card_transfer){ slot, left_ns });
    return false;
}

/* Hand a message to its link after it has waited in a flow. The message is copied first, because making a
 * duplicate can move all slots in memory. */
static int enter_link(dlab_world *world, uint32_t slot, int64_t leaves)
{
    dlab_flight *flight = dlab_world_flight(world, slot);
    const uint64_t name = flight->name;
    dlab_message message = flight->message;
    dlab_fate fate;
    message.body = memcpy(world->machines->body, dlab_world_body(world, flight), message.length);
    dlab_world_free_flight(world, flight, slot);
    if (world->paths != NULL) dlab_paths_leave_card(world, message.id, message.from, leaves);
    if (dlab_net_send(&world->net, leaves, &message, name, &fate)) return world->ctx->err.code;
    return dlab_world_follow_fate(world, &message, name, &fate);
}

/* The next flow that has a message; there must be one. */
static card_flow *next_busy_flow(dlab_card *card, uint32_t flow_count)
{
    DLAB_ASSERT(card->waiting > 0);
    for (;;) {
        card_flow *flow = &card->flows[card->next_flow];
        card->next_flow = (card->next_flow + 1) % flow_count;
        if (flow->transfers.count > 0) return flow;
    }
}

int dlab_card_take_turn(dlab_world *world, const dlab_event *event)
{
    const uint32_t machine = event->node;
    const dlab_direction direction = direction_of_turn(event);
    dlab_card *card = &world->machines->at[machine].card[direction];
    /* A crash or the lifting of limits may have emptied the card since this turn was scheduled. */
    if (!dlab_is_of_this_incarnation(&world->nodes[machine], event) || card->waiting == 0) return DLAB_OK;
    card_flow *flow = next_busy_flow(card, world->fault_nodes + 1);
    for (int64_t turn_ns = world->machines->turn_ns; turn_ns > 0 && flow->transfers.count > 0;) {
        card_transfer *transfer = dlab_ring_at(&flow->transfers, 0);
        const int64_t piece_ns = transfer->left_ns < turn_ns ? transfer->left_ns : turn_ns;
        const int64_t done_at = dlab_meter_add(card->wire, world->scheduler.now, piece_ns);
        turn_ns -= piece_ns;
        transfer->left_ns -= piece_ns;
        card->waiting_ns -= (double)piece_ns;
        /* A message that needs more than this turn stays at the front of its flow. */
        if (transfer->left_ns > 0) break;
        const uint32_t slot = dlab_ring_pop(&flow->transfers)->slot;
        card->waiting--;
        if (direction == DLAB_SENDING ? enter_link(world, slot, done_at)
                                      : plan_card_event(world, done_at, DLAB_EVENT_RECEIVED, machine, slot))
            return world->ctx->err.code;
    }
    if (card->waiting == 0) return DLAB_OK;
    return plan_card_event(world, card->wire->free_at, DLAB_EVENT_TURN, machine, direction);
}

int dlab_card_hand_over(dlab_world *world, const dlab_event *event)
{
    const dlab_event delivery = { event->time, DLAB_EVENT_DELIVER, event->node, dlab_event_flight(event), 0 };
    if (world->paths != NULL)
        dlab_paths_leave_card(world, dlab_world_flight(world, dlab_event_flight(event))->message.id,
                              event->node, event->time);
    if (dlab_is_of_this_incarnation(&world->nodes[event->node], event))
        return dlab_world_input(world, &delivery);
    dlab_world_discard(world, &delivery);
    return DLAB_OK;
}

void dlab_world_empty_card(dlab_world *world, uint32_t machine, int reason)
{
    for (dlab_direction direction = DLAB_SENDING; direction < DLAB_DIRECTIONS; direction++) {
        dlab_card *card = &world->machines->at[machine].card[direction];
        for (uint32_t peer = 0; card->waiting > 0; peer++)
            for (card_flow *flow = &card->flows[peer]; flow->transfers.count > 0; card->waiting--)
                drop_from_card(world, direction, dlab_ring_pop(&flow->transfers)->slot, reason);
        card->waiting_ns = 0;
    }
}
