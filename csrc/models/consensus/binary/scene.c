/* What a scene shows of a run: each process's value in every round, and the steps of its latest round.
 *
 * A process that has decided takes part in one more round, which the run follows only as far as others need
 * it. So its messages of that round appear only in the counts of their receivers. */
#include <math.h>

#include "engine/containers/text.h"
#include "models/consensus/binary/simulation.h"

enum { STEP_REPORTS, STEP_PROPOSES, STEP_PROPOSALS, STEP_RESULT };
enum { ROUNDS_SHOWN = 16, VALUES_LISTED = 3 };

static const char *const phase_names[] = { "reports", "proposals" };

static const char *kind_of(unsigned phase, uint8_t content)
{
    return phase == DLAB_REPORT ? "report" : content == DLAB_NO_VALUE ? "no proposal" : "proposal";
}

static bool had_decided(const simulation *sim, uint32_t i) { return (sim->decided_earlier >> i & 1) != 0; }

void dlab_binary_show_start(const simulation *sim)
{
    for (uint32_t i = 0; i < sim->config->processes; i++) {
        const uint32_t value = (uint32_t)sim->config->inputs >> i & 1;
        dlab_scene_actor(sim->ctx->scene, i, i, "process");
        dlab_scene_state(sim->ctx->scene, 0, i, "value=%u state=starting decided=0", value);
        if (i < sim->config->crashed) dlab_scene_state(sim->ctx->scene, 0, i, "status=down");
    }
}

void dlab_binary_show_round(simulation *sim)
{
    uint32_t count[DLAB_BINARY_CONTENTS] = { 0 };
    double at = 0;
    for (uint32_t i = sim->config->crashed; i < sim->config->processes; i++) {
        sim->decided_earlier |= (uint32_t)(sim->state.process[i].decided != 0 && sim->round > 1) << i;
        count[sim->state.messages[0][DLAB_REPORT][i]]++;
        at = fmax(at, sim->sent_at[DLAB_REPORT][i]);
    }
    if (sim->decided_earlier == 0 && sim->stopped == 0 && at < BINARY_TIME_MAX)
        dlab_scene_state(sim->ctx->scene, dlab_ns(at), DLAB_NOBODY, "began=%d zeros=%u ones=%u",
                         (int)sim->round, count[DLAB_VALUE_0], count[DLAB_VALUE_1]);
}

void dlab_binary_show_phase(const simulation *sim, uint32_t i, unsigned phase)
{
    const dlab_binary_process *process = &sim->state.process[i];
    const uint8_t content = sim->state.messages[process->round][phase][i];
    dlab_scene *scene = sim->ctx->scene;
    if (process->decided != 0 || !(sim->sent_at[phase][i] < BINARY_TIME_MAX)) return;
    const int64_t time = dlab_ns(sim->sent_at[phase][i]);
    const int value = content == DLAB_VALUE_1, round = (int)sim->round + 1;
    dlab_scene_state(scene, time, i, "state=%s", phase_names[phase]);
    if (phase == DLAB_PROPOSAL) {
        if (sim->config->protocol != DLAB_BINARY_LEADER)
            dlab_scene_put(scene, time, DLAB_PLACE("steps", i), STEP_PROPOSES, "%s value=%d",
                           kind_of(phase, content), value);
        return;
    }
    dlab_scene_state(scene, time, i, "value=%d round=%d", value, round);
    dlab_scene_put(scene, time, DLAB_PLACE("rounds", i), round, "wants value=%d", value);
    dlab_scene_remove(scene, time, DLAB_PLACE("rounds", i), round - ROUNDS_SHOWN, DLAB_ITEM_LEFT);
    if (round > 1) dlab_scene_put(scene, time, DLAB_PLACE("steps", i), STEP_RESULT, "wants value=%d", value);
}

void dlab_binary_show_message(simulation *sim, uint32_t i, unsigned phase, delivery pending, bool held)
{
    const uint8_t content = sim->state.messages[0][phase][pending.from];
    if (had_decided(sim, pending.from) || !(pending.at < BINARY_TIME_MAX)) return;
    const dlab_hop hop = { pending.from, i, dlab_ns(sim->sent_at[phase][pending.from]), dlab_ns(pending.at),
                           DLAB_ARRIVED };
    sim->shown_until = fmax(sim->shown_until, pending.at);
    dlab_scene_message(sim->ctx->scene, hop, "%s value=%d round=%d held=%d", kind_of(phase, content),
                       content == DLAB_VALUE_1, (int)sim->round,
                       held && sim->run->adversary != DLAB_SCHEDULE_FAIR);
}

/* Show the messages that a process has counted, as "0, 1" or as "3×0, 2×1". */
static void show_tally(dlab_scene *scene, int64_t time, uint32_t i, unsigned phase, const uint32_t *heard)
{
    const uint32_t counts[] = { heard[DLAB_VALUE_0], heard[DLAB_VALUE_1], heard[DLAB_NO_VALUE] };
    const bool listed = counts[0] + counts[1] + counts[2] <= VALUES_LISTED;
    char text[48] = "";
    dlab_appender appender = dlab_appender_of(text, sizeof text);
    for (int value = 0; value < 3; value++) {
        for (uint32_t k = 0; listed && k < counts[value]; k++)
            dlab_append(&appender, "%s%c", text[0] ? ", " : "", "01?"[value]);
        if (!listed && counts[value] > 0)
            dlab_append(&appender, "%s%u×%c", text[0] ? ", " : "", counts[value], "01?"[value]);
    }
    if (phase == DLAB_REPORT) dlab_scene_clear(scene, time, DLAB_PLACE("steps", i), DLAB_ITEM_LEFT);
    if (text[0])
        dlab_scene_put(scene, time, DLAB_PLACE("steps", i),
                       phase == DLAB_REPORT ? STEP_REPORTS : STEP_PROPOSALS, "tally name=%s", text);
}

void dlab_binary_show_heard(simulation *sim, uint32_t i, unsigned phase, const arrivals *arrived,
                            uint32_t count, double at)
{
    uint32_t heard[DLAB_BINARY_CONTENTS] = { 0 };
    if (sim->state.process[i].decided != 0 || !(at < BINARY_TIME_MAX)) return;
    for (uint32_t k = 0; k < count; k++) heard[sim->state.messages[0][phase][arrived->messages[k].from]]++;
    show_tally(sim->ctx->scene, dlab_ns(at), i, phase, heard);
    dlab_scene_event(sim->ctx->scene, dlab_ns(at), i, DLAB_NOBODY,
                     "counts %s round=%d zeros=%u ones=%u values=%u", phase_names[phase], (int)sim->round,
                     heard[DLAB_VALUE_0], heard[DLAB_VALUE_1], heard[DLAB_VALUE_0] + heard[DLAB_VALUE_1]);
}

void dlab_binary_show_decision(const simulation *sim, uint32_t i, double at)
{
    dlab_scene *scene = sim->ctx->scene;
    const int value = sim->state.process[i].decided == DLAB_VALUE_1;
    if (!(at < BINARY_TIME_MAX)) return;
    dlab_scene_state(scene, dlab_ns(at), i, "value=%d state=decided decided=1", value);
    dlab_scene_put(scene, dlab_ns(at), DLAB_PLACE("rounds", i), (int64_t)sim->round, "decides value=%d",
                   value);
    dlab_scene_put(scene, dlab_ns(at), DLAB_PLACE("steps", i), STEP_RESULT, "decides value=%d", value);
}
