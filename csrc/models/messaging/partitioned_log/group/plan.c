/* What happens to a consumer group at given times: the faults of an incident, and what operators do about
 * them. A step changes nothing before its time, so a run can be repeated with one more step. */
#include "engine/frame/account.h"
#include "models/messaging/partitioned_log/group/internal.h"

static const dlab_field columns[] = {
    DLAB_FIELD(dlab_consumers_step, time, .unit = "s", .max = 1e7, .label = "Time of the change",
               .doc = "When the step is taken."),
    DLAB_FIELD(dlab_consumers_step, change, .choices = DLAB_NAMES(DLAB_PLAN_CHANGES),
               .label = "Kind of change",
               .doc = "consumers, poll_records, max_deliveries: set to value. service, arrival_rate: value "
                      "times the parameter. hot_partition: target gets this share of new records, besides "
                      "its own. poison: the next record of target always fails. restart: a consumer "
                      "restarts. skip: consumers jump to the end of a partition."),
    DLAB_FIELD(dlab_consumers_step, target, .dflt = -1, DLAB_OFF(-1), .max = DLAB_LOG_PARTITIONS_MAX - 1,
               .label = "Affected consumer or partition",
               .doc = "The consumer (service, restart) or partition (hot_partition, poison, skip), counted "
                      "from 0. None: all."),
    DLAB_FIELD(dlab_consumers_step, value, .dflt = 1, .max = 1e6, .label = "New value",
               .doc = "The new number, factor or share."),
    DLAB_END,
};
const dlab_table dlab_consumers_plan = { .name = "group_plan",
                                         .doc = "Changes of the group and its load at given times.",
                                         .columns = columns,
                                         .row_size = sizeof(dlab_consumers_step) };

const dlab_consumers_step *dlab_consumers_steps(const dlab_consumers_params *p, const dlab_pool *pool,
                                                size_t *count)
{
    const dlab_ref plan = p->group_plan;
    *count = plan.table < pool->count ? plan.count : 0;
    return *count > 0 ? (const dlab_consumers_step *)pool->tables[plan.table].rows + plan.first : NULL;
}

uint32_t dlab_consumers_most(const dlab_consumers_params *p, const dlab_pool *pool)
{
    size_t count;
    const dlab_consumers_step *steps = dlab_consumers_steps(p, pool, &count);
    const bool joins = p->change_at >= 0 && p->group_change == DLAB_CHANGE_JOIN;
    double most = (double)(p->consumers + joins);
    for (size_t i = 0; i < count; i++)
        if (steps[i].change == DLAB_PLAN_CONSUMERS)
            most = fmax(most, steps[i].value + (joins && steps[i].time < p->change_at));
    return (uint32_t)most;
}

_Static_assert(DLAB_GROUP_CONSUMERS_MAX == 1023, "step_error names the limit");

/* What is wrong with a step, or NULL if it is valid. */
static const char *step_error(const dlab_consumers_step *s, int64_t consumers, int64_t partitions)
{
    const bool whole = s->value == floor(s->value);
    switch (s->change) {
    case DLAB_PLAN_CONSUMERS:
        if (!whole || s->value > DLAB_GROUP_CONSUMERS_MAX) return "value must be a whole number up to 1023";
        break;
    case DLAB_PLAN_POLL_RECORDS:
    case DLAB_PLAN_MAX_DELIVERIES:
        if (!whole || s->value < 1) return "value must be a whole number of at least 1";
        break;
    case DLAB_PLAN_ARRIVAL_RATE:
        if (s->value < 1e-3 || s->value > 1e3) return "value must be a factor from 0.001 to 1000";
        break;
    case DLAB_PLAN_SERVICE:
        if (s->value < 1e-3) return "value must be a factor of at least 0.001";
        return s->target >= consumers ? "target must be one of the consumers" : NULL;
    case DLAB_PLAN_RESTART:
        if (s->value != 1) return "this change takes no value";
        return s->target >= consumers ? "target must be one of the consumers" : NULL;
    case DLAB_PLAN_HOT_PARTITION:
        if (s->value > 1) return "value must be a share from 0 to 1";
        return s->target < 0 || s->target >= partitions ? "target must be one of the partitions" : NULL;
    default:
        if (s->value != 1) return "this change takes no value";
        return s->target >= partitions ? "target must be one of the partitions" : NULL;
    }
    return s->target >= 0 ? "this change takes no target" : NULL;
}

