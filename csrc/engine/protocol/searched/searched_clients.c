/* See searched.h. The clients' requests and replies, and the verdict on a state. The verdict combines the
 * host's invariants, the workload's check of the history so far, and its check after the cluster has settled.
 * Each result is memoized. */
#include <stdio.h>
#include <string.h>

#include "engine/protocol/searched/searched_internal.h"

enum {
    FINALS_MAX = 64,      /* requests of one client after settling */
    DELIVERIES_MAX = 1000 /* after one round of timers: nodes may talk forever */
};

int dlab_searched_open_run(dlab_searched *s, replayed_run *t)
{
    const dlab_workload_run_setup setup = { .nodes = (int32_t)s->setup.servers,
                                            .clients = (int32_t)s->setup.clients,
                                            .options = s->setup.options };
    t->past = 0;
    t->count = 0;
    return dlab_workload_run_open(&t->workload_run, s->workload, &setup, &s->store.memory, &s->err);
}

/* Add an event to the history. A checker only asks which calls ended before which began. So consecutive calls
 * are sorted by client, and so are consecutive replies, and histories that differ in nothing else become one
 * state. */
static uint32_t keep_sorted(dlab_searched *s, past event)
{
    const past *last = event.before != 0 ? dlab_store_at(&s->store, event.before) : NULL;
    if (last == NULL || last->client <= event.client || is_call(s, last) != is_call(s, &event))
        return dlab_searched_keep(s, &event, sizeof event);
    past later = *last;
    event.before = last->before;
    later.before = keep_sorted(s, event);
    return later.before == 0 ? 0 : dlab_searched_keep(s, &later, sizeof later);
}

static int note(dlab_searched *s, world *w, uint32_t client, int32_t phase, uint32_t number)
{
    const past event = { w->past, number, client, (uint32_t)phase };
    w->waiting ^= UINT32_C(1) << client;
    if (s->told != NULL && dlab_rows_push(&s->times, &s->store.memory, &s->err, s->now)) return s->err.code;
    const bool sorts = s->alphabet != NULL && s->told == NULL && !s->settling;
    w->past = sorts ? keep_sorted(s, event) : dlab_searched_keep(s, &event, sizeof event);
    return w->past == 0 ? s->err.code : DLAB_OK;
}

int dlab_searched_ask(dlab_searched *s, world *w, uint32_t client, int32_t phase, uint32_t number, bool copy,
                      dlab_chooser *chooser)
{
    requests_made(s, w)[client]++;
    dlab_searched_record(s, DLAB_SEARCHED_SEND, 0, number, 0);
    if (copy) {
        w->duplicates--;
        dlab_searched_put_in_flight(s, w, number);
        dlab_searched_record(s, DLAB_SEARCHED_COPY, 0, number, 0);
    }
    if (note(s, w, client, phase, number)) return s->err.code;
    return dlab_searched_run(s, w, DLAB_SEARCHED_MESSAGE, client % s->setup.servers, number, chooser);
}

/* As in a simulation, a server is set up again after a restart. Nobody waits for these replies. */
int dlab_searched_restart(dlab_searched *s, world *w, uint32_t node, dlab_chooser *chooser)
{
    int code = dlab_searched_run(s, w, DLAB_SEARCHED_RESTART, node, 0, chooser);
    for (uint32_t k = 0; k < s->setups[node] && code == DLAB_OK; k++) {
        if (w->raised != 0 || server_of(s, w, node)->down != 0) break;
        dlab_searched_record(s, DLAB_SEARCHED_SEND, 0, s->scripts[node][k], 0);
        code = dlab_searched_run(s, w, DLAB_SEARCHED_MESSAGE, node, s->scripts[node][k], NULL);
    }
    return code;
}

int dlab_searched_receive(dlab_searched *s, world *w, uint32_t client, uint32_t number)
{
    if (number != 0) dlab_searched_record(s, DLAB_SEARCHED_MESSAGE, 0, number, 0);
    if (!is_waiting(w, client)) return DLAB_OK;
    if (number != 0 && message_at(s, number)->in_reply_to != requests_made(s, w)[client]) return DLAB_OK;
    return note(s, w, client, 0, number);
}

/* --- The workload's check */

