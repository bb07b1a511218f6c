/* See faults_patience.h. */
#include "engine/sim/faults_patience.h"

#include <math.h>

#include "engine/frame/following.h"

/* A fault of random length is awaited up to this quantile. */
static const double LENGTH_QUANTILE = 1 - 1e-6;

static bool has_endless_stop(const dlab_faults *faults)
{
    for (const dlab_fault_row *row = faults->rows; row < faults->rows + faults->row_count; row++)
        if ((row->kind == DLAB_FAULT_CRASH || row->kind == DLAB_FAULT_PAUSE) && row->duration.kind < 0)
            return true;
    return false;
}

int64_t dlab_faults_give_up_at(const dlab_faults *faults, int64_t since_ns, double longest_wait)
{
    if (faults->row_count == 0 || !has_endless_stop(faults)) return INT64_MAX;
    double last_change = 0;
    for (const dlab_fault_row *row = faults->rows; row < faults->rows + faults->row_count; row++) {
        const double length =
            row->duration.kind < 0
                ? 0
                : dlab_distribution_quantile(&row->duration, faults->host.ctx->pool, LENGTH_QUANTILE);
        if (row->rate > 0) longest_wait = fmax(longest_wait, length);
        else last_change = fmax(last_change, row->time + length);
    }
    dlab_following following = dlab_following_begin((dlab_following_terms){
        .arrivals_end_ns = since_ns, .faults_end_ns = dlab_ns(last_change), .longest_wait = longest_wait });
    while (dlab_following_extend(&following, 1, 0)) continue;
    return following.until_ns;
}
