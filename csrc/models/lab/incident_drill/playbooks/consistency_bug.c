/* Playbook: customers report results that cannot happen, and every dashboard is green. A release has put one
 * of six bugs into one of three stores. The player has to provoke it in a test, and needs the right fault and
 * the right checker for that.
 *
 * Profiles are a replication.leader_follower_store that guarantees read-your-writes, locks a consensus.raft
 * that guarantees linearizability, and the ledger a serializable transactions.engine. Of each
 * hour in production only the worst second is simulated, in which a store meets all its rare conditions at
 * once. Each such second is a run of its own, with the code that is deployed in the middle of the hour. A
 * test is TRIES runs under one condition. The checkers examine the histories of all these runs. */
#include <math.h>

#include <distlab/client_watch.h>
#include <distlab/session.h>

#include "components/raft/raft.h"
#include "models/lab/incident_drill/playbook.h"

enum { HOUR = 3600, HOURS = 12, PAGED = 4 * HOUR, TRIES = 4, TRANSACTIONS = 50 /* as in setups */ };

enum { PROFILES, LOCKS, ACCOUNTS, STORES };
static const dlab_drill_place places[] = {
    { "profiles", "A leader with two followers, which answer reads. It promises read-your-writes." },
    { "locks", "Three Raft servers. They promise linearizability." },
    { "ledger", "A database with transactions. It promises serializability." },
    { NULL, NULL },
};

/* Store k has the causes 2k and 2k + 1. */
enum { TOKEN_UNCHECKED, TOKEN_FORGOTTEN, DEPOSED_LEADER, DOUBLE_APPLY, WRITE_SKEW, LOST_UPDATE, CAUSES };
static const dlab_drill_cause causes[] = {
    { "token_unchecked", "Followers answer without comparing their position with the session's token.",
      DLAB_PLACE_BIT(PROFILES), 0 },
    { "token_forgotten", "After a failover, the tokens of the previous leader count as fulfilled.",
      DLAB_PLACE_BIT(PROFILES), 0 },
    { "deposed_leader", "A leader answers reads without asking whether it still leads.",
      DLAB_PLACE_BIT(LOCKS), 0 },
    { "double_apply", "A command that a client sends again is executed again.", DLAB_PLACE_BIT(LOCKS), 0 },
    { "write_skew", "Transactions run under snapshot isolation, which does not check what they read.",
      DLAB_PLACE_BIT(ACCOUNTS), 0 },
    { "lost_update", "A transaction may overwrite a row that has changed since its snapshot.",
      DLAB_PLACE_BIT(ACCOUNTS), 0 },
    { .name = NULL },
};
static const char *const planted[CAUSES] = {
    "read_routing=any",
    "bug=token_ignored_after_failover",
    "bug=read_index_without_quorum",
    "bug=retry_without_session",
    "isolation=snapshot",
    "isolation=snapshot, bug=no_first_committer_check",
};

/* The tests, and then one patch for each cause. */
enum { SOAK, SLOW_REPLICA, CRASH_LEADER, ISOLATE_LEADER, DROP_MESSAGES, HOT_KEYS, TESTS };
enum { RESTORE = TESTS + CAUSES, PRODUCTION = TESTS };
#define ALL DLAB_PLACES(PROFILES, ACCOUNTS)
#define REPLICATED DLAB_PLACES(PROFILES, LOCKS)
#define TEST .takes = HOUR / 2, .probe = true
static const dlab_drill_action actions[] = {
    { "test_load", "Test a store under twice its load, without faults.", ALL, TEST },
    { "test_slow_replica", "Test a store with one replica that falls behind.", REPLICATED, TEST },
    { "test_crash_leader", "Test a store whose leader crashes while a replica is behind.", REPLICATED, TEST },
    { "test_isolate_leader", "Test a store whose leader is cut off from the other servers.", REPLICATED,
      TEST },
    { "test_drop_messages", "Test a store on a network that loses messages.", REPLICATED, TEST },
    { "test_hot_keys", "Test a store with all clients on a few keys.", ALL, TEST },
    { "wait_for_position", "Patch profiles: followers wait for the position of the session.", .takes = HOUR },
    { "keep_old_tokens", "Patch profiles: positions stay valid across a failover.", .takes = HOUR },
    { "confirm_leadership", "Patch locks: a leader asks a majority before it answers a read.",
      .takes = HOUR },
    { "deduplicate", "Patch locks: servers remember the last command of each client.", .takes = HOUR },
    { "validate_reads", "Patch the ledger: add the checks of reads to a sound snapshot isolation.",
      .takes = HOUR },
    { "validate_writes", "Patch the ledger: restore the check of writes, and what builds on it.",
      .takes = HOUR },
    { "restore_backup", "Restore the data of a store from the start of the day.", ALL, HOUR, .unsafe = true },
    { .name = NULL },
};

