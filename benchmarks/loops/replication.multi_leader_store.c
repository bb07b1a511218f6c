/* The preset conflicting_sites: 60 clients read and write 1000 Zipf keys at three sites,
 * which send each other their changes and let the last writer win. The last site is cut off from 10 s to 40
 * s. All delays are constant, so messages wait in two queues. Left out: the clients' timeouts, which never
 * fire, disks, the count of bytes, and the fingerprint of the events. Invariants are checked when a cell
 * changes. */
#include <stdbool.h>
#include <string.h>

#include "../bench.h"
#include "../plain_events.h"
#include "../plain_histogram.h"
#include "../plain_random.h"

enum {
    SITES = 3,
    CLIENTS = 60,
    KEYS = 1000,
    BATCH = 64,
    RING = 4096,
    WRITES_MAX = 30000,
    SAMPLE = CLIENTS + SITES
};
#define DURATION (60 * SECOND)
#define WARMUP SECOND
#define PATIENCE SECOND

typedef struct cell {
    int64_t time; /* of the winning write: microseconds * SITES + site */
    uint32_t value, updates, live, writer, known[SITES], key;
} cell;

typedef struct site {
    cell cells[KEYS];
    struct {
        uint32_t before, after, change;
    } links[KEYS + 1]; /* keys + 1 in the order of their changes */
    struct {
        uint32_t sent, confirmed, received, resent;
        int64_t waits;
    } peers[SITES];
    uint32_t changes;
    bool resends;
} site;

typedef struct version {
    int64_t time;
    uint32_t value;
} version;
typedef struct client {
    int64_t begun;
    version least, got;
    uint32_t key;
    bool reads, answered;
} client;
/* The changes after .. upto in `count` cells. Without cells, it confirms the changes up to `after`. */
typedef struct message {
    int64_t arrival;
    uint32_t from, to, after, upto, first, count;
} message;

static struct {
    int64_t now;
    rng r;
    site sites[SITES];
    client clients[CLIENTS];
    timers timers;
    struct {
        int64_t arrival;
        uint32_t client;
    } near[RING];
    message far[RING];
    cell carried[RING];
    uint32_t near_in, near_out, far_in, far_out, carried_in;
    struct {
        int64_t time;
        uint32_t number, next;
    } writes[WRITES_MAX];
    uint32_t latest[KEYS][SITES], missing[KEYS][SITES][SITES], met[KEYS][SITES];
    version acknowledged[KEYS];
    uint32_t written, lacking, messages, conflicts, violations, stale, reads, divergent, looks;
    double below[KEYS];
    uint16_t guide[4 * KEYS + 1];
    histogram lag, siblings, latency, read_latency, write_latency;
} run;

static bool is_cut(uint32_t a, uint32_t b)
{
    return (a == SITES - 1 || b == SITES - 1) && run.now >= 10 * SECOND && run.now < 40 * SECOND;
}

static bool is_silent(int64_t since) { return since != 0 && run.now - since >= PATIENCE; }

static void send_far(message m)
{
    run.messages++;
    m.arrival = run.now + 80 * MS;
    if (!is_cut(m.from, m.to)) run.far[run.far_in++ % RING] = m;
}

static void send_near(uint32_t k)
{
    run.messages++;
    run.near[run.near_in % RING].arrival = run.now + MS / 2;
    run.near[run.near_in++ % RING].client = k;
}

static void resend_later(uint32_t i)
{
    if (!run.sites[i].resends) timers_set(&run.timers, run.now + PATIENCE, CLIENTS + i);
    run.sites[i].resends = true;
}

static bool send_changes(uint32_t i, uint32_t to)
{
    site *s = &run.sites[i];
    message m = { .from = i, .to = to, .after = s->peers[to].sent, .first = run.carried_in };
    uint32_t at = 0;
    while (s->links[s->links[at].before].change > m.after) at = s->links[at].before;
    for (; at != 0 && m.count < BATCH; at = s->links[at].after) {
        m.upto = s->links[at].change;
        if (s->cells[at - 1].writer != to) run.carried[(m.first + m.count++) % RING] = s->cells[at - 1];
    }
    if (m.count == 0) return false;
    run.carried_in += m.count;
    send_far(m);
    s->peers[to].sent = m.upto;
    if (s->peers[to].waits == 0) s->peers[to].waits = run.now;
    resend_later(i);
    return true;
}

