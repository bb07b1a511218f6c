/* See patience.h. */
#include "engine/sim/patience.h"

#include <math.h>

#include <distlab/model.h>

static const double RARE = 1e-6;
static const double DRAW_MAX = 1e6; /* s; no patience is longer */

double dlab_long_draw(const dlab_distribution *d, const dlab_pool *pool)
{
    if (d->kind < 0) return 0;
    double time = 1;
    while (time < DRAW_MAX && dlab_distribution_tail(d, pool, time) > RARE) time *= 2;
    return time;
}

dlab_following_terms dlab_terms_of(int64_t arrivals_end_ns, double longest_wait, double limit)
{
    return (dlab_following_terms){ .arrivals_end_ns = arrivals_end_ns,
                                   .longest_wait = longest_wait,
                                   .has_limit = isfinite(limit),
                                   .limit = limit };
}

void dlab_terms_allow_for_faults(dlab_following_terms *terms, const dlab_faults *faults)
{
    double slowness = 1, longest_fault = 0;
    const size_t rows_in_force = faults->healed ? 0 : faults->row_count;
    for (const dlab_fault_row *row = faults->rows; row < faults->rows + rows_in_force; row++) {
        const bool is_ahead = row->time >= dlab_seconds(terms->arrivals_end_ns);
        if (row->kind == DLAB_FAULT_REPAIR && is_ahead && dlab_ns(row->time) > terms->faults_end_ns)
            terms->faults_end_ns = dlab_ns(row->time);
        if (is_ahead || row->rate > 0)
            longest_fault = fmax(longest_fault, dlab_long_draw(&row->duration, faults->host.ctx->pool));
    }
    for (const dlab_fault *fault = faults->processes; fault < faults->processes + faults->count; fault++) {
        if (!fault->active) continue;
        const int32_t kind = fault->blow.kind;
        if (fault->ends_at < INT64_MAX && fault->ends_at > terms->faults_end_ns)
            terms->faults_end_ns = fault->ends_at;
        if (kind == DLAB_FAULT_SLOW || kind == DLAB_FAULT_SLOW_LINK || kind == DLAB_FAULT_DISK_SLOW)
            slowness = fmax(slowness, faults->rows[fault->row].amount);
    }
    /* Most of a longest wait is timers, which a slow node does not stretch. So this is generous. */
    terms->longest_wait = terms->longest_wait * slowness + longest_fault;
}

bool dlab_faults_continues(const dlab_faults *faults, size_t k)
{
    return k >= faults->count || faults->rows[faults->processes[k].row].kind == DLAB_FAULT_REPAIR;
}

static bool stops_for_good(const dlab_fault_row *row)
{
    return (row->kind == DLAB_FAULT_CRASH || row->kind == DLAB_FAULT_PAUSE) && row->duration.kind < 0;
}

int64_t dlab_faults_give_up_at(const dlab_faults *faults, int64_t since_ns)
{
    bool has_endless_stop = false;
    for (size_t k = 0; k < faults->row_count; k++) has_endless_stop |= stops_for_good(&faults->rows[k]);
    if (!has_endless_stop) return INT64_MAX;

    double longest_wait = 0, last_change = 0;
    for (const dlab_fault_row *row = faults->rows; row < faults->rows + faults->row_count; row++) {
        const double length = dlab_long_draw(&row->duration, faults->host.ctx->pool);
        if (row->rate > 0) longest_wait = fmax(longest_wait, length);
        else last_change = fmax(last_change, row->time + length);
    }
    dlab_following following = dlab_following_begin((dlab_following_terms){
        .arrivals_end_ns = since_ns, .faults_end_ns = dlab_ns(last_change), .longest_wait = longest_wait });
    while (dlab_following_extend(&following, 1, 0)) continue;
    return following.until_ns;
}
