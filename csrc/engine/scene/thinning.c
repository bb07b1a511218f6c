/* See thinning.h. */
#include <string.h>

#include "engine/containers/index.h"
#include "engine/containers/sort.h"
#include "engine/scene/internal.h"

enum {
    LEVEL_MAX = 8,
    STREAMS_MAX = 200, /* further streams tell only kinds apart */
    LIST_LEVEL = 6,    /* from here on, a list keeps only its ends */
    LIST_END = 24,
    FIRST_FEW = 3,
    FIRSTS_MAX = 1200, /* rows that stay as the first of their actor; each episode gets a part */
    INTERVALS_MANY = 48
};
enum { ITEM_END = 1, ITEM_SINCE, ITEM_PLACE, ITEM_OWNER, ITEM_KEY, ITEM_TEXT, ITEM_FATE };

typedef struct stream {
    double seen;
    uint32_t name; /* of a state or a place; otherwise 0 */
    bool is_place, is_pack, is_log, is_list;
} stream;

/* The columns of a table; 0 where it has none. */
static const struct {
    uint8_t actor, peer, name, text, fate, weight, tag;
} columns[TABLE_COUNT] = {
    [TABLE_STATES] = { .actor = 1, .name = 2, .text = 4, .tag = 5 },
    [TABLE_SAMPLES] = { .actor = 1, .name = 2, .weight = 5, .tag = 6 },
    [TABLE_EVENTS] = { .actor = 1, .peer = 2, .text = 3, .weight = 4, .tag = 5 },
    [TABLE_MESSAGES] = { .actor = 2, .peer = 3, .text = 4, .fate = 5, .weight = 6, .tag = 7 },
    [TABLE_ITEMS] = { .actor = 4, .name = 3, .text = 6, .fate = 7, .weight = 8, .tag = 9 },
};

static double cell_at(const double *row, int column) { return column > 0 ? row[column] : -1; }
static bool has_snapshots(int table) { return table == TABLE_STATES || table == TABLE_ITEMS; }
static uint64_t mixed(uint64_t hash, double cell) { return dlab_hash_mix(hash + (uint64_t)(cell + 2)); }

void *dlab_scene_keyed(dlab_scene *s, keyed_rows *from, const void *key, size_t key_size, size_t row_size)
{
    uint32_t id = 0;
    if (from->rows.row_size == 0) *from = (keyed_rows){ dlab_texts_empty(), { .row_size = row_size } };
    if (s->err.code != DLAB_OK || dlab_texts_intern(&from->keys, key, key_size, &id, &s->memory, &s->err))
        return NULL;
    if (id == from->rows.count && dlab_buffer_push(&from->rows, &s->memory, NULL, 1, &s->err)) return NULL;
    return DLAB_ROWS_OF(char, from->rows) + id * row_size;
}

void dlab_scene_free_keyed(dlab_scene *s, keyed_rows *rows)
{
    dlab_texts_free(&rows->keys, &s->memory);
    dlab_buffer_free(&rows->rows, &s->memory);
}

double dlab_scene_size(const dlab_scene *s, int table, const double *row, seen_texts *seen)
{
    const double text = cell_at(row, columns[table].text);
    if (text < 0) return row[3] == floor(row[3]) ? 0.8 : table == TABLE_STATES ? 2 : 3;
    uint8_t *byte = &seen->bits[(uint32_t)text / 8 % sizeof seen->bits];
    const uint8_t bit = (uint8_t)(1 << (uint32_t)text % 8);
    size_t length = 0;
    if (!(*byte & bit)) (void)dlab_texts_at(&s->texts, (uint32_t)text, &length);
    *byte |= bit;
    return 1 + (double)length / 32;
}

/* Hashes of a text: all of it; with no numbers but 0 to 9; with none but 0 and 1; up to its first value. */
typedef struct likeness {
    uint32_t whole, look, sort, kind;
} likeness;

static bool is_numeric(char c) { return (c >= '0' && c <= '9') || c == '.'; }

