/* One run under a scheduler that decides which messages arrive in time.
 *
 * All processes are in the same phase of the same round. For each of them the scheduler ranks the messages of
 * that phase. The first n - f arrive within `delay`. The rest is held back: without a timeout, until the
 * process has gone on; with one, as long as partial synchrony allows (Dwork, Lynch and Stockmeyer, JACM
 * 1988), so until `delay` after gst if they were sent before it, else for `delay`.
 *
 *     fair      the lowest numbers first, and nothing is held back
 *     random    any order
 *     bivalent  knows all values and coins, and keeps both decisions possible as long as it can
 *
 * Against Ben-Or, the bivalent scheduler mixes the reports so that no process sees a majority and all toss
 * a coin. That fails when the minority is too small to reach every process: with f = (n - 1) / 2, only if
 * all coins are equal. Against the other protocols, it lets one process (the proposer) see a majority for v
 * and propose it. A bare majority receives that proposal and adopts v; the others receive none and take the
 * coin or the smallest value. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "engine/containers/rows.h"
#include "engine/containers/sort.h"
#include "models/consensus/binary/series.h"
#include "models/consensus/binary/simulation.h"

#define MESSAGES(X)                  \
    X(REPORT, "report", "value")     \
    X(PROPOSAL, "proposal", "value") \
    X(NO_PROPOSAL, "no proposal")
#define TIMERS(X) X(TIMEOUT, "timeout")
#define DECISIONS(X) X(DECIDE, "decides", "value")

/* The record of a message or a decision carries the bit. */
static inline dlab_record value_record(unsigned type, unsigned label, uint32_t value)
{
    return (dlab_record){ .type = (uint16_t)type, .label = (uint16_t)label, .a = value };
}
static const char *const roles[] = { "process", NULL };
const dlab_trace_schema dlab_binary_schema = { .messages = DLAB_LABELS(MESSAGES),
                                               .timers = DLAB_LABELS(TIMERS),
                                               .applies = DLAB_LABELS(DECISIONS),
                                               .states = DLAB_LABELS(LANES),
                                               .roles = roles };

enum { NOBODY = DLAB_BINARY_MAX, FOLLOWED = 50 /* rounds simulated after the first decision */ };

static bool arrives_earlier(const delivery *a, const delivery *b) { return a->at < b->at; }

DLAB_DEFINE_SORT(sort_deliveries, delivery, arrives_earlier);

/* The trace record of a report, a proposal or the absence of a proposal. */
static dlab_record message_record(unsigned type, unsigned phase, uint8_t what)
{
    const bool nothing = what == DLAB_SAID_NOTHING;
    return value_record(type, phase + nothing, nothing ? 0 : (uint32_t)what - DLAB_SAID_0);
}

static inline __attribute__((always_inline)) int note(simulation *g, dlab_record record, double at)
{
    if (!g->records || !(at < BINARY_TIME_MAX)) return DLAB_OK;
    record.time = dlab_ns(at);
    const trace_entry e = { record, g->entries.count };
    return dlab_rows_push(&g->entries, g->ctx->arena.memory, &g->ctx->err, e);
}

static void stop(simulation *g, uint32_t i)
{
    g->stopped |= 1u << i;
    dlab_binary_stop(g->c, &g->s, i);
}

static bool says_1(const simulation *g, uint32_t i, unsigned phase)
{
    return g->s.said[0][phase][i] == DLAB_SAID_1;
}

