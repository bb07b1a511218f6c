/* The metrics of a run, its time series, and the final check that no job was lost. */
#include "components/call_graph/internal.h"
#include "components/retry/debt.h"

static int64_t earlier(int64_t a, int64_t b) { return a < b ? a : b; }

/* --- Recovery ------------------------------------------------------------------------------------------- */

void dlab_call_graph_disturbed(graph *g, int64_t until)
{
    if (g->started < g->what.requests && until > g->recovery.calm_since) g->recovery.calm_since = until;
}

/* Decide whether the interval that has ended was healthy. Intervals after the last arrival hold only
 * stragglers and do not count. */
static void check_interval(graph *g)
{
    recovery *r = &g->recovery;
    const int64_t length = dlab_ns(g->what.interval);
    if (r->ended > 0 && (g->started < g->what.requests || r->end <= g->until)) {
        r->checked_until = r->end;
        if ((double)r->good / (double)r->ended < g->what.options.recovery_threshold)
            r->unhealthy_until = r->end;
    }
    r->ended = r->good = 0;
    r->end = (now_of(g) / length + 1) * length;
}

static void report_recovery(graph *g)
{
    const recovery *r = &g->recovery;
    if (r->calm_since < 0 || r->checked_until <= r->calm_since) return;
    g->out->recovery_time = (dlab_ratio){ fmax(dlab_seconds(r->unhealthy_until - r->calm_since), 0), 1 };
    g->out->recovered = (dlab_ratio){ r->unhealthy_until < r->checked_until, 1 };
}

/* --- Requests ------------------------------------------------------------------------------------------- */

/* Whether the outcome of a request counts. Starved ones are all that is left of the warm-up. */
static bool is_followed(const graph *g, const job *request)
{
    return (request->traits & MEASURED) || g->starved > 0;
}

static void add_to_load(graph *g, bool success, bool degraded, int64_t latency)
{
    dlab_load_interval *load = &g->load;
    load->goodput.num += success;
    load->failures.num += !success;
    dlab_ratio_add(&load->success_ratio, success, 1);
    dlab_ratio_add(&load->degraded, degraded, success);
    dlab_ratio_add(&load->utility, !success ? 0 : degraded ? g->what.options.degraded_utility : 1, 1);
    if (success) dlab_histogram_record(&load->latency, latency);
}

void dlab_call_graph_measure(graph *g, const job *request, int status)
{
    const progress *is = &request->is;
    const bool success = status == DLAB_CALL_OK;
    const int64_t latency = g->what.bugs.wait_forgotten ? is->work : now_of(g) - request->sent;
    g->load.in_system--;
    if (RARELY(g->intervals.end != NEVER)) add_to_load(g, success, is->degraded, latency);
    if (RARELY(now_of(g) >= g->recovery.end)) check_interval(g);
    g->recovery.ended++;
    g->recovery.good += success;
    g->good += success && g->counting;
    if (!is_followed(g, request)) return;
    g->unanswered--;
    g->ended[(request->traits & LOW_PRIORITY) != 0][status]++;
    if (!success) return;
    g->useful += (double)is->work;
    g->parts += is->parts;
    if (RARELY(is->degraded)) {
        g->degraded++;
        g->missing += is->missing;
    }
    dlab_histogram_record(&g->out->latency, latency);
}

static double ended_in(const graph *g, int status)
{
    return (double)(g->ended[0][status] + g->ended[1][status]);
}

static dlab_ratio successes(const int64_t *ended)
{
    dlab_ratio ratio = { 0 };
    for (int status = 0; status < DLAB_CALL_UNFINISHED; status++)
        dlab_ratio_add(&ratio, status == DLAB_CALL_OK, (double)ended[status]);
    return ratio;
}

/* Count the requests that never got a reply, and those that waiting clients could not send. */
static void report_unanswered(graph *g, double measured, double unsent)
{
    dlab_call_metrics *out = g->out;
    out->unanswered = (dlab_ratio){ unsent, measured };
    out->low_success_ratio.den += unsent * g->what.options.low_priority_share;
    out->high_success_ratio.den += unsent * (1 - g->what.options.low_priority_share);
    for (const job_block *b = g->blocks; b != NULL && g->unanswered > 0; b = b->earlier)
        for (int i = 0; i < BLOCK; i++) {
            const job *j = dlab_spaced_at(b->jobs, i);
            if (j->is.state == JOB_DONE || j->service != &g->clients || !is_followed(g, j)) continue;
            out->unanswered.num++;
            (j->traits & LOW_PRIORITY ? &out->low_success_ratio : &out->high_success_ratio)->den++;
        }
}

