/* See default_warmup.h. */
#include "engine/frame/default_warmup.h"

#include <string.h>

/* The longest share that any model's defaults leave unmeasured, because a short run needs it most. */
static const double WARMUP_SHARE = 0.5;

/* The parameter of this name if it is a time; otherwise NULL. */
static const dlab_field *find_time(const dlab_layout *params, const char *name)
{
    for (const dlab_field *field = params->fields; field < params->fields + params->count; field++)
        if (strcmp(field->name, name) == 0) return field->type == DLAB_DOUBLE ? field : NULL;
    return NULL;
}

dlab_run_times dlab_run_times_of(const dlab_layout *params)
{
    const dlab_run_times times = { find_time(params, "warmup"), find_time(params, "duration") };
    return times.warmup != NULL && times.duration != NULL ? times : (dlab_run_times){ NULL, NULL };
}

bool dlab_default_warmup_fills_run(dlab_run_times times, const void *row)
{
    if (times.warmup == NULL) return false;
    if (dlab_field_is_off(times.warmup, row) || dlab_field_is_off(times.duration, row)) return false;
    const double warmup = dlab_field_number(times.warmup, row);
    const double length = dlab_field_number(times.duration, row);
    return warmup == times.warmup->dflt && length > 0 && warmup >= length;
}

bool dlab_shrink_default_warmup(const dlab_layout *params, void *row)
{
    const dlab_run_times times = dlab_run_times_of(params);
    if (!dlab_default_warmup_fills_run(times, row)) return false;
    const double warmup = WARMUP_SHARE * dlab_field_number(times.duration, row);
    return dlab_field_set_number(times.warmup, row, warmup, NULL) == DLAB_OK;
}
