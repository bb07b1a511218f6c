/* See terms.h. */
#include "components/raft/terms.h"

#include <math.h>

#include <distlab/clients.h>

/* Log capacity beyond snapshot_every. A leader fills only half of it, which is still one entry for every
 * client connection. */
enum { SPARE_ENTRIES = 3 << 13 };
_Static_assert(SPARE_ENTRIES / 2 >= DLAB_CLIENTS_MAX, "the log must not limit the writes in progress");

/* The bytes in flight that keep the card and a follower's disk busy, with room to spare. A larger window
 * would only let a dead follower use the leader's card for longer. */
static double bytes_in_flight(const dlab_raft_surroundings *surroundings)
{
    enum { WINDOW_BYTES_MIN = 1 << 24 };
    const dlab_costs *costs = surroundings->costs;
    if (!isfinite(costs->node_bandwidth)) return DLAB_RAFT_WINDOW_BYTES_MAX;
    const double on_disk = isfinite(costs->fsync_bytes) ? 4 * costs->fsync_bytes : 0;
    const double needed = ceil(2 * costs->node_bandwidth * surroundings->round_trip + on_disk);
    return fmin(fmax(WINDOW_BYTES_MIN, needed), DLAB_RAFT_WINDOW_BYTES_MAX);
}

/* A design that allows few appends in flight needs large ones. */
static int64_t entries_per_append(int64_t pipeline)
{
    enum { BUSY_BATCH = 256 };
    return (int64_t)fmin(fmax(BUSY_BATCH, ceil(DLAB_CLIENTS_MAX / (double)pipeline)), DLAB_RAFT_BATCH_MAX);
}

enum { INTERVAL_MIN = 1 << 13 }; /* entries between two snapshots */

static double entry_rate(const dlab_raft_params *params, const dlab_raft_surroundings *surroundings)
{
    const double logged_reads = params->read_mode == DLAB_RAFT_READ_LOG_MODE ? surroundings->read_rate : 0;
    return surroundings->write_rate + logged_reads;
}

/* Clearing a large log would dominate a run that writes few entries. Such a run gets limits that it does not
 * reach either. Only elections write to the log of an idle cluster. */
static void shorten_unused_log(dlab_raft_params *params, const dlab_raft_surroundings *surroundings)
{
    enum { IDLE_INTERVAL = 1024, SHORT_INTERVAL = 2048, MARGIN = 2 };
    if (surroundings->read_rate + surroundings->write_rate == 0) {
        params->snapshot_every = IDLE_INTERVAL;
        params->log_capacity = 4 * IDLE_INTERVAL;
        return;
    }
    if (params->initial_logs.divergence > 0 || params->initial_logs.rival_entries > 0) return;
    const double entries = MARGIN * entry_rate(params, surroundings) * surroundings->duration;
    for (int64_t interval = SHORT_INTERVAL; interval < INTERVAL_MIN; interval *= 2) {
        if (!(entries < (double)interval)) continue;
        params->snapshot_every = interval;
        params->log_capacity = 2 * interval;
        return;
    }
}

/* A follower must be able to receive a snapshot before the next one replaces it. So the entries between two
 * snapshots should take twice as many bytes as all keys, and should be as many as the load adds during many
 * round trips. */
static int64_t entries_between_snapshots(const dlab_raft_params *params,
                                         const dlab_raft_surroundings *surroundings)
{
    enum { ROUND_TRIPS = 16 };
    const double during_transfer = entry_rate(params, surroundings) * ROUND_TRIPS * surroundings->round_trip;
    const double wanted = fmax(INTERVAL_MIN, fmax(2 * (double)surroundings->keys, during_transfer));
    const int64_t most =
        params->log_capacity > 0 ? params->log_capacity / 4 : DLAB_RAFT_LOG_MAX - SPARE_ENTRIES;
    return (int64_t)fmin(wanted, (double)most);
}

void dlab_raft_derive(dlab_raft_params *params, const dlab_raft_surroundings *surroundings)
{
    const bool followers_answer = surroundings->followers_take_writes || params->reads_anywhere;
    if (params->commit_notice == DLAB_RAFT_NOTICE_AS_NEEDED)
        params->commit_notice = followers_answer ? DLAB_RAFT_NOTICE_AT_ONCE : DLAB_RAFT_NOTICE_PIGGYBACK;
    if (params->batch == 0) params->batch = entries_per_append(params->pipeline);
    if (params->pipeline_bytes == 0) params->pipeline_bytes = bytes_in_flight(surroundings);

    if (params->snapshot_every == 0 && params->log_capacity == 0) shorten_unused_log(params, surroundings);
    if (params->snapshot_every == 0) params->snapshot_every = entries_between_snapshots(params, surroundings);
    if (params->log_capacity == 0)
        params->log_capacity =
            (int64_t)fmin((double)params->snapshot_every + SPARE_ENTRIES, DLAB_RAFT_LOG_MAX);
}

