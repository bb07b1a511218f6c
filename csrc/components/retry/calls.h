/* The parameter `retry` for a model that has a retry rule of its own. The model numbers its calls and says
 * when their attempts begin and end. This keeps the times that a policy needs; other runs store nothing.
 *
 *     s->retries = dlab_retry_calls_open(ctx, p->retry, callers);
 *     dlab_retry_call_begin(s->retries, id, caller, attempt, now);
 *     wait = dlab_retry_is_own(s->retries) ? dlab_retry_call_end(s->retries, id, error, now) : built_in(s);
 *
 * Times are in ns. The inline functions do nothing without a policy. */
#ifndef DLAB_RETRY_CALLS_H
#define DLAB_RETRY_CALLS_H
#include <distlab/retry.h>

typedef struct dlab_retry_calls dlab_retry_calls;

dlab_retry_calls *dlab_retry_calls_open_own(dlab_ctx *ctx, int32_t policy, int64_t callers);
void dlab_retry_call_begin_own(dlab_retry_calls *calls, size_t id, uint32_t caller, int64_t attempt,
                               int64_t now);
void dlab_retry_call_drop_own(dlab_retry_calls *calls, size_t id);
void dlab_retry_caller_restart_own(dlab_retry_calls *calls, uint32_t caller);

#define DLAB_RETRY_INLINE static inline __attribute__((always_inline))

/* An instance for each caller. NULL for the built-in rule, and after an error, which the context keeps. */
DLAB_RETRY_INLINE dlab_retry_calls *dlab_retry_calls_open(dlab_ctx *ctx, int32_t policy, int64_t callers)
{
    return dlab_policy_is_own(policy) ? dlab_retry_calls_open_own(ctx, policy, callers) : NULL;
}

DLAB_RETRY_INLINE bool dlab_retry_is_own(const dlab_retry_calls *calls)
{
    return __builtin_expect(calls != NULL, 0);
}

/* An attempt (1: the first) begins, in place of any that is under way. Memory grows with the largest id.
 * A caller without an instance is ignored. */
DLAB_RETRY_INLINE void dlab_retry_call_begin(dlab_retry_calls *calls, size_t id, uint32_t caller,
                                             int64_t attempt, int64_t now)
{
    if (dlab_retry_is_own(calls)) dlab_retry_call_begin_own(calls, id, caller, attempt, now);
}

/* A call ends without an outcome, unless it has ended already. */
DLAB_RETRY_INLINE void dlab_retry_call_drop(dlab_retry_calls *calls, size_t id)
{
    if (dlab_retry_is_own(calls)) dlab_retry_call_drop_own(calls, id);
}

/* A caller has crashed, so its instance begins again. Its calls go on unless they are dropped. */
DLAB_RETRY_INLINE void dlab_retry_caller_restart(dlab_retry_calls *calls, uint32_t caller)
{
    if (dlab_retry_is_own(calls)) dlab_retry_caller_restart_own(calls, caller);
}

/* The latest attempt has ended with this error, or with DLAB_RETRY_NO_ERROR. Returns the wait before the next
 * one, or -1. A late success may also arrive during that wait. A call that is not open is ignored. */
int64_t dlab_retry_call_end(dlab_retry_calls *calls, size_t id, int32_t error, int64_t now);

/* The same in two steps, between which the model adds inputs. `rng` is as for dlab_policy_call. */
dlab_retry_inputs dlab_retry_call_inputs(const dlab_retry_calls *calls, size_t id, int32_t error,
                                         int64_t now);
int64_t dlab_retry_call_ask(dlab_retry_calls *calls, size_t id, dlab_retry_inputs *inputs, dlab_rng *rng);

/* The same for a failure that cannot be retried. */
void dlab_retry_call_fail(dlab_retry_calls *calls, size_t id, int32_t error, int64_t now);

/* The clock begins again: drop all calls and restart all instances. Unless the pass so far `counts`,
 * counters and random numbers begin again too. */
void dlab_retry_calls_rewind(dlab_retry_calls *calls, bool counts);

#endif
