/* Actors, their links and states, and what happens at one time. See scene.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/frame/frame.h"
#include "engine/scene/internal.h"

enum { LATER_CALLS_MAX = 40000000 }; /* after the window; then the charts end too, to save time */

bool dlab_scene_within(dlab_scene *s, int64_t time)
{
    if (time > s->last && time < DLAB_TIME_MAX) s->last = time;
    if (time > s->end && time < s->course.end && ++s->course.calls == LATER_CALLS_MAX) s->course.end = time;
    return time >= s->begin && time <= s->end;
}

/* Charts of the whole run need all its states. */
bool dlab_scene_covers(dlab_scene *s, int64_t time)
{
    return dlab_scene_within(s, time) || time <= s->course.end;
}

bool dlab_scene_opens(dlab_scene *s, int64_t time, int64_t *before)
{
    const int64_t begin = s->course.count > 0 ? 0 : s->begin;
    if (s->opened || time < begin) return false;
    *before = begin - 1;
    return s->opened = true;
}

bool dlab_scene_glances(dlab_scene *s, int64_t time, size_t calls, int64_t *at)
{
    course *c = &s->course;
    if (!s->opened && time >= s->begin) {
        *at = s->begin - 1;
        return s->opened = true;
    }
    if (time > c->end || dlab_scene_within(s, time)) return false;
    if (++c->unseen < calls || time - c->glanced <= time / (2 * BINS)) return false;
    c->unseen = 0;
    *at = c->glanced = time;
    return true;
}

/* The beginning of the next "name=" at or after the start of a word; the end of the text if there is none. */
static const char *next_field(const char *word)
{
    for (; *word != '\0'; word += strspn(word, " ")) {
        const size_t length = strcspn(word, " =");
        if (word[length] == '=' && length > 0) break;
        word += length + (word[length] == '=');
    }
    return word;
}

/* The length of the text up to that field, without the space before it. */
static size_t length_before(const char *text, const char *field)
{
    while (field > text && field[-1] == ' ') field--;
    return (size_t)(field - text);
}

static bool is_kept(const dlab_scene *s, uint32_t name) { return !s->filters || name < s->names; }

/* Has this actor, which its role has no space for, not been counted yet? It has no entry, and a world
 * declares it again and again. A world's actors have consecutive numbers, so the role keeps their range. */
static bool is_newly_omitted(entry *role, uint32_t actor)
{
    if (role->value == DLAB_SCENE_ROLE_MAX) role->from = role->to = actor;
    if (actor >= role->from && actor < role->to) return false;
    if (actor == role->to) role->to++;
    return true;
}

void dlab_scene_actor(dlab_scene *s, uint32_t actor, uint32_t node, const char *format, ...)
{
    char buffer[TEXT_MAX];
    va_list arguments;
    if (node == DLAB_NOBODY && actor < s->first_gathered) s->first_gathered = actor;
    if (is_gathered(s, actor)) return;
    actor = placed_actor(s, actor);
    node = placed_actor(s, node);
    if (dlab_scene_has(s, actor)) return;
    va_start(arguments, format);
    const char *text = dlab_scene_format(buffer, format, arguments);
    va_end(arguments);
    const entry_key key = { .type = ROLE,
                            .name = dlab_scene_word(s, text, length_before(text, next_field(text))) };
    entry *role = dlab_scene_find(s, key);
    if (role == NULL && (role = dlab_scene_add(s, key)) == NULL) return;
    if (role->value >= DLAB_SCENE_ROLE_MAX && !is_newly_omitted(role, actor)) return;
    const double n = role->value++;
    entry *e =
        n < DLAB_SCENE_ROLE_MAX ? dlab_scene_add(s, (entry_key){ .type = ACTOR, .owner = actor }) : NULL;
    if (e == NULL) return;
    e->text = key.name;
    e->value = n;
    const double row[] = { actor, actor_cell(node), n, dlab_scene_word(s, text, strlen(text)) };
    dlab_scene_row(s, TABLE_ACTORS, row);
}

