/* The output tables of lab.testbed. */
#include <distlab/client_watch.h>
#include <distlab/decision.h>

#include "engine/frame/component_results.h"
#include "models/lab/testbed/columns.h"
#include "models/lab/testbed/testbed.h"

/* A member of a row's dlab_testbed_replication as a column. */
#define REPLICATION(row, member, ...)                                                                \
    {                                                                                                \
        .name = #member, .offset = offsetof(row, replication.member),                                \
        .type = DLAB_TYPE_OF(dlab_testbed_replication, member), .max = INFINITY, .may_be_nan = true, \
        __VA_ARGS__                                                                                  \
    }

static const dlab_field interval_columns[] = {
    DLAB_FIELD(dlab_testbed_interval, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Start of the interval."),
    OFFERED(dlab_testbed_interval),
    DLAB_FIELD(dlab_testbed_interval, throughput, THROUGHPUT),
    SUCCESS(dlab_testbed_interval),
    LATENCY(dlab_testbed_interval),
    DLAB_FIELD(dlab_testbed_interval, utilisation, DLAB_MEASURED_SHARE, .label = "Highest utilisation",
               .doc = "Utilisation of the resource that is busiest in this interval."),
    REPLICATION(dlab_testbed_interval, election_attempts, .timing = DLAB_AT_END,
                .label = "Total election attempts",
                .doc = "Rounds in which a server has asked for votes so far."),
    REPLICATION(dlab_testbed_interval, leader_changes, .timing = DLAB_AT_END,
                .label = "Total changes of leader",
                .doc = "Times that a server has become the leader since the start."),
    REPLICATION(dlab_testbed_interval, lag, .timing = DLAB_AT_END, .label = "Largest lag in entries",
                .doc = "Most log entries by which a running member is behind in receiving or applying."),
    REPLICATION(dlab_testbed_interval, entries_per_fsync, .label = "Entries per fsync",
                .doc = "Entries that the machines write to their logs, divided by their fsyncs."),
    REPLICATION(dlab_testbed_interval, client_resends, .unit = "1/s", .label = "Requests resent by clients",
                .doc = "Requests per second that clients send again after a wait."),
    REPLICATION(dlab_testbed_interval, server_resends, .unit = "1/s", .label = "Resends to replicas",
                .doc = "Log entries per second that are sent again, or requests that coordinators send "
                       "because a replica is late."),
    REPLICATION(dlab_testbed_interval, snapshots_sent, .timing = DLAB_AT_END, .label = "Total snapshots sent",
                .doc = "Transfers of a snapshot that have begun so far."),
    DLAB_END,
};

static const dlab_field replica_columns[] = {
    DLAB_FIELD(dlab_testbed_replica, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Start of the interval."),
    DLAB_FIELD(dlab_testbed_replica, node, .max = DLAB_TESTBED_NODES_MAX, .doc = "Number of the machine."),
    DLAB_FIELD(dlab_testbed_replica, leads, .max = DLAB_TESTBED_SHARDS_MAX, .may_be_nan = true,
               .timing = DLAB_AT_END, .label = "Groups led",
               .doc = "Number of groups in which it runs and takes itself for the leader."),
    REPLICATION(dlab_testbed_replica, election_attempts, .timing = DLAB_AT_END,
                .label = "Total election attempts", .doc = "Rounds in which it has asked for votes so far."),
    REPLICATION(dlab_testbed_replica, leader_changes, .timing = DLAB_AT_END,
                .label = "Total changes of leader",
                .doc = "Times that it has become the leader since the start."),
    REPLICATION(dlab_testbed_replica, lag, .timing = DLAB_AT_END, .label = "Lag in entries",
                .doc = "Log entries by which it is behind in receiving or applying, even if it is down. "
                       "NaN unless it is a member."),
    REPLICATION(dlab_testbed_replica, entries_per_fsync, .label = "Entries per fsync",
                .doc = "Entries that it writes to its log, divided by its fsyncs."),
    REPLICATION(dlab_testbed_replica, client_resends, .unit = "1/s", .label = "Requests resent by clients",
                .doc = "Requests per second that clients send to it again after a wait."),
    REPLICATION(dlab_testbed_replica, server_resends, .unit = "1/s", .label = "Resends to replicas",
                .doc = "Log entries per second that it is sent again, or requests that it is sent "
                       "because another replica is late."),
    REPLICATION(dlab_testbed_replica, snapshots_sent, .timing = DLAB_AT_END, .label = "Total snapshots sent",
                .doc = "Transfers of a snapshot to it that have begun so far."),
    DLAB_END,
};

static const dlab_field site_columns[] = {
    DLAB_FIELD(dlab_testbed_site, site, DLAB_COUNTED, .doc = "Number of the site among those with clients."),
    DLAB_FIELD(dlab_testbed_site, name, .doc = "Name of the site; `clients` if there is no map."),
    OFFERED(dlab_testbed_site),
    DLAB_FIELD(dlab_testbed_site, throughput, THROUGHPUT),
    SUCCESS(dlab_testbed_site),
    LATENCY(dlab_testbed_site),
    READ_LATENCY(dlab_testbed_site),
    WRITE_LATENCY(dlab_testbed_site),
    UNAVAILABILITY(dlab_testbed_site),
    LOST(dlab_testbed_site),
    STALE(dlab_testbed_site),
    DLAB_END,
};

static const dlab_field machine_columns[] = {
    DLAB_FIELD(dlab_testbed_machine, node, .max = DLAB_TESTBED_NODES_MAX, .doc = "Number of the machine."),
    DLAB_FIELD(dlab_testbed_machine, processor, DLAB_MEASURED_SHARE, .label = "Processor utilisation",
               .doc = "Share of time in which its processor is busy."),
    DLAB_FIELD(dlab_testbed_machine, network_card, DLAB_MEASURED_SHARE, .label = "Network card utilisation",
               .doc = "Share of node_bandwidth that it uses in the busier direction."),
    DLAB_FIELD(dlab_testbed_machine, disk, DLAB_MEASURED_SHARE, .label = "Disk utilisation",
               .doc = "Share of time in which its disk is busy with an fsync."),
    DLAB_FIELD(dlab_testbed_machine, replay, DLAB_MEASURED_SHARE, .label = "Replay utilisation",
               .doc = "Share of time in which the workers that apply a follower's log are busy."),
    DLAB_FIELD(dlab_testbed_machine, disk_bandwidth, DLAB_MEASURED_SHARE, .label = "Disk bandwidth used",
               .doc =
                   "Share of fsync_bytes / fsync that it writes. Below 1, a busy disk can take more writes."),
    DLAB_FIELD(dlab_testbed_machine, workers, DLAB_MEASURED_SHARE, .label = "Worker utilisation",
               .doc = "Share of time in which its workers execute reads and writes."),
    DLAB_FIELD(dlab_testbed_machine, replicas, .max = DLAB_TESTBED_SHARDS_MAX, .may_be_nan = true,
               .label = "Replicas", .doc = "Number of groups that have a replica on it."),
    DLAB_FIELD(dlab_testbed_machine, leads, .max = DLAB_TESTBED_SHARDS_MAX, .may_be_nan = true,
               .label = "Groups led",
               .doc = "Number of groups that it leads at the end; NaN without leaders."),
    DLAB_END,
};

static const char *const leader_names[] = { MACHINE_NUMBERS, "none", NULL };

static const dlab_field shard_columns[] = {
    DLAB_FIELD(dlab_testbed_shard, shard, .max = DLAB_TESTBED_SHARDS_MAX, .doc = "Number of the shard."),
    DLAB_FIELD(dlab_testbed_shard, machines,
               .doc = "Machines of its group, such as 2|3|0. The first leads first."),
    DLAB_FIELD(dlab_testbed_shard, leader, .choices = leader_names,
               .doc = "Machine that leads it at the end."),
    OFFERED(dlab_testbed_shard),
    DLAB_FIELD(dlab_testbed_shard, throughput, THROUGHPUT),
    SUCCESS(dlab_testbed_shard),
    LATENCY(dlab_testbed_shard),
    UNAVAILABILITY(dlab_testbed_shard),
    LOST(dlab_testbed_shard),
    DLAB_END,
};

#define DESIGN_NUMBER(row)                                   \
    DLAB_FIELD(row, service, .max = DLAB_TESTBED_SHARDS_MAX, \
               .doc = "Number of the shard; 0 for the merged metrics.")

static const dlab_field design_metric_columns[] = {
    DESIGN_NUMBER(dlab_component_metric),
    DLAB_COMPONENT_METRIC_COLUMNS,
    DLAB_END,
};

static const dlab_field design_bytes_columns[] = {
    DESIGN_NUMBER(dlab_component_bytes),
    DLAB_COMPONENT_BYTES_COLUMNS,
    DLAB_END,
};

const dlab_table dlab_testbed_tables[] = {
    [DLAB_TESTBED_SERIES] = { .name = "series",
                              .doc = "The run over time. Success and latency are those of the requests that "
                                     "arrive in the interval.",
                              .columns = interval_columns,
                              .row_size = sizeof(dlab_testbed_interval),
                              .series = true },
    [DLAB_TESTBED_SITES] = { .name = "sites",
                             .doc = "What the clients at each site saw.",
                             .columns = site_columns,
                             .row_size = sizeof(dlab_testbed_site),
                             .keys = 1 },
    [DLAB_TESTBED_MACHINES] = { .name = "machines",
                                .doc = "Utilisation of the resources of each machine.",
                                .columns = machine_columns,
                                .row_size = sizeof(dlab_testbed_machine),
                                .keys = 1 },
    [DLAB_TESTBED_HISTORY] = DLAB_HISTORY_TABLE,
    [DLAB_TESTBED_COMPONENTS] = { .name = "components",
                                  .doc = "The metrics of the design itself, which are columns such as "
                                         "model.campaigns.",
                                  .columns = design_metric_columns,
                                  .row_size = sizeof(dlab_component_metric),
                                  .keys = 2 },
    [DLAB_TESTBED_COMPONENT_ROWS] = { .name = "component_rows",
                                      .doc = "The bytes of the tables that component_tables names. In "
                                             "Python, keep "
                                             "them by name: model.servers.",
                                      .columns = design_bytes_columns,
                                      .row_size = sizeof(dlab_component_bytes) },
    [DLAB_TESTBED_REPLICAS] = { .name = "replicas",
                                .doc = "Each machine's part in replication over time. A column is NaN if the "
                                       "design has no such thing.",
                                .columns = replica_columns,
                                .row_size = sizeof(dlab_testbed_replica),
                                .series = true,
                                .keys = 1 },
    [DLAB_TESTBED_SHARDS] = { .name = "shards",
                              .doc = "Where each shard is, and what the clients saw of it.",
                              .columns = shard_columns,
                              .row_size = sizeof(dlab_testbed_shard),
                              .keys = 1 },
    DLAB_POLICY_COUNTERS, /* for what nodes record */
    { .name = NULL },
};
