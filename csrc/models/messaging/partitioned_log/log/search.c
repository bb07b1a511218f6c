/* One partition for the explorer, built from the steps of rules.h. Any unacknowledged batch may reach any
 * replica that believes it leads, any number of times. Replicas learn of the controller's decisions late, and
 * replies to fetches arrive late or never. In the scope, `operations` is the number of batches. Each of the
 * `timeouts` ends the session of a running broker, or removes a follower from the ISR.
 *
 * Unlike the simulation, the search reports a lost record as a violation even if the settings allow the
 * loss. */
#include <stdio.h>
#include <string.h>

#include "models/messaging/partitioned_log/log/rules.h"

enum { REPLICAS = 3, BATCHES = 3, ENTRIES = BATCHES + 1, FAULTS = 100 };

#define ACTIONS(X)                             \
    X(LEARN, "hears from the controller")      \
    X(RECEIVE, "gets the answer to its fetch") \
    X(PRODUCE, "gets batch")                   \
    X(FETCH, "fetches from its leader")        \
    X(FLUSH, "flushes its log")                \
    X(NOTICE, "is fenced after its crash")     \
    X(RETURN, "registers with the controller") \
    X(CRASH, "crashes")                        \
    X(SILENCE, "is silent for too long and is fenced") X(LAG, "lags and is removed from the ISR")
enum { ACTIONS(DLAB_CODE) KINDS };

typedef struct config {
    dlab_log_rules rules;
    dlab_scope scope;
    uint32_t flush_after;
    int32_t acks, crash_kind;
    bool idempotent;
} config;

typedef struct node_state {
    dlab_log_replica state;
    dlab_log_entry log[ENTRIES];
    dlab_log_copy copy;
    uint32_t answered, down, waiting[BATCHES]; /* waiting: the position for which a produce request waits */
} node_state;

/* Every member is a uint32_t below 256, and is stored as one byte. */
typedef struct world {
    dlab_log_control control;
    node_state nodes[REPLICAS];
    dlab_log_entry committed[ENTRIES];
    uint32_t committed_count, acknowledged, crashes, timeouts;
} world;
enum { WORDS = sizeof(world) / sizeof(uint32_t) };

static world unpack_state(const unsigned char *state)
{
    uint32_t words[WORDS];
    world w;
    for (size_t i = 0; i < WORDS; i++) words[i] = state[i];
    memcpy(&w, words, sizeof w);
    return w;
}

static void pack_state(const world *w, unsigned char *state)
{
    uint32_t words[WORDS];
    memcpy(words, w, sizeof words);
    for (size_t i = 0; i < WORDS; i++) state[i] = (unsigned char)words[i];
}

static void init(const dlab_machine *m, void *state)
{
    const config *c = m->config;
    world w = { .control = dlab_log_control_of(&c->rules) };
    for (uint32_t i = 0; i < c->rules.replicas; i++) {
        w.nodes[i].state.self = i;
        dlab_log_learn(&c->rules, &w.nodes[i].state, &w.control);
    }
    pack_state(&w, state);
}

static node_state *fetch_source(world *w, const node_state *n)
{
    if (n->state.leader == DLAB_LOG_NOBODY || dlab_log_leads(&n->state)) return NULL;
    return w->nodes[n->state.leader].state.epoch == n->state.epoch ? &w->nodes[n->state.leader] : NULL;
}

/* Offer a batch to a node, and return whether it is accepted. The log has space for one duplicate. */
static bool produce(const config *c, const world *w, node_state *n, uint32_t offered)
{
    const dlab_log_entry entry = {
        .batch = offered, .records = 1, .identity = c->idempotent, .sequence = offered
    };
    uint32_t position;
    const dlab_log_answer answer =
        dlab_log_check_batch(&c->rules, &n->state, n->log, &entry, c->acks, n->state.length, &position);
    if (dlab_log_set_has(w->acknowledged, offered) || answer > DLAB_LOG_IS_WAITING ||
        position > c->scope.operations + 1)
        return false;
    if (answer == DLAB_LOG_IS_NEW) dlab_log_append(&c->rules, &n->state, n->log, &entry);
    n->waiting[offered] = position;
    return true;
}

static bool fetch_from_leader(const config *c, world *w, node_state *n)
{
    node_state *leader = fetch_source(w, n);
    if (leader == NULL || n->answered) return false;
    n->copy = dlab_log_serve_fetch(&c->rules, &leader->state, leader->log, n->state.self, n->state.length,
                                   dlab_log_epoch(n->log, n->state.length));
    n->answered =
        n->copy.diverged || n->copy.length > n->state.length || n->copy.watermark != n->state.watermark;
    if (!n->copy.diverged && dlab_log_may_join(&leader->state, n->state.self))
        dlab_log_alter(&c->rules, &leader->state, &w->control, leader->state.isr | 1u << n->state.self);
    return true;
}

