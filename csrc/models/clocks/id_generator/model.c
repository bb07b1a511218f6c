/* Ids from many generators without coordination: are they unique, do they sort by time, how long does one
 * wait for them, and what do they cost in the index of a table?
 *
 * The ids have the real layouts, and the output table `ids` shows them. Clocks drift, are off, are
 * synchronised and set back; generators share worker ids by mistake. All ids of a run are then inserted
 * into a B-tree that has `rows` rows already.
 *
 * The schemes and their sources are in id_generator.h, the closed forms in theory.c.
 *
 * A default run takes about 1.5 times as long as a loop written for it (benchmarks/loops). With perfect
 * clocks, that loop sorts and inserts each id as it is issued, among the last few. Here all ids are stored,
 * sorted and inserted in passes of their own, which take more than half of the time. In return a run stays
 * quick with random ids or wrong clocks, where sorting by insertion takes quadratic time. */
#include <stdio.h>

#include <distlab/intervals.h>

#include "engine/frame/overload.h"
#include "models/clocks/id_generator/id_generator.h"

#define BUGS(X)                                                                                             \
    X(NONE, "none", "Generators as they should be.", NULL, NULL)                                            \
    X(ROLLBACK_RESTARTS_SEQUENCE, "rollback_restarts_sequence",                                             \
      "After its clock was set back, a Snowflake generator begins the sequence anew in every millisecond, " \
      "even in those that it has used before.",                                                             \
      "theory.duplicates", "ids=20000 rollback=0.1 reps=20")                                                \
    X(SEQUENCE_WRAPS_IN_TICK, "sequence_wraps_in_tick",                                                     \
      "A Snowflake generator whose sequence is used up begins it anew in the same millisecond.",            \
      "theory.duplicates", "ids=20000 generators=1 sequence_bits=3 reps=20")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_id_params ids;
    int32_t bug;
    double duration;
} params;
typedef struct metrics {
    dlab_id_metrics ids;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, ids, dlab_id_fields),
    DLAB_BUG_FIELD,
    DLAB_DURATION_FIELD(params, "ids", .group = "Ids", .low = 0.1, .high = 10),
    DLAB_END,
};
static const dlab_field metric_fields[] = { DLAB_GROUP(metrics, ids, dlab_id_metric_fields), DLAB_END };

typedef struct ids_row {
    double time;
    int64_t generator;
    dlab_string id;
    int64_t rank, page;
} ids_row;

static const dlab_field ids_columns[] = {
    DLAB_FIELD(ids_row, time, .unit = "s", .max = INFINITY, .doc = "When the id was issued."),
    DLAB_FIELD(ids_row, generator, .max = INFINITY, .doc = "Number of the generator that made it."),
    DLAB_FIELD(ids_row, id, .doc = "The id as its scheme writes it."),
    DLAB_FIELD(ids_row, rank, .max = INFINITY, .doc = "Its place among all ids of the run, sorted, from 0."),
    DLAB_FIELD(ids_row, page, .max = INFINITY, .doc = "Number of the leaf page that it was inserted into."),
    DLAB_END,
};

typedef struct series_row {
    double time;
    dlab_ratio throughput, inversions;
    int64_t duplicates, nodes_up;
} series_row;

