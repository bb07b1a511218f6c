/* See hosted.h. The core: an input becomes a call of the host, and what the host does becomes outputs. */
#include <distlab/clock.h>

#include "engine/base/assertion.h"
#include "engine/protocol/hosted/hosted_clock.h"
#include "engine/protocol/hosted/hosted_internal.h"
#include "engine/sim/world_work.h"
#include "engine/swarm/hooks.h"

enum { REPEATS_MAX = 1000000, HEADER_BYTES = 64 };
enum { CALL_WORK = 4 }; /* steps of the budget for one call of the host, about 1 us each */

/* --- What a step may do */

int dlab_hosted_may_act(dlab_hosted *hosted)
{
    const dlab_outputs *out = hosted->step.out;
    if (hosted->err.code != DLAB_OK) return hosted->err.code;
    if (out == NULL) return dlab_hosted_fail(hosted, DLAB_EINVAL, "a node can act only during its own step");
    if (out->count + 3 <= out->count_max) return DLAB_OK;
    return dlab_hosted_fail(hosted, DLAB_ELIMIT,
                            "%s has more than %u messages, timers, writes and notes in one step",
                            dlab_hosted_name(hosted, hosted->step.node), out->count_max - 2);
}

/* The message has a dummy body of one byte, so that corruption damages that byte and not the key. */
void dlab_hosted_post(const dlab_hosted *hosted, dlab_outputs *out, uint32_t to, const dlab_piece *body)
{
    dlab_message *message = dlab_send(out, to, 0, 0, body->key, "", 1);
    message->wire = HEADER_BYTES + body->length;
    if (hosted->value_size == 0) return;
    const double size = message->wire + dlab_hosted_store_value_bytes(hosted, body->bytes);
    message->wire = (uint32_t)fmin(round(size), UINT32_MAX);
}

int dlab_hosted_send(dlab_hosted *hosted, uint32_t to, const char *body, size_t length)
{
    if (dlab_hosted_may_act(hosted)) return hosted->err.code;
    if (to == hosted->core.nodes) return DLAB_OK; /* replies to setup requests go nowhere */
    if (to > hosted->core.nodes)
        return dlab_hosted_fail(hosted, DLAB_ENAME, "%s sends to a node that does not exist",
                                dlab_hosted_name(hosted, hosted->step.node));
    const dlab_piece *piece = dlab_hosted_piece(hosted, 0, body, length);
    if (piece == NULL) return hosted->err.code;
    dlab_hosted_post(hosted, hosted->step.out, to, piece);
    return DLAB_OK;
}

int dlab_hosted_send_sized(dlab_hosted *hosted, uint32_t to, const char *body, size_t length, uint32_t size)
{
    if (dlab_hosted_send(hosted, to, body, length) || to == hosted->core.nodes) return hosted->err.code;
    DLAB_ASSERT(hosted->step.out != NULL && hosted->step.out->count > 0);
    dlab_outputs *out = hosted->step.out;
    out->at[out->count - 1].message.wire = size;
    return DLAB_OK;
}

int dlab_hosted_work(dlab_hosted *hosted, int64_t work_ns)
{
    if (dlab_hosted_may_act(hosted)) return hosted->err.code;
    if (work_ns < 0 || work_ns > dlab_ns(1e7))
        return dlab_hosted_fail(hosted, DLAB_ERANGE, "the time of work, %g s, is outside [0, 1e7]",
                                (double)work_ns * 1e-9);
    if (work_ns > 0) dlab_work(hosted->step.out, work_ns);
    return DLAB_OK;
}

/* The id of the timer with this name. */
static uint32_t timer_id(const dlab_piece *name)
{
    static const char prefix[] = "_timeout of ";
    const bool is_timeout =
        name->length >= sizeof prefix && memcmp(name->bytes, prefix, sizeof prefix - 1) == 0;
    return is_timeout ? TIMER_TIMEOUT : TIMER_NAMED;
}

/* Note how long a timer may keep a server from settling. A timeout does so only if it is not cancelled, so it
 * is flagged if it is longer than the time to settle and is set before the final reads. */
static void note_length(dlab_hosted *hosted, dlab_piece *name, uint32_t timer, int64_t most)
{
    hosted_run *run = hosted->run;
    int64_t *longest = timer == TIMER_TIMEOUT ? &run->longest_timeout : &run->longest_timer;
    if (most > *longest) *longest = most;
    const double settling = hosted->p.trial.heal_time / 2;
    name->flagged = timer == TIMER_TIMEOUT && dlab_seconds(most) > settling &&
                    dlab_seconds(dlab_world_now(&run->trial.world)) < hosted->p.trial.duration + settling;
}

