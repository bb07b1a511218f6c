/* The pure run time of the rows of a sweep: the model's own `run` in a loop, and nothing else. No row is
 * checked, all rows write into the same metrics, and the cells of histograms are neither read nor cleared. It
 * is a shared library, so that sweeps.py can hand it exactly the rows and keys of a sweep. Parameters must
 * not have tables. */
#include <string.h>

#include <distlab/sweep.h>

#include "bench.h"

/* Processor seconds for `count` rows; row i runs params[i / reps] with keys[i]. `last` receives the metrics
 * of the last row, which show that it did the same work. */
double bare_rows(const char *name, const char *params, const uint64_t *keys, size_t count, size_t reps,
                 char *last);

double bare_rows(const char *name, const char *params, const uint64_t *keys, size_t count, size_t reps,
                 char *last)
{
    static dlab_layout layout;
    static dlab_histogram empty[DLAB_FIELDS_MAX];
    static size_t offsets[DLAB_FIELDS_MAX];
    const dlab_pool pool = { .count = 0 };
    dlab_memory memory = { 0 };
    dlab_arena cells = { .memory = &memory };
    dlab_ctx ctx = { .arena = { .memory = &memory }, .pool = &pool, .steps_max = UINT64_MAX };
    const dlab_model *model = ctx.model = dlab_model_find(name, &ctx.err);
    must(model == NULL || dlab_layout_init(&layout, model->metrics, &ctx.err), ctx.err.text);
    int histograms = 0;
    for (int i = 0; i < layout.count; i++) {
        if (layout.fields[i].type != DLAB_HISTOGRAM) continue;
        must(dlab_histogram_open(&empty[histograms], &cells, &ctx.err), ctx.err.text);
        offsets[histograms++] = layout.fields[i].offset;
    }
    const double start = processor_s();
    for (size_t point = 0; point < count / reps; point++) {
        ctx.params = params + point * model->params_size;
        for (size_t rep = 0; rep < reps; rep++) {
            dlab_arena_reset(&ctx.arena);
            memset(last, 0, model->metrics_size);
            for (int k = 0; k < histograms; k++) memcpy(last + offsets[k], &empty[k], sizeof empty[k]);
            ctx.key = *keys++;
            ctx.steps = 0;
            ctx.poll_at = UINT64_MAX;
            must(model->run(ctx.params, last, &ctx), ctx.err.text);
        }
    }
    const double seconds = processor_s() - start;
    dlab_arena_free(&ctx.arena);
    dlab_arena_free(&cells);
    return seconds;
}
