/* See draw.h. A run of handovers. What a leader has acknowledged must outlive it, so such a run deposes one
 * leader after the other, mostly right after a reply. Each tenure draws anew whom the leader reaches, how
 * many requests it serves, who restarts at its end, and who gets old messages again.
 *
 * A wrong state seldom lasts until a client happens to ask. So clients are prompted: they ask a server at the
 * moment when it takes over or is cut off, and ask the last leader when the next one has replied.
 *
 * A protocol may also change its leader unforced. So some leaders are left in peace until a rival broadcasts,
 * and are cut off just then: they are the last to learn that they were replaced. */
#include "engine/swarm/draw.h"

void dlab_swarm_draw_handovers(dlab_swarm_run *run)
{
    const swarm_recipe *recipe = &run->recipe;
    dlab_rng rng;
    if (draw_sort(run, &rng) != SORT_HANDOVERS || recipe->moments[MOMENT_REPLY] == 0) return;

    /* Only an idle client can be prompted, so these ask seldom and give up soon. */
    const double scale = dlab_seconds((int64_t)recipe->scale);
    run->plan.clients_per_node = 2;
    run->plan.client_pace = between(&rng, 1, 4) / scale;
    run->plan.op_timeout = between(&rng, 1.0 / 3, 1) * scale;
    if (recipe->mode != MODE_DRAWN) return;
    swarm_mix *mix = &run->mix;
    mix->forces_handovers = true;
    mix->has_large_minorities = true;
    mix->bridges = 0;
    mix->replies_max = between(&rng, 2, 40);
    memset(mix->rate, 0, sizeof mix->rate);
    if (mix->delay > 0) mix->delay = between(&rng, CALM_DELAY, 0.03);
    mix->down_time = between(&rng, 0.003, 0.3);
    mix->aims_crashes = swarm_allows(run, DLAB_SWARM_CRASH) && happens(&rng, 0.7);
    mix->repeats_old_messages =
        swarm_allows(run, DLAB_SWARM_DUPLICATE) && swarm_allows(run, DLAB_SWARM_DELAY) && happens(&rng, 0.7);

    dlab_rng_seed(&rng, recipe->seed, OF_MIX, PLAN_OF_RIVALS);
    mix->awaits_rivals = swarm_has(run, FEATURE_MESSAGE_RULES) && happens(&rng, 0.25);
}

/* The functions below leave an error in the context, where the last three find it. */

/* The time at which about this number of messages have arrived, one after the other. */
static int64_t after_hops(const dlab_swarm_run *run, double hops)
{
    const int64_t least_delay = earlier_of(run->lessons.least_delay, in_ns(run, 1));
    return dlab_world_now(run->world) + (int64_t)(hops * (double)(least_delay + in_ns(run, run->mix.delay)));
}

static void prompt(dlab_swarm_run *run, uint32_t server, double hops)
{
    const swarm_step step = { .kind = STEP_TIMER, .node = server };
    (void)dlab_swarm_intend(run, (swarm_intent){ .step = step, .time = after_hops(run, hops) });
}

static void cut_off(dlab_swarm_run *run, uint32_t server, int64_t time)
{
    swarm_intent cut = dlab_swarm_draw_cut(run, server, time);
    cut.lasts = in_ns(run, 4);
    (void)dlab_swarm_intend(run, cut);
}

static void maybe_repeat_old_messages(dlab_swarm_run *run, uint32_t server, double probability)
{
    if (run->mix.repeats_old_messages && happens(&run->rng, probability))
        (void)dlab_swarm_repeat_old_messages(run, server, between(&run->rng, 4, 60) * run->mix.delay);
}

static uint32_t draw_server(dlab_swarm_run *run)
{
    return (uint32_t)dlab_rng_below(&run->rng, run->world->fault_nodes);
}

/* Restart nobody, the server whose message the leader has waited for, or most servers. */
static void restart_some(dlab_swarm_run *run, uint32_t sender)
{
    if (!run->mix.aims_crashes || happens(&run->rng, 0.4)) return;
    const double share_of_others = happens(&run->rng, 0.5) ? 0.7 : 0;
    const int64_t now = dlab_world_now(run->world);
    for (uint32_t server = 0; server < run->world->fault_nodes; server++)
        if (server == sender || happens(&run->rng, share_of_others))
            (void)dlab_swarm_intend(run, dlab_swarm_draw_crash(run, server, now));
}

/* Cut the leader off, and give it requests that it cannot complete. */
static void depose(dlab_swarm_run *run, double hops)
{
    swarm_tenure *tenure = &run->tenure;
    tenure->replies_left = 0;
    dlab_swarm_drop_intents(run, STEP_CUT);
    cut_off(run, tenure->leader, after_hops(run, hops));
    for (uint64_t left = dlab_rng_below(&run->rng, 4); left > 0; left--)
        prompt(run, tenure->leader, hops + between(&run->rng, 0.5, 8));
}

