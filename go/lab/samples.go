package lab

// A sample holds the values of all fields of a Raft, a request or a reply, by their paths such as
// "state.term". The survey labels each sample with truths: what it knows from outside, such as the term that
// GetState has returned. A sample is a hit for a field if that field equals a truth in it. The inference
// looks for the fields with the most hits.
//
// The first half of this file queries lists of samples, and the second half takes them during the survey.

import (
	"maps"
	"reflect"
	"slices"
)

// The fields of a Raft, a request or a reply at one moment.
type sample struct {
	// The paths of numbers and lists, in the order of declaration.
	paths   []string
	numbers map[string]int
	lists   map[string][]*sample
	// The types of all fields, also of those that are neither.
	types map[string]reflect.Type
	// What the survey knows to be true of it.
	truths map[truth]int
}

// Something that the survey knows of a sample, and that a field may equal.
type truth int

const (
	// The term of a server, a request or an entry.
	trueTerm truth = iota
	// The server's number.
	ownNumber
	// 1 if the server leads, else 0.
	isLeading
	// The candidate that it has voted for.
	trueVote
	// The index that Start has just returned.
	startedIndex
	// The index of a leader's last command, after it had the time to commit it.
	committedIndex
	// The last index that its service has got.
	appliedIndex
	// The number of the survey's commands that its service has got.
	appliedCommands
	// The last index of its snapshot.
	compactedIndex
	// The index of its log's first element.
	firstLogIndex
	// The index of its last command.
	lastLogIndex
	// The index of the entry before those of a request.
	previousIndex
	// The term of that entry.
	previousEntryTerm
	// 1 if a reply grants the vote or accepts the entries, else 0.
	isAgreeing
)

// Samples the numbers and the lists of structs in a value. Bools and texts count as numbers.
func newSample(root reflect.Value) *sample {
	taken := &sample{
		numbers: map[string]int{},
		lists:   map[string][]*sample{},
		types:   map[string]reflect.Type{},
		truths:  map[truth]int{},
	}

	walk(root, func(path string, value reflect.Value) {
		taken.types[path] = value.Type()
		if number, ok := leaf(value); ok {
			taken.addNumber(path, number)
		} else if value.Kind() == reflect.Slice && holdsStructs(value.Type().Elem()) {
			taken.addList(path, value)
		}
	})
	return taken
}

func (s *sample) addNumber(path string, number int) {
	s.paths = append(s.paths, path)
	s.numbers[path] = number
}

func (s *sample) addList(path string, slice reflect.Value) {
	s.paths = append(s.paths, path)

	// An empty list gets its key, too.
	s.lists[path] = nil
	for at := range slice.Len() {
		s.lists[path] = append(s.lists[path], newEntrySample(slice.Index(at)))
	}
}

// Whether a field is a truth plus this offset. It is not if the sample lacks the field or the truth.
func (s *sample) isHit(path string, truth truth, offset int) bool {
	number, isNumber := s.numbers[path]
	value, isKnown := s.truths[truth]
	return isNumber && isKnown && number == value+offset
}

// Whether an element of any list has this number.
func (s *sample) holdsInList(wanted int) bool {
	for _, list := range s.lists {
		for _, element := range list {
			if slices.Contains(slices.Collect(maps.Values(element.numbers)), wanted) {
				return true
			}
		}
	}
	return false
}

func (s *sample) isBool(path string) bool {
	return s.types[path] != nil && s.types[path].Kind() == reflect.Bool
}

// Whether elements of this type are structs of the solution, or pointers to such structs.
func holdsStructs(kind reflect.Type) bool {
	for kind.Kind() == reflect.Pointer {
		kind = kind.Elem()
	}
	return kind.Kind() == reflect.Struct && isOpen(kind)
}

// Samples only the numbers in an element of a list. An entry has no lists that matter, and an element of
// another list may point back to the Raft. A package's command counts as its number.
func newEntrySample(root reflect.Value) *sample {
	taken := &sample{numbers: map[string]int{}, truths: map[truth]int{}}
	walk(root, func(path string, value reflect.Value) {
		if command, _ := findCommand(textIn(value)); command != 0 {
			taken.addNumber(path, command)
		} else if number, ok := leaf(value); ok {
			taken.addNumber(path, number)
		}
	})
	return taken
}

