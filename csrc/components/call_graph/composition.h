/* The state of a system while it runs: its components, its users, and the effects of their writes. */
#ifndef DISTLAB_CALL_GRAPH_COMPOSITION_H
#define DISTLAB_CALL_GRAPH_COMPOSITION_H
#include <distlab/keys.h>

#include "components/call_graph/internal.h"
#include "components/call_graph/system.h"

/* An access that a component serves, or a call that it makes. */
typedef struct exchange {
    dlab_access access;
    struct exchange *next; /* among the free ones */
    uint64_t generation;   /* changes when it is freed */
    union {
        job *job;               /* that waits for an access */
        struct exchange *cause; /* of a call; NULL: none */
    };
    uint64_t serial; /* of that job, or the generation of that cause */
    void *cookie;
    int64_t began;
    int64_t waited, work; /* of an access: the time that its calls took, and the work in their replies */
    uint64_t identity;    /* of an access: that of its call */
    uint32_t traits, span;
    bool answered;
} exchange;

typedef struct component {
    dlab_port port;
    dlab_server server;
    const dlab_adapter *adapter;
    dlab_setup *setup;
    graph *g;
    size_t row;
    uint32_t wanted; /* its output tables */
    dlab_ctx *ctx;   /* while it serves; otherwise NULL */
    bool has_served, graph_failed;
    int64_t next;   /* the time of its next event */
    service caller; /* where the jobs are that make its calls */
    int64_t crashes_shown, backlog_shown, leader_shown;
} component;

typedef struct user {
    int64_t process;
    bool waiting;
} user;

typedef struct user_write {
    uint32_t key;
    uint32_t next_value; /* of the first write that began after its reply; 0: it was not acknowledged */
} user_write;

/* A last service on the way of writes. */
typedef struct sink {
    double ways;                       /* by which a write comes here; 0: it is no sink */
    bool certain;                      /* every acknowledged write must come here */
    bool coalesced;                    /* or else a later one of its key */
    DLAB_TYPED_ROWS(uint16_t) effects; /* of each write */
    uint32_t *newest;                  /* for each key, the highest value that has taken effect */
    int64_t repeated_shown, late_shown;
} sink;

typedef struct composition {
    component *components;
    int count;
    exchange *free_exchanges;
    int64_t open_exchanges;
    int64_t horizon;     /* no component has an event before this time */
    int64_t alone_until; /* only the advancing component has events up to this time; -1: unknown */
    int64_t recorded_at; /* the instant being recorded; the graph's clock moves only at its own events */
    exchange *held;      /* its only output so far: a reply that need not go through the scheduler */
    int64_t held_at;
    bool takes_instant;       /* the current event may set `instant` */
    job *instant;             /* its work takes no time, and ends next without the scheduler */
    struct dlab_scene *scene; /* of the run, which a component may record instead of the graph */

    dlab_zipf keys;
    dlab_rng rng;
    double read_fraction;
    user *users;
    int64_t processes;
    bool has_answers; /* without any, a history proves nothing */
    dlab_history history;

    DLAB_TYPED_ROWS(user_write) writes; /* by value; row 0 is unused */
    uint32_t first_measured;            /* value */
    sink *sinks;                        /* by service */
    int64_t backlog;                    /* of all components at the end */
} composition;

/* components.c: the life of components, and time. `open` comes before the services are built. */
int dlab_graph_open_components(graph *g);
component *dlab_graph_component(const graph *g, size_t row);
int dlab_graph_run_components(graph *g);
int dlab_graph_measure(graph *g);
void dlab_graph_close_components(graph *g);

/* The graph and its components spend one budget of steps. These two surround each call of a component. */
static inline void enter_component(component *c)
{
    c->ctx->steps = c->g->ctx->steps;
    c->ctx->poll_at = c->g->ctx->poll_at;
    c->port.has_output = false;
}

static inline int leave_component(component *c, int code)
{
    dlab_ctx *ctx = c->g->ctx;
    ctx->steps = c->ctx->steps;
    ctx->poll_at = c->ctx->poll_at;
    if (RARELY(code != DLAB_OK || c->ctx->err.code != DLAB_OK)) {
        (void)dlab_fail(&c->ctx->err, code, "failed without a reason");
        return dlab_graph_blame(&c->g->what, c->row, &c->ctx->err, &ctx->err);
    }
    c->next = c->server.next(c->server.self);
    composition *y = c->g->system;
    y->horizon = c->next < y->horizon ? c->next : y->horizon;
    return DLAB_OK;
}

/* An error of the graph ends the component too. */
static inline int share_error(const component *c, dlab_ctx *ctx)
{
    const dlab_error *err = &c->g->ctx->err;
    return RARELY(err->code != DLAB_OK) ? dlab_fail(&ctx->err, err->code, "%s", err->text) : DLAB_OK;
}

/* run.c: while requests remain, handle the graph's events up to the horizon. Returns the time of its next
 * event, which may be too early; -1 after an error or the last reply. */
int64_t dlab_graph_run_to_horizon(graph *g);

/* exchanges.c: what passes between the graph and a component. */
int dlab_graph_access(graph *g, job *j);
int dlab_graph_cancel(graph *g, job *j);
int dlab_graph_resume(graph *g, job *j, int status);
int dlab_graph_event(graph *g, component *c, uint32_t kind, uint64_t detail);
int dlab_graph_take_held(graph *g, component *c);
int dlab_graph_on_reply(dlab_port *port, int64_t now, dlab_access *access);
int dlab_graph_on_call(dlab_port *port, int64_t now, const dlab_access *access, const dlab_access *cause,
                       void *cookie);
int dlab_graph_on_fault(dlab_port *port, int64_t now, uint32_t row, uint32_t node, bool begins);

/* component_results.c: copy the metrics and tables of a component's run to the graph's tables. */
int dlab_graph_report_component(graph *g, const component *c, const dlab_setup_result *result);

/* scene.c. These record in the graph's scene. */
DLAB_SCENE_CALL void dlab_graph_show_system(graph *g, int64_t time);
DLAB_SCENE_CALL void dlab_graph_show_fault(const component *c, int64_t now, uint32_t row, uint32_t node);
DLAB_SCENE_CALL void dlab_graph_show_effect(graph *g, const service *s, uint32_t write, uint32_t times,
                                            bool undone);

/* users.c: what a request asks, and the history. */
int dlab_graph_open_users(graph *g);
int dlab_graph_invoke(graph *g, job *request);
int dlab_graph_complete(graph *g, const job *request, int status);
int dlab_graph_check_history(graph *g);

/* effects.c. `open` comes when all components serve. Errors stay in the context. */
int dlab_graph_open_effects(graph *g);
void dlab_graph_effect(graph *g, const service *s, uint32_t value);
void dlab_graph_undo(graph *g, const service *s, uint32_t value);
int dlab_graph_count_effects(graph *g);

/* backlogs.c: take the sample that is due, choose the next one, and report overload after the last. */
void dlab_call_graph_sample_backlogs(graph *g);

/* account.c: say what took no part in a run that has ended at this time. */
int dlab_call_graph_account(graph *g, int64_t end);

/* inherent_work.c: the `origin` of a job that makes this call of a component. */
uint64_t dlab_graph_origin_of_calls(const component *c, const exchange *x, const job *j);

/* Whether a fault of a component has yet to end, or a repair is yet to come (stalls.c). */
bool dlab_graph_component_will_heal(graph *g, int64_t now);

#endif
