/* See internal.h. A run that follows a script, from which any steps may have been deleted.
 *
 * Whatever the script says, the run is one that the world could have had. A message arrives only after it was
 * sent and has had its least delay, and a link that keeps the order does so. One from a node to itself is
 * never lost or late. A timer never fires early. It fires late only if its node is no server or may be
 * paused, and then before the node takes any other step. Steps that are not possible are left out, and steps
 * that must happen are added. */
#include "engine/sim/assumptions.h"
#include "engine/swarm/internal.h"

enum { COUNT_DURATION = 4 }; /* scales for which a timer may tick before it has to send a message */

/* A step that is possible. */
typedef struct next_step {
    swarm_message *message; /* NULL: it is no delivery */
    uint32_t timer;         /* index of its event; DLAB_NONE: it is no timer */
    int64_t time;
} next_step;

static bool is_on_route(const swarm_message *sent, const swarm_step *step)
{
    return sent->message.from == step->from && sent->message.to == step->node && sent->label == step->label;
}

/* Is this the very message that a step delivers? */
static bool is_named_by(const dlab_swarm_run *run, const swarm_message *sent, const swarm_step *step)
{
    if (step->kind != STEP_DELIVER || !is_on_route(sent, step) || sent->ordinal != step->ordinal)
        return false;
    if (step->sent_by == 0) return sent->sent_by == 0;
    return sent->sent_by != 0 && step->sent_by < run->taken_as.count &&
           run->taken_as.rows[step->sent_by] == sent->sent_by;
}

/* Only a replay has a trace, so only a replay looks ahead to tell of a loss when the message is sent. */
static bool is_never_delivered(const dlab_swarm_run *run, const swarm_message *sent)
{
    if (run->plan.purpose != DLAB_SWARM_REPLAYING || !may_lose(run, &sent->message)) return false;
    for (size_t k = run->next; k < run->script->count; k++)
        if (is_named_by(run, sent, &run->script->rows[k])) return false;
    return true;
}

void dlab_swarm_send_scripted(dlab_swarm_run *run, swarm_message *sent)
{
    dlab_world *w = run->world;
    const dlab_message *m = &sent->message;
    dlab_swarm_keep_back(w, m);
    if (dlab_net_link(&w->net, m->from, m->to)->cut != 0) dlab_swarm_lose(w, m, DLAB_DROP_CUT);
    else if (is_never_delivered(run, sent)) dlab_swarm_lose(w, m, DLAB_DROP_LOSS);
    else sent->is_pending = true;
}

/* --- Finding a step */

/* The deletion of an operation can change the type of the reply to another, as from a value to "no such key".
 * So while a script is shortened, a client or a service takes whatever the same step has sent to it, and so
 * does a server from a service. */
static swarm_message *find_other_reply(const dlab_swarm_run *run, const swarm_step *step)
{
    const bool is_between_servers = step->node < run->servers && step->from < run->servers;
    if (!step->is_flexible || is_between_servers || step->sent_by >= run->taken_as.count) return NULL;
    const uint32_t sent_by = run->taken_as.rows[step->sent_by];
    for (size_t id = run->messages.count; sent_by != 0 && id-- > 1;) {
        swarm_message *sent = &run->messages.rows[id];
        const bool is_on_link = sent->message.from == step->from && sent->message.to == step->node;
        if (sent->is_pending && sent->sent_by == sent_by && is_on_link) return sent;
    }
    return NULL;
}

static swarm_message *find_message(const dlab_swarm_run *run, const swarm_step *step)
{
    swarm_message *similar = NULL;
    for (size_t id = run->messages.count; id-- > 1;) {
        swarm_message *sent = &run->messages.rows[id];
        if (!is_on_route(sent, step) || !(sent->is_pending || (step->is_copy && sent->has_arrived))) continue;
        if (is_named_by(run, sent, step)) return sent;
        if (similar == NULL) similar = sent;
    }
    return run->takes_similar && similar != NULL ? similar : find_other_reply(run, step);
}

static uint32_t find_timer(const dlab_world *w, const swarm_step *step)
{
    for (uint32_t k = 0; k < w->planned_count; k++) {
        const dlab_event *event = &w->planned[k].event;
        if (is_timer(event) && event->node == step->node && dlab_swarm_timer_label(w, event) == step->label)
            return k;
    }
    return DLAB_NONE;
}

static bool shares_ordered_link(const dlab_world *w, const swarm_message *sent, const swarm_message *other)
{
    const dlab_message *m = &sent->message;
    return other->message.from == m->from && other->message.to == m->to &&
           w->net.laws[dlab_net_link(&w->net, m->from, m->to)->law].fifo;
}

