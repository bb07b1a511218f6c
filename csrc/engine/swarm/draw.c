/* See internal.h. A run that draws its load and its faults. Times are counted in scales: the scale is the
 * timeout after which the protocol gives up on a server, as far as the calm run can tell. */
#include "engine/swarm/draw.h"

#include "engine/sim/world_outputs.h"

enum { EAGER_SERVER = 0 };

/* --- The plan */

static void draw_load(dlab_swarm_run *run)
{
    const swarm_recipe *recipe = &run->recipe;
    const double scale = dlab_seconds((int64_t)recipe->scale);
    dlab_swarm_plan *plan = &run->plan;
    dlab_rng rng;
    dlab_rng_seed(&rng, recipe->seed, OF_LOAD, 0);
    plan->key = dlab_rng_u64(&rng);
    plan->nodes = (uint32_t)recipe->nodes;
    plan->duration = dlab_seconds((int64_t)recipe->duration);
    plan->heal_time = dlab_seconds((int64_t)recipe->heal_time);
    plan->clients_per_node = 1 + (uint32_t)dlab_rng_below(&rng, 2);
    plan->keys = 1u << dlab_rng_below(&rng, 3);
    plan->client_pace = between(&rng, 1, 12) / scale;
    plan->op_timeout = between(&rng, 1.0 / 3, 6) * scale;
    if (recipe->seed >= CALM_SEEDS) return;
    plan->client_pace = 4 / scale;
    plan->op_timeout = 4 * scale;
}

static void draw_mix(dlab_swarm_run *run)
{
    dlab_rng *rng = &run->rng;
    swarm_mix *mix = &run->mix;
    const bool delays = swarm_allows(run, DLAB_SWARM_DELAY), copies = swarm_allows(run, DLAB_SWARM_DUPLICATE);
    const bool crashes = swarm_allows(run, DLAB_SWARM_CRASH), pauses = swarm_allows(run, DLAB_SWARM_PAUSE);
    if (delays) mix->delay = between(rng, CALM_DELAY, 0.125);
    if (delays && happens(rng, 0.15)) mix->straggle = between(rng, 0.02, 0.3);
    if (swarm_allows(run, DLAB_SWARM_LOSS) && happens(rng, 0.25)) mix->loss = between(rng, 0.03, 0.3);
    if (copies && happens(rng, 0.25)) mix->duplicate = between(rng, 0.05, 0.5);
    if (crashes && happens(rng, 0.15)) mix->rate[UNAIMED_CRASH] = between(rng, 0.15, 2);
    if (may_cut(run) && happens(rng, 0.25)) mix->rate[UNAIMED_CUT] = between(rng, 0.3, 2);
    if (pauses && happens(rng, 0.1)) mix->rate[UNAIMED_PAUSE] = between(rng, 0.15, 1);
    mix->down_time = between(rng, 0.003, 1);
    if (happens(rng, 0.3)) mix->bridges = between(rng, 0.3, 1);
    mix->aligns_timers = happens(rng, 0.2);
    mix->aims_crashes = crashes && happens(rng, may_cut(run) ? 0.45 : 0.7);
    mix->aims_pauses = pauses && happens(rng, 0.15);
    mix->repeats_old_messages = copies && delays && happens(rng, 0.3);

    dlab_rng victims;
    dlab_rng_seed(&victims, run->recipe.seed, OF_MIX, 1);
    mix->has_eager_server = happens(&victims, 0.4);
    mix->has_large_minorities = happens(&victims, 0.5);
    mix->cuts_senders = happens(&victims, 0.5);
}

/* A short run has no time to wait for a coincidence. Its servers mostly start together, and one that crashes
 * is back before the messages that are on their way to it arrive. */
static void concentrate_mix(dlab_swarm_run *run)
{
    dlab_rng *rng = &run->rng;
    swarm_mix *mix = &run->mix;
    mix->aligns_timers = happens(rng, 0.75);
    mix->aims_crashes = swarm_allows(run, DLAB_SWARM_CRASH) && happens(rng, 0.75);
    if (happens(rng, 0.7)) mix->down_time = CALM_DELAY / 100;
}

