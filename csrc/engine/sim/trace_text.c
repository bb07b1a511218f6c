/* A record as a line of text: who, what, with whom, and what it said. One grammar for all protocols, so that
 * a test reads as the story of a run and two runs can be compared by diff:
 *
 *   [    0.000 ms] client 0 > write to 1 (key 3, value 9)        sent
 *   [    2.000 ms] server 1 < write from 0 (key 3, value 9)      arrived
 *   [    2.000 ms] server 1 x ok to 0: loss                      the network lost it
 *   [    2.000 ms] server 1 + ok to 0                            the network made a copy
 *
 * and words for what a node does by itself. Names come from the schema; a label it does not name is #k, with
 * its payload as a and b. */
#include <distlab/trace.h>

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "engine/containers/text.h"

/* Append a time in milliseconds, such as "110.000", rounded towards zero. `format` contains one %s for it. */
static void append_time(dlab_appender *to, const char *format, int64_t ns)
{
    const uint64_t us = (ns < 0 ? -(uint64_t)ns : (uint64_t)ns) / 1000;
    char text[32];
    (void)snprintf(text, sizeof text, "%s%" PRIu64 ".%03u", ns < 0 && us > 0 ? "-" : "", us / 1000,
                   (unsigned)(us % 1000));
    dlab_append(to, format, text);
}

static const char *name_of(const char *const *names, uint64_t k)
{
    for (uint64_t i = 0; names != NULL && names[i] != NULL; i++)
        if (i == k) return names[i];
    return NULL;
}

static void append_name(dlab_appender *to, const char *const *names, uint64_t k)
{
    const char *name = name_of(names, k);
    if (name != NULL) dlab_append(to, "%s", name);
    else dlab_append(to, "#%" PRIu64, k);
}

/* Append the name of label k, and store the names of its payload in *found. */
static void append_label(dlab_appender *to, const dlab_label *labels, uint16_t k, dlab_label *found)
{
    *found = (dlab_label){ NULL, "a", "b" };
    for (uint16_t i = 0; labels != NULL && labels[i].name != NULL; i++) {
        if (i != k) continue;
        *found = labels[i];
        dlab_append(to, "%s", found->name);
        return;
    }
    dlab_append(to, "#%u", k);
}

static void append_part(dlab_appender *to, bool *open, const char *name, uint64_t value)
{
    dlab_append(to, "%s%s %" PRIu64, *open ? ", " : " (", name, value);
    *open = true;
}

/* " (term 2, index 5, ticket 7)", or nothing. */
static void append_payload(dlab_appender *to, const dlab_label *label, const dlab_record *r, bool ticket)
{
    bool open = false;
    if (label->a != NULL) append_part(to, &open, label->a, r->a);
    if (label->b != NULL) append_part(to, &open, label->b, r->b);
    if (ticket && r->id != 0) append_part(to, &open, "ticket", r->id);
    if (open) dlab_append(to, ")");
}

static void append_peer(dlab_appender *to, const char *word, const dlab_record *r)
{
    if (r->peer != DLAB_NO_NODE) dlab_append(to, " %s %u", word, r->peer);
}

static void append_message(dlab_appender *to, const dlab_trace_schema *s, const dlab_record *r,
                           const char *sign, const char *word)
{
    dlab_label label;
    dlab_append(to, "%s ", sign);
    append_label(to, s->messages, r->label, &label);
    append_peer(to, word, r);
    if (r->type == DLAB_TRACE_DROP) label.a = NULL; /* a is the reason */
    append_payload(to, &label, r, false);
    if (r->type != DLAB_TRACE_DROP) return;
    dlab_append(to, ": ");
    append_name(to, dlab_trace_drops, r->a);
}

static void append_timer(dlab_appender *to, const dlab_trace_schema *s, const dlab_record *r)
{
    dlab_label label;
    dlab_append(to, "%s",
                r->type == DLAB_TRACE_SET      ? "sets "
                : r->type == DLAB_TRACE_CANCEL ? "cancels "
                                               : "");
    append_label(to, s->timers, r->label, &label);
    dlab_append(to, " timer");
    if (r->id != 0) dlab_append(to, " #%" PRIu32, r->id);
    if (r->type == DLAB_TRACE_FIRE) dlab_append(to, " fires");
    if (r->type == DLAB_TRACE_SET) append_time(to, ", due at %s ms", (int64_t)r->b);
}

static void append_crash_or_restart(dlab_appender *to, const char *verb, const dlab_record *r)
{
    dlab_append(to, "%s (disk ", verb);
    append_name(to, dlab_trace_keeps, r->a);
    dlab_append(to, ")");
}

