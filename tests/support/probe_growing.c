/* lab.growing: a model as three versions of distlab might have it, so that tests can open with one what
 * another stored. tests/support/growing.py compiles it with STAGE 1, 2 or 3 and registers one after the
 * other.
 *
 * 1: what was released. 2: the same runs, but the model has grown: parameters, metrics, columns, an output
 * and a choice in the middle, and members lie elsewhere in memory. 3: the fields of 1, but other results.
 * A run handles `jobs` jobs of random length; class rows and the choices only add up to a number. */
#include <distlab/model.h>
#include <distlab/trace.h>

enum { JOBS_MAX = 1000 };

#if STAGE == 2
static const char *const orders[] = { "first", "urgent", "last", NULL };
static const char *const marks[] = { "cold", "warm", "hot", NULL };
enum { FIRST, URGENT, LAST, COLD = 1, WARM = 2, HOT = 4 };
#else
static const char *const orders[] = { "first", "last", NULL };
static const char *const marks[] = { "cold", "hot", NULL };
enum { FIRST, LAST, URGENT, COLD = 1, HOT = 2, WARM = 4 };
#endif

typedef struct class_row {
#if STAGE == 2
    double bonus;
    int32_t order;
    double weight;
#else
    double weight;
    int32_t order;
#endif
    dlab_distribution pause;
} class_row;

static const dlab_field class_columns[] = {
    DLAB_FIELD(class_row, weight, .dflt = 1, .min = 0, .max = 1e6, .doc = "Weight of the class."),
    DLAB_FIELD(class_row, order, .choices = orders, .dflt = 0, .doc = "Order of its jobs."),
#if STAGE == 2
    DLAB_FIELD(class_row, bonus, .dflt = 0, .min = 0, .max = 1e6, .doc = "Added to the weight."),
#endif
    DLAB_FIELD(class_row, pause, .unit = "s", .optional = true, .min = 0, .max = 1e3, .doc = "Pause before."),
    DLAB_END,
};

static const dlab_table class_table = {
    .name = "classes", .doc = "Classes of jobs.", .columns = class_columns, .row_size = sizeof(class_row)
};

typedef struct params {
#if STAGE == 2
    int64_t copies;
    dlab_distribution extra;
    double limit;
    dlab_ref classes;
    dlab_distribution length;
    uint32_t marks;
    int32_t order, bug;
    int64_t jobs;
#else
    int64_t jobs;
    int32_t order, bug;
    uint32_t marks;
    dlab_distribution length;
    dlab_ref classes;
#endif
} params;

static const char *const bug_names[] = { "none", NULL };
static const dlab_field param_fields[] = {
#if STAGE == 2
    DLAB_FIELD(params, copies, .dflt = 1, .min = 1, .max = 9, .doc = "Copies of each job."),
#endif
    DLAB_FIELD(params, jobs, .dflt = 20, .min = 1, .max = JOBS_MAX, .doc = "Jobs of a run."),
    DLAB_FIELD(params, order, .choices = orders, .dflt = 0, .doc = "Which job is next."),
    DLAB_FIELD(params, marks, .choices = marks, .dflt = COLD, .doc = "Marks of a job."),
    DLAB_FIELD(params, length, .unit = "s", .text = "exponential(10ms)", .min = 0, .max = 1e3,
               .doc = "Length of a job."),
    DLAB_FIELD(params, classes, .table = &class_table, .doc = "Classes, if any."),
#if STAGE == 2
    DLAB_FIELD(params, limit, .unit = "s", DLAB_OFF(-1), .dflt = -1, .min = 0, .max = 1e3,
               .doc = "Longest job."),
    DLAB_FIELD(params, extra, .unit = "s", .text = "0s", .min = 0, .max = 1e3, .doc = "Added to each job."),
#endif
    DLAB_FIELD(params, bug, .choices = bug_names, .doc = "Planted defect."),
    DLAB_END,
};

typedef struct metrics {
#if STAGE == 2
    int64_t done;
    bool late;
    dlab_histogram size;
    dlab_ratio share;
#endif
    dlab_histogram length;
    double total, code;
} metrics;

static const dlab_field metric_fields[] = {
#if STAGE == 2
    DLAB_FIELD(metrics, done, .min = 0, .max = JOBS_MAX, .doc = "Jobs that were done."),
    DLAB_FIELD(metrics, late, .min = 0, .max = 1, .doc = "Was one of them late?"),
    DLAB_FIELD(metrics, size, .doc = "Numbers of the jobs."),
    DLAB_FIELD(metrics, share, .min = 0, .max = 1, .may_be_nan = true, .doc = "Share of jobs done."),
#endif
    DLAB_FIELD(metrics, length, .unit = "s", .display = "ms", .doc = "Length of a job."),
    DLAB_FIELD(metrics, total, .unit = "s", .min = 0, .max = INFINITY, .doc = "Length of all jobs."),
    DLAB_FIELD(metrics, code, .min = 0, .max = INFINITY, .doc = "What order, marks and classes add up to."),
    DLAB_END,
};

