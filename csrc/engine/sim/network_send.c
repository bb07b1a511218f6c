/* The slow paths of sending: drawing delays ahead, everything that can go wrong with a message, and link
 * faults. The fast path, which uses a delay that was drawn ahead, is inlined in network.h.
 *
 * "Chances" are a link's probabilities of loss, duplication, reordering and corruption. A message is "spared"
 * if none of these happens to it. */

#include <distlab/network.h>

#include "engine/base/assertion.h"
#include "engine/containers/rows.h"
#include "engine/sim/network_links.h"
#include "engine/sim/tenants.h"
#include "engine/sim/spare.h"
#include "engine/swarm/formats.h"

/* A link counts as busy once it has sent BUSY_FROM messages. The first BUSY_MAX busy links of a run draw
 * their delays in advance. */
enum { BUSY_FROM = 16, BUSY_MAX = 4096 };
enum { AHEAD_BUFFERS_FIRST = 16 };

/* Does the node have a gray fault, which silently loses a share of the messages that it sends? */
static bool is_gray(const dlab_net *net, uint32_t node)
{
    if (net->grays == NULL) return false;
    const dlab_gray *grays = &net->grays[(size_t)node * DLAB_GRAYS_MAX];
    for (int i = 0; i < DLAB_GRAYS_MAX; i++)
        if (grays[i].share > 0) return true;
    return false;
}

/* The slowdown and the extra loss that faults cause on a link. */
static const dlab_link_trouble *trouble_of(const dlab_net *net, const dlab_link *link)
{
    static const dlab_link_trouble none = { 0 };
    return net->troubles == NULL ? &none : &net->troubles[link - net->links];
}

/* Has the link's random stream been started, and is the link free of faults? */
static bool is_fault_free(const dlab_net *net, const dlab_link *link, uint32_t from)
{
    const dlab_link_trouble *trouble = trouble_of(net, link);
    /* s[3] is the generator's counter, which is 0 until the stream is seeded. */
    return link->rng.s[3] != 0 && link->cut == 0 && trouble->slow == 0 && trouble->loss == 0 &&
           !is_gray(net, from);
}

/* Drawing ahead. Drawing many delays in one loop keeps the stream in registers and lets exponentials be
 * vectorised, and the scheduler does not wait for a delay that is ready. */

/* Give a link a buffer for delays that are drawn ahead; false if none is available. */
static bool assign_ahead_buffer(dlab_net *net, dlab_link *link)
{
    if (net->ahead_count == net->ahead_capacity) {
        if (net->ahead_count == BUSY_MAX) return false;
        const uint32_t capacity = net->ahead_capacity == 0 ? AHEAD_BUFFERS_FIRST : 2 * net->ahead_capacity;
        if (!dlab_can_spare(net->ctx->arena.memory, capacity * sizeof *net->ahead)) return false;
        dlab_link_ahead *larger = dlab_rows_enlarge(net->ahead, net->ahead_count, capacity, sizeof *larger,
                                                    &net->ctx->arena, &net->ctx->err);
        if (larger == NULL) return false;
        net->ahead = larger;
        net->ahead_capacity = capacity;
    }
    /* Buffers are numbered from 1, because 0 means that a link has none. */
    DLAB_ASSERT(net->ahead_count < BUSY_MAX);
    link->ahead = (uint16_t)++net->ahead_count;
    return true;
}

/* Advance the stream past the next messages that are not lost, duplicated, reordered or corrupted, and return
 * their number, at most `count_max`. The common case `only_loss` needs fewer registers. */
static inline uint32_t skip_spared_messages(dlab_link_chances *chances, const dlab_link_law *link_kind,
                                            bool only_loss, uint32_t count_max)
{
    dlab_rng rng = chances->rng;
    uint32_t count = 0;
    for (; count < count_max; count++) {
        /* Draw from a copy, so that the stream stops before the first disturbed message. */
        dlab_rng next = rng;
        if (only_loss) {
            if ((uint32_t)dlab_rng_u64(&next) < link_kind->falls_below[0]) break;
            (void)dlab_rng_u64(&next);
        } else if (!dlab_link_spares(link_kind, &next)) {
            break;
        }
        rng = next;
    }
    chances->rng = rng;
    chances->drawn += count;
    return count;
}

/* Is drawing ahead valid and worthwhile for this link? It is not valid if a full queue or a fault could lose
 * a message, and not worthwhile if disturbances are too frequent for long undisturbed runs. */