static void report_requests(graph *g, double sent, double seconds)
{
    dlab_call_metrics *out = g->out;
    const double measured = (double)(g->what.requests - g->what.skip + g->starved);
    const double good = ended_in(g, DLAB_CALL_OK), degraded = (double)g->degraded;
    out->offered = (dlab_ratio){ sent, seconds };
    out->goodput = (dlab_ratio){ (double)g->good, seconds };
    out->success_ratio = (dlab_ratio){ good, measured };
    out->shed_ratio =
        (dlab_ratio){ ended_in(g, DLAB_CALL_REJECTED) + ended_in(g, DLAB_CALL_REFUSED), measured };
    out->timeout_ratio = (dlab_ratio){ ended_in(g, DLAB_CALL_TIMEOUT), measured };
    out->error_ratio =
        (dlab_ratio){ ended_in(g, DLAB_CALL_ERROR) + ended_in(g, DLAB_CALL_UNAVAILABLE), measured };
    out->high_success_ratio = successes(g->ended[0]);
    out->low_success_ratio = successes(g->ended[1]);
    const int64_t waiting = g->pool != NULL ? g->pool->waiting - g->waiting_warmup : 0;
    report_unanswered(g, measured, measured - sent + (double)(waiting - g->starved));
    const double failed = out->shed_ratio.num + out->timeout_ratio.num + out->error_ratio.num;
    check_invariant(g, good + failed + out->unanswered.num == measured, DLAB_GRAPH_CONSERVATION);
    out->attempts_per_request = (dlab_ratio){ (double)g->tries, sent };
    out->wasted_work = (dlab_ratio){ fmax(g->work - g->useful, 0), g->work };
    out->refused = (dlab_ratio){ (double)g->refused, (double)g->tries };
    out->degraded = (dlab_ratio){ degraded, good };
    out->completeness = (dlab_ratio){ (double)g->parts, (double)g->parts + g->missing };
    out->utility = (dlab_ratio){ good - degraded * (1 - g->what.options.degraded_utility), measured };
}

/* --- Services ------------------------------------------------------------------------------------------- */

/* A share that is capped at 1. Rounding, or a call that is shed in a later interval than it arrived in, could
 * push it above. */
static dlab_ratio share(double part, double whole) { return (dlab_ratio){ fmin(part, whole), whole }; }

static usage usage_at(const service *s, int64_t time)
{
    return (usage){ level_area(&s->busy, time), level_area(&s->running, time) };
}

static dlab_ratio utilisation(const service *s, usage before, int64_t from, int64_t until)
{
    const usage after = usage_at(s, until);
    const double replicas = until > from ? (after.running - before.running) / (double)(until - from) : 0;
    return share((after.busy - before.busy) * 1e-9,
                 replicas * (double)s->workers * dlab_seconds(until - from));
}

void dlab_call_graph_set_measuring(graph *g, bool counting)
{
    double paid = 0;
    *(counting ? &g->from : &g->until) = now_of(g);
    g->counting = counting;
    for (service *s = g->services; s < g->services + g->what.count; s++) {
        if (counting) s->at_start = usage_at(s, g->from);
        else s->total->utilisation = utilisation(s, s->at_start, g->from, g->until);
        paid += level_area(&s->running, now_of(g)) + level_area(&s->starting, now_of(g));
    }
    g->out->replica_time += (counting ? -paid : paid) * 1e-9;
    for (const edge *e = g->last_opened; e != NULL; e = e->earlier) {
        const double debt = dlab_retrier_debt(&e->retrier, now_of(g));
        e->callee->retries.unearned += counting ? -debt : debt;
    }
}

static bool is_above(dlab_ratio a, dlab_ratio b) { return b.den == 0 || a.num * b.den > b.num * a.den; }

/* Repetitions are weighted by the denominator, so a tie must not be decided by the order of the rows. The
 * first service wins it, and otherwise the larger weight. */
