/* Two-phase commit, as the TLA+ specification TwoPhase states it (Gray and Lamport, "Consensus on Transaction
 * Commit", ACM TODS 31(1), 2006, section 3 and appendix). Messages are a set that only grows: a message may
 * be received twice, late or never. Every action of the specification is one action here, also where it
 * changes nothing: a manager that has committed may receive Commit again. */
#include "models/lab/schedule_explorer/specs/machines.h"

#include <stdio.h>
#include <string.h>

#include "engine/containers/sort.h"

enum { WORKING, PREPARED, COMMITTED, ABORTED };
enum { UNDECIDED, COMMIT, ABORT };

/* A state is one word. It holds 2 bits for each manager, the managers that the coordinator knows to be
 * prepared (KNOWN), those that have said so (SAID), the coordinator's decision, and the messages sent (COMMIT
 * | ABORT). */
enum { KNOWN = 16, SAID = 24, DECISION = 32, SENT = 40 }; /* first bit of each */
typedef uint64_t state;

/* X(CODE, the name in the specification) */
#define ACTIONS(X)                        \
    X(DECIDE_COMMIT, "TMCommit")          \
    X(DECIDE_ABORT, "TMAbort")            \
    X(HEAR_PREPARED, "TMRcvPrepared")     \
    X(PREPARE, "RMPrepare")               \
    X(CHOOSE_TO_ABORT, "RMChooseToAbort") \
    X(HEAR_COMMIT, "RMRcvCommitMsg")      \
    X(HEAR_ABORT, "RMRcvAbortMsg")
enum {
    BEFORE_FIRST = DLAB_CHOICE_PRIVATE - 1,
#define X(code, name) code,
    ACTIONS(X)
#undef X
};

static uint32_t managers_of(const dlab_machine *m) { return ((const dlab_two_phase *)m->config)->managers; }
static unsigned part(state s, unsigned first) { return (unsigned)(s >> first) & 255u; }
static unsigned has(state s, unsigned first, uint32_t i) { return (unsigned)(s >> (first + i)) & 1u; }
static unsigned manager(state s, uint32_t i) { return (unsigned)(s >> 2 * i) & 3u; }
static state with_manager(state s, uint32_t i, unsigned now)
{
    return (s & ~((state)3 << 2 * i)) | (state)now << 2 * i;
}

static void init(const dlab_machine *m, void *s)
{
    (void)m;
    (void)s;
}

static uint32_t actions(const dlab_machine *m, const void *state_, dlab_choice *out)
{
    const state s = *(const state *)state_;
    const uint32_t managers = managers_of(m);
    const bool undecided = part(s, DECISION) == UNDECIDED;
    uint32_t n = 0;
    if (undecided) {
        if (part(s, KNOWN) == (1u << managers) - 1) out[n++] = dlab_choice_of(DECIDE_COMMIT, 0);
        out[n++] = dlab_choice_of(DECIDE_ABORT, 0);
    }
    for (uint32_t i = 0; i < managers; i++) {
        if (undecided && has(s, SAID, i)) out[n++] = dlab_choice_of(HEAR_PREPARED, i);
        if (manager(s, i) == WORKING) {
            out[n++] = dlab_choice_of(PREPARE, i);
            out[n++] = dlab_choice_of(CHOOSE_TO_ABORT, i);
        }
        if ((part(s, SENT) & COMMIT) != 0) out[n++] = dlab_choice_of(HEAR_COMMIT, i);
        if ((part(s, SENT) & ABORT) != 0) out[n++] = dlab_choice_of(HEAR_ABORT, i);
    }
    return n;
}

static state decide(state s, unsigned decision)
{
    return s | (state)decision << DECISION | (state)decision << SENT;
}

static int step(const dlab_machine *m, void *state_, dlab_choice action, dlab_chooser *chooser)
{
    const uint32_t i = (uint32_t)dlab_choice_what(action);
    state s = *(const state *)state_;
    (void)m;
    (void)chooser;
    switch (dlab_choice_kind(action)) {
    case DECIDE_COMMIT: s = decide(s, COMMIT); break;
    case DECIDE_ABORT: s = decide(s, ABORT); break;
    case HEAR_PREPARED: s |= (state)1 << (KNOWN + i); break;
    case PREPARE: s = with_manager(s, i, PREPARED) | (state)1 << (SAID + i); break;
    case HEAR_COMMIT: s = with_manager(s, i, COMMITTED); break;
    default: s = with_manager(s, i, ABORTED);
    }
    *(state *)state_ = s;
    return DLAB_OK;
}