/* Some mistakes show only when a server leads for the second time, and meets what is left of the first. So a
 * few runs do nothing but cut off each new leader with a minority, while one server is eager to lead. */
static void draw_succession(dlab_swarm_run *run)
{
    dlab_rng rng;
    if (draw_sort(run, &rng) != SORT_SUCCESSION) return;
    const bool may_repeat = swarm_allows(run, DLAB_SWARM_DUPLICATE) && swarm_allows(run, DLAB_SWARM_DELAY);
    run->mix = (swarm_mix){ .delay = run->mix.delay > 0 ? CALM_DELAY : 0,
                            .deposes_leaders = true,
                            .has_eager_server = true,
                            .has_large_minorities = true };
    run->mix.repeats_old_messages = may_repeat && happens(&rng, 0.7);
}

static void draw_interrupts(dlab_swarm_run *run)
{
    dlab_rng rng;
    if (!swarm_has(run, FEATURE_CRASH_IN_STEP) || !swarm_allows(run, DLAB_SWARM_CRASH)) return;
    dlab_rng_seed(&rng, run->recipe.seed, OF_MIX, PLAN_OF_INTERRUPTS);
    const double luck = dlab_rng_unit(&rng);
    /* Few steps write twice, so many runs can aim at that without losing anything else. */
    run->mix.crashes_in_steps = luck < 0.6;
    run->mix.parts_only_writes = luck >= 0.3;
}

static void plan_unaimed(dlab_swarm_run *run, unsigned kind, int64_t now)
{
    const double rate = run->mix.rate[kind];
    const int64_t time = rate > 0 ? now + in_ns(run, dlab_rng_exponential(&run->rng) / rate) : INT64_MAX;
    run->next_unaimed[kind] = time < (int64_t)run->recipe.duration ? time : INT64_MAX;
}

void dlab_swarm_draw_plan(dlab_swarm_run *run)
{
    draw_load(run);
    dlab_rng_seed(&run->rng, run->recipe.seed, OF_MIX, 0);
    if (run->recipe.mode == MODE_DRAWN) draw_mix(run);
    const bool is_short = run->recipe.duration < CALM_DURATION * run->recipe.scale;
    if (run->recipe.mode == MODE_DRAWN && is_short) concentrate_mix(run);
    if (run->recipe.mode == MODE_DRAWN && !is_short) draw_succession(run);
    dlab_swarm_draw_handovers(run);
    draw_interrupts(run);
    dlab_swarm_draw_message_rules(run, is_short);
    for (unsigned kind = 0; kind < UNAIMED_KINDS; kind++) plan_unaimed(run, kind, 0);
}

/* --- Faults */

int dlab_swarm_intend(dlab_swarm_run *run, swarm_intent intent)
{
    return dlab_rows_push(&run->intents, run->memory, &run->world->ctx->err, intent);
}

static swarm_intent remove_intent(dlab_swarm_run *run, size_t index)
{
    swarm_intent *intents = run->intents.rows;
    const swarm_intent intent = intents[index];
    memmove(&intents[index], &intents[index + 1], (--run->intents.count - index) * sizeof *intents);
    return intent;
}

void dlab_swarm_drop_intents(dlab_swarm_run *run, step_kind kind)
{
    for (size_t k = run->intents.count; k-- > 0;)
        if (run->intents.rows[k].step.kind == kind) (void)remove_intent(run, k);
}

/* Add `count` servers to a side, which are neither in it nor `spared`. */
static uint64_t add_to_side(dlab_swarm_run *run, uint64_t side, uint32_t spared, uint64_t count)
{
    while (count > 0) {
        const uint64_t other =
            dlab_rng_below(&run->rng, (uint64_t)earlier_of(run->world->fault_nodes, SIDE_BITS));
        if (other == spared || (side >> other & 1) != 0) continue;
        side |= UINT64_C(1) << other;
        count--;
    }
    return side;
}

