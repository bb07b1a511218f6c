/* Finds a small part of a window that still has no legal order.
 *
 * The part must prove that the whole window fails, so it contains everything that its operations depend on:
 * every write that they may have seen, every operation on the elements that a read of a set saw, and every
 * update of a counter that is read. Then a legal order of the window, restricted to the part, is a legal
 * order of the part, because no operation of the part observed a state that only the other operations wrote.
 *
 * First the latest operations are kept with their dependencies, in growing numbers until the part fails. Then
 * operations are removed with their dependents, larger pieces first, as long as the part still fails. That is
 * quick, but can end with a large part; focus.c then looks for a smaller one. */
#include <string.h>

#include "engine/checkers/linearizability/check.h"

/* Work is counted as one unit for each explored state, and a sixteenth for each act that a trial looks at.
 * The limit grows with the work of the check, so a history that was checked quickly is explained quickly. */
enum {
    WORK_LEAST = 2000,
    WORK_AN_ACT = 8,
    WORK_A_STATE = 4,
    WORK_MOST = 4000000,
    STATES_LEAST = 200,
    MARGIN = 2,
    LATEST = 8,
    SMALLEST = 4, /* a part of this size is not worth another search */
    EXACT = 4096,
    ACTS_A_UNIT = 16
};

/* Operations depend on facts, such as "the register holds 3", that other operations produce. */
enum { OF_VALUE, OF_ALL, OF_ANY_OTHER, OF_NOTHING, OF_SLOT };

typedef struct link {
    uint32_t act, fact, next; /* act is an index in the window; next is the next link of the same fact */
    uint32_t since;           /* for a dependent act: the result of since() */
} link;

typedef DLAB_TYPED_ROWS(link) link_rows;

typedef struct shrinker {
    dlab_window *w;
    dlab_plan *plan;
    dlab_error *err;
    dlab_act *acts; /* as known at the end of the window */
    dlab_words facts;
    link_rows producers, users;              /* the acts that produce a fact, and those that depend on it */
    uint32_t *made_by, *used_by, facts_made; /* for each fact: the first link */
    uint32_t *start;                         /* for each act: its first link among the makers */
    bool exact;                              /* there are few enough acts to look for outdated writes */
    /* the act whose dependencies are being listed; DLAB_NONE: need() keeps them instead */
    uint32_t user;
    unsigned char *kept, *before, *needed;
    unsigned char *vital; /* for each act: the part is legal without it, so it and its dependencies stay */
    bool dropped, broken; /* an act was removed; a vital act was removed */
    uint32_t *stack, depth, kept_count;
    uint64_t work, limit, states;
} shrinker;

static uint32_t fact(shrinker *k, const dlab_act *a, uint32_t what, uint32_t value)
{
    const uint32_t words[] = { a->object, what, value };
    return dlab_words_intern(&k->facts, words, 3, k->err);
}

static uint32_t value_id(shrinker *k, dlab_value v) { return dlab_value_id(&k->plan->values, v, k->err); }

/* Store the nth fact that an act produces in *out. Returns false if it produces no more. */
static bool made(shrinker *k, const dlab_act *a, uint32_t nth, uint32_t *out)
{
    const dlab_family family = k->plan->family;
    uint32_t what = OF_VALUE, value = a->a;
    if (family == DLAB_FAMILY_PARTS) {
        const dlab_part *parts = k->plan->parts.rows + a->a;
        if (nth >= a->b) return false;
        *out = parts[nth].writes ? fact(k, a, OF_SLOT + parts[nth].slot, parts[nth].value) : DLAB_NONE;
        return true;
    }
    if (nth > (family == DLAB_FAMILY_REGISTER) || a->reads || a->kind == DLAB_ACT_TAKE_ANY) return false;
    if (nth == 1) {
        what = OF_ANY_OTHER;
        value = 0;
    } else if (a->kind == DLAB_ACT_CAS) value = a->b;
    else if (a->kind == DLAB_ACT_COUNT || a->kind == DLAB_ACT_USER) {
        what = OF_ALL;
        value = 0;
    } else if (a->kind == DLAB_ACT_WRITE && family == DLAB_FAMILY_LIST) {
        const dlab_value list = dlab_value_of(&k->plan->values, a->a);
        if (list.count == 0) {
            what = OF_NOTHING;
            value = 0;
        } else value = value_id(k, dlab_history_elements(k->plan->history, list)[0]);
    }
    *out = fact(k, a, what, value);
    return true;
}

