/* The search of Paxos is compared with a specification whose number of states is published: in both,
 * acceptors reach the same combinations of promises and votes. Dropping permanently stale messages and using
 * symmetry must not change them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include <distlab/explorer.h>

#include "walk.h"

#include "models/lab/schedule_explorer/specs/machines.h"
#include "models/consensus/paxos/internal.h"
#include "models/consensus/paxos/search.h"

enum { ACCEPTORS = 3, PATTERNS = 729 }; /* each has promised ballot 0 .. 2, and voted in ballot 0 .. 2 */

static bool seen[PATTERNS];

static uint32_t add(uint32_t pattern, uint32_t promised, uint32_t voted)
{
    return (pattern * 3 + promised) * 3 + voted;
}

static uint32_t count_seen(void)
{
    uint32_t n = 0;
    for (int i = 0; i < PATTERNS; i++) n += seen[i];
    return n;
}

/* The 1b and 2b messages of each acceptor: 4 bits for each ballot, the highest of them a vote. */
static int note_machine(const dlab_machine *m, const void *state)
{
    uint32_t pattern = 0;
    (void)m;
    for (uint32_t a = 0; a < ACCEPTORS; a++) {
        uint16_t sent;
        memcpy(&sent, (const unsigned char *)state + 2 + 2 * a, sizeof sent);
        const uint32_t promised = (sent >> 4 & 15) != 0 ? 2 : (sent & 15) != 0 ? 1 : 0;
        pattern = add(pattern, promised, (sent & 0x80) != 0 ? 2 : (sent & 8) != 0 ? 1 : 0);
    }
    seen[pattern] = true;
    return -1;
}

static int note_core(const dlab_core *core, const dlab_view *view)
{
    uint32_t pattern = 0;
    (void)core;
    for (uint32_t a = 0; a < ACCEPTORS; a++) {
        const paxos_acceptor *s = dlab_view_node(view, 2 + a);
        pattern = add(pattern, s->promised, s->voted);
    }
    seen[pattern] = true;
    return -1;
}

static void explore_machine(void)
{
    const dlab_paxos config = { .acceptors = ACCEPTORS, .values = 1, .ballots = 2 };
    dlab_machine machine = dlab_paxos_machine(&config);
    dlab_error err = { .code = DLAB_OK };
    machine.check = note_machine;
    dlab_exploration x = { .machine = &machine };
    memset(seen, 0, sizeof seen);
    assert_int_equal(dlab_explore(&x, &err), DLAB_OK);
    assert_int_equal(x.verdict, DLAB_VERDICT_YES);
    dlab_exploration_free(&x);
}

static dlab_paxos_search_target target; /* it must not be moved */

static uint64_t explore_core(bool drops_stale, bool symmetry, bool notes)
{
    const dlab_paxos_group group = { .params = { .proposers = 2,
                                                 .acceptors = ACCEPTORS,
                                                 .phase1_quorum = 2,
                                                 .phase2_quorum = 2,
                                                 .timeout = 1 } };
    const dlab_scope scope = { .operations = 2, .in_flight = 16 };
    dlab_cluster *cluster;
    dlab_error err = { .code = DLAB_OK };
    dlab_paxos_search_target_open(&target, &group);
    target.target.stale_stays_stale = drops_stale;
    if (notes) target.core.check = note_core;
    assert_int_equal(dlab_cluster_open(&cluster, &target.target, &scope, 0, &err), DLAB_OK);
    dlab_exploration x = { .machine = dlab_cluster_machine(cluster), .symmetry = symmetry };
    if (notes) memset(seen, 0, sizeof seen);
    assert_int_equal(dlab_explore(&x, &err), DLAB_OK);
    assert_int_equal(x.verdict, DLAB_VERDICT_YES);
    assert_false(dlab_cluster_was_full(cluster));
    const uint64_t states = x.distinct;
    dlab_exploration_free(&x);
    dlab_cluster_close(cluster);
    return states;
}

static void acceptors_end_up_as_in_the_specification(void **state)
{
    bool known[PATTERNS];
    (void)state;
    explore_machine();
    memcpy(known, seen, sizeof seen);
    assert_true(count_seen() > 100);
    (void)explore_core(true, false, true);
    assert_memory_equal(seen, known, sizeof seen);
}

static void reductions_keep_the_same_patterns(void **state)
{
    bool known[PATTERNS];
    (void)state;
    const uint64_t all = explore_core(false, false, true);
    memcpy(known, seen, sizeof seen);
    const uint64_t fresh = explore_core(true, false, true), classes = explore_core(true, true, false);
    assert_memory_equal(seen, known, sizeof seen);
    assert_true(fresh * 4 < all && classes * 4 < fresh && classes * 6 >= fresh);
}

/* Logs and registers under every fault, for the sanitizers to check. */
static void faults_break_nothing(void **state)
{
    static const char *const settings[][2] = {
        { "proposers", "3" },      { "keys", "2" },       { "client_pace", "2000" },
        { "clients", "30" },       { "loss", "0.1" },     { "duplicate", "0.1" },
        { "reorder", "0.1" },      { "crash_rate", "2" }, { "restart", "exponential(50ms)" },
        { "partition_rate", "3" }, { "pause_rate", "2" }, { "partition", "exponential(50ms)" },
        { "timeout", "20ms" },     { "lease", "50ms" },   { "heartbeat_interval", "5ms" },
        { "duration", "1" },       { "heal_time", "1" },  { "cas_fraction", "0.2" },
        { "retry", "eager" },      { "nodes", "none" },   { "read_fraction", "0.5" },
        { "processing", "none" },  { "fsync", "none" },   { "ordering", "none" },
        { "op_timeout", "2" },
    };
    const dlab_model *model = dlab_model_find("consensus.paxos", NULL);
    dlab_error err = { .code = DLAB_OK };
    dlab_layout layout;
    (void)state;
    assert_int_equal(dlab_layout_init(&layout, model->params, &err), DLAB_OK);
    void *params = calloc(1, model->params_size);
    assert_int_equal(dlab_params_default(model, params, &err), DLAB_OK);
    for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++) {
        const dlab_field *f = dlab_layout_find(&layout, settings[i][0], model->name, &err);
        assert_non_null(f);
        if (dlab_field_set_text(f, params, settings[i][1], NULL, NULL, &err)) fail_msg("%s", err.text);
    }
    const dlab_field *protocol = dlab_layout_find(&layout, "protocol", model->name, &err);
    const dlab_field *broken = NULL;
    dlab_layout metrics;
    assert_int_equal(dlab_layout_init(&metrics, model->metrics, &err), DLAB_OK);
    broken = dlab_layout_find(&metrics, "broken", model->name, &err);
    for (int k = 1; protocol->choices[k] != NULL; k++) {
        assert_int_equal(dlab_field_set_text(protocol, params, protocol->choices[k], NULL, NULL, &err),
                         DLAB_OK);
        outcome o = run_rows(&(dlab_sweep){ .threads = 1 }, model, params, 1, 10);
        if (o.err.code) fail_msg("%s", o.err.text);
        for (size_t row = 0; row < 10; row++)
            assert_string_equal(broken->choices[(int)dlab_field_number(broken, metrics_row(&o, row))],
                                "none");
        drop(&o);
    }
    free(params);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(acceptors_end_up_as_in_the_specification),
        cmocka_unit_test(reductions_keep_the_same_patterns),
        cmocka_unit_test(faults_break_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
