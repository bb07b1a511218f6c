/* The model contract: a model is one descriptor. run() turns one row of parameters and a key into one row of
 * metrics and, when somebody asked, rows of output tables. It knows nothing of threads, Python or files and
 * keeps no state: everything it may touch is in its dlab_ctx. */
#ifndef DISTLAB_MODEL_H
#define DISTLAB_MODEL_H
#include <distlab/chooser.h>
#include <distlab/distribution.h>
#include <distlab/error.h>
#include <distlab/field.h>
#include <distlab/histogram.h>
#include <distlab/memory.h>
#include <distlab/random.h>
#include <distlab/shared_words.h>
#include <distlab/warning.h>

/* The version of the structs that a model shares with the library, and the oldest that it accepts. */
enum { DLAB_ABI = 21, DLAB_ABI_OLDEST = 21 };

/* Where the value of a design's parameter comes from, once its host has completed it. */
typedef enum dlab_origin {
    DLAB_ORIGIN_DESIGN,  /* it is the value that the design has by itself */
    DLAB_ORIGIN_IMPOSED, /* it follows from the host's machines, network, load or faults */
    DLAB_ORIGIN_DEFAULT  /* the host has chosen it, and the design could choose otherwise */
} dlab_origin;

/* A planted bug: a choice of the parameter `bug`. Row 0 is none. The registry walk runs each in its scope and
 * demands the violation: "theory.COLUMN" (the simulated column leaves the closed form's) or the name of an
 * invariant. The metric `violations` then counts it, and the metric `broken`, if there is one, names it. */
typedef struct dlab_bug {
    const char *name, *doc, *violation;
    const char *scope; /* parameters that show it: "arrival_rate=95 jobs=20000" */
} dlab_bug;

/* A model writes its bugs once, as a list of X(CODE, name, doc, violation, scope) that begins with none; this
 * expands it to the codes BUG_CODE, the names for the field `bug` (bug_names) and the rows (bugs). */
#define DLAB_BUG_CODE(code, name, doc, violation, scope) BUG_##code,
#define DLAB_BUG_NAME(code, name, doc, violation, scope) name,
#define DLAB_BUG_ROW(code, name, doc, violation, scope) { name, doc, violation, scope },
#define DLAB_DEFINE_BUGS(LIST)                                           \
    enum { LIST(DLAB_BUG_CODE) };                                        \
    static const char *const bug_names[] = { LIST(DLAB_BUG_NAME) NULL }; \
    static const dlab_bug bugs[] = { LIST(DLAB_BUG_ROW){ NULL, NULL, NULL, NULL } }

/* A part of a run's simulated time, in ns. All zero: none is chosen. */
typedef struct dlab_window {
    int64_t begin, end;
} dlab_window;

/* Whose policies a model is about to open, see decision.h. The texts must outlive run(). */
typedef struct dlab_policy_place {
    const char *owner; /* the name of a service, always at the same address; NULL: the whole model */
    const char *lacks; /* inputs and methods that do not exist here, with spaces between them; or NULL */
    int64_t caller;
} dlab_policy_place;

/* One run's world. */
typedef struct dlab_ctx {
    uint64_t key; /* everything random below this row derives from it */
    dlab_error err;
    dlab_arena arena;      /* memory of this run, budgeted, forgotten afterwards */
    const dlab_pool *pool; /* read-only tables of the call */
    const struct dlab_model *model;
    const void *params;   /* the row being run, for blank cells of tables */
    dlab_buffer *outputs; /* one per output table; their bytes are charged to: */
    dlab_memory *output_memory;
    size_t output_bytes, output_max; /* rows kept by this worker, and at most */
    bool output_full;                /* the run ended because of that */
    uint32_t wanted;                 /* bit k: output table k is wanted */
    uint64_t steps, steps_max, poll_at;
    dlab_chooser *chooser;       /* who decides; NULL: everything is drawn */
    uint64_t fingerprint;        /* of the events of this run, in order; 0: the run had none */
    struct dlab_watch *watch;    /* how the core learns that it must stop; NULL: never */
    size_t own_tables;           /* the last so many tables of the pool are filled: see dlab_table_rows */
    struct dlab_packer *packers; /* of output tables, for the histograms in their rows */
    const struct dlab_catalogue *catalogue; /* models that a run can start, see setup.h; NULL: none */
    const char **reasons;     /* in theory(), one for each column: see dlab_assume; NULL: nobody asks */
    dlab_window trace_window; /* the trace keeps all records of this time, and of others only the starts */
    struct dlab_scene *scene; /* what a scene shows is recorded here; NULL: nobody looks */
    struct dlab_port *port;   /* the run is a component of a graph, see component.h; NULL: it is alone */
    struct dlab_account *account;   /* see dlab_asked and dlab_happened; NULL: nobody keeps one */
    dlab_policy_place policy_place; /* the model sets it */
    struct dlab_policy_site *policy_sites;
    struct dlab_policy_count *policy_counts;
    struct dlab_load_changes *load;   /* how the fault plan changes the arrival rate; NULL: it does not */
    struct dlab_splitting *splitting; /* the run is part of a study of a rare event; NULL: it is not */
    struct dlab_swarm_run *swarm;     /* the run is one of a swarm, which aims its faults; NULL: it is not */
    size_t row;                       /* its number in a sweep; no result may depend on it */
} dlab_ctx;

