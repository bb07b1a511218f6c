/* See cluster.h. The state machine that a search explores: which actions are enabled, and what they do to a
 * state. */
#include <stdio.h>
#include <string.h>

#include <distlab/disk.h>
#include <distlab/explorer.h>

#include "engine/base/assertion.h"
#include "engine/containers/sort.h"
#include "engine/explorer/level.h"
#include "engine/protocol/cluster/cluster_internal.h"
#include "engine/protocol/cluster/cluster_order.h"

enum { ALARM = 256 };      /* an action encodes a node's alarm k as: timer id + ALARM * (k + 1) */
enum { TORN = 1 };         /* marks a crash that tears the oldest pending write */
enum { INBOUND_ONLY = 1 }; /* marks a partition in which the node can still send */
enum { DISCONNECTED = 1 }; /* marks a restart that loses the messages of the node's links */

static size_t length(const dlab_machine *machine, const void *state)
{
    return cluster_of(machine)->messages_offset + ((const head *)state)->messages * sizeof(uint64_t);
}

static void init(const dlab_machine *machine, void *state)
{
    const dlab_cluster *cluster = cluster_of(machine);
    memcpy(state, cluster->first, length(machine, cluster->first));
}

/* A coarse hash of a state. It combines the coarse hashes of the nodes with the remaining budgets of
 * operations, crashes and partitions. */
static uint64_t outline(const dlab_machine *machine, const void *state)
{
    const dlab_cluster *cluster = cluster_of(machine);
    const head *header = state;
    uint64_t hash = (uint64_t)header->operations << 16 | (uint64_t)header->crashes << 8 | header->partitions;
    for (uint32_t i = 0; i < cluster->nodes; i++) {
        const incarnation *self = incarnation_at(cluster, nodes_of(cluster, state)[i]);
        hash = dlab_fingerprint_mix(hash + self->outline + ((uint64_t)self->writes << 56)) + i + 1;
    }
    return dlab_fingerprint_mix(hash * UINT64_C(0xff51afd7ed558ccd));
}

/* --- Choices */

/* All clocks may tick together only if no timer is overdue. */
static bool may_all_tick(const dlab_cluster *cluster, const void *state)
{
    for (uint32_t i = 0; i < cluster->nodes; i++)
        if (incarnation_at(cluster, nodes_of(cluster, state)[i])->overdue != 0) return false;
    return true;
}

/* The clock of a server may tick alone if it is not too far ahead and none of its timers is overdue. Clients
 * tick only with all nodes, because no invariant depends on their clocks. */
static bool may_tick(const dlab_cluster *cluster, const void *state, uint32_t node)
{
    const uint8_t *ticks = ticks_of(cluster, state);
    const incarnation *self = incarnation_at(cluster, nodes_of(cluster, state)[node]);
    for (uint32_t i = 0; i < cluster->target->servers; i++)
        if (ticks[node] + 1 - ticks[i] > cluster->scope.ticks_apart) return false;
    return self->overdue == 0;
}

/* List the actions of one node in `out`: finish a write, fire a timer, tick, restart. Returns their
 * number. */
static uint32_t offer_node(const dlab_cluster *cluster, const void *state, uint32_t node, dlab_choice *out)
{
    const head *header = state;
    const incarnation *self = incarnation_at(cluster, nodes_of(cluster, state)[node]);
    uint32_t count = 0;
    if (self->writes > 0) out[count++] = dlab_choice_at(DLAB_CHOICE_PERSISTED, node, 0);
    /* Once the budget of timeouts is spent, only timers that were set to fire at once may fire. */
    const unsigned firing_timers = (unsigned)self->enabled & ~cluster->think_timers &
                                   (header->timeouts > 0 ? 0xffffu : (unsigned)self->due);
    for (unsigned left = firing_timers; left != 0; left &= left - 1)
        out[count++] = dlab_choice_at(DLAB_CHOICE_TIMER, node, (unsigned)__builtin_ctz(left));
    const alarm *alarms = (const alarm *)(const void *)(self + 1);
    for (uint32_t k = 0; k < self->alarms && header->timeouts > 0; k++)
        out[count++] = dlab_choice_at(DLAB_CHOICE_TIMER, node, alarms[k].timer + ALARM * (k + 1));
    if (cluster->tick_ns > 0 && node < cluster->target->servers && may_tick(cluster, state, node))
        out[count++] = dlab_choice_at(DLAB_CHOICE_TICK, node, 0);
    if (self->down != 0) out[count++] = dlab_choice_at(DLAB_CHOICE_RESTART, node, 0);
    if ((header->crashed >> node & 1) != 0)
        out[count++] = dlab_choice_at(DLAB_CHOICE_RESTART, node, DISCONNECTED);
    return count;
}

