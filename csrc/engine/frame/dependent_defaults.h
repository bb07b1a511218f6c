/* Defaults that follow from other settings; see `dependent` of dlab_adapter, and dlab_product_value. */
#ifndef DISTLAB_FRAME_DEPENDENT_DEFAULTS_H
#define DISTLAB_FRAME_DEPENDENT_DEFAULTS_H
#include "engine/frame/call.h"

/* Whether the default of `arrival_rate` follows from a parameter `arrival_times`. */
bool dlab_takes_recorded_arrivals(const dlab_layout *params);

/* Write them into each valid row of a call, and mark them in call->derived. `read_path` is what a host asks
 * for, or DLAB_READ_PATH_UNSTATED. */
int dlab_dependent_defaults_settle(const dlab_call *call, int32_t read_path, dlab_error *err);

/* Write and mark the values of the products that the rows name. This comes after the switches, which win. */
int dlab_product_values_settle(const dlab_call *call, dlab_error *err);

#endif
