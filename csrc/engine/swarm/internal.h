/* What the files of the swarm share: search.c (the runs), run.c (what any run does in its world), draw.c (a
 * run that draws its faults), handover.c (one that deposes each leader in turn), follow.c (a run
 * that follows a script), given_faults.c, shorten.c, outline.c (a script without its ticks), and schedule.c
 * (a script as a list of choices).
 *
 * The swarm picks each event of the world. Deliveries, timers and faults are steps, and a run records
 * them as a script. All other events, such as the end of a write, happen by themselves when they are due, and
 * before a step of the same time. */
#ifndef DISTLAB_SWARM_INTERNAL_H
#define DISTLAB_SWARM_INTERNAL_H
#include "engine/containers/rows.h"
#include "engine/sim/world_internal.h"
#include "engine/swarm/hooks.h"
#include "engine/swarm/trials.h"

/* The bits that a schedule has for the members of a step. */
enum { NODE_BITS = 10, TYPE_BITS = 11, ORDINAL_BITS = 4, TIMER_BITS = 26, STEP_BITS = 20, SIDE_BITS = 40 };
enum { SHAPE_BITS = 6, SEED_BITS = 40 };
enum { STEPS_MAX = (1 << STEP_BITS) - 1 }; /* of one run */

/* Times in scales. */
enum { CALM_DURATION = 10, DURATION = 30, HEAL_TIME = 6, LONG_HEAL_TIME = 60 };
enum { RUN_WORK = 40 }; /* steps that setting up a run counts as */

typedef enum step_kind {
    STEP_DELIVER,
    STEP_TIMER,
    STEP_CRASH,
    STEP_RESTART,
    STEP_PAUSE,
    STEP_WAKE,
    STEP_CUT, /* replaces the last cut */
    STEP_HEAL,
    STEP_CLOCK, /* the wall clock jumps by `amount` ns */
    STEP_GIVEN, /* process `label` of the world's plan begins the fault that has `amount` others before it */
    STEP_GIVEN_END,
    STEP_KINDS
} step_kind;

typedef struct swarm_step {
    step_kind kind;
    uint32_t node;
    uint32_t number; /* from 1; it stays when other steps are deleted */
    int64_t wait;    /* ns from the step before, unless it is possible only later */
    uint32_t label;  /* a hash of the message's type or the timer's name; of a cut, its DLAB_FAULT_* */
    /* A message is known by the step that has sent it, and not by its content. So it is still found after
     * other steps were deleted, or the nodes were repaired. */
    uint32_t from, sent_by, ordinal; /* ordinal: among that step's messages of this type to this node */
    bool is_copy;
    uint32_t draws; /* of a timer: names the node's random numbers from here on */
    uint64_t side;  /* of a partition: a bit for each server that is with `node` */
    int64_t amount; /* a further number of any kind of step, of 56 bits with its sign */
    bool sends;     /* of a timer that was taken: its handler has sent a message */

    /* Only in the attempts of shorten.c; see outline.c. */
    bool is_tick;     /* of a timer that only counts */
    bool ends_count;  /* the timer fires again and again, until its node sends a message */
    bool is_flexible; /* a timer that had to fire before this step has its `draws`, or may stand in for it */
} swarm_step;
typedef DLAB_TYPED_ROWS(swarm_step) swarm_script;

/* What a server does in a step. A moment is such a kind, with the new role or the type of the input. */
enum { MOMENT_ROLE, MOMENT_PERSIST, MOMENT_REPLY, MOMENT_OTHER, MOMENT_KINDS };
enum { MOMENTS_MAX = 32, TIMEOUT_CLASSES = 64 };

typedef enum swarm_mode {
    MODE_CALM,   /* no faults */
    MODE_DRAWN,  /* the seed decides */
    MODE_ENDS,   /* a script, with whose last step the run ends */
    MODE_SETTLES /* a script, and then a calm time */
} swarm_mode;

enum { CALM_SEEDS = 2 }; /* the seeds of the calm runs are below this, and all others are not */

/* Rules for drawing or following a run. A stored schedule replays by the rules that its recipe names, so a
 * feature keeps its number and its meaning. See also formats.c. */
