/* Clients of a store of registers, for any protocol: each thinks, asks for one operation, and waits for the
 * reply, asks again or gives up. With a client_rate they do not think: a trial tells them when to ask.
 * A protocol core gives some of its nodes this behaviour:
 *
 *     its lists    DLAB_CLIENT_TIMERS(X, KV_TIMER) and DLAB_CLIENT_NOTES(X, KV_NOTE) add what a client needs
 *     its rules    a dlab_client_rules with a function that sends the operation to a server
 *     its step     dlab_client_step for everything but messages; dlab_client_reply when the reply is there
 *
 * Nodes 0 .. servers - 1 are the servers, the clients stand behind them. No value is ever written twice, so
 * a value tells who wrote it, and checking what clients saw is fast. */
#ifndef DISTLAB_CLIENTS_H
#define DISTLAB_CLIENTS_H
#include <distlab/core.h>
#include <distlab/keys.h>
#include <distlab/model.h>

enum { DLAB_CLIENTS_MAX = 10000, DLAB_KEYS_MAX = 1000000 };

/* Parameters, as a model holds them: DLAB_GROUP(params, clients, dlab_client_fields). */
typedef struct dlab_clients {
    int64_t clients, keys; /* clients -1: None; see dlab_client_count */
    double client_pace, read_fraction, op_timeout;
    double client_rate; /* 1/s of an open load; -1: the load is closed, and client_pace sets the think time */
} dlab_clients;
extern const dlab_field dlab_client_fields[];

/* The number of clients, also if the parameter is None. */
int64_t dlab_client_count(const dlab_clients *p);

/* The operations per second that the clients are asked for: the rate, or else the pace. */
static inline double dlab_client_load(const dlab_clients *p)
{
    return p->client_rate > 0 ? p->client_rate : p->client_pace;
}

/* The same with compare-and-sets and repeated requests, for a store that executes what it gets twice once. */
typedef struct dlab_retrying_clients {
    dlab_clients basic;
    double cas_fraction, retry_timeout;
} dlab_retrying_clients;
extern const dlab_field dlab_retrying_client_fields[];

/* The clients' library: how it notices that a server has failed, and when it sends a request again. The
 * manual of the test bed has the rules. A model holds it as DLAB_GROUP(params, driver, dlab_driver_fields),
 * and names it in its dlab_client_rules. These fields offer the drivers that suit any store. */
#define DLAB_GENERAL_DRIVERS(X)           \
    X(DLAB_DRIVER_KEEPALIVE, "keepalive") \
    X(DLAB_DRIVER_PASSIVE, "passive")     \
    X(DLAB_DRIVER_IDEAL, "ideal")
#define DLAB_DRIVERS(X) DLAB_GENERAL_DRIVERS(X) X(DLAB_DRIVER_CASSANDRA, "cassandra")
#define DLAB_RESENDS(X) X(DLAB_RESEND_ON_TIMEOUT, "on_timeout") X(DLAB_RESEND_ON_SILENCE, "on_silence")
enum { DLAB_DRIVERS(DLAB_CODE) };
enum { DLAB_RESENDS(DLAB_CODE) };

typedef struct dlab_driver {
    int32_t kind;   /* DLAB_DRIVER_* */
    int32_t resend; /* DLAB_RESEND_* */
} dlab_driver;
extern const dlab_field dlab_driver_fields[];

/* Are the fractions a whole? For the check() of a model. */
int dlab_retrying_clients_check(const dlab_retrying_clients *p, dlab_error *err);

/* Do the clients ask less often than they should, between warmup and duration, because they have just begun?
 * For the warn() of a model. */
bool dlab_clients_warn(const dlab_clients *p, double warmup, double duration, char *text, size_t size);

