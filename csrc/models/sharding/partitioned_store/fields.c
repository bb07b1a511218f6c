/* Parameters, metrics and tables of the store, and whether the parameters fit together. See
 * partitioned_store.h. */
#include "engine/frame/load_changes.h"
#include "models/sharding/partitioned_store/internal.h"

#define PARAM(name, ...) DLAB_FIELD(dlab_partitioned_store_params, name, __VA_ARGS__)
#define METRIC(name, ...) DLAB_FIELD(dlab_partitioned_store_metrics, name, __VA_ARGS__)
#define MOVES "change or split_hot or split_keys or merge_keys"
#define TIMES .unit = "s", .display = "ms", .max = INFINITY
#define MOMENT .unit = "s", .max = INFINITY
#define CALLS .max = INFINITY, .may_be_nan = true

const dlab_field dlab_partitioned_store_fields[] = {
    PARAM(shards, .dflt = 20, .min = 1, .max = STORE_SHARDS_MAX, .low = 2, .high = 200, .log_scale = true,
          .group = "Store", .doc = "Number of shards at the start."),
    PARAM(scheme, .is_assumption = true, .choices = DLAB_NAMES(DLAB_PARTITIONED_STORE_SCHEMES),
          .label = "Partitioning scheme", .on = "range",
          .doc = "hash: chunks are ranges of hashes; range: ranges of keys; directory: ranges of keys that "
                 "are dealt out in turn, and whose owners routers look up one by one."),
    PARAM(assignment, .choices = DLAB_NAMES(DLAB_PARTITIONED_STORE_ASSIGNMENTS), .label = "Chunk assignment",
          .doc = "Which shard owns a chunk. even: all own equally many; the others place chunks by hash, as "
                 "sharding.hash_placement does."),
    PARAM(chunks, .dflt = 8, .min = 1, .max = 10000, .low = 1, .high = 64, .log_scale = true,
          .when = "scheme = directory or assignment != even or " MOVES, .label = "Chunks per shard",
          .doc = "Chunks per shard at the start. A chunk is the unit that moves."),
    PARAM(keys, .dflt = 1e6, .min = 1, .max = 1e8, .low = 1e4, .high = 1e6, .log_scale = true,
          .doc = "Number of keys at the start."),
    PARAM(node_rate, .unit = "1/s", .dflt = 1000, .min = 1e-3, .max = 1e7, .low = 200, .high = 1e4,
          .log_scale = true, .label = "Capacity per shard",
          .doc = "Calls that a busy shard completes per second."),
    PARAM(stall_chance, DLAB_SHARE, .dflt = 0, .low = 0, .high = 0.05, .label = "Stall probability",
          .doc = "Probability that the reply to a call is delayed by a stall."),
    PARAM(stall, .unit = "s", .dflt = 0.1, .min = 0, .max = 1e6, .low = 0, .high = 1, .when = "stall_chance",
          .label = "Stall time", .doc = "Length of a stall. It does not delay other calls."),
    PARAM(arrival_rate, DLAB_RATE, .dflt = 500, .low = 100, .high = 5000, .group = "Requests",
          .doc = "Requests per second to the whole store."),
    PARAM(write_fraction, .is_assumption = true, DLAB_SHARE, .dflt = 0.1, .low = 0, .high = 0.9,
          .label = "Share of writes",
          .doc = "Fraction of requests that are writes. What is no write, scan or lookup is a read."),
    PARAM(scan_fraction, DLAB_SHARE, .dflt = 0.05, .low = 0, .high = 0.5, .label = "Share of scans",
          .doc = "Fraction of requests that scan a range of keys."),
    PARAM(lookup_fraction, DLAB_SHARE, .dflt = 0, .low = 0, .high = 0.5, .label = "Share of index lookups",
          .doc = "Fraction of requests that find a key by a secondary index."),
    PARAM(scan_length, .dflt = 100, .min = 1, .max = 1e8, .low = 10, .high = 1e5, .log_scale = true,
          .when = "scan_fraction and scheme != hash", .label = "Keys per scan",
          .doc = "Adjacent keys in a scan. With scheme=hash, every scan calls all shards."),
    PARAM(index, .choices = DLAB_NAMES(DLAB_PARTITIONED_STORE_INDEXES),
          .when = "write_fraction or lookup_fraction", .label = "Secondary index",
          .doc = "local: every shard indexes its own keys, so a lookup calls all; global: the index is "
                 "sharded by value, so a write also calls the shards of its old and new value."),
    PARAM(zipf, .is_assumption = true, DLAB_ZIPF, .dflt = 1, .label = "Key skew (Zipf exponent)",
          .doc = "Exponent of the keys' popularity; 0: all keys are equally popular."),
    PARAM(hot_period, DLAB_SIMULATED, .dflt = 0, .low = 0, .high = 60, .when = "hot_period < duration",
          .label = "Time between popularity shifts",
          .doc = "Time after which other keys become the popular ones; 0: never."),
    PARAM(clustered, .label = "Adjacent hot keys",
          .doc = "Whether the popular keys are neighbours in key order."),
    PARAM(sequential, .label = "Sequential inserts",
          .doc = "Whether every write inserts a key above all others, such as a timestamp. Reads "
                 "still get the first keys."),
    PARAM(hot_keys, .dflt = 1, .min = 1, .max = 1e6, .low = 1, .high = 100, .log_scale = true,
          .group = "Hot keys", .when = "salt > 1", .label = "Salted keys",
          .doc = "Number of most popular keys that are salted."),
    PARAM(salt, .dflt = 1, .min = 1, .max = 10000, .low = 1, .high = 32, .log_scale = true,
          .label = "Pieces or copies per salted key",
          .doc = "Number of keys under which a salted key is stored."),
    PARAM(salt_mode, .choices = DLAB_NAMES(DLAB_PARTITIONED_STORE_SALTS), .when = "salt > 1",
          .doc =
              "pieces: a write calls one of them and a read all; copies: a read calls one and a write all."),
    PARAM(cache_size, .dflt = 0, .min = 0, .max = 1e7, .low = 0, .high = 1000, .label = "Cached keys",
          .doc = "Number of most popular keys that a shared cache keeps. A write removes its key."),
    PARAM(cache_ttl, DLAB_TIMER, .dflt = 1, .low = 0.01, .high = 60, .when = "cache_size",
          .doc = "Time for which the cache keeps a value."),
    PARAM(sample_fraction, DLAB_SHARE, .dflt = 0.1, .low = 0.001, .high = 1,
          .label = "Calls sampled by the detector",
          .doc = "Fraction of the calls that the detector of hot shards sees."),
    PARAM(hot_factor, .dflt = 2, .min = 1, .max = 1e4, .low = 1.2, .high = 5,
          .label = "Hot shard threshold (× mean load)",
          .doc = "A shard is hot in an interval if it has more than this multiple of the mean calls."),
    PARAM(alarm_factor, .dflt = 2, .min = 0, .max = 1e4, .low = 1, .high = 5, .when = "sample_fraction",
          .label = "Alarm threshold (× mean load)",
          .doc = "The detector reports a shard with more than this multiple of the mean sampled calls."),
    PARAM(split_hot, .label = "Splitting of hot shards",
          .doc = "Whether a reported shard splits its busiest chunk and gives half of its load away."),
    PARAM(split_keys, .dflt = 0, .min = 0, .max = 1e8, .low = 0, .high = 1e5, .group = "Migration",
          .label = "Split threshold in keys",
          .doc = "A chunk with more keys splits, and its upper half moves to the emptiest shard; 0: never."),
    PARAM(merge_keys, .dflt = 0, .min = 0, .max = 1e8, .low = 0, .high = 1e4,
          .label = "Merge threshold in keys",
          .doc = "Neighbouring chunks merge if together they have at most this many keys, and no more calls "
                 "than the mean shard; 0: never."),
    PARAM(change, .dflt = 0, .min = -STORE_SHARDS_MAX, .max = STORE_SHARDS_MAX, .low = -1, .high = 5,
          .label = "Change in the number of shards",
          .doc = "Number of shards that join (positive) or leave (negative)."),
    PARAM(change_at, DLAB_SIMULATED, .dflt = 1, .low = 0, .high = 3, .when = "change",
          .label = "Time of resharding", .doc = "Time at which shards join or leave."),
    PARAM(migration_share, .dflt = 0.1, .min = 1e-6, .max = 1, .low = 0.02, .high = 0.4, .when = MOVES,
          .label = "Capacity used by a move",
          .doc = "Share of the capacity of both its shards that a move takes."),
    PARAM(batch, .dflt = 100, .min = 1, .max = 1e6, .low = 10, .high = 1000, .log_scale = true, .when = MOVES,
          .label = "Keys per migration batch", .doc = "Keys that a move copies for the cost of one call."),
    PARAM(concurrent_moves, .dflt = 1, .min = 1, .max = STORE_SHARDS_MAX, .low = 1, .high = 10, .when = MOVES,
          .doc = "Most moves at the same time. A shard takes part in one at a time."),
    PARAM(clients, .dflt = 10, .min = 1, .max = 10000, .low = 1, .high = 100, .log_scale = true,
          .group = "Routing", .when = "scheme = directory or " MOVES, .label = "Routers",
          .doc = "Number of routers, each with its own copy of the map."),
    PARAM(routing_ttl, DLAB_TIMER, .dflt = 30, .low = 0.1, .high = 60, .when = "scheme = directory or " MOVES,
          .doc = "Time for which a router trusts its map, or an entry of the directory."),
    PARAM(routing_time, DLAB_TIME, .dflt = 1e-3, .low = 1e-4, .high = 0.1,
          .when = "scheme = directory or " MOVES, .label = "Time per routing detour",
          .doc = "Time that a call loses by going to the wrong shard, or by asking the directory."),
    PARAM(layout, .choices = DLAB_NAMES(DLAB_PARTITIONED_STORE_LAYOUTS), .group = "Pages",
          .label = "Feed layout",
          .doc = "plain: a read gets one key. Otherwise it builds a feed. key_value: from every followed "
                 "author; document: from one document, to which authors copy their items; wide_column: from "
                 "a list of ids, then the items; graph: from the reader's edges, then the authors."),
    PARAM(fanout, .dflt = 200, .min = 1, .max = 10000, .low = 1, .high = 500, .log_scale = true,
          .when = "layout != plain", .label = "Authors followed per reader",
          .doc = "Authors that a reader follows, chosen by popularity. Every key is a user, and all users "
                 "write equally often."),
    PARAM(page_items, .dflt = 10, .min = 0, .max = 10000, .low = 1, .high = 50,
          .when = "layout = wide_column", .label = "Items per page",
          .doc = "Items that a page fetches by their ids."),
    PARAM(celebrities, .dflt = 0, .min = 0, .max = 1e8, .low = 0, .high = 1000,
          .when = "layout = document|wide_column", .label = "Celebrity authors",
          .doc =
              "Number of most popular authors whose items are fetched by readers instead of being copied."),
    PARAM(locality, DLAB_SHARE, .dflt = 0.5, .low = 0, .high = 1, .when = "layout = graph",
          .label = "Authors stored with the reader",
          .doc = "Share of the authors who are stored with the reader and need no call."),
    PARAM(duration, .unit = "s", .dflt = 5, .min = 1e-3, .max = 1e6, .low = 5, .high = 120, .log_scale = true,
          .group = "Run", .label = "Run length",
          .doc = "Simulated time in which requests arrive and keys are copied."),
    PARAM(warmup, DLAB_SIMULATED, .dflt = 0, .low = 0, .high = 3, .label = "Warm-up time",
          .doc = "Simulated time before measurements start. Moves and the ledger count from the start."),
    PARAM(interval, .unit = "s", .dflt = 1, .min = 1e-3, .max = 1e6, .low = 0.1, .high = 10,
          .log_scale = true, .label = "Monitoring interval",
          .doc = "Length of the intervals of the detector, of splits and merges, and of the table `load`."),
    PARAM(faults, .table = &dlab_faults_table, .group = "Faults",
          .doc = "Faults of the kinds crash, pause and slow; node i is shard i. A crashed shard keeps its "
                 "keys, but requests that call it fail. No fault begins after `duration`."),
    DLAB_END,
};

