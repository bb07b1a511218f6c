/* The parameters of lab.testbed. */
#include <distlab/client_watch.h>
#include <distlab/clients.h>
#include <distlab/disk.h>
#include <distlab/faults.h>
#include <distlab/vocabulary.h>

#include "engine/sim/store_fields.h"
#include "models/lab/testbed/testbed.h"

static const dlab_field delay_fields[] = {
    DLAB_FIELD(dlab_network, delay, .is_assumption = true, DLAB_TIME,
               .text = "lognormal(mean=0.5ms, scv=0.1)", .low = 1e-4, .high = 0.1, .group = "Network",
               .label = "Network delay",
               .doc = "One-way delay of a message, also to and from clients, where links has no row for it."),
    DLAB_FIELD(dlab_network, ordering, .is_assumption = true, .choices = DLAB_NAMES(DLAB_ORDERINGS),
               .dflt = DLAB_ORDERING_FIFO, .label = "Message ordering",
               .doc = "fifo: never delivered before one sent earlier on the same link, as over TCP."),
    DLAB_END,
};

#define WORK DLAB_TIME, .optional = true, .low = 1e-5, .high = 1e-3
#define PARAM(name, ...) DLAB_FIELD(dlab_testbed_params, name, __VA_ARGS__)
const dlab_field dlab_testbed_param_fields[] = {
    PARAM(model, .text = "consensus.raft", .group = "Design", .label = "Design",
          .doc = "Store under test, with its own parameters. `model.NAME` sets one of them."),
    PARAM(nodes, .dflt = DLAB_STORE_NODES, .min = 1, .max = DLAB_TESTBED_NODES_MAX, .low = 3, .high = 9,
          .group = "Machines", .label = "Machines",
          .doc = "Number of machines. Each has all roles. Without shards, machine 0 leads first."),
    PARAM(processing, DLAB_TIME, .optional = true, .text = DLAB_STORE_PROCESSING, .low = 1e-6, .high = 1e-3,
          .label = "Processing time",
          .doc = "Time a machine takes to process a message, a timer or a completed write to disk. None: no "
                 "time."),
    PARAM(node_bandwidth, .unit = "byte/s", DLAB_OFF(INFINITY), .dflt = 1.25e8, .min = 1, .max = 1e12,
          .low = 1e6, .high = 1e10, .log_scale = true, .label = "Bandwidth of a machine",
          .doc = "Bandwidth of a machine's network card in each direction, which all its links share. None: "
                 "no limit."),
    PARAM(fsync, .is_assumption = true, .unit = "s", .display = "ms", .optional = true,
          .text = DLAB_STORE_FSYNC, .min = 0, .max = 1e3, .low = 1e-5, .high = 0.02, .log_scale = true,
          .label = "Time per fsync",
          .doc = "Time an fsync takes. One runs at a time, and commits a group of writes. None: no time."),
    PARAM(fsync_bytes, .unit = "byte", DLAB_OFF(INFINITY), .dflt = 1 << 20, .min = 1, .max = 1e12,
          .low = 4096, .high = 1e7, .log_scale = true, .when = "fsync", .label = "Bytes per fsync",
          .doc = "Most bytes that one fsync writes, so a disk's bandwidth is fsync_bytes / fsync. None: no "
                 "limit."),
    PARAM(arrival_rate, .is_assumption = true, .unit = "1/s", .dflt = 1000, .min = 1e-3, .max = 1e7,
          .low = 100, .high = 1e4, .log_scale = true, .when = "not clients", .group = "Load",
          .doc = "Requests per second from all sites. They arrive at random, whether or not earlier ones "
                 "were answered."),
    PARAM(clients, DLAB_OFF(0), .min = 1, .max = DLAB_CLIENTS_MAX, .low = 1, .high = 100, .log_scale = true,
          .doc = "Number of clients in a closed loop. Each sends its next request as soon as it has a reply, "
                 "or 10 ms after a failure. None: requests come at arrival_rate."),
    PARAM(read_fraction, .is_assumption = true, DLAB_SHARE, .dflt = DLAB_STORE_READ_FRACTION,
          .label = "Share of reads", .doc = "Share of requests that are reads."),
    PARAM(keys, .dflt = 1000, .min = 1, .max = DLAB_KEYS_MAX, .low = 1, .high = 1e4, .log_scale = true,
          .doc = "Number of keys."),
    PARAM(zipf, DLAB_ZIPF, .when = "keys > 1", .label = "Zipf exponent",
          .doc = "Skew of the keys: the k-th most popular gets a share proportional to k^-zipf."),
    PARAM(value_size, .unit = "byte", .dflt = 100, .min = 1, .max = 1e7, .low = 10, .high = 1e5,
          .log_scale = true, .doc = "Size of a value, in messages and on disks."),
    PARAM(timeout, DLAB_TIMER, .dflt = DLAB_STORE_TIMEOUT, .low = 0.1, .high = 5,
          .doc = "Time from its arrival after which a request fails. It sets no timer of the protocol."),
    PARAM(connections, DLAB_OFF(0), .min = 1, .max = DLAB_CLIENTS_MAX, .low = 10, .high = 5000,
          .log_scale = true,
          .doc = "Most requests under way at once; further ones wait. None: enough for all that arrive "
                 "within the timeout, up to 10,000."),
    DLAB_GROUP(dlab_testbed_params, network, delay_fields),
    DLAB_GROUP(dlab_testbed_params, network, dlab_network_trouble_fields),
    PARAM(faults, DLAB_FAULTS_FIELD),
    PARAM(duration, .unit = "s", .dflt = 10, .min = 1e-3, .max = 1e6, .low = 3, .high = 60, .group = "Run",
          .label = "Run length",
          .doc = "Simulated time in which requests arrive. The last ones still get their whole timeout."),
    PARAM(warmup, DLAB_SIMULATED, .dflt = 1, .low = 0, .high = 2, .label = "Warm-up time",
          .doc = "Simulated time before measurements start."),
    PARAM(interval, .unit = "s", DLAB_OFF(0), .min = 1e-6, .max = 1e6, .low = 0.05, .high = 5,
          .log_scale = true, .when = "keep = series|replicas", .label = "Series interval",
          .doc = "Length of one interval of the series. None: a hundredth of duration."),
    PARAM(check_history, .dflt = 1, .label = "History check",
          .doc = "Check whether the history that clients saw is linearizable."),
    PARAM(bug, .choices = DLAB_NAMES(DLAB_TESTBED_BUGS), .when = "not clients", .group = "Planted bug",
          .label = "Planted bug",
          .doc =
              "A textbook mistake that the test bed makes on purpose. Those of a store are in `model.bug`."),
    PARAM(fsync_spread, DLAB_FSYNC_SPREAD, .dflt = 0.01, .when = "fsync", .group = "Machines"),
    PARAM(component_tables, .optional = true, .when = "keep = component_rows", .group = "Run",
          .doc =
              "Output tables of the design that go into component_rows, such as model.trace|model.servers. "
              "In Python, `keep` sets it."),
    PARAM(read_path, .choices = DLAB_NAMES(DLAB_READ_PATHS), DLAB_OFF(DLAB_READ_PATH_UNSTATED),
          .group = "Design", .label = "Read path",
          .doc =
              "How every design answers a read; one that cannot is refused. The leader answers through its "
              "log, after a round of heartbeats (confirmed leader), under a lease, or unchecked (leader). "
              "Any replica answers unchecked (one replica), or after asking the leader (confirmed replica). "
              "quorum: several replicas answer. None: each design reads in its own way."),
    PARAM(shards, DLAB_OFF(0), .min = 1, .max = DLAB_TESTBED_SHARDS_MAX, .low = 1, .high = 24,
          .group = "Shards", .label = "Shards",
          .doc =
              "Number of groups that run the design on shared machines. Key k belongs to shard k mod shards. "
              "None: one group on all machines."),
    PARAM(group_size, DLAB_OFF(0), .min = 1, .max = DLAB_TESTBED_NODES_MAX, .low = 1, .high = 3,
          .when = "shards", .label = "Machines of a group",
          .doc = "Number of machines that store each shard. None: three, or all if there are fewer."),
    PARAM(leaders, .choices = DLAB_NAMES(DLAB_LEADER_PLACEMENTS), .when = "shards > 1",
          .label = "Places of the leaders",
          .doc = "Where the groups' leaders begin. spread: evenly over the machines; packed: on the machine "
                 "with the lowest number in each group. They do not return after a failover."),
    PARAM(fsync_sharing, .choices = DLAB_NAMES(DLAB_FSYNC_SHARINGS), .when = "shards and fsync",
          .label = "Sharing of a disk",
          .doc =
              "How the replicas on a machine use its disk. one log: an fsync commits the writes of all. "
              "Otherwise each syncs its own file, and the disk does these fsyncs in turn or side by side."),
    PARAM(read_work, WORK, .group = "Work", .label = "Work per read",
          .doc = "Time a worker needs for a read, on each server that executes it. None: as `service`."),
    PARAM(write_work, WORK, .label = "Work per write",
          .doc = "Time a worker needs for a write, on each replica that applies it. None: as `service`."),
    PARAM(service, WORK, .when = "not read_work or not write_work", .label = "Work per operation",
          .doc = "Time a worker needs for a read or a write, unless read_work or write_work is set. None: no "
                 "time."),
    PARAM(workers, .dflt = 1, .min = 1, .max = 1024, .low = 1, .high = 16,
          .when = "read_work or write_work or service", .label = "Workers of a machine",
          .doc = "Number of operations that a machine works on at once. All its groups share one queue."),
    PARAM(store, .optional = true, .group = "Design", .label = "Store under the nodes",
          .doc = "Design that runs on the same machines as the nodes in `model`, and answers their calls of "
                 "lin-kv. It has the "
                 "shards, the work and the read path. None: lin-kv is an ideal service."),
    DLAB_END,
};
