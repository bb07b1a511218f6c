/* The timeline of random plans against brute force, which looks at every row in every nanosecond. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include <distlab/disk.h>

#include "components/fault_timeline/fault_timeline.h"

/* Faults begin and end on a grid, so many coincide. Factors are powers of two, so work is exact. */
enum { NODES = 3, ROWS = 14, GRID = 4, SLOTS = 20, END = 3 * GRID * SLOTS, PLANS = 300, READ_NS = 500000 };
enum { ALL_KINDS = DLAB_KINDS_NODE | DLAB_KINDS_LINK | DLAB_KINDS_CLOCK };

typedef struct lab {
    dlab_ctx ctx;
    dlab_memory memory;
    dlab_rows table;
    dlab_pool pool;
    dlab_fault_row rows[ROWS];
    dlab_timeline_plan plan;
    dlab_fault_timeline *timeline;
} lab;

static const dlab_model model = { .name = "lab.timeline", .params = (const dlab_field[]){ DLAB_END } };

static dlab_fault_row row_of(int32_t kind, int64_t node, int64_t at_ns, int64_t lasts_ns)
{
    return (dlab_fault_row){
        .kind = kind,
        .node = node,
        .time = dlab_seconds(at_ns),
        .rate = -1,
        .peer = -1,
        .members = -1,
        .message = -1,
        .amount = INFINITY,
        .duration = { .kind = lasts_ns < 0 ? -1 : DLAB_DIST_CONSTANT, .p = { dlab_seconds(lasts_ns) } },
    };
}

static void prepare(lab *l, uint32_t rows)
{
    memset(l, 0, sizeof *l);
    l->table = (dlab_rows){ l->rows, rows, sizeof *l->rows };
    l->pool = (dlab_pool){ &l->table, 1 };
    l->ctx = (dlab_ctx){ .key = 3,
                         .arena = { .memory = &l->memory },
                         .pool = &l->pool,
                         .model = &model,
                         .steps_max = UINT64_MAX,
                         .poll_at = UINT64_MAX };
    l->plan = (dlab_timeline_plan){ .faults = { 0, 0, rows }, .nodes = NODES, .kinds = ALL_KINDS };
}

static void draw_plan(lab *l, uint64_t seed)
{
    static const int32_t kinds[] = { DLAB_FAULT_CRASH,     DLAB_FAULT_PAUSE,      DLAB_FAULT_PAUSE,
                                     DLAB_FAULT_SLOW,      DLAB_FAULT_ISOLATE,    DLAB_FAULT_ONE_WAY,
                                     DLAB_FAULT_SLOW_LINK, DLAB_FAULT_CLOCK_DRIFT };
    dlab_rng rng;
    dlab_rng_seed(&rng, seed, 0, 0);
    prepare(l, ROWS);
    l->plan.until = seed % 2 == 0 ? GRID * SLOTS * 3 / 4 : 0;
    for (int k = 0; k < ROWS; k++) {
        const int32_t kind = kinds[dlab_rng_below(&rng, sizeof kinds / sizeof *kinds)];
        const int64_t node = (int64_t)dlab_rng_below(&rng, NODES);
        const int64_t at = GRID * (int64_t)dlab_rng_below(&rng, SLOTS);
        const int64_t slots = (int64_t)dlab_rng_below(&rng, 10);
        l->rows[k] = row_of(kind, node, at, slots > 0 ? GRID * slots : -1);
        if (kind == DLAB_FAULT_SLOW) l->rows[k].amount = 0.5;
        if (kind == DLAB_FAULT_SLOW_LINK) l->rows[k].amount = 2;
        if (kind == DLAB_FAULT_CLOCK_DRIFT) l->rows[k].amount = k + 1;
    }
}

static int open_lab(lab *l) { return dlab_timeline_open(&l->timeline, &l->plan, &l->ctx); }

static void close_lab(lab *l)
{
    dlab_arena_free(&l->ctx.arena);
    assert_int_equal(l->memory.used, 0);
}

