/* The named arguments in the text of a distribution, such as sigma in "lognormal(median=5ms, sigma=1)". */
#ifndef DISTLAB_BASE_DISTRIBUTION_ARGUMENTS_H
#define DISTLAB_BASE_DISTRIBUTION_ARGUMENTS_H
#include <distlab/error.h>

#include "engine/containers/text.h"

typedef enum { DLAB_NO_ARGUMENT, DLAB_ARGUMENT_WITHOUT_UNIT, DLAB_ARGUMENT_WITH_UNIT } dlab_argument_kind;

/* Whether users can write an argument with this name, and whether it has the unit of the values. */
dlab_argument_kind dlab_argument_classify(const char *name);

/* Append the text of a distribution with another value for one argument, which the text must name once.
 * `name` is that of the setting, such as "db.service.sigma". */
int dlab_argument_replace(dlab_appender *to, const char *text, const char *name, const char *value,
                          dlab_error *err);

#endif
