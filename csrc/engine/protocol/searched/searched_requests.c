/* See searched.h. The requests that clients may send in a state, and those sent in the whole search. */
#include <stdio.h>
#include <string.h>

#include "engine/protocol/searched/searched_internal.h"

/* The messages among which a client chooses. */
typedef struct offers {
    uint32_t count;
    uint32_t at[OFFERS_MAX];
} offers;

uint32_t dlab_searched_request(dlab_searched *searched, uint32_t client, uint32_t sequence, const char *text,
                               size_t length)
{
    dlab_json body;
    dlab_json_clear(&searched->out);
    if (dlab_json_parse(&searched->reader, text, length, &searched->store.memory, &body, &searched->err) ||
        dlab_json_copy_with(&searched->out, body, "msg_id", sequence + 1))
        return 0;
    return dlab_searched_message(searched, DLAB_CHOICE_DELIVER, searched->setup.servers + client,
                                 client % searched->setup.servers, (const char *)searched->out.text.rows,
                                 searched->out.text.count);
}

/* Append the requests of a phase to a client's script, which has `count` so far. Returns the new count. */
static uint32_t write_phase(dlab_searched *searched, replayed_run *replayed, uint32_t client, int32_t phase,
                            uint32_t count)
{
    const int64_t requests_max = phase == DLAB_WORKLOAD_SETUP ? SETUPS_MAX : searched->scope.operations;
    for (int64_t sequence = 0; sequence < requests_max && searched->err.code == DLAB_OK;
         sequence++, count++) {
        const char *body;
        size_t length;
        if (dlab_workload_run_example(&replayed->workload_run, phase, (int32_t)client, sequence, &body,
                                      &length) ||
            length == 0)
            break;
        searched->scripts[client][count] = dlab_searched_request(searched, client, count, body, length);
    }
    return count;
}

/* Put the workload's description of its requests, and their types, into the report. */
static void describe_requests(dlab_searched *searched, replayed_run *replayed)
{
    const char *words;
    size_t length;
    if (dlab_workload_run_describe(&replayed->workload_run, &words, &length)) return;
    (void)snprintf(searched->words, sizeof searched->words, "%s", words);
    int count = 0;
    for (const dlab_request_type *type = searched->alphabet->types;
         type->name != NULL && count < DLAB_SEARCHED_TYPES_MAX; type++)
        if (dlab_workload_run_sends(&replayed->workload_run, type->kind))
            searched->types[count++] = type->name;
    searched->types[count] = NULL;
    searched->report.requests = (dlab_searched_requests){ .words = searched->words,
                                                          .types = searched->types,
                                                          .options = searched->alphabet->options,
                                                          .keys_max = DLAB_WORKLOAD_KEYS_MAX };
}

int dlab_searched_write_scripts(dlab_searched *searched)
{
    if (searched->workload == NULL) return DLAB_OK;
    replayed_run replayed;
    (void)dlab_searched_open_run(searched, &replayed);
    for (uint32_t client_id = 0; client_id < searched->setup.clients && searched->err.code == DLAB_OK;
         client_id++) {
        searched->setups[client_id] = write_phase(searched, &replayed, client_id, DLAB_WORKLOAD_SETUP, 0);
        (void)write_phase(searched, &replayed, client_id, DLAB_WORKLOAD_MAIN, searched->setups[client_id]);
    }
    if (searched->alphabet != NULL && searched->err.code == DLAB_OK) describe_requests(searched, &replayed);
    dlab_workload_run_close(&replayed.workload_run);
    return searched->err.code;
}

uint32_t dlab_searched_scripted(const dlab_searched *searched, const world *current, uint32_t client)
{
    const bool can_send =
        !is_waiting(current, client) && !is_down(searched, current, client % searched->setup.servers);
    return can_send ? searched->scripts[client][requests_made(searched, current)[client]] : 0;
}

/* --- The alphabet */

/* Add a message to the offers, unless it is there already. */
static void add_offer(dlab_searched *searched, offers *all, uint32_t number)
{
    for (uint32_t k = 0; k < all->count; k++)
        if (all->at[k] == number) return;
    if (DLAB_CHECK(&searched->err, all->count < OFFERS_MAX) == DLAB_OK) all->at[all->count++] = number;
}

/* Does the schedule that is being replayed contain this message? */
static bool is_in_replay(const dlab_searched *searched, uint32_t number)
{
    for (size_t k = 0; k < searched->replay_count; k++)
        if (dlab_choice_what(searched->replay[k]) == dlab_choice_what(message_at(searched, number)->choice))
            return true;
    return false;
}

