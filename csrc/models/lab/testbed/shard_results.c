/* What the clients saw of each shard, and the leaders at the end: the table `shards`, and the unavailability
 * of a store in which some keys can take writes while others cannot. */
#include "engine/containers/text.h"
#include "models/lab/testbed/internal.h"

enum { MACHINES_LISTED = 20 }; /* as many as a dlab_name holds */

int dlab_testbed_shard_results_open(testbed *bed)
{
    const uint32_t count = bed->shards.count;
    bed->shard_rows = dlab_alloc(bed->ctx, count, sizeof *bed->shard_rows);
    if (bed->shard_rows == NULL || !dlab_wants(bed->ctx, DLAB_TESTBED_SHARDS)) return bed->ctx->err.code;
    return dlab_open_rows(bed->ctx, DLAB_TESTBED_SHARDS, bed->shard_rows, count);
}

void dlab_testbed_note_leaders(testbed *bed)
{
    const dlab_fleet *fleet = &bed->shards.fleet;
    bed->has_leaders = dlab_tenancy_has_leaders(&fleet->tenants[bed->shards.first_shard]);
    dlab_fleet_count_leads(fleet, bed->leads);
    for (uint32_t shard = 0; shard < fleet->tenant_count; shard++) {
        const uint32_t leader = dlab_tenancy_leader(&fleet->tenants[shard]);
        bed->shard_rows[shard].leader = leader != DLAB_NO_NODE ? (int32_t)leader : DLAB_TESTBED_NO_LEADER;
    }
}

void dlab_testbed_count_call(dlab_port *port, const dlab_node_call *call, int64_t now)
{
    testbed *bed = (testbed *)port;
    dlab_testbed_shard *row = &bed->shard_rows[call->routed.shard];
    const bool has_succeeded = call->routed.access.outcome == DLAB_ACCESS_DONE;
    row->throughput.num += has_succeeded && now >= port->from && now < port->until;
    if (call->began < port->from || call->began >= port->until) return;
    dlab_ratio_add(&row->success_ratio, has_succeeded, 1);
    if (has_succeeded && dlab_wants(bed->ctx, DLAB_TESTBED_SHARDS))
        dlab_histogram_record(&row->latency, now - call->began);
}

/* Copy the writes of a site, or of all, sorted by shard and then by arrival. Those of a shard end before
 * `ends[shard]`. */
static void sort_writes(const testbed *bed, uint32_t site, dlab_testbed_write *sorted, size_t *ends)
{
    const dlab_testbed_write *first = bed->writes.rows + 1;
    const dlab_testbed_write *last = bed->writes.rows + bed->writes.count;
    memset(ends, 0, (bed->shards.loaded + 1) * sizeof *ends);
    for (const dlab_testbed_write *write = first; write < last; write++)
        ends[write->shard + 1] += site == ALL_SITES || write->site == site;
    for (uint32_t shard = 1; shard < bed->shards.loaded; shard++) ends[shard] += ends[shard - 1];
    for (const dlab_testbed_write *write = first; write < last; write++)
        if (site == ALL_SITES || write->site == site) sorted[ends[write->shard]++] = *write;
}

static dlab_testbed_outages measure_outages(testbed *bed, const dlab_testbed_write *writes, size_t count)
{
    const dlab_testbed_write_log log = { .writes = writes,
                                         .count = count,
                                         .from = bed->port.from,
                                         .until = bed->port.until,
                                         .round_trip = dlab_ns(bed->design.terms.round_trip),
                                         .timeout = bed->timeout,
                                         .first_fault = bed->first_fault,
                                         .is_open_loop = bed->params->clients == 0 };
    return dlab_testbed_find_outages(&log, bed->ctx);
}

double dlab_testbed_mean_unavailability(testbed *bed, uint32_t site)
{
    dlab_ctx *ctx = bed->ctx;
    const uint32_t count = bed->shards.loaded;
    if (count == 1 && site == ALL_SITES)
        return bed->shard_rows[0].unavailability =
                   measure_outages(bed, bed->writes.rows + 1, bed->writes.count - 1).seconds;
    if (bed->sorted_writes == NULL)
        bed->sorted_writes = dlab_alloc(ctx, bed->writes.count, sizeof *bed->sorted_writes);
    size_t *ends = dlab_alloc(ctx, count + 1, sizeof *ends);
    if (ctx->err.code != DLAB_OK) return NAN;
    sort_writes(bed, site, bed->sorted_writes, ends);
    if (count == 1) return measure_outages(bed, bed->sorted_writes, ends[0]).seconds;

    /* A shard's writes are as much rarer than all writes as its weight in the mean is lower. So each write
     * that begins a wait adds the mean time between all writes. */
    dlab_ratio awaited = { 0, 0 };
    double first_writes = 0;
    for (uint32_t shard = 0; shard < count; shard++) {
        dlab_testbed_shard *row = &bed->shard_rows[shard];
        const size_t first = shard > 0 ? ends[shard - 1] : 0;
        const dlab_testbed_outages outages =
            measure_outages(bed, bed->sorted_writes + first, ends[shard] - first);
        if (site == ALL_SITES) row->unavailability = outages.seconds;
        dlab_ratio_add(&awaited, outages.awaited_seconds, row->success_ratio.den);
        first_writes += outages.first_writes;
    }
    double measured_writes = 0;
    for (size_t k = 0; k < ends[count - 1]; k++)
        measured_writes += bed->sorted_writes[k].arrived >= bed->port.from;
    if (measured_writes == 0) return NAN;
    const double seconds = dlab_seconds(bed->port.until - bed->port.from);
    return fmin(awaited.num / awaited.den + first_writes * seconds / measured_writes, seconds);
}

int dlab_testbed_emit_shards(testbed *bed)
{
    const double seconds = dlab_seconds(bed->port.until - bed->port.from);
    for (uint32_t shard = bed->shards.first_shard;
         shard < bed->shards.count && dlab_wants(bed->ctx, DLAB_TESTBED_SHARDS); shard++) {
        const dlab_tenancy *group = &bed->shards.fleet.tenants[shard];
        dlab_testbed_shard *row = &bed->shard_rows[shard];
        dlab_appender machines = dlab_appender_of(row->machines.text, sizeof row->machines.text);
        for (uint32_t replica = 0; replica < group->count && replica < MACHINES_LISTED; replica++)
            dlab_append(&machines, "%s%u", replica > 0 ? "|" : "", group->machine_of[replica]);
        if (group->count > MACHINES_LISTED) dlab_append(&machines, "|...");
        row->shard = shard - bed->shards.first_shard;
        if (bed->store != NULL) row->unavailability = row->lost = NAN;
        row->offered = (dlab_ratio){ row->success_ratio.den, seconds };
        row->throughput.den = seconds;
        if (dlab_emit(bed->ctx, DLAB_TESTBED_SHARDS, row)) break;
    }
    return bed->ctx->err.code;
}
