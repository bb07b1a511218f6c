/* Whether a parameter applies, for callers that ask this about many rows. Parsing a condition takes longer
 * than a short run, so a cache keeps those that were parsed. */
#ifndef DISTLAB_FRAME_CONDITION_CACHE_H
#define DISTLAB_FRAME_CONDITION_CACHE_H
#include <distlab/memory.h>

#include "engine/frame/condition.h"

typedef struct dlab_condition_cache {
    dlab_memory memory;
    dlab_buffer entries;
    dlab_error *err;
} dlab_condition_cache;

/* An empty cache, which reports a lack of memory to `err`. */
dlab_condition_cache dlab_condition_cache_open(dlab_error *err);

void dlab_condition_cache_close(dlab_condition_cache *cache);

/* Does a condition about the parameter `name` hold? It is `text`, a string of the model's descriptor, or the
 * parameter's own if that is NULL. It is parsed anew unless the situation has a cache. */
bool dlab_cached_condition_holds(const dlab_model *model, const dlab_situation *situation, const char *name,
                                 const char *text);

static inline bool dlab_parameter_applies(const dlab_model *model, const dlab_situation *situation,
                                          const char *name)
{
    return dlab_cached_condition_holds(model, situation, name, NULL);
}

#endif
