/* Ten keys of a million differ between two replicas: what must be sent to make them equal? One replica was
 * away and has missed the newest writes of `differences` keys; the other one has them all. The model finds
 * and sends them in five ways, and counts bytes, round trips, values and hashing.
 *
 * Nothing is written or lost during the synchronisation.
 *
 * The methods and their sources are in merkle_sync.h, the closed forms in theory.c. */
#include <string.h>

#include <distlab/guarantee.h>
#include <distlab/vocabulary.h>

#include "models/replication/merkle_sync/merkle_sync.h"

#define BUGS(X)                                                                                           \
    X(NONE, "none", "Replicas are compared as they should be.", NULL, NULL)                               \
    X(LEAF_HASH_ORDER_DEPENDENT, "leaf_hash_order_dependent",                                             \
      "A leaf is hashed in the order in which its replica stores the entries, so equal leaves look "      \
      "different.",                                                                                       \
      "theory.keys_sent", "keys=5000 leaves=256 differences=3 reps=20")                                   \
    X(STOPS_AT_FIRST_DIFFERENCE, "stops_at_first_difference",                                             \
      "The comparison follows only the first child that differs, so one leaf is repaired and others are " \
      "not.",                                                                                             \
      "replicas_equal", "keys=5000 leaves=256 differences=10 reps=5")

DLAB_DEFINE_BUGS(BUGS);

#define INVARIANTS(X) X(REPLICAS_EQUAL, "replicas_equal")
DLAB_DEFINE_INVARIANTS(INVARIANTS);

typedef struct params {
    dlab_merkle_sync_params sync;
    double rtt, bandwidth, hash_rate;
    bool hashes_kept;
    int32_t bug;
} params;

typedef struct metrics {
    double bytes, round_trips, keys_sent, sync_time, hash_time, hashes_sent, differing_nodes;
    dlab_ratio still_different, decoded;
    dlab_violations invariants;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, sync, dlab_merkle_sync_fields),
    DLAB_FIELD(params, rtt, .unit = "s", .display = "ms", .dflt = 0.05, .min = 0, .max = 10, .low = 1e-3,
               .high = 0.3, .log_scale = true, .group = "Time", .label = "Round-trip time",
               .doc = "Round-trip time between the replicas."),
    DLAB_FIELD(params, bandwidth, .unit = "byte/s", .dflt = 1.25e8, DLAB_OFF(INFINITY), .min = 1, .max = 1e15,
               .low = 1e6, .high = 1e10, .log_scale = true,
               .doc = "Bandwidth between the replicas. The default is 1 Gb/s. None: no limit."),
    DLAB_FIELD(params, hash_rate, .unit = "byte/s", .dflt = 1e9, DLAB_OFF(INFINITY), .min = 1, .max = 1e15,
               .low = 1e7, .high = 1e10, .log_scale = true, .label = "Hashing speed",
               .doc = "Bytes that a replica reads and hashes per second. None: no limit."),
    DLAB_FIELD(params, hashes_kept, .label = "Hashes kept up to date",
               .doc = "Hashes are kept up to date with each write. Otherwise each synchronisation hashes all "
                      "values."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

#define HASHES "method = merkle|bloom|iblt"

static const dlab_when conditions[] = {
    DLAB_WHEN("keys", "method != log or differences > log_length"),
    DLAB_WHEN("differences", "method != full_copy or differences = 0 or keep = series"),
    DLAB_WHEN("new_keys", "method = bloom|iblt and differences"),
    DLAB_WHEN("leaves* fanout hash_bytes whole_tree compare_leaves", "method = merkle"),
    DLAB_WHEN("leaves_by compare_leaves", "differences"),
    DLAB_WHEN("bits_per_key bloom_hashes", "method = bloom"),
    DLAB_WHEN("cells iblt_hashes", "method = iblt"),
    DLAB_WHEN("log_length writers", "method = log"),
    DLAB_WHEN("hash_rate", HASHES " and not hashes_kept"),
    DLAB_WHEN("hashes_kept", HASHES " and hash_rate"),
    DLAB_WHEN_END,
};

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, bytes, .unit = "byte", .max = INFINITY, .label = "Data sent",
               .doc = "Bytes sent in both directions: hashes, filters, versions and values."),
    DLAB_FIELD(metrics, round_trips, .max = INFINITY, .doc = "Round trips, one after the other."),
    DLAB_FIELD(metrics, keys_sent, .max = INFINITY, .doc = "Keys whose values are sent."),
    DLAB_FIELD(metrics, sync_time, .unit = "s", .max = INFINITY, .label = "Synchronisation time",
               .doc = "Time for hashing, round trips and sending."),
    DLAB_FIELD(metrics, hash_time, .unit = "s", .max = INFINITY, .label = "Hashing time",
               .doc = "Processor time of each replica for hashing its values."),
    DLAB_FIELD(metrics, hashes_sent, .max = INFINITY, .doc = "Hashes of tree nodes sent (method=merkle)."),
    DLAB_FIELD(metrics, differing_nodes, .max = INFINITY, .label = "Differing tree nodes",
               .doc = "Tree nodes found to differ, from the root to the leaves (method=merkle)."),
    DLAB_FIELD(metrics, still_different, DLAB_MEASURED_SHARE, .label = "Differences left unrepaired",
               .doc = "Share of the differing keys that still differ afterwards: false positives of a Bloom "
                      "filter."),
    DLAB_FIELD(metrics, decoded, DLAB_MEASURED_SHARE, .label = "Lookup tables decoded",
               .doc = "Share of the invertible Bloom lookup tables that could be decoded (method=iblt)."),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

