/* Retries: which failed calls are made again, when, and what keeps them in bounds. A component that models
 * splice in (DLAB_GROUP). It knows no network and no scheduler: the model says that an attempt begins and how
 * it ended, and is told how long to wait for the next one.
 *
 * The wait before retry n is min(backoff * backoff_factor^(n - 1), backoff_max), times a random factor: none,
 * 0 to 1 (full: AWS SDKs, Envoy) or 0.8 to 1.2 (narrow: gRPC). backoff is a distribution, usually a constant.
 * A budget belongs to one caller and callee:
 *   throttle: a bucket of retry_tokens. A failure takes retry_cost, a success gives retry_credit back, and
 *     retries need more than half a bucket (gRPC, proposal A6).
 *   quota: a retry takes retry_cost; a success returns what its last retry took, or retry_credit (AWS SDKs).
 *   concurrency: retries under way are at most retry_share of all calls under way, or retry_floor if that is
 *     more (Envoy's retry budget). It limits how many there are at once, not their rate.
 *   rate: in 10 s at most retry_share of the calls, and retry_rate more each second (Finagle).
 * A policy of your own (policy.h) replaces all of this, including the limit on attempts. */
#ifndef DISTLAB_RETRY_H
#define DISTLAB_RETRY_H
#include <distlab/decision.h>

#define DLAB_JITTERS(X) X(NONE, "none") X(FULL, "full") X(NARROW, "narrow")
#define DLAB_RETRY_BUDGETS(X)     \
    X(NONE, "none")               \
    X(THROTTLE, "throttle")       \
    X(QUOTA, "quota")             \
    X(CONCURRENCY, "concurrency") \
    X(RATE, "rate")

enum {
#define X(code, name) DLAB_JITTER_##code,
    DLAB_JITTERS(X)
#undef X
};
enum {
#define X(code, name) DLAB_RETRY_BUDGET_##code,
    DLAB_RETRY_BUDGETS(X)
#undef X
};

/* Parameters, as a model holds them: DLAB_GROUP(params, retry, dlab_retry_fields). */
typedef struct dlab_retry {
    int64_t max_attempts; /* the first one included */
    dlab_distribution backoff;
    double backoff_factor, backoff_max;
    int32_t jitter, retry_budget;
    double retry_tokens, retry_cost, retry_credit;
    double retry_share, retry_rate;
    int64_t retry_floor;
    int32_t retry; /* 0: the rule above; or your own policy */
} dlab_retry;

extern const dlab_field dlab_retry_fields[];

/* The decision "retry". Its methods are "retry", which returns the seconds to wait or DLAB_POLICY_NONE,
 * "record" and "begin". All take dlab_retry_inputs. */
extern const dlab_decision dlab_retry_decision;

/* A policy that asks for more attempts of one call ends the run. */
enum { DLAB_RETRY_ATTEMPTS_MAX = 60000 };

/* DLAB_RETRY_ERROR, _TIMEOUT, _REJECTED, _UNAVAILABLE, _REFUSED, _CONFLICT and _DEADLOCK. */
#define DLAB_RETRY_ERRORS(X) \
    DLAB_CALL_ERRORS(X, DLAB_RETRY) X(DLAB_RETRY_CONFLICT, "conflict") X(DLAB_RETRY_DEADLOCK, "deadlock")
enum { DLAB_RETRY_NO_ERROR = -1, DLAB_RETRY_ERRORS(DLAB_CODE) };

/* Times are in seconds. What a model does not know is NaN or -1. */
typedef struct dlab_retry_inputs {
    double now;
    int64_t attempt; /* 1: the first */
    bool ok;
    bool retryable; /* the attempt failed in a way that permits a retry */
    int32_t error;
    double latency, elapsed; /* since the attempt began, and since the call began */
    double time_left;        /* until the call's deadline; INFINITY without one */
    double previous_wait;    /* before this attempt; 0 before the first */
    double retry_after;      /* the wait that the server asks for */
    int64_t replica;
    bool low_priority;
    int64_t in_flight, retrying; /* of the instance's other calls: attempts under way, and calls that retry */
} dlab_retry_inputs;

/* The inputs for attempt k, which ends now (ns) with this error or DLAB_RETRY_NO_ERROR.
 * The model adds what else it knows. */
dlab_retry_inputs dlab_retry_inputs_of(int64_t k, int32_t error, int64_t now);

/* The parameter `retry` of a model; what follows is at least its .doc. */
extern const char *const dlab_retry_rules[];
#define DLAB_RETRY_FIELD(S, ...)                                                         \
    DLAB_FIELD(S, retry, .choices = dlab_retry_rules, DLAB_DECIDES(dlab_retry_decision), \
               .label = "Retry policy", __VA_ARGS__)

/* What one caller remembers of one callee. */
enum { DLAB_RETRY_SLOTS = 10 };
typedef struct dlab_retrier {
    const dlab_retry *rule;
    dlab_sampler wait;
    double tokens;
    int64_t calls;   /* attempts under way */
    int64_t retries; /* retries under way or waiting for their back-off */
    union {
        double credit[DLAB_RETRY_SLOTS]; /* rate: of each of the last seconds */
        double spilled; /* throttle, quota: tokens that were earned while the bucket was full */
    };
    int64_t second;
    dlab_policy *policy; /* NULL: the built-in rule */
} dlab_retrier;

/* Begin with a full bucket. */
int dlab_retrier_open(dlab_retrier *r, const dlab_retry *rule, dlab_ctx *ctx);

/* Forget everything, as after a crash of the caller. Its calls are gone. */
void dlab_retrier_restart(dlab_retrier *r);

/* Attempt k of a call (1: the first) begins now, ns. */
void dlab_retrier_begin(dlab_retrier *r, int64_t k, int64_t now);

/* Attempt k has ended: how many ns to wait before the next one; -1: there is none. */
int64_t dlab_retrier_end(dlab_retrier *r, int64_t k, bool success, int64_t now, dlab_rng *rng);

/* The same with more inputs, if the retrier has a policy. The retrier adds in_flight and retrying. */
int64_t dlab_retrier_ask(dlab_retrier *r, dlab_retry_inputs *inputs, dlab_rng *rng);

/* Tell the policy of a failure that it is not asked about, before dlab_retrier_stop or
 * dlab_retrier_copy_failed. */
void dlab_retrier_record(dlab_retrier *r, dlab_retry_inputs *inputs);

/* Attempt k has ended without success, and the caller makes no further one: the failure cannot be retried, or
 * the call is withdrawn. Only a failure that `counts` drains a throttle. */
void dlab_retrier_stop(dlab_retrier *r, int64_t k, bool counts);

/* The call is withdrawn while it waits for its next attempt. */
static inline void dlab_retrier_withdraw(dlab_retrier *r) { r->retries--; }

/* Does a throttle forbid retries now? It forbids hedged copies too. */
bool dlab_retrier_throttled(const dlab_retrier *r);

/* One of the hedged copies of an attempt has failed. Would a throttle forbid the next copy once it counts
 * this failure? If the attempt goes on, dlab_retrier_copy_failed counts it, else dlab_retrier_end. */
bool dlab_retrier_throttled_by_failure(const dlab_retrier *r);
void dlab_retrier_copy_failed(dlab_retrier *r);

#endif
