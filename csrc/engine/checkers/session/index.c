/* From operations to accesses. What failed did not happen. A write of unknown outcome happened if a read
 * returned its value; then it stands in a session of its own behind what its client had done before. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "engine/containers/rows.h"
#include "engine/checkers/session/index.h"

/* One read or write as it is met in the history. */
typedef struct cell {
    dlab_value value;
    uint32_t operation, key_id;
    uint32_t next;   /* write: another one of the same value, DLAB_NONE: none; then its place in the book */
    uint32_t writer; /* read: cell of the write it returned */
    int64_t version;
    bool writes, open, seen, left_out;
} cell;

typedef struct reader {
    dlab_session_index *index;
    dlab_buffer cells;
    dlab_value_ids keys, processes;
    uint32_t *slots; /* writes by key and value: cell + 1 */
    uint32_t mask;
    uint32_t *session, *parent; /* of each operation */
    bool lists;                 /* writes append to lists */
    dlab_value *longest;        /* then: of each key, the longest list that was read */
    dlab_error err;
} reader;

static cell *cells(const reader *r) { return (cell *)(void *)r->cells.rows; }

static void add(reader *r, uint32_t operation, dlab_value key, dlab_value value, bool writes, bool open)
{
    const uint32_t key_id = dlab_value_id(&r->keys, key, &r->err);
    cell *c = dlab_buffer_append(&r->cells, r->index->memory, &r->err);
    if (c == NULL) return;
    *c = (cell){ .value = value,
                 .operation = operation,
                 .key_id = key_id,
                 .next = DLAB_NONE,
                 .writer = DLAB_NONE,
                 .version = value.number,
                 .writes = writes,
                 .open = open };
}

static void refuse(reader *r, uint32_t operation, const char *what)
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
static void add_parts(reader *r, uint32_t operation, const dlab_operation *op, bool open)
{
    const dlab_history *h = r->index->history;
    const dlab_value all = open ? op->argument : op->result;
    const dlab_value *parts = all.kind == DLAB_VALUE_LIST ? dlab_history_elements(h, all) : NULL;
    if (parts == NULL) {
        refuse(r, operation, "is no list of [f key value]");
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
        if (!reads && !writes) refuse(r, operation, "has a part other than r, w and append");
        else if (writes || !open) add(r, operation, part[1], part[2], writes, open);
    }
}

static void take(reader *r, uint32_t operation)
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
        if (op->outcome == DLAB_HISTORY_OK) add(r, operation, op->key, op->result, false, false);
        return;
    case DLAB_F_WRITE:
    case DLAB_F_W:
    case DLAB_F_PUT:
    case DLAB_F_APPEND:
        r->lists = r->lists || op->f == DLAB_F_APPEND;
        if (!failed) add(r, operation, op->key, op->argument, true, open);
        return;
    case DLAB_F_CAS: {
        if (op->argument.kind != DLAB_VALUE_LIST || op->argument.count != 2) {
            refuse(r, operation, "has no argument [old new]");
            return;
        }
        const dlab_value *pair = dlab_history_elements(h, op->argument);
        if (failed) return;
        if (!open) add(r, operation, op->key, pair[0], false, false);
        add(r, operation, op->key, pair[1], true, open);
        return;
    }
    case DLAB_F_TXN:
        if (!failed) add_parts(r, operation, op, open);
        return;
    default: refuse(r, operation, "is no read or write");
    }
}

/* Where the write of a value to a key is, or would be. */
static uint32_t *slot_of(const reader *r, const cell *c)
{
    const dlab_history *h = r->index->history;
    uint64_t hash = (uint64_t)c->key_id << 32 ^ (uint64_t)c->value.number ^ (uint64_t)c->value.kind << 61;
    if (c->value.kind == DLAB_VALUE_LIST) hash = (uint64_t)c->key_id << 32 ^ c->value.count;
    uint32_t at = (uint32_t)dlab_hash_mix(hash) & r->mask;
    for (; r->slots[at] != 0; at = (at + 1) & r->mask) {
        const cell *other = &cells(r)[r->slots[at] - 1];
        if (other->key_id == c->key_id && dlab_value_same(h, other->value, c->value)) break;
    }
    return &r->slots[at];
}