static bool may_bridge(const dlab_swarm_run *run)
{
    const uint32_t servers = run->world->fault_nodes;
    return may_cut(run) && swarm_allows(run, DLAB_SWARM_LOSS) && servers >= 3 && servers <= SIDE_BITS;
}

/* Split the servers into two halves that only `bridge` can reach. `member` is in the first one. */
static swarm_step draw_bridge(dlab_swarm_run *run, uint32_t bridge, uint32_t member)
{
    const uint64_t side = add_to_side(run, UINT64_C(1) << member, bridge, (run->world->fault_nodes - 3) / 2);
    return (swarm_step){ .kind = STEP_CUT, .node = bridge, .label = DLAB_FAULT_BRIDGE, .side = side };
}

swarm_intent dlab_swarm_draw_cut(dlab_swarm_run *run, uint32_t node, int64_t time)
{
    const uint32_t servers = (uint32_t)earlier_of(run->world->fault_nodes, SIDE_BITS);
    swarm_intent cut = { .step = { .kind = STEP_CUT, .node = node, .label = DLAB_FAULT_PARTITION },
                         .time = time,
                         .lasts = in_ns(run, 0.7 + 3.3 * dlab_rng_unit(&run->rng)) };
    if (!swarm_allows(run, DLAB_SWARM_LOSS)) {
        cut.step.label = DLAB_FAULT_CLOG;
    } else if (happens(&run->rng, 0.1)) {
        cut.step.label = DLAB_FAULT_ONE_WAY;
    } else if (may_bridge(run) && happens(&run->rng, run->mix.bridges)) {
        const uint32_t bridge = (node + 1 + (uint32_t)dlab_rng_below(&run->rng, servers - 1)) % servers;
        cut.step = draw_bridge(run, bridge, node);
    } else if (servers >= 5) {
        const uint64_t most = (servers - 1) / 2 - 1;
        const uint64_t others = run->mix.has_large_minorities ? most : dlab_rng_below(&run->rng, most + 1);
        cut.step.side = add_to_side(run, 0, node, others);
    }
    return cut;
}

swarm_intent dlab_swarm_draw_crash(dlab_swarm_run *run, uint32_t node, int64_t time)
{
    swarm_intent crash = { .step = { .kind = STEP_CRASH, .node = node }, .time = time };
    crash.lasts = in_ns(run, run->mix.down_time * dlab_rng_exponential(&run->rng));
    crash.awaits_disk = happens(&run->rng, run->tears_writes ? 0.25 : 0.75);
    return crash;
}

double dlab_swarm_down_time(const dlab_swarm_run *run)
{
    return run->mix.aims_crashes ? dlab_seconds(in_ns(run, run->mix.down_time)) : 0;
}

static swarm_intent draw_pause(dlab_swarm_run *run, uint32_t node, int64_t time)
{
    const int64_t lasts = in_ns(run, between(&run->rng, 0.3, 4));
    return (swarm_intent){ .step = { .kind = STEP_PAUSE, .node = node }, .time = time, .lasts = lasts };
}

int dlab_swarm_plan_end(dlab_swarm_run *run, const swarm_intent *fault)
{
    const step_kind kind = fault->step.kind;
    if (kind != STEP_CUT && kind != STEP_CRASH && kind != STEP_PAUSE) return DLAB_OK;
    const step_kind end = kind == STEP_CUT ? STEP_HEAL : kind == STEP_CRASH ? STEP_RESTART : STEP_WAKE;
    if (end == STEP_HEAL) dlab_swarm_drop_intents(run, STEP_HEAL);
    const int64_t time = earlier_of(dlab_world_now(run->world) + fault->lasts, (int64_t)run->recipe.duration);
    return dlab_swarm_intend(
        run, (swarm_intent){ .step = { .kind = end, .node = fault->step.node }, .time = time });
}

