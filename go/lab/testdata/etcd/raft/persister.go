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
func (p *Persister) Save(state, snapshot []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.state, p.snapshot = slices.Clone(state), slices.Clone(snapshot)
}

// Read returns both.
func (p *Persister) Read() (state, snapshot []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state, p.snapshot
}
