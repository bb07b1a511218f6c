/* See searched.h. The state machine that a search explores: which actions are enabled, and what they do to a
 * state. */
#include <stdio.h>
#include <string.h>

#include <distlab/model.h>

#include "engine/base/assertion.h"
#include "engine/protocol/searched/searched_internal.h"

enum { NAME_BYTES = 16 };

static size_t length(const dlab_machine *machine, const void *state)
{
    return sizeof(world) + 4 * (size_t)(searched_of(machine)->messages_at + ((const world *)state)->messages);
}

/* A coarse hash of a state. It covers the servers, the services and the remaining budgets of operations,
 * crashes and partitions, but no messages. */
static uint64_t outline(const dlab_machine *machine, const void *state)
{
    const dlab_searched *searched = searched_of(machine);
    const world *current = state;
    uint64_t hash = (uint64_t)current->operations << 24 | (uint64_t)current->crashes << 16 |
                    (uint64_t)current->partitions << 8 | current->started;
    for (uint32_t i = 0; i < current->started; i++)
        hash = key_of(0, hash, server_of(searched, current, i)->view);
    return key_of(0, hash, dlab_fingerprint64(current->services, sizeof current->services));
}

/* --- Choices */

/* List the crashes and partitions that the budgets still allow, and the end of the current partition. */
static uint32_t offer_faults(const dlab_searched *searched, const world *current, dlab_choice *out)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < searched->setup.servers; i++) {
        if (dlab_searched_may_crash(searched, current, i) && !is_down(searched, current, i))
            out[count++] = dlab_choice_at(DLAB_CHOICE_CRASH, i, 0);
        for (uint32_t deaf = 0; deaf < 2 && current->cut == 0 && current->partitions > 0; deaf++)
            out[count++] = dlab_choice_at(DLAB_CHOICE_FAULT, i, deaf);
    }
    if (current->cut != 0)
        out[count++] = dlab_choice_at(DLAB_CHOICE_HEAL, (current->cut & (DEAF - 1u)) - 1, 0);
    return count;
}

/* Can this step be pruned? A step that changes nothing and sends nothing only uses up a message or a timeout,
 * so whatever can follow it can also happen without it. But it frees space in the network, so it is kept once
 * the network is half full. */
static bool is_prunable(dlab_searched *searched, const world *current, unsigned kind, uint32_t node,
                        uint32_t number)
{
    if (!searched->prunes || node >= searched->setup.servers ||
        2 * current->messages >= searched->scope.in_flight)
        return false;
    const effects *list = dlab_searched_effects(searched, current, kind, node, number);
    if (list == NULL || list->count > 1) return false;
    const effect *outcome = dlab_store_at(&searched->store, list->at[0]);
    return outcome->after == current->numbers[node] && outcome->count == 0 && outcome->raised == 0;
}

/* List the requests that clients may send. If requests take two steps (`halves`), list only the first step,
 * CHOICE_ASK. */
static uint32_t offer_requests(dlab_searched *searched, const world *current, dlab_choice *out)
{
    const uint32_t count = dlab_searched_offer(searched, current, out);
    if (count == 0 || !searched->halves) return count;
    *out = dlab_choice_at(CHOICE_ASK, searched->setup.servers, current->operations);
    return 1;
}

/* List the messages that can be lost now, where that differs from never arriving. */
static uint32_t offer_losses(const dlab_searched *searched, const world *current, dlab_choice *out)
{
    const uint32_t *flight = flight_of(searched, current);
    uint32_t count = 0;
    for (uint32_t i = 0; i < current->messages; i++) {
        const message *stored = message_at(searched, flight[i]);
        if (!is_awaited(searched, stored) || !is_first(searched, flight, i)) continue;
        if (!link_is(searched, stored, DLAB_SEARCHED_RELIABLE) || is_down(searched, current, stored->to) ||
            (is_cut(current, stored) && !link_is(searched, stored, DLAB_SEARCHED_LOSSLESS)))
            out[count++] = dlab_choice_of(DLAB_CHOICE_DROP, stored->choice);
    }
    return count;
}

/* The ordinary actions come first: messages, then the servers' own actions, requests, duplicates and
 * faults. */
