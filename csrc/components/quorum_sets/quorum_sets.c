/* Families of sets, 64 sets at a time. See quorum_sets.h. */
#include "components/quorum_sets/quorum_sets.h"

/* The sets among 64 that contain place 0, 1, ... 5. */
static const uint64_t low_places[6] = { UINT64_C(0xAAAAAAAAAAAAAAAA), UINT64_C(0xCCCCCCCCCCCCCCCC),
                                        UINT64_C(0xF0F0F0F0F0F0F0F0), UINT64_C(0xFF00FF00FF00FF00),
                                        UINT64_C(0xFFFF0000FFFF0000), UINT64_C(0xFFFFFFFF00000000) };

/* The sets among 64 that have 0, 1, ... 6 of these places. */
static const uint64_t low_sizes[7] = { UINT64_C(0x0000000000000001), UINT64_C(0x0000000100010116),
                                       UINT64_C(0x0001011601161668), UINT64_C(0x0116166816686880),
                                       UINT64_C(0x1668688068808000), UINT64_C(0x6880800080000000),
                                       UINT64_C(0x8000000000000000) };

int dlab_sets_open(dlab_sets *s, int32_t nodes, dlab_arena *arena, dlab_error *err)
{
    s->nodes = nodes;
    s->places = nodes < 6 ? 6 : nodes;
    s->words = (size_t)1 << (s->places - 6);
    s->bits = dlab_arena_alloc(arena, s->words, sizeof(uint64_t), err);
    return s->bits == NULL ? err->code : DLAB_OK;
}

/* The sets among those of this word that contain the place. */
static inline uint64_t containing(int32_t place, size_t word)
{
    return place < 6 ? low_places[place] : (word >> (place - 6) & 1) != 0 ? UINT64_MAX : 0;
}

/* Add the votes in binary, one word for each digit, and compare the sums with `needs`. */
static uint64_t vote(const dlab_formula *f, const dlab_gate *gate, const uint64_t *nodes,
                     const uint64_t *gates)
{
    uint64_t sum[24] = { 0 }, enough = UINT64_MAX;
    int64_t total = 0;
    int digits = 0;
    for (int32_t i = gate->first; i < gate->first + gate->count; i++) {
        const dlab_gate_input *in = &f->input[i];
        const uint64_t on = in->is_gate ? gates[in->index] : nodes[in->index];
        uint64_t carry = 0;
        total += in->votes;
        while (total >> digits != 0) digits++;
        for (int d = 0; d < digits; d++) {
            const uint64_t add = (in->votes >> d & 1) != 0 ? on : 0, both = sum[d] ^ add;
            const uint64_t next = (sum[d] & add) | (carry & both);
            sum[d] = both ^ carry;
            carry = next;
        }
    }
    if (gate->needs > total) return 0;
    for (int d = 0; d < digits; d++) enough = (gate->needs >> d & 1) != 0 ? enough & sum[d] : enough | sum[d];
    return enough;
}

void dlab_sets_of_formula(dlab_sets *s, const dlab_formula *f, const int32_t *place)
{
    uint64_t nodes[DLAB_QUORUM_NODES_MAX], gates[DLAB_QUORUM_GATES_MAX];
    for (size_t w = 0; w < s->words; w++) {
        for (int32_t i = 0; i < f->nodes; i++) nodes[i] = containing(place != NULL ? place[i] : i, w);
        for (int32_t g = 0; g < f->gates; g++) gates[g] = vote(f, &f->gate[g], nodes, gates);
        s->bits[w] = gates[f->gates - 1];
    }
}

void dlab_sets_close(dlab_sets *s)
{
    for (int32_t place = 0; place < s->places; place++)
        for (size_t w = 0; w < s->words; w++)
            if (place < 6) s->bits[w] |= (s->bits[w] & ~low_places[place]) << (1 << place);
            else if (containing(place, w) != 0) s->bits[w] |= s->bits[w ^ (size_t)1 << (place - 6)];
}

static uint64_t reversed(uint64_t x)
{
    for (int place = 0; place < 6; place++)
        x = (x & low_places[place]) >> (1 << place) | (x & ~low_places[place]) << (1 << place);
    return x;
}

/* A set meets every set of the family if the other nodes contain none. */
void dlab_sets_dual(const dlab_sets *s, dlab_sets *dual)
{
    for (size_t w = 0; w < s->words; w++) dual->bits[w] = ~reversed(s->bits[s->words - 1 - w]);
}

void dlab_sets_spare(const dlab_sets *s, dlab_sets *spare)
{
    for (size_t w = 0; w < s->words; w++) {
        uint64_t left = s->bits[w];
        for (int32_t place = 0; place < s->places && left != 0; place++)
            if (place < 6) left &= ~low_places[place] | (s->bits[w] & ~low_places[place]) << (1 << place);
            else if (containing(place, w) != 0) left &= s->bits[w ^ (size_t)1 << (place - 6)];
        spare->bits[w] = left;
    }
}

