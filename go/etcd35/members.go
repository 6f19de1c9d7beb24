package main

import (
	"slices"

	"example.org/squall/go"
	"go.etcd.io/etcd/raft/v3"
	pb "go.etcd.io/etcd/raft/v3/raftpb"
)

// The library's storage, with the initial members.
type storage struct {
	*raft.MemoryStorage
	node *node
}

func (storage storage) InitialState() (_ pb.HardState, members pb.ConfState, _ error) {
	for _, id := range storage.node.members.Voters {
		members.Voters = append(members.Voters, uint64(id))
	}
	for _, id := range storage.node.members.Learners {
		members.Learners = append(members.Learners, uint64(id))
	}
	return storage.node.state, members, nil
}

// On Squall's disk a change names all members. The library's entry has them as its context.
func toDisk(entries []pb.Entry) (all []squall.Entry) {
	for _, entry := range entries {
		written := squall.Entry{Term: entry.Term, Kind: squall.Command, Data: entry.Data}
		if change := new(pb.ConfChange); entry.Type == pb.EntryConfChange && change.Unmarshal(entry.Data) == nil {
			written.Kind, written.Data = squall.Membership, change.Context
		} else if len(entry.Data) == 0 {
			written.Kind = squall.NoOp
		}
		all = append(all, written)
	}
	return all
}

func fromDisk(written squall.Entry, index uint64) pb.Entry {
	entry := pb.Entry{Term: written.Term, Index: index, Data: written.Data}
	if written.Kind == squall.Membership {
		entry.Type = pb.EntryConfChange
		entry.Data, _ = (&pb.ConfChange{Context: written.Data}).Marshal()
	}
	return entry
}

func (node *node) changeMembers(change squall.Change, out *squall.Effects) {
	term, _ := node.store.Term(out.Status.Commit)
	if _, isPossible := nextMembers(node.members, change); out.Status.Role != squall.Leader {
		out.Changed(change, squall.Refused)
	} else if !isPossible || node.change != nil || term != out.Status.Term {
		out.Changed(change, squall.RefusedForNow)
	} else {
		node.change, node.isProposed = &change, false
		out.Changed(change, squall.Begun)
	}
}

// Proposes the next step of a change once the one before is applied, or ends the change.
func (node *node) continueChange(out *squall.Effects) {
	leads := out.Status.Role == squall.Leader
	if node.change == nil || node.isProposed && leads {
		return
	}
	if next, hasNext := nextMembers(node.members, *node.change); !hasNext {
		out.Changed(*node.change, squall.Done)
		node.change = nil
	} else if node.isProposed = leads && node.raw.ProposeConfChange(pb.ConfChange{Context: next.Encode(nil)}) == nil; !node.isProposed {
		out.Changed(*node.change, squall.Aborted)
		node.change = nil
	}
}

// The members after the next step of a change, if it has one. As in etcd 3.5, a step changes one server.
func nextMembers(members squall.Members, change squall.Change) (squall.Members, bool) {
	id := change.Node
	votes, learns := slices.Contains(members.Voters, id), slices.Contains(members.Learners, id)
	removes := change.What == squall.Remove || change.What == squall.Replace
	var joined *[]squall.ID
	switch {
	case change.What == squall.AddLearner && !votes && !learns:
		joined = &members.Learners
	case change.What == squall.Promote && learns:
		joined = &members.Voters
	case change.What == squall.Replace && votes && !slices.Contains(members.Voters, change.New):
		id, joined = change.New, &members.Voters
	case removes && (learns || votes && len(members.Voters) > 1):
	default:
		return members, false
	}
	for _, ids := range []*[]squall.ID{&members.Voters, &members.Learners} {
		*ids = slices.DeleteFunc(slices.Clone(*ids), func(other squall.ID) bool { return other == id })
	}
	if joined != nil {
		*joined = slices.Sorted(slices.Values(append(*joined, id)))
	}
	return members, true
}

func (node *node) applyMembers(index uint64, data []byte, out *squall.Effects) {
	members, _ := squall.DecodeMembers(data)
	members.Index = index
	apply := func(how pb.ConfChangeType, ids, except []squall.ID) {
		for _, id := range ids {
			if !slices.Contains(except, id) {
				node.raw.ApplyConfChange(pb.ConfChange{Type: how, NodeID: uint64(id)})
			}
		}
	}
	old := node.members
	apply(pb.ConfChangeAddNode, members.Voters, old.Voters)
	apply(pb.ConfChangeAddLearnerNode, members.Learners, old.Learners)
	apply(pb.ConfChangeRemoveNode, slices.Concat(old.Voters, old.Learners), slices.Concat(members.Voters, members.Learners))
	node.members, node.isProposed = members, false
	out.MembersAre(members)
}
