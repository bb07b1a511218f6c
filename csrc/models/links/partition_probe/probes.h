/* Probes of one direction of a link, one each interval. After some consecutive losses the direction is
 * reported as cut. */
#ifndef DISTLAB_LINKS_PARTITION_PROBE_PROBES_H
#define DISTLAB_LINKS_PARTITION_PROBE_PROBES_H
#include <distlab/vocabulary.h>

/* Parameters, which a model includes with DLAB_GROUP. */
typedef struct dlab_probe_params {
    double probe_interval, probe_loss;
    int64_t probe_size, probes_per_verdict;
    double timeout;
} dlab_probe_params;
extern const dlab_field dlab_probe_fields[];

typedef struct dlab_probes {
    dlab_probe_params p;
    double duration; /* s; the cut comes at 0, the last probe that counts at `duration` */
    double period;   /* s; a flapping link is down in the first half of each; 0: always down */
    /* Optional: called with the verdict so far before a probe is sent. It returns whether a fault loses
     * it. */
    bool (*before_probe)(void *self, double at, bool reported_cut);
    /* Optional, with before_probe: called with the number of losses in a row that this probe leaves. */
    void (*after_probe)(void *self, double at, int64_t lost);
    void *self;
} dlab_probes;

/* Is a cut link down, this long after it began to flap? */
bool dlab_probes_down(const dlab_probes *probes, double since);

/* Probe one direction from before the cut to the end, and return whether the final verdict is "cut". If
 * `blocked`, probes are lost while the link is down; at time 0 it is `shift` into its period. *first is set
 * to the time of the first verdict "cut": NaN if there was none, and 0 if it came before the cut. */
bool dlab_probes_run(const dlab_probes *probes, bool blocked, double shift, dlab_rng *rng, double *first);

/* Mean time from a permanent cut to the verdict, if the run is long enough to reach it. */
double dlab_probes_wait(const dlab_probes *probes);

#endif
