/* See searched.h. Runs one step of one node. The host is asked unless the answer is memoized, and the
 * messages that the node sends are put in flight. */
#include <string.h>

#include "engine/base/assertion.h"
#include "engine/containers/sort.h"
#include "engine/protocol/searched/searched_internal.h"

static bool is_client(const dlab_searched *searched, uint32_t node)
{
    return node >= searched->setup.servers && node < searched->services;
}

static int fail_at_memory_limit(dlab_searched *searched)
{
    return dlab_fail(&searched->err, DLAB_ENOMEM, "the memory limit is reached");
}

uint32_t dlab_searched_keep(dlab_searched *searched, const void *bytes, size_t size)
{
    const uint32_t number = dlab_store_keep(&searched->store, bytes, size);
    if (number == 0) (void)fail_at_memory_limit(searched);
    return number;
}

int dlab_searched_remember(dlab_searched *searched, uint64_t key, uint64_t value)
{
    return dlab_store_answer(&searched->store, key, value) != DLAB_OK ? fail_at_memory_limit(searched)
                                                                      : DLAB_OK;
}

/* Intern a header and the bytes that follow it as one piece. */
static uint32_t intern_with_header(dlab_searched *searched, const void *head, size_t size, const void *rest,
                                   size_t rest_size)
{
    searched->piece.count = 0;
    if (dlab_buffer_push(&searched->piece, &searched->store.memory, head, size, &searched->err) ||
        (rest_size > 0 &&
         dlab_buffer_push(&searched->piece, &searched->store.memory, rest, rest_size, &searched->err)))
        return 0;
    return dlab_searched_keep(searched, searched->piece.rows, searched->piece.count);
}

uint32_t dlab_searched_named(const dlab_searched *searched, dlab_choice choice)
{
    uint64_t number;
    return dlab_store_knows(&searched->store, key_of(ASK_MESSAGE, choice, 0), &number) ? (uint32_t)number : 0;
}

uint32_t dlab_searched_message(dlab_searched *searched, unsigned kind, uint32_t from, uint32_t to,
                               const char *text, size_t length)
{
    message stored = { .choice =
                           dlab_choice_of(kind, dlab_fingerprint56((uint64_t)from << 16 | to, text, length)),
                       .from = (uint16_t)from,
                       .to = (uint16_t)to,
                       .length = (uint32_t)length };
    uint32_t number = dlab_searched_named(searched, stored.choice);
    if (number != 0) return number;
    if (length > DLAB_SEARCHED_BODY_MAX) {
        (void)dlab_fail(&searched->err, DLAB_ERANGE, "a message has %zu bytes; a search takes at most %d",
                        length, DLAB_SEARCHED_BODY_MAX);
        return 0;
    }
    if (is_client(searched, to)) {
        dlab_json body;
        if (dlab_json_parse(&searched->reader, text, length, &searched->store.memory, &body, &searched->err))
            return 0;
        if (!dlab_json_int(dlab_json_get(body, "in_reply_to"), &stored.in_reply_to)) stored.in_reply_to = 0;
    }
    number = intern_with_header(searched, &stored, sizeof stored, text, length);
    return number == 0 || dlab_searched_remember(searched, key_of(ASK_MESSAGE, stored.choice, 0), number)
               ? 0
               : number;
}

static dlab_searched_event event_of(const dlab_searched *searched, unsigned kind, uint32_t node,
                                    uint32_t number)
{
    if (number == 0) return (dlab_searched_event){ .kind = kind, .from = node, .to = node, .text = "" };
    const message *stored = message_at(searched, number);
    return (dlab_searched_event){
        .kind = kind, .from = stored->from, .to = stored->to, .text = stored->text, .length = stored->length
    };
}

/* A delivery that is not a step of its own advances the time by a quarter of a step. */
void dlab_searched_record(dlab_searched *searched, unsigned kind, uint32_t node, uint32_t number,
                          uint32_t tag)
{
    if (searched->told == NULL) return;
    dlab_searched_event event = event_of(searched, kind, node, number);
    const bool at_once =
        is_client(searched, event.from) || is_client(searched, event.to) || searched->settling;
    const bool timed = kind == DLAB_SEARCHED_TIMER || kind == DLAB_SEARCHED_RESTART;
    if (kind == DLAB_SEARCHED_CHOICE || (searched->settling && timed)) searched->now += STEP_NS;
    if (kind == DLAB_SEARCHED_MESSAGE && at_once) searched->now += STEP_NS / 4;
    event.number = tag;
    event.time = searched->now;
    (void)dlab_buffer_push(searched->told, searched->told_memory, &event, 1, &searched->err);
}

