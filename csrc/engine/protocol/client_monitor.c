/* Monitors the clients of a trial: their history, latency, staleness and progress. See
 * <distlab/client_watch.h>. */
#include <distlab/client_watch.h>

#include <distlab/check.h>
#include <distlab/vocabulary.h>

#include "engine/history/events.h"

#define FUNCTIONS(X) X(READ, "read") X(WRITE, "write") X(CAS, "cas")
#define NUMBER .min = -1, .max = INFINITY
const dlab_field dlab_client_event_columns[] = {
    DLAB_FIELD(dlab_client_event, time, .unit = "s", .max = INFINITY, .doc = "Time of the event."),
    DLAB_FIELD(dlab_client_event, process, NUMBER,
               .doc = "Process that runs the operation. A client whose operation has an unknown outcome goes "
                      "on as a new process."),
    DLAB_FIELD(dlab_client_event, type, .choices = DLAB_NAMES(DLAB_HISTORY_TYPES),
               .doc = "What happened to the operation."),
    DLAB_FIELD(dlab_client_event, f, .choices = DLAB_NAMES(FUNCTIONS), .doc = "Kind of operation."),
    DLAB_FIELD(dlab_client_event, key, NUMBER, .doc = "Register it is about."),
    DLAB_FIELD(dlab_client_event, value, NUMBER,
               .doc = "Value written or read; -1: unknown. Registers begin at 0."),
    DLAB_FIELD(dlab_client_event, expected, NUMBER, .doc = "Value that a cas replaces; -1: it is no cas."),
    DLAB_END,
};

const dlab_field dlab_staleness_fields[] = {
    DLAB_FIELD(dlab_staleness, stale_fraction, DLAB_MEASURED_SHARE, .label = "Stale reads",
               .doc =
                   "Fraction of reads that missed a write that had been acknowledged, to any client, before "
                   "they began. Reads without such a write do not count."),
    DLAB_FIELD(
        dlab_staleness, lost, DLAB_COUNTED, .label = "Lost writes",
        .doc =
            "Number of acknowledged writes that no read can return: an older write has the newer version."),
    DLAB_END,
};

int dlab_client_watch_open(dlab_client_watch *x, dlab_ctx *ctx)
{
    const uint32_t clients = x->rules->clients;
    x->ctx = ctx;
    x->last_answer = x->from;
    x->until = DLAB_NEVER;
    x->invoked = dlab_alloc(ctx, clients + 1, sizeof *x->invoked);
    x->process = dlab_alloc(ctx, clients + 1, sizeof *x->process);
    x->open = dlab_alloc(ctx, clients + 1, sizeof *x->open);
    if (x->staleness != NULL) {
        x->known = dlab_alloc(ctx, x->rules->keys, sizeof *x->known);
        x->least = dlab_alloc(ctx, clients + 1, sizeof *x->least);
    }
    if (ctx->err.code) return ctx->err.code;
    for (uint32_t k = 0; k < clients; k++) {
        x->process[k] = k;
        x->invoked[k] = DLAB_NEVER;
    }
    return x->keeps_history ? dlab_history_open(&x->history, ctx->arena.memory, &ctx->err) : DLAB_OK;
}

void dlab_client_watch_close(dlab_client_watch *x)
{
    if (x->history.memory != NULL) dlab_history_close(&x->history);
}

/* --- The history */

#define INLINE static inline __attribute__((always_inline))

/* The value that is written or read; -1: it is unknown. */
INLINE int64_t value_of(const dlab_client *s, int type)
{
    const int64_t read = type == DLAB_HISTORY_OK ? (int64_t)s->answer : -1;
    return s->kind == DLAB_CLIENT_READ ? read : (int64_t)(s->value & UINT32_MAX);
}

INLINE dlab_history_event event_of(const dlab_client_watch *x, int64_t now, uint32_t client,
                                   const dlab_client *s, int type)
{
    static const uint32_t functions[] = { DLAB_F_READ, DLAB_F_WRITE, DLAB_F_CAS };
    const int64_t value = value_of(s, type);
    return (dlab_history_event){ .time = now,
                                 .process = x->process[client],
                                 .key = dlab_int(s->key),
                                 .value = { .number = value < 0 ? 0 : value,
                                            .kind = value < 0 ? DLAB_VALUE_NIL : DLAB_VALUE_INT },
                                 .f = functions[s->kind - DLAB_CLIENT_READ],
                                 .type = type };
}