int dlab_consumers_check_plan(const dlab_consumers_params *p, const dlab_log_params *log,
                              const dlab_pool *pool, dlab_error *err)
{
    size_t count;
    const dlab_consumers_step *steps = dlab_consumers_steps(p, pool, &count);
    if (count > 0 && p->consumers == 0) return dlab_fail(err, DLAB_EINVAL, "group_plan needs consumers > 0");
    const int64_t most = dlab_consumers_most(p, pool);
    for (size_t i = 0; i < count; i++) {
        const char *why = step_error(&steps[i], most, log->partitions + log->partitions_added);
        if (why != NULL)
            return dlab_fail(err, DLAB_EINVAL, "group_plan, row %d (%s): %s", (int)i,
                             columns[1].choices[steps[i].change], why);
    }
    return DLAB_OK;
}

/* Has group_change stopped this consumer, and does it still wait for consumer_restart? */
static bool is_held_down(const group_run *w, uint32_t c)
{
    const dlab_consumers_params *p = w->p;
    const double stopped = p->change_at + (p->group_change == DLAB_CHANGE_ROLL ? c * p->roll_interval : 0);
    const int64_t since = dlab_log_now(w->log) - dlab_ns(stopped);
    return !w->consumers[c].retired && !w->group.members[c].running && p->consumer_restart > 0 &&
           since >= 0 && since < dlab_ns(p->consumer_restart);
}

/* Would scaling to this size cut a downtime short, or reverse a change in the moment in which it is made? */
static bool undoes_change(const group_run *w, uint32_t count)
{
    const dlab_consumers_params *p = w->p;
    const bool at_once = p->change_at >= 0 && dlab_ns(p->change_at) == dlab_log_now(w->log);
    if (p->group_change == DLAB_CHANGE_JOIN) return at_once && count <= w->size_at_change;
    for (uint32_t c = 0; c < count && c < w->size_at_change; c++)
        if (p->group_change == DLAB_CHANGE_LEAVE ? at_once && w->consumers[c].retired : is_held_down(w, c))
            return true;
    return false;
}

static void scale(group_run *w, uint32_t count)
{
    dlab_happened(
        w->log->ctx, "change_at", undoes_change(w, count),
        "group_plan sets consumers at %g s, which undoes group_change: move that row before change_at",
        dlab_seconds(dlab_log_now(w->log)));
    w->planned_size = count;
    for (uint32_t c = 0; c < w->group.rules.consumers; c++) {
        if (c >= count) w->consumers[c].retired = true;
        else if (w->consumers[c].retired) reinstate(w, c);
        if ((c < count) != w->group.members[c].running) after(w, 0, c < count ? START : STOP, c, 0);
    }
}

static void change_partition(group_run *w, int32_t change, uint32_t p)
{
    partition_progress *r = &w->progress[p];
    if (change == DLAB_PLAN_POISON) {
        r->poisoned = true;
        return;
    }
    r->skip_to = dlab_log_limit(&w->log->views[p]);
    dlab_consumers_mark_unread(w, p);
    if (r->owned) after(w, 0, WAKE, r->owner, 0);
}

typedef struct target_range {
    uint32_t first, end;
} target_range;

/* The number of partitions or consumers that a row can name. */
static uint32_t target_count(const group_run *w, const dlab_consumers_step *s)
{
    const bool by_partition = s->change == DLAB_PLAN_POISON || s->change == DLAB_PLAN_SKIP;
    return by_partition ? w->log->partitions : w->group.rules.consumers;
}

static target_range targets_of(const group_run *w, const dlab_consumers_step *s)
{
    if (s->target < 0) return (target_range){ 0, target_count(w, s) };
    return (target_range){ (uint32_t)s->target, (uint32_t)s->target + 1 };
}

