/* See clients.h. */
#include <distlab/clients.h>

#include <math.h>
#include <stdio.h>

#include <distlab/vocabulary.h>

#include "engine/frame/overload.h"
#include "engine/frame/warning.h"
#include "engine/protocol/cassandra_driver.h"
#include "engine/protocol/client_load.h"
#include "engine/protocol/client_memory.h"
#include "engine/protocol/open_load.h"
#include "engine/protocol/resending.h"
#include "engine/protocol/warmup.h"
#include "engine/sim/store_fields.h"
#include "engine/sim/world_internal.h"

enum { THINK = DLAB_CLIENT_THINK, RETRY = DLAB_CLIENT_RETRY, GIVE_UP = DLAB_CLIENT_GIVE_UP };

/* The payload of a DLAB_ON_REQUEST input, which tells a client what to ask. */
static inline uint32_t request_server(const dlab_message *m) { return m->a; }
static inline uint32_t request_key(const dlab_message *m)
{
    return (uint32_t)(m->b >> 48 | (m->b >> 16 & 0xffff0000));
}
static inline uint64_t request_value(const dlab_message *m) { return m->b & UINT32_MAX; }

/* A client's note carries the sequence number of its operation and the value that is sent or received. */
static inline void note_operation(const dlab_client_rules *r, unsigned what, uint32_t sequence,
                                  uint64_t value, dlab_outputs *out)
{
    dlab_remark(out, r->notes + what, sequence, value);
}

#define CLIENT_FIELDS(reads, timeout)                                                                        \
    DLAB_FIELD(dlab_clients, clients, .dflt = -1, DLAB_OFF(-1), .min = 0, .max = DLAB_CLIENTS_MAX, .low = 1, \
               .high = 50, .log_scale = true, .group = "Clients",                                            \
               .doc =                                                                                        \
                   "Number of clients. Each has at most one operation in progress. None: 10, or as many as " \
                   "client_rate needs, up to 10,000."),                                                      \
        DLAB_FIELD(dlab_clients, client_rate, DLAB_CLIENT_RATE, .when = "clients != 0"),                     \
        DLAB_FIELD(dlab_clients, client_pace, DLAB_CLIENT_PACE, .when = "clients != 0 and not client_rate"), \
        DLAB_FIELD(dlab_clients, keys, .is_assumption = true, .dflt = 5, .min = 1, .max = DLAB_KEYS_MAX,     \
                   .low = 1, .high = 50, .doc = "Number of registers that clients read and write."),         \
        DLAB_FIELD(dlab_clients, read_fraction, DLAB_SHARE, .dflt = (reads), .low = 0, .high = 1,            \
                   .when = "clients != 0", .label = "Share of reads",                                        \
                   .doc = "Fraction of operations that are reads."),                                         \
        DLAB_FIELD(dlab_clients, op_timeout, .unit = "s", .display = "ms", .log_scale = true,                \
                   .dflt = (timeout), .min = 1e-3, .max = 1e6, .low = 0.1, .high = 60,                       \
                   .label = "Operation timeout",                                                             \
                   .doc = "Time after which a client gives up an operation. Its outcome is then unknown."),  \
        DLAB_END
const dlab_field dlab_client_fields[] = { CLIENT_FIELDS(0.5, 2) };
const dlab_field dlab_store_client_fields[] = { CLIENT_FIELDS(DLAB_STORE_READ_FRACTION, DLAB_STORE_TIMEOUT) };

#define RETRYING_CLIENT_FIELDS(basic_fields)                                                                 \
    DLAB_GROUP(dlab_retrying_clients, basic, basic_fields, .group = "Clients"),                              \
        DLAB_FIELD(dlab_retrying_clients, cas_fraction, DLAB_SHARE, .dflt = 0, .low = 0, .high = 1,          \
                   .when = "clients != 0", .label = "Share of compare-and-sets",                             \
                   .doc = "Fraction of operations that are compare-and-sets. The rest are writes."),         \
        DLAB_FIELD(dlab_retrying_clients, retry_timeout, .unit = "s", .display = "ms", .log_scale = true,    \
                   .dflt = 0.3, .min = 1e-3, .max = 1e6, .low = 0.05, .high = 10,                            \
                   .doc =                                                                                    \
                       "Time without a reply after which a client sends the operation to the next server."), \
        DLAB_END
const dlab_field dlab_retrying_client_fields[] = { RETRYING_CLIENT_FIELDS(dlab_client_fields) };
const dlab_field dlab_store_retrying_client_fields[] = { RETRYING_CLIENT_FIELDS(dlab_store_client_fields) };

