/* The trends of a worker's runs, see <distlab/settling.h>. */
#ifndef DISTLAB_FRAME_TRENDS_H
#define DISTLAB_FRAME_TRENDS_H
#include <distlab/model.h>
#include <distlab/settling.h>

#include "engine/containers/rows.h"

/* A histogram that has been seen, and whether it is a transient at the point where it was seen last. */
typedef struct dlab_trend_source {
    dlab_trend_name named;
    uint64_t point;
    bool transient;
    double measured; /* the seconds for which the run measures; infinite if its parameters do not say */
} dlab_trend_source;

/* It starts zeroed. */
typedef struct dlab_trends {
    uint64_t point;   /* of the current run */
    double shortfall; /* see dlab_trends_expect */
    bool of_setups;   /* a setup notes its histograms even if it does not run as a component */
    DLAB_TYPED_ROWS(dlab_trend) runs;
    DLAB_TYPED_ROWS(dlab_trend_source) sources;
    dlab_memory memory;
} dlab_trends;

/* Note the trend of a histogram of the model or component that has just run, before it is packed. It does
 * nothing unless the account of the context has trends. An error is left in the context. */
void dlab_trends_note(dlab_ctx *ctx, const dlab_field *field, const dlab_histogram *h);

/* Say that the means of this run are too low by this share, by the theory of its start. That covers a start
 * which is too slow for a few runs to show. */
void dlab_trends_expect(dlab_ctx *ctx, double shortfall);

void dlab_trends_free(dlab_trends *trends);

#endif
