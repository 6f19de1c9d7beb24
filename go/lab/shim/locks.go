// Package shim is called from the copy of a solution: by its locks, by its loops, and in place of functions
// that a module can't have.
package shim

import (
	"fmt"
	"path"
	"runtime"
	"strings"
)

// Hooks of the harness.
var (
	// Preempt may put the goroutine to sleep. It is called before a lock is taken and after one is released,
	// unless a guard is held.
	Preempt = func(isBeforeLock bool) {}
	// Unguarded is called when the last guard is released, with the place where the first was taken.
	Unguarded = func(*Site) {}
	// OnAssignment is called by [Assigned].
	OnAssignment = func(field string) {}
)

// Assigned is called after a statement that assigns to a field of this name, or to an element of it.
func Assigned(field string) { OnAssignment(field) }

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
	// OnRelease is called at each release, in place of the hooks. The persister's lock has it.
	OnRelease func()
}

// Guard makes the lock a guard.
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

// Taken is called when a goroutine has asked for the lock. It returns isTaken.
func (lock *Lock) Taken(isTaken bool) bool {
	if !isTaken {
		return false
	}
	lock.holders++
	if lock.isGuard {
		if Guards.Holders++; Guards.Holders == 1 {
			Guards.Taken = Here(2)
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
	if lock.isGuard {
		if Guards.Holders--; Guards.Holders == 0 {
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

// Here returns the site of its caller, without this number of calls.
func Here(skip int) (site Site) {
	runtime.Callers(2+skip, site[:])
	return site
}

var places = map[Site]string{}

// String names the solution's functions in the site, with file and line; empty if it has none.
func (site *Site) String() string {
	if site == nil {
		return ""
	}

	text, ok := places[*site]
	if !ok {
		var calls []string
		length := len(site)
		for length > 0 && site[length-1] == 0 {
			length--
		}
		frames := runtime.CallersFrames(site[:length])
		for more := length > 0; more && len(calls) < len(site); {
			var frame runtime.Frame
			frame, more = frames.Next()
			if call := Call(frame.Function, frame.File, frame.Line); call != "" {
				calls = append(calls, call)
			}
		}
		text = strings.Join(calls, ", from ")
		places[*site] = text
	}
	return text
}

// Call names a function of the solution with its place, as in `ticker (raft.go:12)`. It is empty for other
// functions, and for those that the compiler made.
func Call(function, file string, line int) string {
	if !strings.HasPrefix(file, Module+"/") ||
		strings.Contains(function, "wrap") && strings.ContainsAny(function[len(function)-1:], "0123456789") {
		return ""
	}
	_, name, _ := strings.Cut(path.Base(function), ".")
	if _, method, ok := strings.Cut(name, ")."); ok {
		name = method
	}
	name, _, _ = strings.Cut(name, ".func")
	return fmt.Sprintf("%s (%s:%d)", name, path.Base(file), line)
}
