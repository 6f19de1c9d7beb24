package main

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"example.org/squall/go"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// The number of snapshots that are kept, as in Consul.
const retained = 2

// The library takes index 0 for "no members", so the initial ones get this index. Entry 1 itself never names members.
const initialMembersIndex = 1

// The library's FileSnapshotStore. While that is empty, a snapshot of no entries names the initial members. It takes the place of the entry
// that BootstrapCluster would write, so that the library and Squall number entries alike.
type snapshots struct {
	files   *raft.FileSnapshotStore
	store   *store
	initial raft.SnapshotMeta
	// The snapshot that was opened last. The library does not tell its state machine which one it restores.
	opened *raft.SnapshotMeta
	// What the files hold, until a sink changes them. Reading them is slow.
	list []*raft.SnapshotMeta
	// The sinks that are being closed.
	closing int
	// The term of the snapshot that was reported last.
	latestTerm uint64
}

func newSnapshots(boot *squall.Boot, store *store, logger hclog.Logger) *snapshots {
	files, err := raft.NewFileSnapshotStoreWithLogger(squall.Folder, retained, logger)
	check(err)
	all := &snapshots{files: files, store: store, initial: raft.SnapshotMeta{
		Version:            raft.SnapshotVersionMax,
		Configuration:      toConfiguration(squall.Members{Voters: boot.Voters, Learners: boot.Learners}),
		ConfigurationIndex: initialMembersIndex,
	}}
	found := all.latest()
	all.latestTerm = found.Term
	if found.Index > boot.Snapshot.Index {
		// The power failed between the library's last sync and the report to Squall.
		store.writeSnapshot(found)
		if store.writtenBase == found.Index {
			store.logs = nil
		}
	} else if found.Index < boot.Snapshot.Index || !bytes.Equal(found.Data, boot.Snapshot.Data) {
		panic(fmt.Sprintf("FileSnapshotStore has lost the snapshot up to entry %d", boot.Snapshot.Index))
	}
	return all
}

func (all *snapshots) List() ([]*raft.SnapshotMeta, error) {
	if all.list != nil && all.closing == 0 {
		return all.list, nil
	}
	list, err := all.files.List()
	check(err)
	if len(list) == 0 {
		list = append(list, &all.initial)
	}
	all.list = list
	return list, nil
}

func (all *snapshots) Open(id string) (meta *raft.SnapshotMeta, data io.ReadCloser, err error) {
	meta, data = &all.initial, io.NopCloser(new(bytes.Reader))
	if id != all.initial.ID {
		meta, data, err = all.files.Open(id)
	}
	all.opened = meta
	return meta, data, err
}

func (all *snapshots) Create(
	version raft.SnapshotVersion, index, term uint64, members raft.Configuration, membersIndex uint64, transport raft.Transport,
) (raft.SnapshotSink, error) {
	defer block()()
	if all.store.writtenSnapshot == 0 {
		// The store's own folder is durable, as on a server that was set up long ago.
		folder, err := os.Open(squall.Folder)
		check(err)
		check(folder.Sync())
		check(folder.Close())
	}
	file, err := all.files.Create(version, index, term, members, membersIndex, transport)
	check(err)
	meta := raft.SnapshotMeta{ID: file.ID(), Index: index, Term: term, Configuration: members, ConfigurationIndex: membersIndex}
	return &sink{SnapshotSink: file, all: all, meta: meta}, nil
}

// The snapshot that the library would start from.
func (all *snapshots) latest() squall.Snapshot {
	list, _ := all.List()
	meta, file, err := all.Open(list[0].ID)
	check(err)
	defer file.Close()
	return readSnapshot(meta, file)
}

func readSnapshot(meta *raft.SnapshotMeta, file io.Reader) squall.Snapshot {
	data, err := io.ReadAll(file)
	check(err)
	members := toMembers(meta.Configuration)
	if meta.ConfigurationIndex != initialMembersIndex {
		members.Index = meta.ConfigurationIndex
	}
	return squall.Snapshot{Index: meta.Index, Term: meta.Term, Members: members, Data: data}
}

// A snapshot that is being written.
type sink struct {
	raft.SnapshotSink
	all  *snapshots
	meta raft.SnapshotMeta
	data bytes.Buffer
}

func (sink *sink) Write(data []byte) (int, error) {
	sink.data.Write(data)
	return sink.SnapshotSink.Write(data)
}

func (sink *sink) Cancel() error {
	defer block()()
	return sink.SnapshotSink.Cancel()
}

// Close reports the latest snapshot to Squall's checkers, once the library has synced this one.
func (sink *sink) Close() error {
	defer block()()
	all := sink.all
	all.closing++
	err := sink.SnapshotSink.Close()
	all.closing, all.list = all.closing-1, nil
	if err != nil {
		return err
	}

	// The store orders snapshots by term and index, so one that is later in both is its latest.
	latest := readSnapshot(&sink.meta, &sink.data)
	if all.closing > 0 || latest.Index <= all.store.writtenSnapshot || latest.Term < all.latestTerm {
		latest = all.latest()
	}
	all.latestTerm = latest.Term
	all.store.out.Wait(all.store.writeSnapshot(latest))
	return nil
}