static int intend_copy(dlab_swarm_run *run, uint32_t id, double scales)
{
    const int64_t time = dlab_world_now(run->world) + in_ns(run, scales);
    if (time > (int64_t)run->recipe.duration) return DLAB_OK;
    return dlab_swarm_intend(run, (swarm_intent){ .step.kind = STEP_DELIVER, .time = time, .message = id });
}

int dlab_swarm_repeat_old_messages(dlab_swarm_run *run, uint32_t node, double within)
{
    enum { GROUPS_MAX = 32, RECENT = 8, LOOKED_AT = 2000 };
    struct {
        uint32_t from, label, count, id;
    } groups[GROUPS_MAX];
    size_t count = 0;
    const size_t first = run->messages.count > LOOKED_AT ? run->messages.count - LOOKED_AT : 0;
    for (size_t id = run->messages.count; id-- > first;) {
        const swarm_message *sent = &run->messages.rows[id];
        const dlab_message *m = &sent->message;
        if (!sent->has_arrived || m->to != node) continue;
        if (is_ordered(run->world, m) || is_own(run, m)) continue;
        size_t k = 0;
        while (k < count && (groups[k].from != m->from || groups[k].label != sent->label)) k++;
        if (k == GROUPS_MAX) continue;
        if (k == count) groups[count++] = (__typeof__(groups[0])){ .from = m->from, .label = sent->label };
        if (groups[k].count < RECENT && dlab_rng_below(&run->rng, ++groups[k].count) == 0)
            groups[k].id = m->id;
    }
    for (size_t k = 0; k < count; k++) {
        const double luck = dlab_rng_unit(&run->rng);
        if (intend_copy(run, groups[k].id, luck * luck * luck * within)) break;
    }
    return run->world->ctx->err.code;
}

/* --- Aiming */

typedef enum aimed_fault { CUT_AT_ONCE, CUT_SOON, CRASH, CRASH_AND_CUT, CRASH_OF_BRIDGE, PAUSE } aimed_fault;

/* Draw what a rule does; false if this run aims no fault. */
static bool draw_aimed_fault(const dlab_swarm_run *run, dlab_rng *rule, aimed_fault *fault)
{
    const unsigned cuts = may_cut(run), crashes = run->mix.aims_crashes;
    const unsigned weights[] = { [CUT_AT_ONCE] = 2 * cuts,
                                 [CUT_SOON] = cuts,
                                 [CRASH] = 2 * crashes,
                                 [CRASH_OF_BRIDGE] = may_bridge(run) ? 3 * crashes : 0,
                                 [CRASH_AND_CUT] = crashes * cuts,
                                 [PAUSE] = run->mix.aims_pauses ? 3 : 0 };
    unsigned total = 0;
    for (unsigned k = 0; k <= PAUSE; k++) total += weights[k];
    if (total == 0) return false;
    uint64_t drawn = dlab_rng_below(rule, total);
    for (*fault = CUT_AT_ONCE; drawn >= weights[*fault]; ++*fault) drawn -= weights[*fault];
    return true;
}

static int inject_at(dlab_swarm_run *run, uint32_t node, uint32_t sender, aimed_fault fault)
{
    const int64_t now = dlab_world_now(run->world);
    if (fault == CUT_AT_ONCE) return dlab_swarm_intend(run, dlab_swarm_draw_cut(run, node, now));
    if (fault == PAUSE) return dlab_swarm_intend(run, draw_pause(run, node, now));
    if (fault != CUT_SOON && dlab_swarm_intend(run, dlab_swarm_draw_crash(run, node, now)))
        return run->world->ctx->err.code;
    if (fault == CRASH) return DLAB_OK;
    if (fault == CRASH_OF_BRIDGE) {
        /* Two quorums may share only one server, which must remember what it has told the first. */
        if (sender >= run->world->fault_nodes || sender == node) return DLAB_OK;
        swarm_intent cut = dlab_swarm_draw_cut(run, node, now);
        cut.step = draw_bridge(run, node, sender);
        return dlab_swarm_intend(run, cut);
    }
    if (fault == CRASH_AND_CUT && run->mix.cuts_senders && sender < run->world->fault_nodes) node = sender;
    /* A cut also loses the messages that are on their way, so this one waits for most of those of the
     * step. */
    const int64_t arrival = later_of(0, earlier_of(run->lessons.least_delay, in_ns(run, 1))) + 1;
    return dlab_swarm_intend(
        run, dlab_swarm_draw_cut(run, node, now + arrival + in_ns(run, 1.5 * run->mix.delay)));
}

