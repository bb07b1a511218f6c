/* What the clients of the test bed see, in all and at each site: success, latency, stale reads, lost writes
 * and outages. A request counts if it arrives in the measured time, and a reply is throughput if it comes
 * then. */
#include "models/lab/testbed/internal.h"

/* Give each site with clients a row, in the order in which the groups first name it. */
static int open_sites(testbed *bed)
{
    const dlab_sites *map = &bed->design.sites;
    uint32_t site_of_row[DLAB_SITES_MAX];
    for (uint32_t group = 0; group < map->groups; group++) {
        const uint32_t site = dlab_site_of_group(map, group);
        uint16_t row = 0;
        while (row < bed->site_count && site_of_row[row] != site) row++;
        if (row == bed->site_count) site_of_row[bed->site_count++] = site;
        bed->site_of_group[group] = row;
    }
    if (!dlab_wants(bed->ctx, DLAB_TESTBED_SITES)) return DLAB_OK;
    if (dlab_open_rows(bed->ctx, DLAB_TESTBED_SITES, bed->sites, bed->site_count)) return bed->ctx->err.code;
    for (uint16_t row = 0; row < bed->site_count; row++)
        bed->sites[row].name = map->count > 0 ? map->names[site_of_row[row]] : (dlab_name){ "clients" };
    return DLAB_OK;
}

int dlab_testbed_monitor_open(testbed *bed)
{
    dlab_ctx *ctx = bed->ctx;
    bed->latest_acknowledged = dlab_alloc(ctx, (size_t)bed->params->keys, sizeof *bed->latest_acknowledged);
    if (bed->latest_acknowledged == NULL || open_sites(bed) || dlab_testbed_shard_results_open(bed))
        return ctx->err.code;
    const dlab_testbed_write first_values = {
        .arrived = -1, .ended = -1, .first_seen = -1, .is_acknowledged = true
    };
    return dlab_rows_push(&bed->writes, ctx->arena.memory, &ctx->err, first_values);
}

static bool store_takes_write(const testbed *bed, const dlab_access *access)
{
    return bed->server.takes_write != NULL && bed->server.takes_write(bed->server.self, access);
}

int dlab_testbed_note_arrival(testbed *bed, bed_request *request)
{
    dlab_access *access = &request->routed.access;
    request->site = bed->site_of_group[access->user % bed->design.sites.groups];
    if (dlab_recording(bed->ctx)) dlab_testbed_show_arrival(bed, request);
    if (!access->writes) {
        request->write_id = bed->latest_acknowledged[request->key];
        return DLAB_OK;
    }
    request->write_id = (uint32_t)bed->writes.count;
    access->value = request->write_id;
    const dlab_testbed_write write = { .arrived = request->arrived,
                                       .first_seen = DLAB_NEVER,
                                       .site = request->site,
                                       .shard = (uint16_t)request->routed.shard,
                                       .was_possible =
                                           bed->faults_under_way > 0 && store_takes_write(bed, access) };
    return dlab_rows_push(&bed->writes, bed->ctx->arena.memory, &bed->ctx->err, write);
}

/* Had a client seen the value of this read before the latest write that the read should know of even began?
 * Of two concurrent writes, either may win. A write that failed can have been seen too. */
static bool is_stale(const testbed *bed, const bed_request *read)
{
    if (read->routed.access.value >= read->write_id) return false;
    return bed->writes.rows[read->routed.access.value].first_seen <= bed->writes.rows[read->write_id].arrived;
}

static void note_value_seen(testbed *bed, const bed_request *request)
{
    const uint32_t id = request->routed.access.writes ? request->write_id : request->routed.access.value;
    if (id < bed->writes.count && bed->writes.rows[id].first_seen == DLAB_NEVER)
        bed->writes.rows[id].first_seen = request->ended;
}

void dlab_testbed_note_end(testbed *bed, const bed_request *request)
{
    if (dlab_recording(bed->ctx))
        dlab_testbed_show_end(
            bed, request, request->has_succeeded && !request->routed.access.writes && is_stale(bed, request));
    const bool is_measured = request->ended >= bed->port.from && request->ended < bed->port.until;
    bed->sites[request->site].throughput.num += is_measured && request->has_succeeded;
    bed->shard_rows[request->routed.shard].throughput.num += is_measured && request->has_succeeded;
    if (request->has_succeeded) note_value_seen(bed, request);
    if (!request->routed.access.writes) return;
    dlab_testbed_write *write = &bed->writes.rows[request->write_id];
    write->ended = request->ended;
    write->is_acknowledged = request->has_succeeded;
    write->was_possible = write->was_possible && store_takes_write(bed, &request->routed.access);
    uint32_t *latest = &bed->latest_acknowledged[request->key];
    if (request->has_succeeded && request->write_id > *latest) *latest = request->write_id;
}

