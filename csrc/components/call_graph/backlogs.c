/* Finds the services and components whose backlog keeps growing under a steady, open load. */
#include "components/call_graph/composition.h"
#include "engine/frame/overload.h"

/* Crowds, profiles and interventions overload a system on purpose, and a closed load limits itself. */
static bool has_steady_open_load(const dlab_call_graph *what)
{
    const dlab_workload *load = what->workload;
    const bool is_open = load->load != DLAB_LOAD_CLOSED && load->load != DLAB_LOAD_PACED;
    return is_open && dlab_workload_is_steady(load) && what->options.crowd == 0 &&
           what->interventions.count == 0;
}

/* Whether nothing limits the time for which calls wait at a service. */
static bool waits_without_limit(const service *s)
{
    return s->is->queue == 0 && s->timeout == NEVER && s->deadline == NEVER &&
           s->has->shed.shed == DLAB_SHED_NONE && s->has->scaler.autoscaler == DLAB_SCALER_NONE;
}

/* The writes that the component in this row has yet to pass on. Those of a cache wait for a timer. */
static int64_t count_pending_writes(const graph *g, size_t row)
{
    for (int k = 0; g->system != NULL && k < g->system->count; k++) {
        const component *c = &g->system->components[k];
        if (c->row == row && c->server.backlog != NULL && c->port.demand.read_rate == 0)
            return c->server.backlog(c->server.self);
    }
    return 0;
}

/* Sample the queue of each replica, and return the highest utilisation. One slow or hot replica can grow by
 * less than the noise of the whole service. */
static double sample_replicas(const graph *g, service *s)
{
    if (s->capacity < 2 || !waits_without_limit(s)) return 0;
    /* Work that varies more than an exponential time adds noise, as if jobs came in batches. */
    const double scv = dlab_scv_within_run(&s->is->service, g->ctx->pool, (double)g->what.requests);
    const double batch = fmax(1, (1 + scv) / 2);
    double highest = 0;
    for (replica *r = s->replicas; r < s->replicas + s->capacity; r++) {
        dlab_backlog_sample_among(&r->backlog_trend, (double)r->enqueued / batch, (double)r->waiting / batch,
                                  s->capacity);
        highest = fmax(highest, dlab_backlog_utilisation(&r->backlog_trend));
    }
    return highest;
}

static void sample_backlog(graph *g, size_t row)
{
    service *s = &g->services[row];
    /* Under contention, a backlog builds up among the workers before anything waits in the queue. */
    const int64_t delayed = s->waiting.value + (s->replicas->contention != NULL ? s->busy.value : 0);
    const int64_t backlog = (waits_without_limit(s) ? delayed : 0) + count_pending_writes(g, row);
    /* Requests that wait for a client of a pool count at the first service. */
    if (row == 0 && g->pool != NULL)
        dlab_backlog_sample(&s->backlog_trend, (double)g->started, (double)(backlog + g->pool->waiting));
    else dlab_backlog_sample(&s->backlog_trend, (double)s->sent, (double)backlog);
    const double utilisation = fmax(dlab_backlog_utilisation(&s->backlog_trend), sample_replicas(g, s));

    const char *name = g->what.services[row].name.text;
    const dlab_queue_load load = { .subject = *name != '\0' ? name : "arrival_rate",
                                   .utilisation = utilisation };
    dlab_account_for_load(g->ctx, &load,
                          "%s%swork arrives faster than it is done: the backlog grows throughout the run, so "
                          "results depend on the length of the run",
                          name, *name != '\0' ? ": " : "");
}

__attribute__((noinline, cold)) void dlab_call_graph_sample_backlogs(graph *g)
{
    const dlab_call_graph *what = &g->what;
    if (what->load_is_judged || what->requests < DLAB_INSPECTED_JOBS || !has_steady_open_load(what)) return;
    if (g->next_backlog_sample >= what->skip)
        for (size_t row = 0; row < what->count; row++) sample_backlog(g, row);
    const int64_t span = what->requests - 1 - what->skip;
    g->next_backlog_sample = what->skip + span * g->services->backlog_trend.samples / DLAB_BACKLOG_PARTS;
}