/* Nobody can tell which of two writes of the same value a read returned. */
static void ambiguous(reader *r, const cell *read, const cell *first, const cell *second)
{
    const dlab_history *h = r->index->history;
    char key[60], value[60], other[80];
    (void)dlab_value_format(h, dlab_value_of(&r->keys, read->key_id), key, sizeof key);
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

/* Lists that grow: a read returned the last element of its list. It must be the beginning of the longest
 * list that was read of its key, which tells the order of the elements. */
static void read_lists(reader *r)
{
    const dlab_history *h = r->index->history;
    const uint32_t n = (uint32_t)r->cells.count;
    r->longest = dlab_arena_alloc(&r->index->arena, r->keys.values.count + 1, sizeof *r->longest, &r->err);
    if (r->longest == NULL) return;
    r->index->version_order = DLAB_VERSION_ORDER_VALUES;
    for (uint32_t k = 0; k < n; k++) {
        const cell *c = &cells(r)[k];
        if (!c->writes && c->value.kind == DLAB_VALUE_LIST && c->value.count > r->longest[c->key_id].count)
            r->longest[c->key_id] = c->value;
    }
    for (uint32_t k = 0; k < n && r->err.code == DLAB_OK; k++) {
        cell *c = &cells(r)[k];
        const dlab_value list = c->value, all = r->longest[c->key_id];
        if (c->writes) continue;
        if (list.kind != DLAB_VALUE_LIST && list.kind != DLAB_VALUE_NIL)
            refuse(r, c->operation, "reads no list, although others append to lists");
        for (uint32_t i = 0; i < list.count && !c->left_out; i++)
            c->left_out =
                !dlab_value_equal(h, dlab_history_elements(h, list)[i], dlab_history_elements(h, all)[i]);
        r->index->ambiguous += c->left_out;
        if (c->left_out && !r->index->options->skip_ambiguous)
            refuse(r, c->operation, "reads a list that a longer one of this key does not begin with");
        c->value =
            list.count > 0 ? dlab_history_elements(h, list)[list.count - 1] : r->index->options->initial;
    }
}

/* The place of an element in the longest list is its version. What is in no list is newer than all that
 * is. */
static void number_versions(reader *r)
{
    const uint32_t n = (uint32_t)r->cells.count;
    for (uint32_t k = 0; k < n; k++)
        if (cells(r)[k].writes) cells(r)[k].version = INT64_MAX - n + k;
    for (uint32_t key = 0; key < r->keys.values.count; key++)
        for (uint32_t i = 0; i < r->longest[key].count; i++) {
            const cell element = { .key_id = key,
                                   .value = dlab_history_elements(r->index->history, r->longest[key])[i] };
            const uint32_t slot = *slot_of(r, &element);
            if (slot == 0) continue;
            cells(r)[slot - 1].version = i + 1;
            cells(r)[slot - 1].seen = true;
        }
}

/* Which write did each read return? */
static void resolve(reader *r)
{
    const uint32_t n = (uint32_t)r->cells.count;
    const dlab_session_options *o = r->index->options;
    r->mask = 15;
    while (r->mask < 2 * n) r->mask = 2 * r->mask + 1;
    r->slots = dlab_arena_alloc(&r->index->arena, (size_t)r->mask + 1, sizeof *r->slots, &r->err);
    if (r->slots == NULL) return;
    for (uint32_t k = 0; k < n; k++) {
        if (!cells(r)[k].writes) continue;
        uint32_t *slot = slot_of(r, &cells(r)[k]);
        if (*slot == 0) {
            *slot = k + 1;
            continue;
        }
        cells(r)[*slot - 1].next = k;
        r->index->tied = r->index->version_order == DLAB_VERSION_ORDER_VALUES;
    }
    if (r->lists) number_versions(r);
    for (uint32_t k = 0; k < n && r->err.code == DLAB_OK; k++) {
        cell *read = &cells(r)[k];
        if (read->writes || read->left_out) continue;
        const uint32_t slot = *slot_of(r, read);
        const bool initial = dlab_value_same(r->index->history, read->value, o->initial);
        read->writer = slot != 0 ? slot - 1 : initial ? DLAB_INITIAL : DLAB_NONE;
        if (slot == 0) continue;
        cell *write = &cells(r)[slot - 1];
        const bool unclear = initial || write->next != DLAB_NONE;
        if (unclear && !o->skip_ambiguous) ambiguous(r, read, write, initial ? NULL : &cells(r)[write->next]);
        read->left_out = unclear;
        r->index->ambiguous += unclear;
        write->seen = !unclear || write->seen;
    }
}

/* A session for each process, and one for each operation of unknown outcome that had an effect. */
static void find_sessions(reader *r)
{
    dlab_session_index *b = r->index;
    const size_t n = dlab_history_count(b->history);
    r->session = dlab_arena_alloc(&b->arena, n + 1, sizeof *r->session, &r->err);
    r->parent = dlab_arena_alloc(&b->arena, n + 1, sizeof *r->parent, &r->err);
    if (r->session == NULL || r->parent == NULL) return;
    const bool apart = b->options->bug == DLAB_SESSION_BUG_ORDER_WITHIN_KEY_ONLY;
    for (uint32_t k = 0; k < r->cells.count && apart; k++) /* a session for each key */
        r->parent[cells(r)[k].operation] = cells(r)[k].key_id;
    for (size_t i = 0; i < n; i++) {
        const int64_t process = dlab_history_at(b->history, i)->process, clients = b->options->clients;
        const int64_t who = clients > 0 && (process < 0 || process >= clients) ? process % clients : process;
        r->session[i] = dlab_value_id(&r->processes, dlab_int(who + ((int64_t)r->parent[i] << 40)), &r->err);
        r->parent[i] = DLAB_NONE;
    }
    b->session_count = (uint32_t)r->processes.values.count;
    for (uint32_t k = 0; k < r->cells.count;
         k++) { /* an open transaction happened if any of its writes did */
        cell *c = &cells(r)[k];
        if (c->open && c->seen && r->parent[c->operation] == DLAB_NONE) {
            r->parent[c->operation] = r->session[c->operation];
            r->session[c->operation] = b->session_count++;
        }
    }
}

static int64_t time_of(const dlab_history *h, const cell *c)
{
    const dlab_operation *op = dlab_history_at(h, c->operation);
    return c->open ? DLAB_NEVER : op->ret;
}

/* Did it happen, as far as anybody knows? */
static bool counts(const reader *r, const cell *c)
{
    return !c->left_out && (!c->open || r->parent[c->operation] != DLAB_NONE);
}

/* Sort the cells into sessions; in each they keep the order of their calls. */
static void lay_out(reader *r)
{
    dlab_session_index *b = r->index;
    const uint32_t n = (uint32_t)r->cells.count;
    b->sessions = dlab_arena_alloc(&b->arena, (size_t)b->session_count + 1, sizeof *b->sessions, &r->err);
    b->at = dlab_arena_alloc(&b->arena, (size_t)n + 1, sizeof *b->at, &r->err);
    if (b->at == NULL || b->sessions == NULL) return;
    for (uint32_t k = 0; k < n; k++) {
        const cell *c = &cells(r)[k];
        if (counts(r, c)) b->sessions[r->session[c->operation]].end++;
    }
    for (uint32_t s = 0; s < b->session_count; s++) {
        b->sessions[s].first = b->count;
        b->count += b->sessions[s].end;
        b->sessions[s].end = b->sessions[s].first;
        b->sessions[s].parent = DLAB_NONE;
    }
    for (uint32_t k = 0; k < n; k++) {
        cell *c = &cells(r)[k];
        const dlab_operation *op = dlab_history_at(b->history, c->operation);
        const uint32_t parent = r->parent[c->operation];
        if (!counts(r, c)) continue;
        dlab_session *s = &b->sessions[r->session[c->operation]];
        if (c->open && s->parent == DLAB_NONE) {
            s->parent = parent;
            s->parent_end = b->sessions[parent].end;
        }
        b->at[s->end] = (dlab_access){ .operation = c->operation,
                                       .session = r->session[c->operation],
                                       .key = c->key_id,
                                       .writer = c->writer,
                                       .called = op->called,
                                       .ended = c->open ? DLAB_NO_EVENT : op->returned,
                                       .writes = c->writes,
                                       .end_time = time_of(b->history, c),
                                       .version = c->version };
        if (c->writes) {
            b->at[s->end].writer = s->end;
            c->next = s->end;
            if (b->version_order == DLAB_VERSION_ORDER_VALUES && !r->lists && c->value.kind != DLAB_VALUE_INT)
                refuse(r, c->operation, "writes no integer, so values cannot be version numbers");
        }
        s->end++;
    }
}

/* Reads point to cells so far. And a value that somebody has seen was there. */
static void link_reads(reader *r)
{
    dlab_session_index *b = r->index;
    b->timely = true;
    for (uint32_t i = 0; i < b->count; i++) {
        dlab_access *read = &b->at[i];
        if (read->writes || read->writer >= DLAB_INITIAL) continue;
        read->writer = cells(r)[read->writer].next;
        dlab_access *write = &b->at[read->writer];
        b->timely = b->timely && read->ended > write->called;
        if (!b->timely && b->version_order == DLAB_VERSION_ORDER_REAL_TIME)
            (void)dlab_fail(&r->err, DLAB_EINVAL,
                            "operation %" PRIu32 " returns the value of operation %" PRIu32
                            ", which was called later, "
                            "so the order of events is not that of real time; use version_order=\"sessions\"",
                            read->operation, write->operation);
        if (read->ended >= write->ended) continue;
        write->ended = read->ended;
        write->end_time = read->end_time;
    }
}

/* Writes by key: in each key by session, and in the order of their calls. key_first counts writes here. */
static void sort_writes(reader *r)
{
    dlab_session_index *b = r->index;
    b->keys = (uint32_t)r->keys.values.count;
    uint32_t *first = b->key_first = dlab_arena_alloc(&b->arena, (size_t)b->keys + 2, sizeof *first, &r->err);
    uint32_t *next = dlab_arena_alloc(&b->arena, (size_t)b->keys + 1, sizeof *next, &r->err);
    if (first == NULL || next == NULL) return;
    for (uint32_t i = 0; i < b->count; i++) first[b->at[i].key + 2] += b->at[i].writes;
    for (uint32_t k = 2; k < b->keys + 2; k++) first[k] += first[k - 1];
    b->write_count = first[b->keys + 1];
    uint32_t **all[] = { &b->writes, &b->by_call, &b->newest, &b->group_first, &b->group_session, &b->found };
    for (size_t k = 0; k < sizeof all / sizeof *all; k++) {
        *all[k] = dlab_arena_alloc(&b->arena, (size_t)b->write_count + DLAB_SESSION_INDEX_AHEAD,
                                   sizeof(uint32_t), &r->err);
        if (*all[k] == NULL) return;
    }
    memcpy(next, first + 1, b->keys * sizeof *next);
    for (uint32_t i = 0; i < b->count; i++)
        if (b->at[i].writes) b->writes[first[b->at[i].key + 1]++] = i;
    for (size_t k = 0; k < r->cells.count; k++) {
        const cell *c = &cells(r)[k];
        if (c->writes && counts(r, c)) b->by_call[next[c->key_id]++] = c->next;
    }
}

/* The writes of one session to one key are a group. */
static void group(dlab_session_index *b)
{
    const bool values = b->version_order == DLAB_VERSION_ORDER_VALUES;
    for (uint32_t k = 0, w = 0; k < b->keys; k++) {
        const uint32_t end = b->key_first[k + 1];
        b->key_first[k] = b->groups;
        for (; w < end; w++) {
            dlab_access *write = &b->at[b->writes[w]];
            b->newest[w] = b->writes[w];
            if (b->key_first[k] == b->groups || b->group_session[b->groups - 1] != write->session) {
                b->group_session[b->groups] = write->session;
                b->group_first[b->groups] = b->found[b->groups] = w;
                b->groups++;
            } else if (!values) {
                b->tied = b->tied || b->at[b->writes[w - 1]].called == write->called;
            } else if (b->at[b->newest[w - 1]].version > write->version) {
                b->newest[w] = b->newest[w - 1];
            }
            write->group = b->groups - 1;
        }
    }
    b->key_first[b->keys] = b->groups;
    b->group_first[b->groups] = b->write_count;
}

uint32_t dlab_session_index_search(const dlab_session_index *index, uint32_t group, uint32_t end)
{
    uint32_t at = index->group_first[group];
    for (uint32_t n = index->group_first[group + 1] - at; n > 1; n -= n / 2)
        at += (index->writes[at + n / 2 - 1] < end) * (n / 2);
    return at + (index->writes[at] < end);
}

int dlab_session_index_open(dlab_session_index *index, const dlab_history *history,
                            const dlab_session_options *options, dlab_memory *memory, dlab_error *err)
{
    const dlab_value_ids ids = { .history = history,
                                 .memory = memory,
                                 .values = { .row_size = sizeof(dlab_value) } };
    reader r = { .index = index, .cells = { .row_size = sizeof(cell) }, .keys = ids, .processes = ids };
    *index = (dlab_session_index){ .history = history,
                                   .options = options,
                                   .version_order = options->version_order,
                                   .memory = memory,
                                   .arena = { .memory = memory } };
    const size_t n = dlab_history_count(history);
    for (uint32_t i = 0; i < n && r.err.code == DLAB_OK; i++) take(&r, i);
    if (r.err.code == DLAB_OK) (void)dlab_session_index_step(index, n, &r.err);
    if (r.err.code == DLAB_OK && r.lists) read_lists(&r);
    if (r.err.code == DLAB_OK) resolve(&r);
    if (r.err.code == DLAB_OK) find_sessions(&r);
    if (r.err.code == DLAB_OK) lay_out(&r);
    if (r.err.code == DLAB_OK) link_reads(&r);
    if (r.err.code == DLAB_OK) sort_writes(&r);
    if (r.err.code == DLAB_OK) group(index);
    dlab_buffer_free(&r.cells, memory);
    dlab_value_ids_close(&r.keys);
    dlab_value_ids_close(&r.processes);
    return r.err.code == DLAB_OK ? DLAB_OK : dlab_fail(err, r.err.code, "%s", r.err.text);
}

void dlab_session_index_close(dlab_session_index *index) { dlab_arena_free(&index->arena); }
