/* See incident_drill.h. The output tables of a drill. Rows hold names, so they read the same for every
 * playbook. */
#include <string.h>

#include <distlab/vocabulary.h>

#include "models/lab/incident_drill/incident_drill.h"

#define ANY .min = -INFINITY, .max = INFINITY, .may_be_nan = true
#define KNOWN .unit = "s", .max = INFINITY, .doc = "Time from which the player can see it."

typedef struct telemetry_row {
    double time;
    dlab_string signal, place;
    double value;
} telemetry_row;

static const dlab_field telemetry_columns[] = {
    DLAB_FIELD(telemetry_row, time, KNOWN),
    DLAB_FIELD(telemetry_row, signal, .doc = "What was measured."),
    DLAB_FIELD(telemetry_row, place, .doc = "Where; empty for the whole system."),
    DLAB_FIELD(telemetry_row, value, ANY, .label = "Value of the signal",
               .doc = "Value with noise, in the SI unit of the signal."),
    DLAB_END,
};

typedef struct log_row {
    double time, stamp;
    int32_t level;
    dlab_string place, sentence, peer;
    double a, b;
} log_row;

static const dlab_field log_columns[] = {
    DLAB_FIELD(log_row, time, KNOWN),
    DLAB_FIELD(log_row, stamp, .unit = "s", ANY, .doc = "Time by the clock of the place that wrote it."),
    DLAB_FIELD(log_row, level, .choices = DLAB_NAMES(DLAB_DRILL_LEVELS),
               .doc = "Severity; fact: about the architecture; probe: the answer to a probe."),
    DLAB_FIELD(log_row, place, .doc = "Who wrote it; may be empty."),
    DLAB_FIELD(log_row, sentence, .doc = "Name of the playbook's sentence."),
    DLAB_FIELD(log_row, peer, .doc = "Place that the sentence is about; may be empty."),
    DLAB_FIELD(log_row, a, ANY, .doc = "First number in the sentence."),
    DLAB_FIELD(log_row, b, ANY, .doc = "Second number in the sentence."),
    DLAB_END,
};

typedef struct spans_row {
    double time;
    int64_t trace, span, parent;
    dlab_string place;
    double start, duration;
    bool failed;
} spans_row;

static const dlab_field spans_columns[] = {
    DLAB_FIELD(spans_row, time, KNOWN),
    DLAB_FIELD(spans_row, trace, DLAB_COUNTED, .doc = "Number of the request."),
    DLAB_FIELD(spans_row, span, DLAB_COUNTED, .doc = "Number of the span."),
    DLAB_FIELD(spans_row, parent, .min = -1, DLAB_COUNTED, .doc = "Span that called it; -1: none."),
    DLAB_FIELD(spans_row, place, .doc = "Who served it."),
    DLAB_FIELD(spans_row, start, .unit = "s", ANY, .doc = "Time at which it began."),
    DLAB_FIELD(spans_row, duration, DLAB_MEASURED_TIME, .doc = "Time that it took."),
    DLAB_FIELD(spans_row, failed, .doc = "Whether it failed."),
    DLAB_END,
};

typedef struct played_row {
    double time, done;
    dlab_string action, target;
    bool applied;
} played_row;

static const dlab_field played_columns[] = {
    DLAB_FIELD(played_row, time, .unit = "s", .max = INFINITY, .doc = "Time at which the move began."),
    DLAB_FIELD(played_row, done, .unit = "s", .max = INFINITY, .doc = "Time at which it took effect."),
    DLAB_FIELD(played_row, action, .doc = "What was done."),
    DLAB_FIELD(played_row, target, .doc = "To which place; may be empty."),
    DLAB_FIELD(played_row, applied,
               .doc = "False if this system has no such action or target, or the drill ended first."),
    DLAB_END,
};

typedef struct places_row {
    dlab_string place;
} places_row;

static const dlab_field places_columns[] = {
    DLAB_FIELD(places_row, place, .doc = "Name of the place."),
    DLAB_END,
};

typedef dlab_drill_tally harm_row;

static const dlab_field harm_columns[] = {
    DLAB_FIELD(harm_row, time, .unit = "s", .max = INFINITY, .doc = "End of the interval."),
    DLAB_FIELD(harm_row, users, .max = INFINITY, .doc = "Number of users in the interval."),
    DLAB_FIELD(harm_row, harmed, .max = INFINITY, .label = "Users harmed",
               .doc = "Number of them that were harmed."),
    DLAB_END,
};

typedef struct truth_row {
    dlab_string playbook, cause, place;
    double start;
    dlab_string diagnosed_cause, diagnosed_place;
} truth_row;

