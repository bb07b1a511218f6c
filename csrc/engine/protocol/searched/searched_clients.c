/* See searched.h. The clients' requests and replies, and the verdict on a state. The verdict combines the
 * host's invariants, the workload's check of the history so far, and its check after the cluster has settled.
 * Each result is memoized. */
#include <stdio.h>
#include <string.h>

#include "engine/protocol/searched/searched_internal.h"

enum {
    FINALS_MAX = 64,      /* most requests of one client after the cluster has settled */
    DELIVERIES_MAX = 1000 /* limit after one round of timers, as nodes may exchange messages forever */
};

int dlab_searched_open_run(dlab_searched *searched, replayed_run *replayed)
{
    const dlab_workload_run_setup setup = { .nodes = (int32_t)searched->setup.servers,
                                            .clients = (int32_t)searched->setup.clients,
                                            .options = searched->setup.options };
    replayed->past = 0;
    replayed->count = 0;
    return dlab_workload_run_open(&replayed->workload_run, searched->workload, &setup,
                                  &searched->store.memory, &searched->err);
}

/* Add an event to the history. A checker only asks which calls ended before which began. So consecutive calls
 * are sorted by client, and so are consecutive replies, and histories that differ in nothing else become one
 * state. */
static uint32_t keep_sorted(dlab_searched *searched, past event)
{
    const past *last = event.before != 0 ? dlab_store_at(&searched->store, event.before) : NULL;
    if (last == NULL || last->client <= event.client || is_call(searched, last) != is_call(searched, &event))
        return dlab_searched_keep(searched, &event, sizeof event);
    past later = *last;
    event.before = last->before;
    later.before = keep_sorted(searched, event);
    return later.before == 0 ? 0 : dlab_searched_keep(searched, &later, sizeof later);
}

/* Add a client's call or reply to the history, and flip whether that client is waiting. */
static int add_to_history(dlab_searched *searched, world *current, uint32_t client, int32_t phase,
                          uint32_t number, bool is_copied)
{
    const past event = { current->past, number, client, (uint16_t)phase, is_copied };
    current->waiting ^= UINT32_C(1) << client;
    if (searched->told != NULL &&
        dlab_rows_push(&searched->times, &searched->store.memory, &searched->err, searched->now))
        return searched->err.code;
    /* Do not sort during dlab_searched_tell, because its diagram needs the true order of events. */
    const bool sorts = searched->alphabet != NULL && searched->told == NULL && !searched->settling;
    current->past = sorts ? keep_sorted(searched, event) : dlab_searched_keep(searched, &event, sizeof event);
    return current->past == 0 ? searched->err.code : DLAB_OK;
}

int dlab_searched_ask(dlab_searched *searched, world *current, uint32_t client, int32_t phase,
                      uint32_t number, bool copy, dlab_chooser *chooser)
{
    requests_made(searched, current)[client]++;
    dlab_searched_record(searched, DLAB_SEARCHED_SEND, 0, number, 0);
    if (copy) {
        current->duplicates--;
        dlab_searched_put_in_flight(searched, current, number);
        dlab_searched_record(searched, DLAB_SEARCHED_COPY, 0, number, 0);
    }
    if (add_to_history(searched, current, client, phase, number, copy)) return searched->err.code;
    return dlab_searched_run(searched, current, DLAB_SEARCHED_MESSAGE, client % searched->setup.servers,
                             number, chooser);
}

/* As in a simulation, a server is set up again after a restart. Nobody waits for these replies. */
int dlab_searched_restart(dlab_searched *searched, world *current, uint32_t node, dlab_chooser *chooser)
{
    int code = dlab_searched_run(searched, current, DLAB_SEARCHED_RESTART, node, 0, chooser);
    for (uint32_t k = 0; k < searched->setups[node] && code == DLAB_OK; k++) {
        if (current->raised != 0 || server_of(searched, current, node)->down != 0) break;
        dlab_searched_record(searched, DLAB_SEARCHED_SEND, 0, searched->scripts[node][k], 0);
        code = dlab_searched_run(searched, current, DLAB_SEARCHED_MESSAGE, node, searched->scripts[node][k],
                                 NULL);
    }
    return code;
}

