package main

import (
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"time"

	"example.org/squall/go"
	"github.com/hashicorp/raft"
)

// The library's Transport, on Squall's network. It follows the library's NetworkTransport: a connection carries one call
// at a time, and heartbeats bypass the main loop. In place of TCP, a request is repeated until its reply comes, and a running server hands it
// to the library at most once.
type transport struct {
	id      squall.ID
	options squall.Options
	out     *squall.Effects
	rand    *rand.Rand
	// The time of this step.
	now time.Duration

	idle    map[squall.ID][]*connection
	calling []*connection
	served  map[uint64]*served
	// The requests that the library has, and has not answered.
	serving []*served
	// How long each server has lately taken to reply.
	roundTrips map[squall.ID]time.Duration

	requests    chan raft.RPC
	onHeartbeat func(raft.RPC)
	onRefusal   func(ballot)
	// Whether the library is about to decide on a vote. It first calls EncodePeer, where a stall could change its reasons.
	isDeciding bool
	// The last entry that each follower has acknowledged.
	matched map[squall.ID]uint64
	// The terms for which pre-votes and votes were asked last, and the highest of a heartbeat that bypassed the main loop.
	preVoteTerm, voteTerm, heartbeatTerm uint64
	bytes                                []byte
}

func newTransport(boot *squall.Boot, out *squall.Effects, onRefusal func(ballot)) *transport {
	return &transport{
		id:         boot.ID,
		options:    boot.Options,
		out:        out,
		rand:       boot.Rand,
		idle:       make(map[squall.ID][]*connection),
		now:        boot.Now,
		roundTrips: make(map[squall.ID]time.Duration),
		served:     make(map[uint64]*served),
		requests:   make(chan raft.RPC, queuedRequests),
		onRefusal:  onRefusal,
		matched:    make(map[squall.ID]uint64),
	}
}

func (net *transport) Consumer() <-chan raft.RPC                  { return net.requests }
func (net *transport) LocalAddr() raft.ServerAddress              { return address(net.id) }
func (net *transport) SetHeartbeatHandler(handler func(raft.RPC)) { net.onHeartbeat = handler }
func (net *transport) DecodePeer(peer []byte) raft.ServerAddress  { return raft.ServerAddress(peer) }

func (net *transport) EncodePeer(_ raft.ServerID, peer raft.ServerAddress) []byte {
	if knobs.slowThreads && !net.isDeciding {
		yield()
	}
	net.isDeciding = false
	return []byte(peer)
}

func (net *transport) AppendEntries(to raft.ServerID, _ raft.ServerAddress, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) error {
	return net.appendEntries(to, request, response, nil)
}

func (net *transport) appendEntries(
	to raft.ServerID, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse, canceled <-chan struct{},
) error {
	kind := heartbeat
	if count := len(request.Entries); count > 0 {
		kind = appendEntries
		if last := request.Entries[count-1]; last.Term > request.Term {
			const words = "sent entry %d of term %d as the leader of term %d"
			net.out.Broken(noLaterEntries, fmt.Sprintf(words, last.Index, last.Term, request.Term))
		}
	} else if request.PrevLogEntry > 0 || request.LeaderCommitIndex > 0 {
		kind = emptyAppend
	}
	reply, err := net.call(to, net.drawTimeout(), canceled, message{
		kind: kind, term: request.Term, index: request.PrevLogEntry, indexTerm: request.PrevLogTerm,
		entries: uint64(len(request.Entries)),
		commit:  request.LeaderCommitIndex, data: squall.EncodeEntries(nil, toEntries(request.Entries)),
	})
	response.Term, response.LastLog = reply.term, reply.index
	response.Success, response.NoRetryBackoff = reply.has(success), reply.has(noRetryBackoff)
	if response.Success && kind != heartbeat {
		net.matched[nodeID(to)] = request.PrevLogEntry + uint64(len(request.Entries))
	}
	return err
}

// RequestVote gives up when the longest election is over, like RequestPreVote.
func (net *transport) RequestVote(to raft.ServerID, _ raft.ServerAddress, request *raft.RequestVoteRequest, response *raft.RequestVoteResponse) error {
	net.voteTerm = max(net.voteTerm, request.Term)
	reply, err := net.call(to, 2*net.options.ElectionLeast, nil, message{
		kind: requestVote, term: request.Term, index: request.LastLogIndex, indexTerm: request.LastLogTerm,
		flags: flag(leadershipTransfer, request.LeadershipTransfer),
	})
	response.Term, response.Granted = reply.term, reply.has(success)
	return err
}

func (net *transport) RequestPreVote(to raft.ServerID, _ raft.ServerAddress, request *raft.RequestPreVoteRequest, response *raft.RequestPreVoteResponse) error {
	net.preVoteTerm = request.Term
	reply, err := net.call(to, 2*net.options.ElectionLeast, nil, message{
		kind: requestPreVote, term: request.Term, index: request.LastLogIndex, indexTerm: request.LastLogTerm,
	})
	response.Term, response.Granted = reply.term, reply.has(success)
	return err
}

func (net *transport) InstallSnapshot(
	to raft.ServerID, _ raft.ServerAddress, request *raft.InstallSnapshotRequest, response *raft.InstallSnapshotResponse, file io.Reader,
) error {
	data, err := io.ReadAll(file)
	check(err)
	var parts []message
	for part := range slices.Chunk(data, int(max(net.options.SnapshotChunk, 1))) {
		parts = append(parts, message{kind: installSnapshot, term: request.Term, index: request.LastLogIndex, flags: chunk, data: part})
	}
	members := toMembers(raft.DecodeConfiguration(request.Configuration))
	reply, err := net.call(to, net.drawTimeout(), nil, append(parts, message{
		kind: installSnapshot, term: request.Term, index: request.LastLogIndex, indexTerm: request.LastLogTerm,
		commit: request.ConfigurationIndex, data: members.Encode(binary.AppendUvarint(nil, uint64(request.Size))),
	})...)
	response.Term, response.Success = reply.term, reply.has(success)
	return err
}

// TimeoutNow is sent once, since it has no reply in Squall.
func (net *transport) TimeoutNow(to raft.ServerID, _ raft.ServerAddress, _ *raft.TimeoutNowRequest, _ *raft.TimeoutNowResponse) error {
	net.out.Transferred(nodeID(to), squall.Asked)
	net.send(nodeID(to), &message{kind: timeoutNow, connection: net.rand.Uint64(), call: 1}, squall.Content{})
	return nil
}

// Sends a message. Those that the transport makes up or repeats by itself state no content.
func (net *transport) send(to squall.ID, message *message, content squall.Content) {
	net.bytes = message.encode(net.bytes[:0])
	grantsVote := message.kind == requestVote+1 && message.has(success)
	frame := squall.Message{To: to, Kind: message.kind, Term: message.term, GrantsVote: grantsVote, Data: net.bytes}
	net.out.SendStating(frame, content)
}

func (net *transport) receive(input *squall.Receive) {
	message := decode(input)
	if message == nil {
		return
	}
	if isReply := message.kind%2 == 1; isReply {
		net.takeReply(message)
		return
	}
	switch last := net.served[message.connection]; {
	case last == nil || message.call > last.call:
		if message.has(probe) {
			message.kind, message.term = message.kind+1, 0
			net.send(input.From, message, squall.Content{})
			return
		}
		next := &served{call: message.call}
		if last != nil {
			next.snapshot = last.snapshot
		}
		net.served[message.connection] = next
		net.serve(input.From, message, next)
	case message.call == last.call && last.reply != nil && message.has(repeated):
		net.send(input.From, last.reply, squall.Content{})
	}
}
