/* A blind incident. The seed draws a cause, its place, its start and an architecture, and another model
 * simulates what follows. A policy sees telemetry only, makes a few moves that each take time, and names the
 * cause. It is graded on the diagnosis, on the harm that it averts and on the acknowledged data that is lost.
 *
 * The exercise follows the "Wheel of Misfortune" in Beyer et al., Site Reliability Engineering (2016),
 * chapter 28. The incidents are in playbooks/. */
#include <stdio.h>
#include <string.h>

#include <distlab/vocabulary.h>

#include "engine/containers/text.h"
#include "models/lab/incident_drill/incident_drill.h"

#define BUGS(X)                                                                                          \
    X(NONE, "none", "A blind drill with honest grades.", NULL, NULL)                                     \
    X(FAULT_NAMED_IN_TELEMETRY, "fault_named_in_telemetry",                                              \
      "The fault injector writes the cause into the log, where even the random policy finds it.",        \
      "theory.cause_correct", "policy=random actions=0 reps=12")                                         \
    X(UNSAFE_ACTION_FREE, "unsafe_action_free", "The grades leave out the data that the moves destroy.", \
      "losses_equal_ledger", "policy=random actions=12 reps=4")
DLAB_DEFINE_BUGS(BUGS);

#define INVARIANTS(X) X(TELEMETRY_BLIND, "telemetry_blind") X(LOSSES_EQUAL_ACCOUNTS, "losses_equal_ledger")
DLAB_DEFINE_INVARIANTS(INVARIANTS);

/* Points of the score, and the number of lost writes that costs a quarter of them. */
enum { CAUSE_POINTS = 25, PLACE_POINTS = 15, HARM_POINTS = 30, SPEED_POINTS = 30, LOSS_SCALE = 10 };

typedef struct move_row {
    double time;
    dlab_phrase action, target;
} move_row;

static const dlab_field move_columns[] = {
    DLAB_FIELD(move_row, time, DLAB_SIMULATED, .label = "Earliest start of the move",
               .doc =
                   "Earliest time at which the move begins. It waits for the page and for the move before."),
    DLAB_FIELD(move_row, action, .optional = true, .doc = "Name of one of the playbook's actions."),
    DLAB_FIELD(move_row, target, .optional = true, .doc = "Name of a place, if the action needs one."),
    DLAB_END,
};
static const dlab_table moves_table = { .name = "moves",
                                        .doc = "What the player does, in order.",
                                        .columns = move_columns,
                                        .row_size = sizeof(move_row) };

