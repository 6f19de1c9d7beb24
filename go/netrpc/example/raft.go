// Package raft is a plain Raft on net/rpc, after figure 2 of the paper. It knows nothing of Squall, apart
// from the function in squall.go.
package raft

import (
	"math/rand/v2"
	"net"
	"net/rpc"
	"sync"
	"time"
)

const (
	heartbeat       = 50 * time.Millisecond
	electionTimeout = 150 * time.Millisecond
	nobody          = -1
)

type role int

const (
	follower role = iota
	candidate
	leader
)

// Entry is an entry of the log. That of a new leader has no command.
type Entry struct {
	Term    int
	Command string
}

// Node is one server.
type Node struct {
	mutex sync.Mutex
	me    int
	// The other nodes.
	peers []*peer
	apply func(command string)
	store *store

	currentTerm, votedFor int
	// It begins with a dummy, so that positions are indexes.
	log         []Entry
	role        role
	commitIndex int
	timer       *time.Timer
}

// Start starts a node that keeps its state in this file, and hands each committed command to apply.
func Start(me int, addresses []string, file string, apply func(command string)) (*Node, error) {
	node := &Node{me: me, apply: apply, votedFor: nobody, log: []Entry{{}}}
	for other, address := range addresses {
		if other != me {
			node.peers = append(node.peers, &peer{address: address, wake: make(chan struct{}, 1)})
		}
	}
	if err := node.restore(file); err != nil {
		return nil, err
	}

	if err := rpc.Register(node); err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", addresses[me])
	if err != nil {
		return nil, err
	}

	node.mutex.Lock()
	defer node.mutex.Unlock()
	node.timer = time.AfterFunc(randomTimeout(), node.campaign)
	go rpc.Accept(listener)
	return node, nil
}

func randomTimeout() time.Duration { return electionTimeout + rand.N(electionTimeout) }

func (node *Node) lastIndex() int { return len(node.log) - 1 }

func (node *Node) isMajority(count int) bool { return 2*count > len(node.peers)+1 }

// Follows a later term.
func (node *Node) noticeTerm(term int) {
	if term > node.currentTerm {
		node.currentTerm, node.votedFor, node.role = term, nobody, follower
	}
}
