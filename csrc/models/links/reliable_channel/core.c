/* The protocols of a transfer as step functions. See reliable_channel.h. */
#include <math.h>

#include "models/links/reliable_channel/ends.h"

/* The initial window in packets (RFC 6928), and how many later transmissions must arrive for a packet to
 * count as lost. */
enum { FIRST_WINDOW = 10, REORDER_THRESHOLD = 3 };

const dlab_trace_schema dlab_reliable_channel_schema = {
    .messages = DLAB_LABELS(DLAB_RELIABLE_CHANNEL_MESSAGES),
    .timers = DLAB_LABELS(DLAB_RELIABLE_CHANNEL_TIMERS),
    .requests = DLAB_LABELS(DLAB_RELIABLE_CHANNEL_REQUESTS),
    .applies = DLAB_LABELS(DLAB_RELIABLE_CHANNEL_APPLIES),
    .roles = DLAB_NAMES(DLAB_RELIABLE_CHANNEL_ROLES),
    .invariants = DLAB_NAMES(DLAB_RELIABLE_CHANNEL_INVARIANTS),
};

/* A stand-in for the bytes of a packet, which differs between nearby packets. */
static uint32_t content_of(uint64_t packet) { return (uint32_t)packet * 2654435761u + 1; }

static void tell(const dlab_outputs *out, uint32_t node, const char *event, uint64_t packet)
{
    if (out->scene != NULL)
        dlab_scene_event(out->scene, out->scene_time, node, DLAB_NOBODY, "%s packet=%u", event,
                         (uint32_t)packet);
}

/* --- The sender */

static void transmit(const dlab_reliable_channel *c, sender *s, uint64_t packet, dlab_outputs *out)
{
    struct dlab_reliable_channel_cell *cell = &s->cells[slot_of(c, packet)];
    const uint64_t order = s->sent++;
    dlab_message *m =
        dlab_send(out, DLAB_RELIABLE_CHANNEL_RECEIVER, DLAB_RELIABLE_CHANNEL_DATA,
                  (uint32_t)(packet % c->numbers), data_payload(content_of(packet), order), NULL, 0);
    m->wire = (packet + 1 == c->packets ? c->last : c->mss) + DLAB_RELIABLE_CHANNEL_HEADER;
    cell->order = order;
    cell->status = IN_FLIGHT;
    s->cells[slot_of(c, order)].packet = packet;
    if (c->protocol == DLAB_RELIABLE_CHANNEL_SELECTIVE_REPEAT)
        dlab_set_timer_for(out, DLAB_RELIABLE_CHANNEL_TIMEOUT, packet + 1, c->timeout, c->timeout);
}

static void arm(const dlab_reliable_channel *c, const sender *s, dlab_outputs *out)
{
    const int64_t timeout = c->timeout << (s->timeouts < 6 ? s->timeouts : 6);
    if (c->protocol == DLAB_RELIABLE_CHANNEL_SELECTIVE_REPEAT) return;
    if (s->base == s->next) dlab_cancel_timer(out, DLAB_RELIABLE_CHANNEL_TIMEOUT);
    else dlab_set_timer(out, DLAB_RELIABLE_CHANNEL_TIMEOUT, timeout, timeout);
}

/* Send what the window allows: lost packets first, then new ones. */
static void fill_window(const dlab_reliable_channel *c, sender *s, dlab_outputs *out)
{
    const bool is_aimd = c->protocol == DLAB_RELIABLE_CHANNEL_AIMD;
    while (!is_aimd || s->in_flight < (uint64_t)s->size) {
        while (is_aimd && s->lost_from < s->next && s->cells[slot_of(c, s->lost_from)].status != LOST)
            s->lost_from++;
        if (is_aimd && s->lost_from < s->next) {
            if (s->timeouts == 0) tell(out, DLAB_RELIABLE_CHANNEL_SENDER, "repeats", s->lost_from);
            transmit(c, s, s->lost_from++, out);
        } else {
            if (s->next == c->packets || s->next - s->base >= c->window) return;
            transmit(c, s, s->next++, out);
            if (is_aimd) s->lost_from = s->next;
        }
        s->in_flight++;
    }
}

