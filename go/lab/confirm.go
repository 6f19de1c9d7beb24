package lab

// The survey only guesses which fields hold the state. This file holds those guesses against what a server
// itself sends and applies. A field that disagrees is not read, since it would accuse correct code.
//
// The first half checks the samples of the survey. The second half watches a server in a run, and tells
// Squall of a doubt. Squall then begins the part again without that field.

import (
	"fmt"
	"slices"
)

// Whether a field already stands for another part of the state.
func (in *inference) isTaken(name string) bool {
	found := &in.found.Layout
	taken := []path{found.Term, found.Vote}
	if !found.Base.IsInEntry {
		taken = append(taken, found.Base.Path)
	}

	wanted := parsePath(name).String()
	isWanted := func(other path) bool { return other != nil && other.String() == wanted }
	return slices.ContainsFunc(taken, isWanted)
}

// Whether a field only ever holds the number of a server plus this offset, or one other value for "none".
// A counter equals a vote now and then, but it grows on.
func (in *inference) holdsOnlyServers(path string, offset int) bool {
	others := map[int]bool{}
	for _, server := range in.servers {
		if number := server.numbers[path]; number < offset || number >= offset+len(in.members) {
			others[number] = true
		}
	}

	// The zero value may stand for "none" too, until the field is first set.
	delete(others, 0)
	return len(others) <= 1
}

// A server that still has replaced entries in a list, with the request for votes that it sent then.
type leftovers struct{ server, request *sample }

// Whether the server's log ends before its list does, as it does if another field holds its length.
//
// A follower that fails to delete entries has them in its list too. But it counts them when it campaigns.
func (in *inference) endsBeforeItsList(log entryList, dummies int) bool {
	seen := in.samples.leftovers
	if seen == nil {
		return false
	}

	// Solutions count their entries from 0 or from 1, and some send the length.
	lastIndex := len(seen.server.lists[log.path]) - dummies
	for _, number := range seen.request.numbers {
		if number >= lastIndex-1 && number <= lastIndex+1 {
			return false
		}
	}
	return true
}

// Whether a reply has this value also where the entries were refused, while another field tells the two
// apart. A Success that only means "your term is right" is like that.
func (calls *callSamples) hidesRefusals(path string, value int) bool {
	mismatches := calls.mismatches
	if len(mismatches) == 0 || mismatches.countWith(path, value) < len(mismatches) {
		return false
	}

	other, _ := slices.Concat(calls.replies.where(isAgreeing, 1), mismatches).flagFor(isAgreeing, anyNumber)
	return other != ""
}

// What a server has shown of its commit index in this life.
type commitWitness struct {
	// The highest value of the field.
	highest int
	// The index of the last command on applyCh, now and at the last check.
	applied, appliedEarlier int
}

// Tells Squall that a field disagrees with what the server does.
func (n *node) doubt(what stateField, format string, args ...any) {
	n.story.counts = append(n.story.counts,
		event{kind: eventKind("doubt " + what), text: fmt.Sprintf(format, args...)})
}

// Checks that the commit index has reached what was applied. Some solutions raise it only after they have
// applied, so it has until the next check for that.
func (n *node) confirmCommit() {
	witness := &n.commitWitness
	if n.now < n.service.pausedUntil {
		// The solution may be waiting in the middle of a batch.
		witness.appliedEarlier = 0
		return
	}

	hasApplied := witness.appliedEarlier > 0
	if n.layout.Commit != nil && hasApplied && witness.highest < witness.appliedEarlier {
		n.doubt(commitField, "a server applied index %d, while that field was at most %d",
			witness.appliedEarlier, witness.highest)
	}
	witness.appliedEarlier = witness.applied
}

// Checks that the log ends with entries of the leader's term once Start has taken a command.
func (n *node) confirmEndOfLog(command int, started position) {
	seen := &n.memory.state
	isInLog := started.index > 0 && started.index <= len(seen.log) &&
		seen.log[started.index-1] == entry{started.term, command}

	if isInLog && seen.lastTerm() < started.term {
		n.doubt(logField, "Start put a command at index %d, while that field went on to index %d",
			started.index, len(seen.log))
	}
}
