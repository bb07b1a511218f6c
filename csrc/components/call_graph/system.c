/* What a graph asks of each component, and what a system must satisfy before it runs. See system.h. */
#include "components/call_graph/system.h"

#include <stdio.h>
#include <string.h>

#include "engine/containers/text.h"
#include "engine/frame/warning.h"
#include "engine/frame/setup_internal.h"
#include "engine/frame/load_changes.h"
#include "engine/sim/workload_time.h"

static const double USUAL_READ_FRACTION = 0.9;
static const double SHORTEST_CYCLE = 1e-3; /* s, assumed of a client without a think time */

static bool takes_reads(const dlab_service_row *row, const dlab_pool *pool)
{
    const dlab_setup *setup = dlab_setup_of(pool, row->model);
    const dlab_adapter *adapter = setup != NULL ? dlab_model_adapter(dlab_setup_model(setup)) : NULL;
    return adapter == NULL || adapter->takes_reads;
}

/* What is known of the calls to each row. All its callers are among the rows first .. end - 1. */
typedef struct calls_known {
    double mean[DLAB_SERVICES_MAX]; /* negative: not known yet */
    uint16_t first[DLAB_SERVICES_MAX], end[DLAB_SERVICES_MAX];
} calls_known;

static void find_callers(const dlab_call_graph *w, const dlab_pool *pool, calls_known *known)
{
    for (size_t i = 0; i < w->count; i++) {
        known->mean[i] = -1;
        known->first[i] = known->end[i] = 0;
    }
    for (size_t i = 0; i < w->count; i++) {
        const uint32_t *callees = dlab_list_rows(pool, w->services[i].calls);
        for (uint32_t k = 0; k < w->services[i].calls.count; k++) {
            if (known->end[callees[k]] == 0) known->first[callees[k]] = (uint16_t)i;
            known->end[callees[k]] = (uint16_t)(i + 1);
        }
    }
}

/* The mean number of calls to a row for each read or each write. */
static double calls_to(const dlab_call_graph *w, size_t row, bool writes, const dlab_pool *pool,
                       calls_known *known)
{
    const dlab_service_options *o = &w->services[row].has;
    const double low = w->options.low_priority_share;
    const double shares[] = { [DLAB_FOR_ALL] = 1,
                              [DLAB_FOR_HIGH] = 1 - low,
                              [DLAB_FOR_LOW] = low,
                              [DLAB_FOR_READS] = !writes,
                              [DLAB_FOR_WRITES] = writes };
    if (known->mean[row] >= 0) return known->mean[row];
    double callers = row == 0;
    for (size_t i = known->first[row]; i < known->end[row]; i++) {
        const uint32_t *callees = dlab_list_rows(pool, w->services[i].calls);
        for (uint32_t k = 0; k < w->services[i].calls.count; k++)
            if (callees[k] == row) callers += calls_to(w, i, writes, pool, known);
    }
    if (!writes && !takes_reads(&w->services[row], pool)) callers = 0;
    return known->mean[row] =
               fmin(callers * (double)o->fanout * o->call_probability * shares[o->called_for], 1e9);
}

static bool reads_reach_component(const dlab_call_graph *w, const dlab_pool *pool)
{
    calls_known known;
    find_callers(w, pool, &known);
    for (size_t i = 0; i < w->count; i++)
        if (w->services[i].model.count > 0 && calls_to(w, i, false, pool, &known) > 0) return true;
    return false;
}

double dlab_graph_read_fraction(const dlab_call_graph *w, const dlab_pool *pool)
{
    if (w->system->read_fraction >= 0) return w->system->read_fraction;
    bool divides = false, any_takes_reads = false;
    for (const dlab_service_row *s = w->services; s < w->services + w->count; s++) {
        divides |= s->has.called_for >= DLAB_FOR_READS; /* so the user expects both */
        any_takes_reads |= s->model.count > 0 && takes_reads(s, pool);
    }
    if (!any_takes_reads || !takes_reads(w->services, pool)) return 0;
    return divides || reads_reach_component(w, pool) ? USUAL_READ_FRACTION : 0;
}

