package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// These tests show that the findings in reports/rafts/hashicorp.md are the library's: they use nothing of this package, nor of Squall.
// If one fails, the library has changed, and that page has to change too.

var servers = []raft.Server{
	{ID: "1", Address: "1"}, {ID: "2", Address: "2"}, {ID: "3", Address: "3"}, {ID: "4", Address: "4", Suffrage: raft.Nonvoter},
}

func start(t *testing.T, transport raft.Transport, stable raft.StableStore, timeout time.Duration) *raft.Raft {
	t.Helper()
	config := raft.DefaultConfig()
	config.LocalID, config.Logger = raft.ServerID(transport.LocalAddr()), hclog.NewNullLogger()
	config.HeartbeatTimeout, config.ElectionTimeout, config.PreVoteDisabled = timeout, timeout, true
	logs, snapshots := raft.NewInmemStore(), raft.NewInmemSnapshotStore()
	if err := raft.BootstrapCluster(config, logs, stable, snapshots, transport, raft.Configuration{Servers: servers}); err != nil {
		t.Fatal(err)
	}
	server, err := raft.NewRaft(config, &raft.MockFSM{}, logs, stable, snapshots, transport)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Shutdown().Error() })
	return server
}

// A store that takes 100 ms for a term, and writes one at a time.
type slowStore struct {
	*raft.InmemStore
	writing chan struct{}
	terms   []uint64
}

func (store *slowStore) SetUint64(key []byte, value uint64) error {
	if string(key) == "CurrentTerm" {
		store.writing <- struct{}{}
		defer func() { <-store.writing }()
		time.Sleep(100 * time.Millisecond)
		store.terms = append(store.terms, value)
	}
	return store.InmemStore.SetUint64(key, value)
}

// Keeps the handler that NetworkTransport calls for heartbeats.
type fastPathTransport struct {
	*raft.InmemTransport
	handler func(raft.RPC)
}

func (transport *fastPathTransport) SetHeartbeatHandler(handler func(raft.RPC)) {
	transport.handler = handler
}

func TestAHeartbeatTakesACandidatesTermBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, inner := raft.NewInmemTransport("3")
		transport := &fastPathTransport{InmemTransport: inner}
		store := &slowStore{InmemStore: raft.NewInmemStore(), writing: make(chan struct{}, 1)}
		server := start(t, transport, store, time.Second)
		for len(store.writing) == 0 {
			time.Sleep(time.Millisecond)
		}
		leader := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("1"), Addr: []byte("1")}
		transport.handler(raft.RPC{Command: &raft.AppendEntriesRequest{RPCHeader: leader, Term: 1}, RespChan: make(chan raft.RPCResponse, 1)})
		if server.CurrentTerm() != 1 || !slices.Equal(store.terms, []uint64{1, 1, 2, 1}) {
			t.Fatalf("it is in term %d, and wrote the terms %v", server.CurrentTerm(), store.terms)
		}
	})
}

func TestANonvoterConfirmsALeader(t *testing.T) {
	for _, hasNonvoter := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			_, transport := raft.NewInmemTransport("1")
			for _, server := range servers[1:] {
				_, other := raft.NewInmemTransport(server.Address)
				transport.Connect(server.Address, other)
				start(t, other, raft.NewInmemStore(), time.Hour)
			}
			leader := start(t, transport, raft.NewInmemStore(), time.Second)
			<-leader.LeaderCh()
			time.Sleep(time.Second)
			transport.Disconnect("2")
			transport.Disconnect("3")
			if !hasNonvoter {
				transport.Disconnect("4")
			}
			synctest.Wait()
			if err := leader.VerifyLeader().Error(); (err == nil) != hasNonvoter {
				t.Fatalf("it reaches the nonvoter: %t; VerifyLeader returns %v", hasNonvoter, err)
			}
		})
	}
}

