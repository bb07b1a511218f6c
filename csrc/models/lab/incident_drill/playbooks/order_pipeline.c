/* Playbook: orders arrive late. api commits each order to a database, together with a row in an outbox table.
 * A relay publishes these rows to a partitioned log, and a consumer group writes each record to a store.
 *
 * Every request succeeds, whatever the cause; the question is where the orders wait. With a stalled relay or
 * a lost broker they wait in the outbox, and the log shows no lag at all. With a slow store or a dead
 * consumer they wait in the log. More consumers replace a dead one, but make the queue of a slow store longer
 * than their timeout. order_pipeline_telemetry.c follows the orders. */
#include "models/lab/incident_drill/playbooks/order_pipeline.h"

enum { SESSION = 20, RESTART_SECONDS = 3 }; /* s */

#define ANY_BROKER DLAB_PLACES(B1, C1 - 1)
#define ANY_CONSUMER DLAB_PLACES(C1, C1 + ORDERS_CONSUMERS - 1)
static const dlab_drill_place places[] = {
    { "api", "The service that takes the orders of users." },
    { "db", "The database of api. It commits an order together with a row in its outbox table." },
    { "log", "The topic of the orders, and its consumer group with the consumers that are added." },
    { "store", "The warehouse's database, to which the consumers write each order." },
    { "relay", "The process that publishes the rows of the outbox, one batch after the other." },
    { "b1", "A broker of the log." },
    { "b2", "A broker of the log." },
    { "b3", "A broker of the log." },
    { "c1", "A consumer." },
    { "c2", "A consumer." },
    { "c3", "A consumer." },
    { NULL, NULL },
};
static const char *const nodes[] = { "api", "db", "log", "store", "db.relay", "log.0", "log.1", "log.2" };

enum { SLOW_STORE, STALLED_RELAY, LOST_BROKER, CRASHED_CONSUMER };
static const dlab_drill_cause causes[] = {
    { "slow_store", "A new release of the store needs several times as long for each write.",
      DLAB_PLACE_BIT(STORE), 0 },
    { "stalled_relay", "The relay hangs, and publishes nothing.", DLAB_PLACE_BIT(RELAY), 0 },
    { "lost_broker", "A broker is down. Its partitions refuse writes, and the relay's batch waits for them.",
      ANY_BROKER, 0 },
    { "crashed_consumer", "A consumer has died, and the others cannot carry its share.", ANY_CONSUMER, 0 },
    { .name = NULL },
};

enum { ADD_CONSUMERS, REMOVE_CONSUMERS, RESTART, ROLL_BACK, SKIP };
static const dlab_drill_action actions[] = {
    { "add_consumers", "Run six consumers, one for each partition.", .takes = 20 },
    { "remove_consumers", "Stop the consumers that were added.", .takes = 5 },
    { "restart", "Start a process that is down or hangs; any other is down for 3 s.",
      DLAB_PLACE_BIT(STORE) | DLAB_PLACE_BIT(RELAY) | ANY_BROKER, .takes = 10 },
    { "roll_back", "Return a service to its previous release.", DLAB_PLACE_BIT(API) | DLAB_PLACE_BIT(STORE),
      .takes = 15 },
    { "skip_to_latest", "Move all offsets to the end of the topic.", .takes = 5, .unsafe = true },
    { .name = NULL },
};

static const dlab_drill_signal signals[] = {
    { "late", NULL, "Share of the orders now due that have not reached the store.", .share = true },
    SERVICE_SIGNALS,
    { "outbox", NULL, "Orders that are committed and not published.", .exact = false },
    { "published", "1/s", "Orders that the log acknowledges to the relay per second.", .optional = true },
    { "lag", NULL, "Records that consumers can read and have not committed.", .exact = false },
    { "processed", "1/s", "Records that consumers finish per second.", .exact = false },
    { "members", NULL, "Consumers in the latest assignment.", .exact = true },
    { "in_sync", NULL, "In-sync replicas of the partition that has the fewest.", .exact = true,
      .optional = true },
    { "up", NULL, "1 while a broker runs.", .exact = true, .optional = true },
    { .name = NULL },
};

