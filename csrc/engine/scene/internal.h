/* The state of a recording. What lasts is an entry of a hash index until it ends, and only then a row. So
 * rows never change, and the time before the window takes only the memory of what exists at once. */
#ifndef DISTLAB_SCENE_INTERNAL_H
#define DISTLAB_SCENE_INTERNAL_H
#include <stdarg.h>
#include <string.h>

#include "engine/base/texts.h"
#include "engine/containers/pool.h"
#include "engine/scene/course.h"
#include "engine/scene/hosting.h"

/* X(CODE, number of columns, description). A row is that many doubles, with times in ns until the end.
 *   actors: n counts within the role. states: `text` is -1 where the value is a number.
 *   items: `since` is when the key came into the place. cuts: the links that a fault disturbs.
 *   omitted: how many actors of a role, or items of a place, are left out.
 *   outcome: the parameters and columns of a component, whose run no caller sees.
 *   course: the series of the whole run under their lines of the request, notes whose names begin with an @,
 *     and the names of the states (0) and places (1) that are snapshots.
 * A row stands for `weight` rows, whose values add up to `sum`. In memory, a tag of thinning.c follows it. */
#define SCENE_TABLES(X)                                           \
    X(ACTORS, 4, "actors actor node n text*")                     \
    X(OMITTED, 3, "omitted owner name* count")                    \
    X(OUTCOME, 3, "outcome name* value text*")                    \
    X(FAULTS, 5, "faults time end node peer text*")               \
    X(COURSE, 4, "course time actor name* value")                 \
    X(CUTS, 5, "cuts time end from to text*")                     \
    X(LINKS, 4, "links time from to text*")                       \
    X(STATES, 5, "states time actor name* value text*")           \
    X(SAMPLES, 6, "samples time actor name* value sum weight")    \
    X(EVENTS, 5, "events time actor peer text* weight")           \
    X(MESSAGES, 7, "messages time end from to text* fate weight") \
    X(ITEMS, 9, "items time end since place* owner key text* fate weight")

enum {
#define X(code, columns, text) TABLE_##code,
    SCENE_TABLES(X)
#undef X
        TABLE_COUNT,
    TABLE_FIRST_TIMED = TABLE_FAULTS,
    TABLE_FIRST_COUNTED = TABLE_LINKS /* from here on, rows count against rows_max */
};

enum { TEXT_MAX = 256, OWN_FAULTS_MAX = 1000 };
#define NO_TEXT UINT32_MAX
#define MIDWAY 0.55 /* of its flight, where the player tells of a message */
#define ENDLESS INT64_MAX

typedef enum entry_type {
    FREE,
    ACTOR,
    ROLE,
    LINK,
    STATE,
    MESSAGE,
    PLACE,
    ITEM,
    FAULT,
    CUT,
    ALARM
} entry_type;

typedef struct entry_key {
    entry_type type;
    uint32_t name, owner; /* a text and an actor */
    int64_t key;
} entry_key;

typedef struct entry {
    entry_key is;
    int64_t time, since;
    double value;
    uint32_t text, from, to;
    uint32_t next, previous; /* a ring: a place and its items, or a fault and its cuts */
    bool marked;             /* item: put since the last pruning; state: has a row; message: has a row */
} entry;

/* Most calls name a few words and actors again and again, so these are cached. */
enum { RECENT = 251 };
typedef struct recent_word {
    uint32_t id, length;
    char text[24];
} recent_word;

struct dlab_scene {
    int64_t begin, end, last, asked_end;
    size_t rows_max, rows, batch; /* the limit is applied whenever `rows` new ones make a batch */
    size_t own_faults_left;       /* that may still be recorded */
    bool opened, filters, keeps_own_faults, chooses;
    uint32_t names; /* the texts below this number are the tables' descriptions and the names to keep */
    dlab_memory memory;
    dlab_error err;
    dlab_texts texts;
    dlab_buffer tables[TABLE_COUNT], bytes;
    DLAB_POOL(entry) entries;
    uint32_t *slots; /* the number of an entry plus one */
    size_t slot_count, used;
    recent_word recent_words[RECENT];
    uint32_t recent_actors[RECENT]; /* each plus one */
    thinning thinning;
    course course;
    uint32_t groups, first_gathered; /* see dlab_scene_gather; no groups: nobody is gathered */
    const uint8_t *machine_of;       /* see dlab_scene_place; NULL: servers keep their numbers */
    span better;                     /* a window to record instead; zeros if there is none */
};

