/* What does an isolation level cost, and what does it let through? Clients run transactions on a database
 * with one of nine kinds of concurrency control, or a short script is run in every interleaving. The
 * isolation checker then checks the history.
 *
 * The database and the rules of products are described in database.h, the times in clients.c, the scripts in
 * script.c. The closed form for waits follows Gray and Reuter, Transaction Processing (1993), section
 * 7.11. */

#include <distlab/faults.h>
#include <distlab/guarantee.h>
#include <distlab/real.h>
#include <distlab/setup.h>

#include "models/transactions/engine/engine.h"

#define SMALL " transaction_count=200 concurrency=8 keys=50 max_attempts=10 reps=3"
#define BUGS(X)                                                                                              \
    X(NONE, "none", "The database as it should be.", NULL, NULL)                                             \
    X(DIRTY_READ_LEAK, "dirty_read_leak", "Reads return versions that are not committed yet.", "isolation",  \
      "isolation=read_committed" SMALL)                                                                      \
    X(NO_FIRST_COMMITTER_CHECK, "no_first_committer_check",                                                  \
      "A transaction may write a row that has changed since its snapshot.", "isolation",                     \
      "isolation=snapshot" SMALL)                                                                            \
    X(PHANTOM_UNPROTECTED, "phantom_unprotected", "A range read protects only the rows that it finds.",      \
      "isolation", "isolation=two_phase_locking scan_fraction=1 zipf=0 modify_fraction=0" SMALL)             \
    X(LOCKS_RELEASED_EARLY, "locks_released_early", "A read releases its lock at once, not at the commit.",  \
      "isolation", "isolation=two_phase_locking" SMALL)                                                      \
    X(SNAPSHOT_PER_STATEMENT, "snapshot_per_statement", "Each statement takes a new snapshot.", "isolation", \
      "isolation=snapshot" SMALL)

DLAB_DEFINE_BUGS(BUGS);

#define ORDERS(X) X(ORDER_ALL, "all") X(ORDER_WRITTEN, "written")
enum { ORDERS(DLAB_CODE) };

typedef struct params {
    dlab_db_params db;
    dlab_engine_workload workload;
    bool check_history;
    dlab_phrase script;
    int32_t interleave;
    dlab_ref faults;
    double interval;
    int32_t bug;
    dlab_db_product product;
} params;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, db, dlab_db_fields),
    DLAB_GROUP(params, workload, dlab_engine_workload_fields, .when = "not script"),
    DLAB_FIELD(params, check_history, .dflt = 1, .group = "Checks and scripts", .label = "History check",
               .doc = "Check the history of the workload for anomalies. That of a script is always checked."),
    DLAB_FIELD(params, script, .optional = true,
               .doc =
                   "Transactions to run instead of the workload, such as 'r1[x] r2[x] w1[x] w2[x]'. r reads, "
                   "w writes, u reads for update, r1[a..c] selects the written rows of a range, c1 commits "
                   "and a1 aborts. Without c or a, a transaction commits with its last step."),
    DLAB_FIELD(params, interleave, .choices = DLAB_NAMES(ORDERS), .label = "Interleavings to run",
               .doc =
                   "Orders in which the steps of the script are run. all: every order that keeps the steps "
                   "of each transaction in sequence; written: only the one given."),
    DLAB_FIELD(params, faults, .table = &dlab_faults_table, .group = "Faults",
               .doc =
                   "What happens to the shards, from 0. crash: attempts that use the shard abort, also those "
                   "of the clients that it coordinates; isolate: attempts between it and other shards "
                   "abort; pause: statements wait; slow and disk_slow: they take longer. A client whose "
                   "transaction has failed in this way waits as long as its statements would have taken."),
    DLAB_FIELD(params, interval, DLAB_INTERVAL, .dflt = 0.005, .low = 0.001, .high = 1, .group = "Series"),
    DLAB_BUG_FIELD,
    DLAB_GROUP(params, product, dlab_db_product_fields),
    DLAB_END,
};

