package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"time"

	"example.org/squall/go"
	"github.com/hashicorp/raft"
)

// How long a call waits for its reply, as in Consul.
const callTimeout = 10 * time.Second

var errTimeout = errors.New("no reply in time")

// The library's Transport, on Squall's network. It follows the library's NetworkTransport without pipelining: a connection carries one call
// at a time, and heartbeats bypass the main loop. In place of TCP, a request is repeated until its reply comes, and a running server hands it
// to the library at most once.
type transport struct {
	id      squall.ID
	options squall.Options
	out     *squall.Effects
	rand    *rand.Rand

	idle    map[squall.ID][]*connection
	calling map[uint64]*connection
	served  map[uint64]*served

	requests    chan raft.RPC
	onHeartbeat func(raft.RPC)
	onRefusal   func(candidate squall.ID, term uint64, isPreVote bool)
	// The last entry that each follower has acknowledged, and the term for which pre-votes were asked last.
	matched     map[squall.ID]uint64
	preVoteTerm uint64
	bytes       []byte
}

// The caller's end of a connection.
type connection struct {
	to       squall.ID
	id, call uint64
	replies  chan *message
}

// The other end: the latest call, its reply once there is one, and the chunks of a snapshot.
type served struct {
	call     uint64
	reply    *message
	snapshot []byte
}

func newTransport(boot *squall.Boot, out *squall.Effects, onRefusal func(squall.ID, uint64, bool)) *transport {
	return &transport{
		id:        boot.ID,
		options:   boot.Options,
		out:       out,
		rand:      boot.Rand,
		idle:      make(map[squall.ID][]*connection),
		calling:   make(map[uint64]*connection),
		served:    make(map[uint64]*served),
		requests:  make(chan raft.RPC),
		onRefusal: onRefusal,
		matched:   make(map[squall.ID]uint64),
	}
}

func (net *transport) Consumer() <-chan raft.RPC                  { return net.requests }
func (net *transport) LocalAddr() raft.ServerAddress              { return address(net.id) }
func (net *transport) SetHeartbeatHandler(handler func(raft.RPC)) { net.onHeartbeat = handler }
func (net *transport) DecodePeer(peer []byte) raft.ServerAddress  { return raft.ServerAddress(peer) }

func (net *transport) EncodePeer(_ raft.ServerID, peer raft.ServerAddress) []byte {
	return []byte(peer)
}

