/* See internal.h. What any run of a swarm does in its world: it keeps the messages, takes and records steps,
 * and carries out faults. */
#include <stdio.h>

#include "engine/sim/assumptions.h"
#include "engine/sim/faults_plan.h"
#include "engine/sim/world_outputs.h"
#include "engine/swarm/internal.h"

enum { PENDING_MAX = 2000 };   /* events at once; more are a storm of resends */
enum { BYTES_PER_STEP = 400 }; /* of a message, which take about as long to handle as a step */

int dlab_swarm_open_world(dlab_world *w)
{
    dlab_ctx *ctx = w->ctx;
    dlab_swarm_run *run = ctx->swarm;
    const char *name = dlab_core_name(w->core);
    if (!run->is_trial) return dlab_swarm_refuse_model(ctx->model, &ctx->err);
    if (run->world != NULL || ctx->chooser != NULL)
        return dlab_fail(&ctx->err, DLAB_EINVAL, "%s: a run of a swarm has one world and no chooser", name);
    if (w->core->nodes > DLAB_SWARM_NODES_MAX)
        return dlab_fail(&ctx->err, DLAB_ERANGE,
                         "%s: a swarm takes at most %d nodes, clients included, not %u", name,
                         DLAB_SWARM_NODES_MAX, w->core->nodes);
    run->world = w;
    run->chooser = (dlab_chooser){ .names_events = true };
    w->chooser = &run->chooser;
    run->nodes = dlab_alloc(ctx, w->core->nodes, sizeof *run->nodes);
    return ctx->err.code;
}

int dlab_swarm_lend_outputs(dlab_world *w)
{
    dlab_swarm_run *run = w->ctx->swarm;
    const size_t missing = (size_t)later_of(0, (int64_t)w->outputs.count_max - (int64_t)run->outputs.count);
    if (dlab_rows_extend(&run->outputs, missing, run->memory, &w->ctx->err)) return w->ctx->err.code;
    w->outputs.at = run->outputs.rows;
    return DLAB_OK;
}

/* --- Names. A core may number its labels in the order in which it meets them, so their text counts. */

uint32_t dlab_swarm_hash_label(const dlab_label *labels, uint32_t index)
{
    for (uint32_t k = 0; labels != NULL && labels[k].name != NULL; k++)
        if (k == index) return (uint32_t)dlab_fingerprint56(0, labels[k].name, strlen(labels[k].name));
    return index;
}

uint32_t dlab_swarm_type_of(const dlab_world *w, const dlab_message *message)
{
    const dlab_core *core = w->core;
    dlab_record record = { .type = DLAB_TRACE_SEND,
                           .label = message->kind,
                           .node = message->from,
                           .peer = message->to,
                           .a = message->a,
                           .b = message->b };
    uint32_t type = message->kind;
    if (core->relabel != NULL && core->schema != NULL && core->relabel(core, &record))
        type = dlab_swarm_hash_label(core->schema->messages, record.label);
    return (uint32_t)low_bits(type, TYPE_BITS);
}

uint32_t dlab_swarm_timer_label(const dlab_world *w, const dlab_event *event)
{
    const uint64_t name =
        event->kind == DLAB_EVENT_ALARM ? dlab_world_alarm_name(w, event) : dlab_event_timer(event);
    return (uint32_t)(name * UINT64_C(0x9e3779b97f4a7c15) >> (64 - TIMER_BITS));
}

/* --- Messages */

const dlab_message *dlab_swarm_message(const dlab_swarm_run *run, uint32_t id)
{
    return id < run->messages.count ? &run->messages.rows[id].message : NULL;
}

void dlab_swarm_keep_back(dlab_world *w, const dlab_message *m)
{
    dlab_net_count(&w->net, dlab_net_link(&w->net, m->from, m->to), m);
    dlab_world_tell(w, DLAB_TRACE_SEND, m->kind, m->from, m->to, m->id, m->a, m->b);
}