static bool inject_fault(const config *c, world *w, unsigned kind, node_state *n)
{
    const uint32_t self = n->state.self;
    const bool spent = kind == CRASH ? w->crashes++ == c->scope.crashes : w->timeouts++ == c->scope.timeouts;
    if (spent || n->down) return false;
    if (kind == CRASH) {
        n->down = true;
        dlab_log_forget(&n->state,
                        c->crash_kind == DLAB_LOG_CRASH_POWER ? n->state.flushed : n->state.length);
        return true;
    }
    if (kind == SILENCE) {
        if (dlab_log_set_has(w->control.fenced, self)) return false;
        dlab_log_fence(&c->rules, &w->control, self);
        return true;
    }
    if (w->control.leader == DLAB_LOG_NOBODY || w->control.leader == self) return false;
    dlab_log_replica *leader = &w->nodes[w->control.leader].state;
    return dlab_log_set_has(leader->isr, self) && leader->fetched[self] < leader->length &&
           dlab_log_alter(&c->rules, leader, &w->control, leader->isr & ~(1u << self));
}

static bool act(const config *c, world *w, unsigned kind, node_state *n, uint32_t offered)
{
    const bool fenced = dlab_log_set_has(w->control.fenced, n->state.self);
    switch (kind) {
    case PRODUCE: return produce(c, w, n, offered);
    case FETCH: return fetch_from_leader(c, w, n);
    case LEARN:
        if (n->down) return false;
        dlab_log_learn(&c->rules, &n->state, &w->control);
        return true;
    case RECEIVE:
        if (!n->answered) return false;
        dlab_log_take_copy(&n->state, n->log, &n->copy, w->nodes[n->state.leader].log);
        n->answered = false;
        return true;
    case FLUSH:
        if (n->state.flushed == n->state.length) return false;
        n->state.flushed = n->state.length;
        return true;
    case NOTICE:
        if (!n->down || fenced) return false;
        dlab_log_fence(&c->rules, &w->control, n->state.self);
        return true;
    case RETURN:
        if (!fenced) return false;
        dlab_log_unfence(&c->rules, &w->control, n->state.self,
                         n->down && c->crash_kind != DLAB_LOG_CRASH_CLEAN);
        n->down = false;
        return true;
    default: return inject_fault(c, w, kind, n);
    }
}

/* Apply what follows from an action without a further choice: flushes, acknowledgements and commits. Clear
 * what no longer matters, so that equal states have equal bytes. */
static void conclude(const config *c, world *w, node_state *n, uint32_t epoch_before)
{
    const bool power_may_fail = c->crash_kind == DLAB_LOG_CRASH_POWER && w->crashes < c->scope.crashes;
    if (!power_may_fail || n->state.length - n->state.flushed >= c->flush_after)
        n->state.flushed = n->state.length;
    if (n->state.epoch != epoch_before || fetch_source(w, n) == NULL) n->answered = false;
    if (!n->answered) n->copy = (dlab_log_copy){ 0 };
    for (uint32_t i = n->state.length; i < ENTRIES; i++) n->log[i] = (dlab_log_entry){ 0 };
    for (uint32_t b = 0; b < c->scope.operations; b++) {
        if (n->waiting[b] == 0) continue;
        const dlab_log_answer answer =
            dlab_log_verdict(&c->rules, &n->state, c->acks, epoch_before, n->waiting[b]);
        if (answer == DLAB_LOG_IS_WRITTEN) w->acknowledged |= 1u << b;
        if (answer != DLAB_LOG_IS_WAITING) n->waiting[b] = 0;
    }
    for (; w->committed_count < n->state.watermark; w->committed_count++)
        w->committed[w->committed_count] = n->log[w->committed_count];
}

static unsigned kind_of(dlab_choice action) { return dlab_choice_kind(action) - DLAB_CHOICE_PRIVATE; }
static uint32_t batch_of(dlab_choice action) { return (uint32_t)(dlab_choice_what(action) >> 16); }
static uint32_t actor(const dlab_machine *m, dlab_choice action)
{
    (void)m;
    return (uint32_t)(action & 0xffff);
}

/* Compute the state after an action. Returns false if the action is impossible or changes nothing. */
static bool successor(const dlab_machine *m, const world *before, dlab_choice action, world *w)
{
    const config *c = m->config;
    *w = *before;
    if (!act(c, w, kind_of(action), &w->nodes[actor(m, action)], batch_of(action))) return false;
    for (uint32_t i = 0; i < c->rules.replicas; i++)
        conclude(c, w, &w->nodes[i], before->nodes[i].state.epoch);
    return memcmp(w, before, sizeof *w) != 0;
}