/* The name of a timer is a piece that its server owns. Its `remark` is the incarnation in which the timer
 * runs, or 0. */
int dlab_hosted_set_timer(dlab_hosted *hosted, const char *name, size_t length, int64_t least, int64_t most)
{
    if (dlab_hosted_may_act(hosted)) return hosted->err.code;
    if (least < 0 || most < least || most > dlab_ns(1e7))
        return dlab_hosted_fail(hosted, DLAB_ERANGE,
                                "the time of a timer, %g s to %g s, is not a range in [0, 1e7]",
                                (double)least * 1e-9, (double)most * 1e-9);
    dlab_piece *piece = dlab_hosted_piece(hosted, hosted->step.node + 1, name, length);
    if (piece == NULL) return hosted->err.code;
    piece->remark = hosted->run->trial.world.nodes[hosted->step.node].lives;
    const uint32_t timer = timer_id(piece);
    note_length(hosted, piece, timer, most);
    dlab_set_timer_for(hosted->step.out, timer, piece->key, least, most);
    return DLAB_OK;
}

int dlab_hosted_cancel_timer(dlab_hosted *hosted, const char *name, size_t length)
{
    dlab_piece *piece =
        dlab_hosted_may_act(hosted) ? NULL : dlab_hosted_piece(hosted, hosted->step.node + 1, name, length);
    if (piece == NULL) return hosted->err.code;
    piece->remark = 0;
    dlab_cancel_timer_for(hosted->step.out, timer_id(piece), piece->key);
    return DLAB_OK;
}

/* The simulated disk holds only the key of the bytes. A step may write more than once, so the key enters the
 * node's state only when the NOTE_WRITE before its write is processed. */
int dlab_hosted_persist(dlab_hosted *hosted, const char *bytes, size_t length)
{
    const dlab_piece *piece =
        dlab_hosted_may_act(hosted) ? NULL : dlab_hosted_piece(hosted, 0, bytes, length);
    if (piece == NULL) return hosted->err.code;
    hosted_step *current = &hosted->step;
    current->self->persisted = piece->key;
    note_write(current->out, piece);
    dlab_persist(current->out, 0, sizeof current->self->disk, false, 0);
    return DLAB_OK;
}

dlab_bytes dlab_hosted_persisted(const dlab_hosted *hosted)
{
    return dlab_hosted_bytes(hosted, hosted->step.out != NULL ? hosted->step.self->persisted : 0);
}

void dlab_hosted_read_wall_clock(const dlab_hosted *hosted)
{
    if (hosted->step.out != NULL && hosted->run->ctx->swarm != NULL)
        dlab_swarm_read_wall_clock(hosted->run->ctx->swarm);
}

int dlab_hosted_note(dlab_hosted *hosted, const char *text, size_t length)
{
    const dlab_piece *piece = dlab_hosted_may_act(hosted) ? NULL : dlab_hosted_piece(hosted, 0, text, length);
    if (piece == NULL) return hosted->err.code;
    note_text(hosted->step.out, piece);
    return DLAB_OK;
}

int dlab_hosted_stop(dlab_hosted *hosted)
{
    static const char text[] = "it stops the run";
    if (dlab_hosted_may_act(hosted)) return hosted->err.code;
    if (hosted->store != NULL) {
        dlab_happened(hosted->run->ctx, "node_class", true,
                      "the host decides how long a run lasts, so it goes on after self.stop(); use "
                      "dl.Cluster for that");
        return DLAB_OK;
    }
    const dlab_piece *note = dlab_hosted_piece(hosted, 0, text, sizeof text - 1);
    if (note == NULL) return hosted->err.code;
    dlab_remark(hosted->step.out, NOTE_STOP, 0, note->key);
    return DLAB_OK;
}

int dlab_hosted_show(dlab_hosted *hosted, const char *lane, size_t length)
{
    const int label =
        dlab_hosted_may_act(hosted) ? -1 : dlab_hosted_label_of(hosted, LIST_LANES, lane, length);
    if (label < 0) return hosted->err.code;
    hosted->step.self->lane = (uint32_t)label;
    return DLAB_OK;
}

/* --- Servers */

