/* The probability that a failure destroys a key. See loss.h.
 *
 * It is exact if a failure can include only one copyset, or if all failures can be tried. In general
 * such counting is #P-hard. Rare losses are then estimated from failures that are made to include a copyset,
 * which keeps the relative error small (Karp, Luby and Madras, J. Algorithms 10(3), 1989). */
#include "models/sharding/hash_placement/loss.h"

#include <math.h>
#include <string.h>

#include "engine/base/distribution_internal.h"
#include "engine/containers/index.h"

enum { FIRST_SIGNATURES = 64, SETS_PER_STEP = 256 };
static const double COUNTING_WORK_MAX = 1e7; /* units that are marked or tested to try all failures */

#define IS_SIGNATURE(owner, slot, signature) (*(slot) == (signature))
#define HASH_OF_SIGNATURE(owner, slot) (*(slot))
DLAB_DEFINE_INDEX(signatures, uint64_t, const void *, uint64_t, DLAB_NONZERO, IS_SIGNATURE,
                  HASH_OF_SIGNATURE);

/* --- Collecting copysets */

copysets dlab_sharding_hash_placement_copysets(const params *p, const dlab_placement *placement)
{
    const bool by_zone = p->failure_domain == ZONES_FAIL;
    return (copysets){ .placement = placement,
                       .units = by_zone ? (uint32_t)placement->p->zones : placement->nodes,
                       .failures = (uint32_t)p->failures,
                       .by_zone = by_zone,
                       .needs_list = by_zone || placement->ignore_nodes || p->failures > placement->copies };
}

void dlab_sharding_hash_placement_free_copysets(copysets *sets, dlab_ctx *ctx)
{
    dlab_rows_free(&sets->list, ctx->arena.memory);
    dlab_memory_free(ctx->arena.memory, sets->signatures, sets->capacity * sizeof *sets->signatures);
}

static int list_copyset(copysets *sets, const uint16_t *units, uint16_t size, uint64_t signature,
                        dlab_ctx *ctx)
{
    if (2 * sets->count >= sets->capacity) {
        const size_t capacity = sets->capacity > 0 ? 2 * sets->capacity : FIRST_SIGNATURES;
        uint64_t *grown =
            signatures_resize(NULL, sets->signatures, sets->capacity, capacity, ctx->arena.memory, &ctx->err);
        if (grown == NULL) return ctx->err.code;
        sets->signatures = grown;
        sets->capacity = capacity;
    }
    uint64_t *slot = signatures_find(NULL, sets->signatures, sets->capacity, signature, signature);
    if (*slot != 0) return DLAB_OK;
    sets->is_incomplete = sets->count == DLAB_COPYSETS_MAX;
    if (sets->is_incomplete || dlab_rows_reserve(&sets->list, 1u + size, ctx->arena.memory, &ctx->err))
        return ctx->err.code;
    *slot = signature;
    sets->count++;
    sets->sets_of_size[size]++;
    sets->list.rows[sets->list.count++] = size;
    for (uint16_t i = 0; i < size; i++) sets->list.rows[sets->list.count++] = units[i];
    return DLAB_OK;
}

/* Add keys whose copies are on these nodes. A set that is larger than the failure is never lost. */
static int add_copyset(copysets *sets, const uint16_t *homes, uint64_t keys, dlab_ctx *ctx)
{
    uint16_t units[DLAB_COPIES_MAX], size = 0;
    uint64_t signature = 0;
    for (int copy = 0; copy < sets->placement->copies; copy++) {
        const uint32_t unit = sets->by_zone ? dlab_placement_zone(sets->placement, homes[copy]) : homes[copy];
        bool is_new = true;
        for (uint16_t i = 0; i < size; i++) is_new &= units[i] != unit;
        if (!is_new) continue;
        units[size++] = (uint16_t)unit;
        signature += dlab_hash_mix(unit + UINT64_C(1));
    }
    sets->keys_of_size[size] += (double)keys;
    if (size > sets->failures || sets->is_incomplete) return DLAB_OK;
    return list_copyset(sets, units, size, signature, ctx);
}

