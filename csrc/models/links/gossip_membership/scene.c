/* What a scene shows of gossip: the rumour if it is simulated alone, and otherwise the membership service.
 * Each node has the latest news that it has heard as a state. */
#include <inttypes.h>
#include <math.h>

#include "models/links/gossip_membership/swim_internal.h"

enum { ROUNDS_SHOWN = 100, VIEWS_SHOWN = 12 }; /* larger clusters get only the counts of opinions */

static const char *const opinion_names[] = { "alive", "suspect", "dead" };

static int64_t bounded(double seconds) { return dlab_ns(fmin(seconds, dlab_seconds(DLAB_TIME_MAX / 4))); }

void dlab_rumour_show_slot(dlab_rumour_slot *slot, double period, double round, double length)
{
    slot->begin = bounded(round * period);
    slot->end = bounded((round + length) * period);
}

void dlab_rumour_show_message(const dlab_rumour_slot *slot, uint32_t from, uint32_t to, const char *kind,
                              int leg, int legs, bool arrives)
{
    const int64_t part = (slot->end - slot->begin) / legs, sent = slot->begin + leg * part;
    dlab_scene_message(slot->scene,
                       (dlab_hop){ from, to, sent, sent + part, arrives ? DLAB_ARRIVED : DLAB_LOST }, "%s",
                       kind);
}

void dlab_rumour_show_round(const dlab_rumour_slot *slot, int64_t round, uint32_t informed, uint32_t fresh)
{
    dlab_scene_value(slot->scene, slot->end, DLAB_NOBODY, "informed", informed);
    dlab_scene_event(slot->scene, slot->end, DLAB_NOBODY, DLAB_NOBODY, "round round=%" PRId64 " fresh=%u",
                     round, fresh);
    if (round <= ROUNDS_SHOWN)
        dlab_scene_put(slot->scene, slot->end, DLAB_PLACE("rounds", DLAB_NOBODY), round, "round knowing=%u",
                       informed);
    (void)dlab_scene_covers(slot->scene,
                            slot->end + (slot->end - slot->begin) / 2); /* time to see the last round */
}

static void show_view(const dlab_swim *s, uint32_t node, uint32_t member)
{
    if (s->p->nodes > VIEWS_SHOWN || node == member) return;
    const dlab_claim held = dlab_opinions_get(&s->views, node, member);
    dlab_scene_put(
        s->ctx->scene, s->scheduler.now, DLAB_PLACE("view", node), member, "claim opinion=%s incarnation=%u",
        dlab_swim_is_unknown(s, member, held) ? "unknown" : opinion_names[dlab_claim_opinion(held)],
        dlab_claim_incarnation(held));
}

/* Count what the running nodes of the scene hold about a member. */
static void show_member(const dlab_swim *s, uint32_t member)
{
    const dlab_place place = DLAB_PLACE("members", DLAB_NOBODY);
    dlab_scene *scene = s->ctx->scene;
    uint32_t counts[3] = { 0 };
    for (uint32_t k = 0; k < s->count && k < DLAB_SCENE_ROLE_MAX; k++) {
        const dlab_claim held = dlab_opinions_get(&s->views, k, member);
        if (s->running[k] && k != member && !dlab_swim_is_unknown(s, member, held))
            counts[dlab_claim_opinion(held)]++;
    }
    const uint32_t alive = counts[DLAB_MEMBER_ALIVE], suspect = counts[DLAB_MEMBER_SUSPECT],
                   dead = counts[DLAB_MEMBER_DEAD];
    if (suspect + dead > 0 || (!s->running[member] && alive > 0))
        dlab_scene_put(scene, s->scheduler.now, place, member,
                       "member runs=%d alive=%u suspect=%u dead=%u asked=%u", s->running[member], alive,
                       suspect, dead, alive + suspect + dead);
    else dlab_scene_remove(scene, s->scheduler.now, place, member, DLAB_ITEM_LEFT);
}