void dlab_swarm_lose(dlab_world *w, const dlab_message *m, int reason)
{
    dlab_world_tell(w, DLAB_TRACE_DROP, m->kind, m->from, m->to, m->id, (uint32_t)reason, m->b);
    dlab_net_lost(&w->net);
}

/* The number of earlier messages from the same step, of the same type and to the same node. */
static uint32_t ordinal_of(const dlab_swarm_run *run, const swarm_message *sent)
{
    for (const swarm_message *other = sent - 1; other > run->messages.rows; other--) {
        if (other->message.from != sent->message.from) continue;
        if (other->sent_by != sent->sent_by) break;
        if (other->message.to == sent->message.to && other->label == sent->label)
            return (uint32_t)low_bits(other->ordinal + 1, ORDINAL_BITS);
    }
    return 0;
}

int dlab_swarm_send(dlab_world *w, const dlab_message *message)
{
    dlab_swarm_run *run = w->ctx->swarm;
    dlab_error *err = &w->ctx->err;
    const size_t body = run->bodies.count;
    if (dlab_rows_extend(&run->messages, message->id + 1 - run->messages.count, run->memory, err) ||
        dlab_rows_extend(&run->bodies, message->length, run->memory, err))
        return err->code;
    if (message->length > 0) memcpy(run->bodies.rows + body, message->body, message->length);
    swarm_message *sent = &run->messages.rows[message->id];
    *sent = (swarm_message){ .message = *message,
                             .body = body,
                             .sent_at = dlab_world_now(w),
                             .label = dlab_swarm_type_of(w, message),
                             .sent_by = run->nodes[message->from].last_step };
    sent->ordinal = ordinal_of(run, sent);
    run->work += (uint64_t)earlier_of(message->wire, 64 * BYTES_PER_STEP) / BYTES_PER_STEP;
    if (run->script != NULL) {
        dlab_swarm_send_scripted(run, sent);
    } else if (dlab_swarm_send_drawn(run, message) == DLAB_OK && is_own(run, message)) {
        const int64_t delay = w->planned[w->planned_count - 1].event.time - sent->sent_at;
        run->lessons.most_own_delay = later_of(run->lessons.most_own_delay, delay);
    }
    return err->code;
}

int dlab_swarm_launch(dlab_swarm_run *run, swarm_message *sent, int64_t time)
{
    dlab_world *w = run->world;
    dlab_message m = sent->message;
    m.body = m.length > 0 ? run->bodies.rows + sent->body : NULL;
    if (!sent->is_pending) {
        w->sending = &m;
        dlab_world_tell(w, DLAB_TRACE_DUPLICATE, m.kind, m.from, m.to, m.id, m.a, m.b);
        w->sending = NULL;
        w->net.duplicated++;
        w->net.in_flight++;
    }
    sent->is_pending = false;
    return dlab_world_launch(w, &m, 0, time) != NULL ? DLAB_OK : w->ctx->err.code;
}

/* --- Timers */

static unsigned timeout_class(int64_t timeout)
{
    return 63u - (unsigned)__builtin_clzll((uint64_t)timeout | 1);
}

int dlab_swarm_set_timer(dlab_world *w, uint32_t node, const dlab_output *output)
{
    dlab_swarm_run *run = w->ctx->swarm;
    const dlab_clock *clock = &w->nodes[node].clock;
    const int64_t now = dlab_world_now(w);
    dlab_output drawn = *output;
    if (output->most > output->least && dlab_swarm_aligns_timer(run, node)) drawn.most = drawn.least;
    if (dlab_world_set_timer(w, node, &drawn) ||
        dlab_rows_extend(&run->windows, w->planned_last + 1 - run->windows.count, run->memory, &w->ctx->err))
        return w->ctx->err.code;
    run->windows.rows[w->planned_last] =
        (swarm_window){ .set_at = now,
                        .earliest = dlab_clock_after(clock, now, output->least),
                        .latest = dlab_clock_after(clock, now, output->most) };
    const unsigned length_class = timeout_class(output->most);
    const bool is_of_call = output->timer < 32 && (w->core->call_timeouts >> output->timer & 1) != 0;
    if (node < w->fault_nodes && !is_of_call) run->lessons.sets_pace[length_class] = true;
    int64_t *longest = &run->lessons.longest_timeout[length_class];
    if (node < w->fault_nodes) *longest = later_of(*longest, output->most);
    else if (output->most > output->least)
        run->lessons.longest_think = later_of(run->lessons.longest_think, output->most);
    return DLAB_OK;
}

