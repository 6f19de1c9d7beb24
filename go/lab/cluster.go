package lab

// This file has the three servers of the survey, a trial run that finds out which of the solution's fields
// hold term, vote and log. They get a simple network, and a service each. The script in survey.go leads them.
// The solution may block for ever, so the script calls it through [inTime].

import (
	"reflect"
	"slices"
	"time"
)

// Three servers of the solution in one module, led through a fixed script. While the module is initialised,
// its clock jumps over each sleep. The servers' fields and messages are sampled together with what the script
// knows to be true of them.
type cluster struct {
	solution *Solution
	members  [3]*member
	// The index and term that Start has returned for each command.
	commands map[int]position
	samples  samples
	// The calls that were sampled, by the name of their method.
	calls map[string]*callSamples
	// The first request of each method, to be repeated when it is stale.
	oldest map[string]sentRequest
	// Whether a server may lead term 0, which Squall's checkers take for no term.
	usesTermZero bool
	// Whether any request was sent, and whether any command was sent or applied.
	hasRequests, hasCommands bool
	hasApplied               bool
	// Whether the solution has failed at something that it has written.
	isFaulty bool
	// The number of steps after which the script is cut short; 0 for no limit.
	stepsLeft int
}

// The place of an entry in a log.
type position struct{ index, term int }

// The encoded arguments of a request, and the term of its sender.
type sentRequest struct {
	term int
	body []byte
}

// One server of the survey, with its service.
type member struct {
	*instance
	me          int
	isConnected bool
	// Whether the service does not read applyCh.
	isStalled bool
	// The index that the service stands at, and that of its last snapshot.
	applied, compacted int
	// The entries that the service has got.
	entries []entry
	// The last term in which it has asked for votes, and in which it was asked for one.
	campaignedIn, askedIn int
	// The last request that it has sent without leading.
	lastCampaign *sample
	// The persister's slice when it was last used.
	lastSaved []byte
}

// How long the script waits for GetState, and for Start or a handler. A sound solution needs no time at all.
const (
	getStateLimit = 20 * time.Millisecond
	callLimit     = 100 * time.Millisecond
)

// Starts server me with these bytes in its persister.
func (c *cluster) start(me int, state, snapshot []byte) {
	// Some solutions draw their timeouts from the clock, so the servers start an uneven time apart.
	const betweenStarts = 1237 * time.Microsecond

	self := &member{me: me}
	self.instance = newInstance(c.solution, state, snapshot, func() { c.sampleSave(self) })
	self.restore(findSnapshot(snapshot))
	c.members[me] = self
	go c.serve(self)

	inTime(time.Second, func() {
		self.make(me, len(c.members), func(to int, method string, args, reply any) bool {
			return c.call(self, to, method, args, reply)
		})
	})

	// The first server shows the initial values. If its term begins below 0, its first election is in term 0.
	if c.samples.fresh == nil && self.raft != nil {
		c.samples.fresh = newSample(self.value)
		inTime(getStateLimit, func() {
			term, _ := self.raft.GetState()
			c.usesTermZero = term < 0
		})
	}
	time.Sleep(betweenStarts)
}

// Replaces a server by a new one with the same persister. The old one goes on, cut off.
func (c *cluster) restart(me int) {
	old := c.members[me]
	old.isConnected = false
	c.start(me, *old.savedState, *old.savedSnapshot)
}

// Whether any server has state in its persister.
func (c *cluster) hasSaved() bool {
	return slices.ContainsFunc(c.members[:], func(self *member) bool { return len(*self.savedState) > 0 })
}

// Returns the answer of GetState; the term is -1 if there is none.
func (m *member) state() (int, bool) {
	// These are no named results, since a late GetState still writes to them.
	var term int
	var leads bool
	if m.raft == nil || !inTime(getStateLimit, func() { term, leads = m.raft.GetState() }) {
		return -1, false
	}
	return term, leads
}

