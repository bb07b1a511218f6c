/* Two specifications that wrap others. The first calls the user's step function, once for each state and
 * class of operations. The second is the product of several objects, for criteria that cannot be checked
 * object by object. */
#include <stdio.h>
#include <string.h>

#include "engine/checkers/linearizability/search.h"
#include "engine/containers/text.h"

/* A cache of the user's step function: interned pairs (state, class), and the next state for each. */
typedef struct step_cache {
    dlab_words pairs;
    DLAB_TYPED_ROWS(uint32_t) answers;
} step_cache;

static int open_user(dlab_search *s)
{
    step_cache *u = s->self = dlab_arena_alloc(s->arena, 1, sizeof *u, s->err);
    if (u == NULL) return DLAB_ENOMEM;
    dlab_words_open(&u->pairs, s->memory);
    s->initial = s->problem->plan->user_initial;
    return DLAB_OK;
}

static void close_user(dlab_search *s)
{
    step_cache *u = s->self;
    if (u == NULL) return;
    dlab_words_close(&u->pairs);
    dlab_rows_free(&u->answers, s->memory);
}

uint32_t dlab_plan_user_step(dlab_plan *plan, uint32_t state, uint32_t class, dlab_error *err)
{
    const dlab_user_specification *user = plan->options->user;
    uint32_t words, next = 0;
    const uint32_t *content = dlab_words_at(&plan->classes, class, &words);
    dlab_operation op = *dlab_history_at(plan->history, plan->class_sources.rows[class]);
    op.outcome = (int32_t)content[words - 1];
    if (op.outcome == DLAB_HISTORY_INFO) op.result = dlab_nil();
    const int said = user->step(user->self, plan->history, &op, state, &next, err);
    if (said < 0)
        (void)dlab_fail(err, DLAB_EINVAL, "the step of the user's specification failed on %s",
                        dlab_history_text(plan->history, op.f, NULL));
    if (said == 1 && next == DLAB_NONE)
        (void)dlab_fail(err, DLAB_ERANGE, "a state of the user's specification is %u; at most %u", next,
                        next - 1);
    if (said == 1 && plan->options->shrink) (void)dlab_words_intern(&plan->user_states, &next, 1, err);
    return said == 1 ? next : DLAB_NONE;
}

static uint32_t step_user(dlab_search *s, uint32_t state, uint32_t act)
{
    step_cache *u = s->self;
    const uint32_t pair[2] = { state, s->problem->acts[act].a };
    const uint32_t id = dlab_words_intern(&u->pairs, pair, 2, s->err);
    if (id == UINT32_MAX) return DLAB_NONE;
    if (id == u->answers.count) {
        const uint32_t answer = dlab_plan_user_step(s->problem->plan, pair[0], pair[1], s->err);
        if (dlab_rows_push(&u->answers, s->memory, s->err, answer)) return DLAB_NONE;
    }
    return u->answers.rows[id];
}

static int describe_user(dlab_search *s, uint32_t state, char *text, size_t size)
{
    const dlab_user_specification *user = s->problem->plan->options->user;
    if (user->describe != NULL) return user->describe(user->self, state, text, size);
    return snprintf(text, size, "state %u", state);
}

const dlab_spec dlab_spec_user = {
    .open = open_user, .close = close_user, .step = step_user, .describe = describe_user
};

/* The product of several objects. A state is the vector of their states. */
typedef struct product {
    dlab_search *parts; /* opened for their states; never run */
    dlab_problem *problems;
    uint32_t objects;
    uint32_t *local; /* for each act: its number within its object */
    dlab_words states;
    uint32_t *spare;
} product;

/* Split the acts into one problem for each object. In each, the mandatory acts stay first. */
static int split_by_object(dlab_search *s, product *t)
{
    const dlab_problem *p = s->problem;
    const uint32_t n = p->mandatory + p->optional;
    uint32_t *ends = dlab_arena_alloc(s->arena, (size_t)p->objects + 1, sizeof *ends, s->err);
    dlab_act *acts = dlab_arena_alloc(s->arena, (size_t)n + 1, sizeof *acts, s->err);
    if (ends == NULL || acts == NULL) return DLAB_ENOMEM;
    /* Not the counting sort of sort.h: the new position of each act is recorded too. */
    for (uint32_t k = 0; k < n; k++) ends[p->acts[k].object]++;
    for (uint32_t o = 0, start = 0; o < p->objects; o++) {
        t->problems[o] = (dlab_problem){ .plan = p->plan, .acts = acts + start, .objects = 1 };
        t->problems[o].sequential = true; /* nothing is known of real time within one object */
        start += ends[o];
    }
    for (uint32_t k = 0; k < n; k++) {
        dlab_problem *own = &t->problems[p->acts[k].object];
        t->local[k] = own->mandatory + own->optional;
        own->acts[t->local[k]] = p->acts[k];
        if (k < p->mandatory) own->mandatory++;
        else own->optional++;
    }
    return DLAB_OK;
}

