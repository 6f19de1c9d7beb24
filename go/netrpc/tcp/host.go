// Package tcp gives a node connections over Squall's network, which loses, repeats and reorders messages.
//
// A connection delivers whole messages once and in order. It outlasts a partition, and breaks when the other
// end has restarted. A node that is down is silent, like a machine without power.
//
// host.go hands each segment (segment.go) to its connection (conn.go), whose stream (stream.go) sends again
// what was lost. dial.go, listen.go and http.go have the names of net and net/http that the copy of a Raft
// uses in place of the standard ones. crates/guests/src/go_package/stand_ins.rs lists them.
//
// A module has one thread, and switches goroutines only where they block. So nothing here needs a lock.
package tcp

import (
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"time"

	"example.org/squall/go"
	"example.org/squall/go/lab/shim"
)

// The port of node 0. Nodes differ by their ports, since many Rafts assume that they share a machine.
const firstPort = 7001

// All nodes of a run start at once, and must not refuse each other for the sake of a few milliseconds. So a
// dial waits this long after a node's start for it to listen.
const timeToListen = 100 * time.Millisecond

// The time that a segment takes from a node to itself.
const loopbackLatency = 50 * time.Microsecond

// Outlet is the part of [squall.Effects] that connections use.
type Outlet interface {
	Send(squall.Message)
	Unsupported(what string)
}

// This node. Each life of a node has a module of its own.
var host struct {
	me        int
	addresses []string
	chance    *rand.Rand
	out       Outlet
	started   time.Time
	listeners []*TCPListener
	// The open connections, by the numbers of their ends here.
	connections map[uint64]*TCPConn
	// The numbers of all ends whose dials were accepted.
	accepted map[uint64]bool
}

// Begin sets up the network of a node that has just started, and returns the addresses of all nodes. The
// caller may overwrite them until it listens or dials.
func Begin(me, nodes int, chance *rand.Rand, out Outlet) []string {
	host.me, host.chance, host.out = me, chance, out
	host.started = time.Now()
	host.listeners = nil
	host.connections = map[uint64]*TCPConn{}
	host.accepted = map[uint64]bool{}

	host.addresses = make([]string, nodes)
	for node := range nodes {
		host.addresses[node] = fmt.Sprint("127.0.0.1:", firstPort+node)
	}
	return host.addresses
}

// Deliver takes a message from Squall's network. As with TCP, a damaged one counts as lost.
func Deliver(message squall.Receive) {
	if arrived, isIntact := decodeSegment(message); isIntact {
		dispatch(int(message.From)-1, arrived)
	}
}

func dispatch(from int, arrived *segment) {
	conn := host.connections[arrived.to]
	switch {
	case arrived.purpose == opens:
		answerDial(from, arrived)
	case conn != nil:
		conn.receive(arrived)
	case arrived.purpose != resets && arrived.purpose != refuses:
		// The connection was closed here, or belongs to an earlier life.
		transmit(from, &segment{purpose: resets, to: arrived.from})
	}
}

func answerDial(from int, dial *segment) {
	listener := listenerAt(host.addresses[host.me])
	switch {
	case host.accepted[dial.from]:
		// The dial was repeated. The connection repeats its answer by itself.
	case listener != nil:
		host.accepted[dial.from] = true
		conn := newConn(from)
		conn.otherEnd, conn.isAccepted = dial.from, true
		conn.receive(dial)
		conn.push(&segment{purpose: accepts})
		listener.add(conn)
	case time.Since(host.started) < timeToListen:
		time.AfterFunc(timeToListen/20, func() { answerDial(from, dial) })
	default:
		transmit(from, &segment{purpose: refuses, to: dial.from})
	}
}

// Hands a segment to the network.
func transmit(to int, outgoing *segment) {
	message := outgoing.encode()
	message.To = squall.ID(to + 1)
	if to != host.me {
		host.out.Send(message)
		return
	}

	looped := squall.Receive{From: message.To, Kind: message.Kind, Data: message.Data}
	time.AfterFunc(loopbackLatency, func() { Deliver(looped) })
}

// Returns the node that has this address, or else the only one that has its port; -1 if there is none.
func nodeAt(address string) int {
	if node := slices.Index(host.addresses, address); node >= 0 {
		return node
	}

	hasPort := func(other string) bool { return portOf(other) == portOf(address) }
	node := slices.IndexFunc(host.addresses, hasPort)
	if slices.ContainsFunc(host.addresses[node+1:], hasPort) {
		return -1
	}
	return node
}

// Returns the port of an address. The path of a Unix socket counts as a port.
func portOf(address string) string {
	if _, port, err := net.SplitHostPort(address); err == nil {
		return port
	}
	return address
}

// Refuse ends the run without a verdict, because the caller does something that is not simulated. It never
// returns.
func Refuse(what, help string) {
	if place := shim.Caller(); place != "" {
		what += ", in " + place
	}
	host.out.Unsupported(what + "\nhelp: " + help)
	select {}
}

const onlyRPC = "Squall simulates only net/rpc between nodes; start a node without this, or write a " +
	"module as docs/guests.md describes"

// Unsimulated stands in for a function that would use the network in another way.
func Unsimulated[Function any](name string, original Function) Function {
	Refuse("it calls "+name, onlyRPC)
	return original
}
