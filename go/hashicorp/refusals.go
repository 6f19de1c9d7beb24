package main

import (
	"fmt"
	"slices"

	"example.org/squall/go"
	"github.com/hashicorp/raft"
)

// A request for a vote or a pre-vote.
type ballot struct {
	candidate squall.ID
	term      uint64
	isPreVote bool
}

// Notes a reason to refuse a request, if there is one. The library calls its observers just before it
// decides, whereas its state may have changed when the response is sent.
func (node *node) observe(observation *raft.Observation) bool {
	switch request := observation.Data.(type) {
	case raft.RequestVoteRequest:
		ballot := ballot{nodeID(raft.ServerID(request.ID)), request.Term, false}
		node.noteReason(ballot, position{request.LastLogTerm, request.LastLogIndex})
	case raft.RequestPreVoteRequest:
		ballot := ballot{nodeID(raft.ServerID(request.ID)), request.Term, true}
		node.noteReason(ballot, position{request.LastLogTerm, request.LastLogIndex})
	}
	return false
}

func (node *node) noteReason(ballot ballot, last position) {
	node.transport.isDeciding = true
	switch leader := node.leader(); {
	case !slices.Contains(node.libraryMembers().Voters, ballot.candidate):
		node.reasons[ballot] = nil
	case leader != 0 && leader != ballot.candidate:
		node.reasons[ballot] = new(squall.LeaderCurrent)
	case ballot.term < node.raft.CurrentTerm():
		node.reasons[ballot] = new(squall.TermPast)
	case !ballot.isPreVote && node.store.votes.voteTerm == ballot.term:
		node.reasons[ballot] = new(squall.Voted)
	case last.isBefore(node.memory.lastEntry()):
		node.reasons[ballot] = new(squall.LogBehind)
	}
}

// Tells Squall why the library has refused a vote. Squall has no word for a candidate that is no voter.
func (node *node) reportRefusal(ballot ballot) {
	why, hasReason := node.reasons[ballot]
	if why != nil {
		node.out.VoteRefused(ballot.candidate, ballot.isPreVote, *why)
	}
	if hasReason {
		node.out.Held(noNeedlessRefusals)
	} else if !node.store.isClosed {
		const words = "refused n%d for term %d, without another leader, another vote or a better log"
		node.out.Broken(noNeedlessRefusals, fmt.Sprintf(words, ballot.candidate, ballot.term))
	}
}