/* A timer that the world has moved, because its clock's rate has changed, has only its one time. */
swarm_window dlab_swarm_window(const dlab_swarm_run *run, const dlab_planned *timer)
{
    if (timer->word < run->windows.count && run->windows.rows[timer->word].latest > 0)
        return run->windows.rows[timer->word];
    return (swarm_window){ timer->event.time, timer->event.time, timer->event.time };
}

/* --- Steps */

int dlab_swarm_record(dlab_swarm_run *run, swarm_step step, int64_t wanted)
{
    const int64_t now = dlab_world_now(run->world);
    step.number = (uint32_t)run->taken.count + 1;
    step.wait = later_of(0, earlier_of(wanted, now) - run->last_time);
    run->last_time = now;
    if (now <= (int64_t)run->recipe.duration) run->steps_in_faults = step.number;
    if (step.kind == STEP_DELIVER) run->nodes[step.node].last_delivery = step.number;
    if (step.kind == STEP_TIMER) run->nodes[step.node].last_timer = step.number;
    if (step.kind == STEP_RESTART) run->nodes[step.node].last_step = step.number;
    return dlab_rows_push(&run->taken, run->memory, &run->world->ctx->err, step);
}

/* A message that does not reach its node is no step. Only if it cannot be lost on its way must a script say
 * that it came too soon. */
static int record_delivery(dlab_swarm_run *run, const dlab_event *event, int64_t wanted)
{
    const dlab_world *w = run->world;
    const dlab_message *m = &dlab_world_flight(w, dlab_event_flight(event))->message;
    const dlab_link *link = dlab_net_link(&w->net, m->from, m->to);
    const bool is_lost = link->cut != 0 || w->nodes[m->to].status == DLAB_NODE_DOWN;
    if (link->clogged != 0 || (is_lost && may_lose(run, m))) return DLAB_OK;
    if (DLAB_CHECK(&w->ctx->err, m->id < run->messages.count)) return w->ctx->err.code;
    swarm_message *sent = &run->messages.rows[m->id];
    const swarm_step step = { .kind = STEP_DELIVER,
                              .node = m->to,
                              .label = sent->label,
                              .from = m->from,
                              .sent_by = sent->sent_by,
                              .ordinal = sent->ordinal,
                              .is_copy = sent->has_arrived };
    sent->has_arrived = true;
    run->lessons.least_delay = earlier_of(run->lessons.least_delay, event->time - sent->sent_at);
    run->lessons.most_delay = later_of(run->lessons.most_delay, event->time - sent->sent_at);
    return dlab_swarm_record(run, step, wanted);
}

/* A node gets new random numbers with each timer. So a client still asks for the same operation after its
 * earlier ones were deleted. */
static int record_timer(dlab_swarm_run *run, const dlab_planned *timer, int64_t wanted, uint32_t draws)
{
    const dlab_world *w = run->world;
    const uint32_t node = timer->event.node;
    const swarm_window window = dlab_swarm_window(run, timer);
    const uint32_t label = dlab_swarm_timer_label(w, &timer->event);
    if (node < w->fault_nodes) run->lessons.timeouts_fired[timeout_class(window.latest - window.set_at)]++;
    dlab_rng_seed(&w->nodes[node].rng, run->plan.key, node, draws);
    return dlab_swarm_record(
        run, (swarm_step){ .kind = STEP_TIMER, .node = node, .label = label, .draws = draws }, wanted);
}