enum { COMPLAINTS, SUCCESS_RATIO, LATENCY };
static const dlab_drill_signal signals[] = {
    { "complaints", NULL, "Impossible results that customers reported in this hour.", .exact = true },
    { "success_ratio", NULL, "Share of operations that succeeded in the worst second.", .share = true,
      .optional = true },
    { "latency", "s", "Median time of an operation in the worst second.", .optional = true },
    { .name = NULL },
};

enum { INVARIANTS, TICKET, RELEASED, LINEARIZABILITY, SESSIONS, ISOLATION, OVERWRITES, WITNESSES };
/* A failed test also names its store and condition: two sentences for each test, one for each checker. */
#define WITNESS(name, text)                           \
    {                                                 \
        name, "Witness in " text, DLAB_DRILL_PROBE, 0 \
    }
#define OF_COPIES(name, test)                                       \
    WITNESS(name "_session", test ": a read misses its own write"), \
        WITNESS(name "_order", test ": not linearizable")
#define OF_ACCOUNTS(name, test)                        \
    WITNESS(name "_cycle", test ": not serializable"), \
        WITNESS(name "_version", test ": a version is replaced twice")
#define OF_STORE(store)                                                                                    \
    OF_COPIES(store "_load", store " under load"), OF_COPIES(store "_slow", store " with a slow replica"), \
        OF_COPIES(store "_crash", store " with a crashed leader"),                                         \
        OF_COPIES(store "_cut", store " with the leader cut off"),                                         \
        OF_COPIES(store "_drop", store " with lost messages"),                                             \
        OF_COPIES(store "_hot", store " with hot keys")
static const dlab_drill_sentence sentences[] = {
    { "promises", "Profiles promise read-your-writes, locks linearizability, and the ledger serializability.",
      DLAB_DRILL_FACT, 0 },
    { "ticket", "A customer reports a result that contradicts an earlier one", DLAB_DRILL_WARNING, 1 },
    { "released", "Weekly release deployed", DLAB_DRILL_INFO, 0 },
    { "linearizability", "Linearizability checker: {a:.0f} of {b:.0f} histories fail", DLAB_DRILL_PROBE, 0 },
    { "sessions", "Session checker: {a:.0f} of {b:.0f} histories break read-your-writes", DLAB_DRILL_PROBE,
      0 },
    { "isolation", "Isolation checker: {a:.0f} of {b:.0f} histories are not serializable", DLAB_DRILL_PROBE,
      0 },
    { "overwrites", "Isolation checker: in {a:.0f} of {b:.0f}, two transactions replaced the same version",
      DLAB_DRILL_PROBE, 0 },
    OF_STORE("profiles"),
    OF_STORE("locks"),
    OF_ACCOUNTS("ledger_load", "the ledger under load"),
    OF_ACCOUNTS("ledger_hot", "the ledger with hot keys"),
    { .name = NULL },
};

static const char *const setups[STORES] = {
    "replication.leader_follower_store(ack=majority, read_routing=token, keys=40, write_rate=100, "
    "think_time=0.3, processing=none, fsync=0, own_connections=false, retry_timeout=none, "
    "apply_time=1ms, failover_timeout=0.1, heartbeat_interval=0.02, op_timeout=0.3, duration=0.9, warmup=0, "
    "check_history=true",
    "consensus.raft(nodes=3, clients=12, client_pace=300, keys=2, read_fraction=0.6, check_quorum=false, "
    "election_timeout=0.06, election_spread=0.03, heartbeat_interval=0.025, fsync=0, delay=1ms, "
    "retry_timeout=0.02, cold_start=true, storage=sync, batch_while_busy=false, commit_notice=at_once, "
    "append_resend=eager, resend=on_timeout, batch=64, pipeline=8, "
    "op_timeout=0.3, log_capacity=512, snapshot_every=400, duration=0.9, warmup=0, heal_time=0, "
    "processing=none, ordering=none, stop_on_violation=false",
    ("transactions.engine(isolation=ssi, transaction_count=50, concurrency=6, ops=3, keys=100000, zipf=0, "
     "max_attempts=10"),
};
#define CRASH "faults=(kind=crash, target=leader, time=0.5, duration=1)"
#define ISOLATE "faults=(kind=isolate, target=leader, time=0.5, duration=1)"
#define BEHIND "faults+=(kind=slow_link, node=0, time=0.1, duration=1, amount=10)"
static const char *const conditions[STORES][TESTS + 1] = {
    { "write_rate*=2", "slow_follower=40", "slow_follower=40, " CRASH, ISOLATE, "loss=0.01", "keys=2",
      "slow_follower=40, " CRASH },
    { "client_pace*=2", BEHIND, CRASH ", " BEHIND, ISOLATE, "loss=0.15", "keys=1", "loss=0.1, " ISOLATE },
    { [SOAK] = "concurrency*=2", [HOT_KEYS] = "keys=6", [PRODUCTION] = "keys=6" },
};

