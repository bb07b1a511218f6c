/* Every interleaving of a few sagas. They share one key if `keys` is 1, and have their own otherwise.
 *
 * Of the scope, `duplicates` limits copies of messages and `crashes` those of the orchestrator. `timeouts`
 * limits lost messages (if loss > 0) and timers that fire while a message of their saga is on its way; any
 * other timer can always fire. A step can be refused if step_failure > 0, and a compensation can fail if
 * compensation_failure > 0. A retriable step fails at most once in a schedule. */
#include <stdio.h>

#include <distlab/cluster.h>

#include "engine/containers/sort.h"
#include "models/transactions/saga/rules.h"

enum { SEARCH_SAGAS_MAX = 3, STEPS_MAX = 6, FLIGHT_MAX = 12 };
enum { TAKE = DLAB_CHOICE_PRIVATE, FAIL, EARLY, DROP, COPY, CRASH_BEFORE_LOG, CRASH_BEFORE_SEND, CRASH };
static const char *const invariants[] = { "all or none", "right balance", "saga ends", NULL };

typedef struct config {
    dlab_saga_params p;
    dlab_saga_bugs bugs;
    dlab_scope scope;
} config;

typedef struct instance {
    saga_state saga;
    saga_part parts[STEPS_MAX];
    saga_message flight[FLIGHT_MAX]; /* sorted; the rest is zero */
    uint16_t in_flight, armed;
} instance;

typedef struct state {
    instance sagas[SEARCH_SAGAS_MAX];
    saga_row rows[SEARCH_SAGAS_MAX][STEPS_MAX];
    uint32_t locks[SEARCH_SAGAS_MAX];
    uint8_t timeouts, copies, crashes, failures;
} state;

/* Whether the coin of an input is to fail, and whether it did. */
typedef struct outcome {
    const config *c;
    state *s;
    bool fails, failed;
} outcome;

static uint32_t code(saga_message m) { return (uint32_t)m.round << 16 | (uint32_t)m.step << 8 | m.kind; }
static dlab_choice name(unsigned kind, uint32_t saga, saga_message m)
{
    return dlab_choice_of(kind, (uint64_t)code(m) << 8 | saga);
}
static uint32_t saga_of(dlab_choice action) { return action & 255u; }
static saga_message message_of(dlab_choice action)
{
    return (saga_message){ (uint8_t)(action >> 8), (uint8_t)(action >> 16), (uint16_t)(action >> 24) };
}

static bool has_lower_code(const saga_message *a, const saga_message *b) { return code(*a) < code(*b); }

DLAB_DEFINE_SORT(sort_messages, saga_message, has_lower_code);

static bool insert(instance *i, saga_message m)
{
    if (i->in_flight == FLIGHT_MAX) return false;
    i->flight[i->in_flight++] = m;
    sort_messages_insert(i->flight, i->in_flight);
    return true;
}

static void take_out(instance *i, saga_message m)
{
    uint32_t k = 0;
    while (k < i->in_flight && code(i->flight[k]) != code(m)) k++;
    if (k == i->in_flight) return;
    for (i->in_flight--; k < i->in_flight; k++) i->flight[k] = i->flight[k + 1];
    i->flight[k] = (saga_message){ 0, 0, 0 };
}

static bool choose_coin(void *arg, unsigned coin, uint32_t step)
{
    outcome *o = arg;
    const dlab_saga_params *p = &o->c->p;
    (void)step;
    o->failed = o->fails && (coin == COIN_FAIL_UNDO ? p->compensation_failure : p->step_failure) > 0 &&
                (coin != COIN_FAIL || o->s->failures++ == 0);
    return o->failed;
}

/* Apply the rules to an input of saga k. Returns false if too many messages are in flight. */
static bool apply_input(outcome *o, uint32_t k, saga_message input, bool sends)
{
    instance *i = &o->s->sagas[k];
    const uint32_t key = o->c->p.keys == 1 ? 0 : k;
    saga_step_context t = {
        &o->c->p, o->c->bugs,  &i->saga, i->parts, o->s->rows[key],       &o->s->locks[key],
        k + 1,    choose_coin, o,        0,        { { 0, { 0, 0, 0 } } }
    };
    if (input.kind == SAGA_TIMER) i->armed = false;
    dlab_saga_handle(&t, input);
    for (const saga_output *out = t.outputs; out < t.outputs + t.count; out++) {
        if (out->what <= OUT_RETRY && sends && !insert(i, out->message)) return false;
        if (out->what == OUT_TIMEOUT || out->what == OUT_BACKOFF) i->armed = true;
        if (out->what == OUT_LOG || out->what == OUT_STOP) i->armed = false;
    }
    return true;
}

