package lab

// This file finds what each RPC of the solution is for, and where it has the fields of figure 2. It goes by
// the requests and replies that the survey has sampled. Each is labelled with truths, such as the term of its
// sender, and the field that equals a truth is the one to find. An empty path means that there is none.

import (
	"slices"

	"example.org/squall/go"
)

var (
	previousNames     = []string{"prevlogindex", "prelogindex", "previndex", "prevlogidx"}
	previousTermNames = []string{"prevlogterm", "prelogterm", "prevterm"}
	lastIndexNames    = []string{"lastlogindex", "lastlogidx", "lastindex"}
	lastTermNames     = []string{"lastlogterm", "lastterm"}
	agreesNames       = []string{"votegranted", "granted", "success"}
)

// The least share of pre-votes among the requests of a method that serves for votes, too.
const somePreVotes = 0.3

// Finds what an RPC is for, and where its request and its reply have the fields of figure 2.
func (in *inference) inferCall(calls *callSamples) *callLayout {
	function := calls.function()
	term := in.termOfRequests(calls, function)
	layout := &callLayout{Function: function, Term: parsePath(term)}

	// The term in a reply may differ between refusals and agreements, but it is not the answer.
	if path, value := calls.agreement(function); path != "" && path != term {
		if !calls.hidesRefusals(path, value) {
			layout.Agrees = flag{parsePath(path), value}
		}
	}
	if function == squall.RequestVote {
		layout.LastIndex = parsePath(first(withName(calls.requests.paths(), lastIndexNames)))
		layout.LastTerm = parsePath(first(withName(calls.requests.paths(), lastTermNames)))
	}
	if function == squall.AppendEntries {
		in.inferEntries(layout, calls.requests)
	}
	return layout
}

// Returns the field of a request that holds the term, and notes if the method serves for pre-votes.
func (in *inference) termOfRequests(calls *callSamples, function squall.Function) string {
	term := first(calls.requests.equalTo(trueTerm, 0, nearlyAlways))

	// Requests for a pre-vote name the term after their sender's.
	if term == "" && function == squall.RequestVote {
		term = first(calls.requests.equalTo(trueTerm, 1, somePreVotes))
		if term != "" {
			in.found.HasPreVotes = true
		}
	}

	// Where the values prove nothing, or may be spoilt by a bug, the name counts too.
	if term == "" || (in.isFaulty && !in.found.HasPreVotes) {
		term = in.bestFit(calls.requests, trueTerm, nearlyAlways, termNames)
	}
	return term
}

// Returns what the method is for, going by what its requests carry and who sends them.
func (calls *callSamples) function() squall.Function {
	isFromCandidates := calls.byOthers > calls.byLeaders
	hasGrantedVotes := len(calls.replies.where(isAgreeing, 1)) > 0

	switch {
	case calls.hasCommand:
		return squall.AppendEntries
	case calls.hasSnapshot:
		return squall.InstallSnapshot
	case isFromCandidates && hasGrantedVotes:
		return squall.RequestVote
	case isFromCandidates:
		return squall.PreVote
	}
	return squall.Heartbeat
}

// Returns the field of a reply that grants the vote or accepts the entries, and its value if it does:
// ("Success", 1) for a bool, or ("Status", 0) where 0 means OK. The path is empty if there is none.
func (calls *callSamples) agreement(function squall.Function) (path string, value int) {
	// The best proof is a bool that tells all agreements from all refusals of stale requests.
	if path, value = calls.replies.flagFor(isAgreeing, onlyBools); path != "" {
		return path, value
	}

	// A faulty handler may agree to a stale request, or refuse a good one. Then a bool's name has to do.
	if function == squall.RequestVote || function == squall.AppendEntries {
		for _, path := range withName(calls.emptyReply.paths, agreesNames) {
			if calls.emptyReply.isBool(path) {
				return path, 1
			}
		}
	}

	// A number with such a name only has to tell agreements from stale requests.
	isUnnamed := func(path string) bool { return !hasName(path, agreesNames) }
	if path, value = calls.replies.without(isUnnamed).flagFor(isAgreeing, anyNumber); path != "" {
		return path, value
	}

	// Another number needs more proof, since a hint like ConflictIndex may be set only in some refusals. So
	// it also has to fit the refusals of entries that did not match.
	if function == squall.RequestVote || len(calls.mismatches) > 0 {
		return slices.Concat(calls.replies, calls.mismatches).flagFor(isAgreeing, anyNumber)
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

		// The leader's commit index often equals the previous index, and its term the previous term. So these
		// two fields are left out of the search.
		others := requests.without(func(path string) bool {
			return path == layout.Term.String() || mentionsCommit(path)
		})

		// The commands in a request tell which entry comes before them.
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

// Returns the field that is the paper's prevLogIndex; nil if there is none. It may relabel the requests.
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

// Labels each request with the prevLogTerm that it should have, where the survey can know that.
//
// Say a request's entries follow index 4. If Start has returned index 4 just once, in term 2, and that
// command was applied, the label is 2.
func (in *inference) markPreviousTerms(requests sampleList) {
	applied := in.members[0].entries
	for _, request := range requests.with(previousIndex) {
		index := request.truths[previousIndex]

		// These are the terms of all commands for which Start has returned that index.
		var terms []int
		for _, known := range in.commands {
			if known.index == index {
				terms = append(terms, known.term)
			}
		}

		// An entry that the solution has added by itself may have replaced the command, so the command has
		// to be applied. That is not asked of a faulty solution, which may apply nothing.
		isCommitted := index > 0 && index <= len(applied) && applied[index-1].command > firstCommand
		isUnapplied := in.isFaulty && index > len(applied)
		if len(terms) == 1 && (isCommitted || isUnapplied) {
			request.truths[previousEntryTerm] = terms[0]
		}
	}
}
