// Package sync stands in for the standard one. A module never preempts a goroutine, so its locks do.
package sync

import (
	"sync"

	"example.org/squall/go/lab/shim"
)

// These are the standard ones.
type (
	Cond      = sync.Cond
	Locker    = sync.Locker
	Map       = sync.Map
	Once      = sync.Once
	Pool      = sync.Pool
	WaitGroup = sync.WaitGroup
)

// NewCond is the standard one.
func NewCond(lock Locker) *Cond { return sync.NewCond(lock) }

// OnceFunc is the standard one.
func OnceFunc(function func()) func() { return sync.OnceFunc(function) }

// OnceValue is the standard one.
func OnceValue[Value any](function func() Value) func() Value { return sync.OnceValue(function) }

// OnceValues is the standard one.
func OnceValues[One, Other any](function func() (One, Other)) func() (One, Other) {
	return sync.OnceValues(function)
}

// Mutex is a lock that the harness watches.
type Mutex struct {
	watch shim.Lock
	lock  sync.Mutex
}

// Lock takes the lock.
func (mutex *Mutex) Lock() {
	mutex.watch.BeforeLock()
	mutex.watch.Await(mutex.lock.Lock)
	mutex.watch.Taken(true)
}

// TryLock takes the lock if it is free.
func (mutex *Mutex) TryLock() bool { return mutex.watch.Taken(mutex.lock.TryLock()) }

// Unlock releases the lock.
func (mutex *Mutex) Unlock() {
	mutex.lock.Unlock()
	mutex.watch.Released()
}

// RWMutex is a lock for readers and writers that the harness watches.
type RWMutex struct {
	watch shim.Lock
	lock  sync.RWMutex
}

// Lock takes the lock for writing.
func (mutex *RWMutex) Lock() {
	mutex.watch.BeforeLock()
	mutex.watch.Await(mutex.lock.Lock)
	mutex.watch.Taken(true)
}

// TryLock takes the lock for writing if it is free.
func (mutex *RWMutex) TryLock() bool { return mutex.watch.Taken(mutex.lock.TryLock()) }

// Unlock releases the lock of a writer.
func (mutex *RWMutex) Unlock() {
	mutex.lock.Unlock()
	mutex.watch.Released()
}

// RLock takes the lock for reading.
func (mutex *RWMutex) RLock() {
	mutex.watch.BeforeLock()
	mutex.watch.Await(mutex.lock.RLock)
	mutex.watch.Taken(true)
}

// TryRLock takes the lock for reading if no writer has it.
func (mutex *RWMutex) TryRLock() bool { return mutex.watch.Taken(mutex.lock.TryRLock()) }

// RUnlock releases the lock of a reader.
func (mutex *RWMutex) RUnlock() {
	mutex.lock.RUnlock()
	mutex.watch.Released()
}

// RLocker returns the readers' side of the lock.
func (mutex *RWMutex) RLocker() Locker { return (*readers)(mutex) }

type readers RWMutex

func (mutex *readers) Lock()   { (*RWMutex)(mutex).RLock() }
func (mutex *readers) Unlock() { (*RWMutex)(mutex).RUnlock() }
