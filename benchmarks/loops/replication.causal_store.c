/* replication.causal_store at its defaults: 100 conversations a second in three sites. A post is copied to
 * the other sites; a user there reads it and two other keys and replies; a user at the third site reads both.
 * Copies carry their dependencies, wait for them, and are confirmed. Users are beside their sites, so their
 * operations are calls. Each read is checked when it happens: linearizability, the four session guarantees,
 * and causality by vector clocks.
 *
 * Left out: copies that are sent again after a second (a few in a run), time-outs, the witnesses of
 * violations, how many reads each guarantee concerns, and the fingerprint of the events. */
#include <stdbool.h>
#include <string.h>

#include "../bench.h"
#include "../plain_events.h"
#include "../plain_histogram.h"
#include "../plain_random.h"

enum { SITES = 3, KEYS = 1000, USERS = 100, LANES = 112, WRITES = 5000, ACCESSES = 20000, CONTEXT = 64 };
static const int64_t THINK = 50 * MS, WARMUP = 2 * SECOND, END = 20 * SECOND;
enum { POST, COPY, CONFIRM, BROWSE, REPLY };

typedef struct event {
    uint16_t kind, site, write, stable; /* stable: how many of the sender's writes all sites have */
} event;

typedef struct written {
    int64_t at, arrived[SITES];
    uint32_t version, first, count;                       /* its dependencies in `needs` */
    uint16_t site, number, key, user, access, talk, post; /* post: what it answers; 0: it is one */
    uint16_t answerer, answer_site, owed, waiters[SITES], next_waiter[SITES];
    bool known[SITES], held[SITES];
} written;

typedef struct site {
    uint32_t clock;
    uint16_t taken, stable[SITES], cells[KEYS], own[WRITES];
} site;

typedef struct user {
    uint16_t past[LANES], direct[USERS]; /* by user: the last access it depends on, and has read */
    uint16_t depends, context[CONTEXT];
} user;

typedef struct access {
    uint16_t user, write, before, writes; /* before: the previous access to this key */
} access;

static struct {
    rng random;
    int64_t now;
    timers due;
    uint32_t planned, talks, writes, accesses, need_count;
    site at[SITES];
    user users[USERS];
    uint16_t last_access[KEYS], last_write[KEYS];
    histogram visibility, buffering, latency, read_latency, write_latency;
    int64_t messages, replies, held_back, overtaken, pages, orphans, not_linearizable, broken[5];
} s;
static event events[IDS]; /* a ring: it takes three seconds to go round */
static written w[WRITES];
static uint16_t pasts[WRITES][LANES], needs[8 * WRITES];
static access history[ACCESSES];

static uint32_t below(uint32_t n) { return (uint32_t)((next_u64(&s.random) >> 32) * n >> 32); }

static void plan(int64_t after, int kind, int to, int write, int stable)
{
    events[++s.planned % IDS] = (event){ (uint16_t)kind, (uint16_t)to, (uint16_t)write, (uint16_t)stable };
    timers_set(&s.due, s.now + after, s.planned % IDS);
}

static void send(int kind, int to, int write, int stable)
{
    s.messages++;
    plan((int64_t)(exponential(&s.random) * 1e8), kind, to, write, stable);
}

static uint16_t pick(uint32_t at, uint32_t number)
{
    return (uint16_t)(at + number % (33 + (at == 0)) * SITES);
}

static uint16_t note(uint16_t who, uint16_t key, uint16_t write, bool writes)
{
    history[++s.accesses] = (access){ who, write, s.last_access[key], writes };
    s.messages += 2;
    if (s.now >= WARMUP) record(&s.latency, 0);
    if (s.now >= WARMUP) record(writes ? &s.write_latency : &s.read_latency, 0);
    return s.last_access[key] = s.users[who].past[who] = (uint16_t)s.accesses;
}

/* Check a read that returned `got` against the history of its key, then add the writer's causal past to the
 * reader's. */
static void check_read(uint16_t who, uint16_t key, uint16_t got)
{
    user *u = &s.users[who];
    const written *x = &w[got];
    bool moved_on = false;
    s.not_linearizable += got != s.last_write[key];
    for (uint16_t i = s.last_access[key]; i != 0; i = history[i].before) {
        const access *a = &history[i];
        if (a->write == 0) continue;
        const bool older = got == 0 || (w[a->write].user == x->user && got < a->write);
        if (a->user == who) {
            s.broken[!a->writes] += older || (moved_on && a->write == got);
            moved_on = moved_on || a->write != got;
        } else if (older && i < u->direct[a->user]) {
            s.broken[2 + !a->writes]++;
        }
        if (a->writes && a->write > got && i <= u->past[a->user])
            s.broken[4] += got == 0 || pasts[a->write][x->user] >= x->access;
    }
    if (got == 0) return;
    if (u->direct[x->user] < x->access) u->direct[x->user] = x->access;
    for (int k = 0; k < LANES; k++) u->past[k] = u->past[k] > pasts[got][k] ? u->past[k] : pasts[got][k];
}

static uint16_t read_key(uint16_t who, uint16_t key)
{
    const site *v = &s.at[who % SITES];
    const uint16_t got = v->cells[key], from = w[got].site;
    user *u = &s.users[who];
    check_read(who, key, got);
    (void)note(who, key, got, false);
    if (got == 0) return 0;
    bool known = w[got].number <= v->stable[from];
    uint16_t kept = 0;
    for (int k = 0; k < u->depends; k++) {
        const uint16_t id = u->context[kept] = u->context[k];
        kept += w[id].site != from || w[id].number > v->stable[from];
        known = known || id == got;
    }
    u->context[kept] = got;
    u->depends = kept + !known;
    return got;
}