typedef enum swarm_feature {
    FEATURE_CRASH_IN_STEP,   /* a crash can fall between the writes and sends of one step */
    FEATURE_CLOCK_JUMPS,     /* wall clocks that are read jump */
    FEATURE_MESSAGE_RULES,   /* in some runs faults aim at broadcasts; see message_rules.c and handover.c */
    FEATURE_OWN_MESSAGES,    /* no fault of the network touches a message from a node to itself */
    FEATURE_COPIED_REQUESTS, /* the refusal of a request that has arrived twice leaves its outcome unknown */
    FEATURE_GIVEN_FAULTS,    /* the faults of the world's plan are steps; see given_faults.c */
    FEATURE_COUNT
} swarm_feature;
enum { FEATURES_OF_SEARCH = (1 << FEATURE_COUNT) - 1 }; /* a new search has them all */

/* All that decides a run, besides a script. Times are in ns. A schedule begins with these numbers.
 * A new one is appended, stays below 2^50, and is 0 in a schedule that lacks it. */
typedef struct swarm_recipe {
    uint64_t seed, mode, nodes, excluded, steps_max;
    uint64_t scale, duration, heal_time;
    uint64_t moments[MOMENT_KINDS];   /* different ones of each kind that the calm run had */
    uint64_t least_delay, most_delay; /* of a message in a script; most_delay 0: no limit */
    uint64_t has_takeovers;           /* of the calm run; see dlab_swarm_aim_at_takeover */
    uint64_t features;                /* 1 << FEATURE_* */
    uint64_t needs_no_lateness;       /* the script also fails if every timer of a server fires in time */
    uint64_t most_own_delay;          /* of a message in a script from a node to itself */
} swarm_recipe;

typedef struct swarm_message {
    dlab_message message;
    size_t body; /* offset in the run's `bodies` */
    int64_t sent_at;
    uint32_t label, sent_by, ordinal;
    bool is_pending; /* a script can still deliver it for the first time */
    bool has_arrived;
    bool is_released; /* a drawn run has held it back, and has now decided to deliver it */
} swarm_message;

typedef struct swarm_node {
    uint32_t last_step; /* the one that its next message is ascribed to */
    uint32_t last_delivery, last_timer;
    uint32_t lane;
    uint32_t addressee;     /* of its last message in a drawn run */
    uint32_t last_scripted; /* its last step that a script asked for, and that was no tick */
    bool is_dying;          /* it will crash within the step whose outputs wait for its disk */
    uint64_t unreached;     /* a bit for each server that the messages of its last step do not reach */
    uint64_t crash_place;   /* of that crash; see dlab_swarm_crash_place */
    int64_t clock_offset, last_jump; /* of its wall clock, once the jumps that are decided have happened */
} swarm_node;

/* What a run does to wall clocks; see clock_jumps.c. */
typedef struct swarm_clocks {
    dlab_rng rng;
    bool is_read; /* in the step under way */
    bool is_planned;
    double reach;          /* the largest offset, in scales */
    double jumps_per_read; /* a probability */
    size_t jumps;          /* among the steps that were taken */
} swarm_clocks;

/* When a timer may fire. */
typedef struct swarm_window {
    int64_t set_at, earliest, latest;
} swarm_window;

/* A step that a drawn run has decided on. A fault ends after `lasts`. A timer is that of a client of the
 * step's node. */
typedef struct swarm_intent {
    swarm_step step;
    int64_t time, lasts;
    uint32_t message; /* id of the message to copy */
    bool awaits_disk; /* a crash that lets the node's write finish first */
} swarm_intent;

/* How often each kind of fault strikes in a drawn run; 0: not at all. */
enum { UNAIMED_CRASH, UNAIMED_CUT, UNAIMED_PAUSE, UNAIMED_KINDS };
typedef struct swarm_mix {
    double delay, loss, duplicate, straggle; /* mean in scales; probabilities for each message */
    double rate[UNAIMED_KINDS], down_time;   /* for each scale; mean in scales */
    double bridges;                          /* share of the cuts */
    double replies_max;                      /* of one tenure in a run of handovers */
    bool aligns_timers, aims_crashes, aims_pauses, repeats_old_messages;
    bool has_eager_server;       /* server 0 times out first, so it takes the same role again and again */
    bool has_large_minorities;   /* a partition cuts off as many servers as a majority can spare */
    bool cuts_senders;           /* a server that crashes loses the one that could tell it everything again */
    bool deposes_leaders;        /* faults are aimed at takeovers, and at no other moment */
    bool forces_handovers;       /* see handover.c */
    bool awaits_rivals;          /* in such a run, some leaders stay until another server broadcasts */
    bool crashes_in_steps;       /* see interrupt.c */
    bool parts_only_writes;      /* and only between two writes */
    bool has_message_rules;      /* see message_rules.c */
    bool has_only_message_rules; /* and no crashes, cuts or pauses between steps */
} swarm_mix;

