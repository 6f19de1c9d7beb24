package lab

import (
	"fmt"
	"slices"
	"strings"

	"example.org/squall/go"
)

func first(paths []string) string { return append(paths, "")[0] }

// Finds the fields whose values behaved like term, vote, log and the others. A field that the user has named comes first.
func (it *cluster) infer(given, found settings) {
	servers := it.samples.servers
	// Returns the fields to choose from: the one that the user has named, or else these.
	choose := func(name string, fitting []string) []string {
		switch wanted := given["field."+name]; {
		case wanted == "":
			return fitting
		case wanted == "none":
		case slices.Contains(servers.paths(), wanted):
			return []string{wanted}
		case slices.Contains(servers.paths(), wanted+".v"):
			// The value of an atomic.
			return []string{wanted + ".v"}
		case len(servers) > 0:
			found["unknown"], found["fields"] = name, strings.Join(servers.paths(), " ")
		}
		return nil
	}
	found["term"] = first(choose("term", servers.equalTo("term", 0, 1)))
	if votes := servers.equalTo("vote", 1, 1); len(servers.equalTo("vote", 0, 1)) == 0 && len(votes) > 0 {
		found["vote"], found["vote.first"] = first(choose("vote", votes)), "1"
	} else {
		found["vote"] = first(choose("vote", servers.equalTo("vote", 0, 1)))
	}
	path, value := servers.flagFor("leads", false)
	found["leads"], found["leads.value"] = path, fmt.Sprint(value)
	found["commit"] = first(choose("commit", it.commitIndexes()))
	// A faulty solution may have spoiled its log in the course of the survey.
	for settled := servers.with("applied"); len(settled) > 0 && !found.has("log") && !it.usesTermZero; settled = settled[:max(0, len(settled)-len(it.members))] {
		for _, path := range choose("log", servers.paths()) {
			if it.inferLog(settled, path, choose, found) {
				break
			}
		}
	}
	if slices.ContainsFunc(servers, func(it *sample) bool { return it.truths["applied"] > 0 }) {
		found["applied"] = "1"
	}
	for name, calls := range it.calls {
		it.inferCall("call."+name, calls, found)
	}
}

// Returns the field that is the last applied index at rest, and runs ahead of all others like it while the service is stalled.
func (it *cluster) commitIndexes() []string {
	paths := it.samples.servers.equalTo("applied", 0, 0.9)
	if it.samples.stalled == nil {
		return nil
	}
	stalled := it.samples.stalled.numbers
	slices.SortStableFunc(paths, func(a, b string) int { return stalled[b] - stalled[a] })
	if len(paths) == 0 {
		return nil
	}
	best := slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return stalled[path] < stalled[paths[0]] })
	if len(best) == 1 && (len(paths) > 1 || stalled[best[0]] >= it.samples.stalled.truths["last"]) {
		return best
	}
	// Behaviour does not tell these apart: the solution waits for its service, or counts entries as applied before it sends them.
	return slices.DeleteFunc(best, func(path string) bool { return !strings.Contains(strings.ToLower(path), "commit") })
}

// Finds term and command in the elements of a list, and marks each sample that has commands with the index of its first element. Returns
// false if the list holds no entries of a log.
func (it *cluster) inferEntries(all sampleList, path, name string, found settings) bool {
	var elements sampleList
	command := ""
	for _, holder := range all {
		delete(holder.truths, "first")
		for at, element := range holder.lists[path] {
			for _, field := range element.paths {
				if known := it.commands[element.numbers[field]]; known.index > 0 && (command == "" || command == field) {
					command = field
					elements.add(element, "term", known.term)
					if first, isKnown := holder.truths["first"]; isKnown && first != known.index-at {
						return false
					}
					holder.truths["first"] = known.index - at
				}
			}
		}
	}
	term := first(elements.equalTo("term", 0, 1))
	if term != "" {
		found[name], found[name+".term"], found[name+".command"] = path, term, command
	}
	return term != ""
}

