/* The second pass of the index: what each read returned, and what that shows about the order of the
 * versions. */
#include <stdlib.h>
#include <string.h>

#include "engine/checkers/isolation/index.h"

/* The context for indexing one read. */
typedef struct reading {
    dlab_isolation_index *index;
    dlab_isolation_index_key *key;
    dlab_isolation_index_read read;
    uint32_t written; /* the transaction's items below this one precede the read */
    uint32_t stamp;
    bool usable; /* it shows a state that other transactions left */
} reading;

static void report(reading *r, int32_t anomaly, uint32_t other, dlab_value other_value)
{
    dlab_isolation_index_report(r->index,
                                (dlab_isolation_witness){ anomaly, r->read.txn, other, r->key->name,
                                                          *r->read.value, other_value, NULL, 0, false });
}

static void report_item(reading *r, int32_t anomaly, uint32_t item)
{
    report(r, anomaly, r->index->items[item].txn, r->index->items[item].value);
}

/* Report the anomalies of reading item i. Returns true if a committed transaction wrote it and this read has
 * not shown it before. */
static bool admit(reading *r, uint32_t i, dlab_value value)
{
    dlab_isolation_index *index = r->index;
    if (i == NONE) {
        if (dlab_history_at(index->history, r->read.txn)->returned < index->reader.first_unreported)
            report(r, DLAB_ANOMALY_UNWRITTEN_VALUE, NONE, value);
        return false;
    }
    dlab_isolation_index_item *item = &index->items[i];
    dlab_isolation_index_txn *writer = &index->txns[item->txn];
    const bool again = item->stamp == r->stamp;
    item->stamp = r->stamp;
    if (again) report_item(r, DLAB_ANOMALY_DUPLICATE_ELEMENTS, i);
    if (writer->status == TXN_UNKNOWN) {
        writer->status = TXN_COMMITTED;
        index->unknown_seen = true;
    }
    if (writer->status == TXN_ABORTED) report_item(r, DLAB_ANOMALY_G1A, i);
    if (item->txn == r->read.txn && i >= r->written) {
        report_item(r, DLAB_ANOMALY_FUTURE_READ, i);
        r->usable = false;
    }
    return !again && writer->status == TXN_COMMITTED;
}

static void contradict(reading *r, uint32_t own)
{
    report_item(r, DLAB_ANOMALY_INTERNAL, own);
    r->usable = false;
}

static void extend(dlab_isolation_index *index, dlab_isolation_index_key *key, uint32_t i)
{
    index->items[i].place = key->length++;
    index->items[i].before = key->last;
    if (key->last == NONE) key->first = i;
    else index->items[key->last].after = i;
    key->last = i;
}

/* Check that a list ends with the reader's own appends so far. */
static void take_tail(reading *r, const dlab_value *elements, uint32_t count)
{
    for (uint32_t own = r->key->own; own != NONE; own = r->index->items[own].own_before)
        if (count == 0 || memcmp(&elements[--count], &r->index->items[own].value, sizeof *elements) != 0) {
            contradict(r, own);
            return;
        }
}

static void take_list(reading *r, const dlab_value *elements, uint32_t count)
{
    dlab_isolation_index *index = r->index;
    dlab_isolation_index_key *key = r->key;
    uint32_t expected = key->first, aborted = NONE;
    bool fits = true, is_last = false;
    for (uint32_t k = 0; k < count; k++) {
        const bool same =
            expected != NONE && !memcmp(&index->items[expected].value, &elements[k], sizeof *elements);
        const uint32_t i = same ? expected : dlab_isolation_index_item_of(index, r->read.key, elements[k]);
        if (!admit(r, i, elements[k])) {
            if (i != NONE && index->txns[index->items[i].txn].status == TXN_ABORTED) {
                aborted = i;
                is_last = false;
            }
            continue;
        }
        if (aborted != NONE &&
            !(index->result->involved[index->items[i].txn] >> DLAB_ANOMALY_DIRTY_UPDATE & 1))
            dlab_isolation_index_report(
                index, (dlab_isolation_witness){ DLAB_ANOMALY_DIRTY_UPDATE, index->items[i].txn,
                                                 index->items[aborted].txn, key->name, index->items[i].value,
                                                 index->items[aborted].value, NULL, 0, false });
        aborted = NONE;
        if (index->items[i].txn != r->read.txn) {
            r->read.version = i;
            is_last = true;
        }
        if (fits && expected == NONE) {
            extend(index, key, i);
            key->longest = r->read.value;
            key->longest_txn = r->read.txn;
        } else if (fits && i != expected) {
            report(r, DLAB_ANOMALY_INCOMPATIBLE_ORDER, key->longest_txn, *key->longest);
            fits = false;
            key->incompatible = true;
        }
        expected = index->items[i].after;
    }
    if (is_last && index->items[r->read.version].own_after != NONE)
        report_item(r, DLAB_ANOMALY_G1B, index->items[r->read.version].own_after);
    take_tail(r, elements, count);
}

