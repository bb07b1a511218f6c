/* An autoscaler for a consumer group. Its signal is the consumer lag, and its rules are those of scaler.h. A
 * new consumer joins the group when it has started. One that is removed finishes its batch and leaves. */
#include "components/call_graph/port_scene.h"
#include "models/messaging/partitioned_log/group/internal.h"

dlab_scaler dlab_consumers_scaler(const dlab_consumers_params *p, int64_t partitions)
{
    const dlab_consumers_scaling *s = &p->scaling;
    const int64_t useful = partitions < DLAB_GROUP_CONSUMERS_MAX ? partitions : DLAB_GROUP_CONSUMERS_MAX;
    const int64_t usual_most = useful > s->min_replicas ? useful : s->min_replicas;
    return (dlab_scaler){ .autoscaler = s->autoscaler,
                          .scale_signal = 1u << DLAB_SCALE_QUEUE,
                          .target_queue = s->target_lag,
                          .min_replicas = s->min_replicas,
                          .max_replicas = s->max_replicas > 0 ? s->max_replicas : usual_most,
                          .startup_time = s->startup_time,
                          .scale_period = s->scale_period,
                          .metric_delay = s->metric_delay,
                          .scale_tolerance = s->scale_tolerance,
                          .scale_down_tolerance = -1,
                          .scale_up_window = s->scale_up_window,
                          .scale_down_window = s->scale_down_window,
                          .scale_growth = s->scale_growth,
                          .scale_step = s->scale_step };
}

int dlab_consumers_check_autoscaler(const dlab_consumers_params *p, const dlab_log_params *log,
                                    const dlab_pool *pool, dlab_error *err)
{
    const dlab_scaler rule = dlab_consumers_scaler(p, log->partitions + log->partitions_added);
    if (p->consumers == 0 || rule.autoscaler == DLAB_SCALER_NONE) return DLAB_OK;
    if (p->change_at >= 0 && (p->group_change == DLAB_CHANGE_LEAVE || p->group_change == DLAB_CHANGE_JOIN))
        return dlab_fail(
            err, DLAB_EINVAL,
            "the autoscaler decides the number of consumers: group_change cannot be leave or join");
    size_t count;
    const dlab_consumers_step *steps = dlab_consumers_steps(p, pool, &count);
    for (size_t i = 0; i < count; i++)
        if (steps[i].change == DLAB_PLAN_CONSUMERS)
            return dlab_fail(err, DLAB_EINVAL,
                             "group_plan, row %d (consumers): the autoscaler decides the number of consumers",
                             (int)i);
    return dlab_scaler_check(&rule, err);
}

static void await_autoscaler(group_run *w) { after(w, w->scaling.due - dlab_log_now(w->log), SCALE, 0, 0); }

void dlab_consumers_open_autoscaler(group_run *w)
{
    dlab_ctx *ctx = w->log->ctx;
    if (!autoscaled(w)) return;
    ctx->policy_place = (dlab_policy_place){ .lacks = "measured missing utilisation concurrency" };
    if (dlab_scaling_open(&w->scaling, &w->scaler, w->p->consumers, 1, ctx) == DLAB_OK) await_autoscaler(w);
}

void dlab_consumers_autoscale(group_run *w)
{
    dlab_scaling *s = &w->scaling;
    const int64_t now = dlab_log_now(w->log);
    const uint32_t before = (uint32_t)s->ready;
    dlab_scaling_wake(s, &(dlab_scaler_totals){ .arrived = w->log->record_count,
                                                .served = (double)w->m->consumed,
                                                .waiting = (double)w->lag });
    dlab_port_show_scaling(w->log->ctx->port, now, before, (uint32_t)s->ready);
    if (s->ready != before) dlab_consumers_note_if_stable(w);
    for (uint32_t c = before; c < s->ready; c++) {
        reinstate(w, c);
        after(w, 0, START, c, 0);
    }
    for (uint32_t c = (uint32_t)s->ready; c < before; c++) {
        w->consumers[c].retired = true;
        after(w, 0, STOP, c, 0);
    }
    const dlab_consumers_decision row = { dlab_seconds(now), w->lag, s->recommended, s->ready, s->starting };
    if (now % dlab_ns(w->scaler.scale_period) == 0 && now <= w->log->series_end_ns)
        (void)dlab_emit(w->log->ctx, dlab_log_table(w->log, "autoscaling"), &row);
    await_autoscaler(w);
}
