/* A queue into which every value is put once can be checked without a search. Stacks share the treatment of
 * empty results, and continue in stack.c.
 *
 * Empty results: a value is certainly in the queue from the response to its put until the call of its take.
 * An operation that found the queue empty must contain an instant outside all such spans. Any such instant
 * will do, because each value can then be wholly before it or wholly after it (the condition on covered empty
 * dequeues of Henzinger, Sezgin and Vafeiadis, CONCUR 2013, and Bouajjani, Emmi, Enea and Hamza, ICALP 2015).
 *
 * First in, first out: x must precede y if x's put returns before y's put is called, or x's take returns
 * before y's take or y's put is called. If these constraints have no cycle, any order of the values that
 * satisfies them is legal: put and take each value as early as the order and the calls allow, and none comes
 * after its response. So the values are sorted topologically, and a cycle means that the history has no legal
 * order.
 *
 * Unknown outcomes: a put of unknown outcome whose value nobody took is assumed not to have happened. A take
 * of unknown outcome has no response, so only its call matters. The remaining values, in the response order
 * of their puts, are assigned to these takes in call order. A value that was put earlier must be gone no
 * later than the next, so an exchange argument turns any working assignment into this one. */
#include <string.h>

#include "engine/checkers/linearizability/queue.h"

static uint32_t *new_words(dlab_queue_or_stack *l, size_t count)
{
    return dlab_arena_alloc(l->arena, count + 1, sizeof(uint32_t), l->err);
}

bool dlab_walk_next(dlab_walk *walk)
{
    const dlab_problem *p = walk->p;
    const uint32_t r = walk->returned, c = walk->called, o = p->mandatory + walk->optional;
    const uint32_t answer = r < p->mandatory ? p->acts[r].returned : DLAB_NONE;
    const uint32_t call = c < p->mandatory ? p->acts[p->by_call[c]].called : DLAB_NONE;
    const uint32_t unknown = walk->optional < p->optional ? p->acts[o].called : DLAB_NONE;
    if (answer < call && answer < unknown) {
        walk->act = r;
        walk->place = answer;
        walk->calls = false;
        walk->returned++;
        return true;
    }
    walk->calls = true;
    walk->place = call < unknown ? call : unknown;
    if (walk->place == DLAB_NONE) return false;
    if (call < unknown) walk->act = p->by_call[walk->called++];
    else walk->act = p->mandatory + walk->optional++;
    return true;
}

void dlab_item_assign_take(dlab_queue_or_stack *object, uint32_t item, uint32_t act)
{
    object->items[item].take = act;
    object->items[item].take_called = object->p->acts[act].called;
    object->items[item].take_returned = DLAB_PLACE_OPEN;
    object->of[act] = item;
}

static void put_in(dlab_queue_or_stack *l, uint32_t act)
{
    const dlab_act *a = &l->p->acts[act];
    l->of[act] = l->count;
    l->items[l->count++] =
        (dlab_item){ .put = act,
                     .take = DLAB_NONE,
                     .put_called = a->called,
                     .put_returned = a->returned == DLAB_NONE ? DLAB_PLACE_OPEN : a->returned,
                     .take_called = DLAB_PLACE_OPEN,
                     .take_returned = DLAB_PLACE_LEFT };
}

/* Make an item for each value. Returns false if a value is put twice. Sets *impossible if a value is taken
 * twice, is never put, or is taken before its put is called. */
