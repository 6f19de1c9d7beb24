package lab

// This file judges a leader: how it has won its term, and what it removes and commits in that term.
//
// In a state, -1 stands for a term, vote or index that is absent or not known. [node.depart] records a step
// that the paper does not allow, with site as the solution's code that took it.

import (
	"cmp"
	"fmt"
	"strings"

	"example.org/squall/go"
	"example.org/squall/go/lab/shim"
)

// Tells and judges the beginning of a leadership. It does nothing unless the server leads a new term.
func (n *node) noticeLeadership(term int, leads bool, site *shim.Site) {
	if !leads || term <= n.elections.ledIn {
		return
	}
	n.elections.mayKeepMatches = n.elections.ledIn > 0 && site != nil
	if site != nil {
		n.elections.leaderSite = *site
	}
	n.elections.ledIn = term

	// Without a campaign in this life, the leadership can only come from the saved state.
	if term == n.elections.restartedIn && n.elections.campaignedIn < term && n.servers > 1 {
		n.story.add(event{kind: leaderEvent, term: term, text: "is still leader"})
		n.depart(restartsAsLeader, nil, "restarts as leader of term %d", term)
		return
	}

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

// Checks that the new leader of a term has voted only for itself, and has recorded and saved that vote.
//
// It compares three views: n.memory has the solution's fields now, stored.atSave has them at its last save,
// and stored.Vote is the harness's own note of the last vote, given in stored.VoteTerm.
func (n *node) judgeOwnVote(term int, site *shim.Site) {
	stored := &n.storage
	if stored.VoteTerm == term && stored.Vote != n.me {
		n.depart(secondVote, site, "leads term %d, in which it has voted for %s", term, server(stored.Vote))
	}

	// A lost vote is reported once in a term.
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

// Checks that a server that leads again has forgotten what its followers had in the earlier term. Call it at
// each reply to a leader: the first of a term is the last moment for that.
func (n *node) judgeMatchIndexes(term int) {
	elections := &n.elections
	if !elections.mayKeepMatches || term != elections.ledIn || term != n.memory.term || !n.memory.leads {
		return
	}
	elections.mayKeepMatches = false

	for _, index := range n.indexes {
		isMatchIndex := index.isForPeer && strings.Contains(strings.ToLower(index.name), "match")
		isUntouched := max(index.since, index.assignedAt) < elections.campaignedAt
		if isMatchIndex && isUntouched && index.origin != byMake && index.value > 0 {
			n.depart(matchKept, &elections.leaderSite, "leads term %d, and still has %s = %d%s",
				term, index.name, index.value, index.historyOf(index.value))
			return
		}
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
		n.judgeCommit(now, n.commitSetter.siteOf(now.commit, site))
	}
}

// Judges the commit index that a leader has just raised. Only the first fault is reported.
func (n *node) judgeCommit(now *state, site *shim.Site) {
	majority := n.servers/2 + 1
	holders := n.holdersOf(now.commit, now.term)
	if holders < majority && n.knowsReplies(squall.AppendEntries) {
		n.depart(commitTooFew, site,
			"commits index %d in term %d, but only %d of %d servers have acknowledged it in this term, "+
				"itself included",
			now.commit, now.term, holders, n.servers)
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
