package lab

import (
	"reflect"
	"slices"

	"example.org/squall/go"
)

// Where a solution keeps the state of figure 2, as the survey found it. Any path may be nil.
type layout struct {
	term, vote, commit path
	// The value of vote for server 0.
	firstVote int
	leads     flag
	log       entriesLayout
	// The index of the log's first element before any compaction.
	firstIndex int
	base       baseLayout
}

// A field that has one value if something holds, and others if not.
type flag struct {
	path  path
	value int
}

// Where a slice of entries is, and where each has its term and command.
type entriesLayout struct{ slice, term, command path }

// Tells the index of the first element of a compacted log.
type baseLayout struct {
	path path
	// Whether the path begins at that element, not at the Raft.
	isInEntry bool
	// The value of the field before any compaction.
	initial int
	// That index minus the value of the field.
	offset int
	// 1 if the element only stands for the snapshot, else 0.
	dummies int
}

func readFlag(all settings, name string) flag {
	return flag{parsePath(all[name]), all.number(name + ".value")}
}

func (f flag) holds(value reflect.Value) bool {
	return f.path != nil && f.path.number(value) == f.value
}

func readEntries(all settings, name string) entriesLayout {
	return entriesLayout{parsePath(all[name]), parsePath(all[name+".term"]), parsePath(all[name+".command"])}
}

func readLayout(all settings) *layout {
	l := &layout{term: parsePath(all["term"]), vote: parsePath(all["vote"]),
		commit: readIndex(all, "commit"), firstVote: all.number("vote.first"), leads: readFlag(all, "leads"),
		firstIndex: all.number("log.first")}
	l.base = baseLayout{parsePath(all["base"]), all.has("base.inEntry"), all.number("base.initial"), all.number("base.offset"),
		all.number("base.dummies")}
	if !all.has("blind") {
		l.log = readEntries(all, "log")
	}
	return l
}

func (l *layout) showsLog() bool { return l.log.slice != nil }

// Appends the elements of a slice, from this position on.
func (l *entriesLayout) read(to []entry, slice reflect.Value, from int) []entry {
	for at := from; slice.Kind() == reflect.Slice && at < slice.Len(); at++ {
		element := slice.Index(at)
		to = append(to, entry{max(0, l.term.number(element)), commandIn(l.command.in(element))})
	}
	return to
}

// Returns the log's slice, the index of the last entry that is compacted, and the position of the entry after it. The index is negative
// if the log does not tell it.
func (l *layout) locateLog(raft reflect.Value) (slice reflect.Value, base, position int) {
	if slice = l.log.slice.in(raft); slice.Kind() != reflect.Slice {
		return slice, -1, 0
	}
	value := l.base.initial
	switch {
	case l.base.path == nil:
	case !l.base.isInEntry:
		value = l.base.path.number(raft)
	case slice.Len() == 0:
		return slice, -1, 0
	default:
		value = l.base.path.number(slice.Index(0))
	}
	if base = value + l.base.offset + l.base.dummies - 1; value == l.base.initial || base <= 0 {
		return slice, 0, 1 - l.firstIndex
	}
	return slice, base, l.base.dummies
}

// What an RPC is for, and where its request and reply have the fields of figure 2.
type callLayout struct {
	// The kind of its request. That of its reply is the next number.
	kind     uint8
	function squall.Function
	// Its handler with file and line.
	handler string
	term    path
	// In the reply: the vote is granted, or the entries are accepted.
	agrees flag
	// Whether some of its requests ask for a pre-vote.
	hasPreVotes            bool
	entries                entriesLayout
	previous, previousTerm path
}

// The function of each kind of request, and then that of its reply. Methods that the survey did not see count as heartbeats.
var functions = []squall.Function{squall.Heartbeat, squall.AppendEntriesReply, squall.RequestVote, squall.RequestVoteReply, squall.PreVote,
	squall.PreVoteReply, squall.AppendEntries, squall.AppendEntriesReply, squall.InstallSnapshot, squall.InstallSnapshotReply}

func kinds() (all []squall.Kind) {
	for number, function := range functions {
		all = append(all, squall.Kind{Number: uint8(number), Name: string(function), Function: function, PromisesNothing: true})
	}
	return all
}

// Returns the layout of each method by its name.
func readCalls(solution Solution, all settings) map[string]*callLayout {
	calls := map[string]*callLayout{}
	for _, method := range solution.Methods {
		name := "call." + method.Name
		function := squall.Function(all[name])
		calls[method.Name] = &callLayout{kind: uint8(max(0, slices.Index(functions, function))), function: function,
			handler: method.Name + " (" + method.Place + ")", term: parsePath(all[name+".term"]), agrees: readFlag(all, name+".agrees"),
			hasPreVotes: all.has("preVotes"), entries: readEntries(all, name+".entries"),
			previous: readIndex(all, name+".previous"), previousTerm: parsePath(all[name+".previousTerm"])}
	}
	return calls
}
