/* Exponential and normal variates in blocks, with the bits of single draws.
 *
 * One word in 45 falls outside the rectangle of its layer and needs further words. Drawn one by one, each of
 * them is a branch that the processor cannot predict, and these take a third of the time. With vector lanes,
 * a round first turns every word into a candidate, eight at once. Then it resolves the candidates outside
 * their rectangles, marks the words that this consumed, and closes the gaps. A draw takes at least one word,
 * so a round with no more words than missing draws never runs ahead of the stream.
 *
 * Most of the remaining time is the generator's: sfc64 cannot jump ahead, so one stream cannot be spread over
 * lanes. Two streams in two lanes are no quicker on Zen 4 than one after the other, because the vector units
 * then lack the time for the candidates. */
#include "engine/base/ziggurat.h"

#include <distlab/sampler_inline.h>

#include "engine/base/lanes_two.h"

#if DLAB_LANES
enum {
    GROUP = 32,  /* a round takes whole groups of words */
    ROUND = 512, /* and at most this many */
};

#define USED_UP UINT64_C(0x7ff8000000000000) /* marks a consumed word; greater than any number's bits */

typedef struct zig_round {
    _Alignas(64) uint64_t words[ROUND];
    dlab_rng before[ROUND / GROUP]; /* the stream before each group */
    dlab_lane_set inside[ROUND / DLAB_LANES];
    uint16_t outside[ROUND + GROUP]; /* positions of the candidates outside their rectangles */
    unsigned size, outside_count;
} zig_round;

DLAB_LANE_STEP void take_words(zig_round *r, dlab_rng *rng, size_t at)
{
#pragma GCC unroll 8
    for (size_t i = 0; i < DLAB_LANES; i++) {
        r->words[at + i] = dlab_rng_u64(rng);
        __asm__("" : "+r"(rng->s[3])); /* stops clang from keeping a counter per word */
    }
}

/* The fast path of dlab_rng_exponential and dlab_rng_normal, for eight words. Positive doubles are compared
 * by their bits, which have the same order. */
DLAB_LANE_STEP void propose(zig_round *r, double *x, size_t at, bool normal)
{
    const dlab_words bits = dlab_lanes_load(r->words + at);
    const dlab_reals u =
        normal ? dlab_lanes_real(bits & ~UINT64_C(0x7ff)) * 0x1p-63 : dlab_lanes_real(bits >> 11) * 0x1p-53;
    dlab_reals width, next;
    dlab_lanes_look_up(normal ? dlab_zig_normal_x : dlab_zig_exp_x, r->words + at, &width, &next);
    const dlab_words value = (dlab_words)(u * width), size = normal ? value & (UINT64_MAX >> 1) : value;
    dlab_lanes_store(x + at, value);
    r->inside[at / DLAB_LANES] = dlab_lanes_less(size, (dlab_words)next);
}

/* Make the candidates of a round. The generator runs on the integer units while the vector units work on the
 * previous group. */
DLAB_LANE_STEP void propose_all(zig_round *r, dlab_rng *rng, double *x, bool normal)
{
    const size_t size = r->size;
    dlab_rng local = *rng;
    r->before[0] = local;
    for (size_t at = 0; at < GROUP; at += DLAB_LANES) take_words(r, &local, at);
    for (size_t group = 1; group < size / GROUP; group++) {
        r->before[group] = local;
#pragma GCC unroll 4
        for (size_t i = 0; i < GROUP; i += DLAB_LANES) {
            take_words(r, &local, group * GROUP + i);
            propose(r, x, (group - 1) * GROUP + i, normal);
        }
    }
    for (size_t at = size - GROUP; at < size; at += DLAB_LANES) propose(r, x, at, normal);
    *rng = local;
    unsigned count = 0;
    for (unsigned at = 0; at < size; at += GROUP) {
        uint32_t inside;
        memcpy(&inside, r->inside + at / DLAB_LANES, sizeof inside);
        count += dlab_lanes_places(r->outside + count, ~inside, at);
    }
    r->outside_count = count;
}

static inline void mark(double *x, uint64_t bits) { memcpy(x, &bits, sizeof bits); }

/* Resolve an exponential candidate with the next word and the two lines of its wedge; false in the rare cases
 * where that is not enough. A rejected candidate is dropped, and the draw starts again with the following
 * word. */
static inline bool settle_quickly(const zig_round *r, double *x, unsigned at)
{
    const unsigned layer = (unsigned)(r->words[at] & 255u);
    if (layer == 0 || at + 1 == r->size) return false;
    const dlab_wedge w = dlab_wedge_of(layer, x[at], (double)(int64_t)(r->words[at + 1] >> 11) * 0x1p-53);
    if (w.below_tangent == w.above_chord) return false;
    mark(x + at + 1, USED_UP);
    mark(x + at + w.below_tangent, USED_UP); /* a branch would be unpredictable */
    return true;
}