static bool holds(const lab *l, const dlab_fault_row *r, int32_t kind, uint32_t node, int64_t time)
{
    const int64_t at = dlab_ns(r->time);
    return r->kind == kind && r->node == node && at <= time && (l->plan.until == 0 || time < l->plan.until) &&
           (r->duration.kind < 0 || time < at + dlab_ns(r->duration.p[0]));
}

static int count(const lab *l, int32_t kind, uint32_t node, int64_t time)
{
    int found = 0;
    for (int k = 0; k < ROWS; k++) found += holds(l, &l->rows[k], kind, node, time);
    return found;
}

static bool is_stopped_for_good(const lab *l, uint32_t node, int64_t time)
{
    for (const dlab_fault_row *r = l->rows; r < l->rows + ROWS; r++)
        if (r->duration.kind < 0 &&
            (holds(l, r, DLAB_FAULT_CRASH, node, time) || holds(l, r, DLAB_FAULT_PAUSE, node, time)))
            return true;
    return false;
}

static void expect_state(const lab *l, dlab_node_state state, uint32_t node, int64_t time)
{
    uint32_t crashes = 0;
    for (int64_t t = 0; t <= time; t += GRID)
        crashes += count(l, DLAB_FAULT_CRASH, node, t) > 0 && count(l, DLAB_FAULT_CRASH, node, t - 1) == 0;
    assert_int_equal(state.crashes, crashes);
    assert_int_equal(state.crashed, count(l, DLAB_FAULT_CRASH, node, time) > 0);
    assert_int_equal(state.paused, count(l, DLAB_FAULT_PAUSE, node, time) > 0);
    assert_int_equal(state.isolated, count(l, DLAB_FAULT_ISOLATE, node, time) > 0);
    assert_int_equal(state.stopped_for_good, is_stopped_for_good(l, node, time));
    assert_true(state.slow * (1 << count(l, DLAB_FAULT_SLOW, node, time)) == 1 && state.since <= time);
}

static void expect_links_and_clock(const lab *l, const dlab_fault_cursor *c, uint32_t from, int64_t time)
{
    const uint32_t to = (from + 1) % NODES;
    const bool cut = count(l, DLAB_FAULT_ISOLATE, from, time) + count(l, DLAB_FAULT_ISOLATE, to, time) +
                         count(l, DLAB_FAULT_ONE_WAY, from, time) >
                     0;
    assert_int_equal(dlab_cursor_cuts(c, from, to), cut);
    assert_int_equal(dlab_cursor_loses(c, from, to, NULL), cut);
    assert_int_equal(dlab_cursor_delay(c, from, to, 5), 5 << count(l, DLAB_FAULT_SLOW_LINK, from, time));
    const dlab_fault_row *latest = NULL;
    for (const dlab_fault_row *r = l->rows; r < l->rows + ROWS; r++)
        if (holds(l, r, DLAB_FAULT_CLOCK_DRIFT, from, time) && (latest == NULL || r->time >= latest->time))
            latest = r;
    assert_true(dlab_cursor_drift(c, from, -7) == (latest != NULL ? latest->amount : -7));
}

static void expect_cursor(const lab *l, dlab_fault_cursor *c, int64_t time)
{
    uint32_t stopped = 0, for_good = 0;
    dlab_cursor_seek(c, time);
    for (uint32_t node = 0; node < NODES; node++) {
        const bool stops =
            count(l, DLAB_FAULT_CRASH, node, time) + count(l, DLAB_FAULT_PAUSE, node, time) > 0;
        expect_state(l, dlab_cursor_state(c, node), node, time);
        expect_links_and_clock(l, c, node, time);
        assert_int_equal(dlab_cursor_stops(c, node), stops);
        stopped += stops;
        for_good += is_stopped_for_good(l, node, time);
    }
    assert_int_equal(dlab_cursor_stopped(c, false), stopped);
    assert_int_equal(dlab_cursor_stopped(c, true), for_good);
    assert_int_equal(dlab_timeline_stopped(l->timeline, time), stopped);
}

