/* Probes and gossip: sending messages, and answering them. */
#include "engine/containers/pool.h"
#include "models/links/gossip_membership/swim_internal.h"

enum { MESSAGES = 32 };
static const double NACK_AFTER = 0.8; /* of the timeout, as in Lifeguard */

dlab_swim_message *dlab_swim_new_message(dlab_swim *s, uint32_t from, uint32_t kind)
{
    if (s->free_messages == NULL) {
        dlab_swim_message *more =
            dlab_arena_alloc_spaced(&s->ctx->arena, MESSAGES, sizeof *more, &s->ctx->err);
        if (more == NULL) return NULL;
        for (int i = 0; i < MESSAGES; i++)
            dlab_free_chain_push(&s->free_messages, next, dlab_spaced_at(more, i));
    }
    dlab_swim_message *message = dlab_free_chain_pop(&s->free_messages, next);
    message->kind = kind;
    message->from = from;
    message->count = 0;
    return message;
}

static void discard(dlab_swim *s, dlab_swim_message *message)
{
    dlab_free_chain_push(&s->free_messages, next, message);
    if (s->bench != NULL) dlab_unpoison_object(message); /* a bench lies on the stack */
}

int dlab_swim_send(dlab_swim *s, dlab_swim_message *message, uint32_t to)
{
    dlab_swim_node *n = &s->nodes[message->from];
    const bool only_asks = message->kind == DLAB_SWIM_MESSAGE_QUESTION && s->p->mode == DLAB_GOSSIP_PULL;
    if (!only_asks) dlab_swim_piggyback(s, message->from, message);
    s->messages++;
    bool lost = s->p->loss > 0 && dlab_rng_unit(&n->chances) < s->p->loss;
    int64_t hop = s->hop;
    if (s->faults.in_progress > 0) {
        lost |= dlab_cursor_loses(&s->faults, message->from, to, &n->chances);
        hop = dlab_cursor_delay(&s->faults, message->from, to, hop);
    }
    if (dlab_recording(s->ctx)) dlab_swim_show_message(s, message, to, hop, lost);
    if (!lost && s->running[to] && dlab_swim_same_side(s, message->from, to))
        return dlab_swim_schedule(s, s->scheduler.now + hop, DLAB_SWIM_MESSAGE, to, message_payload(message),
                                  0);
    discard(s, message);
    return DLAB_OK;
}

/* Is the drawn node neither `but` nor held dead? `drawn` is an index among all nodes except this one. */
static bool is_not_dead(dlab_swim *s, uint32_t node, uint32_t drawn, uint32_t but)
{
    const uint32_t other = drawn + (drawn >= node);
    return other != but && dlab_claim_opinion(dlab_opinions_get(&s->views, node, other)) != DLAB_MEMBER_DEAD;
}

uint32_t dlab_swim_random_peer(dlab_swim *s, uint32_t node, uint32_t but)
{
    dlab_swim_node *n = &s->nodes[node];
    const bool held_dead =
        but != UINT32_MAX && dlab_claim_opinion(dlab_opinions_get(&s->views, node, but)) == DLAB_MEMBER_DEAD;
    if (n->dead + 1 + (but != UINT32_MAX && !held_dead) >= s->count) return UINT32_MAX;
    const uint32_t k = dlab_swim_draw(s, node, s->count - 1, is_not_dead, but);
    return k + (k >= node);
}

static uint32_t common_divisor(uint32_t a, uint32_t b)
{
    while (b != 0) {
        const uint32_t rest = a % b;
        a = b;
        b = rest;
    }
    return a;
}

static bool is_coprime(dlab_swim *s, uint32_t node, uint32_t drawn, uint32_t others)
{
    (void)s;
    (void)node;
    return common_divisor(1 + drawn, others) == 1;
}

/* Choose an order of probes: a random start, and a random stride that visits every other member. Each member
 * is then equally likely at each position, which is all that the time to the first probe depends on. */
static void order_probes(dlab_swim *s, uint32_t node)
{
    dlab_swim_node *n = &s->nodes[node];
    const uint32_t others = s->count - 1;
    n->place = 0;
    n->start = dlab_swim_draw(s, node, others, NULL, 0);
    n->stride = 1 + dlab_swim_draw(s, node, others, is_coprime, others);
}

