/* A topological order that is maintained as arcs are added. Removing an arc leaves the order unchanged, so
 * the solver keeps its progress when it undoes a choice. */
#include <stdlib.h>

#include "engine/checkers/isolation/solver.h"

static int ascending(const void *a, const void *b)
{
    const dlab_solver_entry *x = a, *y = b;
    if (x->position != y->position) return x->position > y->position ? 1 : -1;
    return (x->id > y->id) - (x->id < y->id);
}

void dlab_solver_sort(dlab_solver_entry *entries, size_t count)
{
    /* Most arrays are short or nearly sorted. The insertion sort is written out because it counts its moves,
     * to switch to qsort. */
    size_t moves = 0;
    for (size_t k = 1; k < count; k++) {
        const dlab_solver_entry entry = entries[k];
        size_t at = k;
        for (; at > 0 && entries[at - 1].position > entry.position; at--) entries[at] = entries[at - 1];
        entries[at] = entry;
        moves += k - at;
        if (moves > 16 * count) {
            qsort(entries, count, sizeof *entries, ascending);
            return;
        }
    }
}

int dlab_solver_order_open(dlab_solver_order *o, dlab_isolation_index *index, dlab_arena *arena,
                           uint32_t nodes)
{
    uint32_t **arrays[] = { &o->head[OUT], &o->head[IN], &o->seen, &o->via, &o->shifted };
    *o = (dlab_solver_order){ .index = index, .nodes = nodes };
    for (size_t k = 0; k < sizeof arrays / sizeof *arrays; k++)
        *arrays[k] = dlab_isolation_index_numbers(index, arena, nodes);
    o->moved = dlab_arena_alloc(arena, (size_t)nodes + 1, sizeof *o->moved, &index->err);
    o->position = dlab_arena_alloc(arena, (size_t)nodes + 1, sizeof *o->position, &index->err);
    o->places = dlab_arena_alloc(arena, (size_t)nodes + 1, sizeof *o->places, &index->err);
    for (uint32_t u = 0; u < nodes && index->err.code == DLAB_OK; u++)
        o->position[u] = o->head[OUT][u] = o->head[IN][u] = NONE;
    return index->err.code;
}

void dlab_solver_order_link(dlab_solver_order *o, uint32_t from, uint32_t to, uint32_t literal)
{
    const dlab_solver_arc arc = { { from, to }, { o->head[OUT][from], o->head[IN][to] }, literal };
    if (dlab_rows_push(&o->arcs, o->index->memory, &o->index->err, arc)) return;
    o->head[OUT][from] = o->head[IN][to] = (uint32_t)o->arcs.count - 1;
}

void dlab_solver_order_trim(dlab_solver_order *o, size_t count)
{
    while (o->arcs.count > count) {
        const dlab_solver_arc *arc = &o->arcs.rows[--o->arcs.count];
        o->head[OUT][arc->end[0]] = arc->next[OUT];
        o->head[IN][arc->end[1]] = arc->next[IN];
    }
}

bool dlab_solver_order_start(dlab_solver_order *o, const uint32_t *wanted, uint32_t count)
{
    const dlab_solver_arc *arcs = o->arcs.rows;
    uint32_t *path = o->shifted, placed = 0;
    o->stamp++;
    for (uint32_t k = 0; k < count && !dlab_isolation_index_halts(o->index, 1); k++) {
        uint32_t depth = 0;
        for (uint32_t next = wanted[k];;) {
            if (o->position[next] == NONE) {
                if (o->seen[next] == o->stamp) return false;
                o->seen[next] = o->stamp;
                o->via[next] = o->head[IN][next];
                path[depth++] = next;
            }
            while (depth > 0 && o->via[path[depth - 1]] == NONE) o->position[path[--depth]] = placed++;
            if (depth == 0) break;
            const dlab_solver_arc *arc = &arcs[o->via[path[depth - 1]]];
            o->via[path[depth - 1]] = arc->next[IN];
            next = arc->end[0];
        }
    }
    return true;
}

/* Collect in `found`, sorted by position, the nodes that can be reached from `node` along the arcs (OUT) or
 * against them (IN) without passing the position of `goal`, or in a guided search its time. Returns their
 * number, or 0 if the goal is reached. */
