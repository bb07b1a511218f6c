/* See call.h. */
#include "engine/frame/call.h"

#include <string.h>

#include "engine/containers/text.h"
#include "engine/frame/default_warmup.h"
#include "engine/frame/mechanisms.h"

void dlab_mark_chosen(bool *chosen, const dlab_model *model, const dlab_layout *params, const char *name)
{
    const char *own_name = dlab_own_parameter(model, name);
    const dlab_listed_word parameter = { own_name, strcspn(own_name, ".") };
    for (int k = 0; k < params->count; k++) chosen[k] |= dlab_word_is(parameter, params->names[k]);
}

/* Fail at the first row whose warm-up the frame would shorten, because it takes it for the default. */
static int refuse_shortening(const dlab_call *call, dlab_run_times times, dlab_error *err)
{
    dlab_memory memory = { .budget = (size_t)1 << 30 };
    dlab_ready ready;
    (void)dlab_ready_open(&ready, call->model, call->params, &call->pool, call->catalogue, &memory, err);
    for (size_t k = 0; k < call->row_count && err->code == DLAB_OK; k++) {
        const void *row = (const char *)call->rows + k * call->model->params_size;
        if (!dlab_default_warmup_fills_run(times, row)) continue;
        dlab_error invalid = { .code = DLAB_OK };
        const double warmup = dlab_field_number(times.warmup, row);
        if (call->watch != NULL && dlab_must_stop(call->watch)) (void)dlab_fail(err, DLAB_ESTOP, "stopped");
        else if (dlab_ready_row(&ready, row, call->watch, &invalid) == DLAB_OK &&
                 dlab_field_number(times.warmup, ready.row) != warmup)
            (void)dlab_fail(err, DLAB_EINVAL, "%s: warmup = %g s must be below duration = %g s",
                            call->model->name, warmup, dlab_field_number(times.duration, row));
    }
    dlab_ready_close(&ready);
    return err->code;
}

int dlab_call_settle(const dlab_call *call, dlab_error *err)
{
    if (call->switched != NULL && dlab_mechanisms_settle(call, err)) return err->code;
    const dlab_run_times times = dlab_run_times_of(call->params);
    const bool has_chosen_warmup = times.warmup != NULL && call->chosen[times.warmup - call->params->fields];
    return has_chosen_warmup ? refuse_shortening(call, times, err) : DLAB_OK;
}
