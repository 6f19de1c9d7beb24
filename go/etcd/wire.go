package main

import (
	"encoding/binary"
	"time"

	"example.org/squall/go"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// An entry as it is on the disk.
func wire(entry *pb.Entry) squall.Entry {
	switch {
	case entry.GetType() != pb.EntryNormal:
		return squall.Entry{Term: entry.GetTerm(), Kind: squall.Membership, Data: named(entry)}
	case len(entry.GetData()) == 0:
		return squall.Entry{Term: entry.GetTerm(), Kind: squall.NoOp}
	}
	return squall.Entry{Term: entry.GetTerm(), Kind: squall.Command, Data: entry.GetData()}
}

// The library's entry of what is on the disk, or in a message. Its numbers lie beside it, so that it takes one allocation.
func unwire(entry squall.Entry, index uint64) *pb.Entry {
	of := &struct {
		entry       pb.Entry
		term, index uint64
	}{term: entry.Term, index: index}
	of.entry.Term, of.entry.Index, of.entry.Data = &of.term, &of.index, entry.Data
	if entry.Kind == squall.Membership {
		of.entry.Type, of.entry.Data = pb.EntryConfChangeV2.Enum(), marshal(&pb.ConfChangeV2{Context: entry.Data})
	}
	return &of.entry
}

const (
	rejects = 1 << iota
	hasContext
	hasEntries
	hasSnapshot
)

// Pre-votes speak of a term to come, and reads of none.
func hasTermOfItsOwn(of pb.MessageType) bool {
	return of == pb.MsgPreVote || of == pb.MsgPreVoteResp || of == pb.MsgReadIndex
}

func encode(bytes []byte, message *pb.Message) []byte {
	var flags byte
	if message.GetReject() {
		flags |= rejects
	}
	if len(message.GetContext()) > 0 {
		flags |= hasContext
	}
	if len(message.GetEntries()) > 0 {
		flags |= hasEntries
	}
	if message.GetSnapshot() != nil {
		flags |= hasSnapshot
	}
	bytes = append(bytes, flags)
	if hasTermOfItsOwn(message.GetType()) {
		bytes = binary.AppendUvarint(bytes, message.GetTerm())
	}
	for _, number := range [...]uint64{message.GetLogTerm(), message.GetIndex(), message.GetCommit(), message.GetRejectHint()} {
		bytes = binary.AppendUvarint(bytes, number)
	}
	if flags&hasContext != 0 {
		bytes = binary.AppendUvarint(bytes, uint64(len(message.GetContext())))
		bytes = append(bytes, message.GetContext()...)
	}
	if flags&hasEntries != 0 {
		for _, entry := range message.GetEntries() {
			bytes = squall.EncodeEntries(bytes, []squall.Entry{wire(entry)})
		}
	}
	if flags&hasSnapshot != 0 {
		bytes = append(bytes, marshal(message.GetSnapshot())...)
	}
	return bytes
}

// A received message, with the values that its fields point to.
type received struct {
	message                                            pb.Message
	of                                                 pb.MessageType
	from, to, term, logTerm, index, commit, rejectHint uint64
	reject                                             bool
}

// Decodes the message in these bytes of a frame; nil for what no server sends. Any bytes may come. The message is good until the next call.
func (node *node) decode(frame *squall.Receive, bytes []byte) *pb.Message {
	kind, term := frame.Kind, frame.Term
	if kind == emptyAppend {
		kind = uint8(pb.MsgApp)
	}
	of := pb.MessageType(kind)
	if len(bytes) == 0 {
		return nil
	}
	flags := bytes[0]
	bytes = bytes[1:]
	isWhole := true
	number := func() uint64 {
		value, length := binary.Uvarint(bytes)
		if length <= 0 {
			isWhole = false
			return 0
		}
		bytes = bytes[length:]
		return value
	}
	if hasTermOfItsOwn(of) {
		term = number()
	}
	// Of term 0 are only messages to itself, and reads.
	if (term == 0) != (of == pb.MsgReadIndex) {
		return nil
	}
	whole := &node.received
	if of == pb.MsgReadIndex || knobs.readyAdvance {
		// The library keeps a read beyond the step, and parts of any message until the next Ready.
		whole = new(received)
	}
	*whole = received{of: of, from: uint64(frame.From), to: uint64(node.id), term: term, reject: flags&rejects != 0}
	message := &whole.message
	message.Type, message.From, message.To, message.Term, message.Reject = &whole.of, &whole.from, &whole.to, &whole.term, &whole.reject
	whole.logTerm, whole.index, whole.commit, whole.rejectHint = number(), number(), number(), number()
	message.LogTerm, message.Index, message.Commit, message.RejectHint = &whole.logTerm, &whole.index, &whole.commit, &whole.rejectHint
	if flags&hasContext != 0 {
		length := number()
		if length > uint64(len(bytes)) {
			return nil
		}
		message.Context, bytes = append([]byte(nil), bytes[:length]...), bytes[length:]
	}
	if flags&hasEntries != 0 {
		// They stay when the message's bytes are gone.
		entries := squall.DecodeEntries(append([]byte(nil), bytes...))
		if len(entries) == 0 || of != pb.MsgApp {
			return nil
		}
		message.Entries = make([]*pb.Entry, len(entries))
		for i, entry := range entries {
			if entry.Kind == squall.Membership {
				if _, ok := squall.DecodeMembers(entry.Data); !ok {
					return nil
				}
			}
			message.Entries[i] = unwire(entry, message.GetIndex()+1+uint64(i))
		}
	} else if flags&hasSnapshot != 0 {
		message.Snapshot = &pb.Snapshot{}
		if of != pb.MsgSnap || proto.Unmarshal(bytes, message.Snapshot) != nil {
			return nil
		}
	} else if len(bytes) > 0 {
		return nil
	}
	if !isWhole || (of == pb.MsgReadIndex || of == pb.MsgReadIndexResp) && len(message.GetContext()) == 0 {
		return nil
	}
	if of == pb.MsgReadIndex || of == pb.MsgReadIndexResp {
		message.Entries = []*pb.Entry{{Data: message.Context}}
	}
	return message
}

// No cluster gets further than this ahead of one of its servers.
const furthest = 1 << 40

// Whether any server could have sent this message. Only corrupted and forged ones fail; the library believes them all.
func makesSense(message *pb.Message, term, last uint64) bool {
	if message.GetTerm() > term+furthest || max(message.GetIndex(), message.GetCommit(), message.GetRejectHint()) > last+furthest {
		return false
	}
	switch message.GetType() {
	case pb.MsgSnap:
		return message.GetSnapshot().GetMetadata().GetConfState() != nil
	case pb.MsgApp:
		before := message.GetLogTerm()
		for _, entry := range message.GetEntries() {
			if entry.GetTerm() < before || entry.GetTerm() > message.GetTerm() {
				return false
			}
			before = entry.GetTerm()
		}
	}
	return true
}

// Sends a message after this write.
func (node *node) send(message *pb.Message, after squall.Write, now time.Duration, out *squall.Effects) {
	of := message.GetType()
	to := squall.ID(message.GetTo())
	frame := squall.Message{To: to, Kind: uint8(of), Term: *node.inside.term, After: after}
	if !hasTermOfItsOwn(of) && message.GetTerm() != 0 {
		frame.Term = message.GetTerm()
	}
	switch of {
	case pb.MsgApp:
		if knobs.failingSends && now >= node.reachableUntil && squall.Choose(8) == 0 {
			node.reachableUntil, node.hasStepped = now+2*node.options.ElectionLeast, true
			node.raw.ReportUnreachable(uint64(to))
			return
		}
		if len(message.GetEntries()) == 0 {
			frame.Kind = emptyAppend
		}
	case pb.MsgAppResp:
		if !message.GetReject() && frame.Term == *node.inside.term {
			out.Acknowledges(message.GetIndex(), after)
		}
	case pb.MsgVoteResp:
		frame.GrantsVote = !message.GetReject()
	case pb.MsgSnap:
		if !names(message.GetSnapshot(), to) {
			node.renewSnapshot(to, out)
			return
		}
	case pb.MsgTimeoutNow:
		out.Transferred(to, squall.Asked)
	case pb.MsgReadIndex, pb.MsgReadIndexResp:
		// The library has what is asked in an entry of its own.
		message = &pb.Message{Type: message.Type, Term: message.Term, Index: message.Index, Context: message.GetEntries()[0].GetData()}
	}
	node.bytes = encode(node.bytes[:0], message)
	if of == pb.MsgSnap {
		node.snapshots.send(node, frame, message.GetSnapshot().GetMetadata().GetIndex(), now, out)
		return
	}
	frame.Data = node.bytes
	out.SendStating(frame, node.content(message))
}

// What a message says. A heartbeat names no entry, and so says nothing that Squall has words for.
func (node *node) content(message *pb.Message) squall.Content {
	index := message.GetIndex()
	switch message.GetType() {
	case pb.MsgVote, pb.MsgPreVote:
		return squall.AsksForVote(index, message.GetLogTerm())
	case pb.MsgVoteResp, pb.MsgPreVoteResp:
		return squall.AnswersCandidate(!message.GetReject())
	case pb.MsgApp:
		// Squall counts the appends in flight as if a leader took each reply when it arrives.
		if knobs.readyAdvance && max(node.options.MaxInflight, node.options.MaxInflightBytes) > 0 {
			break
		}
		return squall.CarriesEntries(index, message.GetLogTerm(), uint64(len(message.GetEntries())), message.GetCommit())
	case pb.MsgAppResp:
		if message.GetReject() {
			return squall.RefusesAfter(index)
		}
		return squall.AcknowledgesUpTo(index)
	case pb.MsgReadIndexResp:
		return squall.GivesReadIndex(index)
	}
	return squall.Content{}
}
