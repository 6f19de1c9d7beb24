package main

import (
	"sync"
	"time"

	"example.org/squall/go"
)

// A mishap is a stall or an error that a knob allows. Squall does not know of it, and expects a cluster to
// work once its own faults have ended. So a quiet time follows each, in which the cluster makes up for it.
type mishap struct {
	// It happens at one in so many occasions; never if this is 0.
	odds int
	// The longest stall, or the quiet time after an error.
	span       time.Duration
	quietUntil time.Time
	// Begins a shutdown that waits for such an occasion.
	shutDown func()
}

// The mishaps of this server. None happens during its boot, which can't wait.
var mishaps struct {
	threads, machine, calls, reads, writes mishap
	// A lone voter does not stall. It commits a change in the step in which the new members begin to count,
	// and Squall can see that order only if the entry is applied in this step too.
	isLoneVoter bool
}

// The time of a shutdown that may pass before it begins, and then in one stall. It has 10 ms in all.
const shutdownPatience = 4 * time.Millisecond

func allowMishaps(options *squall.Options) {
	allow := func(isOn bool, odds int, span time.Duration) mishap {
		if !isOn {
			return mishap{}
		}
		return mishap{odds: odds, span: span}
	}
	timeout := options.ElectionLeast
	mishaps.threads = allow(knobs.slowThreads, 16, timeout/8)
	mishaps.machine = allow(knobs.slowMachine, 2, timeout/8)
	mishaps.calls = allow(knobs.failingCalls, 16, timeout)
	mishaps.reads = allow(knobs.failingReads, 3, 2*timeout)
	mishaps.writes = allow(knobs.failingWrites, 8, 2*timeout)
}

func (mishap *mishap) isDue() bool {
	return mishap.odds > 0 && squall.Choose(mishap.odds) == 0 && !time.Now().Before(mishap.quietUntil)
}

// Whether the error happens now.
func (mishap *mishap) strikes() bool {
	if !mishap.isDue() {
		return false
	}
	mishap.quietUntil = time.Now().Add(mishap.span)
	return true
}

// May let other goroutines run first, and may let time pass. Stalls take at most a quarter of the time.
func (mishap *mishap) stall() {
	squall.Yield()
	defer block()()

	if mishap.shutDown != nil && squall.Choose(3) > 0 {
		mishap.shutDown()
		if mishap.odds > 0 {
			time.Sleep(shutdownPatience >> squall.Choose(4))
		}
	} else if mishap.isDue() && !mishaps.isLoneVoter {
		length := mishap.span >> squall.Choose(5)
		mishap.quietUntil = time.Now().Add(4 * length)
		time.Sleep(length)
	}
}

// Marks a place where the library calls the application, or is called by it.
func yield() { mishaps.threads.stall() }

// Begins a shutdown within a moment, and during a call by the library if there is one. That of an idle
// library tests little.
func shutDownSoon(shutDown func()) {
	awaited := &mishaps.threads
	if !knobs.slowThreads || knobs.slowMachine && squall.Choose(2) == 0 {
		awaited = &mishaps.machine
	}

	awaited.shutDown = sync.OnceFunc(func() {
		awaited.shutDown = nil
		shutDown()
	})
	time.AfterFunc(shutdownPatience, awaited.shutDown)
}