/* Only the order of events matters, but a sentence about them should use the times of the diagram. */
int dlab_searched_catch_up(dlab_searched *s, replayed_run *t, uint32_t number)
{
    if (number == t->past) return DLAB_OK;
    const past *p = dlab_store_at(&s->store, number);
    const int code = dlab_searched_catch_up(s, t, p->before);
    if (code != DLAB_OK) return code;
    t->past = number;
    const int64_t *told = s->times.rows;
    const int64_t now = s->told != NULL ? told[t->count] : STEP_NS * (int64_t)t->count;
    t->count++;
    if (p->message == 0)
        return dlab_workload_run_reply(&t->workload_run, (int32_t)p->client, now, NULL, 0, NULL);
    const message *named = message_at(s, p->message);
    if (is_call(s, p))
        return dlab_workload_run_invoke(&t->workload_run, (int32_t)p->phase, (int32_t)p->client, now,
                                        named->text, named->length);
    return dlab_workload_run_reply(&t->workload_run, (int32_t)p->client, now, named->text, named->length,
                                   NULL);
}

static int verdict_on(dlab_searched *s, replayed_run *t, uint32_t number)
{
    dlab_workload_run_verdict verdict;
    if (dlab_searched_catch_up(s, t, number) || dlab_workload_run_check(&t->workload_run, &verdict))
        return -1;
    dlab_searched_tally(s, &t->workload_run);
    if (verdict.valid) return -1;
    (void)snprintf(s->why, sizeof s->why, "%s", verdict.why);
    for (int k = s->invariants + 1; s->invariant_names[k] != NULL; k++)
        if (strcmp(s->invariant_names[k], verdict.invariant) == 0) return k;
    (void)dlab_fail(&s->err, DLAB_EBROKEN, "%s does not list %s", s->workload->name, verdict.invariant);
    return -1;
}

static int check_past(dlab_searched *s, const world *w)
{
    replayed_run t;
    const int broken = dlab_searched_open_run(s, &t) == DLAB_OK ? verdict_on(s, &t, w->past) : -1;
    dlab_workload_run_close(&t.workload_run);
    return broken;
}

/* --- Settling */

static bool goes_on(const dlab_searched *s, const world *w)
{
    return s->err.code == DLAB_OK && w->raised == 0;
}

static void drain(dlab_searched *s, world *w)
{
    for (size_t i = 0; i < s->queue.count && i < DELIVERIES_MAX && goes_on(s, w); i++) {
        const uint32_t number = s->queue.rows[i];
        (void)dlab_searched_run(s, w, DLAB_SEARCHED_MESSAGE, message_at(s, number)->to, number, NULL);
    }
    s->queue.count = 0;
}

static bool is_running(const server *now, uint32_t timer)
{
    for (uint32_t k = 0; k < now->count; k++)
        if (now->timers[k] == timer) return true;
    return false;
}

/* Fire every timer once, unless an earlier step cancels it. Returns false if another round would do the
 * same. */
static bool fire_all(dlab_searched *s, world *w)
{
    const size_t size = sizeof *w + 4 * s->messages_at;
    const uint64_t before = dlab_fingerprint64(w, size);
    s->varied = false;
    for (uint32_t i = 0; i < s->setup.servers; i++) {
        const server *was = server_of(s, w, i);
        for (uint32_t k = 0; k < was->count && goes_on(s, w); k++) {
            if (!is_running(server_of(s, w, i), was->timers[k])) continue;
            (void)dlab_searched_run(s, w, DLAB_SEARCHED_TIMER, i, was->timers[k], NULL);
            drain(s, w);
        }
    }
    s->round++;
    return goes_on(s, w) && (s->varied || dlab_fingerprint64(w, size) != before);
}

static void read_finally(dlab_searched *s, world *w, replayed_run *t, uint32_t client)
{
    (void)dlab_searched_receive(s, w, client, 0);
    for (int sequence = 0;
         sequence < FINALS_MAX && goes_on(s, w) && dlab_searched_catch_up(s, t, w->past) == DLAB_OK;
         sequence++) {
        const char *body;
        size_t length;
        if (dlab_workload_run_example(&t->workload_run, DLAB_WORKLOAD_FINAL, (int32_t)client, sequence, &body,
                                      &length) ||
            length == 0)
            return;
        const uint32_t number = dlab_searched_request(s, client, requests_made(s, w)[client], body, length);
        if (number == 0 || dlab_searched_ask(s, w, client, DLAB_WORKLOAD_FINAL, number, false, NULL)) return;
        drain(s, w);
        for (uint32_t k = 0; k < s->setup.settle && is_waiting(w, client) && fire_all(s, w);) k++;
        (void)dlab_searched_receive(s, w, client, 0);
    }
}

