/* A setting takes effect, or is refused.
 *
 * A parameter applies under a condition, such as "limiter != none" for `rate_limit`. If a call sets the
 * parameter and leaves out the switch, the switch is turned on at all points of the call. If that is not
 * possible, and the setting can apply at no point, the setting is idle. */
#ifndef DISTLAB_FRAME_MECHANISMS_H
#define DISTLAB_FRAME_MECHANISMS_H
#include "engine/frame/call.h"
#include "engine/frame/condition.h"

/* Turn on the switches that the chosen settings need, in the rows and in their tables. Then give each idle
 * setting to call->idle, or fail with the first one if that is NULL. */
int dlab_mechanisms_settle(const dlab_call *call, dlab_error *err);

/* Whether a value asks for something, unlike None, False, 0 and the choices "none" and "off". */
bool dlab_value_is_on(const dlab_field *field, const void *row, const dlab_pool *pool);

/* Write the warning that a setting is idle: it names the parts of its condition that fail. */
void dlab_describe_idle(dlab_warning *warning, const char *setting, const dlab_condition *condition,
                        const dlab_situation *situation);

#endif