/* List the requests that may be made now. A client that waits for an answer asks for nothing else. */
static uint32_t offer_requests(const dlab_cluster *cluster, const void *state, dlab_choice *out)
{
    uint32_t count = 0;
    for (uint32_t k = 0; k < cluster->target->request_count; k++) {
        const uint32_t node = cluster->target->requests[k].node;
        const incarnation *self = incarnation_at(cluster, nodes_of(cluster, state)[node]);
        if (self->down == 0 &&
            (node < cluster->target->servers || (self->armed & cluster->think_timers) != 0))
            out[count++] = dlab_choice_at(DLAB_CHOICE_REQUEST, node, k);
    }
    return count;
}

/* List the crashes and partitions that the budgets still allow, and the end of the current partition. */
static uint32_t offer_faults(const dlab_cluster *cluster, const void *state, dlab_choice *out)
{
    const head *header = state;
    uint32_t count = 0;
    for (uint32_t i = 0; i < cluster->target->servers; i++) {
        const incarnation *self = incarnation_at(cluster, nodes_of(cluster, state)[i]);
        if (self->down == 0 && dlab_cluster_may_crash(cluster, header, i)) {
            out[count++] = dlab_choice_at(DLAB_CHOICE_CRASH, i, 0);
            if (cluster->scope.torn_writes && self->writes > 0)
                out[count++] = dlab_choice_at(DLAB_CHOICE_CRASH, i, TORN);
        }
        if (header->cut == 0 && header->partitions > 0) {
            out[count++] = dlab_choice_at(DLAB_CHOICE_FAULT, i, 0);
            out[count++] = dlab_choice_at(DLAB_CHOICE_FAULT, i, INBOUND_ONLY);
        }
    }
    if (header->cut != 0) out[count++] = dlab_choice_at(DLAB_CHOICE_HEAL, (header->cut & (DEAF - 1u)) - 1, 0);
    return count;
}

/* The ordinary actions come first: messages, then the nodes' own actions, requests, duplicates and faults. */
static uint32_t actions(const dlab_machine *machine, const void *state, dlab_choice *out)
{
    const dlab_cluster *cluster = cluster_of(machine);
    const head *header = state;
    const uint64_t *messages = messages_of(cluster, state);
    bool is_own[UINT8_MAX]; /* for each delivery: a node has sent it to itself, so it has no copy */
    uint32_t count = 0;
    for (uint32_t i = 0; i < header->messages; i++) {
        /* Equal messages lead to the same state, and an ordered link delivers only its oldest message. */
        if (i > 0 && messages[i] == messages[i - 1]) continue;
        if (i > 0 && cluster->ordered && link_number(messages[i]) == link_number(messages[i - 1])) continue;
        if (incarnation_at(cluster, nodes_of(cluster, state)[receiver(messages[i])])->down != 0 ||
            is_cut(header, messages[i]))
            continue;
        is_own[count] = sender(messages[i]) == receiver(messages[i]);
        out[count++] = dlab_choice_of(DLAB_CHOICE_DELIVER, messages[i]);
    }
    const uint32_t deliveries = count;
    for (uint32_t i = 0; i < cluster->nodes; i++) count += offer_node(cluster, state, i, out + count);
    if (cluster->tick_ns > 0 && may_all_tick(cluster, state))
        out[count++] = dlab_choice_at(DLAB_CHOICE_TICK, cluster->nodes, 0);
    if (header->operations > 0) count += offer_requests(cluster, state, out + count);
    for (uint32_t i = 0; i < deliveries && header->duplicates > 0; i++)
        if (!is_own[i]) out[count++] = dlab_choice_of(CHOICE_DELIVER_COPY, out[i]);
    return count + offer_faults(cluster, state, out + count);
}

