/* See call.h. */
#include "engine/frame/call.h"

#include <string.h>

#include <distlab/component.h>

#include "engine/containers/text.h"
#include "engine/frame/dependent_defaults.h"
#include "engine/frame/lengths.h"
#include "engine/frame/mechanisms.h"

void dlab_mark_chosen(bool *chosen, const dlab_model *model, const dlab_layout *params, const char *name)
{
    const char *own_name = dlab_own_parameter(model, name);
    const dlab_listed_word parameter = { own_name, strcspn(own_name, ".") };
    for (int k = 0; k < params->count; k++)
        if (dlab_word_is(parameter, params->names[k])) chosen[k] = true;
}

bool dlab_call_has_chosen(const dlab_call *call, const char *name)
{
    const int k = dlab_layout_number(call->params, name);
    return k >= 0 && call->chosen[k];
}

/* Has the call chosen a rate among the parameters of a group? */
static bool has_chosen_rate(const dlab_call *call, const char *group)
{
    for (int k = 0; k < call->params->count; k++) {
        const dlab_field *field = &call->params->fields[k];
        const bool is_rate = field->unit != NULL && strcmp(field->unit, "1/s") == 0;
        if (call->chosen[k] && is_rate && field->group == group) return true;
    }
    return false;
}

/* `clients` without a rate means a closed load. Usually its condition says so, but a model whose clients
 * serve both kinds of load has none. */
static void close_load_of_clients(const dlab_call *call)
{
    const int load = dlab_layout_number(call->params, "load");
    if (load < 0 || call->chosen[load] || !dlab_call_has_chosen(call, "clients")) return;
    const int clients = dlab_layout_number(call->params, "clients");
    const dlab_field *count = &call->params->fields[clients], *kind = &call->params->fields[load];
    if (count->when != NULL || !count->optional || kind->type != DLAB_CHOICE ||
        has_chosen_rate(call, count->group))
        return;

    bool has_clients = false;
    const size_t size = call->model->params_size;
    for (size_t k = 0; k < call->row_count; k++)
        has_clients |= !dlab_field_is_off(count, (char *)call->rows + k * size);
    dlab_error refusal = { .code = DLAB_OK };
    for (size_t k = 0; k < call->row_count && has_clients; k++)
        call->switched[load] = dlab_field_set_text(kind, (char *)call->rows + k * size, "closed", NULL, NULL,
                                                   &refusal) == DLAB_OK;
}

int dlab_call_settle(const dlab_call *call, dlab_error *err)
{
    const bool keeps_defaults = call->is_form || call->keeps_lengths;
    if (!keeps_defaults && dlab_dependent_defaults_settle(call, DLAB_READ_PATH_UNSTATED, err))
        return err->code;
    if (call->switched != NULL) close_load_of_clients(call);
    if (call->switched != NULL && dlab_mechanisms_settle(call, err)) return err->code;
    if (!keeps_defaults && dlab_product_values_settle(call, err)) return err->code;
    return dlab_lengths_settle(call, err);
}
