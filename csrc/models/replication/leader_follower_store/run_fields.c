/* See run.h. Parameters of the load, metrics, and the table of the lag over time. */
#include <math.h>

#include <distlab/vocabulary.h>

#include "engine/protocol/driver.h"
#include "models/replication/leader_follower_store/sample.h"

const dlab_field dlab_leader_follower_store_driver_fields[] = {
    DLAB_FIELD(dlab_leader_follower_store_driver_params, write_rate, .is_assumption = true, DLAB_RATE,
               .dflt = 1000, .low = 100, .high = 1100, .group = "Load",
               .doc = "Sessions per second that begin with a write."),
    DLAB_FIELD(dlab_leader_follower_store_driver_params, read_rate, DLAB_RATE, .dflt = 0, .low = 0,
               .high = 10000, .doc = "Sessions per second that only read."),
    DLAB_FIELD(dlab_leader_follower_store_driver_params, profile, .choices = DLAB_NAMES(DLAB_PROFILES),
               .label = "Load profile",
               .doc =
                   "How the rate of sessions changes. ramp: it grows to peak_factor times its value in one "
                   "period; diurnal: it follows a day; bursts: bursts and calm alternate; pulse: one burst "
                   "at the end of the first period."),
    DLAB_FIELD(dlab_leader_follower_store_driver_params, peak_factor, .dflt = 2, .min = 1, .max = 1000,
               .low = 1, .high = 10, .label = "Peak load (× usual load)",
               .doc = "Highest rate of sessions divided by write_rate + read_rate. With diurnal and bursts, "
                      "the mean stays the same."),
    DLAB_FIELD(dlab_leader_follower_store_driver_params, period, .unit = "s", .dflt = 10, .min = 1e-3,
               .max = 1e7, .low = 1, .high = 3600, .log_scale = true, .label = "Period of the load profile",
               .doc = "Length of the ramp or of a day, mean length of a burst and the calm after it, or the "
                      "time at which the pulse ends."),
    DLAB_FIELD(dlab_leader_follower_store_driver_params, burst_share, .dflt = 0.1, .min = 1e-6, .max = 0.999,
               .low = 0.01, .high = 0.5, .label = "Time in bursts",
               .doc = "Share of time spent in bursts, or share of the period that the pulse takes."),
    DLAB_FIELD(dlab_leader_follower_store_driver_params, applications, .dflt = 1, .min = 1,
               .max = DLAB_LEADER_FOLLOWER_STORE_APPLICATIONS_MAX, .low = 1, .high = 10,
               .doc =
                   "Number of applications, which share the sessions. Each remembers by itself who leads. "
                   "With a map of sites, it is rounded up so that all groups of clients have equally many."),
    DLAB_FIELD(dlab_leader_follower_store_driver_params, beside_servers,
               .label = "Applications beside servers",
               .doc = "Each application stands beside a server and is cut off from the others together with "
                      "it: application k beside server k, and from the first on again. Otherwise, "
                      "applications reach all servers."),
    DLAB_FIELD(dlab_leader_follower_store_driver_params, sample_interval, .unit = "s", .display = "ms",
               .log_scale = true, .dflt = 0.1, .min = 1e-3, .max = 1e6, .low = 0.01, .high = 1,
               .doc = "Time between two samples of how far each follower is, and of the throughput."),
    DLAB_END,
};