/* Chain the links of each fact into a list that starts at first[fact]. */
static void chain(const link_rows *links, uint32_t *first, uint32_t facts)
{
    link *const l = links->rows;
    memset(first, 0xff, facts * sizeof *first);
    for (uint32_t i = 0; i < links->count; i++) {
        l[i].next = first[l[i].fact];
        first[l[i].fact] = i;
    }
}

static int list_producers(shrinker *k)
{
    dlab_arena *arena = &k->plan->arena;
    k->start = dlab_arena_alloc(arena, (size_t)k->w->count + 1, sizeof *k->start, k->err);
    if (k->start == NULL) return DLAB_ENOMEM;
    for (uint32_t i = 0; i < k->w->count && k->err->code == DLAB_OK; i++) {
        link l = { .act = i };
        for (uint32_t nth = 0; made(k, &k->acts[i], nth, &l.fact) && k->err->code == DLAB_OK; nth++)
            if (l.fact != DLAB_NONE) (void)dlab_rows_push(&k->producers, k->plan->memory, k->err, l);
        k->start[i + 1] = (uint32_t)k->producers.count;
    }
    k->facts_made = (uint32_t)k->facts.spans.count;
    k->made_by = dlab_arena_alloc(arena, 2 * (size_t)k->facts_made + 1, sizeof *k->made_by, k->err);
    if (k->made_by == NULL || k->err->code != DLAB_OK) return DLAB_ENOMEM;
    k->used_by = k->made_by + k->facts_made;
    chain(&k->producers, k->made_by, k->facts_made);
    return DLAB_OK;
}

static void keep(shrinker *k, uint32_t i)
{
    if (k->kept[i]) return;
    k->kept[i] = 1;
    k->kept_count++;
    k->stack[k->depth++] = i;
}

/* The call of the latest write of this value that returned before `user` was called, or 0 if there is none.
 * Writes that returned before that call are outdated: `user` cannot have seen them. */
static uint32_t since(const shrinker *k, uint32_t f, const dlab_act *user)
{
    const link *producers = k->producers.rows;
    const dlab_family family = k->plan->family;
    if (k->w->check->sequential || (family != DLAB_FAMILY_REGISTER && family != DLAB_FAMILY_PARTS)) return 0;
    if (user->kind == DLAB_ACT_NOT) return 0;
    for (uint32_t i = k->made_by[f]; i != DLAB_NONE; i = producers[i].next) /* the latest call first */
        if (k->acts[producers[i].act].returned < user->called) return k->acts[producers[i].act].called;
    return 0;
}

/* `user` depends on fact f. Keep the acts that produce it, or only record the dependency if k->user is
 * set. */
static void need(shrinker *k, const dlab_act *user, uint32_t f)
{
    if (f >= k->facts_made) return; /* no act produces it */
    if (k->user != DLAB_NONE) {
        const link l = { .act = k->user, .fact = f, .since = k->exact ? since(k, f, user) : 0 };
        (void)dlab_rows_push(&k->users, k->plan->memory, k->err, l);
        return;
    }
    if (k->needed[f]) return;
    k->needed[f] = !k->exact;
    const uint32_t from = k->exact ? since(k, f, user) : 0;
    const link *producers = k->producers.rows;
    for (uint32_t i = k->made_by[f]; i != DLAB_NONE; i = producers[i].next)
        if (k->acts[producers[i].act].returned >= from) keep(k, producers[i].act);
}

static bool is_in(const char *part, size_t part_length, const char *text, size_t length)
{
    for (const char *at = text, *const end = text + length; part_length <= (size_t)(end - at); at++) {
        at = memchr(at, *part, (size_t)(end - at));
        if (at == NULL || part_length > (size_t)(end - at)) return false;
        if (memcmp(at, part, part_length) == 0) return true;
    }
    return false;
}

/* A read of a text depends on every write or append whose text occurs in its result. */
static void need_texts(shrinker *k, const dlab_act *read, dlab_value seen)
{
    const dlab_history *h = k->plan->history;
    size_t length = 0;
    const char *text =
        seen.kind == DLAB_VALUE_TEXT ? dlab_history_text(h, (uint32_t)seen.number, &length) : "";
    for (uint32_t i = 0; i < k->w->count; i++) {
        const dlab_act *a = &k->acts[i];
        if (a->reads || a->object != read->object) continue;
        const dlab_value v = dlab_value_of(&k->plan->values, a->a);
        size_t part = 0;
        const char *written =
            v.kind == DLAB_VALUE_TEXT ? dlab_history_text(h, (uint32_t)v.number, &part) : "";
        k->work += length / 64;
        if (part == 0 || is_in(written, part, text, length)) need(k, read, fact(k, a, OF_VALUE, a->a));
    }
}