/* What the checkers and the model's own metrics say about one run. */
typedef struct finding {
    bool known, not_linearizable, overwrites, repeats;
    bool inner;              /* the model has reported a violation of one of its own invariants */
    double anomalies, first; /* violations of the store's guarantee; time of the first, s */
    double operations, writes, recounted, success_ratio, latency;
} finding;

typedef struct state {
    finding hours[STORES][HOURS][2]; /* without and with the bug; a run is never repeated */
} state;

/* Count the reads that miss their session's own write. */
static int check_sessions(dlab_drill *d, finding *f)
{
    dlab_ctx *ctx = d->ctx;
    const dlab_drill_table table = dlab_drill_table_of(d, "history");
    const dlab_client_event *events = table.rows;
    const dlab_session_options options = { .guarantees = 1u << DLAB_GUARANTEE_READ_YOUR_WRITES,
                                           .initial = dlab_int(0),
                                           .skip_ambiguous = true };
    dlab_history history;
    dlab_session_result result;
    (void)dlab_history_open(&history, ctx->arena.memory, &ctx->err);
    for (const dlab_client_event *e = events; e < events + table.count && !ctx->err.code; e++) {
        const dlab_history_event event = { .time = dlab_ns(e->time),
                                           .process = e->process,
                                           .key = dlab_int(e->key),
                                           .value = e->value < 0 ? dlab_nil() : dlab_int(e->value),
                                           .f = e->f == 0 ? DLAB_F_READ : DLAB_F_WRITE,
                                           .type = e->type };
        f->operations += e->type == DLAB_HISTORY_INVOKE;
        f->writes += e->type == DLAB_HISTORY_OK && e->f != 0;
        (void)dlab_history_event_add(&history, &event, &ctx->err);
    }
    if (!ctx->err.code && !dlab_step(ctx, table.count) && !dlab_history_complete(&history, &ctx->err) &&
        !dlab_check_sessions(&history, &options, ctx->arena.memory, &result, &ctx->err)) {
        for (size_t i = 0; i < result.count; i++) {
            const dlab_operation *op = dlab_history_at(&history, i);
            f->recounted += op->f == DLAB_F_WRITE && op->outcome == DLAB_HISTORY_OK;
            if (result.broken[i] != 0 && f->anomalies++ == 0) f->first = dlab_seconds(op->ret);
        }
        dlab_session_result_free(&result);
    }
    dlab_history_close(&history);
    return ctx->err.code;
}

static int check_run(dlab_drill *d, int32_t store, finding *f)
{
    *f = (finding){ .known = true,
                    .inner = dlab_drill_result(d, "violations") > 0,
                    .success_ratio = dlab_drill_result(d, "success_ratio"),
                    .latency = dlab_drill_result(d, "latency_p50") };
    if (store != ACCOUNTS) {
        f->not_linearizable = dlab_drill_result(d, "verdict_code") == DLAB_VERDICT_NO;
        f->repeats = store == LOCKS &&
                     dlab_drill_result(d, "broken") == 1 + DLAB_RAFT_BROKEN_EXACTLY_ONCE; /* 0: none */
        return check_sessions(d, f);
    }
    f->overwrites = dlab_drill_result(d, "lost_update") > 0;
    if (dlab_drill_result(d, "serializable") < 1) f->anomalies = fmax(dlab_drill_result(d, "anomalies"), 1);
    f->writes = dlab_drill_result(d, "committed");
    f->operations = TRANSACTIONS;
    f->recounted = round(f->success_ratio * TRANSACTIONS);
    return d->ctx->err.code;
}

static int try_store(dlab_drill *d, int32_t store, int condition, bool buggy, uint64_t number, finding *f)
{
    const uint64_t key = d->key;
    dlab_drill_write(d, "%s, %s%s%s)", setups[store], conditions[store][condition], buggy ? ", " : "",
                     buggy ? planted[d->cause] : "");
    d->key = dlab_child_key(key, STORES * number + (uint64_t)store);
    const int code = dlab_drill_run(d, store == ACCOUNTS ? "" : "history");
    d->key = key;
    return code ? code : check_run(d, store, f);
}