/* Fit the election timeout to the round trip, and its spread and the heartbeat interval in proportion. */
static void fit_timers(dlab_raft_params *params, const dlab_terms *terms)
{
    const double timeout = dlab_terms_timeout(terms, "election_timeout", params->election_timeout);
    const double stretch = timeout / params->election_timeout;
    params->election_timeout = timeout;
    if (!dlab_terms_has_chosen(terms, "election_spread")) params->election_spread *= stretch;
    if (!dlab_terms_has_chosen(terms, "heartbeat_interval"))
        params->heartbeat_interval = fmin(params->heartbeat_interval * stretch, timeout / 2);
}

/* Choose how reads are served and where they go, as far as the design leaves that open. */
static void fit_reads(dlab_raft_params *params, const dlab_terms *terms,
                      const dlab_raft_surroundings *surroundings)
{
    const int32_t path = terms->read_path;
    if (!dlab_terms_has_chosen(terms, "read_mode")) {
        if (path == DLAB_READ_PATH_LOG) params->read_mode = DLAB_RAFT_READ_LOG_MODE;
        if (path == DLAB_READ_PATH_LEASE) params->read_mode = DLAB_RAFT_READ_LEASE_MODE;
        if (path == DLAB_READ_PATH_LEADER || path == DLAB_READ_PATH_REPLICA)
            params->read_mode = DLAB_RAFT_READ_LOCAL_MODE;
    }
    if (surroundings->followers_take_writes || dlab_terms_has_chosen(terms, "reads_anywhere")) return;
    const bool is_local = params->read_mode == DLAB_RAFT_READ_LOCAL_MODE;
    params->reads_anywhere =
        is_local ? path != DLAB_READ_PATH_LEADER : path == DLAB_READ_PATH_CONFIRMED_REPLICA;
}

void dlab_raft_set_dependent(dlab_raft_params *params, const dlab_terms *terms,
                             const dlab_raft_surroundings *surroundings)
{
    /* A machine without a disk spends no processing time on completed writes. */
    if (!surroundings->has_disk && !dlab_terms_has_chosen(terms, "storage"))
        params->storage = DLAB_RAFT_STORAGE_SYNC;
    fit_reads(params, terms, surroundings);
    fit_timers(params, terms);
}

static int32_t read_path_of(const dlab_raft_params *params, bool followers_take_writes)
{
    const int32_t mode = params->read_mode;
    const bool followers_answer = followers_take_writes || params->reads_anywhere;
    if (mode == DLAB_RAFT_READ_LOG_MODE) return DLAB_READ_PATH_LOG;
    if (mode == DLAB_RAFT_READ_LOCAL_MODE)
        return followers_answer ? DLAB_READ_PATH_REPLICA : DLAB_READ_PATH_LEADER;
    if (followers_answer) return DLAB_READ_PATH_CONFIRMED_REPLICA;
    return mode == DLAB_RAFT_READ_LEASE_MODE ? DLAB_READ_PATH_LEASE : DLAB_READ_PATH_CONFIRMED_LEADER;
}

void dlab_raft_state_traits(const dlab_raft_params *params, bool followers_take_writes, dlab_traits *traits)
{
    static const int32_t disk_uses[] = { [DLAB_RAFT_STORAGE_SYNC] = DLAB_DISK_USE_SYNC,
                                         [DLAB_RAFT_STORAGE_ASYNC] = DLAB_DISK_USE_ASYNC,
                                         [DLAB_RAFT_STORAGE_BATCHED] = DLAB_DISK_USE_BATCHED,
                                         [DLAB_RAFT_STORAGE_TURNS] = DLAB_DISK_USE_TURNS };
    traits->failure_timeout = params->election_timeout;
    traits->heartbeat_interval = params->heartbeat_interval;
    traits->read_path = read_path_of(params, followers_take_writes);
    traits->storage = disk_uses[params->storage];
    traits->batches = dlab_feature_if(params->batch_while_busy || params->storage == DLAB_RAFT_STORAGE_TURNS);
    traits->quorum_check = dlab_feature_if(params->check_quorum);
}

bool dlab_raft_has_fitted_limits(const dlab_ctx *ctx)
{
    const dlab_terms *terms = ctx->port != NULL ? ctx->port->demand.terms : NULL;
    return terms != NULL && !dlab_terms_has_chosen(terms, "log_capacity") &&
           !dlab_terms_has_chosen(terms, "uncommitted_bytes") &&
           !dlab_terms_has_chosen(terms, "snapshot_every");
}
