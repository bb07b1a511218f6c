/* Interventions: settings of a service that an operator changes while the system runs. Nothing that happens
 * before an intervention depends on it, so runs with and without it can be compared from that moment on.
 * A setting lasts until a later row changes it. To restart a service, give it a crash in `faults`. */
#include "components/call_graph/internal.h"
#include "components/call_graph/system.h"
#include "engine/frame/account.h"

static const dlab_field columns[] = {
    DLAB_FIELD(dlab_intervention, time, DLAB_SIMULATED, .label = "Time of the change",
               .doc = "Time at which the setting changes."),
    DLAB_FIELD(dlab_intervention, setting, .choices = DLAB_NAMES(DLAB_GRAPH_SETTINGS),
               .doc = "What changes. admit: share of new calls that are let in; the others are rejected and "
                      "not retried. retry_share: callers get a retry budget of the kind `rate`. "
                      "ejection_share: ejected replicas also return. feature_flag: share of the calls to an "
                      "optional service that are made. Others: as the parameters."),
    DLAB_FIELD(dlab_intervention, service, .table = &dlab_topology_table,
               .doc = "The services whose setting changes. Empty: the first one."),
    DLAB_FIELD(dlab_intervention, value, .dflt = 1, .max = 1e8, .label = "New value",
               .doc = "New value of the setting."),
    DLAB_END,
};

const dlab_table dlab_intervention_table = {
    .name = "interventions",
    .doc = "Settings of services that change during the run.",
    .columns = columns,
    .row_size = sizeof(dlab_intervention),
};

static const dlab_intervention *rows_of(dlab_ref plan, const dlab_pool *pool)
{
    return plan.count > 0 ? (const dlab_intervention *)pool->tables[plan.table].rows + plan.first : NULL;
}

/* Why this row cannot be carried out; NULL if it can. */
static const char *why_invalid(const dlab_intervention *row, const dlab_service_row *s)
{
    const dlab_service_options *o = &s->has;
    const bool counts = row->value >= 1 && row->value == floor(row->value);
    if (dlab_policy_is_own(s->is.retry.retry) &&
        (row->setting == DLAB_SET_MAX_ATTEMPTS || row->setting == DLAB_SET_RETRY_SHARE))
        return "this setting needs retry = backoff; your own policy can change its rule by the input `now`";
    switch (row->setting) {
    case DLAB_SET_MAX_ATTEMPTS:
        return counts && row->value <= 100 ? NULL : "max_attempts must be a whole number from 1 to 100";
    case DLAB_SET_QUEUE:
        return counts || row->value == 0 ? NULL : "queue must be a whole number of at least 0";
    case DLAB_SET_REPLICAS:
        if (o->scaler.autoscaler != DLAB_SCALER_NONE) return "replicas cannot be set beside an autoscaler";
        return counts && row->value <= DLAB_REPLICAS_MAX
                   ? NULL
                   : "replicas must be a whole number in its usual range";
    case DLAB_SET_EJECTION_SHARE:
        if (o->health.outlier_detection == DLAB_OUTLIER_NONE) return "ejection_share needs outlier_detection";
        break;
    case DLAB_SET_FEATURE_FLAG:
        if (!o->optional) return "feature_flag needs a service with optional = true";
        break;
    default: break;
    }
    return row->value <= 1 ? NULL : "a share must be between 0 and 1";
}

static bool applies_to(const dlab_intervention *row, size_t number, const dlab_pool *pool)
{
    const uint32_t *listed = dlab_list_rows(pool, row->service);
    for (uint32_t k = 0; k < row->service.count; k++)
        if (listed[k] == number) return true;
    return row->service.count == 0 && number == 0;
}

