/* Fields: one row per parameter, metric or table column says everything about it once. The NumPy dtype,
 * the Python signature, the docstring, the stub, the slider, the CLI flag, the reference page and the
 * generated C header are derived from these rows. Name, offset and type come from the struct member. */
#ifndef DISTLAB_FIELD_H
#define DISTLAB_FIELD_H
#include <math.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <distlab/distribution.h>
#include <distlab/error.h>
#include <distlab/histogram.h>

typedef enum dlab_type {
    /* parameters and columns; the first four are metrics too */
    DLAB_DOUBLE,       /* double */
    DLAB_INT,          /* int64_t */
    DLAB_BOOL,         /* bool */
    DLAB_CHOICE,       /* int32_t: index of one name */
    DLAB_FLAGS,        /* uint32_t: a set of names, bit i is choice i */
    DLAB_DISTRIBUTION, /* dlab_distribution */
    DLAB_TABLE,        /* dlab_ref: rows of a table of the call */
    /* metrics only; the type says how repetitions merge */
    DLAB_RATIO,     /* dlab_ratio: by parts */
    DLAB_ESTIMATE,  /* dlab_estimate: by weight, t interval over repetitions */
    DLAB_HISTOGRAM, /* dlab_histogram: by buckets, quantiles never averaged */
    DLAB_COMPONENT, /* a spliced field table; never seen after flattening */
    /* columns only */
    DLAB_NAME, /* dlab_name: what the row is called */
    DLAB_LIST, /* dlab_list: rows of a table, by name or number */
    DLAB_TEXT, /* dlab_string: any text; output tables only */
    /* parameters of experiments, see setup.h; both can also be columns of an input table */
    DLAB_PHRASE, /* dlab_phrase: text of any length */
    DLAB_MODEL   /* dlab_model_ref: another model with its parameters */
} dlab_type;

/* Rows first .. first + count - 1 of one table of the call's pool. */
typedef struct dlab_ref {
    uint32_t table, first, count;
} dlab_ref;

/* The name of a row, or empty. A name has at most 63 bytes, like that of a Kubernetes service. It is not a
 * number and contains none of  , ; | = ( ) */
enum { DLAB_NAME_BYTES = 64 };
typedef struct dlab_name {
    char text[DLAB_NAME_BYTES];
} dlab_name;

/* A text in an output table, such as an identifier; zeros fill the rest. */
enum { DLAB_TEXT_BYTES = 40 };
typedef struct dlab_string {
    char text[DLAB_TEXT_BYTES];
} dlab_string;

/* Rows of a table, in the order given. As written it refers to names (or numbers) in the pool, rows of
 * dlab_name; a run finds numbers there, rows of uint32_t: dlab_list_rows of model.h. */
typedef struct dlab_list {
    uint32_t table, first, count;
} dlab_list;

/* Text in the pool: rows of one byte, the last of which is 0. No rows: off, or a blank cell. */
typedef struct dlab_phrase {
    uint32_t table, first, count;
} dlab_phrase;

/* A model with its parameters. As written it is a phrase, "queueing.station(servers=2)", and no rows mean the
 * field's default; a run finds a dlab_setup there. As a column it must be `optional`: no rows mean none. */
typedef struct dlab_model_ref {
    uint32_t table, first, count;
} dlab_model_ref;

typedef struct dlab_ratio {
    double num, den;
} dlab_ratio;

/* Count a value (or whether something holds) in a mean; weight 1: one case as any other. */
static inline void dlab_ratio_add(dlab_ratio *ratio, double value, double weight)
{
    ratio->num += weight * value;
    ratio->den += weight;
}

/* A mean with its standard error over n independent pieces (batches, cycles). */
typedef struct dlab_estimate {
    double mean, se;
    int64_t n;
} dlab_estimate;

/* A metric that is the extreme of something over the time of a run is that over all repetitions, too. */
typedef enum dlab_extreme { DLAB_NO_EXTREME, DLAB_LARGEST, DLAB_SMALLEST } dlab_extreme;

