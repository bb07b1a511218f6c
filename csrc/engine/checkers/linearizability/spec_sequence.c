/* Sequences that grow: text or lists with put, append and get. A get sees the whole value, and values get
 * long, so no value is ever hashed or copied while searching.
 *
 * Before the search, the values that gets have seen are inserted into a prefix tree. A state is a point of
 * that tree, and an append walks on from it. If the walk leaves the tree, the state becomes `elsewhere`,
 * which stands for all sequences that nobody has seen: no get matches it and no append leaves it. A get is
 * legal if its point equals the state, which is one comparison. Nil equals the empty sequence.
 *
 * The lookahead (DLAB_PRUNE_OUTLOOK): without a put in between, a sequence only grows, so the next get to
 * return must see an extension of the state. */
#include <stdio.h>
#include <string.h>

#include "engine/checkers/linearizability/prefixes.h"
#include "engine/checkers/linearizability/search.h"
#include "engine/containers/sort.h"
#include "engine/containers/text.h"

/* `told_apart` holds if the written texts are distinct and none is a prefix of another ("x1 " and "x10 ", but
 * not "x1" and "x10"). Then the result of a get identifies the acts that wrote it. */
typedef struct sequences {
    dlab_prefixes tree;
    uint32_t *point;       /* for each act that reads */
    const char **elements; /* for each other act: what it puts or appends */
    uint32_t *length;
    uint32_t *puts_in_time;          /* for each mandatory act: puts called before its answer */
    uint32_t *reads, *rank;          /* the reads in response order; for each read, its index among them */
    uint32_t read_count, first_read; /* all reads before first_read are placed */
    uint32_t puts_placed, elsewhere;
    bool told_apart;
    unsigned char *seen; /* for each act that writes: some get saw it */
    uint32_t *origin;    /* for each string: the put that it starts with, plus one; 0 for the initial value */
    uint32_t *waiting;   /* for each origin: the unplaced gets that see it */
} sequences;

/* Is no list nested in another? Then the rows of lists can be compared byte by byte. */
static bool is_flat(const dlab_problem *p)
{
    const dlab_history *h = p->plan->history;
    for (uint32_t k = 0; k < p->mandatory + p->optional; k++) {
        const dlab_operation *op = dlab_history_at(h, p->acts[k].source);
        const dlab_value v = p->acts[k].kind == DLAB_ACT_READ ? op->result : op->argument;
        const dlab_value *rows = dlab_history_elements(h, v);
        if (v.kind != DLAB_VALUE_LIST) continue;
        if (p->acts[k].kind == DLAB_ACT_APPEND) return false;
        for (uint32_t e = 0; e < v.count; e++)
            if (rows[e].kind == DLAB_VALUE_LIST) return false;
    }
    return true;
}

/* The rows of a list without the elements that the plan hides; *count is reduced. NULL: an error. */
static const dlab_value *visible(dlab_search *s, const dlab_value *rows, uint32_t *count)
{
    dlab_plan *plan = s->problem->plan;
    dlab_value *shown = dlab_arena_alloc(s->arena, (size_t)*count + 1, sizeof *shown, s->err);
    uint32_t n = 0;
    for (uint32_t k = 0; k < *count && shown != NULL; k++)
        if (!dlab_plan_hides(plan, dlab_value_id(&plan->values, rows[k], s->err))) shown[n++] = rows[k];
    *count = n;
    return shown;
}

/* The elements of a value: bytes of a text, rows of a list, or the one value that is appended to a list.
 * Lists of lists become lists of ids. */