static bool gather(dlab_queue_or_stack *l, bool *impossible)
{
    const dlab_problem *p = l->p;
    const uint32_t n = p->mandatory + p->optional;
    uint32_t *scratch = p->plan->scratch;
    bool once = true;
    for (uint32_t k = 0; k < n && once; k++) {
        l->of[k] = DLAB_NONE;
        if (p->acts[k].kind != DLAB_ACT_PUT_IN) continue;
        once = scratch[p->acts[k].a] == DLAB_NONE;
        scratch[p->acts[k].a] = l->count;
        put_in(l, k);
    }
    for (uint32_t k = 0; k < p->mandatory && once && !*impossible; k++) {
        const dlab_act *a = &p->acts[k];
        if (a->kind != DLAB_ACT_TAKE) continue;
        const uint32_t item = scratch[a->a];
        *impossible =
            item == DLAB_NONE || l->items[item].take != DLAB_NONE || a->returned < l->items[item].put_called;
        if (*impossible) break;
        dlab_item_assign_take(l, item, k);
        l->items[item].take_returned = a->returned;
    }
    for (uint32_t k = 0; k < n; k++)
        if (p->acts[k].kind == DLAB_ACT_PUT_IN) scratch[p->acts[k].a] = DLAB_NONE;
    return once;
}

/* Drop the puts of unknown outcome whose value is never taken, and list the takes of unknown outcome. In a
 * queue, assign the remaining values to those takes. */
static void settle_unknown(dlab_queue_or_stack *l)
{
    const dlab_problem *p = l->p;
    for (uint32_t k = p->mandatory; k < p->mandatory + p->optional; k++)
        if (p->acts[k].kind == DLAB_ACT_TAKE_ANY) l->spares[l->spare_count++] = k;
    l->unknown_takes = l->spare_count;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < l->count; i++) {
        const dlab_item item = l->items[i];
        if (item.put >= p->mandatory && item.take == DLAB_NONE) {
            l->of[item.put] = DLAB_NONE;
            continue;
        }
        l->items[kept] = item;
        l->of[item.put] = kept;
        if (item.take != DLAB_NONE) l->of[item.take] = kept;
        kept++;
    }
    l->count = kept;
    if (!l->queue) return;
    uint32_t given = 0;
    for (uint32_t i = 0; i < l->count && given < l->spare_count; i++)
        if (l->items[i].take == DLAB_NONE) dlab_item_assign_take(l, i, l->spares[given++]);
    l->spare_count -= given;
    memmove(l->spares, l->spares + given, l->spare_count * sizeof *l->spares);
}

/* The state of the sweep that finds the moments at which the object is empty. */
typedef struct sweep {
    uint32_t inside;       /* items with a take that are certainly in the object */
    uint32_t *left, lefts; /* items that have been put and have no take; each needs one of unknown outcome */
    /* unused takes of unknown outcome called so far; empty results that have a moment */
    uint32_t spares, due;
    uint32_t found, latest; /* empty results called so far; the place of the latest moment */
    uint32_t parts;         /* number of distinct moments */
} sweep;

/* Assume that takes of unknown outcome have removed all items that have no take. */
static void lose_all(dlab_queue_or_stack *l, sweep *w)
{
    for (uint32_t k = 0; k < w->lefts; k++) l->items[w->left[k]].lost = true;
    w->spares -= w->lefts;
    w->lefts = 0;
}

/* Update the sweep for one call or response. */
static void sweep_event(dlab_queue_or_stack *l, sweep *w, const dlab_walk *walk)
{
    const uint8_t kind = l->p->acts[walk->act].kind;
    const uint32_t i = l->of[walk->act];
    if (kind == DLAB_ACT_EMPTY) {
        if (walk->calls) l->empties[w->found++] = walk->act;
        return;
    }
    if (i == DLAB_NONE) {
        w->spares += kind == DLAB_ACT_TAKE_ANY;
        return;
    }
    dlab_item *item = &l->items[i];
    if (walk->calls) item->part = w->parts;
    if (kind == DLAB_ACT_PUT_IN && !walk->calls && item->take == DLAB_NONE) w->left[w->lefts++] = i;
    if (item->take == DLAB_NONE || item->put_returned > item->take_called) return;
    if (kind == DLAB_ACT_PUT_IN) w->inside += !walk->calls;
    else w->inside -= walk->calls;
}

/* For each take that found the object empty, find the earliest moment at which it can have been empty.
 * Returns false if one has no such moment. A moment needs only as many calls of takes of unknown outcome as
 * there are values left, so the choices do not conflict. */
