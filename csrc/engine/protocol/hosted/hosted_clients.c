/* See hosted.h. The clients of a simulation. Each thinks, asks its own server, and waits for the reply or
 * gives up; it never asks twice, so a request takes effect at most once unless the network copies it.
 *
 * With a client_rate they do not think. The clients of each server then share its part of an open load.
 *
 * While the trial follows the measured requests to their outcome, no others are sent.
 *
 * In the first half of heal_time the servers settle: without requests if the workload has final reads, and
 * otherwise with further requests, which show whether they make progress. Then come the final reads.
 *
 * With as_maelstrom, the clients follow Maelstrom's core.clj instead. They share one schedule of operations,
 * which ends at `duration`, and they send a follow-up request at once, as a part of its operation. */
#include "engine/protocol/hosted/hosted_internal.h"
#include "engine/swarm/formats.h"

/* Maelstrom's error codes that are answers about the data: from "no such key" to "the value differs". */
enum { DATA_ERROR_FIRST = 20, DATA_ERROR_LAST = 22 };

/* With more servers or clients than this, clients think as a crowd; see think_in_crowd. */
enum { FEW_SERVERS = 250, FEW_CLIENTS = 750 };

/* What the functions below need during one step of a client. */
typedef struct client_step {
    dlab_hosted *hosted;
    hosted_node *self;
    hosted_client *client;
    int32_t number; /* of the client */
    int64_t now;    /* true time */
    dlab_rng *rng;
    dlab_outputs *out;
} client_step;

static int emit_history(const client_step *step, int32_t type, dlab_piece *body)
{
    dlab_ctx *ctx = step->hosted->run->ctx;
    if (!dlab_wants(ctx, TABLE_HISTORY)) return DLAB_OK;
    const history_row row = { .time = (double)step->now / 1e9,
                              .process = step->client->process,
                              .client = step->number,
                              .node = (uint32_t)step->number % step->hosted->servers,
                              .type = type,
                              .final = step->client->final,
                              .body = body != NULL ? (int64_t)body->key : 0 };
    /* The table refers to the body by its key, so it must survive garbage collection. */
    if (body != NULL) body->pinned = true;
    return dlab_emit(ctx, TABLE_HISTORY, &row) ? dlab_hosted_take_error(step->hosted) : DLAB_OK;
}

/* Set the client's timer for the next turn in the schedule that all clients share. This follows Jepsen's
 * `stagger`: "Operations from that generator are scheduled at uniformly random intervals between 0 to
 * 2 * (dt seconds)", and "this delay applies to *all* operations, not to each thread independently". A client
 * that becomes free takes the next turn, so slow replies lower the rate only while all clients wait. */
static void take_turn(const client_step *step)
{
    hosted_run *run = step->hosted->run;
    const int64_t turn = run->next_turn > step->now ? run->next_turn : step->now;
    const int64_t limit = dlab_ns(step->hosted->p.trial.duration);
    const int64_t until = turn < limit ? turn : limit, wait = until > step->now ? until - step->now : 0;
    run->next_turn = turn + dlab_ns(2 * dlab_rng_unit(step->rng) / step->hosted->p.client_pace);
    dlab_set_timer(step->out, TIMER_THINK, wait, wait);
}

/* When the final phase begins, in ns. */
static int64_t settled_at_ns(const dlab_hosted *hosted)
{
    const dlab_trial_params *params = &hosted->p.trial;
    const bool settles = hosted->workload->final_reads || !hosted->host.as_maelstrom;
    return dlab_ns(params->duration + (settles ? params->heal_time / 2 : 0));
}

static bool has_open_load(const dlab_hosted *hosted) { return hosted->p.client_rate > 0; }

int dlab_hosted_begin_load(dlab_hosted *hosted, dlab_world *world)
{
    if (!has_open_load(hosted) || hosted->clients == 0) return DLAB_OK;
    const int64_t duration_ns = dlab_ns(hosted->p.trial.duration);
    hosted->run->load =
        (dlab_open_load){ .world = world,
                          .first_client = hosted->servers,
                          .clients = hosted->clients,
                          .timer = TIMER_THINK,
                          .rate = hosted->p.client_rate,
                          .period = hosted->servers,
                          .reuses_clients = hosted->p.clients == 0,
                          .measured_until = duration_ns,
                          .until = hosted->workload->final_reads ? duration_ns : settled_at_ns(hosted) };
    return dlab_open_load_begin(&hosted->run->load);
}

static bool is_measured(const dlab_hosted *hosted, int64_t due_ns)
{
    return due_ns >= dlab_ns(hosted->p.trial.warmup) && due_ns < dlab_ns(hosted->p.trial.duration);
}