typedef struct job_row {
#if STAGE == 2
    double end;
#endif
    int64_t job;
    double length;
    int32_t order;
} job_row;

static const dlab_field job_columns[] = {
    DLAB_FIELD(job_row, job, .min = 0, .max = JOBS_MAX, .doc = "Number of the job."),
    DLAB_FIELD(job_row, length, .unit = "s", .min = 0, .max = INFINITY, .doc = "Its length."),
    DLAB_FIELD(job_row, order, .choices = orders, .doc = "order."),
#if STAGE == 2
    DLAB_FIELD(job_row, end, .unit = "s", .min = 0, .max = INFINITY, .doc = "When it ends."),
#endif
    DLAB_END,
};

typedef struct load_row {
    double time, load;
#if STAGE == 2
    double rest;
#endif
} load_row;

static const dlab_field load_columns[] = {
    DLAB_FIELD(load_row, time, .unit = "s", .min = 0, .max = INFINITY, .doc = "When."),
    DLAB_FIELD(load_row, load, .min = 0, .max = INFINITY, .doc = "Jobs begun."),
#if STAGE == 2
    DLAB_FIELD(load_row, rest, .min = 0, .max = INFINITY, .doc = "Jobs to come."),
#endif
    DLAB_END,
};

static const dlab_table outputs[] = {
#if STAGE == 2
    { .name = "notes", .doc = "Nothing.", .columns = load_columns, .row_size = sizeof(load_row) },
#endif
    { .name = "jobs", .doc = "A row for each job.", .columns = job_columns, .row_size = sizeof(job_row) },
    { .name = "load",
      .doc = "A series.",
      .columns = load_columns,
      .row_size = sizeof(load_row),
      .series = true },
    { .name = NULL },
};
enum { JOBS = STAGE == 2, LOAD };

/* What choices add up to: the same for the same names, whatever their numbers are. */
static double code_of(int32_t order) { return order == FIRST ? 1 : order == LAST ? 2 : 3; }

static double code_of_marks(uint32_t word)
{
    return ((word & COLD) != 0) * 10.0 + ((word & HOT) != 0) * 20.0 + ((word & WARM) != 0) * 40.0;
}

static int add_classes(const params *p, metrics *m, dlab_ctx *ctx)
{
    size_t count = 0;
    const class_row *rows = dlab_table_rows(ctx, &class_table, p->classes, &count);
    for (size_t i = 0; i < count; i++) {
        m->code += 100 * rows[i].weight + 1000 * code_of(rows[i].order);
        if (rows[i].pause.kind >= 0) m->code += 1e6 * dlab_distribution_mean(&rows[i].pause, ctx->pool);
    }
    return ctx->err.code;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    dlab_sampler sampler;
    dlab_rng rng;
    int code = dlab_sampler_init(&sampler, &p->length, ctx->pool, 0, &ctx->arena, &ctx->err);
    dlab_stream(ctx, &rng, DLAB_PURPOSE_SERVICE, 0);
    for (int64_t i = 0; code == DLAB_OK && i < p->jobs; i++) {
        const double length = dlab_sample(&sampler, &rng) * (STAGE == 3 && i == 7 ? 1.000001 : 1);
        const load_row load = { .time = m->total, .load = (double)i };
        dlab_histogram_record(&m->length, (int64_t)(length * 1e9));
        m->total += length;
        const job_row row = { .job = i, .length = length, .order = p->order };
        if (dlab_wants(ctx, JOBS)) code = dlab_emit(ctx, JOBS, &row);
        if (code == DLAB_OK && dlab_wants(ctx, LOAD)) code = dlab_emit(ctx, LOAD, &load);
        if (code == DLAB_OK) code = dlab_step(ctx, 1);
    }
    m->code = code_of(p->order) + code_of_marks(p->marks);
#if STAGE == 2
    for (int64_t i = 0; i < p->jobs; i++) dlab_histogram_record(&m->size, i);
    m->done = p->jobs;
    m->late = true;
    m->share = (dlab_ratio){ (double)p->jobs, (double)p->jobs };
#endif
    return code == DLAB_OK ? add_classes(p, m, ctx) : code;
}

extern const dlab_model growing;
const dlab_model growing = {
    .abi = DLAB_ABI,
    .name = "lab.growing",
    .title = "A model that grows",
    .doc = "Every kind of field that a model may gain.",
    .source = "none",
    .params = param_fields,
    .metrics = metric_fields,
    .params_size = sizeof(params),
    .metrics_size = sizeof(metrics),
    .outputs = outputs,
    .run = run,
};
