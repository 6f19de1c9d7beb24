package lab

// The indexes of a server as its own fields have them, and the code that gave each its value. They explain a
// panic or a cluster that is stuck. No rule is judged by them, and only matchIndex can give a warning.

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"example.org/squall/go/lab/shim"
)

// A slice, array or map with an element for each server. Number is the path within an element; nil if the
// element is the number itself.
type peerField struct{ List, Number path }

// Returns the number that a Raft has for a server.
func (field peerField) read(raft reflect.Value, peer int) (number int, exists bool) {
	return field.readIn(field.List.in(raft), peer)
}

// The same, given the Raft's list.
func (field peerField) readIn(list reflect.Value, peer int) (number int, exists bool) {
	element := elementOf(list, peer)
	if field.Number != nil {
		element = field.Number.in(element)
	}
	return leaf(element)
}

// Returns a server's element of a slice, array or map; invalid if there is none.
func elementOf(list reflect.Value, peer int) reflect.Value {
	switch kind := list.Kind(); {
	case (kind == reflect.Slice || kind == reflect.Array) && peer < list.Len():
		return follow(list.Index(peer))
	case kind == reflect.Map && isInteger(reflect.Zero(list.Type().Key())):
		return follow(list.MapIndex(reflect.ValueOf(peer).Convert(list.Type().Key())))
	}
	return reflect.Value{}
}

func isInteger(value reflect.Value) bool { return value.CanInt() || value.CanUint() }

// A number in the solution's Raft that reports show, with its last change.
type watchedIndex struct {
	// As the user would write it, such as nextIndex[2].
	name string
	// An assignment to any field on this path may change it.
	path path
	read func() (number int, exists bool)
	// Whether it is a leader's number for another server.
	isForPeer bool

	// What read has last returned.
	value  int
	exists bool
	// When and where it got that value.
	since  time.Duration
	site   shim.Site
	origin origin
	// When a statement last assigned to its field, be it the same value or another element.
	assignedAt time.Duration
}

// What a site has to do with a change, in the words of the report.
type origin string

const (
	byMake       origin = "when Make returned"
	byAssignment origin = "set in "
	underLock    origin = "set under the lock of "
)

// Begins to watch the indexes, once Make has returned.
func (n *node) watchIndexes() {
	// Of a list only the length is shown.
	for _, log := range n.layout.Lists {
		list := log.bind(n.value)
		length := func() (int, bool) {
			if slice := list.value(); slice.Kind() == reflect.Slice {
				return slice.Len(), true
			}
			return 0, false
		}
		n.indexes = append(n.indexes,
			&watchedIndex{name: "len(" + log.String() + ")", path: log, read: length})
	}

	// The base tells where the log begins after a snapshot. One like log[0].Index is added here, and one like
	// lastIncludedIndex is in layout.Indexes.
	if base := n.layout.Base; base.IsInEntry && n.layout.showsLog() {
		n.indexes = append(n.indexes, n.elementIndex(peerField{n.layout.Log.Slice, base.Path}, 0))
	}
	for _, field := range n.layout.Indexes {
		bound := field.bind(n.value)
		n.indexes = append(n.indexes, &watchedIndex{name: field.String(), path: field, read: bound.leaf})
	}

	for _, field := range n.layout.PeerIndexes {
		for peer := range n.servers {
			if peer != n.me {
				index := n.elementIndex(field, peer)
				index.isForPeer = true
				n.indexes = append(n.indexes, index)
			}
		}
	}

	n.noticeIndexes(byMake, &shim.Site{})
	shim.OnAssignment = n.noticeAssignment
}

// Returns the index that watches one element of a list, such as nextIndex[2] or log[0].Index.
func (n *node) elementIndex(field peerField, at int) *watchedIndex {
	list := field.List.bind(n.value)
	return &watchedIndex{
		name: strings.TrimSuffix(fmt.Sprintf("%s[%d].%s", field.List, at, field.Number), "."),
		path: slices.Concat(field.List, field.Number),
		read: func() (int, bool) { return field.readIn(list.value(), at) },
	}
}

// Reads the index again, and returns whether it has changed.
func (index *watchedIndex) update(now time.Duration) bool {
	value, exists := index.read()
	if value == index.value && exists == index.exists {
		return false
	}
	index.value, index.exists, index.since = value, exists, now
	return true
}

