/* What the files of the world share: world.c (open, run), world_node.c (the step, inputs), world_outputs.h
 * and .c (the outputs of a step), world_timers.c (timers that are not due soon), world_alarms.c (timers with
 * tickets), world_flight.c (messages in flight), world_deliveries.h and .c (the order in which they arrive),
 * world_cards.h and .c (network cards), world_inject.c (crashes, pauses), world_choose.c (a chooser picks the
 * next event). */
#ifndef DISTLAB_SIM_WORLD_INTERNAL_H
#define DISTLAB_SIM_WORLD_INTERNAL_H
#include <distlab/world.h>

#include "engine/base/spaced.h"
#include "engine/sim/core_check.h"
#include "engine/sim/network_links.h"
#include "engine/sim/scheduler_inline.h"

enum { DLAB_FLIGHTS_MAX = 1 << 20, DLAB_INBOX_MAX = 1 << 20, DLAB_PLANNED_MAX = 1 << 14 };
#define DLAB_NONE UINT32_MAX
#define DLAB_ALWAYS_INLINE static inline __attribute__((always_inline))

/* Add a record to the trace. This is dlab_world_tell for the hot path, which is compiled twice, with a
 * constant argument `instrumented`; when it is false, the code for tracing and choosing is left out. */
DLAB_ALWAYS_INLINE void dlab_world_record(dlab_world *w, bool instrumented, unsigned type, unsigned label,
                                          uint32_t node, uint32_t peer, uint32_t id, uint32_t a, uint64_t b)
{
    if (!instrumented || !dlab_tracing(&w->trace)) return;
    if (w->ctx->trace_window.end > 0 || w->ctx->scene != NULL) {
        dlab_world_tell_slow(w, type, label, node, peer, id, a, b);
        return;
    }
    const dlab_record record = {
        w->scheduler.now, (uint16_t)type, (uint16_t)label, (uint16_t)node, (uint16_t)peer, id, a, b
    };
    dlab_trace_put(&w->trace, &record);
}

/* world_trace.c: open the trace, and declare the nodes to a scene. */
int dlab_world_open_trace(dlab_world *w);

/* Record a node's state for a scene, if one is recorded. */
void dlab_world_show(dlab_world *w, uint32_t node);

/* The space for a state of this size, with its guard. Many nodes get short guards, to save memory. */
static inline size_t dlab_world_stride(const dlab_core *core, size_t bytes)
{
    return (bytes + (core->nodes <= 64 ? DLAB_GUARD_BYTES : 64) + 15u) & ~(size_t)15u;
}

/* Check the guard behind a node's state. Events have no time for this, so it is done when the node starts and
 * crashes, and before the run gives any verdict. */
int dlab_world_check_state(dlab_world *w, uint32_t node);
int dlab_world_check_states(dlab_world *w);

/* The size of a node's state with its guard, and how much of it is durable. */
static inline size_t dlab_world_state_bytes(const dlab_world *w, uint32_t node)
{
    return node < w->first_small ? w->stride : w->stride - w->spared;
}
static inline size_t dlab_world_durable(const dlab_world *w, uint32_t node)
{
    return node < w->first_small ? w->core->durable : 0;
}

/* READY and PERSISTED events carry their node's incarnation in the upper bits of `a`, so that they are
 * ignored after a crash. */
enum { DLAB_INCARNATION_SHIFT = 40 };
static inline uint64_t dlab_incarnation_word(const dlab_node *node, uint64_t what)
{
    return (uint64_t)node->lives << DLAB_INCARNATION_SHIFT | what;
}
static inline uint64_t dlab_event_incarnation(const dlab_event *e) { return e->a >> DLAB_INCARNATION_SHIFT; }
static inline bool dlab_is_of_this_incarnation(const dlab_node *node, const dlab_event *event)
{
    return node->status != DLAB_NODE_DOWN && dlab_event_incarnation(event) == node->lives;
}