/* How an explorer finds a planted bug: settings as text, those of the search, its scope and the model. In
 * place of a bug can stand parameters, "algorithm=redlock fencing=resource", that need a larger scope. */
struct dlab_target; /* cluster.h */
typedef struct dlab_recipe {
    const char *bug, *settings;
} dlab_recipe;

/* The cases that a time does not count, such as the requests that fail. Tables and plots of the time name
 * their share: "74 % of the requests fail; latency_p99 counts only those that succeed." Where the time is
 * judged or compared, they count as infinitely slow. */
typedef struct dlab_omission {
    const char *times;   /* metrics with spaces between them, or columns of `table` */
    const char *share;   /* columns whose sum is the share that is left out; NULL: 1 - success_ratio */
    bool complement;     /* the share that is left out is 1 minus that sum */
    const char *what;    /* completes "74 % of the"; NULL: "requests fail" */
    const char *counted; /* completes "counts only"; NULL: "those that succeed" */
    const char *table;   /* an output table; NULL: the metrics */
} dlab_omission;

/* The rows of a model's `omissions`: DLAB_OMISSIONS({ .times = "latency", .what = "calls fail" }). */
#define DLAB_OMISSIONS(...) ((const dlab_omission[]){ __VA_ARGS__, { .times = NULL } })

/* A parameter that is the time of a fault, or of another event with passing effects. If it applies, a default
 * warm-up ends before it, and a default run lasts beyond it. */
typedef struct dlab_fault_time {
    const char *time;
    const char *length;  /* the parameter for how long the fault lasts; NULL: it is a single event */
    const char *repeats; /* the parameter for its rate, or for the mean time to the next one; NULL: none */
    const char *when;    /* a further condition under which there is such a fault; NULL: none */
    bool is_lasting;     /* the event changes the system for good, so no warm-up can hide all of it */
} dlab_fault_time;

/* The rows of `fault_times`: DLAB_FAULT_TIMES({ .time = "stuck_at", .length = "stuck_time" }). */
#define DLAB_FAULT_TIMES(...) ((const dlab_fault_time[]){ __VA_ARGS__, { .time = NULL } })

/* What the default lengths of a run must allow for. Times are in seconds, and 0 means none. */
typedef struct dlab_time_scales {
    double start_up;     /* until the system works as usual, such as a first election or filling a cache */
    double relaxation;   /* for how long a queue remembers its length */
    double cycle;        /* of the slowest timer whose effect the metrics describe */
    double recovery;     /* from the end of a fault, or the start of a lasting one, until work is as usual */
    double arrival_rate; /* 1/s, of what `load.length` counts; 0: the sum of `load.rates` */
} dlab_time_scales;

/* The part of a run that is measured, in seconds, and the parameter that sets its beginning. */
typedef struct dlab_measured_time {
    double from, until;
    const char *parameter;
} dlab_measured_time;

/* How a model takes the rows of the kind `load` in its parameter `faults`. Its arrivals must come from
 * dlab_arrivals (workload.h), which follow such rows. The frame then declines closed forms, and applies the
 * model's limits, steps and warnings of overload to the changed rates. */
