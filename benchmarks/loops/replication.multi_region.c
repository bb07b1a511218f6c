/* The preset region_loss of multi_region: 300 users in three regions ask a store whose home is region 0,
 * which crashes from 60 s to 360 s. Leases, failover, DNS answers, capacity, catching up and failback are as
 * in the model. Left out: disks, the count of bytes, and the fingerprint of the events. The two messages of a
 * copy travel as one, which reads the cells when it arrives. */
#include <stdbool.h>
#include <string.h>

#include "../bench.h"
#include "../plain_events.h"
#include "../plain_histogram.h"
#include "../plain_random.h"

enum { REGIONS = 3, CONTROL = REGIONS, USERS = 300, KEYS = 500, RING = 1024, CAPACITY = 50 };
enum {
    REQUEST,
    FORWARDED,
    RESULT,
    SHIP,
    CHANGE,
    COPY,
    COPIES,
    GRANT,
    BEAT,
    RESTART, /* at a region */
    REPLY,
    ROUTES,
    RENEW,
    CRASH
};
enum { DNS = USERS, HEALTH_CHECK = DNS + USERS, FAILBACK }; /* timers; lower ids are users' think times */
#define WARMUP (5 * SECOND)
#define LOST_AT (60 * SECOND)
#define DURATION (600 * SECOND)

static const int64_t way[4][4] = { { MS / 2, 38 * MS, 161 * MS / 2, MS / 2 },
                                   { 38 * MS, MS / 2, 211 * MS / 2, MS / 2 },
                                   { 161 * MS / 2, 211 * MS / 2, MS / 2, MS / 2 },
                                   { MS / 2, MS / 2, MS / 2, MS / 2 } };

typedef struct map {
    uint16_t version, since;
    uint8_t acting;
    bool first_up;
} map;
/* value: a version (epoch << 32 | updates; -1: refused), or the time at which a lease was asked for. */
typedef struct message {
    uint8_t kind, from, to, via;
    uint16_t user, key;
    uint32_t number;
    int64_t value;
    map map;
} message;
typedef struct region {
    map map;
    bool down, ready;
    uint32_t served, sent, received[REGIONS], round, awaited;
    int64_t lease_until, filled_at;
    double capacity;
} region;
typedef struct user {
    int64_t begun, least, down, again;
    uint32_t sequence;
    uint8_t entry, kinds;
    bool reads, waits, failed, hit;
} user;

static struct {
    int64_t now, heard, cells[REGIONS][KEYS], known[KEYS];
    rng r;
    timers timers, flight;
    message slots[IDS];
    uint16_t spare[IDS];
    struct {
        int64_t time;
        uint32_t user, sequence;
    } deadlines[RING];
    uint32_t spares, slots_used, deadlines_in, deadlines_out;
    region regions[REGIONS];
    user users[USERS];
    map map;
    uint32_t downed, epoch, accepted[KEYS];
    uint32_t messages, lost, violations, begun, overloaded, answered, failed, stale, reads;
    histogram latency, read_latency, write_latency, recovery_time;
} run;

static void post(message m, int64_t wait)
{
    const uint32_t slot = run.spares > 0 ? run.spare[--run.spares] : run.slots_used++;
    run.slots[slot] = m;
    timers_set(&run.flight, run.now + wait, slot);
}

static void send(message m, uint32_t kind, uint32_t from, uint32_t to)
{
    m.kind = (uint8_t)kind;
    m.from = (uint8_t)from;
    m.to = (uint8_t)to;
    run.messages++;
    post(m, way[from][to]);
}

static uint32_t place_of(uint32_t k) { return k / (USERS / REGIONS); }

static void think(uint32_t k) { timers_set(&run.timers, run.now + (int64_t)(5839 * MS * unit(&run.r)), k); }

static void count_down(user *u)
{
    if (u->failed) u->down += run.now - (u->begun > LOST_AT ? u->begun : LOST_AT);
}

static void invoke(uint32_t k)
{
    user *u = &run.users[k];
    uint32_t key = (uint32_t)((next_u64(&run.r) >> 32) * KEYS >> 32);
    if (unit(&run.r) < 0.9) key += place_of(k) - key % REGIONS;
    if (key >= KEYS) key -= REGIONS;
    count_down(u);
    u->begun = run.now;
    u->least = run.known[key];
    u->reads = unit(&run.r) < 0.9;
    u->waits = true;
    run.begun += run.now >= WARMUP;
    send((message){ .via = u->entry, .user = (uint16_t)k, .key = (uint16_t)key, .number = ++u->sequence },
         REQUEST, place_of(k), u->entry);
    run.deadlines[run.deadlines_in++ % RING] =
        (__typeof__(run.deadlines[0])){ run.now + 2 * SECOND, k, u->sequence };
}

