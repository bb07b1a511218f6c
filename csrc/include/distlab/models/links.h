/* The models of the family "links" as C structs, see <distlab/models.h>. Generated: do not edit. */
#ifndef DISTLAB_MODELS_LINKS_H
#define DISTLAB_MODELS_LINKS_H
#include <distlab/sweep.h>

/* clang-format off */

/* links.failure_detector: Failure detectors: crashed, slow or unreachable? */
enum {
    DLAB_LINKS_FAILURE_DETECTOR_DETECTOR_FIXED = 0, DLAB_LINKS_FAILURE_DETECTOR_DETECTOR_CHEN = 1,
    DLAB_LINKS_FAILURE_DETECTOR_DETECTOR_PHI = 2, DLAB_LINKS_FAILURE_DETECTOR_DETECTOR_PEKKO = 3,
};
enum {
    DLAB_LINKS_FAILURE_DETECTOR_TIMER_FROM_SEND = 0, DLAB_LINKS_FAILURE_DETECTOR_TIMER_FROM_LAST_ARRIVAL = 1,
};
enum {
    DLAB_LINKS_FAILURE_DETECTOR_BUG_NONE = 0, DLAB_LINKS_FAILURE_DETECTOR_BUG_TIMER_FROM_LAST_ARRIVAL = 1,
    DLAB_LINKS_FAILURE_DETECTOR_BUG_OLD_HEARTBEAT_REVIVES = 2,
};
typedef struct dlab_links_failure_detector_params {
    /* [s, 0.0001 .. 1e+06] Time between heartbeats. */
    double heartbeat_interval;
    /* [s, 0 .. 1e+06] One-way delay of a heartbeat. */
    dlab_distribution delay;
    /* [0 .. 1] Probability that a heartbeat is lost. */
    double loss;
    /* [1 .. 16] Number of observers, each with its own link and detector. */
    int64_t observers;
    /* [0 .. 16] Number of observers that monitor replies to their own requests instead of heartbeats. */
    int64_t client_observers;
    /* fixed: a constant timeout; chen: adapts to the mean delay; phi: adapts to the mean and deviation of
     * the intervals between arrivals; pekko: phi as in Apache Pekko and Akka, which adds a margin and does
     * not learn from a silence that it suspected. */
    int32_t detector;
    /* Start of the timeout: when a heartbeat was due, or the last arrival. */
    int32_t timer_from;
    /* [s, 1e-06 .. 1e+06] How long to wait for a heartbeat. */
    double timeout;
    /* [s, 0 .. 1e+06, -1: off] How long to wait after the next heartbeat is expected. None: 0.5 s, or with
     * detector=pekko the 3 s of its acceptable-heartbeat-pause. */
    double margin;
    /* [0.5 .. 100] Suspect once a silence this long has a probability below 10^-phi. */
    double phi;
    /* [s, 0 .. 1e+06] Smallest standard deviation that is assumed. */
    double deviation_min;
    /* [1 .. 1000, -1: off] Number of recent arrivals to learn from. None: 100, or 1000 with
     * detector=pekko. */
    int64_t window;
    /* [1/s, 0 .. 1000] Pauses of the process per second of running time. */
    double pause_rate;
    /* [s, 0 .. 1e+06] Length of a pause; heartbeats that are due in it are not sent. */
    dlab_distribution pause;
    /* [1/s, 0 .. 1000] Cuts per second of the link to an observer; each link is cut independently. */
    double link_cut_rate;
    /* [s, 0 .. 1e+06] Length of a cut. */
    dlab_distribution link_cut;
    /* [1/s, 0 .. 1000] Gray failures per second of healthy time. */
    double gray_rate;
    /* [s, 0 .. 1e+06] Length of a gray failure: heartbeats continue, requests go unanswered. */
    dlab_distribution gray;
    /* [0 .. 1] Share of requests that go unanswered during a gray failure. */
    double gray_loss;
    /* [s, 0.001 .. 1e+09] Time until the crash, plus up to one heartbeat interval. */
    double duration;
    /* [s, 0 .. 1e+06] Time before mistakes are counted. */
    double warmup;
    /* Crashes, pauses and faults of links. Node 0 is `process`, and node k + 1 is `observer.k`. A node
     * that is down neither sends nor hears heartbeats. An observer that is down still suspects, like one
     * whose link is cut. */
    dlab_ref faults;
    /* [s, 1e-06 .. 1e+09] Length of one interval of the series. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_links_failure_detector_params;
_Static_assert(sizeof(dlab_links_failure_detector_params) == 384, "dlab_links_failure_detector_params");
typedef struct dlab_links_failure_detector_metrics {
    /* [s, 0 .. inf] Time from the crash to the suspicion that lasts. */
    dlab_histogram detection_time;
    /* [0 .. 1] Share of deadlines (a timeout after a heartbeat is due) at which the live process is
     * suspected. */
    dlab_ratio false_suspicion;
    /* [1/s, 0 .. inf] Wrong suspicions per second and observer. */
    dlab_ratio mistake_rate;
    /* [s, 0 .. inf] Duration of a wrong suspicion. */
    dlab_histogram mistake_duration;
    /* [0 .. 1] Share of time in which an observer trusts the live process. */
    dlab_ratio accuracy;
    /* [0 .. 1] Share of time in which some observers suspect the live process and others trust it. */
    dlab_ratio disagreement;
    /* [0 .. 1] Share of time in which all observers suspect the live process. */
    dlab_ratio suspected_by_all;
    /* [0 .. 1] Share of gray time in which a client suspects the process and no monitor does. */
    dlab_ratio gray_hidden;
    /* [0 .. 9e+15] Heartbeats and replies sent, including lost ones. */
    int64_t messages;
    /* [0 .. 9e+15] Number of pauses that pause_rate caused, also in the warm-up. */
    int64_t pauses;
} dlab_links_failure_detector_metrics;
_Static_assert(sizeof(dlab_links_failure_detector_metrics) == 272, "dlab_links_failure_detector_metrics");
typedef struct dlab_links_failure_detector_beats_row {
    /* [0 .. inf] Number of the observer. */
    int64_t observer;
    /* [0 .. inf] Number of the heartbeat. */
    int64_t number;
    /* [s, 0 .. inf] When it was due and sent. */
    double sent;
    /* [s, 0 .. inf] When it arrived; NaN: never. */
    double arrived;
} dlab_links_failure_detector_beats_row;
_Static_assert(sizeof(dlab_links_failure_detector_beats_row) == 32, "dlab_links_failure_detector_beats_row");
typedef struct dlab_links_failure_detector_troubles_row {
    /* What is wrong. */
    int32_t kind;
    /* [-1 .. inf] Number of the observer whose link is cut; -1: not a matter of one link. */
    int64_t observer;
    /* [s, 0 .. inf] When it begins. */
    double start;
    /* [s, 0 .. inf] When it ends; NaN: never. */
    double end;
} dlab_links_failure_detector_troubles_row;
_Static_assert(sizeof(dlab_links_failure_detector_troubles_row) == 32, "dlab_links_failure_detector_troubles_row");
typedef struct dlab_links_failure_detector_suspicions_row {
    /* [0 .. 9e+15] Number of the observer. */
    int64_t observer;
    /* [s, 0 .. inf] When the suspicion begins. */
    double start;
    /* [s, 0 .. inf] When it ends; NaN: never. */
    double end;
} dlab_links_failure_detector_suspicions_row;
_Static_assert(sizeof(dlab_links_failure_detector_suspicions_row) == 24, "dlab_links_failure_detector_suspicions_row");
typedef struct dlab_links_failure_detector_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Heartbeats that arrive per second, at all observers together. */
    dlab_ratio throughput;
    /* [0 .. 1] Share of the time in which an observer suspects the process. */
    dlab_ratio suspected;
    /* [0 .. 9e+15] Number of nodes that the fault plan leaves running at its end. */
    int64_t nodes_up;
} dlab_links_failure_detector_series_row;
_Static_assert(sizeof(dlab_links_failure_detector_series_row) == 48, "dlab_links_failure_detector_series_row");
typedef struct dlab_links_failure_detector_faults_cell {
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
} dlab_links_failure_detector_faults_cell;
_Static_assert(sizeof(dlab_links_failure_detector_faults_cell) == 168, "dlab_links_failure_detector_faults_cell");
extern const dlab_model dlab_links_failure_detector;

