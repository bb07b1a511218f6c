/* Whether the treated runs of an experiment have settled, by the test of a sweep (<distlab/settling.h>). */
#ifndef DISTLAB_FAULT_CAMPAIGN_STEADY_H
#define DISTLAB_FAULT_CAMPAIGN_STEADY_H
#include "engine/frame/trends.h"

/* What the account of the campaign held before a run of its subject. */
typedef struct dlab_campaign_saved {
    dlab_trends *outer;
    bool disturbed;
    size_t count; /* of the group's trends */
} dlab_campaign_saved;

/* Let the next run of the subject note its trends in those of its group. */
dlab_campaign_saved dlab_campaign_trends_begin(dlab_trends *group, dlab_ctx *ctx);

/* Restore the account after that run. A run with a timed event is about a transient, and leaves no trends:
 * that gives false. */
bool dlab_campaign_trends_end(dlab_campaign_saved saved, dlab_ctx *ctx);

/* Whether the group has not settled, of which the call then warns. An error is left in the context. */
bool dlab_campaign_is_unsettled(dlab_trends *group, const char *fault, dlab_ctx *ctx);

/* Warn if the runs, or the values in each, are too few for that test. Single values are no queue. */
void dlab_campaign_warn_of_untested(int64_t runs, double values, const char *fault, dlab_ctx *ctx);

#endif
