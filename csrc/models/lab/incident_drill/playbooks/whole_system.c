/* See whole_system.h. */
#include "models/lab/incident_drill/playbooks/whole_system.h"

#include <string.h>

#include "components/call_graph/system.h"
#include "models/caching/tier/tier.h"
#include "models/lab/incident_drill/incident_drill.h"
#include "engine/frame/ratio.h"

enum { FAR_AWAY = 1000 }; /* s; after the end of every drill */

/* `jobs` has a margin of six standard deviations, so that requests keep coming until after the end. */
void dlab_whole_begin(dlab_drill *drill, double rate, double surge)
{
    const double end = drill->playbook->duration + drill->playbook->interval;
    const double jobs = rate * (end + (surge - 1) * (end - drill->start));
    dlab_drill_write(drill,
                     "services.graph(arrival_rate=%.6f, jobs=%.0f, warmup_fraction=0, drain_time=0, "
                     "interval=%g, span_sampling=0.02, timeout=1, queue=128",
                     rate, jobs + 6 * sqrt(jobs), drill->playbook->interval);
    if (surge > 1)
        dlab_drill_write(drill, ", profile=pulse, period=%d, burst_share=%.9f, peak_factor=%.6f", FAR_AWAY,
                         1 - drill->start / FAR_AWAY, surge);
}

void dlab_whole_fault(dlab_drill *drill, const char *kind, const char *node, double time, double duration,
                      double amount)
{
    dlab_drill_write(drill, ", faults+=(kind=%s, node=%s, time=%.6f", kind, node, time);
    if (amount > 0) dlab_drill_write(drill, ", amount=%.6f", amount);
    if (isfinite(duration)) dlab_drill_write(drill, ", duration=%.6f", duration);
    dlab_drill_write(drill, ")");
}

void dlab_whole_set(dlab_drill *drill, double time, const char *setting, int32_t place, double value)
{
    dlab_drill_write(drill, ", interventions+=(time=%.6f, setting=%s, service=%s, value=%g)", time, setting,
                     drill->playbook->places[place].name, value);
}

int dlab_whole_run(dlab_drill *drill, const char *tables, uint64_t queueing)
{
    const double interval = drill->playbook->interval;
    dlab_drill_write(drill, ", component_tables=%s)", tables);
    if (dlab_drill_run(drill, "load service_load timeline spans components component_rows"))
        return drill->ctx->err.code;
    const dlab_drill_table load = dlab_drill_table_of(drill, "load"),
                           services = dlab_drill_table_of(drill, "service_load");
    const dlab_load_interval *users = load.rows;
    for (size_t i = 0; i < load.count; i++)
        dlab_drill_measure(drill, users[i].time + interval, SIGNAL_REQUESTS, 0,
                           users[i].offered.num / interval);
    const dlab_service_interval *rows = services.rows;
    const double *latency = dlab_drill_column(drill, "service_load", "latency_mean");
    for (size_t i = 0; latency != NULL && i < services.count; i++) {
        const dlab_service_interval *row = &rows[i];
        const bool queues = (queueing & DLAB_PLACE_BIT(row->service)) != 0;
        dlab_service_measure(drill, row, latency[i], queues);
        if (queues && row->rejected.num > 0 && row->queue_length > 0)
            dlab_drill_log(drill, row->time + interval, WHOLE_QUEUE_FULL, (int32_t)row->service,
                           DLAB_DRILL_NONE, row->rejected.num, 0);
    }
    dlab_service_export(drill);
    return drill->ctx->err.code;
}

/* The graph hands the tables of its components on in pieces, which are joined here. */
dlab_drill_table dlab_whole_table(dlab_drill *drill, int32_t place, const char *name, size_t row_size)
{
    dlab_error *err = &drill->ctx->err;
    const dlab_drill_table pieces = dlab_drill_table_of(drill, "component_rows"), none = { .table = NULL };
    if (err->code) return none;
    const dlab_model *model = dlab_graph_model_at(drill->record->setup, (size_t)place);
    const int t = DLAB_CHECK(err, model != NULL) ? -1 : dlab_model_output(model, name, err);
    if (t < 0 || DLAB_CHECK(err, model->outputs[t].row_size == row_size)) return none;
    const dlab_component_bytes *first = pieces.rows, *end = first + pieces.count;
    while (first < end && (first->service != place || first->table != t)) first++;
    size_t count = 0, size = 0;
    for (; first + count < end && first[count].service == place && first[count].table == t; count++)
        size += (size_t)first[count].bytes;
    char *bytes = dlab_alloc(drill->ctx, size / sizeof(double) + 1, sizeof(double));
    if (bytes == NULL) return none;
    for (size_t k = 0, at = 0; k < count; at += (size_t)first[k++].bytes)
        memcpy(bytes + at, (const char *)&first[k] + offsetof(dlab_component_bytes, word0),
               (size_t)first[k].bytes);
    return (dlab_drill_table){ .table = &model->outputs[t], .rows = bytes, .count = size / row_size };
}

double dlab_whole_metric(dlab_drill *drill, int32_t place, const char *name)
{
    const dlab_drill_table table = dlab_drill_table_of(drill, "components");
    const dlab_component_metric *rows = table.rows;
    for (size_t i = 0; i < table.count; i++)
        if (rows[i].service == place && strcmp(rows[i].name.text, name) == 0)
            return dlab_ratio_value(rows[i].value);
    (void)dlab_fail(&drill->ctx->err, DLAB_ENAME, "%s has no metric %s", drill->playbook->places[place].name,
                    name);
    return NAN;
}

dlab_drill_table dlab_whole_report_cache(dlab_drill *drill, int32_t place, int32_t signal)
{
    const dlab_drill_table table = dlab_whole_table(drill, place, "load", sizeof(dlab_tier_load_row));
    const dlab_tier_load_row *rows = table.rows;
    for (size_t i = 0; i < table.count; i++)
        dlab_drill_measure(drill, rows[i].time + drill->playbook->interval, signal, place,
                           dlab_ratio_value(rows[i].hit_ratio));
    return table;
}

void dlab_whole_chain(dlab_drill *drill, int32_t first, int32_t last)
{
    for (int32_t k = first; k < last; k++) dlab_drill_log(drill, 0, WHOLE_CALLS, k, k + 1, 0, 0);
}

dlab_whole_injection dlab_whole_first_fault(dlab_drill *drill)
{
    const dlab_drill_table table = dlab_drill_table_of(drill, "timeline");
    const dlab_graph_change *rows = table.rows;
    dlab_whole_injection fault = { DLAB_DRILL_NONE, DLAB_DRILL_NONE, false };
    for (size_t i = 0; i < table.count; i++) {
        if (rows[i].event == DLAB_GRAPH_FAULT_BEGINS && fault.place == DLAB_DRILL_NONE)
            fault = (dlab_whole_injection){ (int32_t)rows[i].service, (int32_t)rows[i].replica, false };
        fault.ended |= rows[i].event == DLAB_GRAPH_FAULT_ENDS && rows[i].service == fault.place &&
                       rows[i].time < drill->playbook->duration;
    }
    return fault;
}

double dlab_whole_recent(const dlab_drill_view *view, int32_t signal, int32_t place, double over)
{
    return dlab_drill_mean(view, signal, place, view->now - over, view->now);
}

double dlab_whole_usual(const dlab_drill_view *view, int32_t signal, int32_t place, double paged)
{
    return dlab_drill_mean(view, signal, place, 0, 0.4 * paged);
}
