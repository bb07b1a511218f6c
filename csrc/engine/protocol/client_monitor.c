/* Monitors the clients of a trial: their history, latency, staleness and progress. See
 * <distlab/client_watch.h>. */
#include <distlab/client_watch.h>

#include <distlab/check.h>
#include <distlab/vocabulary.h>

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
    DLAB_FIELD(dlab_staleness, stale_fraction, DLAB_MEASURED_SHARE,
               .doc =
                   "Fraction of reads that missed a write that had been acknowledged, to any client, before "
                   "they began. Reads without such a write do not count."),
    DLAB_FIELD(
        dlab_staleness, lost, DLAB_COUNTED,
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

static int put_history(dlab_client_watch *x, const dlab_client_event *e, int64_t now)
{
    static const uint32_t functions[] = { DLAB_F_READ, DLAB_F_WRITE, DLAB_F_CAS };
    dlab_history_event h = { .time = now,
                             .process = e->process,
                             .key = dlab_int(e->key),
                             .value = e->value < 0 ? dlab_nil() : dlab_int(e->value),
                             .f = functions[e->f],
                             .type = e->type };
    if (h.f == DLAB_F_CAS) {
        const dlab_value pair[] = { dlab_int(e->expected), dlab_int(e->value) };
        if (dlab_history_list(&x->history, pair, 2, &h.value, &x->ctx->err)) return x->ctx->err.code;
    }
    return dlab_history_event_add(&x->history, &h, &x->ctx->err);
}

static __attribute__((noinline)) int record_event(dlab_client_watch *x, int64_t now, uint32_t client,
                                                  const dlab_client *s, int type)
{
    dlab_client_event e = { .time = (double)now * 1e-9,
                            .process = x->process[client],
                            .type = type,
                            .f = (int32_t)s->kind - DLAB_CLIENT_READ,
                            .key = s->key,
                            .value = (int64_t)(s->value & UINT32_MAX),
                            .expected = -1 };
    if (s->kind == DLAB_CLIENT_READ) e.value = type == DLAB_HISTORY_OK ? (int64_t)s->answer : -1;
    if (s->kind == DLAB_CLIENT_CAS) e.expected = (int64_t)(s->value >> 32);
    if (dlab_wants(x->ctx, x->table) && dlab_emit(x->ctx, x->table, &e)) return x->ctx->err.code;
    return x->keeps_history ? put_history(x, &e, now) : DLAB_OK;
}

static inline int record_if_wanted(dlab_client_watch *x, int64_t now, uint32_t client, const dlab_client *s,
                                   int type)
{
    return x->keeps_history || dlab_wants(x->ctx, x->table) ? record_event(x, now, client, s, type) : DLAB_OK;
}

/* --- Answers */

static bool measures(const dlab_client_watch *x, int64_t now) { return now >= x->from && now <= x->until; }

/* Record a latency in those of two histograms that exist. Both then use the same cell index and square. */
static void record(dlab_histogram *all, dlab_histogram *own, int64_t ns)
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
static void count_stale(dlab_client_watch *x, int64_t now, uint32_t client, const dlab_client *s)
{
    const dlab_client_version *least = &x->least[client], got = { s->version, s->answer };
    const bool reads = s->kind == DLAB_CLIENT_READ;
    if (!reads && is_newer(&got, &x->known[s->key])) x->known[s->key] = got;
    if (!measures(x, now)) return;
    x->staleness->stale_fraction.den += reads && least->value != 0;
    if (!is_newer(least, &got)) return;
    if (reads) x->staleness->stale_fraction.num++;
    else x->staleness->lost++;
}

static void count_answer(dlab_client_watch *x, int64_t now, uint32_t client, const dlab_client *s)
{
    const int64_t begun = x->invoked[client];
    const bool reads = s->kind == DLAB_CLIENT_READ;
    if (x->staleness != NULL) count_stale(x, now, client, s);
    x->so_far.served += !reads || !x->reads_are_easy;
    if (!measures(x, now)) return;
    x->answered++;
    if (begun >= x->from) record(x->latency, reads ? x->read_latency : x->write_latency, now - begun);
    if (now - x->last_answer > x->gap) x->outage += now - x->last_answer;
    x->last_answer = now;
}

static __attribute__((noinline)) int note_answer(dlab_client_watch *x, int64_t now, uint32_t client,
                                                 const dlab_client *s)
{
    if (s->failed && s->kind != DLAB_CLIENT_CAS) { /* refused: it has not happened */
        x->given_up += measures(x, now);
        x->so_far.abandoned++;
    } else {
        count_answer(x, now, client, s);
    }
    x->invoked[client] = DLAB_NEVER;
    return record_if_wanted(x, now, client, s, s->failed ? DLAB_HISTORY_FAIL : DLAB_HISTORY_OK);
}

static __attribute__((noinline)) int note_giving_up(dlab_client_watch *x, int64_t now, uint32_t client,
                                                    const dlab_client *s)
{
    x->given_up += measures(x, now);
    x->so_far.abandoned++;
    x->invoked[client] = DLAB_NEVER;
    if (record_if_wanted(x, now, client, s, DLAB_HISTORY_INFO)) return x->ctx->err.code;
    x->process[client] += x->rules->clients;
    return DLAB_OK;
}

static inline int take_note(dlab_client_watch *x, int64_t now, uint32_t client, const dlab_client *s,
                            const dlab_output *o)
{
    switch (o->message.kind - x->rules->notes) {
    case DLAB_CLIENT_INVOKED:
        x->invoked[client] = now;
        if (x->staleness != NULL) x->least[client] = x->known[s->key];
        return record_if_wanted(x, now, client, s, DLAB_HISTORY_INVOKE);
    case DLAB_CLIENT_ANSWERED: return note_answer(x, now, client, s);
    case DLAB_CLIENT_GAVE_UP: return note_giving_up(x, now, client, s);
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

/* The longer cases are not inlined, so that the short ones save no registers. */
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
