package lab

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
)

var (
	logNames  = []string{"log", "logs", "entries", "logentries"}
	termNames = []string{"term"}
	baseNames = []string{"lastincludedindex", "lastincludeindex", "snapshotindex", "lastsnapshotindex"}
)

// A list whose elements are entries, with the paths of their term and command.
type entryList struct{ path, term, command string }

func (list entryList) layout() entriesLayout {
	return entriesLayout{parsePath(list.path), parsePath(list.term), parsePath(list.command)}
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
	case !isFound && isNamed && !slices.ContainsFunc(paths, in.servers.hasList):
		in.missUnless(logField, in.describeType(logField), "it is a slice of structs")
	case !isFound && isNamed:
		in.missUnless(logField, "it did not hold the applied commands with their terms",
			"each element has one command, as Start got it, and its term")
	case !isFound && !in.hasCommands:
		in.miss(logField, "no command was sent or applied in the trial run")
	case !isFound:
		in.miss(logField, "no slice of structs held the commands with their terms")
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

// Returns the list that has the most commands, among those that keep their commands after applying them.
func (in *inference) chooseLog(paths []string, isNamed bool) (log entryList, isFound bool) {
	most := 0
	whole := in.servers.where(compactedIndex, 0)
	for _, path := range paths {
		list, holdsEntries := in.entriesIn(in.servers, path)
		if !holdsEntries {
			continue
		}

		total, complete, incomplete := 0, 0, 0
		for _, server := range whole {
			count := len(in.positionsIn(server, list))
			if total += count; count < server.truths[appliedCommands] {
				incomplete++
			} else if server.truths[appliedCommands] > 0 {
				complete++
			}
		}
		if total > most && (complete >= incomplete || isNamed && in.isFaulty) {
			log, most = list, total
		}
	}
	if most > 0 {
		return log, true
	}

	// If no command got as far as to be applied, an empty list may still be the log.
	if in.hasApplied {
		return log, false
	}

	for _, path := range paths {
		if in.servers.hasList(path) && (isNamed || in.isFaulty && hasName(path, logNames)) {
			if list, holdsEntries := entriesByType(path, in.servers.typeOf(path)); holdsEntries {
				return list, true
			}
		}
	}
	return log, false
}

// Finds command and term in the elements of a list by their values.
func (in *inference) entriesIn(holders sampleList, path string) (list entryList, holdsEntries bool) {
	list.path = path
	var elements sampleList
	for _, holder := range holders {
		for _, element := range holder.lists[path] {
			for _, field := range element.paths {
				known, isCommand := in.commands[element.numbers[field]]
				if isCommand && known.term > 0 && (list.command == "" || list.command == field) {
					list.command = field
					elements.add(element, trueTerm, known.term)
				}
			}
		}
	}

	// No design changes the term of an entry, but a bug may do so unnoticed.
	if list.term = in.bestFit(elements, trueTerm, mostly, termNames); list.term == "" {
		// The solution never sets it, or never gets beyond its first terms.
		list.term = first(withName(elements.paths(), termNames))
		best := first(elements.byHits(trueTerm, 0))
		if list.term == "" && elements.hits(best, trueTerm, 0) == len(elements) {
			list.term = best
		}
	}
	return list, list.term != ""
}

// Finds them by the type of a slice: the command is an interface, and the term is named so or is the only
// number.
func entriesByType(path string, slice reflect.Type) (list entryList, holdsEntries bool) {
	element := slice.Elem()
	for element.Kind() == reflect.Pointer {
		element = element.Elem()
	}

	var commands, numbers []string
	for index := range element.NumField() {
		if field := element.Field(index); field.Type.Kind() == reflect.Interface {
			commands = append(commands, field.Name)
		} else if zero := reflect.Zero(field.Type); zero.CanInt() || zero.CanUint() {
			numbers = append(numbers, field.Name)
		}
	}
	if len(numbers) > 1 {
		numbers = withName(numbers, termNames)
	}
	return entryList{path, first(numbers), first(commands)}, len(numbers) == 1 && len(commands) == 1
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
func (in *inference) hasUncountedEntries(log entryList, dummies int) bool {
	for _, leader := range in.servers.where(compactedIndex, 0).where(isLeading, 1) {
		ownEntries := -dummies
		for at, element := range leader.lists[log.path] {
			known, isCommand := in.commands[element.numbers[log.command]]
			if !isCommand {
				ownEntries++
			}
			uncounted := at + 1 - dummies - known.index
			hasStartedIt := known.index > 0 && known.term == leader.truths[trueTerm]
			if hasStartedIt && 0 < uncounted && uncounted <= ownEntries {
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
			known := in.commands[element.numbers[log.command]]
			if known.index > 0 && known.index != at+1-dummies {
				return true
			}
		}
	}
	return false
}

// A number that may tell where a compacted log begins.
type baseCandidate struct {
	path string
	// The log, if the path begins at its first element. Else it begins at the Raft.
	inFirstOf string
}

func (field baseCandidate) in(server *sample) (value int, isThere bool) {
	if field.inFirstOf != "" {
		if len(server.lists[field.inFirstOf]) == 0 {
			return -1, false
		}
		server = server.lists[field.inFirstOf][0]
	}
	if value, isThere = server.numbers[field.path]; !isThere {
		return -1, false
	}
	return value, true
}

// How a field tells where a compacted log begins; see [baseLayout].
type baseFit struct {
	baseCandidate
	offset, dummies int
}

// Finds the field that tells the index of a compacted log's first element.
func (in *inference) inferBase(log entryList) {
	// Samples with commands, before and after a compaction.
	var whole, compacted sampleList
	for _, server := range in.servers.with(appliedIndex) {
		if index, isKnown := in.firstIndexOf(server, log); isKnown && server.truths[compactedIndex] > 0 {
			compacted.add(server, firstLogIndex, index)
		} else if isKnown {
			whole = append(whole, server)
		}
	}

	initial := append(whole, in.samples.fresh)[0]

	fields, isNamed := in.baseCandidates(log)
	fit, isFound := exactBase(fields, whole, compacted)
	// Without a snapshot the layout is a guess. A wrong one would accuse the solution, so only the user may
	// ask for it.
	if !isFound && (isNamed || in.isFaulty && len(in.samples.compactions) > 0) {
		fit, isFound = in.likelyBase(fields, isNamed, log)
	}
	if !isFound {
		if len(in.samples.compactions) == 0 {
			in.miss(baseField, "the trial run did not get as far as a snapshot")
		}
		in.miss(baseField, "no field followed the beginning of the log through all snapshots")
		return
	}

	value, _ := fit.in(initial)
	in.found.Layout.Base = baseLayout{
		Path:      parsePath(fit.path),
		IsInEntry: fit.inFirstOf != "",
		Initial:   value,
		Offset:    fit.offset,
		Dummies:   fit.dummies,
	}
}

// Returns the fields to choose the base from. An index in the entries can't be out of step with them, so
// those come first.
func (in *inference) baseCandidates(log entryList) (fields []baseCandidate, isNamed bool) {
	var firstEntries, afterSnapshots sampleList
	for _, server := range in.servers {
		if entries := server.lists[log.path]; len(entries) > 0 {
			if firstEntries = append(firstEntries, entries[0]); server.truths[compactedIndex] > 0 {
				afterSnapshots = append(afterSnapshots, entries[0])
			}
		}
	}

	wanted, isInEntry := strings.CutPrefix(in.given.field(baseField), log.path+"[0].")
	if isInEntry && firstEntries.hasNumber(wanted) {
		return []baseCandidate{{wanted, log.path}}, true
	}
	if path, isNamed := in.namedNumber(baseField); path != "" {
		return []baseCandidate{{path: path}}, true
	} else if isNamed {
		return nil, true
	}

	for _, path := range firstEntries.paths() {
		// A dummy may keep the index in place of its command, but a command of the survey is no index.
		isCommand := func(entry *sample) bool { return entry.numbers[path] > firstCommand }
		if !slices.ContainsFunc(afterSnapshots, isCommand) {
			fields = append(fields, baseCandidate{path, log.path})
		}
	}

	for _, path := range in.servers.paths() {
		fields = append(fields, baseCandidate{path: path})
	}
	return fields, false
}

// Returns the first field that keeps its value until a compaction, and then moves with the log in every
// sample.
func exactBase(fields []baseCandidate, whole, compacted sampleList) (fit baseFit, isFound bool) {
	if len(whole) == 0 || len(compacted) == 0 {
		return fit, false
	}
	if len(compacted.where(firstLogIndex, compacted[0].truths[firstLogIndex])) == len(compacted) {
		// Any constant would fit.
		return fit, false
	}

	fitIn := func(field baseCandidate, server *sample) baseFit {
		value, _ := field.in(server)
		firstIndex := server.truths[firstLogIndex]
		return baseFit{field, firstIndex - value, server.truths[compactedIndex] - firstIndex + 1}
	}

	for _, field := range fields {
		fit = fitIn(field, compacted[0])
		initial, _ := field.in(whole[0])
		misfits := func(server *sample) bool { return fitIn(field, server) != fit }
		hasChanged := func(server *sample) bool {
			value, _ := field.in(server)
			return value != initial
		}
		if (fit.dummies == 0 || fit.dummies == 1) && !slices.ContainsFunc(compacted, misfits) &&
			!slices.ContainsFunc(whole, hasChanged) {
			return fit, true
		}
	}
	return fit, false
}

// Returns the field that a call of Snapshot has set to its index, whatever became of it later. If there is
// none, the name decides.
func (in *inference) likelyBase(fields []baseCandidate, isNamed bool, log entryList) (baseFit, bool) {
	dummies := in.dummiesOf(log)
	kept := in.keptOfSnapshot(log)
	isOffByOne := in.isFaulty && (kept == -1 || kept == 2)
	if kept == 0 || kept == 1 {
		dummies = kept
	} else if !isOffByOne {
		in.missUnless(baseField, "Snapshot did not cut the log at its index",
			"Snapshot drops the entries that it covers")
		return baseFit{}, false
	}

	// In a sound solution only a lack of snapshots excuses a field that they did not move.
	trustsNames := in.isFaulty || len(in.samples.compactions) == 0
	best, most := baseFit{}, 0
	for _, field := range fields {
		hasTheName := isNamed || field.inFirstOf == "" && hasName(field.path, baseNames)
		// The field may hold the last index of the snapshot, or a neighbour.
		for _, distance := range []int{0, 1, -1} {
			score := 2 * in.timesSetBySnapshot(field, distance)
			if distance == 0 && hasTheName && trustsNames {
				score++
			}
			// An index in a wrong entry would hide that the entry is wrong.
			if score > most && (field.inFirstOf == "" || !isOffByOne) {
				best, most = baseFit{field, 1 - dummies - distance, dummies}, score
			}
		}
	}
	if most == 0 && isNamed {
		in.missUnless(baseField, "Snapshot did not set it to its index", "it tells where the log begins")
	}
	return best, most > 0
}

// Returns how many elements the first snapshot has left in the log before the entries that it does not
// cover. Without a snapshot it assumes that the log keeps its dummy, if it has one.
func (in *inference) keptOfSnapshot(log entryList) int {
	if len(in.samples.compactions) == 0 {
		return in.dummiesOf(log)
	}

	compaction := in.samples.compactions[0]
	uncovered := len(compaction.before.lists[log.path]) - in.dummiesOf(log) - compaction.index
	return len(compaction.after.lists[log.path]) - uncovered
}

// Returns how many calls of Snapshot have changed a field to their index plus this distance.
func (in *inference) timesSetBySnapshot(field baseCandidate, distance int) (count int) {
	for _, compaction := range in.samples.compactions {
		before, _ := field.in(compaction.before)
		if after, _ := field.in(compaction.after); after != before && after == compaction.index+distance {
			count++
		}
	}
	return count
}
