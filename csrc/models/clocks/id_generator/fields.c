/* Parameters and metrics of identifiers. See id_generator.h. */
#include "models/clocks/id_generator/id_generator.h"

#define SNOWFLAKE "scheme = snowflake"
#define READS_CLOCKS "scheme != uuid4|sequence|random"
#define SPREAD "scheme = uuid4|random"

const dlab_field dlab_id_fields[] = {
    DLAB_FIELD(dlab_id_params, scheme, .is_assumption = true, .choices = DLAB_NAMES(DLAB_ID_SCHEMES),
               .group = "Ids", .label = "ID scheme",
               .doc = "Layout of the ids and the rule by which they are made."),
    DLAB_FIELD(dlab_id_params, ids, .dflt = 100000, .min = 1, .max = DLAB_ID_GENERATOR_MAX, .low = 1000,
               .high = 1e6, .log_scale = true, .label = "IDs requested",
               .doc = "Number of ids that are requested."),
    DLAB_FIELD(dlab_id_params, arrival_rate, .is_assumption = true, .unit = "1/s", .dflt = 10000, .min = 1e-3,
               .max = 1e9, .low = 100, .high = 1e6, .log_scale = true,
               .doc =
                   "Requests for ids, of all generators together; the times between them are exponential."),
    DLAB_FIELD(dlab_id_params, generators, .is_assumption = true, .dflt = 16, .min = 1,
               .max = DLAB_ID_GENERATORS_MAX, .low = 1, .high = 1000, .log_scale = true,
               .doc = "Number of processes that generate ids, each with its own clock. Each request goes to "
                      "a random one."),
    DLAB_FIELD(dlab_id_params, id_bits, .dflt = 64, .min = 1, .max = 128, .low = 16, .high = 128,
               .when = "scheme = random", .label = "Random bits per ID", .doc = "Random bits of an id."),
    DLAB_FIELD(dlab_id_params, worker_ids, .choices = DLAB_NAMES(DLAB_ID_WORKERS), .group = "Snowflake",
               .when = SNOWFLAKE, .label = "Worker ID assignment",
               .doc = "unique: every generator has its own worker id; random: each draws one; same: all have "
                      "worker id 0, as when everybody keeps the default."),
    DLAB_FIELD(dlab_id_params, worker_bits, .dflt = 10, .min = 0, .max = 22, .low = 5, .high = 12,
               .when = SNOWFLAKE, .label = "Worker ID bits", .doc = "Bits of the worker id."),
    DLAB_FIELD(dlab_id_params, sequence_bits, .dflt = 12, .min = 0, .max = 22, .low = 6, .high = 14,
               .when = SNOWFLAKE,
               .doc = "Bits of the sequence, which numbers the ids of a worker within a tick."),
    DLAB_FIELD(dlab_id_params, tick, .unit = "s", .display = "ms", .dflt = 1e-3, .min = 1e-6, .max = 1,
               .low = 1e-3, .high = 0.01, .log_scale = true, .when = SNOWFLAKE,
               .label = "Timestamp resolution", .doc = "Unit of the timestamp."),
    DLAB_FIELD(dlab_id_params, when_exhausted, .is_assumption = true, .choices = DLAB_NAMES(DLAB_ID_BLOCKED),
               .when = SNOWFLAKE " and result.exhausted", .label = "Action when out of IDs",
               .doc =
                   "What a generator does when its clock is behind its last id, or the sequence of a tick is "
                   "used up. wait: until the clock has moved on; run_ahead: continue from the last "
                   "timestamp."),
    DLAB_FIELD(dlab_id_params, sequence_cache, .dflt = 1, .min = 1, .max = 1e6, .low = 1, .high = 1000,
               .log_scale = true, .group = "Database sequence", .when = "scheme = sequence",
               .label = "IDs fetched at a time", .doc = "Number of ids that a generator fetches at a time."),
    DLAB_FIELD(dlab_id_params, rtt, .unit = "s", .display = "ms", .dflt = 1e-3, .min = 0, .max = 10,
               .log_scale = true, .low = 1e-4, .high = 0.1, .when = "scheme = sequence",
               .label = "Round trip to the database", .doc = "Round-trip time to the database."),
    DLAB_GROUP(dlab_id_params, clocks, dlab_clock_fields, .when = READS_CLOCKS),
    DLAB_FIELD(dlab_id_params, rollback, .unit = "s", .display = "ms", .min = 0, .max = 1e3, .dflt = 0,
               .low = 0, .high = 1, .when = READS_CLOCKS, .label = "Clock rollback",
               .doc = "Every clock is set back by this much once, at a random time."),
    DLAB_FIELD(dlab_id_params, rows, .dflt = 1e8, .min = 0, .max = 1e12, .low = 1e4, .high = 1e10,
               .log_scale = true, .group = "Index", .label = "Initial table rows",
               .doc = "Rows that the table has before the run, with ids of the same scheme."),
    DLAB_FIELD(dlab_id_params, page_fanout, .dflt = 256, .min = 4, .max = DLAB_PAGE_FANOUT_MAX, .low = 50,
               .high = 1000, .log_scale = true, .label = "IDs per full leaf page",
               .doc = "Largest number of ids on a leaf page of the index. PostgreSQL: 407 numbers of 64 "
                      "bits, or 291 UUIDs."),
    DLAB_FIELD(
        dlab_id_params, cache_pages, .dflt = 0, DLAB_OFF(0), .min = 1, .max = 1e10, .low = 1e3, .high = 1e6,
        .log_scale = true, .when = SPREAD " or result.pages_read", .label = "Leaf pages that fit in memory",
        .doc =
            "Number of leaf pages that fit into memory; the least recently used one is evicted. None: all."),
    DLAB_FIELD(dlab_id_params, fill_factor, .dflt = 0.9, .min = 0.1, .max = 1, .low = 0.5, .high = 1,
               .doc = "Share of the ids that a split of the last page leaves on it; other pages are halved."),
    DLAB_FIELD(dlab_id_params, flush_inserts, .dflt = 1000, .min = 1, .max = DLAB_ID_GENERATOR_MAX,
               .low = 100, .high = 1e5, .log_scale = true, .label = "Inserts between flushes",
               .doc = "Number of inserts between two flushes. A page that changes several times between them "
                      "counts once."),
    DLAB_FIELD(dlab_id_params, lifetime_ids, .dflt = 1e12, .min = 1, .max = 9e15, .low = 1e6, .high = 1e15,
               .log_scale = true, .group = "Lifetime", .when = SPREAD, .label = "IDs in a system's lifetime",
               .doc =
                   "Number of random ids that a system generates in its lifetime, for lifetime_collision."),
    DLAB_FIELD(dlab_id_params, risk, .dflt = 0.5, .min = 1e-15, .max = 0.999999, .low = 1e-9, .high = 0.5,
               .log_scale = true, .when = SPREAD, .label = "Accepted risk of a duplicate",
               .doc = "Probability of a duplicate that is accepted, for ids_at_risk."),
    DLAB_FIELD(
        dlab_id_params, faults,
        DLAB_PLAN_FIELD("Crashes, pauses, and jumps and drifts of clocks; the generators are the nodes. "
                        "Requests go to those that are up, also if they were waiting at one that stops. A "
                        "generator that crashes forgets its last id and its cached numbers.")),
    DLAB_FIELD(dlab_id_params, interval, DLAB_INTERVAL, .dflt = 0.1, .low = 0.001, .high = 10,
               .group = "Series"),
    DLAB_END,
};

