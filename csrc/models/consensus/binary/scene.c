/* What a scene shows of a run: each process's value in every round, and the steps of its latest round.
 *
 * A process that has decided takes part in one more round, which the run follows only as far as others need
 * it. So its messages of that round appear only in the counts of their receivers. */
#include <math.h>

#include "engine/containers/text.h"
#include "engine/scene/former.h"
#include "models/consensus/binary/simulation.h"

enum { STEP_REPORTS, STEP_PROPOSES, STEP_PROPOSALS, STEP_RESULT };
enum { ROUNDS_SHOWN = 16, VALUES_LISTED = 3 };

static const char *const phase_names[] = { "reports", "proposals" };

static const char *kind_of(unsigned phase, uint8_t what)
{
    return phase == DLAB_REPORT ? "report" : what == DLAB_SAID_NOTHING ? "no proposal" : "proposal";
}

static bool is_helper(const simulation *g, uint32_t i) { return (g->helpers >> i & 1) != 0; }

void dlab_binary_show_start(const simulation *g)
{
    for (uint32_t i = 0; i < g->c->processes; i++) {
        const uint32_t value = (uint32_t)g->c->inputs >> i & 1;
        dlab_scene_actor(g->ctx->scene, i, i, "process");
        dlab_scene_state(g->ctx->scene, 0, i, "value=%u state=starting decided=0", value);
        if (i < g->c->crashed) dlab_scene_state(g->ctx->scene, 0, i, "status=down");
    }
}

void dlab_binary_show_round(simulation *g)
{
    uint32_t count[4] = { 0 };
    double at = 0;
    for (uint32_t i = g->c->crashed; i < g->c->processes; i++) {
        g->helpers |= (uint32_t)(g->s.process[i].decided != 0 && g->round > 1) << i;
        count[g->s.said[0][DLAB_REPORT][i]]++;
        at = fmax(at, g->said_at[DLAB_REPORT][i]);
    }
    if (g->helpers == 0 && g->stopped == 0 && at < BINARY_TIME_MAX)
        dlab_scene_state(g->ctx->scene, dlab_ns(at), DLAB_NOBODY, "began=%d zeros=%u ones=%u", (int)g->round,
                         count[DLAB_SAID_0], count[DLAB_SAID_1]);
}

/* The former design has a cell for each message that a process counts. */
static void show_counted(const simulation *g, uint32_t i, unsigned phase, uint32_t from, double at)
{
    const uint8_t what = g->s.said[0][phase][from];
    if (at < BINARY_TIME_MAX && dlab_scene_is_former(g->ctx->scene))
        dlab_scene_put(g->ctx->scene, dlab_ns(at), DLAB_PLACE(phase_names[phase], i), from, "%s value=%d",
                       kind_of(phase, what), what == DLAB_SAID_1);
}

void dlab_binary_show_phase(const simulation *g, uint32_t i, unsigned phase)
{
    const dlab_binary_process *p = &g->s.process[i];
    const uint8_t what = g->s.said[p->round][phase][i];
    dlab_scene *s = g->ctx->scene;
    if (p->decided != 0 || !(g->said_at[phase][i] < BINARY_TIME_MAX)) return;
    const int64_t time = dlab_ns(g->said_at[phase][i]);
    const int value = what == DLAB_SAID_1, round = (int)g->round + 1;
    dlab_scene_state(s, time, i, "state=%s", phase_names[phase]);
    dlab_scene_clear(s, time, DLAB_PLACE(phase_names[phase], i), DLAB_ITEM_LEFT);
    if ((dlab_binary_listens(g->c, i, phase) >> i & 1) != 0)
        show_counted(g, i, phase, i, g->said_at[phase][i]);
    if (phase == DLAB_PROPOSAL) {
        if (g->c->protocol != DLAB_BINARY_LEADER)
            dlab_scene_put(s, time, DLAB_PLACE("steps", i), STEP_PROPOSES, "%s value=%d",
                           kind_of(phase, what), value);
        return;
    }
    dlab_scene_state(s, time, i, "value=%d round=%d", value, round);
    dlab_scene_put(s, time, DLAB_PLACE("rounds", i), round, "wants value=%d", value);
    dlab_scene_remove(s, time, DLAB_PLACE("rounds", i), round - ROUNDS_SHOWN, DLAB_ITEM_LEFT);
    if (round > 1) dlab_scene_put(s, time, DLAB_PLACE("steps", i), STEP_RESULT, "wants value=%d", value);
}