static inline double *row_of(const dlab_scene *s, int table, size_t k)
{
    return DLAB_ROWS_OF(double, s->tables[table]) + k * (s->tables[table].row_size / sizeof(double));
}

static inline double actor_cell(uint32_t actor) { return actor == DLAB_NOBODY ? -1 : (double)actor; }
static inline double time_cell(int64_t time) { return time == ENDLESS ? INFINITY : (double)time; }

static inline bool is_gathered(const dlab_scene *s, uint32_t actor)
{
    return s->groups > 0 && actor >= s->first_gathered && actor < DLAB_FIRST_GROUP_ACTOR;
}

/* The actor that gets the states and places of this one: its machine if servers are placed, or else itself.
 * A gathered actor could have the number of a machine, so it becomes one that nobody declares. */
static inline uint32_t placed_actor(const dlab_scene *s, uint32_t actor)
{
    if (s->machine_of == NULL || actor == DLAB_NOBODY) return actor;
    if (is_gathered(s, actor)) return DLAB_FIRST_GROUP_ACTOR - 1;
    if (actor < s->first_gathered) return s->machine_of[actor];
    return actor >= DLAB_FIRST_MACHINE_ACTOR ? actor - DLAB_FIRST_MACHINE_ACTOR : actor;
}

/* The actor that gets the messages, events and cuts of this one: its group if it is gathered. */
static inline uint32_t drawn_actor(const dlab_scene *s, uint32_t actor)
{
    if (!is_gathered(s, actor)) return placed_actor(s, actor);
    return DLAB_FIRST_GROUP_ACTOR + (actor - s->first_gathered) % s->groups;
}

static inline bool begins_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

/* entries.c. Pointers to entries are valid until the next one is added. */
entry *dlab_scene_find(dlab_scene *s, entry_key key);
entry *dlab_scene_add(dlab_scene *s, entry_key key); /* the key must be new; NULL after an error */
void dlab_scene_drop(dlab_scene *s, entry *e);       /* also from its ring */
void dlab_scene_join(dlab_scene *s, entry_key head, entry *e);
uint32_t dlab_scene_word(dlab_scene *s, const char *text, size_t length);
__attribute__((format(printf, 2, 0))) const char *dlab_scene_format(char *buffer, const char *format,
                                                                    va_list arguments);
__attribute__((format(printf, 2, 0))) uint32_t dlab_scene_text(dlab_scene *s, const char *format,
                                                               va_list arguments);

/* Is the actor recorded? DLAB_NOBODY is. */
bool dlab_scene_has(dlab_scene *s, uint32_t actor);

/* Fail unless an entry's last change was at this time or before. */
bool dlab_scene_in_order(dlab_scene *s, const entry *e, int64_t time);

/* window.c. The greatest of 1, 2, 5, 10, 20, ... that is not above a value, or 1. */
double dlab_scene_round_below(double value);

/* recording.c. Does the request have the line "@WHAT:NAME"? */
bool dlab_scene_asks(dlab_scene *s, const char *what, uint32_t name);
void dlab_scene_note(dlab_scene *s, const char *name, double time, double value);
void dlab_scene_row(dlab_scene *s, int table, const double *cells);

/* The rows of entries that end, or that are left when the run ends. */
void dlab_scene_state_row(dlab_scene *s, entry *e);
void dlab_scene_link_row(dlab_scene *s, entry *e);
void dlab_scene_end_fault(dlab_scene *s, entry *e, int64_t time);
void dlab_scene_end_place(dlab_scene *s, entry *place);

#endif
