package main

import (
	"math/rand/v2"

	"harness"
)

const clientBackoff = 0.025 // s

// A client runs one operation at a time, by the rules of etcd's clientv3 (retry.go, options.go). It asks the
// members that are not down in turn, and waits while there is none. After an error it repeats a read, but no
// write. Its messages take no time.
type client struct {
	cluster   *cluster
	lastAsked int
}

type operation struct {
	client   *client
	isRead   bool
	began    float64
	attempts int
	latest   *request
	hasEnded bool
}

// A request is one attempt of an operation at one member.
type request struct {
	*operation
	id     uint64
	member *member
	isOver bool
}

func (c *client) think() {
	scenario := c.cluster.scenario
	meanTime := scenario.Number("clients") / scenario.Number("client_pace")
	c.cluster.after(2*meanTime*rand.Float64(), func() {
		isRead := harness.Chance(scenario.Number("read_fraction"))
		op := &operation{client: c, isRead: isRead, began: c.cluster.now}
		if c.cluster.measures(op.began) {
			c.cluster.offered++
		}
		c.cluster.after(scenario.Number("timeout"), func() { op.end(false) })
		op.attempt()
	})
}

// nextMember returns nil if all members are down.
func (c *client) nextMember() *member {
	members := c.cluster.members
	for range members {
		c.lastAsked = (c.lastAsked + 1) % len(members)
		if !members[c.lastAsked].isDown {
			return members[c.lastAsked]
		}
	}
	return nil
}

func (op *operation) attempt() {
	if op.hasEnded {
		return
	}
	asked := op.client.nextMember()
	if asked == nil {
		op.client.cluster.after(clientBackoff, op.attempt)
		return
	}
	op.attempts++
	op.latest = &request{operation: op, id: rand.Uint64(), member: asked}
	asked.serve(op.latest)
}

func (op *operation) end(hasSucceeded bool) {
	if op.hasEnded {
		return
	}
	op.hasEnded = true
	if op.latest != nil {
		op.latest.close()
	}
	op.client.think()

	c := op.client.cluster
	if hasSucceeded && c.measures(c.now) {
		c.completed++
	}
	switch {
	case !c.measures(op.began):
	case !hasSucceeded:
		c.failed++
	default:
		c.latencies = append(c.latencies, c.now-op.began)
		if op.isRead {
			c.readLatencies = append(c.readLatencies, c.now-op.began)
		}
	}
}

func (r *request) close() {
	r.isOver = true
	delete(r.member.requests, r.id)
}

func (r *request) succeed() {
	if !r.isOver {
		r.end(true)
	}
}

// fail reports an error or a broken connection. A read backs off whenever it has tried a majority.
func (r *request) fail() {
	if r.isOver {
		return
	}
	if !r.isRead {
		r.end(false)
		return
	}
	r.close()
	c := r.client.cluster
	wait := 0.0
	if r.attempts%(len(c.members)/2+1) == 0 {
		wait = clientBackoff
	}
	c.after(wait, r.attempt)
}