typedef struct params {
    int32_t playbook;
    int64_t difficulty;
    double noise;
    int64_t actions;
    int32_t policy;
    dlab_ref moves;
    dlab_phrase cause, place;
    int32_t bug;
} params;

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, playbook, .is_assumption = true, .choices = dlab_playbook_names, .group = "Incident",
               .doc = "Family of the incident. unknown: the seed draws one of the nine before it."),
    DLAB_FIELD(params, difficulty, .is_assumption = true, .dflt = 1, .min = 1, .max = 3,
               .doc = "2 adds subtler faults, decoys in the log and skewed clocks; 3 has more of them, and "
                      "some signals are missing."),
    DLAB_FIELD(params, noise, .dflt = 0.05, DLAB_SHARE, .high = 0.5, .label = "Telemetry noise",
               .doc = "Relative standard deviation of a metric at difficulty 1; 1.5 times that at 2, twice "
                      "that at 3."),
    DLAB_FIELD(params, actions, .dflt = 5, .max = DLAB_DRILL_MOVES_MAX, .high = 8, .group = "Player",
               .label = "Moves allowed", .doc = "Number of moves that may be made, including probes."),
    DLAB_FIELD(params, policy, .is_assumption = true, .choices = DLAB_NAMES(DLAB_DRILL_POLICIES),
               .label = "Player",
               .doc = "Who plays. reference: the playbook's triage, from telemetry only; given: `moves`, "
                      "`cause` and `place`; random: guesses; none: nobody; oracle: reads the full trace."),
    DLAB_FIELD(params, moves, .table = &moves_table, .when = "policy = given", .doc = "The moves."),
    DLAB_FIELD(params, cause, .optional = true, .when = "policy = given", .label = "Diagnosed cause",
               .doc = "The diagnosed cause."),
    DLAB_FIELD(params, place, .optional = true, .when = "policy = given", .label = "Diagnosed place",
               .doc = "The diagnosed place."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

typedef struct metrics {
    double score;
    dlab_ratio cause_correct, place_correct, mitigated;
    double time_to_mitigate, users_harmed, users_harmed_untreated, harm_averted, acknowledged_lost;
    int64_t moves_made, unsafe_moves;
    dlab_violations invariants;
} metrics;

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, score, .max = 100, .label = "Drill score (0 to 100)",
               .doc = "25 points for the cause, 15 for its place, 30 times harm_averted, and 30 times the "
                      "share of the time after the page that was left at mitigation. With L acknowledged "
                      "writes lost, the sum shrinks by the share L / (2 L + 20)."),
    DLAB_FIELD(metrics, cause_correct, DLAB_SHARE, .label = "Drills with the right cause",
               .doc = "Share of drills in which the cause was named."),
    DLAB_FIELD(metrics, place_correct, DLAB_SHARE, .label = "Drills with the right cause and place",
               .doc = "Share of drills in which the cause was named, and its place if it has one."),
    DLAB_FIELD(metrics, mitigated, DLAB_SHARE, .label = "Mitigated incidents",
               .doc = "Share of drills that end with three healthy intervals."),
    DLAB_FIELD(metrics, time_to_mitigate, .unit = "s", .max = INFINITY,
               .doc = "Time from the page to the end of the last unhealthy interval; to the end of the drill "
                      "if it was not mitigated."),
    DLAB_FIELD(metrics, users_harmed, .max = INFINITY,
               .doc = "Number of users harmed, as the playbook counts."),
    DLAB_FIELD(metrics, users_harmed_untreated, .max = INFINITY, .label = "Users harmed if nobody acts",
               .doc = "The same if nobody makes a move."),
    DLAB_FIELD(metrics, harm_averted, DLAB_SHARE,
               .doc = "Share of the harm in unhealthy intervals after the page that the moves averted; 0 if "
                      "they added to it, 1 if there was none."),
    DLAB_FIELD(metrics, acknowledged_lost, .max = INFINITY, .label = "Lost acknowledged writes or messages",
               .doc = "Number of acknowledged writes or messages that are gone at the end."),
    DLAB_FIELD(metrics, moves_made, DLAB_COUNTED, .doc = "Number of moves, including probes."),
    DLAB_FIELD(metrics, unsafe_moves, DLAB_COUNTED,
               .doc = "Number of moves that can lose acknowledged data."),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

static const move_row *moves_of(const params *p, const dlab_pool *pool)
{
    return p->moves.count > 0 ? (const move_row *)pool->tables[p->moves.table].rows + p->moves.first : NULL;
}

static int play_given(const params *p, dlab_drill_game *g, const dlab_pool *pool)
{
    const move_row *rows = moves_of(p, pool);
    for (size_t k = 0; k < p->moves.count; k++)
        dlab_drill_make(g, rows[k].time, dlab_phrase_text(pool, rows[k].action),
                        dlab_phrase_text(pool, rows[k].target));
    g->cause = dlab_phrase_text(pool, p->cause);
    g->place = dlab_phrase_text(pool, p->place);
    return dlab_drill_settle(g);
}

static void check_invariants(const dlab_drill *d, metrics *m)
{
    const dlab_drill_line *lines = d->record->lines.rows;
    for (size_t i = 0; i < d->record->lines.count; i++)
        if (lines[i].sentence == DLAB_DRILL_INJECTED) dlab_break(&m->invariants, INVARIANT_TELEMETRY_BLIND);
    if (m->acknowledged_lost != d->lost || (!isnan(d->recounted) && m->acknowledged_lost != d->recounted))
        dlab_break(&m->invariants, INVARIANT_LOSSES_EQUAL_ACCOUNTS);
}

