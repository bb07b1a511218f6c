/* See dependent_defaults.h. */
#include "engine/frame/dependent_defaults.h"

#include <string.h>

#include <distlab/component.h>
#include <distlab/workload.h>

#include "engine/containers/text.h"
#include "engine/frame/condition_cache.h"
#include "engine/frame/mechanisms.h"

typedef struct survey {
    const dlab_call *call;
    const dlab_adapter *adapter;
    int32_t read_path;
    dlab_ready ready;
    char *settled; /* a copy of the prepared row */
    char chosen[DLAB_FIELDS_MAX * DLAB_NAME_MAX];
} survey;

static void settle_row(survey *s, char *row)
{
    const dlab_call *call = s->call;
    const dlab_layout *params = call->params;
    dlab_error invalid = { .code = DLAB_OK };
    if (dlab_ready_row(&s->ready, row, call->watch, &invalid)) return;
    dlab_appender chosen = dlab_appender_of(s->chosen, sizeof s->chosen);
    for (int k = 0; k < params->count; k++)
        if (call->chosen[k] || !dlab_field_is_default(&params->fields[k], row))
            dlab_append(&chosen, "%s ", params->names[k]);

    const char *prepared = s->ready.row;
    memcpy(s->settled, prepared, call->model->params_size);
    s->adapter->set_dependent(s->settled, &s->ready.pool,
                              (dlab_terms){ .chosen = s->chosen, .read_path = s->read_path });
    for (int k = 0; k < params->count; k++) {
        const dlab_field *field = &params->fields[k];
        const size_t size = dlab_type_size(field->type);
        if (memcmp(s->settled + field->offset, prepared + field->offset, size) == 0 ||
            !dlab_has_word(s->adapter->dependent, field->name) || dlab_has_word(s->chosen, field->name))
            continue;
        memcpy(row + field->offset, s->settled + field->offset, size);
        if (call->derived != NULL) call->derived[k] = true;
    }
}

/* Would a chosen setting lose its effect if the prepared row became s->settled? */
static bool disables_setting(const survey *s)
{
    const dlab_call *call = s->call;
    const dlab_situation before = { .params = s->ready.row,
                                    .pool = &s->ready.pool,
                                    .expects_triggers = true };
    const dlab_situation after = { .params = s->settled, .pool = &s->ready.pool, .expects_triggers = true };
    for (int k = 0; k < call->params->count; k++) {
        const char *name = call->params->names[k];
        if (call->chosen[k] && dlab_value_is_on(&call->params->fields[k], before.params, before.pool) &&
            dlab_parameter_applies(call->model, &before, name) &&
            !dlab_parameter_applies(call->model, &after, name))
            return true;
    }
    return false;
}

static void bring_product_values(survey *s, char *row)
{
    const dlab_call *call = s->call;
    const dlab_field *fields = call->params->fields;
    for (const dlab_product_value *brought = call->model->product_values; brought->name != NULL; brought++) {
        const dlab_field *product = &fields[dlab_layout_number(call->params, brought->parameter)];
        const int k = dlab_layout_number(call->params, brought->name);
        if (dlab_field_number(product, row) != brought->product) continue;
        if (call->chosen[k] || !dlab_field_is_default(&fields[k], row)) continue;
        dlab_error invalid = { .code = DLAB_OK };
        if (dlab_ready_row(&s->ready, row, call->watch, &invalid)) return;
        memcpy(s->settled, s->ready.row, call->model->params_size);
        if (dlab_field_set_number(&fields[k], s->settled, brought->value, NULL) || disables_setting(s))
            continue;
        dlab_field_copy(&fields[k], row, &fields[k], s->settled);
        if (call->derived != NULL) call->derived[k] = true;
    }
}

/* Let recorded arrivals keep their own pace. */
static void take_recorded_rate(survey *s, char *row)
{
    const dlab_call *call = s->call;
    const int k = dlab_layout_number(call->params, "arrival_rate");
    const dlab_field *rate = &call->params->fields[k];
    dlab_error invalid = { .code = DLAB_OK };
    if (!dlab_field_is_default(rate, row) || dlab_ready_row(&s->ready, row, call->watch, &invalid)) return;
    const dlab_field *recording = &call->params->fields[dlab_layout_number(call->params, "arrival_times")];
    dlab_ref ref;
    memcpy(&ref, (const char *)s->ready.row + recording->offset, sizeof ref);
    if (ref.count < 2) return;
    const dlab_arrival *arrivals = (const dlab_arrival *)s->ready.pool.tables[ref.table].rows + ref.first;
    const double span = arrivals[ref.count - 1].time - arrivals[0].time;
    if (!(span > 0)) return;
    /* A rate outside the range is stored too, so that the row is refused and does not run at the default. */
    dlab_field_store(rate, row, (ref.count - 1) / span);
    if (call->derived != NULL && !dlab_field_is_default(rate, row)) call->derived[k] = true;
}

bool dlab_takes_recorded_arrivals(const dlab_layout *params)
{
    const int k = dlab_layout_number(params, "arrival_times");
    return k >= 0 && params->fields[k].type == DLAB_TABLE &&
           strcmp(params->fields[k].table->name, "arrival_times") == 0 &&
           dlab_layout_number(params, "arrival_rate") >= 0;
}

static int visit_rows(const dlab_call *call, int32_t read_path, void (*visit)(survey *, char *row),
                      dlab_error *err)
{
    dlab_model unchecked = *call->model; /* a row can be invalid until it has these defaults */
    unchecked.check = NULL;
    dlab_memory memory = { .budget = (size_t)1 << 30 };
    dlab_arena arena = { .memory = &memory };
    survey *s = dlab_arena_alloc(&arena, 1, sizeof *s, err);
    if (s == NULL) return err->code;
    s->call = call;
    s->adapter = dlab_model_adapter(call->model);
    s->read_path = read_path;
    s->settled = dlab_arena_alloc(&arena, 1, unchecked.params_size, err);
    if (s->settled != NULL)
        (void)dlab_ready_open(&s->ready, &unchecked, call->params, &call->pool, call->catalogue, &memory,
                              err);
    for (size_t k = 0; k < call->row_count && err->code == DLAB_OK; k++) {
        if (call->watch != NULL && dlab_must_stop(call->watch)) (void)dlab_fail(err, DLAB_ESTOP, "stopped");
        else visit(s, (char *)call->rows + k * unchecked.params_size);
    }
    dlab_ready_close(&s->ready);
    dlab_arena_free(&arena);
    return err->code;
}

int dlab_dependent_defaults_settle(const dlab_call *call, int32_t read_path, dlab_error *err)
{
    const bool has_rate =
        dlab_call_has_chosen(call, "arrival_rate") || dlab_call_has_chosen(call, "offered_load");
    if (dlab_call_has_chosen(call, "arrival_times") && !has_rate &&
        dlab_takes_recorded_arrivals(call->params) && visit_rows(call, read_path, take_recorded_rate, err))
        return err->code;
    const dlab_adapter *adapter = dlab_model_adapter(call->model);
    if (adapter == NULL || adapter->dependent == NULL || adapter->set_dependent == NULL) return DLAB_OK;
    return visit_rows(call, read_path, settle_row, err);
}

int dlab_product_values_settle(const dlab_call *call, dlab_error *err)
{
    if (call->model->product_values == NULL) return DLAB_OK;
    return visit_rows(call, DLAB_READ_PATH_UNSTATED, bring_product_values, err);
}
