package lab

import (
	"slices"
	"testing"
)

const someStacks = `goroutine 1 [running]:
example.org/squall/go/lab.(*node).tellGoroutines(0x1)
	example.org/squall/go/lab/blocked.go:10 +0x1

goroutine 2 [sync.Mutex.Lock]:
solution/0.(*Raft).GetState(0x1)
	solution/0/raft.go:20 +0x1

goroutine 3 [select]:
example.org/squall/go/lab.(*node).await(0x1)
	example.org/squall/go/lab/network.go:30 +0x1
solution/0.(*Raft).send(0x1)
	solution/0/raft.go:40 +0x1
solution/0.(*Raft).ticker.func1()
	solution/0/raft.go:50 +0x1
created by solution/0.(*Raft).ticker in goroutine 9
	solution/0/raft.go:49 +0x1

goroutine 4 [sync.Mutex.Lock]:
solution/0.(*Raft).GetState(0x1)
	solution/0/raft.go:20 +0x1
solution/0.Make.gowrap1()
	solution/0/raft.go:60 +0x1
`

func TestGoroutinesAreGroupedByWhereTheyWaitInTheSolution(t *testing.T) {
	wanted := []string{
		"1 waiting for a reply in send (raft.go:40), from ticker (raft.go:50)",
		"2 waiting for a lock in GetState (raft.go:20)",
	}
	var lines []string
	for _, group := range waitingGoroutines(someStacks) {
		lines = append(lines, group.String())
	}
	if !slices.Equal(lines, wanted) {
		t.Errorf("the goroutines are described as %q", lines)
	}
}
