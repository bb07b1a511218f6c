/* What a scene shows of a plan: the servers of one pool, and the load of the forecast and of the first
 * simulated futures, in equal steps up to runway_max. Loads are in busy servers. */
#include "models/queueing/capacity_plan/internal.h"

enum { FUTURES_SHOWN = 20, SHOWN_STEPS = 96 };

static double time_of_step(const dlab_capacity_plan *c, int step)
{
    return c->runway_max * step / SHOWN_STEPS;
}

void dlab_capacity_plan_show_future(const dlab_capacity_plan *c, uint64_t future, double today, double growth,
                                    double limit, double runway, dlab_scene *s)
{
    const dlab_place place = DLAB_PLACE("futures", DLAB_NOBODY);
    if (future >= FUTURES_SHOWN) return;
    const double monthly = 100 * expm1(growth * DLAB_CAPACITY_MONTH);
    bool crosses = runway > 0 && runway < c->runway_max;
    for (int step = 0; step <= SHOWN_STEPS; step++) {
        const double time = time_of_step(c, step), load = fmin(today * exp(growth * time), 1e300);
        if (crosses && runway <= time) {
            dlab_scene_put(s, dlab_ns(runway), place, (int64_t)future,
                           "future load=%.4g short=1 growth=%+.1f %%", limit, monthly);
            dlab_scene_event(s, dlab_ns(runway), DLAB_NOBODY, DLAB_NOBODY, "outgrows future=%d", (int)future);
            crosses = false;
        }
        dlab_scene_put(s, dlab_ns(time), place, (int64_t)future, "future load=%.4g short=%d growth=%+.1f %%",
                       load, load > limit, monthly);
    }
}

static void show_date(const dlab_capacity_plan *c, double time, const char *name, dlab_scene *s)
{
    if (time > 0 && time < c->runway_max)
        dlab_scene_event(s, dlab_ns(time), DLAB_NOBODY, DLAB_NOBODY, "%s", name);
}

static void show_forecasts(const dlab_capacity_plan *c, double time, dlab_scene *s)
{
    const double z = dlab_normal_quantile(c->plan_quantile);
    dlab_scene_value(s, dlab_ns(time), DLAB_NOBODY, "median", dlab_capacity_plan_load(c, time, 0));
    dlab_scene_value(s, dlab_ns(time), DLAB_NOBODY, "planned", dlab_capacity_plan_load(c, time, z));
}

void dlab_capacity_plan_show(const dlab_capacity_plan *c, int64_t servers, double limit, const metrics *m,
                             dlab_scene *s)
{
    const dlab_place fleet = DLAB_PLACE("fleet", DLAB_NOBODY);
    const long long left = dlab_capacity_plan_survivors(c, servers);
    const double crossings[] = { fmin(m->runway_early, m->runway_median),
                                 fmax(m->runway_early, m->runway_median) };
    dlab_scene_put(s, 0, fleet, 0, "usable at=0 upto=%.6g", limit);
    dlab_scene_put(s, 0, fleet, 1, "queueing at=%.6g upto=%lld", limit, left);
    if (left < servers)
        dlab_scene_put(s, 0, fleet, 2, "reserve at=%lld upto=%lld size=%lld", left, (long long)servers,
                       (long long)servers - left);
    dlab_scene_value(s, 0, DLAB_NOBODY, "servers", (double)servers);
    dlab_scene_value(s, 0, DLAB_NOBODY, "limit", limit);
    dlab_scene_value(s, 0, DLAB_NOBODY, "scale",
                     fmax((double)servers, 1.6 * fmax(limit, dlab_capacity_plan_load(c, 0, 0))));
    for (int step = 0; step <= SHOWN_STEPS; step++) {
        const double time = time_of_step(c, step);
        for (int k = 0; k < 2 && step > 0; k++)
            if (crossings[k] > time_of_step(c, step - 1) && crossings[k] < time)
                show_forecasts(c, crossings[k], s);
        show_forecasts(c, time, s);
    }
    show_date(c, m->order_within, "order", s);
    show_date(c, m->runway_early, "early", s);
    show_date(c, m->runway_median, "likely", s);
}
