/* What a scene shows of alerts: incidents and blips, the state of each alert, and the pages. Times count from
 * the beginning of the metric. */
#ifndef DISTLAB_OBSERVABILITY_ALERT_POLICY_SCENE_H
#define DISTLAB_OBSERVABILITY_ALERT_POLICY_SCENE_H
#include "engine/scene/scene.h"
#include "models/observability/alert_policy/score.h"

void dlab_alert_policy_show_open(const dlab_alert_policy *setup, const dlab_feed *f);
void dlab_alert_policy_show_episode(const dlab_feed *f, const dlab_episode *e);

/* Alert number i after a check. */
void dlab_alert_policy_show_alert(const dlab_pager *p, int64_t now, int64_t i, const dlab_alert *a,
                                  bool incident);

/* The worst reading and statistic of all alerts at a check; NaN if there is none. */
void dlab_alert_policy_show_check(const dlab_feed *f, double reading, double statistic);

void dlab_alert_policy_show_page(const dlab_pager *p, int64_t at, const dlab_page_row *row);

/* An incident is reported by its first page, or given up as missed. It is `masked` if its alert is still
 * firing and has paged before the incident's first check. */
void dlab_alert_policy_show_outcome(const dlab_feed *f, const dlab_episode *e, bool masked);

#endif
