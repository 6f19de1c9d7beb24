package lab

// This file lists what figures 2 and 13 of the Raft paper demand of a server.
//
// A broken rule ([node.judge]) is harm that was done, and fails the run. A departure ([node.depart]) is a
// step that the paper does not allow, but that may stay harmless. Squall shows it as the likely cause of a
// failure, or as a warning. The harness accuses a solution only of what it has seen, so most checks first ask
// whether the survey has found the fields that they need.
//
// There are three occasions to judge: the state in memory has changed (judgechanges.go, judgeleader.go), a
// handler has answered a candidate (judgevote.go), or a handler has answered a leader (judgeentries.go).

import (
	"fmt"

	"example.org/squall/go"
	"example.org/squall/go/lab/shim"
)

// The places of the rules in [rules].
const (
	applyOrder = iota
	appliedEntries
	persistentState
	noDeadlock
	resultOfStart
	resultOfGetState
)

// The rules whose violation is a failure, besides Squall's.
var rules = []squall.Rule{
	applyOrder: {
		Name:   "order on applyCh",
		Demand: "Figure 2, all servers: apply each committed index once, in order.",
	},
	appliedEntries: {
		Name:   "content of applyCh",
		Demand: "Figure 2, all servers: apply the entry that the log has at that index.",
	},
	persistentState: {
		Name:   "persistent state",
		Demand: "Figure 2: term, vote and log are on stable storage before a server responds to an RPC.",
	},
	noDeadlock: {
		Name:   "no deadlock",
		Demand: "Every call of a server returns.",
	},
	resultOfStart: {
		Name: "result of Start",
		Demand: "The lab's API: Start returns the index and the term that the command has if it is " +
			"committed.",
	},
	resultOfGetState: {
		Name:   "result of GetState",
		Demand: "The lab's API: GetState returns currentTerm.",
	},
}

// Reports that a rule held if wrong is empty, and else that the rule is broken in that way. Only the first
// broken rule counts, since later ones may follow from it.
func (n *node) judge(rule uint8, wrong string) {
	if wrong == "" {
		n.out.Held(rule)
		return
	}
	if n.story.isOver {
		return
	}

	n.out.Broken(rule, wrong)

	// After a deadlock the story goes on, to tell where the goroutines wait.
	n.story.isOver = rule != noDeadlock
}

// A departure from the paper, and the rule. Its name begins with its area, which tells the failures that it
// may explain.
type departure struct{ name, rule string }

var (
	termGoesBack = &departure{"vote/term-back",
		"Figure 2, currentTerm: it increases monotonically."}
	laterTermUnseen = &departure{"vote/later-term",
		"Figure 2, all servers: if a request has a later term, take that term and become a follower."}
	stillLeader = &departure{"vote/still-leader",
		"Figure 2, all servers: a server that takes a later term becomes a follower."}
	voteErased = &departure{"vote/vote-erased",
		"Figure 2, votedFor: a vote stays for the rest of its term."}
	staleVote = &departure{"vote/stale-vote",
		"Figure 2, RequestVote 1: reply false if term < currentTerm."}
	secondVote = &departure{"vote/second-vote",
		"Figure 2, RequestVote 2: grant a vote only if votedFor is null or the candidate."}
	voteUnrecorded = &departure{"vote/vote-unrecorded",
		"Figure 2, votedFor: it is the candidate that received the vote in the current term."}
	voteForOldLog = &departure{"vote/old-log",
		"Figure 2, RequestVote 2: grant a vote only if the candidate's log is at least as up-to-date as " +
			"the receiver's (5.4.1)."}
	logOverstated = &departure{"vote/log-overstated",
		"Figure 2, RequestVote: lastLogIndex and lastLogTerm are those of the candidate's last log entry."}
	tooFewVotes = &departure{"vote/few-votes",
		"Figure 2, candidates: become leader with the votes of a majority, given in the current term."}
	restartsAsLeader = &departure{"vote/restarts-as-leader",
		"Figure 4: a server starts up as a follower. Its role is not part of the persistent state."}
	unsaved = &departure{"save/unsaved",
		"Figure 2, persistent state: update it on stable storage before responding to RPCs."}
	staleEntries = &departure{"log/stale-entries",
		"Figure 2, AppendEntries 1: reply false if term < currentTerm."}
	gapAccepted = &departure{"log/mismatch",
		"Figure 2, AppendEntries 2: reply false if the log has no entry at prevLogIndex whose term " +
			"matches prevLogTerm."}
	needlessCut = &departure{"log/needless-cut",
		"Figure 2, AppendEntries 3: delete entries only if one conflicts with a new entry."}
	conflictKept = &departure{"log/conflict-kept",
		"Figure 2, AppendEntries 3: delete a conflicting entry and all that follow it."}
	entriesMissing = &departure{"log/not-stored",
		"Figure 2, AppendEntries 3 and 4: delete conflicting entries, and append any new entries not " +
			"already in the log."}
	entriesDoubled = &departure{"log/appended-again",
		"Figure 2, AppendEntries 4: append only the entries that are not already in the log."}
	commitUnchecked = &departure{"log/commit-unchecked",
		"Figure 2, AppendEntries 5: set commitIndex to min(leaderCommit, index of last new entry)."}
	commitGoesBack = &departure{"apply/commit-back",
		"Figure 2, commitIndex: it increases monotonically."}
	commitOldTerm = &departure{"log/commit-old-term",
		"Figure 2, leaders: advance commitIndex only to an entry of the current term (figure 8)."}
	commitTooFew = &departure{"log/commit-few",
		"Figure 2, leaders: advance commitIndex to N only if a majority of matchIndex[i] >= N."}
	matchKept = &departure{"log/match-kept",
		"Figure 2, matchIndex: it is reinitialized to 0 after each election."}
	commitUnsaved = &departure{"save/commit-unsaved",
		"Figure 2, persistent state: a leader's own log counts only once it is on stable storage."}
	leaderCuts = &departure{"log/leader-cuts",
		"Figure 3, Leader Append-Only: a leader never overwrites or deletes entries in its log."}
	suffixKept = &departure{"log/suffix-kept",
		"Figure 13, steps 6 and 7: keep the entries after a snapshot only if the log has its last entry, " +
			"with the same term."}
	suffixDropped = &departure{"log/suffix-dropped",
		"Figure 13, step 6: if the log has the snapshot's last entry, keep the entries that follow it."}
	oldSnapshot = &departure{"apply/old-snapshot",
		"Figure 13, step 5: discard a snapshot with a smaller index."}
	snapshotAhead = &departure{"apply/snapshot-ahead",
		"Section 7: a snapshot and the state that belongs to it are saved together, and read back together."}
	appliedAgain = &departure{"apply/applied-again",
		"Figure 2, all servers: apply each committed index once."}
	serviceGoesBack = &departure{"apply/service-back",
		"Figure 2, lastApplied: it increases monotonically."}
)

// Adds a departure that this server has just made to its story. site is the solution's code that made it;
// with nil the report names the place of the current RPC.
func (n *node) depart(what *departure, site *shim.Site, format string, args ...any) {
	n.story.add(event{
		kind:  eventKind("departure " + what.name),
		rule:  what.rule,
		term:  n.memory.term,
		text:  fmt.Sprintf(format, args...),
		place: site.String(),
	})
}
