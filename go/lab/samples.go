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
			taken.paths, taken.numbers[path] = append(taken.paths, path), number
		} else if value.Kind() == reflect.Slice && holdsStructs(value.Type().Elem()) {
			taken.paths, taken.lists[path] = append(taken.paths, path), nil
			for at := range value.Len() {
				taken.lists[path] = append(taken.lists[path], newEntrySample(value.Index(at)))
			}
		}
	})
	return taken
}

func (s *sample) isBool(path string) bool {
	return s.types[path] != nil && s.types[path].Kind() == reflect.Bool
}

func holdsStructs(kind reflect.Type) bool {
	for kind.Kind() == reflect.Pointer {
		kind = kind.Elem()
	}
	return kind.Kind() == reflect.Struct && isOpen(kind)
}

// An entry has no lists that matter, and an element of another list may point back to the Raft.
func newEntrySample(root reflect.Value) *sample {
	taken := &sample{numbers: map[string]int{}, truths: map[truth]int{}}
	walk(root, func(path string, value reflect.Value) {
		if number, ok := leaf(value); ok {
			taken.paths, taken.numbers[path] = append(taken.paths, path), number
		}
	})
	return taken
}

type sampleList []*sample

func (all *sampleList) add(taken *sample, truth truth, value int) {
	taken.truths[truth] = value
	*all = append(*all, taken)
}

// Returns those that have this truth.
func (all sampleList) with(truth truth) sampleList {
	return slices.DeleteFunc(slices.Clone(all), func(taken *sample) bool {
		_, isKnown := taken.truths[truth]
		return !isKnown
	})
}

// Returns those in which this truth has this value.
func (all sampleList) where(truth truth, value int) sampleList {
	differs := func(taken *sample) bool { return taken.truths[truth] != value }
	return slices.DeleteFunc(all.with(truth), differs)
}

// Returns copies that lack some fields.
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
		number, isNumber := taken.numbers[path]
		if value, isKnown := taken.truths[truth]; isNumber && isKnown && number == value+offset {
			count++
		}
	}
	return count
}

// Returns all paths, those with the most hits first.
func (all sampleList) byHits(truth truth, offset int) []string {
	paths, hits := all.paths(), map[string]int{}
	for _, path := range paths {
		hits[path] = all.hits(path, truth, offset)
	}
	slices.SortStableFunc(paths, func(a, b string) int { return hits[b] - hits[a] })
	return paths
}

// Returns the paths whose number is the truth plus this offset in at least this share of the samples, the
// best first. Those samples have to have several truths or an unusual one, or any constant might fit.
func (all sampleList) equalTo(truth truth, offset int, share float64) []string {
	const largestUsual = 2

	all = all.with(truth)
	return slices.DeleteFunc(all.byHits(truth, offset), func(path string) bool {
		var truths []int
		for _, taken := range all {
			if number, isNumber := taken.numbers[path]; isNumber && number == taken.truths[truth]+offset {
				truths = append(truths, taken.truths[truth])
			}
		}
		if float64(len(truths)) < share*float64(len(all)) {
			return true
		}
		return slices.Min(truths) == slices.Max(truths) && truths[0] <= largestUsual
	})
}

// Returns the first path that has one value wherever the truth is 1, and never that value where it is 0.
func (all sampleList) flagFor(truth truth, onlyBools bool) (path string, value int) {
	all = all.with(truth)
	at := slices.IndexFunc(all, func(taken *sample) bool { return taken.truths[truth] == 1 })
	if at < 0 || !slices.ContainsFunc(all, func(taken *sample) bool { return taken.truths[truth] == 0 }) {
		return "", 0
	}
	for _, path := range all[at].paths {
		value, isNumber := all[at].numbers[path]
		misfits := func(taken *sample) bool {
			number, ok := taken.numbers[path]
			return (ok && number == value) != (taken.truths[truth] == 1)
		}
		if isNumber && (all[at].isBool(path) || !onlyBools) && !slices.ContainsFunc(all, misfits) {
			return path, value
		}
	}
	return "", 0
}

type samples struct {
	servers sampleList
	// Servers that have just given a vote, and those that have just asked for votes.
	voters, candidates sampleList
	compactions        []compaction
	peerFields         []*peerSamples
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
	byLeaders, byOthers     int
	hasCommand, hasSnapshot bool
}

// Samples a server, unless it does not answer. The result can take more truths in either case.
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

// Samples all servers after they had the time to apply the leader's commands up to this index.
func (c *cluster) sampleSettled(leader *member, index int) {
	for _, self := range c.members {
		taken := c.sampleServer(self)
		taken.truths[appliedIndex] = self.applied
		for command := range c.commands {
			hasCommand := func(applied entry) bool { return applied.command == command }
			if slices.ContainsFunc(self.entries, hasCommand) {
				taken.truths[appliedCommands]++
			}
		}
		if self == leader && index > 0 {
			taken.truths[committedIndex] = index
		}
		if self == leader {
			c.samplePeerFields(leader, index)
		}
	}
	c.step()
}

// Marks the samples of the ballots that are known to be votes, and forgets the others.
func (c *cluster) sampleVotes(isVote func(ballot) bool) {
	for _, vote := range c.samples.ballots {
		if isVote(vote) {
			c.samples.voters.add(vote.voter, trueVote, vote.candidate)
			vote.calls.replies.add(vote.reply, isAgreeing, 1)
		}
	}
	c.samples.ballots = nil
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

func (c *cluster) sampleRequest(calls *callSamples, request *sample, from *member, term int, leads bool) {
	if leads {
		calls.byLeaders++
	} else if term >= 0 {
		calls.byOthers++
	}
	if !leads && term > from.campaignedIn {
		from.campaignedIn = term
		c.samples.candidates.add(newSample(from.value), trueVote, from.me)
	}

	_, hasCommand := c.lastCommandOf(request)
	calls.hasCommand, c.hasCommands = calls.hasCommand || hasCommand, c.hasCommands || hasCommand
	isNew := len(calls.requests) == 0 || calls.requests[len(calls.requests)-1].truths[trueTerm] != term
	if term >= 0 && (isNew || hasCommand) && (leads || calls.byOthers > calls.byLeaders) {
		calls.requests.add(request, trueTerm, term)
	}
}

func (c *cluster) sampleReply(calls *callSamples, request *sample, reply reflect.Value,
	from, receiver *member, term int, leads bool) {
	last, _ := c.lastCommandOf(request)
	if leads && last.index == 0 {
		return
	}
	voter := newSample(receiver.value)
	if own, _ := receiver.state(); own < 0 || own > term || from == receiver {
		return
	}
	if !leads {
		isFirst := term > max(receiver.askedIn, receiver.campaignedIn)
		receiver.askedIn = max(receiver.askedIn, term)
		answer := ballot{calls, from.me, term, voter, newSample(reply), isFirst}
		c.samples.ballots = append(c.samples.ballots, answer)
		return
	}
	// Only entries that are new to the receiver tell: it may answer old ones in any way.
	if latest := c.lastCommandIn(voter); last.index > receiver.applied && latest == last {
		calls.replies.add(newSample(reply), isAgreeing, 1)
	} else if last.index > receiver.applied && (latest.term < last.term || latest.index < last.index) {
		calls.mismatches.add(newSample(reply), isAgreeing, 0)
	}
}

// Returns the position of the latest command of the survey in any list.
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
