/* A consumer group for the explorer: the steps of group.h in every order, on partitions that already hold
 * their records. Auto-commit may run in any poll. Between any two steps, a consumer may crash or be restarted
 * (`crashes` of the scope), miss its poll interval (`timeouts`), or lose its session without noticing
 * (`partitions`). */
#include <stdio.h>

#include "models/messaging/partitioned_log/group/consumers.h"
#include "models/messaging/partitioned_log/group/index.h"

enum { CONSUMERS_MAX = 4, PARTITIONS_MAX = 6, RECORDS_MAX = 8 };
_Static_assert((int)PARTITIONS_MAX <= DLAB_GROUP_FEW_CURSORS, "marks need an index");

/* The steps of the loop come first, in the order of dlab_group_step. Faults come last. */
#define ACTIONS(X)                                                        \
    X(FETCH, "polls")                                                     \
    X(PROCESS, "processes a record")                                      \
    X(COMMIT, "commits its batch")                                        \
    X(PREPARE, "prepares to join")                                        \
    X(JOIN, "joins the group")                                            \
    X(SYNC, "takes its assignment")                                       \
    X(CLOSE, "shuts down")                                                \
    X(AUTO_COMMIT, "commits automatically")                               \
    X(SEND_HEARTBEAT, "sends a heartbeat")                                \
    X(START_CONSUMER, "starts")                                           \
    X(EXPIRE, "is removed after its session timeout")                     \
    X(END_GATHERING, "the coordinator stops waiting for further members") \
    X(STOP_CONSUMER, "is asked to restart")                               \
    X(CRASH_CONSUMER, "crashes")                                          \
    X(OVERDUE, "exceeds its poll interval") X(CUT_OFF, "loses its session without noticing")
#define INVARIANTS(X) DLAB_LOG_GROUP_INVARIANTS(X) X(SETTLES, "group_settles")
enum { ACTIONS(DLAB_CODE) ACTION_KINDS };
enum { ONE_OWNER, NOTHING_SKIPPED, NOTHING_REPEATED, SETTLES };
_Static_assert((int)CLOSE == (int)DLAB_GROUP_CLOSE, "the steps of the loop keep their numbers");

typedef struct scope {
    dlab_group_rules rules;
    int32_t intended_commit; /* the commit mode without the planted bug */
    int64_t records, poll_records;
    dlab_scope faults;
} scope;

/* What the invariants need to know. In a state of the search, the state of the protocol follows this
 * struct. */
typedef struct accounts {
    _Alignas(int64_t) uint8_t done[PARTITIONS_MAX]; /* a bit for each record */
    uint8_t crashes, timeouts, cuts;
    bool disturbed, shared, repeated;
} accounts;

static void on_update(void *listener, dlab_group_update update, uint32_t c, uint32_t p, int64_t value)
{
    accounts *seen = listener;
    (void)c;
    seen->shared |= update == DLAB_GROUP_SHARED;
    if (update != DLAB_GROUP_EFFECT) return;
    seen->repeated |= seen->done[p] >> value & 1;
    seen->done[p] |= (uint8_t)(1u << value);
}

static dlab_group group_of(const dlab_machine *m, const void *state)
{
    const scope *s = m->config;
    dlab_group g = { .rules = s->rules, .report = on_update, .listener = (void *)state };
    dlab_group_bind(&g, (accounts *)g.listener + 1);
    return g;
}

static dlab_choice action_of(unsigned kind, uint32_t c, uint32_t session)
{
    return dlab_choice_of(DLAB_CHOICE_PRIVATE + kind, c | session << 8);
}
static unsigned kind_of(dlab_choice action) { return dlab_choice_kind(action) - DLAB_CHOICE_PRIVATE; }
static uint32_t session_of(dlab_choice action) { return (uint32_t)(action >> 8 & 255); }

static uint32_t actor(const dlab_machine *m, dlab_choice action)
{
    (void)m;
    return (uint32_t)(action & 255);
}

static bool fault(const dlab_machine *m, dlab_choice action)
{
    (void)m;
    return kind_of(action) >= STOP_CONSUMER;
}

static void init(const dlab_machine *m, void *state)
{
    dlab_group g = group_of(m, state);
    dlab_group_begin(&g, g.rules.consumers);
}

