/* What a scene shows of a law: the time that a job takes, in its parts, on 1, 2, 4, ... machines up to
 * `nodes`. One machine needs the time 1. The law has no clock, so the scene takes one step each second. */
#include <math.h>

#include "models/queueing/scalability_law/internal.h"

static void show_step(const params *p, int step, int64_t nodes, dlab_scene *s)
{
    const dlab_place place = DLAB_PLACE("job", DLAB_NOBODY);
    const int64_t now = dlab_ns(step);
    const double n = (double)nodes, speedup = dlab_scalability_law_speedup(p, n);
    const double share = p->law == USL ? p->contention : p->serial;
    const double serial = p->law == AMDAHL && p->bug == BUG_SERIAL_PART_SHARED ? share / n : share;
    const double work = p->law == GUSTAFSON ? 1 : serial + (1 - share) / n;
    const double total = p->law == USL && p->coherency > 0 ? 1 / speedup : work;
    const double edges[] = { 0, serial, work, total };
    static const char *const parts[] = { "serial", "parallel", "coherency" };
    for (int k = 0; k < 3; k++)
        if (edges[k + 1] > edges[k] + 1e-12)
            dlab_scene_put(s, now, place, 3 * step + k, "%s nodes=%lld at=%.6g upto=%.6g", parts[k],
                           (long long)nodes, edges[k], edges[k + 1]);
    const double before = dlab_scalability_law_speedup(p, step ? ldexp(1, step - 1) : 1);
    dlab_scene_value(s, now, DLAB_NOBODY, "machines", n);
    dlab_scene_value(s, now, DLAB_NOBODY, "speedup", speedup);
    dlab_scene_event(s, now, DLAB_NOBODY, DLAB_NOBODY, "runs nodes=%lld total=%.4g falls=%d",
                     (long long)nodes, total, speedup < before * (1 - 1e-9));
}

void dlab_scalability_law_show(const params *p, dlab_scene *s)
{
    const double first = dlab_scalability_law_speedup(p, 1);
    const double last = dlab_scalability_law_speedup(p, (double)p->nodes);
    dlab_scene_value(s, 0, DLAB_NOBODY, "scale", 1 / fmin(first, last));
    int step = 0;
    for (int64_t nodes = 1; nodes < p->nodes; nodes *= 2) show_step(p, step++, nodes, s);
    show_step(p, step, p->nodes, s);
    if (step == 0)
        dlab_scene_value(s, dlab_ns(1), DLAB_NOBODY, "speedup", first); /* a scene needs a length */
}