uint64_t dlab_hosted_open_requests(void *arg, const dlab_world *world)
{
    const dlab_hosted *hosted = arg;
    (void)world;
    return hosted->run->open_requests + dlab_open_load_has_backlog(&hosted->run->load);
}

void dlab_hosted_fail_open_requests(dlab_hosted *hosted)
{
    hosted_run *run = hosted->run;
    uint64_t count = run->open_requests;
    if (dlab_open_load_has_backlog(&run->load))
        count += dlab_open_load_drop_backlog(&run->load, dlab_ns(hosted->p.trial.warmup));
    run->metrics->availability.den += (double)count;
    run->metrics->success_ratio.den += (double)count;
    run->open_requests = 0;
    for (uint32_t client = 0; client < hosted->clients; client++) run->clients[client].is_measured = false;
}

/* Requests that wait for a client must be sent before the final reads. */
void dlab_hosted_measured(void *arg, dlab_world *world, int64_t end)
{
    hosted_run *run = ((dlab_hosted *)arg)->run;
    (void)world;
    (void)end;
    run->trial.heals_last = dlab_open_load_has_backlog(&run->load);
}

int dlab_hosted_heal(void *arg, dlab_world *world)
{
    dlab_hosted *hosted = arg;
    if (hosted->run->trial.open != NULL && dlab_world_now(world) > dlab_ns(hosted->p.trial.duration)) {
        dlab_hosted_fail_open_requests(hosted);
        hosted->p.trial.duration = dlab_seconds(dlab_world_now(world));
        if (!hosted->workload->final_reads) hosted->run->load.until = settled_at_ns(hosted);
    }
    return dlab_hosted_test_majority(hosted, world);
}

/* Let a client look again later whether it may send. It must not miss much of heal_time. */
static int hold_back(const client_step *step)
{
    const double longest_following = step->hosted->run->trial.longest_wait;
    const int64_t wait = 1 + dlab_ns(fmax(step->hosted->p.trial.heal_time / 16, longest_following / 256));
    dlab_set_timer(step->out, TIMER_THINK, wait, wait);
    return DLAB_OK;
}

/* One of thousands of clients may think for longer than the run lasts. With uniform times the crowd would
 * then send at half its rate, and miss its final reads. So the time is exponential, and ends at the final
 * phase. */
static void think_in_crowd(const client_step *step, double mean)
{
    const double left = fmax(0, dlab_seconds(settled_at_ns(step->hosted) - step->now));
    const int64_t wait = 1 + dlab_ns(fmin(mean * dlab_rng_exponential(step->rng), left));
    dlab_set_timer(step->out, TIMER_THINK, wait, wait);
}

/* Set the timer for the client's next operation, so that all clients together reach client_pace. */
static void think(const client_step *step)
{
    if (step->hosted->host.as_maelstrom) {
        take_turn(step);
        return;
    }
    const double mean = (double)step->hosted->clients / step->hosted->p.client_pace;
    if (step->hosted->servers > FEW_SERVERS || step->hosted->clients > FEW_CLIENTS)
        think_in_crowd(step, mean);
    else dlab_set_timer(step->out, TIMER_THINK, 1, 1 + dlab_ns(2 * mean));
}

/* How long the client waits for a reply. A swarm run draws random timeouts, which may be too short for any
 * reply. So the timeout is lengthened once the faults have ended. Otherwise the nodes would seem to make no
 * progress. */
static int64_t reply_timeout_ns(const client_step *step)
{
    const hosted_params *params = &step->hosted->p;
    const bool is_patient =
        step->hosted->run->ctx->swarm != NULL && step->now >= dlab_ns(params->trial.duration);
    return dlab_ns(is_patient ? fmax(params->op_timeout, params->trial.heal_time / 8) : params->op_timeout);
}

/* Send a request to the client's server, enter it in the history, and start its timeout. */
static int send_request(const client_step *step, int32_t phase, dlab_bytes body)
{
    dlab_hosted *hosted = step->hosted;
    dlab_piece *sent = dlab_hosted_with_msg_id(hosted, body, ++step->self->sequence);
    if (sent == NULL ||
        dlab_workload_run_invoke(&hosted->workload_run, phase, step->number, step->now, body.at, body.length))
        return hosted->err.code;
    step->self->state = sent->key;
    step->client->since = step->now;
    step->client->is_measured = is_measured(hosted, step->now - step->client->waited_ns);
    hosted->run->open_requests += step->client->is_measured;
    step->client->final = phase == DLAB_WORKLOAD_FINAL;
    const int64_t usual = reply_timeout_ns(step) - step->client->waited_ns;
    const int64_t least = dlab_majority_patience(&hosted->run->majority, step->now);
    const int64_t patience = usual > least ? usual : least > 0 ? least : 0;
    dlab_hosted_post(hosted, step->out, (uint32_t)step->number % hosted->servers, sent);
    dlab_set_timer(step->out, TIMER_WAIT, patience, patience);
    return emit_history(step, DLAB_HISTORY_INVOKE, sent);
}