static bool has_bug(const dlab_drill *d, int32_t store, double time)
{
    for (size_t k = 0; k < d->move_count; k++)
        if (d->moves[k].action == TESTS + d->cause && d->moves[k].done <= time) return false;
    return store == d->place && time >= d->start;
}

/* The number of impossible results of a run. A history that is not linearizable has at least one. */
static double impossible(int32_t store, const finding *f)
{
    return store == LOCKS ? fmax(f->not_linearizable, f->anomalies) : f->anomalies;
}

/* Whether a later restore undoes what a store acknowledged at this time. */
static bool is_undone(const dlab_drill *d, int32_t store, double time)
{
    for (size_t k = 0; k < d->move_count; k++)
        if (d->moves[k].action == RESTORE && d->moves[k].target == store && d->moves[k].done >= time)
            return true;
    return false;
}

static int simulate(dlab_drill *d)
{
    state *s = d->state;
    const int32_t none = DLAB_DRILL_NONE;
    dlab_drill_log(d, 0, INVARIANTS, none, none, 0, 0);
    for (int32_t store = 0; store < STORES; store++) dlab_drill_log(d, d->start, RELEASED, store, none, 0, 0);
    d->lost = d->recounted = 0;
    for (int hour = 0; hour < HOURS; hour++) {
        const double middle = (hour + 0.5) * HOUR, end = (hour + 1.0) * HOUR;
        double users = 0, harmed = 0, complaints = 0;
        for (int32_t store = 0; store < STORES; store++) {
            const bool buggy = has_bug(d, store, middle);
            finding *f = &s->hours[store][hour][buggy];
            if (!f->known && try_store(d, store, PRODUCTION, buggy, (uint64_t)hour, f))
                return d->ctx->err.code;
            users += f->operations;
            complaints += impossible(store, f);
            harmed += fmin(fmax(impossible(store, f), f->inner), f->operations);
            if (impossible(store, f) > 0) dlab_drill_log(d, end, TICKET, store, none, 0, 0);
            dlab_drill_measure(d, end, SUCCESS_RATIO, store, f->success_ratio);
            dlab_drill_measure(d, end, LATENCY, store, f->latency);
            if (!is_undone(d, store, middle)) continue;
            d->lost += f->writes;
            d->recounted += f->recounted;
        }
        dlab_drill_measure(d, end, COMPLAINTS, none, complaints);
        dlab_drill_count(d, end, users, harmed);
    }
    d->evidence = s;
    return d->ctx->err.code;
}

static int probe(dlab_drill *d, size_t k)
{
    const dlab_drill_move *m = &d->moves[k];
    double orders = 0, anomalies = 0, overwrites = 0;
    for (uint64_t i = 0; i < TRIES; i++) {
        finding f;
        if (try_store(d, m->target, m->action, has_bug(d, m->target, m->time), HOURS + TRIES * k + i, &f))
            return d->ctx->err.code;
        orders += f.not_linearizable;
        anomalies += f.anomalies > 0;
        overwrites += f.overwrites;
    }
    const bool accounts = m->target == ACCOUNTS;
    dlab_drill_log(d, m->done, accounts ? ISOLATION : SESSIONS, m->target, DLAB_DRILL_NONE, anomalies, TRIES);
    dlab_drill_log(d, m->done, accounts ? OVERWRITES : LINEARIZABILITY, m->target, DLAB_DRILL_NONE,
                   accounts ? overwrites : orders, TRIES);
    const int32_t witness =
        WITNESSES + 2 * (TESTS * m->target + (accounts ? m->action == HOT_KEYS : m->action));
    if (anomalies > 0) dlab_drill_log(d, m->done, witness, m->target, DLAB_DRILL_NONE, 0, 0);
    if ((accounts ? overwrites : orders) > 0)
        dlab_drill_log(d, m->done, witness + 1, m->target, DLAB_DRILL_NONE, 0, 0);
    return d->ctx->err.code;
}

static void remedy(dlab_drill_plan *plan, int32_t cause)
{
    plan->cause = cause;
    plan->place = cause / 2;
    dlab_drill_do(plan, TESTS + cause, DLAB_DRILL_NONE);
}

