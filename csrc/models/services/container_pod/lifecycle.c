/* The pods over days. A running container crashes at a constant rate, and one of the two may leak memory
 * until the OOM killer ends it. After the back-off it starts again, alone or with the whole pod. A pod is
 * ready while all its containers are, and the chain is available while all its pods are ready. */
#include "models/services/container_pod/container_pod.h"

typedef struct container_state {
    bool up;
    double since; /* when it became ready, or will */
    double crash; /* when it will crash */
    double backoff;
    dlab_rng rng;
} container_state;

typedef struct pod {
    container_state containers[POD_WHOLE];
    double next; /* the time of its next change; the two members below describe it */
    int container;
    bool out_of_memory;
} pod;

static void consider(pod *at, double time, int container, bool out_of_memory)
{
    if (time >= at->next) return;
    at->next = time;
    at->container = container;
    at->out_of_memory = out_of_memory;
}

/* Find the next change of a pod: a start, a crash or an OOM kill. */
static void plan(const dlab_container_pod_params *p, pod *at, double now)
{
    const int leaker = p->leaking, other = 1 - leaker;
    at->next = INFINITY;
    for (int i = 0; i < dlab_container_pod_containers(p); i++) {
        const container_state *k = &at->containers[i];
        consider(at, k->up ? k->crash : k->since, i, false);
    }
    if (p->leak_rate == 0 || !at->containers[leaker].up) return;
    const double since = at->containers[leaker].since, base = dlab_container_pod_base(p, leaker);
    const double beside = at->containers[other].up ? dlab_container_pod_base(p, other) : 0;
    const double pod_full = fmax(now, since + (p->pod_memory_limit - beside - base) / p->leak_rate);
    consider(at, since + (dlab_container_pod_bytes(p, leaker) - base) / p->leak_rate, leaker, true);
    /* At the limit of the pod, the kernel kills the larger container, whichever leaks. */
    consider(at, pod_full, base + p->leak_rate * (pod_full - since) >= beside ? leaker : other, true);
}

static void start(const dlab_container_pod_params *p, dlab_container_pod_bugs bugs, pod *at, int which)
{
    container_state *k = &at->containers[which];
    const bool crashes = isfinite(p->container_mttf) && !(bugs.one_crash_clock && which == POD_PROXY);
    k->up = true;
    k->crash = crashes ? k->since + p->container_mttf * dlab_rng_exponential(&k->rng) : INFINITY;
}

/* Stop the container that has crashed or was killed, or its whole pod. Returns the back-off. */
static double fail(const dlab_container_pod_params *p, pod *at, double now)
{
    const container_state *victim = &at->containers[at->container];
    const double backoff = dlab_container_pod_backoff(p, victim->backoff, now - victim->since);
    for (int i = 0; i < dlab_container_pod_containers(p); i++) {
        if (i != at->container && p->restart_scope != POD_RESTART_POD) continue;
        at->containers[i].up = false;
        at->containers[i].backoff = backoff;
        at->containers[i].since = now + backoff + dlab_container_pod_startup(p);
    }
    return backoff;
}

static bool ready(const dlab_container_pod_params *p, const pod *at)
{
    return at->containers[POD_APP].up && (p->pattern == POD_LIBRARY || at->containers[POD_PROXY].up);
}

int dlab_container_pod_lifecycle(const dlab_container_pod_params *p, dlab_container_pod_bugs bugs,
                                 dlab_container_pod_metrics *m, dlab_ctx *ctx)
{
    pod *pods = dlab_alloc(ctx, (size_t)p->hops, sizeof(pod));
    if (pods == NULL) return ctx->err.code;
    for (int64_t hop = 0; hop < p->hops; hop++) {
        for (int i = 0; i < dlab_container_pod_containers(p); i++) {
            dlab_stream(ctx, &pods[hop].containers[i].rng, dlab_purpose_of("services.pod.crashes"),
                        (uint64_t)(POD_WHOLE * hop + i));
            start(p, bugs, &pods[hop], i);
        }
        plan(p, &pods[hop], 0);
    }
    int64_t down = 0;
    for (double now = 0; !dlab_step(ctx, 1);) {
        pod *at = pods;
        for (pod *other = pods + 1; other < pods + p->hops; other++)
            if (other->next < at->next) at = other;
        const double until = fmin(at->next, p->lifetime);
        dlab_ratio_add(&m->availability, down == 0, until - now);
        dlab_ratio_add(&m->pod_availability, 1 - (double)down / (double)p->hops, until - now);
        if (at->next >= p->lifetime) break;
        now = until;
        down += ready(p, at);
        if (at->containers[at->container].up) {
            const dlab_container_pod_restart_row row = { now, at - pods, at->container, at->out_of_memory,
                                                         fail(p, at, now) };
            m->restarts++;
            m->oom_kills += at->out_of_memory;
            if (dlab_emit(ctx, POD_FAILURES, &row)) break;
        } else {
            start(p, bugs, at, at->container);
        }
        down -= ready(p, at);
        plan(p, at, now);
    }
    return ctx->err.code;
}
