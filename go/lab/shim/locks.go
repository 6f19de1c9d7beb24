// Package shim is called from the copy of a solution: by its locks, by its loops, and in place of functions
// that a module can't have.
package shim

import (
	"fmt"
	"path"
	"runtime"
	"strings"
	"time"
)

// Hooks of the harness.
var (
	// Preempt may put the goroutine to sleep. It is called before a lock is taken and after one is released,
	// unless a guard is held.
	Preempt = func(isBeforeLock bool) {}
	// OnBegin is called by [Begin].
	OnBegin = func() { Preempt(false) }
	// Unguarded is called when the last guard is released, with the place where the first was taken.
	Unguarded = func(*Site) {}
	// OnAssignment is called by [Assigned].
	OnAssignment = func(field string) {}
)

// Assigned is called after a statement that assigns to a field of this name, or to an element of it.
func Assigned(field string) {
	Activity++
	OnAssignment(field)
}

// Guards counts the holders of guards, the locks in the solution's Raft. While there is one, its state may be
// half changed.
var Guards struct {
	Holders int
	// Taken is where the first of these holders took its lock.
	Taken Site
}

// Lock is what the harness knows of a lock.
type Lock struct {
	holders int
	isGuard bool
	// Where and when its only holder has taken it.
	taken   Site
	takenAt time.Duration
	// The goroutines that wait for it, and meanwhile its number in [Contended].
	waiters int
	number  uint64
	// OnRelease is called at each release, in place of the hooks. The persister's lock has it.
	OnRelease func()
}

// Guard marks the lock as one that guards the Raft's state. Those who already hold it are counted too.
func (lock *Lock) Guard() {
	if !lock.isGuard {
		lock.isGuard = true
		Guards.Holders += lock.holders
	}
}

// BeforeLock is called before a goroutine asks for the lock.
func (lock *Lock) BeforeLock() {
	if Guards.Holders == 0 && lock.OnRelease == nil {
		Preempt(true)
	}
}

// Taken is called when a goroutine has tried to take the lock. It returns isTaken, for TryLock.
func (lock *Lock) Taken(isTaken bool) bool {
	if !isTaken {
		return false
	}

	// This function and the lock's own method stand above the solution's code.
	const harnessFrames = 2

	lock.holders++
	if Clock != NoClock {
		// One call is enough, and each more would slow down every lock.
		lock.taken, lock.takenAt = Site{}, Clock
		if lock.holders == 1 {
			runtime.Callers(1+harnessFrames, lock.taken[:1])
		}
	}
	if lock.isGuard {
		Guards.Holders++
		if Guards.Holders == 1 {
			Guards.Taken = Here(harnessFrames)
		}
	}
	return true
}

// Released is called when a goroutine has released the lock.
func (lock *Lock) Released() {
	lock.holders--
	if lock.OnRelease != nil {
		lock.OnRelease()
		return
	}

	// With the last guard released, the solution's state is whole, and the harness may read it.
	if lock.isGuard {
		Guards.Holders--
		if Guards.Holders == 0 {
			Unguarded(&Guards.Taken)
		}
	}
	if Guards.Holders == 0 {
		Preempt(false)
	}
}

// Module is the name of the Go module that holds the copy of the solution.
const Module = "solution"

// Site is the innermost calls of a goroutine.
type Site [3]uintptr

// Here returns the site of its caller, without the innermost skip calls.
func Here(skip int) (site Site) {
	// The stack begins with runtime.Callers and this function.
	const ownFrames = 2
	runtime.Callers(ownFrames+skip, site[:])
	return site
}

// Caller names the innermost function of the solution that has led here; empty if there is none.
func Caller() string {
	const deepest = 64

	for skip := range deepest {
		site := Here(skip)
		if calls := site.calls(); len(calls) > 0 {
			return calls[0]
		}
	}
	return ""
}

// The results of [Site.String], since it is slow to find the names of functions.
var places = map[Site]string{}

// String names the solution's functions in the site, with file and line; empty if it has none.
func (site *Site) String() string {
	if site == nil {
		return ""
	}

	text, isKnown := places[*site]
	if !isKnown {
		text = strings.Join(site.calls(), ", from ")
		places[*site] = text
	}
	return text
}

// Returns the solution's calls in the site, the innermost first.
func (site *Site) calls() (calls []string) {
	// A shallow stack leaves zeros at the end.
	length := len(site)
	for length > 0 && site[length-1] == 0 {
		length--
	}

	frames := runtime.CallersFrames(site[:length])
	hasMore := length > 0
	for hasMore && len(calls) < len(site) {
		var frame runtime.Frame
		frame, hasMore = frames.Next()
		if call := Call(frame.Function, frame.File, frame.Line); call != "" {
			calls = append(calls, call)
		}
	}
	return calls
}

// Call names a function of the solution with its place, as in `ticker (raft.go:12)`. It is empty for other
// functions, and for those that the compiler made.
func Call(function, file string, line int) string {
	if !strings.HasPrefix(file, Module+"/") || isWrapper(function) {
		return ""
	}

	// Of "solution/0.(*Raft).ticker.func1", drop the package, the receiver and the number of the closure.
	_, name, _ := strings.Cut(path.Base(function), ".")
	if _, method, hasReceiver := strings.Cut(name, ")."); hasReceiver {
		name = method
	}
	name, _, _ = strings.Cut(name, ".func")
	return fmt.Sprintf("%s (%s:%d)", name, path.Base(file), line)
}

// Whether the compiler has made this function for a go or defer statement, as in "Make.gowrap1".
func isWrapper(function string) bool {
	return strings.Contains(function, "wrap") && strings.ContainsAny(function[len(function)-1:], "0123456789")
}
