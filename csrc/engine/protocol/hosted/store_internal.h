/* Shared by the source files that run hosted nodes as a store of the test bed; see store.h. */
#ifndef DISTLAB_PROTOCOL_HOSTED_STORE_INTERNAL_H
#define DISTLAB_PROTOCOL_HOSTED_STORE_INTERNAL_H
#include "engine/containers/ring.h"
#include "engine/protocol/hosted/hosted_internal.h"
#include "engine/protocol/hosted/store.h"
#include "engine/protocol/replica_monitor.h"

/* The codes of the stock clients (<distlab/clients.h>) follow those of the hosted core. */
enum { STORE_CLIENT_NOTES = 16, STORE_CLIENT_TIMERS = TIMER_COUNT };
enum { STORE_TIMER_COUNT = STORE_CLIENT_TIMERS + DLAB_CLIENT_GIVE_UP + 1 };

/* This is added to the values that clients write, so that they can be recognised in the text of any message
 * (store_values.c). The sum is exact as a double. */
#define STORE_VALUE_BASE INT64_C(800000000000000)
enum { STORE_VALUE_DIGITS = 15 };

static inline bool is_written_value(int64_t number)
{
    return number > STORE_VALUE_BASE && number < STORE_VALUE_BASE + UINT32_MAX;
}

/* An output that takes effect when the server's write with this number is durable. */
typedef struct store_held_output {
    uint64_t write;
    dlab_output output;
} store_held_output;

/* The writes of a server since its last start, which are numbered from 1. */
typedef struct store_disk {
    uint64_t issued, durable;
    uint64_t new_values; /* number of values that the server has received since its last write */
    uint64_t waits;      /* writes for which it has waited, in all its incarnations */
    DLAB_RING(store_held_output) held;
} store_disk;

/* The calls of nodes that run over a real store. */
typedef struct hosted_calls {
    uint32_t service;               /* the node lin-kv; 0 until the first step, and without such a store */
    DLAB_RING(const char *) values; /* the JSON text of write k + 1 */
    struct store_call *free_calls;
} hosted_calls;

typedef struct hosted_store {
    hosted_calls calls;
    dlab_hosted_design design;
    hosted_run run;
    dlab_client_rules clients;
    dlab_pieces values;    /* the values that each incarnation of a server has received */
    int64_t replied_at_ns; /* when a client last got a message */
} hosted_store;

/* store_clients.c: send a client's request. */
void dlab_hosted_store_send(const void *arg, uint32_t node, const dlab_client *client, dlab_outputs *out);
/* Choose the server for a client's request. */
uint32_t dlab_hosted_store_server(const void *arg, uint32_t node, const dlab_client *client);
/* Take a step of a client. */
int dlab_hosted_store_client_step(dlab_hosted *hosted, uint32_t node, dlab_client *client,
                                  const dlab_input *in, dlab_outputs *out);

/* store_calls.c: prepare lin-kv before any node sends to it, take a step of it, and pass on a result. */
int dlab_hosted_store_open_calls(dlab_hosted *hosted);
int dlab_hosted_store_call_step(dlab_hosted *hosted, const dlab_input *in, dlab_outputs *out);
int dlab_hosted_store_resume(void *hosted, dlab_world *world, void *cookie, const dlab_access *result);

/* store_values.c: the digits of the first written value in a text, or NULL. */
const char *dlab_hosted_store_find_value(const char *text);

/* store_work.c: take a step of a server, and mark its work. */
int dlab_hosted_store_server_step(dlab_hosted *hosted, uint32_t node, void *state, const dlab_input *in,
                                  dlab_outputs *out);

/* store.c: the parts of the descriptor that make it a component. */
extern const dlab_decision dlab_hosted_decision;
extern const dlab_adapter dlab_hosted_adapter;
int dlab_hosted_serve(const void *params, void *metrics, dlab_ctx *ctx);

/* store_disk.c: keep account of the servers' writes, if they commit in groups or their values have a size. */
void dlab_hosted_open_disks(dlab_hosted *hosted);
/* Take a step of a server whose writes are accounted for. */
int dlab_hosted_store_disk_step(dlab_hosted *hosted, uint32_t node, void *state, const dlab_input *in,
                                dlab_outputs *out);
/* It counts the values in the servers' writes. */
extern const dlab_replica_probe dlab_hosted_store_probe;

#endif
