package lab

import (
	"testing"
	"time"

	"example.org/squall/go/lab/shim"
)

func TestAShortSleepLastsLongerOnlyAfterAnIdleRound(t *testing.T) {
	var slept time.Duration
	poll := func(pause time.Duration) time.Duration {
		shim.Poll(0, func(pause time.Duration) { slept = pause }, pause)
		return slept
	}

	shim.Assigned("elapsed")
	busy, idle := poll(time.Millisecond), poll(time.Millisecond)
	if busy != time.Millisecond || idle <= busy {
		t.Errorf("a busy loop sleeps %v, and an idle one %v", busy, idle)
	}
	if long := poll(15 * time.Millisecond); long != 15*time.Millisecond {
		t.Errorf("a long sleep lasts %v", long)
	}
}