/* links.gossip_membership: Gossip: rumours, and who is alive */
enum {
    DLAB_LINKS_GOSSIP_MEMBERSHIP_SIMULATE_BOTH = 0, DLAB_LINKS_GOSSIP_MEMBERSHIP_SIMULATE_RUMOUR = 1,
    DLAB_LINKS_GOSSIP_MEMBERSHIP_SIMULATE_MEMBERSHIP = 2,
};
enum {
    DLAB_LINKS_GOSSIP_MEMBERSHIP_MODE_PUSH = 0, DLAB_LINKS_GOSSIP_MEMBERSHIP_MODE_PULL = 1,
    DLAB_LINKS_GOSSIP_MEMBERSHIP_MODE_PUSH_PULL = 2, DLAB_LINKS_GOSSIP_MEMBERSHIP_MODE_LPBCAST = 3,
};
enum {
    DLAB_LINKS_GOSSIP_MEMBERSHIP_TIMING_ROUNDS = 0, DLAB_LINKS_GOSSIP_MEMBERSHIP_TIMING_RANDOM = 1,
};
enum {
    DLAB_LINKS_GOSSIP_MEMBERSHIP_STOP_NEVER = 0, DLAB_LINKS_GOSSIP_MEMBERSHIP_STOP_COUNTER = 1,
    DLAB_LINKS_GOSSIP_MEMBERSHIP_STOP_COIN = 2,
};
enum {
    DLAB_LINKS_GOSSIP_MEMBERSHIP_PROBE_ORDER_ROUND_ROBIN = 0,
    DLAB_LINKS_GOSSIP_MEMBERSHIP_PROBE_ORDER_RANDOM = 1,
};
enum {
    DLAB_LINKS_GOSSIP_MEMBERSHIP_VARIANT_BASIC = 0, DLAB_LINKS_GOSSIP_MEMBERSHIP_VARIANT_MEMBERLIST = 1,
};
enum {
    DLAB_LINKS_GOSSIP_MEMBERSHIP_BUG_NONE = 0,
    DLAB_LINKS_GOSSIP_MEMBERSHIP_BUG_REFUTATION_KEEPS_INCARNATION = 1,
    DLAB_LINKS_GOSSIP_MEMBERSHIP_BUG_DEAD_OVERRIDES_NEWER_ALIVE = 2,
};
typedef struct dlab_links_gossip_membership_params {
    /* What to simulate: a rumour that one node knows at the start, the membership service, or both, one
     * after the other. */
    int32_t simulate;
    /* [2 .. 1e+07] Number of nodes. The membership service has at most 100,000. */
    int64_t nodes;
    /* [0 .. 1] Probability that a message is lost. */
    double loss;
    /* [s, 0 .. 1e+06] Length of a network partition. It begins with the rumour, or with the end of the
     * warm-up. None: there is none. */
    dlab_distribution partition;
    /* [0 .. 0.5] Share of the nodes on the smaller side of the partition. */
    double partition_share;
    /* push: a node sends its updates; pull: it asks for them; push_pull: both. lpbcast: it sends an update
     * in one round only, later just its id, and nodes that missed it ask for it. */
    int32_t mode;
    /* [1 .. 100] Number of nodes that each node talks to in a period, chosen at random. */
    int64_t fanout;
    /* [s, 1e-06 .. 1e+06] Time between two rounds of gossip. */
    double period;
    /* When nodes spread a rumour. rounds: all at the same time; random: each at random moments, once in a
     * period on average. */
    int32_t timing;
    /* When a node stops spreading a rumour. counter: after `stop_after` useless contacts in a row, with
     * nodes that knew it; coin: after each useless contact with probability 1 / `stop_after`. Not with
     * mode=lpbcast. Membership updates have their own limit, `retransmit_mult`. */
    int32_t stop;
    /* [1 .. 200] Useless contacts that make a node stop; see `stop`. */
    int64_t stop_after;
    /* [s, 1e-06 .. 1e+06] Time between two probes by the same node. */
    double probe_interval;
    /* [s, 1e-06 .. 1e+06] Time a node waits for the answer before it asks others to probe as well. */
    double probe_timeout;
    /* [s, 0 .. 10] Round-trip time between two nodes. */
    double rtt;
    /* round_robin: each node probes all others in a random order, then begins again in another one;
     * random: each probe goes to any other node. */
    int32_t probe_order;
    /* [0 .. 20] Number of nodes that are asked to probe a node that did not answer. */
    int64_t indirect_probes;
    /* [0 .. 1000] A suspected node is declared dead after this many probe intervals, times log10(nodes). */
    double suspicion_mult;
    /* Whether a node that hears little suspects itself first (Lifeguard): it probes less often, and waits
     * up to six times as long unless others confirm. With variant=memberlist, only a probe that gets no
     * answer takes longer. */
    bool lifeguard;
    /* [1 .. 50] A node sends each update this many times, times log10(nodes + 1), rounded up. */
    int64_t retransmit_mult;
    /* [s, 0.001 .. 1e+06, inf: off] Time between two exchanges of its whole list that a node makes with
     * another one. With variant=memberlist it grows above 32 nodes. None: there are none. */
    double sync_interval;
    /* [s, 0.001 .. 1e+06, inf: off] Time in which the cluster tries about once to reach each dead node
     * again. None: never. */
    double rejoin_interval;
    /* [0 .. 1000] Number of nodes that crash for good, in the first half of the measured time. */
    int64_t crashes;
    /* [1/s, 0 .. 1000] Rate at which nodes of the cluster crash and come back after the time `restart`. */
    double churn;
    /* [s, 0 .. 1e+06] Time until a node that crashed through churn starts again. */
    dlab_distribution restart;
    /* [0 .. 100000] Number of nodes that are slow at times: the messages they receive wait, their timers
     * run. */
    int64_t slow_nodes;
    /* [1/s, 0 .. 1000] How often a slow node becomes slow, per second without trouble. */
    double slow_rate;
    /* [s, 0 .. 1e+06] How long it stays slow. */
    dlab_distribution slow;
    /* [s, 0 .. 1e+06] Simulated time of the membership service, with the warm-up. */
    double duration;
    /* [s, 0 .. 1e+06] Time before the first crash or partition, in which nothing is measured. */
    double warmup;
    /* [0 .. 10000] Number of new members that arrive in the first half of the measured time. Each gets the
     * list of a random member, and both spread the news. */
    int64_t joins;
    /* Crashes, pauses and faults of links in the membership service; the rumour does not meet them. New
     * members are numbered after the `nodes`. */
    dlab_ref faults;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* basic: Lifeguard stretches every probe interval, and no member is forgotten. memberlist: a node
     * probes again in the next interval once it has an answer; its helpers are distinct, unsuspected, and
     * give up after `probe_timeout`; no suspicion revives a dead member; and the dead are forgotten after
     * `gossip_to_dead`. */
    int32_t variant;
    /* Whether a node that gets no answer within `probe_timeout` also probes over TCP, which sends lost
     * packets again. */
    bool tcp_probe;
    /* [s, 0 .. 1e+06] Time for which a node still gossips to a member that it holds dead, so that the
     * member can refute its death. */
    double gossip_to_dead;
    /* [s, 0.001 .. 1e+06, 0: off] Time for which a node tries to connect over TCP to exchange lists, with
     * a live or a dead member. None: an exchange succeeds or fails at once, and meets no loss. */
    double sync_timeout;
} dlab_links_gossip_membership_params;
_Static_assert(sizeof(dlab_links_gossip_membership_params) == 416, "dlab_links_gossip_membership_params");
typedef struct dlab_links_gossip_membership_metrics {
    /* [0 .. inf] Rounds until the last node learns the rumour. */
    dlab_histogram rounds;
    /* [0 .. 1] Share of the nodes that never learn the rumour. */
    dlab_ratio residue;
    /* [0 .. inf] Copies of the rumour sent per node, until nobody spreads it any more; if nodes never
     * stop, until all know it. */
    dlab_ratio copies;
    /* [1 .. inf] Probe intervals from a crash to the first probe of the crashed node, counting the one it
     * falls into. */
    dlab_ratio first_probe;
    /* [s, 0 .. inf] Time from a crash until some node declares the crashed node dead. */
    dlab_histogram detection_time;
    /* [s, 0 .. inf] Time from a crash until all running nodes hold the crashed node dead. */
    dlab_histogram agreement_time;
    /* [0 .. 9e+15] How often a node suspects a running, connected one after a probe. */
    int64_t false_suspicions;
    /* [0 .. 9e+15] How often a running, connected node is declared dead; once for each incarnation. Nodes
     * that a partition cuts off are left out; wrong_views includes them. */
    int64_t false_positives;
    /* [0 .. 9e+15] Those of the false positives that are about nodes which are never slow. */
    int64_t healthy_accused;
    /* [0 .. 1] Share of the probes of running, connected nodes that get no answer, not even through
     * others. */
    dlab_ratio failed_probes;
    /* [0 .. 1] Probability that two running nodes disagree whether a third one is dead, over time. */
    dlab_ratio divergence;
    /* [0 .. 1] Share of wrong entries in the lists of the running nodes: the dead held alive, the living
     * held dead or not known. */
    dlab_ratio wrong_views;
    /* [1/s, 0 .. inf] Messages that a running node sends per second. */
    dlab_ratio message_rate;
    /* [s, 0 .. inf] Time from the arrival of a new member until all running nodes have heard of it. */
    dlab_histogram join_time;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_links_gossip_membership_metrics;
_Static_assert(sizeof(dlab_links_gossip_membership_metrics) == 472, "dlab_links_gossip_membership_metrics");
typedef struct dlab_links_gossip_membership_informed_row {
    /* [s, 0 .. inf] End of the round. */
    double time;
    /* [0 .. 1] Share of the nodes that know the rumour. */
    double informed;
    /* [0 .. 1] The same share by the mean-field recursion, which is exact for many nodes. */
    double expected;
    /* [0 .. inf] Number of the round; 0: the start. */
    int64_t round;
} dlab_links_gossip_membership_informed_row;
_Static_assert(sizeof(dlab_links_gossip_membership_informed_row) == 32, "dlab_links_gossip_membership_informed_row");
typedef struct dlab_links_gossip_membership_views_row {
    /* [s, 0 .. inf] Time. */
    double time;
    /* [0 .. 1] Probability that two running nodes disagree whether a third one is dead. */
    double divergence;
    /* [0 .. 1] Share of wrong entries in the lists of the running nodes. */
    double wrong_views;
    /* [0 .. inf] Number of running nodes, paused ones included. */
    int64_t running;
    /* [0 .. inf] Number of members that a running node suspects. */
    int64_t suspected;
    /* [0 .. inf] Number of members that a running node holds dead. */
    int64_t declared_dead;
} dlab_links_gossip_membership_views_row;
_Static_assert(sizeof(dlab_links_gossip_membership_views_row) == 48, "dlab_links_gossip_membership_views_row");
typedef struct dlab_links_gossip_membership_events_row {
    /* [s, 0 .. inf] When it happened. */
    double time;
    /* [0 .. 9e+15] The node that acts, or that all nodes agree about. */
    int64_t node;
    /* What happened. suspects: after a probe of its own; declares_dead: when its own timer runs out;
     * dead_to_all, known_to_all: the news of a crash or join has reached every running node. */
    int32_t kind;
    /* [0 .. 9e+15] The member that is suspected or declared dead; otherwise the node itself. */
    int64_t member;
} dlab_links_gossip_membership_events_row;
_Static_assert(sizeof(dlab_links_gossip_membership_events_row) == 32, "dlab_links_gossip_membership_events_row");
typedef struct dlab_links_gossip_membership_faults_cell {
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
} dlab_links_gossip_membership_faults_cell;
_Static_assert(sizeof(dlab_links_gossip_membership_faults_cell) == 168, "dlab_links_gossip_membership_faults_cell");
extern const dlab_model dlab_links_gossip_membership;

/* links.partition_probe: Which links are cut, and who can still work */
enum {
    DLAB_LINKS_PARTITION_PROBE_KIND_COMPLETE = 0, DLAB_LINKS_PARTITION_PROBE_KIND_PARTIAL = 1,
    DLAB_LINKS_PARTITION_PROBE_KIND_ONE_WAY = 2, DLAB_LINKS_PARTITION_PROBE_KIND_FLAPPING = 3,
    DLAB_LINKS_PARTITION_PROBE_KIND_MTU = 4,
};
enum {
    DLAB_LINKS_PARTITION_PROBE_METHOD_SAMPLE = 0, DLAB_LINKS_PARTITION_PROBE_METHOD_EXHAUSTIVE = 1,
};
enum {
    DLAB_LINKS_PARTITION_PROBE_BUG_NONE = 0, DLAB_LINKS_PARTITION_PROBE_BUG_CUT_ASSUMED_SYMMETRIC = 1,
    DLAB_LINKS_PARTITION_PROBE_BUG_ONE_LOSS_IS_A_CUT = 2,
};
typedef struct dlab_links_partition_probe_params {
    /* [2 .. 64] Number of nodes; every two are linked. */
    int64_t nodes;
    /* [2 .. 64, 0: off] Number of zones, of equal size as far as possible; links within a zone are never
     * cut. None: every node is a zone of its own. */
    int64_t zones;
    /* complete: the zones split into two sides; partial: links are cut in both directions; one_way: in one
     * direction; flapping: they fail and recover periodically; mtu: they lose large messages. */
    int32_t kind;
    /* [0 .. 4032, -1: off] Number of links that are cut (of directions, if kind = one_way). None: each
     * link is cut with cut_probability. */
    int64_t cut_links;
    /* [0 .. 1] Probability that a link is cut. */
    double cut_probability;
    /* [s, 0.001 .. 1e+06] Period of a flapping link, which is down for half of it. */
    double flap_period;
    /* [byte, 1 .. 1e+09] Size of the largest message that a cut link delivers. */
    int64_t mtu;
    /* [byte, 1 .. 1e+09] Size of protocol messages. */
    int64_t message_size;
    /* [s, 0.001 .. 1e+06] Time between probes of one direction of a link. */
    double probe_interval;
    /* [0 .. 1] Probability that a probe is lost on a working link. */
    double probe_loss;
    /* [byte, 1 .. 1e+09] Size of a probe. */
    int64_t probe_size;
    /* [1 .. 64] Number of consecutive lost probes that make the verdict "cut". */
    int64_t probes_per_verdict;
    /* [s, 1e-06 .. 1e+06] Time after which a probe that has not arrived counts as lost. */
    double timeout;
    /* [1 .. 64, 0: off] Number of agents, at the first nodes; each monitors both directions of its node's
     * links. None: an agent at every node. */
    int64_t vantage_points;
    /* [s, 0.001 .. 1e+06] Time from the start of the cut to the last probe that counts. */
    double duration;
    /* sample: random cuts; exhaustive: every set of links once, at most 2^20 sets. */
    int32_t method;
    /* [1 .. 1e+06] Number of random cuts. */
    int64_t trials;
    /* Crashes, pauses and faults of links, in addition to each cut that is tried. The links of a node that
     * is down count as cut. */
    dlab_ref faults;
    /* [s, 1e-06 .. 1e+09] Length of one interval of the series. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_links_partition_probe_params;
_Static_assert(sizeof(dlab_links_partition_probe_params) == 168, "dlab_links_partition_probe_params");
typedef struct dlab_links_partition_probe_metrics {
    /* [0 .. 1] Share of monitored directions with a correct verdict. */
    dlab_ratio verdict_accuracy;
    /* [0 .. 1] Share of working, monitored directions reported as cut. */
    dlab_ratio false_cut;
    /* [0 .. 1] Share of cut, monitored directions reported as up. */
    dlab_ratio missed_cut;
    /* [0 .. 1] Share of cut directions, monitored or not, reported as cut. */
    dlab_ratio cuts_found;
    /* [0 .. 1] Share of directions that an agent monitors. */
    dlab_ratio coverage;
    /* [0 .. 1] Share of cuts whose reported matrix is entirely right; unwatched directions count as up. */
    dlab_ratio recovered;
    /* [0 .. 1] Share of cuts whose reported matrix has the right shape: whole, complete, partial or
     * one_way. */
    dlab_ratio diagnosed;
    /* [s, 0 .. inf] Time from the cut to the first verdict "cut", of the directions that got one. */
    dlab_histogram time_to_verdict;
    /* [0 .. 64] Mean number of components: groups of nodes connected by two-way links, over any number of
     * hops. */
    dlab_ratio components;
    /* [0 .. 1] Share of cuts that leave a single component. */
    dlab_ratio connected;
    /* [0 .. 1] Share of cuts that leave clean groups: if A reaches B and B reaches C, then A reaches C. */
    dlab_ratio transitive;
    /* [0 .. 1] Share of cuts that leave a majority of the nodes in one component. */
    dlab_ratio majority;
    /* [0 .. 1] Share of cuts that leave a node with two-way links to a majority. */
    dlab_ratio leader;
    /* [0 .. 1] Share of nodes that reach a majority directly. */
    dlab_ratio quorum_nodes;
    /* [0 .. 1] Share of clients (one at each node) whose node reaches the best leader directly. */
    dlab_ratio clients_served;
    /* [0 .. 9e+15] Number of cuts tried. */
    int64_t link_sets;
} dlab_links_partition_probe_metrics;
_Static_assert(sizeof(dlab_links_partition_probe_metrics) == 312, "dlab_links_partition_probe_metrics");
typedef struct dlab_links_partition_probe_matrix_row {
    /* [0 .. inf] Number of the cut. */
    int64_t cut;
    /* [0 .. inf] Sending node. */
    int64_t from;
    /* [0 .. inf] Receiving node. */
    int64_t to;
    /* Whether messages arrive. */
    bool reachable;
    /* What the agents report. */
    int32_t verdict;
} dlab_links_partition_probe_matrix_row;
_Static_assert(sizeof(dlab_links_partition_probe_matrix_row) == 32, "dlab_links_partition_probe_matrix_row");
typedef struct dlab_links_partition_probe_cuts_row {
    /* [0 .. inf] Number of the cut. */
    int64_t cut;
    /* [0 .. inf] Number of directions that are cut. */
    int64_t missing;
    /* [0 .. inf] Number of groups connected by two-way links. */
    int64_t components;
    /* [0 .. inf] Nodes in the largest group. */
    int64_t largest;
    /* [0 .. inf] Nodes that reach a majority directly. */
    int64_t quorum_nodes;
    /* [-1 .. inf] The best leader; -1: no node can lead. */
    int64_t leader;
    /* [0 .. inf] Nodes that the leader reaches, including itself. */
    int64_t served;
    /* Whether the groups are clean: nobody needs a third node to reach another. */
    bool transitive;
    /* Whether a group has a majority of the nodes. */
    bool majority;
    /* Shape of the true matrix. */
    int32_t shape;
    /* Shape of the reported matrix. */
    int32_t diagnosis;
} dlab_links_partition_probe_cuts_row;
_Static_assert(sizeof(dlab_links_partition_probe_cuts_row) == 72, "dlab_links_partition_probe_cuts_row");
typedef struct dlab_links_partition_probe_series_row {
    /* [s, 0 .. inf] Time since the start of the cut. */
    double time;
    /* [0 .. 1] Share of monitored directions with a correct verdict. */
    dlab_ratio verdict_accuracy;
    /* [0 .. 1] Share of working, monitored directions reported as cut. */
    dlab_ratio false_cut;
    /* [0 .. 1] Share of cut, monitored directions reported as up. */
    dlab_ratio missed_cut;
    /* [0 .. 9e+15] Number of nodes that the fault plan leaves running. */
    int64_t nodes_up;
} dlab_links_partition_probe_series_row;
_Static_assert(sizeof(dlab_links_partition_probe_series_row) == 64, "dlab_links_partition_probe_series_row");
typedef struct dlab_links_partition_probe_faults_cell {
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
} dlab_links_partition_probe_faults_cell;
_Static_assert(sizeof(dlab_links_partition_probe_faults_cell) == 168, "dlab_links_partition_probe_faults_cell");
extern const dlab_model dlab_links_partition_probe;

/* links.reliable_channel: A transfer over a link that loses packets */
enum {
    DLAB_LINKS_RELIABLE_CHANNEL_PROTOCOL_STOP_AND_WAIT = 0,
    DLAB_LINKS_RELIABLE_CHANNEL_PROTOCOL_GO_BACK_N = 1,
    DLAB_LINKS_RELIABLE_CHANNEL_PROTOCOL_SELECTIVE_REPEAT = 2, DLAB_LINKS_RELIABLE_CHANNEL_PROTOCOL_AIMD = 3,
    DLAB_LINKS_RELIABLE_CHANNEL_PROTOCOL_TWO_GENERALS = 4,
};
enum {
    DLAB_LINKS_RELIABLE_CHANNEL_BUG_NONE = 0,
    DLAB_LINKS_RELIABLE_CHANNEL_BUG_WINDOW_OVER_HALF_SEQUENCE_SPACE = 1,
    DLAB_LINKS_RELIABLE_CHANNEL_BUG_DUPLICATE_ACK_ADVANCES = 2,
};
typedef struct dlab_links_reliable_channel_params {
    /* How lost packets are repeated. aimd: as TCP does; two_generals: no transfer, but the question
     * whether two sides can be sure to agree. */
    int32_t protocol;
    /* [1 .. 65536] Largest number of packets under way. */
    int64_t send_window;
    /* [1 .. 32] Length of sequence numbers in bits. */
    int64_t sequence_bits;
    /* [s, 1e-06 .. 1e+06, inf: off] Time after which a packet without an acknowledgement is sent again.
     * None: as soon as the acknowledgement of a full window must have come. */
    double timeout;
    /* [byte, 0 .. 1e+12] Number of bytes to transfer. */
    double payload;
    /* [byte, 1 .. 65495] Largest payload of a packet. Headers take 40 bytes more. */
    int64_t mss;
    /* [0 .. 100] Round trips before the first packet: 1 for TCP, 2 with TLS 1.3, 3 with TLS 1.2. */
    int64_t handshake_rtts;
    /* [s, 0 .. 10] Round-trip time of an empty link. */
    double rtt;
    /* [byte/s, 1 .. 1e+12, inf: off] Bandwidth in each direction. The default is 100 Mb/s. None: no limit. */
    double bandwidth;
    /* [0 .. 1] Probability that a packet or messenger is lost. */
    double loss;
    /* [0 .. 1, -1: off] Probability that an acknowledgement is lost. None: as `loss`. */
    double ack_loss;
    /* [0 .. 1] Probability that a packet or acknowledgement arrives twice. */
    double duplicate;
    /* [0 .. 1] Probability that a packet or acknowledgement takes twice as long, so that later ones
     * overtake it. */
    double reorder;
    /* [1 .. 8] Number of messages: the plan, its confirmation, the confirmation of that, and so on. */
    int64_t exchange;
    /* Crashes, pauses and faults of the link. Node 0 is `sender` and node 1 `receiver`. Both resume after
     * a crash; the transfer is given up after 10,000 times the timeout without progress. */
    dlab_ref faults;
    /* [s, 1e-06 .. 1e+09] Length of one interval of the series. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_links_reliable_channel_params;
_Static_assert(sizeof(dlab_links_reliable_channel_params) == 144, "dlab_links_reliable_channel_params");
typedef struct dlab_links_reliable_channel_metrics {
    /* [byte/s, 0 .. inf] Payload divided by the completion time: the goodput of the link. */
    dlab_ratio transfer_rate;
    /* [0 .. 1] Transfer rate as a share of the bandwidth. */
    dlab_ratio utilisation;
    /* [s, 0 .. inf] Time from the first packet of the handshake until the sender knows that everything has
     * arrived; NaN if it is given up. */
    double completion_time;
    /* [0 .. inf] Mean number of transmissions of a packet. */
    dlab_ratio transmissions;
    /* [0 .. inf] Mean window that the sender allows itself, over time (packets). */
    dlab_ratio window_mean;
    /* [byte/s, 0 .. inf] Transfer rate of a long transfer by formula: the smallest of bandwidth, window
     * per round trip and, for aimd, window_limit per round trip. */
    double transfer_rate_limit;
    /* [0 .. inf] Mean window of aimd at this loss by Mathis' formula, sqrt(3/2) / sqrt(loss) (packets). */
    double window_limit;
    /* [0 .. 1] Probability that one general attacks alone, with the best rules for both (two_generals). */
    double lone_attack;
    /* [0 .. 1] Probability that both attack, with these rules (two_generals). */
    double joint_attack;
    /* [0 .. inf] Number of pairs of rules, of all there are, with which nobody ever attacks alone
     * (two_generals). */
    double safe_rules;
    /* [0 .. 9e+15] Events after which the payload was damaged or, reported as complete, had gaps. */
    int64_t violations;
} dlab_links_reliable_channel_metrics;
_Static_assert(sizeof(dlab_links_reliable_channel_metrics) == 120, "dlab_links_reliable_channel_metrics");
typedef struct dlab_links_reliable_channel_trace_row {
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
} dlab_links_reliable_channel_trace_row;
_Static_assert(sizeof(dlab_links_reliable_channel_trace_row) == 64, "dlab_links_reliable_channel_trace_row");
typedef struct dlab_links_reliable_channel_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Packets that the receiver delivers per second. */
    dlab_ratio throughput;
    /* [1/s, 0 .. inf] Packets sent per second, repeated ones included. */
    dlab_ratio send_rate;
    /* [0 .. inf] Window that the sender allows itself at the end of the interval (packets). */
    double window;
    /* [0 .. 9e+15] Number of packets from the oldest unacknowledged one to the newest, at its end. */
    int64_t in_flight;
    /* [0 .. 9e+15] Number of nodes that the fault plan leaves running at its end. */
    int64_t nodes_up;
} dlab_links_reliable_channel_series_row;
_Static_assert(sizeof(dlab_links_reliable_channel_series_row) == 64, "dlab_links_reliable_channel_series_row");
typedef struct dlab_links_reliable_channel_faults_cell {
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
} dlab_links_reliable_channel_faults_cell;
_Static_assert(sizeof(dlab_links_reliable_channel_faults_cell) == 168, "dlab_links_reliable_channel_faults_cell");
extern const dlab_model dlab_links_reliable_channel;