typedef struct dlab_load_rule {
    const char *rates;  /* the parameters that a row multiplies, with spaces between them; NULL: it refuses */
    const char *when;   /* the condition under which arrivals can follow; NULL: always */
    const char *length; /* the parameter that makes a run longer, if it has no `duration` */
} dlab_load_rule;

/* A rule of the simulated system that no parameter sets, such as "A retry draws its service time anew." */
typedef struct dlab_model_rule {
    const char *text; /* one sentence */
    const char *when; /* the condition on parameters under which it holds, as in dlab_when; NULL: always */
} dlab_model_rule;

/* The rows of `rules`: DLAB_RULES({ .text = "Retries go to the same server.", .when = "retries" }). */
#define DLAB_RULES(...) ((const dlab_model_rule[]){ __VA_ARGS__, { .text = NULL } })

/* The value that a product gives a parameter, in place of that parameter's default. */
typedef struct dlab_product_value {
    const char *parameter; /* the choice that names products, such as "system" */
    int product;           /* the number of the product among those choices */
    const char *name;
    double value;
} dlab_product_value;

typedef struct dlab_model {
    uint32_t abi;       /* DLAB_ABI */
    const char *name;   /* "queueing.station" */
    const char *title;  /* a few words */
    const char *doc;    /* what it models and assumes, a short paragraph */
    const char *source; /* literature */
    const dlab_field *params, *metrics;
    size_t params_size, metrics_size;
    const dlab_table *outputs;             /* ended by a NULL name; NULL: none */
    const dlab_bug *bugs;                  /* ended by a NULL name; NULL: none */
    const struct dlab_trace_schema *trace; /* names behind the output table "trace"; NULL: no trace */
    bool exact; /* no randomness: one repetition, no interval. If only some runs are exact: false, and a
                   parameter `method` with a choice `exact` */
    /* Columns (expanded names such as latency_mean) for which theory() knows a second witness. */
    const char *const *theory_columns; /* NULL-terminated; NULL: none */
    /* Cross-field rules; optional. These functions get rows as run() does: tables lie in the pool with their
     * blank cells filled. */
    int (*check)(const void *params, const dlab_pool *pool, dlab_error *err);
    /* A single warning without a code: true and a sentence, or false; optional. Prefer warn_all(). */
    bool (*warn)(const void *params, const dlab_pool *pool, char *text, size_t size);
    /* About how many dlab_steps a run takes, for the estimate before a large sweep; optional. */
    double (*steps)(const void *params, const dlab_pool *pool);
    /* One row: metrics come zeroed, their histograms open. */
    int (*run)(const void *params, void *metrics, dlab_ctx *ctx);
    /* Closed form: values[i] for theory_columns[i], NaN where none holds (say why with dlab_assume);
     * optional. */
    int (*theory)(const void *params, double *values, dlab_ctx *ctx);
    /* What to look at first: an axis, with its range where the typical one will not do, a column, and
     * parameters that make it interesting: "x=arrival_rate:20:95 y=latency_p99 servers=1". The example can
     * also have a line for each of some values, "by=discipline:fifo|lifo", and "reps=5". NULL: the first axis
     * and the main column. */
    const char *headline;
    /* What a reader might expect and does not find, such as "crashes and retries": it completes "Leaves out
     * ...". NULL: nothing worth saying. */
    const char *leaves_out;
    /* For an explorer (search.h): the system with these parameters, which lives as long as the arena;
     * NULL: it cannot be explored. */
    int (*target)(const void *params, struct dlab_target *out, dlab_arena *arena, dlab_error *err);
    const char *small;           /* parameters that make the system small enough: "nodes=3 clients=0" */
    const dlab_recipe *recipes;  /* ended by a NULL bug; NULL: none */
    const dlab_when *conditions; /* when fields of its components apply in this model; NULL: as they say */
    /* The six parameters that matter most, with spaces between them. The help shows them first. */
    const char *essentials;
    const struct dlab_adapter *adapter; /* it can be a service of a graph, see component.h; NULL: it cannot */
    /* What its times leave out. NULL: `latency` leaves out 1 - success_ratio, if the model has both. */
    const dlab_omission *omissions;
    /* When each invariant is promised, see guarantee.h; NULL: always. */
    const struct dlab_guarantee *guarantees;
    /* What a user should know before believing the result: it calls dlab_warn_about for each; optional. */
    void (*warn_all)(const void *params, const dlab_pool *pool, dlab_warnings *to);
    /* Rows with names of metrics: these can differ between runs only if the condition holds. Elsewhere they
     * are exact. Without a row, a metric that is 0 in all runs may be a rare event, and gets a bound. */
    const dlab_when *varying;
    /* Rows with names of histograms: if the condition holds, they describe a transient, such as a changing
     * load, and need not settle. That is so for all of them in a run with a fault. */
    const dlab_when *transients;
    /* Rows with names of counts: if the condition holds, chance can bring such an event, which changes a
     * whole run, as a crash does. If no run of a point has had one, all intervals there allow for it. */
    const dlab_when *upsets;
    /* The metrics that are above 0 only if something went wrong, the most serious first, with spaces between
     * them. "1-success_ratio" is a share of good cases. Results show them first. NULL: "violations
     * 1-success_ratio", as far as the model has these. */
    const char *failures;
    /* The picture of a run over time: panels with spaces between them, of which three are drawn, each with
     * columns of one series: "load.offered|goodput load.latency_p99". NULL: the first columns of the series.
     * The last column of the first panel is the default y. A system shows a component's second panel, or that
     * of its failure. A further word NAME@TIME or NAME@TIME+LENGTH marks a fault whose times are parameters.
     * NAME@?PARAMETER is a fault without known times, which the footnote names unless the parameter is 0. */
    const char *course;
    /* For the default lengths of a run, which also allow for the rows of a parameter `faults`. */
    const dlab_fault_time *fault_times; /* ended by a NULL time; NULL: none */
    dlab_time_scales (*time_scales)(const void *params, const dlab_pool *pool); /* optional */
    dlab_load_rule load;
    /* For a warm-up that is a number of jobs: the expected times. NULL: from `warmup` to `duration`. */
    dlab_measured_time (*measured)(const void *params, const dlab_pool *pool);
    /* Raise it whenever the same parameters and key give other results, so that stored rows are not reused.
     * It begins at 0. */
    uint32_t results_version;
    /* How its parameters and metrics relate to the shared words; ended by a NULL name. NULL: it uses those
     * that it has in their shared meaning. */
    const dlab_shared_word *shared_words;
    /* The number of equal pieces of a run's measured part that are independent of each other. Each must be
     * longer than anything that the system remembers, such as a backlog. 0: one event or draw can decide a
     * whole run, as with retries or a placement. It may ignore faults, `transients`, `upsets` and the user's
     * policies, with which no run has pieces. NULL: always 0. */
    double (*pieces)(const void *params, const dlab_pool *pool);
    /* The shares of jobs that each of these pieces measures anew, with spaces between them. Where hits are
     * rare, their intervals count pieces instead of runs. */
    const char *piecewise;
    /* Columns that its users ask for although they are not among its first metrics, with spaces between them.
     * A printed run shows them, and a sweep prefers them to other columns. NULL: none.
     * A word NAME?PARAMETER, here or in `course`, counts only if that parameter differs from its default. */
    const char *main_results;
    /* The quantities by which a study can approach a rare event, see levels.h. NULL: it has none. */
    const struct dlab_levels *levels;
    /* Of a host that completes the design in one of its parameters: that design as it runs, or NULL with the
     * error set. It fills one dlab_origin for each of the design's parameters, in the order of their layout.
     * The caller closes the setup. NULL: the model is no such host. */
    struct dlab_setup *(*fit_design)(const void *params, const dlab_pool *pool, dlab_origin *origins,
                                     dlab_error *err);
    /* The rules by which a real system most likely differs; two to four should apply to a call. They repeat
     * neither `doc` nor `leaves_out`. Ended by a NULL text; NULL: none. */
    const dlab_model_rule *rules;
    /* Of a host of a design: the columns that every table of its results shows, so that designs are always
     * compared by the same ones, with spaces between them. NULL: tables show those that change most. */
    const char *summary;
    /* Of such a host: the codes that name its bottleneck, with spaces between them. A point has the value
     * that most of its runs have. NULL: none. */
    const char *bottleneck;
    /* A point that names the product gets these values, unless its call has chosen or needs others.
     * Ended by a NULL name; NULL: none. */
    const dlab_product_value *product_values;
    /* Its runs can draw random numbers that no parameter shows, as a user's function does. */
    bool hides_chance;
} dlab_model;