static int elements_of(dlab_search *s, const sequences *q, const dlab_value *v, bool one,
                       const char **elements, uint32_t *length)
{
    dlab_plan *plan = s->problem->plan;
    *elements = "";
    *length = 0;
    if (v->kind == DLAB_VALUE_NIL && !one) return DLAB_OK;
    if (q->tree.width == 1) {
        size_t bytes;
        *elements = dlab_history_text(plan->history, (uint32_t)v->number, &bytes);
        *length = (uint32_t)bytes;
        return DLAB_OK;
    }
    *length = one ? 1 : v->count;
    const dlab_value *rows = one ? v : dlab_history_elements(plan->history, *v);
    if (plan->hidden != NULL && (rows = visible(s, rows, length)) == NULL) return DLAB_ENOMEM;
    *elements = (const char *)rows;
    if (q->tree.width == sizeof *rows) return DLAB_OK;
    uint32_t *ids = dlab_arena_alloc(s->arena, (size_t)*length + 1, sizeof *ids, s->err);
    if (ids == NULL) return DLAB_ENOMEM;
    for (uint32_t k = 0; k < *length; k++) ids[k] = dlab_value_id(&plan->values, rows[k], s->err);
    *elements = (const char *)ids;
    return s->err->code;
}

static bool is_longer(const sequences *q, const uint32_t *a, const uint32_t *b)
{
    return q->length[*a] > q->length[*b];
}

DLAB_DEFINE_OWNED_SORT(sort_by_length, uint32_t, const sequences *, is_longer);

static int insert_reads(dlab_search *s, sequences *q, uint32_t n)
{
    uint32_t *reads = dlab_arena_alloc(s->arena, 2 * (size_t)n + 1, sizeof *reads, s->err), count = 0;
    if (reads == NULL) return DLAB_ENOMEM;
    for (uint32_t k = 0; k < n; k++)
        if (s->problem->acts[k].kind == DLAB_ACT_READ) reads[count++] = k;
    sort_by_length(q, reads, count, reads + n);
    dlab_prefixes *t = &q->tree;
    t->branch_capacity = 16;
    while (t->branch_capacity < 2 * (count + 1)) t->branch_capacity *= 2;
    t->strings = dlab_arena_alloc(s->arena, (size_t)count + 2, sizeof *t->strings, s->err);
    t->branches = dlab_arena_alloc(s->arena, t->branch_capacity, sizeof *t->branches, s->err);
    if (t->strings == NULL || t->branches == NULL) return DLAB_ENOMEM;
    t->strings[0] = (dlab_string){ .elements = "", .parent = DLAB_NONE };
    t->string_count = 1;
    if (count > 0) { /* the longest is the trunk */
        t->strings[0].elements = q->elements[reads[0]];
        t->strings[0].length = q->length[reads[0]];
    }
    for (uint32_t k = 0; k < count; k++) {
        q->point[reads[k]] = dlab_prefixes_insert(t, q->elements[reads[k]], q->length[reads[k]]);
        const dlab_string *last = &t->strings[t->string_count - 1];
        if ((uint64_t)last->base + last->length > UINT32_MAX / 2)
            return dlab_fail(s->err, DLAB_ELIMIT, "the values read have more than %u elements together",
                             UINT32_MAX / 2);
    }
    q->elsewhere = UINT32_MAX - 1;
    return DLAB_OK;
}

static uint32_t walk_from(const sequences *q, uint32_t point, const char *elements, uint32_t count)
{
    if (point == q->elsewhere) return point;
    const dlab_prefixes *t = &q->tree;
    uint32_t on = dlab_prefixes_string(t, point), at = point - t->strings[on].base;
    return dlab_prefixes_walk(t, &on, &at, elements, count) == count ? t->strings[on].base + at
                                                                     : q->elsewhere;
}

/* How many puts were called before each answer: one sweep. */
static void count_puts(const dlab_problem *p, sequences *q)
{
    uint32_t puts = 0, called = 0, optional = 0;
    for (uint32_t k = 0; k < p->mandatory; k++) {
        const uint32_t until = p->acts[k].returned;
        for (; called < p->mandatory && p->acts[p->by_call[called]].called < until; called++)
            puts += p->acts[p->by_call[called]].kind == DLAB_ACT_WRITE;
        for (; optional < p->optional && p->acts[p->mandatory + optional].called < until; optional++)
            puts += p->acts[p->mandatory + optional].kind == DLAB_ACT_WRITE;
        q->puts_in_time[k] = puts;
    }
}

