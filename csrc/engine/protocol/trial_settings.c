/* What the settings of a trial allow a protocol to promise. See trial.h. */
#include <distlab/trial.h>

#include <math.h>

bool dlab_trial_has_crashes(const dlab_trial_params *p, const dlab_pool *pool)
{
    return p->rates.crash_rate > 0 || dlab_faults_has(p->faults, pool, 1u << DLAB_FAULT_CRASH);
}

bool dlab_trial_keeps_disks(const dlab_trial_params *p, const dlab_disks *disks, const dlab_pool *pool)
{
    const bool lost = (p->rates.crash_rate > 0 && p->rates.crash_disk == DLAB_KEEP_NOTHING) ||
                      dlab_faults_lose_disks(p->faults, pool);
    const bool honest =
        disks == NULL || (disks->fsync_lie == 0 && disks->misdirect == 0 && disks->crash_corrupt == 0 &&
                          !dlab_faults_has(p->faults, pool, 1u << DLAB_FAULT_DISK_ROT));
    return honest && !lost;
}

bool dlab_trial_is_quiet(const dlab_trial_params *p)
{
    const dlab_network *n = &p->network;
    const dlab_fault_rates *r = &p->rates;
    return p->faults.count == 0 && r->crash_rate + r->partition_rate + r->pause_rate == 0 && n->loss == 0 &&
           n->duplicate == 0 && n->reorder == 0 && n->corrupt == 0 && n->links.count == 0 &&
           isinf(n->bandwidth);
}

bool dlab_trial_knows_time(const dlab_trial_params *p, const dlab_pool *pool)
{
    const uint32_t odd = 1u << DLAB_FAULT_PAUSE | 1u << DLAB_FAULT_CLOCK_JUMP | 1u << DLAB_FAULT_CLOCK_DRIFT;
    return dlab_clocks_agree(&p->clocks) && p->rates.pause_rate == 0 &&
           !dlab_faults_has(p->faults, pool, odd);
}
