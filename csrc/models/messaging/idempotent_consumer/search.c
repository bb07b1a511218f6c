/* Every interleaving of a few commands for one account. Of the scope, `duplicates` and `crashes` limit
 * redeliveries, and `timeouts` limits how often a key, or the lease of a running worker, expires. The lease
 * of a crashed worker can always expire. A filter can mistake one new key for an old one.
 *
 * With reorder = 0, a command is sent only after the previous one was acknowledged, so only duplicates
 * overlap or come late. With key_reuse > 0, the second command has the key of the first. See
 * idempotent_consumer.h. */
#include <stdio.h>

#include <distlab/cluster.h>

#include "models/messaging/idempotent_consumer/idempotent_consumer.h"

enum { COMMANDS_MAX = 4, COPIES_MAX = 3, WORKERS = COMMANDS_MAX + COPIES_MAX };
enum { SEND_COMMAND = DLAB_CHOICE_PRIVATE, TAKE_STEP, COPY, CRASH, EXPIRE, FALSE_POSITIVE };
enum { AT_MOST_ONCE, NOTHING_LOST, RIGHT_BALANCE };
static const char *const invariants[] = { "at most once", "nothing lost", "right balance", NULL };

typedef struct config {
    dlab_idempotent_consumer_params p;
    dlab_scope scope;
} config;

/* Worker i has the first delivery of command i; the workers after those have the copies. */
typedef struct state {
    dlab_idempotent_consumer_account account;
    dlab_idempotent_consumer_command commands[COMMANDS_MAX];
    dlab_idempotent_consumer_key keys[COMMANDS_MAX];
    dlab_idempotent_consumer_worker workers[WORKERS];
    uint8_t handles[WORKERS];     /* 1 + command; 0: idle */
    uint8_t holder[COMMANDS_MAX]; /* 1 + the running worker that holds the key; 0: none */
    uint8_t copies, crashes, timeouts, false_positives;
} state;

static dlab_choice action_of(unsigned kind, uint32_t worker, uint32_t command, int result)
{
    return dlab_choice_of(kind, worker | command << 4 | (uint32_t)result << 8);
}

static unsigned action_worker(dlab_choice action) { return (unsigned)(action & 15u); }
static unsigned action_command(dlab_choice action) { return (unsigned)(action >> 4 & 15u); }
static unsigned action_result(dlab_choice action) { return (unsigned)(action >> 8 & 15u); }

static uint32_t key_of(const config *c, uint32_t command)
{
    return command == 1 && c->p.key_reuse > 0 ? 0 : command;
}

/* Let a worker take a step or crash. A worker that crashes starts its command again, which stands for the
 * redelivery. */
static int work(const config *c, state *s, uint32_t w, bool crashes)
{
    const uint32_t i = s->handles[w] - 1u, k = key_of(c, i);
    const int result = dlab_idempotent_consumer_step(
        &c->p,
        (dlab_idempotent_consumer_step_context){ &s->workers[w], &s->commands[i], &s->keys[k], &s->account },
        crashes);
    if (result == CONSUMER_CLAIMED) s->holder[k] = (uint8_t)(w + 1);
    if (s->keys[k].state != CONSUMER_HELD || (crashes && s->holder[k] == w + 1)) s->holder[k] = 0;
    if (crashes || result == CONSUMER_ACKNOWLEDGED) s->workers[w] = (dlab_idempotent_consumer_worker){ 0, 0 };
    if (result == CONSUMER_ACKNOWLEDGED) s->handles[w] = 0;
    return result;
}

static bool abandoned(const state *s, uint32_t k)
{
    return s->keys[k].state == CONSUMER_HELD && s->holder[k] == 0;
}

static bool may_expire(const config *c, const state *s, uint32_t k)
{
    if (abandoned(s, k)) return true;
    if (s->keys[k].state == CONSUMER_FREE || s->timeouts >= c->scope.timeouts) return false;
    return s->keys[k].state == CONSUMER_HELD ? c->p.guard == CONSUMER_LEASE : c->p.store != CONSUMER_TABLE;
}

static void init(const dlab_machine *m, void *state_)
{
    state *s = state_;
    (void)m;
    for (uint32_t i = 0; i < COMMANDS_MAX; i++)
        s->commands[i] = (dlab_idempotent_consumer_command){ .payload = i, .version = i + 1 };
}

static uint32_t actions(const dlab_machine *m, const void *state_, dlab_choice *out)
{
    const config *c = m->config;
    const state *s = state_;
    const uint32_t sent = s->account.source;
    uint32_t n = 0;
    for (uint32_t w = 0; w < WORKERS; w++) {
        if (s->handles[w] == 0) continue;
        state trial = *s;
        const int result = work(c, &trial, w, false);
        if (result == CONSUMER_BLOCKED) continue;
        out[n++] = action_of(TAKE_STEP, w, s->handles[w] - 1u, result);
        if (s->crashes < c->scope.crashes)
            out[n++] = action_of(CRASH, w, s->handles[w] - 1u, CONSUMER_CRASHED);
    }
    if (sent < c->p.commands && (sent == 0 || c->p.reorder > 0 || s->handles[sent - 1] == 0))
        out[n++] = action_of(SEND_COMMAND, sent, sent, 0);
    for (uint32_t i = 0; i < sent; i++) {
        if (s->copies < c->scope.duplicates)
            out[n++] = action_of(COPY, (uint32_t)c->p.commands + s->copies, i, 0);
        if (may_expire(c, s, i)) out[n++] = action_of(EXPIRE, i, i, s->keys[i].state == CONSUMER_HELD);
        if (dlab_idempotent_consumer_has_filters(&c->p) && s->false_positives == 0 &&
            s->keys[i].state == CONSUMER_FREE)
            out[n++] = action_of(FALSE_POSITIVE, i, i, 0);
    }
    return n;
}