static bool may_draw_ahead(const dlab_net *net, const dlab_message *message, const dlab_link *link)
{
    const dlab_link_law *link_kind = &net->laws[link->law];
    if (link->sent < BUSY_FROM) return false;
    if (link_kind->chances &&
        (net->chooser != NULL || net->chances == NULL ||
         net->chances[link - net->links].drawn != link->sent ||
         link_kind->loss + link_kind->duplicate + link_kind->reorder + link_kind->corrupt > 0.15))
        return false;
    return link->plain || (link_kind->queue_ns == INT64_MAX && is_fault_free(net, link, message->from));
}

/* Draw the delays up to the link's next disturbed message, but at most half as many as the link has carried
 * so far. */
static __attribute__((noinline)) void draw_ahead(dlab_net *net, dlab_link *link)
{
    const dlab_link_law *link_kind = &net->laws[link->law];
    DLAB_ASSERT(link->left == 0);
    if (link->ahead == 0 && !assign_ahead_buffer(net, link)) return;
    dlab_link_ahead *ahead = &net->ahead[link->ahead - 1u];
    uint32_t count = link->sent / 2 < DLAB_AHEAD_MAX ? link->sent / 2 : DLAB_AHEAD_MAX;
    if (link_kind->chances) {
        dlab_link_chances *chances = &net->chances[link - net->links];
        ahead->chances = chances->rng;
        count = link_kind->duplicate + link_kind->reorder + link_kind->corrupt == 0
                    ? skip_spared_messages(chances, link_kind, true, count)
                    : skip_spared_messages(chances, link_kind, false, count);
    }
    /* Save what rewind_streams needs to undo these draws. */
    ahead->law = link->law;
    ahead->count = count;
    ahead->rng = link->rng;
    /* The delays fill the end of the buffer, so that `left` alone locates the next one. */
    dlab_sample_fill_ns(&link_kind->delay, &link->rng, ahead->delays + (DLAB_AHEAD_MAX - count), count);
    link->left = (uint8_t)count;
}

/* Discard the unused delays, and rewind the link's streams to where they would be without drawing ahead. */
static void rewind_streams(dlab_net *net, dlab_link *link)
{
    if (link->left == 0) return;
    DLAB_ASSERT(link->ahead > 0 && link->ahead <= net->ahead_count);
    dlab_link_ahead *ahead = &net->ahead[link->ahead - 1u];
    const dlab_link_law *link_kind = &net->laws[ahead->law];
    const uint32_t used = ahead->count - link->left;
    if (link_kind->chances) {
        dlab_link_chances *chances = &net->chances[link - net->links];
        *chances = (dlab_link_chances){ ahead->chances, chances->drawn - ahead->count };
        (void)skip_spared_messages(chances, link_kind, false, used);
    }
    /* Return to the saved state, and draw again only the delays that messages have used. */
    link->rng = ahead->rng;
    dlab_sample_fill_ns(&link_kind->delay, &link->rng, ahead->delays, used);
    link->left = 0;
}

/* Recompute whether the link may use the fast path, after a fault has begun or ended. */
static void refresh_fast_path(dlab_net *net, uint32_t from, uint32_t to)
{
    dlab_link *link = dlab_net_link(net, from, to);
    rewind_streams(net, link);
    link->plain = net->laws[link->law].plain && is_fault_free(net, link, from);
}

/* The fate of one message. */

/* Draw the two random words that decide the fate of the link's latest message. Each message has two words in
 * the stream, so those of earlier messages that drew none are skipped first. */
static int draw_chances(dlab_net *net, const dlab_link *link, const dlab_message *message, uint64_t words[2])
{
    const size_t link_index = (size_t)(link - net->links);
    if (net->chances == NULL) {
        net->chances = dlab_alloc(net->ctx, net->link_capacity, sizeof *net->chances);
        if (net->chances == NULL) return net->ctx->err.code;
    }
    dlab_link_chances *chances = &net->chances[link_index];
    if (chances->rng.s[3] == 0)
        dlab_stream(net->ctx, &chances->rng, DLAB_PURPOSE_CHANCE,
                    (uint64_t)message->from << 32 | message->to);
    while (chances->drawn + 1 != link->sent) {
        (void)dlab_rng_u64(&chances->rng);
        (void)dlab_rng_u64(&chances->rng);
        chances->drawn++;
        /* Charge the run's budget one step for every 128 skipped messages. */
        if ((chances->drawn & 127u) == 0 && dlab_step(net->ctx, 1)) return net->ctx->err.code;
    }
    words[0] = dlab_rng_u64(&chances->rng);
    words[1] = dlab_rng_u64(&chances->rng);
    chances->drawn++;
    return DLAB_OK;
}