/* Count a call of the host, and fail if too many have happened without the time advancing. */
static int count_call(dlab_hosted *hosted)
{
    hosted_run *run = hosted->run;
    const int64_t now = dlab_world_now(&run->trial.world);
    run->metrics->handler_calls++;
    run->stepped = true;
    run->repeats = now == run->instant ? run->repeats + 1 : 0;
    run->instant = now;
    if (run->repeats < REPEATS_MAX) return DLAB_OK;
    return dlab_hosted_fail(
        hosted, DLAB_ELIMIT,
        "time stands still at %g s after %d steps: does %s set a timer of 0 s again and again?",
        (double)now * 1e-9, REPEATS_MAX, dlab_hosted_name(hosted, hosted->step.node));
}

/* Pass one event to the host's code for the server that is taking a step. */
static int call_host(dlab_hosted *hosted, const dlab_input *in, dlab_hosted_event event, uint32_t from,
                     const dlab_piece *data)
{
    const dlab_hosted_input input = { .event = event,
                                      .node = hosted->step.node,
                                      .from = from,
                                      .data = bytes_of(data),
                                      .now = in->now,
                                      .wall = in->wall,
                                      .rng = in->rng,
                                      .true_time = dlab_world_now(&hosted->run->trial.world) };
    if (count_call(hosted)) return hosted->err.code;
    return dlab_hosted_propagate(hosted, hosted->host.step(hosted->host.arg, hosted, &input));
}

/* The index of the first setup request of this client or a later one. The requests are sorted by client. */
static size_t find_setup(const dlab_hosted *hosted, uint32_t client)
{
    size_t low = 0, high = hosted->setup.count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (hosted->setup.rows[middle].client < client) low = middle + 1;
        else high = middle;
    }
    return low;
}

/* Start or restart a server with what its disk holds, then give it the setup requests of its clients. */
static int start_server(dlab_hosted *hosted, hosted_node *self, const dlab_input *in)
{
    static const char damaged[] = "its disk is damaged";
    const dlab_piece *on_disk = dlab_pieces_find(&hosted->pieces, self->disk);
    if (on_disk == NULL && self->disk != 0 && dlab_hosted_note(hosted, damaged, sizeof damaged - 1))
        return hosted->err.code;
    self->persisted = on_disk != NULL ? on_disk->key : 0;
    hosted->run->has_started_server = true;
    if (hosted->run->ctx->swarm != NULL) dlab_swarm_interrupt_steps(hosted->run->ctx->swarm);
    if (call_host(hosted, in, in->restarted ? DLAB_HOSTED_RESTART : DLAB_HOSTED_START, DLAB_NO_NODE, on_disk))
        return hosted->err.code;
    const hosted_request *setup = hosted->setup.rows;
    for (uint32_t client = hosted->step.node; client < hosted->clients; client += hosted->servers)
        for (size_t k = find_setup(hosted, client); k < hosted->setup.count && setup[k].client == client; k++)
            if (call_host(hosted, in, DLAB_HOSTED_MESSAGE, hosted->core.nodes, setup[k].body))
                return hosted->err.code;
    return DLAB_OK;
}

/* A server cannot know what a failed write has left on its disk, so it crashes and restarts from the disk. */
static int crash_after_failed_write(dlab_hosted *hosted)
{
    static const char text[] = "its write has failed";
    const double mean = dlab_distribution_mean(&hosted->p.trial.rates.restart, hosted->run->ctx->pool);
    const int64_t downtime_ns = mean < 1e6 ? dlab_ns(fmax(mean, 1e-3)) : -1;
    if (dlab_hosted_note(hosted, text, sizeof text - 1)) return hosted->err.code;
    dlab_die(hosted->step.out, downtime_ns, downtime_ns);
    return DLAB_OK;
}

/* Turn an input of a server into a call of the host. */
static int handle_server_input(dlab_hosted *hosted, hosted_node *self, const dlab_input *in)
{
    if (in->kind == DLAB_ON_START) return start_server(hosted, self, in);
    /* A server gets DLAB_ON_PERSISTED only for a write that has failed. */
    if (in->kind == DLAB_ON_PERSISTED) return crash_after_failed_write(hosted);
    const bool fires = in->kind == DLAB_ON_TIMER;
    dlab_piece *data = dlab_pieces_find(&hosted->pieces, fires ? in->ticket : payload_key(in->message));
    if (DLAB_CHECK(&hosted->err, data != NULL)) return hosted->err.code;
    if (!fires) return call_host(hosted, in, DLAB_HOSTED_MESSAGE, in->message->from, data);
    data->remark = 0;
    hosted->run->has_long_timeout_fired |= data->flagged;
    return call_host(hosted, in, DLAB_HOSTED_TIMER, DLAB_NO_NODE, data);
}

