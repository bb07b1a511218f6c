/* The protocols of a transfer as step functions. See reliable_channel.h. */
#include <math.h>

#include "models/links/reliable_channel/reliable_channel.h"

enum { UNDER_WAY, ACKED, LOST };
enum { FIRST_WINDOW = 10, LATER = 3 }; /* packets: RFC 6928; that arrive before an older one counts as lost */

const dlab_trace_schema dlab_reliable_channel_schema = {
    .messages = DLAB_LABELS(DLAB_RELIABLE_CHANNEL_MESSAGES),
    .timers = DLAB_LABELS(DLAB_RELIABLE_CHANNEL_TIMERS),
    .requests = DLAB_LABELS(DLAB_RELIABLE_CHANNEL_REQUESTS),
    .applies = DLAB_LABELS(DLAB_RELIABLE_CHANNEL_APPLIES),
    .roles = DLAB_NAMES(DLAB_RELIABLE_CHANNEL_ROLES),
    .invariants = DLAB_NAMES(DLAB_RELIABLE_CHANNEL_INVARIANTS),
};

typedef dlab_reliable_channel_sender sender;

typedef struct receiver {
    uint64_t expected; /* everything before has been delivered */
    struct early {
        uint32_t content;
        bool here;
    } cells[];
} receiver;

/* Stands for the bytes of a packet: no two packets near each other have the same. */
static uint32_t content_of(uint64_t packet) { return (uint32_t)packet * 2654435761u + 1; }

/* --- The sender ----------------------------------------------------------------------------------------- */

static void transmit(const dlab_reliable_channel *c, sender *s, uint64_t packet, dlab_outputs *out)
{
    struct dlab_reliable_channel_cell *cell = &s->cells[packet & (c->capacity - 1)];
    const uint64_t order = s->sent++;
    dlab_message *m = dlab_send(out, DLAB_RELIABLE_CHANNEL_RECEIVER, DLAB_RELIABLE_CHANNEL_DATA,
                                (uint32_t)(packet % c->numbers),
                                (uint64_t)content_of(packet) << 32 | (uint32_t)order, NULL, 0);
    m->wire = (packet + 1 == c->packets ? c->last : c->mss) + DLAB_RELIABLE_CHANNEL_HEADER;
    cell->order = order;
    cell->status = UNDER_WAY;
    s->cells[order & (c->capacity - 1)].packet = packet;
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
    const bool seeks = c->protocol == DLAB_RELIABLE_CHANNEL_AIMD;
    while (!seeks || s->in_flight < (uint64_t)s->size) {
        while (seeks && s->lost_from < s->next && s->cells[s->lost_from & (c->capacity - 1)].status != LOST)
            s->lost_from++;
        if (seeks && s->lost_from < s->next) {
            transmit(c, s, s->lost_from++, out);
        } else {
            if (s->next == c->packets || s->next - s->base >= c->window) return;
            transmit(c, s, s->next++, out);
            if (seeks) s->lost_from = s->next;
        }
        s->in_flight++;
    }
}

/* Take acknowledged packets out of the window's start; all of them: the transfer is done. */
static void advance(const dlab_reliable_channel *c, sender *s, dlab_outputs *out)
{
    while (s->base < s->next && s->cells[s->base & (c->capacity - 1)].status == ACKED) s->base++;
    if (s->lost_from < s->base) s->lost_from = s->base;
    if (s->base < c->packets || s->done) return;
    s->done = true;
    dlab_reply(out, s->ticket, DLAB_RELIABLE_CHANNEL_TRANSFER, c->packets, 0);
}

/* True: it was not known yet. */
static bool acknowledge(const dlab_reliable_channel *c, sender *s, uint64_t packet, dlab_outputs *out)
{
    struct dlab_reliable_channel_cell *cell = &s->cells[packet & (c->capacity - 1)];
    if (cell->status == ACKED) return false;
    if (c->protocol == DLAB_RELIABLE_CHANNEL_SELECTIVE_REPEAT)
        dlab_cancel_timer_for(out, DLAB_RELIABLE_CHANNEL_TIMEOUT, packet + 1);
    if (cell->status == UNDER_WAY && s->in_flight > 0) s->in_flight--;
    if (c->protocol == DLAB_RELIABLE_CHANNEL_AIMD && cell->order >= s->reduced)
        s->size =
            fmin(c->window, s->size + (s->size < s->threshold ? 1 : 1 / s->size)); /* slow start first */
    cell->status = ACKED;
    s->timeouts = 0;
    return true;
}

