/* See trace_scene.h. */
#include <inttypes.h>
#include <string.h>

#include "engine/containers/text.h"
#include "engine/scene/recording.h"
#include "engine/sim/faults_plan.h"
#include "engine/sim/trace_scene.h"

enum { TEXT_MAX = 256 };

static const char *name_in(const char *const *names, unsigned number, const char *otherwise)
{
    for (unsigned k = 0; names != NULL && names[k] != NULL; k++)
        if (k == number) return names[k];
    return otherwise;
}

const char *dlab_trace_role(const dlab_trace_schema *schema, unsigned role)
{
    return name_in(schema != NULL ? schema->roles : NULL, role, "node");
}

/* Append a name as that of a field or state, which has no spaces. */
static void append_name(dlab_appender *to, const char *before, const char *name)
{
    const size_t start = to->length + strlen(before);
    dlab_append(to, "%s%s", before, name);
    for (size_t k = start; k < to->length && k < to->size; k++)
        if (to->text[k] == ' ') to->text[k] = '_';
}

static const dlab_label *label_of(const dlab_label *labels, unsigned number)
{
    static const dlab_label unnamed = { "unnamed", NULL, NULL };
    for (unsigned k = 0; labels != NULL && labels[k].name != NULL; k++)
        if (k == number) return &labels[k];
    return &unnamed;
}

/* The label of a record after a prefix, and its payloads as fields. */
static const char *describe(char *text, const char *prefix, const dlab_label *labels, const dlab_record *r)
{
    dlab_appender to = dlab_appender_of(text, TEXT_MAX);
    const dlab_label *label = label_of(labels, r->label);
    dlab_append(&to, "%s%s", prefix, label->name);
    if (label->a != NULL) {
        append_name(&to, " ", label->a);
        dlab_append(&to, "=%" PRIu32, r->a);
    }
    if (label->b != NULL) {
        append_name(&to, " ", label->b);
        dlab_append(&to, "=%" PRId64, (int64_t)r->b);
    }
    return text;
}

static void record_timer(dlab_scene *s, const dlab_trace_schema *schema, const dlab_record *r)
{
    char text[TEXT_MAX];
    dlab_appender to = dlab_appender_of(text, sizeof text);
    const char *name = label_of(schema->timers, r->label)->name;
    if (r->type == DLAB_TRACE_FIRE) dlab_scene_event(s, r->time, r->node, DLAB_NOBODY, "timer %s", name);
    if (r->id != 0 || (!dlab_scene_within(s, r->time) && dlab_scene_is_after(s, r->time))) return;
    append_name(&to, "timer_", name);
    dlab_scene_value(s, r->time, r->node, text, r->type == DLAB_TRACE_SET ? (double)r->b / 1e9 : NAN);
}

static void record_event(dlab_scene *s, const char *prefix, const dlab_label *labels, const dlab_record *r)
{
    char text[TEXT_MAX];
    if (dlab_scene_within(s, r->time) || dlab_scene_listens(s, r->time))
        dlab_scene_event(s, r->time, r->node == DLAB_NO_NODE ? DLAB_NOBODY : r->node, DLAB_NOBODY, "%s",
                         describe(text, prefix, labels, r));
}

/* A word joiner, which cannot be seen, sets a note apart from the other events that begin with its word. */
static void record_note(dlab_scene *s, const dlab_label *notes, const dlab_record *r)
{
    static const char *const taken[] = { "timer ", "request ", "reply ", "broken" };
    const char *name = label_of(notes, r->label)->name, *prefix = "";
    for (size_t k = 0; k < sizeof taken / sizeof *taken; k++)
        if (strncmp(name, taken[k], strlen(taken[k])) == 0) prefix = "\u2060";
    record_event(s, prefix, notes, r);
}

static void record_crash(dlab_scene *s, const dlab_trace_schema *schema, const dlab_record *r)
{
    dlab_record cancel = { .time = r->time, .type = DLAB_TRACE_CANCEL, .node = r->node };
    dlab_scene_state(s, r->time, r->node, "status=down");
    for (; schema->timers != NULL && schema->timers[cancel.label].name != NULL; cancel.label++)
        record_timer(s, schema, &cancel);
}