static void store(site *v, uint16_t id)
{
    if (w[id].version / SITES > v->clock) v->clock = w[id].version / SITES;
    if (w[id].version > w[v->cells[w[id].key]].version) v->cells[w[id].key] = id;
    w[id].known[v - s.at] = true;
}

static void write_key(uint16_t who, uint32_t talk, uint16_t post)
{
    const uint16_t id = (uint16_t)++s.writes, at = who % SITES, key = (2 * talk + (post != 0)) % KEYS;
    site *v = &s.at[at];
    user *u = &s.users[who];
    w[id] = (written){ .at = s.now,
                       .version = (v->clock + 1) * SITES + at,
                       .first = s.need_count,
                       .site = at,
                       .number = ++v->taken,
                       .key = key,
                       .user = who,
                       .talk = (uint16_t)talk,
                       .post = post,
                       .answer_site = (at + 1 + below(2)) % SITES,
                       .owed = SITES - 1 };
    for (int k = 0; k < u->depends; k++)
        if (w[u->context[k]].number > v->stable[w[u->context[k]].site]) needs[s.need_count++] = u->context[k];
    w[id].count = s.need_count - w[id].first;
    u->context[0] = v->own[v->taken] = s.last_write[key] = id;
    u->depends = 1;
    w[id].access = note(who, key, id, true);
    memcpy(pasts[id], u->past, sizeof u->past);
    store(v, id);
    for (int k = 1; k < SITES; k++) send(COPY, (at + k) % SITES, id, v->stable[at]);
}

/* A post is answered at one site; a reply is read, with its post, at the site that wrote neither. */
static void react(uint16_t at, uint16_t id)
{
    written *x = &w[id];
    if (x->post == 0 && at == x->answer_site) {
        x->answerer = pick(at, 7u * x->talk + 1);
        if (read_key(x->answerer, x->key) == id) plan(THINK, REPLY, at, id, 0);
        for (int k = 1; k <= 2; k++) plan(THINK / 3 * k, BROWSE, at, id, 0);
    } else if (x->post != 0 && at != w[x->post].site) {
        const uint16_t who = pick(at, 13u * x->talk + at);
        const bool found = read_key(who, x->key) == id;
        const bool early = w[read_key(who, w[x->post].key)].version < w[x->post].version;
        if (x->at < WARMUP) return;
        s.replies++;
        s.held_back += x->held[at];
        s.overtaken += early;
        s.pages += found;
        s.orphans += found && early;
    }
}

/* Make a replicated write visible, or let it wait for its first missing dependency. */
static void admit(uint16_t at, uint16_t id)
{
    written *x = &w[id];
    for (uint32_t k = x->first; k < x->first + x->count; k++) {
        if (w[needs[k]].known[at]) continue;
        x->held[at] = true;
        x->next_waiter[at] = w[needs[k]].waiters[at];
        w[needs[k]].waiters[at] = id;
        return;
    }
    store(&s.at[at], id);
    send(CONFIRM, x->site, id, 0);
    if (x->at >= WARMUP) record(&s.visibility, s.now - x->at);
    if (x->at >= WARMUP) record(&s.buffering, s.now - x->arrived[at]);
    react(at, id);
    for (uint16_t waiter = x->waiters[at], next; waiter != 0; waiter = next) {
        next = w[waiter].next_waiter[at];
        admit(at, waiter);
    }
}

static void run(uint64_t seed)
{
    memset(&s, 0, sizeof s);
    seed_rng(&s.random, seed);
    timers_open(&s.due);
    plan(0, POST, 0, 0, 0);
    while ((s.now = timers_next(&s.due)) <= END) {
        const event e = events[timers_take(&s.due)];
        site *v = &s.at[e.site];
        written *x = &w[e.write];
        switch (e.kind) {
        case POST:
            plan((int64_t)(exponential(&s.random) * 1e7), POST, 0, 0, 0);
            write_key(pick(below(SITES), s.talks), s.talks, 0);
            s.talks++;
            break;
        case COPY:
            if (v->stable[x->site] < e.stable) v->stable[x->site] = e.stable;
            x->arrived[e.site] = s.now;
            admit(e.site, e.write);
            break;
        case CONFIRM:
            x->owed--;
            while (v->stable[e.site] < v->taken && w[v->own[v->stable[e.site] + 1]].owed == 0)
                v->stable[e.site]++;
            break;
        case BROWSE: (void)read_key(x->answerer, (uint16_t)below(KEYS)); break;
        default: write_key(x->answerer, x->talk, e.write);
        }
    }
}

int main(int argc, char **argv)
{
    const uint64_t seed = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;
    build_ziggurat();
    run(~seed);
    const double start = processor_s();
    run(seed);
    printf("seconds %.9f\n", processor_s() - start);
    printf("held_back %.9g\n", (double)s.held_back / (double)s.replies);
    printf("visibility_mean %.9g\n", mean(&s.visibility) * 1e-9);
    printf("dependency_bytes %.9g\nmessages %.9g\n", 8.0 * s.need_count / s.writes, (double)s.messages);
    printf("linearizable %d\n", s.not_linearizable == 0);
    printf("violations %d\n",
           s.overtaken + s.orphans + s.broken[0] + s.broken[1] + s.broken[2] + s.broken[3] + s.broken[4] > 0);
    return 0;
}
