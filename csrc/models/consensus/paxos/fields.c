/* The parameters and metrics of Paxos. */
#include <distlab/vocabulary.h>

#include "engine/protocol/trial_rules.h"
#include "models/consensus/paxos/run.h"

#define ACCEPTORS .min = 1, .max = DLAB_PAXOS_ACCEPTORS_MAX, .low = 1
const dlab_field dlab_paxos_fields[] = {
    DLAB_FIELD(
        dlab_paxos_params, protocol, .is_assumption = true, .choices = DLAB_NAMES(DLAB_PAXOS_PROTOCOLS),
        .dflt = DLAB_PAXOS_MULTI, .group = "Paxos",
        .doc = "What is agreed on. single: one value, once; multi: a log of commands, under a leader; cas: "
               "registers without a log or a leader (CASPaxos). The default is single if a call sets "
               "proposers, acceptors, retry or stagger, and nothing of clients or logs. A single decision "
               "has no processing, fsync or ordering unless the call sets them."),
    DLAB_FIELD(dlab_paxos_params, proposers, .is_assumption = true, .dflt = 2, .min = 1,
               .max = DLAB_PAXOS_PROPOSERS_MAX, .low = 1, .high = 5,
               .doc = "Number of proposers. With protocol=single each wants a value of its own."),
    DLAB_FIELD(dlab_paxos_params, acceptors, ACCEPTORS, .dflt = 5, .high = 10,
               .doc = "Number of acceptors. In a fault plan they are numbered after the proposers."),
    DLAB_FIELD(dlab_paxos_params, phase1_quorum, ACCEPTORS, .dflt = 0, DLAB_OFF(0), .high = 10,
               .label = "Phase 1 quorum",
               .doc = "Number of acceptors that must promise a ballot before its proposer proposes a value. "
                      "None: a majority."),
    DLAB_FIELD(dlab_paxos_params, phase2_quorum, ACCEPTORS, .dflt = 0, DLAB_OFF(0), .high = 10,
               .label = "Phase 2 quorum",
               .doc = "Number of acceptors that must accept a value before it is chosen. None: a majority."),
    DLAB_FIELD(dlab_paxos_params, retry, .choices = DLAB_NAMES(DLAB_PAXOS_RETRIES),
               .label = "Trigger for a new ballot",
               .doc =
                   "When a proposer gives up its ballot for a higher one. nack: when an acceptor refuses it; "
                   "eager: also when it hears that another proposer has started a higher one."),
    DLAB_FIELD(dlab_paxos_params, backoff, DLAB_TIME, .optional = true, .low = 1e-4, .high = 0.1,
               .label = "Back-off", .doc = "Wait before the higher ballot starts. None: no wait."),
    DLAB_FIELD(
        dlab_paxos_params, timeout, DLAB_TIMER, .dflt = 0.1, .low = 0.001, .high = 1,
        .doc = "Time without a quorum, or without a heartbeat of the leader, after which a proposer starts "
               "a higher ballot. For a store, the default grows to five round trips."),
    DLAB_FIELD(dlab_paxos_params, one_round_trip, .when = "protocol = cas", .label = "One-round-trip updates",
               .doc = "An accept also asks for the promise of the next ballot, so that a proposer whose "
                      "register no other one has changed in between needs one round trip instead of two."),
    DLAB_FIELD(dlab_paxos_params, heartbeat_interval, DLAB_TIMER, .dflt = 0.02, .low = 0.005, .high = 0.5,
               .group = "Leader", .when = "protocol = multi",
               .doc = "Time between heartbeats of the leader."),
    DLAB_FIELD(dlab_paxos_params, lease, DLAB_TIMER, DLAB_OFF(0), .dflt = 0, .low = 0.05, .high = 10,
               .when = "protocol = multi", .label = "Lease duration",
               .doc = "Time for which acceptors promise nothing to others after a heartbeat, so that the "
                      "leader can answer reads by itself. None: reads are entries of the log."),
    DLAB_FIELD(dlab_paxos_params, lease_margin, DLAB_SHARE, .dflt = 0.1, .low = 0, .high = 0.5,
               .when = "protocol = multi and lease", .label = "Safety margin of the lease",
               .doc = "Fraction of lease by which the leader stops earlier, to allow for clocks that drift."),
    DLAB_END,
};