const dlab_field dlab_partitioned_store_order_fields[] = {
    PARAM(data_model, .choices = DLAB_NAMES(DLAB_PARTITIONED_STORE_DATA_MODELS), .group = "Orders",
          .when = "lookup_fraction",
          .doc = "Makes each key an order and each lookup a query. key_value: opaque values by order; "
                 "document: by order, with local indexes; wide_column: rows by customer; graph: customers "
                 "and products with their edges. Keys that sequential writes add are not orders."),
    PARAM(query, .choices = DLAB_NAMES(DLAB_PARTITIONED_STORE_QUERIES),
          .when = "lookup_fraction and data_model != none",
          .doc = "What a query asks for: one order, the orders of a customer, those with a product, or all "
                 "orders of a product's buyers, which takes two rounds."),
    PARAM(customers, .dflt = 1e5, .min = 1, .max = 1e7, .low = 1e3, .high = 1e5, .log_scale = true,
          .when = "lookup_fraction and data_model != none",
          .doc = "Number of customers, who place the orders in turn."),
    PARAM(products, .dflt = 1e5, .min = 2, .max = 1e7, .low = 1e3, .high = 1e5, .log_scale = true,
          .when = "lookup_fraction and data_model != none",
          .doc = "Number of products. Each order has two, and all sell about equally often."),
    DLAB_END,
};

