/* replication.leader_follower_store with the preset slow_replay: 1000 sessions a second write a key at the
 * leader and read it again 50 ms later at one of three servers; two followers replay the log. Every message
 * and every piece of replay is an event. Delays are constant, so each kind of delay is a queue in order of
 * time.
 *
 * Left out, since nothing fails in this setting: time-outs of operations, election timers, the lease, the
 * copy of the log on disk, the invariants about failover, and the fingerprint of the events. */
#include <stdbool.h>
#include <string.h>

#include "../bench.h"
#include "../plain_events.h"
#include "../plain_histogram.h"
#include "../plain_random.h"

enum { SERVERS = 3, KEYS = 1000, LOG = 1 << 15, RING = 256, CONFIRM_EVERY = 256 };
static const int64_t WARMUP = 2 * SECOND, END = 20 * SECOND;

/* Where events come from: three queues, and five timers. */
enum { CLIENT_LINK, SERVER_LINK, THINKING, ARRIVAL, REPLAY_1, REPLAY_2, SAMPLE, BEAT, SOURCES };
enum { WRITE, WRITTEN, READ, VALUE, SHIP, HEARTBEAT, CONFIRM, THOUGHT };

typedef struct event {
    int64_t time;
    uint32_t kind, server, session, position, applied;
} event;

typedef struct server {
    uint32_t end, applied, told, confirmed; /* of its log; confirmed: as the leader knows it */
    uint32_t newest[KEYS];                  /* the position of the value that it shows */
    uint16_t log[LOG];                      /* keys */
    int64_t busy;
} server;

typedef struct session {
    int64_t began;
    uint32_t key, own, least; /* log positions of its write, and of the newest acknowledged one */
} session;

static struct {
    rng random;
    int64_t now, due[SOURCES], accepted[LOG];
    event queues[THINKING + 1][RING];
    uint32_t head[THINKING + 1], tail[THINKING + 1], sessions, acknowledged[KEYS];
    server at[SERVERS];
    session open[RING];
    histogram lag, backlog, staleness, latency, write_latency, read_latency;
    int64_t messages, reads, comparable, stale, own_missed, leader_reads;
} s;

static void send(int queue, event e)
{
    e.time = s.now + (queue == CLIENT_LINK ? MS / 2 : queue == SERVER_LINK ? MS : 50 * MS);
    if (s.head[queue] == s.tail[queue]) s.due[queue] = e.time;
    s.queues[queue][s.tail[queue]++ % RING] = e;
    s.messages += queue != THINKING;
}

static void replay_next(uint32_t i)
{
    server *v = &s.at[i];
    const int64_t ns = v->applied < v->end ? (int64_t)(exponential(&s.random) * 0.9e6) : -1;
    s.due[REPLAY_1 + i - 1] = ns < 0 ? INT64_MAX : s.now + ns;
    if (ns > 0 && s.now >= WARMUP) v->busy += ns;
}

static void replayed(uint32_t i)
{
    server *v = &s.at[i];
    const uint32_t position = ++v->applied;
    v->newest[v->log[position]] = position;
    if (s.accepted[position] >= WARMUP) record(&s.lag, s.now - s.accepted[position]);
    replay_next(i);
}

static void confirm(uint32_t i)
{
    s.at[i].told = s.at[i].end;
    send(SERVER_LINK, (event){ .kind = CONFIRM, .server = i, .position = s.at[i].end });
}

static void answered(const session *x, histogram *latency)
{
    if (x->began < WARMUP) return;
    record(&s.latency, s.now - x->began);
    record(latency, s.now - x->began);
}

static void take_value(const session *x, const event *e)
{
    answered(x, &s.read_latency);
    if (s.now < WARMUP) return;
    s.reads++;
    s.comparable += x->least != 0;
    s.stale += e->position < x->least;
    s.own_missed += e->position < x->own;
    s.leader_reads += e->server == 0;
    record(&s.staleness, e->applied < s.at[0].end ? s.now - s.accepted[e->applied + 1] : 0);
}