static uint32_t actions(const dlab_machine *machine, const void *state, dlab_choice *out)
{
    dlab_searched *searched = searched_of(machine);
    const world *current = state;
    const uint32_t *flight = flight_of(searched, current);
    uint32_t count = 0;
    if ((current->cut & OVERFULL) != 0) return 0;
    /* After the first half of a request, only its second half may follow. */
    if ((current->cut & ASKING) != 0) return dlab_searched_offer(searched, current, out);
    /* The servers start one after another, before anything else happens. */
    if (current->started < searched->setup.servers) {
        out[count++] = dlab_choice_at(DLAB_CHOICE_READY, current->started, 0);
        return count;
    }
    for (uint32_t i = 0; i < current->messages; i++) {
        const message *stored = message_at(searched, flight[i]);
        if (is_first(searched, flight, i) && !is_down(searched, current, stored->to) &&
            !is_cut(current, stored) &&
            (is_awaited(searched, stored) ||
             !is_prunable(searched, current, DLAB_SEARCHED_MESSAGE, stored->to, flight[i])))
            out[count++] = stored->choice;
    }
    const uint32_t deliveries = count;
    for (uint32_t i = 0; i < searched->setup.servers; i++) {
        const server *node = server_of(searched, current, i);
        for (uint32_t k = 0; k < node->count && current->timeouts > 0; k++)
            if (!is_prunable(searched, current, DLAB_SEARCHED_TIMER, i, node->timers[k]))
                out[count++] = message_at(searched, node->timers[k])->choice;
        if (node->down != 0) out[count++] = dlab_choice_at(DLAB_CHOICE_RESTART, i, 0);
    }
    count += offer_requests(searched, current, out + count);
    for (uint32_t i = 0; i < deliveries && current->duplicates > 0; i++) {
        const message *stored = message_at(searched, dlab_searched_named(searched, out[i]));
        if (stored->from != stored->to) out[count++] = dlab_choice_of(CHOICE_COPY, out[i]);
    }
    count += offer_losses(searched, current, out + count);
    return count + offer_faults(searched, current, out + count);
}

/* --- Steps */

/* Does this input have only one possible outcome, so that no choice is needed? */
static bool is_certain(dlab_searched *searched, const world *current, unsigned kind, uint32_t node,
                       uint32_t number)
{
    const effects *list =
        current->raised == 0 ? dlab_searched_effects(searched, current, kind, node, number) : NULL;
    return list != NULL && (current->crashes > 0 ? list->count : list->calm) == 1;
}

/* Does a replay leave out the start of this server, although a crash could interrupt it? A schedule need not
 * name a start that has only one outcome without a crash. */
static bool replay_omits_start(dlab_searched *searched, const world *current, uint32_t node)
{
    if (searched->replay == NULL || current->raised != 0) return false;
    for (size_t k = 0; k < searched->replay_count; k++)
        if (searched->replay[k] == dlab_choice_at(DLAB_CHOICE_READY, node, 0)) return false;
    const effects *list = dlab_searched_effects(searched, current, DLAB_SEARCHED_START, node, 0);
    return list != NULL && list->calm == 1;
}

/* Start the servers and send their setup requests, as long as these steps have only one outcome. */
static void run_certain_setup(dlab_searched *searched, world *current)
{
    while (current->started < searched->setup.servers) {
        if (!is_certain(searched, current, DLAB_SEARCHED_START, current->started, 0) &&
            !replay_omits_start(searched, current, current->started))
            return;
        (void)dlab_searched_run(searched, current, DLAB_SEARCHED_START, current->started++, 0, NULL);
    }
    for (uint32_t client = 0; client < searched->setup.clients; client++)
        while (sets_up(searched, current, client) && dlab_searched_scripted(searched, current, client) != 0 &&
               is_certain(searched, current, DLAB_SEARCHED_MESSAGE, client % searched->setup.servers,
                          dlab_searched_scripted(searched, current, client)))
            (void)dlab_searched_ask(searched, current, client, DLAB_WORKLOAD_SETUP,
                                    dlab_searched_scripted(searched, current, client), false, NULL);
}

static void init(const dlab_machine *machine, void *state)
{
    dlab_searched *searched = searched_of(machine);
    world *current = state;
    current->timeouts = (uint8_t)searched->scope.timeouts;
    current->operations = (uint8_t)searched->scope.operations;
    current->crashes = (uint8_t)searched->scope.crashes;
    current->duplicates = (uint8_t)searched->scope.duplicates;
    current->partitions = (uint8_t)searched->scope.partitions;
    run_certain_setup(searched, current);
}

