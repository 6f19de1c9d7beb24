// Package labgob stands in for the course's wrapper around encoding/gob.
//
// It has its own format, since gob would take most of the time of a run and of a compilation. It keeps the
// habits of gob that solutions meet: private fields stay behind, a field that is zero does not overwrite its
// target, a slice reuses its target's memory, and values that are read in the wrong order are errors. A test
// holds it against gob.
package labgob

import (
	"encoding/binary"
	"errors"
	"io"
	"reflect"
)

// LabEncoder writes values.
type LabEncoder struct{ to io.Writer }

// LabDecoder reads them.
type LabDecoder struct{ from io.Reader }

// NewEncoder returns an encoder that writes to this writer.
func NewEncoder(to io.Writer) *LabEncoder { return &LabEncoder{to} }

// NewDecoder returns a decoder that reads from this reader.
func NewDecoder(from io.Reader) *LabDecoder { return &LabDecoder{from} }

// Encode writes a value.
func (encoder *LabEncoder) Encode(value any) error {
	return encoder.EncodeValue(reflect.ValueOf(value))
}

// The number of bytes before each value that hold its length.
const headLength = 4

// The buffer of the last value. One goroutine runs at a time, and none is switched while it encodes.
var scratch []byte

// EncodeValue writes a value, after its length.
func (encoder *LabEncoder) EncodeValue(value reflect.Value) error {
	// The length is known only afterwards, so zeros keep its place.
	bytes, err := Append(append(scratch[:0], 0, 0, 0, 0), value)
	if err != nil {
		return err
	}
	binary.LittleEndian.PutUint32(bytes, uint32(len(bytes)-headLength))

	// The writer may block or encode, so nobody else may have the buffer until it returns.
	scratch = nil
	_, err = encoder.to.Write(bytes)
	scratch = bytes
	return err
}

// Decode reads the next value into what target points to. With a nil target it skips the value.
func (decoder *LabDecoder) Decode(target any) error {
	var head [headLength]byte
	if _, err := io.ReadFull(decoder.from, head[:]); err != nil {
		return err
	}

	// The length may be garbage, so memory is taken only for the bytes that really come.
	length := int64(binary.LittleEndian.Uint32(head[:]))
	bytes, err := io.ReadAll(io.LimitReader(decoder.from, length))
	switch {
	case err != nil:
		return err
	case int64(len(bytes)) < length:
		return io.ErrUnexpectedEOF
	case target == nil:
		return nil
	}
	return Read(bytes, reflect.ValueOf(target))
}

// The types that an interface may hold, by their names.
var (
	types = map[string]reflect.Type{}
	names = map[reflect.Type]string{}
)

func init() {
	for _, basic := range []any{
		0, int8(0), int16(0), int32(0), int64(0), uint(0), uint8(0), uint16(0), uint32(0), uint64(0),
		float32(0), 0.0, false, "",
		[]byte{}, []int{}, []int32{}, []int64{}, []uint{}, []uint32{}, []uint64{},
		[]float64{}, []bool{}, []string{},
	} {
		Register(basic)
	}
}

// Register lets interfaces hold the type of this value.
func Register(value any) { RegisterName(reflect.TypeOf(value).String(), value) }

// RegisterName is [Register] with a name for the type.
func RegisterName(name string, value any) {
	kind := reflect.TypeOf(value)
	types[name], names[pointee(kind)] = kind, name
}

// Returns the type behind any number of pointers.
func pointee(kind reflect.Type) reflect.Type {
	for kind.Kind() == reflect.Pointer {
		kind = kind.Elem()
	}
	return kind
}

// A failure deep in a value, which Append and Read turn into an error.
type failure string

// Turns a panic with a [failure] into an error, and lets all other panics go on. Call it with defer.
func catch(err *error) {
	if caught := recover(); caught != nil {
		why, ok := caught.(failure)
		if !ok {
			panic(caught)
		}
		*err = errors.New("gob: " + string(why))
	}
}
