/* See uses.h. The counting passes are written out because they filter the accesses and fill several arrays at
 * once. */
#include <string.h>

#include "engine/checkers/session/uses.h"

static bool is_use(const dlab_access *a) { return a->writer < DLAB_INITIAL; }
static uint32_t list_of(const dlab_access *a) { return 2 * a->key + !a->writes; }

static void add_up(uint32_t *counts, size_t n)
{
    for (size_t k = 0; k < n; k++) counts[k + 1] += counts[k];
}

int dlab_uses_count(dlab_uses *uses, const dlab_session_index *index, dlab_arena *arena, dlab_error *err)
{
    const size_t lists = 2 * (size_t)index->keys;
    *uses = (dlab_uses){ .first = dlab_arena_alloc(arena, lists + 2, sizeof *uses->first, err) };
    if (uses->first == NULL) return DLAB_ENOMEM;
    for (uint32_t i = 0; i < index->count; i++)
        uses->first[list_of(&index->at[i]) + 1] += is_use(&index->at[i]);
    add_up(uses->first, lists);
    return DLAB_OK;
}

/* The accesses that are uses, in the order of their authors. */
static uint32_t *by_author(const dlab_session_index *index, size_t count, dlab_arena *arena, dlab_error *err)
{
    uint32_t *next = dlab_arena_alloc(arena, (size_t)index->session_count + 1, sizeof *next, err);
    uint32_t *sorted = dlab_arena_take(arena, count, sizeof *sorted, err);
    if (next == NULL || sorted == NULL) return NULL;
    for (uint32_t i = 0; i < index->count; i++)
        if (is_use(&index->at[i])) next[dlab_author_of(index, index->at[i].writer) + 1]++;
    add_up(next, index->session_count);
    for (uint32_t i = 0; i < index->count; i++)
        if (is_use(&index->at[i])) sorted[next[dlab_author_of(index, index->at[i].writer)]++] = i;
    return sorted;
}

int dlab_uses_find_first(dlab_uses *uses, const dlab_session_index *index, dlab_arena *arena, dlab_error *err)
{
    const size_t lists = 2 * (size_t)index->keys;
    uint32_t *last = dlab_arena_alloc(arena, lists, sizeof *last, err); /* session + 1 */
    uint32_t *end = dlab_arena_take(arena, lists, sizeof *end, err);
    uses->first_uses = dlab_arena_take(arena, uses->first[lists], sizeof *uses->first_uses, err);
    if (last == NULL || end == NULL || uses->first_uses == NULL) return DLAB_ENOMEM;
    uses->first_use_end = memcpy(end, uses->first, lists * sizeof *end);
    for (uint32_t i = 0; i < index->count; i++) {
        const dlab_access *a = &index->at[i];
        const uint32_t list = list_of(a);
        if (!is_use(a)) continue;
        uses->first_uses[end[list]] = (dlab_first_use){ a->session, i }; /* kept only if it is the first */
        end[list] += last[list] != a->session + 1;
        last[list] = a->session + 1;
    }
    return DLAB_OK;
}

int dlab_uses_sort(dlab_uses *uses, const dlab_session_index *index, dlab_arena *arena, dlab_error *err)
{
    const size_t lists = 2 * (size_t)index->keys, count = uses->first[lists];
    const uint32_t *sorted = by_author(index, count, arena, err);
    struct {
        uint32_t filled, author, begun; /* the last author so far, and where it begins in its list */
    } *ends = dlab_arena_alloc(arena, lists, sizeof *ends, err);
    uses->at = dlab_arena_take(arena, count, sizeof *uses->at, err);
    uses->of_group = dlab_arena_take(arena, 2 * (size_t)index->groups, sizeof *uses->of_group, err);
    if (sorted == NULL || ends == NULL || uses->at == NULL || uses->of_group == NULL) return DLAB_ENOMEM;
    for (size_t k = 0; k < count; k++) {
        const dlab_access *a = &index->at[sorted[k]], *w = &index->at[a->writer];
        const uint32_t list = list_of(a), author = dlab_author_of(index, a->writer),
                       place = ends[list].filled++;
        if (ends[list].author != author) ends[list].begun = place;
        ends[list].author = author;
        uses->of_group[2 * (size_t)w->group + list % 2] = uses->first[list] + ends[list].begun;
        uses->at[uses->first[list] + place] =
            (dlab_use){ a->session, sorted[k], a->writer, author, dlab_order_of(index, w) };
    }
    return DLAB_OK;
}