/* Send the client's next request. If it has none, it waits for the final reads, or has finished. */
static int send_next_request(const client_step *step)
{
    dlab_hosted *hosted = step->hosted;
    const dlab_trial_params *params = &hosted->p.trial;
    const int64_t settled_at = settled_at_ns(hosted);
    const int64_t due = step->now - step->client->waited_ns;
    const int32_t phase = due < settled_at ? DLAB_WORKLOAD_MAIN : DLAB_WORKLOAD_FINAL;
    const bool is_pausing =
        hosted->workload->final_reads && due >= dlab_ns(params->duration) && due < settled_at;
    dlab_bytes body = { NULL, 0 };
    if (!is_pausing && dlab_workload_run_request(&hosted->workload_run, phase, step->number, step->rng,
                                                 &body.at, &body.length))
        return hosted->err.code;
    if (body.length > 0) return send_request(step, phase, body);
    const int64_t wait = 1 + (settled_at > step->now ? settled_at - step->now : 0);
    step->client->waited_ns = 0;
    if (phase == DLAB_WORKLOAD_FINAL) hosted->run->finished++;
    else dlab_set_timer(step->out, TIMER_THINK, wait, wait);
    return DLAB_OK;
}

/* The client's timer has fired under an open load. */
static int send_due_request(const client_step *step)
{
    dlab_open_load *load = &step->hosted->run->load;
    const uint32_t client = (uint32_t)step->number;
    const bool is_overdue =
        dlab_open_load_has_chosen(load, client) && dlab_open_load_has_backlog_at(load, client);
    if (!is_overdue && step->hosted->run->trial.is_following) return hold_back(step);
    if (!is_overdue && step->now >= load->until) return send_next_request(step);
    if (!dlab_open_load_has_chosen(load, client)) { /* it waits for the end, and its clock is fast */
        dlab_set_timer(step->out, TIMER_THINK, load->until - step->now + 1, load->until - step->now + 1);
        return DLAB_OK;
    }
    if (dlab_open_load_take(load, client, &step->client->waited_ns))
        return dlab_hosted_take_error(step->hosted);
    return send_next_request(step);
}

/* Send the request that completes the client's operation, such as the commit after a poll. */
static int follow_up(const client_step *step)
{
    dlab_workload_run *run = &step->hosted->workload_run;
    dlab_bytes body;
    if (dlab_workload_run_request(run, DLAB_WORKLOAD_MAIN, step->number, step->rng, &body.at, &body.length) ||
        send_request(step, DLAB_WORKLOAD_MAIN, body))
        return step->hosted->err.code;
    dlab_workload_run_calls(run)[run->calls.count - 1].follows_up = true;
    step->hosted->run->follow_ups++;
    return DLAB_OK;
}

static void add_to_tally(hosted_tally *tally, bool served, bool ok, int64_t latency)
{
    tally->ended++;
    tally->served += served;
    tally->ok += ok;
    if (served) tally->latency += (double)latency * 1e-9;
}

/* Note an ended request for the metrics. Errors 20 to 22 count as served, because they are answers about the
 * data: no such key, the key exists, or the value differs. */
static int measure_request(const client_step *step, int32_t outcome, const dlab_piece *reply)
{
    dlab_hosted *hosted = step->hosted;
    const int64_t began_at = step->client->since - step->client->waited_ns, latency = step->now - began_at;
    const bool ok =
        outcome == DLAB_HISTORY_OK || dlab_workload_run_was_mismatch(&hosted->workload_run, step->number);
    dlab_json body;
    int64_t code = 0;
    if (outcome == DLAB_HISTORY_FAIL && reply != NULL &&
        dlab_json_parse(&hosted->reader, reply->bytes, reply->length, &hosted->memory, &body, &hosted->err) ==
            DLAB_OK &&
        !dlab_json_int(dlab_json_get(body, "code"), &code))
        /* The reply may be a refusal that the workload defines, and not an "error" message. That counts as an
         * answer about the data. */
        code = dlab_json_says(dlab_json_get(body, "type"), "error") ? 0 : DATA_ERROR_LAST;
    const bool served = ok || (code >= DATA_ERROR_FIRST && code <= DATA_ERROR_LAST);
    add_to_tally(&hosted->run->window, served, ok, latency);
    dlab_majority_note_request(&hosted->run->majority, (uint32_t)step->number % hosted->servers,
                               step->client->since, served);
    hosted->run->open_requests -= step->client->is_measured;
    if (began_at >= dlab_ns(hosted->p.trial.duration)) {
        add_to_tally(&hosted->run->healed, served, ok, latency);
    } else if (step->client->is_measured) {
        const hosted_sample sample = { .began_at_ns = began_at,
                                       .latency_ns = latency,
                                       .served = served,
                                       .ok = ok,
                                       .was_followed = hosted->run->trial.is_following };
        return dlab_rows_push(&hosted->run->samples, &hosted->memory, &hosted->err, sample);
    } else {
        const double ended_at = dlab_seconds(began_at + latency);
        hosted->run->carried_in +=
            served && ended_at >= hosted->p.trial.warmup && ended_at < hosted->run->duration;
    }
    return DLAB_OK;
}

