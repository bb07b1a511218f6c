/* See focus.h. Each function keeps one invariant: a legal order of the window, restricted to the part, is a
 * legal order of the part. So if the part has no legal order, the window has none. */
#include <string.h>

#include "engine/checkers/linearizability/focus.h"

enum { ACTS_A_UNIT = 16, WORK_A_USER_STEP = 16 };

/* Can real time tell that a write was replaced before an act began? */
static bool has_real_time(const dlab_focus *f) { return !f->w->check->sequential; }

/* --- Registers */

static const dlab_part *parts_of(const dlab_focus *f, const dlab_act *a)
{
    return f->plan->parts.rows + a->a;
}

/* The value that an act leaves in a register; DLAB_NONE: it does not write there. */
static uint32_t written(const dlab_focus *f, const dlab_act *a, uint32_t object, uint32_t slot)
{
    if (a->reads || a->object != object) return DLAB_NONE;
    if (f->plan->family == DLAB_FAMILY_REGISTER) return a->kind == DLAB_ACT_CAS ? a->b : a->a;
    const dlab_part *parts = parts_of(f, a);
    for (uint32_t k = a->b; k-- > 0;)
        if (parts[k].writes && parts[k].slot == slot) return parts[k].value;
    return DLAB_NONE;
}

static bool observes(const dlab_focus *f, const dlab_act *a)
{
    if (a->kind != DLAB_ACT_PARTS) return a->kind != DLAB_ACT_WRITE && a->kind != DLAB_ACT_PARTS_BLIND;
    for (uint32_t k = 0; k < a->b; k++)
        if (!parts_of(f, a)[k].writes) return true;
    return false;
}

typedef struct walk {
    dlab_focus *f;
    bool closed;
    uint32_t depth, size;
} walk;

static void add_source(walk *x, uint32_t i)
{
    unsigned char *role = &x->f->role[i];
    x->size += *role == DLAB_ROLE_NONE;
    if (*role == DLAB_ROLE_WHOLE) return;
    *role = x->closed ? DLAB_ROLE_WHOLE : DLAB_ROLE_EFFECT;
    if (x->closed) x->f->stack[x->depth++] = i;
}

/* Add the writes from which `user` may have read this value. A write is left out if a later one replaced it
 * before `user` was called; the later write is added instead. That write must have the same value, so that a
 * witness shows where the value came from. The initial value and a failed compare-and-set need no such
 * origin. */
static void add_sources(walk *x, const dlab_act *user, uint32_t slot, uint32_t value)
{
    dlab_focus *f = x->f;
    const bool other = user->kind == DLAB_ACT_NOT, any_replaces = other || value == f->plan->initial;
    uint32_t since = 0, replacing = DLAB_NONE;
    for (uint32_t i = f->count; i-- > 0 && has_real_time(f);) {
        const dlab_act *a = &f->acts[i];
        const uint32_t v = a->returned < user->called ? written(f, a, user->object, slot) : DLAB_NONE;
        if (v == DLAB_NONE || (v != value && !any_replaces)) continue;
        since = a->called;
        replacing = i;
        break;
    }
    const bool only_earlier = has_real_time(f) && (!x->closed || other);
    for (uint32_t i = 0; i < f->count; i++) {
        const dlab_act *a = &f->acts[i];
        if (only_earlier && a->called > user->returned) break;
        const uint32_t v = written(f, a, user->object, slot);
        if (v != DLAB_NONE && (v == value) != other) add_source(x, a->returned >= since ? i : replacing);
    }
    f->work += 1 + f->count / ACTS_A_UNIT;
}

bool dlab_focus_sources(dlab_focus *f, bool closed, uint32_t most)
{
    walk x = { .f = f, .closed = closed };
    for (uint32_t i = 0; i < f->count; i++) {
        if (f->role[i] == DLAB_ROLE_NONE) continue;
        if (closed) f->role[i] = DLAB_ROLE_WHOLE;
        if (f->role[i] == DLAB_ROLE_WHOLE) f->stack[x.depth++] = i;
        x.size++;
    }
    while (x.depth > 0) {
        const dlab_act *a = &f->acts[f->stack[--x.depth]];
        if (x.size > most || f->work >= f->limit) return false;
        if (!observes(f, a)) continue;
        if (a->kind != DLAB_ACT_PARTS) add_sources(&x, a, 0, a->a);
        for (uint32_t k = 0; a->kind == DLAB_ACT_PARTS && k < a->b; k++)
            if (!parts_of(f, a)[k].writes)
                add_sources(&x, a, parts_of(f, a)[k].slot, parts_of(f, a)[k].value);
    }
    f->excerpt = !closed;
    return true;
}

/* --- Collections */