/* To which time a column of a series belongs. Plots place its values by this. */
typedef enum dlab_timing {
    DLAB_WHOLE_ROW,  /* `time`: a row is a moment; another column: it is about that moment, or the interval */
    DLAB_AT_START,   /* `time`: a row is the interval that starts then; another column: it is read then */
    DLAB_AT_END,     /* a column that is read at the end of the interval */
    DLAB_AT_CHANGE,  /* `time`: there is a row for each change */
    DLAB_SINCE_EVENT /* `time`: a moment, counted from an event and not from the start of the run */
} dlab_timing;

typedef struct dlab_field {
    const char *name;
    const char *unit;                /* SI: "s", "1/s", "byte", "byte/s", "ppm"; NULL: dimensionless */
    const char *display;             /* preferred display unit, such as "ms"; NULL: unit */
    const char *doc;                 /* one sentence */
    const char *group;               /* heading in help and sliders; NULL: that of the field above */
    const char *const *choices;      /* choice and flags: NULL-terminated names */
    const struct dlab_table *table;  /* table reference: what the rows look like; list, and number of a row in
                                        an output table: whose rows */
    const struct dlab_field *fields; /* component: its own field table */
    const char *prefix;              /* component: put before each of its names; NULL: nothing */
    const char *text;                /* distribution, model: default in text form; NULL: off */
    size_t offset;
    dlab_type type;
    bool log_scale;        /* sliders and default sweeps step geometrically */
    bool optional;         /* may be off: no capacity, no deadline; written None */
    bool may_be_nan;       /* metric: NaN says "not defined for these parameters" */
    bool blank;            /* column, or component among columns: cells are blank unless written */
    double dflt, min, max; /* valid min..max (distribution: of its mean); metric: an invariant */
    double low, high;      /* typical range: sliders and default sweeps; both 0: min..max */
    double off;            /* the number that means off; lies outside min..max */
    double scale;          /* histogram: SI units per recorded integer; 0: 1e-9 for unit "s", else 1 */
    const char *when;      /* parameter or component: the condition under which it applies; NULL: always */
    const char *alias;     /* input column: another name for its cells in text. Where several columns answer
                              to a name, the value decides: a number, one of the choices, or other text */
    dlab_extreme extreme;  /* metric that is a number */
    bool shape_only;       /* distribution: the model rescales it, so its mean has no effect */
    bool is_queue;         /* see DLAB_QUEUE_PLACES */
    bool is_assumption;    /* its default can decide an answer, so a result names it after "Assumed:" */
    bool is_verdict;       /* see DLAB_VERDICT */
    bool is_limit;         /* see DLAB_NO_LIMIT */
    /* Its name on axes and in tables, such as "Points per server"; NULL: the name in words. The unit is
     * added. A number without a unit whose range lies within 0..1 is a share, and is shown in per cent,
     * unless the label ends with another scale: "Fairness (0 to 1)". "(%)" makes any such number a share. */
    const char *label;
    dlab_timing timing;                   /* column of a series */
    const struct dlab_decision *decision; /* a choice that also takes policies of users, see decision.h */
    /* Of a metric that states a choice of a design: the words by which a label tells it from the designs that
     * have chosen otherwise. A choice has a phrase for each of its names, where "" goes without saying. A
     * number has one phrase, with {} in its place. NULL-terminated; NULL: labels do not name the metric. */
    const char *const *phrases;
    /* Of a parameter that switches a mechanism on: the value, as text, that it gets if the call leaves it out
     * but sets a parameter of that mechanism. A bool needs none, nor does a choice where only one fits. */
    const char *on;
} dlab_field;

/* A parameter applies if it can change a result. Its condition, such as "breaker != none and (faults or
 * loss)", gives the sentence in the help, the controls that pages hide, and what a call switches on or
 * refuses. Tests are joined by `and`, `or` and parentheses, and `not` may stand before a test:
 *
 *     loss                    true, not 0, or not empty; for an optional parameter: not None
 *     policy = lru|lfu        one of these choices, or has one of these flags; also !=
 *     replicas > 1            also =, !=, <, <=, >=; with a number ("10ms") or another parameter.
 *                             A distribution is compared by its mean. None passes only !=
 *     service varies          the distribution is not a constant
 *     faults.kind = crash     the test holds for a row of this table; after `not`, for no row
 *     keep = series           this output table is kept
 *     result.retries          a test of a metric, for what depends on the course of a run
 *
 * `upon` before a test or a parenthesis marks a trigger, as in "max_attempts > 1 and upon (loss or queue)":
 * without it the mechanism exists, and merely never fires. Tests of `faults`, `keep` and results are triggers
 * too, as is a rate or probability that the call has set to 0.
 *
 * If a call sets a parameter whose condition fails at all its points, apart from triggers, the switches that
 * the call leaves out are turned on: a bool, a choice of which only one value fits, or a field with `on`. Of
 * alternatives, only the first is tried, and only through `on`. If the condition still fails, the call is
 * refused, unless the value is the default or means off.
 *
 * Two whole conditions are false in every run: "search", of a field that only a search of schedules reads,
 * and "never: WORDS", of a component's field that this model has no use for; the words say what it would
 * need.
 *
 * A test of a parameter also holds if it holds for a table row that has a column of that name. In a
 * component, names are written without its prefix. */
