/* What the files of the world share: world.c (open, run), world_node.c (the step, inputs), world_outputs.h
 * and .c (what a step puts out), world_timers.c (timers that are not due soon), world_alarms.c (timers with
 * tickets), world_flight.c (slots of messages), world_inject.c (crashes, pauses), world_choose.c (a chooser
 * names the next event). */
#ifndef DISTLAB_SIM_WORLD_INTERNAL_H
#define DISTLAB_SIM_WORLD_INTERNAL_H
#include <distlab/world.h>

#include "engine/sim/scheduler_inline.h"

enum { DLAB_FLIGHTS_MAX = 1 << 20, DLAB_INBOX_MAX = 1 << 20, DLAB_PLANNED_MAX = 1 << 14 };
#define DLAB_NONE UINT32_MAX
#define DLAB_ALWAYS_INLINE static inline __attribute__((always_inline))

/* Does anybody trace, record or choose? What nearly every event takes is compiled twice, with a constant
 * `watched`; false leaves out all that only they need. */
static inline bool dlab_world_is_watched(const dlab_world *w)
{
    return w->chooser != NULL || dlab_tracing(&w->trace);
}

/* dlab_world_tell without a call. */
DLAB_ALWAYS_INLINE void dlab_world_record(dlab_world *w, bool watched, unsigned type, unsigned label,
                                          uint32_t node, uint32_t peer, uint32_t id, uint32_t a, uint64_t b)
{
    if (!watched || !dlab_tracing(&w->trace)) return;
    dlab_trace_put(&w->trace, &(dlab_record){ .time = w->scheduler.now,
                                              .type = (uint16_t)type,
                                              .label = (uint16_t)label,
                                              .node = (uint16_t)node,
                                              .peer = (uint16_t)peer,
                                              .id = id,
                                              .a = a,
                                              .b = b });
}

/* Bytes of a node's state, and those of them that its disk holds. */
static inline size_t dlab_world_state_bytes(const dlab_world *w, uint32_t node)
{
    return node < w->first_small ? w->stride : w->stride - w->spared;
}
static inline size_t dlab_world_durable(const dlab_world *w, uint32_t node)
{
    return node < w->first_small ? w->core->durable : 0;
}

/* A write that waits for its disk, or processing, is an event of one life of its node. */
enum { DLAB_INCARNATION_SHIFT = 40 };
static inline uint64_t dlab_incarnation_word(const dlab_node *node, uint64_t what)
{
    return (uint64_t)node->lives << DLAB_INCARNATION_SHIFT | what;
}

static inline bool dlab_world_picks(const dlab_world *w)
{
    return w->chooser != NULL && w->chooser->names_events;
}

/* An event at `time`; handle 0 with the error set when a limit is reached. */
dlab_handle dlab_world_plan_listed(dlab_world *w, int64_t time, uint32_t kind, uint32_t node, uint64_t a,
                                   uint64_t b);
bool dlab_world_unplan_listed(dlab_world *w, dlab_handle handle);

static inline dlab_handle dlab_world_plan(dlab_world *w, int64_t time, uint32_t kind, uint32_t node,
                                          uint64_t a, uint64_t b)
{
    if (__builtin_expect(dlab_world_picks(w), 0)) return dlab_world_plan_listed(w, time, kind, node, a, b);
    return dlab_schedule_inline(&w->scheduler, time, kind, node, a, b, 0);
}

/* A timer that is not due soon; see world_timers.c. Its handle is DLAB_PARKED plus its index. */
#define DLAB_PARKED (UINT64_C(1) << 63)
typedef struct dlab_parked {
    dlab_event event;  /* time INT64_MAX: the slot is free and `a` is the next free slot */
    uint64_t sequence; /* its place among the events of the same time */
} dlab_parked;

/* The same as dlab_world_plan for the event of a timer or an alarm. */
dlab_handle dlab_world_plan_timer(dlab_world *w, int64_t time, uint32_t kind, uint32_t node, uint64_t a,
                                  uint64_t b);
void dlab_world_unplan_soon(dlab_world *w, dlab_handle handle);

/* The event of a timer or an alarm, which is pending, does not happen. */
static inline void dlab_world_unplan(dlab_world *w, dlab_handle handle)
{
    if ((handle.word & DLAB_PARKED) == 0) {
        dlab_world_unplan_soon(w, handle);
        return;
    }
    dlab_event *event = &w->parked[(uint32_t)handle.word].event;
    event->time = INT64_MAX;
    event->a = w->free_parked;
    w->free_parked = (uint32_t)handle.word;
}

/* The scheduler has nothing up to `unparked_until`: give it the timers that come next. */
int dlab_world_unpark(dlab_world *w);
void dlab_world_open_timers(dlab_world *w);
void dlab_world_close_timers(dlab_world *w);

