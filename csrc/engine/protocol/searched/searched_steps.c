/* See searched.h. Runs one step of one node. The host is asked unless the answer is memoized, and the
 * messages that the node sends are put in flight. */
#include <string.h>

#include "engine/containers/sort.h"
#include "engine/protocol/searched/searched_internal.h"

static bool is_client(const dlab_searched *s, uint32_t node)
{
    return node >= s->setup.servers && node < s->services;
}

static int full(dlab_searched *s) { return dlab_fail(&s->err, DLAB_ENOMEM, "the memory limit is reached"); }

uint32_t dlab_searched_keep(dlab_searched *s, const void *bytes, size_t size)
{
    const uint32_t number = dlab_store_keep(&s->store, bytes, size);
    if (number == 0) (void)full(s);
    return number;
}

int dlab_searched_remember(dlab_searched *s, uint64_t key, uint64_t value)
{
    return dlab_store_answer(&s->store, key, value) != DLAB_OK ? full(s) : DLAB_OK;
}

/* Intern a header and the bytes that follow it as one piece. */
static uint32_t keep_both(dlab_searched *s, const void *head, size_t size, const void *rest, size_t rest_size)
{
    s->piece.count = 0;
    if (dlab_buffer_push(&s->piece, &s->store.memory, head, size, &s->err) ||
        (rest_size > 0 && dlab_buffer_push(&s->piece, &s->store.memory, rest, rest_size, &s->err)))
        return 0;
    return dlab_searched_keep(s, s->piece.rows, s->piece.count);
}

uint32_t dlab_searched_named(const dlab_searched *s, dlab_choice choice)
{
    uint64_t number;
    return dlab_store_knows(&s->store, key_of(ASK_MESSAGE, choice, 0), &number) ? (uint32_t)number : 0;
}

uint32_t dlab_searched_message(dlab_searched *s, unsigned kind, uint32_t from, uint32_t to, const char *text,
                               size_t length)
{
    message named = { .choice =
                          dlab_choice_of(kind, dlab_fingerprint56((uint64_t)from << 16 | to, text, length)),
                      .from = (uint16_t)from,
                      .to = (uint16_t)to,
                      .length = (uint32_t)length };
    uint32_t number = dlab_searched_named(s, named.choice);
    if (number != 0) return number;
    if (length > DLAB_SEARCHED_BODY_MAX) {
        (void)dlab_fail(&s->err, DLAB_ERANGE, "a message has %zu bytes; a search takes at most %d", length,
                        DLAB_SEARCHED_BODY_MAX);
        return 0;
    }
    if (is_client(s, to)) {
        dlab_json body;
        if (dlab_json_parse(&s->reader, text, length, &s->store.memory, &body, &s->err)) return 0;
        if (!dlab_json_int(dlab_json_get(body, "in_reply_to"), &named.in_reply_to)) named.in_reply_to = 0;
    }
    number = keep_both(s, &named, sizeof named, text, length);
    return number == 0 || dlab_searched_remember(s, key_of(ASK_MESSAGE, named.choice, 0), number) ? 0
                                                                                                  : number;
}

static dlab_searched_event event_of(const dlab_searched *s, unsigned kind, uint32_t node, uint32_t number)
{
    if (number == 0) return (dlab_searched_event){ .kind = kind, .from = node, .to = node, .text = "" };
    const message *named = message_at(s, number);
    return (dlab_searched_event){
        .kind = kind, .from = named->from, .to = named->to, .text = named->text, .length = named->length
    };
}

/* A delivery that is not a step of its own advances the time by a quarter of a step. */
void dlab_searched_record(dlab_searched *s, unsigned kind, uint32_t node, uint32_t number, uint32_t tag)
{
    if (s->told == NULL) return;
    dlab_searched_event event = event_of(s, kind, node, number);
    const bool at_once = is_client(s, event.from) || is_client(s, event.to) || s->settling;
    const bool timed = kind == DLAB_SEARCHED_TIMER || kind == DLAB_SEARCHED_RESTART;
    if (kind == DLAB_SEARCHED_CHOICE || (s->settling && timed)) s->now += STEP_NS;
    if (kind == DLAB_SEARCHED_MESSAGE && at_once) s->now += STEP_NS / 4;
    event.number = tag;
    event.time = s->now;
    (void)dlab_buffer_push(s->told, s->told_memory, &event, 1, &s->err);
}

