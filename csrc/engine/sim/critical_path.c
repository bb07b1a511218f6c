/* See critical_path.h. */
#include "engine/sim/critical_path.h"

#include "engine/containers/ring.h"
#include "engine/sim/machines.h"
#include "engine/sim/world_internal.h"

/* A ring grows until it covers the requests under way, or has RING_MAX items. A path that reaches further
 * back loses its oldest part. Small rings stay in the processor's cache. */
enum { RING_FIRST = 64, RING_MAX = 1 << 18 };

typedef struct path_wait {
    int64_t from, until;
    dlab_cause cause;
    uint32_t machine;
    int32_t resource;
} path_wait;

typedef struct path_message {
    int64_t since; /* when it was sent, or began to wait for a card */
    dlab_cause cause;
    bool is_resend; /* a client repeats a request with it */
    bool is_taken;  /* by its receiver; a lost message never is */
} path_message;

/* An fsync, with the cause of the first write in its group. */
typedef struct path_fsync {
    int64_t until;
    dlab_cause cause;
} path_fsync;

/* A time in which a node took no input, because it waited for its disk. */
typedef struct path_stop {
    int64_t from, until;
    int64_t earlier_ns; /* the length of all stops before it */
} path_stop;

typedef struct path_machine {
    int64_t waited_ns[DLAB_RESOURCE_COUNT];
    int64_t client_inputs, other_inputs, client_resends;
    int64_t link_ns, links_free_at; /* link_ns includes the time until links_free_at */
    dlab_cause timers[DLAB_TIMERS_MAX];
    dlab_cause held;        /* of the outputs that wait for the disk or for work */
    path_message unwritten; /* the first message that it has handled since its last write, or zero */
    DLAB_RING(path_fsync) fsyncs;
    DLAB_RING(path_stop) stops;
    int64_t stopped_ns;
} path_machine;

typedef struct dlab_paths {
    dlab_path_requests requests;
    uint32_t replay_timer; /* DLAB_NONE: there is none */
    uint32_t clients;      /* nodes */
    bool is_resending;     /* the step under way is that of a client's retry timer */
    dlab_cause current;    /* of the step under way */
    DLAB_RING(path_wait) waits;
    dlab_cause first_wait;
    DLAB_RING(path_message) messages; /* by id */
    uint32_t first_message;
    path_machine at[];
} dlab_paths;

static void note_wait_for_link(void *arg, const dlab_message *message, int64_t from, int64_t until);

int dlab_paths_open(dlab_world *world, dlab_path_requests requests)
{
    dlab_paths *paths = dlab_alloc(world->ctx, 1, sizeof *paths + world->fault_nodes * sizeof *paths->at);
    if (paths == NULL) return world->ctx->err.code;
    paths->requests = requests;
    paths->replay_timer = DLAB_NONE;
    paths->clients = world->core->nodes - world->setup->services - world->fault_nodes;
    paths->first_wait = 1;
    paths->first_message = world->last_id + 1;
    world->paths = paths;
    world->net.on_wire = note_wait_for_link;
    world->net.on_wire_arg = world;
    for (uint32_t node = 0; node < world->core->nodes; node++) world->nodes[node].is_followed = true;
    return DLAB_OK;
}

void dlab_paths_name_replay_timer(dlab_world *world, uint32_t timer) { world->paths->replay_timer = timer; }

/* --- Waits and messages */

/* Can the older half of the waits still delay a request? Finding the oldest request takes time for each
 * connection, so the ring grows until half of it is longer than their number. */
static bool are_older_waits_needed(const dlab_world *world)
{
    const dlab_paths *paths = world->paths;
    if (paths->waits.count >= RING_MAX) return false;
    if (paths->waits.count / 2 <= paths->requests.connections) return true;
    const int64_t began = paths->requests.oldest_began(paths->requests.arg);
    for (size_t k = 0; k < paths->waits.count / 2; k++)
        if (dlab_ring_at(&paths->waits, k)->until > began) return true;
    return false;
}

/* Is one of the older half of the messages still on its way? After the longest request it counts as lost. */
static bool are_older_messages_needed(const dlab_world *world)
{
    const dlab_paths *paths = world->paths;
    if (paths->messages.count >= RING_MAX) return false;
    for (size_t k = 0; k < paths->messages.count / 2; k++) {
        const path_message *message = dlab_ring_at(&paths->messages, k);
        if (!message->is_taken && world->scheduler.now - message->since <= paths->requests.longest_ns)
            return true;
    }
    return false;
}

static __attribute__((noinline)) int reserve_waits(dlab_world *world)
{
    dlab_paths *paths = world->paths;
    const size_t half = paths->waits.count / 2;
    if (half > 0 && !are_older_waits_needed(world)) {
        paths->waits.first = dlab_ring_slot(paths->waits.first, half, paths->waits.capacity);
        paths->waits.count -= half;
        paths->first_wait += half;
    }
    return dlab_ring_reserve(&paths->waits, RING_FIRST, &world->ctx->arena, &world->ctx->err);
}

