package lab

import (
	"reflect"
	"slices"
)

// The fields of a Raft, a request or a reply at one moment.
type sample struct {
	// The paths of numbers and lists, in the order of declaration.
	paths   []string
	numbers map[string]int
	bools   map[string]bool
	lists   map[string][]*sample
	// What the survey knows to be true of it.
	truths map[string]int
}

func newSample(root reflect.Value) *sample {
	it := &sample{numbers: map[string]int{}, bools: map[string]bool{}, lists: map[string][]*sample{}, truths: map[string]int{}}
	walk(root, func(path string, value reflect.Value) {
		if number, ok := leaf(value); ok {
			it.paths, it.numbers[path], it.bools[path] = append(it.paths, path), number, value.Kind() == reflect.Bool
		} else if value.Kind() == reflect.Slice && holdsStructs(value.Type().Elem()) {
			it.paths, it.lists[path] = append(it.paths, path), nil
			for at := range value.Len() {
				it.lists[path] = append(it.lists[path], newEntrySample(value.Index(at)))
			}
		}
	})
	return it
}

func holdsStructs(kind reflect.Type) bool {
	for kind.Kind() == reflect.Pointer {
		kind = kind.Elem()
	}
	return kind.Kind() == reflect.Struct && isOpen(kind)
}

// An entry has no lists that matter, and an element of another list may point back to the Raft.
func newEntrySample(root reflect.Value) *sample {
	it := &sample{numbers: map[string]int{}, truths: map[string]int{}}
	walk(root, func(path string, value reflect.Value) {
		if number, ok := leaf(value); ok {
			it.paths, it.numbers[path] = append(it.paths, path), number
		}
	})
	return it
}

type sampleList []*sample

func (all *sampleList) add(it *sample, truth string, value int) {
	it.truths[truth] = value
	*all = append(*all, it)
}

// Returns those that have this truth.
func (all sampleList) with(truth string) sampleList {
	return slices.DeleteFunc(slices.Clone(all), func(it *sample) bool {
		_, isKnown := it.truths[truth]
		return !isKnown
	})
}

// Returns all paths, each once.
func (all sampleList) paths() (paths []string) {
	for _, it := range all {
		for _, path := range it.paths {
			if !slices.Contains(paths, path) {
				paths = append(paths, path)
			}
		}
	}
	return paths
}

// Returns the paths whose number is the truth plus this offset in at least this share of the samples, the best first. The truth has to
// vary or be unusual, or any constant might fit.
func (all sampleList) equalTo(truth string, offset int, share float64) []string {
	all = all.with(truth)
	if !slices.ContainsFunc(all, func(it *sample) bool { return it.truths[truth] != all[0].truths[truth] || it.truths[truth] > 2 }) {
		return nil
	}
	hits := map[string]int{}
	for _, it := range all {
		for path, number := range it.numbers {
			if number == it.truths[truth]+offset {
				hits[path]++
			}
		}
	}
	paths := slices.DeleteFunc(all.paths(), func(path string) bool { return float64(hits[path]) < share*float64(len(all)) })
	slices.SortStableFunc(paths, func(a, b string) int { return hits[b] - hits[a] })
	return paths
}

// Returns the first path that has one value wherever the truth is 1, and never that value where it is 0.
func (all sampleList) flagFor(truth string, onlyBools bool) (path string, value int) {
	all = all.with(truth)
	at := slices.IndexFunc(all, func(it *sample) bool { return it.truths[truth] == 1 })
	if at < 0 || !slices.ContainsFunc(all, func(it *sample) bool { return it.truths[truth] == 0 }) {
		return "", 0
	}
	for _, path := range all[at].paths {
		value, isNumber := all[at].numbers[path]
		if isNumber && (all[at].bools[path] || !onlyBools) && !slices.ContainsFunc(all, func(it *sample) bool {
			number, ok := it.numbers[path]
			return (ok && number == value) != (it.truths[truth] == 1)
		}) {
			return path, value
		}
	}
	return "", 0
}

