/* Budgets for retries and hedged copies start full, so a short run can spend more than it earns. */
#ifndef DISTLAB_RETRY_DEBT_H
#define DISTLAB_RETRY_DEBT_H
#include <distlab/retry.h>

static inline bool dlab_retry_has_bucket(const dlab_retry *rule)
{
    return rule->retry_budget == DLAB_RETRY_BUDGET_THROTTLE || rule->retry_budget == DLAB_RETRY_BUDGET_QUOTA;
}

/* What the callers of one service have taken from their budgets in the measured time, in attempts. */
typedef struct dlab_spending {
    double all, unearned;
} dlab_spending;

/* The retries that a budget has paid for by now (ns), less those that it has earned. */
double dlab_retrier_debt(const dlab_retrier *r, int64_t now);

/* Warn if the unearned part is noticeable. `rule` is NULL for hedged copies, and `service` may be empty.
 * `length` names what makes the run longer. */
void dlab_account_for_debt(dlab_ctx *ctx, const dlab_retry *rule, dlab_spending spent, const char *service,
                           const char *length);

#endif
