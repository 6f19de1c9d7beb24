package main

import (
	"testing"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// A server with the library alone, as its documentation has it for AsyncStorageWrites: appends in order, their responses once they are
// durable, and all other messages at once.
type server struct {
	*raft.RawNode
	id    uint64
	store *raft.MemoryStorage
	// While its disk is stalled, what waits for it.
	isStalled bool
	queue     []*pb.Message
}

func start(t *testing.T, id uint64, store *raft.MemoryStorage, reads raft.ReadOnlyOption) *server {
	t.Helper()
	node, err := raft.NewRawNode(&raft.Config{
		ID: id, ElectionTick: 10, HeartbeatTick: 1, Storage: store, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 256,
		AsyncStorageWrites: true, Logger: logger{}, ReadOnlyOption: reads, CheckQuorum: reads == raft.ReadOnlyLeaseBased,
	})
	if err != nil {
		t.Fatal(err)
	}
	return &server{RawNode: node, id: id, store: store}
}

// Carries out what waits for the disk, and returns what may leave then.
func (server *server) write() []*pb.Message {
	var sent []*pb.Message
	for _, message := range server.queue {
		if message.Term != nil {
			_ = server.store.SetHardState(&pb.HardState{Term: message.Term, Vote: message.Vote, Commit: message.Commit})
		}
		_ = server.store.Append(message.Entries)
		for _, response := range message.Responses {
			if response.GetTo() == server.id {
				_ = server.Step(response)
			} else {
				sent = append(sent, response)
			}
		}
	}
	server.queue = nil
	return sent
}

func (server *server) ready() []*pb.Message {
	var sent []*pb.Message
	for server.HasReady() {
		for _, message := range server.Ready().Messages {
			switch message.GetTo() {
			case raft.LocalAppendThread:
				server.queue = append(server.queue, message)
			case raft.LocalApplyThread:
				for _, response := range message.Responses {
					_ = server.Step(response)
				}
			default:
				sent = append(sent, message)
			}
		}
		if !server.isStalled {
			sent = append(sent, server.write()...)
		}
	}
	return sent
}

type cluster map[uint64]*server

func newCluster(t *testing.T, reads raft.ReadOnlyOption) cluster {
	servers := make(cluster)
	for id := uint64(1); id <= 3; id++ {
		store := raft.NewMemoryStorage()
		_ = store.ApplySnapshot(&pb.Snapshot{Metadata: &pb.SnapshotMetadata{ConfState: &pb.ConfState{Voters: []uint64{1, 2, 3}}}})
		servers[id] = start(t, id, store, reads)
	}
	return servers
}

// Lets these servers exchange messages until there are none. Messages to others are lost.
func (servers cluster) settle(ids ...uint64) {
	for isBusy := true; isBusy; {
		isBusy = false
		for _, from := range ids {
			for _, message := range servers[from].ready() {
				for _, to := range ids {
					if message.GetTo() == to {
						isBusy = true
						_ = servers[to].Step(message)
					}
				}
			}
		}
	}
}

// It is the library's doing, and not this package's, that a request for votes may leave before its term and entries are durable. A server that
// then loses them, and stands in the same term again, is elected by a late vote for a log that it no longer has.
//
// If this fails, the library has changed: reports/rafts/library-bugs.md has to be changed, too.
func TestALateVoteElectsAServerWithoutTheEntriesThatItWasFor(t *testing.T) {
	servers := newCluster(t, raft.ReadOnlySafe)
	_ = servers[1].Campaign()
	servers.settle(1, 2, 3)
	// The disk of 3 stalls. 1 and 2 commit an entry.
	servers[3].isStalled = true
	_ = servers[1].Propose([]byte("x"))
	servers.settle(1, 2, 3)
	committed := servers[1].BasicStatus().HardState.GetCommit()

	// 1 is cut off. 3 has the entry in memory, and asks for votes. The disk of 2 is slow.
	servers[2].isStalled = true
	_ = servers[3].Campaign()
	servers.settle(2, 3)

	// 3 loses power, and comes back with what was on its disk. It stands again, and then the vote of 2 comes.
	servers[3] = start(t, 3, servers[3].store, raft.ReadOnlySafe)
	_ = servers[3].Campaign()
	_ = servers[3].ready()
	for _, message := range servers[2].write() {
		_ = servers[3].Step(message)
	}
	last, _ := servers[3].store.LastIndex()
	if state := servers[3].BasicStatus().RaftState; state != raft.StateLeader || last >= committed {
		t.Fatalf("3 is %v with %d entries, and %d are committed", state, last, committed)
	}
}

// All servers tick together, so no clock drifts. The library draws the followers' timeouts itself, so there are several attempts: most succeed.
//
// If this fails, the library has changed: reports/rafts/library-bugs.md has to be changed, too.
func TestALeaseOutlivesTheElectionOfTheNextLeader(t *testing.T) {
	for range 100 {
		servers := newCluster(t, raft.ReadOnlyLeaseBased)
		_ = servers[1].Campaign()
		servers.settle(1, 2, 3)
		// 1 is cut off. Its check at tick 10 counts replies from before, and only that at tick 20 fails.
		for range 19 {
			for _, server := range servers {
				server.Tick()
			}
			servers.settle(1)
			servers.settle(2, 3)
		}
		_ = servers[2].Propose([]byte("x"))
		servers.settle(2, 3)
		servers[1].ReadIndex([]byte("read"))
		reads := servers[1].Ready().ReadStates
		if len(reads) == 1 && reads[0].Index < servers[2].BasicStatus().HardState.GetCommit() {
			return
		}
	}
	t.Fatal("no read was out of date")
}

// The library does not ask for a durable commit index, but a lone voter's reads rely on it.
//
// If this fails, the library has changed: reports/rafts/library-bugs.md has to be changed, too.
func TestALoneVoterReadsFromAnOldCommitIndexAfterARestart(t *testing.T) {
	store := raft.NewMemoryStorage()
	_ = store.ApplySnapshot(&pb.Snapshot{Metadata: &pb.SnapshotMetadata{ConfState: &pb.ConfState{Voters: []uint64{1}}}})
	voter := start(t, 1, store, raft.ReadOnlySafe)
	_ = voter.Campaign()
	voter.ready()
	// The entry is written and applied. The write of the commit index is lost in a power cut.
	voter.isStalled = true
	_ = voter.Propose([]byte("x"))
	voter.ready()
	voter.write()
	voter.ready()
	applied := voter.BasicStatus().Applied

	voter = start(t, 1, store, raft.ReadOnlySafe)
	voter.isStalled = true
	_ = voter.Campaign()
	voter.ready()
	voter.write()
	voter.ReadIndex([]byte("read"))
	if reads := voter.Ready().ReadStates; len(reads) != 1 || reads[0].Index >= applied {
		t.Fatalf("the reads are %v, and entry %d was applied", reads, applied)
	}
}
