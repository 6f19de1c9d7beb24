package lab

// This file finds the log among the samples of a survey.
//
// The survey's commands are numbers that occur nowhere else, and it knows the index and the term that Start
// has returned for each. So the log is the slice of structs that holds these commands with their terms, and
// each command in it tells the index of the slice's first element. A dummy is an element before the first
// real entry, which many solutions keep for index 0 or for the last entry of the snapshot.

import (
	"fmt"
	"reflect"
	"slices"
)

// The usual names, as [hasName] compares them.
var (
	logNames  = []string{"log", "logs", "entries", "logentries"}
	termNames = []string{"term"}
)

// A list whose elements are entries, with the paths of their term and command.
type entryList struct{ path, term, command string }

func (list entryList) layout() entriesLayout {
	return entriesLayout{
		Slice:   parsePath(list.path),
		Term:    parsePath(list.term),
		Command: parsePath(list.command),
	}
}

// Finds the log, and then the field that tells where it begins after a compaction.
func (in *inference) inferLog() {
	paths, isNamed := in.named(logField)
	if !isNamed {
		paths = in.servers.paths()
	}

	log, isFound := in.chooseLog(paths, isNamed)
	dummies := in.dummiesOf(log)

	switch {
	// No list is the log.
	case !isFound && isNamed && !slices.ContainsFunc(paths, in.servers.hasList):
		in.missUnless(logField, in.describeType(logField), "it is a slice of structs")
	case !isFound && isNamed:
		in.missUnless(logField, "it did not hold the applied commands with their terms",
			"each element has one command, as Start got it, and its term")
	case !isFound && !in.hasCommands:
		in.miss(logField, "no command was sent or applied in the trial run")
	case !isFound:
		in.miss(logField, "no slice of structs held the commands with their terms")

	// The log is found, but Squall's checkers would misread it.
	case in.found.Layout.Term == nil:
		in.missUnless(logField, "the term is not known", "the term is read, too")
	case in.usesTermZero:
		in.missUnless(logField, "a leader can have term 0", "the first election is in term 1")
	case dummies > 1:
		in.missUnless(logField, fmt.Sprintf("%s has %d elements from the start", log.path, dummies),
			"it starts empty, or with one dummy entry")
	case in.hasUncountedEntries(log, dummies):
		in.missUnless(logField, log.path+" has entries that the indexes of Start do not count",
			"these indexes count every entry that is added after Make")
	case in.endsBeforeItsList(log, dummies):
		in.missUnless(logField, log.path+" has entries after the last one that a server tells its voters of",
			"the log ends where its slice ends")

	default:
		in.found.Layout.Log = log.layout()
		in.found.Layout.FirstIndex = 1 - dummies
		in.isFaulty = in.isFaulty || in.hasMisplacedEntries(log, dummies)
		in.inferBase(log)
		return
	}

	in.missUnless(baseField, "the log is not read", "the log is read, too")
}

// Returns the number of elements before the first entry of a log that is not compacted.
func (in *inference) dummiesOf(log entryList) int { return len(in.samples.fresh.lists[log.path]) }

// Returns the log among these paths. isNamed says that the user has chosen them.
func (in *inference) chooseLog(paths []string, isNamed bool) (log entryList, isFound bool) {
	// The log is the list with the most commands. A queue of entries to apply has commands too, but drops
	// them. A faulty log may also drop them, and is accepted if the user has named it.
	mayDropCommands := isNamed && in.isFaulty
	most := 0
	for _, path := range paths {
		list, holdsEntries := in.entriesIn(in.servers, path)
		if !holdsEntries {
			continue
		}

		total, keepsApplied := in.countCommands(list)
		if total > most && (keepsApplied || mayDropCommands) {
			log, most = list, total
		}
	}
	if most > 0 {
		return log, true
	}
	if in.hasApplied {
		return entryList{}, false
	}

	// No command got as far as to be applied, so an empty list may still be the log. Only its type can tell.
	return in.chooseLogByType(paths, isNamed)
}

// Returns the first list among these paths that has the name and the type of a log.
func (in *inference) chooseLogByType(paths []string, isNamed bool) (log entryList, isFound bool) {
	for _, path := range paths {
		hasLogName := isNamed || (in.isFaulty && hasName(path, logNames))
		if !hasLogName || !in.servers.hasList(path) {
			continue
		}
		if list, holdsEntries := entriesByType(path, in.servers.typeOf(path)); holdsEntries {
			return list, true
		}
	}
	return entryList{}, false
}

// Counts the survey's commands in a list, over all samples before a snapshot.
//
// keepsApplied tells a log from a queue: a server that has applied three commands still has three in its log.
// That has to hold in at least half of the samples in which the server has applied any.
func (in *inference) countCommands(list entryList) (total int, keepsApplied bool) {
	var complete, incomplete int
	for _, server := range in.servers.where(compactedIndex, 0) {
		held := len(in.positionsIn(server, list))
		applied := server.truths[appliedCommands]

		total += held
		if held < applied {
			incomplete++
		} else if applied > 0 {
			complete++
		}
	}
	return total, complete >= incomplete
}

