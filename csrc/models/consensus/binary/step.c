/* The step function of the protocols in binary.h. */
#include <string.h>

#include "models/consensus/binary/binary.h"

enum { COIN = DLAB_COIN_OWN };

uint32_t dlab_binary_majority(const dlab_binary *c)
{
    return c->protocol == DLAB_BINARY_LEADER ? 1 : c->processes / 2 + 1;
}

uint32_t dlab_binary_listens(const dlab_binary *c, uint32_t i, unsigned phase)
{
    const uint32_t all = (1u << c->processes) - 1;
    if (c->protocol != DLAB_BINARY_LEADER) return all;
    if (phase == DLAB_PROPOSAL) return 1;
    return i == 0 ? all & ~1u : 0;
}

uint32_t dlab_binary_enough(const dlab_binary *c, uint32_t i, unsigned phase)
{
    if (c->protocol != DLAB_BINARY_LEADER) return c->processes - c->faults;
    return phase == DLAB_PROPOSAL || i == 0;
}

/* Enter a phase and broadcast `what`. The process receives its own message at once. */
static void say(const dlab_binary *c, dlab_binary_state *s, uint32_t i, unsigned phase, uint8_t what)
{
    dlab_binary_process *p = &s->process[i];
    p->phase = (uint8_t)phase;
    p->heard = (uint16_t)(dlab_binary_listens(c, i, phase) & 1u << i);
    s->said[p->round][phase][i] = what;
}

/* Count the messages that process i has received in its phase, by their content. */
static void tally(const dlab_binary_state *s, uint32_t i, uint32_t count[4])
{
    const dlab_binary_process *p = &s->process[i];
    memset(count, 0, 4 * sizeof *count);
    for (uint32_t heard = p->heard; heard != 0; heard &= heard - 1)
        count[s->said[p->round][p->phase][__builtin_ctz(heard)]]++;
}

static uint8_t toss(const dlab_binary *c, dlab_binary_state *s, uint32_t i, dlab_binary_chance *chance)
{
    uint8_t *kept = c->protocol == DLAB_BINARY_COMMON ? &s->coin[s->process[i].round] : &s->process[i].coin;
    const bool keep = c->protocol == DLAB_BINARY_COMMON || c->bug == DLAB_BINARY_BUG_COIN_REUSED;
    if (keep && *kept != 0) return *kept;
    const dlab_choice name = dlab_coin_name(COIN, chance->about++);
    const bool quiet = chance->chooser == NULL && chance->rng == NULL;
    const bool one = !quiet && dlab_coin(chance->chooser, chance->rng, name, 0.5);
    chance->tossed++;
    if (keep) *kept = one ? DLAB_SAID_1 : DLAB_SAID_0;
    return one ? DLAB_SAID_1 : DLAB_SAID_0;
}

static void end_reports(const dlab_binary *c, dlab_binary_state *s, uint32_t i)
{
    uint32_t count[4];
    tally(s, i, count);
    const uint32_t heard = count[DLAB_SAID_0] + count[DLAB_SAID_1];
    const bool of_heard = c->bug == DLAB_BINARY_BUG_MAJORITY_OF_HEARD;
    const uint32_t majority = of_heard ? heard / 2 + 1 : dlab_binary_majority(c);
    const uint8_t smallest = count[DLAB_SAID_0] > 0 ? DLAB_SAID_0 : DLAB_SAID_1;
    s->process[i].fallback = c->protocol == DLAB_BINARY_VOTING ? smallest : 0;
    say(c, s, i, DLAB_PROPOSAL,
        count[DLAB_SAID_1] >= majority   ? DLAB_SAID_1
        : count[DLAB_SAID_0] >= majority ? DLAB_SAID_0
                                         : DLAB_SAID_NOTHING);
}

static void finish(dlab_binary_process *p)
{
    *p = (dlab_binary_process){ .phase = DLAB_FINISHED, .decided = p->decided };
}

static void end_proposals(const dlab_binary *c, dlab_binary_state *s, uint32_t i, dlab_binary_chance *chance)
{
    dlab_binary_process *p = &s->process[i];
    const bool leader = c->protocol == DLAB_BINARY_LEADER, already = p->decided != 0;
    const uint32_t enough = leader || c->bug == DLAB_BINARY_BUG_DECIDES_ON_MINORITY ? 1 : c->faults + 1;
    uint32_t count[4];
    tally(s, i, count);
    const uint8_t value = count[DLAB_SAID_1] > count[DLAB_SAID_0] ? DLAB_SAID_1 : DLAB_SAID_0;
    if (!already && count[value] >= enough) p->decided = value;
    if (already || (p->decided != 0 && (leader || c->bug == DLAB_BINARY_BUG_STOPS_AT_ONCE))) {
        finish(p);
        return;
    }
    const bool adopts = count[value] > 0 && (p->decided != 0 || c->bug != DLAB_BINARY_BUG_PROPOSAL_IGNORED);
    const uint8_t next = adopts                              ? value
                         : c->protocol == DLAB_BINARY_VOTING ? p->fallback
                                                             : toss(c, s, i, chance);
    p->fallback = 0;
    p->round++;
    say(c, s, i, DLAB_REPORT, next);
}

