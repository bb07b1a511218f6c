/* What the files share that draw the faults of a run. Times are counted in scales. */
#ifndef DISTLAB_SWARM_DRAW_H
#define DISTLAB_SWARM_DRAW_H
#include <distlab/real.h>

#include "engine/swarm/internal.h"

enum { OF_LOAD = 1, OF_MIX, OF_RULES }; /* streams of a seed */
/* Parts of the stream OF_MIX. */
enum { PLAN_OF_CLOCKS = 16, PLAN_OF_INTERRUPTS, PLAN_OF_MESSAGE_RULES, PLAN_OF_RIVALS };
enum { RULES_OF_MESSAGES = 32 }; /* a stream, above those of moments and of gaps */
static const double CALM_DELAY = 1.0 / 300;

/* A number between two, each order of magnitude as likely as any other. */
static inline double between(dlab_rng *rng, double low, double high)
{
    return low * dlab_exp(dlab_rng_unit(rng) * dlab_log(high / low));
}

static inline bool happens(dlab_rng *rng, double probability) { return dlab_rng_unit(rng) < probability; }

static inline int64_t in_ns(const dlab_swarm_run *run, double scales)
{
    return (int64_t)fmin(scales * (double)run->recipe.scale, (double)(DLAB_TIME_MAX / 4));
}

static inline bool has_faults_now(const dlab_swarm_run *run)
{
    return run->recipe.mode == MODE_DRAWN && dlab_world_now(run->world) < (int64_t)run->recipe.duration;
}

static inline bool is_ordered(const dlab_world *w, const dlab_message *m)
{
    return w->net.laws[dlab_net_link(&w->net, m->from, m->to)->law].fifo;
}

static inline bool may_cut(const dlab_swarm_run *run) { return swarm_allows(run, DLAB_SWARM_PARTITION); }

typedef enum run_sort { SORT_MIXED, SORT_SUCCESSION, SORT_HANDOVERS } run_sort;

/* Where servers take over as leaders, some runs aim at nothing else. Seeds `rng` for their plan. */
static inline run_sort draw_sort(const dlab_swarm_run *run, dlab_rng *rng)
{
    dlab_rng_seed(rng, run->recipe.seed, OF_MIX, 2);
    const double luck = dlab_rng_unit(rng);
    if (!may_cut(run) || !run->recipe.has_takeovers) return SORT_MIXED;
    return luck < 0.2 ? SORT_SUCCESSION : luck < 0.55 ? SORT_HANDOVERS : SORT_MIXED;
}

/* draw.c */

/* Put a node in a minority, or in one of two halves between which only a third node can talk. A cut replaces
 * the last one, so a majority can always go on. */
swarm_intent dlab_swarm_draw_cut(dlab_swarm_run *run, uint32_t node, int64_t time);
swarm_intent dlab_swarm_draw_crash(dlab_swarm_run *run, uint32_t node, int64_t time);

/* Plan the end of a fault that has just begun. No fault outlasts the run's duration. */
int dlab_swarm_plan_end(dlab_swarm_run *run, const swarm_intent *fault);

/* Give up all steps of this kind that the run has decided on. */
void dlab_swarm_drop_intents(dlab_swarm_run *run, step_kind kind);

/* Deliver to a node again one of the last messages of each type that each other node has sent to it,
 * within this number of scales. */
int dlab_swarm_repeat_old_messages(dlab_swarm_run *run, uint32_t node, double within);

/* message_rules.c */

/* In some runs, replace the faults of all messages by rules for each type. */
void dlab_swarm_draw_message_rules(dlab_swarm_run *run, bool is_short);

/* In such a run, a server has taken a step. Decide which other servers its messages reach. */
void dlab_swarm_aim_at_broadcast(dlab_swarm_run *run, uint32_t node);

/* Hold back a message that is being sent while faults last, if that was decided. */
bool dlab_swarm_hold_by_rule(dlab_swarm_run *run, const dlab_message *message);

/* The message with this id has arrived. Perhaps let an older one of its type follow, which was held back. */
int dlab_swarm_release_overtaken(dlab_swarm_run *run, uint32_t id);

/* handover.c */

/* In some runs, replace the load and the mix by those of a run of handovers. */
void dlab_swarm_draw_handovers(dlab_swarm_run *run);

/* In such a run, a server has taken over, or has replied to a client after a message from `sender`. */
int dlab_swarm_begin_tenure(dlab_swarm_run *run, uint32_t leader);
int dlab_swarm_count_reply(dlab_swarm_run *run, uint32_t node, uint32_t sender);

#endif