static uint32_t ordinary_actions(const scope *s, const dlab_group *g, dlab_choice *out)
{
    uint32_t n = 0;
    for (uint32_t c = 0; c < g->rules.consumers; c++) {
        const dlab_group_step next = dlab_group_next(g, c);
        bool unread = false;
        for (uint32_t i = 0; i < g->members[c].owned; i++)
            unread |= dlab_group_cursors(g, c)[i].fetched < s->records;
        if (next == DLAB_GROUP_FETCH ? unread : next != DLAB_GROUP_WAIT) out[n++] = action_of(next, c, 0);
        if (next == DLAB_GROUP_FETCH && g->rules.commit == DLAB_COMMIT_AUTO && dlab_group_uncommitted(g, c))
            out[n++] = action_of(AUTO_COMMIT, c, 0);
        if (dlab_group_has_update(g, c)) out[n++] = action_of(SEND_HEARTBEAT, c, 0);
        if (!g->members[c].running) out[n++] = action_of(START_CONSUMER, c, 0);
        for (uint32_t session = DLAB_GROUP_SESSIONS * c; session < DLAB_GROUP_SESSIONS * (c + 1); session++)
            if (dlab_group_abandoned(g, session)) out[n++] = action_of(EXPIRE, c, session);
    }
    if (g->barrier->gathering) out[n++] = action_of(END_GATHERING, g->rules.consumers, 0);
    return n;
}

static uint32_t actions(const dlab_machine *m, const void *state, dlab_choice *out)
{
    const scope *s = m->config;
    const accounts *seen = state;
    const dlab_group g = group_of(m, state);
    uint32_t n = ordinary_actions(s, &g, out);
    for (uint32_t c = 0; c < g.rules.consumers; c++) {
        const dlab_group_member *member = &g.members[c];
        const bool may_end = member->running && seen->crashes < s->faults.crashes;
        if (may_end) out[n++] = action_of(CRASH_CONSUMER, c, 0);
        if (may_end && !member->closing) out[n++] = action_of(STOP_CONSUMER, c, 0);
        if (!member->enrolled || member->silent) continue;
        if (dlab_group_in_batch(member) && seen->timeouts < s->faults.timeouts)
            out[n++] = action_of(OVERDUE, c, 0);
        if (g.sessions[member->session].open && seen->cuts < s->faults.partitions)
            out[n++] = action_of(CUT_OFF, c, member->session);
    }
    return n;
}

static void poll_records(const scope *s, dlab_group *g, uint32_t c)
{
    int64_t capacity = s->poll_records;
    dlab_group_cursor *k = dlab_group_cursors(g, c);
    for (uint32_t i = 0; i < g->members[c].owned; i++)
        for (; capacity > 0 && k[i].fetched < s->records; capacity--) k[i].fetched++;
    dlab_group_take(g, c, DLAB_GROUP_FETCH);
}

static int step(const dlab_machine *m, void *state, dlab_choice action, dlab_chooser *chooser)
{
    accounts *seen = state;
    dlab_group g = group_of(m, state);
    const uint32_t c = actor(m, action);
    (void)chooser;
    if (kind_of(action) == OVERDUE) seen->timeouts++;
    else if (kind_of(action) == CUT_OFF) seen->cuts++;
    else if (fault(m, action)) seen->crashes++;
    seen->disturbed |= kind_of(action) > STOP_CONSUMER;
    switch (kind_of(action)) {
    case FETCH: poll_records(m->config, &g, c); break;
    case AUTO_COMMIT: dlab_group_commit(&g, c); break;
    case SEND_HEARTBEAT: dlab_group_heartbeat(&g, c); break;
    case START_CONSUMER: g.members[c].running = true; break;
    case EXPIRE:
    case CUT_OFF: dlab_group_expire(&g, session_of(action)); break;
    case END_GATHERING: dlab_group_gathered(&g); break;
    case STOP_CONSUMER: g.members[c].closing = true; break;
    case CRASH_CONSUMER: dlab_group_crash(&g, c); break;
    case OVERDUE: dlab_group_overdue(&g, c); break;
    default: dlab_group_take(&g, c, (dlab_group_step)kind_of(action));
    }
    return DLAB_OK;
}

