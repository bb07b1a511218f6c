/* The ledger's tables, and its first pass: transactions, sessions, keys and writes. */
#include "engine/checkers/isolation/index.h"

#include <stdlib.h>

struct dlab_isolation_index_slot {
    uint64_t a, b;
    uint32_t number, used;
};

static struct dlab_isolation_index_slot *slot_of(const dlab_isolation_index_table *table, uint64_t a,
                                                 uint64_t b)
{
    uint64_t hash = (a ^ a >> 32) * 0x9e3779b97f4a7c15u + b * 0xc2b2ae3d27d4eb4fu;
    hash = (hash ^ hash >> 29) * 0xbf58476d1ce4e5b9u;
    for (size_t k = (size_t)(hash >> 32);; k++) {
        struct dlab_isolation_index_slot *slot = &table->slots[k & (table->size - 1)];
        if (!slot->used || (slot->a == a && slot->b == b)) return slot;
    }
}

void dlab_isolation_index_table_free(dlab_isolation_index *l, dlab_isolation_index_table *table)
{
    if (table->slots != NULL) dlab_memory_free(l->memory, table->slots, table->size * sizeof *table->slots);
    *table = (dlab_isolation_index_table){ 0 };
}

static bool reserve(dlab_isolation_index *l, dlab_isolation_index_table *table, size_t count)
{
    if (4 * count < 3 * table->size) return true;
    dlab_isolation_index_table grown = { .size = 16, .count = table->count };
    while (4 * count >= 3 * grown.size) grown.size *= 2;
    grown.slots = dlab_memory_zeroed(l->memory, grown.size * sizeof *grown.slots, &l->err);
    if (grown.slots == NULL) return false;
    for (const struct dlab_isolation_index_slot *s = table->slots;
         s != NULL && s < table->slots + table->size; s++)
        if (s->used) *slot_of(&grown, s->a, s->b) = *s;
    dlab_isolation_index_table_free(l, table);
    *table = grown;
    return true;
}

uint32_t *dlab_isolation_index_table_at(dlab_isolation_index *l, dlab_isolation_index_table *table,
                                        uint64_t a, uint64_t b)
{
    if (!reserve(l, table, table->count + 1)) return NULL;
    struct dlab_isolation_index_slot *slot = slot_of(table, a, b);
    table->count += !slot->used;
    if (!slot->used) *slot = (struct dlab_isolation_index_slot){ a, b, NONE, true };
    return &slot->number;
}

static uint32_t look_up(const dlab_isolation_index_table *table, uint64_t a, uint64_t b)
{
    const struct dlab_isolation_index_slot *slot = table->size > 0 ? slot_of(table, a, b) : NULL;
    return slot != NULL && slot->used ? slot->number : NONE;
}

uint32_t dlab_isolation_index_key_of(dlab_isolation_index *l, dlab_value name)
{
    return look_up(&l->key_table, (uint64_t)name.number, name.kind);
}

uint32_t dlab_isolation_index_item_of(dlab_isolation_index *l, uint32_t key, dlab_value value)
{
    return look_up(&l->item_table, (uint64_t)value.number, (uint64_t)key << 8 | value.kind);
}

void dlab_isolation_index_poll(dlab_isolation_index *l)
{
    const uint64_t steps = l->steps - l->polled;
    l->polled = l->steps;
    if (l->options.poll != NULL && l->err.code == DLAB_OK && l->options.poll(l->options.poll_arg, steps))
        (void)dlab_fail(&l->err, DLAB_ESTOP, "the check of isolation was stopped");
}

void dlab_isolation_index_report(dlab_isolation_index *l, dlab_isolation_witness witness)
{
    dlab_anomaly_result *found = &l->result->anomaly[witness.anomaly];
    const uint32_t bit = 1u << witness.anomaly;
    if (l->result->involved[witness.transaction] & bit) return;
    l->result->involved[witness.transaction] |= bit;
    l->result->found |= bit;
    if (found->count++ == 0) found->witness = witness;
}

