/* The parameters, metrics and tables of lab.testbed. model.c says what it does. */
#ifndef DISTLAB_TESTBED_TESTBED_H
#define DISTLAB_TESTBED_TESTBED_H
#include <distlab/component.h>
#include <distlab/network.h>

#include "engine/sim/tenants.h"

enum { DLAB_TESTBED_NODES_MAX = DLAB_FLEET_MACHINES_MAX, DLAB_TESTBED_SHARDS_MAX = 1000 };
enum { DLAB_TESTBED_NO_LEADER = DLAB_TESTBED_NODES_MAX };

#define DLAB_LEADER_PLACEMENTS(X)    \
    X(DLAB_LEADERS_SPREAD, "spread") \
    X(DLAB_LEADERS_PACKED, "packed")
enum { DLAB_LEADER_PLACEMENTS(DLAB_CODE) };

#define DLAB_TESTBED_BUGS(X)                                                                               \
    X(NONE, "none", "The test bed as it should be.", NULL, NULL)                                           \
    X(COORDINATED_OMISSION, "coordinated_omission",                                                        \
      "The load generator skips the requests that fall due while it waits for a reply.", "theory.offered", \
      "arrival_rate=300 duration=2 reps=20")

typedef struct dlab_testbed_params {
    dlab_model_ref model;
    int64_t nodes;
    dlab_distribution processing;
    double node_bandwidth;
    dlab_distribution fsync;
    double fsync_bytes;
    double arrival_rate;
    int64_t clients; /* 0: the loop is open */
    double read_fraction;
    int64_t keys;
    double zipf, value_size, timeout;
    int64_t connections; /* 0: ample */
    dlab_network network;
    dlab_ref faults;
    double duration, warmup;
    double interval; /* 0: a hundredth of the duration */
    bool check_history;
    int32_t bug;
    double fsync_spread;
    dlab_phrase component_tables;
    int32_t read_path;  /* DLAB_READ_PATH_*; 0: the design's own */
    int64_t shards;     /* 0: one group on all machines */
    int64_t group_size; /* 0: three, if there are so many machines */
    int32_t leaders, fsync_sharing;
    dlab_distribution read_work, write_work, service;
    int64_t workers;
    dlab_model_ref store;
} dlab_testbed_params;

static inline dlab_work_costs dlab_testbed_work(const dlab_testbed_params *params)
{
    return (dlab_work_costs){ .read = params->read_work.kind >= 0 ? &params->read_work : &params->service,
                              .write = params->write_work.kind >= 0 ? &params->write_work : &params->service,
                              .workers = (uint32_t)params->workers };
}

static inline bool dlab_testbed_has_work(const dlab_testbed_params *params)
{
    return params->read_work.kind >= 0 || params->write_work.kind >= 0 || params->service.kind >= 0;
}

typedef struct dlab_testbed_metrics {
    double throughput;
    dlab_ratio success_ratio;
    dlab_histogram latency;
    double lost;
    dlab_ratio stale_fraction, is_linearizable;
    int32_t verdict_code; /* DLAB_VERDICT_* */
    int32_t bottleneck;   /* DLAB_RESOURCE_* plus 1; 0: none */
    int32_t bottleneck_node;
    double utilisation, offered;
    dlab_histogram read_latency, write_latency;
    double unavailability;
    int64_t messages;
    double bytes;
    int64_t violations;
    dlab_traits traits;
} dlab_testbed_metrics;

enum {
    DLAB_TESTBED_SERIES,
    DLAB_TESTBED_SITES,
    DLAB_TESTBED_MACHINES,
    DLAB_TESTBED_HISTORY,
    DLAB_TESTBED_COMPONENTS,
    DLAB_TESTBED_COMPONENT_ROWS,
    DLAB_TESTBED_REPLICAS,
    DLAB_TESTBED_SHARDS
};

/* What one machine, or all together, did for replication. NaN: the design has no such thing. */
typedef struct dlab_testbed_replication {
    double election_attempts, leader_changes;
    double lag;
    dlab_ratio entries_per_fsync;
    double client_resends, server_resends;
    double snapshots_sent;
} dlab_testbed_replication;

typedef struct dlab_testbed_interval {
    double time;
    dlab_ratio offered, throughput, success_ratio;
    dlab_histogram latency;
    dlab_ratio utilisation;
    dlab_testbed_replication replication;
} dlab_testbed_interval;

typedef struct dlab_testbed_replica {
    double time;
    int64_t node;
    double leads;
    dlab_testbed_replication replication;
} dlab_testbed_replica;

typedef struct dlab_testbed_site {
    int64_t site;
    dlab_name name;
    dlab_ratio offered, throughput, success_ratio;
    dlab_histogram latency, read_latency, write_latency;
    double unavailability;
    double lost;
    dlab_ratio stale_fraction;
} dlab_testbed_site;

typedef struct dlab_testbed_machine {
    int64_t node;
    double processor, network_card, disk, replay;
    double disk_bandwidth;
    double workers, replicas, leads;
} dlab_testbed_machine;

typedef struct dlab_testbed_shard {
    int64_t shard;
    dlab_name machines;
    int32_t leader; /* a machine, or DLAB_TESTBED_NO_LEADER */
    dlab_ratio offered, throughput, success_ratio;
    dlab_histogram latency;
    double unavailability;
    double lost;
} dlab_testbed_shard;

extern const dlab_field dlab_testbed_param_fields[], dlab_testbed_metric_fields[];
extern const dlab_table dlab_testbed_tables[];
extern const char *const dlab_testbed_bottlenecks[];

#endif
