package lab

// This file compares a server's state before and after a change: its term, vote, role, log and snapshot.
//
// In a state, -1 stands for a term, vote or index that is absent or not known. Its log begins at index 1 even
// after a snapshot, and base is the last compacted index. [node.depart] records a step that the paper does
// not allow, with site as the solution's code that took it.

import (
	"slices"

	"example.org/squall/go/lab/shim"
)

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

	// Nobody has voted in a term that the server takes as it wins, so the fault is where it takes that term.
	if leads && now.term > before.term {
		site = n.termSetter.siteOf(now.term, site)
	}
	n.noticeLeadership(now.term, leads, site)
}

// Whether two logs with the same base end with the same entry at the same index, but differ before it.
//
// For example, the terms 1 1 1 become 1 2 1: entry 2 was overwritten, and entry 3 should have gone with it.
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
	// Some leaders send their entries along with the snapshot, and those are new.
	keepsOldEntry := newLast > now.base && now.log[now.base] == before.log[now.base]
	if !hadLastOfSnapshot && keepsOldEntry {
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
