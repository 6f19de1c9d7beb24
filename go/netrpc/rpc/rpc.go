// Package rpc stands in for net/rpc, with the same names and errors, but without codecs. testdata/errors
// checks it against the standard one. Each request and each reply is one message of Squall's network, so
// that faults and reports can tell them apart.
package rpc

import (
	"encoding/binary"
	"io"
	"reflect"
	"sync"

	"example.org/squall/go"
	"example.org/squall/go/lab"
	"example.org/squall/go/netrpc/tcp"
)

// These are the standard ones.
const (
	DefaultRPCPath   = "/_goRPC_"
	DefaultDebugPath = "/debug/rpc"
)

// The status with which an HTTP server hands a connection over.
const connected = "200 Connected to Go RPC"

var watcher lab.CallWatcher

// Watch sets who sees all calls of this node. Call it before the first.
func Watch(calls lab.CallWatcher) { watcher = calls }

// A request or a reply.
type packet struct {
	// The number of the call on its connection.
	call uint64
	// The method of a request, or the error of a reply.
	text string
}

// The bytes of a packet's number, and of the length of its text.
const headLength = 8 + 4

// One end of a connection. As in net/rpc, the bodies of each direction are one stream of encoding/gob, so
// they have to be written and read in order. Only the first is no part of it (alone.go).
type codec struct {
	conn *tcp.TCPConn
	// Held from the encoding of a packet until it is sent.
	sending sync.Mutex
	// Nil until the first body has gone or come.
	outgoing, incoming *stream
	// The body of the last packet that was read.
	body []byte
	// A failed write has left a gap in the stream, so all later ones fail too.
	failure error
}

func newCodec(conn io.ReadWriteCloser) *codec { return &codec{conn: tcp.Unwrapped(conn)} }

func (c *codec) encode(body any) ([]byte, error) {
	if c.outgoing != nil {
		return c.outgoing.encode(body)
	}

	data, err := encodeAlone(body)
	if err == nil {
		c.outgoing = &stream{}
	}
	return data, err
}

// Reads the body of the last packet into a target. The zero target skips it.
func (c *codec) decode(target reflect.Value) error {
	if c.incoming != nil {
		return c.incoming.decode(c.body, target)
	}

	c.incoming = &stream{}
	return decodeAlone(c.body, target)
}

// Sends a packet with this body.
func (c *codec) write(label squall.Message, head packet, body any) error {
	c.sending.Lock()
	defer c.sending.Unlock()
	if c.failure != nil {
		return c.failure
	}
	encoded, err := c.encode(body)
	if err != nil {
		return err
	}

	data := make([]byte, 0, headLength+len(head.text)+len(encoded))
	data = binary.LittleEndian.AppendUint64(data, head.call)
	data = binary.LittleEndian.AppendUint32(data, uint32(len(head.text)))
	data = append(append(data, head.text...), encoded...)

	c.failure = c.conn.Send(tcp.Message{Label: label, Payload: data})
	return c.failure
}

// Waits for the next packet, and returns it with the kind of its label. Its body has to be decoded next.
func (c *codec) read() (head packet, kind uint8, err error) {
	message, err := c.conn.Receive()
	if err != nil {
		return packet{}, 0, err
	}

	// Something else comes if only the other end speaks HTTP.
	data := message.Payload
	if len(data) < headLength || int(binary.LittleEndian.Uint32(data[8:])) > len(data)-headLength {
		return packet{}, 0, io.ErrUnexpectedEOF
	}

	end := headLength + int(binary.LittleEndian.Uint32(data[8:]))
	c.body = data[end:]
	return packet{binary.LittleEndian.Uint64(data), string(data[headLength:end])}, message.Label.Kind, nil
}