/* Slide the window past the acknowledged packets, and reply if the transfer is complete. */
static void advance(const dlab_reliable_channel *c, sender *s, dlab_outputs *out)
{
    while (s->base < s->next && s->cells[slot_of(c, s->base)].status == ACKED) s->base++;
    if (s->lost_from < s->base) s->lost_from = s->base;
    if (s->base < c->packets || s->done) return;
    s->done = true;
    dlab_reply(out, s->ticket, DLAB_RELIABLE_CHANNEL_TRANSFER, c->packets, 0);
}

/* Mark a packet as acknowledged, and grow the congestion window. Returns false if it already was. */
static bool acknowledge(const dlab_reliable_channel *c, sender *s, uint64_t packet, dlab_outputs *out)
{
    struct dlab_reliable_channel_cell *cell = &s->cells[slot_of(c, packet)];
    if (cell->status == ACKED) return false;
    if (c->protocol == DLAB_RELIABLE_CHANNEL_SELECTIVE_REPEAT)
        dlab_cancel_timer_for(out, DLAB_RELIABLE_CHANNEL_TIMEOUT, packet + 1);
    if (cell->status == IN_FLIGHT && s->in_flight > 0) s->in_flight--;
    /* Slow start below the threshold, additive increase above it. */
    if (c->protocol == DLAB_RELIABLE_CHANNEL_AIMD && cell->order >= s->reduced)
        s->size = fmin(c->window, s->size + (s->size < s->threshold ? 1 : 1 / s->size));
    cell->status = ACKED;
    s->timeouts = 0;
    return true;
}

/* Mark a packet as lost. The congestion window is halved only once for the losses of one window. */
static void lose(const dlab_reliable_channel *c, sender *s, uint64_t packet)
{
    struct dlab_reliable_channel_cell *cell = &s->cells[slot_of(c, packet)];
    cell->status = LOST;
    if (s->in_flight > 0) s->in_flight--;
    if (packet < s->lost_from) s->lost_from = packet;
    if (cell->order < s->reduced) return;
    s->size = s->threshold = fmax(1, s->size / 2);
    s->reduced = s->sent;
}

/* A packet in flight counts as lost once a transmission has arrived that was sent at least REORDER_THRESHOLD
 * later. */
static void detect_losses(const dlab_reliable_channel *c, sender *s)
{
    /* Skip the transmissions whose cells have been reused. */
    if (s->sent > c->capacity && s->examined < s->sent - c->capacity) s->examined = s->sent - c->capacity;
    for (; s->examined + REORDER_THRESHOLD <= s->latest; s->examined++) {
        const uint64_t packet = s->cells[slot_of(c, s->examined)].packet;
        if (packet < s->base || packet >= s->next) continue;
        const struct dlab_reliable_channel_cell *cell = &s->cells[slot_of(c, packet)];
        if (cell->order == s->examined && cell->status == IN_FLIGHT) lose(c, s, packet);
    }
}

/* An acknowledgement names the next packet that the receiver expects; with selective_repeat, the packet that
 * arrived. */
static void handle_ack(const dlab_reliable_channel *c, sender *s, const dlab_message *m, dlab_outputs *out)
{
    const uint64_t outstanding = s->next - s->base;
    const uint64_t ahead = (message_number(m) + c->numbers - s->base % c->numbers) % c->numbers;
    bool acks_new = false;
    if (s->done) return;
    if (c->protocol == DLAB_RELIABLE_CHANNEL_SELECTIVE_REPEAT) {
        acks_new = ahead < outstanding;
        if (acks_new) (void)acknowledge(c, s, s->base + ahead, out);
    } else {
        const uint64_t covered = ahead <= outstanding ? ahead : 0;
        for (uint64_t i = 0; i < covered; i++) (void)acknowledge(c, s, s->base + i, out);
        acks_new = covered > 0;
    }
    if (c->protocol == DLAB_RELIABLE_CHANNEL_AIMD) {
        const uint64_t order = s->sent - (uint32_t)((uint32_t)s->sent - message_transmission(m));
        const uint64_t packet = s->cells[slot_of(c, order)].packet;
        if (packet >= s->base && packet < s->next && s->cells[slot_of(c, packet)].order == order)
            acks_new = acknowledge(c, s, packet, out) || acks_new;
        if (order > s->latest) s->latest = order;
        detect_losses(c, s);
    }
    if (!acks_new && c->repeated_ack_counts && outstanding > 0) (void)acknowledge(c, s, s->base, out);
    advance(c, s, out);
    if (!s->done) fill_window(c, s, out);
    if (acks_new || s->done) arm(c, s, out);
}