static const dlab_field series_columns[] = {
    DLAB_FIELD(series_row, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Start of the interval."),
    DLAB_FIELD(series_row, throughput, DLAB_MEASURED_RATE, .doc = "Ids issued per second."),
    DLAB_FIELD(series_row, inversions, DLAB_MEASURED_SHARE, .label = "IDs out of order",
               .doc = "Share of the ids that sort before an id issued earlier."),
    DLAB_FIELD(series_row, duplicates, DLAB_COUNTED, .label = "Duplicate IDs so far", .timing = DLAB_AT_END,
               .doc = "Number of ids up to its end that equal an earlier one."),
    DLAB_FIELD(series_row, nodes_up, DLAB_COUNTED, .label = "Running generators", .timing = DLAB_AT_END,
               .doc = "Number of generators that the fault plan leaves running at its end."),
    DLAB_END,
};

enum { IDS_TABLE, SERIES_TABLE };
static const dlab_table output_tables[] = {
    DLAB_EVENT_ROWS(ids, "Every id of the run, in the order in which they were issued."),
    { .name = "series",
      .doc = "The ids that are issued in each interval, until the last request.",
      .columns = series_columns,
      .row_size = sizeof(series_row),
      .series = true },
    { .name = NULL },
};

static int emit_series(const dlab_id_params *p, const dlab_issued *ids, int64_t last_request,
                       dlab_fault_timeline *timeline, dlab_ctx *ctx)
{
    const dlab_issued *end = ids + p->ids, *id = ids;
    dlab_id *sorted = dlab_alloc(ctx, (size_t)p->ids, sizeof *sorted);
    dlab_fault_cursor faults;
    dlab_intervals series;
    series_row row;
    uint32_t highest = 0;
    if (sorted == NULL || dlab_cursor_open(&faults, timeline) ||
        dlab_intervals_open(&series, ctx, SERIES_TABLE, p->interval, &row, 1))
        return ctx->err.code;
    for (int64_t i = 0; i < p->ids; i++) sorted[ids[i].rank] = ids[i].id;
    for (int64_t to = 0; to <= last_request;) {
        to = series.end <= last_request ? series.end : last_request + 1;
        for (; id < end && id->time < to; id++) {
            row.throughput.num++;
            dlab_ratio_add(&row.inversions, id->rank < highest, 1);
            row.duplicates += id->rank > 0 && sorted[id->rank - 1].high == id->id.high &&
                              sorted[id->rank - 1].low == id->id.low;
            if (id->rank > highest) highest = id->rank;
        }
        dlab_cursor_seek(&faults, to - 1);
        row.nodes_up = p->generators - dlab_cursor_stopped(&faults, false);
        if (dlab_intervals_close(&series, to)) break;
    }
    return ctx->err.code;
}

static int emit_ids(const dlab_id_params *p, const dlab_issued *ids, const uint32_t *pages, dlab_ctx *ctx)
{
    for (int64_t i = 0; i < p->ids; i++) {
        const ids_row row = { (double)ids[i].time / 1e9, ids[i].generator, dlab_id_text(p, ids[i].id),
                              ids[i].rank, pages[i] };
        if (dlab_step(ctx, 1) || dlab_emit(ctx, IDS_TABLE, &row)) return ctx->err.code;
    }
    return DLAB_OK;
}

static int simulate(dlab_id_params p, dlab_id_bugs planted, dlab_fault_timeline *timeline,
                    dlab_id_metrics *out, dlab_ctx *ctx)
{
    uint32_t *pages = NULL;
    if (dlab_wants(ctx, IDS_TABLE) && (pages = dlab_alloc(ctx, (size_t)p.ids, sizeof *pages)) == NULL)
        return ctx->err.code;
    if (dlab_recording(ctx)) dlab_id_show_generators(ctx->scene, &p);
    dlab_issued *ids = dlab_id_generator_issue(&p, planted, timeline, out, ctx);
    if (ids == NULL || dlab_id_generator_order(ids, (size_t)p.ids, out, ctx) ||
        dlab_id_generator_insert(&p, ids, out, pages, ctx))
        return ctx->err.code;
    dlab_id_generator_lifetime(&p, out);
    if (dlab_recording(ctx) && dlab_id_show_ids(&p, ids, ctx)) return ctx->err.code;
    if (dlab_wants(ctx, SERIES_TABLE) && emit_series(&p, ids, dlab_ns(out->throughput.den), timeline, ctx))
        return ctx->err.code;
    return pages != NULL ? emit_ids(&p, ids, pages, ctx) : DLAB_OK;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_id_bugs planted = { p->bug == BUG_ROLLBACK_RESTARTS_SEQUENCE,
                                   p->bug == BUG_SEQUENCE_WRAPS_IN_TICK };
    const dlab_timeline_plan plan = { .faults = p->ids.faults,
                                      .nodes = p->ids.generators,
                                      .kinds = DLAB_KINDS_STOP | DLAB_KINDS_CLOCK };
    dlab_fault_timeline *timeline;
    if (!dlab_timeline_open(&timeline, &plan, ctx))
        (void)simulate(p->ids, planted, timeline, &((metrics *)metrics_)->ids, ctx);
    return ctx->err.code;
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const dlab_id_params *p = &((const params *)params_)->ids;
    if (dlab_timeline_check(p->faults, p->generators, pool, err)) return err->code;
    return dlab_id_generator_check(p, pool, err);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_id_params *p = &((const params *)params_)->ids;
    const double most = (double)p->generators * (double)(INT64_C(1) << p->sequence_bits) / p->tick;
    (void)pool;
    if (p->scheme != DLAB_ID_SNOWFLAKE) return;
    const dlab_queue_load queue = { .subject = "arrival_rate", .utilisation = p->arrival_rate / most };
    dlab_warn_of_load(
        to, &queue,
        "%lld generator%s can make %.4g ids a second with sequence_bits = %lld: more are requested, so "
        "they %s",
        (long long)p->generators, p->generators == 1 ? "" : "s", most, (long long)p->sequence_bits,
        p->when_exhausted == DLAB_ID_WAITS ? "wait longer and longer"
                                           : "run further and further ahead of the clock");
}

static double steps(const void *params_, const dlab_pool *pool)
{
    (void)pool;
    return 1.2 * (double)((const params *)params_)->ids.ids;
}

static const char *const theory_columns[] = { DLAB_ID_THEORY_COLUMNS, NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const dlab_id_params *p = &((const params *)params_)->ids;
    for (int i = 0; i < DLAB_ID_THEORIES; i++) values[i] = NAN;
    if (!dlab_assume(ctx, p->faults.count == 0, NULL, "no faults")) return DLAB_OK;
    dlab_id_generator_theory(p, values);
    dlab_explain_nan(ctx, "duplicates",
                     "ids that are wholly random, one generator, a sequence, or snowflake ids (if workers "
                     "share ids: perfect clocks and a sequence that is never used up)");
    dlab_explain_nan(ctx, "collision", "ids that are wholly random, or cannot repeat");
    dlab_explain_nan(ctx, "first_duplicate",
                     "snowflake generators with one worker id and perfect clocks, a sequence that is never "
                     "used up, and a run that surely has a duplicate");
    dlab_explain_nan(ctx, "inversions",
                     "ids that do not repeat, perfect clocks, a sequence that is never used up, and one "
                     "generator if ids are monotonic or cached");
    dlab_explain_nan(ctx, "tick_overflow", "scheme = snowflake");
    dlab_explain_nan(ctx, "throughput",
                     "that no request can wait: no central sequence, and for snowflake perfect clocks and a "
                     "sequence that is never used up");
    dlab_explain_nan(ctx, "latency",
                     "for snowflake perfect clocks and a sequence that is never used up; for a central "
                     "sequence 100 fetches for each generator");
    dlab_explain_nan(
        ctx, "pages_dirtied",
        "ids that only grow, or random ids in a table with 100 times as many rows and whole flushes");
    dlab_explain_nan(ctx, "page_fill", "ids that only grow");
    dlab_explain_nan(ctx, "pages_read", "ids that are wholly random, in a table with 100 times as many rows");
    return DLAB_OK;
}

static const dlab_when varying[] = {
    DLAB_WHEN("duplicates collision",
              "scheme != snowflake|sequence or worker_ids != unique or faults or bug != none"),
    DLAB_WHEN("latency delayed exhausted", "scheme = snowflake|sequence or faults"),
    DLAB_WHEN("unanswered", "faults"),
    DLAB_WHEN("pages_read", "cache_pages"),
    DLAB_WHEN_NEVER("lifetime_collision ids_at_risk time_left"),
    DLAB_WHEN_END,
};

const dlab_model dlab_clocks_id_generator = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "clocks.id_generator",
    .results_version = 1,
    .headline = "x=rows:10000:100000000 y=pages_dirtied by=scheme:uuid4|uuid7 scheme=uuid4 ids=10000 reps=3",
    .essentials = "scheme generators arrival_rate skew rollback rows",
    .varying = varying,
    /* A random id sorts before some of the very first ids, so its lookback is about the age of the run. */
    .transients = DLAB_WHENS(DLAB_WHEN("lookback", "scheme = uuid4|random")),
    .title = "Ids from many generators: unique, in order, and cheap to index",
    .doc = "Snowflake, ULID, UUIDv4, UUIDv7, a database sequence or plain random bits, from many generators "
           "whose clocks drift, jump back or share a worker id. The model counts duplicates, ids out of "
           "order and "
           "requests that wait, and inserts the ids into a B-tree to see how many pages have to be written.",
    .leaves_out = "inner pages of the index",
    .rules = DLAB_RULES({ .text = "Requests for ids arrive at random (Poisson), without bursts." },
                        { .text = "Random bits are perfect: no two generators share a seed.",
                          .when = "scheme != snowflake|sequence" },
                        { .text = "The database hands out numbers as fast as they are asked for.",
                          .when = "scheme = sequence" },
                        { .text = "All ids go into one index, and only its leaf pages are counted." }),
    .source = "RFC 9562 (2024); the ULID specification; Twitter's Snowflake (2010); Yao, On Random 2-3 Trees "
              "(Acta Informatica 9, 1978)",
    .outputs = output_tables,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .steps = steps,
    .omissions = DLAB_OMISSIONS(
        { .times = "latency", .share = "unanswered", .what = "requests get no id", .counted = "the others" }),
    .failures = "duplicates",
    .course = "series.throughput series.duplicates series.inversions",
    .shared_words = DLAB_SHARED_WORDS(DLAB_DURATION_COUNTS("ids", "arrival_rate"),
                                      DLAB_ALIAS("nodes", "generators"), DLAB_DELAY_ALIAS),
    .load = { .rates = "arrival_rate", .length = "ids" },
};