/* Purposes of the random streams that are seeded from a message's two random words (see draw_chances). */
enum { REORDER_STREAM = 1, COPY_STREAM, GRAY_STREAM };

/* The two random words have four 32-bit quarters, and each of these events is decided by one. An event with
 * NO_QUARTER uses a stream that is seeded from the words. */
enum { LOSE, DUPLICATE, REORDER, CORRUPT, NO_QUARTER };

/* Does an event of this probability happen? One 32-bit quarter of the two words decides, unless a chooser
 * does. */
static bool happens(dlab_net *net, const uint64_t words[2], int quarter, unsigned coin_kind, uint64_t name,
                    double probability)
{
    dlab_chooser *chooser = net->chooser;
    const dlab_choice coin = dlab_coin_name(coin_kind, name);
    dlab_rng event_rng;
    if (probability <= 0) return false;
    if (quarter == NO_QUARTER || chooser != NULL) dlab_rng_seed(&event_rng, words[0], words[1], GRAY_STREAM);
    if (chooser != NULL && chooser->pick != NULL) return dlab_coin(chooser, &event_rng, coin, probability);
    const uint32_t bits = quarter == NO_QUARTER ? (uint32_t)dlab_rng_u64(&event_rng)
                                                : (uint32_t)(words[quarter / 2] >> quarter % 2 * 32);
    const bool has_happened = bits * 0x1p-32 < probability;
    /* Record the outcome for a replay, unless it was certain. */
    if (has_happened && probability < 1) dlab_note(chooser, coin | 1);
    return has_happened;
}

/* The probability that the sender's gray faults, which act independently, lose this message. */
static double gray_share(const dlab_net *net, const dlab_message *message)
{
    double survival = 1;
    if (net->grays == NULL) return 0;
    const dlab_gray *grays = &net->grays[(size_t)message->from * DLAB_GRAYS_MAX];
    for (int i = 0; i < DLAB_GRAYS_MAX; i++)
        if (grays[i].share > 0 && (grays[i].kind < 0 || grays[i].kind == message->kind) &&
            (grays[i].peer == DLAB_NO_NODE || grays[i].peer == message->to))
            survival *= 1 - grays[i].share;
    return 1 - survival;
}

/* Draw a delay of the link, multiplied by the slowdown of its faults. */
static int64_t draw_delay(const dlab_link_law *link_kind, const dlab_link_trouble *trouble, dlab_rng *rng)
{
    const int64_t delay = dlab_link_delay(link_kind, rng);
    if (trouble->slow == 0) return delay;
    const double slowed = (double)delay * trouble->slow;
    return slowed < (double)DLAB_TIME_MAX ? (int64_t)(slowed + 0.5) : DLAB_TIME_MAX;
}

/* Draw a further delay without advancing the link's own stream. */
static int64_t extra_delay(const dlab_link_law *link_kind, const dlab_link_trouble *trouble,
                           const uint64_t words[2], uint64_t purpose)
{
    dlab_rng rng;
    dlab_rng_seed(&rng, words[0], words[1], purpose);
    return draw_delay(link_kind, trouble, &rng);
}

/* Is this a message from a node to itself? It takes its link's time, but nothing else happens to it. */
static bool is_own(const dlab_net *net, const dlab_message *message)
{
    return message->from == message->to && dlab_swarm_spares_own_messages(net->ctx->swarm);
}

/* Queue a message for the link's wire. Returns the time at which its last byte has left, or -1 if the queue
 * is full. */
static int64_t serialize(const dlab_net *net, dlab_link *link, int64_t now, const dlab_message *message)
{
    const dlab_link_law *link_kind = &net->laws[link->law];
    if (link_kind->ns_per_byte == 0) return now;
    int64_t *free_at = &link->free_at;
    if (net->tenancy != NULL && message->from < net->tenancy->count && message->to < net->tenancy->count)
        free_at = dlab_tenancy_wire(net->tenancy, message->from, message->to);
    const int64_t start = now > *free_at ? now : *free_at;
    if (start - now > link_kind->queue_ns && !is_own(net, message)) return -1;
    *free_at = dlab_later(start, (int64_t)(message->wire * link_kind->ns_per_byte + 0.5));
    if (net->on_wire != NULL) net->on_wire(net->on_wire_arg, message, now, *free_at);
    return *free_at;
}

