package main

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"io"
	"log"
	"math/rand/v2"
	"reflect"
	"slices"
	"time"

	"example.org/squall/go"
	"go.etcd.io/etcd/raft/v3"
	pb "go.etcd.io/etcd/raft/v3/raftpb"
)

const ticksPerHeartbeat = 5

type node struct {
	id      squall.ID
	options squall.Options
	rand    *rand.Rand
	raw     *raft.RawNode
	store   *raft.MemoryStorage
	state   pb.HardState
	members squall.Members
	change  *squall.Change
	isFirst bool
	// Whether a step of the change waits to be applied.
	isProposed bool
	// The server to which leadership is being transferred.
	successor squall.ID
	// The Ready that is being written, and the last durable write.
	ready   *raft.Ready
	durable squall.Write
	// The commands that no Ready has had yet, by their first byte.
	proposed map[*byte]squall.Request
	// Tells the reads of this process from those of all others.
	reader []byte
	tick   time.Duration
	// The library's election timeout, the one that replaces it, and the term for which that was drawn.
	timeout   *int
	drawn     int
	drawnTerm uint64
}

func boot(boot squall.Boot, out *squall.Effects) (squall.Node, error) {
	options, last := boot.Options, uint64(len(boot.Entries))
	node := &node{
		id: boot.ID, options: options, rand: boot.Rand, members: boot.Snapshot.Members, isFirst: boot.IsFirst,
		store:    raft.NewMemoryStorage(),
		state:    pb.HardState{Term: boot.Term, Vote: uint64(boot.Vote), Commit: min(boot.Commit, last)},
		proposed: make(map[*byte]squall.Request),
		reader:   binary.LittleEndian.AppendUint64(nil, boot.Rand.Uint64()),
		tick:     max(options.Heartbeat/ticksPerHeartbeat, 1),
	}
	for i, entry := range boot.Entries {
		_ = node.store.Append([]pb.Entry{fromDisk(entry, uint64(i+1))})
	}
	config := &raft.Config{
		ID:                        uint64(boot.ID),
		HeartbeatTick:             ticksPerHeartbeat,
		ElectionTick:              node.ticks(options.ElectionLeast),
		Storage:                   storage{node.store, node},
		MaxSizePerMsg:             uint64(options.MaxBatchBytes),
		MaxCommittedSizePerReady:  1 << 62,
		MaxUncommittedEntriesSize: uint64(options.MaxUncommittedBytes),
		MaxInflightMsgs:           cmp.Or(int(options.MaxInflight), 512),
		CheckQuorum:               options.CheckQuorum,
		PreVote:                   options.PreVote,
		DisableProposalForwarding: true,
		Logger:                    &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	}
	if options.ReadBy == squall.ReadByLease {
		config.ReadOnlyOption, config.CheckQuorum = raft.ReadOnlyLeaseBased, true
	}
	var err error
	if node.raw, err = raft.NewRawNode(config); err != nil {
		return nil, err
	}
	inside := reflect.ValueOf(node.raw).Elem().FieldByName("raft").Elem()
	node.timeout = (*int)(inside.FieldByName("randomizedElectionTimeout").Addr().UnsafePointer())
	out.Status = squall.Status{Term: boot.Term, Last: last}
	out.Deadline = boot.Now + 1 + time.Duration(boot.Rand.Int64N(int64(node.tick)))
	node.carryOut(out)
	return node, nil
}

func (node *node) ticks(timeout time.Duration) int {
	return max(int((timeout+node.tick-1)/node.tick), ticksPerHeartbeat+1)
}

func (node *node) Step(now time.Duration, input squall.Input, out *squall.Effects) {
	switch input := input.(type) {
	case squall.Wake:
		out.Deadline = now + node.tick
		node.wake()
		if status := node.raw.BasicStatus(); node.successor != 0 && status.LeadTransferee == 0 {
			if status.RaftState == raft.StateLeader {
				out.Transferred(node.successor, squall.Aborted)
			}
			node.successor = 0
		}
	case squall.Receive:
		var message pb.Message
		if message.Unmarshal(input.Data) == nil && uint8(message.Type) == input.Kind && message.From == uint64(input.From) {
			_ = node.raw.Step(message)
		}
	case squall.Persisted:
		node.durable = input.Write
	case squall.Propose:
		if node.raw.Propose(input.Command) == nil {
			node.proposed[&input.Command[0]] = input.Request
		} else {
			out.Busy(input.Request)
		}
	case squall.Read:
		if out.Status.Role != squall.Leader && !node.options.FollowerReads {
			out.Refuse(input.Request, out.Status.Leader)
		} else if node.options.ReadBy == squall.ReadByLocal {
			out.Answer(input.Request, out.Status.Commit, squall.ByNone)
		} else if out.Status.Leader == 0 {
			out.Refuse(input.Request, 0)
		} else {
			node.raw.ReadIndex(binary.LittleEndian.AppendUint64(slices.Clone(node.reader), uint64(input.Request)))
		}
	case squall.Transfer:
		if node.raw.BasicStatus().RaftState != raft.StateLeader {
			out.Transferred(input.To, squall.Refused)
		} else if node.successor != 0 {
			out.Transferred(input.To, squall.RefusedForNow)
		} else if node.raw.TransferLeader(uint64(input.To)); node.raw.BasicStatus().LeadTransferee == uint64(input.To) {
			node.successor = input.To
			out.Transferred(input.To, squall.Begun)
		} else {
			out.Transferred(input.To, squall.RefusedForNow)
		}
	case squall.Campaign:
		_ = node.raw.Step(pb.Message{Type: pb.MsgTimeoutNow, From: uint64(node.id)})
	case squall.Change:
		node.changeMembers(input, out)
	}
	node.carryOut(out)
}

