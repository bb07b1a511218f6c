/* The tables of the index, and its first pass, which collects transactions, sessions, keys and writes. */
#include "engine/checkers/isolation/index.h"

#include <stdlib.h>

#include "engine/containers/bisect.h"
#include "engine/containers/index.h"

struct dlab_isolation_index_slot {
    uint64_t a, b;
    uint32_t number, used;
};

typedef struct dlab_isolation_index_slot pair_slot;

static inline bool is_used(const pair_slot *slot) { return slot->used; }

static inline bool same_pair(const void *unused, const pair_slot *slot, const pair_slot *key)
{
    (void)unused;
    return slot->a == key->a && slot->b == key->b;
}

static inline uint64_t hash_pair(const void *unused, const pair_slot *slot)
{
    const uint64_t hash = (slot->a ^ slot->a >> 32) * 0x9e3779b97f4a7c15u + slot->b * 0xc2b2ae3d27d4eb4fu;
    (void)unused;
    return (hash ^ hash >> 29) * 0xbf58476d1ce4e5b9u >> 32;
}

DLAB_DEFINE_INDEX(pair_index, pair_slot, const void *, const pair_slot *, is_used, same_pair, hash_pair);

static pair_slot *slot_of(const dlab_isolation_index_table *table, uint64_t a, uint64_t b)
{
    const pair_slot key = { .a = a, .b = b };
    return pair_index_find(NULL, table->slots, table->size, hash_pair(NULL, &key), &key);
}

void dlab_isolation_index_table_free(dlab_isolation_index *index, dlab_isolation_index_table *table)
{
    if (table->slots != NULL)
        dlab_memory_free(index->memory, table->slots, table->size * sizeof *table->slots);
    *table = (dlab_isolation_index_table){ 0 };
}

static bool reserve(dlab_isolation_index *index, dlab_isolation_index_table *table, size_t count)
{
    if (4 * count < 3 * table->size) return true;
    dlab_isolation_index_table grown = { .size = 16, .count = table->count };
    while (4 * count >= 3 * grown.size) grown.size *= 2;
    grown.slots = dlab_memory_zeroed(index->memory, grown.size * sizeof *grown.slots, &index->err);
    if (grown.slots == NULL) return false;
    pair_index_rehash(NULL, table->slots, table->size, grown.slots, grown.size);
    dlab_isolation_index_table_free(index, table);
    *table = grown;
    return true;
}

uint32_t *dlab_isolation_index_table_at(dlab_isolation_index *index, dlab_isolation_index_table *table,
                                        uint64_t a, uint64_t b)
{
    if (!reserve(index, table, table->count + 1)) return NULL;
    pair_slot *slot = slot_of(table, a, b);
    table->count += !slot->used;
    if (!slot->used) *slot = (pair_slot){ a, b, NONE, true };
    return &slot->number;
}

static uint32_t look_up(const dlab_isolation_index_table *table, uint64_t a, uint64_t b)
{
    const pair_slot *slot = table->size > 0 ? slot_of(table, a, b) : NULL;
    return slot != NULL && slot->used ? slot->number : NONE;
}

uint32_t dlab_isolation_index_key_of(dlab_isolation_index *index, dlab_value name)
{
    return look_up(&index->key_table, (uint64_t)name.number, name.kind);
}

uint32_t dlab_isolation_index_item_of(dlab_isolation_index *index, uint32_t key, dlab_value value)
{
    return look_up(&index->item_table, (uint64_t)value.number, (uint64_t)key << 8 | value.kind);
}

void dlab_isolation_index_poll(dlab_isolation_index *index)
{
    const uint64_t steps = index->steps - index->polled;
    index->polled = index->steps;
    if (index->options.poll != NULL && index->err.code == DLAB_OK &&
        index->options.poll(index->options.poll_arg, steps))
        (void)dlab_fail(&index->err, DLAB_ESTOP, "the check of isolation was stopped");
}

void dlab_isolation_index_report(dlab_isolation_index *index, dlab_isolation_witness witness)
{
    dlab_anomaly_result *found = &index->result->anomaly[witness.anomaly];
    const uint32_t bit = 1u << witness.anomaly;
    if (index->result->involved[witness.transaction] & bit) return;
    index->result->involved[witness.transaction] |= bit;
    index->result->found |= bit;
    if (found->count++ == 0) found->witness = witness;
}