static void cursors_and_times_see_the_faults_in_progress(void **state)
{
    (void)state;
    static lab l;
    for (uint64_t seed = 0; seed < PLANS; seed++) {
        dlab_fault_cursor ahead, behind;
        draw_plan(&l, seed);
        assert_int_equal(dlab_cursor_open_plan(&ahead, &l.plan, &l.ctx), DLAB_OK);
        l.timeline = ahead.timeline;
        assert_int_equal(dlab_cursor_open(&behind, l.timeline), DLAB_OK);
        for (int64_t time = 0; time < END / 2; time += 3) {
            const int64_t any = time * 37 % END;
            const uint32_t node = (uint32_t)(time / 3 % NODES);
            expect_cursor(&l, &ahead, time);
            expect_state(&l, dlab_timeline_state(l.timeline, node, any), node, any);
            dlab_cursor_rewind(&behind);
            expect_cursor(&l, &behind, time / 2);
        }
        close_lab(&l);
    }
}

/* Work in steps of 1 ns. A remainder below half a step is done in no time, as the timeline rounds. */
static dlab_node_work work_by_steps(const lab *l, uint32_t node, int64_t from, int64_t work, bool retries)
{
    int64_t left = work, start = -1;
    for (int64_t time = from; time < END; time++) {
        if (count(l, DLAB_FAULT_CRASH, node, time) > 0) {
            if (!retries) return (dlab_node_work){ start, time, true };
            left = work;
            start = -1;
        } else if (count(l, DLAB_FAULT_PAUSE, node, time) == 0) {
            const int64_t speed = 1 << count(l, DLAB_FAULT_SLOW, node, time);
            if (start < 0) start = time;
            if (2 * left < speed) return (dlab_node_work){ start, time, false };
            left -= speed;
            if (2 * left < speed) return (dlab_node_work){ start, time + 1, false };
        }
    }
    return (dlab_node_work){ start, DLAB_TIME_MAX, false };
}

static void expect_work(dlab_node_work found, dlab_node_work wanted)
{
    assert_int_equal(found.start, wanted.start);
    assert_int_equal(found.end, wanted.end);
    assert_int_equal(found.failed, wanted.failed);
}

static void work_ends_when_its_last_step_does(void **state)
{
    (void)state;
    static lab l;
    int failed = 0, endless = 0;
    for (uint64_t seed = 0; seed < PLANS; seed++) {
        draw_plan(&l, seed);
        assert_int_equal(open_lab(&l), DLAB_OK);
        for (int64_t k = 0; k < 60; k++) {
            const uint32_t node = (uint32_t)(k % NODES);
            const int64_t from = k * 23 % (END / 2), work = k % 4 == 0 ? 0 : k % 29;
            const dlab_node_work first = work_by_steps(&l, node, from, work, false);
            const dlab_node_work last = work_by_steps(&l, node, from, work, true);
            expect_work(dlab_timeline_attempt(l.timeline, node, from, work), first);
            expect_work(dlab_timeline_retry(l.timeline, node, from, work), last);
            int64_t crash = from;
            while (crash <= from + work && count(&l, DLAB_FAULT_CRASH, node, crash) == 0) crash++;
            assert_int_equal(dlab_timeline_next_crash(l.timeline, node, from, from + work),
                             crash <= from + work ? crash : INT64_MAX);
            failed += first.failed;
            endless += last.end == DLAB_TIME_MAX;
        }
        close_lab(&l);
    }
    assert_true(failed > PLANS && endless > 10);
}

static void without_a_plan_nothing_is_allocated(void **state)
{
    (void)state;
    static lab l;
    dlab_fault_cursor c;
    prepare(&l, 0);
    assert_int_equal(dlab_cursor_open_plan(&c, &l.plan, &l.ctx), DLAB_OK);
    assert_true(c.timeline == NULL && c.due == INT64_MAX && l.memory.allocations == 0);
    assert_true(dlab_node_is_up(dlab_cursor_state(&c, 1)) && dlab_timeline_state(NULL, 1, 9).slow == 1);
    assert_int_equal(dlab_timeline_done(NULL, 1, 9, 4), 13);
    assert_int_equal(dlab_timeline_next_crash(NULL, 1, 0, 9), INT64_MAX);
}