/* The number of an output table, or -1 with the error set. Unless a table has that name, "series" is the
 * model's first series, and "events" is its first table of events, or else its trace. */
int dlab_model_output(const dlab_model *model, const char *name, dlab_error *err);

/* The headline of a model; NULL if it has none. */
static inline const char *dlab_model_headline(const dlab_model *model) { return model->headline; }
static inline const char *dlab_model_leaves_out(const dlab_model *model) { return model->leaves_out; }

/* Charge work: one unit is at most about 1 us. Nonzero when the run must end (budget, stop). */
int dlab_step_slow(dlab_ctx *ctx);
static inline int dlab_step(dlab_ctx *ctx, uint64_t units)
{
    ctx->steps += units;
    return __builtin_expect(ctx->steps >= ctx->poll_at, 0) ? dlab_step_slow(ctx) : DLAB_OK;
}

/* State an assumption in theory(), and return `holds`. If it does not hold, the caller leaves `columns` NaN,
 * and the user reads "The closed form assumes " and `assumption`, a string literal such as "loss = 0".
 * `columns` are names with spaces between them, where "latency" also stands for latency_mean and the other
 * columns of that metric; NULL: every column that remains NaN. The first reason for a column counts. ctx may
 * be NULL. */
bool dlab_assume(dlab_ctx *ctx, bool holds, const char *columns, const char *assumption);