static void note_moment(swarm_lessons *lessons, unsigned moment, uint32_t label)
{
    uint32_t *count = &lessons->moment_count[moment];
    for (uint32_t k = 0; k < *count; k++)
        if (lessons->moments[moment][k] == label) return;
    if (*count < MOMENTS_MAX) lessons->moments[moment][(*count)++] = label;
}

/* The probability that a run has a rule for one moment of this kind. Most runs have two or three rules. */
static double share_with_rule(const swarm_recipe *recipe, unsigned moment)
{
    const bool has_aims = recipe->moments[MOMENT_ROLE] + recipe->moments[MOMENT_PERSIST] > 0;
    const double rules = moment == MOMENT_OTHER && has_aims ? 0.3 : 1.5;
    return fmin(0.6, rules / fmax(1, (double)recipe->moments[moment]));
}

/* A rule says which fault strikes at a moment, and how often. It is drawn from the seed and the moment alone,
 * so moments that the calm run never had get rules too. */
int dlab_swarm_aim(dlab_swarm_run *run, uint32_t node, uint32_t sender, unsigned moment, uint32_t label)
{
    if (run->recipe.mode == MODE_CALM) note_moment(&run->lessons, moment, label);
    if (!has_faults_now(run) || run->mix.deposes_leaders) return DLAB_OK;
    const bool is_once_per_step = moment == MOMENT_PERSIST || moment == MOMENT_OTHER;
    if (run->mix.has_message_rules && is_once_per_step) dlab_swarm_aim_at_broadcast(run, node);
    if (run->mix.has_only_message_rules && run->messages.count > 0) return DLAB_OK;
    if (run->mix.forces_handovers)
        return moment == MOMENT_REPLY ? dlab_swarm_count_reply(run, node, sender) : DLAB_OK;
    dlab_rng rule;
    aimed_fault fault;
    dlab_rng_seed(&rule, run->recipe.seed, OF_RULES + moment, label);
    if (moment == MOMENT_ROLE && run->mix.repeats_old_messages && happens(&rule, 0.6) &&
        happens(&run->rng, between(&rule, 0.4, 1)) && dlab_swarm_repeat_old_messages(run, node, 0.5))
        return run->world->ctx->err.code;
    if (!happens(&rule, share_with_rule(&run->recipe, moment)) || !draw_aimed_fault(run, &rule, &fault))
        return DLAB_OK;
    const double probability = moment == MOMENT_OTHER ? between(&rule, 0.01, 0.9) : between(&rule, 0.2, 0.9);
    return happens(&run->rng, probability) ? inject_at(run, node, sender, fault) : DLAB_OK;
}

int dlab_swarm_aim_at_takeover(dlab_swarm_run *run, uint32_t node)
{
    run->lessons.has_takeovers = true;
    if (has_faults_now(run) && run->mix.forces_handovers) return dlab_swarm_begin_tenure(run, node);
    if (!has_faults_now(run) || !run->mix.deposes_leaders) return DLAB_OK;
    /* Old messages come at once, or the cut would lose them. */
    if (run->mix.repeats_old_messages && dlab_swarm_repeat_old_messages(run, node, 0))
        return run->world->ctx->err.code;
    const int64_t now = dlab_world_now(run->world);
    if (node == EAGER_SERVER) return dlab_swarm_intend(run, dlab_swarm_draw_cut(run, node, now));

    /* Any other leader first reaches everybody for a while, so that it can undo the eager server's work. */
    if (dlab_swarm_intend(run, (swarm_intent){ .step = { .kind = STEP_HEAL, .node = node }, .time = now }))
        return run->world->ctx->err.code;
    return dlab_swarm_intend(run,
                             dlab_swarm_draw_cut(run, node, now + in_ns(run, between(&run->rng, 0.1, 1))));
}

