/* The protocols of binary.h as a state machine for the search. Any message that a process waits for may
 * arrive next, and any armed timer may fire. The first step chooses the inputs. */
#include <stdio.h>
#include <string.h>

#include "models/consensus/binary/binary.h"

enum { INPUTS = DLAB_CHOICE_PRIVATE, HEAR, TIMER };

static const dlab_binary *machine_config(const dlab_machine *m) { return m->config; }

/* An action names a process. HEAR also names the sender, the phase and the message, one byte each. */
static dlab_choice hear_action(uint32_t process, uint32_t sender, uint32_t phase, uint32_t said)
{
    return dlab_choice_of(HEAR, process | sender << 8 | phase << 16 | said << 24);
}
static uint32_t action_process(dlab_choice action) { return (uint32_t)(action & 255u); }
static uint32_t action_sender(dlab_choice action) { return (uint32_t)(action >> 8 & 255u); }
static uint32_t action_phase(dlab_choice action) { return (uint32_t)(action >> 16 & 1u); }
static uint32_t action_said(dlab_choice action) { return (uint32_t)(action >> 24 & 3u); }

static void init(const dlab_machine *m, void *s)
{
    (void)m;
    (void)s;
}

/* A process that would be too far ahead of the slowest waits for it. */
static bool may_act(const dlab_binary *c, const dlab_binary_state *s, uint32_t i)
{
    const dlab_binary_process *p = &s->process[i];
    if (!dlab_binary_runs(c, s, i)) return false;
    return p->phase == DLAB_REPORT || p->round + 1 < DLAB_BINARY_ROUNDS || p->decided != 0;
}

static uint32_t actions(const dlab_machine *m, const void *state, dlab_choice *out)
{
    const dlab_binary *c = machine_config(m);
    const dlab_binary_state *s = state;
    uint32_t n = 0;
    if (s->inputs != 0 && dlab_binary_ended(c, s)) return 0;
    if (s->inputs == 0 && c->inputs != DLAB_BINARY_ANY_INPUTS) {
        out[0] = dlab_choice_of(INPUTS, (uint64_t)c->inputs);
        return 1;
    }
    for (uint32_t inputs = 0; s->inputs == 0 && inputs < 1u << c->processes; inputs++)
        out[n++] = dlab_choice_of(INPUTS, inputs);
    for (uint32_t i = 0; s->inputs != 0 && i < c->processes; i++) {
        const dlab_binary_process *p = &s->process[i];
        if (!may_act(c, s, i)) continue;
        const uint32_t all = dlab_binary_listens(c, i, p->phase);
        const uint8_t *said = s->said[p->round][p->phase];
        for (uint32_t waits = all & ~(uint32_t)p->heard; waits != 0; waits &= waits - 1) {
            const uint32_t from = (uint32_t)__builtin_ctz(waits);
            if (said[from] == DLAB_UNSAID) continue;
            out[n++] = hear_action(i, from, p->phase, said[from]);
        }
        if (c->timers && (uint32_t)__builtin_popcount(p->heard) >= dlab_binary_enough(c, i, p->phase))
            out[n++] = dlab_choice_of(TIMER, i);
    }
    return n;
}

static int step(const dlab_machine *m, void *state, dlab_choice action, dlab_chooser *chooser)
{
    dlab_binary_chance chance = { .chooser = chooser };
    switch (dlab_choice_kind(action)) {
    case INPUTS:
        dlab_binary_start(machine_config(m), state, (uint32_t)dlab_choice_what(action), &chance);
        break;
    case HEAR:
        dlab_binary_hear(machine_config(m), state, action_process(action), action_sender(action), &chance);
        break;
    default: dlab_binary_timer(machine_config(m), state, action_process(action), &chance);
    }
    return DLAB_OK;
}

static int check_state(const dlab_machine *m, const void *state)
{
    return dlab_binary_check(machine_config(m), state);
}
static bool may_end(const dlab_machine *m, const void *state)
{
    return dlab_binary_ended(machine_config(m), state);
}
static bool goal(const dlab_machine *m, const void *state)
{
    const dlab_binary_state *s = state;
    for (uint32_t i = 0; i < machine_config(m)->processes; i++)
        if (s->process[i].decided != 0) return true;
    return false;
}

#define NAME(code, name) name,
static const char *const invariants[] = { DLAB_BINARY_INVARIANTS(NAME) NULL };

static void describe(const dlab_machine *m, dlab_choice action, char *text, size_t size)
{
    static const char *const messages[2][4] = { { "", "report 0", "report 1", "" },
                                                { "", "proposal 0", "proposal 1", "no proposal" } };
    const uint32_t n = machine_config(m)->processes;
    char inputs[DLAB_BINARY_MAX + 1] = "";
    switch (dlab_choice_kind(action)) {
    case INPUTS:
        for (uint32_t i = 0; i < n; i++) inputs[i] = (char)('0' + (dlab_choice_what(action) >> i & 1));
        (void)snprintf(text, size, "the processes begin with %s", inputs);
        break;
    case HEAR:
        (void)snprintf(text, size, "process %u < %s from process %u", action_process(action),
                       messages[action_phase(action)][action_said(action)], action_sender(action));
        break;
    case TIMER: (void)snprintf(text, size, "process %u timer fires", action_process(action)); break;
    default: (void)snprintf(text, size, "a coin falls on %d", (int)(action & 1));
    }
}

static uint32_t actor(const dlab_machine *m, dlab_choice action)
{
    (void)m;
    return dlab_choice_kind(action) == INPUTS ? 0 : action_process(action);
}

static int valid(const dlab_machine *m, dlab_error *err)
{
    const dlab_binary *c = machine_config(m);
    if (dlab_machine_within(m, "processes", c->processes, 2, DLAB_BINARY_MAX, err) ||
        dlab_machine_within(m, "faults", c->faults, 0, (c->processes - 1) / 2, err))
        return DLAB_ERANGE;
    return dlab_machine_within(m, "crashed", c->crashed, 0, c->processes, err);
}

dlab_machine dlab_binary_machine(const dlab_binary *config)
{
    const uint32_t n = config->processes, starts = n <= DLAB_BINARY_MAX ? 1u << n : 1, steps = n * (n + 1);
    return (dlab_machine){
        .name = "binary_consensus",
        .config = config,
        .size = sizeof(dlab_binary_state),
        .actions_max = starts > steps ? starts : steps,
        .processes = n,
        .valid = valid,
        .init = init,
        .actions = actions,
        .step = step,
        .check = check_state,
        .promises = invariants,
        .describe = describe,
        .actor = actor,
        .unordered = true,
        .requests = "There are no requests: the processes begin with every combination of inputs, or with "
                    "one if `ones` is set.",
        .caveat = "This search runs the simulation's step function, with its own model of messages and "
                  "timers, in which no process is more than two rounds ahead of another.",
        .goal = goal,
        .may_end = may_end
    };
}