/* A scheduled PERSISTED event also carries the number of the write, and whether it is asynchronous. */
static inline uint64_t dlab_persisted_payload(const dlab_node *node, uint64_t write, bool async)
{
    return dlab_incarnation_word(node, write << 1 | async);
}
static inline uint64_t dlab_persisted_write(const dlab_event *e)
{
    return (e->a & ((UINT64_C(1) << DLAB_INCARNATION_SHIFT) - 1)) >> 1;
}
static inline bool dlab_persisted_is_async(const dlab_event *e) { return (e->a & 1u) != 0; }

/* Once the disk has answered, the PERSISTED event that goes to the node carries the disk's status instead. */
static inline int dlab_persisted_status(const dlab_event *e) { return (int)e->a; }

/* The payloads of the world's events. DELIVER and REQUEST: the slot of the message. */
static inline uint32_t dlab_event_flight(const dlab_event *e) { return (uint32_t)e->a; }

/* PERSISTED: the ticket of the write. */
static inline uint64_t dlab_event_ticket(const dlab_event *e) { return e->b; }

/* TIMER: the timer's id. ALARM: the alarm's slot. */
static inline uint64_t dlab_event_timer(const dlab_event *e) { return e->a; }

/* TIMER and ALARM: the generation of the timer or slot when it was set. An outdated event is ignored. */
static inline uint64_t dlab_event_generation(const dlab_event *e) { return e->b; }
static inline void dlab_event_set_generation(dlab_event *e, uint64_t generation) { e->b = generation; }

/* FAULT and HEAL: the process of the fault plan. */
static inline uint64_t dlab_event_fault_process(const dlab_event *e) { return e->a; }

/* SYNC: the number of this synchronisation, counted from 1. */
static inline uint64_t dlab_event_sync_number(const dlab_event *e) { return e->a; }

static inline dlab_net_nodes dlab_world_roles(const dlab_world *w)
{
    return (
        dlab_net_nodes){ .all = w->core->nodes, .servers = w->fault_nodes, .services = w->setup->services };
}

/* Does a chooser pick the next event? Pending events are then kept in a list instead of the scheduler. */
static inline bool dlab_world_picks(const dlab_world *w)
{
    return w->chooser != NULL && w->chooser->names_events;
}

/* May timers and messages wait outside the scheduler? */
static inline bool dlab_world_parks(const dlab_world *w)
{
    return w->setup->parks_timers && !dlab_world_picks(w);
}

/* The time of the next event, or an earlier one; INT64_MAX: nothing is pending. */
static inline int64_t dlab_world_next_time(dlab_world *w)
{
    const int64_t scheduled = dlab_peek_inline(&w->scheduler), arrival = (int64_t)w->deliveries.head->time;
    const int64_t first = arrival < scheduled ? arrival : scheduled;
    return w->unparked_until < first ? w->unparked_until + 1 : first;
}

/* Schedule an event in the list from which a chooser picks. At a limit it returns handle 0 and sets the
 * error. */
dlab_handle dlab_world_plan_listed(dlab_world *w, int64_t time, uint32_t kind, uint32_t node, uint64_t a,
                                   uint64_t b);
bool dlab_world_unplan_listed(dlab_world *w, dlab_handle handle);

DLAB_ALWAYS_INLINE dlab_handle dlab_world_plan(dlab_world *w, int64_t time, uint32_t kind, uint32_t node,
                                               uint64_t a, uint64_t b)
{
    if (__builtin_expect(dlab_world_picks(w), 0)) return dlab_world_plan_listed(w, time, kind, node, a, b);
    return dlab_schedule_inline(&w->scheduler, time, kind, node, a, b, 0);
}

/* A timer that is not due soon and waits outside the scheduler (see world_timers.c). Its handle is
 * DLAB_PARKED plus its index. */
#define DLAB_PARKED (UINT64_C(1) << 63)
typedef struct dlab_parked {
    dlab_event event;  /* time INT64_MAX: the slot is free and `a` is the next free slot */
    uint64_t sequence; /* orders it among events of the same time */
} dlab_parked;

/* Is a timer with this id expected to fire, because the node's last one did? It is then not parked. */
static inline bool dlab_timer_fires(const dlab_node *node, uint32_t timer)
{
    return node->fired >> timer & 1u;
}
static inline void dlab_timer_fired(dlab_node *node, uint32_t timer) { node->fired |= 1u << timer; }

