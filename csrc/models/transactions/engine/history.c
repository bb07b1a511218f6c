/* The history of a database, in the form that lets the checker infer the most: a row is the list of its
 * versions, a write appends to it, and a read returns all of it. A range is a predicate, and the first write
 * of a row is an insert into the ranges that hold it. In the end one more process reads every written row.
 *
 * Reads of a hot row would grow without limit, so every SEGMENT-th version is also the first element of a new
 * list, which later reads and writes use. The dependencies between the transactions stay the same, and so do
 * verdicts and cycles. A non-repeatable read that spans two lists only counts as a cycle. */
#include <stdio.h>
#include <string.h>

#include "models/transactions/engine/engine.h"

enum { SEGMENT = 16, FINAL_READS = 32 };

typedef DLAB_TYPED_ROWS(dlab_value) value_rows;

typedef struct scribe {
    const dlab_db *db;
    dlab_engine_ranges ranges;
    dlab_history *history;
    dlab_error *err;
    value_rows steps, seen;
    uint32_t select, insert;
} scribe;

static dlab_value text_of(scribe *w, const char *text)
{
    uint32_t id = 0;
    (void)dlab_history_intern(w->history, text, strlen(text), &id, w->err);
    return dlab_text(id);
}

static void push(scribe *w, value_rows *values, dlab_value value)
{
    (void)dlab_rows_push(values, w->history->memory, w->err, value);
}

static dlab_value list_of(scribe *w, const void *values, size_t count)
{
    dlab_value list = dlab_nil();
    if (!w->err->code) (void)dlab_history_list(w->history, values, count, &list, w->err);
    return list;
}

static dlab_value take_list(scribe *w, value_rows *values)
{
    const dlab_value list = list_of(w, values->rows, values->count);
    values->count = 0;
    return list;
}

static void add_step(scribe *w, uint32_t f, dlab_value key, dlab_value value)
{
    const dlab_value step[] = { dlab_text(f), key, value };
    push(w, &w->steps, list_of(w, step, 3));
}

/* The version that begins the list in which `version` is read; 0: the first list of its row. */
static uint32_t segment_of(const dlab_db *db, uint32_t version)
{
    while (dlab_db_version_at(db, version)->depth % SEGMENT != 0)
        version = dlab_db_version_at(db, version)->base;
    return version;
}

static dlab_value list_name(scribe *w, uint32_t key, uint32_t segment)
{
    char name[DLAB_TEXT_BYTES] = { (char)('a' + key % SCRIPT_ROWS) };
    if (segment != 0) snprintf(name, sizeof name, "%u from %u", key, segment);
    return segment != 0 || w->ranges.script != NULL ? text_of(w, name) : dlab_int(key);
}

static dlab_value range_name(scribe *w, uint32_t key, uint32_t span)
{
    char name[DLAB_TEXT_BYTES];
    if (w->ranges.script != NULL) snprintf(name, sizeof name, "%c..%c", 'a' + key, 'a' + key + span - 1);
    else snprintf(name, sizeof name, "%u..%u", key, key + w->ranges.block - 1);
    return text_of(w, name);
}

/* A read of the list that begins with `segment`, up to `version`. */
static void add_read(scribe *w, uint32_t key, uint32_t segment, uint32_t version)
{
    dlab_value values[SEGMENT + 1];
    size_t first = SEGMENT + 1;
    for (; version != segment; version = dlab_db_version_at(w->db, version)->base)
        values[--first] = dlab_int(version);
    if (segment != 0) values[--first] = dlab_int(segment);
    add_step(w, DLAB_F_R, list_name(w, key, segment), list_of(w, values + first, SEGMENT + 1 - first));
}

static void add_inserts(scribe *w, uint32_t key, uint32_t version)
{
    const dlab_script *script = w->ranges.script;
    uint32_t spans[SCRIPT_ROWS] = { 0 }; /* by first row: a bit for each length of range already added */
    if (w->ranges.block > 0)
        add_step(w, w->insert, range_name(w, key - key % w->ranges.block, 0), dlab_int(version));
    for (uint32_t n = 0; script != NULL && n < script->count; n++) {
        const dlab_db_statement st = script->steps[n].statement;
        if (key < st.key || key >= st.key + st.span || (spans[st.key] >> st.span & 1u)) continue;
        spans[st.key] |= 1u << st.span;
        add_step(w, w->insert, range_name(w, st.key, st.span), dlab_int(version));
    }
}