void dlab_binary_show_message(simulation *g, uint32_t i, unsigned phase, delivery d, bool held)
{
    const uint8_t what = g->s.said[0][phase][d.from];
    if (is_helper(g, d.from) || !(d.at < BINARY_TIME_MAX)) return;
    const dlab_hop hop = { d.from, i, dlab_ns(g->said_at[phase][d.from]), dlab_ns(d.at), DLAB_ARRIVED };
    g->shown_until = fmax(g->shown_until, d.at);
    dlab_scene_message(g->ctx->scene, hop, "%s value=%d round=%d held=%d", kind_of(phase, what),
                       what == DLAB_SAID_1, (int)g->round, held && g->run->adversary != DLAB_SCHEDULE_FAIR);
}

/* The messages that a process has counted, as "0, 1" or as "3×0, 2×1". */
static void show_tally(dlab_scene *s, int64_t time, uint32_t i, unsigned phase, const uint32_t *heard)
{
    const uint32_t counts[] = { heard[DLAB_SAID_0], heard[DLAB_SAID_1], heard[DLAB_SAID_NOTHING] };
    const bool listed = counts[0] + counts[1] + counts[2] <= VALUES_LISTED;
    char text[48] = "";
    dlab_appender to = dlab_appender_of(text, sizeof text);
    for (int v = 0; v < 3; v++) {
        for (uint32_t k = 0; listed && k < counts[v]; k++)
            dlab_append(&to, "%s%c", text[0] ? ", " : "", "01?"[v]);
        if (!listed && counts[v] > 0) dlab_append(&to, "%s%u×%c", text[0] ? ", " : "", counts[v], "01?"[v]);
    }
    if (phase == DLAB_REPORT) dlab_scene_clear(s, time, DLAB_PLACE("steps", i), DLAB_ITEM_LEFT);
    if (text[0])
        dlab_scene_put(s, time, DLAB_PLACE("steps", i), phase == DLAB_REPORT ? STEP_REPORTS : STEP_PROPOSALS,
                       "tally name=%s", text);
}

void dlab_binary_show_heard(simulation *g, uint32_t i, unsigned phase, const arrivals *in, uint32_t count,
                            double at)
{
    uint32_t heard[4] = { 0 };
    if (g->s.process[i].decided != 0) return;
    for (uint32_t k = 0; k < count; k++) {
        const delivery *d = &in->messages[k];
        heard[g->s.said[0][phase][d->from]]++;
        show_counted(g, i, phase, d->from, step_time(g, i, fmax(d->at, g->said_at[phase][i])));
    }
    if (!(at < BINARY_TIME_MAX)) return;
    show_tally(g->ctx->scene, dlab_ns(at), i, phase, heard);
    dlab_scene_event(g->ctx->scene, dlab_ns(at), i, DLAB_NOBODY,
                     "counts %s round=%d zeros=%u ones=%u values=%u", phase_names[phase], (int)g->round,
                     heard[DLAB_SAID_0], heard[DLAB_SAID_1], heard[DLAB_SAID_0] + heard[DLAB_SAID_1]);
}

void dlab_binary_show_decision(const simulation *g, uint32_t i, double at)
{
    dlab_scene *s = g->ctx->scene;
    const int value = g->s.process[i].decided == DLAB_SAID_1;
    if (!(at < BINARY_TIME_MAX)) return;
    dlab_scene_state(s, dlab_ns(at), i, "value=%d state=decided decided=1", value);
    dlab_scene_put(s, dlab_ns(at), DLAB_PLACE("rounds", i), (int64_t)g->round, "decides value=%d", value);
    dlab_scene_put(s, dlab_ns(at), DLAB_PLACE("steps", i), STEP_RESULT, "decides value=%d", value);
}
