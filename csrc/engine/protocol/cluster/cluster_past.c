/* See cluster.h. Checks linearizability inside a search. The state holds the clients' operations and, for
 * each, the operations that had returned before it began. Only this partial order matters (Herlihy and Wing,
 * 1990), so schedules that differ only in other events lead to the same state. */
#include "engine/protocol/cluster/cluster_internal.h"

enum { OPERATIONS = CLIENTS_MAX * EACH_MAX, KEYS_MAX = 4 };

int dlab_past_note(past *p, const dlab_client_rules *rules, uint32_t client, const dlab_client *state,
                   unsigned kind)
{
    if (client >= CLIENTS_MAX || state->sequence == 0 || state->sequence > EACH_MAX || state->key >= KEYS_MAX)
        return DLAB_ELIMIT;
    operation *a = &p->operations[client * EACH_MAX + state->sequence - 1];
    if (kind == rules->notes + DLAB_CLIENT_INVOKED) {
        *a = (operation){
            .status = ASKED_OPEN, .kind = (uint8_t)state->kind, .key = state->key, .value = state->value
        };
        for (uint32_t k = 0; k < OPERATIONS; k++)
            if (p->operations[k].status == ASKED_ANSWERED) a->after |= UINT32_C(1) << k;
    } else if (kind == rules->notes + DLAB_CLIENT_ANSWERED) {
        const bool refused = state->failed && state->kind != DLAB_CLIENT_CAS; /* it has not happened */
        a->status = refused ? ASKED_NOTHING : ASKED_ANSWERED;
        a->failed = state->failed != 0;
        a->answer = state->answer;
    }
    return DLAB_OK;
}

/* Apply an operation to a register. Returns false if its result contradicts the value. An open operation may
 * have any result. */
static bool execute(const operation *a, uint64_t *value)
{
    const bool open = a->status == ASKED_OPEN;
    const uint64_t before = *value;
    if (a->kind == DLAB_CLIENT_READ) return open || a->answer == before;
    if (a->kind == DLAB_CLIENT_WRITE) {
        *value = a->value;
        return true;
    }
    const bool fits = before == a->value >> 32;
    if (fits) *value = a->value & UINT32_MAX;
    return open || (a->failed != 0) != fits;
}

/* Can the operations outside `done` be linearized? One may come next if all that returned before it began are
 * done. */
static bool can_linearize(const past *p, uint32_t answered, uint32_t done, const uint64_t *values)
{
    if ((answered & ~done) == 0) return true;
    for (uint32_t k = 0; k < OPERATIONS; k++) {
        const operation *a = &p->operations[k];
        const uint32_t bit = UINT32_C(1) << k;
        if (a->status == ASKED_NOTHING || (done & bit) != 0 || (a->after & ~done) != 0) continue;
        uint64_t next[KEYS_MAX];
        for (int i = 0; i < KEYS_MAX; i++) next[i] = values[i];
        if (execute(a, &next[a->key]) && can_linearize(p, answered, done | bit, next)) return true;
    }
    return false;
}

bool dlab_past_is_linearizable(const past *p)
{
    const uint64_t zero[KEYS_MAX] = { 0 };
    uint32_t answered = 0;
    for (uint32_t k = 0; k < OPERATIONS; k++)
        if (p->operations[k].status == ASKED_ANSWERED) answered |= UINT32_C(1) << k;
    return can_linearize(p, answered, 0, zero);
}
