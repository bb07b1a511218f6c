/* One test bed for all stores: which design, on these machines, with this load, when this fails?
 *
 * The bed hosts a store as a component (<distlab/component.h>), and contains no protocol. It gives every
 * design the same machines, map, requests and faults, and measures them all in the same way, from the
 * clients' side. Its load is open by default, so that an outage cannot hide by holding back the requests.
 *
 * docs/reference/testbed.md defines the metrics. */
#include <distlab/faults.h>
#include <distlab/vocabulary.h>

#include "engine/frame/setup_internal.h"
#include "models/lab/testbed/internal.h"

static int check_load(const dlab_testbed_design *design, dlab_error *err)
{
    const dlab_testbed_params *params = design->params;
    const double requests = dlab_testbed_expected_requests(design);
    if (round(requests) <= most_requests(params)) return DLAB_OK;
    return dlab_fail(err, DLAB_ERANGE,
                     "%s and duration give about %.0f requests, but with this read_fraction and "
                     "check_history a run takes at most %u: use more repetitions of a shorter run",
                     params->clients > 0 ? "clients" : "arrival_rate", requests, most_requests(params));
}

static int check_store(const dlab_testbed_design *nodes, const dlab_testbed_params *params,
                       const dlab_pool *pool, dlab_error *err)
{
    dlab_testbed_design store;
    if (params->store.count == 0 || dlab_testbed_store_open(&store, nodes, params, pool, err))
        return err->code;
    (void)dlab_testbed_design_check(&store, pool, err);
    dlab_testbed_design_close(&store);
    return err->code;
}

static int check(const void *row, const dlab_pool *pool, dlab_error *err)
{
    const dlab_testbed_params *params = row;
    if (dlab_ns(params->warmup) >= dlab_ns(params->duration))
        return dlab_fail(err, DLAB_EINVAL, "warmup = %g s must be below duration = %g s, which includes it",
                         params->warmup, params->duration);
    if (!dlab_takes_time(&params->fsync) && dlab_faults_has(params->faults, pool, DLAB_FAULTS_OF_DISKS))
        return dlab_fail(err, DLAB_EINVAL,
                         "faults has a fault of a disk, but the machines have none: set fsync");
    dlab_testbed_design design;
    if (dlab_testbed_design_open(&design, params, pool, err)) return err->code;
    if (!dlab_testbed_design_check(&design, pool, err) && !check_load(&design, err))
        (void)check_store(&design, params, pool, err);
    dlab_testbed_design_close(&design);
    return err->code;
}

/* The bed starts with a leader, so only the design's time to recover matters. */
static dlab_time_scales time_scales(const void *row, const dlab_pool *pool)
{
    dlab_error ignored = { .code = DLAB_OK };
    dlab_testbed_design design;
    const dlab_testbed_params *params = row;
    if (params->faults.count == 0 || dlab_testbed_design_open(&design, params, pool, &ignored))
        return (dlab_time_scales){ 0 };
    const dlab_setup *store = design.fitted;
    dlab_time_scales scales = { 0 };
    if (store->model->time_scales != NULL)
        scales.recovery = store->model->time_scales(store->ready.row, &store->ready.pool).recovery;
    dlab_testbed_design_close(&design);
    return scales;
}

/* In each interval a leader handles its timer and a reply from each follower, and a follower one message. */
static void warn_of_heartbeats(const dlab_testbed_design *design, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_testbed_params *params = design->params;
    if (params->shards <= 1 || !dlab_takes_time(&params->processing)) return;
    uint32_t inputs[DLAB_TESTBED_NODES_MAX] = { 0 };
    uint32_t busiest = 0;
    for (uint32_t shard = 0; shard < params->shards; shard++) {
        const dlab_tenancy group = dlab_testbed_place(params, &design->sites, shard);
        for (uint32_t replica = 0; replica < group.count; replica++) {
            const uint32_t machine = group.machine_of[replica];
            inputs[machine] += replica == 0 ? group.count : 1;
            if (inputs[machine] > inputs[busiest]) busiest = machine;
        }
    }
    const double interval = dlab_testbed_design_traits(design).heartbeat_interval;
    const double share = inputs[busiest] * dlab_distribution_mean(&params->processing, pool) / interval;
    if (share >= 0.5)
        dlab_warn_about(
            to, DLAB_WARNING_SETTING, "shards",
            "the heartbeats of %lld groups alone need at least %.0f %% of the processor of machine %u: "
            "add machines, or raise the heartbeat_interval of the %s",
            (long long)params->shards, 100 * share, busiest, design->name);
}