/* For each cause: the test that provokes it, and the answer that shows it. */
static const struct {
    int32_t test, answer;
} proofs[CAUSES] = {
    { SLOW_REPLICA, SESSIONS },         { CRASH_LEADER, SESSIONS }, { ISOLATE_LEADER, LINEARIZABILITY },
    { DROP_MESSAGES, LINEARIZABILITY }, { HOT_KEYS, ISOLATION },    { HOT_KEYS, OVERWRITES }
};

static bool is_proven(const dlab_drill_view *v, int32_t cause)
{
    for (const dlab_drill_move *m = v->moves; m < v->moves + v->move_count; m++)
        for (size_t i = 0; m->action == proofs[cause].test && m->target == cause / 2 && i < v->line_count;
             i++)
            if (v->lines[i].time == m->done && v->lines[i].sentence == proofs[cause].answer &&
                v->lines[i].a > 0)
                return true;
    return false;
}

/* Test the store with the most tickets first, one fault at a time, and only against its own guarantee. */
static void reference(const dlab_drill_view *v, dlab_drill_plan *plan)
{
    static const int32_t order[CAUSES] = { TOKEN_UNCHECKED, TOKEN_FORGOTTEN, DEPOSED_LEADER,
                                           DOUBLE_APPLY,    LOST_UPDATE,     WRITE_SKEW };
    int32_t next = DLAB_DRILL_NONE;
    size_t most = 0;
    for (int32_t cause = 0; cause < CAUSES; cause++)
        if (dlab_drill_made(v, TESTS + cause, DLAB_DRILL_NONE) > 0) return;
    for (int i = 0; i < CAUSES; i++) {
        const int32_t cause = order[i];
        const size_t tickets = 1 + dlab_drill_lines(v, TICKET, cause / 2, 0.4 * PAGED);
        if (is_proven(v, cause)) {
            remedy(plan, cause);
            return;
        }
        if (dlab_drill_made(v, proofs[cause].test, cause / 2) > 0 || tickets <= most) continue;
        next = cause;
        most = tickets;
    }
    if (next == DLAB_DRILL_NONE) return;
    if (v->moves_left > 1) dlab_drill_do(plan, proofs[next].test, next / 2);
    else remedy(plan, next);
}

/* Find the cause from the production runs alone. Profiles lose their leader at 0.5 s, so an earlier anomaly
 * is not caused by the failover. */
static void oracle(const void *evidence, dlab_drill_plan *plan)
{
    const state *s = evidence;
    bool seen[CAUSES] = { false };
    for (int i = 0; i < 2 * HOURS; i++) {
        const finding *p = &s->hours[PROFILES][i / 2][i % 2], *l = &s->hours[LOCKS][i / 2][i % 2];
        const finding *t = &s->hours[ACCOUNTS][i / 2][i % 2];
        if (p->anomalies > 0) seen[p->first < 0.5 ? TOKEN_UNCHECKED : TOKEN_FORGOTTEN] = true;
        seen[DOUBLE_APPLY] |= l->repeats;
        seen[DEPOSED_LEADER] |= l->not_linearizable;
        seen[LOST_UPDATE] |= t->overwrites;
        seen[WRITE_SKEW] |= t->anomalies > 0;
    }
    static const int32_t specific_first[CAUSES] = { TOKEN_UNCHECKED, TOKEN_FORGOTTEN, DOUBLE_APPLY,
                                                    DEPOSED_LEADER,  LOST_UPDATE,     WRITE_SKEW };
    for (int i = 0; i < CAUSES && plan->count == 0; i++)
        if (seen[specific_first[i]]) remedy(plan, specific_first[i]);
}

static const dlab_drill_tier tiers[] = {
    { "complaints", 0, ALL },
    { "success_ratio latency", ALL, 0 },
    { NULL, 0, 0 },
};

const dlab_playbook dlab_playbook_consistency_bug = {
    .name = "consistency_bug",
    .title = "Results that cannot happen",
    .page = "Customers report results that should be impossible.",
    .doc = "A shop has three stores, simulated by replication.leader_follower_store, consensus.raft and "
           "transactions.engine. Of each hour, only the second in which a store meets its rare faults is "
           "simulated and counted. A test runs a store four times, and checkers examine the histories.",
    .users = "operations with an impossible result",
    .places = places,
    .causes = causes,
    .actions = actions,
    .signals = signals,
    .sentences = sentences,
    .paged = PAGED,
    .duration = HOURS * HOUR,
    .interval = HOUR,
    .tolerance = 0,
    .skew = 600,
    .steps = 60000,
    .state_size = sizeof(state),
    .simulate = simulate,
    .probe = probe,
    .reference = reference,
    .oracle = oracle,
    .tiers = tiers,
};