static __attribute__((noinline)) int reserve_messages(dlab_world *world)
{
    dlab_paths *paths = world->paths;
    const size_t half = paths->messages.count / 2;
    if (half > 0 && !are_older_messages_needed(world)) {
        paths->messages.first = dlab_ring_slot(paths->messages.first, half, paths->messages.capacity);
        paths->messages.count -= half;
        paths->first_message += (uint32_t)half;
    }
    return dlab_ring_reserve(&paths->messages, RING_FIRST, &world->ctx->arena, &world->ctx->err);
}

/* Append a wait to its chain, and return the end of the chain. */
DLAB_ALWAYS_INLINE dlab_cause add_wait(dlab_world *world, path_wait wait)
{
    dlab_paths *paths = world->paths;
    if (wait.until <= wait.from) return wait.cause;
    if (paths->waits.count == paths->waits.capacity && reserve_waits(world)) return 0;
    *dlab_ring_push(&paths->waits) = wait;
    return paths->first_wait + paths->waits.count - 1;
}

/* The step under way waits for a resource from now on. */
DLAB_ALWAYS_INLINE dlab_cause add_wait_of_step(dlab_world *world, uint32_t machine, int resource,
                                               int64_t until)
{
    return add_wait(world,
                    (path_wait){ world->scheduler.now, until, world->paths->current, machine, resource });
}

/* Give the current cause to the messages that have been sent since the last call. Their ids are consecutive,
 * so sending needs no hook of its own. */
DLAB_ALWAYS_INLINE void note_sent_messages(dlab_world *world)
{
    dlab_paths *paths = world->paths;
    while (paths->first_message + paths->messages.count <= world->last_id) {
        if (paths->messages.count == paths->messages.capacity && reserve_messages(world)) return;
        *dlab_ring_push(&paths->messages) =
            (path_message){ world->scheduler.now, paths->current, paths->is_resending, false };
        paths->is_resending = false; /* a client that coordinates sends several messages for one request */
    }
}

/* NULL if the message is forgotten. */
static inline path_message *find_message(const dlab_paths *paths, uint32_t id)
{
    const uint32_t position = id - paths->first_message;
    return position < paths->messages.count ? dlab_ring_at(&paths->messages, position) : NULL;
}

void dlab_paths_enter_card(dlab_world *world, uint32_t message_id)
{
    note_sent_messages(world);
    path_message *message = find_message(world->paths, message_id);
    if (message != NULL) message->since = world->scheduler.now;
}

void dlab_paths_leave_card(dlab_world *world, uint32_t message_id, uint32_t machine, int64_t until)
{
    path_message *message = find_message(world->paths, message_id);
    if (message == NULL) return;
    message->cause = add_wait(
        world, (path_wait){ message->since, until, message->cause, machine, DLAB_RESOURCE_NETWORK_CARD });
}

void dlab_paths_pass_card(dlab_world *world, uint32_t message_id, uint32_t machine, int64_t until)
{
    note_sent_messages(world);
    path_message *message = find_message(world->paths, message_id);
    if (message != NULL) message->cause = add_wait_of_step(world, machine, DLAB_RESOURCE_NETWORK_CARD, until);
}

/* A link belongs to its sender, unless that is a client. */
static void note_wait_for_link(void *arg, const dlab_message *sent, int64_t from, int64_t until)
{
    dlab_world *world = arg;
    const uint32_t owner = sent->from < world->fault_nodes ? sent->from : sent->to;
    if (owner >= world->fault_nodes) return;
    path_machine *machine = &world->paths->at[owner];
    if (until > machine->links_free_at) {
        machine->link_ns += until - (from > machine->links_free_at ? from : machine->links_free_at);
        machine->links_free_at = until;
    }
    note_sent_messages(world);
    path_message *message = find_message(world->paths, sent->id);
    if (message == NULL) return;
    message->cause = add_wait(world, (path_wait){ from, until, message->cause, owner, DLAB_RESOURCE_LINK });
}

/* --- Inputs */

void dlab_paths_count_input(dlab_world *world, const dlab_event *input)
{
    if (input->node >= world->fault_nodes) return;
    path_machine *machine = &world->paths->at[input->node];
    const dlab_message *arrived = input->kind == DLAB_EVENT_DELIVER
                                      ? &dlab_world_flight(world, dlab_event_flight(input))->message
                                      : NULL;
    if (arrived == NULL || arrived->from - world->fault_nodes >= world->paths->clients) {
        machine->other_inputs++;
        return;
    }
    machine->client_inputs++;
    const path_message *message = find_message(world->paths, arrived->id);
    machine->client_resends += message != NULL && message->is_resend;
}

