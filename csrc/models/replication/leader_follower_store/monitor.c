/* See run.h. Measurements: what leaders accept and acknowledge, what followers apply, and what sessions
 * read. */
#include <math.h>

#include "engine/sim/cut_short.h"
#include "engine/sim/patience.h"
#include "engine/sim/reach.h"
#include "models/replication/leader_follower_store/run.h"
#include "models/replication/leader_follower_store/internal.h"
#include "models/replication/leader_follower_store/scene.h"

/* --- The true log, which is that of the newest leader */

/* A server has become leader, and its log becomes the true one. */
static __attribute__((noinline)) void change_leader(dlab_leader_follower_store_driver *driver,
                                                    const dlab_world *world, uint32_t node,
                                                    const dlab_message *message)
{
    const leader_follower_entry *log = leader_follower_log_of(dlab_world_state(world, node));
    /* A leader of an older epoch does not replace the true log. */
    if (output_epoch(message) <= driver->epoch) return;
    const uint32_t shared = dlab_leader_follower_store_common_prefix(driver, log, output_position(message));
    for (uint32_t position = shared + 1; position <= output_position(message); position++) {
        driver->true_log[position] = log[position].value;
        driver->writes[log[position].value].position = position;
        driver->writes[log[position].value].epoch = log[position].epoch;
    }
    /* A leader does not report what it applies. The old one needs to replay none of the shared entries. */
    driver->applied[driver->leader] = shared;
    driver->epoch = output_epoch(message);
    driver->leader = node;
    driver->end = output_position(message) + 1; /* the entry that begins its epoch */
    driver->true_log[driver->end] = 0;
    driver->accepted[driver->end] = dlab_world_now(world);
    driver->leaders_counted_at = dlab_world_now(world);
    driver->metrics->failovers += !driver->over;
}

static __attribute__((noinline)) void record_accepted(dlab_leader_follower_store_driver *driver,
                                                      const dlab_world *world, uint32_t node,
                                                      const dlab_message *message)
{
    const uint32_t value = written_value(message);
    const leader_follower_entry *entry =
        &leader_follower_log_of(dlab_world_state(world, node))[output_position(message)];
    const bool was_acknowledged = driver->writes[value].state == LEADER_FOLLOWER_ACKNOWLEDGED;
    if (entry->epoch != driver->epoch && driver->writes[value].state != 0)
        return; /* resent to a replaced leader */
    driver->writes[value] = (dlab_leader_follower_store_write){ .position = output_position(message),
                                                                .epoch = entry->epoch,
                                                                .key = leader_follower_key(entry) & 0xffffff,
                                                                .has_key = leader_follower_has_key(entry),
                                                                .state = LEADER_FOLLOWER_ACCEPTED };
    if (was_acknowledged) driver->writes[value].state = LEADER_FOLLOWER_ACKNOWLEDGED;
    if (entry->epoch != driver->epoch) return;
    driver->end = output_position(message);
    driver->true_log[output_position(message)] = value;
    driver->accepted[output_position(message)] = dlab_world_now(world);
}

/* A server has applied all entries up to position `to`. Record their replication lag. */
static __attribute__((noinline)) void record_lag(dlab_leader_follower_store_driver *driver, int64_t now,
                                                 uint32_t node, uint32_t to)
{
    const bool is_measured = node != driver->leader && now >= driver->from;
    const int64_t until = driver->over ? driver->lag_until : INT64_MAX;
    for (uint32_t position = driver->applied[node] + 1;
         is_measured && position <= to && position <= driver->end; position++)
        if (driver->accepted[position] >= driver->from && driver->accepted[position] <= until &&
            driver->true_log[position] != 0)
            dlab_histogram_block_add(&driver->lags, &driver->metrics->lag, now - driver->accepted[position]);
    driver->applied[node] = to;
}

static void record_acknowledged(dlab_leader_follower_store_driver *driver, const dlab_world *world,
                                uint32_t node, const dlab_message *message)
{
    const uint32_t value =
        leader_follower_log_of(dlab_world_state(world, node))[output_position(message)].value;
    driver->writes[value].state = LEADER_FOLLOWER_ACKNOWLEDGED;
    dlab_leader_follower_store_outage_end_silence(&driver->outage, dlab_world_now(world));
}

/* Note that asynchronous replication begins or ends, and add the measured part of the period that ends. */
static void fall_back(dlab_leader_follower_store_driver *driver, int64_t now, bool begins)
{
    if (driver->fell_back_at >= 0 && now > driver->from)
        driver->fallback_ns +=
            now - (driver->fell_back_at > driver->from ? driver->fell_back_at : driver->from);
    driver->fell_back_at = begins ? now : -1;
}

