/* See scene.h. */
#include "models/observability/alert_policy/scene.h"

enum {
    ON_CALL = 2 * DLAB_FEED_SERVICES_MAX,
    FIRST_ALERT = DLAB_FEED_SERVICES_MAX
}; /* actors after the services */

void dlab_alert_policy_show_open(const dlab_alert_policy *setup, const dlab_feed *f)
{
    dlab_scene *s = f->ctx->scene;
    const dlab_alert_rule *rule = setup->rule;
    const double limit = rule->policy == DLAB_ALERT_BURN_RATE  ? rule->fast_burn
                         : rule->policy == DLAB_ALERT_CUSUM    ? rule->cusum_limit
                         : rule->policy == DLAB_ALERT_QUANTILE ? INFINITY
                                                               : rule->threshold;
    for (uint32_t i = 0; i < f->shape.services; i++) dlab_scene_actor(s, i, DLAB_NOBODY, "service");
    for (uint32_t i = 0; i < (setup->total ? 1 : f->shape.services); i++)
        dlab_scene_actor(s, FIRST_ALERT + i, DLAB_NOBODY, "alert");
    dlab_scene_actor(s, ON_CALL, DLAB_NOBODY, "person");
    dlab_scene_state(s, 0, DLAB_NOBODY, "shares=%d several=%d", f->shape.shares,
                     !setup->total && f->shape.services > 1);
    if (isfinite(limit)) dlab_scene_value(s, 0, DLAB_NOBODY, "limit", limit);
}

void dlab_alert_policy_show_episode(const dlab_feed *f, const dlab_episode *e)
{
    const int64_t last = f->shape.checks * f->interval_ns;
    for (int64_t i = e->first; i <= e->last && i < DLAB_SCENE_ROLE_MAX; i++)
        dlab_scene_stay(f->ctx->scene, e->begin, e->end < last ? e->end : last, DLAB_PLACE("truth", i),
                        e->blip, "%s severity=%.3g rated=%d over=%d", e->blip ? "blip" : "incident",
                        fmin(1, e->severity), f->shape.rows == NULL && f->p->signal != DLAB_FEED_GAUGE,
                        e->end <= last);
}

void dlab_alert_policy_show_alert(const dlab_pager *p, int64_t now, int64_t i, const dlab_alert *a,
                                  bool incident)
{
    dlab_scene *s = p->ctx->scene;
    const dlab_place place = DLAB_PLACE("alerts", FIRST_ALERT + i);
    if (i >= DLAB_SCENE_ROLE_MAX) return;
    if (a->firing) dlab_scene_put(s, now, place, 0, "firing justified=%d", p->notices[i].justified);
    else if (a->positive) dlab_scene_put(s, now, place, 0, "pending");
    else if (a->ticket) dlab_scene_put(s, now, place, 0, "ticket");
    else dlab_scene_remove(s, now, place, 0, DLAB_ITEM_LEFT);
    dlab_scene_state(s, now, place.owner, "fires=%d during=%d", a->firing, incident);
}

void dlab_alert_policy_show_check(const dlab_feed *f, double reading, double statistic)
{
    dlab_scene_sample(f->ctx->scene, f->now, DLAB_NOBODY, "reading", reading);
    dlab_scene_sample(f->ctx->scene, f->now, DLAB_NOBODY, "statistic", statistic);
}

void dlab_alert_policy_show_page(const dlab_pager *p, int64_t at, const dlab_page_row *row)
{
    dlab_scene_event(p->ctx->scene, at, ON_CALL, DLAB_NOBODY, "page justified=%d answered=%d alerts=%lld",
                     row->justified, row->answered, (long long)row->alerts);
}

void dlab_alert_policy_show_outcome(const dlab_feed *f, const dlab_episode *e, bool masked)
{
    const int64_t time = e->paged_at > 0 ? e->paged_at : f->now;
    dlab_scene_event(f->ctx->scene, time, (uint32_t)e->first, DLAB_NOBODY, "%s delay=%.9g",
                     masked            ? "masked"
                     : e->paged_at > 0 ? "reported"
                                       : "missed",
                     dlab_seconds(time - e->begin));
}
