package rpc

import (
	"errors"
	"io"
	"maps"
	"net"
	"reflect"
	"slices"
	"sync"

	"example.org/squall/go/lab/shim"
	"example.org/squall/go/netrpc/tcp"
)

// ServerError is an error that the other node has returned.
type ServerError string

func (err ServerError) Error() string { return string(err) }

// ErrShutdown is the error of each call after its connection has ended.
var ErrShutdown = errors.New("connection is shut down")

// Call is a call that may not have returned yet.
type Call struct {
	ServiceMethod string
	Args          any
	Reply         any
	Error         error
	Done          chan *Call
}

// Tells the caller of the result. As in net/rpc, a full channel loses it.
func (call *Call) finish(err error) {
	call.Error = err
	select {
	case call.Done <- call:
	default:
	}
}

// Client makes calls over one connection.
type Client struct {
	codec *codec
	// Held while a call waits for room in the buffer.
	queue    sync.Mutex
	lastCall uint64
	// The calls without a reply, by their numbers.
	open               map[uint64]*Call
	isClosed, isBroken bool
}

// NewClient returns a client for this connection.
func NewClient(conn io.ReadWriteCloser) *Client {
	client := &Client{codec: newCodec(conn), open: map[uint64]*Call{}}
	go client.readReplies()
	return client
}

// Dial connects to a server.
func Dial(network, address string) (*Client, error) {
	conn, err := tcp.Dial(network, address)
	if err != nil {
		return nil, err
	}
	return NewClient(conn), nil
}

// DialHTTP connects to a server behind an HTTP server, at the usual path.
func DialHTTP(network, address string) (*Client, error) {
	return DialHTTPPath(network, address, DefaultRPCPath)
}

// DialHTTPPath connects to a server behind an HTTP server, at this path.
func DialHTTPPath(network, address, path string) (*Client, error) {
	conn, err := tcp.Dial(network, address)
	if err != nil {
		return nil, err
	}

	if err := askForPath(tcp.Unwrapped(conn), path); err != nil {
		conn.Close()
		return nil, &net.OpError{Op: "dial-http", Net: network + " " + address, Err: err}
	}
	return NewClient(conn), nil
}

// Asks an HTTP server to hand the connection over, which takes a round trip.
func askForPath(conn *tcp.TCPConn, path string) error {
	conn.Send(tcp.Message{Payload: []byte(tcp.ConnectPrefix + path)})
	conn.SetAwaited(true)
	defer conn.SetAwaited(false)

	var status tcp.Message
	var err error
	shim.Await(func() { status, err = conn.Receive() })
	if err == nil && string(status.Payload) != connected {
		return errors.New("unexpected HTTP response: " + string(status.Payload))
	}
	return unexpected(err)
}

// Returns the error of a read for somebody who was waiting for an answer.
func unexpected(err error) error {
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}

// Call makes a call, and waits for its result. It has no timeout.
func (client *Client) Call(method string, args, reply any) error {
	call := client.Go(method, args, reply, make(chan *Call, 1))
	shim.Await(func() { <-call.Done })
	return call.Error
}

// Go begins a call, and sends it on done when it has returned.
func (client *Client) Go(method string, args, reply any, done chan *Call) *Call {
	const usualRoom = 10

	if done == nil {
		done = make(chan *Call, usualRoom)
	}
	if cap(done) == 0 {
		panic("rpc: done channel is unbuffered")
	}

	call := &Call{ServiceMethod: method, Args: args, Reply: reply, Done: done}
	if err := client.send(call); err != nil {
		call.finish(err)
	}
	return call
}

func (client *Client) send(call *Call) error {
	shim.Await(func() {
		client.queue.Lock()
		client.codec.conn.AwaitRoom()
		client.queue.Unlock()
	})

	// The watcher may block too, so it comes before anything is checked.
	label := watcher.Request(call.ServiceMethod, reflect.ValueOf(call.Args))
	if client.isClosed || client.isBroken {
		return ErrShutdown
	}

	client.lastCall++
	request := packet{client.lastCall, call.ServiceMethod}
	if err := client.codec.write(label, request, call.Args); err != nil {
		return err
	}

	client.open[request.call] = call
	client.codec.conn.SetAwaited(true)
	return nil
}

// Hands out replies until the first error, which fails all open calls.
func (client *Client) readReplies() {
	var err error
	for err == nil {
		err = client.readReply()
	}

	client.isBroken = true
	for _, number := range slices.Sorted(maps.Keys(client.open)) {
		client.open[number].finish(unexpected(err))
	}
}

func (client *Client) readReply() error {
	reply, _, err := client.codec.read()
	if err != nil {
		return err
	}

	call := client.open[reply.call]
	if call == nil {
		return io.ErrUnexpectedEOF
	}
	delete(client.open, reply.call)
	client.codec.conn.SetAwaited(len(client.open) > 0)

	if reply.text != "" {
		call.finish(ServerError(reply.text))
		return client.codec.decode(reflect.Value{})
	}
	if err := client.decodeReply(reflect.ValueOf(call.Reply)); err != nil {
		call.finish(errors.New("reading body " + err.Error()))
		return err
	}

	watcher.Reply(call.ServiceMethod, reflect.ValueOf(call.Reply))
	call.finish(nil)
	return nil
}

func (client *Client) decodeReply(target reflect.Value) error {
	if target.IsValid() && target.Kind() != reflect.Pointer {
		return errors.New("gob: attempt to decode into a non-pointer")
	}
	return client.codec.decode(target)
}

// Close closes the connection, which fails all open calls.
func (client *Client) Close() error {
	if client.isClosed {
		return ErrShutdown
	}
	client.isClosed = true
	return client.codec.conn.Close()
}
