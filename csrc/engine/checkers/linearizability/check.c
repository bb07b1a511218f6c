/* The linearizability checker. It checks one object after another, without a search where possible. */
#include <string.h>

#include "engine/checkers/linearizability/check.h"
#include "engine/checkers/linearizability/queue.h"

enum { EXPLAIN_STATES = 20000 };

static uint32_t later(uint32_t a, uint32_t b) { return a > b ? a : b; }

/* Copy an order of acts into the question as operations, each with the earliest place at which it can take
 * effect. */
static void copy_order(const dlab_problem *p, const uint32_t *acts, uint32_t count, dlab_question *q)
{
    uint32_t place = 0;
    for (uint32_t k = 0; k < count; k++) {
        place = later(place, p->acts[acts[k]].called);
        q->order[k] = p->acts[acts[k]].source;
        q->order_places[k] = place;
    }
    q->order_count = count;
}

/* A text that fills its buffer may have been cut within a number, so end it after its last whole word with
 * "...". */
static void mark_cut(char *text, size_t size)
{
    const char *mark = text[0] == '[' ? " ...]" : " ...";
    if (strlen(text) + 1 < size) return;
    size_t end = size - strlen(mark) - 1;
    while (end > size / 2 && text[end] != ' ') end--;
    while (end > 0 && (text[end] & 0xc0) == 0x80) end--; /* within a character */
    memcpy(text + end, mark, strlen(mark) + 1);
}

static int keep_explanation(dlab_linearizability_checker *checker, dlab_search *s)
{
    dlab_check_result *r = checker->result;
    r->pending_count = s->pending_count;
    for (uint32_t k = 0; k < s->pending_count; k++) {
        (void)s->spec->describe(s, s->pending[k], r->pending[k].text, sizeof r->pending[k].text);
        mark_cut(r->pending[k].text, sizeof r->pending[k].text);
    }
    const size_t size = s->deepest_count * sizeof *r->order;
    r->order =
        dlab_memory_realloc(checker->memory, r->order, r->order_count * sizeof *r->order, size, checker->err);
    r->order_count = r->order == NULL ? 0 : s->deepest_count;
    for (size_t k = 0; k < r->order_count; k++) r->order[k] = s->problem->acts[s->deepest_order[k]].source;
    return checker->err->code;
}

static int32_t search(dlab_linearizability_checker *checker, const dlab_problem *p, dlab_question *q)
{
    dlab_check_result *r = checker->result;
    dlab_search s = { .problem = p,
                      .arena = &checker->arena,
                      .memory = checker->memory,
                      .err = checker->err,
                      .options = checker->options,
                      .prunings = checker->prunings,
                      .bug = checker->options->bug,
                      .states = r->states,
                      .polled = checker->polled,
                      .states_max = checker->states_max };
    int32_t verdict = DLAB_VERDICT_UNKNOWN;
    if (q->explain) {
        s.explain = true;
        s.prunings &= ~(uint32_t)DLAB_PRUNE_OUTLOOK;
        s.states_max = r->states + EXPLAIN_STATES;
        s.deepest_order = dlab_arena_alloc(&checker->arena, (size_t)p->mandatory + p->optional + 1,
                                           sizeof(uint32_t), checker->err);
    }
    if (checker->err->code == DLAB_OK && dlab_search_open(&s) == DLAB_OK) verdict = dlab_search_run(&s);
    r->states = s.states;
    r->dead += s.cache.count;
    r->window = later(r->window, s.slots);
    if (checker->err->code == DLAB_OK && verdict == DLAB_VERDICT_YES && q->order != NULL)
        copy_order(p, s.order, s.placed_count, q);
    if (checker->err->code == DLAB_OK && q->explain) (void)keep_explanation(checker, &s);
    if (s.reason != NULL) r->reason = s.reason;
    checker->polled = s.polled;
    dlab_search_close(&s);
    return verdict;
}

/* Try the special cases that need no search. Returns false if none decides the problem. */
static bool decide_directly(dlab_linearizability_checker *checker, const dlab_problem *p, int32_t *verdict,
                            dlab_question *q)
{
    uint32_t count = 0;
    bool decided = false;
    if (q->explain) return false;
    if (checker->prunings & DLAB_PRUNE_UNIQUE)
        decided = dlab_unique_decide(p, &checker->arena, verdict, q->order, &count, checker->err);
    if (!decided && checker->err->code == DLAB_OK && (checker->prunings & DLAB_PRUNE_LINES))
        decided = dlab_queue_or_stack_decide(p, &checker->arena, verdict, q->order, &count, checker->err);
    if (decided && *verdict == DLAB_VERDICT_YES && p->behind != NULL)
        return false; /* the special cases ignore the order of tied acts */
    if (decided && q->order != NULL) copy_order(p, q->order, count, q);
    return decided;
}

