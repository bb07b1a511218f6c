/* What the files of the reliable channel model share. See model.c. */
#ifndef DISTLAB_LINKS_RELIABLE_CHANNEL_INTERNAL_H
#define DISTLAB_LINKS_RELIABLE_CHANNEL_INTERNAL_H
#include <math.h>

#include <distlab/vocabulary.h>
#include <distlab/world.h>

#include "models/links/reliable_channel/reliable_channel.h"

#define RELIABLE_CHANNEL_BUGS(X)                                                                            \
    X(NONE, "none", "The protocol as it should be.", NULL, NULL)                                            \
    X(WINDOW_OVER_HALF, "window_over_half_sequence_space",                                                  \
      "There are only window + 1 sequence numbers, so that the receiver takes a repeated packet for a new " \
      "one "                                                                                                \
      "(selective_repeat).",                                                                                \
      "payload_intact", "protocol=selective_repeat loss=0.05 reps=5")                                       \
    X(DUPLICATE_ACK_ADVANCES, "duplicate_ack_advances",                                                     \
      "A repeated acknowledgement counts for the next packet, which is never sent again.",                  \
      "done_means_received", "loss=0.05 reps=5")
enum { RELIABLE_CHANNEL_BUGS(DLAB_BUG_CODE) };

typedef struct params {
    int32_t protocol;
    int64_t send_window, sequence_bits;
    double timeout, payload;
    int64_t mss, handshake_rtts;
    double rtt, bandwidth, loss, ack_loss, duplicate, reorder;
    int64_t exchange;
    dlab_ref faults;
    double interval;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_ratio transfer_rate, utilisation;
    double completion_time;
    dlab_ratio transmissions, window_mean;
    double transfer_rate_limit, window_limit;
    double lone_attack, joint_attack, safe_rules;
    int64_t violations;
} metrics;

typedef struct series_row {
    double time;
    dlab_ratio throughput, send_rate;
    double window;
    int64_t in_flight, nodes_up;
} series_row;

enum { TRACE_TABLE, SERIES_TABLE };

/* Seconds on the wire of a packet with this payload. */
static inline double wire(const params *p, double payload)
{
    return (payload + DLAB_RELIABLE_CHANNEL_HEADER) / p->bandwidth;
}

static inline int64_t window_of(const params *p)
{
    return p->protocol == DLAB_RELIABLE_CHANNEL_STOP_AND_WAIT ? 1 : p->send_window;
}

static inline double loss_of_acks(const params *p) { return p->ack_loss >= 0 ? p->ack_loss : p->loss; }

/* The time from sending a full packet to its acknowledgement, on an idle link. */
static inline double round_trip(const params *p) { return wire(p, (double)p->mss) + p->rtt + wire(p, 0); }

static inline double timeout_of(const params *p)
{
    const double queued = (double)(window_of(p) - 1) * wire(p, (double)p->mss);
    return isinf(p->timeout) ? round_trip(p) + queued + 1e-6 : p->timeout;
}

/* The time that the link needs to retransmit a whole window after a timeout; 0 for aimd, which backs off. */
static inline double repetition_time(const params *p)
{
    const double packets = fmin((double)window_of(p), ceil(p->payload / (double)p->mss));
    return p->protocol == DLAB_RELIABLE_CHANNEL_AIMD ? 0 : packets * wire(p, (double)p->mss);
}

static inline double packets_of(const params *p) { return fmax(1, ceil(p->payload / (double)p->mss)); }

/* Compute the metrics and tables of one run. */
int dlab_links_reliable_channel_run(const params *p, metrics *m, dlab_ctx *ctx);

/* Set `values` to the closed forms, in the order of theory_columns in model.c. */
int dlab_links_reliable_channel_theory(const params *p, double *values, dlab_ctx *ctx);

#endif