/* --- What the host answers */

int dlab_searched_send(dlab_searched *s, uint32_t to, const char *body, size_t length)
{
    if (DLAB_CHECK(&s->err, to < s->nodes)) return s->err.code;
    const uint32_t number = dlab_searched_message(s, DLAB_CHOICE_DELIVER, s->acting, to, body, length);
    return number == 0 ? s->err.code : dlab_rows_push(&s->sends, &s->store.memory, &s->err, number);
}

int dlab_searched_timer(dlab_searched *s, const char *name, size_t length)
{
    if (s->timers.count == DLAB_SEARCHED_TIMERS_MAX)
        return dlab_fail(&s->err, DLAB_ERANGE, "n%u has more than %d timers running, too many for a search",
                         s->acting, DLAB_SEARCHED_TIMERS_MAX);
    const uint32_t number = dlab_searched_message(s, DLAB_CHOICE_TIMER, s->acting, s->acting, name, length);
    return number == 0 ? s->err.code : dlab_rows_push(&s->timers, &s->store.memory, &s->err, number);
}

int dlab_searched_end(dlab_searched *s, const dlab_searched_outcome *o)
{
    dlab_memory *memory = &s->store.memory;
    if (DLAB_CHECK(&s->err, s->given.count < DLAB_SEARCHED_OUTCOMES_MAX)) return s->err.code;
    if (o->bytes > memory->budget - memory->used) return full(s);
    memory->used += o->bytes;
    const server after = { o->incarnation, o->view, o->down, (uint32_t)s->timers.count };
    const effect d = { keep_both(s, &after, sizeof after, s->timers.rows, 4 * s->timers.count), o->tag,
                       o->raised, (uint32_t)s->sends.count };
    s->given.at[s->given.count++] = keep_both(s, &d, sizeof d, s->sends.rows, 4 * s->sends.count);
    if (!o->down || s->given.count == 1) s->given.calm = s->given.count;
    s->sends.count = s->timers.count = 0;
    return s->err.code;
}

const effects *dlab_searched_effects(dlab_searched *s, const world *w, unsigned kind, uint32_t node,
                                     uint32_t number)
{
    const uint64_t key = key_of(ASK_EFFECTS, (uint64_t)w->numbers[node] << 32 | number, kind << 16 | node);
    uint64_t known;
    if (dlab_store_knows(&s->store, key, &known)) return dlab_store_at(&s->store, (uint32_t)known);
    if (s->err.code != DLAB_OK) return NULL;
    dlab_searched_event input = event_of(s, kind, node, number);
    input.number = w->numbers[node] != 0 ? server_of(s, w, node)->incarnation : 0;
    s->acting = node;
    s->given.count = 0;
    if (s->setup.host.step(s->setup.host.arg, s, &input) != DLAB_OK && s->err.code == DLAB_OK) {
        s->host_failed = true;
        (void)dlab_fail(&s->err, DLAB_ESTOP, "stopped by the host");
    }
    if (s->err.code != DLAB_OK || DLAB_CHECK(&s->err, s->given.count > 0)) return NULL;
    const uint32_t kept = dlab_searched_keep(s, &s->given, offsetof(effects, at) + 4 * s->given.count);
    return kept == 0 || dlab_searched_remember(s, key, kept) ? NULL : dlab_store_at(&s->store, kept);
}

/* --- Steps */

void dlab_searched_put_in_flight(const dlab_searched *s, world *w, uint32_t number)
{
    DLAB_INSERT_SORTED(flight_of(s, w), w->messages++, number, other,
                       message_at(s, other)->choice > message_at(s, number)->choice);
}

/* Send messages. Clients get theirs at once. If the others do not all fit in flight, all are lost, as in
 * cluster.c. */
