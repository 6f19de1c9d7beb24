package squall

import (
	"math/rand/v2"
	"runtime"
)

// A stream of its own, so that a choice changes none of a server's other random numbers. A boot seeds it.
var choices = rand.New(rand.NewPCG(0, 1))

// Choose returns a number below n, which follows from the seed. Use it where your library's contract leaves you a
// choice, such as the order of two writes. A hunt then tries them all.
func Choose(n int) int { return choices.IntN(n) }

// Yield may let other goroutines run first, as the seed says. Call it where your library calls you, or you call it.
func Yield() {
	for Choose(3) == 0 {
		runtime.Gosched()
	}
}

// ShuffleSelects makes the seed decide which of several ready cases each `select` takes. Call it in a boot.
//
// The runtime draws that from a sequence that is the same in all servers, so this skips a part of it.
func ShuffleSelects() {
	ready := make(chan struct{})
	close(ready)
	for range Choose(512) {
		select {
		case <-ready:
		case <-ready:
		}
	}
}
