/* An ambassador sends a share of the traffic to a new version, by user (sticky) or by request. After a fixed
 * time, a score test compares the error shares of the two arms and treats requests as independent.
 *
 * With probability `carryover`, a request depends on state that the previous request of its session wrote,
 * and fails as often as the version that served that one. A split by request therefore mixes the arms.
 * Sessions are drawn in bulk, one position at a time, so a test costs the same for any amount of traffic. */
#include "components/contrast/contrast.h"
#include "models/services/container_pod/container_pod.h"

enum { OLD, NEW, ARMS };

typedef struct test {
    dlab_ratio errors[ARMS];
    double crossed;
} test;

/* Add the requests and errors of some sessions to a test. Their errors are `proneness` times as likely as the
 * average. */
static void observe(const dlab_container_pod_params *p, bool sticky, int64_t sessions, double proneness,
                    dlab_rng *rng, test *t)
{
    const double chance[ARMS] = { p->error_probability, p->new_error_probability };
    int64_t count[ARMS][ARMS] = { { 0 } }; /* by the arms of the previous request and of this one */
    int64_t treated = dlab_rng_binomial(rng, sessions, p->split);
    count[NEW][NEW] = treated * (sticky ? p->session_requests : 1);
    count[OLD][OLD] = (sessions - treated) * (sticky ? p->session_requests : 1);
    for (int64_t i = 1; !sticky && i < p->session_requests; i++) {
        const int64_t stay = dlab_rng_binomial(rng, treated, p->split);
        const int64_t come = dlab_rng_binomial(rng, sessions - treated, p->split);
        count[NEW][NEW] += stay;
        count[NEW][OLD] += treated - stay;
        count[OLD][NEW] += come;
        count[OLD][OLD] += sessions - treated - come;
        treated = stay + come;
    }
    for (int before = OLD; before < ARMS; before++)
        for (int arm = OLD; arm < ARMS; arm++) {
            const double mixed = chance[arm] + p->carryover * (chance[before] - chance[arm]);
            const double fails = fmax(0, fmin(1, mixed * proneness));
            t->errors[arm].num += (double)dlab_rng_binomial(rng, count[before][arm], fails);
            t->errors[arm].den += (double)count[before][arm];
        }
    t->crossed += (double)(count[OLD][NEW] + count[NEW][OLD]);
}

int dlab_container_pod_split(const dlab_container_pod_params *p, dlab_container_pod_bugs bugs,
                             dlab_container_pod_metrics *m, dlab_ctx *ctx)
{
    const bool sticky = p->sticky && !bugs.hashes_request;
    const int64_t sessions = (int64_t)dlab_container_pod_sessions(p);
    dlab_rng rng;
    dlab_stream(ctx, &rng, dlab_purpose_of("services.pod.split"), 0);
    for (int64_t i = 0; i < p->trials && !dlab_step(ctx, sticky ? 2 : 2 + (uint64_t)p->session_requests);
         i++) {
        test t = { 0 };
        const int64_t affected = dlab_rng_binomial(&rng, sessions, p->affected_share);
        observe(p, sticky, affected, 1 / p->affected_share, &rng, &t);
        observe(p, sticky, sessions - affected, 0, &rng, &t);
        const dlab_contrast seen = dlab_contrast_shares(t.errors[OLD], t.errors[NEW], p->alpha);
        dlab_ratio_add(&m->significant, seen.p < p->alpha, 1);
        if (!isnan(seen.value)) dlab_ratio_add(&m->measured_effect, seen.value, 1);
        m->crossed_fraction.num += t.crossed;
        m->crossed_fraction.den += t.errors[OLD].den + t.errors[NEW].den;
    }
    return ctx->err.code;
}
