/* The default run of sharding.hash_placement: a million keys on a ring of 10 nodes with 100 points each and
 * three copies, and on the same ring after an eleventh node has joined. 64 times, three random nodes fail.
 *
 * The second ring has all points of the first, so one lookup there finds the arc of a key; all else is worked
 * out once for each arc. Left out: lookup_steps, which counts the reads of the model's own index. */
#include <string.h>

#include "../bench.h"
#include "../plain_random.h"

enum { KEYS = 1000000, NODES = 10, VNODES = 100, COPIES = 3, FAILED = 3, TRIALS = 64 };
enum { POINTS = (NODES + 1) * VNODES, INDEX_BITS = 14 };

typedef struct point {
    uint64_t at;
    int node;
} point;

typedef struct results {
    double load_max[2], stored_max[2], moved, copies_moved, keys_lost, data_loss, copysets;
} results;

static point ring[POINTS];
static uint64_t ends[POINTS + 1];
static uint32_t keys_on[POINTS + 1];
static uint16_t first[1 << INDEX_BITS];

static int by_position(const void *a, const void *b)
{
    const uint64_t x = ((const point *)a)->at, y = ((const point *)b)->at;
    return (x > y) - (x < y);
}

static void build_ring(rng *random)
{
    for (int i = 0; i < POINTS; i++) ring[i] = (point){ next_u64(random), i / VNODES };
    qsort(ring, POINTS, sizeof *ring, by_position);
    for (int i = 0; i < POINTS; i++) ends[i] = ring[i].at;
    ends[POINTS] = UINT64_MAX;
    for (uint64_t part = 0, i = 0; part < 1 << INDEX_BITS; part++) {
        while (ends[i] < part << (64 - INDEX_BITS)) i++;
        first[part] = (uint16_t)i;
    }
}

static void place_keys(rng random)
{
    memset(keys_on, 0, sizeof keys_on);
    for (int key = 0; key < KEYS; key++) {
        const uint64_t hash = next_u64(&random);
        unsigned i = first[hash >> (64 - INDEX_BITS)];
        i += ends[i] < hash;
        while (ends[i] < hash) i++;
        keys_on[i]++;
    }
    keys_on[0] += keys_on[POINTS];
}

/* A bit mask of the nodes that hold the copies of an arc, on the ring of `nodes` nodes. *owner is the first
 * of them. */
static unsigned homes(int arc, int nodes, int *owner)
{
    unsigned set = 0;
    for (int i = arc; __builtin_popcount(set) < COPIES; i = i + 1 < POINTS ? i + 1 : 0) {
        if (ring[i].node >= nodes) continue;
        if (set == 0) *owner = ring[i].node;
        set |= 1u << ring[i].node;
    }
    return set;
}

/* Bit t of a node says that it fails in trial t. */
static void draw_failures(rng *random, uint64_t down[NODES])
{
    for (int trial = 0; trial < TRIALS; trial++)
        for (int failed = 0; failed < FAILED;) {
            const uint64_t node = (next_u64(random) >> 32) * NODES >> 32;
            failed += !(down[node] >> trial & 1);
            down[node] |= UINT64_C(1) << trial;
        }
}

static results run(uint64_t seed)
{
    double load[2][NODES + 1] = { { 0 } }, stored[2][NODES + 1] = { { 0 } };
    uint64_t down[NODES] = { 0 }, fatal = 0;
    char seen[1 << NODES] = { 0 };
    results r = { .moved = 0 };
    rng random;
    seed_rng(&random, seed);
    build_ring(&random);
    draw_failures(&random, down);
    place_keys(random);
    for (int arc = 0; arc < POINTS; arc++) {
        const double share = (double)keys_on[arc] / KEYS;
        unsigned set[2];
        int owner[2] = { 0, 0 };
        uint64_t lost = UINT64_MAX;
        if (keys_on[arc] == 0) continue;
        for (int side = 0; side < 2; side++) {
            set[side] = homes(arc, NODES + side, &owner[side]);
            load[side][owner[side]] += share;
            for (unsigned rest = set[side]; rest; rest &= rest - 1)
                stored[side][__builtin_ctz(rest)] += share;
        }
        for (unsigned rest = set[0]; rest; rest &= rest - 1) lost &= down[__builtin_ctz(rest)];
        fatal |= lost;
        r.keys_lost += share * __builtin_popcountll(lost) / TRIALS;
        r.moved += share * (owner[0] != owner[1]);
        r.copies_moved += share * __builtin_popcount(set[1] & ~set[0]) / COPIES;
        r.copysets += !seen[set[0]];
        seen[set[0]] = 1;
    }
    for (int side = 0; side < 2; side++)
        for (int node = 0; node < NODES + side; node++) {
            r.load_max[side] = fmax(r.load_max[side], load[side][node] * (NODES + side));
            r.stored_max[side] = fmax(r.stored_max[side], stored[side][node] * (NODES + side) / COPIES);
        }
    r.data_loss = (double)__builtin_popcountll(fatal) / TRIALS;
    return r;
}

int main(int argc, char **argv)
{
    const uint64_t seed = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;
    (void)run(~seed);
    const double start = processor_s();
    const results r = run(seed);
    printf("seconds %.9f\n", processor_s() - start);
    printf("load_max %.9g\nload_max_after %.9g\n", r.load_max[0], r.load_max[1]);
    printf("stored_max %.9g\nstored_max_after %.9g\n", r.stored_max[0], r.stored_max[1]);
    printf("moved %.9g\ncopies_moved %.9g\n", r.moved, r.copies_moved);
    printf("keys_lost %.9g\ndata_loss %.9g\ncopysets %.9g\n", r.keys_lost, r.data_loss, r.copysets);
    return 0;
}
