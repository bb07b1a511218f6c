/* See world.h. The step of the world: an event is taken, and its node takes the input or keeps it in its
 * inbox. The path of an ordinary message or timer is always inlined, because passing arguments from call to
 * call costs a tenth of a message's time.
 *
 * In benchmarks/message.c a message takes 400 instructions and a bare event 200. Of the 400, finding its
 * place among the deliveries takes 50, the three random words 55, and the node's step 30. The rest is spread
 * evenly over the message's slot, the link, three clocks, input, outputs, counters and limits. */
#include "engine/scene/scene.h"
#include "engine/sim/critical_path.h"
#include "engine/sim/group_commit.h"
#include "engine/sim/overlap.h"
#include "engine/sim/world_inbox.h"
#include "engine/sim/world_outputs.h"

static void trace_lane(dlab_world *w, uint32_t i)
{
    dlab_node *node = &w->nodes[i];
    uint32_t a = 0;
    uint64_t b = 0;
    if (node->status == DLAB_NODE_DOWN) return;
    const uint32_t lane = w->core->lane(w->core, i, dlab_world_state(w, i), &a, &b);
    if (lane + 1 == node->lane && a == node->lane_a) return;
    node->lane = lane + 1;
    node->lane_a = a;
    dlab_world_tell(w, DLAB_TRACE_STATE, lane, i, DLAB_NO_NODE, 0, a, b);
}

/* Read the clocks of a node that drifts, or whose step was interrupted by a pause and still sees the time at
 * which that began. */
static __attribute__((noinline)) void read_drifting_clocks(const dlab_world *w, dlab_node *node,
                                                           dlab_input *in)
{
    const int64_t now = node->believes ? node->believed : w->scheduler.now;
    node->believes = false;
    in->now = dlab_clock_mono(&node->clock, now);
    in->wall = dlab_clock_wall(&node->clock, now);
    in->error = dlab_clock_error(&node->clock, now);
}

/* Call a node's step function with an input. The outputs are left in w->outputs. */
DLAB_ALWAYS_INLINE int step_node(dlab_world *w, bool instrumented, uint32_t i, dlab_input *in)
{
    dlab_node *node = &w->nodes[i];
    const dlab_clock *clock = &node->clock;
    if (__builtin_expect((clock->ppb | clock->fraction | clock->bound_ppb | node->believes) == 0, 1)) {
        const int64_t passed = w->scheduler.now - clock->since;
        in->now = passed + clock->mono;
        in->wall = passed + clock->wall;
        in->error = clock->error;
    } else {
        read_drifting_clocks(w, node, in);
    }
    in->rng = &node->rng;
    w->outputs.count = w->outputs.bytes_used = 0;
    if (instrumented) {
        in->chooser = w->chooser;
        w->outputs.scene = w->ctx->scene;
        w->outputs.scene_time = w->scheduler.now;
    }
    w->core->step(w->core, i, dlab_world_state(w, i), in, &w->outputs);
    if (__builtin_expect(w->outputs.overflow, 0))
        return dlab_core_check_overflow(w->core, i, &w->outputs, &w->ctx->err);
    if (!instrumented) return DLAB_OK;
    if (w->after_step != NULL) w->after_step(w->setup->arg, w, i, in);
    if (dlab_tracing(&w->trace)) {
        if (w->core->lane != NULL) trace_lane(w, i);
        if (dlab_recording(w->ctx)) dlab_world_show(w, i);
    }
    return w->ctx->swarm != NULL ? dlab_swarm_stepped(w, i, in) : DLAB_OK;
}

/* Inputs. */

/* Step a node with a message or a client's request, whose slot is then free for the outputs. The members of
 * `in` that belong to other inputs are 0. */
