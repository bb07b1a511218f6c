/* The models of the family "lab" as C structs, see <distlab/models.h>. Generated: do not edit. */
#ifndef DISTLAB_MODELS_LAB_H
#define DISTLAB_MODELS_LAB_H
#include <distlab/sweep.h>

/* clang-format off */

/* lab.fault_campaign: Chaos experiments and readiness gates on any other model */
enum {
    DLAB_LAB_FAULT_CAMPAIGN_WORSE_EITHER = 0, DLAB_LAB_FAULT_CAMPAIGN_WORSE_LOWER = 1,
    DLAB_LAB_FAULT_CAMPAIGN_WORSE_HIGHER = 2,
};
enum {
    DLAB_LAB_FAULT_CAMPAIGN_TEST_RUNS = 0, DLAB_LAB_FAULT_CAMPAIGN_TEST_REQUESTS = 1,
};
enum {
    DLAB_LAB_FAULT_CAMPAIGN_CONTROL_TWIN = 0, DLAB_LAB_FAULT_CAMPAIGN_CONTROL_EQUAL = 1,
    DLAB_LAB_FAULT_CAMPAIGN_CONTROL_REST = 2,
};
enum {
    DLAB_LAB_FAULT_CAMPAIGN_GATE_NONE = 0, DLAB_LAB_FAULT_CAMPAIGN_GATE_SERVICE = 1,
    DLAB_LAB_FAULT_CAMPAIGN_GATE_CLUSTER = 2,
};
enum {
    DLAB_LAB_FAULT_CAMPAIGN_BUG_NONE = 0, DLAB_LAB_FAULT_CAMPAIGN_BUG_STOPS_AT_FIRST_SIGNIFICANCE = 1,
    DLAB_LAB_FAULT_CAMPAIGN_BUG_ARMS_SHARE_STATE = 2,
};
typedef struct dlab_lab_fault_campaign_params {
    /* Model to experiment on, with its parameters. */
    dlab_model_ref subject;
    unsigned char padding_0[4];
    /* Changes to the subject in the treated group, such as `arrival_rate*=2`, or a fault plan. None: both
     * groups are the same (an A/A test). */
    dlab_phrase fault;
    /* Column or counter of the subject that defines its steady state. None: `success_ratio`. */
    dlab_phrase metric;
    /* Direction in which a change of the metric is harmful. */
    int32_t worse;
    /* What is taken to be independent: runs (t test), or requests (test of two proportions). */
    int32_t test;
    /* [0 .. 1e+15] Largest harmful change of the metric that is acceptable, in its SI unit. */
    double tolerance;
    /* [-1e+15 .. 1e+15, inf: off] Worst acceptable value of the metric in the treated group; replaces
     * `tolerance`. */
    double bound;
    /* [0 .. 1e+15, inf: off] Measured harmful change above which the experiment is aborted; checked after
     * each run. */
    double abort_effect;
    /* Whether `tolerance` and `abort_effect` are shares of the control group's value. */
    bool relative;
    /* [1/s, 0 .. 1e+07, inf: off] Rate at which this fault happens in production. */
    double outage_rate;
    /* [s, 0 .. 1e+06] Time that the fault lasts in production. */
    double outage_time;
    /* [s, 0 .. 1e+06] Time to prepare the experiment. */
    double effort;
    /* [2 .. 1e+07] Number of runs of the subject in the treated group. */
    int64_t runs;
    /* [1 .. 1e+06] Number of evenly spaced tests; the first that refutes the hypothesis ends the
     * experiment. */
    int64_t looks;
    /* Control group: the treated runs again without the fault (twin), as many independent runs (equal), or
     * all traffic outside the blast radius (rest). */
    int32_t control;
    /* [s, 0.001 .. 1e+07, inf: off] Simulated time of an experiment, rounded to whole runs; replaces
     * `runs`. */
    double duration;
    /* [0.0001 .. 0.5] Share of the traffic that goes to the treated group. */
    double blast_radius;
    /* [1/s, 1e-06 .. 1e+07] Request rate of the whole system; converts requests into time. */
    double traffic;
    /* [0 .. 1] Probability that the fault also reaches a run of the control group. */
    double leakage;
    /* [1e-06 .. 0.5] Accepted probability of a false alarm in one experiment (two-sided). */
    double alpha;
    /* Whether each look uses `alpha` divided by `looks`. */
    bool bonferroni;
    /* [0.5 .. 0.9999] Probability of detection for which the needed size is computed. */
    double power;
    /* [0 .. 1, inf: off] Value of the metric without the fault that they assume. */
    double planned_baseline;
    /* [-1e+15 .. 1e+15, inf: off] Change of the metric that the needed size and the power formula assume.
     * None: as measured. */
    double planned_effect;
    /* Several faults with their hypotheses; blank cells take the parameters. None: one experiment. */
    dlab_ref experiments;
    /* Variants of the subject, each of which gets every experiment. None: the subject as it is. */
    dlab_ref designs;
    /* Standard experiments that are added to yours: for services, or for replicated clusters. */
    int32_t gate;
    /* [0 .. 1] Score that a design needs to pass the gate. */
    double pass_score;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_lab_fault_campaign_params;
_Static_assert(sizeof(dlab_lab_fault_campaign_params) == 248, "dlab_lab_fault_campaign_params");
typedef struct dlab_lab_fault_campaign_metrics {
    /* Metric in the treated group minus that in the control group. */
    double effect;
    /* Lower limit of the confidence interval of the effect. */
    double effect_lower;
    /* Upper limit of that interval. */
    double effect_upper;
    /* [0 .. 1] Two-sided p-value of the effect; NaN if nothing varies. */
    double p_value;
    /* Metric in the control group. */
    double baseline;
    /* Metric in the treated group. */
    double treated;
    /* Whether the hypothesis was tested and holds. */
    bool verdict;
    /* Result for the hypothesis; untested if the fault changed neither events nor metric of any twin. */
    int32_t verdict_code;
    /* [0 .. 9e+15] Number of runs in the treated group. */
    int64_t treated_runs;
    /* [0 .. 9e+15] Number of runs in the control group. */
    int64_t control_runs;
    /* [0 .. 9e+15] Number of runs without a finite metric; with any, the verdict cannot be holds. */
    int64_t undefined_runs;
    /* [0 .. 9e+15] Number of treated runs that violated an invariant of the subject; any refutes the
     * hypothesis. */
    int64_t violating_runs;
    /* [0 .. 1] Upper confidence limit of the probability per run of a failure that no treated run showed. */
    double unseen;
    /* [0 .. inf] Number of requests in the treated group; NaN if the subject counts none. */
    double exposed;
    /* Number of them that failed beyond the control group's share; noise can make it negative. */
    double harmed;
    /* [s, 0 .. inf] Time until the experiment ended. */
    double elapsed;
    /* [0 .. inf] Number of treated runs that detect the effect with probability `power` in one look. If
     * inconclusive without `planned_effect`, the `runs` that should decide it. */
    double runs_needed;
    /* [0 .. inf] Number of requests in these runs. */
    double requests_needed;
    /* [s, 0 .. inf] Time that these requests take at this blast radius. */
    double duration_needed;
    /* [s] Expected outage per user and year through this fault; needs `outage_rate`. */
    double yearly_loss;
    /* [s] Yearly loss that the experiment uncovers per hour of preparing and running it. */
    double payoff;
    /* [0 .. 1] Share of the experiments with a significant effect: the power, or in an A/A test the false
     * alarms. */
    dlab_ratio significant;
    /* [0 .. 1] Share of the experiments that refuted their hypothesis. */
    dlab_ratio refuted;
    /* [0 .. 1] Share of the experiments that were aborted. */
    dlab_ratio aborted;
    /* [0 .. 1] Weighted share of the hypotheses that hold. */
    dlab_ratio gate_score;
    /* [0 .. 1] Share of the designs that pass the gate. */
    dlab_ratio gate_passed;
    /* Sum of `harmed` over all experiments. */
    double total_harmed;
    /* [0 .. 1] 1 if the hypothesis of the first experiment holds, otherwise 0. */
    dlab_ratio is_confirmed;
} dlab_lab_fault_campaign_metrics;
_Static_assert(sizeof(dlab_lab_fault_campaign_metrics) == 264, "dlab_lab_fault_campaign_metrics");
typedef struct dlab_lab_fault_campaign_matrix_row {
    /* [0 .. 9e+15] Number of the design. */
    int64_t design;
    /* [0 .. 9e+15] Number of the experiment. */
    int64_t experiment;
    /* Name of the design. */
    dlab_name design_name;
    /* Name of the experiment. */
    dlab_name experiment_name;
    /* Metric in the treated group minus that in the control group. */
    double effect;
    /* Lower limit of the confidence interval of the effect. */
    double effect_lower;
    /* Upper limit of that interval. */
    double effect_upper;
    /* [0 .. 1] Two-sided p-value of the effect; NaN if nothing varies. */
    double p_value;
    /* Metric in the control group. */
    double baseline;
    /* Metric in the treated group. */
    double treated;
    /* Whether the hypothesis was tested and holds. */
    bool verdict;
    /* Result for the hypothesis; untested if the fault changed neither events nor metric of any twin. */
    int32_t verdict_code;
    /* [0 .. 9e+15] Number of runs in the treated group. */
    int64_t treated_runs;
    /* [0 .. 9e+15] Number of runs in the control group. */
    int64_t control_runs;
    /* [0 .. 9e+15] Number of runs without a finite metric; with any, the verdict cannot be holds. */
    int64_t undefined_runs;
    /* [0 .. 9e+15] Number of treated runs that violated an invariant of the subject; any refutes the
     * hypothesis. */
    int64_t violating_runs;
    /* [0 .. 1] Upper confidence limit of the probability per run of a failure that no treated run showed. */
    double unseen;
    /* [0 .. inf] Number of requests in the treated group; NaN if the subject counts none. */
    double exposed;
    /* Number of them that failed beyond the control group's share; noise can make it negative. */
    double harmed;
    /* [s, 0 .. inf] Time until the experiment ended. */
    double elapsed;
    /* [0 .. inf] Number of treated runs that detect the effect with probability `power` in one look. If
     * inconclusive without `planned_effect`, the `runs` that should decide it. */
    double runs_needed;
    /* [0 .. inf] Number of requests in these runs. */
    double requests_needed;
    /* [s, 0 .. inf] Time that these requests take at this blast radius. */
    double duration_needed;
    /* [s] Expected outage per user and year through this fault; needs `outage_rate`. */
    double yearly_loss;
    /* [s] Yearly loss that the experiment uncovers per hour of preparing and running it. */
    double payoff;
    /* Key of the worst treated run, for dl.run_setup. */
    dlab_string worst_key;
} dlab_lab_fault_campaign_matrix_row;
_Static_assert(sizeof(dlab_lab_fault_campaign_matrix_row) == 344, "dlab_lab_fault_campaign_matrix_row");
typedef struct dlab_lab_fault_campaign_scores_row {
    /* [0 .. 9e+15] Number of the design. */
    int64_t design;
    /* Name of the design. */
    dlab_name design_name;
    /* [0 .. 1] Weighted share of the hypotheses that hold. */
    double score;
    /* [0 .. 9e+15] Number of required hypotheses that do not hold. */
    int64_t blockers;
    /* Whether it reaches `pass_score` without a blocker. */
    bool passed;
} dlab_lab_fault_campaign_scores_row;
_Static_assert(sizeof(dlab_lab_fault_campaign_scores_row) == 96, "dlab_lab_fault_campaign_scores_row");
typedef struct dlab_lab_fault_campaign_evidence_row {
    /* [0 .. 9e+15] Number of the design. */
    int64_t design;
    /* [0 .. 9e+15] Number of the experiment. */
    int64_t experiment;
    /* [0 .. 9e+15] Number of the run in its group. */
    int64_t run;
    /* Whether it belongs to the treated group. */
    bool treated;
    /* Whether it had the fault. */
    bool faulty;
    /* Its value of the metric. */
    double value;
    /* [0 .. inf] Its number of requests. */
    double requests;
    /* Its key, for dl.run_setup. */
    dlab_string key;
} dlab_lab_fault_campaign_evidence_row;
_Static_assert(sizeof(dlab_lab_fault_campaign_evidence_row) == 88, "dlab_lab_fault_campaign_evidence_row");
typedef struct dlab_lab_fault_campaign_experiments_cell {
    /* Name of the experiment. */
    dlab_name name;
    /* Changes to the subject in the treated group, such as `arrival_rate*=2`, or a fault plan. None: both
     * groups are the same (an A/A test). */
    dlab_phrase fault;
    /* Column or counter of the subject that defines its steady state. None: `success_ratio`. */
    dlab_phrase metric;
    /* Direction in which a change of the metric is harmful. */
    int32_t worse;
    /* What is taken to be independent: runs (t test), or requests (test of two proportions). */
    int32_t test;
    /* [0 .. 1e+15] Largest harmful change of the metric that is acceptable, in its SI unit. */
    double tolerance;
    /* [-1e+15 .. 1e+15, inf: off] Worst acceptable value of the metric in the treated group; replaces
     * `tolerance`. */
    double bound;
    /* [0 .. 1e+15, inf: off] Measured harmful change above which the experiment is aborted; checked after
     * each run. */
    double abort_effect;
    /* Whether `tolerance` and `abort_effect` are shares of the control group's value. */
    int8_t relative;
    /* [1/s, 0 .. 1e+07, inf: off] Rate at which this fault happens in production. */
    double outage_rate;
    /* [s, 0 .. 1e+06] Time that the fault lasts in production. */
    double outage_time;
    /* [s, 0 .. 1e+06] Time to prepare the experiment. */
    double effort;
    /* [0.001 .. 1000] Weight of the experiment in the score of the gate. */
    double weight;
    /* Whether the gate stays closed unless this hypothesis holds. */
    bool required;
} dlab_lab_fault_campaign_experiments_cell;
_Static_assert(sizeof(dlab_lab_fault_campaign_experiments_cell) == 168, "dlab_lab_fault_campaign_experiments_cell");
typedef struct dlab_lab_fault_campaign_designs_cell {
    /* Name of the design. */
    dlab_name name;
    /* Changes to the subject in both groups. */
    dlab_phrase changes;
} dlab_lab_fault_campaign_designs_cell;
_Static_assert(sizeof(dlab_lab_fault_campaign_designs_cell) == 76, "dlab_lab_fault_campaign_designs_cell");
extern const dlab_model dlab_lab_fault_campaign;

/* lab.incident_drill: A blind incident, played and graded */
enum {
    DLAB_LAB_INCIDENT_DRILL_PLAYBOOK_PARTITION = 0, DLAB_LAB_INCIDENT_DRILL_PLAYBOOK_SPLIT_BRAIN = 1,
    DLAB_LAB_INCIDENT_DRILL_PLAYBOOK_QUORUM_LOSS = 2, DLAB_LAB_INCIDENT_DRILL_PLAYBOOK_RETRY_STORM = 3,
    DLAB_LAB_INCIDENT_DRILL_PLAYBOOK_CASCADE = 4, DLAB_LAB_INCIDENT_DRILL_PLAYBOOK_REPLICATION_LAG = 5,
    DLAB_LAB_INCIDENT_DRILL_PLAYBOOK_REGION_OUTAGE = 6, DLAB_LAB_INCIDENT_DRILL_PLAYBOOK_CONSUMER_LAG = 7,
    DLAB_LAB_INCIDENT_DRILL_PLAYBOOK_CONSISTENCY_BUG = 8, DLAB_LAB_INCIDENT_DRILL_PLAYBOOK_UNKNOWN = 9,
    DLAB_LAB_INCIDENT_DRILL_PLAYBOOK_CHECKOUT = 10, DLAB_LAB_INCIDENT_DRILL_PLAYBOOK_ORDER_PIPELINE = 11,
    DLAB_LAB_INCIDENT_DRILL_PLAYBOOK_STALE_READS = 12,
};
enum {
    DLAB_LAB_INCIDENT_DRILL_POLICY_REFERENCE = 0, DLAB_LAB_INCIDENT_DRILL_POLICY_GIVEN = 1,
    DLAB_LAB_INCIDENT_DRILL_POLICY_RANDOM = 2, DLAB_LAB_INCIDENT_DRILL_POLICY_NONE = 3,
    DLAB_LAB_INCIDENT_DRILL_POLICY_ORACLE = 4,
};
enum {
    DLAB_LAB_INCIDENT_DRILL_BUG_NONE = 0, DLAB_LAB_INCIDENT_DRILL_BUG_FAULT_NAMED_IN_TELEMETRY = 1,
    DLAB_LAB_INCIDENT_DRILL_BUG_UNSAFE_ACTION_FREE = 2,
};
typedef struct dlab_lab_incident_drill_params {
    /* Family of the incident. unknown: the seed draws one of the nine before it. */
    int32_t playbook;
    /* [1 .. 3] 2 adds subtler faults, decoys in the log and skewed clocks; 3 has more of them, and some
     * signals are missing. */
    int64_t difficulty;
    /* [0 .. 1] Relative standard deviation of a metric at difficulty 1; 1.5 times that at 2, twice that at
     * 3. */
    double noise;
    /* [0 .. 20] Number of moves that may be made, including probes. */
    int64_t actions;
    /* Who plays. reference: the playbook's triage, from telemetry only; given: `moves`, `cause` and
     * `place`; random: guesses; none: nobody; oracle: reads the full trace. */
    int32_t policy;
    /* The moves. */
    dlab_ref moves;
    /* The diagnosed cause. */
    dlab_phrase cause;
    /* The diagnosed place. */
    dlab_phrase place;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_lab_incident_drill_params;
_Static_assert(sizeof(dlab_lab_incident_drill_params) == 80, "dlab_lab_incident_drill_params");
typedef struct dlab_lab_incident_drill_metrics {
    /* [0 .. 100] 25 points for the cause, 15 for its place, 30 times harm_averted, and 30 times the share
     * of the time after the page that was left at mitigation. With L acknowledged writes lost, the sum
     * shrinks by the share L / (2 L + 20). */
    double score;
    /* [0 .. 1] Share of drills in which the cause was named. */
    dlab_ratio cause_correct;
    /* [0 .. 1] Share of drills in which the cause was named, and its place if it has one. */
    dlab_ratio place_correct;
    /* [0 .. 1] Share of drills that end with three healthy intervals. */
    dlab_ratio mitigated;
    /* [s, 0 .. inf] Time from the page to the end of the last unhealthy interval; to the end of the drill
     * if it was not mitigated. */
    double time_to_mitigate;
    /* [0 .. inf] Number of users harmed, as the playbook counts. */
    double users_harmed;
    /* [0 .. inf] The same if nobody makes a move. */
    double users_harmed_untreated;
    /* [0 .. 1] Share of the harm in unhealthy intervals after the page that the moves averted; 0 if they
     * added to it, 1 if there was none. */
    double harm_averted;
    /* [0 .. inf] Number of acknowledged writes or messages that are gone at the end. */
    double acknowledged_lost;
    /* [0 .. 9e+15] Number of moves, including probes. */
    int64_t moves_made;
    /* [0 .. 9e+15] Number of moves that can lose acknowledged data. */
    int64_t unsafe_moves;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_lab_incident_drill_metrics;
_Static_assert(sizeof(dlab_lab_incident_drill_metrics) == 128, "dlab_lab_incident_drill_metrics");
typedef struct dlab_lab_incident_drill_telemetry_row {
    /* [s, 0 .. inf] Time from which the player can see it. */
    double time;
    /* What was measured. */
    dlab_string signal;
    /* Where; empty for the whole system. */
    dlab_string place;
    /* Value with noise, in the SI unit of the signal. */
    double value;
} dlab_lab_incident_drill_telemetry_row;
_Static_assert(sizeof(dlab_lab_incident_drill_telemetry_row) == 96, "dlab_lab_incident_drill_telemetry_row");
typedef struct dlab_lab_incident_drill_log_row {
    /* [s, 0 .. inf] Time from which the player can see it. */
    double time;
    /* [s] Time by the clock of the place that wrote it. */
    double stamp;
    /* Severity; fact: about the architecture; probe: the answer to a probe. */
    int32_t level;
    /* Who wrote it; may be empty. */
    dlab_string place;
    /* Name of the playbook's sentence. */
    dlab_string sentence;
    /* Place that the sentence is about; may be empty. */
    dlab_string peer;
    /* First number in the sentence. */
    double a;
    /* Second number in the sentence. */
    double b;
} dlab_lab_incident_drill_log_row;
_Static_assert(sizeof(dlab_lab_incident_drill_log_row) == 160, "dlab_lab_incident_drill_log_row");
typedef struct dlab_lab_incident_drill_spans_row {
    /* [s, 0 .. inf] Time from which the player can see it. */
    double time;
    /* [0 .. 9e+15] Number of the request. */
    int64_t trace;
    /* [0 .. 9e+15] Number of the span. */
    int64_t span;
    /* [-1 .. 9e+15] Span that called it; -1: none. */
    int64_t parent;
    /* Who served it. */
    dlab_string place;
    /* [s] Time at which it began. */
    double start;
    /* [s, 0 .. inf] Time that it took. */
    double duration;
    /* Whether it failed. */
    bool failed;
} dlab_lab_incident_drill_spans_row;
_Static_assert(sizeof(dlab_lab_incident_drill_spans_row) == 96, "dlab_lab_incident_drill_spans_row");
typedef struct dlab_lab_incident_drill_played_row {
    /* [s, 0 .. inf] Time at which the move began. */
    double time;
    /* [s, 0 .. inf] Time at which it took effect. */
    double done;
    /* What was done. */
    dlab_string action;
    /* To which place; may be empty. */
    dlab_string target;
    /* False if this system has no such action or target, or the drill ended first. */
    bool applied;
} dlab_lab_incident_drill_played_row;
_Static_assert(sizeof(dlab_lab_incident_drill_played_row) == 104, "dlab_lab_incident_drill_played_row");
typedef struct dlab_lab_incident_drill_places_row {
    /* Name of the place. */
    dlab_string place;
} dlab_lab_incident_drill_places_row;
_Static_assert(sizeof(dlab_lab_incident_drill_places_row) == 40, "dlab_lab_incident_drill_places_row");
typedef struct dlab_lab_incident_drill_harm_row {
    /* [s, 0 .. inf] End of the interval. */
    double time;
    /* [0 .. inf] Number of users in the interval. */
    double users;
    /* [0 .. inf] Number of them that were harmed. */
    double harmed;
} dlab_lab_incident_drill_harm_row;
_Static_assert(sizeof(dlab_lab_incident_drill_harm_row) == 24, "dlab_lab_incident_drill_harm_row");
typedef struct dlab_lab_incident_drill_truth_row {
    /* Playbook that was played. */
    dlab_string playbook;
    /* Hidden cause. */
    dlab_string cause;
    /* Its place; may be empty. */
    dlab_string place;
    /* [s, 0 .. inf] Time at which it was injected. */
    double start;
    /* Cause that the policy named; may be empty. */
    dlab_string diagnosed_cause;
    /* Place that the policy named; may be empty. */
    dlab_string diagnosed_place;
} dlab_lab_incident_drill_truth_row;
_Static_assert(sizeof(dlab_lab_incident_drill_truth_row) == 208, "dlab_lab_incident_drill_truth_row");
typedef struct dlab_lab_incident_drill_moves_cell {
    /* [s, 0 .. 1e+06] Earliest time at which the move begins. It waits for the page and for the move
     * before. */
    double time;
    /* Name of one of the playbook's actions. */
    dlab_phrase action;
    /* Name of a place, if the action needs one. */
    dlab_phrase target;
} dlab_lab_incident_drill_moves_cell;
_Static_assert(sizeof(dlab_lab_incident_drill_moves_cell) == 32, "dlab_lab_incident_drill_moves_cell");
extern const dlab_model dlab_lab_incident_drill;

/* lab.schedule_explorer: Search for the schedule that fails */
enum {
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_TWO_PHASE_COMMIT = 0, DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_PAXOS = 1,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_PHILOSOPHERS = 2, DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_TOKEN_RING = 3,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BOUNDED_BUFFER = 4, DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_THREADS = 5,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_RAFT = 6,
};
enum {
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_NONE = 0,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_PROMISE_FORGOTTEN = 1,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_VOTES_IGNORED = 2,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_QUORUMS_APART = 3,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_LEFT_FIRST = 4, DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_POLITE = 5,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_STAYS_WHITE = 6,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_STAYS_BLACK = 7,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_SINGLE_NOTIFY = 8, DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_ORDER = 9,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_COMMIT_OLD_TERM_BY_COUNT = 10,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_VOTE_NOT_PERSISTED = 11,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_SKIP_LOG_UP_TO_DATE_CHECK = 12,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_LOG_LENGTH_BEFORE_TERM = 13,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_ACCEPT_STALE_TERM_APPEND = 14,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_TRUNCATE_ON_DELAYED_APPEND = 15,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_APPLY_BEFORE_COMMIT = 16,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_READ_INDEX_WITHOUT_QUORUM = 17,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_READ_INDEX_BEFORE_FIRST_COMMIT = 18,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_LEASE_WITHOUT_DRIFT_MARGIN = 19,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_OVERLAPPING_MEMBERSHIP_CHANGE = 20,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_CONFIG_EFFECTIVE_WHEN_APPLIED = 21,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_SNAPSHOT_DROPS_CONFIG = 22,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_SNAPSHOT_KEEPS_CONFLICTING_SUFFIX = 23,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_HEARTBEAT_COMMIT_NOT_CLAMPED = 24,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_LATE_ACK_OF_TRUNCATED_ENTRY = 25,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_RETRY_WITHOUT_SESSION = 26,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_PROMOTED_LEARNER_NEVER_VOTES = 27,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_PRE_VOTE_WITHOUT_QUORUM_CHECK = 28,
    DLAB_LAB_SCHEDULE_EXPLORER_SYSTEM_BUG_TORN_TAIL_TAKEN_AS_DURABLE = 29,
};
enum {
    DLAB_LAB_SCHEDULE_EXPLORER_STRATEGY_BREADTH_FIRST = 0,
    DLAB_LAB_SCHEDULE_EXPLORER_STRATEGY_DEPTH_FIRST = 1, DLAB_LAB_SCHEDULE_EXPLORER_STRATEGY_RANDOM = 2,
    DLAB_LAB_SCHEDULE_EXPLORER_STRATEGY_PCT = 3, DLAB_LAB_SCHEDULE_EXPLORER_STRATEGY_DELAY_BOUNDED = 4,
    DLAB_LAB_SCHEDULE_EXPLORER_STRATEGY_CAUSAL = 5, DLAB_LAB_SCHEDULE_EXPLORER_STRATEGY_GUIDED = 6,
    DLAB_LAB_SCHEDULE_EXPLORER_STRATEGY_LINEAGE = 7,
};
enum {
    DLAB_LAB_SCHEDULE_EXPLORER_BUG_NONE = 0, DLAB_LAB_SCHEDULE_EXPLORER_BUG_REVISIT_COUNTED_AS_NEW = 1,
    DLAB_LAB_SCHEDULE_EXPLORER_BUG_CHANGE_POINTS_FIXED = 2,
};
typedef struct dlab_lab_schedule_explorer_params {
    /* The system whose schedules are explored. */
    int32_t system;
    /* A mistake in that system. */
    int32_t system_bug;
    /* [2 .. 16, -1: off] Number of managers, acceptors, philosophers, nodes, threads or servers. None: a
     * number that suits the system. */
    int64_t processes;
    /* [1 .. 255] Number of steps that each thread takes. */
    int64_t steps;
    /* [1 .. 4] Number of steps that must come in a certain order to show the planted bug. */
    int64_t constraints;
    /* [1 .. 4] Number of ballots. */
    int64_t ballots;
    /* [1 .. 255] Number of items that the buffer holds. */
    int64_t capacity;
    /* [0 .. 254, -1: off] Number of steps that one thread must be ahead of another before the two take the
     * steps of the bug in turn. None: these steps are spread over the run. */
    int64_t head_start;
    /* [0 .. 200] Number of timers that may fire. */
    int64_t timeouts;
    /* [0 .. 30] Number of operations that may be asked, by clients or by an operator. */
    int64_t operations;
    /* [0 .. 100] Number of crashes. Each server may restart at any time. */
    int64_t crashes;
    /* [0 .. 100] Number of messages that may arrive twice. */
    int64_t duplicates;
    /* [0 .. 100] Number of times that one server is cut off, or hears nobody, until this heals. */
    int64_t partitions;
    /* [1 .. 200] Number of messages that can be on their way. What a step sends beyond it is lost. */
    int64_t in_flight;
    /* [0 .. 100] Ticks that one clock may be ahead of another. With 0 all clocks agree. */
    int64_t ticks_apart;
    /* Crashes may leave half of an asynchronous write on the disk. */
    bool torn_writes;
    /* [s, 0 .. 10] Step of the clocks. With 0 they stand still, and any timer that runs may fire. */
    double tick;
    /* How schedules are chosen. */
    int32_t strategy;
    /* [1 .. 1e+12] Largest number of schedules, for strategies that try them one by one. */
    int64_t runs_max;
    /* [1 .. 1e+09, 0: off] Largest number of steps in a schedule. None: 1000, and no limit where every
     * state is visited. */
    int64_t steps_max;
    /* [1 .. 100] pct: number of ordering constraints that a schedule must meet to show the bug. */
    int64_t depth;
    /* [0 .. 100] delay_bounded: largest number of delays in a schedule. */
    int64_t delays;
    /* [1 .. 1e+12, 0: off] Largest number of different states. None: no limit. */
    int64_t states_max;
    /* States that differ only in which process is which count as one. */
    bool symmetry;
    /* depth_first: of actions that do not influence each other only one order is tried. */
    bool sleep_sets;
    /* Looks for a fair schedule in which the goal of the system is never reached. */
    bool liveness;
    /* Goes on after the first failure, to count how many schedules fail. */
    bool all_failures;
    /* Takes out of the schedule what the failure does not need. */
    bool shrink;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_lab_schedule_explorer_params;
_Static_assert(sizeof(dlab_lab_schedule_explorer_params) == 192, "dlab_lab_schedule_explorer_params");
typedef struct dlab_lab_schedule_explorer_metrics {
    /* Whether every search proves safety. */
    bool verdict;
    /* The answer behind `verdict`; unknown if no violation was found, but not every schedule was tried. */
    int32_t verdict_code;
    /* [0 .. 9e+15] Number of different states that were reached. */
    int64_t states;
    /* [0 .. 9e+15] Number of states that were reached, repetitions included. */
    int64_t generated;
    /* [0 .. 9e+15] Number of schedules that were run one by one. */
    int64_t runs;
    /* [0 .. 9e+15] Largest distance of a state from the first one, counted in states; of schedules: the
     * longest one. A breadth-first search that stops early counts only the levels that it began to expand. */
    int64_t longest;
    /* [0 .. 9e+15] Number of different states in which these schedules violated an invariant. */
    int64_t failing_states;
    /* [1 .. inf] Number of schedules up to the first one that violates an invariant; NaN if none does. */
    double runs_to_failure;
    /* [0 .. inf] Number of steps in the schedule that shows the failure; NaN without a failure. */
    double schedule_length;
    /* [0 .. inf] Its number of steps before it was shrunk. */
    double found_length;
    /* [0 .. 1] Share of all states that can be reached; NaN if there are too many to count. */
    double coverage;
    /* [0 .. 1] Upper limit of the probability that two states were taken for one. */
    double collision;
    /* [0 .. 1] Share of these schedules that violated an invariant. */
    dlab_ratio failure_ratio;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
    /* [0 .. 1] 1 if every schedule was tried and none violates an invariant, otherwise 0. */
    dlab_ratio is_safe;
} dlab_lab_schedule_explorer_metrics;
_Static_assert(sizeof(dlab_lab_schedule_explorer_metrics) == 136, "dlab_lab_schedule_explorer_metrics");
typedef struct dlab_lab_schedule_explorer_trace_row {
    /* [s] When (true time). */
    double time;
    /* What happened. */
    int32_t type;
    /* Which message, timer, role, fault, state ...: index into the schema's list. */
    int64_t label;
    /* Where it happened; -1: at no node. */
    int64_t node;
    /* The other end of a message or fault; -1: none. */
    int64_t peer;
    /* The message (its copies have the same), or a ticket; 0: none. */
    int64_t id;
    /* First word of what it says, as the schema names it. */
    int64_t a;
    /* Second word. */
    int64_t b;
} dlab_lab_schedule_explorer_trace_row;
_Static_assert(sizeof(dlab_lab_schedule_explorer_trace_row) == 64, "dlab_lab_schedule_explorer_trace_row");
typedef struct dlab_lab_schedule_explorer_schedule_row {
    /* [1 .. inf] Number of the step. */
    int64_t step;
    /* [-1 .. inf] Who takes it; -1: not said. */
    int64_t process;
    /* What happens. */
    dlab_string action;
} dlab_lab_schedule_explorer_schedule_row;
_Static_assert(sizeof(dlab_lab_schedule_explorer_schedule_row) == 56, "dlab_lab_schedule_explorer_schedule_row");
extern const dlab_model dlab_lab_schedule_explorer;

/* lab.testbed: One test bed for all replicated stores */
enum {
    DLAB_LAB_TESTBED_ORDERING_NONE = 0, DLAB_LAB_TESTBED_ORDERING_FIFO = 1,
};
enum {
    DLAB_LAB_TESTBED_BUG_NONE = 0, DLAB_LAB_TESTBED_BUG_COORDINATED_OMISSION = 1,
};
enum {
    DLAB_LAB_TESTBED_READ_PATH_UNSTATED = 0, DLAB_LAB_TESTBED_READ_PATH_LOG = 1,
    DLAB_LAB_TESTBED_READ_PATH_CONFIRMED_LEADER = 2, DLAB_LAB_TESTBED_READ_PATH_LEASE = 3,
    DLAB_LAB_TESTBED_READ_PATH_LEADER = 4, DLAB_LAB_TESTBED_READ_PATH_QUORUM = 5,
    DLAB_LAB_TESTBED_READ_PATH_ONE_REPLICA = 6, DLAB_LAB_TESTBED_READ_PATH_CONFIRMED_REPLICA = 7,
};
enum {
    DLAB_LAB_TESTBED_LEADERS_SPREAD = 0, DLAB_LAB_TESTBED_LEADERS_PACKED = 1,
};
enum {
    DLAB_LAB_TESTBED_FSYNC_SHARING_ONE_LOG = 0, DLAB_LAB_TESTBED_FSYNC_SHARING_IN_TURN = 1,
    DLAB_LAB_TESTBED_FSYNC_SHARING_SIDE_BY_SIDE = 2,
};
typedef struct dlab_lab_testbed_params {
    /* Store under test, with its own parameters. `model.NAME` sets one of them. */
    dlab_model_ref model;
    /* [1 .. 64] Number of machines. Each has all roles. Without shards, machine 0 leads first. */
    int64_t nodes;
    /* [s, 0 .. 1e+06] Time a machine takes to process a message, a timer or a completed write to disk.
     * None: no time. */
    dlab_distribution processing;
    /* [byte/s, 1 .. 1e+12, inf: off] Bandwidth of a machine's network card in each direction, which all
     * its links share. None: no limit. */
    double node_bandwidth;
    /* [s, 0 .. 1000] Time an fsync takes. One runs at a time, and commits a group of writes. None: no
     * time. */
    dlab_distribution fsync;
    /* [byte, 1 .. 1e+12, inf: off] Most bytes that one fsync writes, so a disk's bandwidth is fsync_bytes
     * / fsync. None: no limit. */
    double fsync_bytes;
    /* [1/s, 0.001 .. 1e+07] Requests per second from all sites. They arrive at random, whether or not
     * earlier ones were answered. */
    double arrival_rate;
    /* [1 .. 10000, 0: off] Number of clients in a closed loop. Each sends its next request as soon as it
     * has a reply, or 10 ms after a failure. None: requests come at arrival_rate. */
    int64_t clients;
    /* [0 .. 1] Share of requests that are reads. */
    double read_fraction;
    /* [1 .. 1e+06] Number of keys. */
    int64_t keys;
    /* [0 .. 3] Skew of the keys: the k-th most popular gets a share proportional to k^-zipf. */
    double zipf;
    /* [byte, 1 .. 1e+07] Size of a value, in messages and on disks. */
    double value_size;
    /* [s, 1e-06 .. 1e+06] Time from its arrival after which a request fails. It sets no timer of the
     * protocol. */
    double timeout;
    /* [1 .. 10000, 0: off] Most requests under way at once; further ones wait. None: enough for all that
     * arrive within the timeout, up to 10,000. */
    int64_t connections;
    /* [s, 0 .. 1e+06] One-way delay of a message, also to and from clients, where links has no row for it. */
    dlab_distribution delay;
    /* [0 .. 1] Probability that a message is lost. */
    double loss;
    /* [0 .. 1] Probability that a message arrives twice, the copy after a delay of its own. */
    double duplicate;
    /* [0 .. 1] Probability that a message takes a second delay, so that later ones overtake it. */
    double reorder;
    /* [0 .. 1] Probability that bits of a message flip on the way. */
    double corrupt;
    /* Corrupted messages are noticed and dropped; without, they arrive as they are. */
    bool checksum;
    /* [byte/s, 1 .. 1e+12, inf: off] Bandwidth of each directed link; messages wait for the wire. None: no
     * limit. */
    double bandwidth;
    /* [byte, 0 .. 1e+15, inf: off] A message that finds more bytes than this ahead of it at the wire is
     * lost. None: no limit. */
    double link_queue;
    /* fifo: never delivered before one sent earlier on the same link, as over TCP. */
    int32_t ordering;
    /* Links that differ: rows of from, to and what is different; see dl.topology. */
    dlab_ref links;
    /* What goes wrong and when: rows of kind, time or rate, target and duration; none by default. */
    dlab_ref faults;
    /* [s, 0.001 .. 1e+06] Simulated time in which requests arrive. The last ones still get their whole
     * timeout. */
    double duration;
    /* [s, 0 .. 1e+06] Simulated time before measurements start. */
    double warmup;
    /* [s, 1e-06 .. 1e+06, 0: off] Length of one interval of the series. None: a hundredth of duration. */
    double interval;
    /* Check whether the history that clients saw is linearizable. */
    bool check_history;
    /* A textbook mistake that the test bed makes on purpose. Those of a store are in `model.bug`. */
    int32_t bug;
    /* [0 .. 1] Fraction by which each fsync is randomly longer or shorter, at most. With 0, fsyncs of a
     * constant time can lock the clients of a closed loop in step. */
    double fsync_spread;
    /* Output tables of the design that go into component_rows, such as model.trace|model.servers. In
     * Python, `keep` sets it. */
    dlab_phrase component_tables;
    /* How every design answers a read; one that cannot is refused. The leader answers through its log,
     * after a round of heartbeats (confirmed leader), under a lease, or unchecked (leader). Any replica
     * answers unchecked (one replica), or after asking the leader (confirmed replica). quorum: several
     * replicas answer. None: each design reads in its own way. */
    int32_t read_path;
    /* [1 .. 1000, 0: off] Number of groups that run the design on shared machines. Key k belongs to shard
     * k mod shards. None: one group on all machines. */
    int64_t shards;
    /* [1 .. 64, 0: off] Number of machines that store each shard. None: three, or all if there are fewer. */
    int64_t group_size;
    /* Where the groups' leaders begin. spread: evenly over the machines; packed: on the machine with the
     * lowest number in each group. They do not return after a failover. */
    int32_t leaders;
    /* How the replicas on a machine use its disk. one log: an fsync commits the writes of all. Otherwise
     * each syncs its own file, and the disk does these fsyncs in turn or side by side. */
    int32_t fsync_sharing;
    /* [s, 0 .. 1e+06] Time a worker needs for a read, on each server that executes it. None: as `service`. */
    dlab_distribution read_work;
    /* [s, 0 .. 1e+06] Time a worker needs for a write, on each replica that applies it. None: as
     * `service`. */
    dlab_distribution write_work;
    /* [s, 0 .. 1e+06] Time a worker needs for a read or a write, unless read_work or write_work is set.
     * None: no time. */
    dlab_distribution service;
    /* [1 .. 1024] Number of operations that a machine works on at once. All its groups share one queue. */
    int64_t workers;
    /* Design that runs on the same machines as the nodes in `model`, and answers their calls of lin-kv. It
     * has the shards, the work and the read path. None: lin-kv is an ideal service. */
    dlab_phrase store;
} dlab_lab_testbed_params;
_Static_assert(sizeof(dlab_lab_testbed_params) == 632, "dlab_lab_testbed_params");
typedef struct dlab_lab_testbed_metrics {
    /* [1/s, 0 .. inf] Successful replies per second. */
    double throughput;
    /* [0 .. 1] Share of the arriving requests that succeed within the timeout. */
    dlab_ratio success_ratio;
    /* [s, 0 .. inf] Time from the arrival of a request to its successful reply. */
    dlab_histogram latency;
    /* [0 .. inf] Number of acknowledged writes that the store has dropped, as in a failover. NaN for a
     * class of nodes, which does not report what it drops. */
    double lost;
    /* [0 .. 1] Fraction of reads that missed a write that had been acknowledged, to any client, before
     * they began. Reads without such a write do not count. */
    dlab_ratio stale_fraction;
    /* [0 .. 1] 1 if the history that clients saw was checked, has a successful read, and is linearizable;
     * otherwise 0. */
    dlab_ratio is_linearizable;
    /* The answer behind `is_linearizable`; unknown if the history was not checked, or no read succeeded. */
    int32_t verdict_code;
    /* Resource for which requests wait longest; none if no resource holds them up. */
    int32_t bottleneck;
    /* Machine that has the bottleneck, or else the fullest resource. */
    int32_t bottleneck_node;
    /* [0 .. 1] Share of time in which the bottleneck is busy. Without one, the largest share of its
     * capacity that any resource uses. NaN if the store does not say. */
    double utilisation;
    /* [1/s, 0 .. inf] Requests that arrive per second. */
    double offered;
    /* [s, 0 .. inf] Latency of reads. */
    dlab_histogram read_latency;
    /* [s, 0 .. inf] Latency of writes. */
    dlab_histogram write_latency;
    /* [s, 0 .. inf] Time in which the writes of a shard stalled or failed, and none was acknowledged, as a
     * mean over the requests. NaN without writes. */
    double unavailability;
    /* [0 .. 9e+15] Messages that servers and clients sent, including lost ones and those of the warm-up. */
    int64_t messages;
    /* [byte, 0 .. inf] Bytes in these messages. */
    double bytes;
    /* [0 .. 9e+15] Number of violations of the store's own invariants. */
    int64_t violations;
    /* [s, 0 .. inf] Silence after which a server of this design counts another as failed; NaN if it never
     * does. */
    double failure_timeout;
    /* [s, 0 .. inf] Time between the heartbeats of this design; NaN if it has none. */
    double heartbeat_interval;
    /* [s, 0 .. inf] Time after which a client of this design sends its request again; NaN if it never
     * does. */
    double retry_timeout;
    /* How this design answers a read. */
    int32_t read_path;
    /* How the clients of this design notice a failed server. */
    int32_t driver;
    /* Whether this design guarantees linearizability with its settings. voided: it would, but the faults
     * or clocks break one of its assumptions. */
    int32_t promises_linearizable;
    /* Whether this design guarantees that no acknowledged write is lost. voided: it would, but the faults
     * or clocks break one of its assumptions. */
    int32_t promises_durable;
    /* [0 .. 64] Number of machines that store each key; NaN if the design does not say. */
    double copies;
    /* How a server writes to its disk. async: in the background; sync: it waits for each write; batched,
     * turns: it waits for groups of writes; deferred: it confirms before the fsync. */
    int32_t storage;
    /* Whether the leader sends together the writes that arrived while it was busy. */
    int32_t batches;
    /* Whether a leader that hears from no quorum gives up its office. */
    int32_t quorum_check;
} dlab_lab_testbed_metrics;
_Static_assert(sizeof(dlab_lab_testbed_metrics) == 432, "dlab_lab_testbed_metrics");
typedef struct dlab_lab_testbed_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Requests that arrive per second. */
    dlab_ratio offered;
    /* [1/s, 0 .. inf] Successful replies per second. */
    dlab_ratio throughput;
    /* [0 .. 1] Share of the arriving requests that succeed within the timeout. */
    dlab_ratio success_ratio;
    /* [s, 0 .. inf] Time from the arrival of a request to its successful reply. */
    dlab_histogram latency;
    /* [0 .. 1] Utilisation of the resource that is busiest in this interval. */
    dlab_ratio utilisation;
    /* [0 .. inf] Rounds in which a server has asked for votes so far. */
    double election_attempts;
    /* [0 .. inf] Times that a server has become the leader since the start. */
    double leader_changes;
    /* [0 .. inf] Most log entries by which a running member is behind in receiving or applying. */
    double lag;
    /* [0 .. inf] Entries that the machines write to their logs, divided by their fsyncs. */
    dlab_ratio entries_per_fsync;
    /* [1/s, 0 .. inf] Requests per second that clients send again after a wait. */
    double client_resends;
    /* [1/s, 0 .. inf] Log entries per second that are sent again, or requests that coordinators send
     * because a replica is late. */
    double server_resends;
    /* [0 .. inf] Transfers of a snapshot that have begun so far. */
    double snapshots_sent;
} dlab_lab_testbed_series_row;
_Static_assert(sizeof(dlab_lab_testbed_series_row) == 216, "dlab_lab_testbed_series_row");
typedef struct dlab_lab_testbed_sites_row {
    /* [0 .. 9e+15] Number of the site among those with clients. */
    int64_t site;
    /* Name of the site; `clients` if there is no map. */
    dlab_name name;
    /* [1/s, 0 .. inf] Requests that arrive per second. */
    dlab_ratio offered;
    /* [1/s, 0 .. inf] Successful replies per second. */
    dlab_ratio throughput;
    /* [0 .. 1] Share of the arriving requests that succeed within the timeout. */
    dlab_ratio success_ratio;
    /* [s, 0 .. inf] Time from the arrival of a request to its successful reply. */
    dlab_histogram latency;
    /* [s, 0 .. inf] Latency of reads. */
    dlab_histogram read_latency;
    /* [s, 0 .. inf] Latency of writes. */
    dlab_histogram write_latency;
    /* [s, 0 .. inf] Time in which the writes of a shard stalled or failed, and none was acknowledged, as a
     * mean over the requests. NaN without writes. */
    double unavailability;
    /* [0 .. inf] Number of acknowledged writes that the store has dropped, as in a failover. NaN for a
     * class of nodes, which does not report what it drops. */
    double lost;
    /* [0 .. 1] Fraction of reads that missed a write that had been acknowledged, to any client, before
     * they began. Reads without such a write do not count. */
    dlab_ratio stale_fraction;
} dlab_lab_testbed_sites_row;
_Static_assert(sizeof(dlab_lab_testbed_sites_row) == 392, "dlab_lab_testbed_sites_row");
typedef struct dlab_lab_testbed_machines_row {
    /* [0 .. 64] Number of the machine. */
    int64_t node;
    /* [0 .. 1] Share of time in which its processor is busy. */
    double processor;
    /* [0 .. 1] Share of node_bandwidth that it uses in the busier direction. */
    double network_card;
    /* [0 .. 1] Share of time in which its disk is busy with an fsync. */
    double disk;
    /* [0 .. 1] Share of time in which the workers that apply a follower's log are busy. */
    double replay;
    /* [0 .. 1] Share of fsync_bytes / fsync that it writes. Below 1, a busy disk can take more writes. */
    double disk_bandwidth;
    /* [0 .. 1] Share of time in which its workers execute reads and writes. */
    double workers;
    /* [0 .. 1000] Number of groups that have a replica on it. */
    double replicas;
    /* [0 .. 1000] Number of groups that it leads at the end; NaN without leaders. */
    double leads;
} dlab_lab_testbed_machines_row;
_Static_assert(sizeof(dlab_lab_testbed_machines_row) == 72, "dlab_lab_testbed_machines_row");
typedef struct dlab_lab_testbed_history_row {
    /* [s, 0 .. inf] Time of the event. */
    double time;
    /* [-1 .. inf] Process that runs the operation. A client whose operation has an unknown outcome goes on
     * as a new process. */
    int64_t process;
    /* What happened to the operation. */
    int32_t type;
    /* Kind of operation. */
    int32_t f;
    /* [-1 .. inf] Register it is about. */
    int64_t key;
    /* [-1 .. inf] Value written or read; -1: unknown. Registers begin at 0. */
    int64_t value;
    /* [-1 .. inf] Value that a cas replaces; -1: it is no cas. */
    int64_t expected;
} dlab_lab_testbed_history_row;
_Static_assert(sizeof(dlab_lab_testbed_history_row) == 48, "dlab_lab_testbed_history_row");
typedef struct dlab_lab_testbed_components_row {
    /* [0 .. 1000] Number of the shard; 0 for the merged metrics. */
    int64_t service;
    /* [0 .. 320] Number of a metric of its model. */
    int64_t metric;
    /* Name of that metric. */
    dlab_string name;
    /* The metric, unless it is a histogram. */
    dlab_ratio value;
    /* The histogram, as the model has recorded it; times are in ns. */
    dlab_histogram values;
} dlab_lab_testbed_components_row;
_Static_assert(sizeof(dlab_lab_testbed_components_row) == 152, "dlab_lab_testbed_components_row");
typedef struct dlab_lab_testbed_component_rows_row {
    /* [0 .. 1000] Number of the shard; 0 for the merged metrics. */
    int64_t service;
    /* [0 .. 24] Number of an output table of its model. */
    int64_t table;
    /* Whether the bytes are buckets of histograms instead of rows. */
    bool cells;
    /* [0 .. 64] Number of bytes that follow. */
    int64_t bytes;
    /* Eight of the bytes. */
    int64_t word0;
    /* Eight of the bytes. */
    int64_t word1;
    /* Eight of the bytes. */
    int64_t word2;
    /* Eight of the bytes. */
    int64_t word3;
    /* Eight of the bytes. */
    int64_t word4;
    /* Eight of the bytes. */
    int64_t word5;
    /* Eight of the bytes. */
    int64_t word6;
    /* Eight of the bytes. */
    int64_t word7;
} dlab_lab_testbed_component_rows_row;
_Static_assert(sizeof(dlab_lab_testbed_component_rows_row) == 96, "dlab_lab_testbed_component_rows_row");
typedef struct dlab_lab_testbed_replicas_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [0 .. 64] Number of the machine. */
    int64_t node;
    /* [0 .. 1000] Number of groups in which it runs and takes itself for the leader. */
    double leads;
    /* [0 .. inf] Rounds in which it has asked for votes so far. */
    double election_attempts;
    /* [0 .. inf] Times that it has become the leader since the start. */
    double leader_changes;
    /* [0 .. inf] Log entries by which it is behind in receiving or applying, even if it is down. NaN
     * unless it is a member. */
    double lag;
    /* [0 .. inf] Entries that it writes to its log, divided by its fsyncs. */
    dlab_ratio entries_per_fsync;
    /* [1/s, 0 .. inf] Requests per second that clients send to it again after a wait. */
    double client_resends;
    /* [1/s, 0 .. inf] Log entries per second that it is sent again, or requests that it is sent because
     * another replica is late. */
    double server_resends;
    /* [0 .. inf] Transfers of a snapshot to it that have begun so far. */
    double snapshots_sent;
} dlab_lab_testbed_replicas_row;
_Static_assert(sizeof(dlab_lab_testbed_replicas_row) == 88, "dlab_lab_testbed_replicas_row");
typedef struct dlab_lab_testbed_shards_row {
    /* [0 .. 1000] Number of the shard. */
    int64_t shard;
    /* Machines of its group, such as 2|3|0. The first leads first. */
    dlab_name machines;
    /* Machine that leads it at the end. */
    int32_t leader;
    /* [1/s, 0 .. inf] Requests that arrive per second. */
    dlab_ratio offered;
    /* [1/s, 0 .. inf] Successful replies per second. */
    dlab_ratio throughput;
    /* [0 .. 1] Share of the arriving requests that succeed within the timeout. */
    dlab_ratio success_ratio;
    /* [s, 0 .. inf] Time from the arrival of a request to its successful reply. */
    dlab_histogram latency;
    /* [s, 0 .. inf] Time in which the writes of a shard stalled or failed, and none was acknowledged, as a
     * mean over the requests. NaN without writes. */
    double unavailability;
    /* [0 .. inf] Number of acknowledged writes that the store has dropped, as in a failover. NaN for a
     * class of nodes, which does not report what it drops. */
    double lost;
} dlab_lab_testbed_shards_row;
_Static_assert(sizeof(dlab_lab_testbed_shards_row) == 224, "dlab_lab_testbed_shards_row");
typedef struct dlab_lab_testbed_policy_counters_row {
    /* Service that has the policy; empty in other models. */
    dlab_name owner;
    /* Name of the counter. */
    dlab_string counter;
    /* Its sum over all instances at the end of the run. */
    double value;
} dlab_lab_testbed_policy_counters_row;
_Static_assert(sizeof(dlab_lab_testbed_policy_counters_row) == 112, "dlab_lab_testbed_policy_counters_row");
typedef struct dlab_lab_testbed_links_cell {
    /* [0 .. 16383, -1: off] Sending node; blank: any. */
    int64_t from;
    /* [0 .. 16383, -1: off] Receiving node; blank: any. */
    int64_t to;
    /* [s, 0 .. 1e+06] One-way delay on these links; blank: the parameter. */
    dlab_distribution delay;
    /* [0 .. 1] Loss on these links; blank: the parameter. */
    double loss;
    /* [0 .. 1] Duplication on these links; blank: the parameter. */
    double duplicate;
    /* [0 .. 1] Reordering on these links; blank: the parameter. */
    double reorder;
    /* [0 .. 1] Corruption on these links; blank: the parameter. */
    double corrupt;
    /* [byte/s, 1 .. 1e+12, inf: off] Bandwidth of each of these links; blank: the parameter. */
    double bandwidth;
    /* [byte, 0 .. 1e+15, inf: off] Queue of each of these links; blank: the parameter. */
    double link_queue;
    /* Ordering on these links; blank: the parameter. */
    int32_t ordering;
    /* Sending site, by its name. The row also holds for the way back, unless that has its own. */
    dlab_phrase from_site;
    /* Receiving site, by its name. */
    dlab_phrase to_site;
    /* The site of each server, such as virginia|virginia|tokyo; blank: all sites in turn. */
    dlab_phrase node_sites;
    /* The sites at which clients stand in turn; blank: those that have a server. */
    dlab_phrase client_sites;
} dlab_lab_testbed_links_cell;
_Static_assert(sizeof(dlab_lab_testbed_links_cell) == 176, "dlab_lab_testbed_links_cell");
typedef struct dlab_lab_testbed_faults_cell {
    /* [s, 0 .. 1e+09, -1: off] When the (first) fault begins; blank: drawn with rate. */
    double time;
    /* [1/s, 1e-12 .. 1e+06, -1: off] Faults per second of the time without it; blank: one fault, at time. */
    double rate;
    /* What goes wrong. */
    int32_t kind;
    /* Whom: the node of the row, one drawn for each fault, each node by a process of its own, whoever
     * leads at that moment, or one that is up and does not lead. */
    int32_t target;
    /* [0 .. 16383, -1: off] The node; blank: the target says. */
    int64_t node;
    /* [0 .. 16383, -1: off] The other end of a link; blank: all others (partial: one drawn). */
    int64_t peer;
    /* [1 .. 4.61169e+18, -1: off] One side of a partition or bridge: bit i is node i; blank: a random
     * minority (bridge: half of the others). */
    int64_t members;
    /* [s, 0 .. 1e+09] How long it lasts; blank: until the run ends. */
    dlab_distribution duration;
    /* [-1e+09 .. 1e+09, inf: off] How much: a factor (slow, slow_link, disk_slow, load), a share (degrade,
     * gray), seconds (flapping, clock_jump), ppm (clock_drift) or sectors (disk_rot). */
    double amount;
    /* [0 .. 65535, -1: off] Kind of message that a gray node loses; blank: all kinds. */
    int64_t message;
    /* What a crash leaves: exactly what was synced, nothing, also a random part of the rest, or everything
     * written. */
    int32_t disk;
    /* The node by its name, such as that of a service; db.2 is the third replica of db. */
    dlab_phrase node_name;
    /* The peer by its name, or leader or follower. */
    dlab_phrase peer_name;
    /* The members by names, numbers or roles, such as leader|follower. */
    dlab_phrase member_names;
    /* Added to a run afterwards, as by a click in its scene: all other faults keep their random times and
     * victims. */
    bool by_hand;
} dlab_lab_testbed_faults_cell;
_Static_assert(sizeof(dlab_lab_testbed_faults_cell) == 168, "dlab_lab_testbed_faults_cell");
extern const dlab_model dlab_lab_testbed;

#endif
