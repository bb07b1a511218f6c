/* The monitor of a Raft run, which checks only the server that acted, is compared with one that scans all
 * servers after every event. Both observe the same world, whose servers crash, pause and are cut off. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "components/raft/monitor.h"
#include "raft_small.h"
#include "stage.h"

enum { MS = 1000000 };
enum { PAUSE, WAKE, CRASH, RESTART, CUT, MEND }; /* each fault is followed by its end */

static uint64_t event_fault(const dlab_event *e) { return e->a; }

static int inject(void *arg, dlab_world *w, const dlab_event *e)
{
    (void)arg;
    switch (event_fault(e)) {
    case PAUSE: return dlab_world_pause(w, e->node);
    case WAKE: return dlab_world_wake(w, e->node);
    case CRASH: return dlab_world_crash(w, e->node, DLAB_KEEP_SYNCED);
    case RESTART: return dlab_world_restart(w, e->node);
    default:
        for (uint32_t to = 0; to < 3; to++)
            dlab_net_cut(&w->net, e->node, to, event_fault(e) == CUT ? 1 : -1);
        return DLAB_OK;
    }
}

static void plan_faults(stage *s)
{
    dlab_rng rng;
    dlab_rng_open(&rng, s->ctx.key, DLAB_PURPOSE_FAULT, 0);
    for (int k = 0; k < 10; k++) {
        const uint64_t kind = 2 * dlab_rng_below(&rng, 3);
        const uint32_t i = (uint32_t)dlab_rng_below(&rng, 3);
        const int64_t at = MS * (int64_t)dlab_rng_below(&rng, 6000);
        assert_int_equal(dlab_world_at(&s->world, at, DLAB_EVENT_MODEL, i, kind, 0), DLAB_OK);
        assert_int_equal(dlab_world_at(&s->world, at + 600 * MS, DLAB_EVENT_MODEL, i, kind + 1, 0), DLAB_OK);
    }
}

static void open_monitor(dlab_raft_monitor *x, const dlab_raft *raft, dlab_raft_metrics *m, dlab_ctx *ctx)
{
    memset(x, 0, sizeof *x);
    memset(m, 0, sizeof *m);
    assert_int_equal(dlab_histogram_open(&m->commit_latency, &ctx->arena, &ctx->err), DLAB_OK);
    assert_int_equal(dlab_histogram_open(&m->downtime, &ctx->arena, &ctx->err), DLAB_OK);
    assert_int_equal(dlab_raft_monitor_open(x, raft, m, ctx), DLAB_OK);
}

static void assert_same(const dlab_raft_monitor *x, const dlab_raft_monitor *y)
{
    assert_memory_equal(x->last, y->last, sizeof x->last);
    assert_true(x->leader == y->leader && x->repaired == y->repaired && x->m->leaders == y->m->leaders);
    assert_true(x->m->two_leaders == y->m->two_leaders && x->outage.server == y->outage.server);
    assert_true(x->outage.unserved == y->outage.unserved && x->outage.stalled == y->outage.stalled);
    assert_int_equal(x->m->commit_latency.sum[0], y->m->commit_latency.sum[0]);
    assert_int_equal(x->m->downtime.sum[0], y->m->downtime.sum[0]);
}

static void checking_the_actor_equals_a_full_scan(void **state)
{
    int64_t leaders = 0, commits = 0;
    double rivals = 0;
    (void)state;
    for (uint64_t key = 0; key < 20; key++) {
        dlab_raft raft = small_raft();
        dlab_raft_monitor quick, thorough;
        dlab_raft_metrics m[2];
        stage s;
        raft.clients.think_ns = 40 * MS;
        raft.clients.retry_ns = 100 * MS;
        raft.clients.give_up_ns = 500 * MS;
        dlab_raft_lay_out(&raft);
        set_stage(&s, dlab_raft_core(&raft), "exponential(2ms)", key);
        s.setup.trace_table = -1;
        s.setup.on_event = inject;
        open_stage(&s);
        plan_faults(&s);
        open_monitor(&quick, &raft, &m[0], &s.ctx);
        open_monitor(&thorough, &raft, &m[1], &s.ctx);
        while (dlab_world_step(&s.world, INT64_C(7000) * MS) == 1) {
            thorough.settled = false;
            dlab_raft_monitor_leader(&quick, &s.world);
            dlab_raft_monitor_leader(&thorough, &s.world);
            assert_same(&quick, &thorough);
        }
        assert_int_equal(s.ctx.err.code, DLAB_OK);
        leaders += m[0].leaders;
        commits += m[0].commit_latency.count;
        rivals += m[0].two_leaders;
        close_stage(&s);
    }
    assert_true(leaders > 40 && commits > 1000 && rivals > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(checking_the_actor_equals_a_full_scan) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
