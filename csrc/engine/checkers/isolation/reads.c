/* The ledger's second pass: what each read returned, and what that shows of the order of the versions. */
#include <stdlib.h>
#include <string.h>

#include "engine/checkers/isolation/index.h"

/* One read while it is taken apart. */
typedef struct reading {
    dlab_isolation_index *l;
    dlab_isolation_index_key *key;
    dlab_isolation_index_read read;
    uint32_t written; /* the transaction's items below this one precede the read */
    uint32_t stamp;
    bool usable; /* it shows a state that other transactions left */
} reading;

static void report(reading *r, int32_t anomaly, uint32_t other, dlab_value other_value)
{
    dlab_isolation_index_report(r->l,
                                (dlab_isolation_witness){ anomaly, r->read.txn, other, r->key->name,
                                                          *r->read.value, other_value, NULL, 0, false });
}

static void report_item(reading *r, int32_t anomaly, uint32_t item)
{
    report(r, anomaly, r->l->items[item].txn, r->l->items[item].value);
}

/* Is this a value that a committed transaction wrote, seen for the first time in this read? */
static bool admit(reading *r, uint32_t i, dlab_value value)
{
    dlab_isolation_index *l = r->l;
    if (i == NONE) {
        if (dlab_history_at(l->history, r->read.txn)->returned < l->reader.untold)
            report(r, DLAB_ANOMALY_UNWRITTEN_VALUE, NONE, value);
        return false;
    }
    dlab_isolation_index_item *item = &l->items[i];
    dlab_isolation_index_txn *writer = &l->txns[item->txn];
    const bool again = item->stamp == r->stamp;
    item->stamp = r->stamp;
    if (again) report_item(r, DLAB_ANOMALY_DUPLICATE_ELEMENTS, i);
    if (writer->fate == FATE_UNKNOWN) writer->fate = FATE_COMMITTED, l->unknown_seen = true;
    if (writer->fate == FATE_ABORTED) report_item(r, DLAB_ANOMALY_G1A, i);
    if (item->txn == r->read.txn && i >= r->written) {
        report_item(r, DLAB_ANOMALY_FUTURE_READ, i);
        r->usable = false;
    }
    return !again && writer->fate == FATE_COMMITTED;
}

static void contradict(reading *r, uint32_t own)
{
    report_item(r, DLAB_ANOMALY_INTERNAL, own);
    r->usable = false;
}

static void extend(dlab_isolation_index *l, dlab_isolation_index_key *key, uint32_t i)
{
    l->items[i].place = key->length++, l->items[i].before = key->last;
    if (key->last == NONE) key->first = i;
    else l->items[key->last].after = i;
    key->last = i;
}

/* A list ends with the reader's own appends so far. */
static void take_tail(reading *r, const dlab_value *elements, uint32_t count)
{
    for (uint32_t own = r->key->own; own != NONE; own = r->l->items[own].own_before)
        if (count == 0 || memcmp(&elements[--count], &r->l->items[own].value, sizeof *elements) != 0) {
            contradict(r, own);
            return;
        }
}

static void take_list(reading *r, const dlab_value *elements, uint32_t count)
{
    dlab_isolation_index *l = r->l;
    dlab_isolation_index_key *key = r->key;
    uint32_t expected = key->first, aborted = NONE;
    bool fits = true, is_last = false;
    for (uint32_t k = 0; k < count; k++) {
        const bool same =
            expected != NONE && !memcmp(&l->items[expected].value, &elements[k], sizeof *elements);
        const uint32_t i = same ? expected : dlab_isolation_index_item_of(l, r->read.key, elements[k]);
        if (!admit(r, i, elements[k])) {
            if (i != NONE && l->txns[l->items[i].txn].fate == FATE_ABORTED) aborted = i, is_last = false;
            continue;
        }
        if (aborted != NONE && !(l->result->involved[l->items[i].txn] >> DLAB_ANOMALY_DIRTY_UPDATE & 1))
            dlab_isolation_index_report(
                l, (dlab_isolation_witness){ DLAB_ANOMALY_DIRTY_UPDATE, l->items[i].txn,
                                             l->items[aborted].txn, key->name, l->items[i].value,
                                             l->items[aborted].value, NULL, 0, false });
        aborted = NONE;
        if (l->items[i].txn != r->read.txn) r->read.version = i, is_last = true;
        if (fits && expected == NONE) {
            extend(l, key, i);
            key->longest = r->read.value, key->longest_txn = r->read.txn;
        } else if (fits && i != expected) {
            report(r, DLAB_ANOMALY_INCOMPATIBLE_ORDER, key->longest_txn, *key->longest);
            fits = false, key->incompatible = true;
        }
        expected = l->items[i].after;
    }
    if (is_last && l->items[r->read.version].own_after != NONE)
        report_item(r, DLAB_ANOMALY_G1B, l->items[r->read.version].own_after);
    take_tail(r, elements, count);
}