static double hash_time(const params *settings)
{
    const bool none = settings->hashes_kept || settings->sync.method == DLAB_MERKLE_SYNC_FULL_COPY ||
                      settings->sync.method == DLAB_MERKLE_SYNC_LOG;
    return none ? 0 : (double)settings->sync.keys * settings->sync.value_bytes / settings->hash_rate;
}

static double sync_time(const params *settings, const dlab_merkle_sync_cost *traffic)
{
    return hash_time(settings) + traffic->round_trips * settings->rtt + traffic->bytes / settings->bandwidth;
}

static int sync_by_tree(const params *settings, dlab_merkle_sync_cost *traffic, dlab_ctx *ctx)
{
    dlab_merkle_sync_level levels[DLAB_MERKLE_SYNC_LEVELS_MAX] = { { 0, 0 } };
    const dlab_merkle_sync_bugs planted = { .any_order = settings->bug == BUG_LEAF_HASH_ORDER_DEPENDENT,
                                            .first_only = settings->bug == BUG_STOPS_AT_FIRST_DIFFERENCE };
    if (dlab_merkle_sync_tree(&settings->sync, planted, levels, traffic, ctx)) return ctx->err.code;
    int count = 0;
    while (count < DLAB_MERKLE_SYNC_LEVELS_MAX && levels[count].nodes > 0) count++;
    for (int k = count - 1; dlab_wants(ctx, DLAB_MERKLE_SYNC_LEVELS_TABLE) && k >= 0; k--) {
        const dlab_merkle_sync_level_row row = { count - 1 - k, levels[k].nodes,
                                                 (double)levels[k].differing };
        if (dlab_emit(ctx, DLAB_MERKLE_SYNC_LEVELS_TABLE, &row)) return ctx->err.code;
    }
    return DLAB_OK;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *settings = params_;
    metrics *measured = metrics_;
    dlab_merkle_sync_cost traffic = { .timing = { hash_time(settings), settings->rtt, settings->bandwidth } };
    if (dlab_recording(ctx)) dlab_merkle_sync_show_open(&settings->sync, &traffic, ctx);
    if (hash_time(settings) > 0) dlab_merkle_sync_note(&traffic, DLAB_MERKLE_SYNC_HASHING, 0, 0);
    switch (settings->sync.method) {
    case DLAB_MERKLE_SYNC_MERKLE: (void)sync_by_tree(settings, &traffic, ctx); break;
    case DLAB_MERKLE_SYNC_BLOOM: (void)dlab_merkle_sync_bloom(&settings->sync, &traffic, ctx); break;
    case DLAB_MERKLE_SYNC_IBLT: (void)dlab_merkle_sync_iblt(&settings->sync, &traffic, ctx); break;
    case DLAB_MERKLE_SYNC_LOG: (void)dlab_merkle_sync_log(&settings->sync, &traffic, ctx); break;
    default:
        dlab_merkle_sync_copy(&settings->sync, &traffic);
        dlab_merkle_sync_note(&traffic, DLAB_MERKLE_SYNC_REQUEST, 0, 1);
        traffic.round_trips = 1;
    }
    if (ctx->err.code) return ctx->err.code;
    if (traffic.keys_sent > 0)
        dlab_merkle_sync_note(&traffic, DLAB_MERKLE_SYNC_VALUES,
                              traffic.keys_sent * settings->sync.value_bytes, 0);
    measured->bytes = traffic.bytes;
    measured->round_trips = traffic.round_trips;
    measured->keys_sent = traffic.keys_sent;
    measured->hash_time = hash_time(settings);
    measured->sync_time = sync_time(settings, &traffic);
    measured->hashes_sent = traffic.hashes_sent;
    measured->differing_nodes = traffic.differing_nodes;
    measured->still_different = (dlab_ratio){ traffic.missed, (double)settings->sync.differences };
    if (traffic.tables > 0) measured->decoded = (dlab_ratio){ traffic.decoded, traffic.tables };
    if (traffic.missed > 0 && settings->sync.method != DLAB_MERKLE_SYNC_BLOOM)
        dlab_break(&measured->invariants, INVARIANT_REPLICAS_EQUAL);
    if (dlab_recording(ctx)) dlab_merkle_sync_show_course(&settings->sync, &traffic, ctx);
    return dlab_merkle_sync_emit_course(&settings->sync, &traffic, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    (void)pool;
    return dlab_merkle_sync_check(&((const params *)params_)->sync, err);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_merkle_sync_params *settings = &((const params *)params_)->sync;
    const double keys = (double)settings->keys, d = (double)settings->differences;
    (void)pool;
    switch (settings->method) {
    case DLAB_MERKLE_SYNC_MERKLE: return 1 + keys / 512 + (double)settings->leaves / 8192;
    case DLAB_MERKLE_SYNC_BLOOM: return 1 + (keys + d) / 64;
    case DLAB_MERKLE_SYNC_IBLT: return 1 + 4 * d;
    case DLAB_MERKLE_SYNC_LOG: return 1 + fmax((double)settings->log_length, d) / 128;
    default: return 1;
    }
}

static const char *const theory_columns[] = { "bytes",           "round_trips", "keys_sent",
                                              "sync_time",       "hashes_sent", "differing_nodes",
                                              "still_different", NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *settings = params_;
    dlab_merkle_sync_cost traffic;
    if (dlab_merkle_sync_theory(&settings->sync, &traffic, ctx)) return ctx->err.code;
    dlab_explain_nan(ctx, "still_different", "differences above 0");
    dlab_explain_nan(ctx, "keys_sent", "that the tables of the IBLT stay much smaller than the data");
    dlab_explain_nan(ctx, NULL, "a method other than iblt, whose number of attempts is random");
    const double known[] = { traffic.bytes,
                             traffic.round_trips,
                             traffic.keys_sent,
                             sync_time(settings, &traffic),
                             traffic.hashes_sent,
                             traffic.differing_nodes,
                             settings->sync.differences > 0
                                 ? traffic.missed / (double)settings->sync.differences
                                 : NAN };
    memcpy(values, known, sizeof known);
    return DLAB_OK;
}

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS("replicas_equal", "method != bloom"),
    DLAB_GUARANTEES_END,
};