static void remove_message(const dlab_searched *searched, world *current, uint32_t number)
{
    DLAB_ASSERT(current->messages > 0);
    uint32_t *flight = flight_of(searched, current), i = 0;
    while (flight[i] != number) i++;
    for (current->messages--; i < current->messages; i++) flight[i] = flight[i + 1];
    flight[i] = 0;
}

/* Let a client send a request. If it still waits for a reply, it gives up first, which costs a timeout. */
static int send_request(dlab_searched *searched, world *current, uint32_t number, bool copy,
                        dlab_chooser *chooser)
{
    const uint32_t client = message_at(searched, number)->from - searched->setup.servers;
    const int32_t phase = sets_up(searched, current, client) ? DLAB_WORKLOAD_SETUP : DLAB_WORKLOAD_MAIN;
    if (phase == DLAB_WORKLOAD_MAIN) current->operations--;
    if (is_waiting(current, client)) {
        current->timeouts--;
        dlab_searched_record(searched, DLAB_SEARCHED_GIVE_UP, searched->setup.servers + client, 0, 0);
        if (dlab_searched_receive(searched, current, client, 0)) return searched->err.code;
    }
    return dlab_searched_ask(searched, current, client, phase, number, copy, chooser);
}

static int step(const dlab_machine *machine, void *state, dlab_choice action, dlab_chooser *chooser)
{
    dlab_searched *searched = searched_of(machine);
    world *current = state;
    const uint32_t number = message_of_action(searched, action);
    const uint32_t node = number != 0 ? message_at(searched, number)->to : (uint32_t)(action & 0xffffu);
    const bool deaf = dlab_choice_what(action) >> 16 != 0;
    dlab_searched_record(searched, DLAB_SEARCHED_CHOICE, node, 0, 0);
    current->cut &= (uint8_t)~ASKING;
    switch (dlab_choice_kind(action)) {
    case CHOICE_ASK: current->cut |= ASKING; return DLAB_OK;
    case DLAB_CHOICE_DELIVER:
        remove_message(searched, current, number);
        return dlab_searched_run(searched, current, DLAB_SEARCHED_MESSAGE, node, number, chooser);
    case DLAB_CHOICE_DROP:
        remove_message(searched, current, number);
        dlab_searched_record(searched, DLAB_SEARCHED_LOST, node, number, 0);
        return DLAB_OK;
    case CHOICE_COPY:
        current->duplicates--;
        dlab_searched_record(searched, DLAB_SEARCHED_COPY, node, number, 0);
        return dlab_searched_run(searched, current, DLAB_SEARCHED_MESSAGE, node, number, chooser);
    case DLAB_CHOICE_TIMER:
        current->timeouts--;
        return dlab_searched_run(searched, current, DLAB_SEARCHED_TIMER, node, number, chooser);
    case DLAB_CHOICE_REQUEST:
    case CHOICE_GIVE_UP:
    case CHOICE_GIVE_UP_COPY:
    case CHOICE_REQUEST_COPY: return send_request(searched, current, number, is_duplication(action), chooser);
    case DLAB_CHOICE_CRASH:
        return dlab_searched_run(searched, current, DLAB_SEARCHED_CRASH, node, 0, chooser);
    case DLAB_CHOICE_RESTART: return dlab_searched_restart(searched, current, node, chooser);
    case DLAB_CHOICE_FAULT:
        current->partitions--;
        current->cut = (uint8_t)((node + 1) | (deaf ? DEAF : 0u));
        dlab_searched_record(searched, deaf ? DLAB_SEARCHED_DEAF : DLAB_SEARCHED_CUT, node, 0, 0);
        return DLAB_OK;
    case DLAB_CHOICE_HEAL:
        current->cut = 0;
        dlab_searched_record(searched, DLAB_SEARCHED_HEAL, node, 0, 0);
        return DLAB_OK;
    default:
        if (dlab_searched_run(searched, current, DLAB_SEARCHED_START, current->started++, 0, chooser))
            return searched->err.code;
        run_certain_setup(searched, current);
        return DLAB_OK;
    }
}

