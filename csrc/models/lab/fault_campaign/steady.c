/* See steady.h. */
#include "models/lab/fault_campaign/steady.h"

#include "engine/frame/account.h"

dlab_campaign_saved dlab_campaign_trends_begin(dlab_trends *group, dlab_ctx *ctx)
{
    dlab_account *account = ctx->account;
    if (account == NULL) return (dlab_campaign_saved){ 0 };
    const dlab_campaign_saved saved = { account->trends, account->disturbed, group->runs.count };
    group->of_setups = true;
    account->trends = group;
    account->disturbed = false;
    return saved;
}

bool dlab_campaign_trends_end(dlab_campaign_saved saved, dlab_ctx *ctx)
{
    dlab_account *account = ctx->account;
    if (account == NULL) return false;
    const bool lasting = !account->disturbed;
    if (!lasting) account->trends->runs.count = saved.count;
    account->trends = saved.outer;
    account->disturbed |= saved.disturbed;
    return lasting;
}

bool dlab_campaign_is_unsettled(dlab_trends *group, const char *fault, dlab_ctx *ctx)
{
    dlab_buffer found = { .row_size = sizeof(dlab_unsettled) };
    (void)dlab_settling_judge(group->runs.rows, group->runs.count, &found, &group->memory, &ctx->err);
    const bool any = found.count > 0;
    if (any) {
        const dlab_unsettled *first = DLAB_ROWS_OF(const dlab_unsettled, found);
        const dlab_trend_source *source = group->sources.rows;
        while (source->named.name != first->name) source++;
        dlab_happened(ctx, "settling", 1,
                      "the experiment with %.60s is inconclusive, because %s has not settled; make the runs "
                      "of the subject longer, unless it grows without end",
                      *fault != '\0' ? fault : "no fault", source->named.text);
    }
    dlab_buffer_free(&found, &group->memory);
    return any;
}

void dlab_campaign_warn_of_untested(int64_t runs, double values, const char *fault, dlab_ctx *ctx)
{
    const char *name = *fault != '\0' ? fault : "no fault";
    const bool is_short = values < 4 * DLAB_HISTOGRAM_FIRST_MARK;
    if (values < 10 || (!is_short && runs >= DLAB_SETTLING_RUNS)) return;
    dlab_happened(ctx, "settling", 1,
                  "the experiment with %.60s holds only for runs of this length: %.0f %s are too few to test "
                  "whether they have settled; %s",
                  name, is_short ? values : (double)runs, is_short ? "values" : "runs",
                  is_short ? "make the runs of the subject longer" : "raise runs");
}
