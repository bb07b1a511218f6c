/* The core of atomic commit: the log, recovery, dispatch of inputs to the roles, and the invariants. */
#include "models/transactions/atomic_commit/internal.h"

enum { DIRTY_MAX = 256, RECOVERED_MAX = 8 }; /* records in one write; transactions resumed in one step */

#define REQUESTS(X) X(ASK_COMMIT, "commit", "transaction", "flags")

const dlab_trace_schema dlab_atomic_commit_schema = {
    .messages = DLAB_LABELS(COMMIT_MESSAGES),
    .timers = DLAB_LABELS(COMMIT_TIMERS),
    .requests = DLAB_LABELS(REQUESTS),
    .applies = DLAB_LABELS(COMMIT_STATES),
    .notes = DLAB_LABELS(COMMIT_NOTES),
    .states = DLAB_LABELS(COMMIT_STATES),
    .roles = (const char *const[]){ "coordinator", "participant", NULL },
    .invariants = DLAB_NAMES(COMMIT_INVARIANTS),
    .coins = (const char *const[]){ "a participant votes no", "the node crashes", "the message is lost",
                                    "the network splits", "the node is cut off", NULL },
};

static void flush(const step_context *t, bool async, unsigned what)
{
    commit_head *h = t->head;
    dlab_persist(t->out, h->dirty_from * sizeof *t->record, (h->dirty_to - h->dirty_from) * sizeof *t->record,
                 async, what);
    h->dirty_from = h->dirty_to = 0;
}

void dlab_atomic_commit_log(const step_context *t, unsigned what, bool forced)
{
    commit_head *h = t->head;
    if (h->dirty_to != 0 && (t->id >= h->dirty_from + DIRTY_MAX || t->id + DIRTY_MAX < h->dirty_to))
        flush(t, true, 0);
    if (h->dirty_to == 0 || t->id < h->dirty_from) h->dirty_from = t->id;
    if (t->id >= h->dirty_to) h->dirty_to = t->id + 1;
    if (forced) flush(t, false, what);
}

/* After a restart, take the locks of all transactions in doubt before any message is handled. */
static void restart(const step_context *t)
{
    t->head->begun = t->rules->transactions;
    for (uint32_t id = 0; id < t->rules->transactions; id++) {
        const dlab_atomic_commit_record *r = &t->records[id];
        if (!dlab_atomic_commit_in_doubt(r->state)) continue;
        t->works[id].recovered = 1;
        if (t->node == COMMIT_HOT_NODE && r->flag) t->head->holder = id + 1;
    }
}

static void recover(const step_context *t, bool participant)
{
    commit_head *h = t->head;
    for (uint32_t resumed = 0; h->scanned < t->rules->transactions && resumed < RECOVERED_MAX;) {
        const step_context one = context_for(t, h->scanned++);
        resumed += participant ? dlab_atomic_commit_participant_recovers(&one)
                               : dlab_atomic_commit_coordinator_recovers(&one);
    }
    if (h->scanned < t->rules->transactions) dlab_set_timer(t->out, TIMER_RECOVERY, 0, 0);
}

static void step(const dlab_core *core, uint32_t node, void *state, const dlab_input *in, dlab_outputs *out)
{
    const dlab_atomic_commit_rules *r = core->config;
    const bool participant = dlab_atomic_commit_is_participant(r, node);
    commit_head *head = (commit_head *)(void *)((unsigned char *)state + core->durable);
    step_context t = {
        .rules = r, .out = out, .head = head, .records = state, .works = (void *)(head + 1), .node = node
    };
    if (in->kind == DLAB_ON_MESSAGE && !in->message->corrupt) {
        t = context_for(&t, message_transaction(in->message));
        if (participant) dlab_atomic_commit_participant_receives(&t, in->message);
        else if (r->protocol == COMMIT_PAXOS) dlab_atomic_commit_acceptor_receives(&t, in->message);
        else dlab_atomic_commit_coordinator_receives(&t, in->message);
    } else if (in->kind == DLAB_ON_REQUEST) {
        if (r->numbers_itself && head->begun == r->transactions) return;
        t = context_for(&t, r->numbers_itself ? head->begun++ : message_transaction(in->message));
        dlab_atomic_commit_begin(&t, request_flags(in->message));
    } else if (in->kind == DLAB_ON_TIMER && in->timer == TIMER_TIMEOUT) {
        t = context_for(&t, (uint32_t)in->ticket - 1);
        if (participant) dlab_atomic_commit_participant_times_out(&t);
        else dlab_atomic_commit_coordinator_times_out(&t);
    } else if (in->kind == DLAB_ON_TIMER || (in->kind == DLAB_ON_START && in->restarted)) {
        if (in->kind == DLAB_ON_START) restart(&t);
        recover(&t, participant);
    } else if (in->kind == DLAB_ON_PERSISTED && in->status != DLAB_DISK_OK) {
        dlab_die(out, r->timeout_ns, r->timeout_ns); /* the write failed */
    }
}

