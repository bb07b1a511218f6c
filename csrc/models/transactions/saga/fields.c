/* The parameters, metrics and tables of sagas, and the names in their traces. */
#include "engine/frame/load_changes.h"
#include "models/transactions/saga/saga.h"

enum { SAGAS_MAX = 5000000, SECONDS_MAX = 10000000 };

typedef dlab_saga_params fields_params;
typedef dlab_saga_metrics fields_metrics;

#define LONG_TIMER .unit = "s", .min = 1e-6, .max = SECONDS_MAX, .log_scale = true
#define NEVER DLAB_OFF(INFINITY), .dflt = INFINITY
#define A_STEP DLAB_OFF(0), .min = 1, .max = SAGA_STEPS_MAX, .low = 1, .high = 5

static const dlab_field plan_columns[] = {
    DLAB_FIELD(dlab_saga_step, step_time, DLAB_TIME, .blank = true, .doc = "Time that this step takes."),
    DLAB_FIELD(dlab_saga_step, step_failure, DLAB_SHARE, .blank = true, .label = "Step failure probability",
               .doc = "Probability that this step fails."),
    DLAB_FIELD(dlab_saga_step, compensation_failure, DLAB_SHARE, .blank = true,
               .label = "Compensation failure probability",
               .doc = "Probability that an attempt to compensate this step fails."),
    DLAB_END,
};

const dlab_table dlab_saga_plan_table = { .name = "plan",
                                          .doc = "The steps of a saga, in order.",
                                          .columns = plan_columns,
                                          .row_size = sizeof(dlab_saga_step) };

