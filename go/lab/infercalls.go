package lab

import (
	"slices"
	"strings"

	"example.org/squall/go"
)

var (
	previousNames     = []string{"prevlogindex", "prelogindex", "previndex", "prevlogidx"}
	previousTermNames = []string{"prevlogterm", "prelogterm", "prevterm"}
	agreesNames       = []string{"votegranted", "granted", "success"}
)

// The least share of pre-votes among the requests of a method that serves for votes, too.
const somePreVotes = 0.3

// Finds what an RPC is for, and where its request and its reply have the fields of figure 2.
func (in *inference) inferCall(calls *callSamples) *callLayout {
	function, found := calls.function(), in.found
	layout := &callLayout{Function: function}

	term := first(calls.requests.equalTo(trueTerm, 0, nearlyAlways))
	if term == "" && function == squall.RequestVote {
		// Requests for a pre-vote name the next term.
		if term = first(calls.requests.equalTo(trueTerm, 1, somePreVotes)); term != "" {
			found.HasPreVotes = true
		}
	}
	if term == "" || in.isFaulty && !found.HasPreVotes {
		term = in.bestFit(calls.requests, trueTerm, nearlyAlways, termNames)
	}

	layout.Term = parsePath(term)

	if path, value := calls.agreement(function); path != "" && path != term {
		layout.Agrees = flag{parsePath(path), value}
	}
	if function == squall.AppendEntries {
		in.inferEntries(layout, calls.requests)
	}
	return layout
}

// Returns what the method is for.
func (calls *callSamples) function() squall.Function {
	switch {
	case calls.hasCommand:
		return squall.AppendEntries
	case calls.hasSnapshot:
		return squall.InstallSnapshot
	case calls.byOthers > calls.byLeaders && len(calls.replies.where(isAgreeing, 1)) > 0:
		return squall.RequestVote
	case calls.byOthers > calls.byLeaders:
		return squall.PreVote
	}
	return squall.Heartbeat
}

// Returns the field of a reply that grants the vote or accepts the entries, and its value if it does.
func (calls *callSamples) agreement(function squall.Function) (path string, value int) {
	if path, value = calls.replies.flagFor(isAgreeing, true); path != "" {
		return path, value
	}

	// A faulty handler may agree to a stale request, or refuse a good one.
	all := slices.Concat(calls.replies, calls.mismatches)
	if function == squall.RequestVote || function == squall.AppendEntries {
		for _, path := range withName(calls.emptyReply.paths, agreesNames) {
			if calls.emptyReply.isBool(path) {
				return path, 1
			}
		}
	}

	// A number needs more proof: a hint for the leader may be set only in some refusals.
	if function == squall.RequestVote || len(calls.mismatches) > 0 {
		return all.flagFor(isAgreeing, false)
	}
	return "", 0
}

// Finds the entries in requests, and the index and term of the entry before them.
func (in *inference) inferEntries(layout *callLayout, requests sampleList) {
	for _, path := range requests.paths() {
		list, holdsEntries := in.entriesIn(requests, path)
		if !holdsEntries {
			continue
		}
		layout.Entries = list.layout()

		// The leader's commit index is often the previous index, and its term the previous term.
		others := requests.without(func(path string) bool {
			return path == layout.Term.String() || strings.Contains(strings.ToLower(path), "commit")
		})
		for _, request := range others {
			if index, isKnown := in.firstIndexOf(request, list); isKnown {
				request.truths[previousIndex] = index - 1
			}
		}
		in.markPreviousTerms(others)
		layout.PreviousTerm = parsePath(in.bestFit(others, previousEntryTerm, always, previousTermNames))
		layout.Previous = in.inferPrevious(others)
		return
	}
}

func (in *inference) inferPrevious(requests sampleList) path {
	if path := in.bestFit(requests, previousIndex, always, previousNames); path != "" {
		return parsePath(path)
	}

	// A solution that counts its entries from 0 sends -1 with the first of them.
	for _, request := range requests.with(previousIndex) {
		request.truths[previousIndex]--
	}
	path := in.bestFit(requests, previousIndex, always, previousNames)
	if requests.where(previousIndex, -1).hits(path, previousIndex, 0) > 0 {
		return parseIndexFromZero(path)
	}
	return nil
}

// Marks each request with the term of its previous entry, if that is a command and no other had its index.
func (in *inference) markPreviousTerms(requests sampleList) {
	applied := in.members[0].entries
	for _, request := range requests.with(previousIndex) {
		var terms []int
		index := request.truths[previousIndex]
		for _, known := range in.commands {
			if known.index == index {
				terms = append(terms, known.term)
			}
		}

		// An entry that the solution has added by itself may have replaced the command.
		isCommitted := index > 0 && index <= len(applied) && applied[index-1].command > firstCommand
		isUnapplied := in.isFaulty && index > len(applied)
		if len(terms) == 1 && (isCommitted || isUnapplied) {
			request.truths[previousEntryTerm] = terms[0]
		}
	}
}
