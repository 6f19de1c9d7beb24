// Package squall puts a Raft that is written in Go into Squall's storm.
//
// A server of yours is a [Node]: it takes one [Input] at a time and says in [Effects] what is to be done. Squall has the network, the
// disk, the clock and the clients, all simulated, so that the same seed gives the same run.
//
//	func init() { squall.Serve(about, boot) }
//	func main() {}
//
// Build it with
//
//	GOOS=wasip1 GOARCH=wasm go build -buildmode=c-shared -o node.wasm .
//
// and run it with `squall run leader-crash --implementation node.wasm`.
//
// Time stands still while your code runs, and package time shows the simulated time. Chance comes from the seed, as [Boot.Rand] and as
// crypto/rand. Goroutines work, too: with [About.Goroutines] a step ends when all of them are blocked.
package squall

import (
	"math/rand/v2"
	"time"
)

// ID names a server, from 1 on. 0 is nobody.
type ID uint32

// Write names something that was put on the disk. Writes become durable in their order.
type Write uint64

// Request names a client's request, until it is answered.
type Request uint64

// Node is one server.
type Node interface {
	// Step takes one input at the time now, which never goes back, and says what is to be done.
	Step(now time.Duration, input Input, out *Effects)
}

// Settler is a [Node] with goroutines that has something to do at the end of each step, such as to set its [Status].
type Settler interface {
	// Settled is called when all goroutines are blocked, also after the boot. It must not block, nor wake a goroutine. A blocked
	// goroutine may hold a lock: read without the lock, since nothing else runs.
	Settled(out *Effects)
}

// Input is what can happen to a server: one of [Wake], [Receive], [Persisted], [Propose], [Read], [Transfer], [Campaign], [Change],
// [SnapshotTaken] and [ShutDown].
type Input interface{ isInput() }

// Wake says that the time has come that the server had set as its deadline.
type Wake struct{}

// Receive brings a message of another server. It may be late, a copy, or meant for a role that the server has left.
type Receive struct {
	From ID
	Kind uint8
	Term uint64
	// Data is good until the step ends.
	Data []byte
}

// Persisted says that this write is durable, and all before it.
type Persisted struct{ Write Write }

// Propose brings a client's command, in any role. Answer with [Effects.Accepted] or [Effects.Refuse].
type Propose struct {
	Request Request
	// Command is yours to keep.
	Command []byte
}

// Read asks for what the state machine holds, in any role. Answer with [Effects.Answer] or [Effects.Refuse]. Without
// [Options.FollowerReads] only a leader should answer.
type Read struct{ Request Request }

// Transfer asks a leader to let another server lead.
type Transfer struct{ To ID }

// Campaign asks a server to stand for election at once, whoever leads. It comes when somebody looks for what stood in the way of a leader.
type Campaign struct{}

// ShutDown asks a server to end its work in order. Its process ends 10 ms later, and gets inputs until then. It
// needs [Traits.ShutsDown].
type ShutDown struct{}

// Change asks a leader for other members.
type Change struct {
	What ChangeKind
	// Node is the server that is added, promoted, demoted or removed; of [Replace] the one that goes.
	Node ID
	// New is the server that takes its place.
	New ID
	// One bit for each voter of SetVoters.
	voters uint64
}

// Voters returns the voters that [SetVoters] asks for, in ascending order.
func (change Change) Voters() (voters []ID) {
	for id := range ID(64) {
		if change.voters>>id&1 == 1 {
			voters = append(voters, id)
		}
	}
	return voters
}

// ChangeKind is a way to change the members.
type ChangeKind uint8

// What an operator may ask for.
const (
	AddLearner ChangeKind = iota
	Promote
	Remove
	Replace
	// AddVoter makes a server a voter at once, even if it is down. It and those below come only with [About.MoreChanges].
	AddVoter
	// Demote makes a voter a learner.
	Demote
	// SetVoters makes [Change.Voters] the voters, and removes all other voters.
	SetVoters
)

// SnapshotTaken brings what [Effects.TakeSnapshot] asked for.
type SnapshotTaken struct {
	Index uint64
	// Data is yours to keep.
	Data []byte
}

func (Wake) isInput()          {}
func (Receive) isInput()       {}
func (Persisted) isInput()     {}
func (Propose) isInput()       {}
func (Read) isInput()          {}
func (Transfer) isInput()      {}
func (Campaign) isInput()      {}
func (ShutDown) isInput()      {}
func (Change) isInput()        {}
func (SnapshotTaken) isInput() {}

// About says what your software is.
type About struct {
	// Package is its import path and version, for reports.
	Package string
	// Kinds are the messages that its servers send each other.
	Kinds []Kind
	// Lacks names what scenarios may ask for and it can't do, with the reason: the names are those of the table in
	// docs/reference/features.md. Scenarios that ask for it are refused, and random runs go without.
	Lacks map[string]string
	// Goroutines says that it has goroutines of its own. A step then ends when all of them are blocked, and timers of package time wake
	// them. Each of them may use the [Effects] that its server was booted with, at any time.
	Goroutines bool
	// Files gives each server the folder [Folder]. Each Sync there, or Write with O_SYNC, is a write, and blocks a goroutine of your own
	// until it is durable. In Step and in a boot it returns at once, and [Effects.Written] names the write.
	Files FileSystem
	// MoreChanges says that it takes [AddVoter], [Demote] and [SetVoters]. Without it, scenarios that ask for them are refused.
	MoreChanges bool
}

