/* How well does a linearizability checker work? Histories are generated, with or without known defects, and
 * checked.
 *
 * Clients use a few objects in a closed loop. Each operation takes effect at one instant between its call and
 * its reply, so the history is linearizable unless a defect is planted (a stale read, a lost update, an
 * element handed out twice, a lock given to two clients). The verdict comes with the number of states
 * explored and, if it is no, the size of the shortest failing window before and after shrinking.
 *
 * The checker itself is verified in two ways. A history without a planted defect must not be rejected
 * (false_alarms). A history must not be accepted (missed) if a read returns a value that had certainly been
 * overwritten, by a write that began after the first had ended and ended before the read began. If each value
 * is written once, this proves the history wrong without any search.
 *
 * The metric misread shows why a checker is needed: if each operation is taken to happen at its reply,
 * correct histories look wrong as soon as operations overlap. */
#include <math.h>

#include "models/check/linearizability/internal.h"

#define BUGS(X)                                                                                           \
    X(NONE, "none", "The checker as it should be.", NULL, NULL)                                           \
    X(UNKNOWN_TREATED_AS_FAILED, "unknown_treated_as_failed",                                             \
      "Operations without a reply count as not carried out, so correct histories are rejected.",          \
      "theory.false_alarms", "crash_fraction=0.2 ops=100 keys=1 reps=60")                                 \
    X(REAL_TIME_IGNORED, "real_time_ignored",                                                             \
      "Only the order within each process is kept, not real time, so stale reads pass.", "theory.missed", \
      "values=none bug_rate=0.05 ops=16 keys=1 reps=1000")                                                \
    X(WRITE_TAKEN_AS_READ, "write_taken_as_read",                                                         \
      "A write of the present value is placed at once, like a read, although it may be needed later.",    \
      "theory.false_alarms", "values=2 ops=60 clients=8 keys=1 reps=60")

DLAB_DEFINE_BUGS(BUGS);

#define SPECIFICATIONS(X) X(AS_GENERATED, "as_generated") DLAB_SPECIFICATIONS(X)
static const char *const prunings[] = { "window",  "reads",  "equal", "earliest", "fewer",
                                        "outlook", "unique", "keys",  "lines",    NULL };

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, made, dlab_generator_fields, .group = "History"),
    DLAB_FIELD(params, specification, .choices = DLAB_NAMES(SPECIFICATIONS), .group = "Check",
               .doc = "Specification of the objects; as_generated: that of the generator's type."),
    DLAB_FIELD(params, criterion, .is_assumption = true, .choices = DLAB_NAMES(DLAB_CRITERIA),
               .label = "Consistency criterion",
               .doc =
                   "linearizability: the order keeps real time; sequential: only the order of each process."),
    DLAB_FIELD(
        params, fail_semantics, .choices = DLAB_NAMES(DLAB_FAIL_SEMANTICS), .dflt = DLAB_FAIL_MISMATCH,
        .label = "Meaning of a failed operation",
        .doc = "What a failed operation tells. never: it had no effect; mismatch: it also saw the reason, "
               "such as another value or a held lock; maybe: nothing, it may have had an effect."),
    DLAB_FIELD(params, states_max, .dflt = 1e6, .min = 1, .max = 1e12, .low = 10, .high = 1e7,
               .log_scale = true, .label = "State limit",
               .doc = "Number of states after which the verdict is unknown."),
    DLAB_FIELD(params, explain, .dflt = 1, .label = "Explanation of failures",
               .doc = "Whether to find and shrink the shortest failing window of a wrong history."),
    DLAB_FIELD(params, switched_off, .choices = prunings, .label = "Disabled search shortcuts",
               .doc = "Search shortcuts that are switched off; the verdict stays the same, the work grows."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_when conditions[] = {
    DLAB_WHEN("values", "generator != key_value|mutex"),
    DLAB_WHEN("read_fraction", "generator != mutex"),
    DLAB_WHEN("fail_semantics", "generator = cas_register|mutex"),
    DLAB_WHEN("explain", "result.linearizable != 1"),
    DLAB_WHEN_END,
};

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, linearizable, DLAB_VERDICT, .label = "Histories that pass",
               .doc = "Share of the histories that pass; an undecided one does not."),
    DLAB_FIELD(metrics, is_linearizable, DLAB_VERDICT, .label = "Linearizable histories",
               .doc = "The same share, under the name that it has in the models of stores."),
    DLAB_FIELD(metrics, undecided, DLAB_MEASURED_SHARE, .label = "Undecided histories",
               .doc = "Share of histories whose verdict is unknown."),
    DLAB_FIELD(metrics, false_alarms, DLAB_MEASURED_SHARE,
               .doc = "Share of histories without a defect that are rejected."),
    DLAB_FIELD(
        metrics, missed, DLAB_MEASURED_SHARE, .label = "Missed violations",
        .doc = "Share of histories proven wrong by a stale read that are accepted; measured for registers "
               "whose values are written once."),
    DLAB_FIELD(metrics, planted, .max = INFINITY, .label = "Planted defects",
               .doc = "Number of planted defects."),
    DLAB_FIELD(metrics, states, .max = INFINITY, .label = "States explored",
               .doc = "States explored, including those for the explanation."),
    DLAB_FIELD(metrics, dead_states, .max = INFINITY, .label = "Dead-end states",
               .doc = "States remembered as dead ends, 24 bytes each."),
    DLAB_FIELD(metrics, peak_memory, .extreme = DLAB_LARGEST, .unit = "byte", .max = INFINITY,
               .doc = "Peak memory of the check."),
    DLAB_FIELD(metrics, open_ops, .extreme = DLAB_LARGEST, .max = INFINITY,
               .label = "Peak concurrent operations",
               .doc = "Largest number of operations of one object that were open at once and got a reply."),
    DLAB_FIELD(metrics, window_ops, .max = INFINITY, .may_be_nan = true,
               .label = "Operations in the failing window",
               .doc = "Operations in the shortest failing window; NaN if the history passes."),
    DLAB_FIELD(metrics, shrunk_ops, .max = INFINITY, .may_be_nan = true,
               .label = "Operations after shrinking",
               .doc = "Operations left after shrinking it; NaN if the history passes."),
    DLAB_FIELD(metrics, misread, DLAB_MEASURED_SHARE, .label = "Histories misjudged by reply order",
               .doc = "Share of histories without a defect that look wrong if each operation is taken to "
                      "happen at its reply, among those that are decided within states_max."),
    DLAB_END,
};

