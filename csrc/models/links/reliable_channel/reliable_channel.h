/* A transfer over a link that loses, repeats and reorders packets: node 0 sends, node 1 receives.
 *
 * stop_and_wait: one packet at a time. go_back_n: up to `window` packets are under way; the receiver
 * takes them in order only, and after a timeout all are sent again. selective_repeat: the receiver keeps
 * what comes early, and each packet has a timeout of its own (all three: Tanenbaum and Wetherall, Computer
 * Networks, section 3.4).
 *
 * aimd: the sender looks for the right window, as TCP does. It grows by one packet per round trip, and a
 * loss halves it (Jacobson, SIGCOMM 1988). A packet counts as lost when three that were sent later have
 * arrived, a repeated one too (RFC 9002, section 6.1.1), or after a timeout, which doubles each time (RFC
 * 6298).
 *
 * Packets carry a sequence number, their index modulo the size of the sequence space. That the payload
 * arrives intact is checked packet by packet. */
#ifndef DISTLAB_LINKS_RELIABLE_CHANNEL_RELIABLE_CHANNEL_H
#define DISTLAB_LINKS_RELIABLE_CHANNEL_RELIABLE_CHANNEL_H
#include <distlab/core.h>

#define DLAB_RELIABLE_CHANNEL_PROTOCOLS(X)                        \
    X(DLAB_RELIABLE_CHANNEL_STOP_AND_WAIT, "stop_and_wait")       \
    X(DLAB_RELIABLE_CHANNEL_GO_BACK_N, "go_back_n")               \
    X(DLAB_RELIABLE_CHANNEL_SELECTIVE_REPEAT, "selective_repeat") \
    X(DLAB_RELIABLE_CHANNEL_AIMD, "aimd")                         \
    X(DLAB_RELIABLE_CHANNEL_TWO_GENERALS, "two_generals")
enum { DLAB_RELIABLE_CHANNEL_PROTOCOLS(DLAB_CODE) };

#define DLAB_RELIABLE_CHANNEL_ROLES(X) \
    X(DLAB_RELIABLE_CHANNEL_SENDER, "sender") X(DLAB_RELIABLE_CHANNEL_RECEIVER, "receiver")
#define DLAB_RELIABLE_CHANNEL_MESSAGES(X)           \
    X(DLAB_RELIABLE_CHANNEL_DATA, "data", "number") \
    X(DLAB_RELIABLE_CHANNEL_ACK, "ack", "number")
#define DLAB_RELIABLE_CHANNEL_TIMERS(X) \
    X(DLAB_RELIABLE_CHANNEL_CONNECTED, "connected") X(DLAB_RELIABLE_CHANNEL_TIMEOUT, "timeout")
#define DLAB_RELIABLE_CHANNEL_REQUESTS(X) X(DLAB_RELIABLE_CHANNEL_TRANSFER, "transfer", "packets")
#define DLAB_RELIABLE_CHANNEL_APPLIES(X) X(DLAB_RELIABLE_CHANNEL_DELIVER, "packet", "index")
#define DLAB_RELIABLE_CHANNEL_INVARIANTS(X)                   \
    X(DLAB_RELIABLE_CHANNEL_PAYLOAD_INTACT, "payload_intact") \
    X(DLAB_RELIABLE_CHANNEL_DONE_MEANS_RECEIVED, "done_means_received")
enum { DLAB_RELIABLE_CHANNEL_ROLES(DLAB_CODE) };
enum { DLAB_RELIABLE_CHANNEL_MESSAGES(DLAB_CODE) };
enum { DLAB_RELIABLE_CHANNEL_TIMERS(DLAB_CODE) DLAB_RELIABLE_CHANNEL_TIMER_COUNT };
enum { DLAB_RELIABLE_CHANNEL_REQUESTS(DLAB_CODE) };
enum { DLAB_RELIABLE_CHANNEL_APPLIES(DLAB_CODE) };
enum { DLAB_RELIABLE_CHANNEL_INVARIANTS(DLAB_CODE) };