int dlab_searched_receive(dlab_searched *searched, world *current, uint32_t client, uint32_t number)
{
    if (number != 0) dlab_searched_record(searched, DLAB_SEARCHED_MESSAGE, 0, number, 0);
    if (!is_waiting(current, client)) return DLAB_OK;
    if (number != 0 && message_at(searched, number)->in_reply_to != requests_made(searched, current)[client])
        return DLAB_OK;
    return add_to_history(searched, current, client, 0, number, false);
}

/* --- The workload's check */

/* Replay the clients' history into the workload's run, up to the event `number`. The check needs only the
 * order of events, but a report of a violation should quote the times that the diagram shows. */
int dlab_searched_catch_up(dlab_searched *searched, replayed_run *replayed, uint32_t number)
{
    if (number == replayed->past) return DLAB_OK;
    const past *event = dlab_store_at(&searched->store, number);
    const int code = dlab_searched_catch_up(searched, replayed, event->before);
    if (code != DLAB_OK) return code;
    replayed->past = number;
    const int64_t *told = searched->times.rows;
    const int64_t now = searched->told != NULL ? told[replayed->count] : STEP_NS * (int64_t)replayed->count;
    replayed->count++;
    if (event->message == 0)
        return dlab_workload_run_reply(&replayed->workload_run, (int32_t)event->client, now, NULL, 0, NULL);
    const message *stored = message_at(searched, event->message);
    dlab_workload_run *run = &replayed->workload_run;
    if (!is_call(searched, event))
        return dlab_workload_run_reply(run, (int32_t)event->client, now, stored->text, stored->length, NULL);
    if (dlab_workload_run_invoke(run, event->phase, (int32_t)event->client, now, stored->text,
                                 stored->length))
        return searched->err.code;
    if (event->is_copied) dlab_workload_run_note_copy(run, (int32_t)event->client, 0);
    return DLAB_OK;
}

/* Let the workload check the history up to this event. Returns the violated invariant, or -1. */
static int check_history_up_to(dlab_searched *searched, replayed_run *replayed, uint32_t number)
{
    dlab_workload_run_verdict verdict;
    if (dlab_searched_catch_up(searched, replayed, number) ||
        dlab_workload_run_check(&replayed->workload_run, &verdict))
        return -1;
    dlab_searched_tally(searched, &replayed->workload_run);
    if (verdict.valid) return -1;
    (void)snprintf(searched->why, sizeof searched->why, "%s", verdict.why);
    searched->report.cited = verdict.cited;
    for (int k = searched->invariants + 1; searched->invariant_names[k] != NULL; k++)
        if (strcmp(searched->invariant_names[k], verdict.invariant) == 0) return k;
    (void)dlab_fail(&searched->err, DLAB_EBROKEN, "%s does not list %s", searched->workload->name,
                    verdict.invariant);
    return -1;
}

static int check_past(dlab_searched *searched, const world *current)
{
    replayed_run replayed;
    const int broken = dlab_searched_open_run(searched, &replayed) == DLAB_OK
                           ? check_history_up_to(searched, &replayed, current->past)
                           : -1;
    dlab_workload_run_close(&replayed.workload_run);
    return broken;
}

/* --- Settling */

/* May settling continue? An error or an exception in a node ends it. */
static bool may_continue(const dlab_searched *searched, const world *current)
{
    return searched->err.code == DLAB_OK && current->raised == 0;
}

/* Deliver the queued messages in order, including those that they cause. */
static void deliver_queued(dlab_searched *searched, world *current)
{
    for (size_t i = 0; i < searched->queue.count && i < DELIVERIES_MAX && may_continue(searched, current);
         i++) {
        const uint32_t number = searched->queue.rows[i];
        (void)dlab_searched_run(searched, current, DLAB_SEARCHED_MESSAGE, message_at(searched, number)->to,
                                number, NULL);
    }
    searched->queue.count = 0;
}

static bool is_running(const server *current, uint32_t timer)
{
    for (uint32_t k = 0; k < current->count; k++)
        if (current->timers[k] == timer) return true;
    return false;
}

