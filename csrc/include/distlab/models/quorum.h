/* The models of the family "quorum" as C structs, see <distlab/models.h>. Generated: do not edit. */
#ifndef DISTLAB_MODELS_QUORUM_H
#define DISTLAB_MODELS_QUORUM_H
#include <distlab/sweep.h>

/* clang-format off */

/* quorum.probabilistic_staleness: How stale are reads from some of the replicas? */
enum {
    DLAB_QUORUM_PROBABILISTIC_STALENESS_LATENCIES_GIVEN = 0,
    DLAB_QUORUM_PROBABILISTIC_STALENESS_LATENCIES_LINKEDIN_SSD = 1,
    DLAB_QUORUM_PROBABILISTIC_STALENESS_LATENCIES_LINKEDIN_DISK = 2,
    DLAB_QUORUM_PROBABILISTIC_STALENESS_LATENCIES_YAMMER = 3,
};
enum {
    DLAB_QUORUM_PROBABILISTIC_STALENESS_BUG_NONE = 0,
    DLAB_QUORUM_PROBABILISTIC_STALENESS_BUG_REPLICAS_DRAWN_WITH_REPLACEMENT = 1,
};
typedef struct dlab_quorum_probabilistic_staleness_params {
    /* [1 .. 100] Number of replicas of each key. */
    int64_t n;
    /* [1 .. 100] Number of replicas whose replies a read waits for. */
    int64_t r;
    /* [1 .. 100] Number of replicas that must store a write before it is acknowledged. */
    int64_t w;
    /* Reads ask all n replicas and use the first r replies, as in Riak; otherwise they ask only r
     * replicas, as in Cassandra. */
    bool read_from_all;
    /* [s, 0 .. 1e+06] Time from the acknowledgement of a write to the start of the read. */
    double t;
    /* [1 .. 1000] Number of latest versions that within_k accepts. */
    int64_t k;
    /* Delays of the replicas: those given below, or fits to production data of LinkedIn (solid-state or
     * hard disks) and Yammer, published in 2012. */
    int32_t latencies;
    /* [s, 0 .. 1e+06] Time until a write has reached a replica and can be read there. */
    dlab_distribution write_delay;
    /* [s, 0 .. 1e+06] Time from then on until the replica's confirmation is back. */
    dlab_distribution ack_delay;
    /* [s, 0 .. 1e+06] Time until a read has reached a replica and sees its value. */
    dlab_distribution read_delay;
    /* [s, 0 .. 1e+06] Time from then on until the replica's reply is back. */
    dlab_distribution response_delay;
    /* [s, 0 .. 1e+06] Time that one replica takes to confirm a write, if only the whole is measured.
     * Replaces write_delay and ack_delay. */
    dlab_distribution write_round_trip;
    /* [s, 0 .. 1e+06] Time that one replica takes to answer a read, if only the whole is measured.
     * Replaces read_delay and response_delay. */
    dlab_distribution read_round_trip;
    /* [0 .. 1] Share of a measured round trip after which the replica has the write, or sees the value
     * that it returns. */
    double outbound_share;
    /* [s, 0 .. 1e+06] Additional one-way delay between regions. Each replica is then in a region of its
     * own, and each write and each read comes from a random region. */
    double region_delay;
    /* [1 .. 1e+10] Number of simulated writes, each followed by one read. */
    int64_t trials;
    /* [s, 1e-06 .. 1e+09] Length of one interval of the series. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_quorum_probabilistic_staleness_params;
_Static_assert(sizeof(dlab_quorum_probabilistic_staleness_params) == 432, "dlab_quorum_probabilistic_staleness_params");
typedef struct dlab_quorum_probabilistic_staleness_metrics {
    /* [0 .. 1] Probability that a read that starts t after the acknowledgement returns the write. */
    dlab_ratio consistent;
    /* [0 .. 1] Share of these reads that return an older version. */
    dlab_ratio stale_fraction;
    /* [0 .. 1] Probability that a read returns one of the k latest versions if each write stays on w
     * random replicas: the worst case, in which writes spread no further. */
    dlab_ratio within_k;
    /* [s, 0 .. inf] Time after the acknowledgement from which on a read returns the write. Its 99.9 %
     * quantile is the t for which 99.9 % of reads are consistent. */
    dlab_histogram visible_after;
    /* [s, 0 .. inf] Time until a read has r replies. */
    dlab_histogram read_latency;
    /* [s, 0 .. inf] Time until a write is acknowledged. */
    dlab_histogram write_latency;
} dlab_quorum_probabilistic_staleness_metrics;
_Static_assert(sizeof(dlab_quorum_probabilistic_staleness_metrics) == 288, "dlab_quorum_probabilistic_staleness_metrics");
typedef struct dlab_quorum_probabilistic_staleness_settings_row {
    /* [1 .. 16] Replies of a read. */
    int64_t r;
    /* [1 .. 16] Confirmations of a write. */
    int64_t w;
    /* [0 .. 1] Probability that a read that starts t after the acknowledgement returns the write. */
    double consistent;
    /* [s, 0 .. inf] 99 % quantile of the time after which a read returns the write. */
    double visible_after_p99;
    /* [s, 0 .. inf] 99.9 % quantile of the time after which a read returns the write. */
    double visible_after_p999;
    /* [s, 0 .. inf] 50 % quantile of the latency of reads. */
    double read_latency_p50;
    /* [s, 0 .. inf] 99 % quantile of the latency of reads. */
    double read_latency_p99;
    /* [s, 0 .. inf] 99.9 % quantile of the latency of reads. */
    double read_latency_p999;
    /* [s, 0 .. inf] 50 % quantile of the latency of writes. */
    double write_latency_p50;
    /* [s, 0 .. inf] 99 % quantile of the latency of writes. */
    double write_latency_p99;
    /* [s, 0 .. inf] 99.9 % quantile of the latency of writes. */
    double write_latency_p999;
} dlab_quorum_probabilistic_staleness_settings_row;
_Static_assert(sizeof(dlab_quorum_probabilistic_staleness_settings_row) == 88, "dlab_quorum_probabilistic_staleness_settings_row");
typedef struct dlab_quorum_probabilistic_staleness_series_row {
    /* [s, 0 .. inf] Time from the acknowledgement of a write to the start of a read. */
    double time;
    /* [0 .. 1] Probability that such a read returns the write. */
    dlab_ratio consistent;
    /* [0 .. 1] Probability that it returns an older version. */
    dlab_ratio stale_fraction;
} dlab_quorum_probabilistic_staleness_series_row;
_Static_assert(sizeof(dlab_quorum_probabilistic_staleness_series_row) == 40, "dlab_quorum_probabilistic_staleness_series_row");
typedef struct dlab_quorum_probabilistic_staleness_events_row {
    /* [0 .. inf] Number of the trial, from 0. */
    int64_t trial;
    /* [s, 0 .. inf] Time until the write is acknowledged. */
    double write_latency;
    /* [s, 0 .. inf] Time until the read has r replies. */
    double read_latency;
    /* [s, 0 .. inf] Shortest time after the acknowledgement at which the read can start and return the
     * write. */
    double visible_after;
    /* Whether the read returns the write if it starts t after the acknowledgement. */
    bool consistent;
} dlab_quorum_probabilistic_staleness_events_row;
_Static_assert(sizeof(dlab_quorum_probabilistic_staleness_events_row) == 40, "dlab_quorum_probabilistic_staleness_events_row");
extern const dlab_model dlab_quorum_probabilistic_staleness;