static void end_operation(uint32_t k, uint32_t key, int64_t version)
{
    user *u = &run.users[k];
    u->waits = false;
    u->failed = version < 0;
    if (!u->reads && version > run.known[key]) run.known[key] = version;
    if (u->failed) {
        run.failed += run.now >= WARMUP;
    } else if (u->begun >= WARMUP) {
        run.answered++;
        run.reads += u->reads & (u->least != 0);
        run.stale += u->reads & (u->least > version);
        record(&run.latency, run.now - u->begun);
        record(u->reads ? &run.read_latency : &run.write_latency, run.now - u->begun);
    }
    if (u->begun >= LOST_AT && (!u->hit || u->kinds != 0)) {
        if (u->failed) {
            u->hit = true;
            u->kinds |= (uint8_t)(1 << u->reads);
            u->again = 0;
        } else if (u->hit) {
            u->kinds &= (uint8_t) ~(1 << u->reads);
            u->again = u->again != 0 ? u->again : u->begun;
        }
    }
    think(k);
}

static void answer(message m, int64_t version)
{
    m.value = version;
    if (m.via == m.to) send(m, REPLY, m.to, place_of(m.user));
    else send(m, RESULT, m.to, m.via);
}

static void take_request(region *g, message m)
{
    int64_t *cell = &run.cells[m.to][m.key];
    if (m.kind == REQUEST) {
        g->capacity += CAPACITY * 1e-9 * (double)(run.now - g->filled_at);
        g->filled_at = run.now;
        if (g->capacity > CAPACITY) g->capacity = CAPACITY;
        if (g->capacity < 1) {
            run.overloaded += run.now >= WARMUP;
            answer(m, -1);
            return;
        }
        g->capacity--;
    }
    if (g->ready && g->map.acting != m.to && m.kind == REQUEST) {
        send(m, FORWARDED, m.to, g->map.acting);
    } else if (!g->ready || g->map.acting != m.to || g->served != g->map.since || run.now >= g->lease_until) {
        answer(m, -1);
    } else {
        if (!run.users[m.user].reads) {
            *cell = (int64_t)g->map.since << 32 | (run.accepted[m.key] = (uint32_t)*cell + 1);
            run.violations += g->map.since < run.epoch;
            post((message){ .kind = SHIP, .to = m.to, .key = m.key, .value = *cell }, 200 * MS);
        }
        answer(m, *cell);
    }
}

static void renew(uint32_t i)
{
    const region *g = &run.regions[i];
    send((message){ .number = g->ready ? g->map.version : 0, .value = run.now }, RENEW, i, CONTROL);
}

static void catch_up(uint32_t i)
{
    region *g = &run.regions[i];
    g->round++;
    g->awaited = 0;
    for (uint32_t to = !g->map.first_up; to < REGIONS; to++)
        if (to != i) {
            g->awaited++;
            send((message){ .number = g->round, .map = g->map }, COPY, i, to);
        }
}

static void adopt(uint32_t i, map newer)
{
    region *g = &run.regions[i];
    if (newer.version <= g->map.version) return;
    g->map = newer;
    if (!g->ready || (newer.acting == i && g->served != newer.since)) catch_up(i);
}

static void take_copies(region *g, message m)
{
    int64_t *own = run.cells[m.to];
    const region *giver = &run.regions[m.from];
    const bool is_right = giver->map.acting == m.from && giver->served == giver->map.since;
    if (m.number != g->round) return;
    for (int key = 0; key < KEYS; key++)
        if (is_right || run.cells[m.from][key] > own[key]) own[key] = run.cells[m.from][key];
    if (--g->awaited > 0) return;
    if (g->map.acting == m.to && g->served != g->map.since) {
        run.epoch = g->served = g->map.since;
        for (int key = 0; key < KEYS; key++) {
            const uint32_t has = (uint32_t)own[key],
                           gone = run.accepted[key] > has ? run.accepted[key] - has : 0;
            run.lost += gone;
            run.violations += gone > 0 && m.to == 0;
            run.accepted[key] = has;
        }
    }
    if (!g->ready) {
        g->ready = true;
        renew(m.to);
    }
}

/* The controller sends a new map to all regions except `but`, and with `routes` to all users. */
static void publish(uint32_t acting, bool routes, uint32_t but)
{
    run.map.version++;
    if (acting != run.map.acting) {
        run.map.acting = (uint8_t)acting;
        run.map.since = run.map.version;
    }
    for (uint32_t i = 0; i < REGIONS; i++)
        if (i != but) send((message){ .map = run.map }, GRANT, CONTROL, i);
    for (uint16_t k = 0; routes && k < USERS; k++) send((message){ .user = k }, ROUTES, CONTROL, 0);
}

static void take_renewal(message m)
{
    if (m.from == 0) run.heard = run.now;
    if (m.from == 0 && !run.map.first_up && m.number >= run.downed) {
        run.map.first_up = true;
        timers_set(&run.timers, run.now + 60 * SECOND, FAILBACK);
        publish(run.map.acting, true, 0);
    }
    m.map = run.map;
    send(m, GRANT, CONTROL, m.from);
}

