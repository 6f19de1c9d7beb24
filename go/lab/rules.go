package lab

// This file holds a server against figures 2 and 13 of the Raft paper.
//
// A broken rule ([node.judge]) is harm that was done, and fails the run. A departure ([node.depart]) is a
// step that the paper does not allow, but that may stay harmless. Squall shows it as the likely cause of a
// failure, or as a warning. The harness accuses a solution only of what it has seen, so most checks first ask
// whether the survey has found the fields that they need.
//
// There are three occasions to judge: the state in memory has changed ([node.judgeChanges]), a handler has
// answered a candidate ([node.judgeVote]), or a handler has answered a leader ([node.judgeEntries]). In each
// state, -1 stands for a term, vote or index that is absent or not known.

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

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
	tooFewVotes = &departure{"vote/few-votes",
		"Figure 2, candidates: become leader with the votes of a majority, given in the current term."}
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

// What a server has heard in elections and as leader, since it last started.
type elections struct {
	// The last term in which it has asked for votes, and the last that it has led.
	campaignedIn, ledIn int
	// The term that it led before that one; 0 for none.
	ledEarlierIn int
	// Where it last voted for itself.
	campaignSite shim.Site
	// The last term in which it heard from a leader, and that leader.
	heardIn, leader int
	// The servers whose votes it has received in a term.
	voters map[serverInTerm]bool
	// The last index that another server has acknowledged to it in a term.
	acknowledged map[serverInTerm]int
	// The last index that this server has acknowledged, and the term of that leader.
	confirmed, confirmedIn int
}

type serverInTerm struct{ term, server int }

// Counts the vote or the acknowledgement in the reply to a request that this server has sent. agrees says
// whether the reply grants the vote or accepts the entries.
func (n *node) noteReply(from int, layout *callLayout, sent request, agrees bool, reply *envelope) {
	elections := &n.elections
	if elections.voters == nil {
		elections.voters = map[serverInTerm]bool{}
		elections.acknowledged = map[serverInTerm]int{}
	}

	// A follower whose last entry is of this term has the leader's log up to there. It may say so in a field
	// of its reply that the harness does not know, so the leader may count on that index.
	peer := serverInTerm{term: sent.term, server: from}
	if reply.HasLast && reply.LastTerm == sent.term {
		elections.acknowledged[peer] = max(elections.acknowledged[peer], reply.LastIndex)
	}

	if !agrees || from == n.me {
		return
	}
	if layout.Function == squall.RequestVote {
		elections.voters[peer] = true
	} else if sent.previous >= 0 {
		elections.acknowledged[peer] = max(elections.acknowledged[peer], sent.lastIndex())
	}
}

// Whether the solution has RPCs with this function, and the harness can read the outcome of each. Only then
// are its counts of votes or acknowledgements complete.
func (n *node) knowsReplies(function squall.Function) bool {
	hasCalls := false
	for _, layout := range n.calls {
		if layout.Function != function {
			continue
		}

		lacksPrevious := function == squall.AppendEntries && layout.Previous == nil
		if layout.Agrees.Path == nil || layout.Term == nil || lacksPrevious {
			return false
		}
		hasCalls = true
	}
	return hasCalls
}

// Tells and judges the beginning of a leadership. It does nothing unless the server leads a new term.
func (n *node) noticeLeadership(term int, leads bool, site *shim.Site) {
	if !leads || term <= n.elections.ledIn {
		return
	}
	n.elections.ledEarlierIn = n.elections.ledIn
	n.elections.ledIn = term

	voters := n.votersIn(term)
	text := fmt.Sprintf("becomes leader of term %d", term)
	if n.layout.showsLog() {
		text += " with a log that " + n.memory.describeLog()
	}
	n.story.add(event{kind: leaderEvent, term: term, text: text, place: site.String()})

	// Its own vote completes the majority.
	needed := n.servers / 2
	if len(voters) < needed && n.knowsReplies(squall.RequestVote) {
		n.depart(tooFewVotes, site,
			"becomes leader of term %d with votes of that term from %s; it needs %d besides its own", term,
			cmp.Or(strings.Join(voters, ", "), "no other server"), needed)
	}
	n.judgeOwnVote(term, site)
}

// Returns the names of the other servers whose votes this server has received in a term.
func (n *node) votersIn(term int) (names []string) {
	for other := range n.servers {
		if n.elections.voters[serverInTerm{term: term, server: other}] {
			names = append(names, server(other))
		}
	}
	return names
}