type sampleList []*sample

// Labels a sample with the value of a truth, and appends it.
func (all *sampleList) add(taken *sample, truth truth, value int) {
	taken.truths[truth] = value
	*all = append(*all, taken)
}

// Returns the samples in which this truth is known.
func (all sampleList) with(truth truth) sampleList {
	return slices.DeleteFunc(slices.Clone(all), func(taken *sample) bool {
		_, isKnown := taken.truths[truth]
		return !isKnown
	})
}

// Returns the samples in which this truth has this value.
func (all sampleList) where(truth truth, value int) sampleList {
	differs := func(taken *sample) bool { return taken.truths[truth] != value }
	return slices.DeleteFunc(all.with(truth), differs)
}

// Returns copies of the samples that do not list some paths. Each copy shares its truths with the original.
func (all sampleList) without(isLeftOut func(path string) bool) (copies sampleList) {
	for _, taken := range all {
		reduced := *taken
		reduced.paths = slices.DeleteFunc(slices.Clone(taken.paths), isLeftOut)
		copies = append(copies, &reduced)
	}
	return copies
}

// Returns the type of a field; nil if no sample has it.
func (all sampleList) typeOf(path string) reflect.Type {
	for _, taken := range all {
		if kind := taken.types[path]; kind != nil {
			return kind
		}
	}
	return nil
}

func (all sampleList) hasNumber(path string) bool {
	return slices.ContainsFunc(all, func(taken *sample) bool {
		_, isNumber := taken.numbers[path]
		return isNumber
	})
}

func (all sampleList) hasList(path string) bool {
	return slices.ContainsFunc(all, func(taken *sample) bool {
		_, isList := taken.lists[path]
		return isList
	})
}

// Whether a number differs between the samples.
func (all sampleList) varies(path string) bool {
	differs := func(taken *sample) bool { return taken.numbers[path] != all[0].numbers[path] }
	return slices.ContainsFunc(all, differs)
}

// Returns all paths, each once.
func (all sampleList) paths() (paths []string) {
	for _, taken := range all {
		for _, path := range taken.paths {
			if !slices.Contains(paths, path) {
				paths = append(paths, path)
			}
		}
	}
	return paths
}

// Returns the number of samples in which a field is the truth plus this offset.
func (all sampleList) hits(path string, truth truth, offset int) (count int) {
	for _, taken := range all {
		if taken.isHit(path, truth, offset) {
			count++
		}
	}
	return count
}

// Returns all paths, those with the most hits first.
func (all sampleList) byHits(truth truth, offset int) []string {
	paths := all.paths()
	hits := map[string]int{}
	for _, path := range paths {
		hits[path] = all.hits(path, truth, offset)
	}

	slices.SortStableFunc(paths, func(a, b string) int { return hits[b] - hits[a] })
	return paths
}

// Returns the paths whose number is the truth plus this offset in at least this share of the samples that
// know the truth. The path with the most hits comes first.
//
// For example, equalTo(trueTerm, 1, 0.9) returns the fields that were the term plus 1 in 90 % of the samples.
func (all sampleList) equalTo(truth truth, offset int, share float64) (fitting []string) {
	// Many fields are always 0, 1 or 2, so hits with only one such value prove nothing.
	const largestUsual = 2

	all = all.with(truth)
	for _, path := range all.byHits(truth, offset) {
		var matched []int
		for _, taken := range all {
			if taken.isHit(path, truth, offset) {
				matched = append(matched, taken.truths[truth])
			}
		}
		if float64(len(matched)) < share*float64(len(all)) {
			continue
		}

		mayBeChance := slices.Min(matched) == slices.Max(matched) && matched[0] <= largestUsual
		if !mayBeChance {
			fitting = append(fitting, path)
		}
	}
	return fitting
}

// The types of fields that may serve as a flag.
type flagTypes int

