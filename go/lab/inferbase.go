package lab

// This file finds the base among the samples of a survey: the field that tells where the log begins after a
// snapshot.
//
// The commands in a sampled log tell the index of its first element, so the base is the field that moves with
// that index. A dummy is an element before the first real entry, which many solutions keep for index 0 or for
// the last entry of the snapshot.

import (
	"slices"
	"strings"
)

// The usual names, as [hasName] compares them.
var baseNames = []string{"lastincludedindex", "lastincludeindex", "snapshotindex", "lastsnapshotindex"}

// A number that may tell where a compacted log begins.
type baseCandidate struct {
	path string
	// The log, if the path begins at its first element. Else it begins at the Raft.
	inFirstOf string
}

// Returns the field's value in the sample of a server; -1 if it is not there.
func (field baseCandidate) in(server *sample) int {
	holder := server
	if field.isInEntry() {
		log := server.lists[field.inFirstOf]
		if len(log) == 0 {
			return -1
		}
		holder = log[0]
	}

	if value, isThere := holder.numbers[field.path]; isThere {
		return value
	}
	return -1
}

func (field baseCandidate) isInEntry() bool { return field.inFirstOf != "" }

// How a field tells where a compacted log begins.
type baseFit struct {
	baseCandidate
	// The index of the log's first element minus the field's value.
	offset int
	// The number of elements in the log that the snapshot covers.
	dummies int
}

// Returns the offset and the dummies that would explain the field in one sample of a compacted log.
//
// After Snapshot(5), say lastIncludedIndex is 5. If log[0] is a dummy for index 5, the offset is 0, with one
// dummy. If log[0] is entry 6, the offset is 1, with none.
func (field baseCandidate) fitIn(server *sample) baseFit {
	firstIndex := server.truths[firstLogIndex]
	return baseFit{
		baseCandidate: field,
		offset:        firstIndex - field.in(server),
		dummies:       server.truths[compactedIndex] - firstIndex + 1,
	}
}

// Finds the field that tells the index of a compacted log's first element.
func (in *inference) inferBase(log entryList) {
	whole, compacted := in.splitByCompaction(log)
	hasSnapshots := len(in.samples.compactions) > 0

	fields, isNamed := in.baseCandidates(log)
	fit, isFound := exactBase(fields, whole, compacted)

	// Without a snapshot the layout is a guess. A wrong one would accuse the solution, so only the user may
	// ask for it.
	mayGuess := isNamed || (in.isFaulty && hasSnapshots)
	if !isFound && mayGuess {
		fit, isFound = in.likelyBase(fields, isNamed, log)
	}

	if !isFound {
		why := "no field followed the beginning of the log through all snapshots"
		if !hasSnapshots {
			why = "the trial run did not get as far as a snapshot"
		}
		in.miss(baseField, why)
		return
	}

	beforeSnapshots := in.samples.fresh
	if len(whole) > 0 {
		beforeSnapshots = whole[0]
	}
	in.found.Layout.Base = baseLayout{
		Path:      parsePath(fit.path),
		IsInEntry: fit.isInEntry(),
		Initial:   fit.in(beforeSnapshots),
		Offset:    fit.offset,
		Dummies:   fit.dummies,
	}
}

// Returns the samples of servers at rest that have commands in their logs, before and after a snapshot. The
// latter are labelled with the index of their log's first element.
func (in *inference) splitByCompaction(log entryList) (whole, compacted sampleList) {
	for _, server := range in.servers.with(appliedIndex) {
		firstIndex, hasCommands := in.firstIndexOf(server, log)
		if !hasCommands {
			continue
		}

		if server.truths[compactedIndex] > 0 {
			compacted.add(server, firstLogIndex, firstIndex)
		} else {
			whole = append(whole, server)
		}
	}
	return whole, compacted
}

// Returns the fields to choose the base from: the one that the user has named, or else all that may be it.
func (in *inference) baseCandidates(log entryList) (fields []baseCandidate, isNamed bool) {
	firstEntries, afterSnapshots := in.firstEntriesOf(log)

	// The user may name a field of the first entry, as in log[0].Index, or a field of the Raft.
	wanted, isInEntry := strings.CutPrefix(in.given.field(baseField), log.path+"[0].")
	if isInEntry && firstEntries.hasNumber(wanted) {
		return []baseCandidate{{path: wanted, inFirstOf: log.path}}, true
	}
	named, isNamed := in.namedNumber(baseField)
	if named != "" {
		return []baseCandidate{{path: named}}, true
	}
	if isNamed {
		return nil, true
	}

	// An index in the entries can't be out of step with them, so those fields come first.
	for _, path := range firstEntries.paths() {
		// A dummy may keep the index in place of its command, but a command of the survey is no index.
		isCommand := func(entry *sample) bool { return entry.numbers[path] > firstCommand }
		if !slices.ContainsFunc(afterSnapshots, isCommand) {
			fields = append(fields, baseCandidate{path: path, inFirstOf: log.path})
		}
	}
	for _, path := range in.servers.paths() {
		fields = append(fields, baseCandidate{path: path})
	}
	return fields, false
}