// Checks that the new leader of a term has voted only for itself, and has recorded and saved that vote.
func (n *node) judgeOwnVote(term int, site *shim.Site) {
	stored := &n.storage
	if stored.VoteTerm == term && stored.Vote != n.me {
		n.depart(secondVote, site, "leads term %d, in which it has voted for %s", term, server(stored.Vote))
	}

	// A lost vote is told once in a term.
	lacksVote := n.layout.Vote != nil && n.memory.term == term && n.memory.vote < 0
	if lacksVote && stored.ErasedIn < term {
		n.noteErasedVote(term)
		n.depart(voteUnrecorded, site, "leads term %d, but its state has no vote for itself", term)
	}

	// The save is missing where the server began its campaign, so the report points there.
	isTermUnsaved := stored.atSave.term < term
	isVoteUnsaved := n.layout.Vote != nil && stored.atSave.vote < 0 && n.memory.vote >= 0
	if n.crashes && n.layout.Term != nil && (isTermUnsaved || isVoteUnsaved) {
		n.depart(unsaved, &n.elections.campaignSite, "leads term %d, but %s",
			term, stored.describeSavedVote())
	}
}

// Judges how the state in memory has changed, whether by a handler or by any other code of the solution.
func (n *node) judgeChanges(before, now *state, site *shim.Site) {
	startsCampaign := now.vote == n.me && (before.vote != n.me || now.term != before.term)
	if startsCampaign && site != nil {
		n.elections.campaignSite = *site
	}

	n.judgeTermAndVote(before, now, site)
	n.judgeRole(before, now, site)
	if now.commit < before.commit {
		n.depart(commitGoesBack, site, "lowers its commit index from %d to %d", before.commit, now.commit)
	}

	if !n.layout.showsLog() {
		return
	}
	if now.term == before.term && before.leads && now.leads {
		n.judgeLeader(before, now, site)
	}
	switch {
	case now.base < before.base:
		n.depart(oldSnapshot, site, "replaces its snapshot up to index %d by one up to index %d",
			before.base, now.base)
	case now.base > before.base:
		n.judgeCompaction(before, now, site)
	case isReplacedInTheMiddle(before, now):
		n.depart(conflictKept, site, "replaces an entry, but keeps the entries after it, up to index %d",
			len(before.log))
	}
}

// Checks that the term has not fallen, and that a vote has stayed for the rest of its term.
func (n *node) judgeTermAndVote(before, now *state, site *shim.Site) {
	if now.term < before.term {
		n.depart(termGoesBack, site, "goes back from term %d to term %d", before.term, now.term)
	}

	// A candidate that gives up may take back its own vote, since nobody else relies on that.
	losesVote := now.term == before.term && before.vote >= 0 && now.vote < 0
	isReliedOn := n.storage.VoteTerm == now.term || now.leads
	isAlreadyTold := n.storage.ErasedIn >= now.term
	if losesVote && isReliedOn && !isAlreadyTold {
		n.noteErasedVote(now.term)
		n.depart(voteErased, site, "forgets its vote for %s, and is still in term %d",
			server(before.vote), now.term)
	}
}

// Checks that a leader steps down when it takes a later term, and notices a new leadership.
func (n *node) judgeRole(before, now *state, site *shim.Site) {
	// A goroutine that waits with the lock held may have taken a later term without stepping down yet.
	leads := now.leads && shim.Guards.Holders == 0
	if leads && before.leads && now.term > max(before.term, n.elections.ledIn) {
		n.elections.ledIn = now.term
		n.story.add(event{kind: leaderEvent, term: now.term, text: "is still leader", place: site.String()})
		n.depart(stillLeader, site, "takes term %d, but is still leader when it releases its lock", now.term)
	}

	n.noticeLeadership(now.term, leads, site)
}

// Whether two logs with the same base end with the same entry at the same index, but differ before it.
func isReplacedInTheMiddle(before, now *state) bool {
	last := len(before.log)
	hasSameEnd := last > 0 && last == len(now.log) && before.log[last-1] == now.log[last-1]
	return hasSameEnd && !slices.Equal(before.log[now.base:], now.log[now.base:])
}

// Judges what has become of the entries after a new snapshot. By figure 13 they stay if the log had the
// snapshot's last entry, and else they go.
func (n *node) judgeCompaction(before, now *state, site *shim.Site) {
	oldLast, newLast := len(before.log), len(now.log)
	if oldLast <= now.base {
		// The snapshot covers the whole log.
		return
	}

	hadLastOfSnapshot := before.termAt(now.base) == now.termAt(now.base)
	if !hadLastOfSnapshot && newLast > now.base {
		n.depart(suffixKept, site,
			"keeps %s after a snapshot up to index %d of term %d, although its own entry %d had term %d",
			describeRange(now.base+1, newLast), now.base, now.termAt(now.base), now.base,
			before.termAt(now.base))
	}

	// Dropping entries does harm only if the leader counts on them.
	dropsAcknowledged := n.elections.confirmedIn == now.term && n.elections.confirmed > newLast
	if hadLastOfSnapshot && newLast < oldLast && dropsAcknowledged {
		n.depart(suffixDropped, site,
			"drops %s after a snapshot up to index %d, although it has acknowledged index %d in this term",
			describeRange(newLast+1, oldLast), now.base, n.elections.confirmed)
	}
}