void dlab_graph_mean_calls(const dlab_call_graph *w, const dlab_pool *pool, double *calls)
{
    calls_known reads, writes;
    const double fraction = w->system != NULL ? dlab_graph_read_fraction(w, pool) : 0;
    find_callers(w, pool, &reads);
    find_callers(w, pool, &writes);
    for (size_t i = 0; i < w->count; i++)
        calls[i] = fraction * calls_to(w, i, false, pool, &reads) +
                   (1 - fraction) * calls_to(w, i, true, pool, &writes);
}

static double calls_per_request(const dlab_call_graph *w, size_t row, bool writes, const dlab_pool *pool)
{
    calls_known known;
    const double reads = dlab_graph_read_fraction(w, pool);
    find_callers(w, pool, &known);
    return calls_to(w, row, writes, pool, &known) * (writes ? 1 - reads : reads);
}

/* A client of a closed load thinks, and waits at least for the work of the first service. */
static double request_rate(const dlab_call_graph *w, const dlab_pool *pool)
{
    const dlab_workload *load = w->workload;
    if (load->load == DLAB_LOAD_CLOSED) {
        const dlab_service_row *first = w->services;
        const double work = first->model.count > 0 ? 0 : dlab_distribution_mean(&first->is.service, pool);
        const double think = dlab_distribution_mean(&load->think_time, pool);
        return (double)load->clients / fmax(think + (isfinite(work) ? work : 0), SHORTEST_CYCLE);
    }
    return load->arrival_rate * (load->load == DLAB_LOAD_PARTLY_OPEN ? load->session_jobs : 1);
}

int32_t dlab_graph_fleet_size(const dlab_call_graph *w, size_t row, const dlab_pool *pool)
{
    enum { FLEET_MIN = 100, RESERVE = 8 };
    const dlab_service_row *s = &w->services[row];
    const dlab_scaler *rule = &s->has.scaler;
    if (rule->autoscaler == DLAB_SCALER_NONE || rule->max_replicas > 0) return dlab_replicas_max(&s->has);

    /* A worker can be held during the work of every other service. */
    double calls[DLAB_SERVICES_MAX], work = 0;
    dlab_graph_mean_calls(w, pool, calls);
    for (size_t i = 0; i < w->count; i++)
        work += calls[i] * dlab_distribution_mean(&w->services[i].is.service, pool);
    dlab_load_changes changes;
    const double surge =
        dlab_load_changes_read(&changes, w->faults, pool) ? dlab_load_peak(&changes, INFINITY) : 1;
    const double peak = w->workload->profile != DLAB_PROFILE_STEADY ? w->workload->peak_factor : 1;
    const double busy_workers = request_rate(w, pool) * surge * peak * work;
    const double needed = fmax(busy_workers / (double)s->is.workers / rule->target_utilisation,
                               fmax((double)s->has.replicas, (double)rule->min_replicas));
    return (int32_t)fmin(fmax(RESERVE * needed, FLEET_MIN), DLAB_REPLICAS_MAX);
}

static dlab_demand demand_of(const dlab_call_graph *w, size_t row, const dlab_pool *pool)
{
    const double rate = request_rate(w, pool);
    return (dlab_demand){ .keys = w->system->keys,
                          .users = w->system->users,
                          .zipf = w->system->zipf,
                          .connections = w->services[row].is.workers,
                          .read_rate = rate * calls_per_request(w, row, false, pool),
                          .write_rate = rate * calls_per_request(w, row, true, pool),
                          .duration = (double)w->requests / rate,
                          .has_callees = w->services[row].calls.count > 0,
                          .cold = w->system->cold_start };
}

