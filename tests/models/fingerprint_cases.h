/* The settings of fingerprints.c that cannot be derived from a model's descriptor. */
#ifndef TESTS_FINGERPRINT_CASES_H
#define TESTS_FINGERPRINT_CASES_H
#include <stdio.h>
#include <string.h>

/* Each model with the parameter `faults` runs those that it accepts. */
static const char *const fault_plans[] = {
    "kind=crash,target=random,rate=2,duration=400ms",
    "kind=pause,target=random,rate=2,duration=400ms",
    "kind=slow,target=random,rate=2,duration=400ms,amount=5",
    "kind=isolate,target=random,rate=2,duration=400ms",
    "kind=partition,rate=2,duration=400ms",
    "kind=crash,node=0,time=2ms,duration=400ms",
};

#define TWO_SERVICES "topology=name=api,calls=db;name=db,workers=2"
#define SYSTEM "topology=name=api,calls=db;name=db,model=consensus.raft jobs=2000"
#define RETRIED_ERRORS "max_attempts=3 error_probability=0.3"
#define NETWORK_CLASSES "method=simulation classes=clients=50;clients=50"
#define LOSSY_CALLS "request_loss=0.01 reply_loss=0.01 crash_before=0.01 crash_after=0.01"
#define TWO_CLASSES "classes=share=1;share=2"

/* Values that a model refuses unless other parameters are set as well. `setting` is a parameter, or a
 * parameter with one value; the first row that fits counts. NULL: the value cannot be given as text. */
static const struct {
    const char *model, *setting, *with;
} companions[] = {
    { "check.linearizability", "specification=set", "generator=set" },
    { "check.linearizability", "specification=queue", "generator=queue" },
    { "check.linearizability", "specification=stack", "generator=stack" },
    { "check.linearizability", "specification=counter", "generator=counter" },
    { "check.linearizability", "specification=mutex", "generator=mutex" },
    { "check.linearizability", "specification=list_append", "generator=list_append" },
    { "check.linearizability", "specification=user", NULL }, /* a function of the caller */
    { "consensus.coordination_service", "read=linearizable", "system=etcd" },
    { "consensus.lease_lock", "fencing", "pause=2s lease=1 renew=none hold=0.1 think_time=0.1" },
    { "lab.fault_campaign", "test=requests", "control=equal" },
    { "lab.fault_campaign", "gate=cluster", "subject=consensus.raft(duration=2) duration=none runs=3" },
    { "lab.schedule_explorer", "system=raft", "timeouts=1" },
    { "lab.schedule_explorer", "system_bug=promise_forgotten", "system=paxos" },
    { "lab.schedule_explorer", "system_bug=votes_ignored", "system=paxos" },
    { "lab.schedule_explorer", "system_bug=quorums_apart", "system=paxos" },
    { "lab.schedule_explorer", "system_bug=left_first", "system=philosophers" },
    { "lab.schedule_explorer", "system_bug=polite", "system=philosophers liveness=true" },
    { "lab.schedule_explorer", "system_bug=stays_white", "system=token_ring" },
    { "lab.schedule_explorer", "system_bug=stays_black", "system=token_ring liveness=true" },
    { "lab.schedule_explorer", "system_bug=single_notify", "system=bounded_buffer" },
    { "lab.schedule_explorer", "system_bug=order", "system=threads" },
    { "lab.schedule_explorer", "system_bug", "system=raft timeouts=1 crashes=1 states_max=10000" },
    { "lab.schedule_explorer", "strategy", "runs_max=200" },
    { "lab.schedule_explorer", "liveness", "system=philosophers" },
    { "lab.testbed", "read_path=quorum", "model=replication.leaderless_quorum_kv" },
    { "links.rpc_ambiguity", "retries", LOSSY_CALLS },
    { "links.rpc_ambiguity", "dedup", LOSSY_CALLS " retries=2" },
    { "links.rpc_ambiguity", "medium", LOSSY_CALLS },
    { "links.rpc_ambiguity", "crash_visible", LOSSY_CALLS },
    { "messaging.event_store", "aggregates_per_read=7", "read_source=stream" },
    { "messaging.outbox_relay", "snapshot_mode", "pattern=log_tailing" },
    { "messaging.outbox_relay", "on_purge=snapshot", "pattern=log_tailing snapshot_mode=initial" },
    { "messaging.partitioned_log", "autoscaler", "scale_period=0.2 startup_time=0.1 target_lag=5" },
    { "messaging.partitioned_log", "sink", "scenario=processor" },
    { "messaging.partitioned_log", "crash_point", "scenario=processor" },
    { "messaging.partitioned_log", "zombie", "scenario=processor" },
    { "messaging.queue", "on_failure", "poison=0.05 max_deliveries=5 visibility_timeout=1" },
    { "messaging.queue", "dead_letter", "poison=0.05 max_deliveries=2 redelivery_delay=0.1" },
    { "messaging.queue", "late_ack", "visibility_timeout=0.2" },
    { "messaging.queue", "dispatch", "prefetch=10" },
    { "messaging.schema_evolution", "schema_change=reuse_name",
      "changes=schema_change=remove_field;schema_change=reuse_name" },
    { "messaging.stream_processor", "idle_partition", "partitions=2" },
    { "messaging.stream_processor", "join_rule",
      "operation=stream_join join_window=1 step_gap=exponential(1s)" },
    { "observability.alert_policy", "direction=below", "policy=threshold" },
    { "observability.alert_policy", "signal=gauge", "policy=threshold" },
    { "observability.trace_pipeline", "load", TWO_SERVICES },
    { "observability.trace_pipeline", "faults", TWO_SERVICES },
    { "observability.trace_pipeline", "restart_policy", "propagate=0.98" },
    { "observability.trace_pipeline", "skew_adjustment", "clock_skew=5ms" },
    { "queueing.fanout_latency", "faults", "utilisation=0.5" },
    { "queueing.network", "faults", "method=simulation" },
    { "queueing.network", "load=skipping", "method=simulation" },
    { "queueing.network", "discipline=priority", NETWORK_CLASSES },
    { "queueing.network", "discipline=priority_preemptive", NETWORK_CLASSES },
    { "queueing.network", "patience", "method=simulation discipline=fifo clients=100" },
    { "queueing.network", "capacity", "method=simulation clients=100" },
    { "queueing.network", "queue", "method=simulation clients=100" },
    { "queueing.network", "when_full", "method=simulation clients=100 queue=1" },
    { "queueing.network", "discipline", "method=simulation clients=100" },
    { "queueing.station", "discipline=priority", TWO_CLASSES },
    { "queueing.station", "discipline=priority_preemptive", TWO_CLASSES },
    { "queueing.station", "drop_late", "deadline=30ms" },
    { "replication.multi_leader_store", "partition", "partition_start=1" },
    { "replication.multi_leader_store", "cut", "partition=1s partition_start=1" },
    { "replication.multi_region", "outage", "outage_start=0.5 detect=0.5 dns_ttl=0.5" },
    { "services.container_pod", "quota_burst", "cpu_quota=1" },
    { "services.container_pod", "request_memory", "memory_limit=512MiB" },
    { "services.container_pod", "leak_rate", "memory_limit=512MiB" },
    { "services.container_pod", "restart_scope", "container_mttf=1d" },
    { "services.graph", "called_for=reads", SYSTEM },
    { "services.graph", "called_for=writes", SYSTEM },
    { "services.graph", "faults", TWO_SERVICES " timeout=200ms max_attempts=3 queue=128" },
    { "services.graph", "idempotent", RETRIED_ERRORS },
    { "services.graph", "jitter", RETRIED_ERRORS },
    { "services.graph", "pushback", "max_attempts=3 workers=1 queue=1" },
    { "services.graph", "retry_budget", RETRIED_ERRORS },
    { "services.graph", "retry_on", RETRIED_ERRORS },
    { "services.load_balancer", "faults", "timeout=200ms" },
    { "sharding.hash_placement", "failure_domain=zone", "zones=4" },
    { "transactions.saga", "faults", "timeout=30 retries=3" },
    { "transactions.saga", "isolation=reread", "update=overwrite" },
    { "transactions.saga", "update=restore", "keys=2 step_failure=0.02" },
};

