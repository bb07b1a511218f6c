/* Builds the index from the cells of a history. */
#include <inttypes.h>
#include <string.h>

#include "engine/checkers/session/cells.h"

enum { AHEAD = 4 }; /* accesses; the processor does not foresee writes to so many sessions */

/* Is this access known to have happened, and not left out as ambiguous? */
static bool counts(const dlab_cells *r, const dlab_cell *c)
{
    return !c->left_out && (!c->open || r->notes[c->operation].parent != DLAB_NONE);
}

static bool all_count(const dlab_cells *r) { return r->opens == 0 && r->index->ambiguous == 0; }

/* Allocate the accesses, and give each session an empty range at the start of its part. */
static void size_sessions(dlab_cells *r)
{
    enum { TIMED = 1 << DLAB_GUARANTEE_BOUNDED_STALENESS | 1 << DLAB_GUARANTEE_CONVERGENCE };
    dlab_session_index *index = r->index;
    const size_t n = r->all.count, sessions = (size_t)index->session_count + 1;
    dlab_arena *arena = &index->arena;
    index->sessions = dlab_arena_alloc(arena, sessions, sizeof *index->sessions, &r->err);
    index->at = dlab_arena_take(arena, n + AHEAD, sizeof *index->at, &r->err);
    index->endings = dlab_arena_alloc(arena, index->history->events + sessions, sizeof(uint32_t), &r->err);
    if (index->version_order == DLAB_VERSION_ORDER_VALUES)
        index->versions = dlab_arena_take(arena, n, sizeof *index->versions, &r->err);
    if (index->options->guarantees == 0 || (index->options->guarantees & TIMED) != 0)
        index->end_times = dlab_arena_take(arena, n, sizeof *index->end_times, &r->err);
    if (r->err.code != DLAB_OK) return;
    const bool all = all_count(r);
    for (uint32_t k = 0; k < n; k++) {
        const dlab_cell *c = &r->all.rows[k];
        if (all || counts(r, c)) index->sessions[r->notes[c->operation].session].end++;
    }
    for (uint32_t s = 0; s < index->session_count; s++) {
        index->sessions[s].first = index->count;
        index->count += index->sessions[s].end;
        index->sessions[s].end = index->sessions[s].first;
        index->sessions[s].parent = DLAB_NONE;
    }
    index->at[index->count] = (dlab_access){ 0 };
}

/* Sort the cells into sessions; in each they keep the order of their calls. */
static void lay_out(dlab_cells *r)
{
    dlab_session_index *index = r->index;
    const uint32_t events = index->history->events;
    const bool all = all_count(r);
    for (uint32_t k = 0, n = (uint32_t)r->all.count; k < n; k++) {
        dlab_cell *c = &r->all.rows[k];
        if (!all && !counts(r, c)) continue;
        const dlab_operation_note *op = &r->notes[c->operation];
        const uint32_t session = op->session;
        dlab_session *s = &index->sessions[session];
        if (c->open && s->parent == DLAB_NONE) {
            s->parent = op->parent;
            s->parent_end = index->sessions[s->parent].end;
        }
        const uint32_t i = s->end++;
        const uint32_t link = c->link ^ ((c->link ^ i) & -(uint32_t)c->writes); /* of a write: i */
        c->link = link;
        __builtin_prefetch(index->at + i + AHEAD, 1);
        index->at[i] = (dlab_access){ .operation = c->operation,
                                      .session = session,
                                      .key = c->key_id,
                                      .writer = link,
                                      .called = op->called,
                                      .ended = c->open ? DLAB_NO_EVENT : op->returned,
                                      .writes = c->writes,
                                      .step = c->step };
        index->endings[c->open ? events + session : op->returned] = i + 1;
        if (index->end_times != NULL)
            index->end_times[i] = c->open ? DLAB_NEVER : dlab_history_at(index->history, c->operation)->ret;
        if (index->versions == NULL || !c->writes) continue;
        index->versions[i] = r->lists ? r->versions[k] : c->value.number;
        if (!r->lists && c->value.kind != DLAB_VALUE_INT)
            dlab_cells_refuse(r, c->operation, "writes no integer, so values cannot be version numbers");
    }
    uint32_t *endings = index->endings, count = 0;
    for (size_t k = 0, end = (size_t)events + index->session_count; k < end; k++) {
        const uint32_t found = endings[k];
        endings[count] = found - 1;
        count += found != 0;
    }
    index->ending_count = count;
}

/* Make each read refer to its write's access instead of its cell. A write had taken effect by the end of any
 * read that returned it. */
