package rpc

// A stream of encoding/gob begins with the definitions of its types, and setting up for these takes far
// longer than a value. Many Rafts dial anew for each call, and would run five times slower.
//
// So the first body of a connection travels alone, in the bytes that a new encoder would write. Its encoder
// and decoder are kept for the next body with the same definitions. That fails only for a value that defines
// a further type inside an interface.

import (
	"bytes"
	"encoding/binary"
	"encoding/gob"
	"reflect"
	"slices"
)

// One direction of encoding/gob, on a buffer.
type stream struct {
	buffer  bytes.Buffer
	encoder *gob.Encoder
	decoder *gob.Decoder
	// What its encoder has written before its first value.
	definitions []byte
}

// Returns the next bytes of the stream. They are good until the next call.
func (s *stream) encode(body any) ([]byte, error) {
	if s.encoder == nil {
		s.encoder = gob.NewEncoder(&s.buffer)
	}
	if err := s.encoder.Encode(body); err != nil {
		return nil, err
	}
	return s.buffer.Next(s.buffer.Len()), nil
}

// Reads the next bytes of the stream into a target. The zero target skips the value.
func (s *stream) decode(data []byte, target reflect.Value) error {
	if s.decoder == nil {
		s.decoder = gob.NewDecoder(&s.buffer)
	}
	s.buffer.Write(data)
	return s.decoder.DecodeValue(target)
}

// The streams that are not in use, by the type that they encode, and by the definitions that they have read.
var (
	encoders = map[reflect.Type]*stream{}
	decoders = map[string]*stream{}
)

// Returns what a new encoder would write for a body, after the length of the definitions before its value.
// That length is -1 if they are mixed with the value.
func encodeAlone(body any) ([]byte, error) {
	kind := reflect.TypeOf(body)
	kept := encoders[kind]
	if delete(encoders, kind); kept == nil {
		kept = &stream{}
	}

	data, err := kept.encode(body)
	if err != nil {
		return nil, err
	}
	data = slices.Concat(kept.definitions, data)

	// A second time, the encoder writes nothing but the value.
	length := -1
	if value, err := kept.encode(body); err == nil && bytes.HasSuffix(data, value) {
		length = len(data) - len(value)
		kept.definitions, encoders[kind] = slices.Clone(data[:length]), kept
	}
	return append(binary.AppendVarint(nil, int64(length)), data...), nil
}

// Reads what [encodeAlone] has written, as a new decoder would.
func decodeAlone(data []byte, target reflect.Value) error {
	length, start := binary.Varint(data)
	if data = data[start:]; length < 0 {
		return (&stream{}).decode(data, target)
	}

	definitions := string(data[:length])
	kept := decoders[definitions]
	if delete(decoders, definitions); kept == nil {
		kept, length = &stream{}, 0
	}

	err := kept.decode(data[length:], target)
	if err == nil {
		decoders[definitions] = kept
	}
	return err
}