int dlab_retrying_clients_check(const dlab_retrying_clients *p, dlab_error *err)
{
    const double sum = p->basic.read_fraction + p->cas_fraction;
    return sum > 1 ? dlab_fail(err, DLAB_EINVAL, "read_fraction + cas_fraction = %g is above 1", sum)
                   : DLAB_OK;
}

enum { CLOSED_CLIENTS = 10 };

int64_t dlab_client_count(const dlab_clients *p)
{
    if (p->clients >= 0) return p->clients;
    if (p->client_rate <= 0) return CLOSED_CLIENTS;
    return (int64_t)fmin(dlab_open_load_clients(p->client_rate, p->op_timeout), DLAB_CLIENTS_MAX);
}

/* How many operations a client lags behind its rate after t mean think times. It starts with a whole think
 * time, uniform up to twice the mean, so it has made e^(t/2) - 1 operations at first, and about t - 1/3
 * later. */
static double behind(double t) { return t < 2 ? t - expm1(t / 2) : 1.0 / 3; }

void dlab_warn_of_clients(const dlab_clients *p, double warmup, double duration, dlab_warnings *to)
{
    if (p->clients == 0) return;
    dlab_warn_of_warmup(warmup, duration, to);
    if (warmup > duration || p->client_rate > 0) return;
    const double clients = (double)dlab_client_count(p), think = clients / p->client_pace;
    const double wanted = p->client_pace * (duration - warmup);
    const double missing = clients * (behind(duration / think) - behind(warmup / think));
    if (missing <= 0.1 * wanted || missing * missing <= 3 * wanted) return; /* small, or within noise */
    dlab_note_filling(to, think, duration - warmup);
    dlab_warn_about(to, DLAB_WARNING_UNSETTLED, "clients",
                    "each of clients = %lld thinks for %.3g s on average, so after their start they ask %.0f "
                    "%% less often than set: use fewer clients or a longer duration",
                    (long long)clients, think, 100 * missing / wanted);
}

bool dlab_clients_warn(const dlab_clients *p, double warmup, double duration, char *text, size_t size)
{
    dlab_warning_pick first = { .text = { text, size, 0 } };
    dlab_warn_of_clients(p, warmup, duration, &(dlab_warnings){ dlab_pick_warning, &first });
    return first.seen > 0;
}

dlab_client_rules dlab_client_rules_of(const dlab_clients *p, uint32_t servers)
{
    const int64_t clients = dlab_client_count(p);
    const double think_max = 1e9; /* s; far beyond any run, and twice this fits into nanoseconds */
    const double think = clients > 0 ? fmin((double)clients / dlab_client_load(p), think_max) : 0;
    return (dlab_client_rules){ .servers = servers,
                                .clients = (uint32_t)clients,
                                .keys = (uint32_t)p->keys,
                                .read_fraction = p->read_fraction,
                                .think_ns = dlab_ns(2 * think),
                                .give_up_ns = dlab_ns(p->op_timeout),
                                .open_rate = clients > 0 ? p->client_rate : 0,
                                .are_pool = p->clients < 0 };
}

dlab_client_rules dlab_retrying_client_rules_of(const dlab_retrying_clients *p, uint32_t servers)
{
    dlab_client_rules r = dlab_client_rules_of(&p->basic, servers);
    r.cas_fraction = p->cas_fraction;
    r.retry_ns = dlab_ns(p->retry_timeout);
    return r;
}

int dlab_client_rules_remember(dlab_client_rules *r, dlab_ctx *ctx)
{
    if (r->cas_fraction > 0) r->memory = dlab_client_memory_open(1, ctx);
    r->choice = dlab_alloc(ctx, 1, sizeof *r->choice);
    return ctx->err.code;
}

/* Clients that draw no compare-and-set need no values. With few keys they keep them for a requested one. */
enum { SEEN_KEYS_MAX = 512 };

static inline bool holds_every_key(const dlab_client_rules *r)
{
    return r->memory == NULL && (r->cas_fraction > 0 || r->keys <= SEEN_KEYS_MAX);
}

/* Where a client keeps the value that it saw last under the key of its operation. */
static inline uint32_t *last_seen(const dlab_client_rules *r, dlab_client *s)
{
    if (holds_every_key(r)) return &s->seen[s->key];
    if (r->memory != NULL) return dlab_client_memory_at(r->memory, &s->seen[0], s->key);
    if (s->seen[0] != s->key) s->seen[1] = 0;
    s->seen[0] = s->key;
    return &s->seen[1];
}

size_t dlab_client_bytes(const dlab_client_rules *r)
{
    return sizeof(dlab_client) + (holds_every_key(r) ? r->keys : 2) * sizeof(uint32_t);
}