/* What the history so far allows for the next request. */
typedef struct pace {
    bool concurrent; /* requests have overlapped, or the next one will */
    bool sequential; /* the history has a request that must not overlap with others */
} pace;

/* Walk the history backwards to find whether requests have overlapped, and whether it has a request that must
 * not overlap. */
static pace pace_of(const dlab_searched *searched, const world *current)
{
    pace so_far = { .concurrent = current->waiting != 0 };
    int open_calls = 0;
    for (uint32_t number = current->past; number != 0;) {
        const past *event = dlab_store_at(&searched->store, number);
        uint64_t known;
        open_calls += is_call(searched, event) ? -1 : 1;
        so_far.concurrent |= open_calls > 1 || event->message == 0;
        so_far.sequential |=
            dlab_store_knows(&searched->store, key_of(ASK_SEQUENTIAL, event->message, 0), &known);
        number = event->before;
    }
    return so_far;
}

/* List the requests that the workload offers to a client and that fit the history so far. */
static void list_offers(dlab_searched *searched, replayed_run *replayed, pace so_far, uint32_t client,
                        uint32_t sequence, offers *list)
{
    static const char ends[] = { DLAB_WORKLOAD_END_OVERLAPS, DLAB_WORKLOAD_END_SEQUENTIAL, 0 };
    const char *bodies;
    size_t length;
    if (dlab_workload_run_offer(&replayed->workload_run, (int32_t)client, &bodies, &length)) return;
    for (const char *end; (end = strpbrk(bodies, ends)) != NULL; bodies = end + 1) {
        const uint32_t number =
            dlab_searched_request(searched, client, sequence, bodies, (size_t)(end - bodies));
        const bool sequential = *end == DLAB_WORKLOAD_END_SEQUENTIAL;
        if (number == 0 ||
            (sequential && dlab_searched_remember(searched, key_of(ASK_SEQUENTIAL, number, 0), 1)))
            return;
        if (!so_far.concurrent || !(sequential || so_far.sequential) || is_in_replay(searched, number))
            add_offer(searched, list, number);
    }
    const uint32_t scripted = searched->scripts[client][sequence];
    if (scripted != 0 && is_in_replay(searched, scripted)) add_offer(searched, list, scripted);
}

/* The requests that a client may send, or NULL after an error. They depend only on the history, so those of
 * all clients are memoized under it. */
static const offers *offers_of(dlab_searched *searched, const world *current, uint32_t client)
{
    uint64_t known;
    if (!dlab_store_knows(&searched->store, key_of(ASK_OFFERS, current->past, 0), &known)) {
        uint32_t offers_by_client[DLAB_SEARCHED_CLIENTS_MAX];
        const pace so_far = pace_of(searched, current);
        replayed_run replayed;
        if (searched->err.code != DLAB_OK) return NULL;
        if (dlab_searched_open_run(searched, &replayed) == DLAB_OK)
            (void)dlab_searched_catch_up(searched, &replayed, current->past);
        for (uint32_t client_id = 0; client_id < searched->setup.clients && searched->err.code == DLAB_OK;
             client_id++) {
            offers list = { .count = 0 };
            list_offers(searched, &replayed, so_far, client_id, requests_made(searched, current)[client_id],
                        &list);
            offers_by_client[client_id] =
                dlab_searched_keep(searched, &list, offsetof(offers, at) + 4 * list.count);
        }
        dlab_workload_run_close(&replayed.workload_run);
        known = searched->err.code == DLAB_OK
                    ? dlab_searched_keep(searched, offers_by_client, 4 * searched->setup.clients)
                    : 0;
        if (known == 0 || dlab_searched_remember(searched, key_of(ASK_OFFERS, current->past, 0), known))
            return NULL;
    }
    return dlab_store_at(&searched->store,
                         ((const uint32_t *)dlab_store_at(&searched->store, (uint32_t)known))[client]);
}

/* May this client send a request now? Clients of one node differ only in their names, so they must start in
 * the order of their numbers, except in a replayed schedule. */
static bool may_choose(const dlab_searched *searched, const world *current, uint32_t client)
{
    const uint32_t servers = searched->setup.servers;
    if (is_down(searched, current, client % servers) ||
        (is_waiting(current, client) && current->timeouts == 0))
        return false;
    return client < servers || searched->replay != NULL ||
           requests_made(searched, current)[client - servers] > searched->setups[client - servers];
}

