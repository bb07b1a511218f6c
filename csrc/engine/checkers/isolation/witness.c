/* Turns a cycle of the graph into a witness: its anomaly, its shortest form, and the values behind each
 * edge. */
#include <string.h>

#include "engine/checkers/isolation/graph.h"

enum { SHORTCUTS_MAX = 2000 }; /* longer cycles are not searched for shortcuts through real time */

int32_t dlab_txn_shape(const dlab_hop *hops, size_t count)
{
    unsigned kinds = 0, missed = 0;
    bool adjacent = false;
    for (size_t k = 0; k < count; k++) {
        kinds |= hops[k].kind;
        missed += (hops[k].kind & MISSED) != 0;
        adjacent |= hops[k].kind & MISSED && hops[k + 1 < count ? k + 1 : 0].kind & MISSED;
    }
    const int32_t shape = adjacent      ? (kinds & PREDICATE_RW ? DLAB_ANOMALY_G2 : DLAB_ANOMALY_G2_ITEM)
                          : missed > 1  ? DLAB_ANOMALY_G_NONADJACENT
                          : missed == 1 ? DLAB_ANOMALY_G_SINGLE
                          : kinds & WR  ? DLAB_ANOMALY_G1C
                                        : DLAB_ANOMALY_G0;
    return shape + DLAB_CYCLE_SHAPES * (kinds & REALTIME ? 2 : kinds & PROCESS ? 1 : 0);
}

/* Drop the instants, and the transactions in the middle of a run of process edges or of real-time edges. */
static size_t contract(const dlab_isolation_index *index, dlab_hop *hops, size_t count)
{
    size_t kept = 0;
    uint8_t arrived = hops[count - 1].kind;
    for (size_t k = 0; k < count; k++) {
        const dlab_hop hop = hops[k];
        if (hop.node < index->count && !(hop.kind & ORDERS && hop.kind == arrived)) hops[kept++] = hop;
        arrived = hop.kind;
    }
    return kept;
}

/* Replace a stretch without rw edges by one edge of real time, where that holds. */
static size_t cut_short(const dlab_isolation_index *index, dlab_hop *hops, size_t count)
{
    for (size_t k = 0; k < count; k++) {
        const dlab_operation *from = dlab_history_at(index->history, hops[k].node);
        size_t end = k;
        for (size_t j = k + 1; j < count + (k > 0) && index->txns[hops[k].node].acknowledged; j++) {
            if (hops[j - 1].kind & MISSED) break;
            if (from->returned < dlab_history_at(index->history, hops[j % count].node)->called) end = j;
        }
        if (end < k + 2) continue;
        hops[k].kind = REALTIME;
        memmove(hops + k + 1, hops + end, (count - end) * sizeof *hops);
        count -= end - k - 1;
    }
    return count;
}

/* How sure it is that `item` is a later version than `version` of its key. */
enum { UNRELATED, ASSUMED, CERTAIN };

static int follows(const dlab_isolation_index *index, uint32_t version, uint32_t item)
{
    if (index->items[item].place == NONE || index->keys[index->items[item].key].incompatible)
        return UNRELATED;
    if (dlab_isolation_index_is_loose(index, version) && dlab_isolation_index_builds_on(index, item, version))
        return CERTAIN;
    if (version != NONE && index->items[item].place <= index->items[version].place) return UNRELATED;
    return dlab_isolation_index_is_loose(index, version) ? ASSUMED : CERTAIN;
}

static int describe_ww(dlab_isolation_index *index, dlab_dependency *edge)
{
    int best = UNRELATED;
    for (uint32_t b = index->txns[edge->to + 1].items; b-- > index->txns[edge->to].items;)
        index->keys[index->items[b].key].own = b;
    for (uint32_t a = index->txns[edge->from + 1].items; a-- > index->txns[edge->from].items;) {
        const dlab_isolation_index_key *key = &index->keys[index->items[a].key];
        if (key->own == NONE || index->items[key->own].txn != edge->to || key->kind == KEY_PREDICATE)
            continue;
        for (uint32_t b = key->own; b != NONE && best < CERTAIN && !dlab_isolation_index_halts(index, 1);
             b = index->items[b].own_after) {
            if (follows(index, a, b) <= best) continue;
            best = follows(index, a, b);
            edge->key = key->name;
            edge->value = index->items[a].value;
            edge->other_value = index->items[b].value;
        }
    }
    return best;
}