/* Count and trace the broadcast that process i has just made. */
static int trace_broadcast(simulation *g, uint32_t i, unsigned phase, double at)
{
    const dlab_binary_process *p = &g->s.process[i];
    const uint8_t what = g->s.said[p->round][phase][i];
    g->said_at[phase][i] = at;
    if (dlab_recording(g->ctx)) dlab_binary_show_phase(g, i, phase);
    g->sent[phase][i] = g->ids;
    g->ids += g->c->processes;
    for (uint32_t to = 0; to < g->c->processes; to++) {
        if (to == i || (dlab_binary_listens(g->c, to, phase) >> i & 1) == 0) continue;
        g->run->messages++;
        dlab_record r = message_record(DLAB_TRACE_SEND, phase, what);
        r.node = (uint16_t)i;
        r.peer = (uint16_t)to;
        r.id = g->sent[phase][i] + to + 1;
        if (note(g, r, at)) return g->ctx->err.code;
    }
    if (phase != DLAB_REPORT || p->decided != 0) return DLAB_OK;
    const uint16_t lane = what == DLAB_SAID_1 ? LANE_1 : LANE_0;
    return note(
        g,
        (dlab_record){ .type = DLAB_TRACE_STATE, .label = lane, .node = (uint16_t)i, .peer = DLAB_NO_NODE },
        at);
}

/* The process that is to see a majority in this round, or NOBODY if there is no majority or all should toss a
 * coin. */
static uint32_t find_proposer(const simulation *g)
{
    uint32_t ones = 0, zeros = 0;
    for (uint32_t i = g->c->crashed; i < g->c->processes; i++) {
        if ((g->stopped >> i & 1) != 0) continue;
        if (says_1(g, i, DLAB_REPORT)) ones++;
        else zeros++;
    }
    const uint32_t majority = dlab_binary_majority(g->c);
    if (g->c->protocol == DLAB_BINARY_BEN_OR || (ones < majority && zeros < majority)) return NOBODY;
    for (uint32_t i = g->c->crashed; i < g->c->processes; i++)
        if ((g->stopped >> i & 1) == 0 && says_1(g, i, DLAB_REPORT) == (ones >= majority)) return i;
    return NOBODY;
}

/* 1 if the adversary wants process i to receive the message of `from` next, otherwise 0. */
static int preference(const simulation *g, uint32_t i, unsigned phase, uint32_t from, const uint32_t heard[4])
{
    const uint8_t what = g->s.said[0][phase][from];
    if (phase == DLAB_PROPOSAL) {
        const uint32_t n = g->c->processes, place = (i + n - g->proposer % n) % n;
        const bool hears = g->proposer != NOBODY && place < dlab_binary_majority(g->c);
        return hears == (what != DLAB_SAID_NOTHING);
    }
    if (i == g->proposer) return what == g->s.said[0][phase][i];
    return heard[what] < heard[DLAB_SAID_0 + DLAB_SAID_1 - what];
}

static uint32_t next_sender(simulation *g, uint32_t i, unsigned phase, uint32_t among,
                            const uint32_t heard[4])
{
    uint32_t best = (uint32_t)__builtin_ctz(among);
    if (g->run->adversary == DLAB_SCHEDULE_RANDOM) {
        for (uint64_t skip = dlab_rng_below(&g->rng, (uint64_t)__builtin_popcount(among)); skip > 0; skip--)
            among &= among - 1;
        return (uint32_t)__builtin_ctz(among);
    }
    if (g->run->adversary == DLAB_SCHEDULE_FAIR) return best;
    for (; among != 0; among &= among - 1) {
        const uint32_t from = (uint32_t)__builtin_ctz(among);
        if (preference(g, i, phase, from, heard) > preference(g, i, phase, best, heard)) best = from;
    }
    return best;
}

/* The arrival time of a message that was sent at `said`. */
static double arrival(simulation *g, double said, bool held)
{
    const dlab_binary_run *r = g->run;
    if (r->adversary == DLAB_SCHEDULE_FAIR) return said + r->delay;
    const bool random = r->adversary == DLAB_SCHEDULE_RANDOM;
    const double share = random ? 0.5 + 0.5 * dlab_rng_unit(&g->rng) : held ? 1 : 0.5;
    if (!held) return said + share * r->delay;
    return r->timeout == 0 ? said + 2 * r->delay : fmax(said, r->gst) + share * r->delay;
}

/* Begin a turn of the replay: that of a process in a phase, or of the round itself. The common coin belongs
 * to the round. */
