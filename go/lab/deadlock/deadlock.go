// Package deadlock stands in for github.com/sasha-s/go-deadlock, which does not build for WebAssembly. The
// harness finds deadlocks itself.
package deadlock

import (
	"io"
	"time"

	"example.org/squall/go/lab/sync"
)

// These are the harness's own.
type (
	Cond      = sync.Cond
	Locker    = sync.Locker
	Map       = sync.Map
	Mutex     = sync.Mutex
	Once      = sync.Once
	RWMutex   = sync.RWMutex
	WaitGroup = sync.WaitGroup
)

// NewCond is the standard one.
func NewCond(lock Locker) *Cond { return sync.NewCond(lock) }

// Opts are ignored.
var Opts struct {
	Disable, DisableLockOrderDetection, PrintAllCurrentGoroutines bool
	DeadlockTimeout                                               time.Duration
	OnPotentialDeadlock                                           func()
	LogBuf                                                        io.Writer
}