void dlab_consumers_take(group_run *w, const dlab_consumers_step *s)
{
    const target_range targets = targets_of(w, s);
    dlab_consumers_note_if_stable(w);
    dlab_log_trace(w->log, DLAB_TRACE_NOTE, DLAB_LOG_PLAN_STEP, dlab_log_coordinator_node(w->log),
                   (uint32_t)s->change, (uint64_t)(s->target + 1));
    if (dlab_step(w->log->ctx, 1 + target_count(w, s) / 16)) return;
    switch (s->change) {
    case DLAB_PLAN_CONSUMERS: scale(w, (uint32_t)s->value); break;
    case DLAB_PLAN_POLL_RECORDS: w->settings.poll_records = (int64_t)s->value; break;
    case DLAB_PLAN_MAX_DELIVERIES: w->settings.max_deliveries = (int64_t)s->value; break;
    case DLAB_PLAN_ARRIVAL_RATE: w->log->pace = s->value; break;
    case DLAB_PLAN_HOT_PARTITION:
        w->log->hot_partition = targets.first;
        w->log->hot_share = s->value;
        break;
    case DLAB_PLAN_SERVICE:
        for (uint32_t c = targets.first; c < targets.end; c++) w->consumers[c].slowness = s->value;
        break;
    case DLAB_PLAN_RESTART:
        for (uint32_t c = targets.first; c < targets.end; c++) after(w, 0, STOP, c, 0);
        break;
    default:
        for (uint32_t p = targets.first; p < targets.end; p++) change_partition(w, s->change, p);
    }
}

void dlab_consumers_account_for_poison(const group_run *w)
{
    size_t count;
    const dlab_consumers_step *steps = dlab_consumers_steps(w->p, w->log->ctx->pool, &count);
    for (size_t i = 0; i < count; i++) {
        const dlab_consumers_step *s = &steps[i];
        /* A row after the end of the run has a warning of its own. */
        if (s->change != DLAB_PLAN_POISON || dlab_ns(s->time) > w->log->end_ns) continue;
        const target_range targets = targets_of(w, s);
        bool hit = false;
        for (uint32_t p = targets.first; p < targets.end && !hit; p++)
            hit = w->progress[p].poison_hit_ns > dlab_ns(s->time);
        dlab_asked(w->log->ctx, "group_plan.poison", dlab_item_at(i, s->time), hit,
                   "group_plan, row %d (poison) hits no record: no consumer starts on one%s from %g s on",
                   (int)i, s->target < 0 ? "" : " of that partition", s->time);
    }
}

bool dlab_consumers_is_rebalancing(const group_run *w)
{
    const dlab_group *g = &w->group;
    for (uint32_t c = 0; c < g->rules.consumers; c++)
        if (g->members[c].running && (g->members[c].closing || !g->members[c].enrolled)) return true;
    for (uint32_t p = 0; p < w->log->partitions; p++)
        if (!w->progress[p].owned || w->progress[p].since_ns > w->log->end_ns ||
            w->progress[p].owner != g->target[p] / DLAB_GROUP_SESSIONS)
            return true;
    return g->barrier->rebalancing;
}

void dlab_consumers_note_if_stable(group_run *w)
{
    if (w->p->group_change == DLAB_CHANGE_ROLL && !dlab_consumers_is_rebalancing(w))
        w->stable_ns = dlab_log_now(w->log);
}

void dlab_consumers_account_for_roll(const group_run *w)
{
    const dlab_consumers_params *p = w->p;
    const double end = dlab_seconds(w->log->end_ns);
    if (p->group_change != DLAB_CHANGE_ROLL || isinf(w->log->p->heal_time)) return;
    const double first = p->change_at + fmax(p->consumer_restart, 0);
    int count = 0, done = 0;
    for (uint32_t c = 0; c < w->size_at_change && !w->consumers[c].retired; c++, count++)
        if (first + c * p->roll_interval < end && !w->group.members[c].closing) done++;

    /* The last consumer also has to get its partitions back, which can take two rebalances. */
    const double rejoin = p->initial_rebalance_delay + 2 * (dlab_consumers_heartbeat(p) + p->assign_cost);
    const double last = first + (count - 1) * p->roll_interval;
    const bool rejoining = count > 0 && done == count && p->consumer_restart >= 0 &&
                           dlab_seconds(w->stable_ns) <= last && dlab_consumers_is_rebalancing(w);
    dlab_happened(
        w->log->ctx, "roll_interval", done < count || rejoining,
        "the run ends at %g s, when the rolling restart has %s %d of %d consumers%s: raise %s %.0f s or more",
        end, p->consumer_restart < 0 ? "stopped" : "restarted", done, count,
        rejoining ? " but the group still rebalances" : "",
        w->log->port != NULL ? "jobs until the run lasts" : "duration to", ceil(fmax(end, last) + rejoin));
}