static void add_write(scribe *w, uint32_t key, uint32_t version)
{
    const dlab_db_version *v = dlab_db_version_at(w->db, version);
    add_step(w, DLAB_F_APPEND, list_name(w, key, segment_of(w->db, v->base)), dlab_int(version));
    if (v->depth == 1) add_inserts(w, key, version);
    if (v->installed && v->depth % SEGMENT == 0)
        add_step(w, DLAB_F_APPEND, list_name(w, key, version), dlab_int(version));
}

static void add_select(scribe *w, const dlab_db_access *first)
{
    const dlab_db_access *x = first;
    for (uint32_t n = 0; n < first->span; n++, x = dlab_db_access_at(w->db, x->next))
        if (x->version != 0) push(w, &w->seen, dlab_int(dlab_db_version_at(w->db, x->version)->root));
    add_step(w, w->select, range_name(w, first->key, first->span), take_list(w, &w->seen));
}

/* Of an attempt that was aborted, only the writes matter. */
static dlab_value steps_of(scribe *w, const dlab_db_attempt *a)
{
    for (uint32_t k = a->accesses; k != 0 && !dlab_step(w->db->ctx, 1);
         k = dlab_db_access_at(w->db, k)->next) {
        const dlab_db_access *x = dlab_db_access_at(w->db, k);
        if (x->write) add_write(w, x->key, x->version);
        if (x->write || a->end != DB_COMMITTED) continue;
        if (x->span > 0) add_select(w, x);
        if (x->version != 0 || !x->in_range) add_read(w, x->key, segment_of(w->db, x->version), x->version);
    }
    return take_list(w, &w->steps);
}

static void add_event(scribe *w, int64_t time, int64_t process, int32_t type, dlab_value steps)
{
    const dlab_history_event event = {
        .time = time, .process = process, .value = steps, .f = DLAB_F_TXN, .type = type
    };
    if (!w->err->code) (void)dlab_history_event_add(w->history, &event, w->err);
}

/* Process 0 reads the final state; the sessions count from 1, as in a script. */
static void add_final_reads(scribe *w)
{
    const dlab_db *db = w->db;
    for (uint32_t key = 0; key < db->keys && !w->err->code; key++) {
        uint32_t v = db->rows[key].newest;
        if (v != 0 && v == segment_of(db, v)) add_read(w, key, v, v);
        while (v != 0 && !dlab_step(db->ctx, 1)) {
            const uint32_t segment = segment_of(db, dlab_db_version_at(db, v)->base);
            add_read(w, key, segment, v);
            v = segment;
        }
        if (w->steps.count < (key + 1 < db->keys ? FINAL_READS : 1)) continue;
        const dlab_value steps = take_list(w, &w->steps);
        add_event(w, w->history->last_time, 0, DLAB_HISTORY_INVOKE, steps);
        add_event(w, w->history->last_time, 0, DLAB_HISTORY_OK, steps);
    }
}

typedef struct place {
    dlab_value steps;
    uint32_t attempt;
} place;

int dlab_engine_history(const dlab_db *db, dlab_engine_ranges ranges, dlab_history *history)
{
    scribe w = { .db = db, .ranges = ranges, .history = history, .err = &db->ctx->err };
    w.select = (uint32_t)text_of(&w, "select").number;
    w.insert = (uint32_t)text_of(&w, "insert").number;
    place *places = dlab_memory_zeroed(history->memory, db->places * sizeof(place), w.err);
    if (places == NULL) return w.err->code;
    for (uint32_t k = 1; k < db->attempts.count && !w.err->code; k++) {
        const dlab_db_attempt *a = dlab_db_attempt_at(db, k);
        places[a->called] = places[a->returned] = (place){ steps_of(&w, a), k };
    }
    for (uint32_t k = 0; k < db->places && !w.err->code; k++) {
        const dlab_db_attempt *a = dlab_db_attempt_at(db, places[k].attempt);
        const int32_t outcome = a->end == DB_COMMITTED ? DLAB_HISTORY_OK
                                : a->end == DB_RUNNING ? DLAB_HISTORY_INFO
                                                       : DLAB_HISTORY_FAIL;
        if (k == a->called) add_event(&w, a->began, a->session + 1, DLAB_HISTORY_INVOKE, places[k].steps);
        else add_event(&w, a->ended, a->session + 1, outcome, places[k].steps);
    }
    add_final_reads(&w);
    dlab_memory_free(history->memory, places, db->places * sizeof(place));
    dlab_rows_free(&w.steps, history->memory);
    dlab_rows_free(&w.seen, history->memory);
    return w.err->code ? w.err->code : dlab_history_complete(history, w.err);
}
