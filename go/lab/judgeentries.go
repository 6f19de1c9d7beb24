package lab

// This file judges how a server answers a leader, by the steps of AppendEntries in figure 2.
//
// In a state or a request, -1 stands for a term, vote or index that is absent or not known. A state's log
// begins at index 1 even after a snapshot, and base is the last compacted index. [node.depart] records a step
// that the paper does not allow.

import (
	"reflect"
)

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
		if canCompareLogs && rpc.isMarkedHeartbeat() {
			rpc.entries = nil
		}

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

// Whether the request's only entry is a dummy that marks a heartbeat: it has no term in which a server can
// lead, and the receiver has not stored it.
func (rpc *handled) isMarkedHeartbeat() bool {
	if len(rpc.entries) != 1 || rpc.entries[0].term > 0 {
		return false
	}
	return rpc.lastIndex() > len(rpc.after.log) || rpc.after.termAt(rpc.lastIndex()) > 0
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
// first fault is reported. Call it only if rpc.ranAlone(): otherwise other code may have changed the log
// during the handler, and rpc.before and rpc.after are nil.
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
	case commitsOlderEntry && after.commit > n.lastCheckedIndex(rpc, hasPrevious && missing == 0):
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
// earlier ones of the same term. matches says that the log has the request's entries and the one before.
//
// The reply does not matter: it may be unreadable, and some solutions answer each heartbeat with false.
func (n *node) lastCheckedIndex(rpc *handled, matches bool) int {
	checked := 0
	if matches {
		checked = rpc.lastIndex()
	}
	if n.elections.confirmedIn == rpc.term {
		checked = max(checked, n.elections.confirmed)
	}
	return checked
}
