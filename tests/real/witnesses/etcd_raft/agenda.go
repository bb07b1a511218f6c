package main

import "container/heap"

type event struct {
	time   float64
	number int // events of the same time happen in the order in which they were planned
	action func()
}

type eventHeap []event

func (h eventHeap) Len() int      { return len(h) }
func (h eventHeap) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *eventHeap) Push(e any)   { *h = append(*h, e.(event)) }

func (h eventHeap) Less(i, j int) bool {
	if h[i].time != h[j].time {
		return h[i].time < h[j].time
	}
	return h[i].number < h[j].number
}

func (h *eventHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

// An agenda is the virtual clock. The library has no timers, so a queue of events is enough.
type agenda struct {
	now     float64 // s
	planned int
	events  eventHeap
}

func (a *agenda) at(time float64, action func()) {
	a.planned++
	heap.Push(&a.events, event{time, a.planned, action})
}

func (a *agenda) after(seconds float64, action func()) { a.at(a.now+seconds, action) }

func (a *agenda) runNext() {
	next := heap.Pop(&a.events).(event)
	a.now = next.time
	next.action()
}

func (a *agenda) runUntil(end float64) {
	for len(a.events) > 0 && a.events[0].time < end {
		a.runNext()
	}
}
