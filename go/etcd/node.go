package main

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"example.org/squall/go"
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// Returns the maximum number of appends in flight to a follower: the scenario's, or else etcd's default of 512.
//
// Tiny messages get a smaller window. A leader sends its whole window again after each rejected append, so where messages overtake each
// other a run would otherwise need millions of them.
func maxInflight(options *squall.Options) int {
	switch {
	case options.MaxInflight > 0:
		return int(options.MaxInflight)
	case options.MaxBatchBytes < 1024:
		return 64
	}
	return 512
}

type node struct {
	id      squall.ID
	options squall.Options
	raw     *raft.RawNode
	store   *raft.MemoryStorage
	inside  inside
	ticks   ticks
	isFirst bool
	// Messages to itself that wait for a write.
	waiting []waiting
	durable squall.Write
	// Term and vote as they were written last.
	term, vote uint64
	members    squall.Members
	isVoter    bool
	// The last entry that was written, and the last one that was applied.
	last, applied uint64
	// The write of a leader's snapshot, until it is durable.
	installing squall.Write
	incoming   incoming
	snapshots  snapshots
	reads      reads
	loop       loop
	applier    applier
	// No send fails before this time.
	reachableUntil time.Duration
	transfer       squall.ID
	change         *change
	// An explicit joint configuration is not left before this time.
	jointUntil time.Duration
	hasStepped bool
	received   received
	scratch    []squall.Entry
	bytes      []byte
}

type waiting struct {
	write   squall.Write
	message *pb.Message
}

func boot(boot squall.Boot, out *squall.Effects) (squall.Node, error) {
	setKnobs(&boot)
	store, err := recovered(&boot)
	if err != nil {
		return nil, err
	}
	node := &node{
		id:        boot.ID,
		options:   boot.Options,
		store:     store,
		ticks:     newTicks(&boot),
		isFirst:   boot.IsFirst,
		term:      boot.Term,
		vote:      uint64(boot.Vote),
		members:   boot.Snapshot.Members,
		applied:   boot.Snapshot.Index,
		snapshots: newSnapshots(&boot),
		reads:     newReads(&boot),
	}
	if node.raw, err = newRawNode(node.config()); err != nil {
		return nil, err
	}
	node.last, _ = store.LastIndex()
	node.inside = look(node.raw)
	node.isVoter = isVoter(node.id, &node.members)
	if node.members.Index > 0 {
		out.MembersAre(node.members)
	}
	node.carryOut(boot.Now, out)
	node.redraw()
	node.show(boot.Now, out)
	if node.isFirst {
		out.Deadline = boot.Now + 1
	}
	return node, nil
}

func (node *node) config() *raft.Config {
	options := &node.options
	orAll := func(bound uint32) uint64 {
		if bound == 0 {
			return math.MaxUint64
		}
		return uint64(bound)
	}
	readOnly := raft.ReadOnlySafe
	if options.ReadBy == squall.ReadByLease {
		readOnly = raft.ReadOnlyLeaseBased
	}
	// The library wants room for a whole message in flight.
	messageSize := min(uint64(options.MaxBatchBytes), orAll(options.MaxInflightBytes))
	if knobs.zeroMessageSize {
		messageSize = 0
	}
	var applyLimit uint64 = math.MaxUint64
	if knobs.defaultApplyLimit {
		applyLimit = 0
	} else if knobs.singleApplies {
		applyLimit = 1
	}

	return &raft.Config{
		ID:                        uint64(node.id),
		ElectionTick:              node.ticks.least,
		HeartbeatTick:             node.ticks.heartbeat,
		Storage:                   storage{node.store},
		Applied:                   node.applied,
		AsyncStorageWrites:        !knobs.readyAdvance,
		MaxSizePerMsg:             messageSize,
		MaxCommittedSizePerReady:  applyLimit,
		MaxUncommittedEntriesSize: orAll(options.MaxUncommittedBytes),
		MaxInflightMsgs:           maxInflight(options),
		MaxInflightBytes:          uint64(options.MaxInflightBytes),
		// Leases rest on it.
		CheckQuorum:       options.CheckQuorum || options.ReadBy == squall.ReadByLease,
		PreVote:           options.PreVote,
		ReadOnlyOption:    readOnly,
		Logger:            logger{},
		StepDownOnRemoval: true,
	}
}