/* Is there a record below the committed offset that is neither processed nor in a consumer's batch? */
static bool skipped(const dlab_group *g, const accounts *seen)
{
    unsigned held[PARTITIONS_MAX] = { 0 };
    for (uint32_t c = 0; c < g->rules.consumers; c++)
        for (uint32_t i = 0; i < g->members[c].owned; i++) {
            const dlab_group_cursor *k = &dlab_group_cursors(g, c)[i];
            held[k->partition] |= (1u << k->fetched) - (1u << k->position);
        }
    for (uint32_t p = 0; p < g->rules.partitions; p++)
        if (((1u << g->committed[p]) - 1) & ~(held[p] | seen->done[p])) return true;
    return false;
}

static bool balanced(const dlab_group *g)
{
    const uint32_t share = g->rules.partitions / g->rules.consumers;
    uint32_t owned = 0;
    for (uint32_t c = 0; c < g->rules.consumers; c++) {
        if (g->members[c].owned < share || g->members[c].owned > share + 1) return false;
        owned += g->members[c].owned;
    }
    return owned == g->rules.partitions;
}

static int violated_invariant(const dlab_machine *m, const void *state)
{
    const scope *s = m->config;
    const accounts *seen = state;
    const dlab_group g = group_of(m, state);
    const bool may_skip = seen->disturbed && s->intended_commit == DLAB_COMMIT_BEFORE;
    const bool may_repeat = seen->disturbed && (s->intended_commit == DLAB_COMMIT_AUTO ||
                                                s->intended_commit == DLAB_COMMIT_AFTER);
    dlab_choice possible[CONSUMERS_MAX * ACTION_KINDS];
    if (seen->shared) return ONE_OWNER;
    if (!may_skip && skipped(&g, seen)) return NOTHING_SKIPPED;
    if (!may_repeat && seen->repeated) return NOTHING_REPEATED;
    return balanced(&g) || ordinary_actions(s, &g, possible) > 0 ? -1 : SETTLES;
}

static const char *const *const words = DLAB_NAMES(ACTIONS);
static const char *const *const invariants = DLAB_NAMES(INVARIANTS);

static void describe(const dlab_machine *m, dlab_choice action, char *text, size_t size)
{
    const unsigned kind = kind_of(action);
    if (kind == END_GATHERING) (void)snprintf(text, size, "%s", words[kind]);
    else
        (void)snprintf(text, size, "consumer %u %s", actor(m, action),
                       kind < ACTION_KINDS ? words[kind] : "?");
}

int dlab_group_machine(const dlab_consumers_params *p, int32_t bug, dlab_target *target, dlab_arena *arena,
                       dlab_error *err)
{
    const uint32_t partitions = (uint32_t)p->group_partitions;
    scope *s = dlab_arena_alloc(arena, 1, sizeof *s, err);
    if (s == NULL) return err->code;
    *s = (scope){
        dlab_consumers_rules(p, partitions, bug), p->commit, p->group_records, p->poll_records, { 0 }
    };
    *target = (dlab_target){ .scope = &s->faults };
    dlab_machine *out = &target->machine;
    *out =
        (dlab_machine){ .name = "consumer group",
                        .config = s,
                        .size = sizeof(accounts) + dlab_group_bytes(&(dlab_group){ .rules = s->rules }),
                        .actions_max = CONSUMERS_MAX * ACTION_KINDS,
                        .processes = s->rules.consumers + 1,
                        .init = init,
                        .actions = actions,
                        .step = step,
                        .check = violated_invariant,
                        .promises = invariants,
                        .describe = describe,
                        .actor = actor,
                        .unordered = true,
                        .scope_entries = "timeouts crashes partitions",
                        .requests = "There are no producers: the consumers poll `group_partitions` "
                                    "partitions that hold `group_records` records each.",
                        .caveat = "This search shares only the rules of the consumer group with the "
                                  "simulation; the code that orders polls, heartbeats and faults is its own.",
                        .fault = fault,
                        .ends = true };
    if (dlab_machine_within(out, "consumers", s->rules.consumers, 1, CONSUMERS_MAX, err) ||
        dlab_machine_within(out, "group_records", (uint32_t)s->records, 1, RECORDS_MAX, err))
        return err->code;
    return dlab_machine_within(out, "group_partitions", partitions, 1, PARTITIONS_MAX, err);
}