// Finds command and term in the elements of a list by their values. The holders are samples of servers or of
// requests, which have the list at this path.
//
// If Start has taken command 1001 in term 3, the element {T: 3, Op: 1001} suggests Op as command and T as
// term.
func (in *inference) entriesIn(holders sampleList, path string) (list entryList, holdsEntries bool) {
	list.path = path

	// The first field that holds a command of the survey is the command. Each element with one is labelled
	// with the term in which that command was started.
	var entries sampleList
	for _, holder := range holders {
		for _, element := range holder.lists[path] {
			for _, field := range element.paths {
				started, isCommand := in.commands[element.numbers[field]]
				mayHoldCommand := list.command == "" || list.command == field
				if isCommand && started.term > 0 && mayHoldCommand {
					list.command = field
					entries.add(element, trueTerm, started.term)
				}
			}
		}
	}

	list.term = in.termOfEntries(entries)
	return list, list.term != ""
}

// Returns the field that holds the term in these entries; empty if there is none.
func (in *inference) termOfEntries(entries sampleList) string {
	// No design changes the term of an entry, but a bug may do so unnoticed. So half of the entries suffice.
	if term := in.bestFit(entries, trueTerm, mostly, termNames); term != "" {
		return term
	}

	// The solution may never set the term.
	if term := first(withName(entries.paths(), termNames)); term != "" {
		return term
	}

	// It may never get beyond its first terms, which a constant would fit too. Then every entry has to fit.
	best := first(entries.byHits(trueTerm, 0))
	if entries.hits(best, trueTerm, 0) == len(entries) {
		return best
	}
	return ""
}

// Finds command and term in the elements of a list by the type of its slice. The command is the only
// interface, and the term is the only integer or the one named so.
func entriesByType(path string, slice reflect.Type) (list entryList, holdsEntries bool) {
	element := slice.Elem()
	for element.Kind() == reflect.Pointer {
		element = element.Elem()
	}

	var commands, numbers []string
	for index := range element.NumField() {
		field := element.Field(index)
		if field.Type.Kind() == reflect.Interface {
			commands = append(commands, field.Name)
		} else if isInteger(reflect.Zero(field.Type)) {
			numbers = append(numbers, field.Name)
		}
	}
	if len(numbers) > 1 {
		numbers = withName(numbers, termNames)
	}

	list = entryList{path: path, term: first(numbers), command: first(commands)}
	return list, len(numbers) == 1 && len(commands) == 1
}

// Returns where each command of the survey first is in a list.
func (in *inference) positionsIn(holder *sample, list entryList) map[int]int {
	positions := map[int]int{}
	for at, element := range slices.Backward(holder.lists[list.path]) {
		if _, isCommand := in.commands[element.numbers[list.command]]; isCommand {
			positions[element.numbers[list.command]] = at
		}
	}
	return positions
}

// Returns the index of a list's first element, going by the index that Start returned for its first
// command.
//
// If that command is in log[1], and Start returned 6 for it, the list begins at index 5.
func (in *inference) firstIndexOf(holder *sample, list entryList) (index int, isKnown bool) {
	for at, element := range holder.lists[list.path] {
		if known := in.commands[element.numbers[list.command]]; known.index > 0 {
			return known.index - at, true
		}
	}
	return 0, false
}

// Whether a leader's log has entries of its own before a command, and Start has left them out of the index.
// That is a design, and no fault. Positions in such a log are not the indexes of applyCh.
//
// For example, the log is [dummy, no-op, command], and Start has returned index 1 for the command.
func (in *inference) hasUncountedEntries(log entryList, dummies int) bool {
	for _, leader := range in.servers.where(compactedIndex, 0).where(isLeading, 1) {
		// The entries without a command so far. The dummies have none either, but are no entries.
		ownEntries := -dummies
		for at, element := range leader.lists[log.path] {
			started, isCommand := in.commands[element.numbers[log.command]]
			if !isCommand {
				ownEntries++
			}

			isFromThisLeader := started.index > 0 && started.term == leader.truths[trueTerm]
			if !isFromThisLeader {
				continue
			}

			// The command stands later than Start has said, and the leader's own entries explain the gap.
			indexInLog := at + 1 - dummies
			gap := indexInLog - started.index
			if 0 < gap && gap <= ownEntries {
				return true
			}
		}
	}
	return false
}

// Whether any log has a command at another index than Start returned, as it has if it appends twice.
func (in *inference) hasMisplacedEntries(log entryList, dummies int) bool {
	for _, server := range in.servers.where(compactedIndex, 0) {
		for at, element := range server.lists[log.path] {
			started := in.commands[element.numbers[log.command]]
			indexInLog := at + 1 - dummies
			if started.index > 0 && started.index != indexInLog {
				return true
			}
		}
	}
	return false
}