bool dlab_net_send_spared(dlab_net *net, int64_t now, const dlab_message *message, int64_t *arrive)
{
    dlab_link *link = dlab_net_link(net, message->from, message->to);
    const dlab_link_law *link_kind = &net->laws[link->law];
    /* Delays that were drawn ahead are invalid once the link has been given other properties. */
    if (link->left > 0 && net->ahead[link->ahead - 1u].law != link->law) rewind_streams(net, link);
    if (link->left == 0 && may_draw_ahead(net, message, link)) draw_ahead(net, link);
    if (link->left > 0) {
        const int64_t delay = net->ahead[link->ahead - 1u].delays[DLAB_AHEAD_MAX - link->left--];
        *arrive = link->plain ? now + delay
                              : dlab_link_in_order(link, link_kind,
                                                   dlab_later(serialize(net, link, now, message), delay));
    } else if (link->plain) {
        if (link_kind->chances && !dlab_net_is_spared(net, link, link_kind)) return false;
        *arrive = now + dlab_link_delay(link_kind, &link->rng);
    } else {
        if (link_kind->chances || link_kind->ns_per_byte != 0 || !is_fault_free(net, link, message->from))
            return false;
        *arrive =
            dlab_link_in_order(link, link_kind, dlab_later(now, dlab_link_delay(link_kind, &link->rng)));
    }
    dlab_net_count(net, link, message);
    return true;
}

/* Decide whether a message is lost, corrupted, reordered or duplicated, and when it arrives. */
static int decide_fate(dlab_net *net, int64_t now, const dlab_message *message, uint64_t name,
                       dlab_fate *fate)
{
    dlab_link *link = dlab_net_link(net, message->from, message->to);
    const dlab_link_law *link_kind = &net->laws[link->law];
    const dlab_link_trouble *trouble = trouble_of(net, link);
    const double gray_loss = gray_share(net, message), loss = 1 - (1 - link_kind->loss) * (1 - trouble->loss);
    /* Even a lost message draws its delay, so that a loss does not change the delays of later messages. */
    const int64_t delay = draw_delay(link_kind, trouble, &link->rng);
    uint64_t words[2] = { 0, 0 };
    if ((link_kind->chances || loss > 0 || gray_loss > 0) && draw_chances(net, link, message, words))
        return net->ctx->err.code;
    if (is_own(net, message)) {
        fate->arrive =
            dlab_link_in_order(link, link_kind, dlab_later(serialize(net, link, now, message), delay));
        return DLAB_OK;
    }

    /* A gray fault drops the message inside its sender, so it takes no time on the wire. */
    const bool sends = !happens(net, words, NO_QUARTER, DLAB_COIN_GRAY, name, gray_loss);
    const int64_t departure = sends ? serialize(net, link, now, message) : 0;
    if (!sends) fate->lost = DLAB_DROP_GRAY;
    else if (departure < 0) fate->lost = DLAB_DROP_QUEUE;
    else if (link->cut != 0) fate->lost = DLAB_DROP_CUT;
    else if (happens(net, words, LOSE, DLAB_COIN_LOSE, name, loss)) fate->lost = DLAB_DROP_LOSS;
    else fate->corrupt = happens(net, words, CORRUPT, DLAB_COIN_CORRUPT, name, link_kind->corrupt);
    if (fate->corrupt && net->p->checksum) fate->lost = DLAB_DROP_CORRUPT;
    if (fate->lost >= 0) return DLAB_OK;

    fate->arrive = dlab_later(departure, delay);
    if (happens(net, words, REORDER, DLAB_COIN_REORDER, name, link_kind->reorder))
        fate->arrive = dlab_later(fate->arrive, extra_delay(link_kind, trouble, words, REORDER_STREAM));
    fate->arrive = dlab_link_in_order(link, link_kind, fate->arrive);
    if (happens(net, words, DUPLICATE, DLAB_COIN_AGAIN, name, link_kind->duplicate)) {
        fate->copy = dlab_link_in_order(
            link, link_kind, dlab_later(departure, extra_delay(link_kind, trouble, words, COPY_STREAM)));
        /* The time 0 would mean that there is no copy. */
        if (fate->copy == 0) fate->copy = 1;
    }
    return DLAB_OK;
}