/* What the driver knows of the operation of the client at this node; NULL if it keeps no such records. */
static inline dlab_sent_request *sent_request_at(const dlab_client_rules *rules, uint32_t node,
                                                 const dlab_client *client)
{
    const dlab_server_choice *choice = rules->choice;
    if (choice == NULL || choice->requests == NULL) return NULL;
    if (client->pooled != 0) return &choice->requests[client->pooled - 1];
    const uint32_t number = node - rules->servers;
    return number < rules->clients ? &choice->requests[number] : NULL;
}

/* Like sent_request_at, for callers that are not told the node. It takes a division. */
static inline dlab_sent_request *sent_request(const dlab_client_rules *rules, const dlab_client *client)
{
    const dlab_server_choice *choice = rules->choice;
    if (choice == NULL || choice->requests == NULL) return NULL;
    if (client->pooled != 0) return &choice->requests[client->pooled - 1];
    /* The clients' states lie in a row. */
    const uintptr_t offset = (uintptr_t)client - (uintptr_t)dlab_world_state(choice->world, rules->servers);
    const size_t number = offset / dlab_world_state_bytes(choice->world, rules->servers);
    return number < rules->clients ? &choice->requests[number] : NULL;
}

static inline uint32_t client_number(const dlab_server_choice *choice, const dlab_sent_request *request)
{
    return (uint32_t)(request - choice->requests);
}

/* Tell the driver that a copy of the request goes to this server now. */
static inline void report_copy(dlab_server_choice *choice, dlab_sent_request *request, uint32_t server)
{
    const uint32_t number = client_number(choice, request);
    if (choice->pools != NULL) dlab_cassandra_abandon(choice, number, request);
    request->last_sent = dlab_world_now(choice->world);
    request->server = server;
    request->is_last_copy_refused = false;
    if (choice->pools != NULL && server < choice->servers) dlab_cassandra_sent(choice, number, request);
}

/* Tell the driver of a reply from this server. */
static inline void report_reply(dlab_server_choice *choice, dlab_sent_request *request, uint32_t server,
                                bool is_awaited)
{
    const uint32_t number = client_number(choice, request);
    dlab_resending_note_result(choice, number, server, is_awaited ? request : NULL);
    if (choice->pools != NULL && server < choice->servers)
        dlab_cassandra_replied(choice, number, server, is_awaited ? request : NULL);
}

/* Send the operation to the client's server, and set the timer for a retry. */
static void ask(const dlab_client_rules *r, const void *protocol, uint32_t node, const dlab_client *s,
                dlab_outputs *out)
{
    dlab_sent_request *request = sent_request_at(r, node, s);
    if (request != NULL) report_copy(r->choice, request, s->server);
    if (r->send != NULL) r->send(protocol, node, s, out);
    else (void)dlab_send(out, DLAB_NO_NODE, 0, 0, 0, NULL, 0); /* the check of the core explains it */
    if (r->retry_ns > 0) dlab_set_timer(out, r->timers + RETRY, r->retry_ns, r->retry_ns);
}

static void think(const dlab_client_rules *r, dlab_client *s, dlab_outputs *out)
{
    s->waiting = 0;
    dlab_sent_request *request = r->choice != NULL && r->choice->pools != NULL ? sent_request(r, s) : NULL;
    if (request != NULL) dlab_cassandra_abandon(r->choice, client_number(r->choice, request), request);
    if (r->retry_ns > 0) dlab_cancel_timer(out, r->timers + RETRY);
    dlab_cancel_timer(out, r->timers + GIVE_UP);
    if (!s->pooled) dlab_set_timer(out, r->timers + THINK, 0, r->think_ns);
}

static void begin(const dlab_client_rules *r, const void *protocol, uint32_t node, dlab_client *s,
                  dlab_outputs *out)
{
    s->sequence++;
    s->waiting = 1;
    dlab_sent_request *request = sent_request_at(r, node, s);
    if (request != NULL)
        *request = (dlab_sent_request){ .first_sent = dlab_world_now(r->choice->world),
                                        .writes = s->kind != DLAB_CLIENT_READ };
    if (r->server_of != NULL && dlab_server_choice_has_begun(r->choice))
        s->server = r->server_of(protocol, node, s);
    note_operation(r, DLAB_CLIENT_INVOKED, s->sequence, s->value, out);
    ask(r, protocol, node, s, out);
    if (s->pooled && r->open_rate > 0) return; /* the trial sets the deadline: it knows when it was due */
    dlab_set_timer(out, r->timers + GIVE_UP, r->give_up_ns, r->give_up_ns);
}

