/* See hosted.h. Runs a simulation: the trial, the host's invariants, the metrics, and the garbage collection
 * of pieces. */
#include "engine/protocol/hosted/hosted_internal.h"
#include "engine/protocol/hosted/hosted_pools.h"
#include "engine/protocol/trial_following.h"

#include "engine/protocol/hosted/store_internal.h"
#include "engine/sim/network_links.h"
#include "engine/swarm/hooks.h"
#include "engine/swarm/formats.h"

enum { SWEEP_BYTES_MIN = 1 << 15, SWEEP_BYTES_MAX = 1 << 20, SWEEP_BYTES_PER_ROOT = 128 };

int dlab_hosted_take_error(dlab_hosted *hosted)
{
    const dlab_error *err = &hosted->run->ctx->err;
    return dlab_fail(&hosted->err, err->code, "%s", err->text);
}

/* --- The series */

/* Emit the row of the series that ends at `end`, and begin the next one. */
static int end_window(dlab_hosted *hosted, int64_t end)
{
    hosted_run *run = hosted->run;
    const hosted_tally *tally = &run->window;
    const uint64_t sent = run->trial.world.net.sent;
    const double seconds = (double)(end - run->window_start) * 1e-9;
    series_row row = { .time = (double)run->window_start / 1e9,
                       .throughput = tally->served / seconds,
                       .availability = tally->ended > 0 ? tally->served / tally->ended : (double)NAN,
                       .latency_mean = tally->served > 0 ? tally->latency / tally->served : (double)NAN,
                       .message_rate = (double)(sent - run->window_sent) / seconds };
    for (uint32_t i = 0; i < hosted->servers; i++) row.running += run->running[i];
    run->window = (hosted_tally){ .ended = 0 };
    run->window_start = end;
    run->window_sent = sent;
    return dlab_step(run->ctx, 1) || dlab_emit(run->ctx, TABLE_SERIES, &row) ? dlab_hosted_take_error(hosted)
                                                                             : DLAB_OK;
}

/* Emit all rows of the series that are complete at `now`. */
static int write_series(dlab_hosted *hosted, int64_t now)
{
    if (!dlab_wants(hosted->run->ctx, TABLE_SERIES)) return DLAB_OK;
    const int64_t interval = dlab_ns(hosted->p.sample_interval);
    while (now - hosted->run->window_start >= interval)
        if (end_window(hosted, hosted->run->window_start + interval)) return hosted->err.code;
    return DLAB_OK;
}

int dlab_hosted_charge(dlab_hosted *hosted, uint64_t work)
{
    if (dlab_step(hosted->run->ctx, work)) return dlab_hosted_take_error(hosted);
    return write_series(hosted, dlab_world_now(&hosted->run->trial.world));
}

/* --- Garbage collection. Marking a number that is not a key is harmless, so every possible key is marked. */

static void mark(dlab_hosted *hosted, uint64_t key)
{
    dlab_piece *piece = dlab_pieces_find(&hosted->pieces, key);
    if (piece != NULL) piece->marked = true;
}

/* Mark the key on a disk and those of its pending writes. Every write is one key of 8 bytes, so the keys lie
 * aligned in the disk's ring. */
static void mark_disk(dlab_hosted *hosted, const dlab_disk *disk)
{
    uint64_t key;
    memcpy(&key, disk->image, sizeof key);
    mark(hosted, key);
    for (uint64_t at = disk->bytes_end - disk->bytes_used; at < disk->bytes_end; at += sizeof key) {
        memcpy(&key, disk->bytes + at % disk->bytes_capacity, sizeof key);
        mark(hosted, key);
    }
}

/* Mark what the servers refer to: their disks, their held outputs, and the names of their running timers. */
static void mark_nodes(dlab_hosted *hosted, const dlab_world *world)
{
    for (uint32_t i = 0; i < hosted->servers; i++) {
        const hosted_node *self = dlab_world_state(world, i);
        const dlab_node *node = &world->nodes[i];
        mark(hosted, self->disk);
        mark_disk(hosted, &world->disks[i]);
        for (uint32_t k = node->held_next; node->waits_for_disk && k < node->held.count; k++) {
            mark(hosted, payload_key(&node->held.at[k].message));
            mark(hosted, node->held.at[k].ticket);
        }
    }
    for (size_t k = 0; k < hosted->pieces.capacity; k++) {
        dlab_piece *timer = hosted->pieces.slots[k];
        if (timer != NULL && timer->owner != 0 && timer->remark == world->nodes[timer->owner - 1].lives)
            timer->marked = true;
    }
}