/* Links and states hold until they change. Of the changes before the window, only the last becomes a row. */
static entry *change(dlab_scene *s, int64_t time, entry_key key, uint32_t text, double value,
                     void (*write_row)(dlab_scene *, entry *))
{
    entry *e = dlab_scene_find(s, key);
    if (e != NULL && e->text == text && (e->value == value || (isnan(e->value) && isnan(value)))) return NULL;
    if (e != NULL && time >= s->begin) write_row(s, e);
    if ((e == NULL && (e = dlab_scene_add(s, key)) == NULL) || !dlab_scene_in_order(s, e, time)) return NULL;
    e->time = time;
    e->text = text;
    e->value = value;
    e->marked = false;
    if (time >= s->begin) write_row(s, e);
    return e;
}

void dlab_scene_link_row(dlab_scene *s, entry *e)
{
    const double row[] = { (double)e->time, e->is.owner, (double)e->is.key, e->text };
    if (!e->marked) dlab_scene_row(s, TABLE_LINKS, row);
    e->marked = true;
}

void dlab_scene_state_row(dlab_scene *s, entry *e)
{
    const double row[] = { (double)e->time, actor_cell(e->is.owner), e->is.name, e->value,
                           e->text == NO_TEXT ? -1 : (double)e->text };
    if (!e->marked) dlab_scene_row(s, TABLE_STATES, row);
    e->marked = true;
}

static bool is_over(dlab_scene *s, int64_t time)
{
    return !(dlab_scene_covers(s, time) && s->course.has_states) && time > s->end;
}

void dlab_scene_link(dlab_scene *s, int64_t time, uint32_t from, uint32_t to, const char *format, ...)
{
    va_list arguments;
    from = placed_actor(s, from);
    to = placed_actor(s, to);
    if (is_over(s, time) || time > s->end || !dlab_scene_has(s, from) || !dlab_scene_has(s, to)) return;
    va_start(arguments, format);
    const uint32_t text = dlab_scene_text(s, format, arguments);
    va_end(arguments);
    (void)change(s, time, (entry_key){ .type = LINK, .owner = from, .key = to }, text, 0,
                 dlab_scene_link_row);
}

static void set_state(dlab_scene *s, int64_t time, uint32_t actor, uint32_t name, uint32_t text, double value)
{
    if (dlab_scene_is_charted(s, OF_STATE, name)) {
        char *rest = NULL;
        const double number = text == NO_TEXT ? value : strtod(dlab_texts_at(&s->texts, text, NULL), &rest);
        dlab_scene_observe(s, OF_STATE, name, actor, time, rest == NULL || *rest == '\0' ? number : NAN);
    }
    if (time <= s->end)
        (void)change(s, time, (entry_key){ STATE, name, actor, 0 }, text, value, dlab_scene_state_row);
}

void dlab_scene_value(dlab_scene *s, int64_t time, uint32_t actor, const char *name, double value)
{
    actor = placed_actor(s, actor);
    if (is_over(s, time) || !dlab_scene_has(s, actor)) return;
    const uint32_t word = dlab_scene_word(s, name, strlen(name));
    if (is_kept(s, word)) set_state(s, time, actor, word, NO_TEXT, value);
}

/* Read a whole number that a double holds exactly, so that counters need no texts. */
static bool read_whole(const char *text, size_t length, double *value)
{
    const size_t sign = length > 0 && text[0] == '-';
    if (length == sign || length > 15 || strspn(text + sign, "0123456789") < length - sign) return false;
    if (text[sign] == '0' && length > 1) return false; /* digits, such as those of a hash */
    *value = 0;
    for (size_t k = sign; k < length; k++) *value = 10 * *value + (text[k] - '0');
    if (sign) *value = -*value;
    return true;
}

void dlab_scene_state(dlab_scene *s, int64_t time, uint32_t actor, const char *format, ...)
{
    char buffer[TEXT_MAX];
    va_list arguments;
    actor = placed_actor(s, actor);
    const bool tells_fault = begins_with(format, "status=");
    const bool is_wanted = !is_over(s, time) && dlab_scene_has(s, actor);
    if (!tells_fault && !is_wanted) return;
    va_start(arguments, format);
    const char *field = next_field(dlab_scene_format(buffer, format, arguments));
    va_end(arguments);
    if (tells_fault) {
        dlab_scene_own_fault(s, time, actor, "crash", begins_with(field, "status=down"));
        dlab_scene_own_fault(s, time, actor, "pause", begins_with(field, "status=paused"));
        if (s->keeps_own_faults || !is_wanted) return;
    }
    while (*field != '\0') {
        const char *text = strchr(field, '=') + 1;
        const uint32_t name = dlab_scene_word(s, field, (size_t)(text - 1 - field));
        const bool takes_rest = begins_with(field, "name=");
        field = takes_rest ? text + strlen(text) : next_field(text + strcspn(text, " "));
        const size_t length = length_before(text, field);
        double value = 0;
        if (time > s->end ? !dlab_scene_is_charted(s, OF_STATE, name) : !is_kept(s, name)) continue;
        const uint32_t word = read_whole(text, length, &value) ? NO_TEXT : dlab_scene_word(s, text, length);
        set_state(s, time, actor, name, word, value);
    }
}