dlab_paxos_params dlab_paxos_with_quorums(const dlab_paxos_params *settings)
{
    dlab_paxos_params config = *settings;
    if (config.phase1_quorum == 0) config.phase1_quorum = config.acceptors / 2 + 1;
    if (config.phase2_quorum == 0) config.phase2_quorum = config.acceptors / 2 + 1;
    return config;
}

int dlab_paxos_params_check(const dlab_paxos_params *config, const char *acceptors_name, dlab_error *err)
{
    const int64_t larger_quorum =
        config->phase1_quorum > config->phase2_quorum ? config->phase1_quorum : config->phase2_quorum;
    const double usable_lease = config->lease * (1 - config->lease_margin);
    if (larger_quorum > config->acceptors)
        return dlab_fail(err, DLAB_EINVAL, "%s = %lld must be at most %s = %lld",
                         larger_quorum == config->phase1_quorum ? "phase1_quorum" : "phase2_quorum",
                         (long long)larger_quorum, acceptors_name, (long long)config->acceptors);
    if (config->lease > 0 && config->heartbeat_interval >= usable_lease)
        return dlab_fail(
            err, DLAB_EINVAL,
            "heartbeat_interval = %g s must be below the %g s for which the leader uses its lease",
            config->heartbeat_interval, usable_lease);
    return DLAB_OK;
}

const dlab_field dlab_paxos_metric_fields[] = {
    DLAB_FIELD(
        dlab_paxos_metrics, rounds, .max = INFINITY, .may_be_nan = true,
        .label = "Ballots until one succeeds",
        .doc =
            "single: number of ballots that were started, by anybody, up to the first one that succeeded."),
    DLAB_FIELD(dlab_paxos_metrics, livelock, DLAB_MEASURED_SHARE, .label = "Runs without a chosen value (%)",
               .doc = "single: fraction of runs in which no value was chosen within duration."),
    DLAB_FIELD(dlab_paxos_metrics, ballots, DLAB_COUNTED, .label = "Ballots started",
               .doc = "Number of ballots within duration."),
    DLAB_FIELD(dlab_paxos_metrics, leaders, DLAB_COUNTED, .label = "Leaders elected",
               .doc = "multi: number of times that a proposer became the leader."),
    DLAB_FIELD(dlab_paxos_metrics, holes, DLAB_COUNTED, .label = "Log holes filled",
               .doc = "multi: entries without a command with which new leaders filled holes in the log."),
    DLAB_FIELD(dlab_paxos_metrics, undecided, DLAB_COUNTED, .label = "Undecided proposers",
               .doc = "single: number of proposers that have not learned the value within duration."),
    DLAB_FIELD(
        dlab_paxos_metrics, timeouts, DLAB_COUNTED, .label = "Timed-out ballots",
        .doc = "single: number of ballots within duration that were given up because timeout had passed."),
    DLAB_FIELD(dlab_paxos_metrics, fault_count, DLAB_COUNTED, .label = "Injected faults",
               .doc = "Number of faults that began before the run ended."),
    DLAB_END,
};

const dlab_model_rule dlab_paxos_model_rules[] = {
    { .text = "An acceptor answers only when its promise or vote is on its disk." },
    { .text = "All proposers want different values for the same decision.", .when = "protocol = single" },
    { .text = "Any proposer can become the leader, however far behind its log is.",
      .when = "protocol = multi" },
    DLAB_RULE_CLOSED_LOOP("protocol != single and clients != 0 and not client_rate"),
    DLAB_RULE_ONE_CORE,
    DLAB_RULE_INDEPENDENT_CRASHES,
    { .text = NULL },
};