int dlab_interventions_check(const dlab_service_row *services, size_t count, dlab_ref plan,
                             const dlab_pool *pool, dlab_error *err)
{
    const dlab_intervention *rows = rows_of(plan, pool);
    for (uint32_t k = 0; k < plan.count; k++)
        for (size_t i = 0; i < count; i++) {
            const dlab_intervention *row = &rows[k];
            const dlab_service_options *o = &services[i].has;
            if (!applies_to(row, i, pool)) continue;
            const char *why = why_invalid(row, &services[i]);
            if (why != NULL)
                return dlab_fail(err, DLAB_EINVAL, "row %u of table 'interventions' (value = %g): %s", k,
                                 row->value, why);
            if (row->setting == DLAB_SET_REPLICAS &&
                dlab_balancing_check(&o->balancing, (int32_t)row->value, err))
                return err->code;
        }
    return DLAB_OK;
}

int dlab_call_graph_open_interventions(graph *g, service *s)
{
    const dlab_intervention *rows = rows_of(g->what.interventions, g->ctx->pool);
    s->capacity = s->fleet_size = dlab_graph_fleet_size(&g->what, (size_t)s->number, g->ctx->pool);
    for (uint32_t k = 0; k < g->what.interventions.count; k++) {
        if (!applies_to(&rows[k], (size_t)s->number, g->ctx->pool)) continue;
        if (s->settings == NULL) {
            if ((s->settings = dlab_alloc(g->ctx, 1, sizeof *s->settings)) == NULL) return error_of(g);
            *s->settings = g->what.services[s->number];
            s->is = &s->settings->is;
            s->has = &s->settings->has;
            dlab_stream(g->ctx, &s->admit_rng, dlab_purpose_of("services.graph.admissions"),
                        (uint64_t)s->number);
        }
        if (rows[k].setting == DLAB_SET_REPLICAS && rows[k].value > s->capacity)
            s->capacity = (int32_t)rows[k].value;
        if (dlab_call_graph_after(g, dlab_ns(rows[k].time), EVENT_INTERVENE, s, k, NULL)) return error_of(g);
    }
    return dlab_step(g->ctx, g->what.interventions.count / 16);
}

/* Change the capacity of all queues. Calls that are already waiting stay, even above the new limit. */
static void limit_queues(service *s, int64_t capacity)
{
    for (replica *r = s->replicas; r < s->replicas + s->capacity; r++) {
        dlab_shedder fresh;
        dlab_shedder_open(&fresh, &s->has->shed, capacity);
        r->shedder.room = fresh.room;
        r->shedder.room_low = fresh.room_low;
    }
}

static void restore_outliers(graph *g, service *s)
{
    for (int32_t k = 0; k < s->ready; k++) {
        if (!s->health.hosts[k].ejected) continue;
        dlab_health_leave(&s->health, k);
        dlab_health_join(&s->health, k, true);
        dlab_call_graph_note_health(g, s, k);
    }
}

int dlab_call_graph_intervene(graph *g, service *s, size_t number)
{
    const dlab_intervention *row = &rows_of(g->what.interventions, g->ctx->pool)[number];
    dlab_retry *retry = &s->settings->is.retry;
    dlab_call_graph_note(g, DLAB_GRAPH_INTERVENTION, s, -1, OUTSIDE, (int64_t)number);
    dlab_asked(g->ctx, "interventions", dlab_item_at(number, row->time), true, "%s", "");
    switch (row->setting) {
    case DLAB_SET_ADMIT: s->operator_rejects = 1 - row->value; break;
    case DLAB_SET_MAX_ATTEMPTS: retry->max_attempts = (int64_t)row->value; break;
    case DLAB_SET_RETRY_SHARE:
        retry->retry_budget = DLAB_RETRY_BUDGET_RATE;
        retry->retry_share = row->value;
        retry->retry_rate = 0;
        break;
    case DLAB_SET_QUEUE: limit_queues(s, (int64_t)row->value); break;
    case DLAB_SET_REPLICAS: dlab_call_graph_resize(g, s, (int32_t)row->value); break;
    case DLAB_SET_FEATURE_FLAG: s->flagged_off = 1 - row->value; break;
    default: s->settings->has.health.ejection_share = row->value; restore_outliers(g, s);
    }
    if (dlab_recording(g->ctx)) dlab_call_graph_show_setting(g, s, row);
    return dlab_step(g->ctx, (uint64_t)s->capacity / 16);
}