/* Replace the new value of a compare-and-set by the list [expected, new]. */
static __attribute__((noinline)) int add_expected(dlab_client_watch *x, const dlab_client *s,
                                                  dlab_value *value)
{
    const dlab_value pair[] = { dlab_int((int64_t)(s->value >> 32)), *value };
    return dlab_history_list(&x->history, pair, 2, value, &x->ctx->err);
}

static __attribute__((noinline)) int refuse_event(dlab_client_watch *x)
{
    return dlab_fail(&x->ctx->err, DLAB_ELIMIT, "a history holds %d events at most", DLAB_HISTORY_EVENTS);
}

/* Append an operation that is invoked now; NULL with the error set. */
INLINE dlab_operation *put_call(dlab_client_watch *x, const dlab_history_event *e)
{
    dlab_history *h = &x->history;
    if (h->events >= DLAB_HISTORY_EVENTS - 1 && refuse_event(x)) return NULL;
    dlab_operation *op = dlab_buffer_append(&h->operations, h->memory, &x->ctx->err);
    if (op != NULL) dlab_history_call(h, op, e);
    return op;
}

/* Clients are numbered, so their events are paired without the history's table of processes. */
INLINE int put_history(dlab_client_watch *x, int64_t now, uint32_t client, const dlab_client *s, int type)
{
    dlab_history *h = &x->history;
    dlab_error *err = &x->ctx->err;
    const dlab_history_event e = event_of(x, now, client, s, type);
    const uint32_t open = x->open[client];
    if (DLAB_CHECK(err, (open == 0) == (type == DLAB_HISTORY_INVOKE))) return err->code;
    if (type == DLAB_HISTORY_INVOKE) {
        dlab_operation *op = put_call(x, &e);
        if (op == NULL) return err->code;
        x->open[client] = (uint32_t)h->operations.count;
        return e.f == DLAB_F_CAS ? add_expected(x, s, &op->argument) : DLAB_OK;
    }
    if (h->events >= DLAB_HISTORY_EVENTS) return refuse_event(x);
    dlab_operation *op = DLAB_ROWS_OF(dlab_operation, h->operations) + open - 1;
    if (DLAB_CHECK(err, op->f == e.f && op->key.number == e.key.number)) return err->code;
    dlab_history_return(h, op, &e);
    x->open[client] = 0;
    return e.f == DLAB_F_CAS ? add_expected(x, s, &op->result) : DLAB_OK;
}

static __attribute__((noinline)) int put_row(dlab_client_watch *x, int64_t now, uint32_t client,
                                             const dlab_client *s, int type)
{
    const dlab_client_event e = { .time = (double)now * 1e-9,
                                  .process = x->process[client],
                                  .type = type,
                                  .f = (int32_t)s->kind - DLAB_CLIENT_READ,
                                  .key = s->key,
                                  .value = value_of(s, type),
                                  .expected = s->kind == DLAB_CLIENT_CAS ? (int64_t)(s->value >> 32) : -1 };
    if (dlab_emit(x->ctx, x->table, &e)) return x->ctx->err.code;
    return x->keeps_history ? put_history(x, now, client, s, type) : DLAB_OK;
}

INLINE int record_if_wanted(dlab_client_watch *x, int64_t now, uint32_t client, const dlab_client *s,
                            int type)
{
    if (dlab_wants(x->ctx, x->table)) return put_row(x, now, client, s, type);
    return x->keeps_history ? put_history(x, now, client, s, type) : DLAB_OK;
}

/* --- Answers */

/* Record a latency in those of two histograms that exist. Both then use the same cell index and square. */
INLINE void record(dlab_histogram *all, dlab_histogram *own, int64_t ns)
{
    if (all == NULL && own == NULL) return;
    dlab_histogram_record(all != NULL ? all : own, ns);
    if (all != NULL && own != NULL) dlab_histogram_record(own, ns);
}

