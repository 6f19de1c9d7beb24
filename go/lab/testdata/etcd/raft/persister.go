package raft

import (
	"slices"
	"sync"
)

// Persister has the methods of the course's.
type Persister struct {
	mu              sync.Mutex
	state, snapshot []byte
}

// Save replaces state and snapshot at once.
func (it *Persister) Save(state, snapshot []byte) {
	it.mu.Lock()
	defer it.mu.Unlock()
	it.state, it.snapshot = slices.Clone(state), slices.Clone(snapshot)
}

// Read returns both.
func (it *Persister) Read() (state, snapshot []byte) {
	it.mu.Lock()
	defer it.mu.Unlock()
	return it.state, it.snapshot
}
