package squall

import (
	"encoding/binary"
	"math"
	"time"
)

// Never is the deadline of a server that waits for others only.
const Never = time.Duration(math.MaxInt64)

// Effects are what a server wants done, in order.
type Effects struct {
	// Deadline is when the server wants to be woken. It stays what it is until it is set anew, and after a wake has to lie beyond now.
	Deadline time.Duration
	// Status stays what it is until it is set anew.
	Status Status
	commit uint64
	// The last write.
	write Write
	bytes []byte
}

// Message is what one server sends another.
type Message struct {
	To   ID
	Kind uint8
	// Term is the sender's.
	Term uint64
	// GrantsVote says that the message gives its receiver the sender's vote in that term.
	GrantsVote bool
	Data       []byte
	// After is the write that has to be durable before the message leaves; 0 for none.
	After Write
}

const (
	tagSend = iota + 1
	tagHardState
	tagAppend
	tagTruncate
	tagSnapshot
	tagCompact
	tagApply
	tagAccepted
	tagRefuse
	tagAnswer
	tagTakeSnapshot
	tagRestore
	tagTransfer
	tagChange
	tagMembership
	tagVoteRefused
	tagFailed
	tagReadRound
	tagSync
	tagSave
	tagHeld
	tagBroken
	tagRemark
	tagMatched
	tagAcknowledges
	tagUnsupported
)

func (out *Effects) u8(value uint8)   { out.bytes = append(out.bytes, value) }
func (out *Effects) u32(value uint32) { out.bytes = binary.LittleEndian.AppendUint32(out.bytes, value) }
func (out *Effects) u64(value uint64) { out.bytes = binary.LittleEndian.AppendUint64(out.bytes, value) }
func (out *Effects) flag(value bool) {
	if value {
		out.u8(1)
	} else {
		out.u8(0)
	}
}

// Lets fill append bytes, and puts their number before them.
func (out *Effects) run(fill func(bytes []byte) []byte) {
	at := len(out.bytes)
	out.u32(0)
	out.bytes = fill(out.bytes)
	binary.LittleEndian.PutUint32(out.bytes[at:], uint32(len(out.bytes)-at-4))
}

func (out *Effects) data(data []byte) {
	out.u32(uint32(len(data)))
	out.bytes = append(out.bytes, data...)
}

func (out *Effects) entries(entries []Entry) {
	out.run(func(bytes []byte) []byte {
		for i := range entries {
			bytes = entries[i].encode(bytes)
		}
		return bytes
	})
}

func (out *Effects) next() Write {
	out.write++
	return out.write
}

// Written is the last write, durable or not.
func (out *Effects) Written() Write { return out.write }

// Send sends a message.
func (out *Effects) Send(message Message) {
	if served.statesContents {
		out.SendStating(message, Content{})
		return
	}
	out.messageHead(&message, 0)
	out.bytes = append(out.bytes, message.Data...)
}

// Begins a message that has extra bytes before its Data.
func (out *Effects) messageHead(message *Message, extra int) {
	out.u8(tagSend)
	out.u32(uint32(message.To))
	out.u8(message.Kind)
	out.u64(uint64(message.After))
	out.u32(uint32(len(message.Data) + 9 + extra))
	out.u64(message.Term)
	out.flag(message.GrantsVote)
}

// HardState writes a new term, and who got the vote in it.
func (out *Effects) HardState(term uint64, vote ID) Write {
	out.u8(tagHardState)
	out.u64(term)
	out.u32(uint32(vote))
	return out.next()
}

// Append writes entries at the end of the log, of which the first has this index.
func (out *Effects) Append(first uint64, entries []Entry) Write {
	out.u8(tagAppend)
	out.u64(first)
	out.entries(entries)
	return out.next()
}

// TruncateFrom takes this entry off the log, and all that follow.
func (out *Effects) TruncateFrom(index uint64) Write {
	out.u8(tagTruncate)
	out.u64(index)
	return out.next()
}

// WriteSnapshot writes a snapshot in the place of an earlier one. Where the log has no entry of its index and term, the log begins after the
// snapshot then, and is empty.
func (out *Effects) WriteSnapshot(snapshot Snapshot) Write {
	out.u8(tagSnapshot)
	out.u64(snapshot.Index)
	out.u64(snapshot.Term)
	out.run(snapshot.Members.encodeWithIndex)
	out.data(snapshot.Data)
	return out.next()
}

// CompactTo takes the entries up to and with this one off the log's beginning. A snapshot has to stand for them.
func (out *Effects) CompactTo(index uint64) Write {
	out.u8(tagCompact)
	out.u64(index)
	return out.next()
}