/* --- Steps */

/* Put the messages of an effect in flight. If they do not all fit, all are lost, because keeping the first
 * ones would break the symmetry of the servers. */
static void send_messages(dlab_cluster *cluster, head *header, const effect *outcome)
{
    uint64_t *messages = messages_of(cluster, header);
    const uint64_t *sent = (const uint64_t *)(const void *)(outcome + 1);
    if (header->messages + outcome->sends > cluster->scope.in_flight) {
        atomic_store_explicit(&cluster->full, true, memory_order_relaxed);
        return;
    }
    for (uint32_t k = 0; k < outcome->sends; k++)
        DLAB_INSERT_SORTED(messages, header->messages++, sent[k], other,
                           cluster->ordered ? link_number(other) > link_number(sent[k]) : other > sent[k]);
}

/* Remove the message of this name from the network, unless a `copy` stays there. Returns its receiver. */
static uint32_t remove_message(const dlab_cluster *cluster, head *header, uint64_t name, bool copy)
{
    uint64_t *messages = messages_of(cluster, header);
    uint32_t i = 0;
    while (i < header->messages && (messages[i] & DLAB_CHOICE_WHAT_MASK) != name) i++;
    if (i == header->messages) return DLAB_NO_NODE;
    const uint32_t node = receiver(messages[i]);
    if (copy) header->duplicates--;
    else
        for (header->messages--; i < header->messages; i++) messages[i] = messages[i + 1];
    return node;
}

/* With ordered links, a node that restarts may have lost its connections. */
static void reconnect(const dlab_cluster *cluster, head *header, uint32_t node, bool loses_messages)
{
    uint64_t *messages = messages_of(cluster, header);
    uint32_t kept = 0;
    header->crashed &= ~(1u << node);
    if (!loses_messages) return;
    for (uint32_t i = 0; i < header->messages; i++)
        if (receiver(messages[i]) != node && sender(messages[i]) != node) messages[kept++] = messages[i];
    header->messages = (uint8_t)kept;
}

/* Advance a server's clock. Only its lead over the slowest clock is kept, so that the number of states stays
 * finite. */
static void tick(const dlab_cluster *cluster, void *state, uint32_t node)
{
    uint8_t *ticks = ticks_of(cluster, state), slowest = UINT8_MAX;
    ticks[node]++;
    const uint32_t servers = cluster->target->servers;
    for (uint32_t i = 0; i < servers; i++) slowest = ticks[i] < slowest ? ticks[i] : slowest;
    for (uint32_t i = 0; i < servers; i++) ticks[i] = (uint8_t)(ticks[i] - slowest);
}

/* The key under which the invariant check after a step is memoized. It covers the ghost state, the step's
 * effect and the states of all nodes. */
static uint64_t verdict_key_of(const dlab_cluster *cluster, const head *header, uint32_t node,
                               uint64_t effect_number)
{
    const uint32_t *numbers = nodes_of(cluster, header);
    uint64_t key = memo_key((uint64_t)header->ghost << 32 | effect_number, node + 1);
    for (uint32_t i = 0; i < cluster->nodes; i++) key = dlab_fingerprint_mix(key + numbers[i]);
    return memo_key(key, 1);
}