/* --- Invariants */

typedef struct ghost {
    uint32_t broken;           /* the invariant + 1 that was violated since the last check; 0: none */
    uint32_t holder, previous; /* of the hot row, from 1 */
    struct outcome_votes {
        uint32_t voted, outcomes; /* a bit for each participant, and for each outcome */
    } of[];
} ghost;

static void observe(const dlab_core *core, void *ghost_, uint32_t node, const dlab_output *o)
{
    const dlab_atomic_commit_rules *r = core->config;
    ghost *g = ghost_;
    const unsigned what = o->message.kind, both = 1u << IS_COMMITTED | 1u << IS_ABORTED;
    const uint32_t id = message_transaction(&o->message);
    struct outcome_votes *p = &g->of[id];
    if (what == IS_PREPARED) {
        p->voted |= UINT32_C(1) << (node - 1);
        if (!needs_hot_row(&o->message) || g->holder == id + 1) return;
        g->previous = g->holder;
        g->holder = id + 1;
    } else if ((p->outcomes >> what & 1u) == 0) {
        p->outcomes |= 1u << what;
        if (p->outcomes == both) g->broken = BROKEN_AGREEMENT + 1;
        else if (what == IS_COMMITTED && (uint32_t)__builtin_popcount(p->voted) != r->participants)
            g->broken = BROKEN_VOTES + 1;
    }
}

static int take_violation(const dlab_core *core, const dlab_view *view)
{
    ghost *g = view->ghost;
    const dlab_atomic_commit_record *records = dlab_view_node(view, COMMIT_HOT_NODE);
    const bool shared = g->previous != 0 && dlab_atomic_commit_in_doubt(records[g->previous - 1].state) &&
                        dlab_atomic_commit_in_doubt(records[g->holder - 1].state);
    const int broken = g->broken == 0 && shared ? BROKEN_LOCK : (int)g->broken - 1;
    (void)core;
    g->broken = g->previous = 0;
    return broken;
}

static uint32_t role(const dlab_core *core, uint32_t node)
{
    return dlab_atomic_commit_is_participant(core->config, node);
}

static uint32_t lane(const dlab_core *core, uint32_t node, const void *state, uint32_t *transaction,
                     uint64_t *unused)
{
    (void)core;
    (void)node;
    *transaction = 0;
    *unused = 0;
    return ((const dlab_atomic_commit_record *)state)->state;
}

static uint32_t leader(const dlab_core *core, const dlab_view *view)
{
    (void)core;
    return view->running[0] ? 0 : DLAB_NO_NODE;
}

dlab_core dlab_atomic_commit_core(const dlab_atomic_commit_rules *r)
{
    const uint32_t nodes = r->participants + r->coordinators;
    const size_t durable = (r->transactions * sizeof(dlab_atomic_commit_record) + 7) & ~(size_t)7;
    return (dlab_core){ .name = "transactions.atomic_commit",
                        .config = r,
                        .nodes = nodes,
                        .timers = 2,
                        .state_bytes = durable + sizeof(commit_head) + r->transactions * sizeof(commit_work),
                        .durable = durable,
                        .ghost_bytes = sizeof(ghost) + r->transactions * sizeof(struct outcome_votes),
                        .outputs_max = RECOVERED_MAX * (nodes + 10),
                        .bytes_max = nodes * (uint32_t)sizeof(commit_vote),
                        .body_max = sizeof(commit_vote),
                        .schema = &dlab_atomic_commit_schema,
                        .step = step,
                        .observe = observe,
                        .check = take_violation,
                        .role = role,
                        .lane = r->transactions == 1 ? lane : NULL,
                        .leader = leader };
}