/* Discard the rounds and reports that every process has finished, and renumber the remaining rounds. */
static void forget(const dlab_binary *c, dlab_binary_state *s)
{
    uint32_t slowest = DLAB_BINARY_ROUNDS, reporting = 0;
    for (uint32_t i = c->crashed; i < c->processes; i++) {
        if (!dlab_binary_runs(c, s, i)) continue;
        if (s->process[i].round < slowest) slowest = s->process[i].round;
    }
    for (uint32_t r = 0; r < slowest; r++) {
        memmove(s->said[0], s->said[1], sizeof s->said - sizeof s->said[0]);
        memset(s->said[DLAB_BINARY_ROUNDS - 1], 0, sizeof s->said[0]);
        memmove(s->coin, s->coin + 1, DLAB_BINARY_ROUNDS - 1);
        s->coin[DLAB_BINARY_ROUNDS - 1] = 0;
    }
    for (uint32_t i = c->crashed; i < c->processes; i++) {
        if (!dlab_binary_runs(c, s, i)) continue;
        s->process[i].round = (uint8_t)(s->process[i].round - slowest);
        reporting += s->process[i].round == 0 && s->process[i].phase == DLAB_REPORT;
    }
    if (reporting == 0) memset(s->said[0][DLAB_REPORT], 0, sizeof s->said[0][DLAB_REPORT]);
}

/* Can the process end its phase without waiting for its timer? */
static bool has_enough(const dlab_binary *c, const dlab_binary_state *s, uint32_t i)
{
    const dlab_binary_process *p = &s->process[i];
    if (p->phase == DLAB_FINISHED) return false;
    if (c->timers) return p->heard == dlab_binary_listens(c, i, p->phase);
    return (uint32_t)__builtin_popcount(p->heard) >= dlab_binary_enough(c, i, p->phase);
}

static void end_phase(const dlab_binary *c, dlab_binary_state *s, uint32_t i, dlab_binary_chance *chance)
{
    do {
        if (s->process[i].phase == DLAB_REPORT) end_reports(c, s, i);
        else end_proposals(c, s, i, chance);
    } while (has_enough(c, s, i));
    forget(c, s);
}

void dlab_binary_start(const dlab_binary *c, dlab_binary_state *s, uint32_t inputs,
                       dlab_binary_chance *chance)
{
    memset(s, 0, sizeof *s);
    for (uint32_t i = 0; i < c->processes; i++) {
        const uint32_t value = inputs >> i & 1;
        s->inputs = (uint8_t)(s->inputs | 1u << value);
        if (i >= c->crashed) say(c, s, i, DLAB_REPORT, value != 0 ? DLAB_SAID_1 : DLAB_SAID_0);
    }
    for (uint32_t i = c->crashed; i < c->processes; i++)
        if (has_enough(c, s, i)) end_phase(c, s, i, chance);
}

void dlab_binary_hear(const dlab_binary *c, dlab_binary_state *s, uint32_t i, uint32_t from,
                      dlab_binary_chance *chance)
{
    dlab_binary_process *p = &s->process[i];
    p->heard = (uint16_t)(p->heard | 1u << from);
    if (has_enough(c, s, i)) end_phase(c, s, i, chance);
}

void dlab_binary_timer(const dlab_binary *c, dlab_binary_state *s, uint32_t i, dlab_binary_chance *chance)
{
    end_phase(c, s, i, chance);
}

void dlab_binary_stop(const dlab_binary *c, dlab_binary_state *s, uint32_t i)
{
    finish(&s->process[i]);
    forget(c, s);
}

int dlab_binary_check(const dlab_binary *c, const dlab_binary_state *s)
{
    unsigned decided = 0;
    for (uint32_t i = 0; i < c->processes; i++)
        if (s->process[i].decided != 0) decided |= 1u << (s->process[i].decided - DLAB_SAID_0);
    if (decided == 3) return DLAB_BINARY_AGREEMENT;
    return (decided & ~(unsigned)s->inputs) != 0 ? DLAB_BINARY_VALIDITY : -1;
}

bool dlab_binary_ended(const dlab_binary *c, const dlab_binary_state *s)
{
    for (uint32_t i = c->crashed; i < c->processes; i++)
        if (s->process[i].decided == 0 && dlab_binary_runs(c, s, i)) return false;
    return true;
}