static uint32_t draw_kind(const dlab_client_rules *r, const dlab_input *in)
{
    const double u = dlab_rng_unit(in->rng), cas = r->read_fraction + r->cas_fraction;
    const bool only_reads = r->write_until_ns > 0 && in->now >= r->write_until_ns;
    if (only_reads || u < r->read_fraction) return DLAB_CLIENT_READ;
    if (u < cas) return DLAB_CLIENT_CAS;
    return u < cas + r->delete_fraction ? DLAB_CLIENT_DELETE : DLAB_CLIENT_WRITE;
}

/* Start a random operation. */
static void invoke(const dlab_client_rules *r, const void *protocol, uint32_t node, dlab_client *s,
                   const dlab_input *in, dlab_outputs *out)
{
    const uint32_t kind = draw_kind(r, in), number = ++s->written;
    const bool deletes = kind == DLAB_CLIENT_DELETE;
    const uint32_t fresh = deletes ? 0 : dlab_value_written(node - r->servers + 1, number);
    s->kind = deletes ? DLAB_CLIENT_WRITE : kind;
    s->key = (uint32_t)(r->popularity != NULL ? (uint64_t)dlab_zipf_draw(r->popularity, in->rng)
                                              : dlab_rng_below(in->rng, r->keys));
    if (r->key_of != NULL) s->key = r->key_of(protocol, node, s->key, in->rng);
    s->value = s->kind == DLAB_CLIENT_READ  ? 0
               : s->kind == DLAB_CLIENT_CAS ? (uint64_t)*last_seen(r, s) << 32 | fresh
                                            : fresh;
    if (s->kind == DLAB_CLIENT_READ ? r->reads_anywhere : r->writes_anywhere) {
        s->server = (uint32_t)dlab_rng_below(in->rng, r->servers);
        if (r->server_of == NULL && dlab_server_choice_has_begun(r->choice))
            s->server = dlab_choose_server(r->choice, node - r->servers, DLAB_ANY_SERVER, s->server);
    } else if (dlab_resending_applies(r->choice)) {
        s->server = dlab_next_server(r->choice, node - r->servers, s->server);
    }
    begin(r, protocol, node, s, out);
}

/* Start the operation that a request from outside prescribes. */
static void take_request(const dlab_client_rules *r, const void *protocol, uint32_t node, dlab_client *s,
                         const dlab_message *m, dlab_outputs *out)
{
    const uint64_t value = request_value(m);
    s->kind = m->kind - r->requests + DLAB_CLIENT_READ;
    s->server = request_server(m) % r->servers;
    s->key = request_key(m) % r->keys;
    s->value = s->kind == DLAB_CLIENT_CAS ? (uint64_t)*last_seen(r, s) << 32 | value : value;
    if (s->kind == DLAB_CLIENT_DELETE) {
        s->kind = DLAB_CLIENT_WRITE;
        s->value = 0;
    }
    dlab_cancel_timer(out, r->timers + THINK);
    begin(r, protocol, node, s, out);
}

/* Turn a client from a server that has not served it to another one. Real drivers cannot tell whether a
 * server that answers pings is able to serve, so they prefer those that the request has not tried yet. */
static void choose_another_server(const dlab_client_rules *rules, const void *protocol, uint32_t node,
                                  dlab_client *client)
{
    dlab_server_choice *choice = rules->choice;
    dlab_sent_request *request = sent_request(rules, client);
    const uint32_t number = node - rules->servers;
    const bool remembers = request != NULL && choice->driver.kind != DLAB_DRIVER_IDEAL;
    if (remembers && client->server < 64) {
        const uint64_t server = UINT64_C(1) << client->server;
        /* A server that is tried a second time begins a new round. */
        request->tried = (request->tried & server) != 0 ? server : request->tried | server;
        choice->passed_over = request->tried;
    }
    client->server = (client->server + 1) % rules->servers;
    if (rules->server_of != NULL) client->server = rules->server_of(protocol, node, client);
    else if (client->kind == DLAB_CLIENT_READ ? rules->reads_anywhere : rules->writes_anywhere)
        client->server = dlab_choose_server(choice, number, DLAB_ANY_SERVER, client->server);
    else client->server = dlab_next_server(choice, number, client->server);
    choice->passed_over = 0;
}

/* The next server in turn. Real drivers skip those that they have left. */
static uint32_t next_in_turn(const dlab_client_rules *rules, uint32_t number, uint32_t server)
{
    const uint32_t next = (server + 1) % rules->servers;
    if (!dlab_server_choice_has_begun(rules->choice) || rules->choice->driver.kind == DLAB_DRIVER_IDEAL)
        return next;
    return dlab_next_server(rules->choice, number, next);
}

