/* See scene.h. */
#include "models/observability/incident_process/scene.h"

#include <stdio.h>

enum { CAUSES_SHOWN = 10, PHASES = 4, ITEM_BITS = 10 };

static const double LAST = 4e9; /* s; nothing later is recorded */

#define ACTIONS DLAB_PLACE("actions", DLAB_NOBODY)

void dlab_incident_process_show_cause(dlab_scene *s, double now, int64_t cause, double share, double left)
{
    if (cause < CAUSES_SHOWN && now < LAST)
        dlab_scene_put(s, dlab_ns(now), DLAB_PLACE("causes", DLAB_NOBODY), cause, "cause value=%.4g fixed=%d",
                       share * left, left < 1);
}

void dlab_incident_process_show_incident(dlab_scene *s, int64_t number, const dlab_incident_process_row *row,
                                         const double *parts, double duration)
{
    static const char *const phases[PHASES] = { "unnoticed", "waiting", "diagnosing", "mitigating" };
    static const char *const names[PHASES] = { "detect", "acknowledge", "diagnose", "mitigate" };
    const double last = fmin(duration, LAST);
    char past[128] = "";
    double time = row->start;
    if (time <= last)
        dlab_scene_event(s, dlab_ns(time), DLAB_NOBODY, DLAB_NOBODY,
                         "strikes cause=%lld number=%lld repeat=%d", (long long)row->cause, (long long)number,
                         row->repeat);
    for (int i = 0, used = 0; i <= PHASES && time <= last; i++) {
        if (i > 0)
            used += snprintf(past + used, sizeof past - (size_t)used, " %s=%.4g", names[i - 1], parts[i - 1]);
        dlab_scene_put(s, dlab_ns(time), DLAB_PLACE("incidents", DLAB_NOBODY), number,
                       "incident phase=%d cause=%lld repeat=%d runbook=%d length=%.4g%s", i,
                       (long long)row->cause, row->repeat, row->runbook, time - row->start, past);
        if (i == PHASES) break;
        dlab_scene_stay(s, dlab_ns(time), dlab_ns(fmin(time + parts[i], last)),
                        DLAB_PLACE("phases", DLAB_NOBODY), number, "%s cause=%lld", phases[i],
                        (long long)row->cause);
        time += parts[i];
    }
}

void dlab_incident_process_show_prevented(dlab_scene *s, double now, int64_t cause, bool fixed)
{
    if (now < LAST)
        dlab_scene_event(s, dlab_ns(now), DLAB_NOBODY, DLAB_NOBODY, "prevented cause=%lld fixed=%d",
                         (long long)cause, fixed);
}

void dlab_incident_process_show_filed(dlab_scene *s, double now, int64_t number, int64_t cause, int64_t count)
{
    for (int64_t k = 0; k < count && now < LAST; k++)
        dlab_scene_put(s, dlab_ns(now), ACTIONS, number << ITEM_BITS | k, "action cause=%lld",
                       (long long)cause);
}

void dlab_incident_process_show_closed(dlab_scene *s, double now, int64_t number, int64_t cause, int64_t left,
                                       double rate_left)
{
    if (now >= LAST) return;
    dlab_scene_remove(s, dlab_ns(now), ACTIONS, number << ITEM_BITS | left, DLAB_ITEM_LEFT);
    dlab_scene_event(s, dlab_ns(now), DLAB_NOBODY, DLAB_NOBODY, "closed cause=%lld left=%.3g",
                     (long long)cause, rate_left);
}

void dlab_incident_process_show_counts(dlab_scene *s, double now, const dlab_incident_process_metrics *m)
{
    if (now < LAST)
        dlab_scene_state(s, dlab_ns(now), DLAB_NOBODY, "backlog=%lld so_far=%lld", (long long)m->actions_open,
                         (long long)(m->incidents_before + m->incidents_after));
    (void)dlab_scene_covers(s, dlab_ns(fmin(now, LAST)));
}