static void warn(const void *row, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_testbed_params *params = row;
    dlab_error ignored = { .code = DLAB_OK };
    dlab_testbed_design design;
    if (dlab_testbed_design_open(&design, params, pool, &ignored)) return;
    dlab_testbed_design_warn(&design, to);
    warn_of_heartbeats(&design, pool, to);
    dlab_testbed_design store;
    if (params->store.count > 0 && !dlab_testbed_store_open(&store, &design, params, pool, &ignored)) {
        dlab_testbed_design_warn(&store, to);
        warn_of_heartbeats(&store, pool, to);
        dlab_testbed_design_close(&store);
    }
    if (params->timeout <= design.terms.round_trip)
        dlab_warn_about(to, DLAB_WARNING_SETTING, "timeout",
                        "timeout = %g s is not above the longest round trip of %.3g s, so requests can fail "
                        "without a fault",
                        params->timeout, design.terms.round_trip);
    const uint32_t restarts =
        1u << DLAB_FAULT_CRASH | 1u << DLAB_FAULT_DISK_FULL | 1u << DLAB_FAULT_DISK_ERROR;
    if (dlab_faults_has(params->faults, pool, 1u << DLAB_FAULT_DISK_ROT) &&
        !dlab_faults_has(params->faults, pool, restarts))
        dlab_warn_about(
            to, DLAB_WARNING_SETTING, "faults",
            "disk_rot shows only when a machine restarts and reads its disk: add a crash to faults");
    dlab_testbed_design_close(&design);
}

static double steps(const void *row, const dlab_pool *pool)
{
    const dlab_testbed_params *params = row;
    dlab_error ignored = { .code = DLAB_OK };
    dlab_testbed_design design;
    if (dlab_testbed_design_open(&design, params, pool, &ignored))
        return params->arrival_rate * params->duration;
    const double requests = dlab_testbed_expected_requests(&design);
    const double store_steps = dlab_setup_steps(design.fitted) * dlab_testbed_shard_count(params);
    dlab_testbed_design_close(&design);
    return requests + (isnan(store_steps) ? requests : store_steps);
}

static const char *const theory_columns[] = { "offered", NULL };

/* An open loop offers its rate, whatever the store does. */
static int theory(const void *row, double *values, dlab_ctx *ctx)
{
    const dlab_testbed_params *params = row;
    values[0] = dlab_assume(ctx, params->clients == 0, NULL, "an open loop, without clients")
                    ? params->arrival_rate
                    : NAN;
    return DLAB_OK;
}

static const dlab_bug bugs[] = { DLAB_TESTBED_BUGS(DLAB_BUG_ROW){ .name = NULL } };

const dlab_model dlab_lab_testbed = {
    .abi = DLAB_ABI,
    .name = "lab.testbed",
    .title = "One test bed for all replicated stores",
    .doc = "Runs Raft, Multi-Paxos, a leader with followers, a leaderless store or your own component on the "
           "same machines, map, requests and faults. Shows throughput and latency beside their price in lost "
           "writes and stale reads, and names the processor, network card or disk that limits each design.",
    .leaves_out = "transactions, scans, compare-and-set, storage engines, the rebalancing of shards, and "
                  "merged heartbeats",
    .rules = DLAB_RULES(
        { .text = "Requests arrive whether or not earlier ones were answered, and latency "
                  "counts from the arrival.",
          .when = "not clients" },
        { .text = "A request reads or writes one key, and all values have one size." },
        { .text = "Key k belongs to shard k mod shards, so the most popular keys are in different "
                  "shards. A hash spreads them less evenly.",
          .when = "shards > 1" },
        { .text = "Each group runs the protocol by itself, with heartbeats of its own. Its replicas "
                  "share their machines' resources and faults.",
          .when = "shards > 1" },
        { .text = "All machines are alike, and clients cost nothing." }),
    .source =
        "Ailijiang, Charapko and Demirbas, Dissecting the Performance of Strongly-Consistent Replication "
        "Protocols (SIGMOD 2019); Schroeder, Wierman and Harchol-Balter, Open Versus Closed (NSDI 2006)",
    .params = dlab_testbed_param_fields,
    .metrics = dlab_testbed_metric_fields,
    .params_size = sizeof(dlab_testbed_params),
    .metrics_size = sizeof(dlab_testbed_metrics),
    .outputs = dlab_testbed_tables,
    .bugs = bugs,
    DLAB_THEORY,
    .check = check,
    .warn_all = warn,
    .time_scales = time_scales,
    .steps = steps,
    .run = dlab_testbed_run,
    .fit_design = dlab_testbed_fit_design,
    .headline = "x=arrival_rate:100:900 y=latency_mean by=nodes:3|5 processing=0.4ms duration=4 reps=5",
    .essentials = "model nodes arrival_rate read_fraction links faults",
    .summary = "throughput success_ratio latency_p50 latency_p99 lost stale_fraction is_linearizable "
               "bottleneck",
    .bottleneck = "bottleneck bottleneck_node",
    .failures = "violations lost 1-is_linearizable stale_fraction 1-success_ratio unavailability",
    .course = "series.offered|throughput series.latency_p99 series.success_ratio",
    .omissions =
        DLAB_OMISSIONS({ .times = "latency read_latency write_latency" },
                       { .times = "latency read_latency write_latency",
                         .table = "sites",
                         .what = "requests from this site fail" },
                       { .times = "latency", .table = "shards", .what = "requests to this shard fail" }),
    .varying = DLAB_WHENS(DLAB_WHEN_NEVER("failure_timeout heartbeat_interval retry_timeout copies")),
    .results_version = 3,
    .load = { .rates = "arrival_rate", .when = "not clients" },
};
