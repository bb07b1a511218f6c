/* The metrics and tables of the design itself, which the test bed passes on under the name `model`. */
#ifndef DISTLAB_TESTBED_DESIGN_RESULTS_H
#define DISTLAB_TESTBED_DESIGN_RESULTS_H
#include "models/lab/testbed/design.h"

/* Does anybody want a metric or a table of the design in this run? */
static inline bool dlab_testbed_shows_design(const dlab_ctx *ctx)
{
    return dlab_wants(ctx, DLAB_TESTBED_COMPONENTS) || dlab_wants(ctx, DLAB_TESTBED_COMPONENT_ROWS);
}

/* The design's tables that the parameter component_tables names, with a bit for each. */
int dlab_testbed_design_tables(const dlab_testbed_design *design, const dlab_pool *pool, uint32_t *tables,
                               dlab_error *err);

/* Fill the tables `components` and `component_rows`, as far as they are wanted. Each shard has a result. */
int dlab_testbed_emit_design_results(const dlab_testbed_design *design, const dlab_setup_result *results,
                                     dlab_ctx *ctx);

#endif