/* End the open request with this reply, or with a timeout if it is NULL. */
static int end_request(const client_step *step, dlab_piece *reply)
{
    dlab_hosted *hosted = step->hosted;
    const dlab_bytes body = bytes_of(reply);
    int32_t outcome;
    if (dlab_workload_run_reply(&hosted->workload_run, step->number, step->now, body.at, body.length,
                                &outcome) ||
        emit_history(step, outcome, reply) || measure_request(step, outcome, reply))
        return hosted->err.code;
    step->self->state = 0;
    step->client->waited_ns = 0;
    /* An operation with an unknown outcome may still take effect, so the client goes on as a new process. */
    if (outcome == DLAB_HISTORY_INFO) step->client->process += hosted->clients;
    dlab_cancel_timer(step->out, TIMER_WAIT);
    if (hosted->host.as_maelstrom && step->client->final && reply == NULL &&
        hosted->p.trial.network.loss == 0) {
        hosted->run->finished++; /* no message was lost, so another try would only time out again */
        return DLAB_OK;
    }
    if (step->client->final) return send_next_request(step);
    if (hosted->host.as_maelstrom && outcome == DLAB_HISTORY_OK && hosted->workload->has_follow_up != NULL &&
        hosted->workload->has_follow_up(&hosted->workload_run, step->number))
        return follow_up(step);
    if (!has_open_load(hosted)) think(step);
    else if (dlab_open_load_release(&hosted->run->load, (uint32_t)step->number))
        return dlab_hosted_take_error(hosted);
    return hosted->err.code;
}

/* A request that a later one has overtaken counts as a copy too. Its client has given up, so it is the
 * same. */
void dlab_hosted_note_arrival(dlab_hosted *hosted, const dlab_message *message)
{
    const uint32_t number = message->from - hosted->servers;
    if (number >= hosted->clients || hosted->store != NULL) return;
    hosted_client *client = &hosted->run->clients[number];
    if (message->id > client->last_arrived) {
        client->last_arrived = message->id;
        return;
    }
    const dlab_bytes body = dlab_hosted_bytes(hosted, payload_key(message));
    const hosted_node *sender = dlab_world_state(&hosted->run->trial.world, message->from);
    dlab_json request;
    int64_t sequence;
    if (dlab_swarm_allows_for_copies(hosted->run->ctx->swarm) && body.at != NULL &&
        dlab_json_parse(&hosted->reader, body.at, body.length, &hosted->memory, &request, &hosted->err) ==
            DLAB_OK &&
        dlab_json_int(dlab_json_get(request, "msg_id"), &sequence))
        dlab_workload_run_note_copy(&hosted->workload_run, (int32_t)number, sender->sequence - sequence);
}

static int time_out(const client_step *step)
{
    static const char text[] = "it gives up";
    const dlab_piece *note = dlab_hosted_piece(step->hosted, 0, text, sizeof text - 1);
    if (note == NULL) return step->hosted->err.code;
    note_text(step->out, note);
    return end_request(step, NULL);
}

int dlab_hosted_client_step(dlab_hosted *hosted, uint32_t node, hosted_node *self, const dlab_input *in,
                            dlab_outputs *out)
{
    const uint32_t number = node - hosted->servers;
    const client_step step = { .hosted = hosted,
                               .self = self,
                               .client = &hosted->run->clients[number],
                               .number = (int32_t)number,
                               .now = dlab_world_now(&hosted->run->trial.world),
                               .rng = in->rng,
                               .out = out };
    switch (in->kind) {
    case DLAB_ON_START:
        step.client->process = number;
        if (!has_open_load(hosted)) think(&step);
        return DLAB_OK;
    case DLAB_ON_TIMER:
        if (in->timer != TIMER_THINK) return time_out(&step);
        if (has_open_load(hosted)) return send_due_request(&step);
        return hosted->run->trial.is_following ? hold_back(&step) : send_next_request(&step);
    default:
        /* Ignore duplicates, and replies to requests that have timed out. */
        if (self->state == 0 || !dlab_hosted_answers(hosted, payload_key(in->message), self->sequence))
            return hosted->err.code;
        return end_request(&step, dlab_pieces_find(&hosted->pieces, payload_key(in->message)));
    }
}