/* Should a timer that is due at `time` be parked? */
static inline bool dlab_world_would_park(const dlab_world *w, const dlab_node *node, uint32_t timer,
                                         int64_t time)
{
    return !dlab_timer_fires(node, timer) && time - w->scheduler.now >= w->soon;
}

static inline void dlab_world_free_parked(dlab_world *w, uint32_t slot)
{
    dlab_event *event = &w->parked[slot].event;
    event->time = INT64_MAX;
    event->a = w->free_parked;
    w->free_parked = slot;
    dlab_poison_from(&w->parked[slot], event.kind); /* a scan of all slots reads `time` */
}

/* Not a free list of pool.h: a free slot has no link of its own, and keeps it in its event's payload. */
static inline uint32_t dlab_world_take_parked(dlab_world *w)
{
    const uint32_t slot = w->free_parked;
    dlab_unpoison_object(&w->parked[slot]);
    w->free_parked = (uint32_t)w->parked[slot].event.a;
    return slot;
}

/* Add a free slot for a parked timer. False if no memory can be spared, or with the error set. */
bool dlab_world_add_parked(dlab_world *w);

/* Park an event in a slot that has been taken. */
static inline dlab_handle dlab_world_park(dlab_world *w, uint32_t slot, dlab_event event)
{
    w->parked[slot] = (dlab_parked){ event, ++w->scheduler.sequence };
    if (event.time <= w->unparked_until) w->unparked_until = event.time - 1;
    return (dlab_handle){ DLAB_PARKED | slot };
}

/* dlab_world_plan, not inlined. */
dlab_handle dlab_world_schedule_timer(dlab_world *w, int64_t time, uint32_t kind, uint32_t node, uint64_t a,
                                      uint64_t b);

/* Schedule or park the event of a timer or an alarm, and store its handle. */
DLAB_ALWAYS_INLINE int dlab_world_plan_timer(dlab_world *w, uint32_t timer, dlab_event e, dlab_handle *handle)
{
    const bool parks = dlab_world_would_park(w, &w->nodes[e.node], timer, e.time) &&
                       w->scheduler.sequence < DLAB_SEQUENCE_MAX &&
                       (w->free_parked != DLAB_NONE || dlab_world_add_parked(w));
    *handle = parks ? dlab_world_park(w, dlab_world_take_parked(w), e)
                    : dlab_world_schedule_timer(w, e.time, e.kind, e.node, e.a, e.b);
    return w->ctx->err.code;
}

/* Cancel the pending event of a timer or an alarm. */
void dlab_world_unplan_soon(dlab_world *w, dlab_node *node, uint32_t timer, dlab_handle handle);
static inline void dlab_world_unplan(dlab_world *w, dlab_node *node, uint32_t timer, dlab_handle handle)
{
    if ((handle.word & DLAB_PARKED) != 0) dlab_world_free_parked(w, (uint32_t)handle.word);
    else dlab_world_unplan_soon(w, node, timer, handle);
}

/* Move the next parked timers to the scheduler. Call it when the scheduler has no event up to
 * `unparked_until`. */
int dlab_world_unpark(dlab_world *w);
/* Shorten the servers' timers that are due within `longest_ns` to this share of their time. */
int dlab_world_hasten_timers(dlab_world *w, int64_t longest_ns, double share);
void dlab_world_open_timers(dlab_world *w);
void dlab_world_close_timers(dlab_world *w);

/* Conditions that stop dlab_world_steps early. */
typedef struct dlab_world_stop {
    bool broken;                             /* stop when an invariant is violated */
    bool (*after)(void *arg, dlab_world *w); /* optional; called after each event, true stops */
    void *arg;
    const uint32_t *when; /* optional; `after` is called only while this word is not 0 */
} dlab_world_stop;

/* Handle events up to `until`. Returns 1 if `stop` ended the run, 0 if no event is left, < 0 after an
 * error. */
int dlab_world_steps(dlab_world *w, int64_t until, dlab_world_stop stop);

/* Offer the possible next events to the chooser and store its pick in *event. Returns 1, or 0 if no event is
 * left, or < 0 after an error. A picked crash, restart or loss that has no pending event is carried out at
 * once, and *event gets the kind UINT32_MAX. */