static int check(const dlab_machine *machine, const void *state)
{
    return dlab_searched_check(searched_of(machine), state);
}

/* --- Describing actions */

static const char *name_of(const dlab_searched *searched, uint32_t node, char text[NAME_BYTES])
{
    if (node >= searched->services) return dlab_store_name((int)(node - searched->services));
    const bool is_server = node < searched->setup.servers;
    (void)snprintf(text, NAME_BYTES, "%c%u", is_server ? 'n' : 'c',
                   is_server ? node : node - searched->setup.servers);
    return text;
}

static void describe(const dlab_machine *machine, dlab_choice action, char *text, size_t size)
{
    static const char *const verbs[] = { [DLAB_CHOICE_READY] = "starts",
                                         [DLAB_CHOICE_CRASH] = "crashes",
                                         [DLAB_CHOICE_RESTART] = "restarts",
                                         [DLAB_CHOICE_FAULT] = "is cut off",
                                         [DLAB_CHOICE_HEAL] = "is connected again" };
    const dlab_searched *searched = searched_of(machine);
    const unsigned kind = dlab_choice_kind(action);
    const uint32_t number = message_of_action(searched, action);
    char to[NAME_BYTES], from[NAME_BYTES];
    if (kind == CHOICE_ASK) {
        (void)snprintf(text, size, "a client is about to send a request");
        return;
    }
    if (number == 0) {
        const bool deaf = dlab_choice_what(action) >> 16 != 0;
        (void)snprintf(text, size, "%s %s", name_of(searched, (uint32_t)(action & 0xffffu), to),
                       deaf ? "hears nobody" : verbs[kind]);
        return;
    }
    const message *stored = message_at(searched, number);
    char prefix[2 * NAME_BYTES] = "";
    if (gives_up(action))
        (void)snprintf(prefix, sizeof prefix, "%s gives up; ", name_of(searched, stored->from, from));
    if (kind == DLAB_CHOICE_TIMER)
        (void)snprintf(text, size, "the timer %.*s of %s fires", (int)stored->length, stored->text,
                       name_of(searched, stored->to, to));
    else
        (void)snprintf(text, size, "%s%s %s %sfrom %s: %.*s", prefix, name_of(searched, stored->to, to),
                       kind == DLAB_CHOICE_DROP ? "never gets" : "gets",
                       is_duplication(action) ? "a copy " : "", name_of(searched, stored->from, from),
                       (int)stored->length, stored->text);
}

/* The actor that takes an action. Each link is an actor, whose actions are its deliveries. Each server is an
 * actor too, for all its other actions. */
static uint32_t actor(const dlab_machine *machine, dlab_choice action)
{
    const dlab_searched *searched = searched_of(machine);
    const uint32_t number = message_of_action(searched, action);
    if (dlab_choice_kind(action) == CHOICE_ASK)
        return searched->setup.servers * searched->nodes; /* attributed to the first client */
    if (number == 0) return searched->nodes * searched->nodes + (uint32_t)(action & 0xffffu);
    const message *stored = message_at(searched, number);
    return (dlab_choice_kind(action) == DLAB_CHOICE_TIMER ? searched->nodes : stored->from) *
               searched->nodes +
           stored->to;
}

static bool fault(const dlab_machine *machine, dlab_choice action)
{
    const unsigned kind = dlab_choice_kind(action);
    (void)machine;
    return kind == DLAB_CHOICE_CRASH || kind == DLAB_CHOICE_FAULT || kind == DLAB_CHOICE_DROP ||
           is_duplication(action);
}

/* --- Opening */

static int check_setup(const dlab_searched_setup *setup, const dlab_scope *scope, dlab_error *err)
{
    if (setup->servers < 1 || setup->servers > DLAB_SEARCHED_SERVERS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "a search takes 1 to %d nodes, not %u", DLAB_SEARCHED_SERVERS_MAX,
                         setup->servers);
    if (setup->clients > DLAB_SEARCHED_CLIENTS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "a search takes at most %d clients, not %u",
                         DLAB_SEARCHED_CLIENTS_MAX, setup->clients);
    const size_t nodes = setup->servers + setup->clients + DLAB_STORE_COUNT;
    return DLAB_CHECK(err, setup->link_count == nodes * nodes && scope->in_flight <= FLIGHT_MAX &&
                               scope->operations <= SCRIPT_MAX - SETUPS_MAX);
}

