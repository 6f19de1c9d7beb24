package lab

// This file judges how a server answers a candidate, by the steps of RequestVote in figure 2.
//
// In a state, -1 stands for a term, vote or index that is absent or not known. The voter's states before and
// after a handler are known only if it ran alone, with no other code in between. [node.depart] records a step
// that the paper does not allow.

import (
	"fmt"
	"reflect"

	"example.org/squall/go"
	"example.org/squall/go/lab/shim"
)

// Judges what a request for votes says of the candidate's log. Returns false if it says too much.
func (n *node) judgeCandidate(layout *callLayout, args reflect.Value, site *shim.Site) bool {
	seen := &n.memory.state
	index, term := layout.LastIndex.number(args), layout.LastTerm.number(args)

	// Some solutions send the length of a log with a dummy, or give that dummy term 1.
	if index <= len(seen.log)+1 && term <= max(1, seen.lastTerm()) {
		return true
	}
	n.depart(logOverstated, site, "asks for votes with lastLogIndex %d and lastLogTerm %d, but its log %s",
		index, term, seen.describeLog())
	return false
}

// Judges the answer to a candidate. Returns whether it is a vote, and neither a refusal nor a pre-vote.
func (n *node) judgeVote(rpc *handled) bool {
	if !rpc.agrees {
		// A reply that can't be read never agrees, but it is no refusal either.
		if rpc.ranAlone() && rpc.layout.Agrees.Path != nil {
			n.out.VoteRefused(squallID(rpc.from), false, whyRefused(rpc, rpc.before))
		}
		return false
	}

	// Where one method serves for pre-votes too, only a change of the voter's state proves a vote.
	before, after := rpc.before, rpc.after
	isNewVote := rpc.ranAlone() && after.term == rpc.term && after.vote == rpc.from && before.vote != rpc.from
	mayBePreVote := rpc.layout.hasPreVotes && !isNewVote
	if rpc.term <= 0 || mayBePreVote {
		return false
	}

	n.story.add(event{
		kind: voteEvent,
		term: rpc.term,
		text: fmt.Sprintf("grants its vote to %s in term %d", server(rpc.from), rpc.term),
	})
	n.story.mark(grantsVote(rpc.from))

	// The harness keeps its own note of the last vote, so a second vote shows even across a restart.
	stored := &n.storage
	if stored.VoteTerm == rpc.term && stored.Vote != rpc.from {
		n.depart(secondVote, nil, "votes for %s in term %d, in which it has voted for %s",
			server(rpc.from), rpc.term, server(stored.Vote))
		if rpc.ranAlone() && before.term == rpc.term && before.vote == stored.Vote {
			n.story.note("its state still had that vote when the request came")
		}
	} else if rpc.ranAlone() {
		n.judgeVoter(rpc)
	}

	n.promiseVote(rpc.term, rpc.from)
	return true
}

// Judges a granted vote by the voter's state before and after the handler. Reports only the first fault.
func (n *node) judgeVoter(rpc *handled) {
	before, after, saved := rpc.before, rpc.after, &n.storage.atSave
	candidate := rpc.envelope
	hasOlderTerm := candidate.LastTerm < before.lastTerm()
	isShorter := candidate.LastTerm == before.lastTerm() && candidate.LastIndex < len(before.log)

	// The field may be left over from an earlier term, so the server also has to have asked for votes.
	hasOwnVote := rpc.term == before.term && before.vote == n.me && n.elections.campaignedIn == rpc.term

	switch {
	// The server should have refused.
	case rpc.term < before.term:
		n.depart(staleVote, nil, "votes for %s in term %d, but is in term %d",
			server(rpc.from), rpc.term, before.term)
	case hasOwnVote && rpc.from != n.me:
		n.depart(secondVote, nil, "votes for %s in term %d, in which it has voted for itself",
			server(rpc.from), rpc.term)
	case candidate.HasLast && (hasOlderTerm || isShorter):
		n.depart(voteForOldLog, nil, "votes for %s, whose log %s, although its own log %s",
			server(rpc.from), describeEnd(candidate.LastIndex, candidate.LastTerm), before.describeLog())

	// The vote is right, but the server will not remember it.
	case after.term < rpc.term:
		n.depart(laterTermUnseen, nil, "votes in term %d, but stays in term %d", rpc.term, after.term)
	case n.layout.Vote != nil && after.vote != rpc.from:
		n.noteErasedVote(rpc.term)
		n.depart(voteUnrecorded, nil, "votes for %s, but afterwards its state has %s",
			server(rpc.from), describeVote(after.vote))
	case n.crashes && (saved.term != after.term || saved.vote != after.vote):
		n.depart(unsaved, nil, "votes for %s in term %d, but %s",
			server(rpc.from), rpc.term, n.storage.describeSavedVote())
	}
}

// Returns the likely reason why a server in this state has refused its vote. The reply names none, so the
// candidate's log is blamed if neither the term nor an earlier vote explains the refusal.
func whyRefused(rpc *handled, before *state) squall.Why {
	switch {
	case rpc.term < before.term:
		return squall.TermPast
	case rpc.term == before.term && before.vote >= 0 && before.vote != rpc.from:
		return squall.Voted
	}
	return squall.LogBehind
}