/* Call need() for every fact that this act depends on. */
static void need_for(shrinker *k, const dlab_act *a)
{
    const dlab_history *h = k->plan->history;
    const dlab_part *parts = k->plan->parts.rows + a->a;
    switch (k->plan->family) {
    case DLAB_FAMILY_REGISTER:
        if (a->kind == DLAB_ACT_NOT) need(k, a, fact(k, a, OF_ANY_OTHER, 0));
        else if (a->kind != DLAB_ACT_WRITE) need(k, a, fact(k, a, OF_VALUE, a->a));
        return;
    case DLAB_FAMILY_PARTS:
        for (uint32_t i = 0; i < a->b && a->kind == DLAB_ACT_PARTS; i++)
            if (!parts[i].writes) need(k, a, fact(k, a, OF_SLOT + parts[i].slot, parts[i].value));
        return;
    case DLAB_FAMILY_TEXT:
        if (a->reads) need_texts(k, a, dlab_history_at(h, a->source)->result);
        return;
    case DLAB_FAMILY_LIST:
    case DLAB_FAMILY_SET:
        if (a->kind == DLAB_ACT_READ) {
            const dlab_value seen = dlab_history_at(h, a->source)->result;
            need(k, a, fact(k, a, OF_NOTHING, 0));
            for (uint32_t i = 0; i < seen.count; i++)
                need(k, a, fact(k, a, OF_VALUE, value_id(k, dlab_history_elements(h, seen)[i])));
        } else if (k->plan->family == DLAB_FAMILY_SET) {
            need(k, a, fact(k, a, OF_VALUE, a->a));
        }
        return;
    case DLAB_FAMILY_QUEUE:
    case DLAB_FAMILY_STACK:
        if (a->kind == DLAB_ACT_PUT_IN || a->kind == DLAB_ACT_TAKE) need(k, a, fact(k, a, OF_VALUE, a->a));
        return;
    default: need(k, a, fact(k, a, OF_ALL, 0));
    }
}

/* Keep one take of unknown outcome for each element that the part leaves behind. The earliest calls suffice,
 * because they can do whatever later ones can. */
static void keep_takes(shrinker *k)
{
    int64_t left = 0;
    if (k->plan->family != DLAB_FAMILY_QUEUE && k->plan->family != DLAB_FAMILY_STACK) return;
    for (uint32_t i = 0; i < k->w->count; i++)
        if (k->kept[i]) left += (k->acts[i].kind == DLAB_ACT_PUT_IN) - (k->acts[i].kind == DLAB_ACT_TAKE);
    for (uint32_t i = 0; i < k->w->count; i++) {
        if (k->acts[i].kind != DLAB_ACT_TAKE_ANY) continue;
        k->kept_count -= k->kept[i];
        k->kept[i] = left-- > 0 || k->w->check->sequential || k->w->object == DLAB_NONE;
        k->kept_count += k->kept[i];
    }
}

static bool part_fails(shrinker *k)
{
    uint64_t states = STATES_LEAST + MARGIN * k->states;
    for (uint32_t i = 0; i < k->w->count; i++) k->w->keep[k->w->acts[i]] = k->kept[i];
    const bool fails = dlab_window_try(k->w, &states) == DLAB_VERDICT_NO;
    k->work += states + k->w->count / ACTS_A_UNIT;
    if (fails && states < k->states) k->states = states;
    return fails;
}

/* Keep more and more of the latest acts, with their dependencies, until the part fails. */
static void choose_latest(shrinker *k)
{
    const uint32_t count = k->w->count;
    k->exact = count <= EXACT;
    for (uint32_t latest = LATEST; latest < count && !k->w->check->sequential; latest *= 2) {
        memset(k->kept, 0, count);
        memset(k->needed, 0, k->facts_made);
        k->kept_count = 0;
        for (uint32_t i = 0; i < count; i++)
            if (i + latest >= count || k->acts[i].source == k->w->check->result->stuck) keep(k, i);
        while (k->depth > 0) need_for(k, &k->acts[k->stack[--k->depth]]);
        keep_takes(k);
        if (part_fails(k)) return;
    }
    memset(k->kept, 1, count);
    k->kept_count = count;
}

static int list_users(shrinker *k)
{
    k->exact = (uint64_t)k->kept_count * k->w->count <= (uint64_t)EXACT * EXACT;
    for (k->user = 0; k->user < k->w->count; k->user++)
        if (k->kept[k->user]) need_for(k, &k->acts[k->user]);
    k->user = DLAB_NONE;
    chain(&k->users, k->used_by, k->facts_made);
    return k->err->code;
}