void dlab_scene_sample(dlab_scene *s, int64_t time, uint32_t actor, const char *name, double value)
{
    actor = placed_actor(s, actor);
    if (!dlab_scene_covers(s, time) || !dlab_scene_has(s, actor)) return;
    const uint32_t word = dlab_scene_word(s, name, strlen(name));
    const double row[] = { (double)time, actor_cell(actor), word, value, value, 1 };
    dlab_scene_observe(s, 0, word, actor, time, value);
    if (time >= s->begin && is_kept(s, word)) dlab_scene_row(s, TABLE_SAMPLES, row);
}

void dlab_scene_outcome(dlab_scene *s, const char *name, double value, const char *text)
{
    const uint32_t word = dlab_scene_word(s, name, strlen(name));
    if (!is_kept(s, word)) return;
    const double row[] = { word, value, text != NULL ? (double)dlab_scene_word(s, text, strlen(text)) : -1 };
    dlab_scene_row(s, TABLE_OUTCOME, row);
}

void dlab_scene_parameter(dlab_scene *scene, const dlab_field *f, const void *row, const dlab_pool *pool)
{
    const void *at = (const char *)row + f->offset;
    char name[2 * DLAB_NAME_MAX], text[256];
    (void)snprintf(name, sizeof name, "param.%s", f->name);
    if (f->type == DLAB_TABLE) {
        if (((const dlab_ref *)at)->count > 0)
            dlab_scene_outcome(scene, name, ((const dlab_ref *)at)->count, NULL);
    } else if (dlab_field_is_off(f, row)) {
        return;
    } else if (f->type == DLAB_DISTRIBUTION) {
        dlab_scene_outcome(scene, name, dlab_distribution_mean(at, pool), NULL);
    } else if (f->type == DLAB_DOUBLE || f->type == DLAB_INT) {
        dlab_scene_outcome(scene, name, dlab_field_amount(f, row), NULL);
    } else if (dlab_field_format(f, row, pool, text, sizeof text) >= 0) {
        dlab_scene_outcome(scene, name, 0, text);
    }
}

static bool is_alarm(dlab_scene *s, uint32_t kind)
{
    return dlab_scene_find(s, (entry_key){ .type = ALARM, .name = kind }) != NULL;
}

/* Most formats begin with their whole kind, so a harmless event need not be printed. */
static bool may_alarm(dlab_scene *s, const char *format)
{
    const size_t length = length_before(format, next_field(format));
    return memchr(format, '%', length) != NULL || is_alarm(s, dlab_scene_word(s, format, length));
}

void dlab_scene_event(dlab_scene *s, int64_t time, uint32_t actor, uint32_t peer, const char *format, ...)
{
    char buffer[TEXT_MAX];
    va_list arguments;
    actor = drawn_actor(s, actor);
    peer = drawn_actor(s, peer);
    const bool is_within = dlab_scene_within(s, time);
    const bool listens = dlab_scene_listens(s, time) && may_alarm(s, format);
    if (!(is_within || listens) || !dlab_scene_has(s, actor) || !dlab_scene_has(s, peer)) return;
    va_start(arguments, format);
    const char *text = dlab_scene_format(buffer, format, arguments);
    va_end(arguments);
    const uint32_t kind = dlab_scene_word(s, text, length_before(text, next_field(text)));
    if (!is_kept(s, kind)) return;
    if (listens && is_alarm(s, kind)) s->course.alarm = (double)time;
    if (!is_within) return;
    const double row[] = { (double)time, actor_cell(actor), actor_cell(peer),
                           dlab_scene_word(s, text, strlen(text)), 1 };
    dlab_scene_row(s, TABLE_EVENTS, row);
}