void dlab_scene_of_record(dlab_scene *s, const dlab_trace_schema *schema, const dlab_record *r,
                          const char *more)
{
    static const dlab_trace_schema unnamed = { .messages = NULL };
    char text[TEXT_MAX];
    const int64_t time = r->time;
    if (schema == NULL) schema = &unnamed;
    switch (r->type) {
    case DLAB_TRACE_START:
        dlab_scene_actor(s, r->node, r->node, "%s", dlab_trace_role(schema, r->label));
        break;
    case DLAB_TRACE_SEND:
    case DLAB_TRACE_DUPLICATE:
        dlab_scene_send(s, time, r->id, r->node, r->peer, "%s%s",
                        dlab_scene_is_after(s, time) ? "" : describe(text, "", schema->messages, r), more);
        break;
    case DLAB_TRACE_DELIVER: dlab_scene_receive(s, time, r->id, DLAB_ARRIVED); break;
    case DLAB_TRACE_DROP:
        dlab_scene_receive(s, time, r->id, r->a == DLAB_DROP_DOWN ? DLAB_DISCARDED : DLAB_LOST);
        break;
    case DLAB_TRACE_SET:
    case DLAB_TRACE_CANCEL:
    case DLAB_TRACE_FIRE: record_timer(s, schema, r); break;
    case DLAB_TRACE_CRASH: record_crash(s, schema, r); break;
    case DLAB_TRACE_PAUSE: dlab_scene_state(s, time, r->node, "status=paused"); break;
    case DLAB_TRACE_RESTART:
    case DLAB_TRACE_WAKE: dlab_scene_state(s, time, r->node, "status=up"); break;
    case DLAB_TRACE_STATE:
        dlab_scene_state(s, time, r->node, "%s", describe(text, "state=", schema->states, r));
        break;
    case DLAB_TRACE_APPLY: record_event(s, "apply ", schema->applies, r); break;
    case DLAB_TRACE_REQUEST: record_event(s, "request ", schema->requests, r); break;
    case DLAB_TRACE_REPLY: record_event(s, "reply ", schema->requests, r); break;
    case DLAB_TRACE_NOTE: record_note(s, schema->notes, r); break;
    case DLAB_TRACE_BROKEN:
        dlab_scene_event(s, time, DLAB_NOBODY, DLAB_NOBODY, "broken invariant=%s",
                         name_in(schema->invariants, r->label, "unnamed"));
        break;
    default: break;
    }
}

/* What the records of a fault and of its healing have in common. */
static inline uint64_t fault_id(const dlab_record *r)
{
    return (uint64_t)r->a << 32 | (uint64_t)r->label << 16 | r->node;
}

void dlab_scene_of_trace_record(dlab_scene *s, const dlab_trace_schema *schema, const dlab_record *r,
                                uint32_t nodes, const char *more)
{
    const dlab_blow fault = { .kind = r->label, .nodes = nodes, .victim = r->node, .peer = r->peer };
    const uint64_t id = fault_id(r);
    if (r->type == DLAB_TRACE_HEAL) dlab_scene_heal(s, r->time, id);
    dlab_scene_of_record(s, schema, r, more);
    if (r->type != DLAB_TRACE_FAULT) return;
    dlab_scene_fault(s, r->time, id, r->node == DLAB_NO_NODE ? DLAB_NOBODY : r->node,
                     r->peer == DLAB_NO_NODE ? DLAB_NOBODY : r->peer, "%s",
                     name_in(dlab_trace_faults, r->label, "unnamed"));
    for (uint32_t from = 0; from < nodes && from < DLAB_SCENE_ROLE_MAX; from++)
        for (uint32_t to = 0; to < nodes && to < DLAB_SCENE_ROLE_MAX; to++)
            if (dlab_fault_affects(&fault, from, to)) dlab_scene_fault_link(s, id, from, to);
}