static void keep_largest(dlab_ratio *largest, dlab_ratio other, dlab_ratio first)
{
    const bool wins_tie = other.den > largest->den && is_above(other, first) && !is_above(*largest, other);
    if (other.den > 0 && (is_above(other, *largest) || wins_tie)) *largest = other;
}

static int report_service(graph *g, const service *s, double measured, double seconds)
{
    dlab_service_total *total = s->total;
    total->calls.den = seconds;
    total->rejected = share(total->rejected.num, total->calls.num);
    total->amplification = (dlab_ratio){ (double)s->sent, (double)s->originals };
    total->calls_per_request = (dlab_ratio){ (double)s->sent, measured };
    keep_largest(&g->out->amplification, total->amplification, g->services->total->amplification);
    keep_largest(&g->out->saturation, total->utilisation, g->services->total->utilisation);
    g->out->ejections += s->health.ejections;
    return dlab_emit(g->ctx, DLAB_SERVICES_OUTPUT, total);
}

/* --- Intervals ------------------------------------------------------------------------------------------ */

static void read_services(graph *g, const dlab_intervals *interval)
{
    for (service *s = g->services; s < g->services + g->what.count; s++) {
        dlab_service_interval *load = s->load;
        load->rejected = share(load->rejected.num, load->calls.num);
        load->busy = s->busy.value;
        load->queue_length = s->waiting.value;
        load->replicas = s->ready;
        load->healthy = s->health.available;
        load->utilisation = utilisation(s, s->at_interval, interval->begin, interval->end);
        s->at_interval = usage_at(s, interval->end);
        load->open_circuits = load->half_open_circuits = 0;
        load->concurrency_limit = s->has->bulkhead.bulkhead == DLAB_BULKHEAD_NONE ? NAN : 0;
    }
    for (const edge *e = g->last_opened; e != NULL; e = e->earlier) {
        dlab_service_interval *load = e->callee->load;
        if (!e->idle) load->concurrency_limit += (double)e->compartment.limit;
        g->ctx->steps += (uint64_t)e->circuit_count / 64 + (e->member % 16 == 15);
        for (int32_t k = 0; k < e->circuit_count; k++) {
            load->open_circuits += e->circuits[k].state == DLAB_CIRCUIT_OPEN;
            load->half_open_circuits += e->circuits[k].state == DLAB_CIRCUIT_HALF_OPEN;
        }
    }
}

static void read_replicas(graph *g, const dlab_intervals *interval)
{
    for (service *s = g->services; s < g->services + g->what.count; s++)
        for (replica *r = s->replicas; r < s->replicas + s->capacity; r++) {
            r->load->service = s->number;
            r->load->replica = r->number;
            r->load->busy = r->busy;
            r->load->queue_length = r->waiting;
            r->load->healthy = r->available;
            r->load->utilisation = share(level_area(&r->used, interval->end) * 1e-9,
                                         (double)s->workers * dlab_seconds(interval->length));
            r->used = (level){ .value = r->busy, .since = interval->end };
        }
}

int dlab_call_graph_emit_intervals(graph *g, int64_t time)
{
    while (time >= g->service_intervals.end) {
        read_services(g, &g->service_intervals);
        if (dlab_intervals_next(&g->service_intervals)) return error_of(g);
    }
    while (time >= g->replica_intervals.end) {
        read_replicas(g, &g->replica_intervals);
        if (dlab_intervals_next(&g->replica_intervals)) return error_of(g);
    }
    while (time >= g->intervals.end)
        if (dlab_intervals_next(&g->intervals)) return error_of(g);
    g->next_interval = earlier(g->intervals.end, earlier(g->service_intervals.end, g->replica_intervals.end));
    return DLAB_OK;
}

/* Open a time series only if it is requested: its histograms would be most of the cost of a short run. */
static int open_series(graph *g, dlab_intervals *intervals, int table, void *rows, size_t count)
{
    intervals->end = NEVER;
    if (!dlab_wants(g->ctx, table)) return DLAB_OK;
    return dlab_intervals_open(intervals, g->ctx, table, g->what.interval, rows, (uint32_t)count);
}

