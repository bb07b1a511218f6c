/* The parameters, metrics and tables of a log pipeline, and whether the parameters fit together. */
#include "models/observability/log_pipeline/log_pipeline.h"

static const double LENGTH_MAX = 1e6, REQUESTS_MAX = 1e10;

static const dlab_field feed_columns[] = {
    DLAB_FIELD(dlab_log_pipeline_rates, time, .unit = "s", .max = 1e10, .dflt = NAN,
               .doc = "Start of the row, in ascending order. The last row lasts as long as the one before."),
    DLAB_FIELD(dlab_log_pipeline_rates, offered, DLAB_RATE, .dflt = NAN, .label = "Offered load",
               .doc = "Requests per second of all hosts."),
    DLAB_FIELD(dlab_log_pipeline_rates, failures, DLAB_RATE, .label = "Failed requests",
               .doc = "Failed requests per second; blank: 0."),
    DLAB_END,
};
static const dlab_table feed_table = { .name = "feed",
                                       .doc = "Requests and failures over time.",
                                       .columns = feed_columns,
                                       .row_size = sizeof(dlab_log_pipeline_rates) };

#define FIELD(...) DLAB_FIELD(dlab_log_pipeline_params, __VA_ARGS__)
#define NEVER DLAB_OFF(INFINITY)
#define SIZE .unit = "byte", .min = 1, .max = 1e12, .log_scale = true
#define SPEED .unit = "byte/s", .min = 1, .max = 1e15, .log_scale = true
#define DAYS .unit = "s", .display = "d", .min = 1, .max = 1e9, .log_scale = true
#define GENERATED "not feed"
#define OUTAGE "backend_down_at or faults.kind = crash"
#define KEYED "(keep_share < 1 or feed or not result.rare_key_kept)"
#define PRICE .max = 1e6, .low = 0.001, .high = 1, .log_scale = true