static int open_product(dlab_search *s)
{
    const dlab_problem *p = s->problem;
    product *t = s->self = dlab_arena_alloc(s->arena, 1, sizeof *t, s->err);
    if (t == NULL) return DLAB_ENOMEM;
    dlab_words_open(&t->states, s->memory);
    t->parts = dlab_arena_alloc(s->arena, (size_t)p->objects + 1, sizeof *t->parts, s->err);
    t->problems = dlab_arena_alloc(s->arena, (size_t)p->objects + 1, sizeof *t->problems, s->err);
    t->local = dlab_arena_alloc(s->arena, (size_t)p->mandatory + p->optional + 1, sizeof *t->local, s->err);
    t->spare = dlab_arena_alloc(s->arena, (size_t)p->objects + 1, sizeof *t->spare, s->err);
    if (t->parts == NULL || t->problems == NULL || t->local == NULL || t->spare == NULL) return DLAB_ENOMEM;
    if (split_by_object(s, t)) return s->err->code;
    for (; t->objects < p->objects; t->objects++) {
        dlab_search *part = &t->parts[t->objects];
        part->problem = &t->problems[t->objects];
        part->spec = dlab_spec_of(p->plan->family);
        part->arena = s->arena;
        part->memory = s->memory;
        part->err = s->err;
        part->prunings = s->prunings;
        part->options = s->options;
        if (part->spec->open(part)) {
            t->objects++;
            return s->err->code;
        }
        t->spare[t->objects] = part->initial;
    }
    s->initial = dlab_words_intern(&t->states, t->spare, t->objects, s->err);
    return s->err->code;
}

static void close_product(dlab_search *s)
{
    product *t = s->self;
    if (t == NULL) return;
    for (uint32_t k = 0; k < t->objects; k++)
        if (t->parts[k].spec->close != NULL) t->parts[k].spec->close(&t->parts[k]);
    dlab_words_close(&t->states);
}

static uint32_t step_product(dlab_search *s, uint32_t state, uint32_t act)
{
    product *t = s->self;
    const uint32_t o = s->problem->acts[act].object;
    uint32_t count;
    const uint32_t *words = dlab_words_at(&t->states, state, &count);
    const uint32_t own = t->parts[o].spec->step(&t->parts[o], words[o], t->local[act]);
    if (own == DLAB_NONE || own == words[o]) return own == DLAB_NONE ? own : state;
    memcpy(t->spare, words, count * sizeof *words);
    t->spare[o] = own;
    return dlab_words_intern(&t->states, t->spare, count, s->err);
}

static void count_product(dlab_search *s, uint32_t act, int32_t by)
{
    product *t = s->self;
    dlab_search *part = &t->parts[s->problem->acts[act].object];
    if (part->spec->count != NULL) part->spec->count(part, t->local[act], by);
}

static bool useful_product(dlab_search *s, uint32_t act)
{
    product *t = s->self;
    dlab_search *part = &t->parts[s->problem->acts[act].object];
    return part->spec->useful == NULL || part->spec->useful(part, t->local[act]);
}

static int describe_product(dlab_search *s, uint32_t state, char *text, size_t size)
{
    product *t = s->self;
    uint32_t count;
    const uint32_t *words = dlab_words_at(&t->states, state, &count);
    dlab_appender out = dlab_appender_of(text, size);
    for (uint32_t k = 0; k < count && out.length + 2 < size; k++) {
        if (k > 0) dlab_append(&out, ", ");
        const int length =
            t->parts[k].spec->describe(&t->parts[k], words[k], text + out.length, size - out.length);
        if (length < 0) return length;
        out.length += (size_t)length;
    }
    return (int)out.length;
}

const dlab_spec dlab_spec_product = { .open = open_product,
                                      .close = close_product,
                                      .step = step_product,
                                      .count = count_product,
                                      .useful = useful_product,
                                      .describe = describe_product };