/* links.rpc_ambiguity: What really happened behind ok, error and timeout */
enum {
    DLAB_LINKS_RPC_AMBIGUITY_MEDIUM_CALL = 0, DLAB_LINKS_RPC_AMBIGUITY_MEDIUM_QUEUE = 1,
    DLAB_LINKS_RPC_AMBIGUITY_MEDIUM_LOG = 2,
};
enum {
    DLAB_LINKS_RPC_AMBIGUITY_RETRY_BACKOFF = 0,
};
enum {
    DLAB_LINKS_RPC_AMBIGUITY_DEDUP_NONE = 0, DLAB_LINKS_RPC_AMBIGUITY_DEDUP_KEY = 1,
    DLAB_LINKS_RPC_AMBIGUITY_DEDUP_KEY_TTL = 2,
};
enum {
    DLAB_LINKS_RPC_AMBIGUITY_ACK_AFTER = 0, DLAB_LINKS_RPC_AMBIGUITY_ACK_BEFORE = 1,
};
enum {
    DLAB_LINKS_RPC_AMBIGUITY_BUG_NONE = 0, DLAB_LINKS_RPC_AMBIGUITY_BUG_REPLY_BEFORE_EXECUTE = 1,
    DLAB_LINKS_RPC_AMBIGUITY_BUG_RETRY_WITHOUT_KEY = 2,
};
typedef struct dlab_links_rpc_ambiguity_params {
    /* [1 .. 100000] Number of calls that the client makes, one after another. */
    int64_t calls;
    /* [s, 0 .. 1e+06] Time from the end of a call to the next one. */
    dlab_distribution think_time;
    /* call: the server replies to the client; queue or log: a broker confirms each request and delivers it
     * to a worker. */
    int32_t medium;
    /* [s, 0 .. 1e+06] One-way delay of a message. */
    dlab_distribution delay;
    /* [0 .. 1] Probability that a message to the server, broker or worker is lost. */
    double request_loss;
    /* [0 .. 1] Probability that a message on the way back is lost. */
    double reply_loss;
    /* [s, 0 .. 1e+06] Time to carry out an operation. */
    dlab_distribution service;
    /* [0 .. 1] Probability that the server or worker crashes after it takes up an operation, before the
     * operation has an effect. */
    double crash_before;
    /* [0 .. 1] Probability that it crashes after the effect, before it replies. */
    double crash_after;
    /* Whether a crash resets the connection: the client sees an error at once, a broker notices at the
     * restart. */
    bool crash_visible;
    /* [s, 0 .. 1e+06] Time until a crashed process runs again. */
    dlab_distribution restart;
    /* [s, 1e-06 .. 1e+06] How long the client waits for the reply to an attempt. */
    double timeout;
    /* [0 .. 100] Number of attempts after the first one. */
    int64_t retries;
    /* [s, 0 .. 1e+06] Time from a failed attempt to the next one; a constant has no jitter. None: no time. */
    dlab_distribution backoff;
    /* [1 .. 10] Factor by which the backoff grows with each attempt. */
    double backoff_factor;
    /* key: an operation whose key is known gets a reply but is not carried out again; key_ttl: the same,
     * but keys expire after dedup_ttl. */
    int32_t dedup;
    /* [s, 1e-06 .. 1e+06] How long a key is remembered. */
    double dedup_ttl;
    /* Whether keys are stored atomically with the effect; otherwise a crash loses them. */
    bool dedup_durable;
    /* Whether the worker acknowledges a message after or before it carries the operation out. */
    int32_t ack;
    /* [s, 1e-06 .. 1e+06] Time after which an unacknowledged message is delivered again. */
    double visibility;
    /* [1 .. 1000] Number of deliveries without acknowledgement after which a message becomes a dead
     * letter. */
    int64_t max_deliveries;
    /* Rule for whether and when to retry. backoff: by retries and backoff. */
    int32_t retry;
    unsigned char padding_0[4];
    /* What goes wrong and when. Node 0 is `client` and node 1 `server`; with a queue or log, node 1 is
     * `broker` and node 2 `worker`. */
    dlab_ref faults;
    /* [s, 1e-06 .. 1e+09] Length of one interval of the series. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_links_rpc_ambiguity_params;
_Static_assert(sizeof(dlab_links_rpc_ambiguity_params) == 440, "dlab_links_rpc_ambiguity_params");
typedef struct dlab_links_rpc_ambiguity_metrics {
    /* [0 .. 1] Share of timed-out calls whose operation was carried out. */
    dlab_ratio executed_given_timeout;
    /* [0 .. 1] Share of calls that ended in an error whose operation was carried out. */
    dlab_ratio executed_given_error;
    /* [0 .. inf] How often the operation of a call was carried out. */
    dlab_histogram executions;
    /* [0 .. 1] Share of calls whose operation was never carried out. */
    dlab_ratio lost;
    /* [0 .. 1] Share of calls whose operation was carried out more than once. */
    dlab_ratio duplicated;
    /* [0 .. 1] Share of calls that ended ok. */
    dlab_ratio success_ratio;
    /* [0 .. 1] Share of calls that ended in an error. */
    dlab_ratio error_ratio;
    /* [0 .. 1] Share of calls that timed out. */
    dlab_ratio timeout_ratio;
    /* [0 .. inf] Number of attempts of a call. */
    dlab_histogram attempts;
    /* [s, 0 .. inf] Duration of a call that ended ok, retries included. */
    dlab_histogram latency;
    /* [0 .. 9e+15] Messages sent, including lost ones. */
    int64_t messages;
    /* [0 .. 9e+15] Messages that became dead letters. */
    int64_t set_aside;
    /* [0 .. 9e+15] Calls that violated an invariant. ok_means_executed: an operation reported ok is
     * carried out or becomes a dead letter; key_means_once: one with a durable key is carried out once. */
    int64_t violations;
    /* [1/s, 0 .. inf] Calls that end ok per second, until the last call ends. */
    dlab_ratio throughput;
    /* [0 .. 1] Share of calls that never end, or never begin, because the client stays paused. */
    dlab_ratio unanswered;
} dlab_links_rpc_ambiguity_metrics;
_Static_assert(sizeof(dlab_links_rpc_ambiguity_metrics) == 408, "dlab_links_rpc_ambiguity_metrics");
typedef struct dlab_links_rpc_ambiguity_trace_row {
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
} dlab_links_rpc_ambiguity_trace_row;
_Static_assert(sizeof(dlab_links_rpc_ambiguity_trace_row) == 64, "dlab_links_rpc_ambiguity_trace_row");
typedef struct dlab_links_rpc_ambiguity_calls_row {
    /* [0 .. inf] Number of the call. */
    int64_t id;
    /* [s, 0 .. inf] When the call began. */
    double start;
    /* [s, 0 .. inf] When it ended for the client. */
    double end;
    /* What the client saw; abandoned: it was down or crashed itself. */
    int32_t outcome;
    /* [0 .. inf] Number of attempts; 0 if abandoned. */
    int64_t attempts;
    /* [0 .. inf] How often the operation was carried out. */
    int64_t executions;
} dlab_links_rpc_ambiguity_calls_row;
_Static_assert(sizeof(dlab_links_rpc_ambiguity_calls_row) == 48, "dlab_links_rpc_ambiguity_calls_row");
typedef struct dlab_links_rpc_ambiguity_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Calls that end ok per second. */
    dlab_ratio throughput;
    /* [0 .. 1] Share of calls that ended ok. */
    dlab_ratio success_ratio;
    /* [0 .. 1] Share of calls whose operation was never carried out. */
    dlab_ratio lost;
    /* [0 .. 1] Share of calls whose operation was carried out more than once. */
    dlab_ratio duplicated;
    /* [s, 0 .. inf] Duration of a call that ended ok. */
    dlab_histogram latency;
} dlab_links_rpc_ambiguity_series_row;
_Static_assert(sizeof(dlab_links_rpc_ambiguity_series_row) == 152, "dlab_links_rpc_ambiguity_series_row");
typedef struct dlab_links_rpc_ambiguity_policy_counters_row {
    /* Service that has the policy; empty in other models. */
    dlab_name owner;
    /* Name of the counter. */
    dlab_string counter;
    /* Its sum over all instances at the end of the run. */
    double value;
} dlab_links_rpc_ambiguity_policy_counters_row;
_Static_assert(sizeof(dlab_links_rpc_ambiguity_policy_counters_row) == 112, "dlab_links_rpc_ambiguity_policy_counters_row");
typedef struct dlab_links_rpc_ambiguity_faults_cell {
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
} dlab_links_rpc_ambiguity_faults_cell;
_Static_assert(sizeof(dlab_links_rpc_ambiguity_faults_cell) == 168, "dlab_links_rpc_ambiguity_faults_cell");
extern const dlab_model dlab_links_rpc_ambiguity;

#endif