/* Does this message change nothing at its receiver? */
static bool is_stale(dlab_cluster *cluster, const head *header, uint64_t message)
{
    const uint32_t node = receiver(message), before = nodes_of(cluster, header)[node];
    const dlab_choice action = dlab_choice_of(DLAB_CHOICE_DELIVER, message);
    const uint64_t key = memo_key(action, (uint64_t)(node + 1) << 32 | before);
    uint64_t effect_number;
    if (incarnation_at(cluster, before)->down != 0) return false;
    if (!dlab_store_knows(&cluster->store, key, &effect_number)) {
        bool tossed_coins = false;
        workspace *scratch = dlab_cluster_take_workspace(cluster);
        if (scratch == NULL) return false;
        effect_number = dlab_cluster_effect(cluster, scratch, node, before, action, NULL, &tossed_coins);
        atomic_flag_clear_explicit(&scratch->busy, memory_order_release);
        if (effect_number == 0 || tossed_coins || dlab_store_answer(&cluster->store, key, effect_number))
            return false;
    }
    const effect *outcome = dlab_store_at(&cluster->store, (uint32_t)effect_number);
    return outcome->after == before && outcome->sends == 0 && outcome->outputs == 0;
}

static void drop_stale(dlab_cluster *cluster, head *header)
{
    uint64_t *messages = messages_of(cluster, header);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < header->messages; i++)
        if (!is_stale(cluster, header, messages[i])) messages[kept++] = messages[i];
    header->messages = (uint8_t)kept;
}

/* Give a node an input. The effect and the verdict are memoized, so the protocol runs only for a new case. */
static int apply_input(dlab_cluster *cluster, head *header, uint32_t node, dlab_choice action,
                       dlab_chooser *chooser)
{
    DLAB_ASSERT(node < cluster->nodes);
    uint32_t *numbers = nodes_of(cluster, header);
    const uint32_t before = numbers[node];
    const uint64_t key = memo_key(action, (uint64_t)(node + 1) << 32 | before);
    uint64_t effect_number, verdict;
    workspace *scratch = NULL;
    int code = DLAB_OK;
    if (cluster->crashes_within_steps) {
        effect_number = dlab_cluster_interrupted(cluster, header, node, action, chooser);
        if (effect_number == 0) return DLAB_ELIMIT;
    } else if (!dlab_store_knows(&cluster->store, key, &effect_number)) {
        bool tossed_coins = false;
        if ((scratch = dlab_cluster_take_workspace(cluster)) == NULL) return DLAB_ELIMIT;
        effect_number = dlab_cluster_effect(cluster, scratch, node, before, action, chooser, &tossed_coins);
        /* An effect that depends on random choices (coins) is not a function of the key, so it is not
         * memoized. */
        if (effect_number == 0 || (!tossed_coins && dlab_store_answer(&cluster->store, key, effect_number)))
            code = DLAB_ELIMIT;
    }
    const effect *outcome = code == DLAB_OK ? dlab_store_at(&cluster->store, (uint32_t)effect_number) : NULL;
    if (outcome != NULL) numbers[node] = outcome->after;
    /* A step that changes no state and has no output for the ghost cannot change the verdict. */
    if (outcome != NULL && (outcome->outputs > 0 || outcome->after != before)) {
        const uint64_t verdict_key = verdict_key_of(cluster, header, node, effect_number);
        if (dlab_store_knows(&cluster->store, verdict_key, &verdict)) {
            header->ghost = (uint32_t)verdict;
            header->broken = (uint8_t)(verdict >> 32);
        } else if ((scratch == NULL && (scratch = dlab_cluster_take_workspace(cluster)) == NULL) ||
                   dlab_cluster_check(cluster, scratch, header, numbers, node, (uint32_t)effect_number) ||
                   dlab_store_answer(&cluster->store, verdict_key,
                                     (uint64_t)header->broken << 32 | header->ghost)) {
            code = DLAB_ELIMIT;
        }
    }
    if (outcome != NULL) send_messages(cluster, header, outcome);
    if (scratch != NULL) atomic_flag_clear_explicit(&scratch->busy, memory_order_release);
    if (cluster->target->stale_stays_stale && code == DLAB_OK) drop_stale(cluster, header);
    return code;
}