const dlab_field dlab_log_pipeline_fields[] = {
    FIELD(traffic, .unit = "1/s", .dflt = 20000, .min = 1e-6, .max = 1e7, .low = 1000, .high = 50000,
          .log_scale = true, .group = "Requests", .when = GENERATED, .label = "Total request rate",
          .doc = "Requests per second of all hosts together."),
    FIELD(hosts, .dflt = 200, .min = 1, .max = 1e6, .low = 50, .high = 1000,
          .doc = "Number of hosts, each with its own agent. One of them is simulated."),
    FIELD(request_lines, .dflt = 10, .min = 1, .max = 1e4, .low = 1, .high = 50,
          .label = "Log lines per request", .doc = "Lines that every request writes."),
    FIELD(error_lines, .dflt = 200, .max = 1e4, .high = 400,
          .when = "feed or incident_start or error_ratio or (schema_drift and drifted_error_ratio)",
          .label = "Extra lines per failed request",
          .doc = "Additional lines of a failed request, such as stack traces."),
    FIELD(line_size, SIZE, .dflt = 500, .low = 100, .high = 2000, .doc = "Size of a line."),
    FIELD(error_ratio, DLAB_SHARE, .high = 0.01, .label = "Baseline error ratio",
          .doc = "Probability that a request fails without an incident. Rows of `feed` with a higher share "
                 "of failures count as an incident."),
    FIELD(incident_start, DLAB_SIMULATED, NEVER, .dflt = INFINITY, .on = "10s", .high = 60, .when = GENERATED,
          .doc = "Start of the incident. None: there is none."),
    FIELD(incident_length, DLAB_SIMULATED, .dflt = LOG_INCIDENT_LENGTH, .low = 5, .high = 60,
          .when = GENERATED " and incident_start", .doc = "Length of the incident."),
    FIELD(incident_error_ratio, .is_assumption = true, DLAB_SHARE, .dflt = 0.5,
          .when = GENERATED " and incident_start",
          .doc = "Probability that a request fails during the incident."),
    FIELD(duration, .unit = "s", .dflt = 90, .min = 1e-3, .max = 1e6, .low = 60, .high = 600,
          .when = GENERATED, .label = "Run length", .doc = "Simulated time."),
    FIELD(feed, .table = &feed_table,
          .doc = "Rates of requests and failures, such as those in the table `load` of services.graph. They "
                 "replace `traffic`, `duration` and the generated incident."),
    FIELD(sample_by, .choices = DLAB_NAMES(LOG_PIPELINE_SAMPLERS), .group = "Sampling",
          .when = "keep_share < 1", .label = "Sampling method",
          .doc = "request: all lines of a request or none; line: each line on its own; key: by request, "
                 "beyond a quota for each key; outcome: by request, but every failed one is kept."),
    FIELD(keep_share, DLAB_SHARE, .dflt = 1, .low = 0.01, .high = 1, .log_scale = true,
          .label = "Sampling rate", .doc = "Probability that the sampler keeps a request or a line."),
    FIELD(log_keys, .dflt = 50, .min = 1, .max = 1e5, .low = 1, .high = 1000, .when = KEYED,
          .label = "Distinct keys",
          .doc = "Number of keys, such as endpoints or tenants. Each request has one."),
    FIELD(zipf, DLAB_ZIPF, .dflt = 1, .when = "log_keys > 1 and " KEYED, .label = "Key skew (Zipf exponent)",
          .doc = "Skew of the traffic: the k-th key gets a share proportional to k^-zipf."),
    FIELD(key_quota, .dflt = 1, .min = 1, .max = 1e6, .low = 1, .high = 100,
          .when = "keep_share < 1 and sample_by = key", .label = "Sampling quota per key",
          .doc = "Requests of each key that a host always keeps in each second."),
    FIELD(log_source, .choices = DLAB_NAMES(LOG_PIPELINE_SOURCES), .group = "Agent",
          .doc = "file: a full buffer pauses reading, and unread lines are lost after rotation; socket: a "
                 "full buffer drops new lines."),
    FIELD(agent_buffer, .is_assumption = true, SIZE, .dflt = 67108864, .low = 1048576, .high = 1073741824,
          .doc = "Size of the agent's buffer, in memory or on disk, including the line being sent."),
    FIELD(agent_bandwidth, .is_assumption = true, SPEED, .dflt = 1e6, .low = 5e5, .high = 1e7,
          .doc = "Rate at which one agent can send."),
    FIELD(rotate_size, SIZE, NEVER, .dflt = 10485760, .low = 1048576, .high = 1073741824,
          .when = "log_source = file", .label = "File size at rotation",
          .doc = "Size at which the log file is rotated. None: never."),
    FIELD(rotate_wait, DLAB_SIMULATED, .dflt = 5, .high = 60, .when = "log_source = file and rotate_size",
          .label = "Time to read a rotated file",
          .doc = "Time for which the agent can still read a rotated file."),
    FIELD(backend_down_at, DLAB_SIMULATED, NEVER, .dflt = INFINITY, .high = 60,
          .label = "Start of the store outage",
          .doc = "Time at which the store stops accepting lines. None: never."),
    FIELD(backend_down_for, DLAB_SIMULATED, .dflt = 30, .high = 300, .when = "backend_down_at",
          .label = "Length of the store outage", .doc = "Time for which the store stays down."),
    FIELD(flush_retries, .dflt = 1, DLAB_OFF(-1), .max = 1000, .high = 10, .when = OUTAGE,
          .label = "Retry limit per chunk",
          .doc = "Retries before the agent abandons a chunk, the lines read in one second. None: no limit."),
    FIELD(flush_retry_wait, .unit = "s", .dflt = 10, .min = 1e-3, .max = 1e6, .low = 1, .high = 60,
          .when = "(" OUTAGE ") and flush_retries", .label = "Time between retries",
          .doc = "Time between two attempts to send a chunk."),
    FIELD(schema_drift, DLAB_SHARE, .high = 0.05, .group = "Content",
          .label = "Requests with a changed schema",
          .doc = "Share of requests from services that have changed the name or type of a field."),
    FIELD(schema_enforced, .dflt = 1, .max = 1, .when = "schema_drift",
          .doc = "Whether the store rejects lines with another schema. If not, it keeps them and queries "
                 "miss them."),
    FIELD(drifted_error_ratio, DLAB_SHARE, DLAB_OFF(-1), .dflt = -1, .when = "schema_drift",
          .label = "Error ratio with a changed schema",
          .doc = "Probability that a request with the changed schema fails, as after a bad release. None: "
                 "the same as for other requests."),
    FIELD(pii_share, DLAB_SHARE, .dflt = 0.001, .low = 1e-5, .high = 0.01, .log_scale = true,
          .label = "Lines with personal data", .doc = "Probability that a line contains personal data."),
    FIELD(detector_recall, DLAB_SHARE, .dflt = 0.99, .low = 0.9, .high = 1, .when = "pii_share",
          .label = "Redaction recall", .doc = "Probability that a line with personal data is redacted."),
    FIELD(detector_specificity, DLAB_SHARE, .dflt = 0.999, .low = 0.99, .high = 1,
          .label = "Redaction specificity",
          .doc = "Probability that a line without personal data is left alone."),
    FIELD(store_layout, .choices = DLAB_NAMES(LOG_PIPELINE_LAYOUTS), .group = "Store",
          .doc = "scan: queries read all lines; index: an inverted index finds the matches; columns: queries "
                 "read some compressed columns."),
    FIELD(retention, DAYS, .dflt = 14 * 86400, .low = 86400, .high = 90 * 86400,
          .doc = "Time for which lines are stored."),
    FIELD(queries_per_day, .dflt = 10, .max = 1e9, .low = 0.1, .high = 1e4, .log_scale = true,
          .doc = "Number of queries in a day."),
    FIELD(query_span, DAYS, .dflt = 86400, .low = 3600, .high = 14 * 86400, .label = "Time range of a query",
          .doc = "Time span of the lines that a query searches, up to `retention`."),
    FIELD(scan_rate, SPEED, .dflt = 1e9, .low = 1e8, .high = 1e11, .label = "Query read speed",
          .doc = "Rate at which a query reads."),
    FIELD(match_share, DLAB_SHARE, .dflt = 1e-4, .low = 1e-6, .high = 0.1, .log_scale = true,
          .when = "store_layout = index", .label = "Lines that match a query",
          .doc = "Share of the lines that match a query."),
    FIELD(index_overhead, .dflt = 0.3, .max = 100, .high = 1, .when = "store_layout = index",
          .label = "Index size (× log size)", .doc = "Size of the index relative to the lines."),
    FIELD(index_penalty, .dflt = 10, .min = 1, .max = 1e6, .low = 1, .high = 100,
          .when = "store_layout = index", .label = "Index read amplification",
          .doc = "Bytes read for each byte of a matching line that the index finds."),
    FIELD(column_share, DLAB_SHARE, .dflt = 0.1, .when = "store_layout = columns",
          .label = "Column data read by a query",
          .doc = "Share of a line's bytes in the columns that a query reads."),
    FIELD(column_compression, .dflt = 5, .min = 1, .max = 1e4, .low = 1, .high = 20,
          .when = "store_layout = columns", .label = "Column compression ratio",
          .doc = "Factor by which columns are smaller than the lines."),
    FIELD(storage_price, PRICE, .dflt = 0.02, .group = "Prices (examples, in any currency)",
          .label = "Storage price per GB-month", .doc = "Price of storing 1 GB for 30 days."),
    FIELD(scan_price, PRICE, .dflt = 0.005, .label = "Query price per GB",
          .doc = "Price of reading 1 GB in a query."),
    FIELD(index_price, PRICE, .dflt = 0.05, .when = "store_layout = index", .label = "Indexing price per GB",
          .doc = "Price of indexing 1 GB of lines."),
    FIELD(column_price, PRICE, .dflt = 0.02, .when = "store_layout = columns",
          .label = "Column conversion price per GB", .doc = "Price of converting 1 GB of lines to columns."),
    FIELD(faults, .table = &dlab_faults_table, .group = "Faults",
          .doc = "Fault plan with crash and slow. Node 0 is `agent`, which loses its buffer in a crash; "
                 "node 1 is `store`."),
    DLAB_END,
};

