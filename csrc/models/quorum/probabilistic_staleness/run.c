/* The simulation of partial quorums, see probabilistic_staleness.h. Trials are worked on in blocks: an array
 * holds one delay of one replica for all trials of the block, and the steps of a sorting network are loops
 * without branches. */
#include "models/quorum/probabilistic_staleness/probabilistic_staleness.h"

#include <math.h>

enum { BLOCK = 128 };
static const int64_t longest = DLAB_TIME_MAX / 8; /* sums of some delays stay below DLAB_TIME_MAX */

typedef int64_t block[BLOCK];

/* The samplers of the delays to each replica and back. */
typedef struct trip_sampler {
    dlab_sampler there, back;
    dlab_rng *there_rng, *back_rng; /* of each replica */
    bool whole;                     /* `there` draws the round trip */
    double share;
} trip_sampler;

/* The measurements for one pair of r and w. */
typedef struct tally {
    size_t r, w; /* from 0 */
    dlab_histogram *visible_after;
    int64_t consistent;
} tally;

typedef struct simulation {
    const dlab_probabilistic_staleness_params *p;
    dlab_ctx *ctx;
    size_t n;
    int64_t t, region_delay;
    trip_sampler write, read;
    block *stored, *seen, *latest; /* by replica: write round trip W + A; read round trip R + S; W - R */
    block scratch, home;
    dlab_histogram **write_latency, **read_latency; /* by w and by r; NULL: not requested */
    tally *tallies;
    /* Asked: index of the metrics' tally; listed: largest r and w in the table. */
    size_t tally_count, asked, listed;
    dlab_rng homes, picks;
    bool with_replacement;
    /* By row of the series: the trials that are consistent from that row on. NULL: nobody keeps it. */
    int64_t *become_visible;
    dlab_probabilistic_staleness_shown *shown; /* the first trials, until a scene has recorded them */
    size_t shown_count;
} simulation;

static int64_t least(int64_t a, int64_t b) { return a < b ? a : b; }
static int64_t most(int64_t a, int64_t b) { return a > b ? a : b; }
static int64_t limited(int64_t delay) { return least(most(delay, 0), longest); }

/* --- Delays ------------------------------------------------------------------------------------ */

/* Draw the outbound delay to replica i and the whole round trip, for `count` trials. */
static void draw(trip_sampler *v, size_t i, int64_t *restrict there, int64_t *restrict whole, size_t count)
{
    dlab_sample_fill_ns(&v->there, &v->there_rng[i], there, count);
    if (v->whole) {
        for (size_t b = 0; b < count; b++) {
            whole[b] = limited(there[b]);
            there[b] = (int64_t)(v->share * (double)whole[b]);
        }
        return;
    }
    dlab_sample_fill_ns(&v->back, &v->back_rng[i], whole, count);
    for (size_t b = 0; b < count; b++) {
        there[b] = limited(there[b]);
        whole[b] = there[b] + limited(whole[b]);
    }
}

/* Messages between regions take longer. Replica i is in region i; reads come from region 0, and writes from a
 * random one, which is the same as if both were random. */
static void cross_regions(const simulation *s, size_t i, int64_t *written, int64_t *read, size_t count)
{
    const int64_t delay = s->region_delay;
    for (size_t b = 0; b < count; b++) {
        const int64_t far = s->home[b] == (int64_t)i ? 0 : delay;
        written[b] += far;
        s->stored[i][b] += 2 * far;
        if (i == 0) continue;
        read[b] += delay;
        s->seen[i][b] += 2 * delay;
    }
}

static void draw_all(simulation *s, size_t count)
{
    block written;
    for (size_t b = 0; b < count && s->region_delay > 0; b++)
        s->home[b] = (int64_t)dlab_rng_below(&s->homes, s->n);
    for (size_t i = 0; i < s->n; i++) {
        draw(&s->write, i, written, s->stored[i], count);
        draw(&s->read, i, s->scratch, s->seen[i], count);
        if (s->region_delay > 0) cross_regions(s, i, written, s->scratch, count);
        for (size_t b = 0; b < count; b++) s->latest[i][b] = written[b] - s->scratch[b];
        for (size_t b = 0; b < s->shown_count; b++)
            s->shown[b].replicas[i] = (dlab_probabilistic_staleness_delays){ written[b], s->stored[i][b],
                                                                             s->scratch[b], s->seen[i][b] };
    }
}