/* Places of nobody hold the nodes by their latest news, so that a chart can count them. */
static void count_opinion(const dlab_swim *s, uint32_t node, int opinion)
{
    for (int k = DLAB_MEMBER_SUSPECT; k <= DLAB_MEMBER_DEAD && node < DLAB_SCENE_ROLE_MAX; k++) {
        const dlab_place place = DLAB_PLACE(opinion_names[k], DLAB_NOBODY);
        if (k == opinion) dlab_scene_put(s->ctx->scene, s->scheduler.now, place, node, "hearer");
        else dlab_scene_remove(s->ctx->scene, s->scheduler.now, place, node, DLAB_ITEM_LEFT);
    }
}

void dlab_swim_show_start(const dlab_swim *s)
{
    dlab_scene *scene = s->ctx->scene;
    for (uint32_t k = 0; k < s->count; k++) {
        dlab_scene_actor(scene, k, k, "node");
        dlab_scene_state(scene, 0, k, "status=%s", s->running[k] ? "up" : "absent");
        for (uint32_t member = 0; s->p->nodes <= VIEWS_SHOWN && s->running[k] && member < s->count; member++)
            show_view(s, k, member);
    }
    (void)dlab_scene_covers(scene, s->end);
}

void dlab_swim_show_node(const dlab_swim *s, uint32_t node)
{
    dlab_scene_state(s->ctx->scene, s->scheduler.now, node, "status=%s heard=nothing",
                     s->running[node] ? "up" : "down");
    count_opinion(s, node, DLAB_MEMBER_ALIVE);
    show_member(s, node);
    for (uint32_t member = 0; node < DLAB_SCENE_ROLE_MAX && member < s->count; member++) {
        if (s->running[node]) show_view(s, node, member);
        show_member(s, member);
    }
}

void dlab_swim_show_claim(const dlab_swim *s, uint32_t node, const dlab_swim_update *update)
{
    if (node >= DLAB_SCENE_ROLE_MAX) return;
    dlab_scene_state(s->ctx->scene, s->scheduler.now, node, "heard=%s about=%u",
                     opinion_names[dlab_claim_opinion(update->claim)], update->member);
    count_opinion(s, node, (int)dlab_claim_opinion(update->claim));
    show_view(s, node, update->member);
    show_member(s, update->member);
}

void dlab_swim_show_message(const dlab_swim *s, const dlab_swim_message *message, uint32_t to, int64_t hop,
                            bool lost)
{
    static const char *const kinds[] = { "ping", "ack", "ask", "nack", "gossip", "question" };
    const bool taken =
        s->running[to] && !dlab_timeline_state(s->faults.timeline, to, s->scheduler.now + hop).crashed;
    const dlab_message_end end = lost || !dlab_swim_same_side(s, message->from, to) ? DLAB_LOST
                                 : taken                                            ? DLAB_ARRIVED
                                                                                    : DLAB_DISCARDED;
    const dlab_hop way = { message->from, to, s->scheduler.now, s->scheduler.now + hop, end };
    const char *opinion =
        message->count > 0 ? opinion_names[dlab_claim_opinion(message->update->claim)] : "none";
    if (message->kind == DLAB_SWIM_MESSAGE_ASK)
        dlab_scene_message(s->ctx->scene, way, "ask news=%s silent=%u", opinion, message->about);
    else dlab_scene_message(s->ctx->scene, way, "%s news=%s", kinds[message->kind], opinion);
}

void dlab_swim_show_event(const dlab_swim *s, uint32_t node, int32_t kind, uint32_t member)
{
#define X(code, name) name,
    static const char *const kinds[] = { DLAB_GOSSIP_HAPPENINGS(X) };
#undef X
    dlab_scene_event(s->ctx->scene, s->scheduler.now, node < DLAB_SCENE_ROLE_MAX ? node : DLAB_NOBODY,
                     DLAB_NOBODY, "%s node=%u member=%u runs=%d", kinds[kind], node, member,
                     s->running[member]);
}
