/* The trees of calls. In a synthetic tree every call goes to a service of its own, numbered level by level,
 * which works, then makes its calls, and never has a queue. With a topology they come from the simulation of
 * services.graph, with its queues, timeouts, retries and faults. */
#include <distlab/sampler_inline.h>

#include "components/call_graph/system.h"
#include "engine/frame/too_large.h"
#include "engine/frame/policy.h"
#include "models/observability/trace_pipeline/trace_pipeline.h"

enum { GAPS = 128 }; /* a power of two */

enum { BATCH_CALLS = 1 << 17 }; /* a batch is scored once at least this many calls have been added */

double dlab_trace_pipeline_hops(int64_t depth, int64_t fanout)
{
    double hops = 0, level = 1;
    for (int64_t d = 0; d < depth && hops <= 1e15; d++) hops += level *= (double)fanout;
    return hops;
}

static int open_hosts(tracing *t, size_t count)
{
    dlab_rng rng;
    t->host_count = count;
    if ((t->hosts = dlab_alloc(t->ctx, count, sizeof *t->hosts)) == NULL) return t->ctx->err.code;
    dlab_stream(t->ctx, &rng, dlab_purpose_of("observability.tracing.hosts"), 0);
    for (size_t h = 0; h < count; h++) {
        t->hosts[h].offset = t->p->clock_skew * (2 * dlab_rng_unit(&rng) - 1);
        t->hosts[h].timer = t->p->export_interval * dlab_rng_unit(&rng);
    }
    return dlab_step(t->ctx, count);
}

/* The times of a call. They become a span only if somebody looks at the request. */
typedef struct visit {
    double start, there;     /* when the call was made; when it reached the service or its broker */
    double arrived, worked;  /* when the service got it; when it had done its own work */
    double finished, end;    /* when the service's own calls had ended too; when the caller had the reply */
    struct visit *up, *next; /* its caller; the next call in the order of a walk, depth first */
    bool asynchronous;
} visit;

typedef struct tree_builder {
    tracing *t;
    trace_pipeline_call *calls;
    visit *visits; /* like the calls, level by level */
    size_t count;
    dlab_sampler service, delay, queue;
    dlab_rng rng;
    bool serial; /* a request is always at work in exactly one service */
} tree_builder;

/* A call works on a copy of the generator, so that the caller can keep its own in registers. */
static inline double draw(const dlab_sampler *s, dlab_rng *rng)
{
    if (__builtin_expect(s->kind == DLAB_DIST_EXPONENTIAL, 1)) return dlab_sample_inline(s, rng);
    dlab_rng copy = *rng;
    const double x = dlab_sample(s, &copy);
    *rng = copy;
    return x;
}

/* Walk through the tree, depth first. A service is finished when its work and all its calls are. Returns the
 * time at which the last one is. */
static double grow(tree_builder *g, double start)
{
    const bool parallel = g->t->system->call_order == DLAB_CALL_GRAPH_PARALLEL;
    const bool delays = g->t->system->delay.kind >= 0;
    const double async_share = g->t->p->async_share;
    visit *const root = g->visits;
    dlab_rng rng = g->rng;
    double last = start;
    root->start = root->arrived = root->worked = root->finished = start;
    for (visit *v = root->next; v != root + g->count; v = v->next) {
        const bool asynchronous = dlab_rng_unit(&rng) < async_share;
        double time = v->start = parallel ? v->up->worked : v->up->finished;
        if (delays) time += draw(&g->delay, &rng);
        v->asynchronous = asynchronous;
        v->there = time;
        if (asynchronous) time += draw(&g->queue, &rng);
        v->arrived = time;
        v->finished = v->worked = time + draw(&g->service, &rng);
        /* Services reply, up to the one that makes the next call. A broker acknowledges at once. */
        for (visit *u = v, *const caller = v->next->up; u != caller; u = u->up) {
            double end = u->asynchronous ? u->there : u->finished;
            if (delays) end += draw(&g->delay, &rng);
            u->end = end;
            u->up->finished = end > u->up->finished ? end : u->up->finished;
            last = u->finished > last ? u->finished : last;
        }
    }
    g->rng = rng;
    root->end = root->finished;
    return root->end > last ? root->end : last;
}

/* What grow returns for a serial tree, with the same draws. */
static inline double add_up_work(const tree_builder *g, dlab_rng *rng, double time)
{
    for (size_t k = 1; k < g->count; k++) {
        (void)dlab_rng_u64(rng); /* whether the call is asynchronous */
        time += draw(&g->service, rng);
    }
    return time;
}

/* The callers see an error too, up to the first asynchronous hop. */
static void fail(trace_pipeline_call *calls, size_t k)
{
    for (;; k = calls[k].up) {
        calls[k].truth.outcome = DLAB_CALL_ERROR;
        if (calls[k].asynchronous) return;
        calls[k].truth.status = DLAB_CALL_ERROR;
        if (k == 0) return;
    }
}

