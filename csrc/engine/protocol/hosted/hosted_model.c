/* See hosted.h. The descriptor: parameters, metrics and tables of a simulation of hosted nodes. */
#include "engine/protocol/client_load.h"
#include "engine/protocol/driver.h"
#include "engine/protocol/hosted/hosted_pools.h"
#include "engine/protocol/hosted/store_internal.h"

#include "engine/protocol/trial_rules.h"
#include "engine/sim/network_links.h"

enum { SERVERS_MAX = 16000, HOSTED_CLIENTS_MAX = 16000 };
_Static_assert(SERVERS_MAX + HOSTED_CLIENTS_MAX + DLAB_STORE_COUNT < DLAB_SPARSE_NODES_MAX, "all have links");

/* The fields of every trial, but without a warm-up by default, because a list of requests ends almost at
 * once. */
static const dlab_field trial_fields[] = {
    DLAB_GROUP(dlab_trial_params, network, dlab_network_fields, .group = "Network"),
    DLAB_GROUP(dlab_trial_params, clocks, dlab_clock_fields, .group = "Clocks"),
    DLAB_GROUP(dlab_trial_params, rates, dlab_fault_rate_fields),
    DLAB_FIELD(dlab_trial_params, faults, DLAB_FAULTS_FIELD),
    DLAB_FIELD(dlab_trial_params, duration, .unit = "s", .dflt = 10, .min = 1e-3, .max = 1e6, .low = 1,
               .high = 60, .group = "Run", .label = "Run length", .doc = "Simulated time with faults."),
    DLAB_FIELD(dlab_trial_params, warmup, DLAB_SIMULATED, .low = 0, .high = 5, .label = "Warm-up time",
               .doc = "Simulated time before availability, throughput and latency are measured."),
    DLAB_FIELD(dlab_trial_params, heal_time, DLAB_SIMULATED, .dflt = 5, .low = 0, .high = 10,
               .label = "Fault-free time at the end",
               .doc =
                   "Simulated time without faults after duration. The nodes settle in its first half; then "
                   "come the final reads. 0: no such phase."),
    DLAB_FIELD(dlab_trial_params, stop_on_violation, .dflt = 1,
               .doc = "End the run at the first violation of an invariant."),
    DLAB_FIELD(dlab_trial_params, check_history, .dflt = 1, .label = "History check",
               .doc = "Let the workload check the history that clients saw."),
    DLAB_END,
};

static const dlab_field driver_fields[] = {
    DLAB_DRIVER_FIELD(.choices = DLAB_NAMES(DLAB_GENERAL_DRIVERS), .dflt = DLAB_DRIVER_IDEAL,
                      .doc = DLAB_DRIVER_DOC),
    DLAB_RESEND_FIELD,
    DLAB_END,
};

static const char *const storages[] = { [STORAGE_SYNC] = "sync", [STORAGE_ASYNC] = "async", NULL };
static const char *const no_class[] = { "none", NULL };