/* Outputs that wait for a group commit are queued outside the world, so mark them separately. */
static void mark_held_outputs(dlab_hosted *hosted)
{
    if (hosted->run->disks == NULL) return;
    for (const store_disk *disk = hosted->run->disks; disk < hosted->run->disks + hosted->servers; disk++)
        for (size_t k = 0; k < disk->held.count; k++)
            mark(hosted, payload_key(&dlab_ring_at(&disk->held, k)->output.message));
}

static void mark_trace(dlab_hosted *hosted, const dlab_trace *trace)
{
    for (size_t k = 0; k < dlab_trace_count(trace); k++) {
        const dlab_record *record = dlab_trace_at(trace, k);
        if (record->type == DLAB_TRACE_SET || record->type == DLAB_TRACE_CANCEL ||
            record->type == DLAB_TRACE_FIRE) {
            dlab_piece *timer = dlab_pieces_find_owned(&hosted->pieces, record->node + 1u, record->id);
            if (timer != NULL) timer->marked = true;
        } else if (record->type != DLAB_TRACE_NOTE || record->label == NOTE_TEXT ||
                   record->label == NOTE_STOP) {
            mark(hosted, record_key(record));
        }
    }
}

/* The garbage that may gather beyond the doubling. A little stays in the processor's cache, but each sweep
 * visits all that can refer to a piece, so the amount grows with that. */
static size_t allowed_garbage(const dlab_hosted *hosted, const dlab_world *world)
{
    if (world->ctx->swarm != NULL) return SWEEP_BYTES_MAX;
    const double roots = (double)hosted->servers + world->flight_count +
                         (double)dlab_trace_count(&world->trace) + (double)hosted->pieces.capacity / 64;
    return (size_t)fmin(SWEEP_BYTES_MIN + SWEEP_BYTES_PER_ROOT * roots, SWEEP_BYTES_MAX);
}

/* Free the unreferenced pieces. The next sweep is due when their size has doubled, so sweeps take a constant
 * share of the time. */
static void sweep(dlab_hosted *hosted, const dlab_world *world)
{
    for (uint32_t slot = 0; slot < world->flight_count; slot++) {
        const dlab_flight *flight =
            (const dlab_flight *)(const void *)(world->flights + slot * world->flight_size);
        if (flight->used) mark(hosted, payload_key(&flight->message));
    }
    for (uint32_t id = 1; world->ctx->swarm != NULL && id <= world->last_id; id++)
        mark(hosted, payload_key(dlab_swarm_message(world->ctx->swarm, id)));
    mark_nodes(hosted, world);
    mark_held_outputs(hosted);
    mark_trace(hosted, &world->trace);
    dlab_pieces_sweep(&hosted->pieces);
    hosted->run->sweep_at = 2 * hosted->pieces.bytes + allowed_garbage(hosted, world);
}

/* --- Hooks */

/* Note which of the servers from `first` to below `end` have crashed or restarted, and report the crashes to
 * the host. */
static int note_running(dlab_hosted *hosted, const bool *running, uint32_t first, uint32_t end)
{
    enum { BLOCK = 256 }; /* servers that are compared at once */
    const dlab_hosted_host *host = &hosted->host;
    hosted_run *run = hosted->run;
    for (uint32_t i = first; i < end; i++) {
        while (i % BLOCK == 0 && i + BLOCK < end && memcmp(run->running + i, running + i, BLOCK) == 0)
            i += BLOCK;
        if (run->running[i] == running[i]) continue;
        run->running[i] = running[i];
        if (running[i] && run->restarted_at_ns[i] == INT64_MAX)
            run->restarted_at_ns[i] = run->trial.world.nodes[i].down_since + run->trial.world.nodes[i].down;
        run->stepped = true;
        if (!running[i]) dlab_hosted_reset_pools(hosted, i);
        if (!running[i] && host->crash != NULL &&
            dlab_hosted_propagate(hosted, host->crash(host->arg, hosted, i)))
            return hosted->err.code;
    }
    return DLAB_OK;
}

/* Report the crashes since the last check. Most events concern one node, and no other needs a look. But the
 * end of all faults restarts servers between two events, and a chooser or the test bed may crash them. */
