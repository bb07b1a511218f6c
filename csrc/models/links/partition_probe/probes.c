/* See probes.h. Probes that are lost by chance just before a cut count towards its verdict.
 *
 * With loss p, k probes in a row are lost on a working link with probability p^k. Exactly j < k losses
 * precede the cut with probability p^j (1 - p), and then k - j more are needed. */
#include "models/links/partition_probe/probes.h"

#include <math.h>

enum { VERDICT_MAX = 64 };

const dlab_field dlab_probe_fields[] = {
    DLAB_FIELD(dlab_probe_params, probe_interval, .is_assumption = true, .unit = "s", .dflt = 1, .min = 1e-3,
               .max = 1e6, .low = 0.1, .high = 30, .log_scale = true,
               .doc = "Time between probes of one direction of a link."),
    DLAB_FIELD(dlab_probe_params, probe_loss, .is_assumption = true, DLAB_SHARE, .high = 0.3,
               .doc = "Probability that a probe is lost on a working link."),
    DLAB_FIELD(dlab_probe_params, probe_size, .unit = "byte", .dflt = 64, .min = 1, .max = 1e9, .low = 64,
               .high = 9000, .when = "kind = mtu", .doc = "Size of a probe."),
    DLAB_FIELD(dlab_probe_params, probes_per_verdict, .dflt = 3, .min = 1, .max = VERDICT_MAX, .low = 1,
               .high = 6, .label = "Lost probes to declare a cut",
               .doc = "Number of consecutive lost probes that make the verdict \"cut\"."),
    DLAB_FIELD(dlab_probe_params, timeout, DLAB_TIMER, .dflt = 0.5, .low = 0.01, .high = 5,
               .label = "Probe timeout",
               .doc = "Time after which a probe that has not arrived counts as lost."),
    DLAB_END,
};

bool dlab_probes_down(const dlab_probes *probes, double since)
{
    return probes->period == 0 || fmod(since, probes->period) < probes->period / 2;
}

bool dlab_probes_run(const dlab_probes *probes, bool blocked, double shift, dlab_rng *rng, double *first)
{
    const double phase = dlab_rng_unit(rng);
    const int64_t last = (int64_t)floor(probes->duration / probes->p.probe_interval - phase);
    int64_t lost = 0;
    *first = NAN;
    for (int64_t i = -probes->p.probes_per_verdict; i <= last; i++) {
        const double at = (phase + (double)i) * probes->p.probe_interval;
        bool chance = dlab_rng_unit(rng) < probes->p.probe_loss;
        if (probes->before_probe != NULL && i >= 0)
            chance |= probes->before_probe(probes->self, at, lost >= probes->p.probes_per_verdict);
        lost = chance || (i >= 0 && blocked && dlab_probes_down(probes, at + shift)) ? lost + 1 : 0;
        if (probes->before_probe != NULL && probes->after_probe != NULL)
            probes->after_probe(probes->self, at, lost);
        if (lost >= probes->p.probes_per_verdict && isnan(*first))
            *first = i < 0 ? 0 : at + probes->p.timeout;
    }
    return lost >= probes->p.probes_per_verdict;
}

double dlab_probes_wait(const dlab_probes *probes)
{
    double mean = 0;
    for (int64_t j = 0; j < probes->p.probes_per_verdict; j++)
        mean += pow(probes->p.probe_loss, (double)j) * (1 - probes->p.probe_loss) *
                (((double)(probes->p.probes_per_verdict - j) - 0.5) * probes->p.probe_interval +
                 probes->p.timeout);
    return mean;
}