/* What ends a run of events before its time. */
typedef struct dlab_world_stop {
    bool broken;                             /* an invariant is broken */
    bool (*after)(void *arg, dlab_world *w); /* asked after every event, says true; optional */
    void *arg;
} dlab_world_stop;

/* Take events up to `until`: 1 when stopped, 0 when none is left, < 0: an error. */
int dlab_world_steps(dlab_world *w, int64_t until, dlab_world_stop stop);

/* Offer what could happen next and take what is picked: 1, or 0 when nothing is left, or < 0. A crash the
 * plan knows nothing of is carried out at once and gives an event of kind UINT32_MAX. */
int dlab_world_pick(dlab_world *w, int64_t until, dlab_event *event);

/* The name under which an event is recorded; 0: it is not recorded. */
dlab_choice dlab_world_name(const dlab_world *w, const dlab_event *event);

/* Text of an option, for a person. */
void dlab_world_describe(const void *arg, dlab_choice choice, char *text, size_t size);

/* Grow an array to hold one more; NULL with the error set at the limit. */
void *dlab_world_grow(dlab_world *w, void *old, uint32_t *capacity, size_t size, uint32_t most,
                      const char *what);

/* Room for what one step puts out. */
int dlab_world_open_outputs(dlab_world *w, dlab_outputs *out);

/* Messages. */
static inline dlab_flight *dlab_world_flight(const dlab_world *w, uint32_t slot)
{
    return (dlab_flight *)(void *)(w->flights + slot * w->flight_size);
}
/* A slot that was never used; DLAB_NONE with the error set. */
uint32_t dlab_world_more_flights(dlab_world *w);

/* A slot that holds a copy of the message; DLAB_NONE with the error set. */
static inline uint32_t dlab_world_new_flight(dlab_world *w, const dlab_message *message, uint64_t name)
{
    uint32_t slot = w->free_flight;
    if (__builtin_expect(slot != DLAB_NONE, 1)) w->free_flight = dlab_world_flight(w, slot)->next;
    else if ((slot = dlab_world_more_flights(w)) == DLAB_NONE) return DLAB_NONE;
    dlab_flight *f = dlab_world_flight(w, slot);
    f->message = *message;
    f->name = name;
    f->used = true;
    f->clogged = false;
    if (message->length > 0) memcpy(f + 1, message->body, message->length);
    return slot;
}
static inline void dlab_world_free_flight(dlab_world *w, uint32_t slot)
{
    dlab_flight *f = dlab_world_flight(w, slot);
    f->used = false;
    f->next = w->free_flight;
    w->free_flight = slot;
}
void dlab_world_drop(dlab_world *w, uint32_t slot, int reason);
void dlab_world_check(dlab_world *w);
int dlab_world_dispatch(dlab_world *w, const dlab_event *event);

/* Timers with tickets. An event of one that holds no more is no input; `local`: ns on the node's clock. The
 * name tells them apart in a list of choices. */
int dlab_world_set_alarm(dlab_world *w, uint32_t node, uint32_t timer, uint64_t ticket, int64_t local);
void dlab_world_cancel_alarm(dlab_world *w, uint32_t node, uint32_t timer, uint64_t ticket);
dlab_handle *dlab_world_alarm_handle(dlab_world *w, const dlab_event *event);
void dlab_world_alarm_due(dlab_world *w, const dlab_event *event);
bool dlab_world_take_alarm(dlab_world *w, const dlab_event *event, uint32_t *timer, uint64_t *ticket);
uint64_t dlab_world_alarm_name(const dlab_world *w, const dlab_event *event);
void dlab_world_drop_alarms(dlab_world *w, uint32_t node); /* it crashes */
int dlab_world_drift_alarms(dlab_world *w, uint32_t node); /* its clock has another rate */
void dlab_world_close_alarms(dlab_world *w);

/* The inbox: take the first input; forget one that its node, which is down, will never take; go on. */
dlab_event dlab_world_dequeue(dlab_world *w, dlab_node *node);
void dlab_world_discard(dlab_world *w, const dlab_event *event);
int dlab_world_go_on(dlab_world *w, uint32_t node);

/* Processing has ended, or the disk has answered: the process goes on where it stood. */
int dlab_world_resume(dlab_world *w, uint32_t node);

/* Nodes. An input for a node: it takes it now, or it waits in the inbox. */
int dlab_world_input(dlab_world *w, const dlab_event *event);
int dlab_world_start(dlab_world *w, uint32_t node, int32_t keep);
int dlab_world_ready(dlab_world *w, const dlab_event *event);
int dlab_world_persisted(dlab_world *w, const dlab_event *event);

/* The plan of faults of the setup. */
int dlab_world_open_faults(dlab_world *w);

#endif