static int tick_all(dlab_cluster *cluster, head *header, dlab_chooser *chooser)
{
    for (uint32_t i = 0; i < cluster->nodes; i++) {
        const int code = apply_input(cluster, header, i, dlab_choice_at(DLAB_CHOICE_TICK, i, 0), chooser);
        if (code != DLAB_OK) return code;
    }
    return DLAB_OK;
}

static int step(const dlab_machine *machine, void *state, dlab_choice action, dlab_chooser *chooser)
{
    dlab_cluster *cluster = cluster_of(machine);
    head *header = state;
    const uint64_t payload = dlab_choice_what(action);
    const unsigned kind = dlab_choice_kind(action);
    /* Except for a delivery, the payload has the node in its low 16 bits and an argument above them. */
    uint32_t node = (uint32_t)(payload & 0xffffu);
    const uint8_t crashes_left = header->crashes;
    if (dlab_mistake_made(&cluster->mistake)) return DLAB_ELIMIT;
    switch (kind) {
    case DLAB_CHOICE_DELIVER:
    case CHOICE_DELIVER_COPY:
        node = remove_message(cluster, header, payload, kind == CHOICE_DELIVER_COPY);
        action = dlab_choice_of(DLAB_CHOICE_DELIVER, payload);
        break;
    case DLAB_CHOICE_TIMER: {
        const uint32_t timer = (uint32_t)(payload >> 16);
        /* A timer that was set to fire at once does not count as a timeout. */
        const bool is_free =
            timer < ALARM &&
            (incarnation_at(cluster, nodes_of(cluster, header)[node])->due >> timer & 1) != 0;
        if (!is_free) header->timeouts--;
        break;
    }
    case DLAB_CHOICE_REQUEST: header->operations--; break;
    case DLAB_CHOICE_CRASH: header->crashes--; break;
    case DLAB_CHOICE_RESTART:
        reconnect(cluster, header, node, payload >> 16 == DISCONNECTED);
        action = dlab_choice_at(DLAB_CHOICE_RESTART, node, 0);
        break;
    case DLAB_CHOICE_TICK:
        if (node == cluster->nodes) return tick_all(cluster, header, chooser);
        tick(cluster, state, node);
        break;
    case DLAB_CHOICE_FAULT:
        header->partitions--;
        header->cut = (uint8_t)((node + 1) | (payload >> 16 != 0 ? DEAF : 0u));
        return DLAB_OK;
    case DLAB_CHOICE_HEAL: header->cut = 0; return DLAB_OK;
    default: break;
    }
    if (node >= cluster->nodes) return DLAB_EBROKEN;
    const int code = apply_input(cluster, header, node, action, chooser);
    if (cluster->ordered && header->crashes < crashes_left) header->crashed |= 1u << node;
    return code;
}

static int check(const dlab_machine *machine, const void *state)
{
    (void)machine;
    return (int)((const head *)state)->broken - 1;
}

/* Whether all clients are idle, that is, none waits for an answer. */
static bool nobody_waits(const dlab_machine *machine, const void *state)
{
    const dlab_cluster *cluster = cluster_of(machine);
    for (uint32_t i = cluster->target->servers; i < cluster->nodes; i++)
        if ((incarnation_at(cluster, nodes_of(cluster, state)[i])->armed & cluster->think_timers) == 0)
            return false;
    return true;
}

/* --- Opening */

static int report_mistake(const dlab_machine *machine, dlab_error *err)
{
    return dlab_mistake_report(&cluster_of(machine)->mistake, err);
}

static bool crowded(const dlab_machine *machine) { return dlab_cluster_was_full(cluster_of(machine)); }

/* The names of the scope's entries that apply to this target. */
static const char *scope_entries(const dlab_subject *subject)
{
#define FAULTS "crashes duplicates partitions in_flight torn_writes tick ticks_apart"
    return subject->request_count > 0 ? "timeouts operations " FAULTS : "timeouts " FAULTS;
#undef FAULTS
}

static const char *caveat(const dlab_subject *subject)
{
    _Static_assert(DLAB_CLUSTER_REQUESTS_MAX == 32, "the sentence names this number");
    if (subject->request_count < DLAB_CLUSTER_REQUESTS_MAX) return NULL;
    return "Only the first 32 different requests were tried, so the last clients or servers may have had "
           "none.";
}