/* --- Timers, messages and events */

/* Random timeouts keep servers from acting at the same moment. In some runs, most of them are the
 * shortest, or all of those of one server. */
bool dlab_swarm_aligns_timer(dlab_swarm_run *run, uint32_t node)
{
    if (run->mix.has_eager_server && node == EAGER_SERVER && has_faults_now(run)) return true;
    return run->mix.aligns_timers && node < run->world->fault_nodes && has_faults_now(run) &&
           happens(&run->rng, 0.7);
}

/* The swarm's delay comes before the link's own, so a link that keeps the order still does. A little of it
 * stays after the faults, because nodes that run in lockstep could block each other without end. */
int dlab_swarm_send_drawn(dlab_swarm_run *run, const dlab_message *message)
{
    dlab_world *w = run->world;
    const bool has_faults = has_faults_now(run) && !is_own(run, message);
    run->nodes[message->from].addressee = message->to;
    if (has_faults && dlab_swarm_hold_by_rule(run, message)) return DLAB_OK;
    if (has_faults && happens(&run->rng, run->mix.loss)) {
        run->struck |= 1u << DLAB_SWARM_LOSS;
        dlab_swarm_keep_back(w, message);
        dlab_swarm_lose(w, message, DLAB_DROP_LOSS);
        return DLAB_OK;
    }
    if (w->has_cards) return dlab_card_send(w, message, 0);
    double delay = (has_faults ? run->mix.delay : CALM_DELAY) * dlab_rng_exponential(&run->rng);
    if (has_faults && happens(&run->rng, run->mix.straggle)) delay = between(&run->rng, 0.1, 4);
    if (!swarm_allows(run, DLAB_SWARM_DELAY)) delay = 0;
    if (has_faults && delay > 0) run->struck |= 1u << DLAB_SWARM_DELAY;
    return dlab_world_send_at(w, true, message, 0, dlab_world_now(w) + in_ns(run, delay));
}

/* Decide on the faults without aim that are due by `time`. */
static int intend_unaimed(dlab_swarm_run *run, int64_t time)
{
    for (unsigned kind = 0; kind < UNAIMED_KINDS; kind++) {
        const int64_t due = run->next_unaimed[kind];
        if (due > time || due == INT64_MAX) continue;
        const uint32_t node = (uint32_t)dlab_rng_below(&run->rng, run->world->fault_nodes);
        const swarm_intent fault = kind == UNAIMED_CRASH ? dlab_swarm_draw_crash(run, node, due)
                                   : kind == UNAIMED_CUT ? dlab_swarm_draw_cut(run, node, due)
                                                         : draw_pause(run, node, due);
        if (dlab_swarm_intend(run, fault)) return run->world->ctx->err.code;
        plan_unaimed(run, kind, due);
    }
    return DLAB_OK;
}

static size_t earliest_intent(const dlab_swarm_run *run)
{
    size_t first = SIZE_MAX;
    for (size_t k = 0; k < run->intents.count; k++) {
        const swarm_intent *intent = &run->intents.rows[k];
        if (intent->awaits_disk && run->world->nodes[intent->step.node].waits_for_disk) continue;
        if (first == SIZE_MAX || intent->time < run->intents.rows[first].time) first = k;
    }
    return first;
}

/* The name of the random numbers for a timer that fires now. Jumps of clocks and the faults of the world's
 * plan do not change it. */
static uint32_t next_draws(const dlab_swarm_run *run)
{
    return (uint32_t)low_bits(run->taken.count - run->clocks.jumps - run->given_steps, STEP_BITS);
}