static dlab_binary_draws take_turn(simulation *g, bool of_round, uint32_t i, unsigned phase, uint32_t senders)
{
    const uint64_t step = 3 * (uint64_t)g->round + (of_round ? 0 : 1 + phase);
    dlab_binary_draws turn = { step * DLAB_BINARY_MAX + i, senders, g->rng, *g->chance.rng, { 0 } };
    dlab_binary_take_turn(g->replay, &turn, g->ctx);
    g->rng = turn.schedule;
    if (of_round == (g->c->protocol == DLAB_BINARY_COMMON)) *g->chance.rng = turn.coins;
    return turn;
}

/* The senders that may get this rank, so that messages from before the latest fault by hand keep theirs. */
static uint32_t free_for_rank(const simulation *g, const dlab_binary_draws *turn, unsigned phase,
                              uint32_t rank, uint32_t among)
{
    uint32_t kept = 0;
    for (uint32_t k = 0; k < g->c->processes; k++) {
        const uint32_t from = turn->ranked[k] - 1u;
        if (turn->ranked[k] == 0 || (among >> from & 1) == 0) continue;
        if (g->said_at[phase][from] >= g->replay->keeps_to) continue;
        if (k <= rank) return 1u << from;
        kept |= 1u << from;
    }
    return (among & ~kept) != 0 ? among & ~kept : among;
}

static void schedule_arrivals(simulation *g, uint32_t i, unsigned phase, arrivals *in)
{
    const uint32_t all = dlab_binary_listens(g->c, i, phase), enough = dlab_binary_enough(g->c, i, phase);
    uint32_t heard[4] = { 0 }, left = 0;
    for (uint32_t from = 0; from < g->c->processes; from++)
        if (g->s.said[0][phase][from] != DLAB_UNSAID) left |= all & 1u << from;
    /* A sender that speaks only because of a repair by hand is ranked last. */
    dlab_binary_draws turn;
    uint8_t ranked[DLAB_BINARY_MAX] = { 0 };
    if (g->replay != NULL) turn = take_turn(g, false, i, phase, left);
    const uint32_t first = g->replay != NULL ? turn.senders : left;
    /* A process that lags behind finds messages waiting, and its own still comes first. */
    const double earliest = g->said_at[phase][i] >= g->lags_from ? g->said_at[phase][i] : 0;
    in->count = 0;
    if ((left >> i & 1) != 0) {
        in->messages[in->count++] = (delivery){ i, g->said_at[phase][i] };
        heard[g->s.said[0][phase][i]]++;
        left &= ~(1u << i);
    }
    while (left != 0) {
        uint32_t among = (left & first) != 0 ? left & first : left;
        if (g->replay != NULL) among = free_for_rank(g, &turn, phase, in->count, among);
        const uint32_t from = next_sender(g, i, phase, among, heard);
        ranked[in->count] = (uint8_t)(from + 1);
        const double at = arrival(g, g->said_at[phase][from], in->count >= enough);
        if (dlab_recording(g->ctx))
            dlab_binary_show_message(g, i, phase, (delivery){ from, at }, in->count >= enough);
        in->messages[in->count++] = (delivery){ from, at > earliest ? at : earliest };
        heard[g->s.said[0][phase][from]]++;
        left &= ~(1u << from);
    }
    sort_deliveries_insert(in->messages, in->count);
    if (g->replay == NULL) return;
    memcpy(turn.ranked, ranked, sizeof ranked);
    dlab_binary_note_turn(g->replay, &turn, g->ctx);
}

/* The time at which process i ends its phase. `count` receives the number of messages that it has by then. */
static double phase_end(const simulation *g, uint32_t i, unsigned phase, const arrivals *in, uint32_t *count)
{
    const uint32_t enough = dlab_binary_enough(g->c, i, phase);
    const double began = g->said_at[phase][i], least = fmax(began, in->messages[enough - 1].at);
    *count = enough;
    if (!g->c->timers) return least;
    const int doubled = !g->run->doubling ? 0 : g->round > 60 ? 60 : (int)g->round - 1;
    const double timeout = ldexp(g->run->timeout, doubled);
    const uint32_t all = (uint32_t)__builtin_popcount(dlab_binary_listens(g->c, i, phase));
    const double last = in->count == all ? fmax(began, in->messages[all - 1].at) : INFINITY;
    const double end = fmax(least, fmin(began + timeout, last));
    while (*count < in->count && in->messages[*count].at <= end) ++*count;
    return end;
}