/* Would the client's next request overtake a copy of its last one, although their link is ordered? */
static bool would_overtake(const dlab_searched *searched, const world *current, uint32_t client)
{
    for (uint32_t i = 0; i < current->messages; i++) {
        const message *stored = message_at(searched, flight_of(searched, current)[i]);
        if (stored->from == searched->setup.servers + client &&
            link_is(searched, stored, DLAB_SEARCHED_ORDERED))
            return true;
    }
    return false;
}

/* List the actions by which one client sends its next request, and return their number. */
static uint32_t offer_to(dlab_searched *searched, const world *current, uint32_t client, bool copy,
                         dlab_choice *out)
{
    unsigned kind = copy ? CHOICE_REQUEST_COPY : DLAB_CHOICE_REQUEST;
    if (would_overtake(searched, current, client)) return 0;
    if (searched->alphabet == NULL || sets_up(searched, current, client)) {
        const uint32_t number = dlab_searched_scripted(searched, current, client);
        if (number != 0) *out = dlab_choice_of(kind, message_at(searched, number)->choice);
        return number != 0;
    }
    const offers *list = may_choose(searched, current, client) ? offers_of(searched, current, client) : NULL;
    if (list == NULL) return 0;
    if (is_waiting(current, client)) kind = copy ? CHOICE_GIVE_UP_COPY : CHOICE_GIVE_UP;
    /* Rotate the list, so that a strategy that prefers the first action does not always send the same
     * request. */
    const uint32_t first =
        searched->halves ? requests_made(searched, current)[client] - searched->setups[client] : 0;
    for (uint32_t k = 0; k < list->count; k++)
        out[k] = dlab_choice_of(kind, message_at(searched, list->at[(first + k) % list->count])->choice);
    return list->count;
}

/* Operations wait until every client has sent its setup requests, which are not counted or duplicated. */
uint32_t dlab_searched_offer(dlab_searched *searched, const world *current, dlab_choice *out)
{
    uint32_t count = 0;
    bool ready = current->operations > 0;
    for (uint32_t client_id = 0; client_id < searched->setup.clients; client_id++)
        ready &= !sets_up(searched, current, client_id);
    for (uint32_t client_id = 0; client_id < searched->setup.clients; client_id++)
        if (ready || sets_up(searched, current, client_id))
            count += offer_to(searched, current, client_id, false, out + count);
    const bool copies = ready && current->duplicates > 0 && current->messages < searched->scope.in_flight;
    for (uint32_t client_id = 0; client_id < searched->setup.clients && copies; client_id++)
        count += offer_to(searched, current, client_id, true, out + count);
    return count;
}

/* --- The report */

/* The entry of the report that counts this call, or NULL. A text search for "type" is enough, because that
 * field occurs only once in a request of an alphabet. */
static dlab_searched_reach *reach_of(dlab_searched *searched, const dlab_workload_run *run,
                                     const dlab_workload_run_call *call)
{
    static const char field[] = "\"type\":\"";
    dlab_searched_requests *report = &searched->report.requests;
    if (call->phase != DLAB_WORKLOAD_MAIN || searched->alphabet == NULL) return NULL;
    const char *type = strstr(dlab_history_text(&run->history, call->request, &(size_t){ 0 }), field);
    for (int k = 0; type != NULL && k < DLAB_SEARCHED_TYPES_MAX && report->types[k] != NULL; k++) {
        const char *name = type + sizeof field - 1;
        const size_t length = strlen(report->types[k]);
        if (strncmp(name, report->types[k], length) == 0 && name[length] == '"') return &report->by_type[k];
    }
    return NULL;
}

void dlab_searched_tally(dlab_searched *searched, const dlab_workload_run *run)
{
    dlab_searched_requests *report = &searched->report.requests;
    dlab_searched_reach final = { 0, 0 };
    uint32_t made = 0, answered = 0;
    for (size_t k = 0; k < run->calls.count; k++) {
        const dlab_workload_run_call *call = &dlab_workload_run_calls(run)[k];
        const bool ok = call->outcome == DLAB_HISTORY_OK, replied = ok || call->error >= 0;
        made += call->phase == DLAB_WORKLOAD_MAIN;
        answered += call->phase == DLAB_WORKLOAD_MAIN && replied;
        dlab_searched_reach *reach =
            call->phase == DLAB_WORKLOAD_FINAL ? &final : reach_of(searched, run, call);
        if (reach == NULL) continue;
        reach->sent |= UINT32_C(1) << call->node;
        if (searched->workload->any_reply ? replied : ok) reach->succeeded |= UINT32_C(1) << call->node;
    }
    report->final |= final.sent;
    report->unchecked |= final.sent & ~final.succeeded;
    if (made > report->most) report->most = made;
    if (answered > report->answered) report->answered = answered;
}