void dlab_testbed_count_request(testbed *bed, const bed_request *request)
{
    const int64_t latency = request->ended - request->arrived;
    if (dlab_wants(bed->ctx, DLAB_TESTBED_SERIES)) {
        bed->interval.offered.num++;
        dlab_ratio_add(&bed->interval.success_ratio, request->has_succeeded, 1);
        if (request->has_succeeded) dlab_histogram_record(&bed->interval.latency, latency);
    }
    if (request->arrived < bed->port.from) return;
    dlab_testbed_site *site = &bed->sites[request->site];
    dlab_testbed_shard *shard = &bed->shard_rows[request->routed.shard];
    dlab_ratio_add(&site->success_ratio, request->has_succeeded, 1);
    dlab_ratio_add(&shard->success_ratio, request->has_succeeded, 1);
    if (!request->has_succeeded) return;

    const bool writes = request->routed.access.writes;
    if (!writes && request->write_id != 0) dlab_ratio_add(&site->stale_fraction, is_stale(bed, request), 1);
    dlab_histogram_record(&bed->metrics->latency, latency);
    dlab_histogram_record(writes ? &bed->metrics->write_latency : &bed->metrics->read_latency, latency);
    if (dlab_wants(bed->ctx, DLAB_TESTBED_SHARDS)) dlab_histogram_record(&shard->latency, latency);
    if (!dlab_wants(bed->ctx, DLAB_TESTBED_SITES)) return;
    dlab_histogram_record(&site->latency, latency);
    dlab_histogram_record(writes ? &site->write_latency : &site->read_latency, latency);
}

/* --- The end of the run */

/* Hosted nodes do not say which writes they drop, and reads show only those that nobody has overwritten. */
static void count_lost_writes(testbed *bed)
{
    if (dlab_testbed_runs_nodes(bed->design.fitted)) {
        for (uint16_t row = 0; row < bed->site_count; row++) bed->sites[row].lost = NAN;
        for (uint32_t shard = 0; shard < bed->shards.count; shard++) bed->shard_rows[shard].lost = NAN;
        return;
    }
    for (size_t id = 1; id < bed->writes.count; id++) {
        const dlab_testbed_write *write = &bed->writes.rows[id];
        if (write->arrived < bed->port.from || !write->is_acknowledged || write->effects > 0) continue;
        const bool is_lost = write->was_undone || !bed->may_skip_writes;
        bed->sites[write->site].lost += is_lost;
        bed->shard_rows[write->shard].lost += is_lost;
    }
}

static int emit_sites(testbed *bed, double seconds)
{
    dlab_ctx *ctx = bed->ctx;
    for (uint16_t row = 0; row < bed->site_count && ctx->err.code == DLAB_OK; row++) {
        dlab_testbed_site *site = &bed->sites[row];
        site->unavailability = dlab_testbed_mean_unavailability(bed, row);
        site->offered = (dlab_ratio){ site->success_ratio.den, seconds };
        site->throughput.den = seconds;
        (void)dlab_emit(ctx, DLAB_TESTBED_SITES, site);
    }
    return ctx->err.code;
}

static void merge_ratio(dlab_ratio *whole, dlab_ratio part)
{
    whole->num += part.num;
    whole->den += part.den;
}

int dlab_testbed_monitor_report(testbed *bed)
{
    dlab_testbed_metrics *metrics = bed->metrics;
    const double seconds = dlab_seconds(bed->port.until - bed->port.from);
    count_lost_writes(bed);
    for (const dlab_testbed_site *site = bed->sites; site < bed->sites + bed->site_count; site++) {
        merge_ratio(&metrics->success_ratio, site->success_ratio);
        merge_ratio(&metrics->stale_fraction, site->stale_fraction);
        metrics->throughput += site->throughput.num / seconds;
        metrics->lost += site->lost;
    }
    metrics->offered = metrics->success_ratio.den / seconds;
    metrics->unavailability = dlab_testbed_mean_unavailability(bed, ALL_SITES);
    if (dlab_testbed_emit_shards(bed)) return bed->ctx->err.code;
    return dlab_wants(bed->ctx, DLAB_TESTBED_SITES) ? emit_sites(bed, seconds) : bed->ctx->err.code;
}