// Returns a measure of the server's log: its saved bytes, and the elements of its lists.
func (m *member) size() int {
	size := len(*m.savedState)
	for _, list := range newSample(m.value).lists {
		size += len(list)
	}
	return size
}

// Puts a snapshot in the place of the service's state.
func (m *member) restore(snapshot []entry) {
	m.entries = snapshot
	m.applied = len(snapshot)
	m.compacted = len(snapshot)
}

// Plays the service of a server. It takes from applyCh whatever makes sense, and ignores the rest.
func (c *cluster) serve(self *member) {
	// A solution may skip a few indexes, for entries of its own. An index further ahead is garbage.
	const farAhead = 10

	for {
		message := self.receive()
		for self.isStalled {
			time.Sleep(10 * time.Millisecond)
		}

		snapshot := decodeSnapshot(message.snapshot)
		switch {
		case snapshot != nil && self.raft != nil && self.mayInstall(message):
			self.restore(snapshot)
		case message.isCommand && self.applied < message.index && message.index < self.applied+farAhead:
			c.apply(self, message)
		}
	}
}

// Gives a server's service a command, with empty entries for the indexes that were skipped.
func (c *cluster) apply(self *member, message applyMessage) {
	skipped := message.index - self.applied - 1
	started, isFromSurvey := c.commands[message.command]
	self.entries = append(self.entries, make([]entry, skipped)...)
	self.entries = append(self.entries, entry{term: started.term, command: message.command})
	self.applied = message.index
	if !isFromSurvey {
		return
	}

	c.hasCommands = true
	c.hasApplied = true

	// The index is 0 until Start has returned.
	if started.index > 0 && started.index != message.index {
		c.isFaulty = true
	}
}

// Carries out labrpc's Call, and samples its request and its reply. Each way takes a millisecond.
func (c *cluster) call(from *member, to int, method string, args, reply any) bool {
	// The arguments are read at once, since the solution may change them while this goroutine sleeps.
	c.hasRequests = true
	body := encode(nil, reflect.ValueOf(args))
	request := newSample(reflect.ValueOf(args))
	hasSnapshot := describe("", reflect.ValueOf(args)).snapshot != nil
	time.Sleep(time.Millisecond)

	// The sender's term and role tell what the method is for, and which field holds the term.
	term, leads := from.state()
	if term == 0 && leads {
		c.usesTermZero = true
	}

	calls := c.calls[method]
	if calls == nil {
		calls = &callSamples{emptyReply: newSample(reflect.ValueOf(reply))}
		c.calls[method] = calls
	}
	calls.hasSnapshot = calls.hasSnapshot || hasSnapshot
	c.sampleRequest(calls, request, from, term, leads)

	// The survey sends the first request again at its end, to see a refusal.
	if _, isKnown := c.oldest[method]; !isKnown && term > 0 {
		c.oldest[method] = sentRequest{term, body}
	}

	receiver := c.members[to]
	isReachable := receiver != nil && receiver.isConnected && receiver.raft != nil
	if !from.isConnected || !isReachable {
		time.Sleep(50 * time.Millisecond)
		return false
	}

	handler, decoded, answer := receiver.prepare(method, body)
	handler.Call([]reflect.Value{decoded, answer})
	c.sampleReply(calls, request, answer, from, receiver, term, leads)

	replyBody := encode(nil, answer)
	time.Sleep(time.Millisecond)
	decode(replyBody, reflect.ValueOf(reply))
	return true
}

// Calls a function, and returns whether it has returned in time. If not, it goes on in the background.
func inTime(limit time.Duration, call func()) bool {
	done := make(chan struct{})
	timer := time.NewTimer(limit)
	defer timer.Stop()

	go func() {
		call()
		close(done)
	}()

	select {
	case <-done:
		return true
	case <-timer.C:
		return false
	}
}

// Waits up to ten seconds, and returns whether the condition has come to hold.
func eventually(holds func() bool) bool {
	end := time.Now().Add(10 * time.Second)
	for time.Now().Before(end) {
		if holds() {
			return true
		}
		time.Sleep(50 * time.Millisecond)
	}
	return false
}
