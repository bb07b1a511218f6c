/* Probes, and servers that come and go. See load_balancer.h.
 *
 * A new server refuses requests for startup_time. It is ready when a probe passes; without probes, at once.
 * When an old one is retired, two things happen in parallel, as in Kubernetes: the balancers hear of it after
 * removal_delay, and it stops accepting requests after stop_delay. It exits when its queue is empty, and is
 * killed at the end of grace_period, which includes stop_delay. */
#include "models/services/load_balancer/internal.h"

static void begin_probes(farm *f, int32_t i)
{
    if (f->p->health.health_check == DLAB_HEALTH_NONE) return;
    (void)after(f, dlab_ns(f->p->health.health_interval * dlab_rng_unit(&f->probe_rng)), EVENT_PROBE, i, 0);
}

static void probe(farm *f, int32_t i)
{
    const dlab_health_rule *rule = &f->p->health;
    const server *s = &f->servers[i];
    const request r = { .server = i, .probe = true, .dependent = rule->health_check == DLAB_HEALTH_DEEP };
    if (!f->health.hosts[i].member) return;
    if (dlab_rng_unit(&f->probe_rng) < f->p->probe_loss || (accepts(s) && s->pauses > 0))
        (void)after(f, dlab_ns(rule->health_timeout), EVENT_PROBE_LOST, i, 0);
    else if (!accepts(s) || !f->p->probe_queued)
        dlab_load_balancer_probed(f, i, accepts(s) && !(r.dependent && dependency_down(f)));
    else if (!dlab_load_balancer_admit(f, &r, rule->health_timeout)) dlab_load_balancer_probed(f, i, false);
    (void)after(f, dlab_ns(rule->health_interval), EVENT_PROBE, i, 0);
}

/* A replacement counts for the update once it has been ready for min_ready_time without a break. */
static void readiness_changed(farm *f, int32_t i)
{
    server *s = &f->servers[i];
    if (i < f->p->servers + f->p->added_servers) return;
    cancel(f, s->settling);
    f->settled -= s->settled;
    s->settled = false;
    if (!f->health.hosts[i].unhealthy)
        s->settling = after(f, dlab_ns(f->p->min_ready_time), EVENT_SETTLED, i, 0);
}

void dlab_load_balancer_probed(farm *f, int32_t i, bool passed)
{
    const bool was = f->health.hosts[i].unhealthy;
    dlab_health_probed(&f->health, i, passed, f->scheduler.now);
    if (f->health.hosts[i].unhealthy != was) readiness_changed(f, i);
}

static void create(farm *f, int32_t i)
{
    f->servers[i].phase = STARTING;
    f->servers[i].warm_at = f->scheduler.now + dlab_ns(f->p->startup_time + f->p->cold_time);
    (void)after(f, dlab_ns(f->p->startup_time), EVENT_STARTED, i, 0);
    dlab_health_join(&f->health, i, f->flaws.ready_at_start);
    begin_probes(f, i);
    readiness_changed(f, i);
}

/* Unhealthy servers go first. */
static void retire_one(farm *f)
{
    int32_t chosen = DLAB_NO_HOST;
    for (int32_t i = 0; i < f->p->servers; i++)
        if (!f->servers[i].retired && (chosen == DLAB_NO_HOST || f->health.hosts[i].unhealthy)) chosen = i;
    f->servers[chosen].retired = true;
    f->retired++;
    (void)after(f, dlab_ns(f->p->removal_delay), EVENT_REMOVE, chosen, 0);
    (void)after(f, dlab_ns(f->p->stop_delay), EVENT_CLOSE, chosen, 0);
    (void)after(f, dlab_ns(f->p->grace_period), EVENT_KILL, chosen, 0);
}

/* The Deployment controller: extra servers round up, missing ones round down, and if both come to 0, one may
 * be missing. Retired servers do not count, even while they still run. */
static void roll(farm *f)
{
    const dlab_load_balancer *p = f->p;
    const double slack = 1e-9; /* 0.28 * 25 is 7, not a little more */
    const double extra = ceil(p->max_surge * (double)p->servers - slack);
    const double missing = fmax(floor(p->max_unavailable * (double)p->servers + slack), extra == 0);
    while (f->retired < p->servers && f->retired - f->settled < missing &&
           !dlab_step(f->ctx, (uint64_t)p->servers / 64))
        retire_one(f);
    while (f->created < p->servers && f->created - f->retired < extra)
        create(f, (int32_t)(p->servers + p->added_servers) + f->created++);
    if (f->settled == p->servers && isnan(f->out->rollout_duration))
        f->out->rollout_duration = dlab_seconds(f->scheduler.now - dlab_ns(p->rollout_at));
}

static void kill_server(farm *f, int32_t i)
{
    f->servers[i].phase = ABSENT;
    dlab_load_balancer_drop_all(f, i);
}

static void close_server(farm *f, int32_t i)
{
    f->servers[i].phase = CLOSING;
    f->servers[i].epoch++;
    if (f->lengths[i] == 0) kill_server(f, i);
}

static void plan_sweep(farm *f)
{
    if (f->health.next_sweep < f->until)
        (void)after(f, f->health.next_sweep - f->scheduler.now, EVENT_SWEEP, 0, 0);
}

void dlab_load_balancer_open_control(farm *f)
{
    for (int32_t i = 0; i < f->p->servers; i++) begin_probes(f, i);
    plan_sweep(f);
    if (f->p->added_servers > 0) (void)after(f, dlab_ns(f->p->added_at), EVENT_ADD, 0, 0);
    if (!isinf(f->p->rollout_at)) (void)after(f, dlab_ns(f->p->rollout_at), EVENT_ROLLOUT, 0, 0);
}

void dlab_load_balancer_control(farm *f, const dlab_event *e)
{
    const int32_t i = (int32_t)e->node;
    switch (e->kind) {
    case EVENT_PROBE: probe(f, i); return;
    case EVENT_PROBE_LOST: dlab_load_balancer_probed(f, i, false); return;
    case EVENT_SWEEP:
        dlab_health_advance(&f->health, e->time);
        plan_sweep(f);
        break;
    case EVENT_ADD:
        for (int32_t k = 0; k < f->p->added_servers; k++) create(f, (int32_t)f->p->servers + k);
        break;
    case EVENT_SETTLED:
        f->servers[i].settled = true;
        f->settled++;
        roll(f);
        break;
    case EVENT_ROLLOUT: roll(f); break;
    case EVENT_STARTED: f->servers[i].phase = RUNNING; break;
    case EVENT_REMOVE: dlab_health_leave(&f->health, i); break;
    case EVENT_CLOSE: close_server(f, i); break;
    default: kill_server(f, i);
    }
    f->changed = true;
}