/* The greatest delay of a message; 0: it has no limit. */
static int64_t most_delay_of(const dlab_swarm_run *run, const swarm_message *sent)
{
    const swarm_recipe *recipe = &run->recipe;
    if (!is_own(run, &sent->message)) return (int64_t)recipe->most_delay;
    return later_of(1, later_of((int64_t)recipe->most_own_delay, (int64_t)recipe->least_delay));
}

static bool must_arrive(const dlab_swarm_run *run, const swarm_message *sent)
{
    return sent->is_pending && !may_lose(run, &sent->message);
}

static bool can_arrive(const dlab_swarm_run *run, const swarm_message *sent, int64_t time)
{
    const dlab_world *w = run->world;
    const dlab_message *m = &sent->message;
    const dlab_link *link = dlab_net_link(&w->net, m->from, m->to);
    if (link->clogged != 0) return false;
    const int64_t most = most_delay_of(run, sent);
    if (most > 0 && time - sent->sent_at > most) return false;
    const swarm_message *end = run->messages.rows + run->messages.count;
    for (const swarm_message *later = sent + 1; w->net.laws[link->law].fifo && later < end; later++)
        if (later->has_arrived && shares_ordered_link(w, sent, later)) return false;
    return !may_lose(run, m) || (link->cut == 0 && w->nodes[m->to].status != DLAB_NODE_DOWN);
}

static bool may_pause(const dlab_swarm_run *run, uint32_t node)
{
    return swarm_allows(run, DLAB_SWARM_PAUSE) && !dlab_never_fails(run->world->core->assumptions, node);
}

/* May the timers of this node fire late? */
static bool may_be_late(const dlab_swarm_run *run, uint32_t node)
{
    return may_pause(run, node) || node >= run->servers;
}

/* Find the first time from `wanted` on at which a step is possible; false if there is none. */
static bool find_step(const dlab_swarm_run *run, const swarm_step *step, int64_t wanted, next_step *next)
{
    const dlab_world *w = run->world;
    *next = (next_step){ .timer = DLAB_NONE, .time = later_of(wanted, dlab_world_now(w)) };
    if (step->kind == STEP_DELIVER) {
        next->message = find_message(run, step);
        if (next->message == NULL) return false;
        const int64_t sent_at = next->message->sent_at, most = most_delay_of(run, next->message);
        next->time = later_of(next->time, sent_at + (int64_t)run->recipe.least_delay);
        if (most > 0) next->time = later_of(dlab_world_now(w), earlier_of(next->time, sent_at + most));
        return can_arrive(run, next->message, next->time);
    }
    if (step->kind != STEP_TIMER) return dlab_swarm_can_inject(run, step);
    next->timer = find_timer(w, step);
    if (next->timer == DLAB_NONE) return false;
    const swarm_window window = dlab_swarm_window(run, &w->planned[next->timer]);
    next->time = later_of(next->time, window.earliest);
    if (!may_be_late(run, step->node) || step->ends_count)
        next->time = later_of(dlab_world_now(w), earlier_of(next->time, window.latest));
    return true;
}

/* --- Steps that must come first */

static void find_overdue_timer(const dlab_swarm_run *run, const swarm_step *step, const next_step *next,
                               next_step *forced)
{
    const dlab_world *w = run->world;
    const bool is_fault = step->kind != STEP_DELIVER && step->kind != STEP_TIMER;
    int64_t deadline = next->time;
    const int64_t own_deadline =
        next->timer != DLAB_NONE ? dlab_swarm_window(run, &w->planned[next->timer]).latest : INT64_MAX;
    for (uint32_t k = 0; k < w->planned_count; k++) {
        const dlab_planned *timer = &w->planned[k];
        if (!is_timer(&timer->event)) continue;
        const bool is_pausable = may_pause(run, timer->event.node);
        if (is_fault && is_pausable) continue;
        if (timer->event.node != step->node && may_be_late(run, timer->event.node)) continue;
        const int64_t latest = dlab_swarm_window(run, timer).latest;
        if (latest >= deadline || (timer->event.node == step->node && latest >= own_deadline)) continue;
        deadline = latest;
        *forced = (next_step){ .timer = k,
                               .time = is_pausable ? next->time : later_of(deadline, dlab_world_now(w)) };
    }
}

