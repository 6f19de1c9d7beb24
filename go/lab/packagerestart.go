package lab

// This file judges what a package's node has read from its files. That has to happen before an election or a
// leader repairs its state. But a Raft may read its files in a goroutine, and has lost nothing until then.

import "fmt"

// How far a node has come with reading its files.
type restart struct {
	// Whether its term and vote are judged, whether one was lost, and whether its log counts too.
	isJudged, hasLost, isOver bool
	// Its last vote before the crash.
	promised promise
	// Its term when SquallStart returned, and whether it had no vote at the last look.
	firstTerm  int
	lackedVote bool
	// Whether this step has first shown that it leads, and that it has lost entries. It then counts as leader
	// only from the next step on, or it would seem to have dropped them in office.
	leadsWithoutLog bool
}

// Judges the state as soon as it is as far as it was before the crash.
func (n *packageNode) followRestart() {
	// A leader is at work, and so has read its files.
	if n.claimsToLead && !n.restart.isOver {
		n.judgeRestart(n.term, n.lacksVote())
		n.restart.isOver = true
		n.restart.leadsWithoutLog = n.lengthOfLog() < len(n.log.entries)
	}
	if n.restart.isOver || n.term < n.promised.term {
		return
	}

	// A vote that is missing may be the next thing that a goroutine reads.
	hasLog := n.lengthOfLog() >= len(n.log.entries)
	if hasLog || !n.lacksVote() {
		n.judgeRestart(n.term, n.lacksVote())
	}
	n.restart.isOver = hasLog
	n.restart.lackedVote = n.lacksVote()
}

// Notes that the Raft is at work, and so has read its files.
func (n *packageNode) endRestart() {
	if !n.restart.isOver {
		n.look(quickly)
		n.judgeRestart(n.term, n.lacksVote())
		n.restart.isOver = true
	}
}

// Notes that the term is about to rise by one for no message. The files would have given the last vote, so
// any other state is that of an election, and the state before it was all that the Raft had read.
func (n *packageNode) noteOwnElection() {
	showsCandidate := n.layout.Vote != nil && n.noVote.Path == nil
	hasOwnVote := !showsCandidate || n.fields.vote.number() == n.me+n.layout.FirstVote
	votedForOther := showsCandidate && n.promised.candidate != n.me && n.promised.candidate != nobody
	if hasOwnVote && (n.term+1 != n.promised.term || votedForOther) {
		n.judgeRestart(n.term, n.restart.lackedVote)
	}
}

// Notes that the node asks for votes. In a term in which it has voted or led, it does so only if it has
// forgotten that term.
func (n *packageNode) noteCandidacy(term int) {
	// An earlier judgement may have taken this election for the reading of the files.
	if n.restart.firstTerm < term && term == n.restart.promised.term && !n.restart.hasLost {
		n.restart.isJudged = false
		n.judgeRestart(n.restart.firstTerm, false)
	}
}

// Checks, once, that the node has come back with its last vote.
func (n *packageNode) judgeRestart(term int, lacksVote bool) {
	vote := n.restart.promised
	if n.restart.isJudged || vote.term == 0 {
		return
	}
	n.restart.isJudged = true

	lost := ""
	switch {
	case term < vote.term:
		lost = fmt.Sprintf("is in term %d after a restart, although it had voted in term %d", term, vote.term)
	case term == vote.term && vote.candidate != nobody && lacksVote:
		lost = fmt.Sprintf("has no vote after a restart, although it had voted for n%d in term %d",
			squallID(vote.candidate), term)
	}
	n.restart.hasLost = lost != ""
	n.judge(savedVote, lost)
}
