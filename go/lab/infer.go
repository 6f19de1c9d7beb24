package lab

// The inference takes the samples of a survey, and finds the fields that behaved like those of figure 2.
//
// A field that fits every sample is the best proof, but a bug breaks just the laws by which its field is
// known. So a misfit is read in one of two ways. If the solution has done all that the survey asked for, the
// misfit is another design, and Squall would accuse correct code by reading the field. If the solution has
// misbehaved, the misfit is taken for its bug, and the best fit wins.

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
	path = strings.TrimSuffix(path, atomicValue)
	last := path[strings.LastIndex(path, ".")+1:]
	return slices.Contains(names, strings.ToLower(strings.ReplaceAll(last, "_", "")))
}

// Returns the paths that have one of these names.
func withName(paths, names []string) []string {
	return slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return !hasName(path, names) })
}

// The end of the path to the value of an atomic.
const atomicValue = ".v"

func first(paths []string) string { return append(paths, "")[0] }

type inference struct {
	*cluster
	servers sampleList
	// What the user has named with --field.
	given settings
	found *findings
}

// Finds the fields of the Raft and of its RPCs. For each of term, vote, log, base and commit the findings
// have the field, or else the reason.
func (c *cluster) infer(given settings, found *findings) {
	in := &inference{c, c.samples.servers, given, found}
	if len(in.servers) == 0 {
		return
	}
	if c.samples.fresh == nil {
		// Make has taken long to return.
		c.samples.fresh = in.servers[0]
	}

	in.inferTerm()
	// The log comes early, since its content may show that the solution is faulty.
	in.inferLog()
	in.inferVote()
	in.inferCommit()
	in.inferIndexes()
	path, value := in.servers.flagFor(isLeading, false)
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

// The same, where naming a field would not help. The condition says what would.
func (in *inference) missUnless(what stateField, why, condition string) {
	if _, isNoted := in.found.absences[what]; !isNoted {
		in.found.absences[what] = absence{why, condition}
	}
}

// Returns the numbers and lists at or within the field that the user has named. isNamed is false if the
// choice is left to the inference.
func (in *inference) named(what stateField) (paths []string, isNamed bool) {
	wanted := in.given.field(what)
	if wanted == "" || wanted == "none" {
		return nil, wanted != ""
	}

	for _, path := range in.servers.paths() {
		if path == wanted || strings.HasPrefix(path, wanted+".") {
			paths = append(paths, path)
		}
	}
	if len(paths) == 0 && in.servers.typeOf(wanted) == nil {
		in.found.misnamed, in.found.existingFields = what, in.servers.paths()
	}
	return paths, true
}

// Returns the number that the user has named; empty if that field is no number.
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
// one of these names needs to fit only once, unless a sound solution has a better one.
func (in *inference) bestFit(all sampleList, truth truth, share float64, names []string) string {
	fitting := all.equalTo(truth, 0, share)
	for _, path := range all.byHits(truth, 0) {
		isPlausible := all.hits(path, truth, 0) > 0 || len(all.with(truth)) == 0
		isOutdone := !in.isFaulty && len(fitting) > 0 && !slices.Contains(fitting, path)
		if hasName(path, names) && isPlausible && !isOutdone {
			return path
		}
	}

	if len(fitting) == 0 && in.isFaulty {
		fitting = all.equalTo(truth, 0, mostly)
	}
	return first(fitting)
}

func (in *inference) inferTerm() {
	term, isNamed := in.namedNumber(termField)
	if !isNamed {
		term = in.bestFit(in.servers, trueTerm, always, currentTermNames)
	}
	if in.found.Layout.Term = parsePath(term); term == "" {
		in.miss(termField, "no field rose with the term that GetState returns")
	}
}

// Finds the field that holds the candidate, be it in a voter or in the candidate itself. A faulty solution
// may lose one of these two votes at once, and still pass the survey.
func (in *inference) inferVote() {
	paths := in.servers.paths()
	wanted, isNamed := in.namedNumber(voteField)
	if isNamed {
		paths = []string{wanted}
	}

	voters, candidates := in.samples.voters, in.samples.candidates
	all := slices.Concat(voters, candidates)
	best := -1
	// Some solutions count servers from 1, so that 0 is no vote.
	for _, offset := range []int{0, 1} {
		fitting := slices.Concat(voters.equalTo(trueVote, offset, usually),
			candidates.equalTo(trueVote, offset, usually))
		for _, path := range paths {
			score := all.hits(path, trueVote, offset)
			isByName := hasName(path, voteNames) && score > 0 && slices.Concat(in.servers, all).varies(path)
			isOwnNumber := in.servers.hits(path, ownNumber, offset) == len(in.servers)
			if !isNamed && (isOwnNumber || !isByName && !slices.Contains(fitting, path)) {
				continue
			}
			if isByName {
				// The leader's number may fit better than a vote that gets lost.
				score += len(all)
			}
			if score > best {
				best = score
				in.found.Layout.Vote, in.found.Layout.FirstVote = parsePath(path), offset
			}
		}
	}
	if in.found.Layout.Vote == nil {
		in.miss(voteField, "no field held the candidate's number after a vote")
	}
}

func (in *inference) inferCommit() {
	commit, isNamed := in.namedNumber(commitField)
	if !isNamed {
		commit = first(slices.Concat(in.aheadOfTheService(0), in.aheadOfTheService(-1)))
	}
	if !isNamed && in.isFaulty {
		commit = first(slices.Concat(in.commitsByName(), strings.Fields(commit), in.commitsOfLeaders()))
	}
	if in.found.Layout.Commit = parsePath(commit); commit == "" {
		if in.samples.stalled == nil {
			in.miss(commitField, "the trial run committed or applied too little to tell it")
		}
		in.miss(commitField, "no single field counted the committed entries")
	}

	isOneLess := in.servers.hits(commit, appliedIndex, -1) > in.servers.hits(commit, appliedIndex, 0)
	if in.samples.fresh.numbers[commit] == -1 && isOneLess {
		in.found.Layout.Commit = parseIndexFromZero(commit)
	}
}

// Returns the field that is the last applied index at rest, and runs ahead of all others like it while the
// service is stalled. The offset is -1 for a solution that counts its entries from 0.
func (in *inference) aheadOfTheService(offset int) []string {
	paths := slices.DeleteFunc(in.servers.equalTo(appliedIndex, offset, nearlyAlways),
		func(path string) bool {
			return offset != 0 && in.samples.fresh.numbers[path] != offset || in.isLastIndex(path, offset)
		})
	if in.samples.stalled == nil || len(paths) == 0 {
		return nil
	}

	stalled := in.samples.stalled.numbers
	slices.SortStableFunc(paths, func(a, b string) int { return stalled[b] - stalled[a] })
	isBehind := func(path string) bool { return stalled[path] < stalled[paths[0]] }
	best := slices.DeleteFunc(slices.Clone(paths), isBehind)
	if len(best) == 1 &&
		(len(paths) > 1 || stalled[best[0]] >= in.samples.stalled.truths[lastLogIndex]+offset) {
		return best
	}

	// Behaviour does not tell these apart: the solution waits for its service, or counts entries as applied
	// before it sends them.
	return slices.DeleteFunc(best, func(path string) bool {
		return !strings.Contains(strings.ToLower(path), "commit")
	})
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