static void settle(dlab_searched *s, world *w, replayed_run *t)
{
    for (uint32_t i = 0; i < s->setup.servers && goes_on(s, w); i++)
        if (server_of(s, w, i)->down != 0) (void)dlab_searched_restart(s, w, i, NULL);
    drain(s, w);
    for (uint32_t k = 0; k < s->setup.settle && fire_all(s, w);) k++;
    for (uint32_t c = 0; c < s->setup.clients && goes_on(s, w); c++) read_finally(s, w, t, c);
}

static int check_settled(dlab_searched *s, const world *from)
{
    world *w = dlab_memory_zeroed(&s->store.memory, s->machine.size, &s->err);
    replayed_run t;
    if (w == NULL) return -1;
    memcpy(w, from, sizeof *w + 4 * s->messages_at);
    w->messages = w->crashes = 0;
    dlab_searched_record(s, DLAB_SEARCHED_SETTLE, 0, 0, 0);
    for (uint32_t i = 0; i < from->messages; i++)
        dlab_searched_record(s, DLAB_SEARCHED_LOST, 0, flight_of(s, from)[i], 0);
    if (w->cut != 0) dlab_searched_record(s, DLAB_SEARCHED_HEAL, (w->cut & (DEAF - 1u)) - 1, 0, 0);
    s->settling = true;
    if (dlab_searched_open_run(s, &t) == DLAB_OK) settle(s, w, &t);
    s->settling = false;
    s->round = 0;
    const int broken = w->raised != 0 ? s->invariants : goes_on(s, w) ? verdict_on(s, &t, w->past) : -1;
    dlab_workload_run_close(&t.workload_run);
    dlab_memory_free(&s->store.memory, w, s->machine.size);
    return broken;
}

/* --- The verdict on a state */

static uint64_t views_of(const dlab_searched *s, const world *w, uint32_t *views)
{
    for (uint32_t i = 0; i < s->setup.servers; i++) views[i] = server_of(s, w, i)->view;
    return dlab_fingerprint64(views, 4 * s->setup.servers);
}

static int check_views(dlab_searched *s, const world *w)
{
    uint32_t views[DLAB_SEARCHED_SERVERS_MAX];
    int broken = -1;
    (void)views_of(s, w, views);
    if (s->setup.host.check(s->setup.host.arg, views, s->setup.servers, &broken) != DLAB_OK) {
        s->host_failed = true;
        (void)dlab_fail(&s->err, DLAB_ESTOP, "stopped by the host");
    }
    return DLAB_CHECK(&s->err, broken >= -1 && broken < s->invariants) ? -1 : broken;
}

/* The memoized result of a check. During dlab_searched_tell, a failed check runs again to record its
 * events. */
static int remembered(dlab_searched *s, const world *w, uint64_t key,
                      int (*check)(dlab_searched *, const world *))
{
    uint64_t known;
    if (dlab_store_knows(&s->store, key, &known) && (known == 0 || s->told == NULL)) return (int)known - 1;
    if (s->err.code != DLAB_OK) return -1;
    dlab_buffer *const told = s->told;
    const size_t before = told != NULL ? told->count : 0;
    const size_t times = s->times.count;
    const int64_t now = s->now;
    const int broken = check(s, w);
    if (told != NULL && broken < 0) {
        told->count = before;
        s->times.count = times;
        s->now = now;
    }
    return s->err.code != DLAB_OK || dlab_searched_remember(s, key, (uint64_t)(broken + 1)) ? -1 : broken;
}

static bool may_settle(const dlab_searched *s, const world *w)
{
    const int64_t made = s->scope.operations - w->operations;
    return s->setup.needed < 0 ? made > 0 : made == s->setup.needed && w->waiting == 0;
}

int dlab_searched_check(dlab_searched *s, const world *w)
{
    uint32_t views[DLAB_SEARCHED_SERVERS_MAX];
    int broken = w->raised != 0 ? s->invariants : -1;
    if (broken >= 0 || w->started < s->setup.servers || (w->cut & ASKING) != 0) return broken;
    if (s->invariants > 0)
        broken = remembered(s, w, key_of(ASK_INVARIANTS, views_of(s, w, views), 0), check_views);
    if (broken < 0 && w->past != 0) broken = remembered(s, w, key_of(ASK_PAST, w->past, 0), check_past);
    if (broken >= 0 || !s->report.settles || !may_settle(s, w)) return broken;
    const size_t skipped = offsetof(world, raised);
    const uint64_t all =
        dlab_fingerprint64((const char *)w + skipped, sizeof *w - skipped + 4 * s->messages_at);
    return remembered(s, w, key_of(ASK_SETTLED, all, 0), check_settled);
}
