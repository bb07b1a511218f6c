/* See design_results.h. */
#include "models/lab/testbed/design_results.h"

#include <stdio.h>
#include <string.h>

#include "engine/containers/text.h"
#include "engine/frame/component_results.h"

int dlab_testbed_design_tables(const dlab_testbed_design *design, const dlab_pool *pool, uint32_t *tables,
                               dlab_error *err)
{
    static const char prefix[] = "model.";
    const char *at = dlab_phrase_text(pool, design->params->component_tables);
    *tables = 0;
    for (at += strspn(at, "| "); *at != '\0'; at += strspn(at, "| ")) {
        char name[2 * DLAB_NAME_MAX];
        const size_t length = strcspn(at, "| ");
        (void)snprintf(name, sizeof name, "%.*s", (int)length, at);
        if (strncmp(name, prefix, strlen(prefix)) != 0)
            return dlab_fail(
                err, DLAB_ENAME,
                "component_tables: expected a table of the design, such as model.trace, got '%s'", name);
        const int table = dlab_model_output(dlab_setup_model(design->fitted), name + strlen(prefix), err);
        if (table < 0) return err->code;
        *tables |= 1u << table;
        at += length;
    }
    return DLAB_OK;
}

/* What the test bed measures itself, it measures alike for all designs. A store's own version of such a
 * metric sees connections instead of clients, and misses the requests that wait for one. */
static bool is_meaningful(const dlab_setup *store, const dlab_field *metric)
{
    for (const dlab_field *own = dlab_testbed_metric_fields; own->name != NULL; own++)
        if (strcmp(own->name, metric->name) == 0) return false;
    return !dlab_has_word(dlab_model_adapter(dlab_setup_model(store))->unmeasured, metric->name);
}

int dlab_testbed_emit_design_results(const dlab_testbed_design *design, const dlab_setup_result *results,
                                     dlab_ctx *ctx)
{
    const uint32_t shards = dlab_testbed_shard_count(design->params);
    dlab_component_run run = {
        .setup = design->fitted, .result = results, .further_results = shards - 1, .passes_on = is_meaningful
    };
    if (ctx->err.code != DLAB_OK || dlab_component_emit_metrics(ctx, DLAB_TESTBED_COMPONENTS, &run))
        return ctx->err.code;
    for (; run.service < shards; run.service++, run.result++)
        if (dlab_component_emit_tables(ctx, DLAB_TESTBED_COMPONENT_ROWS, &run)) break;
    return ctx->err.code;
}