DLAB_ALWAYS_INLINE int step_with_message(dlab_world *w, bool instrumented, const dlab_event *event,
                                         dlab_flight *f, dlab_input *in)
{
    dlab_message *m = &f->message;
    m->body = dlab_world_body(w, f);
    in->message = m;
    if (event->kind == DLAB_EVENT_REQUEST) {
        in->kind = DLAB_ON_REQUEST;
        in->ticket = dlab_world_ticket(w, event);
        dlab_world_record(w, instrumented, DLAB_TRACE_REQUEST, m->kind, event->node, DLAB_NO_NODE,
                          (uint32_t)in->ticket, m->a, m->b);
    } else {
        in->kind = DLAB_ON_MESSAGE;
        dlab_world_record(w, instrumented, DLAB_TRACE_DELIVER, m->kind, event->node, m->from, m->id, m->a,
                          m->b);
        dlab_net_delivered(&w->net);
    }
    const int code = step_node(w, instrumented, event->node, in);
    dlab_world_free_flight(w, f, dlab_event_flight(event));
    return code;
}

/* Fill the input for a timer or an alarm. False if it was set anew or cancelled since it became due. */
DLAB_ALWAYS_INLINE bool read_timer(dlab_world *w, bool instrumented, const dlab_event *event, dlab_input *in)
{
    const uint64_t timer = dlab_event_timer(event), generation = dlab_event_generation(event);
    in->kind = DLAB_ON_TIMER;
    in->timer = (uint32_t)timer;
    if (event->kind == DLAB_EVENT_TIMER ? generation != w->nodes[event->node].generation[timer]
                                        : !dlab_world_take_alarm(w, (uint32_t)timer, generation, in))
        return false;
    dlab_world_record(w, instrumented, DLAB_TRACE_FIRE, in->timer, event->node, DLAB_NO_NODE,
                      (uint32_t)in->ticket, 0, (uint64_t)w->scheduler.now);
    return true;
}

/* Step a node with the input of any event. */
DLAB_ALWAYS_INLINE int step_with(dlab_world *w, bool instrumented, const dlab_event *event)
{
    dlab_input in = { .waiting = w->nodes[event->node].waiting };
    if (event->kind == DLAB_EVENT_DELIVER || event->kind == DLAB_EVENT_REQUEST)
        return step_with_message(w, instrumented, event, dlab_world_flight(w, dlab_event_flight(event)), &in);
    if (event->kind == DLAB_EVENT_PERSISTED) {
        w->persisted_in = w->events;
        in.kind = DLAB_ON_PERSISTED;
        in.status = dlab_persisted_status(event);
        in.ticket = dlab_event_ticket(event);
    } else if (!read_timer(w, instrumented, event, &in)) {
        w->outputs.count = 0;
        w->nodes[event->node].believes = false;
        return DLAB_OK;
    }
    return step_node(w, instrumented, event->node, &in);
}

/* The node takes an input: a step, then its outputs. */
static int handle_input(dlab_world *w, const dlab_event *event)
{
    if (w->paths != NULL) dlab_paths_take_input(w, event);
    if (w->shares_logs)
        w->outputs.write_is_queued = dlab_disk_is_queued(&w->disks[event->node], w->scheduler.now);
    if (w->chooser != NULL || w->after_step != NULL || dlab_tracing(&w->trace))
        return step_with(w, true, event) ? w->ctx->err.code
                                         : dlab_world_carry(w, event->node, &w->outputs, 0);
    if (step_with(w, false, event)) return w->ctx->err.code;
    return dlab_world_carry_inline(w, false, event->node, &w->outputs, 0);
}

/* Requests and timers vanish; a message counts as dropped. */
void dlab_world_discard(dlab_world *w, const dlab_event *event)
{
    if (event->kind == DLAB_EVENT_DELIVER || event->kind == DLAB_EVENT_REQUEST)
        dlab_world_drop(w, dlab_event_flight(event), DLAB_DROP_DOWN);
}

/* Make a node busy for the processing time of the first input in its inbox. */
static __attribute__((noinline)) int begin_processing(dlab_world *w, uint32_t i)
{
    return dlab_world_occupy(w, i, dlab_sample_ns_inline(&w->processing, &w->nodes[i].rng));
}

static inline bool can_go_on(const dlab_node *node)
{
    return node->inbox_first != DLAB_NONE && node->status == DLAB_NODE_UP && !node->busy;
}

static inline int handle_next_input(dlab_world *w, dlab_node *node)
{
    const dlab_event event = dlab_world_dequeue(w, node);
    return dlab_step(w->ctx, 1) || handle_input(w, &event) ? w->ctx->err.code : DLAB_OK;
}

