/* See store.h. The test bed uses the standard clients of <distlab/clients.h>. Here they send and receive the
 * messages of the workload lin-kv. */
#include "engine/protocol/hosted/store_internal.h"

#include "engine/protocol/server_choice.h"

enum { KEY_DOES_NOT_EXIST = 20 }; /* Maelstrom's code of that error */
enum { REPLY_SHOWN = 120 };       /* bytes of a reply that an error message quotes */

static bool is_read(const dlab_client *client) { return client->kind == DLAB_CLIENT_READ; }

#define PUT(out, literal) dlab_json_raw(out, literal, sizeof literal - 1)

/* This hook cannot return an error, so it leaves one in arg->err, where the step finds it. */
void dlab_hosted_store_send(const void *arg, uint32_t node, const dlab_client *client, dlab_outputs *out)
{
    dlab_hosted *hosted = (dlab_hosted *)(uintptr_t)arg;
    const int64_t value = STORE_VALUE_BASE + (uint32_t)client->value;
    (void)node;
    dlab_json_clear(&hosted->text);
    (void)PUT(&hosted->text, "{\"key\":");
    (void)dlab_json_integer(&hosted->text, client->key);
    (void)PUT(&hosted->text, ",\"msg_id\":");
    (void)dlab_json_integer(&hosted->text, client->sequence);
    if (is_read(client)) {
        (void)PUT(&hosted->text, ",\"type\":\"read\"}");
    } else {
        (void)PUT(&hosted->text, ",\"type\":\"write\",\"value\":");
        (void)dlab_json_integer(&hosted->text, value);
        (void)PUT(&hosted->text, "}");
    }
    if (hosted->text.code != DLAB_OK) return;
    const dlab_piece *body = dlab_hosted_piece(hosted, 0, hosted->text.text.rows, hosted->text.text.count);
    if (body != NULL) dlab_hosted_post(hosted, out, client->server, body);
}

/* --- Choosing a server */

/* The servers that show this state and have not crashed, with bit i for server i. */
static uint64_t servers_showing(const dlab_hosted *hosted, const char *state)
{
    const dlab_world *world = &hosted->run->trial.world;
    uint64_t servers = 0;
    for (uint32_t server = 0; server < hosted->servers; server++) {
        const hosted_node *node = dlab_world_state(world, server);
        if (world->nodes[server].status == DLAB_NODE_DOWN) continue;
        if (strcmp(hosted->schema.states[node->lane].name, state) == 0) servers |= UINT64_C(1) << server;
    }
    return servers;
}

/* Choose the server for a client's request. A server that shows the wanted state is preferred, unless the
 * nearest server is known to be healthier. */
uint32_t dlab_hosted_store_server(const void *arg, uint32_t node, const dlab_client *client)
{
    const dlab_hosted *hosted = arg;
    const dlab_hosted_design *design = &hosted->store->design;
    dlab_server_choice *choice = hosted->store->clients.choice;
    const uint32_t number = node - hosted->servers;
    const uint32_t nearest = dlab_choose_server(choice, number, DLAB_ANY_SERVER, client->server);
    const char *state = is_read(client) ? design->reads_go_to : design->writes_go_to;
    const uint64_t showing = state != NULL ? servers_showing(hosted, state) : 0;
    if (showing == 0) return nearest;

    /* Draw one of these servers, by clearing a random number of the lowest set bits. */
    uint64_t rest = showing;
    for (uint64_t skipped = dlab_rng_below(&choice->rng, (uint64_t)__builtin_popcountll(showing));
         skipped > 0; skipped--)
        rest &= rest - 1;
    const uint32_t wanted = dlab_choose_server(choice, number, showing, (uint32_t)__builtin_ctzll(rest));
    const dlab_known_server *known = dlab_servers_known_to(choice, number);
    return known[wanted].health <= known[nearest].health ? wanted : nearest;
}

/* --- Replies */

/* Let the client give up at once, because the outcome of its operation is unknown. */
static void give_up(dlab_client *client, dlab_outputs *out)
{
    client->waiting = 0;
    dlab_set_timer(out, STORE_CLIENT_TIMERS + DLAB_CLIENT_GIVE_UP, 0, 0);
}

/* The value that a read has returned. Anything that no client can have written becomes UINT32_MAX. */
static uint64_t number_read(int64_t number)
{
    return is_written_value(number) ? (uint64_t)(number - STORE_VALUE_BASE) : UINT32_MAX;
}

static uint64_t value_read(dlab_json value)
{
    int64_t number;
    if (dlab_json_is(value, DLAB_NODE_NIL)) return 0;
    return dlab_json_int(value, &number) ? number_read(number) : UINT32_MAX;
}