const dlab_field dlab_saga_fields[] = {
    DLAB_FIELD(fields_params, style, .choices = DLAB_NAMES(SAGA_STYLES), .group = "Sagas",
               .label = "Coordination style",
               .doc =
                   "orchestration: one process sends commands and gets replies; choreography: each service "
                   "reacts to the event of the previous one."),
    DLAB_FIELD(fields_params, sagas, .dflt = 1000, .min = 1, .max = SAGAS_MAX, .low = 100, .high = 100000,
               .log_scale = true, .doc = "Number of sagas."),
    DLAB_FIELD(fields_params, arrival_rate, .unit = "1/s", .dflt = 10, .min = 1e-3, .max = 1e7, .low = 1,
               .high = 1000, .log_scale = true,
               .doc = "Sagas per second, as a Poisson process. The first one starts at time 0."),
    DLAB_FIELD(fields_params, steps, .dflt = 5, .min = 1, .max = SAGA_STEPS_MAX, .low = 1, .high = 15,
               .label = "Steps per saga", .doc = "Number of steps in a saga."),
    DLAB_FIELD(fields_params, step_time, DLAB_TIME, .text = "exponential(200ms)", .low = 0.01, .high = 10,
               .doc = "Time that a step or a compensation takes. It takes effect at the end."),
    DLAB_FIELD(fields_params, step_failure, DLAB_SHARE, .high = 0.2, .label = "Step failure probability",
               .doc =
                   "Probability that a service refuses a step. After the pivot, an attempt fails with this "
                   "probability and is repeated."),
    DLAB_FIELD(fields_params, plan, .table = &dlab_saga_plan_table,
               .doc = "One row for each step, if the steps differ. The number of rows replaces `steps`."),
    DLAB_FIELD(fields_params, pivot, A_STEP, .label = "Pivot step",
               .doc = "First step that cannot be compensated. Later steps are repeated until they succeed."),
    DLAB_FIELD(fields_params, compensation_failure, DLAB_SHARE, .high = 0.5,
               .label = "Compensation failure probability",
               .doc = "Probability that an attempt to compensate a step fails."),
    DLAB_FIELD(fields_params, compensation_retries, .is_assumption = true, .max = 1000, .high = 8,
               .doc = "How often a failed compensation is repeated before the saga is parked for an "
                      "operator. A compensation that gets no reply is repeated without limit."),
    DLAB_FIELD(
        fields_params, retries, .max = 1000, .high = 5, .label = "Step retries",
        .doc = "How often a step is repeated after a timeout, or because its key is locked, before the saga "
               "compensates. Also how often a watchdog repeats the first event before it parks the saga."),
    DLAB_RETRY_FIELD(fields_params, .when = "style = orchestration and timeout",
                     .doc = "Rule for repeating a step before the pivot after a timeout. backoff: by "
                            "retries, without a wait."),
    DLAB_FIELD(fields_params, retry_delay, DLAB_TIMER, .dflt = 1, .low = 0.1, .high = 100,
               .doc = "Wait before a failed step, compensation or callback is repeated."),
    DLAB_FIELD(fields_params, idempotent, .dflt = 1, .label = "Idempotent services",
               .doc = "Services remember which steps and compensations they have run, and run none twice."),
    DLAB_FIELD(
        fields_params, workers, DLAB_OFF(0), .min = 1, .max = 1e6, .low = 8, .high = 64,
        .doc = "Number of steps that can run at once, in all services together. Others wait in one queue."),
    DLAB_FIELD(fields_params, keys, DLAB_OFF(0), .min = 1, .max = SAGAS_MAX, .low = 1, .high = 1000,
               .log_scale = true, .group = "Data",
               .doc = "Number of keys from which a saga draws one. None: each saga has its own."),
    DLAB_FIELD(fields_params, services, A_STEP,
               .doc =
                   "Number of services, which take turns with the steps. Each has one row per key. None: one "
                   "for each step."),
    DLAB_FIELD(
        fields_params, update, .choices = DLAB_NAMES(SAGA_UPDATES), .label = "Update method",
        .doc =
            "add: a step adds 1 to its row, and its compensation subtracts 1; overwrite: a step writes 1 "
            "more than the row held when the step was requested, and its compensation restores that value; "
            "restore: a step adds 1, and its compensation writes back the value from just before."),
    DLAB_FIELD(
        fields_params, isolation, .choices = DLAB_NAMES(SAGA_GUARDS),
        .doc =
            "semantic_lock: the first step locks the key until the saga ends; reread: a step that overwrites "
            "is refused if its row has changed, and a compensation starts from the current value."),
    DLAB_FIELD(
        fields_params, persistence, .choices = DLAB_NAMES(SAGA_LOGS), .dflt = SAGA_STEP_LOG,
        .group = "Orchestrator", .label = "Orchestrator persistence",
        .doc =
            "What survives a crash. step: the current step, which is sent again; full: also sent commands, "
            "timers, and replies that arrive during the outage."),
    DLAB_FIELD(fields_params, fsync, DLAB_TIME, .text = "1ms", .low = 1e-4, .high = 0.1,
               .label = "Fsync time",
               .doc = "Time of one write to the log. A step needs one, or two with a full log."),
    DLAB_FIELD(fields_params, timeout, .is_assumption = true, DLAB_TIMER, NEVER, .on = "30", .low = 0.1,
               .high = 300, .label = "Reply timeout",
               .doc = "Time that the orchestrator waits for a reply. None: no limit, and a saga that loses a "
                      "message is stuck."),
    DLAB_FIELD(fields_params, crash_rate, DLAB_RATE, .high = 0.1, .label = "Orchestrator crash rate",
               .doc = "Crashes of the orchestrator per second of running time."),
    DLAB_FIELD(fields_params, crash_at, DLAB_SIMULATED, NEVER, .low = 1, .high = 100,
               .label = "Time of the crash", .doc = "Time of one planned crash of the orchestrator."),
    DLAB_FIELD(
        fields_params, step_crash, DLAB_SHARE, .high = 0.01, .label = "Probability per crash point",
        .doc =
            "Probability that the orchestrator crashes before it logs an input, before it sends a command, "
            "and after it has sent one. An enumeration tries every such point."),
    DLAB_FIELD(fields_params, restart, LONG_TIMER, .text = "10s", .low = 1, .high = 300,
               .label = "Restart time", .doc = "Time until a crashed orchestrator runs again."),
    DLAB_FIELD(fields_params, watchdog, LONG_TIMER, NEVER, .low = 1, .high = 300, .group = "Choreography",
               .label = "Watchdog timeout",
               .doc = "Time after which a watchdog publishes the first event of an unfinished saga again."),
    DLAB_FIELD(fields_params, cycle, A_STEP, .label = "First step of the event cycle",
               .doc = "Step whose service also subscribes to the event of the last step."),
    DLAB_FIELD(fields_params, cycle_probability, DLAB_SHARE, .dflt = 1, .label = "Probability of another lap",
               .doc = "Probability that the event of the last step starts another lap of the cycle."),
    DLAB_FIELD(fields_params, event_limit, .dflt = 1000, .min = 1, .max = 60000, .low = 10, .high = 10000,
               .log_scale = true, .label = "Event limit per saga",
               .doc = "Largest number of events of one saga. Further ones are dropped."),
    DLAB_FIELD(fields_params, delay, DLAB_TIME, .text = "1ms", .low = 1e-4, .high = 1, .group = "Messages",
               .label = "Message delay",
               .doc = "Time until a command, a reply or an event arrives, including the lag of a broker."),
    DLAB_FIELD(fields_params, loss, DLAB_SHARE, .high = 0.01, .label = "Message loss",
               .doc = "Probability that a message is lost."),
    DLAB_FIELD(fields_params, duplicate, DLAB_SHARE, .high = 0.1, .label = "Message duplication",
               .doc = "Probability that a message arrives twice."),
    DLAB_FIELD(fields_params, notify, .choices = DLAB_NAMES(SAGA_NOTICES), .group = "Caller",
               .label = "Result notification",
               .doc = "How the caller learns the result: it polls, it gets a callback, or both."),
    DLAB_FIELD(fields_params, poll_interval, LONG_TIMER, .dflt = 1, .low = 0.1, .high = 60,
               .doc = "Time from the start of a saga, or from the reply to a poll, until the next poll."),
    DLAB_FIELD(fields_params, callback_loss, DLAB_SHARE, .high = 0.1,
               .doc = "Probability that a callback is lost."),
    DLAB_FIELD(fields_params, callback_retries, .max = 1000, .high = 5,
               .doc = "How often a lost callback is repeated."),
    DLAB_FIELD(fields_params, caller_timeout, LONG_TIMER, NEVER, .low = 10, .high = 86400,
               .doc = "Time from the start of a saga until its caller gives up. None: no limit."),
    DLAB_FIELD(
        fields_params, timer_jitter, DLAB_SHARE,
        .doc =
            "Share of its interval over which each poll is spread at random. Polls and durable timers that "
            "became due during an outage are spread in the same way after the restart."),
    DLAB_FIELD(fields_params, faults, DLAB_FAULTS_FIELD),
    DLAB_FIELD(fields_params, fault_limit, DLAB_OFF(-1), .dflt = -1, .max = 1e9, .high = 4, .group = "Run",
               .doc =
                   "Largest total of crashes by step_crash, lost and duplicated messages, lost callbacks and "
                   "failures after the pivot in a run: the scope of an enumeration."),
    DLAB_FIELD(fields_params, drain_limit, LONG_TIMER, DLAB_OFF(INFINITY), .dflt = INFINITY, .low = 0.1,
               .high = 1e6, .label = "Drain time limit",
               .doc = "Longest time that a run continues after its last saga has arrived. None: "
                      "as long as sagas make progress."),
    DLAB_FIELD(fields_params, recovery_limit, DLAB_OFF(0), .dflt = 5e6, .min = 1, .max = 1e15, .low = 1e4,
               .high = 5e6, .log_scale = true, .label = "Limit on saga recoveries",
               .doc =
                   "Largest number of times that sagas time out or wait for a restart of the orchestrator, "
                   "apart from ten for each saga that ends. A run that reaches it stops with a warning."),
    DLAB_FIELD(fields_params, progress_interval, LONG_TIMER, .dflt = 1, .low = 0.1, .high = 60,
               .doc = "Length of the intervals of peak_rate and of the table `progress`."),
    DLAB_END,
};

