package shim

import "time"

// Clock is the simulated time of the present step. Only the harness of a package sets it, and only then do
// locks note who holds them.
var Clock = NoClock

// NoClock is the value of [Clock] in the lab.
const NoClock time.Duration = -1

// Await calls a function that may block, so that the stack of its goroutine shows since when.
func Await(block func()) { waitSince(Clock, 0, block) }

// WaitFrame begins the call in a stack whose first two arguments are the start of a wait, and the number of
// its lock or 0. Go tells nothing else of how long a goroutine has waited, and arguments cost no time.
const WaitFrame = "example.org/squall/go/lab/shim.waitSince("

//go:noinline
func waitSince(_ time.Duration, _ uint64, block func()) { block() }

// Contended has the locks for which goroutines wait, by their numbers. It is nil in the lab.
var Contended map[uint64]*Lock

var lastNumber uint64

// Await calls a function that takes the lock, as [Await] does.
func (lock *Lock) Await(take func()) {
	if Clock == NoClock || (lock.holders == 0 && lock.waiters == 0) {
		take()
		return
	}

	if lock.waiters++; lock.waiters == 1 {
		lastNumber++
		lock.number, Contended[lastNumber] = lastNumber, lock
	}
	waitSince(Clock, lock.number, take)
	if lock.waiters--; lock.waiters == 0 {
		delete(Contended, lock.number)
	}
}

// Holder says where and when the lock was taken. The place is empty if that is not known, as for a lock that
// several readers have shared.
func (lock *Lock) Holder() (place string, since time.Duration) {
	if lock.holders == 0 {
		return "", 0
	}
	return lock.taken.String(), lock.takenAt
}