/* The written texts as a prefix code. No text is a prefix of another, so a string of the tree can be split
 * into them in only one way, and each piece identifies its writer. */
typedef struct writers {
    dlab_prefixes code;
    uint32_t *acts; /* the writer of each string of the code */
} writers;

/* Build the code from all acts that write. Returns false if a text is empty or a prefix of another, which
 * shows as an insertion that adds no branch. */
static bool enter_writers(dlab_search *s, const sequences *q, writers *w)
{
    const dlab_problem *p = s->problem;
    const uint32_t n = p->mandatory + p->optional;
    uint32_t *acts = w->acts = dlab_arena_alloc(s->arena, 2 * (size_t)n + 1, sizeof *acts, s->err), count = 0;
    if (acts == NULL) return false;
    for (uint32_t k = 0; k < n; k++) {
        if (p->acts[k].kind == DLAB_ACT_READ) continue;
        if (q->length[k] == 0) return false;
        acts[count++] = k;
    }
    dlab_prefixes *code = &w->code;
    *code = (dlab_prefixes){ .width = q->tree.width, .branch_capacity = 16, .string_count = 1 };
    while (code->branch_capacity < 2 * count) code->branch_capacity *= 2;
    code->strings = dlab_arena_alloc(s->arena, (size_t)count + 1, sizeof *code->strings, s->err);
    code->branches = dlab_arena_alloc(s->arena, code->branch_capacity, sizeof *code->branches, s->err);
    if (code->strings == NULL || code->branches == NULL) return false;
    code->strings[0] = (dlab_string){ .elements = "" };
    if (count == 0) return true;
    sort_by_length(q, acts, count, acts + count);
    code->strings[0] = (dlab_string){ .elements = q->elements[acts[0]], .length = q->length[acts[0]] };
    for (uint32_t k = 1; k < count; k++) {
        (void)dlab_prefixes_insert(code, q->elements[acts[k]], q->length[acts[k]]);
        if (code->string_count != k + 1) return false;
    }
    return true;
}

/* Does a written text end at this position of string `on`? ends[k] has a bit for each element that string k
 * does not share with its parent. */
static bool is_end(const sequences *q, unsigned char *const *ends, uint32_t on, uint32_t at)
{
    while (on != 0 && at <= q->tree.strings[on].shared) on = q->tree.strings[on].parent;
    const uint32_t bit = at - q->tree.strings[on].shared;
    return ends[on][bit / 8] >> (bit % 8) & 1;
}

/* Split the strings of the tree into written texts, to fill in q->seen and q->origin. */
static int find_writers(dlab_search *s, sequences *q, const writers *w)
{
    const dlab_prefixes *t = &q->tree;
    unsigned char **ends = dlab_arena_alloc(s->arena, t->string_count, sizeof *ends, s->err);
    for (uint32_t k = 0; k < t->string_count && ends != NULL; k++) {
        const dlab_string *own = &t->strings[k];
        uint32_t at = own->shared;
        while (at > 0 && !is_end(q, ends, own->parent, at)) at--;
        if (at > 0) q->origin[k] = q->origin[own->parent];
        ends[k] = dlab_arena_alloc(s->arena, (own->length - own->shared) / 8 + 1, 1, s->err);
        if (ends[k] == NULL) break;
        while (at < own->length) {
            uint32_t on = 0, into = 0;
            const uint32_t length = dlab_prefixes_walk(
                &w->code, &on, &into, own->elements + (size_t)at * t->width, own->length - at);
            if (length == 0 || into != w->code.strings[on].length) break; /* nobody wrote this */
            const uint32_t act = w->acts[on];
            if (at == 0 && s->problem->acts[act].kind == DLAB_ACT_WRITE) q->origin[k] = act + 1;
            q->seen[act] = 1;
            at += length;
            const uint32_t bit = at - own->shared;
            ends[k][bit / 8] |= (unsigned char)(1 << (bit % 8));
        }
    }
    return s->err->code;
}

