/* Handles the values of a stack that pops of unknown outcome may have taken.
 *
 * Given a legal order of everything else, each such value is pushed where the stack is shallowest among the
 * positions that its call and response allow. There it can stay longest: until the value below it is popped
 * or an operation finds the stack empty. It is popped right before that, so the pop only has to be called
 * before the responses of all later acts. The earliest pops take the values that must go first. A value that
 * never has to go needs no pop. */
#include "engine/checkers/linearizability/queue.h"
#include "engine/containers/bisect.h"

/* For each gap between two acts of the order: the latest call before it, the earliest response after it, and
 * the act before which a value pushed there must be popped (`count` if there is none). */
typedef struct gaps {
    uint32_t *before, *after, *closed;
    uint32_t count;
} gaps;

static uint32_t *new_words(dlab_queue_or_stack *l, size_t count)
{
    return dlab_arena_alloc(l->arena, count + 1, sizeof(uint32_t), l->err);
}

static bool look_ahead(dlab_queue_or_stack *l, const uint32_t *order, gaps *g)
{
    const uint32_t n = g->count;
    const dlab_act *acts = l->p->acts;
    uint32_t *outer = new_words(l, n), depth = 0; /* a stack of the values of `closed` at the outer levels */
    g->before = new_words(l, n + 1);
    g->after = new_words(l, n + 1);
    g->closed = new_words(l, n + 1);
    if (outer == NULL || g->before == NULL || g->after == NULL || g->closed == NULL) return false;
    for (uint32_t k = 0; k < n; k++) {
        const uint32_t called = acts[order[k]].called;
        g->before[k + 1] = called > g->before[k] ? called : g->before[k];
    }
    g->after[n] = DLAB_NONE;
    g->closed[n] = n;
    for (uint32_t k = n; k-- > 0;) {
        const uint32_t returned = acts[order[k]].returned, i = l->of[order[k]];
        g->after[k] = returned < g->after[k + 1] ? returned : g->after[k + 1];
        g->closed[k] = k;
        if (i == DLAB_NONE) continue; /* it found nothing */
        if (l->items[i].take == order[k]) outer[depth++] = g->closed[k + 1];
        else if (l->items[i].take == DLAB_NONE) g->closed[k] = g->closed[k + 1];
        else g->closed[k] = outer[--depth];
    }
    return true;
}

/* Among the gaps at which the item can be pushed, the one where it can stay longest; the last one if several
 * tie. */
static uint32_t best_gap(const gaps *g, const dlab_item *item)
{
    const uint32_t low = DLAB_FIRST_WHERE(uint32_t, gap, 0, g->count, g->after[gap] > item->put_called);
    uint32_t best = low;
    for (uint32_t k = low; k <= g->count && g->before[k] < item->put_returned; k++)
        if (g->closed[k] >= g->closed[best]) best = k;
    return best;
}

/* Write the order with the pushes and pops of the lost items inserted, and return its length. at[k] is the
 * gap of lost[k], and does not decrease with k. */
static uint32_t insert_lost(dlab_queue_or_stack *l, const gaps *g, const uint32_t *order,
                            const uint32_t *lost, const uint32_t *at, uint32_t lost_count, uint32_t *out)
{
    uint32_t written = 0, next = 0, on = 0;
    uint32_t *open = new_words(l, lost_count);
    if (open == NULL) return 0;
    for (uint32_t k = 0; k <= g->count; k++) {
        for (; next < lost_count && at[next] == k; next++) {
            out[written++] = l->items[lost[next]].put;
            open[on++] = next;
        }
        for (; on > 0 && g->closed[at[open[on - 1]]] == k && k < g->count; on--)
            out[written++] = l->items[lost[open[on - 1]]].take;
        if (k < g->count) out[written++] = order[k];
    }
    return written;
}

static bool keeps_real_time(const dlab_queue_or_stack *l, const uint32_t *order, uint32_t count)
{
    uint32_t latest = 0;
    for (uint32_t k = 0; k < count; k++) {
        const dlab_act *act = &l->p->acts[order[k]];
        if (act->called > latest) latest = act->called;
        if (act->returned < latest) return false;
    }
    return true;
}

bool dlab_stack_insert_lost(dlab_queue_or_stack *object, uint32_t **order, uint32_t *count)
{
    gaps g = { .count = *count };
    uint32_t *lost = new_words(object, object->count), *at = new_words(object, object->count), lost_count = 0,
             given = 0;
    uint32_t *by_end = new_words(object, (size_t)*count + 2), *row = new_words(object, object->count);
    uint32_t *out = new_words(object, (size_t)*count + 2 * (size_t)object->count);
    if (lost == NULL || at == NULL || by_end == NULL || row == NULL || out == NULL) return false;
    if (!look_ahead(object, *order, &g)) return false;
    for (uint32_t i = 0; i < object->count; i++) {
        if (!object->items[i].lost) continue;
        at[lost_count] = best_gap(&g, &object->items[i]);
        by_end[g.closed[at[lost_count]] + 1]++;
        lost[lost_count++] = i;
    }
    if (lost_count == 0) return true;
    /* Not the counting sort of sort.h: the loop above has counted, and some items are left out. */
    for (uint32_t k = 0; k < g.count; k++) by_end[k + 1] += by_end[k];
    for (uint32_t k = 0; k < lost_count; k++)
        if (g.closed[at[k]] < g.count) row[by_end[g.closed[at[k]]]++] = k;
    const uint32_t needed = g.count == 0 ? 0 : by_end[g.count - 1];
    for (uint32_t k = 0; k < needed; k++, given++) {
        if (given == object->spare_count) return false;
        const uint32_t act = object->spares[given];
        if (object->p->acts[act].called > g.after[g.closed[at[row[k]]]]) return false;
        dlab_item_assign_take(object, lost[row[k]], act);
    }
    *count = insert_lost(object, &g, *order, lost, at, lost_count, out);
    *order = out;
    return keeps_real_time(object, out, *count);
}