static uint32_t actions(const dlab_machine *m, const void *state, dlab_choice *out)
{
    const config *c = m->config;
    const world before = unpack_state(state);
    world next;
    uint32_t count = 0;
    for (unsigned kind = 0; kind < KINDS; kind++)
        for (uint32_t i = 0; i < c->rules.replicas; i++)
            for (uint32_t b = 0; b < (kind == PRODUCE ? c->scope.operations : 1); b++) {
                const dlab_choice action = dlab_choice_at(DLAB_CHOICE_PRIVATE + kind, i, b);
                if (successor(m, &before, action, &next)) out[count++] = action;
            }
    return count;
}

static int step(const dlab_machine *m, void *state, dlab_choice action, dlab_chooser *chooser)
{
    const world before = unpack_state(state);
    world next;
    (void)chooser;
    if (successor(m, &before, action, &next)) pack_state(&next, state);
    return DLAB_OK;
}

static int check_node(const config *c, const world *w, const node_state *n)
{
    const bool leads = dlab_log_leads(&n->state) && n->state.epoch == w->control.epoch;
    uint32_t held = 0;
    for (uint32_t i = 0; i < n->state.length; i++) {
        if (c->idempotent && n->log[i].batch != i) return DLAB_LOG_IN_SEQUENCE;
        held |= 1u << n->log[i].batch;
    }
    for (uint32_t i = 0; i < (leads ? w->committed_count : n->state.watermark); i++)
        if (i >= n->state.length || !dlab_log_same(&n->log[i], &w->committed[i])) return DLAB_LOG_PREFIX;
    if (leads && (w->acknowledged & ~held) != 0) return DLAB_LOG_ACKNOWLEDGED_KEPT;
    return leads && dlab_log_readable(&c->rules, &n->state) > w->committed_count ? DLAB_LOG_READS_COMMITTED
                                                                                 : -1;
}

static int violated_invariant(const dlab_machine *m, const void *state)
{
    const config *c = m->config;
    const world w = unpack_state(state);
    int broken = -1;
    for (uint32_t i = 0; i < c->rules.replicas && broken < 0; i++) broken = check_node(c, &w, &w.nodes[i]);
    return broken;
}

static bool fault(const dlab_machine *m, dlab_choice action)
{
    (void)m;
    return kind_of(action) >= CRASH;
}

static void describe(const dlab_machine *m, dlab_choice action, char *text, size_t size)
{
    const char *words = kind_of(action) < KINDS ? DLAB_NAMES(ACTIONS)[kind_of(action)] : "?";
    if (kind_of(action) == PRODUCE)
        (void)snprintf(text, size, "broker %u %s %u", actor(m, action), words, batch_of(action));
    else (void)snprintf(text, size, "broker %u %s", actor(m, action), words);
}

static int valid(const dlab_machine *m, dlab_error *err)
{
    const config *c = m->config;
    if (dlab_machine_within(m, "replication_factor", c->rules.replicas, 1, REPLICAS, err)) return err->code;
    if (dlab_machine_within(m, "crashes + timeouts", (uint32_t)(c->scope.crashes + c->scope.timeouts), 0,
                            FAULTS, err))
        return err->code;
    return dlab_machine_within(m, "operations", (uint32_t)c->scope.operations, 1, BATCHES, err);
}

int dlab_log_machine(const dlab_log_params *p, int32_t bug, dlab_target *out, dlab_arena *arena,
                     dlab_error *err)
{
    static const char *const invariants[] = { DLAB_LOG_BROKER_INVARIANTS(DLAB_NAME_) NULL };
    config *c = dlab_arena_alloc(arena, 1, sizeof *c, err);
    if (c == NULL) return err->code;
    *c = (config){ .rules = dlab_log_rules_of(p, bug),
                   .flush_after =
                       p->flush == DLAB_LOG_FLUSH_MESSAGES ? (uint32_t)p->flush_messages : UINT32_MAX,
                   .acks = p->acks,
                   .crash_kind = p->crash_kind,
                   .idempotent = dlab_log_idempotent(p) };
    out->scope = &c->scope;
    out->machine = (dlab_machine){
        .name = "partition",
        .config = c,
        .size = WORDS,
        .actions_max = REPLICAS * (KINDS + BATCHES),
        .processes = c->rules.replicas,
        .valid = valid,
        .init = init,
        .actions = actions,
        .step = step,
        .check = violated_invariant,
        .promises = invariants,
        .describe = describe,
        .actor = actor,
        .unordered = true,
        .scope_entries = "timeouts operations crashes",
        .requests = "Each operation is a batch of one record for one partition, which may reach any leader "
                    "again and again until it is acknowledged.",
        .caveat = "This search shares only the rules of the brokers and the controller with the simulation; "
                  "the code that orders their steps is its own, and the producer's code is not searched.",
        .fault = fault
    };
    return DLAB_OK;
}
