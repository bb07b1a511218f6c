/* What monitoring shows of a run of services.graph: metrics, log lines and 3 % of the requests as traces.
 * See service_telemetry.h and service_system.h. */
#include <math.h>

#include "models/lab/incident_drill/playbooks/service_system.h"
#include "engine/frame/ratio.h"

const dlab_drill_signal dlab_system_signals[] = {
    { "failed", NULL, "Share of requests that failed, including those turned away.", .share = true },
    SERVICE_SIGNALS,
    { "in_rotation", NULL, "Replicas that the load balancer has not ejected.", .exact = true,
      .optional = true },
    { .name = NULL },
};

const dlab_drill_tier dlab_system_tiers[] = {
    { "requests failed latency", DLAB_PLACE_BIT(0), 0 },
    { "calls errors latency", ~DLAB_PLACE_BIT(0), 0 },
    { NULL, 0, 0 },
};

const dlab_drill_sentence dlab_system_sentences[] = {
    { "depends_on", "calls {peer} for each call it gets", DLAB_DRILL_FACT, 0 },
    { "size", "can do its own work for {a:.0f} calls a second, on {b:.0f} replica(s)", DLAB_DRILL_FACT, 0 },
    { "retries", "its callers make up to {a:.0f} attempt(s), and wait {b:.1f} s for each", DLAB_DRILL_FACT,
      0 },
    { "deployed", "release {a:.0f} is live", DLAB_DRILL_INFO, 0 },
    { "exception", "unhandled exception in trace {a:.0f}", DLAB_DRILL_ERROR, 0 },
    { "refused", "connection to replica {a:.0f} of {peer} refused", DLAB_DRILL_ERROR, 0 },
    { "queue_full", "no room: {a:.0f} calls rejected", DLAB_DRILL_WARNING, 0 },
    { "ejected", "replica {a:.0f} taken out of rotation after failures in a row", DLAB_DRILL_WARNING, 0 },
    { "returned", "replica {a:.0f} is back in rotation", DLAB_DRILL_INFO, 0 },
    { "collected", "garbage collection took {a:.0f} ms", DLAB_DRILL_WARNING, 90 },
    { "certificate", "certificate expires in {a:.0f} days", DLAB_DRILL_WARNING, 30 },
    { "flags", "{a:.0f} feature flags reloaded", DLAB_DRILL_INFO, 40 },
    { .name = NULL },
};

typedef struct evidence {
    const dlab_graph_change *changes;
    const dlab_graph_span *spans;
    const bool *calls_on; /* for each span: it has children */
    size_t change_count, span_count;
} evidence;

static void report_facts(dlab_drill *drill)
{
    const dlab_system *s = drill->state;
    for (int32_t k = 0; k < s->count; k++) {
        const dlab_system_service *one = &s->services[k];
        for (int32_t callee = 0; callee < s->count; callee++)
            if (one->calls & DLAB_PLACE_BIT(callee)) dlab_drill_log(drill, 0, LINE_CALLS, k, callee, 0, 0);
        if (k == 0) continue;
        dlab_drill_log(drill, 0, LINE_SIZE, k, DLAB_DRILL_NONE, one->replicas * one->workers / one->work,
                       one->replicas);
        dlab_drill_log(drill, 0, LINE_RETRIES, k, DLAB_DRILL_NONE, one->attempts, one->timeout);
    }
    const int32_t released =
        s->trigger == TRIGGER_SLOW || s->trigger == TRIGGER_ERRORS ? drill->place : DLAB_DRILL_NONE;
    for (int32_t k = 0; k < s->count; k++)
        if (k == released || k == s->released)
            dlab_drill_log(drill, drill->start, LINE_DEPLOYED, k, DLAB_DRILL_NONE, 140 + 17 * k, 0);
}

static void report_users(dlab_drill *drill)
{
    const dlab_drill_table table = dlab_drill_table_of(drill, "load");
    const dlab_load_interval *rows = table.rows;
    for (size_t i = 0; i < table.count && rows[i].time < SYSTEM_DURATION; i++) {
        const double time = rows[i].time + SYSTEM_INTERVAL, failed = rows[i].failures.num,
                     ended = failed + rows[i].goodput.num;
        dlab_drill_count(drill, time, ended, failed);
        dlab_drill_measure(drill, time, SIGNAL_FAILED, 0, ended > 0 ? failed / ended : NAN);
        dlab_drill_measure(drill, time, SIGNAL_REQUESTS, 0, rows[i].offered.num / SYSTEM_INTERVAL);
    }
}

