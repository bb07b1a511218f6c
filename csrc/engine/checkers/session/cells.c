/* See cells.h. A failed operation did not happen. A write of unknown outcome happened if a read returned its
 * value; it then gets a session of its own, after what its client had done before. */
#include "engine/checkers/session/cells.h"

#include <inttypes.h>
#include <stdio.h>

#include "engine/containers/index.h"

enum { SMALL_MAX = 1 << 20 };
_Static_assert(DLAB_F_READ == 0 && DLAB_F_WRITE == 1, "plain reads and writes come first");

typedef dlab_cell cell;

static inline uint32_t id_of(dlab_numbering *n, dlab_value value, dlab_error *err)
{
    if (value.kind != DLAB_VALUE_INT || (uint64_t)value.number >= n->small_count)
        return dlab_value_id(&n->ids, value, err);
    uint32_t *known = &n->small[value.number];
    if (*known == 0) *known = dlab_value_id(&n->ids, value, err) + 1;
    return *known - 1;
}

static inline __attribute__((always_inline)) void add_inline(dlab_cells *r, uint32_t operation, uint32_t step,
                                                             dlab_value key, dlab_value value, bool writes,
                                                             bool open)
{
    const uint32_t key_id = id_of(&r->keys, key, &r->err);
    cell *c = dlab_rows_append(&r->all, r->index->memory, &r->err);
    if (c == NULL) return;
    *c = (cell){ .value = value,
                 .operation = operation,
                 .step = step & 0xfffffff,
                 .key_id = key_id,
                 .link = DLAB_NONE,
                 .writes = writes,
                 .open = open };
    r->writes += writes;
    r->opens += open;
}

static void add(dlab_cells *r, uint32_t operation, uint32_t step, dlab_value key, dlab_value value,
                bool writes, bool open)
{
    add_inline(r, operation, step, key, value, writes, open);
}

void dlab_cells_refuse(dlab_cells *r, uint32_t operation, const char *what)
{
    const dlab_history *h = r->index->history;
    char argument[80];
    const dlab_operation *op = dlab_history_at(h, operation);
    (void)dlab_value_format(h, op->argument, argument, sizeof argument);
    (void)dlab_fail(&r->err, DLAB_EINVAL,
                    "operation %" PRIu32
                    " (%s %s) %s; sessions are checked for read, write, get, put, cas, append and txn",
                    operation, dlab_history_text(h, op->f, NULL), argument, what);
}

/* The parts of a transaction, one after another. */
static void add_parts(dlab_cells *r, uint32_t operation, const dlab_operation *op, bool open)
{
    const dlab_history *h = r->index->history;
    const dlab_value all = open ? op->argument : op->result;
    const dlab_value *parts = all.kind == DLAB_VALUE_LIST ? dlab_history_elements(h, all) : NULL;
    if (parts == NULL) {
        dlab_cells_refuse(r, operation, "is no list of [f key value]");
        return;
    }
    for (uint32_t i = 0; i < all.count && r->err.code == DLAB_OK; i++) {
        const dlab_value *part = parts[i].kind == DLAB_VALUE_LIST && parts[i].count == 3
                                     ? dlab_history_elements(h, parts[i])
                                     : NULL;
        const uint32_t f =
            part != NULL && part[0].kind == DLAB_VALUE_TEXT ? (uint32_t)part[0].number : DLAB_NONE;
        const bool reads = f == DLAB_F_R || f == DLAB_F_READ;
        const bool writes = f == DLAB_F_W || f == DLAB_F_WRITE || f == DLAB_F_APPEND;
        r->lists = r->lists || f == DLAB_F_APPEND;
        if (!reads && !writes) dlab_cells_refuse(r, operation, "has a part other than r, w and append");
        else if (writes || !open) add(r, operation, i, part[1], part[2], writes, open);
    }
}