/* Does this log hold another write than the true log at this position? */
static bool diverges_at(const dlab_leader_follower_store_driver *driver, const leader_follower_entry *log,
                        uint32_t position)
{
    return position > 0 && log[position].epoch != 0 && log[position].value != driver->true_log[position];
}

uint32_t dlab_leader_follower_store_shown_by(const dlab_leader_follower_store_driver *driver,
                                             const dlab_world *world, uint32_t node, uint32_t applied)
{
    const leader_follower_entry *log = leader_follower_log_of(dlab_world_state(world, node));
    uint32_t agrees = 0, differs = applied < driver->end ? applied : driver->end;
    if (!diverges_at(driver, log, differs)) return applied;
    /* Logs that have diverged do not meet again, so bisection finds the last position that they share. */
    while (differs - agrees > 1) {
        const uint32_t middle = agrees + (differs - agrees) / 2;
        if (diverges_at(driver, log, middle)) differs = middle;
        else agrees = middle;
    }
    return agrees;
}

/* --- Sessions */

static __attribute__((noinline)) void record_read(dlab_leader_follower_store_driver *driver,
                                                  const dlab_world *world, uint32_t client,
                                                  const leader_follower_session *session)
{
    const int64_t now = dlab_world_now(world);
    const dlab_client_watch *watch = driver->watch;
    dlab_leader_follower_store_metrics *measured = driver->metrics;
    if (watch->invoked == NULL || session->failed) return; /* a drill has no dlab_client_watch */
    if (!dlab_client_watch_measures(watch, watch->invoked[client])) return;
    if (session->own != 0) dlab_ratio_add(&measured->read_your_writes, session->version < session->own, 1);
    if (session->reads_answered > 1)
        dlab_ratio_add(&measured->monotonic_reads, session->version < session->seen_before, 1);
    const uint32_t shown =
        dlab_leader_follower_store_shown_by(driver, world, session->server, session->as_of);
    const int64_t age = dlab_leader_follower_store_age_of(driver, now, shown);
    dlab_ratio_add(&measured->leader_reads, session->server == driver->leader, 1);
    dlab_histogram_block_add(&driver->ages, &measured->staleness, age);
}

static inline const leader_follower_session *session_of(const dlab_world *world, uint32_t node,
                                                        const dlab_message *note)
{
    return &((const leader_follower_application *)dlab_world_state(world, node))
                ->sessions[note_session(note)];
}

static inline uint32_t client_of(const dlab_leader_follower_store_driver *driver, uint32_t node,
                                 const dlab_message *note)
{
    return leader_follower_client(driver->store, node, note_session(note));
}

static inline void record_note(dlab_leader_follower_store_driver *driver, const dlab_world *world,
                               uint32_t node, const dlab_message *message)
{
    const leader_follower_session *session = session_of(world, node, message);
    if (message->kind == DLAB_LEADER_FOLLOWER_STORE_ANSWERED) {
        if (session->kind == DLAB_CLIENT_READ)
            record_read(driver, world, client_of(driver, node, message), session);
        else if (driver->store->positions != NULL) /* a leader does not report a repeated write */
            driver->writes[session->value].state = LEADER_FOLLOWER_ACKNOWLEDGED;
    } else if (driver->watch->invoked == NULL) {
        return; /* a drill has no dlab_client_watch */
    } else if (message->kind == DLAB_LEADER_FOLLOWER_STORE_GAVE_UP) {
        const int64_t begun = driver->watch->invoked[client_of(driver, node, message)];
        if (begun > driver->failed_begun) driver->failed_begun = begun;
        if (session->kind == DLAB_CLIENT_WRITE)
            dlab_leader_follower_store_outage_give_up(&driver->outage, dlab_world_now(world), begun);
    } else if (session->kind == DLAB_CLIENT_WRITE) {
        dlab_leader_follower_store_outage_write(&driver->outage, dlab_world_now(world));
    }
}