/* Finish the draw with the scalar code. Returns the position of the next unused word, which may lie beyond
 * the round. */
static unsigned settle_slowly(const zig_round *r, dlab_rng *rng, double *x, unsigned at, bool normal)
{
    dlab_rng replay = r->before[at / GROUP];
    for (unsigned i = 0; i <= at % GROUP; i++) (void)dlab_rng_u64(&replay);
    x[at] = (normal ? dlab_rng_normal_slow : dlab_rng_exponential_slow)(&replay, r->words[at]);
    const unsigned next = (unsigned)(replay.s[3] - r->before[0].s[3]); /* the generator counts its words */
    for (unsigned i = at + 1; i < next && i < r->size; i++) mark(x + i, USED_UP);
    if (next > r->size) *rng = replay;
    return next;
}

DLAB_LANE_STEP size_t close_gaps(double *x, size_t n)
{
    size_t count = 0;
#pragma GCC unroll 4
    for (size_t at = 0; at < n; at += DLAB_LANES) {
        const dlab_words v = dlab_lanes_load(x + at);
        const dlab_lane_set kept = dlab_lanes_less(v, dlab_lanes_of(USED_UP));
        dlab_lanes_store(x + count, dlab_lanes_keep(v, kept));
        count += (size_t)__builtin_popcount(kept);
    }
    return count;
}

/* Make all but the last few of n draws, and return how many were made. */
DLAB_LANE_STEP size_t draw_rounds(dlab_rng *rng, double *x, size_t n, bool normal)
{
    zig_round r;
    size_t done = 0;
    while (n - done >= GROUP) {
        r.size = n - done < ROUND ? (unsigned)(n - done) / GROUP * GROUP : ROUND;
        propose_all(&r, rng, x + done, normal);
        for (unsigned i = 0, next = 0; i < r.outside_count; i++) {
            const unsigned at = r.outside[i];
            if (at < next) continue;
            next = !normal && settle_quickly(&r, x + done, at) ? at + 2
                                                               : settle_slowly(&r, rng, x + done, at, normal);
        }
        done += close_gaps(x + done, r.size);
    }
    return done;
}

DLAB_LANE_CODE static size_t draw_in_lanes(dlab_rng *rng, double *x, size_t n, bool normal)
{
    return normal ? draw_rounds(rng, x, n, true) : draw_rounds(rng, x, n, false);
}
#endif

enum { RUN = 8 }; /* words between two checks for the end of the block */

static inline double candidate(uint64_t bits)
{
    return (double)(int64_t)(bits >> 11) * dlab_zig_exp_step[bits & 255u];
}

/* Resolve a word whose candidate is outside its rectangle. Returns 1 if *x is a draw, and 0 if it was
 * rejected. */
DLAB_LOOP size_t settle(dlab_rng *rng, uint64_t bits, double *x)
{
    const unsigned layer = (unsigned)(bits & 255u);
    dlab_rng copy = *rng;
    *x = candidate(bits);
    const dlab_wedge w = dlab_wedge_of(layer, *x, dlab_rng_unit(rng));
    const size_t kept = w.below_tangent;
    if (__builtin_expect((layer != 0) & (kept != w.above_chord), 1)) return kept;
    *x = dlab_rng_exponential_slow(&copy, bits);
    *rng = copy;
    return 1;
}

/* Make as many of n draws as possible with vector code, and return their number. */
static inline size_t begin_in_lanes(dlab_rng *rng, double *x, size_t n, bool normal)
{
#if DLAB_LANES
    if (n >= 2 * GROUP && dlab_has_lanes()) return draw_in_lanes(rng, x, n, normal);
#endif
    (void)rng;
    (void)x;
    (void)n;
    (void)normal;
    return 0;
}

/* Word i of a run. This is dlab_rng_u64, except that the caller updates the counter, once for all words.
 * `shift` is 11. */
DLAB_LOOP uint64_t word_of_run(dlab_rng *rng, size_t i, unsigned shift)
{
    uint64_t *const s = rng->s;
    uint64_t word = s[0] + s[3] + i;
    DLAB_OPAQUE(word);
    word += s[1];
    s[0] = s[1] ^ (s[1] >> shift);
    s[1] = s[2] * 9;
    s[2] = (s[2] << 24 | s[2] >> 40) + word;
    DLAB_OPAQUE(s[0]);
    DLAB_OPAQUE(s[1]);
    DLAB_OPAQUE(s[2]);
    return word;
}

DLAB_LOOP bool is_outside(uint64_t word)
{
    return __builtin_expect(word >= dlab_zig_exp_limit[word & 255u], 0);
}