/* The planted bug: each of the replies comes from any replica, perhaps from one that has replied already. */
static void draw_again(simulation *s, size_t count)
{
    int64_t seen[DLAB_PROBABILISTIC_STALENESS_REPLICAS_MAX],
        latest[DLAB_PROBABILISTIC_STALENESS_REPLICAS_MAX];
    for (size_t b = 0; b < count; b++) {
        for (size_t i = 0; i < s->n; i++) {
            const uint64_t any = dlab_rng_below(&s->picks, s->n);
            seen[i] = s->seen[any][b];
            latest[i] = s->latest[any][b];
        }
        for (size_t i = 0; i < s->n; i++) {
            s->seen[i][b] = seen[i];
            s->latest[i][b] = latest[i];
        }
    }
}

/* --- Order ------------------------------------------------------------------------------------- */

/* In each trial, put the smaller key into a and the larger into b. The values in x and y move with them. */
static void exchange(int64_t *restrict a, int64_t *restrict b, int64_t *restrict x, int64_t *restrict y)
{
    for (size_t i = 0; i < BLOCK; i++) {
        const int64_t swap = -(int64_t)(b[i] < a[i]); /* all bits, or none */
        const int64_t keys = (a[i] ^ b[i]) & swap, values = (x[i] ^ y[i]) & swap;
        a[i] ^= keys;
        b[i] ^= keys;
        x[i] ^= values;
        y[i] ^= values;
    }
}

static void exchange_keys(int64_t *restrict a, int64_t *restrict b)
{
    for (size_t i = 0; i < BLOCK; i++) {
        const int64_t low = least(a[i], b[i]);
        b[i] = most(a[i], b[i]);
        a[i] = low;
    }
}

/* Sort the replicas of each trial by key; values, if any, move with their keys. This is a sorting network
 * instead of containers/sort.h, so that it sorts a whole block of trials with vector instructions: Batcher's
 * merge exchange (Knuth, The Art of Computer Programming 3, section 5.2.2, algorithm M). */
static void sort(block *keys, block *values, size_t n)
{
    size_t top = 1;
    while (2 * top < n) top *= 2;
    for (size_t p = top; p > 0; p /= 2) {
        size_t q = top, offset = 0, distance = p;
        for (;;) {
            for (size_t i = 0; i + distance < n; i++) {
                if ((i & p) != offset) continue;
                if (values != NULL) exchange(keys[i], keys[i + distance], values[i], values[i + distance]);
                else exchange_keys(keys[i], keys[i + distance]);
            }
            if (q == p) break;
            distance = q - p;
            q /= 2;
            offset = p;
        }
    }
}

/* Turn the values of single replies into those of a read that uses the first i + 1: the largest reply time
 * and the smallest W - R. */
static void accumulate(simulation *s, size_t count)
{
    for (size_t i = 1; i < s->n; i++) {
        for (size_t b = 0; b < count; b++) {
            s->seen[i][b] = most(s->seen[i][b], s->seen[i - 1][b]);
            s->latest[i][b] = least(s->latest[i][b], s->latest[i - 1][b]);
        }
    }
}

/* Record the first trials, once their replies are in the order in which a read uses them. */
static void show_trials(simulation *s)
{
    for (size_t b = 0; b < s->shown_count; b++) {
        s->shown[b].acknowledged = s->stored[s->p->w - 1][b];
        for (size_t k = 0; k < (size_t)s->p->r; k++)
            dlab_probabilistic_staleness_use(&s->shown[b], s->n, k, s->seen[k][b], s->latest[k][b]);
    }
    dlab_probabilistic_staleness_show(s->ctx->scene, s->p, s->shown, s->shown_count);
    s->shown_count = 0;
}

/* --- Counting ---------------------------------------------------------------------------------- */