void dlab_swim_enter_order(dlab_swim *s, uint32_t node)
{
    order_probes(s, node);
    s->nodes[node].place = dlab_swim_draw(s, node, s->count - 1, NULL, 0);
}

/* The member to probe next, skipping those held dead; UINT32_MAX if there is none. */
static uint32_t next_target(dlab_swim *s, uint32_t node)
{
    dlab_swim_node *n = &s->nodes[node];
    const uint32_t others = s->count - 1;
    if (s->p->probe_order == DLAB_PROBE_RANDOM) return dlab_swim_random_peer(s, node, UINT32_MAX);
    if (n->dead >= others) return UINT32_MAX;
    for (;;) {
        if (n->place == others) order_probes(s, node);
        const uint32_t k = (uint32_t)((n->start + (uint64_t)n->place++ * n->stride) % others);
        const uint32_t other = k + (k >= node);
        if (dlab_claim_opinion(dlab_opinions_get(&s->views, node, other)) != DLAB_MEMBER_DEAD) return other;
    }
}

static void change_awareness(dlab_swim_node *n, int by)
{
    const int now = (int)n->awareness + by;
    n->awareness = (uint32_t)(now < 0 ? 0 : now > DLAB_AWARENESS_MAX ? DLAB_AWARENESS_MAX : now);
}

/* The last probe got no answer, direct or indirect: suspect its target. */
static int suspect(dlab_swim *s, uint32_t node)
{
    dlab_swim_node *n = &s->nodes[node];
    const dlab_claim held = dlab_opinions_get(&s->views, node, n->target);
    if (s->p->lifeguard) change_awareness(n, n->asked > 0 ? (int)n->asked - (int)n->nacks : 1);
    if (dlab_claim_opinion(held) == DLAB_MEMBER_DEAD) return DLAB_OK;
    const dlab_swim_update update = { .member = n->target,
                                      .claim =
                                          dlab_claim_of(dlab_claim_incarnation(held), DLAB_MEMBER_SUSPECT),
                                      .from = node };
    if (dlab_claim_opinion(held) == DLAB_MEMBER_ALIVE && s->running[n->target] &&
        dlab_swim_connected(s, node, n->target) && s->scheduler.now >= s->begin)
        s->m->false_suspicions++;
    if (dlab_claim_opinion(held) == DLAB_MEMBER_ALIVE)
        dlab_swim_tell(s, node, DLAB_GOSSIP_SUSPECTS, n->target);
    return dlab_swim_apply_update(s, node, &update);
}

/* If this is the first probe of a crashed member, record how many intervals that took. */
static void note_probe(dlab_swim *s, uint32_t target)
{
    dlab_swim_node *n = &s->nodes[target];
    if (s->running[target] || n->probed) return;
    n->probed = true;
    dlab_ratio_add(&s->m->first_probe, 1 + (double)((s->scheduler.now - n->since) / s->interval), 1);
}

int dlab_swim_probe(dlab_swim *s, const dlab_event *event)
{
    const uint32_t node = event->node;
    dlab_swim_node *n = &s->nodes[node];
    if (!s->running[node] || event_restarts(event) != n->restarts) return DLAB_OK;
    if (n->ticket > 0 && s->running[n->target] && dlab_swim_connected(s, node, n->target) &&
        event->time >= s->begin)
        dlab_ratio_add(&s->m->failed_probes, n->waiting, 1);
    if (n->waiting && suspect(s, node)) return s->ctx->err.code;
    n->waiting = false;
    if (dlab_swim_schedule(s, event->time + s->interval * (1 + (int64_t)n->awareness), DLAB_SWIM_PROBE, node,
                           n->restarts, 0))
        return s->ctx->err.code;
    const uint32_t target = next_target(s, node);
    if (target == UINT32_MAX) return DLAB_OK;
    n->target = target;
    n->ticket++;
    n->waiting = true;
    n->asked = n->nacks = 0;
    note_probe(s, target);
    dlab_swim_message *ping = dlab_swim_new_message(s, node, DLAB_SWIM_MESSAGE_PING);
    if (ping == NULL) return s->ctx->err.code;
    ping->origin = node;
    ping->ticket = n->ticket;
    const dlab_claim held = dlab_opinions_get(&s->views, node, target);
    if (dlab_claim_opinion(held) == DLAB_MEMBER_SUSPECT) /* so that it can refute at once */
        ping->update[ping->count++] = (dlab_swim_update){ .member = target, .claim = held, .from = node };
    return dlab_swim_send(s, ping, target) ||
                   dlab_swim_schedule(s, event->time + s->timeout, DLAB_SWIM_TIMEOUT, node, n->ticket,
                                      n->restarts)
               ? s->ctx->err.code
               : DLAB_OK;
}

