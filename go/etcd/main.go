// Command etcd is the Raft of etcd, go.etcd.io/raft/v3, as a module for Squall.
//
// A server is the library's RawNode over its MemoryStorage, as the library's documentation describes it. It
// has AsyncStorageWrites, unless a knob turns them off.
package main

import (
	"example.org/squall/go"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// The rule that the module judges, by its number. Squall has no record for a step that breaks it.
const noIgnoredSnapshots = 0

var rules = []squall.Rule{
	noIgnoredSnapshots: {Name: "taken snapshots", Demand: "a member does not ignore its leader's snapshot"},
}

func main() {}

func init() {
	squall.Serve(squall.About{
		Package:     "go.etcd.io/raft/v3 v3.7.0",
		Kinds:       kinds(),
		MoreChanges: true,
		Lacks: map[string]string{
			"sticky: true, check_quorum: false": "nodes are sticky exactly if leaders check their quorum",
			"max_early_bytes":                   "a follower keeps no entries that come early",
			"read: Lease, max_drift":            "leases are not shortened by what clocks may differ",
			"removal of one of two voters":      "its documentation warns that this can stop the cluster",
			"priorities":                        "it has no priorities",
		},
	}, boot)
	squall.Declare(squall.Traits{StatesContents: true, Rules: rules, Knobs: declaredKnobs()})
	prepareProtobuf()
}

// Protobuf analyses each type of message at its first use. All servers start from the memory that init
// leaves, so doing that here saves it at every restart.
func prepareProtobuf() {
	for _, message := range []proto.Message{
		&pb.Message{}, &pb.Entry{}, &pb.HardState{}, &pb.Snapshot{}, &pb.SnapshotMetadata{},
		&pb.ConfState{}, &pb.ConfChange{}, &pb.ConfChangeSingle{}, &pb.ConfChangeV2{},
	} {
		proto.Size(message)
		proto.Equal(message, proto.Clone(message))
	}
	proto.Size(&pb.Message{Entries: []*pb.Entry{{}}, Snapshot: pb.EnsureSnapshot(nil)})
	proto.Clone(pb.EnsureSnapshot(nil))
}

// The kinds of message are the library's types, but for appends without entries.
const emptyAppend = 31

func kinds() []squall.Kind {
	kind := func(of pb.MessageType, function squall.Function, promisesNothing bool) squall.Kind {
		return squall.Kind{Number: uint8(of), Name: of.String(), Function: function, PromisesNothing: promisesNothing}
	}
	return []squall.Kind{
		kind(pb.MsgApp, squall.AppendEntries, false),
		{Number: emptyAppend, Name: "MsgApp (empty)", Function: squall.Heartbeat},
		kind(pb.MsgAppResp, squall.AppendEntriesReply, false),
		// It may leave before its term is durable; the candidate's own vote counts once it is.
		kind(pb.MsgVote, squall.RequestVote, true),
		kind(pb.MsgVoteResp, squall.RequestVoteReply, false),
		kind(pb.MsgSnap, squall.InstallSnapshot, false),
		kind(pb.MsgHeartbeat, squall.Heartbeat, false),
		kind(pb.MsgHeartbeatResp, squall.AppendEntriesReply, true),
		kind(pb.MsgTimeoutNow, squall.TimeoutNow, false),
		kind(pb.MsgReadIndex, squall.ReadIndex, true),
		kind(pb.MsgReadIndexResp, squall.ReadIndexReply, true),
		kind(pb.MsgPreVote, squall.PreVote, true),
		kind(pb.MsgPreVoteResp, squall.PreVoteReply, false),
	}
}
