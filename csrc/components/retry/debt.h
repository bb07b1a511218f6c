/* Budgets for retries and hedged copies start full, so a short run can spend more than it earns. */
#ifndef DISTLAB_RETRY_DEBT_H
#define DISTLAB_RETRY_DEBT_H
#include <distlab/retry.h>

/* The retries that a budget has paid for and not earned back by now, ns. */
double dlab_retrier_debt(const dlab_retrier *r, int64_t now);

/* Warn if the debt of a service's callers has changed noticeably in the measured time, in which they repeated
 * this many attempts. `service` may be empty, and `length` is the parameter that makes the run longer. */
void dlab_account_for_debt(dlab_ctx *ctx, const char *service, double change, double repeated,
                           const char *length);

#endif
