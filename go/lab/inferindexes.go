package lab

// This file finds fields like lastApplied and nextIndex in the samples of the survey, a trial run of three
// servers. Reports only print these fields, and no rule is judged by them. So a wrong choice does no harm,
// and either the name or the behaviour is enough. That matters if the solution panics early in the survey.

import (
	"reflect"
	"slices"
	"strings"
)

var (
	shownListNames  = []string{"log", "logs", "entries", "logentries"}
	shownIndexNames = slices.Concat(commitNames,
		[]string{"lastapplied", "appliedindex", "applied", "lastincludedindex"})
)

// Whether a path sounds like nextIndex or matchIndex.
func isNamedLikePeerIndex(path string) bool {
	path = strings.ToLower(path)
	return strings.Contains(path, "next") || strings.Contains(path, "match")
}

// A number that the survey's servers have for each of their peers, such as nextIndex.
type peerSamples struct {
	// The path of the slice, array or map, and the path within an element. The second is empty if the element
	// is the number itself.
	list, number string
	// Whether it has been a leader's last index, or the next, for some follower.
	followsLog bool
}

// Notes the numbers that a server has for each peer. last is the index up to which it had the time to
// replicate its log as leader; 0 for any other server.
func (c *cluster) samplePeerFields(self *member, last int) {
	walk(self.value, func(list string, value reflect.Value) {
		// A slice of the wrong length is about something else, unless its name says otherwise.
		hasOtherLength := value.Kind() == reflect.Slice && value.Len() != len(c.members)
		if hasOtherLength && !isNamedLikePeerIndex(list) {
			return
		}

		note := func(number string, value reflect.Value) {
			c.samples.notePeerField(list, number, value, last)
		}
		for peer := range c.members {
			// A peer's element is a number, or a struct with numbers. It is invalid if the field is no list.
			element := elementOf(value, peer)
			if peer == self.me {
				continue
			}
			if element.Kind() != reflect.Struct {
				note("", element)
			} else if isOpen(element.Type()) {
				walk(element, note)
			}
		}
	})
}

// Notes one value of a field for a peer, and whether it follows a log that ends at index last.
//
// For progress[1].next, list is "progress" and number is "next". For nextIndex[1], number is empty.
func (all *samples) notePeerField(list, number string, value reflect.Value, last int) {
	// A nested path within an element mostly leads back to the Raft.
	isNested := strings.Contains(strings.TrimSuffix(number, atomicValue), ".")
	if !isInteger(value) || isNested {
		return
	}

	field := all.peerField(list, number)
	index, _ := leaf(value)
	if last > 0 && (index == last || index == last+1) {
		field.followsLog = true
	}
}

// Returns the notes on a field, and begins them if there are none.
func (all *samples) peerField(list, number string) *peerSamples {
	for _, field := range all.peerFields {
		if field.list == list && field.number == number {
			return field
		}
	}

	field := &peerSamples{list: list, number: number}
	all.peerFields = append(all.peerFields, field)
	return field
}

// Finds the fields that reports show. The log, the base and the commit index must have been looked for.
func (in *inference) inferIndexes() {
	in.inferPeerIndexes()
	in.inferOwnIndexes()
}

// Finds the fields like nextIndex and matchIndex.
func (in *inference) inferPeerIndexes() {
	layout := &in.found.Layout
	for _, field := range in.samples.peerFields {
		// A list of structs that changes its length has entries or messages, and no element for each server.
		hasOtherLength := func(taken *sample) bool {
			length := len(taken.lists[field.list])
			return length != 0 && length != len(in.members)
		}
		if field.list == layout.Log.Slice.String() || slices.ContainsFunc(in.servers, hasOtherLength) {
			continue
		}

		// Faulty code may never move an index, so all its numbers for servers are shown.
		if field.followsLog || in.isFaulty || isNamedLikePeerIndex(field.list+"."+field.number) {
			found := peerField{List: parsePath(field.list), Number: parsePath(field.number)}
			layout.PeerIndexes = append(layout.PeerIndexes, found)
		}
	}
}

// Finds the lists like the log, and the numbers like the commit index and lastApplied.
func (in *inference) inferOwnIndexes() {
	layout := &in.found.Layout

	// The last index of the log equals the applied index at rest too, but the log's length already shows it.
	isLastIndex := func(path string) bool { return in.isLastIndex(path, 0) }
	likeApplied := slices.DeleteFunc(in.servers.equalTo(appliedIndex, 0, nearlyAlways), isLastIndex)

	for _, name := range in.servers.paths() {
		field := parsePath(name)
		is := func(known path) bool { return known.String() == field.String() }

		mayBeUnreadLog := !layout.showsLog() && in.servers.hasList(name) && hasName(name, shownListNames)
		isCommitOrBase := is(layout.Commit) || (is(layout.Base.Path) && !layout.Base.IsInEntry)
		switch {
		case is(layout.Log.Slice) || mayBeUnreadLog:
			layout.Lists = append(layout.Lists, field)
		case isCommitOrBase || hasName(name, shownIndexNames) || slices.Contains(likeApplied, name):
			layout.Indexes = append(layout.Indexes, field)
		}
	}
}