int dlab_world_pick(dlab_world *w, int64_t until, dlab_event *event);

/* The name under which an event is recorded; 0: it is not recorded. */
dlab_choice dlab_world_name(const dlab_world *w, const dlab_event *event);

/* Describe a choice in words. */
void dlab_world_describe(const void *arg, dlab_choice choice, char *text, size_t size);

/* Double an array's capacity. If it is `most` already, return NULL with an error that names `what`. */
void *dlab_world_grow(dlab_world *w, void *old, uint32_t *capacity, size_t size, uint32_t most,
                      const char *what);

/* dlab_world_grow for a spaced array of messages or their bodies. `stride` includes the gap behind a slot. */
void *dlab_world_grow_messages(dlab_world *w, void *old, uint32_t *capacity, size_t stride);

/* Allocate the buffers for the outputs of one step. */
int dlab_world_open_outputs(dlab_world *w, dlab_outputs *out, uint32_t count_max, uint32_t bytes_max);

/* The message in flight in this slot. */
static inline dlab_flight *dlab_world_flight(const dlab_world *w, uint32_t slot)
{
    return (dlab_flight *)(void *)(w->flights + slot * w->flight_size);
}

/* Add a free slot for a message in flight. */
int dlab_world_more_flights(dlab_world *w);
void dlab_world_open_flights(dlab_world *w);
void dlab_world_close_flights(dlab_world *w);

/* Copy all but the pointer to the body. A step has just written the members one by one, and a wider load
 * would have to wait until they have reached the cache; `volatile` keeps the compiler from combining the
 * loads. */
static inline void dlab_copy_message(dlab_message *to, const volatile dlab_message *from)
{
    to->from = from->from;
    to->to = from->to;
    to->kind = from->kind;
    to->corrupt = from->corrupt;
    to->length = from->length;
    to->wire = from->wire;
    to->id = from->id;
    to->a = from->a;
    to->b = from->b;
}

/* Copy a message without its body to a free slot, and give the slot's number; NULL with the error set. */
static inline dlab_flight *dlab_world_new_flight(dlab_world *w, const dlab_message *message, uint64_t name,
                                                 uint32_t *slot)
{
    if (__builtin_expect(w->free_flight == DLAB_NONE, 0) && dlab_world_more_flights(w)) return NULL;
    /* Not a free list of pool.h, which needs an array: the size of a slot is known only at run time. */
    dlab_flight *f = dlab_world_flight(w, *slot = w->free_flight);
    dlab_unpoison(f, w->flight_size / DLAB_SPACING);
    w->free_flight = f->next;
    dlab_copy_message(&f->message, message);
    f->name = name;
    f->used = true;
    f->clogged = false;
    return f;
}

/* A longer body than this has a slot of `body_max` bytes in `bodies`, so that other messages stay small. */
enum { DLAB_SHORT_BODY_MAX = 192 };
int dlab_world_store_any_body(dlab_world *w, dlab_flight *f, const void *body);
unsigned char *dlab_world_long_body(const dlab_world *w, uint32_t slot);
void dlab_world_free_long_body(dlab_world *w, uint32_t slot);

static inline bool dlab_has_long_body(const dlab_flight *f)
{
    return __builtin_expect(f->message.length > DLAB_SHORT_BODY_MAX, 0);
}

/* Copy the body of a message to its slot. Most are small, and are copied as one block without a call: the
 * slot and the bytes of `outputs` have space for that. A core may also point to a body of its own. */
enum { DLAB_BODY_BLOCK = 64 };
static inline int dlab_world_store_body(dlab_world *w, dlab_flight *f, const void *body)
{
    if (f->message.length == 0) return DLAB_OK;
    if (f->message.length > DLAB_BODY_BLOCK ||
        (uintptr_t)body - (uintptr_t)w->outputs.bytes > w->outputs.bytes_max)
        return dlab_world_store_any_body(w, f, body);
    memcpy(f + 1, body, DLAB_BODY_BLOCK);
    return DLAB_OK;
}

static inline unsigned char *dlab_world_body(const dlab_world *w, dlab_flight *f)
{
    return dlab_has_long_body(f) ? dlab_world_long_body(w, f->next) : (unsigned char *)(f + 1);
}

