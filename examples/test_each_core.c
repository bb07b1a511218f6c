/* Check one fact about each of the five cores: the simulator, consensus, replication, quorum math and
 * queueing. The program prints nothing if all is well. */
#include <distlab/distlab.h>

/* The mean of a column over ten runs. */
static double mean_of(const dlab_model *model, const char *settings, const char *faults, const char *column)
{
    dlab_study study = { .model = model, .reps = 10, .seed = 1 };
    dlab_study_set_all(&study, settings);
    if (faults != NULL) dlab_study_set(&study, "faults", faults);
    dlab_study_run(&study);
    const double mean = dlab_study_interval(&study, 0, column).mean;
    DLAB_EXPECT(&study.err, study.err.code, ==, DLAB_OK);
    dlab_study_close(&study);
    return mean;
}

/* Events happen in the order of their times. */
static void test_simulator(void)
{
    dlab_memory memory = { 0 };
    dlab_error err = { 0 };
    dlab_scheduler scheduler;
    dlab_event first = { 0 };
    dlab_scheduler_open(&scheduler, &memory, &err);
    dlab_schedule(&scheduler, &(dlab_event){ .time = 2000, .node = 1 }, 0);
    dlab_schedule(&scheduler, &(dlab_event){ .time = 1000, .node = 2 }, 0);
    dlab_next(&scheduler, INT64_MAX, &first);
    DLAB_EXPECT(&err, first.node, ==, 2);
    dlab_scheduler_close(&scheduler);
}

/* Raft goes on when its leader crashes, and violates no invariant. */
static void test_consensus(void)
{
    const char *crash = "kind=crash, node=leader, at=2s";
    DLAB_EXPECT(NULL, mean_of(&dlab_consensus_raft, "nodes=3, duration=5s", crash, "success_ratio"), >, 0.9);
    DLAB_EXPECT(NULL, mean_of(&dlab_consensus_raft, "nodes=3, duration=5s", crash, "violations"), ==, 0);
}

/* Reads can be stale unless their quorums overlap those of writes. */
static void test_replication(void)
{
    const dlab_model *store = &dlab_replication_leaderless_quorum_kv;
    const char *apart = "n=3, r=1, w=1, keys=1, delay=exponential(10ms)";
    const char *overlapping = "n=3, r=2, w=2, keys=1, delay=exponential(10ms)";
    DLAB_EXPECT(NULL, mean_of(store, apart, NULL, "stale_fraction"), >, 0);
    DLAB_EXPECT(NULL, mean_of(store, overlapping, NULL, "stale_fraction"), ==, 0);
}

/* Three of four nodes tolerate a crash or a liar, and give three nines. */
static void test_quorums(void)
{
    const char *three = "choose(3, a, b, c, d)";
    const dlab_quorum_node each = { .crash_probability = 0.01 };
    dlab_quorums system = { .reads = three, .writes = three, .nodes = &each, .node_count = 1 };
    DLAB_EXPECT(&system.err, dlab_quorums_is_quorum(&system, DLAB_QUORUM_FOR_WRITES, "a, c, d"), ==, true);
    DLAB_EXPECT(&system.err, dlab_quorums_intersect(&system), ==, true);
    DLAB_EXPECT(&system.err, dlab_quorums_resilience(&system), ==, 1);
    DLAB_EXPECT(&system.err, dlab_quorums_liars_tolerated(&system), ==, 1);
    DLAB_EXPECT(&system.err, dlab_quorums_availability(&system, DLAB_QUORUM_FOR_BOTH).no, <, 0.001);
    DLAB_EXPECT(&system.err, fabs(dlab_quorums_load(&system, 0.5) - 0.75), <, 1e-9);
}

/* A simulated M/M/1 queue agrees with its formula. */
static void test_queueing(void)
{
    const double simulated = mean_of(&dlab_queueing_station, "arrival_rate=50", NULL, "latency_mean");
    DLAB_EXPECT(NULL, fabs(simulated / dlab_mmc(50, 100, 1).latency - 1), <, 0.05);
}

int main(void)
{
    test_simulator();
    test_consensus();
    test_replication();
    test_quorums();
    test_queueing();
    return 0;
}