static int report_crashes(dlab_hosted *hosted, const dlab_view *view)
{
    hosted_run *run = hosted->run;
    const bool concerns_all = view->actor == DLAB_NO_NODE || run->has_started_server ||
                              run->trial.world.chooser != NULL || hosted->store != NULL;
    run->has_started_server = false;
    if (dlab_hosted_charge(hosted, concerns_all ? hosted->servers / 1024 : 0)) return hosted->err.code;
    if (concerns_all) return note_running(hosted, view->running, 0, hosted->servers);
    if (view->actor >= hosted->servers) return DLAB_OK;
    return note_running(hosted, view->running, view->actor, view->actor + 1);
}

/* Report crashes to the host, and return the first of its invariants that is violated, or -1. */
static int check_host(dlab_hosted *h, const dlab_view *view)
{
    const dlab_hosted_host *host = &h->host;
    hosted_run *run = h->run;
    if (h->err.code != DLAB_OK || report_crashes(h, view)) return -1;
    if (!run->stepped || host->check == NULL) return -1;
    const dlab_hosted_view servers = { .servers = h->servers, .running = view->running };
    int broken = -1;
    run->stepped = false;
    if (dlab_hosted_propagate(h, host->check(host->arg, h, &servers, &broken)) ||
        DLAB_CHECK(&h->err, broken < h->host_invariants))
        return -1;
    return broken;
}

/* The core's `check`. A violated invariant of the host takes precedence over a disagreement. */
static int check(const dlab_core *core, const dlab_view *view)
{
    dlab_hosted *hosted = hosted_of(core);
    const int broken = check_host(hosted, view);
    const bool disagree = hosted->agreement.is_newly_broken;
    hosted->agreement.is_newly_broken = false;
    return broken < 0 && disagree ? hosted->agreement_invariant : broken;
}

static void note_stop(hosted_run *run)
{
    if (!run->is_stopped) run->stopped_at_ns = dlab_world_now(&run->trial.world);
    run->is_stopped = true;
}

/* The trial's output hook. A NOTE_STOP ends the run after this event. A NOTE_STATEMENT is checked for
 * agreement now that the writes before it are durable. A NOTE_WRITE announces the next write: put its key
 * where the disk copies it from, and count its true size against the disk's capacity. */
static int on_output(void *arg, dlab_world *world, uint32_t node, const dlab_output *output)
{
    const dlab_hosted *hosted = arg;
    if (output->kind == DLAB_NOTE && output->message.kind == NOTE_STOP) note_stop(hosted->run);
    if (output->kind == DLAB_NOTE && output->message.kind == NOTE_STATEMENT)
        return dlab_hosted_propagate(arg,
                                     dlab_hosted_hear_statement(arg, node, payload_key(&output->message)));
    if (output->kind != DLAB_NOTE || output->message.kind != NOTE_WRITE) return DLAB_OK;
    hosted_node *self = dlab_world_state(world, node);
    const uint32_t length = write_length(&output->message);
    self->disk = payload_key(&output->message);
    if (length > sizeof self->disk) world->disks[node].written += (double)(length - sizeof self->disk);
    return DLAB_OK;
}

/* Remove the delay from the clients' links. This follows Maelstrom's net.clj: "We want our clients to have
 * effectively zero latency whenever possible". */
static int colocate_clients(dlab_hosted *hosted, dlab_world *world)
{
    const dlab_distribution none = { .kind = DLAB_DIST_CONSTANT };
    for (uint32_t client = hosted->servers; client < hosted->servers + hosted->clients; client++)
        if (dlab_net_set_delay(&world->net, client, &none)) return dlab_hosted_take_error(hosted);
    return DLAB_OK;
}

static int begin(void *arg, dlab_world *world)
{
    dlab_hosted *hosted = arg;
    if (hosted->host.as_maelstrom && world->net.sites == NULL && colocate_clients(hosted, world))
        return hosted->err.code;
    if (dlab_hosted_begin_load(hosted, world)) return world->ctx->err.code;
    world->view.now = NULL; /* no check reads the clocks, so the world need not after every event */
    dlab_view view;
    dlab_world_view(world, &view);
    const int broken = check(&hosted->core, &view); /* check now, in case no event follows */
    if (broken >= 0) dlab_world_break(world, (unsigned)broken);
    /* `after` is not asked before the first event, so a stop at the start leaves that event no time. */
    if (hosted->run->is_stopped) hosted->p.trial.duration = hosted->p.trial.heal_time = 0;
    return dlab_hosted_propagate(hosted, DLAB_OK);
}