/* --- What the host answers */

int dlab_searched_send(dlab_searched *s, uint32_t to, const char *body, size_t length)
{
    if (DLAB_CHECK(&s->err, to < s->nodes)) return s->err.code;
    const uint32_t number = dlab_searched_message(s, DLAB_CHOICE_DELIVER, s->acting, to, body, length);
    return number == 0 ? s->err.code : dlab_rows_push(&s->sends, &s->store.memory, &s->err, number);
}

int dlab_searched_timer(dlab_searched *searched, const char *name, size_t length)
{
    if (searched->timers.count == DLAB_SEARCHED_TIMERS_MAX)
        return dlab_fail(&searched->err, DLAB_ERANGE,
                         "n%u has more than %d timers running, too many for a search", searched->acting,
                         DLAB_SEARCHED_TIMERS_MAX);
    const uint32_t number =
        dlab_searched_message(searched, DLAB_CHOICE_TIMER, searched->acting, searched->acting, name, length);
    return number == 0 ? searched->err.code
                       : dlab_rows_push(&searched->timers, &searched->store.memory, &searched->err, number);
}

int dlab_searched_end(dlab_searched *s, const dlab_searched_outcome *outcome)
{
    dlab_memory *memory = &s->store.memory;
    if (DLAB_CHECK(&s->err, s->given.count < DLAB_SEARCHED_OUTCOMES_MAX)) return s->err.code;
    if (outcome->bytes > memory->budget - memory->used) return fail_at_memory_limit(s);
    memory->used += outcome->bytes;
    const server after = { outcome->incarnation, outcome->view, outcome->down, outcome->is_recovering,
                           (uint32_t)s->timers.count };
    const effect stored = { intern_with_header(s, &after, sizeof after, s->timers.rows, 4 * s->timers.count),
                            outcome->tag, outcome->raised, (uint32_t)s->sends.count };
    s->given.at[s->given.count++] =
        intern_with_header(s, &stored, sizeof stored, s->sends.rows, 4 * s->sends.count);
    if (!outcome->down || s->given.count == 1) s->given.calm = s->given.count;
    s->sends.count = s->timers.count = 0;
    return s->err.code;
}