/* Compute the offsets within a state and the sizes of a workspace, and fill in the machine. */
static void lay_out(dlab_cluster *cluster)
{
    const dlab_core *core = cluster->core;
    const size_t padded_ghost_bytes = (core->ghost_bytes + 7) & ~(size_t)7;
    cluster->nodes = core->nodes;
    cluster->nodes_offset = sizeof(head);
    cluster->ticks_offset = cluster->nodes_offset + ((4 * cluster->nodes + 7) & ~(size_t)7);
    cluster->messages_offset =
        cluster->ticks_offset + (cluster->tick_ns > 0 ? (cluster->nodes + 7) & ~(size_t)7 : 0);
    cluster->capacity = core->state_bytes + 2 * core->durable + 4096;
    cluster->ghost_bytes = padded_ghost_bytes + (cluster->linearizable.invariant >= 0 ? sizeof(past) : 0);
    cluster->stride = (core->state_bytes + DLAB_GUARD_BYTES + 15) & ~(size_t)15;
    cluster->guarded_bytes =
        (core->state_bytes > padded_ghost_bytes ? core->state_bytes : padded_ghost_bytes) + DLAB_GUARD_BYTES;
    const bool checks = core->check != NULL || cluster->linearizable.invariant >= 0;
    cluster->piece_max = dlab_packed_most(cluster->capacity > cluster->ghost_bytes ? cluster->capacity
                                                                                   : cluster->ghost_bytes) +
                         sizeof(incarnation) + ALARMS_MAX * sizeof(alarm) + core->bytes_max +
                         core->outputs_max * (sizeof(dlab_message) + sizeof(saved_output)) + 64;
    if (cluster->target->clients != NULL)
        cluster->think_timers = UINT32_C(1) << cluster->target->clients->timers;
    for (uint32_t i = 0; i < cluster->nodes; i++) {
        cluster->now[i] = now_ns;
        cluster->roles[i] = (uint16_t)(core->role != NULL ? core->role(core, i) : 0);
    }
    cluster->machine =
        (dlab_machine){ .name = dlab_core_name(core),
                        .config = cluster,
                        .size =
                            cluster->messages_offset + (size_t)cluster->scope.in_flight * sizeof(uint64_t),
                        .actions_max = 2 * (uint32_t)cluster->scope.in_flight + DLAB_CLUSTER_REQUESTS_MAX +
                                       cluster->nodes * (DLAB_TIMERS_MAX + ALARMS_MAX + 8) + 1,
                        .processes = cluster->nodes * (cluster->nodes + 1) + 1, /* the last is for time */
                        .valid = report_mistake,
                        .init = init,
                        .actions = actions,
                        .step = step,
                        .check = checks ? check : NULL,
                        .promises = core->schema != NULL ? core->schema->invariants : NULL,
                        .describe = dlab_cluster_describe,
                        .length = length,
                        .outline = cluster->target->outline != NULL ? outline : NULL,
                        .actor = dlab_cluster_actor,
                        .fault = dlab_cluster_fault,
                        .goal = cluster->target->clients != NULL ? nobody_waits : NULL,
                        .ends = true,
                        .unordered = true,
                        .verified = true,
                        .scope_entries = scope_entries(cluster->target),
                        .requests = cluster->target->requests_text,
                        .caveat = caveat(cluster->target),
                        .operations_max = cluster->target->operations_max,
                        .crowded = crowded,
                        .canonical = cluster->target->rename_node != NULL ? dlab_cluster_canonical : NULL,
                        .memory = &cluster->store.memory };
}