type samples struct {
	servers sampleList
	// A leader whose service has not read its last commits.
	stalled *sample
	// A server that has just been made.
	fresh *sample
	// The answers to servers that did not lead, since the last election.
	ballots []ballot
}

type ballot struct {
	calls           *callSamples
	candidate, term int
	voter, reply    *sample
}

// The requests and replies of one method.
type callSamples struct {
	requests, replies sampleList
	// Replies to entries that the receiver has not stored.
	mismatches sampleList
	// The numbers of requests from leaders and from others.
	byLeaders, byOthers     int
	hasCommand, hasSnapshot bool
}

// Samples all servers. With isSettled each connected one has applied all that is committed.
func (it *cluster) sampleAll(isSettled bool) {
	for _, self := range it.members {
		term, leads := self.state()
		if term < 0 {
			continue
		}
		taken := newSample(self.value)
		it.samples.servers.add(taken, "term", term)
		if taken.truths["leads"] = 0; leads {
			taken.truths["leads"] = 1
		}
		if isSettled {
			taken.truths["applied"], taken.truths["compacted"] = self.applied, self.compacted
		}
	}
}

// Marks the samples of the vote that has made this leader.
func (it *cluster) sampleElection(leader *member) {
	term, _ := leader.state()
	for _, vote := range it.samples.ballots {
		if vote.candidate == leader.me && vote.term == term {
			it.samples.servers.add(vote.voter, "vote", leader.me)
			vote.calls.replies.add(vote.reply, "agrees", 1)
		}
	}
	it.samples.ballots = nil
}

// Returns the position of the first and the last element with a command of the survey, in the first list that has one.
func (it *cluster) commandsIn(request *sample) (first, last position) {
	for _, path := range request.paths {
		for at, element := range request.lists[path] {
			for _, number := range element.numbers {
				if known, ok := it.commands[number]; ok {
					if it.hasCommands, last = true, known; first.index == 0 {
						first = position{known.index - at, known.term}
					}
				}
			}
		}
	}
	return first, last
}

func (it *cluster) sampleRequest(method string, request *sample, hasSnapshot bool, term int, leads bool) *callSamples {
	calls := it.calls[method]
	if calls == nil {
		calls = &callSamples{}
		it.calls[method] = calls
	}
	if leads {
		calls.byLeaders++
	} else if term >= 0 {
		calls.byOthers++
	}
	first, _ := it.commandsIn(request)
	calls.hasSnapshot, calls.hasCommand = calls.hasSnapshot || hasSnapshot, calls.hasCommand || first.index > 0
	isNew := len(calls.requests) == 0 || calls.requests[len(calls.requests)-1].truths["term"] != term
	if term >= 0 && (isNew || first.index > 0) && (leads || calls.byOthers > calls.byLeaders) {
		calls.requests.add(request, "term", term)
		if first.index > 0 {
			request.truths["previous"] = first.index - 1
		}
	}
	return calls
}

func (it *cluster) sampleReply(calls *callSamples, request *sample, reply reflect.Value, from, receiver *member, term int, leads bool) {
	_, last := it.commandsIn(request)
	if leads && last.index == 0 {
		return
	}
	voter := newSample(receiver.value)
	if own, _ := receiver.state(); own < 0 || own > term || from == receiver {
		return
	}
	if !leads {
		it.samples.ballots = append(it.samples.ballots, ballot{calls, from.me, term, voter, newSample(reply)})
		return
	}
	// Only entries that are new to the receiver tell: it may answer old ones in any way.
	if latest := it.lastCommandIn(voter); last.index > receiver.applied && latest == last {
		calls.replies.add(newSample(reply), "agrees", 1)
	} else if last.index > receiver.applied && (latest.term < last.term || latest.index < last.index) {
		calls.mismatches.add(newSample(reply), "agrees", 0)
	}
}

// Returns the position of the latest command of the survey in any list.
func (it *cluster) lastCommandIn(server *sample) position {
	latest := 0
	for _, list := range server.lists {
		for _, element := range list {
			for _, number := range element.numbers {
				if _, ok := it.commands[number]; ok {
					latest = max(latest, number)
				}
			}
		}
	}
	return it.commands[latest]
}