static const dlab_drill_sentence sentences[] = {
    WHOLE_SENTENCES,
    { "layout", "has {a:.0f} partitions with {b:.0f} replicas each; a write needs both", DLAB_DRILL_FACT, 0 },
    { "due", "an order is due at the store {a:.0f} s after its commit", DLAB_DRILL_FACT, 0 },
    { "deployed", "release {a:.0f} is live", DLAB_DRILL_INFO, 0 },
    { "fenced", "no heartbeat from {peer}; it leaves all in-sync sets", DLAB_DRILL_WARNING, 0 },
    { "refused", "{a:.0f} produce request(s) refused; will retry", DLAB_DRILL_ERROR, 0 },
    { "expired", "the session of {peer} has expired", DLAB_DRILL_WARNING, 0 },
    { "rebalanced", "new assignment for {a:.0f} members", DLAB_DRILL_INFO, 0 },
    { "write_failed", "{a:.0f} write(s) to {peer} failed; will retry", DLAB_DRILL_ERROR, 0 },
    { "offset_reset", "offset of partition {a:.0f} reset to {b:.0f}", DLAB_DRILL_WARNING, 0 },
    { .name = NULL },
};

static const dlab_drill_tier tiers[] = {
    { "late requests errors", DLAB_PLACE_BIT(API), 0 },
    { "outbox latency", DLAB_PLACE_BIT(DB), DLAB_PLACE_BIT(RELAY) },
    { "published", DLAB_PLACE_BIT(RELAY), DLAB_PLACE_BIT(LOG) },
    { "lag processed members", DLAB_PLACE_BIT(LOG), ANY_BROKER | ANY_CONSUMER },
    { "up", ANY_BROKER, 0 },
    { "processed", ANY_CONSUMER, DLAB_PLACE_BIT(STORE) },
    { "latency errors completed", DLAB_PLACE_BIT(STORE), 0 },
    { NULL, 0, 0 },
};

typedef struct state {
    double rate, slowdown;
    int32_t released; /* a place that gets a harmless release at `start`, or DLAB_DRILL_NONE */
    dlab_orders_evidence seen;
} state;

static int draw(dlab_drill *d, dlab_rng *rng)
{
    state *s = d->state;
    s->rate = dlab_system_between(rng, 4.9, 5.1);
    s->slowdown = dlab_system_between(rng, 5.6, 6.4);
    s->released = d->difficulty > 1 ? dlab_drill_pick(rng, actions[ROLL_BACK].targets) : DLAB_DRILL_NONE;
    d->start = (d->start + 0.4 * ORDERS_PAGED) / 2; /* The orders need time to become late. */
    return DLAB_OK;
}

/* --- The inner run --- */

/* Three consumers work at three quarters of their capacity, so two are too few. */
static void write_topology(dlab_drill *d)
{
    dlab_drill_write(
        d,
        ", keys=%d, workers=64, max_attempts=1, topology=(name=api, calls=db, service=5ms; "
        "name=db, calls=log, model=messaging.outbox_relay(pattern=polling, poll_interval=0.5, batch=50); "
        "name=log, calls=store, timeout=none, queue=none, model=messaging.partitioned_log(brokers=%d, "
        "partitions=%d, replication_factor=2, min_insync=2, partitioner=round_robin, replica_fetch_wait=5, "
        "delivery_timeout=1000, crash_kind=process, consumers=%d, service=uniform(0.25, 0.35), commit=after, "
        "poll_records=5, max_deliveries=none, redelivery_delay=0.2, session_timeout=%d, "
        "consumer_restart=none, assignor=cooperative_sticky, "
        "interval=%d",
        ORDERS_KEYS, ORDERS_BROKERS, ORDERS_PARTITIONS, ORDERS_CONSUMERS, SESSION, ORDERS_INTERVAL);
    if (d->cause == CRASHED_CONSUMER)
        dlab_drill_write(d, ", group_change=crash, change_at=%.6f, changed_consumer=%d", d->start,
                         d->place - C1);
    bool added = false;
    for (const dlab_drill_move *m = d->moves; m < d->moves + d->move_count; m++) {
        if (m->action == SKIP) dlab_drill_write(d, ", group_plan+=(time=%.6f, change=skip)", m->done);
        if (m->action != (added ? REMOVE_CONSUMERS : ADD_CONSUMERS)) continue;
        added = !added;
        dlab_drill_write(d, ", group_plan+=(time=%.6f, change=consumers, value=%d)", m->done,
                         added ? ORDERS_PARTITIONS : ORDERS_CONSUMERS);
    }
    dlab_drill_write(d, "); name=store, workers=2, queue=20, service=erlang(k=4, mean=0.15), timeout=1.8)");
}