void dlab_service_measure(dlab_drill *drill, const dlab_service_interval *row, double latency, bool queues)
{
    const double interval = drill->playbook->interval, time = row->time + interval;
    const int32_t k = (int32_t)row->service;
    dlab_drill_measure(drill, time, SIGNAL_CALLS, k, row->calls.num / interval);
    dlab_drill_measure(drill, time, SIGNAL_COMPLETED, k, (double)row->latency.count / interval);
    dlab_drill_measure(drill, time, SIGNAL_ERRORS, k, dlab_ratio_value(row->errors));
    dlab_drill_measure(drill, time, SIGNAL_LATENCY, k, latency);
    if (!queues) return;
    dlab_drill_measure(drill, time, SIGNAL_QUEUE, k, (double)row->queue_length);
    dlab_drill_measure(drill, time, SIGNAL_UTILISATION, k, dlab_ratio_value(row->utilisation));
}

static void report_services(dlab_drill *drill)
{
    const dlab_system *s = drill->state;
    const dlab_drill_table table = dlab_drill_table_of(drill, "service_load");
    const dlab_service_interval *rows = table.rows;
    const double *latency = dlab_drill_column(drill, "service_load", "latency_mean");
    for (size_t i = 0; latency != NULL && i < table.count && rows[i].time < SYSTEM_DURATION; i++) {
        const dlab_service_interval *row = &rows[i];
        const double time = row->time + SYSTEM_INTERVAL;
        const int32_t k = (int32_t)row->service;
        dlab_service_measure(drill, row, latency[i], k > 0);
        if (k == 0) continue;
        if (s->services[k].replicas > 1)
            dlab_drill_measure(drill, time, SIGNAL_IN_ROTATION, k, (double)row->healthy);
        if (row->rejected.num > 0 && 2 * row->queue_length > s->services[k].queue)
            dlab_drill_log(drill, time, LINE_QUEUE_FULL, k, DLAB_DRILL_NONE, row->rejected.num, 0);
    }
}

static void report_rotation(dlab_drill *drill, const evidence *e)
{
    for (const dlab_graph_change *c = e->changes; c < e->changes + e->change_count; c++)
        if (c->event == DLAB_GRAPH_EJECTED || c->event == DLAB_GRAPH_RESTORED)
            dlab_drill_log(drill, c->time, c->event == DLAB_GRAPH_EJECTED ? LINE_EJECTED : LINE_RETURNED,
                           (int32_t)c->service, DLAB_DRILL_NONE, (double)c->replica, 0);
}

/* Whether span i failed in the service itself, and not for lack of a reply from another one. */
static bool threw(const evidence *e, size_t i)
{
    return e->spans[i].parent > 0 && e->spans[i].outcome == DLAB_CALL_ERROR && !e->calls_on[i];
}

static void report_errors(dlab_drill *drill, const evidence *e)
{
    for (size_t i = 0; i < e->span_count; i++) {
        const dlab_graph_span *span = &e->spans[i];
        const int32_t place = (int32_t)span->service;
        if (threw(e, i))
            dlab_drill_log(drill, span->finished, LINE_EXCEPTION, place, DLAB_DRILL_NONE, (double)span->trace,
                           0);
        if (span->parent > 0 && span->status == DLAB_CALL_UNAVAILABLE && span->replica >= 0)
            dlab_drill_log(drill, span->end, LINE_REFUSED, (int32_t)e->spans[span->parent - 1].service, place,
                           (double)span->replica, 0);
    }
}

/* A trace is exported when its request ends, with the spans that have ended by then. Row i is span i + 1, and
 * parents come first. The span of the whole request is left out: the call to place 0 covers the same time. */
