/* See condition_cache.h. */
#include "engine/frame/condition_cache.h"

#include <stdio.h>
#include <string.h>

#include "engine/containers/rows.h"

typedef struct cached_condition {
    char parameter[DLAB_NAME_MAX];
    const char *text; /* in the descriptor; NULL: the condition is the parameter's own */
    dlab_condition condition;
} cached_condition;

dlab_condition_cache dlab_condition_cache_open(dlab_error *err)
{
    return (dlab_condition_cache){ .memory = { .budget = SIZE_MAX / 2 },
                                   .entries = { .row_size = sizeof(cached_condition) },
                                   .err = err };
}

void dlab_condition_cache_close(dlab_condition_cache *cache)
{
    dlab_buffer_free(&cache->entries, &cache->memory);
}

static const dlab_condition *find_cached(const dlab_condition_cache *cache, const dlab_model *model,
                                         const char *name, const char *text)
{
    const cached_condition *entries = DLAB_ROWS_OF(const cached_condition, cache->entries);
    for (size_t k = 0; k < cache->entries.count; k++) {
        const cached_condition *entry = &entries[k];
        if (entry->condition.model == model && entry->text == text && strcmp(entry->parameter, name) == 0)
            return &entry->condition;
    }
    return NULL;
}

bool dlab_cached_condition_holds(const dlab_model *model, const dlab_situation *situation, const char *name,
                                 const char *text)
{
    dlab_condition_cache *cache = situation->cache;
    const dlab_condition *cached = cache != NULL ? find_cached(cache, model, name, text) : NULL;
    if (cached != NULL) return dlab_condition_holds(cached, 0, situation);

    cached_condition parsed;
    const int code = text != NULL ? dlab_condition_open_text(&parsed.condition, model, name, text, NULL)
                                  : dlab_condition_open(&parsed.condition, model, name, NULL);
    if (code != DLAB_OK) return false;
    (void)snprintf(parsed.parameter, sizeof parsed.parameter, "%s", name);
    parsed.text = text;
    if (cache != NULL) (void)dlab_buffer_push(&cache->entries, &cache->memory, &parsed, 1, cache->err);
    return dlab_condition_holds(&parsed.condition, 0, situation);
}