#define UNDER_HOST "node_class != none"
static const dlab_field param_fields[] = {
    DLAB_FIELD(hosted_params, nodes, .dflt = 3, .min = 1, .max = SERVERS_MAX, .low = 1, .high = 25,
               .group = "Nodes", .doc = "Number of servers."),
    DLAB_GROUP(hosted_params, costs, dlab_cost_fields),
    DLAB_FIELD(hosted_params, clients, .dflt = 0, DLAB_OFF(0), .min = 1, .max = HOSTED_CLIENTS_MAX, .low = 1,
               .high = 50, .log_scale = true, .group = "Clients",
               .doc = "Number of clients. Each asks one server and has at most one operation in progress. "
                      "None: one for each server, and at least two; or as many as client_rate needs."),
    DLAB_FIELD(hosted_params, client_rate, DLAB_CLIENT_RATE),
    DLAB_FIELD(hosted_params, client_pace, DLAB_CLIENT_PACE, .when = "not client_rate"),
    DLAB_FIELD(hosted_params, op_timeout, .is_assumption = true, .unit = "s", .display = "ms",
               .log_scale = true, .dflt = 1, .min = 1e-3, .max = 1e6, .low = 0.1, .high = 60,
               .label = "Operation timeout",
               .doc = "Time after which a client gives up an operation. Its outcome is then unknown."),
    DLAB_GROUP(hosted_params, disks, dlab_disk_fields),
    DLAB_GROUP(hosted_params, trial, trial_fields),
    DLAB_FIELD(hosted_params, sample_interval, DLAB_TIMER, .dflt = 0.1, .low = 0.01, .high = 10,
               .when = "keep = series", .doc = "Time that one row of the output table series covers."),
    DLAB_FIELD(hosted_params, storage, .is_assumption = true, .choices = storages, .group = "Disks",
               .label = "Storage mode",
               .doc =
                   "sync: a server waits for each of its writes; async: it goes on with its next input, so "
                   "that writes share an fsync, and only its messages wait for the writes before them."),
    DLAB_FIELD(hosted_params, node_class, .choices = no_class, DLAB_DECIDES(dlab_hosted_decision),
               .group = "On the test bed or in a graph", .doc = "Class of the nodes, with its parameters."),
    DLAB_FIELD(hosted_params, node_classes, .optional = true, .when = UNDER_HOST,
               .doc = "Class of each machine. None: all have the same."),
    DLAB_FIELD(hosted_params, node_extras, .optional = true, .when = UNDER_HOST,
               .doc = "Name of a cluster's invariants, and of its parameters that have no form as text."),
    DLAB_FIELD(hosted_params, value_size, .unit = "byte", .dflt = 100, .min = 1, .max = 1e7,
               .when = UNDER_HOST, .doc = "Size of a value, in messages and on disks."),
    DLAB_FIELD(hosted_params, retry_timeout, .unit = "s", .display = "ms", DLAB_OFF(0), .min = 1e-3,
               .max = 1e6, .low = 0.05, .high = 10, .log_scale = true, .when = UNDER_HOST,
               .doc = "Time without a reply after which a client may send its request again, with the same "
                      "msg_id. None: it sends a request once."),
    DLAB_GROUP(hosted_params, driver, driver_fields, .when = UNDER_HOST),
    DLAB_END,
};

static const dlab_when conditions[] = {
    DLAB_WHEN("recoverable", "misdirect or crash_corrupt or faults.kind = disk_rot"),
    DLAB_WHEN_END,
};

static const char *const broken_names[] = { "none", "invariant", "workload", NULL };
static const dlab_field violation_fields[] = {
    DLAB_FIELD(dlab_violations, violations, DLAB_COUNTED, .label = "Invariant violations",
               .doc = "Number of violations, of invariants and of what the workload checks."),
    DLAB_FIELD(dlab_violations, broken, .choices = broken_names, .label = "First violated invariant",
               .doc = "What was violated first."),
    DLAB_END,
};