/* The trial's hook after each event: collect garbage if that is due. Returns true to end the run. */
static bool after(void *arg, dlab_world *world)
{
    dlab_hosted *hosted = arg;
    if (dlab_hosted_propagate(hosted, DLAB_OK)) return true;
    if (hosted->pieces.bytes >= hosted->run->sweep_at) sweep(hosted, world);
    return hosted->run->is_stopped || (hosted->clients > 0 && hosted->run->finished == hosted->clients);
}

/* --- The end */

/* Keep running after heal_time until the clients have finished. Links go on losing messages after the faults
 * have ended, so final reads need time for a few attempts. With as_maelstrom, this also waits for the
 * operations that are open at the end, as Maelstrom does. */
static void finish_final_reads(dlab_hosted *hosted, dlab_world *world)
{
    const dlab_trial_params *params = &hosted->p.trial;
    const int64_t until =
        dlab_ns(params->duration + params->heal_time + 2 * DLAB_WORKLOAD_TRIES * hosted->p.op_timeout);
    if (hosted->workload == NULL) return;
    if (hosted->workload->final_reads ? params->heal_time <= 0 : !hosted->host.as_maelstrom) return;
    while (!after(hosted, world) && world->broken < 0 && dlab_world_step(world, until) > 0) continue;
}

static void count_messages(dlab_hosted *hosted, const dlab_world *world)
{
    int64_t client_messages = 0;
    for (uint32_t client = hosted->servers; client < hosted->servers + hosted->clients; client++)
        for (uint32_t cursor = 0, peer; dlab_net_next_peer(&world->net, client, &cursor, &peer);)
            if (peer < hosted->servers)
                client_messages += (int64_t)dlab_net_link(&world->net, client, peer)->sent +
                                   dlab_net_link(&world->net, peer, client)->sent;
    /* Maelstrom also counts `init`, the setup, and their replies. */
    const int64_t setup_messages =
        hosted->host.as_maelstrom ? 2 * (int64_t)(hosted->servers + hosted->setup.count) : 0;
    hosted->workload_run.client_messages = client_messages + setup_messages;
    hosted->workload_run.server_messages = (int64_t)world->net.sent - client_messages;
}

/* The workload's figure of this name, or NaN if it has none. */
static double workload_figure(const dlab_hosted *hosted, const char *name)
{
    for (int32_t k = 0; k < hosted->verdict.count; k++)
        if (strcmp(hosted->verdict.results[k].name, name) == 0) return hosted->verdict.results[k].value;
    return (double)NAN;
}

/* Measure the availability, the success ratio and the latency. Returns the number of served requests.
 *
 * A stop cuts off the slow and the lost requests among the latest ones. So only those count whose timeout
 * would have come before the stop: all of them have ended, whatever their outcome. */
static double measure_requests(const dlab_hosted *hosted)
{
    const hosted_run *run = hosted->run;
    const int64_t cutoff_ns =
        run->is_stopped ? run->stopped_at_ns - dlab_ns(hosted->p.op_timeout) : DLAB_NEVER;
    double served = 0, followed = 0;
    for (size_t k = 0; k < run->samples.count; k++) {
        const hosted_sample *sample = &run->samples.rows[k];
        served += sample->served && !sample->was_followed;
        followed += sample->was_followed;
        if (sample->began_at_ns >= cutoff_ns) continue;
        dlab_ratio_add(&run->metrics->availability, sample->served, 1);
        dlab_ratio_add(&run->metrics->success_ratio, sample->ok, 1);
        if (sample->served) dlab_histogram_record(&run->metrics->latency, sample->latency_ns);
    }
    /* Requests that are open at the end do not count. Those that were open at the start replace them. */
    return served + fmin((double)run->carried_in, followed);
}

