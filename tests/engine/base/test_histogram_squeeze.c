/* Squeezed cells give the same results as whole ones, in less memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <stdbool.h>
#include <string.h>

#include <distlab/histogram.h>
#include <distlab/random.h>

#include "engine/base/drain.h"

typedef struct fixture {
    dlab_memory memory;
    dlab_arena arena;
    dlab_buffer pool;
    dlab_error err;
} fixture;

static void begin(fixture *f)
{
    *f = (fixture){ .pool.row_size = sizeof(uint64_t) };
    f->arena.memory = &f->memory;
}

static void end(fixture *f)
{
    dlab_buffer_free(&f->pool, &f->memory);
    dlab_arena_free(&f->arena);
    assert_int_equal(f->memory.used, 0);
}

static const uint64_t *pool_of(const fixture *f) { return (const uint64_t *)(const void *)f->pool.rows; }

/* The same values twice: with whole cells and squeezed. */
static void record(fixture *f, const int64_t *values, size_t n, dlab_histogram *whole, dlab_histogram *small)
{
    assert_int_equal(dlab_histogram_open(whole, &f->arena, &f->err), DLAB_OK);
    assert_int_equal(dlab_histogram_open(small, &f->arena, &f->err), DLAB_OK);
    dlab_histogram_record_all(whole, values, n);
    dlab_histogram_record_all(small, values, n);
    assert_int_equal(dlab_histogram_pack(whole, &f->pool, &f->memory, &f->err), DLAB_OK);
    assert_int_equal(dlab_histogram_squeeze(small, &f->pool, &f->memory, &f->err), DLAB_OK);
}

static void assert_same_merged(fixture *f, const dlab_histogram *whole, const dlab_histogram *small)
{
    dlab_histogram left, right;
    assert_int_equal(dlab_histogram_open(&left, &f->arena, &f->err), DLAB_OK);
    assert_int_equal(dlab_histogram_open(&right, &f->arena, &f->err), DLAB_OK);
    dlab_histogram_merge(&left, whole, pool_of(f));
    dlab_histogram_merge(&left, small, pool_of(f));
    for (int i = 0; i < 2; i++) dlab_histogram_merge(&right, whole, pool_of(f));
    assert_int_equal(left.count, right.count);
    assert_memory_equal(left.cells.counts, right.cells.counts, DLAB_HISTOGRAM_BUCKETS * sizeof(uint64_t));
}

/* Few values and many, near each other and from all of int64_t, negative ones too. */
static void both_forms_answer_alike(void **state)
{
    (void)state;
    enum { N_MAX = 20000 };
    static int64_t values[N_MAX];
    dlab_rng rng;
    dlab_rng_open(&rng, 17, DLAB_PURPOSE_SAMPLE, 0);
    for (int trial = 0; trial < 200; trial++) {
        fixture f;
        begin(&f);
        const size_t n = 1 + dlab_rng_below(&rng, trial % 10 == 0 ? N_MAX : 300);
        const unsigned shift = 1 + (unsigned)dlab_rng_below(&rng, 62);
        const bool spread = trial % 3 == 0;
        for (size_t i = 0; i < n; i++) {
            values[i] = (int64_t)(dlab_rng_u64(&rng) >> (spread ? 1 + dlab_rng_below(&rng, 63) : shift));
            if (trial % 5 == 0 && i % 7 == 0) values[i] = -values[i];
        }
        dlab_histogram whole, small;
        record(&f, values, n, &whole, &small);
        assert_true(small.used <= whole.used);
        for (int k = 0; k <= 200; k++) {
            const double q = k / 200.0;
            const double x = dlab_histogram_quantile(&whole, pool_of(&f), q);
            assert_true(x == dlab_histogram_quantile(&small, pool_of(&f), q));
            assert_true(dlab_histogram_cdf(&whole, pool_of(&f), x) ==
                        dlab_histogram_cdf(&small, pool_of(&f), x));
        }
        assert_same_merged(&f, &whole, &small);
        end(&f);
    }
}

/* Counts and gaps at both sides of every step in their length. */
static void long_gaps_and_high_counts_survive(void **state)
{
    (void)state;
    static const uint64_t counts[] = { 1, 14, 15, 16, 142, 143, 144, 1ULL << 20, 1ULL << 62 };
    enum { N = sizeof counts / sizeof counts[0] };
    for (uint32_t gap = 1; gap < 900; gap += gap < 160 ? 1 : 97) {
        fixture f;
        begin(&f);
        dlab_histogram h, back;
        assert_int_equal(dlab_histogram_open(&h, &f.arena, &f.err), DLAB_OK);
        assert_int_equal(dlab_histogram_open(&back, &f.arena, &f.err), DLAB_OK);
        for (uint32_t i = 0; i < N; i++) {
            dlab_histogram_record(&h, dlab_histogram_edge(i * gap));
            h.cells.counts[i * gap] = counts[i];
        }
        uint64_t *const recorded = h.cells.counts;
        assert_int_equal(dlab_histogram_squeeze(&h, &f.pool, &f.memory, &f.err), DLAB_OK);
        dlab_histogram_merge(&back, &h, pool_of(&f));
        assert_memory_equal(back.cells.counts, recorded, DLAB_HISTOGRAM_BUCKETS * sizeof(uint64_t));
        end(&f);
    }
}