static void drop(shrinker *k, uint32_t i)
{
    if (!k->kept[i] || k->acts[i].kind == DLAB_ACT_TAKE_ANY) return;
    k->kept[i] = 0;
    k->kept_count--;
    k->dropped = true;
    k->broken |= k->vital[i];
    k->stack[k->depth++] = i;
}

/* Take out some acts and all that depend on them. */
static void drop_all(shrinker *k, const uint32_t *places, uint32_t count)
{
    const link *producers = k->producers.rows;
    const link *users = k->users.rows;
    for (uint32_t i = 0; i < count; i++) drop(k, places[i]);
    while (k->depth > 0) {
        const uint32_t act = k->stack[--k->depth];
        if (k->broken) continue;
        for (uint32_t m = k->start[act]; m < k->start[act + 1]; m++)
            for (uint32_t u = k->used_by[producers[m].fact]; u != DLAB_NONE; u = users[u].next)
                if (k->acts[act].returned >= users[u].since) drop(k, users[u].act);
    }
    keep_takes(k);
}

/* Remove pieces of the part as long as the rest still fails. The latest go first, because little depends on
 * them. */
static void take_out(shrinker *k, uint32_t *places)
{
    uint32_t count = 0, piece = 1;
    for (uint32_t i = 0; i < k->w->count; i++) {
        if (k->kept[i]) places[count++] = i;
        k->vital[i] = k->acts[i].source == k->w->check->result->stuck;
    }
    while (piece < count) piece *= 2;
    for (; piece > 0; piece /= 2)
        for (uint32_t to = count; to > 0;) {
            if (k->err->code != DLAB_OK || k->work >= k->limit) return;
            const uint32_t from = to > piece ? to - piece : 0, kept = k->kept_count, last = to - 1;
            memcpy(k->before, k->kept, k->w->count);
            k->dropped = k->broken = false;
            drop_all(k, places + from, to - from);
            k->work += k->w->count / ACTS_A_UNIT;
            to = from;
            if (!k->dropped) continue;
            if (!k->broken && k->kept_count > 0 && part_fails(k)) continue;
            memcpy(k->kept, k->before, k->w->count);
            k->kept_count = kept;
            if (piece == 1) k->vital[places[last]] = 1;
        }
}

/* Copy the acts as they are known at the end of the window, without those that constrain nothing by then. */
static int take_acts(shrinker *k)
{
    dlab_window *w = k->w;
    uint32_t count = 0;
    k->acts = dlab_arena_alloc(&k->plan->arena, (size_t)w->count + 1, sizeof *k->acts, k->err);
    for (uint32_t i = 0; i < w->count && k->acts != NULL; i++) {
        dlab_act a = k->plan->acts[w->acts[i]];
        w->keep[w->acts[i]] = 0;
        if (a.returned != DLAB_NONE && a.returned > w->until && !dlab_act_reopen(&a)) continue;
        k->acts[count] = a;
        w->acts[count++] = w->acts[i];
    }
    w->count = count;
    return k->acts != NULL ? DLAB_OK : DLAB_ENOMEM;
}

int dlab_window_shrink(dlab_window *window)
{
    dlab_linearizability_checker *checker = window->check;
    shrinker k = { .w = window,
                   .plan = &checker->plan,
                   .err = checker->err,
                   .user = DLAB_NONE,
                   .states = window->states,
                   .limit =
                       WORK_LEAST + WORK_AN_ACT * (uint64_t)window->count + WORK_A_STATE * window->states };
    dlab_arena *arena = &checker->plan.arena;
    if (k.limit > WORK_MOST) k.limit = WORK_MOST;
    dlab_words_open(&k.facts, checker->memory);
    if (take_acts(&k) == DLAB_OK && list_producers(&k) == DLAB_OK) {
        const size_t n = (size_t)window->count + 1;
        k.kept = dlab_arena_alloc(arena, 3 * n + k.facts_made, 1, checker->err);
        k.stack = dlab_arena_alloc(arena, 2 * n, sizeof *k.stack, checker->err);
        if (k.kept != NULL && k.stack != NULL) {
            k.before = k.kept + n;
            k.vital = k.before + n;
            k.needed = k.vital + n;
            choose_latest(&k);
            if (list_users(&k) == DLAB_OK) take_out(&k, k.stack + n);
            for (uint32_t i = 0; i < window->count; i++) window->keep[window->acts[i]] = k.kept[i];
            if (checker->err->code == DLAB_OK && checker->options->bug == DLAB_CHECK_BUG_NONE &&
                k.kept_count > SMALLEST)
                (void)dlab_window_focus(window, k.acts);
        }
    }
    dlab_rows_free(&k.producers, checker->memory);
    dlab_rows_free(&k.users, checker->memory);
    dlab_words_close(&k.facts);
    return checker->err->code;
}
