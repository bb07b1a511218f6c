/* See timed_faults.h. */
#include "engine/frame/timed_faults.h"

#include <string.h>

#include <distlab/faults.h>
#include <distlab/workload.h>

#include "engine/frame/load_changes.h"
#include "engine/frame/load_model.h"

/* A row of parameters, and who is told of its faults. */
typedef struct walk {
    const dlab_model *model;
    dlab_situation situation;
    void (*visit)(void *arg, const dlab_timed_fault *fault);
    void *arg;
} walk;

static bool applies(const walk *w, const char *parameter)
{
    return dlab_parameter_applies(w->model, &w->situation, parameter);
}

static double mean_of(const dlab_distribution *time, const dlab_pool *pool)
{
    return time->kind < 0 ? INFINITY : dlab_distribution_mean(time, pool);
}

/* A parameter that is a number, or the mean of a distribution; `off` if it is off, or if the name is NULL. */
static double value_of(const walk *w, const char *name, double off)
{
    if (name == NULL) return off;
    const dlab_member m = dlab_member_find(w->model->params, name);
    const char *owner = (const char *)w->situation.params + m.base;
    if (m.field == NULL || dlab_field_is_off(m.field, owner)) return off;
    if (m.field->type != DLAB_DISTRIBUTION) return dlab_field_number(m.field, owner);
    return mean_of((const dlab_distribution *)(const void *)(owner + m.field->offset), w->situation.pool);
}

static double rate_of(const walk *w, const char *name)
{
    const double value = value_of(w, name, 0);
    if (!(value > 0)) return 0;
    const char *unit = dlab_member_find(w->model->params, name).field->unit;
    return unit != NULL && strcmp(unit, "s") == 0 ? 1 / value : value;
}

static void visit_plan(const walk *w)
{
    const dlab_pool *pool = w->situation.pool;
    const dlab_ref plan = dlab_plan_of(w->model, w->situation.params, pool);
    for (uint32_t k = 0; k < plan.count; k++) {
        const dlab_fault_row *row = (const dlab_fault_row *)pool->tables[plan.table].rows + plan.first + k;
        if (row->by_hand || !(row->time >= 0)) continue;
        if (row->kind == DLAB_FAULT_LOAD && !dlab_changes_load(row)) continue;
        const dlab_timed_fault fault = { .parameter = "faults",
                                         .row = (int)k,
                                         .time = row->time,
                                         .length = mean_of(&row->duration, pool),
                                         .rate = row->rate > 0 ? row->rate : 0 };
        w->visit(w->arg, &fault);
    }
}

static void visit_parameter(const walk *w, const dlab_fault_time *row)
{
    const double time = value_of(w, row->time, -1);
    if (time < 0 || isinf(time) || !applies(w, row->time)) return;
    if (row->when != NULL && !dlab_cached_condition_holds(w->model, &w->situation, row->time, row->when))
        return;
    const dlab_timed_fault fault = { .parameter = row->time,
                                     .row = -1,
                                     .time = time,
                                     .length = row->is_lasting ? INFINITY : value_of(w, row->length, 0),
                                     .rate = rate_of(w, row->repeats) };
    w->visit(w->arg, &fault);
}

static void visit_profile(const walk *w)
{
    const int profile = (int)value_of(w, "profile", DLAB_PROFILE_STEADY);
    if (profile != DLAB_PROFILE_PULSE && profile != DLAB_PROFILE_RAMP) return;
    const double burst_share = value_of(w, "burst_share", -1);
    if (burst_share < 0 || value_of(w, "peak_factor", 1) == 1 || !applies(w, "period")) return;
    const double end = value_of(w, "period", 0);
    const double length = profile == DLAB_PROFILE_PULSE ? end * burst_share : end;
    const dlab_timed_fault fault = { .parameter = "period",
                                     .row = -1,
                                     .time = end - length,
                                     .length = length,
                                     .is_profile = true,
                                     .is_ramp = profile == DLAB_PROFILE_RAMP };
    w->visit(w->arg, &fault);
}

void dlab_timed_faults_each(const dlab_model *model, const dlab_situation *situation,
                            void (*visit)(void *arg, const dlab_timed_fault *fault), void *arg)
{
    walk w = { model, *situation, visit, arg };
    w.situation.strict = true;
    visit_plan(&w);
    visit_profile(&w);
    for (const dlab_fault_time *row = model->fault_times; row != NULL && row->time != NULL; row++)
        visit_parameter(&w, row);
}

static int check_name(const dlab_model *model, const char *name, bool may_be_drawn, dlab_error *err)
{
    if (name == NULL) return DLAB_OK;
    const dlab_field *f = dlab_member_find(model->params, name).field;
    if (f != NULL && (f->type == DLAB_DOUBLE || (may_be_drawn && f->type == DLAB_DISTRIBUTION)))
        return DLAB_OK;
    return dlab_fail(err, DLAB_EINVAL, "model %s: fault_times expects a parameter that is a %s, got '%.48s'",
                     model->name, may_be_drawn ? "double or a distribution" : "double", name);
}

int dlab_timed_faults_check(const dlab_model *model, dlab_error *err)
{
    dlab_condition condition;
    for (const dlab_fault_time *row = model->fault_times; row != NULL && row->time != NULL; row++)
        if (check_name(model, row->time, true, err) || check_name(model, row->length, true, err) ||
            check_name(model, row->repeats, false, err) ||
            (row->when != NULL && dlab_condition_open_text(&condition, model, row->time, row->when, err)))
            return DLAB_EINVAL;
    return DLAB_OK;
}