typedef struct metrics {
    dlab_engine_metrics engine;
} metrics;

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, engine, dlab_engine_metric_fields),
    DLAB_END,
};

static int run_workload(const params *p, dlab_db *db, dlab_engine_metrics *m)
{
    const dlab_engine_workload *w = &p->workload;
    const dlab_engine_ranges ranges = { .block = w->scan_fraction > 0 ? (uint32_t)w->scan_keys : 0 };
    uint32_t found;
    if (dlab_engine_run_clients(db, w, p->faults, p->interval, m) || dlab_engine_emit(db, ranges))
        return db->ctx->err.code;
    dlab_engine_count(db, m);
    if (p->check_history) return dlab_engine_check(db, ranges, m, &found);
#define X(name, code, label, doc) m->name = NAN;
    ENGINE_ANOMALIES(X)
#undef X
    m->anomalies = NAN;
    return DLAB_OK;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    dlab_engine_metrics *m = &((metrics *)metrics_)->engine;
    const dlab_db_params filled = dlab_db_fill_in_defaults(&p->db, p->product.system);
    dlab_db db = { .p = &filled,
                   .product = &p->product,
                   .ctx = ctx,
                   .bugs = { .leaks_dirty_reads = p->bug == BUG_DIRTY_READ_LEAK,
                             .skips_write_check = p->bug == BUG_NO_FIRST_COMMITTER_CHECK,
                             .ignores_phantoms = p->bug == BUG_PHANTOM_UNPROTECTED,
                             .unlocks_reads = p->bug == BUG_LOCKS_RELEASED_EARLY,
                             .snapshot_per_statement = p->bug == BUG_SNAPSHOT_PER_STATEMENT } };
    dlab_script script;
    if (p->script.count == 0) (void)run_workload(p, &db, m);
    else if (!dlab_script_read(dlab_phrase_text(ctx->pool, p->script), &script, &ctx->err))
        (void)dlab_engine_run_script(&db, &script, p->interleave == ORDER_ALL, m);
    dlab_db_close(&db);
    return ctx->err.code;
}

static int check_faults(const params *p, const dlab_pool *pool, dlab_error *err)
{
    if (p->faults.count == 0) return DLAB_OK;
    if (p->db.shards > DLAB_NODES_MAX)
        return dlab_fail(err, DLAB_ERANGE, "with faults, shards must be at most %d, got %lld", DLAB_NODES_MAX,
                         (long long)p->db.shards);
    if (dlab_faults_lose_disks(p->faults, pool))
        return dlab_fail(err, DLAB_ERANGE, "a crash in `faults` must keep its disk: a shard has no replicas");
    return dlab_faults_check_plan(p->faults, (uint32_t)p->db.shards, pool, err);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    dlab_script script;
    if (p->db.isolation == DB_SSI && p->db.write_conflict == DB_OVERWRITE)
        return dlab_fail(err, DLAB_EINVAL,
                         "isolation = ssi needs write_conflict = first_updater or first_committer");
    if (p->workload.hot_keys > p->workload.keys)
        return dlab_fail(err, DLAB_EINVAL, "hot_keys = %lld must be at most keys = %lld",
                         (long long)p->workload.hot_keys, (long long)p->workload.keys);
    if (check_faults(p, pool, err)) return err->code;
    if (p->script.count == 0) return DLAB_OK;
    if (dlab_script_read(dlab_phrase_text(pool, p->script), &script, err)) return err->code;
    if (p->interleave == ORDER_ALL && script.orders > SCRIPT_ORDERS)
        return dlab_fail(err, DLAB_ERANGE,
                         "script has %.3g interleavings, and at most %d can be run: shorten it, or set "
                         "interleave = written",
                         script.orders, SCRIPT_ORDERS);
    return DLAB_OK;
}