typedef struct dlab_when {
    const char *names; /* with spaces between them; "disk_*" is all that begin so */
    const char *when;
    bool
        instead; /* replaces the conditions of these fields and their groups; otherwise it is added to them */
} dlab_when;

/* Rows of a model's `conditions`, `varying` and the like, which end with DLAB_WHEN_END. */
#define DLAB_WHEN(names_, when_)           \
    {                                      \
        .names = (names_), .when = (when_) \
    }
#define DLAB_WHEN_INSTEAD(names_, when_)                    \
    {                                                       \
        .names = (names_), .when = (when_), .instead = true \
    }
#define DLAB_WHEN_ALWAYS(names_) DLAB_WHEN(names_, NULL)
#define DLAB_WHEN_NEVER(names_) DLAB_WHEN(names_, "never: chance")
#define DLAB_WHEN_END \
    {                 \
        .names = NULL \
    }

/* Such rows as a member: .varying = DLAB_WHENS(DLAB_WHEN("lost", "faults"), DLAB_WHEN_NEVER("knee")) */
#define DLAB_WHENS(...) ((const dlab_when[]){ __VA_ARGS__, DLAB_WHEN_END })

#define DLAB_TYPE_OF(S, m)                   \
    _Generic(((S *)0)->m, double             \
             : DLAB_DOUBLE, int64_t          \
             : DLAB_INT, bool                \
             : DLAB_BOOL, int32_t            \
             : DLAB_CHOICE, uint32_t         \
             : DLAB_FLAGS, dlab_distribution \
             : DLAB_DISTRIBUTION, dlab_ref   \
             : DLAB_TABLE, dlab_ratio        \
             : DLAB_RATIO, dlab_estimate     \
             : DLAB_ESTIMATE, dlab_histogram \
             : DLAB_HISTOGRAM, dlab_name     \
             : DLAB_NAME, dlab_list          \
             : DLAB_LIST, dlab_string        \
             : DLAB_TEXT, dlab_phrase        \
             : DLAB_PHRASE, dlab_model_ref   \
             : DLAB_MODEL)

/* One field; what follows the member's name are the initialisers above, for example .unit = "s". */
#define DLAB_FIELD(S, m, ...)                                                         \
    {                                                                                 \
        .name = #m, .offset = offsetof(S, m), .type = DLAB_TYPE_OF(S, m), __VA_ARGS__ \
    }

/* A list is written once, as a macro of X(CODE, "name"): it gives the codes, and the names for .choices.
 *
 *     #define MODES(X) X(MODE_FAST, "fast") X(MODE_SAFE, "safe")
 *     enum { MODES(DLAB_CODE) };
 *     DLAB_FIELD(params, mode, .choices = DLAB_NAMES(MODES), ...) */
#define DLAB_CODE(code, ...) code,
#define DLAB_NAMES(LIST) \
    (const char *const[]) { LIST(DLAB_NAME_) NULL }
#define DLAB_NAME_(code, ...) DLAB_NAME_ROW_(__VA_ARGS__, NULL)
#define DLAB_NAME_ROW_(name, ...) name,

/* Splice the field table of a component that the model holds as member m. */
#define DLAB_GROUP(S, m, ...)                                                               \
    {                                                                                       \
        .name = #m, .offset = offsetof(S, m), .type = DLAB_COMPONENT, .fields = __VA_ARGS__ \
    }

/* Shorthand for "may be written None, then the member holds this number". */
#define DLAB_OFF(number) .optional = true, .off = (number)

