/* check.session at its defaults: six clients make 5000 operations on five keys at three sites, and three new
 * clients read everything in the end. The history is checked for all ten guarantees. Operations take no time,
 * so the number of an operation is also its version, and all writes have one order: causal convergence breaks
 * only where causality does. Pasts are vector clocks.
 *
 * Left out: the witnesses of violations, and the table of verdicts by operation. */
#include <stdbool.h>
#include <string.h>

#include "../bench.h"
#include "../plain_events.h"
#include "../plain_histogram.h"
#include "../plain_random.h"

enum {
    SITES = 3,
    CLIENTS = 6,
    KEYS = 5,
    OPS = 5000,
    SESSIONS = CLIENTS + SITES,
    ALL = 1 + OPS + SITES * KEYS
};
enum {
    OWN_WRITES,
    MONOTONIC_READS,
    MONOTONIC_WRITES,
    FOLLOW_READS,
    PRAM,
    CAUSAL,
    MEMORY,
    BOUNDED,
    CONVERGED,
    RULES
};
static const int64_t BOUND = 500 * MS;

/* Operations, by client or by key; 0: none. */
typedef struct marks {
    int16_t at[8];
} marks;

typedef struct operation {
    int64_t time, shown[SITES];
    int16_t session, key, write;  /* write: the write that a read returned, or the write itself */
    int16_t earlier, later, rank; /* of a write: its neighbours and rank among the key's writes */
    int16_t before, after;        /* its neighbours in its session */
    uint16_t broken;
    marks wrote, read, knew; /* by key, the newest write that its session had made, read, or depended on */
} operation;

typedef struct session {
    int16_t first, last;
    marks wrote, read, knew, before, causes; /* before, causes: what the writers it read wrote and read */
} session;

static struct {
    rng random;
    int16_t count, newest[KEYS], ends[KEYS];
    session sessions[SESSIONS];
    histogram staleness, behind;
    int64_t asked[RULES], broken[RULES], stale, disagreements;
} s;
static operation op[ALL];
static marks causal[ALL], alone[ALL], view[ALL]; /* pasts: causal, within the session, in one view */

static uint32_t below(uint32_t n) { return (uint32_t)((next_u64(&s.random) >> 32) * n >> 32); }

/* Set a to the elementwise maximum of a and b; true if a changed. */
static bool join(marks *a, const marks *b)
{
    const marks old = *a, more = *b;
    for (int k = 0; k < 8; k++) a->at[k] = old.at[k] > more.at[k] ? old.at[k] : more.at[k];
    return memcmp(a, &old, sizeof old) != 0;
}

static void count_check(operation *x, int rule, bool asked, bool broken)
{
    s.asked[rule] += asked;
    x->broken |= (uint16_t)(broken << rule);
}

static void check_read(int16_t i, session *c)
{
    operation *x = &op[i];
    const int16_t w = x->write, key = x->key;
    const bool back = w < c->read.at[key];
    bool overtaken = false;
    for (int k = 0; k < CLIENTS; k++) overtaken |= w < op[causal[i].at[k]].wrote.at[key];
    s.disagreements += overtaken != (w < c->knew.at[key]);
    count_check(x, OWN_WRITES, c->wrote.at[key] != 0, w < c->wrote.at[key]);
    count_check(x, MONOTONIC_READS, c->read.at[key] != 0, back);
    count_check(x, MONOTONIC_WRITES, c->before.at[key] != 0, !back && w < c->before.at[key]);
    count_check(x, FOLLOW_READS, c->causes.at[key] != 0, !back && w < c->causes.at[key]);
    count_check(x, PRAM, true, (x->broken & 7) != 0);
    count_check(x, CAUSAL, true, overtaken);
    count_check(x, MEMORY, true, x->broken != 0);
    int16_t next = w != 0 ? op[w].later : s.newest[key];
    while (w == 0 && op[next].earlier != 0) next = op[next].earlier;
    const int64_t age = next != 0 ? x->time - op[next].time : 0;
    count_check(x, BOUNDED, true, age > BOUND);
    if (i <= OPS) {
        s.stale += next != 0;
        record(&s.staleness, age);
        record(&s.behind, op[s.newest[key]].rank - op[w].rank);
    } else {
        count_check(x, CONVERGED, s.ends[key] != 0, s.ends[key] != 0 && s.ends[key] != w);
        s.ends[key] = w;
    }
    if (!back) c->read.at[key] = w;
    (void)join(&c->knew, &op[w].knew);
    (void)join(&causal[i], &causal[w]);
    if (op[w].session == x->session) return;
    (void)join(&c->before, &op[op[w].before].wrote);
    (void)join(&c->causes, &op[w].read);
}