static int trace_deliveries(simulation *g, uint32_t i, unsigned phase, const arrivals *in)
{
    if (!dlab_wants(g->ctx, g->run->trace)) return DLAB_OK;
    for (uint32_t k = 0; k < in->count; k++) {
        const uint32_t from = in->messages[k].from;
        dlab_record r = message_record(DLAB_TRACE_DELIVER, phase, g->s.said[0][phase][from]);
        r.node = (uint16_t)i;
        r.peer = (uint16_t)from;
        r.id = g->sent[phase][from] + i + 1;
        if (from != i && note(g, r, step_time(g, i, in->messages[k].at))) return g->ctx->err.code;
    }
    return DLAB_OK;
}

static int decides(simulation *g, uint32_t i, double at)
{
    dlab_binary_run *r = g->run;
    const uint32_t value = (uint32_t)g->s.process[i].decided - DLAB_SAID_0;
    if (r->decision < 0) {
        r->decision = (int32_t)value;
        r->rounds = g->round;
        r->time = at;
    }
    r->time = fmin(r->time, at);
    if (dlab_recording(g->ctx)) dlab_binary_show_decision(g, i, at);
    dlab_record says = value_record(DLAB_TRACE_APPLY, 0, value);
    says.node = (uint16_t)i;
    says.peer = DLAB_NO_NODE;
    const dlab_record lane = {
        .type = DLAB_TRACE_STATE, .label = LANE_DECIDED, .node = (uint16_t)i, .peer = DLAB_NO_NODE
    };
    return note(g, says, at) || note(g, lane, at) ? g->ctx->err.code : DLAB_OK;
}

/* Take one process through one phase. Returns false if it never gets enough messages, or after an error. */
static bool run_phase(simulation *g, uint32_t i, unsigned phase)
{
    arrivals in;
    uint32_t count;
    const bool undecided = g->s.process[i].decided == 0;
    schedule_arrivals(g, i, phase, &in);
    if (in.count < dlab_binary_enough(g->c, i, phase)) return false;
    const double at = step_time(g, i, phase_end(g, i, phase, &in, &count));
    if (trace_deliveries(g, i, phase, &in)) return false;
    if (dlab_recording(g->ctx)) dlab_binary_show_heard(g, i, phase, &in, count, at);
    if (g->outages != NULL && isinf(at)) {
        stop(g, i);
        return g->ctx->err.code == DLAB_OK;
    }
    for (uint32_t k = 0; k < count; k++)
        if (in.messages[k].from != i) dlab_binary_hear(g->c, &g->s, i, in.messages[k].from, &g->chance);
    if (g->c->timers && count < (uint32_t)__builtin_popcount(dlab_binary_listens(g->c, i, phase))) {
        (void)note(g, (dlab_record){ .type = DLAB_TRACE_FIRE, .node = (uint16_t)i, .peer = DLAB_NO_NODE },
                   at);
        dlab_binary_timer(g->c, &g->s, i, &g->chance);
    }
    /* The leader proposes and finishes in one step, which a fault can delay. */
    if (g->c->protocol == DLAB_BINARY_LEADER && i == 0) (void)trace_broadcast(g, i, DLAB_PROPOSAL, at);
    if (undecided && g->s.process[i].decided != 0 && decides(g, i, at)) return false;
    if (dlab_binary_runs(g->c, &g->s, i)) (void)trace_broadcast(g, i, g->s.process[i].phase, at);
    return g->ctx->err.code == DLAB_OK;
}

