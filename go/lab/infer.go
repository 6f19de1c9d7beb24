package lab

// The survey is a trial run of three servers, and a sample is a copy of a server's fields at one moment of
// it. The inference takes these samples, and finds the fields that behaved like those of figure 2.
//
// Say a field equals the term in most samples, but not in all. If the solution has done all that the survey
// asked for, the field probably means something else, and reading it would accuse correct code. If the
// solution has misbehaved (isFaulty), the difference is taken for its bug, and the best fit wins.
//
// A field is known by its path, such as "state.term"; the empty path means none. Each sample is labelled with
// truths, such as the term that GetState has returned. A sample is a hit for a field that equals the truth.

import (
	"slices"
	"strings"
)

// The shares of the samples that a field has to fit.
const (
	always       = 1.0
	nearlyAlways = 0.9
	usually      = 0.75
	// Enough in a solution that has misbehaved.
	mostly = 0.5
)

// The names of the paper and their usual variants, as [hasName] compares them.
var (
	currentTermNames = []string{"currentterm", "curterm", "term"}
	voteNames        = []string{"votedfor", "votefor"}
	commitNames      = []string{"commitindex", "commitidx", "committedindex", "committed"}
)

// Whether the last part of a path is one of these names, in any case and with any underscores.
func hasName(path string, names []string) bool {
	return slices.Contains(names, strings.ToLower(strings.ReplaceAll(lastName(path), "_", "")))
}

// Returns the name of the field at the end of a path.
func lastName(path string) string {
	path = strings.TrimSuffix(path, atomicValue)
	return path[strings.LastIndex(path, ".")+1:]
}

// Returns the paths that have one of these names.
func withName(paths, names []string) []string {
	return slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return !hasName(path, names) })
}

// The end of the path to the value of an atomic.
const atomicValue = ".v"

// Returns the first path; empty if there is none.
func first(paths []string) string {
	if len(paths) == 0 {
		return ""
	}
	return paths[0]
}

// The search for the fields, after the survey's script has ended.
type inference struct {
	*cluster
	// The samples of whole servers.
	servers sampleList
	// What the user has named with --field.
	given settings
	found *findings
}

// Finds the fields of the Raft and of its RPCs. For each of term, vote, log, base and commit the findings
// have the field, or else the reason.
func (c *cluster) infer(given settings, found *findings) {
	in := &inference{cluster: c, servers: c.samples.servers, given: given, found: found}
	if len(in.servers) == 0 {
		return
	}
	if c.samples.fresh == nil {
		// Make has taken long to return.
		c.samples.fresh = in.servers[0]
	}

	// The log needs the term. It comes before the rest, since it may show that the solution is faulty.
	in.inferTerm()
	in.inferLog()
	in.inferVote()
	in.inferCommit()
	in.inferIndexes()
	in.inferSaves()

	path, value := in.servers.flagFor(isLeading, anyNumber)
	found.Layout.Leads = flag{parsePath(path), value}

	for name, calls := range c.calls {
		found.Calls[name] = in.inferCall(calls)
	}
}

// Notes why a field is not found, or why the one that the user has named can't be used. The first reason
// counts.
func (in *inference) miss(what stateField, why string) {
	in.missUnless(what, why, "")
}

// Notes why a field is not found, where naming one with --field would not help. The condition says what
// would help. The first reason counts.
func (in *inference) missUnless(what stateField, why, condition string) {
	if _, isNoted := in.found.absences[what]; !isNoted {
		in.found.absences[what] = absence{why, condition}
	}
}

// Returns the paths of the numbers and lists that the user has named: `--field log=store` may give
// store.entries and store.offset. isNamed is false if the choice is left to the inference.
func (in *inference) named(what stateField) (paths []string, isNamed bool) {
	wanted := in.given.field(what)
	switch wanted {
	case "":
		return nil, false
	case "none":
		return nil, true
	}

	for _, path := range in.servers.paths() {
		if path == wanted || strings.HasPrefix(path, wanted+".") {
			paths = append(paths, path)
		}
	}

	// If no field has that name at all, the report lists the names that exist.
	if len(paths) == 0 && in.servers.typeOf(wanted) == nil {
		in.found.misnamed = what
		in.found.existingFields = in.servers.paths()
	}
	return paths, true
}

// Returns the path of the number that the user has named. If that field is not exactly one number, the path
// is empty and the reason is noted. isNamed is false if the choice is left to the inference.
func (in *inference) namedNumber(what stateField) (path string, isNamed bool) {
	paths, isNamed := in.named(what)
	paths = slices.DeleteFunc(paths, func(path string) bool { return !in.servers.hasNumber(path) })

	switch {
	case len(paths) == 1:
		return paths[0], true
	case len(paths) > 1:
		in.missUnless(what, "it holds several numbers", "you name one of "+strings.Join(paths, ", "))
	case isNamed:
		in.missUnless(what, in.describeType(what), "it is a number")
	}
	return "", isNamed
}