DLAB_DEFINE_VIOLATION_FIELDS(SAGA_INVARIANTS);

#define COUNT(name, ...) DLAB_FIELD(fields_metrics, name, DLAB_COUNTED, __VA_ARGS__)
#define SHARE(name, ...) DLAB_FIELD(fields_metrics, name, DLAB_MEASURED_SHARE, __VA_ARGS__)
#define TIME(name, ...) DLAB_FIELD(fields_metrics, name, DLAB_MEASURED_TIME, __VA_ARGS__)

const dlab_field dlab_saga_metric_fields[] = {
    SHARE(success_ratio, .label = "Successful sagas", .doc = "Share of sagas that completed."),
    SHARE(compensated_fraction, .label = "Compensated sagas",
          .doc = "Share of sagas that were refused or timed out, and were fully compensated."),
    SHARE(stuck_fraction, .label = "Share of stuck sagas",
          .doc = "Share of sagas that will not end without an operator."),
    TIME(latency, .doc = "Time from the arrival of a saga until it has completed or is compensated."),
    TIME(completion_time, .doc = "Time from the arrival of a saga until it has completed."),
    TIME(exposure, .label = "Time visible as half done",
         .doc = "Time from the first effect of a saga until its end, in which others can see it half done."),
    COUNT(stuck_sagas, .doc = "Sagas that will not end without an operator: parked + unnoticed."),
    COUNT(parked, .label = "Sagas handed to an operator",
          .doc = "Stuck sagas that were handed to an operator."),
    COUNT(unnoticed, .label = "Unnoticed stuck sagas", .doc = "Stuck sagas that nobody knows of."),
    COUNT(unfinished, .label = "Unfinished sagas",
          .doc = "Sagas that were still under way when the run ended."),
    DLAB_FIELD(fields_metrics, unanswered, DLAB_MEASURED_SHARE, .label = "Unanswered requests",
               .doc = "Share of the sagas that never end: they are stuck or unfinished."),
    COUNT(torn, .label = "Sagas that broke atomicity",
          .doc = "Sagas that ended with neither exactly one effect of each step nor none at all."),
    COUNT(imbalance, .label = "Total error of row values",
          .doc = "Sum over all rows of the distance between the value and the number of effects that stand."),
    COUNT(misordered, .label = "Compensations out of order",
          .doc = "Compensations that ran while the effect of the next step still stood."),
    COUNT(dirty_reads, .doc = "Steps that built on a write of another saga that had not ended."),
    COUNT(aborted_reads, .label = "Reads of compensated writes",
          .doc = "Dirty reads by a saga that completed, of a saga that was compensated."),
    COUNT(conflicts, .label = "Steps refused for a conflict",
          .doc = "Steps that were refused because of a lock or a reread."),
    COUNT(lock_waits, .doc = "Attempts of a step that were put off because its key was locked."),
    COUNT(repeats, .label = "Repeated requests",
          .doc = "Requests for a step or a compensation that had already run, without recognized copies of "
                 "events."),
    TIME(detection_time, .label = "Time to detect a stall",
         .doc = "Time from the last progress of a stalled saga until a timeout or the watchdog fires."),
    COUNT(false_alarms, .doc = "Times that a timeout or the watchdog fired for a saga that was only slow."),
    COUNT(crashes, .label = "Orchestrator crashes", .doc = "Number of crashes of the orchestrator."),
    DLAB_FIELD(fields_metrics, crash_point, .choices = DLAB_NAMES(SAGA_CRASH_POINTS),
               .label = "First crash point", .doc = "Point at which the orchestrator first crashed."),
    COUNT(interrupted, .label = "Sagas interrupted by crashes",
          .doc = "Sagas that were under way at a crash, summed over the crashes."),
    TIME(resume_time, .label = "Time to resume after a crash",
         .doc = "Time from a crash until an interrupted saga is past its current step."),
    COUNT(log_writes, .doc = "Writes to the log of the orchestrator."),
    COUNT(messages, .label = "Messages sent", .doc = "Commands, replies and events sent."),
    DLAB_FIELD(fields_metrics, messages_per_saga, .max = INFINITY,
               .doc = "Commands, replies and events per saga."),
    COUNT(storms, .label = "Sagas over the event limit", .doc = "Sagas that exceeded event_limit."),
    COUNT(couplings, .label = "Couplings between services",
          .doc = "Directed pairs in which a service got commands, or events of another service."),
    COUNT(possible_couplings,
          .doc = "Pairs to inspect to learn the flow: n for n services with an orchestrator, else n(n - 1)."),
    TIME(result_delay, .label = "Notification delay",
         .doc = "Time from the end of a saga until its caller knows the result."),
    SHARE(uninformed_fraction, .label = "Callers never informed",
          .doc = "Share of the ended sagas whose caller never learned the result."),
    DLAB_FIELD(fields_metrics, polls_per_saga, .max = INFINITY, .doc = "Polls per saga."),
    DLAB_FIELD(fields_metrics, poll_rate, DLAB_MEASURED_RATE,
               .doc = "Polls per second in the steady state: arrival_rate times polls_per_saga."),
    DLAB_FIELD(fields_metrics, peak_rate, .extreme = DLAB_LARGEST, DLAB_MEASURED_RATE,
               .label = "Peak rate of polls and timers",
               .doc = "Polls and fired timers per second in the busiest progress_interval."),
    DLAB_GROUP(fields_metrics, invariants, violation_fields),
    DLAB_END,
};

