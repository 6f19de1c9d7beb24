package lab

// A layout says where a solution keeps its state, and where its RPCs have their fields. The survey finds the
// layouts, and the servers read the solution's values through them.

import (
	"cmp"
	"reflect"
	"slices"
	"unsafe"

	"example.org/squall/go"
)

// Where a solution keeps the state of figure 2, as the survey found it. Any path may be nil. Fields are
// exported so that they are encoded with the [findings].
type layout struct {
	Term, Vote, Commit path
	// The value of vote for server 0.
	FirstVote int
	Leads     flag
	Log       entriesLayout
	// The index of the log's first element before any compaction.
	FirstIndex int
	Base       baseLayout
	Saves      saveLayout
	// What reports only show: lists such as the log, numbers such as lastApplied, and nextIndex and
	// matchIndex.
	Lists, Indexes []path
	PeerIndexes    []peerField
}

// A field that has one value if something holds, and others if not.
type flag struct {
	Path  path
	Value int
}

// Where a slice of entries is, and where each has its term and command.
type entriesLayout struct {
	Slice, Term, Command path
	// The type of the slice that was read last, and the offsets in its entries if these are plain.
	kind  reflect.Type
	plain *plainEntry
}

// The size and the offsets, in bytes, of the usual entry: a struct with an int as its term and an empty
// interface as its command.
type plainEntry struct{ size, term, command uintptr }

// The fields of a [layout] in one Raft.
type boundLayout struct{ term, vote, commit, leads, log, base boundField }

func (l *layout) bind(raft reflect.Value) boundLayout {
	return boundLayout{
		term:   l.Term.bind(raft),
		vote:   l.Vote.bind(raft),
		commit: l.Commit.bind(raft),
		leads:  l.Leads.Path.bind(raft),
		log:    l.Log.Slice.bind(raft),
		base:   l.Base.Path.bind(raft),
	}
}

// Tells the index of the first element of a compacted log.
type baseLayout struct {
	Path path
	// Whether the path begins at that element, not at the Raft.
	IsInEntry bool
	// The value of the field before any compaction.
	Initial int
	// That index minus the value of the field.
	Offset int
	// 1 if the element only stands for the snapshot, else 0.
	Dummies int
}

// Whether the flag is known, and is set in this value.
func (f flag) holds(value reflect.Value) bool {
	return f.Path != nil && f.Path.number(value) == f.Value
}

// Returns each field as the user would write it; empty if it is not found.
func (l *layout) names() map[stateField]string {
	base := l.Base.Path.String()
	if l.Base.IsInEntry {
		base = l.Log.Slice.String() + "[0]." + base
	}

	return map[stateField]string{
		termField:   l.Term.String(),
		voteField:   l.Vote.String(),
		logField:    l.Log.Slice.String(),
		baseField:   base,
		commitField: l.Commit.String(),
	}
}

// Whether the harness can read the log. If not, the log is a black box.
func (l *layout) showsLog() bool { return l.Log.Slice != nil }

// Appends the elements of the solution's slice as entries, from this position on.
func (l *entriesLayout) read(to []entry, slice reflect.Value, from int) []entry {
	if slice.Kind() != reflect.Slice {
		return to
	}

	// The whole log is read at each change, so the usual entries are read without reflection.
	if kind := slice.Type(); kind != l.kind {
		l.kind, l.plain = kind, l.asPlain(kind.Elem())
	}
	if l.plain != nil && from >= 0 {
		return l.plain.read(to, slice, from)
	}

	for at := from; at < slice.Len(); at++ {
		element := slice.Index(at)
		term := max(0, l.Term.number(element))
		to = append(to, entry{term: term, command: commandIn(l.Command.in(element))})
	}
	return to
}

// Returns the offsets in this type of entry; nil if it is not plain.
func (l *entriesLayout) asPlain(kind reflect.Type) *plainEntry {
	if kind.Kind() != reflect.Struct || len(l.Term) != 1 || len(l.Command) != 1 {
		return nil
	}

	// A missing field has no index, and a promoted one has several.
	term, _ := kind.FieldByName(l.Term[0].Name)
	command, _ := kind.FieldByName(l.Command[0].Name)
	if len(term.Index) != 1 || len(command.Index) != 1 {
		return nil
	}
	if term.Type.Kind() != reflect.Int || command.Type != reflect.TypeFor[any]() {
		return nil
	}
	return &plainEntry{size: kind.Size(), term: term.Offset, command: command.Offset}
}

