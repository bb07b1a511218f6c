/* See debt.h. */
#include "components/retry/debt.h"

#include "engine/frame/account.h"

static const double NOTICEABLE_DEBT = 0.02; /* as a share of the repeated attempts */
static const double DEBT_BY_CHANCE = 10;    /* attempts, or the root of their count if that is more */

double dlab_retrier_debt(const dlab_retrier *r, int64_t now)
{
    const dlab_retry *rule = r->rule;
    if (rule->retry_budget == DLAB_RETRY_BUDGET_RATE) {
        double balance = rule->retry_rate * fmin(dlab_seconds(now), DLAB_RETRY_SLOTS);
        for (int i = 0; i < DLAB_RETRY_SLOTS; i++) balance += r->credit[i];
        return fmax(-balance, 0);
    }
    if (!dlab_retry_has_bucket(rule) || rule->retry_cost == 0) return 0;
    const double lowest = rule->retry_budget == DLAB_RETRY_BUDGET_THROTTLE ? rule->retry_tokens / 2 : 0;
    return (rule->retry_tokens - fmax(r->tokens, lowest) - r->spilled) / rule->retry_cost;
}

void dlab_account_for_debt(dlab_ctx *ctx, const dlab_retry *rule, dlab_spending spent, const char *service,
                           const char *length)
{
    if (ctx->account == NULL || ctx->account->disturbed || spent.all == 0) return;
    /* Retries that were taken from a window during the warm-up are missing afterwards. */
    const bool has_window = rule != NULL && rule->retry_budget == DLAB_RETRY_BUDGET_RATE;
    const double bias = has_window ? fabs(spent.unearned) : spent.unearned;
    const double by_chance = fmax(DEBT_BY_CHANCE, sqrt(spent.all));
    const char *budget = rule != NULL ? "retry_budget" : "hedge_budget";
    dlab_happened(ctx, budget, bias > fmax(by_chance, NOTICEABLE_DEBT * spent.all),
                  "%s%s%s starts full and has not settled, so a long run may allow %s attempts: raise %s",
                  service, *service != '\0' ? ": " : "", budget, has_window ? "more or fewer" : "fewer",
                  length);
}