static void take(event e)
{
    server *v = &s.at[e.server];
    session *x = &s.open[e.session];
    switch (e.kind) {
    case WRITE:
        e.position = v->newest[x->key] = v->applied = ++v->end;
        v->log[v->end] = (uint16_t)x->key;
        s.accepted[v->end] = s.now;
        for (uint32_t i = 1; i < SERVERS; i++)
            send(SERVER_LINK, (event){ .kind = SHIP, .server = i, .position = e.position });
        send(CLIENT_LINK, (event){ .kind = WRITTEN, .session = e.session, .position = e.position });
        break;
    case WRITTEN:
        x->own = s.acknowledged[x->key] = e.position;
        answered(x, &s.write_latency);
        send(THINKING, (event){ .kind = THOUGHT, .session = e.session });
        break;
    case THOUGHT:
        x->began = s.now;
        x->least = s.acknowledged[x->key];
        e.server = (uint32_t)((next_u64(&s.random) >> 32) * SERVERS >> 32);
        send(CLIENT_LINK, (event){ .kind = READ, .server = e.server, .session = e.session });
        break;
    case READ:
        send(CLIENT_LINK, (event){ 0, VALUE, e.server, e.session, v->newest[x->key], v->applied });
        break;
    case VALUE: take_value(x, &e); break;
    case SHIP:
        v->log[v->end = e.position] = s.at[0].log[e.position];
        if (v->end - v->told >= CONFIRM_EVERY) confirm(e.server);
        if (v->applied + 1 == v->end) replay_next(e.server);
        break;
    case HEARTBEAT: confirm(e.server); break;
    default: v->confirmed = e.position;
    }
}

static void fire(int source)
{
    if (source == ARRIVAL) {
        const uint32_t slot = s.sessions++ % RING, key = (uint32_t)((next_u64(&s.random) >> 32) * KEYS >> 32);
        s.open[slot] = (session){ .began = s.now, .key = key };
        send(CLIENT_LINK, (event){ .kind = WRITE, .session = slot });
        s.due[ARRIVAL] += (int64_t)(exponential(&s.random) * 1e6);
    } else if (source == SAMPLE) {
        for (int i = 1; i < SERVERS && s.now >= WARMUP; i++)
            record(&s.backlog, s.at[0].end - s.at[i].applied);
        s.due[SAMPLE] += 100 * MS;
    } else if (source == BEAT) {
        for (uint32_t i = 1; i < SERVERS; i++) send(SERVER_LINK, (event){ .kind = HEARTBEAT, .server = i });
        s.due[BEAT] += SECOND;
    } else {
        replayed((uint32_t)(source - REPLAY_1 + 1));
    }
}

static void run(uint64_t seed)
{
    memset(&s, 0, sizeof s);
    seed_rng(&s.random, seed);
    for (int k = 0; k < SAMPLE; k++) s.due[k] = INT64_MAX;
    s.due[ARRIVAL] = (int64_t)(exponential(&s.random) * 1e6);
    for (;;) {
        int first = 0;
        s.now = s.due[0];
        for (int k = 1; k < SOURCES; k++) {
            first = s.due[k] < s.now ? k : first;
            s.now = s.due[k] < s.now ? s.due[k] : s.now;
        }
        if (s.now > END) return;
        if (first > THINKING) {
            fire(first);
            continue;
        }
        const event e = s.queues[first][s.head[first]++ % RING];
        s.due[first] =
            s.head[first] == s.tail[first] ? INT64_MAX : s.queues[first][s.head[first] % RING].time;
        take(e);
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
    printf("lag_mean %.9g\nstaleness_mean %.9g\n", mean(&s.lag) * 1e-9, mean(&s.staleness) * 1e-9);
    printf("stale_fraction %.9g\n", (double)s.stale / (double)s.comparable);
    printf("utilisation %.9g\n", fmax((double)s.at[1].busy, (double)s.at[2].busy) / (double)(END - WARMUP));
    printf("throughput %.9g\n", (double)s.latency.count / (double)(END - WARMUP) * 1e9);
    printf("messages %.9g\n", (double)s.messages);
    return 0;
}
