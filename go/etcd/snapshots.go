package main

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"example.org/squall/go"
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// When snapshots are taken, when the log is cut, and when one that was sent is given up for lost: what the library leaves to its user.
// One is taken at the entry that fills SnapshotEvery bytes. The log is cut once it is durable; entries of half as many bytes stay.
type snapshots struct {
	every int
	// Bytes of entries that were applied since the last one.
	bytes int
	// The entry as of which the state machine was asked for its contents, and the members then.
	asked   uint64
	members squall.Members
	// The entry that named the members of the latest snapshot.
	named uint64
	// The write of the last one, until it is durable, and its last entry.
	write     squall.Write
	last      uint64
	sent      map[squall.ID]sent
	patience  time.Duration
	chunkSize int
}

// The library's Storage.
type storage struct{ *raft.MemoryStorage }

func (store storage) Snapshot() (*pb.Snapshot, error) {
	if knobs.busySnapshots && squall.Choose(2) == 0 {
		return nil, raft.ErrSnapshotTemporarilyUnavailable
	}
	return store.MemoryStorage.Snapshot()
}

type sent struct{ at, patience time.Duration }

func newSnapshots(boot *squall.Boot) snapshots {
	options := &boot.Options
	return snapshots{
		named:     boot.Snapshot.Members.Index,
		every:     int(options.SnapshotEvery),
		sent:      make(map[squall.ID]sent),
		patience:  options.ElectionMost,
		chunkSize: int(max(options.SnapshotChunk, 1)),
	}
}

// How many of these entries are to be applied before anything else is done, and whether that is a snapshot.
func (all *snapshots) due(entries []*pb.Entry) (int, bool) {
	if all.every > 0 {
		for i, entry := range entries {
			all.bytes += size(entry)
			isDue := all.bytes >= all.every || knobs.snapshotsOfChanges && entry.GetType() != pb.EntryNormal
			if isDue && all.asked == 0 && all.write == 0 {
				return i + 1, true
			}
		}
	}
	return len(entries), false
}

func size(entry *pb.Entry) int {
	of := wire(entry)
	return of.Size()
}

func (all *snapshots) ask(at uint64, members squall.Members) {
	all.asked, all.members, all.bytes = at, members, 0
}

// Whether a server is among the members of a snapshot.
func names(snapshot *pb.Snapshot, id squall.ID) bool {
	state := snapshot.GetMetadata().GetConfState()
	return slices.Contains(slices.Concat(state.GetVoters(), state.GetVotersOutgoing(), state.GetLearners()), uint64(id))
}

// Takes a snapshot for a new member, which would ignore one from before it was added. The library tries again after the next heartbeat.
func (node *node) renewSnapshot(to squall.ID, out *squall.Effects) {
	node.raw.ReportSnapshot(uint64(to), raft.SnapshotFailure)
	if all := &node.snapshots; all.asked == 0 && all.write == 0 {
		out.TakeSnapshot(node.applied)
		all.ask(node.applied, node.members)
	}
}

// The state machine's contents have come.
func (node *node) snapshotTaken(input *squall.SnapshotTaken, out *squall.Effects) {
	all := &node.snapshots
	if input.Index != all.asked {
		return
	}
	all.asked = 0
	snapshot, err := node.store.CreateSnapshot(input.Index, confState(&all.members), input.Data)
	if err != nil {
		return // A leader's was newer.
	}
	all.last, all.named = input.Index, all.members.Index
	all.write = out.WriteSnapshot(squall.Snapshot{
		Index: input.Index, Term: snapshot.GetMetadata().GetTerm(), Members: all.members, Data: input.Data,
	})
}

// Cuts the log once a snapshot is durable.
func (all *snapshots) durable(node *node, write squall.Write, out *squall.Effects) {
	if all.write == 0 || all.write > write {
		return
	}
	all.write = 0
	first, _ := node.store.FirstIndex()
	kept := 0
	for index := all.last; index >= first; index-- {
		entries, err := node.store.Entries(index, index+1, 0)
		if err != nil {
			return
		}
		if kept += size(entries[0]); kept > all.every/2 || knobs.noTrailingEntries {
			if node.store.Compact(index) == nil {
				out.CompactTo(index)
			}
			return
		}
	}
}

// Checks that the library has taken the snapshot that it has just been given, if it had to.
func (node *node) checkTaken(message *pb.Message, out *squall.Effects) {
	snapshot := message.GetSnapshot()
	index := snapshot.GetMetadata().GetIndex()
	if message.GetTerm() != *node.inside.term || !names(snapshot, node.id) {
		return
	}
	if *node.inside.committed >= index {
		out.Held(noIgnoredSnapshots)
	} else {
		out.Broken(noIgnoredSnapshots, fmt.Sprintf("ignored the snapshot up to entry %d from n%d", index, message.GetFrom()))
	}
}