/* quorum.system: Quorum systems: availability, load and latency */
enum {
    DLAB_QUORUM_SYSTEM_SYSTEM_MAJORITY = 0, DLAB_QUORUM_SYSTEM_SYSTEM_GRID = 1,
    DLAB_QUORUM_SYSTEM_SYSTEM_TREE = 2, DLAB_QUORUM_SYSTEM_SYSTEM_HIERARCHICAL = 3,
};
enum {
    DLAB_QUORUM_SYSTEM_BUG_NONE = 0, DLAB_QUORUM_SYSTEM_BUG_EVEN_HALF_IS_MAJORITY = 1,
    DLAB_QUORUM_SYSTEM_BUG_WEIGHTS_IGNORED = 2,
};
typedef struct dlab_quorum_system_params {
    /* majority: most of the votes; grid: write a column and one node of each other column, read one of
     * each; tree: a path, with detours around failed nodes; hierarchical: a majority in a majority of the
     * zones. */
    int32_t system;
    /* [1 .. 10000] Number of nodes. A grid and witnesses allow at most 20. With `quorums`, only the nodes
     * that it names take part. */
    int64_t nodes;
    /* [1 .. 2e+06, 0: off] Votes that a read needs. None: more than half. */
    int64_t read_quorum;
    /* [1 .. 2e+06, 0: off] Votes that a write needs. None: more than half. */
    int64_t write_quorum;
    /* [0 .. 1000] Votes of the first node, where the others have 1. */
    int64_t first_votes;
    /* [0 .. 19] Number of witnesses: nodes that vote and store version numbers, but no data. Each quorum
     * also needs a full replica. In a system of a, b and c, one witness is c. */
    int64_t witnesses;
    /* [1 .. 20, 0: off] Nodes in a column of the grid. The last column may have fewer. None: the grid is
     * as square as possible. */
    int64_t rows;
    /* Quorums of your own, such as `dl.quorums("a*b + c*d")`, instead of `system`. */
    dlab_ref quorums;
    /* What differs between nodes: votes, zone, availability, capacity, reply time. */
    dlab_ref members;
    /* [0 .. 1] Probability that a node is up while its zone is. */
    double node_availability;
    /* [0 .. 10000] Number of nodes that are known to be down: 2 means a and b. */
    int64_t nodes_down;
    /* [1 .. 10000] Number of zones (racks, data centres), of equal size as far as possible. If zones can
     * fail and the nodes of `quorums` have different roles, give each its zone in `members`. */
    int64_t zones;
    /* [0 .. 1] Probability that a zone is up. If it is down, so are all of its nodes. */
    double zone_availability;
    /* [0 .. 1] Share of reads among the operations. */
    double read_fraction;
    /* [1/s, 0.001 .. 1e+09] Reads per second that a node can serve if it does nothing else. */
    double read_capacity;
    /* [1/s, 0.001 .. 1e+09] Writes per second that a node can serve if it does nothing else. */
    double write_capacity;
    /* [s, 0 .. 1e+06] Time until the reply of a node arrives. All nodes are asked at once. */
    dlab_distribution reply_time;
    /* [0 .. 1e+09] Price of a node, in any currency. */
    double node_price;
    /* [0 .. 1e+09] Price of a witness. */
    double witness_price;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [0 .. 1] Probability that a node is Byzantine. It may vote for both sides, which threatens safety,
     * or stay silent, so availability and latency count it as down. */
    double lie_probability;
} dlab_quorum_system_params;
_Static_assert(sizeof(dlab_quorum_system_params) == 224, "dlab_quorum_system_params");
typedef struct dlab_quorum_system_metrics {
    /* [0 .. 1] Probability that the system is live: both reads and writes are possible. With witnesses: if
     * the replicas that are up hold the last write. */
    double availability;
    /* [0 .. 1] Probability that reads are possible. With witnesses: if the replicas that are up hold the
     * last write. */
    double read_availability;
    /* [0 .. 1] Probability that writes are possible. */
    double write_availability;
    /* [s, 0 .. inf] Mean time per year in which reads or writes are impossible. */
    double downtime_per_year;
    /* [0 .. 1] Probability that a read finds the last write, whichever write quorum holds it. */
    double read_availability_min;
    /* Every read quorum has a node in common with every write quorum, so that a read notices the last
     * write. */
    bool reads_meet_writes;
    /* Every read quorum has a full replica in common with every write quorum. If not, a read that meets
     * the last write only at a witness has to wait for a current copy. */
    bool reads_find_last_write;
    /* Every two write quorums have a node in common, so that two sides of a cut cannot both write. */
    bool writes_meet_writes;
    /* [-1 .. 10000] Number of further nodes that can fail, whichever they are, while reads and writes go
     * on. -1: they are impossible already. */
    int64_t resilience;
    /* [-1 .. 10000] Number of zones that can fail, whichever they are, while reads and writes go on. -1:
     * they are impossible already. */
    int64_t zone_resilience;
    /* [0 .. 10000] Nodes in the smallest read quorum. */
    int64_t read_quorum_size;
    /* [0 .. 10000] Nodes in the smallest write quorum. */
    int64_t write_quorum_size;
    /* [0 .. 1] Share of the operations that the busiest node takes part in, with the best mix of quorums.
     * Above 20 nodes, it needs equal votes. */
    double load;
    /* [1/s, 0 .. inf] Operations per second until a node is busy all of the time, with the best mix of
     * quorums. 0 if nodes_down leaves no quorum. */
    double capacity;
    /* [s, 0 .. inf] Median time until a read quorum has replied. Operations without a quorum do not count. */
    double read_latency_p50;
    /* [s, 0 .. inf] 99th percentile of the time until a read quorum has replied. */
    double read_latency_p99;
    /* [s, 0 .. inf] Median time until a write quorum has replied. */
    double write_latency_p50;
    /* [s, 0 .. inf] 99th percentile of the time until a write quorum has replied. */
    double write_latency_p99;
    /* [0 .. inf] Price of all nodes. With `quorums`, those that are in none of them cost nothing. */
    double cost;
    /* [0 .. 10000] Smallest number of nodes that a read quorum and a write quorum have in common. */
    int64_t overlap;
    /* [-1 .. 10000] Number of nodes that can lie, whichever they are, while the system stays safe and
     * live. -1: it is not both even without liars. */
    int64_t liars_tolerated;
    /* [-1 .. 2e+06] Votes that liars may hold: fewer than any two quorums share, and no more than a quorum
     * can spare. Except in a majority without witnesses, each node counts as one vote. */
    int64_t lying_votes_tolerated;
    /* [0 .. 1] Probability that every read quorum shares a node that does not lie with every write quorum.
     * With unequal votes above 20 nodes, it is a lower bound. */
    double safe_probability;
    /* [0 .. 1] 1 - safe_probability, with all its digits even if it is tiny. */
    double unsafe_probability;
} dlab_quorum_system_metrics;
_Static_assert(sizeof(dlab_quorum_system_metrics) == 176, "dlab_quorum_system_metrics");
typedef struct dlab_quorum_system_quorums_row {
    /* read or write. */
    int32_t operation;
    /* Nodes of the quorum, none of which can be left out. */
    uint32_t members;
    /* [0 .. 1] Share of these operations that use it, in the mix with the highest capacity. */
    double share;
} dlab_quorum_system_quorums_row;
_Static_assert(sizeof(dlab_quorum_system_quorums_row) == 16, "dlab_quorum_system_quorums_row");
typedef struct dlab_quorum_system_quorums_cell {
    /* Nodes of this quorum, such as a|b. */
    uint32_t members;
    /* Operations for which these nodes are enough. */
    int32_t operation;
} dlab_quorum_system_quorums_cell;
_Static_assert(sizeof(dlab_quorum_system_quorums_cell) == 8, "dlab_quorum_system_quorums_cell");
typedef struct dlab_quorum_system_members_cell {
    /* [0 .. 1000, -1: off] Votes of the node, 1 by default. */
    int64_t votes;
    /* [0 .. 9999, -1: off] Number of its zone; by default zones are of equal size. */
    int64_t zone;
    /* [0 .. 1] Probability that the node is up while its zone is. */
    double node_availability;
    /* [1/s, 0.001 .. 1e+09] Reads per second it can serve. */
    double read_capacity;
    /* [1/s, 0.001 .. 1e+09] Writes per second it can serve. */
    double write_capacity;
    /* [0 .. 1e+09] Price of the node. */
    double node_price;
    /* [s, 0 .. 1e+06] Time until its reply arrives. */
    dlab_distribution reply_time;
    /* [0 .. 1] Probability that the node lies. */
    double lie_probability;
} dlab_quorum_system_members_cell;
_Static_assert(sizeof(dlab_quorum_system_members_cell) == 112, "dlab_quorum_system_members_cell");
extern const dlab_model dlab_quorum_system;

#endif
