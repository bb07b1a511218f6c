/* What a scene shows of the first cut: which directions work, the probes, and the verdicts. Each is kept
 * where the probes arrive, under the number of their sender. */
#include <inttypes.h>

#include "models/links/partition_probe/internal.h"

/* A place of nobody with an item for each direction, so that a chart can count them. */
static void count_direction(const shown_direction *d, int64_t time, const char *name, bool counts)
{
    const int64_t key = d->from * DLAB_CUT_NODES_MAX + d->to;
    if (counts) dlab_scene_put(d->scene, time, DLAB_PLACE(name, DLAB_NOBODY), key, "direction");
    else dlab_scene_remove(d->scene, time, DLAB_PLACE(name, DLAB_NOBODY), key, DLAB_ITEM_LEFT);
}

void dlab_partition_show_truth(const shown_direction *d, bool monitored)
{
    const double half = d->stops ? d->probes->period / 2 : 0;
    const int64_t end = dlab_ns(d->probes->duration);
    int64_t halves = half > 0 && d->shift >= half; /* a flapping link is down in the even ones */
    bool opened = false;
    dlab_scene_put(d->scene, 0, DLAB_PLACE("verdicts", d->to), d->from, "%s", monitored ? "up" : "unseen");
    dlab_cursor_rewind(d->faults);
    for (int64_t now = 0; now <= end;) {
        const bool covered = dlab_scene_covers(d->scene, now);
        if (opened && !covered) break;
        opened = covered;
        dlab_cursor_seek(d->faults, now);
        const bool cut = d->stops && halves % 2 == 0, down = cut || is_severed(d->faults, d->from, d->to);
        dlab_scene_put(d->scene, now, DLAB_PLACE("truth", d->to), d->from, "%s", down ? "down" : "works");
        dlab_scene_link(d->scene, now, d->from, d->to, "%s", cut ? "severed" : "works");
        count_direction(d, now, "down", down);
        const int64_t flaps = half > 0 ? dlab_ns((double)(halves + 1) * half - d->shift) : INT64_MAX;
        halves += flaps <= d->faults->due;
        now = flaps < d->faults->due ? flaps : d->faults->due;
    }
    (void)dlab_scene_covers(d->scene, end + dlab_ns(d->probes->p.timeout));
}

/* A loss is known after the timeout, and probes count in the order in which they were sent. */
void dlab_partition_show_probe(shown_direction *d, double at, int64_t lost)
{
    const dlab_place verdicts = DLAB_PLACE("verdicts", d->to);
    const bool cut = lost >= d->probes->p.probes_per_verdict;
    if (at >= 0) {
        const int64_t sent = dlab_ns(at), known = lost > 0 ? sent + dlab_ns(d->probes->p.timeout) : sent;
        const bool down =
            (d->stops && dlab_probes_down(d->probes, at + d->shift)) || is_severed(d->faults, d->from, d->to);
        if (known > d->known) d->known = known;
        if (!dlab_cursor_stops(d->faults, d->from))
            dlab_scene_message(d->scene,
                               (dlab_hop){ d->from, d->to, sent, sent, lost > 0 ? DLAB_LOST : DLAB_ARRIVED },
                               "probe down=%d", down);
        if (cut != d->reported_cut)
            dlab_scene_event(d->scene, d->known, d->to, d->from, "%s down=%d losses=%" PRId64,
                             cut ? "reports" : "withdraws", down, lost);
    }
    d->reported_cut = cut;
    if (lost > 0 && !cut)
        dlab_scene_put(d->scene, d->known, verdicts, d->from, "missing losses=%" PRId64, lost);
    else dlab_scene_put(d->scene, d->known, verdicts, d->from, "%s", cut ? "cut" : "up");
    count_direction(d, d->known, "reported", cut);
}

void dlab_partition_show_assumed(dlab_scene *s, const params *p, uint32_t from, uint32_t to)
{
    const shown_direction d = { .scene = s, .from = from, .to = to };
    const int64_t end = dlab_ns(p->duration) + dlab_ns(p->probe.timeout);
    dlab_scene_put(s, end, DLAB_PLACE("verdicts", to), from, "cut");
    count_direction(&d, end, "reported", true);
}
