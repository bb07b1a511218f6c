/* See series.h. */
#include "models/consensus/binary/series.h"

#include <distlab/vocabulary.h>

const dlab_field dlab_binary_series_columns[] = {
    DLAB_FIELD(dlab_binary_series_row, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Start of the interval."),
    DLAB_FIELD(dlab_binary_series_row, zeros, .max = INFINITY, .may_be_nan = true,
               .label = "Undecided processes with 0",
               .doc = "Mean number of undecided processes whose latest report is 0."),
    DLAB_FIELD(dlab_binary_series_row, ones, .max = INFINITY, .may_be_nan = true,
               .label = "Undecided processes with 1",
               .doc = "Mean number of undecided processes whose latest report is 1."),
    DLAB_FIELD(dlab_binary_series_row, finished, .max = INFINITY, .may_be_nan = true,
               .label = "Decided processes", .doc = "Mean number of processes that have decided."),
    DLAB_FIELD(dlab_binary_series_row, message_rate, DLAB_MEASURED_RATE, .doc = "Messages sent per second."),
    DLAB_FIELD(dlab_binary_series_row, nodes_up, .max = INFINITY, .may_be_nan = true,
               .label = "Running processes",
               .doc = "Mean number of processes that are neither down nor paused."),
    DLAB_END,
};

int dlab_binary_series_add(dlab_binary_series *s, const dlab_record *r)
{
    const uint32_t bit = 1u << r->node;
    s->messages += r->type == DLAB_TRACE_SEND;
    if (r->type == DLAB_TRACE_CRASH || r->type == DLAB_TRACE_RESTART) s->down ^= bit;
    if (r->type == DLAB_TRACE_PAUSE || r->type == DLAB_TRACE_WAKE) s->paused ^= bit;
    for (unsigned lane = 0; r->type == DLAB_TRACE_STATE && lane <= LANE_DECIDED; lane++)
        s->lanes[lane] = lane == r->label ? s->lanes[lane] | bit : s->lanes[lane] & ~bit;
    const dlab_binary_series_row row = { .zeros.num = __builtin_popcount(s->lanes[LANE_0]),
                                         .ones.num = __builtin_popcount(s->lanes[LANE_1]),
                                         .finished.num = __builtin_popcount(s->lanes[LANE_DECIDED]),
                                         .message_rate.num = (double)s->messages,
                                         .nodes_up.num =
                                             __builtin_popcount(s->present & ~s->down & ~s->paused) };
    return dlab_readings_take(&s->readings, r->time, &row);
}