int dlab_call_graph_open_tables(graph *g)
{
    dlab_ctx *ctx = g->ctx;
    const size_t count = g->what.count;
    size_t replicas = 0;
    for (size_t i = 0; dlab_wants(ctx, DLAB_REPLICA_LOAD_OUTPUT) && i < count; i++)
        replicas += (size_t)g->services[i].capacity;
    dlab_service_total *totals = dlab_alloc(ctx, count, sizeof *totals);
    dlab_service_interval *loads = dlab_alloc(ctx, count, sizeof *loads);
    dlab_replica_interval *replica_loads = dlab_alloc(ctx, replicas, sizeof *replica_loads);
    if (error_of(g) || open_series(g, &g->intervals, DLAB_LOAD_OUTPUT, &g->load, 1) ||
        open_series(g, &g->service_intervals, DLAB_SERVICE_LOAD_OUTPUT, loads, count) ||
        open_series(g, &g->replica_intervals, DLAB_REPLICA_LOAD_OUTPUT, replica_loads, replicas))
        return error_of(g);
    for (service *s = g->services; s < g->services + count; s++) {
        s->total = &totals[s->number];
        s->load = &loads[s->number];
        for (int32_t k = 0; replicas > 0 && k < s->capacity; k++) s->replicas[k].load = replica_loads++;
    }
    g->spans.row_size = sizeof(dlab_graph_span);
    g->recovery.calm_since = -1;
    dlab_stream(ctx, &g->trace_rng, dlab_purpose_of("services.graph.traces"), 0);
    return dlab_wants(ctx, DLAB_SERVICES_OUTPUT) ? dlab_open_rows(ctx, DLAB_SERVICES_OUTPUT, totals, count)
                                                 : DLAB_OK;
}

/* --- The end -------------------------------------------------------------------------------------------- */

/* Subtract a job that is still in progress at the end from every counter that includes it. Afterwards all
 * these counters must be zero. */
static void discount_job(graph *g, const job *j)
{
    if (j->is.state == JOB_DONE && !j->is.awaited) return;
    for (list_link *place = j->calls.next; place != &j->calls; place = place->next) {
        const call *c = OWNER(call, place, place);
        if (c->state == CALL_TRYING) dlab_retrier_stop(&c->edge->retrier, c->tries, false);
        if (c->state == CALL_BACKING_OFF) dlab_retrier_withdraw(&c->edge->retrier);
    }
    const bool counted = j->is.awaited && j->is.routed;
    g->load.in_system -= j->service == &g->clients;
    if (counted && j->service->has->bulkhead.bulkhead != DLAB_BULKHEAD_NONE)
        dlab_compartment_cancel(&j->call->edge->compartment);
    if (j->replica == NULL) return;
    if (counted) dlab_balancer_withdraw(j->call->edge->balancer, j->replica->number);
    j->replica->busy -= j->is.has_worker;
    j->replica->waiting -= j->is.state == JOB_WAITING;
}

static bool is_conserved(graph *g)
{
    for (const job_block *b = g->blocks; b != NULL; b = b->earlier)
        for (int i = 0; i < BLOCK; i++) discount_job(g, dlab_spaced_at(b->jobs, i));
    for (const service *s = g->services; s < g->services + g->what.count; s++)
        for (const replica *r = s->replicas; r < s->replicas + s->capacity; r++)
            if (r->busy != r->leaked || r->waiting != 0 || s->balancer.hosts[r->number].active != 0)
                return false;
    for (const edge *e = g->last_opened; e != NULL; e = e->earlier) {
        if (e->members != NULL && e->balancer->active != 0) return false;
        if (e->compartment.calls != 0 ||
            (e->callee->budgeted && (e->retrier.calls != 0 || e->retrier.retries != 0)))
            return false;
    }
    return (int64_t)g->load.in_system == (g->pool != NULL ? g->pool->waiting : 0);
}

int dlab_call_graph_report(graph *g)
{
    const double seconds = dlab_seconds(g->until - g->from);
    const double sent = fmax((double)(g->started - g->what.skip), 0); /* measured requests */
    report_requests(g, sent, seconds);
    report_recovery(g);
    for (size_t i = 0; i < g->what.count; i++)
        if (report_service(g, &g->services[i], sent, seconds)) return error_of(g);
    for (size_t i = 0; i < g->spans.count; i++)
        if (dlab_emit(g->ctx, DLAB_SPANS_OUTPUT, &DLAB_ROWS_OF(dlab_graph_span, g->spans)[i]))
            return error_of(g);
    check_invariant(g, is_conserved(g), DLAB_GRAPH_CONSERVATION);
    return DLAB_OK;
}