/* The same for an assumption that is tested elsewhere: the reason for those of `columns` that remain NaN. */
static inline void dlab_explain_nan(dlab_ctx *ctx, const char *columns, const char *assumption)
{
    (void)dlab_assume(ctx, false, columns, assumption);
}

/* Say whether something that the user asked for took part in this run. The call warns of it if it took part
 * in none of its runs. `subject` is a short key, usually a parameter. The low 32 bits of `item` are the row
 * of that table, and the others can tell variants of the row apart. The sentence says why it took no part; a
 * later one replaces it. An error is left in the context. */
__attribute__((format(printf, 5, 6))) void dlab_asked(dlab_ctx *ctx, const char *subject, uint64_t item,
                                                      bool took_part, const char *format, ...);

/* Say that something which the user must know of has happened `count` times, which may be 0. The call warns
 * once for each subject, with the first sentence and the sum of the counts of the first run that has any. It
 * looks the subject up, so count a frequent event in the model and say it at the end of the run. An error is
 * left in the context. */
__attribute__((format(printf, 4, 5))) void dlab_happened(dlab_ctx *ctx, const char *subject, uint64_t count,
                                                         const char *format, ...);

/* A zeroed array that lives until the run ends; NULL with the error set. */
static inline void *dlab_alloc(dlab_ctx *ctx, size_t count, size_t size)
{
    return dlab_arena_alloc(&ctx->arena, count, size, &ctx->err);
}

/* Open the stream (purpose, entity) of this run. */
static inline void dlab_stream(const dlab_ctx *ctx, dlab_rng *rng, dlab_purpose purpose, uint64_t entity)
{
    dlab_rng_open(rng, ctx->key, purpose, entity);
}

/* Does anybody want output table k? Emitting to an unwanted table costs one test. A row is copied, with what
 * its histograms have seen so far. */
static inline bool dlab_wants(const dlab_ctx *ctx, int k) { return (ctx->wanted >> k & 1u) != 0; }
int dlab_emit(dlab_ctx *ctx, int k, const void *row);

/* Make `count` rows ready to count in, to be emitted to table k later: cleared, the number of each as its
 * key, histograms open. Where nobody wants the table they cost next to nothing. */
int dlab_open_rows(dlab_ctx *ctx, int k, void *rows, size_t count);

/* The rows a table parameter refers to, blank cells filled from the parameters; they live until the run
 * ends. *count is set; NULL with the error set, or when there are none. */
const void *dlab_table_rows(dlab_ctx *ctx, const dlab_table *table, dlab_ref ref, size_t *count);

/* The numbers of the rows in a cell of type list, in order; NULL where it has none. */
static inline const uint32_t *dlab_list_rows(const dlab_pool *pool, dlab_list list)
{
    return list.count > 0 ? (const uint32_t *)pool->tables[list.table].rows + list.first : NULL;
}

#endif
