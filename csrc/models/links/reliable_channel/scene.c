/* What a scene shows of a transfer: the packets around the window, as each end knows them. The Two Generals
 * have no time, so each of their messages gets one second. */
#include "models/links/reliable_channel/ends.h"

enum { CELLS = 48 }; /* before and after the start of the window */

static uint64_t first_shown(uint64_t base) { return base > CELLS ? base - CELLS : 0; }

static void show_sender(const dlab_reliable_channel *c, const dlab_shown *node, dlab_place packets)
{
    static const char *const kinds[] = { [IN_FLIGHT] = "sent", [ACKED] = "acknowledged", [LOST] = "missed" };
    const sender *s = node->state;
    dlab_scene_value(node->scene, node->time, node->node, "base", (double)s->base);
    dlab_scene_value(node->scene, node->time, node->node, "window", (double)(uint64_t)s->size);
    dlab_scene_value(node->scene, node->time, node->node, "transmissions", (double)s->sent);
    dlab_scene_value(node->scene, node->time, node->node, "limit", (double)(s->base + c->window));
    for (uint64_t k = first_shown(s->base); k < s->next && k < s->base + CELLS; k++)
        dlab_scene_put(node->scene, node->time, packets, (int64_t)k, "%s",
                       kinds[k < s->base ? ACKED : s->cells[slot_of(c, k)].status]);
}

static void show_receiver(const dlab_reliable_channel *c, const dlab_shown *node, dlab_place packets)
{
    const receiver *r = node->state;
    dlab_scene_value(node->scene, node->time, node->node, "expected", (double)r->expected);
    for (uint64_t k = first_shown(r->expected); k < r->expected + (c->window < CELLS ? c->window : CELLS);
         k++)
        if (k < r->expected || r->cells[slot_of(c, k)].here)
            dlab_scene_put(node->scene, node->time, packets, (int64_t)k, "%s",
                           k < r->expected ? "delivered" : "early");
}

void dlab_reliable_channel_show(const dlab_core *core, const dlab_shown *node)
{
    const dlab_place packets = DLAB_PLACE("packets", node->node);
    if (node->node == DLAB_RELIABLE_CHANNEL_SENDER) show_sender(core->config, node, packets);
    else show_receiver(core->config, node, packets);
    dlab_scene_prune(node->scene, node->time, packets, DLAB_ITEM_LEFT);
}

void dlab_generals_show(dlab_scene *s, const dlab_generals *g, int messages)
{
    const int64_t second = 1000000000;
    int64_t time = 0;
    dlab_scene_actor(s, 0, DLAB_NOBODY, "first general");
    dlab_scene_actor(s, 1, DLAB_NOBODY, "second general");
    for (int arrived = messages; arrived >= 0; arrived--, time += second) {
        for (int k = 0; k <= arrived && k < messages; k++, time += second) {
            const uint32_t from = (uint32_t)k % 2;
            dlab_scene_message(
                s, (dlab_hop){ from, 1 - from, time, time + second, k < arrived ? DLAB_ARRIVED : DLAB_LOST },
                "messenger number=%d", k + 1);
        }
        const unsigned first = g->first >> arrived / 2 & 1u, other = g->second >> (arrived + 1) / 2 & 1u;
        dlab_scene_put(s, time, DLAB_PLACE("cases", DLAB_NOBODY), arrived,
                       "case first=%u second=%u attackers=%u", first, other, first + other);
        dlab_scene_value(s, time, DLAB_NOBODY, "attackers", first + other);
    }
    dlab_scene_event(s, time, DLAB_NOBODY, DLAB_NOBODY, "done");
}
