package main

import (
	"bytes"
	"slices"

	"example.org/squall/go"
	"github.com/hashicorp/raft"
)

// So many requests can wait for the library without a goroutine for each.
const queuedRequests = 16

// The serving end of a connection: the latest call, its reply if there is one, and the chunks of a snapshot.
type served struct {
	call     uint64
	reply    *message
	snapshot []byte

	// The request and its sender, while the library has it.
	from      squall.ID
	request   *message
	responses chan raft.RPCResponse
}

// Hands a request to the library, unless it is a chunk or malformed.
func (net *transport) serve(from squall.ID, request *message, served *served) {
	served.from, served.request = from, request
	if request.has(chunk) {
		served.snapshot = append(served.snapshot, request.data...)
		net.reply(served, message{}, squall.Content{})
		return
	}
	command := toRequest(from, request)
	if command == nil {
		net.reply(served, message{}, squall.Content{})
		return
	}

	served.responses = make(chan raft.RPCResponse, 1)
	net.serving = append(net.serving, served)
	rpc := raft.RPC{Command: command, RespChan: served.responses}
	if request.kind == installSnapshot {
		rpc.Reader, served.snapshot = bytes.NewReader(served.snapshot), nil
	}

	if request.kind == heartbeat && !knobs.queuedHeartbeats {
		net.heartbeatTerm = max(net.heartbeatTerm, request.term)
		go net.onHeartbeat(rpc)
		return
	}
	select {
	case net.requests <- rpc:
	default:
		go func() { net.requests <- rpc }()
	}
}

// Sends the responses that the library has given.
func (net *transport) sendReplies() {
	net.serving = slices.DeleteFunc(net.serving, func(served *served) bool {
		if len(served.responses) == 0 {
			return false
		}
		request, response := served.request, <-served.responses
		reply := toReply(response.Response)
		reply.flags |= flag(failed, response.Error != nil)

		if request.kind == appendEntries && reply.has(success) {
			net.out.Acknowledges(request.index+request.entries, 0)
		}
		if (request.kind == requestVote || request.kind == requestPreVote) && !reply.has(success) {
			net.onRefusal(ballot{served.from, request.term, request.kind == requestPreVote})
		}
		net.reply(served, reply, reply.contentFor(request))
		return true
	})
}

func (net *transport) reply(served *served, reply message, content squall.Content) {
	if request := served.request; request.kind != timeoutNow {
		reply.kind, reply.connection, reply.call = request.kind+1, request.connection, request.call
		served.reply, served.request = &reply, nil
		net.send(served.from, &reply, content)
	}
}