/* End the random wait of one of a server's clients now. Returns 0 if none of them waits like that. */
static int prompt_client(dlab_swarm_run *run, uint32_t server, int64_t time, dlab_event *event)
{
    const dlab_world *w = run->world;
    for (uint32_t k = 0; k < w->planned_count; k++) {
        const dlab_event *timer = &w->planned[k].event;
        if (!is_timer(timer) || timer->node < w->fault_nodes) continue;
        if (run->nodes[timer->node].addressee != server) continue;
        if (dlab_swarm_window(run, &w->planned[k]).earliest > time) continue;
        return dlab_swarm_take(run, k, time, time, next_draws(run), event);
    }
    return 0;
}

/* Returns 0 if it is not possible any more. */
static int take_intent(dlab_swarm_run *run, swarm_intent intent, dlab_event *event)
{
    dlab_world *w = run->world;
    const step_kind kind = intent.step.kind;
    const int64_t time = later_of(intent.time, dlab_world_now(w));
    if (kind == STEP_TIMER) return prompt_client(run, intent.step.node, time, event);
    if (kind == STEP_DELIVER) {
        if (!run->messages.rows[intent.message].is_pending) run->struck |= 1u << DLAB_SWARM_DUPLICATE;
        dlab_advance(&w->scheduler, time, DLAB_EVENT_FAULT, 0);
        if (dlab_swarm_launch(run, &run->messages.rows[intent.message], time)) return -1;
        return dlab_swarm_take(run, w->planned_count - 1, time, time, 0, event);
    }
    const bool begins = kind == STEP_CUT || kind == STEP_CRASH || kind == STEP_PAUSE;
    if ((begins && time >= (int64_t)run->recipe.duration) || !dlab_swarm_can_inject(run, &intent.step))
        return 0;
    return dlab_swarm_take_fault(run, &intent.step, time, time, event) < 0 ||
                   dlab_swarm_plan_end(run, &intent)
               ? -1
               : 1;
}

/* On a link that keeps the order, or whose delay is given, a copy comes right behind its message. */
static int take_planned(dlab_swarm_run *run, uint32_t index, dlab_event *event)
{
    const dlab_world *w = run->world;
    const int64_t time = later_of(w->planned[index].event.time, dlab_world_now(w));
    const uint32_t draws = next_draws(run);
    const size_t steps = run->taken.count;
    if (dlab_swarm_take(run, index, time, time, draws, event) < 0) return -1;
    const bool has_arrived = event->kind == DLAB_EVENT_DELIVER && run->taken.count > steps;
    if (!has_arrived) return 1;
    const dlab_message *m = &dlab_world_flight(w, dlab_event_flight(event))->message;
    if (dlab_swarm_release_overtaken(run, m->id)) return -1;
    if (!has_faults_now(run) || is_own(run, m) || !happens(&run->rng, run->mix.duplicate)) return 1;
    const double delay = is_ordered(w, m) ? 0 : run->mix.delay * dlab_rng_exponential(&run->rng);
    return intend_copy(run, m->id, delay) ? -1 : 1;
}

int dlab_swarm_pick_drawn(dlab_swarm_run *run, int64_t until, dlab_event *event)
{
    const dlab_world *w = run->world;
    for (;;) {
        const uint32_t first = dlab_swarm_earliest(w, true);
        const int64_t time = first != DLAB_NONE ? w->planned[first].event.time : INT64_MAX;
        if (intend_unaimed(run, time)) return -1;
        const size_t next = earliest_intent(run);
        const int64_t intended = next != SIZE_MAX ? run->intents.rows[next].time : INT64_MAX;
        const int64_t now = dlab_world_now(w);
        const bool event_is_first =
            first != DLAB_NONE &&
            (is_step(&w->planned[first].event) ? time < intended : time <= later_of(intended, now));
        if (event_is_first) return time <= until ? take_planned(run, first, event) : 0;
        if (next == SIZE_MAX || intended > until) return 0;
        const int taken = take_intent(run, remove_intent(run, next), event);
        if (taken != 0) return taken;
    }
}