static void the_last_of_the_most_nodes_can_fail(void **state)
{
    (void)state;
    static lab l;
    prepare(&l, 1);
    l.rows[0] = row_of(DLAB_FAULT_CRASH, -1, 5, 5);
    l.rows[0].target = DLAB_TARGET_EACH;
    l.plan.nodes = 65535;
    assert_int_equal(open_lab(&l), DLAB_OK);
    assert_int_equal(dlab_timeline_stopped(l.timeline, 9), 65535);
    assert_int_equal(dlab_timeline_done(l.timeline, 65534, 0, 6), 16);
    close_lab(&l);
}

static void expect_refusal(lab *l, const char *words)
{
    assert_true(open_lab(l) != DLAB_OK && l->timeline == NULL);
    assert_non_null(strstr(l->ctx.err.text, words));
    close_lab(l);
    prepare(l, 1);
    l->rows[0] = row_of(DLAB_FAULT_CRASH, 0, 5, 5);
}

static void plans_that_do_not_fit_are_refused(void **state)
{
    (void)state;
    static lab l;
    prepare(&l, 1);
    l.rows[0] = row_of(DLAB_FAULT_PARTITION, -1, 5, 5);
    l.plan.nodes = DLAB_NODES_MAX + 1;
    expect_refusal(&l, "split at most 16384 nodes");
    l.plan.nodes = 65536;
    expect_refusal(&l, "at most 65535 nodes");
    l.rows[0].disk = DLAB_KEEP_NOTHING;
    expect_refusal(&l, "no disks");
    l.plan.kinds = 1u << DLAB_FAULT_SLOW;
    expect_refusal(&l, "knows no crash");
}

/* Read a drawn plan that needs several blocks of the arena, with request number `fail_at` refused. Each
 * isolation is a request, so refusing all requests takes time in the square of READ_NS. */
static int read_drawn_plan(uint64_t fail_at, int64_t until)
{
    static lab l;
    dlab_fault_cursor c;
    prepare(&l, 2);
    l.memory.fail_at = fail_at;
    l.plan.until = until;
    for (int k = 0; k < 2; k++) {
        l.rows[k] = row_of(k == 0 ? DLAB_FAULT_CRASH : DLAB_FAULT_ISOLATE, -1, 0, 1000);
        l.rows[k].target = DLAB_TARGET_EACH;
        l.rows[k].rate = 1e6;
    }
    (void)dlab_cursor_open_plan(&c, &l.plan, &l.ctx);
    for (int64_t time = 0; time < READ_NS; time += 10000) {
        dlab_cursor_seek(&c, time);
        assert_true(dlab_timeline_done(c.timeline, 1, time, 500) >= time + 500);
        if (l.ctx.err.code) continue;
        assert_int_equal(dlab_cursor_stops(&c, 2), dlab_timeline_state(c.timeline, 2, time).crashed);
    }
    close_lab(&l);
    return l.ctx.err.code;
}

static void each_allocation_can_fail(void **state)
{
    (void)state;
    for (int64_t until = 0; until < READ_NS; until += READ_NS * 4 / 5) {
        uint64_t fail_at = 1;
        for (int code; (code = read_drawn_plan(fail_at, until)) != DLAB_OK; fail_at++)
            assert_int_equal(code, DLAB_ENOMEM);
        assert_true(fail_at > 5);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(cursors_and_times_see_the_faults_in_progress),
        cmocka_unit_test(work_ends_when_its_last_step_does),
        cmocka_unit_test(without_a_plan_nothing_is_allocated),
        cmocka_unit_test(the_last_of_the_most_nodes_can_fail),
        cmocka_unit_test(plans_that_do_not_fit_are_refused),
        cmocka_unit_test(each_allocation_can_fail),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