/* The cause of the fsync that ended at this time. Earlier ones are forgotten. */
static dlab_cause cause_of_fsync(path_machine *machine, int64_t until)
{
    while (machine->fsyncs.count > 0 && dlab_ring_at(&machine->fsyncs, 0)->until < until)
        (void)dlab_ring_pop(&machine->fsyncs);
    const bool is_known = machine->fsyncs.count > 0 && dlab_ring_at(&machine->fsyncs, 0)->until == until;
    return is_known ? dlab_ring_at(&machine->fsyncs, 0)->cause : 0;
}

static dlab_cause cause_of_input(dlab_world *world, const dlab_event *input)
{
    dlab_paths *paths = world->paths;
    if (input->kind == DLAB_EVENT_DELIVER) {
        path_message *message =
            find_message(paths, dlab_world_flight(world, dlab_event_flight(input))->message.id);
        if (message == NULL) return 0;
        message->is_taken = true;
        return message->cause;
    }
    if (input->node >= world->fault_nodes) return 0;
    path_machine *machine = &paths->at[input->node];
    if (input->kind == DLAB_EVENT_TIMER) return machine->timers[dlab_event_timer(input)];
    if (input->kind == DLAB_EVENT_ALARM) return dlab_world_alarm_cause(world, input);
    return input->kind == DLAB_EVENT_PERSISTED ? cause_of_fsync(machine, input->time) : 0;
}

/* For how long a node has waited for its disk since this time. Inputs are taken in the order of their
 * arrival, so earlier stops are forgotten. */
static int64_t stopped_since(path_machine *machine, int64_t time)
{
    while (machine->stops.count > 0 && dlab_ring_at(&machine->stops, 0)->until <= time)
        (void)dlab_ring_pop(&machine->stops);
    if (machine->stops.count == 0) return 0;
    const path_stop *first = dlab_ring_at(&machine->stops, 0);
    return machine->stopped_ns - first->earlier_ns - (time > first->from ? time - first->from : 0);
}

/* The time in the inbox belongs to the disk while the node waited for that, and else to the processor. */
static dlab_cause add_wait_in_inbox(dlab_world *world, const dlab_event *input, dlab_cause cause)
{
    const int64_t now = world->scheduler.now;
    if (input->time == now) return cause;
    path_machine *machine = &world->paths->at[input->node];
    int64_t between = input->time;
    if (machine->stops.count > 0) {
        const int64_t stopped_ns = stopped_since(machine, input->time);
        between = stopped_ns < now - input->time ? input->time + stopped_ns : now;
        cause = add_wait(world, (path_wait){ input->time, between, cause, input->node, DLAB_RESOURCE_DISK });
    }
    return add_wait(world, (path_wait){ between, now, cause, input->node, DLAB_RESOURCE_PROCESSOR });
}

static bool is_retry_timer(const dlab_world *world, const dlab_event *input)
{
    const uint32_t retry_timer = world->paths->requests.retry_timer;
    if (input->kind == DLAB_EVENT_ALARM) return dlab_world_alarm_timer(world, input) == retry_timer;
    return input->kind == DLAB_EVENT_TIMER && dlab_event_timer(input) == retry_timer;
}

void dlab_paths_take_input(dlab_world *world, const dlab_event *input)
{
    dlab_paths *paths = world->paths;
    note_sent_messages(world);
    paths->current = cause_of_input(world, input);
    paths->is_resending = input->node - world->fault_nodes < paths->clients && is_retry_timer(world, input);
    if (input->node >= world->fault_nodes) return;
    paths->current = add_wait_in_inbox(world, input, paths->current);
    path_machine *machine = &paths->at[input->node];
    if (input->kind == DLAB_EVENT_DELIVER && machine->unwritten.since == 0)
        machine->unwritten = (path_message){ .since = world->scheduler.now, .cause = paths->current };
}

/* --- Outputs */

dlab_cause dlab_paths_set_timer(dlab_world *world, uint32_t node, const dlab_output *timer, int64_t delay_ns)
{
    dlab_paths *paths = world->paths;
    dlab_cause cause = paths->current;
    if (timer->timer == paths->replay_timer)
        cause =
            add_wait_of_step(world, node, DLAB_RESOURCE_REPLAY, dlab_later(world->scheduler.now, delay_ns));
    if (timer->ticket == 0) paths->at[node].timers[timer->timer] = cause;
    return cause;
}

void dlab_paths_sync_file(dlab_world *world, uint32_t node, uint32_t timer, int64_t latency_ns)
{
    if (node >= world->fault_nodes) return;
    world->paths->at[node].timers[timer] =
        add_wait_of_step(world, node, DLAB_RESOURCE_DISK, dlab_later(world->scheduler.now, latency_ns));
}