static bool can_fail(const config *c, const state *s, uint32_t k, saga_message m)
{
    state trial = *s;
    outcome o = { c, &trial, true, false };
    (void)apply_input(&o, k, m, false);
    return o.failed;
}

static uint32_t offer(const config *c, const state *s, uint32_t k, saga_message m, dlab_choice *out)
{
    uint32_t n = 0;
    out[n++] = name(TAKE, k, m);
    if (m.kind <= SAGA_UNDO && can_fail(c, s, k, m)) out[n++] = name(FAIL, k, m);
    if (m.kind < SAGA_START && c->p.loss > 0 && s->timeouts < c->scope.timeouts) out[n++] = name(DROP, k, m);
    if (m.kind < SAGA_START && s->copies < c->scope.duplicates) out[n++] = name(COPY, k, m);
    if (m.kind > SAGA_UNDO && saga_orchestrated(&c->p) && s->crashes < c->scope.crashes) {
        if (m.kind < SAGA_START) out[n++] = name(CRASH_BEFORE_LOG, k, m);
        out[n++] = name(CRASH_BEFORE_SEND, k, m);
    }
    return n;
}

static uint32_t actions(const dlab_machine *m, const void *state_, dlab_choice *out)
{
    const config *c = m->config;
    const state *s = state_;
    const saga_message start = { SAGA_START, 0, 0 }, timer = { SAGA_TIMER, 0, 0 };
    uint32_t n = 0;
    bool active = false;
    for (uint32_t k = 0; k < c->p.sagas; k++) {
        const instance *i = &s->sagas[k];
        if (i->saga.phase == SAGA_NEW) {
            n += offer(c, s, k, start, out + n);
            break;
        }
        for (uint32_t j = 0; j < i->in_flight; j++)
            if (j == 0 || code(i->flight[j]) != code(i->flight[j - 1]))
                n += offer(c, s, k, i->flight[j], out + n);
        if (i->armed && i->in_flight == 0) n += offer(c, s, k, timer, out + n);
        else if (i->armed && s->timeouts < c->scope.timeouts) out[n++] = name(EARLY, k, timer);
        active |= saga_active(&i->saga);
    }
    if (n > 0 && active && saga_orchestrated(&c->p) && s->crashes < c->scope.crashes)
        out[n++] = name(CRASH, 0, start);
    return n;
}

static int step(const dlab_machine *m, void *state_, dlab_choice action, dlab_chooser *chooser)
{
    const config *c = m->config;
    state *s = state_;
    const unsigned kind = dlab_choice_kind(action);
    const uint32_t k = saga_of(action);
    const saga_message input = message_of(action);
    outcome o = { c, s, kind == FAIL, false };
    bool fits = true;
    (void)chooser;
    if (kind == EARLY || kind == DROP) s->timeouts++;
    if (kind == COPY) {
        s->copies++;
        return insert(&s->sagas[k], input) ? DLAB_OK : DLAB_ELIMIT;
    }
    take_out(&s->sagas[k], input);
    if (kind <= EARLY || kind == CRASH_BEFORE_SEND) fits = apply_input(&o, k, input, kind <= EARLY);
    if (kind < CRASH_BEFORE_LOG) return fits ? DLAB_OK : DLAB_ELIMIT;
    s->crashes++;
    for (uint32_t j = 0; j < c->p.sagas; j++) {
        if (c->p.persistence != SAGA_FULL_LOG || c->bugs.forgets_timers) s->sagas[j].armed = false;
        fits &= apply_input(&o, j, (saga_message){ SAGA_RECOVER, 0, 0 }, true);
    }
    return fits ? DLAB_OK : DLAB_ELIMIT;
}

