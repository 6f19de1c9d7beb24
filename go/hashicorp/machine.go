package main

import (
	"fmt"
	"io"

	"example.org/squall/go"
	"github.com/hashicorp/raft"
)

// The library's state machine, which passes everything on to Squall's.
type machine struct {
	out       *squall.Effects
	raft      *raft.Raft
	snapshots *snapshots
	// The last entry that Squall has applied, with its term; the last that came from the library; the last of a restored snapshot.
	applied, appliedTerm, changed, restored uint64
	// Bytes of entries since the last snapshot, and between two of them.
	bytes, snapshotEvery int
	isSnapshotting       bool
	taken                chan []byte
}

func newMachine(boot *squall.Boot, snapshots *snapshots) *machine {
	return &machine{
		out:           snapshots.store.out,
		snapshots:     snapshots,
		applied:       boot.Snapshot.Index,
		changed:       boot.Snapshot.Index,
		restored:      boot.Snapshot.Index,
		snapshotEvery: int(boot.Options.SnapshotEvery),
	}
}

// The state machine with the interfaces that the library is to find.
func (machine *machine) forLibrary() raft.FSM {
	if knobs.singleApplies {
		return struct{ raft.ConfigurationStore }{machine}
	}
	return machine
}

func (machine *machine) Apply(log *raft.Log) any { return machine.ApplyBatch([]*raft.Log{log})[0] }

// StoreConfiguration gets the changes of members, unless they come in batches.
func (machine *machine) StoreConfiguration(index uint64, _ raft.Configuration) {
	log := *machine.snapshots.store.entry(index)
	machine.Apply(&log)
}

func (machine *machine) ApplyBatch(logs []*raft.Log) []any {
	mishaps.machine.stall()
	for _, log := range logs {
		machine.applyNoOps(log.Index - 1)
		if log.Index > machine.applied+1 {
			machine.out.Broken(noSkippedEntries, fmt.Sprintf("applied entry %d after entry %d", log.Index, machine.applied))
			break
		}
		machine.apply(log)
		machine.changed = log.Index
	}
	if machine.bytes >= machine.snapshotEvery {
		machine.askForSnapshot()
	}
	return make([]any, len(logs))
}

// Asks the library for a snapshot, if the scenario has snapshots.
func (machine *machine) askForSnapshot() {
	if machine.snapshotEvery > 0 && !machine.isSnapshotting {
		machine.bytes, machine.isSnapshotting = 0, true
		go func() {
			// The library refuses during a leadership transfer, for example. The next snapshot makes up for that.
			_ = machine.raft.Snapshot().Error()
			machine.isSnapshotting = false
		}()
	}
}

// Applies the empty entries up to this index, which the library keeps from its state machine.
func (machine *machine) applyNoOps(to uint64) {
	for machine.applied < to {
		log := machine.snapshots.store.entry(machine.applied + 1)
		if log == nil || log.Type != raft.LogNoop {
			return
		}
		machine.apply(log)
	}
}

func (machine *machine) apply(log *raft.Log) {
	entry := toEntry(log)
	machine.out.Apply(log.Index, []squall.Entry{entry})
	machine.applied, machine.appliedTerm = log.Index, log.Term
	machine.bytes += entry.Size()
}

func (machine *machine) Restore(file io.ReadCloser) error {
	machine.restore(readSnapshot(machine.snapshots.opened, file))
	mishaps.machine.stall()
	return nil
}

func (machine *machine) restore(snapshot squall.Snapshot) {
	// Otherwise Squall has this state: it is the snapshot of the boot, or one that came twice.
	if snapshot.Index < machine.changed || snapshot.Index > machine.applied {
		machine.out.RestoreSnapshot(snapshot)
		machine.applied, machine.changed, machine.restored = snapshot.Index, snapshot.Index, snapshot.Index
		machine.bytes = 0
	}
}

func (machine *machine) Snapshot() (raft.FSMSnapshot, error) {
	machine.out.TakeSnapshot(machine.applied)
	machine.taken = make(chan []byte, 1)
	mishaps.machine.stall()
	return contents(machine.taken), nil
}

// The contents of Squall's state machine, which come with the next step.
type contents <-chan []byte

func (contents contents) Persist(sink raft.SnapshotSink) error {
	defer block()()
	_, err := sink.Write(<-contents)
	return err
}

func (contents) Release() {}