static void push(uint32_t i, uint32_t to)
{
    const site *s = &run.sites[i];
    if (to == i || is_silent(s->peers[to].waits)) return;
    for (int n = 0; n < 8 && s->peers[to].sent < s->changes && send_changes(i, to);) n++;
}

static void resend(uint32_t i)
{
    site *s = &run.sites[i];
    s->resends = false;
    for (uint32_t to = 0; to < SITES; to++) {
        if (s->peers[to].confirmed >= s->peers[to].sent) continue;
        resend_later(i);
        if (!is_silent(s->peers[to].waits)) continue;
        s->peers[to].sent = s->peers[to].confirmed;
        if (!send_changes(i, to)) s->peers[to].waits = 0;
    }
}

static void check_convergence(const cell *c)
{
    for (int i = 0; i < SITES; i++) {
        const cell *other = &run.sites[i].cells[c->key];
        run.violations += other->value != c->value && memcmp(other->known, c->known, sizeof c->known) == 0;
    }
}

static void join(uint32_t i, const cell *other)
{
    const uint32_t key = other->key;
    cell *c = &run.sites[i].cells[key];
    uint32_t fresh = 0, ahead = 0;
    for (uint32_t s = 0; s < SITES; s++) {
        fresh |= (uint32_t)(other->known[s] > c->known[s]) << s;
        ahead |= (uint32_t)(other->known[s] < c->known[s]) << s;
        c->known[s] = other->known[s] > c->known[s] ? other->known[s] : c->known[s];
    }
    if (fresh == 0) return;
    c->live = (c->live | fresh) & (other->live | ahead);
    c->writer = ahead != 0 ? SITES : other->writer;
    if (other->time != c->time ? other->time > c->time : other->value > c->value) {
        c->time = other->time;
        c->value = other->value;
        c->updates = other->updates;
    }
    for (uint32_t left = fresh; left != 0; left &= left - 1) {
        const int s = __builtin_ctz(left);
        for (uint32_t *w = &run.missing[key][s][i]; *w != 0 && run.writes[*w].number <= c->known[s];) {
            if (run.writes[*w].time >= WARMUP) record(&run.lag, run.now - run.writes[*w].time);
            *w = run.writes[*w].next;
            run.lacking--;
        }
    }
    if ((fresh & other->live) != 0 && (c->live & (c->live - 1)) != 0)
        for (uint32_t s = 0; s < SITES; s++)
            if (c->live >> s & 1 && c->known[s] > run.met[key][s]) {
                run.met[key][s] = c->known[s];
                run.conflicts++;
            }
    check_convergence(c);
}

static void deliver(message m)
{
    __typeof__(run.sites->peers[0]) *peer = &run.sites[m.to].peers[m.from];
    if (is_cut(m.from, m.to)) return;
    if (m.count > 0) {
        for (uint32_t k = 0; k < m.count; k++) join(m.to, &run.carried[(m.first + k) % RING]);
        if (m.after <= peer->received && m.upto > peer->received) peer->received = m.upto;
        send_far((message){ .from = m.to, .to = m.from, .after = peer->received, .upto = m.upto });
        return;
    }
    peer->confirmed = m.after;
    if (peer->sent < m.after) peer->sent = m.after;
    if (m.upto > m.after && m.upto > peer->resent) {
        peer->resent = peer->sent;
        peer->sent = m.after;
    }
    peer->waits = peer->sent > peer->confirmed ? run.now : 0;
    if (peer->waits != 0) resend_later(m.to);
    push(m.to, m.from);
}

static void write_key(uint32_t i, uint32_t key)
{
    site *s = &run.sites[i];
    cell *c = &s->cells[key];
    const uint32_t w = ++run.written, own = key + 1;
    c->time = run.now / 1000 * SITES + i;
    c->value = w;
    c->updates++;
    c->live = 1u << i;
    c->writer = i;
    run.writes[w].time = run.now;
    run.writes[w].number = ++c->known[i];
    run.writes[run.latest[key][i]].next = w;
    run.latest[key][i] = w;
    run.lacking += SITES - 1;
    if (s->links[own].change != 0) {
        s->links[s->links[own].before].after = s->links[own].after;
        s->links[s->links[own].after].before = s->links[own].before;
    }
    s->links[own].before = s->links[0].before;
    s->links[own].after = 0;
    s->links[own].change = ++s->changes;
    s->links[s->links[0].before].after = own;
    s->links[0].before = own;
    for (uint32_t to = 0; to < SITES; to++) {
        if (to != i && run.missing[key][i][to] == 0) run.missing[key][i][to] = w;
        push(i, to);
    }
    check_convergence(c);
}

