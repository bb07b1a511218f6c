/* What a scene shows of incidents: their phases, their action items, and the rate left to each cause.
 * Incidents are numbered from 1, and times are in seconds. */
#ifndef DISTLAB_OBSERVABILITY_INCIDENT_PROCESS_SCENE_H
#define DISTLAB_OBSERVABILITY_INCIDENT_PROCESS_SCENE_H
#include "engine/scene/scene.h"
#include "models/observability/incident_process/incident_process.h"

/* Declare the service and the two lists of fixes. */
void dlab_incident_process_show_open(dlab_scene *s);

/* An incident that begins, with the lengths of its four phases. */
void dlab_incident_process_show_incident(dlab_scene *s, int64_t number, const dlab_incident_process_row *row,
                                         const double *parts, double duration);
void dlab_incident_process_show_prevented(dlab_scene *s, double now, int64_t cause, bool fixed);

/* The action items of an incident are filed; later one is closed, and `left` of them remain. */
void dlab_incident_process_show_filed(dlab_scene *s, double now, int64_t number, int64_t cause,
                                      int64_t count);
void dlab_incident_process_show_closed(dlab_scene *s, double now, int64_t number, int64_t cause, int64_t left,
                                       double rate_left);

void dlab_incident_process_show_counts(dlab_scene *s, double now, const dlab_incident_process_metrics *m);

#endif