int dlab_net_send_slow(dlab_net *net, int64_t now, const dlab_message *message, uint64_t name,
                       dlab_fate *fate)
{
    dlab_link *link = dlab_net_link(net, message->from, message->to);
    /* The link's first message seeds its stream. */
    if (link->rng.s[3] == 0) {
        dlab_stream(net->ctx, &link->rng, DLAB_PURPOSE_LINK, (uint64_t)message->from << 32 | message->to);
        refresh_fast_path(net, message->from, message->to);
    }
    /* This message draws directly from the streams, so they must not be ahead. */
    rewind_streams(net, link);
    *fate = (dlab_fate){ .lost = -1 };
    link->sent++;
    if (decide_fate(net, now, message, name, fate)) return net->ctx->err.code;
    net->sent++;
    net->bytes += message->wire;
    if (fate->lost >= 0) {
        net->lost++;
        return DLAB_OK;
    }
    net->in_flight++;
    if (fate->copy > 0) {
        net->duplicated++;
        net->in_flight++;
    }
    return DLAB_OK;
}

/* Faults of links. */

/* Add `change` to a link's number of active cuts or clogs, and to the total of the network. */
static void count_fault(dlab_net *net, uint16_t *count, int change)
{
    const int after = *count + change;
    if (DLAB_CHECK(&net->ctx->err, after >= 0 && after <= UINT16_MAX)) return;
    *count = (uint16_t)after;
    net->blocks += (uint64_t)change;
}

void dlab_net_cut(dlab_net *net, uint32_t from, uint32_t to, int change)
{
    count_fault(net, &dlab_net_link(net, from, to)->cut, change);
    refresh_fast_path(net, from, to);
}

void dlab_net_clog(dlab_net *net, uint32_t from, uint32_t to, int change)
{
    count_fault(net, &dlab_net_link(net, from, to)->clogged, change);
}

/* Return a link's entry in `troubles`, which is allocated on first use; NULL with the error set. */
static dlab_link_trouble *writable_trouble_of(dlab_net *net, uint32_t from, uint32_t to)
{
    const dlab_link *link = dlab_net_link(net, from, to);
    if (net->troubles == NULL)
        net->troubles = dlab_alloc(net->ctx, net->link_capacity, sizeof *net->troubles);
    return net->troubles == NULL ? NULL : &net->troubles[link - net->links];
}

int dlab_net_slow(dlab_net *net, uint32_t from, uint32_t to, double factor)
{
    dlab_link_trouble *trouble = writable_trouble_of(net, from, to);
    if (trouble == NULL) return net->ctx->err.code;
    trouble->slow = factor == 1 ? 0 : factor;
    refresh_fast_path(net, from, to);
    return DLAB_OK;
}

int dlab_net_degrade(dlab_net *net, uint32_t from, uint32_t to, double loss)
{
    dlab_link_trouble *trouble = writable_trouble_of(net, from, to);
    if (trouble == NULL) return net->ctx->err.code;
    trouble->loss = loss;
    refresh_fast_path(net, from, to);
    return DLAB_OK;
}

static bool same_gray(const dlab_gray *a, const dlab_gray *b)
{
    return a->share == b->share && a->kind == b->kind && a->peer == b->peer;
}

int dlab_net_gray(dlab_net *net, uint32_t node, dlab_gray fault, int change)
{
    int slot = 0;
    if (net->grays == NULL)
        net->grays = dlab_alloc(net->ctx, (size_t)net->nodes * DLAB_GRAYS_MAX, sizeof *net->grays);
    if (net->grays == NULL) return net->ctx->err.code;
    dlab_gray *grays = &net->grays[(size_t)node * DLAB_GRAYS_MAX];
    if (fault.share <= 0) return DLAB_OK;
    /* A fault that begins takes a free slot. A fault that ends looks for the slot that it occupies. */
    while (slot < DLAB_GRAYS_MAX && (change > 0 ? grays[slot].share > 0 : !same_gray(&grays[slot], &fault)))
        slot++;
    if (slot == DLAB_GRAYS_MAX)
        return dlab_fail(&net->ctx->err, DLAB_ELIMIT, "node %u: more than %d gray faults at once", node,
                         DLAB_GRAYS_MAX);
    grays[slot] = change > 0 ? fault : (dlab_gray){ 0 };
    for (uint32_t cursor = 0, to; dlab_net_next_peer(net, node, &cursor, &to);)
        refresh_fast_path(net, node, to);
    return DLAB_OK;
}
