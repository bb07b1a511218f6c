/* What a scene shows of Paxos beyond its trace: the promises and votes of each acceptor, by ballot, by slot
 * of the log or by register. */
#include <stdio.h>

#include "engine/scene/scene.h"
#include "models/consensus/paxos/log.h"

enum { CELLS_SHOWN = 24 };

char dlab_paxos_symbol(uint64_t value)
{
    static const char symbols[DLAB_PAXOS_PROPOSERS_MAX + 2] = "?XYZWVUTRQNMLKJHG";
    return symbols[value <= DLAB_PAXOS_PROPOSERS_MAX ? value : 0];
}

static void show_proposer(const dlab_shown *shown)
{
    const paxos_proposer *proposer = shown->state;
    dlab_scene_state(shown->scene, shown->time, shown->node, "wants=%c letter=%c adopted=%u",
                     dlab_paxos_symbol(shown->node + 1), dlab_paxos_symbol(proposer->value), proposer->voted);
}

/* Show an acceptor. The scene keeps the cells of earlier ballots, although the acceptor remembers only its
 * last promise and vote. */
static void show_acceptor(const dlab_shown *shown)
{
    const paxos_acceptor *acceptor = shown->state;
    const dlab_place ballots = DLAB_PLACE("ballots", shown->node);
    const char symbol = dlab_paxos_symbol(acceptor->value);
    dlab_scene_state(shown->scene, shown->time, shown->node, "promised=%u voted=%u letter=%c",
                     acceptor->promised, acceptor->voted, symbol);
    dlab_scene_remove_range(shown->scene, shown->time, ballots, (int64_t)acceptor->promised + 1, INT64_MAX,
                            DLAB_ITEM_LOST);
    if (acceptor->voted != 0 && acceptor->voted + CELLS_SHOWN > acceptor->promised)
        dlab_scene_put(shown->scene, shown->time, ballots, acceptor->voted, "vote value=%u letter=%c",
                       (unsigned)acceptor->value, symbol);
    if (acceptor->promised != acceptor->voted)
        dlab_scene_put(shown->scene, shown->time, ballots, acceptor->promised, "promise");
    dlab_scene_remove_range(shown->scene, shown->time, ballots, 0, (int64_t)acceptor->promised - CELLS_SHOWN,
                            DLAB_ITEM_LEFT);
}

static void show_log(const dlab_paxos_group *group, const dlab_shown *shown)
{
    const paxos_log *log = shown->state;
    const paxos_entry *ring = (const void *)((const unsigned char *)shown->state + group->ring_offset);
    const dlab_place slots = DLAB_PLACE("slots", shown->node);
    const paxos_voter *voter = (const void *)((const unsigned char *)shown->state + group->voter_offset);
    uint32_t last = voter->last;
    for (uint32_t i = 0; shown->down && i < group->stored_slots; i++)
        if (ring[i].index > last) last = ring[i].index;
    dlab_scene_state(shown->scene, shown->time, shown->node, "promised=%u", log->ballot);
    dlab_scene_remove_range(shown->scene, shown->time, slots, (int64_t)last + 1, INT64_MAX, DLAB_ITEM_LOST);
    for (uint32_t i = last > CELLS_SHOWN ? last - CELLS_SHOWN + 1 : 1; i <= last; i++) {
        const paxos_entry *entry = &ring[i % group->window];
        if (entry->index == i)
            dlab_scene_put(shown->scene, shown->time, slots, i, "%s ballot=%u",
                           entry->kind != 0 ? "entry" : "no-op", entry->ballot);
    }
    dlab_scene_prune(shown->scene, shown->time, slots, DLAB_ITEM_LEFT);
}

static void show_registers(const dlab_paxos_group *group, const dlab_shown *shown)
{
    const dlab_place registers = DLAB_PLACE("registers", shown->node);
    uint32_t promised = 0;
    for (uint32_t key = 0; key < group->clients.keys; key++) {
        const paxos_cell *cell = (const void *)((const unsigned char *)shown->state +
                                                key * (group->durable / group->clients.keys));
        if (cell->promised > promised) promised = cell->promised;
        if (key < CELLS_SHOWN && cell->voted != 0)
            dlab_scene_put(shown->scene, shown->time, registers, key, "register writer=%u write=%u",
                           dlab_value_writer((uint32_t)cell->value),
                           dlab_value_number((uint32_t)cell->value));
    }
    dlab_scene_state(shown->scene, shown->time, shown->node, "promised=%u", promised);
    dlab_scene_prune(shown->scene, shown->time, registers, DLAB_ITEM_LOST);
}

void dlab_paxos_show(const dlab_core *core, const dlab_shown *node)
{
    const dlab_paxos_group *group = core->config;
    if (node->node >= group->clients.servers) return;
    if (node->node < group->first_acceptor) {
        if (group->params.protocol == DLAB_PAXOS_SINGLE) show_proposer(node);
    } else if (group->params.protocol == DLAB_PAXOS_SINGLE) {
        show_acceptor(node);
    } else if (group->params.protocol == DLAB_PAXOS_MULTI) {
        show_log(group, node);
    } else {
        show_registers(group, node);
    }
}

void dlab_paxos_describe(const dlab_core *core, const dlab_message *message, char *text, size_t size)
{
    const dlab_paxos_group *group = core->config;
    if (group->params.protocol == DLAB_PAXOS_SINGLE && message->kind >= DLAB_PAXOS_REPORT &&
        message->kind <= DLAB_PAXOS_ACCEPTED)
        (void)snprintf(text, size, " letter=%c", dlab_paxos_symbol(paxos_value(message)));
}