static void append_disk(dlab_appender *to, const dlab_record *r)
{
    if (r->type == DLAB_TRACE_PERSIST) {
        dlab_append(to, "writes %" PRIu32 " bytes", r->a);
    } else {
        dlab_append(to, "disk ");
        append_name(to, dlab_trace_statuses, r->b);
        if (r->a > 0) dlab_append(to, ", %" PRIu32 " bytes", r->a);
    }
    if (r->id != 0) dlab_append(to, " (ticket %" PRIu32 ")", r->id);
}

static void append_labelled(dlab_appender *to, const char *verb, const dlab_label *labels,
                            const dlab_record *r)
{
    dlab_label label;
    dlab_append(to, "%s ", verb);
    append_label(to, labels, r->label, &label);
    append_payload(to, &label, r, true);
}

static void append_fault(dlab_appender *to, const dlab_record *r)
{
    dlab_append(to, "%s ", r->type == DLAB_TRACE_FAULT ? "fault" : "heal");
    append_name(to, dlab_trace_faults, r->label);
    append_peer(to, "to", r);
    dlab_append(to, " (row %" PRIu32 ")", r->a);
}

static void append_violation(dlab_appender *to, const dlab_trace_schema *s, const dlab_record *r)
{
    dlab_append(to, "BROKEN: ");
    append_name(to, s->invariants, r->label);
}

static void append_node(dlab_appender *to, const dlab_trace_schema *s, const uint16_t *roles, uint32_t nodes,
                        uint16_t node)
{
    const bool one = s->roles != NULL && s->roles[0] != NULL && s->roles[1] == NULL;
    const char *role = NULL;
    if (node == DLAB_NO_NODE) return;
    if (roles != NULL && node < nodes && roles[node] != DLAB_NO_ROLE) role = name_of(s->roles, roles[node]);
    if (role == NULL && one) role = s->roles[0];
    dlab_append(to, "%s %u ", role != NULL ? role : "node", node);
}

int dlab_record_format(const dlab_trace_schema *schema, const uint16_t *roles, uint32_t nodes,
                       const dlab_record *r, char *text, size_t size)
{
    static const dlab_trace_schema nameless = { .messages = NULL };
    const dlab_trace_schema *s = schema != NULL ? schema : &nameless;
    dlab_appender to = dlab_appender_of(text, size);
    append_time(&to, "[%9s ms] ", r->time);
    append_node(&to, s, roles, nodes, r->node);
    switch (r->type) {
    case DLAB_TRACE_SEND: append_message(&to, s, r, ">", "to"); break;
    case DLAB_TRACE_DELIVER: append_message(&to, s, r, "<", "from"); break;
    case DLAB_TRACE_DROP: append_message(&to, s, r, "x", "to"); break;
    case DLAB_TRACE_DUPLICATE: append_message(&to, s, r, "+", "to"); break;
    case DLAB_TRACE_SET:
    case DLAB_TRACE_CANCEL:
    case DLAB_TRACE_FIRE: append_timer(&to, s, r); break;
    case DLAB_TRACE_START: dlab_append(&to, "starts"); break;
    case DLAB_TRACE_CRASH: append_crash_or_restart(&to, "crashes", r); break;
    case DLAB_TRACE_RESTART: append_crash_or_restart(&to, "restarts", r); break;
    case DLAB_TRACE_PAUSE: dlab_append(&to, "pauses"); break;
    case DLAB_TRACE_WAKE: dlab_append(&to, "wakes"); break;
    case DLAB_TRACE_PERSIST:
    case DLAB_TRACE_PERSISTED: append_disk(&to, r); break;
    case DLAB_TRACE_APPLY: append_labelled(&to, "applies", s->applies, r); break;
    case DLAB_TRACE_REQUEST: append_labelled(&to, "is asked", s->requests, r); break;
    case DLAB_TRACE_REPLY: append_labelled(&to, "answers", s->requests, r); break;
    case DLAB_TRACE_NOTE: append_labelled(&to, "notes", s->notes, r); break;
    case DLAB_TRACE_STATE: append_labelled(&to, "is", s->states, r); break;
    case DLAB_TRACE_FAULT:
    case DLAB_TRACE_HEAL: append_fault(&to, r); break;
    case DLAB_TRACE_BROKEN: append_violation(&to, s, r); break;
    default: dlab_append(&to, "#%u", r->type); break;
    }
    return (int)to.length;
}
