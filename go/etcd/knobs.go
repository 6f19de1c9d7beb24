package main

import "example.org/squall/go"

// Whether each knob is on. A boot sets them.
var knobs struct {
	readyAdvance, keptCommitIndex, zeroMessageSize, defaultApplyLimit, singleApplies bool
	explicitJoint, emptyChanges, noTrailingEntries, repeatedReads, forgetLeader      bool
	slowApplies, failingSends, busySnapshots, snapshotsOfChanges                     bool
}

// What the library leaves to an application, and what may happen to one.
var knobTable = []struct {
	isOn   *bool
	name   string
	likely float64
	about  string
}{
	{&knobs.readyAdvance, "ready-advance", 0.3, "turns AsyncStorageWrites off"},
	{&knobs.keptCommitIndex, "kept-commit-index", 0.25, "each write makes the commit index durable"},
	{&knobs.zeroMessageSize, "zero-message-size", 0.08, "MaxSizePerMsg is 0"},
	{&knobs.defaultApplyLimit, "default-apply-limit", 0.25, "MaxCommittedSizePerReady has its default"},
	{&knobs.singleApplies, "single-applies", 0.3, "MaxCommittedSizePerReady allows one entry"},
	{&knobs.explicitJoint, "explicit-joint", 0.35, "voters change by explicit joint consensus"},
	{&knobs.emptyChanges, "empty-changes", 0.25, "a leader also proposes changes that name no server"},
	{&knobs.noTrailingEntries, "no-trailing-entries", 0.3, "the log is cut up to the snapshot"},
	{&knobs.repeatedReads, "repeated-reads", 0.25, "a slow read is repeated with the same context"},
	{&knobs.forgetLeader, "forget-leader", 0.2, "a server may call ForgetLeader, unless it is sticky"},
	{&knobs.slowApplies, "slow-applies", 0.3, "the thread that applies entries may stall"},
	{&knobs.failingSends, "failing-sends", 0.25, "an append may fail, followed by ReportUnreachable"},
	{&knobs.busySnapshots, "busy-snapshots", 0.2, "the snapshot may be temporarily unavailable"},
	{&knobs.snapshotsOfChanges, "snapshots-of-changes", 0.5, "each change of members brings a snapshot"},
}

func declaredKnobs() (all []squall.Knob) {
	for _, knob := range knobTable {
		all = append(all, squall.Knob{Name: knob.name, Likely: knob.likely, About: knob.about})
	}
	return all
}

func setKnobs(boot *squall.Boot) {
	for _, knob := range knobTable {
		*knob.isOn = boot.Knob(knob.name)
	}
}