static void measure(dlab_hosted *hosted, const dlab_world *world)
{
    const dlab_trial_params *params = &hosted->p.trial;
    const hosted_run *run = hosted->run;
    hosted_metrics *metrics = run->metrics;
    const bool by_servers =
        world->broken < hosted->host_invariants || world->broken == hosted->agreement_invariant;
    const bool ends_at_violation = params->stop_on_violation && world->broken >= 0 && by_servers;
    double end = world->ctx->swarm != NULL ? params->duration : run->duration;
    if (ends_at_violation) end = fmin(end, (double)world->broken_time * 1e-9);
    if (run->is_stopped) end = fmin(end, dlab_seconds(run->stopped_at_ns));
    const double seconds = end - params->warmup;
    bool unanswered = run->healed.ended > 0;
    for (uint32_t i = 0; i < hosted->clients; i++) {
        const hosted_node *client = dlab_world_state(world, hosted->servers + i);
        metrics->operations += client->sequence;
        unanswered |= client->state != 0 && run->clients[i].final;
    }
    metrics->operations -= run->follow_ups;
    metrics->verdict_code = hosted->outcome.valid;
    metrics->valid = metrics->verdict_code == DLAB_VERDICT_YES;
    metrics->is_valid = (dlab_ratio){ metrics->valid, metrics->verdict_code != DLAB_VERDICT_UNKNOWN };
    metrics->violated = metrics->verdict_code == DLAB_VERDICT_NO;
    const double served = measure_requests(hosted);
    if (run->trial.open != NULL && !ends_at_violation && !run->is_stopped)
        dlab_hosted_fail_open_requests(hosted);
    metrics->throughput = seconds > 0 ? served / seconds : 0;
    metrics->messages = hosted->workload_run.client_messages + hosted->workload_run.server_messages;
    metrics->bytes = (double)world->net.bytes;
    if (metrics->operations > 0) {
        metrics->messages_per_op = (dlab_ratio){ (double)metrics->messages, (double)metrics->operations };
        metrics->server_messages_per_op =
            (dlab_ratio){ (double)hosted->workload_run.server_messages, (double)metrics->operations };
    }
    metrics->stable_latency_median = workload_figure(hosted, "stable_latency_p50");
    metrics->stable_latency_max = workload_figure(hosted, "stable_latency_max");
    metrics->stuck = !ends_at_violation && !run->is_stopped && unanswered && run->healed.served == 0;
    metrics->broken_at = world->broken >= 0 ? (double)world->broken_time * 1e-9 : (double)NAN;
    metrics->invariants.broken = world->broken < 0 ? BROKEN_NONE
                                 : by_servers      ? BROKEN_INVARIANT
                                                   : BROKEN_WORKLOAD;
}

static int emit_results(dlab_hosted *hosted)
{
    for (int32_t k = 0; k < hosted->verdict.count; k++) {
        results_row row = { .value = hosted->verdict.results[k].value };
        strncpy(row.name.text, hosted->verdict.results[k].name, sizeof row.name.text - 1);
        if (dlab_emit(hosted->run->ctx, TABLE_RESULTS, &row)) return dlab_hosted_take_error(hosted);
    }
    return DLAB_OK;
}

/* Let the workload check the history, then fill in the metrics and the remaining tables. */
static int finish(dlab_hosted *hosted, dlab_world *world)
{
    const int64_t now = dlab_world_now(world);
    count_messages(hosted, world);
    if (write_series(hosted, now) ||
        (dlab_wants(world->ctx, TABLE_SERIES) && now > hosted->run->window_start &&
         end_window(hosted, now)) ||
        dlab_hosted_emit_pools(hosted) ||
        dlab_hosted_conclude(hosted, world->broken, hosted->p.trial.check_history))
        return hosted->err.code;
    const int64_t workload_violations = hosted->verdict.valid            ? 0
                                        : hosted->verdict.violations > 1 ? hosted->verdict.violations
                                                                         : 1;
    hosted->run->metrics->invariants.violations = (int64_t)world->broken_count + workload_violations;
    if (workload_violations > 0)
        dlab_world_break(world, (unsigned)dlab_hosted_invariant(hosted, hosted->verdict.invariant));
    dlab_hosted_conclude_promises(hosted, world);
    measure(hosted, world);
    return emit_results(hosted) ? hosted->err.code : dlab_hosted_emit_trace(hosted);
}

/* Report the run's outcome to the swarm. Serving no request is not held against the nodes if the links still
 * lose messages. */
static void report_to_swarm(const dlab_hosted *hosted, dlab_swarm_run *swarm)
{
    const int broken = hosted->outcome.broken;
    const dlab_network *network = &hosted->p.trial.network;
    if (broken >= 0) {
        const bool needs_time = hosted->verdict.needs_time && dlab_swarm_heals_after_final_reply(swarm);
        const bool is_stuck = broken >= hosted->host_invariants && broken != hosted->agreement_invariant &&
                              (needs_time || dlab_hosted_is_about_progress(hosted->invariants[broken]));
        dlab_swarm_set_verdict(swarm, is_stuck ? DLAB_SWARM_STUCK : DLAB_SWARM_VIOLATED,
                               hosted->invariants[broken]);
    } else if (hosted->run->metrics->stuck && network->loss + network->corrupt == 0 &&
               network->links.count == 0) {
        dlab_swarm_set_verdict(swarm, DLAB_SWARM_STUCK, "progress");
    } else {
        const bool is_valid = hosted->outcome.valid == DLAB_VERDICT_YES;
        dlab_swarm_set_verdict(swarm, is_valid ? DLAB_SWARM_PASSED : DLAB_SWARM_UNDECIDED, NULL);
    }
}