bool dlab_sets_meet(const dlab_sets *a, const dlab_sets *b)
{
    for (size_t w = 0; w < a->words; w++)
        if ((a->bits[w] & reversed(b->bits[b->words - 1 - w])) != 0) return false;
    return true;
}

int32_t dlab_sets_smallest(const dlab_sets *s)
{
    int32_t least = s->places + 1;
    for (size_t w = 0; w < s->words; w++) {
        const int32_t high = __builtin_popcountll(w);
        for (int32_t low = 0; low <= 6 && high + low < least; low++)
            if ((s->bits[w] & low_sizes[low]) != 0) least = high + low;
    }
    return least;
}

/* Resilience is one less than the number of nodes outside the largest set that is not in the family. */
int32_t dlab_sets_resilience(const dlab_sets *s)
{
    int32_t most = -1;
    for (size_t w = 0; w < s->words; w++) {
        const int32_t high = __builtin_popcountll(w);
        for (int32_t low = 6; low >= 0 && high + low > most; low--)
            if ((~s->bits[w] & low_sizes[low]) != 0) most = high + low;
    }
    return s->places - most - 1;
}

/* The minimal sets among those of word w. */
static uint64_t minimal_in(const dlab_sets *s, size_t w)
{
    uint64_t larger = 0;
    for (int32_t place = 0; place < s->places && s->bits[w] != 0; place++)
        if (place < 6) larger |= (s->bits[w] & ~low_places[place]) << (1 << place);
        else if (containing(place, w) != 0) larger |= s->bits[w ^ (size_t)1 << (place - 6)];
    return s->bits[w] & ~larger;
}

size_t dlab_sets_list(const dlab_sets *s, uint32_t *out)
{
    size_t count = 0;
    for (size_t w = 0; w < s->words; w++)
        for (uint64_t left = minimal_in(s, w); left != 0; left &= left - 1)
            out[count++] = (uint32_t)(w << 6) | (uint32_t)__builtin_ctzll(left);
    return count;
}

const uint32_t *dlab_sets_minimal(const dlab_sets *s, size_t *count, dlab_arena *arena, dlab_error *err)
{
    size_t n = 0;
    for (size_t w = 0; w < s->words; w++) n += (size_t)__builtin_popcountll(minimal_in(s, w));
    uint32_t *sets = dlab_arena_alloc(arena, n + 1, sizeof(uint32_t), err);
    if (sets != NULL) *count = dlab_sets_list(s, sets);
    return sets;
}

/* The probabilities of the 64 sets over the first six places. `p` assumes that the last, unfinished zone is
 * up, and `z` that it is down. */
static void weigh_low(const dlab_odds *odds, double *p, double *z)
{
    p[0] = z[0] = 1;
    for (int place = 0; place < 6; place++) {
        const int size = 1 << place;
        const double up = odds->up[place], zone = odds->zone_up[place];
        for (int set = 0; set < size; set++) {
            p[set + size] = up * p[set];
            p[set] *= 1 - up;
            z[set + size] = 0;
        }
        for (int set = 0; odds->ends[place] && set < 2 * size; set++)
            p[set] = z[set] = zone * p[set] + (1 - zone) * z[set];
    }
}

/* Sums over the sets of each byte, so that a word takes eight look-ups. */
static void sum_bytes(const double *weight, double (*sums)[256])
{
    for (int byte = 0; byte < 8; byte++) {
        sums[byte][0] = 0;
        for (unsigned set = 1; set < 256; set++)
            sums[byte][set] = sums[byte][set & (set - 1)] + weight[8 * byte + __builtin_ctz(set)];
    }
}

static double sum_word(uint64_t word, const double *weight)
{
    double sum = 0;
    for (; word != 0; word &= word - 1) sum += weight[__builtin_ctzll(word)];
    return sum;
}

static void sum_words(const dlab_sets *s, const double *weight, double *out)
{
    double sums[8][256];
    if (s->words < 64) {
        for (size_t w = 0; w < s->words; w++) out[w] = sum_word(~s->bits[w], weight);
        return;
    }
    sum_bytes(weight, sums);
    for (size_t w = 0; w < s->words; w++) {
        const uint64_t word = ~s->bits[w];
        out[w] = 0;
        for (int byte = 0; byte < 8; byte++) out[w] += sums[byte][word >> 8 * byte & 255];
    }
}

/* Eliminate one place at a time: average over its two states, for each state of the later places. */
double dlab_sets_missing(const dlab_sets *s, const dlab_odds *odds, double *scratch)
{
    double low_p[64], low_z[64], *p = scratch, *z = scratch + s->words;
    weigh_low(odds, low_p, low_z);
    sum_words(s, low_p, p);
    sum_words(s, low_z, z);
    size_t states = s->words;
    for (int32_t place = 6; place < s->places; place++) {
        const double up = odds->up[place], zone = odds->zone_up[place];
        states /= 2;
        for (size_t w = 0; w < states; w++) {
            p[w] = (1 - up) * p[2 * w] + up * p[2 * w + 1];
            z[w] = z[2 * w];
            if (odds->ends[place]) p[w] = z[w] = zone * p[w] + (1 - zone) * z[w];
        }
    }
    return p[0];
}