/* Build the shape of the tree, which is the same for all requests. The walk ends at one more visit, which the
 * client seems to make. */
static void shape(tree_builder *g)
{
    const dlab_traced_system *s = g->t->system;
    const size_t fanout = (size_t)s->fanout;
    g->serial = s->delay.kind < 0 && g->t->p->async_share == 0 &&
                (fanout == 1 || s->call_order != DLAB_CALL_GRAPH_PARALLEL);
    g->calls[0].truth.replica = -1;
    for (uint32_t k = 1; k < g->count; k++) {
        g->calls[k] = (trace_pipeline_call){ .truth = { .service = k - 1, .attempt = 1 },
                                             .up = (uint32_t)((k - 1) / fanout),
                                             .host = k };
        g->visits[k].up = &g->visits[g->calls[k].up];
    }
    g->visits[g->count].up = g->visits;
    for (size_t k = 0; k < g->count; k++) {
        size_t next = k * fanout + 1;
        if (next >= g->count) { /* a leaf: on to the next sibling, of its own or of a caller */
            for (next = k; next > 0 && next % fanout == 0;) next = g->calls[next].up;
            next = next > 0 ? next + 1 : g->count;
        }
        g->visits[k].next = &g->visits[next];
    }
}

/* Number call k for a request, and reset what an earlier one left in it. */
static inline void renew(tree_builder *g, int64_t request, size_t k)
{
    const int64_t first = (request - 1) * (int64_t)g->count + 1;
    trace_pipeline_call *c = &g->calls[k];
    c->truth.trace = request;
    c->truth.span = first + (int64_t)k;
    c->truth.parent = k > 0 ? first + c->up : 0;
    c->truth.status = c->truth.outcome = DLAB_CALL_OK;
    c->context = (dlab_traceparent){ 0 };
    c->trace[TRACE_PIPELINE_SERVER] = 0;
    c->has_baggage = c->new_trace = false;
}

static void make_spans(tree_builder *g, int64_t request)
{
    for (size_t k = 0; k < g->count; k++) {
        trace_pipeline_call *c = &g->calls[k];
        const visit *v = &g->visits[k];
        if (k > 0) renew(g, request, k);
        c->truth.start = v->start;
        c->truth.end = v->end;
        c->truth.arrived = c->truth.began = v->arrived;
        c->truth.finished = v->finished;
        c->asynchronous = v->asynchronous;
    }
}

/* Try a serial request that may stay unseen without a walk. False if nothing has changed. */
static bool passes_serially(tree_builder *g)
{
    dlab_graph_span *root = &g->calls[0].truth;
    dlab_rng rng = g->rng;
    root->end = add_up_work(g, &rng, root->start);
    if (dlab_rng_unit(&rng) < g->t->p->error_share ||
        !dlab_trace_pipeline_passes_unseen(g->t, g->calls, g->count, root->end))
        return false;
    g->rng = rng;
    return true;
}

static int trace_request(tree_builder *g, int64_t request, double start)
{
    tracing *t = g->t;
    trace_pipeline_call *root = g->calls;
    renew(g, request, 0);
    root->truth.start = start;
    dlab_trace_pipeline_begin(t, root);
    const bool unseen = trace_pipeline_may_stay_unseen(t, root);
    if (unseen && g->serial && passes_serially(g)) return t->ctx->err.code;
    const double last = grow(g, start);
    const bool fails = dlab_rng_unit(&g->rng) < t->p->error_share;
    root->truth.end = g->visits[0].end;
    if (unseen && !g->serial && !fails && dlab_trace_pipeline_passes_unseen(t, root, g->count, last))
        return t->ctx->err.code;
    make_spans(g, request);
    if (fails) fail(g->calls, 1 + dlab_rng_below(&g->rng, g->count - 1));
    return dlab_trace_pipeline_propagate(t, g->calls, g->count);
}