// Says which type the field has that the user has named.
func (in *inference) describeType(what stateField) string {
	if kind := in.servers.typeOf(in.given.field(what)); kind != nil {
		return "its type is " + kind.String()
	}
	return "it is a struct"
}

// Returns the field that equals a truth in this share of the samples; empty if there is none. A field with
// one of the usual names is preferred.
//
// Say epoch equals the term in all samples, and currentTerm only in some. This returns epoch for a sound
// solution, and currentTerm for a faulty one.
func (in *inference) bestFit(all sampleList, truth truth, share float64, usualNames []string) string {
	fitting := all.equalTo(truth, 0, share)

	// With a usual name one hit is enough, unless the solution is sound and only other fields really fit.
	for _, path := range withName(all.byHits(truth, 0), usualNames) {
		isPlausible := all.hits(path, truth, 0) > 0 || len(all.with(truth)) == 0
		isOutdone := !in.isFaulty && len(fitting) > 0 && !slices.Contains(fitting, path)
		if isPlausible && !isOutdone {
			return path
		}
	}

	// A bug may spoil some samples of the right field.
	if len(fitting) == 0 && in.isFaulty {
		fitting = all.equalTo(truth, 0, mostly)
	}
	return first(fitting)
}

// Finds the field that equals the term that GetState returns.
func (in *inference) inferTerm() {
	term, isNamed := in.namedNumber(termField)
	if !isNamed {
		term = in.bestFit(in.servers, trueTerm, always, currentTermNames)
	}

	in.found.Layout.Term = parsePath(term)
	if term == "" {
		in.miss(termField, "no field rose with the term that GetState returns")
	}
}

// Finds votedFor: the field that is 2 in a server that has just voted for S2, or in S2 when it campaigns.
// Either is enough, since a faulty solution may lose one of these votes at once and still pass the survey.
func (in *inference) inferVote() {
	paths := in.servers.paths()
	wanted, isNamed := in.namedNumber(voteField)
	if isNamed {
		paths = []string{wanted}
	}
	if isNamed && in.isTaken(wanted) {
		in.missUnless(voteField, "it holds another part of the state", "it holds only the vote")
		return
	}

	// A candidate that keeps its lock during the election can't be sampled. A leader has voted for itself
	// too, but there only the name tells the vote from a field like leaderId.
	if len(in.samples.voters)+len(in.samples.candidates) == 0 {
		for _, leader := range in.servers.where(isLeading, 1) {
			in.samples.candidates.add(leader, trueVote, leader.truths[ownNumber])
		}
		if !isNamed {
			paths = withName(paths, voteNames)
		}
	}

	// Some solutions count servers from 1, so that 0 is no vote.
	bestScore := -1
	var best path
	for _, offset := range []int{0, 1} {
		fitting := slices.Concat(
			in.samples.voters.equalTo(trueVote, offset, usually),
			in.samples.candidates.equalTo(trueVote, offset, usually))

		for _, path := range paths {
			score, hasVoteName := in.scoreVote(path, offset)

			// The server's own number equals the vote in a candidate, and the vote plus 1 in some voters.
			isOwnNumber := in.servers.hits(path, ownNumber, 0) == len(in.servers) ||
				in.servers.hits(path, ownNumber, 1) == len(in.servers)
			behavesLikeVote := slices.Contains(fitting, path) && in.holdsOnlyServers(path, offset)
			mayBeVote := !isOwnNumber && !in.isTaken(path) && (hasVoteName || behavesLikeVote)
			if (isNamed || mayBeVote) && score > bestScore {
				bestScore = score
				best = parsePath(path)
				in.found.Layout.FirstVote = offset
			}
		}
	}

	in.found.Layout.Vote = best
	if best == nil {
		in.miss(voteField, "no field held the candidate's number after a vote")
	}
}

// Returns how well a field serves as the vote, if it holds the candidate's number plus this offset.
// hasVoteName says that it is named like the vote, has held one, and is no constant.
func (in *inference) scoreVote(path string, offset int) (score int, hasVoteName bool) {
	votes := slices.Concat(in.samples.voters, in.samples.candidates)
	hits := votes.hits(path, trueVote, offset)
	if !hasName(path, voteNames) || hits == 0 || !slices.Concat(in.servers, votes).varies(path) {
		return hits, false
	}

	// A field like leaderId may have more hits than a votedFor that a bug erases, so the name outweighs all
	// hits.
	return hits + len(votes), true
}