DLAB_DEFINE_VIOLATION_FIELDS(DLAB_PARTITIONED_STORE_INVARIANTS);

const dlab_field dlab_partitioned_store_metric_fields[] = {
    METRIC(latency, TIMES, .doc = "Time from the arrival of a request to its last reply."),
    METRIC(read_latency, TIMES, .doc = "Latency of reads."),
    METRIC(write_latency, TIMES, .doc = "Latency of writes, until all copies and index entries are written."),
    METRIC(scan_latency, TIMES, .doc = "Latency of scans."),
    METRIC(lookup_latency, TIMES, .label = "Index lookup latency",
           .doc = "Latency of lookups by the secondary index."),
    METRIC(load_max, .min = 1, .max = INFINITY, .label = "Busiest shard (× mean load)",
           .doc = "Calls of the busiest shard, in multiples of the mean."),
    METRIC(offered_max, .max = INFINITY, .label = "Offered load of the busiest shard (%)",
           .doc = "Calls of the busiest shard as a share of its capacity; above 1, its queue grows."),
    METRIC(top_key_share, DLAB_MEASURED_SHARE, .label = "Accesses to the hottest key",
           .doc = "Share of the accesses to keys that reach the most popular key, or its first piece."),
    METRIC(calls_per_request, CALLS, .doc = "Calls to shards per request."),
    METRIC(read_width, CALLS, .label = "Calls per read", .doc = "Calls per read."),
    METRIC(scan_width, CALLS, .label = "Shards per scan", .doc = "Shards that a scan calls."),
    METRIC(lookup_width, CALLS, .label = "Calls per index lookup", .doc = "Calls per lookup."),
    METRIC(write_amplification, CALLS, .label = "Calls per write", .doc = "Calls per write."),
    METRIC(stalled_reads, DLAB_MEASURED_SHARE, .doc = "Share of the reads with at least one stalled call."),
    METRIC(stalled_scans, DLAB_MEASURED_SHARE, .doc = "Share of the scans with at least one stalled call."),
    METRIC(hit_ratio, DLAB_MEASURED_SHARE, .doc = "Share of the reads of keys that the cache answers."),
    METRIC(misrouted, CALLS, .label = "Misroutings per call",
           .doc = "Times that a call to one chunk is refused by a former owner, on average."),
    METRIC(directory_misses, DLAB_MEASURED_SHARE, .label = "Calls that ask the directory",
           .doc = "Share of the calls that first ask the directory."),
    METRIC(detected, DLAB_MEASURED_SHARE, .label = "Hot shards detected",
           .doc = "Share of the hot shards that the detector reports, over all intervals."),
    METRIC(false_alarms, DLAB_MEASURED_SHARE, .label = "Shards wrongly reported as hot",
           .doc = "Share of the other shards that it reports."),
    METRIC(splits, DLAB_COUNTED, .label = "Chunk splits", .doc = "Number of splits of chunks."),
    METRIC(merges, DLAB_COUNTED, .label = "Chunk merges", .doc = "Number of merges of chunks."),
    METRIC(moves, DLAB_COUNTED, .label = "Chunk moves", .doc = "Number of completed moves."),
    METRIC(keys_moved, DLAB_COUNTED, .doc = "Keys in the completed moves."),
    METRIC(keys_resent, DLAB_COUNTED, .label = "Keys resent during catch-up",
           .doc = "Keys that these moves sent during catch-up."),
    METRIC(migration_time, MOMENT, .may_be_nan = true,
           .doc = "Time from the change of shards to the last cut-over; NaN if the run ends first."),
    METRIC(migration_latency, TIMES, .label = "Latency at a migrating shard",
           .doc = "Time that a call spends at a shard that is sending a chunk."),
    METRIC(freeze_time, TIMES, .label = "Cut-over freeze time",
           .doc = "Time for which a cut-over holds back the calls to its chunk."),
    METRIC(keys_audited, DLAB_COUNTED,
           .doc = "Keys compared with the ledger at the end; 0 if no chunk can move."),
    METRIC(lost, DLAB_COUNTED, .label = "Keys with a lost write",
           .doc = "Number of keys whose owner did not have their last acknowledged write."),
    METRIC(served_twice, DLAB_COUNTED, .label = "Keys served by two shards",
           .doc = "Keys that two shards served at the same time."),
    METRIC(stale_reads, DLAB_COUNTED, .doc = "Reads that did not return the last acknowledged write."),
    DLAB_GROUP(dlab_partitioned_store_metrics, invariants, violation_fields),
    METRIC(success_ratio, DLAB_MEASURED_SHARE, .label = "Successful requests",
           .doc = "Share of the requests that get their replies. Latencies and calls per request count only "
                  "these."),
    METRIC(orders_read, CALLS, .label = "Orders read per query",
           .doc = "Orders that the shards read for one query; NaN without a data_model."),
    METRIC(unanswered, DLAB_MEASURED_SHARE, .label = "Unanswered requests",
           .doc = "Share of requests that get no reply, because a shard is paused for good."),
    DLAB_END,
};