static void take_register(reading *r)
{
    dlab_isolation_index *l = r->l;
    const dlab_value value = *r->read.value;
    const bool initial =
        value.kind == DLAB_VALUE_NIL || dlab_value_equal(l->history, value, l->options.initial);
    const uint32_t i = initial ? NONE : dlab_isolation_index_item_of(l, r->read.key, value);
    if (!initial && !admit(r, i, value)) r->usable = false;
    if (i != NONE && l->items[i].txn != r->read.txn) {
        r->key->source = i;
        if (l->items[i].own_after != NONE && l->txns[l->items[i].txn].fate == FATE_COMMITTED)
            report_item(r, DLAB_ANOMALY_G1B, l->items[i].own_after);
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
    dlab_isolation_index *l = r->l;
    r->read.rows = (uint32_t)l->rows.count;
    for (uint32_t k = 0; k < count; k++) {
        const uint32_t i = dlab_isolation_index_item_of(l, r->read.key, elements[k]);
        if (!admit(r, i, elements[k]) || l->items[i].txn == r->read.txn) continue;
        if (dlab_buffer_push(&l->rows, l->memory, &i, 1, &l->err)) return;
        r->read.row_count++;
    }
    if (r->read.row_count > 1)
        qsort(ROWS(l->rows, uint32_t) + r->read.rows, r->read.row_count, sizeof(uint32_t), ascending);
    for (uint32_t own = r->key->own; own != NONE && r->usable; own = l->items[own].own_before)
        if (l->items[own].stamp != r->stamp) contradict(r, own);
}

static void take_read(reading *r)
{
    dlab_isolation_index *l = r->l;
    const dlab_value value = *r->read.value;
    const dlab_value *elements = value.count > 0 ? dlab_history_elements(l->history, value) : NULL;
    if (r->key->kind == KEY_LIST) take_list(r, elements, value.count);
    else if (r->key->kind == KEY_PREDICATE) take_rows(r, elements, value.count);
    else take_register(r);
    if (dlab_isolation_index_halts(l, 1 + value.count / 4) || !r->usable) return;
    r->read.earlier = r->key->read;
    if (r->read.earlier != NONE && l->reads[r->read.earlier].version != r->read.version)
        report(r, DLAB_ANOMALY_NON_REPEATABLE_READ, r->read.txn, *l->reads[r->read.earlier].value);
    r->key->read = l->read_count;
    l->reads[l->read_count++] = r->read;
}

static void take_write(dlab_isolation_index *l, dlab_isolation_index_key *key, uint32_t i)
{
    key->own = i, l->items[i].source = key->source;
    const dlab_isolation_index_item *source = key->source == NONE ? NULL : &l->items[key->source];
    if (source != NULL && l->txns[source->txn].fate == FATE_ABORTED)
        dlab_isolation_index_report(l, (dlab_isolation_witness){ DLAB_ANOMALY_DIRTY_UPDATE, l->items[i].txn,
                                                                 source->txn, key->name, l->items[i].value,
                                                                 source->value, NULL, 0, false });
}

void dlab_isolation_index_take_reads(dlab_isolation_index *l)
{
    uint32_t stamp = 0;
    for (uint32_t t = 0, length; t < l->count && !dlab_isolation_index_halts(l, 1); t++) {
        uint32_t written = l->txns[t].items;
        l->txns[t].reads = l->read_count;
        if (!l->txns[t].acknowledged || dlab_txn_length(&l->reader, t, &length, &l->err)) continue;
        for (uint32_t s = 0; s < length && l->err.code == DLAB_OK; s++) {
            dlab_txn_step step;
            if (dlab_txn_step_at(&l->reader, t, s, &step, &l->err)) return;
            const uint32_t k =
                step.writes ? l->items[written].key : dlab_isolation_index_key_of(l, *step.key);
            dlab_isolation_index_key *key = &l->keys[k];
            if (key->txn != t) key->txn = t, key->own = key->read = key->source = NONE;
            reading r = { l, key, { step.value, t, k, NONE, 0, 0, NONE, false }, written, ++stamp, true };
            if (step.writes) take_write(l, key, written++);
            else take_read(&r);
        }
        for (uint32_t r = l->txns[t].reads; r < l->read_count; r++)
            l->reads[r].writes = l->keys[l->reads[r].key].own != NONE;
    }
    l->txns[l->count].reads = l->read_count;
}

static void report_cyclic(dlab_isolation_index *l, uint32_t item, uint32_t earlier)
{
    const dlab_isolation_index_item *a = &l->items[item], *b = &l->items[earlier];
    dlab_isolation_index_report(l, (dlab_isolation_witness){ DLAB_ANOMALY_CYCLIC_VERSIONS, a->txn, b->txn,
                                                             l->keys[a->key].name, a->value, b->value, NULL,
                                                             0, false });
}

/* In a list, a transaction's appends keep their order. In a register, no value descends from itself. */
static void find_cyclic_versions(dlab_isolation_index *l)
{
    for (uint32_t i = 0; i < l->item_count; i++) l->items[i].stamp = NONE;
    for (uint32_t i = 0; i < l->item_count; i++) {
        const dlab_isolation_index_item *item = &l->items[i];
        if (item->place != NONE && item->own_before != NONE && !l->keys[item->key].incompatible &&
            l->items[item->own_before].place > item->place)
            report_cyclic(l, i, item->own_before);
        uint32_t at = i;
        while (at != NONE && l->items[at].stamp == NONE) l->items[at].stamp = i, at = l->items[at].source;
        if (at != NONE && l->items[at].stamp == i) report_cyclic(l, at, l->items[at].source);
    }
}

static bool will_be_loose(const dlab_isolation_index *l, const dlab_isolation_index_item *item)
{
    return item->place == NONE && l->txns[item->txn].fate == FATE_COMMITTED &&
           (item->own_after == NONE || l->keys[item->key].kind == KEY_PREDICATE);
}

static void gather_loose(dlab_isolation_index *l)
{
    for (uint32_t i = 0; i < l->item_count; i++)
        l->keys[l->items[i].key].loose_count += will_be_loose(l, &l->items[i]);
    for (uint32_t k = 0, total = 0; k < l->key_count; k++) {
        dlab_isolation_index_key *key = &l->keys[k];
        key->loose = total, total += key->loose_count, key->loose_count = 0, key->txn = NONE;
    }
    for (uint32_t i = 0; i < l->item_count; i++) {
        dlab_isolation_index_key *key = &l->keys[l->items[i].key];
        if (!will_be_loose(l, &l->items[i])) continue;
        l->items[i].place = key->length + key->loose_count;
        l->loose[key->loose + key->loose_count++] = i;
    }
}

static void gather_readers(dlab_isolation_index *l)
{
    uint32_t *of = l->readers_of;
    for (uint32_t r = 0; r < l->read_count; r++)
        of[dlab_isolation_index_version(l, l->reads[r].key, l->reads[r].version) + 2]++;
    for (uint32_t v = 0; v < l->item_count + l->key_count; v++) of[v + 2] += of[v + 1];
    for (uint32_t r = 0; r < l->read_count; r++)
        l->readers[of[dlab_isolation_index_version(l, l->reads[r].key, l->reads[r].version) + 1]++] = r;
}

static void find_lost_updates(dlab_isolation_index *l)
{
    for (uint32_t v = 0; v < l->item_count + l->key_count; v++) {
        const dlab_isolation_index_read *first = NULL;
        for (uint32_t k = l->readers_of[v]; k < l->readers_of[v + 1]; k++) {
            const dlab_isolation_index_read *read = &l->reads[l->readers[k]];
            if (!read->writes || l->keys[read->key].kind == KEY_PREDICATE) continue;
            if (first == NULL) first = read;
            if (first->txn != read->txn)
                dlab_isolation_index_report(l, (dlab_isolation_witness){ DLAB_ANOMALY_LOST_UPDATE, read->txn,
                                                                         first->txn, l->keys[read->key].name,
                                                                         *read->value, *first->value, NULL, 0,
                                                                         false });
        }
    }
}

void dlab_isolation_index_order_versions(dlab_isolation_index *l)
{
    l->loose = dlab_isolation_index_numbers(l, &l->arena, l->item_count);
    l->readers = dlab_isolation_index_numbers(l, &l->arena, l->read_count);
    l->readers_of = dlab_isolation_index_numbers(l, &l->arena, (size_t)l->item_count + l->key_count);
    if (dlab_isolation_index_halts(l, l->item_count)) return;
    /* The appends of one transaction stay together, so those that follow the last one seen are next. */
    for (uint32_t k = 0; k < l->key_count; k++)
        for (dlab_isolation_index_key *key = &l->keys[k]; key->last != NONE;) {
            const uint32_t next = l->items[key->last].own_after;
            if (next == NONE || l->items[next].place != NONE) break;
            extend(l, key, next);
        }
    find_cyclic_versions(l);
    gather_loose(l);
    gather_readers(l);
    if (l->options.bug != DLAB_ISOLATION_BUG_NO_RW_EDGES) find_lost_updates(l);
}
