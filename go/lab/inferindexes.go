package lab

// Finds the indexes that reports show. They stand there under their own names, so a field that is taken by
// mistake accuses nobody, and either the name or the behaviour is enough. That matters if the solution panics
// early in the survey.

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

func isNamedLikePeerIndex(path string) bool {
	path = strings.ToLower(path)
	return strings.Contains(path, "next") || strings.Contains(path, "match")
}

// A [peerField] of the survey's servers.
type peerSamples struct {
	list, number string
	// Whether it has been a leader's last index, or the next, for some follower.
	followsLog bool
}

// Samples a leader that had the time to replicate its log up to this index, or any server for 0.
func (c *cluster) samplePeerFields(leader *member, last int) {
	walk(leader.value, func(list string, value reflect.Value) {
		if value.Kind() == reflect.Slice && value.Len() != len(c.members) &&
			!isNamedLikePeerIndex(list) {
			return
		}

		note := func(number string, value reflect.Value) {
			c.samples.notePeerField(list, number, value, last)
		}
		for peer := range c.members {
			switch element := elementOf(value, peer); {
			case peer == leader.me:
			case element.Kind() != reflect.Struct:
				note("", element)
			case isOpen(element.Type()):
				walk(element, note)
			}
		}
	})
}

func (all *samples) notePeerField(list, number string, value reflect.Value, last int) {
	// A longer path mostly leads back to the Raft.
	if !isInteger(value) || strings.Contains(strings.TrimSuffix(number, atomicValue), ".") {
		return
	}

	isSame := func(field *peerSamples) bool { return field.list == list && field.number == number }
	if !slices.ContainsFunc(all.peerFields, isSame) {
		all.peerFields = append(all.peerFields, &peerSamples{list: list, number: number})
	}

	field := all.peerFields[slices.IndexFunc(all.peerFields, isSame)]
	if index, _ := leaf(value); last > 0 && (index == last || index == last+1) {
		field.followsLog = true
	}
}

func (in *inference) inferIndexes() {
	layout := &in.found.Layout
	for _, field := range in.samples.peerFields {
		// Faulty code may never move an index, so all its numbers for servers are shown. A list of structs
		// that changes its length has entries or messages.
		hasOtherLength := func(taken *sample) bool {
			length := len(taken.lists[field.list])
			return length != 0 && length != len(in.members)
		}
		if field.list == layout.Log.Slice.String() || slices.ContainsFunc(in.servers, hasOtherLength) {
			continue
		}
		if field.followsLog || in.isFaulty || isNamedLikePeerIndex(field.list+"."+field.number) {
			found := peerField{parsePath(field.list), parsePath(field.number)}
			layout.PeerIndexes = append(layout.PeerIndexes, found)
		}
	}

	isLastIndex := func(path string) bool { return in.isLastIndex(path, 0) }
	fitting := slices.DeleteFunc(in.servers.equalTo(appliedIndex, 0, nearlyAlways), isLastIndex)

	for _, name := range in.servers.paths() {
		field := parsePath(name)
		is := func(known path) bool { return known.String() == field.String() }
		isKnown := is(layout.Commit) || is(layout.Base.Path) && !layout.Base.IsInEntry

		switch {
		case is(layout.Log.Slice),
			!layout.showsLog() && in.servers.hasList(name) && hasName(name, shownListNames):
			layout.Lists = append(layout.Lists, field)
		case isKnown, hasName(name, shownIndexNames), slices.Contains(fitting, name):
			layout.Indexes = append(layout.Indexes, field)
		}
	}
}