// Starts a server from a committed log that names the first of the servers, and then has these entries.
func restart(t *testing.T, restores bool, entries ...*raft.Log) (*raft.Raft, error) {
	t.Helper()
	config := raft.DefaultConfig()
	config.LocalID, config.Logger, config.RestoreCommittedLogs = "1", hclog.NewNullLogger(), restores
	_, transport := raft.NewInmemTransport("1")
	store, snapshots := raft.NewInmemCommitTrackingStore(), raft.NewInmemSnapshotStore()
	for i, entry := range entries {
		entry.Index, entry.Term = uint64(2+i), 1
	}
	if err := errors.Join(
		raft.BootstrapCluster(config, store, store, snapshots, transport, raft.Configuration{Servers: servers[:1]}),
		store.StageCommitIndex(uint64(1+len(entries))),
		store.StoreLogs(entries),
	); err != nil {
		return nil, err
	}
	return raft.NewRaft(config, &raft.MockFSM{}, store, store, snapshots, transport)
}

func TestRestoringCommittedLogsForgetsTheirMembers(t *testing.T) {
	for restores, count := range map[bool]int{false: len(servers), true: 0} {
		members := raft.EncodeConfiguration(raft.Configuration{Servers: servers})
		server, err := restart(t, restores, &raft.Log{Type: raft.LogConfiguration, Data: members})
		if err != nil {
			t.Fatal(err)
		}
		if known := server.GetConfiguration().Configuration().Servers; len(known) != count {
			t.Errorf("it restores: %t; it knows the servers %v", restores, known)
		}
		_ = server.Shutdown().Error()
	}
}

func TestRestoringMoreThan128BatchesNeverEnds(t *testing.T) {
	// Synctest panics if its goroutines are blocked for good.
	outcome := func(count int) (panicked any) {
		defer func() { panicked = recover() }()
		synctest.Test(t, func(t *testing.T) {
			entries := make([]*raft.Log, count-1)
			for i := range entries {
				entries[i] = &raft.Log{}
			}
			server, err := restart(t, true, entries...)
			if err != nil {
				t.Fatal(err)
			}
			_ = server.Shutdown().Error()
		})
		return nil
	}
	most := 128 * raft.DefaultConfig().MaxAppendEntries
	if fits, exceeds := outcome(most), outcome(most+1); fits != nil || !strings.Contains(fmt.Sprint(exceeds), "deadlock") {
		t.Fatalf("with %d entries: %v; with one more: %v", most, fits, exceeds)
	}
}

func TestAnOlderSnapshotTakesTheStateMachineBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, transport := raft.NewInmemTransport("2")
		follower := start(t, transport, raft.NewInmemStore(), time.Hour)
		_, leader := raft.NewInmemTransport("1")
		leader.Connect("2", transport)
		header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("1"), Addr: []byte("1")}
		entries := &raft.AppendEntriesRequest{RPCHeader: header, Term: 2, PrevLogEntry: 1, PrevLogTerm: 1, LeaderCommitIndex: 5}
		for index := range uint64(4) {
			entries.Entries = append(entries.Entries, &raft.Log{Index: 2 + index, Term: 2})
		}
		if err := leader.AppendEntries("2", "2", entries, &raft.AppendEntriesResponse{}); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		before := follower.AppliedIndex()
		// The one byte of this snapshot is an empty list for MockFSM.
		snapshot := &raft.InstallSnapshotRequest{
			RPCHeader: header, SnapshotVersion: raft.SnapshotVersionMax, Term: 2, LastLogIndex: 3, LastLogTerm: 2, Size: 1,
			Configuration: raft.EncodeConfiguration(raft.Configuration{Servers: servers}), ConfigurationIndex: 1,
		}
		if err := leader.InstallSnapshot("2", "2", snapshot, &raft.InstallSnapshotResponse{}, strings.NewReader("\x90")); err != nil {
			t.Fatal(err)
		}
		if before != 5 || follower.AppliedIndex() != 3 {
			t.Fatalf("it had applied entry %d, and then entry %d", before, follower.AppliedIndex())
		}
	})
}
