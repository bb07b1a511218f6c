/* lab.messages: messages that want an answer, sent again until it comes or the attempts are spent. Every
 * request and every answer is a coin; whose turn it is is an event, which a chooser may decide. Compiled into
 * one shared library with probe_model.c. */
#include <distlab/model.h>

typedef struct messages_params {
    int64_t messages, attempts;
    double loss;
    bool insist; /* an unknown outcome is an error */
} messages_params;

typedef struct messages_metrics {
    int64_t delivered, answered, unknown, sent;
    double noise;
    dlab_histogram tries;
} messages_metrics;

enum { MESSAGES_MAX = 20 };

static const dlab_field messages_param_fields[] = {
    DLAB_FIELD(messages_params, messages, .dflt = 2, .min = 1, .max = MESSAGES_MAX, .doc = "Messages."),
    DLAB_FIELD(messages_params, attempts, .dflt = 2, .min = 1, .max = 100, .doc = "Attempts of each."),
    DLAB_FIELD(messages_params, loss, .dflt = 0.2, .min = 0, .max = 1, .doc = "Chance of being lost."),
    DLAB_FIELD(messages_params, insist, .doc = "Fail when an outcome is unknown."),
    DLAB_END,
};

static const dlab_field messages_metric_fields[] = {
    DLAB_FIELD(messages_metrics, delivered, .max = MESSAGES_MAX, .doc = "Messages that arrived."),
    DLAB_FIELD(messages_metrics, answered, .max = MESSAGES_MAX, .doc = "Messages whose answer arrived."),
    DLAB_FIELD(messages_metrics, unknown, .max = MESSAGES_MAX, .doc = "Arrived, but nobody knows."),
    DLAB_FIELD(messages_metrics, sent, .max = INFINITY, .doc = "Messages sent, again included."),
    DLAB_FIELD(messages_metrics, noise, .max = 1, .doc = "A draw behind all coins."),
    DLAB_FIELD(messages_metrics, tries, .max = INFINITY, .doc = "Attempts of the answered."),
    DLAB_END,
};

typedef struct message {
    int64_t tries;
    bool arrived, done;
} message;

/* Send message k once. */
static void send(const messages_params *p, messages_metrics *m, message *l, uint64_t k, dlab_rng *rng,
                 dlab_ctx *ctx)
{
    const uint64_t about = k << 16 | (uint64_t)l->tries << 1;
    const bool lost = dlab_coin(ctx->chooser, rng, dlab_coin_name(DLAB_COIN_LOSE, about), p->loss);
    const bool mute =
        lost || dlab_coin(ctx->chooser, rng, dlab_coin_name(DLAB_COIN_LOSE, about | 1), p->loss);
    l->tries++;
    m->sent++;
    if (!lost && !l->arrived) m->delivered++;
    if (!lost) l->arrived = true;
    if (!mute) {
        m->answered++;
        dlab_histogram_record(&m->tries, l->tries);
    }
    l->done = !mute || l->tries == p->attempts;
    m->unknown += mute && l->done && l->arrived;
    ctx->fingerprint = dlab_fingerprint56(ctx->fingerprint, (const uint64_t[]){ about, lost, mute }, 24);
}

/* Whose turn it is: asked, or the first that is not done; -1: nobody's any more. */
static int whose_turn(const message *messages, int64_t n, dlab_ctx *ctx)
{
    dlab_choice options[MESSAGES_MAX];
    uint32_t count = 0;
    for (int64_t k = 0; k < n; k++)
        if (!messages[k].done) options[count++] = dlab_choice_of(DLAB_CHOICE_DELIVER, (uint64_t)k);
    if (count == 0) return -1;
    const bool asked = ctx->chooser != NULL && ctx->chooser->names_events;
    const int taken = asked ? dlab_choose(ctx->chooser, options, NULL, count) : 0;
    if (!asked) dlab_note(ctx->chooser, options[0]);
    return taken < 0 ? -1 : (int)dlab_choice_what(options[taken]);
}

static int messages_run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const messages_params *p = params_;
    messages_metrics *m = metrics_;
    message messages[MESSAGES_MAX] = { 0 };
    dlab_rng rng;
    int k;
    dlab_stream(ctx, &rng, DLAB_PURPOSE_SERVICE, 0);
    if (dlab_histogram_open(&m->tries, &ctx->arena, &ctx->err)) return ctx->err.code;
    while ((k = whose_turn(messages, p->messages, ctx)) >= 0) {
        if (dlab_step(ctx, 1)) return ctx->err.code;
        send(p, m, &messages[k], (uint64_t)k, &rng, ctx);
    }
    dlab_stream(ctx, &rng, DLAB_PURPOSE_ARRIVAL, 0);
    m->noise = dlab_rng_unit(&rng);
    if (p->insist && m->unknown > 0)
        return dlab_fail(&ctx->err, DLAB_EINVAL, "%d outcomes are unknown", (int)m->unknown);
    return ctx->err.code;
}

extern const dlab_model probe_messages;
const dlab_model probe_messages = {
    .abi = DLAB_ABI,
    .name = "lab.messages",
    .title = "Messages that want an answer",
    .doc = "Coins and events to choose.",
    .source = "none",
    .params = messages_param_fields,
    .metrics = messages_metric_fields,
    .params_size = sizeof(messages_params),
    .metrics_size = sizeof(messages_metrics),
    .run = messages_run,
};