// Takes a list for the log if it has all applied commands that are not compacted. Returns whether it has.
func (it *cluster) inferLog(servers sampleList, path string, choose func(string, []string) []string, found settings) bool {
	entries := settings{}
	// Entries that Start does not count would shift the indexes, in any sample.
	if !it.inferEntries(it.samples.servers, path, "log", entries) {
		return false
	}
	var whole, compacted sampleList
	for _, server := range servers {
		first, hasCommands := server.truths["first"]
		applied := server.truths["applied"]
		switch {
		case server.truths["compacted"] > 0:
			if hasCommands {
				compacted = append(compacted, server)
			}
		case hasCommands && first <= 1 && first+len(server.lists[path]) > applied:
			whole = append(whole, server)
		case hasCommands || applied > len(server.lists[path]):
			return false
		}
	}
	if len(whole) == 0 || slices.ContainsFunc(whole, func(it *sample) bool { return it.truths["first"] != whole[0].truths["first"] }) {
		return false
	}
	if dummies := 1 - whole[0].truths["first"]; dummies > 1 || dummies != len(it.samples.fresh.lists[path]) {
		return false
	}
	for name, value := range entries {
		found[name] = value
	}
	found["log.first"] = fmt.Sprint(whole[0].truths["first"])
	inEntry := func(server *sample) *sample { return server.lists[path][0] }
	inRaft := func(server *sample) *sample { return server }
	// An index in the entries can't be out of step with them, so it comes first, unless the user has chosen.
	if len(compacted) > 0 && slices.Equal(choose("base", []string{""}), []string{""}) {
		// A dummy may keep the index in place of its command, but a command of the survey is no index.
		paths := slices.DeleteFunc(slices.Clone(inEntry(compacted[0]).paths), func(path string) bool {
			return inEntry(compacted[0]).numbers[path] > firstCommand
		})
		if inferBase(paths, inEntry, whole, compacted, found) {
			found["base.inEntry"] = "1"
			return true
		}
	}
	inferBase(choose("base", servers.paths()), inRaft, whole, compacted, found)
	return true
}

// Finds the field that tells the index of a compacted log's first element. holder returns the sample that has the fields.
func inferBase(paths []string, holder func(*sample) *sample, whole, compacted sampleList, found settings) bool {
	varies := slices.ContainsFunc(compacted, func(it *sample) bool { return it.truths["first"] != compacted[0].truths["first"] })
	for _, path := range paths {
		if !varies {
			return false
		}
		initial, hasInitial := holder(whole[0]).numbers[path]
		if !hasInitial {
			initial = -1
		}
		offset := compacted[0].truths["first"] - holder(compacted[0]).numbers[path]
		dummies := compacted[0].truths["compacted"] - compacted[0].truths["first"] + 1
		isWrong := func(it *sample) bool {
			return it.truths["first"]-holder(it).numbers[path] != offset || it.truths["compacted"]-it.truths["first"]+1 != dummies
		}
		hasChanged := func(it *sample) bool {
			number, ok := holder(it).numbers[path]
			return ok != hasInitial || ok && number != initial
		}
		if (dummies == 0 || dummies == 1) && !slices.ContainsFunc(compacted, isWrong) && !slices.ContainsFunc(whole, hasChanged) {
			found["base"], found["base.initial"] = path, fmt.Sprint(initial)
			found["base.offset"], found["base.dummies"] = fmt.Sprint(offset), fmt.Sprint(dummies)
			return true
		}
	}
	return false
}

func (it *cluster) inferCall(name string, calls *callSamples, found settings) {
	hasVotes := slices.ContainsFunc(calls.replies, func(reply *sample) bool { return reply.truths["agrees"] == 1 })
	function := squall.Heartbeat
	switch {
	case calls.hasCommand:
		function = squall.AppendEntries
	case calls.hasSnapshot:
		function = squall.InstallSnapshot
	case calls.byOthers > calls.byLeaders && hasVotes:
		function = squall.RequestVote
	case calls.byOthers > calls.byLeaders:
		function = squall.PreVote
	}
	found[name] = string(function)
	term := first(calls.requests.equalTo("term", 0, 0.9))
	if term == "" && function == squall.RequestVote {
		// Requests for a pre-vote name the next term.
		term, found["preVotes"] = first(calls.requests.equalTo("term", 1, 0.3)), "1"
	}
	found[name+".term"] = term
	path, value := calls.replies.flagFor("agrees", true)
	if path == "" && (function == squall.RequestVote || len(calls.mismatches) > 0) {
		// A number needs more proof: a hint for the leader may be set only in some refusals.
		path, value = append(calls.replies, calls.mismatches...).flagFor("agrees", false)
	}
	if path != "" && path != term {
		found[name+".agrees"], found[name+".agrees.value"] = path, fmt.Sprint(value)
	}
	for _, path := range calls.requests.paths() {
		if function == squall.AppendEntries && it.inferEntries(calls.requests, path, name+".entries", found) {
			found[name+".previous"] = first(calls.requests.equalTo("previous", 0, 1))
			it.markPreviousTerms(calls.requests)
			found[name+".previousTerm"] = first(calls.requests.equalTo("previousTerm", 0, 1))
			break
		}
	}
}

// Marks each request whose previous entry was committed with the term of that entry.
func (it *cluster) markPreviousTerms(requests sampleList) {
	committed := it.members[0].entries
	for _, request := range requests.with("previous") {
		index, rivals := request.truths["previous"], 0
		for _, known := range it.commands {
			if known.index == index {
				rivals++
			}
		}
		if index > 0 && index <= len(committed) && rivals == 1 {
			request.truths["previousTerm"] = committed[index-1].term
		}
	}
}