typedef dlab_saga_progress progress_row;
static const dlab_field progress_columns[] = {
    DLAB_FIELD(progress_row, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Start of the interval."),
    DLAB_FIELD(progress_row, open_sagas, DLAB_COUNTED, .timing = DLAB_AT_END,
               .doc = "Sagas that have not ended, at its end."),
    DLAB_FIELD(progress_row, queue_length, DLAB_COUNTED, .label = "Steps waiting for a worker",
               .timing = DLAB_AT_END, .doc = "Steps that wait for a worker, at its end."),
    DLAB_FIELD(progress_row, message_rate, DLAB_MEASURED_RATE, .doc = "Messages sent per second."),
    DLAB_FIELD(progress_row, poll_rate, DLAB_MEASURED_RATE, .doc = "Polls per second."),
    DLAB_FIELD(progress_row, timer_rate, DLAB_MEASURED_RATE, .label = "Timers fired",
               .doc = "Fired timers per second."),
    DLAB_END,
};

typedef dlab_saga_fate fates_row;
static const dlab_field fates_columns[] = {
    DLAB_FIELD(fates_row, saga, DLAB_COUNTED, .doc = "Number of the saga, from 1."),
    DLAB_FIELD(fates_row, key, DLAB_COUNTED, .doc = "Its key."),
    DLAB_FIELD(fates_row, state, .choices = DLAB_NAMES(SAGA_PHASES),
               .doc = "Its state at the end of the run."),
    DLAB_FIELD(fates_row, started_at, DLAB_MEASURED_TIME, .doc = "Time of its arrival."),
    DLAB_FIELD(fates_row, ended_at, DLAB_MEASURED_TIME, .doc = "Time of its end."),
    DLAB_FIELD(fates_row, known_at, DLAB_MEASURED_TIME,
               .doc = "Time at which its caller learned the result."),
    DLAB_FIELD(fates_row, effects, .min = -9e15, .max = 9e15, .doc = "Executed steps minus compensations."),
    DLAB_END,
};

typedef dlab_saga_edge edges_row;
static const dlab_field edges_columns[] = {
    DLAB_FIELD(edges_row, sender, DLAB_COUNTED,
               .doc = "A service, from 1; 0: the orchestrator, caller or watchdog."),
    DLAB_FIELD(edges_row, receiver, DLAB_COUNTED, .doc = "A service, from 1; 0: the orchestrator."),
    DLAB_FIELD(edges_row, messages, DLAB_COUNTED, .label = "Messages sent", .doc = "Messages sent."),
    DLAB_END,
};

typedef dlab_saga_access history_row;
static const dlab_field history_columns[] = {
    DLAB_FIELD(history_row, transaction, DLAB_COUNTED, .doc = "Number of the saga."),
    DLAB_FIELD(history_row, outcome, .choices = (const char *const[]){ "ok", "fail", "info", NULL },
               .doc = "ok: the saga completed; fail: it was compensated; info: it did not end."),
    DLAB_FIELD(history_row, f, .choices = (const char *const[]){ "r", "w", NULL }, .doc = "Read or write."),
    DLAB_FIELD(history_row, call, DLAB_MEASURED_TIME, .doc = "Time at which the saga arrived."),
    DLAB_FIELD(history_row, ret, DLAB_MEASURED_TIME, .doc = "Time at which it ended."),
    DLAB_FIELD(history_row, key, DLAB_COUNTED,
               .doc = "Row: the saga's key times the number of services, plus the service from 0."),
    DLAB_FIELD(history_row, value, DLAB_COUNTED,
               .doc =
                   "Number of the write, or of the latest uncompensated write that the read saw; 0: none."),
    DLAB_END,
};

const dlab_table dlab_saga_tables[] = {
    DLAB_TRACE_TABLE,
    { .name = "progress",
      .doc = "The load over time.",
      .columns = progress_columns,
      .row_size = sizeof(progress_row),
      .series = true },
    DLAB_EVENT_ROWS(fates, "What became of each saga."),
    DLAB_ROWS(edges, "Who sent messages to whom."),
    DLAB_ROWS(history, "Each saga as a transaction, for the isolation checker: the read and the write of "
                       "each executed step."),
    DLAB_POLICY_COUNTERS,
    { .name = NULL },
};

const dlab_trace_schema dlab_saga_schema = {
    .messages = DLAB_LABELS(SAGA_MESSAGES),
    .timers =
        (const dlab_label[]){ { "timeout", NULL, NULL }, { "retry", NULL, NULL }, { NULL, NULL, NULL } },
    .applies = (const dlab_label[]){ { "step", "saga", "step" },
                                     { "compensation", "saga", "step" },
                                     { NULL, NULL, NULL } },
    .notes = DLAB_LABELS(SAGA_PHASES),
    .roles = (const char *const[]){ "orchestrator", "service", "caller", "watchdog", NULL },
    .invariants = DLAB_NAMES(SAGA_INVARIANTS),
    .coins =
        (const char *const[]){ "the step is refused", "the retriable step fails", "the compensation fails",
                               "the cycle goes on", "the orchestrator crashes", "the message is lost",
                               "the message is duplicated", "the callback is lost", NULL },
};

int dlab_saga_check(const dlab_saga_params *p, const dlab_pool *pool, dlab_error *err)
{
    const uint32_t steps = dlab_saga_steps(p);
    const struct {
        const char *name;
        int64_t value;
    } within[] = { { "pivot", p->pivot }, { "services", p->services }, { "cycle", p->cycle } };
    if (steps > SAGA_STEPS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "a plan can have at most %d steps, got %u", SAGA_STEPS_MAX, steps);
    for (size_t k = 0; k < sizeof within / sizeof within[0]; k++)
        if (within[k].value > steps)
            return dlab_fail(err, DLAB_ERANGE, "%s must be at most the number of steps, %u, got %lld",
                             within[k].name, steps, (long long)within[k].value);
    const double span = dlab_load_time_of(p->faults, pool, (double)p->sagas / p->arrival_rate);
    if (span > SECONDS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "sagas / arrival_rate must be at most %d s, got %g s", SECONDS_MAX,
                         span);
    if (p->isolation == SAGA_REREAD && p->update != SAGA_OVERWRITE)
        return dlab_fail(err, DLAB_ERANGE,
                         "isolation = reread needs update = overwrite: a step that adds has no earlier read");
    if (dlab_faults_lose_disks(p->faults, pool))
        return dlab_fail(err, DLAB_ERANGE,
                         "a crash in `faults` must keep its disk: for an orchestrator that forgets its "
                         "sagas, set persistence = none");
    return dlab_faults_check_plan(p->faults, dlab_saga_services(p) + 1, pool, err);
}
