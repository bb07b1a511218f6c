/* The service lin-kv of nodes that run over a real store (the test bed's parameter `store`).
 *
 * It stands for the store's driver on each machine, so reaching it costs nothing and never fails. It turns a
 * request into an access of the port, whose user is the machine. A store keeps only the number of a write, so
 * the values stay here. */
#include "engine/containers/pool.h"
#include "engine/protocol/hosted/store_internal.h"
#include "engine/sim/network_links.h"

enum { TIMED_OUT = 0, UNAVAILABLE = 11, NO_KEY = 20 }; /* Maelstrom's codes of these errors */
enum { REQUEST_SHOWN = 120 };                          /* bytes that an error message quotes */

typedef struct store_call {
    struct store_call *next; /* in the free chain */
    uint32_t server, incarnation;
    int64_t message_id; /* -1: the request has none, and gets no reply */
} store_call;

static uint32_t service_node(const dlab_hosted *hosted)
{
    return hosted->servers + hosted->clients + DLAB_STORE_LIN_KV;
}

/* Keep the value of a write for the rest of the run, and give it the next number. */
static int keep_value(dlab_hosted *hosted, dlab_json value, uint32_t *number)
{
    dlab_ctx *ctx = hosted->run->ctx;
    hosted_calls *calls = &hosted->store->calls;
    dlab_json_clear(&hosted->text);
    if (value.node != NULL ? dlab_json_copy(&hosted->text, value) : dlab_json_printf(&hosted->text, "null"))
        return hosted->err.code;
    char *text = dlab_alloc(ctx, hosted->text.text.count + 1, 1);
    if (text == NULL || dlab_ring_reserve(&calls->values, 16, &ctx->arena, &ctx->err))
        return dlab_hosted_take_error(hosted);
    *dlab_ring_push(&calls->values) = memcpy(text, hosted->text.text.rows, hosted->text.text.count);
    *number = (uint32_t)calls->values.count;
    return DLAB_OK;
}

static int refuse_call(dlab_hosted *hosted, uint32_t server, dlab_bytes body, const char *reason)
{
    return dlab_hosted_fail(hosted, DLAB_EINVAL, "%s sent lin-kv %.*s, but with store=, %s",
                            dlab_hosted_name(hosted, server), REQUEST_SHOWN, body.at, reason);
}

static int begin_call(dlab_hosted *hosted, const dlab_message *message)
{
    dlab_ctx *ctx = hosted->run->ctx;
    const dlab_world *world = &hosted->run->trial.world;
    const dlab_bytes body = dlab_hosted_bytes(hosted, payload_key(message));
    dlab_json request;
    if (DLAB_CHECK(&hosted->err, body.at != NULL) ||
        dlab_json_parse(&hosted->reader, body.at, body.length, &hosted->memory, &request, &hosted->err))
        return hosted->err.code;
    const dlab_json type = dlab_json_get(request, "type");
    dlab_access access = { .user = message->from, .writes = dlab_json_says(type, "write") };
    if (!access.writes && !dlab_json_says(type, "read"))
        return refuse_call(hosted, message->from, body, "it takes only read and write, and no cas");
    int64_t key;
    if (!dlab_json_int(dlab_json_get(request, "key"), &key) || key < 0 || key >= ctx->port->demand.keys)
        return refuse_call(hosted, message->from, body, "a key must be an integer from 0 to keys - 1");
    access.key = (uint32_t)key;
    if (access.writes && keep_value(hosted, dlab_json_get(request, "value"), &access.value))
        return hosted->err.code;

    store_call *call = dlab_free_chain_pop(&hosted->store->calls.free_calls, next);
    if (call == NULL) call = dlab_alloc(ctx, 1, sizeof *call);
    if (call == NULL) return dlab_hosted_take_error(hosted);
    *call = (store_call){ .server = message->from, .incarnation = world->nodes[message->from].lives };
    if (!dlab_json_int(dlab_json_get(request, "msg_id"), &call->message_id)) call->message_id = -1;
    return dlab_port_call(ctx->port, dlab_world_now(world), &access, NULL, call)
               ? dlab_hosted_take_error(hosted)
               : DLAB_OK;
}

/* Write the reply to a call into hosted->text, with its members in canonical order. */
static int write_call_reply(dlab_hosted *hosted, long long id, const dlab_access *result)
{
    static const char error[] = "{\"code\":%d,\"in_reply_to\":%lld,\"text\":\"%s\",\"type\":\"error\"}";
    const hosted_calls *calls = &hosted->store->calls;
    dlab_json_out *out = &hosted->text;
    dlab_json_clear(out);
    if (result->outcome == DLAB_ACCESS_REFUSED)
        return dlab_json_printf(out, error, UNAVAILABLE, id, "the store has refused the request");
    if (result->outcome != DLAB_ACCESS_DONE || (!result->writes && result->value > calls->values.count))
        return dlab_json_printf(out, error, TIMED_OUT, id, "the store has not answered within the timeout");
    if (result->writes) return dlab_json_printf(out, "{\"in_reply_to\":%lld,\"type\":\"write_ok\"}", id);
    if (result->value == 0) return dlab_json_printf(out, error, NO_KEY, id, "the key does not exist");
    return dlab_json_printf(out, "{\"in_reply_to\":%lld,\"type\":\"read_ok\",\"value\":%s}", id,
                            *dlab_ring_at(&calls->values, result->value - 1));
}

int dlab_hosted_store_resume(void *arg, dlab_world *world, void *cookie, const dlab_access *result)
{
    dlab_hosted *hosted = arg;
    const store_call call = *(store_call *)cookie;
    dlab_free_chain_push(&hosted->store->calls.free_calls, next, (store_call *)cookie);
    /* A crash has ended the driver that waited for this result. */
    if (call.message_id < 0 || world->nodes[call.server].lives != call.incarnation) return DLAB_OK;
    const dlab_piece *reply =
        write_call_reply(hosted, call.message_id, result) == DLAB_OK
            ? dlab_hosted_piece(hosted, 0, hosted->text.text.rows, hosted->text.text.count)
            : NULL;
    if (reply == NULL) return dlab_hosted_propagate(hosted, hosted->err.code);
    return dlab_world_request(world, service_node(hosted), dlab_world_now(world), 0, 0, call.server,
                              reply->key);
}

int dlab_hosted_store_call_step(dlab_hosted *hosted, const dlab_input *in, dlab_outputs *out)
{
    if (in->kind == DLAB_ON_MESSAGE) return begin_call(hosted, in->message);
    if (in->kind != DLAB_ON_REQUEST) return DLAB_OK;
    const dlab_piece *reply = dlab_pieces_find(&hosted->pieces, payload_key(in->message));
    if (DLAB_CHECK(&hosted->err, reply != NULL)) return hosted->err.code;
    dlab_hosted_post(hosted, out, in->message->a, reply);
    return DLAB_OK;
}

int dlab_hosted_store_open_calls(dlab_hosted *hosted)
{
    dlab_world *world = &hosted->run->trial.world;
    hosted->store->calls.service = service_node(hosted);
    world->nodes[service_node(hosted)].processes = false;
    return dlab_net_make_local(&world->net, service_node(hosted)) ? dlab_hosted_take_error(hosted) : DLAB_OK;
}