static const dlab_field load_columns[] = {
    DLAB_FIELD(load_row, time, MOMENT, .timing = DLAB_AT_START, .doc = "Beginning of the interval."),
    DLAB_FIELD(load_row, shard, DLAB_COUNTED, .doc = "Number of the shard."),
    DLAB_FIELD(load_row, offered, .max = INFINITY, .label = "Offered load relative to capacity (%)",
               .doc = "Its calls and batches, as a share of its capacity."),
    DLAB_FIELD(load_row, write_share, .max = 1, .label = "Share of all write calls",
               .doc = "Its share of all calls that writes make."),
    DLAB_FIELD(load_row, backlog, TIMES, .label = "Queued work", .timing = DLAB_AT_END,
               .doc = "Work in its queue at the end of the interval."),
    DLAB_FIELD(load_row, keys, DLAB_COUNTED, .label = "Keys owned", .timing = DLAB_AT_END,
               .doc = "Keys that it owns at the end of the interval."),
    DLAB_FIELD(load_row, hot, .label = "Hot shard", .doc = "Whether it is hot."),
    DLAB_FIELD(load_row, alarm, .label = "Reported as hot", .doc = "Whether the detector reports it."),
    DLAB_END,
};

static const dlab_field moves_columns[] = {
    DLAB_FIELD(moves_row, start, MOMENT, .doc = "Beginning of the copy."),
    DLAB_FIELD(moves_row, copied, MOMENT, .doc = "Beginning of the catch-up."),
    DLAB_FIELD(moves_row, end, MOMENT, .doc = "End of the cut-over."),
    DLAB_FIELD(moves_row, source, DLAB_COUNTED, .doc = "The old owner."),
    DLAB_FIELD(moves_row, target, DLAB_COUNTED, .doc = "The new owner."),
    DLAB_FIELD(moves_row, keys, DLAB_COUNTED, .doc = "Keys in the chunk."),
    DLAB_FIELD(moves_row, resent, DLAB_COUNTED, .doc = "Keys sent during catch-up."),
    DLAB_END,
};