static __attribute__((noinline)) int drain_inbox(dlab_world *w, dlab_node *node)
{
    while (can_go_on(node))
        if (handle_next_input(w, node)) return w->ctx->err.code;
    return DLAB_OK;
}

/* Each input is handled at once, or after its processing time if the node has one. */
static inline int work_on_inbox(dlab_world *w, uint32_t i)
{
    return w->nodes[i].processes ? begin_processing(w, i) : drain_inbox(w, &w->nodes[i]);
}

/* Expired messages at the front of the inbox take no processing time. */
static __attribute__((noinline)) int work_on_expiring_inbox(dlab_world *w, uint32_t i)
{
    dlab_node *node = &w->nodes[i];
    while (can_go_on(node) && dlab_world_is_next_expired(w, i))
        if (handle_next_input(w, node)) return w->ctx->err.code;
    return can_go_on(node) ? work_on_inbox(w, i) : DLAB_OK;
}

/* Every call in this function is a tail call, so a node that cannot go on costs only the first test. */
int dlab_world_go_on(dlab_world *w, uint32_t i)
{
    if (!can_go_on(&w->nodes[i])) return DLAB_OK;
    const bool messages_expire = w->machines != NULL && w->machines->is_expired != NULL;
    return messages_expire ? work_on_expiring_inbox(w, i) : work_on_inbox(w, i);
}

/* Can the node handle an input at once? Between events, its inbox is then empty. */
static inline bool is_free(const dlab_node *node)
{
    return node->status == DLAB_NODE_UP && !(node->processes | node->busy);
}

static inline bool is_inbox_full(const dlab_world *w, const dlab_node *node)
{
    return w->machines != NULL && node->waiting >= w->machines->queue_max &&
           (node->processes | node->has_card | (w->processes && node->busy));
}

static inline bool overlaps_write(const dlab_world *w, uint32_t i)
{
    return w->nodes[i].waits_for_disk && dlab_world_overlaps(w, i);
}

/* Pass an input to a node that overlaps a write (overlap.h). */
static __attribute__((noinline)) int input_during_write(dlab_world *w, const dlab_event *event)
{
    if (dlab_world_take_in(w, event) == DLAB_INPUT_RUNS_BESIDE) return handle_input(w, event);
    return enqueue(w, event, false);
}

/* A node has begun a write that it overlaps. Treat the inputs in its inbox as if they arrived now. */
static __attribute__((noinline)) int take_in_inbox(dlab_world *w, uint32_t i)
{
    dlab_node *node = &w->nodes[i];
    if (w->machines->at[i].taken_in > 0) return DLAB_OK;
    uint32_t entry = node->inbox_first;
    node->inbox_first = DLAB_NONE;
    node->waiting = 0;
    while (entry != DLAB_NONE) {
        const dlab_inbox_entry waiting = w->inbox[entry];
        free_inbox_entry(w, entry);
        if (dlab_step(w->ctx, 1) || input_during_write(w, &waiting.event)) return w->ctx->err.code;
        entry = waiting.next;
    }
    return DLAB_OK;
}

/* A write has ended. Handle the inputs that the processor has taken in meanwhile. */
static __attribute__((noinline)) int handle_taken_in(dlab_world *w, uint32_t i)
{
    uint32_t *taken_in = &w->machines->at[i].taken_in;
    while (*taken_in > 0 && can_go_on(&w->nodes[i])) {
        --*taken_in;
        if (handle_next_input(w, &w->nodes[i])) return w->ctx->err.code;
    }
    return DLAB_OK;
}