/* Halve the window, once for all losses of one window. */
static void lose(const dlab_reliable_channel *c, sender *s, uint64_t packet)
{
    struct dlab_reliable_channel_cell *cell = &s->cells[packet & (c->capacity - 1)];
    cell->status = LOST;
    if (s->in_flight > 0) s->in_flight--;
    if (packet < s->lost_from) s->lost_from = packet;
    if (cell->order < s->reduced) return;
    s->size = s->threshold = fmax(1, s->size / 2);
    s->reduced = s->sent;
}

/* What was sent LATER transmissions before one that has arrived, and has not arrived itself, is lost. */
static void evaluate(const dlab_reliable_channel *c, sender *s)
{
    if (s->sent > c->capacity && s->judged < s->sent - c->capacity)
        s->judged = s->sent - c->capacity; /* overwritten */
    for (; s->judged + LATER <= s->latest; s->judged++) {
        const uint64_t packet = s->cells[s->judged & (c->capacity - 1)].packet;
        if (packet < s->base || packet >= s->next) continue;
        const struct dlab_reliable_channel_cell *cell = &s->cells[packet & (c->capacity - 1)];
        if (cell->order == s->judged && cell->status == UNDER_WAY) lose(c, s, packet);
    }
}

/* Acknowledgements name the next packet that the receiver expects (cumulative), or the one that has come. */
static void hear(const dlab_reliable_channel *c, sender *s, const dlab_message *m, dlab_outputs *out)
{
    const uint64_t under_way = s->next - s->base;
    const uint64_t ahead = (m->a + c->numbers - s->base % c->numbers) % c->numbers;
    bool update = false;
    if (s->done) return;
    if (c->protocol == DLAB_RELIABLE_CHANNEL_SELECTIVE_REPEAT) {
        update = ahead < under_way;
        if (update) (void)acknowledge(c, s, s->base + ahead, out);
    } else {
        const uint64_t covered = ahead <= under_way ? ahead : 0;
        for (uint64_t i = 0; i < covered; i++) (void)acknowledge(c, s, s->base + i, out);
        update = covered > 0;
    }
    if (c->protocol == DLAB_RELIABLE_CHANNEL_AIMD) {
        const uint64_t order = s->sent - (uint32_t)((uint32_t)s->sent - (uint32_t)m->b);
        const uint64_t packet = s->cells[order & (c->capacity - 1)].packet;
        if (packet >= s->base && packet < s->next && s->cells[packet & (c->capacity - 1)].order == order)
            update = acknowledge(c, s, packet, out) || update;
        if (order > s->latest) s->latest = order;
        evaluate(c, s);
    }
    if (!update && c->repeated_ack_counts && under_way > 0) (void)acknowledge(c, s, s->base, out);
    advance(c, s, out);
    if (!s->done) fill_window(c, s, out);
    if (update || s->done) arm(c, s, out);
}

static void time_out(const dlab_reliable_channel *c, sender *s, uint64_t ticket, dlab_outputs *out)
{
    if (c->protocol == DLAB_RELIABLE_CHANNEL_SELECTIVE_REPEAT) {
        transmit(c, s, ticket - 1, out);
        return;
    }
    if (c->protocol == DLAB_RELIABLE_CHANNEL_AIMD) {
        for (uint64_t packet = s->base; packet < s->next; packet++)
            if (s->cells[packet & (c->capacity - 1)].status == UNDER_WAY)
                s->cells[packet & (c->capacity - 1)].status = LOST;
        s->threshold = fmax(2, s->size / 2);
        s->size = 1;
        s->reduced = s->judged = s->sent;
        s->in_flight = 0;
        s->lost_from = s->base;
        s->timeouts++;
        fill_window(c, s, out);
    } else {
        for (uint64_t packet = s->base; packet < s->next; packet++) transmit(c, s, packet, out);
    }
    arm(c, s, out);
}