static int list_invariants(dlab_searched *searched)
{
    int count = 0;
    for (const char *const *name = searched->setup.host.invariants; name != NULL && *name != NULL; name++) {
        if (count == DLAB_SEARCHED_INVARIANTS_MAX)
            return dlab_fail(&searched->err, DLAB_ERANGE, "a search takes at most %d invariants", count);
        searched->invariant_names[count++] = *name;
    }
    searched->invariants = count;
    searched->invariant_names[count++] = "no_exception";
    if (searched->setup.workload == NULL) return DLAB_OK;
    searched->workload = dlab_node_workload_find(searched->setup.workload, &searched->err);
    if (searched->workload == NULL) return searched->err.code;
    searched->alphabet = searched->workload->alphabet;
    searched->report.settles = searched->workload->final_reads && searched->setup.settle > 0;
    searched->invariant_names[count++] = "well_formed";
    for (const char *const *name = searched->workload->invariants; *name != NULL && count < INVARIANTS_MAX;
         name++)
        searched->invariant_names[count++] = *name;
    return DLAB_OK;
}

static int target_of(const void *params, dlab_target *target, dlab_arena *arena, dlab_error *err)
{
    (void)arena;
    (void)err;
    target->machine = ((const dlab_searched *)params)->machine;
    return DLAB_OK;
}

/* Compute the numbers of the nodes and the layout of a state, and fill in the machine. */
static void lay_out(dlab_searched *searched)
{
    const uint32_t servers = searched->setup.servers, in_flight = (uint32_t)searched->scope.in_flight;
    searched->services = servers + searched->setup.clients;
    searched->nodes = searched->services + DLAB_STORE_COUNT;
    searched->messages_at = servers + (searched->setup.clients + 3) / 4;
    searched->piece.row_size = 1;
    searched->out = dlab_json_writer(&searched->store.memory, &searched->err);
    searched->model = (dlab_model){ .abi = DLAB_ABI, .name = "cluster", .target = target_of };
    searched->machine =
        (dlab_machine){ .name = "cluster",
                        .config = searched,
                        .size = (sizeof(world) + 4 * (size_t)(searched->messages_at + in_flight) + 7) &
                                ~(size_t)7,
                        .actions_max = in_flight + 2 * (in_flight + searched->setup.clients * OFFERS_MAX) +
                                       servers * (DLAB_SEARCHED_TIMERS_MAX + 4) + 1,
                        .processes = searched->nodes * (searched->nodes + 1),
                        .init = init,
                        .actions = actions,
                        .step = step,
                        .check = check,
                        .promises = searched->invariant_names,
                        .describe = describe,
                        .length = length,
                        .outline = outline,
                        .actor = actor,
                        .fault = fault,
                        .ends = true,
                        .unordered = true,
                        .verified = true,
                        .memory = &searched->store.memory };
}

/* Copy the search's error, if there is one, to `err`. */
static int copy_error(const dlab_searched *searched, dlab_error *err)
{
    return searched->err.code == DLAB_OK ? DLAB_OK
                                         : dlab_fail(err, searched->err.code, "%s", searched->err.text);
}

int dlab_searched_open(dlab_searched **out, const dlab_searched_setup *setup,
                       const dlab_schedule_search *search, dlab_error *err)
{
    dlab_memory memory = { .budget = 0 };
    *out = NULL;
    if (check_setup(setup, &search->scope, err)) return err->code;
    dlab_searched *searched = *out = dlab_memory_zeroed(&memory, sizeof *searched, err);
    if (searched == NULL) return DLAB_ENOMEM;
    searched->setup = *setup;
    searched->scope = search->scope;
    searched->replay = search->replay;
    searched->replay_count = search->replay_count;
    searched->report.why = searched->why;
    lay_out(searched);
    const int code = dlab_store_open(&searched->store,
                                     search->memory_max != 0 ? search->memory_max : (size_t)1 << 30, err);
    dlab_stores_open(&searched->stores, &searched->store.memory);
    searched->stores.first_coin = FIRST_STORE_COIN;
    if (code != DLAB_OK) return code;
    if (list_invariants(searched) || dlab_searched_write_scripts(searched)) return copy_error(searched, err);
    const bool chooses = searched->alphabet != NULL && searched->replay == NULL;
    const bool exhaustive = search->options.strategy == DLAB_STRATEGY_BREADTH_FIRST ||
                            search->options.strategy == DLAB_STRATEGY_DEPTH_FIRST;
    searched->prunes = chooses && exhaustive;
    searched->halves = chooses && !exhaustive;
    return DLAB_OK;
}

