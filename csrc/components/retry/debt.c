/* See debt.h. */
#include "components/retry/debt.h"

#include "engine/frame/account.h"

static const double NOTICEABLE_DEBT = 0.05; /* as a share of the repeated attempts */
static const double DEBT_BY_CHANCE = 10;    /* attempts; besides two standard deviations of their count */

double dlab_retrier_debt(const dlab_retrier *r, int64_t now)
{
    const dlab_retry *rule = r->rule;
    if (rule->retry_budget == DLAB_RETRY_BUDGET_RATE) {
        double balance = rule->retry_rate * fmin(dlab_seconds(now), DLAB_RETRY_SLOTS);
        for (int i = 0; i < DLAB_RETRY_SLOTS; i++) balance += r->credit[i];
        return fmax(-balance, 0);
    }
    const double lowest = rule->retry_budget == DLAB_RETRY_BUDGET_THROTTLE ? rule->retry_tokens / 2 : 0;
    return rule->retry_cost > 0 ? (rule->retry_tokens - fmax(r->tokens, lowest)) / rule->retry_cost : 0;
}

void dlab_account_for_debt(dlab_ctx *ctx, const char *service, double change, double repeated,
                           const char *length)
{
    if (ctx->account == NULL || ctx->account->disturbed || repeated == 0) return;
    const double by_chance = fmax(DEBT_BY_CHANCE, 2 * sqrt(repeated));
    dlab_happened(ctx, "retry_budget", fabs(change) > fmax(by_chance, NOTICEABLE_DEBT * repeated),
                  "%s%sthe budget for retries or hedging starts full and has not settled, so a long run may "
                  "allow %s of them: raise %s",
                  service, *service != '\0' ? ": " : "", change > 0 ? "fewer" : "more", length);
}