/* Cases with a table or a text as a parameter. */
static const struct {
    const char *model, *name, *value;
} written_cases[] = {
    { "batch.dag", "graph", "name=extract,tasks=20;name=load,after=extract,tasks=5" },
    { "consensus.raft", "changes", "time=1s,ask=campaign,node=1" },
    { "consensus.raft", "links", "from=0,to=1,delay=20ms,loss=0.1" },
    { "messaging.event_store", "aggregates_per_read", "30" },
    { "messaging.event_store", "aggregates_per_read", "7" },
    { "queueing.network", "stations", "name=cpu,service=5ms,servers=2;name=disk,service=8ms,visits=2" },
    { "replication.multi_leader_store", "partition", "1s" },
    { "replication.multi_region", "outage", "2s" },
    { "services.graph", "interventions", "time=1s,setting=queue,value=1" },
    { "services.graph", "topology", "name=api,calls=cache|db;name=cache;name=db,workers=2" },
    { "services.graph", "topology", "name=db,model=consensus.raft" },
    { "services.graph", "topology", "name=db,model=replication.leaderless_quorum_kv" },
    { "services.graph", "topology",
      "name=c,calls=db,model=caching.tier;name=db,model=replication.leader_follower_store" },
    { "services.graph", "topology",
      "name=db,calls=q,model=messaging.outbox_relay;name=q,model=messaging.queue" },
    { "services.graph", "topology",
      "name=log,calls=c,model=messaging.partitioned_log;name=c,model=messaging.idempotent_consumer" },
    { "sharding.hash_placement", "weights", "weight=1;weight=2;weight=4;weight=1" },
    { "transactions.engine", "script", "r1[x]w1[x]c1r2[x]w2[x]c2" },
};

/* What else has to be set for this value; "" for nothing, NULL if the value cannot run. */
static const char *companions_of(const char *model, const char *name, const char *value)
{
    char setting[256];
    (void)snprintf(setting, sizeof setting, "%s=%s", name, value);
    for (size_t i = 0; i < sizeof companions / sizeof *companions; i++)
        if (strcmp(companions[i].model, model) == 0 &&
            (strcmp(companions[i].setting, name) == 0 || strcmp(companions[i].setting, setting) == 0))
            return companions[i].with;
    return "";
}

#endif
