/* A random message-passing computation. Processes take steps at random times. At each step a process receives
 * a message that waits for it, or sends one, or does something on its own; each of these is an event. Every
 * event gets a Lamport timestamp (Lamport, CACM 21(7), 1978), the reading of its process's drifting clock,
 * and a timestamp of a hybrid logical clock (HLC; Kulkarni et al., OPODIS 2014).
 *
 * All choices between alternatives are coins, so dl.enumerate walks every computation of a small size. */
#ifndef DISTLAB_CLOCKS_LOGICAL_COMPUTATION_H
#define DISTLAB_CLOCKS_LOGICAL_COMPUTATION_H
#include <distlab/clock.h>

#include "components/fault_timeline/fault_timeline.h"

enum { DLAB_LOGICAL_EVENTS_MAX = 20000, DLAB_PROCESSES_MAX = 10000 };
#define DLAB_LOGICAL_NO_EVENT UINT32_MAX

#define DLAB_LOGICAL_KINDS(X)          \
    X(DLAB_LOGICAL_LOCAL, "local")     \
    X(DLAB_LOGICAL_SEND, "send")       \
    X(DLAB_LOGICAL_RECEIVE, "receive") \
    X(DLAB_LOGICAL_GET, "get")         \
    X(DLAB_LOGICAL_PUT, "put")
enum { DLAB_LOGICAL_KINDS(DLAB_CODE) };

#define DLAB_RECEIVE_RULES(X)             \
    X(DLAB_RECEIVE_FIRST, "first")        \
    X(DLAB_RECEIVE_ARRIVAL, "on_arrival") \
    X(DLAB_RECEIVE_ANY_TIME, "any_time")
enum { DLAB_RECEIVE_RULES(DLAB_CODE) };

/* What the coins decide. */
enum {
    DLAB_COIN_PROCESS = DLAB_COIN_OWN,
    DLAB_COIN_DEFERS_RECEIVE,
    DLAB_COIN_LATER_MESSAGE,
    DLAB_COIN_SENDS,
    DLAB_COIN_RECEIVER,
    DLAB_COIN_CLIENT
};
extern const char *const dlab_computation_coins[];

typedef struct dlab_computation_params {
    int64_t processes, events;
    double send_fraction;
    int64_t peers; /* 0: everybody */
    double event_rate;
    dlab_distribution delay;
    int32_t receive;
    double skew, drift, jump, tick;
    double max_offset; /* infinity: off */
} dlab_computation_params;
extern const dlab_field dlab_computation_fields[];

/* An event. `earlier` is the event before it at its process, `cause` the sending of a received message: these
 * two are all that can have influenced it directly. */
typedef struct dlab_logical_event {
    int64_t time; /* ns of true time */
    int64_t wall; /* its process's clock, in ticks */
    int64_t hlc;  /* physical part of the hybrid clock, in ticks */
    uint32_t hlc_counter, lamport;
    uint32_t process, peer; /* peer: other end of a message */
    uint32_t kind, earlier, cause;
} dlab_logical_event;

/* A message that its receiver refused or a fault lost. It was sent by event `cause`, and dropped after
 * `position` events. */
typedef struct dlab_drop {
    int64_t time;
    uint32_t cause, position;
    uint32_t reason; /* DLAB_DROP_* */
} dlab_drop;

typedef struct dlab_computation {
    const dlab_computation_params *p;
    bool no_increment_on_receive; /* planted bug */
    uint32_t processes, count;
    dlab_logical_event *events;
    int64_t *arrivals; /* by sending event: when its message gets there; NULL unless a scene is recorded */
    dlab_drop *drops;
    uint32_t drop_count, refusal_count;
    dlab_fault_cursor faults;
    int64_t tick_ns;
    int64_t clock_difference; /* ns: no two clocks differed by more, at any time */
} dlab_computation;

/* Run the computation until it has p->events events, or all processes have stopped for good. */
int dlab_computation_run(dlab_computation *c, dlab_ctx *ctx);

/* Choose one of n >= 1 equally likely alternatives by a series of coins. `about`, below 2^33, identifies the
 * choice. */
uint32_t dlab_pick(dlab_ctx *ctx, dlab_rng *rng, unsigned decides, uint64_t about, uint32_t n);

/* Whether every entry of vector a is at most that of b. */
static inline bool dlab_vector_is_below(const uint32_t *a, const uint32_t *b, uint32_t width)
{
    uint32_t above = 0;
    for (uint32_t k = 0; k < width; k++) above |= a[k] > b[k];
    return above == 0;
}

/* How far the hybrid clock is ahead of its process's clock, ns. */
static inline int64_t dlab_hlc_lead(const dlab_computation *c, const dlab_logical_event *e)
{
    return (e->hlc - e->wall) * c->tick_ns;
}

#endif