static likeness likeness_of(const dlab_scene *s, double text)
{
    likeness h = { 0 };
    bool in_number = false, in_fields = false;
    for (const char *c = text < 0 ? "" : dlab_texts_at(&s->texts, (uint32_t)text, NULL); *c != '\0'; c++) {
        const bool is_alone = !in_number && !is_numeric(c[1]);
        in_number = is_numeric(*c);
        in_fields |= *c == '=';
        h.whole = 31 * h.whole + (uint8_t)*c;
        if (!in_number || is_alone) h.look = 31 * h.look + (uint8_t)*c;
        if (!in_number || (is_alone && *c <= '1')) h.sort = 31 * h.sort + (uint8_t)*c;
        if (!in_fields) h.kind = h.sort;
    }
    return h;
}

static void add_instant(dlab_scene *s, double time, uint32_t rank)
{
    thinning *t = &s->thinning;
    if (time <= t->settled || time > (double)s->end || t->instant_count == INSTANTS_MAX) return;
    const instant added = { time, rank };
    DLAB_INSERT_SORTED(t->instants, t->instant_count++, added, other, other.time > time);
}

static void add_edges(dlab_scene *s, double time)
{
    thinning *t = &s->thinning;
    const int64_t least = (int64_t)fmax(1e9, t->interval / 100), interval = (int64_t)t->interval;
    if (!t->is_map || interval <= least) return;
    for (int64_t after = 0; after < interval && t->edge_count < EDGES_MAX; after += after ? after : least) {
        const double edge = time + (double)after;
        DLAB_INSERT_SORTED(t->edges, t->edge_count++, edge, other, other > edge);
        if (after > 0) add_instant(s, edge, 1);
    }
}

static size_t edges_before(const thinning *t, double time)
{
    size_t count = 0;
    while (count < t->edge_count && t->edges[count] < time) count++;
    return count;
}

void dlab_scene_episode(dlab_scene *s, int64_t time)
{
    thinning *t = &s->thinning;
    if (time <= s->begin || time > s->end) return;
    for (size_t k = 0; k < t->instant_count; k++)
        if (t->instants[k].time == (double)time && t->instants[k].rank == 0) return;
    t->episode++;
    t->rank = t->firsts = 0;
    add_instant(s, (double)time, t->episode / 32);
    add_edges(s, (double)time);
}

/* How often a key has been counted before. */
static uint32_t counted(dlab_scene *s, uint64_t key)
{
    uint32_t *count = dlab_scene_keyed(s, &s->thinning.counters, &key, sizeof key, sizeof *count);
    return count != NULL ? (*count)++ : UINT32_MAX;
}

/* Is the row among the first of its sort in this episode? Then a caption may need the state at its times. */
static bool is_first(dlab_scene *s, int table, const double *row, uint64_t sort)
{
    thinning *t = &s->thinning;
    if (table == TABLE_SAMPLES || row[0] <= (double)s->begin) return false;
    sort = mixed(sort, t->episode);
    const uint32_t before = counted(s, sort), share = 2 + t->episode;
    if (before < (table == TABLE_EVENTS ? FIRST_FEW : 1) && t->rank * share < INSTANTS_MAX / 4) {
        const uint32_t rank = (1 + before) * (share + t->rank++) * (table == TABLE_EVENTS ? 1 : 2);
        add_instant(s, row[0], rank);
        if (table == TABLE_STATES) add_instant(s, row[0] - 1, rank);
        if (table >= TABLE_MESSAGES) add_instant(s, row[1], rank);
        if (table == TABLE_MESSAGES) add_instant(s, floor(row[0] + MIDWAY * (row[1] - row[0])), rank);
        return true;
    }
    if (has_snapshots(table) || t->firsts * share >= FIRSTS_MAX) return false;
    if (counted(s, mixed(sort, row[columns[table].actor])) >= FIRST_FEW) return false;
    t->firsts++;
    return true;
}