static dlab_time_scales time_scales(const void *params_, const dlab_pool *pool)
{
    const dlab_engine_workload *w = &((const params *)params_)->workload;
    /* The clients are fastest if no transaction waits for another. */
    const double round = (double)w->ops * dlab_distribution_mean(&w->service, pool) +
                         dlab_distribution_mean(&w->think_time, pool);
    return (dlab_time_scales){ .arrival_rate = (double)w->concurrency / round };
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    const dlab_engine_workload *w = &p->workload;
    dlab_script script;
    dlab_error err = { 0 };
    if (p->script.count > 0 && !dlab_script_read(dlab_phrase_text(pool, p->script), &script, &err))
        return (p->interleave == ORDER_ALL ? script.orders : 1) * (20 + 4 * script.count);
    const double ops = (1 - w->long_fraction) * (double)w->ops + w->long_fraction * (double)w->long_ops;
    return (double)w->transaction_count * ops * (6 + w->scan_fraction * (double)w->scan_keys);
}

static const char *const theory_columns[] = { "latency_mean", "wait_fraction", "anomalies", NULL };

/* The chance that an attempt waits while conflicts are rare. Another client holds its j-th lock for the rest
 * of its statements and its commit, about ops / 2 locks on average: hence ops^2 / (2 keys) for each. */
static double rare_waits(const params *p, double service, double fsync, double think)
{
    const dlab_engine_workload *w = &p->workload;
    const double k = (double)w->ops;
    const double held = (service * k * (k + 1) / 2 + fsync * k) / (service * k + fsync + think);
    const double waits = k * (double)(w->concurrency - 1) * held / (double)w->keys;
    return waits <= 0.05 && w->transaction_count >= 100 * w->concurrency ? -expm1(-waits) : NAN;
}

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_engine_workload *w = &p->workload;
    const bool clocks_differ = p->db.isolation == DB_SSI && p->db.timestamps == DB_CLOCK && p->db.shards > 1;
    values[0] = values[1] = NAN;
    values[2] = p->db.isolation >= DB_SSI && !clocks_differ && p->check_history ? 0 : NAN;
    dlab_explain_nan(ctx, "anomalies",
                     "check_history and a serializable level that does not depend on clocks");
    if (!dlab_assume(ctx,
                     p->script.count == 0 && p->db.shards <= 1 && w->workers == 0 && w->long_fraction == 0,
                     NULL, "one shard, and no script, long transactions or limit on workers") ||
        !dlab_assume(ctx, p->faults.count == 0, NULL, "no faults"))
        return DLAB_OK;
    dlab_explain_nan(
        ctx, "latency",
        "transactions that never wait or abort: one client, only reads, or no concurrency control");
    dlab_explain_nan(ctx, "wait_fraction",
                     "two-phase locking with deadlock detection, only writes to equally popular keys, "
                     "exponential service, rare conflicts and 100 transactions for each client");

    const double service = dlab_distribution_mean(&w->service, ctx->pool), k = (double)w->ops;
    const double fsync = dlab_distribution_mean(&w->fsync, ctx->pool);
    if (p->db.isolation == DB_NO_CONTROL || w->concurrency == 1 ||
        (w->read_fraction == 1 && p->db.isolation != DB_TIMESTAMP_ORDER))
        values[0] = k * service * (1 + (1 - w->read_fraction) * w->modify_fraction) +
                    fsync * (1 - dlab_pow(w->read_fraction, k));
    if (p->db.isolation == DB_TWO_PHASE_LOCKING && p->db.deadlock == DB_DETECT && w->read_fraction == 0 &&
        w->modify_fraction == 0 && w->zipf == 0 && w->hot_fraction == 0 &&
        w->service.kind == DLAB_DIST_EXPONENTIAL)
        values[1] = rare_waits(p, service, fsync, dlab_distribution_mean(&w->think_time, ctx->pool));
    return DLAB_OK;
}

