// Package rpc stands in for net/rpc, with the same names and errors, but without codecs. testdata/errors
// checks it against the standard one. Each request and each reply is one message of Squall's network, so
// that faults and reports can tell them apart.
package rpc

import (
	"encoding/binary"
	"reflect"

	"example.org/squall/go/lab"
	"example.org/squall/go/lab/labgob"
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
	body []byte
}

// The bytes of a packet's number, and of the length of its text.
const headLength = 8 + 4

// Returns the bytes of a packet with this value as its body.
func encode(call uint64, text string, body reflect.Value) ([]byte, error) {
	const usualLength = 128

	data := binary.LittleEndian.AppendUint64(make([]byte, 0, usualLength), call)
	data = binary.LittleEndian.AppendUint32(data, uint32(len(text)))
	return labgob.Append(append(data, text...), body)
}

// Reads a packet. That fails if only the other end speaks HTTP.
func decode(data []byte) (_ packet, isPacket bool) {
	if len(data) < headLength {
		return packet{}, false
	}

	end := headLength + int(binary.LittleEndian.Uint32(data[8:]))
	if end > len(data) {
		return packet{}, false
	}
	return packet{binary.LittleEndian.Uint64(data), string(data[headLength:end]), data[end:]}, true
}