/* The cause of a write in the step under way. A store may hold data back until its last fsync has ended. Then
 * the path leads to the arrival of that data, and not through every earlier fsync. */
static dlab_cause cause_of_write(dlab_world *world, uint32_t machine)
{
    const dlab_paths *paths = world->paths;
    const path_message data = paths->at[machine].unwritten;
    for (dlab_cause cause = paths->current; data.since != 0 && cause >= paths->first_wait;) {
        const path_wait wait = *dlab_ring_at(&paths->waits, cause - paths->first_wait);
        if (wait.machine != machine) break;
        if (wait.resource == DLAB_RESOURCE_DISK) {
            const int64_t between = wait.until > data.since ? wait.until : data.since;
            cause =
                add_wait(world, (path_wait){ data.since, between, data.cause, machine, DLAB_RESOURCE_DISK });
            return add_wait(
                world, (path_wait){ between, world->scheduler.now, cause, machine, DLAB_RESOURCE_PROCESSOR });
        }
        if (wait.resource != DLAB_RESOURCE_PROCESSOR || wait.until <= data.since) break;
        cause = wait.cause;
    }
    return paths->current;
}

void dlab_paths_write(dlab_world *world, uint32_t machine, int64_t durable_at)
{
    path_machine *own = &world->paths->at[machine];
    const dlab_cause before = cause_of_write(world, machine);
    own->unwritten.since = 0;
    /* Later fsyncs can only be left from before a crash. */
    while (own->fsyncs.count > 0 && dlab_ring_at(&own->fsyncs, own->fsyncs.count - 1)->until > durable_at)
        own->fsyncs.count--;
    if (own->fsyncs.count > 0 && dlab_ring_at(&own->fsyncs, own->fsyncs.count - 1)->until == durable_at)
        return;
    if (dlab_ring_reserve(&own->fsyncs, RING_FIRST, &world->ctx->arena, &world->ctx->err)) return;
    const dlab_cause cause =
        add_wait(world, (path_wait){ world->scheduler.now, durable_at, before, machine, DLAB_RESOURCE_DISK });
    *dlab_ring_push(&own->fsyncs) = (path_fsync){ durable_at, cause };
}

void dlab_paths_hold(dlab_world *world, uint32_t node, int resource, int64_t until)
{
    if (node >= world->fault_nodes) return;
    path_machine *machine = &world->paths->at[node];
    const int64_t now = world->scheduler.now;
    machine->held = add_wait_of_step(world, node, resource, until);
    if (resource != DLAB_RESOURCE_DISK) return;
    /* A stop that is still under way was ended by a crash, which also emptied the inbox. */
    if (machine->stops.count > 0 && dlab_ring_at(&machine->stops, machine->stops.count - 1)->until > now)
        machine->stops.count = 0;
    if (world->nodes[node].waiting == 0) machine->stops.count = 0;
    if (dlab_ring_reserve(&machine->stops, RING_FIRST, &world->ctx->arena, &world->ctx->err)) return;
    *dlab_ring_push(&machine->stops) = (path_stop){ now, until, machine->stopped_ns };
    machine->stopped_ns += until - now;
}

dlab_cause dlab_paths_await_workers(dlab_world *world, uint32_t machine, int64_t until)
{
    return add_wait_of_step(world, machine, DLAB_RESOURCE_WORKERS, until);
}

void dlab_paths_continue(dlab_world *world, dlab_cause cause)
{
    note_sent_messages(world);
    world->paths->current = cause;
}

void dlab_paths_resume(dlab_world *world, uint32_t node)
{
    dlab_paths_continue(world, node < world->fault_nodes ? world->paths->at[node].held : 0);
}

/* --- Requests */

void dlab_paths_end_request(dlab_world *world, int64_t began)
{
    dlab_paths *paths = world->paths;
    for (dlab_cause cause = paths->current; cause >= paths->first_wait;) {
        const path_wait *wait = dlab_ring_at(&paths->waits, cause - paths->first_wait);
        if (wait->until <= began) return;
        paths->at[wait->machine].waited_ns[wait->resource] +=
            wait->until - (wait->from > began ? wait->from : began);
        cause = wait->cause;
    }
}

void dlab_paths_report(const dlab_world *world, int64_t now, uint32_t machine, dlab_usage *usage)
{
    const path_machine *own = &world->paths->at[machine];
    usage->reports_waits = true;
    memcpy(usage->waited_ns, own->waited_ns, sizeof usage->waited_ns);
    usage->client_inputs = own->client_inputs;
    usage->other_inputs = own->other_inputs;
    usage->client_resends = own->client_resends;
    usage->backlog_ns[DLAB_RESOURCE_LINK] = own->links_free_at > now ? own->links_free_at - now : 0;
    usage->link_ns = own->link_ns - usage->backlog_ns[DLAB_RESOURCE_LINK];
}