int dlab_hosted_prepare_trial(dlab_hosted *hosted)
{
    hosted_run *run = hosted->run;
    dlab_ctx *ctx = run->ctx;
    run->clients = dlab_alloc(ctx, hosted->clients + 1, sizeof *run->clients);
    run->running = dlab_alloc(ctx, hosted->servers, sizeof *run->running);
    run->restarted_at_ns = dlab_alloc(ctx, hosted->servers, sizeof *run->restarted_at_ns);
    if (ctx->err.code != DLAB_OK) return ctx->err.code;
    for (uint32_t i = 0; i < hosted->servers; i++) {
        run->running[i] = true;
        run->restarted_at_ns[i] = INT64_MAX;
    }
    run->sweep_at = SWEEP_BYTES_MIN;
    hosted->core.check = check;
    dlab_hosted_state_assumptions(hosted);
    dlab_hosted_open_disks(hosted);
    /* A world keeps no meters for machines that nobody asks about and that have no limit but their speed. */
    const dlab_costs *costs = &hosted->p.costs;
    const bool has_card = costs->node_bandwidth > 0 && isfinite(costs->node_bandwidth);
    const bool has_machines = hosted->store != NULL || run->disks != NULL || has_card;
    run->trial = (dlab_trial){ .params = &hosted->p.trial,
                               .core = &hosted->core,
                               .servers = hosted->servers,
                               .services = hosted->core.nodes - hosted->servers - hosted->clients,
                               .disks = &hosted->p.disks,
                               .processing = has_machines ? NULL : &costs->processing,
                               .costs = has_machines ? costs : NULL,
                               .linearizable = -1,
                               .progress = -1,
                               .arg = hosted,
                               .begin = begin,
                               .on_output = on_output,
                               .after = after,
                               .heal = dlab_hosted_heal,
                               .shows_following = true, /* the trace keeps the bodies that it names */
                               .parks_timers = true,
                               .sparse_links = true };
    return ctx->err.code;
}

static int simulate(dlab_hosted *hosted, hosted_run *run)
{
    dlab_ctx *ctx = run->ctx;
    if (dlab_hosted_prepare_trial(hosted)) return ctx->err.code;
    run->duration = hosted->p.trial.duration;
    run->trial.longest_wait = fmin(hosted->p.op_timeout, DLAB_TRIAL_TIMEOUT_MAX);
    if (!hosted->host.as_maelstrom && ctx->swarm == NULL) run->trial.open = dlab_hosted_open_requests;
    run->trial.measured = dlab_hosted_measured;
    if (dlab_trial_run(&run->trial, ctx) == DLAB_OK) finish_final_reads(hosted, &run->trial.world);
    if (ctx->err.code == DLAB_OK) dlab_hosted_await_settling(hosted, &run->trial.world);
    if (ctx->err.code == DLAB_OK) (void)dlab_hosted_propagate(hosted, finish(hosted, &run->trial.world));
    const int code = dlab_trial_close(&run->trial, ctx->err.code);
    if (code == DLAB_OK && ctx->swarm != NULL) report_to_swarm(hosted, ctx->swarm);
    if (code == DLAB_OK && ctx->swarm != NULL) dlab_hosted_report_promises(hosted, ctx->swarm);
    return code;
}

int dlab_hosted_run(const void *params, void *metrics, dlab_ctx *ctx)
{
    dlab_hosted *hosted = (dlab_hosted *)(uintptr_t)ctx->model;
    hosted_run run = { .ctx = ctx, .metrics = metrics };
    if (hosted->run != NULL) return dlab_fail(&ctx->err, DLAB_EINVAL, "these nodes are running already");
    hosted->memory.budget = ctx->arena.memory->budget;
    if (dlab_hosted_propagate(hosted, dlab_hosted_begin(hosted, params, &run)) == DLAB_OK &&
        simulate(hosted, &run))
        (void)dlab_hosted_take_error(hosted);
    dlab_rows_free(&run.samples, &hosted->memory);
    hosted->run = NULL;
    return ctx->err.code;
}
