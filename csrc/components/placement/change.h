/* Two placements of the same keys, before and after a change: their metrics and output tables. */
#ifndef DISTLAB_PLACEMENT_CHANGE_H
#define DISTLAB_PLACEMENT_CHANGE_H
#include "components/placement/census.h"
#include "components/placement/cluster.h"

typedef struct dlab_change_metrics {
    double load_max_after, stored_max, stored_max_after, moved_min;
    dlab_ratio copies_moved, zone_colocated;
    double copysets;
} dlab_change_metrics;

/* Index 0 is before the change, 1 after it. Hosts and rosters are set only if the nodes have names. */
typedef struct dlab_change {
    dlab_placement_params params[2];
    dlab_hosts hosts[2];
    dlab_roster rosters[2];
    dlab_placement sides[2];
    dlab_census census;
} dlab_change;

extern const dlab_field dlab_change_metric_fields[];
extern const dlab_table dlab_change_outputs[];

/* Open both placements, for lookups of at most `block` keys at a time. */
int dlab_change_open(dlab_change *c, int block, dlab_ctx *ctx);

/* Whether the output table `lookups` has rows for this key. */
bool dlab_change_lists(int64_t key, const dlab_ctx *ctx);

/* Emit rows of `lookups` for the keys that both placements have just looked up. `first` is the number of the
 * first key. */
int dlab_change_list(dlab_change *c, int64_t first, const uint64_t *hashes, int count, dlab_ctx *ctx);

/* Turn the loads into multiples of fair shares, and fill in metrics and tables. */
int dlab_change_close(dlab_change *c, dlab_change_metrics *m, dlab_ctx *ctx);

/* Expected share of the keys that move between two rosters; NaN where no closed form holds. */
double dlab_change_expect_moved(const dlab_change *c);

#endif