static void grade(const params *p, const dlab_drill_game *g, metrics *m)
{
    const dlab_drill *d = &g->drill;
    const dlab_playbook *playbook = d->playbook;
    const dlab_drill_harm harm = dlab_drill_harm_of(d);
    const bool cause = strcmp(g->cause, playbook->causes[d->cause].name) == 0;
    const bool place = cause && (d->place < 0 || strcmp(g->place, playbook->places[d->place].name) == 0);
    dlab_ratio_add(&m->cause_correct, cause, 1);
    dlab_ratio_add(&m->place_correct, place, 1);
    dlab_ratio_add(&m->mitigated, harm.mitigated, 1);
    m->time_to_mitigate = harm.time_to_mitigate;
    m->users_harmed = harm.harmed;
    m->users_harmed_untreated = g->untreated.harmed;
    m->harm_averted = harm.late == 0                  ? 1
                      : harm.late < g->untreated.late ? 1 - harm.late / g->untreated.late
                                                      : 0;
    m->moves_made = (int64_t)g->turn_count;
    for (size_t k = 0; k < d->move_count; k++)
        m->unsafe_moves += playbook->actions[d->moves[k].action].unsafe;
    m->acknowledged_lost = p->bug == BUG_UNSAFE_ACTION_FREE ? fmin(d->lost, g->lost_untreated) : d->lost;

    const double speed = 1 - harm.time_to_mitigate / (playbook->duration - playbook->paged);
    const double points =
        CAUSE_POINTS * cause + PLACE_POINTS * place + HARM_POINTS * m->harm_averted + SPEED_POINTS * speed;
    m->score = points * (1 - m->acknowledged_lost / (2 * (m->acknowledged_lost + LOSS_SCALE)));
    check_invariants(d, m);
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    dlab_drill_game g = { .drill = { .ctx = ctx,
                                     .difficulty = (int32_t)p->difficulty,
                                     .noise = p->noise * (double)(p->difficulty + 1) / 2,
                                     .wants_evidence = p->policy == DLAB_DRILL_ORACLE },
                          .record = { .leaks = p->bug == BUG_FAULT_NAMED_IN_TELEMETRY },
                          .choice = p->playbook,
                          .budget = (size_t)p->actions };
    ctx->account = NULL; /* it would give the cause away, and the player has not asked for its faults */
    int code = dlab_drill_open(&g);
    if (code == DLAB_OK)
        code = p->policy == DLAB_DRILL_GIVEN ? play_given(p, &g, ctx->pool) : dlab_drill_play(&g, p->policy);
    if (code == DLAB_OK) {
        grade(p, &g, metrics_);
        code = dlab_drill_emit(&g);
    }
    dlab_drill_close(&g);
    return code;
}

/* Fail because a list lacks this name. The message lists the valid names: those whose bits are in `set`. */
static int refuse(dlab_error *err, const char *what, const char *name, const void *list, size_t size,
                  uint64_t set)
{
    char names[200] = "";
    dlab_appender valid = dlab_appender_of(names, sizeof names);
    for (int32_t k = 0; k < dlab_drill_length(list, size); k++) {
        const char *const *row = (const void *)((const char *)list + (size_t)k * size);
        if ((set >> k & 1u) != 0) dlab_append(&valid, "%s%s", valid.length > 0 ? ", " : "", *row);
    }
    return dlab_fail(err, DLAB_ENAME, "%s must be one of %s, not \"%.40s\"", what, names, name);
}
#define REFUSE(what, name, list, set) refuse(err, what, name, list, sizeof *(list), set)

static int check_move(const dlab_playbook *playbook, const move_row *row, const dlab_pool *pool,
                      dlab_error *err)
{
    const char *action = dlab_phrase_text(pool, row->action), *target = dlab_phrase_text(pool, row->target);
    const int32_t k = DLAB_DRILL_FIND(playbook->actions, action),
                  place = DLAB_DRILL_FIND(playbook->places, target);
    if (k < 0) return REFUSE("moves: action", action, playbook->actions, UINT64_MAX);
    const uint64_t targets = playbook->actions[k].targets;
    if (targets == 0 && *target != '\0')
        return dlab_fail(err, DLAB_EINVAL, "moves: %s takes no target", action);
    if (targets != 0 && (place < 0 || (targets & DLAB_PLACE_BIT(place)) == 0))
        return REFUSE("moves: target", target, playbook->places, targets);
    if (row->time >= playbook->duration)
        return dlab_fail(err, DLAB_EINVAL, "moves: time = %g s, but the drill ends at %g s", row->time,
                         playbook->duration);
    return DLAB_OK;
}

/* Check one part of the player's input against a playbook: move k, the cause (k = -2) or the place (k =
 * -1). */
static int check_part(const params *p, const dlab_playbook *playbook, int64_t k, const dlab_pool *pool,
                      dlab_error *err)
{
    const char *cause = dlab_phrase_text(pool, p->cause), *place = dlab_phrase_text(pool, p->place);
    if (k >= 0) return check_move(playbook, moves_of(p, pool) + k, pool, err);
    if (k == -2 && *cause != '\0' && DLAB_DRILL_FIND(playbook->causes, cause) < 0)
        return REFUSE("cause", cause, playbook->causes, UINT64_MAX);
    if (k == -1 && *place != '\0' && DLAB_DRILL_FIND(playbook->places, place) < 0)
        return REFUSE("place", place, playbook->places, UINT64_MAX);
    return DLAB_OK;
}

