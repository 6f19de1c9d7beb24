package tcp

import (
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"time"
)

// ConnectPrefix begins the first message of a connection to an HTTP server. The path follows.
const ConnectPrefix = "CONNECT "

// Go's default.
const keepAlivePeriod = 15 * time.Second

// An error of the system with Linux's text, which programs look for. That of WebAssembly differs.
type systemError struct {
	syscall.Errno
	text string
}

func (err systemError) Error() string { return err.text }
func (err systemError) Unwrap() error { return err.Errno }

var (
	errRefused  = systemError{syscall.ECONNREFUSED, "connection refused"}
	errReset    = systemError{syscall.ECONNRESET, "connection reset by peer"}
	errTimedOut = systemError{syscall.ETIMEDOUT, "connection timed out"}
	errInUse    = systemError{syscall.EADDRINUSE, "address already in use"}
)

// TCPConn is one end of a connection.
type TCPConn struct {
	stream
	peer int
	// The other end is 0 until it has answered the dial.
	ownEnd, otherEnd uint64
	// The messages that are not read yet, and why no more will come.
	inbox []Message
	ended error
	// These wake the goroutine that dials or reads, and the one that waits to send.
	changed, drained        chan struct{}
	isAccepted, isClosed    bool
	readDeadline, keepAlive alarm
	writeDeadline           time.Time
}

func newConn(peer int) *TCPConn {
	conn := &TCPConn{peer: peer, ownEnd: host.chance.Uint64() | 1}
	conn.changed, conn.drained = make(chan struct{}, 1), make(chan struct{}, 1)
	host.connections[conn.ownEnd] = conn
	return conn
}

// Unwrapped returns a connection of this package, and ends the run for any other.
func Unwrapped(conn io.ReadWriteCloser) *TCPConn {
	own, isOwn := conn.(*TCPConn)
	if !isOwn {
		Refuse(fmt.Sprintf("it uses net/rpc on a %T", conn),
			"pass the connection on as Dial or Accept has returned it; wrappers and TLS are not simulated")
	}
	return own
}

// Peer returns the node at the other end.
func (conn *TCPConn) Peer() int { return conn.peer }

// AwaitRoom blocks while the buffer for sending is full. Only one goroutine may call it at a time.
func (conn *TCPConn) AwaitRoom() {
	// Linux lets it grow from 16 KiB to 4 MiB, as far as the connection's speed needs it.
	const sendBuffer = 128 << 10

	for conn.buffered >= sendBuffer && conn.ended == nil {
		select {
		case <-conn.drained:
		case <-at(conn.writeDeadline):
			return
		}
	}
}

// Send sends a message. It never blocks.
func (conn *TCPConn) Send(message Message) error {
	switch {
	case conn.isClosed:
		return conn.errorOf("write", net.ErrClosed)
	case !conn.writeDeadline.IsZero() && !time.Now().Before(conn.writeDeadline):
		return conn.errorOf("write", os.ErrDeadlineExceeded)
	case conn.isOpen():
		conn.push(&segment{purpose: carries, Message: message})
	}
	return nil
}

// Receive waits for the next message.
func (conn *TCPConn) Receive() (Message, error) {
	for len(conn.inbox) == 0 {
		if conn.ended != nil {
			return Message{}, conn.ended
		}
		<-conn.changed
	}

	next := conn.inbox[0]
	conn.inbox = conn.inbox[1:]
	return next, nil
}

// SetAwaited says whether somebody waits for an answer. Only then does the connection check that the other
// end still exists. Probes of all idle connections would cost much time, since some Rafts never close one.
func (conn *TCPConn) SetAwaited(isAwaited bool) {
	if !isAwaited {
		conn.keepAlive.stop()
	} else if !conn.keepAlive.isSet() && conn.ended == nil {
		conn.keepAlive.set(keepAlivePeriod, conn.probe)
	}
}

func (conn *TCPConn) probe() {
	if len(conn.unacknowledged) == 0 {
		conn.push(&segment{purpose: probes})
	}
	conn.SetAwaited(true)
}

// Takes a segment of the other end.
func (conn *TCPConn) receive(arrived *segment) {
	isDialling := conn.otherEnd == 0
	switch {
	case arrived.purpose == refuses && isDialling:
		conn.abandon(errRefused)
		return
	case arrived.purpose == resets && !isDialling:
		conn.abandon(errReset)
		return
	case arrived.purpose == accepts && isDialling:
		conn.otherEnd = arrived.from
	case isDialling || arrived.from != conn.otherEnd:
		// A dial that was repeated may get several answers, also from different lives. The first counts.
		return
	}

	conn.readReceipt(arrived.receipt)
	if arrived.number == 0 {
		return
	}

	for _, ready := range conn.order(arrived) {
		switch {
		case ready.purpose == carries && conn.ended == nil:
			conn.inbox = append(conn.inbox, ready.Message)
		case ready.purpose == closes:
			// The other end reads nothing after its close, so both can forget the connection.
			conn.end(io.EOF)
			conn.forget()
			transmit(conn.peer, &segment{purpose: resets, to: conn.otherEnd})
		}
	}
	wake(conn.changed)
}