/* The put that a state starts with, plus one; 0 for the initial value. */
static uint32_t origin_of(const sequences *q, uint32_t state)
{
    const uint32_t on = dlab_prefixes_string(&q->tree, state);
    return state == q->tree.strings[on].base ? 0 : q->origin[on];
}

static int tell_apart(dlab_search *s, sequences *q)
{
    const uint32_t n = s->problem->mandatory + s->problem->optional;
    writers w;
    q->seen = dlab_arena_alloc(s->arena, (size_t)n + 1, 1, s->err);
    q->origin = dlab_arena_alloc(s->arena, q->tree.string_count, sizeof *q->origin, s->err);
    q->waiting = dlab_arena_alloc(s->arena, (size_t)n + 1, sizeof *q->waiting, s->err);
    if (q->seen == NULL || q->origin == NULL || q->waiting == NULL) return DLAB_ENOMEM;
    q->told_apart = s->initial == 0 && enter_writers(s, q, &w);
    if (!q->told_apart || find_writers(s, q, &w)) return s->err->code;
    for (uint32_t k = 0; k < q->read_count; k++) q->waiting[origin_of(q, q->point[q->reads[k]])]++;
    return DLAB_OK;
}

static int open_sequences(dlab_search *s)
{
    const dlab_problem *p = s->problem;
    const uint32_t n = p->mandatory + p->optional;
    sequences *q = s->self = dlab_arena_alloc(s->arena, 1, sizeof *q, s->err);
    if (q == NULL) return DLAB_ENOMEM;
    q->tree.width = p->plan->family == DLAB_FAMILY_TEXT ? 1
                    : is_flat(p)                        ? sizeof(dlab_value)
                                                        : sizeof(uint32_t);
    q->point = dlab_arena_alloc(s->arena, 5 * (size_t)n + 1, sizeof *q->point, s->err);
    q->elements = dlab_arena_alloc(s->arena, (size_t)n + 1, sizeof *q->elements, s->err);
    if (q->point == NULL || q->elements == NULL) return DLAB_ENOMEM;
    q->length = q->point + n;
    q->puts_in_time = q->length + n;
    q->reads = q->puts_in_time + n;
    q->rank = q->reads + n;
    for (uint32_t k = 0; k < n; k++) {
        const dlab_operation *op = dlab_history_at(p->plan->history, p->acts[k].source);
        const dlab_value *v = p->acts[k].kind == DLAB_ACT_READ ? &op->result : &op->argument;
        if (elements_of(s, q, v, p->acts[k].kind == DLAB_ACT_APPEND, &q->elements[k], &q->length[k]))
            return s->err->code;
        if (p->acts[k].kind != DLAB_ACT_READ) continue;
        q->rank[k] = q->read_count;
        q->reads[q->read_count++] = k;
    }
    if (insert_reads(s, q, n)) return s->err->code;
    const char *first;
    uint32_t length;
    if (elements_of(s, q, &p->plan->options->initial, false, &first, &length)) return s->err->code;
    s->initial = walk_from(q, 0, first, length);
    if (!p->sequential) count_puts(p, q);
    return tell_apart(s, q);
}

/* May this act lead from `state` to `to`? If the writers can be told apart, each text is written once, so it
 * must end up where the remaining gets saw it. */
static bool may_become(const dlab_search *s, const sequences *q, uint32_t state, uint32_t act, uint32_t to)
{
    if (!q->told_apart || !(s->prunings & DLAB_PRUNE_OUTLOOK)) return true;
    if (to == q->elsewhere && q->seen[act]) return false;
    const bool leaves = s->problem->acts[act].kind == DLAB_ACT_WRITE || to == q->elsewhere;
    if (leaves && state != q->elsewhere && q->waiting[origin_of(q, state)] > 0) return false;
    /* A write that nobody saw is postponed until a put overwrites it or its response is the next. */
    const bool due = s->problem->sequential || act == s->prefix || q->first_read == q->read_count;
    return q->seen[act] || due || s->behind != NULL; /* the next act of a process may wait for it */
}

