/* Shared by the source files of this folder. */
#ifndef DISTLAB_QUORUM_SYSTEM_INTERNAL_H
#define DISTLAB_QUORUM_SYSTEM_INTERNAL_H
#include "models/quorum/system/system.h"

extern const dlab_table dlab_members_table, dlab_quorums_table;

typedef struct dlab_quorum_metrics {
    double availability, read_availability, write_availability, downtime_per_year;
    double read_availability_min;
    bool reads_meet_writes, reads_find_last_write, writes_meet_writes;
    int64_t resilience, zone_resilience, read_quorum_size, write_quorum_size;
    double load, capacity, read_latency_p50, read_latency_p99, write_latency_p50, write_latency_p99, cost;
    int64_t overlap, liars_tolerated, lying_votes_tolerated;
    double safe_probability, unsafe_probability;
} dlab_quorum_metrics;

/* The nodes that the table `quorums` names, as bits; 0 without that table. */
uint32_t dlab_quorum_named_nodes(const dlab_quorum_params *settings, const dlab_pool *pool);

/* The votes and the zone of a node, from the table `members`, or from the parameters if `rows` is NULL. */
int64_t dlab_member_votes(const dlab_quorum_params *settings, const dlab_member_row *rows, int32_t node);
int64_t dlab_member_zone(const dlab_quorum_params *settings, const dlab_member_row *rows, int32_t node);

/* Build the formula of the read or write quorums of `system`. */
int dlab_quorum_formula(const dlab_quorum *quorum, int operation, dlab_formula *formula, dlab_ctx *ctx);

/* Measure a large system, except for the liars that it tolerates. */
int dlab_quorum_measure_large(const dlab_quorum *quorum, dlab_quorum_metrics *measured, dlab_ctx *ctx);

#endif