int dlab_swim_timeout(dlab_swim *s, const dlab_event *event)
{
    const uint32_t node = event->node;
    dlab_swim_node *n = &s->nodes[node];
    if (!n->waiting || timeout_ticket(event) != n->ticket || timeout_restarts(event) != n->restarts ||
        !s->running[node])
        return DLAB_OK;
    for (int64_t k = 0; k < s->p->indirect_probes; k++) {
        const uint32_t helper = dlab_swim_random_peer(s, node, n->target);
        if (helper == UINT32_MAX) return DLAB_OK;
        dlab_swim_message *ask = dlab_swim_new_message(s, node, DLAB_SWIM_MESSAGE_ASK);
        if (ask == NULL) return s->ctx->err.code;
        ask->origin = node;
        ask->ticket = n->ticket;
        ask->about = n->target;
        n->asked++;
        if (dlab_swim_send(s, ask, helper)) return s->ctx->err.code;
    }
    return DLAB_OK;
}

/* Send a message that belongs to the probe `ticket` of node `origin`. */
static int reply(dlab_swim *s, uint32_t from, uint32_t kind, uint32_t to, uint32_t origin, uint32_t ticket)
{
    dlab_swim_message *message = dlab_swim_new_message(s, from, kind);
    if (message == NULL) return s->ctx->err.code;
    message->origin = origin;
    message->ticket = ticket;
    return dlab_swim_send(s, message, to);
}

/* A helper's nack timer has fired. If the probe is still unanswered, tell the prober that the helper is
 * alive. */
int dlab_swim_nack(dlab_swim *s, const dlab_event *event)
{
    const uint32_t origin = nack_origin(event), ticket = nack_ticket(event);
    const dlab_swim_node *n = &s->nodes[origin];
    if (!s->running[event->node] || !n->waiting || n->ticket != ticket) return DLAB_OK;
    return reply(s, event->node, DLAB_SWIM_MESSAGE_NACK, origin, origin, ticket);
}

/* Probe a member on behalf of another node (an indirect probe). */
static int probe_indirectly(dlab_swim *s, uint32_t node, const dlab_swim_message *ask)
{
    if (reply(s, node, DLAB_SWIM_MESSAGE_PING, ask->about, ask->origin, ask->ticket)) return s->ctx->err.code;
    if (!s->p->lifeguard) return DLAB_OK;
    return dlab_swim_schedule(s, s->scheduler.now + (int64_t)(NACK_AFTER * (double)s->timeout),
                              DLAB_SWIM_NACK, node, ask->origin, ask->ticket);
}

static int answer(dlab_swim *s, uint32_t node, const dlab_swim_message *message)
{
    dlab_swim_node *n = &s->nodes[node];
    const bool mine = message->origin == node && message->ticket == n->ticket && n->waiting;
    switch (message->kind) {
    case DLAB_SWIM_MESSAGE_PING:
        return reply(s, node, DLAB_SWIM_MESSAGE_ACK, message->from, message->origin, message->ticket);
    case DLAB_SWIM_MESSAGE_ACK:
        if (message->origin != node)
            return reply(s, node, DLAB_SWIM_MESSAGE_ACK, message->origin, message->origin, message->ticket);
        if (!mine) return DLAB_OK;
        n->waiting = false;
        if (s->p->lifeguard) change_awareness(n, -1);
        return DLAB_OK;
    case DLAB_SWIM_MESSAGE_ASK: return probe_indirectly(s, node, message);
    case DLAB_SWIM_MESSAGE_NACK: n->nacks += mine; return DLAB_OK;
    case DLAB_SWIM_MESSAGE_QUESTION: return reply(s, node, DLAB_SWIM_MESSAGE_GOSSIP, message->from, node, 0);
    default: return DLAB_OK;
    }
}

