// Runs etcd's Raft library under faults. The library elects leaders, replicates, commits and confirms reads.
// The code around it follows etcd 3.6: member.go and reads.go its server, client.go its client library.
package main

import (
	"math"
	"math/rand/v2"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"harness"
)

const sampleInterval = 0.02 // s between looks at whether the cluster has a leader

// Delays are lognormal with a squared coefficient of variation of 0.1.
var delaySigma = math.Sqrt(math.Log(1.1))

type cluster struct {
	agenda
	scenario    *harness.Scenario
	members     []*member
	faults      harness.Plan // those that have begun
	lastArrival [][]float64  // by sender and receiver
	warmup      float64
	duration    float64
	delay       float64

	// What happened after the warm-up.
	elections, completed, secondsLeaderless float64

	// The operations that began in the measured time, however late they ended.
	offered, failed          int
	latencies, readLatencies []float64
}

func (c *cluster) measures(time float64) bool { return time > c.warmup && time <= c.duration }

// send carries messages between members. Those of one link keep their order.
func (c *cluster) send(from int, messages []raftpb.Message) {
	for _, message := range messages {
		to := int(message.To - 1)
		loss, delayFactor := c.faults.Link(from, to, c.now)
		if harness.Chance(loss) {
			continue
		}
		delay := delayFactor * c.delay * math.Exp(delaySigma*rand.NormFloat64()-delaySigma*delaySigma/2)
		c.lastArrival[from][to] = max(c.now+delay, c.lastArrival[from][to])
		c.at(c.lastArrival[from][to], func() {
			if loss, _ := c.faults.Link(from, to, c.now); loss < 1 {
				c.members[to].receive(message)
			}
		})
	}
}

// findLeader returns the running leader with the highest term, or nil.
func (c *cluster) findLeader() *member {
	var leader *member
	for _, m := range c.members {
		if m.runs() && m.leads() && (leader == nil || m.status.Term > leader.status.Term) {
			leader = m
		}
	}
	return leader
}

// hasServingLeader reports whether a leader runs, and reaches a majority that has not moved past its term.
func (c *cluster) hasServingLeader() bool {
	for _, leader := range c.members {
		if !leader.runs() || !leader.leads() {
			continue
		}
		reached := 0
		for _, peer := range c.members {
			follows := peer.runs() && peer.status.Term <= leader.status.Term
			if peer == leader || follows && c.faults.Connects(leader.number, peer.number, c.now) {
				reached++
			}
		}
		if 2*reached > len(c.members) {
			return true
		}
	}
	return false
}

func (c *cluster) sampleLeadership() {
	if !c.hasServingLeader() {
		c.secondsLeaderless += sampleInterval
	}
	c.after(sampleInterval, c.sampleLeadership)
}

// beginFault finds the members that a fault names. It is skipped if nobody has one of its roles.
func (c *cluster) beginFault(fault harness.Fault) {
	leader := c.findLeader()
	isSkipped := false
	placed := fault.Place(func(role any) int {
		if role != "leader" && role != "follower" {
			return harness.NodeNumber(role)
		}
		for _, number := range rand.Perm(len(c.members)) {
			if m := c.members[number]; m.runs() && (m == leader) == (role == "leader") {
				return number
			}
		}
		isSkipped = true
		return harness.NoNode
	})
	if isSkipped {
		return
	}

	c.faults = append(c.faults, placed)
	switch fault.Kind {
	case "crash":
		crashed := c.members[placed.Target]
		crashed.crash()
		c.after(fault.Lasts, func() { c.startMember(crashed.number, crashed.disk) })
	case "pause":
		paused := c.members[placed.Target]
		paused.isPaused = true
		c.after(fault.Lasts, paused.resume)
	}
}

// newDisk returns the storage of a member that knows its peers, and has an empty log.
func newDisk(members int) *raft.MemoryStorage {
	snapshot := raftpb.Snapshot{Metadata: raftpb.SnapshotMetadata{Index: 1, Term: 1}}
	for number := range members {
		snapshot.Metadata.ConfState.Voters = append(snapshot.Metadata.ConfState.Voters, uint64(number+1))
	}
	disk := raft.NewMemoryStorage()
	harness.Must(0, disk.ApplySnapshot(snapshot))
	harness.Must(0, disk.SetHardState(raftpb.HardState{Term: 1, Commit: 1}))
	return disk
}

func run(scenario *harness.Scenario) harness.Figures {
	size := scenario.Count("members")
	c := &cluster{
		scenario: scenario,
		members:  make([]*member, size),
		warmup:   scenario.Number("warmup"),
		duration: scenario.Number("duration"),
		delay:    scenario.Number("delay"),
	}
	for number := range size {
		c.lastArrival = append(c.lastArrival, make([]float64, size))
		c.startMember(number, newDisk(size))
	}
	for _, fault := range scenario.Faults {
		c.at(fault.At, func() { c.beginFault(fault) })
	}
	for range scenario.Count("clients") {
		(&client{cluster: c, lastAsked: rand.IntN(size)}).think()
	}
	c.at(c.warmup+sampleInterval*rand.Float64(), c.sampleLeadership)
	c.runUntil(c.duration)

	measured := c.duration - c.warmup
	figures := harness.Figures{
		"throughput": c.completed / measured,
		"leaderless": c.secondsLeaderless / measured,
		"elections":  c.elections,
	}

	// Follow the open operations to their outcome. Their timeouts make sure that each has one.
	for c.failed+len(c.latencies) < c.offered {
		c.runNext()
	}
	figures["failed"] = float64(c.failed) / float64(c.offered)
	figures["latency_mean"] = harness.Mean(c.latencies)
	figures["read_latency_mean"] = harness.Mean(c.readLatencies)
	return figures
}

func main() { harness.Main(run) }