int dlab_sharding_hash_placement_add_copysets(copysets *sets, int keys, uint64_t weight, dlab_ctx *ctx)
{
    const bool has_slots = sets->placement->found != NULL; /* whose keys the census counts */
    for (int k = 0; sets->needs_list && !has_slots && k < keys; k++)
        if (add_copyset(sets, dlab_placement_homes(sets->placement, k), weight, ctx)) break;
    return ctx->err.code;
}

static int add_slots(copysets *sets, const dlab_census *census, dlab_ctx *ctx)
{
    const dlab_placement *placement = sets->placement;
    for (size_t slot = 0; census->slot_keys != NULL && slot < placement->slots; slot++) {
        const uint16_t *homes = placement->homes + slot * (size_t)placement->copies;
        if (census->slot_keys[slot] > 0 && add_copyset(sets, homes, census->slot_keys[slot], ctx)) break;
        if (dlab_step(ctx, slot % 16 == 0)) break;
    }
    return ctx->err.code;
}

/* --- Counting failures */

/* The probability that a failure includes a given set of this size. */
static double chance_of_set(const copysets *sets, uint32_t size)
{
    double chance = size <= sets->failures;
    for (uint32_t i = 0; i < size && chance > 0; i++)
        chance *= (double)(sets->failures - i) / (sets->units - i);
    return chance;
}

/* A sum of chances that is 1 apart from rounding is exactly 1. */
static double as_probability(double sum) { return sum > 1 - 1e-12 ? 1 : sum; }

static const uint16_t *next_set(const uint16_t *set) { return set + 1 + *set; }

/* The failures that include a set. Bit f of down[unit] says that the unit is down in failure f. */
static uint64_t failures_including(const uint16_t *set, const uint64_t *down)
{
    uint64_t failures = UINT64_MAX;
    for (const uint16_t *unit = set + 1; unit < next_set(set); unit++) failures &= down[*unit];
    return failures;
}

/* Step to the next failure in lexicographic order. Returns false after the last one. */
static bool next_failure(const copysets *sets, uint32_t *failed)
{
    uint32_t i = sets->failures;
    while (i > 0 && failed[i - 1] == sets->units - sets->failures + i - 1) i--;
    if (i == 0) return false;
    for (failed[i - 1]++; i < sets->failures; i++) failed[i] = failed[i - 1] + 1;
    return true;
}

/* The share of all failures that include a copyset. `down` and `failed` have space for all units. */
static double try_all_failures(const copysets *sets, uint64_t *down, uint32_t *failed, dlab_ctx *ctx)
{
    const uint16_t *end = sets->list.rows + sets->list.count;
    double fatal = 0, tried = 0;
    for (uint32_t i = 0; i < sets->failures; i++) failed[i] = i;
    for (bool has_more = true;
         has_more && !dlab_step(ctx, 1 + (sets->count + sets->units) / SETS_PER_STEP);) {
        memset(down, 0, sets->units * sizeof *down);
        for (int f = 0; f < FAILURES && has_more; f++, tried++) {
            for (uint32_t i = 0; i < sets->failures; i++) down[failed[i]] |= UINT64_C(1) << f;
            has_more = next_failure(sets, failed);
        }
        uint64_t any = 0;
        for (const uint16_t *set = sets->list.rows; set < end; set = next_set(set))
            any |= failures_including(set, down);
        fatal += __builtin_popcountll(any);
    }
    return fatal / tried;
}

/* Take down a set in the failure `bit`, and random other units until the failure is complete. */
static void fail_with_set(const copysets *sets, const uint16_t *set, uint64_t bit, uint64_t *down,
                          dlab_rng *rng)
{
    for (const uint16_t *unit = set + 1; unit < next_set(set); unit++) down[*unit] |= bit;
    for (uint32_t failed = *set; failed < sets->failures;) {
        const uint64_t unit = dlab_rng_below(rng, sets->units);
        failed += (down[unit] & bit) == 0;
        down[unit] |= bit;
    }
}