static uint32_t gather(dlab_solver_order *o, int way, uint32_t node, uint32_t goal, dlab_solver_entry *found)
{
    const dlab_solver_arc *arcs = o->arcs.rows;
    const uint64_t ties = o->windows != NULL ? UINT32_MAX : 0;
    const uint64_t bound = way == OUT ? o->position[goal] | ties : o->position[goal] & ~ties;
    uint32_t count = 1;
    found[0] = (dlab_solver_entry){ o->position[node], node };
    o->seen[node] = ++o->stamp;
    for (uint32_t k = 0; k < count; k++)
        for (uint32_t a = o->head[way][found[k].id]; a != NONE; a = arcs[a].next[way]) {
            const uint32_t next = arcs[a].end[1 - way];
            const uint64_t position = o->position[next];
            o->index->steps++;
            if ((way == OUT ? position > bound : position < bound) || o->seen[next] == o->stamp) continue;
            o->seen[next] = o->stamp;
            o->via[next] = a;
            if (next == goal) return 0;
            found[count++] = (dlab_solver_entry){ position, next };
        }
    dlab_solver_sort(found, count);
    return count;
}

/* Put the `early` nodes before the `late` ones, in the positions that they have together. */
static void exchange(dlab_solver_order *o, uint32_t late, uint32_t early)
{
    const dlab_solver_entry *after = o->moved, *before = o->moved + late;
    for (uint32_t a = 0, b = 0; a + b < late + early;) {
        const uint32_t k = a + b;
        const bool first = b == early || (a < late && after[a].position < before[b].position);
        o->places[k] = (first ? after[a++] : before[b++]).position;
    }
    for (uint32_t b = 0; b < early; b++) o->position[before[b].id] = o->places[b];
    for (uint32_t a = 0; a < late; a++) o->position[after[a].id] = o->places[early + a];
}

static void shift(dlab_solver_order *o, uint32_t node, uint64_t position)
{
    o->position[node] = position;
    if (!o->windows[node].moved) o->shifted[o->shifted_count++] = node;
    o->windows[node].moved = true;
}

/* Put the `early` nodes before the `late` ones by moving few of them to one time that all their windows
 * allow. Returns false if there is no such time. */
static bool part(dlab_solver_order *o, uint32_t late, uint32_t early)
{
    const dlab_solver_entry *after = o->moved, *before = o->moved + late;
    const dlab_solver_window *windows = o->windows;
    uint32_t first = before[0].id, last = after[0].id;
    for (uint32_t b = 0; b < early; b++)
        if (windows[before[b].id].bound[EARLIEST] >= windows[first].bound[EARLIEST]) first = before[b].id;
    for (uint32_t a = 0; a < late; a++)
        if (windows[after[a].id].bound[LATEST] < windows[last].bound[LATEST]) last = after[a].id;
    const uint32_t low = windows[first].bound[EARLIEST], high = windows[last].bound[LATEST];
    if (low > high) {
        o->stuck[EARLIEST] = first;
        o->stuck[LATEST] = last;
        return false;
    }
    /* The k-th of the late nodes is before the k-th last of the early ones for each k below `crossed`.
     * Wherever they are parted, one of each such pair has to move; at this time few others do. */
    uint32_t crossed = 1;
    while (crossed < late && crossed < early &&
           after[crossed].position < before[early - 1 - crossed].position)
        crossed++;
    uint64_t time = (crossed == early ? after[crossed - 1] : before[early - crossed]).position >> 32;
    time = time < low ? low : time > high ? high : time;
    const uint64_t middle = time << 32 | 1u << 31;
    for (uint32_t b = 0; b < early; b++)
        if (before[b].position > middle) shift(o, before[b].id, time << 32 | ++o->ties);
    for (uint32_t a = late; a-- > 0;)
        if (after[a].position < middle) shift(o, after[a].id, time << 32 | ~++o->ties);
    return true;
}

bool dlab_solver_order_add(dlab_solver_order *o, uint32_t from, uint32_t to, uint32_t literal)
{
    if (o->position[from] > o->position[to]) {
        const uint32_t late = gather(o, OUT, to, from, o->moved);
        o->stuck[LATEST] = NONE;
        if (late == 0) return false;
        const uint32_t early = gather(o, IN, from, to, o->moved + late);
        if (o->windows == NULL) exchange(o, late, early);
        else if (!part(o, late, early)) return false;
    }
    dlab_solver_order_link(o, from, to, literal);
    return true;
}