static uint32_t enter_key(dlab_isolation_index *l, const dlab_txn_step *step, uint32_t t)
{
    static const char *const kinds[] = { "", "a list", "a register", "a predicate" };
    uint32_t *number =
        dlab_isolation_index_table_at(l, &l->key_table, (uint64_t)step->key->number, step->key->kind);
    if (number == NULL) return NONE;
    if (*number == NONE) {
        const dlab_isolation_index_key fresh = {
            .name = *step->key, .first = NONE, .last = NONE, .txn = NONE
        };
        if (dlab_buffer_push(&l->key_rows, l->memory, &fresh, 1, &l->err)) return NONE;
        l->keys = ROWS(l->key_rows, dlab_isolation_index_key);
        *number = l->key_count++;
    }
    dlab_isolation_index_key *key = &l->keys[*number];
    if (key->kind == KEY_UNUSED) key->kind = step->kind;
    if (step->kind == KEY_UNUSED || step->kind == key->kind) return *number;
    char name[60];
    (void)dlab_value_format(l->history, key->name, name, sizeof name);
    (void)dlab_fail(&l->err, DLAB_ETYPE,
                    "transaction %u uses key %s as %s, but it was used as %s before: a key has one kind", t,
                    name, kinds[step->kind], kinds[key->kind]);
    return NONE;
}

static void enter_write(dlab_isolation_index *l, const dlab_txn_step *step, uint32_t k, uint32_t t)
{
    dlab_isolation_index_key *key = &l->keys[k];
    const dlab_value value = *step->value;
    uint32_t *number = dlab_isolation_index_table_at(l, &l->item_table, (uint64_t)value.number,
                                                     (uint64_t)k << 8 | value.kind);
    if (number == NULL) return;
    const bool initial = key->kind == KEY_REGISTER && dlab_value_equal(l->history, value, l->options.initial);
    if (*number != NONE || initial) {
        char name[60], text[60];
        (void)dlab_value_format(l->history, key->name, name, sizeof name);
        (void)dlab_value_format(l->history, value, text, sizeof text);
        (void)dlab_fail(&l->err, DLAB_EINVAL,
                        "transaction %u writes %s to key %s, which %s: each write needs a value of its own, "
                        "so that a read tells which write it saw",
                        t, text, name, initial ? "is the initial value" : "was written before");
        return;
    }
    const uint32_t own = key->txn == t ? key->own : NONE;
    *number = l->item_count++;
    l->items[*number] = (dlab_isolation_index_item){ value, k, t, own, NONE, NONE, NONE, NONE, NONE, 0 };
    if (own != NONE) l->items[own].own_after = *number;
    key->txn = t, key->own = *number;
    l->predicates |= key->kind == KEY_PREDICATE;
    l->registers |= key->kind == KEY_REGISTER;
}

static void take_writes(dlab_isolation_index *l)
{
    for (uint32_t t = 0, length; t < l->count; t++) {
        if (dlab_txn_length(&l->reader, t, &length, &l->err) || dlab_isolation_index_halts(l, 1 + length))
            return;
        l->txns[t].items = l->item_count;
        for (uint32_t k = 0; k < length && l->err.code == DLAB_OK; k++) {
            dlab_txn_step step;
            if (dlab_txn_step_at(&l->reader, t, k, &step, &l->err)) return;
            const uint32_t key = enter_key(l, &step, t);
            if (key != NONE && step.writes) enter_write(l, &step, key, t);
        }
    }
    l->txns[l->count].items = l->item_count;
    for (uint32_t k = 0; k < l->key_count; k++) l->keys[k].txn = NONE;
}

static void take_sessions(dlab_isolation_index *l)
{
    dlab_isolation_index_table last = { 0 };
    for (uint32_t t = 0; t < l->count && !dlab_isolation_index_halts(l, 1); t++) {
        const dlab_operation *op = dlab_history_at(l->history, t);
        uint32_t *before = dlab_isolation_index_table_at(l, &last, (uint64_t)op->process, 0);
        if (before == NULL) break;
        const bool ok = op->outcome == DLAB_HISTORY_OK;
        const bool failed = op->outcome == DLAB_HISTORY_FAIL && l->options.fail_semantics != DLAB_FAIL_MAYBE;
        l->txns[t].fate = ok ? FATE_COMMITTED : failed || l->unknown_aborts ? FATE_ABORTED : FATE_UNKNOWN;
        l->txns[t].acknowledged = ok;
        l->txns[t].before = *before;
        if (ok) *before = t;
    }
    dlab_isolation_index_table_free(l, &last);
}

/* Make room for all reads and writes. */
static void measure(dlab_isolation_index *l)
{
    size_t writes = 0, reads = 0;
    for (uint32_t t = 0, length; t < l->count; t++) {
        if (dlab_txn_length(&l->reader, t, &length, &l->err) || dlab_isolation_index_halts(l, 1 + length))
            return;
        for (uint32_t k = 0; k < length; k++) {
            dlab_txn_step step;
            if (dlab_txn_step_at(&l->reader, t, k, &step, &l->err)) return;
            writes += step.writes, reads += !step.writes;
        }
    }
    if (writes + reads + l->count > 500000000) {
        (void)dlab_fail(&l->err, DLAB_ELIMIT, "the history has %zu steps; at most 5e8 can be checked",
                        writes + reads + l->count);
        return;
    }
    if (l->options.steps_max == 0) l->options.steps_max = 20000000 + 200 * (uint64_t)(writes + reads);
    l->txns = dlab_arena_alloc(&l->arena, l->count + 1, sizeof *l->txns, &l->err);
    l->items = dlab_arena_alloc(&l->arena, writes + 1, sizeof *l->items, &l->err);
    l->reads = dlab_arena_alloc(&l->arena, reads + 1, sizeof *l->reads, &l->err);
    (void)reserve(l, &l->item_table, writes + 1);
}