static void link_reads(dlab_cells *r)
{
    dlab_session_index *index = r->index;
    index->timely = true;
    for (uint32_t i = 0; i < index->count; i++) {
        dlab_access *read = &index->at[i];
        if (read->writer == DLAB_NONE) {
            index->unwritten++;
            if (read->operation < index->first_unwritten) index->first_unwritten = read->operation;
        }
        /* Any other access is paired with itself, which changes nothing and spares a branch. */
        const uint32_t linked = -(uint32_t)(!read->writes & (read->writer < DLAB_INITIAL));
        const uint32_t found = r->all.rows[read->writer & linked].link & linked;
        read->writer = found | (read->writer & ~linked);
        dlab_access *write = &index->at[found | (i & ~linked)];
        if (read->ended <= write->called) index->timely = false;
        if (!index->timely && index->version_order == DLAB_VERSION_ORDER_REAL_TIME)
            (void)dlab_fail(&r->err, DLAB_EINVAL,
                            "operation %" PRIu32 " returns the value of operation %" PRIu32
                            ", which was called later, "
                            "so the order of events is not that of real time; use version_order=\"sessions\"",
                            read->operation, write->operation);
        if (read->ended >= write->ended) continue;
        write->ended = read->ended;
        if (index->end_times != NULL) index->end_times[read->writer] = index->end_times[i];
    }
}

/* Fill `writes` and `by_call`. At this stage key_first counts writes instead of groups. */
static void sort_writes(dlab_cells *r)
{
    dlab_session_index *index = r->index;
    uint32_t *first = index->key_first =
        dlab_arena_alloc(&index->arena, (size_t)index->keys + 2, sizeof *first, &r->err);
    uint32_t *next = dlab_arena_alloc(&index->arena, (size_t)index->keys + 1, sizeof *next, &r->err);
    if (first == NULL || next == NULL) return;
    uint32_t **all[] = { &index->writes,      &index->by_call,       &index->newest,
                         &index->group_first, &index->group_session, &index->found };
    for (size_t k = 0; k < sizeof all / sizeof *all; k++) {
        *all[k] = dlab_arena_alloc(&index->arena, (size_t)r->writes + DLAB_SESSION_INDEX_AHEAD,
                                   sizeof(uint32_t), &r->err);
        if (*all[k] == NULL) return;
    }
    uint32_t *list = index->newest, count = 0; /* borrowed, to select the writes without a branch */
    for (uint32_t i = 0, n = index->count; i < n; i++) {
        list[count] = i;
        count += index->at[i].writes;
    }
    index->write_count = count;
    /* Not the counting sort of sort.h: the writes fill several arrays. */
    for (uint32_t k = 0; k < count; k++) first[index->at[list[k]].key + 2]++;
    for (uint32_t k = 2; k < index->keys + 2; k++) first[k] += first[k - 1];
    memcpy(next, first + 1, index->keys * sizeof *next);
    for (uint32_t k = 0; k < count; k++) index->writes[first[index->at[list[k]].key + 1]++] = list[k];
    if (index->end_times == NULL) return;
    count = 0;
    for (const dlab_cell *c = r->all.rows; c < r->all.rows + r->all.count; c++) {
        list[count] = c->link;
        count += c->writes & counts(r, c);
    }
    for (uint32_t k = 0; k < count; k++) index->by_call[next[index->at[list[k]].key]++] = list[k];
}

/* The writes of one session to one key are a group. */
static void group(dlab_session_index *index)
{
    const bool values = index->version_order == DLAB_VERSION_ORDER_VALUES;
    for (uint32_t k = 0, w = 0; k < index->keys; k++) {
        const uint32_t end = index->key_first[k + 1];
        index->key_first[k] = index->groups;
        for (; w < end; w++) {
            dlab_access *write = &index->at[index->writes[w]];
            index->newest[w] = index->writes[w];
            if (index->key_first[k] == index->groups ||
                index->group_session[index->groups - 1] != write->session) {
                index->group_session[index->groups] = write->session;
                index->group_first[index->groups] = index->found[index->groups] = w;
                index->groups++;
            } else if (!values) {
                index->tied = index->tied || index->at[index->writes[w - 1]].called == write->called;
            } else if (index->versions[index->newest[w - 1]] > index->versions[index->writes[w]]) {
                index->newest[w] = index->newest[w - 1];
            }
            write->group = index->groups - 1;
        }
    }
    index->key_first[index->keys] = index->groups;
    index->group_first[index->groups] = index->write_count;
}

/* This bisection is written out because it must not branch. */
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
    dlab_cells r = { .index = index, .scratch.memory = memory };
    *index = (dlab_session_index){ .history = history,
                                   .options = options,
                                   .version_order = options->version_order,
                                   .memory = memory,
                                   .first_unwritten = DLAB_NO_EVENT,
                                   .arena = { .memory = memory } };
    dlab_cells_read(&r);
    if (r.err.code == DLAB_OK) size_sessions(&r);
    if (r.err.code == DLAB_OK) lay_out(&r);
    if (r.err.code == DLAB_OK) link_reads(&r);
    if (r.err.code == DLAB_OK) sort_writes(&r);
    if (r.err.code == DLAB_OK) group(index);
    dlab_cells_close(&r);
    return r.err.code == DLAB_OK ? DLAB_OK : dlab_fail(err, r.err.code, "%s", r.err.text);
}

void dlab_session_index_close(dlab_session_index *index) { dlab_arena_free(&index->arena); }
