package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"

	"example.org/squall/go"
	"github.com/hashicorp/raft"
)

var (
	errClosed = errors.New("the store is closed")
	errDisk   = errors.New("input/output error")
)

// The library's LogStore and StableStore, on Squall's disk. A call that writes returns when the write is durable, and readers see it from then
// on. The log has no gaps, like that of raft-wal, so the library empties it after it has installed a snapshot.
type store struct {
	id  squall.ID
	out *squall.Effects
	// Held until a write to the log, or to the votes, is durable.
	writingLog, writingVotes sync.Mutex
	// The library; nil while it starts.
	raft     *raft.Raft
	isClosed bool
	// Whether the last write to the log has failed.
	hasFailed bool

	logs  []raft.Log
	votes votes
	// The members of the snapshot, and those that later entries name.
	named []*squall.Members
	// As last reported to Squall.
	reported *squall.Members

	// For RestoreCommittedLogs: the commit index of the boot, and the one to write after the next entries.
	bootCommit, stagedCommit uint64

	// What the disk was given, durable or not: the term, the snapshot's index, and the entries after the base up to the last.
	writtenTerm, writtenSnapshot, writtenBase, writtenLast uint64
}

// The three keys of the StableStore. The library writes each by itself.
type votes struct {
	term, voteTerm uint64
	candidate      squall.ID
	// Whether only one of the two keys of a vote is written. This is no key.
	isHalfWritten bool
}

func newStore(boot *squall.Boot, out *squall.Effects) *store {
	store := &store{
		id:              boot.ID,
		out:             out,
		votes:           votes{term: boot.Term, candidate: boot.Vote},
		named:           []*squall.Members{&boot.Snapshot.Members},
		reported:        &squall.Members{Voters: boot.Voters},
		bootCommit:      boot.Commit,
		writtenTerm:     boot.Term,
		writtenSnapshot: boot.Snapshot.Index,
		writtenBase:     boot.BaseIndex,
		writtenLast:     boot.BaseIndex + uint64(len(boot.Entries)),
	}
	if boot.Vote != 0 {
		store.votes.voteTerm = boot.Term
	}
	for i, entry := range boot.Entries {
		store.keep(toLog(entry, boot.BaseIndex+1+uint64(i)))
	}
	return store
}

func (store *store) IsMonotonic() bool { return true }

func (store *store) FirstIndex() (uint64, error) {
	if len(store.logs) == 0 {
		return 0, nil
	}
	return store.logs[0].Index, nil
}

func (store *store) LastIndex() (uint64, error) {
	if len(store.logs) == 0 {
		return 0, nil
	}
	return store.logs[len(store.logs)-1].Index, nil
}

func (store *store) GetLog(index uint64, log *raft.Log) error {
	if knobs.slowThreads || knobs.slowMachine {
		yield()
	}
	if knobs.failingReads && !store.isToBeApplied(index) && mishaps.reads.strikes() {
		return errDisk
	}

	found := store.entry(index)
	if found == nil {
		return raft.ErrLogNotFound
	}
	*log = *found
	return nil
}

// Whether the library may read this entry in order to apply it. It ends its process if that fails.
func (store *store) isToBeApplied(index uint64) bool {
	return store.raft == nil || store.raft.AppliedIndex() < index && index <= store.raft.CommitIndex()
}

// The durable entry at this index, if there is one. It is good until the next write.
func (store *store) entry(index uint64) *raft.Log {
	first, _ := store.FirstIndex()
	if index < first || index-first >= uint64(len(store.logs)) {
		return nil
	}
	return &store.logs[index-first]
}

func (store *store) GetCommitIndex() (uint64, error) {
	last, _ := store.LastIndex()
	return min(store.bootCommit, last), nil
}

func (store *store) StageCommitIndex(index uint64) error {
	store.stagedCommit = index
	return nil
}

func (store *store) StoreLog(log *raft.Log) error { return store.StoreLogs([]*raft.Log{log}) }

func (store *store) StoreLogs(logs []*raft.Log) error {
	yield()
	defer squall.Yield()
	store.writingLog.Lock()
	defer store.writingLog.Unlock()
	if store.isClosed {
		return errClosed
	}
	// A leader would step down, and Squall would see no reason for that.
	store.hasFailed = store.raft.State() == raft.Follower && mishaps.writes.strikes()
	if store.hasFailed {
		return errDisk
	}
	if logs[0].Index != store.writtenLast+1 {
		return fmt.Errorf("entry %d does not follow entry %d", logs[0].Index, store.writtenLast)
	}
	write := store.out.Append(logs[0].Index, toEntries(logs))
	store.writtenLast += uint64(len(logs))
	if store.stagedCommit > 0 {
		store.out.KeepCommit(store.stagedCommit)
	}
	for _, log := range logs {
		if log.Extensions != nil {
			store.out.Accepted(squall.Request(binary.LittleEndian.Uint64(log.Extensions)), log.Index, log.Term)
		}
	}
	store.wait(write)
	for _, log := range logs {
		store.keep(log)
	}
	// With fewer voters the library may commit more before this step ends.
	if len(store.members().Voters) < len(store.reported.Voters) {
		store.reportMembers()
	}
	return nil
}