static bool find_moments(dlab_queue_or_stack *l)
{
    sweep w = { .left = new_words(l, l->count) };
    dlab_walk walk = { .p = l->p };
    if (w.left == NULL) return false;
    while (dlab_walk_next(&walk)) {
        if (!walk.calls && l->p->acts[walk.act].kind == DLAB_ACT_EMPTY) {
            uint32_t k = w.due;
            while (k < w.found && l->empties[k] != walk.act) k++;
            if (k < w.found) return false;
        }
        sweep_event(l, &w, &walk);
        if (w.due == w.found || w.inside > 0 || w.lefts > w.spares) continue;
        lose_all(l, &w);
        for (; w.due < w.found; w.due++) l->moments[w.due] = walk.place;
        w.parts++;
    }
    l->empty_count = w.found;
    for (uint32_t i = 0; i < l->count; i++)
        if (l->items[i].take == DLAB_NONE) l->items[i].part = w.parts;
    return true;
}

/* The items sorted by each of their places. l->items itself is sorted by the responses to the puts. */
typedef struct lists {
    uint32_t *put_calls, *take_calls, *take_returns;
    uint32_t put_called, take_called, taken;
} lists;

static bool list_items(dlab_queue_or_stack *l, lists *x)
{
    dlab_walk walk = { .p = l->p };
    x->put_calls = new_words(l, l->count);
    x->take_calls = new_words(l, l->count);
    x->take_returns = new_words(l, l->count);
    if (x->put_calls == NULL || x->take_calls == NULL || x->take_returns == NULL) return false;
    while (dlab_walk_next(&walk)) {
        const uint32_t i = l->of[walk.act];
        if (i == DLAB_NONE) continue;
        const bool puts = walk.act == l->items[i].put;
        if (puts && walk.calls) x->put_calls[x->put_called++] = i;
        if (!puts && walk.calls) x->take_calls[x->take_called++] = i;
        if (!puts && !walk.calls) x->take_returns[x->taken++] = i;
    }
    for (int stays = 0; stays < 2; stays++)
        for (uint32_t i = 0; i < l->count; i++) {
            if (l->items[i].take_returned != (stays ? DLAB_PLACE_LEFT : DLAB_PLACE_OPEN)) continue;
            x->take_returns[x->taken++] = i;
            if (stays) x->take_calls[x->take_called++] = i;
        }
    return true;
}

/* Sort the items topologically into `row`. Returns false if the constraints have a cycle. */
static bool sort_items(dlab_queue_or_stack *l, uint32_t *row)
{
    lists x = { 0 };
    uint32_t *ready = new_words(l, l->count), *free_of = new_words(l, l->count),
             *laid = new_words(l, l->count);
    if (ready == NULL || free_of == NULL || laid == NULL || !list_items(l, &x)) return false;
    uint32_t puts = 0, takes = 0, put_left = 0, take_left = 0, count = 0;
    for (uint32_t n = 0; n < l->count; n++) {
        while (laid[put_left]) put_left++;
        while (laid[x.take_returns[take_left]]) take_left++;
        const uint32_t next_put = l->items[put_left].put_returned;
        const uint32_t next_take = l->items[x.take_returns[take_left]].take_returned;
        const uint32_t limit = next_put < next_take ? next_put : next_take;
        for (; puts < l->count && l->items[x.put_calls[puts]].put_called < limit; puts++)
            if (++free_of[x.put_calls[puts]] == 2) ready[count++] = x.put_calls[puts];
        for (; takes < l->count && l->items[x.take_calls[takes]].take_called < next_take; takes++)
            if (++free_of[x.take_calls[takes]] == 2) ready[count++] = x.take_calls[takes];
        if (count == 0) return false;
        row[n] = ready[--count];
        laid[row[n]] = 1;
    }
    return true;
}

static uint32_t later(uint32_t a, uint32_t b) { return a > b ? a : b; }

