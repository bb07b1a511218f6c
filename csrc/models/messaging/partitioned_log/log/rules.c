/* See rules.h. */
#include "models/messaging/partitioned_log/log/rules.h"

#include "engine/containers/bisect.h"

static uint32_t least(uint32_t a, uint32_t b) { return a < b ? a : b; }
static uint32_t everybody(const dlab_log_rules *rules) { return (1u << rules->replicas) - 1; }
static uint32_t first_of(uint32_t set) { return set != 0 ? (uint32_t)__builtin_ctz(set) : DLAB_LOG_NOBODY; }
static bool enough(const dlab_log_rules *rules, uint32_t isr)
{
    return dlab_log_set_size(isr) >= rules->min_insync;
}

dlab_log_rules dlab_log_rules_of(const dlab_log_params *p, int32_t bug)
{
    return (dlab_log_rules){ .replicas = (uint32_t)p->replication_factor,
                             .min_insync = least((uint32_t)p->min_insync, (uint32_t)p->replication_factor),
                             .unclean = p->unclean,
                             .elr = p->elr,
                             .bug = bug };
}

dlab_log_control dlab_log_control_of(const dlab_log_rules *rules)
{
    return (dlab_log_control){ .epoch = 1, .isr = everybody(rules) };
}

/* KIP-966: the high watermark does not move while the ISR is too small. So a replica that leaves it then has
 * all committed entries, and remains eligible as leader. */
static void set_isr(const dlab_log_rules *rules, dlab_log_control *c, uint32_t isr)
{
    c->elr = rules->elr && !enough(rules, isr) ? (c->elr | c->isr) & ~isr : 0;
    c->isr = isr;
}

/* Elect a leader if the current one is fenced. The candidates are, in this order: the ISR, the ELR, the last
 * leader if both are empty, and any live replica if unclean elections are allowed. */
static void elect(const dlab_log_rules *rules, dlab_log_control *c)
{
    const uint32_t alive = everybody(rules) & ~c->fenced;
    if (dlab_log_set_has(alive, c->leader)) return;
    uint32_t candidates = c->isr & alive;
    if (candidates == 0) candidates = c->elr & alive;
    if ((c->isr | c->elr) == 0) candidates = 1u << c->last_leader & alive;
    c->unclean = candidates == 0 && rules->unclean && alive != 0;
    const uint32_t leader = first_of(c->unclean ? alive : candidates);
    c->epoch += leader != c->leader;
    c->leader = leader;
    if (leader == DLAB_LOG_NOBODY) return;
    c->last_leader = leader;
    if (!dlab_log_set_has(c->isr, leader)) set_isr(rules, c, 1u << leader);
    if (c->unclean) c->elr = 0;
}

void dlab_log_fence(const dlab_log_rules *rules, dlab_log_control *c, uint32_t which)
{
    const uint32_t rest = c->isr & ~(1u << which);
    c->fenced |= 1u << which;
    /* Without ELR, the last member stays in the ISR even if it loses data. */
    if (rest != 0 || rules->elr) set_isr(rules, c, rest);
    elect(rules, c);
}

void dlab_log_unfence(const dlab_log_rules *rules, dlab_log_control *c, uint32_t which, bool crashed)
{
    c->fenced &= ~(1u << which);
    if (crashed) c->elr &= ~(1u << which);
    elect(rules, c);
}

/* Advance the high watermark. It also waits for followers that are about to join the ISR, because under load
 * they would otherwise never reach it. */
static void advance(const dlab_log_rules *rules, dlab_log_replica *r)
{
    if (!enough(rules, r->isr)) return;
    uint32_t lowest = r->length;
    for (uint32_t set = (r->isr | r->joining) & ~(1u << r->self); set != 0; set &= set - 1)
        lowest = least(lowest, r->fetched[__builtin_ctz(set)]);
    if (lowest > r->watermark) r->watermark = lowest;
}

static void cut(dlab_log_replica *r, uint32_t length)
{
    r->length = least(r->length, length);
    r->watermark = least(r->watermark, length);
    r->flushed = least(r->flushed, length);
}

void dlab_log_forget(dlab_log_replica *r, uint32_t kept)
{
    cut(r, kept);
    *r = (dlab_log_replica){ .self = r->self,
                             .length = r->length,
                             .watermark = r->watermark,
                             .flushed = r->flushed,
                             .leader = DLAB_LOG_NOBODY };
}

void dlab_log_learn(const dlab_log_rules *rules, dlab_log_replica *r, const dlab_log_control *c)
{
    if (r->epoch != c->epoch) {
        const bool follows = c->leader != r->self && c->leader != DLAB_LOG_NOBODY;
        dlab_log_forget(r, follows && rules->bug == DLAB_LOG_BUG_TRUNCATE_TO_WATERMARK ? r->watermark
                                                                                       : r->length);
        r->epoch = c->epoch;
        r->leader = c->leader;
        if (dlab_log_leads(r)) r->epoch_start = r->length;
    }
    if (!dlab_log_leads(r)) return;
    r->isr = c->isr;
    r->joining &= ~c->fenced;
    advance(rules, r);
}

bool dlab_log_alter(const dlab_log_rules *rules, dlab_log_replica *r, dlab_log_control *c, uint32_t isr)
{
    if (r->epoch != c->epoch || r->isr != c->isr || (isr & c->fenced) != 0) return false;
    set_isr(rules, c, isr);
    dlab_log_learn(rules, r, c);
    return true;
}

