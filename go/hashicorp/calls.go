package main

import (
	"errors"
	"slices"
	"time"

	"example.org/squall/go"
	"github.com/hashicorp/raft"
)

// How long a call waits for its reply, as in Consul.
const callTimeout = 10 * time.Second

var (
	errTimeout = errors.New("no reply in time")
	errBroken  = errors.New("the connection broke")
	errRemote  = errors.New("the other server has reported an error")
)

// The caller's end of a connection.
type connection struct {
	to       squall.ID
	id, call uint64
	// Takes the reply to the call, or nil once it has failed.
	replies chan *message

	// The request that waits, and what is sent in its place after each wait.
	request *message
	again   message
	// When the request was sent, when it is repeated, after which wait, and when it is given up.
	sent, due, wait, end time.Duration
	canceled             <-chan struct{}
}

// How long the next call waits. Some wait as long as usual, so that no link is too slow for all of them.
func (net *transport) drawTimeout() time.Duration {
	if !knobs.failingCalls || squall.Choose(8) == 0 {
		return callTimeout
	}
	return min(net.options.ElectionLeast<<squall.Choose(4), callTimeout)
}

// Sends requests on one connection, each after the reply to the one before, and returns the last reply.
func (net *transport) call(
	server raft.ServerID, timeout time.Duration, canceled <-chan struct{}, requests ...message,
) (reply *message, err error) {
	yield()
	defer yield()
	connection := net.connect(nodeID(server))
	if mishaps.calls.strikes() {
		// The request may arrive all the same.
		timeout = 0
	}
	for i := range requests {
		if reply, err = net.exchange(connection, &requests[i], timeout, canceled); err != nil {
			return new(message), err
		}
	}

	net.idle[connection.to] = append(net.idle[connection.to], connection)
	if reply.has(failed) {
		return reply, errRemote
	}
	return reply, nil
}

func (net *transport) connect(to squall.ID) *connection {
	if idle := net.idle[to]; len(idle) > 0 {
		net.idle[to] = idle[:len(idle)-1]
		return idle[len(idle)-1]
	}
	return &connection{to: to, id: net.rand.Uint64(), replies: make(chan *message, 1)}
}

// Sends a request, and waits for its reply. A request with data is repeated only if a probe finds it missing,
// so that copies don't fill a narrow link.
func (net *transport) exchange(
	connection *connection, request *message, timeout time.Duration, canceled <-chan struct{},
) (*message, error) {
	connection.call++
	request.connection, request.call = connection.id, connection.call
	net.send(connection.to, request, request.content(&net.options))
	if timeout == 0 {
		return nil, errBroken
	}

	again := *request
	again.flags |= repeated
	if len(request.data) > 0 {
		again.flags, again.index, again.data = probe|repeated, 1, nil
	}
	connection.request, connection.again, connection.canceled = request, again, canceled

	// The shortest wait is a fifth of the election timeout, as TCP's 200 ms are of the library's default.
	least := net.options.ElectionLeast
	connection.wait = min(max(least/5, net.roundTrips[connection.to]*3/2), least/2)
	connection.sent, connection.due, connection.end = net.now, net.now+connection.wait, net.now+timeout
	net.calling = append(net.calling, connection)
	if reply := <-connection.replies; reply != nil {
		return reply, nil
	}
	return nil, errTimeout
}

// When the next request has to be repeated.
func (net *transport) deadline() time.Duration {
	deadline := squall.Never
	for _, connection := range net.calling {
		deadline = min(deadline, connection.due)
	}
	return deadline
}

// Repeats the requests that have waited for long enough, or gives them up.
func (net *transport) repeatRequests() {
	net.calling = slices.DeleteFunc(net.calling, func(connection *connection) bool {
		if net.now < connection.due {
			return false
		}
		select {
		case <-connection.canceled:
			connection.end = net.now
		default:
		}
		if net.now >= connection.end {
			connection.replies <- nil
			return true
		}

		connection.wait = min(connection.wait*3/2, net.options.ElectionLeast/2)
		connection.due = net.now + connection.wait
		net.send(connection.to, &connection.again, squall.Content{})
		return false
	})
}

func (net *transport) takeReply(reply *message) {
	at := slices.IndexFunc(net.calling, func(it *connection) bool {
		return it.id == reply.connection && it.call == reply.call
	})
	if at < 0 {
		return
	}

	connection := net.calling[at]
	if !reply.has(probe) {
		// The estimate rises at once, and falls slowly.
		taken := min(net.now-connection.sent, net.options.ElectionLeast/2)
		net.roundTrips[connection.to] = max(taken, net.roundTrips[connection.to]*7/8)
		net.calling = slices.Delete(net.calling, at, at+1)
		connection.replies <- reply
	} else if reply.index == connection.again.index {
		connection.again.index++
		net.send(connection.to, connection.request, connection.request.content(&net.options))
	}
}