// The library seeds its generator before the module is copied, so all servers would draw the same timeouts.
func (node *node) wake() {
	if term := node.raw.BasicStatus().Term; node.drawn == 0 || term != node.drawnTerm {
		least, most := node.ticks(node.options.ElectionLeast), node.ticks(node.options.ElectionMost)
		node.drawn, node.drawnTerm = least+node.rand.IntN(most-least+1), term
	}
	*node.timeout = node.drawn
	node.raw.Tick()
	if node.isFirst {
		node.isFirst = false
		_ = node.raw.Campaign()
	}
}

// Takes one Ready after the other, until one has to wait for the disk.
func (node *node) carryOut(out *squall.Effects) {
	for node.durable == out.Written() {
		if node.ready != nil {
			node.raw.Advance(*node.ready)
			node.ready = nil
		}
		node.continueChange(out)
		if !node.raw.HasReady() {
			return
		}
		node.ready = new(node.raw.Ready())
		if soft := node.ready.SoftState; soft != nil {
			out.Status.Role = [...]squall.Role{squall.Follower, squall.Candidate, squall.Leader, squall.PreCandidate}[soft.RaftState]
			out.Status.Leader = squall.ID(soft.Lead)
		}
		node.write(node.ready, out)
		node.send(node.ready.Messages, out)
		node.apply(node.ready.CommittedEntries, out)
		node.answer(node.ready.ReadStates, out)
	}
}

func (node *node) write(ready *raft.Ready, out *squall.Effects) {
	if !raft.IsEmptyHardState(ready.HardState) {
		if ready.Term != node.state.Term || ready.Vote != node.state.Vote {
			out.HardState(ready.Term, squall.ID(ready.Vote))
		}
		out.KeepCommit(ready.Commit)
		node.state, out.Status.Term = ready.HardState, ready.Term
	}
	if len(ready.Entries) == 0 {
		return
	}
	first := ready.Entries[0].Index
	if first <= out.Status.Last {
		out.TruncateFrom(first)
	}
	out.Append(first, toDisk(ready.Entries))
	_ = node.store.Append(ready.Entries)
	for _, entry := range ready.Entries {
		out.Status.Last = entry.Index
		if len(entry.Data) > 0 {
			if request, ok := node.proposed[&entry.Data[0]]; ok {
				out.Accepted(request, entry.Index, entry.Term)
			}
		}
	}
	clear(node.proposed)
}

func (node *node) send(messages []pb.Message, out *squall.Effects) {
	for _, message := range messages {
		data, _ := message.Marshal()
		// Pre-votes name a term to come.
		sent := squall.Message{To: squall.ID(message.To), Kind: uint8(message.Type), Term: min(message.Term, node.state.Term), Data: data}
		sent.GrantsVote = message.Type == pb.MsgVoteResp && !message.Reject
		if out.Status.Role != squall.Leader {
			sent.After = out.Written()
		}
		if message.Type == pb.MsgTimeoutNow {
			out.Transferred(sent.To, squall.Asked)
		}
		out.Send(sent)
	}
}

func (node *node) apply(entries []pb.Entry, out *squall.Effects) {
	if len(entries) == 0 {
		return
	}
	applied := toDisk(entries)
	out.Apply(entries[0].Index, applied)
	for i, entry := range applied {
		out.Status.Commit = entries[i].Index
		if entry.Kind == squall.Membership {
			node.applyMembers(entries[i].Index, entry.Data, out)
		}
	}
}

func (node *node) answer(reads []raft.ReadState, out *squall.Effects) {
	right := squall.ByIndex
	if out.Status.Role != squall.Leader {
		right = squall.ByFollower
	} else if node.options.ReadBy == squall.ReadByLease {
		right = squall.ByLease
	}
	for _, read := range reads {
		if request, ok := bytes.CutPrefix(read.RequestCtx, node.reader); ok && len(request) == 8 {
			out.Answer(squall.Request(binary.LittleEndian.Uint64(request)), read.Index, right)
		}
	}
}