/* A time or size whose member holds 0 for no limit. In text and in Python that is written None, and 0 is
 * refused, because it would mean the opposite. The same holds for every integer that has DLAB_OFF(0). */
#define DLAB_NO_LIMIT DLAB_OFF(0), .is_limit = true

/* A verdict is true only if the property was checked and holds, so its column is 0 and not NaN for a run that
 * has decided nothing or has failed. A bool is a verdict on all repetitions together. The choice
 * `verdict_code` beside it, whose first name means yes, tells no from unknown. A ratio is {1, 1} for yes,
 * {0, 1} for no and {0, 0} for unknown, and its repetitions merge to the share of yes among all. */
#define DLAB_VERDICT .max = 1, .is_verdict = true

/* An integer that is the number of places in a queue. In its struct member, and for dlab_field_number and
 * dlab_field_set_number, 0 is off (no limit) and DLAB_NO_QUEUE is no waiting room. In text, on the axes of a
 * study and in Python, these are written None and 0. */
#define DLAB_QUEUE_PLACES DLAB_OFF(0), .is_queue = true, .min = 1
enum { DLAB_NO_QUEUE = -1 };

/* The places that such a member stands for, if it is not off. */
static inline int64_t dlab_queue_places(int64_t member) { return member == DLAB_NO_QUEUE ? 0 : member; }

#define DLAB_END     \
    {                \
        .name = NULL \
    }

/* A kind of rows that go in (classes, topologies, fault plans) or come out (series, traces).
 *
 * A cell of an input column may be blank: it says nothing, and the run finds there the parameter of the same
 * name, else the column's off. Off (None) is a value and no blank. The marks: NaN, DLAB_INT_BLANK, -1 as a
 * choice or bool, all bits of flags, kind DLAB_DIST_BLANK (where a distribution cannot be off, -1 too). */
typedef struct dlab_table {
    const char *name, *doc;
    const dlab_field *columns;
    size_t row_size;
    bool series;        /* first column is `time` (s); the others hold until the next row */
    unsigned char keys; /* output: so many columns (behind `time`) say what a row is about; repetitions merge
                           rows of equal keys */
    bool events;        /* output: what happened in the run, with a row for each job, message or operation */
} dlab_table;

#define DLAB_INT_BLANK INT64_MIN
enum { DLAB_DIST_BLANK = -2 };

enum { DLAB_FIELDS_MAX = 320, DLAB_NAME_MAX = 48, DLAB_TABLES_MAX = 24, DLAB_CHOICES_MAX = 64 };

/* A field table with its components spliced in: absolute offsets, full names, groups filled. */
typedef struct dlab_layout {
    int count;
    dlab_field fields[DLAB_FIELDS_MAX];
    char names[DLAB_FIELDS_MAX][DLAB_NAME_MAX];
} dlab_layout;

/* Make the layout of a table of fields. */
int dlab_layout_init(dlab_layout *layout, const dlab_field *fields, dlab_error *err);

/* A field by name; NULL with DLAB_ENAME that names the nearest one. owner is for the text. */
const dlab_field *dlab_layout_find(const dlab_layout *layout, const char *name, const char *owner,
                                   dlab_error *err);

/* The number in a field (double, int, bool, choice, flags), and putting one there with every check. */
double dlab_field_number(const dlab_field *field, const void *row);
int dlab_field_set_number(const dlab_field *field, void *row, double value, dlab_error *err);

/* Read any parameter or column from text: "10ms", "fifo", "a|b" (flags), "none" (off), a distribution.
 * Parts of mixtures are pushed to parts, see dlab_distribution_parse. */
int dlab_field_set_text(const dlab_field *field, void *row, const char *text, dlab_buffer *parts,
                        dlab_memory *memory, dlab_error *err);

/* Write a value as text that reads back the same. */
int dlab_field_format(const dlab_field *field, const void *row, const dlab_pool *pool, char *text,
                      size_t size);

/* One value within its range, references inside the pool; NaN is refused. */
int dlab_field_check(const dlab_field *field, const void *row, const dlab_pool *pool, dlab_error *err);

/* Is the field off in this row? */
bool dlab_field_is_off(const dlab_field *field, const void *row);

/* Put the field's default there. */
int dlab_field_set_default(const dlab_field *field, void *row, dlab_error *err);

#endif