/* Fire every timer once, unless an earlier step cancels it. Returns false if another round would do the
 * same. */
static bool fire_all(dlab_searched *searched, world *current)
{
    const size_t size = sizeof *current + 4 * searched->messages_at;
    const uint64_t before = dlab_fingerprint64(current, size);
    searched->varied = false;
    for (uint32_t i = 0; i < searched->setup.servers; i++) {
        const server *at_start = server_of(searched, current, i);
        for (uint32_t k = 0; k < at_start->count && may_continue(searched, current); k++) {
            if (!is_running(server_of(searched, current, i), at_start->timers[k])) continue;
            (void)dlab_searched_run(searched, current, DLAB_SEARCHED_TIMER, i, at_start->timers[k], NULL);
            deliver_queued(searched, current);
        }
    }
    searched->round++;
    return may_continue(searched, current) &&
           (searched->varied || dlab_fingerprint64(current, size) != before);
}

/* Send a client's final reads one after another, and fire timers while it waits for a reply. */
static void make_final_reads(dlab_searched *searched, world *current, replayed_run *replayed, uint32_t client)
{
    (void)dlab_searched_receive(searched, current, client, 0);
    for (int sequence = 0; sequence < FINALS_MAX && may_continue(searched, current) &&
                           dlab_searched_catch_up(searched, replayed, current->past) == DLAB_OK;
         sequence++) {
        const char *body;
        size_t length;
        if (dlab_workload_run_example(&replayed->workload_run, DLAB_WORKLOAD_FINAL, (int32_t)client, sequence,
                                      &body, &length) ||
            length == 0)
            return;
        const uint32_t number =
            dlab_searched_request(searched, client, requests_made(searched, current)[client], body, length);
        if (number == 0 ||
            dlab_searched_ask(searched, current, client, DLAB_WORKLOAD_FINAL, number, false, NULL))
            return;
        deliver_queued(searched, current);
        for (uint32_t k = 0;
             k < searched->setup.settle && is_waiting(current, client) && fire_all(searched, current);)
            k++;
        (void)dlab_searched_receive(searched, current, client, 0);
    }
}

/* Restart the servers that are down, fire timers until nothing changes or the rounds are used up, and make
 * the final reads. */
static void settle(dlab_searched *searched, world *current, replayed_run *replayed)
{
    for (uint32_t i = 0; i < searched->setup.servers && may_continue(searched, current); i++)
        if (server_of(searched, current, i)->down != 0)
            (void)dlab_searched_restart(searched, current, i, NULL);
    deliver_queued(searched, current);
    for (uint32_t k = 0; k < searched->setup.settle && fire_all(searched, current);) k++;
    for (uint32_t client = 0; client < searched->setup.clients && may_continue(searched, current); client++)
        make_final_reads(searched, current, replayed, client);
}

/* Let a copy of the state settle without faults, and return the invariant that it then violates, or -1. The
 * messages in flight are lost, unless their link is reliable. */
static int check_settled(dlab_searched *searched, const world *from)
{
    world *current = dlab_memory_zeroed(&searched->store.memory, searched->machine.size, &searched->err);
    replayed_run replayed;
    if (current == NULL) return -1;
    memcpy(current, from, sizeof *current + 4 * searched->messages_at);
    current->messages = current->crashes = 0;
    dlab_searched_record(searched, DLAB_SEARCHED_SETTLE, 0, 0, 0);
    for (uint32_t i = 0; i < from->messages; i++) {
        const uint32_t number = flight_of(searched, from)[i];
        if (link_is(searched, message_at(searched, number), DLAB_SEARCHED_RELIABLE))
            (void)dlab_rows_push(&searched->queue, &searched->store.memory, &searched->err, number);
        else dlab_searched_record(searched, DLAB_SEARCHED_LOST, 0, number, 0);
    }
    if (current->cut != 0)
        dlab_searched_record(searched, DLAB_SEARCHED_HEAL, (current->cut & (DEAF - 1u)) - 1, 0, 0);
    searched->settling = true;
    if (dlab_searched_open_run(searched, &replayed) == DLAB_OK) settle(searched, current, &replayed);
    searched->settling = false;
    searched->round = 0;
    const int broken = current->raised != 0 ? searched->invariants
                       : may_continue(searched, current)
                           ? check_history_up_to(searched, &replayed, current->past)
                           : -1;
    dlab_workload_run_close(&replayed.workload_run);
    dlab_memory_free(&searched->store.memory, current, searched->machine.size);
    return broken;
}