static void operate(int64_t now, int who, int site, int key, bool writes)
{
    const int16_t i = ++s.count;
    session *c = &s.sessions[who];
    operation *x = &op[i];
    *x = (operation){
        .time = now, .session = (int16_t)who, .key = (int16_t)key, .write = i, .before = c->last
    };
    causal[i] = causal[c->last];
    alone[i] = alone[c->last];
    if (who < CLIENTS) causal[i].at[who] = alone[i].at[who] = i;
    *(c->last != 0 ? &op[c->last].after : &c->first) = i;
    c->last = i;
    if (writes) {
        x->earlier = s.newest[key];
        x->rank = op[x->earlier].rank + 1;
        op[x->earlier].later = s.newest[key] = c->wrote.at[key] = c->knew.at[key] = i;
        for (int k = 0; k < SITES; k++)
            x->shown[k] = k == site ? now : now + (int64_t)(exponential(&s.random) * 1e8);
    } else {
        for (x->write = s.newest[key]; op[x->write].shown[site] > now;) x->write = op[x->write].earlier;
        check_read(i, c);
    }
    x->wrote = c->wrote;
    x->read = c->read;
    x->knew = c->knew;
}

/* One pass through the reads of a session. A write of the same key in a read's past must precede the write
 * that the read returned; it is a violation if it follows that write. Returns the first operation whose past
 * has grown. */
static int order_writes(int who, int rule)
{
    int changed = ALL;
    for (int i = s.sessions[who].first; i != 0; i = op[i].after) {
        const int w = op[i].write;
        if (w == i || (op[i].broken >> rule & 1) != 0) continue;
        for (int k = 0; k < CLIENTS; k++) {
            const int u = op[view[i].at[k]].wrote.at[op[i].key];
            if (u <= view[w].at[k]) continue;
            if (w == 0 || view[u].at[op[w].session] >= w) op[i].broken |= (uint16_t)(1 << rule);
            else if (join(&view[w], &view[u]) && w < changed) changed = w;
        }
    }
    return changed;
}

/* PRAM follows the reads of this session only, causal memory those of all. */
static void check_view(int who, int rule)
{
    memcpy(view, rule == PRAM ? alone : causal, sizeof view);
    for (int from = rule == PRAM ? s.sessions[who].first : order_writes(who, rule); from < ALL;
         from = order_writes(who, rule))
        for (int i = from; i < ALL; i++) {
            const bool follows = rule == MEMORY || op[i].session == who;
            (void)join(&view[i], &view[op[i].before]);
            (void)join(&view[i], &view[follows ? op[i].write : 0]);
        }
}

static void run(uint64_t seed)
{
    int64_t due[CLIENTS], now = 0;
    memset(&s, 0, sizeof s);
    seed_rng(&s.random, seed);
    op[0].session = -1;
    for (int k = 0; k < CLIENTS; k++) due[k] = (int64_t)(exponential(&s.random) * 5e7);
    for (int n = 0; n < OPS; n++) {
        int who = 0;
        for (int k = 1; k < CLIENTS; k++) who = due[k] < due[who] ? k : who;
        now = due[who];
        due[who] += (int64_t)(exponential(&s.random) * 5e7);
        operate(now, who, who % SITES, (int)below(KEYS), below(2));
    }
    for (int n = 0; n < SITES * KEYS; n++)
        operate(now + BOUND + 1, CLIENTS + n / KEYS, n / KEYS, n % KEYS, false);
    for (int who = 0; who < SESSIONS; who++) {
        check_view(who, PRAM);
        check_view(who, MEMORY);
    }
    for (int i = 1; i < ALL; i++)
        for (int rule = 0; rule < RULES && op[i].broken != 0; rule++)
            s.broken[rule] += op[i].broken >> rule & 1;
}

static double share(int rule) { return (double)s.broken[rule] / (double)s.asked[rule]; }

int main(int argc, char **argv)
{
    const uint64_t seed = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;
    build_ziggurat();
    run(~seed);
    const double start = processor_s();
    run(seed);
    printf("seconds %.9f\n", processor_s() - start);
    must(s.disagreements != 0, "vector clocks and the store disagree about causality");
    printf("writes_follow_reads %.9g\npram %.9g\n", share(FOLLOW_READS), share(PRAM));
    printf("causal %.9g\ncausal_memory %.9g\n", share(CAUSAL), share(MEMORY));
    printf("staleness_mean %.9g\nversions_behind_mean %.9g\n", mean(&s.staleness) * 1e-9, mean(&s.behind));
    return 0;
}
