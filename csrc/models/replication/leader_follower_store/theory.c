/* See run.h. The queue of a follower that replays with one worker is M/G/1: writes come at
 * random and are replayed in order. Its mean is that of Pollaczek and Khinchine; with exponential times the
 * time a write spends there is exponential with rate 1/apply_time - write_rate (M/M/1). */
#include <math.h>

#include "engine/frame/overload.h"
#include "models/replication/leader_follower_store/run.h"

/* The share of reads after a write that go to a follower; NaN if it depends on the lag. */
static double share_at_followers(const dlab_leader_follower_store_params *s)
{
    const double followers = (double)s->followers;
    switch (s->read_routing) {
    case DLAB_LEADER_FOLLOWER_STORE_READ_ANY:
    case DLAB_LEADER_FOLLOWER_STORE_READ_STICKY: return followers / (followers + 1);
    case DLAB_LEADER_FOLLOWER_STORE_READ_FOLLOWER: return followers > 0;
    case DLAB_LEADER_FOLLOWER_STORE_READ_LEADER:
    case DLAB_LEADER_FOLLOWER_STORE_READ_TOKEN: return 0;
    default: return NAN;
    }
}

dlab_leader_follower_store_theory
dlab_leader_follower_store_theory_of(const dlab_leader_follower_store_case *c)
{
    const dlab_leader_follower_store_params *s = c->store;
    const double work = dlab_distribution_mean(&s->apply_time, c->pool), load = c->write_rate * work;
    const double variance = dlab_distribution_variance(&s->apply_time, c->pool);
    dlab_leader_follower_store_theory theory = { NAN, NAN, NAN, NAN };
    if (load >= 1 || s->followers == 0) return theory;
    const double waits = c->write_rate * (variance + work * work) / 2 / (1 - load);
    theory.utilisation = load;
    theory.lag = c->delay + waits + work;
    if (s->apply_time.kind != DLAB_DIST_EXPONENTIAL || s->apply_time.shift != 0) return theory;
    const double mean = work / (1 - load);
    theory.lag_p99 = c->delay + mean * log(100);
    if (s->reads == 1 && s->think_time.kind == DLAB_DIST_CONSTANT) {
        /* The time from the write's arrival at the follower until the read arrives there. */
        const double head_start = 2 * c->client_delay + s->think_time.p[0] + s->think_time.shift - c->delay;
        theory.read_your_writes = share_at_followers(s) * exp(-fmax(0, head_start) / mean);
    }
    return theory;
}

void dlab_leader_follower_store_warn_of_lag(const dlab_leader_follower_store_params *s, double write_rate,
                                            double warmup, double duration, const dlab_pool *pool,
                                            dlab_warnings *to)
{
    const double load = write_rate * dlab_distribution_mean(&s->apply_time, pool);
    const dlab_empty_start start = { load / (double)s->apply_workers,
                                     1 + dlab_distribution_scv(&s->apply_time, pool), write_rate * warmup,
                                     write_rate * (duration - warmup) };
    if (s->followers == 0) return;
    const dlab_queue_load queue = { .subject = "write_rate",
                                    .utilisation = start.utilisation,
                                    .start = start,
                                    .run_jobs = start.measured,
                                    .length = "warmup and duration" };
    dlab_warn_of_load(to, &queue,
                      "followers replay at most %.4g writes per second and get %.4g: the lag grows without "
                      "a limit",
                      write_rate * (double)s->apply_workers / load, write_rate);
}