// Judges a change within one term of a leader: it may only append, and commit only what is safe.
func (n *node) judgeLeader(before, now *state, site *shim.Site) {
	if last := len(before.log); now.termAt(last) != before.lastTerm() {
		n.depart(leaderCuts, site, "removes its entry %d while it leads", last)
	}

	// The entries of a snapshot were committed before.
	isCommitKnown := before.commit >= 0
	if isCommitKnown && now.commit > before.commit && now.commit > now.base {
		n.judgeCommit(now, site)
	}
}

// Judges the commit index that a leader has just raised. Only the first fault that applies is told.
func (n *node) judgeCommit(now *state, site *shim.Site) {
	majority := n.servers/2 + 1
	holders := n.holdersOf(now.commit, now.term)
	if holders < majority && n.knowsReplies(squall.AppendEntries) {
		n.depart(commitTooFew, site,
			"commits index %d in term %d, but only %d of %d servers have acknowledged it in this term, "+
				"itself included",
			now.commit, now.term, holders, n.servers)
		if earlier := n.elections.ledEarlierIn; earlier > 0 {
			n.story.note(fmt.Sprintf("it has also led term %d; by figure 2 a leader's state is "+
				"reinitialized after each election", earlier))
		}
		return
	}

	// An entry of an earlier term is safe if every server has it (section 5.4.2), or if a majority has a
	// later entry of this term.
	entryTerm := now.termAt(now.commit)
	if entryTerm != now.term && holders < n.servers && !n.hasReplicatedOwnEntry(now) {
		n.depart(commitOldTerm, site, "commits index %d of term %d in term %d",
			now.commit, entryTerm, now.term)
		return
	}

	// The leader need not have saved the entry if its followers are a majority without it.
	countsItself := holders-1 < majority
	isSaved := n.storage.atSave.termAt(now.commit) == entryTerm
	if n.crashes && countsItself && n.knowsReplies(squall.AppendEntries) && !isSaved {
		n.depart(commitUnsaved, site, "commits index %d, which it has not saved", now.commit)
	}
}

// Returns the number of servers that have acknowledged an index in this leader's term, itself included.
func (n *node) holdersOf(index, term int) int {
	holders := 1
	for other := range n.servers {
		if n.elections.acknowledged[serverInTerm{term: term, server: other}] >= index {
			holders++
		}
	}
	return holders
}

