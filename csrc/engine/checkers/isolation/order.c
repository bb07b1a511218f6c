/* A topological order that is maintained as arcs are added. Removing an arc leaves the order unchanged, so
 * the solver keeps its progress when it undoes a choice. */
#include <stdlib.h>
#include <string.h>

#include "engine/checkers/isolation/solver.h"

enum { OUT, IN };

static int ascending(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

void dlab_solver_sort(uint64_t *words, size_t count)
{
    /* Most arrays are short or nearly sorted. The insertion sort is written out because it counts its moves,
     * to switch to qsort. */
    size_t moves = 0;
    for (size_t k = 1; k < count; k++) {
        const uint64_t word = words[k];
        size_t at = k;
        for (; at > 0 && words[at - 1] > word; at--) words[at] = words[at - 1];
        words[at] = word;
        moves += k - at;
        if (moves > 16 * count) {
            qsort(words, count, sizeof *words, ascending);
            return;
        }
    }
}

int dlab_solver_order_open(dlab_solver_order *o, dlab_isolation_index *index, dlab_arena *arena,
                           uint32_t nodes)
{
    uint32_t **arrays[] = { &o->head[OUT], &o->head[IN], &o->position, &o->seen, &o->via, &o->places };
    *o = (dlab_solver_order){ .index = index };
    for (size_t k = 0; k < sizeof arrays / sizeof *arrays; k++)
        *arrays[k] = dlab_isolation_index_numbers(index, arena, nodes);
    o->moved = dlab_arena_alloc(arena, (size_t)nodes + 1, sizeof *o->moved, &index->err);
    for (int k = 0; k < 3 && index->err.code == DLAB_OK; k++)
        memset(*arrays[k], 0xff, nodes * sizeof(uint32_t));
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
    uint32_t *path = o->places, placed = 0;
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
 * against them (IN) without passing the position of `goal`. Returns their number, or 0 if the goal is
 * reached. */
static uint32_t gather(dlab_solver_order *o, int way, uint32_t node, uint32_t goal, uint64_t *found)
{
    const dlab_solver_arc *arcs = o->arcs.rows;
    const uint32_t bound = o->position[goal];
    uint32_t count = 1;
    found[0] = (uint64_t)o->position[node] << 32 | node;
    o->seen[node] = ++o->stamp;
    for (uint32_t k = 0; k < count; k++)
        for (uint32_t a = o->head[way][(uint32_t)found[k]]; a != NONE; a = arcs[a].next[way]) {
            const uint32_t next = arcs[a].end[1 - way], position = o->position[next];
            o->index->steps++;
            if ((way == OUT ? position > bound : position < bound) || o->seen[next] == o->stamp) continue;
            o->seen[next] = o->stamp;
            o->via[next] = a;
            if (next == goal) return 0;
            found[count++] = (uint64_t)position << 32 | next;
        }
    dlab_solver_sort(found, count);
    return count;
}

bool dlab_solver_order_add(dlab_solver_order *o, uint32_t from, uint32_t to, uint32_t literal)
{
    if (o->position[from] > o->position[to]) {
        const uint32_t late = gather(o, OUT, to, from, o->moved);
        if (late == 0) return false;
        const uint64_t *after = o->moved, *before = o->moved + late;
        const uint32_t early = gather(o, IN, from, to, o->moved + late);
        for (uint32_t a = 0, b = 0; a + b < late + early;) {
            const uint32_t k = a + b;
            const bool first = b == early || (a < late && after[a] < before[b]);
            o->places[k] = (uint32_t)((first ? after[a++] : before[b++]) >> 32);
        }
        for (uint32_t b = 0; b < early; b++) o->position[(uint32_t)before[b]] = o->places[b];
        for (uint32_t a = 0; a < late; a++) o->position[(uint32_t)after[a]] = o->places[early + a];
    }
    dlab_solver_order_link(o, from, to, literal);
    return true;
}
