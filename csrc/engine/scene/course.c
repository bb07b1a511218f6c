/* The series of the charts over the whole run. See course.h. */
#include <string.h>

#include "engine/scene/internal.h"

enum { CURVES_MAX = 8, RATE_POINTS = 80 };

void dlab_scene_add_series(dlab_scene *s, const char *line, size_t length)
{
    const char *word[5] = { line };
    for (int k = 1; k < 5; k++) {
        word[k] = word[k - 1] + strcspn(word[k - 1], ":\n");
        if (DLAB_CHECK(&s->err, *word[k] == ':' && s->course.count < SERIES_MAX)) return;
        word[k]++;
    }
    series *added = &s->course.series[s->course.count++];
    added->line = dlab_scene_word(s, line, length);
    added->name = dlab_scene_word(s, word[4], length - (size_t)(word[4] - line));
    added->role = *word[3] == ':' ? NO_TEXT : dlab_scene_word(s, word[3], (size_t)(word[4] - word[3] - 1));
    added->merge = *word[2] == 'e' ? EACH : *word[2] == 's' ? SUM : word[2][1] == 'a' ? MAX : MIN;
    added->draw = *word[1];
    s->course.has_states |= added->draw == OF_STATE;
    added->warns = line[1] == 'w';
    s->course.end = DLAB_TIME_MAX - 1;
}

static bool is_level(const series *of) { return of->draw == OF_STATE || of->draw == OF_PLACE; }

static bool draws(const series *one, char of, uint32_t name)
{
    return one->name == name && (is_level(one) ? one->draw : 0) == of;
}

bool dlab_scene_is_charted(const dlab_scene *s, char of, uint32_t name)
{
    for (uint32_t k = 0; k < s->course.count; k++)
        if (draws(&s->course.series[k], of, name)) return true;
    return false;
}

static void join(bin *to, bin later)
{
    if (later.count == 0) return;
    *to = (bin){ to->count + later.count, to->sum + later.sum, later.last,
                 to->count > 0 ? fmax(to->most, later.most) : later.most };
}

/* The bin of a time. Bin k ends at k widths, so the first holds only the time 0. */
static bin *bin_at(track *t, double time)
{
    if (t->width == 0) t->width = 1e9 / (1 << 29);
    for (; time > (BINS - 1) * t->width; t->width *= 2)
        for (int k = 2; k < BINS; k++) {
            join(&t->bins[(k + 1) / 2], t->bins[k]);
            t->bins[k] = (bin){ 0 };
        }
    return &t->bins[(size_t)ceil(fmax(0, time) / t->width)];
}

void dlab_scene_observe(dlab_scene *s, char of, uint32_t name, uint32_t actor, int64_t time, double value)
{
    for (uint32_t k = 0; k < s->course.count && time <= s->course.end; k++) {
        const series *one = &s->course.series[k];
        if (!draws(one, of, name) || (one->warns && !s->chooses)) continue;
        const bool by_actor = is_level(one) || one->merge == EACH;
        const entry *e = by_actor ? dlab_scene_find(s, (entry_key){ .type = ACTOR, .owner = actor }) : NULL;
        if (by_actor && one->role != (e != NULL ? e->text : NO_TEXT)) continue;
        if (one->merge == EACH && e != NULL && e->value >= CURVES_MAX) continue;
        const uint32_t key[] = { k, by_actor ? actor : DLAB_NOBODY };
        track *t = dlab_scene_keyed(s, &s->course.tracks, key, sizeof key, sizeof *t);
        if (t == NULL) return;
        t->series = k;
        t->actor = key[1];
        if (one->warns) dlab_scene_climb(&t->peak, one, (double)time, value);
        join(bin_at(t, (double)time), (bin){ 1, value, value, value });
    }
}

void dlab_scene_add_past(dlab_scene *s, double time, uint16_t hash)
{
    if (time > (double)s->begin)
        join(bin_at(&s->course.past, time - (double)s->begin), (bin){ .count = 1, .sum = hash });
}

