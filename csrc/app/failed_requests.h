/* Times that are merged over repetitions with their failed requests; see engine/frame/omissions.h. */
#ifndef DISTLAB_APP_FAILED_REQUESTS_H
#define DISTLAB_APP_FAILED_REQUESTS_H
#include "app/app.h"
#include "engine/frame/omissions.h"

/* Like dlab_column_merge_next, but each run's share in `failed` counts as infinitely slow. The influence of
 * the runs is of use only if the result is finite. */
int dlab_column_merge_failed(const dlab_column *column, const dlab_repetitions *rows, const double *failed,
                             dlab_variation variation, dlab_merged *merged, dlab_interval *out,
                             dlab_error *err);

#endif