int dlab_isolation_index_open(dlab_isolation_index *l)
{
    l->arena.memory = l->memory;
    l->key_rows.row_size = sizeof(dlab_isolation_index_key), l->rows.row_size = sizeof(uint32_t);
    l->reader = dlab_txn_reader_of(l->history);
    l->count = (uint32_t)dlab_history_count(l->history);
    measure(l);
    if (l->err.code == DLAB_OK) take_sessions(l);
    if (l->err.code == DLAB_OK) take_writes(l);
    if (l->err.code == DLAB_OK) dlab_isolation_index_take_reads(l);
    dlab_isolation_index_table_free(l, &l->item_table);
    if (l->err.code == DLAB_OK) dlab_isolation_index_order_versions(l);
    return l->err.code;
}

void dlab_isolation_index_close(dlab_isolation_index *l)
{
    dlab_isolation_index_table_free(l, &l->key_table);
    dlab_buffer_free(&l->key_rows, l->memory);
    dlab_buffer_free(&l->rows, l->memory);
    dlab_arena_free(&l->arena);
}

bool dlab_isolation_index_sees(const dlab_isolation_index *l, const dlab_isolation_index_read *read,
                               uint32_t item)
{
    const dlab_isolation_index_key *key = &l->keys[read->key];
    if (key->kind == KEY_PREDICATE) {
        uint32_t low = read->rows, high = low + read->row_count;
        while (low < high) {
            const uint32_t middle = low + (high - low) / 2, row = ROWS(l->rows, uint32_t)[middle];
            if (row == item) return true;
            if (row < item) low = middle + 1;
            else high = middle;
        }
        return false;
    }
    if (key->kind != KEY_LIST || key->incompatible || read->version == NONE) return read->version == item;
    return l->items[item].place <= l->items[read->version].place;
}

bool dlab_isolation_index_misses(const dlab_isolation_index *l, const dlab_isolation_index_read *read,
                                 uint32_t item)
{
    const dlab_isolation_index_key *key = &l->keys[read->key];
    if (l->items[item].place == NONE || key->incompatible) return false;
    if (key->kind == KEY_PREDICATE) return !dlab_isolation_index_sees(l, read, item);
    return read->version == NONE || l->items[item].place > l->items[read->version].place;
}

bool dlab_isolation_index_builds_on(const dlab_isolation_index *l, uint32_t item, uint32_t version)
{
    uint32_t low = l->readers_of[version], high = l->readers_of[version + 1];
    while (low < high && l->items[item].place != NONE) {
        const uint32_t middle = low + (high - low) / 2, reader = l->reads[l->readers[middle]].txn;
        if (reader == l->items[item].txn) return true;
        if (reader < l->items[item].txn) low = middle + 1;
        else high = middle;
    }
    return false;
}

uint32_t dlab_isolation_index_next(const dlab_isolation_index *l, uint32_t k, uint32_t version)
{
    const dlab_isolation_index_key *key = &l->keys[k];
    if (version != NONE && l->items[version].place == NONE) return NONE;
    const uint32_t place = version == NONE ? 0 : l->items[version].place + 1;
    if (place < key->length) return version == NONE ? key->first : l->items[version].after;
    return place - key->length < key->loose_count ? l->loose[key->loose + place - key->length] : NONE;
}

uint32_t dlab_isolation_index_previous(const dlab_isolation_index *l, uint32_t item)
{
    const dlab_isolation_index_key *key = &l->keys[l->items[item].key];
    const uint32_t place = l->items[item].place;
    if (place == NONE || key->kind == KEY_PREDICATE) return NONE;
    if (place < key->length) return l->items[item].before;
    return place == key->length ? key->last : l->loose[key->loose + place - key->length - 1];
}

void dlab_isolation_index_focus(dlab_isolation_index *l, uint32_t t)
{
    for (uint32_t r = l->txns[t].reads; r < l->txns[t + 1].reads; r++)
        l->keys[l->reads[r].key].txn = t, l->keys[l->reads[r].key].read = r;
}