const dlab_model *dlab_graph_model_at(const dlab_setup *setup, size_t row)
{
    const dlab_pool *pool = &setup->ready.pool;
    dlab_ref topology = { .count = 0 };
    for (const dlab_field *f = setup->model->params; f->name != NULL; f++)
        if (f->table == &dlab_topology_table)
            memcpy(&topology, (const char *)setup->ready.row + f->offset, sizeof topology);
    if (row >= topology.count) return NULL;
    const dlab_service_row *rows = pool->tables[topology.table].rows;
    const dlab_setup *inner = dlab_setup_of(pool, rows[topology.first + row].model);
    return inner != NULL ? inner->model : NULL;
}

int dlab_graph_blame(const dlab_call_graph *w, size_t row, const dlab_error *why, dlab_error *err)
{
    return dlab_fail(err, why->code, "%s: %s", w->services[row].name.text, why->text);
}

/* Is this a parameter that the graph passes on to a component, and do both have the same value? */
static bool repeats_graph(const dlab_call_graph *w, const dlab_setup *setup, const dlab_field *field)
{
    const dlab_adapter *adapter = dlab_model_adapter(setup->model);
    if (adapter == NULL || !dlab_has_word(adapter->replaced, field->name)) return false;
    const dlab_member own = dlab_member_find(dlab_graph_system_fields, field->name);
    return own.field != NULL && dlab_field_number(field, setup->row) ==
                                    dlab_field_number(own.field, (const char *)w->system + own.base);
}

/* Fit a copy of a component. An adapter refuses a load of the component's own, so first take out the values
 * that only repeat the graph's. */
static dlab_setup *fit_copy(const dlab_call_graph *w, const dlab_setup *given, const char *faults,
                            const dlab_demand *demand, dlab_error *err)
{
    dlab_setup *copy = dlab_setup_copy(given, err);
    if (copy == NULL) return NULL;
    for (int k = 0; k < given->params.count && err->code == DLAB_OK; k++)
        if (given->chosen[k] && repeats_graph(w, given, &given->params.fields[k]))
            (void)dlab_field_set_default(&given->params.fields[k], copy->row, err);
    return dlab_setup_finish(copy, faults, demand, err);
}

dlab_setup *dlab_graph_fit(const dlab_call_graph *w, size_t row, const dlab_pool *pool, dlab_demand *demand,
                           dlab_error *err)
{
    dlab_error why = { .code = DLAB_OK };
    dlab_memory memory = { .budget = DLAB_PHRASE_BYTES };
    dlab_setup *setup = NULL;
    const size_t size = dlab_graph_faults_of(w, row, pool, NULL, 0) + 1;
    char *faults = dlab_memory_realloc(&memory, NULL, 0, size, &why);
    *demand = demand_of(w, row, pool);
    if (faults != NULL) {
        (void)dlab_graph_faults_of(w, row, pool, faults, size);
        setup = fit_copy(w, dlab_setup_of(pool, w->services[row].model), faults, demand, &why);
        dlab_memory_free(&memory, faults, size);
    }
    if (setup == NULL) (void)dlab_graph_blame(w, row, &why, err);
    return setup;
}

int dlab_graph_find(const dlab_call_graph *w, const char *text, size_t length, size_t *rest)
{
    int found = -1;
    size_t longest = 0;
    for (size_t i = 0; i < w->count; i++) {
        const size_t own = strlen(w->services[i].name.text);
        if (own <= longest || own > length || strncmp(text, w->services[i].name.text, own) != 0) continue;
        if (own < length && (text[own] != '.' || own + 1 == length)) continue;
        found = w->services[i].model.count > 0 ? (int)i : -1;
        longest = own;
    }
    *rest = longest < length ? length - longest - 1 : 0;
    return found;
}

