package shim

import "time"

// Time stands still while a goroutine runs, so a loop that waits without sleeping would never end. Such a
// loop is put to sleep.
const (
	// A loop spins if it makes this many rounds twice at one instant.
	manyRounds = 10_000
	// The same for a loop that is known to spin.
	fewRounds = 2
	nap       = 5 * time.Millisecond
)

// What is known of one loop of the solution.
type loop struct {
	// The rounds since the clock was last checked, and what it showed then.
	rounds  int
	checked time.Time
	// Whether the loop has spun since it was entered, whether it ever has, and whether it was declared to.
	spins, hasSpun, isDeclared bool
	// The value of [Activity] when it last went to sleep in [Poll].
	activity int
}

var loops []loop

// Returns the loop with this number, and makes room for it if it is new.
func loopAt(number int) *loop {
	for len(loops) <= number {
		loops = append(loops, loop{})
	}
	return &loops[number]
}

// Round is called at the top of each loop that has no more than a condition. The loops of a solution are
// numbered from 0.
func Round(number int) {
	// Reading the clock is slow, so most rounds are only counted.
	loop := loopAt(number)
	loop.rounds++
	if loop.rounds < fewRounds || (loop.rounds < manyRounds && !loop.spins) {
		return
	}

	now := time.Now()
	isSameInstant := now.Equal(loop.checked)
	loop.rounds = 0
	loop.checked = now

	// No time has passed in all these rounds, so the loop waits for something without sleeping.
	if isSameInstant {
		loop.spins, loop.hasSpun = true, true
		Nap()
	}
}

// Nap puts a loop that spins to sleep.
var Nap = func() { time.Sleep(nap) }

// Enter is called before such a loop, except in the lab. Under heavy load a short loop that is entered again
// and again makes many rounds at one instant, but it does not spin.
func Enter(number int) {
	if entered := loopAt(number); !entered.isDeclared {
		entered.rounds, entered.checked, entered.spins = 0, time.Time{}, false
	}
}

// KeepAwake says that work was done. A loop that applies one entry in each round must not nap between them.
func KeepAwake() {
	Activity++
	for number := range loops {
		loops[number].rounds = 0
	}
}

// Activity counts the solution's assignments to fields, and its RPCs.
var Activity int

// Idle loops wake only this often, and all at the same instant, which counts from firstPoll.
const idlePeriod = 10 * time.Millisecond

var firstPoll time.Time

// Poll replaces time.Sleep in a loop that may only wait for something to happen. If nothing has happened in
// its last round, a short sleep lasts longer, as it may on a busy machine. Most of a run would otherwise go
// into such rounds.
func Poll(number int, sleep func(time.Duration), pause time.Duration) {
	loop := loopAt(number)
	isIdle := loop.activity == Activity
	loop.activity = Activity

	if isIdle && 0 < pause && pause < idlePeriod {
		now := time.Now()
		if firstPoll.IsZero() {
			firstPoll = now
		}
		pause = max(pause, idlePeriod-now.Sub(firstPoll)%idlePeriod)
	}
	sleep(pause)
}

// Begin is called first in each function literal that a go statement starts. Without it goroutines would
// always begin in their order.
func Begin() { OnBegin() }

// Spinning returns the numbers of the loops that spin.
func Spinning() (numbers []int) {
	for number, loop := range loops {
		if loop.hasSpun {
			numbers = append(numbers, number)
		}
	}
	return numbers
}

// Spins declares that a loop spins, which saves the time to find that out.
func Spins(number int) {
	loop := loopAt(number)
	loop.spins, loop.isDeclared = true, true
}
