/* A negative duration is a bug in the model, never a result. The frame looks for one when a run has ended, so
 * recording costs nothing: a histogram knows its minimum anyway. A quantity with a sign, such as the offset
 * of a clock, declares a range that starts below 0. */
#include <string.h>

#include "engine/frame/frame.h"
#include "engine/frame/ratio.h"

/* Rounding errors of times in seconds are smaller than this, and distinct simulated times differ by at least
 * 1 ns. */
#define ROUNDING 0.5e-9

bool dlab_field_is_duration(const dlab_field *f)
{
    if (f->unit == NULL || strcmp(f->unit, "s") != 0 || f->min < 0) return false;
    return f->type == DLAB_HISTOGRAM || f->max > 0; /* without a declared range, any sign is valid */
}

/* The least value in the field, in seconds; NaN if there is none. */
static double least(const dlab_field *f, const void *row)
{
    const void *at = (const char *)row + f->offset;
    switch (f->type) {
    case DLAB_HISTOGRAM: {
        const dlab_histogram *h = at;
        return h->count > 0 ? (double)h->min * (f->scale > 0 ? f->scale : 1e-9) : NAN;
    }
    case DLAB_RATIO: return dlab_ratio_value(*(const dlab_ratio *)at);
    case DLAB_ESTIMATE: return ((const dlab_estimate *)at)->mean;
    case DLAB_DOUBLE:
    case DLAB_INT: return dlab_field_number(f, row);
    default: return NAN;
    }
}

int dlab_duration_check(const dlab_field *f, const void *row, dlab_error *err)
{
    const double value = least(f, row);
    if (!(value < -ROUNDING)) return DLAB_OK;
    return dlab_fail(err, DLAB_EBROKEN, "%s has the value %g s, but a duration cannot be negative", f->name,
                     value);
}