/* The tag of a row is the number of its stream plus a random fraction. Low fractions stay longest. */
void dlab_scene_classify(dlab_scene *s, int table, double *row)
{
    thinning *t = &s->thinning;
    const likeness text = likeness_of(s, cell_at(row, columns[table].text));
    const double name = cell_at(row, columns[table].name), fate = cell_at(row, columns[table].fate);
    const uint64_t hash = mixed(mixed(text.whole, row[0]), row[columns[table].actor]);
    if (table != TABLE_SAMPLES && (table != TABLE_ITEMS || row[ITEM_END] > row[0]))
        dlab_scene_add_past(s, row[0], (uint16_t)hash);
    if (t->interval == 0) return;

    const uint64_t named = mixed((uint64_t)table << 32, name);
    uint64_t sort = mixed(named + (t->streams.rows.count < STREAMS_MAX ? text.sort : text.kind), fate);
    stream *own = dlab_scene_keyed(s, &t->streams, name < 0 ? &sort : &named, sizeof sort, sizeof *own);
    if (own == NULL) return;
    if (own->seen == 0 && has_snapshots(table)) {
        own->name = (uint32_t)name;
        own->is_place = table == TABLE_ITEMS;
        own->is_pack = own->is_place && dlab_scene_asks(s, "pack", own->name);
        own->is_list = own->is_place && dlab_scene_asks(s, "list", own->name);
        own->is_log = own->is_place && dlab_scene_asks(s, "log", own->name);
    }
    own->seen++;
    if (table == TABLE_STATES) sort = mixed(sort, fmax(-1, fmin(row[3], 2)));
    row[columns[table].tag] = (double)(own - DLAB_ROWS_OF(stream, t->streams.rows)) +
                              (is_first(s, table, row, sort) ? 0 : (double)(hash >> 34) / (1 << 30));
}

/* The share of a stream that stays; 1 or more if it is not thinned. */
static double share_of(const dlab_scene *s, const stream *own)
{
    return s->thinning.level == 0 ? 1 : (double)(s->rows_max >> s->thinning.level) / own->seen * 1.5;
}

static double grid_step(const thinning *t) { return t->interval / (8 >> (t->level < 7 ? t->level / 3 : 3)); }

/* The first instant at or after a time, or the time itself if that instant is not settled yet. */
static double snapped(const dlab_scene *s, double time)
{
    const thinning *t = &s->thinning;
    const double begin = (double)s->begin, step = grid_step(t);
    if (time > (double)s->end) return INFINITY;
    if (time <= begin) return time;
    size_t low = 0;
    for (size_t stride = INSTANTS_MAX; stride > 0; stride /= 2)
        if (low + stride <= t->instant_count && t->instants[low + stride - 1].time < time) low += stride;
    double next = fmin(begin + ceil((time - begin) / step) * step, (double)s->end);
    if (low < t->instant_count) next = fmin(next, t->instants[low].time);
    return next <= t->settled ? next : time;
}

/* Move a row to its instants, and return the key of the rows that it can stand for; 0 if there are none. */
static uint64_t group_of(const dlab_scene *s, int table, double *row, const stream *own)
{
    const thinning *t = &s->thinning;
    const double begin = (double)s->begin;
    uint64_t key = mixed(0, row[columns[table].tag]);
    if (t->by_link || columns[table].peer == 0)
        key = mixed(mixed(key, row[columns[table].actor]), cell_at(row, columns[table].peer));
    if (!has_snapshots(table))
        return mixed(key, fmax(0, ceil((row[0] - begin) / t->interval)) + (double)edges_before(t, row[0]));
    row[0] = snapped(s, row[0]);
    if (table == TABLE_STATES) return mixed(key, row[0]);
    row[ITEM_END] = snapped(s, row[ITEM_END]);
    if (own->is_pack || own->is_log) row[ITEM_SINCE] = snapped(s, row[ITEM_SINCE]);
    const bool merges = own->is_pack || (own->is_list && t->level >= LIST_LEVEL);
    if (!merges || row[ITEM_END] == row[0]) return 0;
    if (own->is_pack) key += likeness_of(s, row[ITEM_TEXT]).look;
    key = mixed(key, row[ITEM_FATE] == DLAB_ITEM_LOST);
    return mixed(mixed(key, fmax(row[0], begin)), fmin(row[ITEM_END], 2 * (double)s->end));
}

/* Of two rows of a group, one leads it from now on. The other gets the tag -1, unless it is in the sample. */
static void merge(int table, double **leader, double *row, double share)
{
    const int tag = columns[table].tag, weight = columns[table].weight;
    double *other = row;
    if (*leader == NULL || table == TABLE_STATES || row[tag] < (*leader)[tag]) {
        other = *leader;
        *leader = row;
    }
    if (other == NULL || (!has_snapshots(table) && other[tag] - floor(other[tag]) < share)) return;
    if (weight > 0) (*leader)[weight] += other[weight];
    if (table == TABLE_SAMPLES) (*leader)[weight - 1] += other[weight - 1];
    other[tag] = -1;
}

typedef struct group {
    double *leader;
    size_t count, passed;
} group;

