package tcp

import (
	"context"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"
)

// Dialer stands in for [net.Dialer]. Only Timeout and Deadline have an effect.
type Dialer net.Dialer

// Dial stands in for [net.Dial].
func Dial(network, address string) (net.Conn, error) { return DialTimeout(network, address, 0) }

// DialTimeout stands in for [net.DialTimeout].
func DialTimeout(network, address string, timeout time.Duration) (net.Conn, error) {
	return (&Dialer{Timeout: timeout}).Dial(network, address)
}

// DialTCP stands in for [net.DialTCP].
func DialTCP(network string, _, address *net.TCPAddr) (*TCPConn, error) {
	conn, err := Dial(network, address.String())
	own, _ := conn.(*TCPConn)
	return own, err
}

// Dial stands in for [net.Dialer.Dial].
func (dialer *Dialer) Dial(network, address string) (net.Conn, error) {
	return dialer.DialContext(context.Background(), network, address)
}

// DialContext stands in for [net.Dialer.DialContext].
func (dialer *Dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	checkNetwork(network)
	if address == "" {
		return nil, &net.OpError{Op: "dial", Net: network, Err: &net.AddrError{Err: "missing address"}}
	}

	peer := nodeAt(address)
	if peer < 0 {
		Refuse(fmt.Sprintf("it dials %q, which is no node's address", address),
			"give your Raft the `addresses` of SquallStart, or overwrite them there with its own")
	}

	conn := newConn(peer)
	conn.push(&segment{purpose: opens})
	if err := conn.awaitAnswer(ctx, dialer.deadline()); err != nil {
		conn.forget()
		return nil, &net.OpError{Op: "dial", Net: network, Addr: addressOf(address), Err: err}
	}
	return conn, nil
}

// Returns the earlier of the dialer's two limits; zero if it has none.
func (dialer *Dialer) deadline() time.Time {
	byTimeout := time.Now().Add(dialer.Timeout)
	if dialer.Timeout != 0 && (dialer.Deadline.IsZero() || byTimeout.Before(dialer.Deadline)) {
		return byTimeout
	}
	return dialer.Deadline
}

// Waits until a dial is accepted, and otherwise returns why it has failed.
func (conn *TCPConn) awaitAnswer(ctx context.Context, deadline time.Time) error {
	for conn.otherEnd == 0 {
		if conn.ended != nil {
			return conn.ended
		}

		select {
		case <-conn.changed:
		case <-at(deadline):
			return os.ErrDeadlineExceeded
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// Returns a channel that is ready from this time on; never if the time is zero.
func at(deadline time.Time) <-chan time.Time {
	if deadline.IsZero() {
		return nil
	}
	return time.After(time.Until(deadline))
}

// Ends the run unless a network has connections.
func checkNetwork(network string) {
	if !strings.HasPrefix(network, "tcp") && network != "unix" {
		Refuse(fmt.Sprintf("it uses the network %q", network), onlyRPC)
	}
}

// ResolveTCPAddr stands in for [net.ResolveTCPAddr]. Every name is that of the local machine.
func ResolveTCPAddr(_, address string) (*net.TCPAddr, error) {
	name, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}

	resolved := &net.TCPAddr{IP: net.ParseIP(name)}
	if resolved.IP == nil && name != "" {
		resolved.IP = net.IPv4(127, 0, 0, 1)
	}
	if resolved.Port, err = strconv.Atoi("0" + port); err != nil {
		return nil, &net.AddrError{Err: "invalid port", Addr: port}
	}
	return resolved, nil
}

func addressOf(text string) net.Addr {
	if address, err := ResolveTCPAddr("tcp", text); err == nil {
		return address
	}
	return &net.UnixAddr{Net: "unix", Name: text}
}