static const dlab_table output_tables[] = { DLAB_CHECKED_TABLE, { .name = NULL } };

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    return dlab_check_linearizability_run(params_, metrics_, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    const int32_t s = specification_of(p), kind = p->made.kind;
    const bool plain = kind == DLAB_GENERATOR_REGISTER, cas = kind == DLAB_GENERATOR_CAS_REGISTER;
    const bool fits =
        s == specification_of(&(params){ .made.kind = kind }) ||
        ((plain || cas) && (s == DLAB_SPECIFICATION_CAS_REGISTER || s == DLAB_SPECIFICATION_KEY_VALUE)) ||
        (plain && s == DLAB_SPECIFICATION_MULTI_REGISTER);
    (void)pool;
    if (fits) return DLAB_OK;
    return dlab_fail(err, DLAB_EINVAL,
                     "specification = %s does not know the operations of generator = %s: use as_generated",
                     DLAB_NAMES(SPECIFICATIONS)[p->specification], DLAB_NAMES(DLAB_GENERATORS)[kind]);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    (void)pool;
    return (double)p->made.ops;
}

static const char *const theory_columns[] = { "false_alarms", "missed", NULL };

/* A correct checker never fails, whatever the parameters. */
static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    (void)params_;
    (void)ctx;
    values[0] = values[1] = 0;
    return DLAB_OK;
}

const dlab_model dlab_check_linearizability = {
    DLAB_DESCRIPTOR,
    .name = "check.linearizability",
    .results_version = 1,
    .headline = "x=bug_rate:0:0.02 y=linearizable by=ops:100|300|1000 explain=false reps=200",
    .essentials = "generator ops clients bug_rate crash_fraction criterion",
    .varying = DLAB_WHENS(DLAB_WHEN("planted", "bug_rate")),
    .conditions = conditions,
    .failures = "1-linearizable missed false_alarms",
    .title = "A linearizability checker on generated histories",
    .doc = "Clients use registers, stores, sets, queues, stacks, counters or locks. Their history, with "
           "operations "
           "of unknown outcome and planted defects, is searched for a legal order, object by object. The "
           "verdict "
           "is yes, no or unknown; a no comes with its shortest failing window.",
    .leaves_out = "the system itself: the histories are generated",
    .rules = DLAB_RULES({ .text = "Each operation takes effect at one instant between its call and its "
                                  "reply, unless a defect is planted." },
                        { .text = "One exact clock orders the calls and replies of all clients." }),
    .source =
        "Herlihy and Wing (ACM TOPLAS 12(3), 1990); Wing and Gong (J. Par. Distr. Comp. 17, 1993); Lowe "
        "(Concurrency Pract. Exp. 29, 2017); Horn and Kroening (FORTE 2015); Gibbons and Korach (SIAM J. "
        "Comput. 26(4), 1997)",
    .outputs = output_tables,
    .bugs = bugs,
    .check = check,
    .steps = steps,
    DLAB_THEORY,
};