/* Write the puts and takes of consecutive items to `order`, each as early as its call and its predecessors
 * allow. Returns the number of acts written. */
static uint32_t write_part(const dlab_queue_or_stack *l, const uint32_t *row, uint32_t count, uint32_t *spare,
                           uint32_t *order)
{
    uint32_t written = 0, at = 0, latest_put = 0, latest_take = 0;
    for (uint32_t k = 0; k < count; k++) { /* when each is put in */
        latest_put = later(latest_put, l->items[row[k]].put_called);
        spare[k] = latest_put;
    }
    for (uint32_t k = 0; k < count; k++) {
        const dlab_item *item = &l->items[row[k]];
        if (item->take == DLAB_NONE) continue;
        latest_take = later(latest_take, later(spare[k], item->take_called));
        while (at < count && spare[at] <= latest_take) order[written++] = l->items[row[at++]].put;
        order[written++] = item->take;
    }
    while (at < count) order[written++] = l->items[row[at++]].put;
    return written;
}

/* Write the legal order: the items part by part, with the empty results between the parts. */
static uint32_t write_order(dlab_queue_or_stack *l, const uint32_t *row, uint32_t *order)
{
    uint32_t *start = new_words(l, (size_t)l->empty_count + 2), *sorted = new_words(l, l->count);
    uint32_t *spare = new_words(l, l->count), written = 0, empty = 0;
    if (start == NULL || sorted == NULL || spare == NULL) return 0;
    /* Not the counting sort of sort.h: counting needs no detour through `row`. */
    for (uint32_t i = 0; i < l->count; i++) start[l->items[i].part + 1]++;
    for (uint32_t k = 0; k <= l->empty_count; k++) start[k + 1] += start[k];
    for (uint32_t k = 0; k < l->count; k++) sorted[start[l->items[row[k]].part]++] = row[k];
    for (uint32_t k = 0, first = 0; k <= l->empty_count; first = start[k++]) {
        written += write_part(l, sorted + first, start[k] - first, spare, order + written);
        if (empty == l->empty_count) continue;
        const uint32_t moment = l->moments[empty];
        for (; empty < l->empty_count && l->moments[empty] == moment; empty++)
            order[written++] = l->empties[empty];
    }
    return written;
}

static int32_t decide_queue(dlab_queue_or_stack *l, uint32_t *order, uint32_t *order_count)
{
    uint32_t *row = new_words(l, l->count);
    if (row == NULL || !sort_items(l, row)) return DLAB_VERDICT_NO;
    if (order != NULL) *order_count = write_order(l, row, order);
    return DLAB_VERDICT_YES;
}

bool dlab_queue_or_stack_decide(const dlab_problem *problem, dlab_arena *arena, int32_t *verdict,
                                uint32_t *order, uint32_t *order_count, dlab_error *err)
{
    const dlab_family family = problem->plan->family;
    const size_t n = (size_t)problem->mandatory + problem->optional;
    bool impossible = false;
    if ((family != DLAB_FAMILY_QUEUE && family != DLAB_FAMILY_STACK) || problem->sequential ||
        problem->objects != 1)
        return false;
    dlab_queue_or_stack l = {
        .p = problem, .arena = arena, .err = err, .queue = family == DLAB_FAMILY_QUEUE
    };
    l.items = dlab_arena_alloc(arena, n + 1, sizeof *l.items, err);
    l.of = new_words(&l, 4 * n);
    if (l.items == NULL || l.of == NULL) return false;
    l.spares = l.of + n;
    l.empties = l.spares + n;
    l.moments = l.empties + n;
    if (!gather(&l, &impossible)) return false;
    *verdict = DLAB_VERDICT_NO;
    if (impossible) return true;
    settle_unknown(&l);
    if (!find_moments(&l)) return err->code == DLAB_OK;
    *verdict = l.queue ? decide_queue(&l, order, order_count) : dlab_stack_decide(&l, order, order_count);
    return err->code == DLAB_OK && *verdict != DLAB_VERDICT_UNKNOWN;
}