uint32_t dlab_swarm_earliest(const dlab_world *w, bool with_steps)
{
    uint32_t first = DLAB_NONE;
    for (uint32_t k = 0; k < w->planned_count; k++) {
        const dlab_event *event = &w->planned[k].event;
        if (!with_steps && is_step(event)) continue;
        const dlab_event *best = first != DLAB_NONE ? &w->planned[first].event : NULL;
        if (best == NULL || event->time < best->time ||
            (event->time == best->time && is_step(best) && !is_step(event)))
            first = k;
    }
    return first;
}

int dlab_swarm_take(dlab_swarm_run *run, uint32_t index, int64_t time, int64_t wanted, uint32_t draws,
                    dlab_event *event)
{
    dlab_world *w = run->world;
    const dlab_planned planned = w->planned[index];
    (void)dlab_world_unplan_listed(w, (dlab_handle){ planned.word });
    *event = planned.event;
    event->time = later_of(time, dlab_world_now(w));
    dlab_advance(&w->scheduler, event->time, event->kind, event->node);
    if (is_step(event)) dlab_swarm_note_lateness(run, is_timer(event) ? &planned : NULL);
    if (is_timer(event)) return record_timer(run, &planned, wanted, draws) ? -1 : 1;
    if (event->kind == DLAB_EVENT_DELIVER) return record_delivery(run, event, wanted) ? -1 : 1;
    return dlab_swarm_record_given(run, event, wanted) ? -1 : 1;
}

/* --- Faults. The swarm has a process for the cut, and for the crash and the pause of each server. They stand
 * behind empty places for those of the world's own plan, because a scene knows a fault by its place. */

static int open_faults(dlab_swarm_run *run)
{
    static const dlab_fault_row clean = { .amount = INFINITY, .message = -1, .disk = DLAB_KEEP_SYNCED };
    static const dlab_fault_row torn = { .amount = INFINITY, .message = -1, .disk = DLAB_KEEP_TORN };
    const dlab_fault_row *row = run->tears_writes ? &torn : &clean;
    dlab_world *w = run->world;
    const size_t count = w->faults.count + 1 + 2 * (size_t)w->fault_nodes;
    run->faults = (dlab_faults){ .host = w->faults.host, .rows = row, .row_count = 1, .count = count };
    run->servers = w->fault_nodes;
    run->faults.processes = dlab_alloc(w->ctx, count, sizeof *run->faults.processes);
    return w->ctx->err.code;
}

static dlab_fault *process_of(const dlab_swarm_run *run, const swarm_step *step)
{
    dlab_fault *cut = run->faults.processes + run->world->faults.count;
    if (step->kind == STEP_CUT || step->kind == STEP_HEAL) return cut;
    return cut + 1 + 2 * step->node + (step->kind == STEP_PAUSE || step->kind == STEP_WAKE);
}

bool dlab_swarm_can_inject(const dlab_swarm_run *run, const swarm_step *step)
{
    const dlab_world *w = run->world;
    if (is_given(step)) return dlab_swarm_can_take_given(run, step);
    if (step->node >= w->fault_nodes) return false;
    if (step->kind == STEP_CRASH && !dlab_world_may_inject(w, DLAB_FAULT_CRASH, step->node)) return false;
    if (step->kind == STEP_PAUSE && !dlab_world_may_inject(w, DLAB_FAULT_PAUSE, step->node)) return false;
    switch (step->kind) {
    case STEP_CUT: return w->fault_nodes > 1;
    case STEP_CLOCK: return swarm_allows(run, DLAB_SWARM_CLOCK);
    case STEP_CRASH: return w->nodes[step->node].status != DLAB_NODE_DOWN && !run->nodes[step->node].is_dying;
    case STEP_PAUSE: return w->nodes[step->node].status == DLAB_NODE_UP;
    default: return process_of(run, step)->striking;
    }
}