/* A message that cannot be lost must arrive by its greatest delay, and before the next on an ordered link. */
static void find_overdue_message(dlab_swarm_run *run, const next_step *next, next_step *forced)
{
    while (run->first_pending < run->messages.count &&
           !must_arrive(run, &run->messages.rows[run->first_pending]))
        run->first_pending++;
    for (size_t id = run->first_pending; id < run->messages.count; id++) {
        swarm_message *sent = &run->messages.rows[id];
        if (!must_arrive(run, sent)) continue;
        const int64_t most = most_delay_of(run, sent);
        const bool is_ahead = next->message != NULL && sent < next->message &&
                              shares_ordered_link(run->world, sent, next->message);
        const int64_t deadline = most > 0 ? sent->sent_at + most : INT64_MAX;
        if (deadline >= forced->time && !(is_ahead && forced->timer == DLAB_NONE && forced->message == NULL))
            continue;
        const int64_t time = later_of(dlab_world_now(run->world), earlier_of(deadline, forced->time));
        if (!can_arrive(run, sent, time)) continue;
        if (forced->message != NULL && !is_own(run, &sent->message)) continue;
        *forced = (next_step){ .message = sent, .timer = DLAB_NONE, .time = time };
        /* Only a later message from a node to itself can have an earlier deadline. */
        if (is_own(run, &sent->message) || !swarm_has(run, FEATURE_OWN_MESSAGES)) return;
    }
}

/* Does a node still work on an earlier step? Its messages and timers are then yet to come. DLAB_NO_NODE asks
 * for any node. */
static bool is_node_busy(const dlab_world *w, uint32_t node)
{
    for (uint32_t k = 0; k < w->planned_count; k++) {
        if (node != DLAB_NO_NODE && w->planned[k].event.node != node) continue;
        const uint32_t kind = w->planned[k].event.kind;
        if (kind == DLAB_EVENT_PERSISTED || kind == DLAB_EVENT_READY) return true;
    }
    return false;
}

/* --- Ticks; see outline.c */

/* The first step since the last scripted one of its node in which this timer has sent a message, or 0. */
static uint32_t find_end_of_count(const dlab_swarm_run *run, const swarm_step *step)
{
    for (size_t k = run->nodes[step->node].last_scripted; k < run->taken.count; k++) {
        const swarm_step *taken = &run->taken.rows[k];
        if (taken->sends && taken->node == step->node && taken->label == step->label) return taken->number;
    }
    return 0;
}

/* Does the script stay at this step after it is taken? A timer that has to wait in the node's inbox cannot
 * show whether it sends, so it ends the count. */
static bool goes_on_counting(const dlab_world *w, const swarm_step *step)
{
    return step->ends_count && w->nodes[step->node].status == DLAB_NODE_UP && !is_node_busy(w, step->node);
}

/* Note that a step of the script is the run's step with this number. */
static void note_taken(dlab_swarm_run *run, const swarm_step *step, uint32_t number)
{
    if (step->number < run->taken_as.count) run->taken_as.rows[step->number] = number;
    if (is_input(step) && !step->is_tick) run->nodes[step->node].last_scripted = number;
}

/* Go past a step that ends a count, if its timer has sent a message or has ticked for too long. */
static bool finish_count(dlab_swarm_run *run, const swarm_step *step)
{
    const int64_t now = dlab_world_now(run->world);
    const uint32_t number = find_end_of_count(run, step);
    if (number == 0 && now - run->script_time <= COUNT_DURATION * (int64_t)run->recipe.scale) return false;
    if (number != 0) note_taken(run, step, number);
    run->script_time = later_of(run->script_time, run->last_time);
    return true;
}

/* Go past the step of a timer that has already had to fire, because the steps around it have moved. */
static bool was_forced(dlab_swarm_run *run, const swarm_step *step)
{
    if (step->kind != STEP_TIMER || !step->is_flexible || step->is_tick) return false;
    for (size_t k = run->nodes[step->node].last_scripted; k < run->taken.count; k++) {
        const swarm_step *taken = &run->taken.rows[k];
        if (taken->kind != STEP_TIMER || taken->node != step->node || taken->label != step->label) continue;
        note_taken(run, step, taken->number);
        return true;
    }
    return false;
}

/* The random numbers for a step that the script does not have. Those of the node's next step keep the
 * timeout that it draws there. */
static uint32_t draws_of_forced(const dlab_swarm_run *run, const next_step *forced)
{
    if (run->next == run->script->count) return 0;
    const swarm_step *step = &run->script->rows[run->next], *end = run->script->rows + run->script->count;
    if (forced->timer == DLAB_NONE || !step->is_flexible) return step->number;
    const uint32_t node = run->world->planned[forced->timer].event.node;
    for (const swarm_step *later = step; later < end; later++)
        if (later->node == node && is_input(later)) return later->draws;
    return step->number;
}

/* --- Taking steps */

static int take_step(dlab_swarm_run *run, const swarm_step *step, const next_step *next, int64_t wanted,
                     dlab_event *event)
{
    dlab_world *w = run->world;

    /* A replay must wait for the same writes, even if only a step that was left out has waited for them. */
    wanted = later_of(wanted, dlab_world_now(w));
    if (next->timer != DLAB_NONE)
        return dlab_swarm_take(run, next->timer, next->time, wanted, step->draws, event);
    if (next->message == NULL) return dlab_swarm_take_fault(run, step, next->time, wanted, event);
    dlab_advance(&w->scheduler, next->time, DLAB_EVENT_FAULT, 0);
    if (dlab_swarm_launch(run, next->message, next->time)) return -1;
    return dlab_swarm_take(run, w->planned_count - 1, next->time, wanted, 0, event);
}