static inline void record_applied(dlab_leader_follower_store_driver *driver, const dlab_world *world,
                                  uint32_t node, const dlab_message *message)
{
    const int64_t now = dlab_world_now(world);
    if (message->kind == DLAB_LEADER_FOLLOWER_STORE_APPLIES_TO)
        record_lag(driver, now, node, output_position(message));
    else if (message->kind == DLAB_LEADER_FOLLOWER_STORE_ACCEPTS)
        record_accepted(driver, world, node, message);
    else if (message->kind == DLAB_LEADER_FOLLOWER_STORE_ACKNOWLEDGES)
        record_acknowledged(driver, world, node, message);
    else if (message->kind == DLAB_LEADER_FOLLOWER_STORE_LEADS) change_leader(driver, world, node, message);
    else if (message->kind == DLAB_LEADER_FOLLOWER_STORE_FALLS_BACK)
        fall_back(driver, now, fallback_begins(message));
}

int dlab_leader_follower_store_driver_output(void *arg, dlab_world *world, uint32_t node,
                                             const dlab_output *output)
{
    dlab_leader_follower_store_driver *driver = arg;
    if (output->kind != DLAB_NOTE) record_applied(driver, world, node, &output->message);
    else if (node >= driver->store->servers) record_note(driver, world, node, &output->message);
    if (dlab_recording(driver->ctx)) dlab_leader_follower_store_show_output(driver, world, node, output);
    return DLAB_OK;
}

/* --- Without a history or a scene
 *
 * Normally, for each note, the session is converted to a client and passed to the trial's watch. Without a
 * history the watch only counts. So for the two frequent notes, these functions count directly from the
 * session. */

static inline bool is_newer(dlab_client_version a, dlab_client_version b)
{
    return a.version != b.version ? a.version > b.version : a.value > b.value;
}

static inline void count_answer(dlab_leader_follower_store_driver *driver, int64_t now, uint32_t client,
                                const leader_follower_session *session)
{
    dlab_client_watch *client_monitor = driver->watch;
    const dlab_client_version known_at_start = client_monitor->least[client],
                              returned = { session->version, session->answer };
    const int64_t begun = client_monitor->invoked[client];
    const bool reads = session->kind == DLAB_CLIENT_READ;
    if (!reads && is_newer(returned, client_monitor->known[session->key]))
        client_monitor->known[session->key] = returned;
    client_monitor->invoked[client] = DLAB_NEVER;
    client_monitor->so_far.served++;
    client_monitor->answered += now >= client_monitor->from && now <= client_monitor->until;
    if (!dlab_client_watch_measures(client_monitor, begun)) return;
    client_monitor->succeeded++;
    if (reads && known_at_start.value != 0)
        dlab_ratio_add(&client_monitor->staleness->stale_fraction, is_newer(known_at_start, returned), 1);
    dlab_histogram_block_add(&driver->latencies, client_monitor->latency, now - begun);
    dlab_histogram_block_add(reads ? &driver->read_latencies : &driver->write_latencies,
                             reads ? client_monitor->read_latency : client_monitor->write_latency,
                             now - begun);
}

static __attribute__((noinline)) int count_note(dlab_leader_follower_store_driver *driver,
                                                const dlab_world *world, uint32_t node,
                                                const dlab_output *output)
{
    const dlab_message *message = &output->message;
    const leader_follower_session *session = session_of(world, node, message);
    const uint32_t client = client_of(driver, node, message);
    dlab_client_watch *client_monitor = driver->watch;
    record_note(driver, world, node, message);
    if (message->kind == DLAB_LEADER_FOLLOWER_STORE_INVOKES) {
        client_monitor->invoked[client] = dlab_world_now(world);
        if (session->kind == DLAB_CLIENT_READ)
            client_monitor->least[client] = client_monitor->known[session->key];
    } else if (message->kind == DLAB_LEADER_FOLLOWER_STORE_ANSWERED && !session->failed) {
        count_answer(driver, dlab_world_now(world), client, session);
    } else {
        return dlab_client_watch_note(client_monitor, world, node, output);
    }
    return DLAB_OK;
}

static int count_output(void *arg, dlab_world *world, uint32_t node, const dlab_output *output)
{
    if (output->kind == DLAB_NOTE) return count_note(arg, world, node, output);
    record_applied(arg, world, node, &output->message);
    return DLAB_OK;
}

void dlab_leader_follower_store_driver_count_directly(dlab_leader_follower_store_driver *driver,
                                                      dlab_trial *trial)
{
    const dlab_client_watch *client_monitor = driver->watch;
    if (driver->store->pooled || client_monitor->keeps_history ||
        dlab_wants(driver->ctx, client_monitor->table) || dlab_recording(driver->ctx))
        return;
    trial->setup.arg = driver;
    trial->setup.on_output = count_output;
    trial->setup.on_event = dlab_leader_follower_store_driver_event;
}

/* --- Two leaders */