static void retry(const dlab_client_rules *rules, const void *protocol, uint32_t node, dlab_client *client,
                  dlab_outputs *out)
{
    dlab_server_choice *choice = rules->choice;
    const uint32_t number = node - rules->servers;
    const dlab_sent_request *request = sent_request(rules, client);
    dlab_resending decision = { .keeps_server = false };
    if (dlab_server_choice_has_begun(choice))
        dlab_server_failed(choice, number, client->server, dlab_world_now(choice->world) - rules->retry_ns);
    if (request != NULL && dlab_resending_applies(choice))
        decision = dlab_resending_decide(choice, number, client->server, request, rules->retry_ns);
    if (decision.wait_ns > 0) {
        dlab_set_timer(out, rules->timers + RETRY, decision.wait_ns, decision.wait_ns);
        return;
    }
    if (!dlab_resending_applies(choice)) client->server = next_in_turn(rules, number, client->server);
    else if (!decision.keeps_server) choose_another_server(rules, protocol, node, client);
    ask(rules, protocol, node, client, out);
}

static void take_timer(const dlab_client_rules *r, const void *protocol, uint32_t node, dlab_client *s,
                       const dlab_input *in, dlab_outputs *out)
{
    switch (in->timer - r->timers) {
    case THINK: invoke(r, protocol, node, s, in, out); break;
    case RETRY: retry(r, protocol, node, s, out); break;
    default:
        note_operation(r, DLAB_CLIENT_GAVE_UP, s->sequence, 0, out);
        think(r, s, out);
        break;
    }
}

void dlab_client_step(const dlab_client_rules *r, const void *protocol, uint32_t node, dlab_client *s,
                      const dlab_input *in, dlab_outputs *out)
{
    if (in->kind == DLAB_ON_START) {
        s->server = node % r->servers;
        dlab_set_timer(out, r->timers + THINK, 0, r->think_ns);
    } else if (in->kind == DLAB_ON_REQUEST) {
        take_request(r, protocol, node, s, in->message, out);
    } else if (in->kind == DLAB_ON_TIMER) {
        take_timer(r, protocol, node, s, in, out);
    }
}

void dlab_client_reply(const dlab_client_rules *r, dlab_client *s, const dlab_client_result *result,
                       dlab_outputs *out)
{
    const bool is_awaited = s->waiting && result->sequence == s->sequence;
    dlab_sent_request *request = sent_request(r, s);
    if (request != NULL) report_reply(r->choice, request, result->from, is_awaited);
    if (!is_awaited) return;
    s->failed = result->failed;
    s->answer = result->value;
    s->version = result->version;
    s->server = result->from;
    *last_seen(r, s) = (uint32_t)result->value;
    note_operation(r, DLAB_CLIENT_ANSWERED, s->sequence, result->value, out);
    think(r, s, out);
}

void dlab_client_note_refusal(const dlab_client_rules *rules, const dlab_client *client, uint32_t sequence,
                              uint32_t server)
{
    dlab_sent_request *request = sent_request(rules, client);
    if (request != NULL && client->waiting && sequence == client->sequence && server == request->server)
        request->is_last_copy_refused = true;
}

void dlab_client_redirect(const dlab_client_rules *r, const void *protocol, uint32_t node, dlab_client *s,
                          uint32_t sequence, uint32_t server, dlab_outputs *out)
{
    if (!s->waiting || sequence != s->sequence || server == s->server) return;
    s->server = server;
    ask(r, protocol, node, s, out);
}

bool dlab_client_try_elsewhere(const dlab_client_rules *rules, const void *protocol, uint32_t node,
                               dlab_client *client, uint32_t sequence, dlab_outputs *out)
{
    dlab_sent_request *request = sent_request(rules, client);
    if (request == NULL || rules->choice->driver.kind != DLAB_DRIVER_CASSANDRA) return false;
    if (!client->waiting || sequence != client->sequence || request->was_refused) return false;
    request->was_refused = true;
    dlab_server_heard(rules->choice, node - rules->servers, client->server);
    dlab_cassandra_replied(rules->choice, node - rules->servers, client->server, request);
    choose_another_server(rules, protocol, node, client);
    ask(rules, protocol, node, client, out);
    return true;
}

uint32_t dlab_client_lane(const dlab_client *s, uint32_t *value)
{
    *value = s->waiting ? (uint32_t)s->value : 0;
    return !s->waiting ? 0 : s->kind == DLAB_CLIENT_READ ? 1 : 2;
}
