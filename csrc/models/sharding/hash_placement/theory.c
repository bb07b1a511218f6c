/* The closed forms of the placement that apply to these parameters. See model.c. */
#include <math.h>
#include <string.h>

#include <distlab/real.h>

#include "models/sharding/hash_placement/internal.h"

int dlab_sharding_hash_placement_theory(const params *p, double *values, dlab_ctx *ctx)
{
    const bool zones_fail = p->failure_domain == ZONES_FAIL;
    dlab_change c = { 0 };
    if (dlab_sharding_hash_placement_describe(p, &c, ctx)) return ctx->err.code;
    dlab_placement_params *q = &c.params[0];
    if (!p->zone_aware && !zones_fail) q->zones = 1;
    dlab_placement_theory exact =
        dlab_placement_expect(q, later_nodes(p), (double)p->keys, p->zipf, p->failures, zones_fail, ctx);
    if (!p->zone_aware && zones_fail) exact.keys_lost = exact.data_loss = NAN;
    if (p->slots != DLAB_PLACE_SLOTS_USUAL && q->algorithm == DLAB_PLACE_SLOTS) exact.load_scv = NAN;
    if (p->cluster.count > 0) {
        const double steps_known = q->algorithm == DLAB_PLACE_JUMP ? NAN : exact.lookup_steps;
        exact = (dlab_placement_theory){ NAN,         NAN, dlab_change_expect_moved(&c),
                                         steps_known, NAN, exact.keys_lost,
                                         NAN };
    }
    dlab_assume(ctx, p->cluster.count == 0, "load_max load_scv data_loss copysets",
                "equal nodes, not a cluster table");
    dlab_explain_nan(
        ctx, "load_max",
        "modulo, ring, jump or rendezvous without weights, zipf = 0, and 1000 keys for each node");
    dlab_explain_nan(ctx, "load_scv",
                     "no weights, and a placement that ignores the load and has the usual slots");
    dlab_explain_nan(ctx, "moved",
                     "ring, rendezvous, jump or modulo (without weights); with a cluster table, ring or "
                     "rendezvous whose nodes keep their weights");
    dlab_explain_nan(ctx, "lookup_steps",
                     "modulo, maglev, slots, rendezvous, or jump without a cluster table");
    dlab_assume(ctx, p->zone_aware || !zones_fail, "keys_lost data_loss",
                "zone_aware where whole zones fail");
    dlab_explain_nan(ctx, "data_loss",
                     "no weights, and jump or rendezvous over equal failure domains, or modulo with many "
                     "keys and as many failed nodes as replicas");
    dlab_explain_nan(ctx, "copysets",
                     "no zones or weights, and modulo, jump, rendezvous or a ring with vnodes = 1");
    const double known[] = { exact.load_max,  exact.load_scv,  exact.moved,   exact.lookup_steps, 0,
                             exact.data_loss, exact.keys_lost, exact.copysets };
    memcpy(values, known, sizeof known);
    return ctx->err.code;
}
