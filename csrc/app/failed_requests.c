/* See failed_requests.h. */
#include "app/failed_requests.h"

#include <string.h>

/* The arguments of a merge that is repeated at several levels. */
typedef struct merging {
    dlab_column column;
    const dlab_repetitions *rows;
    dlab_variation variation;
    dlab_merged *merged;
    dlab_error *err;
} merging;

static dlab_interval merge_answers(void *arg, double q)
{
    merging *call = arg;
    dlab_interval time;
    call->column.q = q;
    (void)dlab_column_merge_next(&call->column, call->rows, call->variation, call->merged, &time, call->err);
    return time;
}

int dlab_column_merge_failed(const dlab_column *column, const dlab_repetitions *rows, const double *failed,
                             dlab_variation variation, dlab_merged *merged, dlab_interval *out,
                             dlab_error *err)
{
    const dlab_field *field = &rows->metrics->fields[column->field];
    if (dlab_rows_reserve(&merged->values, rows->n + 1, &merged->memory, err)) return err->code;
    double *answers = merged->values.rows;
    for (size_t run = 0; run < rows->n; run++) {
        dlab_histogram histogram = { .count = 0 };
        if (field->type == DLAB_HISTOGRAM)
            memcpy(&histogram, (const char *)rows->rows[run] + field->offset, sizeof histogram);
        answers[run] = (double)histogram.count;
    }
    const dlab_interval share = dlab_pool_failures(failed, answers, rows->n, &merged->level);
    merging call = { *column, rows, variation, merged, err };
    *out = dlab_count_failures(column, share, merge_answers, &call);
    return err->code;
}