// Gives the connection up, for this error of the system.
func (conn *TCPConn) abandon(why systemError) {
	if conn.otherEnd == 0 {
		conn.end(os.NewSyscallError("connect", why))
	} else {
		conn.end(conn.errorOf("read", os.NewSyscallError("read", why)))
	}
	conn.forget()
}

// Lets reads fail from here on. The first reason counts.
func (conn *TCPConn) end(why error) {
	if conn.ended == nil {
		conn.ended = why
		conn.readDeadline.stop()
		conn.keepAlive.stop()
		wake(conn.changed)
		wake(conn.drained)
	}
}

func (conn *TCPConn) forget() {
	delete(host.connections, conn.ownEnd)
	conn.retransmission.stop()
	conn.acknowledgement.stop()
}

// Whether it still sends and receives segments.
func (conn *TCPConn) isOpen() bool { return host.connections[conn.ownEnd] != nil }

func (conn *TCPConn) errorOf(operation string, err error) error {
	source, target := conn.LocalAddr(), conn.RemoteAddr()
	return &net.OpError{Op: operation, Net: "tcp", Source: source, Addr: target, Err: err}
}

// Wakes the goroutine that waits on a channel with room for one signal.
func wake(changed chan struct{}) {
	select {
	case changed <- struct{}{}:
	default:
	}
}

// Close implements [net.Conn]. What was sent before still arrives.
func (conn *TCPConn) Close() error {
	if conn.isClosed {
		return conn.errorOf("close", net.ErrClosed)
	}

	conn.isClosed = true
	conn.inbox = nil
	conn.end(conn.errorOf("read", net.ErrClosed))
	if conn.isOpen() {
		conn.push(&segment{purpose: closes})
	}
	return nil
}

// Read ends the run, since only net/rpc may use a connection.
func (conn *TCPConn) Read([]byte) (int, error) {
	Refuse("it reads raw bytes from a connection", onlyRPC)
	return 0, nil
}

// Write ends the run, as Read does.
func (conn *TCPConn) Write([]byte) (int, error) {
	Refuse("it writes raw bytes to a connection", onlyRPC)
	return 0, nil
}

// LocalAddr implements [net.Conn].
func (conn *TCPConn) LocalAddr() net.Addr {
	if conn.isAccepted {
		return addressOf(host.addresses[host.me])
	}
	return addressOfDialler(host.me, conn.ownEnd)
}

// RemoteAddr implements [net.Conn].
func (conn *TCPConn) RemoteAddr() net.Addr {
	if conn.isAccepted {
		return addressOfDialler(conn.peer, conn.otherEnd)
	}
	return addressOf(host.addresses[conn.peer])
}

// Returns the address of the end that has dialled. Its port is one of those that Linux hands out.
func addressOfDialler(node int, end uint64) net.Addr {
	const firstFree, free = 32768, 28232

	address, isTCP := addressOf(host.addresses[node]).(*net.TCPAddr)
	if !isTCP {
		return &net.UnixAddr{Net: "unix", Name: "@"}
	}
	if address.IP == nil {
		address.IP = net.IPv4(127, 0, 0, 1)
	}
	address.Port = firstFree + int(end%free)
	return address
}

// SetDeadline implements [net.Conn].
func (conn *TCPConn) SetDeadline(deadline time.Time) error {
	conn.writeDeadline = deadline
	return conn.SetReadDeadline(deadline)
}

// SetReadDeadline implements [net.Conn]. net/rpc is always reading, and never reads again after an error.
func (conn *TCPConn) SetReadDeadline(deadline time.Time) error {
	conn.readDeadline.stop()
	if !deadline.IsZero() {
		conn.readDeadline.set(time.Until(deadline), func() {
			conn.end(conn.errorOf("read", os.ErrDeadlineExceeded))
		})
	}
	return nil
}

// SetWriteDeadline implements [net.Conn].
func (conn *TCPConn) SetWriteDeadline(deadline time.Time) error {
	conn.writeDeadline = deadline
	return nil
}

// The options of a socket have no effect.

func (*TCPConn) SetKeepAlive(bool) error                { return nil }
func (*TCPConn) SetKeepAlivePeriod(time.Duration) error { return nil }
func (*TCPConn) SetLinger(int) error                    { return nil }
func (*TCPConn) SetNoDelay(bool) error                  { return nil }
func (*TCPConn) SetReadBuffer(int) error                { return nil }
func (*TCPConn) SetWriteBuffer(int) error               { return nil }
