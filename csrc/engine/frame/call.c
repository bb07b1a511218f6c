/* See call.h. */
#include "engine/frame/call.h"

#include <string.h>

#include "engine/containers/text.h"
#include "engine/frame/lengths.h"
#include "engine/frame/mechanisms.h"

void dlab_mark_chosen(bool *chosen, const dlab_model *model, const dlab_layout *params, const char *name)
{
    const char *own_name = dlab_own_parameter(model, name);
    const dlab_listed_word parameter = { own_name, strcspn(own_name, ".") };
    for (int k = 0; k < params->count; k++) chosen[k] |= dlab_word_is(parameter, params->names[k]);
}

int dlab_call_settle(const dlab_call *call, dlab_error *err)
{
    if (call->switched != NULL && dlab_mechanisms_settle(call, err)) return err->code;
    return dlab_lengths_settle(call, err);
}