static void time_out(const dlab_reliable_channel *c, sender *s, uint64_t ticket, dlab_outputs *out)
{
    if (c->protocol == DLAB_RELIABLE_CHANNEL_SELECTIVE_REPEAT) {
        transmit(c, s, ticket - 1, out);
        return;
    }
    if (c->protocol == DLAB_RELIABLE_CHANNEL_AIMD) {
        for (uint64_t packet = s->base; packet < s->next; packet++)
            if (s->cells[slot_of(c, packet)].status == IN_FLIGHT) s->cells[slot_of(c, packet)].status = LOST;
        s->threshold = fmax(2, s->size / 2);
        s->size = 1;
        s->reduced = s->examined = s->sent;
        s->in_flight = 0;
        s->lost_from = s->base;
        s->timeouts++;
        fill_window(c, s, out);
    } else {
        if (out->scene != NULL)
            dlab_scene_state(out->scene, out->scene_time, DLAB_RELIABLE_CHANNEL_SENDER,
                             "again_from=%u again_to=%u", (uint32_t)s->base, (uint32_t)s->next - 1);
        for (uint64_t packet = s->base; packet < s->next; packet++) transmit(c, s, packet, out);
    }
    arm(c, s, out);
}

/* After a crash the timers are gone, so every packet in flight counts as timed out. */
static void resume(const dlab_reliable_channel *c, sender *s, dlab_outputs *out)
{
    if (c->protocol != DLAB_RELIABLE_CHANNEL_SELECTIVE_REPEAT) {
        time_out(c, s, 0, out);
        return;
    }
    for (uint64_t packet = s->base; packet < s->next; packet++)
        if (s->cells[slot_of(c, packet)].status != ACKED) transmit(c, s, packet, out);
}

static void step_sender(const dlab_reliable_channel *c, sender *s, const dlab_input *in, dlab_outputs *out)
{
    s->size_time += s->size * (double)(in->now - s->since) * 1e-9;
    s->since = in->now;
    const bool restarts = in->kind == DLAB_ON_START && in->restarted && !s->done;
    if (restarts && s->next > 0) {
        resume(c, s, out);
    } else if (restarts || in->kind == DLAB_ON_REQUEST) {
        s->ticket = restarts ? DLAB_RELIABLE_CHANNEL_TICKET : in->ticket;
        s->size = c->protocol == DLAB_RELIABLE_CHANNEL_AIMD ? fmin(FIRST_WINDOW, c->window) : c->window;
        s->threshold = INFINITY;
        dlab_set_timer(out, DLAB_RELIABLE_CHANNEL_CONNECTED, c->handshake, c->handshake);
    } else if (in->kind == DLAB_ON_MESSAGE) {
        handle_ack(c, s, in->message, out);
    } else if (in->kind == DLAB_ON_TIMER && in->timer == DLAB_RELIABLE_CHANNEL_CONNECTED) {
        fill_window(c, s, out);
        arm(c, s, out);
    } else if (in->kind == DLAB_ON_TIMER && !s->done) {
        tell(out, DLAB_RELIABLE_CHANNEL_SENDER, "times out", in->ticket > 0 ? in->ticket - 1 : s->base);
        time_out(c, s, in->ticket, out);
    }
}

/* --- The receiver */