/* The time from one takeover to the next, in a run of handovers. */
typedef struct swarm_tenure {
    uint32_t leader, predecessor; /* both are server 0 before the first takeover */
    uint32_t replies_left;        /* until the leader is deposed; 0: it is, or awaits a rival */
    bool awaits_rival;            /* the leader is deposed when another server broadcasts */
    bool has_met_rival;           /* and that has happened */
    bool monitors_predecessor;    /* who was deposed in that way */
} swarm_tenure;

/* What a run shows of the protocol. Timeouts of servers are classed by their power of two. */
typedef struct swarm_lessons {
    uint32_t moments[MOMENT_KINDS][MOMENTS_MAX], moment_count[MOMENT_KINDS];
    int64_t longest_timeout[TIMEOUT_CLASSES];
    uint64_t timeouts_fired[TIMEOUT_CLASSES];
    bool sets_pace[TIMEOUT_CLASSES]; /* a timer of this class was set that is no timeout of a call */
    int64_t least_delay, most_delay, most_own_delay;
    int64_t last_change;   /* when a server last changed its role or persisted; 0: never */
    int64_t longest_think; /* the longest random wait of a client */
    int64_t first_expiry;  /* when a timer first made a server change its role or persist; 0: never */
    bool has_takeovers;
} swarm_lessons;

struct dlab_swarm_run {
    swarm_recipe recipe;
    dlab_swarm_plan plan;
    dlab_swarm_outcome outcome;
    dlab_memory *memory;
    dlab_chooser chooser;
    bool is_trial;
    uint32_t servers;
    dlab_swarm_hints hints; /* of the whole search */
    int64_t active_time;    /* likewise: when the servers of the calm run came to rest; 0: they did not */

    /* Valid while the world is open. */
    dlab_world *world;
    swarm_node *nodes;
    dlab_faults faults;       /* the swarm's own; see run.c */
    dlab_fault *first_faults; /* the processes of the world's plan at the start; NULL: they have no steps */

    DLAB_TYPED_ROWS(swarm_message) messages; /* by id */
    DLAB_TYPED_ROWS(unsigned char) bodies;
    DLAB_TYPED_ROWS(swarm_window) windows; /* by the handle of the timer's event */
    DLAB_TYPED_ROWS(dlab_output) outputs;
    swarm_script taken;
    int64_t last_time;      /* of the last step */
    size_t steps_in_faults; /* of `taken`, those up to the end of `duration` */
    size_t given_steps;     /* of `taken`, those of the world's plan */
    uint64_t work;          /* what counts against the limits */
    uint32_t struck;        /* 1u << DLAB_SWARM_* */
    bool is_over, is_cut_off;
    bool has_restart, has_reply_after_restart; /* see dlab_swarm_note_restart */
    bool broke_in_a_step;
    bool tears_writes;     /* see dlab_swarm_tear_writes */
    bool step_persists;    /* see dlab_swarm_persisted */
    bool interrupts_steps; /* see dlab_swarm_interrupt_steps */
    uint32_t dying;        /* servers */
    swarm_clocks clocks;
    swarm_lessons lessons;

    /* Of a drawn run, and of the calm time after a script. */
    dlab_rng rng;
    swarm_mix mix;
    swarm_tenure tenure;
    DLAB_TYPED_ROWS(swarm_intent) intents;
    int64_t next_unaimed[UNAIMED_KINDS];

    /* Of a script. */
    dlab_swarm *replayed;        /* gets the late timers; NULL: this is no replay */
    const swarm_script *script;  /* NULL: there is none, or it has ended */
    bool takes_similar;          /* a message that is missing may be replaced by another of its type */
    size_t scripted_max;         /* a run that takes more steps for its script is cut off; 0: no limit */
    size_t next, scripted_steps; /* scripted_steps: of `taken`, once the script has ended */
    int64_t script_time;         /* from which the next step waits */
    DLAB_TYPED_ROWS(uint32_t) taken_as; /* by a step's number: its number in `taken`, or 0 */
    size_t first_pending;               /* no earlier message has yet to arrive */
};