static void step_sender(const dlab_reliable_channel *c, sender *s, const dlab_input *in, dlab_outputs *out)
{
    s->size_time += s->size * (double)(in->now - s->since) * 1e-9;
    s->since = in->now;
    if (in->kind == DLAB_ON_REQUEST) {
        s->ticket = in->ticket;
        s->size = c->protocol == DLAB_RELIABLE_CHANNEL_AIMD ? fmin(FIRST_WINDOW, c->window) : c->window;
        s->threshold = INFINITY;
        dlab_set_timer(out, DLAB_RELIABLE_CHANNEL_CONNECTED, c->handshake, c->handshake);
    } else if (in->kind == DLAB_ON_MESSAGE) {
        hear(c, s, in->message, out);
    } else if (in->kind == DLAB_ON_TIMER && in->timer == DLAB_RELIABLE_CHANNEL_CONNECTED) {
        fill_window(c, s, out);
        arm(c, s, out);
    } else if (in->kind == DLAB_ON_TIMER && !s->done) {
        time_out(c, s, in->ticket, out);
    }
}

/* --- The receiver --------------------------------------------------------------------------------------- */

static void step_receiver(const dlab_reliable_channel *c, receiver *r, const dlab_input *in,
                          dlab_outputs *out)
{
    if (in->kind != DLAB_ON_MESSAGE) return;
    const dlab_message *m = in->message;
    const uint64_t ahead = (m->a + c->numbers - r->expected % c->numbers) % c->numbers;
    const bool keeps =
        c->protocol == DLAB_RELIABLE_CHANNEL_SELECTIVE_REPEAT || c->protocol == DLAB_RELIABLE_CHANNEL_AIMD;
    if (ahead < (keeps ? c->window : 1)) {
        struct early *cell = &r->cells[(r->expected + ahead) & (c->capacity - 1)];
        if (!cell->here) *cell = (struct early){ .content = (uint32_t)(m->b >> 32), .here = true };
    }
    for (struct early *e; (e = &r->cells[r->expected & (c->capacity - 1)])->here; e->here = false)
        dlab_apply(out, DLAB_RELIABLE_CHANNEL_DELIVER, (uint32_t)r->expected++, e->content);
    const bool names_it = c->protocol == DLAB_RELIABLE_CHANNEL_SELECTIVE_REPEAT;
    const uint32_t number = names_it ? m->a : (uint32_t)(r->expected % c->numbers);
    dlab_send(out, DLAB_RELIABLE_CHANNEL_SENDER, DLAB_RELIABLE_CHANNEL_ACK, number, (uint32_t)m->b, NULL, 0)
        ->wire = DLAB_RELIABLE_CHANNEL_HEADER;
}

/* --- The core ------------------------------------------------------------------------------------------- */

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
    g->damaged |= g->delivered >= c->packets || o->message.b != content_of(g->delivered);
    g->delivered++;
}

static int core_check(const dlab_core *core, const dlab_view *view)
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
}

static uint32_t role(const dlab_core *core, uint32_t node)
{
    (void)core;
    return node;
}

dlab_core dlab_reliable_channel_core(dlab_reliable_channel *c)
{
    for (c->capacity = 16; c->capacity < 4 * c->window;) c->capacity *= 2;
    return (dlab_core){
        .name = "links.reliable_channel",
        .config = c,
        .nodes = 2,
        .timers = DLAB_RELIABLE_CHANNEL_TIMER_COUNT,
        .state_bytes = sizeof(sender) + c->capacity * sizeof(struct dlab_reliable_channel_cell),
        .ghost_bytes = sizeof(ghost),
        .outputs_max = 3 * c->window + 16,
        .schema = &dlab_reliable_channel_schema,
        .step = step,
        .observe = observe,
        .check = core_check,
        .role = role,
    };
}