int dlab_graph_wanted(const dlab_call_graph *w, size_t row, const dlab_pool *pool, uint32_t *tables,
                      bool *scene, dlab_error *err)
{
    const char *at = dlab_phrase_text(pool, w->system->component_tables);
    *tables = 0;
    *scene = false;
    for (size_t length, rest; *(at += strspn(at, "| ")) != '\0'; at += length) {
        char name[DLAB_NAME_MAX];
        length = strcspn(at, "|");
        const int owner = dlab_graph_find(w, at, length, &rest);
        if (owner < 0 || rest == 0)
            return dlab_fail(err, DLAB_ENAME,
                             "expected a component and one of its tables, such as db.trace, got '%.*s'",
                             (int)(length < 80 ? length : 80), at);
        if ((size_t)owner != row) continue;
        (void)snprintf(name, sizeof name, "%.*s", (int)(rest < sizeof name ? rest : sizeof name - 1),
                       at + length - rest);
        if (strcmp(name, "scene") == 0) {
            *scene = true;
            continue;
        }
        const int table =
            dlab_model_output(dlab_setup_model(dlab_setup_of(pool, w->services[row].model)), name, err);
        if (table < 0) return err->code;
        *tables |= 1u << table;
    }
    return DLAB_OK;
}

static bool gets_more_replicas(const dlab_call_graph *w, size_t row, const dlab_pool *pool)
{
    for (uint32_t k = 0; k < w->interventions.count; k++) {
        const dlab_intervention *change =
            (const dlab_intervention *)pool->tables[w->interventions.table].rows + w->interventions.first + k;
        const uint32_t *services = dlab_list_rows(pool, change->service);
        if (change->setting != DLAB_SET_REPLICAS) continue;
        if (change->service.count == 0 && row == 0) return true;
        for (uint32_t i = 0; i < change->service.count; i++)
            if (services[i] == row) return true;
    }
    return false;
}

static int check_component_row(const dlab_call_graph *w, size_t row, const dlab_pool *pool, dlab_error *err)
{
    const dlab_service_row *s = &w->services[row];
    if (s->has.replicas > 1 || s->has.scaler.autoscaler != DLAB_SCALER_NONE ||
        gets_more_replicas(w, row, pool))
        return dlab_fail(
            err, DLAB_EINVAL,
            "the row of a component needs replicas = 1 and no autoscaler; its model has the nodes");
    if (s->has.slow_replicas > 0 || s->has.dimmer.dimmer != DLAB_DIMMER_NONE)
        return dlab_fail(err, DLAB_EINVAL,
                         "slow_replicas and dimmer change the service time, which a component has not");
    if (s->has.inherent_share > 0 || s->has.contention > 0 || s->has.coherency > 0)
        return dlab_fail(err, DLAB_EINVAL,
                         "a component has no service time: set inherent_share, contention and coherency to 0 "
                         "in its row");
    if (!takes_reads(s, pool) &&
        (s->has.called_for == DLAB_FOR_READS || (row == 0 && dlab_graph_read_fraction(w, pool) > 0)))
        return dlab_fail(err, DLAB_EINVAL, "its model takes only writes: %s",
                         row == 0 ? "set read_fraction = 0" : "called_for cannot be reads");
    return DLAB_OK;
}

/* Fit a component, and refuse it if that replaces a value that its setup has chosen. */
static int check_fit(const dlab_call_graph *w, size_t row, const dlab_pool *pool, dlab_error *err)
{
    dlab_demand demand;
    const dlab_setup *given = dlab_setup_of(pool, w->services[row].model);
    dlab_setup *fitted = dlab_graph_fit(w, row, pool, &demand, err);
    for (int k = 0; fitted != NULL && k < given->params.count; k++) {
        const dlab_field *field = &given->params.fields[k];
        if (!given->chosen[k] || field->type == DLAB_TABLE) continue; /* the graph only adds to `faults` */
        if (repeats_graph(w, given, field)) continue;
        if (memcmp(given->row + field->offset, fitted->row + field->offset, dlab_type_size(field->type)) != 0)
            (void)dlab_fail(err, DLAB_EINVAL,
                            "%s: leave out %s of %s: as a component, it runs with another value",
                            w->services[row].name.text, field->name, given->model->name);
    }
    dlab_setup_close(fitted);
    return err->code;
}