static void count_block(simulation *s, size_t count)
{
    for (size_t i = 0; i < s->n; i++) {
        if (s->write_latency[i] != NULL) dlab_histogram_record_all(s->write_latency[i], s->stored[i], count);
        if (s->read_latency[i] != NULL) dlab_histogram_record_all(s->read_latency[i], s->seen[i], count);
    }
    for (size_t k = 0; k < s->tally_count; k++) {
        tally *const y = &s->tallies[k];
        const int64_t *const latest = s->latest[y->r], *const acknowledged = s->stored[y->w];
        int64_t consistent = 0;
        for (size_t b = 0; b < count; b++) {
            s->scratch[b] = most(latest[b] - acknowledged[b], 0);
            consistent += s->scratch[b] <= s->t;
        }
        y->consistent += consistent;
        dlab_histogram_record_all(y->visible_after, s->scratch, count);
    }
}

/* Count the trials of a block for the series, and emit them as events. `first` is the number of the first. */
static int record_trials(simulation *s, int64_t first, size_t count)
{
    const size_t r = (size_t)s->p->r - 1, w = (size_t)s->p->w - 1;
    const int64_t interval = dlab_ns(s->p->interval);
    if (s->become_visible == NULL && !dlab_wants(s->ctx, DLAB_PROBABILISTIC_STALENESS_EVENTS)) return DLAB_OK;
    for (size_t b = 0; b < count; b++) {
        const int64_t after = most(s->latest[r][b] - s->stored[w][b], 0),
                      moment = (after + interval - 1) / interval;
        const dlab_probabilistic_staleness_trial row = { .trial = first + (int64_t)b,
                                                         .write_latency = dlab_seconds(s->stored[w][b]),
                                                         .read_latency = dlab_seconds(s->seen[r][b]),
                                                         .visible_after = dlab_seconds(after),
                                                         .consistent = after <= s->t };
        if (s->become_visible != NULL && moment < DLAB_PROBABILISTIC_STALENESS_MOMENTS_MAX)
            s->become_visible[moment]++;
        if (dlab_emit(s->ctx, DLAB_PROBABILISTIC_STALENESS_EVENTS, &row)) return s->ctx->err.code;
    }
    return DLAB_OK;
}

/* Draw w replicas without replacement for a write. Does it miss all r replicas that are read? */
static bool misses(simulation *s)
{
    for (int64_t drawn = 0; drawn < s->p->w; drawn++) {
        const int64_t left = s->p->n - (s->with_replacement ? 0 : drawn);
        if ((int64_t)dlab_rng_below(&s->picks, (uint64_t)left) < s->p->r) return false;
    }
    return true;
}

static void count_versions(simulation *s, size_t count, dlab_ratio *within_k)
{
    for (size_t b = 0; b < count; b++) {
        int64_t version = 0;
        while (version < s->p->k && misses(s)) version++;
        within_k->num += version < s->p->k;
    }
    within_k->den += (double)count;
}

/* --- A run ------------------------------------------------------------------------------------- */

static int open_trip(simulation *s, trip_sampler *v, const dlab_probabilistic_staleness_trip *is,
                     const dlab_pool *pool, dlab_purpose there, dlab_purpose back)
{
    dlab_ctx *const ctx = s->ctx;
    *v = (trip_sampler){ .whole = is->back == NULL, .share = is->share };
    v->there_rng = dlab_alloc(ctx, s->n, sizeof *v->there_rng);
    v->back_rng = dlab_alloc(ctx, s->n, sizeof *v->back_rng);
    if (ctx->err.code) return ctx->err.code;
    for (size_t i = 0; i < s->n; i++) {
        dlab_stream(ctx, &v->there_rng[i], there, i);
        dlab_stream(ctx, &v->back_rng[i], back, i);
    }
    if (dlab_sampler_init(&v->there, is->there, pool, 0, &ctx->arena, &ctx->err)) return ctx->err.code;
    return v->whole ? DLAB_OK : dlab_sampler_init(&v->back, is->back, pool, 0, &ctx->arena, &ctx->err);
}

