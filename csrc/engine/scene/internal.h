/* The state of a recording. What lasts is an entry of a hash index until it ends, and only then a row. So
 * rows never change, and the time before the window takes only the memory of what exists at once. */
#ifndef DISTLAB_SCENE_INTERNAL_H
#define DISTLAB_SCENE_INTERNAL_H
#include <stdarg.h>

#include "engine/base/texts.h"
#include "engine/containers/pool.h"
#include "engine/scene/recording.h"

/* X(CODE, number of columns, description). A row is that many doubles, with times in ns until the end.
 *   actors: n counts within the role. states: `text` is -1 where the value is a number.
 *   items: `since` is when the key came into the place. cuts: the links that a fault disturbs.
 *   omitted: how many actors of a role, or items of a place, are left out.
 *   outcome: the parameters and columns of a component, whose run no caller sees. */
#define SCENE_TABLES(X)                                    \
    X(ACTORS, 4, "actors actor node n text*")              \
    X(OMITTED, 3, "omitted owner name* count")             \
    X(OUTCOME, 3, "outcome name* value text*")             \
    X(FAULTS, 5, "faults time end node peer text*")        \
    X(CUTS, 5, "cuts time end from to text*")              \
    X(LINKS, 4, "links time from to text*")                \
    X(STATES, 5, "states time actor name* value text*")    \
    X(SAMPLES, 4, "samples time actor name* value")        \
    X(EVENTS, 4, "events time actor peer text*")           \
    X(MESSAGES, 6, "messages time end from to text* fate") \
    X(ITEMS, 8, "items time end since place* owner key text* fate")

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
#define ENDLESS INT64_MAX

typedef enum entry_type { FREE, ACTOR, ROLE, LINK, STATE, MESSAGE, PLACE, ITEM, FAULT, CUT } entry_type;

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

struct dlab_scene {
    int64_t begin, end, last;
    size_t rows_max, rows;
    size_t own_faults_left; /* that may still be recorded */
    bool opened, filters, keeps_own_faults;
    uint32_t names; /* the texts below this number are the tables' descriptions and the names to keep */
    dlab_memory memory;
    dlab_error err;
    dlab_texts texts;
    dlab_buffer tables[TABLE_COUNT], bytes;
    DLAB_POOL(entry) entries;
    uint32_t *slots; /* the number of an entry plus one */
    size_t slot_count, used;
};

static inline double actor_cell(uint32_t actor) { return actor == DLAB_NOBODY ? -1 : (double)actor; }
static inline double time_cell(int64_t time) { return time == ENDLESS ? INFINITY : (double)time; }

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

/* recording.c */
void dlab_scene_row(dlab_scene *s, int table, const double *cells);

/* The rows of entries that end, or that are left when the run ends. */
void dlab_scene_state_row(dlab_scene *s, entry *e);
void dlab_scene_link_row(dlab_scene *s, entry *e);
void dlab_scene_end_fault(dlab_scene *s, entry *e, int64_t time);
void dlab_scene_end_place(dlab_scene *s, entry *place);

#endif