// Notes the changes by a statement that has just assigned to a field of this name.
func (n *node) noticeAssignment(field string) {
	if n.layout.Term.endsWith(field) {
		n.termSetter.update(n.fields.term.number())
	}
	if shim.Guards.Holders == 0 && n.layout.Commit.endsWith(field) {
		n.commitSetter.update(n.fields.commit.number())
	}

	isAssigned := func(step pathStep) bool { return step.Name == field }
	for _, index := range n.indexes {
		if !slices.ContainsFunc(index.path, isAssigned) {
			continue
		}

		index.assignedAt = n.now
		if index.update(n.now) {
			// This function and shim.Assigned stand above the statement.
			const harnessFrames = 2
			index.origin, index.site = byAssignment, shim.Here(harnessFrames)
		}
	}
	n.printStateBeforePanic()
}

// The statement that has given a field its value.
type setter struct {
	value int
	site  *shim.Site
}

// Notes the statement that has just assigned to the field, if the value is new.
func (last *setter) update(value int) {
	if value != last.value {
		// This function, noticeAssignment and shim.Assigned stand above the statement.
		const harnessFrames = 3
		site := shim.Here(harnessFrames)
		*last = setter{value, &site}
	}
}

// Returns the statement if it has set this value, and else the other site.
func (last *setter) siteOf(value int, other *shim.Site) *shim.Site {
	if last.site != nil && last.value == value {
		return last.site
	}
	return other
}

// Notes the changes that no assignment has shown, such as those of atomics.
func (n *node) noticeIndexes(origin origin, site *shim.Site) {
	for _, index := range n.indexes {
		if index.update(n.now) {
			index.origin, index.site = origin, *site
		}
	}
	n.printStateBeforePanic()
}

// Returns lines such as "a = 3, b = 4 since 1.200s, set in f (raft.go:12)". Indexes that were set together
// share a line. withPeers adds those that a leader has for other servers.
func (n *node) describeIndexes(withPeers bool) (lines []string) {
	// Each line has its history at the same position.
	var histories []string
	for _, index := range n.indexes {
		value, exists := index.read()
		if !exists || (index.isForPeer && !withPeers) {
			continue
		}

		told := fmt.Sprintf("%s = %d", index.name, value)
		history := index.historyOf(value)
		if at := slices.Index(histories, history); at >= 0 {
			lines[at] += ", " + told
		} else {
			lines = append(lines, told)
			histories = append(histories, history)
		}
	}
	for at := range lines {
		lines[at] += histories[at]
	}

	hasEntries := len(n.memory.log) > 0 || n.service.index > 0
	if withPeers && hasEntries && len(n.layout.PeerIndexes) == 0 {
		lines = append(lines, "nextIndex and matchIndex are not found; name them so to see them here")
	}
	return lines
}

// Says when and where the index got this value; empty if the harness has not seen that change.
func (index *watchedIndex) historyOf(value int) string {
	if !index.exists || value != index.value {
		return ""
	}
	return fmt.Sprintf(" since %.3fs, %s%s",
		index.since.Truncate(time.Millisecond).Seconds(), index.origin, &index.site)
}

// Stands before and after a state among the solution's prints. crates/guests/src/lab/prints.rs reads it.
const stateMark = "\x1e"

// Prints each new state shortly before panicAt, the time at which an earlier run of the same plan has
// panicked. The state can't be an ordinary event: a panic loses the events of its step, but not the prints.
func (n *node) printStateBeforePanic() {
	if n.now+pollEvery < n.panicAt {
		return
	}

	state := event{kind: stateEvent, text: "has not returned from Make"}
	if n.isUp() {
		// The goroutines of a former leader may still use its indexes.
		leads := n.layout.Leads.holds(n.value)
		state.notes = n.describeIndexes(leads || n.elections.ledIn > 0)

		term := max(n.term, n.layout.Term.number(n.value))
		state.text = fmt.Sprint("is in term ", term)
		if leads {
			state.text = fmt.Sprint("leads term ", term)
		}
		state.text += fmt.Sprint("; it has applied up to index ", n.service.index)
	}

	if remark := state.remark(); remark != n.printedState {
		n.printedState = remark
		// Unlike a write to a file, this lets no other goroutine run.
		print(stateMark + remark + stateMark)
	}
}