const dlab_field dlab_leader_follower_store_metric_fields[] = {
    DLAB_FIELD(dlab_leader_follower_store_metrics, lag, .unit = "s", .display = "ms", .max = INFINITY,
               .label = "Replication lag",
               .doc =
                   "Replication lag: time from when the leader accepts a write until a follower shows it."),
    DLAB_FIELD(dlab_leader_follower_store_metrics, backlog, .max = INFINITY,
               .label = "Writes in a follower's backlog",
               .doc = "Number of writes by which a follower is behind the leader, sampled regularly."),
    DLAB_FIELD(dlab_leader_follower_store_metrics, write_latency, .unit = "s", .display = "ms",
               .max = INFINITY, .doc = "Latency of writes."),
    DLAB_FIELD(dlab_leader_follower_store_metrics, staleness, .unit = "s", .display = "ms", .max = INFINITY,
               .label = "Staleness of reads",
               .doc = "Age of the data that a read returned: time since the leader accepted the oldest write "
                      "that the answering server did not show yet; 0 if it showed all."),
    DLAB_FIELD(dlab_leader_follower_store_metrics, stale_fraction, DLAB_MEASURED_SHARE,
               .label = "Stale reads",
               .doc = "Fraction of reads that missed a write of their key that had been acknowledged, to any "
                      "session, before they began. Reads without such a write do not count. The write may be "
                      "long past; for a read of the session's own write, see `read_your_writes`."),
    DLAB_FIELD(dlab_leader_follower_store_metrics, read_your_writes, DLAB_MEASURED_SHARE,
               .label = "Read-your-writes violations",
               .doc = "Fraction of reads that missed the write of their own session: 0 means that the "
                      "guarantee always held."),
    DLAB_FIELD(dlab_leader_follower_store_metrics, monotonic_reads, DLAB_MEASURED_SHARE,
               .label = "Monotonic-read violations",
               .doc = "Fraction of reads that returned an older value than the read before in their session. "
                      "First reads do not count."),
    DLAB_FIELD(dlab_leader_follower_store_metrics, leader_reads, DLAB_MEASURED_SHARE,
               .label = "Reads served by the leader", .doc = "Fraction of reads that the leader answered."),
    DLAB_FIELD(
        dlab_leader_follower_store_metrics, lost, DLAB_COUNTED, .label = "Lost writes",
        .doc = "Number of acknowledged writes that the log of the last leader does not hold. If the run ends "
               "before a failover does: those that no server holds, and the failover may lose more."),
    DLAB_FIELD(dlab_leader_follower_store_metrics, conflicting, DLAB_COUNTED,
               .label = "Lost writes with conflicts",
               .doc = "Lost writes whose key a later leader has written as well: to replay them would undo "
                      "newer data."),
    DLAB_FIELD(dlab_leader_follower_store_metrics, divergent, DLAB_COUNTED, .label = "Discarded writes",
               .doc = "Writes that a leader accepted and the log of the last leader does not hold, "
                      "acknowledged or not."),
    DLAB_FIELD(dlab_leader_follower_store_metrics, failovers, DLAB_COUNTED,
               .doc = "Number of times a server became leader."),
    DLAB_FIELD(dlab_leader_follower_store_metrics, unavailability, .unit = "s", .max = INFINITY,
               .label = "Time unavailable",
               .doc = "Time in which a write would fail: no leader can acknowledge it, or writes wait in "
                      "vain, for example at the old leader."),
    DLAB_FIELD(dlab_leader_follower_store_metrics, two_leaders, .unit = "s", .max = INFINITY,
               .label = "Time with several leaders",
               .doc = "Time during which two servers or more took writes as leaders."),
    DLAB_FIELD(dlab_leader_follower_store_metrics, fallback, .unit = "s", .max = INFINITY,
               .label = "Time in asynchronous fallback",
               .doc = "Time during which the leader acknowledged writes without its followers because of "
                      "ack_timeout."),
    DLAB_FIELD(dlab_leader_follower_store_metrics, utilisation, DLAB_MEASURED_SHARE,
               .label = "Utilisation of the busiest server",
               .doc = "Fraction of time that the workers of the busiest server worked."),
    DLAB_END,
};

#define POSITION .max = INFINITY
static const dlab_field lag_columns[] = {
    DLAB_FIELD(dlab_leader_follower_store_sample, time, .unit = "s", .max = INFINITY,
               .doc = "Time of the sample."),
    DLAB_FIELD(dlab_leader_follower_store_sample, follower, POSITION, .doc = "Server it is about."),
    DLAB_FIELD(dlab_leader_follower_store_sample, lag, .unit = "s", .display = "ms", .max = INFINITY,
               .label = "Replication lag", .doc = "Age of the oldest write that it does not show yet."),
    DLAB_FIELD(dlab_leader_follower_store_sample, bytes, .unit = "byte", .max = INFINITY,
               .label = "Size of the backlog", .doc = "Size of the writes that it does not show yet."),
    DLAB_FIELD(dlab_leader_follower_store_sample, written, POSITION, .label = "Log position of the leader",
               .doc = "Last position in the log of the leader."),
    DLAB_FIELD(dlab_leader_follower_store_sample, sent, POSITION, .label = "Log position sent",
               .doc = "Last position that the leader has sent to it."),
    DLAB_FIELD(dlab_leader_follower_store_sample, received, POSITION, .label = "Log position received",
               .doc = "Last position that it has received."),
    DLAB_FIELD(dlab_leader_follower_store_sample, flushed, POSITION, .label = "Log position flushed",
               .doc = "Last position that it has on disk."),
    DLAB_FIELD(dlab_leader_follower_store_sample, applied, POSITION, .label = "Log position applied",
               .doc = "Last position that it shows to reads."),
    DLAB_END,
};