int dlab_swim_receive(dlab_swim *s, const dlab_event *event)
{
    dlab_swim_message *message = event_message(event);
    const dlab_swim_node *n = &s->nodes[event->node];
    if (n->slow >= 0 && s->running[event->node] && dlab_trouble_at(&s->troubles[n->slow], event->time)) {
        if (dlab_recording(s->ctx))
            dlab_scene_event(s->ctx->scene, event->time, event->node, DLAB_NOBODY, "is slow");
        return dlab_swim_schedule(s, dlab_trouble_change(&s->troubles[n->slow], event->time),
                                  DLAB_SWIM_MESSAGE, event->node, message_payload(message), 0);
    }
    int code = DLAB_OK;
    if (s->running[event->node]) {
        for (uint32_t k = 0; k < message->count && code == DLAB_OK; k++)
            code = dlab_swim_apply_update(s, event->node, &message->update[k]);
        if (code == DLAB_OK) code = answer(s, event->node, message);
    }
    discard(s, message);
    return code;
}

static bool pulls(const dlab_swim *s)
{
    return s->p->mode == DLAB_GOSSIP_PULL || s->p->mode == DLAB_GOSSIP_PUSH_PULL;
}

int dlab_swim_schedule_gossip(dlab_swim *s, uint32_t node)
{
    dlab_swim_node *n = &s->nodes[node];
    const int64_t now = s->scheduler.now;
    if (n->gossips || !s->running[node]) return DLAB_OK;
    dlab_swim_count_questions(s, node);
    n->gossips = true;
    const int64_t rounds = now < n->phase ? 0 : (now - n->phase) / s->period + 1;
    return dlab_swim_schedule(s, n->phase + rounds * s->period, DLAB_SWIM_GOSSIP, node, n->restarts, 0);
}

int dlab_swim_wake_gossip(dlab_swim *s, uint32_t node)
{
    if (!pulls(s)) return dlab_swim_schedule_gossip(s, node);
    if (s->carriers > 1) return DLAB_OK; /* every node's gossip is scheduled already */
    if (dlab_step(s->ctx, 1 + s->count / 50)) return s->ctx->err.code;
    for (uint32_t i = 0; i < s->count; i++)
        if (dlab_swim_schedule_gossip(s, i)) return s->ctx->err.code;
    return DLAB_OK;
}

/* While no node has updates, pull rounds change nothing, so only their expected messages are counted. */
void dlab_swim_count_questions(dlab_swim *s, uint32_t node)
{
    dlab_swim_node *n = &s->nodes[node];
    const int64_t now = s->scheduler.now;
    if (!pulls(s) || n->gossips) return;
    const double before = n->last_tick < n->phase ? 0 : (double)((n->last_tick - n->phase) / s->period + 1);
    const double rounds = now < n->phase ? 0 : (double)((now - n->phase) / s->period + 1);
    if (!n->paused) s->messages += (rounds - before) * (double)s->p->fanout * (2 - s->p->loss);
    n->last_tick = now;
}

int dlab_swim_gossip(dlab_swim *s, const dlab_event *event)
{
    const uint32_t node = event->node;
    const bool asks = pulls(s);
    dlab_swim_node *n = &s->nodes[node];
    if (!s->running[node] || event_restarts(event) != n->restarts) return DLAB_OK;
    n->last_tick = event->time;
    n->gossips = false;
    if (asks ? s->carriers == 0 : n->updates_count == 0) {
        if (asks) n->last_tick--; /* this round is counted later */
        return DLAB_OK;
    }
    for (int64_t f = 0; f < s->p->fanout; f++) {
        const uint32_t to = dlab_swim_random_peer(s, node, UINT32_MAX);
        if (to == UINT32_MAX) break;
        if (!asks && n->updates_count == 0) break;
        dlab_swim_message *message =
            dlab_swim_new_message(s, node, asks ? DLAB_SWIM_MESSAGE_QUESTION : DLAB_SWIM_MESSAGE_GOSSIP);
        if (message == NULL) return s->ctx->err.code;
        if (dlab_swim_send(s, message, to)) return s->ctx->err.code;
    }
    n->gossips = true;
    return dlab_swim_schedule(s, event->time + s->period, DLAB_SWIM_GOSSIP, node, n->restarts, 0);
}