static int check_unknown(const params *p, int64_t k, const dlab_pool *pool, dlab_error *err)
{
    for (int b = 0; b < DLAB_PLAYBOOK_UNKNOWN; b++)
        if (check_part(p, dlab_playbooks[b], k, pool, &(dlab_error){ .code = DLAB_OK }) == DLAB_OK)
            return DLAB_OK;
    if (k < 0)
        return dlab_fail(err, DLAB_ENAME, "no playbook has the %s \"%.40s\"", k == -2 ? "cause" : "place",
                         dlab_phrase_text(pool, k == -2 ? p->cause : p->place));
    const move_row *row = moves_of(p, pool) + k;
    return dlab_fail(err, DLAB_ENAME,
                     "moves: no playbook has the action \"%.40s\" with the target \"%.40s\" at %g s",
                     dlab_phrase_text(pool, row->action), dlab_phrase_text(pool, row->target), row->time);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    if (p->policy != DLAB_DRILL_GIVEN && p->moves.count + p->cause.count + p->place.count > 0)
        return dlab_fail(err, DLAB_EINVAL, "moves, cause and place need policy=given");
    if (p->moves.count > p->actions)
        return dlab_fail(err, DLAB_EINVAL, "moves has %u rows, but actions = %lld", p->moves.count,
                         (long long)p->actions);
    for (int64_t k = -2; k < (int64_t)p->moves.count; k++)
        if (p->playbook == DLAB_PLAYBOOK_UNKNOWN ? check_unknown(p, k, pool, err)
                                                 : check_part(p, dlab_playbook_of(p->playbook), k, pool, err))
            return err->code;
    return DLAB_OK;
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    const double runs = p->policy == DLAB_DRILL_IDLE ? 1 : p->policy == DLAB_DRILL_REFERENCE ? 2.5 : 2;
    double sum = 0;
    (void)pool;
    if (p->playbook != DLAB_PLAYBOOK_UNKNOWN) return runs * dlab_playbook_of(p->playbook)->steps;
    for (int b = 0; b < DLAB_PLAYBOOK_UNKNOWN; b++) sum += dlab_playbooks[b]->steps;
    return runs * sum / DLAB_PLAYBOOK_UNKNOWN;
}

static const char *const theory_columns[] = { "cause_correct", NULL };

/* A guess that is independent of the truth is right with probability 1 / (number of causes). */
static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    dlab_explain_nan(ctx, NULL, "the policy random, oracle or idle");
    values[0] = p->policy == DLAB_DRILL_RANDOM   ? 1.0 / dlab_drill_offers(p->playbook)
                : p->policy == DLAB_DRILL_ORACLE ? 1
                : p->policy == DLAB_DRILL_IDLE   ? 0
                                                 : NAN;
    return DLAB_OK;
}

static const dlab_when varying[] = {
    DLAB_WHEN_ALWAYS("time_to_mitigate"),
    DLAB_WHEN("moves_made unsafe_moves", "policy != none"),
    DLAB_WHEN_END,
};

const dlab_model dlab_lab_incident_drill = {
    DLAB_DESCRIPTOR,
    .name = "lab.incident_drill",
    .headline = "x=actions y=score difficulty=2",
    .essentials = "playbook difficulty noise actions policy moves",
    .varying = varying,
    .results_version = 3,
    .title = "A blind incident, played and graded",
    .doc = "The seed draws a hidden fault and an architecture, and another model simulates the incident. A "
           "policy sees only metrics, logs, probes and traces, makes a few moves that each take time, and "
           "names the cause. It is graded on the diagnosis, the time to mitigate, the users harmed and the "
           "acknowledged data lost.",
    .leaves_out = "several faults at once, several responders, and telemetry that arrives late",
    .rules = DLAB_RULES({ .text = "The responder is paged at a fixed time, and makes one move at a time." },
                        { .text = "The weights of the score are a convention, not a measurement." }),
    .source = "Beyer, Jones, Petoff and Murphy, Site Reliability Engineering (2016), chapters 12 and 28",
    .outputs = dlab_drill_tables,
    .bugs = bugs,
    .check = check,
    .steps = steps,
    DLAB_THEORY,
    .failures = "violations acknowledged_lost 1-mitigated 1-cause_correct",
};