int dlab_world_input(dlab_world *w, const dlab_event *event)
{
    dlab_node *node = &w->nodes[event->node];
    if (node->status == DLAB_NODE_DOWN) {
        dlab_world_discard(w, event);
        return DLAB_OK;
    }
    if (w->paths != NULL) dlab_paths_count_input(w, event);
    if (is_free(node) && node->inbox_first == DLAB_NONE) return handle_input(w, event);
    if (is_inbox_full(w, node) && event->kind == DLAB_EVENT_DELIVER) {
        dlab_world_drop(w, dlab_event_flight(event), DLAB_DROP_QUEUE);
        dlab_world_note_overflow(w, event->node, "processor");
        return w->ctx->err.code;
    }
    if (dlab_recording(w->ctx) && event->kind == DLAB_EVENT_DELIVER)
        dlab_scene_await(w->ctx->scene, w->scheduler.now,
                         dlab_world_flight(w, dlab_event_flight(event))->message.id);
    if (overlaps_write(w, event->node)) return input_during_write(w, event);
    return enqueue(w, event, false) ? w->ctx->err.code : dlab_world_go_on(w, event->node);
}

/* First carry out the outputs that waited for the disk or for work, or handle the input whose processing time
 * has passed. */
int dlab_world_resume(dlab_world *w, uint32_t i)
{
    dlab_node *node = &w->nodes[i];
    node->busy = node->ready = false;
    if (node->waits_for_disk) {
        node->waits_for_disk = false;
        if (w->paths != NULL) dlab_paths_resume(w, i);
        if (dlab_world_carry(w, i, &node->held, node->held_next)) return w->ctx->err.code;
        if (dlab_world_overlaps(w, i) && handle_taken_in(w, i)) return w->ctx->err.code;
    } else if (node->inbox_first != DLAB_NONE) {
        const dlab_event event = dlab_world_dequeue(w, node);
        if (handle_input(w, &event)) return w->ctx->err.code;
        if (overlaps_write(w, i)) return take_in_inbox(w, i);
    }
    return dlab_world_go_on(w, i);
}

static int end_processing(dlab_world *w, const dlab_event *event)
{
    dlab_node *node = &w->nodes[event->node];
    if (!dlab_is_of_this_incarnation(node, event)) return DLAB_OK;
    node->ready = node->status == DLAB_NODE_PAUSED;
    return node->ready ? DLAB_OK : dlab_world_resume(w, event->node);
}

int dlab_world_persisted(dlab_world *w, const dlab_event *event)
{
    const uint32_t i = event->node;
    dlab_node *node = &w->nodes[i];

    if (!dlab_is_of_this_incarnation(node, event)) return DLAB_OK;
    const int status = w->disks == NULL
                           ? DLAB_DISK_OK
                           : dlab_disk_done(&w->disks[i], w->scheduler.now, dlab_persisted_write(event));
    if (status < 0) return DLAB_OK; /* the write was lost in a crash */
    const dlab_event answer = { event->time, DLAB_EVENT_PERSISTED, i, (uint64_t)status,
                                dlab_event_ticket(event) };
    dlab_world_tell(w, DLAB_TRACE_PERSISTED, 0, i, DLAB_NO_NODE, (uint32_t)dlab_event_ticket(event), 0,
                    (uint64_t)status);
    if (dlab_persisted_is_async(event)) {
        const bool is_covered = status == DLAB_DISK_OK && w->disks != NULL &&
                                dlab_group_goes_on(&w->disks[i], dlab_event_ticket(event), event->time);
        return is_covered ? DLAB_OK : dlab_world_input(w, &answer);
    }
    if (status != DLAB_DISK_OK) {
        node->held_next = node->held.count;
        if (enqueue(w, &answer, true)) return w->ctx->err.code;
    }
    node->ready = node->status == DLAB_NODE_PAUSED;
    return node->ready ? DLAB_OK : dlab_world_resume(w, i);
}

int dlab_world_start(dlab_world *w, uint32_t i, int32_t keep)
{
    dlab_node *node = &w->nodes[i];
    dlab_input in = { .kind = DLAB_ON_START, .restarted = node->lives > 0 };
    const unsigned role = w->core->role != NULL ? w->core->role(w->core, i) : 0;
    node->lives++;
    node->lane = 0;
    dlab_world_tell(w, in.restarted ? DLAB_TRACE_RESTART : DLAB_TRACE_START, role, i, DLAB_NO_NODE, 0,
                    (uint32_t)keep, 0);
    return step_node(w, true, i, &in) ? w->ctx->err.code : dlab_world_carry(w, i, &w->outputs, 0);
}

