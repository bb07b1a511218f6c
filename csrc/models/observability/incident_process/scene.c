/* See scene.h. */
#include "models/observability/incident_process/scene.h"

#include <stdio.h>

enum { SERVICE, BACKLOG, DONE };
enum { PHASES = 4, ITEM_BITS = 10 };

static const double LAST = 4e9; /* s; nothing later is recorded */

typedef struct cause_fields {
    char name[24], text[64];
} cause_fields;

/* The model's causes differ only in how often they strike. The most frequent ones get familiar names. */
static cause_fields fields_of(int64_t cause)
{
    static const char *const names[] = {
        "disk full",  "bad deploy", "overload",  "bad config", "DNS error",
        "slow query", "deadlock",   "power cut", "cable cut",  "clock drift"
    };
    cause_fields out;
    if ((size_t)cause < sizeof names / sizeof *names) snprintf(out.name, sizeof out.name, "%s", names[cause]);
    else snprintf(out.name, sizeof out.name, "cause %d", (int)cause);
    snprintf(out.text, sizeof out.text, "cause=%d name=%s", (int)cause, out.name);
    return out;
}

void dlab_incident_process_show_open(dlab_scene *s)
{
    dlab_scene_actor(s, SERVICE, DLAB_NOBODY, "service");
    dlab_scene_actor(s, BACKLOG, DLAB_NOBODY, "backlog");
    dlab_scene_actor(s, DONE, DLAB_NOBODY, "done");
    dlab_scene_link(s, 0, SERVICE, BACKLOG, "files");
    dlab_scene_link(s, 0, BACKLOG, DONE, "closes");
}

void dlab_incident_process_show_incident(dlab_scene *s, int64_t number, const dlab_incident_process_row *row,
                                         const double *parts, double duration)
{
    const dlab_place phases = DLAB_PLACE("phases", SERVICE), history = DLAB_PLACE("history", SERVICE);
    const cause_fields cause = fields_of(row->cause);
    const double last = fmin(duration, LAST);
    double time = row->start;
    if (time > last) return;
    dlab_scene_event(s, dlab_ns(time), DLAB_NOBODY, DLAB_NOBODY,
                     "strikes cause=%d number=%lld repeat=%d name=%s", (int)row->cause, (long long)number,
                     row->repeat, cause.name);
    dlab_scene_put(s, dlab_ns(time), history, number, "outage %s", cause.text);
    for (int i = 0; i < PHASES; i++) {
        dlab_scene_put(s, dlab_ns(time), phases, number, "incident phase=%d runbook=%d previous=%.4g %s", i,
                       row->runbook, i > 0 ? parts[i - 1] : 0, cause.text);
        time += parts[i];
        if (time > last) return;
    }
    dlab_scene_remove(s, dlab_ns(time), phases, number, DLAB_ITEM_LEFT);
    dlab_scene_remove(s, dlab_ns(time), history, number, DLAB_ITEM_LEFT);
}

void dlab_incident_process_show_prevented(dlab_scene *s, double now, int64_t cause, bool fixed)
{
    if (now < LAST)
        dlab_scene_event(s, dlab_ns(now), DLAB_NOBODY, DLAB_NOBODY, "prevented cause=%d fixed=%d name=%s",
                         (int)cause, fixed, fields_of(cause).name);
}

void dlab_incident_process_show_filed(dlab_scene *s, double now, int64_t number, int64_t cause, int64_t count)
{
    if (now >= LAST) return;
    const cause_fields fields = fields_of(cause);
    dlab_scene_put(s, dlab_ns(now), DLAB_PLACE("history", BACKLOG), number, "unfixed %s", fields.text);
    for (int64_t k = 0; k < count; k++)
        dlab_scene_put(s, dlab_ns(now), DLAB_PLACE("actions", BACKLOG), number << ITEM_BITS | k, "action %s",
                       fields.text);
}

void dlab_incident_process_show_closed(dlab_scene *s, double now, int64_t number, int64_t cause, int64_t left,
                                       double rate_left)
{
    if (now >= LAST) return;
    const cause_fields fields = fields_of(cause);
    const int64_t time = dlab_ns(now);
    dlab_scene_remove(s, time, DLAB_PLACE("actions", BACKLOG), number << ITEM_BITS | left, DLAB_ITEM_LEFT);
    if (left == 0) dlab_scene_remove(s, time, DLAB_PLACE("history", BACKLOG), number, DLAB_ITEM_LEFT);
    dlab_scene_put(s, time, DLAB_PLACE("causes", DONE), cause, "cause rarer=%.3f %s", 1 - rate_left,
                   fields.text);
    dlab_scene_event(s, time, DLAB_NOBODY, DLAB_NOBODY, "closed cause=%d left=%.3g rarer=%.3f name=%s",
                     (int)cause, rate_left, 1 - rate_left, fields.name);
}

void dlab_incident_process_show_counts(dlab_scene *s, double now, const dlab_incident_process_metrics *m)
{
    if (now < LAST)
        dlab_scene_state(s, dlab_ns(now), DLAB_NOBODY, "backlog=%lld outages=%lld fixes=%lld so_far=%lld",
                         (long long)m->actions_open, (long long)m->open_incidents,
                         (long long)m->actions_closed, (long long)(m->incidents_before + m->incidents_after));
    (void)dlab_scene_covers(s, dlab_ns(fmin(now, LAST)));
}