/* Estimate a rare loss without bias. `expected` is the mean number of copysets that a failure includes. It
 * counts a failure with k copysets k times, so each failure that is drawn gets the weight 1 / k. */
static double estimate_rare_loss(const copysets *sets, double expected, uint64_t *down, dlab_ctx *ctx)
{
    const uint16_t *end = sets->list.rows + sets->list.count;
    dlab_rng rng;
    dlab_stream(ctx, &rng, DLAB_PURPOSE_FAULT, 1);

    /* Choose sets in proportion to their chances, at equal distances along the list. */
    const double offset = dlab_rng_unit(&rng);
    double passed = 0;
    int drawn = 0;
    for (const uint16_t *set = sets->list.rows; set < end; set = next_set(set)) {
        passed += chance_of_set(sets, *set) / expected * FAILURES;
        while (drawn < FAILURES && (drawn + offset < passed || next_set(set) == end))
            fail_with_set(sets, set, UINT64_C(1) << drawn++, down, &rng);
    }

    double included[FAILURES] = { 0 }, weight = 0;
    for (const uint16_t *set = sets->list.rows; set < end; set = next_set(set))
        for (uint64_t rest = failures_including(set, down); rest != 0; rest &= rest - 1)
            included[__builtin_ctzll(rest)]++;
    for (int f = 0; f < FAILURES; f++) weight += 1 / included[f];
    (void)dlab_step(ctx, 1 + sets->count / SETS_PER_STEP);
    return expected * weight / FAILURES;
}

static double loss_of_listed(const copysets *sets, double sampled_loss, dlab_ctx *ctx)
{
    double expected = 0;
    for (uint32_t size = 1; size <= DLAB_COPIES_MAX; size++)
        expected += sets->sets_of_size[size] * chance_of_set(sets, size);
    const bool includes_one_at_most =
        sets->count == 0 ||
        (sets->failures <= DLAB_COPIES_MAX && sets->sets_of_size[sets->failures] == (double)sets->count);
    if (includes_one_at_most) return as_probability(expected);

    uint64_t *down = dlab_alloc(ctx, sets->units, sizeof *down);
    uint32_t *failed = dlab_alloc(ctx, sets->units, sizeof *failed);
    if (down == NULL || failed == NULL) return 0;
    const double work = sets->failures + (double)(sets->list.count + sets->units) / FAILURES;
    if (work <= COUNTING_WORK_MAX * chance_of_set(sets, sets->failures))
        return try_all_failures(sets, down, failed, ctx);
    return expected < 1 ? estimate_rare_loss(sets, expected, down, ctx) : sampled_loss;
}

int dlab_sharding_hash_placement_count_loss(copysets *sets, const dlab_census *census, double sampled_loss,
                                            metrics *m, dlab_ctx *ctx)
{
    const dlab_placement *placement = sets->placement;
    if (!sets->needs_list) sets->keys_of_size[placement->copies] = placement->keys;
    else if (add_slots(sets, census, ctx)) return ctx->err.code;
    double share = 0;
    for (uint32_t size = 1; size <= DLAB_COPIES_MAX; size++)
        share += sets->keys_of_size[size] / placement->keys * chance_of_set(sets, size);

    double loss;
    if (sets->needs_list ? sets->is_incomplete : census->sets == NULL) {
        /* With too many copysets to list, those of different keys or slots count as independent. */
        const double draws =
            fmin(placement->keys, placement->found != NULL ? (double)placement->slots : placement->keys);
        loss = dlab_distribution_any(as_probability(share), draws);
    } else if (sets->needs_list) {
        loss = loss_of_listed(sets, sampled_loss, ctx);
    } else {
        loss = as_probability((double)census->copysets * share);
    }
    m->data_loss = (dlab_ratio){ loss, 1 };
    m->keys_lost = (dlab_ratio){ as_probability(share), 1 };
    return ctx->err.code;
}