func (node *node) Step(now time.Duration, input squall.Input, out *squall.Effects) {
	node.catchUp(now)
	if knobs.readyAdvance {
		node.takeInTurn(now, input, out)
	} else {
		node.take(now, input, out)
		node.conclude(now, out)
	}
	node.show(now, out)
}

// Hands an input to the library.
func (node *node) take(now time.Duration, input squall.Input, out *squall.Effects) {
	switch input := input.(type) {
	case squall.Wake:
		node.wake(now, out)
	case squall.Receive:
		node.receive(&input, out)
	case squall.Persisted:
		node.persisted(input.Write, out)
	case squall.Propose:
		node.propose(&input, out)
	case squall.Read:
		node.reads.take(node, input.Request, now, out)
	case squall.Transfer:
		node.handOver(input.To, out)
	case squall.Campaign:
		node.step(&pb.Message{Type: pb.MsgTimeoutNow.Enum(), From: new(uint64(node.id)), Term: new(*node.inside.term)})
	case squall.Change:
		node.beginChange(input, now, out)
	case squall.SnapshotTaken:
		node.snapshotTaken(&input, out)
	}
}

// Does all that follows from the inputs that were taken.
func (node *node) conclude(now time.Duration, out *squall.Effects) {
	node.reads.repeat(node, now)
	node.carryOut(now, out)
	for node.advanceChange(now, out) {
		node.carryOut(now, out)
	}
	before := node.ticks.shown
	node.redraw()
	hasChanged := before != node.ticks.shown
	node.reads.giveUp(hasChanged, squall.ID(*node.inside.lead), now, out)
	node.lookAfterWishes(hasChanged, out)
}

func (node *node) wake(now time.Duration, out *squall.Effects) {
	if now >= node.applier.stalledUntil {
		node.applyQueue(out)
	}
	if node.isFirst {
		node.isFirst = false
		_ = node.raw.Campaign()
		return
	}
	node.tick(now)
	node.snapshots.reportFailures(node, now)
}

func (node *node) receive(frame *squall.Receive, out *squall.Effects) {
	data := frame.Data
	if frame.Kind == uint8(pb.MsgSnap) {
		if data = node.incoming.take(frame); data == nil {
			return
		}
	}
	message := node.decode(frame, data)
	if message == nil || !makesSense(message, *node.inside.term, node.last) {
		return
	}
	isCandidacy := message.GetType() == pb.MsgVote || message.GetType() == pb.MsgPreVote
	if isCandidacy && knobs.forgetLeader && !node.options.Sticky && squall.Choose(2) == 0 {
		_ = node.raw.ForgetLeader()
	}
	node.noteRefusal(message, out)
	node.step(message)
	if message.GetType() == pb.MsgSnap {
		node.checkTaken(message, out)
	}
	if message.GetType() == pb.MsgAppResp {
		if progress := (*node.inside.progress)[uint64(frame.From)]; progress != nil {
			out.Matched(frame.From, progress.Match)
		}
	}
}

func (node *node) persisted(write squall.Write, out *squall.Effects) {
	node.durable = write
	count := 0
	for count < len(node.waiting) && node.waiting[count].write <= write {
		node.step(node.waiting[count].message)
		count++
	}
	node.waiting = slices.Delete(node.waiting, 0, count)
	if node.installing != 0 && node.installing <= write {
		node.installing = 0
	}
	node.snapshots.durable(node, write, out)
}

func (node *node) propose(input *squall.Propose, out *squall.Effects) {
	if *node.inside.state != raft.StateLeader {
		out.Refuse(input.Request, squall.ID(*node.inside.lead))
		return
	}
	if node.raw.Propose(input.Command) != nil {
		out.Busy(input.Request)
		return
	}
	out.Accepted(input.Request, node.inside.lastIndex(), *node.inside.term)
}