static dlab_histogram *new_histogram(dlab_ctx *ctx)
{
    dlab_histogram *const h = dlab_alloc(ctx, 1, sizeof *h);
    return h != NULL && dlab_histogram_open(h, &ctx->arena, &ctx->err) == DLAB_OK ? h : NULL;
}

/* Open a tally for the pair of r and w that the metrics report, and for all pairs if their table is
 * requested. */
static int open_tallies(simulation *s, dlab_probabilistic_staleness_metrics *m)
{
    dlab_ctx *const ctx = s->ctx;
    const size_t r = (size_t)s->p->r - 1, w = (size_t)s->p->w - 1;
    const size_t most_listed =
        s->n < DLAB_PROBABILISTIC_STALENESS_LISTED ? s->n : DLAB_PROBABILISTIC_STALENESS_LISTED;
    s->listed = dlab_wants(ctx, DLAB_PROBABILISTIC_STALENESS_SETTINGS) ? most_listed : 0;
    s->tallies = dlab_alloc(ctx, s->listed * s->listed + 1, sizeof *s->tallies);
    s->write_latency = dlab_alloc(ctx, s->n, sizeof *s->write_latency);
    s->read_latency = dlab_alloc(ctx, s->n, sizeof *s->read_latency);
    if (ctx->err.code) return ctx->err.code;
    s->write_latency[w] = &m->write_latency;
    s->read_latency[r] = &m->read_latency;
    for (size_t i = 0; i < s->listed && !ctx->err.code; i++) {
        if (i != w) s->write_latency[i] = new_histogram(ctx);
        if (i != r) s->read_latency[i] = new_histogram(ctx);
        for (size_t j = 0; j < s->listed && !ctx->err.code; j++) {
            const bool asked = i == r && j == w;
            if (asked) s->asked = s->tally_count;
            s->tallies[s->tally_count++] = (tally){ i, j, asked ? &m->visible_after : new_histogram(ctx), 0 };
        }
    }
    if (r < s->listed && w < s->listed) return ctx->err.code;
    s->asked = s->tally_count;
    s->tallies[s->tally_count++] = (tally){ r, w, &m->visible_after, 0 };
    return ctx->err.code;
}

/* A quantile, in seconds, of a histogram that is still recording. It is read as a packed histogram that has
 * all cells. */
static double quantile(const dlab_histogram *h, double q)
{
    dlab_histogram all = *h;
    all.first = 0;
    all.used = DLAB_HISTOGRAM_BUCKETS;
    all.cells.at = 0;
    return 1e-9 * dlab_histogram_quantile(&all, h->cells.counts, q);
}

static int emit_settings(const simulation *s)
{
    for (size_t k = 0; k < s->listed * s->listed; k++) {
        const tally *const y = &s->tallies[k];
        const dlab_histogram *const read = s->read_latency[y->r], *const write = s->write_latency[y->w];
        const dlab_probabilistic_staleness_setting row = {
            .r = (int64_t)y->r + 1,
            .w = (int64_t)y->w + 1,
            .consistent = (double)y->consistent / (double)s->p->trials,
            .visible_after_p99 = quantile(y->visible_after, 0.99),
            .visible_after_p999 = quantile(y->visible_after, 0.999),
            .read_latency_p50 = quantile(read, 0.5),
            .read_latency_p99 = quantile(read, 0.99),
            .read_latency_p999 = quantile(read, 0.999),
            .write_latency_p50 = quantile(write, 0.5),
            .write_latency_p99 = quantile(write, 0.99),
            .write_latency_p999 = quantile(write, 0.999)
        };
        if (dlab_emit(s->ctx, DLAB_PROBABILISTIC_STALENESS_SETTINGS, &row)) return s->ctx->err.code;
    }
    return DLAB_OK;
}