static const dlab_when varying[] = {
    DLAB_WHEN("still_different", "method = bloom or bug != none"),
    DLAB_WHEN("round_trips", "method = iblt or bug != none"),
    DLAB_WHEN_NEVER("hash_time"),
    DLAB_WHEN_END,
};

const dlab_model dlab_replication_merkle_sync = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "replication.merkle_sync",
    .headline = "x=differences:1:10000 y=bytes by=method:full_copy|merkle|bloom|iblt|log keys=100000 "
                "leaves=4096 reps=3",
    .failures = "violations still_different",
    .essentials = "method keys differences value_bytes leaves bandwidth",
    .conditions = conditions,
    .varying = varying,
    .guarantees = guarantees,
    .title = "Finding and sending what a replica has missed",
    .doc =
        "A replica was away and has missed writes. The model makes it equal to another one by a full copy, a "
        "Merkle tree, a Bloom filter, an invertible Bloom lookup table or a log with version vectors, and "
        "counts the bytes, round trips and hashing that this takes.",
    .leaves_out = "writes during the synchronisation, and writes that only the other replica has missed",
    .rules = DLAB_RULES(
        { .text = "Only hashes, versions, cells and values count as bytes: requests, headers and key names "
                  "are free." },
        { .text = "Both replicas hash at the same time, and the steps of a synchronisation do not overlap." },
        { .text = "Hashes of 64 bits do not collide.", .when = "method != full_copy|log" }),
    .source =
        "Merkle (CRYPTO 1987); DeCandia et al., Dynamo (SOSP 2007); Bloom (CACM 13(7), 1970); Goodrich and "
        "Mitzenmacher (Allerton 2011); Eppstein et al. (SIGCOMM 2011)",
    .outputs = dlab_merkle_sync_tables,
    .bugs = bugs,
    .check = check,
    .steps = steps,
    .results_version = 1,
    .course = "series.divergent_keys series.bytes",
    .shared_words = DLAB_SHARED_WORDS(DLAB_DELAY_ALIAS),
};
