/* See trials.h. */
#include "engine/swarm/trials.h"

#include "engine/swarm/internal.h"

uint32_t dlab_swarm_excluded_by(const char *setting, bool is_zero)
{
    static const struct {
        const char *setting;
        unsigned kind;
    } exclusions[] = {
        { "crash_rate", DLAB_SWARM_CRASH },
        { "crashes", DLAB_SWARM_CRASH },
        { "partition_rate", DLAB_SWARM_PARTITION },
        { "partitions", DLAB_SWARM_PARTITION },
        { "pause_rate", DLAB_SWARM_PAUSE },
        { "loss", DLAB_SWARM_LOSS },
        { "duplicate", DLAB_SWARM_DUPLICATE },
        { "duplicates", DLAB_SWARM_DUPLICATE },
        { "clock_jump", DLAB_SWARM_CLOCK },
        { "delay", DLAB_SWARM_DELAY },
        { "links", DLAB_SWARM_DELAY },
    };
    for (size_t k = 0; k < sizeof exclusions / sizeof *exclusions; k++) {
        if (strcmp(exclusions[k].setting, setting) != 0) continue;
        /* Any value of a delay says how long messages take. */
        return is_zero || exclusions[k].kind == DLAB_SWARM_DELAY ? 1u << exclusions[k].kind : 0;
    }
    return 0;
}

bool dlab_swarm_is_calm(const dlab_swarm_run *run) { return run->recipe.seed < CALM_SEEDS; }

bool dlab_swarm_is_dying(const dlab_swarm_run *run, uint32_t server) { return run->nodes[server].is_dying; }

void dlab_swarm_tear_writes(dlab_swarm_run *run) { run->tears_writes = true; }

void dlab_swarm_begin_trial(dlab_swarm_run *run) { run->is_trial = true; }

bool dlab_swarm_has_trial(const dlab_swarm_run *run) { return run->is_trial; }

int dlab_swarm_refuse_model(const dlab_model *model, dlab_error *err)
{
    return dlab_fail(err, DLAB_EINVAL,
                     "a swarm cannot search %s: it needs a model that runs a protocol as a trial and has "
                     "invariants, such as consensus.raft",
                     model != NULL ? model->name : "this run");
}