// Folder is the only place for files: see [About.Files].
const Folder = "/data"

// FileSystem says what makes the name of a file durable. Its bytes always need a sync of the file itself.
type FileSystem string

const (
	// Journaled makes all names durable with any sync.
	Journaled FileSystem = "journaled"
	// POSIX makes a name durable only with a sync of its folder.
	POSIX FileSystem = "posix"
)

// Kind is a kind of message.
type Kind struct {
	// Number is yours to choose, below 128.
	Number uint8
	Name   string
	// Function tells Squall what it is for, so that faults can withhold it and calls have deadlines.
	Function Function
	// PromisesNothing says that such a message may leave before its term is durable.
	PromisesNothing bool
}

// Function is what a message is for.
type Function string

// What messages are for. A request expects its reply.
const (
	RequestVote          Function = "RequestVote"
	RequestVoteReply     Function = "RequestVoteReply"
	PreVote              Function = "PreVote"
	PreVoteReply         Function = "PreVoteReply"
	AppendEntries        Function = "AppendEntries"
	Heartbeat            Function = "Heartbeat"
	AppendEntriesReply   Function = "AppendEntriesReply"
	InstallSnapshot      Function = "InstallSnapshot"
	InstallSnapshotReply Function = "InstallSnapshotReply"
	TimeoutNow           Function = "TimeoutNow"
	ReadIndex            Function = "ReadIndex"
	ReadIndexReply       Function = "ReadIndexReply"
	// Other is for a message that means nothing to Raft, such as one of its transport.
	Other Function = "Other"
)

// Boot is what a server is started with.
type Boot struct {
	ID  ID
	Now time.Duration
	// IsFirst says that it is to stand for election at once, as the first.
	IsFirst  bool
	Priority uint32
	Options  Options
	// Rand is this server's luck in this life.
	Rand *rand.Rand
	// Voters and Learners are the members that the cluster began with.
	Voters, Learners []ID

	// What the disk gave back.
	Term uint64
	// Vote is who got its vote in that term.
	Vote ID
	// Commit is the last index that [Effects.KeepCommit] kept.
	Commit uint64
	// Snapshot is the last one; its Index is 0 if there is none.
	Snapshot Snapshot
	// Base is the last entry before the log, all 0 for a whole log.
	BaseIndex, BaseTerm uint64
	// Entries follow the base.
	Entries []Entry
}

// Snapshot is what the state machine holds, in place of the entries that made it.
type Snapshot struct {
	Index, Term uint64
	// Members are those as of that entry.
	Members Members
	Data    []byte
}

// Members are who belongs to the cluster, as the entry at Index says: 0 for those that it began with.
type Members struct {
	Index uint64
	// Voters elect and commit, together with a majority of Outgoing while that is not empty.
	Voters, Outgoing, Learners []ID
}

// Entry is an entry of the log.
type Entry struct {
	Term uint64
	Kind EntryKind
	// Data is the command, or [Members.Encode].
	Data []byte
}

// EntryKind is what an entry is for.
type EntryKind uint8

// What entries are for.
const (
	NoOp EntryKind = iota
	Command
	Membership
)

// Options are the protocol's parameters, as the scenario has them. What means nothing to your software it ignores.
type Options struct {
	Heartbeat time.Duration
	// ElectionLeast and ElectionMost are the bounds of the election timeout.
	ElectionLeast, ElectionMost time.Duration
	// MaxBatchBytes is the most bytes of entries in one message.
	MaxBatchBytes uint32
	// SnapshotEvery is after how many bytes of applied entries a snapshot is due; 0 for never.
	SnapshotEvery uint32
	// SnapshotChunk is the most bytes of a snapshot in one message.
	SnapshotChunk uint32
	PreVote       bool
	CheckQuorum   bool
	Sticky        bool
	EagerVotes    bool
	// MaxInflight and those below bound what is on its way; 0 for no bound.
	MaxInflight, MaxInflightBytes, MaxUncommittedBytes uint32
	ReadBy                                             ReadBy
	FollowerReads                                      bool
	// SingleChanges says that voters are to change one at a time.
	SingleChanges bool
}

// ReadBy is the way in which reads are to be answered.
type ReadBy uint8

// Ways to answer reads. With ReadByLog none comes as [Read]: they are commands.
const (
	ReadByLog ReadBy = iota
	ReadByIndex
	ReadByLease
	ReadByLocal
)

// Role is what a server is.
type Role uint8

// What a server can be.
const (
	Follower Role = iota
	PreCandidate
	Candidate
	Leader
)

// Status is what a server shows of itself after a step.
type Status struct {
	Role   Role
	Term   uint64
	Leader ID
	// Last is the index of its last entry, durable or not.
	Last uint64
	// Commit is the index up to which it knows the log to be committed.
	Commit uint64
}