int dlab_swarm_carry_out(dlab_swarm_run *run, const swarm_step *step)
{
    const dlab_world *w = run->world;
    if (step->kind == STEP_CLOCK) {
        dlab_swarm_jump_clock(run, step);
        return w->ctx->err.code;
    }
    dlab_fault *process = process_of(run, step);
    if (dlab_faults_inject(&run->faults, process, false)) return w->ctx->err.code;
    process->blow = (dlab_blow){ .nodes = w->fault_nodes, .victim = step->node, .peer = DLAB_NO_NODE };
    if (step->kind == STEP_CRASH) {
        process->blow.kind = DLAB_FAULT_CRASH;
        run->struck |= 1u << DLAB_SWARM_CRASH;
    } else if (step->kind == STEP_PAUSE) {
        process->blow.kind = DLAB_FAULT_PAUSE;
        run->struck |= 1u << DLAB_SWARM_PAUSE;
    } else if (step->kind == STEP_CUT) {
        process->blow.kind = (int32_t)step->label;
        process->blow.side[0] = step->side;
        dlab_side_add(&process->blow, step->node);
        run->struck |= 1u << DLAB_SWARM_PARTITION;
    } else {
        return DLAB_OK;
    }
    return dlab_faults_inject(&run->faults, process, true);
}

int dlab_swarm_take_fault(dlab_swarm_run *run, const swarm_step *step, int64_t time, int64_t wanted,
                          dlab_event *event)
{
    dlab_world *w = run->world;
    if (is_given(step)) return dlab_swarm_take_given(run, step, time, wanted, event);
    *event =
        (dlab_event){ .time = later_of(time, dlab_world_now(w)), .kind = UINT32_MAX, .node = DLAB_NO_NODE };
    dlab_advance(&w->scheduler, event->time, DLAB_EVENT_FAULT, step->node);
    swarm_step taken = *step;
    if (taken.kind == STEP_CRASH) taken.amount = 0; /* it has not come within a step */
    return dlab_swarm_record(run, taken, wanted) || dlab_swarm_carry_out(run, step) ? -1 : 1;
}

int dlab_swarm_pick(dlab_world *w, int64_t until, dlab_event *event)
{
    dlab_swarm_run *run = w->ctx->swarm;
    if (run->faults.processes == NULL && open_faults(run)) return -1;
    if (dlab_swarm_follow_plan(run)) return -1;
    if (run->dying > 0 && dlab_swarm_adopt_crashes(run)) return -1;
    const bool is_too_long =
        run->script != NULL && run->scripted_max > 0 && run->taken.count > run->scripted_max;
    if (!run->is_over &&
        (is_too_long || run->work >= run->recipe.steps_max || w->planned_count > PENDING_MAX))
        run->is_over = run->is_cut_off = true;
    if (run->is_over) return 0;
    const int picked = run->script != NULL ? dlab_swarm_pick_scripted(run, until, event)
                                           : dlab_swarm_pick_drawn(run, until, event);
    run->work += picked > 0;
    return picked;
}

/* --- Moments */

static uint32_t label_of_input(const dlab_world *w, const dlab_input *input)
{
    return (input->kind == DLAB_ON_MESSAGE ? dlab_swarm_type_of(w, input->message) << 3 : 0) | input->kind;
}

void dlab_swarm_persisted(dlab_swarm_run *run) { run->step_persists = true; }

/* Ascribe the node's next messages to the step that it has just handled. That step may have waited in the
 * node's inbox, while the messages of an earlier one waited for the disk. */
static void note_handled(dlab_swarm_run *run, uint32_t node, const dlab_input *input)
{
    const dlab_world *w = run->world;
    swarm_node *handler = &run->nodes[node];
    if (input->kind == DLAB_ON_MESSAGE) handler->last_step = handler->last_delivery;
    if (input->kind != DLAB_ON_TIMER || handler->last_timer == 0) return;
    handler->last_step = handler->last_timer;
    for (const dlab_output *o = w->outputs.at; o < w->outputs.at + w->outputs.count; o++)
        run->taken.rows[handler->last_timer - 1].sends |= o->kind == DLAB_SEND;
}

