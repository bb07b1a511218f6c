/* Faults of services and replicas. All of them affect the calls that come to a node, not those that it makes.
 *
 *   crash: its jobs are lost and their callers get an error; its connections break, and it rejects calls
 *     until the fault ends.
 *   pause: its work stops, while its queue still takes calls and its calls in progress are still retried.
 *   slow: work that begins takes `amount` times as long.
 *   gray: a share `amount` of its calls end in errors, while shallow probes pass.
 *   degrade, isolate, slow_link: a share `amount` of its messages is lost, all are, or they take longer. */
#include "components/call_graph/composition.h"
#include "engine/containers/bisect.h"

enum {
    LINK_FAULTS = 1u << DLAB_FAULT_DEGRADE | 1u << DLAB_FAULT_ISOLATE | 1u << DLAB_FAULT_SLOW_LINK,
    NODE_FAULTS =
        1u << DLAB_FAULT_CRASH | 1u << DLAB_FAULT_PAUSE | 1u << DLAB_FAULT_SLOW | 1u << DLAB_FAULT_GRAY
};

/* The combined effect of all active faults of a node. It is computed from the plan at every change, because
 * error and loss rates combine too, which dlab_node_faults does not cover. */
typedef struct fault_effect {
    double slow, slow_link, errors, loss;
    bool crashed, paused;
} fault_effect;

static const fault_effect no_effect = { .slow = 1, .slow_link = 1 };

/* The replicas first .. end - 1 of a service. */
typedef struct victims {
    service *service;
    int32_t first, end;
} victims;

/* The probability that at least one of two independent events occurs. */
static double either(double p, double q) { return p + (1 - p) * q; }

static fault_effect fault_effect_of(const dlab_faults *faults, uint32_t node)
{
    fault_effect d = no_effect;
    for (const dlab_fault *f = faults->processes; f < faults->processes + faults->count; f++) {
        if (!f->active || f->blow.victim != node) continue;
        const double amount = faults->rows[f->row].amount;
        switch (f->blow.kind) {
        case DLAB_FAULT_CRASH: d.crashed = true; break;
        case DLAB_FAULT_PAUSE: d.paused = true; break;
        case DLAB_FAULT_SLOW: d.slow *= amount; break;
        case DLAB_FAULT_SLOW_LINK: d.slow_link *= amount; break;
        case DLAB_FAULT_GRAY: d.errors = either(d.errors, amount); break;
        case DLAB_FAULT_DEGRADE: d.loss = either(d.loss, amount); break;
        default: d.loss = 1;
        }
    }
    return d;
}

static void apply(victims v, fault_effect d)
{
    const dlab_service_options *o = v.service->has;
    for (int32_t k = v.first; k < v.end; k++) {
        replica *r = &v.service->replicas[k];
        r->slow = d.slow * (k < o->slow_replicas ? o->slow_factor : 1);
        r->errors = either(either(d.errors, o->error_probability),
                           k < o->failing_replicas ? o->failing_probability : 0);
        r->loss = either(d.loss, o->loss);
        r->slow_link = d.slow_link;
        r->crashed = d.crashed;
        r->paused = d.paused;
    }
}

/* Every job at a blocking service waits or has a worker, so an idle one needs no search for its jobs. */
static bool may_have_jobs(const service *s) { return !s->blocking || s->busy.value + s->waiting.value > 0; }

static int for_each_job(graph *g, victims v, int (*act)(graph *, job *))
{
    for (job_block *b = g->blocks; b != NULL; b = b->earlier) {
        if (dlab_step(g->ctx, 1)) return error_of(g);
        for (int i = BLOCK - 1; i >= 0; i--) {
            job *j = dlab_spaced_at(b->jobs, i);
            if (j->is.state < JOB_WAITING || j->service != v.service) continue;
            if (j->replica->number >= v.first && j->replica->number < v.end && act(g, j)) return error_of(g);
        }
    }
    return DLAB_OK;
}

static int lose(graph *g, job *j)
{
    stop_timer(g, &j->event);
    j->is.has_worker = false;
    dlab_call_graph_note_crashed(g, j);
    return dlab_call_graph_withdraw(g, j) ? error_of(g) : dlab_call_graph_reply(g, j, DLAB_CALL_ERROR);
}

static int crash(graph *g, victims v)
{
    const bool loses_jobs = may_have_jobs(v.service);
    for (replica *r = v.service->replicas + v.first; r < v.service->replicas + v.end; r++) {
        dlab_call_graph_occupy(g, v.service, r, -r->busy, -r->waiting);
        list_open(&r->queued);
        if (r->contention != NULL) dlab_call_graph_clear_contention(g, r);
        if (dlab_recording(g->ctx)) dlab_call_graph_show_crash(g, v.service, r);
        r->leaked = 0;
        dlab_call_graph_break_connections(g, v.service, r->number);
        (void)dlab_shedder_pay(&r->shedder);
    }
    dlab_call_graph_lose_copies(g, v.service);
    if (loses_jobs && for_each_job(g, v, lose)) return error_of(g);
    for (int32_t k = v.first; k < v.end && v.service->forgets; k++)
        dlab_call_graph_forget(g, v.service, &v.service->replicas[k]);
    return error_of(g);
}