#define BILL(name, ...) DLAB_FIELD(dlab_log_pipeline_bill, name, .max = INFINITY, __VA_ARGS__)
static const dlab_field bill_fields[] = {
    BILL(bytes_per_day, .unit = "byte", .label = "Daily log volume",
         .doc = "Lines that all hosts add to the store in a day without incident or loss. With `feed`: at "
                "its mean rate."),
    BILL(stored_bytes, .unit = "byte", .label = "Size of the store",
         .doc = "Size of the store at this volume."),
    BILL(query_time, .unit = "s", .doc = "Time that one query takes."),
    BILL(daily_cost, .doc = "Cost of storing, indexing or converting, and querying for a day."),
    BILL(break_even_queries, .may_be_nan = true, .label = "Break-even queries per day",
         .doc = "Queries per day above which the layout is cheaper than scanning. NaN if it reads no less."),
    BILL(leaks_per_day, .label = "Personal data leaks per day",
         .doc = "Expected lines per day that are stored with personal data."),
    DLAB_END,
};

DLAB_DEFINE_VIOLATION_FIELDS(LOG_PIPELINE_INVARIANTS);

#define SHARE(name, ...) DLAB_FIELD(dlab_log_pipeline_metrics, name, DLAB_MEASURED_SHARE, __VA_ARGS__)
#define COUNT(name, ...) DLAB_FIELD(dlab_log_pipeline_metrics, name, DLAB_COUNTED, __VA_ARGS__)
const dlab_field dlab_log_pipeline_metric_fields[] = {
    SHARE(lost_line_share, .label = "Sampled lines lost",
          .doc = "Share of the lines kept by the sampler that the agent reports as lost."),
    SHARE(incident_loss, .label = "Sampled lines lost in the incident",
          .doc = "Share of the lines kept during the incident that were lost. Those that wait for "
                 "good (`lines_pending`) do not count as lost."),
    SHARE(kept_line_share, .label = "Lines kept by the sampler",
          .doc = "Share of the lines that the sampler keeps."),
    SHARE(errors_whole, .label = "Failed requests sampled in full",
          .doc = "Share of failed requests of which the sampler keeps every line."),
    SHARE(errors_partial, .label = "Failed requests sampled in part",
          .doc = "Share of failed requests of which the sampler keeps only some lines."),
    SHARE(error_captured, .label = "Runs that sample a failure in full",
          .doc = "Probability that the sampler keeps at least one failed request whole."),
    SHARE(rare_key_kept, .label = "Requests kept of the rarest key",
          .doc = "Share of the requests of the rarest key that the sampler keeps whole."),
    SHARE(errors_found, .label = "Failed requests with complete logs",
          .doc = "Share of failed requests with no line missing through sampling, loss, drift or a "
                 "wait without an end."),
    SHARE(parse_failures, .label = "Lines rejected for their schema",
          .doc = "Share of the delivered lines that the store rejects for their schema."),
    SHARE(silent_misses, .label = "Lines that queries miss",
          .doc = "Share of the delivered lines that are stored, but that queries miss."),
    SHARE(leak_share, .label = "Stored lines with personal data",
          .doc = "Share of the stored lines that still contain personal data."),
    SHARE(detector_precision, .label = "Redaction precision",
          .doc = "Share of the redacted lines that contained personal data."),
    COUNT(failed_requests, .label = "Failed requests on the host",
          .doc = "Number of failed requests on the simulated host."),
    COUNT(lines_written, .doc = "Number of lines on the simulated host before sampling."),
    COUNT(lines_sampled_out, .label = "Lines discarded by the sampler",
          .doc = "Number of lines that the sampler discarded."),
    COUNT(lines_sent, .doc = "Number of lines that the agent reports as sent."),
    COUNT(lines_dropped, .label = "Lines dropped by the agent",
          .doc =
              "Number of lines from a socket that found the buffer full, or lost in a crash of the agent."),
    COUNT(lines_rotated, .label = "Lines lost to file rotation",
          .doc = "Number of lines that were lost unread with a rotated file."),
    COUNT(lines_abandoned, .label = "Lines abandoned after retries",
          .doc = "Number of lines in chunks whose retries were used up."),
    COUNT(lines_pending, .label = "Lines unsent at the end",
          .doc = "Number of lines that stay in the buffer or unread, because a crash has no end."),
    COUNT(pii_planted, .label = "Lines that needed redaction",
          .doc = "Number of stored lines that arrived with personal data."),
    COUNT(pii_leaked, .label = "Lines missed by redaction",
          .doc = "Number of these lines that the detector missed."),
    DLAB_FIELD(dlab_log_pipeline_metrics, buffer_peak, .extreme = DLAB_LARGEST, .unit = "byte",
               .max = INFINITY, .label = "Peak buffer use", .doc = "Largest content of the buffer."),
    DLAB_GROUP(dlab_log_pipeline_metrics, bill, bill_fields),
    DLAB_GROUP(dlab_log_pipeline_metrics, invariants, violation_fields),
    SHARE(failed_share, .label = "Failed requests", .doc = "Share of the requests that fail."),
    SHARE(found_failed_share, .label = "Failed requests seen by queries",
          .doc = "Share of the requests that fail and that a query finds with no line missing."),
    DLAB_END,
};

