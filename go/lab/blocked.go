package lab

// This file explains a server that does not go on. It finds deadlocks, describes the server at the end of a
// run without progress, and tells where the solution's goroutines wait.

import (
	"fmt"
	"slices"
	"time"

	"example.org/squall/go/lab/shim"
)

// A server is deadlocked if a call of it waits this long, while no lock is released and no RPC is under way.
const deadlockAfter = 3 * time.Second

// The same if its RPCs wait for blocked handlers. Those may in turn wait for a call that gets no reply.
const deadlockAcrossCallsAfter = longestSilence + deadlockAfter

// The calls of the solution that have not returned.
type blocked struct {
	// The oldest comes first.
	calls []*openCall
	// When the solution last released a lock of its Raft.
	released time.Duration
	// Whether a deadlock has been reported, and whether the state at the end of the run has been told.
	isReported, isLateTold bool
}

type openCall struct {
	name  string
	since time.Duration
}

// Calls a function of the solution, and lists it under this name as an open call until it returns.
func (n *node) within(name string, call func()) {
	open := &openCall{name, n.now}
	n.blocked.calls = append(n.blocked.calls, open)
	call()
	n.blocked.calls = slices.DeleteFunc(n.blocked.calls, func(other *openCall) bool { return other == open })
}

// Reports a deadlock, once, if the oldest open call has waited too long and nothing can still wake it.
//
// Without a deadlock it passes an empty complaint to [node.judge], which records that the rule held.
func (n *node) checkForDeadlock() {
	if n.blocked.isReported {
		return
	}
	if !n.isDeadlocked() {
		n.judge(noDeadlock, "")
		return
	}

	n.blocked.isReported = true
	oldest := n.blocked.calls[0]
	n.judge(noDeadlock, fmt.Sprintf("is blocked: %s was called at %.3fs, and has not returned",
		oldest.name, oldest.since.Seconds()))
	n.tellGoroutines()
}

func (n *node) isDeadlocked() bool {
	// An RPC whose handler is not blocked will return, and its caller may then release a lock.
	mayGetReply := n.network.open > n.network.blocked
	if len(n.blocked.calls) == 0 || mayGetReply {
		return false
	}

	patience := deadlockAfter
	if n.network.blocked > 0 {
		patience = deadlockAcrossCallsAfter
	}

	// A solution may keep its lock for as long as its service does not read.
	lastProgress := max(n.blocked.calls[0].since, n.blocked.released, n.service.pausedUntil)
	return n.now-lastProgress >= patience
}

// The last two calls to a server, and the last from another place: heartbeats would hide the call that fails.
type recentCalls struct {
	last, previous, other *exchange
	otherAt               time.Duration
}

// Notes a call that has just returned.
func (recent *recentCalls) add(told *exchange, now time.Duration) {
	if recent.last != nil && recent.last.place != told.place {
		recent.other, recent.otherAt = recent.last, now
	}
	recent.previous, recent.last = recent.last, told
}

// Returns the one or two calls that a report shows, oldest first. The last call is always among them. Before
// it comes a recent call from other code, such as an InstallSnapshot between heartbeats, or else the previous
// call if that differs.
func (recent *recentCalls) worthTelling(now time.Duration) []*exchange {
	switch {
	case recent.last == nil:
		return nil
	case recent.other != nil && now-recent.otherAt < deadlockAfter:
		return []*exchange{recent.other, recent.last}
	case recent.previous != nil && *recent.previous != *recent.last:
		return []*exchange{recent.previous, recent.last}
	}
	return []*exchange{recent.last}
}

// Describes the server, once, at its last poll before the deadline by which the cluster has to recover.
func (n *node) reportIfLate() {
	if n.blocked.isLateTold || n.now+pollEvery < n.deadline {
		return
	}
	n.blocked.isLateTold = true

	// No RPC has caused these events.
	n.story.cause = nil
	n.tellState()
	n.tellRecentCalls()
	n.tellGoroutines()
}

// Tells the server's term and role, and as many of its indexes as are known.
func (n *node) tellState() {
	text := fmt.Sprintf("is in term %d", max(n.term, n.memory.term))
	if n.leads {
		text = fmt.Sprintf("leads term %d", n.term)
	}
	if n.layout.showsLog() {
		text += "; its log " + n.memory.describeLog()
	}
	if n.memory.commit >= 0 {
		text += fmt.Sprintf("; it has committed up to index %d", n.memory.commit)
	}
	if n.service.index > 0 || n.layout.showsLog() {
		text += fmt.Sprintf("; it has applied up to index %d", n.service.index)
	}

	// In this kind of event, first is the last applied index, and last is the commit index.
	n.story.add(event{kind: stateEvent, text: text, first: n.service.index, last: max(0, n.memory.commit)})
	for _, line := range n.describeIndexes(n.leads) {
		n.story.note(line)
	}
}

// Tells the last calls to each server, with the code that sent and handled them.
func (n *node) tellRecentCalls() {
	for peer, recent := range n.network.recent {
		for _, told := range recent.worthTelling(n.now) {
			outcome := "handled in "
			if told.isRefused {
				outcome = "refused in "
			}

			// In this kind of event, first names the peer.
			n.story.add(event{
				kind:  callEvent,
				first: int(squallID(peer)),
				text:  "has earlier called " + server(peer),
				notes: append(told.lines(), "sent in "+told.place, outcome+told.handler),
			})
			n.story.mark(sentIn(told.place))
			if told.isRefused {
				n.story.mark(wasRefused)
			}
		}
	}
}

// Tells where each goroutine of the solution waits.
func (n *node) tellGoroutines() {
	n.story.cause = nil
	n.story.add(event{kind: goroutinesEvent, text: "has these goroutines:"})

	groups := waitingGoroutines(allStacks())
	for _, group := range groups {
		n.story.note(group.String())
	}
	for _, group := range groups {
		if group.what == sendingOnChannel {
			n.story.mark(blockedSend(group.place))
		}
	}

	if shim.Guards.Holders > 0 {
		n.story.note("the lock is held since " + shim.Guards.Taken.String())
		n.story.mark(lockedIn(shim.Guards.Taken.String()))
	}
}