func (node *node) handOver(to squall.ID, out *squall.Effects) {
	in := &node.inside
	switch {
	case *in.state != raft.StateLeader:
		out.Transferred(to, squall.Refused)
	case to == node.id || *in.leadTransferee != 0 || !isVoter(to, &node.members):
		out.Transferred(to, squall.RefusedForNow)
	default:
		out.Transferred(to, squall.Begun)
		node.transfer = to
		node.raw.TransferLeader(uint64(to))
	}
}

// Says what has become of what an operator wanted.
func (node *node) lookAfterWishes(hasChanged bool, out *squall.Effects) {
	if node.transfer != 0 && *node.inside.leadTransferee == 0 {
		if !hasChanged {
			out.Transferred(node.transfer, squall.Aborted)
		}
		node.transfer = 0
	}
	if node.change != nil && *node.inside.state != raft.StateLeader {
		node.endChange(squall.Aborted, out)
	}
}

// Hands the library a message. What can't be used is dropped, as any message may be.
func (node *node) step(message *pb.Message) {
	node.hasStepped = true
	_ = node.raw.Step(message)
}

// Does what the library wants done, until there is no more.
func (node *node) carryOut(now time.Duration, out *squall.Effects) {
	if knobs.readyAdvance {
		node.carryOutInTurn(now, out)
		return
	}

	// Without another message there is no more to be done.
	for node.hasStepped = true; node.hasStepped && node.raw.HasReady(); {
		node.hasStepped = false
		ready := node.raw.Ready()
		for _, state := range ready.ReadStates {
			node.reads.answer(state, out)
		}
		// Writes come first in the list of what is done, since messages may have to wait for them.
		for _, message := range ready.Messages {
			if message.GetTo() == raft.LocalAppendThread {
				// The library asks for a durable write only if responses wait for it.
				state := pb.HardState{Term: message.Term, Vote: message.Vote, Commit: message.Commit}
				node.write(&state, message.GetSnapshot(), message.GetEntries(), len(message.GetResponses()) > 0, out)
			}
		}
		for _, message := range ready.Messages {
			switch message.GetTo() {
			case raft.LocalAppendThread:
			case raft.LocalApplyThread:
				node.applySoon(message, now, out)
			default:
				node.send(message, node.mayLeave(message, out), now, out)
			}
		}
		for _, message := range ready.Messages {
			if message.GetTo() == raft.LocalAppendThread {
				node.respond(message.GetResponses(), now, out)
			}
		}
	}
}

// Which write a message has to wait for that the library lets leave at once: none, but requests for votes wait for the candidate's term and
// log unless the scenario has eager votes. The library would not have them wait: see reports/rafts/library-bugs.md.
func (node *node) mayLeave(message *pb.Message, out *squall.Effects) squall.Write {
	if message.GetType() == pb.MsgVote && !node.options.EagerVotes {
		return out.Written()
	}
	return 0
}

// Writes what is to be durable. The library's README puts the entries before term and vote, and a store may also write
// all at once. The seed chooses; a power cut can come between them.
func (node *node) write(state *pb.HardState, snapshot *pb.Snapshot, entries []*pb.Entry, mustSync bool, out *squall.Effects) {
	if term, vote := state.GetTerm(), state.GetVote(); term != 0 {
		if term != node.term || vote != node.vote {
			node.term, node.vote = term, vote
			if raft.IsEmptySnap(snapshot) && squall.Choose(2) == 0 {
				defer out.HardState(term, squall.ID(vote))
			} else {
				out.HardState(term, squall.ID(vote))
			}
		}
		// A power cut loses any other commit index, as if the HardState had a file of its own.
		if mustSync || knobs.keptCommitIndex {
			out.KeepCommit(state.GetCommit())
		}
	}
	if !raft.IsEmptySnap(snapshot) {
		node.install(snapshot, out)
	}
	if len(entries) > 0 {
		first := entries[0].GetIndex()
		if first <= node.last {
			out.TruncateFrom(first)
		}
		node.nameMembers(entries)
		out.Append(first, node.wire(entries))
		if err := node.store.Append(entries); err != nil {
			panic(err)
		}
		node.last, _ = node.store.LastIndex()
	}
}

