/* Decisions: how a model lets a policy (policy.h) replace one of its rules. A decision is described by data,
 * from which the help, the calls into Python and the checks of answers are derived.
 *
 * A policy field is a choice with a decision. Its value is the number of a built-in policy, or from
 * DLAB_OWN_POLICY on a reference to a text in the pool, such as "Bucket(credit=0.1)". Only a run looks the
 * class up, so rows can be checked, stored and read without it.
 *
 *     DLAB_FIELD(params, breaker, .choices = names, DLAB_DECIDES(dlab_breaker_decision), ...)
 *
 *     c->policy = dlab_policy_open(ctx, &dlab_breaker_decision, rule->breaker, NULL);
 *     if (dlab_policy_is_set(c->policy)) return dlab_policy_call(c->policy, ALLOW, &inputs, NULL) != 0; */
#ifndef DISTLAB_DECISION_H
#define DISTLAB_DECISION_H
#include <distlab/policy.h>

/* Every build supports policies. This constant remains for programs that test it. */
#define DLAB_POLICIES 1

/* Among the arguments of DLAB_FIELD, this makes a choice a policy field. */
#define DLAB_DECIDES(decision_) .decision = &(decision_)

/* The value DLAB_OWN_POLICY + k refers to table k of the pool, which is one text with its final 0. */
enum { DLAB_OWN_POLICY = DLAB_CHOICES_MAX };

/* Is a field's value a policy of the user? Has dlab_policy_open returned an instance? */
static inline bool dlab_policy_is_own(int32_t value) { return value >= DLAB_OWN_POLICY; }
static inline bool dlab_policy_is_set(const dlab_policy *policy)
{
    return __builtin_expect(policy != NULL, 0);
}

/* The text of a checked value that is not a built-in policy. */
static inline const char *dlab_policy_text(const dlab_pool *pool, int32_t value)
{
    return (const char *)pool->tables[value - DLAB_OWN_POLICY].rows;
}

/* A time as an input. Unlike dlab_seconds it divides, which gives exactly the number that a user writes, such
 * as 0.2. */
static inline double dlab_policy_seconds(int64_t ns) { return (double)ns / 1e9; }

/* An input of a method: a member of a struct. Times are in seconds. */
typedef struct dlab_policy_input {
    const char *name, *doc, *unit;
    const char *const *choices; /* of a choice; Python gets the name */
    size_t offset;
    dlab_type type; /* double, int, bool or choice */
    bool many;      /* the member is a dlab_sequence of such values */
    bool optional;  /* a negative value or NaN means that there is none; Python gets None */
} dlab_policy_input;

#define DLAB_POLICY_INPUT(S, m, ...)                                                  \
    {                                                                                 \
        .name = #m, .offset = offsetof(S, m), .type = DLAB_TYPE_OF(S, m), __VA_ARGS__ \
    }
#define DLAB_POLICY_SEQUENCE(S, m, type_, ...)                                           \
    {                                                                                    \
        .name = #m, .offset = offsetof(S, m), .type = (type_), .many = true, __VA_ARGS__ \
    }

/* Every struct of inputs begins with `double now`. */
#define DLAB_POLICY_NOW(S) DLAB_POLICY_INPUT(S, now, .unit = "s", .doc = "Simulated time.")