static __attribute__((noinline)) void take(dlab_cells *r, uint32_t operation)
{
    const dlab_history *h = r->index->history;
    const dlab_operation *op = dlab_history_at(h, operation);
    const bool may = r->index->options->fail_semantics == DLAB_FAIL_MAYBE;
    const bool open = op->outcome == DLAB_HISTORY_INFO || (op->outcome == DLAB_HISTORY_FAIL && may);
    const bool failed = op->outcome == DLAB_HISTORY_FAIL && !may;
    switch (op->f) {
    case DLAB_F_READ:
    case DLAB_F_R:
    case DLAB_F_GET:
        if (op->outcome == DLAB_HISTORY_OK) add(r, operation, 0, op->key, op->result, false, false);
        return;
    case DLAB_F_WRITE:
    case DLAB_F_W:
    case DLAB_F_PUT:
    case DLAB_F_APPEND:
        r->lists = r->lists || op->f == DLAB_F_APPEND;
        if (!failed) add(r, operation, 0, op->key, op->argument, true, open);
        return;
    case DLAB_F_CAS: {
        if (op->argument.kind != DLAB_VALUE_LIST || op->argument.count != 2) {
            dlab_cells_refuse(r, operation, "has no argument [old new]");
            return;
        }
        const dlab_value *pair = dlab_history_elements(h, op->argument);
        if (failed) return;
        if (!open) add(r, operation, 0, op->key, pair[0], false, false);
        add(r, operation, 1, op->key, pair[1], true, open);
        return;
    }
    case DLAB_F_TXN:
        if (!failed) add_parts(r, operation, op, open);
        return;
    default: dlab_cells_refuse(r, operation, "is no read or write");
    }
}

static inline uint64_t hash_cell(const cell *c)
{
    if (c->value.kind == DLAB_VALUE_LIST) return dlab_hash_mix((uint64_t)c->key_id << 32 ^ c->value.count);
    return dlab_hash_mix((uint64_t)c->key_id << 32 ^ (uint64_t)c->value.number ^
                         (uint64_t)c->value.kind << 61);
}

static inline uint64_t hash_slot(const dlab_cells *r, const uint32_t *slot)
{
    return hash_cell(&r->all.rows[*slot - 1]);
}

static inline bool holds(const dlab_cells *r, const uint32_t *slot, const cell *c)
{
    const cell *write = &r->all.rows[*slot - 1];
    return write->key_id == c->key_id && dlab_value_same(r->index->history, write->value, c->value);
}

DLAB_DEFINE_INDEX(write_index, uint32_t, const dlab_cells *, const cell *, DLAB_NONZERO, holds, hash_slot);

/* The slot that holds the write of this cell's value to its key, or where that write belongs. */
static inline uint32_t *slot_of(const dlab_cells *r, const cell *c)
{
    return write_index_find(r, r->slots, (size_t)r->mask + 1, hash_cell(c), c);
}

/* Report the error that a read may have returned either of two writes of the same value. */
static void ambiguous(dlab_cells *r, const cell *read, const cell *first, const cell *second)
{
    const dlab_history *h = r->index->history;
    char key[60], value[60], other[80];
    (void)dlab_value_format(h, dlab_value_of(&r->keys.ids, read->key_id), key, sizeof key);
    (void)dlab_value_format(h, read->value, value, sizeof value);
    if (second == NULL) snprintf(other, sizeof other, "is also the initial value");
    else snprintf(other, sizeof other, "is written again by operation %" PRIu32, second->operation);
    (void)dlab_fail(&r->err, DLAB_EINVAL,
                    "operation %" PRIu32 " reads %s (key %s), which operation %" PRIu32
                    " writes and which %s, so "
                    "the history does not tell what was read; write each value to a key only once, or use "
                    "skip_ambiguous=True",
                    read->operation, value, key, first->operation, other);
}

/* For histories of appends: a read counts as returning the last element of its list. That list must be a
 * prefix of the longest list read from its key, which gives the order of the elements. */