/* Pass a message that has arrived to its node, through the node's card if it has one. */
static inline int receive(dlab_world *w, const dlab_event *event)
{
    if (w->nodes[event->node].has_card && !dlab_card_receive(w, dlab_event_flight(event)))
        return w->ctx->err.code;
    return dlab_world_input(w, event);
}

/* A message reaches its destination. It is held by a clog, dropped, or passed to the node. */
static int arrive(dlab_world *w, const dlab_event *event)
{
    const uint32_t slot = dlab_event_flight(event);
    const dlab_message *m = &dlab_world_flight(w, slot)->message;
    if (dlab_net_link(&w->net, m->from, m->to)->clogged != 0) return dlab_world_hold(w, slot);
    const int reason = w->nodes[event->node].status == DLAB_NODE_DOWN ? DLAB_DROP_DOWN
                       : m->corrupt && w->net.p->checksum             ? DLAB_DROP_CORRUPT
                                                                      : dlab_net_arrive(&w->net, m);
    if (reason < 0) return receive(w, event);
    dlab_world_drop(w, slot, reason);
    return DLAB_OK;
}

/* Can the message be delivered as it is? */
DLAB_ALWAYS_INLINE bool is_undisturbed(const dlab_world *w, const dlab_message *m)
{
    if (__builtin_expect(m->corrupt != 0, 0)) return false;
    if (__builtin_expect(w->net.blocks == 0, 1)) return true;
    const dlab_link *link = dlab_net_link(&w->net, m->from, m->to);
    return (link->clogged | link->cut) == 0;
}

/* Is the event a timer or a request? A timer is no longer pending from here on, even if it has to wait for
 * its node. */
DLAB_ALWAYS_INLINE bool becomes_due(dlab_world *w, const dlab_event *event)
{
    const uint32_t timer = (uint32_t)dlab_event_timer(event);
    if (event->kind == DLAB_EVENT_TIMER) {
        w->nodes[event->node].timers[timer].word = 0;
        dlab_timer_fired(&w->nodes[event->node], timer);
    } else if (event->kind == DLAB_EVENT_ALARM) {
        dlab_world_alarm_due(w, timer);
    } else {
        return event->kind == DLAB_EVENT_REQUEST;
    }
    return true;
}

/* Handle any event that is not on the fast path. The event is passed member by member, so that it can stay in
 * registers on the fast path. */
static __attribute__((noinline)) int handle_other(dlab_world *w, int64_t time, uint32_t kind, uint32_t node,
                                                  uint64_t a, uint64_t b)
{
    const dlab_event event = { time, kind, node, a, b };
    if (kind == DLAB_EVENT_READY) return end_processing(w, &event);
    if (kind != DLAB_EVENT_DELIVER) return dlab_world_dispatch(w, &event);
    const dlab_message *m = &dlab_world_flight(w, dlab_event_flight(&event))->message;
    return w->nodes[node].status == DLAB_NODE_UP && is_undisturbed(w, m) ? receive(w, &event)
                                                                         : arrive(w, &event);
}

/* Take the earliest event of the queue of deliveries and the scheduler, unless it is later than `until` or a
 * parked timer may come before it. */
DLAB_ALWAYS_INLINE bool take_earliest(dlab_world *w, int64_t until, dlab_event *event)
{
    dlab_scheduler *s = &w->scheduler;
    const int64_t time = (int64_t)w->deliveries.head->time;
    if (time >= dlab_not_before(s)) {
        if (dlab_settle(s) && dlab_world_precedes_deliveries(w, s->entries[s->head])) {
            if (!dlab_take_head(s, until < w->unparked_until ? until : w->unparked_until, event))
                return false;
            dlab_bury(s);
            return true;
        }
        if (time == INT64_MAX || w->ctx->err.code != DLAB_OK) return false;
    }
    if (__builtin_expect(time > until || time > w->unparked_until, 0)) return false;
    *event = dlab_world_take_delivery(w);
    return true;
}