func (net *transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (net *transport) AppendEntries(to raft.ServerID, _ raft.ServerAddress, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) error {
	kind := heartbeat
	if len(request.Entries) > 0 {
		kind = appendEntries
	} else if request.PrevLogEntry > 0 || request.LeaderCommitIndex > 0 {
		kind = emptyAppend
	}
	reply, err := net.call(to, callTimeout, message{
		kind: kind, term: request.Term, index: request.PrevLogEntry, indexTerm: request.PrevLogTerm,
		commit: request.LeaderCommitIndex, data: squall.EncodeEntries(nil, toEntries(request.Entries)),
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
	reply, err := net.call(to, 2*net.options.ElectionLeast, message{
		kind: requestVote, term: request.Term, index: request.LastLogIndex, indexTerm: request.LastLogTerm,
		flags: flag(leadershipTransfer, request.LeadershipTransfer),
	})
	response.Term, response.Granted = reply.term, reply.has(success)
	return err
}

func (net *transport) RequestPreVote(to raft.ServerID, _ raft.ServerAddress, request *raft.RequestPreVoteRequest, response *raft.RequestPreVoteResponse) error {
	net.preVoteTerm = request.Term
	reply, err := net.call(to, 2*net.options.ElectionLeast, message{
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
		parts = append(parts, message{kind: installSnapshot, term: request.Term, flags: chunk, data: part})
	}
	members := toMembers(raft.DecodeConfiguration(request.Configuration))
	reply, err := net.call(to, callTimeout, append(parts, message{
		kind: installSnapshot, term: request.Term, index: request.LastLogIndex, indexTerm: request.LastLogTerm,
		commit: request.ConfigurationIndex, data: members.Encode(binary.AppendUvarint(nil, uint64(request.Size))),
	})...)
	response.Term, response.Success = reply.term, reply.has(success)
	return err
}

// TimeoutNow is sent once, since it has no reply in Squall.
func (net *transport) TimeoutNow(to raft.ServerID, _ raft.ServerAddress, _ *raft.TimeoutNowRequest, _ *raft.TimeoutNowResponse) error {
	net.out.Transferred(nodeID(to), squall.Asked)
	net.send(nodeID(to), &message{kind: timeoutNow, connection: net.rand.Uint64(), call: 1})
	return nil
}

// Sends requests on one connection, each after the reply to the one before, and returns the last reply.
func (net *transport) call(server raft.ServerID, timeout time.Duration, requests ...message) (reply *message, err error) {
	squall.Yield()
	defer squall.Yield()
	connection := net.connect(nodeID(server))
	for i := range requests {
		if reply = net.exchange(connection, &requests[i], timeout); reply == nil {
			return new(message), errTimeout
		}
	}
	net.idle[connection.to] = append(net.idle[connection.to], connection)
	return reply, nil
}

func (net *transport) connect(to squall.ID) *connection {
	if idle := net.idle[to]; len(idle) > 0 {
		net.idle[to] = idle[:len(idle)-1]
		return idle[len(idle)-1]
	}
	return &connection{to: to, id: net.rand.Uint64(), replies: make(chan *message, 1)}
}

// Repeats a request until its reply comes; nil if none does. The first wait is a fifth of the election timeout, as TCP's 200 ms are of the
// library's default. A request with data is repeated only if a probe finds it missing, so that copies don't fill a narrow link.
func (net *transport) exchange(connection *connection, request *message, timeout time.Duration) *message {
	connection.call++
	request.connection, request.call = connection.id, connection.call
	defer delete(net.calling, connection.id)
	again := *request
	if len(request.data) > 0 {
		again.flags, again.index, again.data = probe, 1, nil
	}
	net.send(connection.to, request)
	for wait := net.options.ElectionLeast / 5; timeout > 0; wait = min(wait+wait/4, net.options.ElectionLeast/2) {
		net.calling[connection.id] = connection
		select {
		case reply := <-connection.replies:
			if !reply.has(probe) {
				return reply
			}
			if reply.index == again.index {
				again.index++
				net.send(connection.to, request)
			}
		case <-time.After(wait):
			timeout -= wait
			net.send(connection.to, &again)
		}
	}
	return nil
}

func (net *transport) send(to squall.ID, message *message) {
	net.bytes = message.encode(net.bytes[:0])
	grantsVote := message.kind == requestVote+1 && message.has(success)
	net.out.Send(squall.Message{To: to, Kind: message.kind, Term: message.term, GrantsVote: grantsVote, Data: net.bytes})
}

func (net *transport) receive(input *squall.Receive) {
	message := decode(input)
	if message == nil {
		return
	}
	if isReply := message.kind%2 == 1; isReply {
		if connection := net.calling[message.connection]; connection != nil && connection.call == message.call {
			delete(net.calling, connection.id)
			connection.replies <- message
		}
		return
	}
	switch last := net.served[message.connection]; {
	case last == nil || message.call > last.call:
		if message.has(probe) {
			message.kind, message.term = message.kind+1, 0
			net.send(input.From, message)
			return
		}
		next := &served{call: message.call}
		if last != nil {
			next.snapshot = last.snapshot
		}
		net.served[message.connection] = next
		go net.serve(input.From, message, next)
	case message.call == last.call && last.reply != nil:
		net.send(input.From, last.reply)
	}
}

func (net *transport) serve(from squall.ID, request *message, served *served) {
	var reply message
	var entries int
	if request.has(chunk) {
		served.snapshot = append(served.snapshot, request.data...)
	} else if command := toRequest(from, request); command != nil {
		reply = toReply(net.dispatch(request.kind, command, served.snapshot))
		served.snapshot = nil
		if appended, ok := command.(*raft.AppendEntriesRequest); ok {
			entries = len(appended.Entries)
		}
	}
	if request.kind == timeoutNow {
		return
	}
	if request.kind == appendEntries && reply.has(success) {
		net.out.Acknowledges(request.index+uint64(entries), 0)
	}
	if (request.kind == requestVote || request.kind == requestPreVote) && !reply.has(success) {
		net.onRefusal(from, request.term, request.kind == requestPreVote)
	}
	reply.kind, reply.connection, reply.call = request.kind+1, request.connection, request.call
	served.reply = &reply
	net.send(from, &reply)
}

// Hands a request to the library, and waits for the response.
func (net *transport) dispatch(kind uint8, command any, snapshot []byte) any {
	squall.Yield()
	responses := make(chan raft.RPCResponse, 1)
	rpc := raft.RPC{Command: command, Reader: bytes.NewReader(snapshot), RespChan: responses}
	if kind == heartbeat && fastPath != "off" {
		net.onHeartbeat(rpc)
	} else {
		net.requests <- rpc
	}
	return (<-responses).Response
}