int dlab_graph_check_components(const dlab_call_graph *w, const dlab_pool *pool, dlab_error *err)
{
    for (size_t i = 0; w->system == NULL && i < w->count; i++)
        if (w->services[i].has.called_for >= DLAB_FOR_READS)
            return dlab_fail(err, DLAB_EINVAL,
                             "called_for = reads or writes needs a service that is a model");
    if (w->system == NULL) return DLAB_OK;
    for (size_t i = 0; i < w->count; i++)
        if (w->services[i].model.count > 0 && w->services[i].name.text[0] == '\0')
            return dlab_fail(err, DLAB_EINVAL, "row %zu of table 'topology' has a model, so it needs a name",
                             i);
    if (dlab_graph_check_faults(w, pool, err)) return err->code;
    for (size_t i = 0; i < w->count; i++) {
        dlab_error why = { .code = DLAB_OK };
        uint32_t tables;
        bool scene;
        if (w->services[i].model.count == 0) continue;
        if (check_fit(w, i, pool, err) || dlab_graph_wanted(w, i, pool, &tables, &scene, err))
            return err->code;
        if (check_component_row(w, i, pool, &why)) return dlab_graph_blame(w, i, &why, err);
    }
    return DLAB_OK;
}

/* The fitted setup of a row; NULL if it is no component. */
static dlab_setup *fitted_or_null(const dlab_call_graph *w, size_t row, const dlab_pool *pool,
                                  dlab_demand *demand)
{
    dlab_error ignored = { .code = DLAB_OK };
    const bool is_component = w->system != NULL && w->services[row].model.count > 0;
    return is_component ? dlab_graph_fit(w, row, pool, demand, &ignored) : NULL;
}

/* Mark the rows behind this one, or only those that its reads reach. */
static void mark_behind(const dlab_call_graph *w, size_t row, bool by_reads, const dlab_pool *pool,
                        bool *marks)
{
    const uint32_t *callees = dlab_list_rows(pool, w->services[row].calls);
    for (uint32_t k = 0; k < w->services[row].calls.count; k++) {
        const dlab_service_row *s = &w->services[callees[k]];
        const bool skipped = by_reads && (!takes_reads(s, pool) || s->has.called_for == DLAB_FOR_WRITES);
        if (marks[callees[k]] || skipped) continue;
        marks[callees[k]] = true;
        mark_behind(w, callees[k], by_reads, pool, marks);
    }
}

/* The store that a cache reaches only through a component without reads; NULL if its misses have a source. */
static const dlab_service_row *unread_store(const dlab_call_graph *w, size_t cache, const dlab_pool *pool)
{
    bool behind[DLAB_SERVICES_MAX] = { false }, read[DLAB_SERVICES_MAX] = { false };
    bool hidden[DLAB_SERVICES_MAX] = { false };
    const dlab_service_row *store = NULL;
    mark_behind(w, cache, false, pool, behind);
    mark_behind(w, cache, true, pool, read);
    for (size_t i = 0; i < w->count; i++)
        if (behind[i] && !takes_reads(&w->services[i], pool)) mark_behind(w, i, false, pool, hidden);
    for (size_t i = 0; i < w->count; i++) {
        const dlab_service_row *s = &w->services[i];
        if (read[i] && (s->calls.count == 0 || s->model.count > 0)) return NULL;
        if (store == NULL && hidden[i] && s->calls.count == 0 && takes_reads(s, pool)) store = s;
    }
    return store;
}

/* Warn of a store behind a log that gets only the writes or only the reads. called_for holds for all callers
 * of a row, so the remedy for both is a service in between that passes the reads on. */