// Finds the commit index, and whether the solution counts it from 0.
func (in *inference) inferCommit() {
	commit, isNamed := in.namedNumber(commitField)
	if !isNamed {
		commit = in.likelyCommit()
	}
	if in.isTaken(commit) {
		in.missUnless(commitField, commit+" holds another part of the state", "it has a field of its own")
		commit = ""
	}

	in.found.Layout.Commit = parsePath(commit)
	if commit == "" && in.samples.stalled == nil {
		in.miss(commitField, "the trial run committed or applied too little to tell it")
	} else if commit == "" {
		in.miss(commitField, "no single field counted the committed entries")
	}

	// In a solution that counts its entries from 0, the field begins at -1 and stays one below the index.
	beginsBelowZero := in.samples.fresh.numbers[commit] == -1
	isOneLess := in.servers.hits(commit, appliedIndex, -1) > in.servers.hits(commit, appliedIndex, 0)
	if beginsBelowZero && isOneLess {
		in.found.Layout.Commit = parseIndexFromZero(commit)
	}
}

// Returns the field that is most likely the commit index; empty if there is none.
func (in *inference) likelyCommit() string {
	byBehaviour := slices.Concat(in.aheadOfTheService(0), in.aheadOfTheService(-1))
	if !in.isFaulty {
		return first(byBehaviour)
	}

	// A faulty solution may commit wrongly or never, so the name counts more than the behaviour.
	return first(slices.Concat(in.commitsByName(), byBehaviour, in.commitsOfLeaders()))
}

// Returns the fields that behave like the commit index. Such a field equals the last applied index at rest,
// and runs ahead of all others like it while the service does not read applyCh. The offset is -1 for a
// solution that counts its entries from 0, and else 0.
//
// Say commitIndex and lastApplied are both 5 at rest. The service stops reading, and the leader commits three
// more entries. commitIndex reaches 8 while lastApplied stays behind, so this returns commitIndex.
func (in *inference) aheadOfTheService(offset int) []string {
	// At rest, the commit index, lastApplied and the last index of the log are all the same.
	var atRest []string
	for _, path := range in.servers.equalTo(appliedIndex, offset, nearlyAlways) {
		beginsRight := offset == 0 || in.samples.fresh.numbers[path] == offset
		if beginsRight && !in.isLastIndex(path, offset) {
			atRest = append(atRest, path)
		}
	}

	stalled := in.samples.stalled
	if stalled == nil || len(atRest) == 0 {
		return nil
	}

	// One field has to be ahead of the others. A field without rivals has to reach the end of the log.
	furthest := stalled.largestOf(atRest)
	reachesEnd := stalled.numbers[furthest[0]] >= stalled.truths[lastLogIndex]+offset
	if len(furthest) == 1 && (len(atRest) > 1 || reachesEnd) {
		return furthest
	}

	// Behaviour does not tell these apart: the solution waits for its service, or counts entries as applied
	// before it sends them. So the name decides.
	return slices.DeleteFunc(furthest, func(path string) bool { return !mentionsCommit(path) })
}

func mentionsCommit(path string) bool { return strings.Contains(strings.ToLower(path), "commit") }

// Returns those of the paths that share the largest number in this sample. paths must not be empty.
func (s *sample) largestOf(paths []string) []string {
	largest := s.numbers[paths[0]]
	for _, path := range paths {
		largest = max(largest, s.numbers[path])
	}
	return slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return s.numbers[path] < largest })
}

// Whether a field has a command's index as soon as Start returns. The commit index has it only later,
// unless Start waits for that.
func (in *inference) isLastIndex(path string, offset int) bool {
	return !hasName(path, commitNames) &&
		slices.Contains(in.servers.equalTo(startedIndex, offset, mostly), path)
}

// Returns the fields that are named like the commit index. In a solution that never commits nothing else
// tells it.
func (in *inference) commitsByName() []string {
	return slices.DeleteFunc(withName(in.servers.paths(), commitNames), func(path string) bool {
		return !in.servers.hasNumber(path) || in.samples.fresh.isBool(path)
	})
}

// Returns the field of a leader that reaches the index of its last command, but not as early as Start; nil
// unless there is just one. This needs nothing to come on applyCh.
func (in *inference) commitsOfLeaders() []string {
	isLastIndex := func(path string) bool { return in.isLastIndex(path, 0) }
	paths := slices.DeleteFunc(in.servers.equalTo(committedIndex, 0, mostly), isLastIndex)
	if len(paths) != 1 {
		return nil
	}
	return paths
}