static uint32_t enter_key(dlab_isolation_index *index, const dlab_txn_step *step, uint32_t t)
{
    static const char *const kinds[] = { "", "a list", "a register", "a predicate" };
    uint32_t *number =
        dlab_isolation_index_table_at(index, &index->key_table, (uint64_t)step->key->number, step->key->kind);
    if (number == NULL) return NONE;
    if (*number == NONE) {
        const dlab_isolation_index_key fresh = {
            .name = *step->key, .first = NONE, .last = NONE, .txn = NONE
        };
        if (dlab_rows_push(&index->key_rows, index->memory, &index->err, fresh)) return NONE;
        index->keys = index->key_rows.rows;
        *number = index->key_count++;
    }
    dlab_isolation_index_key *key = &index->keys[*number];
    if (key->kind == KEY_UNUSED) key->kind = step->kind;
    if (step->kind == KEY_UNUSED || step->kind == key->kind) return *number;
    char name[60];
    (void)dlab_value_format(index->history, key->name, name, sizeof name);
    (void)dlab_fail(&index->err, DLAB_ETYPE,
                    "transaction %u uses key %s as %s, but it was used as %s before: a key has one kind", t,
                    name, kinds[step->kind], kinds[key->kind]);
    return NONE;
}

static void enter_write(dlab_isolation_index *index, const dlab_txn_step *step, uint32_t k, uint32_t t)
{
    dlab_isolation_index_key *key = &index->keys[k];
    const dlab_value value = *step->value;
    uint32_t *number = dlab_isolation_index_table_at(index, &index->item_table, (uint64_t)value.number,
                                                     (uint64_t)k << 8 | value.kind);
    if (number == NULL) return;
    const bool initial =
        key->kind == KEY_REGISTER && dlab_value_equal(index->history, value, index->options.initial);
    if (*number != NONE || initial) {
        char name[60], text[60];
        (void)dlab_value_format(index->history, key->name, name, sizeof name);
        (void)dlab_value_format(index->history, value, text, sizeof text);
        (void)dlab_fail(&index->err, DLAB_EINVAL,
                        "transaction %u writes %s to key %s, which %s: each write needs a value of its own, "
                        "so that a read tells which write it saw",
                        t, text, name, initial ? "is the initial value" : "was written before");
        return;
    }
    const uint32_t own = key->txn == t ? key->own : NONE;
    *number = index->item_count++;
    index->items[*number] = (dlab_isolation_index_item){ value, k, t, own, NONE, NONE, NONE, NONE, NONE, 0 };
    if (own != NONE) index->items[own].own_after = *number;
    key->txn = t;
    key->own = *number;
    index->predicates |= key->kind == KEY_PREDICATE;
    index->registers |= key->kind == KEY_REGISTER;
}

static void take_writes(dlab_isolation_index *index)
{
    for (uint32_t t = 0, length; t < index->count; t++) {
        if (dlab_txn_length(&index->reader, t, &length, &index->err) ||
            dlab_isolation_index_halts(index, 1 + length))
            return;
        index->txns[t].items = index->item_count;
        for (uint32_t k = 0; k < length && index->err.code == DLAB_OK; k++) {
            dlab_txn_step step;
            if (dlab_txn_step_at(&index->reader, t, k, &step, &index->err)) return;
            const uint32_t key = enter_key(index, &step, t);
            if (key != NONE && step.writes) enter_write(index, &step, key, t);
        }
    }
    index->txns[index->count].items = index->item_count;
    for (uint32_t k = 0; k < index->key_count; k++) index->keys[k].txn = NONE;
}

static void take_sessions(dlab_isolation_index *index)
{
    dlab_isolation_index_table last = { 0 };
    for (uint32_t t = 0; t < index->count && !dlab_isolation_index_halts(index, 1); t++) {
        const dlab_operation *op = dlab_history_at(index->history, t);
        uint32_t *before = dlab_isolation_index_table_at(index, &last, (uint64_t)op->process, 0);
        if (before == NULL) break;
        const bool ok = op->outcome == DLAB_HISTORY_OK;
        const bool failed =
            op->outcome == DLAB_HISTORY_FAIL && index->options.fail_semantics != DLAB_FAIL_MAYBE;
        index->txns[t].status = ok                                ? TXN_COMMITTED
                                : failed || index->unknown_aborts ? TXN_ABORTED
                                                                  : TXN_UNKNOWN;
        index->txns[t].acknowledged = ok;
        index->txns[t].before = *before;
        if (ok) *before = t;
    }
    dlab_isolation_index_table_free(index, &last);
}

