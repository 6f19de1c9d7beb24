package tcp

import (
	"context"
	"net"
	"os"
	"slices"
	"time"
)

// TCPListener stands in for [net.TCPListener]. Only one at the node's own port gets connections. Others,
// such as one for clients, just wait.
type TCPListener struct {
	address string
	// The connections that are not accepted yet.
	backlog  []*TCPConn
	changed  chan struct{}
	isClosed bool
	deadline time.Time
}

// ListenConfig stands in for [net.ListenConfig]. Its fields have no effect.
type ListenConfig net.ListenConfig

// Listen stands in for [net.ListenConfig.Listen].
func (*ListenConfig) Listen(_ context.Context, network, address string) (net.Listener, error) {
	return Listen(network, address)
}

// Listen stands in for [net.Listen]. The first listener that asks for any free port gets the node's own.
func Listen(network, address string) (net.Listener, error) {
	checkNetwork(network)
	if err := checkAddress(network, address); err != nil {
		return nil, &net.OpError{Op: "listen", Net: network, Err: err}
	}

	own := host.addresses[host.me]
	takesAnyPort := portOf(address) == "0" || portOf(address) == ""
	if takesAnyPort && listenerAt(own) == nil {
		address = own
	}
	if !takesAnyPort && listenerAt(address) != nil {
		err := os.NewSyscallError("bind", errInUse)
		return nil, &net.OpError{Op: "listen", Net: network, Addr: addressOf(address), Err: err}
	}

	listener := &TCPListener{address: address, changed: make(chan struct{}, 1)}
	host.listeners = append(host.listeners, listener)
	return listener, nil
}

// ListenTCP stands in for [net.ListenTCP].
func ListenTCP(network string, address *net.TCPAddr) (*TCPListener, error) {
	if address == nil {
		address = &net.TCPAddr{}
	}
	listener, err := Listen(network, address.String())
	own, _ := listener.(*TCPListener)
	return own, err
}

// Returns this node's listener at the port of an address; nil if it has none.
func listenerAt(address string) *TCPListener {
	for _, listener := range host.listeners {
		if portOf(listener.address) == portOf(address) {
			return listener
		}
	}
	return nil
}

func (listener *TCPListener) add(conn *TCPConn) {
	listener.backlog = append(listener.backlog, conn)
	wake(listener.changed)
}

// Accept implements [net.Listener].
func (listener *TCPListener) Accept() (net.Conn, error) {
	conn, err := listener.AcceptTCP()
	if err != nil {
		return nil, err
	}
	return conn, nil
}

// AcceptTCP stands in for [net.TCPListener.AcceptTCP].
func (listener *TCPListener) AcceptTCP() (*TCPConn, error) {
	for len(listener.backlog) == 0 {
		if listener.isClosed {
			return nil, listener.errorOf("accept", net.ErrClosed)
		}

		select {
		case <-listener.changed:
		case <-at(listener.deadline):
			return nil, listener.errorOf("accept", os.ErrDeadlineExceeded)
		}
	}

	conn := listener.backlog[0]
	listener.backlog = listener.backlog[1:]
	return conn, nil
}

// Close implements [net.Listener].
func (listener *TCPListener) Close() error {
	if listener.isClosed {
		return listener.errorOf("close", net.ErrClosed)
	}

	// The other ends of these learn of it with their next segment.
	for _, conn := range listener.backlog {
		conn.forget()
	}

	listener.isClosed, listener.backlog = true, nil
	close(listener.changed)
	isClosed := func(other *TCPListener) bool { return other.isClosed }
	host.listeners = slices.DeleteFunc(host.listeners, isClosed)
	return nil
}

// Addr implements [net.Listener].
func (listener *TCPListener) Addr() net.Addr { return addressOf(listener.address) }

// SetDeadline stands in for [net.TCPListener.SetDeadline].
func (listener *TCPListener) SetDeadline(deadline time.Time) error {
	listener.deadline = deadline
	if !listener.isClosed {
		wake(listener.changed)
	}
	return nil
}

func (listener *TCPListener) errorOf(operation string, err error) error {
	return &net.OpError{Op: operation, Net: "tcp", Addr: listener.Addr(), Err: err}
}