/* A saga is audited whenever it has no message or timer left, and the rows when no saga has. */
static int check_state(const dlab_machine *m, const void *state_)
{
    const config *c = m->config;
    const state *s = state_;
    bool busy = false;
    for (const instance *i = s->sagas; i < s->sagas + c->p.sagas; i++) {
        if (i->in_flight > 0 || i->armed) busy = true;
        else if (dlab_saga_torn(&i->saga, i->parts, (uint32_t)c->p.steps)) return SAGA_ALL_OR_NONE - 1;
        else if (saga_active(&i->saga) || i->saga.phase == SAGA_FORGOTTEN) return SAGA_ENDS - 1;
    }
    for (uint32_t key = 0; key < SEARCH_SAGAS_MAX && !busy; key++)
        for (const saga_row *row = s->rows[key]; row < s->rows[key] + STEPS_MAX; row++)
            if (row->value != row->effects) return SAGA_RIGHT_BALANCE - 1;
    return -1;
}

static void describe(const dlab_machine *m, dlab_choice action, char *text, size_t size)
{
    static const char *const fates[] = { "arrives",
                                         "arrives and fails",
                                         "",
                                         "is lost",
                                         "is duplicated",
                                         "arrives, and the orchestrator crashes before it writes its log",
                                         "arrives, and the orchestrator crashes before it sends a command" };
    const unsigned kind = dlab_choice_kind(action);
    const saga_message input = message_of(action);
    const int saga = 'A' + (int)saga_of(action);
    const char *then = kind == CRASH_BEFORE_SEND ? ", and the orchestrator crashes before it sends" : "";
    (void)m;
    if (kind < TAKE || kind >= CRASH) (void)snprintf(text, size, "the orchestrator crashes and restarts");
    else if (input.kind == SAGA_START) (void)snprintf(text, size, "saga %c starts%s", saga, then);
    else if (input.kind > SAGA_START) (void)snprintf(text, size, "saga %c: its timer fires%s", saga, then);
    else
        (void)snprintf(text, size, "saga %c, step %d: \"%s\" %s", saga, input.step + 1,
                       dlab_saga_schema.messages[input.kind].name, fates[kind - TAKE]);
}

static void init(const dlab_machine *m, void *state_)
{
    (void)m;
    (void)state_;
}

static uint32_t actor(const dlab_machine *m, dlab_choice action)
{
    (void)m;
    return saga_of(action);
}
static bool fault(const dlab_machine *m, dlab_choice action)
{
    (void)m;
    return dlab_choice_kind(action) > TAKE;
}

static int valid(const dlab_machine *m, dlab_error *err)
{
    const dlab_saga_params *p = &((const config *)m->config)->p;
    if (p->plan.count > 0 || p->cycle > 0)
        return dlab_fail(err, DLAB_ERANGE, "a search takes neither a plan nor a cycle: simulate these");
    if (p->faults.count > 0)
        return dlab_fail(err, DLAB_ERANGE,
                         "a search chooses its own faults: leave out `faults`, or simulate");
    if (dlab_machine_within(m, "sagas", (uint32_t)p->sagas, 1, SEARCH_SAGAS_MAX, err)) return err->code;
    return dlab_machine_within(m, "steps", (uint32_t)p->steps, 1, STEPS_MAX, err);
}

int dlab_saga_target(const dlab_saga_params *p, dlab_saga_bugs bugs, dlab_target *out, dlab_arena *arena,
                     dlab_error *err)
{
    config *c = dlab_arena_alloc(arena, 1, sizeof *c, err);
    if (c == NULL) return err->code;
    c->p = *p;
    c->bugs = bugs;
    *out = (dlab_target){ .scope = &c->scope };
    out->machine =
        (dlab_machine){ .name = "saga",
                        .config = c,
                        .size = sizeof(state),
                        .actions_max = SEARCH_SAGAS_MAX * (5 * FLIGHT_MAX + 2) + 1,
                        .processes = SEARCH_SAGAS_MAX,
                        .valid = valid,
                        .init = init,
                        .actions = actions,
                        .step = step,
                        .check = check_state,
                        .promises = invariants,
                        .describe = describe,
                        .actor = actor,
                        .unordered = true,
                        .scope_entries = "timeouts crashes duplicates",
                        .requests =
                            "The requests are a fixed script: `sagas` sagas start in order, at any time, and "
                            "share a key only if keys is 1. A retriable step fails at most once.",
                        .caveat = "This search runs the simulation's step function, with its own model of "
                                  "messages, timers and crashes.",
                        .fault = fault,
                        .ends = true };
    return DLAB_OK;
}