/* --- The verdict on a state */

/* Fill in the view of each server, and return a fingerprint of all of them. */
static uint64_t views_of(const dlab_searched *searched, const world *current, uint32_t *views)
{
    for (uint32_t i = 0; i < searched->setup.servers; i++) views[i] = server_of(searched, current, i)->view;
    return dlab_fingerprint64(views, 4 * searched->setup.servers);
}

static int check_views(dlab_searched *s, const world *current)
{
    uint32_t views[DLAB_SEARCHED_SERVERS_MAX];
    int broken = -1;
    (void)views_of(s, current, views);
    if (s->setup.host.check(s->setup.host.arg, views, s->setup.servers, &broken) != DLAB_OK) {
        s->host_failed = true;
        (void)dlab_fail(&s->err, DLAB_ESTOP, "stopped by the host");
    }
    return DLAB_CHECK(&s->err, broken >= -1 && broken < s->invariants) ? -1 : broken;
}

/* The memoized result of a check. During dlab_searched_tell, a failed check runs again to record its
 * events. */
static int check_memoized(dlab_searched *searched, const world *current, uint64_t key,
                          int (*check)(dlab_searched *, const world *))
{
    uint64_t known;
    if (dlab_store_knows(&searched->store, key, &known) && (known == 0 || searched->told == NULL))
        return (int)known - 1;
    if (searched->err.code != DLAB_OK) return -1;
    dlab_buffer *const told = searched->told;
    const size_t told_before = told != NULL ? told->count : 0;
    const size_t times_before = searched->times.count;
    const int64_t now = searched->now;
    const int broken = check(searched, current);
    /* A check that passes leaves no events in the diagram. */
    if (told != NULL && broken < 0) {
        told->count = told_before;
        searched->times.count = times_before;
        searched->now = now;
    }
    return searched->err.code != DLAB_OK || dlab_searched_remember(searched, key, (uint64_t)(broken + 1))
               ? -1
               : broken;
}

/* Has the schedule made the number of operations after which the cluster should settle and be checked? */
static bool may_settle(const dlab_searched *searched, const world *current)
{
    const int64_t operations_made = searched->scope.operations - current->operations;
    return searched->setup.needed < 0 ? operations_made > 0
                                      : operations_made == searched->setup.needed && current->waiting == 0;
}

int dlab_searched_check(dlab_searched *searched, const world *current)
{
    uint32_t views[DLAB_SEARCHED_SERVERS_MAX];
    int broken = current->raised != 0 ? searched->invariants : -1;
    if (broken >= 0 || current->started < searched->setup.servers || (current->cut & ASKING) != 0)
        return broken;
    if (searched->invariants > 0)
        broken = check_memoized(searched, current,
                                key_of(ASK_INVARIANTS, views_of(searched, current, views), 0), check_views);
    if (broken < 0 && current->past != 0)
        broken = check_memoized(searched, current, key_of(ASK_PAST, current->past, 0), check_past);
    if (broken >= 0 || !searched->report.settles || !may_settle(searched, current)) return broken;
    if ((current->cut & OVERFULL) != 0) return -1;
    const size_t skipped = offsetof(world, raised);
    uint64_t fingerprint = dlab_fingerprint64((const char *)current + skipped,
                                              sizeof *current - skipped + 4 * searched->messages_at);
    for (uint32_t i = 0; i < current->messages; i++) {
        const uint32_t number = flight_of(searched, current)[i];
        if (link_is(searched, message_at(searched, number), DLAB_SEARCHED_RELIABLE))
            fingerprint = key_of(0, fingerprint, number);
    }
    return check_memoized(searched, current, key_of(ASK_SETTLED, fingerprint, 0), check_settled);
}
