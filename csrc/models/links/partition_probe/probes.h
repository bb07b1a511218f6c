/* Probes of one direction of a link, one each interval. After some consecutive losses the direction is
 * reported as cut. */
#ifndef DISTLAB_LINKS_PARTITION_PROBE_PROBES_H
#define DISTLAB_LINKS_PARTITION_PROBE_PROBES_H
#include <distlab/vocabulary.h>

/* Parameters, for a model to splice. */
typedef struct dlab_probe_params {
    double probe_interval, probe_loss;
    int64_t probe_size, probes_per_verdict;
    double timeout;
} dlab_probe_params;
extern const dlab_field dlab_probe_fields[];

typedef struct dlab_probes {
    dlab_probe_params p;
    double duration; /* s; the cut comes at 0, the last probe that counts at `duration` */
    double period;   /* s; of a link that flaps: down in the first half; 0: down for good */
} dlab_probes;

/* Is a cut link down at this time since it began to flap? */
bool dlab_probes_down(const dlab_probes *probes, double since);

/* Probe from before the cut to the end: true when the last probes were all lost. `blocked`: probes do not
 * pass while the link is down, `shift` into its period at time 0. *first becomes the time of the first
 * verdict "cut", NaN if there was none; one from before the cut counts as 0. */
bool dlab_probes_watch(const dlab_probes *probes, bool blocked, double shift, dlab_rng *rng, double *first);

/* Mean time from a permanent cut to the verdict, if the run is long enough to reach it. */
double dlab_probes_wait(const dlab_probes *probes);

#endif