void dlab_service_export(dlab_drill *drill)
{
    const dlab_drill_table table = dlab_drill_table_of(drill, "spans");
    const dlab_graph_span *spans = table.rows;
    double *exported = dlab_alloc(drill->ctx, table.count, sizeof *exported);
    for (size_t i = 0; exported != NULL && i < table.count; i++) {
        const dlab_graph_span *span = &spans[i];
        exported[i] = span->end;
        if (span->parent == 0) continue;
        const dlab_graph_span *parent = &spans[span->parent - 1];
        exported[i] = span->end <= exported[span->parent - 1] ? exported[span->parent - 1] : NAN;
        if (isnan(exported[i])) continue;
        dlab_drill_trace(drill,
                         &(dlab_drill_span){ .time = exported[i],
                                             .start = span->start,
                                             .duration = span->end - span->start,
                                             .trace = span->trace,
                                             .span = span->span,
                                             .parent = parent->parent > 0 ? span->parent : DLAB_DRILL_NONE,
                                             .place = (int32_t)span->service,
                                             .failed = span->status != DLAB_CALL_OK });
    }
}

int dlab_system_report(dlab_drill *drill)
{
    const dlab_drill_table changes = dlab_drill_table_of(drill, "timeline"),
                           spans = dlab_drill_table_of(drill, "spans");
    evidence *e = dlab_alloc(drill->ctx, 1, sizeof *e);
    bool *calls_on = dlab_alloc(drill->ctx, spans.count, sizeof *calls_on);
    if (drill->ctx->err.code) return drill->ctx->err.code;
    *e = (evidence){ changes.rows, spans.rows, calls_on, changes.count, spans.count };
    for (size_t i = 0; i < spans.count; i++)
        if (e->spans[i].parent > 0) calls_on[e->spans[i].parent - 1] = true;
    drill->evidence = e;
    report_facts(drill);
    report_users(drill);
    report_services(drill);
    report_rotation(drill, e);
    report_errors(drill, e);
    dlab_service_export(drill);
    return drill->ctx->err.code;
}

/* The timeline says when and where a fault began and ended, but not its kind. */
int32_t dlab_system_recover(const void *evidence_, int32_t *place)
{
    const evidence *e = evidence_;
    int32_t trigger = TRIGGER_TRAFFIC;
    *place = DLAB_DRILL_NONE;
    for (const dlab_graph_change *c = e->changes; c < e->changes + e->change_count; c++) {
        if (c->event == DLAB_GRAPH_CROWD) trigger = TRIGGER_CROWD;
        if (c->event == DLAB_GRAPH_FAULT_ENDS) trigger = TRIGGER_STALL;
        if (c->event != DLAB_GRAPH_FAULT_BEGINS) continue;
        *place = (int32_t)c->service;
        trigger = c->replica >= 0 ? TRIGGER_REPLICAS : TRIGGER_SLOW;
    }
    for (size_t i = 0; trigger == TRIGGER_SLOW && i < e->span_count; i++)
        if (threw(e, i)) trigger = TRIGGER_ERRORS;
    return trigger;
}

int32_t dlab_system_busiest(const void *evidence_)
{
    const evidence *e = evidence_;
    int64_t place = 1;
    double longest = 0;
    for (const dlab_graph_span *span = e->spans; span < e->spans + e->span_count; span++) {
        if (span->service == 0 || !(span->began - span->arrived > longest)) continue;
        longest = span->began - span->arrived;
        place = span->service;
    }
    return (int32_t)place;
}

double dlab_system_peak(const dlab_drill_view *view, int32_t signal, int32_t place, double from, double to)
{
    double peak = NAN;
    for (const dlab_drill_sample *s = view->samples; s < view->samples + view->sample_count && s->time <= to;
         s++)
        if (s->signal == signal && s->place == place && s->time > from) peak = fmax(peak, s->value);
    return peak;
}

double dlab_system_fact(const dlab_drill_view *view, int32_t sentence, int32_t place)
{
    const dlab_drill_line *line = dlab_drill_first(view, sentence, place);
    return line != NULL ? line->a : NAN;
}

bool dlab_system_once(const dlab_drill_view *view, dlab_drill_plan *plan, int32_t action, int32_t target)
{
    if (dlab_drill_made(view, action, target) > 0) return false;
    dlab_drill_do(plan, action, target);
    return true;
}