// Returns the first element of each sampled log, and separately those of compacted logs.
func (in *inference) firstEntriesOf(log entryList) (all, afterSnapshots sampleList) {
	for _, server := range in.servers {
		entries := server.lists[log.path]
		if len(entries) == 0 {
			continue
		}

		all = append(all, entries[0])
		if server.truths[compactedIndex] > 0 {
			afterSnapshots = append(afterSnapshots, entries[0])
		}
	}
	return all, afterSnapshots
}

// Returns the first field that keeps its value in all samples of whole logs, and moves with the beginning of
// the log in all samples of compacted ones.
//
// lastIncludedIndex fits if it is 0 at first, 5 when log[0] is entry 6, and 9 when log[0] is entry 10.
func exactBase(fields []baseCandidate, whole, compacted sampleList) (fit baseFit, isFound bool) {
	if len(whole) == 0 || len(compacted) == 0 {
		return baseFit{}, false
	}

	// If all compacted logs begin at the same index, any constant would fit.
	someBeginning := compacted[0].truths[firstLogIndex]
	if len(compacted.where(firstLogIndex, someBeginning)) == len(compacted) {
		return baseFit{}, false
	}

	for _, field := range fields {
		fit := field.fitIn(compacted[0])
		if fit.dummies != 0 && fit.dummies != 1 {
			continue
		}

		misfits := func(server *sample) bool { return field.fitIn(server) != fit }
		hasChanged := func(server *sample) bool { return field.in(server) != field.in(whole[0]) }
		if !slices.ContainsFunc(compacted, misfits) && !slices.ContainsFunc(whole, hasChanged) {
			return fit, true
		}
	}
	return baseFit{}, false
}

// Guesses the base where no field fits all samples. It returns the field that calls of Snapshot have most
// often set to their index, whatever became of it later. If there is none, the name decides.
func (in *inference) likelyBase(fields []baseCandidate, isNamed bool, log entryList) (baseFit, bool) {
	// A sound Snapshot leaves no dummy or one. A faulty one may cut one entry too many or too few, and then
	// the log is taken to have as many dummies as at its start.
	dummies := in.keptOfSnapshot(log)
	isOffByOne := in.isFaulty && (dummies == -1 || dummies == 2)
	if isOffByOne {
		dummies = in.dummiesOf(log)
	} else if dummies != 0 && dummies != 1 {
		in.missUnless(baseField, "Snapshot did not cut the log at its index",
			"Snapshot drops the entries that it covers")
		return baseFit{}, false
	}

	// A name counts only if a bug, or a lack of snapshots, may be why Snapshot never set the field.
	trustsNames := in.isFaulty || len(in.samples.compactions) == 0

	var best baseFit
	bestScore := 0
	for _, field := range fields {
		// If the log is cut at the wrong entry, log[0].Index is off by as much, and would hide the bug.
		if field.isInEntry() && isOffByOne {
			continue
		}
		hasBaseName := isNamed || (!field.isInEntry() && hasName(field.path, baseNames))

		// After Snapshot(5) the field may be 5, 6 or 4. Each call that set it so scores 2, and the name
		// scores 1.
		for _, distance := range []int{0, 1, -1} {
			score := 2 * in.timesSetBySnapshot(field, distance)
			if distance == 0 && hasBaseName && trustsNames {
				score++
			}
			if score > bestScore {
				best = baseFit{baseCandidate: field, offset: 1 - dummies - distance, dummies: dummies}
				bestScore = score
			}
		}
	}

	if bestScore == 0 && isNamed {
		in.missUnless(baseField, "Snapshot did not set it to its index", "it tells where the log begins")
	}
	return best, bestScore > 0
}

// Returns how many elements the first snapshot has left in the log before the entries that it does not
// cover. Without a snapshot it assumes that the log keeps its dummy, if it has one.
//
// If entries 1 to 8 become four elements after Snapshot(5), three are entries 6 to 8, so this returns 1.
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
		after := field.in(compaction.after)
		if after != field.in(compaction.before) && after == compaction.index+distance {
			count++
		}
	}
	return count
}
