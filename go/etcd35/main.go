// Command etcd35 is the Raft of etcd 3.5, go.etcd.io/etcd/raft/v3, as a module for Squall. It builds with any release of that series.
//
// A server works through one Ready at a time, in the order of etcd 3.5.0: committed entries are applied and a leader's messages leave
// while the Ready is written. The messages of other servers wait for that write.
package main

import (
	"runtime/debug"

	"example.org/squall/go"
	pb "go.etcd.io/etcd/raft/v3/raftpb"
)

func main() {}

func init() {
	about := squall.About{
		Package: "go.etcd.io/etcd/raft/v3",
		Lacks: map[string]string{
			"snapshot_every":                    "this module takes no snapshots",
			"sticky: true, check_quorum: false": "nodes are sticky exactly if leaders check their quorum",
			"eager_votes: true":                 "a candidate asks for votes once its own is durable",
			"max_inflight_bytes":                "appends in flight are counted, not their bytes",
			"max_early_bytes":                   "a follower keeps no entries that come early",
			"read: Lease, max_drift":            "leases are not shortened by what clocks may differ",
			"priorities":                        "it has no priorities",
		},
	}
	build, _ := debug.ReadBuildInfo()
	for _, module := range build.Deps {
		if module.Path == about.Package {
			about.Package += " " + module.Version
		}
	}
	add := func(of pb.MessageType, function squall.Function) {
		about.Kinds = append(about.Kinds, squall.Kind{Number: uint8(of), Name: of.String(), Function: function})
	}
	add(pb.MsgApp, squall.AppendEntries)
	add(pb.MsgAppResp, squall.AppendEntriesReply)
	add(pb.MsgVote, squall.RequestVote)
	add(pb.MsgVoteResp, squall.RequestVoteReply)
	add(pb.MsgHeartbeat, squall.Heartbeat)
	add(pb.MsgHeartbeatResp, squall.AppendEntriesReply)
	add(pb.MsgTimeoutNow, squall.TimeoutNow)
	add(pb.MsgReadIndex, squall.ReadIndex)
	add(pb.MsgReadIndexResp, squall.ReadIndexReply)
	add(pb.MsgPreVote, squall.PreVote)
	add(pb.MsgPreVoteResp, squall.PreVoteReply)
	squall.Serve(about, boot)
}