/* Check a batch's sequence number against its producer's last batches. These are read from the log, so the
 * check works across elections and truncations. */
static dlab_log_answer in_sequence(const dlab_log_rules *rules, const dlab_log_entry *log, uint32_t length,
                                   const dlab_log_entry *offered, uint32_t *position)
{
    uint32_t seen = 0;
    for (uint32_t i = length; i > 0 && seen < DLAB_LOG_REMEMBERED; i--) {
        const dlab_log_entry *e = &log[i - 1];
        if (e->producer != offered->producer) continue;
        if (e->identity > offered->identity) return DLAB_LOG_OUT_OF_SEQUENCE;
        if (e->identity < offered->identity) break;
        if (seen++ == 0 && e->sequence + 1 == offered->sequence) return DLAB_LOG_IS_NEW;
        if (e->sequence == offered->sequence) {
            *position = i;
            return DLAB_LOG_IS_WAITING;
        }
    }
    if (rules->bug == DLAB_LOG_BUG_SEQUENCE_GAP_ACCEPTED) return DLAB_LOG_IS_NEW;
    return seen == 0 && offered->sequence == 0 ? DLAB_LOG_IS_NEW : DLAB_LOG_OUT_OF_SEQUENCE;
}

dlab_log_answer dlab_log_check_batch(const dlab_log_rules *rules, const dlab_log_replica *r,
                                     const dlab_log_entry *log, const dlab_log_entry *offered, int32_t acks,
                                     uint32_t searched, uint32_t *position)
{
    *position = r->length + 1;
    if (!dlab_log_leads(r)) return DLAB_LOG_NOT_LEADER;
    if (acks == DLAB_LOG_ACKS_ALL && !enough(rules, r->isr)) return DLAB_LOG_TOO_FEW_REPLICAS;
    if (offered->identity == 0) return DLAB_LOG_IS_NEW;
    return in_sequence(rules, log, least(searched, r->length), offered, position);
}

static void put(dlab_log_replica *r, dlab_log_entry *log, dlab_log_entry entry)
{
    entry.end = dlab_log_offset(log, r->length) + entry.records;
    log[r->length++] = entry;
}

void dlab_log_append(const dlab_log_rules *rules, dlab_log_replica *r, dlab_log_entry *log,
                     const dlab_log_entry *offered)
{
    put(r, log, *offered);
    log[r->length - 1].epoch = r->epoch;
    advance(rules, r);
}

dlab_log_answer dlab_log_verdict(const dlab_log_rules *rules, const dlab_log_replica *r, int32_t acks,
                                 uint32_t epoch, uint32_t position)
{
    if (r->epoch != epoch) return DLAB_LOG_IS_IN_DOUBT;
    if (acks != DLAB_LOG_ACKS_ALL || rules->bug == DLAB_LOG_BUG_ACK_BEFORE_ISR) return DLAB_LOG_IS_WRITTEN;
    if (r->watermark < position) return DLAB_LOG_IS_WAITING;
    return enough(rules, r->isr) ? DLAB_LOG_IS_WRITTEN : DLAB_LOG_IS_IN_DOUBT;
}

uint32_t dlab_log_readable(const dlab_log_rules *rules, const dlab_log_replica *r)
{
    return rules->bug == DLAB_LOG_BUG_CONSUME_ABOVE_WATERMARK ? r->length : r->watermark;
}

/* The number of entries of this epoch and earlier ones. */
static uint32_t end_of_epoch(const dlab_log_entry *log, uint32_t length, uint32_t epoch)
{
    if (dlab_log_epoch(log, length) <= epoch) return length;
    return DLAB_FIRST_WHERE(uint32_t, k, 0, length, log[k].epoch > epoch);
}

dlab_log_copy dlab_log_serve_fetch(const dlab_log_rules *rules, dlab_log_replica *r,
                                   const dlab_log_entry *log, uint32_t follower, uint32_t length,
                                   uint32_t last_epoch)
{
    const bool compares = rules->bug != DLAB_LOG_BUG_TRUNCATE_TO_WATERMARK;
    /* KIP-279: the answer names the leader's latest epoch that is not above the follower's, and its end. */
    const uint32_t end = compares ? end_of_epoch(log, r->length, last_epoch) : r->length;
    const uint32_t epoch = compares ? dlab_log_epoch(log, end) : last_epoch;
    if (end < length || epoch != last_epoch)
        return (dlab_log_copy){ .diverged = true, .epoch = epoch, .length = end };
    r->fetched[follower] = length;
    advance(rules, r);
    return (dlab_log_copy){ .length = r->length, .watermark = r->watermark };
}

/* A new leader's high watermark may be behind its predecessor's, so the follower must also reach the start of
 * the epoch. */
bool dlab_log_may_join(const dlab_log_replica *r, uint32_t follower)
{
    return !dlab_log_set_has(r->isr, follower) && r->fetched[follower] >= r->watermark &&
           r->fetched[follower] >= r->epoch_start;
}

void dlab_log_take_copy(dlab_log_replica *r, dlab_log_entry *log, const dlab_log_copy *copy,
                        const dlab_log_entry *source)
{
    if (copy->diverged) {
        cut(r, least(copy->length, end_of_epoch(log, r->length, copy->epoch)));
        return;
    }
    while (r->length < copy->length) put(r, log, source[r->length]);
    r->watermark = least(copy->watermark, r->length);
}
