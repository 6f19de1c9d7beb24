package lab

import (
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/squall/go/lab/shim"
)

// A server is deadlocked if a call of it waits this long, while no lock is released and no RPC is under way.
const deadlockAfter = 3 * time.Second

// The same if its RPCs wait for blocked handlers. Those may in turn wait for a call that gets no reply.
const deadlockAcrossCallsAfter = longestSilence + deadlockAfter

// The calls of the solution that have not returned.
type blocked struct {
	calls []*openCall
	// When a guard was last released.
	released               time.Duration
	isReported, isLateTold bool
}

type openCall struct {
	name  string
	since time.Duration
}

// Calls a function of the solution.
func (n *node) within(name string, call func()) {
	open := &openCall{name, n.now}
	n.blocked.calls = append(n.blocked.calls, open)
	call()
	n.blocked.calls = slices.DeleteFunc(n.blocked.calls, func(other *openCall) bool { return other == open })
}

func (n *node) checkForDeadlock() {
	blocked := &n.blocked
	if blocked.isReported {
		return
	}
	patience := deadlockAfter
	if n.network.blocked > 0 {
		patience = deadlockAcrossCallsAfter
	}
	mayGetReply := n.network.open > n.network.blocked
	if len(blocked.calls) == 0 || n.now-max(blocked.calls[0].since, blocked.released) < patience ||
		mayGetReply {
		n.judge(noDeadlock, "")
		return
	}
	blocked.isReported = true
	n.judge(noDeadlock,
		fmt.Sprintf("is blocked: %s was called at %.3fs, and has not returned",
			blocked.calls[0].name, blocked.calls[0].since.Seconds()))
	n.tellGoroutines()
}

// The last two calls to a server, and the last from another place: heartbeats would hide the call that fails.
type recentCalls struct {
	last, previous, other *exchange
	otherAt               time.Duration
}

func (recent *recentCalls) add(told *exchange, now time.Duration) {
	if recent.last != nil && recent.last.place != told.place {
		recent.other, recent.otherAt = recent.last, now
	}
	recent.previous, recent.last = recent.last, told
}

// Returns the last call, after the one from another place if that is recent, or else after the previous one
// if it differs.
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

// Describes the server shortly before a run ends in which the cluster has not recovered.
func (n *node) reportIfLate() {
	if n.blocked.isLateTold || n.now+pollEvery < n.deadline {
		return
	}

	n.blocked.isLateTold = true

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

	n.story.cause = nil

	// Its indexes are the last one that it has applied, and its commit index.
	n.story.add(event{kind: stateEvent, text: text, first: n.service.index, last: max(0, n.memory.commit)})
	for _, line := range n.describeIndexes(n.leads) {
		n.story.note(line)
	}

	for peer, recent := range n.network.recent {
		for _, told := range recent.worthTelling(n.now) {
			outcome := "handled in "
			if told.isRefused {
				outcome = "refused in "
			}

			// The first index holds the number of the peer's node.
			n.story.add(event{
				kind:  callEvent,
				first: peer + 1,
				text:  "has earlier called " + server(peer),
				notes: append(told.lines(), "sent in "+told.place, outcome+told.handler),
			})
		}
	}
	n.tellGoroutines()
}

// Tells where each goroutine of the solution waits.
func (n *node) tellGoroutines() {
	n.story.cause = nil
	n.story.add(event{kind: goroutinesEvent, text: "has these goroutines:"})
	stacks := make([]byte, 1<<20)
	for _, line := range waitingGoroutines(string(stacks[:runtime.Stack(stacks, true)])) {
		n.story.note(line)
	}
	if shim.Guards.Holders > 0 {
		n.story.note("the lock is held since " + shim.Guards.Taken.String())
	}
}

// Go's names for the states of goroutines, by their beginnings.
var waits = [][2]string{
	{"sync.Mutex", "waiting for a lock"},
	{"sync.RWMutex", "waiting for a lock"},
	{"semacquire", "waiting for a lock"},
	{"sync.Cond", "waiting for a condition"},
	{"sync.WaitGroup", "waiting for a WaitGroup"},
	{"chan send", "sending on a channel"},
	{"chan receive", "receiving from a channel"},
	{"select", "waiting in a select"},
	{"sleep", "sleeping"},
}

// Returns a line for each group of goroutines that wait at the same place in the solution. Those that wait
// for a lock come last.
func waitingGoroutines(stacks string) (lines []string) {
	counts := map[string]int{}
	for stack := range strings.SplitSeq(stacks, "\n\n") {
		rows := strings.Split(stack, "\n")
		_, doing, _ := strings.Cut(rows[0], "[")
		isDoing := func(wait [2]string) bool { return strings.HasPrefix(doing, wait[0]) }
		if at := slices.IndexFunc(waits, isDoing); at >= 0 {
			doing = waits[at][1]
		} else {
			doing = "running"
		}
		if strings.Contains(stack, "lab.(*node).await") {
			doing = "waiting for a reply"
		} else if strings.Contains(stack, "shim.Round") {
			doing = "spinning in a loop"
		}
		if calls := callsIn(rows[1:]); len(calls) > 0 {
			line := doing + " in " + strings.Join(calls[:min(len(calls), 3)], ", from ")
			if counts[line]++; counts[line] == 1 {
				lines = append(lines, line)
			}
		}
	}

	slices.SortStableFunc(lines,
		func(a, b string) int { return strings.Count(a, waits[0][1]) - strings.Count(b, waits[0][1]) })
	for at, line := range lines {
		lines[at] = fmt.Sprint(counts[line], " ", line)
	}
	return lines
}

// Returns the solution's calls in the stack of one goroutine. Each function has a row, and its place the
// next.
func callsIn(rows []string) (calls []string) {
	for ; len(rows) >= 2 && !strings.HasPrefix(rows[0], "created by"); rows = rows[2:] {
		place, _, _ := strings.Cut(strings.TrimSpace(rows[1]), " +0x")
		file, line, _ := strings.Cut(place, ":")
		number, _ := strconv.Atoi(line)
		if call := shim.Call(rows[0][:max(0, strings.LastIndex(rows[0], "("))], file, number); call != "" {
			calls = append(calls, call)
		}
	}
	return calls
}