const (
	anyNumber flagTypes = iota
	onlyBools
)

// Returns the first path that has one value wherever the truth is 1, and never that value where it is 0. The
// path is empty if there is none.
//
// For isLeading it returns ("role", 2) if role is 2 in all leaders, and in no other server.
func (all sampleList) flagFor(truth truth, allowed flagTypes) (path string, value int) {
	// It takes samples of both kinds to tell a flag from a constant.
	set, unset := all.where(truth, 1), all.where(truth, 0)
	if len(set) == 0 || len(unset) == 0 {
		return "", 0
	}

	example := set[0]
	for _, path := range example.paths {
		value, isNumber := example.numbers[path]
		if !isNumber || (allowed == onlyBools && !example.isBool(path)) {
			continue
		}
		if set.countWith(path, value) == len(set) && unset.countWith(path, value) == 0 {
			return path, value
		}
	}
	return "", 0
}

// Returns the number of samples in which a field has this value.
func (all sampleList) countWith(path string, value int) (count int) {
	for _, taken := range all {
		if number, isNumber := taken.numbers[path]; isNumber && number == value {
			count++
		}
	}
	return count
}

// All that the survey has sampled of its servers.
type samples struct {
	servers sampleList
	// Servers that have just given a vote, and those that have just asked for votes.
	voters, candidates sampleList
	compactions        []compaction
	peerFields         []*peerSamples
	saves              []saveSample
	// A leader whose service has not read its last commits.
	stalled *sample
	// Nil unless a server has kept entries that a leader has replaced.
	leftovers *leftovers
	// A server that has just been made.
	fresh *sample
	// The answers to servers that did not lead, unless an election has proved them to be votes.
	ballots []ballot
}

// A request of a server that did not lead, with the receiver and its reply just after the handler. Whether
// that was a vote shows only when the election is over.
type ballot struct {
	calls           *callSamples
	candidate, term int
	voter, reply    *sample
	// Whether the voter had neither been asked nor campaigned in that term.
	isFirst bool
}

// A server before and after a call of Snapshot with this index.
type compaction struct {
	index         int
	before, after *sample
}

// The requests and replies of one method.
type callSamples struct {
	requests, replies sampleList
	// Replies to entries that the receiver has not stored.
	mismatches sampleList
	// A reply before any handler has filled it.
	emptyReply *sample
	// The numbers of requests from leaders and from others.
	byLeaders, byOthers int
	// Whether any request has carried a command of the survey, and whether any has carried a snapshot.
	hasCommand, hasSnapshot bool
}

// Samples a server with its term, number and role. The sample is kept only if GetState answers, but the
// caller may add truths to it in either case.
func (c *cluster) sampleServer(self *member) *sample {
	term, leads := self.state()
	taken := newSample(self.value)
	if term < 0 {
		return taken
	}

	c.samples.servers.add(taken, trueTerm, term)
	taken.truths[ownNumber] = self.me
	taken.truths[compactedIndex] = self.compacted
	taken.truths[isLeading] = 0
	if leads {
		taken.truths[isLeading] = 1
	}
	return taken
}

// Samples all servers while they have nothing to do with commands.
func (c *cluster) sampleAll() {
	for _, self := range c.members {
		c.sampleServer(self)
		c.samplePeerFields(self, 0)
	}
	c.step()
}

// Samples all servers after they had the time to apply the leader's commands up to this index. The leader is
// nil and the index 0 if no commands were started.
func (c *cluster) sampleSettled(leader *member, index int) {
	for _, self := range c.members {
		taken := c.sampleServer(self)
		taken.truths[appliedIndex] = self.applied
		for command := range c.commands {
			if self.hasApplied(command) {
				taken.truths[appliedCommands]++
			}
		}

		if self == leader {
			if index > 0 {
				taken.truths[committedIndex] = index
			}
			c.samplePeerFields(leader, index)
		}
	}
	c.step()
}

func (m *member) hasApplied(command int) bool {
	return slices.ContainsFunc(m.entries, func(applied entry) bool { return applied.command == command })
}