/* Each value is 65536 times the number of rows since the previous one, plus their checksum. */
static void write_past(dlab_scene *s)
{
    track *t = &s->course.past;
    const double length = fmin((double)s->end, (double)s->last) - (double)s->begin;
    (void)bin_at(t, length);
    for (int k = 1; k < BINS && k * t->width <= length; k++)
        dlab_scene_note(s, "@past", (double)s->begin + floor(k * t->width),
                        65536 * t->bins[k].count + (uint16_t)(uint64_t)t->bins[k].sum);
}

typedef struct curve {
    double values[BINS], highs[BINS], step;
    size_t count;
} curve;

/* Merge a track into a curve, which begins with no values. */
static void add_track(curve *c, const series *of, track *t, double end)
{
    const size_t last = (size_t)(bin_at(t, end) - t->bins);
    const size_t together = of->draw == AS_RATE || of->draw == AS_MEAN ? last / RATE_POINTS + 1 : 1;
    const bool is_new = c->count == 0;
    c->step = t->width * (double)together;
    c->count = 1 + (together > 1 ? (size_t)(end / c->step) : last); /* a rate needs a whole step */
    bin all = { .last = NAN };
    for (size_t k = 0, next = 0; k < c->count; k++) {
        bin b = { .last = NAN };
        while (next <= k * together && (k > 0 || together == 1)) join(&b, t->bins[next++]);
        join(&all, b);
        const double value = of->draw == OF_STATE                           ? all.last
                             : of->draw == OF_PLACE || of->draw == AS_TOTAL ? all.sum
                             : of->draw == AS_RATE                          ? b.sum / c->step * 1e9
                             : of->draw == AS_MEAN                          ? b.sum / b.count
                                                                            : b.last;
        double *to = &c->values[k];
        if (is_new || isnan(*to)) *to = value;
        else if (of->merge == MAX) *to = fmax(*to, value);
        else if (of->merge == MIN) *to = fmin(*to, value);
        else if (!isnan(value)) *to += value;
        c->highs[k] = b.count > 0 ? b.most : NAN;
    }
    if (together > 1) c->values[0] = c->values[1];
}

/* Of single observations, a bin gives its last and its highest. A level gives only its changes. */
static void write_curve(dlab_scene *s, const series *of, uint32_t actor, curve *c, double end)
{
    const bool is_single = of->draw == AS_DOTS || of->draw == AS_LINE;
    if (of->warns) dlab_scene_examine(s, of, c->values, c->count, c->step);
    for (size_t k = 0; k < c->count && !of->warns; k++) {
        const double value = c->values[k], time = floor(fmin((double)k * c->step, end));
        if (is_single && isnan(c->highs[k])) continue;
        if (is_level(of) && k > 0 && k + 1 < c->count && value == c->values[k - 1] &&
            value == c->values[k + 1])
            continue;
        double row[] = { time, actor_cell(actor), of->line, (float)c->highs[k] };
        if (is_single && c->highs[k] > value) dlab_scene_row(s, TABLE_COURSE, row);
        row[3] = value == floor(value) ? value : (float)value;
        dlab_scene_row(s, TABLE_COURSE, row);
    }
    c->count = 0;
}

void dlab_scene_end_course(dlab_scene *s)
{
    course *all = &s->course;
    const double end = fmin((double)s->last, (double)all->end);
    if (s->thinning.is_on) write_past(s);
    if (end <= 0 || (s->begin == 0 && s->end >= s->last)) return;
    dlab_scene_note(s, "@observed", end, 0);
    dlab_scene_end_spans(s);
    for (uint32_t k = 0; k < all->count; k++) {
        const series *of = &all->series[k];
        curve c = { .count = 0 };
        for (size_t i = 0; i < all->tracks.rows.count; i++) {
            track *t = DLAB_ROWS_OF(track, all->tracks.rows) + i;
            if (t->series != k) continue;
            (void)bin_at(t, (double)s->last); /* all get the same width */
            add_track(&c, of, t, end);
            if (of->merge == EACH) write_curve(s, of, t->actor, &c, end);
        }
        write_curve(s, of, DLAB_NOBODY, &c, end);
    }
}