const dlab_field dlab_id_metric_fields[] = {
    DLAB_FIELD(dlab_id_metrics, duplicates, DLAB_COUNTED, .label = "Duplicate IDs",
               .doc = "Ids that equal an earlier one."),
    DLAB_FIELD(dlab_id_metrics, collision, .max = 1, .label = "Runs with a duplicate ID",
               .doc = "Probability that a run has a duplicate."),
    DLAB_FIELD(dlab_id_metrics, first_duplicate, DLAB_MEASURED_TIME, .label = "Time to the first duplicate",
               .doc = "Time until the first duplicate, in runs that have one."),
    DLAB_FIELD(dlab_id_metrics, inversions, .max = 1, .label = "IDs out of order",
               .doc = "Share of the ids that sort before an id issued earlier."),
    DLAB_FIELD(dlab_id_metrics, lookback, .unit = "s", .display = "ms", .max = INFINITY,
               .label = "Time span of ID disorder",
               .doc = "Time between an id and the earliest id that sorts after it although it was issued "
                      "before it; 0 for an id in order."),
    DLAB_FIELD(dlab_id_metrics, latency, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "Time from a request until its id is issued."),
    DLAB_FIELD(dlab_id_metrics, unanswered, DLAB_MEASURED_SHARE, .label = "Unanswered requests",
               .doc = "Share of the requests that get no id, because all generators are down for good."),
    DLAB_FIELD(dlab_id_metrics, delayed, .max = 1, .label = "Requests that wait",
               .doc = "Share of the requests that have to wait."),
    DLAB_FIELD(dlab_id_metrics, tick_overflow, DLAB_MEASURED_SHARE, .label = "Sequence overflow probability",
               .doc =
                   "Probability that a generator gets more requests in a tick than its sequence has numbers "
                   "(snowflake)."),
    DLAB_FIELD(dlab_id_metrics, throughput, .unit = "1/s", .max = INFINITY, .may_be_nan = true,
               .doc = "Ids issued per second, until the last request."),
    DLAB_FIELD(dlab_id_metrics, pages_dirtied, .max = INFINITY, .label = "Page writes per 1000 inserts",
               .doc = "Leaf pages of the index to write per 1000 inserts."),
    DLAB_FIELD(dlab_id_metrics, pages_read, .max = 1000, .label = "Page reads per 1000 inserts",
               .doc = "Leaf pages to read per 1000 inserts, because they are not in memory."),
    DLAB_FIELD(dlab_id_metrics, page_splits, .max = 1000, .label = "Page splits per 1000 inserts",
               .doc = "Leaf pages that split per 1000 inserts."),
    DLAB_FIELD(dlab_id_metrics, page_fill, .max = 1, .label = "Leaf page space used",
               .doc = "Share of the space on leaf pages that is used at the end of the run."),
    DLAB_FIELD(
        dlab_id_metrics, lifetime_collision, DLAB_MEASURED_SHARE, .label = "Lifetime risk of a duplicate",
        .doc = "Probability of a duplicate among lifetime_ids random ids, by formula (uuid4, random)."),
    DLAB_FIELD(dlab_id_metrics, ids_at_risk, .max = INFINITY, .may_be_nan = true,
               .label = "IDs within the accepted risk",
               .doc =
                   "Number of random ids at which the probability of a duplicate reaches `risk`, by formula "
                   "(uuid4, random)."),
    DLAB_FIELD(dlab_id_metrics, time_left, .unit = "s", .display = "d", .min = 0, .max = INFINITY,
               .may_be_nan = true, .label = "Time until timestamps run out",
               .doc = "Time from 2026 until the timestamps run out (snowflake)."),
    DLAB_FIELD(
        dlab_id_metrics, exhausted, DLAB_COUNTED, .label = "Times a generator ran out of IDs",
        .doc = "Number of times that a generator finds its clock behind its last id, or its sequence used "
               "up (snowflake)."),
    DLAB_END,
};