void dlab_searched_close(dlab_searched *searched)
{
    dlab_memory memory = { .used = sizeof *searched };
    if (searched == NULL) return;
    dlab_buffer_free(&searched->piece, &searched->store.memory);
    dlab_rows_free(&searched->sends, &searched->store.memory);
    dlab_rows_free(&searched->timers, &searched->store.memory);
    dlab_rows_free(&searched->queue, &searched->store.memory);
    dlab_rows_free(&searched->times, &searched->store.memory);
    if (searched->reader.memory != NULL) dlab_reader_close(&searched->reader);
    dlab_json_release(&searched->out);
    dlab_stores_close(&searched->stores);
    dlab_store_close(&searched->store);
    dlab_memory_free(&memory, searched, sizeof *searched);
}

/* --- Searching */

static bool must_stop(void *arg, size_t done)
{
    const dlab_searched *searched = arg;
    return searched->err.code != DLAB_OK ||
           (searched->caller != NULL && searched->caller->poll(searched->caller->arg, done));
}

void dlab_searched_prepare(dlab_searched *searched, dlab_schedule_search *search)
{
    searched->caller = search->host;
    searched->monitor = (dlab_host){ must_stop, searched };
    search->host = &searched->monitor;
    search->model = &searched->model;
    search->params = searched;
    search->threads = 1;
    search->reports_scope = true;
}

/* Remove the CHOICE_ASK steps from a schedule. Each request is then one step again, whichever strategy found
 * the schedule. */
static void join_halves(dlab_searched *searched, dlab_buffer *schedule)
{
    dlab_choice *list = DLAB_ROWS_OF(dlab_choice, *schedule);
    size_t kept = 0;
    for (size_t k = 0; k < schedule->count; k++)
        if (dlab_choice_kind(list[k]) != CHOICE_ASK) list[kept++] = list[k];
    schedule->count = kept;
    searched->halves = searched->prunes = false;
}

/* The explorer treats a failed step as a limit and a failed check as passed, so errors are reported here. */
int dlab_searched_conclude(dlab_searched *searched, dlab_schedule_search *search, dlab_error *err)
{
    dlab_exploration *found = &search->found;
    join_halves(searched, &found->schedule.list);
    if (searched->err.code == DLAB_OK) return DLAB_OK;
    if (!searched->host_failed && searched->err.code != DLAB_ENOMEM && searched->err.code != DLAB_ELIMIT)
        return copy_error(searched, err);
    if (found->verdict == DLAB_VERDICT_NO) return DLAB_OK;
    found->verdict = DLAB_VERDICT_UNKNOWN;
    found->holds = false;
    found->limit = searched->host_failed ? DLAB_EXPLORER_LIMIT_STOPPED : DLAB_EXPLORER_LIMIT_MEMORY;
    return DLAB_OK;
}

/* Replay a schedule and record its events. This works even after the search has failed, because every step of
 * a schedule that the search found is memoized. */
int dlab_searched_tell(dlab_searched *searched, const dlab_choice *schedule, size_t count,
                       dlab_buffer *events, dlab_memory *memory, dlab_error *err)
{
    dlab_replayed replayed;
    events->row_size = sizeof(dlab_searched_event);
    searched->err = (dlab_error){ .code = DLAB_OK };
    searched->store.memory.budget = SIZE_MAX;
    searched->why[0] = '\0';
    searched->report.cited.count = 0;
    searched->times.count = 0;
    searched->now = 0;
    searched->told = events;
    searched->told_memory = memory;
    const int code = dlab_replay_schedule(&searched->machine, schedule, count, NULL, NULL, &replayed, err);
    searched->told = NULL;
    return code != DLAB_OK ? code : copy_error(searched, err);
}

dlab_searched_report dlab_searched_report_of(const dlab_searched *searched) { return searched->report; }