static bool has_element(const dlab_act *a)
{
    return a->kind == DLAB_ACT_ADD || a->kind == DLAB_ACT_REMOVE || a->kind == DLAB_ACT_HAS ||
           a->kind == DLAB_ACT_APPEND || a->kind == DLAB_ACT_PUT_IN || a->kind == DLAB_ACT_TAKE;
}

/* Whether an element is in a set depends only on its last change. So among the changes that returned before
 * the first reading seed was called, the latest replaces the earlier ones. Sets f->since accordingly. */
static void find_replaced(dlab_focus *f)
{
    uint32_t first = 0;
    memset(f->since, 0, f->values * sizeof *f->since);
    if (f->plan->family != DLAB_FAMILY_SET || !has_real_time(f) || f->w->object == DLAB_NONE) return;
    while (first < f->count && (f->role[first] == DLAB_ROLE_NONE || !f->acts[first].reads)) first++;
    for (uint32_t i = 0; i < first && first < f->count; i++)
        if (!f->acts[i].reads && f->acts[i].returned < f->acts[first].called)
            f->since[f->acts[i].a] = f->acts[i].called;
}

void dlab_focus_elements(dlab_focus *f)
{
    int64_t left = 0; /* elements that are put in and not taken out */
    memset(f->hidden, 0, f->values);
    for (uint32_t i = 0; i < f->count; i++)
        if (has_element(&f->acts[i]) && !f->acts[i].reads) f->hidden[f->acts[i].a] = 1;
    for (uint32_t i = 0; i < f->count; i++)
        if (has_element(&f->acts[i]) && f->role[i] != DLAB_ROLE_NONE) f->hidden[f->acts[i].a] = 0;
    find_replaced(f);
    for (uint32_t i = 0; i < f->count; i++) {
        const dlab_act *a = &f->acts[i];
        const bool changes = has_element(a) && !a->reads && !f->hidden[a->a] && a->returned >= f->since[a->a];
        if (changes || a->kind == DLAB_ACT_WRITE) f->role[i] = DLAB_ROLE_WHOLE;
        if (changes) left += (a->kind == DLAB_ACT_PUT_IN) - (a->kind == DLAB_ACT_TAKE);
    }
    /* Takes of unknown outcome: those called first can do whatever later ones can. */
    const bool all = !has_real_time(f) || f->w->object == DLAB_NONE;
    for (uint32_t i = 0; i < f->count; i++)
        if (f->acts[i].kind == DLAB_ACT_TAKE_ANY) f->role[i] = left-- > 0 || all ? DLAB_ROLE_WHOLE : 0;
    f->excerpt = f->plan->family == DLAB_FAMILY_SET || f->plan->family == DLAB_FAMILY_LIST;
}

/* --- After a known state */

void dlab_focus_after(dlab_focus *f, uint32_t anchor)
{
    const uint32_t from = anchor == DLAB_NONE ? 0 : f->acts[anchor].called;
    for (uint32_t i = 0; i < f->count; i++)
        if (f->role[i] == DLAB_ROLE_NONE && i != anchor && f->acts[i].returned >= from && !f->acts[i].reads)
            f->role[i] = DLAB_ROLE_OPTIONAL;
    f->excerpt = true;
}

/* Does this act lead to the same state from every state in which it is legal? The failed search has recorded
 * all states that the object can have. */
static bool leads_to_one_state(dlab_focus *f, const dlab_act *a, uint32_t *state)
{
    const uint32_t known = (uint32_t)f->plan->user_states.spans.count;
    dlab_error *err = f->w->check->err;
    *state = DLAB_NONE;
    for (uint32_t k = 0; k <= known; k++) {
        uint32_t count;
        const uint32_t from = k == known ? 0 : *dlab_words_at(&f->plan->user_states, k, &count);
        const uint32_t to = dlab_plan_user_step(f->plan, from, a->a, err);
        f->work += WORK_A_USER_STEP;
        if (err->code != DLAB_OK || f->work >= f->limit) return false;
        if (to != DLAB_NONE && *state != DLAB_NONE && to != *state) return false;
        if (to != DLAB_NONE) *state = to;
    }
    return *state != DLAB_NONE;
}

bool dlab_focus_is_anchor(dlab_focus *f, const dlab_act *a, dlab_value *initial, uint32_t *user_state)
{
    const dlab_operation *op = dlab_history_at(f->plan->history, a->source);
    if (a->kind == DLAB_ACT_USER) return leads_to_one_state(f, a, user_state);
    if (a->kind == DLAB_ACT_EMPTY) return true;
    *initial = a->kind == DLAB_ACT_READ ? op->result : op->argument;
    return a->kind == DLAB_ACT_READ || a->kind == DLAB_ACT_WRITE;
}