static void read_lists(dlab_cells *r)
{
    const dlab_history *h = r->index->history;
    const uint32_t n = (uint32_t)r->all.count;
    r->longest = dlab_arena_alloc(&r->scratch, r->keys.ids.values.count + 1, sizeof *r->longest, &r->err);
    if (r->longest == NULL) return;
    r->index->version_order = DLAB_VERSION_ORDER_VALUES;
    for (uint32_t k = 0; k < n; k++) {
        const cell *c = &r->all.rows[k];
        if (!c->writes && c->value.kind == DLAB_VALUE_LIST && c->value.count > r->longest[c->key_id].count)
            r->longest[c->key_id] = c->value;
    }
    for (uint32_t k = 0; k < n && r->err.code == DLAB_OK; k++) {
        cell *c = &r->all.rows[k];
        const dlab_value list = c->value, all = r->longest[c->key_id];
        if (c->writes) continue;
        if (list.kind != DLAB_VALUE_LIST && list.kind != DLAB_VALUE_NIL)
            dlab_cells_refuse(r, c->operation, "reads no list, although others append to lists");
        for (uint32_t i = 0; i < list.count && !c->left_out; i++)
            c->left_out =
                !dlab_value_equal(h, dlab_history_elements(h, list)[i], dlab_history_elements(h, all)[i]);
        r->index->ambiguous += c->left_out;
        if (c->left_out && !r->index->options->skip_ambiguous)
            dlab_cells_refuse(r, c->operation,
                              "reads a list that a longer one of this key does not begin with");
        c->value =
            list.count > 0 ? dlab_history_elements(h, list)[list.count - 1] : r->index->options->initial;
    }
}

/* The version of an element is its position in the longest list. Elements that no read saw are newer than all
 * others. */
static void number_versions(dlab_cells *r)
{
    const uint32_t n = (uint32_t)r->all.count;
    r->versions = dlab_arena_take(&r->scratch, n, sizeof *r->versions, &r->err);
    if (r->versions == NULL) return;
    for (uint32_t k = 0; k < n; k++) r->versions[k] = INT64_MAX - n + k;
    for (uint32_t key = 0; key < r->keys.ids.values.count; key++)
        for (uint32_t i = 0; i < r->longest[key].count; i++) {
            const cell element = { .key_id = key,
                                   .value = dlab_history_elements(r->index->history, r->longest[key])[i] };
            const uint32_t slot = *slot_of(r, &element);
            if (slot == 0) continue;
            r->versions[slot - 1] = i + 1;
            r->all.rows[slot - 1].seen = true;
        }
}

/* Which write did each read return? */
static void resolve(dlab_cells *r)
{
    const uint32_t n = (uint32_t)r->all.count;
    const dlab_session_options *o = r->index->options;
    r->mask = 15;
    while (r->mask / 3 < r->writes) r->mask = 2 * r->mask + 1;
    r->slots = dlab_arena_alloc(&r->scratch, (size_t)r->mask + 1, sizeof *r->slots, &r->err);
    uint32_t *sorted = dlab_arena_take(&r->scratch, (size_t)n + 1, sizeof *sorted, &r->err);
    if (r->slots == NULL || sorted == NULL) return;
    /* Writes from the front and reads from the back, so that the loops below need not tell them apart. */
    for (uint32_t k = 0, writes = 0; k < n; k++) {
        sorted[writes] = sorted[n - (k - writes)] = k;
        writes += r->all.rows[k].writes;
    }
    for (uint32_t i = 0; i < r->writes; i++) {
        const uint32_t k = sorted[i];
        uint32_t *slot = slot_of(r, &r->all.rows[k]);
        if (*slot == 0) {
            *slot = k + 1;
            continue;
        }
        r->all.rows[*slot - 1].link = k;
        r->index->tied = r->index->version_order == DLAB_VERSION_ORDER_VALUES;
    }
    if (r->lists) number_versions(r);
    for (uint32_t i = n; i > r->writes && r->err.code == DLAB_OK; i--) {
        cell *read = &r->all.rows[sorted[i]];
        if (read->left_out) continue;
        const uint32_t slot = *slot_of(r, read);
        const bool initial = dlab_value_same(r->index->history, read->value, o->initial);
        read->link = slot != 0 ? slot - 1 : initial ? DLAB_INITIAL : DLAB_NONE;
        if (slot == 0) continue;
        cell *write = &r->all.rows[slot - 1];
        const bool unclear = initial || write->link != DLAB_NONE;
        if (!unclear) {
            if (write->open) write->seen = true;
            continue;
        }
        if (!o->skip_ambiguous) ambiguous(r, read, write, initial ? NULL : &r->all.rows[write->link]);
        read->left_out = true;
        r->index->ambiguous++;
    }
}