static void step_receiver(const dlab_reliable_channel *c, receiver *r, const dlab_input *in,
                          dlab_outputs *out)
{
    if (in->kind != DLAB_ON_MESSAGE) return;
    const dlab_message *m = in->message;
    const uint64_t ahead = (message_number(m) + c->numbers - r->expected % c->numbers) % c->numbers;
    const bool keeps =
        c->protocol == DLAB_RELIABLE_CHANNEL_SELECTIVE_REPEAT || c->protocol == DLAB_RELIABLE_CHANNEL_AIMD;
    if (ahead > 0 && ahead < c->window)
        tell(out, DLAB_RELIABLE_CHANNEL_RECEIVER, keeps ? "keeps" : "discards", message_number(m));
    if (ahead < (keeps ? c->window : 1)) {
        struct early *cell = &r->cells[slot_of(c, r->expected + ahead)];
        if (!cell->here) *cell = (struct early){ .content = data_content(m), .here = true };
    }
    for (struct early *e; (e = &r->cells[slot_of(c, r->expected)])->here; e->here = false)
        dlab_apply(out, DLAB_RELIABLE_CHANNEL_DELIVER, (uint32_t)r->expected++, e->content);
    const bool is_selective = c->protocol == DLAB_RELIABLE_CHANNEL_SELECTIVE_REPEAT;
    const uint32_t number = is_selective ? message_number(m) : (uint32_t)(r->expected % c->numbers);
    dlab_send(out, DLAB_RELIABLE_CHANNEL_SENDER, DLAB_RELIABLE_CHANNEL_ACK, number, message_transmission(m),
              NULL, 0)
        ->wire = DLAB_RELIABLE_CHANNEL_HEADER;
}

/* --- The core */

typedef struct ghost {
    uint64_t delivered;
    bool damaged, done;
} ghost;

static void observe(const dlab_core *core, void *ghost_, uint32_t node, const dlab_output *o)
{
    const dlab_reliable_channel *c = core->config;
    ghost *g = ghost_;
    (void)node;
    if (o->kind == DLAB_REPLY) g->done = true;
    if (o->kind != DLAB_APPLY) return;
    g->damaged |= g->delivered >= c->packets || delivered_content(&o->message) != content_of(g->delivered);
    g->delivered++;
}

static int check_invariants(const dlab_core *core, const dlab_view *view)
{
    const dlab_reliable_channel *c = core->config;
    const ghost *g = view->ghost;
    if (g->damaged) return DLAB_RELIABLE_CHANNEL_PAYLOAD_INTACT;
    return g->done && g->delivered < c->packets ? DLAB_RELIABLE_CHANNEL_DONE_MEANS_RECEIVED : -1;
}

static void step(const dlab_core *core, uint32_t node, void *state, const dlab_input *in, dlab_outputs *out)
{
    if (node == DLAB_RELIABLE_CHANNEL_SENDER) step_sender(core->config, state, in, out);
    else step_receiver(core->config, state, in, out);
    if (core->durable > 0) dlab_persist(out, 0, core->durable, false, 0);
}

static uint32_t role(const dlab_core *core, uint32_t node)
{
    (void)core;
    return node;
}

static const char *node_name(const dlab_core *core, uint32_t node)
{
    return core->schema->roles[role(core, node)];
}

dlab_core dlab_reliable_channel_core(dlab_reliable_channel *c)
{
    for (c->capacity = 16; c->capacity < 4 * c->window;) c->capacity *= 2;
    const size_t bytes = sizeof(sender) + c->capacity * sizeof(struct dlab_reliable_channel_cell);
    return (dlab_core){
        .name = "links.reliable_channel",
        .config = c,
        .nodes = 2,
        .timers = DLAB_RELIABLE_CHANNEL_TIMER_COUNT,
        .state_bytes = bytes,
        .durable = c->durable ? bytes : 0,
        .ghost_bytes = sizeof(ghost),
        .outputs_max = 3 * c->window + 16,
        .schema = &dlab_reliable_channel_schema,
        .step = step,
        .observe = observe,
        .check = check_invariants,
        .role = role,
        .node_name = node_name,
        .show = dlab_reliable_channel_show,
    };
}