/* After each event, update the outage and the time with two leaders. Leaders change only at events. */
bool dlab_leader_follower_store_driver_after(void *arg, dlab_world *world)
{
    dlab_leader_follower_store_driver *driver = arg;
    const int64_t now = dlab_world_now(world);
    uint32_t leaders = 0;
    if (world->faults.begun > 0 || driver->metrics->failovers > 0) {
        if (driver->store->timing.reconnect_interval > 0 &&
            dlab_leader_follower_store_update_connections(driver, world))
            return true;
        dlab_leader_follower_store_outage_update(&driver->outage, world);
    }
    if (driver->metrics->failovers == 0) return false;
    for (uint32_t i = 0; i < driver->store->copies; i++)
        leaders += dlab_leader_follower_store_takes_writes(driver->store, world, i);
    if (leaders > 1 && now > driver->from && driver->leaders_counted_at >= driver->from)
        driver->two_leaders_ns += now - driver->leaders_counted_at;
    driver->leaders_counted_at = now;
    return false;
}

/* --- The end */

/* The length of the prefix of the true log that a server holds. For a crashed server this is what its disk
 * has. */
static uint32_t held_by(const dlab_leader_follower_store_driver *driver, const dlab_world *world,
                        uint32_t node)
{
    const void *state = dlab_world_state(world, node);
    const leader_follower_entry *log = leader_follower_log_of(state);
    const uint32_t end = world->nodes[node].status == DLAB_NODE_DOWN
                             ? driver->end
                             : leader_follower_live_of(driver->store, state)->end;
    uint32_t held = 0;
    while (held < end && held < driver->end && log[held + 1].epoch != 0 &&
           log[held + 1].value == driver->true_log[held + 1])
        held++;
    return held;
}

void dlab_leader_follower_store_driver_forget_unheld(dlab_leader_follower_store_driver *driver,
                                                     const dlab_world *world)
{
    uint32_t longest = 0;
    if (world->nodes[driver->leader].status != DLAB_NODE_DOWN &&
        leader_follower_live_of(driver->store, dlab_world_state(world, driver->leader))->role ==
            DLAB_LEADER_FOLLOWER_STORE_LEADING)
        return;
    for (uint32_t i = 0; i < driver->store->copies; i++) {
        const uint32_t held = held_by(driver, world, i);
        if (held > longest) longest = held;
    }
    driver->end = longest;
}

/* Return an array that has, for each key, the epoch of its newest surviving write. On failure, set the error
 * and return NULL. */
static const uint32_t *newest_epochs(const dlab_leader_follower_store_driver *driver)
{
    uint32_t *newest = dlab_alloc(driver->ctx, (size_t)driver->store->params.keys, sizeof *newest);
    for (uint32_t value = 1; newest != NULL && value <= driver->values; value++) {
        const dlab_leader_follower_store_write *write = &driver->writes[value];
        if (write->has_key && dlab_leader_follower_store_is_kept(driver, value) &&
            write->epoch > newest[write->key])
            newest[write->key] = write->epoch;
    }
    return newest;
}

int dlab_leader_follower_store_driver_end(dlab_leader_follower_store_driver *driver)
{
    const uint32_t *newest = NULL;
    dlab_histogram_block_flush(&driver->lags, &driver->metrics->lag);
    dlab_histogram_block_flush(&driver->ages, &driver->metrics->staleness);
    dlab_histogram_block_flush(&driver->latencies, driver->watch->latency);
    dlab_histogram_block_flush(&driver->read_latencies, driver->watch->read_latency);
    dlab_histogram_block_flush(&driver->write_latencies, driver->watch->write_latency);
    for (uint32_t value = 1; value <= driver->values; value++) {
        const dlab_leader_follower_store_write *write = &driver->writes[value];
        if (write->state == 0 || dlab_leader_follower_store_is_kept(driver, value)) continue;
        driver->metrics->divergent++;
        if (write->state != LEADER_FOLLOWER_ACKNOWLEDGED) continue;
        driver->metrics->lost++;
        if (newest == NULL && (newest = newest_epochs(driver)) == NULL) return driver->ctx->err.code;
        driver->metrics->conflicting += write->has_key && newest[write->key] > write->epoch;
    }
    return DLAB_OK;
}

/* Has a server that has not crashed lost contact with the leader? */
static bool misses_leader(const dlab_leader_follower_store_driver *driver, const dlab_world *world,
                          uint32_t node)
{
    return node != driver->leader && world->nodes[node].status != DLAB_NODE_DOWN &&
           (world->nodes[driver->leader].status != DLAB_NODE_UP ||
            !dlab_net_connects(&world->net, driver->leader, node));
}

