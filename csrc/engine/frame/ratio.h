/* The one rule by which a ratio becomes a number. */
#ifndef DISTLAB_FRAME_RATIO_H
#define DISTLAB_FRAME_RATIO_H
#include <math.h>

#include <distlab/field.h>

/* NaN if the denominator is 0, whatever the numerator: nothing was measured. */
static inline double dlab_ratio_value(dlab_ratio r) { return r.den != 0 ? r.num / r.den : NAN; }

#endif