#define SECOND(name, ...) DLAB_FIELD(dlab_log_pipeline_second, name, .max = INFINITY, __VA_ARGS__)
static const dlab_field timeline_columns[] = {
    DLAB_FIELD(dlab_log_pipeline_second, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Start of the second."),
    SECOND(written, .label = "Lines written after sampling",
           .doc = "Lines written in this second, after sampling."),
    SECOND(delivered, .label = "Lines delivered",
           .doc = "How many of them reached the store by the end of the run."),
    SECOND(lost, .label = "Lines lost", .doc = "How many of them were lost."),
    SECOND(buffered, .label = "Lines in the buffer", .timing = DLAB_AT_END,
           .doc = "Lines in the buffer at the end of the second."),
    SECOND(unread, .label = "Unread lines in files", .timing = DLAB_AT_END,
           .doc = "Unread lines in files at the end of the second."),
    DLAB_END,
};

#define LINES(name, text) DLAB_FIELD(dlab_log_pipeline_request, name, DLAB_COUNTED, .doc = text)
static const dlab_field request_columns[] = {
    DLAB_FIELD(dlab_log_pipeline_request, time, .unit = "s", .max = INFINITY, .doc = "Time of the request."),
    DLAB_FIELD(dlab_log_pipeline_request, failed, .max = 1, .doc = "Whether it failed."),
    DLAB_FIELD(dlab_log_pipeline_request, drifted, .max = 1, .doc = "Whether its lines have another schema."),
    LINES(written, "Its lines before sampling."),
    LINES(kept, "Lines that the sampler kept."),
    LINES(delivered, "Lines that reached the store."),
    LINES(lost, "Lines that the agent lost."),
    LINES(planted, "Stored lines that arrived with personal data."),
    LINES(leaked, "Stored lines that still contain it."),
    DLAB_END,
};

const dlab_table dlab_log_pipeline_tables[] = {
    { .name = "timeline",
      .doc = "The fate of the lines, by the second in which they were written.",
      .columns = timeline_columns,
      .row_size = sizeof(dlab_log_pipeline_second),
      .series = true },
    { .name = "request_log",
      .doc = "The requests of the simulated host, in order.",
      .columns = request_columns,
      .row_size = sizeof(dlab_log_pipeline_request),
      .events = true },
    { .name = NULL },
};

int dlab_log_pipeline_check(const dlab_log_pipeline_params *p, const dlab_pool *pool, dlab_error *err)
{
    if (dlab_timeline_check(p->faults, LOG_PIPELINE_NODES, pool, err)) return err->code;
    if (p->agent_buffer < p->line_size)
        return dlab_fail(err, DLAB_ERANGE, "agent_buffer = %g bytes must hold at least one line of %g bytes",
                         p->agent_buffer, p->line_size);
    for (uint32_t i = 0; i + 1 < p->feed.count; i++) {
        const dlab_log_pipeline_phase phase = dlab_log_pipeline_phase_at(p, pool, i);
        if (!(phase.end > phase.begin))
            return dlab_fail(err, DLAB_EINVAL, "feed, row %u: times must increase; sort the rows by time",
                             i + 1);
    }
    if (dlab_log_pipeline_length(p, pool) > LENGTH_MAX)
        return dlab_fail(err, DLAB_ERANGE, "feed spans more than %.0e s; give its times in seconds",
                         LENGTH_MAX);
    if (dlab_log_pipeline_requests(p, pool) > REQUESTS_MAX)
        return dlab_fail(err, DLAB_ERANGE,
                         "a host gets %.3g requests; at most %.0e: add hosts or shorten the run",
                         dlab_log_pipeline_requests(p, pool), REQUESTS_MAX);
    return DLAB_OK;
}