/* The leader reaches everybody, or all but a new minority, or those that the last cut has left to it. */
static void draw_followers(dlab_swarm_run *run)
{
    const int64_t now = dlab_world_now(run->world);
    const double luck = dlab_rng_unit(&run->rng);
    const uint32_t other = draw_server(run);
    if (luck < 0.5) return;
    if (luck < 0.85 && other != run->tenure.leader) cut_off(run, other, now);
    else (void)dlab_swarm_intend(run, (swarm_intent){ .step.kind = STEP_HEAL, .time = now });
    maybe_repeat_old_messages(run, run->tenure.predecessor, 0.3);
    maybe_repeat_old_messages(run, run->tenure.leader, 0.5);
}

/* Let the leader reach everybody for a few timeouts. If no rival appears, it is deposed after all. */
static void await_rival(dlab_swarm_run *run)
{
    const int64_t now = dlab_world_now(run->world);
    run->tenure.awaits_rival = true;
    (void)dlab_swarm_intend(run, (swarm_intent){ .step.kind = STEP_HEAL, .time = now });
    cut_off(run, run->tenure.leader, now + in_ns(run, between(&run->rng, 1, 4)));
}

int dlab_swarm_begin_tenure(dlab_swarm_run *run, uint32_t leader)
{
    const swarm_tenure last = run->tenure;
    run->tenure = (swarm_tenure){ .leader = leader,
                                  .predecessor = last.leader,
                                  .monitors_predecessor = last.has_met_rival && leader != last.leader };
    dlab_swarm_drop_intents(run, STEP_CUT);
    /* Old messages come at once, or the next cut would lose them. */
    if (run->mix.repeats_old_messages && happens(&run->rng, 0.7))
        (void)dlab_swarm_repeat_old_messages(run, leader, 0);
    prompt(run, leader, 0);
    if (happens(&run->rng, 0.5)) prompt(run, leader, between(&run->rng, 0.1, 4));
    if (run->tenure.monitors_predecessor) {
        enum { WATCHED_REPLIES = 6 };
        run->tenure.replies_left = WATCHED_REPLIES;
        cut_off(run, leader, after_hops(run, 6.0 * WATCHED_REPLIES) + in_ns(run, 0.7));
    } else if (run->mix.awaits_rivals && happens(&run->rng, 0.6)) {
        await_rival(run);
    } else if (happens(&run->rng, 0.25)) {
        depose(run, happens(&run->rng, 0.5) ? 0 : between(&run->rng, 0.5, 4));
    } else {
        draw_followers(run);
        run->tenure.replies_left =
            happens(&run->rng, 0.3) ? 1 : (uint32_t)between(&run->rng, 2, run->mix.replies_max);
        /* A leader that does not reply is deposed too. */
        cut_off(run, leader, after_hops(run, 6.0 * run->tenure.replies_left) + in_ns(run, 0.7));
    }
    return run->world->ctx->err.code;
}

int dlab_swarm_count_reply(dlab_swarm_run *run, uint32_t node, uint32_t sender)
{
    swarm_tenure *tenure = &run->tenure;
    if (node != tenure->leader || tenure->replies_left == 0) return DLAB_OK;
    if (--tenure->replies_left > 0) {
        if (tenure->monitors_predecessor || happens(&run->rng, 0.3)) prompt(run, tenure->predecessor, 2);
        prompt(run, node, 3);
        if (happens(&run->rng, 0.5)) {
            const double hops = between(&run->rng, 0.1, 4);
            prompt(run, draw_server(run), hops);
        }
    } else {
        depose(run, 0);
        restart_some(run, sender);
        /* The last leader is reachable again, and may not know yet that it was replaced. */
        prompt(run, tenure->predecessor, 1);
        prompt(run, tenure->predecessor, 2);
        maybe_repeat_old_messages(run, tenure->predecessor, 0.9);
        maybe_repeat_old_messages(run, draw_server(run), 0.3);
    }
    return run->world->ctx->err.code;
}

int dlab_swarm_note_broadcast(dlab_swarm_run *run, uint32_t sender)
{
    swarm_tenure *tenure = &run->tenure;
    if (!tenure->awaits_rival || sender == tenure->leader || !has_faults_now(run)) return DLAB_OK;
    tenure->awaits_rival = false;
    tenure->has_met_rival = true;
    dlab_swarm_drop_intents(run, STEP_CUT);
    cut_off(run, tenure->leader, dlab_world_now(run->world));
    return run->world->ctx->err.code;
}
