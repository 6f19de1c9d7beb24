package lab

// This file reads Go's stacks, to tell where the goroutines of a solution or a package wait.

import (
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/squall/go/lab/shim"
)

const (
	waitingForLock       = "waiting for a lock"
	sendingOnChannel     = "sending on a channel"
	waitingForConnection = "serving connections"
)

// How Go's name for the state of a goroutine begins, and what a report says for it.
var waits = []struct{ prefix, words string }{
	{"sync.Mutex", waitingForLock},
	{"sync.RWMutex", waitingForLock},
	{"semacquire", waitingForLock},
	{"sync.Cond", "waiting for a condition"},
	{"sync.WaitGroup", "waiting for a WaitGroup"},
	{"chan send", sendingOnChannel},
	{"chan receive", "receiving from a channel"},
	{"select", "waiting in a select"},
	{"sleep", "sleeping"},
}

// Go calls a wait in these functions a select or a sleep, but the solution has written neither.
var waitsInHarness = []struct{ function, words string }{
	{"lab.(*node).await", "waiting for a reply"},
	{"shim.Round", "spinning in a loop"},
	{"go.(*Effects).Wait", "waiting for the disk"},
	{"netrpc/rpc.(*Client).send", "waiting for room to send"},
	{"netrpc/rpc.(*Client).Call", "waiting for a reply"},
	{"netrpc/rpc.DialHTTPPath", "dialling"},
	{"netrpc/tcp.(*Dialer).DialContext", "dialling"},
	{"netrpc/tcp.(*TCPListener).AcceptTCP", waitingForConnection},
	{"netrpc/tcp.(*TCPConn).Receive", waitingForConnection},
}

// The goroutines that wait in the same way at the same place.
type waitingGroup struct {
	count       int
	what, place string
	// When the first began to wait, or [shim.NoClock]; and the number of its lock, or 0.
	since time.Duration
	lock  uint64
}

// String gives a line such as "2 sleeping in ticker (raft.go:12)".
func (group *waitingGroup) String() string {
	return fmt.Sprint(group.count, " ", group.what, " in ", group.place)
}

// Returns the stacks of all goroutines, or of the oldest if they are very many.
func allStacks() string {
	const bytesOfEach, leastBytes, mostBytes = 1 << 10, 1 << 20, 32 << 20

	stacks := make([]byte, min(leastBytes+bytesOfEach*runtime.NumGoroutine(), mostBytes))
	return string(stacks[:runtime.Stack(stacks, true)])
}

// Groups the goroutines in the output of runtime.Stack by where they wait in the solution.
func waitingGoroutines(stacks string) (groups []*waitingGroup) {
	const mostCalls = 3

	for stack := range strings.SplitSeq(stacks, "\n\n") {
		rows := strings.Split(stack, "\n")
		calls := callsIn(rows[1:])
		if len(calls) == 0 {
			// The goroutine runs no code of the solution.
			continue
		}

		found := &waitingGroup{count: 1, what: describeWait(stack)}
		found.place = strings.Join(calls[:min(len(calls), mostCalls)], ", from ")
		found.since, found.lock = startOfWait(stack)

		isAlike := func(other *waitingGroup) bool {
			return other.what == found.what && other.place == found.place && other.lock == found.lock
		}
		if at := slices.IndexFunc(groups, isAlike); at >= 0 {
			groups[at].count++
			groups[at].since = min(groups[at].since, found.since)
		} else {
			groups = append(groups, found)
		}
	}

	// Goroutines that wait for a lock come last, since they mostly wait for one of the others.
	slices.SortStableFunc(groups, func(a, b *waitingGroup) int {
		return strings.Count(a.what, waitingForLock) - strings.Count(b.what, waitingForLock)
	})
	return groups
}

// Reads the arguments of a stack's [shim.WaitFrame], if it has one.
func startOfWait(stack string) (since time.Duration, lock uint64) {
	_, call, _ := strings.Cut(stack, shim.WaitFrame)
	arguments := strings.SplitN(call, ", ", 3)
	if len(arguments) < 3 {
		return shim.NoClock, 0
	}

	start, _ := strconv.ParseUint(strings.TrimSuffix(arguments[0], "?"), 0, 64)
	lock, _ = strconv.ParseUint(strings.TrimSuffix(arguments[1], "?"), 0, 64)
	return time.Duration(start), lock
}

// Says what a goroutine waits for. Its stack begins with a row such as "goroutine 7 [chan send]:".
func describeWait(stack string) string {
	for _, wait := range waitsInHarness {
		if strings.Contains(stack, wait.function) {
			return wait.words
		}
	}

	header, _, _ := strings.Cut(stack, "\n")
	_, status, _ := strings.Cut(header, "[")
	for _, wait := range waits {
		if strings.HasPrefix(status, wait.prefix) {
			return wait.words
		}
	}
	return "running"
}

// Returns the solution's calls in the stack of one goroutine, the innermost first. Each call has two rows:
//
//	solution/0.(*Raft).ticker(0x1400)
//		solution/0/raft.go:12 +0x1c
func callsIn(rows []string) (calls []string) {
	for ; len(rows) >= 2 && !strings.HasPrefix(rows[0], "created by"); rows = rows[2:] {
		beforeArguments := max(0, strings.LastIndex(rows[0], "("))
		function := rows[0][:beforeArguments]

		place, _, _ := strings.Cut(strings.TrimSpace(rows[1]), " +0x")
		file, digits, _ := strings.Cut(place, ":")
		line, _ := strconv.Atoi(digits)

		if call := shim.Call(function, file, line); call != "" {
			calls = append(calls, call)
		}
	}
	return calls
}
