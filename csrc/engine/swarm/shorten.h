/* What shorten.c and other_failures.c share. */
#ifndef DISTLAB_SWARM_SHORTEN_H
#define DISTLAB_SWARM_SHORTEN_H
#include "engine/swarm/cost.h"

enum { WORK_MIN = 200000, WORK_MAX = 8000000 };      /* steps of all attempts */
enum { USUAL_WORK_MAX = 2000000, USUAL_SHARE = 15 }; /* see usual_work_of */
enum { DURATION_MAX = 100000 };                      /* s, up to which a script is given more time */
enum { PACE = 300 };                                 /* steps in a scale, where nothing has to wait */
enum { READABLE = 60 };                              /* steps besides ticks */
enum { PAIRED_MAX = 8 };                             /* operations or faults, of which each pair is tried */
enum { OPERATIONS_FEW = 3 }; /* a cause, its effect and a contradiction; no run is drawn to get fewer */
enum { VAIN_RUNS_MAX = 3 };  /* failures in a row that are shortened and have no fewer operations */

typedef bool step_filter(const swarm_step *step, const swarm_step *example);

typedef struct costed_script {
    swarm_recipe recipe;
    swarm_script script;
    size_t cost, ticks;
    int64_t end; /* the time of the last step */
} costed_script;

typedef struct shortener {
    dlab_swarm *swarm;
    dlab_swarm_run *run;
    swarm_recipe found;      /* of the first run that failed */
    costed_script best;      /* of the run that is being shortened */
    costed_script confirmed; /* the last best script that is known to replay */
    costed_script shortest;  /* of all runs */
    swarm_script outline, attempt;
    swarm_ticks ticks;
    step_filter *is_alike; /* which steps of a stretch are deleted */
    step_test *is_wanted;  /* which steps are deleted when operations or faults are */
    bool drops_ticks, confirms_each;
    bool counts_unscripted; /* the steps between the end of a script and that of its duration cost too */
    uint64_t work, work_max, drawn_runs, found_steps;
    dlab_error *err;
} shortener;

static inline bool is_readable(const costed_script *script)
{
    return script->recipe.mode >= MODE_ENDS && script->script.count - script->ticks <= READABLE;
}

/* Work beyond WORK_MIN and half of the limit is only for a script that is still too long to read. */
static inline bool may_go_on(const shortener *s)
{
    if (s->work >= WORK_MIN && s->work >= s->work_max / 2 && is_readable(&s->best)) return false;
    return s->work < s->work_max && s->err->code == DLAB_OK;
}

static inline bool is_stuck(const shortener *s) { return s->swarm->outcome.verdict == DLAB_SWARM_STUCK; }

/* Play the attempt, and return whether it fails as the first run did. The second function gives a stuck run
 * its long heal_time only if it `confirms`. The third plays a script as a replay will. */
bool dlab_swarm_fails_alike(shortener *s, const swarm_recipe *recipe);
bool dlab_swarm_seems_to_fail_alike(shortener *s, const swarm_recipe *recipe, bool confirms);
bool dlab_swarm_replay_fails_alike(shortener *s, const swarm_recipe *recipe, const swarm_script *script);

/* Shorten the run that has just failed, and keep its script if it is the shortest so far. */
void dlab_swarm_shorten_run(shortener *s);

/* Delete steps from the shortest script until a replay needs each of them, or WORK_MIN more steps are
 * spent. */
void dlab_swarm_delete_single_steps(shortener *s);

#endif