static int server_step(dlab_hosted *hosted, uint32_t node, hosted_node *self, const dlab_input *in,
                       dlab_outputs *out)
{
    if (in->kind == DLAB_ON_MESSAGE) dlab_hosted_note_arrival(hosted, in->message);
    hosted->step = (hosted_step){ .out = out, .self = self, .node = node };
    const int code = handle_server_input(hosted, self, in);
    hosted->step.out = NULL;
    return code;
}

/* --- Services */

static int service_step(dlab_hosted *hosted, uint32_t node, hosted_node *self, const dlab_input *in,
                        dlab_outputs *out)
{
    if (in->kind != DLAB_ON_MESSAGE) return DLAB_OK;
    const dlab_bytes body = dlab_hosted_bytes(hosted, payload_key(in->message));
    const dlab_store_request request = { body.at, body.length, in->message->from, in->chooser, in->rng };
    uint32_t state = (uint32_t)self->state;
    if (DLAB_CHECK(&hosted->err, body.at != NULL) ||
        dlab_store_serve(&hosted->stores, (int)(node - hosted->servers - hosted->clients), &state, &request,
                         &hosted->err))
        return hosted->err.code;
    const dlab_piece *reply =
        dlab_hosted_piece(hosted, 0, hosted->stores.reply.rows, hosted->stores.reply.count);
    if (reply == NULL) return hosted->err.code;
    self->state = state;
    dlab_hosted_post(hosted, out, in->message->from, reply);
    return DLAB_OK;
}

/* --- The core */

static uint32_t role(const dlab_core *core, uint32_t node)
{
    const dlab_hosted *hosted = hosted_of(core);
    return node < hosted->servers                     ? ROLE_SERVER
           : node < hosted->servers + hosted->clients ? ROLE_CLIENT
                                                      : ROLE_SERVICE;
}

static int dispatch(dlab_hosted *hosted, uint32_t node, hosted_node *self, const dlab_input *in,
                    dlab_outputs *out)
{
    if (hosted->err.code != DLAB_OK || dlab_hosted_charge(hosted, CALL_WORK)) return hosted->err.code;
    switch (role(&hosted->core, node)) {
    case ROLE_SERVER: return server_step(hosted, node, self, in, out);
    case ROLE_SERVICE: return service_step(hosted, node, self, in, out);
    default: return dlab_hosted_client_step(hosted, node, self, in, out);
    }
}

/* A step cannot return an error, so it leaves the error in the run's context, where the world finds it. */
static void step(const dlab_core *core, uint32_t node, void *state, const dlab_input *in, dlab_outputs *out)
{
    dlab_hosted *hosted = hosted_of(core);
    if (dlab_hosted_propagate(hosted, dispatch(hosted, node, state, in, out)) != DLAB_OK) out->count = 0;
}

static uint32_t lane(const dlab_core *core, uint32_t node, const void *state, uint32_t *a, uint64_t *b)
{
    (void)core;
    (void)node;
    *a = 0;
    *b = 0;
    return ((const hosted_node *)state)->lane;
}

/* The first running server that shows the lane "leader", or DLAB_NO_NODE. */
static uint32_t leader(const dlab_core *core, const dlab_view *view)
{
    const dlab_hosted *hosted = hosted_of(core);
    for (uint32_t i = 0; i < hosted->servers; i++) {
        const hosted_node *node = dlab_view_node(view, i);
        if (view->running[i] && strcmp(hosted->schema.states[node->lane].name, "leader") == 0) return i;
    }
    return DLAB_NO_NODE;
}

dlab_core dlab_hosted_core(dlab_hosted *hosted)
{
    const uint32_t for_servers = DLAB_HOSTED_OUTPUTS_PER_SERVER * hosted->servers;
    const uint32_t outputs =
        2 + (for_servers > DLAB_HOSTED_OUTPUTS_MAX ? for_servers : DLAB_HOSTED_OUTPUTS_MAX);
    return (dlab_core){ .name = hosted->model.name,
                        .config = hosted,
                        .nodes = dlab_hosted_nodes(hosted),
                        .timers = TIMER_COUNT,
                        .call_timeouts = 1u << TIMER_TIMEOUT,
                        .state_bytes = sizeof(hosted_node),
                        .durable = offsetof(hosted_node, persisted),
                        .outputs_max = outputs,
                        .bytes_max = outputs,
                        .body_max = 1,
                        .schema = &hosted->schema,
                        .step = step,
                        .pauses_between_steps = true,
                        .role = role,
                        .lane = lane,
                        .leader = leader,
                        .relabel = dlab_hosted_relabel };
}
