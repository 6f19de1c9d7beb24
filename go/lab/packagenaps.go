package lab

// A loop of a package that spins looks at its state after each input, and otherwise only for its timeouts.
// Naps of one length would spend most of a run on idle rounds, so they grow while nothing happens.

import (
	"math/rand/v2"
	"time"

	"example.org/squall/go"
	"example.org/squall/go/lab/shim"
)

// The bounds of a nap's full length.
const (
	shortestNap = 10 * time.Millisecond
	longestNap  = 100 * time.Millisecond
)

// The naps of one node.
type naps struct {
	chance *rand.Rand
	// The value of [shim.Activity], and since when it has had that.
	activity   int
	quietSince time.Time
	// Closing it ends all naps; nil if none has begun since.
	ended chan struct{}
}

// Takes a nap. Setting a timeout counts as activity, so a long one is noticed at most a quarter late.
func (all *naps) take() {
	if all.activity != shim.Activity || all.quietSince.IsZero() {
		all.activity, all.quietSince = shim.Activity, time.Now()
	}
	if all.ended == nil {
		all.ended = make(chan struct{})
	}

	// Followers that have heard the same heartbeat must not wake together, or their votes would split.
	full := min(max(time.Since(all.quietSince)/4, shortestNap), longestNap)
	timer := time.NewTimer(full - time.Duration(all.chance.Int64N(int64(full/2))))
	select {
	case <-timer.C:
	case <-all.ended:
		timer.Stop()
	}
}

// A node whose inputs end its naps.
type nappingNode struct {
	squall.Node
	squall.Settler
	naps *naps
}

// Step implements [squall.Node]. The loops wake last, so that they see what the input has changed.
func (n nappingNode) Step(now time.Duration, input squall.Input, out *squall.Effects) {
	shim.Clock = now
	n.Node.Step(now, input, out)

	if _, isTimer := input.(squall.Wake); !isTimer && n.naps.ended != nil {
		squall.Settle()
		close(n.naps.ended)
		n.naps.ended = nil
	}
}