static uint32_t step(dlab_search *s, uint32_t state, uint32_t act)
{
    const sequences *q = s->self;
    const uint8_t kind = s->problem->acts[act].kind;
    if (kind == DLAB_ACT_READ) return q->point[act] == state ? state : DLAB_NONE;
    const uint32_t to = walk_from(q, kind == DLAB_ACT_WRITE ? 0 : state, q->elements[act], q->length[act]);
    return may_become(s, q, state, act, to) ? to : DLAB_NONE;
}

static void count_act(dlab_search *s, uint32_t act, int32_t by)
{
    sequences *q = s->self;
    if (s->problem->acts[act].kind == DLAB_ACT_WRITE) q->puts_placed += (uint32_t)by;
    if (s->problem->acts[act].kind != DLAB_ACT_READ) return;
    if (q->told_apart) q->waiting[origin_of(q, q->point[act])] -= (uint32_t)by;
    if (s->problem->sequential) return;
    if (by < 0 && q->rank[act] < q->first_read) q->first_read = q->rank[act];
    while (by > 0 && q->first_read < q->read_count && s->placed[q->reads[q->first_read]]) q->first_read++;
}

static bool hopeless(dlab_search *s, uint32_t state)
{
    const sequences *q = s->self;
    if (s->problem->sequential || q->first_read == q->read_count) return false;
    const uint32_t next = q->reads[q->first_read];
    if (q->puts_placed != q->puts_in_time[next]) return false;
    return state == q->elsewhere || !dlab_prefixes_is_prefix(&q->tree, state, q->point[next]);
}

static bool useful(dlab_search *s, uint32_t act)
{
    const sequences *q = s->self;
    return !q->told_apart || q->seen[act];
}

static bool overwrites(dlab_search *s, uint32_t act) { return s->problem->acts[act].kind == DLAB_ACT_WRITE; }

static bool hidden(dlab_search *s, uint32_t act)
{
    const sequences *q = s->self;
    return q->told_apart && s->problem->acts[act].kind != DLAB_ACT_READ && !q->seen[act];
}

static int describe(dlab_search *s, uint32_t state, char *text, size_t size)
{
    const sequences *q = s->self;
    const dlab_plan *plan = s->problem->plan;
    if (state == q->elsewhere) return snprintf(text, size, "a value nobody has read");
    const uint32_t on = dlab_prefixes_string(&q->tree, state), length = state - q->tree.strings[on].base;
    if (q->tree.width == 1)
        return snprintf(text, size, "\"%.*s\"%s", length > 64 ? 61 : (int)length,
                        q->tree.strings[on].elements, length > 64 ? "..." : "");
    dlab_appender out = dlab_appender_of(text, size);
    dlab_append(&out, "[");
    for (uint32_t k = 0; k < length && out.length + 1 < size; k++) {
        const char *at = q->tree.strings[on].elements + (size_t)k * q->tree.width;
        dlab_value v;
        uint32_t id;
        memcpy(&id, at, sizeof id);
        if (q->tree.width == sizeof v) memcpy(&v, at, sizeof v);
        else v = dlab_value_of(&plan->values, id);
        if (k > 0) dlab_append(&out, " ");
        out.length += (size_t)dlab_value_format(plan->history, v, text + out.length, size - out.length);
    }
    dlab_append(&out, "]");
    return (int)out.length;
}

const dlab_spec dlab_spec_sequence = {
    .open = open_sequences,
    .step = step,
    .count = count_act,
    .hopeless = hopeless,
    .useful = useful,
    .hidden = hidden,
    .overwrites = overwrites,
    .describe = describe,
};