/* The sequence number of a DATA or an ACK. */
static inline uint32_t message_number(const dlab_message *m) { return m->a; }

/* A DATA has its content, and the low 32 bits of the number of its transmission, which its ACK repeats. */
static inline uint64_t data_payload(uint32_t content, uint64_t transmission)
{
    return (uint64_t)content << 32 | (uint32_t)transmission;
}
static inline uint32_t data_content(const dlab_message *m) { return (uint32_t)(m->b >> 32); }
static inline uint32_t message_transmission(const dlab_message *m) { return (uint32_t)m->b; }

/* The content of the packet of an output DELIVER. */
static inline uint32_t delivered_content(const dlab_message *m) { return (uint32_t)m->b; }

/* Bytes of the IP and TCP headers: all of an acknowledgement, and added to the payload of a packet. */
enum { DLAB_RELIABLE_CHANNEL_HEADER = 40 };

/* The ticket of the one request, which is to transfer the payload. */
enum { DLAB_RELIABLE_CHANNEL_TICKET = 1 };

/* One transfer, read-only. */
typedef struct dlab_reliable_channel {
    int32_t protocol;
    uint32_t packets, window;   /* packets to send; most packets in flight */
    uint32_t mss, last;         /* payload of a packet, and of the last one, bytes */
    uint64_t numbers;           /* size of the sequence space */
    int64_t handshake, timeout; /* ns */
    bool repeated_ack_counts;   /* planted bug */
    bool durable; /* both ends persist their state after every step, so that they can resume after a crash */
    uint32_t capacity; /* cells for packets: a power of two, at least `window` */
} dlab_reliable_channel;

/* The sender's state. Packets base .. next - 1 have been sent and are in the window. */
typedef struct dlab_reliable_channel_sender {
    uint64_t base, next, ticket;
    uint64_t sent; /* transmissions, repeated ones included */
    /* aimd: packets neither acknowledged nor lost; no earlier packet is lost */
    uint64_t in_flight, lost_from;
    /* aimd, as numbers of transmissions: the next to examine for loss, the latest known to have arrived, and
     * the first after the window was last reduced. */
    uint64_t examined, latest, reduced;
    double size, threshold; /* aimd: congestion window */
    double size_time;       /* the window's integral over time, in packets times s */
    int64_t since;          /* the time up to which that is summed */
    uint32_t timeouts;      /* in a row */
    bool done;
    struct dlab_reliable_channel_cell {
        uint64_t order;  /* by packet: the number of its last transmission */
        uint64_t packet; /* by transmission: the packet that was sent */
        uint32_t status;
    } cells[];
} dlab_reliable_channel_sender;

extern const dlab_trace_schema dlab_reliable_channel_schema;

/* Fill in the channel's `capacity`, and return the core of the transfer. */
dlab_core dlab_reliable_channel_core(dlab_reliable_channel *channel);

/* The Two Generals: each message of a chain is sent only when the one before has arrived, so that `arrived`
 * of `messages` get through. A general attacks or not, by a rule that knows only how many messages reached
 * him. A pair of rules is useful if both attack when nothing is lost, and the second general does not when
 * he hears nothing. */
enum { DLAB_GENERALS_MESSAGES_MAX = 8 };
typedef struct dlab_generals {
    int64_t patterns, rules; /* patterns of losses, and pairs of rules, that were tried */
    int64_t safe_rules;      /* useful pairs that never let one attack alone */
    double disagreement;     /* smallest probability that one attacks alone, of all useful pairs */
    double attack;           /* probability that both attack, with that pair */
    unsigned first, second;  /* that pair: bit n is set if the general attacks after receiving n messages */
} dlab_generals;
dlab_generals dlab_generals_try(int messages, double loss);

/* For a scene (scene.c): play the chain once for each number of messages that can arrive. */
void dlab_generals_show(struct dlab_scene *s, const dlab_generals *g, int messages);

#endif