#define PER_OPERATION .max = INFINITY, .may_be_nan = true
static const dlab_field metric_fields[] = {
    DLAB_FIELD(hosted_metrics, is_valid, DLAB_VERDICT, .label = "Valid runs (%)",
               .doc = "1 if all invariants held and the workload accepts what clients saw, otherwise 0."),
    DLAB_FIELD(hosted_metrics, valid, DLAB_VERDICT, .label = "Validity verdict",
               .doc = "Whether every run is valid."),
    DLAB_FIELD(hosted_metrics, verdict_code, .choices = DLAB_NAMES(DLAB_VERDICTS),
               .label = "Verdict as a code",
               .doc = "The answer behind `valid`; unknown if clients saw too little."),
    DLAB_FIELD(hosted_metrics, violated, .max = 1, .label = "Invalid runs (%)",
               .doc = "1 if the run is not valid, so its mean is the fraction of such runs."),
    DLAB_FIELD(hosted_metrics, availability, DLAB_MEASURED_SHARE,
               .doc =
                   "Fraction of the operations before the faults end that were served: with success, or with "
                   "an error about the data, such as a missing key."),
    DLAB_FIELD(hosted_metrics, success_ratio, DLAB_MEASURED_SHARE, .label = "Successful operations",
               .doc = "Fraction of these operations that succeeded. A compare-and-set that finds another "
                      "value, or no key, counts as a success."),
    DLAB_FIELD(hosted_metrics, throughput, .unit = "1/s", .max = INFINITY,
               .doc = "Operations served per second."),
    DLAB_FIELD(hosted_metrics, latency, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "Time from the start of an operation that was served to its reply."),
    DLAB_FIELD(hosted_metrics, operations, DLAB_COUNTED,
               .doc = "Operations that clients began, final reads included."),
    DLAB_FIELD(hosted_metrics, messages, DLAB_COUNTED, .label = "Messages sent",
               .doc = "Messages sent, including lost ones and, as in Maelstrom, those of heal_time."),
    DLAB_FIELD(hosted_metrics, messages_per_op, PER_OPERATION, .label = "Messages per operation",
               .doc = "Messages sent per operation. Periodic ones make it grow with heal_time."),
    DLAB_FIELD(hosted_metrics, server_messages_per_op, PER_OPERATION,
               .label = "Server messages per operation",
               .doc = "Messages per operation between servers, and between servers and services; heal_time "
                      "counts, too."),
    DLAB_FIELD(hosted_metrics, bytes, .unit = "byte", .max = INFINITY, .label = "Data sent",
               .doc = "Bytes sent: the JSON text of each message, and 64 bytes of headers, unless its sender "
                      "gives a size."),
    DLAB_FIELD(hosted_metrics, handler_calls, DLAB_COUNTED,
               .doc = "Starts, messages and timers that servers handled."),
    DLAB_FIELD(hosted_metrics, stable_latency_median, DLAB_MEASURED_TIME,
               .label = "Median time until always visible",
               .doc = "Median time until an element is in every later read; of broadcast and g-set."),
    DLAB_FIELD(hosted_metrics, stable_latency_max, DLAB_MEASURED_TIME,
               .label = "Longest time until always visible", .doc = "Longest such time."),
    DLAB_FIELD(hosted_metrics, stuck, .max = 1, .label = "Runs that stay stuck (%)",
               .doc = "1 if no operation was served after all faults had ended, although clients asked."),
    DLAB_FIELD(hosted_metrics, broken_at, .unit = "s", .max = INFINITY, .may_be_nan = true,
               .label = "Time of the first violation",
               .doc = "Time of the first violation. The workload checks at the end of the run."),
    DLAB_GROUP(hosted_metrics, invariants, violation_fields),
    DLAB_END,
};

static const dlab_field history_columns[] = {
    DLAB_FIELD(history_row, time, .unit = "s", .max = INFINITY, .doc = "Time of the event."),
    DLAB_FIELD(history_row, process, DLAB_COUNTED,
               .doc = "Process that runs the operation. A client whose operation has an unknown outcome goes "
                      "on as a new process."),
    DLAB_FIELD(history_row, client, DLAB_COUNTED, .doc = "Client that asks."),
    DLAB_FIELD(history_row, node, DLAB_COUNTED, .doc = "Server that it asks."),
    DLAB_FIELD(history_row, type, .choices = DLAB_NAMES(DLAB_HISTORY_TYPES),
               .doc = "What happened to the operation."),
    DLAB_FIELD(history_row, final, .doc = "Whether the operation is a final read."),
    DLAB_FIELD(history_row, body, DLAB_COUNTED, .doc = "Key of the request or reply; 0: the client gave up."),
    DLAB_END,
};