static const dlab_field operation_columns[] = {
    DLAB_FIELD(leader_follower_operations, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Start of the interval."),
    DLAB_FIELD(leader_follower_operations, throughput, DLAB_MEASURED_RATE,
               .doc = "Operations completed per second."),
    DLAB_END,
};

const dlab_table dlab_leader_follower_store_tables[] = {
    DLAB_TRACE_TABLE,
    DLAB_HISTORY_TABLE,
    { .name = "lag",
      .doc = "How far each follower is, over time.",
      .columns = lag_columns,
      .row_size = sizeof(dlab_leader_follower_store_sample),
      .series = true,
      .keys = 1 },
    { .name = "operations",
      .doc = "Completed operations in each sample_interval.",
      .columns = operation_columns,
      .row_size = sizeof(leader_follower_operations),
      .series = true },
    { .name = NULL },
};

#define MAY_BE_LATE "own_connections or links or reorder or corrupt or processing or node_bandwidth"
#define LEADER_IN_DOUBT                                                                      \
    "faults or crash_rate or partition_rate or pause_rate or loss or bandwidth or drift or " \
    "delay varies or delay > 10ms or slow_follower > 10 or fsync or "                        \
    "failover_timeout < 4*heartbeat_interval or failover_timeout < 500ms or bug != none or " MAY_BE_LATE
#define CLIENTS_WAIT                                                                           \
    "ack != async or read_time or read_routing = token|bounded or long_txn or replay_lock or " \
    "client_delay varies or op_timeout < 20*client_delay"
/* An acknowledged write survives any failover if every server has it on a disk that is never lost. */
#define A_SERVER_MISSES_A_WRITE                                                                    \
    "ack = async|majority|chain or (ack = first|any and ack_count < followers) or ack_timeout or " \
    "ack_level = memory|local|received or crash_disk != kept or faults.disk != kept or bug != none"
const dlab_when dlab_leader_follower_store_varying[] = {
    DLAB_WHEN("lost conflicting", A_SERVER_MISSES_A_WRITE),
    DLAB_WHEN("lost conflicting divergent failovers two_leaders", LEADER_IN_DOUBT),
    DLAB_WHEN("success_ratio unavailability", LEADER_IN_DOUBT " or " CLIENTS_WAIT),
    DLAB_WHEN("fallback", "ack_timeout"),
    DLAB_WHEN_END,
};

#define IS_SLOW "reorder or node_bandwidth or result.latency > 5ms or result.success_ratio < 1"
#define REPLIES_WAIT                                                                            \
    "ack != async or read_time or read_routing = token or bandwidth or client_delay varies or " \
    "reorder or node_bandwidth or " DLAB_LATE_REPLIES
#define WAITS "ack != async and ack_level = received|flushed|applied"
#define FAILS "faults or crash_rate or partition_rate or pause_rate or loss or corrupt or links"
/* A leader can also seem lost if its heartbeats are slow, or the timeout is tight. */
#define SUSPECTED                                                                              \
    FAILS " or bandwidth or delay > 10ms or slow_follower > 10 or heartbeat_interval > 1s or " \
          "failover_timeout < 2s or result.failovers or " IS_SLOW

const dlab_when dlab_leader_follower_store_conditions[] = {
    DLAB_WHEN("write_size", "followers or flush_page or node_bandwidth or fsync_bytes or own_connections"),
    DLAB_WHEN("replay_lock apply_delay", "followers"),
    DLAB_WHEN("ship_level", "followers and (ack_level = memory or fsync or " FAILS " or keep = trace)"),
    DLAB_WHEN("ack", "ack_level = received|flushed|applied or ack = chain"),
    DLAB_WHEN("ack_count", "ack = first|any and ack_level = received|flushed|applied"),
    DLAB_WHEN("ack_level", "ack != async or ack_level = memory or fsync or " FAILS " or keep = trace"),
    DLAB_WHEN("ack_timeout early_reads", WAITS),
    DLAB_WHEN("flush_interval flush_page", "ack_level = memory"),
    DLAB_WHEN("apply_time slow_follower", "followers or witnesses"),
    DLAB_WHEN("delay", "followers or witnesses or links or own_connections"),
    DLAB_WHEN("client_delay", "not own_connections"),
    DLAB_WHEN("ordering", "delay varies or client_delay varies or links or faults or reorder or duplicate"),
    DLAB_WHEN("apply_workers", "upon (apply_time or read_time or long_txn or replay_lock or " FAILS ")"),
    DLAB_WHEN("apply_conflicts", "apply_workers > 1 or read_time or processing varies or " FAILS),
    DLAB_WHEN("stall_start", "long_txn or replay_lock"),
    DLAB_WHEN("read_routing read_time", "upon (reads or read_rate)"),
    DLAB_WHEN("pin_time", "read_routing = pinned and reads"),
    DLAB_WHEN("max_staleness", "read_routing = bounded"),
    DLAB_WHEN("think_time", "(reads and write_rate) or keep = trace|history"),
    DLAB_WHEN("read_gap", "reads > 1 or keep = trace|history"),
    DLAB_WHEN("failover failover_timeout fencing", SUSPECTED " or keep = trace"),
    DLAB_WHEN("failover_timeout", "failover != none or ack = first|chain"),
    DLAB_WHEN("retry_delay", SUSPECTED " or retry_timeout < 50ms or read_routing = token|bounded"),
    DLAB_WHEN("retry_timeout driver resend", "upon (" FAILS " or " REPLIES_WAIT ")"),
    DLAB_WHEN("driver", "(retry_timeout and resend = on_silence) or " FAILS),
    DLAB_WHEN("resend", "retry_timeout"),
    DLAB_WHEN("reconnect_interval", "followers and (faults or crash_rate or partition_rate)"),
    DLAB_WHEN("cuts_disconnect", "reconnect_interval and (faults or partition_rate)"),
    DLAB_WHEN("peak_factor period", "profile != steady"),
    DLAB_WHEN("burst_share", "profile = bursts|pulse"),
    DLAB_WHEN("beside_servers", "faults or partition_rate"),
    DLAB_WHEN("skew sync_interval clock_error", "read_routing = bounded or apply_delay"),
    DLAB_WHEN_END,
};
