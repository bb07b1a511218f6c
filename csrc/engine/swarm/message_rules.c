/* See internal.h. Runs in which each type of message has its own faults.
 *
 * Protocols with quorums go wrong by whom a broadcast reaches: all but one, only one, or nobody. Faults of
 * single messages seldom add up to that in several rounds, and they spoil the replies too. Many bugs also
 * need an old message to arrive just after a newer one of its type. So a message that a rule stops is held
 * back, and may arrive when it has been overtaken. */
#include "engine/swarm/draw.h"

enum { LOOKED_AT = 200 }; /* of the latest messages, for one that is held */

static bool may_hold(const dlab_swarm_run *run)
{
    /* A message that nothing overtakes never arrives. */
    return swarm_allows(run, DLAB_SWARM_LOSS) && swarm_allows(run, DLAB_SWARM_DELAY);
}

void dlab_swarm_draw_message_rules(dlab_swarm_run *run, bool is_short)
{
    swarm_mix *mix = &run->mix;
    dlab_rng rng;
    if (!swarm_has(run, FEATURE_MESSAGE_RULES) || run->recipe.mode != MODE_DRAWN || !may_hold(run)) return;
    if (mix->deposes_leaders || mix->forces_handovers) return;
    dlab_rng_seed(&rng, run->recipe.seed, OF_MIX, PLAN_OF_MESSAGE_RULES);
    /* Where a leader sends the same again and again, cuts do more than the faults of one broadcast. */
    mix->has_message_rules = happens(&rng, is_short ? 0.4 : run->recipe.has_takeovers ? 0.08 : 0.25);
    if (!mix->has_message_rules) return;
    mix->loss = mix->straggle = 0;
    mix->aligns_timers &= happens(&rng, 0.5);
    mix->has_only_message_rules = happens(&rng, 0.5);
    if (mix->has_only_message_rules) memset(mix->rate, 0, sizeof mix->rate);
}

/* The servers that a broadcast does not reach, with a bit for each. */
static uint64_t draw_unreached(dlab_swarm_run *run)
{
    const uint32_t servers = (uint32_t)earlier_of(run->world->fault_nodes, SIDE_BITS);
    const uint64_t one_server = UINT64_C(1) << dlab_rng_below(&run->rng, servers);
    const double luck = dlab_rng_unit(&run->rng);
    if (luck < 0.25) return UINT64_MAX;
    if (luck < 0.35) return ~one_server;
    return servers > 3 && luck < 0.7 ? dlab_rng_u64(&run->rng) : one_server;
}

void dlab_swarm_aim_at_broadcast(dlab_swarm_run *run, uint32_t node)
{
    const dlab_world *w = run->world;
    swarm_node *sender = &run->nodes[node];
    const dlab_message *last = NULL;
    uint32_t sends = 0;
    for (const dlab_output *output = w->outputs.at; output < w->outputs.at + w->outputs.count; output++) {
        if (output->kind != DLAB_SEND || output->message.to >= w->fault_nodes) continue;
        last = &output->message;
        sends++;
    }
    sender->unreached = 0;
    if (last == NULL) return;
    dlab_rng rule;
    dlab_rng_seed(&rule, run->recipe.seed, RULES_OF_MESSAGES, dlab_swarm_type_of(w, last));
    if (sends > 1 && happens(&rule, 0.85) && happens(&run->rng, between(&rule, 0.5, 1)))
        sender->unreached = draw_unreached(run);
    if (sends == 1 && happens(&rule, 0.15) && happens(&run->rng, between(&rule, 0.2, 0.7)))
        sender->unreached = UINT64_MAX;
}

bool dlab_swarm_hold_by_rule(dlab_swarm_run *run, const dlab_message *message)
{
    if (!run->mix.has_message_rules || message->to >= earlier_of(run->world->fault_nodes, SIDE_BITS))
        return false;
    const bool is_stopped = (run->nodes[message->from].unreached >> message->to & 1) != 0;
    if (!is_stopped || is_ordered(run->world, message)) return false;
    run->struck |= 1u << DLAB_SWARM_LOSS | 1u << DLAB_SWARM_DELAY;
    run->messages.rows[message->id].is_pending = true;
    dlab_swarm_keep_back(run->world, message);
    return true;
}

int dlab_swarm_release_overtaken(dlab_swarm_run *run, uint32_t id)
{
    if (!run->mix.has_message_rules || !has_faults_now(run)) return DLAB_OK;
    const swarm_message *newer = &run->messages.rows[id];
    const int64_t now = dlab_world_now(run->world);
    for (uint32_t older = id; older-- > 1 && id - older <= LOOKED_AT;) {
        swarm_message *held = &run->messages.rows[older];
        if (!held->is_pending || held->is_released || held->label != newer->label) continue;
        if (held->message.to != newer->message.to || !happens(&run->rng, 0.7)) continue;
        held->is_released = true;
        return dlab_swarm_intend(run,
                                 (swarm_intent){ .step.kind = STEP_DELIVER, .time = now, .message = older });
    }
    return DLAB_OK;
}