static int freeze(graph *g, job *j)
{
    stop_timer(g, &j->event);
    if (j->is.state != JOB_WORKING) return DLAB_OK;
    if (j->replica->contention != NULL) return dlab_call_graph_update_speed(g, j->service, j->replica);
    j->work_end -= now_of(g);
    return DLAB_OK;
}

static int thaw(graph *g, job *j)
{
    if (j->is.state == JOB_STALLED) return dlab_call_graph_after(g, 0, EVENT_RESUME, j, j->serial, NULL);
    if (j->is.state != JOB_WORKING) return DLAB_OK;
    if (j->replica->contention != NULL) return dlab_call_graph_update_speed(g, j->service, j->replica);
    const int64_t left = j->work_end;
    j->work_end = dlab_later(now_of(g), left);
    return dlab_call_graph_after(g, left, EVENT_WORKED, j, 0, &j->event);
}

static service *service_of_node(graph *g, uint32_t node)
{
    return &g->services[DLAB_FIRST_WHERE(size_t, i, 1, g->what.count, g->services[i].first_node > node) - 1];
}

static const char *node_name(void *self, uint32_t node)
{
    graph *g = self;
    return g->what.services[service_of_node(g, node) - g->services].name.text;
}

static int inject(void *self, dlab_faults *faults, const dlab_fault *fault, bool begins)
{
    graph *g = self;
    const uint32_t node = fault->blow.victim;
    service *s = service_of_node(g, node);
    const bool one = s->fails_by_replica;
    const int32_t first = (int32_t)(node - s->first_node);
    const victims v = { s, first, one ? first + 1 : s->capacity };
    const bool crashed = s->replicas[first].crashed, paused = s->replicas[first].paused;
    const fault_effect d = fault_effect_of(faults, node);
    if (dlab_step(g->ctx, (faults->count + (uint64_t)(v.end - v.first)) / 64)) return error_of(g);
    apply(v, d);
    s->remote |= (LINK_FAULTS >> fault->blow.kind & 1) != 0; /* not before, or the past would change */
    dlab_call_graph_note(g, begins ? DLAB_GRAPH_FAULT_BEGINS : DLAB_GRAPH_FAULT_ENDS, s, one ? first : -1,
                         OUTSIDE, fault->row);
    if (!begins) dlab_call_graph_disturbed(g, now_of(g));
    for (int32_t k = v.first; k < v.end && (d.crashed || !d.paused); k++)
        dlab_call_graph_release_probe(g, s, &s->replicas[k]);
    if (d.crashed && !crashed) return crash(g, v);
    return d.paused == paused || !may_have_jobs(s) ? DLAB_OK : for_each_job(g, v, d.paused ? freeze : thaw);
}

static int64_t now(void *self) { return now_of(self); }

static int at_time(void *self, int64_t time, bool ends, uint32_t node, size_t process)
{
    graph *g = self;
    const dlab_event event = fault_event(time, ends, node, process);
    (void)dlab_schedule(&g->scheduler, &event, event.kind);
    return error_of(g);
}

int dlab_call_graph_open_faults(graph *g)
{
    dlab_fault_host host = { .self = g,
                             .ctx = g->ctx,
                             .name = g->ctx->model->name,
                             .kinds = NODE_FAULTS | LINK_FAULTS,
                             .now = now,
                             .at = at_time,
                             .strike = inject,
                             .node_name = node_name };
    for (service *s = g->services; s < g->services + g->what.count; s++) {
        s->first_node = host.nodes;
        s->fails_by_replica =
            dlab_fails_by_replica(&g->what.services[s->number], g->what.faults, g->ctx->pool);
        host.nodes += s->fails_by_replica ? (uint32_t)s->has->replicas : 1;
        apply((victims){ s, 0, s->capacity }, no_effect);
    }
    if (g->system == NULL) return dlab_faults_open(&g->faults, g->what.faults, NULL, 0, &host);
    size_t count = 0;
    host.more_numbers = dlab_graph_fault_numbers(&g->what, -1, &count, g->ctx);
    dlab_fault_row *own = dlab_alloc(g->ctx, count, sizeof *own);
    if (error_of(g)) return error_of(g);
    for (size_t k = 0; k < count; k++) {
        const dlab_fault_row *plan = g->ctx->pool->tables[g->what.faults.table].rows;
        own[k] = plan[g->what.faults.first + host.more_numbers[k]];
    }
    return dlab_faults_open(&g->faults, (dlab_ref){ 0 }, own, count, &host);
}