/* Get the next event. Returns 1, or 0 if none is left, or < 0 after an error. */
DLAB_ALWAYS_INLINE int next_event(dlab_world *w, bool instrumented, int64_t until, dlab_event *event)
{
    dlab_event copy;
    if (instrumented && dlab_world_picks(w)) {
        const int picked = dlab_world_pick(w, until, &copy);
        if (picked > 0) *event = copy;
        return picked;
    }
    while (__builtin_expect(!take_earliest(w, until, event), 0)) {
        if (w->ctx->err.code != DLAB_OK) return -1;
        if (until <= w->unparked_until) return 0;
        if (dlab_world_unpark(w)) return -1;
    }
    if (instrumented && w->names) {
        copy = *event;
        dlab_note(w->chooser, dlab_world_name(w, &copy));
    }
    return 1;
}

DLAB_ALWAYS_INLINE void check_invariants(dlab_world *w)
{
    if (w->view.now != NULL) dlab_world_read_clocks(w);
    w->view.actor = w->actor;
    const int broken = w->core->check(w->core, &w->view);
    if (__builtin_expect(broken != -1, 0)) dlab_world_break(w, (unsigned)broken);
}

/* Handle an event. `delivery` is the input for a message, which is kept to spare clearing it. */
DLAB_ALWAYS_INLINE int handle(dlab_world *w, bool instrumented, const dlab_event *e, dlab_input *delivery)
{
    int code;
    if (__builtin_expect(e->kind == DLAB_EVENT_DELIVER, 1)) {
        dlab_flight *f = dlab_world_flight(w, dlab_event_flight(e));
        const dlab_node *node = &w->nodes[e->node];
        if (__builtin_expect(
                !is_undisturbed(w, &f->message) || !is_free(node) || (node->has_card | node->is_followed), 0))
            return handle_other(w, e->time, e->kind, e->node, e->a, 0);
        code = step_with_message(w, instrumented, e, f, delivery);
    } else if (becomes_due(w, e) && is_free(&w->nodes[e->node]) && !w->nodes[e->node].is_followed) {
        code = step_with(w, instrumented, e);
    } else {
        return handle_other(w, e->time, e->kind, e->node, e->a, e->b);
    }
    return code ? code : dlab_world_carry_inline(w, instrumented, e->node, &w->outputs, 0);
}

enum { GO_ON = 2 };

/* Take and handle one event. Returns GO_ON, or what dlab_world_steps returns. */
DLAB_ALWAYS_INLINE int step(dlab_world *w, bool instrumented, int64_t until, const dlab_world_stop *stop,
                            dlab_input *delivery)
{
    dlab_event event;
    const int taken = next_event(w, instrumented, until, &event);
    if (taken <= 0) return taken;
    w->events++;
    w->actor = event.node;
    if (dlab_step(w->ctx, 1) || handle(w, instrumented, &event, delivery)) return -1;
    if (w->ctx->err.code != DLAB_OK) return -1;
    if (*w->check_when != 0) check_invariants(w);
    return (*stop->when != 0 && stop->after(stop->arg, w)) || (stop->broken && w->broken >= 0) ? 1 : GO_ON;
}

/* The step is inlined, because a call for each event would cost a twentieth of a message's time. The first
 * loop also ends if a hook turns tracing on. */
int dlab_world_steps(dlab_world *w, int64_t until, dlab_world_stop stop)
{
    static const uint32_t never = 0, always = 1;
    int end = GO_ON;
    if (!w->setup->check || w->core->check == NULL) w->check_when = &never;
    else if (w->check_when == NULL || w->check_when == &never) w->check_when = &always;
    if (stop.after == NULL) stop.when = &never;
    else if (stop.when == NULL) stop.when = &always;
    dlab_input delivery = { 0 };
    if (w->chooser == NULL && w->after_step == NULL)
        while (end == GO_ON && !dlab_tracing(&w->trace)) end = step(w, false, until, &stop, &delivery);
    while (end == GO_ON) end = step(w, true, until, &stop, &delivery);
    return end;
}

static bool at_once(void *arg, dlab_world *w)
{
    (void)arg;
    (void)w;
    return true;
}

int dlab_world_step(dlab_world *w, int64_t until)
{
    return dlab_world_steps(w, until, (dlab_world_stop){ .after = at_once });
}
