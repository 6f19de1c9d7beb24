package raft

import (
	"slices"
	"time"
)

// AppendRequest brings a leader's entries, or none.
type AppendRequest struct {
	Term, PreviousIndex, PreviousTerm, Commit int
	Entries                                   []Entry
}

// AppendReply answers it. Up to Commit the follower's log is sure to fit.
type AppendReply struct {
	Term, Commit int
	Success      bool
}

// Submit adds a command to the log, and returns false if the node does not lead.
func (node *Node) Submit(command string) bool {
	node.mutex.Lock()
	defer node.mutex.Unlock()
	if node.role == leader {
		node.add(command)
	}
	return node.role == leader
}

func (node *Node) lead() {
	node.role = leader
	for _, other := range node.peers {
		other.nextIndex, other.matchIndex = len(node.log), 0
		go node.replicate(other, node.currentTerm)
	}
	node.add("")
}

// Appends an entry. It is saved only when it is sent, so that commands share their syncs.
func (node *Node) add(command string) {
	node.log = append(node.log, Entry{node.currentTerm, command})
	for _, other := range node.peers {
		select {
		case other.wake <- struct{}{}:
		default:
		}
	}

	if len(node.peers) == 0 {
		node.save()
		node.commit(node.lastIndex())
	}
}

// Sends entries to a follower for as long as the node leads this term. Heartbeats don't wait for replies.
func (node *Node) replicate(other *peer, term int) {
	for {
		request, leads := node.nextRequest(other, term)
		if !leads {
			return
		}

		due, answered := time.After(heartbeat), make(chan struct{})
		go func() {
			if node.sendEntries(other, request) {
				close(answered)
			}
		}()

		select {
		case <-due:
		case <-answered:
			select {
			case <-due:
			case <-other.wake:
			}
		}
	}
}

func (node *Node) nextRequest(other *peer, term int) (_ AppendRequest, leads bool) {
	node.mutex.Lock()
	defer node.mutex.Unlock()
	if node.currentTerm != term {
		return AppendRequest{}, false
	}

	node.save()
	previous := other.nextIndex - 1
	other.nextIndex = len(node.log)
	entries := slices.Clone(node.log[previous+1:])
	return AppendRequest{term, previous, node.log[previous].Term, node.commitIndex, entries}, true
}

// Returns whether the follower has answered.
func (node *Node) sendEntries(other *peer, request AppendRequest) bool {
	var reply AppendReply
	if other.call("Node.AppendEntries", request, &reply) != nil {
		return false
	}

	node.mutex.Lock()
	defer node.mutex.Unlock()
	node.noticeTerm(reply.Term)
	switch {
	case node.currentTerm != request.Term:
	case reply.Success:
		other.matchIndex = max(other.matchIndex, request.PreviousIndex+len(request.Entries))
		node.countCopies(other.matchIndex)
	default:
		other.nextIndex = min(other.nextIndex, max(other.matchIndex, reply.Commit)+1)
	}
	return true
}

// Commits the last entry up to this one that a majority has, if it is of the leader's term.
func (node *Node) countCopies(index int) {
	for ; index > node.commitIndex && node.log[index].Term == node.currentTerm; index-- {
		copies := 1
		for _, other := range node.peers {
			if other.matchIndex >= index {
				copies++
			}
		}
		if node.isMajority(copies) {
			node.commit(index)
		}
	}
}

func (node *Node) commit(index int) {
	for node.commitIndex < index {
		node.commitIndex++
		if command := node.log[node.commitIndex].Command; command != "" {
			node.apply(command)
		}
	}
}

// AppendEntries handles the request of a leader.
func (node *Node) AppendEntries(request AppendRequest, reply *AppendReply) error {
	node.mutex.Lock()
	defer node.mutex.Unlock()
	node.noticeTerm(request.Term)
	reply.Term, reply.Commit = node.currentTerm, node.commitIndex
	if request.Term < node.currentTerm {
		return nil
	}

	node.role = follower
	node.timer.Reset(randomTimeout())
	index := request.PreviousIndex
	if index > node.lastIndex() || node.log[index].Term != request.PreviousTerm {
		return nil
	}

	for _, entry := range request.Entries {
		if index++; index > node.lastIndex() || node.log[index].Term != entry.Term {
			node.log = append(node.log[:index], entry)
			node.store.entries = min(node.store.entries, index)
		}
	}
	node.save()
	node.commit(min(request.Commit, index))
	reply.Success = true
	return nil
}