static int send_messages(dlab_searched *s, world *w, const uint32_t *sends, uint32_t count)
{
    int64_t needed = w->messages;
    int code = DLAB_OK;
    for (uint32_t k = 0; k < count; k++) needed += !is_client(s, message_at(s, sends[k])->to);
    for (uint32_t k = 0; k < count && code == DLAB_OK; k++) {
        dlab_searched_record(s, DLAB_SEARCHED_SEND, 0, sends[k], 0);
        if (is_client(s, message_at(s, sends[k])->to)) {
            code = dlab_searched_receive(s, w, message_at(s, sends[k])->to - s->setup.servers, sends[k]);
        } else if (s->settling) {
            code = dlab_rows_push(&s->queue, &s->store.memory, &s->err, sends[k]);
        } else if (needed <= s->scope.in_flight) {
            dlab_searched_put_in_flight(s, w, sends[k]);
        } else {
            s->report.crowded = true;
            dlab_searched_record(s, DLAB_SEARCHED_LOST, 0, sends[k], 0);
        }
    }
    return code;
}

const char *dlab_searched_coin(dlab_choice choice)
{
#define WORDS(code, words) words,
    static const char *const coins[] = { DLAB_STORE_COINS(WORDS) };
#undef WORDS
    const uint64_t k = (dlab_choice_what(choice) >> 48) - FIRST_STORE_COIN;
    return dlab_choice_kind(choice) == DLAB_CHOICE_COIN && k < DLAB_STORE_COIN_COUNT ? coins[k] : NULL;
}

static int serve(dlab_searched *s, world *w, uint32_t number, dlab_chooser *chooser)
{
    const message *named = message_at(s, number);
    const uint32_t store = named->to - s->services;
    dlab_replay quiet;
    dlab_rng rng;
    dlab_replay_open(&quiet, NULL, 0);
    dlab_rng_seed(&rng, 0, 0, 0);
    const dlab_store_request request = { named->text, named->length, named->from,
                                         chooser != NULL ? chooser : &quiet.base, &rng };
    dlab_searched_record(s, DLAB_SEARCHED_MESSAGE, 0, number, 0);
    if (dlab_store_serve(&s->stores, (int)store, &w->services[store], &request, &s->err)) return s->err.code;
    const uint32_t reply = dlab_searched_message(s, DLAB_CHOICE_DELIVER, named->to, named->from,
                                                 (const char *)s->stores.reply.rows, s->stores.reply.count);
    return reply == 0 ? s->err.code : send_messages(s, w, &reply, 1);
}

/* Choose an outcome. Each but the first has a coin, with odds that make all equally likely. While the cluster
 * settles they take turns, so that a node that picks a random partner reaches each one. */
static uint32_t draw(dlab_searched *s, const world *w, const effects *all, uint32_t node,
                     dlab_chooser *chooser)
{
    const uint32_t count = w->crashes > 0 ? all->count : all->calm;
    s->varied |= all->calm > 1;
    if (chooser == NULL) return s->round % all->calm;
    for (uint32_t k = 1; k < count; k++)
        if (dlab_coin(chooser, NULL, dlab_coin_name(DLAB_COIN_OWN, node << 8 | k), 1.0 / (count - k + 1)))
            return k;
    return 0;
}

int dlab_searched_run(dlab_searched *s, world *w, unsigned kind, uint32_t node, uint32_t number,
                      dlab_chooser *chooser)
{
    if (node >= s->services) return serve(s, w, number, chooser);
    const effects *all = dlab_searched_effects(s, w, kind, node, number);
    if (all == NULL) return s->err.code;
    const effect *d = dlab_store_at(&s->store, all->at[draw(s, w, all, node, chooser)]);
    s->report.steps++;
    w->numbers[node] = d->after;
    w->raised |= d->raised;
    dlab_searched_record(s, kind, node, number, d->tag);
    const int code = send_messages(s, w, d->sends, d->count);
    if (server_of(s, w, node)->down == 0) return code;
    w->crashes--;
    if (kind != DLAB_SEARCHED_CRASH) dlab_searched_record(s, DLAB_SEARCHED_CRASH, node, 0, 0);
    return code;
}