/* Read the operations into cells, and make a session for each process. */
static void take_all(dlab_cells *r)
{
    const dlab_session_options *o = r->index->options;
    const size_t n = dlab_history_count(r->index->history);
    const dlab_operation *operations = DLAB_ROWS_OF(const dlab_operation, r->index->history->operations);
    r->keys.small_count = r->processes.small_count = n < SMALL_MAX ? (uint32_t)n : SMALL_MAX;
    r->keys.small = dlab_arena_alloc(&r->scratch, r->keys.small_count, sizeof(uint32_t), &r->err);
    r->processes.small = dlab_arena_alloc(&r->scratch, r->processes.small_count, sizeof(uint32_t), &r->err);
    r->notes = dlab_arena_take(&r->scratch, n, sizeof *r->notes, &r->err);
    if (r->err.code == DLAB_OK) (void)dlab_rows_reserve(&r->all, n, r->index->memory, &r->err);
    for (uint32_t i = 0; i < n && r->err.code == DLAB_OK; i++) {
        const size_t before = r->all.count;
        const dlab_operation *op = operations + i;
        const bool writes = op->f == DLAB_F_WRITE;
        int64_t who = op->process;
        /* Most are plain reads and writes. They come in no pattern, so no branch tells them apart. */
        if (op->outcome == DLAB_HISTORY_OK && op->f <= DLAB_F_WRITE)
            add_inline(r, i, 0, op->key, *(writes ? &op->argument : &op->result), writes, false);
        else take(r, i);
        if (o->clients > 0 && (who < 0 || who >= o->clients)) who %= o->clients;
        if (o->bug == DLAB_SESSION_BUG_ORDER_WITHIN_KEY_ONLY && r->all.count > before)
            who += (int64_t)r->all.rows[r->all.count - 1].key_id << 40; /* a session for each key */
        const uint32_t session = id_of(&r->processes, dlab_int(who), &r->err);
        r->notes[i] = (dlab_operation_note){ session, DLAB_NONE, op->called, op->returned };
    }
    r->index->session_count = (uint32_t)r->processes.ids.values.count;
    r->index->keys = (uint32_t)r->keys.ids.values.count;
}

/* Make a session for each operation of unknown outcome that had an effect. An open transaction happened if
 * any of its writes did. */
static void find_open_sessions(dlab_cells *r)
{
    for (const cell *c = r->all.rows; c < r->all.rows + r->all.count; c++) {
        if (!c->open || !c->seen || r->notes[c->operation].parent != DLAB_NONE) continue;
        r->notes[c->operation].parent = r->notes[c->operation].session;
        r->notes[c->operation].session = r->index->session_count++;
    }
}

void dlab_cells_read(dlab_cells *r)
{
    const dlab_session_index *index = r->index;
    r->keys.ids = r->processes.ids = (dlab_value_ids){ .history = index->history, .memory = index->memory };
    take_all(r);
    if (r->err.code == DLAB_OK)
        (void)dlab_session_index_step(index, dlab_history_count(index->history), &r->err);
    if (r->err.code == DLAB_OK && r->lists) read_lists(r);
    if (r->err.code == DLAB_OK) resolve(r);
    if (r->err.code == DLAB_OK && r->opens > 0) find_open_sessions(r);
}

void dlab_cells_close(dlab_cells *r)
{
    dlab_rows_free(&r->all, r->index->memory);
    dlab_value_ids_close(&r->keys.ids);
    dlab_value_ids_close(&r->processes.ids);
    dlab_arena_free(&r->scratch);
}
