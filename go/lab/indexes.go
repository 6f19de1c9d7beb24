package lab

// The indexes of a server as its own fields have them, and the code that gave each its value. They explain a
// panic or a cluster that is stuck. No rule is judged by them.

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
	element := elementOf(field.List.in(raft), peer)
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

type watchedIndex struct {
	// As the user would write it, such as nextIndex[2].
	name string
	// An assignment to any field on this path may change it.
	path      path
	read      func() (number int, exists bool)
	isForPeer bool

	value  int
	exists bool
	// When and where it got that value.
	since  time.Duration
	site   shim.Site
	origin origin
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
	for _, log := range n.layout.Lists {
		length := func() (int, bool) {
			if slice := log.in(n.value); slice.Kind() == reflect.Slice {
				return slice.Len(), true
			}
			return 0, false
		}
		n.indexes = append(n.indexes,
			&watchedIndex{name: "len(" + log.String() + ")", path: log, read: length})
	}

	if base := n.layout.Base; base.IsInEntry && n.layout.showsLog() {
		n.indexes = append(n.indexes, n.elementIndex(peerField{n.layout.Log.Slice, base.Path}, 0))
	}
	for _, field := range n.layout.Indexes {
		read := func() (int, bool) { return leaf(field.in(n.value)) }
		n.indexes = append(n.indexes, &watchedIndex{name: field.String(), path: field, read: read})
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

func (n *node) elementIndex(field peerField, at int) *watchedIndex {
	return &watchedIndex{
		name: strings.TrimSuffix(fmt.Sprintf("%s[%d].%s", field.List, at, field.Number), "."),
		path: slices.Concat(field.List, field.Number),
		read: func() (int, bool) { return field.read(n.value, at) },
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
	isAssigned := func(step pathStep) bool { return step.Name == field }
	for _, index := range n.indexes {
		if slices.ContainsFunc(index.path, isAssigned) && index.update(n.now) {
			index.origin, index.site = byAssignment, shim.Here(2)
		}
	}
	n.printStateBeforePanic()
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

// Returns a line for each index. Those that were set together share one.
func (n *node) describeIndexes(withPeers bool) (lines []string) {
	var histories []string
	for _, index := range n.indexes {
		value, exists := index.read()
		if !exists || index.isForPeer && !withPeers {
			continue
		}

		history := ""
		if value == index.value && index.exists {
			history = fmt.Sprintf(" since %.3fs, %s%s",
				index.since.Truncate(time.Millisecond).Seconds(), index.origin, &index.site)
		}
		told := fmt.Sprintf("%s = %d", index.name, value)
		if at := slices.Index(histories, history); at >= 0 {
			lines[at] += ", " + told
		} else {
			lines, histories = append(lines, told), append(histories, history)
		}
	}

	for at := range lines {
		lines[at] += histories[at]
	}
	if withPeers && len(n.layout.PeerIndexes) == 0 && max(len(n.memory.log), n.service.index) > 0 {
		lines = append(lines, "nextIndex and matchIndex are not found; name them so to see them here")
	}
	return lines
}

// Stands before and after a state among the solution's prints. crates/guests/src/lab/prints.rs reads it.
const stateMark = "\x1e"

// Prints each new state shortly before a panic that Squall knows of from an earlier run. The remarks of a
// step are lost with its panic, but its prints are not.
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
		if state.text = fmt.Sprint("is in term ", term); leads {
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