static int synthetic(tracing *t)
{
    const dlab_traced_system *s = t->system;
    dlab_ctx *ctx = t->ctx;
    tree_builder g = { .t = t, .count = 1 + (size_t)dlab_trace_pipeline_hops(t->p->depth, s->fanout) };
    dlab_arrivals arrivals;
    dlab_stream(ctx, &g.rng, dlab_purpose_of("observability.tracing.trees"), 0);
    if ((g.calls = dlab_alloc(ctx, g.count, sizeof *g.calls)) == NULL ||
        (g.visits = dlab_alloc(ctx, g.count + 1, sizeof *g.visits)) == NULL || open_hosts(t, g.count) ||
        dlab_arrivals_open(&arrivals, &s->workload, ctx) ||
        dlab_sampler_init(&g.service, &s->service, ctx->pool, 0, &ctx->arena, &ctx->err) ||
        dlab_sampler_init(&g.queue, &t->p->async_delay, ctx->pool, 0, &ctx->arena, &ctx->err) ||
        dlab_sampler_init_optional(&g.delay, &s->delay, ctx->pool, &ctx->arena, &ctx->err))
        return ctx->err.code;
    /* Gaps are drawn ahead where that cannot fail or cost steps. */
    const int64_t ahead = arrivals.steady ? GAPS : 1;
    int64_t gaps[GAPS];
    const bool tail = t->p->sampling == TRACE_PIPELINE_TAIL;
    size_t batch = dlab_recording(ctx) ? SIZE_MAX : BATCH_CALLS;
    if (tail && t->p->old_services == 0 && dlab_trace_pipeline_reserve(t, (double)t->p->jobs, g.count))
        return ctx->err.code;
    shape(&g);
    if (dlab_recording(ctx)) dlab_trace_pipeline_show_tree(t, g.calls, g.count);
    for (int64_t r = 0, now = 0; r < t->p->jobs; r++) {
        const int64_t at = r & (ahead - 1), left = t->p->jobs - r;
        if (at == 0 && dlab_arrivals_fill(&arrivals, ctx, gaps, (size_t)(left < ahead ? left : ahead))) break;
        const int64_t gap = gaps[at];
        if (gap > INT64_MAX / 2 - now)
            return dlab_fail(&ctx->err, DLAB_ELIMIT, "simulated time passes 146 years after %lld requests",
                             (long long)r);
        now += gap;
        if (!tail && t->calls.count >= batch) {
            if (dlab_trace_pipeline_collect(t, dlab_seconds(now)) || dlab_trace_pipeline_score(t)) break;
            batch = t->calls.count + (t->calls.count / 4 > BATCH_CALLS ? t->calls.count / 4 : BATCH_CALLS);
        }
        if (trace_request(&g, r + 1, dlab_seconds(now))) break;
    }
    return ctx->err.code;
}

/* The simulation lists spans in order of time; chain those of each request. Returns the longest chain. */
static size_t chain(const dlab_graph_span *spans, size_t count, uint32_t *next, uint32_t *place,
                    uint32_t *last)
{
    size_t longest = 1;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t *before = &last[spans[i].trace];
        if (spans[i].parent != 0) {
            next[*before] = i;
            place[i] = place[*before] + 1;
            if (place[i] >= longest) longest = place[i] + 1;
        }
        *before = i;
    }
    return longest;
}

/* Mark the spans whose work a crash has ended. A call that found its replica down never reached a service. */
static const bool *ended_by_crashes(dlab_graph_span *spans, size_t count, dlab_buffer crashed, dlab_ctx *ctx)
{
    bool *ended = dlab_alloc(ctx, count + 1, sizeof *ended);
    for (size_t k = 0; ended != NULL && k < crashed.count; k++) {
        const int64_t i = DLAB_ROWS_OF(const int64_t, crashed)[k] - 1;
        if (spans[i].outcome == DLAB_CALL_UNAVAILABLE) spans[i].arrived = spans[i].finished = NAN;
        else ended[i] = true;
    }
    return ended;
}

static int replay(tracing *t, dlab_graph_span *spans, size_t count, dlab_buffer crashed,
                  const uint32_t *first_host)
{
    dlab_ctx *ctx = t->ctx;
    dlab_rng rng;
    uint32_t *next = dlab_alloc(ctx, count, sizeof *next), *place = dlab_alloc(ctx, count, sizeof *place);
    uint32_t *last = dlab_alloc(ctx, (size_t)t->p->jobs + 1, sizeof *last);
    const bool *ended = crashed.count > 0 ? ended_by_crashes(spans, count, crashed, ctx) : NULL;
    if (t->past != NULL && count > t->past->calls.count && !ctx->err.code)
        (void)dlab_rows_extend(&t->past->calls, count - t->past->calls.count, ctx->arena.memory, &ctx->err);
    if (ctx->err.code) return ctx->err.code;
    trace_pipeline_call *calls = dlab_alloc(ctx, chain(spans, count, next, place, last), sizeof *calls);
    dlab_stream(ctx, &rng, dlab_purpose_of("observability.tracing.trees"), 0);
    for (size_t root = 0; root < count && !ctx->err.code; root++) {
        if (spans[root].parent != 0) continue;
        size_t n = 1;
        calls[0] = (trace_pipeline_call){ .truth = spans[root] };
        calls[0].truth.arrived = calls[0].truth.began = spans[root].start;
        calls[0].truth.finished = spans[root].end;
        for (uint32_t i = next[root]; i != 0; i = next[i])
            calls[n++] =
                (trace_pipeline_call){ .truth = spans[i],
                                       .up = place[spans[i].parent - 1],
                                       .host = first_host[spans[i].service] +
                                               (uint32_t)(spans[i].replica > 0 ? spans[i].replica : 0),
                                       .crashed = ended != NULL && ended[i],
                                       .asynchronous = dlab_rng_unit(&rng) < t->p->async_share };
        for (size_t k = 1; t->past != NULL && k < n; k++) dlab_trace_pipeline_inherit_queue(t, &calls[k]);
        dlab_trace_pipeline_begin(t, calls);
        (void)dlab_trace_pipeline_propagate(t, calls, n);
    }
    return ctx->err.code;
}