int dlab_swarm_stepped(dlab_world *w, uint32_t node, const dlab_input *input)
{
    dlab_swarm_run *run = w->ctx->swarm;
    const dlab_core *core = w->core;
    bool persists = run->step_persists, replies = false;
    run->step_persists = false;
    note_handled(run, node, input);
    if (dlab_swarm_aim_at_clock(run, node) || dlab_swarm_interrupt(run, node, label_of_input(w, input)))
        return w->ctx->err.code;
    if (node >= w->fault_nodes || run->script != NULL) return DLAB_OK;
    uint32_t a = 0;
    uint64_t b = 0;
    const uint32_t lane = core->lane != NULL ? core->lane(core, node, dlab_world_state(w, node), &a, &b) : 0;
    const bool changes_role = lane != run->nodes[node].lane;
    run->nodes[node].lane = lane;
    if (input->kind == DLAB_ON_START) return DLAB_OK;

    uint32_t sends = 0; /* to servers */
    for (const dlab_output *o = w->outputs.at; o < w->outputs.at + w->outputs.count; o++) {
        persists |= o->kind == DLAB_PERSIST;
        sends += o->kind == DLAB_SEND && o->message.to < w->fault_nodes;
        replies |= o->kind == DLAB_REPLY || (o->kind == DLAB_SEND && o->message.to >= w->fault_nodes);
    }
    if (input->kind == DLAB_ON_TIMER && (changes_role || persists) && run->lessons.first_expiry == 0)
        run->lessons.first_expiry = dlab_world_now(w);
    if (changes_role || persists) run->lessons.last_change = dlab_world_now(w);
    const uint32_t sender = input->kind == DLAB_ON_MESSAGE ? input->message->from : DLAB_NO_NODE;
    const dlab_label *lanes = core->schema != NULL ? core->schema->states : NULL;
    if (changes_role)
        (void)dlab_swarm_aim(run, node, sender, MOMENT_ROLE, dlab_swarm_hash_label(lanes, lane));
    if (sends > 1) (void)dlab_swarm_note_broadcast(run, node);
    if (changes_role && input->kind == DLAB_ON_MESSAGE && sends > 1)
        (void)dlab_swarm_aim_at_takeover(run, node);
    if (persists) (void)dlab_swarm_aim(run, node, sender, MOMENT_PERSIST, label_of_input(w, input));
    if (replies) (void)dlab_swarm_aim(run, node, sender, MOMENT_REPLY, 0);
    /* A server that forgets to persist has no such moment, so its other steps are aimed at too. */
    if (!persists) (void)dlab_swarm_aim(run, node, sender, MOMENT_OTHER, label_of_input(w, input));
    return w->ctx->err.code;
}

/* --- The outcome */

bool dlab_swarm_end_phase(dlab_world *w)
{
    dlab_swarm_run *run = w->ctx->swarm;
    run->broke_in_a_step = w->broken >= 0;
    return run->is_over;
}

bool dlab_swarm_has_ended_run(const dlab_swarm_run *run) { return run->is_over; }

void dlab_swarm_set_verdict(dlab_swarm_run *run, dlab_swarm_verdict verdict, const char *cause)
{
    run->outcome.verdict = verdict;
    (void)snprintf(run->outcome.cause, sizeof run->outcome.cause, "%s", cause != NULL ? cause : "");
}

void dlab_swarm_note_restart(dlab_swarm_run *run, bool has_restart, bool has_reply)
{
    run->has_restart = has_restart;
    run->has_reply_after_restart = has_reply;
}

/* What a model finds only at the end, such as replicas that differ, might have gone away with more time. */
void dlab_swarm_check_world(const dlab_world *w, int linearizable)
{
    dlab_swarm_run *run = w->ctx->swarm;
    if (run->taken.count == 0) dlab_swarm_set_verdict(run, DLAB_SWARM_UNDECIDED, NULL);
    if (w->broken < 0) return;
    const bool is_final = run->broke_in_a_step || w->broken == linearizable;
    dlab_swarm_set_verdict(run, is_final ? DLAB_SWARM_VIOLATED : DLAB_SWARM_STUCK,
                           w->core->schema->invariants[w->broken]);
}