/* What a client adds to the lists of its protocol, in this order; PREFIX begins the codes. */
#define DLAB_CLIENT_TIMERS(X, PREFIX) \
    X(PREFIX##_THINK, "think")        \
    X(PREFIX##_RETRY, "retry")        \
    X(PREFIX##_GIVE_UP, "give up")
#define DLAB_CLIENT_NOTES(X, PREFIX)                      \
    X(PREFIX##_INVOKE, "invokes", "sequence", "value")    \
    X(PREFIX##_ANSWERED, "answered", "sequence", "value") \
    X(PREFIX##_GAVE_UP, "gives up", "sequence")
/* Lanes of a client in the diagram: dlab_client_lane says in which of them it is, counted from the first. */
#define DLAB_CLIENT_STATES(X, PREFIX) \
    X(PREFIX##_THINKING, "thinking")  \
    X(PREFIX##_READING, "reading")    \
    X(PREFIX##_WRITING, "writing", "value")
/* Requests that make a client ask at once: a the server, b the key and the value. */
#define DLAB_CLIENT_REQUESTS(X, PREFIX)           \
    X(PREFIX##_READ, "read", "server")            \
    X(PREFIX##_WRITE, "write", "server", "value") \
    X(PREFIX##_CAS, "cas", "server", "value")
/* Behind them a protocol may have a request to delete: DLAB_CLIENT_DELETE by its place in the list. */
enum { DLAB_CLIENT_THINK, DLAB_CLIENT_RETRY, DLAB_CLIENT_GIVE_UP };      /* the timers, from their first on */
enum { DLAB_CLIENT_INVOKED, DLAB_CLIENT_ANSWERED, DLAB_CLIENT_GAVE_UP }; /* the notes, from their first on */

/* The payload b of such a request: the lower 16 bits of the key, its upper 16 bits, and the value. */
static inline uint64_t dlab_client_request_payload(uint32_t key, uint32_t value)
{
    return (uint64_t)key << 48 | (uint64_t)(key >> 16) << 32 | value;
}

/* Operations. A delete is a write of 0, which is what a register holds before its first write. */
enum { DLAB_CLIENT_READ = 1, DLAB_CLIENT_WRITE, DLAB_CLIENT_CAS, DLAB_CLIENT_DELETE };

/* State of a client: the operation under way, or the last one. */
typedef struct dlab_client {
    uint32_t sequence, server; /* its number; whom it asks */
    uint32_t waiting, written; /* waiting: for a reply; written: values so far */
    uint32_t kind, key;
    uint64_t value;           /* written; of a compare-and-set expected << 32 | new */
    uint32_t failed, pooled;  /* pooled: it asks only on request, as in a component or open load */
    uint64_t answer, version; /* value that came back, and what the protocol says of it: a time, an index */
    uint32_t seen[];          /* the values it saw last, which its compare-and-sets expect */
} dlab_client;

/* How the clients of one run behave; read-only. */
typedef struct dlab_client_rules {
    uint32_t servers, clients, keys;
    const dlab_zipf *popularity; /* of the keys, 0 the most popular; NULL: all alike */
    double read_fraction, cas_fraction, delete_fraction;
    int64_t write_until_ns;               /* from this time on they only read; 0: they always write */
    int64_t think_ns;                     /* the next operation begins after 0 .. think_ns */
    int64_t retry_ns, give_up_ns;         /* retry_ns 0: nothing is sent twice */
    bool reads_anywhere, writes_anywhere; /* to a server drawn each time; else to the one that replied last */
    uint32_t timers, notes, requests;     /* the first codes of the client in the protocol's lists */
    void (*send)(const void *protocol, uint32_t node, const dlab_client *client, dlab_outputs *out);
    /* The key that this client takes where `key` was drawn; NULL: that one. */
    uint32_t (*key_of)(const void *protocol, uint32_t node, uint32_t key, dlab_rng *rng);
    struct dlab_client_memory *memory; /* see dlab_client_rules_remember; NULL: values are in the states */
    struct dlab_server_choice *choice; /* likewise; NULL: clients that ask anywhere also ask dead servers */
    /* The server that a client with a `choice` asks in place of its `server`; NULL: that one. */
    uint32_t (*server_of)(const void *protocol, uint32_t node, const dlab_client *client);
    const dlab_driver *driver; /* of the `choice`; NULL: health checks that are never wrong */
    double open_rate;          /* 1/s of the open load that a trial sends through them; 0: they think */
    bool are_pool;             /* of an open load: they are connections, and the one used last is reused */
} dlab_client_rules;

/* Rules from parameters; the protocol fills in the rest. */
dlab_client_rules dlab_client_rules_of(const dlab_clients *p, uint32_t servers);
dlab_client_rules dlab_retrying_client_rules_of(const dlab_retrying_clients *p, uint32_t servers);

/* Give the clients a memory outside their states. It holds the values that compare-and-sets expect, so that
 * its size follows the keys that each client uses. In a trial it also holds which servers are near and which
 * are dead, for clients that ask anywhere. For one run, not a search; call it before the core is made. */
int dlab_client_rules_remember(dlab_client_rules *rules, dlab_ctx *ctx);

/* Bytes of a client's state. If cas_fraction is 0 and there are more than 512 keys, a compare-and-set that a
 * request orders expects 0 unless the client's previous operation had the same key. */
size_t dlab_client_bytes(const dlab_client_rules *rules);

/* A start, a timer or a request. `protocol` is handed on to send. */
void dlab_client_step(const dlab_client_rules *rules, const void *protocol, uint32_t node,
                      dlab_client *client, const dlab_input *in, dlab_outputs *out);

/* A reply: the operation `sequence` is done, or has failed, with this value. One that nobody waits for any
 * more is ignored. */
typedef struct dlab_client_result {
    uint32_t sequence, from;
    bool failed;
    uint64_t value, version;
} dlab_client_result;
void dlab_client_reply(const dlab_client_rules *rules, dlab_client *client, const dlab_client_result *result,
                       dlab_outputs *out);

/* Another server than the one it asked must be asked for this operation. */
void dlab_client_redirect(const dlab_client_rules *rules, const void *protocol, uint32_t node,
                          dlab_client *client, uint32_t sequence, uint32_t server, dlab_outputs *out);

/* The client's server has refused the operation `sequence`, which has not taken effect. Return true if the
 * driver has sent it to another server; otherwise the refusal is the protocol's to handle. */
bool dlab_client_try_elsewhere(const dlab_client_rules *rules, const void *protocol, uint32_t node,
                               dlab_client *client, uint32_t sequence, dlab_outputs *out);

/* The lane of a client, 0 .. 2; *value: what it writes. */
uint32_t dlab_client_lane(const dlab_client *client, uint32_t *value);

/* A value says who wrote it (the writer: client + 1) and which of their writes that was (the number). Numbers
 * begin again when they are used up, so no client writes what another has written. The first writers write
 * writer << DLAB_CLIENT_NUMBER_BITS | number. Later ones have shorter numbers: values stay below 2^31. */
enum { DLAB_CLIENT_NUMBER_BITS = 20, DLAB_CLIENT_NUMBER_MASK = (1 << DLAB_CLIENT_NUMBER_BITS) - 1 };
enum {
    DLAB_LATE_WRITER = 1024,
    DLAB_LATE_NUMBER_BITS = 16,
    DLAB_LATE_VALUE = DLAB_LATE_WRITER << DLAB_CLIENT_NUMBER_BITS
};
enum { DLAB_WRITERS_MAX = DLAB_LATE_WRITER + (DLAB_LATE_VALUE >> DLAB_LATE_NUMBER_BITS) };

/* The value of a writer's write with this number, which may have any size. */
static inline uint32_t dlab_value_written(uint32_t writer, uint32_t number)
{
    if (writer < DLAB_LATE_WRITER)
        return writer << DLAB_CLIENT_NUMBER_BITS | (number & DLAB_CLIENT_NUMBER_MASK);
    return DLAB_LATE_VALUE + ((writer - DLAB_LATE_WRITER) << DLAB_LATE_NUMBER_BITS | (uint16_t)number);
}

/* The client that wrote a value, counted from 1; 0 if there is no value. */
static inline uint32_t dlab_value_writer(uint32_t value)
{
    if (value < DLAB_LATE_VALUE) return value >> DLAB_CLIENT_NUMBER_BITS;
    return DLAB_LATE_WRITER + ((value - DLAB_LATE_VALUE) >> DLAB_LATE_NUMBER_BITS);
}

/* Which of its writer's writes a value is. */
static inline uint32_t dlab_value_number(uint32_t value)
{
    return value < DLAB_LATE_VALUE ? value & DLAB_CLIENT_NUMBER_MASK : (uint16_t)value;
}

#endif