static bool is_newer(const dlab_client_version *a, const dlab_client_version *b)
{
    return a->version != b->version ? a->version > b->version : a->value > b->value;
}

/* Count a stale read or a lost write. The reply is compared with the newest write that had been acknowledged,
 * to any client, when the operation began. */
static void count_stale(dlab_client_watch *x, int64_t begun, uint32_t client, const dlab_client *s)
{
    const dlab_client_version *least = &x->least[client], got = { s->version, s->answer };
    const bool reads = s->kind == DLAB_CLIENT_READ;
    if (!reads && is_newer(&got, &x->known[s->key])) x->known[s->key] = got;
    if (!dlab_client_watch_measures(x, begun)) return;
    x->staleness->stale_fraction.den += reads && least->value != 0;
    if (!is_newer(least, &got)) return;
    if (reads) x->staleness->stale_fraction.num++;
    else x->staleness->lost++;
}

INLINE void count_answer(dlab_client_watch *x, int64_t begun, int64_t now, uint32_t client,
                         const dlab_client *s)
{
    const bool reads = s->kind == DLAB_CLIENT_READ;
    if (x->staleness != NULL) count_stale(x, begun, client, s);
    x->so_far.served += !reads || !x->reads_are_easy;
    if (dlab_client_watch_measures(x, begun)) {
        x->succeeded++;
        record(x->latency, reads ? x->read_latency : x->write_latency, now - begun);
    }
    if (now < x->from || now > x->until) return;
    x->answered++;
    if (now - x->last_answer > x->gap) x->outage += now - x->last_answer;
    x->last_answer = now;
}

static void count_failure(dlab_client_watch *x, uint32_t client)
{
    x->so_far.abandoned++;
    x->given_up += dlab_client_watch_measures(x, x->invoked[client]);
}

__attribute__((noinline)) int dlab_client_watch_answered(dlab_client_watch *x, int64_t now, uint32_t client,
                                                         const dlab_client *s)
{
    if (s->failed && s->kind != DLAB_CLIENT_CAS) { /* refused: it has not happened */
        count_failure(x, client);
    } else {
        count_answer(x, x->invoked[client], now, client, s);
    }
    x->waiting -= x->invoked[client] != DLAB_NEVER;
    x->invoked[client] = DLAB_NEVER;
    return record_if_wanted(x, now, client, s, s->failed ? DLAB_HISTORY_FAIL : DLAB_HISTORY_OK);
}

__attribute__((noinline)) int dlab_client_watch_gave_up(dlab_client_watch *x, int64_t now, uint32_t client,
                                                        const dlab_client *s)
{
    x->waiting -= x->invoked[client] != DLAB_NEVER;
    count_failure(x, client);
    x->invoked[client] = DLAB_NEVER;
    if (record_if_wanted(x, now, client, s, DLAB_HISTORY_INFO)) return x->ctx->err.code;
    x->process[client] += x->rules->clients;
    return DLAB_OK;
}

__attribute__((noinline)) int dlab_client_watch_invoked(dlab_client_watch *x, int64_t now, uint32_t client,
                                                        const dlab_client *s)
{
    x->waiting += x->invoked[client] == DLAB_NEVER;
    x->invoked[client] = now;
    if (x->staleness != NULL) x->least[client] = x->known[s->key];
    return record_if_wanted(x, now, client, s, DLAB_HISTORY_INVOKE);
}

int dlab_client_watch_instant(dlab_client_watch *x, int64_t now, uint32_t client, const dlab_client *s)
{
    if (s->kind != DLAB_CLIENT_READ || s->failed || x->staleness != NULL || dlab_wants(x->ctx, x->table)) {
        if (dlab_client_watch_invoked(x, now, client, s)) return x->ctx->err.code;
        return dlab_client_watch_answered(x, now, client, s);
    }
    const dlab_history_event call = event_of(x, now, client, s, DLAB_HISTORY_INVOKE),
                             reply = event_of(x, now, client, s, DLAB_HISTORY_OK);
    count_answer(x, now, now, client, s);
    if (!x->keeps_history) return DLAB_OK;
    dlab_operation *op = put_call(x, &call);
    if (op == NULL) return x->ctx->err.code;
    dlab_history_return(&x->history, op, &reply);
    return DLAB_OK;
}

