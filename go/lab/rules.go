package lab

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

// Reports that a rule held, or else what was wrong. Only the first broken rule counts: later ones may follow
// from it.
func (n *node) judge(rule uint8, wrong string) {
	if wrong == "" {
		n.out.Held(rule)
	} else if !n.story.isOver {
		n.out.Broken(rule, wrong)
		n.story.isOver = rule != noDeadlock
	}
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

// Tells a departure that this server has just made.
func (n *node) depart(what *departure, site *shim.Site, format string, args ...any) {
	n.story.add(event{
		kind:  eventKind("departure " + what.name),
		rule:  what.rule,
		term:  n.memory.term,
		text:  fmt.Sprintf(format, args...),
		place: site.String(),
	})
}

// What a server has heard in elections and as leader.
type elections struct {
	campaignedIn, ledIn int
	// The term that it led before that one; 0 for none.
	ledEarlierIn int
	// Where it last voted for itself.
	campaignSite shim.Site
	// The last term in which it heard from a leader, and that leader.
	heardIn, leader int
	// The servers whose votes it has received in a term.
	voters map[[2]int]bool
	// For a term and a server, the last index that the server has acknowledged.
	acknowledged map[[2]int]int
	// The last index that this server has acknowledged, and the term of that leader.
	confirmed, confirmedIn int
}

// Notes a reply that a call returns.
func (n *node) noteReply(from int, layout *callLayout, sent request, agrees bool, reply *envelope) {
	elections, key := &n.elections, [2]int{sent.term, from}
	if elections.voters == nil {
		elections.voters, elections.acknowledged = map[[2]int]bool{}, map[[2]int]int{}
	}
	if reply.HasLast && reply.LastTerm == sent.term {
		// The follower has the leader's log up to there, and may say so in its reply.
		elections.acknowledged[key] = max(elections.acknowledged[key], reply.LastIndex)
	}
	switch {
	case !agrees || from == n.me:
	case layout.Function == squall.RequestVote:
		elections.voters[key] = true
	case sent.previous >= 0:
		elections.acknowledged[key] = max(elections.acknowledged[key], sent.previous+len(sent.entries))
	}
}

// Whether the replies of all calls with this function can be read.
func (n *node) knowsReplies(function squall.Function) (knows bool) {
	for _, layout := range n.calls {
		if layout.Function == function {
			if knows = true; layout.Agrees.Path == nil || layout.Term == nil ||
				function == squall.AppendEntries && layout.Previous == nil {
				return false
			}
		}
	}
	return knows
}

// Tells and judges the beginning of a leadership.
func (n *node) noticeLeadership(term int, leads bool, site *shim.Site) {
	if !leads || term <= n.elections.ledIn {
		return
	}

	n.elections.ledEarlierIn, n.elections.ledIn = n.elections.ledIn, term
	var voters []string
	for other := range n.servers {
		if n.elections.voters[[2]int{term, other}] {
			voters = append(voters, server(other))
		}
	}

	text := fmt.Sprintf("becomes leader of term %d", term)
	if n.layout.showsLog() {
		text += " with a log that " + n.memory.describeLog()
	}

	n.story.add(event{kind: leaderEvent, term: term, text: text, place: site.String()})
	if needed := n.servers / 2; len(voters) < needed && n.knowsReplies(squall.RequestVote) {
		n.depart(tooFewVotes, site,
			"becomes leader of term %d with votes of that term from %s; it needs %d besides its own", term,
			cmp.Or(strings.Join(voters, ", "), "no other server"), needed)
	}
	if stored := &n.storage; stored.VoteTerm == term && stored.Vote != n.me {
		n.depart(secondVote, site, "leads term %d, in which it has voted for %s", term, server(stored.Vote))
	}
	if n.layout.Vote != nil && n.memory.vote < 0 && n.memory.term == term && n.storage.ErasedIn < term {
		n.noteErasedVote(term)
		n.depart(voteUnrecorded, site, "leads term %d, but its state has no vote for itself", term)
	}
	if saved := &n.storage.atSave; n.crashes && n.layout.Term != nil &&
		(saved.term < term || n.layout.Vote != nil && saved.vote < 0 && n.memory.vote >= 0) {
		n.depart(unsaved, &n.elections.campaignSite,
			"leads term %d, but %s", term, n.storage.describeSavedVote())
	}
}

// Judges how the state has changed, whoever has changed it.
func (n *node) judgeChanges(before, now *state, site *shim.Site) {
	if now.vote == n.me && (before.vote != n.me || now.term != before.term) && site != nil {
		n.elections.campaignSite = *site
	}

	stays, stored := now.term == before.term, &n.storage
	if now.term < before.term {
		n.depart(termGoesBack, site, "goes back from term %d to term %d", before.term, now.term)
	}
	if stays && now.vote < 0 && before.vote >= 0 && (stored.VoteTerm == now.term || now.leads) &&
		stored.ErasedIn < now.term {
		n.noteErasedVote(now.term)
		n.depart(voteErased, site, "forgets its vote for %s, and is still in term %d",
			server(before.vote), now.term)
	}

	// A goroutine that waits with the lock held may have taken a later term without stepping down yet.
	leads := now.leads && shim.Guards.Holders == 0
	if leads && before.leads && now.term > max(before.term, n.elections.ledIn) {
		n.elections.ledIn = now.term
		n.story.add(event{kind: leaderEvent, term: now.term, text: "is still leader", place: site.String()})
		n.depart(stillLeader, site, "takes term %d, but is still leader when it releases its lock", now.term)
	}

	n.noticeLeadership(now.term, leads, site)
	if now.commit < before.commit {
		n.depart(commitGoesBack, site, "lowers its commit index from %d to %d", before.commit, now.commit)
	}
	if !n.layout.showsLog() {
		return
	}
	if stays && before.leads && now.leads {
		n.judgeLeader(before, now, site)
	}

	last := len(before.log)
	switch matches := before.termAt(now.base) == now.termAt(now.base); {
	case now.base < before.base:
		n.depart(oldSnapshot, site, "replaces its snapshot up to index %d by one up to index %d",
			before.base, now.base)
	case now.base == before.base && last > 0 && last == len(now.log) &&
		before.log[last-1] == now.log[last-1] &&
		!slices.Equal(before.log[now.base:], now.log[now.base:]):
		n.depart(conflictKept, site, "replaces an entry, but keeps the entries after it, up to index %d",
			last)
	case now.base == before.base || last <= now.base:
	case !matches && len(now.log) > now.base:
		n.depart(suffixKept, site,
			"keeps %s after a snapshot up to index %d of term %d, although its own entry %d had term %d",
			describeRange(now.base+1, len(now.log)), now.base, now.termAt(now.base), now.base,
			before.termAt(now.base))
	case matches && len(now.log) < last && n.elections.confirmedIn == now.term &&
		n.elections.confirmed > len(now.log):
		n.depart(suffixDropped, site,
			"drops %s after a snapshot up to index %d, although it has acknowledged index %d in this term",
			describeRange(len(now.log)+1, last), now.base, n.elections.confirmed)
	}
}

func (n *node) judgeLeader(before, now *state, site *shim.Site) {
	if last := len(before.log); now.termAt(last) != before.lastTerm() {
		n.depart(leaderCuts, site, "removes its entry %d while it leads", last)
	}
	if now.commit <= before.commit || now.commit <= now.base || before.commit < 0 {
		return
	}

	holders := n.holdersOf(now.commit, now.term)
	if holders <= n.servers/2 && n.knowsReplies(squall.AppendEntries) {
		n.depart(commitTooFew, site,
			"commits index %d in term %d, but only %d of %d servers have acknowledged it in this term, "+
				"itself included",
			now.commit, now.term, holders, n.servers)
		if earlier := n.elections.ledEarlierIn; earlier > 0 {
			n.story.note(fmt.Sprintf("it has also led term %d; by figure 2 a leader's state is "+
				"reinitialized after each election", earlier))
		}
	} else if term := now.termAt(now.commit); term != now.term && holders < n.servers &&
		!n.hasReplicatedOwnEntry(now) {
		n.depart(commitOldTerm, site, "commits index %d of term %d in term %d", now.commit, term, now.term)
	} else if n.crashes && holders-1 <= n.servers/2 && n.knowsReplies(squall.AppendEntries) &&
		n.storage.atSave.termAt(now.commit) != term {
		n.depart(commitUnsaved, site, "commits index %d, which it has not saved", now.commit)
	}
}

// Returns the number of servers that have acknowledged an index in this leader's term, itself included.
func (n *node) holdersOf(index, term int) int {
	holders := 1
	for other := range n.servers {
		if n.elections.acknowledged[[2]int{term, other}] >= index {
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

// Judges the answer to a candidate. Returns whether it is a vote.
func (n *node) judgeVote(rpc *handled) bool {
	if !rpc.agrees {
		if before := rpc.before; before != nil && rpc.layout.Agrees.Path != nil {
			n.out.VoteRefused(squall.ID(rpc.from+1), false, whyRefused(rpc, before))
		}
		return false
	}
	before, after, stored := rpc.before, rpc.after, &n.storage
	isNewVote := after != nil && after.term == rpc.term && after.vote == rpc.from && before.vote != rpc.from
	mayBePreVote := rpc.layout.hasPreVotes && !isNewVote
	if rpc.term <= 0 || mayBePreVote {
		return false
	}
	n.story.add(event{
		kind: voteEvent,
		term: rpc.term,
		text: fmt.Sprintf("grants its vote to %s in term %d", server(rpc.from), rpc.term),
	})
	if stored.VoteTerm == rpc.term && stored.Vote != rpc.from {
		n.depart(secondVote, nil, "votes for %s in term %d, in which it has voted for %s",
			server(rpc.from), rpc.term, server(stored.Vote))
		if before != nil && before.term == rpc.term && before.vote == stored.Vote {
			n.story.note("its state still had that vote when the request came")
		}
	} else if after != nil {
		sender := rpc.envelope
		isBehind := sender.LastTerm < before.lastTerm() ||
			sender.LastTerm == before.lastTerm() && sender.LastIndex < len(before.log)
		switch {
		case rpc.term < before.term:
			n.depart(staleVote, nil, "votes for %s in term %d, but is in term %d",
				server(rpc.from), rpc.term, before.term)
		case rpc.term == before.term && before.vote == n.me && rpc.from != n.me:
			n.depart(secondVote, nil, "votes for %s in term %d, in which it has voted for itself",
				server(rpc.from), rpc.term)
		case sender.HasLast && isBehind:
			n.depart(voteForOldLog, nil, "votes for %s, whose log %s, although its own log %s",
				server(rpc.from),
				describeEnd(sender.LastIndex, sender.LastTerm), before.describeLog())
		case after.term < rpc.term:
			n.depart(laterTermUnseen, nil, "votes in term %d, but stays in term %d", rpc.term, after.term)
		case n.layout.Vote != nil && after.vote != rpc.from:
			n.noteErasedVote(rpc.term)
			n.depart(voteUnrecorded, nil, "votes for %s, but afterwards its state has %s",
				server(rpc.from), describeVote(after.vote))
		case n.crashes && (stored.atSave.term != after.term || stored.atSave.vote != after.vote):
			n.depart(unsaved, nil, "votes for %s in term %d, but %s",
				server(rpc.from), rpc.term, stored.describeSavedVote())
		}
	}
	n.promiseVote(rpc.term, rpc.from)
	return true
}

func whyRefused(rpc *handled, before *state) squall.Why {
	switch {
	case rpc.term < before.term:
		return squall.TermPast
	case rpc.term == before.term && before.vote >= 0 && before.vote != rpc.from:
		return squall.Voted
	}
	return squall.LogBehind
}

// Judges the answer to a leader.
func (n *node) judgeEntries(rpc *handled) {
	if rpc.term >= max(n.term, n.memory.term) {
		n.elections.heardIn, n.elections.leader = rpc.term, rpc.from
	}
	last := rpc.previous + len(rpc.entries)
	isReadable := rpc.previous >= 0 && rpc.term >= 0 && n.layout.showsLog()
	if rpc.after != nil && rpc.term >= 0 {
		if rpc.after.term < rpc.term {
			n.depart(laterTermUnseen, nil, "hears from the leader of term %d, but stays in term %d",
				rpc.term, rpc.after.term)
		} else if rpc.agrees && rpc.term < rpc.before.term {
			n.depart(staleEntries, nil, "accepts a request of term %d in term %d", rpc.term, rpc.before.term)
		} else if isReadable {
			n.judgeLog(rpc, last)
		}
	}
	if isReadable && rpc.agrees && len(rpc.entries) > 0 &&
		n.memory.termAt(last) == rpc.entries[len(rpc.entries)-1].term {
		if n.promiseEntries(last); rpc.term > n.elections.confirmedIn || last > n.elections.confirmed {
			n.elections.confirmed, n.elections.confirmedIn = last, rpc.term
		}
	}
}

// Judges what a request with entries up to last has done to the log.
func (n *node) judgeLog(rpc *handled, last int) {
	before, after := rpc.before, rpc.after
	missing := 0
	for at, sent := range rpc.entries {
		if index := rpc.previous + 1 + at; missing == 0 && index > after.base &&
			after.termAt(index) != sent.term {
			missing = index
		}
	}
	if missing > 0 && rpc.previous < before.commit {
		// As in etcd, a reply may acknowledge no more than the commit index, which it names.
		walk(rpc.reply, func(_ string, field reflect.Value) {
			if number, ok := leaf(field); ok && number == before.commit && field.Kind() != reflect.Bool {
				missing = 0
			}
		})
	}

	hasPrevious := rpc.previousTerm < 0 || rpc.previous <= before.base ||
		before.termAt(rpc.previous) == rpc.previousTerm
	switch confirmed := n.elections.confirmed; {
	case rpc.agrees && !hasPrevious && rpc.previous > len(before.log):
		n.depart(gapAccepted, nil, "accepts entries after index %d, but its log %s",
			rpc.previous, before.describeLog())
	case rpc.agrees && !hasPrevious:
		n.depart(gapAccepted, nil,
			"accepts entries after index %d of term %d, but its entry there has term %d",
			rpc.previous, rpc.previousTerm,
			before.termAt(rpc.previous))
	case len(after.log) > max(len(before.log), last):
		n.depart(entriesDoubled, nil, "gets %s, and its log grows from index %d to index %d",
			describeRange(rpc.previous+1, last), len(before.log), len(after.log))
	case rpc.agrees && missing > len(after.log):
		n.depart(entriesMissing, nil, "acknowledges %s, but its log %s",
			describeRange(rpc.previous+1, last), after.describeLog())
	case rpc.agrees && missing > 0:
		n.depart(entriesMissing, nil, "acknowledges %s, but its entry %d has term %d, not %d",
			describeRange(rpc.previous+1, last), missing,
			after.termAt(missing), rpc.entries[missing-rpc.previous-1].term)
	case n.elections.confirmedIn == rpc.term && confirmed > len(after.log) && confirmed <= len(before.log):
		n.depart(needlessCut, nil, "deletes %s, although it has acknowledged index %d to this leader",
			describeRange(len(after.log)+1, len(before.log)), confirmed)
	case after.commit > before.commit && after.commit > after.base &&
		after.termAt(after.commit) != rpc.term && n.isUnchecked(rpc, last):
		n.depart(commitUnchecked, nil,
			"commits index %d, but this request does not show that its log matches the leader's that far",
			after.commit)
	case n.crashes && rpc.agrees && last > max(after.base, rpc.previous) &&
		n.storage.atSave.termAt(last) != after.termAt(last):
		n.depart(unsaved, nil, "acknowledges %s, but %s",
			describeRange(rpc.previous+1, last), n.storage.describeSavedLog())
	}
}

// Whether a follower has committed beyond what this leader has compared with its log.
func (n *node) isUnchecked(rpc *handled, last int) bool {
	checked := 0
	if rpc.agrees {
		checked = last
	}
	if n.elections.confirmedIn == rpc.term {
		checked = max(checked, n.elections.confirmed)
	}
	return rpc.after.commit > checked
}