static const dlab_field ledger_columns[] = {
    DLAB_FIELD(ledger_row, position, DLAB_COUNTED, .doc = "The key, or its hash with scheme=hash."),
    DLAB_FIELD(ledger_row, acknowledged, DLAB_COUNTED, .doc = "Its last acknowledged version, from 1."),
    DLAB_FIELD(ledger_row, shard, DLAB_COUNTED, .doc = "Its owner."),
    DLAB_FIELD(ledger_row, version, DLAB_COUNTED, .doc = "The version that the owner has; 0: none."),
    DLAB_FIELD(ledger_row, servers, DLAB_COUNTED, .doc = "Shards that hold it and answer for it."),
    DLAB_END,
};

static const dlab_field events_columns[] = {
    DLAB_FIELD(events_row, start, MOMENT, .doc = "Arrival of the request."),
    DLAB_FIELD(events_row, end, MOMENT, .may_be_nan = true,
               .doc = "Time of its last reply; NaN if that never comes."),
    DLAB_FIELD(events_row, calls, DLAB_COUNTED, .doc = "Its calls to shards."),
    DLAB_FIELD(events_row, kind, .choices = DLAB_NAMES(REQUEST_KINDS), .doc = "What it does."),
    DLAB_FIELD(events_row, failed, .doc = "Whether a crash ended one of its calls."),
    DLAB_END,
};