static int take_forced(dlab_swarm_run *run, const next_step *forced, dlab_event *event)
{
    const swarm_step added = { .draws = draws_of_forced(run, forced) };
    return take_step(run, &added, forced, forced->time, event);
}

/* After the last step, either the run ends, or the faults do. */
static int end_script(dlab_swarm_run *run, int64_t until, dlab_event *event)
{
    dlab_world *w = run->world;
    const int64_t now = dlab_world_now(w);
    run->script = NULL;
    run->is_over = run->recipe.mode == MODE_ENDS;
    run->scripted_steps = run->taken.count;
    if (run->is_over) return 0;
    (void)dlab_swarm_intend(run, (swarm_intent){ .step.kind = STEP_HEAL, .time = now });
    for (uint32_t node = 0; node < w->fault_nodes; node++) {
        (void)dlab_swarm_intend(
            run, (swarm_intent){ .step = { .kind = STEP_RESTART, .node = node }, .time = now });
        (void)dlab_swarm_intend(run,
                                (swarm_intent){ .step = { .kind = STEP_WAKE, .node = node }, .time = now });
    }
    for (size_t id = 1; id < run->messages.count; id++) {
        swarm_message *sent = &run->messages.rows[id];
        const int64_t arrival = later_of(now, sent->sent_at + (int64_t)run->recipe.least_delay);
        if (must_arrive(run, sent)) (void)dlab_swarm_launch(run, sent, arrival);
    }
    return w->ctx->err.code != DLAB_OK ? -1 : dlab_swarm_pick_drawn(run, until, event);
}

static int take_own_event(dlab_swarm_run *run, uint32_t index, int64_t until, dlab_event *event)
{
    const int64_t time = run->world->planned[index].event.time;
    return time <= until ? dlab_swarm_take(run, index, time, time, 0, event) : 0;
}

/* Go on to the world's own event with this index, but first take the steps that are due before it. */
static int wait_for_own_event(dlab_swarm_run *run, uint32_t index, int64_t until, dlab_event *event)
{
    const next_step own = { .timer = DLAB_NONE, .time = run->world->planned[index].event.time };
    const swarm_step of_no_node = { .kind = STEP_HEAL, .node = DLAB_NO_NODE };
    next_step forced = own;
    find_overdue_timer(run, &of_no_node, &own, &forced);
    find_overdue_message(run, &own, &forced);
    if (forced.message == NULL && forced.timer == DLAB_NONE) return take_own_event(run, index, until, event);
    return forced.time <= until ? take_forced(run, &forced, event) : 0;
}

int dlab_swarm_pick_scripted(dlab_swarm_run *run, int64_t until, dlab_event *event)
{
    const dlab_world *w = run->world;
    const uint32_t own = dlab_swarm_earliest(w, false);
    for (; run->next < run->script->count; run->next++) {
        const swarm_step *step = &run->script->rows[run->next];
        if (step->ends_count ? finish_count(run, step) : was_forced(run, step)) continue;
        const int64_t wanted = dlab_later(run->script_time, step->wait);
        next_step next;
        const bool is_possible = find_step(run, step, wanted, &next);
        if (!is_possible) {
            const bool is_behind = own != DLAB_NONE && w->planned[own].event.time <= wanted;
            if (is_behind || is_node_busy(w, DLAB_NO_NODE)) return wait_for_own_event(run, own, until, event);
            run->script_time = wanted;
            continue;
        }
        if (run->recipe.mode == MODE_SETTLES && next.time > (int64_t)run->recipe.duration) break;
        next_step forced = { .timer = DLAB_NONE, .time = next.time };
        find_overdue_timer(run, step, &next, &forced);
        find_overdue_message(run, &next, &forced);
        if (own != DLAB_NONE && w->planned[own].event.time <= forced.time)
            return take_own_event(run, own, until, event);
        if (forced.time > until) return 0;
        if (forced.message != NULL || forced.timer != DLAB_NONE) return take_forced(run, &forced, event);
        if (goes_on_counting(w, step)) return take_step(run, step, &next, wanted, event);
        note_taken(run, step, (uint32_t)run->taken.count + 1);
        run->script_time = next.time;
        run->next++;
        return take_step(run, step, &next, wanted, event);
    }
    if (is_node_busy(w, DLAB_NO_NODE)) return wait_for_own_event(run, own, until, event);
    return end_script(run, until, event);
}
