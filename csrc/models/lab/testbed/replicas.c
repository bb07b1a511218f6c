/* See replicas.h. */
#include "models/lab/testbed/replicas.h"

#include <math.h>

int dlab_testbed_replicas_open(dlab_testbed_replicas *replicas, uint32_t count, double length, dlab_ctx *ctx)
{
    replicas->count = count;
    replicas->rows = dlab_alloc(ctx, count, sizeof *replicas->rows);
    replicas->at_start = dlab_alloc(ctx, count, sizeof *replicas->at_start);
    if (ctx->err.code != DLAB_OK) return ctx->err.code;
    return dlab_intervals_open(&replicas->intervals, ctx, DLAB_TESTBED_REPLICAS, length, replicas->rows,
                               count);
}

dlab_replica_status dlab_testbed_read_status(const dlab_server *server, uint32_t machine)
{
    dlab_replica_status status = { .leads = NAN,
                                   .lag = NAN,
                                   .is_down = NAN,
                                   .election_attempts = NAN,
                                   .leader_changes = NAN,
                                   .logged_entries = NAN,
                                   .fsyncs = NAN,
                                   .client_resends = NAN,
                                   .server_resends = NAN,
                                   .snapshots_sent = NAN };
    if (server->replica != NULL) server->replica(server->self, machine, &status);
    return status;
}

/* The columns of one machine for an interval of this many seconds. */
static dlab_testbed_replication compare(const dlab_replica_status *start, const dlab_replica_status *end,
                                        double seconds)
{
    dlab_testbed_replication columns = {
        .election_attempts = end->election_attempts,
        .leader_changes = end->leader_changes,
        .lag = end->lag,
        .client_resends = (end->client_resends - start->client_resends) / seconds,
        .server_resends = (end->server_resends - start->server_resends) / seconds,
        .snapshots_sent = end->snapshots_sent,
    };
    const dlab_ratio logged = { end->logged_entries - start->logged_entries, end->fsyncs - start->fsyncs };
    if (logged.num >= 0 && logged.den > 0) columns.entries_per_fsync = logged;
    return columns;
}

/* The lag of a machine that is down only grows, and would hide that of the others. */
static void add_machine(dlab_testbed_replication *together, const dlab_testbed_replication *machine,
                        bool is_down)
{
    add_if_defined(&together->election_attempts, machine->election_attempts);
    add_if_defined(&together->leader_changes, machine->leader_changes);
    add_if_defined(&together->client_resends, machine->client_resends);
    add_if_defined(&together->server_resends, machine->server_resends);
    add_if_defined(&together->snapshots_sent, machine->snapshots_sent);
    together->entries_per_fsync.num += machine->entries_per_fsync.num;
    together->entries_per_fsync.den += machine->entries_per_fsync.den;
    if (!is_down) together->lag = fmax(together->lag, machine->lag);
}

int dlab_testbed_replicas_read(dlab_testbed_replicas *replicas, const dlab_server *server, int64_t now,
                               dlab_testbed_replication *together)
{
    *together = (dlab_testbed_replication){ .election_attempts = NAN,
                                            .leader_changes = NAN,
                                            .lag = NAN,
                                            .client_resends = NAN,
                                            .server_resends = NAN,
                                            .snapshots_sent = NAN };
    for (uint32_t machine = 0; machine < replicas->count; machine++) {
        const dlab_replica_status status = dlab_testbed_read_status(server, machine);
        dlab_testbed_replica *row = &replicas->rows[machine];
        row->leads = status.leads;
        row->replication =
            compare(&replicas->at_start[machine], &status, dlab_seconds(now - replicas->start));
        add_machine(together, &row->replication, status.is_down > 0);
        replicas->at_start[machine] = status;
    }
    replicas->start = now;
    return dlab_intervals_close(&replicas->intervals, now);
}