static inline int take_note(dlab_client_watch *x, int64_t now, uint32_t client, const dlab_client *s,
                            const dlab_output *o)
{
    switch (o->message.kind - x->rules->notes) {
    case DLAB_CLIENT_INVOKED: return dlab_client_watch_invoked(x, now, client, s);
    case DLAB_CLIENT_ANSWERED: return dlab_client_watch_answered(x, now, client, s);
    case DLAB_CLIENT_GAVE_UP: return dlab_client_watch_gave_up(x, now, client, s);
    default: return DLAB_OK; /* a note of the protocol's own */
    }
}

static __attribute__((noinline)) int ask_speaker(dlab_client_watch *x, const dlab_world *w, uint32_t node,
                                                 const dlab_output *o)
{
    uint32_t client = node - x->rules->servers;
    const dlab_client *s = x->speaker(x->speaker_arg, w, node, o, &client);
    return take_note(x, dlab_world_now(w), client, s, o);
}

/* The cases are not inlined, so that this saves no registers. */
int dlab_client_watch_note(dlab_client_watch *x, const dlab_world *w, uint32_t node, const dlab_output *o)
{
    if (x->speaker != NULL) return ask_speaker(x, w, node, o);
    return take_note(x, dlab_world_now(w), node - x->rules->servers, dlab_world_state(w, node), o);
}

dlab_client_progress dlab_client_watch_progress(const dlab_client_watch *x, const dlab_world *w)
{
    dlab_client_progress now = x->so_far;
    now.time = dlab_world_now(w);
    return now;
}

bool dlab_client_watch_in_vain(const dlab_client_watch *x, const dlab_world *w,
                               const dlab_client_progress *before)
{
    const int64_t half = before->time + (dlab_world_now(w) - before->time) / 2;
    bool waits = x->so_far.abandoned > before->abandoned;
    for (uint32_t k = 0; k < x->rules->clients; k++) waits = waits || x->invoked[k] <= half;
    return waits && x->so_far.served == before->served;
}

/* --- The end */

/* Charge the checker's states to the run. About ten states take 1 us. */
static bool charge(void *arg, uint64_t states) { return dlab_step(arg, states / 8 + 1) != DLAB_OK; }

static int check_history(dlab_client_watch *x, const dlab_world *w, int32_t *verdict)
{
    const int64_t now = dlab_world_now(w) < x->until ? dlab_world_now(w) : x->until;
    dlab_check_result result = { 0 };
    const dlab_check_options options = { .specification = DLAB_SPECIFICATION_CAS_REGISTER,
                                         .criterion = DLAB_CRITERION_LINEARIZABILITY,
                                         .fail_semantics = DLAB_FAIL_MISMATCH,
                                         .initial = dlab_int(0),
                                         .states_max = 10000000,
                                         .poll = charge,
                                         .poll_arg = x->ctx,
                                         .verdict_only = true };
    /* an outage that lasts to the end */
    if (now - x->last_answer > x->gap) x->outage += now - x->last_answer;
    x->last_answer = now;
    *verdict = DLAB_VERDICT_UNKNOWN;
    if (!x->keeps_history) return DLAB_OK;
    if (dlab_history_complete(&x->history, &x->ctx->err) ||
        dlab_check_history(&x->history, &options, x->ctx->arena.memory, &result, &x->ctx->err))
        return x->ctx->err.code;
    *verdict = result.verdict;
    dlab_check_result_free(&result);
    return x->seen != NULL ? dlab_client_watch_see(x) : x->ctx->err.code;
}

int dlab_client_watch_judge(dlab_client_watch *x, const dlab_world *w, int32_t *verdict)
{
    const dlab_ctx *ctx = x->ctx;
    const int code = check_history(x, w, verdict);
    if (code != DLAB_ELIMIT || ctx->steps >= ctx->steps_max) return code; /* not the memory limit */
    const dlab_error why = ctx->err;
    x->ctx->err.code = DLAB_OK;
    return dlab_fail(&x->ctx->err, code, "%s; the history is long, and check_history = false saves its check",
                     why.text);
}