static const dlab_field truth_columns[] = {
    DLAB_FIELD(truth_row, playbook, .doc = "Playbook that was played."),
    DLAB_FIELD(truth_row, cause, .doc = "Hidden cause."),
    DLAB_FIELD(truth_row, place, .doc = "Its place; may be empty."),
    DLAB_FIELD(truth_row, start, .unit = "s", .max = INFINITY, .doc = "Time at which it was injected."),
    DLAB_FIELD(truth_row, diagnosed_cause, .doc = "Cause that the policy named; may be empty."),
    DLAB_FIELD(truth_row, diagnosed_place, .doc = "Place that the policy named; may be empty."),
    DLAB_END,
};

enum { TELEMETRY, LOG, SPANS, PLAYED, PLACES, HARM, TRUTH };
const dlab_table dlab_drill_tables[] = {
    DLAB_ROWS(telemetry, "Metrics as the player sees them."),
    DLAB_ROWS(log, "Log lines, facts about the architecture and answers to probes."),
    DLAB_ROWS(spans, "Sampled traces, where the playbook has them."),
    DLAB_ROWS(played, "The moves that the policy made."),
    DLAB_ROWS(places, "The places of the architecture that was drawn."),
    DLAB_ROWS(harm, "Hidden from the player: users and harm in each interval, without noise."),
    DLAB_ROWS(truth, "Hidden from the player: what was drawn, and the diagnosis."),
    { .name = NULL },
};

static dlab_string text_of(const char *name)
{
    dlab_string s = { { 0 } };
    const size_t length = strlen(name);
    memcpy(s.text, name, length < sizeof s.text ? length : sizeof s.text - 1);
    return s;
}

static dlab_string place_of(const dlab_drill *d, int32_t place)
{
    return text_of(dlab_drill_place_name(d->playbook, place));
}

static int emit_line(const dlab_drill *d, const dlab_drill_line *line)
{
    const bool leak = line->sentence == DLAB_DRILL_INJECTED;
    const dlab_drill_sentence *s = leak ? &dlab_drill_injected : &d->playbook->sentences[line->sentence];
    const dlab_string peer = leak ? text_of(d->playbook->causes[line->peer].name) : place_of(d, line->peer);
    const log_row row = { line->time,       line->stamp, s->level, place_of(d, line->place),
                          text_of(s->name), peer,        line->a,  line->b };
    return dlab_emit(d->ctx, LOG, &row);
}

static int emit_telemetry(const dlab_drill *d)
{
    const dlab_drill_record *r = d->record;
    dlab_ctx *ctx = d->ctx;
    for (size_t i = 0; dlab_wants(ctx, TELEMETRY) && i < r->samples.count; i++) {
        const dlab_drill_sample *s = &r->samples.rows[i];
        const telemetry_row row = { s->time, text_of(d->playbook->signals[s->signal].name),
                                    place_of(d, s->place), s->value };
        if (dlab_emit(ctx, TELEMETRY, &row)) return ctx->err.code;
    }
    for (size_t i = 0; dlab_wants(ctx, LOG) && i < r->lines.count; i++)
        if (emit_line(d, &r->lines.rows[i])) return ctx->err.code;
    for (size_t i = 0; dlab_wants(ctx, SPANS) && i < r->spans.count; i++) {
        const dlab_drill_span *s = &r->spans.rows[i];
        const spans_row row = { s->time,  s->trace,    s->span,  s->parent, place_of(d, s->place),
                                s->start, s->duration, s->failed };
        if (dlab_emit(ctx, SPANS, &row)) return ctx->err.code;
    }
    return DLAB_OK;
}

int dlab_drill_emit(const dlab_drill_game *g)
{
    const dlab_drill *d = &g->drill;
    dlab_ctx *ctx = d->ctx;
    if (emit_telemetry(d)) return ctx->err.code;
    for (size_t i = 0; i < g->turn_count; i++) {
        const dlab_drill_turn *t = &g->turns[i];
        const played_row row = { t->time, t->done, text_of(t->action), text_of(t->target), t->applied };
        if (dlab_emit(ctx, PLAYED, &row)) return ctx->err.code;
    }
    for (int32_t k = 0; d->playbook->places[k].name != NULL; k++)
        if ((d->present & DLAB_PLACE_BIT(k)) != 0 && dlab_emit(ctx, PLACES, &(places_row){ place_of(d, k) }))
            return ctx->err.code;
    for (size_t i = 0; i < g->record.tallies.count; i++)
        if (dlab_emit(ctx, HARM, &g->record.tallies.rows[i])) return ctx->err.code;
    const truth_row row = { text_of(d->playbook->name), text_of(d->playbook->causes[d->cause].name),
                            place_of(d, d->place),      d->start,
                            text_of(g->cause),          text_of(g->place) };
    return dlab_emit(ctx, TRUTH, &row);
}