#define TAKES_LOCKS \
    "isolation != none|optimistic and (isolation != snapshot|ssi or write_conflict != first_committer)"

static const dlab_when conditions[] = {
    DLAB_WHEN("write_conflict",
              "isolation = snapshot|ssi or (isolation = two_phase_locking and system = mariadb)"),
    DLAB_WHEN("snapshot_isolation", "system = mariadb and isolation = snapshot|two_phase_locking and "
                                    "write_conflict != overwrite"),
    DLAB_WHEN("uncertainty", "isolation = snapshot|ssi"),
    DLAB_WHEN("page_rows", "isolation = snapshot|ssi or shards > 1"),
    DLAB_WHEN("deadlock deadlock_timeout lock_timeout for_update", TAKES_LOCKS),
    DLAB_WHEN("deadlock deadlock_timeout", "isolation != timestamp_order"),
    DLAB_WHEN("deadlock_timeout", "deadlock = detect"),
    /* Without a lock_timeout, only detection ends a deadlock, so its delay counts as a precaution. A fault
     * can end a deadlock before it is counted. */
    DLAB_WHEN("deadlock_timeout", "not lock_timeout or faults or result.deadlocks or result.lock_timeouts or "
                                  "system = mysql|mariadb"),
    DLAB_WHEN("system", TAKES_LOCKS),
    DLAB_WHEN("system", "isolation != repeatable_read|timestamp_order"),
    DLAB_WHEN("system", "system != postgresql or isolation = read_committed|snapshot|ssi"),
    DLAB_WHEN("system", "system != mysql|mariadb or (isolation != ssi and (deadlock = timeout or "
                        "(deadlock = detect and not deadlock_timeout > 0)))"),
    DLAB_WHEN(
        "seq_scan_rows row_bytes fillfactor index_page_rows max_page_locks max_table_locks",
        "system = postgresql and isolation = ssi and write_conflict = first_updater|auto and shards <= 1 and "
        "page_rows <= 1"),
    DLAB_WHEN(
        "timestamps skew drift clock_spread jump",
        "(isolation = snapshot|ssi|timestamp_order or system = mariadb) and (shards > 1 or uncertainty)"),
    DLAB_WHEN("skew drift clock_spread jump", "timestamps != central"),
    DLAB_WHEN("clock_spread", "skew or drift"),
    DLAB_WHEN("uncertainty", "timestamps = hybrid"),
    DLAB_WHEN("for_update", "modify_fraction"),
    DLAB_WHEN("scan_keys", "scan_fraction"),
    DLAB_WHEN("long_ops long_read_fraction", "long_fraction"),
    DLAB_WHEN("hot_keys", "hot_fraction"),
    DLAB_WHEN("delay", "shards > 1"),
    DLAB_WHEN("max_attempts backoff*", "retry = backoff"),
    DLAB_WHEN("backoff backoff_max", "max_attempts > 1"),
    DLAB_WHEN("jump check_history faults interval", "not script"),
    DLAB_WHEN("interleave", "script"),
    DLAB_WHEN_END,
};

/* A slow clock stamps a commit below snapshots that have already read the row. Without a delay, even
 * exact clocks give equal stamps to events that follow each other. */
static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS("isolation", "isolation != none"),
    DLAB_NEEDS(
        "isolation",
        "isolation != snapshot or write_conflict != overwrite and (system != mariadb or snapshot_isolation)"),
    DLAB_NEEDS("isolation", "isolation != snapshot or system != mysql or write_conflict != auto"),
    DLAB_ASSUMES(
        "isolation",
        "isolation != snapshot|ssi or timestamps != clock or shards = 1 or "
        "delay and not skew and not drift and not jump and not faults.kind = clock_jump|clock_drift"),
    DLAB_GUARANTEES_END,
};