// Marks the samples of the ballots that are known to be votes. The others stay for a later proof.
func (c *cluster) sampleVotes(isVote func(ballot) bool) {
	for _, vote := range c.samples.ballots {
		if isVote(vote) {
			c.samples.voters.add(vote.voter, trueVote, vote.candidate)
			vote.calls.replies.add(vote.reply, isAgreeing, 1)
		}
	}
	c.samples.ballots = slices.DeleteFunc(c.samples.ballots, isVote)
}

// Returns the position of the last command of the survey in a request's lists, if it has any.
func (c *cluster) lastCommandOf(request *sample) (last position, hasCommand bool) {
	for _, path := range request.paths {
		for _, element := range request.lists[path] {
			for _, number := range element.numbers {
				if known, ok := c.commands[number]; ok {
					last, hasCommand = known, true
				}
			}
		}
	}
	return last, hasCommand
}

// Samples a request. term and leads are what GetState says of its sender; the term is -1 without an answer.
func (c *cluster) sampleRequest(calls *callSamples, request *sample, from *member, term int, leads bool) {
	if leads {
		calls.byLeaders++
	} else if term >= 0 {
		calls.byOthers++
	}

	// A server that sends in a new term without leading is a candidate, and has voted for itself.
	if !leads && term > from.campaignedIn {
		from.campaignedIn = term
		c.samples.candidates.add(newSample(from.value), trueVote, from.me)
	}
	if !leads {
		from.lastCampaign = request
	}

	_, hasCommand := c.lastCommandOf(request)
	if hasCommand {
		calls.hasCommand = true
		c.hasCommands = true
	}

	// Of the requests without commands, one in each term is enough. If a leaders' method comes from a server
	// that has just stepped down, the request may have an older term than its sender, and is left out.
	isNewTerm := len(calls.requests) == 0 || calls.requests[len(calls.requests)-1].truths[trueTerm] != term
	isUsualSender := leads || calls.byOthers > calls.byLeaders
	if term >= 0 && isUsualSender && (isNewTerm || hasCommand) {
		calls.requests.add(request, trueTerm, term)
	}
}

// Samples a reply just after its handler, if the survey can tell whether it should agree. term and leads are
// what GetState has said of the request's sender.
func (c *cluster) sampleReply(calls *callSamples, request *sample, reply reflect.Value,
	from, receiver *member, term int, leads bool) {
	// A leader's request without commands leaves no trace that would show its acceptance.
	lastSent, _ := c.lastCommandOf(request)
	if leads && lastSent.index == 0 {
		return
	}

	afterHandler := newSample(receiver.value)
	receiverTerm, _ := receiver.state()
	if receiverTerm < 0 || receiverTerm > term || from == receiver {
		return
	}

	// The reply to a candidate is put aside until the election is over.
	if !leads {
		c.samples.ballots = append(c.samples.ballots, ballot{
			calls:     calls,
			candidate: from.me,
			term:      term,
			voter:     afterHandler,
			reply:     newSample(reply),
			isFirst:   term > max(receiver.askedIn, receiver.campaignedIn),
		})
		receiver.askedIn = max(receiver.askedIn, term)
		return
	}

	// The receiver has accepted the entries if it holds their last command. Only entries that are new to it
	// tell, since it may answer old ones in any way.
	lastHeld := c.lastCommandIn(afterHandler)
	switch {
	case lastSent.index <= receiver.applied:
	case lastHeld == lastSent:
		calls.replies.add(newSample(reply), isAgreeing, 1)
	case lastHeld.term < lastSent.term || lastHeld.index < lastSent.index:
		calls.mismatches.add(newSample(reply), isAgreeing, 0)
	}
}

// Returns the position of the latest command of the survey in any list of a server; zero if it has none.
// Later commands are larger numbers.
func (c *cluster) lastCommandIn(server *sample) position {
	latest := 0
	for _, list := range server.lists {
		for _, element := range list {
			for _, number := range element.numbers {
				if _, ok := c.commands[number]; ok {
					latest = max(latest, number)
				}
			}
		}
	}
	return c.commands[latest]
}