/* Simulate both phases of a round. Returns false if some process is blocked. */
static bool run_round(simulation *g)
{
    const uint32_t before = g->chance.tossed;
    bool all = true;
    g->proposer = find_proposer(g);
    if (g->replay != NULL) {
        const dlab_binary_draws turn = take_turn(g, true, 0, 0, 0);
        dlab_binary_note_turn(g->replay, &turn, g->ctx);
    }
    if (dlab_recording(g->ctx)) dlab_binary_show_round(g);
    for (unsigned phase = DLAB_REPORT; phase <= DLAB_PROPOSAL; phase++) {
        uint32_t in_phase = 0;
        for (uint32_t i = g->c->crashed; i < g->c->processes; i++)
            in_phase |= (uint32_t)(g->s.process[i].phase == phase) << i;
        for (; in_phase != 0; in_phase &= in_phase - 1)
            all = run_phase(g, (uint32_t)__builtin_ctz(in_phase), phase) && all;
        if (!all) return false;
    }
    g->run->coin_rounds += g->chance.tossed > before;
    return true;
}

static int compare_times(const void *a, const void *b)
{
    const trace_entry *x = a, *y = b;
    if (x->record.time != y->record.time) return x->record.time < y->record.time ? -1 : 1;
    return x->number < y->number ? -1 : 1;
}

/* Add the faults up to the last step to the entries, and return the time of that step. */
static int64_t add_faults(simulation *g)
{
    int64_t end = 0;
    for (size_t k = 0; k < g->entries.count; k++) {
        const dlab_record *r = &g->entries.rows[k].record;
        if (r->type != DLAB_TRACE_DELIVER && r->time > end) end = r->time;
    }
    for (size_t k = 0; g->outages != NULL && k < g->outages->records.count; k++) {
        const dlab_record *r = &g->outages->records.rows[k];
        const bool last = (g->stopped >> r->node & 1) != 0; /* it explains why the run ends */
        if (r->node >= g->c->crashed && (r->time <= end || last)) (void)note(g, *r, (double)r->time * 1e-9);
    }
    return end;
}

static int emit_series(simulation *g, int64_t end)
{
    dlab_binary_series s = { .present = (1u << g->c->processes) - (1u << g->c->crashed) };
    if (dlab_readings_open(&s.readings, g->ctx, g->run->series, g->run->interval, (double)end * 1e-9))
        return g->ctx->err.code;
    for (size_t k = 0; k < g->entries.count && g->entries.rows[k].record.time <= end; k++)
        if (dlab_binary_series_add(&s, &g->entries.rows[k].record)) return g->ctx->err.code;
    return dlab_readings_close(&s.readings, end);
}

static void emit_tables(simulation *g)
{
    const int64_t end = add_faults(g);
    const dlab_window *window = &g->ctx->trace_window;
    trace_entry *entries = g->entries.rows;
    if (g->entries.count > 0) qsort(entries, g->entries.count, sizeof *entries, compare_times);
    for (size_t k = 0; k < g->entries.count && g->ctx->err.code == DLAB_OK; k++) {
        dlab_trace_row row;
        const int64_t time = entries[k].record.time;
        if (window->end > 0 && (time < window->begin || time > window->end)) continue;
        dlab_record_to_row(&entries[k].record, &row);
        (void)dlab_emit(g->ctx, g->run->trace, &row);
    }
    if (g->ctx->err.code == DLAB_OK && dlab_wants(g->ctx, g->run->series)) (void)emit_series(g, end);
    dlab_rows_free(&g->entries, g->ctx->arena.memory);
}

/* Send the first messages. A process that never runs takes back what dlab_binary_start has said for it. */
static void start_processes(simulation *g)
{
    dlab_binary_start(g->c, &g->s, (uint32_t)g->c->inputs, &g->chance);
    for (uint32_t i = g->c->crashed; i < g->c->processes; i++) {
        const double at = step_time(g, i, 0);
        if (isinf(at)) {
            g->s.said[0][DLAB_REPORT][i] = g->s.said[0][DLAB_PROPOSAL][i] = DLAB_UNSAID;
            stop(g, i);
            continue;
        }
        for (unsigned phase = 0; phase <= g->s.process[i].phase; phase++)
            (void)trace_broadcast(g, i, phase, at);
    }
}