static const dlab_when varying[] = {
    DLAB_WHEN("unanswered", "faults"),
    DLAB_WHEN("deadlocks", "deadlock = detect or system != textbook"),
    DLAB_WHEN("lock_timeouts", "lock_timeout or deadlock = timeout or system = mysql|mariadb"),
    DLAB_WHEN("prevention_aborts", "deadlock = wait_die|wound_wait"),
    DLAB_WHEN("validation_aborts", "isolation = ssi|optimistic"),
    DLAB_WHEN("timestamp_aborts", "isolation = timestamp_order"),
    DLAB_WHEN("uncertainty_restarts", "uncertainty"),
    DLAB_WHEN("stale_fraction", "timestamps != central or bug != none"),
    DLAB_WHEN("interleavings conflict_serializable admitted anomalous", "script and (skew or drift)"),
    DLAB_WHEN_END,
};

/* PostgreSQL's default_transaction_isolation. InnoDB's REPEATABLE READ is the model's own default. */
static const dlab_product_value product_values[] = {
    { .parameter = "system", .product = DB_POSTGRESQL, .name = "isolation", .value = DB_READ_COMMITTED },
    { .name = NULL },
};

const dlab_model dlab_transactions_engine = {
    DLAB_DESCRIPTOR,
    .name = "transactions.engine",
    .results_version = 1,
    .headline = "x=concurrency:1:50 y=throughput by=isolation:read_committed|snapshot|two_phase_locking "
                "keys=1000 zipf=0.6 max_attempts=10 backoff_max=0.01 transaction_count=4000 "
                "check_history=false reps=6",
    .essentials = "isolation concurrency keys zipf read_fraction ops",
    .main_results = "abort_fraction",
    .conditions = conditions,
    .varying = varying,
    .product_values = product_values,
    .guarantees = guarantees,
    .omissions =
        DLAB_OMISSIONS({ .times = "latency", .what = "transactions fail", .counted = "those that commit" },
                       { .times = "long_latency",
                         .share = "long_success_ratio",
                         .complement = true,
                         .what = "long transactions fail",
                         .counted = "those that commit" }),
    .failures = "violations lost_update anomalies 1-success_ratio stale_fraction",
    .title = "Isolation levels and concurrency control",
    .doc = "Clients run transactions on a database with one or several shards, which keeps them apart by "
           "locks, snapshots, validation or timestamps. The model measures throughput, waits and aborts, and "
           "the isolation checker counts the anomalies in the history. A short script of transactions can be "
           "run instead, in every interleaving.",
    .leaves_out = "replication, deletes, secondary indexes, and prepared transactions that are in doubt "
                  "after a crash. A "
                  "commit becomes visible on all shards at once, "
                  "central timestamps and deadlock detection cost no messages, and the textbook's ssi aborts "
                  "only at the commit",
    .rules = DLAB_RULES(
        { .text = "Each client starts its next transaction only after the last one has ended.",
          .when = "not script" },
        { .text = "An aborted transaction is repeated with the same statements on the same rows.",
          .when = "not script and (max_attempts > 1 or retry = own)" },
        { .text = "The work of a statement does not grow with the number of locks or old versions.",
          .when = "not script" },
        { .text = "Each statement is atomic, and a transaction keeps its write locks until it ends." }),
    .source = "Berenson et al., A Critique of ANSI SQL Isolation Levels (SIGMOD 1995); Ports and Grittner, "
              "Serializable Snapshot Isolation in PostgreSQL (VLDB 2012); Bernstein, Hadzilacos and Goodman, "
              "Concurrency Control and Recovery in Database Systems (1987); Kleppmann, Hermitage (2014)",
    .outputs = dlab_engine_tables,
    .bugs = bugs,
    .check = check,
    .time_scales = time_scales,
    .load = { .length = "transaction_count" },
    .steps = steps,
    DLAB_THEORY,
    .course = "series.throughput series.abort_fraction series.queue_length",
};