static const char *const invariants[] = { "no manager commits while another aborts", NULL };

static int check(const dlab_machine *m, const void *state_)
{
    const unsigned all = (unsigned)(*(const state *)state_ & 0xffffu), low = all & 0x5555u,
                   high = all >> 1 & 0x5555u;
    (void)m;
    return (high & ~low) != 0 && (high & low) != 0 ? 0 : -1;
}

static inline bool is_lower(const uint8_t *a, const uint8_t *b) { return *a < *b; }
DLAB_DEFINE_SORT(sort_keys, uint8_t, is_lower);

/* Managers are interchangeable: sort them by all that is known of each. */
static size_t canonical(const dlab_machine *m, const void *state_, void *out)
{
    const uint32_t managers = managers_of(m);
    const state s = *(const state *)state_;
    state sorted = s >> DECISION << DECISION;
    uint8_t keys[DLAB_MANAGERS_MAX];
    for (uint32_t i = 0; i < managers; i++)
        keys[i] = (uint8_t)(manager(s, i) << 2 | has(s, KNOWN, i) << 1 | has(s, SAID, i));
    sort_keys_insert(keys, managers);
    for (uint32_t i = 0; i < managers; i++)
        sorted |= (state)(keys[i] >> 2) << 2 * i | (state)has(keys[i], 0, 1) << (KNOWN + i) |
                  (state)has(keys[i], 0, 0) << (SAID + i);
    memcpy(out, &sorted, sizeof sorted);
    return sizeof sorted;
}

static void describe(const dlab_machine *m, dlab_choice action, char *text, size_t size)
{
    static const char *const names[] = {
#define X(code, name) name,
        ACTIONS(X)
#undef X
    };
    const unsigned kind = dlab_choice_kind(action) - DLAB_CHOICE_PRIVATE;
    (void)m;
    if (kind <= DECIDE_ABORT - DLAB_CHOICE_PRIVATE) (void)snprintf(text, size, "%s", names[kind]);
    else (void)snprintf(text, size, "%s(%u)", names[kind], (unsigned)dlab_choice_what(action));
}

/* The coordinator is process 0. */
static uint32_t actor(const dlab_machine *m, dlab_choice action)
{
    (void)m;
    return dlab_choice_kind(action) <= HEAR_PREPARED ? 0 : 1 + (uint32_t)dlab_choice_what(action);
}

/* The coordinator touches only its own variables and adds messages, which disables nothing, so its actions
 * commute with those of managers. Among its own actions, only receiving Prepared from two managers commutes,
 * because a decision ends the receiving. Managers write only their own variables, but the invariant looks at
 * who has committed or aborted, so their order can matter to it. Two managers' actions therefore commute only
 * if one is RMPrepare, which the invariant does not see. */
static bool independent(const dlab_machine *m, dlab_choice a, dlab_choice b)
{
    const uint32_t first = actor(m, a), second = actor(m, b);
    if (first != second)
        return first == 0 || second == 0 || dlab_choice_kind(a) == PREPARE || dlab_choice_kind(b) == PREPARE;
    return a != b && dlab_choice_kind(a) == HEAR_PREPARED && dlab_choice_kind(b) == HEAR_PREPARED;
}

static int valid(const dlab_machine *m, dlab_error *err)
{
    return dlab_machine_within(m, "managers", managers_of(m), 1, DLAB_MANAGERS_MAX, err);
}

dlab_machine dlab_two_phase_machine(const dlab_two_phase *config)
{
    return (dlab_machine){ .name = "two_phase_commit",
                           .config = config,
                           .size = sizeof(state),
                           .actions_max = 2 + 5 * DLAB_MANAGERS_MAX,
                           .processes = 1 + config->managers,
                           .valid = valid,
                           .init = init,
                           .actions = actions,
                           .step = step,
                           .check = check,
                           .promises = invariants,
                           .describe = describe,
                           .canonical = canonical,
                           .actor = actor,
                           .unordered = true,
                           .independent = independent };
}
