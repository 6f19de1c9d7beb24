package main

import (
	"fmt"
	"reflect"
	"slices"

	"example.org/squall/go"
	"github.com/hashicorp/raft"
)

// The place of an entry in a log.
type position struct{ term, index uint64 }

func (at position) isBefore(other position) bool {
	return at.term < other.term || at.term == other.term && at.index < other.index
}

// The fields of the library that have to agree with its stores and its role. A wrong value shows here far
// more often than it does harm, and under one name, whereas its harm has many.
type memory struct {
	logTerm, logIndex, snapshotTerm, snapshotIndex reflect.Value
	committedMembers, commitment, transfers        reflect.Value
}

func newMemory(library *raft.Raft) memory {
	all := reflect.ValueOf(library).Elem()
	state, leader := all.FieldByName("raftState"), all.FieldByName("leaderState")
	return memory{
		logTerm:          state.FieldByName("lastLogTerm"),
		logIndex:         state.FieldByName("lastLogIndex"),
		snapshotTerm:     state.FieldByName("lastSnapshotTerm"),
		snapshotIndex:    state.FieldByName("lastSnapshotIndex"),
		committedMembers: all.FieldByName("configurations").FieldByName("committedIndex"),
		commitment:       leader.FieldByName("commitment"),
		transfers:        leader.FieldByName("leadershipTransferInProgress"),
	}
}

func (memory *memory) snapshot() position {
	return position{memory.snapshotTerm.Uint(), memory.snapshotIndex.Uint()}
}

// The entry by which the library votes, and answers appends.
func (memory *memory) lastEntry() position {
	if memory.logIndex.Uint() < memory.snapshotIndex.Uint() {
		return memory.snapshot()
	}
	return position{memory.logTerm.Uint(), memory.logIndex.Uint()}
}

// The last entry for which a leader has counted a quorum; 0 for other servers. CommitIndex shows it only when
// the main loop is no longer writing. By then other members may count, and Squall would judge the commit by
// their quorum.
func (memory *memory) decidedCommit() uint64 {
	if memory.commitment.IsNil() {
		return 0
	}
	return memory.commitment.Elem().FieldByName("commitIndex").Uint()
}

// Checks that the store has the library's last entry. The two may differ during a write.
func (node *node) checkLastEntry() {
	last := node.memory.lastEntry()
	log := node.store.entry(last.index)
	rule := uint8(noWrongLastEntry)
	if node.store.hasFailed {
		rule = noIgnoredFailure
	}
	switch isStored := last == node.memory.snapshot() || log != nil && log.Term == last.term; {
	case !isStored:
		const words = "takes entry %d of term %d for its last, although it has deleted that entry"
		node.reportOnce(rule, fmt.Sprintf(words, last.index, last.term))
	case last.term != node.checkedTerm:
		node.checkedTerm = last.term
		node.out.Held(rule)
	}
}

// Checks that the library has started with the members that its stores name.
func (node *node) checkMembers() {
	describe := func(members squall.Members) string {
		voters := slices.Sorted(slices.Values(members.Voters))
		learners := slices.Sorted(slices.Values(members.Learners))
		return fmt.Sprintf("the voters %v and the learners %v", voters, learners)
	}
	used, stored := describe(node.libraryMembers()), describe(*node.store.members())
	// Only the last change can be uncommitted. Snapshots get the committed members.
	committed := node.store.named[max(len(node.store.named)-2, 0)].Index

	switch {
	case used != stored:
		node.out.Broken(noForgottenMembers, "started with "+used+", although its disk names "+stored)
	case node.memory.committedMembers.Uint() < committed:
		node.out.Broken(noForgottenMembers, fmt.Sprint("started without the members of entry ", committed))
	default:
		node.out.Held(noForgottenMembers)
	}
}

// Checks that a server hands over only while it leads.
func (node *node) checkTransfer() {
	if node.memory.commitment.IsNil() && node.memory.transfers.Int() != 0 {
		const words = "no longer leads, but its transfer goes on, so as a leader it would refuse all commands"
		node.reportOnce(noEndlessTransfer, words)
	}
}

// Reports a state that breaks a rule, and may last for many steps.
func (node *node) reportOnce(rule uint8, message string) {
	if !slices.Contains(node.broken, rule) {
		node.broken = append(node.broken, rule)
		node.out.Broken(rule, message)
	}
}