/* Count the reads and writes, and allocate their arrays. */
static void measure(dlab_isolation_index *index)
{
    size_t writes = 0, reads = 0;
    for (uint32_t t = 0, length; t < index->count; t++) {
        if (dlab_txn_length(&index->reader, t, &length, &index->err) ||
            dlab_isolation_index_halts(index, 1 + length))
            return;
        for (uint32_t k = 0; k < length; k++) {
            dlab_txn_step step;
            if (dlab_txn_step_at(&index->reader, t, k, &step, &index->err)) return;
            writes += step.writes;
            reads += !step.writes;
        }
    }
    if (writes + reads + index->count > 500000000) {
        (void)dlab_fail(&index->err, DLAB_ELIMIT, "the history has %zu steps; at most 5e8 can be checked",
                        writes + reads + index->count);
        return;
    }
    index->guided_steps_max = index->options.steps_max;
    if (index->options.steps_max == 0) {
        index->options.steps_max = 20000000 + 200 * (uint64_t)(writes + reads);
        index->guided_steps_max = 4 * index->options.steps_max;
    }
    index->txns = dlab_arena_alloc(&index->arena, index->count + 1, sizeof *index->txns, &index->err);
    index->items = dlab_arena_alloc(&index->arena, writes + 1, sizeof *index->items, &index->err);
    index->reads = dlab_arena_alloc(&index->arena, reads + 1, sizeof *index->reads, &index->err);
    (void)reserve(index, &index->item_table, writes + 1);
}

int dlab_isolation_index_open(dlab_isolation_index *index)
{
    index->arena.memory = index->memory;
    index->reader = dlab_txn_reader_of(index->history);
    index->count = (uint32_t)dlab_history_count(index->history);
    measure(index);
    if (index->err.code == DLAB_OK) take_sessions(index);
    if (index->err.code == DLAB_OK) take_writes(index);
    if (index->err.code == DLAB_OK) dlab_isolation_index_take_reads(index);
    dlab_isolation_index_table_free(index, &index->item_table);
    if (index->err.code == DLAB_OK) dlab_isolation_index_order_versions(index);
    return index->err.code;
}

void dlab_isolation_index_close(dlab_isolation_index *index)
{
    dlab_isolation_index_table_free(index, &index->key_table);
    dlab_rows_free(&index->key_rows, index->memory);
    dlab_rows_free(&index->rows, index->memory);
    dlab_arena_free(&index->arena);
}

bool dlab_isolation_index_sees(const dlab_isolation_index *index, const dlab_isolation_index_read *read,
                               uint32_t item)
{
    const dlab_isolation_index_key *key = &index->keys[read->key];
    if (key->kind == KEY_PREDICATE) {
        const uint32_t end = read->rows + read->row_count;
        const uint32_t at = DLAB_FIRST_WHERE(uint32_t, k, read->rows, end, index->rows.rows[k] >= item);
        return at < end && index->rows.rows[at] == item;
    }
    if (key->kind != KEY_LIST || key->incompatible || read->version == NONE) return read->version == item;
    return index->items[item].place <= index->items[read->version].place;
}

bool dlab_isolation_index_misses(const dlab_isolation_index *index, const dlab_isolation_index_read *read,
                                 uint32_t item)
{
    const dlab_isolation_index_key *key = &index->keys[read->key];
    if (index->items[item].place == NONE || key->incompatible) return false;
    if (key->kind == KEY_PREDICATE) return !dlab_isolation_index_sees(index, read, item);
    return read->version == NONE || index->items[item].place > index->items[read->version].place;
}

bool dlab_isolation_index_builds_on(const dlab_isolation_index *index, uint32_t item, uint32_t version)
{
    if (index->items[item].place == NONE) return false;
    const uint32_t writer = index->items[item].txn, end = index->readers_of[version + 1];
    const uint32_t at = DLAB_FIRST_WHERE(uint32_t, k, index->readers_of[version], end,
                                         index->reads[index->readers[k]].txn >= writer);
    return at < end && index->reads[index->readers[at]].txn == writer;
}

uint32_t dlab_isolation_index_next(const dlab_isolation_index *index, uint32_t k, uint32_t version)
{
    const dlab_isolation_index_key *key = &index->keys[k];
    if (version != NONE && index->items[version].place == NONE) return NONE;
    const uint32_t place = version == NONE ? 0 : index->items[version].place + 1;
    if (place < key->length) return version == NONE ? key->first : index->items[version].after;
    return place - key->length < key->loose_count ? index->loose[key->loose + place - key->length] : NONE;
}

uint32_t dlab_isolation_index_previous(const dlab_isolation_index *index, uint32_t item)
{
    const dlab_isolation_index_key *key = &index->keys[index->items[item].key];
    const uint32_t place = index->items[item].place;
    if (place == NONE || key->kind == KEY_PREDICATE) return NONE;
    if (place < key->length) return index->items[item].before;
    return place == key->length ? key->last : index->loose[key->loose + place - key->length - 1];
}

void dlab_isolation_index_focus(dlab_isolation_index *index, uint32_t t)
{
    for (uint32_t r = index->txns[t].reads; r < index->txns[t + 1].reads; r++) {
        index->keys[index->reads[r].key].txn = t;
        index->keys[index->reads[r].key].read = r;
    }
}