const dlab_table dlab_partitioned_store_tables[] = {
    { .name = "load",
      .doc = "Each shard over time, one row per interval and shard.",
      .columns = load_columns,
      .row_size = sizeof(load_row),
      .series = true,
      .keys = 1 },
    DLAB_ROWS(moves, "Every completed move of a chunk."),
    DLAB_ROWS(ledger, "Every key at the end of a run in which chunks can move."),
    DLAB_EVENT_ROWS(events, "Every request, including the warm-up."),
    { .name = NULL },
};

/* The space for inserts is ten standard deviations above their expected number. */
double dlab_partitioned_store_positions(const dlab_partitioned_store_params *p, const dlab_pool *pool)
{
    const double growth = dlab_load_growth_of(p->faults, pool, p->duration).mean;
    const double inserts = p->arrival_rate * p->write_fraction * p->duration * growth;
    return (double)p->keys + (p->sequential ? ceil(inserts + 10 * sqrt(inserts) + 100) : 0);
}

static int at_most(const char *what, double value, const char *limit_name, double limit, dlab_error *err)
{
    if (value <= limit) return DLAB_OK;
    return dlab_fail(err, DLAB_EINVAL, "%s = %.10g is above %s%.10g", what, value, limit_name, limit);
}

int dlab_partitioned_store_check(const dlab_partitioned_store_params *p, const dlab_pool *pool,
                                 dlab_error *err)
{
    const double keys = (double)p->keys, chunks = (double)(p->shards * p->chunks);
    const double mix = p->write_fraction + p->scan_fraction + p->lookup_fraction;
    if (p->shards + p->change < 1 || p->shards + p->change > STORE_SHARDS_MAX)
        return dlab_fail(
            err, DLAB_EINVAL, "shards = %lld and change = %lld leave %lld shards, outside 1 to %d",
            (long long)p->shards, (long long)p->change, (long long)(p->shards + p->change), STORE_SHARDS_MAX);
    if (p->warmup >= p->duration || (p->change != 0 && p->change_at >= p->duration))
        return dlab_fail(err, DLAB_EINVAL, "%s must be below duration = %g s",
                         p->warmup >= p->duration ? "warmup" : "change_at", p->duration);
    if (p->sequential && p->layout != STORE_PLAIN)
        return dlab_fail(err, DLAB_EINVAL, "sequential needs layout = plain");
    if (p->data_model != STORE_NO_ORDERS && p->lookup_fraction > 0 && p->index == STORE_GLOBAL)
        return dlab_fail(err, DLAB_EINVAL, "a data_model has no global index: use index = local");
    if (mix > 1 + 1e-12)
        return dlab_fail(err, DLAB_EINVAL,
                         "write_fraction + scan_fraction + lookup_fraction = %g + %g + %g must be at most 1",
                         p->write_fraction, p->scan_fraction, p->lookup_fraction);
    if (at_most("shards * chunks", chunks, "keys = ", keys, err) ||
        at_most("shards * chunks", chunks, "the limit of ", STORE_CHUNKS_MAX, err) ||
        at_most("hot_keys * salt", (double)(p->hot_keys * p->salt), "keys = ", keys, err) ||
        at_most("cache_size", (double)p->cache_size, "keys = ", keys, err) ||
        at_most("celebrities", (double)p->celebrities, "keys = ", keys, err) ||
        (p->split_keys > 0 &&
         at_most("merge_keys", (double)p->merge_keys, "split_keys = ", (double)p->split_keys, err)) ||
        (p->scheme == STORE_DIRECTORY && at_most("clients * shards * chunks", (double)p->clients * chunks,
                                                 "the directory's limit of ", STORE_ROUTES_MAX, err)))
        return err->code;
    if (dlab_partitioned_store_changes(p))
        return at_most("keys + inserts", dlab_partitioned_store_positions(p, pool), "the ledger's limit of ",
                       STORE_LEDGER_MAX, err);
    return at_most("keys + inserts", dlab_partitioned_store_positions(p, pool), "the limit of ", 2e9, err);
}
