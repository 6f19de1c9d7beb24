package lab

// This file finds out what a solution's saves contain, so that a report can tell a save that left something
// out from a start that did not restore it. The harness can't decode the bytes. But if two saves have the
// same bytes although the vote differed, the vote is not in them.

import (
	"slices"
	"strings"

	"example.org/squall/go/lab/shim"
)

// The survey keeps this many saves. The first ones have several terms, votes and entries.
const mostSaves = 200

// The parts of the state that have to be saved.
var persistentFields = [...]stateField{termField, voteField, logField}

// A save in the survey, with the server's fields at that moment.
type saveSample struct {
	bytes  string
	server *sample
	// The solution's function that has called the persister.
	function string
}

// What the saves of one function of the solution contain. A part of the state may be in neither list.
type saveLayout struct {
	Function       string
	Holds, LeftOut []stateField
}

// Samples a save of a server. It is called at the end of each method of the persister.
func (c *cluster) sampleSave(self *member) {
	isNew := !isSameSlice(self.lastSaved, *self.savedState)
	self.lastSaved = *self.savedState
	if !isNew || self.raft == nil || len(c.samples.saves) == mostSaves {
		return
	}

	// This function, the closure in cluster.start, Lock.Released and Mutex.Unlock stand above the persister's
	// method, and that above the code that saves.
	const harnessFrames = 5
	site := shim.Here(harnessFrames)
	save := saveSample{string(self.lastSaved), newSample(self.value), functionOf(site.String())}
	c.samples.saves = append(c.samples.saves, save)
}

// Returns the first function of a place such as "persist (raft.go:12), from Start (raft.go:80)".
func functionOf(place string) string {
	function, _, _ := strings.Cut(place, " (")
	return function
}

// Finds what the function saves that has saved first. Others, such as one for snapshots, may differ.
func (in *inference) inferSaves() {
	if len(in.samples.saves) == 0 {
		return
	}

	layout := &in.found.Layout
	function := in.samples.saves[0].function
	var saves []savedState
	for _, save := range in.samples.saves {
		if save.function == function {
			saves = append(saves, savedState{save.bytes, [...]int{
				save.server.numberAt(layout.Term),
				save.server.numberAt(layout.Vote),
				len(save.server.lists[layout.Log.Slice.String()]),
			}})
		}
	}

	layout.Saves = contentOf(saves)
	layout.Saves.Function = function
}

// Returns the number at a path; 0 if there is none.
func (s *sample) numberAt(field path) int {
	if number, isThere := s.numbers[field.String()]; isThere {
		return number
	}
	return s.numbers[field.String()+atomicValue]
}

// The bytes of a save, and a number for each of [persistentFields] at that moment.
type savedState struct {
	bytes  string
	values [len(persistentFields)]int
}

// Returns what these saves show of their content.
func contentOf(saves []savedState) (content saveLayout) {
	for at, field := range persistentFields {
		isLeftOut, isHeld := false, false
		for _, one := range saves {
			for _, other := range saves {
				if one.values[at] == other.values[at] {
					continue
				}

				// Other bytes prove something only if the rest of the state was the same.
				other.values[at] = one.values[at]
				isLeftOut = isLeftOut || one.bytes == other.bytes
				isHeld = isHeld || one.values == other.values
			}
		}

		if isLeftOut {
			content.LeftOut = append(content.LeftOut, field)
		} else if isHeld {
			content.Holds = append(content.Holds, field)
		}
	}
	return content
}

// Adds to the event of a restart whether the last save or the start has lost a part of the state.
func (n *node) tellWhoLost(lost stateField, field path, stored *saved) {
	const hadMore = "it had more then than now: "

	saves := &n.layout.Saves
	isKnownSave := functionOf(stored.Place) == saves.Function
	switch {
	case isKnownSave && slices.Contains(saves.LeftOut, lost):
		n.story.note(hadMore + "that save left something out, since its bytes don't depend on the " +
			string(lost))
		n.story.note("left out in " + stored.Place)
		n.story.mark(lostBySave(stored.Place))
	case isKnownSave && slices.Contains(saves.Holds, lost):
		n.story.note(hadMore + "that save has the " + string(lost) + ", but the start has not restored it")
		place := ""
		if site, isSet := n.storage.setWhileStarting[field[len(field)-1].Name]; isSet {
			place = site.String()
			n.story.note("last set in " + place)
		}
		n.story.mark(lostByStart(place))
	default:
		n.story.note(hadMore + "Squall can't tell whether the save or the start has lost the " + string(lost))
	}
}

// Notes where Make assigns to a field after it has read the persister.
func (n *node) noticeAssignmentInMake(field string) {
	if n.storage.setWhileStarting != nil {
		// This function and shim.Assigned stand above the statement.
		const harnessFrames = 2
		n.storage.setWhileStarting[field] = shim.Here(harnessFrames)
	}
}