static int32_t ask(dlab_linearizability_checker *check, dlab_question *question)
{
    int32_t verdict = DLAB_VERDICT_UNKNOWN;
    dlab_problem p;
    question->order_count = 0;
    if (dlab_problem_make(&p, &check->plan, question->object, question->until, question->keep, &check->arena,
                          check->err) == DLAB_OK) {
        p.sequential = check->sequential;
        p.objects = question->object == DLAB_NONE ? check->plan.objects : 1;
        p.behind = dlab_problem_ties(&p, &check->arena, check->err);
        if (!decide_directly(check, &p, &verdict, question) && check->err->code == DLAB_OK)
            verdict = search(check, &p, question);
    }
    dlab_arena_reset(&check->arena);
    return check->err->code == DLAB_OK ? verdict : DLAB_VERDICT_UNKNOWN;
}

typedef DLAB_TYPED_ROWS(uint32_t) value_list;

/* The initial values worth trying for a register: every value seen by an act that was called before the first
 * write returned, and one value that no operation mentions. */
static int list_initial_values(dlab_linearizability_checker *checker, const dlab_question *q, value_list *out)
{
    dlab_problem p;
    uint32_t written = DLAB_NONE;
    if (dlab_problem_make(&p, &checker->plan, q->object, q->until, q->keep, &checker->arena, checker->err))
        return checker->err->code;
    for (uint32_t k = 0; k < p.mandatory; k++)
        if ((p.acts[k].kind == DLAB_ACT_WRITE || p.acts[k].kind == DLAB_ACT_CAS) &&
            p.acts[k].returned < written)
            written = p.acts[k].returned;
    for (uint32_t k = 0; k < p.mandatory + p.optional && checker->err->code == DLAB_OK; k++) {
        const dlab_act *a = &p.acts[k];
        bool there = (a->kind != DLAB_ACT_READ && a->kind != DLAB_ACT_CAS) || a->called > written;
        for (uint32_t i = 0; i < out->count && !there; i++) there = out->rows[i] == a->a;
        if (!there) (void)dlab_rows_push(out, checker->memory, checker->err, a->a);
    }
    dlab_arena_reset(&checker->arena);
    return checker->err->code == DLAB_OK
               ? dlab_rows_push(out, checker->memory, checker->err, checker->plan.unnamed)
               : checker->err->code;
}

int32_t dlab_linearizability_ask(dlab_linearizability_checker *check, dlab_question *question)
{
    if (!check->options->any_initial || question->explain) return ask(check, question);
    const uint32_t initial = check->plan.initial;
    value_list initial_values = { 0 };
    int32_t verdict = DLAB_VERDICT_NO;
    if (list_initial_values(check, question, &initial_values) != DLAB_OK) verdict = DLAB_VERDICT_UNKNOWN;
    for (uint32_t k = 0; k < initial_values.count && check->err->code == DLAB_OK; k++) {
        check->plan.initial = initial_values.rows[k];
        const int32_t one = ask(check, question);
        if (one != DLAB_VERDICT_NO) verdict = one;
        if (one == DLAB_VERDICT_YES) break;
    }
    check->plan.initial = initial;
    dlab_rows_free(&initial_values, check->memory);
    return check->err->code == DLAB_OK ? verdict : DLAB_VERDICT_UNKNOWN;
}

/* Merge the orders of all objects by the earliest place at which each operation can take effect. Places never
 * decrease within an object, so a stable radix sort keeps each object's order. It moves two parallel arrays,
 * which the sorts of engine/containers cannot do. */
static int merge_orders(dlab_linearizability_checker *checker, uint32_t *order, uint32_t *places,
                        uint32_t count)
{
    uint32_t *spare = dlab_arena_alloc(&checker->arena, 2 * (size_t)count + 1, sizeof *spare, checker->err);
    if (spare == NULL) return DLAB_ENOMEM;
    for (unsigned shift = 0; shift < 32; shift += 8) {
        uint32_t start[257] = { 0 };
        for (uint32_t k = 0; k < count; k++) start[(places[k] >> shift & 255) + 1]++;
        for (unsigned d = 1; d < 257; d++) start[d] += start[d - 1];
        for (uint32_t k = 0; k < count; k++) {
            const uint32_t to = start[places[k] >> shift & 255]++;
            spare[to] = order[k];
            spare[count + to] = places[k];
        }
        memcpy(order, spare, count * sizeof *order);
        memcpy(places, spare + count, count * sizeof *places);
    }
    dlab_arena_reset(&checker->arena);
    return DLAB_OK;
}

/* Check object by object, or all objects at once. Stops at the first that fails, and stores it in *failed. */
static int32_t decide(dlab_linearizability_checker *checker, bool at_once, uint32_t *order, uint32_t *places,
                      uint32_t *failed)
{
    const uint32_t questions = at_once ? checker->plan.act_count > 0 : checker->plan.objects;
    uint32_t count = 0;
    int32_t verdict = DLAB_VERDICT_YES;
    for (uint32_t k = 0; k < questions; k++) {
        dlab_question q = { .object = at_once ? DLAB_NONE : k, .until = DLAB_NONE };
        if (order != NULL) {
            q.order = order + count;
            q.order_places = places + count;
        }
        const int32_t one = dlab_linearizability_ask(checker, &q);
        if (checker->err->code != DLAB_OK) return DLAB_VERDICT_UNKNOWN;
        *failed = q.object;
        count += q.order_count;
        if (one == DLAB_VERDICT_NO) return one;
        if (one == DLAB_VERDICT_UNKNOWN) verdict = one;
    }
    checker->result->order_count = count;
    if (verdict == DLAB_VERDICT_YES && order != NULL && !at_once &&
        merge_orders(checker, order, places, count))
        return DLAB_VERDICT_UNKNOWN;
    return verdict;
}