static const dlab_field series_columns[] = {
    DLAB_FIELD(series_row, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Start of the interval."),
    DLAB_FIELD(series_row, throughput, DLAB_MEASURED_RATE, .doc = "Operations served per second."),
    DLAB_FIELD(series_row, availability, DLAB_MEASURED_SHARE,
               .doc = "Fraction of the operations that ended in the interval which were served."),
    DLAB_FIELD(series_row, latency_mean, DLAB_MEASURED_TIME,
               .doc = "Mean latency of those that were served."),
    DLAB_FIELD(series_row, message_rate, DLAB_MEASURED_RATE, .doc = "Messages sent per second."),
    DLAB_FIELD(series_row, running, DLAB_COUNTED, .label = "Running servers", .timing = DLAB_AT_END,
               .doc = "Servers that run at the end of the interval."),
    DLAB_END,
};

static const dlab_field results_columns[] = {
    DLAB_FIELD(results_row, name, .doc = "Name of the figure."),
    DLAB_FIELD(results_row, value, .min = -INFINITY, .max = INFINITY, .may_be_nan = true,
               .doc = "Its value; times are in seconds."),
    DLAB_END,
};

static const dlab_table tables[] = {
    [TABLE_TRACE] = DLAB_TRACE_TABLE,
    [TABLE_HISTORY] = DLAB_ROWS(history, "Operations of the clients, in the order in which they were seen."),
    [TABLE_SERIES] = { .name = "series",
                       .doc = "What clients got and the network carried, over time.",
                       .columns = series_columns,
                       .row_size = sizeof(series_row),
                       .series = true },
    [TABLE_RESULTS] = DLAB_ROWS(results, "The workload's own figures."),
    [TABLE_POOLS] = DLAB_HOSTED_POOL_TABLE,
    { .name = NULL },
};

static int check_faults(dlab_ref faults, const dlab_pool *pool, dlab_error *err)
{
    for (uint32_t k = 0; k < faults.count; k++) {
        const dlab_fault_row *row =
            (const dlab_fault_row *)pool->tables[faults.table].rows + faults.first + k;
        if (row->message >= 0)
            return dlab_fail(err, DLAB_EINVAL, "faults: row %u names a message, but these have no numbers",
                             k);
    }
    return DLAB_OK;
}

int64_t dlab_hosted_client_count(const hosted_params *params)
{
    if (params->clients > 0) return params->clients;
    if (params->client_rate <= 0) return params->nodes > 1 ? params->nodes : 2;
    const double needed =
        dlab_open_load_clients(params->client_rate / (double)params->nodes, params->op_timeout);
    return params->nodes * (int64_t)fmin(needed, floor(HOSTED_CLIENTS_MAX / (double)params->nodes));
}

static int check(const void *row, const dlab_pool *pool, dlab_error *err)
{
    const hosted_params *params = row;
    if (!params->trial.network.checksum)
        return dlab_fail(err, DLAB_EINVAL,
                         "checksum must be on: nodes get only messages that are valid JSON");
    if (params->trial.warmup >= params->trial.duration)
        return dlab_fail(err, DLAB_EINVAL, "warmup = %g s is not below duration = %g s", params->trial.warmup,
                         params->trial.duration);
    if (check_faults(params->trial.faults, pool, err)) return err->code;
    const int64_t all = params->nodes + dlab_hosted_client_count(params) + DLAB_STORE_COUNT;
    /* Tables cannot name the nodes from DLAB_NODES_MAX on, so the check of a trial need not know of them. */
    return dlab_trial_check(&params->trial, params->nodes, all < DLAB_NODES_MAX ? all : DLAB_NODES_MAX, pool,
                            err);
}

/* Estimate the work of a run. */
static double steps(const void *row, const dlab_pool *pool)
{
    const hosted_params *params = row;
    (void)pool;
    const double rate = params->client_rate > 0 ? params->client_rate : params->client_pace;
    return (params->trial.duration + params->trial.heal_time / 2) * rate * 5 * (double)(2 + params->nodes);
}

static const dlab_trace_schema schema = { .roles =
                                              (const char *const[]){ "server", "client", "service", NULL } };

static const dlab_model descriptor = {
    .abi = DLAB_ABI,
    .name = "nodes.cluster",
    .title = "A cluster of nodes that you have written",
    .doc = "Servers run your code; links, clocks and disks fail around them. Clients ask what a workload "
           "prescribes, and the workload checks the replies. Servers may use three key-value services and a "
           "source of timestamps.",
    .source = "Kingsbury, Maelstrom (github.com/jepsen-io/maelstrom): messages, workloads and services",
    .headline = "x=loss y=availability",
    .failures = "violations stuck 1-availability",
    .leaves_out = "changes of membership, and replies that do not wait for the writes before them",
    .rules =
        DLAB_RULES(DLAB_RULE_CLOSED_LOOP("not client_rate"),
                   { .text = "The time that a node's code takes on your computer is not simulated time." },
                   DLAB_RULE_ONE_CORE, DLAB_RULE_INDEPENDENT_CRASHES),
    .params = param_fields,
    .metrics = metric_fields,
    .params_size = sizeof(hosted_params),
    .metrics_size = sizeof(hosted_metrics),
    .outputs = tables,
    .trace = &schema,
    .check = check,
    .steps = steps,
    .run = dlab_hosted_serve, /* dlab_hosted_open replaces it in its copy */
    .adapter = &dlab_hosted_adapter,
    .conditions = conditions,
    .results_version = 2,
};

const dlab_model *dlab_hosted_descriptor(void) { return &descriptor; }