static void take_register(reading *r)
{
    dlab_isolation_index *index = r->index;
    const dlab_value value = *r->read.value;
    const bool initial =
        value.kind == DLAB_VALUE_NIL || dlab_value_equal(index->history, value, index->options.initial);
    const uint32_t i = initial ? NONE : dlab_isolation_index_item_of(index, r->read.key, value);
    if (!initial && !admit(r, i, value)) r->usable = false;
    if (i != NONE && index->items[i].txn != r->read.txn) {
        r->key->source = i;
        if (index->items[i].own_after != NONE && index->txns[index->items[i].txn].status == TXN_COMMITTED)
            report_item(r, DLAB_ANOMALY_G1B, index->items[i].own_after);
    }
    if (r->key->own != NONE && i != r->key->own) contradict(r, r->key->own);
    r->usable &= r->key->own == NONE;
    r->read.version = i;
}

static int ascending(const void *a, const void *b)
{
    const uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

static void take_rows(reading *r, const dlab_value *elements, uint32_t count)
{
    dlab_isolation_index *index = r->index;
    r->read.rows = (uint32_t)index->rows.count;
    for (uint32_t k = 0; k < count; k++) {
        const uint32_t i = dlab_isolation_index_item_of(index, r->read.key, elements[k]);
        if (!admit(r, i, elements[k]) || index->items[i].txn == r->read.txn) continue;
        if (dlab_rows_push(&index->rows, index->memory, &index->err, i)) return;
        r->read.row_count++;
    }
    if (r->read.row_count > 1)
        qsort(index->rows.rows + r->read.rows, r->read.row_count, sizeof(uint32_t), ascending);
    for (uint32_t own = r->key->own; own != NONE && r->usable; own = index->items[own].own_before)
        if (index->items[own].stamp != r->stamp) contradict(r, own);
}

static void take_read(reading *r)
{
    dlab_isolation_index *index = r->index;
    const dlab_value value = *r->read.value;
    const dlab_value *elements = value.count > 0 ? dlab_history_elements(index->history, value) : NULL;
    if (r->key->kind == KEY_LIST) take_list(r, elements, value.count);
    else if (r->key->kind == KEY_PREDICATE) take_rows(r, elements, value.count);
    else take_register(r);
    if (dlab_isolation_index_halts(index, 1 + value.count / 4) || !r->usable) return;
    r->read.earlier = r->key->read;
    if (r->read.earlier != NONE && index->reads[r->read.earlier].version != r->read.version)
        report(r, DLAB_ANOMALY_NON_REPEATABLE_READ, r->read.txn, *index->reads[r->read.earlier].value);
    r->key->read = index->read_count;
    index->reads[index->read_count++] = r->read;
}

static void take_write(dlab_isolation_index *index, dlab_isolation_index_key *key, uint32_t i)
{
    key->own = i;
    index->items[i].source = key->source;
    const dlab_isolation_index_item *source = key->source == NONE ? NULL : &index->items[key->source];
    if (source != NULL && index->txns[source->txn].status == TXN_ABORTED)
        dlab_isolation_index_report(index,
                                    (dlab_isolation_witness){ DLAB_ANOMALY_DIRTY_UPDATE, index->items[i].txn,
                                                              source->txn, key->name, index->items[i].value,
                                                              source->value, NULL, 0, false });
}

void dlab_isolation_index_take_reads(dlab_isolation_index *index)
{
    uint32_t stamp = 0;
    for (uint32_t t = 0, length; t < index->count && !dlab_isolation_index_halts(index, 1); t++) {
        uint32_t written = index->txns[t].items;
        index->txns[t].reads = index->read_count;
        if (!index->txns[t].acknowledged || dlab_txn_length(&index->reader, t, &length, &index->err))
            continue;
        for (uint32_t s = 0; s < length && index->err.code == DLAB_OK; s++) {
            dlab_txn_step step;
            if (dlab_txn_step_at(&index->reader, t, s, &step, &index->err)) return;
            const uint32_t k =
                step.writes ? index->items[written].key : dlab_isolation_index_key_of(index, *step.key);
            dlab_isolation_index_key *key = &index->keys[k];
            if (key->txn != t) {
                key->txn = t;
                key->own = key->read = key->source = NONE;
            }
            reading r = { index, key, { step.value, t, k, NONE, 0, 0, NONE, false }, written, ++stamp, true };
            if (step.writes) take_write(index, key, written++);
            else take_read(&r);
        }
        for (uint32_t r = index->txns[t].reads; r < index->read_count; r++)
            index->reads[r].writes = index->keys[index->reads[r].key].own != NONE;
    }
    index->txns[index->count].reads = index->read_count;
}

static void report_cyclic(dlab_isolation_index *index, uint32_t item, uint32_t earlier)
{
    const dlab_isolation_index_item *a = &index->items[item], *b = &index->items[earlier];
    dlab_isolation_index_report(index, (dlab_isolation_witness){ DLAB_ANOMALY_CYCLIC_VERSIONS, a->txn, b->txn,
                                                                 index->keys[a->key].name, a->value, b->value,
                                                                 NULL, 0, false });
}

/* Report versions that precede themselves: appends of one transaction that a list shows out of order, and
 * register values that descend from themselves. */
static void find_cyclic_versions(dlab_isolation_index *index)
{
    for (uint32_t i = 0; i < index->item_count; i++) index->items[i].stamp = NONE;
    for (uint32_t i = 0; i < index->item_count; i++) {
        const dlab_isolation_index_item *item = &index->items[i];
        if (item->place != NONE && item->own_before != NONE && !index->keys[item->key].incompatible &&
            index->items[item->own_before].place > item->place)
            report_cyclic(index, i, item->own_before);
        uint32_t at = i;
        while (at != NONE && index->items[at].stamp == NONE) {
            index->items[at].stamp = i;
            at = index->items[at].source;
        }
        if (at != NONE && index->items[at].stamp == i) report_cyclic(index, at, index->items[at].source);
    }
}

static bool will_be_loose(const dlab_isolation_index *index, const dlab_isolation_index_item *item)
{
    return item->place == NONE && index->txns[item->txn].status == TXN_COMMITTED &&
           (item->own_after == NONE || index->keys[item->key].kind == KEY_PREDICATE);
}

static void gather_loose(dlab_isolation_index *index)
{
    for (uint32_t i = 0; i < index->item_count; i++)
        index->keys[index->items[i].key].loose_count += will_be_loose(index, &index->items[i]);
    for (uint32_t k = 0, total = 0; k < index->key_count; k++) {
        dlab_isolation_index_key *key = &index->keys[k];
        key->loose = total;
        total += key->loose_count;
        key->loose_count = 0;
        key->txn = NONE;
    }
    for (uint32_t i = 0; i < index->item_count; i++) {
        dlab_isolation_index_key *key = &index->keys[index->items[i].key];
        if (!will_be_loose(index, &index->items[i])) continue;
        index->items[i].place = key->length + key->loose_count;
        index->loose[key->loose + key->loose_count++] = i;
    }
}

static void gather_readers(dlab_isolation_index *index)
{
    uint32_t *of = index->readers_of;
    for (uint32_t r = 0; r < index->read_count; r++)
        of[dlab_isolation_index_version(index, index->reads[r].key, index->reads[r].version) + 2]++;
    for (uint32_t v = 0; v < index->item_count + index->key_count; v++) of[v + 2] += of[v + 1];
    for (uint32_t r = 0; r < index->read_count; r++)
        index->readers[of[dlab_isolation_index_version(index, index->reads[r].key, index->reads[r].version) +
                          1]++] = r;
}

static void find_lost_updates(dlab_isolation_index *index)
{
    for (uint32_t v = 0; v < index->item_count + index->key_count; v++) {
        const dlab_isolation_index_read *first = NULL;
        for (uint32_t k = index->readers_of[v]; k < index->readers_of[v + 1]; k++) {
            const dlab_isolation_index_read *read = &index->reads[index->readers[k]];
            if (!read->writes || index->keys[read->key].kind == KEY_PREDICATE) continue;
            if (first == NULL) first = read;
            if (first->txn != read->txn)
                dlab_isolation_index_report(
                    index, (dlab_isolation_witness){ DLAB_ANOMALY_LOST_UPDATE, read->txn, first->txn,
                                                     index->keys[read->key].name, *read->value, *first->value,
                                                     NULL, 0, false });
        }
    }
}

void dlab_isolation_index_order_versions(dlab_isolation_index *index)
{
    index->loose = dlab_isolation_index_numbers(index, &index->arena, index->item_count);
    index->readers = dlab_isolation_index_numbers(index, &index->arena, index->read_count);
    index->readers_of =
        dlab_isolation_index_numbers(index, &index->arena, (size_t)index->item_count + index->key_count);
    if (dlab_isolation_index_halts(index, index->item_count)) return;
    /* The appends of one transaction stay together, so those that follow the last one seen are next. */
    for (uint32_t k = 0; k < index->key_count; k++)
        for (dlab_isolation_index_key *key = &index->keys[k]; key->last != NONE;) {
            const uint32_t next = index->items[key->last].own_after;
            if (next == NONE || index->items[next].place != NONE) break;
            extend(index, key, next);
        }
    find_cyclic_versions(index);
    gather_loose(index);
    gather_readers(index);
    if (index->options.bug != DLAB_ISOLATION_BUG_NO_RW_EDGES) find_lost_updates(index);
}