/* Draining has its own code where the processor has wide vectors. Gaps and counts lie around every size at
 * which a cell needs another byte; the largest counts are left to the portable code. */
static void draining_gives_the_same_bytes_and_leaves_no_cell(void **state)
{
    (void)state;
    static const uint64_t gaps[] = { 1, 2, 18, 70, 160, 3000 };
    static const uint64_t counts[] = { 1, 3, 17, 150, 20000, UINT64_C(1) << 33 };
    static const uint64_t zeros[DLAB_HISTOGRAM_BUCKETS];
    dlab_rng rng;
    dlab_rng_open(&rng, 23, DLAB_PURPOSE_SAMPLE, 0);
    for (int trial = 0; trial < 720; trial++) {
        fixture f;
        dlab_histogram h;
        begin(&f);
        assert_int_equal(dlab_histogram_open(&h, &f.arena, &f.err), DLAB_OK);
        uint64_t at = trial % 5 == 0 ? 0 : dlab_rng_below(&rng, DLAB_HISTOGRAM_BUCKETS);
        for (uint64_t left = 1 + dlab_rng_below(&rng, trial % 7 < 3 ? 40 : 9000);
             left > 0 && at < DLAB_HISTOGRAM_BUCKETS;
             left--, at += 1 + dlab_rng_below(&rng, gaps[trial % 6])) {
            const uint64_t more = dlab_rng_below(&rng, counts[trial / 6 % 6]);
            dlab_histogram_record(&h, dlab_histogram_edge((uint32_t)at));
            h.cells.counts[at] += more;
            h.count += (int64_t)more;
        }
        dlab_histogram squeezed = h, drained = h;
        assert_int_equal(dlab_histogram_squeeze(&squeezed, &f.pool, &f.memory, &f.err), DLAB_OK);
        assert_int_equal(dlab_histogram_drain(&drained, &f.pool, &f.memory, &f.err), DLAB_OK);
        assert_int_equal(drained.first, squeezed.first);
        assert_int_equal(drained.used, squeezed.used);
        assert_memory_equal(pool_of(&f) + drained.cells.at, pool_of(&f), squeezed.used * sizeof(uint64_t));
        assert_int_equal(memcmp(h.cells.counts, zeros, sizeof zeros), 0);
        end(&f);
    }
}

static void an_empty_histogram_takes_no_cells(void **state)
{
    (void)state;
    fixture f;
    begin(&f);
    dlab_histogram whole, small;
    record(&f, NULL, 0, &whole, &small);
    assert_int_equal(small.used, 0);
    assert_true(isnan(dlab_histogram_quantile(&small, pool_of(&f), 0.5)));
    end(&f);
}

static void a_refused_allocation_leaves_the_recording_and_the_pool(void **state)
{
    (void)state;
    static int64_t values[3000];
    for (int i = 0; i < 3000; i++) values[i] = (int64_t)i * i * i;
    int failed = 0;
    for (uint64_t fail_at = 2; fail_at < 12; fail_at++) {
        fixture f;
        begin(&f);
        dlab_histogram h;
        f.memory.fail_at = fail_at;
        if (dlab_histogram_open(&h, &f.arena, &f.err) == DLAB_OK) {
            dlab_histogram_record_all(&h, values, 3000);
            if (dlab_histogram_squeeze(&h, &f.pool, &f.memory, &f.err) != DLAB_OK) {
                failed++;
                assert_int_equal(f.err.code, DLAB_ENOMEM);
                assert_int_equal(f.pool.count, 0);
                assert_int_equal(dlab_histogram_squeeze(&h, &f.pool, &f.memory, NULL), DLAB_OK);
            }
            assert_true(dlab_histogram_quantile(&h, pool_of(&f), 1) == (double)values[2999]);
        }
        end(&f);
    }
    assert_true(failed > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_forms_answer_alike),
        cmocka_unit_test(long_gaps_and_high_counts_survive),
        cmocka_unit_test(draining_gives_the_same_bytes_and_leaves_no_cell),
        cmocka_unit_test(an_empty_histogram_takes_no_cells),
        cmocka_unit_test(a_refused_allocation_leaves_the_recording_and_the_pool),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