/* Return true if the servers that have lost contact with the leader could get a new one, but have none
 * yet. */
static bool awaits_failover(const dlab_leader_follower_store_driver *driver, const dlab_world *world)
{
    const dlab_leader_follower_store *store = driver->store;
    if (store->params.failover == DLAB_LEADER_FOLLOWER_STORE_FAILOVER_MANUAL)
        return driver->leaderless >= 0 || world->nodes[driver->leader].status == DLAB_NODE_DOWN;
    uint32_t missing = 0;
    for (uint32_t i = 0; i < store->servers; i++) {
        if (!misses_leader(driver, world, i)) continue;
        if (dlab_leader_follower_store_takes_writes(store, world, i)) return false;
        missing++;
    }
    const bool alone = store->params.failover == DLAB_LEADER_FOLLOWER_STORE_FAILOVER_ALONE;
    return missing >= store->majority || (alone && missing == store->servers - 1);
}

/* Count the entries of the measured time that followers have yet to apply, and still can. */
static uint64_t count_unapplied(const dlab_leader_follower_store_driver *driver, const dlab_world *world)
{
    const uint32_t end = driver->lag_end < driver->end ? driver->lag_end : driver->end;
    uint64_t unapplied = 0;
    for (uint32_t i = 0; i < driver->store->copies; i++) {
        if (i == driver->leader || driver->applied[i] >= end) continue;
        const bool is_in_reach = world->running[i] && !misses_leader(driver, world, i);
        if (is_in_reach || dlab_world_now(world) <= driver->faults_end) unapplied += end - driver->applied[i];
    }
    return unapplied;
}

uint64_t dlab_leader_follower_store_driver_open_work(void *arg, const dlab_world *world)
{
    const dlab_leader_follower_store_driver *driver = arg;
    const bool fails_over = world->faults.begun > 0 &&
                            driver->store->params.failover != DLAB_LEADER_FOLLOWER_STORE_FAILOVER_NONE &&
                            awaits_failover(driver, world);
    return fails_over + count_unapplied(driver, world);
}

/* Warn if the measurement ends before a failover is complete. Only a store that runs alone follows it to its
 * end. In a component, a leader that failed shortly before the end would seem
 * to have lost no writes, because its log is still the true log. */
static void warn_of_pending_failover(const dlab_leader_follower_store_driver *driver, const dlab_world *world)
{
    const dlab_leader_follower_store *store = driver->store;
    if (store->params.failover == DLAB_LEADER_FOLLOWER_STORE_FAILOVER_NONE ||
        dlab_in_recurring_fault(&world->faults))
        return;
    uint32_t survivors = 0, copied = 0, at_risk = 0;
    const bool replaceable =
        world->broken_count == 0 && awaits_failover(driver, world); /* a violation may end the run */
    if (!replaceable && world->nodes[driver->leader].status != DLAB_NODE_DOWN) return;
    for (uint32_t i = 0; i < store->copies; i++) {
        if (!misses_leader(driver, world, i)) continue;
        const uint32_t held = held_by(driver, world, i);
        if (held > copied) copied = held;
        survivors++;
    }
    for (uint32_t k = held_by(driver, world, driver->leader); k > copied; k--)
        at_risk += driver->true_log[k] != 0 &&
                   driver->writes[driver->true_log[k]].state == LEADER_FOLLOWER_ACKNOWLEDGED;
    dlab_happened(driver->ctx, "failover", driver->ctx->port != NULL && survivors > 0 && at_risk > 0,
                  "the measured time ends before a failover, so lost may leave out acknowledged writes that "
                  "no possible successor has (%u): measure for longer after the fault",
                  at_risk);
    dlab_cut_short(driver->ctx,
                   replaceable && survivors > 0 && driver->outage.service == DLAB_LEADER_FOLLOWER_STORE_DOWN,
                   "before the leader is replaced", "unavailability");
}

/* Is the last leader up as a follower, and in reach of enough servers for an election? */
static bool awaits_election_after_restart(const dlab_leader_follower_store_driver *driver,
                                          const dlab_world *world)
{
    const dlab_leader_follower_store *store = driver->store;
    if (store->params.failover < DLAB_LEADER_FOLLOWER_STORE_FAILOVER_ALONE || world->broken_count > 0 ||
        driver->outage.service != DLAB_LEADER_FOLLOWER_STORE_DOWN || !world->running[driver->leader])
        return false;
    uint32_t voters = 0;
    for (uint32_t node = 0; node < store->servers; node++)
        voters += world->running[node] && !misses_leader(driver, world, node);
    const leader_follower_live *last_leader =
        leader_follower_live_of(store, dlab_world_state(world, driver->leader));
    return voters >= store->majority && last_leader->leader == 0;
}