/* The ticket of a REQUEST event. It takes the place of the name, which a request does not have. */
static inline uint64_t dlab_world_ticket(const dlab_world *w, const dlab_event *e)
{
    return dlab_world_flight(w, dlab_event_flight(e))->name;
}

static inline void dlab_world_free_flight(dlab_world *w, dlab_flight *f, uint32_t slot)
{
    if (dlab_has_long_body(f)) dlab_world_free_long_body(w, f->next);
    f->used = false;
    f->next = w->free_flight;
    w->free_flight = slot;
    dlab_poison(f, w->flight_size / DLAB_SPACING);
    dlab_unpoison_object(&f->used); /* a scan of all slots reads it */
}
void dlab_world_drop(dlab_world *w, uint32_t slot, int reason);

/* Keep a message that has met a clog until dlab_world_unclog. */
int dlab_world_hold(dlab_world *w, uint32_t slot);

/* Point `view` to the states. Call it again when they have moved. */
void dlab_world_open_view(dlab_world *w);

/* Read all monotonic clocks into `local`, for the view. */
void dlab_world_read_clocks(dlab_world *w);

/* Handle an event that is no input for a node, or that the node cannot take at once. */
int dlab_world_dispatch(dlab_world *w, const dlab_event *event);

/* Set an alarm, which is a timer with a ticket. `local` is its delay in ns on the node's clock. */
int dlab_world_set_alarm(dlab_world *w, uint32_t node, uint32_t timer, uint64_t ticket, int64_t local);
void dlab_world_cancel_alarm(dlab_world *w, uint32_t node, uint32_t timer, uint64_t ticket);
dlab_handle *dlab_world_alarm_handle(dlab_world *w, const dlab_event *event);
void dlab_world_alarm_due(dlab_world *w, uint32_t slot);

/* Give an alarm that is set its cause (critical_path.h), and read it when it is due; 0: it has none. */
void dlab_world_explain_alarm(dlab_world *w, uint32_t node, uint32_t timer, uint64_t ticket, uint64_t cause);
uint64_t dlab_world_alarm_cause(const dlab_world *w, const dlab_event *event);
uint32_t dlab_world_alarm_timer(const dlab_world *w, const dlab_event *event);

/* Release an alarm and put its timer and ticket into `in`; false if it was cancelled or set again. */
bool dlab_world_take_alarm(dlab_world *w, uint32_t slot, uint64_t generation, dlab_input *in);

/* The number that identifies an alarm in a list of choices. */
uint64_t dlab_world_alarm_name(const dlab_world *w, const dlab_event *event);
void dlab_world_drop_alarms(dlab_world *w, uint32_t node); /* when the node crashes */
int dlab_world_drift_alarms(dlab_world *w, uint32_t node); /* when its clock changes its rate */
void dlab_world_close_alarms(dlab_world *w);

/* Discard an input for a node that is down. */
void dlab_world_discard(dlab_world *w, const dlab_event *event);

/* Let a node work through its inbox until the inbox is empty or the node is busy. */
int dlab_world_go_on(dlab_world *w, uint32_t node);

/* Resume a node that waited for its processing time or for its disk. */
int dlab_world_resume(dlab_world *w, uint32_t node);

/* Give an input to a node, or put it in the node's inbox if the node is busy or paused. */
int dlab_world_input(dlab_world *w, const dlab_event *event);
int dlab_world_start(dlab_world *w, uint32_t node, int32_t keep);
int dlab_world_persisted(dlab_world *w, const dlab_event *event);

/* Start the fault plan of the world's setup. */
int dlab_world_open_faults(dlab_world *w);

/* A fault of shared machines begins or ends. It is one of the world's processes. If its blow has no nodes, it
 * misses the servers, and can only cut clients off. */
int dlab_world_take_fault(dlab_world *w, const dlab_fault *fault, bool begins);

/* At the end of a run, warn of the rows of the plan that have found nothing to slow. */
void dlab_world_account_for_slowness(const dlab_world *w);

/* At the end of a run, warn of the rows of the plan whose links have carried no message. */
void dlab_world_account_for_idle_links(const dlab_world *w);

#endif