static int emit_series(const simulation *s)
{
    const double all = (double)s->p->trials;
    double consistent = 0;
    if (s->become_visible == NULL) return DLAB_OK;
    for (int k = 0; k < DLAB_PROBABILISTIC_STALENESS_MOMENTS_MAX && consistent < all; k++) {
        consistent += (double)s->become_visible[k];
        const dlab_probabilistic_staleness_moment row = { .time = k * s->p->interval,
                                                          .consistent = { consistent, all },
                                                          .stale_fraction = { all - consistent, all } };
        if (dlab_emit(s->ctx, DLAB_PROBABILISTIC_STALENESS_SERIES, &row)) return s->ctx->err.code;
    }
    return DLAB_OK;
}

/* The estimated time of a block of trials, in microseconds. */
static double cost(const dlab_probabilistic_staleness_params *p, size_t tallies)
{
    const double n = (double)p->n, doublings = log2(n) + 1;
    return 1 +
           BLOCK * (0.03 * n + 0.002 * n * doublings * doublings + 0.003 * ((double)tallies + (double)p->w));
}

double dlab_probabilistic_staleness_steps(const dlab_probabilistic_staleness_params *p)
{
    return ceil((double)p->trials / BLOCK) * floor(cost(p, 1));
}

int dlab_probabilistic_staleness_run(const dlab_probabilistic_staleness_params *p,
                                     dlab_probabilistic_staleness_metrics *m, bool with_replacement,
                                     dlab_ctx *ctx)
{
    const dlab_probabilistic_staleness_trips trips = dlab_probabilistic_staleness_trips_of(p, ctx->pool);
    simulation *const s = dlab_alloc(ctx, 1, sizeof *s);
    if (s == NULL) return ctx->err.code;
    *s = (simulation){ .p = p,
                       .ctx = ctx,
                       .n = (size_t)p->n,
                       .t = dlab_ns(p->t),
                       .region_delay = dlab_ns(p->region_delay),
                       .with_replacement = with_replacement };
    s->stored = dlab_alloc(ctx, s->n, sizeof(block));
    s->seen = dlab_alloc(ctx, s->n, sizeof(block));
    s->latest = dlab_alloc(ctx, s->n, sizeof(block));
    if (dlab_wants(ctx, DLAB_PROBABILISTIC_STALENESS_SERIES))
        s->become_visible =
            dlab_alloc(ctx, DLAB_PROBABILISTIC_STALENESS_MOMENTS_MAX, sizeof *s->become_visible);
    if (dlab_recording(ctx)) {
        s->shown_count = (size_t)least(p->trials, DLAB_PROBABILISTIC_STALENESS_SHOWN);
        s->shown = dlab_alloc(ctx, s->shown_count, sizeof *s->shown);
    }
    dlab_stream(ctx, &s->homes, dlab_purpose_of("quorum.partial.homes"), 0);
    dlab_stream(ctx, &s->picks, dlab_purpose_of("quorum.partial.picks"), 0);
    if (ctx->err.code || open_tallies(s, m) ||
        open_trip(s, &s->write, &trips.write, trips.pool, dlab_purpose_of("quorum.partial.write"),
                  dlab_purpose_of("quorum.partial.ack")) ||
        open_trip(s, &s->read, &trips.read, trips.pool, dlab_purpose_of("quorum.partial.read"),
                  dlab_purpose_of("quorum.partial.response")))
        return ctx->err.code;
    const uint64_t units = (uint64_t)cost(p, s->tally_count);
    for (int64_t done = 0; done < p->trials; done += BLOCK) {
        const size_t count = (size_t)least(p->trials - done, BLOCK);
        draw_all(s, count);
        sort(s->stored, NULL, s->n);
        if (p->read_from_all) sort(s->seen, s->latest, s->n);
        else if (with_replacement) draw_again(s, count);
        if (s->shown_count > 0) show_trials(s);
        accumulate(s, count);
        count_block(s, count);
        count_versions(s, count, &m->within_k);
        if (record_trials(s, done, count) || dlab_step(ctx, units)) return ctx->err.code;
    }
    const double all = (double)p->trials, consistent = (double)s->tallies[s->asked].consistent;
    m->consistent = (dlab_ratio){ consistent, all };
    m->stale_fraction = (dlab_ratio){ all - consistent, all };
    return emit_series(s) ? ctx->err.code : emit_settings(s);
}