/* Warn if a follower is far behind at the end. A leader that does not wait for its followers can acknowledge
 * writes faster than they can receive or replay them. */
static void warn_of_growing_lag(const dlab_leader_follower_store_driver *driver, const dlab_world *world,
                                const dlab_terms *terms)
{
    const double tolerated_share = 0.05;
    const dlab_leader_follower_store *store = driver->store;
    const uint32_t written = leader_follower_live_of(store, dlab_world_state(world, driver->leader))->applied;
    if (world->faults.row_count > 0 || written == 0) return;
    double missing = 0;
    for (uint32_t node = 0; node < store->copies; node++)
        missing = fmax(missing, (double)written -
                                    leader_follower_live_of(store, dlab_world_state(world, node))->applied);

    /* Distance, disks and timers cause a lag that does not grow. */
    double steady_ns =
        (double)(dlab_ns(terms->round_trip) * store->copies + store->delay_ns + store->lock_ns);
    if (world->disks != NULL) steady_ns += 2 * store->copies * world->disks[driver->leader].latency_ns;
    if (store->params.ack_level == DLAB_LEADER_FOLLOWER_STORE_MEMORY) steady_ns += (double)store->flush_ns;
    const double explained = written * (tolerated_share + steady_ns / (double)dlab_world_now(world));
    dlab_happened(driver->ctx, "ack", missing > explained + 2 * sqrt(written),
                  "a follower has not applied %.0f %% of the writes by the end, so throughput is more than "
                  "the design can replicate: lower the load, or let writes wait for the followers",
                  100 * missing / written);
}

static void warn_on_test_bed(const dlab_leader_follower_store_driver *driver, const dlab_world *world)
{
    const dlab_port *port = driver->ctx->port;
    if (port == NULL || port->demand.terms == NULL) return;
    warn_of_growing_lag(driver, world, port->demand.terms);
    if (awaits_election_after_restart(driver, world) && !dlab_in_recurring_fault(&world->faults))
        dlab_cut_short(driver->ctx, true, "before the leader is replaced", "unavailability");
}

void dlab_leader_follower_store_driver_measured(void *arg, dlab_world *world, int64_t end)
{
    dlab_leader_follower_store_driver *driver = arg;
    dlab_leader_follower_store_metrics *measured = driver->metrics;
    const dlab_leader_follower_store *store = driver->store;
    const int64_t now = dlab_world_now(world);
    const double measured_seconds = dlab_seconds(now - driver->from);
    (void)dlab_leader_follower_store_read_operations(driver, end, true);
    driver->over = true;
    dlab_following_terms terms = { .arrivals_end_ns = end };
    dlab_terms_allow_for_faults(&terms, &world->faults);
    driver->faults_end = terms.faults_end_ns;
    driver->lag_until = end;
    driver->lag_end = driver->end;
    warn_of_pending_failover(driver, world);
    warn_on_test_bed(driver, world);
    dlab_leader_follower_store_outage_end_silence(&driver->outage, end);
    measured->unavailability = dlab_seconds(driver->outage.total);
    if (driver->fell_back_at >= 0) fall_back(driver, now, false);
    measured->two_leaders = dlab_seconds(driver->two_leaders_ns);
    measured->fallback = dlab_seconds(driver->fallback_ns);
    measured->utilisation = measured_seconds > 0 ? 0 : NAN;
    for (uint32_t i = 0; i < store->copies && measured_seconds > 0; i++) {
        const double busy =
            dlab_seconds(leader_follower_live_of(store, dlab_world_state(world, i))->busy - driver->busy[i]);
        measured->utilisation = fmax(measured->utilisation,
                                     fmin(1, busy / measured_seconds / (double)store->params.apply_workers));
    }
    /* Sessions that were turned away count as given up. */
    for (uint32_t k = 0; k < store->applications; k++) {
        const leader_follower_application *app = dlab_world_state(world, store->servers + k);
        driver->watch->given_up += app->turned_away;
        dlab_happened(driver->ctx, "applications", app->turned_away,
                      "an application had %u sessions open and turned a new one away, which counts as "
                      "failed: raise applications",
                      store->slots);
    }
}