static inline bool swarm_allows(const dlab_swarm_run *run, unsigned kind)
{
    return (run->recipe.excluded >> kind & 1u) == 0;
}
static inline bool swarm_has(const dlab_swarm_run *run, swarm_feature feature)
{
    return (run->recipe.features >> feature & 1u) != 0;
}
/* Is this a message from a node to itself, which the network's faults spare? */
static inline bool is_own(const dlab_swarm_run *run, const dlab_message *message)
{
    return message->from == message->to && swarm_has(run, FEATURE_OWN_MESSAGES);
}
/* Is this message lost unless a script delivers it? */
static inline bool may_lose(const dlab_swarm_run *run, const dlab_message *message)
{
    return swarm_allows(run, DLAB_SWARM_LOSS) && !is_own(run, message);
}
static inline bool is_given(const swarm_step *step)
{
    return step->kind == STEP_GIVEN || step->kind == STEP_GIVEN_END;
}
static inline uint64_t low_bits(uint64_t value, unsigned bits) { return value & ((UINT64_C(1) << bits) - 1); }
static inline int64_t later_of(int64_t a, int64_t b) { return a > b ? a : b; }
static inline int64_t earlier_of(int64_t a, int64_t b) { return a < b ? a : b; }
static inline bool is_timer(const dlab_event *event)
{
    return event->kind == DLAB_EVENT_TIMER || event->kind == DLAB_EVENT_ALARM;
}
static inline bool is_step(const dlab_event *event)
{
    return event->kind == DLAB_EVENT_DELIVER || is_timer(event);
}

/* Does a handler of the step's node run in it? */
static inline bool is_input(const swarm_step *step)
{
    return step->kind == STEP_DELIVER || step->kind == STEP_TIMER || step->kind == STEP_RESTART;
}

/* search.c: play a run. Its outcome and its steps are in `run` afterwards. `script` may be NULL. */
int dlab_swarm_play(dlab_swarm *swarm, dlab_swarm_run *run, const swarm_recipe *recipe,
                    const swarm_script *script, dlab_swarm_purpose purpose, dlab_error *err);

/* run.c. Functions that take an event return as dlab_world_pick does. */

/* A hash of a name, and of the type of a message. */
uint32_t dlab_swarm_hash_label(const dlab_label *labels, uint32_t index);
uint32_t dlab_swarm_type_of(const dlab_world *w, const dlab_message *message);
uint32_t dlab_swarm_timer_label(const dlab_world *w, const dlab_event *event);
swarm_window dlab_swarm_window(const dlab_swarm_run *run, const dlab_planned *timer);

/* The index of the earliest pending event, or DLAB_NONE. Steps count only `with_steps`. */
uint32_t dlab_swarm_earliest(const dlab_world *w, bool with_steps);

/* Move the clock to `time` and take the pending event with this index. If it is a step, it is recorded as one
 * that waits until `wanted`. `draws` is for a timer. */
int dlab_swarm_take(dlab_swarm_run *run, uint32_t index, int64_t time, int64_t wanted, uint32_t draws,
                    dlab_event *event);

/* Let a message, or a copy if it is not pending, arrive at `time`. Its event is then the last pending one. */
int dlab_swarm_launch(dlab_swarm_run *run, swarm_message *sent, int64_t time);

/* Can this step, which is a fault or its end, happen now? */
bool dlab_swarm_can_inject(const dlab_swarm_run *run, const swarm_step *step);

/* Carry out and record such a step as the world's next event, at `time`. */
int dlab_swarm_take_fault(dlab_swarm_run *run, const swarm_step *step, int64_t time, int64_t wanted,
                          dlab_event *event);

/* The two halves of that. The step is recorded as one that waits until `wanted`. */
int dlab_swarm_record(dlab_swarm_run *run, swarm_step step, int64_t wanted);
int dlab_swarm_carry_out(dlab_swarm_run *run, const swarm_step *step);

/* Trace a message that is sent and that the network does not carry, and the loss of such a message. */
void dlab_swarm_keep_back(dlab_world *w, const dlab_message *message);
void dlab_swarm_lose(dlab_world *w, const dlab_message *message, int reason);

/* draw.c */
void dlab_swarm_draw_plan(dlab_swarm_run *run);
int dlab_swarm_pick_drawn(dlab_swarm_run *run, int64_t until, dlab_event *event);
int dlab_swarm_send_drawn(dlab_swarm_run *run, const dlab_message *message);
int dlab_swarm_aim(dlab_swarm_run *run, uint32_t node, uint32_t sender, unsigned moment, uint32_t label);
/* A message has made a server change its role and send to several others, as a new leader does. */
int dlab_swarm_aim_at_takeover(dlab_swarm_run *run, uint32_t node);