/* Draw up to RUN values. Returns their number; if it is below RUN, *bits is a word whose candidate is outside
 * its rectangle. */
DLAB_LOOP size_t draw_run(dlab_rng *rng, double *x, uint64_t *bits, unsigned shift)
{
#pragma GCC unroll 8
    for (size_t i = 0; i < RUN; i++) {
        const uint64_t word = word_of_run(rng, i, shift);
        if (is_outside(word)) {
            rng->s[3] += i + 1;
            *bits = word;
            return i;
        }
        x[i] = candidate(word);
    }
    rng->s[3] += RUN;
    return RUN;
}

/* The scalar loop tests the word itself, so a mispredicted branch is detected early, and it adds the result
 * of the wedge test instead of branching on it. The generator saturates the integer units: two streams in one
 * loop are no faster, and rounds without vector lanes are slower. */
DLAB_LOOP void draw_plainly(dlab_rng *rng, double *x, size_t n, unsigned shift)
{
    const double *const end = x + n;
    dlab_rng local = *rng;
    for (const double *const last = n >= RUN ? end - RUN + 1 : x; x < last;) {
        uint64_t bits = 0;
        const size_t count = draw_run(&local, x, &bits, shift);
        x += count;
        if (count < RUN) x += settle(&local, bits, x);
    }
    while (x < end) *x++ = dlab_rng_exponential(&local);
    *rng = local;
}

#if DLAB_LANES
/* These processors convert without clearing a register first, and shift by a variable without a copy. */
DLAB_AVX2_CODE static void draw_with_avx2(dlab_rng *rng, double *x, size_t n)
{
    unsigned shift = 11;
    DLAB_OPAQUE(shift);
    draw_plainly(rng, x, n, shift);
}
#endif

void dlab_rng_exponentials(dlab_rng *rng, double *x, size_t n)
{
    const size_t done = begin_in_lanes(rng, x, n, false);
#if DLAB_LANES
    if (n - done >= GROUP && dlab_lane_count() > 0) {
        draw_with_avx2(rng, x + done, n - done);
        return;
    }
#endif
    draw_plainly(rng, x + done, n - done, 11);
}

/* Round two draws times mean times ns, which must be in 0 .. 2^51. */
DLAB_LOOP dlab_two pair_in_ns(double first, double second, double mean, double ns)
{
    return (dlab_two)(mean * (dlab_two_reals){ first, second } * ns + DLAB_ROUNDER) - DLAB_ROUNDER_BITS;
}

/* As draw_run, for twice as many values in ns. If it stops early, it may also write to the next place. */
DLAB_LOOP size_t draw_run_in_ns(dlab_rng *rng, double mean, double ns, int64_t *out, uint64_t *bits)
{
    double first = 0;
#pragma GCC unroll 16
    for (size_t i = 0; i < 2 * RUN; i++) {
        const uint64_t word = word_of_run(rng, i, 11);
        if (is_outside(word)) {
            if (i % 2 == 1) dlab_two_store(out + i - 1, pair_in_ns(first, first, mean, ns));
            rng->s[3] += i + 1;
            *bits = word;
            return i;
        }
        if (i % 2 == 0) first = candidate(word);
        else dlab_two_store(out + i - 1, pair_in_ns(first, candidate(word), mean, ns));
    }
    rng->s[3] += 2 * RUN;
    return 2 * RUN;
}

/* The conversion runs on the floating-point units, which the generator leaves idle. */
bool dlab_rng_exponentials_in_ns(dlab_rng *rng, double mean, double ns, int64_t *out, size_t n)
{
    const double greatest = mean * dlab_zig_exp_x[0] * ns; /* of the candidates */
    if (sizeof(size_t) < 8 || n < 2 * RUN || !(greatest > 0 && greatest < 0x1p51)) return false;
#if DLAB_LANES
    if (dlab_lane_count() > 0) return false;
#endif
    dlab_rng local = *rng;
    int64_t *next = out;
    for (const int64_t *const last = out + n - 2 * RUN; next <= last;) {
        uint64_t bits = 0;
        const size_t count = draw_run_in_ns(&local, mean, ns, next, &bits);
        next += count;
        if (count == 2 * RUN) continue;
        double x;
        const size_t kept = settle(&local, bits, &x);
        *next = dlab_to_ns(mean * x * ns);
        next += kept;
    }
    for (; next < out + n; next++) *next = dlab_to_ns(mean * dlab_rng_exponential(&local) * ns);
    *rng = local;
    return true;
}

void dlab_rng_normals(dlab_rng *rng, double *x, size_t n)
{
    size_t i = begin_in_lanes(rng, x, n, true);
    dlab_rng local = *rng;
#pragma GCC unroll 4
    for (; i < n; i++) x[i] = dlab_rng_normal(&local);
    *rng = local;
}