static int refuse_reply(dlab_hosted *hosted, const dlab_client *client, uint32_t server, dlab_bytes body)
{
    return dlab_hosted_fail(hosted, DLAB_EINVAL,
                            "%s answered a %s with %.*s; expected %s, or \"error\" with an integer \"code\"",
                            dlab_hosted_name(hosted, server), is_read(client) ? "read" : "write", REPLY_SHOWN,
                            body.at, is_read(client) ? "\"read_ok\" with a \"value\"" : "\"write_ok\"");
}

/* Skip these bytes if the text goes on with them. */
static inline bool skip_text(const char **at, const char *end, const char *expected)
{
    const size_t length = strlen(expected);
    if ((size_t)(end - *at) < length || memcmp(*at, expected, length) != 0) return false;
    *at += length;
    return true;
}

/* Read up to 18 digits. Returns -1 if there are none. */
static int64_t read_digits(const char **at)
{
    const char *const first = *at;
    int64_t number = 0;
    for (; **at >= '0' && **at <= '9' && *at - first < 18; ++*at) number = 10 * number + (**at - '0');
    return *at > first ? number : -1;
}

/* Recognise the usual reply without a parser: the awaited success, with no further fields. */
static bool is_usual_reply(const dlab_client *client, dlab_bytes body, uint64_t *value)
{
    const char *at = body.at, *const end = at + body.length;
    if (!client->waiting || !skip_text(&at, end, "{\"in_reply_to\":") || read_digits(&at) != client->sequence)
        return false;
    *value = is_read(client) ? 0 : client->value;
    if (!is_read(client)) return skip_text(&at, end, ",\"type\":\"write_ok\"}");
    if (!skip_text(&at, end, ",\"type\":\"read_ok\",\"value\":")) return false;
    if (skip_text(&at, end, "null}")) return true;
    const int64_t number = read_digits(&at);
    *value = number_read(number);
    return number >= 0 && skip_text(&at, end, "}");
}

static int take_reply(dlab_hosted *hosted, dlab_client *client, const dlab_message *message,
                      dlab_outputs *out)
{
    const dlab_client_rules *rules = &hosted->store->clients;
    const dlab_bytes body = dlab_hosted_bytes(hosted, payload_key(message));
    if (DLAB_CHECK(&hosted->err, body.at != NULL)) return hosted->err.code;
    hosted->store->replied_at_ns = dlab_world_now(&hosted->run->trial.world);
    uint64_t usual_value;
    if (is_usual_reply(client, body, &usual_value)) {
        const dlab_client_result usual = { .sequence = client->sequence,
                                           .from = message->from,
                                           .value = usual_value };
        dlab_client_reply(rules, client, &usual, out);
        return DLAB_OK;
    }

    dlab_json reply;
    int64_t sequence;
    if (dlab_json_parse(&hosted->reader, body.at, body.length, &hosted->memory, &reply, &hosted->err))
        return hosted->err.code;
    if (!dlab_json_int(dlab_json_get(reply, "in_reply_to"), &sequence) || sequence != (uint32_t)sequence)
        return dlab_hosted_fail(hosted, DLAB_EINVAL,
                                "%s sent a client %.*s; expected the request's msg_id as \"in_reply_to\": "
                                "answer with self.reply(request, ...)",
                                dlab_hosted_name(hosted, message->from), REPLY_SHOWN, body.at);

    const bool is_awaited = client->waiting && sequence == client->sequence;
    const dlab_json type = dlab_json_get(reply, "type");
    const dlab_json value = dlab_json_get(reply, "value");
    dlab_client_result result = { .sequence = (uint32_t)sequence, .from = message->from };
    int64_t code;
    if (dlab_json_says(type, "error") && dlab_json_int(dlab_json_get(reply, "code"), &code)) {
        result.failed = !is_read(client) || code != KEY_DOES_NOT_EXIST;
        /* A client that resends goes on trying, because an error in reply to one copy of a request says
         * nothing about the other copies. */
        if (!is_awaited || (result.failed && rules->retry_ns > 0)) return DLAB_OK;
        if (!dlab_error_is_definite(code)) {
            give_up(client, out);
            return DLAB_OK;
        }
    } else if (is_awaited) {
        const bool fits = is_read(client) ? dlab_json_says(type, "read_ok") && value.node != NULL
                                          : dlab_json_says(type, "write_ok");
        if (!fits) return refuse_reply(hosted, client, message->from, body);
        result.value = is_read(client) ? value_read(value) : client->value;
    }
    dlab_client_reply(rules, client, &result, out);
    return DLAB_OK;
}

int dlab_hosted_store_client_step(dlab_hosted *hosted, uint32_t node, dlab_client *client,
                                  const dlab_input *in, dlab_outputs *out)
{
    if (in->kind == DLAB_ON_MESSAGE) return take_reply(hosted, client, in->message, out);
    dlab_client_step(&hosted->store->clients, hosted, node, client, in, out);
    return hosted->err.code;
}