// Delivers the answers to a write once it is durable.
func (node *node) respond(responses []*pb.Message, now time.Duration, out *squall.Effects) {
	after := out.Written()
	for _, response := range responses {
		switch {
		case response.GetTo() != uint64(node.id):
			node.send(response, after, now, out)
		case after <= node.durable:
			node.step(response)
		default:
			node.waiting = append(node.waiting, waiting{after, response})
		}
	}
}

// Has committed entries applied, and a snapshot taken on the way if one is due.
func (node *node) apply(entries []*pb.Entry, out *squall.Effects) {
	for len(entries) > 0 {
		count, isDue := node.snapshots.due(entries)
		out.Apply(entries[0].GetIndex(), node.wire(entries[:count]))
		node.applied = entries[count-1].GetIndex()
		for _, entry := range entries[:count] {
			if entry.GetType() != pb.EntryNormal {
				node.membersChanged(entry, out)
			}
		}
		if isDue {
			out.TakeSnapshot(node.applied)
			node.snapshots.ask(node.applied, node.members)
		}
		entries = entries[count:]
	}
}

func (node *node) show(now time.Duration, out *squall.Effects) {
	in := &node.inside
	out.Deadline = min(node.deadline(now), node.applier.deadline())
	if node.loop.ready != nil {
		out.Deadline = squall.Never
	} else if len(node.loop.inputs) > 0 {
		out.Deadline = now + 1
	}
	out.Status = squall.Status{
		Role:   [...]squall.Role{squall.Follower, squall.Candidate, squall.Leader, squall.PreCandidate}[*in.state],
		Term:   *in.term,
		Leader: squall.ID(*in.lead),
		Last:   node.last,
		Commit: *in.committed,
	}
}

// The entries as they are on the disk. Good until the next call.
func (node *node) wire(entries []*pb.Entry) []squall.Entry {
	node.scratch = node.scratch[:0]
	for _, entry := range entries {
		node.scratch = append(node.scratch, wire(entry))
	}
	return node.scratch
}

// What a disk gave back.
func recovered(boot *squall.Boot) (*raft.MemoryStorage, error) {
	store := raft.NewMemoryStorage()
	snapshot := &boot.Snapshot
	if snapshot.Index < boot.BaseIndex {
		return nil, errors.New("the log begins after the snapshot")
	}
	state := confState(&snapshot.Members)
	if snapshot.Index > 0 {
		err := store.ApplySnapshot(&pb.Snapshot{Data: snapshot.Data, Metadata: &pb.SnapshotMetadata{
			ConfState: state, Index: new(snapshot.Index), Term: new(snapshot.Term),
		}})
		if err != nil {
			return nil, err
		}
	} else if err := store.ApplySnapshot(&pb.Snapshot{Metadata: &pb.SnapshotMetadata{ConfState: state}}); err != nil {
		return nil, err
	}
	entries := make([]*pb.Entry, len(boot.Entries))
	for i, entry := range boot.Entries {
		entries[i] = unwire(entry, boot.BaseIndex+1+uint64(i))
	}
	if err := store.Append(entries); err != nil {
		return nil, err
	}
	last, _ := store.LastIndex()
	commit := min(max(boot.Commit, snapshot.Index), last)
	if boot.Term > 0 {
		return store, store.SetHardState(&pb.HardState{Term: new(boot.Term), Vote: new(uint64(boot.Vote)), Commit: new(commit)})
	}
	return store, nil
}

// The library's words are of interest only when it ends itself.
type logger struct{}

func (logger) Debug(...any)            {}
func (logger) Debugf(string, ...any)   {}
func (logger) Error(...any)            {}
func (logger) Errorf(string, ...any)   {}
func (logger) Info(...any)             {}
func (logger) Infof(string, ...any)    {}
func (logger) Warning(...any)          {}
func (logger) Warningf(string, ...any) {}
func (logger) Fatal(v ...any)          { panic(fmt.Sprint(v...)) }
func (logger) Fatalf(format string, v ...any) {
	panic(fmt.Sprintf(format, v...))
}
func (logger) Panic(v ...any) { panic(fmt.Sprint(v...)) }
func (logger) Panicf(format string, v ...any) {
	panic(fmt.Sprintf(format, v...))
}