static int simulated(tracing *t, dlab_ref faults)
{
    const dlab_traced_system *s = t->system;
    dlab_ctx *ctx = t->ctx;
    dlab_buffer spans = { .row_size = sizeof(dlab_graph_span) }, crashed = { .row_size = sizeof(int64_t) };
    const dlab_service_options clients = { .call_order = DLAB_CALL_GRAPH_SEQUENTIAL };
    dlab_call_graph graph = { .workload = &s->workload,
                              .requests = t->p->jobs,
                              .interval = 1,
                              .faults = faults,
                              .clients = &clients,
                              .spans = &spans,
                              .crashed = &crashed,
                              .options = { .span_sampling = 1, .spans_max = INT64_MAX } };
    uint32_t first_host[DLAB_SERVICES_MAX + 1] = { 1 };
    graph.services = dlab_table_rows(ctx, &dlab_traced_topology, s->topology, &graph.count);
    if (ctx->err.code) return ctx->err.code;
    for (size_t i = 0; i < graph.count; i++)
        first_host[i + 1] = first_host[i] + (uint32_t)dlab_graph_fleet_size(&graph, i, ctx->pool);
    if (open_hosts(t, first_host[graph.count])) return ctx->err.code;

    /* The graph measures the latency into our histogram, and must not write to our output table. */
    dlab_call_metrics measured = { .latency = t->m->latency };
    const uint32_t wanted = ctx->wanted;
    ctx->wanted = 0;
    (void)dlab_call_graph_run(&graph, &measured, ctx);
    ctx->wanted = wanted;
    t->m->latency = measured.latency;
    if (!ctx->err.code)
        (void)replay(t, DLAB_ROWS_OF(dlab_graph_span, spans), spans.count, crashed, first_host);
    const int code = ctx->err.code; /* it stays an exhausted budget, but the message says what to change */
    dlab_refuse_if_exhausted(ctx, (double)t->p->jobs, "requests with all their spans", "lower jobs");
    ctx->err.code = code;
    dlab_buffer_free(&spans, ctx->arena.memory);
    dlab_buffer_free(&crashed, ctx->arena.memory);
    return ctx->err.code;
}

/* Simulate with a part of the plan, only for the draws that t->past keeps. Its own arena keeps the memory
 * of a run from growing with each fault. */
static int rehearse(const tracing *t, dlab_ref faults)
{
    dlab_ctx *ctx = t->ctx;
    dlab_scene *scene = ctx->scene;
    const dlab_arena arena = ctx->arena;
    dlab_trace_pipeline_metrics unused = { 0 };
    tracing copy = *t;
    copy.m = &unused;
    ctx->scene = NULL;
    ctx->arena = (dlab_arena){ .memory = arena.memory };
    if (!dlab_histogram_open(&unused.latency, &ctx->arena, &ctx->err)) (void)simulated(&copy, faults);
    const uint32_t wanted = ctx->wanted;
    ctx->wanted = 0; /* its policies live in this arena, and their counters do not count */
    dlab_policies_end(ctx, NULL);
    ctx->wanted = wanted;
    dlab_arena_free(&ctx->arena);
    ctx->arena = arena;
    ctx->scene = scene;
    dlab_rows_free(&copy.ids, ctx->arena.memory);
    return ctx->err.code;
}

int dlab_trace_pipeline_trees(tracing *t, trace_pipeline_past *past)
{
    if (t->system->topology.count == 0) return synthetic(t);
    dlab_ref plan = t->system->faults;
    const uint32_t count = plan.count;
    const dlab_fault_row *rows =
        count > 0 ? (const dlab_fault_row *)t->ctx->pool->tables[plan.table].rows + plan.first : NULL;
    while (plan.count > 0 && rows[plan.count - 1].by_hand) plan.count--;
    if (plan.count < count) t->past = past;
    for (; plan.count < count; plan.count++) {
        past->rehearsal = true;
        if (rehearse(t, plan)) return t->ctx->err.code;
        past->rehearsal = false;
        past->until = rows[plan.count].time;
        past->labels.count = 0;
        past->faults++;
    }
    return simulated(t, plan);
}