// Whether a majority has an entry of this leader's term. That commits all entries before it, and the commit
// index may pass them one by one.
func (n *node) hasReplicatedOwnEntry(now *state) bool {
	index := 1 + slices.IndexFunc(now.log, func(stored entry) bool { return stored.term == now.term })
	return index > 0 && n.holdersOf(index, now.term) > n.servers/2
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

// Judges a granted vote by the voter's state before and after the handler. Only the first fault is told.
func (n *node) judgeVoter(rpc *handled) {
	before, after, saved := rpc.before, rpc.after, &n.storage.atSave
	candidate := rpc.envelope
	hasOlderTerm := candidate.LastTerm < before.lastTerm()
	isShorter := candidate.LastTerm == before.lastTerm() && candidate.LastIndex < len(before.log)

	switch {
	// The server should have refused.
	case rpc.term < before.term:
		n.depart(staleVote, nil, "votes for %s in term %d, but is in term %d",
			server(rpc.from), rpc.term, before.term)
	case rpc.term == before.term && before.vote == n.me && rpc.from != n.me:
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

// Judges the answer to a leader's entries, heartbeat or snapshot, and notes what that answer promises.
func (n *node) judgeEntries(rpc *handled) {
	isFromCurrentLeader := rpc.term >= max(n.term, n.memory.term)
	if isFromCurrentLeader {
		n.elections.heardIn = rpc.term
		n.elections.leader = rpc.from
	}

	if rpc.term < 0 {
		// The request's term can't be read.
		return
	}

	canCompareLogs := rpc.previous >= 0 && n.layout.showsLog()
	if rpc.ranAlone() {
		switch {
		case rpc.after.term < rpc.term:
			n.depart(laterTermUnseen, nil, "hears from the leader of term %d, but stays in term %d",
				rpc.term, rpc.after.term)
		case rpc.agrees && rpc.term < rpc.before.term:
			n.depart(staleEntries, nil, "accepts a request of term %d in term %d", rpc.term, rpc.before.term)
		case canCompareLogs:
			n.judgeLog(rpc)
		}
	}

	if canCompareLogs && rpc.agrees && len(rpc.entries) > 0 {
		n.noteAcknowledgement(rpc)
	}
}

// Notes that the leader may count on the entries of an accepted request, if the log really has them.
func (n *node) noteAcknowledgement(rpc *handled) {
	last := rpc.lastIndex()
	if n.memory.termAt(last) != rpc.entries[len(rpc.entries)-1].term {
		return
	}

	n.promiseEntries(last)
	if rpc.term > n.elections.confirmedIn || last > n.elections.confirmed {
		n.elections.confirmed = last
		n.elections.confirmedIn = rpc.term
	}
}

// Judges what a leader's request has done to the log, by the steps of AppendEntries in figure 2. Only the
// first fault is told. The handler must have run alone.
func (n *node) judgeLog(rpc *handled) {
	before, after := rpc.before, rpc.after
	first, last := rpc.previous+1, rpc.lastIndex()
	missing := rpc.firstMissingIndex()
	confirmed := n.elections.confirmed

	// A previous entry that can't be compared counts as present: its term is unknown, or it is compacted.
	hasPrevious := rpc.previousTerm < 0 || rpc.previous <= before.base ||
		before.termAt(rpc.previous) == rpc.previousTerm
	cutsAcknowledged := n.elections.confirmedIn == rpc.term &&
		len(after.log) < confirmed && confirmed <= len(before.log)
	// An entry of the leader's own term can only have come from that leader, so it needs no comparison.
	commitsOlderEntry := after.commit > max(before.commit, after.base) &&
		after.termAt(after.commit) != rpc.term
	acknowledgesEntries := rpc.agrees && last > max(after.base, rpc.previous)

	switch {
	// Step 2: refuse unless the log has the previous entry.
	case rpc.agrees && !hasPrevious && rpc.previous > len(before.log):
		n.depart(gapAccepted, nil, "accepts entries after index %d, but its log %s",
			rpc.previous, before.describeLog())
	case rpc.agrees && !hasPrevious:
		n.depart(gapAccepted, nil,
			"accepts entries after index %d of term %d, but its entry there has term %d",
			rpc.previous, rpc.previousTerm, before.termAt(rpc.previous))

	// Steps 3 and 4: store each entry once, and delete only what conflicts.
	case len(after.log) > max(len(before.log), last):
		n.depart(entriesDoubled, nil, "gets %s, and its log grows from index %d to index %d",
			describeRange(first, last), len(before.log), len(after.log))
	case rpc.agrees && missing > len(after.log):
		n.depart(entriesMissing, nil, "acknowledges %s, but its log %s",
			describeRange(first, last), after.describeLog())
	case rpc.agrees && missing > 0:
		n.depart(entriesMissing, nil, "acknowledges %s, but its entry %d has term %d, not %d",
			describeRange(first, last), missing, after.termAt(missing), rpc.entries[missing-first].term)
	case cutsAcknowledged:
		n.depart(needlessCut, nil, "deletes %s, although it has acknowledged index %d to this leader",
			describeRange(len(after.log)+1, len(before.log)), confirmed)

	// Step 5: commit only what is known to match the leader's log.
	case commitsOlderEntry && after.commit > n.lastCheckedIndex(rpc):
		n.depart(commitUnchecked, nil,
			"commits index %d, but this request does not show that its log matches the leader's that far",
			after.commit)

	// Save before the reply.
	case n.crashes && acknowledgesEntries && n.storage.atSave.termAt(last) != after.termAt(last):
		n.depart(unsaved, nil, "acknowledges %s, but %s",
			describeRange(first, last), n.storage.describeSavedLog())
	}
}

// Returns the index of the request's first entry that the receiver should have afterwards, but lacks; 0 if
// there is none.
func (rpc *handled) firstMissingIndex() int {
	for at, sent := range rpc.entries {
		index := rpc.previous + 1 + at
		if index <= rpc.after.base || rpc.after.termAt(index) == sent.term {
			continue
		}

		// As in etcd, a follower may ignore a request that begins below its commit index. Its reply then
		// names that index, and acknowledges no more.
		if rpc.previous < rpc.before.commit && hasFieldWith(rpc.reply, rpc.before.commit) {
			return 0
		}
		return index
	}
	return 0
}

// Whether any field of a struct, other than a bool, holds this number.
func hasFieldWith(root reflect.Value, wanted int) (isFound bool) {
	walk(root, func(_ string, field reflect.Value) {
		if number, ok := leaf(field); ok && number == wanted && field.Kind() != reflect.Bool {
			isFound = true
		}
	})
	return isFound
}

// Returns up to which index the follower knows that its log matches the leader's, from this request and from
// earlier ones of the same term.
func (n *node) lastCheckedIndex(rpc *handled) int {
	checked := 0
	if rpc.agrees {
		checked = rpc.lastIndex()
	}
	if n.elections.confirmedIn == rpc.term {
		checked = max(checked, n.elections.confirmed)
	}
	return checked
}
