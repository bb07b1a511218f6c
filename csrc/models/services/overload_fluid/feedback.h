/* The feedback between load and retries, in rates instead of requests.
 *
 * A pool that gets x attempts per second lets a share s(x) of them succeed, and callers then make A(s)
 * attempts per request. The rate x sustains itself at an offered load of x / A(s(x)). This curve holds all
 * steady states: they are stable where it rises and unstable where it falls, and its turning points bound the
 * hysteresis. */
#ifndef DISTLAB_SERVICES_OVERLOAD_FLUID_FEEDBACK_H
#define DISTLAB_SERVICES_OVERLOAD_FLUID_FEEDBACK_H
#include <distlab/retry.h>

#define DLAB_OVERLOAD_LAWS(X) X(DLAB_OVERLOAD_CLIFF, "cliff") X(DLAB_OVERLOAD_QUEUE, "queue")
enum { DLAB_OVERLOAD_LAWS(DLAB_CODE) };

typedef struct dlab_overload_fluid {
    double pool_capacity;
    int64_t nodes, failed_nodes;
    int32_t overload_law;
    double overload_goodput;
    int64_t workers, queue;
    double timeout, error_probability;
    int64_t max_attempts, layers;
    bool repeated_failure;
    int32_t retry_budget;
    double retry_share, retry_cost, retry_credit;
} dlab_overload_fluid;

extern const dlab_field dlab_overload_fluid_fields[];

/* A steady state; rates are per second. */
typedef struct dlab_balance {
    double offered, attempts, goodput;
    bool stable;
} dlab_balance;

enum { DLAB_OVERLOAD_FLUID_POINTS = 192 };

/* Steady states in the order of their attempts, including the turning points. */
typedef struct dlab_overload_fluid_curve {
    dlab_balance at[DLAB_OVERLOAD_FLUID_POINTS];
    double collapse_load, recovery_load;
} dlab_overload_fluid_curve;

/* Attempts per second that the nodes which have not failed can serve. */
double dlab_overload_fluid_capacity(const dlab_overload_fluid *f);

/* The share of attempts that succeed at this rate. It charges its work to the run, and returns 0 once the run
 * has an error. */
double dlab_overload_fluid_success(const dlab_overload_fluid *f, double attempts, dlab_ctx *ctx);

/* Attempts at the pool per request, if each succeeds with this probability. */
double dlab_overload_fluid_amplification(const dlab_overload_fluid *f, double success);

/* Compute the curve of all steady states. */
int dlab_overload_fluid_trace(const dlab_overload_fluid *f, dlab_overload_fluid_curve *curve, dlab_ctx *ctx);

/* Find the steady states of one offered load on the curve: at least one, at most
 * DLAB_OVERLOAD_FLUID_POINTS. */
int dlab_overload_fluid_solve(const dlab_overload_fluid *f, const dlab_overload_fluid_curve *curve,
                              double offered, dlab_balance *states, int *count, dlab_ctx *ctx);

#endif