/* An edge between a read and a write: wr or rw. */
static void describe_read(dlab_isolation_index *index, dlab_dependency *edge)
{
    const bool wr = edge->kind == DLAB_DEPENDENCY_WR;
    const uint32_t writer = wr ? edge->from : edge->to, reader = wr ? edge->to : edge->from;
    int best = UNRELATED;
    dlab_isolation_index_focus(index, reader);
    for (uint32_t i = index->txns[writer].items; i < index->txns[writer + 1].items; i++) {
        const dlab_isolation_index_key *key = &index->keys[index->items[i].key];
        const bool predicate = key->kind == KEY_PREDICATE;
        if (key->txn != reader || (!wr && predicate != (edge->kind == DLAB_DEPENDENCY_PREDICATE_RW)))
            continue;
        for (uint32_t r = key->read; r != NONE && best < CERTAIN; r = index->reads[r].earlier) {
            const dlab_isolation_index_read *read = &index->reads[r];
            const int sure = wr          ? dlab_isolation_index_sees(index, read, i) + (read->version == i)
                             : predicate ? CERTAIN * dlab_isolation_index_misses(index, read, i)
                                         : follows(index, read->version, i);
            if (sure <= best) continue;
            best = sure;
            edge->key = key->name;
            edge->value = wr ? index->items[i].value : *read->value;
            edge->other_value = wr ? *read->value : index->items[i].value;
        }
    }
}

dlab_isolation_witness dlab_txn_witness(dlab_isolation_index *index, dlab_hop *hops, size_t count)
{
    count = contract(index, hops, count);
    const int32_t order = dlab_txn_shape(hops, count) / DLAB_CYCLE_SHAPES;
    if (order == 2 && count <= SHORTCUTS_MAX) count = cut_short(index, hops, count);
    dlab_isolation_witness witness = { dlab_txn_shape(hops, count), .transaction = NONE, .other = NONE };
    dlab_dependency *edges = dlab_arena_alloc(&index->result->arena, count, sizeof *edges, &index->err);
    size_t first = 0;
    if (edges == NULL) return witness;
    for (size_t k = 1; k < count; k++)
        if (hops[k].node < hops[first].node) first = k;
    for (size_t k = 0; k < count && !dlab_isolation_index_halts(index, 1); k++) {
        const dlab_hop hop = hops[(first + k) % count];
        dlab_dependency edge = { hop.node, hops[(first + k + 1) % count].node,
                                 .kind = __builtin_ctz(hop.kind) };
        dlab_dependency *last = witness.count > 0 ? &edges[witness.count - 1] : NULL;
        if (hop.kind == WW) (void)describe_ww(index, &edge);
        else if (!(hop.kind & ORDERS)) describe_read(index, &edge);
        /* Successive versions of one key make one edge. */
        if (last != NULL && hop.kind == WW && last->kind == edge.kind && last->from != edge.to &&
            dlab_value_equal(index->history, last->key, edge.key)) {
            dlab_dependency whole = { last->from, edge.to, .kind = edge.kind };
            if (describe_ww(index, &whole) != UNRELATED) {
                edge = whole;
                witness.count--;
            }
        }
        edges[witness.count++] = edge;
    }
    witness.edges = edges;
    witness.transaction = edges[0].from;
    witness.other = edges[0].to;
    return witness;
}

void dlab_txn_record(dlab_isolation_index *index, dlab_isolation_witness witness)
{
    dlab_anomaly_result *found = &index->result->anomaly[witness.anomaly];
    if (found->witness.anomaly != DLAB_NO_ANOMALY) return;
    found->witness = witness;
    found->count += found->count == 0;
    index->result->found |= 1u << witness.anomaly;
    for (uint32_t k = 0; k < witness.count; k++)
        index->result->involved[witness.edges[k].from] |= 1u << witness.anomaly;
}