// A leader's snapshot takes the place of the log.
func (node *node) install(snapshot *pb.Snapshot, out *squall.Effects) {
	if err := node.store.ApplySnapshot(snapshot); err != nil {
		return
	}
	node.skipQueue()
	metadata := snapshot.GetMetadata()
	ids := func(numbers []uint64) []squall.ID {
		var ids []squall.ID
		for _, number := range numbers {
			ids = append(ids, squall.ID(number))
		}
		return ids
	}
	state := metadata.GetConfState()
	node.members = squall.Members{
		Voters: ids(state.GetVoters()), Outgoing: ids(state.GetVotersOutgoing()), Learners: ids(state.GetLearners()),
		Index: node.incoming.members,
	}
	node.isVoter = isVoter(node.id, &node.members)
	whole := squall.Snapshot{Index: metadata.GetIndex(), Term: metadata.GetTerm(), Members: node.members, Data: snapshot.GetData()}
	node.installing = out.WriteSnapshot(whole)
	out.RestoreSnapshot(whole)
	out.MembersAre(node.members)
	node.last, node.applied = whole.Index, whole.Index
	node.snapshots.bytes, node.snapshots.asked, node.snapshots.write = 0, 0, 0
	node.snapshots.named = node.members.Index
}

// Sends a snapshot in parts, since messages have a limit: `entry of the members | last entry | size | offset | part`.
func (all *snapshots) send(node *node, frame squall.Message, index uint64, now time.Duration, out *squall.Effects) {
	whole := node.bytes
	for offset := 0; offset < len(whole); offset += all.chunkSize {
		part := whole[offset:min(offset+all.chunkSize, len(whole))]
		frame.Data = binary.LittleEndian.AppendUint64(nil, all.named)
		frame.Data = binary.LittleEndian.AppendUint64(frame.Data, index)
		frame.Data = binary.LittleEndian.AppendUint32(frame.Data, uint32(len(whole)))
		frame.Data = binary.LittleEndian.AppendUint32(frame.Data, uint32(offset))
		frame.Data = append(frame.Data, part...)
		out.SendStating(frame, squall.CarriesSnapshot(index))
	}
	patience := all.patience
	if before, ok := all.sent[frame.To]; ok {
		patience = before.patience
	}
	all.sent[frame.To] = sent{now, patience}
}

// Reports which snapshots had no answer for too long; each is given twice as long the next time.
func (all *snapshots) reportFailures(node *node, now time.Duration) {
	if len(all.sent) == 0 {
		return
	}
	for _, to := range sortedKeys(all.sent) {
		it := all.sent[to]
		switch {
		case now-it.at < it.patience:
		case node.raw.Status().Progress[uint64(to)].State == tracker.StateSnapshot:
			node.raw.ReportSnapshot(uint64(to), raft.SnapshotFailure)
			all.sent[to] = sent{it.at, 2 * it.patience}
		default:
			delete(all.sent, to)
		}
	}
}

// The snapshot that is coming in. A part of another one begins anew.
type incoming struct {
	from        squall.ID
	term, index uint64
	size        uint32
	parts       map[uint32][]byte
	bytes       int
	members     uint64
}

const partHead = 24

// Takes a part, and returns the whole once it is there.
func (all *incoming) take(frame *squall.Receive) []byte {
	if len(frame.Data) <= partHead {
		return nil
	}
	members, index := binary.LittleEndian.Uint64(frame.Data), binary.LittleEndian.Uint64(frame.Data[8:])
	size, offset := binary.LittleEndian.Uint32(frame.Data[16:]), binary.LittleEndian.Uint32(frame.Data[20:])
	part := append([]byte(nil), frame.Data[partHead:]...)
	if uint64(offset)+uint64(len(part)) > uint64(size) {
		return nil
	}
	if all.from != frame.From || all.term != frame.Term || all.index != index || all.size != size || all.members != members {
		*all = incoming{frame.From, frame.Term, index, size, make(map[uint32][]byte), 0, members}
	}
	if _, isThere := all.parts[offset]; !isThere {
		all.parts[offset] = part
		all.bytes += len(part)
	}
	if all.bytes < int(size) {
		return nil
	}
	var whole []byte
	for _, offset := range sortedKeys(all.parts) {
		whole = append(whole, all.parts[offset]...)
	}
	*all = incoming{members: members}
	if len(whole) != int(size) {
		return nil
	}
	return whole
}
