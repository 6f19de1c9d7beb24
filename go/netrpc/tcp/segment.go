package tcp

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"time"

	"example.org/squall/go"
	"example.org/squall/go/lab"
)

// What a segment does.
type purpose uint8

const (
	// These are numbered, and sent until they are acknowledged.
	opens purpose = iota
	accepts
	carries
	probes
	closes

	// These are sent once.
	acknowledges
	refuses
	resets
)

// What the page of a run shows for a segment that carries no call.
var descriptions = [...]string{
	opens:        "dials",
	accepts:      "accepts the connection",
	carries:      "HTTP CONNECT",
	probes:       "keeps the connection alive",
	closes:       "closes the connection",
	acknowledges: "acknowledges",
	refuses:      "refuses the connection",
	resets:       "resets the connection",
}

// What one message of Squall's network holds. Its bytes are a line that describes it, its numbers, its
// payload and a checksum.
type segment struct {
	purpose purpose
	// The two ends of its connection. Each has a random number, so a late segment fits no other connection.
	from, to uint64
	// Its place in the stream, from 1; 0 if it is not numbered.
	number uint64
	// When it was last sent, and how often, by the sender's clock.
	sent     time.Duration
	attempts uint64
	receipt
	Message
}

// What one end has received.
type receipt struct {
	// It has all segments up to this one.
	upTo uint64
	// The first segment that it has beyond a gap; 0 if there is none.
	afterGap uint64
	// When the latest of all these was sent, by the other end's clock.
	latest time.Duration
}

// Message is what a connection carries.
type Message struct {
	// Label says what it means to Raft. Its Data is a line for people. The receiver gets only the Kind.
	Label   squall.Message
	Payload []byte
}

// The bytes of a segment's numbers.
const headerLength = 9 * 8

func (s *segment) encode() squall.Message {
	message := s.Label
	if message.Data == nil {
		message = squall.Message{Kind: lab.ConnectionKind, Data: []byte(descriptions[s.purpose])}
	} else if s.attempts > 1 {
		message.Kind += lab.ResentKind
	}

	data := make([]byte, 0, len(message.Data)+1+headerLength+len(s.Payload)+crc32.Size)
	data = append(append(data, message.Data...), '\n')
	checked := len(data)
	for _, number := range [...]uint64{
		uint64(s.purpose), s.from, s.to, s.number, uint64(s.sent), s.attempts,
		s.upTo, s.afterGap, uint64(s.latest),
	} {
		data = binary.LittleEndian.AppendUint64(data, number)
	}
	data = append(data, s.Payload...)

	sum := checksum(squall.ID(host.me+1), message.Kind, data[checked:])
	message.Data = binary.LittleEndian.AppendUint32(data, sum)
	return message
}

// Reads what [segment.encode] has written. Any bytes may come.
func decodeSegment(message squall.Receive) (_ *segment, isIntact bool) {
	_, data, _ := bytes.Cut(message.Data, []byte{'\n'})
	end := len(data) - crc32.Size
	if end < headerLength {
		return nil, false
	}
	if checksum(message.From, message.Kind, data[:end]) != binary.LittleEndian.Uint32(data[end:]) {
		return nil, false
	}

	label := squall.Message{Kind: message.Kind % lab.ResentKind}
	number := func(place int) uint64 { return binary.LittleEndian.Uint64(data[8*place:]) }
	return &segment{
		purpose:  purpose(number(0)),
		from:     number(1),
		to:       number(2),
		number:   number(3),
		sent:     time.Duration(number(4)),
		attempts: number(5),
		receipt:  receipt{upTo: number(6), afterGap: number(7), latest: time.Duration(number(8))},
		Message:  Message{label, slices.Clone(data[headerLength:end])},
	}, true
}

// Making this table at once saves each life of a node that work.
var checksums = crc32.MakeTable(crc32.IEEE)

// Covers all of a message that its receiver goes by.
func checksum(from squall.ID, kind uint8, data []byte) uint32 {
	return crc32.Update(uint32(from)<<8|uint32(kind), checksums, data)
}