// DeleteRange removes the log's beginning, its end, or all of it.
func (store *store) DeleteRange(from, to uint64) error {
	store.writingLog.Lock()
	defer store.writingLog.Unlock()
	if first := max(from, store.writtenSnapshot+1); first <= min(to, store.writtenLast) {
		store.out.TruncateFrom(first)
		store.writtenLast = first - 1
		store.named = slices.DeleteFunc(store.named, func(members *squall.Members) bool { return members.Index >= first })
	}
	if base := min(to, store.writtenSnapshot); from <= base && base > store.writtenBase {
		store.out.CompactTo(base)
		store.writtenBase = base
	}
	store.wait(store.out.Written())
	store.logs = slices.DeleteFunc(store.logs, func(log raft.Log) bool { return from <= log.Index && log.Index <= to })
	return nil
}

func (store *store) wait(write squall.Write) {
	defer block()()
	store.out.Wait(write)
}

// Writes a snapshot. The disk drops a log that lacks the snapshot's last entry.
func (store *store) writeSnapshot(snapshot squall.Snapshot) squall.Write {
	last := store.entry(snapshot.Index)
	if snapshot.Index != store.writtenBase && (last == nil || last.Term != snapshot.Term) {
		store.writtenBase, store.writtenLast = snapshot.Index, snapshot.Index
		store.named = []*squall.Members{&snapshot.Members}
	}
	store.writtenSnapshot = snapshot.Index
	return store.out.WriteSnapshot(snapshot)
}

func (store *store) keep(log *raft.Log) {
	store.logs = append(store.logs, *log)
	if log.Type == raft.LogConfiguration && log.Index > store.members().Index {
		members := toMembers(raft.DecodeConfiguration(log.Data))
		members.Index = log.Index
		store.named = append(store.named, &members)
	}
}

// The members that count.
func (store *store) members() *squall.Members { return store.named[len(store.named)-1] }

// Tells Squall the members, unless it knows them. It starts with those of index 0.
func (store *store) reportMembers() {
	if members := store.members(); members != store.reported && max(members.Index, store.reported.Index) > 0 {
		store.reported = members
		store.out.MembersAre(*members)
	}
}

const currentTerm = "CurrentTerm"

func (store *store) GetUint64(key []byte) (uint64, error) {
	if string(key) == currentTerm {
		return store.votes.term, nil
	}
	return store.votes.voteTerm, nil
}

func (store *store) Get([]byte) ([]byte, error) {
	if store.votes.candidate == 0 {
		return nil, nil
	}
	return []byte(address(store.votes.candidate)), nil
}

func (store *store) SetUint64(key []byte, term uint64) error {
	// NewRaft writes back the term that it has read, and a boot can't wait.
	if store.raft == nil {
		return nil
	}
	return store.writeVotes(func(votes *votes) {
		if string(key) == currentTerm {
			votes.term = term
			return
		}
		// Until the next write the earlier candidate has the vote of this term. Squall would count one for the server itself as cast.
		votes.isHalfWritten = !votes.isHalfWritten
		if votes.isHalfWritten && votes.voteTerm != term && votes.candidate == store.id {
			votes.candidate = 0
		}
		votes.voteTerm = term
	})
}

func (store *store) Set(_, candidate []byte) error {
	return store.writeVotes(func(votes *votes) {
		votes.candidate, votes.isHalfWritten = nodeID(raft.ServerID(candidate)), !votes.isHalfWritten
	})
}

func (store *store) writeVotes(change func(*votes)) error {
	yield()
	defer squall.Yield()
	store.writingVotes.Lock()
	defer store.writingVotes.Unlock()
	if store.isClosed {
		return errClosed
	}
	votes := store.votes
	change(&votes)
	var vote squall.ID
	if votes.voteTerm == votes.term {
		vote = votes.candidate
	}
	store.writtenTerm = votes.term
	store.wait(store.out.HardState(votes.term, vote))
	store.votes = votes
	return nil
}