/* The fault, and the moves that end it or begin others. The log's settings hold the rest. */
static void write_faults(dlab_drill *d)
{
    const state *s = d->state;
    static const char *const kinds[] = { "slow", "pause", "crash" };
    bool active = d->cause != CRASHED_CONSUMER;
    if (active)
        dlab_whole_fault(d, kinds[d->cause], nodes[d->place], d->start, INFINITY,
                         d->cause == SLOW_STORE ? s->slowdown : 0);
    for (const dlab_drill_move *m = d->moves; m < d->moves + d->move_count; m++) {
        if (active && m->target == d->place && m->action == (d->cause == SLOW_STORE ? ROLL_BACK : RESTART)) {
            dlab_whole_fault(d, "repair", nodes[m->target], m->done, INFINITY, 0);
            active = false;
        } else if (m->action == RESTART) {
            dlab_whole_fault(d, "crash", nodes[m->target], m->done, RESTART_SECONDS, 0);
        }
    }
}

static int simulate(dlab_drill *d)
{
    state *s = d->state;
    dlab_whole_begin(d, s->rate, 1);
    write_topology(d);
    write_faults(d);
    if (dlab_whole_run(d, "db.changes|log.trace|log.records|log.series|log.group_series",
                       DLAB_PLACE_BIT(STORE)))
        return d->ctx->err.code;
    dlab_whole_chain(d, API, DB);
    dlab_drill_log(d, 0, LAYOUT, LOG, DLAB_DRILL_NONE, ORDERS_PARTITIONS, 2);
    dlab_drill_log(d, 0, DUE, API, DLAB_DRILL_NONE, ORDERS_DUE, 0);
    for (int32_t place = API; place <= STORE; place++)
        if (place == s->released || (place == STORE && d->cause == SLOW_STORE))
            dlab_drill_log(d, d->start, DEPLOYED, place, DLAB_DRILL_NONE, 140 + 17 * place, 0);
    dlab_orders_report(d, &s->seen);
    d->evidence = &s->seen;
    return d->ctx->err.code;
}

/* --- Policies --- */

/* Once the cause is gone, more consumers work off the backlog sooner. */
static void remedy(dlab_drill_plan *plan)
{
    if (plan->cause != CRASHED_CONSUMER)
        dlab_drill_do(plan, plan->cause == SLOW_STORE ? ROLL_BACK : RESTART, plan->place);
    dlab_drill_do(plan, ADD_CONSUMERS, DLAB_DRILL_NONE);
}

/* Find where the orders wait, and then look at what comes next on their way. */
static void reference(const dlab_drill_view *view, dlab_drill_plan *plan)
{
    if (view->move_count > 0) return;
    const dlab_drill_line *broker = dlab_drill_first(view, FENCED, LOG),
                          *consumer = dlab_drill_first(view, EXPIRED, LOG);
    if (dlab_drill_last(view, OUTBOX, DB) > dlab_drill_last(view, LAG, LOG)) {
        plan->cause = broker != NULL ? LOST_BROKER : STALLED_RELAY;
        plan->place = broker != NULL ? broker->peer : RELAY;
    } else {
        plan->cause = consumer != NULL ? CRASHED_CONSUMER : SLOW_STORE;
        plan->place = consumer != NULL ? consumer->peer : STORE;
    }
    remedy(plan);
}

static void oracle(const void *evidence, dlab_drill_plan *plan)
{
    const dlab_orders_evidence *e = evidence;
    plan->cause = e->fault.place == STORE ? SLOW_STORE
                  : e->fault.place == DB  ? STALLED_RELAY
                  : e->fault.place == LOG ? LOST_BROKER
                                          : CRASHED_CONSUMER;
    plan->place = (int32_t[]){ STORE, RELAY, B1 + e->fault.node, e->dead_consumer }[plan->cause];
    remedy(plan);
}

const dlab_playbook dlab_playbook_order_pipeline = {
    .name = "order_pipeline",
    .title = "Orders arrive late",
    .page = "The warehouse gets orders late, although the front end confirms every order at once.",
    .doc =
        "An API, a database with an outbox and its relay, a log on three brokers, three consumers and their "
        "store, simulated together by services.graph with the components messaging.outbox_relay and "
        "messaging.partitioned_log. The system is small and slow, about 5 orders a second; time is not "
        "scaled.",
    .users = "orders that reached the store late or never",
    .places = places,
    .causes = causes,
    .actions = actions,
    .signals = signals,
    .sentences = sentences,
    .paged = ORDERS_PAGED,
    .duration = ORDERS_DURATION,
    .interval = ORDERS_INTERVAL,
    .tolerance = 0.1,
    .skew = 4,
    .steps = 80000,
    .state_size = sizeof(state),
    .draw = draw,
    .simulate = simulate,
    .reference = reference,
    .oracle = oracle,
    .tiers = tiers,
};