static int take_action(const dlab_machine *m, void *state_, dlab_choice action, dlab_chooser *chooser)
{
    state *s = state_;
    const unsigned kind = dlab_choice_kind(action), w = action_worker(action), i = action_command(action);
    (void)chooser;
    if (kind == SEND_COMMAND || kind == COPY) {
        if (kind == SEND_COMMAND) s->account.source++;
        else s->copies++;
        s->handles[w] = (uint8_t)(i + 1);
    } else if (kind == EXPIRE) {
        if (!abandoned(s, i)) s->timeouts++;
        s->keys[i].state = CONSUMER_FREE;
        s->holder[i] = 0;
    } else if (kind == FALSE_POSITIVE) {
        s->false_positives++;
        s->keys[i].state = CONSUMER_DONE;
    } else {
        if (kind == CRASH) s->crashes++;
        work(m->config, s, w, kind == CRASH);
    }
    return DLAB_OK;
}

static bool may_end(const dlab_machine *m, const void *state_)
{
    const state *s = state_;
    (void)m;
    for (uint32_t w = 0; w < WORKERS; w++)
        if (s->handles[w] != 0) return false;
    return true;
}

/* The account is audited whenever no delivery is under way. */
static int violated_invariant(const dlab_machine *m, const void *state_)
{
    const config *c = m->config;
    const state *s = state_;
    bool rejected = false;
    for (uint32_t i = 0; i < s->account.source; i++)
        if (c->p.operation == CONSUMER_ADD && s->commands[i].effects > 1) return AT_MOST_ONCE;
    if (!may_end(m, s)) return -1;
    for (uint32_t i = 0; i < s->account.source; i++) {
        if (dlab_idempotent_consumer_lost(&c->p, &s->commands[i], &s->account)) return NOTHING_LOST;
        rejected |= s->commands[i].rejected != 0;
    }
    return rejected || s->account.balance == s->account.source ? -1 : RIGHT_BALANCE;
}

static void describe(const dlab_machine *m, dlab_choice action, char *text, size_t size)
{
#define X(code, name, words) words,
    static const char *const results[] = { DLAB_IDEMPOTENT_CONSUMER_RESULTS(X) };
#undef X
    const unsigned kind = dlab_choice_kind(action), command = action_command(action) + 1,
                   result = action_result(action);
    const int worker = 'A' + (int)action_worker(action);
    (void)m;
    if (kind == SEND_COMMAND || kind == COPY)
        (void)snprintf(text, size, "worker %c receives %scommand %u", worker,
                       kind == COPY ? "a copy of " : "", command);
    else if (kind == EXPIRE)
        (void)snprintf(text, size, "the %s of command %u expires", result ? "lease" : "key", command);
    else if (kind == FALSE_POSITIVE)
        (void)snprintf(text, size, "other keys in the filter match that of command %u", command);
    else
        (void)snprintf(text, size, "worker %c %s%s", worker,
                       result <= CONSUMER_CRASHED ? results[result] : "?",
                       kind == CRASH ? ", and receives its command again" : "");
}

static uint32_t actor(const dlab_machine *m, dlab_choice action)
{
    (void)m;
    return action_worker(action);
}

static bool fault(const dlab_machine *m, dlab_choice action)
{
    (void)m;
    return dlab_choice_kind(action) >= COPY;
}

static int valid(const dlab_machine *m, dlab_error *err)
{
    const config *c = m->config;
    if (dlab_machine_within(m, "commands", (uint32_t)c->p.commands, 1, COMMANDS_MAX, err)) return err->code;
    return dlab_machine_within(m, "duplicates", (uint32_t)c->scope.duplicates, 0, COPIES_MAX, err);
}

int dlab_idempotent_consumer_target(const dlab_idempotent_consumer_params *p, dlab_target *out,
                                    dlab_arena *arena, dlab_error *err)
{
    config *c = dlab_arena_alloc(arena, 1, sizeof *c, err);
    if (c == NULL) return err->code;
    c->p = *p;
    *out = (dlab_target){ .scope = &c->scope };
    out->machine =
        (dlab_machine){ .name = "idempotent consumer",
                        .config = c,
                        .size = sizeof(state),
                        .actions_max = 2 * WORKERS + 1 + 3 * COMMANDS_MAX,
                        .processes = WORKERS,
                        .valid = valid,
                        .init = init,
                        .actions = actions,
                        .step = take_action,
                        .check = violated_invariant,
                        .promises = invariants,
                        .describe = describe,
                        .actor = actor,
                        .unordered = true,
                        .scope_entries = "timeouts crashes duplicates",
                        .requests =
                            "The requests are a fixed script: `commands` commands for one account, each sent "
                            "after the last one was acknowledged unless reorder is above 0.",
                        .caveat = "This search runs the simulation's step function, with its own model of "
                                  "the broker, of crashes and of expiry.",
                        .fault = fault,
                        .ends = true,
                        .may_end = may_end };
    return DLAB_OK;
}