const effects *dlab_searched_effects(dlab_searched *s, const world *current, unsigned kind, uint32_t node,
                                     uint32_t number)
{
    const uint64_t key =
        key_of(ASK_EFFECTS, (uint64_t)current->numbers[node] << 32 | number, kind << 16 | node);
    uint64_t known;
    if (dlab_store_knows(&s->store, key, &known)) return dlab_store_at(&s->store, (uint32_t)known);
    if (s->err.code != DLAB_OK) return NULL;
    dlab_searched_event input = event_of(s, kind, node, number);
    input.number = current->numbers[node] != 0 ? server_of(s, current, node)->incarnation : 0;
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

void dlab_searched_put_in_flight(const dlab_searched *searched, world *current, uint32_t number)
{
    DLAB_INSERT_SORTED(flight_of(searched, current), current->messages++, number, other,
                       flight_key(searched, other) > flight_key(searched, number));
}

/* Send messages. Clients get theirs at once. If the others do not all fit in flight, all are lost, as in
 * cluster.c, unless that would show on a reliable link. */
static int send_messages(dlab_searched *searched, world *current, const uint32_t *sends, uint32_t count)
{
    int64_t needed = current->messages;
    int code = DLAB_OK;
    for (uint32_t k = 0; k < count; k++) needed += !is_client(searched, message_at(searched, sends[k])->to);
    for (uint32_t k = 0; k < count && code == DLAB_OK; k++) {
        dlab_searched_record(searched, DLAB_SEARCHED_SEND, 0, sends[k], 0);
        const message *stored = message_at(searched, sends[k]);
        if (is_client(searched, stored->to)) {
            code = dlab_searched_receive(searched, current, stored->to - searched->setup.servers, sends[k]);
        } else if (searched->settling) {
            code = dlab_rows_push(&searched->queue, &searched->store.memory, &searched->err, sends[k]);
        } else if (needed <= searched->scope.in_flight) {
            dlab_searched_put_in_flight(searched, current, sends[k]);
        } else if (is_awaited(searched, stored) && link_is(searched, stored, DLAB_SEARCHED_RELIABLE)) {
            searched->report.crowded = true;
            if (current->messages < searched->scope.in_flight)
                dlab_searched_put_in_flight(searched, current, sends[k]);
            else current->cut |= OVERFULL;
        } else {
            searched->report.crowded = true;
            dlab_searched_record(searched, DLAB_SEARCHED_LOST, 0, sends[k], 0);
        }
    }
    return code;
}

const char *dlab_searched_coin(dlab_choice choice)
{
#define WORDS(code, words) words,
    static const char *const coins[] = { DLAB_STORE_COINS(WORDS) };
#undef WORDS
    const uint64_t coin = (dlab_choice_what(choice) >> 48) - FIRST_STORE_COIN;
    return dlab_choice_kind(choice) == DLAB_CHOICE_COIN && coin < DLAB_STORE_COIN_COUNT ? coins[coin] : NULL;
}

/* Let a service handle a request, and send its reply. */
static int run_service(dlab_searched *searched, world *current, uint32_t number, dlab_chooser *chooser)
{
    const message *stored = message_at(searched, number);
    const uint32_t store = stored->to - searched->services;
    dlab_replay quiet;
    dlab_rng rng;
    /* Without a chooser, an empty replay decides the service's coins. */
    dlab_replay_open(&quiet, NULL, 0);
    dlab_rng_seed(&rng, 0, 0, 0);
    const dlab_store_request request = { stored->text, stored->length, stored->from,
                                         chooser != NULL ? chooser : &quiet.base, &rng };
    dlab_searched_record(searched, DLAB_SEARCHED_MESSAGE, 0, number, 0);
    if (dlab_store_serve(&searched->stores, (int)store, &current->services[store], &request, &searched->err))
        return searched->err.code;
    const uint32_t reply =
        dlab_searched_message(searched, DLAB_CHOICE_DELIVER, stored->to, stored->from,
                              (const char *)searched->stores.reply.rows, searched->stores.reply.count);
    return reply == 0 ? searched->err.code : send_messages(searched, current, &reply, 1);
}

bool dlab_searched_may_crash(const dlab_searched *searched, const world *current, uint32_t node)
{
    const dlab_assumptions *assumed = &searched->setup.assumptions;
    uint32_t others_down = 0;
    for (uint32_t other = 0; other < current->started && assumed->down_max > 0; other++) {
        if (other == node) continue;
        const server *state = server_of(searched, current, other);
        others_down += state->down != 0 || state->is_recovering != 0;
    }
    return current->crashes > 0 && dlab_may_crash(assumed, node, others_down);
}

/* Choose one of a step's outcomes. Each but the first has a coin, with odds that make all equally likely.
 * While the cluster settles, the outcomes are taken in turn instead, so that a node that picks a random
 * partner reaches every partner. */
static uint32_t choose_outcome(dlab_searched *searched, const world *current, const effects *list,
                               uint32_t node, dlab_chooser *chooser)
{
    DLAB_ASSERT(list->calm > 0 && list->calm <= list->count);
    const uint32_t count = dlab_searched_may_crash(searched, current, node) ? list->count : list->calm;
    searched->varied |= list->calm > 1;
    if (chooser == NULL) return searched->round % list->calm;
    for (uint32_t k = 1; k < count; k++)
        if (dlab_coin(chooser, NULL, dlab_coin_name(DLAB_COIN_OWN, node << 8 | k), 1.0 / (count - k + 1)))
            return k;
    return 0;
}

int dlab_searched_run(dlab_searched *searched, world *current, unsigned kind, uint32_t node, uint32_t number,
                      dlab_chooser *chooser)
{
    if (node >= searched->services) return run_service(searched, current, number, chooser);
    const effects *list = dlab_searched_effects(searched, current, kind, node, number);
    if (list == NULL) return searched->err.code;
    const effect *outcome =
        dlab_store_at(&searched->store, list->at[choose_outcome(searched, current, list, node, chooser)]);
    searched->report.steps++;
    current->numbers[node] = outcome->after;
    current->raised |= outcome->raised;
    dlab_searched_record(searched, kind, node, number, outcome->tag);
    const int code = send_messages(searched, current, outcome->sends, outcome->count);
    if (server_of(searched, current, node)->down == 0) return code;
    current->crashes--;
    if (kind != DLAB_SEARCHED_CRASH) dlab_searched_record(searched, DLAB_SEARCHED_CRASH, node, 0, 0);
    return code;
}