static int check(dlab_linearizability_checker *checker)
{
    dlab_check_result *r = checker->result;
    if (dlab_plan_open(&checker->plan, checker->plan.history, checker->options, checker->memory,
                       checker->err))
        return checker->err->code;
    const bool at_once =
        checker->options->criterion == DLAB_CRITERION_SEQUENTIAL || !(checker->prunings & DLAB_PRUNE_KEYS);
    if (checker->options->any_initial && at_once && checker->plan.objects > 1)
        return dlab_fail(checker->err, DLAB_EINVAL,
                         "any initial value is only possible for one key at a time here");
    const size_t size = (size_t)checker->plan.act_count * sizeof(uint32_t);
    uint32_t *order = NULL, *places = NULL, failed = DLAB_NONE;
    if (checker->options->order) {
        order = dlab_memory_realloc(checker->memory, NULL, 0, size, checker->err);
        places = order == NULL ? NULL : dlab_memory_realloc(checker->memory, NULL, 0, size, checker->err);
    }
    r->objects = checker->plan.objects;
    if (checker->err->code == DLAB_OK) r->verdict = decide(checker, at_once, order, places, &failed);
    dlab_memory_free(checker->memory, places, size);
    if (checker->err->code == DLAB_OK && r->verdict == DLAB_VERDICT_YES && order != NULL) {
        const size_t used = r->order_count * sizeof *order;
        r->order = dlab_memory_realloc(checker->memory, order, size, used, checker->err);
        if (r->order == NULL) dlab_memory_free(checker->memory, order, size);
    } else {
        r->order_count = 0;
        dlab_memory_free(checker->memory, order, size);
    }
    if (checker->err->code == DLAB_OK && r->verdict == DLAB_VERDICT_NO && checker->options->explain)
        (void)dlab_linearizability_explain(checker, failed);
    return checker->err->code;
}

int dlab_check_history(const dlab_history *history, const dlab_check_options *options, dlab_memory *memory,
                       dlab_check_result *result, dlab_error *err)
{
    dlab_error own = { 0 };
    dlab_linearizability_checker checker = { .options = options,
                                             .memory = memory,
                                             .arena = { .memory = memory },
                                             .result = result,
                                             .err = &own,
                                             .prunings = (uint32_t)DLAB_PRUNE_ALL & ~options->switched_off,
                                             .states_max = options->states_max };
    const size_t before = memory->used, budget = memory->budget, peak = memory->peak;
    if (options->memory_max != 0 && (budget == 0 || before + options->memory_max < budget))
        memory->budget = before + options->memory_max;
    memory->peak = before;
    *result = (dlab_check_result){ .verdict = DLAB_VERDICT_UNKNOWN,
                                   .entry_bytes = sizeof(dlab_dead),
                                   .stuck = DLAB_NONE,
                                   .memory = memory };
    checker.sequential =
        options->criterion == DLAB_CRITERION_SEQUENTIAL || options->bug == DLAB_CHECK_BUG_REAL_TIME_IGNORED;
    checker.plan.history = history;
    if (options->verdict_only && dlab_linearizability_refute(history, options, memory, &own))
        result->verdict = DLAB_VERDICT_NO;
    else if (own.code == DLAB_OK) (void)check(&checker);
    dlab_plan_close(&checker.plan);
    dlab_arena_free(&checker.arena);
    result->peak_bytes = memory->peak - before;
    if (memory->peak < peak) memory->peak = peak;
    memory->budget = budget;
    if (own.code == DLAB_ELIMIT) { /* an exhausted budget is not an error: the verdict is unknown */
        if (result->verdict != DLAB_VERDICT_NO) result->verdict = DLAB_VERDICT_UNKNOWN;
        if (result->verdict == DLAB_VERDICT_UNKNOWN) result->reason = "memory budget";
        return DLAB_OK;
    }
    result->holds = own.code == DLAB_OK && result->verdict == DLAB_VERDICT_YES;
    if (own.code == DLAB_OK) return DLAB_OK;
    dlab_check_result_free(result);
    return dlab_fail(err, own.code, "%s", own.text);
}

void dlab_check_result_free(dlab_check_result *result)
{
    dlab_memory *m = result->memory;
    if (m == NULL) return;
    dlab_memory_free(m, result->order, result->order_count * sizeof *result->order);
    dlab_memory_free(m, result->window_operations, result->window_count * sizeof *result->window_operations);
    dlab_memory_free(m, result->shrunk, result->shrunk_count * sizeof *result->shrunk);
    result->order = result->window_operations = result->shrunk = NULL;
    result->order_count = result->window_count = result->shrunk_count = 0;
}
