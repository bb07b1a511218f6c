/* Places and their items in a recording. See scene.h. */
#include <string.h>

#include "engine/scene/internal.h"

/* Of the items that lie in a place during the whole window, so many of the oldest and of the newest are kept.
 * The others are only counted. */
enum { RESTING_MAX = 300 };

static entry_key place_key(dlab_scene *s, dlab_place place)
{
    const uint32_t name = dlab_scene_word(s, place.name, strlen(place.name));
    return (entry_key){ PLACE, name, placed_actor(s, place.owner), 0 };
}

static bool has_owner(dlab_scene *s, dlab_place place)
{
    return dlab_scene_has(s, placed_actor(s, place.owner));
}

static entry_key item_key(entry_key place, int64_t key)
{
    return (entry_key){ ITEM, place.name, place.owner, key };
}

/* After the window, only the places of charts are followed. */
static bool is_over(dlab_scene *s, int64_t time, dlab_place place)
{
    if (dlab_scene_within(s, time) || time <= s->end) return false;
    return time > s->course.end || !dlab_scene_is_charted(s, OF_PLACE, place_key(s, place).name);
}

static void count_item(dlab_scene *s, entry_key item, int64_t time, double change)
{
    dlab_scene_observe(s, OF_PLACE, item.name, item.owner, time, change);
}

/* An item that changes at the time when it was put was never there in that form. */
static void item_row(dlab_scene *s, const entry *e, int64_t end, dlab_item_end how)
{
    if (end < s->begin || (end == e->time && how != DLAB_ITEM_LOST)) return;
    const double row[] = { (double)e->time,
                           time_cell(end),
                           (double)e->since,
                           e->is.name,
                           actor_cell(e->is.owner),
                           (double)e->is.key,
                           e->text,
                           how,
                           1 };
    dlab_scene_row(s, TABLE_ITEMS, row);
}

void dlab_scene_put(dlab_scene *s, int64_t time, dlab_place place, int64_t key, const char *format, ...)
{
    va_list arguments;
    if (is_over(s, time, place) || !has_owner(s, place)) return;
    va_start(arguments, format);
    const uint32_t text = time > s->end ? 0 : dlab_scene_text(s, format, arguments);
    va_end(arguments);
    const entry_key head = place_key(s, place);
    entry *e = dlab_scene_find(s, item_key(head, key));
    if (e == NULL) {
        if (dlab_scene_find(s, head) == NULL) (void)dlab_scene_add(s, head);
        if ((e = dlab_scene_add(s, item_key(head, key))) == NULL) return;
        dlab_scene_join(s, head, e);
        e->time = e->since = time;
        count_item(s, e->is, time, 1);
    } else if (e->text != text) {
        if (!dlab_scene_in_order(s, e, time)) return;
        item_row(s, e, time, DLAB_ITEM_CHANGED);
        e->time = time;
    }
    e->text = text;
    e->marked = true;
}

static void remove_item(dlab_scene *s, entry *e, int64_t time, dlab_item_end end)
{
    if (dlab_scene_in_order(s, e, time)) item_row(s, e, time, end);
    count_item(s, e->is, time, -1);
    dlab_scene_drop(s, e);
}

void dlab_scene_remove(dlab_scene *s, int64_t time, dlab_place place, int64_t key, dlab_item_end end)
{
    if (is_over(s, time, place)) return;
    entry *e = dlab_scene_find(s, item_key(place_key(s, place), key));
    if (e != NULL) remove_item(s, e, time, end);
}

/* Remove the items within a range of keys. With `prunes`, marked items stay and lose their marks. */
static void remove_items(dlab_scene *s, int64_t time, dlab_place place, const int64_t *range, bool prunes,
                         dlab_item_end end)
{
    if (is_over(s, time, place)) return;
    entry *head = dlab_scene_find(s, place_key(s, place));
    if (head == NULL) return;
    for (entry *e = &s->entries.rows[head->next], *next; e != head; e = next) {
        next = &s->entries.rows[e->next];
        if (prunes && e->marked) e->marked = false;
        else if (e->is.key >= range[0] && e->is.key <= range[1]) remove_item(s, e, time, end);
    }
}

void dlab_scene_remove_range(dlab_scene *s, int64_t time, dlab_place place, int64_t least, int64_t most,
                             dlab_item_end end)
{
    remove_items(s, time, place, (const int64_t[]){ least, most }, false, end);
}

void dlab_scene_prune(dlab_scene *s, int64_t time, dlab_place place, dlab_item_end end)
{
    remove_items(s, time, place, (const int64_t[]){ INT64_MIN, INT64_MAX }, true, end);
}

void dlab_scene_stay(dlab_scene *s, int64_t from, int64_t until, dlab_place place, int64_t key,
                     const char *format, ...)
{
    va_list arguments;
    (void)dlab_scene_covers(s, until);
    if (is_over(s, from, place) || !has_owner(s, place)) return;
    count_item(s, place_key(s, place), from, 1);
    count_item(s, place_key(s, place), until, -1);
    if (from > s->end || until < s->begin) return;
    if (DLAB_CHECK(&s->err, from <= until)) return;
    va_start(arguments, format);
    const entry e = { .is = item_key(place_key(s, place), key),
                      .time = from,
                      .since = from,
                      .text = dlab_scene_text(s, format, arguments) };
    va_end(arguments);
    item_row(s, &e, until, DLAB_ITEM_LEFT);
}

void dlab_scene_end_place(dlab_scene *s, entry *place)
{
    const entry *rows = s->entries.rows;
    size_t resting = 0, k = 0, omitted = 0;
    for (const entry *e = &rows[place->next]; e != place; e = &rows[e->next]) resting += e->time < s->begin;
    for (const entry *e = &rows[place->next]; e != place; e = &rows[e->next]) {
        const bool rests = e->time < s->begin;
        if (rests && k >= RESTING_MAX && k + RESTING_MAX < resting) omitted++;
        else item_row(s, e, ENDLESS, DLAB_ITEM_LEFT);
        k += rests;
    }
    const double row[] = { actor_cell(place->is.owner), place->is.name, (double)omitted };
    if (omitted > 0) dlab_scene_row(s, TABLE_OMITTED, row);
}