/* A server has sent to several others in one step, so it may be a rival of the leader. See handover.c. */
int dlab_swarm_note_broadcast(dlab_swarm_run *run, uint32_t sender);
bool dlab_swarm_aligns_timer(dlab_swarm_run *run, uint32_t node);
int dlab_swarm_intend(dlab_swarm_run *run, swarm_intent intent);

/* clock_jumps.c */

/* A node has taken a step. If it has read its wall clock, decide whether clocks jump. */
int dlab_swarm_aim_at_clock(dlab_swarm_run *run, uint32_t node);
void dlab_swarm_jump_clock(dlab_swarm_run *run, const swarm_step *step);

/* Exclude jumps from the recipe of a failure if it fails in the same way without them, and update the swarm's
 * `needs_clock_jump`. If the recipe is that of a drawn run, `run` has that run before and afterwards. */
int dlab_swarm_drop_needless_jumps(dlab_swarm *swarm, dlab_swarm_run *run, swarm_recipe *recipe,
                                   const swarm_script *script, dlab_error *err);

/* given_faults.c */

/* Call this before each event. In a script, it cancels what the world's plan has scheduled. */
int dlab_swarm_follow_plan(dlab_swarm_run *run);

/* Record an event that is being taken, if it begins or ends a fault of that plan. */
int dlab_swarm_record_given(dlab_swarm_run *run, const dlab_event *event, int64_t wanted);

/* As dlab_swarm_can_inject and dlab_swarm_take_fault, for such steps. */
bool dlab_swarm_can_take_given(const dlab_swarm_run *run, const swarm_step *step);
int dlab_swarm_take_given(dlab_swarm_run *run, const swarm_step *step, int64_t time, int64_t wanted,
                          dlab_event *event);

/* interrupt.c */

/* A server has taken a step. Let it crash between two of its outputs, if the seed or the script says so. */
int dlab_swarm_interrupt(dlab_swarm_run *run, uint32_t node, uint32_t input_label);

/* Make the crashes that have happened in this way the swarm's own, which a STEP_RESTART ends. */
int dlab_swarm_adopt_crashes(dlab_swarm_run *run);

/* follow.c */
int dlab_swarm_pick_scripted(dlab_swarm_run *run, int64_t until, dlab_event *event);
void dlab_swarm_send_scripted(dlab_swarm_run *run, swarm_message *sent);

/* lateness.c */

/* Let this run, which is a replay, list the late timers in `swarm`. */
void dlab_swarm_monitor_lateness(dlab_swarm_run *run, dlab_swarm *swarm);

/* A step is about to be recorded. `firing` is its timer, which is no longer pending, or NULL. */
void dlab_swarm_note_lateness(dlab_swarm_run *run, const dlab_planned *firing);

/* outline.c */

enum { TICK_TIMERS_MAX = 32 };

/* The labels of the timers that mostly just count. */
typedef struct swarm_ticks {
    uint32_t labels[TICK_TIMERS_MAX], count;
} swarm_ticks;

/* Find the timers that tick in the run that has just ended. */
swarm_ticks dlab_swarm_find_ticks(const dlab_swarm_run *run);

/* Mark the ticks among the first `count` steps of the run that has just ended, and return their number. */
size_t dlab_swarm_mark_ticks(dlab_swarm_run *run, const swarm_ticks *ticks, size_t count);

/* Turn a marked script into one without ticks. */
void dlab_swarm_drop_ticks(swarm_script *script);

/* shorten.c: turn the failure that `run` has just played into a short script. The recipe keeps its mode if no
 * script repeats the failure. After an error, both are the best so far. */
int dlab_swarm_shorten(dlab_swarm *swarm, dlab_swarm_run *run, swarm_recipe *recipe, swarm_script *script,
                       dlab_error *err);

/* schedule.c */
int dlab_swarm_write(const swarm_recipe *recipe, const swarm_script *script, dlab_choices *schedule,
                     dlab_error *err);
int dlab_swarm_read(const dlab_choice *schedule, size_t count, swarm_recipe *recipe, swarm_script *script,
                    dlab_memory *memory, dlab_error *err);

#endif