static void warn_of_stores(const dlab_call_graph *w, size_t i, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_service_row *s = &w->services[i];
    const dlab_service_row *store =
        calls_per_request(w, i, false, pool) > 0 ? unread_store(w, i, pool) : NULL;
    if (store != NULL)
        dlab_warn_about(to, DLAB_WARNING_SETTING, s->name.text,
                        "%s: its misses never read %s, because the way there takes only writes. Let it also "
                        "call a new row 'name=reader, calls=%s, called_for=reads, service=0'",
                        s->name.text, store->name.text, store->name.text);
    for (uint32_t k = 0; !takes_reads(s, pool) && k < s->calls.count; k++) {
        store = &w->services[dlab_list_rows(pool, s->calls)[k]];
        if (store->has.called_for != DLAB_FOR_READS) continue;
        dlab_warn_about(to, DLAB_WARNING_SETTING, store->name.text,
                        "%s: called_for=reads also keeps out the writes of %s. Instead, send reads through a "
                        "new row 'name=reader, calls=%s, called_for=reads, service=0'",
                        store->name.text, s->name.text, store->name.text);
    }
}

static void warn_of_history(const dlab_call_graph *w, const dlab_pool *pool, dlab_warnings *to)
{
    if (!w->system->check_history ||
        (dlab_graph_read_fraction(w, pool) > 0 && reads_reach_component(w, pool)))
        return;
    dlab_warn_about(to, DLAB_WARNING_UNUSED, "check_history",
                    "check_history has no effect unless reads reach a component");
}

static void warn_of_component(const dlab_call_graph *w, size_t i, const dlab_pool *pool, dlab_warnings *to)
{
    dlab_demand demand;
    dlab_setup *setup = fitted_or_null(w, i, pool, &demand);
    if (setup == NULL) return;
    if (demand.read_rate + demand.write_rate > 0) dlab_part_warnings(setup, w->services[i].name.text, to);
    dlab_setup_close(setup);
}

/* Warn if a chosen warm-up takes the first requests of the crowd. */
static void warn_of_early_crowd(const dlab_call_graph *w, const dlab_pool *pool, dlab_warnings *to)
{
    if (w->options.crowd == 0 || w->skip == 0) return;
    const double wait = w->count > 1 ? 0 : dlab_distribution_mean(&w->services[0].is.service, pool);
    const double crowd_time = dlab_load_unchanged_time(w->faults, pool, w->options.crowd_time);

    /* A warm-up that is given in seconds, and ends as the crowd arrives, may be rounded up by one request. */
    const double skipped = (double)w->skip - 1;
    if (dlab_workload_time_of(w->workload, pool, skipped, wait) < crowd_time) return;
    dlab_warn_about(to, DLAB_WARNING_WARMUP, "crowd",
                    "the crowd comes too early: the first %lld requests are the warm-up, so metrics leave "
                    "out the first requests of the crowd; set warmup_fraction=0",
                    (long long)w->skip);
}

void dlab_graph_warn(const dlab_call_graph *w, const dlab_pool *pool, dlab_warnings *to)
{
    warn_of_early_crowd(w, pool, to);
    if (w->system == NULL) return;
    for (size_t i = 0; i < w->count; i++) warn_of_component(w, i, pool, to);
    warn_of_history(w, pool, to);
    for (size_t i = 0; i < w->count; i++)
        if (w->services[i].model.count > 0) warn_of_stores(w, i, pool, to);
}

double dlab_graph_steps(const dlab_call_graph *w, const dlab_pool *pool)
{
    double sum = 0;
    for (size_t i = 0; i < w->count; i++) {
        dlab_demand demand;
        dlab_setup *setup = fitted_or_null(w, i, pool, &demand);
        const double own = setup != NULL ? dlab_setup_steps(setup) : NAN;
        dlab_setup_close(setup);
        sum += isnan(own) ? 0 : own;
    }
    return sum;
}
