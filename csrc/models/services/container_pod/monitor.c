/* Throughput, use of the CPU and throttling of a chain of pods. */
#include "models/services/container_pod/internal.h"

void dlab_container_pod_measure_rates(const chain *c)
{
    dlab_container_pod_metrics *m = c->m;
    const double time = dlab_seconds(c->events.now), pod_time = time * (double)c->p->hops;
    m->throughput = (dlab_ratio){ m->success_ratio.num, time };

    /* Threads have yet to count the time since they last began to run, or were throttled. */
    double cpu[POD_WHOLE] = { c->cpu[POD_APP], c->cpu[POD_PROXY] }, stopped = c->stopped;
    for (const pod_state *at = c->pods; at < c->pods + c->p->hops; at++) {
        for (int i = 0; i < dlab_container_pod_containers(c->p); i++)
            for (const thread *t = at->containers[i].threads;
                 t < at->containers[i].threads + at->groups[i].threads; t++)
                if (t->request != NOBODY) cpu[i] += dlab_seconds(c->events.now - t->since);
        for (int i = 0; i < POD_GROUPS; i++)
            for (const thread *t = at->groups[i].first; t != NULL; t = t->next) {
                cpu[t->container] -= dlab_seconds(c->events.now - t->since);
                stopped += dlab_seconds(c->events.now - t->since);
            }
    }
    m->app_cpu_use = (dlab_ratio){ fmax(cpu[POD_APP], 0), pod_time };
    m->proxy_cpu_use = (dlab_ratio){ fmax(cpu[POD_PROXY], 0), pod_time };
    m->stopped_threads = (dlab_ratio){ stopped, pod_time };
}

void dlab_container_pod_measure(const chain *c)
{
    dlab_container_pod_metrics *m = c->m;
    dlab_ratio *throttled[] = { &m->throttled_fraction, &m->proxy_throttled_fraction,
                                &m->pod_throttled_fraction };
    m->proxy_share = (dlab_ratio){ c->cpu[POD_PROXY], c->cpu[POD_APP] + c->cpu[POD_PROXY] };
    for (const pod_state *at = c->pods; at < c->pods + c->p->hops; at++)
        for (int i = 0; i < POD_GROUPS; i++) {
            const dlab_cfs *g = &at->groups[i].cfs;
            throttled[i]->num += (double)g->throttled_periods;
            throttled[i]->den += (double)g->periods;
            m->burst_fraction.num += (double)g->bursts;
            m->burst_fraction.den += (double)g->periods;
        }
    c->ctx->fingerprint = c->events.fingerprint;
}