// KeepCommit has the disk keep how far the log is committed, with its next write: see [Boot.Commit].
func (out *Effects) KeepCommit(index uint64) { out.commit = index }

// Apply hands committed entries to the state machine, of which the first has this index. Each index comes once in a server's life.
func (out *Effects) Apply(first uint64, entries []Entry) {
	if len(entries) > 0 {
		out.u8(tagApply)
		out.u64(first)
		out.entries(entries)
	}
}

// Accepted says which entry stands for a client's command. The client has its answer once that entry is applied.
func (out *Effects) Accepted(request Request, index, term uint64) {
	out.u8(tagAccepted)
	out.u64(uint64(request))
	out.u64(index)
	out.u64(term)
}

// Refuse refuses a request since this server does not lead. It has no effect then. The client is told who may lead; 0 if nobody knows.
func (out *Effects) Refuse(request Request, leader ID) { out.refuse(request, leader, false) }

// Busy refuses a request for the moment.
func (out *Effects) Busy(request Request) { out.refuse(request, 0, true) }

func (out *Effects) refuse(request Request, leader ID, isBusy bool) {
	out.u8(tagRefuse)
	out.u64(uint64(request))
	out.u32(uint32(leader))
	out.flag(isBusy)
}

// Right is why a read may be answered without an entry of the log.
type Right uint8

// Rights to answer reads.
const (
	ByIndex Right = iota
	ByLease
	ByFollower
	ByNone
)

// Answer answers a read from the state machine, once the entry at this index is applied.
func (out *Effects) Answer(request Request, index uint64, right Right) {
	out.u8(tagAnswer)
	out.u64(uint64(request))
	out.u64(index)
	out.u8(uint8(right))
}

// ReadRound says that a leader asks all others whether it still leads, for the sake of so many reads. Nothing is done with it but to show it.
func (out *Effects) ReadRound(round uint64, reads uint32) {
	out.u8(tagReadRound)
	out.u64(round)
	out.u32(reads)
}

// TakeSnapshot asks for what the state machine holds after the entries that were applied, of which the last has this index. It comes as
// [SnapshotTaken].
func (out *Effects) TakeSnapshot(at uint64) {
	out.u8(tagTakeSnapshot)
	out.u64(at)
}

// RestoreSnapshot puts what a leader has sent in the place of what the state machine holds.
func (out *Effects) RestoreSnapshot(snapshot Snapshot) {
	out.u8(tagRestore)
	out.u64(snapshot.Index)
	out.u64(snapshot.Term)
	out.data(snapshot.Data)
}

// Step is how far something has come that an operator asked for.
type Step uint8

// Steps of a transfer of leadership or a change of members.
const (
	Begun Step = iota
	// Asked says that the next leader was asked to stand for election.
	Asked
	// Done says that the last entry of a change is committed.
	Done
	Aborted
	// Refused says that it was not begun, since this server does not lead.
	Refused
	// RefusedForNow says that it was not begun, since something else is under way.
	RefusedForNow
	// CaughtUp says that the server that is to vote has all that it needs.
	CaughtUp
)

// Transferred says how far a transfer of leadership has come. Nothing is done with it but to show it.
func (out *Effects) Transferred(to ID, step Step) {
	out.u8(tagTransfer)
	out.u32(uint32(to))
	out.u8(uint8(step))
}

// Changed says how far a change of members has come. Nothing is done with it but to show it.
func (out *Effects) Changed(change Change, step Step) {
	out.u8(tagChange)
	out.u8(uint8(change.What))
	if change.What == SetVoters {
		out.u64(change.voters)
	} else {
		out.u32(uint32(change.Node))
		out.u32(uint32(change.New))
	}
	out.u8(uint8(step))
}

// MembersAre says which members count for this server from now on.
func (out *Effects) MembersAre(members Members) {
	out.u8(tagMembership)
	out.u64(members.Index)
	out.run(members.Encode)
}

// Why is the reason for which a vote is refused.
type Why uint8

// Reasons to refuse a vote.
const (
	// TermPast: this server is in a later term.
	TermPast Why = iota
	// Voted: it has voted for another server.
	Voted
	// LogBehind: the candidate's log is behind its own.
	LogBehind
	// Outranked: its priority is higher.
	Outranked
	// LeaderCurrent: it has heard from a leader just now.
	LeaderCurrent
)

// VoteRefused says why a candidate does not get a vote. Without it, reports take each refusal for a split vote. The answer to the candidate is
// a message of its own.
func (out *Effects) VoteRefused(candidate ID, isPreVote bool, why Why) {
	out.u8(tagVoteRefused)
	out.u32(uint32(candidate))
	out.flag(isPreVote)
	out.u8(uint8(why))
}