/* The time of the latest report of the last process that still runs. */
static double latest_report(const simulation *g)
{
    uint32_t i = g->c->processes - 1;
    while (i > 0 && (g->stopped >> i & 1) != 0) i--;
    return g->said_at[DLAB_REPORT][i];
}

static int run_rounds(dlab_binary_run *r, dlab_binary_replay *replay, dlab_ctx *ctx)
{
    const dlab_binary *c = r->config;
    const uint32_t tolerated = c->protocol == DLAB_BINARY_LEADER ? 0 : c->faults;
    simulation g = { .run = r, .c = c, .ctx = ctx, .replay = replay, .lags_from = INFINITY };
    const bool noting = replay != NULL && !replay->last;
    dlab_rng coins;
    dlab_stream(ctx, &coins, dlab_purpose_of("consensus.binary.coins"), 0);
    dlab_stream(ctx, &g.rng, dlab_purpose_of("consensus.binary.schedule"), 0);
    g.chance = (dlab_binary_chance){ .chooser = ctx->chooser, .rng = &coins };
    r->decision = r->broken = -1;
    r->rounds = r->rounds_max;
    dlab_binary_outages outages;
    g.records = !noting && (dlab_wants(ctx, r->trace) || dlab_wants(ctx, r->series));
    if (dlab_recording(ctx)) dlab_binary_show_start(&g);
    g.outages = r->faults.count > 0 ? &outages : NULL;
    if (g.outages != NULL && dlab_binary_outages_open(&outages, r->faults, c->processes, ctx) == DLAB_OK) {
        if (noting) outages.skips_from = replay->rows;
        g.lags_from = dlab_binary_outages_begin(&outages);
    }
    if (ctx->err.code == DLAB_OK) start_processes(&g);
    for (g.round = 1; ctx->err.code == DLAB_OK && !dlab_binary_ended(c, &g.s); g.round++) {
        const bool late = g.round > r->rounds_max || latest_report(&g) > BINARY_TIME_MAX;
        if (late && r->decision < 0) break;
        if ((r->decision >= 0 && g.round > r->rounds + FOLLOWED) || !run_round(&g)) {
            const uint32_t crashes = c->crashed + (uint32_t)__builtin_popcount(g.stopped);
            if (crashes <= tolerated && r->broken < 0) r->broken = DLAB_BINARY_TERMINATION;
            break;
        }
        const int broken = dlab_binary_check(c, &g.s);
        if (broken >= 0 && r->broken < 0) r->broken = broken;
        if (dlab_step(ctx, 1 + c->processes * c->processes / 16)) break;
    }
    if (g.records) emit_tables(&g);
    if (dlab_recording(ctx) && ctx->err.code == DLAB_OK)
        (void)step_time(&g, 0, g.shown_until); /* its faults */
    if (g.outages != NULL) dlab_binary_outages_close(&outages);
    return ctx->err.code;
}

int dlab_binary_simulate(dlab_binary_run *r, dlab_ctx *ctx)
{
    size_t count = 0;
    const dlab_fault_row *rows = ctx->chooser == NULL && r->faults.count > 0
                                     ? dlab_table_rows(ctx, &dlab_faults_table, r->faults, &count)
                                     : NULL;
    dlab_binary_replay replay = { .first = true };
    dlab_scene *scene = ctx->scene;
    const bool bivalent = r->adversary == DLAB_SCHEDULE_BIVALENT;
    ctx->scene = NULL;
    for (size_t k = 0; rows != NULL && k < count && (bivalent || replay.first); k++) {
        if (!rows[k].by_hand) continue;
        dlab_binary_run without = *r;
        if (dlab_step(ctx, count) || run_rounds(&without, &replay, ctx)) break;
        dlab_binary_replay_again(&replay, k + 1, bivalent && rows[k].time > 0 ? rows[k].time : 0, ctx);
    }
    ctx->scene = scene;
    replay.last = true;
    if (ctx->err.code == DLAB_OK) (void)run_rounds(r, replay.first ? NULL : &replay, ctx);
    for (int k = 0; k < 2; k++) dlab_rows_free(&replay.turns[k], ctx->arena.memory);
    return ctx->err.code;
}
