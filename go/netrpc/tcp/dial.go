package tcp

import (
	"context"
	"fmt"
	"math"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"example.org/squall/go/lab/shim"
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
	if err := checkAddress(network, address); err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}

	peer := nodeAt(address)
	if peer < 0 {
		Refuse(fmt.Sprintf("it dials %q, which is no node's address", address),
			"give your Raft the `addresses` of SquallStart, or overwrite them there with its own")
	}

	conn, deadline := newConn(peer), dialer.deadline()
	err := endOf(ctx, deadline)
	if err == nil {
		conn.push(&segment{purpose: opens})
		shim.Await(func() { err = conn.awaitAnswer(ctx, deadline) })
	}
	if err != nil {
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
			return errDialTimeout
		case <-ctx.Done():
			return endOf(ctx, deadline)
		}
	}
	return nil
}

// Returns why a dial may not go on; nil if it may.
func endOf(ctx context.Context, deadline time.Time) error {
	switch {
	case ctx.Err() == context.Canceled:
		return errDialCanceled
	case ctx.Err() != nil, !deadline.IsZero() && !time.Now().Before(deadline):
		return errDialTimeout
	}
	return nil
}

// The end of a dial, with the text of the package net and the errors that it counts as.
type dialError struct {
	text  string
	kinds []error
}

var (
	errDialCanceled = &dialError{"operation was canceled", []error{context.Canceled}}
	errDialTimeout  = &dialError{"i/o timeout", []error{context.DeadlineExceeded, os.ErrDeadlineExceeded}}
)

func (err *dialError) Error() string   { return err.text }
func (err *dialError) Unwrap() []error { return err.kinds }
func (err *dialError) Timeout() bool   { return err == errDialTimeout }
func (err *dialError) Temporary() bool { return err == errDialTimeout }

// Returns why an address is none of its network; nil if it is one.
func checkAddress(network, address string) error {
	if network == "unix" {
		return nil
	}
	_, err := ResolveTCPAddr(network, address)
	return err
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
	if address == "" {
		return &net.TCPAddr{}, nil
	}
	name, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}

	resolved := &net.TCPAddr{IP: net.ParseIP(name)}
	if resolved.IP == nil && name != "" {
		resolved.IP = net.IPv4(127, 0, 0, 1)
	}
	if resolved.Port, err = strconv.Atoi("0" + port); err != nil || resolved.Port > math.MaxUint16 {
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