static void think(uint32_t k) { timers_set(&run.timers, run.now + (int64_t)(198 * MS * unit(&run.r)), k); }

static void invoke(uint32_t k)
{
    const double u = unit(&run.r);
    uint32_t key = run.guide[(int)(u * 4 * KEYS)];
    while (run.below[key] < u) key++;
    const bool reads = next_u64(&run.r) >> 63 || run.now >= DURATION;
    run.clients[k] = (client){ .begun = run.now, .least = run.acknowledged[key], .key = key, .reads = reads };
    send_near(k);
}

/* The request reaches the site, or the reply its client. */
static void arrive(uint32_t k)
{
    client *c = &run.clients[k];
    if (!c->answered) {
        const cell *held = &run.sites[k % SITES].cells[c->key];
        if (!c->reads) write_key(k % SITES, c->key);
        else if (run.now >= WARMUP && held->value != 0) record(&run.siblings, 1);
        c->got = (version){ held->time, held->value };
        c->answered = true;
        send_near(k);
        return;
    }
    if (!c->reads && c->got.time > run.acknowledged[c->key].time) run.acknowledged[c->key] = c->got;
    if (c->begun >= WARMUP) {
        run.reads += c->reads & (c->least.value != 0);
        run.stale += c->reads & (c->least.time > c->got.time);
        record(&run.latency, run.now - c->begun);
        record(c->reads ? &run.read_latency : &run.write_latency, run.now - c->begun);
    }
    think(k);
}

static void sample(void)
{
    const cell *a = run.sites[0].cells, *b = run.sites[1].cells, *c = run.sites[2].cells;
    for (int key = 0; key < KEYS; key++)
        run.divergent += (a[key].value != b[key].value) | (a[key].value != c[key].value);
    run.looks += KEYS;
    if (run.now < DURATION) timers_set(&run.timers, run.now + SECOND / 2, SAMPLE);
}

/* Returns the number of lost writes. */
static uint32_t simulate(uint64_t seed)
{
    memset(&run, 0, sizeof run);
    seed_rng(&run.r, seed);
    double sum = 0;
    for (int key = 0; key < KEYS; key++) run.below[key] = sum += pow(key + 1, -0.99);
    for (uint16_t key = 0, g = 0; key < KEYS; key++) {
        run.below[key] /= sum;
        while (g <= run.below[key] * 4 * KEYS) run.guide[g++] = key;
        for (int i = 0; i < SITES; i++) run.sites[i].cells[key].key = key;
    }
    timers_open(&run.timers);
    timers_set(&run.timers, WARMUP, SAMPLE);
    for (uint32_t k = 0; k < CLIENTS; k++) think(k);
    while (run.now <= DURATION || run.lacking > 0) {
        const int64_t timer = timers_next(&run.timers);
        const int64_t near = run.near_out != run.near_in ? run.near[run.near_out % RING].arrival : INT64_MAX;
        const int64_t far = run.far_out != run.far_in ? run.far[run.far_out % RING].arrival : INT64_MAX;
        if (near <= far && near <= timer) {
            run.now = near;
            arrive(run.near[run.near_out++ % RING].client);
        } else if (far <= timer) {
            run.now = far;
            deliver(run.far[run.far_out++ % RING]);
        } else {
            run.now = timer;
            const uint32_t id = timers_take(&run.timers);
            if (id < CLIENTS) invoke(id);
            else if (id < SAMPLE) resend(id - CLIENTS);
            else sample();
        }
    }
    uint32_t lost = run.written;
    for (int key = 0; key < KEYS; key++) lost -= run.sites[0].cells[key].updates;
    return lost;
}

int main(int argc, char **argv)
{
    const uint64_t seed = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;
    (void)simulate(~seed);
    const double start = processor_s();
    const uint32_t lost = simulate(seed);
    printf("seconds %.9f\n", processor_s() - start);
    must((int)run.violations, "sites that know the same writes differ");
    printf("messages %u\nconflicts %u\nlost %u\n", run.messages, run.conflicts, lost);
    printf("stale_fraction %.9f\n", (double)run.stale / run.reads);
    printf("divergent_fraction %.9f\n", (double)run.divergent / run.looks);
    printf("lag_mean %.9f\n", mean(&run.lag) * 1e-9);
    return 0;
}