/* The first sweep counts the rows of each group of a list, and the second merges. */
static void sweep(dlab_scene *s, int table, keyed_rows *groups, bool counts)
{
    const int tag = columns[table].tag;
    for (size_t k = 0; k < s->tables[table].count; k++) {
        double *row = row_of(s, table, k);
        const stream *own = DLAB_ROWS_OF(const stream, s->thinning.streams.rows) + (size_t)row[tag];
        const double share = share_of(s, own);
        if (share >= 1 || row[0] > (double)s->end || (counts && !own->is_list)) continue;
        const uint64_t key = group_of(s, table, row, own);
        group *g = key != 0 ? dlab_scene_keyed(s, groups, &key, sizeof key, sizeof *g) : NULL;
        if (g == NULL) {
            if (!counts && row[ITEM_END] == row[0] && row[tag] > floor(row[tag])) row[tag] = -1;
        } else if (counts) {
            g->count++;
        } else if (!own->is_list || (++g->passed > LIST_END && g->passed + LIST_END <= g->count)) {
            merge(table, &g->leader, row, share);
        }
    }
}

/* Returns the size of the settled rows, in rows with exact times. Those of snapshots compress better. */
static double thin_table(dlab_scene *s, int table)
{
    const thinning *t = &s->thinning;
    const stream *streams = DLAB_ROWS_OF(const stream, t->streams.rows);
    const int tag = columns[table].tag;
    dlab_buffer *rows = &s->tables[table];
    keyed_rows groups = { 0 };
    if (table == TABLE_ITEMS) sweep(s, table, &groups, true);
    sweep(s, table, &groups, false);
    dlab_scene_free_keyed(s, &groups);
    seen_texts seen = { { 0 } };
    size_t kept = 0;
    double size = 0;
    for (size_t k = 0; k < rows->count; k++) {
        const double *row = row_of(s, table, k);
        if (row[tag] < 0) continue;
        const stream *own = &streams[(size_t)row[tag]];
        const bool is_moved = own->name != 0 && share_of(s, own) < 1;
        if (!is_moved) size += row[0] > (double)s->begin ? dlab_scene_size(s, table, row, &seen) : 0;
        else if (row[0] <= t->settled - grid_step(t))
            size +=
                dlab_scene_size(s, table, row, &seen) - (table == TABLE_STATES || own->is_log ? 0.6 : 0.2);
        memmove(row_of(s, table, kept++), row, rows->row_size);
    }
    rows->count = kept;
    return size;
}

static void next_level(dlab_scene *s)
{
    thinning *t = &s->thinning;
    if (++t->level == LEVEL_MAX && (double)(s->end - s->begin) > INTERVALS_MANY * t->interval)
        t->interval *= 2;
    size_t kept = 0;
    for (size_t k = 0; k < t->instant_count; k++)
        if (t->instants[k].rank < 4096u >> t->level) t->instants[kept++] = t->instants[k];
    t->instant_count = kept;
}

size_t dlab_scene_thin(dlab_scene *s, double now)
{
    thinning *t = &s->thinning;
    t->settled = fmax(t->settled, now);
    for (; s->err.code == DLAB_OK; next_level(s)) {
        double size = 0;
        size_t rows = 0;
        for (int table = TABLE_STATES; table < TABLE_COUNT; table++) {
            size += thin_table(s, table);
            rows += s->tables[table].count;
        }
        if (size <= (double)s->rows_max || t->level == LEVEL_MAX) return rows;
    }
    return 0;
}

void dlab_scene_end_thinning(dlab_scene *s)
{
    const thinning *t = &s->thinning;
    if (t->level == 0) return;
    dlab_scene_note(s, "@interval", 0, t->interval / 1e9);
    dlab_scene_note(s, "@grid", 0, grid_step(t) / 1e9);
    for (size_t k = 0; k < t->instant_count; k++) dlab_scene_note(s, "@instant", t->instants[k].time, 0);
    for (size_t k = 0; k < t->edge_count; k++) dlab_scene_note(s, "@edge", t->edges[k], 0);
    for (size_t k = 0; k < t->streams.rows.count; k++) {
        const stream *own = DLAB_ROWS_OF(const stream, t->streams.rows) + k;
        if (own->name != 0 && share_of(s, own) < 1)
            dlab_scene_row(s, TABLE_COURSE, (const double[]){ 0, -1, own->name, own->is_place });
    }
}