// Does the work of [entriesLayout.read] for a slice of plain entries.
func (plain *plainEntry) read(to []entry, slice reflect.Value, from int) []entry {
	first, length := slice.UnsafePointer(), slice.Len()
	for at := from; at < length; at++ {
		element := unsafe.Add(first, uintptr(at)*plain.size)
		term := *(*int)(unsafe.Add(element, plain.term))
		held := *(*any)(unsafe.Add(element, plain.command))

		command, isInt := held.(int)
		if !isInt {
			command = commandIn(reflect.ValueOf(held))
		}
		to = append(to, entry{term: max(0, term), command: max(0, command)})
	}
	return to
}

// Returns the log's slice, the index of the last compacted entry (the base), and the position in the slice of
// the entry after the base. The base is -1 if the log does not tell it.
//
// After Snapshot(5) the base is 5. The position is 0 if log[0] is entry 6, and 1 if log[0] is a dummy that
// stands for the snapshot.
func (l *layout) locateLog(raft *boundLayout) (slice reflect.Value, base, position int) {
	slice = raft.log.value()
	if slice.Kind() != reflect.Slice {
		return slice, -1, 0
	}

	// Read the field that tells where the log begins.
	var value int
	switch {
	case l.Base.Path == nil:
		value = l.Base.Initial
	case !l.Base.IsInEntry:
		value = raft.base.number()
	case slice.Len() > 0:
		value = l.Base.Path.number(slice.Index(0))
	default:
		return slice, -1, 0
	}

	// Until its first compaction a log may have another number of dummies than afterwards.
	firstIndex := value + l.Base.Offset
	base = firstIndex + l.Base.Dummies - 1
	if value == l.Base.Initial || base <= 0 {
		return slice, 0, 1 - l.FirstIndex
	}
	return slice, base, l.Base.Dummies
}

// What an RPC is for, and where its request and reply have the fields of figure 2.
type callLayout struct {
	// The kind of its request. That of its reply is the next number.
	kind     uint8
	Function squall.Function
	// Its handler with file and line.
	handler string
	// In the request: the sender's term.
	Term path
	// In the reply: the vote is granted, or the entries are accepted.
	Agrees flag
	// Whether some of its requests ask for a pre-vote.
	hasPreVotes bool
	// In a candidate's request: the paper's lastLogIndex and lastLogTerm.
	LastIndex, LastTerm path
	// In a leader's request: the paper's entries, prevLogIndex and prevLogTerm.
	Entries                entriesLayout
	Previous, PreviousTerm path
}

// The function of each kind of request, and then that of its reply. Methods that the survey did not see count
// as heartbeats.
var functions = []squall.Function{
	squall.Heartbeat, squall.AppendEntriesReply,
	squall.RequestVote, squall.RequestVoteReply,
	squall.PreVote, squall.PreVoteReply,
	squall.AppendEntries, squall.AppendEntriesReply,
	squall.InstallSnapshot, squall.InstallSnapshotReply,
}

// Returns a kind of message for each of [functions], numbered by its place there.
func kinds() (all []squall.Kind) {
	for number, function := range functions {
		all = append(all, squall.Kind{
			Number:          uint8(number),
			Name:            string(function),
			Function:        function,
			PromisesNothing: true,
		})
	}
	return all
}

// Returns the layout of each method by its name, also of those that the survey did not see.
func callsOf(solution Solution, found *findings) map[string]*callLayout {
	calls := map[string]*callLayout{}
	for _, method := range solution.Methods {
		call := cmp.Or(found.Calls[method.Name], &callLayout{})
		call.kind = uint8(max(0, slices.Index(functions, call.Function)))
		call.handler = method.Name + " (" + method.Place + ")"
		call.hasPreVotes = found.HasPreVotes
		calls[method.Name] = call
	}
	return calls
}

// Returns the paper's names of the fields that are not found, and without which the handler can't be judged.
func (layout *callLayout) missingFields() (missing []string) {
	need := func(field path, name string) {
		if field == nil {
			missing = append(missing, name)
		}
	}

	switch layout.Function {
	case squall.RequestVote:
		need(layout.Term, "term")
		need(layout.Agrees.Path, "voteGranted")
	case squall.AppendEntries:
		need(layout.Term, "term")
		need(layout.Previous, "prevLogIndex")
		need(layout.PreviousTerm, "prevLogTerm")
		need(layout.Entries.Slice, "entries")
		need(layout.Agrees.Path, "success")
	}
	return missing
}