static void deliver(message m)
{
    region *g = &run.regions[m.to % REGIONS];
    if (m.kind < RESTART && g->down) return;
    switch (m.kind) {
    case REQUEST:
    case FORWARDED: take_request(g, m); break;
    case RESULT: answer(m, m.value); break;
    case REPLY: end_operation(m.user, m.key, m.value); break;
    case SHIP:
        m.number = ++g->sent;
        for (uint32_t to = 0; to < REGIONS; to++)
            if (to != m.to) send(m, CHANGE, m.to, to);
        break;
    case CHANGE:
        if (m.value > run.cells[m.to][m.key]) run.cells[m.to][m.key] = m.value;
        if (m.number != g->received[m.from] + 1 && g->awaited == 0) catch_up(m.to);
        g->received[m.from] = m.number;
        break;
    case COPY:
        adopt(m.to, m.map);
        run.messages++;
        send(m, COPIES, m.to, m.from);
        break;
    case COPIES: take_copies(g, m); break;
    case GRANT:
        if (m.value + 48 * SECOND > g->lease_until) g->lease_until = m.value + 48 * SECOND;
        adopt(m.to, m.map);
        break;
    case RESTART:
        *g = (region){ .capacity = CAPACITY, .filled_at = run.now };
        m.kind = BEAT; /* fall through */
    case BEAT:
        renew(m.to);
        post(m, 3 * SECOND);
        break;
    case ROUTES: /* one user in twenty keeps the old address */
        if (m.user % 20 != 9)
            timers_set(&run.timers, run.now + (int64_t)(60 * SECOND * unit(&run.r)), DNS + m.user);
        break;
    case RENEW: take_renewal(m); break;
    default: g->down = true; post((message){ .kind = RESTART }, 300 * SECOND);
    }
}

static void fire(uint32_t id)
{
    if (id < DNS) {
        invoke(id);
    } else if (id < HEALTH_CHECK) {
        if (place_of(id - DNS) == 0) run.users[id - DNS].entry = !run.map.first_up;
    } else if (id == HEALTH_CHECK) {
        if (run.map.first_up && run.now - run.heard >= 60 * SECOND) {
            run.map.first_up = false;
            run.downed = run.map.version + 1u;
            publish(unit(&run.r) < 0.95, true, REGIONS);
        }
        timers_set(&run.timers, run.now + 3 * SECOND, HEALTH_CHECK);
    } else if (run.map.acting != 0) {
        publish(0, false, REGIONS);
    }
}

/* Returns the downtime of an average user. */
static double simulate(uint64_t seed)
{
    memset(&run, 0, sizeof run);
    seed_rng(&run.r, seed);
    timers_open(&run.timers);
    timers_open(&run.flight);
    timers_set(&run.timers, 3 * SECOND, HEALTH_CHECK);
    post((message){ .kind = CRASH }, LOST_AT - 1);
    run.map = (map){ .version = 1, .since = 1, .first_up = true };
    for (uint8_t i = 0; i < REGIONS; i++) {
        run.regions[i] = (region){
            .map = run.map, .ready = true, .served = 1, .lease_until = 48 * SECOND, .capacity = CAPACITY
        };
        post((message){ .kind = BEAT, .to = i }, 0);
    }
    for (uint32_t k = 0; k < USERS; k++) {
        run.users[k].entry = (uint8_t)place_of(k);
        think(k);
    }
    while (run.now < DURATION) {
        const int64_t timer = timers_next(&run.timers), arrival = timers_next(&run.flight);
        const __typeof__(run.deadlines[0]) *d = &run.deadlines[run.deadlines_out % RING];
        run.now = arrival < timer ? arrival : timer;
        if (run.deadlines_out != run.deadlines_in && d->time <= run.now) {
            run.now = d->time;
            run.deadlines_out++;
            if (run.users[d->user].waits && run.users[d->user].sequence == d->sequence)
                end_operation(d->user, 0, -1);
        } else if (arrival < timer) {
            deliver(run.slots[run.spare[run.spares++] = (uint16_t)timers_take(&run.flight)]);
        } else {
            fire(timers_take(&run.timers));
        }
    }
    double down = 0;
    for (user *u = run.users; u < run.users + USERS; u++) {
        count_down(u);
        down += 1e-9 * (double)u->down / USERS;
        if (u->hit) record(&run.recovery_time, (u->again != 0 ? u->again : run.now) - LOST_AT);
    }
    return down;
}

int main(int argc, char **argv)
{
    const uint64_t seed = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;
    (void)simulate(~seed);
    const double start = processor_s(), downtime = simulate(seed);
    printf("seconds %.9f\n", processor_s() - start);
    must((int)run.violations, "two homes at a time, or a failback without all writes");
    printf("messages %u\nlost %u\ndowntime %.9f\n", run.messages, run.lost, downtime);
    printf("success_ratio %.9f\n", (double)run.answered / (run.answered + run.failed));
    printf("overload %.9f\n", (double)run.overloaded / run.begun);
    printf("latency_mean %.9f\n", mean(&run.latency) * 1e-9);
    return 0;
}