/* Build the initial state by starting every node. */
static int build_initial_state(dlab_cluster *cluster, dlab_error *err)
{
    const dlab_scope *scope = &cluster->scope;
    cluster->first = dlab_memory_zeroed(&cluster->memory, cluster->machine.size, err);
    if (cluster->first == NULL) return DLAB_ENOMEM;
    head *header = (head *)(void *)cluster->first;
    *header = (head){ .timeouts = (uint8_t)scope->timeouts,
                      .operations = (uint8_t)scope->operations,
                      .crashes = (uint8_t)scope->crashes,
                      .duplicates = (uint8_t)scope->duplicates,
                      .partitions = (uint8_t)scope->partitions };
    workspace *scratch = dlab_cluster_take_workspace(cluster);
    if (scratch == NULL)
        return dlab_fail(err, DLAB_ENOMEM, "%s: no memory for a cluster", cluster->machine.name);
    uint32_t effects[DLAB_CLUSTER_NODES_MAX];
    bool succeeded = true, tossed_coins;
    for (uint32_t i = 0; i < cluster->nodes && succeeded; i++) {
        effects[i] = dlab_cluster_effect(cluster, scratch, i, 0, 0, NULL, &tossed_coins);
        succeeded =
            effects[i] != 0 &&
            dlab_store_answer(&cluster->store, memo_key(0, (uint64_t)(i + 1) << 32), effects[i]) == DLAB_OK;
        const effect *outcome = succeeded ? dlab_store_at(&cluster->store, effects[i]) : NULL;
        if (succeeded) send_messages(cluster, header, outcome);
        if (succeeded) nodes_of(cluster, header)[i] = outcome->after;
    }
    for (uint32_t i = 0; i < cluster->nodes && succeeded && header->broken == 0; i++)
        succeeded =
            dlab_cluster_check(cluster, scratch, header, nodes_of(cluster, header), i, effects[i]) == DLAB_OK;
    atomic_flag_clear(&scratch->busy);
    if (dlab_mistake_made(&cluster->mistake)) return report_mistake(&cluster->machine, err);
    return succeeded
               ? DLAB_OK
               : dlab_fail(err, DLAB_ELIMIT, "%s: its nodes do not start within the limits of a cluster",
                           cluster->machine.name);
}

static int open_cluster(dlab_cluster **opened, const dlab_subject *target, const dlab_scope *scope,
                        bool ordered, size_t memory_max, dlab_error *err)
{
    dlab_memory memory = { .budget = 0 };
    dlab_error reason = { .code = DLAB_OK };
    *opened = NULL;
    if (dlab_search_target_check(target, scope, &reason))
        return dlab_fail(err, reason.code, "%s", reason.text);
    dlab_cluster *cluster = dlab_memory_zeroed(&memory, sizeof *cluster, err);
    if (cluster == NULL) return DLAB_ENOMEM;
    *opened = cluster;
    cluster->memory = memory;
    cluster->target = target;
    cluster->core = target->core;
    cluster->scope = *scope;
    cluster->ordered = ordered;
    cluster->linearizable = dlab_promised_to_search(target);
    cluster->tick_ns = (int64_t)(scope->tick * 1e9 + 0.5);
    atomic_flag_clear(&cluster->opening);
    lay_out(cluster);
    int code = dlab_store_open(&cluster->store, memory_max != 0 ? memory_max : (size_t)1 << 30, err);
    if (code == DLAB_OK) code = build_initial_state(cluster, err);
    if (code != DLAB_OK) {
        dlab_cluster_close(cluster);
        *opened = NULL;
    }
    return code;
}

int dlab_cluster_open(dlab_cluster **cluster, const dlab_subject *target, const dlab_scope *scope,
                      size_t memory_max, dlab_error *err)
{
    return open_cluster(cluster, target, scope, false, memory_max, err);
}

int dlab_cluster_open_ordered(dlab_cluster **cluster, const dlab_subject *target, const dlab_scope *scope,
                              size_t memory_max, dlab_error *err)
{
    return open_cluster(cluster, target, scope, true, memory_max, err);
}

const dlab_machine *dlab_cluster_machine(const dlab_cluster *cluster) { return &cluster->machine; }

bool dlab_cluster_was_full(const dlab_cluster *cluster)
{
    return atomic_load_explicit(&cluster->full, memory_order_relaxed);
}