/* The ways in which any call can fail, named with a prefix. A decision's own errors follow them. */
#define DLAB_CALL_ERRORS(X, prefix)        \
    X(prefix##_ERROR, "error")             \
    X(prefix##_TIMEOUT, "timeout")         \
    X(prefix##_REJECTED, "rejected")       \
    X(prefix##_UNAVAILABLE, "unavailable") \
    X(prefix##_REFUSED, "refused")

#define DLAB_ANSWERS(X)               \
    X(DLAB_ANSWER_NOTHING, "nothing") \
    X(DLAB_ANSWER_BOOL, "bool")       \
    X(DLAB_ANSWER_INT, "int")         \
    X(DLAB_ANSWER_DOUBLE, "double")   \
    X(DLAB_ANSWER_CHOICE, "choice")
typedef enum dlab_policy_answer { DLAB_ANSWERS(DLAB_CODE) } dlab_policy_answer;

typedef struct dlab_policy_method {
    const char *name, *doc;
    const dlab_policy_input *inputs; /* ended by DLAB_END; NULL: none */
    dlab_policy_answer answer;
    const char *returns;        /* completes "Returns ..." and "expected ...", with the range */
    const char *const *choices; /* of a choice; Python answers with the name */
    double max;                 /* numbers and choices are from 0 to this */
    bool optional;              /* the answer may be DLAB_POLICY_NONE */
    bool required;              /* a class must have it; any class needs some method with an answer */
} dlab_policy_method;

/* Method 0 is "open", the constructor. Method 1 is the one for which a plain Python function stands. */
enum { DLAB_POLICY_OPEN };
typedef struct dlab_decision {
    const char *name;
    const char *doc; /* what is decided, and who has an instance */
    dlab_policy_method methods[DLAB_POLICY_METHODS_MAX];
} dlab_decision;

/* What the instances of one policy in one part of a run share. */
typedef struct dlab_policy_site {
    dlab_policy_function
        functions[DLAB_POLICY_METHODS_MAX]; /* by the decision's numbers; NULL: not defined */
    const dlab_decision *decision;
    const dlab_policy_class *of;
    const char *text;          /* "Bucket(credit=0.1)" */
    const char *owner, *lacks; /* see dlab_policy_place */
    void *data;                /* for `begin` of the class */
    void *first_state;
    double *counts; /* of the instances that are closed */
    bool asked;
    bool uncounted; /* the model sets it for instances that only serve as a reference */
    bool drew;      /* a method has taken random numbers */
    dlab_rng rng;
    dlab_policy *instances;
    struct dlab_policy_site *next;
} dlab_policy_site;

/* A new instance at ctx->policy_place, which lives until the run ends. `inputs` are those of "open", or NULL.
 * The result is NULL if the value is a built-in policy, and after an error, which is left in the context. */
dlab_policy *dlab_policy_open_own(dlab_ctx *ctx, const dlab_decision *decision, int32_t value,
                                  const void *inputs);
static inline __attribute__((always_inline)) dlab_policy *
dlab_policy_open(dlab_ctx *ctx, const dlab_decision *decision, int32_t value, const void *inputs)
{
    return dlab_policy_is_own(value) ? dlab_policy_open_own(ctx, decision, value, inputs) : NULL;
}

/* Let an instance begin again, as after a crash. What it has counted is kept. */
void dlab_policy_restart(dlab_policy *policy, const void *inputs);

/* Does the class define this method? */
static inline bool dlab_policy_has(const dlab_policy *policy, int method)
{
    return policy->site->functions[method] != NULL;
}

/* Call a method, and check its answer. It draws from `rng`, or from a stream of the site if that is NULL. If
 * the method is not defined or the run has an error, the result is DLAB_POLICY_NONE if that is allowed, and
 * otherwise 0. After an error the next dlab_step ends the run. */
double dlab_policy_call(dlab_policy *policy, int method, const void *inputs, dlab_rng *rng);

/* End the run because of the method that was called last: "Bucket.retry at 1.5 s: " and this text. */
__attribute__((format(printf, 3, 4))) void dlab_policy_fail(dlab_policy *policy, double now,
                                                            const char *format, ...);

/* A model with a policy field lists DLAB_POLICY_COUNTERS last among its outputs. The engine fills it. If the
 * model's `varying` has a rule for "*", the row DLAB_POLICY_DRAWS says whether a policy drew (1 or 0). */
#define DLAB_POLICY_DRAWS "(draws)"
typedef struct dlab_policy_counter {
    dlab_name owner;
    dlab_string counter;
    double value;
} dlab_policy_counter;

extern const dlab_field dlab_policy_counter_fields[];
#define DLAB_POLICY_COUNTERS                                                                             \
    {                                                                                                    \
        .name = "policy_counters", .doc = "What your own policies have counted, including the warm-up.", \
        .columns = dlab_policy_counter_fields, .row_size = sizeof(dlab_policy_counter)                   \
    }

#endif
